// What waiting for the network costs, for the choices between algorithms that give the same result. Pure.
//
// Hosts measure the round trip when they meet, and agree on the longest (src/engine/mailbox/ping.ts).

export type Link = {
  /** Absent if hosts have not joined. */
  readonly roundTripMs?: number | undefined;
};

/** A number of hosts, and the link between them. */
export type LinkedHosts = Link & { readonly size: number };

/** A link of 1 Gbit/s in one data centre. Its round trip includes waking the threads at both ends. */
export const fastLink = { roundTripMs: 0.5, byteMs: 8e-6, messageMs: 0.03 } as const;

/** Longer delays justify no further memory for buffers. */
const delayMsMax = 100;

/**
 * What one hop takes longer than on a fast link. It is rounded down to a power of two times that link's time, so that noise in
 * the measurement seldom changes a choice.
 */
export function computeDelayMs({ roundTripMs = 0 }: Link): number {
  const doublings = Math.floor(Math.log2(Math.max(1, roundTripMs / fastLink.roundTripMs)));
  return Math.min(delayMsMax, ((2 ** doublings - 1) * fastLink.roundTripMs) / 2);
}

type Traffic = Partial<Readonly<Record<'hops' | 'messages' | 'bytes', number>>>;

/** The time of a host's part in an exchange, beyond the hops of a fast link. */
export const estimateMs = (link: Link, { hops = 0, messages = 0, bytes = 0 }: Traffic): number =>
  hops * computeDelayMs(link) + messages * fastLink.messageMs + bytes * fastLink.byteMs;
