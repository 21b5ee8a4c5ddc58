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
  const { columns, values } = resizeRow(arena, table, record.first, count);
  arena.copy(columns, ctx.scratch, count * 4);
  arena.copy(values, outValues, count * 4);
  return -1;
}

/** Gives a row `count` entries, which the caller then writes. */
function resizeRow(arena: Arena, table: TablePlan, row: number, count: number): SparseRow {
  let { capacity, columns } = locateSparseRow(arena, table, row);
  if (count > capacity) {
    capacity = 4;
    while (capacity < count) capacity *= 2;
    columns = arena.allocate(capacity * 8);
  }
  arena.i32.set([columns / 16, count, capacity], (table.at + row * directoryBytes) / 4);
  return { count, capacity, columns, values: columns + capacity * 4 };
}

/** The bytes of a table for a checkpoint: each row's count, columns and values. */
export function packSparseTable(arena: Arena, table: TablePlan): Uint8Array {
  const rows = Array.from({ length: table.rows }, (_, row) => locateSparseRow(arena, table, row));
  const words = new Int32Array(rows.reduce((sum, { count }) => sum + 1 + 2 * count, 0));
  let next = 0;
  for (const { count, columns, values } of rows) {
    words[next] = count;
    words.set(arena.i32.subarray(columns / 4, columns / 4 + count), next + 1);
    words.set(arena.i32.subarray(values / 4, values / 4 + count), next + 1 + count);
    next += 1 + 2 * count;
  }
  return new Uint8Array(words.buffer);
}

export function unpackSparseTable(arena: Arena, table: TablePlan, bytes: Uint8Array): void {
  const words = new Int32Array(new Uint8Array(bytes).buffer);
  for (let row = 0, next = 0; row < table.rows; row++) {
    const { count, columns, values } = resizeRow(arena, table, row, words[next++]!);
    arena.i32.set(words.subarray(next, (next += count)), columns / 4);
    arena.i32.set(words.subarray(next, (next += count)), values / 4);
  }
}
