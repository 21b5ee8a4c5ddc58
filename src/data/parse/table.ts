// Parses a chunk of a table on a loader thread: its rows by a plan, or the words of a column.
import { assert } from '../../base/assert.ts';
import { limits } from '../../base/limits.ts';
import type { KnownTask, Tallies, UnreadCells } from '../tasks.ts';
import type { TableRules, WordsRules } from './rules.ts';
import { storeBlock } from './chunk.ts';
import { readScratchText, advance, runKernel, type LineBatch } from './kernel.ts';
import { createOutputAllocator, type LoaderThread } from './thread.ts';

/** Must match assembly/parse/table.ts. */
const TALLY_BYTES = 96;

/** The kernel's `gaps` argument is an index into this list. */
const GAPS = ['fill', 'drop', 'refuse'];

/** Reads the kernel's tallies for each record of the plan. `lines`: number of lines before the chunk. */
function readTallies(thread: LoaderThread, at: number, records: number, lines: number): Tallies {
  const { arena, u32 } = thread;
  const numbers = new Float64Array(4 * records);
  const unread: UnreadCells[] = [];
  for (let record = 0; record < records; record++) {
    const from = at + record * TALLY_BYTES;
    numbers.set(
      [0, 1, 6, 7].map((offset) => arena.f64[from / 8 + offset]!),
      4 * record,
    );
    const cells = arena.i32[from / 4 + 4]!;
    if (cells === 0) continue;
    const [line = 0, address = 0, length = 0] = u32.subarray(from / 4 + 5, from / 4 + 8);
    const text = readScratchText(thread, address, Math.min(length, 60));
    unread.push({ record, cells, line: lines + line, text });
  }
  return { numbers, unread };
}

/** True if any column has a number, or a text that could not be read as one. */
const hasCells = ({ numbers, unread }: Tallies): boolean =>
  unread.length > 0 || numbers.some((value, i) => i % 4 === 1 && value !== 0);

/** Allocates the output of `table_encode` for `bytes` of text. */
function allocateOutput(thread: LoaderThread, rules: TableRules, bytes: number) {
  const { fields, records, stride, columns, exactCount } = rules;
  const allocate = createOutputAllocator(thread);
  const sparse = stride === 0;
  // Assume that a row has a delimiter per column. If rows omit trailing cells, the surplus rows go into further blocks.
  // Labels in f64 take more scratch for each row, so these rows are counted in one chunk of text at most.
  const rowsIn = exactCount > 0 ? Math.min(bytes, limits.chunkBytes) : bytes;
  const rowsMax = Math.floor(rowsIn / Math.max(fields, 2)) + 2;
  const entriesMax = sparse ? bytes + 4 * records : 2 ** 31 - 1;
  return {
    rowsMax,
    entriesMax,
    tallies: allocate(records * TALLY_BYTES),
    target: allocate(rowsMax * 4),
    ids: allocate(rowsMax * 16),
    exact: exactCount > 0 ? allocate(exactCount * rowsMax * 8) : 0,
    exactFrom: exactCount > 1 ? columns - exactCount : columns,
    exactCount,
    rowStart: allocate(sparse ? (rowsMax + 1) * 4 : 0),
    index: allocate(sparse ? entriesMax * 4 : 0),
    value: allocate(sparse ? entriesMax * 4 : rowsMax * stride * 4),
  };
}

/** Closes the gaps between the targets' arrays of f64 labels, which have `rows` of their `rowsMax` values. */
function packExact(
  { arena }: LoaderThread,
  buffers: ReturnType<typeof allocateOutput>,
  rows: number,
): void {
  const { exact, exactCount, rowsMax } = buffers;
  for (let t = 1; t < exactCount; t++) {
    arena.copy(exact + t * rows * 8, exact + t * rowsMax * 8, rows * 8);
  }
}

/** Encodes the lines, starting a new block whenever the output buffer is full. */
export function encodeLines(all: LineBatch, rules: TableRules): void {
  const { thread, end, done } = all;
  const args = { columns: rules.fields, table: rules.known, gaps: GAPS.indexOf(rules.gaps) };
  for (let { begin } = all; begin < end;) {
    const lines = { ...all, begin };
    const buffers = allocateOutput(thread, rules, Math.min(end - begin, 2 * limits.chunkBytes));
    const state = runKernel(lines, 'table_encode', {
      ...rules,
      ...buffers,
      ...args,
      x: buffers.value,
    });
    if (state === undefined) return;
    assert(state.at > begin, 'there is room for a row');
    done.dropped += state.dropped;
    done.incompleteRows += state.broken;
    done.bytesOnly &&= state.bytesOnly;
    const tallies = readTallies(thread, buffers.tallies, rules.records, done.lines);
    if (state.rows > 0 || hasCells(tallies)) {
      packExact(thread, buffers, state.rows);
      const groups = rules.groups ? buffers.ids + buffers.rowsMax * 8 : 0;
      const output = { ...buffers, names: rules.ids ? buffers.ids : 0, groups };
      done.pieces.push({ ...storeBlock(lines, output, state.rows, state.entries), tallies });
    }
    advance(lines, state);
    begin = state.at;
  }
}

/** Counts the words of a column. */
export function countWords(lines: LineBatch, rules: WordsRules): void {
  const allocate = createOutputAllocator(lines.thread);
  const entriesMax = ((lines.end - lines.begin) >> 1) + 1;
  const buffers = { entriesMax, index: allocate(entriesMax * 4), counts: allocate(entriesMax * 4) };
  const state = runKernel(lines, 'table_words', { ...rules, ...buffers, column: rules.field });
  if (state !== undefined) advance(lines, state);
}

/** Builds the hash table of a plan's known texts, and returns its address in the arena. */
export function createKnownTable(thread: LoaderThread, task: KnownTask): number {
  const { arena, kernels, u32 } = thread;
  const { records, to, values } = task;
  const count = records.length;
  const slots = 2 ** Math.max(4, Math.ceil(Math.log2(2 * count + 1)));
  const table = arena.allocate(64 + slots * 4 + count * 32);
  kernels.bytes_zero(64 + slots * 4, table);
  u32[table / 4 + 1] = slots - 1;
  const texts = count === 0 ? [] : task.texts.split('\n').map((text) => Buffer.from(text));
  // Texts are compared 16 bytes at a time.
  const textBytes = texts.reduce((sum, { length }) => sum + length, 0) + 16;
  let at = arena.allocate(textBytes);
  for (const [i, text] of texts.entries()) {
    arena.u8.set(text, at);
    const [record = 0, column = 0, value = 0] = [records[i], to[i], values[i]];
    kernels.table_know(table, record, at, text.length, column, value);
    at += text.length;
  }
  return table;
}
