// Random numbers for pushes. Kept out of prng.ts, which browsers load, because limits.ts would double its size or more.
import { limits } from './limits.ts';
import { createPrng, type Prng } from './prng.ts';

/** Randomness of one push: a stream of its own for every partition and clock. */
export function pushPrng(seed: number, partition: number, clock: number): Prng {
  return createPrng(seed, Math.imul(clock, limits.partitionsMax + 1) + partition + 1);
}
