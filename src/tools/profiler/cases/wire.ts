// Timing cases for the kernels that pack table rows for the network: see ../cases.ts.
import type { TimingCases } from '../case.ts';
import type { KernelLab } from '../kernel-lab.ts';

const columns = 64;
const rowBytes = 4 * columns;

/** Arguments that select all n rows of a table in order, with a payload of n rows. */
const table = (lab: KernelLab, n: number) => ({
  count: n,
  columns,
  rowBytes,
  valueBytes: rowBytes,
  isFloat: 1,
  take: 0,
  picks: 0,
  rows: lab.integers(n, (i) => i),
  base: lab.floats(columns * n),
  values: lab.floats(columns * n),
  out: lab.allocate(rowBytes * n),
});

export const wire: TimingCases = {
  rows_pack: { per: 'row of 64', bytes: 2 * rowBytes, args: table },
  rows_set: { per: 'row of 64', bytes: 2 * rowBytes, args: table },
  rows_add: { per: 'row of 64', bytes: 2 * rowBytes, args: table },
  entries_pack: {
    per: 'element',
    bytes: 12,
    args(lab, n) {
      const rows = table(lab, Math.max(1, Math.floor(n / columns)));
      return { ...rows, outColumns: rows.out, outValues: lab.allocate(rowBytes * rows.count) };
    },
  },
  halves_encode: {
    per: 'element',
    bytes: 6,
    args: (lab, n) => ({ kind: 0, n, from: lab.floats(n), to: lab.allocate(2 * n) }),
  },
  halves_decode: {
    per: 'element',
    bytes: 6,
    args: (lab, n) => ({
      kind: 0,
      n,
      from: lab.shorts(n, () => lab.randomBelow(30_000)),
      to: lab.allocate(4 * n),
    }),
  },
};
