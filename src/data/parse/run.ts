// The tasks of a loader thread, one function each.
import { assert } from '../../base/assert.ts';
import { SystemError, toFault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type {
  ImagesResult,
  ImagesTask,
  LoaderResult,
  LoaderTask,
  ParseResult,
  ParseTask,
  RowsResult,
  RowsTask,
} from '../tasks.ts';
import { decodeImages, measureImages } from '../images/thread.ts';
import { parseLines } from './chunk.ts';
import { CUT, cutLines } from './cut-words.ts';
import { joinLines } from './phrases.ts';
import { isLineRules } from './kernel.ts';
import { profilePiece } from './profile.ts';
import { nothingYet, resultOf, stopped } from './progress.ts';
import { openKnown, parseTable } from './table.ts';
import { code } from './codes.ts';
import { probe } from '../probe/probe.ts';
import { enterIds } from './ids.ts';
import { openLexicon } from './text.ts';
import { noteBackslashes } from '../open/oddities.ts';
import { unreadableText } from '../open/unreadable.ts';
import { steps } from './steps.ts';
import { addProgress, isCancelled } from './stream.ts';
import type { LoaderThread } from './thread.ts';
import { readChunk } from './window.ts';
import { withBytes } from '../bytes.ts';

function parse(thread: LoaderThread, task: ParseTask): ParseResult {
  const { source, chunk } = task;
  const done = nothingYet();
  const parseText = isLineRules(task.rules) ? parseLines : parseTable;
  const parseAll = (begin: number, end: number): boolean => {
    if (task.rules.kind === 'text') joinLines(thread, task.rules, begin, end);
    const cut = cutLines(thread, task.rules, begin, end);
    if (cut === undefined) return parseText(thread, task, begin, end, done);
    done.notes |= CUT;
    return parseText(cut.thread, task, cut.begin, cut.end, done);
  };
  const take = (begin: number, end: number, tooLong: boolean): void => {
    noteBackslashes(thread, task, begin, end);
    if (isCancelled(source.control)) done.violation = stopped(done);
    else if (parseAll(begin, end) && tooLong) {
      const found = `${limits.lineBytesMax} bytes and more`;
      done.violation = { ...stopped(done), code: code.longLine, found };
    }
  };
  const { parts = 1 } = source;
  const part = { ...source, chunkBytes: source.chunkBytes / parts };
  withBytes(source.text ?? source.path, (file) => {
    for (let i = chunk * parts; i < (chunk + 1) * parts && done.violation === undefined; i++) {
      readChunk(thread, file, part, i, take);
    }
  });
  addProgress(source.control, source.chunkBytes);
  if (done.profile !== undefined) done.pieces.push(profilePiece(done.profile, done.rows));
  return resultOf(done);
}

/** Rows of an idx file, padded with zeros. */
function images(thread: LoaderThread, task: ImagesTask): ImagesResult {
  const { source, floats, rowBytes, stride, firstRow, rows } = task;
  const { arena, kernels, bytes, scratch, text } = thread;
  const [at, length] = [text - scratch, rows * rowBytes];
  const from = source.dataAt + firstRow * rowBytes;
  const got = withBytes(source.path, ({ copy }) => copy(bytes.subarray(at, at + length), from));
  if (got < length) return { kind: 'images', x: 0 };
  // Numbers of idx files begin with their highest byte.
  if (floats) bytes.subarray(at, at + length).swap32();
  const x = arena.allocate(rows * stride);
  kernels.u8_rows_pad(rows, rowBytes, stride, text, x);
  addProgress(source.control, length);
  return { kind: 'images', x };
}

/** Cuts rows into blocks of about the same number of entries; counts become cursors. */
function cutRows(thread: LoaderThread, task: RowsTask): RowsResult {
  const { kernels, arena } = thread;
  const blocks = [];
  let first = 0;
  for (let row = 0; row < task.rows;) {
    const counts = task.counts + row * 4;
    const most = Math.min(task.blockRows, task.rows - row);
    const rows = kernels.csr_take_rows(most, task.blockEntries, counts);
    const rowStart = arena.allocate((rows + 1) * 4);
    const next = kernels.csr_row_starts(rows, first, counts, rowStart);
    blocks.push({ rows, first, nonzeros: next - first, rowStart });
    first = next;
    row += rows;
  }
  return { kind: 'rows', total: first, blocks };
}

type Run<Kind extends LoaderTask['kind']> = (
  thread: LoaderThread,
  task: Extract<LoaderTask, { readonly kind: Kind }>,
) => LoaderResult | Promise<LoaderResult>;

const runs: { readonly [Kind in LoaderTask['kind']]: Run<Kind> } = {
  probe: (_, task) => probe(task),
  open: async (_, task) => (await import('../open/opener.ts')).open(task),
  parse,
  images,
  measure: (_, task) => measureImages(task),
  decode: decodeImages,
  steps,
  rows: cutRows,
  ids: enterIds,
  lexicon: openLexicon,
  known: openKnown,
};

function pathOf(task: LoaderTask): string {
  return 'source' in task ? task.source.path : 'path' in task ? task.path : 'memory';
}

/** Runs a task. Errors from outside are returned as answers, because errors lose their code between threads. */
export async function runLoaderTask(thread: LoaderThread, task: LoaderTask): Promise<LoaderResult> {
  try {
    return await (runs[task.kind] as Run<LoaderTask['kind']>)(thread, task);
  } catch (error) {
    if (error instanceof SystemError) return { kind: 'failure', ...toFault(error) };
    if (error instanceof Error && 'syscall' in error) {
      return { kind: 'failure', code: 'ERR_DATA', message: unreadableText(pathOf(task), error) };
    }
    const fault = toFault(error);
    assert(fault.code !== undefined, 'a fault has a code');
    return { kind: 'failure', ...fault };
  }
}
