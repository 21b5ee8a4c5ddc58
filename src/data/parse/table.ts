// Parses a chunk of a table on a loader thread: its rows by a plan, or the words of a column.
import { assert } from '../../base/assert.ts';
import { limits } from '../../base/limits.ts';
import type { KnownTask, Tallies, UnreadCells } from '../tasks.ts';
import type { TableRules, WordsRules } from './rules.ts';
import { keepBlock } from './chunk.ts';
import { textAt, advance, runKernel, type Lines } from './kernel.ts';
import { outputs, type LoaderThread } from './thread.ts';

/** Must match assembly/parse/table.ts. */
const TALLY_BYTES = 96;

/** The kernel's `gaps` argument is an index into this list. */
const GAPS = ['fill', 'drop', 'refuse'];

/** Reads the kernel's tallies for each record of the plan. `lines`: number of lines before the chunk. */
function talliesAt(thread: LoaderThread, at: number, records: number, lines: number): Tallies {
  const { arena, u32 } = thread;
  const numbers = new Float64Array(4 * records);
  const unread: UnreadCells[] = [];
  for (let record = 0; record < records; record++) {
    const from = at + record * TALLY_BYTES;
    numbers.set(
      [0, 1, 6, 7].map((place) => arena.f64[from / 8 + place]!),
      4 * record,
    );
    const cells = arena.i32[from / 4 + 4]!;
    if (cells === 0) continue;
    const [line = 0, place = 0, length = 0] = u32.subarray(from / 4 + 5, from / 4 + 8);
    const text = textAt(thread, place, Math.min(length, 60));
    unread.push({ record, cells, line: lines + line, text });
  }
  return { numbers, unread };
}

/** True if any column has a number, or a text that could not be read as one. */
const hasCells = ({ numbers, unread }: Tallies): boolean =>
  unread.length > 0 || numbers.some((value, i) => i % 4 === 1 && value !== 0);

/** Allocates the output of `table_encode` for `bytes` of text. */
function roomFor(thread: LoaderThread, rules: TableRules, bytes: number) {
  const { fields, records, stride, columns, exactCount } = rules;
  const place = outputs(thread);
  const sparse = stride === 0;
  // Assume that a row has a delimiter per column. If rows omit trailing cells, the surplus rows go into further blocks.
  // Labels in f64 take more scratch for each row, so these rows are counted in one chunk of text at most.
  const rowsIn = exactCount > 0 ? Math.min(bytes, limits.chunkBytes) : bytes;
  const rowsMax = Math.floor(rowsIn / Math.max(fields, 2)) + 2;
  const entriesMax = sparse ? bytes + 4 * records : 2 ** 31 - 1;
  return {
    rowsMax,
    entriesMax,
    tallies: place(records * TALLY_BYTES),
    target: place(rowsMax * 4),
    ids: place(rowsMax * 16),
    exact: exactCount > 0 ? place(exactCount * rowsMax * 8) : 0,
    exactFrom: exactCount > 1 ? columns - exactCount : columns,
    exactCount,
    rowStart: place(sparse ? (rowsMax + 1) * 4 : 0),
    index: place(sparse ? entriesMax * 4 : 0),
    value: place(sparse ? entriesMax * 4 : rowsMax * stride * 4),
  };
}

/** Closes the gaps between the targets' arrays of f64 labels, which have `rows` of their `rowsMax` values. */
function packExact({ arena }: LoaderThread, room: ReturnType<typeof roomFor>, rows: number): void {
  const { exact, exactCount, rowsMax } = room;
  for (let t = 1; t < exactCount; t++) {
    arena.copy(exact + t * rows * 8, exact + t * rowsMax * 8, rows * 8);
  }
}

/** Encodes the lines, starting a new block whenever the output buffer is full. */
export function encodeLines(all: Lines, rules: TableRules): void {
  const { thread, end, done } = all;
  const own = { columns: rules.fields, table: rules.known, gaps: GAPS.indexOf(rules.gaps) };
  for (let { begin } = all; begin < end;) {
    const lines = { ...all, begin };
    const room = roomFor(thread, rules, Math.min(end - begin, 2 * limits.chunkBytes));
    const found = runKernel(lines, 'table_encode', { ...rules, ...room, ...own, x: room.value });
    if (found === undefined) return;
    assert(found.at > begin, 'there is room for a row');
    done.dropped += found.dropped;
    done.broken += found.broken;
    done.bytesOnly &&= found.bytesOnly;
    const tallies = talliesAt(thread, room.tallies, rules.records, done.lines);
    if (found.rows > 0 || hasCells(tallies)) {
      packExact(thread, room, found.rows);
      const groups = rules.groups ? room.ids + room.rowsMax * 8 : 0;
      const output = { ...room, names: rules.ids ? room.ids : 0, groups };
      done.pieces.push({ ...keepBlock(lines, output, found.rows, found.entries), tallies });
    }
    advance(lines, found);
    begin = found.at;
  }
}

/** Counts the words of a column. */
export function countWords(lines: Lines, rules: WordsRules): void {
  const place = outputs(lines.thread);
  const entriesMax = ((lines.end - lines.begin) >> 1) + 1;
  const room = { entriesMax, index: place(entriesMax * 4), counts: place(entriesMax * 4) };
  const found = runKernel(lines, 'table_words', { ...rules, ...room, column: rules.field });
  if (found !== undefined) advance(lines, found);
}

/** Builds the hash table of a plan's known texts, and returns its address in the arena. */
export function openKnown(thread: LoaderThread, task: KnownTask): number {
  const { arena, kernels, u32 } = thread;
  const { records, to, values } = task;
  const count = records.length;
  const slots = 2 ** Math.max(4, Math.ceil(Math.log2(2 * count + 1)));
  const table = arena.allocate(64 + slots * 4 + count * 32);
  kernels.bytes_zero(64 + slots * 4, table);
  u32[table / 4 + 1] = slots - 1;
  const texts = count === 0 ? [] : task.texts.split('\n').map((text) => Buffer.from(text));
  // Texts are compared 16 bytes at a time.
  const room = texts.reduce((sum, { length }) => sum + length, 0) + 16;
  let at = arena.allocate(room);
  for (const [i, text] of texts.entries()) {
    arena.u8.set(text, at);
    const [record = 0, column = 0, value = 0] = [records[i], to[i], values[i]];
    kernels.table_know(table, record, at, text.length, column, value);
    at += text.length;
  }
  return table;
}
