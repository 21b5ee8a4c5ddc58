// No deadlock: while something is awaited, something happens. There are two violations: no event is left though an
// actor still waits; or events go on (heartbeats) and nothing awaited ever arrives.
import type { Findings } from './findings.ts';

const name = 'progress';

export class Progress {
  readonly #findings: Findings;
  readonly #patienceMs: number;
  readonly #awaited = new Map<string, number>();
  #reported = false;

  /** `patienceMs` is longer than any fault lasts, and its recovery. */
  constructor(patienceMs: number, findings: Findings) {
    this.#patienceMs = patienceMs;
    this.#findings = findings;
  }

  /** Somebody waits for `what`, a name of its own. */
  want(what: string, nowMs: number): void {
    this.#awaited.set(what, nowMs);
  }

  /** It has arrived, or is no longer awaited. */
  got(what: string): void {
    this.#awaited.delete(what);
  }

  get waiting(): boolean {
    return this.#awaited.size > 0;
  }

  /** To be called now and then: is anything waiting for too long? Reports the first such wait. */
  check(nowMs: number): boolean {
    for (const [what, sinceMs] of this.#awaited) {
      if (nowMs - sinceMs <= this.#patienceMs) continue;
      this.#report(`${what} is awaited since virtual ms ${sinceMs.toFixed(3)}`);
      return false;
    }
    return true;
  }

  /** No event is left. */
  idle(): void {
    const [what] = this.#awaited.keys();
    if (what !== undefined) this.#report(`no event is left, and ${what} is awaited`);
  }

  #report(violation: string): void {
    if (!this.#reported) this.#findings.add(name, violation);
    this.#reported = true;
  }
}
