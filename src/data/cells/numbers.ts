// Parses numbers in common notations: $ 1,234.50 · 1.234,5 € · 12 % · (5) · 8.2 kg · < 0.1, by the same rules as
// for files: assembly/parse/formatted-number.ts and measures.ts.
import { foldUnit } from './units.ts';

/** A number as programs write it. */
export const PLAIN_NUMBER = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i;
/** Blanks, currencies and percent signs around a number. */
const DECORATION = '[ $%]*';
// oxlint-disable-next-line regex/linear -- texts have at most 100 characters
const SIGNED = new RegExp(`^${DECORATION}([-+]?)${DECORATION}(.*?)([.,]-+|-?)${DECORATION}$`, 's');
// oxlint-disable-next-line regex/linear -- texts have at most 100 characters
const NEGATIVE = new RegExp(
  `^${DECORATION}\\(${DECORATION}(.+?)${DECORATION}\\)${DECORATION}$`,
  's',
);
/** A spreadsheet's accounting format writes 0 as a dash beside the currency. */
const NO_MONEY = new RegExp(`^(?=.*\\$)${DECORATION}-${DECORATION}$`);
/** Longest text that is read as a number, date or time: some patterns take time quadratic in the length. */
export const MAX_CELL_LENGTH = 100;

type Decimal = ',' | '.';
const otherDecimal = { ',': '.', '.': ',' } as const;

/** Matches digits with thousands separators (1,234,567, or Indian 12,34,567), or plain digits with any exponent. */
const createPatterns = (decimal: Decimal) => {
  const group = `[' ${otherDecimal[decimal]}]`;
  const grouped = `([1-9]\\d{0,2}(${group}\\d{3})+|[1-9]\\d?(,\\d\\d)+,\\d{3})(\\${decimal}\\d*)?`;
  const plain = `(\\d+(\\${decimal}\\d*)?|\\${decimal}\\d+)(e[+-]?\\d+)?`;
  return { number: new RegExp(`^(${grouped}|${plain})$`, 'i'), group: new RegExp(group, 'g') };
};
const patterns = { ',': createPatterns(','), '.': createPatterns('.') };

/** The number in a text with this decimal sign; NaN for any other text. */
export function parseNumber(text: string, decimal: Decimal): number {
  if (decimal === '.' && PLAIN_NUMBER.test(text)) return Number(text);
  if (text.length > MAX_CELL_LENGTH) return NaN;
  if (NO_MONEY.test(text)) return 0;
  const [, inside] = NEGATIVE.exec(text) ?? [];
  const [, before = '', digits = '', after = ''] = SIGNED.exec(text) ?? [];
  // In a price without cents, such as 1.299,- the sign before the hyphen must be the column's decimal sign.
  const cents = /^[.,]/.exec(after)?.[0];
  if (inside === undefined && cents !== undefined && cents !== decimal) return NaN;
  // Keep a trailing sign if there is also a leading one, so that the test below rejects the text.
  const body = inside ?? (before === '' || cents !== undefined ? digits : digits + after);
  const { number, group } = patterns[decimal];
  if (!number.test(body)) return NaN;
  const value = Number(body.replace(group, '').replace(',', '.'));
  const isNegative = before === '' ? after === '-' : before === '-';
  return inside !== undefined || isNegative ? -value : value;
}

/** The number in a text with this decimal sign, or else with the other one. */
export function parseNumberLenient(text: string, decimal: Decimal): number {
  const value = parseNumber(text, decimal);
  return Number.isNaN(value) ? parseNumber(text, otherDecimal[decimal]) : value;
}

/** The first currency or percent sign of a text, like `matchSign` in assembly/parse/plan.ts. */
export const findSign = (text: string): string | undefined =>
  /[$%‰¢-¥\u20a0-\u20bf]/.exec(text)?.[0];

/** True if a text has a sign, and its column has another. */
export const hasOtherSign = (text: string, sign: string | undefined): boolean =>
  sign !== undefined && (findSign(text) ?? sign) !== sign;

/** A leading comparison sign, as in < 0.1. */
const LIMIT = /^(?:[<>]=?|[≤≥]) */;
/** Matches ="12.5", written to stop spreadsheets from converting a cell. ="0125" is a code, and does not match. */
const FORMULA = /^="(?!0\d) *([^ ].*)"$/s;
/** ABOUT: prefixes of approximate numbers, as in ca. 5. NOTES: footnotes, as in 5* · 5† · 5 [a] */
const ABOUT = /^(?:[~≈]|(?:ca|circa|env|etwa|about|approx|aprox|environ)(?:\.|(?= ))) */i;
// oxlint-disable-next-line regex/linear -- texts have at most 48 characters
const NOTES = /(?: *(?:[*†‡]|\[[^[\]]*\]))+$/;
/** Matches a unit before the number: CHF 70, Rs.500, -US$5. */
const UNIT_FIRST = /^(-?)([a-z]+)\.?(.*)/is;
/** An error margin after a number: 120 ± 5 kg */
const ERROR = `${DECORATION}(?:±|\\+/?-)${DECORATION}[\\d.,]+${DECORATION}`;
/** Matches a unit after the number: 8.2 kg. An e followed by digits is an exponent, not a unit. */
// oxlint-disable-next-line regex/linear -- texts have at most 48 characters
const UNIT_LAST = new RegExp(
  `^(\\D*\\d[\\0-\x7f\u2000-\u203f]*?)(${ERROR})?((?:e(?![+-]?\\d)|[a-df-z/]|[^\\0-\x7f\u2000-\u203f]).*)?$`,
  'is',
);
const MEASURE_LENGTH = 48;

/** The parts of a measurement such as < 0.1, ca. 5 or 8.2 kg, whose unit may be empty. Undefined for a plain number. */
export function splitMeasurement(text: string) {
  if (text.length > MEASURE_LENGTH) return undefined;
  const plain = text.replace(FORMULA, '$1').replace(LIMIT, '');
  const rest = plain.replace(ABOUT, '').replace(NOTES, '');
  const [, minus, prefix, amount] = UNIT_FIRST.exec(rest) ?? [];
  const [, number = '', error, suffix = ''] = UNIT_LAST.exec(rest) ?? [];
  const unit = (prefix ?? suffix).replace(/(?<![\0- ])[\0- ]+$/, '');
  if (unit === '' && rest === text && error === undefined) return undefined;
  return { digits: (amount ?? number).trim(), unit, isNegated: minus === '-' };
}

/** Parses a measurement. If it has a unit, that must be the column's `unit`, which is folded. */
export function parseMeasurement(text: string, decimal: Decimal, unit: string | undefined): number {
  const parts = splitMeasurement(text);
  if (parts === undefined || (parts.unit !== '' && foldUnit(parts.unit) !== unit)) return NaN;
  const value = parseNumberLenient(parts.digits, decimal);
  if (!parts.isNegated) return value;
  return value < 0 ? NaN : -value;
}

/** value − offset, where `value` was read from `text`. Exact for integers of 19 digits, like assembly/parse/number.ts. */
export const subtractOffset = (value: number, offset: number, text: string): number =>
  Math.abs(offset) >= 2 ** 53 && /^-?\d{1,19}$/.test(text) && !Number.isNaN(value)
    ? Number(BigInt(text) - BigInt(offset))
    : value - offset;
