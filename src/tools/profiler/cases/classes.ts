// Timing cases for the kernels of softmax and logistic regression: see ../cases.ts.
import { gramWorkBytes } from '../../../models/core/work-sizes.ts';
import type { TimingCases } from '../case.ts';
import { coprimeStride, type KernelLab } from '../kernel-lab.ts';
import { call } from '../../../models/core/parallel/call.ts';

const K = 4;
const rowBytes = 4 * K;

/** Sparse rows of four classes, and weights for them. */
function softmax(lab: KernelLab, entries: number) {
  const rows = lab.sparse(entries, K);
  const { d } = rows;
  return {
    ...rows,
    K,
    rowBytes,
    intercept: 0,
    factor: 1,
    chances: 0,
    probabilities: 0,
    w: lab.floats(K * d),
    g: lab.allocate(rowBytes * d),
    classes: lab.allocate(4 * rows.count),
    work: lab.allocateWork(d, 2 * rowBytes),
    sums: lab.allocate(32),
  };
}

/** Sparse rows of two classes, with a hessian `h` per row and a value `v` per column. */
function logistic(lab: KernelLab, entries: number) {
  const rows = lab.sparse(entries, 2);
  const { d } = rows;
  const [h, v] = [lab.doubles(rows.count, () => 0.25), lab.doubles(d + 1)];
  return { ...rows, h, v, out: lab.allocate(8 * (d + 1)), work: lab.allocateWork(d, 0) };
}

/** Sparse rows of ten classes at the beginning of dual ascent. */
function dual(lab: KernelLab, entries: number) {
  const [classCount, bytes] = [10, 48];
  const data = lab.sparse(entries, classCount);
  const { count: rows, d } = data;
  const work = lab.allocateWork(d, 4 * bytes);
  const [dots, norms, negEntropy] = [0, 1, 2].map(() => lab.allocate(4 * rows)) as [
    number,
    number,
    number,
  ];
  const alpha = lab.allocate(bytes * rows);
  call(lab, 'mlr_dual_start', {
    storage: 2,
    count: rows,
    directory: data.directory,
    d,
    scale: 1,
    rowBytes: bytes,
    mean: 0,
    M: 0,
    dots,
    norms,
    alpha,
    negEntropy,
    work,
  });
  return {
    ...data,
    first: 0,
    last: rows,
    n: rows,
    a: coprimeStride(rows),
    c: 1,
    K: classCount,
    rowBytes: bytes,
    intercept: 1,
    w: lab.allocate(bytes * d),
    state: lab.allocate(3 * bytes),
    alpha,
    negEntropy,
    dots,
    norms,
    M: 0,
    il: 1,
    boost: 1,
    sigma: 1,
    sums: lab.allocate(16),
    work,
  };
}

/** Sparse rows of two classes at the beginning of dual ascent, in groups of 32. */
function ascent(lab: KernelLab, entries: number) {
  const { count, directory, d } = lab.sparse(entries, 2);
  const norms = lab.allocate(8 * count);
  lab.kernels.logistic_norms(count, directory, norms);
  const groups = Math.ceil(count / 32);
  return {
    first: 0,
    last: groups,
    groups,
    a: coprimeStride(groups),
    c: 1,
    count,
    directory,
    d,
    c0: 1,
    c1: 1,
    inverse: 1,
    boost: 1,
    lanes: 1,
    w: lab.allocate(8 * (d + 1)),
    norms,
    alpha: lab.doubles(count, () => 0.5),
    sums: lab.allocate(16),
  };
}

export const classes: TimingCases = {
  mlr_gradient: { per: 'entry', bytes: 8, args: softmax },
  mlr_evaluate: { per: 'entry', bytes: 8, args: softmax },
  softmax_gradient: { per: 'entry', bytes: 8, args: softmax },
  mlr_dual_pass: {
    per: 'entry',
    bytes: 8,
    hasSmallCopies: true,
    args: (lab, entries) => ({ ...dual(lab, entries), costs: 0 }),
  },
  logistic_ascent: { per: 'entry', bytes: 8, args: ascent },
  logistic_gram: {
    per: 'element',
    bytes: 4,
    most: 4 * 2 ** 20,
    args(lab, elements) {
      const rows = lab.dense(elements, 2);
      const k = rows.d + 1;
      return {
        ...rows,
        spacing: 0,
        k,
        h: lab.doubles(rows.count, () => 0.25),
        map: lab.integers(k, (i) => i),
        G: lab.allocate(2 * k * (k + 1)),
        work: lab.allocate(gramWorkBytes(k)),
      };
    },
  },
  logistic_product: { per: 'entry', bytes: 8, args: logistic },
  logistic_diagonal: { per: 'entry', bytes: 8, args: logistic },
};
