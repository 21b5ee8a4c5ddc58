// Solves the lasso and the elastic net for one λ after the other.
//
//   gradient of all ─▶ duality gap small enough? ─▶ done, and where the next λ starts
//        ▲                   │ no
//        │                   ▼
//   residuals, gradient   screening: leaves out variables that are certainly 0 at the optimum
//   of the survivors         │
//        ▲                   ▼
//        │                working set += the worst violators (src/engine/scheduler), their second moments
//        │                   ▼
//        └───────────────  block: solved on second moments, only as precisely as the gap needs
//
// If the support outgrows the working set, quasi-Newton steps on the columns take the place of blocks (quasi-newton.ts).
//
// Objective, gap and gradient are f64 and computed from the columns. Second moments are f32, and only give
// directions.
import type { PathPoint } from '../../../core/options/options.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { clear } from '../../../core/solver/vectors.ts';
import { createVariableSelector, type VariableSelector } from '../../lasso/variable-selector.ts';
import { solveBlock } from '../../shared/block.ts';
import { recordChanges, updateGradient } from './gradient.ts';
import {
  cell,
  columnVectors,
  sumCell,
  survivorVectors,
  type Driver,
  type Survivors,
} from './layout.ts';
import { budgetWarmStart, takeQuasiNewtonStep } from './quasi-newton.ts';
import { computeMeans, resetResiduals, sumSquares, type Changes } from './residuals.ts';
import type { Penalty, SolverSnapshot, SolverState } from './solver-state.ts';
import { createSupportForecast, growWorkingSet } from './working-set.ts';

export type LambdaSolution = Pick<PathPoint, 'lambda' | 'objective' | 'gap' | 'nonzeros'> & {
  /** Number of blocks solved for this λ. */
  readonly passes: number;
  /** Σ r² of the held-out rows. */
  readonly held: number;
};

export const snapshotSolver = ({ used, sweeping, updates }: SolverSnapshot): SolverSnapshot => {
  return { used, sweeping, updates };
};

const createSelector = ({ options, shape, seed }: Driver): VariableSelector =>
  createVariableSelector(options.schedule, shape.columns, seed);

/**
 * A block is solved until its gap is this fraction of the previous gap. More precision would not help, as the next
 * gradient is computed from the columns anyway.
 */
const blockGapFraction = 0.1;
/** The last step aims at this fraction of the target gap, since its tolerance is only an estimate. */
const finalGapFraction = 0.3;
const initialDamping = 1e-3;
/** If the gap is less than this multiple of the target, the next block is probably the last. */
const nearEndFactor = 100;
/** If more than this fraction of the columns survives screening, scanning all columns is faster than using the list. */
const maxListedFraction = 0.5;

/**
 * Starts at β = 0: computes the columns' means and scales, the mean of the labels, and the gradient of `survivors`.
 * `fold`: the fold that is held out; −1: none.
 */
export function* startSolver(
  ctx: Driver,
  fold: number,
  survivors: Survivors = 'all',
): TaskSteps<SolverState> {
  const { fitIntercept, standardize } = ctx.options;
  const { columns } = ctx.shape;
  const { totals, scales, u, slotOf } = ctx.buffers;
  yield* resetResiduals(ctx, fold);
  const n = sumCell(ctx, cell.totalWeight);
  const labelMean = fitIntercept ? sumCell(ctx, cell.labels) / n : 0;
  yield* computeMeans(ctx, n);
  yield* sumSquares(ctx);
  callKernel(ctx, 'parts_mean', { columns, parts: 1, partBytes: 0, n, part: totals, out: scales });
  const varyingColumns = callKernel(
    ctx,
    'lasso_scales',
    { columns, standardize },
    columnVectors(ctx),
  );
  clear(ctx, u);
  slotOf.fill(-1);
  const solver: SolverState = {
    ctx,
    selector: createSelector(ctx),
    n,
    labelMean,
    varyingColumns,
    used: 0,
    sent: 0,
    sweeping: false,
    updates: 0,
    scale: 0,
  };
  yield* updateGradient(solver, { changes: 0, shift: -labelMean, survivors });
  // The residuals of a constant target are the rounding error of its mean, and no gap is small beside their squares.
  const scale = Math.max(sumCell(ctx, cell.squares) / (2 * n), Number.EPSILON * labelMean ** 2);
  return { ...solver, scale };
}

type Certificate = {
  readonly objective: number;
  readonly gap: number;
  readonly nonzeros: number;
  /** `maxSlope`: the largest |g|/ω. `s`: min(1, λ₁ / maxSlope). */
  readonly maxSlope: number;
  readonly s: number;
  /** The weighted L1 norm of the coefficients, Σ ω|u|. */
  readonly l1Norm: number;
};

/** The objective and its gap at the last gradient, over the listed variables. */
function certify(solver: SolverState, { l1, l2 }: Penalty, survivors: Survivors): Certificate {
  const { ctx, n } = solver;
  const out = ctx.buffers.scalars;
  callKernel(ctx, 'lasso_scan', { l1, l2, out }, survivorVectors(ctx, survivors));
  const [maxSlope = 0, l1Norm = 0, squares = 0, excess = 0, nonzeros = 0] = out;
  // With an intercept, residuals add up to 0 except for rounding errors, which are removed here.
  const residualSum = sumCell(ctx, cell.residual);
  const centred = ctx.options.fitIntercept;
  const rr = sumCell(ctx, cell.squares) - (centred ? (residualSum * residualSum) / n : 0);
  const ry = sumCell(ctx, cell.withLabels) - (centred ? residualSum * solver.labelMean : 0);
  const objective = rr / (2 * n) + l1 * l1Norm + (l2 / 2) * squares;
  const s = maxSlope > l1 ? l1 / maxSlope : 1;
  let dual = (s * ry) / n - (s * s * (rr / n + l2 * squares)) / 2;
  if (l2 > 0) dual = Math.max(dual, ry / n - rr / (2 * n) - excess / (2 * l2));
  // Non-negative least squares has a dual point only at its optimum u*. By convexity, the gap is at most g·u + maxSlope ‖u*‖₁,
  // where that norm is taken as the current one plus the labels' deviation.
  if (l1 + l2 === 0)
    dual = objective - (rr - ry) / n - maxSlope * (l1Norm + Math.sqrt(2 * solver.scale));
  return { objective, gap: Math.max(0, objective - dual), nonzeros, maxSlope, s, l1Norm };
}

/** The smallest λ₁ for which all variables are 0 at the optimum: the largest |c|/ω at β = 0. */
export const computeMaxSlope = (solver: SolverState): number =>
  certify(solver, { l1: 0, l2: 0 }, 'all').maxSlope;

/**
 * Lists the variables that may be nonzero at the optimum; returns their number. The rule is gap-safe: all other
 * variables are certainly 0 there.
 */
function screen(
  { ctx }: SolverState,
  penalty: Penalty,
  { from, s, gap }: { s: number; gap: number; from: Survivors },
): number {
  const operands = { ...penalty, s, radius: Math.sqrt(2 * gap), out: ctx.buffers.survivors };
  return callKernel(ctx, 'lasso_screen', operands, survivorVectors(ctx, from));
}

type BlockTarget = { readonly gap: number; readonly l1Norm: number; readonly maxSlope: number };

/**
 * Returns the tolerance for a block: the largest optimality violation v, in units of ω, that keeps the duality gap
 * within `gap`. There are two estimates of the gap that v causes: v Σ ω|u|, and, from the conjugate of an L2 penalty,
 * v²/2λ₂ per variable. The first estimate is useless while nearly all variables are 0. In that case the violation only
 * has to fall well below its last value.
 */
function blockTolerance(
  variables: number,
  { l1, l2 }: Penalty,
  { gap, l1Norm, maxSlope }: BlockTarget,
): number {
  const byRidge = Math.sqrt((2 * l2 * gap) / Math.max(1, variables));
  if (l1 === 0 && l2 > 0) return byRidge;
  const reduced = 0.2 * Math.max(0, maxSlope - l1);
  if (l1Norm === 0) return Math.max(reduced, byRidge);
  return Math.max(byRidge, Math.min(gap / l1Norm, Math.max(reduced, (0.1 * gap) / l1Norm)));
}

type Step = Changes & {
  /** If the objective is above this limit after the step, the changes are undone. */
  readonly maxObjective: number;
};

/** Solves for all variables in the working set, and writes the changes of β for the workers. */
function takeBlockStep(
  solver: SolverState,
  { l1, l2 }: Penalty,
  target: BlockTarget & { readonly damping: number; readonly objective: number },
): Step {
  const { ctx, used } = solver;
  const { kernels, shape, buffers } = ctx;
  const list = ctx.buffers.slotList;
  const [slotL1, slotL2] = [buffers.slotL1.byteOffset, buffers.slotL2.byteOffset];
  const [g, u, units] = [
    buffers.slotGradient.byteOffset,
    buffers.slotCoefficients.byteOffset,
    buffers.slotUnits.byteOffset,
  ];
  const operands = {
    count: used,
    list,
    l1,
    l2,
    damping: target.damping,
    outL1: slotL1,
    outL2: slotL2,
    outG: g,
    outU: u,
    outUnits: units,
  };
  callKernel(ctx, 'lasso_block', operands, columnVectors(ctx));
  // With coefficients near 0, `blockTolerance` allows almost any violation. So also require the violation to halve.
  const { nonNegative = false } = ctx.options;
  const violation = kernels.block_violation(used, Number(nonNegative), g, u, slotL1, units);
  const tol = Math.min(blockTolerance(used, { l1, l2 }, target), violation / 2);
  const block = {
    count: used,
    stride: shape.slots,
    G: buffers.gram.byteOffset,
    work: buffers.block.byteOffset,
    l1: slotL1,
    l2: slotL2,
    g,
    u,
    units,
    nonNegative,
    // The objective cannot fall below 0. The factor leaves room for rounding errors in an exact fit.
    maxDecrease: 2 * target.objective,
  };
  const end = solveBlock(ctx, block, tol);
  solver.updates += end.updates;
  // The step fails without being tried: it can be so large that undoing it would leave no digit of the coefficients.
  if (end.diverged) return { changes: 0, shift: 0, maxObjective: -Infinity };
  const changes = recordChanges(ctx, { count: used, list, next: buffers.slotCoefficients });
  return { ...changes, maxObjective: target.objective };
}

/** Undoes the last step. With almost equal columns, f32 second moments can give a wrong direction. */
function revert({ ctx }: SolverState, count: number): number {
  const { changed, changes, u, scales, means } = ctx.buffers;
  let shift = 0;
  for (let k = 0; k < count; k++) {
    const [variable, beta] = [changed[k]!, changes[k]!];
    changes[k] = -beta;
    u[variable]! += beta / scales[variable]!;
    shift += beta * means[variable]!;
  }
  return shift;
}

/** Called after every step that has lowered the objective. */
type ProgressCallback = (
  progress: Pick<LambdaSolution, 'passes' | 'objective' | 'gap' | 'nonzeros'>,
) => void;

/** Solves for one λ, from the previous solution. Before and after, the gradient c is up to date for all variables. */
export function* solveLambda(
  solver: SolverState,
  lambda: number,
  target: number,
  onProgress?: ProgressCallback,
): TaskSteps<LambdaSolution> {
  const { ctx } = solver;
  const { l1Ratio, maxIter: maxPasses } = ctx.options;
  solver.selector = createSelector(ctx);
  const penalty = { l1: lambda * l1Ratio, l2: lambda * (1 - l1Ratio) };
  const forecastSupport = createSupportForecast(ctx, penalty);
  let survivors: Survivors = 'all';
  let damping = 0;
  let passes = 0;
  let current = certify(solver, penalty, survivors);
  let last = false;
  const maxUpdates = solver.used > 0 ? Infinity : budgetWarmStart(ctx, current.nonzeros);
  for (;;) {
    if (current.gap <= target || (last ||= passes >= maxPasses || ctx.ending)) {
      if (survivors === 'all') break;
      yield* updateGradient(solver, { changes: 0, shift: 0, survivors: 'all' });
      survivors = 'all';
      current = certify(solver, penalty, survivors);
      if (last) break;
      continue;
    }
    passes += 1;
    let step: Step;
    const survivorCount: number = screen(solver, penalty, { ...current, from: survivors });
    const candidates = { ...current, survivors: survivorCount, maxUpdates };
    if (solver.updates >= maxUpdates) solver.sweeping = false;
    if (!solver.sweeping)
      yield* growWorkingSet(solver, penalty, { ...candidates, forecastSupport });
    if (solver.sweeping) {
      const goal = { ...current, gap: finalGapFraction * target };
      const finalTolerance = (count: number) => blockTolerance(count, penalty, goal);
      const task = { ...penalty, ...candidates, finalTolerance };
      // The line search is exact, so the objective cannot rise.
      step = { ...(yield* takeQuasiNewtonStep(solver, task)), maxObjective: Infinity };
      survivors = 'all';
    } else {
      const gap = Math.max(finalGapFraction * target, blockGapFraction * current.gap);
      step = takeBlockStep(solver, penalty, { ...current, gap, damping });
      // Near convergence, compute the gradient of all variables. If this block is the last, that saves another pass.
      const isNearEnd = current.gap <= nearEndFactor * target;
      const isLongList = survivorCount > maxListedFraction * ctx.shape.columns;
      survivors = isNearEnd || isLongList ? 'all' : survivorCount;
    }
    yield* updateGradient(solver, { ...step, survivors });
    const after = certify(solver, penalty, survivors);
    if (after.objective <= step.maxObjective * (1 + 1e-14) + 1e-14 * solver.scale) {
      current = after;
      damping *= 0.1;
      onProgress?.({ ...current, passes });
      continue;
    }
    damping = Math.max(initialDamping, 10 * damping);
    yield* updateGradient(solver, {
      changes: step.changes,
      shift: revert(solver, step.changes),
      survivors,
    });
    current = certify(solver, penalty, survivors);
  }
  const { objective, gap, nonzeros } = current;
  return { lambda, objective, gap, nonzeros, passes, held: sumCell(ctx, cell.holdoutErrors) };
}
