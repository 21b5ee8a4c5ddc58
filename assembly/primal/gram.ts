// Gram matrices in f64. A matrix is row-major, with `stride` values a row; the stride and the number of rows are padded
// to a multiple of 4. Only the lower triangle is valid.
//
// Dense vectors are first packed into panels, each with 32 bytes of every vector. The `size` of their values is 8 bytes,
// or 4. Those of 4 bytes are quantized to i16 before the product, which then takes a fifth of the time. Its sums are exact,
// so the result is the Gram matrix of slightly different vectors: small eigenvalues suffer less than from f32 sums.
//
//   panels:   the i32 products of a tile │ panel │ panel │ …
//   panel:    PANEL_DEPTH × 32 bytes │ the quantization steps of its 8 elements (f64)

import { loadValue, openRow, rowColumns, rowValues, STORAGE_F32 } from '../data';
import { ADJACENT, multiplyRows } from '../linalg/tile';
import { high64, hsum64, low64, madd64 } from '../simd';

/** Vectors in the panels, chosen so that two panels stay in the L1 cache. */
@binding const PANEL_DEPTH: i32 = 256;
const STEPS_OFFSET: usize = 32 * PANEL_DEPTH;
/** The cache line of the steps also keeps the panels out of each other's cache sets. */
const PANEL_BYTES: usize = STEPS_OFFSET + 64;
const PRODUCTS_BYTES: usize = 256;

/** Bytes of the panels for a matrix of this order. */
@binding
function gramPanelsBytes(order: i32): usize {
  return PRODUCTS_BYTES + <usize>(order + 3 >> 2) * PANEL_BYTES;
}

/** Address of the first vector's value that is `offset` bytes from its start. */
// @ts-ignore: decorator
@inline
function locateInPanels(offset: usize, panels: usize): usize {
  return panels + PRODUCTS_BYTES + (offset >> 5) * PANEL_BYTES + (offset & 31);
}

/** Address of an element's quantization step. */
// @ts-ignore: decorator
@inline
function locateSteps(element: usize, panels: usize): usize {
  return panels + PRODUCTS_BYTES + (element >> 3) * PANEL_BYTES + STEPS_OFFSET + ((element & 7) << 3);
}

/**
 * Appends √u (x − centre) of `count` dense rows to the panels, which have `filled` vectors. A vector has the `order`
 * listed `features` (i32).
 */
export function panel_append(
  storage: i32, count: i32, directory: usize, scale: f32, U: usize, order: i32, features: usize, centre: usize,
  filled: i32, size: usize, panels: usize,
): void {
  const factor = f64x2.splat(<f64>scale), whole = <usize>(order & ~3);
  for (panels += <usize>filled << 5; count > 0; count--, directory += 16, U += 8, panels += 32) {
    const x = load<usize>(directory), root = sqrt(load<f64>(U)), roots = f64x2.splat(root);
    for (let k: usize = 0; k < whole; k += 4) {
      const listed = features + (k << 2), means = centre + (k << 3), to = locateInPanels(k * size, panels);
      const values = f32x4(
        loadValue(storage, x, load<usize>(listed)), loadValue(storage, x, load<usize>(listed, 4)),
        loadValue(storage, x, load<usize>(listed, 8)), loadValue(storage, x, load<usize>(listed, 12)),
      );
      const low = f64x2.mul(roots, f64x2.sub(f64x2.mul(factor, low64(values)), v128.load(means)));
      const high = f64x2.mul(roots, f64x2.sub(f64x2.mul(factor, high64(values)), v128.load(means, 16)));
      if (size == 8) v128.store(to, low), v128.store(to, high, 16);
      else v128.store(to, v128.shuffle<u64>(f32x4.demote_f64x2_zero(low), f32x4.demote_f64x2_zero(high), 0, 2));
    }
    for (let k = whole; k < <usize>(order + 3 & ~3); k++) {
      let value: f64 = 0;
      if (k < <usize>order) {
        value = root * (<f64>scale * <f64>loadValue(storage, x, load<usize>(features + (k << 2))) - load<f64>(centre + (k << 3)));
      }
      if (size == 8) store<f64>(locateInPanels(k << 3, panels), value);
      else store<f32>(locateInPanels(k << 2, panels), <f32>value);
    }
  }
}

/** Fills the panels with `depth` columns of `order` dense f32 rows, from column `left` on. */
export function panel_columns(order: i32, left: i32, depth: i32, directory: usize, size: usize, panels: usize): void {
  for (let i = 0; i < (order + 3 & ~3); i++, directory += 16) {
    const to = locateInPanels(<usize>i * size, panels), X = i < order ? load<usize>(directory) + (<usize>left << 2) : 0;
    for (let j: usize = 0; j < <usize>depth; j++) {
      const value: f32 = i < order ? load<f32>(X + (j << 2)) : 0;
      if (size == 8) store<f64>(to + (j << 5), <f64>value);
      else store<f32>(to + (j << 5), value);
    }
  }
}

/** The largest norm of a quantized sequence, in steps. Every value then fits into an i16, and every product of two sequences into an i32. */
const MAX_NORM: f64 = 32767;
/** 1.5 · 2²³: adding it rounds an f32 to an integer, which the low bits of the sum hold. */
const ROUNDER: f32 = 12582912;

/** For each lane, the smallest power of 2 above √squares / `norm` that is normal in f32. */
// @ts-ignore: decorator
@inline
function chooseSteps(squares: v128, norm: f64): v128 {
  const least = f64x2.pmax(f64x2.mul(f64x2.sqrt(squares), f64x2.splat(2 / norm)), f64x2.splat(1e-37));
  return v128.and(least, f64x2.splat(Infinity));
}

// @ts-ignore: decorator
@inline
function invertSteps(low: v128, high: v128): v128 {
  return f32x4.div(f32x4.splat(1), v128.shuffle<u64>(f32x4.demote_f64x2_zero(low), f32x4.demote_f64x2_zero(high), 0, 2));
}

/**
 * Rounds each element of the `depth` f32 vectors in the panels to a multiple of its step, in place: two successive
 * vectors become one of i16 pairs.
 */
export function panel_quantize(order: i32, depth: i32, panels: usize): void {
  const rounder = f32x4.splat(ROUNDER), zero = f32x4.splat(0);
  for (let k: usize = 0; k < <usize>order << 2; k += 16) {
    const first = locateInPanels(k, panels), end = first + (<usize>depth << 5);
    let low = zero, high = zero;
    for (let at = first; at < end; at += 32) {
      const a = low64(v128.load64_zero(at)), b = low64(v128.load64_zero(at, 8));
      low = madd64(a, a, low);
      high = madd64(b, b, high);
    }
    low = chooseSteps(low, MAX_NORM);
    high = chooseSteps(high, MAX_NORM);
    v128.store(locateSteps(k >> 2, panels), low);
    v128.store(locateSteps(k >> 2, panels), high, 16);
    const inverses = invertSteps(low, high);
    for (let at = first, to = first; at < end; at += 64, to += 32) {
      const even = f32x4.add(f32x4.mul(v128.load(at), inverses), rounder);
      const odd = at + 32 < end ? f32x4.add(f32x4.mul(v128.load(at, 32), inverses), rounder) : zero;
      v128.store(to, v128.or(i32x4.shr_u(i32x4.shl(even, 16), 16), i32x4.shl(odd, 16)));
    }
  }
}

/**
 * Rounds `count` f32 rows of `stride` values, a multiple of 4, so that panel_quantize changes nothing in each
 * PANEL_DEPTH of their columns.
 */
export function rows_quantize(count: i32, stride: i32, X: usize): void {
  const rounder = f32x4.splat(ROUNDER);
  for (let i = 0; i < count; i++) {
    for (let left = 0; left < stride; left += PANEL_DEPTH) {
      const end = X + (<usize>min(PANEL_DEPTH, stride - left) << 2);
      let squares = f64x2.splat(0);
      for (let at = X; at < end; at += 16) {
        const a = low64(v128.load64_zero(at)), b = low64(v128.load64_zero(at, 8));
        squares = f64x2.add(squares, madd64(a, a, f64x2.mul(b, b)));
      }
      // Rounding adds at most 8 steps to the norm, so panel_quantize finds this step or a finer one.
      const step = chooseSteps(f64x2.splat(hsum64(squares)), MAX_NORM - 16), inverse = invertSteps(step, step);
      for (; X < end; X += 16) {
        v128.store(X, f32x4.div(f32x4.sub(f32x4.add(f32x4.mul(v128.load(X), inverse), rounder), rounder), inverse));
      }
    }
  }
}

/** Adds the tile's products, times their steps, to 4 rows of C. They belong to the elements from i on, and from `left` on. */
// @ts-ignore: decorator
@inline
function addProducts(i: i32, left: i32, columns: i32, panels: usize, gBytes: usize, C: usize): void {
  for (let row: usize = 0; row < 4; row++, C += gBytes) {
    const own = v128.load64_splat(locateSteps(<usize>i + row, panels));
    for (let j: usize = 0; j < <usize>columns; j += 4) {
      const sums = panels + (row << 6) + (j << 2), steps = locateSteps(<usize>left + j, panels), to = C + (j << 3);
      const low = f64x2.convert_low_i32x4_s(v128.load64_zero(sums)), high = f64x2.convert_low_i32x4_s(v128.load64_zero(sums, 8));
      v128.store(to, madd64(f64x2.mul(own, v128.load(steps)), low, v128.load(to)));
      v128.store(to, madd64(f64x2.mul(own, v128.load(steps, 16)), high, v128.load(to, 16)), 16);
    }
  }
}

function squarePanels<T>(first: i32, last: i32, depth: i32, panels: usize, gBytes: usize, G: usize): void {
  // Two panels stay in the L1 cache while all rows below them are computed.
  const step = 64 / <i32>sizeof<T>();
  for (let left = 0; left < last; left += step) {
    const B = locateInPanels(<usize>left * sizeof<T>(), panels);
    for (let i = max(first, left); i < last; i += 4) {
      const a = locateInPanels(<usize>i * sizeof<T>(), panels), end = a + (<usize>depth << 5), columns = min(step, i + 4 - left);
      const C = G + <usize>(i - first) * gBytes + (<usize>left << 3), bytes = <usize>columns * sizeof<T>();
      if (sizeof<T>() == 8) {
        multiplyRows<f64, f64>(ADJACENT, 1, 4, bytes, 0, 0, 0, 0, a, 32, end, B, 32, PANEL_BYTES, gBytes, C);
        continue;
      }
      multiplyRows<i32, i16>(ADJACENT, 0, 4, bytes, 0, 0, 0, 0, a, 32, end, B, 32, PANEL_BYTES, 64, panels);
      addProducts(i, left, columns, panels, gBytes, C);
    }
  }
}

/**
 * Adds rows [first, last) of Σ x xᵀ over the `depth` vectors in the panels to G, which begins at row `first`, a multiple
 * of 4. Values of `size` 4 must have been quantized.
 */
export function panel_square(first: i32, last: i32, depth: i32, size: usize, panels: usize, stride: i32, G: usize): void {
  if (size == 4) squarePanels<i32>(first, last, (depth + 1) >> 1, panels, <usize>stride << 3, G);
  else squarePanels<f64>(first, last, depth, panels, <usize>stride << 3, G);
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

function centreFloats(d: i32, root: f64, x: usize, means: usize, stride: i32, out: usize): void {
  const roots = f64x2.splat(root);
  let j: usize = 0;
  for (; j < <usize>(d & -2) << 2; j += 8) {
    const centred = f64x2.sub(low64(v128.load64_zero(x + j)), v128.load(means + 2 * j));
    v128.store64_lane(out + j, f32x4.demote_f64x2_zero(f64x2.mul(roots, centred)), 0);
  }
  for (; j < <usize>stride << 2; j += 4) {
    store<f32>(out + j, j < <usize>d << 2 ? <f32>(root * (<f64>load<f32>(x + j) - load<f64>(means + 2 * j))) : 0);
  }
}

/** Writes √u (x − means) of `count` rows of any storage as dense f32 rows of `stride` values. */
export function rows_centre(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, U: usize, means: usize, stride: i32, out: usize, work: usize,
): void {
  for (let i = 0; i < count; i++, directory += 16, U += 8, out += <usize>stride << 2) {
    const root = sqrt(load<f64>(U));
    if (storage == STORAGE_F32 && scale == 1) {
      centreFloats(d, root, load<usize>(directory), means, stride, out);
      continue;
    }
    const n = openRow(storage, directory, d, scale, work);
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
