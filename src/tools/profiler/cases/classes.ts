// Timing cases for the kernels of softmax regression: see ../cases.ts.
import type { TimingCases } from '../case.ts';
import type { KernelLab } from '../kernel-lab.ts';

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
    probabilities: 0,
    w: lab.floats(K * d),
    g: lab.allocate(rowBytes * d),
    classes: lab.allocate(4 * rows.count),
    work: lab.allocateWork(d, 2 * rowBytes),
    sums: lab.allocate(32),
  };
}

export const classes: TimingCases = {
  mlr_gradient: { per: 'entry', bytes: 8, args: softmax },
  mlr_evaluate: { per: 'entry', bytes: 8, args: softmax },
};
