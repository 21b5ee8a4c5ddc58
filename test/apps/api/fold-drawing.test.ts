// What a cross-validation does before and between its fits leaves the main thread when that pays.
import { mock } from 'node:test';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findCommonPositive } from '../../../src/apps/api/selection/common-positive.ts';
import { drawFolds } from '../../../src/apps/api/selection/draw-folds.ts';
import { createFolds } from '../../../src/apps/api/selection/folds.ts';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { runToCompletion } from '../../../src/base/steps.ts';
import { Host } from '../../../src/engine/supervisor/host.ts';
import * as P from '../../../src/index.ts';
import { createCrossValidationSplits } from '../../../src/models/splits/splitter.ts';

test.after.each(() => mock.restoreAll());
test.after(P.close);

function watchRuns(name) {
  const { mock: spy } = mock.method(Host.prototype, 'run');
  return () => spy.calls.filter((call) => call.arguments[0].name === name).length;
}

function drawData(rows) {
  const prng = createPrng(rows);
  const data = new Float64Array(rows).map(() => prng.uniform());
  return { X: { data, shape: [rows, 1] }, y: Uint8Array.from(data, (x) => +(x < prng.uniform())) };
}

for (const [name, cv] of Object.entries({
  'a number': 3,
  KFold: new P.KFold({ nSplits: 2, shuffle: true }),
  ShuffleSplit: new P.ShuffleSplit({ nSplits: 1 }),
})) {
  test(`workers order millions of rows, for the folds of one thread: ${name}`, async () => {
    const [{ X, y }, countRuns] = [drawData(2_800_000), watchRuns('order-rows')];
    const draw = async (threads) => {
      const estimator = new P.LogisticRegression({ threads });
      const { splits } = await drawFolds([estimator, X], {}, (order) =>
        createFolds(estimator, { X, y, order }, { cv }),
      );
      return Buffer.concat(splits.map(({ holdout }) => new Uint8Array(holdout.slice().buffer)));
    };
    const alone = await draw(1);
    assert.is(countRuns(), 0);
    assert.ok(alone.equals(await draw(4)));
    assert.is(countRuns(), 1);
  });
}

test('jobs that run side by side leave their metrics to their workers sooner', async () => {
  const [{ X, y }, countRuns] = [drawData(250_000), watchRuns('evaluate')];
  const model = await new P.LogisticRegression({ threads: 1 }).fit(X, y);
  const alone = await model.score(X, y);
  assert.is(countRuns(), 0);
  assert.equal(await Promise.all([model.score(X, y), model.score(X, y)]), [alone, alone]);
  assert.ok(countRuns() > 0);
});

test('the positive class is disputed if the training rows of a fold have another', () => {
  const outcomes = new Set();
  for (const seed of upTo(200)) {
    const prng = createPrng(seed);
    const labels = upTo(14).map(() => ['b', 'a', 'b', 'a', null][prng.below(5)]);
    const weights = seed % 2 ? new Float64Array(14).map(() => prng.below(4)) : undefined;
    const splits = runToCompletion(
      createCrossValidationSplits({ rows: 14 }, { folds: 3, randomState: seed }),
    );
    const listed = splits.map(({ holdout }) => ({
      holdout,
      train: Int32Array.from(upTo(14)).filter((row) => !holdout.includes(row)),
    }));
    assert.equal(
      splits.map(({ train }) => train),
      listed.map(({ train }) => train),
    );
    const [found, expected] = [splits, listed].map((own) =>
      runToCompletion(findCommonPositive(labels, own, weights)),
    );
    assert.equal(found, expected, `seed ${seed}`);
    outcomes.add(found?.isDisputed);
  }
  assert.ok(outcomes.has(true) && outcomes.has(false));
});

test.run();
