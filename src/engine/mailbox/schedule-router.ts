// A host's mailbox in a run of a scheduled program. It relays messages and shared bytes between the scheduler on rank 0
// and the workers on all hosts. In a clock, a host gets one order from its parent in the control tree, and sends it one report.
//
//   scheduler ─ring─▶ ┌────────┐ ══ shared, order, end ══▶ ┌───────┐ ══▶ its children
//             ◀─ring─ │ rank 0 │ ◀═ reports ══════════════ │ child │ ◀══
//                     └────────┘                           └───────┘ ◀─rings─▶ its workers
//
// What workers share, signal or exchange in collectives takes the direct links. If every host has a scheduler, there is no tree,
// and so do the reports (report-exchange.ts).
import { findIndices, pushAll } from '../../base/lists.ts';
import type {
  Assignment,
  SchedulerMessage,
  PieceTransfer,
  Receiver,
  SharedBytes,
  WorkerMessage,
  Sender,
} from '../runtime/messages.ts';
import type { Packet } from '../transport/network.ts';
import { acquirePayloadCopy } from '../transport/payloads.ts';
import type { ClusterPlan } from '../runtime/plan.ts';
import { sliceOrder, type OrderBatch, type ReportBatch } from '../runtime/scheduled/batches.ts';
import { allHosts } from '../runtime/sharing.ts';
import { CollectiveExchange } from './collective-exchange.ts';
import { findTreeNode } from './control-tree.ts';
import { packValue, unpackValue } from './long-values.ts';
import type { RouterMessage, RouterMessageBody, SharedData } from './messages.ts';
import { OrderRelay } from './order-relay.ts';
import type { Outbox } from './outbox.ts';
import { ReportCollector } from './report-collector.ts';
import { ReportExchange } from './report-exchange.ts';
import { joinSubtree, type SummedBuffer } from './report-sums.ts';
import { readPacket, splitIntoPackets, storePacket, type SharedMemory } from './shared-ranges.ts';
import type { ClockStatus } from './clock-status.ts';

type RouterPorts = SharedMemory & {
  readonly cluster: ClusterPlan;
  readonly outbox: Pick<Outbox, 'send' | 'canSend' | 'waitMs'>;
  /** The rings of this host's workers. */
  readonly workers: readonly {
    readonly inbox: Sender<Assignment>;
    readonly messages: Receiver<WorkerMessage<Uint8Array>>;
  }[];
  /** The rings of this host's scheduler, if it has one. */
  readonly scheduler:
    | { readonly inbox: Sender<ReportBatch>; readonly outgoing: Receiver<SchedulerMessage> }
    | undefined;
  readonly summed: SummedBuffer;
  /** `thread`: the index of a worker on this host. */
  raiseSignal(thread: number): void;
  wakeWorker(thread: number): void;
  wakeScheduler(): void;
  /** Called before a worker of this host gets work. */
  expectReport(): void;
};

/** Forwards messages. Yields while there is no message, or no capacity to send one. */
type Forwarder = Generator<void, void>;

/** The way of shared bytes: down the tree, or over a direct link. */
type Path = {
  readonly copies: number;
  hasCapacity(): boolean;
  send(message: SharedData, payload: Uint8Array): void;
};

const heldKinds: ReadonlySet<string> = new Set(['piece', 'shared', 'signal', 'reports']);

const emptyPayload = new Uint8Array(0);

export class ScheduleRouter {
  /** Bytes sent, by table. */
  readonly bytesSent: number[];
  readonly #ports: RouterPorts;
  readonly #parent: number | undefined;
  readonly #exchange: CollectiveExchange;
  readonly #relay: OrderRelay;
  readonly #collector: ReportCollector;
  /** Takes the collector's place if every host has a scheduler. */
  readonly #peers: ReportExchange | undefined;
  readonly #forwarders: readonly Forwarder[];
  /** Reports that wait for the link to the parent, or for space in the scheduler's ring. */
  readonly #reports: ReportBatch[] = [];
  /** Assignments that did not fit into a worker's ring yet, by worker of this host. */
  readonly #assigned: readonly Assignment[][];
  #queuedAssignments = 0;
  #clock = 0;
  #ended = false;
  #pumping = false;

  constructor(ports: RouterPorts) {
    this.#ports = ports;
    this.bytesSent = ports.tables.map(() => 0);
    const { cluster, memory, workers, scheduler } = ports;
    const links = {
      canSend: (to: number) => ports.outbox.canSend(to),
      send: this.#send.bind(this),
    };
    const node = cluster.replicatesSchedule
      ? { parent: undefined, children: [] }
      : findTreeNode(cluster);
    this.#parent = node.parent;
    this.#exchange = new CollectiveExchange({ ...links, memory, wake: () => ports.wakeWorker(0) });
    this.#relay = new OrderRelay(node, links);
    this.#collector = new ReportCollector(node, {
      cluster,
      flush: (to, clock) => this.#send(to, { kind: 'flush', clock }),
      complete: (batches) => this.#queueReports(joinSubtree(ports.summed, batches, cluster.rank)),
    });
    const peerPorts = {
      cluster,
      summed: ports.summed,
      send: links.send,
      deliver: this.#queueReports.bind(this),
      replay: this.packet.bind(this),
    };
    this.#peers = cluster.replicatesSchedule ? new ReportExchange(peerPorts) : undefined;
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
    return (
      this.#ended &&
      this.#queuedAssignments === 0 &&
      this.#relay.isEmpty &&
      this.#ports.outbox.waitMs === undefined
    );
  }

  /** True while a message waits for space in a thread's ring. */
  get waitsForRing(): boolean {
    return (this.#parent === undefined && this.#reports.length > 0) || this.#queuedAssignments > 0;
  }

  /** Describes what this host waits for, for a timeout message. */
  get waitingFor(): string {
    const { waitsFor } = this.#exchange;
    if (waitsFor !== undefined) return `rank ${waitsFor} in a collective at clock ${this.#clock}`;
    const child = this.#relay.waitsFor;
    if (child !== undefined) return `rank ${child} to take the schedule at clock ${this.#clock}`;
    const [oldest] = (this.#peers ?? this.#collector).listAwaited();
    return oldest
      ? `${oldest.what} at clock ${oldest.clock}`
      : `the schedule of clock ${this.#clock} from rank 0`;
  }

  /** Rank 0 knows the slowest clock of each subtree. Any other host knows only its own, and those that it waits for. */
  get clockStatus(): ClockStatus {
    const { rank, hosts } = this.#ports.cluster;
    const isRoot = this.#parent === undefined;
    const clocks = hosts.map((_, host) => (isRoot || host === rank ? this.#clock : 0));
    let awaited = isRoot ? undefined : 0;
    for (const { clock, ranks } of [...(this.#peers ?? this.#collector).listAwaited()].reverse()) {
      clocks.fill(clock, ranks.first, ranks.last);
      if (ranks.first !== rank) awaited = ranks.first;
    }
    return { clocks, waitsFor: this.#exchange.waitsFor ?? this.#relay.waitsFor ?? awaited };
  }

  /** Called when progress may be possible: a ring has been written to, or a link has capacity. */
  pump(): void {
    if (this.#pumping) return;
    this.#pumping = true;
    try {
      this.#relay.pump();
      for (const forwarder of this.#forwarders) forwarder.next();
      for (let worker = 0; this.#queuedAssignments > 0 && worker < this.#assigned.length; worker++)
        this.#deliverAssignments(worker);
      this.#deliverReports();
    } finally {
      this.#pumping = false;
    }
  }

  /** Handles a packet of this run from another host. Only packets that may end a wait are followed by `pump`. */
  packet(from: number, { header, payload }: Packet): void {
    const message = header as RouterMessage;
    if (this.#peers && heldKinds.has(message.kind) && this.#peers.hold(from, { header, payload }))
      return;
    switch (message.kind) {
      case 'piece':
      case 'shared':
        return this.#receiveShared(from, message, payload);
      case 'relayed':
        this.#relay.acknowledge(from, message.bytes);
        break;
      case 'segment':
        this.#exchange.receive(from, message, payload);
        if (this.#exchange.isReceiving) return;
        break;
      case 'posted':
        this.#exchange.notePosted(from, message.sequence);
        break;
      case 'flush':
        return this.#send(from, { kind: 'flushed', clock: message.clock });
      case 'flushed':
        return this.#collector.confirm(from, message.clock);
      case 'signal':
        this.#ports.raiseSignal(message.worker - this.#ports.cluster.firstWorker);
        return this.#ports.wakeWorker(message.worker - this.#ports.cluster.firstWorker);
      case 'order':
        return this.#assign(unpackValue(message, payload));
      case 'reports':
        return (this.#peers ?? this.#collector).addRemote(from, unpackValue(message, payload));
      case 'end':
        this.#end(message.totalClocks);
        break;
    }
    this.pump();
  }

  *#forwardOrders(orders: Receiver<SchedulerMessage>): Forwarder {
    const relay = this.#relay;
    for (;;) {
      const order = relay.isEmpty ? orders.take() : undefined;
      if (order === undefined) yield;
      else if (order.kind === 'order') this.#assign(order);
      else if (order.kind === 'end') this.#end(order.totalClocks);
      else {
        yield* this.#share(order, {
          copies: relay.countCopies(order.to),
          hasCapacity: () => relay.isEmpty,
          send: (message, payload) => relay.add({ ...message, to: order.to }, payload),
        });
      }
    }
  }

  *#forwardWorkerMessages(ring: Receiver<WorkerMessage<Uint8Array>>, worker: number): Forwarder {
    const { rank, hosts, firstWorker } = this.#ports.cluster;
    const others = findIndices(hosts, (_, host) => host !== rank);
    const receivers = new Set<number>();
    for (;;) {
      const message = ring.take();
      if (message === undefined) yield;
      else if (message.kind === 'exchange') yield* this.#exchange.run(message);
      else if (message.kind === 'signal') {
        const to = hosts.findIndex(({ last }) => message.worker < last);
        this.#send(to, message);
      } else if (this.#peers && message.kind === 'report') this.#peers.addLocal(worker, message);
      else if (message.kind === 'report' || message.kind === 'finished') {
        if (worker === firstWorker) this.#exchange.finishClock(message.clock);
        if (message.kind === 'report') this.#collector.addLocal(worker, message, receivers);
        else this.#peers!.finishLocal();
        if (receivers.size > 0) receivers.clear();
      } else {
        receivers.add(message.to);
        for (const to of message.to === allHosts ? others : [message.to])
          yield* this.#share(message, this.#createDirectPath(to));
      }
    }
  }

  #createDirectPath(to: number): Path {
    return {
      copies: 1,
      hasCapacity: () => this.#ports.outbox.canSend(to),
      send: (message, payload) => {
        this.#collector.countSent(to);
        this.#send(to, message, payload);
      },
    };
  }

  /** Sends bytes, or hands a piece over to another host, which is first told to allocate it. */
  *#share(request: SharedBytes | PieceTransfer, path: Path): Forwarder {
    if (request.kind === 'shared') return yield* this.#sendRanges(request.ranges, path);
    const [{ spaces }, { space, bytes }] = [this.#ports, request];
    while (!path.hasCapacity()) yield;
    path.send(
      { kind: 'piece', spaceId: space, bytes, capacityBytes: spaces.pieceCapacity(space) },
      emptyPayload,
    );
    yield* this.#sendRanges([spaces.at({ space, offset: 0, bytes }), space, 0, bytes], path);
    spaces.dropPiece(space);
  }

  *#sendRanges(numbers: readonly number[], path: Path): Forwarder {
    for (const parts of splitIntoPackets(this.#ports, numbers)) {
      while (!path.hasCapacity()) yield;
      for (const { space, bytes } of parts)
        if (space < this.bytesSent.length) this.bytesSent[space]! += bytes * path.copies;
      const { ranges, payload } = readPacket(this.#ports, parts);
      path.send({ kind: 'shared', ranges }, payload);
    }
  }

  #receiveShared(from: number, message: SharedData, payload: Uint8Array): void {
    const [{ to }, { cluster, spaces }] = [message, this.#ports];
    if (to === undefined || to === cluster.rank || to === allHosts) {
      if (message.kind === 'shared') storePacket(this.#ports, message.ranges, payload);
      else spaces.allocatePiece(message.spaceId, message.bytes, message.capacityBytes);
    }
    if (to === undefined) this.#collector.countReceived(from);
    else if (this.#relay.countCopies(to) === 0) this.#relay.skip(payload);
    else this.#relay.add({ ...message, to }, acquirePayloadCopy(payload));
  }

  #assign(order: OrderBatch): void {
    const { clock, active } = order;
    this.#clock = clock;
    (this.#peers ?? this.#collector).expect(order);
    this.#relay.add(order, emptyPayload);
    const firstWorker = this.#peers && active !== undefined ? 0 : this.#ports.cluster.firstWorker;
    for (let worker = 0; worker < this.#assigned.length; worker++) {
      const first = firstWorker + worker;
      const work = sliceOrder(order, { first, last: first + 1 })?.values;
      if (work === undefined) continue;
      this.#ports.expectReport();
      this.#enqueueAssignment(worker, { kind: 'work', clock, active, work });
    }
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

  #end(totalClocks: number): void {
    this.#clock = totalClocks;
    this.#ended = true;
    this.#relay.add({ kind: 'end', totalClocks }, emptyPayload);
    this.#ports.workers.forEach((_, worker) => this.#enqueueAssignment(worker, { kind: 'end' }));
  }

  #queueReports(batches: readonly ReportBatch[]): void {
    pushAll(this.#reports, batches);
    this.#deliverReports();
  }

  #deliverReports(): void {
    const [reports, parent, { scheduler, outbox }] = [this.#reports, this.#parent, this.#ports];
    if (parent !== undefined) {
      while (reports.length > 0 && outbox.canSend(parent)) this.#send(parent, reports.shift()!);
      return;
    }
    const before = reports.length;
    while (reports.length > 0 && scheduler!.inbox.offer(reports[0]!)) reports.shift();
    if (reports.length < before) this.#ports.wakeScheduler();
  }

  #send(to: number, body: RouterMessageBody, payload: Uint8Array = emptyPayload): void {
    const header: RouterMessage = { run: this.#ports.cluster.run, ...body };
    this.#ports.outbox.send(to, 'values' in header ? packValue(header) : { header, payload });
  }
}
