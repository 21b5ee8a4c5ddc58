// Timing cases for the kernels that grow trees: see ../cases.ts.
import type { TimingCases } from '../case.ts';
import type { KernelLab } from '../kernel-lab.ts';
import { call } from '../../../models/core/parallel/call.ts';

/** Columns, and bins of each. */
const [d, bins] = [16, 64];
/** Levels of a tree, classes, and columns that are tried at a node. */
const [depth, classes, tries] = [8, 2, 4];
/** Bytes of a column in a padded histogram, and in a packed one. */
const [columnBytes, packedBytes] = [8 * 256, 8 * (bins + 1)];
/** The bit pattern of the f32 value 1.0. */
const oneBits = 0x3f800000;

/** A job whose root node holds a bootstrap sample of the rows: assembly/trees/job.ts has the fields. */
function forestJob(lab: KernelLab, rows: number) {
  const [list, leaves] = [() => lab.allocate(4 * rows), 2 ** (depth + 1)];
  const stack = lab.allocate(1024);
  const fields = [
    rows,
    d,
    classes,
    tries,
    depth,
    lab.bytes(rows * d, () => lab.randomBelow(bins)),
    lab.integers(d, () => bins),
    lab.allocate(1024 * d),
    lab.denseRows({ rows, columns: 1 }, classes),
    lab.floats(rows, () => 1),
    list(),
    list(),
    list(),
    lab.allocate(12 * rows),
    stack,
    0,
    lab.integers(d, (i) => i),
    lab.allocate(12_288),
    lab.allocate(rows),
    list(),
    lab.allocate(8 * classes),
    lab.allocate(8 * classes),
    lab.allocate(16 * leaves),
    lab.allocate(8 * leaves),
    lab.allocate(32 * leaves),
    0,
    0,
    oneBits,
    1,
    2,
  ];
  const job = lab.integers(64, (i) => fields[i] ?? 0);
  lab.kernels.forest_begin(job, list(), lab.allocate(rows), 0, 0, 0);
  const again = lab.snapshot([job, 256], [stack, 16]);
  return { job, budget: 2 ** 31 - 1, again, steps: rows };
}

/** Binned rows with gradients, and a histogram of `width` columns. */
function histogram(lab: KernelLab, rows: number, width: number) {
  return {
    count: rows,
    rows: lab.integers(rows, (i) => i),
    gradients: lab.integers(2 * rows, (i) => (i % 2 === 0 ? 512 : lab.randomBelow(1024) - 512)),
    d: width,
    n: rows,
    width,
    bins: lab.bytes(rows * width, () => lab.randomBelow(bins)),
    size: 256,
    cells: lab.allocate(columnBytes * width),
    work: lab.allocate(36 * 1024),
  };
}

export const trees: TimingCases = {
  forest_grow: {
    per: 'row',
    bytes: d + 56,
    most: 4 * 2 ** 20,
    args: forestJob,
  },
  boost_fill: {
    per: 'row',
    bytes: d + 12,
    args: (lab, rows) => histogram(lab, rows, d),
  },
  boost_find: {
    per: 'column',
    bytes: packedBytes,
    most: 4 * 2 ** 20,
    args(lab, count) {
      const { size, cells: padded, ...rows } = histogram(lab, 512, count);
      call(lab, 'boost_fill', {
        count: rows.count,
        rows: rows.rows,
        gradients: rows.gradients,
        d: count,
        n: rows.n,
        width: count,
        bins: rows.bins,
        size,
        cells: padded,
        work: rows.work,
      });
      const offsets = lab.integers(count + 1, (j) => j * packedBytes);
      const cells = lab.allocate(count * packedBytes + 32);
      lab.kernels.boost_pack(count, offsets, size, padded, cells);
      // 1/gScale, 1/hScale, λ, the minimum H of a child, and the bounds on leaf values.
      const fields = [1 / 1024, 1 / 1024, 1, 1, -Infinity, Infinity];
      return {
        count,
        columns: lab.integers(count, (i) => i),
        kinds: lab.integers(count, () => bins),
        signs: 0,
        offsets,
        cells,
        least: 0,
        smoothing: 10,
        job: lab.record(fields),
        work: lab.allocate(4096),
      };
    },
  },
  boost_part: {
    per: 'row',
    bytes: d + 8,
    args(lab, count) {
      const rows = lab.integers(count, (i) => i);
      return {
        count,
        rows,
        bins: lab.bytes(count * d, () => lab.randomBelow(bins)),
        width: d,
        bin: bins / 2,
        missingLeft: 0,
        set: 0,
        spare: lab.allocate(4 * count),
        again: lab.snapshot([rows, 4 * count]),
      };
    },
  },
  boost_gradients: {
    per: 'row',
    bytes: 16 + 4 + 4 + 8,
    args: (lab, n) => ({
      first: 0,
      last: n,
      n,
      K: 1,
      // The logistic loss.
      link: 2,
      directory: lab.denseRows({ rows: n, columns: 1 }, 2),
      weights: lab.floats(n, () => 1),
      scores: lab.floats(n),
      seed: 1,
      turn: 0,
      held: 0,
      sample: 2 ** 32,
      gScale: 2 ** 20,
      hScale: 2 ** 20,
      base: 0,
      shape: 0,
      gradients: lab.allocate(8 * n),
      sums: lab.allocate(48),
      work: lab.allocate(3072),
    }),
  },
};
