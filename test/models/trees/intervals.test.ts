// Prediction intervals reach their nominal coverage, adapt to the noise, and are saved with the model.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import {
  GradientBoostingRegressor,
  close,
  load,
  RandomForestRegressor,
} from '../../../src/index.ts';
import { formatPredictions } from '../../../src/jobs/predict/predictions.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-intervals-'));
test.after(() => rmSync(folder, { recursive: true }));
test.after(() => close());

const prng = createPrng(9);
/** The spread grows with x. */
const drawRows = (count: number) =>
  Array.from({ length: count }, () => {
    const [x, z] = [prng.uniform(), prng.uniform()];
    return { x, z, y: 5 * x + (1 + 4 * x) * prng.uniform() };
  });
const [rows, others] = [drawRows(2000), drawRows(1000)];

const models = {
  boosting: new GradientBoostingRegressor({
    threads: 2,
    nEstimators: 60,
    maxDepth: 3,
    interval: 80,
  }),
  forest: new RandomForestRegressor({
    threads: 2,
    nEstimators: 60,
    minSamplesLeaf: 20,
    interval: 80,
  }),
};

for (const [name, learner] of Object.entries(models)) {
  test(`${name}: 80% intervals cover 80% of new rows, and widen with the noise`, async () => {
    const model = await learner.fit(rows, 'y');
    const found = await model.predict(others, { interval: true });
    const inside = found.filter(({ low, high }, i) => others[i]!.y >= low && others[i]!.y <= high);
    assert.ok(Math.abs(inside.length / others.length - 0.8) < 0.07, `${inside.length} of 1000`);
    const meanWidth = (from: number, to: number) => {
      const some = found.filter((_, i) => others[i]!.x >= from && others[i]!.x < to);
      return some.reduce((sum, { low, high }) => sum + high - low, 0) / some.length;
    };
    assert.ok(meanWidth(0.8, 1) > 1.8 * meanWidth(0, 0.2));
    await model.save(join(folder, name));
    const type = name === 'boosting' ? GradientBoostingRegressor : RandomForestRegressor;
    const saved = await load(join(folder, name), type);
    assert.equal(await saved.predict(others, { interval: true }), found);
    others.slice(0, 50).forEach((row, i) => {
      const one = saved.predictOne(row, { interval: true });
      for (const end of ['value', 'low', 'high'] as const) {
        assert.ok(Math.abs(one[end] - found[i]![end]) < 1e-4, `${end} of row ${i}`);
      }
    });
  });
}

for (const [name, type] of Object.entries({ GradientBoostingRegressor, RandomForestRegressor })) {
  test(`${name}: rows of weight 0 do not widen an interval`, async () => {
    const weighed = rows.map((row, i) => {
      return i % 3 === 0 ? { ...row, y: i % 2 === 0 ? 1e3 : -1e3, w: 0 } : { ...row, w: 1 };
    });
    const options = { threads: 2, nEstimators: 20, interval: 80, sampleWeight: 'w' };
    const model = await new type(options).fit(weighed, 'y');
    const found = await model.predict(others.slice(0, 100), { interval: true });
    const widest = Math.max(...found.map(({ low, high }) => high - low));
    assert.ok(widest < 15, `${widest} of numbers from 0 to 10`);
  });
}

test('intervals accompany predictions in every output format', () => {
  const ends = { percent: 90, low: Float64Array.of(1, 2), high: Float64Array.of(3, 4.5) };
  const found = { kind: 'numbers', values: Float64Array.of(2, 4), ends } as const;
  const formatLines = (as: 'lines' | 'csv' | 'jsonl') => [
    ...formatPredictions(found, { as, probabilities: false, raw: false }),
  ];
  assert.equal(formatLines('csv'), ['prediction,low,high', '2,1,3', '4,2,4.5']);
  assert.is(formatLines('jsonl')[1], '{"prediction":4,"low":2,"high":4.5}');
  assert.is(formatLines('lines')[0], '2.00000000 1.00000000 3.00000000');
});

test('a model trained without intervals reports that it has none', async () => {
  const model = await new GradientBoostingRegressor({ threads: 1, nEstimators: 2 }).fit(
    rows.slice(0, 50),
    'y',
  );
  assert.throws(() => model.predictOne(rows[0]!, { interval: true }), /trained with the interval/);
});

test.run();
