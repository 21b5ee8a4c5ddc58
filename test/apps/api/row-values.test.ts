// Weights, groups and times travel with the rows: through folds, searches, pipelines and validation sets.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import * as library from '../../../src/index.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const {
  GradientBoostingClassifier,
  GradientBoostingRanker,
  crossValidate,
  crossValPredict,
  gridSearch,
  LogisticRegression,
  KNeighborsClassifier,
  PCA,
  pipeline,
} = library;
test.after(library.close);

const one = { threads: 1 };
const prng = createPrng(5);
const assertNear = (actual: number, expected: number, tolerance = 1e-9) =>
  assert.ok(Math.abs(actual - expected) <= tolerance, `${actual}, not ${expected}`);

/** Counts of both outcomes for each x. Only the weights have any signal. */
const counted = upTo(60).flatMap(() => {
  const [x, z] = [prng.uniform(), prng.uniform()];
  const count = 1 + Math.floor(9 * x);
  return [
    { x, z, count, y: 1 },
    { x, z, count: 10 - count, y: 0 },
  ];
});
const counts = counted.map(({ count }) => count);
const labels = counted.map(({ y }) => y);
const uncounted = counted.map(({ count: _, ...row }) => row);
const matrix = counted.map(({ x, z }) => [x, z]);

/** Five nearly equal visits of each patient, whose label is mostly noise. */
const visits = upTo(120).flatMap((patient) => {
  const [a, b] = [prng.uniform(), prng.uniform()];
  const y = Number(a + 3 * prng.uniform() > 2);
  return upTo(5).map(() => ({ patient, a: a + 1e-4 * prng.uniform(), b, y }));
});
const patients = visits.map(({ patient }) => patient);
const anonymous = visits.map(({ patient: _, ...row }) => row);

test('score: a weight equals repeated rows, in classification and regression', async () => {
  const repeated = counted.flatMap((row) => upTo(row.count).map(() => row));
  for (const estimator of [
    new LogisticRegression(one),
    new library.ElasticNet({ ...one, loss: 'huber' }),
  ]) {
    const model = await (estimator as InstanceType<typeof LogisticRegression>).fit(counted, 'y', {
      sampleWeight: 'count',
    });
    const expected = await model.score(repeated);
    for (const sampleWeight of ['count', counts]) {
      const scores = await model.score(counted, undefined, { sampleWeight });
      for (const [name, value] of Object.entries(expected)) assertNear(scores[name]!, value);
    }
  }
});

test('fit: lists stay aligned with their rows when some are dropped', async () => {
  const y = labels.map((label, row) => (row % 7 === 3 ? null : label));
  const sampleWeight = counts.map((count, row) => (row % 11 === 0 ? 0 : count));
  const isKept = (_: unknown, row: number) => y[row] !== null && sampleWeight[row]! > 0;
  for (const X of [matrix, matrix.map(([x, z]) => ({ x, z }))] as number[][][]) {
    const all = await new LogisticRegression(one).fit(X, y, { sampleWeight });
    const kept = await new LogisticRegression(one).fit(X.filter(isKept), y.filter(isKept), {
      sampleWeight: sampleWeight.filter(isKept),
    });
    assert.equal(all.coef, kept.coef);
    assert.ok(all.coef[0]![0]! > 2);
  }
  assert.match(
    await captureRefusal(() =>
      new LogisticRegression(one).fit(uncounted, 'y', { sampleWeight: [1] }),
    ),
    'ERR_CONFIG sampleWeight must have 120 values',
  );
});

test('search: fits and scores are weighted, wherever the weights come from', async () => {
  const [grid, scoring] = [{ lambda: [100, 1e-3] }, 'neg_log_loss'];
  const weighted = new LogisticRegression({ ...one, sampleWeight: 'count' });
  const withColumn = counted.map(({ x, z, count }) => [x, z, count]);
  const searches = [
    await gridSearch(weighted, grid, counted, 'y', { scoring }),
    await gridSearch(new LogisticRegression(one), grid, counted, 'y', {
      scoring,
      sampleWeight: 'count',
    }),
    await gridSearch(new LogisticRegression(one), grid, matrix, labels, {
      scoring,
      sampleWeight: counts,
    }),
    await gridSearch(
      new LogisticRegression({ ...one, sampleWeight: '2' }),
      grid,
      withColumn,
      labels,
      { scoring },
    ),
    await gridSearch(
      pipeline(new PCA({ ...one, nComponents: 2 }), weighted),
      { 'model.lambda': grid.lambda },
      counted,
      'y',
      { scoring },
    ),
  ];
  for (const { bestParams } of searches) assert.equal(Object.values(bestParams), [1e-3]);
});

test('pipeline: sample weights reach the final estimator, and are not transformer features', async () => {
  const createPca = () => new PCA({ ...one, nComponents: 2 });
  const fitted = await pipeline(
    createPca(),
    pipeline(createPca(), new LogisticRegression({ ...one, sampleWeight: 'count' })),
  ).fit(counted, 'y');
  const [low, high] = await fitted.predictProba([
    { x: 0, z: 0.5 },
    { x: 1, z: 0.5 },
  ]);
  assert.ok(low![1]! < 0.2 && high![1]! > 0.8);
});

test('validation set: its loss is weighted if it has the weight column', async () => {
  const estimator = new GradientBoostingClassifier({
    ...one,
    sampleWeight: 'count',
    nEstimators: 10,
    maxDepth: 2,
  });
  for (const [validation, sampleWeight] of [
    [counted, counts],
    [uncounted, undefined],
  ] as const) {
    const model = await estimator.fit(counted, 'y', { validation });
    const { logLoss } = await model.score(uncounted, undefined, { sampleWeight });
    assertNear(model.history.validation[model.summary.nIter]!, logLoss, 1e-6);
  }
});

test('groups and times reach the inner splits of each fold and of the refit', async () => {
  // Split by row, a patient's other visits make the fewest neighbours look perfect, and the log loss on new patients is huge.
  const estimator = new KNeighborsClassifier(one);
  const wrapper = {
    params: {},
    clone: () => wrapper,
    fit: (X: never, y: never, metadata: library.RowMetadata) => estimator.fit(X, y, metadata),
  };
  const results = [
    await crossValidate(estimator, visits, 'y', { groups: 'patient', cv: 2 }),
    await crossValidate(estimator, anonymous, 'y', { time: patients, cv: 2 }),
    await crossValidate(wrapper, anonymous, 'y', { groups: patients, cv: 2 }),
    await crossValidate(pipeline(new PCA({ ...one, nComponents: 2 }), estimator), visits, 'y', {
      groups: 'patient',
      cv: 2,
    }),
  ];
  for (const { logLoss = NaN } of results.flat()) assert.ok(logLoss < 4, `log loss ${logLoss}`);
  const { bestEstimator } = await gridSearch(estimator, { weights: ['uniform'] }, visits, 'y', {
    groups: 'patient',
    cv: 2,
  });
  assert.ok(bestEstimator.summary.objective > 0.2);
  assert.is((await estimator.fit(anonymous, 'y')).summary.objective, 0);
});

test('fit: a group column and a group array give the same model', async () => {
  const options = { ...one, validationFraction: 0.3, nEstimators: 30 };
  const { history } = await new GradientBoostingClassifier(options).fit(anonymous, 'y', {
    groups: patients,
  });
  assert.equal(
    (await new GradientBoostingClassifier(options).fit(visits.values(), 'y', { groups: 'patient' }))
      .history,
    history,
  );
  assert.equal(
    (await new GradientBoostingClassifier({ ...options, group: 'patient' }).fit(visits, 'y'))
      .history,
    history,
  );
  assert.not.equal(
    (await new GradientBoostingClassifier(options).fit(anonymous, 'y')).history,
    history,
  );
});

test('cross-validation: the queries of a ranker stay whole, also in a pipeline', async () => {
  const rows = visits.map((row) => ({ ...row, y: prng.below(3) }));
  const ranker = new GradientBoostingRanker({ ...one, group: 'patient', nEstimators: 3 });
  const scoring = (_: unknown, X: typeof rows) =>
    X.length / new Set(X.map(({ patient }) => patient)).size;
  for (const estimator of [ranker, pipeline(new PCA({ ...one, nComponents: 2 }), ranker)]) {
    const folds = await crossValidate(estimator as typeof ranker, rows, 'y', { cv: 2, scoring });
    assert.equal(
      folds.map((fold) => fold['score']),
      [5, 5],
    );
  }
});

test('out-of-fold predictions are in row order and reproduce the fold scores', async () => {
  const [estimator, y] = [new LogisticRegression(one), visits.map((row) => row.y)];
  const [first, second] = await crossValidate(estimator, anonymous, 'y', {
    cv: 2,
    scoring: 'f1_micro',
  });
  const predicted = await crossValPredict(estimator, anonymous, 'y', { cv: 2 });
  const probabilities = await crossValPredict(estimator, anonymous, 'y', {
    cv: 2,
    method: 'predictProba',
  });
  assertNear(library.accuracyScore(y, predicted), (first!['f1Micro']! + second!.accuracy) / 2);
  assertNear(library.logLoss(y, probabilities), (first!.logLoss + second!.logLoss) / 2);
  const forward = await crossValPredict(estimator, anonymous, 'y', { cv: 2, time: patients });
  assert.is(forward.lastIndexOf(undefined as never), 199);
});

test('out-of-fold probabilities: a class that a fold lacks has probability 0', async () => {
  const y = labels.map((label, row) => (row === 0 ? -1 : label));
  const rows = await crossValPredict(new library.LogisticRegression(one), matrix, y, {
    cv: 2,
    method: 'predictProba',
  });
  assert.ok(rows.every((row) => row.length === 3));
  assert.is(rows[0]![0], 0);
});

test('cross-validation: a stream may reuse its buffers, dates and nested objects', async () => {
  class Reading {
    vector = new Float32Array(2);
    day = new Date(0);
    nested = { list: [0, 0] };
    y = 0;
  }
  const createRow = () => new Reading();
  function* read(next: typeof createRow) {
    for (const { a, b, y } of visits) {
      const row = Object.assign(next(), { y });
      row.vector.set([a, b]);
      row.day.setTime(Math.round(1e10 * a * b));
      row.nested.list[0] = a * a;
      yield row;
    }
  }
  const shared = createRow();
  const validate = (next: typeof createRow) =>
    crossValidate(new LogisticRegression(one), read(next), 'y', { cv: 2 });
  assert.equal(await validate(() => shared), await validate(createRow));
});

test('cross-validation: all folds have the same positive class, whichever is rarer in each', async () => {
  // The first class is the rarer one in the first period only.
  const y = upTo(120).map((row) => ((row < 40 ? row % 4 === 0 : row % 8 > 0) ? 'left' : 'stayed'));
  const validate = (options: object) =>
    crossValidate(new LogisticRegression({ ...one, ...options }), matrix, y, {
      cv: 2,
      time: upTo(120),
    });
  assert.equal(await validate({}), await validate({ positive: 'stayed' }));
  const tune = async (options: object) => {
    const estimator = new library.LogisticRegressionCV({ ...one, Cs: 2, cv: 2, ...options });
    const folds = { cv: 2, time: upTo(120), scoring: 'average_precision' };
    return library.crossValScore(estimator, matrix, y, folds);
  };
  assert.equal(await tune({}), await tune({ positive: 'stayed' }));
});

test('cross-validation: a signal rejects with ERR_ABORTED, before a fit and within one', async () => {
  const controller = new AbortController();
  const estimator = new GradientBoostingClassifier({
    ...one,
    nEstimators: 10_000,
    earlyStopping: false,
    onProgress: () => controller.abort(),
  });
  for (const signal of [AbortSignal.abort(), controller.signal]) {
    assert.match(
      await captureRefusal(() => crossValidate(estimator, anonymous, 'y', { signal })),
      /^ERR_ABORTED/,
    );
  }
});

test.run();
