// Newton's method with a duality-gap certificate, for binary logistic regression and other smooth losses, with L1, L2
// or both. It also trains a softmax with L2 on wide, sparse rows. A column's weights for all classes are then stored
// together (shared/sharded-vectors.ts).
//
//   each pass: the duality gap at w ── a direction ── a line search along it
//   the direction, with L1:  a block of features that violate optimality, on its second moments (block.ts)
//   with too many nonzeros:  coordinate descent on the columns themselves (sweeps.ts)
//   without L1:              conjugate gradients on Hessian-vector products (conjugate.ts)
//   L2 on wide, sparse data: dual ascent first, which leaves little to do (ascent.ts); not for large logistic problems
//   with one-hot fields:     each direction centres their weights (fields.ts)
//   one-vs-rest:             one classifier ("machine") per class, one after the other
//
// Everything that touches rows is a partial sum over a partition, added in a fixed order (exchange.ts); the
// scheduler, or the owners of sharded vectors, do the arithmetic on features. So the result is bit-identical for any
// number of workers, and hosts exchange vectors over features alone. Between passes the state is plain data (state.ts).
import { assert } from '../../../../base/assert.ts';
import { findPartIndex } from '../../../../base/ranges.ts';
import { walkPasses } from '../../../../engine/program/passes.ts';
import type { ShardedState } from '../../../../engine/program/pass-state.ts';
import { defineProgram } from '../../../../engine/program/program.ts';
import { stepwise, type StepState } from '../../../../engine/program/steps.ts';
import { columnsScratchBytes } from '../../shared/columns.ts';
import { listLambdas } from '../../shared/lambdas.ts';
import { ownedPieceName, declareShardPieces } from '../../shared/sharded-vectors.ts';
import type { VectorOp } from '../../shared/vector-ops.ts';
import { ascend, createAscent, listTurnGroups } from './ascent.ts';
import { computeBlockDirection } from './block.ts';
import { computeGap, roundWeights } from './certificate.ts';
import { mergeFields } from './fields.ts';
import { probabilityBytes } from './softmax-ascent.ts';
import { balanceClasses, computeNewtonDirection } from './conjugate.ts';
import { computeSweepDirection, loadAllColumns } from './sweeps.ts';
import { losses } from './losses.ts';
import {
  usesDualAscent,
  balanceBytes,
  canSweep,
  cell,
  countOwnedColumns,
  runOnPartitions,
  solutionRecords,
  isMarginLoss,
  isSharded,
  listNewtonBuffers,
  listVectorNames,
  outBytes,
  results,
  getShape,
  locateVectors,
  type WorkerReply,
  type ClassCosts,
  type Field,
  type NewtonOptions,
  type Phases,
  type Scheduler,
  type Work,
} from './layout.ts';
import { restoreRowState, evaluatePoint, searchLine } from './point.ts';
import { currentMachine, type Solution, type Solver, type State } from './state.ts';
import { sumCell } from '../../shared/sums.ts';
import { loadWarmStart, writeWeights } from './weights.ts';
import { viewIntercepts, computeMaxAbs, applyOps } from './vectors.ts';
import type { NewtonWorkerState } from './partition.ts';
import { pushNewton, startNewtonWorker } from './worker.ts';

/** The class weights: as given, or balanced so that the rows of each class sum to n/2. */
function computeClassCosts(ctx: Scheduler): ClassCosts {
  const { n } = getShape(ctx);
  const { classWeights: weights } = ctx.options;
  const positives = sumCell(ctx, cell.positives);
  const balancedCost = (rows: number) => (rows > 0 ? n / (2 * rows) : 0);
  const balanced = [balancedCost(n - positives), balancedCost(positives)] as const;
  const [c0, c1] = weights === 'balanced' ? balanced : weights;
  return { c0, c1 };
}

/** Maximum number of steps that move only the intercept. */
const maxInterceptSteps = 30;
/** Maximum number of joint Newton steps for the intercepts of all classes. */
const maxClassSteps = 4;
/** Initial `fall` after a warm start. Small, since row sampling and rough solves are too inexact near the optimum. */
const warmImprovement = 0.01;

/** Cap on the odds between the two classes, for the case that one has no weight. */
const maxOdds = 1e15;

/** The optimal intercept for w = 0, or an approximation of it. */
function computeInitialIntercept({
  ctx,
  c0,
  c1,
  logs,
}: Omit<Solver, 'state'>): number | readonly number[] {
  const { n } = getShape(ctx);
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
    return Math.log(Math.min(maxOdds, Math.max(1 / maxOdds, odds)));
  }
  const mean = labels / sumCell(ctx, cell.exposure);
  return loss.code === losses.deviance ? Math.log(mean) : mean;
}

/** Moves the intercept alone, until it is optimal for the current weights. */
function* optimizeIntercept(solver: Solver): Phases<void> {
  const { ctx, v } = solver;
  const { f64 } = ctx.arena;
  const { last, n } = getShape(ctx);
  for (let step = 0; step < maxInterceptSteps; step++) {
    const gradient = f64[v.g / 8 + last]!;
    const curvature = sumCell(ctx, cell.curvature);
    if (!(Math.abs(gradient) > 1e-12 * n) || !(curvature > 0)) return;
    f64[v.w / 8 + last]! -= gradient / curvature;
    yield* evaluatePoint(solver);
  }
}

/** Moves the intercepts of all classes together, until their gradients contribute little to the gap. */
function* optimizeClassIntercepts(solver: Solver): Phases<void> {
  const { ctx, v } = solver;
  if (balanceBytes(ctx) === 0) return;
  const gradients = viewIntercepts(ctx, v.g);
  for (let step = 0; step < maxClassSteps; step++) {
    const size = gradients.reduce((sum, gradient) => sum + Math.abs(gradient), 0);
    if (size <= 0.01 * ctx.options.tolerance * sumCell(ctx, cell.loss)) return;
    const residual = gradients.map((gradient) => -gradient);
    yield* balanceClasses(ctx, residual, viewIntercepts(ctx, v.w));
    yield* evaluatePoint(solver);
  }
}

/** Log of each softmax class's total weight. A class without rows gets the smallest weight among the others. */
function* computeLogClassWeights(ctx: Scheduler): Phases<readonly number[]> {
  const { classes } = ctx.options;
  if (classes === undefined) return [];
  const { width } = getShape(ctx);
  const sums = ctx.buffer('vector');
  yield* runOnPartitions(ctx, { kind: 'weigh' });
  ctx.kernels.f64_sum_parts(width, ctx.partitions, ctx.buffer('parts'), sums);
  const weights = Array.from(ctx.arena.f64.subarray(sums / 8, sums / 8 + classes));
  const minWeight = Math.min(...weights.filter((weight) => weight > 0));
  return weights.map((weight) => Math.log(weight || minWeight));
}

/** Sets v.w to 0 with the initial intercept, and returns that intercept. */
function* clearWeights(base: Omit<Solver, 'state'>): Phases<number | readonly number[]> {
  const { ctx } = base;
  const intercept = computeInitialIntercept(base);
  const steps: VectorOp[] = [
    ['clear', 'w'],
    ['put', 'w', intercept],
  ];
  if (ctx.options.classes === undefined) steps.push(['clear', 'before']);
  yield* applyOps(ctx, ...steps);
  return intercept;
}

/** Begins the first λ, or a machine: at the weights of a trained model, with an ascent, or at w = 0. */
function* initWeights(solver: Solver, intercept: number | readonly number[]): Phases<void> {
  const { ctx, state, v } = solver;
  const { from, path, lambda } = ctx.options;
  if (from !== undefined && path === 0) {
    const { bytes } = getShape(ctx);
    if (lambda === undefined) ctx.arena.copy(v.before, v.w, bytes);
    yield* loadWarmStart(solver);
    state.fall = warmImprovement;
    yield* evaluatePoint(solver);
  } else if (usesDualAscent(ctx)) state.ascent = createAscent(intercept);
  else if (lambda !== undefined) yield* evaluatePoint(solver);
}

function* begin(ctx: Scheduler, base: Omit<Solver, 'state'>): Phases<State> {
  const { options } = ctx;
  const { n } = getShape(ctx);
  const intercept = yield* clearWeights(base);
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
  const solver = { ...base, state };
  if (options.lambda === undefined) {
    yield* evaluatePoint(solver);
    if (options.loss !== undefined && options.intercept) yield* optimizeIntercept(solver);
    // λmax. If no feature is informative, every λ has the same solution, so 1 is used instead.
    const lambdaMax = (yield* computeMaxAbs(ctx, 'g')) / (n * options.alpha);
    state.lambdas = listLambdas(options, Number.isFinite(lambdaMax) ? lambdaMax || 1 : 1);
  }
  yield* initWeights(solver, intercept);
  return state;
}

/** A step is slow if it hardly reduces the gap. Beyond this many, each slow step tightens the accuracy tenfold. */
const maxSlowSteps = 2;

/**
 * Relative accuracy of a Newton direction, chosen from the current gap and the tolerance. It is tightened if earlier
 * directions hardly reduced the gap. That happens when many columns add up to almost the same number in each row: these
 * columns and the intercept then undo each other's steps.
 */
function chooseAccuracy({ state }: Solver, gap: number, tolerance: number): number {
  const { near = { gap: Infinity, slow: 0 } } = state;
  const gapRatio = gap / near.gap;
  const slow = Math.max(0, near.slow + (gapRatio > 0.9 ? 1 : gapRatio < 0.1 ? -1 : 0));
  state.near = { gap, slow };
  const tightening = 10 ** Math.min(6, Math.max(0, slow - maxSlowSteps));
  return Math.min(0.3, Math.max(Math.sqrt(gap), 0.5 * Math.sqrt(tolerance / gap))) / tightening;
}

/** Maximum attempts if rounding the weights to f32 pushes the gap back above the tolerance. More do not help. */
const maxRoundingRetries = 10;

/** Returns the function that computes a direction. It sorts the data into columns when it first needs them. */
function createDirectionFinder(ctx: Scheduler) {
  let hasColumns = false;
  return function* findDirection(solver: Solver, gap: number): Phases<number> {
    const { alpha, tolerance } = ctx.options;
    const predictedChange = alpha > 0 ? yield* computeBlockDirection(solver) : undefined;
    if (predictedChange !== undefined) return predictedChange;
    if (!canSweep(ctx))
      return yield* computeNewtonDirection(solver, chooseAccuracy(solver, gap, tolerance));
    if (!hasColumns) yield* loadAllColumns(ctx);
    hasColumns = true;
    return yield* computeSweepDirection(solver);
  };
}

type DirectionFinder = ReturnType<typeof createDirectionFinder>;

/** Takes a step, or returns the solution of the present λ. */
function* takeStep(solver: Solver, findDirection: DirectionFinder): Phases<Solution | undefined> {
  const { ctx, state } = solver;
  const { tolerance, passes } = ctx.options;
  const { n } = getShape(ctx);
  const { gap, value } = yield* computeGap(solver);
  const { scale } = ctx.options;
  const relativeGap = gap / (scale === undefined ? value : n * scale);
  ctx.report({ pass: state.passes, objective: value / n, gap: relativeGap });
  if (relativeGap <= tolerance) {
    const solution = yield* roundWeights(solver);
    if (solution.gap <= tolerance * (scale ?? solution.objective)) return solution;
    state.coarse += 1;
    if (state.coarse >= maxRoundingRetries) return solution;
  }
  const isLast = state.passes - state.begun >= passes || ctx.ending;
  if (isLast) state.exhausted += 1;
  else {
    const slope = yield* findDirection(solver, relativeGap);
    if (slope < 0 && (yield* searchLine(solver, slope))) return undefined;
  }
  return yield* roundWeights(solver);
}

/** One step, or one pass of the ascent; returns true if the whole training is finished. */
function* runPass(solver: Solver, findDirection: DirectionFinder): Phases<boolean> {
  const { ctx, state } = solver;
  if (state.ascent !== undefined) {
    if (usesDualAscent(ctx) && (yield* ascend(solver, state.ascent))) return false;
    state.ascent = undefined;
    // An ascent often solves a margin loss. Weights that are rounded already need no second evaluation then.
    const steps: VectorOp[] = isMarginLoss(ctx.options.loss)
      ? [['weights_round', 'all', 'w', 'w']]
      : [];
    yield* evaluatePoint(solver, ...steps);
    if (ctx.options.classes !== undefined) yield* optimizeClassIntercepts(solver);
    return false;
  }
  const solution = yield* takeStep(solver, findDirection);
  if (solution === undefined) return false;
  yield* writeWeights(solver);
  state.found = [...state.found, solution];
  Object.assign(state, { begun: state.passes, fall: warmImprovement, coarse: 0, near: undefined });
  if (state.found.length === state.lambdas.length) return true;
  if (ctx.options.machines === undefined) return ctx.ending;
  // Even a run that is asked to end trains every remaining machine, for a pass or two.
  yield* nextMachine(solver);
  return false;
}

/** Begins the next machine, whose rows have other labels. */
function* nextMachine(solver: Solver): Phases<void> {
  const { ctx, state } = solver;
  yield* runOnPartitions(ctx, { kind: 'begin', machine: currentMachine(solver) });
  Object.assign(state, { fall: 1, moments: 'none', products: 0 });
  yield* initWeights(solver, yield* clearWeights(solver));
}

/** Shares the solutions with all hosts. */
function* writeResults(ctx: Scheduler, { found, exhausted, passes }: State): Phases<void> {
  if (ctx.hosts.length > 2) yield* runOnPartitions(ctx, { kind: 'publish' });
  else ctx.share('out', 0, outBytes(ctx));
  found.forEach((solution, row) => solutionRecords.write(ctx, solution, row));
  results.write(ctx, { passes, wrong: sumCell(ctx, cell.wrong), solved: found.length, exhausted });
}

/** Opens the rows, and their columns if vectors are sharded. Returns their one-hot fields. */
function* openData(ctx: Scheduler): Phases<readonly Field[]> {
  const bounds = yield* runOnPartitions(ctx, { kind: 'open', groups: listTurnGroups(ctx) });
  if (!isSharded(ctx)) return [];
  // Zero the output: a column that occurs in no row has no owner to write its weight.
  ctx.arena.wipe(ctx.buffer('out'), outBytes(ctx));
  yield* runOnPartitions(ctx, { kind: 'make' });
  return mergeFields(bounds.flat());
}

/** Resumes from a saved state. */
function* resume(solver: Solver): Phases<void> {
  const { ctx, state } = solver;
  if (state.ascent === undefined) yield* restoreRowState(solver);
  else if (!isSoftmax(ctx)) ctx.share('alpha', 0, getShape(ctx).n * 8);
}

const isSoftmax = ({ options }: Scheduler): boolean => options.classes !== undefined;

/** The state that is sharded over partitions: the persistent vectors, plus a softmax's duals during an ascent. */
function describeShardedState(ctx: Scheduler, { ascent }: State): ShardedState | undefined {
  if (!isSharded(ctx)) return undefined;
  const { partitions, workers, options } = ctx;
  const perPartition = (countBytes: (partition: number) => number) =>
    Array.from({ length: partitions }, (_, p) => countBytes(p));
  const columnBytes = listVectorNames(options).persistent * getShape(ctx).width * 8;
  const hasDuals = ascent !== undefined && isSoftmax(ctx);
  return {
    sizes: {
      [ownedPieceName]: perPartition((p) => (countOwnedColumns(ctx, p) + 1) * columnBytes),
      ...(hasDuals && { chances: perPartition((p) => probabilityBytes(ctx, p)) }),
    },
    home: (partition) => findPartIndex(partitions, workers, partition),
  };
}

function* steps(ctx: Scheduler): Phases<void> {
  const { n, d, bytes } = getShape(ctx);
  const hasDuals = ({ ascent }: State) => ascent !== undefined && !isSoftmax(ctx);
  const fields = yield* openData(ctx);
  const logs = yield* computeLogClassWeights(ctx);
  const base = {
    ctx,
    v: locateVectors(ctx),
    ...computeClassCosts(ctx),
    logs,
    fields,
    norms: { sizes: 0, l2Squared: 0 },
  };
  const findDirection = createDirectionFinder(ctx);
  let isInitialized = false;
  const state = yield* walkPasses<NewtonOptions, Work, WorkerReply, State>(ctx, {
    *begin() {
      isInitialized = true;
      return yield* begin(ctx, base);
    },
    *pass(current) {
      const solver = { ...base, state: current };
      if (!isInitialized) yield* resume(solver);
      isInitialized = true;
      const isLast = yield* runPass(solver, findDirection);
      if (!isLast && ctx.saving && hasDuals(current))
        yield* runOnPartitions(ctx, { kind: 'duals' });
      return isLast;
    },
    keeps: (current) => ({
      vectors: listVectorNames(ctx.options).persistent * bytes,
      alpha: hasDuals(current) ? n * 8 : 0,
      // Weights of finished machines. A path of λ needs none: each λ overwrites the weights of the λ before.
      ...(ctx.options.machines !== undefined && { out: outBytes(ctx) }),
      factor: current.moments === 'all' ? (d + 1) ** 2 * 8 : 0,
    }),
    spread: (state) => describeShardedState(ctx, state),
  });
  yield* writeResults(ctx, state);
}

export const newtonProgram = defineProgram<
  NewtonOptions,
  Work,
  NewtonWorkerState,
  StepState<Work, WorkerReply>,
  WorkerReply
>({
  name: 'logistic',
  endsEarly: true,
  tables({ options }) {
    const { alpha, lambda } = options;
    assert(alpha >= 0 && alpha <= 1, 'penalties are not negative');
    assert(lambda === undefined ? alpha > 0 : lambda > 0, 'there is a penalty');
    return [];
  },
  buffers: listNewtonBuffers,
  pieces: (setup) => (isSharded(setup) ? declareShardPieces(setup.partitions) : {}),
  scratchBytes: () => columnsScratchBytes,
  start: startNewtonWorker,
  push: pushNewton,
  ...stepwise<NewtonOptions, Work, WorkerReply>(steps),
});
