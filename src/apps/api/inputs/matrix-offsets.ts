// Fits the column offsets (src/data/offsets) of the matrices that callers pass.
import { forEachRange, type Steps } from '../../../base/steps.ts';
import {
  describeLostDigits,
  fitOffset,
  losesDigits,
  sampleColumn,
  type Interval,
} from '../../../data/offsets/fit.ts';
import type { SamplesOptions } from '../../../data/load/sample-options.ts';
import { listOffsets } from '../../../data/offsets/saved.ts';
import { type ColumnOffset } from '../../../engine/dataset/dataset.ts';
import { createCellReader, countMatrixRows, type Numbers } from './matrix.ts';

/** A missing value in a sample is replaced by that of another row: up to `count` are tried, `stride` rows apart. */
const probes = { count: 256, stride: 7919 };

/** The range of a column, or of its values that are not outliers, if it needs an offset. */
function* findFarRange(
  rows: number,
  readValue: (row: number) => number,
): Steps<Interval | undefined> {
  const central = sampleColumn(rows, (row) => {
    let value = readValue(row);
    for (let i = 1; Number.isNaN(value) && i < Math.min(rows, probes.count); i++)
      value = readValue((row + i * probes.stride) % rows);
    return value;
  });
  if (central === undefined) return undefined;
  let [least, largest] = [Infinity, -Infinity];
  yield* forEachRange(rows, 4, (first, last) => {
    for (let row = first; row < last; row++) {
      const value = readValue(row);
      if (value < least) least = value;
      if (value > largest) largest = value;
    }
  });
  return [{ least, largest }, central].find((range) => fitOffset(range) !== undefined);
}

/** The offsets to subtract from X: those of the model, or new ones for a training set. `kept`: its rows, if not all. */
export function* chooseOffsets(
  X: Numbers,
  kept: Int32Array | undefined,
  {
    like,
    rowColumns = {},
    needsOrigin,
  }: Pick<SamplesOptions, 'like' | 'rowColumns' | 'needsOrigin'>,
): Steps<{ readonly offsets: readonly ColumnOffset[]; readonly warnings: readonly string[] }> {
  if (like !== undefined) return { offsets: listOffsets(like), warnings: [] };
  const offsets: ColumnOffset[] = [];
  const warnings: string[] = [];
  const rows = kept?.length ?? countMatrixRows(X);
  const { candidates, readCell } = createCellReader(X);
  const roles = Object.values(rowColumns).map(Number);
  for (const column of candidates) {
    const range = yield* findFarRange(rows, (row) => readCell(kept?.[row] ?? row, column));
    if (column % 1024 === 1023) yield;
    if (range === undefined || roles.includes(column)) continue;
    if (needsOrigin === undefined) offsets.push({ column, offset: fitOffset(range)! });
    else if (losesDigits(range)) {
      warnings.push(describeLostDigits(`column ${column}`, range, needsOrigin));
    }
  }
  return { offsets, warnings };
}
