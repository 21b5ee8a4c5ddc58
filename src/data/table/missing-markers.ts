// Detects texts that mean "missing" in a numeric column: .. : None <NA> * unknown. Markers that apply to every column,
// such as NA, are in assembly/parse/cells.ts.
import { splitAmount } from '../cells/amounts.ts';
import { parseNumber } from '../cells/numbers.ts';
import { toAscii } from '../cells/to-ascii.ts';
import { quoteExcerpt } from '../parse/codes.ts';
import { estimateDistinctNumbers, type ColumnStats } from './column-stats.ts';
import { formatColumnName } from './names.ts';
import { isMissingMark } from '../missing.ts';

/**
 * Other words also count as markers if they repeat, there are at most `WORDS` of them, each has at most `LETTERS`
 * characters, and the column has fractions or more than `NUMBERS` distinct values.
 */
const WORDS = 3;
const NUMBERS = 20;
const LETTERS = 20;

export type MissingMarkers = { readonly texts: readonly string[]; readonly cells: number };

const countBits = (bits: bigint) => bits.toString(2).replaceAll('0', '').length;

/** Not ½, nor the $ - that means 0. */
const isWord = (text: string) =>
  !/\d/.test(text) && splitAmount(text) === undefined && Number.isNaN(parseNumber(text, '.'));

export function describeMarkers(column: ColumnStats, { texts, cells }: MissingMarkers): string[] {
  if (cells === 0) return [];
  const are = cells === 1 ? '1 cell is' : `${cells} cells are`;
  const list = texts.map((text) => quoteExcerpt(text)).join(', ');
  return [`${formatColumnName(column)}: ${are} missing, as ${list} says`];
}

/** Finds the missing-value markers in a column that otherwise has numbers or dates. */
export function findMissingMarkers(column: ColumnStats): MissingMarkers {
  const { texts, numbers, eithers, unitEithers, times, dateTexts, unread, many } = column;
  const hasValues = numbers + eithers + unitEithers + times + dateTexts > 0;
  const words = [...texts].filter(([text]) => isMissingMark(text) || isWord(toAscii(text)));
  if (!hasValues || words.length === 0) return { texts: [], cells: 0 };
  const isMeasured = column.fractions > 0 || estimateDistinctNumbers(column) + texts.size > NUMBERS;
  const areFew =
    words.length <= WORDS && isMeasured && (!many || countBits(column.unreadBits) <= WORDS);
  const markers = words.filter(([text, cells]) => {
    return isMissingMark(text) || (areFew && cells > 1 && text.length <= LETTERS);
  });
  // With `many`, the list of texts is incomplete. If the hash bits show no other unread text, use the total.
  const isWhole =
    many && markers.length === words.length && countBits(column.unreadBits) <= markers.length;
  const cells = isWhole ? unread : markers.reduce((sum, [, cells]) => sum + cells, 0);
  return { texts: markers.map(([text]) => text).sort(), cells };
}
