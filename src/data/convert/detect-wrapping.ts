// Recognises the wrapping of a file by its first bytes. A parser reads only unwrapped files.
import { isUtf8 } from 'node:buffer';
import { invalidTextError, resolveEncoding } from '../../base/text-decoder.ts';
import { readHeadLines, looksLikeIdx, type FileHead } from '../probe/head.ts';
import { isBinary } from '../probe/reject.ts';
import type { ProbeTask, Wrapping } from '../tasks.ts';
import { textFlag } from './text-flags.ts';
import { findUnclosedQuote, convertBackslashQuotes } from './quotes.ts';
import { unsupportedFormatError } from './errors.ts';
import { matchSignature } from '#readers/data/convert/signatures';
import { looksLikeJson } from './tables/json-text.ts';

type FileStart = Pick<FileHead, 'path' | 'text' | 'mark' | 'whole'>;

/** @throws ERR_DATA for UTF-16 without a byte order mark, which would be reported as binary data */
function rejectUnmarkedUtf16({ path, text }: FileStart): void {
  if (!/^\0?([\t-\xff]\0){3}/.test(text.toString('latin1', 0, 7))) return;
  const cause = 'this line is not UTF-8; it looks like UTF-16 without a byte order mark';
  const example = text[0] === 0 ? 'utf-16be' : 'utf-16le';
  throw invalidTextError({ path }, { line: 1, cause, example });
}

/** True if the text is not valid UTF-8, or has lines that end in a lone CR. */
function needsRewrite({ text, whole }: FileStart): boolean {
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
const looksLikeArff = (text: Buffer) =>
  /^\s*[%@]/.test(text.toString('latin1', 0, 100)) &&
  /^(?:\s*%.*\n)*\s*@(?:relation|attribute)\s/i.test(text.toString('latin1'));

/** True for fastText's format, with labels in front of each text or behind it. */
const looksLikeFastText = (text: Buffer) =>
  /^(\s*__label__\S+\s[^\n]*($|\n\s*(__label__|$))|([^\n]*\s__label__[^\s,]+\s*\n){2})/.test(
    text.toString('latin1', 0, 64 * 1024),
  );

/** @throws ERR_DATA for a file that can neither be read nor opened */
export function detectWrapping(head: FileStart, task: ProbeTask): Wrapping | undefined {
  const { text, mark, path } = head;
  const { known = 0, encoding, format } = task;
  if ((known & textFlag.unbroken) !== 0) return undefined;
  const isTable = format === undefined || format === 'csv' || format === 'ratings';
  const detectTable = () => {
    if (!isTable) return undefined;
    if (looksLikeJson(text.toString())) return 'json';
    return looksLikeArff(text) ? 'arff' : looksLikeFastText(text) ? 'labelled' : undefined;
  };
  if ((known & textFlag.plain) !== 0) return detectTable();
  const signature = matchSignature(text);
  if (typeof signature === 'object') throw unsupportedFormatError(path, signature);
  if (signature !== undefined) return signature;
  if (format === 'idx' || looksLikeIdx(head)) return undefined;
  const stated = mark === 0 ? resolveEncoding(text, encoding) : 'utf-8';
  if (/^utf[-_]?(16|32)/i.test(stated)) return 'text';
  rejectUnmarkedUtf16(head);
  // Leave binary data to the probe.
  if (isBinary(text)) return undefined;
  return stated !== 'utf-8' || needsRewrite(head) ? 'text' : detectTable();
}

/** Number of lines scanned for \" escapes and for line breaks inside quotes. Such breaks are common in headers. */
const LINES = 200;

/** True if quoted fields contain line breaks or \" escapes, which the parsers cannot read. */
export function hasOddQuotes(head: FileHead, { known = 0 }: ProbeTask, delimiter: number): boolean {
  if ((known & textFlag.unbroken) !== 0) return false;
  const separator = String.fromCharCode(delimiter);
  return readHeadLines(head, LINES).some(
    ({ text }) =>
      findUnclosedQuote(text, separator, 0) >= 0 ||
      convertBackslashQuotes(text, separator) !== text,
  );
}
