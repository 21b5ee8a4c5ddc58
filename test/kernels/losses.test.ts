// The losses of weighted rows against float64 formulas over plain arrays, and their gradients against differences.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allClose, close, noise, onEveryBuild } from '../helpers/lab.ts';
import { listRowPairs, placeRows, randomRows, storages } from '../helpers/samples.ts';

type Loss = {
  readonly name: string;
  readonly code: number;
  readonly shape: number;
  /** f(y, η); y = ±1 of classes. */
  of(y: number, eta: number): number;
};

const tweedie = (p: number) => (y: number, eta: number) => {
  const best = y > 0 ? y ** (2 - p) / ((p - 1) * (2 - p)) : 0;
  return Math.exp((2 - p) * eta) / (2 - p) + (y * Math.exp((1 - p) * eta)) / (p - 1) - best;
};
const losses: readonly Loss[] = [
  { name: 'logistic', code: 0, shape: 0, of: (y, eta) => Math.log1p(Math.exp(-y * eta)) },
  {
    name: 'huber',
    code: 1,
    shape: 0.7,
    of(y, eta) {
      const off = Math.abs(y - eta);
      return off <= 0.7 ? off ** 2 / 2 : 0.7 * (off - 0.35);
    },
  },
  {
    name: 'poisson',
    code: 2,
    shape: 1,
    of: (y, eta) => Math.exp(eta) - y * eta + (y > 0 ? y * Math.log(y) - y : 0),
  },
  { name: 'tweedie', code: 2, shape: 1.4, of: tweedie(1.4) },
  {
    name: 'gamma',
    code: 2,
    shape: 2,
    of: (y, eta) => y * Math.exp(-eta) + eta - Math.log(y) - 1,
  },
  { name: 'hinge', code: 3, shape: 2, of: (y, eta) => Math.max(0, 1 - y * eta) ** 2 },
  { name: 'tube', code: 4, shape: 0.3, of: (y, eta) => Math.max(0, Math.abs(y - eta) - 0.3) ** 2 },
];

const [count, columns, step] = [11, 5, 1e-5];
const [c0, c1] = [0.5, 2];

/** Labels of the rows as kernels read them, and as formulas do. */
function createLabels({ code, shape }: Loss) {
  if (code === 0) {
    const targets = Int32Array.from({ length: count }, (_, i) => i % 2);
    return { targets, y: Array.from(targets, (k) => 2 * k - 1) };
  }
  if (code === 3) {
    const targets = Int32Array.from({ length: count }, (_, i) => i % 4);
    return { targets, y: Array.from(targets, (k) => (k === shape ? 1 : -1)) };
  }
  const numbers = Float32Array.from({ length: count }, (_, i) => (i % 4) + (shape === 2 ? 0.5 : 0));
  return { targets: new Int32Array(numbers.buffer), y: Array.from(numbers) };
}

onEveryBuild('losses_*: sums, gradients and curvatures of weighted rows with offsets', (lab) => {
  for (const loss of losses) {
    const { targets, y } = createLabels(loss);
    const rows = {
      ...randomRows({ count, columns, classes: 2, seed: 3, ink: 0.6 }),
      targets,
      scale: 2 ** -8,
    };
    const pairs = y.map((_, i) => listRowPairs(rows, i));
    const w = noise(columns + 1, 4);
    const weights = Float64Array.from(y, (_, i) => i % 3);
    const offsets = noise(count, 6);
    const scores = pairs.map((row) => row.reduce((sum, [j, x]) => sum + x * w[j]!, w[columns]!));
    const eta = scores.map((score, i) => score + offsets[i]!);
    const costs = y.map((label, i) => weights[i]! * (loss.code > 0 ? 1 : label > 0 ? c1 : c0));
    const at = (i: number, by: number) => loss.of(y[i]!, eta[i]! + by);
    const slopes = y.map((_, i) => (at(i, step) - at(i, -step)) / (2 * step));
    const sum = (of: (i: number) => number) => y.reduce((all, _, i) => all + costs[i]! * of(i), 0);
    const gradient = new Float64Array(columns + 1);
    pairs.forEach((row, i) => {
      for (const [j, x] of [...row, [columns, 1] as const]) {
        gradient[j]! += costs[i]! * slopes[i]! * x;
      }
    });
    for (const storage of storages) {
      lab.reset();
      const { code, directory, scale } = placeRows(lab, rows, storage);
      const own = [lab.input(weights), lab.input(offsets)] as const;
      const begun = lab.output(new Float64Array(2));
      lab.kernels.losses_begin(loss.code, loss.shape, count, directory, ...own, begun);
      const total = (of: (i: number) => number) =>
        y.reduce((all, _, i) => all + weights[i]! * of(i), 0);
      const labels = total((i) => (loss.code === 0 ? Math.max(0, y[i]!) : y[i]!));
      const exposed = total((i) => Math.exp(offsets[i]!));
      allClose(lab.f64(begun, 2), [labels, exposed], 1e-12 * count, `${loss.name}: first sums`);

      const z = lab.output(Float64Array.from(scores));
      const [h, sums] = [lab.output(8 * count), lab.output(new Float64Array(11))];
      const g = lab.output(new Float64Array(2 * (columns + 1)));
      const work = lab.output(8 * (columns + 17) + 32);
      lab.kernels.losses_evaluate(
        loss.code,
        loss.shape,
        code,
        count,
        directory,
        columns,
        scale,
        loss.code > 0 ? 1 : c0,
        loss.code > 0 ? 1 : c1,
        ...own,
        lab.input(w),
        z,
        h,
        g,
        8 * (columns + 1),
        sums,
        work,
      );
      const label = `${loss.name}, ${storage}`;
      lab.check(label);
      const [value = NaN, dual = NaN, wrong, bend = NaN] = lab.f64(sums, 4);
      close(
        value,
        sum((i) => at(i, 0)),
        1e-10,
        `${label}: loss`,
      );
      const wantDual = sum((i) => at(i, 0) - slopes[i]! * scores[i]!);
      close(dual, wantDual, 1e-7, `${label}: dual`);
      const below = sum((i) => (slopes[i]! < 0 ? at(i, 0) : 0));
      close(lab.f64(sums, 11)[10]!, below, 1e-10, `${label}: loss of rows with negative slopes`);
      const isWrong = (i: number) => (y[i]! > 0 ? scores[i]! <= 0 : scores[i]! > 0);
      const wrongOf = {
        0: total((i) => Number(isWrong(i))),
        3: y.filter((_, i) => weights[i]! > 0 && isWrong(i)).length,
      };
      if (loss.code === 0 || loss.code === 3) assert.is(wrong, wrongOf[loss.code]);
      const parts = lab.f64(g, 2 * (columns + 1));
      const both = gradient.map((_, j) => parts[j]! + parts[columns + 1 + j]!);
      allClose(both, gradient, 1e-7, `${label}: gradient`);
      assert.ok(parts[columns]! >= 0 && parts[2 * columns + 1]! <= 0, `${label}: signs of slopes`);
      // Where a loss is straight, its curvature is made up.
      if (loss.name === 'huber') continue;
      const curves = y.map((_, i) => (at(i, 1e-3) - 2 * at(i, 0) + at(i, -1e-3)) / 1e-6);
      close(
        bend,
        sum((i) => curves[i]!),
        1e-4 * (1 + bend),
        `${label}: curvature`,
      );
    }
  }
});

test.run();
