// Solves the lasso and the elastic net for one λ after the other, on one lane. The solver is a generator that yields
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
// Objective, gap and gradient are f64 and computed from the columns. Second moments are f32, and only give
// directions.
import { solveBlock } from '../../shared/block.ts';
import { call } from '../../../core/parallel/call.ts';
import { cell, columnVectors, listOf, sumCell, type Lane, type Survivors } from './layout.ts';
import { canSweep, sweepColumns } from './sweeps.ts';
import { createChooser, type Chooser } from '../../lasso/choose.ts';
import { grow } from './working-set.ts';
import type { PathPoint } from '../../../core/options.ts';
import type { Phases, Standing, Solver, Penalty } from './solver-state.ts';

export type Solved = Pick<PathPoint, 'lambda' | 'objective' | 'gap' | 'nonzeros'> & {
  /** Number of blocks solved for this λ. */
  readonly passes: number;
  /** Σ r² of the held-out rows. */
  readonly held: number;
};

export const standingOf = ({ used, partial, sweeping, updates }: Standing): Standing => {
  return { used, partial, sweeping, updates };
};

const chooserFor = ({ options, shape, seed }: Lane): Chooser =>
  createChooser(options.schedule, shape.columns, seed);

/**
 * A block is solved until its gap is this share of the previous gap. More precision would not help, as the next
 * gradient is computed from the columns anyway.
 */
const blockShare = 0.1;
const dampingFirst = 1e-3;
/** If the gap is less than this multiple of the wanted one, the next block is probably the last. */
const nearEnd = 100;
/** If more than this share of the columns survives screening, scanning all columns is faster than using the list. */
const listedMost = 0.5;

/** Starts at β = 0: computes the columns' means and scales, the mean of the labels and the first gradient. */
export function* startSolver(
  lane: Lane,
  asked: { readonly fold: number; readonly open: boolean },
): Phases<Solver> {
  const { arena, kernels, options, shape } = lane;
  const { columns, partitions } = shape;
  const bytes = columns * 8;
  const isFiled = shape.openers > 0;
  if (isFiled && asked.open) yield { kind: 'write' };
  yield { kind: 'start', fold: asked.fold, open: asked.open && !isFiled };
  const n = sumCell(lane, cell.kept);
  const mean = sumCell(lane, cell.labels) / n;
  const labelMean = options.intercept ? mean : 0;
  const clear = (at: number) => arena.wipe(at, bytes);
  if (options.intercept) {
    kernels.parts_mean(columns, partitions, bytes, n, lane.at('parts'), lane.at('means'));
  } else clear(lane.at('means'));
  lane.share('means', 0, bytes);
  yield { kind: 'squares' };
  const [means, t, omega] = [lane.at('means'), lane.at('scales'), lane.at('penaltyFactors')];
  kernels.parts_mean(columns, partitions, bytes, n, lane.at('parts'), t);
  const varying = kernels.lasso_scales(columns, options.standardize ? 1 : 0, means, t, omega);
  clear(lane.at('coefficients'));
  arena.i32.fill(-1, lane.at('slotOf') / 4, lane.at('slotOf') / 4 + columns);
  const solver: Solver = {
    lane,
    chooser: chooserFor(lane),
    n,
    labelMean,
    varying,
    used: 0,
    partial: false,
    sweeping: false,
    updates: 0,
    scale: 0,
  };
  yield* gradient(solver, { changes: 0, shift: -labelMean, survivors: 'all' });
  return { ...solver, scale: sumCell(lane, cell.squares) / (2 * n) };
}

/** Applies the changes of β to the residuals, and computes the gradient c of the survivors. */
export function* gradient(
  solver: Solver,
  asked: { changes: number; shift: number; survivors: Survivors },
): Phases<void> {
  const { lane, n } = solver;
  const { partitions, columns } = lane.shape;
  yield { kind: 'gradient', ...asked };
  call(lane, 'lasso_fold', {
    ...columnVectors(lane),
    ...listOf(lane, asked.survivors),
    parts: partitions,
    partBytes: columns * 8,
    part: lane.at('parts'),
    residualSum: sumCell(lane, cell.residual),
    n,
  });
}

type Certificate = {
  readonly objective: number;
  readonly gap: number;
  readonly nonzeros: number;
  /** `most`: the largest |g|/ω. `s`: min(1, λ₁ / most). */
  readonly most: number;
  readonly s: number;
  /** The weighted L1 norm of the coefficients, Σ ω|u|. */
  readonly ones: number;
};

/** The objective and its gap at the last gradient, over the listed variables. */
function certify(solver: Solver, { l1, l2 }: Penalty, survivors: Survivors): Certificate {
  const { lane, n } = solver;
  const out = lane.at('scalars');
  const vectors = columnVectors(lane);
  call(lane, 'lasso_scan', { ...vectors, ...listOf(lane, survivors), l1, l2, out });
  const [most = 0, ones = 0, squares = 0, over = 0, nonzeros = 0] = lane.arena.f64.subarray(
    out / 8,
    out / 8 + 5,
  );
  // With an intercept, residuals add up to 0 except for rounding errors, which are removed here.
  const off = sumCell(lane, cell.residual);
  const centred = lane.options.intercept;
  const rr = sumCell(lane, cell.squares) - (centred ? (off * off) / n : 0);
  const ry = sumCell(lane, cell.withLabels) - (centred ? off * solver.labelMean : 0);
  const objective = rr / (2 * n) + l1 * ones + (l2 / 2) * squares;
  const s = most > l1 ? l1 / most : 1;
  let dual = (s * ry) / n - (s * s * (rr / n + l2 * squares)) / 2;
  if (l2 > 0) dual = Math.max(dual, ry / n - rr / (2 * n) - over / (2 * l2));
  return { objective, gap: Math.max(0, objective - dual), nonzeros, most, s, ones };
}

/** The smallest λ₁ for which all variables are 0 at the optimum: the largest |c|/ω at β = 0. */
export function largestSlope(solver: Solver): number {
  const { lane } = solver;
  const out = lane.at('scalars');
  call(lane, 'lasso_scan', { ...columnVectors(lane), ...listOf(lane, 'all'), l1: 0, l2: 0, out });
  return lane.arena.f64[out / 8] ?? 0;
}

/**
 * Lists the variables that may be nonzero at the optimum; returns their number. The rule is gap-safe: all other
 * variables are certainly 0 there.
 */
function screen(
  { lane }: Solver,
  penalty: Penalty,
  { from, s, gap }: { s: number; gap: number; from: Survivors },
): number {
  const radius = Math.sqrt(2 * gap);
  const to = { out: lane.at('survivors') };
  const known = { ...columnVectors(lane), ...listOf(lane, from), ...to };
  return call(lane, 'lasso_screen', { ...known, ...penalty, s, radius });
}

type Aim = { readonly gap: number; readonly ones: number; readonly most: number };

/**
 * Returns the tolerance for a block: the largest optimality violation v, in units of ω, that keeps the duality gap
 * within `gap`. There are two estimates of the gap that v causes: v Σ ω|u|, and, from the conjugate of an L2 penalty,
 * v²/2λ₂ per variable. The first estimate is useless while nearly all variables are 0. In that case the violation only
 * has to fall well below its last value.
 */
function blockTolerance({ used }: Solver, { l1, l2 }: Penalty, { gap, ones, most }: Aim): number {
  const byRidge = Math.sqrt((2 * l2 * gap) / Math.max(1, used));
  if (l1 === 0) return byRidge;
  const fallen = 0.2 * Math.max(0, most - l1);
  if (ones === 0) return Math.max(fallen, byRidge);
  return Math.max(byRidge, Math.min(gap / ones, Math.max(fallen, (0.1 * gap) / ones)));
}

type Step = {
  /** Number of coefficients whose changes the workers have to apply. */
  readonly changes: number;
  readonly shift: number;
  /** If the objective is above this limit after the step, the changes are undone. */
  readonly most: number;
};

/** Sweeps over all variables that are nonzero or violate optimality. */
function sweep(
  solver: Solver,
  penalty: Penalty,
  from: { readonly survivors: Survivors; readonly objective: number },
): Step {
  const { lane, n } = solver;
  const swept = sweepColumns(lane, { ...penalty, n, survivors: from.survivors });
  solver.updates += swept.updates;
  const { changes, shift } = takeChanges(lane, swept);
  const most = changes > 0 ? from.objective - swept.fallen : Infinity;
  return { changes, shift: swept.shift + shift, most };
}

/** Solves for all variables in the working set, and writes the changes of β for the workers. */
function block(
  solver: Solver,
  { l1, l2 }: Penalty,
  aim: Aim & { readonly damping: number; readonly objective: number },
): Step {
  const { lane, used } = solver;
  const { kernels, shape } = lane;
  const list = lane.at('slotList');
  const [slotL1, slotL2] = [lane.at('slotL1'), lane.at('slotL2')];
  const [g, u, units] = [
    lane.at('slotGradient'),
    lane.at('slotCoefficients'),
    lane.at('slotUnits'),
  ];
  call(lane, 'lasso_block', {
    ...columnVectors(lane),
    count: used,
    list,
    l1,
    l2,
    damping: aim.damping,
    outL1: slotL1,
    outL2: slotL2,
    outG: g,
    outU: u,
    outUnits: units,
  });
  // With coefficients near 0, `blockTolerance` allows almost any violation. So also require the violation to halve.
  const worst = kernels.block_violation(used, g, u, slotL1, units);
  const tolerance = Math.min(blockTolerance(solver, { l1, l2 }, aim), worst / 2);
  const own = { count: used, stride: shape.slots, G: lane.at('gram'), work: lane.at('block') };
  const end = solveBlock(lane, { ...own, l1: slotL1, l2: slotL2, g, u, units }, tolerance);
  solver.updates += end.updates;
  const taken = takeChanges(lane, { count: used, list, next: u });
  return { ...taken, most: aim.objective };
}

export function takeChanges(
  lane: Lane,
  { count, list, next }: { readonly count: number; readonly list: number; readonly next: number },
): { readonly changes: number; readonly shift: number } {
  const changes = call(lane, 'lasso_changes', {
    ...columnVectors(lane),
    count,
    list,
    next,
    outList: lane.at('changed'),
    outValues: lane.at('changes'),
    sums: lane.at('scalars'),
  });
  lane.share('changed', 0, changes * 4);
  lane.share('changes', 0, changes * 8);
  return { changes, shift: lane.arena.f64[lane.at('scalars') / 8] ?? 0 };
}

/** Undoes the last step. With almost equal columns, f32 second moments can give a wrong direction. */
function revert(solver: Solver, changes: number): number {
  const { lane } = solver;
  const { i32, f64 } = lane.arena;
  let shift = 0;
  for (let k = 0; k < changes; k++) {
    const variable = i32[lane.at('changed') / 4 + k] ?? 0;
    const at = lane.at('changes') / 8 + k;
    const beta = f64[at] ?? 0;
    f64[at] = -beta;
    f64[lane.at('coefficients') / 8 + variable]! +=
      beta / (f64[lane.at('scales') / 8 + variable] ?? 1);
    shift += beta * (f64[lane.at('means') / 8 + variable] ?? 0);
  }
  lane.share('changes', 0, changes * 8);
  return shift;
}

/** Called after every step that has lowered the objective. */
type Tell = (now: Pick<Solved, 'passes' | 'objective' | 'gap' | 'nonzeros'>) => void;

/** Solves for one λ, from the previous solution. Before and after, `correlations` is up to date for all variables. */
export function* solveAt(
  solver: Solver,
  lambda: number,
  target: number,
  tell?: Tell,
): Phases<Solved> {
  const { lane } = solver;
  const { alpha, passes: passesMax } = lane.options;
  solver.chooser = chooserFor(lane);
  const penalty = { l1: lambda * alpha, l2: lambda * (1 - alpha) };
  let survivors: Survivors = 'all';
  let damping = 0;
  let passes = 0;
  let found = certify(solver, penalty, survivors);
  let last = false;
  for (;;) {
    if (found.gap <= target || (last ||= passes >= passesMax || lane.ending())) {
      if (survivors === 'all') break;
      yield* gradient(solver, { changes: 0, shift: 0, survivors: 'all' });
      survivors = 'all';
      found = certify(solver, penalty, survivors);
      if (last) break;
      continue;
    }
    passes += 1;
    const kept: number = screen(solver, penalty, { ...found, from: survivors });
    survivors = kept > listedMost * lane.shape.columns ? 'all' : kept;
    if (survivors !== 'all') lane.share('survivors', 0, kept * 4);
    // The active columns may have outgrown the memory for sweeps.
    solver.sweeping &&= canSweep(lane, { ...penalty, survivors });
    if (!solver.sweeping) {
      yield* grow(solver, penalty, { survivors: kept, nonzeros: found.nonzeros });
    }
    const gap = Math.max(0.3 * target, blockShare * found.gap);
    const step: Step = solver.sweeping
      ? sweep(solver, penalty, { ...found, survivors })
      : block(solver, penalty, { ...found, gap, damping });
    // Near convergence, compute the gradient of all variables. If this block is the last, that saves another pass.
    if (found.gap <= nearEnd * target) survivors = 'all';
    yield* gradient(solver, { ...step, survivors });
    const after = certify(solver, penalty, survivors);
    if (after.objective <= step.most * (1 + 1e-14) + 1e-14 * solver.scale) {
      found = after;
      damping *= 0.1;
      tell?.({ ...found, passes });
      continue;
    }
    if (!solver.sweeping) damping = Math.max(dampingFirst, 10 * damping);
    yield* gradient(solver, {
      changes: step.changes,
      shift: revert(solver, step.changes),
      survivors,
    });
    found = certify(solver, penalty, survivors);
  }
  const { objective, gap, nonzeros } = found;
  return { lambda, objective, gap, nonzeros, passes, held: sumCell(lane, cell.held) };
}
