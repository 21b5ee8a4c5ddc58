// Dot products of a partition's columns with each other, for the filter of a schedule.
import type { Range } from '../../../base/ranges.ts';
import { locateColumn, type ColumnList, type Columns } from './column-file.ts';
import { addColumns, computeColumnDots, type ColumnContext } from './columns.ts';

export type ProductWork = {
  readonly columns: Columns;
  /** Address of the row index, or 0 if the rows are not to be read. */
  readonly directory: number;
  /** Address of a vector over the rows for temporary use: all zeros before and after each use. */
  readonly column: number;
  /** Its first element is overwritten. */
  readonly cell: Float64Array;
  /** Address of an i32 for each column: all zeros before and after each use. */
  readonly marks: number;
};

/** Writes the dot products of the column whose number is at `single` with the listed columns. */
export function multiplyColumn(
  ctx: ColumnContext,
  { columns, column, cell }: Pick<ProductWork, 'columns' | 'column' | 'cell'>,
  { single, list, out }: { single: number; list: ColumnList; out: number },
): void {
  const term = { list: { at: single, count: 1 }, a: cell.byteOffset, v: column };
  cell[0] = 1;
  addColumns(ctx, columns, term);
  computeColumnDots(ctx, columns, { list, v: column, out });
  // Subtracting the column again leaves exact zeros.
  cell[0] = -1;
  addColumns(ctx, columns, term);
}

/**
 * Writes the dot products of the columns at the positions `some` of a list with all of its columns. It takes the cheaper of
 * two ways: scanning all listed columns, or scanning the rows in which a column occurs. So a rare column costs only its own
 * few rows.
 */
export function computeColumnProducts(
  ctx: ColumnContext,
  work: ProductWork,
  { list, some, out }: { readonly list: ColumnList; readonly some: Range; readonly out: number },
): void {
  const [{ columns, directory, marks }, { count }] = [work, list];
  const readsRows = !columns.dense && directory !== 0;
  const locate = (k: number) => locateColumn(ctx, columns, ctx.arena.i32[list.at / 4 + k]!);
  let totalEntries = 0;
  for (let k = 0; k < count && readsRows; k++) totalEntries += locate(k).count;
  const rowLength = columns.nonzeros / Math.max(1, columns.rows);
  if (readsRows) ctx.kernels.phase_mark(count, list.at, marks, 1);
  for (let k = some.first; k < some.last; k++) {
    const to = out + (k - some.first) * count * 8;
    const entries = readsRows ? locate(k) : undefined;
    if (entries && entries.count * rowLength < totalEntries)
      ctx.kernels.phase_products(count, entries.count, entries.at, directory, marks, to);
    else multiplyColumn(ctx, work, { single: list.at + k * 4, list, out: to });
  }
  if (readsRows) ctx.kernels.phase_mark(count, list.at, marks, 0);
}
