// Leaves out the rows of a table that training does not use, before a kernel parses them. No pass over the table then sees
// their categories, words or labels. Lines of text are blanked, so that the others keep their numbers.
import type { Cell } from '../convert/tables/cells.ts';
import { isNa, isMissing, isMissingLabel } from '../missing.ts';
import type { CellSkipRule } from '../probe/shapes.ts';
import { countBlanked, type LineBatch } from './kernel.ts';
import type { LineFormat } from './rules.ts';

const [TAB, LINE_FEED, BLANK, QUOTE] = [9, 10, 32, 34];
const ZERO = /^[-+]?(0+(?:[.,]0*)?|[.,]0+)(e[-+]?\d+)?[\s%]*$/i;

/** True if a row with this cell is skipped. */
export function isSkipped({ reason, codes = [], keepsNa }: CellSkipRule, cell: Cell): boolean {
  if (reason === 'zeroWeight')
    return typeof cell === 'string' ? ZERO.test(cell.trim()) : cell === 0;
  if (cell === null || cell === undefined || Number.isNaN(cell.valueOf())) return true;
  if (typeof cell !== 'string') return typeof cell === 'number' && codes.includes(String(cell));
  const text = cell.trim();
  if (codes.includes(text)) return true;
  if (keepsNa === true && isNa(text)) return false;
  return (reason === 'missingLabel' ? isMissingLabel : isMissing)(text);
}

/** The start and the end of each field in the line [start, end); none if all fields are empty. */
function locateFields(bytes: Buffer, start: number, end: number, delimiter: number): number[] {
  const isDelimiter = (byte: number) => byte === delimiter || (delimiter === BLANK && byte === TAB);
  const isPadding = (byte: number) => byte === BLANK || (byte === TAB && delimiter !== TAB);
  const bounds: number[] = [];
  let hasText = false;
  for (let at = start; at <= end; at++) {
    while (isPadding(bytes[at]!)) at++;
    const from = at;
    // An escaped quote ends one quoted part and begins the next.
    while (at < end && bytes[at] === QUOTE) {
      do at++;
      while (at < end && bytes[at] !== QUOTE);
      at++;
    }
    while (at < end && !isDelimiter(bytes[at]!)) at++;
    // Between blanks, no field is empty.
    if (delimiter !== BLANK || bytes[from]! > BLANK) bounds.push(from, Math.min(at, end));
    hasText ||= at > from && bytes[from]! > BLANK;
  }
  return hasText ? bounds : [];
}

export function blankSkippedLines(lines: LineBatch): void {
  const { delimiter, fields, skipRules, stored } = lines.task.rules as LineFormat;
  if (skipRules === undefined) return;
  const { bytes, scratch } = lines.thread;
  for (let start = lines.begin - scratch; start < lines.end - scratch;) {
    const end = bytes.indexOf(LINE_FEED, start);
    const bounds = locateFields(bytes, start, end, delimiter);
    const rule = skipRules.find((candidate) => {
      // The kernel reports a line with too few or too many fields, whose cells may be out of place.
      const isWhole = stored !== undefined || bounds.length === 2 * fields;
      if (!('field' in candidate) || !(isWhole || candidate.reason === 'zeroWeight')) return false;
      const field = stored?.origins[candidate.field] ?? candidate.field;
      if (typeof field === 'string') return bounds.length > 0 && isSkipped(candidate, field);
      if (2 * field >= bounds.length) return false;
      const text = bytes.toString('utf8', bounds[2 * field], bounds[2 * field + 1]);
      return isSkipped(candidate, text.trim().replace(/^"(.*)"$/, '$1'));
    });
    if (rule !== undefined) {
      bytes.fill(BLANK, start, end);
      countBlanked(lines.done, rule.reason);
    }
    start = end + 1;
  }
}
