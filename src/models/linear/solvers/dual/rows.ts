// A worker's visits to the rows of a partition: steps in a random order, and measurements (assembly/dual).
//
// A pass takes groups of adjacent rows in a new order, from several blocks in turn, and shuffles them in batches.
import { dual_select } from '../../../../engine/memory/bindings/dual/batch.ts';
import { maxBy, upTo } from '../../../../base/lists.ts';
import { createPrng, type Prng } from '../../../../base/prng.ts';
import { splitRange } from '../../../../base/ranges.ts';
import type { RowBlock } from '../../../../engine/dataset/rows/block-source.ts';
import { ranges } from '../../../../engine/scheduler/rotation.ts';
import { drawOrder } from '../../../core/parallel/orders.ts';
import { storageCode, weightsAddress } from '../../../core/parallel/rows.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import { addSums } from '../../../core/solver/solver.ts';
import { batchRows, countSlotBytes, dualsPiece, layOutWork, type Worker } from './layout.ts';

/** Number of a file's blocks that a thread has in memory at once. */
export const residentBlocks = 16;
/** A row at a random address misses the cache in five arrays, so rows are read in groups of up to this many. */
const maxGroupRows = 32;

/** The rows of a partition, in one problem. */
type Part = { readonly problem: number; readonly partition: number };

function locateDuals(ctx: Worker, { problem, partition }: Part, row: number) {
  const { shape } = ctx;
  const { first, last } = ctx.partition(partition);
  const offset = (problem % shape.slots) * countSlotBytes(shape, partition);
  const slot = ctx.pieces(dualsPiece).at(partition) + offset;
  return {
    duals: slot + (row - first) * shape.width * 4,
    skips: slot + (last - first) * shape.width * 4 + row - first,
    costs: weightsAddress(ctx.data, row),
  };
}

export function clearDuals(ctx: Worker, part: Part): void {
  const { duals } = locateDuals(ctx, part, ctx.partition(part.partition).first);
  ctx.arena.wipe(duals, countSlotBytes(ctx.shape, part.partition));
}

/** Writes the duals to the problem's `multipliers`, whose sign is the opposite. */
export function exportDuals(ctx: Worker, part: Part, multipliers: number): void {
  const [{ kernels, data }, { classes, width, outputs }] = [ctx, ctx.shape];
  const { first, last } = ctx.partition(part.partition);
  const wide = ctx.array('f64', batchRows * width).byteOffset;
  for (let row = first; row < last; row += batchRows) {
    const count = Math.min(batchRows, last - row);
    const to = multipliers + ((row - data.first) * outputs + part.problem) * 8;
    kernels.f32_widen(count * width, locateDuals(ctx, part, row).duals, wide);
    kernels.f64_scale(count * width, -1, wide);
    kernels.rows_repack(count, classes * 8, width * 8, outputs * 8, wide, to);
  }
}

/** The operands that all kernels share, with `sums` set to 0. */
export function prepareOperands({ data, shape, options, work }: Worker, problem: number) {
  const { batch, kernel } = layOutWork(shape);
  return {
    storage: storageCode[data.storage],
    d: shape.d,
    scale: data.scale,
    loss: shape.code,
    positive: shape.isRegression ? -1 : shape.problems > 1 ? problem : 1,
    epsilon: options.loss.parameter ?? 0,
    K: shape.classes,
    width: shape.width,
    sums: new Float64Array(work.buffer, work.byteOffset, 9 + shape.classes).fill(0),
    batch: work.byteOffset + batch,
    work: work.byteOffset + kernel,
  };
}

/** Returns the sums of `dual_scalar_measure` at the weights `w`; null stands for zeros. */
export function measureRows(
  ctx: Worker,
  part: Part,
  { w, limit }: { readonly w: Float32Array | null; readonly limit: number },
) {
  const operands = { ...prepareOperands(ctx, part.problem), w, limit };
  const kernel = ctx.shape.width === 1 ? 'dual_scalar_measure' : 'dual_multiclass_measure';
  ctx.partition(part.partition).scan(({ row, count, directory }) => {
    const { duals, skips, costs } = locateDuals(ctx, part, row);
    callKernel(ctx, kernel, { count, directory, duals, skips, costs }, operands);
  });
  const [rowGaps = 0, loss = 0, wrong = 0, ...rest] = operands.sums;
  const [positive, negative, imbalance] = [rest.slice(0, 3), rest.slice(3, 6), rest.slice(6)];
  return { rowGaps, loss, wrong, positive, negative, imbalance };
}

/** One of the `rounds` parts of a pass. */
export type Round = Readonly<Record<'pass' | 'round' | 'rounds', number>> & {
  readonly isMixed?: boolean;
};

/** Orders the groups of a block. `select` writes the rows of some of the round's steps to a batch. */
function orderBlock(
  ctx: Worker,
  part: Part,
  {
    block,
    prng,
    share: { round, rounds },
  }: { readonly block: RowBlock; readonly prng: Prng; readonly share: Omit<Round, 'pass'> },
) {
  const { n, width, replicas } = ctx.shape;
  const [count, directory] = [block.last - block.first, block.directory];
  const group = Math.min(maxGroupRows, Math.ceil(n / replicas / batchRows));
  const groups = Math.ceil(count / group);
  const { a, c } = drawOrder(prng, Math.max(1, groups));
  const { first, last } = splitRange(groups, rounds, round);
  const { duals, skips, costs } = locateDuals(ctx, part, block.first);
  const select = (done: number, steps: number, batch: number) => {
    const [from, to] = [first + done, Math.min(last, first + done + steps)];
    if (from >= to) return 0;
    return dual_select(ctx.kernels, {
      first: from,
      last: to,
      group,
      hop: a,
      offset: c,
      count,
      directory,
      costs,
      width,
      duals,
      skips,
      batch,
    });
  };
  return { steps: last - first, select };
}

/** Yields the blocks that are in memory together. The rounds divide a file's blocks, so that a pass reads it once. */
function* leaseBlocks(ctx: Worker, part: Part, { pass, round, rounds, isMixed }: Round) {
  const { partitions } = ctx;
  const open = (partition: number) => {
    const { first, last } = ctx.partition(partition);
    const prng = createPrng(ctx.seed, pass * partitions + partition);
    return { prng, source: ctx.reader.blocks({ first, last }) };
  };
  if (isMixed === true) {
    const share = { round: round * partitions + part.partition, rounds: rounds * partitions };
    yield upTo(partitions).map((partition) => {
      const { prng, source } = open(partition);
      return orderBlock(
        ctx,
        { problem: part.problem, partition },
        { prng, block: source.lease(0), share },
      );
    });
    return;
  }
  const { prng, source } = open(part.partition);
  const { a, c } = source.count > 1 ? drawOrder(prng, source.count) : { a: 1, c: 0 };
  const order = upTo(source.count).map((i) => (a * i + c) % source.count);
  const [visited, share] =
    source.count >= rounds
      ? [order.filter((_, i) => i % rounds === round), { round: 0, rounds: 1 }]
      : [order, { round, rounds }];
  for (const resident of ranges(visited.length, Math.ceil(visited.length / residentBlocks))) {
    const blocks = visited.slice(resident.first, resident.last);
    yield blocks.map((i) => orderBlock(ctx, part, { prng, block: source.lease(i), share }));
    for (const block of blocks) source.release(block);
  }
}

/** See `dual_scalar_ascend`. */
type Step = Readonly<Record<'limit' | 'inset' | 'inverse' | 'rate' | 'boost', number>> &
  Readonly<Record<'w' | 'stepSizes' | 'out', Float32Array | number>>;

/** Takes a step for each row of a round. `visits` is their number; the other sums are those of the kernels. */
export function ascendRows(ctx: Worker, round: Part & Round, step: Step) {
  const { problem, partition, pass } = round;
  const operands = Object.assign(prepareOperands(ctx, problem), { count: 0 });
  const { storage, batch, sums } = operands;
  const family = ctx.shape.width === 1 ? 'scalar' : ctx.shape.isSmooth ? 'softmax' : 'crammer';
  const kernel = `dual_${family}_ascend` as const;
  const prng = createPrng(ctx.seed, pass);
  let [count, visits] = [0, 0];
  const flush = () => {
    ctx.poll();
    ctx.kernels.dual_shuffle(storage, count, prng.below(2 ** 30), batch);
    operands.count = count;
    callKernel(ctx, kernel, step, operands);
    visits += count;
    count = 0;
  };
  for (const blocks of leaseBlocks(ctx, { problem, partition }, round)) {
    const turn = Math.ceil(batchRows / maxGroupRows / blocks.length);
    const steps = maxBy(blocks, (block) => block.steps, 0);
    for (let done = 0; done < steps; done += turn) {
      for (const { select } of blocks) {
        count += select(done, turn, batch + count * 16);
        if (count >= batchRows) flush();
      }
    }
    flush();
  }
  return { rowGaps: sums[0]!, loss: sums[1]!, violation: sums[2]!, visits };
}

export const addRounds = (terms: readonly ReturnType<typeof ascendRows>[]) => ({
  ...addSums(terms),
  violation: maxBy(terms, ({ violation }) => violation, 0),
});

/** Sets duals of 0 to −φ′ at the weights `w`, which is a step without curvature. Adds their Σ β (x, 1) / l2 to `out`. */
export function deriveDuals(ctx: Worker, part: Part, vectors: Pick<Step, 'w' | 'out'>): void {
  const step = {
    limit: findInitialLimit(ctx.shape),
    inset: 0,
    inverse: 0,
    rate: 1 / ctx.shape.l2,
    boost: 1,
    stepSizes: 0,
  };
  ascendRows(ctx, { ...part, pass: 0, round: 0, rounds: 1 }, { ...step, ...vectors });
}

/** The `limit` that skips no row. */
export const findInitialLimit = ({ hasMargin }: Worker['shape']): number =>
  hasMargin ? Infinity : 0;

/**
 * The `limit` after a pass: a fraction of its largest violation, or without a margin of the rows' mean gap. Under a small
 * `condition` the gap falls too fast for rows to wait.
 */
export const findNextLimit = (
  { hasMargin, n }: Worker['shape'],
  { violation, rowGaps }: ReturnType<typeof ascendRows>,
  condition: number,
): number =>
  hasMargin ? 0.15 * violation || Infinity : (0.02 * Math.min(1, condition) * rowGaps) / n;
