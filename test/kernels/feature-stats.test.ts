// The statistics of columns equal their definitions, in every storage.
import { test } from 'uvu';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { callKernel } from '../../src/models/core/solver/buffers.ts';
import { allClose, onEveryBuild } from '../helpers/lab.ts';
import { listRowPairs, placeRows, randomRows, storages } from '../helpers/samples.ts';

onEveryBuild('columns_describe weighs every third row, in all and in its class', (lab) => {
  const [d, K, step, w] = [7, 2, 3, [1, 0.5, 2, 3, 0.25]];
  const rows = randomRows({ count: step * w.length, columns: d, classes: K, seed: 1 });
  for (const storage of storages) {
    lab.reset();
    const { code, directory, scale } = placeRows(lab, rows, storage);
    const sample = w.map((weight, i) => {
      const values = new Map(listRowPairs(rows, i * step));
      const label = lab.i32(directory + 16 * i * step + 12, 1)[0];
      return { weight, label, read: (j: number) => values.get(j) ?? 0 };
    });
    type Row = (typeof sample)[number];
    const listKnown = (j: number) =>
      sample.filter(({ read }) => storage !== 'csr' || read(j) !== 0);
    const tabulate = (cell: (known: Row[], j: number) => number) =>
      upTo(d).map((j) => cell(listKnown(j), j));
    const sumPowers = (power: number, label?: number) =>
      tabulate((known, j) =>
        sumBy(known, (row) =>
          (label ?? row.label) === row.label ? row.weight * row.read(j) ** power : 0,
        ),
      );
    const want = [
      tabulate((known, j) => Math.min(9, ...known.map(({ read }) => read(j)))),
      tabulate((known, j) => Math.max(-9, ...known.map(({ read }) => read(j)))),
      ...[0, 1, 2].map((power) => sumPowers(power)),
      upTo(K).map((k) => sumBy(sample, ({ label, weight }) => (label === k ? weight : 0))),
      ...upTo(K).map((k) => sumPowers(1, k)),
    ].flat();
    const stats = lab.output(new Float64Array(want.length).fill(9, 0, d).fill(-9, d, 2 * d));
    const weights = lab.input(Float64Array.from(w));
    const operands = {
      storage: code,
      count: w.length,
      step,
      directory,
      d,
      scale,
      weights,
      K,
      stats,
    };
    callKernel(lab, 'columns_describe', operands);
    lab.check(storage);
    allClose(lab.f64(stats, want.length), want, 1e-6, storage);
  }
});

test.run();
