// Finds the thread or host that a thread waits for, from the state of all threads of its host and of the other
// hosts.
import type { WaitTarget, WorkerStatus } from '../program/events.ts';
import type { Activity } from '../parameter-server/control.ts';

export const activityStatus: Readonly<Record<Activity, WorkerStatus['activity']>> = {
  idle: 'idle',
  starting: 'idle',
  waitingForClocks: 'wait',
  waitingForWork: 'wait',
  pushing: 'push',
  folding: 'fold',
  scheduling: 'schedule',
};

export type ThreadState = {
  readonly clock: number;
  /** In lock-step runs: number of finished pushes. It exceeds `clock` until the last push is folded. */
  readonly finishedPushes: number;
  readonly activity: WorkerStatus['activity'];
};

export type HostState = {
  readonly workers: readonly ThreadState[];
  /** Set only in a scheduled run, on the scheduler's host. */
  readonly scheduler: ThreadState | undefined;
  readonly scheduled: boolean;
  /** The host that this one waits for, if it waits for one, and its clock. */
  readonly host: { readonly rank: number; readonly clock: number } | undefined;
};

const isBusy = ({ activity }: ThreadState) => activity !== 'wait' && activity !== 'idle';

/** Number of clocks that a worker has finished. A push that is done but not yet folded counts as half a clock. */
const measureProgress = ({ clock, finishedPushes }: ThreadState) =>
  clock + (finishedPushes > clock ? 0.5 : 0);

function findSlowest(workers: readonly ThreadState[], except: number): number | undefined {
  let slowestWorker: number | undefined;
  workers.forEach((state, worker) => {
    if (worker === except) return;
    const minProgress =
      slowestWorker === undefined ? Infinity : measureProgress(workers[slowestWorker]!);
    if (measureProgress(state) < minProgress) slowestWorker = worker;
  });
  return slowestWorker;
}

/** In a scheduled run, a wait is attributed to the scheduler if it is busy, else to a busy worker, else to a host. */
function findScheduledTarget(
  { workers, scheduler, host }: HostState,
  self: number,
): WaitTarget | undefined {
  if (scheduler !== undefined && isBusy(scheduler)) return { scheduler: true };
  const worker = workers.findIndex((state, other) => other !== self && isBusy(state));
  if (worker >= 0) return { worker };
  return host && { rank: host.rank };
}

/** The thread or host that thread `self` waits for. If `self` is not a worker's number, it means the scheduler. */
export function findWaitTarget(hostState: HostState, self: number): WaitTarget | undefined {
  if (hostState.scheduled) return findScheduledTarget(hostState, self);
  const { workers, host } = hostState;
  const selfState = workers[self];
  const worker = findSlowest(workers, self);
  if (selfState === undefined) return undefined;
  const behind =
    worker !== undefined && measureProgress(workers[worker]!) < measureProgress(selfState);
  if (behind && (host === undefined || workers[worker]!.clock <= host.clock)) return { worker };
  if (host !== undefined) return { rank: host.rank };
  const busy = workers.findIndex((state, other) => other !== self && isBusy(state));
  return busy >= 0 ? { worker: busy } : undefined;
}
