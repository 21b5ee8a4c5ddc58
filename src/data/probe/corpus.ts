// Detects the format of a corpus by its first lines: bags of words, a table, or plain text.
//
//   bow     D, W, NNZ on a line each (UCI bag of words), then `document word count`; or such entries alone
//   lda-c   `M word:count …` with M pairs
//   libsvm  `label word:count …`, or `word:count …` without a label
//   csv     a column has the texts, or the columns are words and have their counts
import type { BagShape, MtxShape } from './shapes.ts';
import type { ProbeTask } from '../tasks.ts';
import { quoteExcerpt, positionedError } from '../parse/codes.ts';
import { isNumber } from './cells.ts';
import { detectDocumentTable } from './documents.ts';
import {
  hasOpenCell,
  readHeadLines,
  dataStartAfter,
  type DetectedFormat,
  type FileHead,
  type HeadLine,
} from './head.ts';
import { readContentLines, splitWords } from './libsvm.ts';
import { describeValidRange, createSizedShape } from './mtx.ts';

const SAMPLE_LINES = 50;
const SIZES = ['documents D', 'words W', 'entries NNZ'];
const ENTRY = /^\s*(\d+)[ \t,]+(\d+)[ \t,]+(\d+(?:\.\d*)?)\s*$/;
const ENTRY_NAMES = /^\W*(doc|row|text)\w*\W+(word|term|token|col|feature)\w*\W+\w+\W*$/i;
const isPair = (word: string) => /^\d+:\S+$/.test(word);
const isInteger = (text: string | undefined) => text !== undefined && /^\s*\d+\s*$/.test(text);

/** The kind of field before the `word:count` pairs of each line; undefined if the lines are not counts. */
function detectLeadingField(lines: readonly (readonly string[])[]): BagShape['head'] | undefined {
  const pairs = lines.map((words) => words.filter(isPair).length);
  if (!pairs.some((n) => n > 0)) return undefined;
  const bare = lines.every((words, i) => pairs[i] === words.length);
  if (bare) return 'none';
  const labelled = lines.every(
    ([first = '', ...rest], i) => pairs[i] === rest.length && (rest.length > 0 || isNumber(first)),
  );
  if (!labelled) return undefined;
  return lines.every(([first], i) => first === String(pairs[i])) ? 'terms' : 'label';
}

/** True if a file begins with the sizes D, W and NNZ, and an entry follows unless the file ends. */
function hasSizes([d, w, nnz, entry]: readonly HeadLine[]): boolean {
  const sizes = [d, w, nnz].every((line) => isInteger(line?.text));
  return sizes && (entry === undefined || ENTRY.test(entry.text));
}

/** The entry lines of a file without size lines, minus any header; undefined if some line is not an entry. */
function findEntryLines(lines: readonly HeadLine[]): readonly HeadLine[] | undefined {
  const named = ENTRY_NAMES.test(lines[0]?.text ?? '');
  const entries = lines.slice(named ? 1 : 0);
  return entries.length > 0 && entries.every(({ text }) => ENTRY.test(text)) ? entries : undefined;
}

/** Undefined when the head is too short to tell. */
export function detectCorpus(head: FileHead, task: ProbeTask): DetectedFormat | undefined {
  const lines = readHeadLines(head, SAMPLE_LINES);
  if (lines.length < 2 && !head.whole) return undefined;
  if (hasSizes(lines)) return { format: 'bow', evidence: 'it begins with the sizes D, W and NNZ' };
  if (findEntryLines(lines))
    return { format: 'bow', evidence: 'its lines are `document word count`' };
  // Split whole lines, because the first field may be the number of pairs on its line.
  const leadingField = detectLeadingField(
    readContentLines(head, SAMPLE_LINES).map((line) => splitWords(line, Infinity)),
  );
  if (leadingField === 'terms')
    return { format: 'lda-c', evidence: 'its lines are `M word:count …`' };
  if (leadingField !== undefined)
    return { format: 'libsvm', evidence: 'its lines have word:count' };
  const evidence = detectDocumentTable(head, task);
  if (evidence !== undefined) return { format: 'csv', evidence };
  if (!head.whole && hasOpenCell(lines.slice(0, 3))) return undefined;
  return { format: 'text', evidence: 'its lines are neither a table nor word counts' };
}

/** Determines what the first field of a line holds, in a file that is known to contain word counts. */
export function probeBags(head: FileHead, format: 'libsvm' | 'lda-c') {
  const [line] = readContentLines(head, 1);
  const [first = ''] = line === undefined ? [] : splitWords(line);
  const bare = first === '' || first.includes(':');
  const leadingField = format === 'lda-c' ? 'terms' : bare ? 'none' : 'label';
  const shape: BagShape = { kind: 'bags', head: leadingField };
  return { dataAt: head.mark, dataLine: 1, shape };
}

const coordinate = { kind: 'mtx', layout: 'coordinate', pattern: false } as const;

/** Shape of a file without D, W and NNZ; these are counted during parsing. `above`: the line before `first`. */
function probeUnsizedBow(head: FileHead, first: HeadLine, above: HeadLine | undefined) {
  const [, rows = 0, columns = 0, entries = 0] = (ENTRY.exec(first.text) ?? []).map(Number);
  const sizes = { rows: 0, columns: 0, entries: 0, sizeLine: 1, sizeText: '' };
  const shape: MtxShape = {
    ...coordinate,
    ...sizes,
    unsized: { rows, columns, entries, ...dataStartAfter(head, first) },
  };
  return { ...dataStartAfter(head, above), shape };
}

/** The three size lines of a UCI bag of words; null when the head is too short to hold them. */
export function probeBow(head: FileHead) {
  const lines = readHeadLines(head, 4);
  if (lines.length < 4 && !head.whole) return null;
  // Only the first entry is checked here. The parser checks the rest, and reports positions.
  const [entry] = findEntryLines(lines.slice(0, 1)) ?? findEntryLines(lines.slice(0, 2)) ?? [];
  if (entry !== undefined)
    return probeUnsizedBow(head, entry, entry === lines[0] ? undefined : lines[0]);
  if (hasSizes(lines) && lines.slice(0, 3).some(({ text }) => Number(text) === 0) && lines[3]) {
    return probeUnsizedBow(head, lines[3], lines[2]);
  }
  const [rows = 0, columns = 0, entries = 0] = SIZES.map((name, i) => {
    const text = lines[i]?.text.trim();
    const range = describeValidRange(text ?? '', i === 2);
    if (range === undefined) return Number(text);
    const rule = `a UCI bag of words begins with D, W and NNZ, a line each; ${name} is ${range}`;
    const line = lines[i]?.number ?? lines.length + 1;
    throw positionedError(
      head.path,
      line,
      1,
      rule,
      text === undefined ? 'the end of the file' : quoteExcerpt(text),
    );
  });
  return createSizedShape(head, lines[2]!, { ...coordinate, rows, columns, entries });
}
