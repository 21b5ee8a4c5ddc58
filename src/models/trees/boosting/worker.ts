// The workers' part of boosting: gradients, histograms and splits of their own rows. Every host holds all rows. A
// worker handles the rows of its partitions, and keeps them sorted by leaf for each growing tree.
//
//   prior   sums the weights of each class, or the labels for regression
//   pairs   for rankings: sums the gradients of pairs of rows
//   turn    starts a round: computes gradients, then does the same as `roots`
//   roots   begins trees: fills the histograms of their roots
//   grow    carries out splits, and fills the histogram of the smaller child of each
//   spread  for quantiles: counts the residuals of each leaf in buckets
//   settle  adds the trees to the scores, after which a worker keeps no state for the next round
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Context, PushContext } from '../../../engine/program/program.ts';
import type { PartitionTask } from '../../core/parallel/phases.ts';
import { partitionGroups, rankBytes, alignPartitionRows } from '../groups.ts';
import { encodeHoldout } from '../../core/holdout.ts';
import { lossCode } from './loss.ts';
import { align } from '../../../engine/memory/address.ts';
import { call } from '../../core/parallel/call.ts';
import {
  type BoostOptions,
  histogramBytes,
  leafCells,
  planHistograms,
  residualCells,
  taskCells,
  type GroupContext,
} from './worker-group.ts';

/** Parameters of a boosting round. `scales`: factors by which gradients and hessians are quantised to integers. */
export type RoundParams = {
  readonly turn: number;
  readonly scales: readonly [g: number, h: number];
  /** The ratio Var(gradient) / hessian of a row. */
  readonly noise: number;
  readonly offset: number;
};

export type Phase =
  | { readonly kind: 'prior' }
  | { readonly kind: 'pairs'; readonly turn: number }
  | (RoundParams & { readonly kind: 'turn'; readonly roots: Range })
  | { readonly kind: 'roots'; readonly trees: Range }
  | { readonly kind: 'grow'; readonly tasks: number }
  | { readonly kind: 'spread'; readonly leaves: number; readonly offset: number }
  | { readonly kind: 'settle'; readonly leaves: number };

export type WorkerState = ReturnType<typeof startWorker>;

export type WorkerContext = GroupContext &
  Pick<PushContext<BoostOptions, WorkerState>, 'state' | 'worker' | 'poll'>;
type Ctx = WorkerContext;

/** Number of f64 sums per partition: class weights in the `sumPriors` phase, losses and weights in other phases. */
export const sumCells = ({ classes }: Samples): number => align(Math.max(classes.length, 4), 8);

/** Bytes of work memory for boost_gradients and boost_fill. */
const workBytes = 10_240;

export function startWorker({ arena, data, options }: Context<BoostOptions>) {
  const ranks = options.groups === undefined ? 0 : rankBytes(options.groups);
  const spare = arena.allocate(Math.max((data as Samples).rows * 4 + 64, ranks, workBytes));
  return {
    /** For each tree, a map from a node to its rows, as a range in the tree's part of `order`. */
    segments: Array.from({ length: options.outputs }, () => new Map<number, Range>()),
    spare,
    /** For sparse rows: address of a buffer for one column's bins, indexed by row. */
    codes: options.sparse === undefined ? 0 : arena.allocate((data as Samples).rows + 16),
  };
}

const partitionRange = (ctx: Ctx, partition: number): Range =>
  alignPartitionRows(
    ctx,
    { rows: (ctx.data as Samples).rows, groups: ctx.options.groups },
    partition,
  );

function rowRange(ctx: Ctx, { first, last }: Range): Range {
  if (first === last) return { first: 0, last: 0 };
  return { first: partitionRange(ctx, first).first, last: partitionRange(ctx, last - 1).last };
}

/** Address of position `at` in tree k's row order. */
const orderAddress = (ctx: Ctx, k: number, at: number) =>
  ctx.buffer('order') + (k * (ctx.data as Samples).rows + at) * 4;

/** Rows per kernel call, which then takes a few milliseconds. */
const chunkRows = 32_768;

/** Fills this worker's histogram number `part` with rows of tree k. */
function fillHistogram(ctx: Ctx, k: number, { first, last }: Range, part: number): void {
  const { kernels, options } = ctx;
  const data = ctx.data as Samples;
  const { columns: d, rows: n } = data;
  const { kinds, sparse, cells: size } = options;
  const cells = ctx.buffer('parts') + partOffset(ctx, part);
  // Work memory of the kernel; for sparse rows it also holds the sum over all rows.
  const total = ctx.state.spare;
  kernels.boost_clear(d, kinds, size, cells);
  ctx.arena.f64[total / 8] = 0;
  const gradients = ctx.buffer('gradients') + k * n * 8;
  for (let at = first; at < last; at += chunkRows) {
    ctx.poll();
    const args = [Math.min(chunkRows, last - at), orderAddress(ctx, k, at), gradients] as const;
    if (sparse) kernels.sparse_fill(...args, sparse.starts, sparse.entries, size, cells, total);
    else kernels.boost_fill(...args, d, n, options.width, options.bins, size, cells, total);
  }
  if (sparse) kernels.sparse_rest(d, kinds, sparse.usual, size, cells, total);
}

/** Address and row stride of a column's bins. For sparse rows, first unpacks the bins of the given rows. */
function locateBins(ctx: Ctx, column: number, [count, rows]: readonly [number, number]) {
  const { width, bins, sparse } = ctx.options;
  const { rows: n } = ctx.data as Samples;
  if (sparse === undefined) {
    return [bins + (Math.floor(column / width) * n * width + (column % width)), width] as const;
  }
  const { starts, entries, usual: zeroBins } = sparse;
  ctx.kernels.sparse_column(count, rows, starts, entries, column, zeroBins, ctx.state.codes);
  return [ctx.state.codes, 1] as const;
}

const partOffset = (ctx: Ctx, part: number): number =>
  (ctx.worker * planHistograms(ctx).parts + part) * histogramBytes(ctx);

/** Shares the worker's first `count` histograms with the scheduler. */
function shareParts(ctx: Ctx, count: number): void {
  if (count > 0) ctx.share('parts', partOffset(ctx, 0), count * histogramBytes(ctx));
}

function fillRoots(ctx: Ctx, rows: Range, { first, last }: Range): void {
  for (let k = first; k < last; k++) {
    const segments = ctx.state.segments[k]!;
    segments.clear();
    segments.set(0, rows);
    ctx.kernels.boost_rows(rows.first, rows.last, orderAddress(ctx, k, rows.first));
    fillHistogram(ctx, k, rows, k - first);
  }
  shareParts(ctx, last - first);
}

/** Adds the values in the buffer `leaves` to the scores of their rows. */
function addLeafValues(ctx: Ctx, { first, last }: Range, count: number): void {
  const { arena, kernels, options, state } = ctx;
  const at = ctx.buffer('leaves') / 4;
  for (let leaf = at; leaf < at + count * leafCells; leaf += leafCells) {
    const [k, node] = [arena.i32[leaf]!, arena.i32[leaf + 1]!];
    const segment = state.segments[k]!.get(node)!;
    const rows = [segment.last - segment.first, orderAddress(ctx, k, segment.first)] as const;
    kernels.boost_add(...rows, arena.f32[leaf + 2]!, options.outputs, k, ctx.buffer('scores'));
  }
  const bytes = options.outputs * 4;
  ctx.share('scores', first * bytes, (last - first) * bytes);
}

/** Calls `add` for the rows of each partition, with the address of the partition's zeroed sums. */
function sumByPartition(
  ctx: Ctx,
  { first, last }: Range,
  add: (rows: Range, sums: number) => void,
): void {
  const { arena } = ctx;
  const data = ctx.data as Samples;
  const bytes = sumCells(data) * 8;
  for (let p = first; p < last; p++) {
    ctx.poll();
    const sums = ctx.buffer('sums') + p * bytes;
    arena.wipe(sums, bytes);
    add(partitionRange(ctx, p), sums);
  }
  if (last > first) ctx.share('sums', first * bytes, (last - first) * bytes);
}

function sumPriors(ctx: Ctx, partitions: Range): void {
  const { options, seed } = ctx;
  const { directory, weights } = options;
  const K = (ctx.data as Samples).classes.length;
  sumByPartition(ctx, partitions, ({ first, last }, sums) => {
    call(ctx, 'boost_prior', {
      first,
      last,
      K,
      directory,
      weights,
      seed,
      held: encodeHoldout(options),
      sums,
    });
  });
}

/** Sets the scores before the first round. */
function initScores(ctx: Ctx, { first, last }: Range): void {
  const { outputs, from } = ctx.options;
  const addresses = [ctx.buffer('prior'), from, ctx.buffer('scores')] as const;
  ctx.kernels.boost_start(first, last, outputs, ...addresses);
}

/** For ranking: sums each row's pairwise gradients, group by group, into the buffer `gradients`. */
function computePairGradients(ctx: Ctx, partitions: Range, round: number): void {
  const { kernels, options, state, seed } = ctx;
  const { directory, weights } = options;
  const groups = options.groups!;
  if (round === 0) initScores(ctx, rowRange(ctx, partitions));
  const addresses = [
    ctx.buffer('scores'),
    seed,
    encodeHoldout(options),
    ctx.buffer('gradients'),
  ] as const;
  sumByPartition(ctx, partitions, (rows, sums) => {
    const { first, last } = partitionGroups(ctx.arena, groups, rows);
    for (let group = first; group < last; group++) {
      ctx.poll();
      const args = [group, group + 1, groups.starts, groups.top, directory, weights] as const;
      kernels.rank_pairs(...args, ...addresses, sums, state.spare);
    }
  });
}

function computeGradients(
  ctx: Ctx,
  partitions: Range,
  { turn: round, scales, offset }: RoundParams,
): void {
  const { options, seed, state } = ctx;
  const { outputs: K, loss, directory, weights, sample } = options;
  const rows = rowRange(ctx, partitions);
  if (loss.kind === 'rank') {
    call(ctx, 'boost_cells', {
      first: rows.first,
      last: rows.last,
      seed,
      turn: round,
      sample: sample * 2 ** 32,
      gScale: scales[0],
      hScale: scales[1],
      gradients: ctx.buffer('gradients'),
    });
    return;
  }
  if (round === 0) initScores(ctx, rows);
  const scores = ctx.buffer('scores');
  sumByPartition(ctx, partitions, ({ first, last }, sums) => {
    call(ctx, 'boost_gradients', {
      first,
      last,
      n: (ctx.data as Samples).rows,
      K,
      link: lossCode[loss.kind],
      directory,
      weights,
      scores,
      seed,
      turn: round,
      held: encodeHoldout(options),
      sample: sample * 2 ** 32,
      gScale: scales[0],
      hScale: scales[1],
      base: offset,
      shape: loss.shape,
      gradients: ctx.buffer('gradients'),
      sums,
      work: state.spare,
    });
  });
}

/** Carries out the splits in the buffer `tasks`. */
function applySplits(ctx: Ctx, count: number): void {
  const { arena, kernels, state } = ctx;
  const { i32 } = arena;
  let parts = 0;
  for (let task = 0; task < count; task++) {
    const at = ctx.buffer('tasks') / 4 + task * taskCells;
    const k = i32[at]!;
    const child = i32[at + 2]!;
    const column = i32[at + 3]!;
    const set = i32[at + 6] === 0 ? 0 : (at + 8) * 4;
    const built = i32[at + 7]!;
    const segments = state.segments[k]!;
    const { first, last } = segments.get(i32[at + 1]!)!;
    const rows = [last - first, orderAddress(ctx, k, first)] as const;
    const split = [...locateBins(ctx, column, rows), i32[at + 4]!, i32[at + 5]!, set] as const;
    const middle = first + kernels.boost_part(...rows, ...split, state.spare);
    const left = { first, last: middle };
    const right = { first: middle, last };
    segments.set(child, left);
    segments.set(child + 1, right);
    if (built & 1) fillHistogram(ctx, k, left, parts++);
    if (built & 2) fillHistogram(ctx, k, right, parts++);
  }
  shareParts(ctx, parts);
}

/** Counts the residuals of each leaf's rows, in the buckets that the buffer `ranges` defines. */
function countResiduals(ctx: Ctx, { leaves, offset }: Phase & { readonly kind: 'spread' }): void {
  const { arena, kernels, options, state } = ctx;
  const bytes = leaves * residualCells * 8;
  const partStart = ctx.worker * options.leaves * residualCells * 8;
  const addresses = [ctx.buffer('gradients'), options.directory, ctx.buffer('scores')] as const;
  for (let leaf = 0; leaf < leaves; leaf++) {
    ctx.poll();
    const node = arena.i32[ctx.buffer('leaves') / 4 + leaf * leafCells + 1]!;
    const [from = 0, step = 1] = arena.f64.subarray(ctx.buffer('ranges') / 8 + 2 * leaf);
    const { first, last } = state.segments[0]!.get(node)!;
    const to = ctx.buffer('spread') + partStart + leaf * residualCells * 8;
    const rows = [last - first, orderAddress(ctx, 0, first)] as const;
    kernels.boost_spread(...rows, ...addresses, offset, from, step, to);
  }
  ctx.share('spread', partStart, bytes);
}

export function runWorkerPhase(ctx: Ctx, work: PartitionTask<Phase>): void {
  const partitions = { first: work.first, last: work.last };
  switch (work.kind) {
    case 'prior':
      return sumPriors(ctx, partitions);
    case 'pairs':
      return computePairGradients(ctx, partitions, work.turn);
    case 'turn':
      computeGradients(ctx, partitions, work);
      return fillRoots(ctx, rowRange(ctx, partitions), work.roots);
    case 'roots':
      return fillRoots(ctx, rowRange(ctx, partitions), work.trees);
    case 'grow':
      return applySplits(ctx, work.tasks);
    case 'spread':
      return countResiduals(ctx, work);
    case 'settle':
      return addLeafValues(ctx, rowRange(ctx, partitions), work.leaves);
  }
}
