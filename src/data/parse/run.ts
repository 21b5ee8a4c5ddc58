// The tasks of a loader thread, one function each.
import { isError } from '../../base/built-ins.ts';
import { toFault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type {
  ImagesTask,
  LoaderResult,
  LoaderTask,
  ParseResult,
  ParseTask,
  RowsTask,
  TaskResult,
} from '../tasks.ts';
import { decodeImages, measureImages } from '#node/data/images/thread';
import { parseLines, createViolation } from './chunk.ts';
import { createProfilePass, toProfileBlock } from './profile.ts';
import { createEncodingPass, createKnownTable, createWordsPass } from './table.ts';
import { feedLines, type TablePass } from './feed.ts';
import { feedTyped } from './stage.ts';
import type { CopyRules, ProfileRules, TableRules, WordsRules } from './rules.ts';
import { formatExcerpt, probeTyped, readChunkList } from '../probe/typed.ts';
import { parseErrorCode } from './codes.ts';
import { probeFile } from '../probe/probe.ts';
import { runGatherTask } from '#node/data/parse/gather-rows';
import { insertIds } from './ids.ts';
import { createWordTable } from './text.ts';
import { formatReadError } from '../convert/unreadable.ts';
import { addProgress, isCancelled, throwIfCancelled } from './stream.ts';
import type { LoaderThread } from './thread.ts';
import { readChunk } from './read-chunk.ts';
import { withBytes } from '../../base/files/bytes.ts';
import { countBlanked, createParseProgress, type LineBatch, type ParseProgress } from './kernel.ts';
import { checkTextAnomalies } from '../convert/text-flags.ts';
import { mergePairs, mergeUserRange } from '../merge-pairs.ts';
import { routeRatings, updateRatings } from '#node/data/parse/route-ratings';
import { readTypedRatings } from '#readers/data/parse/typed-ratings';
import { rankCounts, splitCounts } from './value-counts.ts';
import { addTextCounts } from './text-counts.ts';
import { runSteps } from './steps.ts';
import { blankSkippedLines } from './skip-rules.ts';
import { segmentLines } from './segment-words.ts';
import { copyDeclared, createCopyPass, packSlabs } from '#node/data/parse/copy';

type TableTask = ParseTask & { readonly rules: CopyRules | ProfileRules | WordsRules | TableRules };

const isTableTask = (task: ParseTask): task is TableTask => 'needs' in task.rules;

function createPass({ rules }: TableTask): TablePass {
  if (rules.kind === 'table') return createEncodingPass(rules);
  if (rules.kind === 'copy') return createCopyPass(rules);
  return rules.kind === 'words' ? createWordsPass(rules) : createProfilePass(rules);
}

function parseAll(lines: LineBatch): void {
  const { task } = lines;
  blankSkippedLines(lines);
  if (isTableTask(task)) feedLines(lines, task.rules, createPass(task));
  else parseLines(lines, task.rules as Parameters<typeof parseLines>[1]);
}

function parseText(thread: LoaderThread, task: ParseTask, done: ParseProgress): void {
  const { source, chunk } = task;
  const { parts = 1 } = source;
  const part = { ...source, chunkBytes: source.chunkBytes / parts };
  withBytes(source.text ?? source.path, (file) => {
    // The lines that a truncated file has lost would not be counted as read.
    if (file.size < source.endsAt)
      done.violation = createViolation(done, parseErrorCode.OTHER, `only ${file.size} bytes`);
    for (let i = chunk * parts; i < (chunk + 1) * parts && done.violation === undefined; i++) {
      const read = readChunk(thread, file, part, i);
      if (read === undefined) continue;
      const { begin, end, tooLong, cleared } = read;
      for (const reason of ['comment', 'repeatedHeader'] as const)
        if (cleared?.[reason]) countBlanked(done, reason, cleared[reason]);
      checkTextAnomalies(thread, task, begin, end);
      if (isCancelled(source.control))
        done.violation = createViolation(done, parseErrorCode.STOPPED);
      else if (cleared?.reordered) {
        const { line, text } = cleared.reordered;
        const violation = createViolation(done, parseErrorCode.REORDERED_HEADER, text);
        done.violation = { ...violation, line: done.lines + line };
      } else if (begin < end) parseAll(segmentLines({ thread, task, begin, end, done }));
      if (!tooLong) continue;
      done.violation ??= createViolation(
        done,
        parseErrorCode.LONG_LINE,
        `${limits.lineBytesMax} bytes and more`,
      );
    }
  });
}

async function parse(thread: LoaderThread, task: ParseTask): Promise<ParseResult> {
  const { source } = task;
  const done = createParseProgress();
  if (source.typed === undefined) parseText(thread, task, done);
  else if (task.rules.kind === 'copy' && task.rules.isDeclared)
    await copyDeclared(source, task.rules, done);
  else if (isTableTask(task)) {
    await feedTyped({ thread, task, done, rules: task.rules }, createPass(task));
  } else await readTypedRatings({ thread, task, done });
  // A chunk that is only measured will be read again.
  if (task.keep?.last !== 0) addProgress(source.control, source.chunkBytes);
  const { last: _, profile, slabs, ...result } = done;
  if (slabs) return { ...result, batches: packSlabs(slabs) };
  return profile === undefined
    ? result
    : { ...result, pieces: [toProfileBlock(profile, done.rows)] };
}

/** Reads rows of an idx file into the arena, zero-padded to `stride`. Returns their address, or 0 on a short read. */
function readIdxRows(thread: LoaderThread, task: ImagesTask): number {
  const { source, floats, rowBytes, stride, firstRow, rows } = task;
  const { arena, kernels, bytes, scratch, text } = thread;
  const [at, length] = [text - scratch, rows * rowBytes];
  const from = source.dataAt + firstRow * rowBytes;
  const bytesRead = withBytes(source.path, ({ copy }) =>
    copy(bytes.subarray(at, at + length), from),
  );
  if (bytesRead < length) return 0;
  // idx files are big-endian.
  if (floats) bytes.subarray(at, at + length).swap32();
  const x = arena.allocate(rows * stride);
  kernels.u8_rows_pad(rows, rowBytes, stride, text, x);
  addProgress(source.control, length);
  return x;
}

/** Splits rows into blocks with similar numbers of entries, and turns the row counts into write cursors. */
function partitionRows(thread: LoaderThread, task: RowsTask) {
  const { kernels, arena } = thread;
  const blocks = [];
  let first = 0;
  for (let row = 0; row < task.rows;) {
    const counts = task.counts + row * 4;
    const maxRows = Math.min(task.blockRows, task.rows - row);
    const rows = kernels.csr_take_rows(maxRows, task.blockEntries, counts);
    const rowStart = arena.allocate((rows + 1) * 4);
    const next = kernels.csr_row_starts(rows, first, counts, rowStart);
    blocks.push({ rows, first, nonzeros: next - first, rowStart });
    first = next;
    row += rows;
  }
  return blocks;
}

type TaskHandler<Task extends LoaderTask> = (
  thread: LoaderThread,
  task: Task,
) => TaskResult<Task> | Promise<TaskResult<Task>>;

const handlers: { readonly [Task in LoaderTask as Task['kind']]: TaskHandler<Task> } = {
  probe: (_, task) => probeFile(task),
  typed: (_, task) => probeTyped(task),
  chunks: (_, task) => readChunkList(task),
  excerpt: (_, task) => formatExcerpt(task),
  open: async (_, task) => (await import('#node-lazy/data/convert/convert')).runConversion(task),
  parse,
  images: readIdxRows,
  measure: (_, task) => measureImages(task),
  decode: decodeImages,
  steps: runSteps,
  pairs: (thread, task) => mergePairs(thread, task, () => throwIfCancelled(task.control)),
  route: routeRatings,
  range: (thread, task) => mergeUserRange(thread, task, () => throwIfCancelled(task.control)),
  update: updateRatings,
  rows: partitionRows,
  gather: runGatherTask,
  ids: insertIds,
  split: splitCounts,
  texts: (_, task) => addTextCounts(task),
  rank: rankCounts,
  lexicon: createWordTable,
  known: createKnownTable,
  async batch(thread, { tasks }) {
    const results: LoaderResult[] = [];
    for (const task of tasks) results.push(await runLoaderTask(thread, task));
    return { kind: 'batch', results };
  },
};

function findTaskPath(task: LoaderTask): string {
  return 'source' in task ? task.source.path : 'path' in task ? task.path : 'memory';
}

/** Runs a task. Errors are returned as results, because a thrown error loses its code between threads. */
export async function runLoaderTask(thread: LoaderThread, task: LoaderTask): Promise<LoaderResult> {
  try {
    return await (handlers[task.kind] as TaskHandler<LoaderTask>)(thread, task);
  } catch (error) {
    if (isError(error) && 'syscall' in error) {
      return {
        kind: 'failure',
        code: 'ERR_DATA',
        message: formatReadError(findTaskPath(task), error),
      };
    }
    return { kind: 'failure', ...toFault(error) };
  }
}
