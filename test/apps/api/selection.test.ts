// Cross-validation, grid search and pipelines.
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  GradientBoostingRanker,
  close,
  crossValidate,
  gridSearch,
  KMeans,
  Lasso,
  LatentDirichletAllocation,
  load,
  LogisticRegression,
  pipeline,
  TargetsModel,
} from '../../../src/index.ts';
import type { Estimator } from '../../../src/apps/api/selection/folds.ts';
import { createPrng } from '../../../src/base/prng.ts';
import type { Metrics } from '../../../src/models/core/options/options.ts';
import { withFolder } from '../../helpers/command.ts';

const options = { threads: 2 };
const prng = createPrng(8);
const rows = Array.from({ length: 120 }, () => {
  const [x, z] = [prng.uniform(), prng.uniform()];
  return { x, z, y: 3 * x + prng.uniform() / 10, kind: x > 0.3 ? 'many' : 'few' };
});

test('cross-validation is stratified, and scores each row once, out of fold', async () => {
  const seen: number[] = [];
  const spy = {
    params: {},
    clone: () => spy,
    fit: (X: readonly number[][], y: readonly string[]) =>
      Promise.resolve({
        score(held: readonly number[][], labels: readonly string[]) {
          const known = new Set(X.map(([x]) => x));
          assert.ok(
            held.every(([x]) => !known.has(x)),
            'a row is in the fold or in the training data',
          );
          assert.is(X.length + held.length, 20);
          assert.is(labels.filter((label) => label === 'rare').length, 1);
          assert.is(y.filter((label) => label === 'rare').length, 3);
          seen.push(...held.map(([x]) => x!));
          return Promise.resolve({ accuracy: 1 });
        },
      }),
  };
  const X = Array.from({ length: 20 }, (_, i) => [i]);
  await crossValidate(
    spy,
    X,
    X.map(([i]) => (i! % 5 === 0 ? 'rare' : 'usual')),
    { cv: 4 },
  );
  assert.equal(
    seen.sort((a, b) => a - b),
    X.flat(),
  );
});

test('cross-validation reads labels, groups and times from nested fields', async () => {
  const flat = rows.map((row, i) => ({ x: row.x, kind: row.kind, from: i % 12, at: i }));
  const nested = flat.map(({ x, kind, from, at }) => ({ x, is: { kind, from, at } }));
  const model = new LogisticRegression(options);
  for (const split of ['groups', 'time'] as const) {
    const [name, own] = split === 'groups' ? ['from', 'is.from'] : ['at', 'is.at'];
    const expected = await crossValidate(model, flat, 'kind', { [split]: name, cv: 3 });
    const found = await crossValidate(model, nested, 'is.kind', { [split]: own, cv: 3 });
    assert.equal(found, expected, split);
  }
});

test('grid search selects the best parameters and refits on all rows', async () => {
  const grid = { lambda: [10, 1e-4], fitIntercept: [true] };
  const found = await gridSearch(new LogisticRegression(options), grid, rows, 'kind', { cv: 3 });
  assert.equal(found.bestParams, { lambda: 1e-4, fitIntercept: true });
  assert.is(found.cvResults.length, 2);
  const [strong, weak] = found.cvResults;
  assert.ok(weak!.metrics['accuracy']! > strong!.metrics['accuracy']!);
  assert.is(weak!.folds.length, 3);
  assert.equal(
    await found.bestEstimator.predict(rows),
    await new LogisticRegression({ ...options, ...found.bestParams })
      .fit(rows, 'kind')
      .then((model) => model.predict(rows)),
  );
  const numbers = await gridSearch(new Lasso(options), { alpha: [1, 1e-4] }, rows, 'y', {
    scoring: 'rmse',
    cv: 2,
  });
  assert.is(numbers.bestParams.alpha, 1e-4);
  const clusters = await crossValidate(new KMeans({ ...options, nClusters: 2 }), rows, undefined, {
    cv: 2,
  });
  assert.ok(clusters.every(({ inertia = 0 }) => inertia > 0));
});

type Sized = { readonly size?: number };
/** A model whose only metric is its size. */
const measuredBy = (
  metric: string,
  params: Sized = {},
): Estimator<Sized, { score(): Promise<Metrics> }> => ({
  params,
  clone: (changes) => measuredBy(metric, { ...params, ...changes }),
  fit: () => Promise.resolve({ score: () => Promise.resolve({ [metric]: params.size ?? 0 }) }),
});

test('grid search minimizes losses, errors and distances', async () => {
  const metrics = ['error', 'divergence', 'distance', 'objective', 'meanObjective'];
  for (const metric of ['loss', ...metrics]) {
    const by = metrics.includes(metric) ? { scoring: metric } : {};
    const sizes = { size: [3, 1, 2] };
    const { bestParams } = await gridSearch(measuredBy(metric), sizes, rows, undefined, by);
    assert.is(bestParams.size, 1, metric);
  }
});

test('cross-validation passes the group column on to a ranker', async () => {
  const found = rows.map(({ x, z }, i) => ({ x, z, query: `q${i % 12}`, grade: x > 0.5 ? 1 : 0 }));
  const ranker = new GradientBoostingRanker({ ...options, group: 'query', nEstimators: 5 });
  const scores = await crossValidate(ranker, found, 'grade', { groups: 'query', cv: 2 });
  assert.ok(
    scores.every(({ ndcg = 0 }) => ndcg > 0.9),
    JSON.stringify(scores),
  );
});

test('sparse and flat rows have the same folds as lists; wrong options are refused', async () => {
  const X = rows.map(({ x, z }) => [x, z]);
  const y = rows.map(({ kind }) => kind);
  const sparse = {
    columns: 2,
    rowStart: X.map((_, i) => 2 * i).concat(2 * X.length),
    index: X.flatMap(() => [0, 1]),
    value: X.flat(),
  };
  const flat = { data: Float64Array.from(X.flat()), shape: [X.length, 2] as const };
  const model = new LogisticRegression(options);
  const [a, b, c] = [X, sparse, flat].map((data) => crossValidate(model, data, y, { cv: 2 }));
  const accuracies = async (
    scores: Promise<readonly Readonly<Record<string, number>>[]> | undefined,
  ) => (await scores)!.map(({ accuracy }) => accuracy);
  assert.equal(await accuracies(b), await accuracies(a));
  assert.equal(await accuracies(c), await accuracies(a));
  const refused = async (body: () => Promise<unknown>) => body().then(() => 'nothing', String);
  assert.match(
    await refused(() => crossValidate(model, X, y, { cv: 1 })),
    /folds must be an integer from 2/,
  );
  assert.match(
    await refused(() => gridSearch(model, { lambda: [] }, X, y)),
    /every hyperparameter in the grid/,
  );
  assert.match(
    await refused(() => gridSearch(model, { lambda: [1] }, X, y, { scoring: 'beauty', cv: 2 })),
    /scoring must be one of accuracy, .*logLoss.*, got beauty/,
  );
});

test('a pipeline classifies texts by their topics', async () => {
  const words = [
    ['river', 'boat', 'fish'],
    ['engine', 'road', 'brake'],
  ];
  const texts = Array.from({ length: 60 }, (_, i) =>
    Array.from({ length: 12 }, () => words[i % 2]![prng.below(3)]!).join(' '),
  );
  const labels = texts.map((_, i) => (i % 2 ? 'dry' : 'wet'));
  const topics = new LatentDirichletAllocation({
    ...options,
    nComponents: 2,
    docTopicPrior: 0.1,
    maxIter: 30,
  });
  const model = await pipeline(topics, new LogisticRegression(options)).fit(texts, labels);
  assert.equal(await model.predict(['boat fish', 'road road']), ['wet', 'dry']);
  assert.is((await model.score(texts, labels))['accuracy'], 1);
});

test('options of a model can be read and changed', () => {
  const model = new LogisticRegression({ lambda: 1, l1Ratio: 0.5 });
  assert.equal(model.clone({ lambda: 2 }).params, { lambda: 2, l1Ratio: 0.5 });
  assert.equal(model.params, { lambda: 1, l1Ratio: 0.5 });
});

test('a fitted or loaded model has its options, and clones an unfitted estimator', async () => {
  const first = await new LogisticRegression({ ...options, lambda: 10 }).fit(rows, 'kind');
  const model = await new LogisticRegression({ ...options, lambda: 1e-3, warmStart: first }).fit(
    rows,
    'kind',
  );
  assert.equal(model.params, { ...options, lambda: 1e-3 });
  const estimator = model.clone({ lambda: 10 });
  assert.instance(estimator, LogisticRegression);
  assert.equal((await estimator.fit(rows, 'kind')).coef, first.coef);
  const targets = await new Lasso({ ...options, alpha: 0.01 }).fitTargets(rows, ['y', 'z']);
  assert.is(targets.of('y').params['alpha'], 0.01);
  await withFolder(async (folder) => {
    await first.save(join(folder, 'one'));
    const loaded = await load(join(folder, 'one'), LogisticRegression);
    assert.is(loaded.params['lambda'], 10);
    assert.equal((await loaded.clone().fit(rows, 'kind')).coef, first.coef);
    await targets.save(join(folder, 'two'));
    assert.instance((await load(join(folder, 'two'), TargetsModel)).clone(), Lasso);
  });
});

test('time-based folds parse day and month in the same order as fit', async () => {
  const scoreBy = (days: number, format: (day: number, month: number) => string, table = {}) => {
    const rows = Array.from({ length: 72 }, (_, i) => {
      const [day, month] = [1 + ((i % 12) * days) / 12, 1 + Math.floor(i / 12)];
      return { a: (i * 7) % 5, when: format(day, month), y: ((i * 7) % 5) + month ** 2 };
    });
    const lasso = new Lasso({ threads: 1, table: { ...table, drop: ['when'] } });
    return crossValidate(lasso, rows, 'y', { cv: 2, time: 'when' });
  };
  const expected = await scoreBy(12, (day, month) => `2021-0${month}-${`${day}`.padStart(2, '0')}`);
  assert.equal(await scoreBy(12, (day, month) => `${day}.${month}.2021`), expected);
  assert.equal(await scoreBy(12, (day, month) => `${day}/${month}/2021`), expected);
  assert.equal(await scoreBy(24, (day, month) => `${month}/${day}/2021`), expected);
  assert.equal(
    await scoreBy(12, (day, month) => `${month}/${day}/2021`, { dayFirst: false }),
    expected,
  );
});

test.after(close);
test.run();
