// Coordinates in which the loss of softmax64.ts has about the same curvature in every direction, separately for each
// class k:
//
//   x̂_jk = u_jk (x_j − m_jk)      m: mean of a column;  u: 1 / √(its variance + the ridge);
//                                 both weighted by the rows' curvatures h_k
//
// The data is not changed. `softmax_enter` converts a gradient to these coordinates, where correlations between
// columns may be removed from it. `softmax_leave` converts a step back. Rows have Kp f64, which is K padded to a
// multiple of 2. The last of d + 1 rows is for the intercept.

import { hsum64 } from '../simd';

/**
 * Computes m and u in place. `means` holds Σ h x (d + 1 rows, the last one Σ h); it gets m, and 1/Σ h in the last row.
 * `scales` holds Σ h x² (d rows), and gets u. Without `centred`, m = 0. Each variance is multiplied by 1 + `slack`.
 */
export function softmax_coordinates(
  d: i32, K: i32, rowBytes: i32, centred: i32, ridge: f64, slack: f64, means: usize, scales: usize,
): void {
  const last = means + <usize>d * <usize>rowBytes;
  for (let k: usize = 0; k < <usize>K << 3; k += 8) {
    const mass = max<f64>(1e-300, load<f64>(last + k));
    store<f64>(last + k, 1 / mass);
    let at = k;
    for (let j = 0; j < d; j++) {
      const mean = centred ? load<f64>(means + at) / mass : 0;
      const variance = max<f64>(0, load<f64>(scales + at) - mass * mean * mean);
      store<f64>(means + at, mean);
      store<f64>(scales + at, 1 / sqrt(variance * (1 + slack) + ridge));
      at += rowBytes;
    }
  }
}

/** X_j ← u_j (X_j − m_j X_d) for the first d rows of X. */
export function softmax_enter(
  d: i32, rowBytes: i32, intercept: i32, means: usize, scales: usize, X: usize,
): void {
  const bytes = <usize>rowBytes, last = <usize>d * bytes;
  for (let row: usize = 0; row < last; row += bytes) {
    for (let at = row; at < row + bytes; at += 16) {
      let value = v128.load(X + at);
      if (intercept) {
        value = f64x2.sub(value, f64x2.mul(v128.load(means + at), v128.load(X + last + at - row)));
      }
      v128.store(X + at, f64x2.mul(v128.load(scales + at), value));
    }
  }
}

/** Subtracts the mean over the K classes from a row. The loss does not depend on this mean. */
// @ts-ignore: decorator
@inline
function centreRow(K: i32, row: usize): void {
  let sum: f64 = 0;
  for (let k: usize = 0; k < <usize>K << 3; k += 8) sum += load<f64>(row + k);
  const mean = sum / K;
  for (let k: usize = 0; k < <usize>K << 3; k += 8) store<f64>(row + k, load<f64>(row + k) - mean);
}

/**
 * Converts a step back, and multiplies it by `factor`: X_j ← u_j X_j, X_d ← X_d / Σ h − Σ_j m_j X_j. The mean over
 * the classes is subtracted from each row.
 */
export function softmax_leave(
  d: i32, K: i32, rowBytes: i32, intercept: i32, factor: f64, means: usize, scales: usize, X: usize,
): void {
  const bytes = <usize>rowBytes, last = <usize>d * bytes;
  const factors = f64x2.splat(factor);
  if (intercept) {
    for (let at = last; at < last + bytes; at += 16) {
      v128.store(X + at, f64x2.mul(factors, f64x2.mul(v128.load(means + at), v128.load(X + at))));
    }
  }
  for (let row: usize = 0; row < last; row += bytes) {
    for (let at = row; at < row + bytes; at += 16) {
      const value = f64x2.mul(factors, f64x2.mul(v128.load(scales + at), v128.load(X + at)));
      v128.store(X + at, value);
      if (!intercept) continue;
      const cell = X + last + at - row;
      v128.store(cell, f64x2.sub(v128.load(cell), f64x2.mul(v128.load(means + at), value)));
    }
    centreRow(K, X + row);
  }
  if (intercept) centreRow(K, X + last);
}

/**
 * Returns Σ_jk (g_jk − m_jk g_dk)² for a gradient g of d + 1 rows: the squared length of the gradient for centred
 * columns. Writes w_d + Σ_j m_j w_j, the scores at the means of the columns, to `centre`. Without an intercept there
 * is no row d, and m is 0.
 */
export function softmax_distance(
  d: i32, rowBytes: i32, intercept: i32, means: usize, w: usize, g: usize, centre: usize,
): f64 {
  const bytes = <usize>rowBytes, last = <usize>d * bytes;
  memory.fill(centre, 0, bytes);
  if (intercept) memory.copy(centre, w + last, bytes);
  let squares = f64x2.splat(0);
  for (let row: usize = 0; row < last; row += bytes) {
    for (let at: usize = 0; at < bytes; at += 16) {
      const m = v128.load(means + row + at);
      let value = v128.load(g + row + at);
      if (intercept) value = f64x2.sub(value, f64x2.mul(m, v128.load(g + last + at)));
      squares = f64x2.add(squares, f64x2.mul(value, value));
      v128.store(centre + at, f64x2.add(v128.load(centre + at), f64x2.mul(m, v128.load(w + row + at))));
    }
  }
  return hsum64(squares);
}

/**
 * Rounds w to f32, and writes it to `out`, whose rows have outBytes bytes, with padding 0. w keeps the rounded
 * values. The intercepts compensate the rounding errors of the scores at the means of the columns.
 */
export function softmax_round(
  d: i32, K: i32, rowBytes: i32, outBytes: i32, intercept: i32, means: usize, w: usize, out: usize,
): void {
  const bytes = <usize>rowBytes, last = w + <usize>d * bytes;
  memory.fill(out, 0, <usize>(d + intercept) * <usize>outBytes);
  for (let j = 0; j < d; j++) {
    for (let k: usize = 0; k < <usize>K; k++) {
      const value = load<f64>(w + (k << 3)), rounded = <f32>value;
      store<f32>(out + (k << 2), rounded);
      store<f64>(w + (k << 3), <f64>rounded);
      if (!intercept) continue;
      const cell = last + (k << 3), mean = load<f64>(means + (k << 3));
      store<f64>(cell, load<f64>(cell) + mean * (value - <f64>rounded));
    }
    means += bytes;
    w += bytes;
    out += outBytes;
  }
  if (!intercept) return;
  for (let k: usize = 0; k < <usize>K; k++) {
    const rounded = <f32>load<f64>(last + (k << 3));
    store<f32>(out + (k << 2), rounded);
    store<f64>(last + (k << 3), <f64>rounded);
  }
}
