// Empties the lines of a chunk that are not rows, before a parser sees them. The other lines keep their numbers.
import { lowerBound } from '../../base/lists.ts';
import { splitCells } from '../probe/cells.ts';
import { isCommentLine } from './comments.ts';
import type { Tidying } from './findings.ts';

const LINE_FEED = 10;

/** The starts of the lines that contain `needle` and pass `test`. */
function findLines(text: Buffer, needle: string, test: (line: string) => boolean): number[] {
  const starts: number[] = [];
  for (let at = text.indexOf(needle); at >= 0 && needle !== '';) {
    const [first, last] = [text.lastIndexOf(LINE_FEED, at) + 1, text.indexOf(LINE_FEED, at)];
    if (test(text.toString('utf8', first, last).replace(/(?<!\r)\r+$/, ''))) starts.push(first);
    at = text.indexOf(needle, last + 1);
  }
  return starts;
}

export function isHeaderLine(line: string, header: NonNullable<Tidying['header']>): boolean {
  const cells = splitCells(line, header.delimiter);
  return header.names.every((name, field) => cells[field] === name);
}

/** `text`: whole lines, from byte `offset` of their file on. Returns their new length, and the lines that it has found. */
export function clearLines(text: Buffer, offset: number, tidying: Tidying) {
  const { comments: rule, header, totalsAt = [] } = tidying;
  const comments = new Set(
    rule?.signs.flatMap((sign) => findLines(text, sign, (line) => isCommentLine(line, tidying))),
  );
  const longest = header?.names.reduce((a, b) => (b.length > a.length ? b : a), '') ?? '';
  const headers = header ? findLines(text, longest, (line) => isHeaderLine(line, header)) : [];
  const totals = totalsAt
    .slice(lowerBound(totalsAt, offset), lowerBound(totalsAt, offset + text.length))
    .map((at) => at - offset);
  const starts = [...new Set([...comments, ...headers, ...totals])].sort((a, b) => a - b);
  let length = starts[0] ?? text.length;
  for (const [i, start] of starts.entries()) {
    const [from, to] = [text.indexOf(LINE_FEED, start), starts[i + 1] ?? text.length];
    text.copyWithin(length, from, to);
    length += to - from;
  }
  return { length, cleared: { comment: comments.size, repeatedHeader: headers.length } };
}
