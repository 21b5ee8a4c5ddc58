// A host's part in a data-parallel run. It carries out the decisions of two pure state machines, ../parameter-server/client.ts and
// ../parameter-server/shard.ts, on the host's tables and its links to the other hosts. It is driven by real threads, sockets and timers
// (run.ts), or by a simulation (src/engine/simulator).
//
//   workers ── clocks, wants ──▶ ┌────────┐ ── batches, asks ──▶ owners
//                                │  node  │ ◀── values ────────
//   tables  ◀── install, apply ─ └────────┘ ◀── batches, asks ── other clients
//
// Work on large tables is slow, so it is split into steps, and the host serves other hosts between them (participant.ts). The
// next input waits until the last step. The payload of a packet is read before the first pause.
import { minBy } from '../../base/lists.ts';
import type { Steps } from '../../base/steps.ts';
import type { Network, Packet } from '../transport/network.ts';
import { acquirePayloadCopy, releasePayload, retainPayload } from '../transport/payloads.ts';
import type { ClientOutput } from '../parameter-server/client.ts';
import type {
  ShardConfig,
  ShardInput,
  ShardOutput,
  ShardTable,
} from '../parameter-server/shard.ts';
import {
  defaultMachines,
  type ClientLike,
  type StateMachines,
  type ShardLike,
} from './machines.ts';
import type { PeerMessage, PeerMessageBody } from './messages.ts';
import type { Outbox } from './outbox.ts';
import { decodeRowIds, alwaysFreshClock } from './ports.ts';
import type { ClockStatus } from './clock-status.ts';
import type { NodeControl, NodeStore, Payloads, TouchedRows } from './ports.ts';

/** Sends packets to other hosts, and tells whether a host can take more. */
export type NodeOutbox = Pick<Outbox, 'send' | 'canSend' | 'isEmpty'>;

type NodeConfig = Omit<ShardConfig, 'rank' | 'size'> & { readonly run: number };

/** Rows that a worker waits for, and the clock that they must contain. */
export type RowRequest = {
  readonly id: number;
  readonly table: number;
  /** Undefined: all rows. */
  readonly rows: Int32Array | undefined;
  readonly required: number;
};

/** The rows that were asked of each owner; an empty list stands for all. */
type SentRequest = { readonly table: number; readonly owners: ReadonlyMap<number, Int32Array> };

export class ServerNode {
  readonly #config: NodeConfig;
  readonly #network: Pick<Network, 'rank' | 'size' | 'send'>;
  readonly #store: NodeStore;
  readonly #control: NodeControl;
  readonly #outbox: NodeOutbox;
  readonly #peers: readonly number[];
  readonly #client: ClientLike;
  readonly #shard: ShardLike;
  /** Copies of the batches sent, by epoch and owner: retained until the values of that owner contain them. */
  readonly #sentBatches = new Map<number, Payloads[]>();
  /** Ordered runs: parts of batches that arrived, by rank, until all hosts have sent theirs. */
  readonly #heldParts: { readonly epoch: number; readonly payload: Uint8Array }[][];
  readonly #tables: ShardTable[];
  #createdTableCount = 0;
  readonly #requests = new Map<number, SentRequest>();
  readonly #finalFrom = new Set<number>();
  #clock = 0;
  #clocks: number;
  /** `foldedClocks()` at the last flush, to detect new deltas; −1 if that flush left some deltas behind. */
  #foldsAtLastFlush = -1;
  /** True if something that workers wait for has changed since they were last woken. */
  #mustWake = false;
  #payload: Uint8Array = new Uint8Array(0);

  constructor(
    config: NodeConfig,
    ports: {
      readonly network: Pick<Network, 'rank' | 'size' | 'send'>;
      readonly store: NodeStore;
      readonly control: NodeControl;
      readonly outbox: NodeOutbox;
      readonly machines?: StateMachines | undefined;
    },
  ) {
    this.#config = config;
    this.#clocks = config.clocks;
    this.#tables = [...config.tables];
    this.#network = ports.network;
    this.#store = ports.store;
    this.#control = ports.control;
    this.#outbox = ports.outbox;
    const { rank, size } = ports.network;
    const { tables, eager, asynchronous, ordered, clocks, epochsMax } = config;
    this.#peers = Array.from({ length: size }, (_, to) => to).filter((to) => to !== rank);
    const { client, shard } = ports.machines ?? defaultMachines;
    this.#client = client({ rank, size, tables: tables.length, eager, epochsMax });
    this.#shard = shard({ rank, size, tables, eager, asynchronous, ordered, clocks, epochsMax });
    this.#heldParts = Array.from({ length: size }, () => []);
  }

  /** Clocks of this host whose deltas have been flushed. */
  get clock(): number {
    return this.#clock;
  }

  /** All hosts have finished all clocks, and no host waits for data of this one. */
  get finished(): boolean {
    const hasAll = this.#finalFrom.size === this.#network.size - 1;
    return hasAll && this.#shard.finished && this.#outbox.isEmpty;
  }

  /** Describes what this host waits for, for a timeout message. */
  get waitingFor(): string {
    const { rank, clock } = this.#shard.slowest;
    const pendingReads = this.#requests.size > 0 ? `, ${this.#requests.size} reads wait` : '';
    return `clock ${clock + 1} of rank ${rank}${pendingReads}`;
  }

  /** Clocks of all hosts, as far as this one knows, and the slowest of the others. */
  get clockStatus(): ClockStatus {
    const clocks = this.#shard.clocks.with(this.#network.rank, this.#clock);
    const minClock = minBy(this.#peers, (rank) => clocks[rank] ?? 0);
    return { clocks, waitsFor: this.#peers.find((rank) => clocks[rank] === minClock) };
  }

  /** Counts of buffered data: sent batches not yet confirmed, and received batch parts not yet applied. */
  get buffered(): { readonly batches: number; readonly heldParts: number } {
    const heldParts = this.#heldParts.reduce((sum, parts) => sum + parts.length, 0);
    return { batches: this.#sentBatches.size, heldParts };
  }

  toString(): string {
    return `client ${this.#client.toString()} | shard ${this.#shard.toString()}`;
  }

  *onWorkerProgress(): Steps {
    yield* this.#adoptTables();
    this.#sendEvictions();
    const clock = this.#control.hostClock();
    // `lastClock` must be read after `hostClock`: a worker sets `lastClock` before it gets past that clock.
    yield* this.#adoptLastClock();
    if (clock <= this.#clock || !this.#canSendToAll()) return;
    this.#clock = clock;
    yield* this.#runClientOutputs(this.#client.step({ kind: 'clock', clock }));
    this.#wakeWorkers();
  }

  /** Rank 0 notifies the others of an early end, before it sends the clocks that follow. */
  *#adoptLastClock(): Steps {
    const clocks = this.#control.lastClock();
    if (clocks === 0 || clocks === this.#clocks) return;
    if (this.#network.rank === 0)
      for (const to of this.#peers) this.#send(to, { kind: 'last', totalClocks: clocks });
    this.#clocks = clocks;
    yield* this.#runShardOutputs(this.#shard.step({ kind: 'last', clocks }));
  }

  /** Asks the owners for rows that a worker needs. */
  *request(request: RowRequest): Steps {
    const { id, table, required } = request;
    yield* this.#adoptTables();
    // Drops must be sent first: an owner sends no values for rows that it believes this host still caches.
    this.#sendEvictions();
    const owners = request.rows
      ? this.#groupByOwner(table, request.rows)
      : new Map(this.#peers.map((owner) => [owner, new Int32Array()]));
    this.#requests.set(id, { table, owners });
    const whole = request.rows === undefined;
    const outputs = this.#client.step({
      kind: 'want',
      id,
      table,
      ownerRanks: [...owners.keys()],
      whole,
    });
    for (const [to, rows] of owners) {
      const bytes = new Uint8Array(rows.buffer);
      this.#send(to, { kind: 'ask', id, table, required, whole }, bytes);
    }
    yield* this.#runClientOutputs(outputs);
    this.#wakeWorkers();
  }

  /** Called when the links are idle: changes and values may go out early. */
  *idle(): Steps {
    if (!this.#canSendToAll() || this.#config.ordered || this.finished) return;
    const hasDeltas = this.#control.foldedClocks() !== this.#foldsAtLastFlush;
    if (hasDeltas && this.#clock < this.#clocks) {
      yield* this.#runClientOutputs(this.#client.step({ kind: 'idle' }));
    }
    yield* this.#runShardOutputs(this.#shard.step({ kind: 'idle' }));
    this.#wakeWorkers();
  }

  *onDrain(to: number): Steps {
    yield* this.#runShardOutputs(this.#shard.step({ kind: 'room', to }));
    yield* this.onWorkerProgress();
    this.#wakeWorkers();
  }

  /** Handles a packet of this run from another host. @throws if the store rejects its rows */
  *packet(from: number, packet: Packet): Steps {
    // Callers handle faults and endings themselves.
    const message = packet.header as Exclude<PeerMessage, { kind: 'fault' | 'ending' }>;
    yield* this.#adoptTables();
    this.#payload = packet.payload;
    switch (message.kind) {
      case 'batch': {
        const { epoch, clock, last, silent } = message;
        yield* this.#runShardOutputs(
          this.#shard.step({ kind: 'batch', from, epoch, clock, last, silent }),
        );
        if (last) yield* this.#runShardOutputs(this.#shard.pushes());
        break;
      }
      case 'ask': {
        const { id, table, required: minClock, whole } = message;
        const rows = whole ? ('all' as const) : decodeRowIds(packet.payload);
        yield* this.#runShardOutputs(
          this.#shard.step({ kind: 'ask', from, id, table, rows, minClock }),
        );
        break;
      }
      case 'table':
        this.#store.registerTable(message.creationIndex, message.definition);
        yield* this.#adoptTables();
        break;
      case 'last':
        this.#control.setLastClock(message.totalClocks);
        yield* this.#adoptLastClock();
        break;
      case 'drop': {
        const { table } = message;
        const rows = { rows: decodeRowIds(packet.payload) };
        yield* this.#runShardOutputs(this.#shard.step({ kind: 'drop', from, table, rows }));
        break;
      }
      case 'values': {
        const { clock, includes, answers, last, final } = message;
        if (last && final) this.#finalFrom.add(from);
        const answered = last ? answers.flatMap((id) => this.#requests.get(id) ?? []) : [];
        const values = { kind: 'values', from, clock, includes, answers, last } as const;
        const [install, ...outputs] = this.#client.step(values);
        if (install !== undefined) yield* this.#runClientOutputs([install]);
        // The order matters. Install before marking, because any worker may read a row once it is marked. Mark before
        // granting, because the woken workers check the marks.
        for (const request of answered) this.#markAnswered(request, from, clock);
        yield* this.#runClientOutputs(outputs);
        break;
      }
    }
    this.#wakeWorkers();
  }

  /** Wakes the workers if needed. Called once per input, so that many changes cause only one wake-up. */
  #wakeWorkers(): void {
    if (!this.#mustWake) return;
    this.#mustWake = false;
    this.#control.wake();
  }

  /** Registers the tables that workers have created. Other hosts are told of a table before they get its rows. */
  *#adoptTables(): Steps {
    for (const { created: definition, table } of this.#store.newTables()) {
      this.#tables.push(table);
      const creationIndex = this.#createdTableCount++;
      for (const to of this.#peers) this.#send(to, { kind: 'table', creationIndex, definition });
      this.#shard.addTable(table);
      yield* this.#runClientOutputs(this.#client.addTable());
    }
    this.#wakeWorkers();
  }

  #groupByOwner(table: number, rows: Int32Array): ReadonlyMap<number, Int32Array> {
    const lists = this.#peers.map(
      (owner) => [owner, this.#store.selectOwned(table, rows, owner)] as const,
    );
    return new Map(lists.filter(([, list]) => list.length > 0));
  }

  /** Notifies owners which rows this host no longer caches. */
  #sendEvictions(): void {
    for (const { table, rows } of this.#store.takeEvictedRows()) {
      for (const [to, list] of this.#groupByOwner(table, rows)) {
        this.#send(to, { kind: 'drop', table }, new Uint8Array(list.buffer));
      }
    }
  }

  /** True if every other host can take more packets. */
  #canSendToAll(): boolean {
    return this.#peers.every((to) => this.#outbox.canSend(to));
  }

  #send(to: number, body: PeerMessageBody, payload: Uint8Array = new Uint8Array(0)): void {
    const header: PeerMessage = { ...body, run: this.#config.run };
    this.#outbox.send(to, { header, payload });
  }

  /** Carries out the decisions of the client, this host's reading side. */
  *#runClientOutputs(outputs: readonly ClientOutput[]): Steps {
    for (const output of outputs) {
      switch (output.kind) {
        case 'cut':
          yield* this.#flushBatches(output);
          break;
        case 'install':
          this.#installValues(output.from, output.replayEpochs);
          break;
        case 'release':
          this.#releaseBatches(output.owner, output.epoch);
          break;
        case 'visible':
          this.#control.setTableClock(output.table, output.clock);
          this.#mustWake = true;
          break;
        case 'grant':
          this.#requests.delete(output.id);
          this.#control.grant(output.id);
          this.#mustWake = true;
          break;
      }
    }
  }

  /** Takes the changes of this host's workers out of the tables, and sends each owner its batch. */
  *#flushBatches({ epoch, clock, early }: Extract<ClientOutput, { kind: 'cut' }>): Steps {
    const { ordered } = this.#config;
    const { rank } = this.#network;
    const folds = this.#control.foldedClocks();
    const {
      parts,
      own: localRows,
      silent,
    } = ordered
      ? { ...(yield* this.#store.flushOrdered()), own: [] }
      : { ...(yield* this.#store.flush({ early, last: clock >= this.#clocks })), silent: false };
    const isComplete = !early || parts.every((payloads) => payloads.length === 0);
    this.#foldsAtLastFlush = isComplete ? folds : -1;
    // An ordered run keeps no copies: this host's changes come back in the owners' sums.
    if (!ordered)
      this.#sentBatches.set(
        epoch,
        parts.map((payloads) => payloads.map(retainPayload)),
      );
    for (const to of this.#peers) {
      const payloads = parts[to] ?? [];
      this.#store.countSent(payloads);
      const count = Math.max(1, payloads.length);
      for (let i = 0; i < count; i++) {
        const last = i === count - 1;
        this.#send(to, { kind: 'batch', epoch, clock, last, silent }, payloads[i]);
        if (!last) yield;
      }
    }
    const localBatch = { kind: 'batch', from: rank, epoch, clock, last: true, silent } as const;
    yield* this.#runShardOutputs(this.#shard.step(localBatch));
    this.#markTouched(rank, localRows);
    yield* this.#runShardOutputs(this.#shard.pushes());
  }

  /** Replaces cached rows with the arriving values, and adds this host's later batches on top. */
  #installValues(from: number, replay: readonly number[]): void {
    if (this.#payload.length === 0) return;
    const batches = replay.flatMap((epoch) => this.#sentBatches.get(epoch)?.[from] ?? []);
    this.#store.install(this.#payload, from, batches);
  }

  /** Drops the copies of batches up to this epoch: the owner's values contain them. */
  #releaseBatches(owner: number, epoch: number): void {
    for (const [batchEpoch, owners] of this.#sentBatches) {
      if (batchEpoch > epoch) break;
      owners[owner]?.forEach(releasePayload);
      owners[owner] = [];
    }
    const { oldest } = this.#client;
    for (const batchEpoch of [...this.#sentBatches.keys()]) {
      if (batchEpoch < oldest) this.#sentBatches.delete(batchEpoch);
    }
  }

  /** Marks rows that a worker has waited for as fresh. */
  #markAnswered({ table, owners }: SentRequest, from: number, clock: number): void {
    const staysFresh = this.#config.eager && !this.#tables[table]?.onDemand;
    this.#store.markFresh(table, owners.get(from)!, staysFresh ? alwaysFreshClock : clock);
  }

  /** Tells the shard which of its rows have changed, so that their values go out to other hosts. */
  #markTouched(from: number, touched: readonly TouchedRows[]): void {
    for (const { table, rows } of touched) {
      this.#shard.step({ kind: 'touched', from, table, rows } satisfies ShardInput);
    }
  }

  /** Carries out the decisions of the shard, this host as an owner of rows. */
  *#runShardOutputs(outputs: readonly ShardOutput[]): Steps {
    for (const output of outputs) {
      switch (output.kind) {
        case 'apply':
          if (this.#payload.length > 0) {
            this.#markTouched(output.from, this.#store.apply(this.#payload));
          }
          break;
        case 'hold':
          if (output.from !== this.#network.rank && this.#payload.length > 0) {
            const payload = acquirePayloadCopy(this.#payload);
            this.#heldParts[output.from]?.push({ epoch: output.epoch, payload });
          }
          break;
        case 'applyHeld':
          if (!output.hasNoUpdates)
            this.#markTouched(this.#network.rank, this.#store.clearReplaced());
          yield* this.#applyHeld(output.epoch);
          break;
        case 'quiet':
          yield* this.#runClientOutputs(this.#client.step({ kind: 'quiet', clock: output.clock }));
          break;
        case 'clock':
          this.#control.setShardClock(output.clock);
          this.#mustWake = true;
          break;
        case 'push':
          yield* this.#sendValues(output);
          break;
      }
    }
  }

  /** Ordered runs: once all hosts have sent an epoch's changes, adds them in rank order. */
  *#applyHeld(epoch: number): Steps {
    for (const [rank, parts] of this.#heldParts.entries()) {
      if (rank === this.#network.rank) this.#markTouched(rank, yield* this.#store.foldLocal());
      while (parts[0]?.epoch === epoch) {
        const { payload } = parts.shift()!;
        this.#markTouched(rank, this.#store.apply(payload));
        releasePayload(payload);
        yield;
      }
    }
  }

  /** Sends changed rows to a host that caches them. */
  *#sendValues(push: Extract<ShardOutput, { kind: 'push' }>): Steps {
    const { to, clock, includes, answers, final } = push;
    const payloads = yield* this.#store.values(push.rows, final);
    this.#store.countSent(payloads);
    const count = Math.max(1, payloads.length);
    for (let i = 0; i < count; i++) {
      const last = i === count - 1;
      this.#send(to, { kind: 'values', clock, includes, answers, last, final }, payloads[i]);
      if (!last) yield;
    }
    if (!this.#outbox.canSend(to)) this.#shard.step({ kind: 'full', to });
  }
}
