// Gram matrix of selected features, weighted by the rows' curvature: the Hessian of the binary logistic loss on a block
// of features. The block's subproblem and the preconditioners use it. f32 is precise enough, because steps are judged
// by f64 gradients.
//
// A triangle is packed: row a begins at cell a (a + 1)/2.
//
// For dense rows, Y is the matrix of √h x, and gemm.ts computes G = YᵀY, some rows of Y and of G at a time. Sparse rows
// and mostly blank images are added row by row, which is at least as fast for them.
import { isDense, openRow, rowColumns, rowValues, loadValue, loadValues4 } from '../data';
import { gemm, gemm_pack } from '../linalg/gemm';
import { madd } from '../simd';

/**
 * BATCH: rows of Y multiplied at once. BLOCK: rows of G computed at once; it is small because work above the diagonal is
 * wasted.
 */
const BATCH: i32 = 256;
const BLOCK: i32 = 16;

/**
 * G += YᵀY for `rows` rows of Y. The buffer Y must hold BATCH rows, then BLOCK rows of G, the panels, and gemm's
 * scratch.
 */
function addProduct(rows: i32, k: i32, rowBytes: usize, Y: usize, G: usize): void {
  const C = Y + <usize>BATCH * rowBytes, panels = C + <usize>BLOCK * rowBytes;
  const work = panels + (<usize>BATCH << 5) * (<usize>(k + 7) >> 3);
  gemm_pack(0, rows, k, <i32>rowBytes, Y, panels);
  for (let top = 0; top < k; top += BLOCK) {
    const last = min(top + BLOCK, k);
    gemm(1, 0, last - top, last, rows, <i32>rowBytes, Y + (<usize>top << 2), panels, <i32>rowBytes, C, work);
    let c = C;
    for (let a = <usize>top << 2; a < <usize>last << 2; a += 4, c += rowBytes) {
      let b: usize = 0;
      for (; b + 12 <= a; b += 16) v128.store(G + b, f32x4.add(v128.load(G + b), v128.load(c + b)));
      for (; b <= a; b += 4) store<f32>(G + b, load<f32>(G + b) + load<f32>(c + b));
      G += a + 4;
    }
  }
}

/** Writes a row of Y: the columns of x that have a slot, multiplied by s, and s itself for the intercept. */
// @ts-ignore: decorator
@inline
function pick(storage: i32, d: i32, k: i32, map: usize, s: f32, scale: f32, x: usize, to: usize): void {
  const by = s * scale, intercept = load<i32>(map + (<usize>d << 2)) >= 0;
  let m: usize = 0;
  if (k - i32(intercept) == d) {
    for (; m < <usize>d; m += 4) v128.store(to + (m << 2), f32x4.mul(f32x4.splat(by), loadValues4(storage, x, m)));
    m = <usize>d << 2;
  } else {
    for (let j: usize = 0; j < <usize>d; j++) {
      store<f32>(to + m, by * loadValue(storage, x, j));
      m += <usize>select<i32>(4, 0, load<i32>(map + (j << 2)) >= 0);
    }
  }
  if (intercept) store<f32>(to + m, s);
}

/** Like logistic_gram, for dense rows. */
function gramDense(
  storage: i32, count: i32, spacing: f64, directory: usize, d: i32, scale: f32, h: usize, map: usize, k: i32, G: usize, Y: usize,
): void {
  const rowBytes = (<usize>k * 4 + 16) & ~15;
  let buffered = 0, left = 0.5 * spacing;
  for (let i = 0; i < count; i++) {
    let weight = load<f64>(h + (<usize>i << 3));
    if (weight < spacing) {
      left += weight;
      if (left < spacing) continue;
      left -= spacing;
      weight = spacing;
    }
    const s = <f32>sqrt<f64>(weight);
    pick(storage, d, k, map, s, scale, load<usize>(directory + (<usize>i << 4)), Y + <usize>buffered * rowBytes);
    if (++buffered < BATCH) continue;
    addProduct(buffered, k, rowBytes, Y, G);
    buffered = 0;
  }
  if (buffered > 0) addProduct(buffered, k, rowBytes, Y, G);
}

/**
 * G += Σ h_i x_i x_iᵀ over `count` rows, for the features that have slots.
 *
 *   map       (d + 1) × i32: the slot of each feature, ascending, or −1; the last one is the intercept's
 *   spacing   rows with h < spacing are subsampled: each time their h add up to `spacing`, one row is added
 *             with this weight. 0: no subsampling
 *   G         the packed lower triangle of k × k f32
 *   work      2 (d + 16) · 4 + (d + 2) · 8 bytes; for dense rows as in src/models/core/work-sizes.ts
 */
export function logistic_gram(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, spacing: f64, h: usize, map: usize, k: i32,
  G: usize, work: usize,
): void {
  if (isDense(storage, count, directory, d, k)) {
    gramDense(storage, count, spacing, directory, d, scale, h, map, k, G, work);
    return;
  }
  const slots = work + (<usize>(2 * (d + 16)) << 2);
  const picked = slots + (<usize>(d + 2) << 2);
  const interceptSlot = load<i32>(map + (<usize>d << 2));
  let left = 0.5 * spacing;
  for (let i = 0; i < count; i++) {
    let weight = load<f64>(h + (<usize>i << 3));
    if (weight < spacing) {
      left += weight;
      if (left < spacing) continue;
      left -= spacing;
      weight = spacing;
    }
    const entry = directory + (<usize>i << 4);
    const n = openRow(storage, entry, d, scale, work);
    const columns = rowColumns(storage, entry, work), values = rowValues(storage, entry, d, work);
    let m: usize = 0;
    for (let j: usize = 0; j < <usize>n << 2; j += 4) {
      const slot = load<i32>(map + (<usize>load<u32>(columns + j) << 2));
      store<i32>(slots + m, slot);
      store<f32>(picked + m, load<f32>(values + j));
      m += <usize>select<i32>(4, 0, slot >= 0);
    }
    if (interceptSlot >= 0) {
      store<i32>(slots + m, interceptSlot);
      store<f32>(picked + m, 1);
      m += 4;
    }
    if (m == <usize>k << 2) addFullRow(m, <f32>weight, picked, G);
    else addPicked(m, <f32>weight, picked, slots, G);
  }
}

/** Adds a row that has a value in every slot, so G is updated sequentially. */
// @ts-ignore: decorator
@inline
function addFullRow(bytes: usize, weight: f32, x: usize, G: usize): void {
  for (let a: usize = 0; a < bytes; a += 4) {
    const s = weight * load<f32>(x + a);
    const sv = f32x4.splat(s);
    let b: usize = 0;
    for (; b + 12 <= a; b += 16) v128.store(G + b, madd(sv, v128.load(x + b), v128.load(G + b)));
    for (; b <= a; b += 4) store<f32>(G + b, load<f32>(G + b) + s * load<f32>(x + b));
    G += a + 4;
  }
}

// @ts-ignore: decorator
@inline
function addPicked(bytes: usize, weight: f32, x: usize, slots: usize, G: usize): void {
  for (let a: usize = 0; a < bytes; a += 4) {
    const slot = <usize>load<u32>(slots + a);
    const row = G + ((slot * (slot + 1)) << 1);
    const s = weight * load<f32>(x + a);
    for (let b: usize = 0; b <= a; b += 4) {
      const cell = row + (<usize>load<u32>(slots + b) << 2);
      store<f32>(cell, load<f32>(cell) + s * load<f32>(x + b));
    }
  }
}

/**
 * Sums `parts` triangles, `bytes` bytes apart, in order into the first one. Then expands it to the full k × k matrix in
 * `out`, with rows zero-padded to `stride` values.
 */
export function gram_square(k: i32, parts: i32, bytes: usize, x: usize, stride: i32, out: usize): void {
  const cells = (<usize>k * <usize>(k + 1)) << 1;
  for (let p = 1; p < parts; p++) {
    const part = x + <usize>p * bytes;
    let at: usize = 0;
    for (; at + 16 <= cells; at += 16) {
      v128.store(x + at, f32x4.add(v128.load(x + at), v128.load(part + at)));
    }
    for (; at < cells; at += 4) store<f32>(x + at, load<f32>(x + at) + load<f32>(part + at));
  }
  const rowBytes = <usize>stride << 2;
  // Mirrors 16 rows at a time: transposed, their cells are adjacent and share cache lines.
  for (let top: usize = 0; top < <usize>k; top += 16) {
    const last = min<usize>(top + 16, <usize>k);
    for (let a = top; a < last; a++) {
      memory.copy(out + a * rowBytes, x + ((a * (a + 1)) << 1), (a + 1) << 2);
      for (let b = <usize>k; b < <usize>stride; b++) store<f32>(out + a * rowBytes + (b << 2), 0);
    }
    for (let b: usize = 0; b < last; b++) {
      for (let a = max<usize>(top, b + 1); a < last; a++) {
        store<f32>(out + b * rowBytes + (a << 2), load<f32>(out + a * rowBytes + (b << 2)));
      }
    }
  }
}

/** Converts n f32 values to f64. x may lie in the second half of `out`. */
export function f32_widen(n: i32, x: usize, out: usize): void {
  let i: usize = 0;
  for (; i + 8 <= <usize>n << 2; i += 8) v128.store(out + (i << 1), f64x2.promote_low_f32x4(v128.load64_zero(x + i)));
  if (n & 1) store<f64>(out + (i << 1), <f64>load<f32>(x + i));
}
