// A host's part in the rounds of the replicated tables, as a pure state machine. The caller handles the bytes.
//
//   leaf ── deltas ──▶ parent ── sums ──▶ root       replica − base, once the workers have finished the round's clocks
//   leaf ◀── merged ── parent ◀── merged ── root     added to base and replica
//
// Each chunk has its own tree (merge-tree.ts). A host begins a round only when it has applied the one before: else it would send
// the same difference twice. All hosts apply the same merged chunks, so their bases stay bit-identical. Another host can be at most
// one round ahead. Rounds never queue: the slower they are, the more clocks each covers (pace.ts).
import { assert } from '../../../base/assert.ts';
import type { Range } from '../../../base/ranges.ts';
import { findTreeNode, type TreeNode } from './merge-tree.ts';
import { adaptPeriod, planSpan, type Pace } from './pace.ts';

export type ExchangeConfig = {
  readonly rank: number;
  readonly size: number;
  /** See merge-tree.ts. */
  readonly isFlat?: boolean;
  /** The clock at which the run starts or resumes. */
  readonly firstClock: number;
  /** A host packs only so many chunks from its first unapplied one on. This bounds its buffers, and each link's queue. */
  readonly window: number;
  readonly pace: Pace;
  /** Of the round that covers these clocks. Called only when the workers have finished them. */
  countChunks(span: Range): number;
};

export type ChunkId = { readonly round: number; readonly chunk: number };

export type ExchangeInput =
  /** All workers of this host have finished `clock` clocks. No round reaches beyond `stop`: a barrier, or the end. */
  | { readonly kind: 'clock'; readonly clock: number; readonly stop: number }
  /** The differences of a child's subtree have arrived; or `from` is this host, which has packed its own. */
  | ({ readonly kind: 'deltas'; readonly from: number } & ChunkId)
  | ({ readonly kind: 'merged' } & ChunkId)
  /** `period`: the least `wantedPeriod` of all hosts when they packed the chunk. */
  | ({ readonly kind: 'applied'; readonly period: number } & ChunkId);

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
  #stop = Infinity;
  #round = 0;
  /** The clocks that the round covers. */
  #span: Range;
  #wantedPeriod = 1;
  /** The period of the next round, as far as this round's chunks have told. */
  #agreedPeriod = Infinity;
  #begun = 0;
  /** Chunks that were begun but not yet applied, in ascending order. */
  readonly #unapplied = new Set<number>();

  constructor(config: ExchangeConfig) {
    this.#config = config;
    this.#hostClock = config.firstClock;
    this.#span = planSpan(config.pace, config.firstClock, 1);
  }

  /** The number of clocks whose rounds have been applied. */
  get clock(): number {
    return this.#span.first;
  }

  /** A host that waits for a slow one asks for long periods in vain: the shortest counts. */
  get wantedPeriod(): number {
    return this.#wantedPeriod;
  }

  get span(): Range {
    return this.#span;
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
    return `round ${this.#round} up to clock ${this.#span.last}, ${this.#begun} chunks begun, ${this.#unapplied.size} not applied`;
  }

  step(input: ExchangeInput): readonly ExchangeOutput[] {
    const outputs: ExchangeOutput[] = [];
    if (input.kind === 'clock') this.#onClock(input);
    else if (input.kind === 'deltas') this.#onDeltas(input, input.from, outputs);
    else if (input.kind === 'merged') this.#onMerged(input, outputs);
    else this.#onApplied(input, outputs);
    const [round, { first, last }] = [this.#round, this.#span];
    if (first < this.#stop && this.#stop < last) this.#span = { first, last: this.#stop };
    if (this.#span.last > this.#hostClock) return outputs;
    const [oldest = this.#begun] = this.#unapplied;
    const end = Math.min(oldest + this.#config.window, this.#config.countChunks(this.#span));
    while (this.#begun < end) {
      const chunk = this.#begun++;
      this.#unapplied.add(chunk);
      outputs.push({ kind: 'pack', round, chunk, node: this.#getState(round, chunk).node });
    }
    return outputs;
  }

  #onClock({ clock, stop }: Readonly<Record<'clock' | 'stop', number>>): void {
    if (clock >= this.#hostClock) [this.#hostClock, this.#stop] = [clock, stop];
  }

  #getState(round: number, chunk: number): ChunkState {
    const states = this.#states[round - this.#round];
    assert(states !== undefined, 'a host is at most one round ahead');
    if (!states.has(chunk)) {
      const { rank, size, isFlat } = this.#config;
      const node = findTreeNode(round + chunk, rank, size, isFlat);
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

  #onApplied(
    { round, chunk, period }: ChunkId & { period: number },
    outputs: ExchangeOutput[],
  ): void {
    assert(this.#getState(round, chunk).isMerged, 'only a merged chunk is applied');
    this.#states[0]!.delete(chunk);
    this.#unapplied.delete(chunk);
    this.#agreedPeriod = Math.min(this.#agreedPeriod, period);
    if (this.#unapplied.size > 0 || this.#begun < this.#config.countChunks(this.#span)) return;
    const [{ pace }, { last }] = [this.#config, this.#span];
    // Workers that wait at a barrier say nothing about the link.
    if (last < this.#stop)
      this.#wantedPeriod = adaptPeriod(pace, this.#wantedPeriod, this.#span, this.#hostClock);
    this.#span = planSpan(pace, last, this.#agreedPeriod);
    this.#agreedPeriod = Infinity;
    this.#round += 1;
    this.#begun = 0;
    this.#states.reverse();
    outputs.push({ kind: 'advance', clock: last });
  }
}
