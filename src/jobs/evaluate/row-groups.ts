// Groups rows by category.
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { CategoryColumn, CodeColumn } from '../../engine/dataset/schema.ts';
import type { Arena } from '../../engine/memory/arena.ts';

/** A column whose categories group the rows. */
export type Grouping = CategoryColumn | CodeColumn;

/** A range of `width` columns that starts at column `start`. */
type Columns = { readonly start: number; readonly width: number };

const toColumnRange = (column: Grouping): Columns => {
  return { start: column.to, width: column.kind === 'code' ? 1 : column.categories.length };
};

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
export function readCategories(arena: Arena, data: Samples, column: Grouping): Int32Array {
  const categories = new Int32Array(data.rows).map((_, row) => -1 - row);
  const cells = selectCellView(arena, data);
  visitCells(arena, data, toColumnRange(column), (row, category, index) => {
    const value = cells[index]!;
    if (column.kind === 'code' && !Number.isNaN(value)) categories[row] = value;
    if (column.kind === 'category' && value > 0) categories[row] = category;
  });
  return categories;
}

/** Converts u8 rows to f32, which can hold NaN for missing cells. */
function asFloats(arena: Arena, data: Samples): Samples {
  const { stride, scale } = data;
  const blocks = data.blocks.map((block) => {
    const count = block.rows * stride;
    const x = arena.allocate(count * 4 + 16);
    for (let i = 0; i < count; i++) arena.f32[x / 4 + i] = arena.u8[block.x + i]! * scale;
    return { ...block, x };
  });
  return { ...data, blocks, storage: 'f32', scale: 1 };
}

/** Marks the column's category as unknown in all rows, as a saved model would read a new one. Changes `data`. */
export function maskCategories(arena: Arena, data: Samples, column: Grouping): Samples {
  const isCode = column.kind === 'code';
  const rows = isCode && data.storage === 'u8' ? asFloats(arena, data) : data;
  const unknown = isCode ? NaN : 0;
  const cells = selectCellView(arena, rows);
  visitCells(arena, rows, toColumnRange(column), (_row, _category, index) => {
    cells[index] = unknown;
  });
  return rows;
}
