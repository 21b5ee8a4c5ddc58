// `outOfRangeFeatures` for every kind of model.
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import * as P from '../../../src/index.ts';
import { releases } from '../../helpers/releases.ts';

const { below } = createPrng(5);
const rows = Array.from({ length: 60 }, (_, i) => ({
  amount: 10 + below(500) / 10,
  hour: below(24) + 0.5,
  shop: ['north', 'south', 'east'][i % 3],
}));
const classes = rows.map(({ amount }) => (amount > 30 ? 'yes' : 'no'));
const numbers = rows.map(({ amount, hour }) => amount - hour);
const few = { threads: 1, maxIter: 2 };
const linear = () => new P.LogisticRegression({ threads: 1, C: 1 });

const fits = {
  network: (X) => new P.MLPClassifier({ ...few, hiddenLayerSizes: [2] }).fit(X, classes),
  'naive Bayes': (X) => new P.GaussianNB({ threads: 1 }).fit(X, classes),
  neighbours: (X) => new P.KNeighborsRegressor({ threads: 1, nNeighbors: 3 }).fit(X, numbers),
  fm: (X) => new P.FMClassifier(few).fit(X, classes),
  boosting: (X) => new P.GradientBoostingRegressor({ threads: 1, nEstimators: 2 }).fit(X, numbers),
  pca: (X) => new P.PCA({ threads: 1, nComponents: 1 }).fit(X),
  'isolation forest': (X) => new P.IsolationForest({ threads: 1, nEstimators: 2 }).fit(X),
  hdbscan: (X) => new P.HDBSCAN({ threads: 1 }).fit(X),
  'two targets': (X) => {
    const ridge = new P.Ridge({ threads: 1, alpha: 1 });
    if (Array.isArray(X[0]))
      return ridge.fit(
        X,
        numbers.map((y) => [y, -y]),
      );
    return ridge.fitTargets(
      X.map((row, i) => ({ ...row, a: numbers[i], b: i / 7 })),
      ['a', 'b'],
    );
  },
  vote: (X) =>
    new P.VotingClassifier([
      ['linear', linear()],
      ['bayes', new P.GaussianNB()],
    ]).fit(X, classes),
  stack: (X) => new P.StackingClassifier([['linear', linear()]], { cv: 2 }).fit(X, classes),
  calibration: (X) => new P.CalibratedClassifierCV(linear(), { cv: 3 }).fit(X, classes),
};

test.after(P.close);

for (const [name, fit] of Object.entries(fits)) {
  test(`outOfRangeFeatures passes the training rows and names the drifted column: ${name}`, async () => {
    const model = await fit(rows);
    for (const row of rows) assert.equal(P.outOfRangeFeatures(model, row), []);
    assert.equal(P.outOfRangeFeatures(model, { ...rows[0], amount: 1e6 }), ['amount']);
    const odd = { amount: 'many', hour: -3, shop: 'west' };
    assert.equal(P.outOfRangeFeatures(model, odd), ['amount', 'hour', 'shop']);
    const onMatrix = await fit(rows.map(({ amount, hour }) => [amount, hour]));
    assert.equal(P.outOfRangeFeatures(onMatrix, [20, 99]), ['1']);
  });
}

test('a table with more than 5,000 features has ranges, also after saving and loading', async () => {
  const words = (i) => Array.from({ length: 180 }, (_, k) => `w${(90 * i + k) % 5400}`).join(' ');
  const wide = rows.map((row, i) => ({ ...row, note: words(i) }));
  const options = { threads: 1, C: 1, table: { tags: ['note'] } };
  const tagged = wide.map((row) => ({ ...row, note: row.note.split(' ') }));
  const fitted = await new P.LogisticRegression(options).fit(tagged, classes);
  const model = await P.load(await P.toBytes(fitted));
  assert.ok(model.columns.length > 5000, `${model.columns.length} columns`);
  for (const row of tagged) assert.equal(P.outOfRangeFeatures(model, row), []);
  assert.equal(P.outOfRangeFeatures(model, { ...tagged[0], hour: 30 }), ['hour']);
});

test('an update widens the ranges', async () => {
  const model = await fits.network(rows);
  const later = rows.map((row) => ({ ...row, amount: row.amount + 100 }));
  const updated = await new P.MLPClassifier({ ...few, warmStart: model }).fit(later, classes);
  for (const row of [...rows, ...later]) assert.equal(P.outOfRangeFeatures(updated, row), []);
  assert.equal(P.outOfRangeFeatures(updated, { ...rows[0], amount: 200 }), ['amount']);
});

test('a model without ranges is refused', async () => {
  const model = await P.load(join(releases, '7ae501fc3/common/dnn'));
  const row = { plan: 'free', months: 1e6, tickets: 1, last_login_days: 2 };
  assert.throws(
    () => P.outOfRangeFeatures(model, row),
    (error) => error.code === 'ERR_CONFIG' && /no ranges/.test(error.message),
  );
});

test.run();
