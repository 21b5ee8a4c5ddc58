// Hyperparameters mean what they mean in scikit-learn and XGBoost.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import {
  close,
  GradientBoostingClassifier,
  KNeighborsClassifier,
  KNeighborsRegressor,
  LogisticRegression,
  RandomForestClassifier,
} from '../../src/index.ts';
import { parseForm } from '../../src/models/core/options/forms.ts';
import { listClassWeights } from '../../src/models/core/prepare/class-weights.ts';
import { parseTrainJob } from '../helpers/resumed.ts';

test.after(() => close());

const prng = createPrng(5);
const X = Array.from({ length: 120 }, () => Array.from({ length: 26 }, () => prng.uniform()));
const y = X.map(([x]) => (x! + 2 * prng.uniform() > 1.8 ? 'yes' : 'no'));
const threads = 1;

function assertClose(actual: readonly number[], expected: readonly number[], tolerance: number) {
  expected.forEach((value, i) =>
    assert.ok(Math.abs(actual[i]! - value) <= tolerance, `[${i}]: ${actual[i]}, not ${value}`),
  );
}

const parseWeights = (text) => parseForm('weights', 'classWeight', text);

test('nEstimators is the number of boosting rounds, unless early stopping is asked for', async () => {
  const estimator = new GradientBoostingClassifier({
    threads,
    nEstimators: 60,
    minChildWeight: 0.01,
  });
  const countRounds = async (changes: typeof estimator.params) =>
    (await estimator.clone(changes).fit(X, y)).summary.nIter;
  assert.is(await countRounds({}), 60);
  assert.is(await countRounds({ validationFraction: 0.3, earlyStopping: false }), 60);
  for (const asked of [
    { earlyStopping: true },
    { earlyStoppingRounds: 5 },
    { validationFraction: 0.3 },
  ])
    assert.ok((await countRounds(asked)) < 60, JSON.stringify(asked));
});

test('maxFeatures takes sqrt, log2, a fraction and null', async () => {
  const predict = async (maxFeatures: number | 'sqrt' | 'log2' | null) =>
    (
      await new RandomForestClassifier({ threads, nEstimators: 3, maxFeatures }).fit(X, y)
    ).predictProba(X);
  for (const [value, count] of [
    ['sqrt', 5],
    ['log2', 4],
    [0.3, 7],
    [null, 26],
  ] as const)
    assert.equal(await predict(value), await predict(count), String(value));
  assert.not.equal(await predict(4), await predict(5));
});

test("weights: 'distance' gives scikit-learn's predictions, also at a training point", async () => {
  const points = [0, 1, 0, 3, 4, 5].map((x, i) => [x, [0, 0, 2, 3, 1, 5][i]!]);
  const queries = [
    [0.5, 0.9],
    [3, 3],
    [4, 3],
  ];
  const options = { threads, nNeighbors: 3, weights: 'distance', standardize: false } as const;
  const regressor = await new KNeighborsRegressor(options).fit(points, [1, 2, 4, 8, 16, 32]);
  for (const values of [
    await regressor.predict(queries),
    queries.map((row) => regressor.predictOne(row)),
  ])
    assertClose(values, [2.246889, 8, 15.566261], 1e-5);
  const classifier = await new KNeighborsClassifier(options).fit(points, [0, 1, 0, 1, 0, 1]);
  for (const rows of [
    await classifier.predictProba(queries),
    queries.map((row) => classifier.predictProbaOne(row)),
  ])
    assertClose(
      rows.map((row) => row[1]!),
      [0.350622, 1, 0.743223],
      1e-5,
    );
});

test('a class weight counts like the same sample weight on every row of the class', async () => {
  const sampleWeight = y.map((label) => (label === 'yes' ? 3 : 1));
  const total = sampleWeight.reduce((sum: number, weight) => sum + weight, 0);
  const classWeight = { yes: 3 };
  for (const Linear of [LogisticRegression, LogisticRegression]) {
    // λ is relative to the total sample weight, which class weights do not change.
    const byClass = await new Linear({ threads, tol: 1e-9, lambda: 1 / y.length, classWeight }).fit(
      X,
      y,
    );
    const byRow = await new Linear({ threads, tol: 1e-9, lambda: 1 / total }).fit(X, y, {
      sampleWeight,
    });
    assertClose((await byClass.predictProba(X)).flat(), (await byRow.predictProba(X)).flat(), 1e-3);
  }
  const boosting = new GradientBoostingClassifier({ threads, nEstimators: 3, maxDepth: 2 });
  const expected = (await (await boosting.fit(X, y, { sampleWeight })).predictProba(X)).flat();
  for (const weighting of [{ classWeight }, { scalePosWeight: 3 }])
    assertClose(
      (await (await boosting.clone(weighting).fit(X, y)).predictProba(X)).flat(),
      expected,
      1e-4,
    );
});

test('a list of class weights takes any label, and rejects unknown classes and invalid weights', () => {
  assert.equal(
    listClassWeights(parseWeights('<=50K=2, a,b=0.5,1=3'), ['+1', '<=50K', 'a,b', 'c']),
    [3, 2, 0.5, 1],
  );
  assert.throws(
    () => listClassWeights(parseWeights('yse=5'), ['no', 'yes']),
    /"yse", which is not a class/,
  );
  assert.throws(() => listClassWeights(parseWeights('yes=0'), ['no', 'yes']), /got "yes=0"/);
  assert.throws(() => listClassWeights(parseWeights('yes=1,yes=2'), ['no', 'yes']), /twice/);
});

test("the command line takes scikit-learn's and XGBoost's values", () => {
  for (const [model, name, word, value] of [
    ['boosting', 'eval-metric', 'logloss', 'log-loss'],
    ['boosting', 'eval-metric', 'mae', 'mean-absolute-error'],
    ['auto', 'scoring', 'roc_auc', 'auc'],
    ['auto', 'scoring', 'neg_mean_squared_error', 'rmse'],
    ['dnn', 'activation', 'logistic', 'sigmoid'],
    ['random-forest', 'max-depth', 'none', 0],
    ['random-forest', 'max-features', '1.0', 'all'],
    ['random-forest', 'max-features', '1', 1],
    ['kmeans', 'n-init', 'auto', 'auto'],
    ['svm', 'class-weight', 'yes=5,no=1', 'yes=5,no=1'],
  ] as const)
    assert.is(parseTrainJob(`${model} data.csv --${name} ${word}`).options[name], value);
});

test.run();
