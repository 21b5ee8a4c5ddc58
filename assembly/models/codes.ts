// Codes of rows: the coefficients of k vectors V whose weighted sum approximates a row x. With a = V x and G = V Vᵀ,
// the codes are
//
//   min_w ½ wᵀG w − aᵀw + l1 Σ|w_t| + l2/2 Σ w_t²        w ≥ 0 with `nonnegative`
//
// Rows of A, W and G have `width` f32, a multiple of 8, which are 0 after the first k. Sums over rows multiply each
// row's term by its weight: `weights` has an f64 for each row, or is 0 if all weights are 1.
import { gemm, gemm_pack, GEMM_WORK_BYTES, panelBytes } from '../linalg/gemm';
import { f32_gemm_strided } from '../linalg/gemm-strided';
import { f32_mirror, f64_add_floats } from '../linalg/products';
import { high64, hsum, low64, madd } from '../simd';
import { descendLanes, LANES } from './codes-lanes';

// @ts-ignore: decorator
@inline
export function rowWeight(weights: usize, i: usize): f64 {
  return weights ? load<f64>(weights + (i << 3)) : 1;
}

/** y ← y + a x */
// @ts-ignore: decorator
@inline
export function axpy(bytes: usize, a: f32, x: usize, y: usize): void {
  const factor = f32x4.splat(a);
  for (let at: usize = 0; at < bytes; at += 32) {
    v128.store(y + at, madd(factor, v128.load(x + at), v128.load(y + at)));
    v128.store(y + at, madd(factor, v128.load(x + at, 16), v128.load(y + at, 16)), 16);
  }
}

/** g ← G w − a */
export function computeGradient(k: i32, bytes: usize, G: usize, a: usize, w: usize, g: usize): void {
  for (let at: usize = 0; at < bytes; at += 16) v128.store(g + at, f32x4.neg(v128.load(a + at)));
  for (let t: usize = 0; t < <usize>k << 2; t += 4) {
    const code = load<f32>(w + t);
    if (code != 0) axpy(bytes, code, G + (t >>> 2) * bytes, g);
  }
}

/** The minimized objective at w, computed from its gradient g. */
export function computeObjective(k: i32, l1: f32, l2: f32, a: usize, w: usize, g: usize): f64 {
  let sum: f64 = 0;
  for (let t: usize = 0; t < <usize>k << 2; t += 4) {
    const code = <f64>load<f32>(w + t);
    sum += 0.5 * code * (<f64>load<f32>(g + t) - <f64>load<f32>(a + t) + <f64>l2 * code) + <f64>l1 * abs(code);
  }
  return sum;
}

/** The best value of one code with the others fixed: `free` soft-thresholded by l1, divided by the curvature. */
// @ts-ignore: decorator
@inline
export function bestCode(free: f32, curvature: f32, nonnegative: i32, l1: f32): f32 {
  let to = max<f32>(free - l1, 0);
  if (!nonnegative && free < 0) to = min<f32>(free + l1, 0);
  return to / curvature;
}

/**
 * Largest k for which rows descend together, one per lane (measured). With a larger k, most codes of a row are 0,
 * and a single row is faster because it skips them.
 */
const MAX_LANE_K: i32 = 64;

/**
 * Lowers the objective of each row of W by at most `sweeps` sweeps of coordinate descent. Stops early when a sweep's
 * decrease is at most `tolerance` times the first sweep's. Returns the sum of the objectives.
 * work: `descentWorkBytes` (codes-lanes.ts).
 */
export function codes_descend(
  count: i32, k: i32, width: i32, G: usize, nonnegative: i32, l1: f32, l2: f32, sweeps: i32, tolerance: f32,
  weights: usize, A: usize, W: usize, work: usize,
): f64 {
  const bytes = <usize>width << 2, g = work;
  let total: f64 = 0, i: usize = 0;
  for (; k <= MAX_LANE_K && i < <usize>count; W += <usize>LANES * bytes, A += <usize>LANES * bytes) {
    const rows = min(LANES, count - <i32>i);
    descendLanes(rows, k, bytes, G, nonnegative, l1, l2, sweeps, tolerance, A, W, work);
    for (let row = 0; row < rows; row++, i++) total += rowWeight(weights, i) * load<f64>(work + (row << 3));
  }
  for (; i < <usize>count; i++, W += bytes, A += bytes) {
    computeGradient(k, bytes, G, A, W, g);
    let first: f32 = 0;
    for (let sweep = 0; sweep < sweeps; sweep++) {
      let decrease: f32 = 0, row = G;
      for (let t: usize = 0; t < <usize>k << 2; t += 4, row += bytes) {
        const diagonal = load<f32>(row + t), curvature = diagonal + l2, w = load<f32>(W + t);
        // If vector t of V is all zeros, its code has no effect and is left unchanged.
        if (!(curvature > 0)) continue;
        const to = bestCode(diagonal * w - load<f32>(g + t), curvature, nonnegative, l1);
        const step = to - w;
        if (step == 0) continue;
        store<f32>(W + t, to);
        axpy(bytes, step, row, g);
        decrease += curvature * step * step;
      }
      if (sweep == 0) first = decrease;
      if (decrease <= tolerance * first) break;
    }
    total += rowWeight(weights, i) * computeObjective(k, l1, l2, A, W, g);
  }
  return total;
}

/** Number of rows that are multiplied at once. */
const BLOCK_ROWS: i32 = 64;

/** A block of products, and the panels of G. */
@binding
function scaleWorkBytes(width: i32): usize {
  return <usize>(BLOCK_ROWS * 4 * width) + panelBytes(width, width) + GEMM_WORK_BYTES;
}

/**
 * W ← w a / (G w + l1 + l2 w), a step that never raises the objective (Lee and Seung 2001). Returns the objective
 * before the step. work: `scaleWorkBytes`.
 */
export function codes_scale(
  count: i32, k: i32, width: i32, G: usize, l1: f32, l2: f32, weights: usize, A: usize, W: usize, work: usize,
): f64 {
  const bytes = <usize>width << 2, panels = work + <usize>BLOCK_ROWS * bytes, rest = panels + <usize>width * bytes;
  let total: f64 = 0, i: usize = 0;
  gemm_pack(0, width, width, <i32>bytes, G, panels);
  for (; count > 0; count -= BLOCK_ROWS) {
    const rows = min(BLOCK_ROWS, count);
    gemm(0, 0, rows, width, width, <i32>bytes, W, panels, <i32>bytes, work, rest);
    for (let g = work; g < work + <usize>rows * bytes; g += bytes, W += bytes, A += bytes, i++) {
      for (let at: usize = 0; at < bytes; at += 16) {
        v128.store(g + at, f32x4.sub(v128.load(g + at), v128.load(A + at)));
      }
      total += rowWeight(weights, i) * computeObjective(k, l1, l2, A, W, g);
      for (let t: usize = 0; t < <usize>k << 2; t += 4) {
        const w = load<f32>(W + t), a = load<f32>(A + t), denominator = load<f32>(g + t) + a + l1 + l2 * w;
        if (denominator > 0) store<f32>(W + t, w * max<f32>(a, 0) / denominator);
      }
    }
  }
  return total;
}

/** Returns sum + by · (w[0], w[1]), with the two f32 widened to f64. */
// @ts-ignore: decorator
@inline
function addPair(sum: v128, factor: v128, w: usize): v128 {
  return f64x2.add(sum, f64x2.mul(factor, low64(v128.load64_zero(w))));
}

/** Like codes_gram, for the four rows from row i (at address `a`) on. Each cell of S is loaded and stored once. */
function gramFour(k: i32, bytes: usize, weights: usize, i: usize, a: usize, S: usize): void {
  const b = a + bytes, c = b + bytes, d = c + bytes;
  for (let t: usize = 0; t < <usize>k << 2; t += 4, S += 2 * bytes) {
    const e = f64x2.splat(rowWeight(weights, i) * <f64>load<f32>(a + t));
    const f = f64x2.splat(rowWeight(weights, i + 1) * <f64>load<f32>(b + t));
    const g = f64x2.splat(rowWeight(weights, i + 2) * <f64>load<f32>(c + t));
    const h = f64x2.splat(rowWeight(weights, i + 3) * <f64>load<f32>(d + t));
    for (let at: usize = 0, cell = S; at < <usize>k << 2; at += 8, cell += 16) {
      const half = addPair(addPair(v128.load(cell), e, a + at), f, b + at);
      v128.store(cell, addPair(addPair(half, g, c + at), h, d + at));
    }
  }
}

/** S (width × width f64) ← S + Σ w wᵀ over the rows of W. */
export function codes_gram(count: i32, k: i32, width: i32, weights: usize, W: usize, S: usize): void {
  const bytes = <usize>width << 2;
  let i: usize = 0;
  for (; k <= MAX_LANE_K && i + 4 <= <usize>count; i += 4, W += 4 * bytes) gramFour(k, bytes, weights, i, W, S);
  for (; i < <usize>count; i++, W += bytes) {
    const c = rowWeight(weights, i);
    for (let t: usize = 0; t < <usize>k << 2; t += 4) {
      const code = load<f32>(W + t);
      if (code == 0) continue;
      const factor = f64x2.splat(c * <f64>code);
      let cell = S + 2 * (t >>> 2) * bytes;
      for (let at: usize = 0; at < bytes; at += 16, cell += 32) {
        const w = v128.load(W + at);
        v128.store(cell, f64x2.add(v128.load(cell), f64x2.mul(factor, low64(w))));
        v128.store(cell, f64x2.add(v128.load(cell, 16), f64x2.mul(factor, high64(w))), 16);
      }
    }
  }
}

/** Rows whose products are summed in f32. */
const MOMENT_ROWS: i32 = 128;

@binding
function momentsWorkBytes(width: i32): usize {
  const size = min(width, MAX_LANE_K);
  return <usize>(4 * size * size);
}

/** codes_gram by matrix products in f32. Z: the rows of W times their weights. work: `momentsWorkBytes`. */
export function codes_moments(count: i32, k: i32, width: i32, weights: usize, W: usize, Z: usize, S: usize, work: usize): void {
  if (k > MAX_LANE_K) return codes_gram(count, k, width, weights, W, S);
  const bytes = width << 2;
  memory.fill(work, 0, k * bytes);
  for (; count > 0; count -= MOMENT_ROWS, W += MOMENT_ROWS * bytes, Z += MOMENT_ROWS * bytes) {
    for (let t = 0; t < k; t += 4) {
      f32_gemm_strided(0, 4, t + 4, min(count, MOMENT_ROWS), 4, bytes, W + (t << 2), bytes, Z, bytes, work + t * bytes);
    }
    f32_mirror(k, bytes, work);
    f64_add_floats(k * width, work, S);
  }
}

/** (x, previous) ← (max(x + momentum (x − previous), 0), x) for n f32, a multiple of 4. */
export function codes_extrapolate(n: i32, momentum: f32, x: usize, previous: usize): void {
  const by = f32x4.splat(momentum);
  for (const end = x + (<usize>n << 2); x < end; x += 16, previous += 16) {
    const now = v128.load(x);
    v128.store(x, f32x4.pmax(madd(by, f32x4.sub(now, v128.load(previous)), now), f32x4.splat(0)));
    v128.store(previous, now);
  }
}

/**
 * codes_extrapolate for multiplicative steps, which never leave 0 and take long to leave its neighbourhood. A positive
 * element is at most halved. It gets at least the share `rising` of its row's sum if it has grown, and `falling` if not.
 */
export function codes_extrapolate_positive(
  count: i32, width: i32, momentum: f32, rising: f32, falling: f32, x: usize, previous: usize,
): void {
  const by = f32x4.splat(momentum), half = f32x4.splat(0.5), zero = f32x4.splat(0);
  for (; count > 0; count--) {
    const end = x + (<usize>width << 2);
    let sums = zero;
    for (let at = x; at < end; at += 16) sums = f32x4.add(sums, v128.load(at));
    const sum = hsum(sums), high = f32x4.splat(rising * sum), low = f32x4.splat(falling * sum);
    for (; x < end; x += 16, previous += 16) {
      const now = v128.load(x), change = f32x4.sub(now, v128.load(previous));
      const floor = f32x4.pmax(f32x4.mul(half, now), v128.bitselect(high, low, f32x4.gt(now, f32x4.pmax(v128.load(previous), f32x4.add(low, low)))));
      v128.store(x, v128.and(f32x4.pmax(madd(by, change, now), floor), f32x4.gt(now, zero)));
      v128.store(previous, now);
    }
  }
}

/** l1 Σ |w| + l2/2 Σ w² over all numbers of W. */
export function codes_penalty(count: i32, width: i32, l1: f32, l2: f32, weights: usize, W: usize): f64 {
  let absolutes: f64 = 0, squares: f64 = 0;
  for (let i: usize = 0; i < <usize>count; i++) {
    const c = rowWeight(weights, i);
    for (const end = W + (<usize>width << 2); W < end; W += 4) {
      const w = <f64>load<f32>(W);
      absolutes += c * abs(w);
      squares += c * w * w;
    }
  }
  return <f64>l1 * absolutes + 0.5 * <f64>l2 * squares;
}
