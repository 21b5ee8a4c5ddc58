// Profiles the columns of a table. Each task merges the statistics of all its chunks into one result. This matters for wide
// tables, where the per-column records are larger than the cells of a few rows.
import { pushAll } from '../../base/lists.ts';
import { concatArrays } from '../../base/concat.ts';
import { mergeStatsRecords, viewStatsRecords, statsWord } from '../table/column-stats.ts';
import type { ChunkProfile, ParsedBlock } from '../tasks.ts';
import { DAY_MS } from '../../base/format-day.ts';
import { NUMBER_VALUES } from '../../engine/memory/bindings/parse/columns.ts';
import {
  DistinctText,
  ENTRY_FACTS,
  MARKER_TEXTS,
  NUMBER_TEXTS,
  STATS_BYTES,
} from '../../engine/memory/bindings/parse/profile.ts';
import { UNIT_BYTES } from '../../engine/memory/bindings/parse/measures.ts';
import { formatDateCell } from '../convert/tables/cells.ts';
import { viewField, type StagedBatch, type TablePass } from './feed.ts';
import { emptyParsedBlock, readScratchText } from './kernel.ts';
import type { ProfileRules } from './rules.ts';
import { callParseKernel, type LoaderThread } from './thread.ts';
import { addCounts } from './value-counts.ts';
import { bucketValues, createSelector, LINE_FEED, type ValueList } from './value-lists.ts';
import type { ProfileAccumulator } from './chunk-profile.ts';

const { fields: textFields, bytes: TEXT_BYTES } = DistinctText;
/** Columns that one call of the kernel profiles. */
const GROUP_COLUMNS = 4096;
/** A column with too many distinct texts reports only this many, the most frequent. */
const TOP_TEXTS = 4;
/** Frequent texts are untypically short, so the first batch of a task also reports its first ones, with a count of 0. */
const SAMPLED_TEXTS = 64;
/** Bytes of a column's first text that are kept for messages. */
const SAMPLE_BYTES = 40;
/** Minimum number of tasks for a large enough file, to keep all threads busy. */
const TASKS_MIN = 8;
/** More than `TASKS_MIN` tasks are used only if each reads this many bytes of text per byte of its result. */
const TEXT_PER_RESULT_BYTE = 8;
/** Maximum total size of all results. */
const MAX_RESULT_BYTES = 256 * 2 ** 20;

/** Number of chunks per task. Wide tables get more, because each task's result is large. */
export function countChunksPerTask(bytes: number, chunkBytes: number, fields: number): number {
  // A file of only comments has no fields.
  const stats = Math.max(1, fields) * STATS_BYTES;
  const tasks = Math.min(MAX_RESULT_BYTES, bytes / TEXT_PER_RESULT_BYTE) / stats;
  return Math.ceil(bytes / chunkBytes / Math.max(TASKS_MIN, tasks));
}

/** The text of the f64 at address `at`. */
function formatValue({ arena }: LoaderThread, at: number, type: number): string {
  const value = arena.f64[at / 8]!;
  if (type === NUMBER_VALUES) return String(value);
  return formatDateCell(new Date(Math.round(value * DAY_MS)));
}

/** The distinct texts to report, with counts. Date columns report none, high-cardinality columns only a few. */
function collectTexts(
  thread: LoaderThread,
  stats: number,
  texts: number,
  sampleSize: number,
): Pick<ChunkProfile, 'texts' | 'columnCounts'> {
  const { u32 } = thread;
  const from = (texts + TEXT_BYTES) / 4;
  const entries = u32.slice(from, from + ((u32[texts / 4] ?? 0) * TEXT_BYTES) / 4);
  const read = (entry: number, name: keyof typeof textFields) =>
    entries[entry + textFields[name].offset / 4]!;
  const readCount = (entry: number) => read(entry, 'occurrences');
  const reported: number[] = [];
  const [commonest, samples] = [new Map<number, number[]>(), new Map<number, number[]>()];
  for (let entry = 0; entry < entries.length; entry += TEXT_BYTES / 4) {
    const column = read(entry, 'column');
    const record = (stats + column * STATS_BYTES) / 4;
    if (u32[record + statsWord.dated] !== 0) continue;
    if (u32[record + statsWord.many] === 0) {
      reported.push(entry);
      continue;
    }
    const sample = samples.get(column) ?? [];
    if (sample.length < sampleSize) samples.set(column, [...sample, entry]);
    const top = commonest.get(column) ?? [];
    if (top.length === TOP_TEXTS && readCount(entry) <= readCount(top.at(-1) ?? 0)) continue;
    top.push(entry);
    top.sort((a, b) => readCount(b) - readCount(a));
    commonest.set(column, top.slice(0, TOP_TEXTS));
  }
  for (const top of commonest.values()) pushAll(reported, top);
  const counted = reported.length;
  for (const sample of samples.values()) pushAll(reported, sample);
  const words = reported.map((entry) => {
    const [at, type] = [read(entry, 'at'), read(entry, 'valueType')];
    return type === 0
      ? readScratchText(thread, at, read(entry, 'bytes'))
      : formatValue(thread, at, type);
  });
  const columnCounts = Int32Array.from(
    reported.flatMap((entry, i) => [read(entry, 'column'), i < counted ? readCount(entry) : 0]),
  );
  return { texts: words.join('\n'), columnCounts };
}

const SPACE = 32;
/** Longest text of a typed number or date. */
const FORMATTED_BYTES = 32;
/** Hash factor of the buckets of passes, which must not follow the owners. */
const PASS_FACTOR = 0x85ebca6b;

/** The texts of `size` records from address `first` on, as `collectTexts` spells them. */
function listRecords(thread: LoaderThread, first: number, size: number): ValueList {
  const { u8, u32 } = thread.arena;
  const read = (i: number, { offset }: { offset: number }) =>
    u32[(first + i * TEXT_BYTES + offset) / 4]!;
  let [capacity, to] = [size, 0];
  for (let i = 0; i < size; i++) capacity += Math.max(FORMATTED_BYTES, read(i, textFields.bytes));
  const [lines, counts] = [Buffer.allocUnsafe(capacity), new Uint32Array(size)];
  for (let i = 0; i < size; i++) {
    const from = read(i, textFields.at);
    const type = read(i, textFields.valueType);
    if (type !== 0) to += lines.write(formatValue(thread, from, type), to);
    else {
      for (let at = from, end = from + read(i, textFields.bytes); at < end; at++)
        lines[to++] = u8[at] === LINE_FEED ? SPACE : u8[at]!;
    }
    lines[to++] = LINE_FEED;
    counts[i] = read(i, textFields.occurrences);
  }
  return { size, lines: lines.subarray(0, to), counts };
}

/** Adds the distinct texts of a batch to the counters. The records of a column follow each other. */
function countTexts(
  thread: LoaderThread,
  texts: number,
  { counters, bucket, buckets }: NonNullable<ProfileRules['counting']>,
): void {
  const { u32 } = thread;
  const readColumn = (record: number) => u32[(record + textFields.column.offset) / 4]!;
  const end = texts + (1 + u32[texts / 4]!) * TEXT_BYTES;
  for (let first = texts + TEXT_BYTES, last = first; first < end; first = last) {
    while (last < end && readColumn(last) === readColumn(first)) last += TEXT_BYTES;
    const counter = counters.get(readColumn(first));
    if (counter === undefined) continue;
    const all = listRecords(thread, first, (last - first) / TEXT_BYTES);
    addCounts(
      thread,
      counter,
      buckets === 1 ? all : createSelector(all)(bucketValues(all, buckets, PASS_FACTOR)[bucket]!),
    );
  }
}

/** The date or text in a row of a field, with its line. */
function readFirstText({ thread, done, columns, lines }: StagedBatch, field: number, row: number) {
  const { u32, arena } = thread;
  const { get } = viewField({ thread, columns }, field);
  const [cells, entries, type] = [get('cells'), get('entries'), get('valueType')];
  const line = done.lines + (lines === 0 ? row : u32[lines / 4 + row]!);
  const cell = cells + 8 * row;
  if (!Number.isNaN(arena.f64[cell / 8])) return { line, text: formatValue(thread, cell, type) };
  const [at = 0, end = 0] = u32.subarray(entries / 4 + 2 * u32[cell / 4]!);
  return { line, text: readScratchText(thread, at, Math.min(end - at, SAMPLE_BYTES)) };
}

/** The units of some columns. Any other has the first one that it meets. */
export type UnitRules = { readonly units?: readonly (readonly [field: number, unit: string])[] };

/** Returns the address of the units that the rules give, or 0. */
function storeUnits(
  { thread: { arena }, allocate }: StagedBatch,
  { fields, units }: ProfileRules & UnitRules,
) {
  if (units === undefined) return 0;
  const at = allocate(fields * UNIT_BYTES);
  arena.wipe(at, fields * UNIT_BYTES);
  for (const [field, unit] of units)
    arena.u8.set(Buffer.from(unit).subarray(0, UNIT_BYTES), at + field * UNIT_BYTES);
  return at;
}

/** Profiles a batch, and merges its column statistics into the task's result. */
function profileBatch(batch: StagedBatch, rules: ProfileRules): void {
  const { thread, done, rows, columns, allocate } = batch;
  const { arena, u32, state } = thread;
  const { fields } = rules;
  const groupColumns = Math.min(fields, GROUP_COLUMNS);
  const buffers = {
    asTexts: allocate(fields),
    units: storeUnits(batch, rules),
    facts: allocate(groupColumns * STATS_BYTES),
    texts: allocate((1 + groupColumns * rows) * TEXT_BYTES),
    entryFacts: allocate((rows + 1) * ENTRY_FACTS),
    slots: allocate((4 * rows + 4) * 4),
  };
  arena.wipe(buffers.asTexts, fields);
  for (const field of rules.asTexts) arena.u8[buffers.asTexts + field] = NUMBER_TEXTS;
  for (const field of rules.withMarkers ?? []) arena.u8[buffers.asTexts + field]! |= MARKER_TEXTS;
  const [isFirst, onlyLists] = [done.profile === undefined, rules.counting ? 1 : 0];
  const { facts, firstNonNumeric, textCounts } = (done.profile ??= {
    // Shared memory is not copied again when it is posted to another thread.
    facts: new Uint8Array(new SharedArrayBuffer(fields * STATS_BYTES)),
    firstNonNumeric: new Map(),
    textCounts: [],
  });
  for (let first = 0; first < fields; first += groupColumns) {
    const count = Math.min(groupColumns, fields - first);
    const group = { rows, first, count, columns, state };
    callParseKernel(thread, 'table_profile', { ...rules, ...buffers, ...group, onlyLists });
    if (rules.counting) {
      countTexts(thread, buffers.texts, rules.counting);
      continue;
    }
    const stats = arena.u8.subarray(buffers.facts, buffers.facts + count * STATS_BYTES);
    const total = facts.subarray(first * STATS_BYTES, (first + count) * STATS_BYTES);
    if (isFirst) total.set(stats);
    else mergeStatsRecords(viewStatsRecords(total), viewStatsRecords(stats));
    // Where the records would begin if those of the earlier fields were there.
    const origin = buffers.facts - first * STATS_BYTES;
    for (let field = first; field < first + count; field++) {
      const record = (origin + field * STATS_BYTES) / 4;
      if (u32[record + statsWord.others] === 0 || firstNonNumeric.has(field)) continue;
      firstNonNumeric.set(field, readFirstText(batch, field, u32[record + statsWord.firstText]!));
    }
    const listed = collectTexts(thread, origin, buffers.texts, isFirst ? SAMPLED_TEXTS : 0);
    if (listed.columnCounts.length > 0) textCounts.push(listed);
  }
  done.rows += rows;
}

export const createProfilePass = (rules: ProfileRules): TablePass => ({
  rowBytes: Math.min(rules.fields, GROUP_COLUMNS) * TEXT_BYTES + ENTRY_FACTS + 16,
  wordFactor: 0,
  run: (batch) => profileBatch(batch, rules),
});

/** Wraps the column statistics of a whole task in a block. */
export function toProfileBlock(
  { facts: stats, firstNonNumeric, textCounts }: ProfileAccumulator,
  rows: number,
): ParsedBlock {
  const texts = textCounts.map((part) => part.texts).join('\n');
  const all = textCounts.map((part) => part.columnCounts);
  const profile = {
    facts: stats,
    texts,
    columnCounts: concatArrays(all, Int32Array),
    firstNonNumeric,
  };
  return { ...emptyParsedBlock, rows, profile };
}
