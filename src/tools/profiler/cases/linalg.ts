// Timing cases for the kernels on vectors, rows and small systems: see ../cases.ts.
import { gemmWorkBytes, panelBytes } from '../../../models/core/work-sizes.ts';
import type { Cases } from '../case.ts';
import type { Lab } from '../kernel-lab.ts';

/** Rows of 64 values, gathered or added to in random order. */
const rowBytes = 256;
const picked = (lab: Lab, n: number) => ({
  count: n,
  rowBytes,
  rows: lab.integers(n, () => lab.below(n)),
  base: lab.floats(64 * n),
  values: lab.room(rowBytes * n),
  out: lab.room(rowBytes * n),
  first: 0,
  last: n,
});

const a = 1e-4;
const two = (lab: Lab, n: number) => ({ n, a, x: lab.floats(n), y: lab.floats(n) });
const wide = (lab: Lab, n: number) => ({ n, a, x: lab.doubles(n), y: lab.doubles(n) });
/** Arguments for additions: x is zeros, y is random. */
const sum = (lab: Lab, n: number) => ({ n, x: lab.room(4 * n), y: lab.floats(n) });

/** A symmetric positive definite n × n matrix of f64: all ones, plus n · I. */
function definite(lab: Lab, n: number): number {
  const A = lab.doubles(n * n, () => 1);
  return lab.addDiagonal(A, n, n);
}
const orderOf = (entries: number) => Math.max(4, Math.floor(Math.sqrt(entries)));

/** Two square matrices, sized so that they and their product have about n elements in all. */
function square(lab: Lab, n: number) {
  const order = Math.max(8, 8 * Math.floor(Math.sqrt(n / 3) / 8));
  const [A, B] = [lab.floats(order ** 2), lab.floats(order ** 2)];
  return { order, rowBytes: 4 * order, A, B, panels: lab.room(panelBytes(order, order)) };
}

export const linalg: Cases = {
  f32_dot: { per: 'element', bytes: 8, args: two },
  f32_dot_wide: { per: 'element', bytes: 8, args: two },
  f32_sum_squares: { per: 'element', bytes: 4, args: two },
  f32_finite: { per: 'element', bytes: 4, args: two },
  f32_axpy: { per: 'element', bytes: 8, args: two },
  f32_scale: { per: 'element', bytes: 4, args: (lab, n) => ({ n, a: 1, x: lab.floats(n) }) },
  f32_add: { per: 'element', bytes: 8, args: sum },
  i32_add: { per: 'element', bytes: 8, args: two },
  f32_add_checked: { per: 'element', bytes: 8, args: sum },
  f64_dot: { per: 'element', bytes: 16, args: wide },
  f64_axpy: { per: 'element', bytes: 16, args: wide },
  f64_xpay: { per: 'element', bytes: 16, args: wide },
  f64_max_abs: { per: 'element', bytes: 8, args: wide },
  rows_gather: { per: 'row of 64', bytes: 2 * rowBytes, args: picked },
  f32_rows_add: { per: 'row of 64', bytes: 2 * rowBytes, args: picked },
  gemm_pack: {
    per: 'element',
    bytes: 4,
    args(lab, n) {
      const { order, rowBytes, B, panels } = square(lab, n);
      return { transposed: 0, k: order, n: order, bBytes: rowBytes, B, panels, steps: order ** 2 };
    },
  },
  gemm: {
    per: 'product',
    bytes: 4,
    most: 4 * 2 ** 20,
    args(lab, n) {
      const { order, rowBytes, A, B, panels } = square(lab, n);
      lab.kernels.gemm_pack(0, order, order, rowBytes, B, panels);
      return {
        transposed: 0,
        add: 0,
        m: order,
        n: order,
        k: order,
        aBytes: rowBytes,
        A,
        panels,
        cBytes: rowBytes,
        C: lab.room(4 * order ** 2),
        work: lab.room(gemmWorkBytes),
        steps: order ** 3,
      };
    },
  },
  cholesky: {
    per: 'entry',
    bytes: 8,
    most: 4 * 2 ** 20,
    args(lab, entries) {
      const n = orderOf(entries);
      const A = definite(lab, n);
      return { n, A, again: lab.keep([A, 8 * n * n]) };
    },
  },
  cholesky_solve_vector: {
    per: 'entry',
    bytes: 8,
    args(lab, entries) {
      const n = orderOf(entries);
      const [L, x] = [definite(lab, n), lab.doubles(n)];
      return { n, L, x, again: lab.keep([x, 8 * n]) };
    },
  },
  entries_sort: {
    per: 'entry',
    bytes: 8,
    args(lab, n) {
      const columns = lab.integers(n, () => lab.below(4 * n));
      const values = lab.floats(n);
      const again = lab.keep([columns, 4 * n], [values, 4 * n]);
      return { isFloat: 1, n, columns, values, again };
    },
  },
  columns_moments: {
    per: 'entry',
    bytes: 8,
    args(lab, entries) {
      const rows = lab.sparse(entries, 2);
      return { ...rows, moments: lab.room(32 * rows.d) };
    },
  },
  rows_distances: {
    per: 'element',
    bytes: 4,
    args(lab, elements) {
      const rows = lab.dense(elements, 2);
      const [s, point] = [lab.floats(rows.d), lab.floats(rows.d)];
      return { ...rows, s, point, out: lab.room(8 * rows.count) };
    },
  },
};
