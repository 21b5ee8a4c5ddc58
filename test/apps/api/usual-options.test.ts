// Options and members that users know from scikit-learn and XGBoost have their meaning there.
import { captureWarnings } from '../../helpers/warnings.ts';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import * as P from '../../../src/index.ts';
import { allClose, close } from '../../helpers/lab.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';

test.after(P.close);

const one = { threads: 1 };
const { X, y } = P.makeBlobs({ nSamples: 150, nFeatures: 3, centerBox: [10, 16] });
const numbers = X.map(([a, b, c]) => 3 * a! - b! + c! ** 2 / 20);

test('exportText prints the rules in the names and units of the table', async () => {
  const rows = upTo(40).map((i) => ({
    plan: i % 2 ? 'pro' : 'free',
    size: 5e9 + (i % 10),
    left: i % 2 === 0 && i % 10 > 2,
  }));
  const model = await new P.DecisionTreeClassifier(one).fit(rows, 'left');
  const lines = P.exportText(model).replace(
    /50\d+(\.\d+)?/g,
    (text) => `${Math.floor(Number(text))}`,
  );
  assert.match(lines, /^\|--- plan (not )?in \{(pro|free)\}\n/);
  assert.match(
    lines,
    /\| {3}\|--- size <= 500000000[23]\n\| {3}\| {3}\|--- class: false \(100%\)\n\| {3}\|--- size > {2}500000000[23]\n.*class: true/,
  );
  assert.match(P.exportText(model, { maxDepth: 1, showMissing: true }), /or missing\n[^]*$/);
  const hours = upTo(40).map((i) => ({ at: new Date(Date.UTC(2024, 0, 1, i)), late: i > 29 }));
  const timed = await new P.DecisionTreeClassifier({ ...one, table: { columns: ['at'] } }).fit(
    hours,
    'late',
  );
  assert.match(P.exportText(timed), /at <= 2024-01-02T0[45]:/);
  const stump = await new P.DecisionTreeRegressor(one).fit(
    [[1], [1], [3], [3]],
    [1e9, 1e9, 1e9 + 0.5, 1e9 + 0.5],
  );
  assert.match(
    P.exportText(stump, { featureNames: ['size'] }),
    /^\|--- size <= [12]\n.*value: 1000000000\n.*\n.*value: 1000000000.5\n$/,
  );
  assert.match(P.exportText(stump, { decimals: 2 }), /<= [12]\.00\n[^]*value: 1000000000\.50\n$/);
  await assertRefused(() => P.exportText(stump, { decimals: -1 }), 'from 0 to 20');
  await assertRefused(() => P.exportText(stump, { tree: 1 }), 'trees 0 to 0');
  await assertRefused(async () => P.exportText(await new P.Ridge(one).fit(X, y)), 'only trees');
});

test('exportText gives the predictions: at a threshold, for unknown categories, and of dates', async () => {
  const rare = await new P.DecisionTreeClassifier({ ...one, positive: 'a', threshold: 0.2 }).fit(
    upTo(20).map((i) => [i % 2]),
    upTo(20).map((i) => (i === 1 || i === 3 || i === 5 ? 'a' : 'b')),
  );
  assert.match(P.exportText(rare), /class: b \(100%\)\n.*\n.*class: a \(30%\)/);
  for (const usual of [0, 9]) {
    const rows = upTo(30).map((i) => (i < 20 ? { plan: 'free', y: usual } : { plan: 'pro', y: 5 }));
    const model = await new P.DecisionTreeRegressor(one).fit(rows, 'y');
    assert.is(model.predictOne({ plan: 'new' }), usual);
    assert.match(P.exportText(model), `plan not in {pro}\n|   |--- value: ${usual}\n`);
  }
  const orders = upTo(20).map((i) => ({ x: i % 2, due: i % 2 ? '2024-03-05' : '2024-01-20' }));
  const dated = await new P.DecisionTreeRegressor(one).fit(orders, 'due');
  assert.match(P.exportText(dated), /value: 2024-01-20\n.*\n.*value: 2024-03-05\n$/);
});

const countLeaves = (model: object, tree = 0) =>
  P.exportText(model, { tree, maxDepth: 99 }).match(/value|class|score/g)!.length;

test('a forest draws maxSamples rows for a tree, and all rows without a bootstrap', async () => {
  const fit = (options: P.RandomForestOptions) =>
    new P.RandomForestRegressor({
      ...one,
      nEstimators: 2,
      minSamplesLeaf: 1,
      maxFeatures: 'all',
      ...options,
    }).fit(X, numbers);
  assert.ok(countLeaves(await fit({ maxSamples: 10 })) <= 10);
  close(countLeaves(await fit({ maxSamples: 0.2 })), 27, 3, 'distinct rows among 30 draws');
  const whole = await fit({ bootstrap: false });
  assert.is(countLeaves(whole), 150);
  await assertRefused(() => whole.oobScore, 'out-of-bag');
});

test('boosting samples features by node, grows by level, and has each importanceType', async () => {
  const fit = (options: P.GradientBoostingOptions) =>
    new P.XGBRegressor({ ...one, nEstimators: 30, maxDepth: 4, ...options }).fit(X, numbers);
  const listRoots = (model: object) =>
    new Set(upTo(6).map((tree) => /x\d/.exec(P.exportText(model, { tree }))![0]));
  assert.is(listRoots(await fit({ colsampleBytree: 1, maxFeatures: 1 })).size, 1);
  assert.ok(listRoots(await fit({ maxFeatures: 0.34 })).size > 1);
  const steep = X.map(
    ([a]) => 1e3 * Number(a! > 15.5) + 30 * Number(a! > 14.5) + Math.sin(a!) + 5 * Number(a! > 12),
  );
  const measureDepth = async (growPolicy: 'depthwise' | 'lossguide') => {
    const model = await new P.XGBRegressor({
      ...one,
      nEstimators: 1,
      maxLeaves: 4,
      regLambda: 0,
      growPolicy,
    }).fit(X, steep);
    return Math.max(
      ...P.exportText(model)
        .split('\n')
        .map((line) => line.lastIndexOf('|') / 4),
    );
  };
  assert.equal([await measureDepth('depthwise'), await measureDepth('lossguide')], [2, 3]);
  const model = await fit({ importanceType: 'weight' });
  const splits = upTo(3).map((j) =>
    sumBy(upTo(30), (tree) => P.exportText(model, { tree }).split(`x${j} <=`).length - 1),
  );
  const normalize = (values: readonly number[]) => values.map((value) => value / sumBy(values));
  allClose(model.featureImportances, normalize(splits), 1e-12, 'weight');
  for (const measure of ['gain', 'cover'] as const) {
    const totals = (await fit({ importanceType: `total_${measure}` })).featureImportances;
    allClose(
      (await fit({ importanceType: measure })).featureImportances,
      normalize(totals.map((x, j) => x / splits[j]!)),
      1e-9,
      measure,
    );
  }
});

test('positive coefficients meet the conditions of the constrained optimum', async () => {
  const estimators = [
    [new P.LinearRegression({ ...one, positive: true }), 0, 0],
    [new P.Ridge({ ...one, positive: true, alpha: 30 }), 0, 30 / 150],
    [new P.Lasso({ ...one, positive: true, alpha: 0.1, tol: 1e-9 }), 0.1, 0],
    [new P.ElasticNet({ ...one, positive: true, alpha: 0.1, tol: 1e-9 }), 0.05, 0.05],
  ] as const;
  for (const [estimator, l1, l2] of estimators) {
    const model = await estimator.fit(X, numbers);
    const residuals = (await model.predict(X)).map((value, i) => numbers[i]! - value);
    assert.equal(model.coef.map(Math.sign), [1, 0, 1]);
    model.coef.forEach((weight, j) => {
      const slope = sumBy(upTo(150), (i) => residuals[i]! * X[i]![j]!) / 150 - l1 - l2 * weight;
      assert.ok(weight > 0 ? Math.abs(slope) < 2e-3 : slope < 0, `column ${j}: ${slope}`);
    });
  }
});

test("init: 'random' starts k-means from rows, and finds separate blobs", async () => {
  const blobs = P.makeBlobs({ clusterStd: 0.1 });
  const labels = await new P.KMeans({ ...one, nClusters: 3, init: 'random' }).fitPredict(blobs.X);
  assert.is(P.adjustedRandScore(blobs.y, labels), 1);
});

test('LDA learns the same from dense and sparse counts', async () => {
  const dense = upTo(20)
    .map((i) => [i % 2 ? 3 : 0, i % 3, i % 2 ? 0 : 2, 0])
    .with(4, [0, 0, 0, 0]);
  const sparse = {
    columns: 4,
    rowStart: upTo(21).map((i) => 3 * i),
    index: upTo(60).map((at) => at % 3),
    value: dense.flatMap((row) => row.slice(0, 3)),
  };
  const estimator = new P.LatentDirichletAllocation({ ...one, nComponents: 2, maxIter: 20 });
  const [a, b] = [await estimator.fit(dense), await estimator.fit(sparse)];
  assert.equal([b.components, b.vocabulary], [a.components, ['x0', 'x1', 'x2', 'x3']]);
  assert.is(b.nFeaturesIn, 4);
  close(
    sumBy(b.components, (topic) => Math.floor(topic[0]!)),
    30,
    0,
    'tokens of the first word',
  );
  assert.equal(await estimator.fitTransform(sparse), await a.transform(dense));
  await assertRefused(
    () => estimator.fit({ ...sparse, value: sparse.value.with(4, -0.5) }),
    '-0.5 in column 1',
  );
  await assertRefused(() => a.transform([[1, 2]]), 'like those of fit');
  const outside = { columns: 3, rowStart: [0, 1], index: [3], value: [4] };
  await assertRefused(() => a.transform(outside), 'a column from 0 to 2, got 3');
});

test('LDA rounds fractional counts, keeps every word that occurs, and warns', async () => {
  const estimator = new P.LatentDirichletAllocation({ ...one, nComponents: 2, maxIter: 5 });
  const fit = async (row) => (await estimator.fit([row, row.toReversed()])).components;
  const listWarnings = async (body) =>
    (await captureWarnings(body)).filter((text) => text.includes('fractional'));
  let expected;
  assert.equal(await listWarnings(async () => (expected = await fit([1, 0, 2, 3, 4]))), []);
  const warnings = await listWarnings(async () =>
    assert.equal(await fit([0.01, 0, 2.2, 2.7, 4]), expected),
  );
  assert.is(warnings.length, 1);
});

test('a decision tree knows its depth and its leaves, also after loading', async () => {
  const rows = upTo(8).map((i) => [i]);
  const steps = await new P.DecisionTreeRegressor(one).fit(rows, [0, 0, 0, 0, 100, 100, 110, 111]);
  assert.equal([steps.getDepth(), steps.getNLeaves()], [3, 4]);
  const stump = await new P.DecisionTreeClassifier(one).fit(
    rows,
    rows.map(([i]) => i > 2),
  );
  const loaded = await P.load(await P.toBytes(stump), P.DecisionTreeClassifier);
  assert.equal([loaded.getDepth(), loaded.getNLeaves()], [1, 2]);
});

test('a two-dimensional y gives a list of outputs for each row', async () => {
  const Y = numbers.map((value, i) => [value, y[i]!]);
  const model = await new P.Ridge(one).fit(X, Y);
  const alone = await new P.Ridge(one).fit(X, y);
  allClose(
    (await model.predict(X)).map((row) => row[1]!),
    await alone.predict(X),
    1e-4,
    'second output',
  );
  allClose(
    [...model.coef[1]!, model.intercept[1]!],
    [...alone.coef, alone.intercept],
    1e-4,
    'coef',
  );
  allClose(model.predictOne(X[3]!), (await model.predict(X))[3]!, 1e-4, 'one row');
  const first = await (await new P.Ridge(one).fit(X, numbers)).score(X, numbers);
  close(
    (await model.score(X, Y))['r2']!,
    (first.r2 + (await alone.score(X, y)).r2) / 2,
    1e-5,
    'mean R²',
  );
  assert.is((await P.crossValScore(new P.Ridge(one), X, Y as never, { cv: 3 })).length, 3);
  const tags = y.map((label) => [label === 0, label > 1]);
  const tree = await new P.DecisionTreeClassifier(one).fit(X, tags);
  assert.equal(await tree.predict(X), tags);
  assert.equal(await (await new P.ExtraTreesClassifier(one).fit(X, tags)).predict(X), tags);
  assert.throws(() => tree.coef, /estimators\[i\]\.coef/);
  assert.equal(
    (
      await new P.Ridge(one).fit(
        X,
        y.map((label) => [label]),
      )
    ).predictOne(X[0]!),
    [alone.predictOne(X[0]!)],
  );
  await assertRefused(() => new P.Ridge(one).fit(X, Y.with(5, [1])), 'y[5] must be a list of 2');
});

test('equal priors give no probability to a class without rows', async () => {
  const estimator = new P.BernoulliNB({ ...one, binarize: 13, fitPrior: false });
  const labels = y.map((label) => label % 2);
  const model = await estimator.partialFit(X, labels, { classes: [0, 1, 2] });
  allClose(
    (await model.predictProba(X)).map((row) => row[2]!),
    X.map(() => 0),
    0,
    'class 2',
  );
});

for (const Bayes of [P.GaussianNB, P.MultinomialNB, P.BernoulliNB]) {
  test(`${Bayes.name}: batches of partialFit add up to one fit, in the order of the calls`, async () => {
    const options = { ...one, ...(Bayes === P.BernoulliNB && { binarize: 13 }) };
    const whole = await new Bayes(options).fit(X, y);
    const estimator = new Bayes(options);
    const add = (label: number) =>
      estimator.partialFit(
        X.filter((_, i) => y[i] === label),
        y.filter((each) => each === label),
        { classes: [0, 1, 2] },
      );
    const [first, , failed, last] = [add(2), add(0), estimator.partialFit([[1]], [0]), add(1)];
    await assertRefused(() => failed, 'columns');
    assert.equal(
      [(await first).classes, (await first).classCount],
      [
        [0, 1, 2],
        [0, 0, 50],
      ],
    );
    allClose(
      (await (await last).predictProba(X)).flat(),
      (await whole.predictProba(X)).flat(),
      1e-4,
      'probabilities',
    );
    assert.equal((await estimator.clone().partialFit(X, y)).classCount, whole.classCount);
    await assertRefused(
      () => estimator.clone().partialFit(X, y, { classes: [0, 1] }),
      'one of classes',
    );
  });
}

test('naive Bayes refuses a continuous target', async () => {
  const { X, y } = P.makeRegression({ nFeatures: 3 });
  await assertRefused(() => new P.GaussianNB(one).fit(X, y), 'use a regressor');
});

test('naive Bayes has the estimates of its training rows, also far from zero', async () => {
  const model = await new P.GaussianNB(one).fit(
    [[1e9 + 1], [1e9 + 3], [1e9 + 10], [1e9 + 20]],
    ['a', 'a', 'b', 'b'],
  );
  assert.equal(
    [model.theta, model.classPrior],
    [
      [[1e9 + 2], [1e9 + 15]],
      [0.5, 0.5],
    ],
  );
  allClose(model.var.flat(), [1, 25], 1e-6, 'variances');
  const words = await new P.MultinomialNB(one).fit(
    [
      [3, 1],
      [0, 2],
    ],
    [0, 1],
  );
  allClose(
    words.featureLogProb.flat().map(Math.exp),
    [4 / 6, 2 / 6, 1 / 4, 3 / 4],
    1e-12,
    'probabilities',
  );
  await assertRefused(
    () =>
      new P.MultinomialNB(one).fit(
        [
          [3, 1],
          [0, -2],
        ],
        [0, 1],
      ),
    'column 1 has a negative',
    'ERR_DATA',
  );
});

test('naive Bayes counts a missing number with the variance of its column, also in an update', async () => {
  // The filled cells have the mean 10 and the variance 2.5, in either half of the rows.
  const rows = upTo(80).map((i) => ({
    size: (i % 7) + 3 * (i % 2),
    late: [9, 8, 11, 12][i % 40] ?? null,
    kind: 'ab'[i % 2],
  }));
  const estimator = new P.GaussianNB(one);
  const first = await estimator.fit(rows.slice(0, 40), 'kind');
  const updated = await estimator.clone({ warmStart: first }).fit(rows.slice(40), 'kind');
  for (const model of [await estimator.fit(rows, 'kind'), updated])
    allClose(
      model.var.map((variances) => variances[1]!),
      [0.1 * 1 + 0.9 * 2.5, 0.1 * 4 + 0.9 * 2.5],
      1e-4,
      'variances',
    );
});

test('a network learns from batches of partialFit', async () => {
  const classifier = new P.MLPClassifier({ ...one, hiddenLayerSizes: [8], learningRateInit: 0.02 });
  const regressor = new P.MLPRegressor({ ...one, hiddenLayerSizes: [8], learningRateInit: 0.02 });
  let [accuracy, r2] = [0, 0];
  for (const batch of upTo(30)) {
    const take = <T>(all: readonly T[]) => all.filter((_, i) => i % 3 === batch % 3);
    ({ accuracy } = await (
      await classifier.partialFit(take(X), take(y), { classes: [0, 1, 2] })
    ).score(X, y));
    ({ r2 } = await (await regressor.partialFit(take(X), take(numbers))).score(X, numbers));
  }
  const peer = await (await new P.LogisticRegression(one).fit(X, y)).score(X, y);
  assert.ok(accuracy > peer.accuracy - 0.05 && r2 > 0.9, `${accuracy}, ${r2}`);
});

test('apply gives the leaves whose means a tree predicts, and one for each of nEstimators', async () => {
  const rows = X.map(([a, b], i) => ({
    a: i % 7 ? 1e9 + a! : null,
    b,
    kind: `k${i % 3}`,
    z: numbers[i]! + 4 * (i % 3),
  }));
  const tree = await new P.DecisionTreeRegressor({ ...one, maxDepth: 4 }).fit(rows, 'z');
  const leaves = await tree.apply<number>(rows);
  const means = leaves.map((leaf) => {
    const members = rows.filter((_, i) => leaves[i] === leaf);
    return sumBy(members, ({ z }) => z) / members.length;
  });
  allClose(await tree.predict(rows), means, 1e-3, 'leaf means');
  for (const [Type, trees] of [
    [P.RandomForestClassifier, 4],
    [P.XGBClassifier, 12],
  ] as const) {
    const model = await new Type({ ...one, nEstimators: 4 }).fit(X, y);
    assert.equal([model.nEstimators, (await model.apply(X))[0]!.length], [4, trees]);
  }
  await assertRefused(async () => (await new P.Ridge(one).fit(X, numbers)).apply(X), 'tree models');
});

test('dualGap bounds the distance from the optimum, in the unit of the objective', async () => {
  const wide = P.makeRegression({ nSamples: 30, nFeatures: 200 });
  const fit = (tol: number) => new P.Lasso({ ...one, alpha: 0.5, tol }).fit(wide.X, wide.y);
  const [rough, exact] = [await fit(0.3), await fit(1e-7)];
  const excess = rough.summary.objective - exact.summary.objective;
  assert.ok(excess > 0 && excess <= rough.dualGap && exact.dualGap < rough.dualGap);
  const poisson = await new P.PoissonRegressor(one).fit(X, numbers);
  await assertRefused(() => poisson.dualGap, 'summary.gap');
});

test('noiseVariance is the mean variance of the components that are left out', async () => {
  const fit = (nComponents: number) => new P.PCA({ ...one, nComponents }).fit(X);
  const [first, all] = [await fit(1), await fit(3)];
  close(first.noiseVariance, sumBy(all.explainedVariance.slice(1)) / 2, 1e-3, 'noise');
  assert.is(all.noiseVariance, 0);
});

test('k-means names its outputs', async () => {
  const model = await new P.KMeans({ ...one, nClusters: 2 }).fit(X);
  assert.equal(model.getFeatureNamesOut(), ['kmeans0', 'kmeans1']);
});

test('PolynomialFeatures keeps a sparse matrix sparse, also in a pipeline', async () => {
  const sparse = { columns: 3, rowStart: [0, 2, 2, 3], index: [0, 2, 1], value: [2, 3, 5] };
  const { columns, rowStart, index, value } = await new P.PolynomialFeatures().fitTransform(sparse);
  assert.is(columns, 10);
  assert.equal(Array.from(rowStart), [0, 6, 7, 10]);
  assert.equal(Array.from(index), [0, 1, 3, 4, 6, 9, 0, 0, 2, 7]);
  assert.equal(Array.from(value), [1, 2, 3, 4, 6, 9, 1, 1, 5, 25]);
  const wide = { ...sparse, columns: 2 ** 40 };
  await assertRefused(() => new P.PolynomialFeatures().fit(wide), 'at most', 'ERR_LIMIT');
  const pipeline = P.makePipeline(new P.PolynomialFeatures(), new P.LinearRegression(one));
  allClose(await (await pipeline.fit(sparse, [1, 2, 4])).predict(sparse), [1, 2, 4], 1e-2, 'fit');
  await assertRefused(
    () => new P.PolynomialFeatures().fitTransform({ ...sparse, index: [2, 0, 1] }),
    'index[1]',
  );
});

test('weights that are all 0, and a later batch with a label outside classes, are refused', async () => {
  await assertRefused(
    () => new P.RobustScaler().fit(X, { sampleWeight: y.map(() => 0) }),
    'must have a positive weight',
  );
  const [estimator, classes] = [new P.GaussianNB(one), [0, 1, 2]];
  await estimator.partialFit(X, y, { classes });
  await estimator.partialFit(X, y, { classes });
  await assertRefused(() => estimator.partialFit(X, y.with(0, 7), { classes }), 'one of classes');
});

test.run();
