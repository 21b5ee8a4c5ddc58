// One replica of the consensus solver: dual ascent over the rows of a partition, and their loss and duality gap.
// The formulas are in assembly/margin/replica.ts and assembly/models/softmax-dual.ts.
import { maxBy, upTo } from '../../../../base/lists.ts';
import { createPrng } from '../../../../base/prng.ts';
import { splitRange, type Range } from '../../../../base/ranges.ts';
import type { PushContext } from '../../../../engine/program/program.ts';
import { call } from '../../../core/parallel/call.ts';
import { drawOrder } from '../../../core/parallel/orders.ts';
import { partitionRows, storageCode, weightsAddress } from '../../../core/parallel/rows.ts';
import { dualsPieceName, getShape, type ConsensusOptions, type Round } from './layout.ts';

/** `work`: address of the kernels' scratch memory. `sums`: their output. */
export type WorkerState = { readonly work: number; readonly sums: Float64Array };
export type Push = PushContext<ConsensusOptions, WorkerState>;

/** Rows per kernel call: about a millisecond of work. */
const chunkRows = 1024;
/** Adjacent rows that a margin loss visits together (assembly/margin/order.ts). */
const groupRows = 32;
/** The same for the softmax, where a group is a kernel call. A row at a random place misses the cache in seven arrays. */
const softmaxGroupRows = 128;
/** Groups that a mixed replica takes from one partition before it turns to the next. */
const turnGroups = 4;

export function forEachChunk(
  ctx: Push,
  { first, last }: Range,
  visit: (first: number, last: number) => void,
): void {
  for (let from = first; from < last; from += chunkRows) {
    ctx.poll();
    visit(from, Math.min(last, from + chunkRows));
  }
}

/** Kernel arguments for the rows of a partition, from its row `row` on. */
export function describeRows(ctx: Push, partition: number, row = 0) {
  const { options, state } = ctx;
  const { data, n, d, outputs, width } = getShape(ctx);
  const { first, last } = partitionRows(n, ctx.partitions, partition);
  const count = last - first;
  const duals = ctx.pieces(dualsPieceName).at(partition);
  const dots = duals + (count * width + row) * 4;
  return {
    count,
    directory: ctx.buffer('directory') + (first + row) * 16,
    d,
    sums: state.sums.byteOffset,
    work: state.work,
    // Margin losses
    outputs,
    width,
    wanted: options.loss === 'tube' ? -1 : outputs === 1 ? 1 : 0,
    epsilon: options.epsilon,
    costs: weightsAddress(data, first + row),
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

/** Sets the duals to the values that give weights of 0. */
export function initDuals(ctx: Push, partition: number): void {
  const { count, beta } = describeRows(ctx, partition);
  if (ctx.options.loss !== 'softmax') return ctx.arena.wipe(beta, count * getShape(ctx).dualBytes);
  forEachChunk(ctx, { first: 0, last: count }, (first, last) => {
    call(ctx, 'mlr_dual_start', { ...describeRows(ctx, partition, first), count: last - first });
  });
}

export const computeInversePenalty = (ctx: Push): number =>
  1 / (ctx.options.lambda * getShape(ctx).n);

const drawPassOrder = (ctx: Push, partition: number, { pass }: Round, count: number) =>
  drawOrder(createPrng(ctx.seed, pass * ctx.partitions + partition), count);

/** Kernel arguments for a pass over a partition's rows. */
function describeMarginPass(ctx: Push, partition: number, round: Round, change: number) {
  const rows = describeRows(ctx, partition);
  const groups = Math.ceil(rows.count / groupRows);
  const { a: hop, c: offset } = drawPassOrder(ctx, partition, round, Math.max(1, groups));
  const order = { groups, group: groupRows, hop, offset, first: 0, last: 0 };
  const vectors = { start: ctx.buffer('start'), steps: ctx.buffer('steps'), change };
  return { ...rows, ...order, ...vectors, inverse: computeInversePenalty(ctx) };
}

/** A mixed replica takes the partitions in turns: after a long run of similar rows, its weights would fit only those. */
function ascendMargin(ctx: Push, replica: number, round: Round, change: number): void {
  const partitions = round.isMixed ? upTo(ctx.partitions) : [replica];
  const share = round.isMixed ? round.round * ctx.partitions + replica : round.round;
  const sources = partitions.map((partition) => {
    const args = describeMarginPass(ctx, partition, round, change);
    return { args, ...splitRange(args.groups, round.rounds * partitions.length, share) };
  });
  const turn = round.isMixed ? turnGroups : chunkRows / groupRows;
  const groups = maxBy(sources, ({ first, last }) => last - first, 0);
  for (let done = 0; done < groups; done += turn) {
    ctx.poll();
    for (const { args, first, last } of sources) {
      args.first = first + done;
      args.last = Math.min(last, args.first + turn);
      call(ctx, 'replica_ascent', args);
    }
  }
}

/** Ascends on a copy of the weights in `change`, and then converts the copy. All columns have the same step. */
function ascendSoftmax(ctx: Push, partition: number, round: Round, change: number): void {
  const { arena, kernels } = ctx;
  const { d, width, length } = getShape(ctx);
  const rows = describeRows(ctx, partition);
  if (rows.count === 0) return;
  const [start, il] = [ctx.buffer('start'), computeInversePenalty(ctx)];
  const [intercepts, boost] = [d * width * 4, round.interceptStep];
  arena.copy(change, start, length * 4);
  const copy = { w: change, state: change + intercepts };
  const inMemoryOrder = { n: rows.count, a: 1, c: 0, first: 0, last: 0 };
  const args = { ...rows, ...inMemoryOrder, ...copy, il, boost, sigma: 1 };
  // Each round must get several groups, also from a small partition.
  const groups = Math.ceil(rows.count / Math.min(softmaxGroupRows, Math.ceil(rows.count / 256)));
  const { a: hop, c: offset } = drawPassOrder(ctx, partition, round, groups);
  const steps = splitRange(groups, round.rounds, round.round);
  for (let step = steps.first; step < steps.last; step++) {
    ctx.poll();
    const group = splitRange(rows.count, groups, (hop * step + offset) % groups);
    call(ctx, 'mlr_dual_pass', Object.assign(args, group));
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
  forEachChunk(ctx, { first: 0, last: describeRows(ctx, partition).count }, (first, last) => {
    const rows = { ...describeRows(ctx, partition, first), count: last - first };
    if (isSoftmax) call(ctx, 'mlr_dual_score', { ...rows, w: weights, r: rows.sums + 32 });
    else call(ctx, 'replica_measure', { ...rows, weights });
  });
  return isSoftmax ? [sums[3]!, sums[0]!, sums[2]!] : [sums[0]!, sums[1]!, sums[2]!];
}
