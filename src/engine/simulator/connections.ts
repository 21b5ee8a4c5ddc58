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
type Way = {
  readonly from: number;
  readonly to: number;
  /** Queue of frames in flight; `undefined` marks the end of the stream. Each arrival event takes the first. */
  readonly frames: (Frame | undefined)[];
  freeMs: number;
  lastArrivalMs: number;
  heldUntilMs: number;
  /** No more frames can be sent. */
  ended: boolean;
  /** No more frames are delivered: `to` has seen the end, has closed the connection, or has crashed. */
  deaf: boolean;
};

type Connection = { readonly id: number; readonly ways: readonly [Way, Way] };

type Host = {
  endpoint: Endpoint | undefined;
  processor: Processor;
  sendMs: number;
  takeMs: number;
};

const segmentBytes = 1460;
/** Minimum delay before TCP probes for a lost last segment (tail loss probe). */
const tailProbeMs = 10;
const retransmitTimeoutMs = 200;
/** Processing time of a frame in the mailbox actor: a constant, and a part for each byte (5 GB/s). */
const frameCostMs = 0.004;
const byteCostMs = 1 / 5e6;

const lengthOf = (frame: Frame | undefined): number =>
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
      sendMs: 0,
      takeMs: 0,
      processor: this.#processor(rank),
    }));
    for (const { a, b, atMs } of faults.resets) {
      time.backgroundAt(atMs, `reset ${a}-${b}`, () => this.reset(a, b));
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
      for (const way of connection.ways) {
        if (way.to === rank) way.deaf = true;
        else if (way.from === rank && !way.ended) {
          way.ended = true;
          if (!silent) this.#put(connection, way, undefined);
        }
      }
      this.#forget(connection);
    }
  }

  /** Opens a connection from `from` to `to`: both get `connected`, or `from` gets `refused`. */
  connect(from: number, to: number): void {
    const { latencyMs } = this.#faults.link;
    const asker = this.#host(from).endpoint;
    const answer = (delayMs: number, act: () => void) =>
      this.#time.after(delayMs, `connect ${from}>${to}`, () => {
        if (this.#host(from).endpoint === asker) act();
      });
    const refuse = () => this.#host(from).processor.run(0, 'refused', () => asker?.refused(to));
    const there = this.#cutUntil(from, to) === undefined;
    if (!there || this.#cutUntil(to, from) !== undefined) {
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
    const way = open?.ways.find((each) => each.from === from);
    if (open === undefined || way === undefined || way.ended) return;
    const { lost, twice, overtaking } = this.#faults.channel;
    const fate = this.#chance(lost) ? 'lost' : this.#chance(twice) ? 'twice' : '';
    this.#trace.add(`write ${open.id} ${from}>${way.to} ${describe(frame)} ${fate}`);
    if (fate === 'lost') return;
    this.#put(open, way, frame);
    if (fate === 'twice') this.#put(open, way, frame);
    const { frames } = way;
    const last = frames.length - 1;
    if (last < 1 || !this.#chance(overtaking)) return;
    const [a, b] = [frames[last - 1], frames[last]];
    frames[last - 1] = b;
    frames[last] = a;
  }

  /**
   * Closes the sending side of `by`. The other end is notified after the frames in flight. With `hears`, `by` keeps
   * receiving (a half-close).
   */
  close(connection: number, by: number, hears: boolean): void {
    const open = this.#open.get(connection);
    if (open === undefined) return;
    this.#trace.add(`close ${connection} by ${by}`);
    for (const way of open.ways) {
      if (way.from === by) this.#end(open, way);
      else if (!hears) way.deaf = true;
    }
    this.#forget(open);
  }

  /** Breaks the connections between two hosts, if there are any. */
  reset(a: number, b: number): void {
    for (const open of [...this.#open.values()]) {
      if (!open.ways.some(({ from, to }) => from === a && to === b)) continue;
      this.#trace.add(`reset ${open.id}`);
      for (const way of open.ways) this.#breakWay(open, way);
    }
  }

  /** Drops or delays the frames in flight in one direction, then notifies the receiver. */
  #breakWay(open: Connection, way: Way): void {
    if (way.deaf) return;
    way.ended = true;
    const { latencyMs } = this.#faults.link;
    const late = this.#prng.below(2) === 0;
    if (!late) way.frames.length = 0;
    const lateMs = (latencyMs + 1) * 20 * this.#prng.uniform() ** 3;
    way.heldUntilMs = Math.max(way.heldUntilMs, this.#time.nowMs + lateMs);
    way.lastArrivalMs = Math.max(way.lastArrivalMs, way.heldUntilMs);
    this.#put(open, way, undefined);
  }

  #connected(a: number, b: number): void {
    const id = ++this.#lastId;
    const way = (from: number, to: number): Way => ({
      from,
      to,
      frames: [],
      freeMs: 0,
      lastArrivalMs: 0,
      heldUntilMs: 0,
      ended: false,
      deaf: false,
    });
    const back = way(b, a);
    this.#open.set(id, { id, ways: [way(a, b), back] });
    this.#trace.add(`connected ${id} ${a}-${b}`);
    // The accepting end is notified first, the connecting end one latency later.
    this.#tell(b, (endpoint) => endpoint.connected(id, a));
    this.#time.after(this.#faults.link.latencyMs, `connected ${a}-${b}`, () => {
      if (!back.deaf) this.#tell(a, (endpoint) => endpoint.connected(id, b));
    });
  }

  #tell(rank: number, act: (endpoint: Endpoint) => void, costMs = frameCostMs): void {
    const { endpoint, processor } = this.#host(rank);
    if (endpoint !== undefined) processor.run(costMs, `host ${rank}`, () => act(endpoint));
  }

  /** Schedules the arrival of a frame, or of the end of the stream. */
  #put(open: Connection, way: Way, frame: Frame | undefined): void {
    const { latencyMs, bytesPerMs, loss } = this.#faults.link;
    const { nowMs } = this.#time;
    const length = lengthOf(frame);
    const sender = this.#host(way.from);
    sender.sendMs = Math.max(sender.sendMs, nowMs) + length / bytesPerMs;
    const roundTripMs = 2 * latencyMs;
    const lossyRate =
      loss > 0 && roundTripMs > 0
        ? (segmentBytes * 1.22) / (roundTripMs * Math.sqrt(loss))
        : Infinity;
    way.freeMs = Math.max(way.freeMs, nowMs) + length / lossyRate;
    const leavesMs = Math.max(sender.sendMs, way.freeMs);
    const arrivesMs = leavesMs + latencyMs + this.#jitter() + this.#lossDelay(length);
    way.lastArrivalMs = Math.max(way.lastArrivalMs, arrivesMs);
    way.frames.push(frame);
    this.#planArrival(open, way, way.lastArrivalMs);
  }

  /**
   * Frames that only acknowledge are background events, so that heartbeats do not keep a run going. Sessions that
   * wait for an acknowledgement keep it going by themselves (VirtualHost.isRestless).
   */
  #planArrival(open: Connection, way: Way, timeMs: number): void {
    const what = `arrival ${way.from}>${way.to}`;
    const act = () => this.#arrive(open, way);
    if (way.frames.at(-1)?.kind === 'ack') this.#time.backgroundAt(timeMs, what, act);
    else this.#time.at(timeMs, what, act);
  }

  /** Delivers the first frame in flight, unless it is delayed. */
  #arrive(open: Connection, way: Way): void {
    if (way.deaf || way.frames.length === 0) return;
    const { nowMs } = this.#time;
    const cutUntilMs = this.#cutUntil(way.from, way.to);
    if (cutUntilMs !== undefined) {
      // TCP retransmits with exponential backoff, so the extra delay after a cut may be as long as the cut.
      const backoffMs = Math.min(1000, cutUntilMs - nowMs) * this.#prng.uniform();
      way.heldUntilMs = Math.max(way.heldUntilMs, cutUntilMs + backoffMs);
      way.lastArrivalMs = Math.max(way.lastArrivalMs, way.heldUntilMs);
    }
    if (nowMs < way.heldUntilMs) {
      if (way.heldUntilMs < Infinity) this.#planArrival(open, way, way.heldUntilMs);
      return;
    }
    const frame = way.frames.shift();
    const receiver = this.#host(way.to);
    const length = lengthOf(frame);
    receiver.takeMs = Math.max(nowMs, receiver.takeMs + length / this.#faults.link.bytesPerMs);
    if (receiver.takeMs === nowMs) this.#hand(open, way, frame);
    else {
      const what = `line of ${way.to}`;
      this.#time.at(receiver.takeMs, what, () => this.#hand(open, way, frame));
    }
  }

  #hand(open: Connection, way: Way, frame: Frame | undefined): void {
    const costMs = frameCostMs + lengthOf(frame) * byteCostMs;
    const act = (endpoint: Endpoint) => {
      if (way.deaf) return;
      if (frame === undefined) {
        this.#trace.add(`ended ${open.id} ${way.from}>${way.to}`);
        way.deaf = true;
        for (const each of open.ways) if (each !== way) this.#end(open, each);
        this.#forget(open);
        endpoint.disconnected(open.id);
      } else {
        this.#trace.add(`frame ${open.id} ${way.from}>${way.to} ${describe(frame)}`);
        endpoint.frame(open.id, frame);
      }
    };
    this.#tell(way.to, act, costMs);
  }

  /** Accepts no more frames. Frames in flight still arrive, followed by the end of the stream. */
  #end(open: Connection, way: Way): void {
    if (way.ended) return;
    way.ended = true;
    this.#put(open, way, undefined);
  }

  #forget(open: Connection): void {
    if (open.ways.every(({ ended }) => ended)) this.#open.delete(open.id);
  }

  /** True if the connection between the two is cut now, in one direction or both. */
  isCut(a: number, b: number): boolean {
    return this.#cutUntil(a, b) !== undefined || this.#cutUntil(b, a) !== undefined;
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

  #chance(share: number): boolean {
    return share > 0 && this.#prng.uniform() < share;
  }

  /** Time at which the current cut in this direction ends, if there is one. */
  #cutUntil(from: number, to: number): number | undefined {
    const { nowMs } = this.#time;
    let untilMs: number | undefined;
    for (const cut of this.#faults.cuts) {
      if (cut.from !== from || cut.to !== to) continue;
      if (cut.fromMs > nowMs || cut.untilMs <= nowMs) continue;
      untilMs = Math.max(untilMs ?? 0, cut.untilMs);
    }
    return untilMs;
  }

  #processor(rank: number): Processor {
    const own = this.#faults.slowdowns.filter((slowdown) => slowdown.rank === rank);
    return new Processor(this.#time, own);
  }

  #host(rank: number): Host {
    const host = this.#hosts[rank];
    assert(host !== undefined, 'a rank is below the number of hosts');
    return host;
  }
}
