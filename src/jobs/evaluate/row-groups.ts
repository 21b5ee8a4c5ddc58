// Hides the categories of a column from a model.
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import {
  selectCellView,
  toColumnRange,
  visitCells,
  type Grouping,
} from '../../models/core/holdout/row-groups.ts';

export type { Grouping };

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
