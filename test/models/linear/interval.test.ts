// Prediction intervals of linear models reach their nominal coverage on new data.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, ElasticNet, Lasso, LinearSVR } from '../../../src/index.ts';
import { createTestPrng } from '../../helpers/lab.ts';

test.after(() => close());

const prng = createTestPrng(7);

/** Numbers whose errors are skewed, and counts that spread more, the larger they are. */
function draw(count: number) {
  return Array.from({ length: count }, () => {
    const [x, z] = [prng.uniform(), prng.uniform()];
    const mean = 20 * Math.exp(2 * x);
    let amount = 0;
    for (let i = 0; i < mean; i++) amount += 2 * prng.uniform();
    return { x, z, y: 3 * x - z + prng.uniform() ** 4, amount: Math.round(amount) };
  });
}

const [known, few, fresh] = [draw(1500), draw(200), draw(2000)];

/** Share of fresh rows in their intervals. */
function computeCoverage(ends: readonly { low: number; high: number }[], truth: readonly number[]) {
  return (
    truth.filter((y, row) => y >= ends[row]!.low && y <= ends[row]!.high).length / truth.length
  );
}

for (const [name, Model] of Object.entries({ Lasso, ElasticNet, LinearSVR })) {
  test(`${name}: 80% prediction intervals cover about 80% of new rows`, async () => {
    for (const rows of [known, few]) {
      const all = rows.map(({ x, z, y }) => ({ x, z, y }));
      const model = await new Model({ interval: 80, threads: 1 }).fit(all, 'y');
      const ends = await model.predictIntervals(fresh);
      const share = computeCoverage(
        ends,
        fresh.map(({ y }) => y),
      );
      // Of 200 rows the ends lie 3 % off, of 300 held out 2.3 %: four deviations.
      assert.ok(share > 0.68 && share < 0.92, `${share} of ${rows.length} rows`);
      const one = model.intervalOf(fresh[0]!);
      for (const end of ['value', 'low', 'high'] as const) {
        assert.ok(Math.abs(one[end] - ends[0]![end]) < 1e-5);
      }
    }
  });
}

test('ElasticNet: intervals of counts are wider where counts are larger', async () => {
  const all = known.map(({ x, z, amount }) => ({ x, z, amount }));
  const model = await new ElasticNet({ loss: 'poisson', interval: 80, threads: 1 }).fit(
    all,
    'amount',
  );
  for (const isLarge of [false, true]) {
    const some = fresh.filter(({ x }) => x > 0.5 === isLarge);
    const ends = await model.predictIntervals(some);
    const share = computeCoverage(
      ends,
      some.map(({ amount }) => amount),
    );
    assert.ok(share > 0.68 && share < 0.92, `${share}, large: ${isLarge}`);
  }
});

test('Lasso: an update keeps the interval if its batch is too small for the level', async () => {
  const all = known.map(({ x, z, y }) => ({ x, z, y }));
  const options = { interval: 99, threads: 1 };
  const refused = await new Lasso(options).fit(all.slice(0, 20), 'y').catch((error) => error);
  assert.match(refused.message, 'needs 99 independent rows, got 20');
  const model = await new Lasso(options).fit(all.slice(20), 'y');
  const updated = await new Lasso({ ...options, warmStart: model }).fit(all.slice(0, 20), 'y');
  const [before, after] = [model, updated].map((own) => own.intervalOf(fresh[0]!));
  assert.ok(Math.abs(after!.high - after!.low - (before!.high - before!.low)) < 1e-9);
});

test.run();
