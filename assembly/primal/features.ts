// Operations of Newton's method on f64 matrices with a row of `width` values for each of `columns` features.
//
// Features are centred by a change of variables. With the means m under the rows' curvature, b′ = b + m·w decouples the
// intercept from the weights, and turns a gradient (r, r_b) into (r − m r_b, r_b).

import { hsum64, madd64 } from '../simd';

/** Turns Σ h x in `means` into the means, and Σ h x² in `diagonal` into Σ h (x − m)². `inverses`: 1 / Σ h, or 0. */
export function moments_centre(columns: i32, width: i32, inverses: usize, means: usize, diagonal: usize): void {
  for (let j = 0; j < columns; j++) {
    for (let k: usize = 0; k < <usize>width << 3; k += 8, means += 8, diagonal += 8) {
      const sum = load<f64>(means), mean = sum * load<f64>(inverses + k), square = load<f64>(diagonal);
      const centred = square - mean * sum;
      store<f64>(means, mean);
      // A constant column leaves only rounding errors.
      store<f64>(diagonal, centred > 1e-13 * square ? centred : 0);
    }
  }
}

/** Σ min(x_i, limit) */
export function f64_sum_capped(n: i32, limit: f64, x: usize): f64 {
  let sum: f64 = 0;
  for (const end = x + (<usize>n << 3); x < end; x += 8) sum += load<f64>(x) < limit ? load<f64>(x) : limit;
  return sum;
}

/**
 * z ← (r − m r_b) / max(diagonal + ridge, floor), where `bias` has r_b; without `diagonal` there is no division.
 * sums += {‖r − m r_b‖², r·z, then m·z for each output}.
 */
export function gradient_precondition(
  columns: i32, width: i32, ridge: f64, floor: f64, bias: usize, means: usize, diagonal: usize, r: usize, z: usize, sums: usize,
): void {
  const rowBytes = <usize>width << 3, bytes = <usize>columns * rowBytes;
  let squares = f64x2.splat(0), product = squares, shift = squares;
  for (let j: usize = 0, k: usize = 0; j < bytes; j += 16) {
    const isHalf = j + 8 == bytes;
    const mean = isHalf ? v128.load64_zero(means + j) : v128.load(means + j);
    const residual = isHalf ? v128.load64_zero(r + j) : v128.load(r + j);
    let y = f64x2.sub(residual, f64x2.mul(mean, width == 1 ? v128.load64_splat(bias) : v128.load(bias + k)));
    squares = madd64(y, y, squares);
    if (diagonal) {
      const curvature = isHalf ? v128.load64_splat(diagonal + j) : v128.load(diagonal + j);
      y = f64x2.div(y, f64x2.pmax(f64x2.add(curvature, f64x2.splat(ridge)), f64x2.splat(floor)));
    }
    if (isHalf) v128.store64_lane(z + j, y, 0);
    else v128.store(z + j, y);
    product = madd64(residual, y, product);
    if (width == 1) shift = madd64(mean, y, shift);
    else {
      v128.store(sums + k, madd64(mean, y, v128.load(sums + k, 16)), 16);
      k = k + 16 < rowBytes ? k + 16 : 0;
    }
  }
  store<f64>(sums, load<f64>(sums) + hsum64(squares));
  store<f64>(sums, load<f64>(sums, 8) + hsum64(product), 8);
  store<f64>(sums, load<f64>(sums, 16) + hsum64(shift), 16);
}

/** sums_k += Σ_j x_jk y_jk; without y, Σ_j x_jk. */
export function outputs_dot(columns: i32, width: i32, x: usize, y: usize, sums: usize): void {
  const rowBytes = <usize>width << 3, bytes = <usize>columns * rowBytes;
  for (let top: usize = 0; top < bytes; top += rowBytes << 6) {
    for (let k: usize = 0; k < rowBytes; k += 8) {
      let sum: f64 = 0;
      for (let j = top + k, end = min(bytes, top + (rowBytes << 6)); j < end; j += rowBytes) {
        sum += y ? load<f64>(x + j) * load<f64>(y + j) : load<f64>(x + j);
      }
      store<f64>(sums + k, load<f64>(sums + k) + sum);
    }
  }
}

/** x_jk −= shifts_k */
export function outputs_subtract(columns: i32, width: i32, shifts: usize, x: usize): void {
  for (let j = 0; j < columns; j++) {
    for (let k: usize = 0; k < <usize>width << 3; k += 8, x += 8) store<f64>(x, load<f64>(x) - load<f64>(shifts + k));
  }
}

/** Subtracts from each row its mean over the classes. The padding is 0, and stays so. */
export function classes_centre(columns: i32, classes: i32, x: usize): void {
  const bytes = <usize>classes << 3;
  for (let j = 0; j < columns; j++, x += (bytes + 8) & ~15) {
    let sum = f64x2.splat(0);
    for (let k: usize = 0; k < bytes; k += 16) sum = f64x2.add(sum, v128.load(x + k));
    const mean = f64x2.splat(hsum64(sum) / <f64>classes);
    for (let k: usize = 0; k < bytes; k += 16) v128.store(x + k, f64x2.sub(v128.load(x + k), mean));
    if (classes & 1) store<f64>(x + bytes, 0);
  }
}

/**
 * Copies `classes` values of each row between x and an f32 model with `stride` values a row: to the model if `stores`,
 * else from it. Row j of x is row ids[j] − base of the model; without `ids`, row j.
 */
export function weights_transfer(
  stores: i32, columns: i32, classes: i32, width: i32, ids: usize, base: i32, x: usize, stride: i32, model: usize,
): void {
  for (let j = 0; j < columns; j++, x += <usize>width << 3) {
    const row = model + <usize>(ids ? load<i32>(ids + (<usize>j << 2)) - base : j) * (<usize>stride << 2);
    for (let k: usize = 0; k < <usize>classes; k++) {
      if (stores) store<f32>(row + (k << 2), <f32>load<f64>(x + (k << 3)));
      else store<f64>(x + (k << 3), <f64>load<f32>(row + (k << 2)));
    }
  }
}

/**
 * residual_j ← −(g_j + l2 w_j ± l1) for features that are free to move. ± is the sign of w_j; for w_j = 0, the sign
 * that w_j would take. All other residuals are 0.
 */
export function logistic_free(d: i32, l1: f64, l2: f64, w: usize, g: usize, residual: usize): void {
  for (let j: usize = 0; j < <usize>d << 3; j += 8) {
    const value = load<f64>(w + j);
    const slope = load<f64>(g + j) + l2 * value;
    let descent: f64 = 0;
    if (value != 0) descent = value > 0 ? -slope - l1 : -slope + l1;
    else if (abs(slope) > l1) descent = slope > 0 ? -slope + l1 : -slope - l1;
    store<f64>(residual + j, descent);
  }
}

/**
 * For the L1 penalty: clips `step` so that no weight w leaves its orthant, which for w = 0 is the sign of `descent`.
 * Features that are clipped, or have no orthant, get an infinite `diagonal`, which keeps conjugate gradients from moving
 * them. A feature without curvature is constant, so only the penalty acts on it: it is clipped at once. Returns the
 * number of clipped features.
 */
export function orthant_clip(columns: i32, w: usize, descent: usize, step: usize, diagonal: usize): i32 {
  let clipped = 0;
  for (let j: usize = 0; j < <usize>columns << 3; j += 8) {
    const weight = load<f64>(w + j), sign = weight == 0 ? load<f64>(descent + j) : weight;
    const crosses = (weight + load<f64>(step + j)) * sign < 0 || load<f64>(diagonal + j) == 0;
    if (crosses) store<f64>(step + j, -weight);
    if (crosses || sign == 0) store<f64>(diagonal + j, Infinity);
    clipped += i32(crosses);
  }
  return clipped;
}

/** y += a · diagonal ∘ x, where the diagonal is finite. */
export function diagonal_axpy(n: i32, a: f64, diagonal: usize, x: usize, y: usize): void {
  for (let j: usize = 0; j < <usize>n << 3; j += 8) {
    if (load<f64>(diagonal + j) < Infinity) store<f64>(y + j, load<f64>(y + j) + a * load<f64>(diagonal + j) * load<f64>(x + j));
  }
}

/** ‖w + step‖₁ − ‖w‖₁, without the cancellation of two large sums. */
export function l1_change(n: i32, w: usize, step: usize): f64 {
  let sum: f64 = 0;
  for (let j: usize = 0; j < <usize>n << 3; j += 8) {
    const weight = load<f64>(w + j), change = load<f64>(step + j);
    sum += weight * (weight + change) > 0 ? copysign<f64>(1, weight) * change : abs(weight + change) - abs(weight);
  }
  return sum;
}
