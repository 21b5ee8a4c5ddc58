// The Cholesky factor of a Gram matrix (gram.ts), in place.

import { f64_axpy, f64_dot } from '../linalg/vector64';
import { madd64 } from '../simd';

// @ts-ignore: decorator
@inline
function subtractPair(a: v128, b: v128, c: usize): void {
  v128.store(c, f64x2.sub(v128.load(c), f64x2.add(v128.shuffle<f64>(a, b, 0, 2), v128.shuffle<f64>(a, b, 1, 3))));
}

/**
 * C (4 × 2) −= A Bᵀ, over the first `bytes` of four rows of A and two of B; `bytes` is a multiple of 16. These are dot
 * products of rows that change in every step, so they cannot be packed for the tile of the matrix products.
 */
function subtractDots(bytes: usize, rowBytes: usize, a: usize, b: usize, c: usize): void {
  let s0 = f64x2.splat(0), s1 = s0, s2 = s0, s3 = s0, t0 = s0, t1 = s0, t2 = s0, t3 = s0;
  for (const end = a + bytes, twice = rowBytes << 1, thrice = twice + rowBytes; a < end; a += 16, b += 16) {
    const y = v128.load(b), z = v128.load(b + rowBytes);
    const x0 = v128.load(a), x1 = v128.load(a + rowBytes), x2 = v128.load(a + twice), x3 = v128.load(a + thrice);
    s0 = madd64(x0, y, s0);
    t0 = madd64(x0, z, t0);
    s1 = madd64(x1, y, s1);
    t1 = madd64(x1, z, t1);
    s2 = madd64(x2, y, s2);
    t2 = madd64(x2, z, t2);
    s3 = madd64(x3, y, s3);
    t3 = madd64(x3, z, t3);
  }
  subtractPair(s0, t0, c);
  subtractPair(s1, t1, c + rowBytes);
  subtractPair(s2, t2, c + 2 * rowBytes);
  subtractPair(s3, t3, c + 3 * rowBytes);
}

/**
 * Computes the block of rows [first, last) and columns [left, right) of the Cholesky factor, in place; all are multiples
 * of 4. The columns to its left must be done, and so must the diagonal block above it. The diagonal is stored inverted.
 * A row whose pivot is at most its entry in `floors` depends on the earlier ones, and gets a column of zeros.
 */
export function factor_block(first: i32, last: i32, left: i32, right: i32, floors: usize, stride: i32, L: usize): void {
  const rowBytes = <usize>stride << 3;
  for (let top = first; top < last; top += 4) {
    for (let j = left; j < min(right, top + 4); j += 2) {
      const at = <usize>j << 3, upper = L + <usize>j * rowBytes + at, lower = upper + rowBytes;
      subtractDots(at, rowBytes, L + <usize>top * rowBytes, upper - at, L + <usize>top * rowBytes + at);
      for (let i = max(top, j); i < top + 4; i++) {
        const cell = L + <usize>i * rowBytes + at, floor = load<f64>(floors + (<usize>i << 3));
        const x = load<f64>(cell);
        store<f64>(cell, i > j ? x * load<f64>(upper) : x > floor ? 1 / sqrt(x) : 0);
        if (i == j) continue;
        const y = load<f64>(cell, 8) - load<f64>(cell) * load<f64>(lower);
        store<f64>(cell, i > j + 1 ? y * load<f64>(lower, 8) : y > floor ? 1 / sqrt(y) : 0, 8);
      }
    }
  }
}

/** x ← L⁻¹ x, or L⁻ᵀ x if `transposed`, for the leading n rows of a factor. */
export function factor_substitute(n: i32, transposed: i32, stride: i32, L: usize, x: usize): void {
  for (let step = 0; step < n; step++) {
    const i = transposed ? n - 1 - step : step, at = <usize>i << 3, row = L + at * <usize>stride;
    const value = (load<f64>(x + at) - (transposed ? 0 : f64_dot(i, row, x))) * load<f64>(row + at);
    store<f64>(x + at, value);
    if (transposed) f64_axpy(i, -value, row, x);
  }
}
