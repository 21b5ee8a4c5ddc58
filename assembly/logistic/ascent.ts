// Binary logistic regression with an L2 penalty, by dual coordinate ascent, row by row, on sparse rows.
//
//   dual  Σ c_i H(a_i) − l2/2 ‖w‖²,   w = (1/l2) Σ c_i y_i a_i x_i,  a_i ∈ [0, 1]
//
// The subproblem of a row, with all other rows fixed, has the solution a = σ(−m), where m is the margin that results
// from this a. It is the root of
//
//   m − m₀ − q (σ(−m) − a_old) = 0          m₀ = y x·w,  q = σ′ c (‖x‖² + B²)/l2
//
// The left side increases with m. Newton's method, kept inside a bracket, finds the root (Yu, Huang and Lin 2011). σ′
// is the number of replicas that ascend in parallel, and damps their steps (Ma et al. 2015). The intercept is a feature
// with the value B: a step that moves w by x moves b = w_d by B².
import { exp64, log64 } from '../math';
import { addRow, dotRow } from './row';

/** Rows per group. Neighbouring rows are read together, in file order. */
const GROUP: i32 = 32;
/** Maximum Newton steps per row. If they are not enough, the next pass continues. */
const STEPS: i32 = 20;

/** norms_i ← ‖x_i‖², f64. Returns their sum. */
export function logistic_norms(count: i32, directory: usize, norms: usize): f64 {
  let total: f64 = 0;
  for (let i = 0; i < count; i++) {
    let value = load<usize>(directory, 4);
    const end = value + (<usize>load<u32>(directory, 8) << 2);
    let sum: f64 = 0;
    for (; value < end; value += 4) sum += <f64>load<f32>(value) * <f64>load<f32>(value);
    store<f64>(norms + (<usize>i << 3), sum);
    total += sum;
    directory += 16;
  }
  return total;
}

/** Finds the root m and returns σ(−m). The last Newton step updates σ linearly, which saves an exp. */
// @ts-ignore: decorator
@inline
function solveDual(m0: f64, p0: f64, a: f64, q: f64): f64 {
  const reach = m0 + q * (p0 - a);
  let low = min<f64>(m0, reach), high = max<f64>(m0, reach);
  let m = m0, p = p0;
  for (let step = 0; step < STEPS; step++) {
    const slope = p * (1 - p);
    const residual = m - m0 - q * (p - a);
    if (residual > 0) high = m;
    else low = m;
    const change = residual / (1 + q * slope);
    if (abs(change) < 0.01) return min<f64>(1, max<f64>(0, p + slope * change));
    m -= change;
    if (m <= low || m >= high) m = 0.5 * (low + high);
    const e = exp64(-abs(m));
    p = (m > 0 ? e : 1) / (1 + e);
  }
  return p;
}

/**
 * Ascends over the groups g = (a·j + c) mod `groups`, for j = first … last − 1, of one replica's `count` rows.
 *
 *   w               (d + 1) f64, private to the replica; the last one is b
 *   alpha, norms    f64 for each row
 *   inverse, boost  1/l2; B², or 0 without an intercept
 *
 * Adds two f64 to `sums`, both measured before each row's step: Σ c (σ(−m₀) − a)²/2h, which approximates the duality
 * gap, and Σ c loss.
 */
export function logistic_ascent(
  first: i32, last: i32, groups: i32, a: i32, c: i32, count: i32, directory: usize, d: i32, c0: f64, c1: f64,
  inverse: f64, boost: f64, lanes: f64, w: usize, alpha: usize, norms: usize, sums: usize,
): void {
  const last8 = <usize>d << 3;
  let gapEstimate: f64 = 0, loss: f64 = 0;
  for (let j = first; j < last; j++) {
    const group = <i32>((<u64>a * <u64>j + <u64>c) % <u64>groups) * GROUP;
    const end = min(group + GROUP, count);
    // Σ ln(1 + e) is computed as ln Π (1 + e), to save logarithms. Factors are at most 2, so Π cannot overflow.
    let factors0: f64 = 1, factors1: f64 = 1;
    for (let i = group; i < end; i++) {
      const entry = directory + (<usize>i << 4);
      const columns = load<usize>(entry), values = load<usize>(entry, 4), n = load<i32>(entry, 8);
      const positive = load<i32>(entry, 12) > 0;
      const dual = alpha + (<usize>i << 3);
      const z = dotRow(n, columns, values, d, 1, w) + load<f64>(w + last8);
      const m = positive ? z : -z, weight = positive ? c1 : c0;
      const e = exp64(-abs(m)), p = (m > 0 ? e : 1) / (1 + e);
      const old = load<f64>(dual), residual = p - old;
      gapEstimate += weight * residual * residual / (p * (1 - p) + old * (1 - old) + 1e-300);
      loss += weight * max<f64>(0, -m);
      if (positive) factors1 *= 1 + e;
      else factors0 *= 1 + e;
      const factor = weight * lanes * inverse;
      const updated = solveDual(m, p, old, factor * (load<f64>(norms + (<usize>i << 3)) + boost));
      store<f64>(dual, updated);
      const step = positive ? factor * (updated - old) : factor * (old - updated);
      addRow(n, columns, values, d, 1, step, w);
      store<f64>(w + last8, load<f64>(w + last8) + boost * step);
    }
    loss += c0 * log64(factors0) + c1 * log64(factors1);
  }
  store<f64>(sums, load<f64>(sums) + gapEstimate);
  store<f64>(sums, load<f64>(sums, 8) + loss, 8);
}

/**
 * Merges replicas: w ← w + share · Σ_p (x_p − w), for `parts` vectors x_p of n values that lie one after the other. For
 * custom programs, through `ctx.kernels`.
 */
export function f64_merge(n: i32, parts: i32, share: f64, x: usize, w: usize): void {
  const bytes = <usize>n << 3;
  for (let at: usize = 0; at < bytes; at += 8) {
    const from = load<f64>(w + at);
    let sum: f64 = 0;
    for (let p: usize = 0; p < <usize>parts; p++) sum += load<f64>(x + p * bytes + at) - from;
    store<f64>(w + at, from + share * sum);
  }
}
