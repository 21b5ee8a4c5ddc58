// Solves the lasso and the elastic net for one λ after the other, in one workspace. The solver is a generator that yields
// phases for the workers. All workers of all hosts can run them, or one worker alone for a fold.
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
import { solveBlock } from '../../shared/block.ts';
import { call } from '../../../core/parallel/call.ts';
import {
  cell,
  columnVectors,
  locateColumnSums,
  survivorList,
  sumCell,
  type Workspace,
  type Survivors,
} from './layout.ts';
import { recordChanges, updateGradient, type Changes } from './gradient.ts';
import { takeQuasiNewtonStep } from './quasi-newton.ts';
import { createVariableSelector, type VariableSelector } from '../../lasso/variable-selector.ts';
import { createSupportForecast, growWorkingSet } from './working-set.ts';
import type { PathPoint } from '../../../core/options.ts';
import type { Phases, SolverSnapshot, Solver, Penalty } from './solver-state.ts';

export type LambdaSolution = Pick<PathPoint, 'lambda' | 'objective' | 'gap' | 'nonzeros'> & {
  /** Number of blocks solved for this λ. */
  readonly passes: number;
  /** Σ r² of the held-out rows. */
  readonly held: number;
};

export const snapshotSolver = ({ used, sweeping, updates }: SolverSnapshot): SolverSnapshot => {
  return { used, sweeping, updates };
};

const createSelector = ({ options, shape, seed }: Workspace): VariableSelector =>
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

/** Starts at β = 0: computes the columns' means and scales, the mean of the labels and the first gradient. */
export function* startSolver(
  workspace: Workspace,
  args: { readonly fold: number; readonly open: boolean },
): Phases<Solver> {
  const { arena, kernels, options, shape } = workspace;
  const { columns } = shape;
  const isOnDisk = shape.loaders > 0;
  if (isOnDisk && args.open) yield { kind: 'write' };
  yield { kind: 'start', fold: args.fold, open: args.open && !isOnDisk };
  const n = sumCell(workspace, cell.totalWeight);
  const mean = sumCell(workspace, cell.labels) / n;
  const labelMean = options.intercept ? mean : 0;
  yield { kind: 'means', n };
  yield { kind: 'squares' };
  const [means, t, omega] = [
    workspace.at('means'),
    workspace.at('scales'),
    workspace.at('penaltyFactors'),
  ];
  const { parts, partBytes, part } = locateColumnSums(workspace);
  kernels.parts_mean(columns, parts, partBytes, n, part, t);
  const varyingColumns = kernels.lasso_scales(
    columns,
    options.standardize ? 1 : 0,
    means,
    t,
    omega,
  );
  arena.wipe(workspace.at('coefficients'), columns * 8);
  arena.i32.fill(-1, workspace.at('slotOf') / 4, workspace.at('slotOf') / 4 + columns);
  const solver: Solver = {
    workspace,
    selector: createSelector(workspace),
    n,
    labelMean,
    varyingColumns,
    used: 0,
    sweeping: false,
    updates: 0,
    scale: 0,
  };
  yield* updateGradient(solver, { changes: 0, shift: -labelMean, survivors: 'all' });
  return { ...solver, scale: sumCell(workspace, cell.squares) / (2 * n) };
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
function certify(solver: Solver, { l1, l2 }: Penalty, survivors: Survivors): Certificate {
  const { workspace, n } = solver;
  const out = workspace.at('scalars');
  const vectors = columnVectors(workspace);
  call(workspace, 'lasso_scan', { ...vectors, ...survivorList(workspace, survivors), l1, l2, out });
  const [maxSlope = 0, l1Norm = 0, squares = 0, excess = 0, nonzeros = 0] =
    workspace.arena.f64.subarray(out / 8, out / 8 + 5);
  // With an intercept, residuals add up to 0 except for rounding errors, which are removed here.
  const residualSum = sumCell(workspace, cell.residual);
  const centred = workspace.options.intercept;
  const rr = sumCell(workspace, cell.squares) - (centred ? (residualSum * residualSum) / n : 0);
  const ry = sumCell(workspace, cell.withLabels) - (centred ? residualSum * solver.labelMean : 0);
  const objective = rr / (2 * n) + l1 * l1Norm + (l2 / 2) * squares;
  const s = maxSlope > l1 ? l1 / maxSlope : 1;
  let dual = (s * ry) / n - (s * s * (rr / n + l2 * squares)) / 2;
  if (l2 > 0) dual = Math.max(dual, ry / n - rr / (2 * n) - excess / (2 * l2));
  return { objective, gap: Math.max(0, objective - dual), nonzeros, maxSlope, s, l1Norm };
}

/** The smallest λ₁ for which all variables are 0 at the optimum: the largest |c|/ω at β = 0. */
export function computeMaxSlope(solver: Solver): number {
  const { workspace } = solver;
  const out = workspace.at('scalars');
  call(workspace, 'lasso_scan', {
    ...columnVectors(workspace),
    ...survivorList(workspace, 'all'),
    l1: 0,
    l2: 0,
    out,
  });
  return workspace.arena.f64[out / 8] ?? 0;
}

/**
 * Lists the variables that may be nonzero at the optimum; returns their number. The rule is gap-safe: all other
 * variables are certainly 0 there.
 */
function screen(
  { workspace }: Solver,
  penalty: Penalty,
  { from, s, gap }: { s: number; gap: number; from: Survivors },
): number {
  const radius = Math.sqrt(2 * gap);
  const to = { out: workspace.at('survivors') };
  const args = { ...columnVectors(workspace), ...survivorList(workspace, from), ...to };
  return call(workspace, 'lasso_screen', { ...args, ...penalty, s, radius });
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
  if (l1 === 0) return byRidge;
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
  solver: Solver,
  { l1, l2 }: Penalty,
  target: BlockTarget & { readonly damping: number; readonly objective: number },
): Step {
  const { workspace, used } = solver;
  const { kernels, shape } = workspace;
  const list = workspace.at('slotList');
  const [slotL1, slotL2] = [workspace.at('slotL1'), workspace.at('slotL2')];
  const [g, u, units] = [
    workspace.at('slotGradient'),
    workspace.at('slotCoefficients'),
    workspace.at('slotUnits'),
  ];
  call(workspace, 'lasso_block', {
    ...columnVectors(workspace),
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
  });
  // With coefficients near 0, `blockTolerance` allows almost any violation. So also require the violation to halve.
  const violation = kernels.block_violation(used, g, u, slotL1, units);
  const tolerance = Math.min(blockTolerance(used, { l1, l2 }, target), violation / 2);
  const matrix = {
    count: used,
    stride: shape.slots,
    G: workspace.at('gram'),
    work: workspace.at('block'),
  };
  const end = solveBlock(workspace, { ...matrix, l1: slotL1, l2: slotL2, g, u, units }, tolerance);
  solver.updates += end.updates;
  const changes = recordChanges(workspace, { count: used, list, next: u });
  return { ...changes, maxObjective: target.objective };
}

/** Undoes the last step. With almost equal columns, f32 second moments can give a wrong direction. */
function revert(solver: Solver, changes: number): number {
  const { workspace } = solver;
  const { i32, f64 } = workspace.arena;
  let shift = 0;
  for (let k = 0; k < changes; k++) {
    const variable = i32[workspace.at('changed') / 4 + k] ?? 0;
    const at = workspace.at('changes') / 8 + k;
    const beta = f64[at] ?? 0;
    f64[at] = -beta;
    f64[workspace.at('coefficients') / 8 + variable]! +=
      beta / (f64[workspace.at('scales') / 8 + variable] ?? 1);
    shift += beta * (f64[workspace.at('means') / 8 + variable] ?? 0);
  }
  workspace.share('changes', 0, changes * 8);
  return shift;
}

/** Called after every step that has lowered the objective. */
type ProgressCallback = (
  progress: Pick<LambdaSolution, 'passes' | 'objective' | 'gap' | 'nonzeros'>,
) => void;

/** Solves for one λ, from the previous solution. Before and after, `correlations` is up to date for all variables. */
export function* solveLambda(
  solver: Solver,
  lambda: number,
  target: number,
  onProgress?: ProgressCallback,
): Phases<LambdaSolution> {
  const { workspace } = solver;
  const { alpha, passes: maxPasses } = workspace.options;
  solver.selector = createSelector(workspace);
  const penalty = { l1: lambda * alpha, l2: lambda * (1 - alpha) };
  const forecastSupport = createSupportForecast(workspace, penalty);
  let survivors: Survivors = 'all';
  let damping = 0;
  let passes = 0;
  let current = certify(solver, penalty, survivors);
  let last = false;
  for (;;) {
    if (current.gap <= target || (last ||= passes >= maxPasses || workspace.ending())) {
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
    const candidates = { ...current, survivors: survivorCount };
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
      const isLongList = survivorCount > maxListedFraction * workspace.shape.columns;
      survivors = isNearEnd || isLongList ? 'all' : survivorCount;
      if (survivors !== 'all') workspace.share('survivors', 0, survivorCount * 4);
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
  return { lambda, objective, gap, nonzeros, passes, held: sumCell(workspace, cell.holdoutErrors) };
}
