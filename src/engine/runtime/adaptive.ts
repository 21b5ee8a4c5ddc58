// Adaptive staleness: the number of clocks that a reader's values may lag is adjusted during the run. Each worker
// has its own bound (freshness.ts) and adapts it independently, up to the maximum that the user has set.
//
//   waits for more than a tenth of its time   → one clock more   (stragglers are holding it up)
//   waits for less than a fiftieth, for long  → one clock less   (fresher values converge faster)
import { assert } from '../../base/assert.ts';

/** Times that a reader measured in one clock. */
export type ClockTimes = { readonly waitedMs: number; readonly busyMs: number };

export type Adjustment = {
  readonly clock: number;
  readonly from: number;
  readonly to: number;
  /** Share of the time that the reader spent waiting, over the last window of clocks. */
  readonly waited: number;
};

const rule = { windowClocks: 8, raiseAbove: 0.1, lowerBelow: 0.02, calmWindows: 4 } as const;

export class AdaptiveStaleness {
  readonly #max: number;
  #staleness: number;
  #clocks = 0;
  #waitedMs = 0;
  #busyMs = 0;
  #calmWindows = 0;

  /** Starts at one clock, or at `max` if that is less. */
  constructor(max: number) {
    assert(Number.isInteger(max) && max >= 0, 'the bound is a count of clocks');
    this.#max = max;
    this.#staleness = Math.min(1, max);
  }

  get staleness(): number {
    return this.#staleness;
  }

  /** Processes the times of clock `clock`; returns the adjustment, if there is one. */
  step(clock: number, times: ClockTimes): Adjustment | undefined {
    this.#clocks += 1;
    this.#waitedMs += times.waitedMs;
    this.#busyMs += times.busyMs;
    if (this.#clocks < rule.windowClocks) return undefined;
    const total = this.#waitedMs + this.#busyMs;
    const waited = total > 0 ? this.#waitedMs / total : 0;
    this.#clocks = 0;
    this.#waitedMs = 0;
    this.#busyMs = 0;
    this.#calmWindows = waited < rule.lowerBelow ? this.#calmWindows + 1 : 0;
    if (waited > rule.raiseAbove) return this.#change(clock, 1, waited);
    if (this.#calmWindows < rule.calmWindows) return undefined;
    this.#calmWindows = 0;
    return this.#change(clock, -1, waited);
  }

  #change(clock: number, step: number, waited: number): Adjustment | undefined {
    const from = this.#staleness;
    const to = Math.min(this.#max, Math.max(0, from + step));
    this.#staleness = to;
    return from === to ? undefined : { clock, from, to, waited };
  }
}
