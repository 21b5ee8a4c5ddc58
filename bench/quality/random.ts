// The distributions that tables and jobs are drawn from.
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';

export type Random = ReturnType<typeof createRandom>;

export function createRandom(seed: number, stream: number) {
  const { uniform, below } = createPrng(seed, stream);
  const normal = () => Math.sqrt(-2 * Math.log1p(-uniform())) * Math.cos(2 * Math.PI * uniform());
  const logUniform = (min: number, max: number) => min * (max / min) ** uniform();
  return {
    uniform,
    below,
    normal,
    logUniform,
    normals: (count: number) => upTo(count).map(normal),
    size: (min: number, max: number) => Math.round(logUniform(min, max)),
    chance: (probability: number) => uniform() < probability,
    pick: <T>(items: readonly T[]): T => items[below(items.length)]!,
    /** An integer below `count`, with Zipf's law. */
    zipf: (count: number) => Math.floor(logUniform(1, count + 1)) - 1,
    shuffle: <T>(items: readonly T[]): T[] =>
      items
        .map((item) => ({ item, key: uniform() }))
        .sort((a, b) => a.key - b.key)
        .map(({ item }) => item),
  };
}
