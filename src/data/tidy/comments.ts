// Tells comments from rows that begin with a comment sign, such as #1002,"Mill Lane, Leeds",3.
import { msg } from '../../base/message.ts';
import { findNumericColumns, isAmount, isFilled, isText, splitCells } from '../probe/cells.ts';
import { findCommonWidth } from '../probe/delimiter.ts';
import type { HeadLine } from '../probe/head.ts';
import { inferHeader } from '../probe/header.ts';
import { formatTidyNote, quoteLine, type CommentRule, type Tidying } from './findings.ts';

/** Matches a comment sign or a border, but not spreadsheet errors such as #N/A and #DIV/0!. */
const SIGN = /^ *(#(?!N\/A|NV\b|\p{Lu}+[\d/]*[!?])|%|\/\/|\+(?=--[-+]*\+\s*$))/u;
/** A sign that is set off from its text, as in prose. */
const SPACED = /^ *(?:[#%/]+(?: |$)|\+--)/;

const hasSign = ({ text }: HeadLine) => SIGN.test(text);

/** True if a line begins with a comment sign, and does not parse as a row. */
function isComment(text: string, table: Omit<CommentRule, 'signs'>): boolean {
  if (!SIGN.test(text)) return false;
  const { delimiter, width, numeric } = table;
  const cells = splitCells(text, delimiter);
  const numbers = numeric.map((at) => cells[at] ?? '');
  if (cells.slice(width).some((cell) => cell !== '')) return true;
  if (!SPACED.test(text)) return cells.length < width && !numbers.some(isAmount);
  if (cells.length < width || delimiter === ' ' || text.startsWith('+')) return true;
  // A row of numbers that is commented out: its first cell no longer parses.
  if (numeric[0] === 0) return true;
  return numbers.some(isText) && !numbers.some(isAmount);
}

export const isCommentLine = (text: string, tidying: Tidying | undefined): boolean =>
  tidying?.comments !== undefined && isComment(text, tidying.comments);

/** The lines that show the table's delimiter and width. If most lines have a sign, it may be part of an id. */
function selectPlainLines(lines: readonly HeadLine[]): readonly HeadLine[] {
  const unsigned = lines.filter((line) => !hasSign(line));
  if (2 * unsigned.length >= lines.length) return unsigned;
  const unspaced = lines.filter(({ text }) => !SPACED.test(text));
  return unspaced.length > 1 ? unspaced : lines;
}

/** Number of comments above the table. There, they may have as many cells as a row. */
function countLeadingComments(lines: readonly HeadLine[], table: Omit<CommentRule, 'signs'>) {
  const { delimiter, numeric } = table;
  const split = ({ text }: HeadLine) => splitCells(text, delimiter);
  const start = lines.findIndex((line) => !hasSign(line));
  if (start === 0) return 0;
  const below = start < 0 ? [] : lines.slice(start).filter(({ text }) => !isComment(text, table));
  const { header, warning } = inferHeader(below.map(split));
  if (below.length > 1 && header && warning === undefined) return start;
  const isUsual = start < 0 || below.some(hasSign);
  const first = lines.findIndex((line) => {
    if (isComment(line.text, table)) return false;
    const cells = split(line);
    // A column may be named #.
    if (isUsual || !hasSign(line) || cells[0]!.length === 1) return true;
    if (numeric.length === 0) return !SPACED.test(line.text);
    const isPadded = SPACED.test(line.text) && !cells.slice(1).some(isFilled);
    return !isPadded && !numeric.every((at) => isText(cells[at] ?? ''));
  });
  return Math.max(first, 0);
}

/** Removes the comments from the first lines of a file. `names`: the column names in the last comment above the table. */
export function separateComments(
  all: readonly HeadLine[],
  findDelimiter: (lines: readonly HeadLine[]) => string,
) {
  if (!all.some(hasSign)) return undefined;
  const plain = selectPlainLines(all);
  const delimiter = findDelimiter(plain);
  const rows = plain.slice(plain.length > 2 ? 1 : 0).map(({ text }) => splitCells(text, delimiter));
  const width = findCommonWidth(rows).cells;
  const table = { delimiter, width, numeric: findNumericColumns(rows, width) };
  const above = all.slice(0, countLeadingComments(all, table));
  const below = all.slice(above.length);
  const comments = [...above, ...below.filter(({ text }) => isComment(text, table))];
  if (comments.length === 0) return undefined;
  const signs = [...new Set(comments.map(({ text }) => SIGN.exec(text)![1]!))];
  const lines = below.filter(({ text }) => !isComment(text, table));
  const cells = splitCells((above.at(-1)?.text ?? '').replace(SIGN, ''), delimiter);
  return {
    lines,
    rule: { ...table, signs },
    names: cells.length === width && width > 1 && cells.every(isText) ? cells : undefined,
    note: formatTidyNote(msg`skipped comment lines, such as ${quoteLine(comments[0]!.text)}`),
  };
}
