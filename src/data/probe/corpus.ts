// Detects the format of a corpus by its first lines: bags of words, a table, or plain text.
//
//   bow     D, W, NNZ on a line each (UCI bag of words), then `document word count`; or such entries alone
//   lda-c   `M word:count …` with M pairs
//   libsvm  `label word:count …`, or `word:count …` without a label
//   csv     a column has the texts, or the columns are words and have their counts
import type { BagShape, MtxShape } from './shapes.ts';
import type { ProbeTask } from '../tasks.ts';
import { quoted, errorAt } from '../parse/codes.ts';
import { isNumber } from './cells.ts';
import { documentsEvidence } from './documents.ts';
import { headLines, behind, type Detected, type Head, type HeadLine } from './head.ts';
import { wordLines, wordsOf } from './libsvm.ts';
import { brokenRange, sized } from './mtx.ts';

const LOOKED_AT = 50;
const SIZES = ['documents D', 'words W', 'entries NNZ'];
const ENTRY = /^\s*(\d+)[ \t,]+(\d+)[ \t,]+(\d+(?:\.\d*)?)\s*$/;
const ENTRY_NAMES = /^\W*(doc|row|text)\w*\W+(word|term|token|col|feature)\w*\W+\w+\W*$/i;
const isPair = (word: string) => /^\d+:\S+$/.test(word);
const isInteger = (text: string | undefined) => text !== undefined && /^\s*\d+\s*$/.test(text);

/** The kind of field before the `word:count` pairs of each line; undefined if the lines are not counts. */
function headOf(lines: readonly (readonly string[])[]): BagShape['head'] | undefined {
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
function entriesOf(lines: readonly HeadLine[]): readonly HeadLine[] | undefined {
  const named = ENTRY_NAMES.test(lines[0]?.text ?? '');
  const entries = lines.slice(named ? 1 : 0);
  return entries.length > 0 && entries.every(({ text }) => ENTRY.test(text)) ? entries : undefined;
}

/** Undefined when the head is too short to tell. */
export function detectCorpus(head: Head, task: ProbeTask): Detected | undefined {
  const lines = headLines(head, LOOKED_AT);
  if (lines.length < 2 && !head.whole) return undefined;
  if (hasSizes(lines)) return { format: 'bow', evidence: 'it begins with the sizes D, W and NNZ' };
  if (entriesOf(lines)) return { format: 'bow', evidence: 'its lines are `document word count`' };
  // Split whole lines, because the first field may be the number of pairs on its line.
  const begins = headOf(wordLines(head, LOOKED_AT).map((line) => wordsOf(line, Infinity)));
  if (begins === 'terms') return { format: 'lda-c', evidence: 'its lines are `M word:count …`' };
  if (begins !== undefined) return { format: 'libsvm', evidence: 'its lines have word:count' };
  const evidence = documentsEvidence(head, task);
  return evidence === undefined
    ? { format: 'text', evidence: 'its lines are no table and no counts' }
    : { format: 'csv', evidence };
}

/** Determines what the first field of a line holds, in a file that is known to contain word counts. */
export function bagShape(head: Head, format: 'libsvm' | 'lda-c') {
  const [line] = wordLines(head, 1);
  const [first = ''] = line === undefined ? [] : wordsOf(line);
  const bare = first === '' || first.includes(':');
  const begins = format === 'lda-c' ? 'terms' : bare ? 'none' : 'label';
  const shape: BagShape = { kind: 'bags', head: begins };
  return { dataAt: head.mark, dataLine: 1, shape };
}

const coordinate = { kind: 'mtx', layout: 'coordinate', pattern: false } as const;

/** Shape of a file without D, W and NNZ; these are counted during parsing. `above`: the line before `first`. */
function unsized(head: Head, first: HeadLine, above: HeadLine | undefined) {
  const [, rows = 0, columns = 0, entries = 0] = (ENTRY.exec(first.text) ?? []).map(Number);
  const sizes = { rows: 0, columns: 0, entries: 0, sizeLine: 1, sizeText: '' };
  const shape: MtxShape = {
    ...coordinate,
    ...sizes,
    unsized: { rows, columns, entries, ...behind(head, first) },
  };
  return { ...behind(head, above), shape };
}

/** The three size lines of a UCI bag of words; null when the head is too short to hold them. */
export function bowShape(head: Head) {
  const lines = headLines(head, 4);
  if (lines.length < 4 && !head.whole) return null;
  // Only the first entry is checked here. The parser checks the rest, and reports positions.
  const [entry] = entriesOf(lines.slice(0, 1)) ?? entriesOf(lines.slice(0, 2)) ?? [];
  if (entry !== undefined) return unsized(head, entry, entry === lines[0] ? undefined : lines[0]);
  if (hasSizes(lines) && lines.slice(0, 3).some(({ text }) => Number(text) === 0) && lines[3]) {
    return unsized(head, lines[3], lines[2]);
  }
  const [rows = 0, columns = 0, entries = 0] = SIZES.map((name, i) => {
    const found = lines[i]?.text.trim();
    const range = brokenRange(found ?? '', i === 2);
    if (range === undefined) return Number(found);
    const rule = `a UCI bag of words begins with D, W and NNZ, a line each; ${name} is ${range}`;
    const line = lines[i]?.number ?? lines.length + 1;
    throw errorAt(
      head.path,
      line,
      1,
      rule,
      found === undefined ? 'the end of the file' : quoted(found),
    );
  });
  return sized(head, lines[2]!, { ...coordinate, rows, columns, entries });
}
