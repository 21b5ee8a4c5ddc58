// Snapshots: the copy of the tables that one push reads. It is taken under the read lock, so that it contains either
// all incs of a push or none. If nothing can be folded while a push runs, whole tables are read in place
// and only declared rows are gathered.
import { SystemError } from '../../base/errors.ts';
import { align } from '../memory/address.ts';
import { createReusableBuffer, type Arena, type BufferAllocator } from '../memory/arena.ts';
import type { Kernels } from '../memory/signatures.ts';
import { intersectRanges, isOneChunk, selectRows, subtractRange } from './row-lists.ts';
import { locateSlots } from './row-cache.ts';
import { locateSparseRow } from './sparse-rows.ts';
import { directoryBytes } from './table.ts';
import type { DeclaredRows, FoldContext, KernelAccess, RowRange, TablePlan } from './types.ts';

/** The rows that a push reads of a table, and the address for its view. */
type Snapshot = {
  readonly at: number;
  /** Copies those within `range`. Absent if there is nothing left to copy. */
  readonly copy?: (range: RowRange) => void;
};

/** @throws ERR_PROGRAM when `rows` names a row that the table does not have */
export function checkRows(
  { arena, kernels }: KernelAccess,
  table: TablePlan,
  { at, count }: DeclaredRows,
  caller: string,
): void {
  const invalid = kernels.rows_outside(count, 0, table.rows, at);
  if (invalid < 0) return;
  const rule = `table "${table.name}" has rows 0 to ${table.rows - 1}`;
  throw new SystemError(
    'ERR_PROGRAM',
    `${rule}, ${caller}() ${caller === 'locate' ? 'names' : 'declares'} ${arena.i32[at / 4 + invalid]}`,
  );
}

function takeSparse(
  arena: Arena,
  kernels: Kernels,
  allocate: BufferAllocator,
  table: TablePlan,
  rows?: DeclaredRows,
) {
  const count = rows?.count ?? table.rows;
  const isFloat = table.type === 'f32' ? 1 : 0;
  const rowId = (i: number) => (rows === undefined ? i : (arena.i32[rows.at / 4 + i] ?? 0));
  let bytes = count * directoryBytes;
  for (let i = 0; i < count; i++) {
    bytes += align(locateSparseRow(arena, table, rowId(i)).count * 8 + 16, 16);
  }
  const directory = allocate(bytes);
  let free = directory + count * directoryBytes;
  for (let i = 0; i < count; i++) {
    const row = locateSparseRow(arena, table, rowId(i));
    const entry = [free / 16, row.count, row.count, 0];
    arena.i32.set(entry, (directory + i * directoryBytes) / 4);
    arena.copy(free, row.columns, row.count * 4);
    arena.copy(free + row.count * 4, row.values, row.count * 4);
    if (table.order === 'value') {
      kernels.entries_rank(isFloat, row.count, free, free + row.count * 4);
    }
    free += align(row.count * 8 + 16, 16);
  }
  return directory;
}

function gatherRows(ctx: FoldContext, table: TablePlan, declared: DeclaredRows, out: number) {
  const { kernels } = ctx;
  const { rowBytes, cache } = table;
  const listed = { list: declared.at, first: 0, count: declared.count };
  const gather = (range: RowRange, slots?: TablePlan['cache']) => {
    const { at } = slots ?? table;
    for (const { count, rows, picks, offset } of selectRows(ctx, listed, { range, rowBytes })) {
      if (slots) locateSlots(kernels, slots, { at: rows, count }, rows);
      kernels.rows_preload(count, rowBytes, rows, at);
      kernels.rows_copy(count, rowBytes, rows, picks, at, out + offset * rowBytes);
    }
  };
  return (range: RowRange): void => {
    if (!cache && range.last - range.first === table.rows && isOneChunk(declared.count, rowBytes)) {
      kernels.rows_gather(declared.count, rowBytes, declared.at, table.at, out);
      return;
    }
    gather(intersectRanges(range, cache?.own ?? range));
    if (cache) for (const remote of subtractRange(range, cache.own)) gather(remote, cache);
  };
}

/**
 * Returns a function that begins a snapshot of checked rows; a sparse table is copied at once. With `inPlace`, whole tables are
 * read without a copy, except `sorted` ones. `createAllocator` allocates a table's copies.
 */
export function createSnapshots(
  ctx: FoldContext,
  inPlace: boolean,
  createAllocator: (table: TablePlan) => BufferAllocator = () => createReusableBuffer(ctx.arena),
) {
  const { arena, kernels } = ctx;
  const pools: BufferAllocator[] = [];
  return (table: TablePlan, rows: DeclaredRows | undefined): Snapshot => {
    const { access, rowBytes } = table;
    if (access !== 'rows' && access !== 'snapshot') return { at: table.at };
    if (rows === undefined && inPlace && table.order === 'column') return { at: table.at };
    const allocate = (pools[table.id] ??= createAllocator(table));
    if (table.layout === 'sparse') return { at: takeSparse(arena, kernels, allocate, table, rows) };
    const at = allocate((rows?.count ?? table.rows) * rowBytes);
    if (rows !== undefined) return { at, copy: gatherRows(ctx, table, rows, at) };
    const copy = ({ first, last }: RowRange) =>
      arena.copy(at + first * rowBytes, table.at + first * rowBytes, (last - first) * rowBytes);
    return { at, copy };
  };
}
