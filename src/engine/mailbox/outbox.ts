// A host's outgoing packets, with one queue and one budget of bytes per second for each link. Packets wait in order
// until the budget allows them. Without a budget they are sent at once.
import { minBy } from '../../base/lists.ts';
import type { Network, Packet } from '../transport/network.ts';
import { TokenBucket } from './token-bucket.ts';

type OutboxOptions = {
  /** Budget of each link; undefined: no limit. */
  readonly bytesPerSecond: number | undefined;
  /** Bytes that may be sent at once after a pause. Default: 0.1 s of the budget, but at least 64 KiB. */
  readonly burstBytes?: number | undefined;
  readonly nowMs: () => number;
};

const burstShare = 0.1;
const burstBytesMin = 64 * 1024;
/** Approximate size of a header with its frame. */
const headerBytes = 96;

type LinkQueue = {
  readonly budget: TokenBucket | undefined;
  readonly waiting: Packet[];
  /** Set when packets have to wait. Cleared when senders are told that they may send again. */
  full: boolean;
};

export class Outbox {
  readonly #network: Network;
  readonly #options: OutboxOptions;
  readonly #links: readonly LinkQueue[];
  readonly #isUnlimited: boolean;

  constructor(network: Network, options: OutboxOptions) {
    this.#network = network;
    this.#options = options;
    const { bytesPerSecond: rate } = options;
    this.#isUnlimited = rate === undefined;
    const burst = options.burstBytes ?? Math.max(burstBytesMin, (rate ?? 0) * burstShare);
    this.#links = Array.from({ length: network.size }, () => ({
      budget: rate === undefined ? undefined : new TokenBucket(rate, burst, options.nowMs()),
      waiting: [],
      full: false,
    }));
  }

  send(to: number, packet: Packet): void {
    if (this.#isUnlimited) return this.#network.send(to, packet);
    const link = this.#links[to];
    link?.waiting.push(packet);
    this.#flush(to);
  }

  /** True if no packet waits here: the network has all of them. */
  get isEmpty(): boolean {
    return this.#links.every(({ waiting }) => waiting.length === 0);
  }

  /** False while packets wait, for the budget or for the network: then bulk senders must pause. */
  canSend(to: number): boolean {
    return this.#links[to]?.waiting.length === 0 && this.#network.canSend(to);
  }

  /** Sends as much as the budget allows by now, and returns the links that can take packets again. */
  tick(): readonly number[] {
    if (this.#isUnlimited) return [];
    return this.#links.flatMap((link, to) => {
      if (!link.full) return [];
      this.#flush(to);
      link.full = !this.canSend(to);
      return link.full ? [] : [to];
    });
  }

  /** Milliseconds until `tick` can send something; undefined when nothing waits. */
  get waitMs(): number | undefined {
    if (this.#isUnlimited) return undefined;
    const nowMs = this.#options.nowMs();
    const waits = this.#links.flatMap(({ waiting, budget }) => {
      const next = waiting[0];
      if (next === undefined || budget === undefined) return [];
      return [budget.waitMs(next.payload.length + headerBytes, nowMs)];
    });
    return waits.length === 0 ? undefined : minBy(waits);
  }

  #flush(to: number): void {
    const link = this.#links[to];
    if (link === undefined) return;
    const { budget, waiting } = link;
    for (let packet = waiting[0]; packet !== undefined; packet = waiting[0]) {
      const bytes = packet.payload.length + headerBytes;
      if (budget !== undefined && !budget.spend(bytes, this.#options.nowMs())) {
        link.full = true;
        return;
      }
      waiting.shift();
      this.#network.send(to, packet);
    }
  }
}
