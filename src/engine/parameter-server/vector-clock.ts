// A vector clock: how many clocks each participant has finished.
import { assert } from '../../base/assert.ts';

export class VectorClock {
  readonly #clocks: number[];
  /** The two lowest clocks. A shard asks for the minimum once for every host, after each host's batch. */
  #lowest = 0;
  #secondLowest = 0;

  constructor(size: number) {
    assert(size >= 1, 'a clock has parties');
    this.#clocks = new Array<number>(size).fill(0);
  }

  at(participant: number): number {
    const clock = this.#clocks[participant];
    assert(clock !== undefined, 'the party takes part');
    return clock;
  }

  /** Clocks only move forward: a participant that reports less than before is a bug of the caller. */
  advance(participant: number, clock: number): void {
    assert(clock >= this.at(participant), 'a clock never goes back');
    this.#clocks[participant] = clock;
    this.#lowest = this.#secondLowest = Infinity;
    for (const each of this.#clocks) {
      this.#secondLowest = Math.min(this.#secondLowest, Math.max(this.#lowest, each));
      this.#lowest = Math.min(this.#lowest, each);
    }
  }

  /** Clocks by participant. */
  get all(): readonly number[] {
    return this.#clocks;
  }

  /** Clocks that all participants have finished. */
  min(): number {
    return this.#lowest;
  }

  /** Clocks that all others have finished. If `participant` is the only one, its own clocks. */
  minExcept(participant: number): number {
    if (this.#clocks.length === 1) return this.at(participant);
    return this.at(participant) === this.#lowest ? this.#secondLowest : this.#lowest;
  }

  toString(): string {
    return `[${this.#clocks.join(' ')}]`;
  }
}
