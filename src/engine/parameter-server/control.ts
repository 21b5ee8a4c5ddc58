// Operations on the shared control words of a host: clocks, counters and activities. waits.ts has the waits on them.
import { limits } from '../../base/limits.ts';
import { upTo } from '../../base/lists.ts';
import type { Arena } from '../memory/arena.ts';
import { actorsMax, controlIndex, controlLine, lockCells } from '../memory/layout.ts';
import {
  callCell,
  createWaits,
  listeningCell,
  locateFutex,
  stopCell,
  Stopped,
  type Waits,
} from './waits.ts';

export { Stopped };

/** Present activity of an actor, for the watchdog and for messages. */
export const activity = {
  idle: 0,
  waitingForClocks: 1,
  pushing: 2,
  folding: 3,
  waitingForWork: 4,
  scheduling: 5,
  starting: 6,
} as const;
export type Activity = keyof typeof activity;
const activities = Object.keys(activity) as Activity[];

/** Index of a control word of actor or table `id`. Each has its own cache line; id 0 has line `line`. */
const wordIndex = (line: number, id: number, cell = 0) => controlIndex(line + id, cell);

const reportedCell = controlIndex(controlLine.calls, 2);
const dueCell = controlIndex(controlLine.calls, 3);
const [endingCell, lastClockCell, endedCell, stateCell] = [0, 1, 2, 3].map((cell) =>
  controlIndex(controlLine.ending, cell),
) as [number, number, number, number];

const holdCell = controlIndex(controlLine.ending, 5);
const endAllowedCell = controlIndex(controlLine.ending, 6);
const [notHeld, holdAsked, held] = [0, 1, 2];

const [arrivalsCell, generationCell, unreportedCell] = [0, 1, 2].map((cell) =>
  controlIndex(controlLine.arrivals, cell),
) as [number, number, number];

/** The clocks, the stop word, and the other words that are 0 at the start of a run. */
function listRunCells(): readonly number[] {
  const { clocks, pushed, state, granted, tableClocks } = controlLine;
  const { shardClock, initialized, lock, bounds, awaited, met } = controlLine;
  const listActorCells = (actor: number) => [
    ...[clocks, pushed, state, granted].flatMap((line) => [
      wordIndex(line, actor),
      wordIndex(line, actor, 1),
    ]),
    locateFutex(actor),
    ...Object.values(lockCells).map((cell) => wordIndex(granted, actor, cell)),
  ];
  return [
    upTo(actorsMax).flatMap(listActorCells),
    upTo(limits.tablesMax).map((table) => wordIndex(tableClocks, table)),
    [shardClock, initialized, lock, bounds, awaited, met].map((line) => controlIndex(line)),
    [controlIndex(met, 1), ...[1, 2, 3].map((cell) => controlIndex(shardClock, cell))],
    [stopCell, endingCell, lastClockCell, endedCell, endAllowedCell],
    [listeningCell, reportedCell, dueCell, arrivalsCell, unreportedCell],
  ].flat();
}

let runCells: readonly number[] | undefined;

/** Only between runs. */
function reset(i32: Int32Array): void {
  (runCells ??= listRunCells()).forEach((cell) => Atomics.store(i32, cell, 0));
}

/** Control words for ending a run before its last clock. */
function createEndControl(i32: Int32Array, wake: () => void) {
  return {
    /** Notes that a user's schedule has passes, between which it can end. */
    allowEnd: () => void Atomics.store(i32, endAllowedCell, 1),
    isEndAllowed: () => Atomics.load(i32, endAllowedCell) === 1,
    /** Asks the run to end after its pass; `code` identifies the source, see earlyEndCodes. */
    askEnd(code: number): void {
      Atomics.compareExchange(i32, endingCell, 0, code);
      wake();
    },
    /** Source of the request to end early; 0: none. */
    endAsked: () => Atomics.load(i32, endingCell),
    /** The clock after which a data-parallel run ends early; 0: it has not been decided. */
    lastClock: () => Atomics.load(i32, lastClockCell),
    setLastClock(clock: number): void {
      Atomics.store(i32, lastClockCell, clock);
      wake();
    },
    /** Notes that the program ends earlier than planned. */
    endEarly: () => void Atomics.store(i32, endedCell, 1),
    endedEarly: () => Atomics.load(i32, endedCell) === 1,
    /** Requests a snapshot of the run's state, even if none is due yet. */
    askState: () => void Atomics.store(i32, stateCell, 1),
    stateAsked: () => Atomics.load(i32, stateCell) === 1,
    stateTaken: () => void Atomics.store(i32, stateCell, 0),
    /** Asks runs to wait after each snapshot, or withdraws the request. A run that is waiting continues. */
    askHold(holds: boolean): void {
      Atomics.store(i32, holdCell, holds ? holdAsked : notHeld);
      wake();
    },
    /** Called with a snapshot. Returns true if the run must now wait while `isHeld`. */
    beginHold: () => Atomics.compareExchange(i32, holdCell, holdAsked, held) !== notHeld,
    isHeld: () => Atomics.load(i32, holdCell) === held,
  };
}

/** Wake-up calls to the mailbox. They are kept rare: waking its event loop takes longer than a short clock. */
function createMailboxCalls(i32: Int32Array, callMailbox: () => void) {
  const { clocks } = controlLine;
  return {
    /** A futex counter that is incremented at every wake-up call. */
    calls: { cell: callCell, now: () => Atomics.load(i32, callCell) },
    /** The mailbox answers calls from now on. */
    attend: () => void Atomics.store(i32, listeningCell, 1),
    /**
     * `reported`: the last clock sent to other hosts. A worker wakes the mailbox once it has reached clock `due`, and also
     * before it waits.
     */
    setDue(reported: number, due: number): void {
      Atomics.store(i32, reportedCell, reported);
      Atomics.store(i32, dueCell, due);
    },
    /**
     * Called before `worker` waits for the clocks of others. If other hosts have not been told its clock yet, this
     * wakes the mailbox to tell them: they may be waiting for it.
     */
    callForWait(worker: number): void {
      if (Atomics.load(i32, wordIndex(clocks, worker)) > Atomics.load(i32, reportedCell))
        callMailbox();
    },
  };
}

/** Clocks and pushes of the actors of this host. */
function createClocks(i32: Int32Array, workers: number, { wake, wakeWorkers, callMailbox }: Waits) {
  const { clocks, pushed, met } = controlLine;
  const minOverWorkers = (line: number, count = workers): number => {
    let min = Infinity;
    for (let worker = 0; worker < count; worker++) {
      min = Math.min(min, Atomics.load(i32, wordIndex(line, worker)));
    }
    return min;
  };
  // Every line that is read has to come from another core. The next worker is as likely to be behind as any.
  const haveReached = (line: number, count: number, self: number): boolean => {
    for (let i = 1; i <= workers; i++)
      if (Atomics.load(i32, wordIndex(line, (self + i) % workers)) < count) return false;
    return true;
  };
  return {
    /** The minimum clock of all workers, or of the first `count`. */
    minClock: (count?: number) => minOverWorkers(clocks, count),
    minPushed: () => minOverWorkers(pushed),
    /** Sum of the clocks that this host's workers have finished: it grows whenever a worker has folded deltas. */
    foldedClocks(): number {
      let sum = 0;
      for (let worker = 0; worker < workers; worker++)
        sum += Atomics.load(i32, wordIndex(clocks, worker));
      return sum;
    },
    clock: (actor: number) => Atomics.load(i32, wordIndex(clocks, actor)),
    setClock(actor: number, clock: number): void {
      Atomics.store(i32, wordIndex(clocks, actor), clock);
      // Gates wait for the slowest worker only.
      if (haveReached(clocks, clock, actor)) wakeWorkers();
      if (clock >= Atomics.load(i32, dueCell)) callMailbox();
    },
    /** Like `setClock`, but wakes no thread: other threads wait for the next step, not for the clock. */
    noteClock: (actor: number, clock: number) =>
      void Atomics.store(i32, wordIndex(clocks, actor), clock),
    pushed: (worker: number) => Atomics.load(i32, wordIndex(pushed, worker)),
    setPushed(worker: number, pushes: number): void {
      Atomics.store(i32, wordIndex(pushed, worker), pushes);
      if (haveReached(pushed, pushes, worker)) wake();
    },
    /** Publishes that `worker` has written deltas in `clock`. Call it before marking the push as done. */
    setLogged: (worker: number, clock: number) =>
      void Atomics.store(i32, wordIndex(pushed, worker, 1), clock + 1),
    /** True if no worker wrote deltas in `clock`. All workers must have pushed it. */
    isBlank(clock: number): boolean {
      for (let worker = 0; worker < workers; worker++) {
        if (Atomics.load(i32, wordIndex(pushed, worker, 1)) === clock + 1) return false;
      }
      return true;
    },
    /** The clock of the last barrier between passes: see openPassKeeping. */
    met: () => Atomics.load(i32, controlIndex(met)),
    setMet(clock: number): void {
      Atomics.store(i32, controlIndex(met), clock);
      wake();
    },
    /** Number of the last file request that the supervisor has completed: see Filing. */
    filed: () => Atomics.load(i32, controlIndex(met, 1)),
    setFiled(id: number): void {
      Atomics.store(i32, controlIndex(met, 1), id);
      wake();
    },
  };
}

/** Counters that tell a worker whether it is the last to arrive, and so must wake those that wait. */
function createArrivals(i32: Int32Array, workers: number, { wakeWorkers }: Waits) {
  return {
    /** Announces that a worker has finished a stage of its clock. Returns a test for whether all workers have. */
    reachStageBarrier(): () => boolean {
      const generation = Atomics.load(i32, generationCell);
      if (Atomics.add(i32, arrivalsCell, 1) === workers - 1) {
        Atomics.store(i32, arrivalsCell, 0);
        Atomics.add(i32, generationCell, 1);
        wakeWorkers();
      }
      return () => Atomics.load(i32, generationCell) !== generation;
    },
    /** Call it before workers of this host get `count` more work items. */
    expectReports: (count: number) => void Atomics.add(i32, unreportedCell, count),
    /** Counts a report that has been sent. Returns true if no other is due. */
    countReport: () => Atomics.sub(i32, unreportedCell, 1) === 1,
  };
}

/** Clocks of other hosts. Setters wake no thread: call `wake` after the last one. */
function createRemoteClocks(i32: Int32Array) {
  const { shardClock, tableClocks, awaited } = controlLine;
  return {
    /** How many clocks of the other hosts are included in this host's own rows. */
    shardClock: () => Atomics.load(i32, controlIndex(shardClock)),
    setShardClock: (clock: number) => void Atomics.store(i32, controlIndex(shardClock), clock),
    /** How many rounds of the replicated tables this host has applied. */
    replicaClock: () => Atomics.load(i32, controlIndex(shardClock, 1)),
    setReplicaClock: (clock: number) => void Atomics.store(i32, controlIndex(shardClock, 1), clock),
    /** The latest barrier. No worker passes it until its round has been applied, so one cell is enough. */
    barrierClock: () => Atomics.load(i32, controlIndex(shardClock, 2)),
    setBarrierClock: (clock: number) => void Atomics.store(i32, controlIndex(shardClock, 2), clock),
    /** True if the run has begun with rounds. Values then arrive unasked until its end, whatever its policy. */
    hasRounds: () => Atomics.load(i32, controlIndex(shardClock, 3)) === 1,
    setHasRounds: () => void Atomics.store(i32, controlIndex(shardClock, 3), 1),
    /** How many clocks of the other hosts are included in the cached rows of `table`. */
    tableClock: (table: number) => Atomics.load(i32, wordIndex(tableClocks, table)),
    setTableClock: (table: number, clock: number) =>
      void Atomics.store(i32, wordIndex(tableClocks, table), clock),
    /** The host that this one waits for, and the clock of that host. Set by the mailbox of a profiled run. */
    awaitedHost(): { readonly rank: number; readonly clock: number } | undefined {
      const rank = Atomics.load(i32, controlIndex(awaited)) - 1;
      const clock = Atomics.load(i32, controlIndex(awaited, 1));
      return rank < 0 ? undefined : { rank, clock };
    },
    setAwaitedHost(rank: number | undefined, clock: number): void {
      Atomics.store(i32, controlIndex(awaited, 1), clock);
      Atomics.store(i32, controlIndex(awaited), (rank ?? -1) + 1);
    },
  };
}

/** Workers' requests for rows of other hosts. */
function createRequestCounters(i32: Int32Array) {
  const { granted } = controlLine;
  return {
    /** Number of a worker's row requests that have been answered, in any order. */
    granted: (worker: number) => Atomics.load(i32, wordIndex(granted, worker)),
    grant: (worker: number) => void Atomics.add(i32, wordIndex(granted, worker), 1),
  };
}

/** The barrier after the workers have given the tables their initial values. */
function createInitialization(i32: Int32Array, workers: number, { wake }: Waits) {
  const cell = controlIndex(controlLine.initialized);
  return {
    markInitialized(): void {
      if (Atomics.add(i32, cell, 1) === workers - 1) wake();
    },
    isInitialized: () => Atomics.load(i32, cell) === workers,
  };
}

/** Activity and progress of each actor. */
function createActivities(i32: Int32Array, stopped: () => boolean) {
  const { state } = controlLine;
  return {
    /** Publishes the activity of `thread`; each change counts as progress. */
    setActivity(thread: number, now: Activity): void {
      Atomics.store(i32, wordIndex(state, thread), activity[now]);
      Atomics.add(i32, wordIndex(state, thread, 1), 1);
    },
    /** Signals progress within a long activity. @throws Stopped when the run is stopped. */
    poll(thread: number): void {
      Atomics.add(i32, wordIndex(state, thread, 1), 1);
      if (stopped()) throw new Stopped();
    },
    /** Number of the calls of `thread` that the supervisor has answered. */
    countAnswers: (thread: number) => Atomics.load(i32, wordIndex(state, thread, 3)),
    addAnswer: (thread: number) => void Atomics.add(i32, wordIndex(state, thread, 3), 1),
    /** The activity of `thread`, and a count that grows whenever it makes progress. */
    activityOf(thread: number): { readonly now: Activity; readonly steps: number } {
      const code = Atomics.load(i32, wordIndex(state, thread));
      return {
        now: activities[code] ?? 'idle',
        steps: Atomics.load(i32, wordIndex(state, thread, 1)),
      };
    },
  };
}

export type Control = ReturnType<typeof openControl>;

/** `helpers`: see `createWaits`. */
export function openControl(arena: Arena, workers: number, helpers = 1) {
  const { i32 } = arena;
  const waits = createWaits(arena, workers, helpers);
  return {
    workers,
    reset: () => reset(i32),
    ...waits,
    ...createEndControl(i32, waits.wake),
    ...createMailboxCalls(i32, waits.callMailbox),
    ...createClocks(i32, workers, waits),
    ...createArrivals(i32, workers, waits),
    ...createInitialization(i32, workers, waits),
    ...createRemoteClocks(i32),
    ...createRequestCounters(i32),
    ...createActivities(i32, waits.stopped),
  };
}
