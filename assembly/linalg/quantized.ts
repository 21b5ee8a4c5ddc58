// Dot products of vectors that are quantized to 16-bit integers. i32x4.dot_i16x8_s multiplies eight values at once,
// twice as many as an f32 instruction.
//
//   x ≈ step · X        X: integers; step = ‖x‖ / LENGTH, so that no product of two vectors overflows
//   |x·y − step_x step_y X·Y| ≤ step_x step_y · productError(bytes)
//
// Searches use the bound to rule out most candidates, and score the others in f32: their results are exact.
//
// A quantized vector is padded with zeros to a multiple of 8 values; `bytes` is its size. The left operands of a
// product are such vectors. The right operands are panels of 8 vectors, interleaved in pairs of values:
//
//   panel   x₀₀ x₀₁  x₁₀ x₁₁ … x₇₀ x₇₁    x₀₂ x₀₃  x₁₂ x₁₃ …        x_ij: value j of vector i
import { hsum } from '../simd';
import { multiplyRows, SEPARATE } from './tile';

/** Euclidean length of a quantized vector. It leaves a margin below 2¹⁵ for the rounding of norms. */
export const LENGTH: f32 = 32000;
/** Shorter vectors are quantized as if they had this squared norm, so that products of steps do not underflow. */
const MIN_SQUARED_NORM: f32 = 1e-24;
/** Adding 1.5 · 2²³ rounds an f32 to an integer, which is then in the low bits. */
const ROUNDER: f32 = 12582912;

/** Bytes of a quantized vector of d values. The same vector as padded f32 has twice as many. */
// @ts-ignore: decorator
@binding
@inline
export function quantizedBytes(d: i32): usize {
  return <usize>(d + 7 & -8) << 1;
}

/** Rounds a number of vectors up to whole panels. */
@binding
@inline
export function padToPanels(count: i32): i32 {
  return count + 7 & -8;
}

/** Bound on the relative rounding error of an f32 sum over a vector, such as a norm or a distance. */
// @ts-ignore: decorator
@inline
export function sumError(bytes: usize): f32 {
  return <f32>(bytes + 32) * <f32>6e-8;
}

/** Bound on the error of an integer product. */
// @ts-ignore: decorator
@inline
export function quantizationError(bytes: usize): f32 {
  const d = <f32>(bytes >> 1);
  return <f32>1.02 * LENGTH * sqrt<f32>(d) + d;
}

/** The same, with the rounding of the f32 product that it stands for. */
// @ts-ignore: decorator
@inline
export function productError(bytes: usize): f32 {
  return quantizationError(bytes) + LENGTH * LENGTH * sumError(bytes);
}

// @ts-ignore: decorator
@inline
export function quantizationStep(squaredNorm: f32): f32 {
  return sqrt<f32>(squaredNorm > MIN_SQUARED_NORM ? squaredNorm : MIN_SQUARED_NORM) * (<f32>1 / LENGTH);
}

/** Rounds four f32 to the nearest i32. Their magnitudes must be below 2²². */
// @ts-ignore: decorator
@inline
export function roundToIntegers(x: v128, rounder: v128): v128 {
  return i32x4.sub(f32x4.add(x, rounder), rounder);
}

/** The second argument of `roundToIntegers`, for callers to keep outside their loops. */
// @ts-ignore: decorator
@inline
export function createRounder(): v128 {
  return f32x4.splat(ROUNDER);
}

/** Quantizes the padded f32 vector x. */
export function quantize(bytes: usize, step: f32, x: usize, to: usize): void {
  const factor = f32x4.splat(1 / step), rounder = createRounder();
  for (const end = to + bytes; to < end; to += 16, x += 32) {
    const low = roundToIntegers(f32x4.mul(factor, v128.load(x)), rounder);
    const high = roundToIntegers(f32x4.mul(factor, v128.load(x, 16)), rounder);
    v128.store(to, i16x8.narrow_i32x4_s(low, high));
  }
}

/** Copies a quantized vector to position `index` of consecutive panels. */
export function storeInPanels(bytes: usize, vector: usize, index: i32, panels: usize): void {
  let to = panels + <usize>(index & -8) * bytes + (<usize>(index & 7) << 2);
  for (const end = vector + bytes; vector < end; vector += 4, to += 32) store<u32>(to, load<u32>(vector));
}

/** Sets the padding of an f32 vector of d values to 0. */
// @ts-ignore: decorator
@inline
export function clearPadding(d: i32, x: usize): void {
  for (; d & 7; d++) store<f32>(x + (<usize>d << 2), 0);
}

/** ‖x‖² of a padded f32 vector. */
export function paddedNorm(bytes: usize, x: usize): f32 {
  let low = f32x4.splat(0), high = low;
  for (const end = x + (bytes << 1); x < end; x += 32) {
    const a = v128.load(x), b = v128.load(x, 16);
    low = f32x4.add(low, f32x4.mul(a, a));
    high = f32x4.add(high, f32x4.mul(b, b));
  }
  return hsum(f32x4.add(low, high));
}

/** ‖s (x − y)‖² of padded f32 vectors. */
export function paddedDistance(bytes: usize, s: usize, x: usize, y: usize): f32 {
  let low = f32x4.splat(0), high = low;
  for (const end = x + (bytes << 1); x < end; x += 32, y += 32, s += 32) {
    const a = f32x4.mul(f32x4.sub(v128.load(x), v128.load(y)), v128.load(s));
    const b = f32x4.mul(f32x4.sub(v128.load(x, 16), v128.load(y, 16)), v128.load(s, 16));
    low = f32x4.add(low, f32x4.mul(a, a));
    high = f32x4.add(high, f32x4.mul(b, b));
  }
  return hsum(f32x4.add(low, high));
}

/** Upper bounds for four products at `products`, in integer units. `error`: productError in each lane. */
// @ts-ignore: decorator
@inline
export function boundProducts(products: usize, error: v128): v128 {
  return f32x4.add(f32x4.convert_i32x4_s(v128.load(products)), error);
}

/**
 * Factor for the squared norms in ‖x‖² + ‖y‖² − 2 x·y. It makes the result a lower bound for ‖x − y‖² as it is computed
 * in f32, in any order.
 */
// @ts-ignore: decorator
@inline
export function normDiscount(bytes: usize): f32 {
  return 1 - 4 * sumError(bytes);
}

/**
 * Multiplies the four vectors a, b, c and d by `count` panels. The products (i32) of each vector with all 8 · count
 * vectors of the panels form one row of `out`; the rows are `outBytes` apart. The panels are `panelBytes` apart.
 */
export function multiplyPanels(
  bytes: usize, a: usize, b: usize, c: usize, d: usize, count: i32, panel: usize, panelBytes: usize, outBytes: usize,
  out: usize,
): void {
  multiplyRows<i16, i16>(SEPARATE, 0, 4, <usize>count << 5, a, b, c, d, 0, 4, bytes, panel, 32, panelBytes, outBytes, out);
}
