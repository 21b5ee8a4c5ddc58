// Models, metric functions and scorers agree on the order of the classes and on the positive class, and a scorer knows
// which way each of the library's metrics is better.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRandom } from '../../../bench/quality/random.ts';
import { upTo } from '../../../src/base/lists.ts';
import * as P from '../../../src/index.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';

test.after(P.close);

const threads = 1;
const bayes = (options = {}) => new P.GaussianNB({ threads, ...options });
const assertNear = (found: number, wanted: number, what: string) =>
  assert.ok(Math.abs(found - wanted) < 1e-4, `${what}: ${found}, not ${wanted}`);

/** Every fifth row has the first label, and the others take turns. */
function draw(labels: readonly P.AnyLabel[]) {
  const random = createRandom(5, labels.length);
  const indices = upTo(150).map((i) => (i % 5 === 0 ? 0 : 1 + (i % (labels.length - 1))));
  const X = indices.map((k) => [1.5 * k + random.normal(), random.normal()]);
  const y = indices.map((k) => labels[k]!);
  return { X, y, rows: X.map(([a, b], i) => ({ a, b, y: y[i] })) };
}

/** Labels with the rare one first, and their positive class. */
const pairs = [
  [['fraud', 'legit'], 'fraud'],
  [['spam', 'ham'], 'spam'],
  [['no', 'yes'], 'yes'],
  [['nein', 'ja'], 'ja'],
  [['12', '3'], '12'],
  [[2, 1], 2],
  [[0, 1], 1],
] as const;

test('metrics of probabilities equal those of score, for a matrix and for a table', async () => {
  const others = [
    ['3', '12', '24'],
    ['-1', '-10', '0.5'],
    ['01', '10', '2'],
    ['b', 'B', 'a'],
    [10, 9, 100],
  ];
  for (const labels of [...pairs.map(([own]) => own), ...others]) {
    const { X, y, rows } = draw(labels);
    const [ofMatrix, ofTable] = [await bayes().fit(X, y), await bayes().fit(rows, 'y')];
    assert.equal(ofMatrix.classes, ofTable.classes);
    const [probabilities, scores] = [await ofTable.predictProba(rows), await ofTable.score(rows)];
    const functions = {
      logLoss: P.logLoss,
      brier: P.brierScore,
      auc: P.rocAucScore,
      averagePrecision: P.averagePrecisionScore,
    };
    for (const [key, metric] of Object.entries(functions))
      assertNear(metric(y, probabilities), scores[key]!, `${key} of ${labels.join()}`);
  }
});

test("a metric that is called alone takes a model's positive class", async () => {
  for (const [labels, positive] of pairs) {
    const { X, y } = draw(labels);
    const model = await bayes().fit(X, y);
    const [predicted, probabilities] = [await model.predict(X), await model.predictProba(X)];
    for (const metric of [P.recallScore, P.precisionScore, P.f1Score, P.jaccardScore])
      assert.is(metric(y, predicted), metric(y, predicted, { positive }));
    for (const curve of [P.rocCurve, P.precisionRecallCurve, P.calibrationCurve])
      assert.equal(curve(y, probabilities), curve(y, probabilities, { positive }));
  }
});

test('classes of equal weight have the same positive one in any unit', () => {
  const [actual, predicted] = [
    ['cat', 'dog', 'dog'],
    ['cat', 'cat', 'dog'],
  ];
  // 0.1 + 0.2 exceeds 0.3.
  for (const sampleWeight of [
    [3, 1, 2],
    [0.3, 0.1, 0.2],
  ])
    assert.is(P.precisionScore(actual, predicted, { sampleWeight }), 1);
});

test('a metric refuses what does not tell the positive class', async () => {
  const { X, y } = draw(['fraud', 'legit']);
  const model = await bayes().fit(X, y);
  const probabilities = await model.predictProba(X);
  const [ofFraud, ofLegit] = [0, 1].map((k) => probabilities.map((row) => row[k]!));
  const { auc } = await model.score(X, y);
  assertNear(P.rocAucScore(y, ofLegit!), auc, 'the second class');
  assertNear(P.rocAucScore(y, ofFraud!, { positive: 'fraud' }), auc, 'a named class');
  const calls = [
    () => P.rocAucScore(y, ofFraud!),
    () => P.logLoss(y, ofFraud!),
    () => P.averagePrecisionScore(y, ofLegit!),
    () => P.recallScore(['legit', 'legit'], ['legit', 'fraud']),
  ];
  for (const call of calls) await assertRefused(call, 'needs the option positive');
});

test("every form of scoring takes the model's positive class", async () => {
  const { X, y } = draw(['fraud', 'legit']);
  const proba = { responseMethod: 'predictProba' } as const;
  const estimators = [
    [bayes(), 'fraud'],
    [bayes({ positive: 'legit' }), 'legit'],
    [P.makePipeline(new P.StandardScaler(), bayes({ positive: 'legit' })), 'legit'],
  ] as const;
  for (const [estimator, positive] of estimators) {
    const score = async (scoring: unknown) =>
      (await P.crossValScore(estimator, X, y, { cv: 2, scoring }))[0]!;
    const recall = await score(async (model, rows, labels) =>
      P.recallScore(labels, await model.predict(rows), { positive }),
    );
    const forms = [
      'recall',
      P.makeScorer(P.recallScore),
      P.makeScorer((labels, predicted) => P.recallScore(labels, predicted)),
      async (model, rows, labels) => P.recallScore(labels, await model.predict(rows)),
    ];
    for (const form of forms) assertNear(await score(form), recall, `recall of ${positive}`);
    const precision = await score('average_precision');
    for (const options of [{}, proba, { responseMethod: 'decisionFunction' } as const])
      assertNear(await score(P.makeScorer(P.averagePrecisionScore, options)), precision, positive);
    const mean = P.makeScorer((_, p: number[]) => p.reduce((a, b) => a + b) / p.length, proba);
    assert.is((await score(mean)) < 0.5, positive === 'fraud');
  }
});

test('metrics follow the columns of a model to which an update has added a class', async () => {
  const { X, y } = draw(['b', 'a', 'c', 'd']);
  const isOld = (_: unknown, row: number) => y[row] !== 'b';
  const first = await bayes().fit(X.filter(isOld), y.filter(isOld));
  const model = await bayes({ warmStart: first }).fit(X, y);
  assert.equal(model.classes, ['a', 'b', 'c', 'd']);
  const { logLoss } = await model.score(X, y);
  assertNear(P.logLoss(y, await model.predictProba(X)), logLoss, 'a batch');
  assertNear(
    P.logLoss(
      y,
      X.map((row) => model.predictProbaOne(row)),
    ),
    logLoss,
    'single rows',
  );
});

test("partial dependence is that of the model's positive class", async () => {
  const { X, y } = draw(['fraud', 'legit']);
  for (const [positive, slope] of [
    [undefined, -1],
    ['legit', 1],
  ] as const) {
    const model = await bayes({ positive }).fit(X, y);
    for (const responseMethod of ['predictProba', 'decisionFunction'] as const) {
      const options = { responseMethod, customValues: { 0: [0, 1.5] } };
      const [low, high] = (await P.partialDependence(model, X, 0, options)).average[0]!;
      assert.is(Math.sign(high! - low!), slope, responseMethod);
    }
  }
});

test('evalMetric takes the positive class and the direction of a metric of the library', async () => {
  const { X, y } = draw(['fraud', 'legit']);
  const fit = async (evalMetric: unknown) => {
    const options = { threads, nEstimators: 8, earlyStoppingRounds: 3, evalMetric };
    const model = await new P.GradientBoostingClassifier(options).fit(X, y, { evalSet: { X, y } });
    return [model.evalsResult(), await model.predictProba(X)];
  };
  const named = { positive: 'fraud', responseMethod: 'predictProba' } as const;
  assert.equal(
    await fit(P.makeScorer(P.averagePrecisionScore)),
    await fit(P.makeScorer(P.averagePrecisionScore, { ...named, greaterIsBetter: true })),
  );
  assert.equal(
    await fit(P.makeScorer(P.logLoss)),
    await fit(P.makeScorer(P.logLoss, { ...named, greaterIsBetter: false })),
  );
});

test('the scorer of every exported metric prefers the better model, unless it is told otherwise', async () => {
  const isMetric = (name: string) => /^[a-z].*(Score|Error|Loss|Deviance|Corrcoef)$/.test(name);
  const takesNoPredictions = /^(crossVal|silhouette|calinski|davies)/;
  const y = [1, 1, 1, 1, 2, 2, 2];
  const createModel = (predicted: number[]) => ({
    classes: [1, 2],
    predict: () => predicted,
    predictProba: () => predicted.map((label) => (label === 1 ? [0.9, 0.1] : [0.1, 0.9])),
  });
  const models = [createModel(y), createModel([1, 2, 2, 2, 1, 1, 2])];
  const metrics = Object.entries(P).filter(
    ([name]) => isMetric(name) && !takesNoPredictions.test(name),
  );
  assert.ok(metrics.length >= 29);
  for (const [name, metric] of metrics) {
    const compare = async (options: object) => {
      const scorer = P.makeScorer(metric, {
        ...options,
        ...(name === 'fbetaScore' && { beta: 2 }),
      });
      const [good, bad] = await Promise.all(models.map(async (model) => scorer(model, [], y, {})));
      return Math.sign(good! - bad!);
    };
    assert.is(await compare({}), 1, name);
    const signs = [
      await compare({ greaterIsBetter: true }),
      await compare({ greaterIsBetter: false }),
    ];
    assert.is(signs[0]! * signs[1]!, -1, name);
  }
  const meanSquaredError = () => 3;
  assert.is(await P.makeScorer(meanSquaredError)(models[0]!, [], y, {}), 3);
});

test.run();
