// When a host joins the next round of owned rows (round-node.ts). Pure.
//
//   bsp, essp, auto   once it has finished a later clock than the last round had: the slowest host sets the pace
//   ssp               the same, but only if its own copy or a partner's is too old
import type { Consistency } from '../parameter-server/freshness.ts';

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
  /** Rounds in a row at whose end this host had finished a later clock already, and its clock at the end of the last one. */
  #lead = { rounds: 0, clock: 0 };

  constructor(consistency: Consistency) {
    this.#consistency = consistency;
  }

  isDue({ hostClock, roundClock, hasPartnerBegun, isAwaited }: JoinState): boolean {
    return hostClock > roundClock && (hasPartnerBegun || isAwaited || !this.#defers(hostClock));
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
