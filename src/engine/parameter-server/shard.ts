// The shard is the set of table rows that a host owns, as a pure state machine. It decides when a batch is applied,
// which reads wait, and which rows are pushed to which host. The caller handles the bytes.
//
//   host ── batch {epoch, clock} ──▶ owner     apply; rows become dirty for all hosts that hold them
//   host ◀── values {clock, includes} ── owner     when the clocks of all others have advanced
//   host ── ask {rows, required} ──▶ owner     from now on the host holds the rows; the ask waits until `required`
//
// Values for host h need the clocks of all hosts but h, which adds its own deltas itself (client.ts). So between two
// hosts a clock takes one trip, not two. No other host has a complete copy of these rows: a run that loses their
// owner ends. In an ordered run (bulk-synchronous) batches are held until those of all hosts have arrived, and are
// applied in rank order, so that sums do not depend on the order of arrival.
import { assert } from '../../base/assert.ts';
import { RowSet, type RowList } from './row-set.ts';
import { VectorClock } from './vector-clock.ts';

export type ShardTable = {
  readonly rows: number;
  readonly held: boolean;
  /** True if hosts cache only a limited number of rows. At the end they get final values only for those rows. */
  readonly bounded?: boolean;
  /** True if the owner combines deltas with a reducer instead of adding them. The sender then needs the row back. */
  readonly reduced?: boolean;
};

export type ShardConfig = {
  readonly rank: number;
  readonly size: number;
  /** For each table: its total number of rows, and whether every host holds all of its rows. */
  readonly tables: readonly ShardTable[];
  /** True: values are pushed as clocks advance. False: they are sent only in answer to asks. */
  readonly eager: boolean;
  /** Pushes changed rows without waiting for clocks. */
  readonly asynchronous: boolean;
  readonly ordered: boolean;
  /** Maximum unconfirmed batches of a client. The shard confirms after half as many, even with nothing to send. */
  readonly epochsMax: number;
  /** Clocks of the run, unless it ends early. After the last, every host gets all rows that ever changed. */
  readonly clocks: number;
};

type Ask = {
  readonly from: number;
  readonly id: number;
  readonly table: number;
  readonly rows: RowList | 'all';
  readonly required: number;
};

export type ShardInput =
  /** A part of a batch; `last` completes the batch. If `from` is this rank, this host has cut a batch. */
  | {
      readonly kind: 'batch';
      readonly from: number;
      readonly epoch: number;
      readonly clock: number;
      readonly last: boolean;
      /** True if the sender has changed no rows. */
      readonly silent?: boolean;
    }
  /** Rows that were changed by an applied part. */
  | {
      readonly kind: 'touched';
      readonly from: number;
      readonly table: number;
      readonly rows: RowList;
    }
  | ({ readonly kind: 'ask' } & Ask)
  /** The cache of `from` has dropped rows. */
  | { readonly kind: 'drop'; readonly from: number; readonly table: number; readonly rows: RowList }
  /** The run ends early, after this many clocks. */
  | { readonly kind: 'last'; readonly clocks: number }
  /** The link to `to` is full, or has room again. */
  | { readonly kind: 'full' | 'room'; readonly to: number }
  /** The links are idle: changed rows may be sent early. */
  | { readonly kind: 'idle' };

export type PushedRows = { readonly table: number; readonly rows: RowSet };

export type ShardOutput =
  /** The received part is to be applied now. */
  | { readonly kind: 'apply'; readonly from: number }
  /** The received part is to be kept until its epoch is complete. */
  | { readonly kind: 'hold'; readonly from: number; readonly epoch: number }
  /** Apply all kept parts of this epoch by rank, and by arrival within a rank. `silent`: no part has deltas. */
  | { readonly kind: 'applyHeld'; readonly epoch: number; readonly silent: boolean }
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

type Holder = {
  /** By table: rows whose changes are sent to this host; undefined: all. */
  readonly held: (RowSet | undefined)[];
  readonly dirty: RowSet[];
  readonly parked: Ask[];
  pushedClock: number;
  pushedEpoch: number;
  /** True while a batch has arrived only in part. Values cannot be pushed then: their `includes` would be wrong. */
  open: boolean;
  full: boolean;
  final: boolean;
};

export class Shard {
  readonly #config: ShardConfig;
  readonly #clocks: VectorClock;
  readonly #epochs: number[];
  readonly #holders: readonly Holder[];
  readonly #changed: RowSet[] = [];
  readonly #tables: ShardTable[] = [];
  /** In an ordered run: the last epoch that was applied. `#loud` has the later epochs with deltas. */
  #applied = 0;
  #last: number;
  readonly #loud = new Set<number>();

  constructor(config: ShardConfig) {
    const { size, tables } = config;
    this.#config = config;
    this.#last = config.clocks;
    this.#clocks = new VectorClock(size);
    this.#epochs = new Array<number>(size).fill(0);
    this.#holders = Array.from({ length: size }, () => ({
      held: [],
      dirty: [],
      parked: [],
      pushedClock: 0,
      pushedEpoch: 0,
      open: false,
      full: false,
      final: false,
    }));
    for (const table of tables) this.addTable(table);
  }

  /** Adds a table that has not been written to yet. */
  addTable(table: ShardTable): void {
    this.#tables.push(table);
    this.#changed.push(new RowSet(table.rows));
    for (const { held, dirty } of this.#holders) {
      held.push(table.held ? undefined : new RowSet(table.rows));
      dirty.push(new RowSet(table.rows));
    }
  }

  step(input: ShardInput): readonly ShardOutput[] {
    switch (input.kind) {
      case 'batch':
        return this.#batch(input);
      case 'touched':
        this.#touch(input.from, input.table, input.rows);
        return [];
      case 'ask':
        return this.#ask(input);
      case 'drop': {
        const held = this.#holder(input.from).held[input.table];
        const dirty = this.#holder(input.from).dirty[input.table];
        if (held !== undefined) removeList(held, input.rows);
        if (dirty !== undefined) removeList(dirty, input.rows);
        return [];
      }
      case 'last':
        this.#last = input.clocks;
        return this.pushes();
      case 'full':
        this.#holder(input.to).full = true;
        return [];
      case 'room':
        this.#holder(input.to).full = false;
        return this.#pushTo(input.to, false);
      case 'idle':
        return this.#others().flatMap((to) => this.#pushTo(to, true));
    }
  }

  /** Number of clocks that this shard's rows contain from every host. */
  get clock(): number {
    return this.#clocks.min();
  }

  /** True once all hosts have been sent their final values. */
  get finished(): boolean {
    return this.#others().every((to) => this.#holder(to).final);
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
    const parked = this.#holders.flatMap(({ parked: asks }) => asks.map(({ id }) => id));
    const dirty = this.#holders
      .map((holder, to) => `${to}:${holder.dirty.map(String).join('')}`)
      .filter((_, to) => to !== this.#config.rank);
    const waiting = parked.length > 0 ? ` parked=${parked.join(',')}` : '';
    const epochs = this.#epochs.join(' ');
    const clocks = this.#clocks.toString();
    return `clocks=${clocks} epochs=[${epochs}] dirty ${dirty.join(' ')}${waiting}`;
  }

  #holder(rank: number): Holder {
    const holder = this.#holders[rank];
    assert(holder !== undefined, 'the host takes part');
    return holder;
  }

  #others(): readonly number[] {
    return this.#holders.flatMap((_, rank) => (rank === this.#config.rank ? [] : [rank]));
  }

  /** Clocks that values for `to` contain: the clocks of all other hosts; in an ordered run, of all hosts. */
  #clockFor(to: number): number {
    return this.#config.ordered ? this.#clocks.min() : this.#clocks.minExcept(to);
  }

  #batch(input: Extract<ShardInput, { kind: 'batch' }>): readonly ShardOutput[] {
    const { from, epoch, clock, last, silent = false } = input;
    const { rank, ordered } = this.#config;
    assert(epoch === (this.#epochs[from] ?? 0) + 1, 'batches arrive once and in order');
    const outputs: ShardOutput[] = [];
    if (ordered) outputs.push({ kind: 'hold', from, epoch });
    else if (from !== rank) outputs.push({ kind: 'apply', from });
    const holder = this.#holder(from);
    holder.open = !last;
    if (!last) return outputs;
    this.#epochs[from] = epoch;
    this.#clocks.advance(from, clock);
    if (ordered) {
      if (!silent) this.#loud.add(epoch);
      // An epoch is applied once all hosts have sent it. The epochs of two hosts may differ: after a quiet clock a
      // host waits for no values, so its next batch may overtake another host's last one.
      if (Math.min(...this.#epochs) === this.#applied) return outputs;
      this.#applied += 1;
      const isSilent = !this.#loud.delete(this.#applied);
      outputs.push({ kind: 'applyHeld', epoch: this.#applied, silent: isSilent });
      if (isSilent) outputs.push(...this.#beQuiet());
    }
    outputs.push({ kind: 'clock', clock: this.#clockFor(rank) });
    return outputs;
  }

  /** Skips a push: all hosts know already that nothing has changed. */
  #beQuiet(): readonly ShardOutput[] {
    const clock = this.#clocks.min();
    for (const holder of this.#holders) {
      holder.pushedClock = clock;
      holder.pushedEpoch = this.#applied;
    }
    return [{ kind: 'quiet', clock }];
  }

  /**
   * The values to send now. Call it after the outputs of `batch` are carried out: only then are the changed rows known.
   */
  pushes(): readonly ShardOutput[] {
    return this.#others().flatMap((to) => this.#pushTo(to, false));
  }

  #touch(from: number, table: number, rows: RowList): void {
    this.#changed[table]?.addList(rows);
    const isReduced = this.#tables[table]?.reduced === true;
    this.#holders.forEach((holder, to) => {
      if (to === this.#config.rank) return;
      // The sender already has its deltas in its cache. But in an ordered run, or with a reducer, it needs the result.
      if (to === from && !this.#config.ordered && !isReduced) return;
      const held = holder.held[table];
      const dirty = holder.dirty[table];
      assert(dirty !== undefined, 'the table is of the run');
      if (held === undefined) dirty.addList(rows);
      else addHeld(dirty, held, rows);
    });
  }

  #ask(ask: Ask): readonly ShardOutput[] {
    const holder = this.#holder(ask.from);
    const dirty = holder.dirty[ask.table];
    assert(dirty !== undefined, 'the table is of the run');
    const held = holder.held[ask.table];
    if (held !== undefined && ask.rows !== 'all') {
      // A limited cache has no initial values, so it also needs rows that never changed.
      const isBounded = this.#tables[ask.table]?.bounded === true;
      addMissing(dirty, held, ask.rows, isBounded ? undefined : this.#changed[ask.table]);
      held.addList(ask.rows);
    }
    holder.parked.push(ask);
    return this.#pushTo(ask.from, false);
  }

  #pushTo(to: number, early: boolean): readonly ShardOutput[] {
    const { eager, asynchronous, epochsMax } = this.#config;
    const holder = this.#holder(to);
    if (holder.full || holder.open || holder.final) return [];
    const clock = this.#clockFor(to);
    const includes = this.#epochs[to] ?? 0;
    const finished = this.#clocks.min() >= this.#last;
    const ready = holder.parked.filter(({ required }) => clock >= required);
    const moved = clock > holder.pushedClock || includes > holder.pushedEpoch;
    // A confirmation is due after half of `epochsMax` batches: a client with too many unconfirmed batches stalls.
    const confirms = includes >= holder.pushedEpoch + Math.ceil(epochsMax / 2);
    const changed = () => holder.dirty.some((rows) => !rows.isEmpty());
    const due =
      finished ||
      ready.length > 0 ||
      (eager ? clock > holder.pushedClock || confirms : moved) ||
      ((asynchronous || early) && eager && changed());
    if (!due) return [];
    for (const ask of ready) holder.parked.splice(holder.parked.indexOf(ask), 1);
    const rows = finished ? this.#lastRows(holder) : this.#takeDirty(holder, eager ? 'all' : ready);
    holder.pushedClock = clock;
    holder.pushedEpoch = includes;
    // Without eager pushes, only an answer states how fresh its rows are.
    const said = eager || ready.length > 0 || finished ? clock : -1;
    const answers = ready.map(({ id }) => id);
    holder.final = finished;
    return [{ kind: 'push', to, clock: said, includes, answers, rows, final: finished }];
  }

  /** All rows that ever changed; of bounded tables, only the rows that the holder caches. */
  #lastRows(holder: Holder): readonly PushedRows[] {
    return this.#changed.map((changed, table) => {
      const rows = copyOf(changed);
      const held = holder.held[table];
      if (held !== undefined && this.#tables[table]?.bounded === true) rows.keep(held);
      return { table, rows };
    });
  }

  #takeDirty(holder: Holder, of: 'all' | readonly Ask[]): readonly PushedRows[] {
    const taken: PushedRows[] = [];
    holder.dirty.forEach((dirty, table) => {
      if (dirty.isEmpty()) return;
      const rows = copyOf(dirty);
      if (of !== 'all') {
        const asked = new RowSet(rows.rows);
        for (const ask of of) {
          if (ask.table !== table) continue;
          asked.addList(ask.rows === 'all' ? { first: 0, count: rows.rows } : ask.rows);
        }
        rows.keep(asked);
        for (const row of rows.toRows()) dirty.delete(row);
      } else dirty.clear();
      if (!rows.isEmpty()) taken.push({ table, rows });
    });
    return taken;
  }
}

function copyOf(set: RowSet): RowSet {
  const copy = new RowSet(set.rows);
  copy.addAll(set);
  return copy;
}

function eachRow(list: RowList, act: (row: number) => void): void {
  if ('rows' in list) list.rows.forEach(act);
  else for (let row = list.first; row < list.first + list.count; row++) act(row);
}

function removeList(set: RowSet, list: RowList): void {
  eachRow(list, (row) => set.delete(row));
}

/** dirty ← dirty ∪ (rows ∩ held). */
function addHeld(dirty: RowSet, held: RowSet, list: RowList): void {
  eachRow(list, (row) => {
    if (held.has(row)) dirty.add(row);
  });
}

/** Marks newly cached rows as dirty. If `changed` is given, only the rows in that set are marked. */
function addMissing(dirty: RowSet, held: RowSet, list: RowList, changed?: RowSet): void {
  eachRow(list, (row) => {
    if (!held.has(row) && (changed?.has(row) ?? true)) dirty.add(row);
  });
}
