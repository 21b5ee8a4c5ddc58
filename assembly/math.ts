// exp and log, for vectors and for scalars.
import { madd } from './simd';

/**
 * e^x for four f32 lanes; x is clamped to [−87, 88]. Computed as 2^n · e^r with |r| ≤ ln 2 / 2. e^r is a minimax
 * polynomial of degree 6 with exact value and slope at 0 (relative error 3e-9; Taylor's is 1.7e-7). The relative error
 * of the result is below 1.2e-7, nearly all from rounding. exp4(0) = 1.
 */
// @ts-ignore: decorator
@inline
export function exp4(x: v128): v128 {
  // pmin and pmax are one instruction each, where min and max take eight on x86. NaN stays NaN.
  x = f32x4.pmin(f32x4.pmax(x, f32x4.splat(-87)), f32x4.splat(88));
  // Floats near 1.5 · 2²³ have no fraction bits, so adding it rounds to an integer. The sum's lowest bits are n.
  const magic = f32x4.splat(12582912);
  const sum = f32x4.add(f32x4.mul(x, f32x4.splat(1.4426950408889634)), magic);
  const n = f32x4.sub(sum, magic);
  // r = x − n ln 2, with ln 2 split in two. The first part has so few bits that its product with n is exact.
  let r = f32x4.sub(x, f32x4.mul(n, f32x4.splat(0.693359375)));
  r = f32x4.sub(r, f32x4.mul(n, f32x4.splat(-2.12194440e-4)));
  let p = f32x4.splat(0.001381454112319597);
  p = madd(p, r, f32x4.splat(0.008368745394184692));
  p = madd(p, r, f32x4.splat(0.04166839079204811));
  p = madd(p, r, f32x4.splat(0.16666520396695622));
  p = madd(p, r, f32x4.splat(0.4999999343201547));
  p = madd(p, r, f32x4.splat(1));
  p = madd(p, r, f32x4.splat(1));
  const scale = i32x4.add(i32x4.shl(sum, 23), i32x4.splat(127 << 23));
  return f32x4.mul(p, scale);
}

/** V8 builds a vector constant anew at each use, which takes longer than loading it. */
const LOG_CONSTANTS: usize = memory.data<f32>([0.70710678, 1, 2.0 / 9, 2.0 / 7, 2.0 / 5, 2.0 / 3, 2, 0.6931471805599453]);

/**
 * ln x for four positive normal f32 lanes. x = m·2^e with m in [√½, √2); ln m = 2·artanh(s) with s = (m − 1)/(m + 1),
 * as a series up to s⁹. The error is about 1e-7 · max(1, |ln x|).
 */
// @ts-ignore: decorator
@inline
export function log4(x: v128): v128 {
  // Subtracting the bits of √½ makes the exponent change at √½ instead of at 1.
  const root = v128.load32_splat(LOG_CONSTANTS), one = v128.load32_splat(LOG_CONSTANTS, 4);
  const exponent = i32x4.shr_s(i32x4.sub(x, root), 23), m = i32x4.sub(x, i32x4.shl(exponent, 23));
  const s = f32x4.div(f32x4.sub(m, one), f32x4.add(m, one));
  const q = f32x4.mul(s, s);
  let p = v128.load32_splat(LOG_CONSTANTS, 8);
  p = f32x4.add(f32x4.mul(p, q), v128.load32_splat(LOG_CONSTANTS, 12));
  p = f32x4.add(f32x4.mul(p, q), v128.load32_splat(LOG_CONSTANTS, 16));
  p = f32x4.add(f32x4.mul(p, q), v128.load32_splat(LOG_CONSTANTS, 20));
  p = f32x4.add(f32x4.mul(p, q), v128.load32_splat(LOG_CONSTANTS, 24));
  const e = f32x4.convert_i32x4_s(exponent);
  return f32x4.add(f32x4.mul(e, v128.load32_splat(LOG_CONSTANTS, 28)), f32x4.mul(s, p));
}

/** Series for artanh(s) / s, where q = s² and |s| ≤ 0.1716. */
// @ts-ignore: decorator
@inline
function artanhSeries(q: f64): f64 {
  let sum: f64 = 1.0 / 19;
  sum = sum * q + 1.0 / 17;
  sum = sum * q + 1.0 / 15;
  sum = sum * q + 1.0 / 13;
  sum = sum * q + 1.0 / 11;
  sum = sum * q + 1.0 / 9;
  sum = sum * q + 1.0 / 7;
  sum = sum * q + 1.0 / 5;
  sum = sum * q + 1.0 / 3;
  sum = sum * q + 1;
  return sum;
}

/** ln x for a positive normal x = m·2^e, with ln m = 2·artanh((m−1)/(m+1)). The relative error is below 1e-15. */
// @ts-ignore: decorator
@inline
export function log64(x: f64): f64 {
  const bits = reinterpret<i64>(x);
  let exponent = <i32>(bits >> 52) - 1023;
  let m = reinterpret<f64>((bits & 0x000fffffffffffff) | 0x3ff0000000000000);
  if (m > 1.4142135623730951) {
    m *= 0.5;
    exponent++;
  }
  const s = (m - 1) / (m + 1);
  const q = s * s;
  const sum = artanhSeries(q);
  return 2 * s * sum + <f64>exponent * 0.6931471805599453;
}

/** e^x in f64 for x ≤ 0, as 2^n · e^r with a Taylor polynomial of degree 12. Below −700 it is 0. */
// @ts-ignore: decorator
@inline
export function exp64(x: f64): f64 {
  if (x < -700) return 0;
  const n = nearest(x * 1.4426950408889634);
  let r = x - n * 0.6931471803691238;
  r = r - n * 1.9082149292705877e-10;
  let p: f64 = 1.0 / 479001600;
  p = p * r + 1.0 / 39916800;
  p = p * r + 1.0 / 3628800;
  p = p * r + 1.0 / 362880;
  p = p * r + 1.0 / 40320;
  p = p * r + 1.0 / 5040;
  p = p * r + 1.0 / 720;
  p = p * r + 1.0 / 120;
  p = p * r + 1.0 / 24;
  p = p * r + 1.0 / 6;
  p = p * r + 0.5;
  p = p * r + 1;
  p = p * r + 1;
  return p * reinterpret<f64>((<i64>n + 1023) << 52);
}

/** The constants of exp64x2, in the order of their use. Never written. */
const EXP64: usize = memory.data<f64>([
  -700, 6755399441055744, 1.4426950408889634, 0.6931471803691238, 1.9082149292705877e-10,
  1.0 / 479001600, 1.0 / 39916800, 1.0 / 3628800, 1.0 / 362880, 1.0 / 40320, 1.0 / 5040, 1.0 / 720, 1.0 / 120, 1.0 / 24,
  1.0 / 6, 0.5, 1,
]);

/** Loads constant i into both lanes. V8 would rebuild a constant vector at each use, with three instructions. */
@inline
function exp64Constant(i: usize): v128 {
  return v128.load64_splat(EXP64 + (i << 3));
}

/** e^x for two f64 lanes ≤ 700, as exp64 computes it. Below −700 it is e^−700, which is practically 0. */
// @ts-ignore: decorator
@inline
export function exp64x2(x: v128): v128 {
  x = f64x2.pmax(x, exp64Constant(0));
  // Adding 1.5 · 2^52 rounds to an integer, which is then in the lowest bits.
  const magic = exp64Constant(1), one = exp64Constant(16);
  const shifted = f64x2.add(f64x2.mul(x, exp64Constant(2)), magic);
  const n = f64x2.sub(shifted, magic);
  let r = f64x2.sub(x, f64x2.mul(n, exp64Constant(3)));
  r = f64x2.sub(r, f64x2.mul(n, exp64Constant(4)));
  let p = exp64Constant(5);
  p = f64x2.add(f64x2.mul(p, r), exp64Constant(6));
  p = f64x2.add(f64x2.mul(p, r), exp64Constant(7));
  p = f64x2.add(f64x2.mul(p, r), exp64Constant(8));
  p = f64x2.add(f64x2.mul(p, r), exp64Constant(9));
  p = f64x2.add(f64x2.mul(p, r), exp64Constant(10));
  p = f64x2.add(f64x2.mul(p, r), exp64Constant(11));
  p = f64x2.add(f64x2.mul(p, r), exp64Constant(12));
  p = f64x2.add(f64x2.mul(p, r), exp64Constant(13));
  p = f64x2.add(f64x2.mul(p, r), exp64Constant(14));
  p = f64x2.add(f64x2.mul(p, r), exp64Constant(15));
  p = f64x2.add(f64x2.mul(p, r), one);
  p = f64x2.add(f64x2.mul(p, r), one);
  // Builds 2^n by adding n to the exponent bits of 1.0.
  return f64x2.mul(p, i64x2.add(i64x2.shl(shifted, 52), one));
}

/** The constants of log64x2. Never written. */
const LOG64: usize = memory.data<f64>([
  1.0 / 19, 1.0 / 17, 1.0 / 15, 1.0 / 13, 1.0 / 11, 1.0 / 9, 1.0 / 7, 1.0 / 5, 1.0 / 3, 1, 0.7071067811865477, 0.6931471805599453,
]);

/** ln x for two f64 lanes, bit-identical to log64. */
// @ts-ignore: decorator
@inline
export function log64x2(x: v128): v128 {
  // Subtracting the bits of the smallest m makes the exponent change there instead of at 1.
  const shifted = i64x2.sub(x, v128.load64_splat(LOG64, 80)), one = v128.load64_splat(LOG64, 72);
  const m = i64x2.sub(x, i64x2.shl(i64x2.shr_u(shifted, 52), 52));
  const exponent = f64x2.convert_low_i32x4_s(i32x4.shr_s(v128.shuffle<i32>(shifted, shifted, 1, 3, 1, 3), 20));
  const s = f64x2.div(f64x2.sub(m, one), f64x2.add(m, one)), q = f64x2.mul(s, s);
  let sum = v128.load64_splat(LOG64);
  sum = f64x2.add(f64x2.mul(sum, q), v128.load64_splat(LOG64, 8));
  sum = f64x2.add(f64x2.mul(sum, q), v128.load64_splat(LOG64, 16));
  sum = f64x2.add(f64x2.mul(sum, q), v128.load64_splat(LOG64, 24));
  sum = f64x2.add(f64x2.mul(sum, q), v128.load64_splat(LOG64, 32));
  sum = f64x2.add(f64x2.mul(sum, q), v128.load64_splat(LOG64, 40));
  sum = f64x2.add(f64x2.mul(sum, q), v128.load64_splat(LOG64, 48));
  sum = f64x2.add(f64x2.mul(sum, q), v128.load64_splat(LOG64, 56));
  sum = f64x2.add(f64x2.mul(sum, q), v128.load64_splat(LOG64, 64));
  sum = f64x2.add(f64x2.mul(sum, q), one);
  return f64x2.add(f64x2.mul(f64x2.add(s, s), sum), f64x2.mul(exponent, v128.load64_splat(LOG64, 88)));
}

/** ln(1 + e) for 0 ≤ e ≤ 1. For small e it is 2·artanh(e / (2 + e)), which keeps the relative accuracy. */
// @ts-ignore: decorator
@inline
export function log1p64(e: f64): f64 {
  if (e > 0.41) return log64(1 + e);
  const s = e / (2 + e); // below .171: the series of log64 holds
  return 2 * s * artanhSeries(s * s);
}

/** A 32-bit hash of (seed, i), for random values that do not depend on threads or on the order of rows. */
// @ts-ignore: decorator
@inline
export function mix(seed: u32, i: u32): u32 {
  let z = seed + i * 0x9e3779b9;
  z = (z ^ (z >> 16)) * 0x21f0aaad;
  z = (z ^ (z >> 15)) * 0x735a2d97;
  return z ^ (z >> 15);
}

/**
 * A roughly normal random number from a seed and an index: the centred sum of four uniform numbers. Its variance is
 * 4/12; multiply by √3 for variance 1.
 */
// @ts-ignore: decorator
@inline
export function approxNormal(seed: u32, index: u32): f32 {
  const h = mix(seed, index), g = mix(h, 1);
  return (<f32>(h & 0xffff) + <f32>(h >> 16) + <f32>(g & 0xffff) + <f32>(g >> 16)) / 65536 - 2;
}

/** 2^32, the exclusive upper bound of `mix`. */
export const HASH_RANGE: f64 = 4294967296;

/**
 * True if the row is held out from training. src/models/core/holdout/inner-splits.ts has the same rule. By `holdoutLimit`:
 *
 *   below 0      its negation is the address of a byte for each row, which is 1 for the held-out ones
 *   below 2^32   rows with mix(seed, row) < holdoutLimit
 *   otherwise    all rows from index holdoutLimit − 2^32 on
 */
// @ts-ignore: decorator
@inline
export function isHeldOut(seed: u32, row: i32, holdoutLimit: f64): bool {
  if (holdoutLimit < 0) return load<u8>(<usize>-holdoutLimit + <usize>row) != 0;
  return holdoutLimit < HASH_RANGE ? <f64>mix(seed, <u32>row) < holdoutLimit : <f64>row >= holdoutLimit - HASH_RANGE;
}
