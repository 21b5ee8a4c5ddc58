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
  Order,
  Passed,
  Receiver,
  Report,
  Reported,
  Said,
  Sender,
} from '../runtime/messages.ts';
import type { Packet } from '../transport/network.ts';
import { borrow, giveBack, hold } from '../transport/payloads.ts';
import type { ClusterPlan } from '../runtime/plan.ts';
import { everyone } from '../runtime/sharing.ts';
import type { Part, Spaces } from '../runtime/spaces.ts';
import { placed, taken } from './long-values.ts';
import type { RelayMessage, RelayMessageBody } from './messages.ts';
import type { Outbox } from './outbox.ts';
import type { Standing } from './standing.ts';

type RelayPorts = {
  readonly cluster: ClusterPlan;
  readonly outbox: Pick<Outbox, 'send' | 'hasRoom' | 'waitMs'>;
  /** Runs `write`, which stores received bytes. A pipelined run takes the write lock: pushes may be copying them. */
  exclusively(write: () => void): void;
  /** The host's memory. `spaces` has the addresses of buffers and tables in it. */
  readonly memory: Uint8Array;
  readonly spaces: Spaces;
  /** Number of tables. Tables come first in `spaces`, and `bytesSent` has a counter for each. */
  readonly tables: number;
  /** The rings of this host's workers. */
  readonly workers: readonly {
    readonly inbox: Sender<Assignment>;
    readonly said: Receiver<Said>;
  }[];
  /** The scheduler's rings, on rank 0. */
  readonly scheduler:
    | { readonly inbox: Sender<Reported>; readonly orders: Receiver<Order> }
    | undefined;
  wake(): void;
};

/** Passes messages on. Yields while there is no message, or no room to send one. */
type Passing = Generator<void, void>;

/** A part of a space on another host, and the address of its bytes on this one. */
type Placed = Part & { readonly at: number };

export class Relay {
  /** Bytes sent, by table. */
  readonly bytesSent: number[];
  readonly #ports: RelayPorts;
  readonly #passing: readonly Passing[];
  /** Reports that wait for room in the scheduler's ring. */
  readonly #reports: Reported[] = [];
  /** Assignments that did not fit into a worker's ring yet, by worker of this host. */
  readonly #assigned: readonly Assignment[][];
  /** On rank 0, by worker: the clocks of its assignments that have no report yet, oldest first. */
  readonly #out = new Map<number, number[]>();
  /** By worker: the ranks that have not yet confirmed that worker's shared bytes. */
  readonly #unflushed = new Map<number, Set<number>>();
  #clock = 0;
  #ended = false;
  #pumping = false;

  constructor(ports: RelayPorts) {
    this.#ports = ports;
    this.bytesSent = new Array<number>(ports.tables).fill(0);
    const { cluster, workers, scheduler } = ports;
    this.#assigned = workers.map(() => []);
    const said = workers.map((ring, worker) =>
      this.#passSaid(ring.said, cluster.firstWorker + worker),
    );
    this.#passing = scheduler ? [this.#passOrders(scheduler.orders), ...said] : said;
  }

  /** Number of clocks that this host has seen; at the end, all clocks of the run. */
  get clocks(): number {
    return this.#clock;
  }

  /** The schedule has ended, and all messages are sent. */
  get finished(): boolean {
    const handed = this.#assigned.every((waiting) => waiting.length === 0);
    return this.#ended && handed && this.#ports.outbox.waitMs === undefined;
  }

  /** Describes what this host waits for, for a timeout message. */
  get waitingFor(): string {
    for (const [worker, ranks] of this.#unflushed) {
      const [rank] = ranks;
      if (rank !== undefined) {
        return `rank ${rank} to take what worker ${worker} shared at clock ${this.#clock}`;
      }
    }
    const [out] = this.#out;
    if (out === undefined) return `the schedule of clock ${this.#clock} from rank 0`;
    const [worker, [clock]] = out;
    return `the report of worker ${worker} on rank ${this.#rankOf(worker)} at clock ${clock}`;
  }

  /** Rank 0 knows the clocks of all hosts. Any other host knows only its own clock, and waits for rank 0. */
  get standing(): Standing {
    const { rank, hosts } = this.#ports.cluster;
    if (rank > 0)
      return { clocks: hosts.map((_, of) => (of === rank ? this.#clock : 0)), waitsFor: 0 };
    const clocks = hosts.map(() => this.#clock);
    for (const [worker, [oldest = this.#clock]] of this.#out) {
      const of = this.#rankOf(worker);
      clocks[of] = Math.min(clocks[of]!, oldest);
    }
    const busy = [...this.#out.keys()].map((worker) => this.#rankOf(worker));
    return { clocks, waitsFor: busy.find((of) => of !== rank) };
  }

  /** Called when progress may be possible: a ring has been written to, or a link has room. */
  pump(): void {
    if (this.#pumping) return;
    this.#pumping = true;
    try {
      for (const passing of this.#passing) passing.next();
      this.#handAssigned();
      this.#handReports();
    } finally {
      this.#pumping = false;
    }
  }

  /** Handles a packet of this run from another host. */
  packet(from: number, packet: Packet): void {
    const message = packet.header as RelayMessage;
    switch (message.kind) {
      case 'piece':
        this.#ports.spaces.enter(message.space, message.bytes, message.room);
        break;
      case 'shared':
        this.#place(message.parts, packet.payload);
        break;
      case 'flush':
        this.#send(from, { kind: 'flushed', worker: message.worker });
        break;
      case 'flushed':
        this.#unflushed.get(message.worker)?.delete(from);
        break;
      case 'work':
        this.#assign({ ...message, work: taken(message.work, packet.payload) });
        break;
      case 'report':
        this.#report({ ...message, partial: taken(message.partial, packet.payload) });
        break;
      case 'end':
        this.#end(message.clocks);
        break;
    }
    this.pump();
  }

  *#passOrders(orders: Receiver<Order>): Passing {
    for (;;) {
      const order = orders.take();
      if (order === undefined) yield;
      else if (order.kind === 'work') {
        yield* this.#room(this.#rankOf(order.worker));
        this.#assign(order);
      } else if (order.kind === 'shared') {
        yield* this.#share(order.to === everyone ? this.#others() : [order.to], order.parts);
      } else if (order.kind === 'passed') {
        yield* this.#pass(order);
      } else {
        for (const to of this.#others()) this.#send(to, order);
        this.#end(order.clocks);
      }
    }
  }

  *#passSaid(ring: Receiver<Said>, worker: number): Passing {
    const third = new Set<number>();
    const hasThird = this.#ports.cluster.size > 2;
    for (;;) {
      const said = ring.take();
      if (said === undefined) yield;
      else if (said.kind === 'shared' || said.kind === 'passed') {
        if (said.kind === 'passed') yield* this.#pass(said);
        else yield* this.#share([said.to], said.parts);
        // Rank 0 gets the bytes before the report, over the same link; other ranks must confirm them.
        if (hasThird && said.to !== 0) third.add(said.to);
      } else {
        this.#unflushed.set(worker, new Set(third));
        for (const to of third) this.#send(to, { kind: 'flush', worker });
        third.clear();
        while ((this.#unflushed.get(worker)?.size ?? 0) > 0) yield;
        this.#unflushed.delete(worker);
        yield* this.#room(0);
        this.#passReport(worker, said);
      }
    }
  }

  /** Waits until the link to a rank has room. */
  *#room(to: number): Passing {
    const { cluster, outbox } = this.#ports;
    while (to !== cluster.rank && !outbox.hasRoom(to)) yield;
  }

  #passReport(worker: number, { clock, partial, pushMs }: Report): void {
    if (this.#ports.cluster.rank === 0) {
      this.#report({ worker, clock, partial, pushMs });
      return;
    }
    const { inHeader, payload } = placed(partial);
    this.#send(0, { kind: 'report', worker, clock, partial: inHeader, pushMs }, payload);
  }

  /** Hands a piece over to another host, which is first told to allocate it. */
  *#pass({ to, space, bytes }: Passed): Passing {
    const { spaces } = this.#ports;
    yield* this.#room(to);
    this.#send(to, { kind: 'piece', space, bytes, room: spaces.roomOf(space) });
    const at = spaces.at({ space, from: 0, bytes });
    yield* this.#share([to], [at, space, 0, bytes]);
    spaces.leave(space);
  }

  /** Sends parts in packets of at most limits.wireBytes, as links have room. */
  *#share(ranks: readonly number[], numbers: readonly number[]): Passing {
    const { outbox, memory } = this.#ports;
    const packet: { parts: Placed[]; bytes: number } = { parts: [], bytes: 0 };
    const send = () => {
      const payload = borrow(packet.bytes);
      let at = 0;
      for (const part of packet.parts) {
        copyBytes(memory.subarray(part.at, part.at + part.bytes), payload, at);
        at += part.bytes;
      }
      const parts = packet.parts.flatMap(({ space, from, bytes }) => [space, from, bytes]);
      for (const to of ranks) this.#send(to, { kind: 'shared', parts }, hold(payload));
      giveBack(payload);
      packet.parts.length = 0;
      packet.bytes = 0;
    };
    for (let i = 0; i < numbers.length; i += 4) {
      const [at = 0, space = 0, from = 0, all = 0] = numbers.slice(i, i + 4);
      const whole = { at, space, from, bytes: all };
      this.#count(whole, ranks.length);
      for (let done = 0; done < whole.bytes;) {
        const bytes = Math.min(whole.bytes - done, limits.wireBytes - packet.bytes);
        packet.parts.push({ at: at + done, space, from: from + done, bytes });
        packet.bytes += bytes;
        done += bytes;
        if (packet.bytes < limits.wireBytes) continue;
        while (!ranks.every((to) => outbox.hasRoom(to))) yield;
        send();
      }
    }
    if (packet.bytes > 0) send();
  }

  #count({ space, bytes }: Part, times: number): void {
    if (space < this.bytesSent.length) this.bytesSent[space]! += bytes * times;
  }

  #place(numbers: readonly number[], payload: Uint8Array): void {
    const { memory, spaces } = this.#ports;
    this.#ports.exclusively(() => {
      let at = 0;
      for (const part of partsOf(numbers)) {
        assert(at + part.bytes <= payload.length, 'a packet has the bytes that it names');
        copyBytes(payload.subarray(at, at + part.bytes), memory, spaces.at(part));
        at += part.bytes;
      }
    });
  }

  #assign(order: {
    readonly worker: number;
    readonly clock: number;
    readonly work: unknown;
  }): void {
    const { rank, firstWorker } = this.#ports.cluster;
    const { worker, clock, work } = order;
    const to = this.#rankOf(worker);
    this.#clock = clock;
    if (rank === 0) this.#out.set(worker, [...(this.#out.get(worker) ?? []), clock]);
    if (to === rank) {
      this.#hand(worker - firstWorker, { kind: 'work', clock, work });
      return;
    }
    const { inHeader, payload } = placed(work);
    this.#send(to, { kind: 'work', worker, clock, work: inHeader }, payload);
  }

  #hand(worker: number, assignment: Assignment): void {
    this.#assigned[worker]?.push(assignment);
    this.#handAssigned();
  }

  /** Hands queued assignments to workers whose rings have room. The queue is bounded by the work in flight. */
  #handAssigned(): void {
    let handed = false;
    this.#assigned.forEach((waiting, worker) => {
      const inbox = this.#ports.workers[worker]?.inbox;
      while (waiting[0] !== undefined && inbox?.offer(waiting[0]) === true) {
        waiting.shift();
        handed = true;
      }
    });
    if (handed) this.#ports.wake();
  }

  #end(clocks: number): void {
    this.#clock = clocks;
    this.#ended = true;
    this.#ports.workers.forEach((_, worker) => this.#hand(worker, { kind: 'end' }));
  }

  #report({ worker, clock, partial, pushMs }: Reported): void {
    const [, ...out] = this.#out.get(worker) ?? [];
    if (out.length > 0) this.#out.set(worker, out);
    else this.#out.delete(worker);
    this.#reports.push({ worker, clock, partial, pushMs });
  }

  #handReports(): void {
    const inbox = this.#ports.scheduler?.inbox;
    let handed = false;
    for (let next = this.#reports[0]; next !== undefined; next = this.#reports[0]) {
      if (inbox?.offer(next) !== true) break;
      this.#reports.shift();
      handed = true;
    }
    if (handed) this.#ports.wake();
  }

  #rankOf(worker: number): number {
    const { hosts } = this.#ports.cluster;
    return hosts.findIndex(({ first, last }) => first <= worker && worker < last);
  }

  #others(): readonly number[] {
    const { rank, size } = this.#ports.cluster;
    return Array.from({ length: size }, (_, to) => to).filter((to) => to !== rank);
  }

  #send(to: number, body: RelayMessageBody, payload: Uint8Array = new Uint8Array(0)): void {
    const header: RelayMessage = { ...body, run: this.#ports.cluster.run };
    this.#ports.outbox.send(to, { header, payload });
  }
}

function* partsOf(numbers: readonly number[]): Generator<Part> {
  for (let i = 0; i < numbers.length; i += 3) {
    const [space = 0, from = 0, bytes = 0] = numbers.slice(i, i + 3);
    yield { space, from, bytes };
  }
}
