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
  /** A host sends only so many chunks from its first unapplied one on. Owners alternate, so this bounds each link's queue. */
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
  /** Chunks that were sent but not yet applied, in ascending order. */
  readonly #unapplied = new Set<number>();

  constructor(config: ExchangeConfig) {
    this.#config = config;
    this.#hostClock = this.#round = config.firstClock;
  }

  /** The number of clocks whose rounds have been applied. */
  get clock(): number {
    return this.#round;
  }

  toString(): string {
    return `round ${this.#round}, ${this.#packed} chunks sent, ${this.#unapplied.size} not applied`;
  }

  step(input: ExchangeInput): readonly ExchangeOutput[] {
    const outputs: ExchangeOutput[] = [];
    if (input.kind === 'clock') this.#hostClock = Math.max(this.#hostClock, input.clock);
    else if (input.kind === 'deltas') this.#countDeltas(input, outputs);
    else this.#apply(input, outputs);
    const { rank, size, window } = this.#config;
    while (this.#round < this.#hostClock) {
      const round = this.#round;
      const [oldest = this.#packed] = this.#unapplied;
      if (this.#packed === Math.min(oldest + window, this.#config.countChunks(round))) break;
      const chunk = this.#packed++;
      this.#unapplied.add(chunk);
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
    const wasSent = round === this.#round && this.#unapplied.delete(chunk);
    assert(wasSent, "a merged chunk has this host's deltas");
    outputs.push({ kind: 'apply', round, chunk });
    if (this.#unapplied.size > 0 || this.#packed < this.#config.countChunks(round)) return;
    this.#round += 1;
    this.#packed = 0;
    this.#arrived = [this.#arrived[1]!, new Map<number, number>()];
    outputs.push({ kind: 'advance', clock: this.#round });
  }
}
