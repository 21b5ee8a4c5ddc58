// The classes and functions around the models: transformers, baselines, splitters, curves and random data.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { MessagePort } from 'node:worker_threads';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { readSplits } from '../../../src/apps/api/selection/split-lists.ts';
import { runToCompletion } from '../../../src/base/steps.ts';
import { createCrossValidationSplits } from '../../../src/models/splits/splitter.ts';
import * as P from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { allClose, close } from '../../helpers/lab.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';

test.after(P.close);

const one = { threads: 1 };
const line = P.makeRegression({ nSamples: 80, nFeatures: 6, nInformative: 2, noise: 20, bias: 5 });
const labelled = P.makeClassification({ nSamples: 120, nFeatures: 5, weights: [0.75], flipY: 0 });
const mean = (values: readonly number[]) => sumBy(values) / values.length;

test("PolynomialFeatures has scikit-learn's order of products", async () => {
  const expand = async (options: P.PolynomialFeaturesOptions) =>
    (await new P.PolynomialFeatures(options).fitTransform([[2, 3, 5]]))[0];
  assert.equal(await expand({}), [1, 2, 3, 5, 4, 6, 10, 9, 15, 25]);
  assert.equal(await expand({ degree: 3, interactionOnly: true }), [1, 2, 3, 5, 6, 10, 15, 30]);
  assert.equal(await expand({ degree: [2, 2], includeBias: false }), [4, 6, 10, 9, 15, 25]);
  const model = await new P.PolynomialFeatures().fit([{ a: 1, b: 2 }]);
  assert.equal(model.getFeatureNamesOut(), ['1', 'a', 'b', 'a^2', 'a b', 'b^2']);
  assert.equal(model.transformOne({ b: 3, a: null }), [1, NaN, 3, NaN, NaN, 9]);
  await assertRefused(() => expand({ degree: -1 }), 'degree must be');
  await assertRefused(
    () => new P.PolynomialFeatures({ degree: 9 }).fit([upTo(99)]),
    'at most',
    'ERR_LIMIT',
  );
});

test('RobustScaler uses the median and the quartiles of the known values', async () => {
  const X = [
    [1, 7],
    [2, 7],
    [NaN, 7],
    [4, 7],
    [1000, 7],
  ];
  const model = await new P.RobustScaler().fit(X);
  assert.equal(
    [model.center, model.scale],
    [
      [3, 7],
      [253 - 1.75, 1],
    ],
  );
  assert.equal(model.transformOne([3, 9]), [0, 2]);
  const repeated = await new P.RobustScaler().fit([0, 0, 0, 1, 3].map((row) => X[row]!));
  for (const unit of [1, 1 / 8]) {
    const sampleWeight = [3, 1, 1, 1, 0].map((weight) => unit * weight);
    const { center, scale } = await new P.RobustScaler().fit(X, { sampleWeight });
    assert.equal([center, scale], [repeated.center, repeated.scale]);
  }
  await assertRefused(
    () => new P.RobustScaler({ quantileRange: [80, 20] }).fit(X),
    'quantileRange',
  );
});

test('scalers take a spread of one rounding error for none', async () => {
  const fees = upTo(8).map((i) => [i % 2 ? 0.1 + 0.2 : 0.3]);
  for (const Type of [P.StandardScaler, P.MinMaxScaler, P.RobustScaler]) {
    const model = await new Type().fit(fees);
    assert.equal([model.scale, await model.transform(fees)], [[1], fees.map(() => [0])]);
  }
  assert.equal((await new P.RobustScaler().fit([...fees, [0.5]])).scale, [1]);
  const microseconds = [[1.75e15], [1.75e15 + 2]];
  assert.equal(await new P.StandardScaler().fitTransform(microseconds), [[-1], [1]]);
});

test('DummyClassifier predicts by each strategy, and is scored like a model', async () => {
  const { X, y } = labelled;
  const fit = (options: P.DummyClassifierOptions) => new P.DummyClassifier(options).fit(X, y);
  const prior = await fit({});
  assert.equal([prior.predictOne(X[0]), prior.predictProbaOne(X[0])], [0, [0.75, 0.25]]);
  const { accuracy, auc, logLoss } = await prior.score(X, y);
  allClose(
    [accuracy, auc, logLoss],
    [0.75, 0.5, -0.75 * Math.log(0.75) - 0.25 * Math.log(0.25)],
    1e-6,
    'scores',
  );
  assert.equal((await fit({ strategy: 'most_frequent' })).predictProbaOne(), [1, 0]);
  assert.is((await fit({ strategy: 'constant', constant: 1 })).predictOne(), 1);
  const many = upTo(4000).map(() => [0]);
  close(
    mean((await (await fit({ strategy: 'stratified' })).predict(many)) as number[]),
    0.25,
    0.03,
    'stratified',
  );
  close(
    mean((await (await fit({ strategy: 'uniform' })).predict(many)) as number[]),
    0.5,
    0.03,
    'uniform',
  );
  const weighted = await new P.DummyClassifier().fit(X, y, {
    sampleWeight: y.map((label) => 1 + 8 * label),
  });
  assert.equal(weighted.classPrior, [0.25, 0.75]);
  const rows = y.map((label, i) => ({ i, kind: `k${label}` }));
  assert.equal(
    await P.crossValScore(new P.DummyClassifier(), rows, 'kind', { cv: 3 }),
    [0.75, 0.75, 0.75],
  );
  await assertRefused(() => fit({ strategy: 'constant', constant: 7 }), 'one of the labels');
  const twoOutputs = y.map((label) => [label, label]) as never;
  await assertRefused(() => new P.DummyClassifier().fit(X, twoOutputs), 'one label for each row');
});

test('a fold of TimeSeriesSplit names its earlier training rows and its test rows', () => {
  const [{ train, test: later }] = new P.TimeSeriesSplit(2).split(labelled.X.slice(0, 6));
  assert.equal(
    [train, later],
    [
      [0, 1],
      [2, 3],
    ],
  );
});

test('the shuffle splitters keep their sizes, and LeaveOneOut tests every row', () => {
  const { X, y } = labelled;
  const sizes = (options: P.ShuffleSplitOptions) =>
    new P.ShuffleSplit(options).split(X)[0]!.map(({ length }) => length);
  assert.equal(
    [{}, { testSize: 30 }, { trainSize: 0.75 }, { trainSize: 0.5, testSize: 0.25 }].map(sizes),
    [
      [108, 12],
      [90, 30],
      [90, 30],
      [60, 30],
    ],
  );
  assert.throws(() => sizes({ trainSize: 0.9, testSize: 0.2 }), /must not exceed/);
  const splits = new P.StratifiedShuffleSplit({ testSize: 20, trainSize: 40 }).split(X, y);
  assert.is(new Set(splits.map(String)).size, 10);
  assert.equal([splits[0].train, splits[0].test], splits[0]);
  for (const [train, held] of splits) {
    assert.equal(
      [train, held].map((side) => sumBy(side, (row) => y[row]!)),
      [10, 5],
    );
    assert.is(new Set([...train, ...held]).size, 60);
  }
  assert.equal(new P.LeaveOneOut().split(X.slice(0, 3)), [
    [[1, 2], [0]],
    [[0, 2], [1]],
    [[0, 1], [2]],
  ]);
});

test('the …CV classes return the model of the best candidate', async () => {
  const { X, y } = line;
  const [alphas, cv] = [[0.01, 3, 300], new P.KFold(4)];
  const scoring = 'neg_mean_squared_error';
  for (const [Searching, Base] of [
    [P.RidgeCV, P.Ridge],
    [P.LassoCV, P.Lasso],
  ] as const) {
    const { testScores } = await P.validationCurve(new Base(one), X, y, {
      paramName: 'alpha',
      paramRange: alphas,
      cv,
      scoring,
    });
    const means = testScores.map(mean);
    const best = alphas[means.indexOf(Math.max(...means))]!;
    const model = await new Searching({ ...one, alphas, cv }).fit(X, y);
    assert.is(model.alpha, best);
    assert.equal(model.coef, (await new Base({ ...one, alpha: best }).fit(X, y)).coef);
    assert.is((await P.load(await P.toBytes(model), Searching)).alpha, best);
  }
  const net = await new P.ElasticNetCV({ ...one, l1Ratio: [0.01, 1], alphas: 20 }).fit(X, y);
  assert.is(net.l1Ratio, 1);
  assert.is(net.alpha, net.path.toSorted((a, b) => a.error! - b.error!)[0]!.alpha);
  const logistic = await new P.LogisticRegressionCV({ ...one, Cs: [1e-5, 1], cv: 3 }).fit(
    labelled.X,
    labelled.y,
  );
  assert.is(logistic.C, 1);
  await assertRefused(() => new P.RidgeCV({ alpha: 1 } as never), 'no option alpha');
});

test('LassoCV takes path and pathRatio like alphas and eps', async () => {
  const listAlphas = async (options: P.LassoCVOptions) =>
    (await new P.LassoCV({ ...one, ...options }).fit(line.X, line.y)).path.map(
      ({ alpha }) => alpha,
    );
  assert.equal(
    await listAlphas({ path: 4, pathRatio: 0.1 }),
    await listAlphas({ alphas: 4, eps: 0.1 }),
  );
});

test('RidgeCV chooses one alpha for all targets of a two-dimensional y', async () => {
  const { X, y } = line;
  const [Y, alphas] = [y.map((value, i) => [value, X[i]![0]! + Math.sin(i)]), [1e4, 0.1, 300]];
  const model = await new P.RidgeCV({ ...one, alphas }).fit(X, Y);
  assert.equal(model.coef, (await new P.Ridge({ ...one, alpha: 0.1 }).fit(X, Y)).coef);
  assert.is(model.getParams().alpha, 0.1);
  await assertRefused(() => new P.LassoCV(one).fit(X, Y), 'takes one target');
});

test('learningCurve trains on growing subsets of the same folds', async () => {
  const { X, y } = line;
  const estimator = new P.LinearRegression(one);
  const [sizes, train, held] = await P.learningCurve(estimator, X, y, {
    trainSizes: [0.125, 1],
    cv: 5,
  });
  assert.equal(sizes, [8, 64]);
  assert.equal(held[1], await P.crossValScore(estimator, X, y));
  assert.ok(mean(train[0]!) > mean(train[1]!) && mean(held[0]!) < mean(held[1]!));
  await assertRefused(() => P.learningCurve(estimator, X, y, { trainSizes: [65] }), 'up to 64');
});

test('partialDependence of a linear model is its line, for numbers, pairs and categories', async () => {
  const { X, y } = line;
  const model = await new P.LinearRegression(one).fit(X, y);
  const shift = (j: number, x: number) => model.coef[j]! * (x - mean(X.map((row) => row[j]!)));
  const single = await P.partialDependence(model, X, 1, {
    gridResolution: 4,
    percentiles: [0, 1],
    kind: 'both',
  });
  const grid = single.gridValues[0] as number[];
  allClose(
    [grid[0]!, grid[3]!],
    [Math.min(...X.map((row) => row[1]!)), Math.max(...X.map((row) => row[1]!))],
    1e-12,
    'grid',
  );
  allClose(
    single.average[0]!,
    grid.map((x) => mean(y) + shift(1, x)),
    1e-3,
    'curve',
  );
  close(single.individual[0]![7]![2]!, model.predictOne(X[7]!.with(1, grid[2]!)), 1e-3, 'row');
  const pair = await P.partialDependence(model, X, [0, 2], {
    customValues: { 0: [1, 2], 2: [0, 1, 5] },
  });
  close(pair.average[0]![1]![2]!, mean(y) + shift(0, 2) + shift(2, 5), 1e-3, 'pair');
  const rows = upTo(60).map((i) => ({ plan: 'abc'[i % 3]!, age: i % 7, left: i % 3 === 1 }));
  const tree = await new P.DecisionTreeClassifier(one).fit(rows, 'left');
  const { gridValues, average } = await P.partialDependence(tree, rows, 'plan');
  assert.equal([gridValues, average], [[['a', 'b', 'c']], [[0, 1, 0]]]);
  await assertRefused(() => P.partialDependence(tree, rows, 'plans'), 'name of a column');
});

test('the grid of partialDependence has the column type that the model uses', async () => {
  const rows = upTo(480).map((i) => ({ store: i % 120, rooms: String(1 + (i % 11)), y: i % 7 }));
  const model = await new P.Ridge({ ...one, table: { categorical: ['store'] } }).fit(rows, 'y');
  const listGrid = async (name: string) =>
    (await P.partialDependence(model, rows.slice(0, 120), name)).gridValues[0];
  assert.equal(await listGrid('store'), upTo(120));
  assert.equal(await listGrid('rooms'), upTo(12).slice(1));
});

test('log probabilities of confident rows are finite', async () => {
  const X = upTo(20).map((i) => (i % 2 === 0 ? [300, 100] : [100, 300]));
  const y = upTo(20).map((i) => i % 2);
  const bayes = await new P.MultinomialNB({ ...one, alpha: 1 }).fit(X, y);
  const margin = 200 * Math.log(3001 / 1001);
  allClose((await bayes.predictLogProba(X))[0]!, [0, -margin], 1e-3, 'logarithms');
  close((await bayes.decisionFunction(X))[1]!, margin, 1e-3, 'margin');
  const steps = P.makePipeline(new P.StandardScaler(), new P.MLPClassifier({ ...one, maxIter: 5 }));
  const [far] = await (await steps.fit(X, y)).predictLogProba([[1e7, -1e7]]);
  assert.ok(far!.every(Number.isFinite) && Math.min(...far!) < -200, far!.join());
});

test('random data sets have the requested structure, and depend only on the seed', async () => {
  const { X, y, coef } = P.makeRegression({ nFeatures: 7, nInformative: 3, bias: 2, coef: true });
  assert.is(coef.filter(Boolean).length, 3);
  allClose((await new P.LinearRegression(one).fit(X, y)).coef, coef, 1e-3, 'coefficients');
  const blobs = P.makeBlobs({ nSamples: [300, 900], clusterStd: [0.5, 2] });
  for (const [k, [count, deviation]] of (
    [
      [300, 0.5],
      [900, 2],
    ] as const
  ).entries()) {
    const own = blobs.X.filter((_, i) => blobs.y[i] === k).map(
      ([x]) => (x! - blobs.centers[k]![0]!) ** 2,
    );
    assert.is(own.length, count);
    close(Math.sqrt(mean(own)), deviation, 0.15 * deviation, 'deviation');
  }
  const [rows, labels] = P.makeClassification({
    nFeatures: 6,
    nRepeated: 1,
    classSep: 9,
    flipY: 0,
  });
  const { explainedVariance } = await new P.PCA({ ...one, nComponents: 6, tol: 1e-6 }).fit(rows);
  assert.is(explainedVariance.filter((variance) => variance > 1e-3).length, 3);
  assert.is(
    (await (await new P.KNeighborsClassifier(one).fit(rows, labels)).score(rows, labels)).accuracy,
    1,
  );
  const uneven = P.makeClassification({ nSamples: 50, weights: [0.1], flipY: 0 });
  assert.is(uneven.y.filter((label) => label === 0).length, 5);
  assert.equal(P.makeBlobs().X, P.makeBlobs({ randomState: 1 }).X);
  assert.not.equal(P.makeBlobs().X, P.makeBlobs({ randomState: 2 }).X);
  assert.throws(() => P.makeClassification({ nClasses: 3 }), /2 \*\* nInformative/);
  assert.throws(() => P.makeBlobs({ nSamples: 1.5 }), /nSamples of makeBlobs must be an integer/);
});

test('readCsv reads a file of any name', () =>
  withFolder(async (folder) => {
    writeFileSync(join(folder, 'export.dat'), 'a,b\n1,x\n2,y\n');
    assert.equal(
      [...(await P.readCsv(join(folder, 'export.dat')))],
      [
        { a: 1, b: 'x' },
        { a: 2, b: 'y' },
      ],
    );
  }));

test('scalers and baselines refuse sample weights that are all 0', async () => {
  const { X, y } = labelled;
  const types = [P.StandardScaler, P.MinMaxScaler, P.RobustScaler, P.DummyClassifier];
  for (const Type of types) {
    const fit = () => new Type().fit(X, y, { sampleWeight: y.map(() => 0) });
    await assertRefused(fit, 'must have a positive weight');
  }
});

test('the default number of folds follows a small number of groups, and an explicit one does not', async () => {
  const [{ X, y }, groups] = [line, line.y.map((_, i) => i % 3)];
  assert.is((await P.crossValScore(new P.Ridge(one), X, y, { groups })).length, 3);
  assert.type((await new P.RidgeCV(one).fit(X, y, { groups })).alpha, 'number');
  const explicit = new P.RidgeCV({ ...one, cv: 5 });
  await assertRefused(() => explicit.fit(X, y, { groups }), 'the number of groups');
});

test('a search of the penalty tries the columns once, not in every fold', async () => {
  const rows = upTo(200).map((i) => ({
    user: i % 10,
    item: i % 7,
    y: ((i % 10) ** 2 % 7) + (i % 3) / 10,
  }));
  /** Messages to the threads are a measure of work that no load affects. */
  async function fit(table: object) {
    const spy = mock.method(MessagePort.prototype, 'postMessage');
    const model = await new P.RidgeCV({ ...one, alphas: [1000, 100, 0.1], table }).fit(rows, 'y');
    spy.mock.restore();
    return { model, messages: spy.mock.callCount() };
  }
  const [tried, told] = [await fit({}), await fit({ categorical: ['user'], numeric: ['item'] })];
  assert.is(tried.model.alpha, 0.1);
  assert.equal(tried.model.coef, told.model.coef);
  assert.ok(tried.messages < 3 * told.messages, `${tried.messages}, and ${told.messages}`);
});

test('LogisticRegressionCV refuses a regression target', async () => {
  const search = new P.LogisticRegressionCV({ ...one, Cs: 2 });
  const rows = line.X.map(([x], i) => ({ x, y: i > 0 ? line.y[i] : null }));
  await assertRefused(() => search.fit(line.X, line.y), 'use RidgeCV');
  await assertRefused(() => search.fit(rows, 'y'), 'use RidgeCV');
  const smallClasses = upTo(120).map((i) => i % 24);
  assert.is((await search.fit(labelled.X, smallClasses)).classes.length, 24);
});

test('makeMoons traces two half circles, which DBSCAN separates', async () => {
  const exact = P.makeMoons({ nSamples: 5, shuffle: false });
  allClose(exact.X.flat(), [1, 0, -1, 0, 0, 0.5, 1, -0.5, 2, 0.5], 1e-12, 'points');
  assert.equal(exact.y, [0, 0, 1, 1, 1]);
  const { X, y } = P.makeMoons({ nSamples: 400, noise: 0.04 });
  const errors = X.filter((_, i) => y[i] === 0).map((x) => (Math.hypot(...x) - 1) ** 2);
  close(Math.sqrt(mean(errors)), 0.04, 0.008, 'noise');
  assert.is(P.adjustedRandScore(y, await new P.DBSCAN({ ...one, eps: 0.2 }).fitPredict(X)), 1);
});

test('makeCircles spaces its points evenly on two circles', () => {
  const { X, y } = P.makeCircles({ nSamples: 7, factor: 0.5, shuffle: false });
  const outer = [1, 0, -0.5, 0.75 ** 0.5, -0.5, -(0.75 ** 0.5)];
  allClose(X.flat(), [...outer, 0.5, 0, 0, 0.5, -0.5, 0, 0, -0.5], 1e-12, 'points');
  assert.equal(y, [0, 0, 0, 1, 1, 1, 1]);
  assert.throws(() => P.makeCircles({ factor: 1 }), /below 1/);
});

test('KFold: unshuffled folds are those of the splitter, also as cv', () => {
  for (const [rows, folds] of [
    [2, 2],
    [7, 7],
    [10, 3],
    [23, 5],
  ] as const) {
    const X = Array.from({ length: rows }, () => [0]);
    const splits = createCrossValidationSplits({ rows }, { folds, shuffle: false, randomState: 1 });
    const expected = runToCompletion(splits);
    assert.equal(runToCompletion(readSplits(new P.KFold(folds), X, { rows })), expected);
    assert.equal(
      new P.KFold(folds).split(X),
      expected.map(({ train, holdout }) => [[...train], [...holdout]]),
    );
  }
});

test.run();
