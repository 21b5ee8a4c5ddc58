// Recognises the wrapping of a file by its first bytes. A parser reads only unwrapped files.
import { isUtf8 } from 'node:buffer';
import { headLines, looksIdx, type Head } from '../probe/head.ts';
import { isBinary } from '../probe/unknown.ts';
import type { ProbeTask, Wrapping } from '../tasks.ts';
import { oddity } from './oddities.ts';
import { leftOpen, withoutBackslashes } from './quotes.ts';
import { refuse } from './refused.ts';
import { signatureOf } from './signatures.ts';
import { looksJson } from './tables/json-text.ts';

type Start = Pick<Head, 'path' | 'text' | 'mark' | 'whole'>;

const MARKS: readonly (readonly [Wrapping, ...number[]])[] = [
  ['utf-32le', 0xff, 0xfe, 0, 0],
  ['utf-32be', 0, 0, 0xfe, 0xff],
  ['utf-16le', 0xff, 0xfe],
  ['utf-16be', 0xfe, 0xff],
];

/** Detects UTF-16 without a BOM: ASCII characters give zero bytes at only even, or only odd, offsets. */
function zeros(text: Buffer): Wrapping | undefined {
  const counts = [0, 0];
  for (let at = text.indexOf(0); at >= 0; at = text.indexOf(0, at + 1)) {
    const character = text[at ^ 1] ?? 32;
    if (character < 9) return undefined;
    counts[at % 2]! += 1;
  }
  const [even = 0, odd = 0] = counts;
  if (Math.max(even, odd) * 20 < text.length || Math.min(even, odd) > 0) return undefined;
  return odd > 0 ? 'utf-16le' : 'utf-16be';
}

/** True if the text is not valid UTF-8, or has lines that end in a lone CR. */
function isOdd({ text, whole }: Start): boolean {
  let end = text.length;
  if (!whole) {
    // The head may end in the middle of a UTF-8 character, so drop the last one.
    while (end > text.length - 3 && ((text[end - 1] ?? 0) & 0xc0) === 0x80) end -= 1;
    if ((text[end - 1] ?? 0) >= 0xc0) end -= 1;
  }
  if (!isUtf8(text.subarray(0, end))) return true;
  const cr = text.indexOf(13);
  return cr >= 0 && /\r(?![\r\n])[^]/.test(text.toString('latin1', cr));
}

/** True for Weka's ARFF format: optional comments, then @relation or @attribute. */
const looksArff = (text: Buffer) =>
  /^\s*[%@]/.test(text.toString('latin1', 0, 100)) &&
  /^(?:\s*%.*\n|\s*\n)*\s*@(?:relation|attribute)\s/i.test(text.toString('latin1'));

/** True for fastText's format, with labels in front of each text or behind it. */
const looksLabelled = (text: Buffer) =>
  /^(\s*__label__\S+\s[^\n]*(\n\s*__label__|\s*$)|([^\n]*\s__label__[^\s,]+\s*\n){2})/.test(
    text.toString('latin1', 0, 64 * 1024),
  );

/** @throws ERR_DATA for a file that can neither be read nor opened */
export function wrappingOf(head: Start, task: ProbeTask): Wrapping | undefined {
  const { text, mark, path } = head;
  const { known = 0, encoding, format } = task;
  if ((known & oddity.unbroken) !== 0) return undefined;
  const isTable = format === undefined || format === 'csv' || format === 'ratings';
  const table = () => {
    if (!isTable) return undefined;
    if (looksJson(text.toString())) return 'json';
    return looksArff(text) ? 'arff' : looksLabelled(text) ? 'labelled' : undefined;
  };
  if ((known & oddity.plain) !== 0) return table();
  const signature = signatureOf(text);
  if (typeof signature === 'object') throw refuse(path, signature);
  if (signature !== undefined) return signature;
  if (format === 'idx' || looksIdx(head)) return undefined;
  const marked = MARKS.find(([, ...bytes]) => bytes.every((byte, i) => text[i] === byte));
  if (marked !== undefined && mark === 0) return marked[0];
  const wide = zeros(text);
  if (wide !== undefined) return wide;
  // Leave binary data to the probe.
  if (isBinary(text)) return undefined;
  return encoding !== undefined || isOdd(head) ? 'text' : table();
}

/** Number of lines scanned for \" escapes and for line breaks inside quotes. Such breaks are common in headers. */
const LINES = 200;

/** True if quoted fields contain line breaks or \" escapes, which the parsers cannot read. */
export function hasOddQuotes(head: Head, { known = 0 }: ProbeTask, delimiter: number): boolean {
  if ((known & oddity.unbroken) !== 0) return false;
  const between = String.fromCharCode(delimiter);
  return headLines(head, LINES).some(
    ({ text }) => leftOpen(text, between, 0) >= 0 || withoutBackslashes(text, between) !== text,
  );
}
