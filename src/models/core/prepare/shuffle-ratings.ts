// Shuffles ratings that every host has in memory. The order depends on the seed and their number alone.
import { createPrng } from '../../../base/prng.ts';
import { forEachRange, type Steps } from '../../../base/steps.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';

/** Bytes of a rating in the copy: its user, item and value. */
export const shuffledRatingBytes = 12;
/** Stream of random numbers for the order. */
const orderStream = -3;

/** Copies the ratings into one block, by the inside-out variant of the Fisher–Yates shuffle. */
export function* shuffleRatings(arena: Arena, data: Ratings, seed: number): Steps<Ratings> {
  const { count } = data;
  const allocate = () => arena.allocate(4 * count);
  const copy = { count, user: allocate(), item: allocate(), value: allocate() };
  for (const column of ['user', 'item', 'value'] as const) {
    const prng = createPrng(seed, orderStream);
    const out = arena.i32.subarray(copy[column] / 4, copy[column] / 4 + count);
    let copied = 0;
    for (const block of data.blocks) {
      const values = arena.i32.subarray(block[column] / 4);
      yield* forEachRange(block.count, 1, (first, last) => {
        for (let k = first; k < last; k++) {
          const position = prng.below(copied + k + 1);
          out[copied + k] = out[position]!;
          out[position] = values[k]!;
        }
      });
      copied += block.count;
    }
  }
  return { ...data, blocks: [copy] };
}
