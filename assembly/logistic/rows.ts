// Binary logistic regression over rows, in f64: loss, gradient, curvature, and products with the curvature.
//
//   F(v) = Σ_i c_i ln(1 + exp(−y_i z_i)),  z_i = x_i·v + v_d        y_i = −1 for class 0, +1 for class 1
//   gradient   Σ u_i x_i,      u_i = −c_i y_i a_i,  a_i = σ(−y_i z_i)     c_i: the weight of its class
//   curvature  Σ h_i x_i x_iᵀ, h_i = c_i a_i (1 − a_i), raised for misclassified rows: see blendCurvature
//
// Vectors over features have d + 1 f64; the last one is for the intercept.
import { exp64x2, log64 } from '../math';
import { hsum64 } from '../simd';
import { add } from './losses';
import { addRow, pairColumns, dotRow, loadPairs, pairValues } from './row';

/**
 * Number of rows in a group. Scores, slopes and gradient are computed group by group, so that the rows' entries stay
 * in the cache.
 */
const GROUP: i32 = 32;
/** For e below this threshold, ln(1 + e) is computed as e (1 − e/2 + e²/3 − e³/4 + e⁴/5). */
const SMALL: f64 = 1.0 / 1024;

// @ts-ignore: decorator
@inline
function pair(first: f64, second: f64): v128 {
  return f64x2.replace_lane(f64x2.splat(first), 1, second);
}

/**
 * Curvatures of two rows for a Newton step. For a misclassified row (m < 0) the loss is steep and nearly linear, so a
 * step with the curvature a (1 − a) overshoots. tanh(|m|/2) / 2|m| is safe: it is the curvature of the flattest
 * parabola that touches the loss at m and lies above it (Jaakkola and Jordan 2000). The two are blended: the further a
 * row's score has moved since the last step, the more weight the parabola gets. Near the optimum scores hardly move,
 * which leaves plain Newton steps.
 */
// @ts-ignore: decorator
@inline
function blendCurvature(m: v128, e: v128, inverse: v128, moved: v128): v128 {
  const one = f64x2.splat(1), exact = f64x2.mul(e, f64x2.mul(inverse, inverse));
  const far = f64x2.min(m, f64x2.splat(-1e-3));
  const steep = f64x2.div(f64x2.mul(f64x2.sub(one, e), inverse), f64x2.mul(f64x2.splat(-2), far));
  const bound = v128.bitselect(steep, f64x2.splat(0.25), f64x2.lt(m, f64x2.splat(-1e-3)));
  const more = f64x2.mul(f64x2.min(one, moved), f64x2.max(f64x2.splat(0), f64x2.sub(bound, exact)));
  return f64x2.add(exact, v128.and(more, f64x2.lt(m, f64x2.splat(0))));
}

/**
 * Computes losses, slopes and curvatures of up to GROUP rows. On entry `h` holds how far each score in `z` has moved;
 * on return, the curvatures. `u` gets the slopes. Adds to `sums` as logistic_evaluate describes.
 */
// @ts-ignore: decorator
@inline
function differentiateGroup(count: i32, directory: usize, c0: f64, c1: f64, z: usize, h: usize, u: usize, sums: usize): void {
  const zero = f64x2.splat(0), one = f64x2.splat(1);
  // Σ ln (1 + e) is computed as ln Π (1 + e), which takes one logarithm per class. If all e are tiny, 1 + e would
  // lose precision, so the Taylor series is used instead.
  let factors1 = one, factors0 = one, series = zero, largest = zero;
  let straight = zero, energy = zero, wrong = zero, curvature = zero;
  for (let i = 0; i < count; i += 2) {
    const second = i + 1 < count, at = <usize>i << 3, entry = directory + (<usize>i << 4);
    // If the number of rows is odd, the second lane of the last pair has undefined content, which is masked out.
    const inside = f64x2.gt(pair(1, second ? 1 : 0), zero);
    const moved = v128.and(inside, v128.load(h + at)), score = v128.and(inside, v128.load(z + at));
    const positive = f64x2.gt(pair(<f64>load<i32>(entry, 12), second ? <f64>load<i32>(entry, 28) : 0), zero);
    const weight = v128.and(inside, v128.bitselect(f64x2.splat(c1), f64x2.splat(c0), positive));
    const m = v128.bitselect(score, f64x2.neg(score), positive);
    const e = exp64x2(f64x2.neg(f64x2.abs(m))), inverse = f64x2.div(one, f64x2.add(one, e));
    const a = f64x2.mul(inverse, v128.bitselect(e, one, f64x2.gt(m, zero)));
    const mass = f64x2.mul(weight, a);

    const masked = v128.and(inside, e), factor = f64x2.add(one, masked);
    factors1 = f64x2.mul(factors1, v128.bitselect(factor, one, positive));
    factors0 = f64x2.mul(factors0, v128.bitselect(one, factor, positive));
    largest = f64x2.max(largest, masked);
    let term = f64x2.sub(f64x2.splat(0.25), f64x2.mul(e, f64x2.splat(0.2)));
    term = f64x2.sub(f64x2.splat(1.0 / 3), f64x2.mul(e, term));
    term = f64x2.sub(f64x2.splat(0.5), f64x2.mul(e, term));
    term = f64x2.sub(one, f64x2.mul(e, term));
    series = f64x2.add(series, f64x2.mul(weight, f64x2.mul(e, term)));
    straight = f64x2.add(straight, f64x2.mul(weight, f64x2.max(zero, f64x2.neg(m))));
    // Clamping m avoids 0 · ∞. It is safe: for a huge m, both a and a·m are practically 0.
    energy = f64x2.add(energy, f64x2.mul(mass, f64x2.min(m, f64x2.splat(1e3))));
    // A score of 0 predicts the first class.
    const right = v128.bitselect(f64x2.gt(score, zero), f64x2.le(score, zero), positive);
    wrong = f64x2.add(wrong, v128.andnot(v128.and(inside, one), right));

    const hessian = f64x2.mul(weight, blendCurvature(m, e, inverse, moved));
    curvature = f64x2.add(curvature, hessian);
    v128.store(u + at, v128.bitselect(f64x2.neg(mass), mass, positive));
    if (second) v128.store(h + at, hessian);
    else store<f64>(h + at, f64x2.extract_lane(hessian, 0));
  }
  let loss = hsum64(series);
  if (v128.any_true(f64x2.gt(largest, f64x2.splat(SMALL)))) {
    loss = c1 * log64(f64x2.extract_lane(factors1, 0) * f64x2.extract_lane(factors1, 1));
    loss += c0 * log64(f64x2.extract_lane(factors0, 0) * f64x2.extract_lane(factors0, 1));
  }
  loss += hsum64(straight);
  add(sums, loss);
  add(sums + 8, loss + hsum64(energy));
  add(sums + 16, hsum64(wrong));
  add(sums + 24, hsum64(curvature));
}

/**
 * Evaluates `count` rows at the weights w: z ← X·w, h ← the curvatures. Adds the gradient of class 0 at g, and of class
 * 1 at g + apart. Adds {Σ c loss, Σ c H(a), number of misclassified rows, Σ h} to the f64 at `sums`, where H is the
 * entropy and loss = H − a·m. z, h: count × f64. work: 2 (d + 16) · 4 bytes, plus 256 for the slopes of a group.
 */
export function logistic_evaluate(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, c0: f64, c1: f64,
  w: usize, z: usize, h: usize, g: usize, apart: usize, sums: usize, work: usize,
): void {
  const last = <usize>d << 3, slopes = work + (<usize>(2 * (d + 16)) << 2);
  const offset = load<f64>(w + last);
  for (let from = 0; from < count; from += GROUP) {
    const size = min(GROUP, count - from), rows = directory + (<usize>from << 4);
    const scores = z + (<usize>from << 3), hessians = h + (<usize>from << 3);
    for (let i: usize = 0; i < <usize>size; i++) {
      const entry = rows + (i << 4);
      const n = loadPairs(storage, entry, d, scale, work);
      const columns = pairColumns(storage, entry, work), values = pairValues(storage, entry, d, work);
      const score = dotRow(n, columns, values, d, scale, w) + offset;
      store<f64>(hessians + (i << 3), abs(score - load<f64>(scores + (i << 3))));
      store<f64>(scores + (i << 3), score);
    }
    differentiateGroup(size, rows, c0, c1, scores, hessians, slopes, sums);
    for (let i: usize = 0; i < <usize>size; i++) {
      const entry = rows + (i << 4), u = load<f64>(slopes + (i << 3));
      const n = loadPairs(storage, entry, d, scale, work);
      const columns = pairColumns(storage, entry, work), values = pairValues(storage, entry, d, work);
      const to = load<i32>(entry, 12) > 0 ? g + apart : g;
      addRow(n, columns, values, d, scale, u, to);
      add(to + last, u);
    }
  }
}

/** out += Σ h_i x_i (x_i·v), the product of the curvature matrix and v. work: 2 (d + 16) · 4 bytes. */
export function logistic_product(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, h: usize, v: usize, out: usize, work: usize,
): void {
  const last = <usize>d << 3;
  const offset = load<f64>(v + last);
  let sum: f64 = 0;
  for (let i = 0; i < count; i++, directory += 16, h += 8) {
    if (load<f64>(h) == 0) continue;
    const n = loadPairs(storage, directory, d, scale, work);
    const columns = pairColumns(storage, directory, work), values = pairValues(storage, directory, d, work);
    const a = load<f64>(h) * (dotRow(n, columns, values, d, scale, v) + offset);
    addRow(n, columns, values, d, scale, a, out);
    sum += a;
  }
  store<f64>(out + last, load<f64>(out + last) + sum);
}

/** out_j += Σ h_i x_ij², the diagonal of the curvature matrix. */
export function logistic_diagonal(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, h: usize, out: usize, work: usize,
): void {
  const last = <usize>d << 3;
  let sum: f64 = 0;
  for (let i = 0; i < count; i++, directory += 16, h += 8) {
    if (load<f64>(h) == 0) continue;
    const n = loadPairs(storage, directory, d, scale, work);
    let columns = pairColumns(storage, directory, work), values = pairValues(storage, directory, d, work);
    const weight = load<f64>(h);
    sum += weight;
    if (n < 0) {
      for (let j = 0; j < d; j++) {
        const x = <f64>scale * <f64>load<f32>(columns + (<usize>j << 2));
        const cell = out + (<usize>j << 3);
        store<f64>(cell, load<f64>(cell) + weight * x * x);
      }
    } else {
      const end = columns + (<usize>n << 2);
      while (columns < end) {
        const cell = out + (<usize>load<u32>(columns) << 3);
        const x = <f64>load<f32>(values);
        store<f64>(cell, load<f64>(cell) + weight * x * x);
        columns += 4;
        values += 4;
      }
    }
  }
  store<f64>(out + last, load<f64>(out + last) + sum);
}

/** out_j += Σ h_i x_ij², and Σ h_i x_ij to the vector at out + apart: the diagonal and the column means in one pass. */
export function logistic_moments(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, h: usize, out: usize, apart: usize, work: usize,
): void {
  const means = out + apart;
  let sum: f64 = 0;
  logistic_diagonal(storage, count, directory, d, scale, h, out, work);
  for (let i = 0; i < count; i++, directory += 16, h += 8) {
    const weight = load<f64>(h);
    if (weight == 0) continue;
    const n = loadPairs(storage, directory, d, scale, work);
    addRow(n, pairColumns(storage, directory, work), pairValues(storage, directory, d, work), d, scale, weight, means);
    sum += weight;
  }
  add(means + (<usize>d << 3), sum);
}
