// Gram matrices and their Cholesky factors, in f64. A matrix is row-major, with `stride` values a row; the stride and
// the number of rows are padded to a multiple of 4. Only the lower triangle is valid.
//
// Dense data is first packed into a panel, which has a row of values for each row of the Gram matrix. Their `size` is
// 8 bytes, or 4: f32 halves the time of the product.

import { loadValue, openRow, rowColumns, rowValues } from '../data';
import { f64_axpy, f64_dot } from '../linalg/vector64';
import { high64, low64, madd64, mulAdd } from '../simd';

/** Bytes of a panel's row: its values, and a cache line that keeps the rows out of each other's cache sets. */
@binding const PANEL_VALUES: usize = 2048;
@binding const PANEL_ROW: usize = PANEL_VALUES + 64;

// @ts-ignore: decorator
@inline
function addPair<T>(sign: v128, a: v128, b: v128, c: usize): void {
  if (sizeof<T>() == 4) {
    a = f64x2.add(low64(a), high64(a));
    b = f64x2.add(low64(b), high64(b));
  }
  const sums = f64x2.add(v128.shuffle<f64>(a, b, 0, 2), v128.shuffle<f64>(a, b, 1, 3));
  v128.store(c, madd64(sign, sums, v128.load(c)));
}

/** C (4 × 2) += sign · A Bᵀ, over the first `bytes` of four rows of A and two of B; `bytes` is a multiple of 16. */
function addTile<T>(sign: f64, bytes: usize, rowBytes: usize, a: usize, b: usize, cBytes: usize, c: usize): void {
  let s0 = f64x2.splat(0), s1 = s0, s2 = s0, s3 = s0, t0 = s0, t1 = s0, t2 = s0, t3 = s0;
  for (const end = a + bytes, twice = rowBytes << 1, thrice = twice + rowBytes; a < end; a += 16, b += 16) {
    const y = v128.load(b), z = v128.load(b + rowBytes);
    const x0 = v128.load(a), x1 = v128.load(a + rowBytes), x2 = v128.load(a + twice), x3 = v128.load(a + thrice);
    s0 = mulAdd<T>(x0, y, s0);
    t0 = mulAdd<T>(x0, z, t0);
    s1 = mulAdd<T>(x1, y, s1);
    t1 = mulAdd<T>(x1, z, t1);
    s2 = mulAdd<T>(x2, y, s2);
    t2 = mulAdd<T>(x2, z, t2);
    s3 = mulAdd<T>(x3, y, s3);
    t3 = mulAdd<T>(x3, z, t3);
  }
  const both = f64x2.splat(sign);
  addPair<T>(both, s0, t0, c);
  addPair<T>(both, s1, t1, c + cBytes);
  addPair<T>(both, s2, t2, c + 2 * cBytes);
  addPair<T>(both, s3, t3, c + 3 * cBytes);
}

/**
 * Appends √u (x − centre) of `count` dense rows to a panel, as its columns from `filled` on. The panel's `order` rows are
 * the listed `features` (i32).
 */
export function panel_append(
  storage: i32, count: i32, directory: usize, scale: f32, U: usize, order: i32, features: usize, centre: usize,
  filled: i32, size: usize, panel: usize,
): void {
  const padded = <usize>((order + 3) & ~3), factor = f64x2.splat(<f64>scale);
  for (let top: usize = 0; top < padded; top += 32) {
    // Two rows at a time. After an odd number, the second column is 0.
    for (let i: usize = 0; i < <usize>count; i += 2) {
      const hasSecond = i + 1 < <usize>count, entry = directory + (i << 4);
      const a = load<usize>(entry), b = hasSecond ? load<usize>(entry, 16) : a;
      const roots = f64x2.sqrt(hasSecond ? v128.load(U + (i << 3)) : v128.load64_zero(U + (i << 3)));
      let to = panel + top * PANEL_ROW + (<usize>filled + i) * size, k = top;
      for (const end = min(top + 32, <usize>order); k < end; k++, to += PANEL_ROW) {
        const j = <usize>load<u32>(features + (k << 2));
        const x = f64x2.promote_low_f32x4(f32x4.replace_lane(f32x4.splat(loadValue(storage, a, j)), 1, loadValue(storage, b, j)));
        const pair = f64x2.mul(roots, f64x2.sub(f64x2.mul(factor, x), v128.load64_splat(centre + (k << 3))));
        v128.store(to, size == 4 ? f32x4.demote_f64x2_zero(pair) : pair);
      }
      for (; k < min(top + 32, padded); k++, to += PANEL_ROW) v128.store(to, f64x2.splat(0));
    }
  }
}

/** Adds rows [first, last) of panel · panelᵀ to G, which begins at row `first`, a multiple of 4. */
export function panel_square(first: i32, last: i32, depth: i32, size: usize, panel: usize, stride: i32, G: usize): void {
  const gBytes = <usize>stride << 3, bytes = <usize>depth * size, padded = (bytes + 15) & ~15;
  for (let i: usize = 0; bytes < padded && i < <usize>((last + 3) & ~3); i++) v128.store(panel + i * PANEL_ROW + bytes, f64x2.splat(0));
  // 64 rows of B stay in the L2 cache, and four of A in the L1 cache.
  for (let left = 0; left < last; left += 64) {
    for (let i = max(first, left); i < last; i += 4) {
      for (let j = left; j < min(left + 64, i + 4); j += 2) {
        const c = G + <usize>(i - first) * gBytes + (<usize>j << 3);
        const a = panel + <usize>i * PANEL_ROW, b = panel + <usize>j * PANEL_ROW;
        if (size == 4) addTile<f32>(1, padded, PANEL_ROW, a, b, gBytes, c);
        else addTile<f64>(1, padded, PANEL_ROW, a, b, gBytes, c);
      }
    }
  }
}

/**
 * Adds rows [first, last) of Σ u x xᵀ of sparse rows to G, which begins at row `first`. `slots` (i32) has each column's
 * row in the matrix, ascending, or −1. work: 8 bytes for each entry of a row.
 */
export function gram_add_sparse(
  count: i32, directory: usize, U: usize, slots: usize, first: i32, last: i32, stride: i32, G: usize, work: usize,
): void {
  for (let i = 0; i < count; i++, directory += 16, U += 8) {
    const columns = load<usize>(directory), values = load<usize>(directory, 4);
    let end = work;
    for (let j: usize = 0, bytes = <usize>load<u32>(directory, 8) << 2; j < bytes; j += 4) {
      const slot = load<u32>(slots + (<usize>load<u32>(columns + j) << 2));
      store<u32>(end, slot << 3);
      store<f32>(end, load<f32>(values + j), 4);
      end += usize(slot < <u32>last) << 3;
    }
    for (let a = work; a < end; a += 8) {
      const offset = load<i32>(a) - (first << 3);
      if (offset < 0) continue;
      const row = G + <usize>offset * <usize>stride, x = load<f64>(U) * <f64>load<f32>(a, 4);
      for (let b = work; b <= a; b += 8) {
        const cell = row + <usize>load<u32>(b);
        store<f64>(cell, load<f64>(cell) + x * <f64>load<f32>(b, 4));
      }
    }
  }
}

/** Writes √u (x − means) of `count` rows of any storage as dense f32 rows of `stride` values. */
export function rows_centre(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, U: usize, means: usize, stride: i32, out: usize, work: usize,
): void {
  for (let i = 0; i < count; i++, directory += 16, U += 8, out += <usize>stride << 2) {
    const root = sqrt(load<f64>(U)), n = openRow(storage, directory, d, scale, work);
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    for (let j = n < d ? 0 : d; j < stride; j++) {
      store<f32>(out + (<usize>j << 2), j < d ? <f32>(-root * load<f64>(means + (<usize>j << 3))) : 0);
    }
    for (let k: usize = 0; k < <usize>n << 2; k += 4) {
      const j = <usize>load<u32>(columns + k);
      store<f32>(out + (j << 2), <f32>(root * (<f64>load<f32>(values + k) - load<f64>(means + (j << 3)))));
    }
  }
}

/** out (f32, symmetric, the same stride) ← G_ab · scales_a · scales_b. `scales` is padded with zeros. */
export function gram_scale(stride: i32, scales: usize, G: usize, out: usize): void {
  const n = <usize>stride;
  for (let top: usize = 0; top < n; top += 4) {
    for (let b: usize = 0; b < top + 4; b++) {
      for (let a = max(top, b); a < top + 4; a++) {
        const value = <f32>(load<f64>(G + ((a * n + b) << 3)) * load<f64>(scales + (a << 3)) * load<f64>(scales + (b << 3)));
        store<f32>(out + ((a * n + b) << 2), value);
        store<f32>(out + ((b * n + a) << 2), value);
      }
    }
  }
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
      addTile<f64>(-1, at, rowBytes, L + <usize>top * rowBytes, upper - at, rowBytes, L + <usize>top * rowBytes + at);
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
