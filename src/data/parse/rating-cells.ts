// Reads the cells of staged columns (assembly/parse/columns.ts) as ids, ratings and times, for typed-ratings.ts.
// A string means what it means in a text file: assembly/parse/named-ratings.ts.
import { formatCsvRow } from '../convert/tables/cells.ts';
import { isMissing } from '../missing.ts';
import { parseErrorCode } from './codes.ts';
import { viewField, type StagedBatch } from './feed.ts';
import { createBlockTable } from './ids.ts';
import { readKernelState, readScratchText } from './kernel.ts';
import type { RatingFields } from './rules.ts';
import { callParseKernel } from './thread.ts';

const [TAB, LINE_FEED, SPACE, COMMA, POINT, ZERO, NINE] = [9, 10, 32, 44, 46, 48, 57];
/** The longest marker of a missing value, in bytes. */
const MARKER_BYTES = 4;
/** Only this much of a rating or a time is parsed. */
const PARSED_BYTES = 1024;

/** A number for each row, and a `parseErrorCode` for each row that has none. */
export type RatingCells = { readonly values: Float64Array; readonly errors: Uint8Array };

function viewColumn({ thread, columns, rows }: StagedBatch, field: number) {
  const { arena, u32 } = thread;
  const { get } = viewField({ thread, columns }, field);
  const [cells, entries, count] = [get('cells'), get('entries'), get('entryCount')];
  const ranges = u32.subarray(entries / 4, entries / 4 + 2 * count);
  return {
    values: arena.f64.subarray(cells / 8, cells / 8 + rows),
    /** The entry of a row that has a text is at twice its index. */
    codes: u32.subarray(cells / 4, cells / 4 + 2 * rows),
    count,
    ranges,
    readText(this: void, entry: number): string {
      const at = ranges[2 * entry]!;
      return readScratchText(thread, at, Math.min(ranges[2 * entry + 1]! - at, PARSED_BYTES));
    },
  };
}

type ColumnView = ReturnType<typeof viewColumn>;
type ParsedEntry = { readonly value: number; readonly error: number };

/** The numbers of a column. `parse` is called once for each entry of its dictionary. */
function resolveCells(column: ColumnView, parse: (entry: number) => ParsedEntry): RatingCells {
  const { codes, count } = column;
  const [numbers, entryErrors] = [new Float64Array(count), new Uint8Array(count)];
  for (let entry = 0; entry < count; entry++)
    ({ value: numbers[entry], error: entryErrors[entry] } = parse(entry));
  const values = column.values.slice();
  const errors = new Uint8Array(values.length);
  for (let row = 0; count > 0 && row < values.length; row++) {
    if (!Number.isNaN(values[row])) continue;
    values[row] = numbers[codes[2 * row]!]!;
    errors[row] = entryErrors[codes[2 * row]!]!;
  }
  return { values, errors };
}

/** The text of a cell, for messages. */
export function formatRatingCell(batch: StagedBatch, field: number, row: number): string {
  const { values, codes, readText } = viewColumn(batch, field);
  return Number.isNaN(values[row]) ? readText(codes[2 * row]!) : String(values[row]);
}

/** Sets the entries to the texts of their ids. Unlike categories, ids lose only spaces, tabs and the `.0` of an integer. */
function trimIds(bytes: Uint8Array, { count, ranges, readText }: ColumnView): void {
  const isBlank = (at: number) => bytes[at] === SPACE || bytes[at] === TAB;
  for (let entry = 1; entry < count; entry++) {
    let at = ranges[2 * entry]!;
    let end = ranges[2 * entry + 1]!;
    while (bytes[at - 1] !== LINE_FEED) at--;
    while (bytes[end] !== LINE_FEED) end++;
    while (isBlank(at)) at++;
    while (end > at && isBlank(end - 1)) end--;
    ranges[2 * entry] = at;
    ranges[2 * entry + 1] = end;
    if (bytes[end - 2] === POINT && /^\d+\.0$/.test(readText(entry)))
      ranges[2 * entry + 1] = end - 2;
  }
}

/** Ids that must be integers from 0 to `max`. */
export function readIntegerIdCells(batch: StagedBatch, field: number, max: number): RatingCells {
  const column = viewColumn(batch, field);
  trimIds(batch.thread.arena.u8, column);
  const { values, errors } = resolveCells(column, (entry) => {
    const text = column.readText(entry);
    return { value: String(Number(text)) === text ? Number(text) : NaN, error: 0 };
  });
  for (let row = 0; row < values.length; row++) {
    const id = values[row]!;
    if (id >>> 0 !== id || id > max) errors[row] = parseErrorCode.BAD_ID;
  }
  return { values, errors };
}

/** Ids of any kind, as the entries of a column of texts. */
export function readTextIdCells(batch: StagedBatch, field: number): RatingCells {
  const { u8 } = batch.thread.arena;
  const column = viewColumn(batch, field);
  trimIds(u8, column);
  return resolveCells(column, (entry) => {
    const end = column.ranges[2 * entry + 1]!;
    const endsInDigit = u8[end - 1]! >= ZERO && u8[end - 1]! <= NINE;
    const mayBeMarker = end - column.ranges[2 * entry]! <= MARKER_BYTES && !endsInDigit;
    const error = mayBeMarker && isMissing(column.readText(entry)) ? parseErrorCode.EMPTY_FIELD : 0;
    return { value: entry, error };
  });
}

/** Replaces entries from `readTextIdCells` by those of a new block table, and returns the table. */
export function internIdCells(batch: StagedBatch, field: number, ids: Int32Array): number {
  const { thread, allocate } = batch;
  const { count, ranges } = viewColumn(batch, field);
  const table = createBlockTable(thread, allocate, { entriesMax: count, grows: false });
  const at = allocate(4 * count);
  const numbers = thread.arena.i32.subarray(at / 4, at / 4 + count).fill(-1);
  for (let i = 0; i < ids.length; i++) {
    const entry = ids[i]!;
    if (numbers[entry]! < 0) {
      thread.arena.u8[ranges[2 * entry + 1]!] = LINE_FEED;
      thread.kernels.ids_lines(ranges[2 * entry]!, ranges[2 * entry + 1]!, table, at + 4 * entry);
    }
    ids[i] = numbers[entry]!;
  }
  return table;
}

type ValueRules = Pick<RatingFields, 'marks' | 'valueOffset' | 'barredForms'>;

/** Returns a function that parses a string such as `4/5` or a date, with the kernel of text files. */
function createStringParser(
  { thread, allocate }: StagedBatch,
  { marks, valueOffset, barredForms }: ValueRules,
  isTime: boolean,
) {
  const { arena, bytes, scratch, state } = thread;
  const [text, id, value] = [allocate(16 * PARSED_BYTES), allocate(4), allocate(4)];
  const times = allocate(8);
  const table = createBlockTable(thread, allocate, { entriesMax: 2, grows: false });
  const roles = {
    userField: 0,
    itemField: 1,
    valueField: isTime ? -1 : 2,
    timeField: isTime ? 2 : -1,
  };
  const format = { delimiter: COMMA, comment: 0, fields: 3, lenient: 0, marks, valueOffset };
  const output = { rowsMax: 1, users: table, items: table, user: id, item: id, value, times };
  const args = { ...roles, ...format, ...output, barredForms, state, text, end: text };
  return (cell: string): ParsedEntry => {
    args.end = text + bytes.write(`0,0,${formatCsvRow([cell])}\n`, text - scratch);
    const error = callParseKernel(thread, 'parse_named_ratings', args);
    if (isTime) return { value: arena.f64[times / 8]!, error };
    return { value: readKernelState(thread).rows === 0 ? NaN : arena.f32[value / 4]!, error };
  };
}

/** Ratings minus their offset. NaN means "not rated". */
export function readValueCells(batch: StagedBatch, field: number, rules: ValueRules): RatingCells {
  const [column, parse] = [viewColumn(batch, field), createStringParser(batch, rules, false)];
  const { values, errors } = resolveCells(column, (entry) => parse(column.readText(entry)));
  for (let row = 0; row < values.length; row++) {
    const value = column.values[row]!;
    if (Number.isNaN(value)) continue;
    if (!Number.isFinite(Math.fround(value))) errors[row] = parseErrorCode.LARGE_NUMBER;
    values[row] = value - rules.valueOffset;
  }
  return { values, errors };
}

/** Numbers as they are, and dates in days; NaN for other cells. */
export function readTimeCells(batch: StagedBatch, field: number, rules: ValueRules): Float64Array {
  const [column, parse] = [viewColumn(batch, field), createStringParser(batch, rules, true)];
  return resolveCells(column, (entry) => parse(column.readText(entry))).values;
}
