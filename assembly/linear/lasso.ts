// Vector kernels of the lasso solver, all f64. Variables are scaled so that every column has variance 1, and mean 0 if
// there is an intercept. Column j is (x_j − m_j) t_j, its coefficient is u_j = β_j / t_j, and its penalty is
// λ₁ ω_j |u_j| + λ₂/2 (ω_j u_j)². ω is 1 with standardization and t without it. A constant column has t = ω = 0 and is
// left out.
//
//   P = ‖r‖²/2n + λ₁ Σ ω|u| + λ₂/2 Σ (ωu)²        g_j = −x̃_j'r/n + λ₂ ω_j² u_j
//   D = s y'r/n − s²/2 (‖r‖²/n + λ₂ Σ (ωu)²)      s = min(1, λ₁ / max_j |g_j|/ω_j)
//   or, with λ₂ > 0,  y'r/n − ‖r‖²/2n − Σ max(0, |x̃_j'r|/nω_j − λ₁)²/2λ₂
//
// With `nonNegative`, u ≥ 0, and only a positive −g_j or x̃_j'r counts in these maxima.
// P exceeds the optimum by at most P − D. Screening: Ndiaye et al. 2017, "Gap safe screening rules".

import { resolveColumn, openRow, rowColumns, rowValues, STORAGE_F32 } from '../data';
import { pull } from './block';

/** Copies the labels of a directory's rows, from f32 to f64. */
export function targets_widen(count: i32, directory: usize, out: usize): void {
  for (let i: usize = 0; i < <usize>count; i++) {
    store<f64>(out + (i << 3), <f64>load<f32>(directory + (i << 4), 12));
  }
}

/**
 * mask_i ← 0 for rows of fold `fold`, else 1. Each group of `folds` consecutive rows gives one row to every fold;
 * `seed` decides which. Returns the number of rows with mask 1.
 */
export function folds_mask(count: i32, first: i32, fold: i32, folds: i32, seed: i32, mask: usize): f64 {
  let trainRows: f64 = 0;
  for (let i = 0; i < count; i++) {
    const row = <u32>(first + i);
    let hash = (row / <u32>folds) * 0x9e3779b1 + <u32>seed * 0x85ebca6b;
    hash ^= hash >> 15;
    hash *= 0x2c1b3c6d;
    hash ^= hash >> 12;
    hash *= 0x297a2d39;
    hash ^= hash >> 15;
    // The number of folds is far below 2^32, so the remainder is uniform enough.
    const rowFold = <i32>((row % <u32>folds + hash % <u32>folds) % <u32>folds);
    const value: f64 = rowFold == fold ? 0 : 1;
    store<f64>(mask + (<usize>i << 3), value);
    trainRows += value;
  }
  return trainRows;
}

/** mask ← mask · weights. Returns the sum of the new mask. */
export function mask_weigh(count: i32, weights: usize, mask: usize): f64 {
  let sum: f64 = 0;
  for (let i: usize = 0; i < <usize>count << 3; i += 8) {
    const value = load<f64>(mask + i) * load<f64>(weights + i);
    store<f64>(mask + i, value);
    sum += value;
  }
  return sum;
}

/**
 * v ← v + shift and z ← mask · v; if `mask` is 0, z is v itself. Writes six f64 to `sums`: Σ z, Σ z v, Σ z y, Σ w v²
 * over held-out rows, Σ mask y, Σ mask y². `weights` holds w, or is 0 for w = 1.
 */
export function residual_finish(
  rows: i32, shift: f64, mask: usize, weights: usize, y: usize, v: usize, z: usize, sums: usize,
): void {
  let s: f64 = 0, ss: f64 = 0, sy: f64 = 0, holdoutErrors: f64 = 0, ySum: f64 = 0, yy: f64 = 0;
  for (let i: usize = 0; i < <usize>rows << 3; i += 8) {
    const value = load<f64>(v + i) + shift;
    store<f64>(v + i, value);
    const label = load<f64>(y + i);
    let used = value;
    if (mask) {
      const w = load<f64>(mask + i);
      used = w * value;
      store<f64>(z + i, used);
      if (w == 0) holdoutErrors += (weights ? load<f64>(weights + i) : 1) * value * value;
      ySum += w * label;
      yy += w * label * label;
    } else {
      ySum += label;
      yy += label * label;
    }
    s += used;
    ss += used * value;
    sy += used * label;
  }
  store<f64>(sums, s);
  store<f64>(sums, ss, 8);
  store<f64>(sums, sy, 16);
  store<f64>(sums, holdoutErrors, 24);
  store<f64>(sums, ySum, 32);
  store<f64>(sums, yy, 40);
}

/** out[j] = Σ_p part_p[j] / n, over `parts` parts of partBytes bytes, in their order. */
export function parts_mean(
  columns: i32, parts: i32, partBytes: i32, n: f64, part: usize, out: usize,
): void {
  for (let j: usize = 0; j < <usize>columns << 3; j += 8) {
    let sum: f64 = 0;
    let at = part + j;
    for (let p = 0; p < parts; p++, at += partBytes) sum += load<f64>(at);
    store<f64>(out + j, sum / n);
  }
}

/**
 * Computes t and ω from the means and variances; `t` holds the variances on entry. A column counts as constant if its
 * variance is within the rounding error of its mean. Returns the number of non-constant columns.
 */
export function lasso_scales(
  columns: i32, standardize: i32, means: usize, t: usize, omega: usize,
): i32 {
  let varying = 0;
  for (let j: usize = 0; j < <usize>columns << 3; j += 8) {
    const m = load<f64>(means + j), variance = load<f64>(t + j);
    const scale: f64 = variance > 1e-24 * m * m ? 1 / sqrt<f64>(variance) : 0;
    store<f64>(t + j, scale);
    store<f64>(omega + j, scale > 0 && standardize ? 1 : scale);
    if (scale > 0) varying++;
  }
  return varying;
}

/** c_j ← x̃_j'r/n = t (Σ_p x_j'r − m Σr)/n from the partitions' sums, for the listed variables (`list` 0: all). */
export function lasso_fold(
  count: i32, list: usize, parts: i32, partBytes: i32, residualSum: f64, n: f64,
  part: usize, means: usize, t: usize, c: usize,
): void {
  for (let k: usize = 0; k < <usize>count; k++) {
    const j = resolveColumn(list, k) << 3;
    let sum: f64 = 0;
    let at = part + (k << 3);
    for (let p = 0; p < parts; p++, at += partBytes) sum += load<f64>(at);
    store<f64>(c + j, (load<f64>(t + j) * (sum - load<f64>(means + j) * residualSum)) / n);
  }
}

/**
 * Scans the listed variables with ω > 0, and writes five f64 to `out`:
 * max |c − λ₂ ω² u|/ω, Σ ω|u|, Σ (ωu)², Σ max(0, |c|/ω − λ₁)² and the number of u ≠ 0.
 */
export function lasso_scan(
  count: i32, list: usize, nonNegative: i32, l1: f64, l2: f64, c: usize, u: usize, omega: usize, out: usize,
): void {
  let maxSlope: f64 = 0, l1Norm: f64 = 0, squares: f64 = 0, excessSquares: f64 = 0, nonzeros: f64 = 0;
  for (let k: usize = 0; k < <usize>count; k++) {
    const j = resolveColumn(list, k) << 3;
    const o = load<f64>(omega + j);
    if (!(o > 0)) continue;
    const value = o * load<f64>(u + j), slope = load<f64>(c + j) / o;
    maxSlope = max<f64>(maxSlope, pull(nonNegative, slope - l2 * value));
    const excess = max<f64>(0, pull(nonNegative, slope) - l1);
    excessSquares += excess * excess;
    if (value == 0) continue;
    l1Norm += abs<f64>(value);
    squares += value * value;
    nonzeros += 1;
  }
  store<f64>(out, maxSlope);
  store<f64>(out, l1Norm, 8);
  store<f64>(out, squares, 16);
  store<f64>(out, excessSquares, 24);
  store<f64>(out, nonzeros, 32);
}

/**
 * Writes the listed variables that may be nonzero at the optimum to `out`, which may be `list`. These have u ≠ 0, or
 * s |g_j| + √(1 + λ₂ω²) · radius ≥ λ₁ ω. Returns their number.
 */
export function lasso_screen(
  count: i32, list: usize, l1: f64, l2: f64, s: f64, radius: f64,
  c: usize, u: usize, omega: usize, out: usize,
): i32 {
  let length: usize = 0;
  for (let k: usize = 0; k < <usize>count; k++) {
    const variable = resolveColumn(list, k);
    const j = variable << 3;
    const o = load<f64>(omega + j);
    if (!(o > 0)) continue;
    const ridge = l2 * o * o;
    if (load<f64>(u + j) == 0) {
      const wide = ridge > 0 ? sqrt<f64>(1 + ridge) * radius : radius;
      const reach = s * abs<f64>(load<f64>(c + j)) + wide;
      if (reach < l1 * o) continue;
    }
    store<i32>(out + (length << 2), <i32>variable);
    length++;
  }
  return <i32>length;
}

/**
 * Finds the variables outside the block (without a slot) that violate optimality, |c| > λ₁ ω. Writes their indices to
 * `out` and |c| − λ₁ ω to `priorities`. Returns their count.
 */
export function lasso_violators(
  count: i32, list: usize, nonNegative: i32, l1: f64,
  c: usize, omega: usize, slotOf: usize, out: usize, priorities: usize,
): i32 {
  let length: usize = 0;
  for (let k: usize = 0; k < <usize>count; k++) {
    const j = resolveColumn(list, k);
    const o = load<f64>(omega + (j << 3));
    const violation = pull(nonNegative, load<f64>(c + (j << 3))) - l1 * o;
    if (!(o > 0) || !(violation > 0) || load<i32>(slotOf + (j << 2)) >= 0) continue;
    store<i32>(out + (length << 2), <i32>j);
    store<f64>(priorities + (length << 3), violation);
    length++;
  }
  return <i32>length;
}

/**
 * Writes the indices of variables with u ≠ 0 or |c| > λ₁ ω to `out`, which may be `list`, and returns their count.
 * Checks the listed variables, or all if `list` is 0.
 */
export function lasso_active(
  count: i32, list: usize, nonNegative: i32, l1: f64, c: usize, u: usize, omega: usize, out: usize,
): i32 {
  let length: usize = 0;
  for (let k: usize = 0; k < <usize>count; k++) {
    const variable = resolveColumn(list, k);
    const j = variable << 3;
    const o = load<f64>(omega + j);
    if (load<f64>(u + j) == 0 && !(o > 0 && pull(nonNegative, load<f64>(c + j)) > l1 * o)) continue;
    store<i32>(out + (length << 2), <i32>variable);
    length++;
  }
  return <i32>length;
}

/** Writes the indices of all variables with u ≠ 0 to `out`. Returns their count. */
export function lasso_support(columns: i32, u: usize, out: usize): i32 {
  let length: usize = 0;
  for (let j: usize = 0; j < <usize>columns; j++) {
    if (load<f64>(u + (j << 3)) == 0) continue;
    store<i32>(out + (length << 2), <i32>j);
    length++;
  }
  return <i32>length;
}

/** Sets up a block's subproblem (block.ts). Writes for each slot: u, g = λ₂ω²u − c, λ₁ω, λ₂ω² + damping, ω. */
export function lasso_block(
  count: i32, list: usize, l1: f64, l2: f64, damping: f64,
  c: usize, u: usize, omega: usize,
  outL1: usize, outL2: usize, outG: usize, outU: usize, outUnits: usize,
): void {
  for (let k: usize = 0; k < <usize>count; k++) {
    const j = <usize>load<u32>(list + (k << 2)) << 3;
    const at = k << 3;
    const o = load<f64>(omega + j), value = load<f64>(u + j);
    const ridge = l2 * o * o;
    store<f64>(outUnits + at, o);
    store<f64>(outL1 + at, l1 * o);
    store<f64>(outL2 + at, ridge + damping);
    store<f64>(outU + at, value);
    store<f64>(outG + at, ridge * value - load<f64>(c + j));
  }
}

/**
 * Copies a block's solution `next` into u. For each variable that changed, writes its index to `outList` and −t Δu to
 * `outValues`. `sums` gets Σ m t Δu, the resulting shift of the residuals. Returns the number of changes. If
 * `outList` is 0, every listed variable counts as changed, so `outValues` is in the order of `list`.
 */
export function lasso_changes(
  count: i32, list: usize, next: usize, u: usize, means: usize, t: usize,
  outList: usize, outValues: usize, sums: usize,
): i32 {
  let length: usize = 0;
  let shift: f64 = 0;
  for (let k: usize = 0; k < <usize>count; k++) {
    const variable = load<i32>(list + (k << 2));
    const j = <usize>variable << 3;
    const value = load<f64>(next + (k << 3));
    const change = value - load<f64>(u + j);
    if (change == 0 && outList) continue;
    store<f64>(u + j, value);
    const beta = change * load<f64>(t + j);
    shift += beta * load<f64>(means + j);
    if (outList) store<i32>(outList + (length << 2), variable);
    store<f64>(outValues + (length << 3), -beta);
    length++;
  }
  store<f64>(sums, shift);
  return <i32>length;
}

/** Writes β = t u in f32. Returns Σ m β in f64. */
export function lasso_export(columns: i32, u: usize, means: usize, t: usize, out: usize): f64 {
  let sum: f64 = 0;
  for (let j: usize = 0; j < <usize>columns; j++) {
    const at = j << 3;
    const beta = <f32>(load<f64>(t + at) * load<f64>(u + at));
    store<f32>(out + (j << 2), beta);
    sum += load<f64>(means + at) * <f64>beta;
  }
  return sum;
}

/**
 * scores_i = x_i'w + intercept (f64) for `count` rows; w is f32. Adds Σ c (y − score)², Σ c y and Σ c y² to `sums`,
 * where y are the f32 labels in the directory. `weights` holds c, one f64 per row, or is 0 for c = 1.
 * work: `rowWorkBytes`.
 */
export function linear_scores(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, weights: usize, w: usize, intercept: f64,
  scores: usize, sums: usize, work: usize,
): void {
  let errors: f64 = 0, labels: f64 = 0, squares: f64 = 0;
  for (let i = 0; i < count; i++) {
    let score = intercept;
    if (storage == STORAGE_F32) {
      for (let x = load<usize>(directory), k: usize = 0; k < <usize>d << 2; k += 4) {
        score += <f64>load<f32>(w + k) * <f64>(scale * load<f32>(x + k));
      }
    } else {
      const n = openRow(storage, directory, d, scale, work);
      const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
      for (let k: usize = 0; k < <usize>n << 2; k += 4) {
        const weight = load<f32>(w + (<usize>load<u32>(columns + k) << 2));
        score += <f64>weight * <f64>load<f32>(values + k);
      }
    }
    const y = <f64>load<f32>(directory, 12);
    store<f64>(scores + (<usize>i << 3), score);
    const c: f64 = weights ? load<f64>(weights + (<usize>i << 3)) : 1;
    errors += c * (y - score) * (y - score);
    labels += c * y;
    squares += c * y * y;
    directory += 16;
  }
  store<f64>(sums, load<f64>(sums) + errors);
  store<f64>(sums, load<f64>(sums, 8) + labels, 8);
  store<f64>(sums, load<f64>(sums, 16) + squares, 16);
}
