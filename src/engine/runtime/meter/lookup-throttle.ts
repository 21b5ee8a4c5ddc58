// Rate-limits lookups of the thread that is being waited for. A lookup takes longer than a short wait, so lookups may
// use only a small share of the time. Pure.

const share = 0.002;
/** Cap on the measured cost of a lookup: a longer time means that the thread was paused. */
const costMsMax = 0.05;

export class LookupThrottle {
  #nextMs = -Infinity;

  isDue(nowMs: number): boolean {
    return nowMs >= this.#nextMs;
  }

  record(fromMs: number, toMs: number): void {
    this.#nextMs = toMs + Math.min(toMs - fromMs, costMsMax) / share;
  }
}
