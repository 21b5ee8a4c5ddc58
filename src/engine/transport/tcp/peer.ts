// One peer of a mesh: its session, and the current connection of that session.
import type { Fault } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import type { Frame } from '../frame.ts';
import type { LinkStatistics, Packet } from '../network.ts';
import { releasePayload } from '../payloads.ts';
import type { Join, HostInfo } from '../rendezvous.ts';
import type { SessionConfig, SessionInput, SessionOutput } from '../session-types.ts';
import { Session } from '../session.ts';
import type { Connection } from './connection.ts';
import { dial, type DialFailure } from './handshake.ts';
import { createMissingLinkFault, formatDialled } from './join-faults.ts';
import { probePort } from './probe-port.ts';
import { ThrottledLog } from './throttled-log.ts';
import type { Key } from './security.ts';

type PeerOptions = {
  readonly config: SessionConfig;
  readonly member: HostInfo;
  readonly self: Join;
  /** This host at the address that the others know, for messages. */
  readonly own: HostInfo;
  readonly key: Key;
  readonly nowMs: () => number;
  readonly log: (text: string) => void;
  /** The payload is valid during the call; `bytes` must be passed to `consumed`. */
  readonly deliver: (packet: Packet, bytes: number) => void;
  /** Called once, at the first connection. */
  readonly linked: () => void;
  readonly room: () => void;
  readonly lost: (fault: Fault) => void;
};

export class Peer {
  readonly rank: number;
  readonly #options: PeerOptions;
  readonly #session: Session;
  readonly #failures: ThrottledLog;
  #connection: Connection | undefined;
  #cancelDial: (() => void) | undefined;
  #dialFailure: DialFailure | undefined;
  /** Queue of the session's outputs. It keeps them in order even if a listener sends during a delivery. */
  #outputs: SessionOutput[] = [];
  #isDispatching = false;
  #onClosed: (() => void) | undefined;
  /** Traffic of earlier connections. */
  #earlierTraffic = { bytesSent: 0, bytesReceived: 0 };
  #packets = { packetsSent: 0, packetsReceived: 0 };
  /** Payloads of the last packets that were sent, until they are acknowledged. */
  readonly #unacknowledged: Uint8Array[] = [];
  #connections = 0;
  #steppedAtMs = 0;
  /** True if bytes have arrived since the last tick. */
  #hasHeard = false;
  /** True once the peer's port has answered a probe: only then does a closed port mean that the peer has ended. */
  #canProbe = false;
  #isProbing = false;
  #probeAtMs = 0;
  /** True if this host is closing after a failure: undelivered packets are then not worth logging. */
  #isAborting = false;

  constructor(options: PeerOptions) {
    this.rank = options.member.rank;
    this.#options = options;
    this.#failures = new ThrottledLog((text) => this.#log(text));
    this.#session = new Session(options.config, options.nowMs());
  }

  get canSend(): boolean {
    return this.#session.canSend;
  }

  get incarnation(): number {
    return this.#options.member.incarnation;
  }

  get isConnected(): boolean {
    return this.#connection !== undefined;
  }

  get isLost(): boolean {
    return this.#session.phase === 'lost';
  }

  statistics(): LinkStatistics {
    const { bytesSent, bytesReceived } = this.#traffic();
    const reconnects = Math.max(0, this.#connections - 1);
    return { rank: this.rank, bytesSent, bytesReceived, ...this.#packets, reconnects };
  }

  send(packet: Packet): void {
    this.#step({ kind: 'send', packet });
  }

  consumed(bytes: number): void {
    // Mostly called during the delivery, so it need not read the clock again.
    this.#step({ kind: 'consumed', bytes }, this.#steppedAtMs);
  }

  tick(): void {
    if (this.#hasHeard) this.#step({ kind: 'heard' });
    this.#hasHeard = false;
    this.#step({ kind: 'tick' });
    const isWaiting = !this.isConnected && !this.isLost && !this.#isAborting;
    if (isWaiting && this.#canProbe && this.#options.nowMs() >= this.#probeAtMs) this.#probe();
  }

  /** Another process of the same rank has connected: the session was with the old one. */
  restarted(incarnation: number): void {
    const { rank, config } = { rank: this.rank, config: this.#options.config };
    this.#options.log(`rank ${rank} is connecting again as a new process`);
    const numbers = {
      fromIncarnation: incarnation,
      toIncarnation: config.incarnation,
      seq: 0,
      ack: 0,
      credit: 0,
    };
    const empty = new Uint8Array(0);
    const frame: Frame = { kind: 'resume', ...numbers, header: empty, payload: empty };
    this.#step({ kind: 'frame', frame });
  }

  /** Continues the session over this connection. An older connection is half open, and is closed. */
  attach(connection: Connection): void {
    this.#detach()?.destroy();
    this.#connection = connection;
    this.#connections += 1;
    connection.promote({
      onFrame: (frame) => this.#step({ kind: 'frame', frame }),
      heard: () => void (this.#hasHeard = true),
      onClose: (reason) => {
        if (this.#connection !== connection) return;
        this.#detach();
        this.#step({ kind: 'disconnected', reason });
      },
    });
    this.#step({ kind: 'connected' });
    if (this.#connections > 1) return;
    // Probes the port once while the peer is known to be alive: behind a gateway, the port always looks closed.
    if (!this.#options.config.isInitiator) this.#probe();
    this.#options.linked();
  }

  /** Says goodbye; resolves when the peer has everything, or is gone. */
  async close(fault: Fault | undefined): Promise<void> {
    this.#isAborting = fault !== undefined;
    await new Promise<void>((resolve) => {
      this.#onClosed = resolve;
      if (this.isLost) return resolve();
      this.#step(fault === undefined ? { kind: 'close' } : { kind: 'close', fault });
    });
    this.#cancelDial?.();
    await this.#detach()?.end(limits.handshakeMs / 10);
  }

  #log(text: string): void {
    if (!this.#isAborting) this.#options.log(text);
  }

  #traffic(): { readonly bytesSent: number; readonly bytesReceived: number } {
    const { bytesSent = 0, bytesReceived = 0 } = this.#connection ?? {};
    return {
      bytesSent: this.#earlierTraffic.bytesSent + bytesSent,
      bytesReceived: this.#earlierTraffic.bytesReceived + bytesReceived,
    };
  }

  #detach(): Connection | undefined {
    this.#earlierTraffic = this.#traffic();
    const connection = this.#connection;
    this.#connection = undefined;
    return connection;
  }

  #step(input: SessionInput, nowMs = this.#options.nowMs()): void {
    this.#steppedAtMs = nowMs;
    const outputs = this.#session.step(input, nowMs);
    // Queued, so that packets sent during a delivery stay behind earlier packets.
    for (let i = 0; i < outputs.length; i++) this.#outputs.push(outputs[i]!);
    if (input.kind === 'send') {
      this.#packets.packetsSent += 1;
      this.#unacknowledged.push(input.packet.payload);
    }
    if (this.#unacknowledged.length > 0) this.#releaseAcknowledged();
    if (this.#isDispatching || this.#outputs.length === 0) return;
    this.#isDispatching = true;
    try {
      for (let i = 0; i < this.#outputs.length; i++) this.#handleOutput(this.#outputs[i]!);
    } finally {
      this.#outputs = [];
      this.#isDispatching = false;
    }
  }

  /**
   * A socket may still hold a second copy of an acknowledged packet, sent again after a break. If that is overwritten,
   * no harm is done: the peer ignores it, or finds its checksum wrong and connects anew.
   */
  #releaseAcknowledged(): void {
    const { acknowledged } = this.#session;
    // After the end of a session, payloads that the socket may not have written yet are left to the collector.
    if (acknowledged === undefined) this.#unacknowledged.length = 0;
    const open = this.#packets.packetsSent - (acknowledged ?? 0);
    while (this.#unacknowledged.length > open) releasePayload(this.#unacknowledged.shift()!);
  }

  #handleOutput(output: SessionOutput): void {
    const { deliver, room, lost, own, member } = this.#options;
    switch (output.kind) {
      case 'write':
        return this.#connection?.write(output.frame);
      case 'deliver':
        this.#packets.packetsReceived += 1;
        return deliver(output.packet, output.bytes);
      case 'room':
        return room();
      case 'connect':
        return this.#connect();
      case 'drop':
        // A lost peer is reported separately, with its own reason.
        if (!this.isLost) this.#log(`rank ${this.rank}: connection dropped: ${output.reason}`);
        return this.#detach()?.destroy();
      case 'lost':
        this.#cancelDial?.();
        if (this.#connections > 0) return lost(output.fault);
        return lost(
          createMissingLinkFault({ self: own, peer: member, failure: this.#dialFailure }),
        );
      case 'left':
        if (output.dropped > 0)
          this.#log(`rank ${this.rank} has left; packets not delivered to it: ${output.dropped}`);
        return;
      case 'closed':
        if (output.undelivered > 0)
          this.#log(
            `rank ${this.rank}: packets that may not have been delivered: ${output.undelivered}`,
          );
        return this.#onClosed?.();
    }
  }

  /**
   * Probes the peer's port. Only the accepting end needs this: the connecting end sees a closed port when it connects.
   */
  #probe(): void {
    const { member, nowMs } = this.#options;
    if (this.#isProbing || member.port === 0) return;
    this.#isProbing = true;
    void probePort(member).then((result) => {
      this.#isProbing = false;
      this.#probeAtMs = nowMs() + limits.portProbeMs;
      this.#canProbe ||= result === 'there';
      if (result === 'there') this.#step({ kind: 'answered' });
      if (this.#canProbe && result === 'gone') this.#step({ kind: 'refused' });
    });
  }

  #connect(): void {
    const { member, key, self } = this.#options;
    const { host, port, rank } = member;
    const target = { host, port, rank, key, self, welcomeMs: limits.handshakeMs };
    this.#cancelDial = dial(target, (result) => {
      this.#cancelDial = undefined;
      if (result.kind === 'welcome') return this.attach(result.connection);
      this.#dialFailure = result;
      this.#failures.log(
        `rank ${rank} at ${formatDialled(member, result.resolved)}: ${result.reason}`,
      );
      this.#step({ kind: 'disconnected', reason: result.reason });
      if (result.reason.includes('ECONNREFUSED')) this.#step({ kind: 'refused' });
    });
  }
}
