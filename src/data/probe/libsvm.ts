// Detects libsvm from its first lines: `label index:value …`, with optional spaces around the colons.
import { quoted } from '../parse/codes.ts';
import { isMoment } from './cells.ts';
import { firstAndLast, headLines, type Head, type HeadLine } from './head.ts';
import { fitOffset, sampleColumn } from '../offsets/fit.ts';
import type { FieldRange } from './shapes.ts';

const LOOKED_AT = 1000;
const SHOWN = 2000;
const PAIR = /^\d+:[+-]?(\.?\d|nan|inf)[^:,;|]*$/i;
/** A date and time, which could be mistaken for a label and an entry: 2024-03-04 12:30 */
const DAY = /^\s*\d{1,4}[-/.]\d{1,2}[-/.]\d{1,4},?[ \t]+\d{1,2}:\d{2}/;
/** Fast path: a label and five plain entries. Examining the rest of the line would take longer than parsing it. */
const PLAIN = /^[+-]?\d[\d.]*(?: \d+:-?\d[\d.e-]*){5} /;
const SIZES = /^\s*\d+\s+\d+\s+\d+\s*$/;
/** Delimiters of a table that has no spaces. */
const SEPARATOR = /[,;|]/;

/** Splits the first `most` characters of a line into words. Drops a comment, and spaces around colons. */
export function wordsOf({ text }: HeadLine, most = SHOWN): string[] {
  const shown = text
    .slice(0, most)
    .replace(/#.*/, '')
    .replace(/[ \t]+/g, ' ');
  return shown.replace(/ ?: ?/g, ':').trim().split(' ');
}

export function wordLines(head: Head, most: number): HeadLine[] {
  return headLines(head, most, /^\s*(#.*)?$/);
}

/** Classifies a line. 'pairs': index:value pairs after an optional label. 'alone': one word, possibly a label. */
function kindOf(line: HeadLine): 'pairs' | 'alone' | 'other' {
  if (DAY.test(line.text)) return 'other';
  if (PLAIN.test(line.text)) return 'pairs';
  const [first = '', ...others] = wordsOf(line);
  const bare = /^(\d+|qid):/.test(first);
  const words = bare ? [first, ...others] : others;
  if (words.length === 0) return 'alone';
  const pairs = words.filter((word) => PAIR.test(word)).length;
  // At least half of the words must be pairs. Without a label, more than half: `12:30 5` is a time and a number.
  return 2 * pairs >= words.length + (bare ? 1 : 0) ? 'pairs' : 'other';
}

/** The line `rows columns labels` at the start of a multi-label file, if present. */
function sizesOf(head: Head): HeadLine | undefined {
  const [first, second] = wordLines(head, 2);
  if (first === undefined || second === undefined || !SIZES.test(first.text)) return undefined;
  return kindOf(second) === 'pairs' ? first : undefined;
}

/**
 * Returns the evidence that a file is libsvm, or null if it is not. Returns undefined if the head is too short to tell,
 * which can happen because an all-zero row is only a label.
 */
export function libsvmEvidence(head: Head): string | null | undefined {
  const lines = wordLines(head, LOOKED_AT).slice(sizesOf(head) === undefined ? 0 : 1);
  // 12:30 also looks like index:value. If every line after the first is such a time, the file is not libsvm.
  const isTime = ({ text }: HeadLine) => !PLAIN.test(text) && isMoment(text.trim());
  if (lines.length > 1 && lines.slice(1).every(isTime)) return null;
  const kinds = lines.map(kindOf);
  const pairs = kinds.filter((kind) => kind === 'pairs').length;
  const others = kinds.filter((kind) => kind === 'other').length;
  if (pairs === 0) {
    if (kinds.length === 0 || others > 0) return null;
    // A separator in every line means a table. With multi-label lists, some lines would have a single label.
    if (lines.every(({ text }) => SEPARATOR.test(text))) return null;
    const colon = head.text.indexOf(':');
    if (colon < 0) return head.whole ? null : undefined;
    const from = head.text.lastIndexOf('\n', colon) + 1;
    const text = head.text.toString('utf8', from, from + SHOWN).split('\n', 1)[0] ?? '';
    const isPairs = kindOf({ number: 0, at: from, next: from, text }) === 'pairs';
    return isPairs ? 'it has labels alone, and then index:value' : null;
  }
  const first = kinds[0] === 'pairs' && !lines[0]?.text.includes(',');
  if (!first && 4 * others > kinds.length) return null;
  return `${pairs} of its first ${kinds.length} lines have index:value`;
}

/** Lines at each end of a file that offsets are fitted to. */
const FITTED_LINES = 100;

/** The values of a line, by index. */
function readEntries(line: HeadLine): ReadonlyMap<number, number> {
  const pairs = line.text.replace(/#.*/, '').matchAll(/(?:^|\s)(\d+)\s*:\s*(\S+)/g);
  return new Map(Array.from(pairs, ([, index, value]) => [Number(index), Number(value)]));
}

/** The indices whose values need an offset, judging by the first and the last lines. */
function findFar(head: Head, dataAt: number): readonly FieldRange[] {
  const seen = head.whole || head.tail ? firstAndLast(head, dataAt) : wordLines(head, FITTED_LINES);
  const all = seen.filter(({ text }) => /^[^#]*\d\s*:/.test(text));
  const lines = all.filter((_, i) => i < FITTED_LINES || i >= all.length - FITTED_LINES);
  const parsed: ReadonlyMap<number, number>[] = [];
  const entriesAt = (row: number) => (parsed[row] ??= readEntries(lines[row]!));
  if (lines.length === 0) return [];
  const indices = new Set([...entriesAt(0).keys(), ...entriesAt(lines.length - 1).keys()]);
  return [...indices]
    .sort((a, b) => a - b)
    .flatMap((field) => {
      const range = sampleColumn(lines.length, (row) => entriesAt(row).get(field) ?? 0);
      return range && fitOffset(range) !== undefined ? [{ field, ...range }] : [];
    });
}

function findBeginning(head: Head) {
  const sizes = sizesOf(head);
  if (sizes === undefined) return { dataAt: head.mark, dataLine: 1 };
  const text = quoted(sizes.text.trim());
  const note = `${head.path}:${sizes.number}: the line of sizes ${text} is passed over`;
  return { dataAt: sizes.next, dataLine: sizes.number + 1, notes: [note] };
}

export function libsvmShape(head: Head) {
  const beginning = findBeginning(head);
  const far = findFar(head, beginning.dataAt);
  return { ...beginning, ...(far.length > 0 && { far }) };
}
