// Blanks the lines of a table whose weight is 0, before a kernel parses them. No pass over the table then sees their
// categories, words or labels, and the other lines keep their numbers.
import type { Cell } from '../convert/tables/cells.ts';
import { countBlanked, type LineBatch } from './kernel.ts';
import type { LineFormat } from './rules.ts';

const [TAB, LINE_FEED, BLANK, QUOTE] = [9, 10, 32, 34];
const ZERO = /^[\s"]*[-+]?(0+[.,]?0*|[.,]0+)(e[-+]?\d+)?[\s"%]*$/i;

export const isZeroWeight = (cell: Cell): boolean =>
  typeof cell === 'string' ? ZERO.test(cell) : cell === 0;

/** The text of a field of the line [start, end); '' if the line is shorter. */
function readField(
  bytes: Buffer,
  { start, end }: Readonly<Record<'start' | 'end', number>>,
  { delimiter, field }: Readonly<Record<'delimiter' | 'field', number>>,
): string {
  const isDelimiter = (byte: number) => byte === delimiter || (delimiter === BLANK && byte === TAB);
  const isPadding = (byte: number) => byte === BLANK || (byte === TAB && delimiter !== TAB);
  for (let at = start, i = 0; at < end; i++, at++) {
    while (isPadding(bytes[at]!)) at++;
    const from = at;
    // An escaped quote ends one quoted part and begins the next.
    while (at < end && bytes[at] === QUOTE) {
      do at++;
      while (at < end && bytes[at] !== QUOTE);
      at++;
    }
    while (at < end && !isDelimiter(bytes[at]!)) at++;
    if (i === field) return bytes.toString('latin1', from, Math.min(at, end));
  }
  return '';
}

export function blankZeroWeights(lines: LineBatch): void {
  const { delimiter, weightField, stored } = lines.task.rules as LineFormat;
  if (weightField === undefined) return;
  const field = stored?.origins[weightField] ?? weightField;
  const { bytes, scratch } = lines.thread;
  let blanked = 0;
  for (let start = lines.begin - scratch; start < lines.end - scratch;) {
    const end = bytes.indexOf(LINE_FEED, start);
    const weight =
      typeof field === 'string' ? field : readField(bytes, { start, end }, { delimiter, field });
    if (isZeroWeight(weight)) {
      bytes.fill(BLANK, start, end);
      blanked++;
    }
    start = end + 1;
  }
  countBlanked(lines.done, 'zeroWeight', blanked);
}
