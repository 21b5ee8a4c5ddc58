// The small linear system for a row of mf, and the loops over its ratings that fill the system (mf-rows.ts). A system
// of b lanes has b rows of `stride` bytes: b f32, then the right-hand side. Only the upper triangle of H is computed,
// from rows that are already packed, so gemm.ts would take twice as long.
import { ADJACENT, multiplyRows } from '../linalg/tile';
import { hsum, madd, sums4 } from '../simd';

/** Rows that `prefetchRows` takes at once; a power of two. */
// @ts-ignore: decorator
@inline
export const PREFETCH_ROWS: usize = 64;

/**
 * For a loop over the byte offsets j < end of `ids`: reads the cache lines of the next rows, every PREFETCH_ROWS steps.
 * Their misses overlap in this short loop, but not in one that computes. WebAssembly has no prefetch instruction, so the
 * words are written to `sink`.
 */
// @ts-ignore: decorator
@inline
export function prefetchRows(j: usize, end: usize, ids: usize, rows: usize, rowBytes: usize, sink: usize): void {
  if (j & (4 * PREFETCH_ROWS - 1)) return;
  let words = 0;
  const second = min<usize>(64, rowBytes - 4), third = min<usize>(128, rowBytes - 4);
  for (const last = min(end, j + 4 * PREFETCH_ROWS); j < last; j += 4) {
    const row = rows + <usize>load<u32>(ids + j) * rowBytes;
    words |= load<i32>(row) | load<i32>(row + second) | load<i32>(row + third);
  }
  store<i32>(sink, words);
}

/**
 * Copies the first `bytes` bytes of the rows ids[j], multiplied by √w_j, to `out`, for m ratings. A row of `rows` has
 * rowBytes bytes.
 */
export function gather(
  m: i32, bytes: usize, rowBytes: usize, ids: usize, weights: usize, rows: usize, out: usize,
): void {
  for (let j: usize = 0; j < <usize>m << 2; j += 4) {
    const row = rows + <usize>load<u32>(ids + j) * rowBytes;
    if (weights) {
      const w = v128.load32_splat(weights + j);
      for (let k: usize = 0; k < bytes; k += 16) v128.store(out + k, f32x4.mul(w, v128.load(row + k)));
    } else {
      for (let k: usize = 0; k < bytes; k += 16) v128.store(out + k, v128.load(row + k));
    }
    out += bytes;
  }
}

/**
 * Like gather, for whole rows of `blocks` blocks: out[B][j] ← block B of rows[ids[j]] · √w_j. It also updates the
 * residuals: y_j ← y_j − p · the gathered blocks of row j.
 */
export function gatherBlocks(
  m: i32, bytes: usize, blocks: i32, ids: usize, weights: usize, rows: usize, p: usize, y: usize, out: usize,
): void {
  if (weights) gatherQuads(true, m, bytes, blocks, ids, weights, rows, p, y, out);
  else gatherQuads(false, m, bytes, blocks, ids, weights, rows, p, y, out);
}

// @ts-ignore: decorator
@inline
function copyScaled(isWeighted: bool, weight: v128, from: usize, to: usize): v128 {
  const x = isWeighted ? f32x4.mul(weight, v128.load(from)) : v128.load(from);
  v128.store(to, x);
  return x;
}

/** gatherBlocks, four ratings at a time. The last rating fills an incomplete group. */
// @ts-ignore: decorator
@inline
function gatherQuads(
  isWeighted: bool, m: i32, bytes: usize, blocks: i32, ids: usize, weights: usize, rows: usize, p: usize, y: usize, out: usize,
): void {
  const lanes = bytes * <usize>blocks, gap = <usize>(m - 1) * bytes, end = <usize>m << 2, zero = f32x4.splat(0);
  for (let j: usize = 0; j < end; j += 16, out += bytes << 2) {
    prefetchRows(j, end, ids, rows, lanes, out);
    const j1 = min(j + 4, end - 4), j2 = min(j + 8, end - 4), j3 = min(j + 12, end - 4);
    const x0 = rows + <usize>load<u32>(ids + j) * lanes, x1 = rows + <usize>load<u32>(ids + j1) * lanes;
    const x2 = rows + <usize>load<u32>(ids + j2) * lanes, x3 = rows + <usize>load<u32>(ids + j3) * lanes;
    const w0 = isWeighted ? v128.load32_splat(weights + j) : zero, w1 = isWeighted ? v128.load32_splat(weights + j1) : zero;
    const w2 = isWeighted ? v128.load32_splat(weights + j2) : zero, w3 = isWeighted ? v128.load32_splat(weights + j3) : zero;
    const to1 = ((j1 - j) >>> 2) * bytes, to2 = ((j2 - j) >>> 2) * bytes, to3 = ((j3 - j) >>> 2) * bytes;
    let a0 = zero, a1 = zero, a2 = zero, a3 = zero;
    for (let k: usize = 0, to = out; k < lanes; to += gap) {
      for (const blockEnd = k + bytes; k < blockEnd; k += 16, to += 16) {
        const v = v128.load(p + k);
        a0 = madd(v, copyScaled(isWeighted, w0, x0 + k, to), a0);
        a1 = madd(v, copyScaled(isWeighted, w1, x1 + k, to + to1), a1);
        a2 = madd(v, copyScaled(isWeighted, w2, x2 + k, to + to2), a2);
        a3 = madd(v, copyScaled(isWeighted, w3, x3 + k, to + to3), a3);
      }
    }
    const residuals = f32x4.sub(v128.load(y + j), sums4(a0, a1, a2, a3));
    // Stored in reverse, so that a repeated rating ends with its own lane.
    v128.store_lane<f32>(y + j3, residuals, 3);
    v128.store_lane<f32>(y + j2, residuals, 2);
    v128.store_lane<f32>(y + j1, residuals, 1);
    v128.store_lane<f32>(y + j, residuals, 0);
  }
}

// @ts-ignore: decorator
@inline
/** d·x for rows of `bytes` bytes. */
function dot(bytes: usize, d: usize, x: usize): f32 {
  let a = f32x4.mul(v128.load(d), v128.load(x));
  for (let k: usize = 16; k < bytes; k += 16) a = madd(v128.load(d + k), v128.load(x + k), a);
  return hsum(a);
}

// @ts-ignore: decorator
@inline
/** d·x for four rows x. */
export function dots4(bytes: usize, d: usize, x0: usize, x1: usize, x2: usize, x3: usize): v128 {
  let v = v128.load(d);
  let a0 = f32x4.mul(v, v128.load(x0)), a1 = f32x4.mul(v, v128.load(x1));
  let a2 = f32x4.mul(v, v128.load(x2)), a3 = f32x4.mul(v, v128.load(x3));
  for (let k: usize = 16; k < bytes; k += 16) {
    v = v128.load(d + k);
    a0 = madd(v, v128.load(x0 + k), a0);
    a1 = madd(v, v128.load(x1 + k), a1);
    a2 = madd(v, v128.load(x2 + k), a2);
    a3 = madd(v, v128.load(x3 + k), a3);
  }
  return sums4(a0, a1, a2, a3);
}

/** y_j ← y_j − d·x_j for m rows. */
export function subtractDots(m: i32, bytes: usize, x: usize, d: usize, y: usize): void {
  let j = 0;
  const x4 = bytes << 2;
  for (; j + 4 <= m; j += 4) {
    const x1 = x + bytes, x2 = x1 + bytes, x3 = x2 + bytes;
    v128.store(y, f32x4.sub(v128.load(y), dots4(bytes, d, x, x1, x2, x3)));
    x += x4;
    y += 16;
  }
  for (; j < m; j++) {
    store<f32>(y, load<f32>(y) - dot(bytes, d, x));
    x += bytes;
    y += 4;
  }
}

/** y_j ← y_j − d·rows[ids[j]] for m ratings; rows of `bytes` bytes. */
export function subtractRows(m: i32, bytes: usize, ids: usize, rows: usize, d: usize, y: usize): void {
  let j: usize = 0;
  const end = <usize>m << 2;
  for (; j + 16 <= end; j += 16) {
    const x0 = rows + <usize>load<u32>(ids + j) * bytes, x1 = rows + <usize>load<u32>(ids + j, 4) * bytes;
    const x2 = rows + <usize>load<u32>(ids + j, 8) * bytes, x3 = rows + <usize>load<u32>(ids + j, 12) * bytes;
    v128.store(y + j, f32x4.sub(v128.load(y + j), dots4(bytes, d, x0, x1, x2, x3)));
  }
  for (; j < end; j += 4) {
    const x = rows + <usize>load<u32>(ids + j) * bytes;
    store<f32>(y + j, load<f32>(y + j) - dot(bytes, d, x));
  }
}

/** g += Σ y_j x_j over the rows from x to `end`, four vectors at a time. The last one stands in for missing ones. */
function addGradient(x: usize, end: usize, bytes: usize, y: usize, g: usize): void {
  for (let k: usize = 0; k < bytes; k += 64) {
    const k1 = min(k + 16, bytes - 16), k2 = min(k + 32, bytes - 16), k3 = min(k + 48, bytes - 16);
    let a = v128.load(g + k), b = v128.load(g + k1), c = v128.load(g + k2), d = v128.load(g + k3);
    for (let row = x, at = y; row < end; row += bytes, at += 4) {
      const by = v128.load32_splat(at);
      a = madd(by, v128.load(row + k), a);
      b = madd(by, v128.load(row + k1), b);
      c = madd(by, v128.load(row + k2), c);
      d = madd(by, v128.load(row + k3), d);
    }
    v128.store(g + k, a);
    v128.store(g + k1, b);
    v128.store(g + k2, c);
    v128.store(g + k3, d);
  }
}

/** H += Σ x xᵀ over m rows, for the tiles on and to the right of the diagonal; and g += Σ y_j x_j, unless g is 0. */
export function addMoments(m: i32, bytes: usize, x: usize, H: usize, stride: usize, y: usize, g: usize): void {
  const size = <usize>m * bytes;
  if (g) addGradient(x, x + size, bytes, y, g);
  for (let rest = bytes; rest > 0; rest -= 16, x += 16, H += (stride << 2) + 16) {
    multiplyRows<f32, f32>(ADJACENT, 1, 4, rest, 0, 0, 0, 0, x, bytes, x + size, x, bytes, 32, stride, H);
  }
}

/** −1 / pivot in all lanes; 0 unless the pivot exceeds the number at `limit`. */
// @ts-ignore: decorator
@inline
function invertPivot(pivot: v128, limit: usize, minusOne: v128): v128 {
  return v128.and(f32x4.div(minusOne, pivot), f32x4.gt(pivot, v128.load32_splat(limit)));
}

// @ts-ignore: decorator
@inline
function splatLane(v: v128, lane: i32): v128 {
  if (lane == 0) return v128.shuffle<f32>(v, v, 0, 0, 0, 0);
  if (lane == 1) return v128.shuffle<f32>(v, v, 1, 1, 1, 1);
  return lane == 2 ? v128.shuffle<f32>(v, v, 2, 2, 2, 2) : v128.shuffle<f32>(v, v, 3, 3, 3, 3);
}

/**
 * Gaussian elimination with four pivots. r0: the first pivot's address; `width`: bytes from there to the right-hand
 * side. Replaces the four limits at `diagonal` by the results of `invertPivot`.
 */
// @ts-ignore: decorator
@inline
function eliminatePanel(r0: usize, width: usize, stride: usize, diagonal: usize): void {
  const r1 = r0 + stride, r2 = r1 + stride, r3 = r2 + stride, minusOne = f32x4.splat(-1);
  const u0 = v128.load(r0), n0 = invertPivot(splatLane(u0, 0), diagonal, minusOne);
  const l10 = f32x4.mul(splatLane(u0, 1), n0), l20 = f32x4.mul(splatLane(u0, 2), n0), l30 = f32x4.mul(splatLane(u0, 3), n0);
  const u1 = madd(l10, u0, v128.load(r1)), n1 = invertPivot(splatLane(u1, 1), diagonal + 4, minusOne);
  const l21 = f32x4.mul(splatLane(u1, 2), n1), l31 = f32x4.mul(splatLane(u1, 3), n1);
  const u2 = madd(l21, u1, madd(l20, u0, v128.load(r2))), n2 = invertPivot(splatLane(u2, 2), diagonal + 8, minusOne);
  const l32 = f32x4.mul(splatLane(u2, 3), n2);
  for (let j: usize = 0; j <= width; j += 16) {
    const v0 = v128.load(r0 + j), v1 = madd(l10, v0, v128.load(r1 + j));
    const v2 = madd(l21, v1, madd(l20, v0, v128.load(r2 + j)));
    v128.store(r1 + j, v1);
    v128.store(r2 + j, v2);
    v128.store(r3 + j, madd(l32, v2, madd(l31, v1, madd(l30, v0, v128.load(r3 + j)))));
  }
  const n3 = invertPivot(v128.load32_splat(r3, 12), diagonal + 12, minusOne);
  v128.store_lane<f32>(diagonal, n0, 0);
  v128.store_lane<f32>(diagonal + 4, n1, 0);
  v128.store_lane<f32>(diagonal + 8, n2, 0);
  v128.store_lane<f32>(diagonal + 12, n3, 0);
  for (let i: usize = 16, row = r3 + stride; i < width; i += 8, row += stride << 1) {
    const a0 = f32x4.mul(v128.load32_splat(r0 + i), n0), b0 = f32x4.mul(v128.load32_splat(r0 + i, 4), n0);
    const a1 = f32x4.mul(v128.load32_splat(r1 + i), n1), b1 = f32x4.mul(v128.load32_splat(r1 + i, 4), n1);
    const a2 = f32x4.mul(v128.load32_splat(r2 + i), n2), b2 = f32x4.mul(v128.load32_splat(r2 + i, 4), n2);
    const a3 = f32x4.mul(v128.load32_splat(r3 + i), n3), b3 = f32x4.mul(v128.load32_splat(r3 + i, 4), n3);
    for (let j = i & ~15; j <= width; j += 16) {
      const v0 = v128.load(r0 + j), v1 = v128.load(r1 + j), v2 = v128.load(r2 + j), v3 = v128.load(r3 + j);
      const a = row + j, b = a + stride;
      v128.store(a, madd(a3, v3, madd(a2, v2, madd(a1, v1, madd(a0, v0, v128.load(a))))));
      v128.store(b, madd(b3, v3, madd(b2, v2, madd(b1, v1, madd(b0, v0, v128.load(b))))));
    }
  }
}

/**
 * d ← H⁻¹ g for b lanes, by blocked Gaussian elimination. g is column b of H. Overwrites H's upper triangle. A lane whose
 * pivot is within rounding error of 0 gets d = 0.
 */
export function solveByElimination(b: i32, H: usize, stride: usize, d: usize, diagonal: usize): void {
  const bytes = <usize>b << 2, panelStep = (stride << 2) + 16;
  // Without a penalty, unused factors decay toward 0. The absolute limit keeps their inverses finite.
  for (let k: usize = 0, at = H; k < bytes; k += 4, at += stride + 4) store<f32>(diagonal + k, <f32>2e-6 * load<f32>(at) + <f32>1e-30);
  for (let k: usize = 0, at = H; k < bytes; k += 16, at += panelStep) eliminatePanel(at, bytes - k, stride, diagonal + k);
  for (let k = bytes; k > 0; ) {
    k -= 4;
    const row = H + (k >>> 2) * stride;
    let value = load<f32>(row + bytes);
    for (let j = k + 4; j < bytes; j += 4) value -= load<f32>(row + j) * load<f32>(d + j);
    store<f32>(d + k, load<f32>(diagonal + k) == 0 ? 0 : value / load<f32>(row + k));
  }
}

/**
 * Minimizes ½ dᵀHd − g·d subject to p + d ≥ 0, by 8 sweeps of coordinate descent. Lane `free` is unconstrained. g is
 * overwritten.
 */
export function solveNonNegative(b: i32, H: usize, stride: usize, p: usize, d: usize, free: i32): void {
  const bytes = <usize>b << 2;
  for (let i: usize = 0; i < bytes; i += 4) {
    store<f32>(d + i, 0);
    for (let j: usize = 0; j < i; j += 4) {
      store<f32>(H + (i >>> 2) * stride + j, load<f32>(H + (j >>> 2) * stride + i));
    }
  }
  for (let sweep = 0; sweep < 8; sweep++) {
    for (let i: usize = 0; i < bytes; i += 4) {
      const row = H + (i >>> 2) * stride;
      const curvature = load<f32>(row + i);
      if (!(curvature > 0)) continue;
      let step = load<f32>(row + bytes) / curvature;
      const value = load<f32>(p + i) + load<f32>(d + i);
      if (<i32>(i >>> 2) != free) step = max<f32>(step, -value);
      if (step == 0) continue;
      store<f32>(d + i, load<f32>(d + i) + step);
      for (let j: usize = 0; j < bytes; j += 4) {
        const g = H + (j >>> 2) * stride + bytes;
        store<f32>(g, load<f32>(g) - step * load<f32>(row + j));
      }
    }
  }
}
