// Parses one chunk of text. Stores the kernel's output in the task's sink, and records the first violation.
import { assert } from '../../base/assert.ts';
import { controlCell, type Piece } from '../tasks.ts';
import { code, type Violation } from './codes.ts';
import {
  readLabels,
  textAt,
  violationOf,
  stateOf,
  emptyPiece,
  advance,
  type Lines,
  type Output,
  type Progress,
} from './kernel.ts';
import type { Rules, TripleRules } from './rules.ts';
import { keepNumbers, putNumbers } from './in-file.ts';
import { call, keep, type LoaderThread } from './thread.ts';
import { runParser } from './lines.ts';
import { upTo } from '../../base/lists.ts';

/** Stores dense rows: as u8 while all values so far are integers in 0..255, else as f32. */
function keepDense({ thread, task }: Lines, rows: number, value: number, dense: Dense) {
  const cells = new Int32Array(task.source.control);
  if (!stateOf(thread).bytesOnly) Atomics.store(cells, controlCell.wide, 1);
  if (Atomics.load(cells, controlCell.wide) !== 0) {
    return {
      storage: 'f32' as const,
      x: keepNumbers(thread, task, value, rows * dense.stride * 4),
    };
  }
  const stride = Math.ceil(dense.columns / 16) * 16;
  // Bytes take no more room than floats, so they can be converted in place.
  thread.kernels.f32_to_u8_rows(rows, dense.columns, dense.stride, stride, value, value);
  return { storage: 'u8' as const, x: keepNumbers(thread, task, value, rows * stride) };
}

/** Collects the optional per-row fields: names, groups and document dates. */
function fieldsOf(
  thread: LoaderThread,
  rows: number,
  { dates = 0, names = 0, groups = 0 }: Output,
) {
  const textOf = (at: number) => {
    const [from = 0, to = 0] = thread.u32.subarray(at / 4, at / 4 + 2);
    return from === 0 ? '' : textAt(thread, from, to - from);
  };
  const linesAt = (at: number) =>
    upTo(at === 0 ? 0 : rows)
      .map((row) => textOf(at + 8 * row))
      .join('\n');
  return {
    names: linesAt(names),
    groups: linesAt(groups),
    dates: dates && keep(thread, dates, rows * 4),
  };
}

type Dense = { readonly columns: number; readonly stride: number };

/** The layout of dense rows; undefined for sparse rows and for ratings. */
function denseIn(rules: Rules): Dense | undefined {
  if (rules.kind === 'csv') return { columns: rules.keep, stride: rules.stride };
  return rules.kind === 'table' && rules.stride > 0 ? rules : undefined;
}

/** Copies the kernel's output to the arena at its exact size, if the task keeps it. */
export function keepBlock(lines: Lines, output: Output, rows: number, entries: number): Piece {
  const { thread, task, done } = lines;
  const { rules, keep: wanted = { first: 0, last: Infinity } } = task;
  const { target, rowStart = 0, index = 0, value, times = 0, exact = 0, exactCount = 1 } = output;
  const dense = denseIn(rules);
  const areRatings = rules.kind === 'triples' || rules.kind === 'named';
  const shared: Piece = {
    ...emptyPiece,
    ...stateOf(thread).extent,
    rows,
    nonzeros: dense ? 0 : entries,
    storage: dense ? 'u8' : areRatings ? 'triples' : 'csr',
    labels: readLabels(lines),
    kept: rows > 0 && done.pieces.length >= wanted.first && done.pieces.length < wanted.last,
  };
  if (!shared.kept) return shared;
  const place = (from: number, bytes: number) => keepNumbers(thread, task, from, bytes);
  const numbers = () => ({ index: place(index, entries * 4), value: place(value, entries * 4) });
  if (areRatings) {
    const own = { target: place(target, rows * 4), ...numbers() };
    return { ...shared, ...own, x: times === 0 ? 0 : place(times, rows * 8) };
  }
  const hasFields = rules.kind !== 'text' || task.spill === undefined;
  const fields = hasFields && fieldsOf(thread, rows, output);
  const labels = exact !== 0 && { exact: keep(thread, exact, exactCount * rows * 8) };
  const own = { ...shared, ...fields, ...labels, target: keep(thread, target, rows * 4) };
  if (dense !== undefined) return { ...own, ...keepDense(lines, rows, value, dense) };
  return { ...own, rowStart: keep(thread, rowStart, (rows + 1) * 4), ...numbers() };
}

/** Passes `n` matrix entries to the task's sink, which counts them or writes them to preallocated memory. */
function placeEntries({ thread, task, done }: Lines, output: Output, n: number): void {
  const { kernels } = thread;
  const { sink } = task;
  const { target, index = 0, value } = output;
  if (sink.kind === 'count') {
    const { rows, columns, counts } = sink;
    done.dropped += kernels.csr_count_entries(n, 1, rows, columns, target, index, counts);
    done.pieces.push({ ...emptyPiece, ...stateOf(thread).extent });
  } else if (sink.kind === 'entries') {
    assert(task.spill !== undefined, 'entries go into a file');
    const [from, bytes] = [4 * (sink.first + done.rows), 4 * n];
    kernels.i32_shift(n, -1, index);
    putNumbers(thread, task.spill, { from: index, bytes, to: sink.index + from });
    putNumbers(thread, task.spill, { from: value, bytes, to: sink.value + from });
  } else if (sink.kind === 'scatter') {
    const entries = { n, base: 1, row: target, column: index, x: value };
    if (call(thread, 'csr_scatter', { ...sink, ...entries }) === 0) return;
    done.violation = violationAt(done, code.other, 'other entries');
  } else if (sink.kind === 'columns') {
    const { mirror: sign, rows: size } = sink;
    const all = {
      ...sink,
      n,
      first: sink.first + done.rows,
      from: value,
    };
    if (sign === undefined) call(thread, 'f32_columns_to_rows', all);
    else call(thread, 'f32_half_to_rows', { ...all, size, sign, skip: sign < 0 ? 1 : 0 });
  }
}

/** A violation detected outside a kernel, located on the first unparsed line. */
export const violationAt = ({ lines }: Progress, own: number, found = ''): Violation => {
  return { code: own, line: lines, column: 1, found, field: 0 };
};

/** Makes the indices 1-based, and mirrors the entries of a symmetric matrix. Returns the new number of entries. */
function complete(
  { kernels, state }: LoaderThread,
  rules: TripleRules,
  output: Output,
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
const noted: readonly Rules['kind'][] = ['libsvm', 'csv', 'text'];

/** Parses lines by their rules. Tables with mixed column types are parsed in table.ts instead. */
export function parseLines(lines: Lines, rules: Parameters<typeof runParser>[1]): void {
  const { thread, task, done } = lines;
  const output = runParser(lines, rules);
  if (output === undefined) return;
  const found = stateOf(thread);
  const rows = rules.kind === 'triples' ? complete(thread, rules, output, found.rows) : found.rows;
  done.mirrored += rows - found.rows;
  if (rules.kind === 'csv') done.bytesOnly &&= found.bytesOnly;
  if (noted.includes(rules.kind)) done.notes |= found.notes;
  if (rules.kind === 'triples' && rows > 0) done.last = stateOf(thread).extent.highest;
  if (task.sink.kind === 'blocks') {
    done.dropped += rules.kind === 'text' ? found.unknown : found.dropped;
    if (rules.kind === 'named' && found.dropped > 0) {
      done.broken += found.broken;
      // Report an unreadable line in preference to one with a missing cell.
      const isWorse = done.left?.code === code.emptyField && found.left.code !== code.emptyField;
      if (done.left === undefined || isWorse) done.left = violationOf(lines, found.left);
    }
    const entries = rules.kind === 'triples' ? rows : found.entries;
    if (rows > 0) done.pieces.push(keepBlock(lines, output, rows, entries));
  } else placeEntries(lines, output, rows);
  advance(lines, { lines: found.lines, rows });
}
