// Prediction intervals reach their nominal coverage, adapt to the noise, and are saved with the model.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng, drawNormal } from '../../../src/base/prng.ts';
import {
  GradientBoostingRegressor,
  close,
  ExtraTreesRegressor,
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

const normal = () => drawNormal(prng);
const small = { threads: 1, nEstimators: 30 };

/** The share of the rows' weight that lies inside the intervals. */
async function measureCoverage(model, fresh: readonly { y: number; w?: number }[]) {
  const found = await model.predictIntervals(fresh);
  const inside = fresh.filter(({ y }, i) => found[i].low <= y && y <= found[i].high);
  return sumBy(inside, ({ w = 1 }) => w) / sumBy(fresh, ({ w = 1 }) => w);
}

/** `tolerance`: three standard errors of the coverage, from the calibrated rows and the test rows. */
const distributions = {
  'a high level': {
    interval: 99,
    tolerance: 0.013,
    drawRow: (_: number, x = normal()) => ({ x, y: 2 * x + normal() }),
  },
  'heavy rows that are noisy': {
    interval: 90,
    tolerance: 0.07,
    metadata: { sampleWeight: 'w' },
    drawRow(_: number, x = normal(), isHeavy = prng.uniform() < 0.2) {
      return { x, w: isHeavy ? 8 : 1, y: 2 * x + (isHeavy ? 5 : 1) * normal() };
    },
  },
  'a trend in time': {
    interval: 80,
    tolerance: 0.13,
    metadata: { time: 't' },
    drawRow: (row: number) => ({ t: row < 1000 ? row : 1000 + (row % 200), y: 0, x: normal() }),
    label: ({ t, x }) => t / 50 + x + normal(),
  },
  'labels without noise': {
    interval: 90,
    tolerance: 0.1,
    drawRow: (row: number) => ({ x: row % 4, z: normal(), y: 10.1 * (row % 4) }),
  },
};

for (const [name, type] of Object.entries({ GradientBoostingRegressor, RandomForestRegressor })) {
  for (const [what, distribution] of Object.entries(distributions)) {
    test(`${name}: intervals cover their level with ${what}`, async () => {
      const { interval, tolerance, metadata, drawRow, label = ({ y }) => y } = distribution;
      const all = upTo(2500).map((row) => drawRow(row));
      for (const row of all) row.y = label(row);
      const model = await new type({ ...small, interval }).fit(all.slice(0, 1000), 'y', metadata);
      const coverage = await measureCoverage(model, all.slice(1000));
      assert.ok(coverage >= interval / 100 - tolerance, `${coverage}`);
    });
  }

  test(`${name}: refuses a level that its rows cannot support`, async () => {
    const fitting = new type({ ...small, interval: 99 }).fit(rows.slice(0, 60), 'y');
    assert.match((await fitting.catch((error) => error)).message, 'needs 99 independent rows');
  });
}

test('an interval changes no prediction, and has no negative bound for positive labels', async () => {
  const amounts = rows.slice(0, 200).map(({ x, z }) => ({ x, y: x * Math.exp(3 * z) }));
  for (const type of [GradientBoostingRegressor, RandomForestRegressor, ExtraTreesRegressor]) {
    const plain = await new type(small).fit(amounts, 'y');
    const model = await new type({ ...small, interval: 98 }).fit(amounts, 'y');
    const found = await model.predictIntervals(amounts);
    assert.equal(
      found.map(({ value }) => value),
      await plain.predict(amounts),
    );
    assert.is(Math.min(...found.map(({ low }) => low)), 0);
  }
});

test('a truncated model keeps the bounds of the whole one, also when it is saved', async () => {
  const options = { ...small, interval: 80, loss: 'gamma' } as const;
  const model = await new GradientBoostingRegressor(options).fit(rows.slice(0, 500), 'y');
  await model.truncate(20).truncate(10).save(join(folder, 'truncated'));
  const cut = await load(join(folder, 'truncated'), GradientBoostingRegressor);
  const [whole, found] = [await model.predictIntervals(others), await cut.predictIntervals(others)];
  others.slice(0, 50).forEach((row, i) => {
    const low = Math.min(whole[i]!.low, found[i]!.value);
    for (const own of [found[i]!, cut.intervalOf(row)]) assert.ok(Math.abs(own.low - low) < 1e-4);
  });
});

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
