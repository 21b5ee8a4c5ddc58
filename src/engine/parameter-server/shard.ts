// The shard is the set of table rows that a host owns, as a pure state machine. It decides when a batch is applied,
// which reads wait, and which rows are pushed to which host. The caller handles the bytes.
//
//   host ── batch {epoch, clock} ──▶ owner     apply; rows become dirty for all hosts that hold them
//   host ◀── values {clock, appliedEpoch} ── owner when the clocks of all others have advanced
//   host ── ask {rows, minClock} ──▶ owner     from now on the host holds the rows; the ask waits until `minClock`
//
// Values for host h need the clocks of all hosts but h, which adds its own deltas itself (client.ts). So between two
// hosts a clock takes one trip, not two. No other host has a complete copy of these rows: a run that loses their
// owner ends. In an ordered run (bulk-synchronous) batches are held until those of all hosts have arrived, and are
// applied in rank order, so that sums do not depend on the order of arrival.
import { minBy, pushAll } from '../../base/lists.ts';
import { assert } from '../../base/assert.ts';
import { concatArrays } from '../../base/concat.ts';
import { RowSet, type RowList } from './row-set.ts';
import { VectorClock } from './vector-clock.ts';

export type ShardTable = {
  /** This shard has `rows` rows of the table, from `first` on; by default from 0. */
  readonly first?: number;
  readonly rows: number;
  readonly isFullyCached: boolean;
  /** True if hosts cache only a limited number of rows. They get no final values. */
  readonly bounded?: boolean;
  /** True if the owner combines deltas with a reducer instead of adding them. The sender then needs the row back. */
  readonly reduced?: boolean;
  /** True if the deltas are gradients. A host cannot add its own to its copy, so the values for it need its clock too. */
  readonly optimized?: boolean;
  /** True if rows are sent only in answer to requests, even by an eager shard. */
  readonly onDemand?: boolean;
};

export type ShardConfig = {
  readonly rank: number;
  readonly size: number;
  /** For each table: this shard's rows, and whether every host holds all of them. */
  readonly tables: readonly ShardTable[];
  /** True: values are pushed as clocks advance. False: they are sent only in answer to requests. */
  readonly eager: boolean;
  /** Pushes changed rows without waiting for clocks. */
  readonly asynchronous: boolean;
  readonly ordered: boolean;
  /** Maximum unconfirmed batches of a client. The shard confirms after half as many, even with nothing to send. */
  readonly epochsMax: number;
  /** Clocks of the run, unless it ends early. After the last, every host gets all rows that ever changed. */
  readonly clocks: number;
};

type ReadRequest = {
  readonly from: number;
  readonly id: number;
  readonly table: number;
  readonly rows: Int32Array | 'all';
  readonly minClock: number;
};

export type ShardInput =
  /** A part of a batch; `last` completes the batch. If `from` is this rank, this host has flushed a batch. */
  | {
      readonly kind: 'batch';
      readonly from: number;
      readonly epoch: number;
      readonly clock: number;
      readonly last: boolean;
      readonly silent?: boolean;
    }
  /** Rows that were changed by an applied part. */
  | {
      readonly kind: 'touched';
      readonly from: number;
      readonly table: number;
      readonly rows: RowList;
    }
  | ({ readonly kind: 'ask' } & ReadRequest)
  /** The cache of `from` has dropped rows. */
  | { readonly kind: 'drop'; readonly from: number; readonly table: number; readonly rows: RowList }
  /** The run ends early, after this many clocks. */
  | { readonly kind: 'last'; readonly clocks: number }
  /** The link to `to` is full, or can take packets again. */
  | { readonly kind: 'full' | 'room'; readonly to: number }
  /** The links are idle: changed rows may be sent early. */
  | { readonly kind: 'idle' };

export type PushedRows = { readonly table: number; readonly rows: Int32Array };

export type ShardOutput =
  /** The received part is to be applied now. */
  | { readonly kind: 'apply'; readonly from: number }
  /** The received part is to be kept until its epoch is complete. */
  | { readonly kind: 'hold'; readonly from: number; readonly epoch: number }
  /** Apply all held parts of this epoch by rank, and by arrival within a rank. */
  | { readonly kind: 'applyHeld'; readonly epoch: number; readonly hasNoUpdates: boolean }
  /** Nothing was changed in this clock: every host knows that, and no values are sent. */
  | { readonly kind: 'quiet'; readonly clock: number }
  | {
      readonly kind: 'push';
      readonly to: number;
      readonly clock: number;
      readonly includes: number;
      readonly answers: readonly number[];
      readonly rows: readonly PushedRows[];
      /** All hosts have finished: nothing more is pushed to `to`. */
      readonly final: boolean;
    }
  /** This shard's rows contain `clock` clocks of every other host. Reads on this host wait for that. */
  | { readonly kind: 'clock'; readonly clock: number };

type PeerState = {
  /** By table: rows whose changes are sent to this host; undefined: all. */
  readonly cached: (RowSet | undefined)[];
  readonly dirty: RowSet[];
  readonly pendingReads: ReadRequest[];
  pushedClock: number;
  pushedEpoch: number;
  /** Values cannot be pushed while a batch has arrived only in part: their `appliedEpoch` would be wrong. */
  hasPartialBatch: boolean;
  isLinkFull: boolean;
  hasFinalValues: boolean;
};

export class Shard {
  readonly #config: ShardConfig;
  readonly #clocks: VectorClock;
  readonly #epochs: number[];
  readonly #peers: readonly PeerState[];
  readonly #changed: RowSet[] = [];
  /** By table: the set of `#toSet`. */
  readonly #listed: RowSet[] = [];
  readonly #tables: ShardTable[] = [];
  /** In an ordered run: the last epoch that was applied. `#loud` has the later epochs with deltas. */
  #applied = 0;
  #lastClock: number;
  readonly #epochsWithDeltas = new Set<number>();

  constructor(config: ShardConfig) {
    const { size, tables } = config;
    this.#config = config;
    this.#lastClock = config.clocks;
    this.#clocks = new VectorClock(size);
    this.#epochs = new Array<number>(size).fill(0);
    this.#peers = Array.from({ length: size }, () => ({
      cached: [],
      dirty: [],
      pendingReads: [],
      pushedClock: 0,
      pushedEpoch: 0,
      hasPartialBatch: false,
      isLinkFull: false,
      hasFinalValues: false,
    }));
    for (const table of tables) this.addTable(table);
  }

  /** Adds a table that has not been written to yet. */
  addTable(table: ShardTable): void {
    this.#tables.push(table);
    this.#listed.push(new RowSet(table.rows, table.first));
    this.#changed.push(new RowSet(table.rows, table.first));
    // A host that asks for every row and evicts none needs no subscriptions: it gets those that changed since it last asked.
    const tracksAll = table.isFullyCached || (table.onDemand && !table.bounded);
    for (const { cached, dirty } of this.#peers) {
      cached.push(tracksAll ? undefined : new RowSet(table.rows, table.first));
      dirty.push(new RowSet(table.rows, table.first));
    }
  }

  step(input: ShardInput): readonly ShardOutput[] {
    switch (input.kind) {
      case 'batch':
        return this.#onBatch(input);
      case 'touched':
        this.#touch(input.from, input.table, input.rows);
        return [];
      case 'ask':
        return this.#onRequest(input);
      case 'drop': {
        const { cached, dirty } = this.#peer(input.from);
        const rows = this.#toSet(input.table, input.rows);
        cached[input.table]?.subtract(rows);
        dirty[input.table]?.subtract(rows);
        return [];
      }
      case 'last':
        this.#lastClock = input.clocks;
        return this.pushes();
      case 'full':
        this.#peer(input.to).isLinkFull = true;
        return [];
      case 'room':
        this.#peer(input.to).isLinkFull = false;
        return this.#pushTo(input.to, false);
      case 'idle':
        return this.#peerRanks().flatMap((to) => this.#pushTo(to, true));
    }
  }

  /** Number of clocks that this shard's rows contain from every host. */
  get clock(): number {
    return this.#clocks.min();
  }

  /** True once all hosts have been sent their final values. */
  get finished(): boolean {
    return this.#peerRanks().every((to) => this.#peer(to).hasFinalValues);
  }

  /** Clocks of every host, by rank. */
  get clocks(): readonly number[] {
    return this.#clocks.all;
  }

  /** The host whose clock is furthest behind, for messages. */
  get slowest(): { readonly rank: number; readonly clock: number } {
    const clock = this.#clocks.min();
    const ranks = Array.from({ length: this.#config.size }, (_, rank) => rank);
    return { rank: ranks.find((rank) => this.#clocks.at(rank) === clock) ?? 0, clock };
  }

  toString(): string {
    const parked = this.#peers.flatMap(({ pendingReads: requests }) =>
      requests.map(({ id }) => id),
    );
    const dirty = this.#peers
      .map((peer, to) => `${to}:${peer.dirty.map(String).join('')}`)
      .filter((_, to) => to !== this.#config.rank);
    const waiting = parked.length > 0 ? ` parked=${parked.join(',')}` : '';
    const epochs = this.#epochs.join(' ');
    const clocks = this.#clocks.toString();
    return `clocks=${clocks} epochs=[${epochs}] dirty ${dirty.join(' ')}${waiting}`;
  }

  #peer(rank: number): PeerState {
    const peer = this.#peers[rank];
    assert(peer !== undefined, 'the host takes part');
    return peer;
  }

  /** A list as a set, which is valid until the next call. Sets are combined 32 rows at a time. */
  #toSet(table: number, list: RowList): RowSet {
    const set = this.#listed[table];
    assert(set !== undefined, 'the table is of the run');
    set.clear();
    set.addList(list);
    return set;
  }

  #peerRanks(): readonly number[] {
    return this.#peers.flatMap((_, rank) => (rank === this.#config.rank ? [] : [rank]));
  }

  /** Clocks that values for `to` contain: the clocks of all other hosts; in an ordered run or with an optimizer, of all hosts. */
  #clockFor(to: number): number {
    const { ordered, rank } = this.#config;
    const needsAll = ordered || (to !== rank && this.#tables.some(({ optimized }) => optimized));
    return needsAll ? this.#clocks.min() : this.#clocks.minExcept(to);
  }

  #onBatch(input: Extract<ShardInput, { kind: 'batch' }>): readonly ShardOutput[] {
    const { from, epoch, clock, last, silent = false } = input;
    const { rank, ordered } = this.#config;
    assert(epoch === (this.#epochs[from] ?? 0) + 1, 'batches arrive once and in order');
    const outputs: ShardOutput[] = [];
    if (ordered) outputs.push({ kind: 'hold', from, epoch });
    else if (from !== rank) outputs.push({ kind: 'apply', from });
    const peer = this.#peer(from);
    peer.hasPartialBatch = !last;
    if (!last) return outputs;
    this.#epochs[from] = epoch;
    this.#clocks.advance(from, clock);
    if (ordered) {
      if (!silent) this.#epochsWithDeltas.add(epoch);
      // An epoch is applied once all hosts have sent it. The epochs of two hosts may differ: after a quiet clock a
      // host waits for no values, so its next batch may overtake another host's last one.
      if (minBy(this.#epochs) === this.#applied) return outputs;
      this.#applied += 1;
      const isSilent = !this.#epochsWithDeltas.delete(this.#applied);
      outputs.push({ kind: 'applyHeld', epoch: this.#applied, hasNoUpdates: isSilent });
      if (isSilent) pushAll(outputs, this.#skipPush());
    }
    outputs.push({ kind: 'clock', clock: this.#clockFor(rank) });
    return outputs;
  }

  /** Skips a push: all hosts know already that nothing has changed. */
  #skipPush(): readonly ShardOutput[] {
    const clock = this.#clocks.min();
    for (const peer of this.#peers) {
      peer.pushedClock = clock;
      peer.pushedEpoch = this.#applied;
    }
    return [{ kind: 'quiet', clock }];
  }

  /**
   * The values to send now. Call it after the outputs of `batch` are carried out: only then are the changed rows known.
   */
  pushes(): readonly ShardOutput[] {
    return this.#peerRanks().flatMap((to) => this.#pushTo(to, false));
  }

  #touch(from: number, table: number, list: RowList): void {
    const rows = this.#toSet(table, list);
    this.#changed[table]?.addAll(rows);
    const isReduced = this.#tables[table]?.reduced === true;
    this.#peers.forEach((peer, to) => {
      if (to === this.#config.rank) return;
      // The sender already has its deltas in its cache. But in an ordered run, or with a reducer, it needs the result.
      if (to === from && !this.#config.ordered && !isReduced) return;
      const cached = peer.cached[table];
      const dirty = peer.dirty[table];
      assert(dirty !== undefined, 'the table is of the run');
      dirty.addAll(rows, cached);
    });
  }

  #onRequest(request: ReadRequest): readonly ShardOutput[] {
    const peer = this.#peer(request.from);
    const dirty = peer.dirty[request.table];
    assert(dirty !== undefined, 'the table is of the run');
    const cached = peer.cached[request.table];
    if (cached !== undefined && request.rows !== 'all') {
      // A limited cache has no initial values, so it also needs rows that never changed.
      const isBounded = this.#tables[request.table]?.bounded === true;
      const rows = this.#toSet(request.table, { rows: request.rows });
      dirty.addAll(rows, isBounded ? rows : this.#changed[request.table], cached);
      cached.addAll(rows);
    }
    peer.pendingReads.push(request);
    return this.#pushTo(request.from, false);
  }

  #pushTo(to: number, early: boolean): readonly ShardOutput[] {
    const { eager, asynchronous, epochsMax } = this.#config;
    const peer = this.#peer(to);
    if (peer.isLinkFull || peer.hasPartialBatch || peer.hasFinalValues) return [];
    const clock = this.#clockFor(to);
    const includes = this.#epochs[to] ?? 0;
    const finished = this.#clocks.min() >= this.#lastClock;
    const ready = peer.pendingReads.filter(({ minClock }) => clock >= minClock);
    const hasAdvanced = clock > peer.pushedClock || includes > peer.pushedEpoch;
    // A confirmation is due after half of `epochsMax` batches: a client with too many unconfirmed batches stalls.
    const mustConfirm = includes >= peer.pushedEpoch + Math.ceil(epochsMax / 2);
    const changed = () =>
      peer.dirty.some((rows, table) => !this.#tables[table]?.onDemand && !rows.isEmpty());
    const due =
      finished ||
      ready.length > 0 ||
      (eager ? clock > peer.pushedClock || mustConfirm : hasAdvanced) ||
      ((asynchronous || early) && eager && changed());
    if (!due) return [];
    for (const request of ready) peer.pendingReads.splice(peer.pendingReads.indexOf(request), 1);
    const rows = finished ? this.#finalRows() : this.#takeDirty(peer, ready);
    peer.pushedClock = clock;
    peer.pushedEpoch = includes;
    // Without eager pushes, only an answer states how fresh its rows are.
    const reportedClock = eager || ready.length > 0 || finished ? clock : -1;
    const answers = ready.map(({ id }) => id);
    peer.hasFinalValues = finished;
    return [{ kind: 'push', to, clock: reportedClock, includes, answers, rows, final: finished }];
  }

  /** All rows that ever changed; none of a bounded table, which is read from its owners. */
  #finalRows(): readonly PushedRows[] {
    return this.#changed.map((changed, table) => ({
      table,
      rows: this.#tables[table]?.bounded ? new Int32Array() : changed.toRows(),
    }));
  }

  #takeDirty(peer: PeerState, requests: readonly ReadRequest[]): readonly PushedRows[] {
    return peer.dirty.flatMap((dirty, table) => {
      const isPushed = this.#config.eager && !this.#tables[table]?.onDemand;
      const lists = isPushed
        ? [dirty.take('all')]
        : requests.filter((request) => request.table === table).map(({ rows }) => dirty.take(rows));
      const rows = lists.length === 1 ? lists[0]! : concatArrays(lists, Int32Array);
      return rows.length === 0 ? [] : [{ table, rows }];
    });
  }
}
