// The passes over a table's batches that encode its rows by a plan, and that count the words of a column.
import { computeRemainder } from '../../base/remainder.ts';
import { COLUMN_BYTES } from '../../engine/memory/bindings/parse/columns.ts';
import {
  countWorkBytes,
  locateKeptIndex,
  Tally,
  TALLY,
} from '../../engine/memory/bindings/parse/encode.ts';
import {
  IMPUTE_MISSING,
  ONLY_PLAIN,
  REJECT_MISSING,
  SKIP_EMPTY,
  SKIP_MISSING,
} from '../../engine/memory/bindings/parse/plan.ts';
import { KNOWN, KNOWN_SLOTS } from '../../engine/memory/bindings/parse/table.ts';
import { viewStruct } from '../../engine/memory/struct.ts';
import type { KnownTask, Tallies, UnreadCells, UnreadText } from '../tasks.ts';
import type { TableRules, WordsRules } from './rules.ts';
import { storeBlock } from './chunk.ts';
import type { StagedBatch, TablePass } from './feed.ts';
import { readScratchText, recordSkipped, runKernel } from './kernel.ts';
import { createCellRounder } from './round-cells.ts';
import { callParseKernel, type LoaderThread } from './thread.ts';
import { collectUnreadable } from '../cells/unreadable.ts';
import { findInvalidCells, findRowLine, iterateUnreadCells } from './invalid-cells.ts';

const gapCodes = {
  fill: IMPUTE_MISSING,
  drop: SKIP_MISSING,
  'drop-empty': SKIP_EMPTY,
  refuse: REJECT_MISSING,
  plain: ONLY_PLAIN,
};

/** The distinct unreadable texts of the tally at `at`. */
function listUnreadTexts(batch: StagedBatch, at: number): UnreadText[] {
  const texts = collectUnreadable<UnreadText>();
  for (const [row, text] of iterateUnreadCells(batch, at))
    texts.add({ text, line: findRowLine(batch, row), cells: 1 });
  return texts.list();
}

/** Reads the kernel's tallies for each record of the plan. */
function readTallies(batch: StagedBatch, at: number, records: number): Tallies {
  const { thread, done } = batch;
  const { arena } = thread;
  const numbers = new Float64Array(4 * records);
  const unread: UnreadCells[] = [];
  const offsets = (['sum', 'numbers', 'minimum', 'maximum'] as const).map(
    (name) => Tally.fields[name].offset / 8,
  );
  for (let record = 0; record < records; record++) {
    const from = at + record * TALLY;
    for (let i = 0; i < 4; i++) numbers[4 * record + i] = arena.f64[from / 8 + offsets[i]!]!;
    const cells = arena.i32[(from + Tally.fields.unread.offset) / 4]!;
    if (cells === 0) continue;
    const { get } = viewStruct(arena, Tally, from);
    const text = readScratchText(thread, get('unreadAt'), Math.min(get('unreadBytes'), 60));
    const texts = listUnreadTexts(batch, from);
    unread.push({ record, cells, line: done.lines + get('unreadLine'), text, texts });
  }
  return { numbers, unread };
}

/** True if any column has a number, or a text that could not be read as one. */
const hasCells = ({ numbers, unread }: Tallies): boolean =>
  unread.length > 0 || numbers.some((value, i) => i % 4 === 1 && value !== 0);

/** The slots before the first column in `exact`: a numeric label's, and one for the records without a column. */
const LEADING_SLOTS = 2;

/** The output columns that `table_encode` also writes in f64. */
function chooseExactRange({ columns, exactCount, remainderColumns }: TableRules) {
  const last = remainderColumns?.at(-1);
  const end = exactCount > 1 ? columns : last! + 1;
  if (last !== undefined) return { exactFrom: -LEADING_SLOTS, exactCount: LEADING_SLOTS + end };
  return { exactFrom: exactCount > 1 ? columns - exactCount : columns, exactCount };
}

function storeRemainders(
  { arena }: LoaderThread,
  columns: readonly number[],
  { exact, rows }: Readonly<Record<'exact' | 'rows', number>>,
) {
  const width = columns.length;
  const at = arena.allocate(4 * rows * width);
  columns.forEach((column, i) => {
    const values = arena.f64.subarray(exact / 8 + (LEADING_SLOTS + column) * rows);
    for (let row = 0; row < rows; row++)
      arena.f32[at / 4 + row * width + i] = computeRemainder(values[row]!);
  });
  return { at, width };
}

/** Allocates the buffers of `table_encode`. */
function allocateOutput({ rows, wordBytes, allocate }: StagedBatch, rules: TableRules) {
  const [{ records, stride }, { exactFrom, exactCount }] = [rules, chooseExactRange(rules)];
  const entriesMax = stride === 0 ? 2 * records * (rows + 1) + wordBytes : 0;
  return {
    entriesMax,
    work: allocate(countWorkBytes(records) * (rows + 1)),
    tallies: allocate(records * TALLY),
    target: allocate(rows * 4),
    ids: allocate(rows * 16),
    exact: exactCount > 0 ? allocate(exactCount * rows * 8) : 0,
    exactFrom,
    exactCount,
    rowStart: allocate((rows + 1) * 4),
    index: allocate(entriesMax * 4),
    value: allocate(entriesMax * 4 + rows * stride * 4),
  };
}

/** Encodes a batch as one block. */
function encodeBatch(batch: StagedBatch, rules: TableRules): void {
  const { done, rows, columns, lines } = batch;
  const buffers = allocateOutput(batch, rules);
  const args = { rows, columns, lines, table: rules.known, gaps: gapCodes[rules.gaps] };
  const all = {
    ...rules,
    ...buffers,
    ...args,
    x: buffers.value,
    allowsLarge: Number(rules.checks !== undefined),
  };
  const state = runKernel(batch, 'table_encode', all);
  if (state === undefined) return;
  recordSkipped(done, { missingLabel: state.dropped, missingValue: state.broken });
  done.bytesOnly &&= state.bytesOnly;
  done.notes |= state.notes;
  done.rows += state.rows;
  // Plain numbers need no tallies, which can be as large as a batch of a wide table.
  const records = rules.gaps === 'plain' ? 0 : rules.records;
  const tallies = readTallies(batch, buffers.tallies, records);
  if (state.rows === 0 && !hasCells(tallies)) return;
  const keptIndex = buffers.work + locateKeptIndex(rows, rules.records);
  const invalid = rules.checks && findInvalidCells(batch, rules.checks, { ...all, keptIndex });
  const groups = rules.groups ? buffers.ids + rows * 8 : 0;
  // Several targets are the last arrays, and a single label is the first.
  const skipped = rules.exactCount > 1 ? buffers.exactCount - rules.exactCount : 0;
  const exact = rules.exactCount && buffers.exact + 8 * skipped * state.rows;
  const labels = { exact, exactCount: rules.exactCount };
  const output = { ...buffers, ...labels, names: rules.ids ? buffers.ids : 0, groups };
  const block = storeBlock(batch, output, state.rows, state.entries);
  const kept = block.isStored && rules.remainderColumns;
  done.pieces.push({
    ...block,
    ...(kept && {
      remainders: storeRemainders(batch.thread, kept, { ...buffers, rows: state.rows }),
    }),
    ...(records > 0 && { tallies }),
    ...(invalid && { invalid }),
  });
}

export function createEncodingPass(rules: TableRules): TablePass {
  const [{ records, stride }, { exactCount }] = [rules, chooseExactRange(rules)];
  const outputBytes = 24 + 8 * exactCount + (stride === 0 ? 16 * records : 4 * stride);
  const roundCells = createCellRounder(rules);
  return {
    rowBytes: countWorkBytes(records) + outputBytes,
    wordFactor: 8,
    run(batch) {
      roundCells(batch);
      encodeBatch(batch, rules);
    },
  };
}

export const createWordsPass = ({ field, table }: WordsRules): TablePass => ({
  rowBytes: 0,
  wordFactor: 8,
  run({ thread, done, rows, columns, wordBytes, allocate }) {
    const { state, number } = thread;
    const [index, counts] = [allocate(wordBytes * 4), allocate(wordBytes * 4)];
    const column = columns + field * COLUMN_BYTES;
    callParseKernel(thread, 'table_words', {
      rows,
      column,
      state,
      table,
      thread: number,
      entriesMax: wordBytes,
      index,
      counts,
    });
    done.rows += rows;
  },
});

/** Builds the hash table of a plan's known texts, and returns its address in the arena. */
export function createKnownTable(thread: LoaderThread, task: KnownTask): number {
  const { arena, kernels, u32 } = thread;
  const { records, to, values } = task;
  const count = records.length;
  const slots = 2 ** Math.max(4, Math.ceil(Math.log2(2 * count + 1)));
  const table = arena.allocate(KNOWN_SLOTS + slots * 4 + count * KNOWN);
  kernels.bytes_zero(KNOWN_SLOTS + slots * 4, table);
  u32[table / 4 + 1] = slots - 1;
  const texts = Buffer.from(`${task.texts}\n`);
  // Texts are compared 16 bytes at a time.
  const at = arena.allocate(texts.length + 16);
  arena.u8.set(texts, at);
  for (let i = 0, start = 0, end = 0; i < count; i++, start = ++end) {
    while (texts[end] !== 10) end += 1;
    kernels.table_know(table, records[i]!, at + start, end - start, to[i]!, values[i]!);
  }
  return table;
}
