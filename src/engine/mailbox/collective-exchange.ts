// Moves the messages of collective operations between hosts. The host's first worker requests one exchange at a time:
// a list of sends and a list of receives, which are matched in order for each pair of hosts.
//
//   rank i ══ segment … segment ══▶ rank j        at most `eagerBytes` before rank j has requested the exchange
//   rank i ◀══ posted ══ rank j                   lets the rest follow
//
// Segments that arrive before their request are held. A host cannot be more than one exchange ahead of a host that it
// receives from, nor a clock ahead of the pipeline, so their number is bounded.
import { copyBytes } from '../../base/copy.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { checkCapacity } from '../collectives/check.ts';
import type { ExchangeRequest } from '../runtime/messages.ts';
import { mismatchRule } from '../runtime/scheduled/board.ts';
import { acquirePayloadCopy, releasePayload, retainPayload } from '../transport/payloads.ts';
import type { RouterMessageBody, Segment } from './messages.ts';

type ExchangePorts = {
  readonly memory: Uint8Array;
  canSend(to: number): boolean;
  send(to: number, body: RouterMessageBody, payload?: Uint8Array): void;
  wake(): void;
};

/** A message on its way; `done` of its bytes have been sent or received. */
type Pending = {
  readonly index: number;
  readonly at: number;
  readonly bytes: number;
  done: number;
};

const eagerBytes = limits.wireBytes;

/** Groups triples [host, at, bytes] by host. */
function groupByHost(triples: readonly number[]): Map<number, Pending[]> {
  const byHost = new Map<number, Pending[]>();
  for (let index = 0; 3 * index < triples.length; index++) {
    const host = triples[3 * index]!;
    const pending = { index, at: triples[3 * index + 1]!, bytes: triples[3 * index + 2]!, done: 0 };
    const queue = byHost.get(host);
    if (queue === undefined) byHost.set(host, [pending]);
    else queue.push(pending);
  }
  return byHost;
}

export class CollectiveExchange {
  readonly #ports: ExchangePorts;
  readonly #words: Uint32Array;
  /** Number of the current or last exchange, from 1. It is the same on all hosts. */
  #sequence = 0;
  #request: ExchangeRequest | undefined;
  #sends = new Map<number, Pending[]>();
  #receives = new Map<number, Pending[]>();
  /** By rank: bytes sent in this exchange. */
  readonly #sent = new Map<number, number>();
  /** By rank: the last exchange for which it has said `posted`. */
  readonly #posted = new Map<number, number>();
  #held: { readonly from: number; readonly segment: Segment; readonly payload: Uint8Array }[] = [];
  /** The bytes that were last sent in this round over the ranks. */
  #copy: { readonly at: number; readonly payload: Uint8Array } | undefined;
  /** The last clock that the host's first worker has finished. */
  #finishedClock = -1;

  constructor(ports: ExchangePorts) {
    this.#ports = ports;
    this.#words = new Uint32Array(ports.memory.buffer);
  }

  get isReceiving(): boolean {
    return this.#receives.size > 0;
  }

  /** A rank that the current exchange waits for. */
  get waitsFor(): number | undefined {
    return [...this.#receives.keys(), ...this.#sends.keys()][0];
  }

  /** Carries out a request. Yields while it waits for a link or for other hosts. */
  *run(request: ExchangeRequest): Generator<void, void> {
    const sequence = ++this.#sequence;
    this.#request = request;
    this.#sends = groupByHost(request.sends);
    this.#receives = groupByHost(request.receives);
    this.#sent.clear();
    for (const [from, pending] of this.#receives) {
      const capacity = pending.reduce((sum, { bytes }) => sum + bytes, 0);
      if (capacity > eagerBytes) this.#ports.send(from, { kind: 'posted', sequence });
    }
    for (const { from, segment, payload } of this.#held.splice(0)) {
      this.receive(from, segment, payload);
      releasePayload(payload);
    }
    for (;;) {
      while (this.#sends.size > 0 && this.#sendToEach(request));
      if (this.#sends.size === 0 && !this.isReceiving) break;
      yield;
    }
    this.#request = undefined;
    Atomics.store(this.#words, request.replyAt / 4, 1);
    this.#ports.wake();
  }

  notePosted(from: number, sequence: number): void {
    this.#posted.set(from, sequence);
  }

  /** The host's first worker has made all its requests of `clock`. @throws ERR_PROGRAM if another host made more */
  finishClock(clock: number): void {
    this.#finishedClock = clock;
    for (const { from, segment } of this.#held) {
      if (segment.clock <= clock) throw createMismatchError(from, segment);
    }
  }

  /** @throws ERR_PROGRAM if the segment does not match this host's request */
  receive(from: number, segment: Segment, payload: Uint8Array): void {
    if (segment.sequence > this.#sequence && segment.clock > this.#finishedClock) {
      this.#held.push({ from, segment, payload: acquirePayloadCopy(payload) });
      return;
    }
    const request = this.#request;
    const queue = this.#receives.get(from);
    const isExpected = request?.clock === segment.clock && request.signature === segment.signature;
    if (!isExpected || queue === undefined) throw createMismatchError(from, segment);
    const pending = queue[0]!;
    checkCapacity(from, Math.max(segment.bytes, pending.done + payload.length), pending.bytes);
    copyBytes(payload, this.#ports.memory, pending.at + pending.done);
    pending.done += payload.length;
    if (pending.done < segment.bytes) return;
    this.#words[request.replyAt / 4 + 1 + pending.index] = segment.bytes;
    queue.shift();
    if (queue.length === 0) this.#receives.delete(from);
  }

  /** Sends the next segment to each rank. Returns false if none could be sent. */
  #sendToEach(request: ExchangeRequest): boolean {
    let hasSent = false;
    for (const to of this.#sends.keys()) hasSent = this.#sendSegment(to, request) || hasSent;
    this.#dropCopy();
    return hasSent;
  }

  /** An all-gather sends the same bytes to every rank, so they share one copy. */
  #copyOut(at: number, bytes: number): Uint8Array {
    if (this.#copy?.at !== at || this.#copy.payload.length !== bytes) {
      this.#dropCopy();
      this.#copy = { at, payload: acquirePayloadCopy(this.#ports.memory.subarray(at, at + bytes)) };
    }
    return retainPayload(this.#copy.payload);
  }

  #dropCopy(): void {
    if (this.#copy !== undefined) releasePayload(this.#copy.payload);
    this.#copy = undefined;
  }

  /** Returns false if nothing can be sent to this rank now. */
  #sendSegment(to: number, { clock, signature }: ExchangeRequest): boolean {
    const queue = this.#sends.get(to)!;
    const pending = queue[0]!;
    const sequence = this.#sequence;
    const sent = this.#sent.get(to) ?? 0;
    const allowed = this.#posted.get(to) === sequence ? limits.wireBytes : eagerBytes - sent;
    const length = Math.min(pending.bytes - pending.done, allowed);
    if ((length === 0 && pending.bytes > 0) || !this.#ports.canSend(to)) return false;
    const from = pending.at + pending.done;
    const payload = this.#copyOut(from, length);
    pending.done += length;
    this.#sent.set(to, sent + length);
    if (pending.done === pending.bytes) queue.shift();
    if (queue.length === 0) this.#sends.delete(to);
    const { bytes } = pending;
    this.#ports.send(to, { kind: 'segment', sequence, clock, signature, bytes }, payload);
    return true;
  }
}

const createMismatchError = (from: number, { clock }: Segment) =>
  new SystemError('ERR_PROGRAM', `${mismatchRule}: rank ${from} differs at clock ${clock}`);
