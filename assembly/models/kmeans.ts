// K-means: finds the nearest centre of each row. In all distances, column j is scaled by a factor s_j.
//
//   ‖s (x − c)‖² = ‖s (x − m)‖² − 2 z      z = Σ_j s_j² (c_j − m_j) (x_j − (c_j + m_j)/2)      m: any point
//
// So the nearest centre has the largest score z. The scores are computed as in softmax.ts: w has a column for each
// centre, and its last row is the part of z that does not depend on x. Taking the data's mean as m avoids
// cancellation.
//
// For dense rows, gemm.ts computes the scores in blocks of rows and centres. That is up to twice as fast as row by row,
// but no faster if most values are 0, as in sparse rows and mostly blank images.
import { addRow, isDense, openRow, rowColumns, rowValues, loadValue, loadValues4 } from '../data';
import { gemm, gemm_pack, ROWS, STRIP, TILE } from '../linalg/gemm';
import { high64, low64 } from '../simd';
import { computeScores } from './row-products';
import { scoreClass } from './softmax';

/**
 * Number of dense rows and of centres that are compared at once. Rows with more than MAX_DENSE_COLUMNS columns
 * are compared one by one.
 */
const BLOCK_ROWS: usize = 64;
const BLOCK_CENTRES: i32 = 128;
const MAX_DENSE_COLUMNS: i32 = 8192;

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

/** The score of a dense row for one centre, whose column in w is at `column`. */
function denseScore(storage: i32, d: i32, scale: f32, x: usize, column: usize, rowBytes: usize): f32 {
  let score = load<f32>(column + <usize>d * rowBytes);
  for (let j: usize = 0; j < <usize>d; j++, column += rowBytes) {
    score += scale * loadValue(storage, x, j) * load<f32>(column);
  }
  return score;
}

/** Adds c times a dense row to `sums` (f64), and c to the f64 after them. */
function addDense(storage: i32, d: i32, scale: f32, c: f64, x: usize, sums: usize): void {
  const scales = f32x4.splat(scale), weightPair = f64x2.splat(c);
  let j: usize = 0;
  for (const end = <usize>(d & ~3); j < end; j += 4, sums += 32) {
    const values = f32x4.mul(scales, loadValues4(storage, x, j));
    v128.store(sums, f64x2.add(v128.load(sums), f64x2.mul(weightPair, low64(values))));
    v128.store(sums, f64x2.add(v128.load(sums, 16), f64x2.mul(weightPair, high64(values))), 16);
  }
  for (; j < <usize>d; j++, sums += 8) {
    store<f64>(sums, load<f64>(sums) + c * <f64>(scale * loadValue(storage, x, j)));
  }
  store<f64>(sums, load<f64>(sums) + c);
}

/**
 * Finds the nearest centres of `count` dense rows. `scratch` holds, in this order: the rows (xBytes each, with a 1
 * appended), their scores, their indices times 4, gemm's scratch, and the packed centres.
 */
function assignBlock(
  count: i32, d: i32, xBytes: usize, K: i32, rowBytes: usize, w: usize, norms: usize, first: i32, near: usize,
  lower: usize, nearest: usize, scratch: usize,
): void {
  const Z = scratch + BLOCK_ROWS * xBytes, list = Z + BLOCK_ROWS * (<usize>BLOCK_CENTRES << 2), work = list + (BLOCK_ROWS << 2);
  const panels = work + TILE + <usize>(ROWS >> 2) * STRIP, last = list + (<usize>count << 2);
  for (let at = list; at < last; at += 4) {
    const i = load<u32>(at);
    if (first <= 0) store<f32>(near + i, f32.MAX_VALUE);
    store<f32>(lower + i, f32.MAX_VALUE);
  }
  for (let from = 0; from < K; from += BLOCK_CENTRES) {
    const centreCount = min(BLOCK_CENTRES, K - from);
    gemm_pack(0, d + 1, centreCount, <i32>rowBytes, w + (<usize>from << 2), panels);
    gemm(0, 0, count, centreCount, d + 1, <i32>xBytes, scratch, panels, BLOCK_CENTRES << 2, Z, work);
    let z = Z;
    for (let at = list; at < last; at += 4, z += <usize>BLOCK_CENTRES << 2) {
      const i = load<u32>(at), norm = <f32>load<f64>(norms + (i << 1));
      let minDistance = load<f32>(near + i), second = load<f32>(lower + i), best = load<i32>(nearest + i);
      for (let k = 0; k < centreCount; k++) {
        const distance = norm - 2 * load<f32>(z + (<usize>k << 2));
        second = min(second, max(distance, minDistance));
        if (distance < minDistance) best = max(first, 0) + from + k;
        minDistance = min(distance, minDistance);
      }
      store<f32>(near + i, minDistance);
      store<f32>(lower + i, second);
      store<i32>(nearest + i, best);
    }
  }
  for (let at = list; at < last; at += 4) {
    const i = load<u32>(at), norm = <f32>load<f64>(norms + (i << 1));
    store<f32>(near + i, max<f32>(load<f32>(near + i), 0));
    store<f32>(lower + i, sqrt<f32>(max<f32>(load<f32>(lower + i) - ROUNDING * norm, 0)));
  }
}

/** Like kmeans_assign, for dense rows. */
function assignDense(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, rowBytes: usize, w: usize, norms: usize,
  weights: usize, first: i32, moved: f32, near: usize, lower: usize, nearest: usize, sums: usize, scratch: usize,
): void {
  const xBytes = ((<usize>d + 1) * 4 + 15) & ~15, list = scratch + BLOCK_ROWS * (xBytes + (<usize>BLOCK_CENTRES << 2));
  const end = <usize>count << 2, scales = f32x4.splat(scale);
  let buffered: usize = 0;
  for (let i: usize = 0; i < end; i += 4) {
    const x = load<usize>(directory + (i << 2));
    if (moved < f32.MAX_VALUE) {
      const norm = <f32>load<f64>(norms + (i << 1)), column = w + (<usize>load<i32>(nearest + i) << 2);
      const distance = max<f32>(norm - 2 * denseScore(storage, d, scale, x, column, rowBytes), 0);
      const bound = load<f32>(lower + i) - moved;
      if (bound > 0 && distance + ROUNDING * norm < bound * bound) {
        store<f32>(near + i, distance);
        store<f32>(lower + i, bound);
        continue;
      }
    }
    const to = scratch + buffered * xBytes;
    for (let j: usize = 0; j < <usize>d; j += 4) v128.store(to + (j << 2), f32x4.mul(scales, loadValues4(storage, x, j)));
    store<f32>(to + (<usize>d << 2), 1);
    store<u32>(list + (buffered << 2), <u32>i);
    if (++buffered < BLOCK_ROWS) continue;
    assignBlock(<i32>buffered, d, xBytes, K, rowBytes, w, norms, first, near, lower, nearest, scratch);
    buffered = 0;
  }
  if (buffered > 0) assignBlock(<i32>buffered, d, xBytes, K, rowBytes, w, norms, first, near, lower, nearest, scratch);
  for (let i: usize = 0; i < end; i += 4) {
    const cost = first < 0 ? load<f64>(norms + (i << 1)) : <f64>load<f32>(near + i);
    const c: f64 = weights ? load<f64>(weights + (i << 1)) : 1;
    store<f64>(sums, load<f64>(sums) + c * cost);
    if (first >= 0) continue;
    const to = sums + 8 + (<usize>load<i32>(nearest + i) * <usize>(d + 1) << 3);
    addDense(storage, d, scale, c, load<usize>(directory + (i << 2)), to);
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
 *   work      2 · (d + 16) · 4 + rowBytes bytes; for dense rows as in src/models/core/work-sizes.ts
 */
export function kmeans_assign(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, rowBytes: usize, w: usize, norms: usize,
  weights: usize, first: i32, moved: f32, near: usize, lower: usize, nearest: usize, sums: usize, work: usize,
): void {
  if (d <= MAX_DENSE_COLUMNS && isDense(storage, count, directory, d, K)) {
    assignDense(
      storage, count, directory, d, scale, K, rowBytes, w, norms, weights, first, moved, near, lower, nearest, sums, work,
    );
    return;
  }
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
        second = min(second, max(distance, minDistance));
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
