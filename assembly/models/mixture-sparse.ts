// Both steps of a diagonal Gaussian mixture on sparse rows, in a time that follows their nonzero values. A row is a row of
// zeros, with a correction for each such value:
//
//   ‖w (x − μ)‖² = ‖w μ‖² + Σ_j w_j² x_j (x_j − 2 μ_j)
//   Σ r δ = Σ r x − μ Σ r          Σ r δ² = Σ r x (x − 2 μ) + μ² Σ r
//
// mixture.ts has the layouts of `lines` and `moments`.
import { countMomentCells, LINE, MIN_RESPONSIBILITY, normalizeLines, paddedColumns } from './mixture';

/** origins (f64) ← ‖w μ‖² of each component. */
export function mixture_measure_origin(d: i32, K: i32, means: usize, factors: usize, origins: usize): void {
  for (; K > 0; K--, origins += 8) {
    let sum: f64 = 0;
    for (let j = 0; j < d; j++, means += 4, factors += 4) {
      const z = <f64>load<f32>(factors) * <f64>load<f32>(means);
      sum += z * z;
    }
    store<f64>(origins, sum);
  }
}

/** mixture_expect for CSR rows. origins: from mixture_measure_origin. */
export function mixture_expect_sparse(
  count: i32, directory: usize, d: i32, K: i32, means: usize, factors: usize, constants: usize, origins: usize, lines: usize,
): void {
  const padded = <usize>(count + 1 & ~1);
  for (let k: usize = 0, meanBytes = <usize>d << 2; k < <usize>K; k++, means += meanBytes, factors += meanBytes) {
    for (let i: usize = 0; i < padded; i++) {
      const entry = directory + (min(i, <usize>count - 1) << 4), columns = load<usize>(entry), values = load<usize>(entry, 4);
      let sum = load<f64>(origins + (k << 3));
      for (let at: usize = 0, end = <usize>load<i32>(entry, 8) << 2; at < end; at += 4) {
        const j = <usize>load<u32>(columns + at) << 2, w = <f64>load<f32>(factors + j), x = <f64>load<f32>(values + at);
        sum += w * x * (w * (x - 2 * <f64>load<f32>(means + j)));
      }
      store<f64>(lines + k * LINE + (i << 3), sum);
    }
  }
  normalizeLines(padded << 3, K, constants, lines);
}

/** Adds the nonzero values of the rows of the last mixture_expect_sparse to `moments`. mixture_add_origin completes them. */
export function mixture_add_sparse_moments(
  count: i32, directory: usize, d: i32, K: i32, weights: usize, means: usize, lines: usize, moments: usize,
): void {
  for (; K > 0; K--, means += <usize>d << 2, lines += LINE, moments += <usize>countMomentCells(d, 0) << 3) {
    const first = moments + 16, second = first + (<usize>paddedColumns(d) << 3);
    for (let i: usize = 0, entry = directory; i < <usize>count << 3; i += 8, entry += 16) {
      if (load<f64>(lines + i) < MIN_RESPONSIBILITY) continue;
      const weight = load<f64>(lines + i) * (weights ? load<f64>(weights + i) : 1);
      const columns = load<usize>(entry), values = load<usize>(entry, 4);
      store<f64>(moments, load<f64>(moments) + weight);
      for (let at: usize = 0, end = <usize>load<i32>(entry, 8) << 2; at < end; at += 4) {
        const j = <usize>load<u32>(columns + at) << 3, x = <f64>load<f32>(values + at);
        store<f64>(first + j, load<f64>(first + j) + weight * x);
        store<f64>(second + j, load<f64>(second + j) + weight * (x * (x - 2 * <f64>load<f32>(means + (j >> 1)))));
      }
    }
  }
}

/** Adds to the sums of mixture_add_sparse_moments what their rows would contribute if they were all zeros. */
export function mixture_add_origin(d: i32, K: i32, means: usize, moments: usize): void {
  for (; K > 0; K--, moments += <usize>countMomentCells(d, 0) << 3) {
    const weight = load<f64>(moments), first = moments + 16, second = first + (<usize>paddedColumns(d) << 3);
    for (let j: usize = 0; j < <usize>d << 3; j += 8, means += 4) {
      const mean = <f64>load<f32>(means);
      store<f64>(first + j, load<f64>(first + j) - weight * mean);
      store<f64>(second + j, load<f64>(second + j) + weight * (mean * mean));
    }
  }
}
