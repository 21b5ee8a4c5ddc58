// Newton's method with a duality-gap certificate, for binary logistic regression and other smooth losses, with L1, L2
// or both. It also trains a softmax with L2 on wide, sparse rows. A column's weights for all classes are then stored
// together (../../shared/spread.ts).
//
//   each pass: the duality gap at w ── a direction ── a line search along it
//   the direction, with L1:  a block of features that violate optimality, on its second moments (block.ts)
//   with too many nonzeros:  coordinate descent on the columns themselves (cycles.ts)
//   without L1:              conjugate gradients on Hessian-vector products (conjugate.ts)
//   L2 on wide, sparse data: dual ascent first, which leaves little to do (ascent.ts)
//   one-vs-rest:             one classifier ("machine") per class, one after the other
//
// Everything that touches rows is a partial sum over a partition, folded in partition order; the scheduler does the
// arithmetic on features. So the result has the same bits for any number of workers, and hosts exchange vectors
// over features alone. Between passes the state is plain data (state.ts).
import { assert } from '../../../../base/assert.ts';
import { partOf } from '../../../../base/ranges.ts';
import { walkPasses } from '../../../../engine/program/passes.ts';
import type { Spread } from '../../../../engine/program/pass-state.ts';
import { defineProgram } from '../../../../engine/program/program.ts';
import { stepwise, type StepState } from '../../../../engine/program/steps.ts';
import { columnsScratchBytes } from '../../shared/columns.ts';
import { lambdasOf } from '../../shared/lambdas.ts';
import { countOf, spreadBuffers } from '../../shared/share-columns.ts';
import { ownPieces, spreadPieces } from '../../shared/spread.ts';
import type { Step } from '../../shared/steps.ts';
import { ascend, openAscent } from './ascent.ts';
import { blockDirection } from './block.ts';
import { gapAt, round } from './certificate.ts';
import { chancesBytes } from './class-ascent.ts';
import { balanceClasses, newtonDirection } from './conjugate.ts';
import { cyclesDirection, openColumnsHere } from './cycles.ts';
import { losses } from './losses.ts';
import {
  ascends,
  balanceBytes,
  canCycle,
  cell,
  everyPartition,
  facts,
  isMargin,
  isSpread,
  logisticBuffers,
  namesOf,
  outBytes,
  results,
  shapeOf,
  vectorsOf,
  type Answer,
  type Costs,
  type LogisticOptions,
  type Phases,
  type Scheduler,
  type Work,
} from './layout.ts';
import { comeBack, evaluate, search } from './point.ts';
import { machineOf, type Found, type Solver, type State } from './state.ts';
import { sumCell } from '../../shared/sums.ts';
import { takeWeights, writeWeights } from './weights.ts';
import { interceptsOf, largest, over } from './vectors.ts';
import { pushLogistic, startLogistic, type LogisticState } from './worker.ts';

/** The class weights: as given, or balanced so that the rows of each class sum to n/2. */
function costsOf(ctx: Scheduler): Costs {
  const { n } = shapeOf(ctx);
  const { classWeights: given } = ctx.options;
  const positives = sumCell(ctx, cell.positives);
  const evenOf = (rows: number) => (rows > 0 ? n / (2 * rows) : 0);
  const even = [evenOf(n - positives), evenOf(positives)] as const;
  const [c0, c1] = given === 'balanced' ? even : given;
  return { c0, c1 };
}

/** Maximum number of steps that move only the intercept. */
const interceptSteps = 30;
/** Maximum number of joint Newton steps for the intercepts of all classes. */
const classSteps = 4;
/** Initial `fall` after a warm start. Small, since row sampling and rough solves are too inexact near the optimum. */
const warmFall = 0.01;

/** Cap on the odds between the two classes, for the case that one has no weight. */
const oddsMax = 1e15;

/** The optimal intercept for w = 0, or an approximation of it. */
function firstIntercept({ ctx, c0, c1, logs }: Omit<Solver, 'state'>): number | readonly number[] {
  const { n } = shapeOf(ctx);
  const { intercept, loss, classes } = ctx.options;
  const labels = sumCell(ctx, cell.positives);
  if (!intercept) return 0;
  if (classes !== undefined) {
    const mean = logs.reduce((sum, value) => sum + value, 0) / classes;
    return logs.map((value) => value - mean);
  }
  if (loss === undefined) {
    // Without rows of one class the best intercept is infinite.
    const odds = (c1 * labels) / (c0 * Math.max(0, n - labels));
    return Math.log(Math.min(oddsMax, Math.max(1 / oddsMax, odds)));
  }
  const mean = labels / sumCell(ctx, cell.exposed);
  return loss.code === losses.deviance ? Math.log(mean) : mean;
}

/** Moves the intercept alone, until it is optimal for the current weights. */
function* settleIntercept(solver: Solver): Phases<void> {
  const { ctx, v } = solver;
  const { f64 } = ctx.arena;
  const { last, n } = shapeOf(ctx);
  for (let step = 0; step < interceptSteps; step++) {
    const slope = f64[v.g / 8 + last]!;
    const curvature = sumCell(ctx, cell.curvature);
    if (!(Math.abs(slope) > 1e-12 * n) || !(curvature > 0)) return;
    f64[v.w / 8 + last]! -= slope / curvature;
    yield* evaluate(solver);
  }
}

/** Moves the intercepts of all classes together, until their gradients contribute little to the gap. */
function* settleClasses(solver: Solver): Phases<void> {
  const { ctx, v } = solver;
  if (balanceBytes(ctx) === 0) return;
  const slopes = interceptsOf(ctx, v.g);
  for (let step = 0; step < classSteps; step++) {
    const size = slopes.reduce((sum, slope) => sum + Math.abs(slope), 0);
    if (size <= 0.01 * ctx.options.tolerance * sumCell(ctx, cell.loss)) return;
    const rest = slopes.map((slope) => -slope);
    yield* balanceClasses(ctx, rest, interceptsOf(ctx, v.w));
    yield* evaluate(solver);
  }
}

/** Log of each softmax class's total weight. A class without rows gets the smallest weight among the others. */
function* weighClasses(ctx: Scheduler): Phases<readonly number[]> {
  const { classes } = ctx.options;
  if (classes === undefined) return [];
  const { width } = shapeOf(ctx);
  const sums = ctx.buffer('vector');
  yield* everyPartition(ctx, { kind: 'weigh' });
  ctx.kernels.f64_sum_parts(width, ctx.partitions, ctx.buffer('parts'), sums);
  const weights = Array.from(ctx.arena.f64.subarray(sums / 8, sums / 8 + classes));
  const least = Math.min(...weights.filter((weight) => weight > 0));
  return weights.map((weight) => Math.log(weight || least));
}

/** Sets v.w to 0 with the initial intercept, and returns that intercept. */
function* clearWeights(own: Omit<Solver, 'state'>): Phases<number | readonly number[]> {
  const { ctx } = own;
  const best = firstIntercept(own);
  const steps: Step[] = [
    ['clear', 'w'],
    ['put', 'w', best],
  ];
  if (ctx.options.classes === undefined) steps.push(['clear', 'before']);
  yield* over(ctx, ...steps);
  return best;
}

/** Begins the first λ, or a machine: at the weights of a trained model, with an ascent, or at w = 0. */
function* enter(solver: Solver, intercept: number | readonly number[]): Phases<void> {
  const { ctx, state, v } = solver;
  const { from, path, lambda } = ctx.options;
  if (from !== undefined && path === 0) {
    const { bytes } = shapeOf(ctx);
    if (lambda === undefined) ctx.arena.copy(v.before, v.w, bytes);
    yield* takeWeights(solver);
    state.fall = warmFall;
    yield* evaluate(solver);
  } else if (ascends(ctx)) state.ascent = openAscent(intercept);
  else if (lambda !== undefined) yield* evaluate(solver);
}

function* begin(ctx: Scheduler, own: Omit<Solver, 'state'>): Phases<State> {
  const { options } = ctx;
  const { n } = shapeOf(ctx);
  const intercept = yield* clearWeights(own);
  const state: State = {
    ascent: undefined,
    lambdas: new Float64Array(options.machines ?? 1).fill(options.lambda ?? NaN),
    found: [],
    exhausted: 0,
    passes: 0,
    begun: 0,
    fall: 1,
    coarse: 0,
    moments: 'none',
    products: 0,
    offered: 0,
  };
  const solver = { ...own, state };
  if (options.lambda === undefined) {
    yield* evaluate(solver);
    if (options.loss !== undefined && options.intercept) yield* settleIntercept(solver);
    // λmax. If no feature is informative, every λ has the same solution, so 1 is used instead.
    const most = (yield* largest(ctx, 'g')) / (n * options.alpha);
    state.lambdas = lambdasOf(options, Number.isFinite(most) ? most || 1 : 1);
  }
  yield* enter(solver, intercept);
  return state;
}

/** A step is slow if it hardly reduces the gap. Beyond this many, each slow step tightens the accuracy tenfold. */
const slowMost = 2;

/**
 * Relative accuracy of a Newton direction, chosen from the current gap and the tolerance. It is tightened if earlier
 * directions hardly reduced the gap. That happens when many columns add up to almost the same number in each row: these
 * columns and the intercept then undo each other's steps.
 */
function shareFor({ state }: Solver, gap: number, tolerance: number): number {
  const { near = { gap: Infinity, slow: 0 } } = state;
  const closed = gap / near.gap;
  const slow = Math.max(0, near.slow + (closed > 0.9 ? 1 : closed < 0.1 ? -1 : 0));
  state.near = { gap, slow };
  const finer = 10 ** Math.min(6, Math.max(0, slow - slowMost));
  return Math.min(0.3, Math.max(Math.sqrt(gap), 0.5 * Math.sqrt(tolerance / gap))) / finer;
}

/** Maximum attempts if rounding the weights to f32 pushes the gap back above the tolerance. More do not help. */
const coarseMax = 10;

/** Returns the function that computes a direction. It sorts the data into columns when it first needs them. */
function openDirections(ctx: Scheduler) {
  let hasColumns = false;
  return function* direct(solver: Solver, gap: number): Phases<number> {
    const { alpha, tolerance } = ctx.options;
    const promise = alpha > 0 ? yield* blockDirection(solver) : undefined;
    if (promise !== undefined) return promise;
    if (!canCycle(ctx)) return yield* newtonDirection(solver, shareFor(solver, gap, tolerance));
    if (!hasColumns) yield* openColumnsHere(ctx);
    hasColumns = true;
    return yield* cyclesDirection(solver);
  };
}

type Directions = ReturnType<typeof openDirections>;

/** Takes a step, or returns the solution of the present λ. */
function* step(solver: Solver, direct: Directions): Phases<Found | undefined> {
  const { ctx, state } = solver;
  const { tolerance, passes } = ctx.options;
  const { n } = shapeOf(ctx);
  const { gap, value } = yield* gapAt(solver);
  const { scale } = ctx.options;
  const share = gap / (scale === undefined ? value : n * scale);
  ctx.report({ pass: state.passes, objective: value / n, gap: share });
  if (share <= tolerance) {
    const found = yield* round(solver);
    if (found.gap <= tolerance * (scale ?? found.objective)) return found;
    state.coarse += 1;
    if (state.coarse >= coarseMax) return found;
  }
  const isLast = state.passes - state.begun >= passes || ctx.ending;
  if (isLast) state.exhausted += 1;
  else {
    const slope = yield* direct(solver, share);
    if (slope < 0 && (yield* search(solver, slope))) return undefined;
  }
  return yield* round(solver);
}

/** One step, or one pass of the ascent; returns true if the whole training is finished. */
function* pass(solver: Solver, direct: Directions): Phases<boolean> {
  const { ctx, state } = solver;
  if (state.ascent !== undefined) {
    if (yield* ascend(solver, state.ascent)) return false;
    state.ascent = undefined;
    // An ascent often solves a margin loss. Weights that are rounded already need no second evaluation then.
    const steps: Step[] = isMargin(ctx.options.loss) ? [['weights_round', 'all', 'w', 'w']] : [];
    yield* evaluate(solver, ...steps);
    if (ctx.options.classes !== undefined) yield* settleClasses(solver);
    return false;
  }
  const found = yield* step(solver, direct);
  if (found === undefined) return false;
  yield* writeWeights(solver);
  state.found = [...state.found, found];
  Object.assign(state, { begun: state.passes, fall: warmFall, coarse: 0, near: undefined });
  if (state.found.length === state.lambdas.length) return true;
  if (ctx.options.machines === undefined) return ctx.ending;
  // Even a run that is asked to end trains every remaining machine, for a pass or two.
  yield* nextMachine(solver);
  return false;
}

/** Begins the next machine, whose rows have other labels. */
function* nextMachine(solver: Solver): Phases<void> {
  const { ctx, state } = solver;
  yield* everyPartition(ctx, { kind: 'begin', machine: machineOf(solver) });
  Object.assign(state, { fall: 1, moments: 'none', products: 0 });
  yield* enter(solver, yield* clearWeights(solver));
}

/** Shares the solutions with all hosts. */
function writeResults(ctx: Scheduler, { found, exhausted, passes }: State): void {
  ctx.share('out', 0, outBytes(ctx));
  found.forEach((own, row) => facts.write(ctx, own, row));
  results.write(ctx, { passes, wrong: sumCell(ctx, cell.wrong), solved: found.length, exhausted });
}

/** Opens the rows, and their columns if vectors are spread. */
function* open(ctx: Scheduler): Phases<void> {
  yield* everyPartition(ctx, { kind: 'open' });
  if (!isSpread(ctx)) return;
  const { marks, counts } = spreadBuffers(ctx);
  ctx.share(marks.name, 0, marks.bytes);
  yield* everyPartition(ctx, { kind: 'share' });
  // Zero the output: a column that occurs in no row has no owner to write its weight.
  ctx.arena.wipe(ctx.buffer('out'), outBytes(ctx));
  ctx.share(counts.name, 0, counts.bytes);
  yield* everyPartition(ctx, { kind: 'make' });
  yield* everyPartition(ctx, { kind: 'link' });
}

/** Resumes from a saved state. */
function* resume(solver: Solver): Phases<void> {
  const { ctx, state } = solver;
  if (state.ascent === undefined) yield* comeBack(solver);
  else if (!isSoftmax(ctx)) ctx.share('alpha', 0, shapeOf(ctx).n * 8);
}

const isSoftmax = ({ options }: Scheduler): boolean => options.classes !== undefined;

/** The state that is spread over partitions: the persistent vectors, plus a softmax's duals during an ascent. */
function spreadOf(ctx: Scheduler, { ascent }: State): Spread | undefined {
  if (!isSpread(ctx)) return undefined;
  const { partitions, workers, options } = ctx;
  const each = (bytesOf: (partition: number) => number) =>
    Array.from({ length: partitions }, (_, p) => bytesOf(p));
  const columnBytes = namesOf(options).kept * shapeOf(ctx).width * 8;
  const hasDuals = ascent !== undefined && isSoftmax(ctx);
  return {
    sizes: {
      [ownPieces]: each((p) => (countOf(ctx, p, p) + 1) * columnBytes),
      ...(hasDuals && { chances: each((p) => chancesBytes(ctx, p)) }),
    },
    home: (partition) => partOf(partitions, workers, partition),
  };
}

function* steps(ctx: Scheduler): Phases<void> {
  const { n, d, bytes } = shapeOf(ctx);
  const hasDuals = ({ ascent }: State) => ascent !== undefined && !isSoftmax(ctx);
  yield* open(ctx);
  const logs = yield* weighClasses(ctx);
  const own = { ctx, v: vectorsOf(ctx), ...costsOf(ctx), logs, norms: { sizes: 0, squares: 0 } };
  const direct = openDirections(ctx);
  let isHere = false;
  const state = yield* walkPasses<LogisticOptions, Work, Answer, State>(ctx, {
    *begin() {
      isHere = true;
      return yield* begin(ctx, own);
    },
    *pass(now) {
      const solver = { ...own, state: now };
      if (!isHere) yield* resume(solver);
      isHere = true;
      const isLast = yield* pass(solver, direct);
      if (!isLast && ctx.saving && hasDuals(now)) yield* everyPartition(ctx, { kind: 'duals' });
      return isLast;
    },
    keeps: (now) => ({
      vectors: namesOf(ctx.options).kept * bytes,
      alpha: hasDuals(now) ? n * 8 : 0,
      // Weights of finished machines. A path of λ needs none: each λ overwrites the weights of the λ before.
      ...(ctx.options.machines !== undefined && { out: outBytes(ctx) }),
      factor: now.moments === 'all' ? (d + 1) ** 2 * 8 : 0,
    }),
    spread: (state) => spreadOf(ctx, state),
  });
  writeResults(ctx, state);
}

export const logisticSolve = defineProgram<
  LogisticOptions,
  Work,
  LogisticState,
  StepState<Work, Answer>,
  Answer
>({
  name: 'logistic',
  endsEarly: true,
  tables({ options }) {
    const { alpha, lambda } = options;
    assert(alpha >= 0 && alpha <= 1, 'penalties are not negative');
    assert(lambda === undefined ? alpha > 0 : lambda > 0, 'there is a penalty');
    return [];
  },
  buffers: logisticBuffers,
  pieces: (setup) => (isSpread(setup) ? spreadPieces(setup.partitions) : {}),
  scratchBytes: () => columnsScratchBytes,
  start: startLogistic,
  push: pushLogistic,
  ...stepwise<LogisticOptions, Work, Answer>(steps),
});
