// Timing cases for the kernels on columns, second moments and blocks: see ../cases.ts.
import type { TimingCases } from '../case.ts';
import type { KernelLab } from '../kernel-lab.ts';
import { gramDenseBytes, gramSumsBytes } from '../../../engine/memory/bindings/linear/gram.ts';

/** Number of entries in a dense column, and in a sparse column. */
const [denseRows, entriesPerColumn] = [1024, 32];

/** Dense columns of `denseRows` f32 each. */
function dense(lab: KernelLab, elements: number) {
  const count = Math.max(1, Math.floor(elements / denseRows));
  return {
    count,
    columns: count,
    rows: denseRows,
    stride: denseRows,
    x: lab.floats(count * denseRows),
    v: lab.doubles(denseRows),
    a: lab.doubles(count),
    out: lab.allocate(8 * count),
    sums: lab.allocate(8 * count),
    squares: lab.allocate(8 * count),
    list: 0,
    weights: 0,
    centres: 0,
  };
}

/** Sparse columns of `entriesPerColumn` entries each. The matrix has four times as many rows as columns. */
function sparse(lab: KernelLab, elements: number) {
  const count = Math.max(1, Math.floor(elements / entriesPerColumn));
  const rows = 4 * Math.max(count, entriesPerColumn);
  return {
    count,
    list: 0,
    map: lab.integers(count, (k) => k),
    starts: lab.integers(count + 1, (k) => k * entriesPerColumn),
    entries: lab.entries(count, entriesPerColumn, rows),
    v: lab.doubles(rows),
    a: lab.doubles(count),
    out: lab.allocate(8 * count),
  };
}

/** Dense columns whose pairwise products are to be added up. */
function moments(lab: KernelLab, elements: number) {
  const { count, stride, x } = dense(lab, elements);
  const vector = (value: number) => lab.doubles(count, () => value);
  return {
    partitions: 1,
    weights: 0,
    first: 0,
    last: count,
    base: 0,
    count,
    places: lab.integers(8, (i) => [stride, stride, 0, 0, 0, x][i] ?? 0),
    list: lab.integers(count, (k) => k),
    centres: vector(0),
    scales: vector(1),
    out: lab.allocate(4 * count * count),
    sums: lab.allocate(gramSumsBytes(count, count)),
    stage: 3,
    work: lab.allocate(gramDenseBytes(count, count)),
    steps: (denseRows * count * (count + 1)) / 2,
  };
}

/** A block of variables that are nearly independent, and far from their minimum. */
function block(lab: KernelLab, entries: number) {
  const count = 4 * Math.max(1, Math.floor(Math.sqrt(entries) / 4));
  const G = lab.floats(count * count, () => 0.01 * lab.uniform());
  const vector = (value?: () => number) => lab.doubles(count, value);
  const g = vector();
  const u = vector(() => 0);
  return {
    count,
    stride: count,
    G: lab.addDiagonal(G, count, 1, 4),
    l1: vector(() => 0.01),
    l2: vector(() => 0),
    g,
    u,
    units: 0,
    nonNegative: 0,
    again: lab.snapshot([g, 8 * count], [u, 8 * count]),
  };
}

export const linear: TimingCases = {
  columns_dots_dense: { per: 'element', bytes: 4, args: dense },
  columns_add_dense: { per: 'element', bytes: 4, args: dense },
  columns_dots_sparse: { per: 'entry', bytes: 8, args: sparse },
  columns_add_sparse: { per: 'entry', bytes: 8, args: sparse },
  columns_moments_dense: { per: 'element', bytes: 4, args: dense },
  gram_dense: {
    per: 'product',
    bytes: 4,
    most: 4 * 2 ** 20,
    args: moments,
  },
  block_sweep: { per: 'entry', bytes: 4, args: block },
  linear_scores: {
    per: 'entry',
    bytes: 8,
    args(lab, entries) {
      const rows = lab.sparse(entries, 2);
      const [w, scores] = [lab.floats(rows.d), lab.allocate(8 * rows.count)];
      return { ...rows, w, intercept: 0, scores, sums: lab.allocate(24) };
    },
  },
};
