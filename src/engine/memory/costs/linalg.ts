// Costs of kernels of vectors, rows and small systems: see ../costs.ts.
import type { Costs } from '../cost.ts';

/** Cost of a loop over n elements, with `bytes` read or written and `operations` per element. */
const vector = (n: number, bytes: number, operations: number) => ({
  bytes: n * bytes,
  operations: n * operations,
});

export const linalg: Costs = {
  f32_dot: ({ n }) => vector(n, 8, 2),
  f32_dot_wide: ({ n }) => vector(n, 8, 2),
  f32_axpy: ({ n }) => vector(n, 12, 2),
  f32_add: ({ n }) => vector(n, 12, 1),
  f32_add_checked: ({ n }) => vector(n, 12, 1),
  i32_add: ({ n }) => vector(n, 12, 0),
  f32_scale: ({ n }) => vector(n, 8, 1),
  f32_sum_squares: ({ n }) => vector(n, 4, 2),
  f32_finite: ({ n }) => vector(n, 4, 0),
  f64_dot: ({ n }) => vector(n, 16, 2),
  f64_axpy: ({ n }) => vector(n, 24, 2),
  f64_xpay: ({ n }) => vector(n, 24, 2),
  f64_sum_parts: ({ n, parts }) => vector(n, 8 * (parts + 1), parts),

  rows_gather: ({ count, rowBytes }) => {
    return { bytes: count * (2 * rowBytes + 4), operations: 0, loads: count };
  },
  f32_rows_add: ({ count, rowBytes }) => {
    return { bytes: count * (3 * rowBytes + 4), operations: (count * rowBytes) / 4, loads: count };
  },
  i32_rows_add: ({ count, rowBytes }) => {
    return { bytes: count * (3 * rowBytes + 4), operations: 0, loads: count };
  },
  directory_dense: ({ rows }) => vector(rows, 20, 0),
  directory_csr: ({ rows }) => vector(rows, 24, 0),

  gemm_pack: ({ k, n }) => vector(k * n, 8, 0),
  gemm: ({ m, n, k }) => {
    return { bytes: 4 * (m * k + k * n + m * n), operations: 2 * m * n * k };
  },

  cholesky: ({ n }) => ({ bytes: 8 * n * n, operations: n ** 3 / 3 }),
  cholesky_solve_vector: ({ n }) => ({ bytes: 8 * n * n, operations: 2 * n * n }),
};
