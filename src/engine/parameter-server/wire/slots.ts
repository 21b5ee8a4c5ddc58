// Handles rows of other hosts that are in cache slots (row-cache.ts). Row numbers are translated to slots and back, so that
// the other files of this folder can treat the slots as a table.
import { assert } from '../../../base/assert.ts';
import { listRecordRows, recordKind, type DeltaRecord } from '../delta-log.ts';
import { addChunk, foldRow, notFiniteError } from '../fold.ts';
import { hasOptimizer } from '../optimizers.ts';
import type { RowCache } from '../row-cache.ts';
import { selectRows, subtractRange } from '../row-lists.ts';
import type { TablePlan, FoldContext, RowRange } from '../types.ts';
import type { StagedSection } from './apply.ts';
import { iterateMarkedRows } from './deltas.ts';
import { encodings, sectionKind } from './format.ts';
import { packAllListed } from './pack-rows.ts';
import { createPayloadWriter, getStaging } from './writer.ts';

/** A cached table and its accumulator, both indexed by slot. */
export type CachedTable = {
  readonly cache: RowCache;
  /** The accumulator; its `at` is the address of slot 0. A lock-step run has none. */
  readonly deltas: TablePlan | undefined;
  /** A u8 for each row. */
  readonly marks: number;
};

function* selectRemoteRows(
  ctx: FoldContext,
  { table }: RowCache,
  record: DeltaRecord,
  within: RowRange,
) {
  for (const range of subtractRange(within, table.cache!.own)) {
    yield* selectRows(ctx, listRecordRows(record), { range, rowBytes: table.rowBytes });
  }
}

/** Gives a slot to each row of another host that `record` changes. @throws ERR_LIMIT when all slots are pinned */
export function claimSlots(ctx: FoldContext, { cache }: CachedTable, record: DeltaRecord): void {
  for (const { rows, count } of selectRemoteRows(ctx, cache, record, {
    first: 0,
    last: cache.table.rows,
  })) {
    cache.claim({ at: rows, count }, 0);
  }
}

/**
 * Adds a record to the claimed rows of other hosts, in the accumulator and in their slots.
 * @throws ERR_NOT_FINITE naming table, row and clock
 */
export function foldSlots(
  ctx: FoldContext,
  { cache, deltas }: CachedTable,
  record: DeltaRecord,
  { within, clock }: { readonly within: RowRange; readonly clock: number },
): void {
  const targets = hasOptimizer(cache.table) ? [deltas!] : [deltas!, cache.slotTable];
  const isPartial = record.kind === recordKind.entries || record.kind === recordKind.span;
  for (const chunk of selectRemoteRows(ctx, cache, record, within)) {
    cache.locate({ at: chunk.rows, count: chunk.count }, chunk.rows);
    for (const target of targets) {
      const badSlot = isPartial
        ? foldRow(ctx, target, { ...record, first: ctx.arena.i32[chunk.rows / 4]! })
        : addChunk(ctx, target, chunk, record.values);
      if (badSlot >= 0) throw notFiniteError(cache.table, cache.findRow(badSlot), clock);
    }
  }
}

/**
 * Takes the deltas of the marked rows of `range` out of the accumulator and clears their marks. Unlike takeDeltas, it
 * always takes all of them and ignores the run's encoding, whose rounding errors would keep the slots pinned.
 */
export function takeSlotDeltas(
  ctx: FoldContext,
  { cache, deltas, marks }: CachedTable,
  range: RowRange,
): readonly Uint8Array[] {
  if (deltas === undefined) return [];
  const writer = createPayloadWriter(ctx);
  const { counts: slots } = getStaging(ctx);
  const source = {
    table: deltas,
    encoding: encodings[cache.table.encoding],
    clearsSource: true,
    skipsEmptyRows: false,
    marks: undefined,
  };
  for (const { list, count } of iterateMarkedRows(ctx, marks, range, { mark: 0, clear: 1 })) {
    cache.locate({ at: list, count }, slots);
    packAllListed(writer, source, { names: list, picks: slots, count });
  }
  return writer.finish();
}

/** Readdresses a staged section to the slots. Rows that were evicted while it was in flight go to the spare slot. */
export function toSlotSection(
  ctx: FoldContext,
  staged: StagedSection,
  cache: RowCache,
): StagedSection {
  const { section } = staged;
  const { first, count } = section;
  assert(section.kind !== sectionKind.part, 'rows of cached tables are not split');
  const isRange = section.kind === sectionKind.range;
  // Ranges of cached tables are sent at full precision, so the buffer for decoded values is free.
  const keys = isRange ? getStaging(ctx).values : staged.keys;
  if (isRange) ctx.kernels.rows_sequence(count, first, keys);
  cache.locate({ at: keys, count }, keys);
  const kind = isRange ? sectionKind.rows : section.kind;
  return { ...staged, section: { ...section, kind }, table: cache.slotTable, keys };
}
