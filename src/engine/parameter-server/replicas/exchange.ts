// A host's part in the rounds of the replicated tables, as a pure state machine. The caller handles the bytes.
//
//   leaf ── deltas ──▶ parent ── sums ──▶ root       replica − base, once the workers have finished the round's clock
//   leaf ◀── merged ── parent ◀── merged ── root     added to base and replica
//
// Each chunk has its own tree (merge-tree.ts). A host begins a round only when it has applied the one before: else it would send
// the same difference twice. All hosts apply the same merged chunks, so their bases stay bit-identical. Another host can be at most
// one round ahead.
import { assert } from '../../../base/assert.ts';
import { findTreeNode, type TreeNode } from './merge-tree.ts';

export type ExchangeConfig = {
  readonly rank: number;
  readonly size: number;
  /** The clock at which the run starts or resumes. */
  readonly firstClock: number;
  /** A host packs only so many chunks from its first unapplied one on. This bounds its buffers, and each link's queue. */
  readonly window: number;
  countChunks(round: number): number;
};

export type ChunkId = { readonly round: number; readonly chunk: number };

export type ExchangeInput =
  /** All workers of this host have finished `clock` clocks. */
  | { readonly kind: 'clock'; readonly clock: number }
  /** The differences of a child's subtree have arrived; or `from` is this host, which has packed its own. */
  | ({ readonly kind: 'deltas'; readonly from: number } & ChunkId)
  | ({ readonly kind: 'merged' | 'applied' } & ChunkId);

export type ChunkOutput = ChunkId & {
  /**
   * `reduce`: send the subtree's differences to the parent, or merge them at the root.
   * `apply`: send the merged chunk to the children, and apply it.
   */
  readonly kind: 'pack' | 'reduce' | 'apply';
  readonly node: TreeNode;
};

/** `advance`: the rounds of `clock` clocks have been applied. */
export type ExchangeOutput = ChunkOutput | { readonly kind: 'advance'; readonly clock: number };

type ChunkState = {
  readonly node: TreeNode;
  /** This host and its children, until their differences have arrived. */
  readonly missing: Set<number>;
  isMerged: boolean;
};

export class ReplicaExchange {
  readonly #config: ExchangeConfig;
  /** For this round and the next, by chunk. */
  #states = [new Map<number, ChunkState>(), new Map<number, ChunkState>()];
  #hostClock: number;
  #round: number;
  #begun = 0;
  /** Chunks that were begun but not yet applied, in ascending order. */
  readonly #unapplied = new Set<number>();

  constructor(config: ExchangeConfig) {
    this.#config = config;
    this.#hostClock = this.#round = config.firstClock;
  }

  /** The number of clocks whose rounds have been applied. */
  get clock(): number {
    return this.#round;
  }

  /** A child whose differences this round lacks, and a parent whose merged chunk it lacks. */
  get awaited(): Readonly<Record<'child' | 'parent', number | undefined>> {
    const states = [...this.#states[0]!.values()].filter(({ isMerged }) => !isMerged);
    return {
      child: states
        .flatMap(({ missing }) => [...missing])
        .find((rank) => rank !== this.#config.rank),
      parent: states.find(({ missing }) => missing.size === 0)?.node.parent,
    };
  }

  toString(): string {
    return `round ${this.#round}, ${this.#begun} chunks begun, ${this.#unapplied.size} not applied`;
  }

  step(input: ExchangeInput): readonly ExchangeOutput[] {
    const outputs: ExchangeOutput[] = [];
    if (input.kind === 'clock') this.#hostClock = Math.max(this.#hostClock, input.clock);
    else if (input.kind === 'deltas') this.#onDeltas(input, input.from, outputs);
    else if (input.kind === 'merged') this.#onMerged(input, outputs);
    else this.#onApplied(input, outputs);
    const round = this.#round;
    if (round >= this.#hostClock) return outputs;
    const [oldest = this.#begun] = this.#unapplied;
    const end = Math.min(oldest + this.#config.window, this.#config.countChunks(round));
    while (this.#begun < end) {
      const chunk = this.#begun++;
      this.#unapplied.add(chunk);
      outputs.push({ kind: 'pack', round, chunk, node: this.#getState(round, chunk).node });
    }
    return outputs;
  }

  #getState(round: number, chunk: number): ChunkState {
    const states = this.#states[round - this.#round];
    assert(states !== undefined, 'a host is at most one round ahead');
    if (!states.has(chunk)) {
      const { rank, size } = this.#config;
      const node = findTreeNode(round + chunk, rank, size);
      states.set(chunk, { node, missing: new Set(node.children).add(rank), isMerged: false });
    }
    return states.get(chunk)!;
  }

  #onDeltas({ round, chunk }: ChunkId, from: number, outputs: ExchangeOutput[]): void {
    const { node, missing } = this.#getState(round, chunk);
    assert(missing.delete(from), 'deltas go to the parent, once');
    if (missing.size > 0) return;
    outputs.push({ kind: 'reduce', round, chunk, node });
    if (node.parent === undefined) this.#onMerged({ round, chunk }, outputs);
  }

  #onMerged({ round, chunk }: ChunkId, outputs: ExchangeOutput[]): void {
    const state = this.#getState(round, chunk);
    assert(state.missing.size === 0 && !state.isMerged, "a merged chunk has this host's deltas");
    state.isMerged = true;
    outputs.push({ kind: 'apply', round, chunk, node: state.node });
  }

  #onApplied({ round, chunk }: ChunkId, outputs: ExchangeOutput[]): void {
    assert(this.#getState(round, chunk).isMerged, 'only a merged chunk is applied');
    this.#states[0]!.delete(chunk);
    this.#unapplied.delete(chunk);
    if (this.#unapplied.size > 0 || this.#begun < this.#config.countChunks(round)) return;
    this.#round += 1;
    this.#begun = 0;
    this.#states.reverse();
    outputs.push({ kind: 'advance', clock: this.#round });
  }
}
