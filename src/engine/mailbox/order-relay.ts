// Passes the scheduler's messages down the control tree. All take this one way, so bytes arrive before the work that needs them.
//
//   parent ══ piece, shared, order, end ══▶ child      what concerns the child's subtree
//          ◀══ relayed ════════════════════            the bytes that it has passed on, which bounds its queue
import { limits } from '../../base/limits.ts';
import { sliceOrder } from '../runtime/scheduled/batches.ts';
import { allHosts } from '../runtime/sharing.ts';
import { releasePayload, retainPayload } from '../transport/payloads.ts';
import type { Subtree, TreeNode } from './control-tree.ts';
import type { RelayedMessage, RouterMessageBody } from './messages.ts';

type RelayPorts = {
  canSend(to: number): boolean;
  send(to: number, body: RouterMessageBody, payload?: Uint8Array): void;
};

type Child = Subtree & { unacknowledged: number };

type Queued = {
  readonly bytes: number;
  readonly payload: Uint8Array;
  readonly copies: readonly { readonly child: Child; readonly message: RelayedMessage }[];
};

/** What a queued message costs beside its payload. */
const messageBytes = 1024;

const countBytes = (message: RelayedMessage, { length }: Uint8Array) =>
  messageBytes + (message.kind === 'order' ? message.values.length : length);

const reaches = (to: number, { ranks }: Subtree) =>
  to === allHosts || (ranks.first <= to && to < ranks.last);

function selectPart(message: RelayedMessage, subtree: Subtree): RelayedMessage | undefined {
  if (message.kind === 'order') return sliceOrder(message, subtree.workers);
  return message.kind === 'end' || reaches(message.to, subtree) ? message : undefined;
}

export class OrderRelay {
  readonly #ports: RelayPorts;
  readonly #parent: number | undefined;
  readonly #children: readonly Child[];
  readonly #queue: Queued[] = [];
  /** Bytes passed on since the last `relayed`. */
  #relayed = 0;

  constructor({ parent, children }: TreeNode, ports: RelayPorts) {
    this.#ports = ports;
    this.#parent = parent;
    this.#children = children.map((subtree) => ({ ...subtree, unacknowledged: 0 }));
  }

  get isEmpty(): boolean {
    return this.#queue.length === 0;
  }

  /** A child that cannot take the next message yet. */
  get waitsFor(): number | undefined {
    return this.#queue[0]?.copies.find(
      ({ child }) =>
        child.unacknowledged >= limits.relayWindowBytes || !this.#ports.canSend(child.ranks.first),
    )?.child.ranks.first;
  }

  /** The number of children that get a message for `to`. */
  countCopies(to: number): number {
    return this.#children.filter((child) => reaches(to, child)).length;
  }

  /** Takes over the payload's reference. */
  add(message: RelayedMessage, payload: Uint8Array): void {
    const copies = [];
    for (const child of this.#children) {
      const part = selectPart(message, child);
      if (part !== undefined) copies.push({ child, message: part });
    }
    this.#queue.push({ bytes: countBytes(message, payload), payload, copies });
    this.pump();
  }

  /** Accounts for a packet that no child needs. */
  skip({ length }: Uint8Array): void {
    this.#relayed += messageBytes + length;
    this.pump();
  }

  acknowledge(from: number, bytes: number): void {
    this.#children.find(({ ranks }) => ranks.first === from)!.unacknowledged -= bytes;
  }

  pump(): void {
    while (!this.isEmpty && this.waitsFor === undefined) {
      const { bytes, payload, copies } = this.#queue.shift()!;
      for (const { child, message } of copies) {
        child.unacknowledged += countBytes(message, payload);
        this.#ports.send(child.ranks.first, message, retainPayload(payload));
      }
      releasePayload(payload);
      this.#relayed += bytes;
    }
    if (this.#parent === undefined || this.#relayed < limits.relayWindowBytes / 4) return;
    this.#ports.send(this.#parent, { kind: 'relayed', bytes: this.#relayed });
    this.#relayed = 0;
  }
}
