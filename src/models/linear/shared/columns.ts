// The columns of one partition of the samples (assembly/linear/columns.ts): sparse rows are sorted by column,
// columns by length; dense ones are transposed. Everything that reads them is a partial sum over the partition's
// rows. Folded in partition order, the sums are bit-identical on any number of threads. If the rows are on disk, so
// are the columns (column-file.ts).
import { assert } from '../../../base/assert.ts';
import { limits } from '../../../base/limits.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Context } from '../../../engine/program/program.ts';
import type { Range } from '../../../base/ranges.ts';
import { buildRowIndex, storageCode } from '../../core/parallel/rows.ts';
import { align, readInteger } from '../../../engine/memory/address.ts';
import type { ColumnList, Columns, DiskColumns } from './column-file.ts';
import { readListedColumns, readColumnRange } from '#node/models/linear/shared/column-file';
import { callKernel } from '../../core/solver/buffers.ts';
import type { RowReader } from '../../../engine/dataset/rows/blocks.ts';
import { roundPartitions } from '../../core/parallel/partition-count.ts';
import { minPartitions } from '../../../base/world.ts';
import { BUCKETS_BYTES } from '../../../engine/memory/bindings/linear/columns.ts';

/** Its `kernels` are all built-in ones. */
export type ColumnContext = Pick<Context<unknown>, 'arena' | 'kernels' | 'scratch' | 'poll'>;

/** Scratch of a program that sorts columns. */
export const columnsScratchBytes = BUCKETS_BYTES;
/** Rows of one kernel call while columns are built. */
const chunkRows = 4096;
/** Entries per kernel call: about a millisecond of work. */
const chunkEntries = 1 << 19;
/** Maximum bytes read from the file at once, unless a single column is larger. */
export const maxReadBytes = 1 << 20;

/** Maximum rows per partition: a vector with one f64 per row then fills half of a core's 1 MB cache. */
const maxPartitionRows = 1 << 16;

/**
 * Number of partitions for one host's rows, from the data alone. Each partition keeps a sum for every column, so short
 * columns get few partitions. There are more if the columns are long enough for many workers, or if a partition's rows
 * would not fit the cache: visiting an entry then costs six times as much.
 */
export function chooseColumnPartitions(
  data: Pick<Samples, 'rows' | 'columns' | 'nonzeros' | 'storage'>,
): number {
  const { rows, columns, nonzeros, storage } = data;
  const entries = (storage === 'csr' ? nonzeros : rows * columns) / Math.max(1, columns);
  const maxUseful = Math.min(entries / 4, rows / 256, limits.partitionsMax);
  const forParallelism = Math.min(entries / 32, rows / 4096, 64);
  const count = Math.floor(
    Math.min(maxUseful, Math.max(4, forParallelism, rows / maxPartitionRows)),
  );
  // Many are rounded to the nearest power of 2: 16 threads take as long for 17 partitions as for 32.
  return count > minPartitions
    ? roundPartitions(Math.SQRT2 * count, minPartitions)
    : Math.max(1, count);
}

/** Consecutive chunks of rows: the row count, the index of the first row, and the address of its row index entry. */
export type RowChunks = Iterable<readonly [count: number, first: number, directory: number]>;

/** Splits a row index into chunks of about a millisecond of work. */
export function chunkRowIndex(
  ctx: Pick<ColumnContext, 'poll'>,
  data: Samples,
  { at, count }: { readonly at: number; readonly count: number },
): RowChunks {
  const step =
    data.storage === 'csr'
      ? chunkRows
      : Math.max(16, 16 * Math.floor(chunkEntries / (16 * Math.max(1, data.columns))));
  return {
    *[Symbol.iterator]() {
      for (let done = 0; done < count; done += step) {
        ctx.poll();
        yield [Math.min(step, count - done), done, at + done * 16] as const;
      }
    },
  };
}

/** The chunks of a partition's rows, in memory or on disk. */
export const readChunks = (
  ctx: Pick<ColumnContext, 'poll'> & { readonly data: Samples; readonly reader: RowReader },
  range: Range,
): RowChunks => ({
  *[Symbol.iterator]() {
    const source = ctx.reader.blocks(range);
    for (let i = 0; i < source.count; i++) {
      const { first, last, directory } = source.lease(i);
      for (const [count, done, at] of chunkRowIndex(ctx, ctx.data, {
        at: directory,
        count: last - first,
      })) {
        yield [count, first - range.first + done, at];
      }
      source.release(i);
    }
  },
});

/** Builds the columns of rows [first, last), which lie on this host, in the arena. */
export function loadColumns(ctx: ColumnContext, data: Samples, range: Range): Columns {
  const directory = buildRowIndex(ctx, data, range);
  return buildColumns(ctx, data, {
    rows: directory.count,
    chunks: chunkRowIndex(ctx, data, directory),
    allocateEntries: (bytes) => ctx.arena.allocate(bytes),
  });
}

type RowSource = {
  readonly rows: number;
  /** For dense rows, every chunk but the last has a multiple of 16 rows. */
  readonly chunks: RowChunks;
  /** Returns the address of memory for the sparse entries, or for the dense matrix x. */
  allocateEntries(bytes: number): number;
};

/** Builds the columns from any source of rows. */
export function buildColumns(ctx: ColumnContext, data: Samples, source: RowSource): Columns {
  if (data.storage === 'csr') return sortEntries(ctx, data.columns, source);
  const { rows, chunks } = source;
  const { columns, scale } = data;
  const length = align(rows, 4);
  const x = source.allocateEntries(Math.max(16, columns * length * 4));
  const { f32 } = ctx.arena;
  for (let i = rows; i < length; i++) {
    for (let j = 0; j < columns; j++) f32[x / 4 + j * length + i] = 0;
  }
  for (const [count, first, at] of chunks) {
    callKernel(ctx, 'columns_transpose', {
      storage: storageCode[data.storage],
      count,
      first,
      directory: at,
      columns,
      scale,
      stride: length,
      x,
    });
  }
  const addresses = { place: 0, starts: 0, entries: 0, x };
  return { rows, columns, nonzeros: rows * columns, dense: true, length, addresses };
}

function sortEntries(
  ctx: ColumnContext,
  columns: number,
  { rows, chunks, allocateEntries }: RowSource,
): Columns {
  const { arena, kernels, scratch } = ctx;
  const place = arena.allocate(Math.max(16, columns * 8));
  const order = place + columns * 4;
  const starts = arena.allocate((columns + 1) * 4);
  // `place` holds each column's entry count until the positions are known.
  arena.i32.fill(0, place / 4, place / 4 + columns);
  for (const [count, , at] of chunks) kernels.csr_count_columns(count, at, place);
  assert(scratch.bytes >= columnsScratchBytes, 'scratch has room for the buckets');
  const nonzeros = kernels.columns_order(columns, place, starts, order, scratch.at);
  const entries = allocateEntries(Math.max(16, nonzeros * 8));
  for (const [count, first, at] of chunks) {
    kernels.columns_scatter(count, first, at, place, entries);
  }
  kernels.columns_place(columns, order, place);
  const addresses = { place, starts, entries, x: 0 };
  return { rows, columns, nonzeros, dense: false, length: rows, addresses };
}

/** Arguments of one kernel call: `count` columns, from position `first` of a list on. */
type ColumnChunk = Columns['addresses'] & {
  readonly first: number;
  readonly count: number;
  /**
   * Address of the column indices, or 0 if the columns are consecutive. In that case `place` and `starts` (sparse) or
   * x (dense) point at the first column.
   */
  readonly list: number;
};

/** Splits a list, or all columns, into chunks of about a millisecond of work. */
function* iterateChunks(
  ctx: ColumnContext,
  columns: Columns,
  list: ColumnList | 'all',
): Generator<ColumnChunk> {
  const { dense, nonzeros, addresses, file } = columns;
  const count = list === 'all' ? columns.columns : list.count;
  const mean = Math.max(1, nonzeros / Math.max(1, columns.columns));
  const sorted = !dense && list === 'all';
  for (let first = 0; first < count;) {
    ctx.poll();
    if (file !== undefined) {
      const chunk = readChunk(ctx, { ...columns, file }, list, first);
      yield chunk;
      first += chunk.count;
      continue;
    }
    // Columns are sorted by length, so the first of a chunk is its longest.
    const length = sorted ? readColumnLength(ctx, addresses.starts + 4 * first) : mean;
    const step = Math.max(1, Math.floor(chunkEntries / Math.max(1, length)));
    const { place, starts, entries, x } =
      list === 'all' ? offsetAddresses(columns, first) : addresses;
    const at = list === 'all' ? 0 : list.at + first * 4;
    yield { first, count: Math.min(step, count - first), list: at, place, starts, entries, x };
    first += step;
  }
}

/** Addresses of the columns from position `first` on. */
function offsetAddresses({ dense, length, columns, addresses }: Columns, first: number) {
  if (dense) return { ...addresses, x: addresses.x + first * length * 4 };
  const { place, starts } = addresses;
  return { ...addresses, place: place + (columns + first) * 4, starts: starts + first * 4 };
}

function readChunk(
  ctx: ColumnContext,
  columns: DiskColumns,
  list: ColumnList | 'all',
  first: number,
): ColumnChunk {
  const { dense, length, addresses, file } = columns;
  const { numbers, starts, entries } = file.room;
  if (list !== 'all') {
    const count = readListedColumns(ctx, columns, { list, first, maxBytes: maxReadBytes });
    return { first, count, list: dense ? 0 : numbers, place: numbers, starts, entries, x: entries };
  }
  const byteOffset = (position: number) =>
    dense ? position * length * 4 : 8 * readInteger(ctx.arena, addresses.starts + 4 * position);
  const from = byteOffset(first);
  let end = first + 1;
  while (end < columns.columns && byteOffset(end + 1) - from <= maxReadBytes) end += 1;
  readColumnRange(ctx, columns, { from, bytes: byteOffset(end) - from });
  const next = { ...offsetAddresses(columns, first), entries: entries - from, x: entries };
  return { first, count: end - first, ...next, list: 0 };
}

/** Number of entries of the column whose start is stored at `start`. */
function readColumnLength({ arena }: ColumnContext, start: number): number {
  return readInteger(arena, start + 4) - readInteger(arena, start);
}

/** Cost of one seek, as the number of bytes that a sequential read gets in the same time. */
const seekBytes = 1 << 13;

/** True if reading all columns of a file takes less time than reading the columns of a list. */
function isLongList({ columns, nonzeros, dense }: Columns, { count }: ColumnList): boolean {
  const bytes = nonzeros * (dense ? 4 : 8);
  return count * (seekBytes + bytes / columns) > bytes;
}

/** out[k] = Σ_i x_i,list[k] v_i: v f64 per row of the partition (`length` of them), out f64. */
export function computeColumnDots(
  ctx: ColumnContext,
  columns: Columns,
  { list, v, out }: { list: ColumnList | 'all'; v: number; out: number },
): void {
  const { dense, length, file } = columns;
  if (file !== undefined && list !== 'all' && isLongList(columns, list)) {
    const { sums } = file.room;
    computeColumnDots(ctx, columns, { list: 'all', v, out: sums });
    ctx.kernels.f64_gather(list.count, list.at, sums, out);
    return;
  }
  for (const chunk of iterateChunks(ctx, columns, list)) {
    const { first, count, list: at, place, starts, entries, x } = chunk;
    const to = !dense && list === 'all' ? out : out + first * 8;
    if (dense) ctx.kernels.columns_dots_dense(count, at, length, x, v, to);
    else ctx.kernels.columns_dots_sparse(count, at, place, starts, entries, v, to);
  }
}

/** v_i += Σ_k a_k x_i,list[k]: a f64 per entry of the list, v f64 per row. */
export function addColumns(
  ctx: ColumnContext,
  columns: Columns,
  { list, a, v }: { list: ColumnList | 'all'; a: number; v: number },
): void {
  const { dense, length } = columns;
  for (const chunk of iterateChunks(ctx, columns, list)) {
    const { first, count, list: at, place, starts, entries, x } = chunk;
    const from = !dense && list === 'all' ? a : a + first * 8;
    if (dense) ctx.kernels.columns_add_dense(count, at, length, x, from, v);
    else ctx.kernels.columns_add_sparse(count, at, place, starts, entries, from, v);
  }
}

/** Addresses of the moments, one f64 per column. An address of 0 skips that moment. */
export type MomentAddresses = {
  /** Address of the row weights, f64; 0 if all are 1. */
  readonly weights?: number;
  /** Total weight of the partition's rows. Default: the number of rows. */
  readonly total?: number;
  /** Address of the column centres, f64, which are subtracted before squaring; 0 for no centring. */
  readonly centres?: number;
  readonly sums: number;
  readonly squares: number;
};

/** sums = Σ w x, squares = Σ w (x − centre)² of every column. */
export function computeColumnMoments(
  ctx: ColumnContext,
  columns: Columns,
  addresses: MomentAddresses,
): void {
  const { weights = 0, total = columns.rows, centres = 0, sums, squares } = addresses;
  const { dense, rows, length } = columns;
  for (const { first, count, place, starts, entries, x } of iterateChunks(ctx, columns, 'all')) {
    if (dense) {
      const skip = (at: number) => (at === 0 ? 0 : at + first * 8);
      callKernel(ctx, 'columns_moments_dense', {
        columns: count,
        rows,
        stride: length,
        x,
        weights,
        centres: skip(centres),
        sums: skip(sums),
        squares: skip(squares),
      });
    } else {
      callKernel(ctx, 'columns_moments_sparse', {
        count,
        total,
        order: place,
        starts,
        entries,
        weights,
        centres,
        sums,
        squares,
      });
    }
  }
}
