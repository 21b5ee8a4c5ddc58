// Parameters, attributes and class names that users of scikit-learn and XGBoost write from habit.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy } from '../../../src/base/lists.ts';
import * as library from '../../../src/index.ts';

const { RandomForestClassifier, RandomForestRegressor, XGBClassifier, XGBRegressor } = library;
const one = { threads: 1 };
const X = Array.from({ length: 84 }, (_, i) => [i % 7, 3 + (i % 4)]);
const z = X.map(([a = 0, b = 0]) => a * b);
const y = z.map((value, i) => Number(value + 3 * (i % 5) > 18));

const assertClose = (found: number, expected: number) =>
  assert.ok(
    Math.abs(found - expected) < 1e-4 * Math.max(1, Math.abs(expected)),
    `${found}, not ${expected}`,
  );

const boost = async (options: library.GradientBoostingOptions) =>
  (await new XGBRegressor({ ...one, nEstimators: 3, ...options }).fit(X, z)).predict(X);

test.before(() => void process.removeAllListeners('warning'));
test.after(library.close);

test('a value that states the behavior is accepted; another is refused', async () => {
  assert.equal(
    await boost({ treeMethod: 'hist', missing: NaN, verbose: 0, gamma: 0, regAlpha: 0 }),
    await boost({}),
  );
  assert.throws(() => new RandomForestClassifier({ monotonicCst: [1] }), /must be null.*remove it/);
  assert.throws(() => new XGBClassifier({ objective: 'reg:gamma' }), /binary:logistic/);
  assert.throws(() => new library.XGBRanker({ objective: 'reg:gamma' }), /rank:ndcg/);
  assert.throws(() => new XGBRegressor({ alpha: 2 }), /regAlpha/);
  assert.throws(() => new XGBRegressor({ alpha: 0.1 }), /regAlpha/);
  assert.equal(await boost({ alpha: 0.9 }), await boost({}));
  assert.throws(() => new RandomForestRegressor({ monotonicCst: 1 }), /must be null .*got 1/);
  assert.throws(
    () => new library.GradientBoostingClassifier({ objective: 'binary:logitraw' } as never),
    /objective/,
  );
});

test('synonyms of boosting set their options', async () => {
  assert.equal(
    await boost({ loss: 'quantile', alpha: 0.9, eta: 0.5, maxLeafNodes: 3, l2Regularization: 9 }),
    await boost({ quantile: 0.9, learningRate: 0.5, maxLeaves: 3, regLambda: 9 }),
  );
  assert.equal(await boost({ objective: 'count:poisson' }), await boost({ loss: 'poisson' }));
  assert.is(
    (
      await new library.HistGradientBoostingRegressor({ ...one, maxIter: 501, eta: 0.001 }).fit(
        X,
        z,
      )
    ).nIter,
    501,
  );
});

test("regAlpha and gamma follow XGBoost's formulas, also with constraints and weights", async () => {
  const step = X.map(([a = 0]) => (a > 3 ? 7 : 0));
  for (const weight of [1, 0.25]) {
    // The mean is 3, so the leaves of 48 and 36 rows have G = ±144.
    const [regAlpha, gain] = [24 * weight, weight * (120 ** 2 / 48 + 120 ** 2 / 36)];
    const stump = new XGBRegressor({
      ...one,
      nEstimators: 1,
      eta: 1,
      regLambda: 0,
      regAlpha,
      sampleWeight: X.map(() => weight),
    });
    for (const monotoneConstraints of [null, [1, 0]]) {
      const predict = async (gamma: number) =>
        (await stump.clone({ gamma, monotoneConstraints }).fit(X, step)).predictOne(X[0]!);
      assertClose(await predict(0.999 * gain), 3 - 120 / 48);
      assertClose(await predict(1.001 * gain), 3);
    }
  }
});

test('minSamplesLeaf of boosting and minSamplesSplit of forests count rows', async () => {
  for (const loss of ['squared_error', 'absolute_error'] as const) {
    assert.is(new Set(await boost({ loss, nEstimators: 1, minSamplesLeaf: 42 })).size, 2);
    assert.is(new Set(await boost({ loss, nEstimators: 1, minSamplesLeaf: 43 })).size, 1);
  }
  const rows = X.map((_, i) => [i]);
  const countLeaves = async (minSamplesSplit: number) => {
    const tree = new RandomForestRegressor({
      ...one,
      nEstimators: 1,
      minSamplesLeaf: 1,
      minSamplesSplit,
    });
    return new Set(await (await tree.fit(rows, rows.flat())).predict(rows)).size;
  };
  const distinct = await countLeaves(2);
  assert.equal([await countLeaves(distinct), await countLeaves(distinct + 1)], [2, 1]);
});

test("SVC's gamma takes scale and auto", async () => {
  const decide = async (gamma: number | 'scale' | 'auto') =>
    (await (await new library.SVC({ ...one, C: 1, gamma }).fit(X, y)).decisionFunction(X))[0]!;
  const variance = sumBy(X.flat(), (x) => (x - 3.75) ** 2) / (2 * X.length);
  assertClose(await decide('scale'), await decide(1 / (2 * variance)));
  assertClose(await decide('auto'), await decide(0.5));
});

test('evalsResult and bestScore match the scores of the model', async () => {
  const [XVal, yVal, zVal] = [X.slice(60), y.slice(60), z.slice(60)];
  const regressor = await new XGBRegressor({ ...one, nEstimators: 5 }).fit(X, z, {
    evalSet: [
      [X, z],
      [XVal, zVal],
    ],
    verbose: false,
  });
  const curves = regressor.evalsResult();
  assertClose(curves['validation_0']!['rmse']![4]!, (await regressor.score(X, z)).rmse);
  assertClose(curves['validation_1']!['rmse']![4]!, (await regressor.score(XVal, zVal)).rmse);
  assert.is(regressor.lossCurve.length, regressor.getParams()['nEstimators']);
  for (const metric of ['auc', 'logLoss'] as const) {
    const estimator = new XGBClassifier({
      ...one,
      evalMetric: ['error', metric],
      nIterNoChange: 3,
    });
    const model = await estimator.fit(X, y, { evalSet: [[XVal, yVal]] });
    assertClose(model.bestScore, (await model.score(XVal, yVal))[metric]);
  }
});

test('reconstructionErr is the norm of the residuals', async () => {
  const model = await new library.NMF({ ...one, nComponents: 1 }).fit(X);
  const restored = await model.inverseTransform(await model.transform(X));
  assertClose(
    model.reconstructionErr,
    Math.hypot(...X.flatMap((row, i) => row.map((x, j) => x - restored[i]![j]!))),
  );
});

test.run();
