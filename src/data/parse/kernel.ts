// Runs a parse kernel on a range of lines, and decodes its results: the line and column of a violation, and the label
// texts.
import type { Slab } from './slabs.ts';
import { limits } from '../../base/limits.ts';
import { assert } from '../../base/assert.ts';
import { parseErrorCode, type Violation } from './codes.ts';
import { callParseKernel, type LoaderThread } from './thread.ts';
import type { KernelName, NamedArguments } from '../../engine/memory/signatures.ts';
import type { BlockLabels, ParseResult, ParseTask, ParsedBlock } from '../tasks.ts';
import { denseBlock } from '../../engine/dataset/dataset.ts';
import { readerArguments } from '../../engine/memory/reader-arguments.ts';
import type { ProfileAccumulator } from './chunk-profile.ts';
import { addSkipped, type SkippedRows, type SkipReason } from '../../base/row-counts.ts';
import { Label, LABEL_ENTRIES } from '../../engine/memory/bindings/parse/labels.ts';
import { ParseState } from '../../engine/memory/bindings/parse/state.ts';
import { viewStruct } from '../../engine/memory/struct.ts';

/** The mutable result of a parse task in progress. */
export type ParseProgress = { -readonly [Field in keyof ParseResult]: ParseResult[Field] } & {
  pieces: ParsedBlock[];
  /** Row of the latest entry, used to check that rows ascend. */
  last: number;
  /** Column statistics, when a table is being profiled. */
  profile?: ProfileAccumulator;
  /** The cells so far, when a table is being copied. */
  slabs?: Slab[];
};

export function createParseProgress(): ParseProgress {
  const none = { lines: 0, rows: 0, dropped: 0, blankLines: 0, mirrored: 0, notes: 0, last: 0 };
  return { kind: 'parsed', ...none, skipped: {}, bytesOnly: true, pieces: [] };
}

/** Complete lines for a task to parse. [begin, end) is their address range in the thread's scratch. */
export type LineBatch = {
  readonly thread: LoaderThread;
  readonly task: ParseTask;
  readonly begin: number;
  readonly end: number;
  readonly done: ParseProgress;
};

const LINE_FEED = 10;

export function recordSkipped(done: ParseProgress, skipped: SkippedRows): void {
  done.skipped = addSkipped(done.skipped, skipped);
}

/** Records lines that were overwritten with blanks, so that a kernel skips them. It will count them as blank. */
export function countBlanked(done: ParseProgress, reason: SkipReason, lines = 1): void {
  recordSkipped(done, { [reason]: lines });
  done.blankLines -= lines;
}

/** Reads the state that the last kernel left. */
export function readKernelState({ arena, state }: LoaderThread) {
  const { get } = viewStruct(arena, ParseState, state);
  return {
    at: get('at'),
    lines: get('lines'),
    rows: get('rows'),
    entries: get('entries'),
    dropped: get('dropped'),
    field: get('field'),
    broken: get('lowestItem'),
    bytesOnly: get('bytesOnly') !== 0,
    /** Number of out-of-vocabulary tokens. */
    unknown: get('unknownWords'),
    notes: get('notes'),
    /** The first line that was left out. */
    left: { line: get('skippedLine'), code: get('skippedCode') },
    extent: {
      lowest: get('lowest'),
      highest: get('highest'),
      lowestItem: get('lowestItem'),
      highestItem: get('highestItem'),
      sum: get('sum'),
      minimum: get('minimum'),
      maximum: get('maximum'),
    },
  };
}

/** Corrects the state, after values were removed from a kernel's output. */
export function setBytesOnly({ arena, state }: LoaderThread, bytesOnly: boolean): void {
  viewStruct(arena, ParseState, state).set({ bytesOnly });
}

/** Arguments that `runKernel` passes itself. Booleans reach a kernel as 1 and 0. */
type ImplicitArguments =
  | 'text'
  | 'end'
  | 'state'
  | 'thread'
  | 'labels'
  | 'labelsMax'
  | 'labelBytesMax';
type ExplicitArguments<K extends KernelName> = Record<
  Exclude<keyof NamedArguments<K>, ImplicitArguments>,
  number | boolean
>;

/**
 * Runs a kernel on the lines and returns its state. On a violation, stores it in `lines.done` and returns undefined.
 * `takesLabels`: false if the kernel must not fill the label table.
 */
export function runKernel<K extends keyof typeof readerArguments>(
  lines: LineBatch,
  name: K,
  args: ExplicitArguments<K>,
  takesLabels = true,
) {
  const { thread, task, begin: text, end, done } = lines;
  const { state, number } = thread;
  const { classesMax: labelsMax, labelBytesMax } = limits;
  thread.kernels.bytes_zero(LABEL_ENTRIES, thread.labels);
  const labels = takesLabels ? thread.labels : 0;
  const all: object = {
    ...args,
    text,
    end,
    state,
    thread: number,
    labels,
    labelsMax,
    labelBytesMax,
  };
  const { get, set } = viewStruct(thread.arena, ParseState, state);
  set({ blankLines: 0, commentLines: 0, unratedLines: 0 });
  const status = callParseKernel(thread, name, all as NamedArguments<K>);
  done.blankLines += get('blankLines');
  recordSkipped(done, {
    comment: get('commentLines'),
    notRated: get('unratedLines'),
  });
  const kernelState = readKernelState(thread);
  if (status === 0) return kernelState;
  const isFull = status === parseErrorCode.OUTPUT_FULL;
  assert(!isFull || 'promised' in task.rules, 'a kernel has room for what a chunk can hold');
  done.violation = readViolation(lines, {
    code: isFull ? parseErrorCode.MANY_ENTRIES : status,
    line: kernelState.lines,
  });
  return undefined;
}

/** The text of some scratch bytes, on one line. */
export function readScratchText(
  { bytes, scratch }: LoaderThread,
  at: number,
  length: number,
): string {
  return bytes.toString('utf8', at - scratch, at - scratch + length).replaceAll('\n', ' ');
}

/** 1-based column of an address, in bytes from the start of its line. */
function computeColumn({ thread: { bytes, scratch }, begin }: LineBatch, at: number): number {
  const feed = at <= begin ? -1 : bytes.lastIndexOf(LINE_FEED, at - 1 - scratch);
  return at - scratch - Math.max(feed, begin - scratch - 1);
}

/** The offending text for an error message: from `at` to the next delimiter or the end of the line. */
function extractOffendingText(
  { thread: { bytes, scratch }, task: { rules } }: LineBatch,
  at: number,
): string {
  const [line = ''] = bytes
    .toString('utf8', at - scratch, at - scratch + 200)
    .split(/(?<!\r)\r*\n/, 1);
  if (line === '') return '';
  if (rules.kind === 'libsvm' || rules.kind === 'bags') return /^\S*/.exec(line)?.[0] ?? '';
  if (rules.kind === 'triples') return /^,|^[^\s,]*/.exec(line)?.[0] ?? '';
  if (line.startsWith('"')) return /^"[^"]*(?:""[^"]*)*"?/.exec(line)?.[0] ?? line;
  const separator = 'delimiter' in rules ? rules.delimiter : (rules.fields?.delimiter ?? 10);
  const delimiter = separator === 32 ? /[ \t]/ : String.fromCharCode(separator);
  return line.split(delimiter, 1)[0]?.trim() || line.slice(0, 1);
}

/** Builds a violation at the position that the last kernel recorded. `error.line` is relative to `lines`. */
export function readViolation(
  lines: LineBatch,
  error: Pick<Violation, 'code' | 'line'>,
): Violation {
  const { at, field } = readKernelState(lines.thread);
  const line = lines.done.lines + error.line;
  return {
    ...error,
    line,
    column: computeColumn(lines, at),
    found: extractOffendingText(lines, at),
    field,
  };
}

/** The kernel's label table as texts. */
export function readLabels(lines: LineBatch): BlockLabels {
  const { u32, labels, bytes, scratch } = lines.thread;
  const keepsQuotes = ['csv', 'libsvm'].includes(lines.task.rules.kind);
  const count = u32[labels / 4] ?? 0;
  const positions = new Int32Array(2 * count);
  const texts = Array.from({ length: count }, (_, i) => {
    const entry = (labels + LABEL_ENTRIES + i * Label.bytes) / 4;
    const at = u32[entry + Label.fields.text.offset / 4]!;
    const end = at + u32[entry + Label.fields.bytes.offset / 4]!;
    const line = lines.done.lines + u32[entry + Label.fields.line.offset / 4]!;
    positions.set([line, computeColumn(lines, at)], 2 * i);
    const raw = bytes.toString('utf8', at - scratch, end - scratch);
    return keepsQuotes && raw.startsWith('"') ? raw.slice(1, -1).replaceAll('""', '"').trim() : raw;
  });
  return { texts: texts.join('\n'), positions };
}

/** Addresses of a kernel's output in scratch. */
export type KernelOutput = Record<'target' | 'value', number> & {
  readonly rowStart?: number;
  readonly index?: number;
  /** Documents from a table: dates (rows × f32) and names (rows × 2 u32). */
  readonly dates?: number;
  readonly names?: number;
  /** Samples: the names of their groups, rows × 2 u32. */
  readonly groups?: number;
  /** Samples: numeric labels in f64, `exactCount` (default 1) arrays of one per row; 0 if there are none. */
  readonly exact?: number;
  readonly exactCount?: number;
  /** Ratings: their timestamps, rows × f64; 0 if there are none. */
  readonly times?: number;
};

/** Allocates the output arrays for sparse rows. */
export const allocateSparseRows = (
  allocate: (bytes: number) => number,
  rowsMax: number,
  entriesMax: number,
) => ({
  rowsMax,
  entriesMax,
  target: allocate(rowsMax * 4),
  rowStart: allocate((rowsMax + 1) * 4),
  index: allocate(entriesMax * 4),
  value: allocate(entriesMax * 4),
});

export const emptyParsedBlock: ParsedBlock = {
  ...denseBlock({ rows: 0, target: 0, x: 0 }),
  isStored: false,
  storage: 'u8',
  labels: { texts: '', positions: new Int32Array(0) },
  lowest: 0,
  highest: 0,
  lowestItem: 0,
  highestItem: 0,
  sum: 0,
  minimum: 0,
  maximum: 0,
  names: '',
  groups: '',
  dates: 0,
};
