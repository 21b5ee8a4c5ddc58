// Computes the cuts between the bins of each column, at quantiles of a sample of the rows. The sample is defined by
// global row numbers, so the cuts are the same on any number of threads and hosts. Each host reads its own rows of the
// sample, and sorts the values of its own columns.
//
//   count      per column: the sampled values in the host's rows      all-to-all: to the column's host
//   allocate   memory for these values, and for those that arrive
//   collect    the values, column by column                           all-to-all
//   cut        per column of the host: sorts its values               all-gather: cuts and kinds
import type { Range } from '../../base/ranges.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { createRowVisitor } from '../../engine/dataset/rows/blocks.ts';
import { leasedRows } from '../../engine/dataset/rows/file-blocks.ts';
import { cutsWorkBytes } from '../../engine/memory/bindings/trees/bins.ts';
import type { PushContext } from '../../engine/program/program.ts';
import { countLocalRows, localSamples, storageCode } from '../core/parallel/rows.ts';
import { callKernel, f32, i32, u32, viewRecord } from '../core/solver/buffers.ts';
import { defineState, type SolverSetup } from '../core/solver/solver.ts';
import type { WithBuffers } from '../core/solver/typed-program.ts';
import { listColumnShards, locateWorker, splitOnHost, workerColumns } from './shards.ts';

/** A sample of `count` of `repeated` rows, in which each is repeated by its weight. */
export type Resampled = Readonly<Record<'count' | 'repeated', number>> & {
  /** Address and number of the indices (i32) of this host's rows in the sample. */
  readonly at: number;
  readonly localCount: number;
};

export type CutOptions = {
  /** The categorical columns, each with its number of categories. */
  readonly categories: readonly (readonly [column: number, count: number])[];
  /** The cuts are computed from the first `trainingRows` rows only. */
  readonly trainingRows: number;
  /** With sample weights: the rows that the cuts are computed from. */
  readonly resampled?: Resampled | undefined;
  /** The columns that hold points in time. */
  readonly timeColumns?: readonly number[];
  /** True to fill the buffer `distinct`. */
  readonly countsDistinct?: boolean | undefined;
};

type Context = Omit<PushContext<CutOptions, unknown>, 'buffer'> &
  WithBuffers<ReturnType<typeof cutBuffers>> & { readonly data: Samples };

/** Maximum bins per column. With more columns than rows, fewer bins give equally good trees in half the time. */
const maxBins = ({ rows, columns }: Pick<Samples, 'rows' | 'columns'>) =>
  columns > rows ? 63 : 255;
/** Number of values sampled for the cuts, over all columns together. */
const sampledValues = 8_000_000;
export const cutCells = 256;
const minSampleRows = 2000;
/** Rows per kernel call. */
const chunkRows = 2048;

/** Number of sampled rows from which cuts are made. */
export function countSampledRows({ rows, columns, nonzeros, storage }: Samples): number {
  const cells = storage === 'csr' ? nonzeros / rows : columns;
  return Math.min(rows, Math.max(minSampleRows, Math.floor(sampledValues / Math.max(cells, 1))));
}

const countSample = ({ data, options }: Context): number =>
  options.resampled?.count ?? countSampledRows({ ...data, rows: options.trainingRows });

export function cutBuffers({ data, hosts, options }: SolverSetup<CutOptions>) {
  const { columns } = data;
  return {
    kinds: i32(columns),
    cuts: f32(columns * cutCells),
    /** For each numeric column: its distinct values in the sample. */
    distinct: i32(options.countsDistinct ? columns : 0),
    // For each column: the number of values in this host's rows, and the end of those in `values`.
    counts: i32(columns),
    ends: i32(columns),
    // For each host: its counts of this host's columns, and the address of its values.
    hostCounts: i32(hosts.length * columns),
    addresses: u32(hosts.length + 1),
  };
}

/** Visits this host's rows, numbered from 0. */
export const getRowVisitor = defineState(
  (ctx: Pick<Context, 'arena' | 'kernels' | 'poll' | 'data'>) =>
    createRowVisitor(ctx, localSamples(ctx.data), Math.min(chunkRows, leasedRows(ctx.data, 64))),
);

type SampleVisitor = (range: Range, directory: number) => void;

/** The number of this host's rows that are sampled from. */
function countLocalTrainingRows(ctx: Context): number {
  const data = ctx.data;
  return Math.max(0, Math.min(countLocalRows(data), ctx.options.trainingRows - data.first));
}

/** The index into the sample of the first sampled row from this host's `row` on. */
function toSampleIndex(ctx: Context, row: number): number {
  // The product can exceed 2^53.
  const rows = BigInt(Math.max(1, ctx.options.trainingRows));
  return Number((BigInt(ctx.data.first + row) * BigInt(countSample(ctx)) + rows - 1n) / rows);
}

const countLocalSample = (ctx: Context): number =>
  toSampleIndex(ctx, countLocalTrainingRows(ctx)) - toSampleIndex(ctx, 0);

/** Passes the sampled ones of this host's `rows` to `visit`, as ranges of indices into the sample. */
function forEachSampled(ctx: Context, rows: Range, visit: SampleVisitor): void {
  getRowVisitor(ctx)(rows, ({ first, last, directory }) => {
    const sampled = { first: toSampleIndex(ctx, first), last: toSampleIndex(ctx, last) };
    // Shift the row index, so that kernels can address it by global row number, modulo 2^32.
    visit(sampled, (directory - (ctx.data.first + first) * 16) >>> 0);
  });
}

/** Like `forEachSampled`, for resampled rows. */
function forEachResampled(ctx: Context, { at, localCount }: Resampled, visit: SampleVisitor): void {
  const { i32: cells, allocate } = ctx.arena;
  const [rows, chunk] = [cells.subarray(at / 4, at / 4 + localCount), allocate(chunkRows * 16)];
  let next = 0;
  getRowVisitor(ctx)({ first: 0, last: countLocalTrainingRows(ctx) }, (block) => {
    const hasNext = () => next < localCount && rows[next]! < block.last;
    while (hasNext()) {
      let count = 0;
      for (; count < chunkRows && hasNext(); count++) {
        const entry = block.directory / 4 + 4 * (rows[next++]! - block.first);
        cells.copyWithin(chunk / 4 + 4 * count, entry, entry + 4);
      }
      visit({ first: 0, last: count }, chunk);
    }
  });
}

/** Appends the values of the worker's share of all columns at the cursors `ends`. If `values` is 0, only counts them. */
function scanSample(ctx: Context, ends: number, values: number): void {
  const data = ctx.data;
  const { resampled, trainingRows } = ctx.options;
  const { first, last } = splitOnHost(ctx, data.columns);
  if (first === last) return;
  const sample = countSample(ctx);
  const visit: SampleVisitor = (range, directory) =>
    void callKernel(ctx, 'trees_values', {
      storage: storageCode[data.storage],
      n: resampled ? sample : trainingRows,
      sample,
      from: range.first,
      to: range.last,
      directory,
      scale: data.scale,
      first,
      last,
      ends: ends + first * 4,
      values,
    });
  if (resampled) forEachResampled(ctx, resampled, visit);
  else forEachSampled(ctx, { first: 0, last: countLocalTrainingRows(ctx) }, visit);
}

/**
 * True if the sample keeps its zeros, of which narrow f32 tables have few. The place of each value is then known, so
 * the workers divide the rows and read them once.
 */
function keepsZeros({ data, options }: Context): boolean {
  const { storage, columns } = data;
  return storage === 'f32' && columns <= 256 && options.resampled === undefined;
}

/** Copies all values of the worker's share of the sampled rows. */
function copySample(ctx: Context, values: number): void {
  const { scale, columns: d } = ctx.data;
  const stride = countLocalSample(ctx);
  const sizes = { n: ctx.options.trainingRows, sample: countSample(ctx), scale, d, stride };
  const rows = splitOnHost(ctx, countLocalTrainingRows(ctx));
  forEachSampled(ctx, rows, ({ first: from, last: to }, directory) => {
    const at = values + 4 * (from - toSampleIndex(ctx, 0));
    callKernel(ctx, 'trees_sample', { ...sizes, from, to, directory, values: at });
  });
}

/** The columns of this host, and each host's counts of their values. */
function locateInbox(ctx: Context) {
  const { host } = locateWorker(ctx);
  const shards = listColumnShards(ctx);
  const own = shards[host]!;
  const readCounts = (from: number) =>
    from === host
      ? ctx.buffers.counts.subarray(own.first, own.last)
      : viewRecord(ctx.buffers.hostCounts, from, own.last - own.first);
  return { host, shards, own, readCounts };
}

const locate = ({ byteOffset, byteLength }: Int32Array) => ({ at: byteOffset, bytes: byteLength });

const sumCounts = (counts: Int32Array): number => counts.reduce((sum, count) => sum + count, 0);

const noMessage = { at: 0, bytes: 0 };

function countValues(ctx: Context): void {
  const { counts } = ctx.buffers;
  const { first, last } = splitOnHost(ctx, ctx.data.columns);
  const known = keepsZeros(ctx) ? countLocalSample(ctx) : 0;
  counts.fill(known, first, last);
  if (!keepsZeros(ctx)) scanSample(ctx, counts.byteOffset, 0);
  if (ctx.hosts.length === 1) return;
  const { host, shards, readCounts } = locateInbox(ctx);
  ctx.allToAll({
    sends: shards.map((shard, to) =>
      to === host ? noMessage : locate(counts.subarray(shard.first, shard.last)),
    ),
    receives: shards.map((_, from) => locate(readCounts(from))),
  });
}

function allocateValues(ctx: Context): void {
  if (locateWorker(ctx).index > 0) return;
  const { arena, hosts } = ctx;
  const { host, own, readCounts } = locateInbox(ctx);
  const { counts, ends, addresses } = ctx.buffers;
  let total = 0;
  for (let column = 0; column < ctx.data.columns; column++) {
    ends[column] = total;
    total += counts[column]!;
  }
  const values = arena.allocate(total * 4 + 16);
  addresses[hosts.length] = values;
  for (const from of hosts.keys()) {
    addresses[from] =
      from === host
        ? values + 4 * sumCounts(counts.subarray(0, own.first))
        : arena.allocate(4 * sumCounts(readCounts(from)) + 16);
  }
}

function collectValues(ctx: Context): void {
  const { hosts } = ctx;
  const { counts, ends, addresses } = ctx.buffers;
  const { host, shards, readCounts } = locateInbox(ctx);
  let end = addresses[hosts.length]!;
  if (keepsZeros(ctx)) copySample(ctx, end);
  else scanSample(ctx, ends.byteOffset, end);
  if (hosts.length === 1) return;
  const sends = shards.map(({ first, last }, to) => {
    const bytes = 4 * sumCounts(counts.subarray(first, last));
    end += bytes;
    return to === host ? noMessage : { at: end - bytes, bytes };
  });
  const receives = shards.map((_, from) => ({
    at: addresses[from]!,
    bytes: 4 * sumCounts(readCounts(from)),
  }));
  ctx.allToAll({ sends, receives });
}

/**
 * All later rows fall into the last bin of a time column. So this share of the bins is merged into it: one session or
 * one unusual week must not decide the future.
 */
const mergedTimeShare = 1 / 64;

/** Returns the new number of bins. */
function widenLastBin(cuts: Float32Array, bins: number): number {
  const kept = bins - Math.round(mergedTimeShare * bins);
  cuts.fill(Infinity, kept - 1, bins);
  return kept;
}

function cutColumns(ctx: Context): void {
  const { arena, kernels, options, hosts } = ctx;
  const { kinds, distinct, addresses } = ctx.buffers;
  const { columns } = ctx.data;
  const { own, shards, readCounts } = locateInbox(ctx);
  const { first, last } = workerColumns(ctx, ctx.workers);
  const sources = upTo(hosts.length).map((from) => {
    const skipped = sumCounts(readCounts(from).subarray(0, first - own.first));
    const counts = readCounts(from).subarray(first - own.first, last - own.first);
    return { counts, at: addresses[from]! + 4 * skipped };
  });
  const totals = upTo(last - first).map((i) => sumBy(sources, ({ counts }) => counts[i]!));
  const maxCount = totals.reduce((a, b) => Math.max(a, b), 0);
  const values = arena.allocate(4 * maxCount + 16);
  const work = arena.allocate(cutsWorkBytes(maxCount) + 64);
  const sample = countSample(ctx);
  const binsMax = maxBins({ columns, rows: options.resampled?.repeated ?? options.trainingRows });
  const categories = new Map(options.categories);
  totals.forEach((count, i) => {
    ctx.poll();
    let to = values;
    for (const source of sources) {
      const bytes = 4 * source.counts[i]!;
      arena.copy(to, source.at, bytes);
      source.at += bytes;
      to += bytes;
    }
    const cuts = viewRecord(ctx.buffers.cuts, first + i, cutCells);
    let bins = kernels.trees_cuts(count, values, sample - count, binsMax, cuts.byteOffset, work);
    if (options.timeColumns?.includes(first + i)) bins = widenLastBin(cuts, bins);
    const codes = categories.get(first + i);
    kinds[first + i] = codes === undefined ? bins : -Math.max(codes, bins);
    if (options.countsDistinct)
      distinct[first + i] = codes === undefined ? arena.i32[work / 4]! : 0;
  });
  if (hosts.length === 1) return;
  const bounds = [0, ...shards.map((shard) => shard.last)];
  for (const { byteOffset: at } of options.countsDistinct ? [kinds, distinct] : [kinds])
    ctx.allGather({ at, shards: bounds.map((column) => column * 4) });
  ctx.allGather({
    at: ctx.buffers.cuts.byteOffset,
    shards: bounds.map((column) => column * cutCells * 4),
  });
}

/** The phases, in order. Every worker takes part in each. */
export const cutPhases = [countValues, allocateValues, collectValues, cutColumns] as const;
