// Limits the range of integer user and item IDs that serve as row numbers.
import { limits } from '../../base/limits.ts';

/** Maximum range of integer ids that are used directly. Every id in the range takes a model row, used or not. */
export function maxIdSpan(ratings: number): number {
  return Math.max(limits.idSpan, 4 * ratings);
}
