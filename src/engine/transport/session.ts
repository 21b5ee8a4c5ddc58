// A session: ordered, exactly-once delivery between two hosts, over connections that may break. Pure: the TCP mesh
// (src/engine/transport/tcp) runs one for each peer, and so does the simulator.
//
//          connected            resume            ┌─ disconnected, silence
//   down ───────────▶ greeting ───────▶ up ───────┘
//    ▲ └─ connect, after a pause                  every phase: no sign of life ──▶ lost
//    └────────────────────────────────────────┘   goodbye delivered ──▶ left; ours taken ──▶ closed
//
//   a                                    b
//   resume (seq 1: answer) ──────────▶   rewinds to a's acknowledgement, resends from there
//                          ◀──────────   resume (seq 0)
//   packet seq, ack, credit ─────────▶   delivers in order; every frame carries an ack and credit
//                          ◀──────────   ack (also the heartbeat)
//                          ◀──────────   gap: seq is the first that came early, ack + 1 is missing
//   goodbye seq ─────────────────────▶   ordered like a packet, so all earlier packets arrive first
//
// A frame names the incarnations of both ends. Frames of other incarnations are ignored. A peer that returns with a
// later incarnation has lost the session's state, and counts as lost.
import { formatFault, SystemError, type Fault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { assert } from '../../base/assert.ts';
import { decodeHeader, encodeHeader, frameBytes, type Frame } from './frame.ts';
import type { Packet } from './network.ts';
import { ReceiveWindow } from './receive-window.ts';
import { SendQueue, type Entry } from './send-queue.ts';
import type { SessionConfig, SessionInput, SessionOutput } from './session-types.ts';

type Phase = 'down' | 'greeting' | 'up' | 'left' | 'lost' | 'closed';

const empty = new Uint8Array(0);
const ended: ReadonlySet<Phase> = new Set(['left', 'lost', 'closed'] as const);
/** A separate acknowledgement is sent once the unacknowledged bytes reach 1/16 of the peer's soft limit. */
const ACK_SHARE = 16;

/** The header of a goodbye: the reason why this end gives up, if it does. */
const encodeGoodbye = (fault: Fault | undefined) =>
  encodeHeader(fault === undefined ? null : formatFault(fault));

export class Session {
  readonly #config: SessionConfig;
  readonly #queue = new SendQueue();
  readonly #window: ReceiveWindow;
  readonly #ackBytes: number;
  #outputs: SessionOutput[] = [];
  #nowMs: number;
  #phase: Phase = 'down';
  #credit: number;
  #full = false;
  #closing = false;
  /** Bytes that arrived since the last acknowledgement was sent. */
  #owedBytes = 0;
  #heardAtMs: number;
  #wroteAtMs: number;
  /** Time when the peer last acknowledged something new. */
  #progressAtMs: number;
  #resends = 0;
  #resentAtMs = 0;
  #gapAt = 0;
  #gapAtMs = 0;
  #failures = 0;
  #connectAtMs: number;
  #connecting = false;
  #downReason = 'no connection was established';
  #stale = 0;
  /** Time since which the peer's port has been closed. */
  #refusedAtMs: number | undefined;

  constructor(config: SessionConfig, nowMs: number) {
    this.#config = config;
    this.#window = new ReceiveWindow(config.windowBytes);
    this.#ackBytes = Math.min(config.softBytes, config.windowBytes) / ACK_SHARE;
    this.#credit = config.windowBytes; // all hosts of a run have the same limits
    this.#nowMs = this.#heardAtMs = this.#wroteAtMs = this.#progressAtMs = nowMs;
    this.#connectAtMs = nowMs;
  }

  get phase(): Phase {
    return this.#phase;
  }
  /** See Network.canSend. */
  get canSend(): boolean {
    return !this.#full;
  }
  /** Number of packets that the peer has acknowledged; undefined once the session has ended. */
  get acknowledged(): number | undefined {
    return ended.has(this.#phase) ? undefined : this.#queue.ackedSeq;
  }
  /** Bytes in memory: sent and not acknowledged, received and not consumed. */
  get bufferedBytes(): { readonly sending: number; readonly receiving: number } {
    return { sending: this.#queue.bytes, receiving: this.#window.bufferedBytes };
  }

  step(input: SessionInput, nowMs: number): readonly SessionOutput[] {
    const sinceMs = nowMs - this.#nowMs;
    this.#nowMs = Math.max(this.#nowMs, nowMs);
    this.#discountFrozenTime(sinceMs);
    this.#outputs = [];
    if (ended.has(this.#phase)) this.#stepEnded(input);
    else this.#stepAlive(input);
    return this.#outputs;
  }

  #stepAlive(input: SessionInput): void {
    switch (input.kind) {
      case 'send':
        return this.#send(input.packet);
      case 'connected':
        return this.#greet();
      case 'disconnected':
        return this.#goDown(input.reason);
      case 'refused':
        return this.#onRefused();
      case 'answered':
        this.#refusedAtMs = undefined;
        return;
      case 'frame':
        return this.#onFrame(input.frame);
      case 'heard':
        this.#heardAtMs = this.#nowMs;
        return;
      case 'consumed':
        this.#window.consumed(input.bytes);
        return this.#ackIfDue(input.bytes);
      case 'close':
        if (this.#closing) return;
        this.#closing = true;
        this.#progressAtMs = this.#nowMs;
        this.#queue.push('goodbye', encodeGoodbye(input.fault), empty);
        return this.#pump();
      case 'tick':
        return this.#onTick();
    }
  }

  /** Handles input after the session has ended. The peer may still need the acknowledgement of its goodbye. */
  #stepEnded(input: SessionInput): void {
    if (input.kind === 'consumed') this.#window.consumed(input.bytes);
    if (input.kind === 'close' && this.#phase === 'left') this.#end('closed');
    const needsAck =
      input.kind === 'frame' && input.frame.kind !== 'ack' && this.#isOurs(input.frame);
    if (needsAck && this.#phase !== 'lost') this.#write('ack');
    if (input.kind === 'connected' && this.#phase !== 'lost') this.#write('resume');
  }

  /** One line for tests and traces. */
  toString(): string {
    const { ackedSeq, sentSeq, lastSeq, bytes } = this.#queue;
    const { ack, earlyCount, bufferedBytes } = this.#window;
    const early = earlyCount > 0 ? ` early ${earlyCount}` : '';
    const words = [
      `${this.#phase}${this.#closing ? ' closing' : ''}${this.#full ? ' full' : ''}`,
      `out acked ${ackedSeq} sent ${sentSeq} last ${lastSeq} held ${bytes} B credit ${this.#credit}`,
      `in ack ${ack}${early} held ${bufferedBytes} B`,
    ];
    return words.join(' | ') + (this.#stale > 0 ? ` | stale ${this.#stale}` : '');
  }

  #send({ header, payload }: Packet): void {
    assert(!this.#closing, 'nothing is sent after close');
    if (payload.length > limits.framePayloadBytesMax) {
      const rule = `a payload is at most ${limits.framePayloadBytesMax} bytes`;
      throw new SystemError('ERR_LIMIT', `${rule}, got ${payload.length}: send it in pieces`);
    }
    const bytes = encodeHeader(header);
    const after = this.#queue.bytes + frameBytes(bytes.length, payload.length);
    if (after > this.#config.hardLimitBytes) {
      const rule = `at most ${this.#config.hardLimitBytes} bytes may wait for rank ${this.#config.peer}`;
      throw new SystemError('ERR_LIMIT', `${rule}, got ${after}: check hasRoom before sending`);
    }
    // On an idle link, the resend timer starts with this packet rather than with the last acknowledgement.
    if (this.#queue.inFlight === 0) this.#resentAtMs = this.#nowMs;
    this.#queue.push('packet', bytes, payload);
    if (this.#queue.bytes > this.#config.softBytes) this.#full = true;
    this.#pump();
  }

  #greet(): void {
    this.#phase = 'greeting';
    this.#connecting = false;
    this.#refusedAtMs = undefined;
    this.#heardAtMs = this.#nowMs;
    this.#write('resume', 1);
  }

  /** A process keeps its port open as long as it lives. So the peer is lost when its port stays closed. */
  #onRefused(): void {
    if (this.#phase !== 'down') return;
    this.#refusedAtMs ??= this.#nowMs;
    const refusedMs = this.#nowMs - this.#refusedAtMs;
    if (refusedMs < this.#config.refusedMs) return;
    this.#markLost('its process has exited: its port is closed');
  }

  #goDown(reason: string): void {
    if (this.#phase === 'down' && !this.#connecting) return;
    this.#failures = this.#phase === 'up' ? 0 : this.#failures + 1;
    const { reconnectMinMs, reconnectMaxMs } = this.#config;
    const pauseMs = Math.min(reconnectMaxMs, reconnectMinMs * 2 ** Math.min(this.#failures, 20));
    this.#phase = 'down';
    this.#connecting = false;
    this.#downReason = reason;
    this.#connectAtMs = this.#nowMs + pauseMs;
  }

  #drop(reason: string): void {
    if (this.#phase === 'down') return;
    this.#outputs.push({ kind: 'drop', reason });
    this.#goDown(reason);
  }

  #isOurs({ fromIncarnation, toIncarnation }: Frame): boolean {
    return (
      fromIncarnation === this.#config.peerIncarnation && toIncarnation === this.#config.incarnation
    );
  }

  #onFrame(frame: Frame): void {
    if (frame.kind === 'resume' && frame.fromIncarnation > this.#config.peerIncarnation)
      return this.#markLost('it has restarted and lost the state of this run');
    if (!this.#isOurs(frame)) {
      this.#stale += 1;
      return;
    }
    this.#heardAtMs = this.#nowMs;
    if (frame.ack > this.#queue.sentSeq)
      return this.#drop(`rank ${this.#config.peer} acknowledges ${frame.ack}, which was not sent`);
    this.#onAck(frame);
    if (ended.has(this.#phase)) return;
    switch (frame.kind) {
      case 'resume':
        this.#onResume(frame.seq === 1);
        break;
      case 'packet':
      case 'goodbye':
        this.#onPacket(frame);
        break;
      case 'gap':
        for (const entry of this.#queue.listInFlight(frame.ack + 1, frame.seq - 1))
          this.#writeEntry(entry);
        break;
      case 'ack':
        break;
      case 'challenge':
      case 'hello':
      case 'welcome':
      case 'refuse':
        this.#drop(`rank ${this.#config.peer} sent a ${frame.kind} in the middle of a session`);
    }
    this.#pump();
  }

  /** Reads the fields that every frame has: the peer's acknowledgement and its credit. */
  #onAck({ ack, credit }: Frame): void {
    this.#credit = Math.max(this.#credit, credit);
    if (!this.#queue.ack(ack)) return;
    this.#progressAtMs = this.#nowMs;
    this.#resends = 0;
    this.#signalIfDrained();
    if (this.#closing && this.#queue.isEmpty) this.#end('closed');
  }

  #signalIfDrained(): void {
    if (!this.#full || this.#queue.bytes * 2 > this.#config.softBytes) return;
    this.#full = false;
    this.#outputs.push({ kind: 'room' });
  }

  #onResume(needsReply: boolean): void {
    const greeted = this.#phase === 'up';
    if (this.#phase === 'greeting') this.#phase = 'up';
    // Packets in flight may have been lost with the old connection.
    if (needsReply || !greeted) this.#queue.rewind();
    if (needsReply) this.#write('resume', 0);
    this.#resentAtMs = this.#nowMs;
  }

  #onPacket(frame: Frame): void {
    switch (this.#window.offer(frame)) {
      case 'next':
        this.#deliver(frame);
        for (let early = this.#window.takeBuffered(); early; early = this.#window.takeBuffered())
          this.#deliver(early);
        break;
      case 'early':
        this.#requestMissing();
        break;
      case 'seen': // its acknowledgement may be lost
        this.#owedBytes += this.#ackBytes / 8;
        break;
      case 'overrun': // it will be sent again
    }
    this.#ackIfDue(0);
  }

  #deliver(frame: Frame): void {
    if (ended.has(this.#phase)) return; // after its goodbye
    const bytes = frameBytes(frame.header.length, frame.payload.length);
    const header = decodeHeader(frame.header);
    if ('problem' in header)
      return this.#markLost(`it sent a header that cannot be decoded (${header.problem})`);
    if (frame.kind === 'goodbye') return this.#onGoodbye(header.value);
    this.#owedBytes += bytes;
    this.#outputs.push({
      kind: 'deliver',
      bytes,
      packet: { header: header.value, payload: frame.payload },
    });
  }

  #onGoodbye(reason: unknown): void {
    this.#write('ack');
    if (typeof reason === 'object' && reason !== null && 'message' in reason)
      return this.#markLost(`it gave up: ${String(reason.message)}`);
    const dropped = this.#queue.clear() - (this.#closing ? 1 : 0); // the goodbye is not counted
    this.#outputs.push({ kind: 'left', dropped });
    this.#signalIfDrained();
    this.#end(this.#closing ? 'closed' : 'left');
  }

  /** Asks for the frames that are missing: once for each gap, and again if they have not come in time. */
  #requestMissing(): void {
    const missing = this.#window.ack + 1;
    const first = this.#window.firstOutOfOrderSeq;
    const { resendMs } = this.#config;
    const again = this.#nowMs - this.#gapAtMs >= (resendMs ?? this.#config.silenceMs);
    if (first === undefined || (missing === this.#gapAt && !again)) return;
    this.#gapAt = missing;
    this.#gapAtMs = this.#nowMs;
    this.#write('gap', first);
  }

  /** Counts consumed bytes, and sends an acknowledgement with new credit once `#ackBytes` are unacknowledged. */
  #ackIfDue(bytes: number): void {
    this.#owedBytes += bytes;
    if (this.#owedBytes >= this.#ackBytes) this.#write('ack');
  }

  /**
   * If this process was frozen, the peer's bytes may be waiting unread in the socket buffer. So the frozen time counts
   * neither as the peer's silence nor towards the timeout for acknowledging the goodbye. Any input may be the first
   * after it.
   */
  #discountFrozenTime(sinceMs: number): void {
    if (sinceMs <= this.#config.silenceMs) return;
    this.#heardAtMs = Math.min(this.#nowMs, this.#heardAtMs + sinceMs);
    this.#progressAtMs = Math.min(this.#nowMs, this.#progressAtMs + sinceMs);
  }

  #onTick(): void {
    const { heartbeatMs, silenceMs, peerTimeoutMs, resendMs } = this.#config;
    const silentMs = this.#nowMs - this.#heardAtMs;
    // A timeout while closing does not mean a lost peer: it may have received everything and left without an ack.
    if (this.#closing && this.#nowMs - this.#progressAtMs >= this.#config.closeMs)
      return this.#end('closed');
    if (silentMs >= peerTimeoutMs) return this.#markLost(this.#describeSilence(silentMs));
    if (this.#phase === 'down') {
      if (!this.#config.isInitiator || this.#connecting || this.#nowMs < this.#connectAtMs) return;
      this.#connecting = true;
      this.#outputs.push({ kind: 'connect' });
      return;
    }
    if (silentMs >= silenceMs) return this.#drop(`no data received for ${Math.round(silentMs)} ms`);
    if (this.#phase === 'greeting') {
      const due = resendMs !== undefined && this.#nowMs - this.#wroteAtMs >= resendMs;
      if (due) this.#write('resume', 1);
      return;
    }
    if (resendMs !== undefined) this.#resendLate(resendMs);
    if (this.#window.earlyCount > 0) this.#requestMissing();
    // Only a peer that resends after a timeout needs a prompt acknowledgement. Otherwise the next frame carries it.
    const isAckDue = resendMs !== undefined && this.#owedBytes > 0;
    if (isAckDue || this.#nowMs - this.#wroteAtMs >= heartbeatMs) this.#write('ack');
  }

  /** Resends only the oldest packet: the reply shows whether others are missing. */
  #resendLate(resendMs: number): void {
    if (this.#queue.inFlight === 0) return;
    const waitMs = resendMs * 2 ** Math.min(this.#resends, 4);
    if (this.#nowMs - Math.max(this.#progressAtMs, this.#resentAtMs) < waitMs) return;
    const oldest = this.#queue.ackedSeq + 1;
    for (const entry of this.#queue.listInFlight(oldest, oldest)) this.#writeEntry(entry);
    this.#resends += 1;
    this.#resentAtMs = this.#nowMs;
  }

  #describeSilence(silentMs: number): string {
    const { ackedSeq, sentSeq, isEmpty } = this.#queue;
    const waiting = {
      down: `for a connection (${this.#downReason})`,
      greeting: 'for the handshake response',
      up: isEmpty
        ? 'for a heartbeat'
        : `for the acknowledgement of packets ${ackedSeq + 1} to ${sentSeq}`,
    };
    const what = waiting[this.#phase as keyof typeof waiting];
    return `no response for ${(silentMs / 1000).toFixed(1)} s, while waiting ${what}`;
  }

  #markLost(reason: string): void {
    const { rank, peer, peerHost } = this.#config;
    const where = peerHost === undefined ? '' : ` at ${peerHost}`;
    const message = `rank ${rank} lost rank ${peer}${where}: ${reason}`;
    const unsent = this.#queue.clear();
    const tail = unsent > 0 ? `; packets not delivered to it: ${unsent}` : '';
    this.#drop(reason);
    this.#outputs.push({
      kind: 'lost',
      fault: { code: 'ERR_PEER_LOST', message: message + tail },
    });
    if (this.#closing) this.#outputs.push({ kind: 'closed', undelivered: unsent });
    this.#phase = 'lost';
  }

  #end(phase: 'left' | 'closed'): void {
    this.#phase = phase;
    const undelivered = this.#queue.clear();
    if (phase === 'closed') this.#outputs.push({ kind: 'closed', undelivered });
  }

  /** Sends waiting packets, as far as the connection and the credit allow. */
  #pump(): void {
    if (this.#phase !== 'up') return;
    const take = () => this.#queue.take(this.#credit, this.#nowMs);
    for (let entry = take(); entry; entry = take()) this.#writeEntry(entry);
  }

  #writeEntry = ({ kind, seq, header, payload }: Entry) => this.#write(kind, seq, header, payload);

  #write(
    kind: Frame['kind'],
    seq = 0,
    header: Uint8Array = empty,
    payload: Uint8Array = empty,
  ): void {
    if (this.#phase === 'down') return;
    const { incarnation: fromIncarnation, peerIncarnation: toIncarnation } = this.#config;
    const { ack, credit } = this.#window;
    this.#owedBytes = 0;
    this.#wroteAtMs = this.#nowMs;
    const frame = { kind, fromIncarnation, toIncarnation, seq, ack, credit, header, payload };
    this.#outputs.push({ kind: 'write', frame });
  }
}
