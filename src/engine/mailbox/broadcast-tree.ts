// Broadcasts the scheduler's shared bytes along a binary tree, so that no host sends more than two copies of them.
//
//   rank r ══ broadcast ══▶ ranks 2r + 1 and 2r + 2
//          ◀══ relayed ═══  once their whole subtrees have the packet
//
// Work takes the direct links, so rank 0 holds it until all packets are acknowledged.
import { limits } from '../../base/limits.ts';
import { acquirePayloadCopy, releasePayload, retainPayload } from '../transport/payloads.ts';
import type { RouterMessageBody } from './messages.ts';

type TreePorts = {
  readonly rank: number;
  readonly size: number;
  canSend(to: number): boolean;
  send(to: number, body: RouterMessageBody, payload?: Uint8Array): void;
};

/** The fixed cost of sending a message, as bytes: 8 µs at 1 Gbit/s. */
const messageCostBytes = 1024;

export class BroadcastTree {
  readonly #ports: TreePorts;
  /** `acknowledged`: the number of packets that the child's subtree has. */
  readonly #children: readonly { readonly rank: number; acknowledged: number }[];
  /** Packets that wait for the links. Rank 0's window bounds their number. */
  readonly #queue: { readonly ranges: readonly number[]; readonly payload: Uint8Array }[] = [];
  #added = 0;
  #acknowledged = 0;

  constructor(ports: TreePorts) {
    this.#ports = ports;
    const ranks = [2 * ports.rank + 1, 2 * ports.rank + 2].filter((rank) => rank < ports.size);
    this.#children = ranks.map((rank) => ({ rank, acknowledged: 0 }));
  }

  get copies(): number {
    return this.#children.length;
  }

  /** A child whose subtree lacks a packet. */
  get waitsFor(): number | undefined {
    return this.#children.find(({ acknowledged }) => acknowledged < this.#added)?.rank;
  }

  get hasCapacity(): boolean {
    return this.#added - this.#acknowledged < limits.broadcastPacketsMax;
  }

  /** Whether rank 0 sends these bytes along the tree. A short message does if it could overtake an earlier one. */
  carries(bytes: number): boolean {
    const savedBytes = (bytes + messageCostBytes) * (this.#ports.size - 1 - this.copies);
    return savedBytes >= limits.broadcastSavedBytesMin || this.waitsFor !== undefined;
  }

  /** Passes a packet on. The payload is only borrowed. */
  add(ranges: readonly number[], payload: Uint8Array): void {
    this.#added += 1;
    if (this.copies > 0) this.#queue.push({ ranges, payload: acquirePayloadCopy(payload) });
    this.pump();
  }

  acknowledge(from: number): void {
    this.#children.find(({ rank }) => rank === from)!.acknowledged += 1;
  }

  pump(): void {
    if (this.#acknowledged === this.#added) return;
    const { rank, canSend, send } = this.#ports;
    const children = this.#children;
    while (this.#queue.length > 0 && children.every((child) => canSend(child.rank))) {
      const { ranges, payload } = this.#queue.shift()!;
      for (const child of children)
        send(child.rank, { kind: 'broadcast', ranges }, retainPayload(payload));
      releasePayload(payload);
    }
    const complete = Math.min(this.#added, ...children.map(({ acknowledged }) => acknowledged));
    while (this.#acknowledged < complete) {
      this.#acknowledged += 1;
      if (rank > 0) send((rank - 1) >> 1, { kind: 'relayed' });
    }
  }
}
