// Supervised topics: draws the classes' weights η_t and the augmenting variables λ, given the topics z (Zhu et al.
// 2014, sections 4.1 and 4.2). ζ_dt = ℓ − y η_t·z̄_d.
//
//   λ_dt⁻¹ ~ inverse Gaussian(1 / (c |ζ_dt|), 1)
//   η_t ~ N(Σ b, Σ),   Σ⁻¹ = I + c² Σ_d z̄_d z̄_dᵀ / λ_dt,   b = c Σ_d y (λ_dt + c ℓ) / λ_dt · z̄_d
import { cholesky_solve_vector } from '../linalg/cholesky';
import { normal, uniform } from '../random';
import { hasLabel, MedldaPlan } from './plan';
import { dotCounts } from './sample';

/** Lower bound of λ, so that computations with 1 / λ stay accurate in f32. */
// @ts-ignore: decorator
@inline
const MIN_LAMBDA: f64 = 1e-6;

/**
 * Draws λ, where λ⁻¹ is inverse Gaussian with mean 1/m and shape 1, by the method of Michael, Schucany and Haas
 * (1976). The method solves a quadratic equation, and returns either its root x or m⁻²/x. This code computes 1/x
 * directly, which avoids cancellation and also works for m = 0, where λ has a χ² distribution.
 */
// @ts-ignore: decorator
@inline
function drawLambda(m: f64, random: usize): f64 {
  const n = normal(random), v = n * n;
  const root = m + 0.5 * (v + sqrt(v * v + 4 * v * m));
  return uniform(random) * (root + m) <= root ? root : m * m / root;
}

/**
 * Draws λ for documents [first, last). Adds Σ max(0, ζ) to sums[0] and the number of labelled documents to sums[1]
 * (f64). Returns how many of them η_t·z̄ classifies correctly.
 */
export function medlda_lambda(first: i32, last: i32, plan: usize, sums: usize, random: usize): i32 {
  const fields = changetype<MedldaPlan>(plan);
  const classes = fields.classes, bytes = <usize>fields.rowBytes;
  const starts = fields.starts, targets = fields.targets;
  const c = fields.cost, margin = fields.margin;
  let hinge: f64 = 0, labelled = 0, correct = 0;
  for (let d = first; d < last; d++) {
    const target = load<i32>(targets + (<usize>d << 2));
    const n = load<i32>(starts + (<usize>d << 2), 4) - load<i32>(starts + (<usize>d << 2));
    if (target < 0) continue;
    const counts = fields.counts + <usize>d * bytes;
    const lambda = fields.lambda + (<usize>(d * classes) << 2);
    let eta = fields.eta, best = 0, bestScore: f32 = 0;
    for (let t = 0; t < classes; t++, eta += bytes) {
      const score = dotCounts(bytes, eta, counts) / <f32>max(n, 1);
      if (t == 0 || score > bestScore) {
        bestScore = score;
        best = t;
      }
      const zeta = margin - <f64>(hasLabel(target, t, fields) ? score : -score);
      hinge += max<f64>(0, zeta);
      const value = drawLambda(c * abs(zeta), random);
      store<f32>(lambda + (<usize>t << 2), <f32>max(MIN_LAMBDA, value));
    }
    labelled++;
    correct += i32(hasLabel(target, best, fields));
  }
  store<f64>(sums, load<f64>(sums) + hinge);
  store<f64>(sums, load<f64>(sums, 8) + <f64>labelled, 8);
  return correct;
}

/**
 * Adds documents [first, last) to Σ⁻¹ (K × K f64, the lower triangle) and b (K × f64) of class t. If `first` is 0, it
 * initializes both. work: `weightsWorkBytes`.
 */
export function medlda_system(
  t: i32, first: i32, last: i32, plan: usize, P: usize, b: usize, work: usize,
): void {
  const fields = changetype<MedldaPlan>(plan);
  const k = fields.k, bytes = <usize>fields.rowBytes, row = <usize>k << 3;
  const classes = fields.classes, starts = fields.starts;
  const targets = fields.targets, lambdas = fields.lambda;
  const c = fields.cost, margin = c * fields.margin;
  const values = work, offsets = work + row;
  if (first == 0) {
    memory.fill(P, 0, row * <usize>k);
    memory.fill(b, 0, row);
    for (let i: usize = 0; i < row; i += 8) store<f64>(P + i * <usize>k + i, 1);
  }
  for (let d = first; d < last; d++) {
    const target = load<i32>(targets + (<usize>d << 2));
    const n = load<i32>(starts + (<usize>d << 2), 4) - load<i32>(starts + (<usize>d << 2));
    if (target < 0 || n == 0) continue;
    const lambda = <f64>load<f32>(lambdas + (<usize>(d * classes + t) << 2));
    const share = c / <f64>n, linear = (lambda + margin) / lambda * (hasLabel(target, t, fields) ? share : -share);
    const weight = share * share / lambda, counts = fields.counts + <usize>d * bytes;
    let listBytes: usize = 0;
    for (let i: usize = 0; i < <usize>k; i++) {
      const topicCount = load<i32>(counts + (i << 2));
      if (topicCount == 0) continue;
      store<f64>(values + listBytes, <f64>topicCount);
      store<usize>(offsets + listBytes, i << 3);
      listBytes += 8;
    }
    for (let i: usize = 0; i < listBytes; i += 8) {
      const at = load<usize>(offsets + i), value = load<f64>(values + i);
      store<f64>(b + at, load<f64>(b + at) + linear * value);
      const matrixRow = P + at * <usize>k, scaled = weight * value;
      for (let j: usize = 0; j <= i; j += 8) {
        const cell = matrixRow + load<usize>(offsets + j);
        store<f64>(cell, load<f64>(cell) + scaled * load<f64>(values + j));
      }
    }
  }
}

/**
 * η_t ← a draw from N((L Lᵀ)⁻¹ b, (L Lᵀ)⁻¹), computed as (L Lᵀ)⁻¹ (b + L ε) with a standard normal ε. Adds the mean to
 * `sum` (K × f64), if given. b is overwritten. work: `weightsWorkBytes`.
 */
export function medlda_weights(
  t: i32, plan: usize, L: usize, b: usize, sum: usize, work: usize, random: usize,
): void {
  const fields = changetype<MedldaPlan>(plan);
  const k = fields.k, row = <usize>k << 3;
  const noise = work, mean = work + row;
  if (sum) {
    memory.copy(mean, b, row);
    cholesky_solve_vector(k, L, mean);
    for (let i: usize = 0; i < row; i += 8) store<f64>(sum + i, load<f64>(sum + i) + load<f64>(mean + i));
  }
  for (let i: usize = 0; i < row; i += 8) {
    store<f64>(noise + i, normal(random));
    let value = load<f64>(b + i);
    const matrixRow = L + i * <usize>k;
    for (let j: usize = 0; j <= i; j += 8) value += load<f64>(matrixRow + j) * load<f64>(noise + j);
    store<f64>(b + i, value);
  }
  cholesky_solve_vector(k, L, b);
  const eta = fields.eta + <usize>t * <usize>fields.rowBytes;
  for (let i: usize = 0; i < <usize>k; i++) store<f32>(eta + (i << 2), <f32>load<f64>(b + (i << 3)));
}

/**
 * η ← sums / samples, with K × f64 in `sums` for each class. `weights` gets the same numbers without padding, T × K
 * f32. Returns Σ η².
 */
export function medlda_mean(samples: f64, sums: usize, weights: usize, plan: usize): f64 {
  const fields = changetype<MedldaPlan>(plan);
  const k = <usize>fields.k, bytes = <usize>fields.rowBytes;
  let eta = fields.eta, squares: f64 = 0;
  for (let t = fields.classes; t > 0; t--, eta += bytes) {
    for (let i: usize = 0; i < k; i++, sums += 8, weights += 4) {
      const value = <f32>(load<f64>(sums) / samples);
      store<f32>(eta + (i << 2), value);
      store<f32>(weights, value);
      squares += <f64>value * <f64>value;
    }
  }
  return squares;
}
