// A partition of a coordinate method: its share of every vector, stored as the lasso stores its columns, and X · values.
//
//   variables are columns   a range of the rows; `scores` has x_i·w for each
//   variables are rows      a range of the columns, transposed; `scores` has the weight Σ value_i x_ij of each
import { splitRange, type Range } from '../../../base/ranges.ts';
import { lowerBound, upTo } from '../../../base/lists.ts';
import { countCells, type Samples } from '../../../engine/dataset/dataset.ts';
import { sampleRows } from '../../../engine/dataset/rows/samples.ts';
import { align } from '../../../engine/memory/address.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import { viewArray, type ArrayType } from '../../../engine/memory/arrays.ts';
import type { Setup } from '../../../engine/program/program.ts';
import { buildRowIndex } from '../../core/parallel/rows.ts';
import { locateColumn, type Columns } from '../../linear/shared/column-file.ts';
import type { ProductWork } from '../../linear/shared/column-products.ts';
import {
  buildColumns,
  chunkRowIndex,
  computeColumnMoments,
  type ColumnContext,
} from '../../linear/shared/columns.ts';
import type { AnyCoordinates } from './types.ts';
import { countWeights } from './variables.ts';

export type Part = Pick<ProductWork, 'columns' | 'directory' | 'column'> & {
  readonly range: Range;
  readonly scores: Float64Array;
  /** Absent if the variables are rows. */
  readonly labels?: Readonly<Record<'y' | 'residuals', Float64Array>>;
  /** The entries of all vectors as two arrays. Made when a program first asks for them. */
  entries?: { readonly indices: Int32Array; readonly values: Float32Array };
};

/** A range of the columns is worth a call of `push` if it has this many entries of an average row. */
const minRowEntries = 64;

/** The rows or columns of each partition. Those without any take no part. */
export function listRanges(method: AnyCoordinates, setup: Setup<unknown>): readonly Range[] {
  const [data, { partitions }] = [setup.data as Samples, setup];
  if (method.variables !== 'rows')
    return upTo(partitions).map((partition) => splitRange(data.rows, partitions, partition));
  const useful = Math.floor(countCells(data) / data.rows / minRowEntries);
  const count = Math.max(1, Math.min(partitions, useful));
  const ranges: Range[] = upTo(partitions).map(() => ({ first: 0, last: 0 }));
  for (const slice of upTo(count)) {
    const { first } = splitRange(partitions, count, slice);
    ranges[first] = splitRange(countWeights(method, data), count, slice);
  }
  return ranges;
}

/** A zeroed array, with the padding that the kernels of dense columns read. */
export const allocatePadded = <T extends ArrayType>(
  { arena }: ColumnContext,
  type: T,
  length: number,
) => {
  const bytes = align(length, 4) * (type === 'f64' ? 8 : 4) + 16;
  return viewArray(arena, type, { at: allocateCleared(arena, bytes), length });
};

/** Fills the room that `loadRows` has left after the columns. An empty sparse column with the last number is stored last. */
function appendOnes({ arena: { i32, f32 } }: ColumnContext, columns: Columns): Columns {
  const { dense, rows, length, nonzeros, addresses } = columns;
  if (dense) {
    const first = addresses.x / 4 + columns.columns * length;
    f32.fill(1, first, first + rows).fill(0, first + rows, first + length);
    return { ...columns, columns: columns.columns + 1, nonzeros: nonzeros + rows };
  }
  for (let row = 0, word = addresses.entries / 4 + 2 * nonzeros; row < rows; row++, word += 2) {
    i32[word] = row;
    f32[word + 1] = 1;
  }
  i32[addresses.starts / 4 + columns.columns] = nonzeros + rows;
  return { ...columns, nonzeros: nonzeros + rows };
}

function loadRows(ctx: ColumnContext, data: Samples, range: Range, hasOnes: boolean) {
  const index = buildRowIndex(ctx, data, range);
  const shape = hasOnes && data.storage === 'csr' ? { ...data, columns: data.columns + 1 } : data;
  const columns = buildColumns(ctx, shape, {
    rows: index.count,
    chunks: chunkRowIndex(ctx, data, index),
    allocateEntries: (bytes) => ctx.arena.allocate(bytes + (hasOnes ? 8 * index.count + 16 : 0)),
  });
  const [y, residuals] = upTo(2).map(() => allocatePadded(ctx, 'f64', index.count));
  for (const row of sampleRows(ctx.arena, data, range)) y![row.number - range.first] = row.y;
  const labels = { y: y!, residuals: residuals! };
  return { columns: hasOnes ? appendOnes(ctx, columns) : columns, directory: index.at, labels };
}

/** Writes the sum of each column to `at`, and then its number of entries. */
export function measureColumns(ctx: ColumnContext, columns: Columns, at: number): void {
  computeColumnMoments(ctx, columns, { sums: at, squares: 0 });
  const counts = at / 8 + columns.columns;
  for (let j = 0; j < columns.columns; j++)
    ctx.arena.f64[counts + j] = columns.dense ? columns.rows : locateColumn(ctx, columns, j).count;
}

export function centreColumns(ctx: ColumnContext, columns: Columns, centres: Float64Array): void {
  const [{ dense, rows, length, addresses }, { f32 }] = [columns, ctx.arena];
  centres.forEach((centre, j) => {
    if (centre === 0) return;
    ctx.poll();
    const first = dense ? addresses.x / 4 + j * length : locateColumn(ctx, columns, j).at / 4 + 1;
    for (let i = 0; i < rows; i++) f32[first + (dense ? i : 2 * i)]! -= centre;
  });
}

/** Calls `visit` for the nonzero values in a range of the columns, row by row. Column `data.columns` is all ones. */
function visitEntries(
  { arena, poll }: ColumnContext,
  data: Samples,
  { first, last }: Range,
  visit: (row: number, column: number, value: number) => void,
): void {
  const { storage, columns, stride, scale } = data;
  const cells = storage === 'u8' ? arena.u8 : arena.f32;
  let row = 0;
  for (const { rows, x, rowStart, index, value } of data.blocks) {
    poll();
    for (let i = 0; i < rows; i++, row++) {
      if (storage === 'csr') {
        const [from, to] = [arena.i32[rowStart / 4 + i]!, arena.i32[rowStart / 4 + i + 1]!];
        const indices = arena.i32.subarray(index / 4 + from, index / 4 + to);
        for (let k = lowerBound(indices, first); k < indices.length && indices[k]! < last; k++)
          visit(row, indices[k]!, cells[value / 4 + from + k]! * scale);
      } else {
        const start = x / cells.BYTES_PER_ELEMENT + i * stride;
        for (let j = first; j < Math.min(last, columns); j++)
          if (cells[start + j] !== 0) visit(row, j, cells[start + j]! * scale);
      }
      if (last > columns) visit(row, columns, 1);
    }
  }
}

/** A range of the columns, in which each row is a sparse vector. */
function loadTransposed(ctx: ColumnContext, data: Samples, range: Range) {
  const { arena } = ctx;
  const starts = allocatePadded(ctx, 'i32', data.rows + 1);
  visitEntries(ctx, data, range, (row) => (starts[row + 1]! += 1));
  for (let row = 0; row < data.rows; row++) starts[row + 1]! += starts[row]!;
  const nonzeros = starts[data.rows]!;
  const entries = arena.allocate(8 * nonzeros + 16);
  let word = entries / 4;
  visitEntries(ctx, data, range, (_, column, value) => {
    arena.i32[word++] = column - range.first;
    arena.f32[word++] = value;
  });
  // The vectors keep their order, so `place` and `order` are both 0, 1, 2, …
  const place = allocatePadded(ctx, 'i32', 2 * data.rows);
  place.forEach((_, i) => (place[i] = i % data.rows));
  const addresses = { place: place.byteOffset, starts: starts.byteOffset, entries, x: 0 };
  const length = range.last - range.first;
  const columns = { rows: length, columns: data.rows, nonzeros, dense: false, length, addresses };
  return { columns, directory: 0 };
}

export function loadPart(
  ctx: ColumnContext,
  method: AnyCoordinates,
  { data, range }: { readonly data: Samples; readonly range: Range },
): Part {
  const allocate = () => allocatePadded(ctx, 'f64', range.last - range.first);
  const loaded =
    method.variables === 'rows'
      ? loadTransposed(ctx, data, range)
      : loadRows(ctx, data, range, method.intercept === true);
  return { ...loaded, range, scores: allocate(), column: allocate().byteOffset };
}
