// Sums over the rows of a matrix, and batch normalization (Ioffe and Szegedy 2015) over the rows of a group:
//
//   ẑ = γ (z − μ) / σ + β
//
// A row has rowBytes bytes, a multiple of 16. Sums are taken in blocks of 512 rows, which keeps rounding errors small.
// Rows are normalized 32 at a time, so that they stay in the L1 cache across all columns.
import { madd } from '../simd';

/** Added to variances to avoid division by 0. */
const LEAST: f32 = 1e-5;
const TOGETHER: i32 = 512;
const CACHED: i32 = 32;

const PLAIN: i32 = 0;
/** SQUARES: Σ (z − mean)², where `other` has the means. PRODUCTS: Σ z · other. */
const SQUARES: i32 = 1;
const PRODUCTS: i32 = 2;

/** Returns `sum` plus z, (z − mean)² or z · other, depending on `kind`. z is loaded from `at`. */
// @ts-ignore: decorator
@inline
function step(kind: i32, sum: v128, at: usize, mean: v128, other: usize): v128 {
  const value = v128.load(at);
  if (kind == PLAIN) return f32x4.add(sum, value);
  if (kind == PRODUCTS) return madd(value, v128.load(at + other), sum);
  const off = f32x4.sub(value, mean);
  return madd(off, off, sum);
}

/** Adds up 16 columns at once, so that additions do not wait for each other. */
// @ts-ignore: decorator
@inline
function add16(kind: i32, count: i32, bytes: usize, z: usize, other: usize, to: usize): void {
  const none = f32x4.splat(0);
  let a = none, b = none, c = none, d = none, i = none, j = none, k = none, l = none;
  if (kind == SQUARES) {
    i = v128.load(other);
    j = v128.load(other, 16);
    k = v128.load(other, 32);
    l = v128.load(other, 48);
  }
  for (; count > 0; count -= TOGETHER) {
    let e = none, f = none, g = none, h = none;
    for (let row = min(count, TOGETHER); row > 0; row--, z += bytes) {
      e = step(kind, e, z, i, other);
      f = step(kind, f, z + 16, j, other);
      g = step(kind, g, z + 32, k, other);
      h = step(kind, h, z + 48, l, other);
    }
    a = f32x4.add(a, e);
    b = f32x4.add(b, f);
    c = f32x4.add(c, g);
    d = f32x4.add(d, h);
  }
  v128.store(to, a);
  v128.store(to, b, 16);
  v128.store(to, c, 32);
  v128.store(to, d, 48);
}

// @ts-ignore: decorator
@inline
function add4(kind: i32, count: i32, bytes: usize, z: usize, other: usize, to: usize): void {
  const mean = kind == SQUARES ? v128.load(other) : f32x4.splat(0);
  let all = f32x4.splat(0);
  for (; count > 0; count -= TOGETHER) {
    let some = f32x4.splat(0);
    for (let row = min(count, TOGETHER); row > 0; row--, z += bytes) some = step(kind, some, z, mean, other);
    all = f32x4.add(all, some);
  }
  v128.store(to, all);
}

/**
 * Writes the sum of each column to `to`. `other`: for SQUARES, the address of the means; for PRODUCTS, the byte offset
 * from z to the other matrix.
 */
// @ts-ignore: decorator
@inline
function addUp(kind: i32, count: i32, bytes: usize, z: usize, other: usize, to: usize): void {
  let at: usize = 0;
  const by = <usize>(kind == SQUARES ? 1 : 0);
  for (; bytes - at >= 64; at += 64) add16(kind, count, bytes, z + at, other + by * at, to + at);
  for (; at < bytes; at += 16) add4(kind, count, bytes, z + at, other + by * at, to + at);
}

/** Writes the sum of `count` rows to `to`. */
export function net_sums(count: i32, rowBytes: i32, D: usize, to: usize): void {
  addUp(PLAIN, count, rowBytes, D, 0, to);
}

function scale(bytes: usize, by: v128, x: usize): void {
  for (const end = x + bytes; x < end; x += 16) v128.store(x, f32x4.mul(by, v128.load(x)));
}

/**
 * hat ← (z − μ) / σ and z ← γ hat + β, over `count` rows. `moments` has two rows, μ and σ²: they are read if `known` is
 * set, else computed. parameters: the rows β and γ.
 */
export function net_normalize(
  known: i32, count: i32, rowBytes: i32, parameters: usize, moments: usize, z: usize, hat: usize,
): void {
  const bytes = <usize>rowBytes;
  if (!known) {
    const share = f32x4.splat(<f32>1 / <f32>count);
    addUp(PLAIN, count, bytes, z, 0, moments);
    scale(bytes, share, moments);
    addUp(SQUARES, count, bytes, z, moments, moments + bytes);
    scale(bytes, share, moments + bytes);
  }
  for (; count > 0; count -= CACHED, z += <usize>CACHED * bytes, hat += <usize>CACHED * bytes) {
    const end = <usize>min(count, CACHED) * bytes;
    for (let at: usize = 0; at < bytes; at += 16) {
      const mean = v128.load(moments + at), variance = v128.load(moments + bytes + at);
      const inverse = f32x4.div(f32x4.splat(1), f32x4.sqrt(f32x4.add(variance, f32x4.splat(LEAST))));
      const shift = v128.load(parameters + at), gain = v128.load(parameters + bytes + at);
      for (let row = at; row < end; row += bytes) {
        const value = f32x4.mul(f32x4.sub(v128.load(z + row), mean), inverse);
        v128.store(hat + row, value);
        v128.store(z + row, madd(gain, value, shift));
      }
    }
  }
}

/**
 * Replaces D, the gradient with respect to γ hat + β, by the gradient with respect to z. `sums` gets two rows, the
 * gradients with respect to β and γ.
 */
export function net_normalize_back(
  count: i32, rowBytes: i32, parameters: usize, moments: usize, hat: usize, D: usize, sums: usize,
): void {
  const share = f32x4.splat(<f32>1 / <f32>count), bytes = <usize>rowBytes;
  addUp(PLAIN, count, bytes, D, 0, sums);
  addUp(PRODUCTS, count, bytes, D, hat - D, sums + bytes);
  for (; count > 0; count -= CACHED, D += <usize>CACHED * bytes, hat += <usize>CACHED * bytes) {
    const end = <usize>min(count, CACHED) * bytes;
    for (let at: usize = 0; at < bytes; at += 16) {
      const variance = f32x4.add(v128.load(moments + bytes + at), f32x4.splat(LEAST));
      const by = f32x4.div(v128.load(parameters + bytes + at), f32x4.sqrt(variance));
      const a = f32x4.mul(v128.load(sums + at), share), b = f32x4.mul(v128.load(sums + bytes + at), share);
      for (let row = at; row < end; row += bytes) {
        const off = f32x4.add(a, f32x4.mul(b, v128.load(hat + row)));
        v128.store(D + row, f32x4.mul(by, f32x4.sub(v128.load(D + row), off)));
      }
    }
  }
}
