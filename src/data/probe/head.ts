// The head of a file, split into lines for the probes.
import {
  findContinuedFieldEnd,
  findUnclosedQuote,
  convertBackslashQuotes,
} from '../convert/quotes.ts';
import type { Probe } from './shapes.ts';
import type { ProbeTask } from '../tasks.ts';
import { positionedError } from '../parse/codes.ts';
import { openBytes, readChunks, type ByteSource, type SparseFile } from '../../base/files/bytes.ts';
import { limits } from '../../base/limits.ts';
import { msg, type Message } from '../../base/message.ts';

export type DetectedFormat = Required<Pick<Probe, 'format' | 'evidence'>>;

/** Suffix for a data error if the format was auto-detected: names the format and the evidence for it. */
export function describeDetection({
  format,
  evidence,
}: Pick<Probe, 'format' | 'evidence'>): Message {
  if (evidence === undefined) return '';
  return msg` (read as ${format} because ${evidence}; override with --format)`;
}

/** The first bytes of the file, without a byte order mark. */
export type FileHead = {
  readonly path: string;
  readonly text: Buffer;
  /** Length of the byte order mark, which `text` lacks. */
  readonly mark: number;
  /** The head is the whole file. */
  readonly whole: boolean;
  /** If the file is longer than its head: its last bytes, and their offset. */
  readonly tail?: { readonly text: Buffer; readonly at: number };
  readonly bytes: number;
  /** The whole file, if the head is not a sample of a typed table. */
  readonly source?: ByteSource | SparseFile;
  readonly purpose: ProbeTask['purpose'];
};

/** A line of the head: 1-based number, file offsets of this line and the next, and text without the line end. */
export type HeadLine = {
  readonly number: number;
  readonly at: number;
  readonly next: number;
  readonly text: string;
};

export const headError = (
  head: FileHead,
  line: Pick<HeadLine, 'number'> | undefined,
  column: number,
  rule: Message,
  found: string,
) => positionedError(head.path, line?.number ?? 1, column, rule, found);

/** Where the data starts: after `line`, or at the start of the file if there is no such line. */
export const dataStartAfter = (head: FileHead, line?: HeadLine) => ({
  dataAt: line?.next ?? head.mark,
  dataLine: (line?.number ?? 0) + 1,
});

/** Where a table's data starts: at its `first` row, or after all `lines` if they contain no row. */
export const findDataStart = (
  head: FileHead,
  lines: readonly HeadLine[],
  first: HeadLine | undefined,
) =>
  first === undefined
    ? dataStartAfter(head, lines.at(-1))
    : { dataAt: first.at, dataLine: first.number };

/**
 * Handles a head without a complete line. Returns null, so that the probe retries with a longer head.
 * @throws ERR_DATA if the head is already the whole file
 */
export function retryOrFailEmpty(head: FileHead): null {
  if (head.whole)
    throw positionedError(head.path, 1, 1, 'the file has no rows', 'the end of the file');
  return null;
}

/** No rule looks back over more lines than this, so a longer run of empty ones tells nothing more. */
export const CONTEXT_LINES = 200;

/**
 * Returns up to `maxLines` complete lines of the head. Lines that match `skip`, by default blank ones, are left out. So is
 * the rest of a run of over `CONTEXT_LINES` empty lines.
 */
export function readHeadLines(
  head: FileHead,
  maxLines: number,
  skip: RegExp = /^\s*$/,
): HeadLine[] {
  const lines: HeadLine[] = [];
  let [at, emptyRun] = [0, 0];
  for (let number = 1; at < head.text.length && lines.length < maxLines; number++) {
    // Both calls into Node take much longer than an empty line needs.
    const feed = head.text[at] === 10 ? at : head.text.indexOf(10, at);
    if (feed < 0 && !head.whole) break;
    const next = feed < 0 ? head.text.length : feed + 1;
    let end = feed < 0 ? next : feed;
    while (feed >= 0 && end > at && head.text[end - 1] === 13) end--;
    const text = end > at ? head.text.toString('utf8', at, end) : '';
    emptyRun = text === '' ? emptyRun + 1 : 0;
    if (emptyRun <= CONTEXT_LINES && !skip.test(text))
      lines.push({ number, at: at + head.mark, next: next + head.mark, text });
    at = next;
  }
  return lines;
}

/** Matches no line, so that blank lines are kept, too. */
const ANY = /^(?!)/;
/** Number of leading lines that `readFirstAndLastLines` takes from a long file. */
export const FIRST_LINES = 200;

/** The lines from `dataAt` on: all lines of a short file, the first and the last lines of a longer one. */
export function readFirstAndLastLines(head: FileHead, dataAt: number): HeadLine[] {
  const { whole, tail } = head;
  const first = readHeadLines(head, whole ? Infinity : FIRST_LINES, ANY);
  const rows = first.filter(({ at }) => at >= dataAt);
  if (tail === undefined) return whole ? rows : [];
  const from = first.at(-1)?.next ?? dataAt;
  const text = { ...head, text: tail.text, mark: tail.at, whole: true };
  // The first line of the tail may be cut.
  const last = readHeadLines(text, Infinity, ANY).slice(1);
  return [...rows, ...last.filter(({ at }) => at >= from)];
}

/** Yields the nonblank lines in the bytes [first, last) of the file. It stops at an overlong one, which parsers report. */
export function* readLineRange(head: FileHead, first: number, last: number) {
  const file = openBytes(head.source!);
  try {
    let [rest, mark] = [Buffer.alloc(0), first];
    for (const chunk of readChunks(file, first, last)) {
      const text = Buffer.concat([rest, chunk]);
      yield* readHeadLines({ ...head, text, mark, whole: mark + text.length === last }, Infinity);
      const end = text.lastIndexOf(10) + 1;
      [rest, mark] = [text.subarray(end), mark + end];
      if (rest.length > limits.lineBytesMax) return;
    }
  } finally {
    file.close();
  }
}

/** Number of lines examined in a table; only `LONG_LINES` if the first is longer than `LONG`. */
const TABLE_LINES = 200;
const LONG_LINES = 3;
const LONG = 64 * 1024;

/** Usual separators of lines with quoted cells. */
const SEPARATORS = [',', '\t', ';', '|'];

/** The separators by which a line ends inside a quoted cell. If that is its first cell, they are all. */
const listOpenSeparators = ({ text }: HeadLine) =>
  text.includes('"')
    ? SEPARATORS.filter((separator) => findUnclosedQuote(text, separator, 0) >= 0)
    : [];

export const hasOpenCell = (lines: readonly HeadLine[]): boolean =>
  lines.some((line) => listOpenSeparators(line).length > 0);

/** `findRecordEnd` for one delimiter. A cell that is not closed properly is no cell of several lines. */
function findRecordEndWith(lines: readonly HeadLine[], from: number, delimiter: string) {
  for (let at = from + 1; at < lines.length; at++) {
    const { text } = lines[at]!;
    const closedAt = findContinuedFieldEnd(text, delimiter);
    if (closedAt === undefined) return from + 1;
    if (closedAt >= 0 && findUnclosedQuote(text, delimiter, closedAt) < 0) return at + 1;
  }
  return undefined;
}

/** Index after the last line of the record that starts at `from`. Undefined if the lines end inside a quoted cell. */
function findRecordEnd(lines: readonly HeadLine[], from: number): number | undefined {
  for (const delimiter of listOpenSeparators(lines[from]!)) {
    const end = findRecordEndWith(lines, from, delimiter);
    if (end !== from + 1) return end;
  }
  return from + 1;
}

/** The sample of records used to probe a table; fewer for a wide one. The lines of a multi-line cell are joined. */
export function readTableLines(head: FileHead): HeadLine[] {
  const [first] = readHeadLines(head, 1);
  const maxRecords = (first?.text.length ?? 0) > LONG ? LONG_LINES : TABLE_LINES;
  const read = (maxLines: number) =>
    readHeadLines(head, maxLines).map((line) => {
      return { ...line, text: SEPARATORS.reduce(convertBackslashQuotes, line.text) };
    });
  const sample = read(maxRecords);
  const lines = hasOpenCell(sample) ? read(Infinity) : sample;
  const records: HeadLine[] = [];
  for (let at = 0; at < lines.length && records.length < maxRecords;) {
    const closed = findRecordEnd(lines, at);
    // After other such cells, the head has cut this one. Otherwise the quote may be a stray one.
    if (closed === undefined && !head.whole && at > records.length) break;
    const parts = lines.slice(at, closed ?? at + 1);
    const text = parts.map((part) => part.text).join(' ');
    records.push({ ...lines[at]!, next: parts.at(-1)!.next, text });
    at += parts.length;
  }
  return records;
}

/** Maximum number of lines in a quoted cell of ratings; beyond it, the quote counts as unclosed. */
const CELL_LINES = 50;

export function hasMultilineCells(head: FileHead): boolean {
  const lines = readHeadLines(head, TABLE_LINES);
  return lines.some((_, at) => (findRecordEnd(lines.slice(at, at + CELL_LINES), 0) ?? 1) > 1);
}

export function hasTable(head: FileHead): boolean {
  return readHeadLines(head, LONG_LINES).length === LONG_LINES;
}

export function looksLikeIdx({ text }: Pick<FileHead, 'text'>): boolean {
  return (
    text.length >= 4 && text[0] === 0 && text[1] === 0 && (text[2] ?? 0) >= 8 && (text[3] ?? 0) >= 1
  );
}
