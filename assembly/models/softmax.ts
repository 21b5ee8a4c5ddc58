// Multinomial logistic regression: scores, softmax, loss and gradient of each row.
//
//   z_k  = b_k + Σ_j x_j W_jk                         W: (d [+ 1]) × Kp f32, feature-major, Kp = K
//   p    = softmax(z),  loss = −ln p_y                padded to 4; the last row is the intercept
//   G_jk += x_j (p_k − 1[y = k])                      padding stays 0
//
// gemm.ts computes the products for dense rows, and row-products.ts for all others.
import { gemm_pack, GEMM_WORK_BYTES, panelBytes } from '../linalg/gemm';
import { timesColumns, timesRows } from '../linalg/samples';
import { exp4, exp64, log64 } from '../math';
import { high64, hsum, low64, madd } from '../simd';
import { isDense, openRow, rowColumns, rowValues } from '../data';
import { addGradient, computeScores } from './row-products';

/** Dense rows multiplied at once. Below MIN_GEMM_ROWS, packing the weights for gemm does not pay off. */
const BLOCK_ROWS: i32 = 128;
const MIN_GEMM_ROWS: i32 = 16;

/** z ← softmax(z) over K of Kp lanes; the padding becomes 0. Returns ln Σ e^z − z[y], for y ≥ 0. */
// @ts-ignore: decorator
@inline
export function softmax(K: i32, rowBytes: usize, z: usize, y: i32): f64 {
  let top = load<f32>(z);
  for (let k = 1; k < K; k++) top = max(top, load<f32>(z + (<usize>k << 2)));
  const target = load<f32>(z + (<usize>y << 2)) - top;
  const shift = f32x4.splat(top);
  let sums = f32x4.splat(0);
  const end = z + rowBytes;
  // The padding, at most 3 lanes of the last vector, gets a score so low that it does not count.
  for (let k = <usize>K << 2; k < rowBytes; k += 4) store<f32>(z + k, -f32.MAX_VALUE);
  for (let at = z; at < end; at += 16) {
    const e = exp4(f32x4.sub(v128.load(at), shift));
    v128.store(at, e);
    sums = f32x4.add(sums, e);
  }
  const sum = hsum(sums);
  const inverse = f32x4.splat(<f32>1 / sum);
  for (let at = z; at < end; at += 16) v128.store(at, f32x4.mul(v128.load(at), inverse));
  for (let k = <usize>K << 2; k < rowBytes; k += 4) store<f32>(z + k, 0);
  return log64(<f64>sum) - <f64>target;
}

/** Replaces z, a row of X W, by softmax(scale · z + bias) − e_y, and returns the loss. For y = −1 both are 0. */
// @ts-ignore: decorator
@inline
function residual(K: i32, rowBytes: usize, scale: v128, bias: usize, z: usize, y: i32): f64 {
  if (y < 0) {
    memory.fill(z, 0, rowBytes);
    return 0;
  }
  for (let at: usize = 0; at < rowBytes; at += 16) {
    const intercepts = bias ? v128.load(bias + at) : f32x4.splat(0);
    v128.store(z + at, f32x4.add(intercepts, f32x4.mul(scale, v128.load(z + at))));
  }
  const loss = softmax(K, rowBytes, z, y), targetAddress = z + (<usize>y << 2);
  store<f32>(targetAddress, load<f32>(targetAddress) - 1);
  return loss;
}

/** Multiplies z by weight i of `weights`, and returns the weight. Without weights, z stays, and the result is 1. */
// @ts-ignore: decorator
@inline
function applyRowWeight(weights: usize, i: usize, rowBytes: usize, z: usize): f64 {
  if (!weights) return 1;
  const c = load<f64>(weights + (i << 3)), factor = f32x4.splat(<f32>c);
  for (let at: usize = 0; at < rowBytes; at += 16) v128.store(z + at, f32x4.mul(factor, v128.load(z + at)));
  return c;
}

/** Work memory for dense rows: the scores of a block, and panels of the weights and of the residuals. */
@binding
function softmaxWorkBytes(d: i32, classes: i32): usize {
  return <usize>(BLOCK_ROWS * 4 * ((classes + 3) & ~3)) + panelBytes(d + BLOCK_ROWS, classes) + GEMM_WORK_BYTES;
}

/** Like mlr_gradient, for dense rows. */
function gradientDense(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32,
  K: i32, rowBytes: usize, intercept: i32, weights: usize, w: usize, g: usize, work: usize,
): f64 {
  const lanes = <i32>(rowBytes >>> 2), padded = (rowBytes + 31) & ~31, last = <usize>d * rowBytes;
  const panels = work + <usize>BLOCK_ROWS * rowBytes, residualPanels = panels + <usize>d * padded, rest = residualPanels + <usize>BLOCK_ROWS * padded;
  const factor = f32x4.splat(scale);
  let loss: f64 = 0, i: usize = 0;
  gemm_pack(0, d, lanes, <i32>rowBytes, w, panels);
  for (; count > 0; count -= BLOCK_ROWS, directory += <usize>BLOCK_ROWS << 4) {
    const rows = min(BLOCK_ROWS, count);
    timesRows(storage, rows, directory, d, lanes, panels, rowBytes, work, rest);
    let entry = directory;
    for (let z = work; z < work + <usize>rows * rowBytes; z += rowBytes, entry += 16, i++) {
      const rowLoss = residual(K, rowBytes, factor, intercept ? w + last : 0, z, load<i32>(entry, 12));
      loss += applyRowWeight(weights, i, rowBytes, z) * rowLoss;
      for (let at: usize = 0; at < rowBytes; at += 16) {
        const r = v128.load(z + at), cell = g + last + at;
        if (intercept) v128.store(cell, f32x4.add(v128.load(cell), r));
        v128.store(z + at, f32x4.mul(factor, r));
      }
    }
    gemm_pack(0, rows, lanes, <i32>rowBytes, work, residualPanels);
    timesColumns(storage, rows, directory, d, lanes, residualPanels, rowBytes, g, rest);
  }
  return loss;
}

/**
 * Returns Σ loss over `count` rows of a row index, and adds the gradient to g, not divided by n. Rows with the target
 * −1 are skipped. weights: one f64 per row, or 0 for weights of 1. w and g have d rows of rowBytes bytes; with
 * `intercept`, row d is the intercept's.
 * work: `rowWorkBytes` + rowBytes; for dense rows at least `softmaxWorkBytes`.
 */
export function mlr_gradient(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32,
  K: i32, rowBytes: i32, intercept: i32, weights: usize, w: usize, g: usize, work: usize,
): f64 {
  if (count >= MIN_GEMM_ROWS && isDense(storage, count, directory, d, K)) {
    return gradientDense(storage, count, directory, d, scale, K, rowBytes, intercept, weights, w, g, work);
  }
  const z = work;
  const pairs = work + rowBytes;
  const intercepts = <usize>d * <usize>rowBytes;
  let loss: f64 = 0;
  for (let i = 0; i < count; i++) {
    const y = load<i32>(directory, 12);
    const entry = directory;
    directory += 16;
    if (y < 0) continue;
    const n = openRow(storage, entry, d, scale, pairs);
    const columns = rowColumns(storage, entry, pairs), values = rowValues(storage, entry, d, pairs);
    computeScores<f32>(n, columns, values, w, rowBytes, intercept ? w + intercepts : 0, z);
    const rowLoss = softmax(K, rowBytes, z, y), targetAddress = z + (<usize>y << 2);
    store<f32>(targetAddress, load<f32>(targetAddress) - 1);
    loss += applyRowWeight(weights, i, rowBytes, z) * rowLoss;
    addGradient<f32>(n, columns, values, z, g, rowBytes);
    if (intercept) {
      const row = g + intercepts;
      for (let at: usize = 0; at < <usize>rowBytes; at += 16) {
        v128.store(row + at, f32x4.add(v128.load(row + at), v128.load(z + at)));
      }
    }
  }
  return loss;
}

/** Writes the scores of one row in f64 to z (Kp × f64). */
// @ts-ignore: decorator
@inline
export function scores64(
  n: i32, columns: usize, values: usize, w: usize, rowBytes: usize, bias: usize, z: usize,
): void {
  for (let at: usize = 0; at < rowBytes; at += 16) {
    let low = f64x2.splat(0), high = low;
    if (bias) {
      const b = v128.load(bias + at);
      low = low64(b);
      high = high64(b);
    }
    for (let j: usize = 0; j < <usize>n << 2; j += 4) {
      const x = f64x2.splat(<f64>load<f32>(values + j));
      const row = v128.load(w + <usize>load<u32>(columns + j) * rowBytes + at);
      low = f64x2.add(low, f64x2.mul(x, low64(row)));
      high = f64x2.add(high, f64x2.mul(x, high64(row)));
    }
    v128.store(z + 2 * at, low);
    v128.store(z + 2 * at, high, 16);
  }
}

/**
 * Scores `count` rows in f64. Writes each row's best class (i32) to `classes`, and its K class probabilities (f32) to
 * `probabilities`, if given. Adds {Σ loss, number of rows with a loss, number of misclassified rows} to the three f64
 * at `sums`, weighted by `weights` (f64), if given. A row with the target −1 has no loss, but counts as misclassified.
 * work: `rowWorkBytes` + 2 · rowBytes.
 */
export function mlr_evaluate(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32,
  K: i32, rowBytes: i32, intercept: i32, weights: usize, w: usize,
  classes: usize, probabilities: usize, sums: usize, work: usize,
): void {
  const z = work;
  const pairs = work + 2 * rowBytes;
  for (let i = 0; i < count; i++) {
    const y = load<i32>(directory, 12);
    const weight: f64 = weights ? load<f64>(weights + (<usize>i << 3)) : 1;
    const n = openRow(storage, directory, d, scale, pairs);
    const columns = rowColumns(storage, directory, pairs), values = rowValues(storage, directory, d, pairs);
    directory += 16;
    const bias = intercept ? w + <usize>d * <usize>rowBytes : 0;
    scores64(n, columns, values, w, rowBytes, bias, z);
    let best = 0;
    let top = load<f64>(z);
    for (let k = 1; k < K; k++) {
      const score = load<f64>(z + (<usize>k << 3));
      if (score > top) {
        top = score;
        best = k;
      }
    }
    let sum: f64 = 0;
    for (let k = 0; k < K; k++) sum += exp64(load<f64>(z + (<usize>k << 3)) - top);
    store<i32>(classes + (<usize>i << 2), best);
    if (probabilities) {
      for (let k = 0; k < K; k++) {
        const p = exp64(load<f64>(z + (<usize>k << 3)) - top) / sum;
        store<f32>(probabilities + (<usize>(i * K + k) << 2), <f32>p);
      }
    }
    if (y >= 0) {
      store<f64>(sums, load<f64>(sums, 8) + weight, 8);
      const loss = weight * (log64(sum) + top - load<f64>(z + (<usize>y << 3)));
      store<f64>(sums, load<f64>(sums) + loss);
    }
    if (y != best) store<f64>(sums, load<f64>(sums, 16) + weight, 16);
  }
}

/** The step of mlr_sgd_step for one SIMD vector of a row: −rate · f (G − m G_b) − share · f · decay · w. */
// @ts-ignore: decorator
@inline
function centredStep(r: v128, keep: v128, m: v128, g: v128, sum: v128, w: v128): v128 {
  return madd(r, f32x4.sub(g, f32x4.mul(m, sum)), f32x4.mul(keep, w));
}

/** mlr_sgd_step for V ≤ 4 vectors of each of `count` rows. The changes of the intercept stay in registers. */
// @ts-ignore: decorator
@inline
function stepGroup(
  V: i32, count: usize, bytes: usize, rates: v128, list: usize, steps: usize, w: usize, delta: usize,
  sums: usize, last: usize,
): void {
  const zero = f32x4.splat(0);
  let a = zero, b = zero, c = zero, e = zero;
  const s = v128.load(sums), s2 = V > 1 ? v128.load(sums, 16) : s;
  const s3 = V > 2 ? v128.load(sums, 32) : s, s4 = V > 3 ? v128.load(sums, 48) : s;
  for (let j: usize = 0; j < count; j++) {
    const feature = <usize>(list ? load<i32>(list + (j << 2)) : <i32>j);
    const step = f32x4.mul(rates, v128.load(steps + (feature << 4)));
    const r = v128.shuffle<f32>(step, step, 0, 0, 0, 0);
    const keep = v128.shuffle<f32>(step, step, 1, 1, 1, 1);
    if (f32x4.extract_lane(step, 2) == 0) {
      v128.store(delta, madd(r, v128.load(delta), f32x4.mul(keep, v128.load(w))));
      if (V > 1) v128.store(delta, madd(r, v128.load(delta, 16), f32x4.mul(keep, v128.load(w, 16))), 16);
      if (V > 2) v128.store(delta, madd(r, v128.load(delta, 32), f32x4.mul(keep, v128.load(w, 32))), 32);
      if (V > 3) v128.store(delta, madd(r, v128.load(delta, 48), f32x4.mul(keep, v128.load(w, 48))), 48);
    } else {
      const m = v128.shuffle<f32>(step, step, 2, 2, 2, 2);
      let change = centredStep(r, keep, m, v128.load(delta), s, v128.load(w));
      v128.store(delta, change);
      a = madd(m, change, a);
      if (V > 1) {
        change = centredStep(r, keep, m, v128.load(delta, 16), s2, v128.load(w, 16));
        v128.store(delta, change, 16);
        b = madd(m, change, b);
      }
      if (V > 2) {
        change = centredStep(r, keep, m, v128.load(delta, 32), s3, v128.load(w, 32));
        v128.store(delta, change, 32);
        c = madd(m, change, c);
      }
      if (V > 3) {
        change = centredStep(r, keep, m, v128.load(delta, 48), s4, v128.load(w, 48));
        v128.store(delta, change, 48);
        e = madd(m, change, e);
      }
    }
    delta += bytes;
    w += bytes;
  }
  if (!last) return;
  v128.store(last, f32x4.sub(v128.load(last), a));
  if (V > 1) v128.store(last, f32x4.sub(v128.load(last, 16), b), 16);
  if (V > 2) v128.store(last, f32x4.sub(v128.load(last, 32), c), 32);
  if (V > 3) v128.store(last, f32x4.sub(v128.load(last, 48), e), 48);
}

/**
 * Replaces the summed gradient G of a mini-batch, in `delta`, by the step on `rows` rows:
 *
 *   delta_j ← −rate · f_j (G_j − m_j G_b) − share · f_j · decay_j · w_j
 *   delta_b ← −rate · f_b G_b − Σ_j m_j delta_j          b: the intercept, the last row, if there is one
 *
 * This equals a plain step on standardized columns, (x − m) √f. Row j belongs to feature list[j], or to feature j if
 * `list` is 0. steps: {f, f · decay, m, 0} as f32 for each feature; m = 0 without an intercept. work: rowBytes.
 */
export function mlr_sgd_step(
  rows: i32, rowBytes: i32, intercept: i32, rate: f32, share: f32, list: usize, steps: usize, w: usize,
  delta: usize, work: usize,
): void {
  const bytes = <usize>rowBytes, count = <usize>(intercept ? rows - 1 : rows);
  const last = intercept ? delta + count * bytes : 0;
  const rates = f32x4.replace_lane(f32x4.replace_lane(f32x4.splat(1), 0, -rate), 1, -share);
  if (intercept) {
    const feature = <usize>(list ? load<i32>(list + (count << 2)) : <i32>count);
    const factor = f32x4.splat(-rate * load<f32>(steps + (feature << 4)));
    for (let at: usize = 0; at < bytes; at += 16) {
      const sum = v128.load(last + at);
      v128.store(work + at, sum);
      v128.store(last + at, f32x4.mul(factor, sum));
    }
  }
  let at: usize = 0;
  for (; at + 64 <= bytes; at += 64) {
    stepGroup(4, count, bytes, rates, list, steps, w + at, delta + at, work + at, last ? last + at : 0);
  }
  const remaining = bytes - at, tailIntercept = last ? last + at : 0;
  if (remaining == 48) stepGroup(3, count, bytes, rates, list, steps, w + at, delta + at, work + at, tailIntercept);
  else if (remaining == 32) stepGroup(2, count, bytes, rates, list, steps, w + at, delta + at, work + at, tailIntercept);
  else if (remaining == 16) stepGroup(1, count, bytes, rates, list, steps, w + at, delta + at, work + at, tailIntercept);
}

/**
 * Renumbers the columns of a mini-batch of sparse rows. `list` gets the distinct columns, in order of appearance. `out`
 * gets a row index of the same rows, whose columns (stored at `positions`) are indices into `list`.
 * marks: d × i32, all −1 on entry and return. Returns the number of distinct columns.
 */
export function batch_columns(
  count: i32, directory: usize, marks: usize, list: usize, positions: usize, out: usize,
): i32 {
  let distinct = 0;
  for (let i = 0; i < count; i++) {
    const n = load<i32>(directory, 8);
    const columns = load<usize>(directory);
    v128.store(out, v128.load(directory));
    store<usize>(out, positions);
    for (let j = 0; j < n; j++) {
      const column = load<i32>(columns + (<usize>j << 2));
      const mark = marks + (<usize>column << 2);
      let position = load<i32>(mark);
      if (position < 0) {
        position = distinct++;
        store<i32>(mark, position);
        store<i32>(list + (<usize>position << 2), column);
      }
      store<i32>(positions, position);
      positions += 4;
    }
    directory += 16;
    out += 16;
  }
  for (let i = 0; i < distinct; i++) {
    store<i32>(marks + (<usize>load<i32>(list + (<usize>i << 2)) << 2), -1);
  }
  return distinct;
}
