// Chooses the route of a server node's packets when short ones are relayed (relay-node.ts), and restores their order. Pure.
//
// Each link has two lanes: up, from a client to an owner, and down, for values. A lane keeps its order, whichever routes its
// packets take. Lanes do not wait for each other: a batch waits for the slowest host, which may itself be waiting for values.
//
//   part   header's size, u32 │ payload's size, u32 │ header, padded to 8 bytes │ payload, padded likewise
import { limits } from '../../base/limits.ts';
import { upTo } from '../../base/lists.ts';
import { SystemError } from '../../base/errors.ts';
import { align } from '../memory/address.ts';
import { decodeHeader, encodeHeader } from '../transport/frame.ts';
import type { Packet } from '../transport/network.ts';
import { acquirePayloadCopy, releasePayload } from '../transport/payloads.ts';
import type { LaneMessage, PeerMessage } from './messages.ts';
import type { Part } from './round-packets.ts';

export type Lane = 'up' | 'down';
export type LanePacket = { readonly header: LaneMessage; readonly payload: Uint8Array };

const prefixBytes = 8;

function encodePacket({ header, payload }: LanePacket): Uint8Array {
  const head = encodeHeader(header);
  const payloadAt = prefixBytes + align(head.length, 8);
  const bytes = new Uint8Array(payloadAt + align(payload.length, 8));
  new Uint32Array(bytes.buffer).set([head.length, payload.length]);
  bytes.set(head, prefixBytes);
  bytes.set(payload, payloadAt);
  releasePayload(payload);
  return bytes;
}

/** @throws ERR_PEER_LOST if the part has no valid header */
export function decodePart({ from, payload: bytes }: Part): LanePacket {
  const [headBytes = 0, payloadBytes = 0] = new Uint32Array(bytes.buffer, bytes.byteOffset, 2);
  const head = decodeHeader(bytes.subarray(prefixBytes, prefixBytes + headBytes));
  if ('problem' in head)
    throw new SystemError('ERR_PEER_LOST', `a relayed packet of rank ${from}: ${head.problem}`);
  const payloadAt = prefixBytes + align(headBytes, 8);
  const payload = bytes.subarray(payloadAt, payloadAt + payloadBytes);
  return { header: head.value as LaneMessage, payload };
}

type OutgoingLane = {
  sent: number;
  /** Packets that wait for a relay. */
  readonly queue: LanePacket[];
  /** Of the latest batch, or values. Packets that are relayed would hold up the long ones after them. */
  size: 'short' | 'long' | 'unfinished';
};

export class RelaySender {
  readonly #rank: number;
  readonly #lanes: Readonly<Record<Lane, readonly OutgoingLane[]>>;
  readonly #sendDirectly: (to: number, packet: Packet) => void;

  constructor(
    { rank, size }: { readonly rank: number; readonly size: number },
    sendDirectly: (to: number, packet: Packet) => void,
  ) {
    const open = () => upTo(size).map((): OutgoingLane => ({ sent: 0, queue: [], size: 'short' }));
    this.#rank = rank;
    this.#lanes = { up: open(), down: open() };
    this.#sendDirectly = sendDirectly;
  }

  /** `canWait`: nothing needs the packet before the next relay in its lane has ended. */
  send(to: number, { header, payload }: Packet, lane: Lane, canWait: boolean): void {
    const message = header as PeerMessage;
    const state = this.#lanes[lane][to]!;
    const isShort = payload.length <= limits.relayedBytesMax;
    if (message.kind === 'batch' || message.kind === 'values') {
      const size = isShort && state.size !== 'unfinished' ? 'short' : 'long';
      state.size = message.last ? size : 'unfinished';
    }
    const sequence = 2 * state.sent++ + (lane === 'up' ? 0 : 1);
    state.queue.push({ header: { ...message, sequence }, payload });
    if (canWait && isShort && state.size === 'short') return;
    for (const packet of state.queue.splice(0)) this.#sendDirectly(to, packet);
  }

  /** Takes the packets that wait in a lane. A part's `owner` is its receiver. */
  takeParts(lane: Lane): readonly Part[] {
    return this.#lanes[lane].flatMap(({ queue }, owner) =>
      queue.splice(0).map((packet) => ({ owner, from: this.#rank, payload: encodePacket(packet) })),
    );
  }
}

export class RelayReceiver {
  /** By sender and lane. `early`: packets that have overtaken others. The limits on batches and requests in flight bound them. */
  readonly #lanes: readonly { next: number; readonly early: Map<number, LanePacket> }[];

  constructor(size: number) {
    this.#lanes = upTo(2 * size).map((i) => ({ next: i % 2, early: new Map() }));
  }

  /** Yields the packets that are now due, each valid until the next. Copies the payload of one that must wait. */
  *receive(from: number, packet: LanePacket): Generator<LanePacket> {
    const { header, payload } = packet;
    const lane = this.#lanes[2 * from + (header.sequence % 2)]!;
    if (header.sequence !== lane.next) {
      lane.early.set(header.sequence, { header, payload: acquirePayloadCopy(payload) });
      return;
    }
    yield packet;
    for (let next; (next = lane.early.get((lane.next += 2)));) {
      lane.early.delete(lane.next);
      yield next;
      releasePayload(next.payload);
    }
  }
}
