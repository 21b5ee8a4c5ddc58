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
import type { RowReader } from '../../engine/dataset/rows/blocks.ts';
import { readAddress, writeAddress } from '../../engine/memory/address.ts';
import type { PushContext, Setup } from '../../engine/program/program.ts';
import { call } from '../core/parallel/call.ts';
import { countLocalRows, storageCode } from '../core/parallel/rows.ts';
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
  /** See trees_cuts. */
  readonly ignoresGaps?: boolean;
};

type Context = PushContext<CutOptions, RowReader>;

/** Maximum bins per column. With more columns than rows, fewer bins give equally good trees in half the time. */
const maxBins = ({ rows, columns }: Pick<Samples, 'rows' | 'columns'>) =>
  columns > rows ? 63 : 255;
/** Number of values sampled for the cuts, over all columns together. */
const sampledValues = 8_000_000;
const [cutBytes, minSampleRows] = [1024, 2000];
/** Rows per kernel call. */
export const chunkRows = 2048;

/** Number of sampled rows from which cuts are made. */
export function countSampledRows({ rows, columns, nonzeros, storage }: Samples): number {
  const cells = storage === 'csr' ? nonzeros / rows : columns;
  return Math.min(rows, Math.max(minSampleRows, Math.floor(sampledValues / Math.max(cells, 1))));
}

const countSample = ({ data, options }: Context): number =>
  options.resampled?.count ??
  countSampledRows({ ...(data as Samples), rows: options.trainingRows });

export function cutBuffers({ data, hosts }: Setup<CutOptions>) {
  const { columns } = data as Samples;
  return [
    { name: 'kinds', bytes: columns * 4 },
    { name: 'cuts', bytes: columns * cutBytes },
    // For each column: the number of values in this host's rows, and the end of those in `values`.
    { name: 'counts', bytes: columns * 4 },
    { name: 'ends', bytes: columns * 4 },
    // For each host: its counts of this host's columns, and the address of its values.
    { name: 'hostCounts', bytes: hosts.length * columns * 4 },
    { name: 'addresses', bytes: (hosts.length + 1) * 4 },
  ];
}

type SampleVisitor = (range: Range, directory: number) => void;

/** The number of this host's rows that are sampled from. */
function countLocalTrainingRows(ctx: Context): number {
  const data = ctx.data as Samples;
  return Math.max(0, Math.min(countLocalRows(data), ctx.options.trainingRows - data.first));
}

/** The index into the sample of the first sampled row from this host's `row` on. */
const toSampleIndex = (ctx: Context, row: number): number =>
  Math.ceil((((ctx.data as Samples).first + row) * countSample(ctx)) / ctx.options.trainingRows);

const countLocalSample = (ctx: Context): number =>
  toSampleIndex(ctx, countLocalTrainingRows(ctx)) - toSampleIndex(ctx, 0);

/** Passes the sampled ones of this host's `rows` to `visit`, as ranges of indices into the sample. */
function forEachSampled(ctx: Context, rows: Range, visit: SampleVisitor): void {
  const data = ctx.data as Samples;
  const source = ctx.state.blocks(rows);
  for (let i = 0; i < source.count; i++) {
    const block = source.lease(i);
    const last = toSampleIndex(ctx, block.last);
    for (let first = toSampleIndex(ctx, block.first); first < last; first += chunkRows) {
      ctx.poll();
      // Shift the block's row index, so that kernels can address it by global row number.
      const directory = block.directory - (data.first + block.first) * 16;
      visit({ first, last: Math.min(last, first + chunkRows) }, directory);
    }
    source.release(i);
  }
}

/** Like `forEachSampled`, for resampled rows. They are never spilled. */
function forEachResampled(ctx: Context, { at, localCount }: Resampled, visit: SampleVisitor): void {
  const { i32, allocate } = ctx.arena;
  const [rowIndex, chunk] = [ctx.buffer('directory') / 4, allocate(chunkRows * 16)];
  for (let first = 0; first < localCount; first += chunkRows) {
    ctx.poll();
    const rows = i32.subarray(at / 4 + first, at / 4 + Math.min(localCount, first + chunkRows));
    rows.forEach((row, i) =>
      i32.copyWithin(chunk / 4 + 4 * i, rowIndex + 4 * row, rowIndex + 4 * row + 4),
    );
    visit({ first: 0, last: rows.length }, chunk);
  }
}

/** Appends the values of the worker's share of all columns at the cursors `ends`. If `values` is 0, only counts them. */
function scanSample(ctx: Context, ends: number, values: number): void {
  const data = ctx.data as Samples;
  const { resampled, trainingRows } = ctx.options;
  const { first, last } = splitOnHost(ctx, data.columns);
  if (first === last) return;
  const sample = countSample(ctx);
  const visit: SampleVisitor = (range, directory) =>
    void call(ctx, 'trees_values', {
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
  const { storage, columns } = data as Samples;
  return storage === 'f32' && columns <= 256 && options.resampled === undefined;
}

/** Copies all values of the worker's share of the sampled rows. */
function copySample(ctx: Context, values: number): void {
  const { scale, columns: d } = ctx.data as Samples;
  const stride = countLocalSample(ctx);
  const sizes = { n: ctx.options.trainingRows, sample: countSample(ctx), scale, d, stride };
  const rows = splitOnHost(ctx, countLocalTrainingRows(ctx));
  forEachSampled(ctx, rows, ({ first: from, last: to }, directory) => {
    const at = values + 4 * (from - toSampleIndex(ctx, 0));
    call(ctx, 'trees_sample', { ...sizes, from, to, directory, values: at });
  });
}

/** The columns of this host, and the addresses of a host's counts and of the address of its values. */
function locateInbox(ctx: Context) {
  const { host } = locateWorker(ctx);
  const shards = listColumnShards(ctx);
  const own = shards[host]!;
  const width = own.last - own.first;
  const countsAt = (from: number) =>
    from === host
      ? ctx.buffer('counts') + own.first * 4
      : ctx.buffer('hostCounts') + from * width * 4;
  const readCounts = (from: number) =>
    ctx.arena.i32.subarray(countsAt(from) / 4, countsAt(from) / 4 + width);
  const slot = (from: number) => ctx.buffer('addresses') + from * 4;
  return { host, shards, own, width, countsAt, readCounts, slot };
}

const sumCounts = (counts: Int32Array): number => counts.reduce((sum, count) => sum + count, 0);

const noMessage = { at: 0, bytes: 0 };

function countValues(ctx: Context): void {
  const counts = ctx.buffer('counts');
  const { first, last } = splitOnHost(ctx, (ctx.data as Samples).columns);
  const known = keepsZeros(ctx) ? countLocalSample(ctx) : 0;
  ctx.arena.i32.fill(known, counts / 4 + first, counts / 4 + last);
  if (!keepsZeros(ctx)) scanSample(ctx, counts, 0);
  if (ctx.hosts.length === 1) return;
  const { host, shards, width, countsAt } = locateInbox(ctx);
  ctx.allToAll({
    sends: shards.map((shard, to) =>
      to === host
        ? noMessage
        : { at: counts + shard.first * 4, bytes: (shard.last - shard.first) * 4 },
    ),
    receives: shards.map((_, from) => ({ at: countsAt(from), bytes: width * 4 })),
  });
}

function allocateValues(ctx: Context): void {
  if (locateWorker(ctx).index > 0) return;
  const { arena, hosts } = ctx;
  const { host, own, readCounts, slot } = locateInbox(ctx);
  const [counts, ends] = [ctx.buffer('counts') / 4, ctx.buffer('ends') / 4];
  let total = 0;
  for (let column = 0; column < (ctx.data as Samples).columns; column++) {
    arena.i32[ends + column] = total;
    total += arena.i32[counts + column]!;
  }
  const values = arena.allocate(total * 4 + 16);
  writeAddress(arena, slot(hosts.length), values);
  for (const from of hosts.keys()) {
    const at =
      from === host
        ? values + 4 * sumCounts(arena.i32.subarray(counts, counts + own.first))
        : arena.allocate(4 * sumCounts(readCounts(from)) + 16);
    writeAddress(arena, slot(from), at);
  }
}

function collectValues(ctx: Context): void {
  const { arena, hosts } = ctx;
  const { host, shards, readCounts, slot } = locateInbox(ctx);
  let end = readAddress(arena, slot(hosts.length));
  if (keepsZeros(ctx)) copySample(ctx, end);
  else scanSample(ctx, ctx.buffer('ends'), end);
  if (hosts.length === 1) return;
  const counts = arena.i32.subarray(ctx.buffer('counts') / 4);
  const sends = shards.map(({ first, last }, to) => {
    const bytes = 4 * sumCounts(counts.subarray(first, last));
    end += bytes;
    return to === host ? noMessage : { at: end - bytes, bytes };
  });
  const receives = shards.map((_, from) => ({
    at: readAddress(arena, slot(from)),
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
function widenLastBin({ arena }: Context, cuts: number, bins: number): number {
  const kept = bins - Math.round(mergedTimeShare * bins);
  arena.f32.fill(Infinity, cuts / 4 + kept - 1, cuts / 4 + bins);
  return kept;
}

function cutColumns(ctx: Context): void {
  const { arena, kernels, options, hosts } = ctx;
  const { columns } = ctx.data as Samples;
  const { own, shards, readCounts, slot } = locateInbox(ctx);
  const { first, last } = workerColumns(ctx, ctx.workers);
  const sources = upTo(hosts.length).map((from) => {
    const skipped = sumCounts(readCounts(from).subarray(0, first - own.first));
    const counts = readCounts(from).subarray(first - own.first, last - own.first);
    return { counts, at: readAddress(arena, slot(from)) + 4 * skipped };
  });
  const totals = upTo(last - first).map((i) => sumBy(sources, ({ counts }) => counts[i]!));
  const maxCount = totals.reduce((a, b) => Math.max(a, b), 0);
  const values = arena.allocate(4 * maxCount + 16);
  const work = arena.allocate(12 * (maxCount + 1) + 8192 + 64);
  const sample = countSample(ctx);
  const binsMax = maxBins({ columns, rows: options.resampled?.repeated ?? options.trainingRows });
  const categories = new Map(options.categories);
  const ignoresGaps = Number(options.ignoresGaps === true);
  totals.forEach((count, i) => {
    ctx.poll();
    let to = values;
    for (const source of sources) {
      const bytes = 4 * source.counts[i]!;
      arena.copy(to, source.at, bytes);
      source.at += bytes;
      to += bytes;
    }
    const cuts = ctx.buffer('cuts') + (first + i) * cutBytes;
    let bins = kernels.trees_cuts(count, values, sample - count, binsMax, ignoresGaps, cuts, work);
    if (options.timeColumns?.includes(first + i)) bins = widenLastBin(ctx, cuts, bins);
    const codes = categories.get(first + i);
    arena.i32[ctx.buffer('kinds') / 4 + first + i] =
      codes === undefined ? bins : -Math.max(codes, bins);
  });
  if (hosts.length === 1) return;
  const bounds = [0, ...shards.map((shard) => shard.last)];
  ctx.allGather({ at: ctx.buffer('kinds'), shards: bounds.map((column) => column * 4) });
  ctx.allGather({ at: ctx.buffer('cuts'), shards: bounds.map((column) => column * cutBytes) });
}

/** The phases, in order. Every worker takes part in each. */
export const cutPhases = [countValues, allocateValues, collectValues, cutColumns] as const;
