// Divides columns by their standard deviations, and converts weights learnt on such columns back to the original scale.
//
//   y = (x − shift) · factor      shifts and factors: f64 for each column. A constant column has the factor 0.
//
// Large data is converted in place, and back after the training. Rounding loses up to one unit in the last place, so
// x is y · inverse + shift, rounded, plus a correction of −1, 0 or 1 to its bits. Four values have one byte of
// corrections: bit i adds 1 to value i, bit 4 + i subtracts 1.
import { STORAGE_U8 } from '../data';

/** Converts lane 0. Scalar conversions between f32 and f64 wait for their output register, and take several times as long. */
// @ts-ignore: decorator
@inline
function convertOne(x: v128, shift: usize, factor: usize): v128 {
  return f32x4.demote_f64x2_zero(f64x2.mul(v128.load64_zero(factor), f64x2.sub(f64x2.promote_low_f32x4(x), v128.load64_zero(shift))));
}

// @ts-ignore: decorator
@inline
function convertFour(x: v128, shifts: usize, factors: usize): v128 {
  return joinHalves(
    f64x2.mul(v128.load(factors), f64x2.sub(f64x2.promote_low_f32x4(x), v128.load(shifts))),
    f64x2.mul(v128.load(factors, 16), f64x2.sub(upperHalf(x), v128.load(shifts, 16))),
  );
}

/** Converts the values of n entries of sparse rows. `out` may be `value`. */
export function entries_standardize(
  n: i32, index: usize, value: usize, shifts: usize, factors: usize, out: usize,
): void {
  for (let i: usize = 0; i < <usize>n << 2; i += 4) {
    const j = <usize>load<u32>(index + i) << 3;
    v128.store32_lane(out + i, convertOne(v128.load32_zero(value + i), shifts + j, factors + j), 0);
  }
}

/**
 * Multiplies dense rows of d values by `scale`, and converts them. Writes them as f32 rows of
 * outStride values, padded with 0. Strides are in values. `out` may be x if x is f32.
 */
export function rows_standardize(
  storage: i32, rows: i32, d: i32, stride: i32, scale: f32, x: usize, shifts: usize, factors: usize,
  outStride: i32, out: usize,
): void {
  const bytes = storage == STORAGE_U8 ? <usize>stride : <usize>stride << 2;
  const scales = f32x4.splat(scale);
  for (let i = 0; i < rows; i++) {
    let j: usize = 0;
    for (; j + 4 <= <usize>d; j += 4) {
      const values = storage == STORAGE_U8
        ? f32x4.convert_i32x4_s(i32x4.extend_low_i16x8_u(i16x8.extend_low_i8x16_u(v128.load32_zero(x + j))))
        : v128.load(x + (j << 2));
      v128.store(out + (j << 2), convertFour(f32x4.mul(scales, values), shifts + (j << 3), factors + (j << 3)));
    }
    for (; j < <usize>d; j++) {
      const value = storage == STORAGE_U8 ? f32x4.convert_i32x4_s(i32x4.splat(load<u8>(x + j))) : v128.load32_zero(x + (j << 2));
      v128.store32_lane(out + (j << 2), convertOne(f32x4.mul(scales, value), shifts + (j << 3), factors + (j << 3)), 0);
    }
    for (; j < <usize>outStride; j++) store<f32>(out + (j << 2), 0);
    x += bytes;
    out += <usize>outStride << 2;
  }
}

// @ts-ignore: decorator
@inline
function upperHalf(x: v128): v128 {
  return f64x2.promote_low_f32x4(i64x2.shuffle(x, x, 1, 1));
}

// @ts-ignore: decorator
@inline
function joinHalves(low: v128, high: v128): v128 {
  return i64x2.shuffle(f32x4.demote_f64x2_zero(low), f32x4.demote_f64x2_zero(high), 0, 2);
}

/** y · inverse + shift for four columns. Subtracting 0 − shift keeps the sign of a zero. */
// @ts-ignore: decorator
@inline
function invert(y: v128, shifts: usize, inverses: usize): v128 {
  const zero = f64x2.splat(0);
  return joinHalves(
    f64x2.sub(f64x2.mul(f64x2.promote_low_f32x4(y), v128.load(inverses)), f64x2.sub(zero, v128.load(shifts))),
    f64x2.sub(f64x2.mul(upperHalf(y), v128.load(inverses, 16)), f64x2.sub(zero, v128.load(shifts, 16))),
  );
}

// @ts-ignore: decorator
@inline
function invertOne(y: f32, shift: f64, inverse: f64): i32 {
  return reinterpret<i32>(<f32>(<f64>y * inverse - (0 - shift)));
}

/**
 * Converts n values of whole dense rows in place; `stride` is a multiple of 4, and the columns' vectors are that long.
 * Stops before a value that no correction would restore. Returns the number of converted values.
 */
export function rows_standardize_reversibly(
  n: i32, stride: i32, x: usize, shifts: usize, factors: usize, inverses: usize, corrections: usize,
): i32 {
  const one = i32x4.splat(1), end = <usize>stride << 3;
  let j: usize = 0;
  for (let i = 0; i < n; i += 4) {
    const original = v128.load(x);
    const y = convertFour(original, shifts + j, factors + j);
    const error = i32x4.sub(original, invert(y, shifts + j, inverses + j));
    if (v128.any_true(i32x4.gt_u(i32x4.abs(error), one))) return i;
    store<u8>(corrections++, i32x4.bitmask(i32x4.neg(error)) | (i32x4.bitmask(error) << 4));
    v128.store(x, y);
    x += 16;
    j += 32;
    if (j == end) j = 0;
  }
  return n;
}

/** Undoes rows_standardize_reversibly for the n values that it converted. */
export function rows_unstandardize(
  n: i32, stride: i32, x: usize, shifts: usize, inverses: usize, corrections: usize,
): void {
  const up = i32x4(1, 2, 4, 8), down = i32x4(16, 32, 64, 128), end = <usize>stride << 3;
  let j: usize = 0;
  for (let i = 0; i < n; i += 4) {
    const bits = i32x4.splat(load<u8>(corrections++));
    // A comparison that holds is −1.
    const error = i32x4.sub(i32x4.eq(v128.and(bits, down), down), i32x4.eq(v128.and(bits, up), up));
    v128.store(x, i32x4.add(invert(v128.load(x), shifts + j, inverses + j), error));
    x += 16;
    j += 32;
    if (j == end) j = 0;
  }
}

/** Like rows_standardize_reversibly, for n entries of sparse rows. `corrections` must be 0. */
export function entries_standardize_reversibly(
  n: i32, index: usize, value: usize, shifts: usize, factors: usize, inverses: usize, corrections: usize,
): i32 {
  for (let i = 0; i < n; i++) {
    const j = <usize>load<u32>(index + (<usize>i << 2)) << 3, at = value + (<usize>i << 2);
    const original = load<f32>(at), shift = load<f64>(shifts + j);
    const y = <f32>(load<f64>(factors + j) * (<f64>original - shift));
    const error = reinterpret<i32>(original) - invertOne(y, shift, load<f64>(inverses + j));
    if (<u32>(error + 1) > 2) return i;
    const byte = corrections + (<usize>i >> 2);
    store<u8>(byte, <i32>load<u8>(byte) | ((i32(error > 0) | (i32(error < 0) << 4)) << (i & 3)));
    store<f32>(at, y);
  }
  return n;
}

/** Undoes entries_standardize_reversibly for the n entries that it converted. */
export function entries_unstandardize(
  n: i32, index: usize, value: usize, shifts: usize, inverses: usize, corrections: usize,
): void {
  for (let i = 0; i < n; i++) {
    const j = <usize>load<u32>(index + (<usize>i << 2)) << 3, at = value + (<usize>i << 2);
    const bits = <i32>load<u8>(corrections + (<usize>i >> 2)) >> (i & 3);
    const error = (bits & 1) - ((bits >> 4) & 1);
    store<i32>(at, invertOne(load<f32>(at), load<f64>(shifts + j), load<f64>(inverses + j)) + error);
  }
}

/**
 * Converts the weights of standardized columns (d × K f32) back to the original scale, in place. The K `intercepts`, if
 * given, absorb the weights' rounding errors at the column means (d f64). work: K f64.
 */
export function weights_restore(
  d: i32, K: i32, factors: usize, means: usize, weights: usize, intercepts: usize, work: usize,
): void {
  memory.fill(work, 0, <usize>K << 3);
  for (let j = 0; j < d; j++) {
    const factor = load<f64>(factors), mean = load<f64>(means);
    for (let k: usize = 0; k < <usize>K; k++) {
      const exact = factor * <f64>load<f32>(weights), rounded = <f32>exact;
      store<f32>(weights, rounded);
      const cell = work + (k << 3);
      store<f64>(cell, load<f64>(cell) + mean * (exact - <f64>rounded));
      weights += 4;
    }
    factors += 8;
    means += 8;
  }
  if (!intercepts) return;
  for (let k: usize = 0; k < <usize>K; k++) {
    const at = intercepts + (k << 2);
    store<f32>(at, <f32>(<f64>load<f32>(at) + load<f64>(work + (k << 3))));
  }
}
