// A thread of a simulated host: runs tasks one after the other. A task takes its cost in virtual time, takes longer
// while the host is slow, and pauses while the host is frozen.
import { assert } from '../../base/assert.ts';
import type { Slowdown } from './faults.ts';
import type { VirtualTime } from './virtual-time.ts';

/** When work of `costMs` that starts at `startMs` finishes. `slowdowns`: the host's own, in time order. */
export function computeFinishMs(
  slowdowns: readonly Slowdown[],
  startMs: number,
  costMs: number,
): number {
  let nowMs = startMs;
  let leftMs = costMs;
  for (const { fromMs, untilMs, factor } of slowdowns) {
    if (untilMs <= nowMs) continue;
    const freeMs = Math.max(0, fromMs - nowMs);
    if (leftMs < freeMs) return nowMs + leftMs;
    leftMs -= freeMs;
    nowMs = Math.max(nowMs, fromMs);
    const slowMs = untilMs - nowMs;
    if (factor !== Infinity && leftMs * factor <= slowMs) return nowMs + leftMs * factor;
    leftMs -= slowMs / factor;
    nowMs = untilMs;
  }
  return nowMs + leftMs;
}

export class Processor {
  readonly #time: VirtualTime;
  /** Slowdowns that have not ended. */
  readonly #slowdowns: Slowdown[];
  #freeMs = 0;
  #ended = false;

  /** `slowdowns`: the slowdowns of this thread's host, in time order. */
  constructor(time: VirtualTime, slowdowns: readonly Slowdown[]) {
    this.#time = time;
    const ends = ({ untilMs, factor }: Slowdown) => untilMs < Infinity || factor < Infinity;
    assert(slowdowns.every(ends), 'a host that is frozen for good is a silent crash');
    this.#slowdowns = [...slowdowns];
  }

  /** Calls `action` after all earlier work, when its own `costMs` have passed. */
  run(costMs: number, what: string, action: () => void): void {
    if (this.#ended) return;
    const startMs = Math.max(this.#freeMs, this.#time.nowMs);
    while ((this.#slowdowns[0]?.untilMs ?? Infinity) <= startMs) this.#slowdowns.shift();
    this.#freeMs = computeFinishMs(this.#slowdowns, startMs, costMs);
    this.#time.scheduleAt(this.#freeMs, what, () => {
      if (!this.#ended) action();
    });
  }

  /** The host has crashed: unfinished work is dropped. */
  end(): void {
    this.#ended = true;
  }
}
