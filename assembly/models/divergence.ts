// Nonnegative factorization X ≈ W H by multiplicative updates (Lee and Seung 2001). It minimizes the Kullback-Leibler
// divergence Σ x log(x / y) − x + y, where y = (W H)_ij. H and its sums are stored transposed, d × width.
import { openRow, rowColumns, rowValues } from '../data';
import { log64 } from '../math';
import { dot, high64, low64, madd } from '../simd';

/** Lower bound of the products y, because the updates divide by them. */
const MIN_PRODUCT: f32 = 1e-30;

/**
 * Runs `steps` updates of W with H fixed; `totals` (f32) holds the sum of H's columns. Then adds the numerators of H's
 * update to N (d × width f64), and Σ w to `sizes` (f64). A missing value (NaN) is imputed as (W H)_ij. Returns the
 * divergence plus l1 Σ w + l2/2 Σ w². weights: row weights for all sums (f64), or 0 for weights of 1.
 * work: 2 (d + 16) · 4 + 4 · width bytes.
 */
export function divergence_rows(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, width: i32, H: usize, totals: usize,
  l1: f32, l2: f32, steps: i32, weights: usize, W: usize, N: usize, sizes: usize, work: usize,
): f64 {
  const bytes = <usize>width << 2, pairs = work + bytes;
  let total: f64 = 0;
  for (let i: usize = 0; i < <usize>count; i++, W += bytes, directory += 16) {
    const c: f64 = weights ? load<f64>(weights + (i << 3)) : 1;
    const n = <usize>openRow(storage, directory, d, scale, pairs) << 2;
    const columns = rowColumns(storage, directory, pairs), values = rowValues(storage, directory, d, pairs);
    for (let step = 0; step < steps; step++) {
      memory.fill(work, 0, bytes);
      for (let j: usize = 0; j < n; j += 4) {
        const h = H + <usize>load<u32>(columns + j) * bytes, x = load<f32>(values + j);
        const ratio = f32x4.splat(x == x ? x / max(dot(bytes, W, h), MIN_PRODUCT) : 1);
        for (let at: usize = 0; at < bytes; at += 16) {
          v128.store(work + at, madd(ratio, v128.load(h + at), v128.load(work + at)));
        }
      }
      for (let t: usize = 0; t < bytes; t += 4) {
        const w = load<f32>(W + t), denominator = load<f32>(totals + t) + l1 + l2 * w;
        store<f32>(W + t, denominator > 0 ? w * load<f32>(work + t) / denominator : 0);
      }
    }
    for (let j: usize = 0; j < n; j += 4) {
      const offset = <usize>load<u32>(columns + j) * bytes, x = load<f32>(values + j);
      const y = max(dot(bytes, W, H + offset), MIN_PRODUCT), isKnown = x == x;
      if (isKnown) total += c * (<f64>x * log64(<f64>x / <f64>y) - <f64>x);
      else total -= c * <f64>y;
      const ratio = f64x2.splat(isKnown ? c * (<f64>x / <f64>y) : c);
      let cell = N + 2 * offset;
      for (let at: usize = 0; at < bytes; at += 16, cell += 32) {
        const w = v128.load(W + at);
        v128.store(cell, f64x2.add(v128.load(cell), f64x2.mul(ratio, low64(w))));
        v128.store(cell, f64x2.add(v128.load(cell, 16), f64x2.mul(ratio, high64(w))), 16);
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
