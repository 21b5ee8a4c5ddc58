// Fits the offsets of a table's columns (../offsets/fit.ts) from the statistics of all its cells, which every host has.
import {
  chooseFarRange,
  describeLostDigits,
  fitOffset,
  FLOAT64_INTEGERS,
  losesDigits,
  mayBeFar,
  type Interval,
  type OffsetRules,
} from '../offsets/fit.ts';
import type { CsvShape, Probe } from '../probe/shapes.ts';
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
import { maxBy, minBy, sumBy } from '../../base/lists.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { readColumn } from '../../engine/dataset/rows/columns.ts';
import { mapStoredBlocks } from '../../engine/dataset/rows/file-blocks.ts';
import { reduceShards, type Session } from '../load/session.ts';
import { asCsvShape } from './profile.ts';

/** The range of a column's numbers, or of those that are not outliers, if it needs an offset. */
export function findFarRange(
  column: ColumnStats,
  { narrow = [] }: CsvShape,
  rules: OffsetRules,
  decimal: ',' | '.' = '.',
): Interval | undefined {
  const { sum, least, largest } = numberRange(column, decimal);
  const central = narrow.find(({ field }) => field === column.at);
  return chooseFarRange({ least, largest, mean: sum / countPresent(column) }, central, rules);
}

type Extent = Interval & { readonly sum: number };

const mergeExtents = (parts: readonly Extent[]): Extent => ({
  least: minBy(parts, ({ least }) => least),
  largest: maxBy(parts, ({ largest }) => largest),
  sum: sumBy(parts, ({ sum }) => sum),
});

function measureExtent(values: Float32Array): Extent {
  let [least, largest, sum] = [Infinity, -Infinity, 0];
  for (let row = 0; row < values.length; row++) {
    least = Math.min(least, values[row]!);
    largest = Math.max(largest, values[row]!);
    sum += values[row]!;
  }
  return { least, largest, sum };
}

/**
 * True if a feature of a loaded table of plain numbers would gain digits from an offset. The first rows of any time
 * series suggest that, and the loaded rows are much cheaper to check than the cells.
 */
export async function hasRoundedColumn(
  session: Session,
  probe: Probe,
  data: Samples,
  rules: OffsetRules,
) {
  const { arena } = session;
  const narrow = (asCsvShape(probe).narrow ?? []).filter(
    (range) => !mayBeFar(range) && fitOffset(range, rules) !== undefined,
  );
  if (narrow.length === 0) return false;
  const columns = new Map(data.schema!.features.map(({ at, to }) => [at, to]));
  const ranges = narrow.filter(({ field }) => columns.has(field));
  const blocks = await mapStoredBlocks(arena, data, 'read', (block) =>
    ranges.map(({ field }) =>
      measureExtent(readColumn(arena, { ...data, blocks: [block] }, columns.get(field)!)),
    ),
  );
  const own = ranges.map((_, i) => mergeExtents(blocks.map((extents) => extents[i]!)));
  return (await reduceShards(session, own, mergeExtents)).some(
    (all, i) =>
      chooseFarRange({ ...all, mean: all.sum / data.rows }, ranges[i], rules) !== undefined,
  );
}

function findFeatureRange(
  feature: FeatureColumn,
  column: ColumnStats,
  { shape, rules }: OffsetContext,
) {
  if (feature.part !== undefined) return undefined;
  if (feature.kind === 'date') {
    const days = computeDateRange(column, feature.form ?? {});
    return fitOffset(days, rules) === undefined ? undefined : days;
  }
  if (feature.kind !== 'number') return undefined;
  // The statistics have no range for amounts such as 1.2M, and times of day are small.
  const { amounts, times, decimal } = feature.form ?? {};
  return amounts || times ? undefined : findFarRange(column, shape, rules, decimal);
}

type OffsetContext = {
  readonly columns: readonly ColumnStats[];
  readonly shape: CsvShape;
  /** Fields that are not features, such as weights. */
  readonly roles: { has(field: number): boolean };
  readonly rules: OffsetRules;
};

/** Adds offsets to the features that are far from zero, or warns of them if the model allows none. */
export function fitTableOffsets(schema: Schema, context: OffsetContext) {
  const {
    columns,
    roles,
    rules: { needsOrigin },
  } = context;
  const warnings: string[] = [];
  const features = schema.features.map((feature) => {
    const column = columns[feature.at]!;
    const range = roles.has(feature.at) ? undefined : findFeatureRange(feature, column, context);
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
