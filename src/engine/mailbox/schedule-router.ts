// A host's mailbox in a run of a scheduled program. It relays messages and shared bytes between the scheduler on rank 0
// and the workers on all hosts.
//
//   scheduler ─ring─▶ ┌─────────┐ ══ shared, work, end ══▶ ┌─────────┐ ─ring─▶ worker
//             ◀─ring─ │ rank 0  │ ◀═ shared, report ══════ │ rank r  │ ◀─ring─
//                     └─────────┘                          └─────────┘
//
// The messages of a thread stay in order, so bytes arrive before the work that needs them. With more than two hosts,
// the direct link between two of them may be slower than the route through rank 0. So a worker's report is held until
// every receiver other than rank 0 has confirmed the worker's bytes:
//
//   rank i ══ shared … flush ══▶ rank j ══ flushed ══▶ rank i ══ report ══▶ rank 0
import { assert } from '../../base/assert.ts';
import { copyBytes } from '../../base/copy.ts';
import { limits } from '../../base/limits.ts';
import type {
  Assignment,
  SchedulerMessage,
  PieceTransfer,
  Receiver,
  Report,
  WorkerReport,
  WorkerMessage,
  WorkOrder,
  Sender,
} from '../runtime/messages.ts';
import type { Packet } from '../transport/network.ts';
import { acquirePayload, releasePayload, retainPayload } from '../transport/payloads.ts';
import type { ClusterPlan } from '../runtime/plan.ts';
import { allHosts } from '../runtime/sharing.ts';
import type { SpaceRange, Spaces } from '../runtime/spaces.ts';
import { BroadcastTree } from './broadcast-tree.ts';
import { CollectiveExchange } from './collective-exchange.ts';
import { packValue, unpackValue } from './long-values.ts';
import type { RouterMessage, RouterMessageBody } from './messages.ts';
import type { Outbox } from './outbox.ts';
import type { ClockStatus } from './clock-status.ts';

type RouterPorts = {
  readonly cluster: ClusterPlan;
  readonly outbox: Pick<Outbox, 'send' | 'canSend' | 'waitMs'>;
  /** Runs a copy to or from the host's memory. A pipelined run locks the tables: pushes read them, and the scheduler folds. */
  withLock(kind: 'read' | 'write', copy: () => void): void;
  /** The host's memory. `spaces` has the addresses of buffers and tables in it. */
  readonly memory: Uint8Array;
  readonly spaces: Spaces;
  /** Tables come first in `spaces`, and `bytesSent` has a counter for each. */
  readonly tables: readonly { readonly rowBytes: number }[];
  /** The rings of this host's workers. */
  readonly workers: readonly {
    readonly inbox: Sender<Assignment>;
    readonly messages: Receiver<WorkerMessage<Uint8Array>>;
  }[];
  /** The scheduler's rings, on rank 0. */
  readonly scheduler:
    | { readonly inbox: Sender<WorkerReport>; readonly outgoing: Receiver<SchedulerMessage> }
    | undefined;
  /** `thread`: the index of a worker on this host. */
  raiseSignal(thread: number): void;
  wakeWorker(thread: number): void;
  wakeScheduler(): void;
  /** Called before a worker of this host gets work. */
  expectReport(): void;
};

/** Forwards messages. Yields while there is no message, or no capacity to send one. */
type Forwarder = Generator<void, void>;

/** A range of a space on another host, and the address of its bytes on this one. */
type AddressedRange = SpaceRange & { readonly at: number };

const emptyPayload = new Uint8Array(0);

export class ScheduleRouter {
  /** Bytes sent, by table. */
  readonly bytesSent: number[];
  readonly #ports: RouterPorts;
  readonly #exchange: CollectiveExchange;
  readonly #tree: BroadcastTree;
  readonly #forwarders: readonly Forwarder[];
  /** Reports that wait for space in the scheduler's ring. */
  readonly #reports: WorkerReport[] = [];
  /** Assignments that did not fit into a worker's ring yet, by worker of this host. */
  readonly #assigned: readonly Assignment[][];
  /** On rank 0, by worker: the clocks of its assignments that have no report yet, oldest first. */
  readonly #inFlight = new Map<number, number[]>();
  /** On rank 0, by clock: the number of reports that the scheduler lacks. */
  readonly #undelivered = new Map<number, number>();
  /** By worker: the ranks that have not yet confirmed that worker's shared bytes. */
  readonly #unflushed = new Map<number, Set<number>>();
  #hasUnannouncedReports = false;
  #queuedAssignments = 0;
  #clock = 0;
  #ended = false;
  #pumping = false;

  constructor(ports: RouterPorts) {
    this.#ports = ports;
    this.bytesSent = ports.tables.map(() => 0);
    const { cluster, workers, scheduler } = ports;
    this.#exchange = new CollectiveExchange({
      memory: ports.memory,
      canSend: (to) => ports.outbox.canSend(to),
      send: (to, body, payload) => this.#send(to, body, payload),
      wake: () => ports.wakeWorker(0),
    });
    this.#tree = new BroadcastTree({
      rank: cluster.rank,
      size: cluster.size,
      canSend: (to) => ports.outbox.canSend(to),
      send: (to, body, payload) => this.#send(to, body, payload),
    });
    this.#assigned = workers.map(() => []);
    const workerForwarders = workers.map((ring, worker) =>
      this.#forwardWorkerMessages(ring.messages, cluster.firstWorker + worker),
    );
    this.#forwarders = scheduler
      ? [this.#forwardOrders(scheduler.outgoing), ...workerForwarders]
      : workerForwarders;
  }

  /** Number of clocks that this host has seen; at the end, all clocks of the run. */
  get clocks(): number {
    return this.#clock;
  }

  /** The schedule has ended, and all messages are sent. */
  get finished(): boolean {
    return this.#ended && this.#queuedAssignments === 0 && this.#ports.outbox.waitMs === undefined;
  }

  /** True while a message waits for space in a thread's ring. */
  get waitsForRing(): boolean {
    return this.#reports.length > 0 || this.#queuedAssignments > 0;
  }

  /** Describes what this host waits for, for a timeout message. */
  get waitingFor(): string {
    const { waitsFor } = this.#exchange;
    if (waitsFor !== undefined) return `rank ${waitsFor} in a collective at clock ${this.#clock}`;
    const child = this.#tree.waitsFor;
    if (child !== undefined) return `rank ${child} to relay a broadcast at clock ${this.#clock}`;
    for (const [worker, ranks] of this.#unflushed) {
      const [rank] = ranks;
      if (rank !== undefined) {
        return `rank ${rank} to take what worker ${worker} shared at clock ${this.#clock}`;
      }
    }
    const [oldest] = this.#inFlight;
    if (oldest === undefined) return `the schedule of clock ${this.#clock} from rank 0`;
    const [worker, [clock]] = oldest;
    return `the report of worker ${worker} on rank ${this.#findRank(worker)} at clock ${clock}`;
  }

  /** Rank 0 knows the clocks of all hosts. Any other host knows only its own clock, and waits for rank 0. */
  get clockStatus(): ClockStatus {
    const { rank, hosts } = this.#ports.cluster;
    if (rank > 0)
      return {
        clocks: hosts.map((_, hostRank) => (hostRank === rank ? this.#clock : 0)),
        waitsFor: this.#exchange.waitsFor ?? this.#tree.waitsFor ?? 0,
      };
    const clocks = hosts.map(() => this.#clock);
    for (const [worker, [oldest = this.#clock]] of this.#inFlight) {
      const hostRank = this.#findRank(worker);
      clocks[hostRank] = Math.min(clocks[hostRank]!, oldest);
    }
    const busy = [...this.#inFlight.keys()].map((worker) => this.#findRank(worker));
    return {
      clocks,
      waitsFor:
        this.#exchange.waitsFor ??
        this.#tree.waitsFor ??
        busy.find((hostRank) => hostRank !== rank),
    };
  }

  /** Called when progress may be possible: a ring has been written to, or a link has capacity. */
  pump(): void {
    if (this.#pumping) return;
    this.#pumping = true;
    try {
      this.#tree.pump();
      for (const forwarder of this.#forwarders) forwarder.next();
      for (let worker = 0; this.#queuedAssignments > 0 && worker < this.#assigned.length; worker++)
        this.#deliverAssignments(worker);
      this.#deliverReports();
    } finally {
      this.#pumping = false;
    }
  }

  /** Handles a packet of this run from another host. Only packets that may end a wait are followed by `pump`. */
  packet(from: number, packet: Packet): void {
    const message = packet.header as RouterMessage;
    switch (message.kind) {
      case 'piece':
        return this.#ports.spaces.allocatePiece(
          message.spaceId,
          message.bytes,
          message.capacityBytes,
        );
      case 'shared':
        return this.#storeShared(message.ranges, packet.payload);
      case 'broadcast':
        this.#storeShared(message.ranges, packet.payload);
        return this.#tree.add(message.ranges, packet.payload);
      case 'relayed':
        this.#tree.acknowledge(from);
        break;
      case 'segment':
        this.#exchange.receive(from, message, packet.payload);
        if (this.#exchange.isReceiving) return;
        break;
      case 'posted':
        this.#exchange.notePosted(from, message.sequence);
        break;
      case 'flush':
        this.#send(from, { kind: 'flushed', worker: message.worker });
        break;
      case 'flushed':
        this.#unflushed.get(message.worker)?.delete(from);
        break;
      case 'signal':
        this.#ports.raiseSignal(message.worker - this.#ports.cluster.firstWorker);
        return this.#ports.wakeWorker(message.worker - this.#ports.cluster.firstWorker);
      case 'work':
        return this.#assign(message, unpackValue(message.work, packet.payload));
      case 'report':
        this.#report(message.worker, message, unpackValue(message.partial, packet.payload));
        return this.#deliverReports();
      case 'end':
        this.#end(message.totalClocks);
        break;
    }
    this.pump();
  }

  *#forwardOrders(orders: Receiver<SchedulerMessage>): Forwarder {
    for (;;) {
      const order = orders.take();
      const isDirect = order !== undefined && (order.kind !== 'shared' || order.to !== allHosts);
      if (isDirect) while (this.#tree.waitsFor !== undefined) yield;
      if (order === undefined) yield;
      else if (order.kind === 'work') {
        yield* this.#waitForCapacity(this.#findRank(order.worker));
        this.#assign(order, order.work);
      } else if (order.kind === 'shared') {
        yield* this.#share(order.to, order.ranges);
      } else if (order.kind === 'passed') {
        yield* this.#transferPiece(order);
      } else {
        for (const to of this.#listPeers()) this.#send(to, order);
        this.#end(order.totalClocks);
      }
    }
  }

  *#forwardWorkerMessages(ring: Receiver<WorkerMessage<Uint8Array>>, worker: number): Forwarder {
    const unconfirmed = new Set<number>();
    const needsConfirmation = this.#ports.cluster.size > 2;
    for (;;) {
      const message = ring.take();
      if (message === undefined) yield;
      else if (message.kind === 'exchange') yield* this.#exchange.run(message);
      else if (message.kind === 'signal') this.#send(this.#findRank(message.worker), message);
      else if (message.kind === 'shared' || message.kind === 'passed') {
        if (message.kind === 'passed') yield* this.#transferPiece(message);
        else yield* this.#share(message.to, message.ranges);
        // Rank 0 gets the bytes before the report, over the same link; other ranks must confirm them.
        if (needsConfirmation && message.to !== 0) unconfirmed.add(message.to);
      } else {
        if (worker === this.#ports.cluster.firstWorker) this.#exchange.finishClock(message.clock);
        if (unconfirmed.size > 0) yield* this.#awaitConfirmations(worker, unconfirmed);
        yield* this.#waitForCapacity(0);
        this.#forwardReport(worker, message);
      }
    }
  }

  /** Asks the ranks whether they have the worker's bytes, and waits until their answers have emptied the set. */
  *#awaitConfirmations(worker: number, ranks: Set<number>): Forwarder {
    this.#unflushed.set(worker, ranks);
    for (const to of ranks) this.#send(to, { kind: 'flush', worker });
    while (ranks.size > 0) yield;
    this.#unflushed.delete(worker);
  }

  *#waitForCapacity(to: number): Forwarder {
    const { cluster, outbox } = this.#ports;
    while (to !== cluster.rank && !outbox.canSend(to)) yield;
  }

  #forwardReport(worker: number, { clock, partial, pushMs }: Report<Uint8Array>): void {
    if (this.#ports.cluster.rank === 0) {
      this.#report(worker, { clock, pushMs }, partial);
      return;
    }
    const { inHeader, payload } = packValue(partial);
    this.#send(0, { kind: 'report', worker, clock, partial: inHeader, pushMs }, payload);
  }

  /** Hands a piece over to another host, which is first told to allocate it. */
  *#transferPiece({ to, space: spaceId, bytes }: PieceTransfer): Forwarder {
    const { spaces } = this.#ports;
    yield* this.#waitForCapacity(to);
    this.#send(to, { kind: 'piece', spaceId, bytes, capacityBytes: spaces.pieceCapacity(spaceId) });
    const at = spaces.at({ space: spaceId, offset: 0, bytes });
    yield* this.#share(to, [at, spaceId, 0, bytes]);
    spaces.dropPiece(spaceId);
  }

  /** Sends parts in packets of at most limits.wireBytes, as links have capacity. `receiver` may be `allHosts`. */
  *#share(receiver: number, numbers: readonly number[]): Forwarder {
    const { outbox, memory } = this.#ports;
    const packet: { parts: AddressedRange[]; bytes: number } = { parts: [], bytes: 0 };
    const sharedBytes = numbers.reduce((sum, bytes, i) => (i % 4 === 3 ? sum + bytes : sum), 0);
    const tree = receiver === allHosts && this.#tree.carries(sharedBytes) ? this.#tree : undefined;
    const ranks = receiver === allHosts ? this.#listPeers() : [receiver];
    const hasCapacity = () => tree?.hasCapacity ?? ranks.every((to) => outbox.canSend(to));
    const send = () => {
      const payload = acquirePayload(packet.bytes);
      this.#ports.withLock('read', () => {
        let at = 0;
        for (const part of packet.parts) {
          copyBytes(memory.subarray(part.at, part.at + part.bytes), payload, at);
          at += part.bytes;
        }
      });
      const ranges = packet.parts.flatMap(({ space, offset, bytes }) => [space, offset, bytes]);
      if (tree) tree.add(ranges, payload);
      else
        for (const to of ranks) this.#send(to, { kind: 'shared', ranges }, retainPayload(payload));
      releasePayload(payload);
      packet.parts.length = 0;
      packet.bytes = 0;
    };
    for (let i = 0; i < numbers.length; i += 4) {
      const [at = 0, space = 0, offset = 0, totalBytes = 0] = numbers.slice(i, i + 4);
      const whole = { at, space, offset, bytes: totalBytes };
      this.#countSent(whole, tree?.copies ?? ranks.length);
      for (let done = 0; done < whole.bytes;) {
        const rest = { space, offset: offset + done, bytes: whole.bytes - done };
        const bytes = this.#countFittingBytes(rest, limits.wireBytes - packet.bytes);
        if (bytes > 0) packet.parts.push({ at: at + done, space, offset: offset + done, bytes });
        packet.bytes += bytes;
        done += bytes;
        if (done === whole.bytes) break;
        while (!hasCapacity()) yield;
        send();
      }
    }
    if (packet.bytes === 0) return;
    while (!hasCapacity()) yield;
    send();
  }

  /** A packet ends between the rows of a table, which may change before the next one. Only a longer row is split. */
  #countFittingBytes({ space, offset, bytes }: SpaceRange, freeBytes: number): number {
    if (bytes <= freeBytes) return bytes;
    const rowBytes = this.#ports.tables[space]?.rowBytes ?? 1;
    if (rowBytes > limits.wireBytes) return freeBytes;
    return Math.max(0, freeBytes - ((offset + freeBytes) % rowBytes));
  }

  #countSent({ space, bytes }: SpaceRange, times: number): void {
    if (space < this.bytesSent.length) this.bytesSent[space]! += bytes * times;
  }

  #storeShared(numbers: readonly number[], payload: Uint8Array): void {
    const { memory, spaces } = this.#ports;
    this.#ports.withLock('write', () => {
      let at = 0;
      for (const part of decodeRanges(numbers)) {
        assert(at + part.bytes <= payload.length, 'a packet has the bytes that it names');
        copyBytes(payload.subarray(at, at + part.bytes), memory, spaces.at(part));
        at += part.bytes;
      }
    });
  }

  #assign(order: Omit<WorkOrder, 'work'> & { readonly worker: number }, work: Uint8Array): void {
    const { rank, firstWorker } = this.#ports.cluster;
    const { worker, clock, active } = order;
    const to = this.#findRank(worker);
    this.#clock = clock;
    if (rank === 0) {
      if (this.#inFlight.get(worker)?.push(clock) === undefined)
        this.#inFlight.set(worker, [clock]);
      this.#undelivered.set(clock, (this.#undelivered.get(clock) ?? 0) + 1);
    }
    if (to === rank) {
      this.#ports.expectReport();
      this.#enqueueAssignment(worker - firstWorker, { kind: 'work', clock, active, work });
      return;
    }
    const { inHeader, payload } = packValue(work);
    this.#send(to, { kind: 'work', worker, clock, active, work: inHeader }, payload);
  }

  #enqueueAssignment(worker: number, assignment: Assignment): void {
    this.#assigned[worker]?.push(assignment);
    this.#queuedAssignments += 1;
    this.#deliverAssignments(worker);
  }

  /** Delivers queued assignments while the worker's ring has space. The queue is bounded by the work in flight. */
  #deliverAssignments(worker: number): void {
    const waiting = this.#assigned[worker]!;
    while (waiting.length > 0 && this.#ports.workers[worker]!.inbox.offer(waiting[0]!)) {
      waiting.shift();
      this.#queuedAssignments -= 1;
      this.#ports.wakeWorker(worker);
    }
  }

  #end(clocks: number): void {
    this.#clock = clocks;
    this.#ended = true;
    this.#ports.workers.forEach((_, worker) => this.#enqueueAssignment(worker, { kind: 'end' }));
  }

  #report(
    worker: number,
    { clock, pushMs }: Pick<Report, 'clock' | 'pushMs'>,
    partial: Uint8Array,
  ): void {
    const pending = this.#inFlight.get(worker);
    pending?.shift();
    if (pending?.length === 0) this.#inFlight.delete(worker);
    this.#reports.push({ kind: 'report', worker, clock, partial, pushMs });
  }

  /** Wakes the scheduler when it has all reports of a clock, or must make space for more. */
  #deliverReports(): void {
    const inbox = this.#ports.scheduler?.inbox;
    while (this.#reports.length > 0 && inbox?.offer(this.#reports[0]!) === true) {
      const { clock } = this.#reports.shift()!;
      const left = (this.#undelivered.get(clock) ?? 1) - 1;
      this.#hasUnannouncedReports = left > 0;
      if (left > 0) this.#undelivered.set(clock, left);
      else {
        this.#undelivered.delete(clock);
        this.#ports.wakeScheduler();
      }
    }
    if (this.#reports.length === 0 || !this.#hasUnannouncedReports) return;
    this.#hasUnannouncedReports = false;
    this.#ports.wakeScheduler();
  }

  #findRank(worker: number): number {
    const { hosts } = this.#ports.cluster;
    return hosts.findIndex(({ first, last }) => first <= worker && worker < last);
  }

  #listPeers(): readonly number[] {
    const { rank, size } = this.#ports.cluster;
    return Array.from({ length: size }, (_, to) => to).filter((to) => to !== rank);
  }

  #send(to: number, body: RouterMessageBody, payload: Uint8Array = emptyPayload): void {
    const header: RouterMessage = { run: this.#ports.cluster.run, ...body };
    this.#ports.outbox.send(to, { header, payload });
  }
}

function* decodeRanges(numbers: readonly number[]): Generator<SpaceRange> {
  for (let i = 0; i < numbers.length; i += 3) {
    const [space = 0, offset = 0, bytes = 0] = numbers.slice(i, i + 3);
    yield { space, offset, bytes };
  }
}
