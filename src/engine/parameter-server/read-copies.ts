// Snapshots: the copy of the tables that one push reads. It is taken under the read lock, so that it contains either
// all incs of a clock or none. In a lock-step run nothing is folded while pushes run, so whole tables are read in place
// and only declared rows are gathered.
import { SystemError } from '../../base/errors.ts';
import { align } from '../memory/address.ts';
import type { Arena } from '../memory/arena.ts';
import type { Kernels } from '../memory/signatures.ts';
import { locateRows } from './row-cache.ts';
import { locateSparseRow } from './sparse-rows.ts';
import { directoryBytes } from './table.ts';
import type { TablePlan } from './types.ts';

/** Declared rows: `count` row numbers (i32) at address `at`. */
export type DeclaredRows = { readonly at: number; readonly count: number };

type ReadCopies = {
  /**
   * Copies the rows of `table` that the push may read, and returns the address for its view.
   * @throws ERR_PROGRAM when `rows` names a row that the table does not have
   */
  take(table: TablePlan, rows: DeclaredRows | undefined): number;
};

export type BufferAllocator = (bytes: number) => number;

/** A private buffer that every push reuses. It at least doubles when a push needs more. */
export function createReusableBuffer(arena: Arena): BufferAllocator {
  let at = 0;
  let size = 0;
  return (bytes) => {
    if (bytes > size) {
      size = Math.max(bytes, 2 * size, 4096);
      at = arena.allocate(size);
    }
    return at;
  };
}

/** @throws ERR_PROGRAM when `rows` names a row that the table does not have */
export function checkRows(
  arena: Arena,
  table: TablePlan,
  { at, count }: DeclaredRows,
  caller: string,
): void {
  for (let i = 0; i < count; i++) {
    const row = arena.i32[at / 4 + i] ?? -1;
    if (row >= 0 && row < table.rows) continue;
    const rule = `table "${table.name}" has rows 0 to ${table.rows - 1}`;
    throw new SystemError('ERR_PROGRAM', `${rule}, ${caller}() declares ${row}`);
  }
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

/** With `inPlace`, whole tables are read without a copy, except `sorted` ones. `createAllocator` allocates a table's copies. */
export function createReadCopies(
  arena: Arena,
  kernels: Kernels,
  inPlace: boolean,
  createAllocator: (table: TablePlan) => BufferAllocator = () => createReusableBuffer(arena),
): ReadCopies {
  const pools: BufferAllocator[] = [];
  const locations = createReusableBuffer(arena);
  return {
    take(table, rows) {
      if (table.access === 'owned' || table.access === 'none') return table.at;
      if (rows === undefined && inPlace && table.order === 'column') return table.at;
      const allocate = (pools[table.id] ??= createAllocator(table));
      if (rows !== undefined) checkRows(arena, table, rows, 'reads');
      if (table.layout === 'sparse') return takeSparse(arena, kernels, allocate, table, rows);
      if (rows === undefined) {
        const bytes = table.rows * table.rowBytes;
        const copy = allocate(bytes);
        arena.copy(copy, table.at, bytes);
        return copy;
      }
      const copy = allocate(rows.count * table.rowBytes);
      if (table.cache === undefined) {
        kernels.rows_gather(rows.count, table.rowBytes, rows.at, table.at, copy);
      } else {
        const positions = locations(rows.count * 4);
        locateRows(arena, table.cache, rows, positions);
        kernels.rows_gather(rows.count, table.rowBytes, positions, table.cache.base, copy);
      }
      return copy;
    },
  };
}
