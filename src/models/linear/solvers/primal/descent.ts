// Nonlinear conjugate gradients (Polak and Ribière 1969), in place of Newton steps on a smoothed loss. If most rows sit
// at a kink, a Newton direction takes about a hundred products, and is then cut to a few percent where the next rows reach
// theirs. Here every product is followed by a line search on the rows' scores, which finds those rows at once.
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { axpy, clear, copy, dot } from '../../../core/solver/vectors.ts';
import { boundSmoothGap, getTarget } from './certificate.ts';
import { planFactor } from './direct.ts';
import { vectors } from './layout.ts';
import { findMinimum } from './line-search.ts';
import { isLowRankDue } from './low-rank.ts';
import { sharpen } from './multipliers.ts';
import { aimScores, estimateProductCost, evaluate } from './objective.ts';
import { precondition, updateDiagonal } from './preconditioner.ts';
import { getPenalty, type Run } from './state.ts';

const limits = {
  /** A step multiplies all rows, and a Hessian product only those with curvature. */
  minActiveShare: 1 / 3,
  /** Newton's method needs a few dozen factors. It takes over when the products have cost this many. */
  factors: 16,
  /** Steps between two checkpoints. */
  steps: 200,
  /** The gradient must fall to this share, and its part of the gap to this multiple of the multipliers' change. */
  fall: 0.5,
  gap: 9,
} as const;

export function shouldDescend(run: Run): boolean {
  const { ctx, point, state } = run;
  return (
    isLowRankDue(run) &&
    ctx.data.spill === undefined &&
    point.active >= limits.minActiveShare * ctx.shape.rows &&
    state.products * estimateProductCost(run, 'f64') < limits.factors * planFactor(run).cost
  );
}

/** True if the problem is solved, or if the multipliers have more to gain than the weights. */
function isSettled(run: Run, squares: number, fall: number): boolean {
  const { point, state } = run;
  const target = getTarget(run, point.objective);
  const gap = boundSmoothGap(run, { squares, value: point.objective, vector: 'gradient' });
  if (point.rowGaps + gap <= target) return true;
  // ‖u − u₀‖² / 2σ, by the definition of the smoothed loss.
  const change = point.loss - point.rowGaps + state.progress.slack * point.mass - point.smoothed;
  const isSmall = squares / (2 * getPenalty(run).l2) <= limits.gap * change;
  return point.rowGaps > target / 2 && fall <= limits.fall && isSmall;
}

/** Minimizes the smoothed objective. Returns true if the multipliers may move. */
export function* descend(run: Run): TaskSteps<boolean> {
  const { ctx, state } = run;
  const { weights, gradient, residual, product, search, direction: last } = vectors.view(ctx);
  const { rowGaps } = run.point;
  yield* updateDiagonal(run);
  let [first, before, hasSettled] = [0, 0, false];
  for (let steps = 0; steps < limits.steps && !ctx.ending; steps++) {
    copy(ctx, residual, last);
    axpy(ctx, -1, gradient, clear(ctx, residual));
    const { rho, squares } = yield* precondition(run);
    hasSettled = steps > 0 && isSettled(run, squares, Math.sqrt(rho / first));
    if (hasSettled) break;
    const beta = steps > 0 ? (rho - dot(ctx, product, last)) / before : 0;
    if (beta > 0) ctx.kernels.f64_xpay(search.length, beta, product.byteOffset, search.byteOffset);
    else copy(ctx, product, search);
    [first, before] = [first || rho, rho];
    yield* aimScores(ctx);
    const step = yield* findMinimum(run, search);
    if (step === 0) break;
    axpy(ctx, step, search, weights);
    yield* evaluate(run, { step });
    state.products += 1;
    state.progress.inner += 1;
  }
  yield* evaluate(run);
  if (hasSettled && run.point.rowGaps > rowGaps / 2) sharpen(run);
  return hasSettled;
}
