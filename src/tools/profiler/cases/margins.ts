// Timing cases for the kernels of support vector machines: see ../cases.ts.
import type { TimingCases } from '../case.ts';
import { coprimeStride, type KernelLab } from '../kernel-lab.ts';
import { call } from '../../../models/core/parallel/call.ts';

/** Number of columns. */
const d = 16;

/** Dense rows of two classes, with the interior-point solver on the central path before its first step. */
function interiorPoint(lab: KernelLab, elements: number) {
  const rows = Math.max(1, Math.floor(elements / d));
  const directory = lab.denseRows({ rows, columns: d }, 2);
  const data = {
    storage: 1,
    count: rows,
    directory,
    d,
    scale: 1,
    wanted: 1,
    epsilon: 0,
  };
  const [costs, w] = [lab.doubles(rows, () => 1), lab.doubles(d + 1)];
  const [sides, z, work] = [
    lab.allocate(24 * rows),
    lab.allocate(24 * rows),
    lab.allocateWork(d, 64),
  ];
  call(lab, 'interior_begin', {
    storage: 1,
    count: rows,
    directory,
    d,
    scale: 1,
    wanted: data.wanted,
    epsilon: data.epsilon,
    costs,
    w,
    delta: 0.1,
    sides,
    z,
    work,
  });
  return {
    ...data,
    costs,
    w,
    sides,
    z,
    mask: 0,
    mu: 0.1,
    step: 0,
    G: lab.allocate(8 * (d + 1) ** 2),
    r: lab.allocate(16 * (d + 1)),
    sums: lab.allocate(48),
    work,
  };
}

/** Sparse rows of two classes before the first pass of dual ascent, in groups of 32: assembly/margin/order.ts. */
function ascent(lab: KernelLab, entries: number) {
  const data = lab.sparse(entries, 2);
  const { count: rows, directory, d: columns } = data;
  const groups = Math.ceil(rows / 32);
  const [norms, sums] = [lab.allocate(8 * rows), lab.allocate(16)];
  const work = lab.allocateWork(columns, 0);
  call(lab, 'margin_open', {
    storage: 2,
    count: rows,
    directory,
    d: columns,
    scale: 1,
    wanted: 1,
    norms,
    sums,
    work,
  });
  const state = {
    beta: lab.allocate(8 * rows),
    w: lab.allocate(8 * (columns + 1)),
    list: lab.integers(rows, (i) => i),
    // Cell 0: length of the active list; cell 3: threshold for dropping a row from it; cell 6: random state.
    line: lab.record([rows, 0, 0, Infinity, 0, 0, 77]),
  };
  return {
    ...data,
    ...state,
    first: 0,
    last: groups,
    groups,
    group: 32,
    hop: coprimeStride(groups),
    start: 0,
    mixed: 1,
    wanted: 1,
    squared: 0,
    epsilon: 0,
    costs: lab.doubles(rows, () => 1),
    inverse: 1,
    boost: 1,
    lanes: 1,
    norms,
    work,
    again: lab.snapshot(
      [state.beta, 8 * rows],
      [state.w, 8 * (columns + 1)],
      [state.list, 4 * rows],
      [state.line, 128],
    ),
  };
}

export const margins: TimingCases = {
  margin_ascent: { per: 'entry', bytes: 8, args: ascent },
  interior_system: { per: 'element', bytes: 4, args: interiorPoint },
  interior_foretell: { per: 'element', bytes: 4, args: interiorPoint },
  interior_step: { per: 'element', bytes: 4, args: interiorPoint },
};
