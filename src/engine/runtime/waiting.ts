// Finds the thread or host that a thread waits for, from the state of all threads of its host and of the other
// hosts.
import type { Awaited, WorkerStatus } from '../program/events.ts';
import type { Activity } from '../parameter-server/control.ts';

export const doings: Readonly<Record<Activity, WorkerStatus['doing']>> = {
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
  readonly pushed: number;
  readonly doing: WorkerStatus['doing'];
};

export type Surroundings = {
  readonly workers: readonly ThreadState[];
  /** Set only in a scheduled run, on the scheduler's host. */
  readonly scheduler: ThreadState | undefined;
  readonly scheduled: boolean;
  /** The host that this one waits for, if it waits for one, and its clock. */
  readonly host: { readonly rank: number; readonly clock: number } | undefined;
};

const isBusy = ({ doing }: ThreadState) => doing !== 'wait' && doing !== 'idle';

/** Number of clocks that a worker has finished. A push that is done but not yet folded counts as half a clock. */
const progressOf = ({ clock, pushed }: ThreadState) => clock + (pushed > clock ? 0.5 : 0);

function slowest(workers: readonly ThreadState[], but: number): number | undefined {
  let found: number | undefined;
  workers.forEach((state, worker) => {
    if (worker === but) return;
    const least = found === undefined ? Infinity : progressOf(workers[found]!);
    if (progressOf(state) < least) found = worker;
  });
  return found;
}

/** In a scheduled run, a wait is attributed to the scheduler if it is busy, else to a busy worker, else to a host. */
function inSchedule({ workers, scheduler, host }: Surroundings, own: number): Awaited | undefined {
  if (scheduler !== undefined && isBusy(scheduler)) return { scheduler: true };
  const worker = workers.findIndex((state, other) => other !== own && isBusy(state));
  if (worker >= 0) return { worker };
  return host && { rank: host.rank };
}

/** The thread or host that thread `own` waits for. If `own` is not a worker's number, it means the scheduler. */
export function awaitedBy(around: Surroundings, own: number): Awaited | undefined {
  if (around.scheduled) return inSchedule(around, own);
  const { workers, host } = around;
  const me = workers[own];
  const worker = slowest(workers, own);
  if (me === undefined) return undefined;
  const behind = worker !== undefined && progressOf(workers[worker]!) < progressOf(me);
  if (behind && (host === undefined || workers[worker]!.clock <= host.clock)) return { worker };
  if (host !== undefined) return { rank: host.rank };
  const busy = workers.findIndex((state, other) => other !== own && isBusy(state));
  return busy >= 0 ? { worker: busy } : undefined;
}
