// Keeps the remainders (src/engine/dataset/rows/remainders.ts) of the matrices that callers pass.
import { isFloat32Array } from '../../../base/built-ins.ts';
import { upTo } from '../../../base/lists.ts';
import { computeRemainder } from '../../../base/remainder.ts';
import { forEachInSteps, type Steps } from '../../../base/steps.ts';
import { isCoarse, NARROW_COLUMNS, SAMPLED_ROWS } from '../../../engine/dataset/rows/remainders.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { packSelection } from './pack-rows.ts';
import type { MatrixPlan } from './matrix-copy.ts';
import {
  countMatrixRows,
  createCellReader,
  findStoredValues,
  isSparse,
  type Matrix,
  type Numbers,
} from './matrix.ts';

/** The ascending columns that have a coarse value: in a sample of dense rows, if `isSampled`. */
function* findCoarseColumns(X: Numbers, shifts: ReadonlyMap<number, number>, isSampled: boolean) {
  const found = new Set<number>();
  const visit = (j: number, value: number) =>
    isCoarse(Math.fround(value - (shifts.get(j) ?? 0))) && found.add(j);
  if (isSparse(X)) {
    const { index, value } = yield* packSelection(X);
    yield* forEachInSteps(value.length, 4, (at) => visit(index[at]!, value[at]!));
  } else {
    const [rows, { candidates, readCell }] = [countMatrixRows(X), createCellReader(X)];
    const step = isSampled ? Math.ceil(rows / SAMPLED_ROWS) : 1;
    yield* forEachInSteps(Math.ceil(rows / step), 4 * candidates.length, (i) =>
      candidates.forEach((j) => visit(j, readCell(i * step, j))),
    );
  }
  return [...found].sort((a, b) => a - b);
}

/** `data` has the rows of X that the plan keeps. `isTraining`: no model has asked for the remainders yet. */
export function* addRemainders(
  arena: Arena,
  data: Samples,
  { X, kept, offsets, isTraining }: MatrixPlan & Readonly<{ X: Numbers; isTraining: boolean }>,
): Steps<Samples> {
  const shifts = new Map(offsets.map(({ column, offset }) => [column, offset]));
  const remainderColumns =
    data.columns <= NARROW_COLUMNS
      ? upTo(data.columns)
      : yield* findCoarseColumns(X, shifts, isTraining);
  const width = remainderColumns.length;
  if (width === 0) return data;
  const values = Array.isArray(X) ? (X as Matrix)[0] : findStoredValues(X);
  if (isFloat32Array(values) && offsets.length === 0) return { ...data, remainderColumns };
  const { readCell } = createCellReader(X);
  const subtracted = remainderColumns.map((j) => shifts.get(j) ?? 0);
  let at = arena.allocate(4 * data.rows * width);
  const cells = arena.f32.subarray(at / 4);
  yield* forEachInSteps(data.rows, 4 * width, (row) => {
    for (let i = 0; i < width; i++) {
      const value = readCell(kept?.[row] ?? row, remainderColumns[i]!);
      cells[row * width + i] = computeRemainder(value - subtracted[i]!);
    }
  });
  const blocks = data.blocks.map((block) => {
    const remainders = { at, width };
    at += 4 * block.rows * width;
    return { ...block, remainders };
  });
  return { ...data, blocks, remainderColumns };
}
