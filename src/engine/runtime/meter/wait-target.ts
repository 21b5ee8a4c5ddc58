// Names the thread or host that an actor waits for, from the host's shared control words.
import type { WaitTarget } from '../../program/events.ts';
import type { Control } from '../../parameter-server/control.ts';
import type { RunPlan } from '../plan.ts';
import { findWaitTarget, activityStatus, type ThreadState } from '../waiting.ts';

/** Placeholder while no particular thread or host can be named. */
export const unknownTarget = 'others';

function formatTarget(awaited: WaitTarget | undefined): string {
  if (awaited === undefined) return unknownTarget;
  if ('scheduler' in awaited) return 'the scheduler';
  return 'rank' in awaited ? `rank ${awaited.rank}` : `worker ${awaited.worker}`;
}

/** `self`: the thread number of the waiting actor. The scheduler is numbered after the workers. */
export function describeWaitTarget(control: Control, plan: RunPlan, self: number): string {
  const { cluster, scheduled, workers: count, scheduler: schedulerThread } = plan;
  const readState = (thread: number): ThreadState => ({
    clock: control.clock(thread),
    finishedPushes: thread < count ? control.pushed(thread) : 0,
    activity: activityStatus[control.activityOf(thread).now],
  });
  const workers = Array.from({ length: count }, (_, worker) => readState(worker));
  const schedules = scheduled && (cluster?.rank ?? 0) === 0 && self !== schedulerThread;
  const scheduler = schedules ? readState(schedulerThread) : undefined;
  const hostState = { workers, scheduler, scheduled, host: control.awaitedHost() };
  const awaited = findWaitTarget(hostState, self);
  if (awaited !== undefined || !scheduled) return formatTarget(awaited);
  // No thread computes yet: the scheduler is about to hand out work, or a worker to take it.
  if (scheduler !== undefined) return formatTarget({ scheduler: true });
  return formatTarget(self === schedulerThread && count === 1 ? { worker: 0 } : undefined);
}
