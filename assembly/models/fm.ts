// Factorization machines (Rendle 2010): statistics of the features, and the scores of a saved model.
//
//   score(x) = b + Σ_j w_j x_j + Σ_{i<j} ⟨v_i, v_j⟩ x_i x_j
//
// A feature's row has rank + 1 floats for each output: v_j, then w_j. `classes` is 0 for regression. Regression and two
// classes have one output; more classes have one each.
import { openRow, rowColumns, rowValues } from '../data';
import { sumPairs, sumWeights } from './fm-sums';

/** Returns the score, without the intercept, of the output whose parameters are at byte `offset` of the table rows at `address`. */
function scoreRow(end: usize, address: usize, value: usize, clipped: usize, offset: usize, rankBytes: usize): f32 {
  let score = sumWeights(0, end, address, value, offset + rankBytes);
  for (let f = rankBytes & ~15; f < rankBytes; f += 4) {
    let sum: f32 = 0;
    for (let j: usize = 0; j < end; j += 4) {
      const term = load<f32>(load<usize>(address + j) + offset + f) * load<f32>(clipped + j);
      score += term * sum;
      sum += term;
    }
  }
  return score + sumPairs(0, end, address, clipped, offset, rankBytes, 0);
}

// @ts-ignore: decorator
@inline
function countOnce(counts: usize, feature: usize): void {
  store<i32>(counts + (feature << 2), load<i32>(counts + (feature << 2)) + 1);
}

/**
 * Adds each feature's number of nonzero values to `counts` (i32), and Σ x² to the f64 at `squares`. Raises the feature's f32 in
 * `peaks`, which threads may share, to |x| if that is above 1, and returns whether any was. `work`: see `openRow`.
 */
export function fm_count(
  storage: i32, count: i32, d: i32, scale: f32, directory: usize, counts: usize, peaks: usize, squares: usize, work: usize,
): i32 {
  let total: f64 = 0, hasPeaks = 0;
  for (let i = 0; i < count; i++, directory += 16) {
    const end = <usize>openRow(storage, directory, d, scale, work) << 2;
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    let j: usize = 0;
    // Ones are the usual entries of sparse rows. In a loop this short, their cache misses overlap.
    for (; j + 16 <= end && i32x4.all_true(f32x4.eq(v128.load(values + j), f32x4.splat(1))); j += 16) {
      const from = columns + j;
      countOnce(counts, load<usize>(from));
      countOnce(counts, load<usize>(from, 4));
      countOnce(counts, load<usize>(from, 8));
      countOnce(counts, load<usize>(from, 12));
    }
    let sum = <f64>(j >> 2);
    for (; j < end; j += 4) {
      const offset = load<usize>(columns + j) << 2, x = abs(load<f32>(values + j));
      store<i32>(counts + offset, load<i32>(counts + offset) + i32(x != 0));
      sum += <f64>x * <f64>x;
      if (x <= 1) continue;
      hasPeaks = 1;
      // The bits of positive floats have the order of their values.
      for (let peak = load<i32>(peaks + offset); peak < reinterpret<i32>(x); ) {
        peak = atomic.cmpxchg<i32>(peaks + offset, peak, reinterpret<i32>(x));
      }
    }
    total += sum;
  }
  store<f64>(squares, load<f64>(squares) + total);
  return hasPeaks;
}

/**
 * Writes deviation · score for each output of `count` rows; a row's scores take outputs + 1 floats. The table has no padding.
 *
 * Unless `scales` is 0, x_j counts as (x_j − centres_j) · scales_j. `centred` lists the columns whose centre is not 0,
 * ascending, followed by d. Unless `marks` is 0, the table has only the marked columns (../linear/non-empty.ts).
 * Unless `peaks` is 0, the interactions see x_j clipped to ±peaks_j, where that is not 0.
 * `address`, `value` and `clipped` have room for a row and the centred columns. `work`: see `openRow`.
 */
export function fm_scores(
  storage: i32, count: i32, d: i32, nComponents: i32, outputs: i32, scale: f32, deviation: f32, directory: usize,
  centres: usize, scales: usize, centred: usize, peaks: usize, marks: usize, before: usize, table: usize, intercept: usize,
  scores: usize, address: usize, value: usize, clipped: usize, work: usize,
): void {
  const outputBytes = <usize>outputs << 2;
  for (let i = 0; i < count; i++, directory += 16, scores += outputBytes + 4) {
    const stored = <usize>openRow(storage, directory, d, scale, work) << 2;
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    let end: usize = 0;
    for (let j: usize = 0, next = centred; ; end += 4) {
      const own = j < stored ? load<usize>(columns + j) : <usize>d;
      let column = min(own, load<usize>(next)), x: f32 = 0;
      if (column == <usize>d) break;
      if (column == load<usize>(next)) next += 4;
      if (column == own) {
        x = load<f32>(values + j);
        j += 4;
      }
      if (scales) x = (x - load<f32>(centres + (column << 2))) * load<f32>(scales + (column << 2));
      const peak = peaks ? load<f32>(peaks + (column << 2)) : 0;
      store<f32>(clipped + end, peak > 0 && abs(x) > peak ? copysign(peak, x) : x);
      if (marks) {
        const word = (column >> 5) << 2;
        column = load<u32>(before + word) + popcnt(load<u32>(marks + word) & ((1 << <u32>column) - 1));
      }
      store<usize>(address + end, table + column * outputBytes * (nComponents + 1));
      store<f32>(value + end, x);
    }
    for (let k: usize = 0; k < outputBytes; k += 4) {
      const score = scoreRow(end, address, value, clipped, k * (nComponents + 1), <usize>nComponents << 2);
      store<f32>(scores + k, deviation * (score + load<f32>(intercept + k)));
    }
  }
}
