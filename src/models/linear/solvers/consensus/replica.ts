// One replica of the consensus solver: dual ascent over the rows of a partition, and their loss and duality gap.
// The formulas are in assembly/margin/replica.ts and assembly/models/softmax-dual.ts.
import { maxBy, upTo } from '../../../../base/lists.ts';
import { createPrng, type Prng } from '../../../../base/prng.ts';
import { splitRange, type Range } from '../../../../base/ranges.ts';
import type { RowBlock } from '../../../../engine/dataset/rows/block-source.ts';
import { visitRows, type RowReader } from '../../../../engine/dataset/rows/blocks.ts';
import type { PushContext } from '../../../../engine/program/program.ts';
import { ranges } from '../../../../engine/scheduler/rotation.ts';
import { call } from '../../../core/parallel/call.ts';
import { drawOrder } from '../../../core/parallel/orders.ts';
import { rangeItems } from '../../../core/parallel/phases.ts';
import { partitionRows, storageCode, weightsAddress } from '../../../core/parallel/rows.ts';
import { residentBlocks } from '../../shared/replicas.ts';
import {
  dualsPieceName,
  findStageOutputs,
  getShape,
  type ConsensusOptions,
  type Round,
} from './layout.ts';

/** `work`: address of the kernels' scratch memory. `sums`: their output. */
export type WorkerState = {
  readonly work: number;
  readonly sums: Float64Array;
  readonly rows: RowReader;
  /** The stage of the current push. */
  stage: number;
};
export type Push = PushContext<ConsensusOptions, WorkerState>;

/** Rows per kernel call: about a millisecond of work. */
export const chunkRows = 1024;
/** Adjacent rows that a margin loss visits together (assembly/margin/order.ts). */
const groupRows = 32;
/** The same for the softmax, where a group is a kernel call. A row at a random place misses the cache in seven arrays. */
const softmaxGroupRows = 128;
/** Groups that a replica takes from one stretch of rows before it turns to the next. */
const turnGroups = 4;

export const findRows = (ctx: Push, partition: number) =>
  partitionRows(getShape(ctx).n, ctx.partitions, partition);

/** Kernel arguments for a block of a partition's rows. */
function describeRows(ctx: Push, partition: number, block: RowBlock) {
  const { options, state } = ctx;
  const { data, d, allOutputs, width } = getShape(ctx);
  const classes = findStageOutputs(ctx, state.stage);
  const outputs = classes.last - classes.first;
  const { first, last } = findRows(ctx, partition);
  const [count, row] = [last - first, block.first - first];
  const duals = ctx.pieces(dualsPieceName).at(partition);
  const dots = duals + (count * width + row) * 4;
  return {
    count: block.last - block.first,
    directory: block.directory,
    costs: weightsAddress(data, block.first),
    d,
    sums: state.sums.byteOffset,
    work: state.work,
    // Margin losses
    outputs,
    width,
    wanted: options.loss === 'tube' ? -1 : allOutputs === 1 ? 1 : classes.first,
    epsilon: options.epsilon,
    beta: duals + row * outputs * 4,
    // Softmax, without centring
    storage: storageCode.csr,
    scale: 1,
    K: outputs,
    rowBytes: width * 4,
    intercept: Number(options.intercept),
    mean: 0,
    M: 0,
    alpha: duals + row * width * 4,
    dots,
    norms: dots + count * 4,
    negEntropy: dots + count * 8,
  };
}

type Rows = ReturnType<typeof describeRows>;

export function forEachChunk(ctx: Push, partition: number, visit: (rows: Rows) => void): void {
  visitRows(ctx.state.rows, findRows(ctx, partition), (block) => {
    ctx.poll();
    visit(describeRows(ctx, partition, block));
  });
}

/** Sets the duals to the values that give weights of 0. */
export function initDuals(ctx: Push, partition: number): void {
  const duals = ctx.pieces(dualsPieceName);
  if (ctx.options.loss !== 'softmax')
    return ctx.arena.wipe(duals.at(partition), duals.bytes(partition));
  forEachChunk(ctx, partition, (rows) => call(ctx, 'mlr_dual_start', rows));
}

export const computeInversePenalty = (ctx: Push): number =>
  1 / (ctx.options.lambda * getShape(ctx).n);

const createPassPrng = (ctx: Push, partition: number, { pass }: Round) =>
  createPrng(ctx.seed, pass * ctx.partitions + partition);

/** Rows of a partition that are in memory. Their random order is cut into `shares`, of which number `share` is due. */
type Stretch = Readonly<Record<'share' | 'shares', number>> & {
  readonly rows: Rows;
  readonly prng: Prng;
};

/** Orders the `groups` of a stretch. Step j visits group (hop · j + offset) mod groups; steps [first, last) are due. */
function orderGroups({ prng, share, shares }: Stretch, groups: number) {
  const { a: hop, c: offset } = drawOrder(prng, Math.max(1, groups));
  return { groups, hop, offset, ...splitRange(groups, shares, share) };
}

/** A round's share of a partition, in batches of blocks. Rows in memory are one block; a file is read in every round. */
function* leaseBatches(ctx: Push, partition: number, round: Round): Generator<readonly Stretch[]> {
  const source = ctx.state.rows.blocks(findRows(ctx, partition));
  const prng = createPassPrng(ctx, partition, round);
  const { a, c } = source.count > 1 ? drawOrder(prng, source.count) : { a: 1, c: 0 };
  const due = { prng, share: round.round, shares: round.rounds };
  for (const batch of ranges(source.count, Math.ceil(source.count / residentBlocks))) {
    const blocks = rangeItems(batch).map((i) => (a * i + c) % source.count);
    yield blocks.map((block) => ({
      ...due,
      rows: describeRows(ctx, partition, source.lease(block)),
    }));
    for (const block of blocks) source.release(block);
  }
}

/** A mixed replica's share of all partitions, which are in memory. */
function listMixedStretches(ctx: Push, replica: number, round: Round): readonly Stretch[] {
  const due = {
    share: round.round * ctx.partitions + replica,
    shares: round.rounds * ctx.partitions,
  };
  return upTo(ctx.partitions).map((partition) => {
    const block = ctx.state.rows.blocks(findRows(ctx, partition)).lease(0);
    return {
      ...due,
      rows: describeRows(ctx, partition, block),
      prng: createPassPrng(ctx, partition, round),
    };
  });
}

/** Takes `turn` steps of each source in turn. After a long run in one stretch, the weights would fit only its rows. */
function takeTurns<Source extends Range>(
  ctx: Push,
  sources: readonly Source[],
  turn: number,
  visit: (source: Source, first: number, last: number) => void,
): void {
  const steps = maxBy(sources, ({ first, last }) => last - first, 0);
  for (let done = 0; done < steps; done += turn) {
    ctx.poll();
    for (const source of sources) {
      const first = source.first + done;
      if (first < source.last) visit(source, first, Math.min(source.last, first + turn));
    }
  }
}

function ascendMargin(ctx: Push, replica: number, round: Round, change: number): void {
  const vectors = { start: ctx.buffer('start'), steps: ctx.buffer('steps'), change };
  const common = { ...vectors, group: groupRows, inverse: computeInversePenalty(ctx) };
  const batches = round.isMixed
    ? [listMixedStretches(ctx, replica, round)]
    : leaseBatches(ctx, replica, round);
  for (const stretches of batches) {
    const sources = stretches.map((stretch) => {
      const order = orderGroups(stretch, Math.ceil(stretch.rows.count / groupRows));
      return { ...order, args: { ...stretch.rows, ...order, ...common } };
    });
    const turn = sources.length > 1 ? turnGroups : chunkRows / groupRows;
    takeTurns(ctx, sources, turn, ({ args }, first, last) => {
      args.first = first;
      args.last = last;
      call(ctx, 'replica_ascent', args);
    });
  }
}

/** Ascends on a copy of the weights in `change`, and then converts the copy. All columns have the same step. */
function ascendSoftmax(ctx: Push, partition: number, round: Round, change: number): void {
  const { arena, kernels } = ctx;
  const { d, width, length } = getShape(ctx);
  const { first, last } = findRows(ctx, partition);
  if (first === last) return;
  const [start, il] = [ctx.buffer('start'), round.merge.stepScale * computeInversePenalty(ctx)];
  const [intercepts, boost] = [d * width * 4, round.merge.interceptStep];
  arena.copy(change, start, length * 4);
  const copy = { w: change, state: change + intercepts };
  // Each round must get several groups, also from a small partition.
  const groupSize = Math.min(softmaxGroupRows, Math.ceil((last - first) / 256));
  const inMemoryOrder = { a: 1, c: 0, first: 0, last: 0 };
  const common = { ...inMemoryOrder, ...copy, il, boost, sigma: 1 };
  for (const stretches of leaseBatches(ctx, partition, round)) {
    const sources = stretches.map((stretch) => ({
      ...orderGroups(stretch, Math.ceil(stretch.rows.count / groupSize)),
      args: { ...stretch.rows, ...common, n: stretch.rows.count },
    }));
    takeTurns(ctx, sources, 1, ({ args, groups, hop, offset }, step) => {
      const group = splitRange(args.n, groups, (hop * step + offset) % groups);
      call(ctx, 'mlr_dual_pass', Object.assign(args, group));
    });
  }
  kernels.mlr_dual_delta(d * width, il, start, change);
  if (boost > 0) kernels.mlr_dual_delta(width, il * boost, start + intercepts, copy.state);
  arena.wipe(copy.state + width * 4, 2 * width * 4);
}

/**
 * Ascends over the round's share of the rows, and writes Σ Δβ x to `change`, which is 0. Returns the sums of gap and
 * loss, each measured before its row's step.
 */
export function ascendReplica(
  ctx: Push,
  partition: number,
  { round, change }: { readonly round: Round; readonly change: number },
): readonly number[] {
  const sums = ctx.state.sums.fill(0);
  const ascend = ctx.options.loss === 'softmax' ? ascendSoftmax : ascendMargin;
  ascend(ctx, partition, round, change);
  return [sums[0]!, sums[1]!];
}

/** Returns the sums of gap, loss and errors at the consensus weights, in f64. */
export function measureReplica(ctx: Push, partition: number): readonly number[] {
  const sums = ctx.state.sums.fill(0);
  const weights = ctx.buffer('weights');
  const isSoftmax = ctx.options.loss === 'softmax';
  forEachChunk(ctx, partition, (rows) => {
    if (isSoftmax) call(ctx, 'mlr_dual_score', { ...rows, w: weights, r: rows.sums + 32 });
    else call(ctx, 'replica_measure', { ...rows, weights });
  });
  return isSoftmax ? [sums[3]!, sums[0]!, sums[2]!] : [sums[0]!, sums[1]!, sums[2]!];
}
