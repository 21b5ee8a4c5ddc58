// Timing cases for the kernels that grow trees: see ../cases.ts.
import { PACKED_CELL } from '../../../engine/memory/bindings/trees/cells.ts';
import { FindJob } from '../../../engine/memory/bindings/trees/find.ts';
import { FILL_WORK_BYTES } from '../../../engine/memory/bindings/trees/histograms.ts';
import { ForestJob, histogramBytes } from '../../../engine/memory/bindings/trees/job.ts';
import type { TimingCases } from '../case.ts';
import type { KernelLab } from '../kernel-lab.ts';
import { callKernel } from '../../../models/core/solver/buffers.ts';

/** Columns, and bins of each. */
const [d, bins] = [16, 64];
/** Levels of a tree, classes, and columns that are tried at a node. */
const [depth, classes, maxFeatures] = [8, 2, 4];
/** Bytes of a column in a padded histogram, and in a packed one. */
const [columnBytes, packedBytes] = [8 * 256, 8 * (bins + 1)];

/** A job whose root node holds a bootstrap sample of the rows. */
function forestJob(lab: KernelLab, rows: number) {
  const [list, leaves] = [() => lab.allocate(4 * rows), 2 ** (depth + 1)];
  const stack = lab.allocate(1024);
  const weights = lab.floats(rows, () => 1);
  const state = lab.struct(ForestJob, {
    rows,
    columns: d,
    classes,
    maxFeatures,
    depth,
    bins: lab.bytes(rows * d, () => lab.randomBelow(bins)),
    kinds: lab.integers(d, () => bins),
    cuts: lab.allocate(1024 * d),
    labels: lab.integers(rows, () => lab.randomBelow(classes)),
    weights,
    treeRows: list(),
    treeTargets: list(),
    treeWeights: list(),
    spare: lab.allocate(12 * rows),
    stack,
    order: lab.integers(d, (i) => i),
    cells: lab.allocate(histogramBytes(classes)),
    codes: lab.allocate(rows),
    sorted: list(),
    left: lab.allocate(8 * classes),
    totals: lab.allocate(8 * classes),
    nodes: lab.allocate(16 * leaves),
    nodeStats: lab.allocate(8 * leaves),
    words: lab.allocate(32 * leaves),
    minWeight: 1,
    randomLow: 1,
    randomHigh: 2,
  });
  const [counts, random] = [list(), state + ForestJob.fields.randomLow.offset];
  lab.kernels.forest_draw(rows, rows, random, 0, weights, counts, lab.allocate(rows));
  lab.kernels.forest_begin(state, counts, 0);
  const again = lab.snapshot([state, ForestJob.bytes], [stack, 16]);
  return { state, budget: 2 ** 31 - 1, again, steps: rows };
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
    work: lab.allocate(FILL_WORK_BYTES),
    cellBytes: PACKED_CELL,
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
      callKernel(lab, 'boost_fill', {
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
        cellBytes: PACKED_CELL,
      });
      const offsets = lab.integers(count + 1, (j) => j * packedBytes);
      const cells = lab.allocate(count * packedBytes + 32);
      lab.kernels.boost_pack(count, offsets, size, padded, cells, PACKED_CELL);
      const units = { gradientUnit: 1 / 1024, hessianUnit: 1 / 1024 };
      return {
        count,
        columns: lab.integers(count, (i) => i),
        kinds: lab.integers(count, () => bins),
        signs: 0,
        offsets,
        cells,
        least: 0,
        smoothing: 10,
        job: lab.struct(FindJob, {
          ...units,
          lambda: 1,
          minHessian: 1,
          low: -Infinity,
          high: Infinity,
        }),
        work: lab.allocate(4096),
        cellBytes: PACKED_CELL,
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
    bytes: 4 + 4 + 4 + 8,
    args: (lab, n) => ({
      first: 0,
      last: n,
      n,
      K: 1,
      // The logistic loss.
      link: 2,
      labels: lab.integers(n, () => lab.randomBelow(2)),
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
      sums: lab.allocate(64),
      work: lab.allocate(3072),
    }),
  },
};
