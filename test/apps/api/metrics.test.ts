// Each metric has one definition, that of scikit-learn, whichever model or search reports it.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Estimator } from '../../../src/apps/api/selection/folds.ts';
import { createPrng } from '../../../src/base/prng.ts';
import {
  close,
  crossValidate,
  Dnn,
  ElasticNet,
  gridSearch,
  Logistic,
  Mlr,
  Neighbours,
  RandomForest,
} from '../../../src/index.ts';
import type { Metrics } from '../../../src/models/core/options/options.ts';
import { evaluateAllClasses } from '../../helpers/evaluate-classes.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const options = { threads: 1 };
const prng = createPrng(4);
const X = Array.from({ length: 120 }, () => [prng.uniform(), prng.uniform()]);
const y = X.map(([a]) => (a! + prng.uniform() > 1 ? 'yes' : 'no'));
/** The loss of a row whose class has probability 0. */
const clipped = -Math.log(Number.EPSILON);

const near = (value: number | undefined, expected: number, what: string, tolerance = 1e-9) =>
  assert.ok(Math.abs((value ?? NaN) - expected) < tolerance, `${what}: ${value}, not ${expected}`);

test('log loss matches the predicted probabilities, including zeros', async () => {
  const [rows, labels] = [X.slice(60), y.slice(60)];
  for (const estimator of [
    new RandomForest({ ...options, trees: 3 }),
    new Neighbours({ ...options, votes: 'equal', neighbours: 2 }),
  ]) {
    const model = await estimator.fit(X.slice(0, 60), y.slice(0, 60));
    const probabilities = await model.predictProbabilities(rows);
    const right = probabilities.map((all, i) => all[model.classes.indexOf(labels[i]!)]!);
    assert.ok(right.includes(0));
    const sum = right.reduce((all, p) => all + Math.min(clipped, -Math.log(p)), 0);
    near((await model.score(rows, labels))['logLoss'], sum / rows.length, 'log loss');
  }
});

test('out-of-bag log loss clips the zero probabilities of a single tree', async () => {
  const { summary } = await new RandomForest({ ...options, trees: 1 }).fit(X, y);
  const { outOfBagAccuracy = NaN, outOfBagLogLoss } = summary.metrics;
  // Out-of-bag metrics are rounded to f32, so that they do not depend on the number of hosts.
  near(outOfBagLogLoss, (1 - outOfBagAccuracy) * clipped, 'log loss', 1e-6);
});

test('training metrics match `score` on the training set', async () => {
  for (const estimator of [
    new Dnn({ ...options, passes: 3 }),
    new Logistic(options),
    new Mlr(options),
  ]) {
    const model = await estimator.fit(X, y);
    const scores = await model.score(X, y);
    const { trainAccuracy, trainLogLoss = scores['logLoss'] } = model.summary.metrics;
    near(trainAccuracy, scores['accuracy'], 'accuracy');
    // Probabilities are f32.
    near(trainLogLoss, scores['logLoss'], 'log loss', 1e-6);
  }
});

test('metrics count each unseen class, for arrays and tables', async () => {
  const labels = ['a', 'a', 'b', 'b', 'd', 'c', 'c'];
  const numbers = [0, 0, 1, 1, 0, 0, 1].map((x) => [x]);
  const table = labels.map((kind, i) => ({ x: numbers[i]![0]!, kind }));
  const nearest = new Neighbours({ ...options, votes: 'equal', neighbours: 1 });
  const ofArrays = await nearest.fit(numbers.slice(0, 4), labels.slice(0, 4));
  const ofTable = await nearest.fit(table.slice(0, 4), 'kind');
  for (const report of [await ofArrays.report(numbers, labels), await ofTable.report(table)]) {
    assert.equal(
      report.classes.map(({ label }) => label),
      ['a', 'b', 'c', 'd'],
    );
    assert.equal(report.confusionMatrix?.map(String), ['2,0,0,0', '0,2,0,0', '1,1,0,0', '1,0,0,0']);
    assert.is(report.unknownClassRows, 3);
    near(report.balancedAccuracy, 2 / 4, 'balanced accuracy');
    near(report.macroF1, (4 / 6 + 4 / 5) / 4, 'macro F1');
    near(report.logLoss, (3 * clipped) / 7, 'log loss');
  }
});

test('a predicted class absent from a fold counts in macro F1, not in balanced accuracy', () => {
  const [truth, best] = [Int32Array.of(0, 0, 1, 1), Int32Array.of(0, 2, 1, 1)];
  const report = evaluateAllClasses({ classes: ['a', 'b', 'c', 'd'], truth, best });
  near(report?.macroF1, (2 / 3 + 1 + 0) / 3, 'macro F1');
  near(report?.balancedAccuracy, (1 / 2 + 1) / 2, 'balanced accuracy');
});

test('folds: the error names the class whose only row is held out', async () => {
  const labels = X.map((_, i) => (i === 7 ? 'bad' : 'good'));
  const refusal = await captureRefusal(() => crossValidate(new Logistic(options), X, labels));
  assert.match(refusal, /^ERR_DATA fold 1 .*1 row of "bad"/);
});

test('grid search over losses ranks by R², and rejects loss-specific scoring', async () => {
  const sizes = X.map(([a, b]) => 1 + 9 * a! + b! / 10);
  const search = (by: { readonly by?: string }) =>
    gridSearch(new ElasticNet(options), { loss: ['gamma', 'squared'] }, X, sizes, {
      folds: 2,
      ...by,
    });
  assert.equal((await search({})).bestParams, { loss: 'squared' });
  assert.match(
    await captureRefusal(() => search({ by: 'deviance' })),
    /^ERR_CONFIG .*deviance.*loss/,
  );
});

type Params = { readonly delta?: number; readonly depth?: number };

/** A model whose metrics follow from its options and the first label of a fold. */
const fakeModel = (
  score: (params: Params, label: string) => Metrics,
  params: Params = {},
): Estimator<Params, { score(X: unknown, y: readonly string[]): Promise<Metrics> }> => ({
  params,
  clone: (changes) => fakeModel(score, { ...params, ...changes }),
  fit: () => Promise.resolve({ score: (_, labels) => Promise.resolve(score(params, labels[0]!)) }),
});

test('grid search ranks by loss only if all candidates share it, and NaN never wins', async () => {
  const huber = fakeModel(({ delta = 1, depth = 1 }) => ({
    huberLoss: delta * depth,
    r2: delta * depth,
  }));
  assert.equal((await gridSearch(huber, { delta: [0.1, 1] }, X, y)).bestParams, { delta: 1 });
  assert.equal((await gridSearch(huber, { depth: [NaN, 2, 1] }, X, y)).bestParams, { depth: 1 });
});

test('grid search averages a metric over the folds that define it', async () => {
  const model = fakeModel(({ depth = 0 }, label) => (label === 'yes' ? { auc: depth } : {}));
  const found = await gridSearch(model, { depth: [1, 2] }, X, y, { by: 'auc', folds: 120 });
  assert.equal(
    found.cvResults.map(({ metrics }) => metrics),
    [{ auc: 1 }, { auc: 2 }],
  );
});

test.after(() => close());
test.run();
