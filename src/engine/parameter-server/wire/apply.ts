// Adds the deltas of payloads to the rows of tables. The payloads must have passed checkPayload.
import { assert } from '../../../base/assert.ts';
import { copyBytes } from '../../../base/copy.ts';
import { entries_add, rows_add } from '../../memory/bindings/wire/rows.ts';
import { addSpan, notFiniteError } from '../fold.ts';
import { reduceEntries, reduceRows, reduceSpan } from '../reduce.ts';
import { mergeSparseRow } from '../sparse-rows.ts';
import type { TablePlan, FoldContext } from '../types.ts';
import { measureBody, encodings, sectionKind, parseSections, type Section } from './format.ts';
import { getStaging } from './writer.ts';
import { recordKind } from '../delta-log.ts';

/** Rows that a payload has changed: a range, or a list. */
export type Touched =
  | { readonly table: number; readonly first: number; readonly count: number }
  | { readonly table: number; readonly rows: Int32Array };

/** A section in the shared memory, as byte offsets; values are f32 or i32. */
export type StagedSection = {
  readonly section: Section;
  readonly table: TablePlan;
  /** Address of the row numbers or, in a `part` section, of the first column's number. */
  readonly keys: number;
  readonly counts: number;
  readonly columns: number;
  readonly values: number;
};

/** Copies a section into the staging buffer and decodes its values. */
export function stageSection(
  ctx: FoldContext,
  payload: Uint8Array,
  section: Section,
  tables: readonly TablePlan[],
): StagedSection {
  const table = tables[section.table];
  assert(table !== undefined, 'the payload was checked');
  const { stage, values: decoded } = getStaging(ctx);
  const { keyBytes, values: n } = measureBody(section, table.columns);
  copyBytes(payload.subarray(section.body, section.body + section.bodyBytes), ctx.arena.u8, stage);
  const { encoding, count } = section;
  const isFull = encoding === encodings.full;
  const values = isFull ? stage + keyBytes : decoded;
  if (!isFull) ctx.kernels.halves_decode(encoding, n, stage + keyBytes, decoded);
  const counts = stage + 4 * count;
  return { section, table, keys: stage, counts, columns: counts + 4 * count, values };
}

export function listTouchedRows(
  ctx: FoldContext,
  { section, table, keys }: StagedSection,
): Touched {
  const { kind, first, count } = section;
  if (kind === sectionKind.range) return { table: table.id, first, count };
  if (kind === sectionKind.part) return { table: table.id, first, count: 1 };
  return { table: table.id, rows: ctx.arena.i32.slice(keys / 4, keys / 4 + count) };
}

function addSparse(ctx: FoldContext, staged: StagedSection, clock: number): void {
  const { i32 } = ctx.arena;
  const { section, table, keys, counts, columns, values } = staged;
  const { merge } = getStaging(ctx);
  let done = 0;
  for (let i = 0; i < section.count; i++) {
    const count = i32[counts / 4 + i] ?? 0;
    const first = i32[keys / 4 + i] ?? 0;
    const at = { keys: columns + 4 * done, values: values + 4 * done };
    const record = { table: table.id, kind: recordKind.entries, first, count, ...at };
    const badRow = mergeSparseRow(merge, table, record);
    if (badRow >= 0) throw notFiniteError(table, badRow, clock);
    done += count;
  }
}

/** Adds a `range` section to its table. Returns −1 on success, or the number of a row that is not finite. */
function addRange({ kernels }: FoldContext, { section, table, values }: StagedSection): number {
  const { first, count } = section;
  const { rowBytes, columns, type } = table;
  const target = table.at + first * rowBytes;
  const isFloat = type === 'f32' ? 1 : 0;
  if (columns * 4 !== rowBytes) {
    const badRow = rows_add(kernels, {
      isFloat,
      count,
      columns,
      rowBytes,
      valueBytes: columns * 4,
      picks: 0,
      rows: 0,
      values,
      base: target,
    });
    return badRow < 0 ? badRow : first + badRow;
  }
  if (isFloat === 0) {
    kernels.i32_add(count * columns, values, target);
    return -1;
  }
  const badRow = kernels.f32_add_checked(count * columns, values, target);
  return badRow < 0 ? badRow : first + Math.floor(badRow / columns);
}

/** Hands the section to the reducer of its table. Returns −1, or the row that is not finite. */
function reduceSection(ctx: FoldContext, staged: StagedSection, clock: number): number {
  const { i32 } = ctx.arena;
  const { section, table, keys, counts, columns, values } = staged;
  const { kind, first, count } = section;
  const { merge } = getStaging(ctx);
  const at = { within: { first: 0, last: table.rows }, clock };
  if (kind === sectionKind.part) {
    const column = i32[keys / 4] ?? 0;
    return reduceSpan(merge, table, { row: first, column, count, values }, at);
  }
  if (kind !== sectionKind.entries) {
    const list = kind === sectionKind.rows ? keys : 0;
    const stride = table.columns * 4;
    return reduceRows(merge, table, { list, first, count, values, stride }, at);
  }
  let done = 0;
  for (let i = 0; i < count; i++) {
    const row = i32[keys / 4 + i] ?? 0;
    const entries = { columns: columns + 4 * done, values: values + 4 * done };
    const badRow = reduceEntries(merge, table, { row, counts: counts + 4 * i, ...entries }, at);
    if (badRow >= 0) return badRow;
    done += i32[counts / 4 + i] ?? 0;
  }
  return -1;
}

/** Adds the section to its table, or hands it to the table's reducer. */
export function addSection(ctx: FoldContext, staged: StagedSection, clock: number): void {
  const { kernels, arena } = ctx;
  const { section, table, keys, counts, columns, values } = staged;
  if (table.layout === 'sparse') {
    addSparse(ctx, staged, clock);
    return;
  }
  if (table.reducer !== undefined) {
    const badRow = reduceSection(ctx, staged, clock);
    if (badRow >= 0) throw notFiniteError(table, badRow, clock);
    return;
  }
  const { kind, first, count } = section;
  const { rowBytes, at } = table;
  const isFloat = table.type === 'f32' ? 1 : 0;
  const width = table.columns;
  const readKey = (index: number) => arena.i32[keys / 4 + index] ?? 0;
  let badRow = -1;
  switch (kind) {
    case sectionKind.range:
      badRow = addRange(ctx, staged);
      break;
    case sectionKind.rows:
      badRow = rows_add(kernels, {
        isFloat,
        count,
        columns: width,
        rowBytes,
        valueBytes: width * 4,
        picks: 0,
        rows: keys,
        values,
        base: at,
      });
      if (badRow >= 0) badRow = readKey(badRow);
      break;
    case sectionKind.part: {
      const target = at + first * rowBytes + 4 * readKey(0);
      badRow = addSpan(kernels, table, { count, values, target });
      if (badRow >= 0) badRow = first;
      break;
    }
    default:
      badRow = entries_add(kernels, {
        isFloat,
        set: 0,
        count,
        rowBytes,
        rows: keys,
        counts,
        columns,
        values,
        base: at,
      });
      if (badRow >= 0) badRow = readKey(badRow);
  }
  if (badRow >= 0) throw notFiniteError(table, badRow, clock);
}

/**
 * Adds the deltas of a checked payload to `tables`. Returns the changed rows, by section.
 * @throws ERR_NOT_FINITE naming the row
 */
export function addPayload(
  ctx: FoldContext,
  payload: Uint8Array,
  tables: readonly TablePlan[],
  clock: number,
): readonly Touched[] {
  return parseSections(payload).map((section) => {
    const staged = stageSection(ctx, payload, section, tables);
    addSection(ctx, staged, clock);
    return listTouchedRows(ctx, staged);
  });
}
