// Measures the round trip to another host. Busy threads make a probe late but never early, so the fastest one counts.
import { setTimeout as sleep } from 'node:timers/promises';
import { limits } from '../../base/limits.ts';
import { fastLink } from '../../base/link.ts';

/** `ping` resolves when the other host has answered. */
export async function timeProbe(ping: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await ping();
  return performance.now() - startMs;
}

/** Probes overlap, so a slow link takes little more than one round trip. */
export async function measureRoundTrip(ping: () => Promise<unknown>): Promise<number> {
  let fastestMs = Infinity;
  const probe = () => timeProbe(ping).then((ms) => void (fastestMs = Math.min(fastestMs, ms)));
  let onAnswer = () => {};
  const answered = new Promise<void>((resolve) => (onAnswer = resolve));
  let lastStartMs = 0;
  for (let sent = 0; sent < limits.pingsMax && fastestMs > fastLink.roundTripMs; sent++) {
    lastStartMs = performance.now();
    // A lost host fails the next gather, with a better message.
    void probe().then(onAnswer, onAnswer);
    await sleep(1);
  }
  await answered;
  if (fastestMs === Infinity) return 0;
  // Later answers cannot be the fastest. They may take another trip: a new TCP connection sends only ten packets in its first.
  const remainingMs = lastStartMs + fastestMs - performance.now();
  if (fastestMs > fastLink.roundTripMs && remainingMs > 0) await sleep(remainingMs);
  return fastestMs;
}
