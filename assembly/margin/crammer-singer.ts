// Interior point method for the multiclass SVM, for data with few columns. Its Newton steps need only Gram matrices,
// and do not depend on the scale of the columns. classes.ts defines the loss.
//
// ξ is an upper bound on a row's u_k = z_k + [k ≠ y], with the slacks s_k = ξ − u_k > 0:
//
//   α_k s_k = μ, Σ α = c, and μ falls to 0        l2 W = Σ x (c e_y − α)ᵀ
//
// A step changes z by q = ΔWᵀx, and α by a + Mq with M = diag D − DDᵀ/T, D_k = α_k/s_k, T = Σ D. So ΔW solves
// l2 ΔW + Σ x (Mq)ᵀ = Σ x (c e_y − α − a)ᵀ − l2 W. As in interior.ts, a predictor step aims at αs = 0 and estimates
// Δα Δs. The corrector step aims at αs = m = μ − Δα Δs.
//
// Stored per row: α (K f64, padded to an even count); ξ; and three vectors like α: z, predictor q and corrector q.
import { addOuter } from '../linalg/gram';
import { addGradient, computeScores } from '../models/row-products';
import { isExcluded } from './ascent';
import { unpackPairs } from './interior';

/** Padding after each f64 buffer in `work`, in bytes. */
const PADDING: usize = 32;

// @ts-ignore: decorator
@inline
function computeSlack(xi: f64, z: usize, y: usize, k: usize): f64 {
  return xi - load<f64>(z + k) - f64(k != y);
}

/** Δξ of a step that changes z by q and aims at αs = m (at 0 if the pointer m is 0). `end`: bytes of K f64. */
function boundChange(end: usize, y: usize, c: f64, xi: f64, alpha: usize, z: usize, q: usize, m: usize): f64 {
  let total: f64 = 0, sum = -c;
  for (let k: usize = 0; k < end; k += 8) {
    const s = computeSlack(xi, z, y, k), D = load<f64>(alpha + k) / s;
    total += D;
    sum += D * load<f64>(q + k);
    if (m) sum += load<f64>(m + k) / s;
  }
  return sum / total;
}

/** m ← μ − Δα Δs, with Δα and Δs from the predictor step, which changes z by q. */
function computeTargets(end: usize, y: usize, c: f64, xi: f64, alpha: usize, z: usize, q: usize, mu: f64, m: usize): void {
  const bound = boundChange(end, y, c, xi, alpha, z, q, 0);
  for (let k: usize = 0; k < end; k += 8) {
    const s = computeSlack(xi, z, y, k), slack = bound - load<f64>(q + k);
    store<f64>(m + k, mu + load<f64>(alpha + k) * (1 + slack / s) * slack);
  }
}

/** Applies the corrector step to one row, with step length `step`. */
function moveRow(end: usize, y: usize, c: f64, step: f64, mu: f64, at: usize, alpha: usize, z: usize, bytes: usize, m: usize): void {
  const xi = load<f64>(at), q = z + 2 * bytes;
  computeTargets(end, y, c, xi, alpha, z, z + bytes, mu, m);
  const bound = boundChange(end, y, c, xi, alpha, z, q, m);
  for (let k: usize = 0; k < end; k += 8) {
    const s = computeSlack(xi, z, y, k), mass = load<f64>(alpha + k), change = load<f64>(q + k);
    const next = (load<f64>(m + k) - mass * (bound - change)) / s;
    store<f64>(alpha + k, mass + step * (next - mass));
    store<f64>(z + k, load<f64>(z + k) + step * change);
  }
  store<f64>(at, xi + step * bound);
}

/** Initializes the rows on the central path, at the scores of W. delta: the slack of a row's largest score. */
export function together_begin(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, rowBytes: i32, costs: usize, mask: usize,
  w: usize, delta: f64, alpha: usize, bounds: usize, z: usize, work: usize,
): void {
  const bytes = <usize>rowBytes, end = <usize>K << 3;
  for (let i = 0; i < count; i++, directory += 16, alpha += bytes, z += 3 * bytes) {
    if (isExcluded(i, mask, costs)) continue;
    const y = <usize>load<i32>(directory, 12) << 3, c = load<f64>(costs + (<usize>i << 3));
    const n = unpackPairs(storage, directory, d, scale, work);
    computeScores<f64>(n, work, work + (<usize>(d + 16) << 2), w, bytes, 0, z);
    let maxScore: f64 = -Infinity, sum: f64 = 0;
    for (let k: usize = 0; k < end; k += 8) maxScore = max<f64>(maxScore, load<f64>(z + k) + f64(k != y));
    const xi = maxScore + delta;
    for (let k: usize = 0; k < end; k += 8) sum += 1 / computeSlack(xi, z, y, k);
    for (let k: usize = 0; k < end; k += 8) store<f64>(alpha + k, c / (sum * computeSlack(xi, z, y, k)));
    store<f64>(bounds + (<usize>i << 3), xi);
  }
}

/**
 * Applies the previous corrector step (length `step`, target `mu`), then accumulates the next system. x has a 1
 * appended for the intercept.
 *
 *   G_kl += Σ M_kl xxᵀ              consecutive blocks for classes k ≥ l, each a lower triangle of (d + 1)² f64
 *   r    += Σ x (c e_y − α − a)ᵀ    the predictor's right-hand side, shaped like W
 */
export function together_system(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, rowBytes: i32, costs: usize, mask: usize,
  step: f64, mu: f64, alpha: usize, bounds: usize, z: usize, G: usize, r: usize, work: usize,
): void {
  const bytes = <usize>rowBytes, end = <usize>K << 3, block = (<usize>(d + 1) * <usize>(d + 1)) << 3;
  const D = work, v = D + bytes + PADDING, pairs = v + bytes + PADDING, values = pairs + (<usize>(d + 16) << 2);
  for (let i = 0; i < count; i++, directory += 16, alpha += bytes, z += 3 * bytes) {
    if (isExcluded(i, mask, costs)) continue;
    const y = <usize>load<i32>(directory, 12) << 3, c = load<f64>(costs + (<usize>i << 3));
    const at = bounds + (<usize>i << 3);
    if (step > 0) moveRow(end, y, c, step, mu, at, alpha, z, bytes, v);
    const xi = load<f64>(at);
    let total: f64 = 0;
    for (let k: usize = 0; k < end; k += 8) {
      const ratio = load<f64>(alpha + k) / computeSlack(xi, z, y, k);
      store<f64>(D + k, ratio);
      total += ratio;
    }
    store<f64>(v + bytes - 8, 0);
    for (let k: usize = 0; k < end; k += 8) store<f64>(v + k, c * (f64(k == y) - load<f64>(D + k) / total));
    const n = unpackPairs(storage, directory, d, scale, pairs);
    addGradient<f64>(n, pairs, values, v, r, bytes);
    let to = G;
    for (let k: usize = 0; k < end; k += 8) {
      const share = load<f64>(D + k) / total;
      // Computes D_k − D_k²/T without cancellation: the row's own class often makes up nearly all of T.
      let others: f64 = 0;
      for (let l: usize = 0; l < end; l += 8) others += l == k ? 0 : load<f64>(D + l);
      for (let l: usize = 0; l < k; l += 8, to += block) addOuter(n, pairs, values, -share * load<f64>(D + l), d + 1, to);
      addOuter(n, pairs, values, share * others, d + 1, to);
      to += block;
    }
  }
}

/**
 * Assembles the blocks of G into A, a lower triangle with one row per element of W. The diagonal grows by the fraction
 * `slack`, plus l2 for weights. The last class's intercept is fixed, since only differences matter; without
 * `intercept`, all are fixed.
 */
export function together_matrix(
  K: i32, rowBytes: i32, d: i32, intercept: i32, l2: f64, slack: f64, G: usize, A: usize,
): void {
  const cells = rowBytes >> 3, n = cells * (d + 1), side = <usize>(d + 1), free = intercept ? K - 1 : 0;
  memory.fill(A, 0, (<usize>n * <usize>n) << 3);
  for (let j = 0; j <= d; j++) {
    for (let k = 0; k < cells; k++) {
      const index = j * cells + k, row = A + ((<usize>index * <usize>n) << 3);
      if (k >= K || (j == d && k >= free)) {
        store<f64>(row + (<usize>index << 3), 1);
        continue;
      }
      for (let i = 0; i <= j; i++) {
        const from = (<usize>j * side + <usize>i) << 3;
        for (let l = 0; l < K && i * cells + l <= index; l++) {
          const block = <usize>(k > l ? (k * (k + 1)) / 2 + l : (l * (l + 1)) / 2 + k) * side * side;
          store<f64>(row + (<usize>(i * cells + l) << 3), load<f64>(G + (block << 3) + from));
        }
      }
      const diagonal = load<f64>(row + (<usize>index << 3));
      store<f64>(row + (<usize>index << 3), diagonal + slack * diagonal + (j < d ? l2 : 0));
    }
  }
}

/** Accumulates six f64 in `sums` for the step of one row, like measureSide in interior.ts. */
function measureRow(end: usize, y: usize, c: f64, xi: f64, alpha: usize, z: usize, q: usize, m: usize, sums: usize): void {
  const bound = boundChange(end, y, c, xi, alpha, z, q, m);
  let maxRatio = load<f64>(sums), sum: f64 = 0, slope: f64 = 0, curvature: f64 = 0, largest: f64 = -Infinity;
  for (let k: usize = 0; k < end; k += 8) {
    const s = computeSlack(xi, z, y, k), mass = load<f64>(alpha + k), slack = bound - load<f64>(q + k);
    const change = ((m ? load<f64>(m + k) : 0) - mass * slack) / s - mass;
    maxRatio = max<f64>(maxRatio, max<f64>(-change / mass, -slack / s));
    sum += mass * s;
    slope += mass * slack + s * change;
    curvature += change * slack;
    largest = max<f64>(largest, xi - s);
  }
  store<f64>(sums, maxRatio);
  store<f64>(sums, load<f64>(sums, 8) + sum, 8);
  store<f64>(sums, load<f64>(sums, 16) + slope, 16);
  store<f64>(sums, load<f64>(sums, 24) + curvature, 24);
  store<f64>(sums, load<f64>(sums, 32) + <f64>(end >> 3), 32);
  store<f64>(sums, load<f64>(sums, 40) + c * (largest - load<f64>(z + y)), 40);
}

/**
 * Evaluates the predictor step W on each row. Accumulates the corrector's extra right-hand side in r, as two matrices
 * shaped like W: the constant part, then the coefficient of μ.
 */
export function together_foretell(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, rowBytes: i32, costs: usize, mask: usize,
  w: usize, alpha: usize, bounds: usize, z: usize, sums: usize, r: usize, work: usize,
): void {
  const bytes = <usize>rowBytes, end = <usize>K << 3, forMu = r + <usize>(d + 1) * bytes;
  const m = work, v = m + bytes + PADDING, pairs = v + bytes + PADDING, values = pairs + (<usize>(d + 16) << 2);
  for (let i = 0; i < count; i++, directory += 16, alpha += bytes, z += 3 * bytes) {
    if (isExcluded(i, mask, costs)) continue;
    const y = <usize>load<i32>(directory, 12) << 3, c = load<f64>(costs + (<usize>i << 3));
    const xi = load<f64>(bounds + (<usize>i << 3)), q = z + bytes;
    const n = unpackPairs(storage, directory, d, scale, pairs);
    computeScores<f64>(n, pairs, values, w, bytes, 0, q);
    measureRow(end, y, c, xi, alpha, z, q, 0, sums);
    computeTargets(end, y, c, xi, alpha, z, q, 0, m);
    store<f64>(v + bytes - 8, 0);
    addTargets(end, y, xi, alpha, z, m, v);
    addGradient<f64>(n, pairs, values, v, r, bytes);
    for (let k: usize = 0; k < end; k += 8) store<f64>(m + k, 1);
    addTargets(end, y, xi, alpha, z, m, v);
    addGradient<f64>(n, pairs, values, v, forMu, bytes);
  }
}

/** v ← the part of −a that depends on the target m. */
function addTargets(end: usize, y: usize, xi: f64, alpha: usize, z: usize, m: usize, v: usize): void {
  let total: f64 = 0, sum: f64 = 0;
  for (let k: usize = 0; k < end; k += 8) {
    const s = computeSlack(xi, z, y, k);
    total += load<f64>(alpha + k) / s;
    sum += load<f64>(m + k) / s;
  }
  for (let k: usize = 0; k < end; k += 8) {
    store<f64>(v + k, (load<f64>(alpha + k) * (sum / total) - load<f64>(m + k)) / computeSlack(xi, z, y, k));
  }
}

/** Evaluates the corrector step W, with target mu, on each row: stores q, and adds to `sums` as `measureRow` does. */
export function together_step(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, rowBytes: i32, costs: usize, mask: usize,
  mu: f64, w: usize, alpha: usize, bounds: usize, z: usize, sums: usize, work: usize,
): void {
  const bytes = <usize>rowBytes, end = <usize>K << 3;
  const m = work, pairs = m + bytes + PADDING, values = pairs + (<usize>(d + 16) << 2);
  for (let i = 0; i < count; i++, directory += 16, alpha += bytes, z += 3 * bytes) {
    if (isExcluded(i, mask, costs)) continue;
    const y = <usize>load<i32>(directory, 12) << 3, c = load<f64>(costs + (<usize>i << 3));
    const xi = load<f64>(bounds + (<usize>i << 3)), q = z + 2 * bytes;
    const n = unpackPairs(storage, directory, d, scale, pairs);
    computeScores<f64>(n, pairs, values, w, bytes, 0, q);
    computeTargets(end, y, c, xi, alpha, z, z + bytes, mu, m);
    measureRow(end, y, c, xi, alpha, z, q, m, sums);
  }
}

/** Applies the final step, and adds Σ x (c e_y − α)ᵀ to r. */
export function together_end(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, rowBytes: i32, costs: usize, mask: usize,
  step: f64, mu: f64, alpha: usize, bounds: usize, z: usize, r: usize, work: usize,
): void {
  const bytes = <usize>rowBytes, end = <usize>K << 3;
  const v = work, pairs = v + bytes + PADDING, values = pairs + (<usize>(d + 16) << 2);
  for (let i = 0; i < count; i++, directory += 16, alpha += bytes, z += 3 * bytes) {
    if (isExcluded(i, mask, costs)) continue;
    const y = <usize>load<i32>(directory, 12) << 3, c = load<f64>(costs + (<usize>i << 3));
    if (step > 0) moveRow(end, y, c, step, mu, bounds + (<usize>i << 3), alpha, z, bytes, v);
    store<f64>(v + bytes - 8, 0);
    for (let k: usize = 0; k < end; k += 8) store<f64>(v + k, (k == y ? c : 0) - load<f64>(alpha + k));
    const n = unpackPairs(storage, directory, d, scale, pairs);
    addGradient<f64>(n, pairs, values, v, r, bytes);
  }
}
