// Blocking waits of a host's threads, and the stop flag that ends them. Each thread parks on a futex of its own, so a
// wake-up reaches only the threads that it concerns, and costs a system call only if the thread sleeps.
//
//   running ── condition is false ──▶ parked ── wake ──▶ notified ── checks its condition again ──▶ running
import { usableCores } from '../../base/cores.ts';
import { limits } from '../../base/limits.ts';
import type { Arena } from '../memory/arena.ts';
import { controlIndex, controlLine } from '../memory/layout.ts';

/** Thrown through an actor's loop when the run was stopped; never reaches a user. */
export class Stopped extends Error {}

/** Reasons why a run ends early. */
const stopReason = { none: 0, asked: 1, failed: 2 } as const;
const [running, parked, notified] = [0, 1, 2];

export const stopCell = controlIndex(controlLine.stop);
export const callCell = controlIndex(controlLine.calls);
export const listeningCell = controlIndex(controlLine.calls, 1);
const tickCell = controlIndex(controlLine.tick);
const locateFutex = (thread: number) => controlIndex(controlLine.state + thread, 2);

function createWakeUps({ i32, layout }: Arena, workers: number) {
  const wakeRange = (first: number, last: number): void => {
    Atomics.add(i32, tickCell, 1);
    for (let thread = first; thread < last; thread++) {
      const futex = locateFutex(thread);
      if (Atomics.exchange(i32, futex, notified) === parked) Atomics.notify(i32, futex);
    }
  };
  const callMailbox = (): void => {
    if (Atomics.load(i32, listeningCell) === 0) return;
    Atomics.add(i32, callCell, 1);
    Atomics.notify(i32, callCell);
  };
  return {
    /** Wakes every thread that waits for something. */
    wake: (): void => {
      wakeRange(0, layout.threadCount);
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

export type Waits = ReturnType<typeof createWaits>;

export function createWaits(arena: Arena, workers: number) {
  const { i32 } = arena;
  const wakeUps = createWakeUps(arena, workers);
  // Spin only if a core remains free for the scheduler.
  const spins = workers > 1 && workers < usableCores() ? limits.gateSpins : 0;
  /** Spins before sleeping: other threads often finish in less time than a system takes to wake this one. */
  const spin = (cell: number, seen: number): void => {
    for (let i = 0; i < spins && Atomics.load(i32, cell) === seen; i++);
  };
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
        Atomics.store(i32, futex, running); // before `ready`: a wake-up after it is not missed
        if (stopped()) throw new Stopped();
        if (ready()) return;
        spin(futex, running);
        if (Atomics.compareExchange(i32, futex, running, parked) === running)
          Atomics.wait(i32, futex, parked, pollMs);
      }
    },
  };
}
