// Column storage on disk, for data that does not fit into memory. Each partition's columns follow the rows in the spill
// file. A column is read only when a kernel needs it, so a pass reads little if screening leaves few columns.
//
//   file     │ rows │ columns of partition 0 │ columns of partition 1 │ …          each begins at a multiple of 64 bytes
//   room     a thread's buffer for the columns it has read, back to back: kernels see them as columns 0, 1, …
import { assert } from '../../../base/assert.ts';
import { rangeOf } from '../../../base/ranges.ts';
import type { SampleFile, Samples } from '../../../engine/dataset/dataset.ts';
import { cutSamples } from '../../../engine/dataset/rows/cut.ts';
import { withSpill } from '../../../engine/dataset/spill/file.ts';
import { align, readInteger } from '../../../engine/memory/address.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Context } from '../../../engine/program/program.ts';

/** Memory of one thread for columns that it reads from a file. */
export type Room = {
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
  readonly places: {
    readonly place: number;
    readonly starts: number;
    readonly entries: number;
    readonly x: number;
  };
  /** For columns in a file: what is needed to read them. */
  readonly file?: { readonly spill: SampleFile; readonly room: Room };
};

/** A list of column indices: `count` i32 values at address `at`. */
export type ColumnList = { readonly at: number; readonly count: number };

export type FiledColumns = Columns & Required<Pick<Columns, 'file'>>;

/** Count and address of the entries of column j of sparse data. */
export function columnEntries(
  { arena }: { readonly arena: Pick<Arena, 'i32'> },
  { places }: Columns,
  j: number,
): { readonly count: number; readonly at: number } {
  const start = places.starts + 4 * readInteger(arena, places.place + 4 * j);
  const from = readInteger(arena, start);
  return { count: readInteger(arena, start + 4) - from, at: places.entries + from * 8 };
}

type Tools = Pick<Context<unknown>, 'arena'>;

/** File offsets are counted in these units, so that 4 bytes can address 256 GiB. */
export const unitBytes = 64;

/** Bytes of the entries of a partition's columns, for average rows. */
export function partitionBytes(
  data: Pick<Samples, 'rows' | 'columns' | 'nonzeros' | 'storage'>,
  partitions: number,
): number {
  const { rows, columns, nonzeros, storage } = data;
  if (storage === 'csr') return (8 * nonzeros) / partitions;
  return 4 * columns * align(Math.ceil(rows / partitions), 4);
}

/** Bytes of the columns of rows [first, last), which lie on this host. */
function columnBytes(
  { arena }: Tools,
  data: Samples,
  range: { readonly first: number; readonly last: number },
) {
  const { storage, columns } = data;
  if (storage !== 'csr') return 4 * columns * align(range.last - range.first, 4);
  return 8 * cutSamples(arena, data, range).reduce((sum, { nonzeros }) => sum + nonzeros, 0);
}

/** File offsets, in units, of the columns of each partition on this host. `bytes`: size of the largest partition. */
export function planColumns(
  tools: Tools,
  data: Samples,
  partitions: number,
): { readonly units: ReadonlyMap<number, number>; readonly bytes: number } {
  const last = data.first + data.blocks.reduce((sum, { rows }) => sum + rows, 0);
  const units = new Map<number, number>();
  let next = Math.ceil((data.spill?.bytes ?? 0) / unitBytes);
  let most = 0;
  for (let p = 0; p < partitions; p++) {
    const range = rangeOf(data.rows, partitions, p);
    if (range.first < data.first || range.last > last) continue;
    const bytes = columnBytes(tools, data, range);
    units.set(p, next);
    next += Math.ceil(bytes / unitBytes);
    most = Math.max(most, bytes);
  }
  return { units, bytes: most };
}

/** Bytes that `openRoom` allocates. */
export const roomBytes = ({ columns, bytes }: Pick<Room, 'columns' | 'bytes'>, all: number) =>
  8 * columns + 16 + bytes + 8 * all;

export function openRoom(
  { arena }: Tools,
  { columns, bytes }: Pick<Room, 'columns' | 'bytes'>,
  all: number,
): Room {
  const numbers = arena.allocate(4 * columns);
  for (let k = 0; k < columns; k++) arena.i32[numbers / 4 + k] = k;
  const starts = arena.allocate(4 * columns + 4);
  const [entries, sums] = [arena.allocate(Math.max(16, bytes)), arena.allocate(8 * all)];
  return { numbers, starts, columns, bytes, entries, sums };
}

/** Writes memory into the file. */
export function writeTo(
  { arena }: Tools,
  spill: SampleFile,
  extent: { readonly at: number; readonly address: number; readonly bytes: number },
): void {
  withSpill(arena, { ...spill, mode: 'write' }, (file) => file.write(extent));
}

/**
 * Reads listed columns into the room, from position `first` on. Stops when the room is full or `most` bytes would be
 * exceeded, but always reads one column. Returns the number of columns read.
 */
export function readListed(
  tools: Tools,
  columns: FiledColumns,
  {
    list,
    first,
    most,
  }: { readonly list: ColumnList; readonly first: number; readonly most: number },
): number {
  const { arena } = tools;
  const { dense, length, places } = columns;
  const { room, spill } = columns.file;
  let [count, used] = [0, 0];
  withSpill(arena, { ...spill, mode: 'read' }, ({ read }) => {
    for (; count < room.columns && first + count < list.count; count++) {
      const j = readInteger(arena, list.at + 4 * (first + count));
      const { at, ...found } = dense
        ? { at: places.x + 4 * j * length, count: length }
        : columnEntries(tools, columns, j);
      const bytes = found.count * (dense ? 4 : 8);
      if (count > 0 && used + bytes > most) break;
      assert(used + bytes <= room.bytes, 'the columns have room');
      if (bytes > 0) read({ at, address: room.entries + used, bytes });
      arena.i32[room.starts / 4 + count] = used / 8;
      used += bytes;
    }
  });
  arena.i32[room.starts / 4 + count] = used / 8;
  return count;
}

/** Reads `bytes` bytes of a partition's columns, from byte `from` on. */
export function readNext(
  { arena }: Tools,
  { dense, places, file: { spill, room } }: FiledColumns,
  { from, bytes }: { readonly from: number; readonly bytes: number },
): void {
  assert(bytes <= room.bytes, 'the columns have room');
  const at = (dense ? places.x : places.entries) + from;
  withSpill(arena, { ...spill, mode: 'read' }, ({ read }) =>
    read({ at, address: room.entries, bytes }),
  );
}

/**
 * Packs sparse columns at address `to`, as sweep_pack does (assembly/linear/sweep.ts). `firsts`: the index in v of each
 * partition's first row.
 */
export function packListed(
  tools: Tools & Pick<Context<unknown>, 'kernels' | 'poll'>,
  partitions: readonly (Columns & { readonly spill: SampleFile })[],
  asked: { readonly list: ColumnList; readonly starts: number; readonly to: number } & {
    readonly firsts: readonly number[];
  },
): void {
  const { arena, kernels, poll } = tools;
  const { list, starts, to, firsts } = asked;
  const numbers = arena.i32.subarray(list.at / 4, list.at / 4 + list.count);
  const next = new Float64Array(list.count + 1);
  for (const columns of partitions) {
    numbers.forEach((j, k) => (next[k + 1]! += columnEntries(tools, columns, j).count));
  }
  for (let k = 0; k < list.count; k++) next[k + 1]! += next[k]!;
  arena.i32.set(next, starts / 4);
  partitions.forEach((columns, p) => {
    poll();
    withSpill(arena, { ...columns.spill, mode: 'read' }, ({ read }) =>
      numbers.forEach((j, k) => {
        const { at, count } = columnEntries(tools, columns, j);
        if (count === 0) return;
        const address = to + 8 * next[k]!;
        read({ at, address, bytes: 8 * count });
        kernels.sweep_move(count, firsts[p]!, address);
        next[k]! += count;
      }),
    );
  });
}
