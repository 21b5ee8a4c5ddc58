// The duality gap, which bounds the objective's distance from the optimum. The dual point is the rows' gradients u:
//
//   L2   Σ_i gap_i + ‖Xᵀu + l2 w‖² / 2 l2             gap_i = 0 for a smooth loss
//   L1   objective − (C − Σ_j max(0, |Xᵀu|_j − l1)² / 2 l2),  C = loss − u·z;  or s·C if s ‖Xᵀu‖∞ ≤ l1 and s ≤ 1
//
// With an intercept, u must sum to 0. What remains is charged as |Σ u| times a generous distance of the centred
// intercept from its optimum. Without any penalty there is no dual, and the last step's decrease stands for the gap.
import { maxBy } from '../../../../base/lists.ts';
import { addSums, type TaskSteps } from '../../../core/solver/solver.ts';
import { ORDINARY_SCALES } from '../../shared/outlier-tolerance.ts';
import { isPiecewiseLinear } from '../problem.ts';
import { vectors } from './layout.ts';
import { hasClassLabels } from './objective.ts';
import { centreGradient } from './preconditioner.ts';
import { getPenalty, getProblem, type Run } from './state.ts';

/** `squares`: ‖gradient‖² of the centred features. */
export type Certificate = Readonly<Record<'gap' | 'squares', number>>;

/** The gap that the tolerance allows at this value of the objective. */
export function getAllowedGap({ ctx }: Run, value: number): number {
  const { tol, scale } = ctx.options;
  return tol * (scale === undefined ? value : scale * ctx.shape.rows);
}

/**
 * True if the objective has reached its lower bound of 0, as nearly as float32 weights allow. No gap is small
 * relative to such an objective.
 */
export function isExactFit(run: Run): boolean {
  const { l1, l2 } = getPenalty(run);
  const { options, shape, buffers } = run.ctx;
  const { kind, parameter = 0 } = options.loss;
  // A deviance is a difference of terms of this size. For a constant target, it starts as their rounding error.
  const terms =
    kind === 'deviance' ? shape.rows * (buffers.labelSums[1]! / shape.rows) ** (2 - parameter) : 0;
  const initial = l1 + l2 === 0 ? (run.state.progress.initial ?? 0) : 0;
  return run.point.objective < 1e-11 * Math.max(initial, terms);
}

/** The gap to aim at: smaller if rounding has used up some of the tolerance. A loss with a kink keeps room for its slack. */
export function getTarget(run: Run, value: number): number {
  const { retries, widening = 1 } = run.state.progress;
  const least = isPiecewiseLinear(run.ctx.options.loss) ? 0.5 : 0;
  return widening * getAllowedGap(run, value) * Math.max(least, 0.1 ** retries);
}

/** The typical size of a score's error: 1 on the scale of margins and logarithms. */
export function estimateScoreUnit({ ctx }: Run, value: number): number {
  const { kind, parameter = 0 } = ctx.options.loss;
  if (hasClassLabels(kind) || kind === 'deviance') return 1;
  const mean = value / ctx.shape.rows;
  if (kind !== 'epsilon-insensitive') return parameter + Math.sqrt(2 * mean);
  // One outlier can make up nearly all of the mean absolute error.
  return parameter + Math.min(mean, ORDINARY_SCALES * (ctx.data.labelScale ?? Infinity));
}

type Gradient = {
  readonly squares: number;
  readonly value: number;
  readonly vector: 'gradient' | 'residual';
};

const chargeImbalance = (run: Run, { value, vector }: Gradient): number =>
  vectors.intercepts(run.ctx, vector).reduce((sum, x) => sum + Math.abs(x), 0) *
  estimateScoreUnit(run, value);

export function boundSmoothGap(run: Run, gradient: Gradient): number {
  const { l2 } = getPenalty(run);
  return l2 > 0 ? gradient.squares / (2 * l2) + chargeImbalance(run, gradient) : Infinity;
}

/** Sums over the centred gradient of the loss alone, which replaces that of the smooth part in `product`. */
export const scanGradient = vectors.reduce(
  'dual',
  ({ kernels }, { cells, weights, product }, { l1, l2 }: ReturnType<typeof getPenalty>) => {
    const [w, v] = [weights.byteOffset, product.byteOffset];
    kernels.f64_axpy(cells, -l2, w, v);
    return {
      inner: kernels.f64_dot(cells, w, v),
      excess: kernels.f64_excess_squares(cells, l1, v),
      largest: kernels.f64_max_abs(cells, v),
    };
  },
  (shards) => ({ ...addSums(shards), largest: maxBy(shards, ({ largest }) => largest) }),
);

function* boundGap(run: Run, gradient: Gradient): TaskSteps<number> {
  const { ctx, point, state } = run;
  const { l1, l2 } = getPenalty(run);
  if (l1 === 0)
    return l2 > 0 ? point.rowGaps + boundSmoothGap(run, gradient) : state.progress.decrease;
  const { inner, excess, largest } = yield* scanGradient(ctx, { l1, l2 });
  const conjugate = point.loss - inner;
  const dual = Math.max(
    Math.min(1, l1 / largest) * conjugate,
    l2 > 0 ? conjugate - excess / (2 * l2) : 0,
  );
  return point.objective - dual + chargeImbalance(run, gradient);
}

export function* certify(run: Run): TaskSteps<Certificate> {
  const { ctx, point } = run;
  const squares = yield* centreGradient(run);
  const gap = yield* boundGap(run, { squares, value: point.objective, vector: 'gradient' });
  if (isExactFit(run)) return { squares, gap: 0 };
  const knownBound = ctx.shape.rows * (run.state.start.bounds[getProblem(run)] ?? 0);
  return { squares, gap: Math.max(0, Math.min(gap, point.objective - knownBound)) };
}
