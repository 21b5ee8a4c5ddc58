// Divides columns by their standard deviations, and converts weights learnt on such columns back to the original scale.
// factors: 1/deviation of each column, f64. A constant column has the factor 0, and becomes 0.
import { STORAGE_U8 } from '../data';

/** Multiplies the values of n entries of sparse rows by the factors of their columns. */
export function entries_standardize(n: i32, index: usize, value: usize, factors: usize): void {
  for (let i: usize = 0; i < <usize>n << 2; i += 4) {
    const factor = load<f64>(factors + (<usize>load<u32>(index + i) << 3));
    store<f32>(value + i, <f32>(factor * <f64>load<f32>(value + i)));
  }
}

/**
 * Multiplies dense rows of d values by `scale` and by the factors of their columns. Writes them as f32 rows of
 * outStride values, padded with 0. Strides are in values. `out` may be x if x is f32.
 */
export function rows_standardize(
  storage: i32, rows: i32, d: i32, stride: i32, scale: f32, x: usize, factors: usize, outStride: i32,
  out: usize,
): void {
  const bytes = storage == STORAGE_U8 ? <usize>stride : <usize>stride << 2;
  for (let i = 0; i < rows; i++) {
    for (let j: usize = 0; j < <usize>d; j++) {
      const own = storage == STORAGE_U8 ? <f32>load<u8>(x + j) : load<f32>(x + (j << 2));
      store<f32>(out + (j << 2), <f32>(load<f64>(factors + (j << 3)) * <f64>(scale * own)));
    }
    for (let j = <usize>d; j < <usize>outStride; j++) store<f32>(out + (j << 2), 0);
    x += bytes;
    out += <usize>outStride << 2;
  }
}

/**
 * Converts the weights of standardized columns (d × K f32) back to the original scale, in place. The K `intercepts`, if
 * given, absorb the weights' rounding errors at the column means (d f64). work: K f64.
 */
export function weights_restore(
  d: i32, K: i32, factors: usize, means: usize, weights: usize, intercepts: usize, work: usize,
): void {
  memory.fill(work, 0, <usize>K << 3);
  for (let j = 0; j < d; j++) {
    const factor = load<f64>(factors), mean = load<f64>(means);
    for (let k: usize = 0; k < <usize>K; k++) {
      const exact = factor * <f64>load<f32>(weights), rounded = <f32>exact;
      store<f32>(weights, rounded);
      const cell = work + (k << 3);
      store<f64>(cell, load<f64>(cell) + mean * (exact - <f64>rounded));
      weights += 4;
    }
    factors += 8;
    means += 8;
  }
  if (!intercepts) return;
  for (let k: usize = 0; k < <usize>K; k++) {
    const at = intercepts + (k << 2);
    store<f32>(at, <f32>(<f64>load<f32>(at) + load<f64>(work + (k << 3))));
  }
}
