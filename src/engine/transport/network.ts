// A host's interface to the other hosts: packets to and from ranks. It is implemented by sessions over TCP
// (src/engine/transport/tcp), and by the simulator's network (src/engine/simulator).
//
// Guarantee: between two hosts, packets arrive exactly once and in order, even if connections break. Otherwise the peer
// is reported lost, once.
import type { Fault } from '../../base/errors.ts';

/** A small header (plain data, MessagePack on the wire) and raw bytes, which are never copied. */
export type Packet = { readonly header: unknown; readonly payload: Uint8Array };

export type NetworkListener = {
  /** The receiver may use the payload only during the call; it must copy what it keeps. */
  packet(from: number, packet: Packet): void;
  /** There is room again for a peer for which `canSend` was false. */
  onDrain(to: number): void;
  /** The peer is gone for good. Nothing more arrives from it, nothing more can be sent to it. */
  lost(rank: number, fault: Fault): void;
};

/** Traffic of the link to one peer, since the start. */
export type LinkStatistics = {
  readonly rank: number;
  readonly bytesSent: number;
  readonly bytesReceived: number;
  readonly packetsSent: number;
  readonly packetsReceived: number;
  /** Times that a broken connection was replaced. */
  readonly reconnects: number;
};

export interface Network {
  readonly rank: number;
  readonly size: number;
  /**
   * Queues a packet. The network owns the payload from then on: do not change it, as it may have to be resent. A
   * borrowed one (payloads.ts) may be overwritten once the receiver has it.
   * @throws ERR_LIMIT when a sender ignored `canSend` and passed the hard limit.
   */
  send(to: number, packet: Packet): void;
  /** False while the bytes queued for `to` exceed the soft limit. Bulk senders then pause until `onDrain`. */
  canSend(to: number): boolean;
  statistics(): readonly LinkStatistics[];
}
