// The packets of a round of owned rows (round-node.ts): joins the parts for a partner, and holds those that have arrived.
// A link keeps its order, and a partner sends once in each step, so packets need no numbers.
import { limits } from '../../base/limits.ts';
import { joinPayloads } from '../parameter-server/wire/join.ts';
import { acquirePayloadCopy, retainPayload } from '../transport/payloads.ts';
import type { RoundMessage } from './messages.ts';

/** Rows of `owner`, as host `from` has packed them. A part holds one reference to its payload. */
export type Part = { readonly owner: number; readonly from: number; readonly payload: Uint8Array };

/** The `owner` of sums, which may have the rows of several. */
export const summed = -1;

type PartsPacket = Pick<RoundMessage, 'parts' | 'last'> & { readonly payload: Uint8Array };

/** At least one packet, each with a reference of its own. They are filled, so that their number follows the bytes and not the hosts. */
export function joinParts(parts: readonly Part[]): readonly PartsPacket[] {
  const retained = parts.map(({ payload }) => retainPayload(payload));
  const payloads = joinPayloads(retained, limits.wireBytes);
  if (payloads.length === 0) payloads.push(new Uint8Array(0));
  let next = 0;
  return payloads.map((payload, i) => {
    const triples: number[] = [];
    for (let at = 0; at < payload.length; next++) {
      const { owner, from, payload: own } = parts[next]!;
      triples.push(owner, from, own.length);
      at += own.length;
    }
    return { parts: triples, last: i === payloads.length - 1, payload };
  });
}

/** All that a partner has sent in one step. */
type Delivery = { message: RoundMessage; readonly parts: Part[] };

export class RoundInbox {
  /** By sender, oldest first. No partner can be more than a round ahead. */
  readonly #deliveries = new Map<number, Delivery[]>();

  /** Copies the payload. */
  add(sender: number, message: RoundMessage, payload: Uint8Array): void {
    const queue = this.#deliveries.get(sender) ?? [];
    this.#deliveries.set(sender, queue);
    if (queue.at(-1)?.message.last !== false) queue.push({ message, parts: [] });
    const delivery = queue.at(-1)!;
    delivery.message = message;
    for (let i = 0, at = 0; i < message.parts.length; i += 3) {
      const bytes = payload.subarray(at, (at += message.parts[i + 2]!));
      const [owner, from] = [message.parts[i]!, message.parts[i + 1]!];
      delivery.parts.push({ owner, from, payload: acquirePayloadCopy(bytes) });
    }
  }

  get isEmpty(): boolean {
    return [...this.#deliveries.values()].every(({ length }) => length === 0);
  }

  /** The first of `senders` whose next delivery is not complete. */
  findMissing(senders: readonly number[]): number | undefined {
    return senders.find((sender) => this.#deliveries.get(sender)?.[0]?.message.last !== true);
  }

  take(sender: number): Delivery {
    return this.#deliveries.get(sender)!.shift()!;
  }
}
