// Detects numeric columns in any notation: decimal commas, units, clock times, markers for missing values.
import { amountIn, negativeIn, withoutSide } from '../cells/amounts.ts';
import { numberOf } from '../cells/numbers.ts';
import { readerOf } from '../cells/read.ts';
import { western } from '../cells/western.ts';
import { quoted, errorAt } from '../parse/codes.ts';
import { BOTH_TIMES, distinctNumbers, plainRange, cellsWith, type ColumnFacts } from './facts.ts';
import { bitsIn, marksNote, marksOf } from './marks.ts';
import { nameOf, reference } from './names.ts';
import type { CellForm } from '../../engine/dataset/schema.ts';
import type { TableOptions } from '../load/sample-options.ts';
import type { CsvShape } from '../probe/shapes.ts';
import { sumOf } from '../../base/lists.ts';
import type { Habits, Judged, Judgement } from './judgement.ts';

/** Maximum share of non-numeric cells in a numeric column: typos, markers for missing values. */
const ODD_SHARE = 0.05;

/**
 * Cells such as <=50K and >50K are categories, not measurements, if the share of cells without < or > is below
 * `LEAST_MEASURED`, or if the column has at most `GROUPS` distinct values.
 */
const LEAST_MEASURED = 0.1;
const GROUPS = 6;

export const present = ({ rows, missing }: ColumnFacts) => rows - missing;
export const enough = (cells: number, all: number) => {
  const odd = all - cells;
  return odd === 0 || (odd <= all * ODD_SHARE && all > 0) || (odd === 1 && all >= 6);
};

export const asPoint = (column: ColumnFacts) => column.numbers + column.points;
export const asComma = (column: ColumnFacts) => column.numbers - column.fractions + column.commas;

/** Guesses whether the plain numbers of a column are integers, by testing their sum. */
export const hasIntegers = (column: ColumnFacts) => Number.isInteger(plainRange(column).sum);

/** The decimal sign of a column whose cells fit only one sign. */
function clearDecimal(column: ColumnFacts): ',' | '.' | undefined {
  const all = present(column);
  if (all === 0) return undefined;
  // If all cells are plain numbers, a single 0.125 shows the decimal sign.
  if (column.numbers === all && column.fractions > 0) return '.';
  const [point, comma] = [enough(asPoint(column), all), enough(asComma(column), all)];
  if (point === comma) return undefined;
  return comma ? ',' : '.';
}

/** Warns about 1.234 if the only evidence for decimal commas is the semicolon delimiter. */
export function thousandsDoubts(
  columns: readonly ColumnFacts[],
  judged: ReadonlyMap<number, Judgement>,
): string[] {
  if (columns.some((column) => clearDecimal(column) !== undefined)) return [];
  return columns.flatMap((column) => {
    const judgement = judged.get(column.at);
    const isRead = judgement?.kind === 'number' && judgement.form.decimal === ',';
    if (!isRead || column.grouped.largest === -Infinity) return [];
    const sample = (column.grouped.largest % 1000).toFixed(3);
    const remedy = '--decimal "." reads it the other way';
    return [
      `${nameOf(column)}: ${quoted(sample)} is read so that a point separates thousands; ${remedy}`,
    ];
  });
}

/** Warns if a column is dropped as an identifier or text although most of its cells are numbers. */
export function leftOutDoubt(column: ColumnFacts, judgement: Judgement | undefined): string[] {
  if (judgement?.kind !== 'out' || judgement.why === 'asked') return [];
  const [all, cells] = [present(column), column.numbers + column.eithers];
  if (cells === all || 2 * cells < all) return [];
  const found = column.odd === undefined ? '' : `, such as ${quoted(column.odd.text)}`;
  const rule = `${cells} of ${all} cells are numbers, others are not${found}`;
  const remedy = `it is left out; --numeric ${reference(column)} reads the numbers`;
  return [`${nameOf(column)}: ${rule}: ${remedy}`];
}

/** Infers number and date conventions by a vote of the unambiguous columns. `before`, from the model, breaks ties. */
export function habitsOf(
  columns: readonly ColumnFacts[],
  asked: TableOptions,
  { delimiter }: CsvShape,
  before?: Habits,
): Habits {
  const signs = columns.map(clearDecimal);
  const commas = sumOf(signs, (sign) => (sign === ',' ? 1 : sign === '.' ? -1 : 0));
  // 95/01/26 says nothing about the order of day and month.
  const days = sumOf(columns, ({ dayFirsts: day, monthFirsts: month, shortYears }) =>
    shortYears > Math.max(day, month) ? 0 : Math.sign(day - month),
  );
  const usual = before ?? { decimal: delimiter === 59 ? ',' : '.', dayFirst: true };
  return {
    decimal: asked.decimal ?? (commas === 0 ? usual.decimal : commas > 0 ? ',' : '.'),
    dayFirst: asked.dayFirst ?? (days === 0 ? usual.dayFirst : days > 0),
  };
}

/** Currency prefixes other than ISO codes such as CHF. Any other letters are part of a name, as in A4. */
const CURRENCY = /^(fr|kr|r|rm|rp|rs|sfr|us|zł|руб)$/i;
/** A$ 5, HK$5 and R$ 5 are prices; A5 is a code. */
const DOLLARS = /^\p{L}{1,2} ?\$/u;

function isCurrency({ texts }: ColumnFacts, unit: string): boolean {
  if (CURRENCY.test(unit)) return true;
  if (Intl.supportedValuesOf('currency').includes(unit.toUpperCase())) return true;
  return unit.length <= 2 && [...texts.keys()].some((text) => DOLLARS.test(text));
}

/** True for codes such as R1 and R2. Prices would have more digits, or a decimal separator. */
function areShortCodes({ texts, many }: ColumnFacts): boolean {
  const found = [...texts.keys()].filter((text) => /\d/.test(text));
  return !many && found.length > 0 && found.every((text) => /^\p{L}{1,2}\d{1,2}$/u.test(text));
}

/** The unit of a column's numbers; undefined if there are several, or if bare numbers may mean something else. */
function unitOf(column: ColumnFacts, all: number): string | undefined {
  const { unit, unitFirst, unitEithers, otherUnits } = column;
  if (unit === '') return undefined;
  const isPrice = isCurrency(column, unit) && !areShortCodes(column);
  if (unitFirst && !isPrice) return undefined;
  // Bare numbers share the suffix only if it is clearly a unit, as in 12 m². A single letter (12a, a house number)
  // or several words ("3 or more", a category) count as a unit only if at least half of the cells have them.
  const isClear = /^\S{2,}$/.test(unit) && otherUnits === 0;
  return isClear || 2 * unitEithers >= all ? unit : undefined;
}

/**
 * Infers the decimal separator if every separator is followed by three digits, and three-digit integers occur too. Next
 * to 950, the comma in 1,040 groups thousands: real decimals would be on every number, or vary in length.
 */
function besideHundreds(column: ColumnFacts): ',' | '.' | undefined {
  const texts = [...column.texts.keys()];
  const [, sign] = texts.map((text) => /\d([.,])\d{3}(?!\d)/.exec(text)).find(Boolean) ?? [];
  const { largest } = plainRange(column);
  const hasHundreds =
    (column.numbers > 0 && hasIntegers(column) && largest >= 100) ||
    texts.some((text) => /^\D*[1-9]\d\d\D*$/.test(text));
  if (sign === undefined || !hasHundreds) return undefined;
  return sign === ',' ? '.' : ',';
}

/** The decimal separator of a column: from its own cells or, if they allow both, from the other columns. */
function decimalIn(column: ColumnFacts, all: number, habits: Habits): ',' | '.' {
  const { numbers, fractions, unitPoints, unitCommas } = column;
  const points = asPoint(column) + unitPoints;
  const commas = asComma(column) + unitCommas;
  const [point, comma] = [enough(points, all), enough(commas, all)];
  if (numbers === all && (habits.decimal === '.' || !comma || fractions > 0)) return '.';
  if (point && comma) return besideHundreds(column) ?? habits.decimal;
  return points >= commas ? '.' : ',';
}

type Reading = { readonly form: CellForm; readonly cells: number };

/** A suffix, such as H in 11.0 H, counts as a flag only if at least this share of the cells are bare numbers. */
const BARE = 0.1;
/**
 * Suffixes that may be a unit or a multiplier: 1.75 m is metres or millions. They count as multipliers if the column
 * also has a clear multiplier, such as 2M or $2m.
 */
const UNCLEAR = /^[^$]*\d *(m|mm|[Mm][Ii]|b|bi|bin|cr|jt|md|mil|rb|l)\.?$/;

/** How to read numbers with multipliers or flags; undefined if there are none, or all have the same unit. */
function amountsOf(column: ColumnFacts, all: number, habits: Habits): Reading | undefined {
  const { texts, many, numbers, eithers, fractions } = column;
  // A quoted number with a leading zero marks a column of codes: '02134.
  if (many || [...texts.keys()].some((text) => /^['"=]0\d/.test(text))) return undefined;
  const negative = negativeIn([...texts.keys()].map(western));
  const bare = (text: string) =>
    negative === undefined ? western(text) : withoutSide(western(text));
  const amounts = [...texts.keys()].map(bare).flatMap((text) => {
    const own = amountIn(text);
    return own === undefined ? [] : [{ ...own, text }];
  });
  const spans = amounts.flatMap(({ kind, factor }) => (kind === 'span' ? [factor] : []));
  const hasHours = new Set(spans).size > 1 || amounts.some(({ kind }) => kind === 'hours');
  const isClear =
    hasHours || amounts.some(({ kind, text }) => kind === 'multiple' && !UNCLEAR.test(text));
  const hasFlags = amounts.some(({ kind }) => kind === 'flag') && numbers + eithers >= BARE * all;
  if (!isClear && !hasFlags && negative === undefined) return undefined;
  const cellsBy = (decimal: ',' | '.') =>
    cellsWith(
      texts,
      (text) => !Number.isNaN(numberOf(amountIn(bare(text))?.digits ?? bare(text), decimal)),
    );
  const [points, commas] = [cellsBy('.'), cellsBy(',')];
  const either = fractions > 0 ? '.' : habits.decimal;
  const form: CellForm = {
    decimal: points === commas ? either : points > commas ? '.' : ',',
    amounts: true,
    ...(negative !== undefined && { negative }),
    ...(hasHours && { times: 'hours' }),
  };
  const read = readerOf({ kind: 'number', name: '', at: 0, to: 0, form }, habits);
  return { form, cells: numbers + cellsWith(texts, (text) => !Number.isNaN(read(text))) };
}

/** The most frequent form of a column's numbers, and its count. */
function readingOf(column: ColumnFacts, all: number, habits: Habits): Reading {
  const { numbers, eithers, unitEithers, times, timeBits } = column;
  const unit = unitOf(column, all);
  const cells = numbers + eithers + (unit === undefined ? 0 : unitEithers);
  const amounts = amountsOf(column, all, habits);
  // Prefer amounts on a tie, so that a duration such as PT45M is read as a time.
  if (amounts !== undefined && amounts.cells >= Math.max(cells, numbers + times)) return amounts;
  if (numbers + times > cells) {
    const form = timeBits === BOTH_TIMES ? ('minutes' as const) : ('hours' as const);
    return { form: { decimal: '.', times: form }, cells: numbers + times };
  }
  const decimal = decimalIn(column, all, habits);
  return { form: { decimal, ...(unit !== undefined && { unit }) }, cells };
}

/** True if the column parses with either decimal separator, but with different values. */
function isAmbiguous(column: ColumnFacts, all: number): boolean {
  const { texts, numbers, unitPoints, unitCommas } = column;
  const [points, commas] = [column.points + unitPoints, column.commas + unitCommas];
  const bothWays =
    enough(asPoint(column) + unitPoints, all) && enough(asComma(column) + unitCommas, all);
  // 10% and 1000 € have only one reading.
  const hasPlain = numbers > 0 && (column.grouped.largest !== -Infinity || !hasIntegers(column));
  const hasSign = hasPlain || column.many || [...texts.keys()].some((text) => /[.,]\d/.test(text));
  return bothWays && hasSign && points + commas > 0;
}

function decimalDoubt(column: ColumnFacts, { decimal }: CellForm): string {
  const sample = column.odd?.text.split(/["\t;|]/).find((text) => /\d/.test(text)) ?? '';
  const other = decimal === '.' ? ',' : '.';
  const sign = /[.,]/.exec(sample)?.[0] ?? ',';
  const how = sign === decimal ? 'is the decimal sign' : 'separates thousands';
  const remedy = `--decimal "${other}" reads it the other way`;
  return `${nameOf(column)}: ${quoted(sample)} is read so that a ${sign === ',' ? 'comma' : 'point'} ${how}; ${remedy}`;
}

/** True if < and > mark categories (<=50K, >50K), not detection limits (<0.1), which occur among ordinary numbers. */
function hasGroups(column: ColumnFacts, cells: number): boolean {
  const { limits, unitEithers, commas, texts, many } = column;
  if (limits === 0) return false;
  const distinct = distinctNumbers(column) + (unitEithers + commas > 0 ? texts.size : 0);
  return cells - limits < LEAST_MEASURED * cells || (!many && distinct <= GROUPS);
}

/**
 * A numeric column may contain up to `WORDS` distinct words, if it has more than `DISTINCT` distinct numbers. Otherwise
 * a mix of numbers and words is treated as codes.
 */
const DISTINCT = 20;
const WORDS = 20;

/** True if most cells are varied numbers, and the rest are a few words without digits: SUPP, Contact agent. */
function areMostly(column: ColumnFacts, cells: number, all: number): boolean {
  if (2 * cells <= all) return false;
  const { texts, many, unread, otherUnits } = column;
  const isMeasured = column.fractions > 0 || column.unitPoints !== column.unitCommas;
  if (many) return bitsIn(column.unreadBits) <= WORDS && unread + otherUnits + cells >= all;
  const distinct = distinctNumbers(column) + texts.size;
  const words = [...texts].filter(([text]) => !/\p{N}/u.test(text));
  const rest = words.reduce((sum, [, own]) => sum + own, cells);
  return (
    (isMeasured || distinct - words.length > DISTINCT) && words.length <= WORDS && enough(rest, all)
  );
}

/**
 * Detects a numeric column; undefined for any other column. `asked`: the user has declared it numeric.
 * @throws ERR_DATA for a declared column without numbers
 */
export function judgeNumber(
  column: ColumnFacts,
  habits: Habits,
  options: TableOptions,
  asked = false,
): Judged | undefined {
  const marks = marksOf(column);
  const all = present(column) - marks.cells;
  const { form, cells } = readingOf(column, all, habits);
  if (asked && cells === 0) {
    const { path = '', line = 1, text = '' } = column.odd ?? {};
    const rule = `--numeric: ${nameOf(column)} must have numbers, it has none`;
    throw errorAt(path, line, 1, rule, quoted(text));
  }
  const areNumbers = enough(cells, all) || areMostly(column, cells, all);
  const texts = [...column.texts.keys()];
  const areMixed = ['%', '‰'].every((sign) => texts.some((text) => text.includes(sign)));
  const isNone = cells === 0 || !areNumbers || areMixed || hasGroups(column, cells);
  if (!asked && isNone) return undefined;
  const isDoubtful =
    form.times === undefined && isAmbiguous(column, all) && options.decimal === undefined;
  const missing = marks.texts.length > 0 && { missing: marks.texts };
  const limits = `${nameOf(column)}: limits such as <0.1 count as their number (${column.limits} cells)`;
  return {
    judgement: { kind: 'number', form: { ...form, ...missing } },
    doubts: isDoubtful ? [decimalDoubt(column, form)] : [],
    notes: [...marksNote(column, marks), ...(column.limits > 0 ? [limits] : [])],
  };
}
