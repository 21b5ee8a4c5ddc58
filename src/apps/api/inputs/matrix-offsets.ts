// Fits the column offsets (src/data/offsets) of the matrices that callers pass.
import { forEachRange, type Steps } from '../../../base/steps.ts';
import {
  chooseFarRange,
  describeLostDigits,
  fitOffset,
  isOrdinaryColumn,
  losesDigits,
  sampleColumn,
  type Interval,
  type OffsetRules,
} from '../../../data/offsets/fit.ts';
import { filterRowsInSteps } from '../../../models/splits/attributes.ts';
import { listRowColumnNames, type SamplesOptions } from '../../../data/load/sample-options.ts';
import { listOffsets } from '../../../data/offsets/saved.ts';
import { type ColumnOffset } from '../../../engine/dataset/dataset.ts';
import { createCellReader, countMatrixRows, type Numbers } from './matrix.ts';

/** A missing value in a sample is replaced by that of another row: up to `count` are tried, `stride` rows apart. */
const probes = { count: 256, stride: 7919 };

type ValueReader = (row: number) => number;

const replaceMissing = (rows: number, readValue: ValueReader) => (row: number) => {
  let value = readValue(row);
  for (let i = 1; Number.isNaN(value) && i < Math.min(rows, probes.count); i++)
    value = readValue((row + i * probes.stride) % rows);
  return value;
};

/** The range of a column, or of its values that are not outliers, if it needs an offset. */
function* findFarRange(
  rows: number,
  readValue: ValueReader,
  rules: OffsetRules,
): Steps<Interval | undefined> {
  const central = sampleColumn(rows, replaceMissing(rows, readValue), rules);
  if (central === undefined) return undefined;
  let [least, largest, sum, count] = [Infinity, -Infinity, 0, 0];
  yield* forEachRange(rows, 4, (first, last) => {
    for (let row = first; row < last; row++) {
      const value = readValue(row);
      if (Number.isNaN(value)) continue;
      sum += value;
      count++;
      if (value < least) least = value;
      if (value > largest) largest = value;
    }
  });
  return chooseFarRange({ least, largest, mean: sum / count }, central, {
    ...rules,
    isSpread: true,
  });
}

/** The offsets to subtract from X: those of the model, or new ones for a training set. Only rows that training uses count. */
export function* chooseOffsets(
  X: Numbers,
  {
    kept: labelled,
    weights,
  }: Readonly<{ kept: Int32Array | undefined; weights: Float64Array | undefined }>,
  {
    like,
    rowColumns = {},
    needsOrigin,
    comparesRows,
  }: Pick<SamplesOptions, 'like' | 'rowColumns'> & OffsetRules,
): Steps<{ readonly offsets: readonly ColumnOffset[]; readonly warnings: readonly string[] }> {
  if (like !== undefined) return { offsets: listOffsets(like), warnings: [] };
  const offsets: ColumnOffset[] = [];
  const warnings: string[] = [];
  const { candidates, readCell } = createCellReader(X);
  const weightColumn = Number(rowColumns['weights']);
  const hasWeight = (row: number) => (weights?.[row] ?? readCell(row, weightColumn)) !== 0;
  const kept =
    weights?.includes(0) === true || weightColumn >= 0
      ? yield* filterRowsInSteps(labelled ?? countMatrixRows(X), hasWeight)
      : labelled;
  const rows = kept?.length ?? countMatrixRows(X);
  if (rows === 0) return { offsets, warnings };
  const roles = listRowColumnNames({ rowColumns }).map(Number);
  for (const column of candidates) {
    if (column % 1024 === 1023) yield;
    const readValue = (row: number) => readCell(kept?.[row] ?? row, column);
    if (isOrdinaryColumn(rows, replaceMissing(rows, readValue))) continue;
    const range = yield* findFarRange(rows, readValue, { needsOrigin, comparesRows });
    if (range === undefined || roles.includes(column)) continue;
    if (needsOrigin === undefined) offsets.push({ column, offset: fitOffset(range)! });
    else if (losesDigits(range)) {
      warnings.push(describeLostDigits(`column ${column}`, range, needsOrigin));
    }
  }
  return { offsets, warnings };
}
