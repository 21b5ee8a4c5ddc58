// What a model does with its columns before it scores them, as far as several export formats need to know.
import { throwConfigError } from '../../base/errors.ts';
import {
  computeCuts,
  createRounder,
  getThresholds,
  type Rounder,
} from '../../data/cells/thresholds.ts';
import type { ColumnOffset } from '../../engine/dataset/dataset.ts';
import type { Schema } from '../../engine/dataset/schema.ts';
import type { SharedFacts } from '../core/model/facts.ts';

/** The numbers that stand for a missing value in every column. */
export const listMissingCodes = (schema: Schema | undefined): readonly number[] =>
  [...new Set(schema?.missingValues?.map(Number))].filter(Number.isFinite);

/** The largest number for which `isBelow` holds, which is so for all numbers up to some point near `guess`. `round`: to the numbers' type. */
export function findBoundary(
  isBelow: (x: number) => boolean,
  guess: number,
  round: (x: number) => number = Number,
): number {
  if (!Number.isFinite(round(guess))) return guess;
  let [low, high] = [round(guess), round(guess)];
  for (
    let step = Math.abs(guess) * 2 ** -24 || 2 ** -149;
    !isBelow(low) || isBelow(high);
    step *= 4
  ) {
    [low, high] = [round(guess - step), round(guess + step)];
    if (!Number.isFinite(high - low)) return isBelow(guess) ? Infinity : -Infinity;
  }
  for (let middle; (middle = round(low / 2 + high / 2)) > low && middle < high;)
    if (isBelow(middle)) low = middle;
    else high = middle;
  return low;
}

/** For each column that is compared in float64, a function from the value of a split to the largest input that goes left. */
export function createThresholdRestorers(schema: Schema | undefined) {
  const restorers = new Map<number, Rounder>();
  for (const feature of schema?.features ?? []) {
    const thresholds = getThresholds(feature) ?? [];
    if (thresholds.length === 0) continue;
    const known = new Map(computeCuts(thresholds).map((cut, i) => [cut, thresholds[i]!]));
    const round = createRounder(thresholds);
    // A warm start adds splits at other values.
    restorers.set(feature.to, (cut) => known.get(cut) ?? findBoundary((x) => round(x) <= cut, cut));
  }
  return restorers;
}

/** The distance between neighbouring 32-bit floats near a number. */
export const measureSpacing = (near: number): number =>
  Number((2 ** (Math.floor(Math.log2(Math.abs(near))) - 23)).toPrecision(3));

/** @throws ERR_CONFIG for a format that rounds a column to float32 without subtracting its offset */
export function throwRoundedColumn(
  format: string,
  { columnNames }: SharedFacts,
  { column, offset }: ColumnOffset,
): never {
  const name = columnNames?.[column] === undefined ? column : `"${columnNames[column]}"`;
  const rule = `${format} would round the column ${name} to 32-bit floats, which are ${measureSpacing(offset)} apart near ${offset}`;
  throwConfigError(`${rule}: subtract a constant from the column, and train again`);
}
