// The deltas of one push, written in order and folded into the tables after it. The log is append-only and
// private to its writer, so a worker that dies within a clock leaves nothing behind. The cost is that each change is
// written twice, except in `owned` tables.
//
//   log     = a chain of segments; records never move, since kernels hold their addresses
//   segment = { bytes used, address / 16 and bytes of the next segment or 0, 0 }, then records, all 16-byte aligned
//   record  = { table, kind, first, count } then
//     range   count rows of values, for rows first, first + 1, …
//     rows    count row numbers (i32, padded), then count rows of values
//     entries count columns (i32, padded), then count values (padded), for row `first`
//     span    a column (i32, padded), then count values (padded) from it on, for row `first`
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { align } from '../memory/address.ts';
import type { Arena } from '../memory/arena.ts';
import { limits } from '../../base/limits.ts';
import type { ListedRows } from './row-lists.ts';
import type { TablePlan } from './types.ts';

const HEADER_BYTES = 16;
export const recordKind = { range: 0, rows: 1, entries: 2, span: 3 } as const;
const pad = (bytes: number): number => align(bytes, 16);

/** A record as offsets, for `fold`. */
export type DeltaRecord = {
  readonly table: number;
  readonly kind: number;
  readonly first: number;
  readonly count: number;
  /** Byte offset of the row numbers or columns; equals `values` for a range. The 4 bytes before it hold the count. */
  readonly keys: number;
  readonly values: number;
};

/** The rows that a record changes. */
export const listRecordRows = ({ kind, keys, first, count }: DeltaRecord): ListedRows => ({
  list: kind === recordKind.rows ? keys : 0,
  first,
  count: kind === recordKind.rows || kind === recordKind.range ? count : 1,
});

export type DeltaLog = {
  clear(): void;
  /** True if nothing was written since it was cleared. */
  isEmpty(): boolean;
  /** Appends zeroed values for rows first … first + count − 1, to accumulate into. Returns their address. */
  range(table: TablePlan, first: number, count: number): number;
  /** Appends zeroed values for the `count` rows whose valid numbers (i32) are at `rowsAt`. Returns their address. */
  rows(table: TablePlan, rowsAt: number, count: number): number;
  /** Reserves `count` entries of a row: the caller fills in columns and values. */
  entries(table: TablePlan, row: number, count: number): { columns: number; values: number };
  /** Shortens the last record, which must be of kind `entries`, to `count` entries. */
  trim(count: number): void;
  /** Reserves values for `count` columns of a dense row, starting at `column`. Returns their address. */
  span(table: TablePlan, row: number, column: number, count: number): number;
  records(tables: readonly TablePlan[]): Generator<DeltaRecord>;
};

export function checkChangedRows(table: TablePlan, first: number, count: number): void {
  const areIntegers = Number.isInteger(first) && Number.isInteger(count);
  if (areIntegers && first >= 0 && count >= 0 && first + count <= table.rows) return;
  const rule = `table "${table.name}" has rows 0 to ${table.rows - 1}`;
  throw new SystemError('ERR_PROGRAM', `${rule}, inc names ${first} (${count} rows)`);
}

function checkCount(table: TablePlan, count: number): void {
  if (Number.isInteger(count) && count >= 0) return;
  const rule = `table "${table.name}": a count of rows is an integer >= 0`;
  throw new SystemError('ERR_PROGRAM', `${rule}, inc gives ${count}`);
}

const findNextSegment = (i32: Int32Array, segment: number) => 16 * i32[segment / 4 + 1]!;

/** Addresses of the segments of the log at `at`. */
export function listSegments(i32: Int32Array, at: number): readonly number[] {
  const segments = [];
  for (let segment = at; segment !== 0; segment = findNextSegment(i32, segment))
    segments.push(segment);
  return segments;
}

/** True if the log at `at` has no record. */
export function isLogEmpty(i32: Int32Array, at: number): boolean {
  for (let segment = at; segment !== 0; segment = findNextSegment(i32, segment))
    if (i32[segment / 4]! > HEADER_BYTES) return false;
  return true;
}

/** The records of the log at `at`, in order. */
function* readRecords(
  i32: Int32Array,
  at: number,
  tables: readonly TablePlan[],
): Generator<DeltaRecord> {
  for (let segment = at; segment !== 0; segment = findNextSegment(i32, segment)) {
    const end = segment + (i32[segment / 4] ?? 0);
    let address = segment + HEADER_BYTES;
    while (address < end) {
      // Making a view for each record would take longer than folding it.
      const readWord = (word: number) => i32[address / 4 + word] ?? 0;
      const [table, kind, first, count] = [readWord(0), readWord(1), readWord(2), readWord(3)];
      const keys = address + HEADER_BYTES;
      const entryBytes = pad(count * 4);
      const rowsBytes = count * (tables[table]?.rowBytes ?? 0);
      const keyBytes = [0, entryBytes, entryBytes, 16][kind] ?? 0;
      const valueBytes = [rowsBytes, rowsBytes, entryBytes, entryBytes][kind] ?? 0;
      const values = keys + keyBytes;
      yield { table, kind, first, count, keys, values };
      address = values + valueBytes;
    }
  }
}

/** Allocates `count` empty logs, `bytes` apart. */
export function allocateLogs(arena: Arena, bytes: number, count = 1): number {
  const at = arena.allocate(bytes * count);
  for (let log = 0; log < count; log++) arena.wipe(at + log * bytes, HEADER_BYTES);
  return at;
}

/** Reserves the space of records. Segments at least double in size, and later pushes reuse them. */
function createAppender(arena: Arena, start: { at: number; bytes: number }, grows: boolean) {
  const { i32 } = arena;
  let { at, bytes } = start;
  const moveOn = ({ name }: TablePlan, neededBytes: number) => {
    const bytesMax = grows ? limits.deltaBytesMax : bytes;
    const total = listSegments(i32, start.at).reduce(
      (sum, segment) => sum + i32[segment / 4]!,
      neededBytes,
    );
    if (total > bytesMax) {
      const rule = `one push may write at most ${bytesMax} bytes of deltas`;
      const remedy = grows ? 'use a smaller batch' : "raise the program's deltaBytes";
      throw new SystemError('ERR_LIMIT', `${rule}, table "${name}" needs ${total}: ${remedy}`);
    }
    if (i32[at / 4 + 1] === 0) {
      const size = Math.min(
        bytesMax - total + neededBytes + HEADER_BYTES,
        Math.max(2 * bytes, pad(1.25 * neededBytes) + HEADER_BYTES),
      );
      i32.set([allocateLogs(arena, size) / 16, size], at / 4 + 1);
    }
    [at, bytes] = [findNextSegment(i32, at), i32[at / 4 + 2]!];
    i32[at / 4] = HEADER_BYTES;
  };
  return {
    reserve(table: TablePlan, neededBytes: number): number {
      while (i32[at / 4]! + neededBytes > bytes) moveOn(table, neededBytes);
      const address = at + i32[at / 4]!;
      i32[at / 4]! += neededBytes;
      return address;
    },
    /** Ends the last record at address `end`. */
    truncate: (end: number) => void (i32[at / 4] = end - at),
    clear(): void {
      ({ at, bytes } = start);
      for (const segment of listSegments(i32, at)) i32[segment / 4] = HEADER_BYTES;
    },
  };
}

/** Opens a log of `allocateLogs`. If it `grows`, `bytes` is only the size of its first segment. */
export function openDeltaLog(arena: Arena, at: number, bytes: number, grows = false): DeltaLog {
  const { i32 } = arena;
  const { reserve, truncate, clear } = createAppender(arena, { at, bytes }, grows);
  let lastRecord = 0;

  const append = (table: TablePlan, kind: number, first: number, count: number, body: number) => {
    lastRecord = reserve(table, HEADER_BYTES + body);
    i32.set([table.id, kind, first, count], lastRecord / 4);
    return lastRecord + HEADER_BYTES;
  };

  return {
    isEmpty: () => isLogEmpty(i32, at),
    clear,
    range(table, first, count) {
      checkChangedRows(table, first, count);
      const body = count * table.rowBytes;
      const values = append(table, recordKind.range, first, count, body);
      arena.wipe(values, body);
      return values;
    },
    rows(table, rowsAt, count) {
      checkCount(table, count);
      const keyBytes = pad(count * 4);
      const body = keyBytes + count * table.rowBytes;
      const keys = append(table, recordKind.rows, 0, count, body);
      arena.copy(keys, rowsAt, count * 4);
      arena.wipe(keys + count * 4, body - count * 4);
      return keys + keyBytes;
    },
    entries(table, row, count) {
      checkChangedRows(table, row, 1);
      const columns = append(table, recordKind.entries, row, count, 2 * pad(count * 4));
      return { columns, values: columns + pad(count * 4) };
    },
    span(table, row, column, count) {
      checkChangedRows(table, row, 1);
      const key = append(table, recordKind.span, row, count, 16 + pad(count * 4));
      i32[key / 4] = column;
      return key + 16;
    },
    trim(count) {
      const index = lastRecord / 4;
      assert(i32[index + 1] === recordKind.entries, 'only entries are trimmed');
      const before = i32[index + 3] ?? 0;
      const columns = lastRecord + HEADER_BYTES;
      const values = columns + pad(before * 4);
      arena.copy(columns + pad(count * 4), values, count * 4);
      i32[index + 3] = count;
      truncate(columns + 2 * pad(count * 4));
    },
    records: (tables) => readRecords(i32, at, tables),
  };
}
