// Several targets, model selection, metrics, ratings and documents.
import { join } from 'node:path';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import type { Library } from '../quality/library.ts';
import type { Job } from './job.ts';
import { createRows, findTableOptions, spellWord } from './tables.ts';

const threads = 1;
const prng = createPrng(1);
const draw = (count: number) => upTo(count).map(() => prng.uniform());
const createRidge = (P: Library, more?: object) => new P.Ridge({ alpha: 1, threads, ...more });

const defineJob = (subject: string, axis: string, size: number, run: Job['run']): Job => ({
  subject,
  axis,
  size,
  run,
});

const targetsJob = defineJob('Ridge', 'targets', 15, async ({ P, size, folder, time, timeRow }) => {
  const names = upTo(size).map((j) => `store${j}`);
  const days = createRows('rows', 50, undefined);
  const rows = days.map((day) => ({
    ...day,
    ...Object.fromEntries(names.map((name) => [name, prng.uniform()])),
  }));
  const model = (await time('fitTargets', () => createRidge(P).fitTargets(rows, names)))!;
  await time('predict', () => model.predict(days));
  await timeRow('predictOne', () => model.predictOne(days[0]!));
  await time('score', () => model.score(rows));
  await time('save', () => model.save(join(folder, 'model')));
  await time('load', () => P.load(join(folder, 'model'), P.TargetsModel));
  const [X, y] = [days.map(() => draw(3)), days.map(() => draw(size))];
  const outputs = (await time('fit, 2-D y', () => createRidge(P).fit(X, y)))!;
  await time('predict, 2-D y', () => outputs.predict(X));
});

const selectionJobs = [
  defineJob('selection', 'folds', 8, async ({ P, size: cv, time }) => {
    const [rows, ridge] = [createRows('rows', 400, 'amount'), createRidge(P)];
    await time('crossValidate', () => P.crossValidate(ridge, rows, 'amount', { cv }));
    await time('crossValPredict', () => P.crossValPredict(ridge, rows, 'amount', { cv }));
    await time('gridSearch', () => P.gridSearch(ridge, { alpha: [1] }, rows, 'amount', { cv }));
  }),
  defineJob('selection', 'candidates', 10, async ({ P, size, time }) => {
    const [rows, grid] = [createRows('rows', 50, 'amount'), { alpha: draw(size) }];
    await time('gridSearch', () => P.gridSearch(createRidge(P), grid, rows, 'amount', { cv: 2 }));
  }),
  defineJob('LeaveOneOut', 'rows', 600, async ({ P, size, time }) => {
    const [X, y] = [upTo(size).map(() => draw(1)), draw(size)];
    await time('the first fold', async () => {
      const stop = new AbortController();
      const options = { cv: new P.LeaveOneOut(), scoring: () => (stop.abort(), 0) };
      await P.crossValScore(createRidge(P), X, y, { ...options, signal: stop.signal }).catch(
        String,
      );
    });
  }),
  ...(['rows', 'duplicates', 'categories'] as const).map((axis) =>
    defineJob('selection', axis, 2000, async ({ P, size, time }) => {
      const rows = createRows(axis, size, 'amount');
      const ridge = createRidge(P, { maxIter: 5, ...findTableOptions(axis) });
      const model = await ridge.fit(rows, 'amount');
      await time('trainTestSplit', () => P.trainTestSplit(rows));
      await time('crossValScore', () => P.crossValScore(ridge, rows, 'amount', { cv: 2 }));
      await time('permutationImportance', () =>
        P.permutationImportance(model, rows, 'amount', { nRepeats: 1 }),
      );
      await time('partialDependence', () =>
        P.partialDependence(model, rows, ['x0'], { gridResolution: 3 }),
      );
      await time('explain with rows', () => model.explain(rows));
    }),
  ),
  defineJob('splitters', 'groups', 2000, async ({ P, size, time }) => {
    const X = upTo(3 * size).map(() => [0]);
    const [y, groups] = [X.map((_, i) => i % 2), X.map((_, i) => `user ${i % size}`)];
    for (const name of ['GroupKFold', 'StratifiedGroupKFold'] as const)
      await time(name, () => new P[name]().split(X, y, groups));
  }),
  defineJob('splitters', 'classes', 300, async ({ P, size, time }) => {
    const X = upTo(10 * size).map(() => [0]);
    const [y, groups] = [X.map((_, i) => i % size), X.map((_, i) => i >> 1)];
    await time('StratifiedKFold', () => new P.StratifiedKFold().split(X, y));
    await time('StratifiedShuffleSplit', () => new P.StratifiedShuffleSplit().split(X, y));
    await time('StratifiedGroupKFold', () => new P.StratifiedGroupKFold().split(X, y, groups));
  }),
];

const labelMetrics = [
  ...['accuracyScore', 'balancedAccuracyScore', 'matthewsCorrcoef', 'cohenKappaScore'],
  ...['precisionRecallFscoreSupport', 'classificationReport', 'adjustedRandScore'],
  ...['normalizedMutualInfoScore', 'homogeneityScore'],
];
const scoreMetrics = [
  ...['rocAucScore', 'averagePrecisionScore', 'rocCurve', 'precisionRecallCurve', 'logLoss'],
  ...['brierScore', 'calibrationCurve', 'r2Score', 'medianAbsoluteError', 'regressionReport'],
];
const callMetric = (P: Library, name: string, ...lists: unknown[]) =>
  (P[name as keyof Library] as (...lists: unknown[]) => unknown)(...lists);

const metricJobs = [
  ...['rows', 'duplicates'].map((axis) =>
    defineJob('metrics', axis, 20_000, async ({ P, size, time }) => {
      const y = draw(size).map(Math.round);
      const scores = axis === 'rows' ? draw(size) : y.map((_, i) => (i % 3) / 4);
      for (const name of scoreMetrics) await time(name, () => callMetric(P, name, y, scores));
    }),
  ),
  defineJob('metrics', 'classes', 400, async ({ P, size, time }) => {
    const [y, predicted] = [1, 7].map((step) => upTo(5 * size).map((i) => (step * i) % size));
    for (const name of labelMetrics) await time(name, () => callMetric(P, name, y, predicted));
    const X = y!.map(() => draw(2));
    await time('calinskiHarabaszScore', () => P.calinskiHarabaszScore(X, y!));
  }),
];

const ratingJobs = ['users', 'items', 'duplicates'].map((axis) =>
  defineJob('MatrixFactorization', axis, 2000, async ({ P, size, time, timeRow }) => {
    const ratings = upTo(3 * size).map((i) => ({
      user: `user ${i % (axis === 'users' ? size : 31)}`,
      item: `item ${i % (axis === 'items' ? size : 37)}`,
      rating: 1 + (i % 5),
    }));
    const estimator = new P.MatrixFactorization({ nComponents: 4, maxIter: 2, threads });
    const model = (await time('fit', () => estimator.fit(ratings)))!;
    await time('predict', () => model.predict(ratings));
    await timeRow('predictOne', () => model.predictOne(ratings.at(-1)!));
    await time('recommend', () => model.recommend('user 1'));
    await time('score', () => model.score(ratings));
  }),
);

const documentJobs = ['rows', 'words', 'length'].map((axis) =>
  defineJob('LatentDirichletAllocation', axis, 1000, async ({ P, size, time }) => {
    const [count, length] = axis === 'length' ? [10, size] : [size, 10];
    const words = axis === 'words' ? size : 200;
    const texts = upTo(count).map((row) =>
      upTo(length)
        .map((i) => spellWord((length * row + i) % words))
        .join(' '),
    );
    const estimator = new P.LatentDirichletAllocation({ nComponents: 4, maxIter: 2, threads });
    const model = (await time('fit', () => estimator.fit(texts)))!;
    await time('transform', () => model.transform(texts));
  }),
);

export const toolJobs = [
  targetsJob,
  ...selectionJobs,
  ...metricJobs,
  ...ratingJobs,
  ...documentJobs,
];
