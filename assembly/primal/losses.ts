// The losses of linear models, as functions of the rows' scores z: value, gradient u and curvature h.
//
//   LOGISTIC       ln(1 + exp(−y z)), y = ±1             HUBER      (y − z)²/2, continued linearly beyond δ
//   SQUARED_HINGE  max(0, 1 − y z)²                      DEVIANCE   half the Tweedie deviance of y from exp(z)
//   SQUARED_TUBE   max(0, |y − z| − ε)²                  SOFTMAX    ln Σ_k exp(z_k) − z_y
//
// HINGE, TUBE and CRAMMER_SINGER are piecewise linear: max_u u·z − φ*(u). The augmented Lagrangian subtracts
// ‖u − u₀‖²/2σ inside the maximum, which makes them smooth. u₀ are the multipliers.
//
// With several outputs, the Hessian of a row is diag(h) − h hᵀ / Σ h.

import { exp64, exp64x2, log1p64, log64 } from '../math';
import { hsum64, madd64 } from '../simd';

const LOGISTIC = 0, SQUARED_HINGE = 1, HINGE = 2, SQUARED_TUBE = 3, TUBE = 4, HUBER = 5, SOFTMAX = 7;

/** Keeps the curvature of a smooth loss positive, and normal in f32. */
const MIN_CURVATURE: f64 = 1e-25;

// @ts-ignore: decorator
@inline
function add(cell: usize, value: f64): void {
  store<f64>(cell, load<f64>(cell) + value);
}

function exp(x: f64): f64 {
  return x > 700 ? Infinity : exp64(x);
}

/** max(0, x) without a branch. */
// @ts-ignore: decorator
@inline
function positivePart(x: f64): f64 {
  return 0.5 * (x + abs(x));
}

// @ts-ignore: decorator
@inline
function clamp(x: f64, low: f64, high: f64): f64 {
  return f64x2.extract_lane(f64x2.pmin(f64x2.pmax(f64x2.splat(x), f64x2.splat(low)), f64x2.splat(high)), 0);
}

/** For `classes` > 0, sums[k] += Σ c over the rows of class k. Otherwise sums += {Σ c exp(offset), Σ c y}. */
export function labels_sum(count: i32, directory: usize, classes: i32, weights: usize, offsets: usize, sums: usize): void {
  for (let i: usize = 0; i < <usize>count << 3; i += 8, directory += 16) {
    const c: f64 = weights ? load<f64>(weights + i) : 1;
    if (classes > 0) add(sums + (<usize>load<i32>(directory, 12) << 3), c);
    else {
      add(sums, offsets ? c * exp(load<f64>(offsets + i)) : c);
      add(sums + 8, c * <f64>load<f32>(directory, 12));
    }
  }
}

/**
 * Evaluates a loss with one output. Writes c u to U (f64) and c h to H (f32), where c are the rows' `weights`.
 *
 *   parameter   ε, δ or the Tweedie power; for classes, the one with y = 1
 *   sigma       σ. HUBER: the curvature of the linear part, as a fraction of the majorizing parabola's
 *   slack       widens the margin, or narrows the tube, of the smoothed loss
 *   duals       c u₀, f64
 *   sums +=     smoothed loss, true loss, Σ of the rows' duality gaps, misclassified rows, Σ |c u|, Σ c h, Σ (c h)², and
 *               the number of rows with curvature
 */
export function loss_evaluate(
  loss: i32, parameter: f64, sigma: f64, slack: f64, count: i32, directory: usize, weights: usize, offsets: usize,
  duals: usize, Z: usize, U: usize, H: usize, sums: usize,
): void {
  let values: f64 = 0, excesses: f64 = 0, gaps: f64 = 0, mass: f64 = 0, first: f64 = 0, second: f64 = 0;
  let wrong = 0, active = 0;
  const bytes = <usize>count << 3, positive = loss <= HINGE ? <i32>parameter : 0;
  if (loss == LOGISTIC) {
    for (let i: usize = 0; i < bytes; i += 16) v128.store(U + i, exp64x2(f64x2.neg(f64x2.abs(v128.load(Z + i)))));
  }
  for (let i: usize = 0; i < bytes; i += 8, directory += 16, H += 4) {
    const c: f64 = weights ? load<f64>(weights + i) : 1;
    const z = offsets ? load<f64>(Z + i) + load<f64>(offsets + i) : load<f64>(Z + i);
    const isPositive = load<i32>(directory, 12) == positive;
    const y = loss <= HINGE ? <f64>(2 * i32(isPositive) - 1) : <f64>load<f32>(directory, 12), error = z - y;
    let value: f64 = 0, u: f64 = 0, h: f64 = 0;
    if (c == 0) {
      // The row is held out.
    } else if (loss == LOGISTIC) {
      const e = load<f64>(U + i), p = 1 / (1 + e);
      value = log1p64(e) + positivePart(-y * z);
      u = -y * p * (e + f64(y * z <= 0) * (1 - e));
      h = e * p * p + MIN_CURVATURE;
    } else if (loss == SQUARED_HINGE || loss == SQUARED_TUBE) {
      const distance = loss == SQUARED_HINGE ? 1 - y * z : abs(error) - parameter, excess = positivePart(distance);
      value = excess * excess;
      u = copysign(2 * excess, error);
      h = 2 * f64(distance >= 0);
    } else if (loss == HINGE || loss == TUBE) {
      const before = weights ? load<f64>(duals + i) / c : load<f64>(duals + i);
      const epsilon: f64 = loss == HINGE ? 0 : parameter;
      const sign = loss == HINGE ? -y : copysign<f64>(1, before + sigma * error);
      const distance = sign * error - epsilon, free = sign * before + sigma * (distance + slack);
      const size = clamp(free, 0, 1), exact = positivePart(loss == HINGE ? distance : abs(error) - epsilon);
      u = sign * size;
      value = size * (distance + slack) - ((u - before) * (u - before) * 0.5) / sigma;
      h = sigma * f64(size == free);
      excesses += c * exact;
      gaps += c * (exact - size * distance);
    } else if (loss == HUBER) {
      u = clamp(error, -parameter, parameter);
      value = u * (error - 0.5 * u);
      h = u == error ? 1 : (sigma * u) / error + MIN_CURVATURE;
    } else {
      const p = parameter, rising = p == 2 ? 1 : exp((2 - p) * z), falling = p == 1 ? y : y * exp((1 - p) * z);
      const logarithm = y > 0 ? log64(y) : 0;
      if (p == 1) value = rising - y + y * (logarithm - z);
      else if (p == 2) value = falling - 1 + z - logarithm;
      else value = rising / (2 - p) + falling / (p - 1) - (y > 0 ? exp((2 - p) * logarithm) / ((p - 1) * (2 - p)) : 0);
      u = rising - falling;
      h = (2 - p) * rising + (p - 1) * falling + MIN_CURVATURE;
    }
    h *= c;
    store<f64>(U + i, c * u);
    store<f32>(H, <f32>h);
    values += c * value;
    wrong += i32(isPositive != z > 0);
    mass += abs(c * u);
    first += h;
    second += h * h;
    active += i32(h > 0);
  }
  addSums(sums, values, loss == HINGE || loss == TUBE ? excesses : values, gaps, wrong, mass, first, second, active);
}

function addSums(
  sums: usize, smoothed: f64, exact: f64, gap: f64, wrong: i32, mass: f64, first: f64, second: f64, active: i32,
): void {
  add(sums, smoothed);
  add(sums + 8, exact);
  add(sums + 16, gap);
  add(sums + 24, <f64>wrong);
  add(sums + 32, mass);
  add(sums + 40, first);
  add(sums + 48, second);
  add(sums + 56, <f64>active);
}

/** `y` and `best`: byte offsets of the label's score and of the largest. */
function evaluateSoftmax(bytes: usize, y: usize, best: usize, c: f64, z: usize, u: usize, h: usize, sums: usize): void {
  const top = load<f64>(z + best), shift = f64x2.splat(top), lowest = f64x2.splat(-55);
  for (let k: usize = 0; k < bytes; k += 16) v128.store(u + k, exp64x2(f64x2.pmax(f64x2.sub(v128.load(z + k), shift), lowest)));
  if (bytes & 8) store<f64>(u + bytes, 0);
  // Without the largest term, the sum keeps the digits of a probability near 1.
  store<f64>(u + best, 0);
  let both = f64x2.splat(0), squares = both;
  for (let k: usize = 0; k < bytes; k += 16) {
    both = f64x2.add(both, v128.load(u + k));
    squares = madd64(v128.load(u + k), v128.load(u + k), squares);
  }
  const rest = hsum64(both), factor = c / (1 + rest);
  for (let k: usize = 0; k < bytes; k += 16) {
    const p = f64x2.mul(f64x2.splat(factor), v128.load(u + k));
    v128.store(u + k, p);
    v128.store64_lane(h + (k >> 1), f32x4.demote_f64x2_zero(p), 0);
  }
  store<f64>(u + best, factor);
  store<f32>(h + (best >> 1), <f32>factor);
  store<f64>(u + y, y == best ? -factor * rest : load<f64>(u + y) - c);
  const value = c * (log1p64(rest) + (top - load<f64>(z + y)));
  const trace = (factor * (rest * (2 + rest) - hsum64(squares))) / (1 + rest);
  addSums(sums, value, value, 0, i32(y != best), 0, trace, trace * trace, 1);
}

/** u + e_y is the projection of u₀ + e_y + σ (z + margin) onto the simplex (Michelot 1986). */
function evaluateCrammerSinger(
  bytes: usize, y: usize, best: usize, c: f64, sigma: f64, slack: f64, duals: usize, z: usize, u: usize, h: usize, sums: usize,
): void {
  const margin = 1 - load<f64>(z + y), inverse = 1 / c;
  // The label's element stays without its 1, which would absorb small multipliers.
  let threshold: f64 = inverse * load<f64>(duals + y), support = 0;
  const own = threshold;
  for (let k: usize = 0; k < bytes; k += 8) {
    const free = k == y ? -Infinity : inverse * load<f64>(duals + k) + sigma * (load<f64>(z + k) + margin + slack);
    store<f64>(u + k, free);
    if (free - 1 > threshold) threshold = free - 1;
  }
  for (let previous = i32.MAX_VALUE; ; previous = support) {
    support = i32(own + 1 >= threshold);
    let sum: f64 = support ? own : -1;
    for (let k: usize = 0; k < bytes; k += 8) {
      if (load<f64>(u + k) < threshold) continue;
      sum += load<f64>(u + k);
      support++;
    }
    if (support >= previous || support == 0) break;
    threshold = sum / <f64>support;
  }
  let linear: f64 = 0, exact: f64 = 0, moved: f64 = 0, mass: f64 = 0;
  const curvature = support > 1 ? c * sigma : 0;
  for (let k: usize = 0; k < bytes; k += 8) {
    if (k == y) continue;
    const share = positivePart(load<f64>(u + k) - threshold), distance = load<f64>(z + k) + margin;
    const change = share - inverse * load<f64>(duals + k);
    store<f32>(h + (k >> 1), <f32>(share > 0 ? curvature : 0));
    store<f64>(u + k, c * share);
    if (distance > exact) exact = distance;
    linear += share * distance;
    moved += change * change;
    mass += share;
  }
  store<f64>(u + y, -c * mass);
  store<f32>(h + (y >> 1), <f32>(own + 1 >= threshold ? curvature : 0));
  const value = linear + slack * mass - (moved + (mass + own) * (mass + own)) / (2 * sigma);
  addSums(sums, c * value, c * exact, c * (exact - linear), i32(y != best), c * mass, curvature, curvature * curvature, i32(support > 1));
}

/** Like loss_evaluate, for a score per class. Rows are padded to an even width. The sums of h are those of its trace. */
export function loss_evaluate_classes(
  loss: i32, classes: i32, sigma: f64, slack: f64, count: i32, directory: usize, weights: usize,
  duals: usize, Z: usize, U: usize, H: usize, sums: usize,
): void {
  const bytes = <usize>classes << 3, rowBytes = (bytes + 8) & ~15;
  for (let i: usize = 0; i < <usize>count; i++, duals += rowBytes, Z += rowBytes, U += rowBytes, H += rowBytes >> 1) {
    const c: f64 = weights ? load<f64>(weights + (i << 3)) : 1, y = <usize>load<i32>(directory + (i << 4), 12) << 3;
    for (let k: usize = c == 0 ? 0 : bytes; k < rowBytes; k += 8) {
      store<f64>(U + k, 0);
      store<f32>(H + (k >> 1), 0);
    }
    if (c == 0) continue;
    let best: usize = 0, top = load<f64>(Z);
    for (let k: usize = 8; k < bytes; k += 8) {
      if (load<f64>(Z + k) > top) top = load<f64>(Z + (best = k));
    }
    if (loss == SOFTMAX) evaluateSoftmax(bytes, y, best, c, Z, U, H, sums);
    else evaluateCrammerSinger(bytes, y, best, c, sigma, slack, duals, Z, U, H, sums);
  }
}

/** Multiplies each row of Z by its Hessian. H is f64 here, and no row of it is 0. */
export function curvature_multiply(count: i32, width: i32, H: usize, Z: usize): void {
  const rowBytes = <usize>width << 3, end = Z + <usize>count * rowBytes;
  if (width == 1) for (; Z < end; Z += 16, H += 16) v128.store(Z, f64x2.mul(v128.load(H), v128.load(Z)));
  for (; Z < end; Z += rowBytes, H += rowBytes) {
    let total = f64x2.splat(0), sum = total;
    for (let k: usize = 0; k < rowBytes; k += 16) {
      total = f64x2.add(total, v128.load(H + k));
      sum = madd64(v128.load(H + k), v128.load(Z + k), sum);
    }
    const mean = f64x2.splat(hsum64(sum) / hsum64(total));
    for (let k: usize = 0; k < rowBytes; k += 16) v128.store(Z + k, f64x2.mul(v128.load(H + k), f64x2.sub(v128.load(Z + k), mean)));
  }
}

/** Replaces each row of H, as in curvature_multiply, by the diagonal of its Hessian. */
export function curvature_diagonal(count: i32, width: i32, H: usize): void {
  const rowBytes = <usize>width << 3;
  for (let i = 0; width > 1 && i < count; i++, H += rowBytes) {
    let sum = f64x2.splat(0);
    for (let k: usize = 0; k < rowBytes; k += 16) sum = f64x2.add(sum, v128.load(H + k));
    const total = f64x2.splat(hsum64(sum)), inverse = f64x2.splat(1 / hsum64(sum));
    for (let k: usize = 0; k < rowBytes; k += 16) {
      const h = v128.load(H + k);
      v128.store(H + k, f64x2.mul(f64x2.mul(h, inverse), f64x2.sub(total, h)));
    }
  }
}

/**
 * Systematic importance sample of rows by their curvature in one `output`. A row with less than `spacing` is drawn each
 * time that those add up to it, and then gets that weight. Writes the weights to U, 0 for rows that are not drawn.
 * `carry` continues the sum of the rows before; the function returns the next one.
 */
export function curvature_sample(
  count: i32, width: i32, output: i32, spacing: f64, carry: f64, isSoftmax: i32, weights: usize, H: usize, U: usize,
): f64 {
  const rowBytes = <usize>width << 2;
  for (let i: usize = 0; i < <usize>count << 3; i += 8, H += rowBytes) {
    let h = <f64>load<f32>(H + (<usize>output << 2));
    if (width > 1 && h > 0) {
      // A softmax's h adds up to the row's cost, but near that value the difference has no digits left.
      let total: f64 = weights ? load<f64>(weights + i) : 1;
      if (!isSoftmax || h > 0.99 * total) {
        total = 0;
        for (let k: usize = 0; k < rowBytes; k += 4) total += <f64>load<f32>(H + k);
      }
      h *= (total - h) / total;
    }
    if (h < spacing) {
      carry += h;
      h = carry < spacing ? 0 : spacing;
      carry -= h;
    }
    store<f64>(U + i, h);
  }
  return carry;
}
