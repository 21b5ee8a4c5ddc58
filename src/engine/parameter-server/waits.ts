// Blocking waits of a host's threads, and the stop flag that ends them. Each thread parks on a futex of its own, so a
// wake-up reaches only the threads that it concerns, and costs a system call only if the thread sleeps.
//
//   running ── condition is false ──▶ parked ── wake ──▶ notified ── checks its condition again ──▶ running
//
// Many threads are woken as a tree. The waker splits them into groups, and wakes one sleeper of each, which wakes the rest.
import { usableCores } from '../../base/cores.ts';
import { limits } from '../../base/limits.ts';
import type { Arena } from '../memory/arena.ts';
import { controlIndex, controlLine } from '../memory/layout.ts';

/** Thrown through an actor's loop when the run was stopped; never reaches a user. */
export class Stopped extends Error {}

/** Reasons why a run ends early. */
const stopReason = { none: 0, asked: 1, failed: 2 } as const;
/** A futex above `notified` also asks its thread to wake those after it, up to the thread `value − notified`. */
const [running, parked, notified] = [0, 1, 2];
/** Threads that one thread wakes. A system call takes a few microseconds, and a sleeper starts after some tens. */
const fanOut = 4;

export const stopCell = controlIndex(controlLine.stop);
export const callCell = controlIndex(controlLine.calls);
export const listeningCell = controlIndex(controlLine.calls, 1);
const tickCell = controlIndex(controlLine.tick);
export const locateFutex = (thread: number) => controlIndex(controlLine.state + thread, 2);

/** Notifies the threads from `first` on, until one sleeps. That one is left to notify the others, up to `last`. */
function wakeGroup(i32: Int32Array, first: number, last: number): void {
  for (let thread = first; thread < last; thread++) {
    const futex = locateFutex(thread);
    // A thread that is already notified keeps its value, which may hold another group.
    if (Atomics.compareExchange(i32, futex, running, notified) !== parked) continue;
    // If this fails, the thread has woken up since, and checks its condition after the caller's change.
    if (Atomics.compareExchange(i32, futex, parked, notified + last) === parked)
      return void Atomics.notify(i32, futex);
  }
}

function wakeTree(i32: Int32Array, first: number, last: number): void {
  const size = Math.ceil((last - first) / fanOut);
  for (let head = first; head < last; head += size)
    wakeGroup(i32, head, Math.min(last, head + size));
}

function createWakeUps({ i32, layout }: Arena, workers: number) {
  const wakeRange = (first: number, last: number): void => {
    Atomics.add(i32, tickCell, 1);
    wakeTree(i32, first, last);
  };
  const callMailbox = (): void => {
    if (Atomics.load(i32, listeningCell) === 0) return;
    Atomics.add(i32, callCell, 1);
    Atomics.notify(i32, callCell);
  };
  return {
    /** Wakes every thread that waits for something. */
    wake: (): void => {
      wakeRange(0, workers);
      wakeTree(i32, workers, layout.threadCount);
      callMailbox();
    },
    /** Wakes all workers, or the first `count`. */
    wakeWorkers: (count = workers) => wakeRange(0, count),
    wakeThread: (thread: number) => wakeRange(thread, thread + 1),
    wakeMailbox: (): void => {
      Atomics.add(i32, tickCell, 1);
      callMailbox();
    },
    /** Like `wakeMailbox`, but does not count as progress in `tick`, so a wait condition may repeat it. */
    callMailbox,
    /** Counts wake-ups. A host without threads checks its actors' conditions until the count stays the same. */
    tick: { now: () => Atomics.load(i32, tickCell) },
  };
}

/**
 * Spins before sleeping: other threads often finish in less time than a system takes to wake this one. Each spin in vain
 * halves the next, so that long waits and a busy machine cost little.
 */
export function createSpinner(i32: Int32Array) {
  let spins: number = limits.gateSpins;
  return (cell: number, seen: number): void => {
    let left = spins;
    while (left > 0 && Atomics.load(i32, cell) === seen) left -= 1;
    spins = left > 0 ? limits.gateSpins : Math.max(spins >> 1, limits.gateSpinsMin);
  };
}

export type Waits = ReturnType<typeof createWaits>;

/** `helpers`: threads besides the workers that need a core during the run. */
export function createWaits(arena: Arena, workers: number, helpers: number) {
  const { i32 } = arena;
  const wakeUps = createWakeUps(arena, workers);
  // A spinning thread must not take the core of one that has work. Two workers on two cores gain nothing by it.
  const spins = workers > 1 && Math.max(3, workers + helpers) <= usableCores();
  const spin = spins ? createSpinner(i32) : () => undefined;
  const stopped = (): boolean => Atomics.load(i32, stopCell) !== stopReason.none;
  return {
    ...wakeUps,
    stopped,
    stop(reason: keyof typeof stopReason): void {
      Atomics.compareExchange(i32, stopCell, stopReason.none, stopReason[reason]);
      wakeUps.wake();
    },
    /** Blocks the calling thread while `cell` is still `seen`, but only for a short time. */
    sleep(cell: number, seen: number): void {
      spin(cell, seen);
      Atomics.wait(i32, cell, seen, limits.gateWaitMs);
    },
    /**
     * Blocks `thread`, the calling one, until `ready()`. That is checked after every wake-up, and every `pollMs`.
     * @throws Stopped if the run is stopped
     */
    waitUntil(thread: number, ready: () => boolean, pollMs: number = limits.gateWaitMs): void {
      const futex = locateFutex(thread);
      for (;;) {
        const state = Atomics.exchange(i32, futex, running); // before `ready`: a wake-up after it is not missed
        if (state > notified) wakeTree(i32, thread + 1, state - notified);
        if (stopped()) throw new Stopped();
        if (ready()) return;
        spin(futex, running);
        if (Atomics.compareExchange(i32, futex, running, parked) === running)
          Atomics.wait(i32, futex, parked, pollMs);
      }
    },
  };
}
