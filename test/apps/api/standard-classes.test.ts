// The classes and functions that users of scikit-learn and XGBoost expect.
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findLoadSpec } from '../../../src/apps/api/estimators/estimator-class.ts';
import * as library from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';

const { GradientBoostingRegressor, KMeans, Lasso, MLPRegressor, PCA } = library;
const { RandomForestClassifier, crossValScore, crossValidate, gridSearch, load } = library;
const one = { threads: 1 };
const few = { ...one, nEstimators: 4 };
const X = Array.from({ length: 84 }, (_, i) => [i % 7, i % 4]);
const y = X.map(([a = 0, b = 0]) => Number(a > 3 !== b > 1));
const z = X.map(([a = 0, b = 0]) => a * b);

async function assertRejects(call: () => unknown, expected: string) {
  const error = await Promise.resolve()
    .then(call)
    .then(
      () => undefined,
      (thrown: library.SystemError) => thrown,
    );
  assert.is(error?.code, 'ERR_CONFIG', expected);
  assert.match(error!.message, expected);
}

test.before(() => void process.removeAllListeners('warning'));
test.after(library.close);

test('every estimator class has the name of its export', () => {
  for (const [name, value] of Object.entries(library))
    if (findLoadSpec(value)) assert.is(value.name, name);
});

test('a standard class rejects an unknown option and names the fix', async () => {
  const forest = new RandomForestClassifier(few);
  const fixes = {
    max_depth: 'maxDepth?',
    trees: 'nEstimators?',
    seed: 'randomState?',
    monotonicCst: 'remove it',
  };
  for (const [name, fix] of Object.entries(fixes)) {
    await assertRejects(() => new RandomForestClassifier({ [name]: 2 }), fix);
    await assertRejects(() => forest.clone({ [name]: 2 }), fix);
    await assertRejects(() => gridSearch(forest, { [name]: [2] }, X, y), fix);
  }
  await assertRejects(() => forest.fit(X, y, { sample_weight: y } as never), 'sampleWeight?');
  await assertRejects(() => forest.fit(X, y, { maxDepth: 2 } as never), 'to the constructor');
  await assertRejects(() => new PCA(2 as never), 'by name');
  await assertRejects(() => new MLPRegressor({ epochs: 1, maxIter: 2 }), 'got both');
});

test('an estimator that is used as a model shows the fix', async () => {
  for (const estimator of [
    new RandomForestClassifier(),
    new Lasso(),
    library.makePipeline(new PCA(), new Lasso()),
  ]) {
    const model = estimator as unknown as library.RegressionModel;
    await assertRejects(() => model.predict(X), 'const model = await estimator.fit');
    await assertRejects(() => model.coef, 'model.coef');
    assert.not('predict' in estimator);
  }
});

test('a loaded model has the option names of its class, and its clone fits the same model', () =>
  withFolder(async (folder) => {
    const model = await new GradientBoostingRegressor({ ...few, maxDepth: 2 }).fit(X, z);
    await model.save(folder);
    const all = [await load(folder, GradientBoostingRegressor), await load(folder)];
    assert.equal(
      all.map(({ params }) => [params['maxDepth'], params['depth']]),
      [
        [2, undefined],
        [2, undefined],
      ],
    );
    for (const loaded of all)
      assert.equal(await (await loaded.clone(one).fit(X, z)).predict(X), await model.predict(X));
    await assertRejects(() => load(folder, PCA), 'load(…, GradientBoostingRegressor)');
  }));

test('objects and arrays mean what the strings of the command line do', async () => {
  const predict = async (options: library.GradientBoostingOptions) =>
    (await new GradientBoostingRegressor({ ...few, ...options }).fit(X, z)).predict(X);
  const constrained = await predict({ monotoneConstraints: '0:-' });
  assert.not.equal(constrained, await predict({ maxDepth: null, earlyStopping: false }));
  assert.equal(await predict({ monotoneConstraints: [-1, 0] }), constrained);
  assert.equal(await predict({ monotoneConstraints: { 0: -1 } }), constrained);
  assert.equal(
    await predict({ interactionConstraints: [[0], [1]] }),
    await predict({ interactionConstraints: '0;1' }),
  );
});

test('evalSet takes a pair, or a list of pairs of which the last counts', async () => {
  const fit = async (options: library.FitCallOptions) =>
    (await new GradientBoostingRegressor(few).fit(X, z, options)).history;
  const expected = await fit({ validation: { X, y } });
  for (const evalSet of [
    { X, y },
    [X, y],
    [[X, y]],
    [
      [X, z],
      [X, y],
    ],
  ])
    assert.equal(await fit({ evalSet }), expected);
});

test('a list of sample weights in the constructor follows the rows into folds', async () => {
  const [plain, sampleWeight] = [
    new Lasso({ ...one, alpha: 0.1 }),
    y.map((label) => 1 + 4 * label),
  ];
  const weighted = plain.clone({ sampleWeight });
  assert.equal((await weighted.fit(X, z)).coef, (await plain.fit(X, z, { sampleWeight })).coef);
  assert.equal(
    await crossValScore(weighted, X, z, { cv: 2 }),
    await crossValScore(plain, X, z, { cv: 2, sampleWeight }),
  );
});

test('k-means starts from an array of centers, also far from the origin', async () => {
  const rows = [0, 1, 10, 11, 20, 21].map((x) => [1e9 + x]);
  const kmeans = new KMeans({ nJobs: 1, init: [rows[4]!, rows[0]!, rows[2]!] });
  assert.equal(await kmeans.fitPredict(rows), [1, 1, 2, 2, 0, 0]);
  await assertRejects(() => kmeans.fit(X), 'must have 2 finite numbers');
  await assertRejects(() => kmeans.clone({ nClusters: 2 }), 'one item for each of nClusters');
});

test("an MLP's alpha is weightDecay times the rows of a batch", async () => {
  const predict = async (options: library.MLPOptions) =>
    (await new MLPRegressor({ ...one, ...options }).fit(X, z)).predict(X);
  for (const batch of [{}, { batchSize: 21 }]) {
    assert.equal(
      await predict({
        ...batch,
        hiddenLayerSizes: [4, 3],
        epochs: 2,
        earlyStopping: false,
        solver: 'sgd',
        learningRateInit: 0.01,
        alpha: 42,
      }),
      await predict({
        ...batch,
        hiddenLayerSizes: '4,3',
        maxIter: 2,
        nIterNoChange: 0,
        optimizer: 'momentum',
        learningRate: 0.01,
        weightDecay: 42 / (batch.batchSize ?? X.length),
      }),
    );
  }
});

test('crossValScore and GridSearchCV negate a loss whose name begins with neg_', async () => {
  const lasso = new Lasso({ ...one, alpha: 0.1 });
  const folds = await crossValidate(lasso, X, z, { cv: 2 });
  const options = { cv: 2, scoring: 'neg_root_mean_squared_error' };
  assert.equal(
    await crossValScore(lasso, X, z, { cv: 2 }),
    folds.map(({ r2 }) => r2),
  );
  assert.equal(
    await crossValScore(lasso, X, z, options),
    folds.map(({ rmse }) => -rmse),
  );
  const search = await new library.GridSearchCV(lasso, { alpha: [9, 0.1] }, options).fit(X, z);
  assert.equal(await search.predict(X), await (await lasso.fit(X, z)).predict(X));
  assert.is(search.bestScore, -(folds[0]!.rmse + folds[1]!.rmse) / 2);
  assert.ok((await search.score(X, z)).rmse > 0);
});

test('an estimator that is given hosts points to train', async () => {
  const [options, advice] = [
    { hosts: 2 } as never,
    /has no option hosts.*use train\(\{ model, data, hosts/,
  ];
  assert.throws(() => new library.XGBClassifier(options), advice);
  assert.match(
    await new library.XGBRegressor().fit(X, z, options).then(() => 'accepted', String),
    advice,
  );
  assert.throws(() => new Lasso(options), advice);
});

test('a search rejects a misspelled key of its grid', async () => {
  const lasso = new Lasso({ ...one, alpha: 0.1 });
  const searches = [
    new library.GridSearchCV(lasso, { alpah: [1, 2] } as never),
    new library.GridSearchCV(library.makePipeline(new library.StandardScaler(), lasso), {
      lasso__alpah: [1, 2],
    }),
  ];
  for (const search of searches) {
    const outcome = await search.fit(X, z).then(() => 'accepted', String);
    assert.match(outcome, 'has no option alpah: did you mean alpha?');
  }
  await assertRejects(() => gridSearch(lasso, { alpah: [1, 2] } as never, X, z), 'alpah');
});

test('makePipeline chains several transformers, and can be saved and loaded', () =>
  withFolder(async (folder) => {
    const [first, second] = [
      new PCA({ ...one, nComponents: 2 }),
      new PCA({ ...one, nComponents: 1 }),
    ];
    const forest = new RandomForestClassifier(few);
    await (await library.makePipeline(first, second, forest).fit(X, y)).save(join(folder, 'model'));
    const loaded = await load(join(folder, 'model'), library.PipelineModel);
    const codes = await second.fitTransform(await first.fitTransform(X));
    assert.equal(await loaded.predict(X), await (await forest.fit(codes, y)).predict(codes));
    assert.is(loaded.params['model.step.nComponents'], 1);
  }));

test('RandomizedSearchCV finds what randomSearch does', async () => {
  const options = { nIter: 2, cv: 2, randomState: 5, scoring: 'inertia', groups: z };
  const range = { min: 2, max: 6 };
  const expected = await library.randomSearch(
    new library.KMeans({ ...one, batchSize: 1024 }),
    { nClusters: range },
    X,
    undefined,
    options,
  );
  const search = new library.RandomizedSearchCV(
    new library.MiniBatchKMeans(one),
    { nClusters: range },
    options,
  );
  assert.is((await search.fit(X)).bestScore, expected.bestScore);
});

test('a split can be destructured in the order of scikit-learn, and testSize can count rows', () => {
  const [XTrain, XTest, yTrain, yTest] = library.trainTestSplit(X, y, { testSize: 21 });
  assert.equal({ XTrain, XTest, yTrain, yTest }, library.trainTestSplit(X, y, { testSize: 0.25 }));
  const [train, held] = library.trainTestSplit(X, { trainSize: 71 });
  assert.equal([train.length, held.length], [71, 13]);
});

test('a scaler reads row objects row by row, which keeps wide ones in the cache', async () => {
  const order: number[] = [];
  const rows = [0, 1, 2].map((i) => {
    const get = () => (order.push(i), i);
    const field = { get, enumerable: true };
    return Object.defineProperties({}, { a: field, b: field });
  });
  const scaler = await new library.StandardScaler().fit(rows);
  await scaler.transform(rows);
  assert.equal(order.slice(-6), [0, 0, 1, 1, 2, 2]);
});

test.run();
