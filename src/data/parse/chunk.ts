// Parses one chunk of text. Stores the kernel's output in the task's sink, and records the first violation.
import { assert } from '../../base/assert.ts';
import { controlCell, type ParsedBlock } from '../tasks.ts';
import { parseErrorCode, type Violation } from './codes.ts';
import {
  readLabels,
  readScratchText,
  readViolation,
  readKernelState,
  recordSkipped,
  emptyParsedBlock,
  type LineBatch,
  type KernelOutput,
  type ParseProgress,
} from './kernel.ts';
import type { ParseRules, TripleRules } from './rules.ts';
import { storeNumbers, writeToSpill } from './steps.ts';
import { callParseKernel, copyToArena, type LoaderThread } from './thread.ts';
import { storeLibsvmRemainders } from './libsvm-remainders.ts';
import { roundLibsvmEntries } from './round-cells.ts';
import { runParser } from './lines.ts';
import { upTo } from '../../base/lists.ts';
import { areOnes, borrowOnes, pointToOnes } from '../../engine/dataset/shared-ones.ts';

/** Stores dense rows: as u8 while all values so far are integers in 0..255, else as f32. */
function storeDense({ thread, task }: LineBatch, rows: number, value: number, dense: DenseLayout) {
  const cells = new Int32Array(task.source.control);
  if (!readKernelState(thread).bytesOnly) Atomics.store(cells, controlCell.wide, 1);
  if (Atomics.load(cells, controlCell.wide) !== 0) {
    return {
      storage: 'f32' as const,
      x: storeNumbers(thread, task, value, rows * dense.stride * 4),
    };
  }
  const stride = Math.ceil(dense.columns / 16) * 16;
  // Bytes take no more space than floats, so they can be converted in place.
  thread.kernels.f32_to_u8_rows(rows, dense.columns, dense.stride, stride, value, value);
  return { storage: 'u8' as const, x: storeNumbers(thread, task, value, rows * stride) };
}

/** Collects the optional per-row fields: names, groups and document dates. */
function collectRowFields(
  thread: LoaderThread,
  rows: number,
  { dates = 0, names = 0, groups = 0 }: KernelOutput,
) {
  const readText = (at: number) => {
    const [from = 0, to = 0] = thread.u32.subarray(at / 4, at / 4 + 2);
    return from === 0 ? '' : readScratchText(thread, from, to - from);
  };
  const joinTexts = (at: number) =>
    upTo(at === 0 ? 0 : rows)
      .map((row) => readText(at + 8 * row))
      .join('\n');
  return {
    names: joinTexts(names),
    groups: joinTexts(groups),
    dates: dates && copyToArena(thread, dates, rows * 4),
  };
}

type DenseLayout = { readonly columns: number; readonly stride: number };

/** The layout of dense rows; undefined for sparse rows and for ratings. */
function findDenseLayout(rules: ParseRules): DenseLayout | undefined {
  if (rules.kind === 'csv') return { columns: rules.keep, stride: rules.stride };
  return rules.kind === 'table' && rules.stride > 0 ? rules : undefined;
}

/** The fields of a block whose `entries` values need not be stored. */
function findSharedOnes({ thread, task: { rules } }: LineBatch, value: number, entries: number) {
  const pool = 'ones' in rules ? rules.ones : undefined;
  return pool !== undefined && areOnes(thread.kernels, value, entries)
    ? pointToOnes(borrowOnes(thread.arena, pool, entries))
    : undefined;
}

/** Copies the kernel's output to the arena at its exact size, if the task keeps it. */
export function storeBlock(
  lines: LineBatch,
  output: KernelOutput,
  rows: number,
  entries: number,
): ParsedBlock {
  const { thread, task, done } = lines;
  const { rules, keep: keepRange = { first: 0, last: Infinity } } = task;
  const { target, rowStart = 0, index = 0, value, times = 0, exact = 0, exactCount = 1 } = output;
  const dense = findDenseLayout(rules);
  const areRatings = rules.kind === 'triples' || rules.kind === 'named';
  const shared: ParsedBlock = {
    ...emptyParsedBlock,
    ...readKernelState(thread).extent,
    ...findSharedOnes(lines, value, entries),
    rows,
    nonzeros: dense ? 0 : entries,
    storage: dense ? 'u8' : areRatings ? 'triples' : 'csr',
    labels: readLabels(lines),
    isStored:
      rows > 0 && done.pieces.length >= keepRange.first && done.pieces.length < keepRange.last,
  };
  if (!shared.isStored) return shared;
  const store = (from: number, bytes: number) => storeNumbers(thread, task, from, bytes);
  const numbers = () => ({
    index: store(index, entries * 4),
    value: shared.ones ?? store(value, entries * 4),
  });
  if (areRatings) {
    const stored = { target: store(target, rows * 4), ...numbers() };
    return { ...shared, ...stored, x: times === 0 ? 0 : store(times, rows * 8) };
  }
  const hasFields = rules.kind !== 'text' || task.spill === undefined;
  const fields = hasFields && collectRowFields(thread, rows, output);
  const labels = exact !== 0 && { exact: store(exact, exactCount * rows * 8) };
  const stored = { ...shared, ...fields, ...labels, target: copyToArena(thread, target, rows * 4) };
  if (dense !== undefined) return { ...stored, ...storeDense(lines, rows, value, dense) };
  const coarse = rules.kind === 'libsvm' && rules.coarse;
  return {
    ...stored,
    rowStart: copyToArena(thread, rowStart, (rows + 1) * 4),
    ...numbers(),
    ...(coarse && { remainders: storeLibsvmRemainders(lines, coarse, rows) }),
  };
}

/** Passes `n` matrix entries to the task's sink, which counts them or writes them to preallocated memory. */
function writeEntries({ thread, task, done }: LineBatch, output: KernelOutput, n: number): void {
  const { kernels } = thread;
  const { sink } = task;
  const { target, index = 0, value } = output;
  if (sink.kind === 'count') {
    const { rows, columns, counts } = sink;
    done.dropped += kernels.csr_count_entries(n, 1, rows, columns, target, index, counts);
    done.pieces.push({ ...emptyParsedBlock, ...readKernelState(thread).extent });
  } else if (sink.kind === 'entries') {
    assert(task.spill !== undefined, 'entries go into a file');
    const [from, bytes] = [4 * (sink.first + done.rows), 4 * n];
    kernels.i32_shift(n, -1, index);
    writeToSpill(thread, task.spill, { from: index, bytes, to: sink.index + from });
    writeToSpill(thread, task.spill, { from: value, bytes, to: sink.value + from });
  } else if (sink.kind === 'scatter') {
    const entries = { n, base: 1, row: target, column: index, x: value };
    if (callParseKernel(thread, 'csr_scatter', { ...sink, ...entries }) === 0) return;
    done.violation = createViolation(done, parseErrorCode.OTHER, 'other entries');
  } else if (sink.kind === 'columns') {
    const { mirror: sign, rows: size } = sink;
    const all = {
      ...sink,
      n,
      first: sink.first + done.rows,
      from: value,
    };
    if (sign === undefined) callParseKernel(thread, 'f32_columns_to_rows', all);
    else
      callParseKernel(thread, 'f32_half_to_rows', { ...all, size, sign, skip: sign < 0 ? 1 : 0 });
  }
}

/** A violation detected outside a kernel, located on the first unparsed line. */
export const createViolation = (
  { lines }: ParseProgress,
  errorCode: number,
  found = '',
): Violation => {
  return { code: errorCode, line: lines, column: 1, found, field: 0 };
};

/** Keeps the first skipped line for the report, but an unreadable line in preference to one with a missing cell. */
export function recordSkippedLine(done: ParseProgress, line: Violation): void {
  const { EMPTY_FIELD } = parseErrorCode;
  if (done.left === undefined || (done.left.code === EMPTY_FIELD && line.code !== EMPTY_FIELD))
    done.left = line;
}

/** Makes the indices 1-based, and mirrors the entries of a symmetric matrix. Returns the new number of entries. */
function normalizeTriples(
  { kernels, state }: LoaderThread,
  rules: TripleRules,
  output: KernelOutput,
  rows: number,
) {
  const { target, index = 0, value } = output;
  const { shift, mirror } = rules;
  if (shift !== undefined) {
    kernels.i32_shift(rows, shift.row, target);
    kernels.i32_shift(rows, shift.column, index);
  }
  return mirror === undefined
    ? rows
    : kernels.triples_mirror(rows, mirror, state, target, index, value);
}

/** Kinds of rules whose kernels set `notes` flags for cells that needed interpretation. */
const KINDS_WITH_FLAGS: readonly ParseRules['kind'][] = ['libsvm', 'csv', 'text'];

/** Parses lines by their rules. Tables with mixed column types are split into columns instead (feed.ts). */
export function parseLines(lines: LineBatch, rules: Parameters<typeof runParser>[1]): void {
  const { thread, task, done } = lines;
  const output = runParser(lines, rules);
  if (output === undefined) return;
  const state = readKernelState(thread);
  const rows =
    rules.kind === 'triples' ? normalizeTriples(thread, rules, output, state.rows) : state.rows;
  if (rules.kind === 'libsvm' && rules.thresholds?.length) roundLibsvmEntries(lines, rules, output);
  done.mirrored += rows - state.rows;
  if (rules.kind === 'csv') done.bytesOnly &&= state.bytesOnly;
  if (KINDS_WITH_FLAGS.includes(rules.kind)) done.notes |= state.notes;
  if (rules.kind === 'triples' && rows > 0) done.last = readKernelState(thread).extent.highest;
  if (task.sink.kind === 'blocks') {
    if (rules.kind !== 'named')
      done.dropped += rules.kind === 'text' ? state.unknown : state.dropped;
    else if (state.dropped > 0) {
      recordSkipped(done, { missingValue: state.broken, unreadable: state.dropped - state.broken });
      recordSkippedLine(done, readViolation(lines, state.left));
    }
    const entries = rules.kind === 'triples' ? rows : state.entries;
    if (rows > 0) done.pieces.push(storeBlock(lines, output, rows, entries));
  } else writeEntries(lines, output, rows);
  done.lines += state.lines;
  done.rows += rows;
}
