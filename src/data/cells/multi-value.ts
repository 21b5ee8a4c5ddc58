// Cells with several values: numbers, as in 120/80 and 6 ft 2 in, or choices, as in Excel;R.
import { parseAmount } from './amounts.ts';
import { TAG_SEPARATOR } from './lists.ts';
import { parseNumberLenient } from './numbers.ts';

/** Separators between two numbers. A hyphen after a separator, or after the e of 1.2e-05, is a minus sign. */
const WORDS = '(?:to|by|bis|von|of|on|over)';
const SIGNS = ` *[:/x×*|~;] *|(?<=\\d) *\\+ *(?=\\d)| *(?<=[\\d\\p{L}%"'] *)(?<!\\de|[\\d ](?:x|${WORDS}) *)- *|, +|,(?=-?\\d+\\.)| +${WORDS} +`;
/** Measures of several units: 6 ft 2 in, 3 years 11 months, 12°30'. */
const UNITS =
  " *(?:['′’°]|(?:ft|feet|foot|lbs?|st|stone|y|yrs?|years?|jahre?|d|days?|tage?|w|weeks?|h|hrs?|hours?|std|min)\\.?,?) *(?=\\d)";
// oxlint-disable-next-line regex/linear -- texts have at most 60 characters
const SEPARATOR = new RegExp(`${UNITS}|${SIGNS}`, 'iu');
/** Numbers in brackets, which blanks may separate: [0.5 1.2], POINT (13.4 52.5) */
// oxlint-disable-next-line regex/linear -- texts have at most 60 characters
const BRACKETS = /^(?:point *)?[[({]+ *(.*?) *[\])}]+$/is;
// oxlint-disable-next-line regex/linear -- texts have at most 60 characters
const PARENTHESIZED = /^([^()]*\d[^()]*?) *\(([^()]*\d[^()]*)\)$/;
/** A unit after a number: 10 x 20 cm. */
const UNIT = /(?<! ) *(?:(?<!\p{L})\p{L}+\.?|["″”'′°])$/u;

/** Parses a cell with several numbers; empty for any other cell. `text` is already converted to ASCII (to-ascii.ts). */
export function parseNumberList(text: string, decimal: ',' | '.'): readonly number[] {
  if (text.length > 60) return [];
  // Drops the keys of {"w": 3, "h": 4}, and turns the compass letters of 52.5° N, 13.4° W into signs.
  const plain = text
    // oxlint-disable-next-line regex/linear -- texts have at most 60 characters
    .replace(/(["']?)\p{L}+\1 *[:=] *(?=[-\d])/gu, '')
    .replace(/(?<![\d.])([\d.]+)° ?([NSEW])\b/g, (_, number: string, side: string) =>
      /[SW]/.test(side) ? `-${number}` : number,
    )
    .replace(/(?<! ) *\([^()\d]*\)$/, '');
  const list =
    BRACKETS.exec(plain)?.[1]?.replace(/,? +/g, '; ') ?? plain.replace(PARENTHESIZED, '$1; $2');
  const numbers = list.split(SEPARATOR).map((part) =>
    // The last letter is a multiplier in $10m and 10M, but a unit in 10 m.
    /^\$.*\p{L}$|\d[KMB]$/u.test(part)
      ? parseAmount(part, decimal)
      : parseNumberLenient(part.replace(UNIT, ''), decimal),
  );
  return numbers.length < 2 || numbers.some(Number.isNaN) ? [] : numbers;
}

/** The choices of a cell, or the items of a purchase: a, b or ['a', 'b'] */
export const splitChoices = (text: string, separator: string): readonly string[] =>
  text
    .split(TAG_SEPARATOR)
    .flatMap((item) => item.replace(/^[[({](.*)[\])}]$/s, '$1').split(separator))
    .map((choice) => choice.trim().replace(/^(['"])(.*)\1$/s, '$2'))
    .filter((choice) => choice !== '');

/** The tags of a cell, like `bagTags` in assembly/parse/words.ts. Double quotes and control characters also end a tag. */
export const splitTags = (text: string, separator: string): readonly string[] =>
  text
    .split(/"|[^ -\uffff]/)
    .flatMap((part) => part.split(separator))
    .map((tag) => tag.replace(/^[ '[\]{}]+|(?<![ '[\]{}])[ '[\]{}]+$/g, ''))
    .filter((tag) => tag !== '');
