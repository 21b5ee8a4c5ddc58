// Names the thread or host that an actor waits for, from the host's shared control words.
import type { Awaited } from '../../program/events.ts';
import type { Control } from '../../parameter-server/control.ts';
import type { RunPlan } from '../plan.ts';
import { awaitedBy, doings, type ThreadState } from '../waiting.ts';

/** Placeholder while no particular thread or host can be named. */
export const others = 'others';

function textOf(awaited: Awaited | undefined): string {
  if (awaited === undefined) return others;
  if ('scheduler' in awaited) return 'the scheduler';
  return 'rank' in awaited ? `rank ${awaited.rank}` : `worker ${awaited.worker}`;
}

/** `own`: the thread number of the waiting actor. The scheduler is numbered after the workers. */
export function whomFor(control: Control, plan: RunPlan, own: number): string {
  const { cluster, scheduled, workers: count, scheduler: seat } = plan;
  const stateOf = (thread: number): ThreadState => ({
    clock: control.clock(thread),
    pushed: thread < count ? control.pushed(thread) : 0,
    doing: doings[control.activityOf(thread).now],
  });
  const workers = Array.from({ length: count }, (_, worker) => stateOf(worker));
  const schedules = scheduled && (cluster?.rank ?? 0) === 0 && own !== seat;
  const scheduler = schedules ? stateOf(seat) : undefined;
  const around = { workers, scheduler, scheduled, host: control.awaitedHost() };
  const awaited = awaitedBy(around, own);
  if (awaited !== undefined || !scheduled) return textOf(awaited);
  // No thread computes yet: the scheduler is about to hand out work, or a worker to take it.
  if (scheduler !== undefined) return textOf({ scheduler: true });
  return textOf(own === seat && count === 1 ? { worker: 0 } : undefined);
}
