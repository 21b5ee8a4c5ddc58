// Re-applies this host's own deltas to rows that were just overwritten: from sent payloads, and from the accumulator.
import { assert } from '../../../base/assert.ts';
import { lowerBound } from '../../../base/lists.ts';
import { entries_add, rows_add } from '../../memory/bindings/wire/rows.ts';
import { addSpan, notFiniteError } from '../fold.ts';
import { mergeSparseRow, locateSparseRow } from '../sparse-rows.ts';
import type { TablePlan, FoldContext } from '../types.ts';
import type { StagedSection } from './apply.ts';
import { sectionKind, toDataView, type Section } from './format.ts';
import type { RowSpan, WrittenRows } from './written-rows.ts';
import { getStaging } from './writer.ts';
import { recordKind } from '../delta-log.ts';

/** Row `sourceRows[i]` of the values is added to row `rows[i]` of a dense table. */
type Picked = { readonly rows: Int32Array; readonly sourceRows: Int32Array };

type DeltaValues = {
  readonly place: FoldContext;
  readonly table: TablePlan;
  /** Address of row 0 of the values, and the stride between rows in bytes. */
  readonly at: number;
  readonly stride: number;
  readonly clock: number;
};

const isFloat = ({ type }: TablePlan): number => (type === 'f32' ? 1 : 0);

/** Adds `count` rows of the values, from `pick` on, to the rows of the table from `first` on. */
function addRun(values: DeltaValues, first: number, pick: number, count: number): void {
  const { place: ctx, table, at, stride, clock } = values;
  const { columns, rowBytes } = table;
  const bad = rows_add(ctx.kernels, {
    isFloat: isFloat(table),
    count,
    columns,
    rowBytes,
    valueBytes: stride,
    picks: 0,
    rows: 0,
    values: at + pick * stride,
    base: table.at + first * rowBytes,
  });
  if (bad >= 0) throw notFiniteError(table, first + bad, clock);
}

function addPicked(values: DeltaValues, { rows, sourceRows }: Picked): void {
  const { place: ctx, table, at, stride, clock } = values;
  const staging = getStaging(ctx);
  const rowsPerChunk = (staging.rows - staging.picks) / 4;
  for (let done = 0; done < rows.length; done += rowsPerChunk) {
    const part = rows.subarray(done, done + rowsPerChunk);
    ctx.arena.i32.set(part, staging.rows / 4);
    ctx.arena.i32.set(sourceRows.subarray(done, done + rowsPerChunk), staging.picks / 4);
    const bad = rows_add(ctx.kernels, {
      isFloat: isFloat(table),
      count: part.length,
      columns: table.columns,
      rowBytes: table.rowBytes,
      valueBytes: stride,
      picks: staging.picks,
      rows: staging.rows,
      values: at,
      base: table.at,
    });
    if (bad >= 0) throw notFiniteError(table, part[bad] ?? 0, clock);
  }
}

/** Adds values to the columns of `part`. The values at `source.at` cover the columns [from, to). */
function addColumns(
  values: DeltaValues,
  part: RowSpan,
  source: { at: number; from: number; to: number },
) {
  const { place: ctx, table, clock } = values;
  const from = Math.max(part.column, source.from);
  const to = Math.min(part.column + part.count, source.to);
  if (from >= to) return;
  const target = table.at + part.row * table.rowBytes + 4 * from;
  const at = source.at + 4 * (from - source.from);
  const bad = addSpan(ctx.kernels, table, { count: to - from, values: at, target });
  if (bad >= 0) throw notFiniteError(table, part.row, clock);
}

/** Adds the values of rows first … first + count − 1 to the table, but only for the rows that are in `set`. */
function addRange(values: DeltaValues, first: number, count: number, set: WrittenRows): void {
  const last = first + count;
  for (const range of set.ranges) {
    const from = Math.max(first, range.first);
    const to = Math.min(last, range.first + range.count);
    if (from < to) addRun(values, from, from - first, to - from);
  }
  const all = set.rows();
  const rows = all.subarray(lowerBound(all, first), lowerBound(all, last));
  if (rows.length > 0)
    addPicked(values, { rows, sourceRows: first === 0 ? rows : rows.map((row) => row - first) });
  for (const part of set.parts) {
    if (part.row < first || part.row >= last) continue;
    const at = values.at + (part.row - first) * values.stride;
    addColumns(values, part, { at, from: 0, to: values.table.columns });
  }
}

function addListed(values: DeltaValues, { section, keys }: StagedSection, set: WrittenRows): void {
  const { i32 } = values.place.arena;
  const [rows, picks]: [number[], number[]] = [[], []];
  for (let i = 0; i < section.count; i++) {
    const row = i32[keys / 4 + i] ?? 0;
    if (set.has(row)) {
      rows.push(row);
      picks.push(i);
    }
    for (const part of set.parts) {
      if (part.row !== row) continue;
      const at = values.at + i * values.stride;
      addColumns(values, part, { at, from: 0, to: values.table.columns });
    }
  }
  if (rows.length === 0) return;
  addPicked(values, { rows: Int32Array.from(rows), sourceRows: Int32Array.from(picks) });
}

type Entries = { row: number; count: number; columns: number; values: number };

function addEntries(values: DeltaValues, { row, count, ...at }: Entries): void {
  const { place: ctx, table, clock } = values;
  if (count === 0) return;
  let bad: number;
  if (table.layout === 'sparse') {
    const record = { table: table.id, kind: recordKind.entries, first: row, count };
    const keys = { keys: at.columns, values: at.values };
    bad = mergeSparseRow(getStaging(ctx).merge, table, { ...record, ...keys });
  } else {
    const { rows, picks } = getStaging(ctx);
    ctx.arena.i32[rows / 4] = row;
    ctx.arena.i32[picks / 4] = count;
    bad = entries_add(ctx.kernels, {
      isFloat: isFloat(table),
      set: 0,
      count: 1,
      rowBytes: table.rowBytes,
      rows,
      counts: picks,
      columns: at.columns,
      values: at.values,
      base: table.at,
    });
  }
  if (bad >= 0) throw notFiniteError(table, row, clock);
}

function addEntrySection(values: DeltaValues, staged: StagedSection, set: WrittenRows): void {
  const { i32 } = values.place.arena;
  const { section, keys, counts } = staged;
  let done = 0;
  for (let i = 0; i < section.count; i++) {
    const row = i32[keys / 4 + i] ?? 0;
    const count = i32[counts / 4 + i] ?? 0;
    const [columns, at] = [staged.columns + 4 * done, staged.values + 4 * done];
    if (set.has(row)) addEntries(values, { row, count, columns, values: at });
    for (const part of set.parts) {
      if (part.row !== row) continue;
      const columnIds = i32.subarray(columns / 4, columns / 4 + count);
      const from = lowerBound(columnIds, part.column);
      const to = lowerBound(columnIds, part.column + part.count);
      const addresses = { columns: columns + 4 * from, values: at + 4 * from };
      addEntries(values, { row, count: to - from, ...addresses });
    }
    done += count;
  }
}

/** True if the section contains a row of `set`. Does not copy the section. */
export function intersects(
  payload: Uint8Array,
  { kind, first, count, body }: Section,
  set: WrittenRows,
): boolean {
  const isPart = (row: number) => set.parts.some((part) => part.row === row);
  if (kind === sectionKind.part) return set.has(first) || isPart(first);
  if (kind === sectionKind.range) {
    const [all, last] = [set.rows(), first + count];
    const nextRow = all[lowerBound(all, first)];
    if (nextRow !== undefined && nextRow < last) return true;
    const overlaps = ({ first: from, count: n }: { first: number; count: number }) =>
      from < last && from + n > first;
    return set.ranges.some(overlaps) || set.parts.some(({ row }) => row >= first && row < last);
  }
  const view = toDataView(payload);
  for (let i = 0; i < count; i++) {
    const row = view.getInt32(body + 4 * i, true);
    if (set.has(row) || isPart(row)) return true;
  }
  return false;
}

/** Adds the deltas of a sent section, but only to rows that were just overwritten. */
export function addReplay(
  ctx: FoldContext,
  staged: StagedSection,
  set: WrittenRows,
  clock: number,
): void {
  const { section, table } = staged;
  const values = { place: ctx, table, at: staged.values, stride: table.columns * 4, clock };
  switch (section.kind) {
    case sectionKind.range:
      addRange(values, section.first, section.count, set);
      break;
    case sectionKind.rows:
      addListed(values, staged, set);
      break;
    case sectionKind.entries:
      addEntrySection(values, staged, set);
      break;
    default: {
      const from = ctx.arena.i32[staged.keys / 4] ?? 0;
      const source = { at: staged.values, from, to: from + section.count };
      const row = section.first;
      const whole = { row, column: 0, count: table.columns };
      if (set.has(row)) addColumns(values, whole, source);
      for (const part of set.parts) if (part.row === row) addColumns(values, part, source);
    }
  }
}

/** Adds the accumulator's rows, but only to rows that were just overwritten. */
export function addAccumulated(
  ctx: FoldContext,
  table: TablePlan,
  deltas: TablePlan,
  set: WrittenRows,
  clock: number,
): void {
  assert(deltas.id === table.id, 'an accumulator belongs to its table');
  const values = { place: ctx, table, at: deltas.at, stride: deltas.rowBytes, clock };
  if (table.layout === 'dense') {
    addRange(values, 0, table.rows, set);
    return;
  }
  for (const row of set.rows()) {
    const { count, columns, values: at } = locateSparseRow(ctx.arena, deltas, row);
    addEntries(values, { row, count, columns, values: at });
  }
}
