// Multinomial logistic regression in f64: loss, gradient and curvature. It serves data whose columns differ by many
// orders of magnitude or are far from 0, for which scores and gradients in f32 are not exact enough.
//
//   z = b + Σ_j x_j W_j        W: (d [+ 1]) rows of Kp f64, Kp = K padded to 2 or 4; the last row is the intercept
//   p = softmax(z)             the padding is 0 in W, and stays 0 in all that is written
import { openRow, rowColumns, rowValues, STORAGE_F32 } from '../data';
import { exp64x2, log1p64, log64 } from '../math';
import { addOuter } from '../linalg/gram';
import { hsum64 } from '../simd';
import { addGradient, computeScores } from './row-products';

/** Byte offset of the largest of the K scores at z. Ties go to the first. */
// @ts-ignore: decorator
@inline
function argMaxOffset(K: i32, z: usize): usize {
  let best: usize = 0, top = load<f64>(z);
  for (let k: usize = 8; k < <usize>K << 3; k += 8) {
    const score = load<f64>(z + k);
    if (score > top) {
      top = score;
      best = k;
    }
  }
  return best;
}

/** z ← e^(z − top), with 0 in the padding. */
// @ts-ignore: decorator
@inline
function exponentials(K: i32, rowBytes: usize, top: f64, z: usize): void {
  const shift = f64x2.splat(top);
  for (let at: usize = 0; at < rowBytes; at += 16) {
    v128.store(z + at, exp64x2(f64x2.sub(v128.load(z + at), shift)));
  }
  for (let at = <usize>K << 3; at < rowBytes; at += 8) store<f64>(z + at, 0);
}

// @ts-ignore: decorator
@inline
function sumRow(rowBytes: usize, z: usize): f64 {
  let sum = f64x2.splat(0);
  for (let at: usize = 0; at < rowBytes; at += 16) sum = f64x2.add(sum, v128.load(z + at));
  return hsum64(sum);
}

// @ts-ignore: decorator
@inline
function scale(rowBytes: usize, factor: f64, z: usize): void {
  const factors = f64x2.splat(factor);
  for (let at: usize = 0; at < rowBytes; at += 16) v128.store(z + at, f64x2.mul(factors, v128.load(z + at)));
}

/** The smallest of the K scores at z. */
// @ts-ignore: decorator
@inline
function minScore(K: i32, z: usize): f64 {
  let minimum = load<f64>(z);
  for (let k: usize = 8; k < <usize>K << 3; k += 8) minimum = min<f64>(minimum, load<f64>(z + k));
  return minimum;
}

/** Writes factor · z to `out`, as f32. */
// @ts-ignore: decorator
@inline
function narrow(rowBytes: usize, factor: f64, z: usize, out: usize): void {
  const factors = f64x2.splat(factor);
  for (let at: usize = 0; at < rowBytes; at += 16) {
    v128.store64_lane(out + (at >> 1), f32x4.demote_f64x2_zero(f64x2.mul(factors, v128.load(z + at))), 0);
  }
}

/**
 * G += Σ x (p − e_y)ᵀ over `count` rows of a row index; w and g have d rows, and one for the intercept. Adds Σ loss to
 * sums[0] and the number of misclassified rows to sums[2] (f64). Rows are weighted by `weights` (f64), if given. If
 * `chances` is given, it gets each row's p as f32, and sums[1] tracks the largest spread of a row's scores.
 * work: rowBytes + 2 (d + 16) · 4 bytes.
 */
export function softmax_gradient(
  storage: i32, count: i32, directory: usize, d: i32, factor: f32, K: i32, rowBytes: i32, intercept: i32,
  weights: usize, w: usize, chances: usize, g: usize, sums: usize, work: usize,
): void {
  const z = work, pairs = work + rowBytes;
  const bytes = <usize>rowBytes, last = <usize>d * bytes;
  let loss: f64 = 0, wrong: f64 = 0;
  for (let i = 0; i < count; i++) {
    const weight: f64 = weights ? load<f64>(weights + (<usize>i << 3)) : 1;
    const y = <usize>load<i32>(directory, 12) << 3;
    const n = openRow(storage, directory, d, factor, pairs);
    const columns = rowColumns(storage, directory, pairs), values = rowValues(storage, directory, d, pairs);
    directory += 16;
    computeScores<f64>(n, columns, values, w, bytes, intercept ? w + last : 0, z);
    const best = argMaxOffset(K, z), top = load<f64>(z + best), target = load<f64>(z + y);
    if (chances) store<f64>(sums, max<f64>(load<f64>(sums, 8), top - minScore(K, z)), 8);
    exponentials(K, bytes, top, z);
    // The other classes are summed separately from the true class, which keeps 1 − p_y and small losses accurate.
    const targetExp = load<f64>(z + y);
    store<f64>(z + y, 0);
    const others = sumRow(bytes, z), sum = targetExp + others;
    loss += weight * (target == top && others <= 1 ? log1p64(others) : log64(sum) + top - target);
    wrong += weight * f64(best != y);
    if (chances) {
      narrow(bytes, 1 / sum, z, chances);
      store<f32>(chances + (y >> 1), <f32>(targetExp / sum));
      chances += bytes >> 1;
    }
    scale(bytes, weight / sum, z);
    store<f64>(z + y, (weight * -others) / sum);
    addGradient<f64>(n, columns, values, z, g, bytes);
    if (intercept) {
      for (let at: usize = 0; at < bytes; at += 16) {
        v128.store(g + last + at, f64x2.add(v128.load(g + last + at), v128.load(z + at)));
      }
    }
  }
  store<f64>(sums, load<f64>(sums) + loss);
  store<f64>(sums, load<f64>(sums, 16) + wrong, 16);
}

/**
 * The curvature of the loss at w, from `count` rows, with h_k = p_k (1 − p_k). Adds Σ h x to `first` (d + 1 rows, the
 * last one Σ h), and Σ h x² to `second` (d rows).
 *
 * Every `step`-th row also adds to `grams` Gram matrices at G, lower triangles of (d + 1)² f64. With one matrix per
 * class k it adds h_k x̂ x̂ᵀ; with a single matrix, (1 − Σ p²)/K x̂ x̂ᵀ. x̂ is the row with a 1 appended.
 * work: rowBytes + 2 (d + 17) · 4 bytes.
 */
export function softmax_curvature(
  storage: i32, count: i32, directory: usize, d: i32, factor: f32,
  K: i32, rowBytes: i32, intercept: i32, weights: usize, w: usize, first: usize, second: usize,
  grams: i32, step: i32, G: usize, work: usize,
): void {
  const h = work, pairs = work + rowBytes;
  const bytes = <usize>rowBytes, last = <usize>d * bytes;
  const matrix = (<usize>(d + 1) * <usize>(d + 1)) << 3;
  for (let i = 0; i < count; i++) {
    const n = openRow(storage, directory, d, factor, pairs);
    let columns = rowColumns(storage, directory, pairs), values = rowValues(storage, directory, d, pairs);
    directory += 16;
    computeScores<f64>(n, columns, values, w, bytes, intercept ? w + last : 0, h);
    exponentials(K, bytes, load<f64>(h + argMaxOffset(K, h)), h);
    const inverse = f64x2.splat(1 / sumRow(bytes, h)), one = f64x2.splat(1);
    const weight = weights ? v128.load64_splat(weights + (<usize>i << 3)) : one;
    for (let at: usize = 0; at < bytes; at += 16) {
      const p = f64x2.mul(inverse, v128.load(h + at));
      v128.store(h + at, f64x2.mul(weight, f64x2.mul(p, f64x2.sub(one, p))));
      v128.store(first + last + at, f64x2.add(v128.load(first + last + at), v128.load(h + at)));
    }
    addGradient<f64>(n, columns, values, h, first, bytes);
    for (let j: usize = 0; j < <usize>n << 2; j += 4) {
      const x = <f64>load<f32>(values + j), square = f64x2.splat(x * x);
      const row = second + <usize>load<u32>(columns + j) * bytes;
      for (let at: usize = 0; at < bytes; at += 16) {
        v128.store(row + at, f64x2.add(v128.load(row + at), f64x2.mul(square, v128.load(h + at))));
      }
    }
    if (grams == 0 || i % step != 0) continue;
    if (storage > STORAGE_F32) {
      memory.copy(pairs, columns, <usize>n << 2);
      columns = pairs;
      memory.copy(pairs + (<usize>(d + 16) << 2), values, <usize>n << 2);
      values = pairs + (<usize>(d + 16) << 2);
    }
    store<i32>(columns + (<usize>n << 2), d);
    store<f32>(values + (<usize>n << 2), 1);
    if (grams == 1) {
      // All classes share one matrix, so the row is weighted by their mean curvature, Σ h / K = (1 − Σ p²) / K.
      addOuter(n + 1, columns, values, sumRow(bytes, h) / K, d + 1, G);
    } else {
      for (let k: usize = 0; k < <usize>grams; k++) {
        addOuter(n + 1, columns, values, load<f64>(h + (k << 3)), d + 1, G + k * matrix);
      }
    }
  }
}

/** Probabilities of two classes, converted from f32. */
// @ts-ignore: decorator
@inline
function loadProbabilities(at: usize): v128 {
  return f64x2.promote_low_f32x4(v128.load64_zero(at));
}

/**
 * out += H v, where H is the curvature of the loss at the `chances` from softmax_gradient. v and out have d + 1 rows.
 * The result is Σ x a with a_k = p_k (z_k − Σ p z) and z = v_d + Σ_j x_j v_j. work: rowBytes + 2 (d + 16) · 4 bytes.
 */
export function softmax_product(
  storage: i32, count: i32, directory: usize, d: i32, factor: f32, rowBytes: i32,
  weights: usize, chances: usize, v: usize, out: usize, work: usize,
): void {
  const a = work, pairs = work + rowBytes;
  const bytes = <usize>rowBytes, last = <usize>d * bytes;
  for (let i = 0; i < count; i++) {
    const weight: f64 = weights ? load<f64>(weights + (<usize>i << 3)) : 1;
    const n = openRow(storage, directory, d, factor, pairs);
    const columns = rowColumns(storage, directory, pairs), values = rowValues(storage, directory, d, pairs);
    directory += 16;
    computeScores<f64>(n, columns, values, v, bytes, v + last, a);
    // In f32, Σ p is only close to 1. Dividing by it keeps H positive semidefinite.
    let mean = f64x2.splat(0), sum = mean;
    for (let at: usize = 0; at < bytes; at += 16) {
      const p = loadProbabilities(chances + (at >> 1));
      mean = f64x2.add(mean, f64x2.mul(p, v128.load(a + at)));
      sum = f64x2.add(sum, p);
    }
    const middle = f64x2.splat(hsum64(mean) / hsum64(sum)), factors = f64x2.splat(weight);
    for (let at: usize = 0; at < bytes; at += 16) {
      const p = f64x2.mul(factors, loadProbabilities(chances + (at >> 1)));
      const term = f64x2.mul(p, f64x2.sub(v128.load(a + at), middle));
      v128.store(a + at, term);
      v128.store(out + last + at, f64x2.add(v128.load(out + last + at), term));
    }
    addGradient<f64>(n, columns, values, a, out, bytes);
    chances += bytes >> 1;
  }
}

/** out += Σ h x^power with h_k = p_k (1 − p_k), and Σ h in the last row. With power 2 this is the diagonal of H. */
export function softmax_moments(
  storage: i32, count: i32, directory: usize, d: i32, factor: f32, rowBytes: i32,
  power: i32, weights: usize, chances: usize, out: usize, work: usize,
): void {
  const h = work, pairs = work + rowBytes, squares = pairs + (<usize>(d + 16) << 2);
  const bytes = <usize>rowBytes, last = <usize>d * bytes, one = f64x2.splat(1);
  for (let i = 0; i < count; i++) {
    const weight = weights ? v128.load64_splat(weights + (<usize>i << 3)) : one;
    const n = openRow(storage, directory, d, factor, pairs);
    const columns = rowColumns(storage, directory, pairs);
    let values = rowValues(storage, directory, d, pairs);
    directory += 16;
    for (let at: usize = 0; at < bytes; at += 16) {
      const p = loadProbabilities(chances + (at >> 1));
      const term = f64x2.mul(weight, f64x2.mul(p, f64x2.sub(one, p)));
      v128.store(h + at, term);
      v128.store(out + last + at, f64x2.add(v128.load(out + last + at), term));
    }
    if (power == 2) {
      for (let j: usize = 0; j < <usize>n << 2; j += 4) {
        store<f32>(squares + j, load<f32>(values + j) * load<f32>(values + j));
      }
      values = squares;
    }
    addGradient<f64>(n, columns, values, h, out, bytes);
    chances += bytes >> 1;
  }
}
