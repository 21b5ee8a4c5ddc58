// Costs of kernels of vectors, rows and small systems: see ../costs.ts.
import type { Costs } from '../cost.ts';

/** Cost of a loop over n elements, with `bytes` read or written and `operations` per element. */
const vectorCost = (n: number, bytes: number, operations: number) => ({
  bytes: n * bytes,
  operations: n * operations,
});

export const linalgCosts: Costs = {
  f32_dot: ({ n }) => vectorCost(n, 8, 2),
  f32_dot_wide: ({ n }) => vectorCost(n, 8, 2),
  f32_axpy: ({ n }) => vectorCost(n, 12, 2),
  f32_add: ({ n }) => vectorCost(n, 12, 1),
  f32_add_checked: ({ n }) => vectorCost(n, 12, 1),
  i32_add: ({ n }) => vectorCost(n, 12, 0),
  f32_scale: ({ n }) => vectorCost(n, 8, 1),
  f32_sum_squares: ({ n }) => vectorCost(n, 4, 2),
  f32_finite: ({ n }) => vectorCost(n, 4, 0),
  f64_dot: ({ n }) => vectorCost(n, 16, 2),
  f64_axpy: ({ n }) => vectorCost(n, 24, 2),
  f64_xpay: ({ n }) => vectorCost(n, 24, 2),
  f64_sum_parts: ({ n, parts }) => vectorCost(n, 8 * (parts + 1), parts),

  rows_gather: ({ count, rowBytes }) => {
    return { bytes: count * (2 * rowBytes + 4), operations: 0, loads: count };
  },
  f32_rows_add: ({ count, rowBytes }) => {
    return { bytes: count * (3 * rowBytes + 4), operations: (count * rowBytes) / 4, loads: count };
  },
  i32_rows_add: ({ count, rowBytes }) => {
    return { bytes: count * (3 * rowBytes + 4), operations: 0, loads: count };
  },
  directory_dense: ({ rows }) => vectorCost(rows, 20, 0),
  directory_csr: ({ rows }) => vectorCost(rows, 24, 0),

  gemm_pack: ({ k, n }) => vectorCost(k * n, 8, 0),
  gemm_pack_rows: ({ rows, n }) => vectorCost(rows * n, 8, 0),
  gemm: ({ m, n, k }) => {
    return { bytes: 4 * (m * k + k * n + m * n), operations: 2 * m * n * k };
  },
  f32_gemm_strided: ({ m, n, k }) => ({
    bytes: 4 * (m * k + k * n + m * n),
    operations: 2 * m * n * k,
  }),
  f64_gemm: ({ m, n, k }) => ({
    bytes: 8 * (m * k + k * n + m * n),
    operations: 2 * m * n * k,
  }),

  cholesky: ({ n }) => ({ bytes: 8 * n * n, operations: n ** 3 / 3 }),
  cholesky_solve_vector: ({ n }) => ({ bytes: 8 * n * n, operations: 2 * n * n }),
};
