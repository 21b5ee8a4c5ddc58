// Dual coordinate ascent for losses of a single score z = x·w + b. A row has one dual β, f32, and w = (1/l2) Σ β x.
//
//   loss       φ(z)                 its term of the dual     bounds
//   LINEAR     c (|y − z| − ε)₊     β y − ε |β|              |β| ≤ c
//   SQUARED    c (|y − z| − ε)₊²    β y − ε |β| − β²/4c
//   LOGISTIC   c ln(1 + e^(−y z))   c H(|β| / c)             |β| ≤ c
//
// `positive` is the class with y = 1, or −1 for regression. With classes, ε = 0, β y ≥ 0, and only errors towards the other
// class count. A row's duality gap is φ(z) + β z − its term of the dual. A step maximizes that term − β z − q Δβ²/2, with
// q = ‖x‖²/l2 (Hsieh et al. 2008; Yu, Huang and Lin 2011; Ho and Lin 2012). A row is shrunk if the slope holds its β at a
// bound by more than `limit`.
import { openRow, rowColumns, rowValues, STORAGE_F32 } from '../data';
import { exp64, log1p64, log64 } from '../math';
import { high64, hsum64, low64, madd } from '../simd';
import { addPairs, addTo, dotPairs, dotValues, LOGISTIC, SHRUNK, SQUARED } from './batch';

// @ts-ignore: decorator
@inline
function loadLabel(entry: usize, positive: i32): f64 {
  return positive < 0 ? <f64>load<f32>(entry, 12) : <f64>(2 * i32(load<i32>(entry, 12) == positive) - 1);
}

/** φ(z) / c of a margin loss. */
// @ts-ignore: decorator
@inline
function computeMarginLoss(loss: i32, positive: i32, epsilon: f64, y: f64, z: f64): f64 {
  const error = positive < 0 ? abs(y - z) - epsilon : 1 - y * z, excess = 0.5 * (error + abs(error));
  return loss == SQUARED ? excess * excess : excess;
}

/** The dual's largest slope in a direction in which β may move. `slope`: without the term of ε. */
// @ts-ignore: decorator
@inline
function computeViolation(loss: i32, positive: i32, epsilon: f64, y: f64, c: f64, beta: f64, slope: f64): f64 {
  if (beta == 0) return (positive < 0 ? abs(slope) : y * slope) - epsilon;
  const outwards = copysign<f64>(1, beta) * slope - epsilon;
  return loss != SQUARED && abs(beta) >= c ? -outwards : abs(outwards);
}

/** Returns σ(−m) at the root of m − m₀ − q (σ(−m) − a), by Newton's method. p = σ(−m₀). */
// @ts-ignore: decorator
@inline
function solveLogistic(m0: f64, p: f64, a: f64, q: f64): f64 {
  let m = m0;
  for (let step = 0; step < 40; step++) {
    const slope = p * (1 - p), residual = m - m0 - q * (p - a), change = residual / (1 + q * slope);
    // The last step updates σ linearly, which saves an exp.
    if (abs(change) < 0.1) return p + slope * change;
    // A step stops at the inflection point. From there, convergence is monotonic.
    m = m * (m - change) < 0 ? 0 : m - change;
    const e = exp64(-abs(m));
    p = (m > 0 ? e : 1) / (1 + e);
  }
  return a;
}

/**
 * Steps through a batch (batch.ts). Scores come from `w`, d + 1 f32, and a step adds rate · Δβ · (x, boost) to `out`, which
 * may be `w`. `inverse` is 1/l2. If `stepSizes` is not 0, the rows belong to a replica (assembly/linear/consensus.ts): `w`
 * has pairs (start_j, s_j), and weight j is start_j + s_j out_j / l2. Steps aim `inset` inside the region without loss.
 *
 * sums, f64: estimates of Σ gap and Σ φ, each taken before its row's step; the largest violation. work: `rowWorkBytes`.
 */
export function dual_scalar_ascend(
  storage: i32, count: i32, batch: usize, d: i32, scale: f32, loss: i32, positive: i32, epsilon: f64, limit: f64,
  inset: f64, inverse: f32, rate: f32, boost: f32, w: usize, stepSizes: usize, out: usize, sums: usize, work: usize,
): void {
  const isDense = storage == STORAGE_F32 && !stepSizes, last = <usize>d << 2, factor: f32 = isDense ? scale : 1;
  let gaps: f64 = 0, losses: f64 = 0, worst = load<f64>(sums, 16);
  for (const end = batch + (<usize>count << 4); batch < end; batch += 16) {
    const entry = load<usize>(batch), dual = load<usize>(batch, 4), c = <f64>load<f32>(batch, 12);
    const y = loadLabel(entry, positive), old = <f64>load<f32>(dual);
    const n = isDense ? d : openRow(storage, entry, d, scale, work), columns = rowColumns(storage, entry, work);
    const values = isDense ? load<usize>(entry) : rowValues(storage, entry, d, work);
    let z: f64, norm: f32 = 0;
    if (stepSizes) {
      norm = load<f32>(w + 2 * last, 4);
      let fixed = load<f32>(w + 2 * last), moved = norm * load<f32>(out + last);
      for (let at: usize = 0; at < <usize>n << 2; at += 4) {
        const j = load<usize>(columns + at), x = load<f32>(values + at), scaled = x * load<f32>(w + (j << 3), 4);
        fixed += x * load<f32>(w + (j << 3));
        moved += scaled * load<f32>(out + (j << 2));
        norm += scaled * x;
      }
      z = fixed + inverse * moved;
    } else z = load<f32>(w + last) + (isDense ? scale * dotValues(d, values, w) : dotPairs<f32>(n, columns, values, w, 4));

    const curvature: f64 = loss == SQUARED ? 0.5 / c : 0, slope = y - z - curvature * old;
    if (loss != LOGISTIC) {
      const value = c * computeMarginLoss(loss, positive, epsilon, y, z);
      const violation = computeViolation(loss, positive, epsilon - inset, y, c, old, slope);
      losses += value;
      if (violation < -limit) store<u8>(load<usize>(batch, 8), SHRUNK);
      if (violation <= 0) continue;
      if (violation > worst) worst = violation;
      gaps += value + old * (z - y + 0.5 * curvature * old) + epsilon * abs(old);
    }
    if (!stepSizes) norm = factor * factor * dotValues(n, values, values) + boost;
    const q = <f64>inverse * <f64>norm;
    let beta: f64;
    if (loss == LOGISTIC) {
      const m = y * z, e = exp64(-abs(m)), p = (m > 0 ? e : 1) / (1 + e), a = abs(old) / c;
      gaps += c * (p - a) * (p - a) / ((p + a) * (1 - 0.5 * (p + a)) + 1e-30);
      // A Padé approximant of ln(1 + e).
      losses += c * (0.5 * (abs(m) - m) + e * (6 + e) / (6 + 4 * e));
      beta = y * c * solveLogistic(m, p, a, c * q);
    } else {
      const length = 1 / (q + curvature + 1e-30), free = old + length * slope;
      const size = (positive < 0 ? abs(free) : y * free) - length * (epsilon - inset);
      beta = copysign(loss != SQUARED && size > c ? c : 0.5 * (size + abs(size)), free);
    }
    store<f32>(dual, <f32>beta);
    const step = rate * (<f32>beta - <f32>old);
    addTo<f32>(out + last, boost * step);
    if (isDense) addValues(d, values, scale * step, out);
    else addPairs(n, columns, values, step, out, 4);
  }
  addTo<f64>(sums, gaps);
  addTo<f64>(sums + 8, losses);
  store<f64>(sums, worst, 16);
}

function addValues(n: i32, x: usize, a: f32, out: usize): void {
  let at: usize = 0;
  for (; at < <usize>(n & ~3) << 2; at += 16) v128.store(out + at, madd(f32x4.splat(a), v128.load(x + at), v128.load(out + at)));
  for (; at < <usize>n << 2; at += 4) addTo<f32>(out + at, a * load<f32>(x + at));
}

function dotValues64(n: i32, x: usize, y: usize): f64 {
  let sums = f64x2.splat(0), at: usize = 0;
  for (; at < <usize>(n & ~3) << 2; at += 16) {
    const a = v128.load(x + at), b = v128.load(y + at);
    sums = f64x2.add(sums, f64x2.add(f64x2.mul(low64(a), low64(b)), f64x2.mul(high64(a), high64(b))));
  }
  let sum = hsum64(sums);
  for (; at < <usize>n << 2; at += 4) sum += <f64>load<f32>(x + at) * <f64>load<f32>(y + at);
  return sum;
}

/**
 * Measures `count` rows in f64, and decides anew which are shrunk. `w` may be 0 for weights of 0. Adds to `sums`, f64:
 * Σ gap, Σ φ, the cost of the misclassified rows; Σ |β|, Σ φ and Σ |β| ‖x‖ over β > 0; the same over β < 0; Σ β.
 */
export function dual_scalar_measure(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, costs: usize, loss: i32, positive: i32, epsilon: f64,
  limit: f64, duals: usize, skips: usize, w: usize, sums: usize, work: usize,
): void {
  const isDense = storage == STORAGE_F32;
  for (let i: usize = 0; i < <usize>count; i++, directory += 16) {
    const c: f64 = costs ? load<f64>(costs + (i << 3)) : 1;
    if (c == 0) continue;
    const y = loadLabel(directory, positive), beta = <f64>load<f32>(duals + (i << 2));
    let z: f64 = 0, norm: f32 = 0, value: f64, dual: f64 = 0;
    if (w) {
      const n = isDense ? d : openRow(storage, directory, d, scale, work), columns = rowColumns(storage, directory, work);
      const values = isDense ? load<usize>(directory) : rowValues(storage, directory, d, work);
      z = isDense ? <f64>scale * dotValues64(d, values, w) : dotPairs<f64>(n, columns, values, w, 4);
      z += <f64>load<f32>(w + (<usize>d << 2));
      if (beta != 0) norm = sqrt(dotValues(n, values, values)) * (isDense ? scale : 1);
    }
    if (loss == LOGISTIC) {
      const a = abs(beta) / c;
      value = c * (max<f64>(0, -y * z) + log1p64(exp64(-abs(z))));
      if (a > 0 && a < 1) dual = -c * (a * log64(a) + (1 - a) * log64(1 - a));
    } else {
      const curvature: f64 = loss == SQUARED ? 0.5 / c : 0;
      const violation = computeViolation(loss, positive, epsilon, y, <f32>c, beta, y - z - curvature * beta);
      store<u8>(skips + i, violation < -limit ? SHRUNK : 0);
      value = c * computeMarginLoss(loss, positive, epsilon, y, z);
      dual = beta * (y - 0.5 * curvature * beta) - epsilon * abs(beta);
    }
    addTo<f64>(sums, value + beta * z - dual);
    addTo<f64>(sums + 8, value);
    addTo<f64>(sums + 16, c * f64((y > 0) != (z > 0)));
    if (beta == 0) continue;
    const side = sums + 24 + usize(beta < 0) * 24;
    addTo<f64>(side, abs(beta));
    addTo<f64>(side + 8, value);
    addTo<f64>(side + 16, abs(beta) * <f64>norm);
    addTo<f64>(sums + 72, beta);
  }
}
