// Multinomial logistic regression by dual coordinate ascent, row by row.
//
//   primal  (1/n) Σ −ln p_{y_i}(x_i) + λ/2 ‖W‖²        W = (1/λn) Σ_i (x_i − x̄)(e_{y_i} − α_i)ᵀ
//   dual    (1/n) Σ H(α_i) − λ/2 ‖W(α)‖²               α_i a distribution over the classes, Σ α_i = Σ e_{y_i}
//
// The subproblem of a row, with all other rows fixed, is α ← argmax H(α) + α·z − (q/2) ‖α − α_old‖² with
// q = σ(‖x_i − x̄‖² + B²)/λn. Its solution is α = softmax(u) with u = z − q (α − α_old), found by two damped Newton
// steps. The Jacobian I + q (diag p − ppᵀ) is diagonal plus rank one, so the Sherman-Morrison formula inverts it
// (Shalev-Shwartz & Zhang 2013; for several classes 2016; σ = number of partitions, Ma et al. 2015).
//
// Columns are centred without changing the data: z = Wᵀx − c (m_i − M) − s with m_i = x_i·x̄, M = ‖x̄‖², c = Σ steps,
// s = Σ m_i steps. The intercept is a feature with the value B. Its L2 penalty is centred on a point that tracks the
// intercept (method of multipliers), so at convergence the intercept is not penalized.
//
// The state of one partition's pass is three rows of Kp × f32: bias · c · s. Padding lanes (Kp > K) have α = 0, and a
// finite score that no maximum and no sum includes.
import { openRow, rowColumns, rowValues } from '../data';
import { exp4, log4, log64 } from '../math';
import { hsum, madd } from '../simd';
import { addGradient, computeScores } from './row-products';

/** The maximum of a row's K values, ignoring the padding. */
// @ts-ignore: decorator
@inline
function maxLane(bytes: usize, mask: v128, at: usize): f32 {
  const last = bytes - 16;
  let top = v128.bitselect(v128.load(at + last), f32x4.splat(-f32.MAX_VALUE), mask);
  for (let i: usize = 0; i < last; i += 16) top = f32x4.pmax(top, v128.load(at + i));
  const pair = f32x4.pmax(top, v128.shuffle<f32>(top, top, 2, 3, 0, 1));
  return max(f32x4.extract_lane(pair, 0), f32x4.extract_lane(pair, 1));
}

/** A mask for the last vector of a row: −1 in the lanes that are classes, 0 in the padding. */
// @ts-ignore: decorator
@inline
function lastMask(K: i32): v128 {
  const used = ((K - 1) & 3) + 1;
  return i32x4.lt_s(i32x4(0, 1, 2, 3), i32x4.splat(used));
}

/** p ← softmax(u), with 0 in the padding. Returns ln Σ e^u. */
// @ts-ignore: decorator
@inline
function computeSoftmax(bytes: usize, mask: v128, u: usize, p: usize): f32 {
  const top = maxLane(bytes, mask, u);
  const shift = f32x4.splat(top);
  let sums = f32x4.splat(0);
  for (let i: usize = 0; i < bytes; i += 16) {
    let e = exp4(f32x4.sub(v128.load(u + i), shift));
    if (i + 16 >= bytes) e = v128.and(e, mask);
    v128.store(p + i, e);
    sums = f32x4.add(sums, e);
  }
  const sum = hsum(sums);
  const inverse = f32x4.splat(<f32>1 / sum);
  for (let i: usize = 0; i < bytes; i += 16) {
    v128.store(p + i, f32x4.mul(v128.load(p + i), inverse));
  }
  return top + <f32>log64(<f64>sum);
}

/** One damped Newton step for u − z + q (softmax(u) − a) = 0. Keeps p = softmax(u). Returns ln Σ e^u. */
// @ts-ignore: decorator
@inline
function newtonStep(
  bytes: usize, mask: v128, q: f32, z: usize, a: usize, u: usize, p: usize, h: usize,
): f32 {
  const qs = f32x4.splat(q), one = f32x4.splat(1);
  let s1 = f32x4.splat(0), s2 = s1;
  for (let i: usize = 0; i < bytes; i += 16) {
    const pi = v128.load(p + i);
    const D = f32x4.div(one, madd(qs, pi, one));
    const residual = madd(qs, f32x4.sub(pi, v128.load(a + i)),
      f32x4.sub(v128.load(u + i), v128.load(z + i)));
    const hi = f32x4.neg(f32x4.mul(residual, D));
    v128.store(h + i, hi);
    s1 = madd(pi, hi, s1);
    s2 = madd(pi, D, s2);
  }
  // The Sherman-Morrison denominator is 1 − q Σ p²D, which loses all digits by cancellation if q is large. It is
  // computed as Σ pD instead, which is equal because Σ p = 1.
  const rank1 = f32x4.splat((q * hsum(s1)) / hsum(s2));
  let low = f32x4.splat(1e30), high = f32x4.splat(-1e30);
  const tiny = f32x4.splat(1e-6);
  for (let i: usize = 0; i < bytes; i += 16) {
    const pi = v128.load(p + i);
    const D = f32x4.div(one, madd(qs, pi, one));
    const step = madd(rank1, f32x4.mul(pi, D), v128.load(h + i));
    v128.store(h + i, step);
    const live = f32x4.gt(pi, tiny);
    low = f32x4.pmin(low, v128.bitselect(step, low, live));
    high = f32x4.pmax(high, v128.bitselect(step, high, live));
  }
  const lowPair = f32x4.pmin(low, v128.shuffle<f32>(low, low, 2, 3, 0, 1));
  const highPair = f32x4.pmax(high, v128.shuffle<f32>(high, high, 2, 3, 0, 1));
  const range = max(f32x4.extract_lane(highPair, 0), f32x4.extract_lane(highPair, 1)) -
    min(f32x4.extract_lane(lowPair, 0), f32x4.extract_lane(lowPair, 1));
  const damp = f32x4.splat(range > 3 ? 3 / range : 1);
  for (let i: usize = 0; i < bytes; i += 16) {
    v128.store(u + i, madd(damp, v128.load(h + i), v128.load(u + i)));
  }
  return computeSoftmax(bytes, mask, u, p);
}

// @ts-ignore: decorator
@inline
function dot(bytes: usize, x: usize, y: usize): f32 {
  let sum = f32x4.splat(0);
  for (let i: usize = 0; i < bytes; i += 16) sum = madd(v128.load(x + i), v128.load(y + i), sum);
  return hsum(sum);
}

/** Σ p ln p, with 0 ln 0 = 0. */
// @ts-ignore: decorator
@inline
function negativeEntropy(bytes: usize, p: usize): f32 {
  let sum = f32x4.splat(0);
  const epsilon = f32x4.splat(1e-30);
  for (let i: usize = 0; i < bytes; i += 16) {
    const v = v128.load(p + i);
    sum = madd(v, log4(f32x4.pmax(v, epsilon)), sum);
  }
  return hsum(sum);
}

/**
 * Runs steps j = first … last − 1 of a pass, visiting row i = (a·j + c) mod n. a and n are coprime, so each (a, c)
 * permutes the rows without an array. Adds two f64 to `sums`, both measured before each row's step: the duality gap
 * Σ KL(α_i ‖ softmax z_i), and the loss Σ −ln p_y.
 *
 *   w             this partition's own weights, d × rowBytes
 *   state         bias, c, s (3 rows)
 *   alpha         n rows                             negEntropy    Σ α ln α of each row, f32
 *   dots, norms   m_i and ‖x_i − x̄‖², f32            il            1/(λn)
 *   boost         B²                                 sigma         number of partitions
 *   intercept     0: no bias and no centring (dots are 0)
 *   costs         f64 weights of the rows, which scale their terms of W, gap and loss; 0: all are 1
 *   work          4 rows + 2 (d + 16) · 4 bytes
 */
export function mlr_dual_pass(
  storage: i32, first: i32, last: i32, n: i32, a: i32, c: i32, directory: usize, d: i32, scale: f32,
  K: i32, rowBytes: i32, intercept: i32, w: usize, state: usize, alpha: usize, negEntropy: usize,
  dots: usize, norms: usize, M: f32, il: f32, boost: f32, sigma: f32, sums: usize, work: usize, costs: usize,
): void {
  const bytes = <usize>rowBytes;
  const mask = lastMask(K);
  const z = work, u = z + bytes, p = u + bytes, h = p + bytes, pairs = h + bytes;
  const centre = state + bytes, shift = centre + bytes;
  let gap: f64 = 0, loss: f64 = 0;
  for (let j = first; j < last; j++) {
    const i = <usize>((<u64>a * <u64>j + <u64>c) % <u64>n);
    const entry = directory + (i << 4);
    const cost: f64 = costs ? load<f64>(costs + (i << 3)) : 1;
    const count = openRow(storage, entry, d, scale, pairs);
    const columns = rowColumns(storage, entry, pairs), values = rowValues(storage, entry, d, pairs);
    const m = load<f32>(dots + (i << 2));
    const ai = alpha + i * bytes;
    computeScores<f32>(count, columns, values, w, bytes, intercept ? state : 0, z);
    if (intercept) {
      const off = f32x4.splat(M - m);
      for (let at: usize = 0; at < bytes; at += 16) {
        const moved = madd(off, v128.load(centre + at), v128.load(z + at));
        v128.store(z + at, f32x4.sub(moved, v128.load(shift + at)));
      }
    }
    for (let at = <usize>K << 2; at < bytes; at += 4) store<f32>(z + at, -100);
    const lse = computeSoftmax(bytes, mask, z, p);
    const oldEntropy = load<f32>(negEntropy + (i << 2));
    gap += cost * <f64>(oldEntropy - dot(bytes, ai, z) + lse);
    loss += cost * <f64>(lse - load<f32>(z + (<usize>load<i32>(entry, 12) << 2)));

    const q = (load<f32>(norms + (i << 2)) + boost) * il * sigma * <f32>cost;
    if (q > 1) {
      const half = f32x4.splat(0.5), epsilon = f32x4.splat(1e-12);
      for (let at: usize = 0; at < bytes; at += 16) {
        const mid = madd(half, f32x4.add(v128.load(p + at), v128.load(ai + at)), epsilon);
        v128.store(p + at, at + 16 < bytes ? mid : v128.and(mid, mask));
        v128.store(u + at, log4(mid));
      }
    } else {
      for (let at: usize = 0; at < bytes; at += 16) v128.store(u + at, v128.load(z + at));
    }
    newtonStep(bytes, mask, q, z, ai, u, p, h);
    const logSum = newtonStep(bytes, mask, q, z, ai, u, p, h);
    let entropy = dot(bytes, p, u) - logSum;

    // Backtracking: halves the step until the subproblem's objective is no lower than at the old point.
    for (let attempt = 0; attempt < 30; attempt++) {
      let gain = f32x4.splat(0);
      const halfQ = f32x4.splat(<f32>0.5 * q);
      for (let at: usize = 0; at < bytes; at += 16) {
        const step = f32x4.sub(v128.load(p + at), v128.load(ai + at));
        gain = madd(step, f32x4.sub(v128.load(z + at), f32x4.mul(halfQ, step)), gain);
      }
      if (hsum(gain) - entropy + oldEntropy >= <f32>-1e-6) break;
      for (let at: usize = 0; at < bytes; at += 16) {
        const mid = f32x4.add(v128.load(p + at), v128.load(ai + at));
        v128.store(p + at, f32x4.mul(f32x4.splat(0.5), mid));
      }
      entropy = negativeEntropy(bytes, p);
    }
    store<f32>(negEntropy + (i << 2), entropy);
    const rate = f32x4.splat(-il * sigma * <f32>cost);
    const boosted = f32x4.splat(boost), ms = f32x4.splat(m);
    for (let at: usize = 0; at < bytes; at += 16) {
      const pi = v128.load(p + at);
      const hi = f32x4.mul(rate, f32x4.sub(pi, v128.load(ai + at)));
      v128.store(ai + at, pi);
      v128.store(h + at, hi);
      if (intercept) {
        v128.store(state + at, madd(boosted, hi, v128.load(state + at)));
        v128.store(centre + at, f32x4.add(hi, v128.load(centre + at)));
        v128.store(shift + at, madd(ms, hi, v128.load(shift + at)));
      }
    }
    addGradient<f32>(count, columns, values, h, w, bytes);
  }
  store<f64>(sums, load<f64>(sums) + gap);
  store<f64>(sums, load<f64>(sums, 8) + loss, 8);
}

/** delta ← (delta − w) / sigma. This turns the local copy of the weights after a pass into the step from w. */
export function mlr_dual_delta(n: i32, sigma: f32, w: usize, delta: usize): void {
  const inverse = f32x4.splat(<f32>1 / sigma);
  for (let i: usize = 0; i < <usize>n << 2; i += 16) {
    const step = f32x4.sub(v128.load(delta + i), v128.load(w + i));
    v128.store(delta + i, f32x4.mul(inverse, step));
  }
}

/** out (f64) ← after (f32) − f32(before), for an even n. `after` may lie in the second half of `out`. */
export function mlr_dual_moved(n: i32, before: usize, after: usize, out: usize): void {
  for (let i: usize = 0; i < <usize>n << 3; i += 16) {
    const initial = f32x4.demote_f64x2_zero(v128.load(before + i));
    const step = f32x4.sub(v128.load64_zero(after + (i >> 1)), initial);
    v128.store(out + i, f64x2.promote_low_f32x4(step));
  }
}

/** Adds scale·x of `count` rows to sums[column], f64. */
export function rows_sum_columns(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, sums: usize, work: usize,
): void {
  for (let i = 0; i < count; i++) {
    const n = openRow(storage, directory, d, scale, work);
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    directory += 16;
    for (let j: usize = 0; j < <usize>n << 2; j += 4) {
      const cell = sums + (<usize>load<u32>(columns + j) << 3);
      store<f64>(cell, load<f64>(cell) + <f64>load<f32>(values + j));
    }
  }
}

/**
 * Prepares `count` rows: dots ← x·mean, norms ← ‖x − mean‖², alpha ← e_y, negEntropy ← 0. mean: d × f32, or 0 for no
 * centring. Returns Σ norms.
 */
export function mlr_dual_start(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, rowBytes: i32,
  mean: usize, M: f64, dots: usize, norms: usize, alpha: usize, negEntropy: usize, work: usize,
): f64 {
  let total: f64 = 0;
  for (let i = 0; i < count; i++) {
    const y = load<i32>(directory, 12);
    const n = openRow(storage, directory, d, scale, work);
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    directory += 16;
    let m: f64 = 0, squares: f64 = 0;
    for (let j: usize = 0; j < <usize>n << 2; j += 4) {
      const x = <f64>load<f32>(values + j);
      if (mean) m += x * <f64>load<f32>(mean + (<usize>load<u32>(columns + j) << 2));
      squares += x * x;
    }
    const norm = max<f64>(0, squares - 2 * m + M);
    total += norm;
    store<f32>(dots + (<usize>i << 2), <f32>m);
    store<f32>(norms + (<usize>i << 2), <f32>norm);
    store<f32>(negEntropy + (<usize>i << 2), 0);
    memory.fill(alpha, 0, rowBytes);
    store<f32>(alpha + (<usize>y << 2), 1);
    alpha += rowBytes;
  }
  return total;
}
