// The M-step of a Gaussian mixture, for one component. mixture.ts has the layouts of the moments and of the factor W.
// A covariance has d × d f64, of which the lower triangle counts, or only its diagonal.
import { cholesky } from '../linalg/cholesky';
import { f64_axpy, f64_scale } from '../linalg/vector64';
import { paddedColumns } from './mixture';

/** Moves the mean (f32) to that of the moments, and writes their covariance. weight: Σ w r, above 0. */
export function mixture_covariance(d: i32, isFull: i32, weight: f64, moments: usize, mean: usize, covariance: usize): void {
  const rowBytes = <usize>paddedColumns(d) << 3, first = moments + 16;
  for (let i: usize = 0, second = first + rowBytes; i < <usize>d << 3; i += 8, mean += 4) {
    const shift = load<f64>(first + i) / weight;
    store<f32>(mean, <f32>(<f64>load<f32>(mean) + shift));
    for (let j: usize = isFull ? 0 : i, end = isFull ? <usize>d << 3 : i + 8; j < end; j += 8) {
      store<f64>(covariance + j, j > i ? 0 : (load<f64>(second + j) - shift * load<f64>(first + j)) / weight);
    }
    if (isFull) second += rowBytes, covariance += <usize>d << 3;
  }
}

/** Added to a variance, as a share of it. It covers the rounding errors that would make collinear columns indefinite. */
const ROUNDING: f64 = 1e-12;

/**
 * Writes W for the covariance plus the diagonal `ridge` (f64). Returns 0, or 1 + the column at which that is not positive
 * definite. work: 2 d² f64 for a full covariance.
 */
export function mixture_factor(d: i32, isFull: i32, covariance: usize, ridge: usize, factor: usize, work: usize): i32 {
  const n = <usize>d, rowBytes = n << 3, inverse = work + n * rowBytes;
  if (isFull) memory.copy(work, covariance, n * rowBytes);
  for (let j: usize = 0; j < n; j++) {
    const at = j * (isFull ? rowBytes + 8 : 8), variance = (1 + ROUNDING) * max<f64>(load<f64>(covariance + at), 0) + load<f64>(ridge + (j << 3));
    if (!(variance > 0)) return 1 + <i32>j;
    if (isFull) store<f64>(work + at, variance);
    else store<f32>(factor + (j << 2), <f32>(1 / sqrt(variance)));
  }
  const failed = isFull ? cholesky(d, work) : 0;
  for (let i: usize = 0; isFull && !failed && i < n; i++) {
    const row = inverse + i * rowBytes, lower = work + i * rowBytes;
    memory.fill(row, 0, rowBytes);
    store<f64>(row + (i << 3), 1);
    for (let j: usize = 0; j < i; j++) f64_axpy(<i32>j + 1, -load<f64>(lower + (j << 3)), inverse + j * rowBytes, row);
    f64_scale(<i32>i + 1, 1 / load<f64>(lower + (i << 3)), row);
    for (let j: usize = 0; j < n; j++) store<f32>(factor + (i * n + j << 2), <f32>load<f64>(row + (j << 3)));
  }
  return failed;
}

/** A sum of squares below this is made of f32 products that have lost digits to underflow. */
const MIN_FLOAT_SQUARE: f64 = 1e-30;

/**
 * The factor by which a full W magnifies the relative errors of the second moments: the mean over the columns j of
 * (Σ w r δ_j² / Σ w r) (Σ⁻¹)_jj. It is 1 for independent columns, and large for collinear ones.
 */
export function mixture_conditioning(d: i32, moments: usize, factor: usize): f64 {
  const rowBytes = <usize>paddedColumns(d) << 3, across = <usize>d << 2, weight = load<f64>(moments);
  let sum: f64 = 0;
  for (let j: usize = 0, end = factor + <usize>d * across; weight > 0 && j < <usize>d; j++) {
    let precision: f64 = 0;
    for (let at = factor + j * (across + 4); at < end; at += across) precision += <f64>load<f32>(at) * <f64>load<f32>(at);
    sum += precision * (load<f64>(moments + 16 + rowBytes + j * (rowBytes + 8)) + MIN_FLOAT_SQUARE) / weight;
  }
  return sum / <f64>d;
}
