// Handles rows of other hosts that are in cache slots (row-cache.ts): accumulates their deltas, takes the deltas out
// for sending, and sets rows that arrive. It mirrors the other files of this folder, but looks up each row's slot, one
// row at a time.
import { assert } from '../../../base/assert.ts';
import { recordKind, type DeltaLog, type DeltaRecord } from '../delta-log.ts';
import { notFiniteError } from '../fold.ts';
import type { RowCache } from '../row-cache.ts';
import type { TablePlan, FoldContext, RowRange } from '../types.ts';
import { stageSection, type StagedSection } from './apply.ts';
import { iterateMarkedRows } from './deltas.ts';
import { encodings, sectionKind, parseSections, SLACK_BYTES, type Section } from './format.ts';
import { packListed } from './pack-rows.ts';
import { createPayloadWriter, getStaging } from './writer.ts';

/** A cached table and its accumulator, both indexed by slot. */
export type CachedTable = {
  readonly cache: RowCache;
  /** The accumulator; its `at` is the address of slot 0. A lock-step run has none. */
  readonly deltas: TablePlan | undefined;
  /** A u8 for each row. */
  readonly marks: number;
};

/** Adds one row of a record to the values at `target`. Returns −1 if all are finite. */
function addRow(
  ctx: FoldContext,
  table: TablePlan,
  record: DeltaRecord,
  i: number,
  target: number,
) {
  const { kernels, arena } = ctx;
  const { kind, count, keys, values } = record;
  const isFloat = table.type === 'f32' ? 1 : 0;
  if (kind === recordKind.entries) {
    const { entries_add } = kernels;
    return entries_add(isFloat, 0, 1, table.rowBytes, 0, keys - 4, keys, values, target);
  }
  const isSpan = kind === recordKind.span;
  const from = isSpan ? values : values + i * table.rowBytes;
  const n = isSpan ? count : table.columns;
  const to = isSpan ? target + 4 * (arena.i32[keys / 4] ?? 0) : target;
  return kernels.rows_add(isFloat, 1, n, 0, 0, 0, 0, from, to);
}

/**
 * Adds the records of `log` to rows of other hosts, in their slots and in the accumulators.
 * @throws ERR_NOT_FINITE naming table, row and clock; ERR_LIMIT when all slots are pinned.
 */
export function foldSlots(
  ctx: FoldContext,
  tables: readonly TablePlan[],
  cached: readonly (CachedTable | undefined)[],
  log: DeltaLog,
  clock: number,
): void {
  const { i32, u8 } = ctx.arena;
  for (const record of log.records(tables)) {
    const [entry, table] = [cached[record.table], tables[record.table]];
    if (entry === undefined || table === undefined) continue;
    const { cache, deltas, marks } = entry;
    assert(deltas !== undefined, 'deltas are added up only under bounded staleness');
    const { kind, first, count, keys } = record;
    const isSingleRow = kind === recordKind.entries || kind === recordKind.span;
    for (let i = 0; i < (isSingleRow ? 1 : count); i++) {
      const row =
        kind === recordKind.rows ? (i32[keys / 4 + i] ?? 0) : isSingleRow ? first : first + i;
      if (cache.isOwned(row)) continue;
      const slot = cache.claim(row);
      u8[marks + row] = 1; // from here on it is pinned
      for (const target of [cache.slotAddress(slot), deltas.at + slot * table.rowBytes]) {
        if (addRow(ctx, table, record, i, target) >= 0) throw notFiniteError(table, row, clock);
      }
    }
  }
}

/**
 * Takes the deltas of the marked rows of `range` out of the accumulator and clears their marks. Unlike takeDeltas, it
 * always takes all of them and never rounds: rounding errors would keep the slots pinned.
 */
export function takeSlotDeltas(
  ctx: FoldContext,
  { cache, deltas, marks }: CachedTable,
  range: RowRange,
): readonly Uint8Array[] {
  if (deltas === undefined) return [];
  const { i32 } = ctx.arena;
  const writer = createPayloadWriter(ctx);
  const { counts: picks, touched: rowIds } = getStaging(ctx);
  const source = {
    table: deltas,
    encoding: encodings.full,
    clearsSource: true,
    skipsEmptyRows: false,
    marks: undefined,
  };
  const rowBytes = 4 + deltas.columns * 4;
  for (const { list, count } of iterateMarkedRows(ctx, marks, range, { mark: 0, clear: 1 })) {
    let packed = 0;
    for (let i = 0; i < count; i++) {
      const row = i32[list / 4 + i] ?? 0;
      const slot = cache.findSlot(row);
      if (slot < 0) continue; // marked by a record of zeros
      i32[rowIds / 4 + packed] = row;
      i32[picks / 4 + packed] = slot;
      packed += 1;
    }
    for (let from = 0; from < packed;) {
      const fit = Math.floor((writer.freeBytes() - SLACK_BYTES) / rowBytes);
      if (fit <= 0) {
        writer.flush();
        continue;
      }
      const n = Math.min(fit, packed - from);
      const rows = { names: rowIds + 4 * from, picks: picks + 4 * from, count: n };
      packListed(writer, source, rows);
      from += n;
    }
  }
  return writer.finish();
}

/** Calls `visit` with every row of a staged section. `put` writes or adds that row's values to an address. */
function eachRow(
  ctx: FoldContext,
  staged: StagedSection,
  visit: (row: number, put: (target: number, add: boolean) => number) => void,
): void {
  const { i32 } = ctx.arena;
  const { kernels } = ctx;
  const { section, table, keys, counts, columns, values } = staged;
  const { kind, first, count } = section;
  assert(kind !== sectionKind.part, 'rows of cached tables are not cut');
  const isFloat = table.type === 'f32' ? 1 : 0;
  const width = table.columns;
  let done = 0;
  for (let i = 0; i < count; i++) {
    const row = kind === sectionKind.range ? first + i : (i32[keys / 4 + i] ?? 0);
    const from = done;
    const at = values + 4 * (kind === sectionKind.entries ? from : i * width);
    visit(row, (target, add) => {
      if (kind === sectionKind.entries) {
        // To overwrite f32 values, the kernel's integer mode is used: it stores the bits unchanged.
        return kernels.entries_add(
          add ? isFloat : 0,
          add ? 0 : 1,
          1,
          table.rowBytes,
          0,
          counts + 4 * i,
          columns + 4 * from,
          at,
          target,
        );
      }
      if (add) return kernels.rows_add(isFloat, 1, width, 0, 0, 0, 0, at, target);
      kernels.rows_set(1, width, 0, 0, at, target);
      return -1;
    });
    if (kind === sectionKind.entries) done += i32[counts / 4 + i] ?? 0;
  }
}

/**
 * Sets the rows of `sections` that have a slot, then adds own deltas that are not in the values yet: from the
 * payloads `unappliedPayloads`, and from the accumulators. @throws ERR_NOT_FINITE naming table, row and clock.
 */
export function setSlots(
  ctx: FoldContext,
  payload: Uint8Array,
  sections: readonly Section[],
  local: {
    readonly tables: readonly TablePlan[];
    readonly cached: readonly (CachedTable | undefined)[];
    readonly unappliedPayloads: readonly Uint8Array[];
    readonly clock: number;
  },
): void {
  const { tables, cached, clock } = local;
  const { kernels } = ctx;
  const writtenRows = new Map<number, Set<number>>();
  for (const section of sections) {
    const entry = cached[section.table];
    assert(entry !== undefined, 'the table is cached');
    // Without an accumulator there are no own deltas to add, and the rows need not be noted.
    const rows = entry.deltas && (writtenRows.get(section.table) ?? new Set<number>());
    if (rows !== undefined) writtenRows.set(section.table, rows);
    eachRow(ctx, stageSection(ctx, payload, section, tables), (row, put) => {
      const slot = entry.cache.findSlot(row);
      if (slot < 0) return; // evicted while its values were in flight
      put(entry.cache.slotAddress(slot), false);
      rows?.add(row);
    });
  }
  for (const delta of local.unappliedPayloads) {
    for (const section of parseSections(delta)) {
      const [rows, entry] = [writtenRows.get(section.table), cached[section.table]];
      if (rows === undefined || entry === undefined || rows.size === 0) continue;
      const { cache } = entry;
      eachRow(ctx, stageSection(ctx, delta, section, tables), (row, put) => {
        if (!rows.has(row)) return;
        if (put(cache.slotAddress(cache.findSlot(row)), true) >= 0) {
          throw notFiniteError(cache.table, row, clock);
        }
      });
    }
  }
  for (const [table, rows] of writtenRows) {
    const entry = cached[table];
    if (entry?.deltas === undefined) continue;
    const { columns, rowBytes, type } = entry.deltas;
    for (const row of rows) {
      const slot = entry.cache.findSlot(row);
      const from = entry.deltas.at + slot * rowBytes;
      const isFloat = type === 'f32' ? 1 : 0;
      const to = entry.cache.slotAddress(slot);
      const bad = kernels.rows_add(isFloat, 1, columns, 0, 0, 0, 0, from, to);
      if (bad >= 0) throw notFiniteError(entry.deltas, row, clock);
    }
  }
}
