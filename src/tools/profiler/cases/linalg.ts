// Timing cases for the kernels on vectors, rows and small systems: see ../cases.ts.
import { GEMM_WORK_BYTES, panelBytes } from '../../../engine/memory/bindings/linalg/gemm.ts';
import type { TimingCases } from '../case.ts';
import type { KernelLab } from '../kernel-lab.ts';

/** Rows of 64 values, gathered or added to in random order. */
const rowBytes = 256;
const indexedRows = (lab: KernelLab, n: number) => ({
  count: n,
  rowBytes,
  rows: lab.integers(n, () => lab.randomBelow(n)),
  base: lab.floats(64 * n),
  values: lab.allocate(rowBytes * n),
  out: lab.allocate(rowBytes * n),
  first: 0,
  last: n,
});

const a = 1e-4;
const floatPair = (lab: KernelLab, n: number) => ({ n, a, x: lab.floats(n), y: lab.floats(n) });
const doublePair = (lab: KernelLab, n: number) => ({ n, a, x: lab.doubles(n), y: lab.doubles(n) });
/** Arguments for additions: x is zeros, y is random. */
const sum = (lab: KernelLab, n: number) => ({ n, x: lab.allocate(4 * n), y: lab.floats(n) });

/** A symmetric positive definite n × n matrix of f64: all ones, plus n · I. */
function positiveDefinite(lab: KernelLab, n: number): number {
  const A = lab.doubles(n * n, () => 1);
  return lab.addDiagonal(A, n, n);
}
const matrixOrder = (entries: number) => Math.max(4, Math.floor(Math.sqrt(entries)));

/** Two square matrices, sized so that they and their product have about n elements in all. */
function square(lab: KernelLab, n: number) {
  const order = Math.max(8, 8 * Math.floor(Math.sqrt(n / 3) / 8));
  const [A, B] = [lab.floats(order ** 2), lab.floats(order ** 2)];
  return { order, rowBytes: 4 * order, A, B, panels: lab.allocate(panelBytes(order, order)) };
}

export const linalg: TimingCases = {
  f32_dot: { per: 'element', bytes: 8, args: floatPair },
  f32_dot_wide: { per: 'element', bytes: 8, args: floatPair },
  f32_sum_squares: { per: 'element', bytes: 4, args: floatPair },
  f32_finite: { per: 'element', bytes: 4, args: floatPair },
  f32_axpy: { per: 'element', bytes: 8, args: floatPair },
  f32_scale: { per: 'element', bytes: 4, args: (lab, n) => ({ n, a: 1, x: lab.floats(n) }) },
  f32_add: { per: 'element', bytes: 8, args: sum },
  i32_add: { per: 'element', bytes: 8, args: floatPair },
  f32_add_checked: { per: 'element', bytes: 8, args: sum },
  f64_dot: { per: 'element', bytes: 16, args: doublePair },
  f64_axpy: { per: 'element', bytes: 16, args: doublePair },
  f64_xpay: { per: 'element', bytes: 16, args: doublePair },
  f64_max_abs: { per: 'element', bytes: 8, args: doublePair },
  rows_gather: { per: 'row of 64', bytes: 2 * rowBytes, args: indexedRows },
  f32_rows_add: { per: 'row of 64', bytes: 2 * rowBytes, args: indexedRows },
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
        C: lab.allocate(4 * order ** 2),
        work: lab.allocate(GEMM_WORK_BYTES),
        steps: order ** 3,
      };
    },
  },
  cholesky: {
    per: 'entry',
    bytes: 8,
    most: 4 * 2 ** 20,
    args(lab, entries) {
      const n = matrixOrder(entries);
      const A = positiveDefinite(lab, n);
      return { n, A, again: lab.snapshot([A, 8 * n * n]) };
    },
  },
  cholesky_solve_vector: {
    per: 'entry',
    bytes: 8,
    args(lab, entries) {
      const n = matrixOrder(entries);
      const [L, x] = [positiveDefinite(lab, n), lab.doubles(n)];
      return { n, L, x, again: lab.snapshot([x, 8 * n]) };
    },
  },
  entries_sort: {
    per: 'entry',
    bytes: 8,
    args(lab, n) {
      const columns = lab.integers(n, () => lab.randomBelow(4 * n));
      const values = lab.floats(n);
      const again = lab.snapshot([columns, 4 * n], [values, 4 * n]);
      return { isFloat: 1, n, columns, values, again };
    },
  },
  columns_moments: {
    per: 'entry',
    bytes: 8,
    args(lab, entries) {
      const rows = lab.sparse(entries, 2);
      return { ...rows, moments: lab.allocate(32 * rows.d) };
    },
  },
  rows_distances: {
    per: 'element',
    bytes: 4,
    args(lab, elements) {
      const rows = lab.dense(elements, 2);
      const [s, point] = [lab.floats(rows.d), lab.floats(rows.d)];
      return { ...rows, s, point, out: lab.allocate(8 * rows.count) };
    },
  },
};
