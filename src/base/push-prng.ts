// Random numbers for pushes. Separate from prng.ts, which browsers load: importing limits.ts would at least double
// that download.
import { limits } from './limits.ts';
import { createPrng, type Prng } from './prng.ts';

/** Randomness of one push: a stream of its own for every partition and clock. */
export function pushPrng(seed: number, partition: number, clock: number): Prng {
  return createPrng(seed, Math.imul(clock, limits.partitionsMax + 1) + partition + 1);
}
