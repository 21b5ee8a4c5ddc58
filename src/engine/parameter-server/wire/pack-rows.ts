// Packs rows into payloads: values from a table, deltas from an accumulator, or a record of a delta log. Packing
// removes the deltas from the accumulator. Every row gets the form with the fewest bytes: see rows_plan.
import { assert } from '../../../base/assert.ts';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { mergeSparseRow } from '../sparse-rows.ts';
import type { TablePlan, FoldContext } from '../types.ts';
import { encodings, HEADER_BYTES, sectionKind, valueBytes, SLACK_BYTES } from './format.ts';
import { listRows, getStaging, type PayloadWriter } from './writer.ts';
import { align } from '../../memory/address.ts';
import { entries_add, entries_pack, rows_add, rows_plan } from '../../memory/bindings/wire/rows.ts';

/** Bytes of rows that are measured and packed at a time, few enough to stay in the CPU cache. */
const BATCH_BYTES = 256 * 1024;
const BATCH_ROWS_MIN = 64;

export type PackSource = {
  /** The table's plan, with `at` pointing at the rows to pack. */
  readonly table: TablePlan;
  readonly encoding: number;
  /** If true, packed rows are zeroed in the source. They keep their rounding error, unless the encoding is the table's own. */
  readonly clearsSource: boolean;
  readonly skipsEmptyRows: boolean;
  /** Address of the marks (u8), which are set for rows that keep a rounding error. */
  readonly marks: number | undefined;
};

/** Selected rows: numbers (i32) at `list`, or the rows from `first` on when `list` is 0. */
type Rows = { readonly list: number; readonly first: number; readonly count: number };

const RESIDUAL = 2;

/** True if the rows are rounded because their table asks for it. They are then always sent as `rows` sections. */
const hasOwnEncoding = ({ table, encoding }: PackSource) =>
  encoding !== encodings.full && table.encoding !== 'full';

function keepResidual(ctx: FoldContext, source: PackSource, rows: Rows): void {
  if (source.marks === undefined) return;
  const { first, count, list } = rows;
  if (list !== 0) ctx.kernels.marks_set(count, RESIDUAL, list, source.marks);
  else ctx.arena.u8.fill(RESIDUAL, source.marks + first, source.marks + first + count);
}

function copyRows(ctx: FoldContext, source: PackSource, rows: Rows, out: number): void {
  const { kernels } = ctx;
  const { table, encoding } = source;
  const { columns, rowBytes } = table;
  const { list, count } = rows;
  const take = source.clearsSource ? 1 : 0;
  const base = list === 0 ? table.at + rows.first * rowBytes : table.at;
  const isFull = encoding === encodings.full;
  const full = isFull ? out : getStaging(ctx).values;
  const oneRow = list === 0 && columns * 4 === rowBytes;
  const [n, width] = oneRow ? [1, count * columns] : [count, columns];
  kernels.rows_pack(take, n, width, rowBytes, list, base, full);
  if (isFull) return;
  kernels.halves_encode(encoding, count * columns, full, out);
  if (!source.clearsSource || hasOwnEncoding(source)) return;
  const bad = rows_add(kernels, {
    isFloat: 1,
    count,
    columns,
    rowBytes,
    valueBytes: columns * 4,
    picks: 0,
    rows: list,
    values: full,
    base,
  });
  assert(bad < 0, 'what an accumulator holds is finite');
  keepResidual(ctx, source, rows);
}

/** Adds the rounding errors of the entries of `rows` back into the accumulator. */
function restoreResiduals(
  ctx: FoldContext,
  source: PackSource,
  rows: Rows,
  entries: { readonly counts: number; readonly columns: number; readonly values: number },
): void {
  const { table } = source;
  const { list, count } = rows;
  const { counts, columns, values } = entries;
  if (table.layout === 'dense') {
    entries_add(ctx.kernels, {
      isFloat: 1,
      set: 0,
      count,
      rowBytes: table.rowBytes,
      rows: list,
      counts,
      columns,
      values,
      base: table.at,
    });
  } else {
    const { merge } = getStaging(ctx);
    let done = 0;
    for (let i = 0; i < count; i++) {
      const n = ctx.arena.i32[counts / 4 + i] ?? 0;
      const first = ctx.arena.i32[list / 4 + i] ?? 0;
      const at = { keys: columns + done * 4, values: values + done * 4 };
      const record = { table: table.id, kind: sectionKind.entries, first, count: n, ...at };
      mergeSparseRow(merge, table, record);
      done += n;
    }
  }
  keepResidual(ctx, source, rows);
}

/** Packs the first `count` rows of `entryRows` as an `entries` section. Returns the address of its body. */
function packEntries(
  writer: PayloadWriter,
  source: PackSource,
  count: number,
  entries: number,
): number {
  const { place: ctx } = writer;
  const { kernels, arena } = ctx;
  const { table, encoding } = source;
  const { entryRows: list, entryCounts, values: decoded } = getStaging(ctx);
  const header = { table: table.id, kind: sectionKind.entries, encoding, first: entries, count };
  const bytes = 8 * count + entries * (4 + valueBytes(encoding));
  const body = writer.section(header, bytes);
  arena.copy(body, list, 4 * count);
  const counts = body + 4 * count;
  arena.copy(counts, entryCounts, 4 * count);
  const columns = counts + 4 * count;
  const out = columns + 4 * entries;
  const values = encoding === encodings.full ? out : decoded;
  const take = source.clearsSource ? 1 : 0;
  if (table.layout === 'sparse') {
    kernels.sparse_pack(take, count, list, table.at, columns, values);
  } else {
    const { rowBytes } = table;
    entries_pack(kernels, {
      take,
      count,
      columns: table.columns,
      rowBytes,
      rows: list,
      base: table.at,
      outColumns: columns,
      outValues: values,
    });
  }
  if (encoding === encodings.full) return body;
  kernels.halves_encode(encoding, entries, values, out);
  const rows = { list, first: 0, count };
  if (source.clearsSource) restoreResiduals(ctx, source, rows, { counts, columns, values });
  return body;
}

function packRun(writer: PayloadWriter, source: PackSource, first: number, count: number): void {
  const { table, encoding } = source;
  const header = { table: table.id, kind: sectionKind.range, encoding, first, count };
  const body = writer.section(header, count * table.columns * valueBytes(encoding));
  copyRows(writer.place, source, { list: 0, first, count }, body);
}

/** Packs a `rows` section. `rowIds` and `sourceRows` (their indices in the source) are addresses. */
function packListed(
  writer: PayloadWriter,
  source: PackSource,
  rows: { readonly names: number; readonly picks: number; readonly count: number },
): void {
  const { table, encoding } = source;
  const { names: rowIds, picks, count } = rows;
  const header = { table: table.id, kind: sectionKind.rows, encoding, first: 0, count };
  const body = writer.section(header, count * (4 + table.columns * valueBytes(encoding)));
  writer.place.arena.copy(body, rowIds, 4 * count);
  copyRows(writer.place, source, { list: picks, first: 0, count }, body + 4 * count);
}

/** Packs `rows` sections into as many payloads as they need. A row must fit into one. */
export function packAllListed(
  writer: PayloadWriter,
  source: PackSource,
  { names, picks, count }: Parameters<typeof packListed>[2],
): void {
  const { table, encoding } = source;
  const packedBytes = 4 + table.columns * valueBytes(encoding);
  for (let from = 0; from < count;) {
    if (writer.freeBytes() < SLACK_BYTES + packedBytes) writer.flush();
    const fit = Math.floor((writer.freeBytes() - SLACK_BYTES) / packedBytes);
    const n = Math.min(fit, batchRows(table), count - from);
    writer.place.kernels.rows_preload(n, table.rowBytes, picks + 4 * from, table.at);
    packListed(writer, source, { names: names + 4 * from, picks: picks + 4 * from, count: n });
    from += n;
  }
}

export const fitsPayload = ({ columns }: TablePlan): boolean =>
  4 + 4 * columns + SLACK_BYTES <= limits.wireBytes;

/** Packs a sparse row that exceeds the usual payload size into a payload of its own. */
function packLongRow(writer: PayloadWriter, source: PackSource, row: number): void {
  const { arena } = writer.place;
  const { entryRows, entryCounts } = getStaging(writer.place);
  const entries = arena.i32[(source.table.at + row * source.table.rowBytes) / 4 + 1] ?? 0;
  if (HEADER_BYTES + 32 + entries * 8 > limits.wireBytesMax) {
    const maxCount = Math.floor((limits.wireBytesMax - HEADER_BYTES - 32) / 8);
    const rule = `a sparse row has at most ${maxCount} entries in a run of several hosts`;
    const actual = `table "${source.table.name}", row ${row}: ${entries}`;
    throw new SystemError('ERR_LIMIT', `${rule}, got ${actual}; use one host, or shorter rows`);
  }
  arena.i32[entryRows / 4] = row;
  arena.i32[entryCounts / 4] = entries;
  packEntries(writer, source, 1, entries);
}

/** Packs a dense row that is larger than a payload, a range of columns at a time. */
export function packWideRow(writer: PayloadWriter, source: PackSource, row: number): void {
  const { place: ctx } = writer;
  const { table, encoding } = source;
  const { counts, entryRows, entryCounts } = getStaging(ctx);
  const { i32 } = ctx.arena;
  const maxCount = 4 * Math.floor((limits.wireBytes - SLACK_BYTES) / 16);
  for (let column = 0; column < table.columns; column += maxCount) {
    const n = Math.min(maxCount, table.columns - column);
    // A range of columns is packed like a table with one row.
    const at = table.at + row * table.rowBytes + column * 4;
    const rowBytes = align(n * 4, 16);
    const part = { ...table, columns: n, rowBytes, at };
    const window = { ...source, table: part, marks: undefined };
    ctx.kernels.rows_nonzeros(1, n, rowBytes, 0, at, counts);
    const entries = i32[counts / 4] ?? 0;
    if (entries === 0 && source.skipsEmptyRows) continue;
    writer.flush();
    const header = { table: table.id, kind: sectionKind.part, encoding, first: row, count: n };
    const isPart =
      !source.skipsEmptyRows || entries * (4 + valueBytes(encoding)) >= n * valueBytes(encoding);
    if (isPart) {
      const body = writer.section(header, 4 + n * valueBytes(encoding));
      i32[body / 4] = column;
      copyRows(ctx, window, { list: 0, first: 0, count: 1 }, body + 4);
    } else {
      i32[entryRows / 4] = 0;
      i32[entryCounts / 4] = entries;
      const body = packEntries(writer, window, 1, entries);
      i32[body / 4] = row;
      ctx.kernels.i32_shift(entries, column, body + 8);
    }
    if (source.clearsSource && encoding !== encodings.full) {
      keepResidual(ctx, source, { list: 0, first: row, count: 1 });
    }
  }
}

/** Packs at most `listRows` rows: one batch. */
function packBatch(writer: PayloadWriter, source: PackSource, { list, first, count }: Rows): void {
  const { kernels, arena } = writer.place;
  const { counts, head, runs, listed, entryRows, entryCounts } = getStaging(writer.place);
  const { table, encoding } = source;
  const { columns, rowBytes } = table;
  const isSparse = table.layout === 'sparse';
  const base = list === 0 ? table.at + first * rowBytes : table.at;
  const isScattered = list !== 0 && table.access === 'rows' && !isSparse && fitsPayload(table);
  if (isScattered) kernels.rows_preload(count, rowBytes, list, base);
  if (isSparse) kernels.sparse_counts(count, list, base, counts);
  else kernels.rows_nonzeros(count, columns, rowBytes, list, base, counts);
  // Declared rows have only short runs, which are not worth a section each.
  if (isScattered && kernels.rows_outside(count, Math.ceil(columns / 2), columns + 1, counts) < 0) {
    return packAllListed(writer, source, { names: list, picks: list, count });
  }
  for (let done = 0; done < count;) {
    const skipped = list === 0 ? 0 : list + 4 * done;
    rows_plan(kernels, {
      count: count - done,
      first: first + done,
      columns,
      width: valueBytes(encoding),
      room: writer.freeBytes(),
      asEntries: Number(isSparse),
      skip: Number(source.skipsEmptyRows),
      rows: skipped,
      counts: counts + 4 * done,
      head,
      runs,
      list: listed,
      entryRows,
      entryCounts,
    });
    const plan = arena.i32.slice(head / 4, head / 4 + 5);
    const [examined = 0, runCount = 0, listedCount = 0, entryRowCount = 0, entries = 0] = plan;
    for (let i = 0; i < runCount; i++) {
      const at = runs / 4 + 2 * i;
      packRun(writer, source, arena.i32[at] ?? 0, arena.i32[at + 1] ?? 0);
    }
    if (listedCount > 0) {
      packListed(writer, source, { names: listed, picks: listed, count: listedCount });
    }
    if (entryRowCount > 0) packEntries(writer, source, entryRowCount, entries);
    done += examined;
    if (done === count) return;
    if (examined > 0 || !writer.isEmpty()) writer.flush();
    else {
      const row = list === 0 ? first + done : (arena.i32[list / 4 + done] ?? 0);
      if (isSparse) packLongRow(writer, source, row);
      else packWideRow(writer, source, row);
      done++;
    }
  }
}

function batchRows(table: TablePlan): number {
  return Math.min(listRows, Math.max(BATCH_ROWS_MIN, Math.floor(BATCH_BYTES / table.rowBytes)));
}

/** Packs rows from `first` up to `last`. */
export function packRange(
  writer: PayloadWriter,
  source: PackSource,
  first: number,
  last: number,
): void {
  const maxCount = batchRows(source.table);
  for (let from = first; from < last; from += maxCount) {
    packBatch(writer, source, { list: 0, first: from, count: Math.min(maxCount, last - from) });
  }
}

/** Packs the rows whose distinct numbers are at `list`. `count` is at most `listRows`. */
export function packList(
  writer: PayloadWriter,
  source: PackSource,
  list: number,
  count: number,
): void {
  if (hasOwnEncoding(source))
    return packAllListed(writer, source, { names: list, picks: list, count });
  const maxCount = batchRows(source.table);
  for (let done = 0; done < count; done += maxCount) {
    const batch = { list: list + 4 * done, first: 0, count: Math.min(maxCount, count - done) };
    packBatch(writer, source, batch);
  }
}

/** Like `packList`, for row numbers in an array outside the shared memory. */
export function packRowIds(writer: PayloadWriter, source: PackSource, rows: Int32Array): void {
  const { touched } = getStaging(writer.place);
  for (let done = 0; done < rows.length; done += listRows) {
    const part = rows.subarray(done, done + listRows);
    writer.place.arena.i32.set(part, touched / 4);
    packList(writer, source, touched, part.length);
  }
}
