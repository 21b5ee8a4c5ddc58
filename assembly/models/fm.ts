// Factorization machines (Rendle 2010): statistics of the features, and the scores of a saved model.
//
//   score(x) = b + Σ_j w_j x_j + Σ_{i<j} ⟨v_i, v_j⟩ x_i x_j
//
// A feature's row has rank + 1 floats for each output: v_j, then w_j. `classes` is 0 for regression. Regression and two
// classes have one output; more classes have one each.
import { openRow, rowColumns, rowValues } from '../data';
import { hsum, madd } from '../simd';

/** Returns one output's score without the intercept. The row has `end` / 4 entries. */
function scoreRow(end: usize, position: usize, value: usize, rankBytes: usize, rowBytes: usize, table: usize): f32 {
  let score: f32 = 0, pairs = f32x4.splat(0), f: usize = 0;
  for (let j: usize = 0; j < end; j += 4) {
    score += load<f32>(value + j) * load<f32>(table + rankBytes + rowBytes * load<usize>(position + j));
  }
  for (; f + 64 <= rankBytes; f += 64) {
    let s0 = f32x4.splat(0), s1 = s0, s2 = s0, s3 = s0;
    for (let j: usize = 0; j < end; j += 4) {
      const row = table + f + rowBytes * load<usize>(position + j), x = v128.load32_splat(value + j);
      const t0 = f32x4.mul(v128.load(row), x), t1 = f32x4.mul(v128.load(row, 16), x);
      const t2 = f32x4.mul(v128.load(row, 32), x), t3 = f32x4.mul(v128.load(row, 48), x);
      pairs = f32x4.add(pairs, f32x4.add(madd(t0, s0, f32x4.mul(t1, s1)), madd(t2, s2, f32x4.mul(t3, s3))));
      s0 = f32x4.add(s0, t0);
      s1 = f32x4.add(s1, t1);
      s2 = f32x4.add(s2, t2);
      s3 = f32x4.add(s3, t3);
    }
  }
  for (; f + 16 <= rankBytes; f += 16) {
    let sum = f32x4.splat(0);
    for (let j: usize = 0; j < end; j += 4) {
      const term = f32x4.mul(v128.load(table + f + rowBytes * load<usize>(position + j)), v128.load32_splat(value + j));
      pairs = madd(term, sum, pairs);
      sum = f32x4.add(sum, term);
    }
  }
  for (; f < rankBytes; f += 4) {
    let sum: f32 = 0;
    for (let j: usize = 0; j < end; j += 4) {
      const term = load<f32>(table + f + rowBytes * load<usize>(position + j)) * load<f32>(value + j);
      score += term * sum;
      sum += term;
    }
  }
  return score + hsum(pairs);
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
    let sum: f64 = 0;
    for (let j: usize = 0; j < end; j += 4) {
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
 * `position` and `value` have room for a row and the centred columns. `work`: see `openRow`.
 */
export function fm_scores(
  storage: i32, count: i32, d: i32, rank: i32, outputs: i32, scale: f32, deviation: f32, directory: usize,
  centres: usize, scales: usize, centred: usize, marks: usize, before: usize, table: usize, intercept: usize,
  scores: usize, position: usize, value: usize, work: usize,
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
      if (marks) {
        const word = (column >> 5) << 2;
        column = load<u32>(before + word) + popcnt(load<u32>(marks + word) & ((1 << <u32>column) - 1));
      }
      store<usize>(position + end, column);
      store<f32>(value + end, x);
    }
    for (let k: usize = 0; k < outputBytes; k += 4) {
      const score = scoreRow(end, position, value, <usize>rank << 2, outputBytes * (rank + 1), table + k * (rank + 1));
      store<f32>(scores + k, deviation * (score + load<f32>(intercept + k)));
    }
  }
}
