// Iterates over the ratings of a data set.
import type { Range } from '../../../base/ranges.ts';
import type { Arena } from '../../memory/arena.ts';
import type { RatingBlock, Ratings } from '../dataset.ts';
import { sliceRatings } from './slice.ts';
import { invalidateRow, type Rows } from './samples.ts';

/** A rating. The object is reused for every rating of a loop: copy any values that you need later. */
export type RatingRow = {
  /** Its number in the data set, from 0. */
  readonly number: number;
  /** Numbers of the user and the item, from 0; −1 if the training data lacks the id. */
  readonly user: number;
  /** Index of the item. */
  readonly item: number;
  /** The rating. */
  readonly rating: number;
};

/** The ratings [range.first, range.last) of a data set; they lie on this host. */
export function ratingRows(
  { i32, f32 }: Arena,
  { blocks: all }: Ratings,
  range: Range,
): Rows<RatingRow, RatingBlock> {
  const blocks = sliceRatings(all, range);
  return {
    count: range.last - range.first,
    blocks,
    *[Symbol.iterator]() {
      const current = { number: range.first - 1, user: 0, item: 0, rating: 0 };
      for (const { count, user, item, value } of blocks) {
        for (let i = 0; i < count; i++) {
          current.number += 1;
          current.user = Math.max(-1, i32[user / 4 + i]!);
          current.item = Math.max(-1, i32[item / 4 + i]!);
          current.rating = f32[value / 4 + i] ?? NaN;
          yield current;
        }
      }
      invalidateRow(current, ['number', 'user', 'item', 'rating']);
    },
  };
}
