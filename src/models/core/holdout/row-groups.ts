// Groups rows by category.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { CategoryColumn, CodeColumn } from '../../../engine/dataset/schema.ts';
import type { Arena } from '../../../engine/memory/arena.ts';

/** A column whose categories group the rows. */
export type Grouping = CategoryColumn | CodeColumn;

/** A range of `width` columns that starts at column `start`. */
type Columns = { readonly start: number; readonly width: number };

/** The columns of a grouping: one with the codes, or one for each category. */
export type CategoryRange = Columns & { readonly isCode: boolean };

export function toColumnRange(column: Grouping): CategoryRange {
  const isCode = column.kind === 'code';
  return { start: column.to, width: isCode ? 1 : column.categories.length, isCode };
}

/** The view of the arena that has the cell type of `data`. */
export const selectCellView = (
  { f32, u8 }: Arena,
  { storage }: Samples,
): Float32Array | Uint8Array => (storage === 'u8' ? u8 : f32);

/**
 * Visits the cells of a range of columns, numbered from 0 within the range. `index`: the cell's index in `selectCellView`. In
 * sparse rows, only stored cells are visited.
 */
export function visitCells(
  { i32 }: Arena,
  data: Samples,
  { start, width }: Columns,
  visit: (row: number, column: number, index: number) => void,
): void {
  let row = 0;
  for (const block of data.blocks) {
    const [starts, index] = [block.rowStart >>> 2, block.index >>> 2];
    for (let i = 0; i < block.rows; i++, row++) {
      if (data.storage === 'csr') {
        const end = i32[starts + i + 1]!;
        for (let entry = i32[starts + i]!; entry < end; entry++) {
          const column = i32[index + entry]! - start;
          if (column < 0 || column >= width) continue;
          visit(row, column, block.value / 4 + entry);
        }
        continue;
      }
      const first = (data.storage === 'u8' ? block.x : block.x / 4) + i * data.stride + start;
      for (let column = 0; column < width; column++) visit(row, column, first + column);
    }
  }
}

/** The category of each row on this host. A row without a category gets a unique negative number. */
export function readCategoryRange(arena: Arena, data: Samples, range: CategoryRange): Int32Array {
  const categories = new Int32Array(data.rows).map((_, row) => -1 - row);
  const cells = selectCellView(arena, data);
  visitCells(arena, data, range, (row, category, index) => {
    const value = cells[index]!;
    if (range.isCode && !Number.isNaN(value)) categories[row] = value;
    if (!range.isCode && value > 0) categories[row] = category;
  });
  return categories;
}

export const readCategories = (arena: Arena, data: Samples, column: Grouping): Int32Array =>
  readCategoryRange(arena, data, toColumnRange(column));
