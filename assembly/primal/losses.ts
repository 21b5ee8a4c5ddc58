// The losses of linear models, as functions of the rows' scores z: value, gradient u and curvature h.
//
//   LOGISTIC       ln(1 + exp(−y z)), y = ±1             HUBER      (y − z)²/2, continued linearly beyond δ
//   SQUARED_HINGE  max(0, 1 − y z)²                      DEVIANCE   half the Tweedie deviance of y from exp(z)
//   SQUARED_TUBE   max(0, |y − z| − ε)²                  SOFTMAX    ln Σ_k exp(z_k) − z_y
//
// HINGE, TUBE and CRAMMER_SINGER are piecewise linear: max_u u·z − φ*(u). The augmented Lagrangian subtracts
// ‖u − u₀‖²/2σ inside the maximum, which makes them smooth. u₀ are the multipliers. The same softens the squared margin
// losses, if they are given multipliers.
//
// With several outputs, the Hessian of a row is diag(h) − h hᵀ / Σ h.

import { loadValue, loadValues4 } from '../data';
import { exp64, exp64x2, log1p64, log64 } from '../math';
import { hsum, hsum64, madd64, mulAdd } from '../simd';

@binding const LOGISTIC = 0, SQUARED_HINGE = 1, HINGE = 2, SQUARED_TUBE = 3, TUBE = 4, HUBER = 5, DEVIANCE = 6;
@binding const SOFTMAX = 7, CRAMMER_SINGER = 8;

/** Sums over rows with the weights c. */
@binding
@unmanaged
class LossSums {
  smoothed: f64;
  loss: f64;
  /** The rows' duality gaps. */
  rowGaps: f64;
  /** Misclassified rows. */
  wrong: f64;
  /** Σ |c u|, Σ c h and Σ (c h)². */
  mass: f64;
  curvature: f64;
  curvatureSquares: f64;
  /** Rows with curvature. */
  active: f64;
}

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

/** With `classes`, sums[k] += Σ c over the rows of class k. Otherwise sums += {Σ c exp(offset), Σ c y}. */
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

/** 1/1, 1/3, 1/5, …: the series of artanh(s) / s in s². */
const ARTANH: usize = memory.data<f64>([
  1, 1.0 / 3, 1.0 / 5, 1.0 / 7, 1.0 / 9, 1.0 / 11, 1.0 / 13, 1.0 / 15,
  1.0 / 17, 1.0 / 19, 1.0 / 21, 1.0 / 23, 1.0 / 25, 1.0 / 27, 1.0 / 29, 1.0 / 31,
]);

// @ts-ignore: decorator
@inline
function sumFourTerms(at: usize, q: v128, q2: v128): v128 {
  const low = madd64(v128.load64_splat(at, 8), q, v128.load64_splat(at));
  return madd64(madd64(v128.load64_splat(at, 24), q, v128.load64_splat(at, 16)), q2, low);
}

// The next functions take two rows at a time. They replace the labels in U by the gradients, and write the values to V
// and the curvatures to C.

function differentiateLogistic(sigma: f64, bytes: usize, Z: usize, U: usize, V: usize, C: usize): void {
  const zero = f64x2.splat(0), one = v128.load64_splat(ARTANH), tiny = f64x2.splat(MIN_CURVATURE);
  for (let i: usize = 0; i < bytes; i += 16) v128.store(C + i, exp64x2(f64x2.neg(f64x2.pmin(f64x2.abs(v128.load(Z + i)), f64x2.splat(60)))));
  for (let i: usize = 0; i < bytes; i += 16) {
    const e = v128.load(C + i), sign = f64x2.sub(zero, v128.load(U + i)), against = f64x2.mul(sign, v128.load(Z + i));
    const sum = f64x2.add(one, e), p = f64x2.div(one, sum), small = f64x2.mul(e, p);
    v128.store(U + i, f64x2.mul(sign, v128.bitselect(small, p, f64x2.lt(against, zero))));
    const majorant = f64x2.div(f64x2.mul(f64x2.splat(0.5 * sigma), p), f64x2.add(one, against));
    v128.store(C + i, f64x2.pmax(madd64(small, p, tiny), v128.and(majorant, f64x2.gt(against, zero))));
    // ln(1 + e) = 2 artanh(e / (2 + e)). Adding 1e-25 keeps the powers normal.
    const s = f64x2.div(e, f64x2.add(one, sum)), q = madd64(s, s, tiny), q2 = f64x2.mul(q, q), q4 = f64x2.mul(q2, q2);
    let series = madd64(sumFourTerms(ARTANH + 96, q, q2), q4, sumFourTerms(ARTANH + 64, q, q2));
    series = madd64(madd64(series, q4, sumFourTerms(ARTANH + 32, q, q2)), q4, sumFourTerms(ARTANH, q, q2));
    v128.store(V + i, madd64(f64x2.add(s, s), series, f64x2.pmax(against, zero)));
  }
}

function differentiateSquares(loss: i32, parameter: f64, sigma: f64, bytes: usize, Z: usize, U: usize, V: usize, C: usize): void {
  const zero = f64x2.splat(0), one = v128.load64_splat(ARTANH), two = f64x2.add(one, one), half = f64x2.div(one, two);
  const high = f64x2.splat(parameter), low = f64x2.neg(high), fraction = f64x2.splat(sigma);
  for (let i: usize = 0; i < bytes; i += 16) {
    const y = v128.load(U + i), error = f64x2.sub(v128.load(Z + i), y), inner = f64x2.pmin(f64x2.pmax(error, low), high);
    if (loss == HUBER) {
      v128.store(U + i, inner);
      v128.store(V + i, f64x2.mul(inner, f64x2.sub(error, f64x2.mul(half, inner))));
      v128.store(C + i, v128.bitselect(one, f64x2.div(f64x2.mul(fraction, inner), error), f64x2.eq(inner, error)));
      continue;
    }
    const isActive = loss == SQUARED_HINGE ? f64x2.le(f64x2.mul(y, error), zero) : f64x2.ge(f64x2.abs(error), high);
    const excess = loss == SQUARED_HINGE ? v128.and(error, isActive) : f64x2.sub(error, inner);
    v128.store(U + i, f64x2.add(excess, excess));
    v128.store(V + i, f64x2.mul(excess, excess));
    v128.store(C + i, v128.and(two, isActive));
  }
}

/** Also adds the true loss and the rows' gaps to `sums`. W: the rows' costs. */
function differentiateSmoothed(
  loss: i32, parameter: f64, sigma: f64, slack: f64, bytes: usize, W: usize, duals: usize,
  Z: usize, U: usize, V: usize, C: usize, sums: usize,
): void {
  const zero = f64x2.splat(0), one = v128.load64_splat(ARTANH), minusOne = f64x2.neg(one);
  const isHinge = loss <= HINGE, isSquared = loss == SQUARED_HINGE || loss == SQUARED_TUBE;
  // φ* of a squared loss has the term u²/4, and no bound on u.
  const quarter = f64x2.splat(isSquared ? 0.25 : 0), bound = f64x2.splat(isSquared ? Infinity : 1);
  const shrinkage = f64x2.splat(isSquared ? 2 / (2 + sigma) : 1);
  const epsilon = f64x2.splat(isHinge ? 0 : parameter), steepness = f64x2.splat(sigma), pull = f64x2.splat(-0.5 / sigma);
  let losses = zero, gaps = zero;
  for (let i: usize = 0; i < bytes; i += 16) {
    const c = v128.load(W + i), y = v128.load(U + i), error = f64x2.sub(v128.load(Z + i), y);
    const before = v128.and(f64x2.div(v128.load(duals + i), c), f64x2.gt(c, zero));
    const sign = isHinge ? f64x2.sub(zero, y) : v128.bitselect(minusOne, one, f64x2.lt(madd64(steepness, error, before), zero));
    const distance = f64x2.sub(f64x2.mul(sign, error), epsilon);
    const free = f64x2.mul(shrinkage, madd64(steepness, f64x2.add(distance, f64x2.splat(slack)), f64x2.mul(sign, before)));
    const size = f64x2.pmin(f64x2.pmax(free, zero), bound), dual = f64x2.mul(size, f64x2.sub(distance, f64x2.mul(quarter, size)));
    const excess = f64x2.pmax(isHinge ? distance : f64x2.sub(f64x2.abs(error), epsilon), zero);
    const exact = isSquared ? f64x2.mul(excess, excess) : excess, u = f64x2.mul(sign, size), change = f64x2.sub(u, before);
    v128.store(U + i, u);
    v128.store(V + i, madd64(f64x2.mul(change, change), pull, madd64(size, f64x2.splat(slack), dual)));
    v128.store(C + i, v128.and(f64x2.mul(shrinkage, steepness), f64x2.eq(size, free)));
    losses = madd64(c, exact, losses);
    gaps = madd64(c, f64x2.sub(exact, dual), gaps);
  }
  const to = changetype<LossSums>(sums);
  to.loss += hsum64(losses);
  to.rowGaps += hsum64(gaps);
}

function differentiateDeviance(p: f64, bytes: usize, Z: usize, U: usize, V: usize, C: usize): void {
  const rate = f64x2.splat(2 - p), largest = f64x2.splat(700);
  for (let i: usize = 0; i < bytes; i += 16) v128.store(C + i, exp64x2(f64x2.pmin(f64x2.mul(rate, v128.load(Z + i)), largest)));
  for (let i: usize = 0; i < bytes; i += 8) {
    const y = load<f64>(U + i), z = load<f64>(Z + i), rising = load<f64>(C + i);
    const falling = p == 1 || y == 0 ? y : y * exp((1 - p) * z), logarithm = y == 0 || y == 1 ? 0 : log64(y);
    let value = rising - y + y * (logarithm - z);
    if (p == 2) value = falling - 1 + z - logarithm;
    else if (p != 1) value = rising / (2 - p) + falling / (p - 1) - (y > 0 ? exp((2 - p) * logarithm) / ((p - 1) * (2 - p)) : 0);
    store<f64>(U + i, rising - falling);
    store<f64>(V + i, value);
    store<f64>(C + i, (2 - p) * rising + (p - 1) * falling + MIN_CURVATURE);
  }
}

/** Multiplies by the rows' costs W, and adds up. */
function weighRows(isSmooth: bool, wrong: i32, bytes: usize, W: usize, V: usize, C: usize, U: usize, H: usize, sums: usize): void {
  const zero = f64x2.splat(0);
  let values = zero, mass = zero, first = zero, second = zero, active = zero;
  for (let i: usize = 0; i < bytes; i += 16, H += 8) {
    // Nothing limits the score of a row of cost 0, so its loss may be infinite.
    const c = v128.load(W + i), hasCost = f64x2.gt(c, zero);
    const u = v128.and(f64x2.mul(c, v128.load(U + i)), hasCost), h = v128.and(f64x2.mul(c, v128.load(C + i)), hasCost);
    v128.store(U + i, u);
    if (i + 8 < bytes) v128.store64_lane(H, f32x4.demote_f64x2_zero(h), 0);
    else v128.store32_lane(H, f32x4.demote_f64x2_zero(h), 0);
    values = madd64(c, v128.and(v128.load(V + i), hasCost), values);
    mass = f64x2.add(mass, f64x2.abs(u));
    first = f64x2.add(first, h);
    second = madd64(h, h, second);
    active = i64x2.sub(active, f64x2.gt(h, zero));
  }
  const value = hsum64(values), rows = i32x4.extract_lane(active, 0) + i32x4.extract_lane(active, 2);
  addSums(sums, value, isSmooth ? value : 0, 0, wrong, hsum64(mass), hsum64(first), hsum64(second), rows);
}

@binding
function lossWorkBytes(count: i32): usize {
  return 32 * <usize>(count + 1);
}

/**
 * Evaluates a loss with one output. Writes c u to U (f64) and c h to H (f32), where c are the rows' `weights`.
 *
 *   parameter   ε, δ or the Tweedie power; for classes, the one with y = 1
 *   sigma       σ. HUBER, LOGISTIC: the least curvature of the linear part, as a fraction of the majorizing parabola's
 *   slack       widens the margin, or narrows the tube, of the smoothed loss
 *   duals       c u₀, f64; 0 for a loss that is not smoothed
 *   sums +=     `LossSums`
 *   work        `lossWorkBytes`. U and `duals` also have room for one more row
 */
export function loss_evaluate(
  loss: i32, parameter: f64, sigma: f64, slack: f64, count: i32, directory: usize, weights: usize, offsets: usize,
  duals: usize, Z: usize, U: usize, H: usize, sums: usize, work: usize,
): void {
  const bytes = <usize>count << 3, padded = (bytes + 8) & ~15, positive = loss <= HINGE ? <i32>parameter : 0;
  const S = work, W = S + padded, V = W + padded, C = V + padded, one = load<i64>(ARTANH);
  let wrong = 0;
  for (let i: usize = 0; i < bytes; i += 8, directory += 16) {
    store<f64>(S + i, offsets ? load<f64>(Z + i) + load<f64>(offsets + i) : load<f64>(Z + i));
    store<i64>(W + i, weights ? load<i64>(weights + i) : one);
    const isNegative = load<i32>(directory, 12) != positive;
    if (loss <= HINGE) store<i64>(U + i, one | (i64(isNegative) << 63));
    else v128.store64_lane(U + i, f64x2.promote_low_f32x4(v128.load32_zero(directory, 12)), 0);
    wrong += i32(isNegative == load<i64>(Z + i) > 0);
  }
  // A row of cost 0 completes the last pair.
  if (count & 1) {
    for (let part = S; part <= C; part += padded) store<f64>(part + bytes, 0);
    store<f64>(U + bytes, 1);
  }
  const isSmooth = duals == 0;
  if (loss == LOGISTIC) differentiateLogistic(sigma, bytes, S, U, V, C);
  else if (loss == DEVIANCE) differentiateDeviance(parameter, bytes, S, U, V, C);
  else if (isSmooth) differentiateSquares(loss, parameter, sigma, bytes, S, U, V, C);
  else differentiateSmoothed(loss, parameter, sigma, slack, bytes, W, duals, S, U, V, C, sums);
  weighRows(isSmooth, wrong, bytes, W, V, C, U, H, sums);
}

function addSums(
  sums: usize, smoothed: f64, exact: f64, gap: f64, wrong: i32, mass: f64, first: f64, second: f64, active: i32,
): void {
  const to = changetype<LossSums>(sums);
  to.smoothed += smoothed;
  to.loss += exact;
  to.rowGaps += gap;
  to.wrong += <f64>wrong;
  to.mass += mass;
  to.curvature += first;
  to.curvatureSquares += second;
  to.active += <f64>active;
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

/** Multiplies each row of Z by its Hessian. H is f64 here, and no row of it is 0. Both are padded to an even length. */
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

function sumSquares(storage: i32, d: i32, x: usize): f64 {
  let sums = f32x4.splat(0), j: usize = 0;
  for (; j + 4 <= <usize>d; j += 4) {
    const values = loadValues4(storage, x, j);
    sums = mulAdd<f32>(values, values, sums);
  }
  let sum = hsum(sums);
  for (; j < <usize>d; j++) sum += loadValue(storage, x, j) * loadValue(storage, x, j);
  return <f64>sum;
}

/**
 * Replaces the dense rows of little curvature by a systematic sample of them. With t the trace of its Hessian, a row is
 * drawn with the probability p = min(1, max(t / spacing, t ‖x‖² / ridge)), and its curvatures in H are divided by p. Those
 * of the other rows become 0, and they no longer count as active in `sums`. `carry`: as in curvature_sample.
 */
export function curvature_thin(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, width: i32, spacing: f64, ridge: f64, carry: f64,
  H: usize, sums: usize,
): f64 {
  const rowBytes = <usize>width << 2, perSquare = <f64>scale * <f64>scale / ridge;
  for (let i = 0; i < count; i++, directory += 16, H += rowBytes) {
    let total: f64 = 0, pairs: f64 = 0;
    for (let k: usize = 0; k < rowBytes; k += 4) {
      pairs += total * <f64>load<f32>(H + k);
      total += <f64>load<f32>(H + k);
    }
    const trace = width == 1 ? total : 2 * pairs / total;
    if (total == 0 || !(trace < spacing)) continue;
    const p = trace * max(1 / spacing, perSquare * sumSquares(storage, d, load<usize>(directory)));
    if (!(p < 1)) continue;
    carry += p;
    const factor = carry < 1 ? 0 : 1 / p;
    if (factor == 0) changetype<LossSums>(sums).active -= 1;
    else carry -= 1;
    for (let k: usize = 0; k < rowBytes; k += 4) store<f32>(H + k, <f32>(factor * <f64>load<f32>(H + k)));
  }
  return carry;
}
