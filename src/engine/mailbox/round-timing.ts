// When a host joins the next round of owned rows (round-node.ts). Pure.
//
//   bsp, essp, auto   once it has finished a later clock than the last round had: the slowest host sets the pace
//   ssp               the same, but only if its own copy or a partner's is too old
//   async             at once if a partner has begun, even within a clock: the fastest host sets the pace
import type { Consistency } from '../parameter-server/freshness.ts';

/** With async, the most rounds in the time of a clock. Otherwise each host would begin one, and a clock would have as many as hosts. */
export const asyncRoundsPerClock = 4;

export type JoinState = {
  /** The clocks that this host has finished, and those of the last round. */
  readonly hostClock: number;
  readonly roundClock: number;
  readonly hasPartnerBegun: boolean;
  /** True if this host's workers, or the end of the run, may be waiting for the round. */
  readonly isAwaited: boolean;
};

export class RoundTiming {
  readonly #consistency: Consistency;
  /** This host's latest clock, when it was finished, and how long it took. */
  #progress: { clock: number; atMs: number; clockMs: number };
  #joined = { clock: 0, atMs: -Infinity };
  /** Rounds in a row at whose end this host had finished a later clock already, and its clock at the end of the last one. */
  #lead = { rounds: 0, clock: 0 };

  constructor(consistency: Consistency, nowMs: number) {
    this.#consistency = consistency;
    this.#progress = { clock: 0, atMs: nowMs, clockMs: 0 };
  }

  /** The time at which this host begins a round, unless a partner does so first. */
  get dueMs(): number | undefined {
    const { clock, clockMs } = this.#progress;
    if (this.#consistency !== 'async' || clock === this.#joined.clock) return undefined;
    return this.#joined.atMs + clockMs / asyncRoundsPerClock;
  }

  onClock(clock: number, nowMs: number): void {
    const { clock: before, atMs } = this.#progress;
    if (clock > before)
      this.#progress = { clock, atMs: nowMs, clockMs: (nowMs - atMs) / (clock - before) };
  }

  isDue({ hostClock, roundClock, hasPartnerBegun, isAwaited }: JoinState, nowMs: number): boolean {
    if (this.#consistency !== 'async')
      return hostClock > roundClock && (hasPartnerBegun || isAwaited || !this.#defers(hostClock));
    const { dueMs } = this;
    return hasPartnerBegun || (dueMs !== undefined && (isAwaited || nowMs >= dueMs));
  }

  onJoin(clock: number, atMs: number): void {
    this.#joined = { clock, atMs };
  }

  onEnd({ hostClock, roundClock }: Pick<JoinState, 'hostClock' | 'roundClock'>): void {
    this.#lead = { rounds: hostClock > roundClock ? this.#lead.rounds + 1 : 0, clock: hostClock };
  }

  /**
   * With essp, a host that stays ahead would join early and wait, so its next clock would miss the round: reads would be staler
   * than they need be. It finishes that clock first.
   */
  #defers(hostClock: number): boolean {
    if (this.#consistency !== 'essp') return this.#consistency === 'ssp';
    return this.#lead.rounds >= 2 && hostClock === this.#lead.clock;
  }
}
