// Timing cases for the kernels of Newton's method for linear models: see ../cases.ts.
import { hessianWorkBytes } from '../../../engine/memory/bindings/primal/products.ts';
import type { TimingCases } from '../case.ts';
import type { KernelLab } from '../kernel-lab.ts';

/** Sparse rows with one output. */
function createProduct(lab: KernelLab, entries: number) {
  const rows = lab.sparse(entries, 2);
  const [V, U] = [lab.doubles(rows.d + 1), lab.doubles(rows.count + 3)];
  return { ...rows, width: 1, squared: 0, V, G: V, U, Z: U, work: 0 };
}

export const primal: TimingCases = {
  rows_multiply: { per: 'entry', bytes: 8, args: createProduct },
  rows_multiply_transposed: { per: 'entry', bytes: 8, args: createProduct },
  hessian_multiply_f32: {
    per: 'element',
    bytes: 4,
    args(lab, elements) {
      const width = 8;
      const rows = lab.dense(elements, width);
      return {
        ...rows,
        width,
        H: lab.doubles(rows.count * width, () => 1 / width),
        V: lab.floats(rows.d * width),
        bias: lab.doubles(width),
        G: lab.allocate(4 * rows.d * width),
        biasSums: lab.allocate(8 * width),
        work: lab.allocate(hessianWorkBytes(width)),
      };
    },
  },
};
