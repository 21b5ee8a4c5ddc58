// The scheduler's access to tables, which it reads and writes in place. It folds both its own deltas and the workers'
// deltas: no other thread folds.
import { allocateLogs, isLogEmpty, openDeltaLog } from '../../parameter-server/delta-log.ts';
import { foldLog, wholeTable } from '../../parameter-server/fold.ts';
import type { BoundsChecker } from '../bounds.ts';
import { createFoldContext, createViews, type ProgramActorContext } from '../context.ts';
import { logAddress } from '../plan.ts';
import type { SharingBuffer } from '../sharing.ts';

export function createSchedulerTables(
  actor: ProgramActorContext,
  { bounds, sharing }: { readonly bounds: BoundsChecker; readonly sharing: SharingBuffer },
) {
  const { arena, plan, lock } = actor;
  const { logs, tables, pipeline } = plan;
  const views = createViews(actor);
  const foldContext = createFoldContext(actor);
  const schedulerLog = openDeltaLog(arena, allocateLogs(arena, logs.bytes), logs.bytes);
  schedulerLog.clear();
  const guardedLog = bounds.guard(schedulerLog);
  tables.forEach((table, index) => views.all()[index]?.bindTo(table.at, guardedLog, table.rows));
  /** With a pipeline, workers copy rows while the scheduler folds, so folding needs the lock. */
  const exclusively = (action: () => void): void =>
    pipeline === 0 ? action() : lock.write(action);
  return {
    views,
    /** Folds the changes of `schedule` or `pull`. */
    foldLocal(clock: number): void {
      if (schedulerLog.isEmpty()) return;
      exclusively(() => foldLog(foldContext, tables, schedulerLog, { share: wholeTable, clock }));
      sharing.shareFolded(schedulerLog);
      schedulerLog.clear();
    },
    /** Folds the deltas of workers 0 … workers − 1, in that order. */
    foldWorkers(workers: number, clock: number): void {
      exclusively(() => {
        for (let worker = 0; worker < workers; worker++) {
          const at = logAddress(plan, worker, clock);
          if (isLogEmpty(arena.i32, at)) continue;
          const log = openDeltaLog(arena, at, logs.bytes);
          foldLog(foldContext, tables, log, { share: wholeTable, clock });
          sharing.shareFolded(log);
          // A remote worker sends nothing for a push without deltas.
          log.clear();
        }
      });
    },
  };
}
