// The E-step of a Gaussian mixture, in f64:
//
//   ln (π_k N(x | μ_k, Σ_k)) = c_k − ½ ‖W_k (x − μ_k)‖²        W_kᵀ W_k = Σ_k⁻¹;  responsibilities r_k ∝ π_k N(x | μ_k, Σ_k)
//
// W_k is lower triangular (d × d f32), or diagonal (d f32). The moments of a component are taken about its current mean,
// so that little cancels in the M-step (mixture-update.ts). With δ = x − μ_k, and rows padded to `paddedColumns`:
//
//   moments   Σ w r │ padding │ Σ w r δ │ Σ w r δ δᵀ, of which the lower triangle counts; or Σ w r δ²
import { row_dense } from '../data';
import { multiplyStrided } from '../linalg/gemm-strided';
import { multiplyRows, SEPARATE } from '../linalg/tile';
import { exp64x2, log64x2 } from '../math';
import { madd64 } from '../simd';

/** The most rows of a call. */
@binding const MIXTURE_ROWS: i32 = 64;
/** Bytes of a number for each of these rows. */
const LINE: usize = <usize>MIXTURE_ROWS << 3;
/** A row with a smaller responsibility is left out of a component's moments. Most are, once components are apart. */
const MIN_RESPONSIBILITY: f64 = 1e-12;

@binding
@inline
export function paddedColumns(d: i32): i32 {
  return d + 3 & ~3;
}

@binding
@inline
export function countMomentCells(d: i32, isFull: i32): i32 {
  if (isFull) return 2 + paddedColumns(d) * (1 + paddedColumns(d));
  return 2 + 2 * paddedColumns(d);
}

/** The rows; their transpose; their differences from a mean; 4 lines of products; a mean and a row. */
@binding
function mixtureScratchBytes(d: i32): usize {
  return LINE * <usize>(3 * paddedColumns(d) + 4) + 16 * <usize>paddedColumns(d);
}

/** Bytes of the results of mixture_expect: a line for each component, and one for the log densities. */
@binding
function mixtureResultBytes(K: i32): usize {
  return LINE * <usize>(K + 1);
}

/** out ← ‖w (x − μ)‖² for `bytes` of rows, whose columns are lines. */
function measureDiagonal(bytes: usize, d: i32, columns: usize, mean: usize, factor: usize, out: usize): void {
  for (let at: usize = 0; at < bytes; at += 64) {
    let a = f64x2.splat(0), b = a, c = a, e = a;
    for (let j: usize = 0, x = columns + at; j < <usize>d << 2; j += 4, x += LINE) {
      const centre = f64x2.splat(<f64>load<f32>(mean + j)), w = f64x2.splat(<f64>load<f32>(factor + j));
      const p = f64x2.mul(w, f64x2.sub(v128.load(x), centre)), q = f64x2.mul(w, f64x2.sub(v128.load(x, 16), centre));
      const r = f64x2.mul(w, f64x2.sub(v128.load(x, 32), centre)), s = f64x2.mul(w, f64x2.sub(v128.load(x, 48), centre));
      a = madd64(p, p, a), b = madd64(q, q, b), c = madd64(r, r, c), e = madd64(s, s, e);
    }
    v128.store(out + at, a), v128.store(out + at, b, 16), v128.store(out + at, c, 32), v128.store(out + at, e, 48);
  }
}

/** out ← ‖W (x − μ)‖², four rows of W at a time, each up to its diagonal. */
function measureFull(bytes: usize, d: i32, columns: usize, mean: usize, factor: usize, differences: usize, products: usize, out: usize): void {
  for (let j: usize = 0; j < <usize>d; j++) {
    const centre = f64x2.splat(<f64>load<f32>(mean + (j << 2))), from = columns + j * LINE, to = differences + j * LINE;
    for (let at: usize = 0; at < bytes; at += 32) {
      v128.store(to + at, f64x2.sub(v128.load(from + at), centre));
      v128.store(to + at, f64x2.sub(v128.load(from + at, 16), centre), 16);
    }
  }
  memory.fill(out, 0, bytes);
  for (let top = 0, across = <usize>d << 2; top < d; top += 4, factor += across << 2) {
    const rows = min(4, d - top), b = rows > 1 ? factor + across : factor, c = rows > 2 ? b + across : b, e = rows > 3 ? c + across : c;
    multiplyRows<f32, f64>(SEPARATE, 0, rows, bytes, factor, b, c, e, 0, 4, <usize>(top + rows) << 2, differences, LINE, 32, LINE, products);
    for (let at: usize = 0; at < bytes; at += 16) {
      let sum = v128.load(out + at);
      for (let y = products + at, end = y + <usize>rows * LINE; y < end; y += LINE) sum = madd64(v128.load(y), v128.load(y), sum);
      v128.store(out + at, sum);
    }
  }
}

/** Turns K lines of squared distances into responsibilities, and writes the log densities after them. */
function normalizeLines(bytes: usize, K: i32, constants: usize, lines: usize): void {
  const size = <usize>K * LINE;
  for (let first = lines; first < lines + bytes; first += 16) {
    let highest = f64x2.splat(-Infinity), sum = f64x2.splat(0);
    for (let at = first, c = constants; at < first + size; at += LINE, c += 8) {
      const score = f64x2.sub(v128.load64_splat(c), f64x2.mul(f64x2.splat(0.5), v128.load(at)));
      v128.store(at, score);
      highest = f64x2.pmax(highest, score);
    }
    for (let at = first; at < first + size; at += LINE) {
      // The floor keeps subnormal numbers, which are slow, out of the moments.
      const e = exp64x2(f64x2.pmax(f64x2.sub(v128.load(at), highest), f64x2.splat(-300)));
      v128.store(at, e);
      sum = f64x2.add(sum, e);
    }
    for (let at = first; at < first + size; at += LINE) v128.store(at, f64x2.div(v128.load(at), sum));
    v128.store(first + size, f64x2.add(highest, log64x2(sum)));
  }
}

/**
 * Writes the responsibilities and log densities of up to MIXTURE_ROWS rows to `lines`. constants: c_k (f64).
 * `scratch` keeps the rows for mixture_add_moments. work: `rowWorkBytes`.
 */
export function mixture_expect(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, isFull: i32, means: usize, factors: usize,
  constants: usize, lines: usize, scratch: usize, work: usize,
): void {
  const padded = <usize>paddedColumns(d), block = padded * LINE, bytes = <usize>(count + 7 & ~7) << 3;
  const columns = scratch + block, differences = columns + block, products = differences + block, row = products + 4 * LINE;
  for (let i: usize = 0; i < bytes >> 3; i++, directory += 16) {
    if (i < <usize>count) row_dense(storage, directory, d, scale, row, work);
    for (let j: usize = 0, to = scratch + (i * padded << 3); j < padded; j++) {
      const x: f64 = j < <usize>d ? <f64>load<f32>(row + (j << 2)) : 0;
      store<f64>(to + (j << 3), x);
      store<f64>(columns + j * LINE + (i << 3), x);
    }
  }
  for (let k: usize = 0, meanBytes = <usize>d << 2; k < <usize>K; k++, means += meanBytes) {
    if (isFull) measureFull(bytes, d, columns, means, factors + k * meanBytes * <usize>d, differences, products, lines + k * LINE);
    else measureDiagonal(bytes, d, columns, means, factors + k * meanBytes, lines + k * LINE);
  }
  normalizeLines(bytes, K, constants, lines);
}

/** Writes each row's likeliest component (i32), its responsibilities (f32) unless that address is 0, and its log density. */
export function mixture_read_lines(count: i32, K: i32, lines: usize, best: usize, probabilities: usize, densities: usize): void {
  for (let i: usize = 0; i < <usize>count; i++, lines += 8) {
    let top: usize = 0;
    for (let k: usize = 0; k < <usize>K; k++) {
      const r = load<f64>(lines + k * LINE);
      if (r > load<f64>(lines + top * LINE)) top = k;
      if (probabilities) store<f32>(probabilities + (i * <usize>K + k << 2), <f32>r);
    }
    store<usize>(best + (i << 2), top);
    store<f64>(densities + (i << 3), load<f64>(lines + <usize>K * LINE));
  }
}

/** Gives each row entirely to its likeliest component. */
export function mixture_harden(count: i32, K: i32, lines: usize): void {
  for (const end = lines + (<usize>count << 3); lines < end; lines += 8) {
    let top = lines, highest: f64 = 0;
    for (let at = lines; at < lines + <usize>K * LINE; at += LINE) {
      if (load<f64>(at) > highest) top = at, highest = load<f64>(at);
      store<f64>(at, 0);
    }
    store<f64>(top, 1);
  }
}

/** Σ w ln p(x) over the rows of the last mixture_expect. weights: f64, or 0. */
export function mixture_sum_densities(count: i32, K: i32, weights: usize, lines: usize): f64 {
  let sum: f64 = 0;
  for (let at: usize = 0; at < <usize>count << 3; at += 8) sum += (weights ? load<f64>(weights + at) : 1) * load<f64>(lines + <usize>K * LINE + at);
  return sum;
}

/** Adds the rows of the last mixture_expect to the `moments` of all components. */
export function mixture_add_moments(
  count: i32, d: i32, K: i32, isFull: i32, weights: usize, means: usize, lines: usize, scratch: usize, moments: usize,
): void {
  const padded = paddedColumns(d), rowBytes = <usize>padded << 3, block = <usize>padded * LINE;
  const scaled = scratch + 2 * block, mean = scaled + block + 4 * LINE + rowBytes;
  for (; K > 0; K--, means += <usize>d << 2, lines += LINE, moments += <usize>countMomentCells(d, isFull) << 3) {
    for (let j = 0; j < padded; j++) store<f64>(mean + (<usize>j << 3), j < d ? <f64>load<f32>(means + (<usize>j << 2)) : 0);
    const first = moments + 16, second = first + rowBytes;
    let kept = 0;
    for (let i: usize = 0, x = scratch; i < <usize>count << 3; i += 8, x += rowBytes) {
      if (load<f64>(lines + i) < MIN_RESPONSIBILITY) continue;
      const weight = load<f64>(lines + i) * (weights ? load<f64>(weights + i) : 1), w = f64x2.splat(weight), root = f64x2.sqrt(w);
      store<f64>(moments, load<f64>(moments) + weight);
      const to = scaled + <usize>kept * rowBytes;
      kept++;
      for (let at: usize = 0; at < rowBytes; at += 16) {
        const difference = f64x2.sub(v128.load(x + at), v128.load(mean + at)), weighted = f64x2.mul(w, difference);
        v128.store(first + at, f64x2.add(v128.load(first + at), weighted));
        if (isFull) v128.store(to + at, f64x2.mul(root, difference));
        else v128.store(second + at, madd64(weighted, difference, v128.load(second + at)));
      }
    }
    for (let top: usize = 0; isFull && kept > 0 && top < rowBytes; top += 32) {
      multiplyStrided<f64>(1, 4, top + 32, kept, 8, rowBytes, scaled + top, rowBytes, scaled, rowBytes, second + top * <usize>padded);
    }
  }
}
