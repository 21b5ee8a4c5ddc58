// Sparse rows of a table: reads a row, and folds a delta into it. A row that outgrows its capacity moves to a block
// twice as large. Old blocks are never reused; together they waste at most twice the row's size.
import { SystemError } from '../../base/errors.ts';
import { assert } from '../../base/assert.ts';
import type { Arena } from '../memory/arena.ts';
import { sparse_row_merge } from '../memory/bindings/linalg/sparse-row.ts';
import type { DeltaRecord } from './delta-log.ts';
import { directoryBytes } from './table.ts';
import type { TablePlan, FoldContext } from './types.ts';

/** Size of a row, and the byte offsets of its columns and values. */
type SparseRow = {
  readonly count: number;
  readonly capacity: number;
  readonly columns: number;
  readonly values: number;
};

export function locateSparseRow(arena: Arena, table: TablePlan, row: number): SparseRow {
  assert(row >= 0 && row < table.rows, 'a row of the table');
  const index = (table.at + row * directoryBytes) / 4;
  const [addressUnits = 0, count = 0, capacity = 0] = arena.i32.subarray(index, index + 3);
  const columns = (addressUnits >>> 0) * 16;
  return { count, capacity, columns, values: columns + capacity * 4 };
}

export type Entries = { columns: Int32Array; values: Float32Array | Int32Array };

/** Sorts entries by value, the largest first, equal ones by column. Sorted entries are returned as they are. */
export function rankEntries(entries: Entries): Entries {
  const { columns, values } = entries;
  const compare = (a: number, b: number) =>
    (values[b] ?? 0) - (values[a] ?? 0) || (columns[a] ?? 0) - (columns[b] ?? 0);
  if (columns.every((_, i) => i === 0 || compare(i - 1, i) < 0)) return entries;
  const order = Int32Array.from(columns, (_, i) => i).sort(compare);
  const pick = (from: Float32Array | Int32Array) => from.map((_, i) => from[order[i] ?? 0] ?? 0);
  return { columns: pick(columns) as Int32Array, values: pick(values) };
}

/** Adds a sparse delta to its row. Returns −1 on success, or the row's number if a sum is not finite. */
export function mergeSparseRow(ctx: FoldContext, table: TablePlan, record: DeltaRecord): number {
  const { arena, kernels } = ctx;
  const row = locateSparseRow(arena, table, record.first);
  const maxEntries = row.count + record.count;
  if (maxEntries * 8 > ctx.scratchBytes) {
    const rule = `a sparse row holds at most ${Math.floor(ctx.scratchBytes / 8)} entries`;
    throw new SystemError('ERR_LIMIT', `table "${table.name}", row ${record.first}: ${rule}`);
  }
  const outValues = ctx.scratch + maxEntries * 4;
  const isFloat = table.type === 'f32' ? 1 : 0;
  const count = sparse_row_merge(kernels, {
    isFloat,
    na: row.count,
    aColumns: row.columns,
    aValues: row.values,
    nb: record.count,
    bColumns: record.keys,
    bValues: record.values,
    outColumns: ctx.scratch,
    outValues,
  });
  if (isFloat === 1 && kernels.f32_finite(count, outValues) >= 0) return record.first;
  let { capacity, columns } = row;
  if (count > capacity) {
    capacity = 4;
    while (capacity < count) capacity *= 2;
    columns = arena.allocate(capacity * 8);
  }
  arena.copy(columns, ctx.scratch, count * 4);
  arena.copy(columns + capacity * 4, outValues, count * 4);
  arena.i32.set([columns / 16, count, capacity], (table.at + record.first * directoryBytes) / 4);
  return -1;
}
