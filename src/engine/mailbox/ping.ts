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
  const probes: Promise<void>[] = [];
  while (probes.length < limits.pingsMax && fastestMs > fastLink.roundTripMs) {
    // A lost host fails the next gather, with a better message.
    probes.push(probe().catch(() => undefined));
    await sleep(1);
  }
  if (fastestMs > fastLink.roundTripMs) await Promise.all(probes);
  return Number.isFinite(fastestMs) ? fastestMs : 0;
}
