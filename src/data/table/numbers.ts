// Detects numeric columns in any notation: decimal commas, units, clock times, markers for missing values.
import { splitAmount, findNegativeSuffix, stripSignSuffix } from '../cells/amounts.ts';
import { findSign, parseNumber } from '../cells/numbers.ts';
import { createCellParser } from '../cells/parser.ts';
import { toAscii } from '../cells/to-ascii.ts';
import { findCurrencySign } from '../cells/units.ts';
import { quoteExcerpt, positionedError } from '../parse/codes.ts';
import {
  BOTH_TIMES,
  estimateDistinctNumbers,
  listExamples,
  plainRange,
  countMatchingCells,
  type ColumnStats,
} from './column-stats.ts';
import { describeMarkers, findMissingMarkers } from './missing-markers.ts';
import { formatColumnName, formatColumnArgument, isIdName } from './names.ts';
import type { CellFormat } from '../../engine/dataset/schema.ts';
import type { TableOptions } from '../load/sample-options.ts';
import type { CsvShape } from '../probe/shapes.ts';
import { incrementCount, sumBy } from '../../base/lists.ts';
import { markCell, msg, type Message } from '../../base/message.ts';
import type { TableLocale, TypeInference, ColumnType } from './column-type.ts';

/** Any column may have this share of cells that do not fit: typos, markers for missing values. */
const MAX_INVALID_SHARE = 0.05;

/**
 * Cells such as <=50K and >50K are categories, not measurements, if the share of cells without < or > is below
 * `MIN_MEASURED_SHARE`, or if the column has at most `GROUPS` distinct values.
 */
const MIN_MEASURED_SHARE = 0.1;
const GROUPS = 6;

export const countPresent = ({ rows, missing }: ColumnStats) => rows - missing;
export const coversColumn = (cells: number, all: number) => {
  const invalid = all - cells;
  return (
    invalid === 0 || (invalid <= all * MAX_INVALID_SHARE && all > 0) || (invalid === 1 && all >= 6)
  );
};

export const countWithPoint = (column: ColumnStats) => column.numbers + column.points;
export const countWithComma = (column: ColumnStats) =>
  column.numbers - column.fractions + column.commas;

/** Guesses whether the plain numbers of a column are integers, by testing their sum. */
export const hasIntegers = (column: ColumnStats) => Number.isInteger(plainRange(column).sum);

/** The decimal sign of a column whose cells fit only one sign. */
export function findClearDecimal(column: ColumnStats): ',' | '.' | undefined {
  const all = countPresent(column);
  if (all === 0) return undefined;
  // If all cells are plain numbers, a single 0.125 shows the decimal sign.
  if (column.numbers === all && column.fractions > 0) return '.';
  const [point, comma] = [
    coversColumn(countWithPoint(column), all),
    coversColumn(countWithComma(column), all),
  ];
  if (point === comma) return undefined;
  return comma ? ',' : '.';
}

/** Warns about 1.234 if the only evidence for decimal commas is the semicolon delimiter. */
export function warnOfThousands(
  columns: readonly ColumnStats[],
  types: ReadonlyMap<number, ColumnType>,
): Message[] {
  if (columns.some((column) => findClearDecimal(column) !== undefined)) return [];
  return columns.flatMap((column) => {
    const type = types.get(column.at);
    const isRead = type?.kind === 'number' && type.form.decimal === ',';
    if (!isRead || column.grouped.largest === -Infinity) return [];
    const sample = (column.grouped.largest % 1000).toFixed(3);
    const remedy = msg`override with --decimal "."`;
    return [
      msg`${formatColumnName(column)}: in ${quoteExcerpt(sample)}, the point is read as a thousands separator; ${remedy}`,
    ];
  });
}

/** Warns if a column is dropped as an identifier or text although most of its cells are numbers. */
export function warnOfDroppedNumbers(column: ColumnStats, type: ColumnType | undefined): Message[] {
  if (type?.kind !== 'out' || type.why === 'asked') return [];
  const [all, cells] = [countPresent(column), column.numbers + column.eithers];
  if (cells === all || 2 * cells < all) return [];
  const example =
    column.odd === undefined ? '' : msg`, such as ${markCell(quoteExcerpt(column.odd.text))}`;
  const rule = msg`${cells} of ${all} cells are numbers, others are not${example}`;
  const remedy = msg`it is dropped; keep its numbers with --numeric ${formatColumnArgument(column)}`;
  return [msg`${formatColumnName(column)}: ${rule}: ${remedy}`];
}

/** Infers number and date conventions by a vote of the unambiguous columns. `before`, from the model, breaks ties. */
export function inferLocale(
  columns: readonly ColumnStats[],
  options: TableOptions,
  { delimiter }: CsvShape,
  before?: TableLocale,
): TableLocale {
  const signs = columns.map(findClearDecimal);
  const commas = sumBy(signs, (sign) => (sign === ',' ? 1 : sign === '.' ? -1 : 0));
  // 95/01/26 says nothing about the order of day and month.
  const days = sumBy(columns, ({ dayFirsts: day, monthFirsts: month, shortYears }) =>
    shortYears > Math.max(day, month) ? 0 : Math.sign(day - month),
  );
  const fallback = before ?? { decimal: delimiter === 59 ? ',' : '.', dayFirst: true };
  return {
    decimal: options.decimal ?? (commas === 0 ? fallback.decimal : commas > 0 ? ',' : '.'),
    dayFirst: options.dayFirst ?? (days === 0 ? fallback.dayFirst : days > 0),
  };
}

/** Currency prefixes other than ISO codes such as CHF. Any other letters are part of a name, as in A4. */
const CURRENCY = /^(fr|kr|r|rm|rp|rs|sfr|us|zł|руб)$/i;
/** A$ 5, HK$5 and R$ 5 are prices; A5 is a code. */
const DOLLARS = /^\p{L}{1,2} ?\$/u;

function isCurrency({ texts }: ColumnStats, unit: string): boolean {
  if (CURRENCY.test(unit) || findCurrencySign(unit) !== undefined) return true;
  if (Intl.supportedValuesOf('currency').includes(unit.toUpperCase())) return true;
  return unit.length <= 2 && [...texts.keys()].some((text) => DOLLARS.test(text));
}

/** True for codes such as R1 and R2. Prices would have more digits, or a decimal separator. */
function areShortCodes({ texts, many }: ColumnStats): boolean {
  const withDigits = [...texts.keys()].filter((text) => /\d/.test(text));
  return (
    !many && withDigits.length > 0 && withDigits.every((text) => /^\p{L}{1,2}\d{1,2}$/u.test(text))
  );
}

/** Units that are evidently such, like kg or m2. Other digits, and letters that look like digits, are typos: 4o8, 12OO. */
const CLEAR_UNIT = /^(?![oil.,]+$)(?:[^\s\d]{2,}|[^\s\d]*(?:m|ft|in|s)\^?[23])$/i;

/** The unit of a column's numbers; undefined if there are several, or if bare numbers may mean something else. */
function inferUnit(column: ColumnStats, all: number): string | undefined {
  const { unit, unitFirst, unitEithers, otherUnits } = column;
  if (unit === '') return undefined;
  const isPrice = isCurrency(column, unit) && !areShortCodes(column);
  if (unitFirst && !isPrice) return undefined;
  const sign = isPrice && column.eithers > 0 ? inferSign(column) : undefined;
  const isForeign = Boolean(sign) && sign !== findCurrencySign(unit);
  // Bare numbers share the suffix only if it is clearly a unit, as in 12 m². A single letter (12a, a house number)
  // or several words ("3 or more", a category) count as a unit only if at least half of the cells have them.
  const isClear = CLEAR_UNIT.test(unit) && otherUnits === 0 && !isForeign;
  return isClear || 2 * unitEithers >= all ? unit : undefined;
}

/**
 * Infers the decimal separator if every separator is followed by three digits, and three-digit integers occur too. Next
 * to 950, the comma in 1,040 groups thousands: real decimals would be on every number, or vary in length.
 */
function inferDecimalByGrouping(column: ColumnStats): ',' | '.' | undefined {
  const texts = [...column.texts.keys()];
  const [, sign] = texts.map((text) => /\d([.,])\d{3}(?!\d)/.exec(text)).find(Boolean) ?? [];
  const { largest } = plainRange(column);
  const hasHundreds =
    (column.numbers > 0 && hasIntegers(column) && largest >= 100) ||
    texts.some((text) => /^\D*[1-9]\d\d\D*$/.test(text));
  if (sign === undefined || !hasHundreds) return undefined;
  return sign === ',' ? '.' : ',';
}

/** The decimal separator of `all` numbers of a column: from themselves or, if they allow both, from the other columns. */
function inferDecimal(column: ColumnStats, all: number, locale: TableLocale): ',' | '.' {
  const { numbers, fractions, unitPoints, unitCommas } = column;
  const points = countWithPoint(column) + unitPoints;
  const commas = countWithComma(column) + unitCommas;
  const [point, comma] = [coversColumn(points, all), coversColumn(commas, all)];
  if (numbers === all && (locale.decimal === '.' || !comma || fractions > 0)) return '.';
  if (point && comma) return inferDecimalByGrouping(column) ?? locale.decimal;
  return points >= commas ? '.' : ',';
}

type NumberFormat = { readonly form: CellFormat; readonly cells: number };

const createFormParser = (form: CellFormat) =>
  createCellParser(
    { kind: 'number', name: '', at: 0, to: 0, form },
    { decimal: '.', dayFirst: true },
  );

/** A suffix, such as H in 11.0 H, counts as a flag only if at least this share of the cells are bare numbers. */
const BARE = 0.1;
/**
 * Suffixes that may be a unit or a multiplier: 1.75 m is metres or millions. They count as multipliers if the column
 * also has clear multipliers, such as 2M or $2m, and these are more than typos.
 */
const UNCLEAR = /^[^$]*\d *(m|mm|[Mm][Ii]|b|bi|bin|cr|jt|md|mil|rb|l)\.?$/;

/** How to read numbers with multipliers or flags; undefined if there are none, or all have the same unit. */
function inferAmountFormat(
  column: ColumnStats,
  all: number,
  locale: TableLocale,
): NumberFormat | undefined {
  const { texts, many, numbers, eithers, fractions } = column;
  // A quoted number with a leading zero marks a column of codes: '02134.
  if (many || [...texts.keys()].some((text) => /^['"=]0\d/.test(text))) return undefined;
  const negative = findNegativeSuffix([...texts.keys()].map(toAscii));
  const bare = (text: string) =>
    negative === undefined ? toAscii(text) : stripSignSuffix(toAscii(text));
  const amounts = [...texts.keys()].map(bare).flatMap((text) => {
    const amount = splitAmount(text);
    return amount === undefined ? [] : [{ ...amount, text }];
  });
  const spans = amounts.flatMap(({ kind, factor }) => (kind === 'span' ? [factor] : []));
  const hasHours = new Set(spans).size > 1 || amounts.some(({ kind }) => kind === 'hours');
  const multiples = amounts.filter(({ kind }) => kind === 'multiple');
  const unclear = multiples.filter(({ text }) => UNCLEAR.test(text));
  const isClear = hasHours || !coversColumn(unclear.length, multiples.length);
  const hasFlags = amounts.some(({ kind }) => kind === 'flag') && numbers + eithers >= BARE * all;
  if (!isClear && !hasFlags && negative === undefined) return undefined;
  const countParsable = (decimal: ',' | '.') =>
    countMatchingCells(
      texts,
      (text) => !Number.isNaN(parseNumber(splitAmount(bare(text))?.digits ?? bare(text), decimal)),
    );
  const [points, commas] = [countParsable('.'), countParsable(',')];
  const either = fractions > 0 ? '.' : locale.decimal;
  const form: CellFormat = {
    decimal: points === commas ? either : points > commas ? '.' : ',',
    amounts: true,
    ...(negative !== undefined && { negative }),
    ...(hasHours && { times: 'hours' }),
  };
  const read = createFormParser(form);
  return { form, cells: numbers + countMatchingCells(texts, (text) => !Number.isNaN(read(text))) };
}

/** The most frequent form of a column's numbers, and its count. */
function inferNumberFormat(column: ColumnStats, all: number, locale: TableLocale): NumberFormat {
  const { numbers, eithers, unitEithers, times, timeBits } = column;
  const unit = inferUnit(column, all);
  const cells = numbers + eithers + (unit === undefined ? 0 : unitEithers);
  const amounts = inferAmountFormat(column, all, locale);
  // Prefer amounts on a tie, so that a duration such as PT45M is read as a time.
  if (amounts !== undefined && amounts.cells >= Math.max(cells, numbers + times)) return amounts;
  if (numbers + times > cells) {
    const form = timeBits === BOTH_TIMES ? ('minutes' as const) : ('hours' as const);
    return { form: { decimal: '.', times: form }, cells: numbers + times };
  }
  const decimal = inferDecimal(column, cells, locale);
  return { form: { decimal, ...(unit !== undefined && { unit }) }, cells };
}

/** The currency or percent sign of a column: the one that nearly all cells with a sign have, or '' if none has one. */
export function inferSign({ texts, samples }: ColumnStats): string | undefined {
  const counts = new Map<string, number>();
  for (const [text, cells] of [...texts, ...samples.map((sample) => [sample, 1] as const)]) {
    const sign = findSign(text);
    if (sign !== undefined) incrementCount(counts, sign, cells);
  }
  if (counts.size === 0) return '';
  const all = sumBy([...counts.values()]);
  return [...counts].find(([, cells]) => cells >= (1 - MAX_INVALID_SHARE) * all)?.[0];
}

/** A cell such as 1,234, if the column parses with either decimal separator, but with different values. */
function findAmbiguousCell(column: ColumnStats, all: number): string | undefined {
  const { texts, samples, grouped, unitPoints, unitCommas } = column;
  const bothWays =
    coversColumn(countWithPoint(column) + unitPoints, all) &&
    coversColumn(countWithComma(column) + unitCommas, all);
  if (!bothWays || column.points + unitPoints + column.commas + unitCommas === 0) return undefined;
  const plain = grouped.largest === -Infinity ? [] : [grouped.largest.toFixed(3)];
  return [...texts.keys(), ...samples, ...plain].find((text) =>
    /^\D*[1-9]\d{0,2}[.,]\d{3}(?![.,]?\d)/.test(toAscii(text)),
  );
}

function warnOfAmbiguousDecimal(
  column: ColumnStats,
  cell: string,
  { decimal }: CellFormat,
): Message {
  const sign = /\d([.,])\d/.exec(toAscii(cell))![1];
  const role = sign === decimal ? 'the decimal separator' : 'a thousands separator';
  const remedy = msg`override with --decimal "${decimal === '.' ? ',' : '.'}"`;
  return msg`${formatColumnName(column)}: in ${quoteExcerpt(cell)}, the ${sign === ',' ? 'comma' : 'point'} is read as ${role}; ${remedy}`;
}

/** True if < and > mark categories (<=50K, >50K), not detection limits (<0.1), which occur among ordinary numbers. */
function hasGroups(column: ColumnStats, cells: number): boolean {
  const { limits, unitEithers, commas, texts, many } = column;
  if (limits === 0) return false;
  const distinct = estimateDistinctNumbers(column) + (unitEithers + commas > 0 ? texts.size : 0);
  return cells - limits < MIN_MEASURED_SHARE * cells || (!many && distinct <= GROUPS);
}

/** Numbers with up to so many distinct values may be codes, if other cells are among them. */
const DISTINCT = 20;
/** A code such as V57, PC 17599 or 85123A. */
const CODE = /^(?!.*\p{Ll}{2})\p{Lu}\D*\d|^\d+(?:[A-Z]{1,2}|[a-f])$/u;

/** True if most cells are varied numbers. The others may be anything but codes: SUPP, see note 2, 0.43/0.45. */
function isMostlyNumeric(column: ColumnStats, { form, cells }: NumberFormat, all: number): boolean {
  if (2 * cells <= all) return false;
  const read = createFormParser(form);
  const examples = listExamples(column);
  const odd = examples.filter((text) => Number.isNaN(read(text)));
  const estimateCells = (text: string) =>
    column.many ? (all - cells) / odd.length : column.texts.get(text)!;
  const areRare = (pattern: RegExp) =>
    coversColumn(all - sumBy(odd, (text) => (pattern.test(text) ? estimateCells(text) : 0)), all);
  const distinct = estimateDistinctNumbers(column) + examples.length - odd.length;
  const isMeasured = column.fractions > 0 || column.unitPoints !== column.unitCommas;
  if (areRare(/\p{N}/u)) return isMeasured || distinct > DISTINCT;
  if (isIdName(column.heading) || !areRare(CODE)) return false;
  return distinct > DISTINCT || (isMeasured && 2 * distinct > cells);
}

/**
 * Detects a numeric column; undefined for any other column. `isForced`: the user has declared it numeric.
 * @throws ERR_DATA for a declared column without numbers
 */
export function inferNumberType(
  column: ColumnStats,
  locale: TableLocale,
  options: TableOptions & { readonly ignoresSigns?: boolean | undefined },
  isForced = false,
): TypeInference | undefined {
  const markers = findMissingMarkers(column);
  const all = countPresent(column) - markers.cells;
  const format = inferNumberFormat(column, all, locale);
  const { form, cells } = format;
  if (isForced && cells === 0) {
    const { path = '', line = 1, text = '' } = column.odd ?? {};
    const rule = msg`--numeric: ${formatColumnName(column)} has no numeric values`;
    throw positionedError(path, line, 1, rule, quoteExcerpt(text));
  }
  const areNumbers = coversColumn(cells, all) || isMostlyNumeric(column, format, all);
  const texts = [...column.texts.keys()];
  const areMixed = ['%', '‰'].every((sign) => texts.some((text) => text.includes(sign)));
  const isNone = cells === 0 || !areNumbers || areMixed || hasGroups(column, cells);
  if (!isForced && isNone) return undefined;
  const isOpen = form.times === undefined && options.decimal === undefined;
  const ambiguous = isOpen ? findAmbiguousCell(column, cells) : undefined;
  const missing = markers.texts.length > 0 && { missing: markers.texts };
  const found = options.ignoresSigns ? undefined : inferSign(column);
  // A rare €5 among amounts in USD does not give the column its sign.
  const sign = found && (findCurrencySign(form.unit ?? '') ?? found);
  const limits = `${formatColumnName(column)}: censored values such as <0.1 are read as their limit (${column.limits} cells)`;
  return {
    type: { kind: 'number', form: { ...form, ...missing, ...(sign !== undefined && { sign }) } },
    doubts: ambiguous === undefined ? [] : [warnOfAmbiguousDecimal(column, ambiguous, form)],
    notes: [...describeMarkers(column, markers), ...(column.limits > 0 ? [limits] : [])],
  };
}
