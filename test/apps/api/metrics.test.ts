// Each metric has one definition, that of scikit-learn, whichever model or search reports it.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Estimator } from '../../../src/apps/api/selection/folds.ts';
import { createPrng } from '../../../src/base/prng.ts';
import {
  calibrationCurve,
  ClassificationModel,
  close,
  crossValidate,
  crossValPredict,
  DecisionTreeClassifier,
  MLPClassifier,
  ElasticNet,
  GaussianMixture,
  gridSearch,
  learningCurve,
  LogisticRegression,
  LogisticRegressionCV,
  makeScorer,
  meanAbsoluteError,
  KNeighborsClassifier,
  permutationImportance,
  RandomForestClassifier,
  Ridge,
  RidgeCV,
} from '../../../src/index.ts';
import type { Metrics } from '../../../src/models/core/options/options.ts';
import { evaluateAllClasses } from '../../helpers/evaluate-classes.ts';
import { captureRefusal } from '../../helpers/refusal.ts';
import { captureWarnings } from '../../helpers/warnings.ts';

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
    new RandomForestClassifier({ ...options, nEstimators: 3 }),
    new KNeighborsClassifier({ ...options, weights: 'uniform', nNeighbors: 2 }),
  ]) {
    const model = await estimator.fit(X.slice(0, 60), y.slice(0, 60));
    const probabilities = await model.predictProba(rows);
    const right = probabilities.map((all, i) => all[model.classes.indexOf(labels[i]!)]!);
    assert.ok(right.includes(0));
    const sum = right.reduce((all, p) => all + Math.min(clipped, -Math.log(p)), 0);
    near((await model.score(rows, labels))['logLoss'], sum / rows.length, 'log loss');
  }
});

test('out-of-bag log loss clips the zero probabilities of a single tree', async () => {
  const { summary } = await new RandomForestClassifier({ ...options, nEstimators: 1 }).fit(X, y);
  const { outOfBagAccuracy = NaN, outOfBagLogLoss } = summary.metrics;
  // Out-of-bag metrics are rounded to f32, so that they do not depend on the number of hosts.
  near(outOfBagLogLoss, (1 - outOfBagAccuracy) * clipped, 'log loss', 1e-6);
});

test('training metrics match `score` on the training set', async () => {
  for (const estimator of [
    new MLPClassifier({ ...options, maxIter: 3 }),
    new LogisticRegression(options),
    new LogisticRegression(options),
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
  const nearest = new KNeighborsClassifier({ ...options, weights: 'uniform', nNeighbors: 1 });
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

test('folds: a fold with one class to train on predicts it, with a warning', async () => {
  const labels = X.map((_, i) => (i === 7 ? 'bad' : 'good'));
  let shares;
  const warnings = await captureWarnings(async () => {
    const estimator = new LogisticRegression({ ...options, threshold: 0.3 });
    shares = await crossValPredict(estimator, X, labels, { method: 'predictProba' });
  });
  assert.equal(shares[7], [0, 1]);
  assert.match(warnings.join(), 'a fold has only the class "good" to train on');
});

test('folds: a classifier with folds of its own also passes a fold with one class', async () => {
  const labels = X.map((_, i) => (i === 7 ? 'bad' : 'good'));
  const estimator = new LogisticRegressionCV({ ...options, Cs: 2, cv: 2 });
  const shares = await crossValPredict(estimator, X, labels, { method: 'predictProba' });
  assert.equal(shares[7], [0, 1]);
});

test('a search by BIC takes the lowest', async () => {
  const blobs = X.map(([a, b], i) => [a + 9 * (i % 3), b]);
  const grid = { nComponents: [1, 3, 9] };
  const search = { scoring: 'bic', cv: 3 };
  const found = await gridSearch(new GaussianMixture(options), grid, blobs, undefined, search);
  assert.equal(found.bestParams, { nComponents: 3 });
});

test('a custom metric gets the weights, and a result that is no number never wins', async () => {
  const [y, sampleWeight] = [X.map(([a]) => a!), X.map((_, row) => 1 + (row % 3))];
  const model = new Ridge(options);
  const total = makeScorer((_, __, given) =>
    Array.from(given.sampleWeight!).reduce<number>((a, b) => a + Number(b), 0),
  );
  const kept = { scoring: total, cv: 2, sampleWeight, returnIndices: true };
  const { testScore, indices } = await crossValidate(model, X, y, kept);
  const sumWeights = (rows: number[]) => rows.reduce((sum, row) => sum + sampleWeight[row]!, 0);
  assert.equal(testScore, indices!.test.map(sumWeights));
  const search = (scoring) => gridSearch(model, { alpha: [1, 2] }, X, y, { scoring, cv: 2 });
  const findCode = (call: Promise<unknown>) => call.catch((error) => error.code);
  assert.is(await findCode(search(makeScorer(() => NaN))), 'ERR_NOT_FINITE');
  assert.is(await findCode(search(makeScorer((() => undefined) as never))), 'ERR_CONFIG');
  const shuffling = permutationImportance(await model.fit(X, y), X, y, { scoring: () => NaN });
  assert.is(await findCode(shuffling), 'ERR_NOT_FINITE');
  const scoring = makeScorer(meanAbsoluteError, { greaterIsBetter: true });
  assert.is((await new RidgeCV({ ...options, alphas: [1, 99], scoring }).fit(X, y)).alpha, 99);
});

test('calibrationCurve: bins of equal width or weight, which include their upper edge', () => {
  const [actual, predicted] = [
    [0, 0, 1, 0, 1, 1],
    [0, 0.125, 0.25, 0.375, 0.5, 1],
  ];
  const curve = (given: object) => [...calibrationCurve(actual, predicted, { nBins: 2, ...given })];
  assert.equal(curve({}), [
    [0.4, 1],
    [0.25, 1],
  ]);
  assert.equal(curve({ nBins: 4 }), [
    [1 / 3, 0.5, 1],
    [0.125, 0.4375, 1],
  ]);
  assert.equal(curve({ strategy: 'quantile' }), [
    [1 / 3, 2 / 3],
    [0.125, 0.625],
  ]);
  for (const unit of [1, 2 ** -20]) {
    const sampleWeight = [2, 2, 0, 1, 1, 2].map((weight) => unit * weight);
    assert.equal(curve({ strategy: 'quantile', sampleWeight }), [
      [0, 0.75],
      [0.0625, 0.71875],
    ]);
  }
  for (const wrong of [{ nBins: 0 }, { strategy: 'equal' }])
    assert.throws(() => curve(wrong), /must be/);
  assert.throws(() => calibrationCurve([0, 1], [0, 2]), /probability/);
});

test('learningCurve: every subset has the rare class, and one that is too small has no scores', async () => {
  const rare = X.map(([a]) => Number(a > 0.95));
  const recall = (model, rows, labels) =>
    Number(model instanceof ClassificationModel && labels.includes(1));
  const curve = await learningCurve(new LogisticRegression(options), X, rare, {
    trainSizes: [1, 2, 40],
    scoring: recall,
    cv: 2,
  });
  assert.equal(curve.trainScores, [
    [0, 0],
    [1, 1],
    [1, 1],
  ]);
  const folded = new RidgeCV({ ...options, cv: 5 });
  const { testScores } = await learningCurve(
    folded,
    X,
    X.map(([a]) => a),
    { trainSizes: [3, 40], cv: 2 },
  );
  assert.equal(
    testScores.map((scores) => scores.every(Number.isNaN)),
    [true, false],
  );
});

test('a constant label among several is predicted, in the type and column order of the others', async () => {
  const labels = X.map(([a]) => [Number(a > 0.5), 0, 1]);
  const model = await new DecisionTreeClassifier(options).fit(X, labels);
  assert.equal(await model.predict(X), labels);
  const [, never, always] = await model.predictProba(X.slice(0, 1));
  assert.equal([never, always], [[[1, 0]], [[0, 1]]]);
  const rows = X.map(([a, b]) => ({ a, b, late: a > 0.5, lost: false }));
  const named = await new LogisticRegression(options).fitTargets(rows, ['late', 'lost']);
  assert.equal(named.predictOne({ a: 1, b: 0 }), { late: true, lost: false });
  assert.equal(named.of('lost').classes, [false, true]);
});

test('grid search over losses ranks by R², and rejects loss-specific scoring', async () => {
  const sizes = X.map(([a, b]) => 1 + 9 * a! + b! / 10);
  const search = (by: { readonly by?: string }) =>
    gridSearch(new ElasticNet(options), { loss: ['gamma', 'squared_error'] }, X, sizes, {
      cv: 2,
      ...by,
    });
  assert.equal((await search({})).bestParams, { loss: 'squared_error' });
  assert.match(
    await captureRefusal(() => search({ scoring: 'deviance' })),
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
  const found = await gridSearch(model, { depth: [1, 2] }, X, y, { scoring: 'auc', cv: 120 });
  assert.equal(
    found.cvResults.map(({ metrics }) => metrics),
    [{ auc: 1 }, { auc: 2 }],
  );
});

test.after(() => close());
test.run();
