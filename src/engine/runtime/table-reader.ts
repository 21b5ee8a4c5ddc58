// Copies the rows that a push declares, points its table views at the copies, and measures their lag in clocks. An
// audited run checks this lag against the ledger, a table in which each worker counts its finished clocks.
import { minBy } from '../../base/lists.ts';
import { SystemError } from '../../base/errors.ts';
import type { Reads } from '../program/program.ts';
import type { DeltaLog } from '../parameter-server/delta-log.ts';
import { requiredClock, resolveReadPolicy } from '../parameter-server/freshness.ts';
import type { Advance } from '../parameter-server/lock.ts';
import { checkRows, createSnapshots } from '../parameter-server/read-copies.ts';
import { planSweep } from '../parameter-server/sweep.ts';
import { readPolicy } from '../parameter-server/table.ts';
import type { TablePlan } from '../parameter-server/types.ts';
import { findStalenessViolation, countLag, formatViolation, computeLag } from './auditor.ts';
import type { BoundsChecker } from './bounds.ts';
import { createFoldContext, type ProgramActorContext, type Views } from './context.ts';
import type { Gate } from './freshness-gate.ts';
import { hasPartitions, ledgerTable, readsOnlyReplicas, toGlobalWorker } from './plan.ts';
import { locksPushes } from './record/lock-order.ts';
import type { RowLocator } from './row-locator.ts';
import { firstClock } from '#node/engine/runtime/checkpoint/between-passes';

type TableReader = {
  /** Histogram of reads by lag, in clocks. */
  readonly lags: readonly number[];
  /** Points the views at fresh copies of the rows, and at the log of the push at `clock`. */
  open(clock: number, reads: Reads, log: DeltaLog): void;
};

/** The rows of `table` that a push may read; undefined: all of them. */
function declaredRows(table: TablePlan, reads: Reads) {
  if (table.access !== 'rows') return undefined;
  const rows = reads[table.name];
  if (rows !== undefined) return rows;
  const rule = `table "${table.name}" has access "rows"`;
  throw new SystemError('ERR_PROGRAM', `${rule}, but reads() declares none of it`);
}

/** Returns a function that copies the rows of a push, and returns their addresses by table. */
function createCopier(actor: ProgramActorContext, bounds: BoundsChecker) {
  const isLocked = locksPushes(actor.plan);
  const { arena, plan, lock } = actor;
  const { tables, workers, lockStep } = plan;
  const isOnlyWriter = workers === 1 && plan.cluster === undefined && !plan.scheduled;
  const inPlace = (lockStep || isOnlyWriter) && plan.check !== true;
  const beginSnapshot = createSnapshots(createFoldContext(actor), inPlace, bounds.createAllocator);
  return (reads: Reads): readonly number[] => {
    const read = tables.filter(({ access }) => access === 'rows' || access === 'snapshot');
    const accesses = read.map((table) => {
      const rows = declaredRows(table, reads);
      if (rows) checkRows(actor, table, rows, 'reads');
      return { table, list: rows?.at ?? 0, first: 0, count: rows?.count ?? table.rows };
    });
    const isOneStep = lockStep || read.some(({ layout }) => layout === 'sparse');
    const steps = planSweep(arena, accesses, isOneStep ? 1 : workers);
    const copy = (advance?: Advance) => {
      let snapshots: readonly ReturnType<typeof beginSnapshot>[] | undefined;
      for (const { position, selectRows } of steps) {
        advance?.(position);
        snapshots ??= tables.map((table) => beginSnapshot(table, declaredRows(table, reads)));
        for (const table of read) snapshots[table.id]!.copy?.(selectRows(table));
      }
      return snapshots!.map(({ at }) => at);
    };
    const isEmpty = read.length === 0 && actor.replayLog === undefined;
    return lockStep || isLocked || isEmpty ? copy() : lock.sweep('read', copy);
  };
}

export function createTableReader(
  actor: ProgramActorContext,
  {
    views,
    bounds,
    gate,
    locator,
  }: { views: Views; bounds: BoundsChecker; gate: Gate; locator: RowLocator },
): TableReader {
  const { plan, program } = actor;
  const worker = toGlobalWorker(plan, actor.thread);
  const workers = plan.cluster?.workers ?? plan.workers;
  const copyRows = createCopier(actor, bounds);
  const lags: number[] = [];
  const countRead = (clock: number, seen: number) => {
    const lag = computeLag(clock, seen);
    countLag(lags, lag);
    actor.gauge?.lag(lag);
  };
  const resumedClocks = plan.audit && !plan.scheduled ? firstClock(actor) : 0;
  const auditRead = (clock: number) => {
    const ledger = views.table(ledgerTable);
    // What replicas have of other hosts is checked by row (row-locator.ts).
    const isLocal = readsOnlyReplicas(plan) && !gate.isBarrier(clock);
    const isChecked = (w: number) =>
      hasPartitions(plan, w) && (!isLocal || (w >= 0 && w < plan.workers));
    const seen = Array.from({ length: workers }, (_, w) =>
      isChecked(w - toGlobalWorker(plan, 0)) ? resumedClocks + (ledger.get(w)[0] ?? 0) : clock,
    );
    countRead(clock, Math.min(minBy(seen), isLocal ? gate.visibleClock({}) : clock));
    const policy = resolveReadPolicy(readPolicy(plan.tables, plan.policy), gate.isBarrier(clock));
    const violation = findStalenessViolation(policy, { worker, clock, ledger: seen });
    if (violation) throw new SystemError('ERR_STALENESS', formatViolation(violation));
  };
  // Rows that are sent on request do not travel with the ledger, so the clocks that their owners stated are checked too.
  const auditFetchedRows = (clock: number, reads: Reads) => {
    for (const table of plan.tables) {
      const required = requiredClock(resolveReadPolicy(table.policy, gate.isBarrier(clock)), clock);
      const seen = gate.fetchedClock(table, reads) ?? Infinity;
      if (seen < required)
        throw new SystemError('ERR_STALENESS', formatViolation({ worker, clock, required, seen }));
    }
  };
  // A scheduled push starts after all earlier pushes are folded, so there is no lag to measure.
  const isMeasured = program.schedule === undefined;

  return {
    lags,
    open(clock, reads, log) {
      // In lock-step no worker reads before all have folded.
      if (isMeasured && !plan.audit)
        countRead(clock, plan.lockStep ? clock : gate.visibleClock(reads));
      if (isMeasured && plan.audit && !actor.replayLog?.isReplaying) auditFetchedRows(clock, reads);
      const addresses = copyRows(reads);
      gate.release();
      const bound = plan.tables.map((table, index) => {
        const [at, declared] = [addresses[index] ?? 0, declaredRows(table, reads)];
        const readable = table.access === 'none' ? 0 : (declared?.count ?? table.rows);
        views.all()[index]?.bindTo(at, log, readable, declared?.at);
        return { at, declared };
      });
      locator.open(clock, bound);
      if (isMeasured && plan.audit) auditRead(clock);
    },
  };
}
