// A host's part in the rounds of the replicated tables, as a pure state machine. The caller handles the bytes.
//
//   every host ── deltas ──▶ the chunk's owner      its replica − base, once its workers have finished the round's clock
//   every host ◀── merged ── the chunk's owner      added to base and replica
//
// A host begins a round only when it has applied the one before: else it would send the same difference twice. All hosts
// apply the same merged chunks, so their bases stay bit-identical. Another host can be at most one round ahead.
import { assert } from '../../../base/assert.ts';
import { findChunkOwner } from './rounds.ts';

export type ExchangeConfig = {
  readonly rank: number;
  readonly size: number;
  /** The clock at which the run starts or resumes. */
  readonly firstClock: number;
  /** The most chunks that a host has sent but not yet applied. It bounds all queues. */
  readonly window: number;
  countChunks(round: number): number;
};

export type ChunkId = { readonly round: number; readonly chunk: number };

export type ExchangeInput =
  /** All workers of this host have finished `clock` clocks. */
  | { readonly kind: 'clock'; readonly clock: number }
  | ({ readonly kind: 'deltas' | 'merged' } & ChunkId);

export type ExchangeOutput =
  | ({ readonly kind: 'pack'; readonly owner: number } & ChunkId)
  | ({ readonly kind: 'merge' | 'apply' } & ChunkId)
  /** The rounds of `clock` clocks have been applied. */
  | { readonly kind: 'advance'; readonly clock: number };

export class ReplicaExchange {
  readonly #config: ExchangeConfig;
  /** For this round and the next: the hosts whose deltas have arrived, by chunk. */
  #arrived = [new Map<number, number>(), new Map<number, number>()];
  #hostClock: number;
  #round: number;
  #packed = 0;
  #applied = 0;

  constructor(config: ExchangeConfig) {
    this.#config = config;
    this.#hostClock = this.#round = config.firstClock;
  }

  /** The number of clocks whose rounds have been applied. */
  get clock(): number {
    return this.#round;
  }

  toString(): string {
    return `round ${this.#round}, ${this.#packed} chunks sent, ${this.#applied} applied`;
  }

  step(input: ExchangeInput): readonly ExchangeOutput[] {
    const outputs: ExchangeOutput[] = [];
    if (input.kind === 'clock') this.#hostClock = Math.max(this.#hostClock, input.clock);
    else if (input.kind === 'deltas') this.#countDeltas(input, outputs);
    else this.#apply(input, outputs);
    const { rank, size, window } = this.#config;
    while (this.#round < this.#hostClock && this.#packed - this.#applied < window) {
      const round = this.#round;
      if (this.#packed === this.#config.countChunks(round)) break;
      const chunk = this.#packed++;
      const owner = findChunkOwner(chunk, size);
      outputs.push({ kind: 'pack', round, chunk, owner });
      if (owner === rank) this.#countDeltas({ round, chunk }, outputs);
    }
    return outputs;
  }

  #countDeltas({ round, chunk }: ChunkId, outputs: ExchangeOutput[]): void {
    const { rank, size } = this.#config;
    const arrived = this.#arrived[round - this.#round];
    assert(arrived !== undefined, 'a host is at most one round ahead');
    assert(findChunkOwner(chunk, size) === rank, 'deltas go to the owner of their chunk');
    arrived.set(chunk, (arrived.get(chunk) ?? 0) + 1);
    if (arrived.get(chunk)! < size) return;
    outputs.push({ kind: 'merge', round, chunk });
    this.#apply({ round, chunk }, outputs);
  }

  #apply({ round, chunk }: ChunkId, outputs: ExchangeOutput[]): void {
    assert(round === this.#round && chunk < this.#packed, "a merged chunk has this host's deltas");
    outputs.push({ kind: 'apply', round, chunk });
    if (++this.#applied < this.#config.countChunks(round)) return;
    this.#round += 1;
    this.#packed = this.#applied = 0;
    this.#arrived = [this.#arrived[1]!, new Map()];
    outputs.push({ kind: 'advance', clock: this.#round });
  }
}
