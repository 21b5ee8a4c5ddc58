// Boosting (Friedman 2001) as a schedule: each round computes gradients and grows trees, until the loss of held-out
// rows stops falling. All sums are of integers, so the model is bit-identical on any number of threads and hosts.
//
// It is data-parallel. The workers grow a round's trees in one clock (grow.ts), and only histograms and splits travel:
//
//   partition the rows ─▶ fill histograms ─▶ reduce-scatter by column ─▶ search ─▶ the best splits, to all ─▶ next level
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { maxBy, minBy, upTo } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import { withReplicableSchedule } from '../../../engine/program/internals.ts';
import { walkPasses } from '../../../engine/program/passes.ts';
import type { StepState } from '../../../engine/program/steps.ts';
import { ranges } from '../../../engine/scheduler/rotation.ts';
import {
  onEveryPartition,
  type PartitionTask,
  type ScheduleSteps,
} from '../../core/parallel/phases.ts';
import { clippedShare, updateDelta } from '../../core/prepare/huber-delta.ts';
import { defineTypedProgram, toParts } from '../../core/solver/typed-program.ts';
import type { TreeCounts } from '../stored.ts';
import { viewTrees } from '../tree-buffers.ts';
import { firstBlockPlan, planBlockRound, type BlockPlan } from './block-rounds.ts';
import { findBestRound, isPastBest, recordRound, type Standings } from './best-round.ts';
import { FULL_ROW_LOSS } from '../../../engine/memory/bindings/validation.ts';
import {
  boostBuffers,
  boundedErrorCell,
  stopsByMetric,
  sumCells,
  type BoostScheduler,
} from './buffers.ts';
import { addTrees, beginForest, endForest } from './forest.ts';
import { createLocalGrower, createSharedGrower } from './grow.ts';
import { growsLocally } from './grower-plan.ts';
import { maxHessianCell } from './leaf-rows.ts';
import { type BoostOptions, countGrowers, roundsPerBatch } from './worker-group.ts';
import type { GrowPhase, Phase, RoundParams, Secant } from './phases.ts';
import { computeScales, needsDryRound, type GradientBounds } from './quantization.ts';
import { describeScores, registerScores } from './scores.ts';
import { computeHoldoutMetric, evaluateHeldRows } from './stop-by.ts';
import type { HeldRows, HoldoutReply, HoldoutWork } from './stop-by.ts';
import { runWorkerPhase, startWorker } from './worker.ts';
import { throwConfigError } from '../../../base/errors.ts';
import { checkDerivatives, chooseSecant, readObjectiveSums } from './custom-objective.ts';
import { searchInitialScores } from './custom-objective.ts';
import { hasTargetUnit } from './loss.ts';

type Work =
  | PartitionTask<Phase | GrowPhase | { readonly kind: 'register' }>
  | (RoundParams & Range & { readonly kind: 'trees' })
  | HoldoutWork;
type Ctx = BoostScheduler<StepState<Work, HoldoutReply>> & {
  /** Set if the scheduler thread does the work itself. On small tables the work is cheaper than a message. */
  readonly inline?: { run(phase: Phase): void; grow(trees: RoundParams & Range): void };
};
type BoostSteps<T> = ScheduleSteps<Work, HoldoutReply, T>;

/** State carried from round to round, apart from the scores and the trees. */
type State = GradientBounds &
  Standings & {
    objective: number;
    /** See `RoundParams`. */
    readonly fullRowLoss?: number;
    /** True if the previous round found a split. */
    grows: boolean;
    forest: TreeCounts;
    blocks?: BlockPlan;
    /** For a custom objective: the change of the loss since the start, of the training rows and of the held-out rows. */
    changes?: readonly [training: number, held: number];
    /** For a custom objective: the noise of the previous round, which is what a built-in loss knows. */
    noise?: number;
    /** For a custom objective with a unit: the secant of its last call. */
    fit?: { readonly secant: Secant | undefined };
    /** Constant added to regression scores. */
    readonly offset: number;
  };

function* runPhase(ctx: Ctx, phase: Phase): BoostSteps<void> {
  if (ctx.inline) ctx.inline.run(phase);
  else yield* onEveryPartition(ctx, phase);
}

/** Adds up each cell of `sums` over the partitions, in partition order. */
function sumPartitions(ctx: Ctx): Float64Array {
  const { sums, total } = ctx.buffers;
  ctx.kernels.f64_sum_parts(total.length, ctx.partitions, sums.byteOffset, total.byteOffset);
  return total.slice();
}

/** Initial score for regression. */
function initialOffset({ loss, exposure }: BoostOptions, mean: number, weight: number): number {
  // A ranking depends only on differences of scores.
  if (loss.kind === 'rank') return 0;
  // If all labels are 0, assume half an event to avoid log(0).
  if (loss.kind === 'tweedie') return Math.log((mean || 0.5 / weight) / exposure);
  if (loss.custom?.link === 'exp') return mean > 0 ? Math.log(mean) : 0;
  if (loss.custom?.link === 'chance') return 0;
  return loss.start ?? mean;
}

/** Makes these the scores before the first tree. Returns the offset, which only regression has. */
function setInitialScores(ctx: Ctx, scores: readonly number[]): number {
  const isRegression = (ctx.data as Samples).classes.length === 0;
  ctx.buffers.prior.set(isRegression ? [0] : scores);
  ctx.shareArray(ctx.buffers.prior);
  return isRegression ? scores[0]! : 0;
}

/** The initial scores of a custom objective, and its first secant. */
function* startObjective(ctx: Ctx, usual: readonly number[]) {
  const fixed = ctx.options.first ? usual : ctx.options.loss.custom!.initial;
  let secant: Secant | undefined;
  function* evaluate(tried: readonly number[]): BoostSteps<void> {
    yield* runPhase(ctx, { kind: 'custom', turn: 0, offset: setInitialScores(ctx, tried), secant });
    secant = chooseSecant(ctx);
  }
  yield* evaluate(fixed ?? usual);
  if (secant) yield* evaluate(fixed ?? usual);
  checkDerivatives(ctx, 0);
  const scores = fixed ?? (yield* searchInitialScores(ctx, usual, evaluate));
  // The last probe may have failed.
  if (scores !== fixed) yield* evaluate(scores);
  return { scores, secant };
}

/** Sets the initial scores (the classes' log odds, or the mean), and computes the total weight. */
function* initState(ctx: Ctx): BoostSteps<State> {
  const { options } = ctx;
  const K = (ctx.data as Samples).classes.length;
  yield* runPhase(ctx, { kind: 'prior' });
  const sums = sumPartitions(ctx);
  const weight = K > 0 ? sums.subarray(0, K).reduce((a, b) => a + b, 0) : sums[0]!;
  let scores: readonly number[] = Array<number>(options.outputs).fill(options.offset);
  let [loss, variance] = [0, 0];
  if (K === 0) {
    const mean = weight > 0 ? sums[1]! / weight : 0;
    variance = sums[2]! / weight - mean ** 2;
    if (options.first === undefined) scores = [initialOffset(options, mean, weight)];
    const [offset = 0] = scores;
    loss = Math.max(0, sums[2]! - 2 * offset * sums[1]! + offset * offset * weight) / 2;
  } else if (options.first === undefined) {
    // Smooth by half a row per class, since a class may have no rows.
    const odds = Array.from(sums.subarray(0, K), (x) => Math.log((x + 0.5) / (weight + K / 2)));
    const priors = options.outputs === 1 ? [odds[1]! - odds[0]!] : odds;
    scores = priors.map((prior, k) => prior - (options.margins?.[k] ?? 0));
  }
  const custom = options.loss.custom && (yield* startObjective(ctx, scores));
  const offset = setInitialScores(ctx, custom?.scores ?? scores);
  const fit = hasTargetUnit(options.loss) && { fit: { secant: custom!.secant } };
  const best = { turn: 0, score: Infinity, objective: Infinity };
  const forest = beginForest(ctx);
  const huber = options.loss.isAdaptive && { delta: options.loss.shape };
  const initial = { turn: 0, loss, objective: 0, grows: true, best, forest, offset, weight };
  const isBounded =
    options.held > 0 && variance > 0 && /^(squared|tweedie)$/.test(options.loss.kind);
  const bound = isBounded && { fullRowLoss: FULL_ROW_LOSS * variance };
  return { ...initial, sizes: [0, 0], ...huber, ...fit, ...bound };
}

/** One cell of the sums of each partition. */
function readPartitions({ data, partitions, buffers }: Ctx, cell: number): readonly number[] {
  const cells = sumCells(data as Samples);
  return upTo(partitions).map((p) => buffers.sums[p * cells + cell]!);
}

/** The sizes that the last phase has measured. `total`: see `sumPartitions`. */
const readSizes = (ctx: Ctx, total: Float64Array): State['sizes'] => [
  total[4]!,
  total[5]!,
  maxBy(readPartitions(ctx, 7)),
];

/** Measures the sizes of a round's gradients, unless they are known. For ranking, this also computes the gradients. */
function* measureGradients(ctx: Ctx, state: State): BoostSteps<void> {
  const [{ turn, offset, fullRowLoss }, { kind }] = [state, ctx.options.loss];
  if (kind === 'rank') {
    yield* runPhase(ctx, { kind: 'pairs', turn });
    state.sizes = readSizes(ctx, sumPartitions(ctx));
  } else if (needsDryRound(ctx.options, turn)) {
    // A dry round, without trees.
    const dry = { scales: [0, 0], noise: 0, grows: false } as const;
    yield* runPhase(ctx, { kind: 'turn', turn, offset, fullRowLoss, ...dry });
    yield* evaluateRound(ctx, state);
  }
}

/** Calls a custom objective with the present scores. Returns the sums of the partitions. */
function* callObjective(ctx: Ctx, state: State): BoostSteps<Float64Array> {
  const { turn, offset, fit } = state;
  yield* runPhase(ctx, { kind: 'custom', turn, offset, secant: fit?.secant });
  checkDerivatives(ctx, turn);
  const total = sumPartitions(ctx);
  state.sizes = readSizes(ctx, total);
  return total;
}

/** A round ends with the gradients of the next, so a run begins by computing them. @throws ERR_CONFIG if a checkpoint has others */
function* beginObjective(ctx: Ctx, state: State): BoostSteps<void> {
  const saved = state.sizes;
  yield* callObjective(ctx, state);
  state.changes ??= [0, 0];
  if (
    state.turn === 0 ||
    [0, 1].every((i) => Math.abs(state.sizes[i]! - saved[i]!) <= 1e-6 * saved[i]!)
  )
    return;
  throwConfigError(
    'the custom objective gives other gradients than when the checkpoint was saved: restore it, or use another checkpoint folder',
  );
}

/** The ratio Var(gradient) / hessian of a row, assuming that the model's predictions are correct. */
function estimateNoise(ctx: Ctx, { loss, weight, delta, noise }: State): number {
  if (delta !== undefined) return clippedShare * delta ** 2;
  const { kind, shape, unit } = ctx.options.loss;
  const deviance = (2 * loss) / Math.max(weight, 1e-30);
  switch (kind) {
    case 'squared':
      return deviance;
    case 'huber':
      // No gradient exceeds δ, however wild its label.
      return Math.min(deviance, shape ** 2);
    case 'tweedie':
      return unit === undefined ? 1 : deviance;
    case 'custom':
      return noise ?? readObjectiveSums(ctx).noise;
    case 'softmax':
      return 0.5;
    case 'quantile':
      return shape * (1 - shape);
    case 'logistic':
    case 'rank':
      return 1;
  }
}

/** Evaluates the trees so far. Returns the early-stopping metric, unless that is the loss. */
function* evaluateRound(ctx: Ctx, state: State): BoostSteps<number | undefined> {
  const total = sumPartitions(ctx);
  const [, weight = 0, , holdoutWeight = 0] = total;
  const [sum, holdoutLoss] = state.changes ?? [total[0]!, total[2]!];
  state.loss = sum;
  state.sizes = readSizes(ctx, total);
  state.objective = holdoutWeight > 0 ? holdoutLoss / holdoutWeight : sum / Math.max(weight, 1e-10);
  const { turn, objective } = state;
  const isBounded = state.fullRowLoss !== undefined && holdoutWeight > 0;
  const bounded = isBounded ? total[boundedErrorCell]! / holdoutWeight : undefined;
  const isDeviance = ctx.options.loss.kind === 'tweedie';
  const loss = isDeviance ? objective : (bounded ?? objective);
  if (turn === 0) state.start = [objective, holdoutWeight / (weight + holdoutWeight), loss];
  // The best number of rounds may be 0 only in a warm start.
  if (turn === 0 && ctx.options.first === undefined) return undefined;
  const metric =
    stopsByMetric(ctx.options) && holdoutWeight > 0
      ? yield* computeHoldoutMetric(ctx, state.offset)
      : undefined;
  const error = isDeviance && !metric && isBounded && { error: bounded! };
  recordRound(ctx, state, { turn, score: metric ? -metric.signed : loss, objective, ...error });
  return metric?.value;
}

/** Adds what the phase `turn` has measured for each partition. */
function addExtremes(ctx: Ctx, round: RoundParams): RoundParams {
  const { options } = ctx;
  const read = (cell: number) => readPartitions(ctx, cell);
  return {
    ...round,
    ...(options.loss.kind === 'quantile' && {
      residuals: [minBy(read(4)), maxBy(read(5))],
    }),
    ...(options.leafRows && { maxHessian: maxBy(read(maxHessianCell)) }),
  };
}

/** Grows a tree for each output: either each tree on one worker, or on all workers together. */
function* growAll(ctx: Ctx, given: RoundParams): BoostSteps<void> {
  const { outputs } = ctx.options;
  const round = addExtremes(ctx, given);
  if (ctx.inline) ctx.inline.grow({ ...round, first: 0, last: outputs });
  else if (growsLocally(ctx)) {
    const treeRanges = ranges(outputs, countGrowers(ctx));
    yield treeRanges.map((trees) => ({ kind: 'trees' as const, ...round, ...trees }));
  } else yield* onEveryPartition(ctx, { kind: 'grow' as const, ...round });
}

/** Computes a round; returns true after the last one. */
function* runRound(ctx: Ctx, state: State): BoostSteps<boolean> {
  const { turns, earlyStoppingRounds, subsample, held, loss, learningRate } = ctx.options;
  const { turn, offset, delta, fit, fullRowLoss, loss: lastLoss } = state;
  yield* measureGradients(ctx, state);
  const scales = computeScales(ctx.options, state);
  const isLast = turn >= turns || (turn > 0 && ctx.ending);
  const plan = ctx.options.withBlocks && (state.blocks ?? firstBlockPlan);
  const hasBlocks = plan?.round === turn;
  const mean = Math.fround(state.sizes[1] / state.weight) || 1;
  const units = fit && { ...fit, rowHessian: fit.secant?.replaces ? mean : Math.min(1, mean) };
  const round = {
    turn,
    offset,
    delta,
    fullRowLoss,
    scales,
    hasBlocks,
    noise: estimateNoise(ctx, state),
    ...units,
  };
  // Trees without a split still move the scores, as after a shift of the target. Their leaves are worth another round while
  // they exceed a standard error, which is when the loss falls by more than this. An absolute error is about Huber's loss over δ.
  const lossToBeat = lastLoss - (learningRate * round.noise) / (delta ?? 1);
  const isStalled = () => !state.grows && !(state.loss < lossToBeat);
  const stops = () =>
    isLast ||
    (earlyStoppingRounds > 0 && (isStalled() || (held > 0 && isPastBest(ctx, state, turn))));
  // The trees share the clock of the gradients, unless the evaluation of the round must come first.
  const needsExtremes = loss.kind === 'quantile' || ctx.options.leafRows !== undefined;
  const grows = !stops() && !stopsByMetric(ctx.options) && !needsExtremes && !growsLocally(ctx);
  yield* runPhase(ctx, { kind: 'turn', ...round, grows });
  const validationScore = yield* evaluateRound(ctx, state);
  const trainLoss = state.loss / Math.max(state.weight, 1e-10);
  const curves = held > 0 && {
    trainLoss,
    validationLoss: state.objective,
    ...(validationScore !== undefined && { validationScore }),
  };
  ctx.report({ iteration: turn, maxIter: turns, objective: state.objective, ...curves });
  if (stops()) return true;
  if (!grows) yield* growAll(ctx, round);
  const { sizes, grew } = addTrees(ctx, state.forest);
  if (hasBlocks) state.blocks = planBlockRound(ctx, plan, [state.forest.nodes, sizes.nodes]);
  state.forest = sizes;
  state.grows = grew || subsample < 1 || (plan !== undefined && !hasBlocks);
  if (delta !== undefined) state.delta = updateDelta(state.sizes[0] / state.sizes[1], loss.shape);
  state.turn += 1;
  if (state.changes) {
    state.noise = readObjectiveSums(ctx).noise;
    if (fit) state.fit = { secant: chooseSecant(ctx) };
    const total = yield* callObjective(ctx, state);
    state.changes = [state.changes[0] + total[0]!, state.changes[1] + total[2]!];
  }
  return false;
}

function finish(ctx: Ctx, state: State): void {
  const { turn, offset, objective, start = [0, 0] } = state;
  const best = findBestRound(state);
  const usesBest =
    ctx.options.held > 0 && ctx.options.earlyStoppingRounds > 0 && best.score < Infinity;
  endForest(ctx, (usesBest ? best.turn : turn) * ctx.options.outputs);
  const results = [
    usesBest ? best.turn : turn,
    offset,
    usesBest ? best.objective : objective,
    ...start.slice(0, 2),
  ] as number[];
  ctx.buffers.results.set(results, 3);
  ctx.shareArray(ctx.buffers.results);
  if (state.curve === undefined) return;
  // The rounds of a fruitless wait on a plateau have no say in the mean of the folds.
  const end = Math.max(best.turn, state.best.turn) + ctx.options.earlyStoppingRounds + 1;
  for (const name of ['curve', 'errors'] as const) {
    ctx.buffers[name].fill(NaN).set(state[name]?.slice(0, end) ?? []);
    ctx.shareArray(ctx.buffers[name]);
  }
}

function createInlineWorker(ctx: Ctx): Ctx['inline'] {
  const worker = { ...ctx, state: startWorker(ctx), shareArray: () => {} };
  return {
    run: (phase) => runWorkerPhase(worker, phase, { first: 0, last: ctx.partitions }),
    grow: createLocalGrower(ctx),
  };
}

/** Picks the context for each round. With one worker, the scheduler thread computes most rounds itself. */
function createContextPicker(ctx: Ctx): (round: number) => Ctx {
  const batchRounds = roundsPerBatch(ctx);
  let inlineCtx: Ctx | undefined;
  return (round) => {
    if (round % batchRounds === 0) return ctx;
    // Inherits from the context instead of copying it: a copy would freeze `clock` at its current value.
    inlineCtx ??= Object.create(ctx, { inline: { value: createInlineWorker(ctx) } }) as Ctx;
    return inlineCtx;
  };
}

export const boostGrow = defineTypedProgram({
  name: 'boost-grow',
  canStopEarly: true,
  // A user's metric runs in the schedule, and need not be deterministic.
  ...withReplicableSchedule(
    ({ options }: { options: BoostOptions }) => typeof options.evalMetric !== 'object',
  ),
  tables: () => [],
  buffers: boostBuffers,
  pieces: ({ partitions }) => ({ scores: partitions }),
  start: (ctx) => ({
    ...startWorker(ctx),
    growAlone: createLocalGrower(ctx),
    growTogether: undefined as ReturnType<typeof createSharedGrower> | undefined,
    held: new Map() as HeldRows,
  }),
  push(ctx, work: Work): HoldoutReply {
    if (work.kind === 'holdout') return evaluateHeldRows(ctx, work);
    if (work.kind === 'trees') ctx.state.growAlone(work);
    else if (work.kind === 'register') registerScores(ctx, work);
    else if (work.kind !== 'grow') runWorkerPhase(ctx, work, work);
    if (work.kind === 'grow' || (work.kind === 'turn' && work.grows)) {
      (ctx.state.growTogether ??= createSharedGrower(ctx))(work);
    }
    return undefined;
  },
  *steps(ctx: Ctx) {
    yield* onEveryPartition(ctx, { kind: 'register' as const });
    const pickContext = createContextPicker(ctx);
    let lacksGradients = ctx.options.loss.kind === 'custom';
    const last = yield* walkPasses<BoostOptions, Work, HoldoutReply, State>(ctx, {
      begin: () => initState(ctx),
      *pass(state) {
        if (lacksGradients) yield* beginObjective(ctx, state);
        lacksGradients = false;
        return yield* runRound(pickContext(state.turn), state);
      },
      checkpoint: ({ forest }) => toParts(viewTrees(ctx.buffers, forest)),
      sharded: describeScores(ctx),
    });
    finish(ctx, last);
  },
});
