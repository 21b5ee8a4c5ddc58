// Features that are derived from part of a cell:
//
//     sold                2023-01-02 14:30     sold, and its weekday, month and hour: weekday of sold
//     admitted, left      two dates            the days between them, too
//     BP                  120/80               two numbers
//     tools               Excel;R              a boolean for each choice
import { monthNames } from '../../base/format-day.ts';
import { splitAmount } from '../cells/amounts.ts';
import { parseDate } from '../cells/dates.ts';
import { isIdListText } from '../cells/integer-tags.ts';
import { TAG_SEPARATOR } from '../cells/lists.ts';
import { splitChoices, parseNumberList } from '../cells/multi-value.ts';
import { createCellParser } from '../cells/parser.ts';
import { toAscii } from '../cells/to-ascii.ts';
import { parseWrittenDate } from '../cells/written-dates.ts';
import { plainRange, type ColumnStats } from './column-stats.ts';
import { isIdName } from './names.ts';
import { coversColumn, countPresent } from './numbers.ts';
import {
  dateColumn,
  toColumnRef,
  featureWidth,
  type CellFormat,
  type ColumnRef,
  type FeatureColumn,
  type NumberColumn,
  type Schema,
} from '../../engine/dataset/schema.ts';
import { incrementCount, maxBy, minBy } from '../../base/lists.ts';
import type { TypeInference, ColumnType } from './column-type.ts';
import type { FieldMapping } from './field-mapping.ts';

const weekdays = ['Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'];
const hours = Array.from({ length: 24 }, (_, hour) => String(hour));

/** Date parts become features only if the dates span at least `days` days, and there are at least `rows` rows. */
const parts = [
  { of: 'weekday', values: weekdays, days: 13, rows: 35 },
  { of: 'month', values: monthNames, days: 150, rows: 60 },
  { of: 'hour', values: hours, days: 0, rows: 120 },
] as const;
/** A date is compared with every earlier date column. From this many on, only with the last, to limit the features. */
const DATES = 4;

const anyForm = { dayFirst: true, decimal: '.' } as const;
/** A date written as one number, as days since 1970; NaN for another number. */
export const numericDateToDays = (date: number): number => parseDate(String(date), anyForm);

/** The first and the last date of a column as days since 1970, and whether some have a time of day. */
export function computeDateRange(column: ColumnStats, form: CellFormat) {
  const { first, texts } = column;
  let days: readonly number[] = [];
  if (form.written) days = [...texts.keys()].map(createCellParser(dateColumn(form), anyForm));
  else if (column.numbers === countPresent(column)) {
    const { least, largest } = plainRange(column);
    days = [least, largest, first].map(numericDateToDays);
  }
  const known = days.filter((day) => !Number.isNaN(day));
  if (known.length > 0) {
    const [least, largest] = [minBy(known), maxBy(known)];
    return { least, largest, hasTimes: !known.every(Number.isInteger) };
  }
  const range = form.dayFirst === false ? column.monthsFirst : column.daysFirst;
  const { least, largest, sum } = form.yearFirst === true ? column.yearsFirst : range;
  return { least, largest, hasTimes: ![sum, least, largest].every(Number.isInteger) };
}

/** What the names of derived features call a column: its name, or its position in a table without a header. */
export type NameColumn = (column: ColumnRef) => string;

type DateContext = {
  readonly nameColumn: NameColumn;
  /** Categories become numbers, and missing cells stay NaN: see CodeColumn. */
  readonly coded: boolean;
  readonly others: readonly FeatureColumn[];
  /** See `ColumnType`. */
  readonly chosen: readonly string[] | undefined;
  /** Later batches will have more rows and other dates. */
  readonly isIncremental: boolean | undefined;
};

/** The features derived from a date: its parts, and the days since earlier date columns. */
export function deriveDateFeatures(
  date: NumberColumn,
  column: ColumnStats,
  { nameColumn, coded, others, chosen, isIncremental }: DateContext,
): readonly FeatureColumn[] {
  const { form = {}, name, at } = date;
  const { least, largest, hasTimes } = computeDateRange(column, form);
  let to = date.to + featureWidth(date);
  const derived: FeatureColumn[] = [];
  const add = (feature: FeatureColumn) => {
    derived.push(feature);
    to += featureWidth(feature);
  };
  for (const { of, values, days, rows } of parts) {
    const isCovered = isIncremental === true || (largest - least >= days && column.rows >= rows);
    const isUseful = isCovered && (of !== 'hour' || hasTimes);
    if (!(chosen?.includes(of) ?? isUseful)) continue;
    const base = { name: `${of} of ${nameColumn(date)}`, at, to, part: { column: name, of, form } };
    if (!coded) add({ kind: 'category', ...base, categories: values });
    else if (of === 'weekday') add({ kind: 'code', ...base, categories: values });
    else add({ kind: 'number', ...base });
  }
  const dates = others.filter(({ kind, part }) => kind === 'date' && part === undefined);
  for (const since of (dates.length < DATES ? dates : dates.slice(-1)).map(nameColumn)) {
    const part = { column: name, of: 'days' as const, form, since };
    const base = { name: `days from ${since} to ${nameColumn(date)}`, at, to, part };
    add({ kind: 'number', ...base, ...(!coded && { mean: 0 }) });
  }
  return derived;
}

/** Names of columns whose digits are codes, not quantities. */
const NUMBERED = /phone|tel|mobil|fax|isbn|zip|plz|post|code/i;
/** With at most this many distinct texts, values such as 18-25 are categories. */
const DISTINCT = 20;
const NUMBERS = 4;
/** Hyphenated codes, with leading zeros or a long last part: 2021-00123, 123-45-6789. */
const CODE = /^0\d+-|\d-0\d+-|\d-0\d\d|\d-\d+-\d{4}/;

export function inferNumberList(
  column: ColumnStats,
  decimal: ',' | '.',
): TypeInference | undefined {
  const { heading, texts, many, numbers } = column;
  if (many || texts.size <= DISTINCT || numbers > 0) return undefined;
  if (isIdName(heading) || NUMBERED.test(heading)) return undefined;
  if ([...texts.keys()].some((text) => CODE.test(text))) return undefined;
  const counts = new Map<number, number>();
  for (const [text, cells] of texts)
    incrementCount(counts, parseNumberList(toAscii(text), decimal).length, cells);
  const [count = 0, cells = 0] = [...counts].sort((a, b) => b[1] - a[1])[0] ?? [];
  if (count < 2 || count > NUMBERS || !coversColumn(cells, countPresent(column))) return undefined;
  return { type: { kind: 'numbers', count, form: { decimal } }, doubts: [] };
}

/** Separators that always mean several choices. A comma may also be part of a text. */
const SURE = [';', '|'];
const COMMAS = [', ', ','];
/** Separators that also occur in numbers and texts. With these, each choice must contain a letter. */
const UNSURE = [' & ', ' + ', '+', ' / ', '/', ' and ', ' und '];
const CHOICES = 50;
/** Share of the cells that must have several choices. */
const SEVERAL = 0.05;

/** A choice is a few words or a number. Longer parts mean prose that happens to contain the separator. */
const CHOICE = /^\.?[\p{L}\p{N}][^<>]{0,40}$/u;

/** Detects a multiple-choice column: each cell lists several choices, which recur in other combinations. */
export function inferChoices({
  texts,
  many,
  numbers,
  rows,
}: ColumnStats): TypeInference | undefined {
  if (many || numbers > 0 || texts.size < 3) return undefined;
  const all = [...texts.keys()].join('\n');
  for (const separator of [...SURE, ...COMMAS, ...UNSURE]) {
    if (!all.includes(separator) && !all.includes(TAG_SEPARATOR)) continue;
    const isChoice = (text: string) =>
      SURE.includes(separator) ||
      (CHOICE.test(text) && (COMMAS.includes(separator) || /\p{L}/u.test(text)));
    const choices = new Map<string, number>();
    let several = 0;
    for (const [text, cells] of texts) {
      const cellChoices = splitChoices(text, separator);
      if (cellChoices.length > 1) several += cells;
      for (const choice of cellChoices) incrementCount(choices, choice);
    }
    if (several < SEVERAL * rows || ![...choices.keys()].every(isChoice)) continue;
    const areCombined =
      choices.size < texts.size &&
      choices.size <= CHOICES &&
      [...choices.values()].filter((count) => count > 1).length > 0.8 * choices.size;
    if (!areCombined) return undefined;
    const type = { kind: 'choices' as const, choices: [...choices.keys()].sort(), separator };
    return { type, doubts: [] };
  }
  return undefined;
}

export function createPartFeatures(
  column: ColumnStats,
  type: Extract<ColumnType, { readonly kind: 'numbers' | 'choices' }>,
  { to, coded, nameColumn }: Pick<DateContext, 'coded' | 'nameColumn'> & { readonly to: number },
): readonly FeatureColumn[] {
  const [{ name }, title] = [column, nameColumn(column)];
  const base = { ...toColumnRef(column), ...(!coded && { mean: 0 }) };
  if (type.kind === 'numbers') {
    const { count, form } = type;
    return Array.from({ length: count }, (_, nth) => {
      const part = { column: name, of: 'number' as const, nth };
      return { kind: 'number', ...base, name: `${title} ${nth + 1}`, to: to + nth, form, part };
    });
  }
  const { choices, separator, list } = type;
  return choices.map((choice, i) => {
    const part = { column: name, of: 'choice' as const, choice, separator, ...(list && { list }) };
    return {
      kind: 'truth',
      ...base,
      ...(list && { mean: 0 }),
      name: `${title}: ${choice}`,
      to: to + i,
      part,
    };
  });
}

const isParsedInTs = ({ amounts, written }: CellFormat = {}) =>
  amounts === true || written === true;

/** True if a feature's cells are parsed in TypeScript, because the table kernels cannot read them. */
export const needsTexts = (feature: FeatureColumn): boolean =>
  ('form' in feature && isParsedInTs(feature.form)) ||
  feature.part?.of === 'number' ||
  feature.part?.of === 'choice';

/** The distinct texts of each field that must be parsed in TypeScript. */
export function collectParsedTexts(
  { features, label }: Pick<FieldMapping, 'features' | 'label'>,
  columns: readonly ColumnStats[],
): FieldMapping['texts'] {
  const featureFields = features.flatMap(({ feature, field }) =>
    needsTexts(feature) ? [field] : [],
  );
  const fields =
    label !== undefined && isParsedInTs(label.form) ? [...featureFields, label.at] : featureFields;
  return new Map(fields.map((field) => [field, [...(columns[field]?.texts.keys() ?? [])]]));
}

/** Maximum distinct texts listed per chunk, if a column's features are computed from its texts. */
export const MAX_LISTED_TEXTS = 32_768;

/** How many distinct texts are listed when a file is read by a schema. */
export const chooseTextLimits = ({ features, label }: Pick<Schema, 'features' | 'label'>) =>
  features.some(needsTexts) || isParsedInTs(label?.form)
    ? { distinctMax: MAX_LISTED_TEXTS }
    : { distinctMax: 64, unlimited: [] };

/** True if a column may need parsing in TypeScript. That is then decided from the full list of its texts. */
export const mayHaveParts = ({ texts, many, dateTexts, rows, missing }: ColumnStats): boolean =>
  many &&
  2 * dateTexts < rows - missing &&
  [...texts.keys()].some((text) => {
    const plain = toAscii(text);
    return (
      text.includes(TAG_SEPARATOR) ||
      isIdListText(text) ||
      splitAmount(plain) !== undefined ||
      parseNumberList(plain, '.').length > 1 ||
      !Number.isNaN(parseWrittenDate(plain, anyForm))
    );
  });
