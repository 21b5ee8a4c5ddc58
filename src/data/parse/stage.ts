// Copies the batches of a typed table into a thread's scratch, as the columns that kernels read
// (assembly/parse/columns.ts). Values keep their type where the pass allows it, and otherwise become texts.
import { assert } from '../../base/assert.ts';
import { limits } from '../../base/limits.ts';
import { findIndices, upTo } from '../../base/lists.ts';
import {
  COLUMN_BYTES,
  DATE_VALUES,
  INSTANT_VALUES,
  NUMBER_VALUES,
  StagedColumn,
} from '../../engine/memory/bindings/parse/columns.ts';
import { viewStruct } from '../../engine/memory/struct.ts';
import type { DateColumn, StringColumn } from '../columns/batch.ts';
import { readColumnCell } from '../columns/cells.ts';
import { withColumnReader } from '../columns/read.ts';
import {
  buildColumn,
  encodeKeys,
  formatColumn,
  takeRows,
  toUtf8,
  type SimpleColumn,
} from '../columns/transform.ts';
import { formatDateCell, formatPlainCell } from '../convert/tables/cells.ts';
import { createViolation } from './chunk.ts';
import { parseErrorCode } from './codes.ts';
import { countFittingRows, hasWords, type TablePass } from './feed.ts';
import { recordSkipped, type LineBatch } from './kernel.ts';
import { fieldNeed } from './needs.ts';
import type { ColumnRules } from './rules.ts';
import { createCellSegmenter } from './segment-words.ts';
import { isCancelled } from './stream.ts';
import { callParseKernel, createOutputAllocator } from './thread.ts';
import {
  hasInfinity,
  mayBeCode,
  readBatches,
  type BatchSlice,
  type TypedBatch,
} from './typed-batches.ts';
import { isSkipped } from './skip-rules.ts';

type Job = Omit<LineBatch, 'begin' | 'end'> & { readonly rules: ColumnRules };
/** The scratch for the texts of a batch: `at` is its next free address. */
type TextRoom = { at: number; wordBytes: number; readonly end: number };

/** Scratch per row for `stageCodes`. It is free again when the pass runs. */
const CODE_ROW_BYTES = 32;
const [LINE_FEED, CARRIAGE_RETURN] = [10, 13];
/** Kernels read this many bytes around a text. */
const TEXT_MARGIN = 32;

/** Turns the numbers that are codes for missing values into texts, under which the kernels know them. */
function spellCodes(column: SimpleColumn, codes: readonly string[]): SimpleColumn {
  const numbers = new Set(codes.filter((code) => String(Number(code)) === code).map(Number));
  const values = column.type === 'strings' ? column.numbers : column.values;
  if (values?.some((value) => numbers.has(value)) !== true) return column;
  const spell = (value: number, row: number) =>
    numbers.has(value) ? String(value) : readColumnCell(column, row);
  return buildColumn(Array.from(values, spell));
}

/** Turns dates into texts, because some are codes for missing values. Instants keep their zone. */
const spellDates = ({ values, isInstant }: DateColumn, codes: readonly string[]) =>
  encodeKeys(values, (ms) => {
    const text = formatDateCell(new Date(ms));
    return isInstant && text !== '' && !codes.includes(text) ? new Date(ms).toISOString() : text;
  });

/** Gives a column a type that the pass allows. */
function adaptColumn(column: SimpleColumn, need: number, codes: readonly string[]): SimpleColumn {
  if (column.type === 'dates') {
    if (!(need & fieldNeed.dates)) return formatColumn(column);
    const hasDateCode = mayBeCode(need, codes) && codes.some((code) => /^\d{4}-/.test(code));
    return hasDateCode ? spellDates(column, codes) : column;
  }
  if (!(need & fieldNeed.numbers)) return formatColumn(column);
  return mayBeCode(need, codes) ? spellCodes(column, codes) : column;
}

/** Copies an ASCII text without line breaks. Returns false for any other text. */
function copyPlainText(from: Uint8Array, first: number, last: number, to: Uint8Array, at: number) {
  for (let i = first; i < last; i++) {
    const byte = from[i]!;
    if (byte > 127 || byte === LINE_FEED || byte === CARRIAGE_RETURN) return false;
    to[at++] = byte;
  }
  return true;
}

/** Returns a function that appends an entry of a dictionary to the texts, normalized. It returns false if they are full. */
function createTextWriter(job: Job, column: StringColumn, field: number, room: TextRoom) {
  const { bytes: to, scratch } = job.thread;
  const { bytes, offsets } = toUtf8(column);
  const segment = createCellSegmenter(job, field);
  return (code: number): boolean => {
    const [first, last] = [offsets[code]!, offsets[code + 1]!];
    let size = last - first;
    assert(size >= 0, 'a code is in its dictionary');
    if (room.at + size >= room.end) return false;
    if (!copyPlainText(bytes, first, last, to, room.at - scratch)) {
      const raw = Buffer.from(bytes.buffer, bytes.byteOffset + first, size).toString();
      const text = segment(formatPlainCell(raw, '.'));
      if (room.at + Buffer.byteLength(text) >= room.end) return false;
      size = to.write(text, room.at - scratch);
    }
    to[room.at - scratch + size] = LINE_FEED;
    room.at += size + 1;
    return true;
  };
}

/** Writes the cells that have a text. Returns the codes of their entries from 1 on, in the end of the scratch. */
function stageCodes({ thread }: Job, column: StringColumn, cells: number): Int32Array {
  const { arena, kernels } = thread;
  const { codes, dictionary, numbers } = column;
  const size = 'bytes' in dictionary ? dictionary.offsets.length : dictionary.length;
  const slotCount = 2 ** Math.ceil(Math.log2(Math.min(size, 1.5 * codes.length) + 2));
  const slots = thread.end - 8 * slotCount;
  // Copies to shared memory are fast only between addresses of the same alignment.
  const at = slots - 8 * Math.ceil(codes.length / 2) - (codes.byteOffset % 8);
  arena.i32.set(codes, at / 4);
  const hasValues = Number(numbers !== undefined);
  const used = kernels.column_from_codes(codes.length, hasValues, at, slotCount, slots, cells);
  return arena.i32.subarray(at / 4, at / 4 + used);
}

/** Writes the cells that have a text, and their entries from 1 on. Returns the number of entries; 0 if the texts are full. */
function stageTexts(job: Job, column: StringColumn, field: number, to: ColumnPlace): number {
  const { codes } = column;
  const { room } = to;
  const { u32 } = job.thread;
  const cells = u32.subarray(to.cells / 4, to.cells / 4 + 2 * codes.length);
  const entries = u32.subarray(to.entries / 4);
  const write = createTextWriter(job, column, field, room);
  const used = stageCodes(job, column, to.cells);
  for (let entry = 1; entry <= used.length; entry++) {
    entries[2 * entry] = room.at;
    if (!write(used[entry - 1]!)) return 0;
    entries[2 * entry + 1] = room.at - 1;
  }
  for (let row = 0; job.rules.needs[field]! & fieldNeed.words && row < codes.length; row++) {
    const entry = 2 * cells[2 * row]!;
    room.wordBytes += entries[entry + 1]! - entries[entry]! + 1;
  }
  return used.length + 1;
}

type ColumnPlace = Record<'column' | 'cells' | 'entries', number> & { readonly room: TextRoom };

/** Returns false if the texts are full. */
function stageColumn(job: Job, column: SimpleColumn, field: number, to: ColumnPlace): boolean {
  const { arena, kernels, u32, text } = job.thread;
  const values = column.type === 'strings' ? column.numbers : column.values;
  let [entries, type] = [0, 0];
  // Entry 0 is the empty text.
  u32.fill(text + TEXT_MARGIN - 1, to.entries / 4, to.entries / 4 + 2);
  if (values !== undefined) {
    const areDates = column.type === 'dates';
    arena.f64.set(values, to.cells / 8);
    entries = Math.sign(kernels.column_from_values(values.length, Number(areDates), to.cells));
    if (entries > 0 && !areDates && hasInfinity(job.rules, values, field))
      return stageColumn(job, spellCodes(column, ['Infinity', '-Infinity']), field, to);
    type = !areDates ? NUMBER_VALUES : column.isInstant ? INSTANT_VALUES : DATE_VALUES;
  }
  if (column.type === 'strings') {
    entries = stageTexts(job, column, field, to);
    if (entries === 0) return false;
    kernels.column_trim(entries, to.entries);
  }
  const staged = { cells: to.cells, entries: to.entries, entryCount: entries, valueType: type };
  viewStruct(arena, StagedColumn, to.column).set(staged);
  return true;
}

/** Stages some rows; undefined if their texts do not fit. `lines`: the line of each row, unless each line is one. */
function stageRows(job: Job, { rows, fields, matrix }: BatchSlice, lines: Int32Array | undefined) {
  const { thread } = job;
  const allocate = createOutputAllocator(thread);
  const columns = allocate(fields.length * COLUMN_BYTES);
  const begin = thread.text + TEXT_MARGIN;
  const room = { at: begin, wordBytes: 0, end: thread.textEnd - TEXT_MARGIN };
  thread.arena.wipe(columns, fields.length * COLUMN_BYTES);
  thread.arena.u8.fill(LINE_FEED, thread.text, begin);
  const linesAt = lines === undefined ? 0 : allocate(rows * 4);
  if (lines !== undefined) thread.arena.i32.set(lines, linesAt / 4);
  // The matrix comes first, because `stageCodes` overwrites it.
  if (matrix !== undefined) {
    const { BYTES_PER_ELEMENT: size, byteOffset: x } = matrix.values;
    const [selected, empty] = [allocate(fields.length), allocate(8)];
    thread.arena.u8.set(matrix.selected, selected);
    thread.u32.fill(begin - 1, empty / 4, empty / 4 + 2);
    const cells = allocate(matrix.count * (rows + 1) * 8);
    const source = { n: rows, fields: fields.length, size, x, lines: linesAt, selected };
    callParseKernel(thread, 'columns_from_matrix', { ...source, empty, columns, cells });
  }
  for (let field = 0; field < fields.length; field++) {
    const cells = fields[field];
    if (cells === undefined) continue;
    const column = columns + field * COLUMN_BYTES;
    const to = { column, cells: allocate(rows * 8), entries: allocate((rows + 1) * 8), room };
    if (!stageColumn(job, cells, field, to)) return undefined;
  }
  if (rows > 1 && room.wordBytes > limits.chunkBytes) return undefined;
  const wordBytes = Math.min(room.wordBytes, 2 * limits.chunkBytes);
  return { ...job, begin, end: room.at, rows, columns, lines: linesAt, wordBytes, allocate };
}

/** Why each row of a slice is skipped, if it is. Undefined for a table without skip rules. */
function listSkipReasons({ rules, task, done }: Job, { rows, fields }: BatchSlice) {
  const first = task.source.typed!.chunk.first + done.lines;
  const tests = rules.skipRules?.map((rule) => {
    if ('field' in rule)
      return (row: number) => isSkipped(rule, readColumnCell(fields[rule.field]!, row));
    const flags = new Uint8Array(rule.flags);
    return (row: number) => flags[first + row] === 1;
  });
  return tests && upTo(rows).map((row) => rules.skipRules!.find((_, i) => tests[i]!(row))?.reason);
}

function keepLines(batch: BatchSlice, lines: Int32Array | undefined): BatchSlice {
  if (lines === undefined) return batch;
  const fields = batch.fields.map((field) => field && takeRows(field, lines));
  return { ...batch, rows: lines.length, fields };
}

/** Runs a pass over a batch, in parts that fit the scratch. */
function feedBatch(job: Job, source: TypedBatch, pass: TablePass): void {
  const { rows } = source;
  const { thread, rules, done } = job;
  const { needs, codes } = rules;
  const rowBytes = Math.max(pass.rowBytes, source.rowBytes, CODE_ROW_BYTES);
  const wordBytes = hasWords(rules) ? limits.chunkBytes : 0;
  const fitting = countFittingRows(thread, rules, { ...pass, rowBytes }, wordBytes);
  let step = Math.ceil(rows / Math.ceil(rows / fitting));
  for (let first = 0; first < rows && done.violation === undefined;) {
    const last = Math.min(first + step, rows);
    const slice = source.slice(first, last);
    const fields = slice.fields.map((column, field) =>
      column && needs[field] !== 0 ? adaptColumn(column, needs[field]!, codes) : undefined,
    );
    const reasons = listSkipReasons(job, slice);
    const lines =
      reasons && Int32Array.from(findIndices(reasons, (reason) => reason === undefined));
    const staged = stageRows(job, keepLines({ ...slice, fields }, lines), lines);
    if (staged !== undefined) {
      if (staged.rows > 0) pass.run(staged);
      locateViolation(job, source, first);
      for (const reason of reasons ?? []) if (reason) recordSkipped(done, { [reason]: 1 });
      done.lines += last - first;
      first = last;
    } else if (step > 1) step = Math.ceil(step / 2);
    else done.violation = createViolation(done, parseErrorCode.LONG_ROW, 'a longer row');
  }
}

/** Gives a violation the number of its field as its column, and its cell as its text. */
function locateViolation({ done }: Job, source: TypedBatch, first: number): void {
  if (done.violation === undefined) return;
  const { field, line } = done.violation;
  const cell = source.readCell(first + line - done.lines, field);
  const found = formatPlainCell(readColumnCell(cell, 0), '.').trim();
  done.violation = { ...done.violation, column: field + 1, found: found || ',' };
}

/** Runs a pass over the chunk of a typed table that the task names. */
export function feedTyped(job: Job, pass: TablePass): Promise<void> {
  const { done } = job;
  const { path, text, typed, control } = job.task.source;
  return withColumnReader({ path: typed!.name, place: text ?? path }, typed!, async (reader) => {
    for await (const batch of readBatches(job, reader, typed!)) {
      if (isCancelled(control)) done.violation = createViolation(done, parseErrorCode.STOPPED);
      else feedBatch(job, batch, pass);
      if (done.violation !== undefined) return;
    }
  });
}
