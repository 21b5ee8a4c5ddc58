// The watchdog: detects an actor that is stuck in a computation. Pure; the supervisor passes it the actors' published
// states and the time.
//
// An actor increments a counter at every change of its activity. If the counter stalls for longer than the limit while
// the actor starts, pushes, schedules or folds, it is in an endless loop (or in a kernel that should have been split
// up). A waiting actor is never blamed: the thread that it waits for is the stuck one.
import type { Activity } from '../parameter-server/control.ts';

export type ActivitySample = { readonly now: Activity; readonly steps: number };

type Stuck = { readonly thread: number; readonly now: Activity; readonly durationMs: number };

type LastProgress = { steps: number; sinceMs: number };

/** A longer gap between two checks means that the whole process was suspended, as by Ctrl-Z: no thread is to blame. */
const pauseMs = 5000;

const computing: ReadonlySet<Activity> = new Set(['starting', 'pushing', 'folding', 'scheduling']);

export class Watchdog {
  readonly #limitMs: number;
  readonly #progress: LastProgress[] = [];
  #lastMs = Infinity;

  constructor(limitMs: number) {
    this.#limitMs = limitMs;
  }

  /** Looks at all actors; returns the one that has been stuck longest, if any is past the limit. */
  step(samples: readonly ActivitySample[], nowMs: number): Stuck | undefined {
    const sinceLastMs = nowMs - this.#lastMs;
    this.#lastMs = nowMs;
    if (sinceLastMs > pauseMs)
      for (const progress of this.#progress) progress.sinceMs += sinceLastMs;
    let worst: Stuck | undefined;
    samples.forEach(({ now, steps }, thread) => {
      const before = this.#progress[thread];
      if (before === undefined || before.steps !== steps || !computing.has(now)) {
        this.#progress[thread] = { steps, sinceMs: nowMs };
        return;
      }
      const durationMs = nowMs - before.sinceMs;
      if (durationMs > this.#limitMs && durationMs > (worst?.durationMs ?? 0))
        worst = { thread, now, durationMs };
    });
    return worst;
  }
}
