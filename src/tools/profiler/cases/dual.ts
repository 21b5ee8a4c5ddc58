// Timing cases for the kernels of dual coordinate ascent: see ../cases.ts.
import { callKernel } from '../../../models/core/solver/buffers.ts';
import type { TimingCases } from '../case.ts';
import type { KernelLab } from '../kernel-lab.ts';

/** The first pass over sparse rows, with `width` scores each. */
const firstPass = (width: number) => (lab: KernelLab, entries: number) => {
  const data = lab.sparse(entries, Math.max(2, width));
  const { count, directory, d } = data;
  const [dualBytes, weightBytes] = [4 * count * width, 4 * (d + 1) * width];
  const [duals, w] = [lab.allocate(dualBytes), lab.allocate(weightBytes)];
  const [skips, batch] = [lab.allocate(count + 16), lab.allocate(16 * count)];
  callKernel(lab, 'dual_select', {
    first: 0,
    last: 1,
    group: count,
    hop: 1,
    offset: 0,
    count,
    directory,
    costs: 0,
    width,
    duals,
    skips,
    batch,
  });
  const loss = { loss: 1, positive: 1, epsilon: 0, K: width, width };
  const step = { limit: 0, inset: 0, inverse: 1, rate: 1, boost: 1, w, stepSizes: 0, out: w };
  const scratch = { batch, sums: lab.allocate(24), work: lab.allocateWork(d, 16 * width) };
  const again = lab.snapshot([duals, dualBytes], [w, weightBytes]);
  return { ...data, ...loss, ...step, ...scratch, again };
};

export const dual: TimingCases = {
  dual_scalar_ascend: { per: 'entry', bytes: 8, args: firstPass(1) },
  dual_softmax_ascend: { per: 'entry', bytes: 8, args: firstPass(12) },
};
