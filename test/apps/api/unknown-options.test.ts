// Every exported function, class and method refuses an option that it does not know, and options that are no object.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findLoadSpec } from '../../../src/apps/api/estimators/estimator-class.ts';
import * as library from '../../../src/index.ts';
import { open } from '../../../src/models/anywhere/index.ts';
import { listAsyncCalls } from '../../helpers/async-calls.ts';
import { withFolder } from '../../helpers/command.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';
import { captureWarnings } from '../../helpers/warnings.ts';

const { GradientBoostingClassifier, KMeans, Lasso, LogisticRegression, train } = library;
const one = { threads: 1 };
const X = Array.from({ length: 60 }, (_, i) => [i % 7, i % 4]);
const y = X.map(([a = 0]) => Number(a > 3));
const program = library.defineSamples({
  labels: 'number',
  maxIter: 1,
  tables: ({ data }) => [{ name: 'w', rows: 1, columns: data.columns }],
  push: () => undefined,
  predict: () => 1,
});

const withFile = (use: (data: string, folder: string) => Promise<void>) =>
  withFolder((folder) => {
    const lines = X.map(([a, b], i) => `${y[i]},${a},${1 + (i % 3)},g${i % 10},${b}`);
    writeFileSync(join(folder, 'data.csv'), ['y,a,w,shop,b', ...lines].join('\n'));
    return use(join(folder, 'data.csv'), folder);
  });

test.before(() => void process.removeAllListeners('warning'));
test.after(library.close);

/** What a user may pass by mistake: a misspelt key, weights, a signal and a count without their names. */
const mistakes = [{ unheardOf: 1 }, [1, 2], new AbortController().signal, true];

/** A line for each mistake that a call does not refuse with ERR_CONFIG. */
async function listAccepted(name: string, call: (options: never) => unknown, values = mistakes) {
  const faults: string[] = [];
  for (const value of values) {
    const error = await Promise.resolve()
      .then(() => call(value as never))
      .then(
        () => ({ code: 'accepted', message: '' }),
        (thrown) => thrown,
      );
    const isNamed = value !== mistakes[0] || error.message.includes('unheardOf');
    if (error.code !== 'ERR_CONFIG' || !isNamed)
      faults.push(`${name}, mistake ${mistakes.indexOf(value)}: ${error.code} ${error.message}`);
  }
  return faults;
}

const assertNone = (faults: readonly string[]) => assert.is(faults.length, 0, faults.join('\n'));

const exported = Object.entries(library);
const bayes = new library.GaussianNB(one);
const [classifiers, regressors] = [[['a', bayes]], [['a', new library.Ridge(one)]]];

test('every class refuses them in its constructor, in clone and in setParams', async () => {
  const listArguments = (name: string): unknown[] =>
    /^(Voting|Stacking)/.test(name)
      ? [name.endsWith('Classifier') ? classifiers : regressors]
      : name.endsWith('SearchCV')
        ? [bayes, { varSmoothing: [1] }]
        : ({ CalibratedClassifierCV: [bayes], Pipeline: [classifiers] }[name] ?? []);
  const faults: string[] = [];
  for (const [name, Type] of exported.filter(([own]) => /^[A-Z]/.test(own))) {
    // Only the library constructs these.
    if (/(Model|Error)$/.test(name)) continue;
    const create = (...options: unknown[]) => new Type(...listArguments(name), ...options);
    faults.push(...(await listAccepted(name, create)));
    for (const method of ['clone', 'setParams'].filter((own) => own in create()))
      faults.push(...(await listAccepted(`${name}.${method}`, (own) => create()[method](own))));
    if ('split' in create()) {
      const split = (own: object) => create().split(X, y, own);
      faults.push(...(await listAccepted(`${name}.split`, split, mistakes.toSpliced(1, 1))));
    }
    for (const key of findLoadSpec(Type) ? ['table', 'checkpoint'] : []) {
      const fit = (own: object) => create({ [key]: own }).fit(X, y);
      faults.push(...(await listAccepted(`${name}, ${key}`, fit)));
    }
  }
  assertNone(faults);
});

test('every asynchronous function and method refuses them', () =>
  withFolder(async (folder) => {
    const faults: string[] = [];
    for (const { name, isVariant, prepare } of (await listAsyncCalls(folder)).calls) {
      if (isVariant && !name.includes('CV.fit(')) continue;
      // The helper merges these options with others, and the second argument of a fit may be its labels.
      const isMerged = !name.includes('.') || name.includes('radiusNeighbors');
      const hasLabels =
        /\.(fit\w*|partialFit|score)\((unlabelled|nested|sparse|numericRecords|texts|counts|ratings)/.test(
          name,
        );
      const values = isMerged
        ? mistakes.slice(0, 1)
        : hasLabels
          ? mistakes.toSpliced(1, 1)
          : mistakes;
      faults.push(...(await listAccepted(name, await prepare(200), values)));
    }
    assertNone(faults);
  }));

test('every other function refuses them', () =>
  withFile(async (data, folder) => {
    const tree = await new library.DecisionTreeClassifier(one).fit(X, y);
    const table = await new library.GaussianNB(one).fit(await library.readTable(data), 'y');
    const space = { varSmoothing: [1] };
    await tree.save(join(folder, 'tree'));
    const argumentsByName: readonly (readonly [RegExp, unknown[]])[] = [
      [/^(grid|random|halving)Search$/, [bayes, space, X, y]],
      [/^(crossVal|learningCurve|validationCurve)/, [bayes, X, y]],
      [/^permutationImportance$/, [tree, X, y]],
      [/^partialDependence$/, [tree, X, 0]],
      [/^(exportText|toBytes|clone)$/, [tree]],
      [/^jsonSchemaOf$/, [table]],
      [/^outOfRangeFeatures$/, [table, { a: 1, w: 1, shop: 'g1', b: 1 }]],
      [/^load$/, [join(folder, 'tree'), library.DecisionTreeClassifier]],
      [/^convert$/, [join(folder, 'tree'), join(folder, 'tree.onnx')]],
      [/^read(Table|Csv)$/, [data]],
      [/^run$/, [program]],
      [/^pipeline$/, [new library.PCA(), bayes]],
      [/^(trainTestSplit|silhouetteScore|calinskiHarabaszScore|daviesBouldinScore)$/, [X, y]],
      [/^(make|train$)/, []],
      [/^(meanPoissonDeviance|auc)$/, [y.toSorted(), y.map(Math.exp)]],
      [/./, [y, y]],
    ];
    // Parts of custom algorithms take definitions, makePipeline steps, and makeScorer the metric's options. close is a listener.
    const withoutOptions =
      /^([A-Z]|define|create|sparse|sum|stepwise|post$|waitFor|walkPasses|evenShards|exitCodeOf|close|makePipeline|makeScorer|withWarnings)/;
    const faults: string[] = [];
    for (const [name, call] of exported.filter(([own]) => !withoutOptions.test(own))) {
      const [, args] = argumentsByName.find(([names]) => names.test(name))!;
      const add = (own: object) =>
        name === 'fbetaScore' && own === mistakes[0] ? { ...own, beta: 2 } : own;
      faults.push(...(await listAccepted(name, (own) => call(...args, add(own)))));
    }
    assertNone(faults);
  }));

/** The names of an object's methods, its own and those of its class. */
const listMethods = (model: object) =>
  [model, Object.getPrototypeOf(model) as object]
    .filter((owner) => owner !== Object.prototype)
    .flatMap((owner) => Object.entries(Object.getOwnPropertyDescriptors(owner)))
    .flatMap(([name, { value }]) => (typeof value === 'function' ? [name] : []));

test('every method for one row refuses them, also in perpetuum/anywhere, and suits map', () =>
  withFolder(async (folder) => {
    const two = { ...one, nComponents: 2 };
    const estimators = [
      bayes,
      new library.Ridge({ ...one, interval: 80 }),
      new library.DummyClassifier(),
      library.makePipeline(new library.StandardScaler(), bayes),
    ];
    const unlabelled = [
      new library.KMeans({ ...one, nClusters: 2 }),
      new library.GaussianMixture(two),
      new library.IsolationForest({ ...one, nEstimators: 2 }),
      new library.NearestNeighbors(one),
      new library.PCA(two),
      new library.UMAP({ ...two, nEpochs: 1, nNeighbors: 3 }),
      new library.StandardScaler(),
      new library.PolynomialFeatures(),
    ];
    const models: object[] = [await bayes.fitTargets(X, { y, z: y })];
    for (const estimator of estimators) models.push(await estimator.fit(X, y));
    for (const estimator of unlabelled) models.push(await estimator.fit(X));
    models.push(
      await new library.Ridge(one).fit(X, X),
      await library.run(program, { data: X, target: y }),
    );
    const calls = models.flatMap((model) =>
      listMethods(model).flatMap((name) => (name.endsWith('One') ? [[model, name] as const] : [])),
    );
    for (const model of models.slice(0, 3)) {
      await model.save(folder);
      const card = JSON.parse(readFileSync(join(folder, 'model.json'), 'utf8'));
      const anywhere = open(card, readFileSync(join(folder, 'weights.safetensors')));
      calls.push(...listMethods(anywhere).map((name) => [anywhere, name] as const));
    }
    const faults: string[] = [];
    for (const [model, name] of calls) {
      const call = model[name].bind(model);
      try {
        await call(X[0]);
      } catch {
        // The model has this method only to refuse it.
        continue;
      }
      // A number is the option of a neighbour query.
      if (!/neighbors/i.test(name)) await Promise.all(X.slice(0, 2).map(call));
      faults.push(
        ...(await listAccepted(`${model.constructor.name}.${name}`, (own) => call(X[0], own))),
      );
    }
    assertNone(faults);
  }));

test('unsupervised estimators take labels in their second place, and ignore them', async () => {
  const small = { ...one, maxIter: 1 };
  const estimators = [
    new library.MiniBatchKMeans({ ...small, nClusters: 2 }),
    new library.GaussianMixture(small),
    new library.IsolationForest({ ...one, nEstimators: 2 }),
    new library.DBSCAN(one),
    new library.HDBSCAN(one),
    new library.PCA(one),
    new library.UMAP({ ...one, nEpochs: 1, nNeighbors: 3 }),
    new library.Autoencoder({ ...small, hiddenLayerSizes: [2] }),
    new library.LatentDirichletAllocation({ ...small, nComponents: 2 }),
    new library.StandardScaler(),
    new library.PolynomialFeatures(),
  ];
  await new library.NearestNeighbors(one).partialFit(X, y);
  for (const estimator of estimators) {
    for (const name of ['fitTransform', 'fitPredict'])
      if (Object.hasOwn(estimator, name)) await estimator[name](X, y);
    await (await estimator.fit(X, y)).score?.(X, y);
  }
});

test('nested options of train and explain are checked too', () =>
  withFile(async (data, folder) => {
    const request = { ...one, model: 'logistic', data, label: 'y' };
    const nested = [
      'options',
      'table',
      'texts',
      'ratings',
      'imageSize',
      'checkpoint',
      'costs',
      'search',
    ];
    const model = await bayes.fit(X, y);
    const calls = {
      ...Object.fromEntries(nested.map((key) => [key, (own) => train({ ...request, [key]: own })])),
      range: (C) => train({ ...request, search: { space: { C: Array.isArray(C) ? 1 : C } } }),
      page: (page) =>
        model.explain(X, {
          page: page === mistakes[0] ? { file: join(folder, 'a.html'), ...page } : page,
        }),
    };
    const faults: string[] = [];
    for (const [name, call] of Object.entries(calls))
      faults.push(...(await listAccepted(name, call)));
    assertNone(faults);
  }));

test('the message suggests the option that was meant', async () => {
  const calls = {
    'did you mean alpha?': () => new Lasso({ alhpa: 1 }),
    'did you mean maxDepth?': () => new library.RandomForestRegressor({ max_depth: 1 }),
    'did you mean sampleWeight?': () => library.meanSquaredError(y, y, { sample_weight: y }),
    'did you mean { sampleWeight }?': () => library.meanSquaredError(y, y, y),
    'did you mean greaterIsBetter?': () =>
      library.makeScorer(() => 0, { greater_is_better: false }),
    'must be true or false': () => library.trainTestSplit(X, { shuffle: 'false' }),
  };
  for (const [text, call] of Object.entries(calls)) await assertRefused(call, text);
});

test('an option with two values under two names is refused', () =>
  withFile(async (data) => {
    const request = { ...one, model: 'random-forest', data, label: 'y' };
    const calls = [
      () => new Lasso({ maxIter: 2, epochs: 3 }),
      () => new library.HistGradientBoostingRegressor({ maxIter: 2, nEstimators: 3 }),
      () => new library.VotingClassifier(classifiers, { threads: 1, nJobs: 2 }),
      () => library.f1Score(y, y, { positive: 0, posLabel: 1 }),
      () => library.gridSearch(bayes, { varSmoothing: [1] }, X, y, { threads: 1, nJobs: 2 }),
      () => library.run(program, { data: X, target: y, epochs: 1, maxIter: 2 }),
      () =>
        new GradientBoostingClassifier(one).fit(X, y, { validation: { X, y }, evalSet: [[X, y]] }),
      () => train({ ...request, target: 'b' }),
      () => train({ ...request, options: { 'max-depth': 2, maxDepth: 3 } }),
      () => train({ ...request, sampleWeight: 'w', options: { sampleWeight: 'a' } }),
    ];
    for (const call of calls) await assertRefused(call, 'which set the same option');
    assert.is(new Lasso({ epochs: 1, maxIter: 1 }).params.maxIter, 1);
  }));

test('an argument that would be ignored is refused', async () => {
  const { crossValidate, KFold, trainTestSplit } = library;
  const calls = {
    'takes no validation set': () =>
      new LogisticRegression(one).fit(X, y, { validation: { X, y } }),
    'must be rows': () => new GradientBoostingClassifier(one).fit(X, y, { validation: 0.2 }),
    'needs labels': () => new GradientBoostingClassifier(one).fit(X, y, { validation: { X } }),
    'gap needs': () => trainTestSplit(X, y, { gap: 2 }),
    'complement testSize': () => trainTestSplit(X, y, { testSize: 0.2, trainSize: 0.5 }),
    'would ignore time': () => crossValidate(bayes, X, y, { cv: new KFold(), time: y }),
    'cv must be': () => crossValidate(bayes, X, y, { cv: { nSplits: 3 } }),
    'has no metric': () => crossValidate(bayes, X, y, { cv: 2, scoring: ['acuracy'] }),
    'KFold takes no groups': () => crossValidate(bayes, X, y, { cv: new KFold(), groups: y }),
    'use GroupKFold': () => new KFold().split(X, y, y),
    'use makePipeline': () => library.pipeline(new library.PCA(), new library.PCA(), bayes),
    'use train': () => library.run(program, { data: X, target: y, checkpoint: 'state' }),
  };
  for (const [text, call] of Object.entries(calls)) await assertRefused(call, text);
});

test("train: scikit-learn's option names give the same results as their aliases", () =>
  withFile(async (data) => {
    const request = { ...one, model: 'random-forest', data };
    const summarize = async (options: Partial<library.TrainFilesOptions>) => {
      const { modelHash, test: holdout } = await train({ ...request, ...options });
      return { modelHash, holdout };
    };
    const warnings = await captureWarnings(async () => {
      assert.equal(
        await summarize({
          target: 'y',
          groups: 'shop',
          cv: 3,
          posLabel: 0,
          randomState: 5,
          sampleWeight: 'w',
          options: { nEstimators: 3 },
        }),
        await summarize({
          label: 'y',
          group: 'shop',
          crossValidate: 3,
          positive: 0,
          randomState: 5,
          options: { nEstimators: 3, sampleWeight: 'w' },
        }),
      );
    });
    assert.equal(warnings, []);
  }));

test('sampleWeight: unsupervised and multi-output fits use it', async () => {
  const options = { sampleWeight: y.map((label) => (label === 1 ? 9 : 1)) };
  const positives = y.filter(Boolean).length;
  const mean = (9 * positives) / (8 * positives + y.length);
  const [kmeans, rows] = [new KMeans({ ...one, nClusters: 1 }), y.map((label) => [label])];
  const both = await new Lasso({ ...one, alpha: 100 }).fitTargets(X, { y, z: y }, options);
  const means = [
    (await kmeans.fit(rows, options)).clusterCenters[0]![0]!,
    (await kmeans.fit(rows, undefined, options)).clusterCenters[0]![0]!,
    both.of('z').intercept,
  ];
  for (const found of means) assert.ok(Math.abs(found - mean) < 1e-5, `${found}, not ${mean}`);
});

test('run: the table option selects the columns', async () => {
  const data = X.map(([a, b], i) => ({ a, b, y: y[i] }));
  const { tables } = await library.run(program, { data, target: 'y', table: { drop: ['b'] } });
  assert.is(tables['w']![0]!.length, 1);
});

test.run();
