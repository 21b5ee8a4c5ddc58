// What the neighbours of one row are ranked by, in f32.
import { addTerms } from '../models/near-terms';

/**
 * out[i] ← the sum for x and point i, for `count` points of d numbers. `count` is rounded up to a multiple of 4, and
 * up to 3 numbers are read beyond x and the points.
 */
export function measurePoints(count: i32, d: i32, metric: i32, x: usize, points: usize, out: usize): void {
  const bytes = <usize>d << 2;
  for (; count > 0; count -= 4, points += bytes << 2, out += 16) {
    v128.store(out, addTerms(metric, bytes, x, points, points + bytes, points + 2 * bytes, points + 3 * bytes));
  }
}
