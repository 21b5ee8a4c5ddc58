// Interior point method for SVMs and ε-insensitive regression, for data with few columns. Its Newton steps need only
// the Gram matrix, and do not depend on the scale of the columns. ascent.ts defines the loss.
//
// A side is a direction σ in which a row's error is penalized. Classification has one side, σ = y; regression has two,
// σ = ±1. β = Σ σα with α ≥ 0. With the error t = σ(y − z) − ε, its slack s and its excess ξ:
//
//   s − ξ = −t        αs = μ, (c − α)ξ = μ, and μ falls to 0        l2 w = Σ βx, Σ β = 0
//
// A step changes z by q = x·Δw + Δb, and each α by θ (m/α − n/(c − α) + t − σq), with θ = 1/(s/α + ξ/(c − α)). So
// Δw solves (l2 I + Σ θxxᵀ) Δw = Σ (β + …) x − l2 w. The matrix is the same for any m and n (Ferris and Munson 2002).
// Predictor-corrector (Mehrotra 1992): the predictor step aims at m = n = 0, and estimates Δα Δs and Δα Δξ. The
// corrector step, which is the one taken, aims at m = μ − Δα Δs and n = μ + Δα Δξ.
//
// `sides` holds three f64 per side: α, s and ξ. `z` holds three per row: z, the predictor's q and the corrector's q.
import { addOuter } from '../linalg/gram';
import { openRow, rowColumns, rowValues } from '../data';
import { isExcluded, loadLabel, NUMBERS } from './ascent';

/** θ = 1/(s/α + ξ/(c − α)) for one side. */
// @ts-ignore: decorator
@inline
function computeTheta(side: usize, c: f64): f64 {
  const alpha = load<f64>(side);
  return 1 / (load<f64>(side, 8) / alpha + load<f64>(side, 16) / (c - alpha));
}

/** Δα of the predictor step. */
// @ts-ignore: decorator
@inline
function predictorChange(theta: f64, t: f64, q: f64): f64 {
  return theta * (t - q);
}

/** m, the corrector's target for αs. change: the predictor's Δα. */
// @ts-ignore: decorator
@inline
function lowerTarget(side: usize, mu: f64, change: f64): f64 {
  return mu + change * load<f64>(side, 8) * (1 + change / load<f64>(side));
}

/** n, the corrector's target for (c − α)ξ. */
// @ts-ignore: decorator
@inline
function upperTarget(side: usize, c: f64, mu: f64, change: f64): f64 {
  return mu - change * load<f64>(side, 16) * (1 - change / (c - load<f64>(side)));
}

/** x·w + w_d for a row of n (column, value) pairs. */
// @ts-ignore: decorator
@inline
export function computeScore(n: i32, columns: usize, values: usize, d: i32, w: usize): f64 {
  let sum = load<f64>(w + (<usize>d << 3));
  for (let k: usize = 0; k < <usize>n << 2; k += 4) {
    sum += <f64>load<f32>(values + k) * load<f64>(w + (<usize>load<u32>(columns + k) << 3));
  }
  return sum;
}

/** Initializes the sides on the central path, at the scores of w. delta: the smaller of the initial s and ξ. */
export function interior_begin(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, wanted: i32, epsilon: f64,
  costs: usize, w: usize, delta: f64, sides: usize, z: usize, work: usize,
): void {
  const sideBytes: usize = wanted == NUMBERS ? 48 : 24;
  for (let i = 0; i < count; i++, directory += 16, sides += sideBytes, z += 24) {
    const n = openRow(storage, directory, d, scale, work);
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    const y = loadLabel(directory, wanted), c = load<f64>(costs + (<usize>i << 3));
    const score = computeScore(n, columns, values, d, w);
    store<f64>(z, score);
    let sign: f64 = wanted == NUMBERS ? 1 : y;
    for (let side = sides; side < sides + sideBytes; side += 24, sign = -sign) {
      const t = sign * (y - score) - epsilon, xi = max<f64>(t, 0) + delta, s = xi - t;
      store<f64>(side, c * xi / (s + xi));
      store<f64>(side, s, 8);
      store<f64>(side, xi, 16);
    }
  }
}

/**
 * Applies the previous corrector step (length `step`, target `mu`), then accumulates the next system: G += Σ θxxᵀ and
 * the predictor's r += Σ (β + …) x. x has a 1 appended for the intercept. G: lower triangle of (d + 1)² f64. mask: as
 * in margin_measure.
 */
export function interior_system(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, wanted: i32, epsilon: f64,
  costs: usize, mask: usize, step: f64, mu: f64, sides: usize, z: usize, G: usize, r: usize, work: usize,
): void {
  const sideBytes: usize = wanted == NUMBERS ? 48 : 24;
  for (let i = 0; i < count; i++, directory += 16, sides += sideBytes, z += 24) {
    if (isExcluded(i, mask, costs)) continue;
    const y = loadLabel(directory, wanted), c = load<f64>(costs + (<usize>i << 3));
    if (step > 0) moveRow(y, c, wanted, epsilon, step, mu, sides, z);
    let weight: f64 = 0, slope: f64 = 0, sign: f64 = wanted == NUMBERS ? 1 : y;
    for (let side = sides; side < sides + sideBytes; side += 24, sign = -sign) {
      const theta = computeTheta(side, c);
      weight += theta;
      slope += sign * (load<f64>(side) + predictorChange(theta, sign * (y - load<f64>(z)) - epsilon, 0));
    }
    const n = unpackPairs(storage, directory, d, scale, work);
    addOuter(n, work, work + (<usize>(d + 16) << 2), weight, d + 1, G);
    addTo(n, work, work + (<usize>(d + 16) << 2), slope, r);
  }
}

/** Writes the row's pairs to `work`, and appends (d, 1) for the intercept. Returns their count. */
// @ts-ignore: decorator
@inline
export function unpackPairs(storage: i32, entry: usize, d: i32, scale: f32, work: usize): i32 {
  const n = openRow(storage, entry, d, scale, work), values = work + (<usize>(d + 16) << 2);
  if (rowColumns(storage, entry, work) != work) {
    const from = rowColumns(storage, entry, work), to = rowValues(storage, entry, d, work);
    // For short rows a loop is faster than memory.copy. It may copy past the row's end; `work` has room for that.
    for (let at: usize = 0; at < <usize>n << 2; at += 16) {
      v128.store(work + at, v128.load(from + at));
      v128.store(values + at, v128.load(to + at));
    }
  }
  store<i32>(work + (<usize>n << 2), d);
  store<f32>(values + (<usize>n << 2), 1);
  return n + 1;
}

/** out += a·x for a row of n (column, value) pairs. */
// @ts-ignore: decorator
@inline
export function addTo(n: i32, columns: usize, values: usize, a: f64, out: usize): void {
  for (let k: usize = 0; k < <usize>n << 2; k += 4) {
    const cell = out + (<usize>load<u32>(columns + k) << 3);
    store<f64>(cell, load<f64>(cell) + a * <f64>load<f32>(values + k));
  }
}

/** Applies the corrector step to one row, with step length `step`. */
function moveRow(
  y: f64, c: f64, wanted: i32, epsilon: f64, step: f64, mu: f64, sides: usize, z: usize,
): void {
  const from = load<f64>(z), first = load<f64>(z, 8), q = load<f64>(z, 16);
  const last = sides + (wanted == NUMBERS ? 48 : 24);
  let sign: f64 = wanted == NUMBERS ? 1 : y;
  for (let side = sides; side < last; side += 24, sign = -sign) {
    const alpha = load<f64>(side), s = load<f64>(side, 8), xi = load<f64>(side, 16);
    const theta = computeTheta(side, c), t = sign * (y - from) - epsilon;
    const predicted = predictorChange(theta, t, sign * first);
    const m = lowerTarget(side, mu, predicted), n = upperTarget(side, c, mu, predicted);
    const change = theta * (t + m / alpha - n / (c - alpha) - sign * q);
    store<f64>(side, alpha + step * change);
    store<f64>(side, s + step * ((m - s * change) / alpha - s), 8);
    store<f64>(side, xi + step * ((n + xi * change) / (c - alpha) - xi), 16);
  }
  store<f64>(z, from + step * q);
}

/**
 * Accumulates six f64 in `sums` for the step of one side:
 *
 *   0       the largest relative decrease of α, s, c − α or ξ
 *   1 … 3   value, slope and curvature of αs + (c − α)ξ along the step
 *   4       the number of these products
 *   5       the loss before the step; t is the side's error
 */
// @ts-ignore: decorator
@inline
function measureSide(
  side: usize, c: f64, t: f64, change: f64, slack: f64, excess: f64, sums: usize,
): void {
  const alpha = load<f64>(side), s = load<f64>(side, 8), xi = load<f64>(side, 16), headroom = c - alpha;
  const maxRatio = max<f64>(max<f64>(-change / alpha, -slack / s), max<f64>(change / headroom, -excess / xi));
  const sum = alpha * s + headroom * xi;
  const slope = alpha * slack + s * change + headroom * excess - xi * change;
  const curvature = change * slack - change * excess;
  store<f64>(sums, max<f64>(load<f64>(sums), maxRatio));
  store<f64>(sums, load<f64>(sums, 8) + sum, 8);
  store<f64>(sums, load<f64>(sums, 16) + slope, 16);
  store<f64>(sums, load<f64>(sums, 24) + curvature, 24);
  store<f64>(sums, load<f64>(sums, 32) + 2, 32);
  if (t > 0) store<f64>(sums, load<f64>(sums, 40) + c * t, 40);
}

/**
 * Evaluates the predictor step w on each row. Accumulates the corrector's extra right-hand side in r, as two vectors of
 * d + 1 f64: the constant part, then the coefficient of μ.
 */
export function interior_foretell(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, wanted: i32, epsilon: f64,
  costs: usize, mask: usize, w: usize, sides: usize, z: usize, sums: usize, r: usize, work: usize,
): void {
  const sideBytes: usize = wanted == NUMBERS ? 48 : 24;
  for (let i = 0; i < count; i++, directory += 16, sides += sideBytes, z += 24) {
    if (isExcluded(i, mask, costs)) continue;
    const n = unpackPairs(storage, directory, d, scale, work), values = work + (<usize>(d + 16) << 2);
    const y = loadLabel(directory, wanted), c = load<f64>(costs + (<usize>i << 3));
    const q = computeScore(n - 1, work, values, d, w);
    store<f64>(z, q, 8);
    let constantPart: f64 = 0, forMu: f64 = 0, sign: f64 = wanted == NUMBERS ? 1 : y;
    for (let side = sides; side < sides + sideBytes; side += 24, sign = -sign) {
      const theta = computeTheta(side, c), alpha = load<f64>(side), headroom = c - alpha;
      const t = sign * (y - load<f64>(z)) - epsilon, change = predictorChange(theta, t, sign * q);
      const slack = -load<f64>(side, 8) * (1 + change / alpha), excess = -load<f64>(side, 16) * (1 - change / headroom);
      measureSide(side, c, t, change, slack, excess, sums);
      constantPart += sign * theta * (lowerTarget(side, 0, change) / alpha - upperTarget(side, c, 0, change) / headroom);
      forMu += sign * theta * (1 / alpha - 1 / headroom);
    }
    addTo(n, work, values, constantPart, r);
    addTo(n, work, values, forMu, r + (<usize>(d + 1) << 3));
  }
}

/** Evaluates the corrector step w, with target mu, on each row: stores q, and adds to `sums` as measureSide does. */
export function interior_step(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, wanted: i32, epsilon: f64,
  costs: usize, mask: usize, mu: f64, w: usize, sides: usize, z: usize, sums: usize, work: usize,
): void {
  const sideBytes: usize = wanted == NUMBERS ? 48 : 24;
  for (let i = 0; i < count; i++, directory += 16, sides += sideBytes, z += 24) {
    if (isExcluded(i, mask, costs)) continue;
    const n = openRow(storage, directory, d, scale, work);
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    const y = loadLabel(directory, wanted), c = load<f64>(costs + (<usize>i << 3));
    const q = computeScore(n, columns, values, d, w);
    store<f64>(z, q, 16);
    let sign: f64 = wanted == NUMBERS ? 1 : y;
    for (let side = sides; side < sides + sideBytes; side += 24, sign = -sign) {
      const alpha = load<f64>(side), s = load<f64>(side, 8), xi = load<f64>(side, 16), headroom = c - alpha;
      const theta = computeTheta(side, c), t = sign * (y - load<f64>(z)) - epsilon;
      const predicted = predictorChange(theta, t, sign * load<f64>(z, 8));
      const m = lowerTarget(side, mu, predicted), other = upperTarget(side, c, mu, predicted);
      const change = theta * (t + m / alpha - other / headroom - sign * q);
      measureSide(side, c, t, change, (m - s * change) / alpha - s, (other + xi * change) / headroom - xi, sums);
    }
  }
}

/** Applies the final step, writes each row's β to `beta`, and adds Σ βx to r. x has a 1 appended. */
export function interior_end(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, wanted: i32, epsilon: f64,
  costs: usize, mask: usize, step: f64, mu: f64, sides: usize, z: usize, beta: usize, r: usize, work: usize,
): void {
  const sideBytes: usize = wanted == NUMBERS ? 48 : 24;
  for (let i = 0; i < count; i++, directory += 16, sides += sideBytes, z += 24) {
    if (isExcluded(i, mask, costs)) continue;
    const y = loadLabel(directory, wanted), c = load<f64>(costs + (<usize>i << 3));
    if (step > 0) moveRow(y, c, wanted, epsilon, step, mu, sides, z);
    let rowBeta: f64 = 0, sign: f64 = wanted == NUMBERS ? 1 : y;
    for (let side = sides; side < sides + sideBytes; side += 24, sign = -sign) rowBeta += sign * load<f64>(side);
    store<f64>(beta + (<usize>i << 3), rowBeta);
    const n = unpackPairs(storage, directory, d, scale, work);
    addTo(n, work, work + (<usize>(d + 16) << 2), rowBeta, r);
  }
}
