// Dot products of vectors that are quantized to bytes. With VNNI or Arm's dot product, they take half the time of those
// of quantized.ts, and have the same layout with four values in place of each pair.
//
//   x = step · (X + r)        X: integers; ‖r‖ ≤ error; ‖X‖ + ‖r‖ ≤ length
//   |x·y / (step_x step_y) − X·Y| = |r_x·(Y + r_y) + X·r_y| ≤ error_x length_y + length_x error_y
//
// Left operands hold X, from −127 to 127. Panels hold Y + 64, from 1 to 127, so a product is too large by 64 Σ X.
import { hsum } from '../simd';
import { createRounder, sumError } from './quantized';
import { multiplyRows, SEPARATE } from './tile';

/** Address of a word after WIDE_TILES_AT, which is 1 if bytes are preferred to 16 bits. */
@binding const BYTE_PRODUCTS_AT: usize = 516;
/** With more values, a product could overflow. */
@binding const MAX_BYTE_VALUES: i32 = 65536;
/** Smaller vectors are quantized as if they had this largest value, so that products of steps do not underflow. */
const MIN_MAGNITUDE: f32 = 1e-14;
/** Bound on the rounding of x / step, which is at most 127; and, times the length, on that of a product in f32. */
const VALUE_ERROR: f32 = 1e-4;
export const PANEL_OFFSET: i32 = 64;

@unmanaged
export class ByteTerms {
  step: f32;
  error: f32;
  length: f32;
  /** 64 Σ X */
  excess: i32;
}
@binding export const BYTE_TERMS_BYTES: usize = 16;

/** True if vectors of d values are faster to multiply as bytes. */
// @ts-ignore: decorator
@inline
export function hasByteProducts(d: i32): bool {
  return ASC_FEATURE_RELAXED_SIMD && load<i32>(BYTE_PRODUCTS_AT) != 0 && d <= MAX_BYTE_VALUES;
}

/** The largest magnitude in a padded vector. Non-negative floats are ordered like their bits. */
// @ts-ignore: decorator
@inline
function findMagnitude(bytes: usize, x: usize): f32 {
  let low = f32x4.splat(MIN_MAGNITUDE), high = low;
  for (const end = x + (bytes << 1); x < end; x += 32) {
    low = i32x4.max_s(low, f32x4.abs(v128.load(x)));
    high = i32x4.max_s(high, f32x4.abs(v128.load(x, 16)));
  }
  low = i32x4.max_s(low, high);
  low = i32x4.max_s(low, v128.shuffle<i32>(low, low, 2, 3, 0, 1));
  return f32x4.extract_lane(i32x4.max_s(low, v128.shuffle<i32>(low, low, 1, 0, 3, 2)), 0);
}

/** Quantizes the padded f32 vector x to `bytes` / 2 bytes. `offset`: 0 for a left operand, else PANEL_OFFSET. */
export function quantizeToBytes(bytes: usize, offset: i32, x: usize, to: usize, terms: ByteTerms): void {
  const step = findMagnitude(bytes, x) / (127 - <f32>offset);
  const factor = f32x4.splat(1 / step), rounder = createRounder(), offsets = i16x8.splat(<i16>offset);
  let errors = f32x4.splat(0), squares = errors, sums = errors;
  for (const end = x + (bytes << 1); x < end; x += 32, to += 8) {
    const a = f32x4.mul(factor, v128.load(x)), b = f32x4.mul(factor, v128.load(x, 16));
    const low = f32x4.add(a, rounder), high = f32x4.add(b, rounder);
    const lowRest = f32x4.sub(a, f32x4.sub(low, rounder)), highRest = f32x4.sub(b, f32x4.sub(high, rounder));
    const values = i16x8.narrow_i32x4_s(i32x4.sub(low, rounder), i32x4.sub(high, rounder)), shifted = i16x8.add(values, offsets);
    errors = f32x4.add(errors, f32x4.add(f32x4.mul(lowRest, lowRest), f32x4.mul(highRest, highRest)));
    squares = i32x4.add(squares, i32x4.dot_i16x8_s(values, values));
    sums = i32x4.add(sums, i32x4.extadd_pairwise_i16x8_s(values));
    v128.store64_lane(to, i8x16.narrow_i16x8_s(shifted, shifted), 0);
  }
  const stretch: f32 = 1 + sumError(bytes);
  sums = i32x4.add(sums, v128.shuffle<i32>(sums, sums, 2, 3, 0, 1));
  terms.step = step;
  terms.error = stretch * sqrt(hsum(errors)) + VALUE_ERROR * sqrt(<f32>(bytes >> 1));
  terms.length = stretch * sqrt(hsum(f32x4.convert_i32x4_s(squares))) + terms.error;
  terms.excess = PANEL_OFFSET * (i32x4.extract_lane(sums, 0) + i32x4.extract_lane(sums, 1));
}

/** `multiplyPanels` for vectors of `bytes` bytes, a multiple of 4. Without relaxed SIMD, it emulates what another host has chosen. */
export function multiplyBytePanels(
  bytes: usize, a: usize, b: usize, c: usize, d: usize, count: i32, panel: usize, panelBytes: usize, outBytes: usize,
  out: usize,
): void {
  if (ASC_FEATURE_RELAXED_SIMD) {
    multiplyRows<i8, i8>(SEPARATE, 0, 4, <usize>count << 5, a, b, c, d, 0, 4, bytes, panel, 32, panelBytes, outBytes, out);
  } else multiplyRows<i8, u8>(SEPARATE, 0, 4, <usize>count << 5, a, b, c, d, 0, 4, bytes, panel, 32, panelBytes, outBytes, out);
}
