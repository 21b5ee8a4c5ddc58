// Linear models whose loss is 0 beyond a margin, by dual coordinate ascent, row by row: support vector machines,
// and regression that ignores errors up to ε.
//
//   primal  Σ φ_i(y_i − x_i·w − b) + l2/2 ‖w‖²        φ(s) = c (|s| − ε)₊, or c (|s| − ε)₊²; for classes y = ±1,
//                                                     ε = 0, and only errors towards the other class count
//   dual    Σ (β_i y_i − ε |β_i| − D_i β_i²/2) − l2/2 ‖w‖²,   w = (1/l2) Σ β_i x_i,  Σ β_i = 0
//           β_i y_i ≥ 0 for classes; |β_i| ≤ c and D = 0, or D = 1/2c for the squared loss
//
// With all other rows fixed, a row's best β has a closed form (Hsieh et al. 2008; Ho and Lin 2012). Shrinking: a row
// leaves the active list if its β is at a bound, and the slope pushes it outwards by more than the previous pass's
// worst violation. order.ts defines the order of a pass. Parallel replicas and the intercept (a feature of value B) work
// as in assembly/logistic/ascent.ts.
//
// `line` is a replica's state, f64 cells:
//   0  rows in the list                1  rows kept in the list
//   2  worst violation of this pass    3  worst violation of the previous pass
//   4  Σ of the rows' duality gaps, each measured before the row's step
//   5  Σ β                             6  random state             7  random state at the start of the pass
// and the sums of margin_measure:
//   8  Σ φ (margin_ascent also adds to it, before each row's step)     9  misclassified rows
//   10, 11, 12  Σ (βy − ε|β|), Σ Dβ²/2 and Σ β over β > 0              13, 14, 15  the same over β < 0
import { STORAGE_F32 } from '../data';
import { addRow, pairColumns, dotRow, loadPairs, pairValues } from '../logistic/row';
import { removeRow, nextRandom, groupStart, pickRow } from './order';

/** Value of `wanted` for regression: the labels are numbers, not classes. */
export const NUMBERS: i32 = -1;

// @ts-ignore: decorator
@inline
export function loadLabel(entry: usize, wanted: i32): f64 {
  if (wanted == NUMBERS) return <f64>load<f32>(entry, 12);
  return load<i32>(entry, 12) == wanted ? 1 : -1;
}

/** out ← each row's cost c: its class's cost (regression: the one common cost) times its weight, if given. */
export function margin_costs(
  count: i32, directory: usize, wanted: i32, classes: usize, weights: usize, out: usize,
): void {
  for (let i: usize = 0; i < <usize>count << 3; i += 8, directory += 16) {
    const classCost = load<f64>(wanted == NUMBERS ? classes : classes + (<usize>load<i32>(directory, 12) << 3));
    store<f64>(out + i, weights ? classCost * load<f64>(weights + i) : classCost);
  }
}

/** True if a row is held out or has cost 0. */
// @ts-ignore: decorator
@inline
export function isExcluded(i: i32, mask: usize, costs: usize): bool {
  return (mask && load<f64>(mask + (<usize>i << 3)) == 0) || load<f64>(costs + (<usize>i << 3)) == 0;
}

/** The penalized part of the error s: its excess over ε. For classes, only errors towards the other class count. */
// @ts-ignore: decorator
@inline
export function computeExcess(s: f64, y: f64, wanted: i32, epsilon: f64): f64 {
  const excess = abs(s) - epsilon;
  return excess > 0 && (wanted == NUMBERS || s * y > 0) ? excess : 0;
}

/** Upper bound of β for a row with label y; `lowerBound` gives the lower bound. */
// @ts-ignore: decorator
@inline
function upperBound(y: f64, c: f64, wanted: i32, squared: i32): f64 {
  return wanted == NUMBERS || y > 0 ? (squared ? 1e300 : c) : 0;
}

// @ts-ignore: decorator
@inline
function lowerBound(y: f64, c: f64, wanted: i32, squared: i32): f64 {
  return wanted == NUMBERS || y < 0 ? (squared ? -1e300 : -c) : 0;
}

/**
 * Optimality violation of β: the dual's largest slope in a direction in which β may move. It is negative if every
 * allowed move would lower the dual, as when β is held at a bound.
 */
// @ts-ignore: decorator
@inline
function computeViolation(g: f64, beta: f64, low: f64, high: f64, epsilon: f64): f64 {
  const up = beta < high ? -(g + (beta >= 0 ? epsilon : -epsilon)) : -1e300;
  const down = beta > low ? g + (beta > 0 ? epsilon : -epsilon) : -1e300;
  return max<f64>(up, down);
}

/**
 * norms_i ← ‖x_i‖² for `count` rows. Adds Σ ‖x‖² and, for regression, Σ y to the two f64 at `sums`.
 * work: 2 (d + 16) · 4 bytes, here and below.
 */
export function margin_open(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, wanted: i32, norms: usize, sums: usize,
  work: usize,
): void {
  let total: f64 = 0, labels: f64 = 0;
  for (let i = 0; i < count; i++) {
    const n = loadPairs(storage, directory, d, scale, work);
    const factor: f64 = storage == STORAGE_F32 ? <f64>scale : 1;
    let value = storage == STORAGE_F32 ? pairColumns(storage, directory, work) : pairValues(storage, directory, d, work);
    const end = value + (<usize>(n < 0 ? d : n) << 2);
    let sum: f64 = 0;
    for (; value < end; value += 4) sum += <f64>load<f32>(value) * <f64>load<f32>(value);
    store<f64>(norms + (<usize>i << 3), factor * factor * sum);
    total += factor * factor * sum;
    if (wanted == NUMBERS) labels += <f64>load<f32>(directory, 12);
    directory += 16;
  }
  store<f64>(sums, load<f64>(sums) + total);
  store<f64>(sums, load<f64>(sums, 8) + labels, 8);
}

/**
 * Runs steps [first, last) of an ascent pass over the list (see order.ts).
 *
 *   wanted           the class with y = 1, or NUMBERS for regression
 *   costs            c, one f64 per row (here and below)
 *   inverse, boost   1/l2; B², or 0 without an intercept
 *   beta, norms      one f64 per row
 *   w                (d + 1) f64; the last one is b
 */
export function margin_ascent(
  first: i32, last: i32, groups: i32, group: i32, hop: i32, start: i32, mixed: i32, storage: i32, directory: usize, d: i32,
  scale: f32, wanted: i32, squared: i32, epsilon: f64, costs: usize, inverse: f64, boost: f64, lanes: f64,
  list: usize, beta: usize, norms: usize, w: usize, line: usize, work: usize,
): void {
  const last8 = <usize>d << 3;
  const size = <i32>load<f64>(line), limit = load<f64>(line, 24);
  let maxViolation = load<f64>(line, 16), gapEstimate = load<f64>(line, 32), sum = load<f64>(line, 40), total: f64 = 0;
  let random = <u32>load<f64>(line, 48);
  for (let j = first; j < last; j++) {
    const from = groupStart(j, groups, group, hop, start), end = min(from + group, size);
    for (let s = from; s < end; s++) {
      random = nextRandom(random);
      const row = pickRow(s, end, mixed, random, list);

      const entry = directory + (<usize>row << 4);
      const n = loadPairs(storage, entry, d, scale, work);
      const columns = pairColumns(storage, entry, work), values = pairValues(storage, entry, d, work);
      const y = loadLabel(entry, wanted), c = load<f64>(costs + (<usize>row << 3));
      if (c == 0) {
        removeRow(s, list);
        continue;
      }
      const dual = beta + (<usize>row << 3), old = load<f64>(dual);
      const z = dotRow(n, columns, values, d, scale, w) + load<f64>(w + last8);
      const low = lowerBound(y, c, wanted, squared), high = upperBound(y, c, wanted, squared);
      const D: f64 = squared ? 0.5 / c : 0, g = z + D * old - y;
      const violation = computeViolation(g, old, low, high, epsilon);
      if (violation < -limit) {
        removeRow(s, list);
        continue;
      }
      const excess = computeExcess(y - z, y, wanted, epsilon);
      const loss = c * (squared ? excess * excess : excess);
      total += loss;
      gapEstimate += loss + old * (z - y) + epsilon * abs(old) + 0.5 * D * old * old;
      if (violation <= 1e-12) continue;
      maxViolation = max<f64>(maxViolation, violation);

      const h = max<f64>(lanes * inverse * (load<f64>(norms + (<usize>row << 3)) + boost) + D, 1e-30);
      const free = old - g / h, soft = max<f64>(0, abs(free) - epsilon / h);
      const updated = min<f64>(high, max<f64>(low, free > 0 ? soft : -soft));
      const change = updated - old;
      if (change == 0) continue;
      store<f64>(dual, updated);
      sum += change;
      const step = lanes * inverse * change;
      addRow(n, columns, values, d, scale, step, w);
      store<f64>(w + last8, load<f64>(w + last8) + boost * step);
    }
  }
  store<f64>(line, maxViolation, 16);
  store<f64>(line, gapEstimate, 32);
  store<f64>(line, sum, 40);
  store<f64>(line, <f64>random, 48);
  store<f64>(line, load<f64>(line, 64) + total, 64);
}

/**
 * Scores `count` rows with w, and adds up the terms of the primal and the dual. Appends the rows that shrinking would
 * keep to `list`, from index `listed` on, and returns its new length.
 *
 *   mask   one f64 per row, or 0 for no mask. A row with mask 0 is held out: it only gets a score, written as f32
 *          to `scores` with a stride of `stride` bytes
 *   side   rows whose β has this sign add β x to e (d f64); 0: no row does
 */
export function margin_measure(
  storage: i32, first: i32, count: i32, directory: usize, d: i32, scale: f32, wanted: i32, squared: i32,
  epsilon: f64, costs: usize, mask: usize, beta: usize, w: usize, line: usize, listed: i32, list: usize,
  side: f64, e: usize, stride: i32, scores: usize, work: usize,
): i32 {
  const offset = load<f64>(w + (<usize>d << 3)), limit = load<f64>(line, 24);
  let loss: f64 = 0, wrong: f64 = 0, next = list + (<usize>listed << 2);
  for (let i = 0; i < count; i++) {
    const n = loadPairs(storage, directory, d, scale, work);
    const columns = pairColumns(storage, directory, work), values = pairValues(storage, directory, d, work);
    const z = dotRow(n, columns, values, d, scale, w) + offset;
    const y = loadLabel(directory, wanted), c = load<f64>(costs + (<usize>i << 3));
    const old = load<f64>(beta + (<usize>i << 3));
    directory += 16;
    if (mask && load<f64>(mask + (<usize>i << 3)) == 0) {
      store<f32>(scores + <usize>i * <usize>stride, <f32>z);
      continue;
    }
    if (c == 0) continue;
    const excess = computeExcess(y - z, y, wanted, epsilon), D: f64 = squared ? 0.5 / c : 0;
    loss += c * (squared ? excess * excess : excess);
    wrong += f64(y > 0 ? z <= 0 : z > 0);
    const low = lowerBound(y, c, wanted, squared), high = upperBound(y, c, wanted, squared);
    if (computeViolation(z + D * old - y, old, low, high, epsilon) >= -limit) {
      store<i32>(next, first + i);
      next += 4;
    }
    if (old == 0) continue;
    const cells = old > 0 ? line + 80 : line + 104;
    store<f64>(cells, load<f64>(cells) + old * y - epsilon * abs(old));
    store<f64>(cells, load<f64>(cells, 8) + 0.5 * D * old * old, 8);
    store<f64>(cells, load<f64>(cells, 16) + old, 16);
    if (side * old > 0) addRow(n, columns, values, d, scale, old, e);
  }
  store<f64>(line, load<f64>(line, 64) + loss, 64);
  store<f64>(line, load<f64>(line, 72) + wrong, 72);
  return <i32>((next - list) >> 2);
}

/** out ← x rounded to f32 precision. Both arrays are f64. */
export function weights_round(n: i32, x: usize, out: usize): void {
  for (let i: usize = 0; i < <usize>n << 3; i += 8) store<f64>(out + i, <f64><f32>load<f64>(x + i));
}

/** Converts the first `count` values of each row from f64 to f32. Strides are in bytes. */
export function weights_narrow(
  rows: i32, count: i32, xStride: i32, x: usize, outStride: i32, out: usize,
): void {
  for (let i = 0; i < rows; i++) {
    let k: usize = 0;
    for (; k + 2 <= <usize>count; k += 2) {
      v128.store64_lane(out + (k << 2), f32x4.demote_f64x2_zero(v128.load(x + (k << 3))), 0);
    }
    if (k < <usize>count) store<f32>(out + (k << 2), <f32>load<f64>(x + (k << 3)));
    x += xStride;
    out += outStride;
  }
}

/**
 * Folds the affine map z → zᵀM + m of the scores into the weights W (d × K f32) and intercepts b (K f32, or 0). `map`
 * holds M and then m, (K + 1) × K f32. `out` gets the new W and then b, (d + 1) × K f32.
 */
export function weights_map(d: i32, K: i32, w: usize, b: usize, map: usize, out: usize): void {
  const bytes = <usize>K << 2;
  for (let j = 0; j <= d; j++) {
    const row = j < d ? w + <usize>j * bytes : b;
    for (let k: usize = 0; k < bytes; k += 4) {
      let sum: f64 = j < d ? 0 : <f64>load<f32>(map + <usize>K * bytes + k);
      for (let i: usize = 0; row && i < <usize>K; i++) {
        sum += <f64>load<f32>(row + (i << 2)) * <f64>load<f32>(map + i * bytes + k);
      }
      store<f32>(out + k, <f32>sum);
    }
    out += bytes;
  }
}
