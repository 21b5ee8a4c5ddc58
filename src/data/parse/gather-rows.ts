// Copies rows of a caller's matrix from its typed arrays into the arena, and checks them.
import { reportGarbage } from '../../base/free.ts';
import type { Range } from '../../base/ranges.ts';
import type { KernelContext } from '../../engine/dataset/rows/row-index.ts';
import { align } from '../../engine/memory/address.ts';
import type { DenseCopy, GatherTask, SparseCopy } from '../tasks.ts';

function copyValues(from: Float64Array, at: number, into: Float32Array, to: number, count: number) {
  for (let j = 0; j < count; j++) into[to + j] = from[at + j]!;
}

/** The same loop again: V8 compiles each for one type of target. */
function copyIndices(from: Int32Array, at: number, into: Int32Array, to: number, count: number) {
  for (let j = 0; j < count; j++) into[to + j] = from[at + j]!;
}

type Rows = Range & { readonly locate: (row: number) => number };

function gatherDense({ arena, kernels }: KernelContext, copy: DenseCopy, rows: Rows): boolean {
  const [{ f32 }, { values, columns }, { first, last, locate }] = [arena, copy, rows];
  const stride = align(columns, 4);
  const start = copy.x / 4 + first * stride;
  for (let row = first, to = start; row < last; row++, to += stride) {
    copyValues(values, locate(row) * columns, f32, to, columns);
    for (let j = columns; j < stride; j++) f32[to + j] = 0;
  }
  const isValid = kernels.rows_import(
    last - first,
    stride,
    4,
    4 * start,
    4 * start,
    +copy.allowsNaN,
  );
  for (const { column, offset } of copy.offsets)
    for (let row = first, to = start + column; row < last; row++, to += stride)
      f32[to] = values[locate(row) * columns + column]! - offset;
  return isValid === 1;
}

function gatherSparse({ arena, kernels }: KernelContext, copy: SparseCopy, rows: Rows): boolean {
  const [{ f32, i32 }, { block }, { first, last, locate }] = [arena, copy, rows];
  const starts = block.rowStart / 4;
  for (let row = first; row < last; row++) {
    const [at, to] = [copy.rowStart[locate(row)]!, i32[starts + row]!];
    const count = i32[starts + row + 1]! - to;
    copyIndices(copy.index, at, i32, block.index / 4 + to, count);
    copyValues(copy.values, at, f32, block.value / 4 + to, count);
  }
  const { index, value } = block;
  return kernels.csr_check(last - first, copy.columns, 4 * (starts + first), index, value) === 1;
}

/** False if a value or an index is invalid. */
export function gatherRows(
  context: KernelContext,
  { copy, rows, first, last }: Omit<GatherTask, 'kind' | 'matrix'>,
): boolean {
  const located = { first, last, locate: (row: number) => (rows ? rows[row - first]! : row) };
  return 'block' in copy
    ? gatherSparse(context, copy, located)
    : gatherDense(context, copy, located);
}

/** The matrix of this worker's last task. */
let previous = { matrix: -1, bytes: 0 };

/** A worker keeps the shared arrays of earlier matrices alive until it collects its garbage. */
export function runGatherTask(context: KernelContext, task: GatherTask): boolean {
  const { matrix } = task;
  if (matrix !== previous.matrix) reportGarbage(previous.bytes);
  previous = { matrix, bytes: task.copy.values.byteLength };
  return gatherRows(context, task);
}
