// A rejected training has its caller in its stack, wherever the error arose.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import {
  close,
  crossValScore,
  gridSearch,
  GridSearchCV,
  KMeans,
  Lasso,
  MatrixFactorization,
  PCA,
  Pipeline,
  pipeline,
  run,
  StandardScaler,
  SystemError,
  train,
} from '../../../src/index.ts';
import { built } from '../../helpers/command.ts';

test.after(close);

const y = upTo(20);
const X = y.map((i) => [i, i % 3]);
const invalid = X.with(7, [Infinity, 0]);
const rows = invalid.map(([a, b]) => ({ a, b }));
const createPipeline = () =>
  new Pipeline([
    ['pca', new PCA({ nComponents: 1 })],
    ['clusters', new KMeans({ nClusters: 99 })],
  ]);

const calls: Record<string, () => Promise<unknown>> = {
  estimator: () => new Lasso().fit(invalid, y),
  fitAndTransform: () => new PCA().fitTransform(invalid),
  recommender: () => new MatrixFactorization().fit([{ user: 'a', item: 'b', rating: NaN }]),
  scaler: () => new StandardScaler().fit(rows.values()),
  scalerAndTransform: () => new StandardScaler().fitTransform(rows.values()),
  chain: () => pipeline(new PCA({ nComponents: 1 }), new Lasso()).fit(X, y.with(7, Infinity)),
  namedPipeline: () => createPipeline().fit(X),
  pipelineAndPredict: () => createPipeline().fitPredict(X),
  searchClass: () => new GridSearchCV(new Lasso(), { alpha: [1, 2] }).fit(invalid, y),
  searchFunction: () => gridSearch(new Lasso(), { alpha: [1, 2] }, invalid, y),
  crossValidation: () => crossValScore(new Lasso(), invalid, y),
  trainOnFile: () => train({ model: 'lasso', data: 'missing.csv' }),
  workerThread: () =>
    run(built('counting-initial.js'), { data: X, target: y, options: { fails: true }, threads: 2 }),
};

for (const [name, call] of Object.entries(calls)) {
  test(`a rejection has its caller in its stack, once (${name})`, async () => {
    const error = await call().catch((thrown: unknown) => thrown);
    assert.instance(error, SystemError);
    const { stack = '' } = error as SystemError;
    assert.is(stack.split(`at ${name} (`).length, 2, stack);
    if (name === 'workerThread') assert.match(stack, /at .*push/);
  });
}

test('a frozen error of a callback is passed on as it is', async () => {
  const error: Error = Object.freeze(new Error('stop'));
  const onProgress = () => {
    throw error;
  };
  assert.is(await new KMeans({ onProgress }).fit(X, y).catch((thrown: unknown) => thrown), error);
});

test.run();
