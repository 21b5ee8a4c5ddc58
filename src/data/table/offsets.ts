// Fits the offsets of a table's columns (../offsets/fit.ts) from the statistics of all its cells, which every host has.
import {
  describeLostDigits,
  fitOffset,
  FLOAT64_INTEGERS,
  losesDigits,
  OUTLIER_SHARE,
  type Interval,
} from '../offsets/fit.ts';
import type { CsvShape } from '../probe/shapes.ts';
import {
  estimateDistinctNumbers,
  numberRange,
  plainRange,
  type ColumnStats,
} from './column-stats.ts';
import { formatColumnName } from './names.ts';
import { countPresent } from './numbers.ts';
import { computeDateRange } from './derived-features.ts';
import type { FeatureColumn, Schema } from '../../engine/dataset/schema.ts';

/** The range of a column's numbers, or of those that are not outliers, if it needs an offset. */
export function findFarRange(
  column: ColumnStats,
  { narrow = [] }: CsvShape,
  decimal: ',' | '.' = '.',
): Interval | undefined {
  const { sum, least, largest } = numberRange(column, decimal);
  if (fitOffset({ least, largest }) !== undefined) return { least, largest };
  const central = narrow.find(({ field }) => field === column.at);
  if (central === undefined || fitOffset(central) === undefined) return undefined;
  // The first rows of a sorted column are close together, too. But few outliers move the mean only a little.
  const reach = Math.max(central.least - least, largest - central.largest);
  const shift = Math.abs(sum / countPresent(column) - central.least);
  return shift <= OUTLIER_SHARE * reach ? central : undefined;
}

function findFeatureRange(feature: FeatureColumn, column: ColumnStats, shape: CsvShape) {
  if (feature.part !== undefined) return undefined;
  if (feature.kind === 'date') {
    const days = computeDateRange(column, feature.form ?? {});
    return fitOffset(days) === undefined ? undefined : days;
  }
  if (feature.kind !== 'number') return undefined;
  // The statistics have no range for amounts such as 1.2M, and times of day are small.
  const { amounts, times, decimal } = feature.form ?? {};
  return amounts || times ? undefined : findFarRange(column, shape, decimal);
}

type OffsetContext = {
  readonly columns: readonly ColumnStats[];
  readonly shape: CsvShape;
  /** Fields that are not features, such as weights. */
  readonly roles: { has(field: number): boolean };
  /** See `SamplesOptions`. */
  readonly needsOrigin: string | undefined;
};

/** Adds offsets to the features that are far from zero, or warns of them if the model allows none. */
export function fitTableOffsets(
  schema: Schema,
  { columns, shape, roles, needsOrigin }: OffsetContext,
) {
  const warnings: string[] = [];
  const features = schema.features.map((feature) => {
    const column = columns[feature.at]!;
    const range = roles.has(feature.at) ? undefined : findFeatureRange(feature, column, shape);
    if (range === undefined) return feature;
    if (needsOrigin === undefined) return { ...feature, offset: fitOffset(range)! };
    if (losesDigits(range))
      warnings.push(describeLostDigits(formatColumnName(column), range, needsOrigin));
    return feature;
  });
  return { schema: { ...schema, features }, warnings };
}

/** True if a column has a few recurring numbers, all beyond float64's integers. Its texts must then be listed. */
export function mayHaveLongCodes(column: ColumnStats): boolean {
  const all = countPresent(column);
  const isLong = column.numbers === all && plainRange(column).least >= FLOAT64_INTEGERS;
  return isLong && estimateDistinctNumbers(column) <= all / 2;
}

/** True for codes of 16 digits or more. Round numbers are quantities, such as times in nanoseconds. */
export const areLongCodes = (texts: readonly string[]): boolean =>
  texts.every((text) => /^\d+$/.test(text)) && !texts.every((text) => text.endsWith('000000'));
