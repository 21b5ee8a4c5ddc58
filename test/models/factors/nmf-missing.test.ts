// The objective of a pass is a sum over blocks of rows. With missing values it must still be that of the formula.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { minPartitions } from '../../../src/base/world.ts';
import { close, NMF } from '../../../src/index.ts';
import { rowsPerCall } from '../../../src/models/factors/products.ts';

test.after(() => close());

test('NMF: with missing values in several blocks, passes reach the squared error of the known cells', async () => {
  const prng = createPrng(5);
  // Each partition has two blocks.
  const X = Array.from({ length: minPartitions * (rowsPerCall + 64) }, (_, i) =>
    Array.from({ length: 4 }, (_, j) => ((i + j) % 11 === 0 ? NaN : 1 + prng.below(9))),
  );
  const rows = X.map((row) => Object.fromEntries(row.map((x, j) => [`c${j}`, x || null])));
  const objectives: number[] = [];
  const onProgress = ({ objective }) => objective !== undefined && objectives.push(objective);
  const model = await new NMF({ nComponents: 1, nJobs: 1, tol: 1e-5, onProgress }).fit(rows);
  const W = await model.transform(rows);
  const predict = (i: number, j: number) =>
    model.components.reduce((sum, part, t) => sum + W[i]![t]! * part[j]!, 0);
  const errors = X.flatMap((row, i) => row.map((x, j) => (x - predict(i, j)) ** 2 / 2));
  const expected = errors.filter((error) => !Number.isNaN(error)).reduce((a, b) => a + b);
  // The last report is computed from the residuals, and the one before it by a pass.
  for (const objective of objectives.slice(-2))
    assert.ok(Math.abs(objective - expected) < 1e-3 * expected, `${objective}, not ${expected}`);
  assert.ok(objectives.length >= 2, objectives.join());
});

test.run();
