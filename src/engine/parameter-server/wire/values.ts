// Packs payloads from the current values of rows, or from the records of one delta log, without merging them.
import { isInt32Array } from '../../../base/built-ins.ts';
import { assert } from '../../../base/assert.ts';
import { limits } from '../../../base/limits.ts';
import { recordKind, type DeltaLog, type DeltaRecord } from '../delta-log.ts';
import type { TablePlan, FoldContext, RowRange } from '../types.ts';
import { encodings, sectionKind, SLACK_BYTES, type Encoding } from './format.ts';
import { fitsPayload, packAllListed, packRowIds, packRange, packWideRow } from './pack-rows.ts';
import { createPayloadWriter, getStaging, type PayloadWriter } from './writer.ts';

/** Packs the current values of `rows`: either distinct row numbers, or a range. */
export function packValues(
  ctx: FoldContext,
  table: TablePlan,
  rows: Int32Array | RowRange,
  encoding: Encoding = 'full',
): readonly Uint8Array[] {
  const writer = createPayloadWriter(ctx);
  const source = {
    table,
    encoding: encodings[encoding],
    clearsSource: false,
    skipsEmptyRows: false,
    marks: undefined,
  };
  if (isInt32Array(rows)) packRowIds(writer, source, rows);
  else packRange(writer, source, rows.first, rows.last);
  return writer.finish();
}

/** Packs a `rows` record. The order of its rows is kept, since a row may be listed twice. */
function packRowsRecord(
  writer: PayloadWriter,
  table: TablePlan,
  record: DeltaRecord,
  range: RowRange,
): void {
  const { kernels } = writer.place;
  const { rows, picks } = getStaging(writer.place);
  const listMax = limits.wireBytesMax / 8;
  for (let done = 0; done < record.count; done += listMax) {
    const n = Math.min(listMax, record.count - done);
    const keys = record.keys + 4 * done;
    const at = record.values + done * table.rowBytes;
    const matched = kernels.rows_within(n, range.first, range.last, keys, rows, picks);
    const options = {
      encoding: encodings.full,
      clearsSource: false,
      skipsEmptyRows: true,
      marks: undefined,
    };
    if (fitsPayload(table)) {
      packAllListed(
        writer,
        { ...options, table: { ...table, at } },
        { names: rows, picks, count: matched },
      );
      continue;
    }
    const { i32 } = writer.place.arena;
    for (let i = 0; i < matched; i++) {
      // packWideRow addresses by row number, so shift the table's base until `row` points at the record's values.
      const [row, pick] = [i32[rows / 4 + i]!, i32[picks / 4 + i]!];
      packWideRow(
        writer,
        { ...options, table: { ...table, at: at + (pick - row) * table.rowBytes } },
        row,
      );
    }
  }
}

/** Packs a span, in chunks if it is larger than a payload. */
function packSpan(writer: PayloadWriter, record: DeltaRecord): void {
  const { u8, i32 } = writer.place.arena;
  const { table, first, values } = record;
  const column = i32[record.keys / 4] ?? 0;
  const neededBytes = 4 * record.count + SLACK_BYTES;
  if (neededBytes > writer.freeBytes()) writer.flush();
  for (let from = 0; from < record.count;) {
    const fit = Math.floor((writer.freeBytes() - SLACK_BYTES) / 4);
    if (fit <= 0) {
      writer.flush();
      continue;
    }
    const count = Math.min(fit, record.count - from);
    const header = { table, kind: sectionKind.part, encoding: encodings.full, first, count };
    const body = writer.section(header, 4 + 4 * count);
    i32[body / 4] = column + from;
    u8.copyWithin(body + 4, values + 4 * from, values + 4 * (from + count));
    from += count;
  }
}

/** Combines consecutive records of entries in one section, as many as fit. */
function createEntryBatcher(writer: PayloadWriter) {
  let records: DeltaRecord[] = [];
  let bytes = 0;
  let entries = 0;
  const flush = (): void => {
    const [head] = records;
    if (head === undefined) return;
    const { u8, i32 } = writer.place.arena;
    const count = records.length;
    const header = { table: head.table, kind: sectionKind.entries, encoding: encodings.full };
    const body = writer.section({ ...header, first: entries, count }, bytes);
    let columns = body + 8 * count;
    let values = columns + 4 * entries;
    records.forEach((record, i) => {
      i32[body / 4 + i] = record.first;
      i32[body / 4 + count + i] = record.count;
      u8.copyWithin(columns, record.keys, record.keys + 4 * record.count);
      u8.copyWithin(values, record.values, record.values + 4 * record.count);
      columns += 4 * record.count;
      values += 4 * record.count;
    });
    [records, bytes, entries] = [[], 0, 0];
  };
  const add = (record: DeltaRecord): void => {
    const neededBytes = 8 + 8 * record.count;
    if (records[0] !== undefined && records[0].table !== record.table) flush();
    if (bytes + neededBytes + SLACK_BYTES > writer.freeBytes()) {
      flush();
      writer.flush();
    }
    records.push(record);
    bytes += neededBytes;
    entries += record.count;
  };
  return {
    flush,
    /** Adds the record, in chunks if it is larger than a payload. */
    add(record: DeltaRecord): void {
      const maxEntries = Math.floor((limits.wireBytes - 2 * SLACK_BYTES) / 8);
      for (let from = 0; from < record.count; from += maxEntries) {
        const count = Math.min(maxEntries, record.count - from);
        const at = { keys: record.keys + 4 * from, values: record.values + 4 * from };
        add({ ...record, ...at, count });
      }
    },
  };
}

/** Packs consecutive single-row dense records into one section, since each section is staged and applied singly. */
function createRowBatcher(writer: PayloadWriter) {
  const { arena, kernels } = writer.place;
  const { counts } = getStaging(writer.place);
  let records: DeltaRecord[] = [];
  let valueBytes = 0;
  const flush = (): void => {
    const [head] = records;
    if (head === undefined) return;
    const count = records.length;
    const header = { table: head.table, kind: sectionKind.rows, encoding: encodings.full };
    const body = writer.section({ ...header, first: 0, count }, count * (4 + valueBytes));
    records.forEach(({ first, values }, i) => {
      arena.i32[body / 4 + i] = first;
      arena.copy(body + 4 * count + i * valueBytes, values, valueBytes);
    });
    records = [];
  };
  return {
    flush,
    /** True if the record has a single row that fits into a payload and is at least half nonzero. */
    accepts({ columns, rowBytes }: TablePlan, { kind, count, values }: DeltaRecord): boolean {
      if (kind !== recordKind.range || count !== 1) return false;
      if (4 + rowBytes + SLACK_BYTES > limits.wireBytes) return false;
      kernels.rows_nonzeros(1, columns, rowBytes, 0, values, counts);
      return 2 * arena.i32[counts / 4]! >= columns;
    },
    add({ columns }: TablePlan, record: DeltaRecord): void {
      if (records[0] !== undefined && records[0].table !== record.table) flush();
      valueBytes = 4 * columns;
      if ((records.length + 1) * (4 + valueBytes) + SLACK_BYTES > writer.freeBytes()) {
        flush();
        writer.flush();
      }
      records.push(record);
    },
  };
}

/** Packs the rows of a range record that lie within `range`. */
function packRangeRecord(
  writer: PayloadWriter,
  table: TablePlan,
  { first, count, values }: DeltaRecord,
  range: RowRange,
): void {
  const at = values - first * table.rowBytes; // the address that row 0 would have
  const source = {
    table: { ...table, at },
    encoding: encodings.full,
    clearsSource: false,
    skipsEmptyRows: true,
  };
  const last = Math.min(first + count, range.last);
  packRange(writer, { ...source, marks: undefined }, Math.max(first, range.first), last);
}

/** True if the record may change a row of `range`. Always true for a `rows` record: its list is not searched. */
function mayChange({ kind, first, count }: DeltaRecord, range: RowRange): boolean {
  const last = first + (kind === recordKind.range ? count : 1);
  return kind === recordKind.rows || (first < range.last && last > range.first);
}

/**
 * Packs the records of `log` that lie within `selectRange` of their table, unmerged and in order. Applied in order with
 * addPayload, they give the same result as fold().
 */
export function packLog(
  ctx: FoldContext,
  log: DeltaLog,
  tables: readonly TablePlan[],
  selectRange: (table: TablePlan) => RowRange,
): readonly Uint8Array[] {
  const writer = createPayloadWriter(ctx);
  const entries = createEntryBatcher(writer);
  const rows = createRowBatcher(writer);
  const ranges = tables.map(selectRange);
  for (const record of log.records(tables)) {
    const [table, range] = [tables[record.table], ranges[record.table]];
    assert(table !== undefined && range !== undefined, 'a delta names a table of the run');
    if (!mayChange(record, range)) continue;
    const { kind } = record;
    const isRow = rows.accepts(table, record);
    if (!isRow) rows.flush();
    if (kind !== recordKind.entries) entries.flush();
    if (isRow) rows.add(table, record);
    else if (kind === recordKind.entries) entries.add(record);
    else if (kind === recordKind.span) packSpan(writer, record);
    else if (kind === recordKind.rows) packRowsRecord(writer, table, record, range);
    else packRangeRecord(writer, table, record, range);
  }
  rows.flush();
  entries.flush();
  return writer.finish();
}
