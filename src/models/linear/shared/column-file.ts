// Column storage on disk, for data that does not fit into memory. Each partition's columns follow the rows in the spill
// file. A column is read only when a kernel needs it, so a pass reads little if screening leaves few columns.
//
//   file     │ rows │ columns of partition 0 │ columns of partition 1 │ …          each begins at a multiple of 64 bytes
//   buffer   a thread's buffer for the columns it has read, back to back: kernels see them as columns 0, 1, …
import { assert } from '../../../base/assert.ts';
import { splitRange } from '../../../base/ranges.ts';
import type { SampleFile, Samples } from '../../../engine/dataset/dataset.ts';
import { sliceSamples } from '../../../engine/dataset/rows/slice.ts';
import { withSpill } from '#node/engine/dataset/spill/file';
import { align, readInteger } from '../../../engine/memory/address.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Context } from '../../../engine/program/program.ts';
import { SystemError } from '../../../base/errors.ts';
import { formatBytes } from '../../../base/format.ts';

/** One thread's buffer for the columns that it reads from a file. */
export type ColumnBuffer = {
  /** Address of the i32 sequence 0, 1, …, which serves as the list of all columns in this buffer. */
  readonly numbers: number;
  /** First entry of each sparse column, and the end of the last one; i32. */
  readonly starts: number;
  /** Capacity: the maximum number of columns, and of bytes for their entries. */
  readonly columns: number;
  readonly bytes: number;
  readonly entries: number;
  /** One f64 for each column of the data. */
  readonly sums: number;
};

export type Columns = {
  readonly rows: number;
  readonly columns: number;
  /** Stored entries; rows × columns of dense data. */
  readonly nonzeros: number;
  readonly dense: boolean;
  /** Length of a vector over the rows: `rows`, or for dense columns their stride, padded with zeros. */
  readonly length: number;
  /**
   * Byte offsets in memory; for columns in a file, x and `entries` are offsets in the file. Dense columns have x,
   * sparse columns the other three. The array `order` is stored right after `place`.
   */
  readonly addresses: {
    readonly place: number;
    readonly starts: number;
    readonly entries: number;
    readonly x: number;
  };
  /** For columns in a file: what is needed to read them. */
  readonly file?: { readonly spill: SampleFile; readonly room: ColumnBuffer };
};

/** A list of column indices: `count` i32 values at address `at`. */
export type ColumnList = { readonly at: number; readonly count: number };

export type DiskColumns = Columns & Required<Pick<Columns, 'file'>>;

/** Count and address of the entries of column j of sparse data. */
export function locateColumn(
  { arena }: { readonly arena: Pick<Arena, 'i32'> },
  { addresses }: Columns,
  j: number,
): { readonly count: number; readonly at: number } {
  const start = addresses.starts + 4 * readInteger(arena, addresses.place + 4 * j);
  const from = readInteger(arena, start);
  return { count: readInteger(arena, start + 4) - from, at: addresses.entries + from * 8 };
}

type ArenaContext = Pick<Context<unknown>, 'arena'>;

/** File offsets are counted in these units, so that 4 bytes can address 256 GiB. */
export const fileUnitBytes = 64;

/** Bytes of the entries of a partition's columns, for average rows. */
export function estimatePartitionBytes(
  data: Pick<Samples, 'rows' | 'columns' | 'nonzeros' | 'storage'>,
  partitions: number,
): number {
  const { rows, columns, nonzeros, storage } = data;
  if (storage === 'csr') return (8 * nonzeros) / partitions;
  return 4 * columns * align(Math.ceil(rows / partitions), 4);
}

/** Bytes of the columns of rows [first, last), which lie on this host. */
function columnBytes(
  { arena }: ArenaContext,
  data: Samples,
  range: { readonly first: number; readonly last: number },
) {
  const { storage, columns } = data;
  if (storage !== 'csr') return 4 * columns * align(range.last - range.first, 4);
  return 8 * sliceSamples(arena, data, range).reduce((sum, { nonzeros }) => sum + nonzeros, 0);
}

/** File offsets, in units, of the columns of each partition on this host. `bytes`: size of the largest partition. */
export function planColumnFile(
  ctx: ArenaContext,
  data: Samples,
  partitions: number,
): { readonly units: ReadonlyMap<number, number>; readonly bytes: number } {
  const last = data.first + data.blocks.reduce((sum, { rows }) => sum + rows, 0);
  const units = new Map<number, number>();
  let next = Math.ceil((data.spill?.bytes ?? 0) / fileUnitBytes);
  let maxBytes = 0;
  for (let p = 0; p < partitions; p++) {
    const range = splitRange(data.rows, partitions, p);
    if (range.first < data.first || range.last > last) continue;
    const bytes = columnBytes(ctx, data, range);
    units.set(p, next);
    next += Math.ceil(bytes / fileUnitBytes);
    maxBytes = Math.max(maxBytes, bytes);
  }
  if (next > 2 ** 32) {
    const rule = `a host's rows and their column-wise copy must fit into ${formatBytes(2 ** 32 * fileUnitBytes)} of disk`;
    throw new SystemError(
      'ERR_LIMIT',
      `${rule}; found ${formatBytes(next * fileUnitBytes)}\nuse more hosts`,
    );
  }
  return { units, bytes: maxBytes };
}

/** Bytes that `allocateColumnBuffer` allocates. */
export const columnBufferBytes = (
  { columns, bytes }: Pick<ColumnBuffer, 'columns' | 'bytes'>,
  totalColumns: number,
) => 8 * columns + 16 + bytes + 8 * totalColumns;

export function allocateColumnBuffer(
  { arena }: ArenaContext,
  { columns, bytes }: Pick<ColumnBuffer, 'columns' | 'bytes'>,
  totalColumns: number,
): ColumnBuffer {
  const identityList = arena.allocate(4 * columns);
  for (let k = 0; k < columns; k++) arena.i32[identityList / 4 + k] = k;
  const starts = arena.allocate(4 * columns + 4);
  const [entries, sums] = [arena.allocate(Math.max(16, bytes)), arena.allocate(8 * totalColumns)];
  return { numbers: identityList, starts, columns, bytes, entries, sums };
}

export function writeToSpill(
  { arena }: ArenaContext,
  spill: SampleFile,
  extent: { readonly fileOffset: number; readonly address: number; readonly bytes: number },
): void {
  withSpill(arena, { spill, mode: 'write' }, (file) => file.write(extent));
}

/**
 * Reads listed columns into the buffer, from position `first` on. Stops when it is full or `maxBytes` bytes would be
 * exceeded, but always reads one column. Returns the number of columns read.
 */
export function readListedColumns(
  ctx: ArenaContext,
  columns: DiskColumns,
  {
    list,
    first,
    maxBytes,
  }: { readonly list: ColumnList; readonly first: number; readonly maxBytes: number },
): number {
  const { arena } = ctx;
  const { dense, length, addresses } = columns;
  const { room, spill } = columns.file;
  let [count, used] = [0, 0];
  withSpill(arena, { spill, mode: 'read' }, ({ read }) => {
    for (; count < room.columns && first + count < list.count; count++) {
      const j = readInteger(arena, list.at + 4 * (first + count));
      const { at: fileOffset, ...column } = dense
        ? { at: addresses.x + 4 * j * length, count: length }
        : locateColumn(ctx, columns, j);
      const bytes = column.count * (dense ? 4 : 8);
      if (count > 0 && used + bytes > maxBytes) break;
      assert(used + bytes <= room.bytes, 'the columns have room');
      if (bytes > 0) read({ fileOffset, address: room.entries + used, bytes });
      arena.i32[room.starts / 4 + count] = used / 8;
      used += bytes;
    }
  });
  arena.i32[room.starts / 4 + count] = used / 8;
  return count;
}

/** Reads `bytes` bytes of a partition's columns, from byte `from` on. */
export function readColumnRange(
  { arena }: ArenaContext,
  { dense, addresses, file: { spill, room } }: DiskColumns,
  { from, bytes }: { readonly from: number; readonly bytes: number },
): void {
  assert(bytes <= room.bytes, 'the columns have room');
  const fileOffset = (dense ? addresses.x : addresses.entries) + from;
  withSpill(arena, { spill, mode: 'read' }, ({ read }) =>
    read({ fileOffset, address: room.entries, bytes }),
  );
}
