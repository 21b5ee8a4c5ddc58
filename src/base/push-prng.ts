// Random numbers for pushes. Separate from prng.ts, which browsers load: importing limits.ts would at least double
// that download.
import { limits } from './limits.ts';
import { createPrng, type Prng } from './prng.ts';

/** The generator of one push. Every partition and clock has a separate stream. */
export function createPushPrng(seed: number, partition: number, clock: number): Prng {
  return createPrng(seed, Math.imul(clock, limits.partitionsMax + 1) + partition + 1);
}
