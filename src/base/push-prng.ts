// Random numbers for pushes.
import { createPrng, type Prng } from './prng.ts';

/** Saved runs depend on this number. Each further group of so many partitions gets another seed. */
const streamsPerClock = 1001;

/** The generator of one push. Every partition and clock has a separate stream; the scheduler is partition −1. */
export function createPushPrng(seed: number, partition: number, clock: number): Prng {
  const group = Math.trunc(partition / streamsPerClock);
  return createPrng(
    group === 0 ? seed : createPrng(seed, -group).uint32(),
    Math.imul(clock, streamsPerClock) + (partition % streamsPerClock) + 1,
  );
}
