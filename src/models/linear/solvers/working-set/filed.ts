// Column access for data that is spilled to a file. Some workers append a column-major copy to the file, and all
// workers read the columns that they need. For Gram matrices, a few whole partitions are loaded at a time.
import { rangeOf } from '../../../../base/ranges.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { openRowReader, type RowReader } from '../../../../engine/dataset/rows/blocks.ts';
import type { Context, Setup } from '../../../../engine/program/program.ts';
import { align } from '../../../../engine/memory/address.ts';
import {
  openRoom,
  partitionBytes,
  planColumns,
  roomBytes,
  unitBytes,
  writeTo,
  type Columns,
  type Room,
} from '../../shared/column-file.ts';
import { buildColumns, pieceBytes } from '../../shared/columns.ts';
import { byRowBytes } from '../../shared/gram.ts';

/** A worker's memory for columns in a file. */
export type Filed = {
  readonly reader: RowReader;
  readonly room: Room;
  /** Address of a row-major copy of a partition's entries. */
  readonly byRow: number;
  /** File offset of each of this host's partitions, in units of `unitBytes`. */
  readonly units: ReadonlyMap<number, number>;
};

type Sizes = Pick<Samples, 'rows' | 'columns' | 'nonzeros' | 'storage'>;

/** Limit of the memory for all partitions that are open at once. A single partition may exceed it. */
const openBytes = 2 ** 30;
/** Largest number of columns in one read; a working set never has more. */
const readMost = 1 << 16;
/** The number of rows in a leased block is a multiple of this, which dense columns require. */
const grain = 16;

/** Number of workers of a host that have memory for a whole partition. */
export function openersOf(
  data: Sizes,
  { partitions, hosts }: Pick<Setup<unknown>, 'partitions' | 'hosts'>,
): number {
  const workers = Math.min(partitions, ...hosts.map(({ first, last }) => last - first));
  const room = Math.floor(openBytes / (2 * partitionBytes(data, partitions)));
  return Math.max(1, Math.min(workers, room));
}

const columnsOf = ({ columns }: Sizes) => Math.min(columns, readMost);

/** Bytes that a worker needs to read a partition's columns in pieces. A single column may be longer than a piece. */
function pieceRoom({ rows, storage }: Sizes, partitions: number): number {
  const longest = (storage === 'csr' ? 8 : 4) * align(Math.ceil(rows / partitions), 4);
  return Math.max(pieceBytes, longest);
}

export const writtenBytes = (data: Sizes): number => partitionBytes(data, 1);

/** Total bytes that all workers need for spilled columns, including the per-column metadata. */
export function filedBytes(
  data: Sizes,
  setup: Pick<Setup<unknown>, 'partitions' | 'hosts' | 'workers'>,
): number {
  const { partitions, workers } = setup;
  const { storage, columns, rows } = data;
  const openers = openersOf(data, setup);
  const whole = partitionBytes(data, partitions);
  const room = (bytes: number) => roomBytes({ columns: columnsOf(data), bytes }, columns);
  const piece = Math.min(whole, pieceRoom(data, partitions));
  const isSparse = storage === 'csr';
  const byRow = isSparse ? byRowBytes({ rows: rows / partitions, entries: whole }) : 0;
  const known = isSparse ? 12 * columns * partitions : 0;
  return openers * (room(whole) + byRow) + (workers - openers) * room(piece) + known;
}

export function openFiled(ctx: Context<unknown>, data: Samples, worker: number): Filed | undefined {
  if (data.spill === undefined) return undefined;
  const { partitions, hosts } = ctx;
  const { units, bytes } = planColumns(ctx, data, partitions);
  const { first = 0 } = hosts.find((host) => host.first <= worker && worker < host.last) ?? {};
  const isOpener = worker - first < openersOf(data, ctx);
  const piece = Math.min(bytes, pieceRoom(data, partitions));
  const room = { columns: columnsOf(data), bytes: isOpener ? bytes : piece };
  const rows = Math.ceil(data.rows / partitions);
  const isNeeded = isOpener && data.storage === 'csr';
  return {
    reader: openRowReader(ctx, data, { directory: 0, grain }),
    room: openRoom(ctx, room, data.columns),
    byRow: isNeeded ? ctx.arena.allocate(byRowBytes({ rows, entries: bytes })) : 0,
    units,
  };
}

/** Yields the rows of a range in chunks, as they are read from the file. */
export function* leasedChunks(
  ctx: Pick<Context<unknown>, 'poll'>,
  { blocks }: RowReader,
  range: { readonly first: number; readonly last: number },
): Generator<readonly [count: number, first: number, directory: number]> {
  const source = blocks(range);
  for (let i = 0; i < source.count; i++) {
    ctx.poll();
    const { first, last, directory } = source.lease(i);
    yield [last - first, first - range.first, directory];
    source.release(i);
  }
}

/** Builds the columns of partition p, and writes them into the file. */
export function writePartition(
  ctx: Pick<Context<unknown>, 'arena' | 'kernels' | 'scratch' | 'poll' | 'partitions'>,
  data: Samples,
  { reader, room, units }: Filed,
  p: number,
): { readonly columns: Columns; readonly unit: number } {
  const range = rangeOf(data.rows, ctx.partitions, p);
  const columns = buildColumns(ctx, data, {
    rows: range.last - range.first,
    chunks: { [Symbol.iterator]: () => leasedChunks(ctx, reader, range) },
    entriesAt: () => room.entries,
  });
  const unit = units.get(p)!;
  const bytes = columns.dense ? 4 * columns.length * columns.columns : 8 * columns.nonzeros;
  writeTo(ctx, data.spill!, { at: unit * unitBytes, address: room.entries, bytes });
  return { columns, unit };
}
