// Copies the rows that a push declares, points its table views at the copies, and measures their lag in clocks. An
// audited run checks this lag against the ledger, a table in which each worker counts its finished clocks.
import { SystemError } from '../../base/errors.ts';
import type { Reads } from '../program/program.ts';
import type { DeltaLog } from '../parameter-server/delta-log.ts';
import { resolveReadPolicy } from '../parameter-server/freshness.ts';
import { createReadCopies } from '../parameter-server/read-copies.ts';
import { readPolicy } from '../parameter-server/table.ts';
import type { TablePlan } from '../parameter-server/types.ts';
import { findStalenessViolation, countLag, formatViolation, computeLag } from './auditor.ts';
import type { BoundsChecker } from './bounds.ts';
import type { ProgramActorContext, Views } from './context.ts';
import type { Gate } from './freshness-gate.ts';
import { ledgerTable, toGlobalWorker } from './plan.ts';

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

export function createTableReader(
  actor: ProgramActorContext,
  { views, bounds, gate }: { views: Views; bounds: BoundsChecker; gate: Gate },
): TableReader {
  const { arena, kernels, plan, lock, program } = actor;
  const worker = toGlobalWorker(plan, actor.thread);
  const workers = plan.cluster?.workers ?? plan.workers;
  const inPlace = plan.lockStep && plan.check !== true;
  const copies = createReadCopies(arena, kernels, inPlace, bounds.createAllocator);
  const lags: number[] = [];
  const countRead = (clock: number, seen: number) => {
    const lag = computeLag(clock, seen);
    countLag(lags, lag);
    actor.gauge?.lag(lag);
  };
  const auditRead = (clock: number) => {
    const ledger = views.table(ledgerTable);
    const seen = Array.from({ length: workers }, (_, w) => ledger.get(w)[0] ?? 0);
    countRead(clock, Math.min(...seen));
    const policy = resolveReadPolicy(readPolicy(plan.tables, plan.policy), gate.isBarrier(clock));
    const violation = findStalenessViolation(policy, { worker, clock, ledger: seen });
    if (violation) throw new SystemError('ERR_STALENESS', formatViolation(violation));
  };
  // A scheduled push starts after all earlier pushes are folded, so there is no lag to measure.
  const isMeasured = program.schedule === undefined;

  return {
    lags,
    open(clock, reads, log) {
      const take = () => {
        // In lock-step no worker reads before all have folded.
        if (isMeasured && !plan.audit)
          countRead(clock, plan.lockStep ? clock : gate.visibleClock(reads));
        return plan.tables.map((table) => copies.take(table, declaredRows(table, reads)));
      };
      const addresses = plan.lockStep ? take() : lock.read(take);
      gate.release();
      plan.tables.forEach((table, index) => {
        const rows = declaredRows(table, reads);
        const readable = table.access === 'none' ? 0 : (rows?.count ?? table.rows);
        views.all()[index]?.bindTo(addresses[index] ?? 0, log, readable, rows?.at);
      });
      if (isMeasured && plan.audit) auditRead(clock);
    },
  };
}
