// The members of fitted models that scikit-learn users expect. scikit-learn.test.ts compares their values with it.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { softmax } from '../../../src/base/softmax.ts';
import {
  GradientBoostingClassifier,
  close,
  KMeans,
  Lasso,
  LatentDirichletAllocation,
  load,
  LogisticRegression,
  PCA,
  pipeline,
  RandomForestClassifier,
  RandomForestRegressor,
  SVC,
} from '../../../src/index.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-attributes-'));
test.after(async () => {
  await close();
  rmSync(folder, { recursive: true });
});

const threads = 1;
const { uniform, below } = createPrng(1);
const rows = Array.from({ length: 150 }, (_, i) => {
  const [noise, age] = [uniform(), 20 + 50 * uniform()];
  const joined = new Date(Date.UTC(2020, 0, 1 + below(900)));
  return {
    noise,
    city: ['Oslo', 'Rome', 'Lima'][i % 3]!,
    joined,
    age,
    churned: age + 9 * uniform() > 50,
  };
});
const X = rows.map(({ noise, age }) => [noise, age / 50]);
const binary = rows.map(({ churned }) => Number(churned));
const multiclass = rows.map(({ age }) => Math.floor(age / 20));

const assertNear = (actual: number, expected: number) =>
  assert.ok(
    Math.abs(actual - expected) <= 1e-5 * Math.max(1, expected),
    `${actual} is not ${expected}`,
  );

test('featureImportances has one share per input column, also after load', async () => {
  for (const Estimator of [RandomForestClassifier, GradientBoostingClassifier]) {
    const model = await new Estimator({ nEstimators: 10, threads }).fit(rows, 'churned');
    assert.equal(model.featureNamesIn, ['noise', 'city', 'joined', 'age']);
    assert.is(model.featureImportances.length, model.nFeaturesIn);
    assertNear(sumBy(model.featureImportances), 1);
    assert.ok(model.featureImportances[3]! > 0.5);
    await model.save(join(folder, 'trees'));
    assert.equal((await load(join(folder, 'trees'))).featureImportances, model.featureImportances);
  }
});

test('oobScore is the out-of-bag accuracy or R²', async () => {
  const classifier = await new RandomForestClassifier({ nEstimators: 20, threads }).fit(X, binary);
  assertNear(classifier.oobScore, 1 - classifier.summary.objective);
  const regressor = await new RandomForestRegressor({ nEstimators: 20, threads }).fit(
    X,
    X.map(([, x]) => x!),
  );
  assert.ok(regressor.oobScore > 0.9 && regressor.oobScore < 1);
  assert.equal(regressor.featureNamesIn, ['x0', 'x1']);
});

test('bestIteration is the zero-based round with the lowest validation loss', async () => {
  const model = await new GradientBoostingClassifier({
    nEstimators: 100,
    learningRate: 0.5,
    earlyStoppingRounds: 10,
    validationFraction: 0.3,
    threads,
  }).fit(X, binary);
  const { rounds, validation } = model.history;
  assert.is(model.bestIteration + 1, rounds[validation.indexOf(Math.min(...validation))]);
});

test('decisionFunction gives the log odds of predictProba', async () => {
  const estimators = [
    new LogisticRegression({ threads }),
    new GradientBoostingClassifier({ nEstimators: 5, threads }),
    pipeline(
      new PCA({ threads }),
      new LogisticRegression({ threads }),
    ) as unknown as LogisticRegression,
  ];
  for (const estimator of estimators) {
    for (const y of [binary, multiclass]) {
      const model = await estimator.fit(X, y);
      const probabilities = await model.predictProba(X);
      (await model.decisionFunction<number | number[]>(X)).forEach((score, i) => {
        assert.is(typeof score === 'number', y === binary);
        assertNear(
          softmax(typeof score === 'number' ? [0, score] : score)[1]!,
          probabilities[i]![1]!,
        );
      });
    }
  }
});

test("the sign of a kernel SVM's decisionFunction is its prediction", async () => {
  const model = await new SVC({ kernel: 'rbf', gamma: 1, C: 1, threads }).fit(rows, 'churned');
  assert.equal(
    (await model.decisionFunction(rows)).map((score) => score > 0),
    await model.predict(rows),
  );
});

test('k-means: labels, inertia and transform agree with predict', async () => {
  const model = await new KMeans({ nClusters: 3, threads }).fit(X);
  assert.equal(model.labels, await model.predict(X));
  assertNear(
    sumBy(await model.transform(X), (row) => Math.min(...row) ** 2),
    model.inertia,
  );
  await model.save(join(folder, 'kmeans'));
  const loaded = await load(join(folder, 'kmeans'), KMeans);
  assert.is(loaded.inertia, model.inertia);
  assert.throws(() => loaded.labels, /use predict\(X\)/);
});

test('the components of a topic model add up to the word counts and the prior', async () => {
  const texts = Array.from(
    { length: 30 },
    (_, i) => ['river boat river', 'road brake', 'bread salt'][i % 3]!,
  );
  const model = await new LatentDirichletAllocation({
    nComponents: 2,
    topicWordPrior: 0.5,
    maxIter: 5,
    threads,
  }).fit(texts);
  assert.is(
    sumBy(model.components, (row) => row[model.vocabulary.indexOf('river')]!),
    21,
  );
});

test('a member that a model lacks names the alternative, and does not break printing', async () => {
  const forest = await new RandomForestClassifier({ nEstimators: 2, threads }).fit(X, binary);
  const lasso = await new Lasso({ threads }).fit(X, binary);
  assert.throws(() => forest.coef, /use featureImportances/);
  assert.throws(() => lasso.featureImportances, /use coef/);
  assert.throws(() => lasso.oobScore, /use crossValidate/);
  assert.throws(() => (lasso as unknown as typeof forest).predictProbaOne([0, 0]), /use predict/);
  assert.match(await captureRefusal(() => forest.decisionFunction(X)), 'use predictProba');
  for (const model of [forest, lasso])
    assert.not.throws(() => [inspect(model), JSON.stringify(model), Object.assign({}, model)]);
});

test.run();
