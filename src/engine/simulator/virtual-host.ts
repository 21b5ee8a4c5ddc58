// One incarnation of a simulated host, from its start to its end or crash. It has a session for each peer, driven by
// frames, by the host's clock, and by the host's code. No state survives a crash.
import { assert } from '../../base/assert.ts';
import { formatMessage } from '../../base/message.ts';
import { frameBytes, type Frame } from '../transport/frame.ts';
import type { LinkStatistics, Network, NetworkListener } from '../transport/network.ts';
import { Session } from '../transport/session.ts';
import type { SessionConfig, SessionInput, SessionOutput } from '../transport/session-types.ts';
import type { Connections } from './connections.ts';
import type { Processor } from './processor.ts';
import type { Trace } from './trace.ts';
import type { HostClock, VirtualTime } from './virtual-time.ts';

/** The parts of a session that a host uses: tests replace it with broken ones. */
export type SessionLike = Pick<
  Session,
  'step' | 'phase' | 'canSend' | 'bufferedBytes' | 'toString'
>;

export type CreateSession = (config: SessionConfig, nowMs: number) => SessionLike;

/** Settings that all sessions share. */
export type SessionSettings = Omit<
  SessionConfig,
  'rank' | 'peer' | 'incarnation' | 'peerIncarnation' | 'isInitiator'
>;

export type VirtualHostOptions = {
  readonly rank: number;
  readonly size: number;
  readonly incarnation: number;
  readonly settings: SessionSettings;
  /** Interval at which sessions check their timers, in ms of the host's clock. */
  readonly tickMs: number;
  /** Frames of a replaced connection are still delivered. */
  readonly stale: boolean;
  readonly createSession: CreateSession;
  readonly time: VirtualTime;
  readonly trace: Trace;
  readonly connections: Connections;
};

type Peer = {
  readonly rank: number;
  readonly session: SessionLike;
  /** The current connection of the session. */
  connection: number | undefined;
  readonly statistics: { -readonly [K in keyof LinkStatistics]: LinkStatistics[K] };
};

/** Number of every host's first incarnation, which its peers know from the rendezvous. */
const firstIncarnation = 1;
const ended: ReadonlySet<string> = new Set(['left', 'lost', 'closed']);

export class VirtualHost implements Network {
  readonly rank: number;
  readonly size: number;
  readonly incarnation: number;
  readonly clock: HostClock;
  /** The thread of the mailbox actor: frames for a slow host wait here. */
  readonly processor: Processor;
  readonly #options: VirtualHostOptions;
  readonly #listener: NetworkListener;
  readonly #peers: readonly Peer[];
  /** Earlier connections, whose frames may still arrive. */
  readonly #replaced = new Map<number, Peer>();
  readonly #outputs: { readonly peer: Peer; readonly output: SessionOutput }[] = [];
  #working = false;
  #alive = true;
  #closing = false;

  constructor(options: VirtualHostOptions, listener: NetworkListener) {
    const { rank, size, incarnation, time, connections } = options;
    this.#options = options;
    this.#listener = listener;
    this.rank = rank;
    this.size = size;
    this.incarnation = incarnation;
    this.clock = time.hostClock(rank);
    const others = Array.from({ length: size }, (_, peer) => peer).filter((peer) => peer !== rank);
    this.#peers = others.map((peer) => this.#createPeer(peer));
    this.processor = connections.start(rank, {
      accepts: (peer) => this.#getPeer(peer).session.phase !== 'lost',
      connected: (connection, peer) => this.#connected(connection, this.#getPeer(peer)),
      refused: (peer) =>
        this.#step(this.#getPeer(peer), { kind: 'disconnected', reason: 'refused' }),
      frame: (connection, frame) => this.#frame(connection, frame),
      disconnected: (connection) => this.#disconnected(connection),
    });
    this.#tick();
  }

  /** False after a crash. */
  get alive(): boolean {
    return this.#alive;
  }

  send(to: number, packet: Parameters<Network['send']>[1]): void {
    assert(this.#alive, 'a host that crashed does nothing');
    const peer = this.#getPeer(to);
    if (ended.has(peer.session.phase)) return; // the peer is gone
    peer.statistics.packetsSent += 1;
    this.#step(peer, { kind: 'send', packet });
  }

  canSend(to: number): boolean {
    return this.#getPeer(to).session.canSend;
  }

  statistics(): readonly LinkStatistics[] {
    return this.#peers.map(({ statistics }) => {
      const reconnects = Math.max(0, statistics.reconnects);
      return { ...statistics, reconnects };
    });
  }

  /** Bytes that the session with `to` holds. */
  bufferedBytes(to: number): { readonly sending: number; readonly receiving: number } {
    return this.#getPeer(to).session.bufferedBytes;
  }

  /** Closes all sessions when the host's code has finished. Packets already sent are still delivered. */
  close(): void {
    if (this.#closing || !this.#alive) return;
    this.#closing = true;
    for (const peer of this.#peers) this.#step(peer, { kind: 'close' });
  }

  /** State of the session with `rank`. */
  phase(rank: number): SessionLike['phase'] {
    return this.#getPeer(rank).session.phase;
  }

  /** True if frames to `rank` are in flight, or this host will soon notice that `rank` is gone. */
  hasPendingWork(rank: number): boolean {
    const { phase, bufferedBytes } = this.#getPeer(rank).session;
    if (ended.has(phase)) return false;
    return (
      phase !== 'up' ||
      bufferedBytes.sending > 0 ||
      this.#options.connections.isPartitioned(this.rank, rank)
    );
  }

  /** Ends this incarnation. The network handles the other effects of a crash. */
  end(): void {
    this.#alive = false;
  }

  /** States of the sessions, for error reports. */
  describe(): readonly string[] {
    return this.#peers.map(({ rank, session }) => `${this.rank}-${rank}: ${session.toString()}`);
  }

  #createPeer(rank: number): Peer {
    const { settings, incarnation, createSession } = this.#options;
    const config: SessionConfig = {
      ...settings,
      rank: this.rank,
      peer: rank,
      isInitiator: this.rank > rank,
      incarnation,
      peerIncarnation: firstIncarnation,
    };
    const bytes = { bytesSent: 0, bytesReceived: 0, packetsSent: 0, packetsReceived: 0 };
    const statistics = { rank, ...bytes, reconnects: -1 }; // the first connection is no reconnection
    const session = createSession(config, this.clock.nowMs());
    return { rank, session, connection: undefined, statistics };
  }

  #getPeer(rank: number): Peer {
    const peer = this.#peers[rank < this.rank ? rank : rank - 1];
    assert(peer !== undefined && peer.rank === rank, 'a peer is another host of this run');
    return peer;
  }

  #connected(connection: number, peer: Peer): void {
    this.#detach(peer);
    peer.connection = connection;
    peer.statistics.reconnects += 1;
    this.#step(peer, { kind: 'connected' });
  }

  /** Detaches the session from its current connection, and closes that connection. */
  #detach(peer: Peer): void {
    const { connection } = peer;
    if (connection === undefined) return;
    peer.connection = undefined;
    const { stale, connections } = this.#options;
    if (stale) this.#replaced.set(connection, peer);
    connections.close(connection, this.rank, stale);
  }

  #frame(connection: number, frame: Frame): void {
    const current = this.#peers.find((peer) => peer.connection === connection);
    const peer = current ?? this.#replaced.get(connection);
    if (peer === undefined) return;
    peer.statistics.bytesReceived += frameBytes(frame.header.length, frame.payload.length);
    if (current !== undefined) this.#step(peer, { kind: 'heard' });
    this.#step(peer, { kind: 'frame', frame });
  }

  #disconnected(connection: number): void {
    this.#replaced.delete(connection);
    const peer = this.#peers.find((each) => each.connection === connection);
    if (peer === undefined) return;
    peer.connection = undefined;
    this.#step(peer, { kind: 'disconnected', reason: 'it broke' });
  }

  /** Steps a session and handles its outputs in order. Outputs of reentrant calls from listeners are queued. */
  #step(peer: Peer, input: SessionInput): void {
    const outputs = peer.session.step(input, this.clock.nowMs());
    for (const output of outputs) this.#outputs.push({ peer, output });
    if (this.#working) return;
    this.#working = true;
    for (let next = this.#outputs.shift(); next && this.#alive; next = this.#outputs.shift()) {
      this.#handleOutput(next.peer, next.output);
    }
    this.#working = false;
  }

  #handleOutput(peer: Peer, output: SessionOutput): void {
    const { connections, trace } = this.#options;
    const { rank } = this;
    switch (output.kind) {
      case 'write': {
        const { frame } = output;
        peer.statistics.bytesSent += frameBytes(frame.header.length, frame.payload.length);
        if (peer.connection !== undefined) connections.write(peer.connection, rank, frame);
        return;
      }
      case 'deliver':
        return this.#deliver(peer, output);
      case 'room':
        return this.#listener.onDrain(peer.rank);
      case 'connect':
        return connections.connect(rank, peer.rank);
      case 'drop':
        trace.add(`drop ${rank}-${peer.rank} ${output.reason}`);
        return this.#detach(peer);
      case 'lost':
        trace.add(`lost ${rank}-${peer.rank} ${formatMessage(output.fault.message)}`);
        this.#detach(peer);
        return this.#listener.lost(peer.rank, output.fault);
      case 'left':
      case 'closed':
        trace.add(`${output.kind} ${rank}-${peer.rank}`);
        return;
    }
  }

  /**
   * The payload is valid only during the listener's call. It is overwritten afterwards, so that tests catch later use.
   */
  #deliver(peer: Peer, output: Extract<SessionOutput, { kind: 'deliver' }>): void {
    const { header, payload } = output.packet;
    const borrowed = payload.slice();
    peer.statistics.packetsReceived += 1;
    this.#listener.packet(peer.rank, { header, payload: borrowed });
    borrowed.fill(0xdd);
    this.#step(peer, { kind: 'consumed', bytes: output.bytes });
  }

  #tick(): void {
    const { time, tickMs } = this.#options;
    const dueMs = this.clock.virtualMs(this.clock.nowMs() + tickMs);
    time.scheduleBackgroundAt(dueMs, 'tick', () => {
      this.processor.run(0, `tick ${this.rank}`, () => this.#onTick());
    });
  }

  #onTick(): void {
    if (!this.#alive) return;
    for (const peer of this.#peers) this.#step(peer, { kind: 'tick' });
    if (this.#alive) this.#tick();
  }
}
