// Folds a worker's delta logs under bounded staleness, in one sweep of the table lock. On several hosts it also
// accumulates the deltas that are due to the owners of other rows.
import { listRecordRows, type DeltaLog, type DeltaRecord } from '../parameter-server/delta-log.ts';
import { foldRecord } from '../parameter-server/fold.ts';
import { intersectRanges, subtractRange } from '../parameter-server/row-lists.ts';
import { planSweep } from '../parameter-server/sweep.ts';
import type { RowRange } from '../parameter-server/types.ts';
import { markRecordRows } from '#node/engine/parameter-server/wire/deltas';
import { claimSlots, foldSlots } from '#node/engine/parameter-server/wire/slots';
import { createCacheLookup, createFoldContext, type ActorContext } from './context.ts';
import { findOwnedRows } from './plan.ts';

export function createStaleFold(actor: ActorContext) {
  const { arena, plan, lock, control, thread } = actor;
  const { cluster, tables } = plan;
  const ctx = createFoldContext(actor);
  const caches = createCacheLookup(actor);
  const mark = (record: DeltaRecord) => {
    const cached = caches()[record.table];
    if (cached?.cache.evicts) claimSlots(ctx, cached, record);
    markRecordRows(ctx, tables[record.table]!, record, cluster!.remoteRows[record.table]!.touched);
  };
  const fold = (record: DeltaRecord, within: RowRange, clock: number) => {
    const table = tables[record.table]!;
    foldRecord(ctx, table, record, {
      within: intersectRanges(within, table.cache?.own ?? within),
      clock,
    });
    if (cluster === undefined) return;
    const cached = caches()[table.id];
    if (cached) return foldSlots(ctx, cached, record, { within, clock });
    for (const remote of subtractRange(within, findOwnedRows(cluster, table.rows))) {
      foldRecord(ctx, cluster.remoteRows[table.id]!.deltas!, record, { within: remote, clock });
    }
  };
  return (logs: readonly DeltaLog[], clock: number): void => {
    control.setActivity(thread, 'folding');
    const records: DeltaRecord[] = [];
    for (const log of logs) for (const record of log.records(tables)) records.push(record);
    // An empty section would still queue behind all others. A replay needs its ticket.
    if (records.length === 0 && actor.replayLog === undefined) return;
    const accesses = records.map((record) => {
      const { list, first, count } = listRecordRows(record);
      return { table: tables[record.table]!, list, first, count };
    });
    const steps = planSweep(arena, accesses, plan.workers);
    lock.sweep('write', (advance) => {
      for (const [i, { position, selectRows }] of steps.entries()) {
        advance(position);
        // The first step holds the directories of the caches.
        if (i === 0 && cluster) records.forEach(mark);
        const ranges = tables.map(selectRows);
        for (const record of records) fold(record, ranges[record.table]!, clock);
      }
    });
  };
}
