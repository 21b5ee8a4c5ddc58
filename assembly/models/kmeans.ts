// K-means: finds the nearest centre of each row. In all distances, column j is scaled by a factor s_j.
//
//   ‖s (x − c)‖² = ‖s (x − m)‖² − 2 z      z = Σ_j s_j² (c_j − m_j) (x_j − (c_j + m_j)/2)      m: any point
//
// So the nearest centre has the largest score z. The scores are computed as in softmax.ts: w has a column for each
// centre, and its last row is the part of z that does not depend on x. Taking the data's mean as m avoids
// cancellation.
//
// These kernels loop over the nonzero values of a row. kmeans-dense.ts is faster unless most values are 0.
import { addRow, openRow, rowColumns, rowValues } from '../data';
import { computeScores } from './row-products';
import { scoreClass } from './softmax';

/** Rounding error of a squared distance, relative to ‖s (x − m)‖². The distance bounds allow for it. */
const ROUNDING: f32 = 4e-6;

/** Converts K centres to the score weights w. Each centre, s and m have d f32. */
export function kmeans_weights(K: i32, d: i32, rowBytes: usize, s: usize, m: usize, centres: usize, w: usize): void {
  for (let k: usize = 0; k < <usize>K << 2; k += 4) {
    let sum: f64 = 0, row = w + k;
    for (let j: usize = 0; j < <usize>d << 2; j += 4, centres += 4, row += rowBytes) {
      const scale = <f64>load<f32>(s + j), c = <f64>load<f32>(centres), mean = <f64>load<f32>(m + j);
      const x = scale * scale * (c - mean);
      store<f32>(row, <f32>x);
      sum += 0.5 * x * (c + mean);
    }
    store<f32>(row, <f32>-sum);
  }
}

/**
 * Finds the nearest of K centres for each row.
 *
 *   norms     ‖s (x − m)‖², f64
 *   near      the squared distance to the nearest centre, f32
 *   lower     a lower bound of the distance to any other centre, f32
 *   moved     the largest distance that a centre has moved since the last call, or infinity if unknown. A row
 *             keeps its centre if that is nearer than lower − moved (Hamerly 2010)
 *   sums      1 + K (d + 1) f64, accumulated: Σ norms, then for each centre the sum of its rows and their count
 *   weights   row weights for `sums` (f64), or 0 for weights of 1
 *   first     −1, or the index of the first centre if these centres extend an earlier set. In that case only
 *             Σ near is added to `sums`
 *   work      2 · (d + 16) · 4 + rowBytes bytes
 */
export function kmeans_assign(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, rowBytes: usize, w: usize, norms: usize,
  weights: usize, first: i32, moved: f32, near: usize, lower: usize, nearest: usize, sums: usize, work: usize,
): void {
  const pairs = work + rowBytes, bias = w + <usize>d * rowBytes;
  for (let i: usize = 0; i < <usize>count << 2; i += 4, directory += 16) {
    const n = openRow(storage, directory, d, scale, pairs), exact = load<f64>(norms + (i << 1)), norm = <f32>exact;
    const columns = rowColumns(storage, directory, pairs), values = rowValues(storage, directory, d, pairs);
    let best = load<i32>(nearest + i), minDistance = first > 0 ? load<f32>(near + i) : f32.MAX_VALUE, bound: f32 = 0;
    if (moved < f32.MAX_VALUE) {
      minDistance = max<f32>(norm - 2 * scoreClass(n, columns, values, w + (<usize>best << 2), rowBytes, d), 0);
      bound = load<f32>(lower + i) - moved;
    }
    if (bound <= 0 || minDistance + ROUNDING * norm >= bound * bound) {
      let second: f32 = f32.MAX_VALUE;
      if (first <= 0) minDistance = second;
      computeScores<f32>(n, columns, values, w, rowBytes, bias, work);
      for (let k = 0; k < K; k++) {
        const distance = norm - 2 * load<f32>(work + (<usize>k << 2));
        if (distance >= second) continue;
        second = max(distance, minDistance);
        if (distance < minDistance) best = max(first, 0) + k;
        minDistance = min(distance, minDistance);
      }
      minDistance = max<f32>(minDistance, 0);
      bound = sqrt<f32>(max<f32>(second - ROUNDING * norm, 0));
    }
    store<f32>(near + i, minDistance);
    store<f32>(lower + i, bound);
    store<i32>(nearest + i, best);
    const c: f64 = weights ? load<f64>(weights + (i << 1)) : 1;
    store<f64>(sums, load<f64>(sums) + c * (first < 0 ? exact : <f64>minDistance));
    if (first < 0) addRow(n, columns, values, c, sums + 8 + (<usize>best * <usize>(d + 1) << 3), d);
  }
}

/**
 * next ← the mean of each centre's rows, from the sums of kmeans_assign; a centre without rows stays. The largest
 * distance that a centre moves is appended to `next`. Returns the inertia of the old centres.
 */
export function kmeans_step(K: i32, d: i32, s: usize, m: usize, centres: usize, sums: usize, next: usize): f64 {
  let inertia = load<f64>(sums), maxSquare: f64 = 0;
  for (let k = 0; k < K; k++, sums += 8) {
    const rows = load<f64>(sums + (<usize>(d + 1) << 3));
    let square: f64 = 0;
    for (let j: usize = 0; j < <usize>d << 2; j += 4, centres += 4, next += 4) {
      const scale = <f64>load<f32>(s + j), c = <f64>load<f32>(centres), mean = <f64>load<f32>(m + j);
      const sum = load<f64>(sums += 8), to = <f32>(rows > 0 ? sum / rows : c);
      inertia -= scale * scale * (c - mean) * (2 * sum - rows * (c + mean));
      square += scale * scale * (<f64>to - c) * (<f64>to - c);
      store<f32>(next, to);
    }
    maxSquare = max(maxSquare, square);
  }
  store<f32>(next, <f32>sqrt(maxSquare));
  return max<f64>(inertia, 0);
}
