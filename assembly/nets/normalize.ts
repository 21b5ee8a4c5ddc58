// Sums over the rows of a matrix, and batch normalization (Ioffe and Szegedy 2015) over the rows of a group:
//
//   ẑ = γ (z − μ) / σ + β
//
// A row has rowBytes bytes, a multiple of 16. Sums are taken in blocks of 512 rows, which keeps rounding errors small.
// Rows are normalized 32 at a time, so that they stay in the L1 cache across all columns.
import { madd } from '../simd';

/** Added to variances to avoid division by 0. */
@binding const EPSILON: f64 = 1e-5;
const SUM_BLOCK_ROWS: i32 = 512;
const CACHE_BLOCK_ROWS: i32 = 32;

const PLAIN: i32 = 0;
/** SQUARES: Σ (z − mean)², where `other` has the means. PRODUCTS: Σ z · other. */
const SQUARES: i32 = 1;
const PRODUCTS: i32 = 2;

/** Returns `sum` plus z, (z − mean)² or z · other, depending on `kind`. z is loaded from `at`. */
// @ts-ignore: decorator
@inline
function accumulate(kind: i32, sum: v128, at: usize, mean: v128, other: usize): v128 {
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
  const zero = f32x4.splat(0);
  let a = zero, b = zero, c = zero, d = zero, i = zero, j = zero, k = zero, l = zero;
  if (kind == SQUARES) {
    i = v128.load(other);
    j = v128.load(other, 16);
    k = v128.load(other, 32);
    l = v128.load(other, 48);
  }
  for (; count > 0; count -= SUM_BLOCK_ROWS) {
    let e = zero, f = zero, g = zero, h = zero;
    for (let row = min(count, SUM_BLOCK_ROWS); row > 0; row--, z += bytes) {
      e = accumulate(kind, e, z, i, other);
      f = accumulate(kind, f, z + 16, j, other);
      g = accumulate(kind, g, z + 32, k, other);
      h = accumulate(kind, h, z + 48, l, other);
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
  let total = f32x4.splat(0);
  for (; count > 0; count -= SUM_BLOCK_ROWS) {
    let partial = f32x4.splat(0);
    for (let row = min(count, SUM_BLOCK_ROWS); row > 0; row--, z += bytes) partial = accumulate(kind, partial, z, mean, other);
    total = f32x4.add(total, partial);
  }
  v128.store(to, total);
}

/**
 * Writes the sum of each column to `to`. `other`: for SQUARES, the address of the means; for PRODUCTS, the byte offset
 * from z to the other matrix.
 */
// @ts-ignore: decorator
@inline
function sumColumns(kind: i32, count: i32, bytes: usize, z: usize, other: usize, to: usize): void {
  let at: usize = 0;
  const otherStep = <usize>(kind == SQUARES ? 1 : 0);
  for (; bytes - at >= 64; at += 64) add16(kind, count, bytes, z + at, other + otherStep * at, to + at);
  for (; at < bytes; at += 16) add4(kind, count, bytes, z + at, other + otherStep * at, to + at);
}

/** Writes the sum of `count` rows to `to`. */
export function net_sums(count: i32, rowBytes: i32, D: usize, to: usize): void {
  sumColumns(PLAIN, count, rowBytes, D, 0, to);
}

function scale(bytes: usize, factor: v128, x: usize): void {
  for (const end = x + bytes; x < end; x += 16) v128.store(x, f32x4.mul(factor, v128.load(x)));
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
    sumColumns(PLAIN, count, bytes, z, 0, moments);
    scale(bytes, share, moments);
    sumColumns(SQUARES, count, bytes, z, moments, moments + bytes);
    scale(bytes, share, moments + bytes);
  }
  for (; count > 0; count -= CACHE_BLOCK_ROWS, z += <usize>CACHE_BLOCK_ROWS * bytes, hat += <usize>CACHE_BLOCK_ROWS * bytes) {
    const end = <usize>min(count, CACHE_BLOCK_ROWS) * bytes;
    for (let at: usize = 0; at < bytes; at += 16) {
      const mean = v128.load(moments + at), variance = v128.load(moments + bytes + at);
      const inverse = f32x4.div(f32x4.splat(1), f32x4.sqrt(f32x4.add(variance, f32x4.splat(<f32>EPSILON))));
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
  sumColumns(PLAIN, count, bytes, D, 0, sums);
  sumColumns(PRODUCTS, count, bytes, D, hat - D, sums + bytes);
  for (; count > 0; count -= CACHE_BLOCK_ROWS, D += <usize>CACHE_BLOCK_ROWS * bytes, hat += <usize>CACHE_BLOCK_ROWS * bytes) {
    const end = <usize>min(count, CACHE_BLOCK_ROWS) * bytes;
    for (let at: usize = 0; at < bytes; at += 16) {
      const variance = f32x4.add(v128.load(moments + bytes + at), f32x4.splat(<f32>EPSILON));
      const factor = f32x4.div(v128.load(parameters + bytes + at), f32x4.sqrt(variance));
      const a = f32x4.mul(v128.load(sums + at), share), b = f32x4.mul(v128.load(sums + bytes + at), share);
      for (let row = at; row < end; row += bytes) {
        const off = f32x4.add(a, f32x4.mul(b, v128.load(hat + row)));
        v128.store(D + row, f32x4.mul(factor, f32x4.sub(v128.load(D + row), off)));
      }
    }
  }
}
