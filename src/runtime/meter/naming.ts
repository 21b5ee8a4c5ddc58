// Rate-limits the lookup of which thread a wait is for. The lookup takes longer than a short wait, so it is held to a
// small share of the time. Pure.

const share = 0.002;
/** Cap on the measured cost of a lookup: a longer time means that the thread was paused. */
const costMsMax = 0.05;

export class Naming {
  #nextMs = -Infinity;

  isDue(nowMs: number): boolean {
    return nowMs >= this.#nextMs;
  }

  took(fromMs: number, toMs: number): void {
    this.#nextMs = toMs + Math.min(toMs - fromMs, costMsMax) / share;
  }
}
