// Infers the type of each column from all its cells, and decides how to use it. If another reading is plausible, the
// result carries a warning that names the overriding option.
import { booleanWordPairs } from '../../base/booleans.ts';
import { createCellParser } from '../cells/parser.ts';
import { detectSplitRole } from '../convert/splits.ts';
import { quoteExcerpt } from '../parse/codes.ts';
import {
  areMostlyLong,
  estimateDistinctNumbers,
  plainRange,
  countMatchingCells,
  type ColumnStats,
} from './column-stats.ts';
import { describeMarkers, findMissingMarkers } from './missing-markers.ts';
import {
  DATE_NAME,
  INDEX_NAME,
  isDateName,
  isEventTimeName,
  isIdName,
  isMeasureName,
  formatColumnName,
  formatColumnArgument,
} from './names.ts';
import { coversColumn, hasIntegers, inferNumberType, countPresent } from './numbers.ts';
import { inferChoices, inferNumberList, numericDateToDays } from './derived-features.ts';
import {
  dateColumn,
  type CellFormat,
  type Encoding,
  type IgnoreReason,
} from '../../engine/dataset/schema.ts';
import { chooseTagSeparator, inferTags } from './tags.ts';
import { addTimeZone } from './time-zones.ts';
import type { TableOptions } from '../load/sample-options.ts';
import { groupBy } from '../../base/lists.ts';
import { msg, type Message } from '../../base/message.ts';
import { normalizeLabel } from '../load/classes.ts';
import type { TableLocale, ColumnType, TypeInference } from './column-type.ts';

const toInference = (type: ColumnType, warnings: readonly Message[] = []): TypeInference => {
  return { type, doubts: warnings };
};
const dropColumn = (why: IgnoreReason, warnings: readonly Message[] = []) =>
  toInference({ kind: 'out', why }, warnings);
/** A categorical column with numeric values, which a second profiling pass must list. */
const unlistedCategories = { kind: 'category', categories: undefined } as const;

/** The type of a column that must be categorical. */
export const listCategories = ({ many, dated, numbers, texts }: ColumnStats): ColumnType =>
  many || dated || numbers > 0
    ? unlistedCategories
    : { kind: 'category', categories: [...texts.keys()].sort() };

/** Maximum number of categories for every model. --categorical and many-categories.ts allow `limits.categoriesMax`. */
export const DEFAULT_MAX_CATEGORIES = 1000;
/** Minimum mean rows per value for ids, or very many values, to be categories: shops qualify, customers often do not. */
export const MIN_ROWS_PER_VALUE = 5;

function areBooleans(texts: readonly string[]): boolean {
  const distinct = new Set(texts.map((text) => text.toLowerCase()));
  return (
    distinct.size === 2 && booleanWordPairs.some((pair) => pair.every((text) => distinct.has(text)))
  );
}

/** If a column has too many distinct values to be a category, says whether it is text or an identifier. */
export function classifyHighCardinality(column: ColumnStats): IgnoreReason | undefined {
  const { texts, others, textBytes, many } = column;
  const all = countPresent(column);
  // An id-like name with only two values is a flag, such as "member", not an identifier.
  const mayName = isIdName(column.heading) && texts.size > 2;
  const repeats = !mayName || all >= MIN_ROWS_PER_VALUE * texts.size;
  const isName = !repeats || (all > 3 && texts.size >= all) || (all >= 20 && texts.size > all / 2);
  if (!many && texts.size <= DEFAULT_MAX_CATEGORIES && !isName) return undefined;
  return textBytes / Math.max(others, 1) > 25 ? 'text' : 'identifier';
}

/**
 * The same for the first of several batches. Among n rows of k categories, about n² / 2k repeat an earlier value, so a few
 * rows without a repeat do not show an identifier.
 */
function classifyFirstBatch(column: ColumnStats): IgnoreReason | undefined {
  const { texts, many, heading } = column;
  const all = countPresent(column);
  const repeats = all - texts.size;
  const mayBeFew = !many && all ** 2 / (2 * (repeats + 1)) <= DEFAULT_MAX_CATEGORIES;
  if (!mayBeFew || isIdName(heading)) return classifyHighCardinality(column);
  if (!areMostlyLong([...texts.keys()])) return undefined;
  return repeats === 0 ? 'text' : classifyHighCardinality(column);
}

/** Warns of two categories that are probably different spellings of one. */
function warnOfSimilarCategories(
  column: ColumnStats,
  categories: readonly string[],
): readonly string[] {
  const [one, other] =
    [...groupBy(categories, normalizeLabel).values()].find((all) => all.length > 1) ?? [];
  if (one === undefined) return [];
  const pair = `${quoteExcerpt(one)} and ${quoteExcerpt(other!)}`;
  return [
    `${formatColumnName(column)} has ${pair}, which count as two categories; spell them the ` +
      'same to merge them',
  ];
}

/** A number with a unit, or with a space and a word. "3 boxes" is a measurement; 12a is a house number. */
const MEASURE =
  /^[+-]?[\d.,' ]*\d(?: ?([µmkcd]?[glm]|[kmg]?w|[km]?v|t|lbs?|oz|in|ft|yd|mi|m²|sqm|sqft|ha|[kmgt]i?b|[km]?hz|°[cf]|[%‰])| (\p{L}{3,}))\.?$/iu;

/** Warns of a column that is not read as numbers because its units differ: 2 kg, 500 g. */
function warnOfMixedUnits({ texts, ...column }: ColumnStats): readonly string[] {
  const matches = [...texts.keys()].map((text) => MEASURE.exec(text));
  const units = new Set(matches.map((parts) => parts?.[1] ?? parts?.[2]));
  const isKnown = matches.every((parts) => parts?.[1] !== undefined);
  if (units.size < 2 || units.has(undefined)) return [];
  if (isKnown ? units.size >= texts.size : 2 * units.size > texts.size) return [];
  const sample = [...units].slice(0, 3).join(' and in ');
  return [
    `${formatColumnName(column)} has numbers in ${sample}; convert them to one unit to make it numeric`,
  ];
}

/** True if the texts name the splits of a data set: Training, PublicTest. */
export function areSplitNames(texts: readonly string[]): boolean {
  const roles = new Set(texts.map(detectSplitRole));
  return roles.size > 1 && roles.has('train') && !roles.has(undefined);
}

/** Classifies a text column as boolean or categorical, or drops it if it has too many distinct values. */
function inferTextType(column: ColumnStats, { isIncremental }: InferOptions): TypeInference {
  const { numbers, dated, many } = column;
  const categories = [...column.texts.keys()].sort();
  if (numbers === 0 && !many && areSplitNames(categories)) return dropColumn('part');
  const classify = isIncremental ? classifyFirstBatch : classifyHighCardinality;
  const why = dated ? undefined : classify(column);
  const units = many || dated ? [] : warnOfMixedUnits(column);
  if (why !== undefined) return dropColumn(why, units);
  if (numbers > 0 || dated) return toInference(unlistedCategories, units);
  if (areBooleans(categories)) return toInference({ kind: 'truth' });
  const warnings = [...warnOfSimilarCategories(column, categories), ...units];
  return toInference({ kind: 'category', categories }, warnings);
}

/** With fewer rows, whole numbers may ascend by chance. */
const COUNTED_ROWS = 20;
/** Numbers between these may be years. */
const YEARS = [1800, 2100] as const;
/** In a row index with gaps, at least this share of the values must be the previous value plus 1. */
const MIN_STEP_SHARE = 0.5;

/** True for 0 1 2 … or 1 2 3 … over the whole table. */
function isRowIndex({ rows, numbers, steps, first }: ColumnStats): boolean {
  return rows > 1 && numbers === rows && steps === rows - 1 && (first === 0 || first === 1);
}

/** True for integers that ascend from any start, mostly by 1: a row index with gaps. */
function isRowIndexWithGaps(column: ColumnStats): boolean {
  const { rows, numbers, rises, steps, first, last } = column;
  const isRising = rows >= COUNTED_ROWS && numbers === rows && rises === rows - 1;
  const areYears = first >= YEARS[0] && last < YEARS[1];
  return (
    isRising &&
    first >= 0 &&
    !areYears &&
    hasIntegers(column) &&
    steps >= MIN_STEP_SHARE * (rows - 1)
  );
}

/**
 * True if a column could be a row index, even a shuffled or filtered one: it has non-negative integers whose range is
 * at least as large as the number of rows.
 */
function couldBeRowIndex(column: ColumnStats): boolean {
  const { least, largest } = plainRange(column);
  const isWhole = column.numbers === column.rows && hasIntegers(column) && least >= 0;
  return isWhole && column.rows > 1 && largest - least >= column.rows - 1;
}

/** Detects an index or id column in a table with a header. It may identify the rows, or groups of rows. */
function inferIdentifier(column: ColumnStats, isId = false): TypeInference | undefined {
  const { heading: name } = column;
  if (name === '' || INDEX_NAME.test(name)) {
    if (isRowIndex(column)) return dropColumn('index');
    if (couldBeRowIndex(column)) return dropColumn('identifier');
  }
  if (isRowIndexWithGaps(column) && !isMeasureName(name)) {
    const remedy = msg`keep it with --numeric ${formatColumnArgument(column)}`;
    return dropColumn('index', [
      msg`${formatColumnName(column)} is a row index and is dropped; ${remedy}`,
    ]);
  }
  const all = countPresent(column);
  if (!(isId || isIdName(name)) || column.numbers < all || !hasIntegers(column)) return undefined;
  // This is an estimate. In a borderline case, the second profiling pass counts exactly.
  const distinct = estimateDistinctNumbers(column);
  // A column with only two values is a flag, such as "member", not an identifier.
  if (Math.round(distinct) <= 2) return undefined;
  return distinct * MIN_ROWS_PER_VALUE > 2 * all
    ? dropColumn('identifier')
    : toInference(unlistedCategories);
}

/** Plausible ranges: spreadsheet serial days for 1990 to 2049, and Unix seconds for 1990 to 2039. */
const SERIAL = [32_874, 54_789] as const;
const SECONDS = [631_152_000, 2_208_988_800] as const;

/** True for a month and its year: 01.2023. */
function isMonth(value: number): boolean {
  const year = Math.round((value % 1) * 1e4);
  return value >= 1 && value < 13 && year >= 1900 && year < 2100;
}

/**
 * True for dates written as plain numbers: 20210304, 20210304123000, 01.2023, the spreadsheet day 44259, or Unix
 * seconds or milliseconds (1614861000) in a column such as created_at.
 */
function hasNumericDates(column: ColumnStats, { keepsUnixTimes }: InferOptions): boolean {
  const { least, largest } = plainRange(column);
  if (column.numbers < countPresent(column)) return false;
  const ends = [least, largest, column.first, column.last];
  // Require a leading zero, as in 01.2023: an ordinary decimal such as 1.2023 has none.
  if (column.codes > 0 && ends.every(isMonth)) return true;
  if (least >= SERIAL[0] && largest <= SERIAL[1]) return isDateName(column.heading);
  const isWithin = (unit: number) => least >= unit * SECONDS[0] && largest < unit * SECONDS[1];
  if (isWithin(1) || isWithin(1000))
    return !keepsUnixTimes && isEventTimeName(column.heading) && hasIntegers(column);
  const unit = least > 1e13 ? 1e6 : 1;
  if (least < unit * 19_000_101 || largest >= unit * 22_001_232) return false;
  // Without a date-like name, the first, last, minimum and maximum must all be valid dates, which is rarely chance.
  return DATE_NAME.test(column.heading) || !ends.map(numericDateToDays).some(Number.isNaN);
}

/** Number of texts tried first, to reject non-date columns quickly. */
const SAMPLE_TEXTS = 20;

/** Detects dates that the kernel cannot parse, but cells/written-dates.ts can; else undefined. */
function inferWrittenDate(
  { texts, many, dated, numbers }: ColumnStats,
  all: number,
  locale: TableLocale,
) {
  if (many || dated || numbers > 0) return undefined;
  const form: CellFormat = { dayFirst: locale.dayFirst, written: true };
  const read = createCellParser(dateColumn(form), locale);
  const isDate = (text: string) => !Number.isNaN(read(text));
  const sample = [...texts].slice(0, SAMPLE_TEXTS);
  if (2 * countMatchingCells(sample, isDate) < countMatchingCells(sample, () => true))
    return undefined;
  return coversColumn(countMatchingCells(texts, isDate), all)
    ? toInference({ kind: 'date', form })
    : undefined;
}

/** 9999-12-31 as days since 1970. */
const FOREVER = 2_932_896;
/** A two-digit year after the day and month: 04.03.01, 4-Mar-01. */
const SHORT_YEAR = /^\d\d?(?:([-/.])\d\d?\1|[-/. ]*[a-z]+[-/. ]*)\d\d(?!\d)/i;

/** Detects a date column and its order of day and month; undefined for any other column. */
function inferDate(
  column: ColumnStats,
  locale: TableLocale,
  { dayFirst: requested }: TableOptions,
): TypeInference | undefined {
  const marks = findMissingMarkers(column);
  const all = countPresent(column) - marks.cells;
  const { dateTexts, shortYears, dayFirsts: day, monthFirsts: month } = column;
  if (dateTexts === 0 || !coversColumn(dateTexts, all))
    return inferWrittenDate(column, all, locale);
  const missing = marks.texts.length > 0 && { missing: marks.texts };
  const notes = describeMarkers(column, marks);
  // Some texts are valid only with a leading two-digit year: 95/01/26 next to 01/03/04.
  if (shortYears > Math.max(day, month) && coversColumn(shortYears, all)) {
    const form = { dayFirst: true, yearFirst: true as const, ...missing };
    return { type: { kind: 'date', form }, doubts: [], notes };
  }
  const dayFirst = day === month ? locale.dayFirst : day > month;
  const warnings: Message[] = [];
  if (day === month && day > 0 && requested === undefined) {
    const order = dayFirst ? 'day, month, year' : 'month, day, year';
    const remedy = msg`override with --${dayFirst ? 'no-day-first' : 'day-first'}`;
    warnings.push(msg`${formatColumnName(column)}: dates are read as ${order}; ${remedy}`);
  }
  if (column.daysFirst.largest === FOREVER) {
    const rule = 'has 9999-12-31, a common placeholder for a missing date';
    warnings.push(
      msg`${formatColumnName(column)} ${rule}; use --missing-values 9999-12-31 to treat it as missing`,
    );
  }
  const sample = column.odd?.text ?? '';
  if (SHORT_YEAR.test(sample)) {
    const rule = 'a two-digit year after the day and month, read as 1930 to 2029';
    warnings.push(
      `${formatColumnName(column)}: ${quoteExcerpt(sample)} has ${rule}; use four digits ` +
        'for other years',
    );
  }
  return { type: { kind: 'date', form: { dayFirst, ...missing } }, doubts: warnings, notes };
}

type InferOptions = TableOptions & {
  /** True if the table has a header. An unnamed column is then a row index. */
  readonly named: boolean;
  readonly keepsPositions?: boolean | undefined;
  readonly splitsTagsIntoWords?: boolean | undefined;
  readonly isIncremental?: boolean | undefined;
  readonly ignoresSigns?: boolean | undefined;
  /** Unix times stay numbers, so that a radius or a distance is in their unit. */
  readonly keepsUnixTimes?: boolean;
  /** True if the column has ids, whatever its name. */
  readonly isId?: boolean;
  readonly asked?: Encoding | 'numeric' | undefined;
};

export function inferColumnType(
  column: ColumnStats,
  locale: TableLocale,
  options: InferOptions,
): TypeInference {
  const { named, asked } = options;
  if (countPresent(column) === 0) return dropColumn('empty');
  if (asked === 'text') return toInference({ kind: 'words' });
  if (asked === 'tags')
    return toInference({ kind: 'words', separator: chooseTagSeparator(column) });
  if (asked === 'categorical') return toInference(listCategories(column));
  // A column that is declared numeric gets a type or an error.
  if (asked === 'numeric') return inferNumberType(column, locale, options, true)!;
  const tags = inferTags(column, options);
  if (tags !== undefined) return tags;
  const identifier = named ? inferIdentifier(column, options.isId) : undefined;
  if (identifier !== undefined) return identifier;
  if (hasNumericDates(column, options)) {
    const inferred = toInference({ kind: 'date', form: { dayFirst: locale.dayFirst } });
    return addTimeZone(inferred, column, options.timeZone);
  }
  const number = inferNumberType(column, locale, options);
  if (number !== undefined && column.codes > 0 && hasIntegers(column)) {
    const warning = `${formatColumnName(column)} has numbers with leading zeros, like postal codes`;
    return toInference(unlistedCategories, [
      msg`${warning}, and is read as strings; override with --numeric`,
    ]);
  }
  if (number !== undefined) {
    if (named || !isRowIndex(column)) return number;
    const warning = msg`${formatColumnName(column)} is a row index; exclude it with --drop ${column.at}`;
    return { ...number, doubts: [...number.doubts, warning] };
  }
  const date = inferDate(column, locale, options);
  if (date !== undefined) return addTimeZone(date, column, options.timeZone);
  return (
    inferNumberList(column, locale.decimal) ??
    inferChoices(column) ??
    inferTextType(column, options)
  );
}
