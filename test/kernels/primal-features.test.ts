// assembly/primal against float64: operations on features.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { callKernel } from '../../src/models/core/solver/buffers.ts';
import { allClose, noise, onEveryBuild, same } from '../helpers/lab.ts';
import {
  sumOver,
  tabulate,
  positive,
  boundSum,
  listFeatureShapes,
  type Cell,
} from '../helpers/primal.ts';
import { U64 } from '../oracle/rounding.ts';

onEveryBuild(
  'moments_centre computes means and centered squares, 0 for a constant column',
  (lab) => {
    for (const { columns, width, cells, label } of listFeatureShapes(lab)) {
      const [m, spread] = [noise(cells, 1), positive(cells, 2).fill(0, 0, width)];
      const totals = positive(width, 3);
      const means = lab.output(m.map((mean, at) => totals[at % width]! * mean));
      const diagonal = lab.output(
        m.map((mean, at) => totals[at % width]! * mean ** 2 * (1 + 8 * U64) + spread[at]!),
      );
      lab.kernels.moments_centre(
        columns,
        width,
        lab.input(totals.map((t) => 1 / t)),
        means,
        diagonal,
      );
      allClose(lab.f64(means, cells), m, boundSum(1), label);
      const bounds = spread.map((value) => value && boundSum(3));
      allClose(lab.f64(diagonal, cells), spread, bounds, label);
    }
  },
);

onEveryBuild(
  'gradient_precondition centers and scales the gradient, and accumulates its sums',
  (lab) => {
    for (const { columns, width, cells, label } of listFeatureShapes(lab)) {
      const [r, m, b] = [noise(cells, 1, 0.5), noise(cells, 2), noise(width, 3, 0.5)];
      const [h, ridge, floor] = [positive(cells, 4).fill(Infinity, 1, 2), 0.75, 1.125];
      const inputs = {
        columns,
        width,
        ridge,
        floor,
        r: lab.input(r),
        means: lab.input(m),
        bias: lab.input(b),
      };
      const centred = r.map((value, at) => value - m[at]! * b[at % width]!);
      for (const diagonal of [0, lab.input(h)]) {
        const [z, sums] = [lab.output(8 * cells), lab.output(new Float64Array(2 + width).fill(1))];
        callKernel(lab, 'gradient_precondition', { ...inputs, diagonal, z, sums });
        const want = centred.map((y, at) => (diagonal ? y / Math.max(h[at]! + ridge, floor) : y));
        allClose(lab.f64(z, cells), want, boundSum(1), label);
        const totals = [
          sumOver(cells, (at) => centred[at]! ** 2),
          sumOver(cells, (at) => r[at]! * want[at]!),
          ...upTo(width).map((k) =>
            sumOver(columns, (j) => m[j * width + k]! * want[j * width + k]!),
          ),
        ].map((total) => total + 1);
        allClose(lab.f64(sums, 2 + width), totals, boundSum(cells + 1), label);
      }
    }
  },
);

onEveryBuild(
  'outputs_dot, outputs_subtract and classes_centre match the float64 reference',
  (lab) => {
    for (const { columns, width, cells, label } of listFeatureShapes(lab)) {
      const [x, y, s] = [noise(cells, 1), noise(cells, 2), noise(width, 3)];
      const X = lab.output(x);
      for (const Y of [0, lab.input(y)]) {
        const sums = lab.output(s);
        lab.kernels.outputs_dot(columns, width, X, Y, sums);
        const want = s.map(
          (old, k) =>
            old + sumOver(columns, (j) => x[j * width + k]! * (Y ? y[j * width + k]! : 1)),
        );
        allClose(lab.f64(sums, width), want, boundSum(columns + 1), label);
      }
      lab.kernels.outputs_subtract(columns, width, lab.input(s), X);
      const shifted = x.map((value, at) => value - s[at % width]!);
      same(lab.f64(X, cells), shifted, label);
      for (const classes of width > 1 ? [width - 1, width] : []) {
        const cell: Cell = (j, k) => (k < classes ? x[j * width + k]! : 0);
        const at = lab.output(tabulate(columns, width, cell));
        lab.kernels.classes_centre(columns, classes, at);
        const want = tabulate(columns, width, (j, k) =>
          k < classes ? cell(j, k) - sumOver(classes, (l) => cell(j, l)) / classes : 0,
        );
        allClose(lab.f64(at, cells), want, boundSum(width), label);
      }
    }
  },
);

onEveryBuild('weights_transfer round-trips weights through the listed rows of a model', (lab) => {
  for (const { columns, width, cells, label } of listFeatureShapes(lab)) {
    const [x, classes, stride] = [noise(cells, 1), Math.max(1, width - 1), width + 1];
    const cell: Cell = (j, k) => (k < classes ? Math.fround(x[j * width + k]!) : 7);
    for (const ids of [0, lab.input(Int32Array.from(upTo(columns), (j) => 4 + columns - j))]) {
      const model = lab.output(new Float32Array(columns * stride).fill(7));
      const loaded = lab.output(new Float64Array(cells).fill(7));
      const common = { columns, classes, width, ids, base: 5, stride, model };
      callKernel(lab, 'weights_transfer', { ...common, stores: 1, x: lab.input(x) });
      callKernel(lab, 'weights_transfer', { ...common, stores: 0, x: loaded });
      const want = tabulate(columns, stride, (j, k) => cell(ids ? columns - 1 - j : j, k));
      same(lab.f32(model, want.length), want, label);
      same(lab.f64(loaded, cells), tabulate(columns, width, cell), label);
    }
  }
});

onEveryBuild(
  'L1 kernels find the steepest descent direction and clip steps to the orthant',
  (lab) => {
    const { kernels } = lab;
    const place = (...values: number[]) => lab.output(Float64Array.from(values));
    const [w, descent] = [place(2, -2, 2, -2, 0, 0, 0), lab.output(56)];
    kernels.logistic_free(7, 1, 0.5, w, place(1, 1, -5, 0, 3, -4, 0.5), descent);
    same(lab.f64(descent, 7), [-3, 1, 3, 2, -2, 3, 0], 'descent');
    const [step, diagonal] = [place(-5, 1, 1, 3, 1, 2, 0), place(1, 2, 3, 4, 5, 6, 7)];
    assert.is(kernels.l1_change(7, w, step), 11 - 8);
    assert.is(kernels.l1_change(1, place(-1e20), place(1)), -1, 'no cancellation');
    assert.is(kernels.orthant_clip(7, w, descent, step, diagonal), 3);
    same(lab.f64(step, 7), [-2, 1, 1, 2, 0, 2, 0], 'step');
    assert.equal([...lab.f64(diagonal, 7)], [Infinity, 2, 3, Infinity, Infinity, 6, Infinity]);
    assert.is(kernels.f64_sum_capped(7, 4, diagonal), 25);
    kernels.diagonal_axpy(7, 0.5, diagonal, step, w);
    same(lab.f64(w, 7), [2, -1, 3.5, -2, 0, 6, 0], 'damped');
    const [toZero, flat] = [place(0, 0), place(0, 0)];
    kernels.orthant_clip(2, place(3, 0), place(-1, 1), toZero, flat);
    same(lab.f64(toZero, 2), [-3, 0], 'constant features');
    assert.equal([...lab.f64(flat, 2)], [Infinity, Infinity]);
    lab.check('orthant');
  },
);

onEveryBuild(
  'fields_bound finds the ranges of columns, values and lengths from both row ends',
  (lab) => {
    const rows = [
      [1, 4, 6, 9, 12],
      [2, 10, 11],
    ];
    const entries = rows.flatMap((row) => {
      const [columns, bits] = [row, row.map((j) => -j)].map((list) =>
        lab.input(Int32Array.from(list)),
      );
      return [columns!, bits!, row.length, 0];
    });
    const directory = lab.input(Int32Array.from(entries));
    const bounds = lab.output(new Int32Array(42).fill(99, 0, 21).fill(-99, 21));
    assert.is(lab.kernels.fields_bound(2, 5, directory, bounds), 1);
    const fromStart = { low: [1, 4, 6, 9, 12], high: [2, 10, 11, 9, 12] };
    const fromEnd = { low: [1, 4, 2, 9, 11], high: [1, 4, 6, 10, 12] };
    const negate = (list: readonly number[]) => list.map((j) => -j);
    const minima = [fromStart, fromEnd].flatMap(({ low, high }) => [...low, ...negate(high)]);
    const maxima = [fromStart, fromEnd].flatMap(({ low, high }) => [...high, ...negate(low)]);
    assert.equal([...lab.i32(bounds, 42)], [...minima, 3, ...maxima, 5]);
    assert.is(lab.kernels.fields_bound(2, 4, directory, bounds), 0, 'a row is too long');
    lab.check('bounds');
  },
);

test.run();
