// The scheduler's loop: schedule → send → collect → fold → pull, one clock after the other. On several hosts it
// runs on rank 0, and reaches all workers through the mailbox; or each host has a copy (scheduled/replicated.ts).
//
//   pipeline 0    schedule 0 · pull 0 · schedule 1 · pull 1 …
//   pipeline 2    schedule 0 · schedule 1 · schedule 2 · pull 0 · schedule 3 · pull 1 …
//
// With a pipeline pushes run while the scheduler folds: folds then take the writer's side of the
// lock, and pushes read copies.
import { openPausing } from './pausing.ts';
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import type { ProgramActorContext } from './context.ts';
import { addIdleTimes, noIdleTime, splitClock, type IdleTime } from './idle-time.ts';
import { runLoop, type Loop, type Step } from './loop.ts';
import { createScheduleContext } from './scheduled/context.ts';
import {
  createClusterWorkerChannels,
  createLocalWorkerChannels,
  type PushResult,
  type WorkerChannels,
} from './scheduled/mailboxes.ts';
import { replicateScheduler } from '#node/engine/runtime/scheduled/replicated';

export type SchedulerSummary = {
  readonly clocks: number;
  readonly stopped: boolean;
  /** Audited runs: number of concurrent pairs that were checked against the program's conflict rule. */
  readonly auditedPairs: number | undefined;
  /** On several hosts. */
  readonly idleTime: IdleTime;
};

/** After this many consecutive clocks without work, the program is taken to loop forever. */
const idleMax = 100_000;

const wait = (isReady: () => boolean): Step => ({
  kind: 'wait',
  activity: 'waitingForWork',
  isReady,
});

/** Checks that `schedule` returned a list with at most one work item per worker. */
function checkWorks(works: readonly unknown[], workers: number): void {
  if (!Number.isInteger(works.length)) {
    const rule =
      'schedule must return an array with one work item per worker, or undefined to finish';
    throw new SystemError('ERR_PROGRAM', `${rule}, got ${typeof works}`);
  }
  if (works.length > workers) {
    const rule = `schedule must return one work item per worker, at most ${workers}`;
    throw new SystemError('ERR_PROGRAM', `${rule}, got ${works.length}`);
  }
}

/** Counts consecutive clocks without work. @throws ERR_PROGRAM if there are too many */
function countIdleClocks(before: number, works: readonly unknown[]): number {
  if (works.length > 0) return 0;
  if (before < idleMax) return before + 1;
  const rule = `schedule has assigned no work for ${idleMax} clocks`;
  throw new SystemError('ERR_PROGRAM', `${rule}\nto end the run, return undefined`);
}

/** Accounts for the time between the ends of consecutive clocks. */
function createIdleAccount({ arena, plan, nowMs }: ProgramActorContext) {
  let [total, lastMs, waitsSinceMs] = [noIdleTime, nowMs(), 0];
  const workers = plan.cluster?.workers;
  const { addOverheadMs } = openPausing(arena, plan.workers);
  return {
    total: () => total,
    beginWait: () => void (waitsSinceMs = workers === undefined ? 0 : nowMs()),
    endClock(reports: readonly PushResult[]): void {
      if (workers === undefined) return;
      const times = { workers, clockMs: nowMs() - lastMs, schedulerMs: waitsSinceMs - lastMs };
      const pushesMs = reports.map(({ pushMs }) => pushMs);
      const idle = splitClock(pushesMs, times);
      addOverheadMs(idle.communicationMs);
      total = addIdleTimes(total, idle);
      lastMs += times.clockMs;
    },
  };
}

/** The scheduler's loop, as a generator (loop.ts). */
export function createSchedulerLoop(actor: ProgramActorContext): Loop<SchedulerSummary> {
  const { cluster } = actor.plan;
  if (!cluster) return createLoop(actor, createLocalWorkerChannels(actor));
  if (!cluster.replicatesSchedule) return createLoop(actor, createClusterWorkerChannels(actor));
  const { context, replica } = replicateScheduler(actor);
  return createLoop(context, createClusterWorkerChannels(actor, replica));
}

function createLoop(actor: ProgramActorContext, workers: WorkerChannels): Loop<SchedulerSummary> {
  const { control, thread, plan } = actor;
  /** The clock that is being scheduled or pulled. */
  let clock = 0;
  let pulled = 0;
  /** Number of work items in flight for each clock, starting at clock `pulled`. */
  const inFlight: number[] = [];
  let idleClocks = 0;
  const program = createScheduleContext(actor, {
    now: () => clock,
    next: () => pulled + inFlight.length,
    oldest: () => pulled,
    jumpTo(later) {
      assert(inFlight.length === 0, 'a run goes on between two passes');
      // On other hosts, the steps before the first pass may take more clocks than the saved run had reached.
      pulled = clock = Math.max(clock, later);
    },
  });
  const account = createIdleAccount(actor);
  const { isPaused } = openPausing(actor.arena, plan.workers);
  /** Schedules and sends the next clock's work. Returns false if there is none. */
  const schedule = (): boolean => {
    clock = pulled + inFlight.length;
    const works = program.schedule();
    program.foldLocal();
    if (works === undefined || (plan.pauseBytesMax !== undefined && isPaused())) return false;
    checkWorks(works, program.workers);
    idleClocks = countIdleClocks(idleClocks, works);
    workers.send(works, clock, program.shared());
    inFlight.push(works.length);
    return true;
  };
  function* pullOldest(count: number): Generator<Step, void> {
    let reports: readonly PushResult[] | undefined;
    account.beginWait();
    yield wait(() => (reports = workers.collect(count, pulled)) !== undefined);
    account.endClock(reports ?? []);
    control.setActivity(thread, 'scheduling');
    clock = pulled;
    program.pull(reports ?? []);
    program.foldLocal();
    inFlight.shift();
    pulled += 1;
    control.noteClock(thread, pulled);
  }
  function* run(): Generator<Step, void> {
    for (;;) {
      if (control.isHeld()) yield wait(() => !control.isHeld());
      control.setActivity(thread, 'scheduling');
      const didSchedule = schedule();
      const [oldest] = inFlight;
      if (oldest === undefined) break;
      // `schedule` may have no work before the next pull, so the run ends only when nothing is in flight.
      if (didSchedule && inFlight.length <= plan.pipeline) continue;
      yield* pullOldest(oldest);
    }
    workers.end(pulled, program.shared());
    yield wait(() => workers.isFlushed());
  }
  return {
    steps: run(),
    summary: (stopped) => ({
      clocks: pulled,
      stopped,
      auditedPairs: program.auditedPairs(),
      idleTime: account.total(),
    }),
  };
}

/** Runs a scheduled program to its end, or until it is stopped. Blocks its thread. */
export function runScheduler(actor: ProgramActorContext): SchedulerSummary {
  return runLoop(actor, createSchedulerLoop(actor));
}
