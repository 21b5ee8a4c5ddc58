// The rows of a stack's final estimator with `passthrough`: the columns of the data, followed by the members' outputs.
import { pushAll } from '../../../base/lists.ts';
import { cellCost, forEachInSteps, mapInSteps, type Steps } from '../../../base/steps.ts';
import { toRecord } from '../../../data/cells/records.ts';
import { listRecords } from '../inputs/dense-rows.ts';
import { isSparse, readDenseRow, type SparseMatrix } from '../inputs/matrix.ts';
import { isMatrix } from '../inputs/rows.ts';
import { measureRowCost, type Data } from '../inputs/selection.ts';

function* appendToSparse(X: SparseMatrix, outputs: readonly number[][]): Steps<SparseMatrix> {
  const [rowStart, index, value]: [number[], number[], number[]] = [[0], [], []];
  const width = outputs[0]!.length;
  const cost = cellCost * (width + X.index.length / outputs.length);
  yield* forEachInSteps(outputs.length, cost, (row) => {
    for (let entry = X.rowStart[row]!; entry < X.rowStart[row + 1]!; entry++) {
      index.push(X.index[entry]!);
      value.push(X.value[entry]!);
    }
    for (let j = 0; j < width; j++) index.push(X.columns + j);
    pushAll(value, outputs[row]!);
    rowStart.push(index.length);
  });
  return { columns: X.columns + width, rowStart, index, value };
}

/** `names`: those of the outputs in a table. */
export function* appendOutputs(
  X: Data,
  outputs: readonly number[][],
  names: readonly string[],
): Steps<Data> {
  if (isMatrix(X)) {
    if (isSparse(X)) return yield* appendToSparse(X, outputs);
    const cost = cellCost * (names.length + readDenseRow(X, 0).length);
    return yield* mapInSteps(outputs.length, cost, (row) => [
      ...Array.from(readDenseRow(X, row)),
      ...outputs[row]!,
    ]);
  }
  const records = yield* listRecords(X);
  return yield* mapInSteps(records.length, measureRowCost(records), (row) => ({
    ...toRecord(records[row]!),
    ...Object.fromEntries(names.map((name, j) => [name, outputs[row]![j]])),
  }));
}
