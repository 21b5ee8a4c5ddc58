// Infers the type of each column from all its cells, and decides how to use it. If another reading is plausible, the
// judgement carries a warning ("doubt") that names the overriding option.
import { truthPairs } from '../../base/truths.ts';
import { readerOf } from '../cells/read.ts';
import { roleOf } from '../open/parts.ts';
import { quoted } from '../parse/codes.ts';
import { distinctNumbers, plainRange, cellsWith, type ColumnFacts } from './facts.ts';
import { marksNote, marksOf } from './marks.ts';
import {
  DATE_NAME,
  INDEX_NAME,
  isDateName,
  isEventTimeName,
  isIdName,
  isMeasureName,
  nameOf,
  reference,
} from './names.ts';
import { enough, hasIntegers, judgeNumber, present } from './numbers.ts';
import { judgeChoices, judgeNumbers, numberedDay } from './parts.ts';
import { dateColumn, type CellForm, type Reason } from '../../engine/dataset/schema.ts';
import type { TableOptions } from '../load/sample-options.ts';
import { groupsOf } from '../../base/lists.ts';
import { foldedLabel } from '../load/classes.ts';
import type { Habits, Judgement, Judged } from './judgement.ts';

const judged = (judgement: Judgement, doubts: readonly string[] = []): Judged => {
  return { judgement, doubts };
};
const out = (why: Reason, doubts: readonly string[] = []) => judged({ kind: 'out', why }, doubts);
/** A categorical column with numeric values, which a second profiling pass must list. */
const openCategories = { kind: 'category', categories: undefined } as const;

/** Maximum number of categories: by default, and for a column named in --categorical. */
export const CATEGORIES = 1000;
export const CATEGORIES_MAX = 65_536;
/** Minimum mean rows per value for an id column to be a category: shop ids usually qualify, customer ids do not. */
const ROWS_EACH = 5;

function areTruths(texts: readonly string[]): boolean {
  const found = new Set(texts.map((text) => text.toLowerCase()));
  return found.size === 2 && truthPairs.some((pair) => pair.every((text) => found.has(text)));
}

/** If a column has too many distinct values to be a category, says whether it is text or an identifier. */
export function tooDistinct(column: ColumnFacts): Reason | undefined {
  const { texts, others, textBytes, many } = column;
  const all = present(column);
  // An id-like name with only two values is a flag, such as "member", not an identifier.
  const mayName = isIdName(column.heading) && texts.size > 2;
  const repeats = !mayName || all >= ROWS_EACH * texts.size;
  const isName = !repeats || (all > 3 && texts.size >= all) || (all >= 20 && texts.size > all / 2);
  if (!many && texts.size <= CATEGORIES && !isName) return undefined;
  return textBytes / Math.max(others, 1) > 25 ? 'text' : 'identifier';
}

/** Warns of two categories that are probably different spellings of one. */
function alikeDoubts(column: ColumnFacts, categories: readonly string[]): readonly string[] {
  const [one, other] =
    [...groupsOf(categories, foldedLabel).values()].find((all) => all.length > 1) ?? [];
  if (one === undefined) return [];
  const pair = `${quoted(one)} and ${quoted(other!)}`;
  return [`${nameOf(column)} has ${pair}, which count as two; write them alike to make them one`];
}

/** A number with a unit, or with a space and a word. "3 boxes" is a measurement; 12a is a house number. */
const MEASURE =
  /^[+-]?[\d.,' ]*\d(?: ?([µmkcd]?[glm]|[kmg]?w|[km]?v|t|lbs?|oz|in|ft|yd|mi|m²|sqm|sqft|ha|[kmgt]i?b|[km]?hz|°[cf]|[%‰])| (\p{L}{3,}))\.?$/iu;

/** Warns of a column that is not read as numbers because its units differ: 2 kg, 500 g. */
function unitDoubts({ texts, ...column }: ColumnFacts): readonly string[] {
  const found = [...texts.keys()].map((text) => MEASURE.exec(text));
  const units = new Set(found.map((parts) => parts?.[1] ?? parts?.[2]));
  const isKnown = found.every((parts) => parts?.[1] !== undefined);
  if (units.size < 2 || units.has(undefined)) return [];
  if (isKnown ? units.size >= texts.size : 2 * units.size > texts.size) return [];
  const some = [...units].slice(0, 3).join(' and in ');
  return [`${nameOf(column)} has numbers in ${some}; write all in one unit to make them numbers`];
}

/** True if the texts name the splits of a data set: Training, PublicTest. */
export function areParts(texts: readonly string[]): boolean {
  const roles = new Set(texts.map(roleOf));
  return roles.size > 1 && roles.has('train') && !roles.has(undefined);
}

/** Classifies a text column as boolean or categorical, or drops it if it has too many distinct values. */
function judgeTexts(column: ColumnFacts): Judged {
  const { numbers, dated, many } = column;
  const categories = [...column.texts.keys()].sort();
  if (numbers === 0 && !many && areParts(categories)) return out('part');
  const why = dated ? undefined : tooDistinct(column);
  const units = many || dated ? [] : unitDoubts(column);
  if (why !== undefined) return out(why, units);
  if (numbers > 0 || dated) return judged(openCategories, units);
  if (areTruths(categories)) return judged({ kind: 'truth' });
  const doubts = [...alikeDoubts(column, categories), ...units];
  return judged({ kind: 'category', categories }, doubts);
}

/** With fewer rows, whole numbers may ascend by chance. */
const COUNTED_ROWS = 20;
/** Numbers between these may be years. */
const YEARS = [1800, 2100] as const;
/** In a row index with gaps, at least this share of the values must be the previous value plus 1. */
const STEPS_LEFT = 0.5;

/** True for 0 1 2 … or 1 2 3 … over the whole table. */
function countsRows({ rows, numbers, steps, first }: ColumnFacts): boolean {
  return rows > 1 && numbers === rows && steps === rows - 1 && (first === 0 || first === 1);
}

/** True for integers that ascend from any start, mostly by 1: a row index with gaps. */
function countsMostRows(column: ColumnFacts): boolean {
  const { rows, numbers, rises, steps, first, last } = column;
  const isRising = rows >= COUNTED_ROWS && numbers === rows && rises === rows - 1;
  const areYears = first >= YEARS[0] && last < YEARS[1];
  return (
    isRising && first >= 0 && !areYears && hasIntegers(column) && steps >= STEPS_LEFT * (rows - 1)
  );
}

/**
 * True if a column could be a row index, even a shuffled or filtered one: it has non-negative integers whose range is
 * at least as large as the number of rows.
 */
function couldNumberRows(column: ColumnFacts): boolean {
  const { least, largest } = plainRange(column);
  const isWhole = column.numbers === column.rows && hasIntegers(column) && least >= 0;
  return isWhole && column.rows > 1 && largest - least >= column.rows - 1;
}

/** Detects an index or id column in a table with a header. It may identify the rows, or groups of rows. */
function judgeIdentifier(column: ColumnFacts): Judged | undefined {
  const { heading: name } = column;
  if (name === '' || INDEX_NAME.test(name)) {
    if (countsRows(column)) return out('index');
    if (couldNumberRows(column)) return out('identifier');
  }
  if (countsMostRows(column) && !isMeasureName(name)) {
    const remedy = `--numeric ${reference(column)} takes it in`;
    return out('index', [`${nameOf(column)} counts the rows and is left out; ${remedy}`]);
  }
  const all = present(column);
  if (!isIdName(name) || column.numbers < all || !hasIntegers(column)) return undefined;
  // This is an estimate. In a borderline case, the second profiling pass counts exactly.
  const distinct = distinctNumbers(column);
  // A column with only two values is a flag, such as "member", not an identifier.
  if (Math.round(distinct) <= 2) return undefined;
  return distinct * ROWS_EACH > 2 * all ? out('identifier') : judged(openCategories);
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
function hasNumberedDates(column: ColumnFacts): boolean {
  const { least, largest } = plainRange(column);
  if (column.numbers < present(column)) return false;
  const ends = [least, largest, column.first, column.last];
  // Require a leading zero, as in 01.2023: an ordinary decimal such as 1.2023 has none.
  if (column.codes > 0 && ends.every(isMonth)) return true;
  if (least >= SERIAL[0] && largest <= SERIAL[1]) return isDateName(column.heading);
  const isWithin = (unit: number) => least >= unit * SECONDS[0] && largest < unit * SECONDS[1];
  if (isWithin(1) || isWithin(1000)) return isEventTimeName(column.heading) && hasIntegers(column);
  const unit = least > 1e13 ? 1e6 : 1;
  if (least < unit * 19_000_101 || largest >= unit * 22_001_232) return false;
  // Without a date-like name, the first, last, minimum and maximum must all be valid dates, which is rarely chance.
  return DATE_NAME.test(column.heading) || !ends.map(numberedDay).some(Number.isNaN);
}

/** Number of texts tried first, to reject non-date columns quickly. */
const SHOWING = 20;

/** Detects dates that the kernel cannot parse, but cells/written-dates.ts can; else undefined. */
function judgeWritten({ texts, many, dated, numbers }: ColumnFacts, all: number, habits: Habits) {
  if (many || dated || numbers > 0) return undefined;
  const form: CellForm = { dayFirst: habits.dayFirst, written: true };
  const read = readerOf(dateColumn(form), habits);
  const isDate = (text: string) => !Number.isNaN(read(text));
  const some = [...texts].slice(0, SHOWING);
  if (2 * cellsWith(some, isDate) < cellsWith(some, () => true)) return undefined;
  return enough(cellsWith(texts, isDate), all) ? judged({ kind: 'date', form }) : undefined;
}

/** 9999-12-31 as days since 1970. */
const FOREVER = 2_932_896;
/** A two-digit year after the day and month: 04.03.01, 4-Mar-01. */
const SHORT_YEAR = /^\d\d?(?:([-/.])\d\d?\1|[-/. ]*[a-z]+[-/. ]*)\d\d(?!\d)/i;

/** Detects a date column and its order of day and month; undefined for any other column. */
function judgeDate(
  column: ColumnFacts,
  habits: Habits,
  { dayFirst: asked }: TableOptions,
): Judged | undefined {
  const marks = marksOf(column);
  const all = present(column) - marks.cells;
  const { dateTexts, shortYears, dayFirsts: day, monthFirsts: month } = column;
  if (dateTexts === 0 || !enough(dateTexts, all)) return judgeWritten(column, all, habits);
  const missing = marks.texts.length > 0 && { missing: marks.texts };
  const notes = marksNote(column, marks);
  // Some texts are valid only with a leading two-digit year: 95/01/26 next to 01/03/04.
  if (shortYears > Math.max(day, month) && enough(shortYears, all)) {
    const form = { dayFirst: true, yearFirst: true as const, ...missing };
    return { judgement: { kind: 'date', form }, doubts: [], notes };
  }
  const dayFirst = day === month ? habits.dayFirst : day > month;
  const doubts: string[] = [];
  if (day === month && day > 0 && asked === undefined) {
    const how = dayFirst ? 'day, month, year' : 'month, day, year';
    const remedy = `--${dayFirst ? 'no-' : ''}day-first reads them the other way`;
    doubts.push(`${nameOf(column)}: dates are read as ${how}; ${remedy}`);
  }
  if (column.daysFirst.largest === FOREVER) {
    const rule = 'has 9999-12-31, which stands for no date in databases';
    doubts.push(`${nameOf(column)} ${rule}; --missing-values 9999-12-31 counts it as missing`);
  }
  const sample = column.odd?.text ?? '';
  if (SHORT_YEAR.test(sample)) {
    const rule = 'a year of two digits behind the day and the month, from 1930 to 2029';
    doubts.push(
      `${nameOf(column)}: ${quoted(sample)} has ${rule}; write four digits if it is another one`,
    );
  }
  return { judgement: { kind: 'date', form: { dayFirst, ...missing } }, doubts, notes };
}

type Judging = TableOptions & {
  /** True if the table has a header. An unnamed column is then a row index. */
  readonly named: boolean;
  readonly asked?: 'categorical' | 'numeric' | 'text' | undefined;
};

/** Judges the kind of a column. */
export function judgeColumn(column: ColumnFacts, habits: Habits, options: Judging): Judged {
  const { named, asked } = options;
  if (present(column) === 0) return out('empty');
  if (asked === 'text') return judged({ kind: 'words' });
  if (asked === 'categorical') {
    const isWhole = !column.many && !column.dated && column.numbers === 0;
    const categories = [...column.texts.keys()].sort();
    return judged(isWhole ? { kind: 'category', categories } : openCategories);
  }
  // A column that is declared numeric gets a judgement or an error.
  if (asked === 'numeric') return judgeNumber(column, habits, options, true)!;
  const identifier = named ? judgeIdentifier(column) : undefined;
  if (identifier !== undefined) return identifier;
  if (hasNumberedDates(column)) {
    return judged({ kind: 'date', form: { dayFirst: habits.dayFirst } });
  }
  const number = judgeNumber(column, habits, options);
  if (number !== undefined && column.codes > 0 && hasIntegers(column)) {
    const doubt = `${nameOf(column)} has numbers with a zero in front, such as those of a postal code`;
    return judged(openCategories, [`${doubt}, and is read as texts; --numeric reads numbers`]);
  }
  if (number !== undefined) {
    if (named || !countsRows(column)) return number;
    const doubt = `${nameOf(column)} counts the rows; --drop ${column.at} leaves it out`;
    return { ...number, doubts: [...number.doubts, doubt] };
  }
  return (
    judgeDate(column, habits, options) ??
    judgeNumbers(column, habits.decimal) ??
    judgeChoices(column) ??
    judgeTexts(column)
  );
}
