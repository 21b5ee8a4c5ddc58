// The client is a host's cache of rows that other hosts own, as a pure state machine. It decides when the host's deltas
// are flushed as a batch, which of its own batches to add on top of arriving values (read-my-writes), and when a row is
// fresh enough to read. The caller handles the bytes.
//
//   own deltas   … │ epoch 4 │ epoch 5 │ not flushed        frozen batches, oldest first
//                  └ included by the owner up to here: 4
//   cached row   = the owner's value (own epochs ≤ 4 in it) + epoch 5 + what is not flushed yet
//
// So own deltas are never counted twice or lost, and rounding errors cannot grow: each value that arrives replaces
// the cached one.
import { minBy, pushAll } from '../../base/lists.ts';
import { assert } from '../../base/assert.ts';

export type ClientConfig = {
  readonly rank: number;
  readonly size: number;
  /** Number of tables. The client needs no staleness bounds: readers decide how old a row may be. */
  readonly tables: number;
  /** True if owners push values as clocks advance (essp, async, bsp); false if reads ask for values (ssp). */
  readonly eager: boolean;
  /** Maximum number of own batches that owners have not yet included. At this limit, no further batch is flushed. */
  readonly epochsMax: number;
};

export type ClientInput =
  /** All workers of this host have finished `clock` clocks. */
  | { readonly kind: 'clock'; readonly clock: number }
  /** The links are idle: some of the deltas may be sent early. */
  | { readonly kind: 'idle' }
  /** A worker needs rows of `table`. */
  | {
      readonly kind: 'want';
      readonly id: number;
      readonly table: number;
      readonly ownerRanks: readonly number[];
      readonly whole: boolean;
    }
  /** A packet of values; `last` ends a push. */
  | {
      readonly kind: 'values';
      readonly from: number;
      /** The values contain this many clocks of every other host; −1 if unknown. */
      readonly clock: number;
      /** Number of own batches that the values contain. */
      readonly includes: number;
      readonly answers: readonly number[];
      readonly last: boolean;
    }
  /** Clock `clock` of an ordered run changed nothing, so no values are sent for it. */
  | { readonly kind: 'quiet'; readonly clock: number };

export type ClientOutput =
  /** Send the deltas so far to their owners, as batch `epoch` with `clock`. */
  | {
      readonly kind: 'cut';
      readonly epoch: number;
      readonly clock: number;
      readonly early: boolean;
    }
  /** Install the values, then add own batches of these epochs and unflushed deltas on top. */
  | { readonly kind: 'install'; readonly from: number; readonly replayEpochs: readonly number[] }
  /** The owner has included own batches up to `epoch`: this host need not keep copies of them. */
  | { readonly kind: 'release'; readonly owner: number; readonly epoch: number }
  /** Reads of `table` now see `clock` clocks of every other host. */
  | { readonly kind: 'visible'; readonly table: number; readonly clock: number }
  /** All rows of the request have arrived. */
  | { readonly kind: 'grant'; readonly id: number };

type PendingRequest = {
  readonly table: number;
  readonly allRows: boolean;
  readonly pendingOwners: Set<number>;
};

export class Client {
  readonly #config: ClientConfig;
  #clock = 0;
  #flushedClock = 0;
  #epoch = 0;
  /** By owner: number of own batches that the owner's values contain. */
  readonly #included: number[];
  /** By owner: number of clocks that the owner's last push contained. */
  readonly #pushedClocks: number[];
  /** By table and owner: number of clocks that the last answer to a whole-table read contained (ssp). */
  readonly #answered: number[][];
  readonly #visible: number[];
  readonly #requests = new Map<number, PendingRequest>();

  constructor(config: ClientConfig) {
    const { tables } = config;
    this.#config = config;
    this.#included = this.#initialCounts();
    this.#pushedClocks = this.#initialCounts();
    this.#answered = Array.from({ length: tables }, () => this.#initialCounts());
    this.#visible = new Array<number>(tables).fill(0);
  }

  /** Initial counts: 0 for other hosts, and Infinity for this one. The client never waits for its own shard. */
  #initialCounts(): number[] {
    const { rank, size } = this.#config;
    return Array.from({ length: size }, (_, owner) => (owner === rank ? Infinity : 0));
  }

  /** Adds a table that has not been written to yet, so it is as fresh as the values that have arrived. */
  addTable(): readonly ClientOutput[] {
    this.#answered.push(this.#initialCounts());
    this.#visible.push(0);
    return this.#advanceVisible();
  }

  step(input: ClientInput): readonly ClientOutput[] {
    switch (input.kind) {
      case 'clock':
        assert(input.clock >= this.#clock, 'a clock never goes back');
        this.#clock = input.clock;
        return this.#flush(false);
      case 'idle':
        return this.#flush(true);
      case 'want':
        return this.#onRequest(input);
      case 'values':
        return this.#onValues(input);
      case 'quiet':
        return this.#onQuiet(input.clock);
    }
  }

  /** Epoch of the oldest own batch that some owner has not included; epoch + 1 if all batches are included. */
  get oldest(): number {
    return Math.min(this.#epoch, minBy(this.#included)) + 1;
  }

  get epoch(): number {
    return this.#epoch;
  }

  toString(): string {
    const { rank } = this.#config;
    const list = (values: readonly number[]) => values.filter((_, o) => o !== rank).join(' ');
    const wants = this.#requests.size > 0 ? ` wants=${[...this.#requests.keys()].join(',')}` : '';
    return (
      `clock=${this.#clock} cut=${this.#flushedClock} epoch=${this.#epoch} ` +
      `included=[${list(this.#included)}] known=[${list(this.#pushedClocks)}] ` +
      `visible=[${this.#visible.join(' ')}]${wants}`
    );
  }

  #flush(early: boolean): readonly ClientOutput[] {
    const isDue = this.#clock > this.#flushedClock;
    if (!isDue && !early) return [];
    // Batches in flight take memory, so this host waits if an owner falls too far behind.
    if (this.#epoch + 1 - this.oldest >= this.#config.epochsMax) return [];
    this.#epoch += 1;
    this.#flushedClock = this.#clock;
    return [{ kind: 'cut', epoch: this.#epoch, clock: this.#clock, early: !isDue }];
  }

  #onRequest(input: Extract<ClientInput, { kind: 'want' }>): readonly ClientOutput[] {
    const { id, table, whole: allRows } = input;
    assert(!this.#requests.has(id), 'a want has a number of its own');
    const pendingOwners = new Set(input.ownerRanks.filter((owner) => owner !== this.#config.rank));
    if (pendingOwners.size === 0) return [{ kind: 'grant', id }];
    this.#requests.set(id, { table, allRows, pendingOwners });
    return [];
  }

  #onValues(input: Extract<ClientInput, { kind: 'values' }>): readonly ClientOutput[] {
    const { from, includes, last, clock, answers } = input;
    assert(from !== this.#config.rank, 'values come from other hosts');
    assert(includes <= this.#epoch, 'an owner includes what was sent');
    assert(includes >= (this.#included[from] ?? 0), 'an owner forgets no batch');
    const replayEpochs: number[] = [];
    for (let epoch = includes + 1; epoch <= this.#epoch; epoch++) replayEpochs.push(epoch);
    const outputs: ClientOutput[] = [{ kind: 'install', from, replayEpochs }];
    if (!last) return outputs;
    if (includes > (this.#included[from] ?? 0)) {
      this.#included[from] = includes;
      outputs.push({ kind: 'release', owner: from, epoch: includes });
    }
    if (this.#config.eager)
      this.#pushedClocks[from] = Math.max(this.#pushedClocks[from] ?? 0, clock);
    for (const id of answers) pushAll(outputs, this.#onAnswer(id, from, clock));
    pushAll(outputs, this.#advanceVisible());
    // With fewer batches in flight, a flush that `epochsMax` held back may go ahead.
    pushAll(outputs, this.#flush(false));
    return outputs;
  }

  #onQuiet(clock: number): readonly ClientOutput[] {
    const { rank } = this.#config;
    for (const [owner] of this.#pushedClocks.entries()) {
      if (owner === rank) continue;
      this.#pushedClocks[owner] = clock;
      this.#included[owner] = this.#epoch;
    }
    return this.#advanceVisible();
  }

  #onAnswer(id: number, from: number, clock: number): readonly ClientOutput[] {
    const request = this.#requests.get(id);
    assert(request?.pendingOwners.delete(from) === true, 'an answer is to a question');
    const answered = this.#answered[request.table];
    if (request.allRows && answered) answered[from] = Math.max(answered[from] ?? 0, clock);
    if (request.pendingOwners.size > 0) return [];
    this.#requests.delete(id);
    return [{ kind: 'grant', id }];
  }

  #advanceVisible(): readonly ClientOutput[] {
    const outputs: ClientOutput[] = [];
    for (let table = 0; table < this.#visible.length; table++) {
      const clocks = this.#config.eager ? this.#pushedClocks : (this.#answered[table] ?? []);
      const clock = minBy(clocks);
      if (clock <= (this.#visible[table] ?? 0)) continue;
      this.#visible[table] = clock;
      outputs.push({ kind: 'visible', table, clock });
    }
    return outputs;
  }
}
