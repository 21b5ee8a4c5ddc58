// The schedule of several replicas, on threads or hosts.
//
//   round    each replica ascends over some rows ── all-reduce Σ Δβ x ── every host merges
//
// CoCoA+ (Ma et al. 2015) divides the steps of N replicas by N, and so needs more passes than one replica. Here the
// replicas take full steps, and the weights are decoupled from the duals, as in consensus ADMM (Boyd et al. 2011): w
// moves a fraction θ_j of the way to u, with momentum (assembly/linear/consensus.ts). All replicas correct the same error
// in a frequent column, so θ_j = 1/N averages them. They hardly meet in a rare column, so θ_j = 1 adds them up. θ_j is an
// estimate that ignores correlated columns: if the gap rises, it is lowered towards the safe 1/N.
import { splitRange } from '../../../../base/ranges.ts';
import { sumPartitions } from '../../../../engine/program/partition-sums.ts';
import { hostOfWorker, rangeItems } from '../../../core/parallel/phases.ts';
import { countEntries } from '../../../core/train/run.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import { addSums, type TaskSteps } from '../../../core/solver/solver.ts';
import { clear } from '../../../core/solver/vectors.ts';
import { solver, viewIntercepts, type Driver, type Worker } from './layout.ts';
import {
  addRounds,
  ascendRows,
  deriveDuals,
  findNextLimit,
  prepareOperands,
  type Round,
} from './rows.ts';
import {
  derivesDuals,
  type Cursor,
  type MergeState,
  type Moments,
  type Schedule,
} from './state.ts';
import { locateOnHost } from './tasks.ts';

/** Measured on text and click data. */
const tuning = {
  /** The steps below are for up to so many replicas. */
  replicas: 16,
  /**
   * `damping` is k₀ · l2 · rounds. Text can diverge at a third of it; larger values slow down the rare columns.
   * `minStep` is `step` · √strength, up to `maxStep`: short steps of frequent columns leave longer ones to the duals.
   */
  entropy: { damping: 3, momentum: 0.6, step: 0.5, maxStep: 1 },
  margin: { damping: 7, momentum: 0.4, step: 0.08, maxStep: 0.5 },
  /** `minStep` doubles after a pass whose l2/2 ‖w − u‖² exceeds the rows' gaps by this factor (residual balancing). */
  maxCouplingRatio: 3,
  /** Factor on k after a pass that raised the gap, and divisor of `minStep` down to `shortestStep`. */
  backoff: 4,
  shortestStep: 0.005,
} as const;

/** The factor on `minStep` that keeps θ ≥ `minStep` / N from shrinking with more replicas, which would cost passes. */
const scaleSteps = ({ replicas }: Driver['shape']) => Math.max(1, replicas / tuning.replicas);

/**
 * The rounds of a pass, and the initial steps. A round costs time in proportion to the columns, so data with many entries
 * per column gets more. Under a weak penalty, many replicas of a margin loss need about as many rounds in all, however
 * these are divided into passes. Under a strong one, more than four rounds save a softmax no pass.
 */
function planMerges({ data, shape }: Driver, { meanNorm }: Moments) {
  const { l2, d, hasMargin, replicas } = shape;
  const strength = l2 / meanNorm;
  const min = hasMargin && strength < 0.1 && replicas > 4 ? 4 : 2;
  const max = !hasMargin && strength > 5 ? 4 : 6;
  const rounds = Math.max(
    min,
    Math.min(max, Math.round(Math.sqrt(countEntries(data) / (d || 1)) / 7)),
  );
  const { damping, momentum, step, maxStep } = hasMargin ? tuning.margin : tuning.entropy;
  const minStep = scaleSteps(shape) * Math.min(maxStep, step * Math.sqrt(strength));
  return { rounds, initial: { minStep, damping: damping / (l2 * rounds), momentum } };
}

function describeMerge(ctx: Driver, { minStep, damping, momentum }: MergeState, moments: Moments) {
  const initialDamping = planMerges(ctx, moments).initial.damping;
  return { minStep, damping, momentum, initialDamping, interceptStep: minStep * moments.boost };
}

type Merge = ReturnType<typeof describeMerge>;

/** The vectors are merged in this many chunks, so that their sums do not depend on the number of threads. */
const mergeChunks = 32;

/** Every host merges the whole vectors. The first one returns ‖w‖² and ‖w − u‖² of each chunk. */
function mergeChange(ctx: Worker, merge: Merge) {
  const { d, width, length, l2, replicas } = ctx.shape;
  const { member, members } = locateOnHost(ctx);
  const { sums } = prepareOperands(ctx, 0);
  const operands = {
    ...ctx.buffers,
    ...merge,
    d,
    width,
    replicas,
    sums,
    inverse: 1 / l2,
    stepScale: 1,
  };
  const chunks = rangeItems(splitRange(mergeChunks, members, member)).map((chunk) => {
    ctx.poll();
    const { first, last } = splitRange(length / 4, mergeChunks, chunk);
    sums.fill(0);
    callKernel(ctx, 'consensus_merge', { first: 4 * first, last: 4 * last }, operands);
    return { squares: sums[0]!, residuals: sums[1]! };
  });
  return hostOfWorker(ctx, ctx.worker) === 0 ? chunks : [];
}

type RoundPlan = Round & Pick<Cursor, 'problem' | 'limit' | 'inset'> & { readonly merge: Merge };

/** Writes a replica's Σ Δβ x to `out`, which is 0. With several classes it is faster to ascend on a copy of the weights. */
function ascendReplica(ctx: Worker, plan: RoundPlan & { readonly partition: number }, out: number) {
  const { start, steps } = ctx.buffers;
  const { d, width, l2 } = ctx.shape;
  const step = { limit: plan.limit, inset: plan.inset, inverse: 1 / l2, stepSizes: steps, out };
  if (width === 1) return ascendRows(ctx, plan, { ...step, w: start, rate: 1, boost: 1 });
  // The first round of a pass still has the steps of the previous one.
  const hasUnitSteps = plan.round > 0 && plan.merge.minStep === 1;
  ctx.arena.copy(out, start.byteOffset, start.byteLength);
  const sums = ascendRows(ctx, plan, {
    ...step,
    stepSizes: hasUnitSteps ? 0 : steps,
    w: out,
    rate: 1 / l2,
    boost: steps[d]!,
  });
  ctx.kernels.dual_change(d + 1, width, 1 / l2, steps.byteOffset, start.byteOffset, out);
  return sums;
}

const runRound = solver.workerTask('round', {}, (ctx, range, plan: RoundPlan) => {
  const vector = { type: 'f32', length: ctx.shape.length } as const;
  const replicas: ReturnType<typeof ascendRows>[] = [];
  const terms = sumPartitions(ctx, { ...vector, range }, (partition, out) => {
    replicas.push(ascendReplica(ctx, { ...plan, partition }, out));
  });
  ctx.allReduce({ ...vector, terms, into: ctx.buffers.change.byteOffset, sparse: true });
  const reply = (chunks: ReturnType<typeof mergeChange>) => ({ replicas, chunks });
  ctx.afterCollectives(() => reply(mergeChange(ctx, plan.merge)));
  return reply([]);
});

const sumImplied = solver.task(
  'derive',
  { sums: 'implied', sparse: true },
  (ctx, { index, term }, problem: number) =>
    deriveDuals(ctx, { problem, partition: index }, { w: ctx.buffers.weights, out: term }),
);

const clearVectors = solver.workerTask('clear', {}, (ctx) => {
  const { implied, velocity, change } = ctx.buffers;
  if (locateOnHost(ctx).member > 0) return;
  for (const vector of [implied, velocity, change]) clear(ctx, vector);
});

/** Merging no change writes the replicas' start and steps. */
const prepareSteps = solver.workerTask(
  'steps',
  {},
  (ctx, _, merge: Merge) => void mergeChange(ctx, merge),
);

/** With long local steps each replica fits its own rows, while their gap at the consensus weights hardly falls. */
export function shortenLocalSteps(merge: MergeState): void {
  // One more pass often suffices, and a new `minStep` costs about one.
  if (merge.lags++ === 0) return;
  if (merge.minStep >= tuning.backoff * tuning.shortestStep) merge.minStep /= tuning.backoff;
}

function* startReplicas(ctx: Driver, problem: number, moments: Moments): TaskSteps<MergeState> {
  const steps = { ...planMerges(ctx, moments).initial, lags: 0, lastGap: 0 };
  yield* clearVectors(ctx);
  if (derivesDuals(ctx)) yield* sumImplied(ctx, problem);
  yield* prepareSteps(ctx, { ...describeMerge(ctx, steps, moments), momentum: 0 });
  return steps;
}

export const advanceReplicas: Schedule = function* (ctx, [state], moments) {
  const { shape, options } = ctx;
  const { problem, limit, inset, passes: pass } = state!.cursor;
  const steps = (state!.merge ??= yield* startReplicas(ctx, problem, moments));
  const merge = { ...describeMerge(ctx, steps, moments), ...(pass === 0 && { momentum: 0 }) };
  const { rounds } = planMerges(ctx, moments);
  const plan = { problem, limit, inset, pass, rounds, merge, isMixed: options.isMixed };
  const replies = [];
  for (let round = 0; round < rounds; round++)
    replies.push(yield* runRound(ctx, { ...plan, round }));
  const sums = addRounds(replies.flat().flatMap(({ replicas }) => replicas));
  const { squares, residuals } = addSums(replies.at(-1)!.flatMap(({ chunks }) => chunks));
  const coupling = (shape.l2 / 2) * residuals;
  if (coupling > tuning.maxCouplingRatio * sums.rowGaps)
    steps.minStep = Math.min(scaleSteps(shape), 2 * steps.minStep);
  // The second pass still corrects the overshoot of the first.
  if (pass > 1 && sums.rowGaps + coupling > steps.lastGap) {
    steps.damping *= tuning.backoff;
    steps.momentum /= 2;
  }
  steps.lastGap = sums.rowGaps + coupling;
  const implied = options.fitIntercept ? viewIntercepts(shape, ctx.buffers.implied) : [];
  const advance = {
    ...sums,
    // Clearing, adding and merging two of a replica's weights takes about as long as visiting an entry.
    visits:
      sums.visits +
      (shape.n * rounds * shape.replicas * shape.d) / (2 * countEntries(ctx.data) || 1),
    passes: pass + 1,
    limit: findNextLimit(shape, sums, moments.condition),
    imbalance: Array.from(implied, (sum) => sum * shape.l2),
    value: sums.loss + (shape.l2 / 2) * squares,
    distance: Math.sqrt(residuals),
  };
  return [advance];
};
