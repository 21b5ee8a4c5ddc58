// Keeps the remainders (src/engine/dataset/rows/remainders.ts) of the matrices that callers pass.
import { isFloat32Array } from '../../../base/built-ins.ts';
import { upTo } from '../../../base/lists.ts';
import { computeRemainder } from '../../../base/remainder.ts';
import { forEachInSteps, type Steps } from '../../../base/steps.ts';
import { MAX_REMAINDER_COLUMNS } from '../../../engine/dataset/rows/remainders.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { MatrixPlan } from './matrix-copy.ts';
import { createCellReader, isFlat, isSparse, type Numbers } from './matrix.ts';

/** `data` has the rows of X that the plan keeps. */
export function* addRemainders(
  arena: Arena,
  data: Samples,
  { X, kept, offsets }: MatrixPlan & { readonly X: Numbers },
): Steps<Samples> {
  const width = data.columns;
  const values = isFlat(X) ? X.data : isSparse(X) ? X.value : X[0];
  if (width > MAX_REMAINDER_COLUMNS) return data;
  if (isFloat32Array(values) && offsets.length === 0)
    return { ...data, remainderColumns: upTo(width) };
  const [{ readCell }, shifts] = [createCellReader(X), new Float64Array(width)];
  for (const { column, offset } of offsets) shifts[column] = offset;
  let at = arena.allocate(4 * data.rows * width);
  const cells = arena.f32.subarray(at / 4);
  yield* forEachInSteps(data.rows, 4 * width, (row) => {
    for (let j = 0; j < width; j++)
      cells[row * width + j] = computeRemainder(readCell(kept?.[row] ?? row, j) - shifts[j]!);
  });
  const blocks = data.blocks.map((block) => {
    const remainders = { at, width };
    at += 4 * block.rows * width;
    return { ...block, remainders };
  });
  return { ...data, blocks, remainderColumns: upTo(width) };
}
