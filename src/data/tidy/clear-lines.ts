// Empties the lines of a chunk that are not rows, before a parser sees them. The other lines keep their numbers.
import { lowerBound } from '../../base/lists.ts';
import { isCommentLine } from './comments.ts';
import type { HeaderRule, Tidying } from './findings.ts';
import { matchHeaderLine } from './header-copies.ts';

const LINE_FEED = 10;

/** The lines that contain one of the `needles`, by their starts. `allowed`: they consist only of the bytes that it marks. */
function findLines(text: Buffer, needles: readonly string[] = [], allowed?: Uint8Array) {
  const lines = new Map<number, string>();
  for (const needle of needles.map((word) => Buffer.from(word))) {
    for (let at = text.indexOf(needle); at >= 0 && needle.length > 0;) {
      const [first, last] = [text.lastIndexOf(LINE_FEED, at) + 1, text.indexOf(LINE_FEED, at)];
      let end = allowed ? first : last;
      while (end < last && allowed![text[end]!] === 1) end++;
      if (end === last)
        lines.set(first, text.toString('utf8', first, last).replace(/(?<!\r)\r+$/, ''));
      at = text.indexOf(needle, last + 1);
    }
  }
  return [...lines].sort(([a], [b]) => a - b);
}

/** Marks the bytes that a copy of the header may have. Nearly every row has another, and need not be split. */
function markHeaderBytes({ names, delimiter }: HeaderRule): Uint8Array {
  const text = `${names}${delimiter}"`;
  const isAllowed = (byte: number) =>
    byte <= 32 || byte >= 128 || text.includes(String.fromCharCode(byte).toLowerCase());
  return new Uint8Array(256).map((_, byte) => Number(isAllowed(byte)));
}

function countLines(text: Buffer): number {
  let count = 0;
  for (let at = text.indexOf(LINE_FEED); at >= 0; at = text.indexOf(LINE_FEED, at + 1)) count++;
  return count;
}

/** The starts of the header's copies, and the first line with its names in another order, counted from 0. */
function findHeaders(text: Buffer, tidying: Tidying) {
  const headers: number[] = [];
  const { header } = tidying;
  for (const [start, line] of header
    ? findLines(text, header.needles, markHeaderBytes(header))
    : []) {
    const match = matchHeaderLine(line, tidying);
    if (match === 'copy') headers.push(start);
    else if (match === 'reordered')
      return { headers, reordered: { line: countLines(text.subarray(0, start)), text: line } };
  }
  return { headers, reordered: undefined };
}

/** `text`: whole lines, from byte `offset` of their file on. Returns their new length, and the lines that it has found. */
export function clearLines(text: Buffer, offset: number, tidying: Tidying) {
  const { totalsAt = [] } = tidying;
  const comments = findLines(text, tidying.comments?.signs)
    .filter(([, line]) => isCommentLine(line, tidying))
    .map(([start]) => start);
  const { headers, reordered } = findHeaders(text, tidying);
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
  return {
    length,
    cleared: { comment: comments.length, repeatedHeader: headers.length, reordered },
  };
}
