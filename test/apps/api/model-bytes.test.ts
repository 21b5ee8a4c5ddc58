// A model is the same after `toBytes` and `load`, and after `save`.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { strToU8, zipSync } from 'fflate';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createZip } from '../../../src/base/zip.ts';
import * as P from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';
import { runToCompletion } from '../../../src/base/steps.ts';
import { readZip } from '../../../src/base/zip-entries.ts';

test.after(P.close);

const one = { threads: 1 };
const { X, y } = P.makeBlobs({ nSamples: 60, centerBox: [5, 15] });
const pairs = y.map((label, i) => [label, X[i]![0]!]);
const counts = X.map((row) => row.map(Math.round));

type Case = readonly [
  estimator: { fit(...data: never): Promise<object> },
  method: string,
  labels?: unknown,
  type?: unknown,
];

const cases: readonly Case[] = [
  [new P.GaussianNB(one), 'predictProba', y.map(Boolean)],
  [new P.MultinomialNB(one), 'predictProba', y],
  [new P.BernoulliNB({ ...one, binarize: 10 }), 'predictProba', y],
  [new P.DecisionTreeClassifier(one), 'predict', y.map(String)],
  [new P.ExtraTreesRegressor({ ...one, nEstimators: 3 }), 'predict', y],
  [new P.KNeighborsRegressor({ ...one, metric: 'cosine' }), 'predict', y],
  [new P.GaussianMixture({ ...one, nComponents: 2 }), 'scoreSamples'],
  [new P.DBSCAN(one), 'predict'],
  [new P.DBSCAN({ ...one, eps: 1e-6 }), 'predict'],
  [new P.HDBSCAN({ ...one, storeCenters: 'both' }), 'approximatePredict'],
  [new P.HDBSCAN({ ...one, storeCenters: 'both', minClusterSize: 1e6, minSamples: 2 }), 'predict'],
  [new P.NearestNeighbors({ ...one, p: 1 }), 'kneighbors'],
  [new P.TruncatedSVD(one), 'transform'],
  [new P.UMAP({ ...one, nEpochs: 5 }), 'transform'],
  [new P.LatentDirichletAllocation({ ...one, nComponents: 2, maxIter: 3 }), 'transform'],
  [new P.DummyClassifier({ strategy: 'stratified' }), 'predict', y],
  [new P.RobustScaler(), 'transform'],
  [new P.Ridge(one), 'predict', pairs, P.MultiOutputModel],
  [
    P.makePipeline(new P.RobustScaler(), new P.PolynomialFeatures(), new P.Ridge(one)),
    'predict',
    y,
    P.PipelineModel,
  ],
  [P.makePipeline(new P.PolynomialFeatures(), new P.Ridge(one)), 'predict', pairs, P.PipelineModel],
];

for (const [estimator, method, labels, type = estimator.constructor] of cases) {
  test(`${estimator.constructor.name}: bytes and folders hold the same model`, () =>
    withFolder(async (folder) => {
      const model = (await estimator.fit(
        ...([counts, labels].filter(Boolean) as never),
      )) as P.FittedModel;
      const apply = (each: object) =>
        (each as Record<string, (X: unknown) => unknown>)[method]!(counts);
      const bytes = await P.toBytes(model);
      await model.save(join(folder, 'saved'));
      for (const [name, file] of Object.entries(readZip(bytes))) {
        mkdirSync(dirname(join(folder, 'unpacked', name)), { recursive: true });
        writeFileSync(join(folder, 'unpacked', name), file);
      }
      // A driver returns a view into a larger buffer.
      const view = Buffer.concat([Buffer.alloc(3), bytes]).subarray(3);
      for (const source of [view, bytes.buffer, join(folder, 'saved'), join(folder, 'unpacked')]) {
        const loaded = await P.load(source, type as typeof P.KMeans);
        assert.is(loaded.constructor, model.constructor);
        assert.equal(await apply(loaded), await apply(model));
      }
    }));
}

test('load gives each model the class that fit returns', async () => {
  for (const [Estimator, Model] of [
    [P.DBSCAN, P.DBSCANModel],
    [P.HDBSCAN, P.HDBSCANModel],
    [P.UMAP, P.UMAPModel],
    [P.GaussianMixture, P.GaussianMixtureModel],
    [P.NearestNeighbors, P.NearestNeighborsModel],
  ] as const) {
    const bytes = await P.toBytes(await new Estimator({ ...one, randomState: 4 }).fit(X));
    const model = await P.load(bytes, Estimator as typeof P.DBSCAN);
    assert.instance(model, Model);
    assert.equal(
      [model.nFeaturesIn, model.getParams().randomState, model.clone().constructor],
      [2, 4, Estimator],
    );
  }
});

test('a loaded model or pipeline clones into its own class, with the options that were given', async () => {
  const reload = async (model: object) => P.load(await P.toBytes(model as never));
  const ridge = await reload(await new P.Ridge({ ...one, alpha: 1, maxIter: 70 }).fit(X, y));
  assert.instance(ridge.clone({ alpha: 10, randomState: 2 }), P.Ridge);
  assert.equal(Object.entries(ridge.clone({ alpha: 10 }).params), [
    ['alpha', 10],
    ['maxIter', 70],
  ]);
  const steps = P.makePipeline(new P.StandardScaler(), new P.Ridge({ alpha: 1 }));
  const changed = (await reload(await steps.fit(X, y))).clone({ ridge__alpha: 10 });
  assert.equal({ ...changed.params }, { 'model.alpha': 10 });
});

test('the zip file has the bytes that fflate writes', () => {
  const files = {
    'model.json': strToU8('{}'),
    'größe/empty': new Uint8Array(0),
    long: new Uint8Array(100_000).map((_, i) => i),
  };
  assert.equal(
    runToCompletion(createZip(files)),
    zipSync(files, { level: 0, mtime: new Date(1980, 0, 1) }),
  );
});

test('damaged bytes and other values are refused', async () => {
  const bytes = await P.toBytes(await new P.GaussianNB(one).fit(X, y));
  const files = readZip(bytes);
  const weights = files['weights.safetensors']!;
  const changed = runToCompletion(
    createZip({
      ...files,
      'weights.safetensors': weights.with(-1, weights.at(-1) ^ 1),
    }),
  );
  for (const damaged of [
    changed,
    bytes.slice(0, 200),
    new Uint8Array(0),
    runToCompletion(createZip({ other: 'text' })),
  ])
    await assertRefused(() => P.load(damaged), 'damaged', 'ERR_CHECKPOINT');
  await assertRefused(() => P.load(bytes, P.MultinomialNB), 'GaussianNB');
  await assertRefused(() => P.toBytes(new P.GaussianNB()), 'fitted model');
});

test.run();
