// Detects libsvm from its first lines: `label index:value …`, with optional spaces around the colons.
import { readEntries } from '../parse/libsvm-remainders.ts';
import { quoteExcerpt } from '../parse/codes.ts';
import { isDateOrTime } from './cells.ts';
import { readFirstAndLastLines, readHeadLines, type FileHead, type HeadLine } from './head.ts';
import { fitOffset, sampleColumn } from '../offsets/fit.ts';
import type { FieldRange } from './shapes.ts';

const SAMPLE_LINES = 1000;
const MAX_LINE_CHARS = 2000;
const PAIR = /^\d+:[+-]?(\.?\d|nan|inf)[^:,;|]*$/i;
/** A date and time, which could be mistaken for a label and an entry: 2024-03-04 12:30 */
const DAY = /^\s*\d{1,4}[-/.]\d{1,2}[-/.]\d{1,4},?[ \t]+\d{1,2}:\d{2}/;
/** Fast path: a label and five plain entries. Examining the rest of the line would take longer than parsing it. */
const PLAIN = /^[+-]?\d[\d.]*(?: \d+:-?\d[\d.e-]*){5} /;
const SIZES = /^\s*\d+\s+\d+\s+\d+\s*$/;
/** Delimiters of a table that has no spaces. */
const SEPARATOR = /[,;|]/;

/** Splits the first `maxChars` characters of a line into words. Drops a comment, and spaces around colons. */
export function splitWords({ text }: HeadLine, maxChars = MAX_LINE_CHARS): string[] {
  const prefix = text
    .slice(0, maxChars)
    .replace(/#.*/, '')
    .replace(/[ \t]+/g, ' ');
  return prefix.replace(/ ?: ?/g, ':').trim().split(' ');
}

export function readContentLines(head: FileHead, maxLines: number): HeadLine[] {
  return readHeadLines(head, maxLines, /^\s*(#.*)?$/);
}

/** Classifies a line. 'pairs': index:value pairs after an optional label. 'alone': one word, possibly a label. */
function classifyLine(line: HeadLine): 'pairs' | 'alone' | 'other' {
  if (DAY.test(line.text)) return 'other';
  if (PLAIN.test(line.text)) return 'pairs';
  const [first = '', ...others] = splitWords(line);
  const bare = /^(\d+|qid):/.test(first);
  const words = bare ? [first, ...others] : others;
  if (words.length === 0) return 'alone';
  const pairs = words.filter((word) => PAIR.test(word)).length;
  // At least half of the words must be pairs. Without a label, more than half: `12:30 5` is a time and a number.
  return 2 * pairs >= words.length + (bare ? 1 : 0) ? 'pairs' : 'other';
}

/** The line `rows columns labels` at the start of a multi-label file, if present. */
function findSizeLine(head: FileHead): HeadLine | undefined {
  const [first, second] = readContentLines(head, 2);
  if (first === undefined || second === undefined || !SIZES.test(first.text)) return undefined;
  return classifyLine(second) === 'pairs' ? first : undefined;
}

/**
 * Returns the evidence that a file is libsvm, or null if it is not. Returns undefined if the head is too short to tell,
 * which can happen because an all-zero row is only a label.
 */
export function detectLibsvm(head: FileHead): string | null | undefined {
  const lines = readContentLines(head, SAMPLE_LINES).slice(
    findSizeLine(head) === undefined ? 0 : 1,
  );
  // 12:30 also looks like index:value. If every line after the first is such a time, the file is not libsvm.
  const isTime = ({ text }: HeadLine) => !PLAIN.test(text) && isDateOrTime(text.trim());
  if (lines.length > 1 && lines.slice(1).every(isTime)) return null;
  const kinds = lines.map(classifyLine);
  const pairs = kinds.filter((kind) => kind === 'pairs').length;
  const others = kinds.filter((kind) => kind === 'other').length;
  if (pairs === 0) {
    if (kinds.length === 0 || others > 0) return null;
    // A separator in every line means a table. With multi-label lists, some lines would have a single label.
    if (lines.every(({ text }) => SEPARATOR.test(text))) return null;
    const colon = head.text.indexOf(':');
    if (colon < 0) return head.whole ? null : undefined;
    const from = head.text.lastIndexOf('\n', colon) + 1;
    const text = head.text.toString('utf8', from, from + MAX_LINE_CHARS).split('\n', 1)[0] ?? '';
    const isPairs = classifyLine({ number: 0, at: from, next: from, text }) === 'pairs';
    return isPairs ? 'it has labels alone, and then index:value' : null;
  }
  const first = kinds[0] === 'pairs' && !lines[0]?.text.includes(',');
  if (!first && 4 * others > kinds.length) return null;
  return `${pairs} of its first ${kinds.length} lines have index:value`;
}

/** Lines at each end of a file that offsets are fitted to. */
const FITTED_LINES = 100;

/** The indices whose values need an offset, judging by the first and the last lines. */
function findFarColumns(head: FileHead, dataAt: number): readonly FieldRange[] {
  const sampled =
    head.whole || head.tail
      ? readFirstAndLastLines(head, dataAt)
      : readContentLines(head, FITTED_LINES);
  const all = sampled.filter(({ text }) => /^[^#]*\d\s*:/.test(text));
  const lines = all.filter((_, i) => i < FITTED_LINES || i >= all.length - FITTED_LINES);
  const parsed: ReadonlyMap<number, number>[] = [];
  const readRow = (row: number) => (parsed[row] ??= readEntries(lines[row]!.text));
  if (lines.length === 0) return [];
  const indices = new Set([...readRow(0).keys(), ...readRow(lines.length - 1).keys()]);
  return [...indices]
    .sort((a, b) => a - b)
    .flatMap((field) => {
      const range = sampleColumn(lines.length, (row) => readRow(row).get(field) ?? 0);
      return range && fitOffset(range) !== undefined ? [{ field, ...range }] : [];
    });
}

function findBeginning(head: FileHead) {
  const sizes = findSizeLine(head);
  if (sizes === undefined) return { dataAt: head.mark, dataLine: 1 };
  const text = quoteExcerpt(sizes.text.trim());
  const note = `${head.path}:${sizes.number}: skipped the size line ${text}`;
  return { dataAt: sizes.next, dataLine: sizes.number + 1, notes: [note] };
}

export function probeLibsvm(head: FileHead) {
  const beginning = findBeginning(head);
  const far = findFarColumns(head, beginning.dataAt);
  return { ...beginning, ...(far.length > 0 && { far }) };
}
