// The scheduler's access to tables, which it reads and writes in place. It folds both its own deltas and the workers'
// deltas: no other thread folds.
import { openDeltaLog } from '../../parameter-server/delta-log.ts';
import { fold, wholeTable } from '../../parameter-server/fold.ts';
import type { Bounds } from '../bounds.ts';
import { foldPlaceOf, makeViews, type Stage } from '../context.ts';
import { logAt } from '../plan.ts';
import type { OpenSharing } from '../sharing.ts';

export function openChanges(
  stage: Stage,
  { bounds, sharing }: { readonly bounds: Bounds; readonly sharing: OpenSharing },
) {
  const { arena, plan, lock } = stage;
  const { logs, tables, pipeline } = plan;
  const views = makeViews(stage);
  const place = foldPlaceOf(stage);
  const own = openDeltaLog(arena, arena.allocate(logs.bytes), logs.bytes);
  own.clear();
  const written = bounds.guard(own);
  tables.forEach((table, index) => views.all()[index]?.point(table.at, written, table.rows));
  /** With a pipeline, workers copy rows while the scheduler folds, so folding needs the lock. */
  const exclusively = (act: () => void): void => (pipeline === 0 ? act() : lock.write(act));
  return {
    views,
    /** Folds the changes of `schedule` or `pull`. */
    foldOwn(clock: number): void {
      exclusively(() => fold(place, tables, own, { share: wholeTable, clock }));
      sharing.shareFolded(own);
      own.clear();
    },
    /** Folds the deltas of workers 0 … workers − 1, in that order. */
    foldWorkers(workers: number, clock: number): void {
      exclusively(() => {
        for (let worker = 0; worker < workers; worker++) {
          const log = openDeltaLog(arena, logAt(plan, worker, clock), logs.bytes);
          fold(place, tables, log, { share: wholeTable, clock });
          sharing.shareFolded(log);
        }
      });
    },
  };
}
