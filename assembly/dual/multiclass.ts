// Dual coordinate ascent for losses of K scores z = Wᵀx + b. A row's duals α are a distribution over the classes, with
// β = c (e_y − α) and W = (1/l2) Σ x βᵀ.
//
//   loss             φ(z)                              its term of the dual
//   SOFTMAX          c (ln Σ e^z − z_y)                c H(α)                 Shalev-Shwartz and Zhang 2016
//   Crammer–Singer   c max_k (z_k + [k ≠ y] − z_y)     c (1 − α_y)            Crammer and Singer 2001
//
// Rows of W and α have `width` f32, a multiple of 4. α_y is stored as 0 and follows from the others, which keeps the
// digits of a small 1 − α_y. Crammer–Singer shrinks single classes of a row: their α is 0, and stored as INACTIVE.
import { openRow, pairArrayBytes, rowColumns, rowValues } from '../data';
import { exp4, exp64, log4, log64 } from '../math';
import { addGradient, computeScores } from '../models/row-products';
import { scores64 } from '../models/softmax';
import { hsum, madd } from '../simd';
import { addPairs, addTo, dotPairs, dotValues, SHRUNK, SOFTMAX } from './batch';

const INACTIVE: f32 = -1;
/** Logarithm of the smallest probability. Products of smaller ones would be subnormal, which is slow. */
const MIN_LOG: f32 = -32;

// @ts-ignore: decorator
@inline
function sumValues(bytes: usize, x: usize): f32 {
  let sum = f32x4.splat(0);
  for (let at: usize = 0; at < bytes; at += 16) sum = f32x4.add(sum, v128.load(x + at));
  return hsum(sum);
}

/** z ← z − max z, p ← softmax z. Adds c φ to sums[1]. Returns Σ (p − α)²/(p + α), which approximates KL(α ‖ p). */
function scoreSoftmax(K: i32, bytes: usize, y: usize, c: f32, alpha: usize, z: usize, p: usize, sums: usize): f32 {
  for (let at = <usize>K << 2; at < bytes; at += 4) store<f32>(z + at, -1e30);
  let top = v128.load(z), gap = f32x4.splat(0);
  for (let at: usize = 16; at < bytes; at += 16) top = f32x4.pmax(top, v128.load(z + at));
  top = f32x4.pmax(top, v128.shuffle<f32>(top, top, 2, 3, 0, 1));
  top = f32x4.pmax(top, v128.shuffle<f32>(top, top, 1, 0, 3, 2));
  for (let at: usize = 0; at < bytes; at += 16) {
    const score = f32x4.pmax(f32x4.sub(v128.load(z + at), top), f32x4.splat(-1e4));
    v128.store(z + at, score);
    v128.store(p + at, exp4(f32x4.pmax(score, f32x4.splat(MIN_LOG))));
  }
  const total = sumValues(bytes, p), inverse = f32x4.splat(1 / total);
  addTo<f64>(sums + 8, <f64>c * (log64(<f64>total) - <f64>load<f32>(z + y)));
  for (let at: usize = 0; at < bytes; at += 16) {
    const pk = f32x4.mul(v128.load(p + at), inverse), a = v128.load(alpha + at), error = f32x4.sub(pk, a);
    v128.store(p + at, pk);
    gap = madd(error, f32x4.div(error, f32x4.add(pk, a)), gap);
  }
  return hsum(gap);
}

/**
 * p ← argmax H(p) + p·z − q/2 ‖p − α‖², up to a factor near 1. Newton's method solves u + q (p − α) = z − μ and Σ p = 1 for
 * u = ln p. It starts from the solution of each class's linearized equation.
 */
function solveSoftmax(bytes: usize, curvature: f32, alpha: usize, z: usize, p: usize, u: usize): void {
  const q = f32x4.splat(curvature), one = f32x4.splat(1), zero = f32x4.splat(0);
  for (let at: usize = 0; at < bytes; at += 16) {
    const pk = v128.load(p + at), a = v128.load(alpha + at);
    const inertia = f32x4.mul(f32x4.splat(0.5 * curvature), f32x4.add(pk, a));
    const start = f32x4.div(madd(inertia, a, pk), f32x4.add(one, inertia));
    v128.store(p + at, start);
    v128.store(u + at, log4(start));
  }
  for (let iteration = 0; iteration < 20; iteration++) {
    let excess = zero, slope = zero, decrement = zero, variance = zero;
    for (let at: usize = 0; at < bytes; at += 16) {
      const pk = v128.load(p + at), weight = f32x4.div(pk, madd(q, pk, one));
      const residual = madd(q, f32x4.sub(v128.load(alpha + at), pk), f32x4.sub(v128.load(z + at), v128.load(u + at)));
      excess = f32x4.add(excess, madd(weight, residual, pk));
      slope = f32x4.add(slope, weight);
    }
    const mu = f32x4.splat((hsum(excess) - 1) / hsum(slope));
    for (let at: usize = 0; at < bytes; at += 16) {
      const pk = v128.load(p + at), uk = v128.load(u + at), hessian = madd(q, pk, one);
      const residual = madd(q, f32x4.sub(v128.load(alpha + at), pk), f32x4.sub(v128.load(z + at), uk));
      const free = f32x4.pmin(f32x4.div(f32x4.sub(residual, mu), hessian), f32x4.splat(2));
      const next = f32x4.pmax(f32x4.add(uk, free), f32x4.splat(MIN_LOG)), updated = exp4(next);
      v128.store(u + at, next);
      v128.store(p + at, updated);
      decrement = madd(f32x4.mul(hessian, f32x4.sub(next, uk)), f32x4.sub(updated, pk), decrement);
      variance = madd(pk, f32x4.abs(f32x4.sub(one, pk)), variance);
    }
    if (hsum(decrement) <= 0.1 * hsum(variance)) break;
  }
}

/** The most work memory that a kernel of dual ascent needs. */
@binding
function dualWorkBytes(d: i32, width: i32): usize {
  return <usize>(16 * width) + 3 * pairArrayBytes(d);
}

/** Like dual_scalar_ascend, but a replica's `w` is a copy of the weights, and `stepSizes` has s_j. work: `dualWorkBytes`. */
export function dual_softmax_ascend(
  storage: i32, count: i32, batch: usize, d: i32, scale: f32, K: i32, width: i32, limit: f64, inverse: f32, rate: f32,
  boost: f32, w: usize, stepSizes: usize, out: usize, sums: usize, work: usize,
): void {
  const bytes = <usize>width << 2, last = <usize>d * bytes, z = work, p = z + bytes, u = p + bytes, pairs = u + bytes;
  for (const end = batch + (<usize>count << 4); batch < end; batch += 16) {
    const entry = load<usize>(batch), alpha = load<usize>(batch, 4), c = load<f32>(batch, 12), y = load<usize>(entry, 12) << 2;
    store<f32>(alpha + y, max<f32>(0, 1 - sumValues(bytes, alpha)));
    const n = openRow(storage, entry, d, scale, pairs);
    const columns = rowColumns(storage, entry, pairs), values = rowValues(storage, entry, d, pairs);
    computeScores<f32>(n, columns, values, w, bytes, w + last, z);
    const gap = <f64>(c * scoreSoftmax(K, bytes, y, c, alpha, z, p, sums));
    addTo<f64>(sums, gap);
    // No dual is ever at a bound, but a row whose gap is far below the mean can wait.
    if (gap < limit) store<u8>(load<usize>(batch, 8), 8 * gap < limit ? 3 : 1);
    const scaled = scaleValues(n, columns, values, d, stepSizes, pairs);
    solveSoftmax(bytes, c * inverse * (dotValues(n, values, scaled) + boost), alpha, z, p, u);
    for (let at = <usize>K << 2; at < bytes; at += 4) store<f32>(p + at, 0);
    const normalizer = f32x4.splat(1 / sumValues(bytes, p));
    store<f32>(p + y, 0);
    store<f32>(alpha + y, 0);
    for (let at: usize = 0; at < bytes; at += 16) {
      const updated = f32x4.mul(v128.load(p + at), normalizer);
      v128.store(u + at, f32x4.mul(f32x4.splat(c * rate), f32x4.sub(v128.load(alpha + at), updated)));
      v128.store(alpha + at, updated);
    }
    store<f32>(u + y, -sumValues(bytes, u));
    for (let at: usize = 0; at < bytes; at += 16) {
      v128.store(out + last + at, madd(f32x4.splat(boost), v128.load(u + at), v128.load(out + last + at)));
    }
    addGradient<f32>(n, columns, scaled, u, out, bytes);
  }
}

/** Returns the address of the values s_j x_j. `stepSizes` is 0 if all s_j are 1. */
function scaleValues(n: i32, columns: usize, values: usize, d: i32, stepSizes: usize, pairs: usize): usize {
  if (!stepSizes) return values;
  const scaled = pairs + (<usize>(d + 16) << 3);
  for (let at: usize = 0; at < <usize>n << 2; at += 4) {
    store<f32>(scaled + at, load<f32>(values + at) * load<f32>(stepSizes + (load<usize>(columns + at) << 2)));
  }
  return scaled;
}

/** The θ with Σ (v − θ)₊ = 1 for n f64. Newton's method from a lower bound finds it exactly. */
function findThreshold(n: usize, v: usize, theta: f64): f64 {
  for (let previous = i32.MAX_VALUE; ; ) {
    let sum: f64 = 0, above = 0;
    for (let i: usize = 0; i < n; i++) {
      const value = load<f64>(v + (i << 3));
      sum += value * f64(value > theta);
      above += i32(value > theta);
    }
    if (above >= previous || above == 0) break;
    previous = above;
    theta = (sum - 1) / <f64>above;
  }
  return theta;
}

/** Like dual_softmax_ascend. A step projects α + (z + [k ≠ y]) / q onto the simplex of the row's active classes. */
export function dual_crammer_ascend(
  storage: i32, count: i32, batch: usize, d: i32, scale: f32, K: i32, width: i32, limit: f64, inverse: f32, rate: f32,
  boost: f32, w: usize, stepSizes: usize, out: usize, sums: usize, work: usize,
): void {
  const bytes = <usize>width << 2, last = <usize>d * bytes, z = work, rivals = z + bytes, v = rivals + bytes, pairs = v + 2 * bytes;
  for (const end = batch + (<usize>count << 4); batch < end; batch += 16) {
    const entry = load<usize>(batch), alpha = load<usize>(batch, 4), c = load<f32>(batch, 12), y = load<usize>(entry, 12) << 2;
    const n = openRow(storage, entry, d, scale, pairs);
    const columns = rowColumns(storage, entry, pairs), values = rowValues(storage, entry, d, pairs);
    let active: usize = 0;
    for (let k: usize = 0; k < <usize>K << 2; k += 4) {
      store<usize>(rivals + (active << 2), k);
      active += usize(k != y) & usize(load<i32>(alpha + k) >= 0);
    }
    store<usize>(rivals + (active << 2), y);
    if (active * 8 >= <usize>K) computeScores<f32>(n, columns, values, w, bytes, w + last, z);
    else for (let i: usize = 0; i <= active; i++) {
      const k = load<usize>(rivals + (i << 2));
      store<f32>(z + k, load<f32>(w + last + k) + dotPairs<f32>(n, columns, values, w + k, bytes));
    }
    // Margins are relative to the row's own class. `bottom`: the smallest of a class with α > 0.
    const shift = 1 - <f64>load<f32>(z + y);
    let top: f64 = 0, bottom: f64 = Infinity, own: f64 = 1, mean: f64 = 0;
    for (let i: usize = 0; i < active; i++) {
      const k = load<usize>(rivals + (i << 2)), a = <f64>load<f32>(alpha + k), margin = <f64>load<f32>(z + k) + shift;
      if (margin > top) top = margin;
      if (a > 0 && margin < bottom) bottom = margin;
      own -= a;
      mean += a * margin;
    }
    if (own > 1e-6 && bottom > 0) bottom = 0;
    addTo<f64>(sums, <f64>c * (top - mean));
    addTo<f64>(sums + 8, <f64>c * top);
    store<f64>(sums, max(load<f64>(sums, 16), top - bottom), 16);

    const scaled = scaleValues(n, columns, values, d, stepSizes, pairs);
    const length = 1 / max<f64>(c * inverse * (dotValues(n, values, scaled) + boost), 1e-7);
    for (let i: usize = 0; i < active; i++) {
      const k = load<usize>(rivals + (i << 2));
      store<f64>(v + (i << 3), <f64>load<f32>(alpha + k) + length * (<f64>load<f32>(z + k) + shift));
    }
    store<f64>(v + (active << 3), own);
    const theta = findThreshold(active + 1, v, max(length * bottom, length * top - 1) - 1e-6);
    let total: f32 = 0, remaining = i32(bottom <= limit);
    for (let i: usize = 0; i <= active; i++) {
      const k = load<usize>(rivals + (i << 2));
      let step = -total;
      if (k != y) {
        const old = load<f32>(alpha + k), free = load<f64>(v + (i << 3)) - theta, updated: f32 = free > 0 ? <f32>free : 0;
        const isFar = updated == 0 && <f64>load<f32>(z + k) + shift < bottom - limit;
        store<f32>(alpha + k, isFar ? INACTIVE : updated);
        remaining += i32(!isFar);
        step = c * rate * (old - updated);
        total += step;
      }
      if (step == 0) continue;
      addTo<f32>(out + last + k, boost * step);
      addPairs(n, columns, scaled, step, out + k, bytes);
    }
    if (remaining == 1) store<u8>(load<usize>(batch, 8), SHRUNK);
  }
}

/** Like dual_scalar_measure, without the sums by sign, and with Σ β for each class. */
export function dual_multiclass_measure(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, costs: usize, loss: i32, K: i32, width: i32,
  limit: f64, duals: usize, skips: usize, w: usize, sums: usize, work: usize,
): void {
  const bytes = <usize>width << 2, z = work, pairs = z + 2 * bytes, classes = <usize>K;
  memory.fill(z, 0, 2 * bytes);
  for (let i: usize = 0; i < <usize>count; i++, directory += 16, duals += bytes) {
    const c: f64 = costs ? load<f64>(costs + (i << 3)) : 1, y = load<usize>(directory, 12);
    if (c == 0) continue;
    if (w) {
      const n = openRow(storage, directory, d, scale, pairs);
      scores64(n, rowColumns(storage, directory, pairs), rowValues(storage, directory, d, pairs), w, bytes, w + <usize>d * bytes, z);
    }
    const shift = f64(loss != SOFTMAX) - load<f64>(z + (y << 3));
    let best: usize = 0, value: f64 = 0, others: f64 = 0, dual: f64 = 0;
    for (let k: usize = 0; k < classes; k++) {
      const a = <f64>load<f32>(duals + (k << 2)), score = load<f64>(z + (k << 3));
      if (score > load<f64>(z + (best << 3))) best = k;
      if (k != y && score + shift > value) value = score + shift;
      if (a <= 0) continue;
      others += a;
      dual += a * (score + shift - (loss == SOFTMAX ? log64(a) : 0));
      addTo<f64>(sums + 72 + (k << 3), -c * a);
    }
    let remaining = 0;
    if (loss == SOFTMAX) {
      let total: f64 = 0;
      for (let k: usize = 0; k < classes; k++) total += w ? exp64(load<f64>(z + (k << 3)) + shift - value) : 1;
      value += log64(total);
      if (others < 1) dual -= (1 - others) * log64(1 - others);
    } else for (let k: usize = 0; k < classes; k++) {
      if (k == y) continue;
      const isUsed = load<f32>(duals + (k << 2)) > 0, isFar = !isUsed && load<f64>(z + (k << 3)) + shift < dual - limit;
      if (!isUsed) store<f32>(duals + (k << 2), isFar ? INACTIVE : 0);
      remaining += i32(!isFar);
    }
    store<u8>(skips + i, loss == SOFTMAX || remaining ? 0 : SHRUNK);
    addTo<f64>(sums, c * (value - dual));
    addTo<f64>(sums + 8, c * value);
    addTo<f64>(sums + 16, c * f64(best != y));
    addTo<f64>(sums + 72 + (y << 3), c * others);
  }
}

/** Turns a replica's copy of the weights into its Σ Δβ x: row j becomes (copy_j − start_j) / (inverse · s_j), or 0 if s_j is 0. */
export function dual_change(rows: i32, width: i32, inverse: f32, stepSizes: usize, start: usize, copy: usize): void {
  for (let j: usize = 0, at: usize = 0; j < <usize>rows; j++) {
    const step = inverse * load<f32>(stepSizes + (j << 2)), factor = f32x4.splat(step > 0 ? 1 / step : 0);
    for (const end = at + (<usize>width << 2); at < end; at += 16) {
      v128.store(copy + at, f32x4.mul(factor, f32x4.sub(v128.load(copy + at), v128.load(start + at))));
    }
  }
}
