// Connections between simulated hosts that behave like TCP: frames arrive in the order in which they were sent. A
// connection may break at any moment; frames in flight are then lost, or arrive late, when the next connection is
// already open. Each end notices at a different time.
//
//   write ─▶ sender's line ─▶ latency, jitter, loss ─▶ cut? ─▶ receiver's line ─▶ thread ─▶ frame
//            (bytesPerMs)     (held, in order)         (held)  (bytesPerMs)       (slow, frozen)
//
// A lost segment is sent again by TCP: it costs time, delays later ones, and lowers the rate to MSS / RTT · 1.22 /
// √loss (Mathis et al. 1997).
import { assert } from '../../base/assert.ts';
import type { Prng } from '../../base/prng.ts';
import { frameBytes, type Frame } from '../transport/frame.ts';
import type { FaultPlan } from './faults.ts';
import { Processor } from './processor.ts';
import type { Trace } from './trace.ts';
import type { VirtualTime } from './virtual-time.ts';

/** Events of a host's connections. */
export type Endpoint = {
  /** True if this host accepts a connection from `peer`. In production the handshake decides. */
  accepts(peer: number): boolean;
  /** A connection that `peer` or this host asked for is open. */
  connected(connection: number, peer: number): void;
  /** The attempt to reach `peer` has failed. */
  refused(peer: number): void;
  /** `frame` and its payload also belong to the sender: do not write to them. */
  frame(connection: number, frame: Frame): void;
  /** Called once; no more frames arrive on this connection. */
  disconnected(connection: number): void;
};

/** One direction of a connection. */
type Direction = {
  readonly from: number;
  readonly to: number;
  /** Queue of frames in flight; `undefined` marks the end of the stream. Each arrival event takes the first. */
  readonly frames: (Frame | undefined)[];
  busyUntilMs: number;
  lastArrivalMs: number;
  heldUntilMs: number;
  /** No more frames can be sent. */
  ended: boolean;
  /** No more frames are delivered: `to` has seen the end, has closed the connection, or has crashed. */
  receiveClosed: boolean;
};

type Connection = { readonly id: number; readonly directions: readonly [Direction, Direction] };

type Host = {
  endpoint: Endpoint | undefined;
  processor: Processor;
  sendBusyUntilMs: number;
  receiveBusyUntilMs: number;
};

const segmentBytes = 1460;
/** Minimum delay before TCP probes for a lost last segment (tail loss probe). */
const tailProbeMs = 10;
const retransmitTimeoutMs = 200;
/** Processing time of a frame in the mailbox actor: a constant, and a part for each byte (5 GB/s). */
const frameCostMs = 0.004;
const byteCostMs = 1 / 5e6;

const countFrameBytes = (frame: Frame | undefined): number =>
  frame === undefined ? 0 : frameBytes(frame.header.length, frame.payload.length);

const describe = ({ kind, seq, ack, payload }: Frame): string =>
  `${kind} ${seq} ack ${ack} ${payload.length} B`;

export type ConnectionsOptions = {
  readonly size: number;
  readonly time: VirtualTime;
  readonly faults: FaultPlan;
  readonly prng: Prng;
  readonly trace: Trace;
  /** Time after which unanswered attempts to connect fail. */
  readonly connectTimeoutMs: number;
};

export class Connections {
  readonly #time: VirtualTime;
  readonly #faults: FaultPlan;
  readonly #prng: Prng;
  readonly #trace: Trace;
  readonly #connectTimeoutMs: number;
  readonly #hosts: Host[];
  readonly #open = new Map<number, Connection>();
  #lastId = 0;

  constructor(options: ConnectionsOptions) {
    const { size, time, faults, prng, trace, connectTimeoutMs } = options;
    this.#connectTimeoutMs = connectTimeoutMs;
    this.#time = time;
    this.#faults = faults;
    this.#prng = prng;
    this.#trace = trace;
    this.#hosts = Array.from({ length: size }, (_, rank) => ({
      endpoint: undefined,
      sendBusyUntilMs: 0,
      receiveBusyUntilMs: 0,
      processor: this.#processor(rank),
    }));
    for (const { a, b, atMs } of faults.resets) {
      time.scheduleBackgroundAt(atMs, `reset ${a}-${b}`, () => this.reset(a, b));
    }
  }

  /** Starts host `rank`, or restarts it: from now on it accepts connections. */
  start(rank: number, endpoint: Endpoint): Processor {
    const host = this.#host(rank);
    assert(host.endpoint === undefined, 'a host starts when it is not there');
    host.endpoint = endpoint;
    host.processor = this.#processor(rank);
    return host.processor;
  }

  /** Crashes host `rank`. Unless `silent`, its operating system closes its connections. */
  crash(rank: number, silent: boolean): void {
    const host = this.#host(rank);
    host.endpoint = undefined;
    host.processor.end();
    this.#trace.add(`crash ${rank}${silent ? ' silent' : ''}`);
    for (const connection of [...this.#open.values()]) {
      for (const direction of connection.directions) {
        if (direction.to === rank) direction.receiveClosed = true;
        else if (direction.from === rank && !direction.ended) {
          direction.ended = true;
          if (!silent) this.#transmit(connection, direction, undefined);
        }
      }
      this.#removeIfEnded(connection);
    }
  }

  /** Opens a connection from `from` to `to`: both get `connected`, or `from` gets `refused`. */
  connect(from: number, to: number): void {
    const { latencyMs } = this.#faults.link;
    const caller = this.#host(from).endpoint;
    const answer = (delayMs: number, action: () => void) =>
      this.#time.scheduleAfter(delayMs, `connect ${from}>${to}`, () => {
        if (this.#host(from).endpoint === caller) action();
      });
    const refuse = () => this.#host(from).processor.run(0, 'refused', () => caller?.refused(to));
    const isReachable = this.#findOutageEnd(from, to) === undefined;
    if (!isReachable || this.#findOutageEnd(to, from) !== undefined) {
      answer(this.#connectTimeoutMs, refuse);
      return;
    }
    answer(2 * latencyMs + this.#jitter(), () => {
      if (this.#host(to).endpoint?.accepts(from) === true) this.#connected(from, to);
      else refuse();
    });
  }

  /** Sends a frame. The connection keeps its bytes: do not write to them again. */
  write(connection: number, from: number, frame: Frame): void {
    const open = this.#open.get(connection);
    const direction = open?.directions.find((each) => each.from === from);
    if (open === undefined || direction === undefined || direction.ended) return;
    const { lost, twice, overtaking } = this.#faults.channel;
    const fate = this.#drawEvent(lost) ? 'lost' : this.#drawEvent(twice) ? 'twice' : '';
    this.#trace.add(`write ${open.id} ${from}>${direction.to} ${describe(frame)} ${fate}`);
    if (fate === 'lost') return;
    this.#transmit(open, direction, frame);
    if (fate === 'twice') this.#transmit(open, direction, frame);
    const { frames } = direction;
    const last = frames.length - 1;
    if (last < 1 || !this.#drawEvent(overtaking)) return;
    const [a, b] = [frames[last - 1], frames[last]];
    frames[last - 1] = b;
    frames[last] = a;
  }

  /**
   * Closes the sending side of `by`. The other end is notified after the frames in flight. With `keepsReceiving`, `by` keeps
   * receiving (a half-close).
   */
  close(connection: number, by: number, keepsReceiving: boolean): void {
    const open = this.#open.get(connection);
    if (open === undefined) return;
    this.#trace.add(`close ${connection} by ${by}`);
    for (const direction of open.directions) {
      if (direction.from === by) this.#end(open, direction);
      else if (!keepsReceiving) direction.receiveClosed = true;
    }
    this.#removeIfEnded(open);
  }

  /** Breaks the connections between two hosts, if there are any. */
  reset(a: number, b: number): void {
    for (const open of [...this.#open.values()]) {
      if (!open.directions.some(({ from, to }) => from === a && to === b)) continue;
      this.#trace.add(`reset ${open.id}`);
      for (const direction of open.directions) this.#breakDirection(open, direction);
    }
  }

  /** Drops or delays the frames in flight in one direction, then notifies the receiver. */
  #breakDirection(open: Connection, direction: Direction): void {
    if (direction.receiveClosed) return;
    direction.ended = true;
    const { latencyMs } = this.#faults.link;
    const late = this.#prng.below(2) === 0;
    if (!late) direction.frames.length = 0;
    const lateMs = (latencyMs + 1) * 20 * this.#prng.uniform() ** 3;
    direction.heldUntilMs = Math.max(direction.heldUntilMs, this.#time.nowMs + lateMs);
    direction.lastArrivalMs = Math.max(direction.lastArrivalMs, direction.heldUntilMs);
    this.#transmit(open, direction, undefined);
  }

  #connected(a: number, b: number): void {
    const id = ++this.#lastId;
    const direction = (from: number, to: number): Direction => ({
      from,
      to,
      frames: [],
      busyUntilMs: 0,
      lastArrivalMs: 0,
      heldUntilMs: 0,
      ended: false,
      receiveClosed: false,
    });
    const back = direction(b, a);
    this.#open.set(id, { id, directions: [direction(a, b), back] });
    this.#trace.add(`connected ${id} ${a}-${b}`);
    // The accepting end is notified first, the connecting end one latency later.
    this.#notify(b, (endpoint) => endpoint.connected(id, a));
    this.#time.scheduleAfter(this.#faults.link.latencyMs, `connected ${a}-${b}`, () => {
      if (!back.receiveClosed) this.#notify(a, (endpoint) => endpoint.connected(id, b));
    });
  }

  #notify(rank: number, action: (endpoint: Endpoint) => void, costMs = frameCostMs): void {
    const { endpoint, processor } = this.#host(rank);
    if (endpoint !== undefined) processor.run(costMs, `host ${rank}`, () => action(endpoint));
  }

  /** Schedules the arrival of a frame, or of the end of the stream. */
  #transmit(open: Connection, direction: Direction, frame: Frame | undefined): void {
    const { latencyMs, bytesPerMs, loss } = this.#faults.link;
    const { nowMs } = this.#time;
    const length = countFrameBytes(frame);
    const sender = this.#host(direction.from);
    sender.sendBusyUntilMs = Math.max(sender.sendBusyUntilMs, nowMs) + length / bytesPerMs;
    const roundTripMs = 2 * latencyMs;
    const lossyRate =
      loss > 0 && roundTripMs > 0
        ? (segmentBytes * 1.22) / (roundTripMs * Math.sqrt(loss))
        : Infinity;
    direction.busyUntilMs = Math.max(direction.busyUntilMs, nowMs) + length / lossyRate;
    const leavesMs = Math.max(sender.sendBusyUntilMs, direction.busyUntilMs);
    const arrivesMs = leavesMs + latencyMs + this.#jitter() + this.#lossDelay(length);
    direction.lastArrivalMs = Math.max(direction.lastArrivalMs, arrivesMs);
    direction.frames.push(frame);
    this.#planArrival(open, direction, direction.lastArrivalMs);
  }

  /**
   * Frames that only acknowledge are background events, so that heartbeats do not keep a run going. Sessions that
   * wait for an acknowledgement keep it going by themselves (VirtualHost.hasPendingWork).
   */
  #planArrival(open: Connection, direction: Direction, timeMs: number): void {
    const what = `arrival ${direction.from}>${direction.to}`;
    const action = () => this.#arrive(open, direction);
    if (direction.frames.at(-1)?.kind === 'ack')
      this.#time.scheduleBackgroundAt(timeMs, what, action);
    else this.#time.scheduleAt(timeMs, what, action);
  }

  /** Delivers the first frame in flight, unless it is delayed. */
  #arrive(open: Connection, direction: Direction): void {
    if (direction.receiveClosed || direction.frames.length === 0) return;
    const { nowMs } = this.#time;
    const outageEndMs = this.#findOutageEnd(direction.from, direction.to);
    if (outageEndMs !== undefined) {
      // TCP retransmits with exponential backoff, so the extra delay after an outage may be as long as the outage.
      const backoffMs = Math.min(1000, outageEndMs - nowMs) * this.#prng.uniform();
      direction.heldUntilMs = Math.max(direction.heldUntilMs, outageEndMs + backoffMs);
      direction.lastArrivalMs = Math.max(direction.lastArrivalMs, direction.heldUntilMs);
    }
    if (nowMs < direction.heldUntilMs) {
      if (direction.heldUntilMs < Infinity)
        this.#planArrival(open, direction, direction.heldUntilMs);
      return;
    }
    const frame = direction.frames.shift();
    const receiver = this.#host(direction.to);
    const length = countFrameBytes(frame);
    receiver.receiveBusyUntilMs = Math.max(
      nowMs,
      receiver.receiveBusyUntilMs + length / this.#faults.link.bytesPerMs,
    );
    if (receiver.receiveBusyUntilMs === nowMs) this.#deliver(open, direction, frame);
    else {
      const what = `line of ${direction.to}`;
      this.#time.scheduleAt(receiver.receiveBusyUntilMs, what, () =>
        this.#deliver(open, direction, frame),
      );
    }
  }

  #deliver(open: Connection, direction: Direction, frame: Frame | undefined): void {
    const costMs = frameCostMs + countFrameBytes(frame) * byteCostMs;
    const action = (endpoint: Endpoint) => {
      if (direction.receiveClosed) return;
      if (frame === undefined) {
        this.#trace.add(`ended ${open.id} ${direction.from}>${direction.to}`);
        direction.receiveClosed = true;
        for (const each of open.directions) if (each !== direction) this.#end(open, each);
        this.#removeIfEnded(open);
        endpoint.disconnected(open.id);
      } else {
        this.#trace.add(`frame ${open.id} ${direction.from}>${direction.to} ${describe(frame)}`);
        endpoint.frame(open.id, frame);
      }
    };
    this.#notify(direction.to, action, costMs);
  }

  /** Accepts no more frames. Frames in flight still arrive, followed by the end of the stream. */
  #end(open: Connection, direction: Direction): void {
    if (direction.ended) return;
    direction.ended = true;
    this.#transmit(open, direction, undefined);
  }

  #removeIfEnded(open: Connection): void {
    if (open.directions.every(({ ended }) => ended)) this.#open.delete(open.id);
  }

  /** True if the connection between the two is cut now, in one direction or both. */
  isPartitioned(a: number, b: number): boolean {
    return this.#findOutageEnd(a, b) !== undefined || this.#findOutageEnd(b, a) !== undefined;
  }

  #jitter(): number {
    const { jitterMs } = this.#faults.link;
    return jitterMs > 0 ? jitterMs * this.#prng.uniform() : 0;
  }

  #lossDelay(bytes: number): number {
    const { loss, latencyMs } = this.#faults.link;
    if (loss === 0) return 0;
    const segments = Math.ceil(bytes / segmentBytes);
    if (this.#prng.uniform() >= 1 - (1 - loss) ** segments) return 0;
    const roundTripMs = 2 * latencyMs;
    const noticedMs = segments > 3 ? roundTripMs : Math.max(tailProbeMs, 2 * roundTripMs);
    const again = this.#prng.uniform() < loss;
    return noticedMs + (again ? Math.max(retransmitTimeoutMs, 2 * roundTripMs) : 0);
  }

  #drawEvent(share: number): boolean {
    return share > 0 && this.#prng.uniform() < share;
  }

  /** Time at which the current outage in this direction ends, if there is one. */
  #findOutageEnd(from: number, to: number): number | undefined {
    const { nowMs } = this.#time;
    let untilMs: number | undefined;
    for (const outage of this.#faults.cuts) {
      if (outage.from !== from || outage.to !== to) continue;
      if (outage.fromMs > nowMs || outage.untilMs <= nowMs) continue;
      untilMs = Math.max(untilMs ?? 0, outage.untilMs);
    }
    return untilMs;
  }

  #processor(rank: number): Processor {
    const slowdowns = this.#faults.slowdowns.filter((slowdown) => slowdown.rank === rank);
    return new Processor(this.#time, slowdowns);
  }

  #host(rank: number): Host {
    const host = this.#hosts[rank];
    assert(host !== undefined, 'a rank is below the number of hosts');
    return host;
  }
}
