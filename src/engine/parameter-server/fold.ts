// Folding: A ← A + Δ, the function F of the Petuum paper. Applies the records of a delta log to the tables. Each call
// covers only a share of every table's rows, so that several workers can fold one log without conflicts.
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { splitRange } from '../../base/ranges.ts';
import { entries_add, rows_add } from '../memory/bindings/wire/rows.ts';
import { listRecordRows, recordKind, type DeltaLog, type DeltaRecord } from './delta-log.ts';
import { hasOptimizer } from './optimizers.ts';
import { reduceRecord } from './reduce.ts';
import { isOneChunk, selectRows, subtractRange, type RowChunk } from './row-lists.ts';
import { mergeSparseRow } from './sparse-rows.ts';
import type { TablePlan, FoldContext, RowRange } from './types.ts';

/** One of `sliceCount` even slices of a table's rows. */
type Share = { readonly index: number; readonly sliceCount: number };

export const wholeTable: Share = { index: 0, sliceCount: 1 };

/** The error of an update that made `row` infinite or NaN. */
export function notFiniteError(table: TablePlan, row: number, clock: number): SystemError {
  const what = `table "${table.name}", row ${row}, clock ${clock}: the update is not finite`;
  const remedy = 'training diverged: reduce the step size';
  return new SystemError('ERR_NOT_FINITE', `${what}; ${remedy}`);
}

function foldRange(
  ctx: FoldContext,
  table: TablePlan,
  record: DeltaRecord,
  rows: RowRange,
): number {
  const from = Math.max(record.first, rows.first);
  const to = Math.min(record.first + record.count, rows.last);
  if (from >= to) return -1;
  const words = ((to - from) * table.rowBytes) / 4;
  const source = record.values + (from - record.first) * table.rowBytes;
  const target = table.at + from * table.rowBytes;
  if (table.type === 'i32') {
    ctx.kernels.i32_add(words, source, target);
    return -1;
  }
  const badRow = ctx.kernels.f32_add_checked(words, source, target);
  return badRow < 0 ? -1 : from + Math.floor((badRow * 4) / table.rowBytes);
}

/** Adds `count` values to consecutive cells of one row. Returns −1, or 0 if a sum is not finite. */
export const addSpan = (
  kernels: FoldContext['kernels'],
  { type }: TablePlan,
  { count, values, target }: Readonly<Record<'count' | 'values' | 'target', number>>,
): number =>
  rows_add(kernels, {
    isFloat: Number(type === 'f32'),
    count: 1,
    columns: count,
    rowBytes: 0,
    valueBytes: 0,
    picks: 0,
    rows: 0,
    values,
    base: target,
  });

/** Folds a record that changes a single row: entries, or a span. */
export function foldRow(ctx: FoldContext, table: TablePlan, record: DeltaRecord): number {
  const { arena, kernels } = ctx;
  const { kind, first, count, keys, values } = record;
  if (table.layout === 'sparse') return mergeSparseRow(ctx, table, record);
  const target = table.at + first * table.rowBytes;
  const isFloat = table.type === 'f32' ? 1 : 0;
  const badRow =
    kind === recordKind.entries
      ? entries_add(kernels, {
          isFloat,
          set: 0,
          count: 1,
          rowBytes: table.rowBytes,
          rows: 0,
          counts: keys - 4,
          columns: keys,
          values,
          base: target,
        })
      : addSpan(kernels, table, { count, values, target: target + 4 * (arena.i32[keys / 4] ?? 0) });
  return badRow < 0 ? -1 : first;
}

/** Adds a chunk of the delta rows at `values`. Returns −1, or a row that is not finite. */
export function addChunk(
  ctx: FoldContext,
  table: TablePlan,
  chunk: RowChunk,
  values: number,
): number {
  const { rowBytes, at, type } = table;
  const { count, rows, picks, offset } = chunk;
  ctx.kernels.rows_preload(count, rowBytes, rows, at);
  const bad = rows_add(ctx.kernels, {
    isFloat: Number(type === 'f32'),
    count,
    columns: rowBytes / 4,
    rowBytes,
    valueBytes: rowBytes,
    picks,
    rows,
    values: values + offset * rowBytes,
    base: at,
  });
  return bad < 0 ? -1 : ctx.arena.i32[rows / 4 + bad]!;
}

function addRecord(
  ctx: FoldContext,
  table: TablePlan,
  record: DeltaRecord,
  rows: RowRange,
): number {
  switch (record.kind) {
    case recordKind.range:
      return foldRange(ctx, table, record, rows);
    case recordKind.rows: {
      const { count, keys, values } = record;
      if (isOneChunk(count, table.rowBytes)) {
        const add = table.type === 'i32' ? ctx.kernels.i32_rows_add : ctx.kernels.f32_rows_add;
        return add(count, table.rowBytes, keys, values, table.at, rows.first, rows.last);
      }
      const scope = { range: rows, rowBytes: table.rowBytes };
      for (const chunk of selectRows(ctx, listRecordRows(record), scope)) {
        const badRow = addChunk(ctx, table, chunk, values);
        if (badRow >= 0) return badRow;
      }
      return -1;
    }
    default: {
      const { kind, first } = record;
      assert(kind === recordKind.entries || kind === recordKind.span, 'a known kind of record');
      const isInRange = first >= rows.first && first < rows.last;
      return isInRange ? foldRow(ctx, table, record) : -1;
    }
  }
}

/** Folds a record into a table with a reducer: owned rows are reduced, copies of other hosts' rows get the plain sum. */
function foldReduced(
  ctx: FoldContext,
  table: TablePlan,
  record: DeltaRecord,
  scope: { readonly within: RowRange; readonly clock: number },
): number {
  const copies = hasOptimizer(table) ? [] : subtractRange(scope.within, table.reducer!.own);
  for (const rows of copies) {
    const badRow = addRecord(ctx, table, record, rows);
    if (badRow >= 0) return badRow;
  }
  return reduceRecord(ctx, table, record, scope);
}

/** Folds the rows of a record that lie `within`. @throws ERR_NOT_FINITE naming table, row and clock */
export function foldRecord(
  ctx: FoldContext,
  table: TablePlan,
  record: DeltaRecord,
  scope: { readonly within: RowRange; readonly clock: number },
): void {
  const badRow = table.reducer
    ? foldReduced(ctx, table, record, scope)
    : addRecord(ctx, table, record, scope.within);
  if (badRow >= 0) throw notFiniteError(table, badRow, scope.clock);
}

/**
 * Folds the records of `log` in order, restricted to the rows that `selectRows` returns for each table.
 * @throws ERR_NOT_FINITE naming table, row and clock.
 */
export function foldRows(
  ctx: FoldContext,
  tables: readonly TablePlan[],
  log: DeltaLog,
  scope: { readonly selectRows: (table: TablePlan) => readonly RowRange[]; readonly clock: number },
): void {
  for (const record of log.records(tables)) {
    const table = tables[record.table];
    assert(table !== undefined, 'a delta names a table of the run');
    for (const within of scope.selectRows(table))
      foldRecord(ctx, table, record, { within, clock: scope.clock });
  }
}

/** Zeroes `share` of each table with reducer `replace`, before a clock's deltas are added. Returns the zeroed rows. */
export function clearReplacedTables(
  { arena }: FoldContext,
  tables: readonly TablePlan[],
  share: Share,
): readonly { readonly table: number; readonly rows: RowRange }[] {
  return tables.flatMap((table) => {
    const rows = splitRange(table.rows, share.sliceCount, share.index);
    if (!table.replaces || rows.first === rows.last) return [];
    const { at, rowBytes } = table;
    arena.wipe(at + rows.first * rowBytes, (rows.last - rows.first) * rowBytes);
    return [{ table: table.id, rows }];
  });
}

/** Folds `share` of every table's rows, in the order of `log`. @throws ERR_NOT_FINITE naming table, row and clock */
export function foldLog(
  ctx: FoldContext,
  tables: readonly TablePlan[],
  log: DeltaLog,
  scope: { readonly share: Share; readonly clock: number },
): void {
  const selectShare = (table: TablePlan) => [
    splitRange(table.rows, scope.share.sliceCount, scope.share.index),
  ];
  foldRows(ctx, tables, log, { selectRows: selectShare, clock: scope.clock });
}
