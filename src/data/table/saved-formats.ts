// Reads the columns of a file given to a trained model, using the cell formats stored in its schema. A row therefore
// means the same alone in a file, among other rows, and passed in by a program.
import { splitAmount } from '../cells/amounts.ts';
import { parseBoolean } from '../cells/categories.ts';
import { isInfinite } from '../cells/parser.ts';
import { toAscii } from '../cells/to-ascii.ts';
import type { ColumnStats } from './column-stats.ts';
import { formatColumnName } from './names.ts';
import { findClearDecimal, countWithComma, countWithPoint } from './numbers.ts';
import {
  getCellFormat,
  type CellFormat,
  type FeatureColumn,
  type NumberColumn,
  type Schema,
} from '../../engine/dataset/schema.ts';
import type { TableOptions } from '../load/sample-options.ts';
import type { Probe } from '../probe/shapes.ts';
import { positionedError, quoteExcerpt } from '../parse/codes.ts';
import type { TableLocale } from './column-type.ts';
import type { FieldMapping } from './field-mapping.ts';
import { msg, type Message } from '../../base/message.ts';
import { isKnownMissing } from '../cells/unreadable.ts';
import { SystemError } from '../../base/errors.ts';

type PredictionFile = {
  readonly schema: Schema;
  readonly table: TableOptions;
  readonly probe: Probe;
  /** Each row with an unreadable cell is refused on its own: see invalid-rows.ts. */
  readonly refusesRows?: boolean;
};

function overrideForm(form: CellFormat, { table }: PredictionFile): CellFormat {
  const { decimal, dayFirst } = table;
  return {
    ...form,
    ...(form.decimal !== undefined && decimal !== undefined && { decimal }),
    ...(form.dayFirst !== undefined && dayFirst !== undefined && { dayFirst }),
  };
}

/** True if a column has cells, and none of them is a number, a time, `true`, `false` or a word for a missing value. */
function hasNoNumbers(
  feature: NumberColumn,
  { rows, missing, texts, ...column }: ColumnStats,
): boolean {
  const { numbers, eithers, unitEithers, times } = column;
  const isValue = (text: string) =>
    splitAmount(toAscii(text)) !== undefined ||
    !Number.isNaN(parseBoolean(text)) ||
    (feature.thresholds !== undefined && isInfinite(text)) ||
    isKnownMissing(feature, text);
  return (
    rows > missing &&
    numbers + eithers + unitEithers + times === 0 &&
    ![...texts.keys()].some(isValue)
  );
}

/** Returns the feature with the cell format for this file. @throws ERR_DATA if a numeric column has only texts */
export function adaptFeatureToFile(
  feature: FeatureColumn,
  column: ColumnStats | undefined,
  file: PredictionFile,
): FeatureColumn {
  const { kind, part } = feature;
  if (part !== undefined || (kind !== 'number' && kind !== 'date')) return feature;
  // Fewer than 10 rows may all be unreadable by chance.
  if (
    kind === 'number' &&
    !file.refusesRows &&
    column !== undefined &&
    column.rows >= 10 &&
    hasNoNumbers(feature, column)
  ) {
    const { path = file.probe.path, line = file.probe.dataLine, text = '' } = column.odd ?? {};
    throw positionedError(
      path,
      line,
      1,
      `${formatColumnName(column)} was numeric in the training data`,
      quoteExcerpt(text),
    );
  }
  return { ...feature, form: overrideForm(getCellFormat(feature, file.schema), file) };
}

type ColumnReading = { readonly column: ColumnStats; readonly form: CellFormat };

type Conventions = { readonly trained: TableLocale; readonly current: TableLocale };

/** True if a column has cells that depend on the decimal separator: 1.234 or 1,234. */
const hasAmbiguousCells = ({ grouped, points, commas, eithers, ...column }: ColumnStats) =>
  grouped.largest !== -Infinity ||
  points + commas > eithers ||
  column.unitPoints + column.unitCommas > column.unitEithers;

/** Warns about 1.234 and 1,234 if other cells or columns of the file use a different decimal separator. */
function warnOfDecimalChange(
  { column, form }: ColumnReading,
  { trained, current }: Conventions,
): Message[] {
  const { decimal } = form;
  if (decimal === undefined || !hasAmbiguousCells(column)) return [];
  const { numbers, eithers, unitPoints, unitCommas, unitEithers } = column;
  const readable =
    decimal === ',' ? countWithComma(column) + unitCommas : countWithPoint(column) + unitPoints;
  const columnDiffers = readable < numbers + eithers + unitEithers;
  const fileDiffers = decimal === trained.decimal && decimal !== current.decimal;
  if (!columnDiffers && !fileDiffers) return [];
  const [used, other] = decimal === ',' ? ['commas', '.'] : ['points', ','];
  const hasPoints = column.grouped.largest !== -Infinity;
  const thousand = decimal === ',' ? '1.234 counts as 1234' : '1,234 counts as 1234';
  const sample = decimal === '.' && hasPoints ? '1.234 counts as 1.234, not as 1234' : thousand;
  const has = columnDiffers ? `${formatColumnName(column)} has` : 'other columns have';
  const evidence = `${has} decimal ${decimal === ',' ? 'points' : 'commas'}`;
  const remedy = msg`use --decimal "${other}" to match them`;
  return [
    msg`${formatColumnName(column)} is read with decimal ${used}, as in the training data: ${sample}; but ${evidence}; ${remedy}`,
  ];
}

/** Warns about 04/03/2001 if the file's unambiguous dates have the other order of day and month. */
function warnOfDateOrderChange(
  { column, form }: ColumnReading,
  { current }: Conventions,
): Message[] {
  const { dayFirst } = form;
  const { dayFirsts: day, monthFirsts: month } = column;
  if (dayFirst === undefined || dayFirst === current.dayFirst || day === 0 || month === 0)
    return [];
  const [first, other, option] = dayFirst
    ? ['day', 'month', msg`--no-day-first`]
    : ['month', 'day', msg`--day-first`];
  const sample = dayFirst ? '4 March' : '3 April';
  return [
    msg`${formatColumnName(column)} is read with the ${first} first: 04/03/2001 counts as ${sample}; but other dates have the ${other} first; ${option} reads it as these`,
  ];
}

function listReadings({ features, label }: FieldMapping, columns: readonly ColumnStats[]) {
  const forms = features.map(({ feature, field }) => ({
    at: field,
    form: 'form' in feature ? feature.form : undefined,
  }));
  return [...forms, ...(label ? [label] : [])].flatMap(({ at, form }): ColumnReading[] => {
    const column = columns[at];
    return column === undefined || form === undefined ? [] : [{ column, form }];
  });
}

/** Warnings about ambiguous cells, where the file's conventions differ from the stored format that is applied. */
export const warnOfFormatChanges = (
  mapping: FieldMapping,
  columns: readonly ColumnStats[],
  conventions: Conventions,
): Message[] =>
  listReadings(mapping, columns).flatMap((reading) =>
    [warnOfDecimalChange, warnOfDateOrderChange].flatMap((warn) => warn(reading, conventions)),
  );

/** Describes the columns with cells such as 1.234, if some column evidently has the other decimal separator now. */
function describeDecimalConflicts(readings: readonly ColumnReading[]): Message[] {
  const changed = readings.find(
    ({ column, form }) =>
      form.decimal && (findClearDecimal(column) ?? form.decimal) !== form.decimal,
  );
  const decimal = changed?.form.decimal;
  if (decimal === undefined) return [];
  const conventions: Conventions = {
    trained: { decimal, dayFirst: true },
    current: { decimal: decimal === '.' ? ',' : '.', dayFirst: true },
  };
  return readings
    .filter(({ form }) => form.decimal === decimal)
    .flatMap((reading) => warnOfDecimalChange(reading, conventions));
}

/** Describes the columns with cells such as 04/03/2001, if some column evidently has the other order now. */
function describeDateConflicts(readings: readonly ColumnReading[]): Message[] {
  const dates = readings.filter(({ form }) => !form.yearFirst);
  const changed = dates.find(
    ({ column: { dayFirsts: day, monthFirsts: month }, form }) =>
      day !== month && form.dayFirst === day < month,
  );
  if (changed === undefined) return [];
  const current = { decimal: '.', dayFirst: !changed.form.dayFirst } as const;
  return dates.flatMap((reading) => warnOfDateOrderChange(reading, { trained: current, current }));
}

/** @throws ERR_DATA if the file proves that the model would misread its ambiguous cells, and no option decides */
export function checkFormatChanges(
  mapping: FieldMapping,
  columns: readonly ColumnStats[],
  { table, isConverted, probe }: PredictionFile & { readonly isConverted: boolean },
): void {
  const readings = listReadings(mapping, columns);
  // The numbers of a typed source have no separator.
  const isOpen = table.decimal === undefined && !isConverted && probe.typed === undefined;
  const [conflict] = [
    ...(isOpen ? describeDecimalConflicts(readings) : []),
    ...(table.dayFirst === undefined ? describeDateConflicts(readings) : []),
  ];
  if (conflict !== undefined) throw new SystemError('ERR_DATA', msg`${probe.path}: ${conflict}`);
}
