// Losses of linear models with row weights, and of generalized linear models, in f64. The kernels compute the same sums
// as rows.ts.
//
//   F(v) = Σ_i c_i f(y_i, z_i + o_i),  z_i = x_i·v + v_d         c_i: weight of the row; o_i: its offset
//
//   LOGISTIC   ln(1 + exp(−y η))                                 y = ±1, c_i includes the class weight
//   HUBER      (y − η)²/2, continued linearly beyond δ
//   DEVIANCE   half the unit deviance of Tweedie's distributions with mean μ = exp(η) and power p: 1 Poisson, 2 gamma
//   HINGE      max(0, 1 − y η)²                                  y = 1 for rows of one class, −1 for all others
//   TUBE       max(0, |y − η| − ε)²
//
// All are convex in η with infimum 0. So the dual point u = c f′ has a finite value, f − u (η − o), which bounds the
// optimum (src/models/linear/solvers/newton/certificate.ts).
import { exp64, log1p64, log64 } from '../math';
import { addRow, pairColumns, dotRow, loadPairs, pairValues } from './row';

export const LOGISTIC: i32 = 0;
export const HUBER: i32 = 1;
export const DEVIANCE: i32 = 2;
export const HINGE: i32 = 3;
export const TUBE: i32 = 4;

/** Minimum curvature in the linear part of Huber's loss, as a fraction of the bounding parabola's curvature. */
const FLAT: f64 = 1e-4;

// @ts-ignore: decorator
@inline
function loadLabel(loss: i32, shape: f64, entry: usize): f64 {
  if (loss == LOGISTIC) return load<i32>(entry, 12) > 0 ? 1 : -1;
  if (loss == HINGE) return <f64>load<i32>(entry, 12) == shape ? 1 : -1;
  return <f64>load<f32>(entry, 12);
}

/** e^x for any x. */
// @ts-ignore: decorator
@inline
function exp(x: f64): f64 {
  return x > 700 ? Infinity : exp64(x);
}

/** Half the unit deviance of y from μ = exp(η). */
function computeDeviance(y: f64, eta: f64, p: f64): f64 {
  const mu = exp(eta);
  if (p == 1) return y > 0 ? mu - y + y * (log64(y) - eta) : mu;
  if (p == 2) return y / mu - 1 + eta - log64(y);
  const best: f64 = y > 0 ? exp((2 - p) * log64(y)) / ((p - 1) * (2 - p)) : 0;
  return exp((2 - p) * eta) / (2 - p) + (y * exp((1 - p) * eta)) / (p - 1) - best;
}

/**
 * Writes a row's {loss, slope, curvature} to `out`. moved: how far its score has moved since the last step. Where the
 * loss is linear, the curvature comes from the flattest tangent parabola above it, as in rows.ts.
 */
function differentiate(loss: i32, shape: f64, y: f64, eta: f64, moved: f64, out: usize): void {
  let value: f64, slope: f64, curvature: f64;
  if (loss == LOGISTIC) {
    const m = y * eta, e = exp64(-abs(m)), a = (m > 0 ? e : 1) / (1 + e);
    value = log1p64(e) + max<f64>(0, -m);
    slope = -y * a;
    curvature = a * (1 - a);
    const bound: f64 = m < -1e-3 ? (1 - e) / ((1 + e) * -2 * m) : 0.25;
    if (m < 0) curvature += min<f64>(1, moved) * max<f64>(0, bound - curvature);
  } else if (loss == HUBER) {
    const error = eta - y, size = abs(error);
    value = size <= shape ? 0.5 * error * error : shape * (size - 0.5 * shape);
    slope = min<f64>(shape, max<f64>(-shape, error));
    curvature = size <= shape ? 1 : (max<f64>(FLAT, min<f64>(1, moved / shape)) * shape) / size;
  } else if (loss == HINGE || loss == TUBE) {
    const error = eta - y, excess = max<f64>(0, loss == HINGE ? -y * error : abs(error) - shape);
    value = excess * excess;
    slope = error < 0 ? -2 * excess : 2 * excess;
    curvature = excess > 0 ? 2 : 0;
  } else {
    const rising = exp((2 - shape) * eta), falling = y * exp((1 - shape) * eta);
    value = computeDeviance(y, eta, shape);
    slope = rising - falling;
    curvature = (2 - shape) * rising + (shape - 1) * falling;
  }
  store<f64>(out, value);
  store<f64>(out, slope, 8);
  store<f64>(out, curvature, 16);
}

// @ts-ignore: decorator
@inline
export function add(cell: usize, value: f64): void {
  store<f64>(cell, load<f64>(cell) + value);
}

/**
 * sums += {Σ c y, Σ c exp(o)} over `count` rows; for LOGISTIC, y is 0 or 1. `weights` (c) and `offsets` (o) hold one
 * f64 per row, or are 0 for c = 1 and o = 0.
 */
export function losses_begin(
  loss: i32, shape: f64, count: i32, directory: usize, weights: usize, offsets: usize, sums: usize,
): void {
  for (let i: usize = 0; i < <usize>count << 3; i += 8, directory += 16) {
    const c: f64 = weights ? load<f64>(weights + i) : 1, y = loadLabel(loss, shape, directory);
    add(sums, c * (loss == LOGISTIC ? max<f64>(0, y) : y));
    add(sums + 8, offsets ? c * exp(load<f64>(offsets + i)) : c);
  }
}

/**
 * Like logistic_evaluate (rows.ts), for any of these losses.
 *
 *   shape     δ (HUBER), p (DEVIANCE), the class with y = 1 (HINGE) or ε (TUBE)
 *   c0, c1    class weights
 *   apart     rows with a negative slope, such as rows of class 1, add their gradient at g + apart
 *   sums[2]   total weight of the misclassified rows; for HINGE, their count
 *   sums[6]   the part of sums[1] that comes from rows with a negative slope
 *   sums[10]  the same part of sums[0]
 *   work      2 (d + 16) · 4 + 32 bytes
 */
export function losses_evaluate(
  loss: i32, shape: f64, storage: i32, count: i32, directory: usize, d: i32, scale: f32, c0: f64, c1: f64,
  weights: usize, offsets: usize, w: usize, z: usize, h: usize, g: usize, apart: usize, sums: usize, work: usize,
): void {
  const last = <usize>d << 3, derivatives = work + (<usize>(2 * (d + 16)) << 2), intercept = load<f64>(w + last);
  for (let i: usize = 0; i < <usize>count << 3; i += 8, directory += 16) {
    const n = loadPairs(storage, directory, d, scale, work);
    const columns = pairColumns(storage, directory, work), values = pairValues(storage, directory, d, work);
    const score = dotRow(n, columns, values, d, scale, w) + intercept, y = loadLabel(loss, shape, directory);
    const eta = offsets ? score + load<f64>(offsets + i) : score;
    differentiate(loss, shape, y, eta, abs(score - load<f64>(z + i)), derivatives);
    const rowWeight: f64 = weights ? load<f64>(weights + i) : 1, c = rowWeight * (loss == LOGISTIC && y > 0 ? c1 : c0);
    const value = load<f64>(derivatives), slope = load<f64>(derivatives, 8), curvature = c * load<f64>(derivatives, 16), u = c * slope;
    store<f64>(z + i, score);
    store<f64>(h + i, curvature);
    add(sums, c * value);
    // Clamping the score is safe: for a huge score the slope is practically 0, and so is slope · score.
    const energy: f64 = loss == LOGISTIC ? slope * max<f64>(-1e3, min<f64>(1e3, score)) : slope * score;
    add(sums + 8, c * (value - energy));
    if (u < 0) {
      add(sums + 48, c * (value - energy));
      add(sums + 80, c * value);
    }
    if (loss == LOGISTIC || loss == HINGE) {
      const isWrong = y > 0 ? score <= 0 : score > 0;
      add(sums + 16, isWrong ? (loss == HINGE ? f64(rowWeight > 0) : rowWeight) : 0);
    }
    add(sums + 24, curvature);
    const to = u < 0 ? g + apart : g;
    // With a margin loss, most rows have slope 0 and can be skipped.
    if (u != 0) addRow(n, columns, values, d, scale, u, to);
    add(to + last, u);
  }
}
