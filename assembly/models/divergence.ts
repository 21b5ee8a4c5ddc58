// Nonnegative factorization X ≈ W H by multiplicative updates (Lee and Seung 2001). It minimizes the Kullback-Leibler
// divergence Σ x log(x / y) − x + y, where y = (W H)_ij. H and its sums are stored transposed, d × width.
import { log4 } from '../math';
import { high64, hsum64, low64, madd, madd64, sums4 } from '../simd';

/**
 * The lower bound of the products y, because the updates divide by them; the upper bound of the ratios x / y, so that
 * their sums stay finite; that of a logarithm's argument; and the ratio of a missing value.
 */
const LIMITS: usize = memory.data<f32>([1e-30, 1e20, 3e38, 1]);

// @ts-ignore: decorator
@inline
function divide(x: v128, y: v128): v128 {
  return f32x4.div(x, f32x4.pmax(y, v128.load32_splat(LIMITS)));
}

// @ts-ignore: decorator
@inline
function boundRatios(x: v128, quotient: v128): v128 {
  return v128.bitselect(f32x4.pmin(quotient, v128.load32_splat(LIMITS, 4)), v128.load32_splat(LIMITS, 12), f32x4.eq(x, x));
}

// @ts-ignore: decorator
@inline
function computeRatios(x: v128, y: v128): v128 {
  return boundRatios(x, divide(x, y));
}

/** x log(x / y) − x + y, or 0 where x is missing. log4 is finite at 0. */
// @ts-ignore: decorator
@inline
function computeTerms(x: v128, y: v128, quotient: v128): v128 {
  const log = log4(f32x4.pmin(quotient, v128.load32_splat(LIMITS, 8)));
  return v128.and(madd(x, log, f32x4.sub(y, x)), f32x4.eq(x, x));
}

/** Σ x log(x / y) − x + y over the known values of a row. Replaces y by its ratio, which shares the division. */
function sumDivergence(bytes: usize, X: usize, Y: usize): f64 {
  let sum = f64x2.splat(0);
  for (let j: usize = 0; j < bytes; j += 16) {
    const x = v128.load(X + j), y = v128.load(Y + j), quotient = divide(x, y), terms = computeTerms(x, y, quotient);
    v128.store(Y + j, boundRatios(x, quotient));
    sum = f64x2.add(sum, f64x2.add(low64(terms), high64(terms)));
  }
  return hsum64(sum);
}

/** The weighted divergence of `count` dense rows X from Y, which then has the result of divergence_ratios. A row has `bytes` bytes, a multiple of 16. */
export function divergence_dense(count: i32, bytes: i32, weights: usize, X: usize, Y: usize): f64 {
  if (!weights) return sumDivergence(count * bytes, X, Y);
  let total: f64 = 0;
  for (let i = 0; i < count; i++, X += bytes, Y += bytes) total += load<f64>(weights + (i << 3)) * sumDivergence(bytes, X, Y);
  return total;
}

/** y ← x / y, or 1 where x is missing, for n f32, a multiple of 4. */
export function divergence_ratios(n: i32, X: usize, Y: usize): void {
  for (const end = X + (<usize>n << 2); X < end; X += 16, Y += 16) {
    v128.store(Y, computeRatios(v128.load(X), v128.load(Y)));
  }
}

/** Multiplicative update of each element w of W: w ← w z / (totals + l1 + l2 w), where Z = (X / Y) Hᵀ. */
export function divergence_codes(count: i32, width: i32, totals: usize, l1: f32, l2: f32, Z: usize, W: usize): void {
  const linear = f32x4.splat(l1), quadratic = f32x4.splat(l2), zero = f32x4.splat(0);
  for (; count > 0; count--) {
    for (let t: usize = 0; t < <usize>width << 2; t += 16, Z += 16, W += 16) {
      const w = v128.load(W), denominator = madd(quadratic, w, f32x4.add(v128.load(totals + t), linear));
      v128.store(W, v128.and(f32x4.div(f32x4.mul(w, v128.load(Z)), denominator), f32x4.gt(denominator, zero)));
    }
  }
}

/** The products of w with four rows of H. */
// @ts-ignore: decorator
@inline
function multiplyFour(bytes: usize, w: usize, a: usize, b: usize, c: usize, d: usize): v128 {
  let p = f32x4.splat(0), q = p, r = p, s = p;
  for (let t: usize = 0; t < bytes; t += 16) {
    const codes = v128.load(w + t);
    p = madd(codes, v128.load(a + t), p);
    q = madd(codes, v128.load(b + t), q);
    r = madd(codes, v128.load(c + t), r);
    s = madd(codes, v128.load(d + t), s);
  }
  return sums4(p, q, r, s);
}

/** z ← Σ (x / y) h over the entries of a gathered row. */
function sumNumerators(n: usize, bytes: usize, X: usize, a: usize, w: usize, z: usize): void {
  for (let t: usize = 0; t < bytes; t += 16) v128.store(z + t, f32x4.splat(0));
  for (const end = X + n; X < end; X += 16, a += bytes << 2) {
    const b = a + bytes, c = b + bytes, d = c + bytes;
    const ratios = computeRatios(v128.load(X), multiplyFour(bytes, w, a, b, c, d));
    const p = v128.shuffle<f32>(ratios, ratios, 0, 0, 0, 0), q = v128.shuffle<f32>(ratios, ratios, 1, 1, 1, 1);
    const r = v128.shuffle<f32>(ratios, ratios, 2, 2, 2, 2), s = v128.shuffle<f32>(ratios, ratios, 3, 3, 3, 3);
    for (let t: usize = 0; t < bytes; t += 16) {
      const half = madd(p, v128.load(a + t), f32x4.mul(q, v128.load(b + t)));
      v128.store(z + t, f32x4.add(v128.load(z + t), madd(r, v128.load(c + t), madd(s, v128.load(d + t), half))));
    }
  }
}

/** Replaces the values of a gathered row by their ratios. Returns Σ x log(x / y) − x, with −y for a missing x. */
function measureRow(n: usize, bytes: usize, X: usize, h: usize, w: usize): f64 {
  let sum = f64x2.splat(0);
  for (const end = X + n; X < end; X += 16, h += bytes << 2) {
    const x = v128.load(X), y = multiplyFour(bytes, w, h, h + bytes, h + 2 * bytes, h + 3 * bytes), quotient = divide(x, y);
    const terms = f32x4.sub(computeTerms(x, y, quotient), y);
    sum = f64x2.add(sum, f64x2.add(low64(terms), high64(terms)));
    v128.store(X, boundRatios(x, quotient));
  }
  return hsum64(sum);
}

/** Copies the values of a sparse row to X, and `bytes` of their rows of H to `to`. Zeros pad X to a multiple of 4. */
function gatherRow(entry: usize, bytes: usize, hBytes: usize, H: usize, X: usize, to: usize): void {
  const columns = load<usize>(entry), values = load<usize>(entry, 4), n = load<usize>(entry, 8) << 2;
  for (let j: usize = 0; j < (n + 15 & ~15); j += 4, to += bytes) {
    const h = H + load<usize>(columns + min(j, n - 4)) * hBytes;
    store<f32>(X + j, j < n ? load<f32>(values + j) : 0);
    for (let t: usize = 0; t < bytes; t += 16) v128.store(to + t, v128.load(h + t));
  }
}

@binding
function divergenceWorkBytes(d: i32, width: i32): usize {
  return 4 * <usize>(d + 4) * <usize>(width + 1);
}

/**
 * Runs `steps` updates of W for sparse rows, with H fixed; `totals` (f32) holds the sum of H's columns. Then adds the
 * numerators of H's update to N (d × width f64), and Σ w to `sizes` (f64). A missing value (NaN) is imputed as (W H)_ij.
 * Returns the divergence plus l1 Σ w + l2/2 Σ w². weights: row weights for all sums (f64), or 0 for weights of 1.
 * work: `divergenceWorkBytes`.
 */
export function divergence_sparse(
  count: i32, directory: usize, k: i32, width: i32, H: usize, totals: usize, l1: f32, l2: f32, steps: i32,
  weights: usize, W: usize, N: usize, sizes: usize, work: usize,
): f64 {
  const rowBytes = <usize>width << 2, bytes = <usize>(k + 3 & ~3) << 2, X = work + bytes;
  let total: f64 = 0;
  for (let i: usize = 0; i < <usize>count; i++, W += rowBytes, directory += 16) {
    const c: f64 = weights ? load<f64>(weights + (i << 3)) : 1;
    const columns = load<usize>(directory), n = load<usize>(directory, 8) << 2, gathered = X + (n + 15 & ~15);
    gatherRow(directory, bytes, rowBytes, H, X, gathered);
    for (let step = 0; step < steps; step++) {
      sumNumerators(n, bytes, X, gathered, W, work);
      divergence_codes(1, k + 3 & ~3, totals, l1, l2, work, W);
    }
    total += c * measureRow(n, bytes, X, gathered, W);
    for (let j: usize = 0; j < n; j += 4) {
      const ratio = f64x2.splat(c * <f64>load<f32>(X + j));
      let cell = N + 2 * load<usize>(columns + j) * rowBytes;
      for (let t: usize = 0; t < bytes; t += 16, cell += 32) {
        const w = v128.load(W + t);
        v128.store(cell, madd64(ratio, low64(w), v128.load(cell)));
        v128.store(cell, madd64(ratio, high64(w), v128.load(cell, 16)), 16);
      }
    }
    for (let t: usize = 0; t < bytes; t += 4) {
      const code = <f64>load<f32>(W + t), w = c * code, cell = sizes + 2 * t;
      total += w * (<f64>load<f32>(totals + t) + <f64>l1 + 0.5 * <f64>l2 * code);
      store<f64>(cell, load<f64>(cell) + w);
    }
  }
  return total;
}

/** Multiplicative update of each element h of H: h ← h N / (weights + l1 + l2 h). */
export function divergence_columns(
  d: i32, width: i32, l1: f32, l2: f32, N: usize, weights: usize, H: usize,
): void {
  for (; d > 0; d--) {
    for (let t: usize = 0; t < <usize>width << 3; t += 8, N += 8, H += 4) {
      const h = <f64>load<f32>(H), denominator = load<f64>(weights + t) + <f64>l1 + <f64>l2 * h;
      store<f32>(H, denominator > 0 ? <f32>(h * load<f64>(N) / denominator) : 0);
    }
  }
}
