// A default update neither forgets the earlier rows for a small batch of the same kind, nor ignores a batch that has changed.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRandom } from '../../bench/quality/random.ts';
import { sumBy, upTo } from '../../src/base/lists.ts';
import * as library from '../../src/index.ts';
import { some } from '../helpers/long.ts';

test.after(() => library.close());

const { normal, uniform } = createRandom(8, 0);
const width = 12;
const weights = upTo(width).map(() => normal() / 2);

/** `sign`: −1 reverses every effect. */
const drawRows = (count: number, toLabel: (score: number) => unknown, sign = 1) =>
  upTo(count).map(() => {
    const x = upTo(width).map(() => normal());
    const score = sign * sumBy(upTo(width), (j) => weights[j]! * x[j]!);
    return { ...Object.fromEntries(x.map((value, j) => [`x${j}`, 50 + value])), y: toLabel(score) };
  });

const toNumber = (score: number) => score + normal();
const toAmount = (score: number) => -Math.exp(score / 2) * Math.log(uniform());
const toTwo = (score: number) => (toNumber(score) > 0 ? 'yes' : 'no');
const toThree = (score: number) =>
  ['low', 'middle', 'high'][1 + Math.sign(Math.round(toNumber(score) / 2))];

const supervised = [
  ['LogisticRegression', {}, toTwo],
  ['LogisticRegression', {}, toThree],
  ['LogisticRegression', { l1Ratio: 1, classWeight: 'balanced' }, toTwo],
  ['LinearSVC', {}, toThree],
  ['LinearSVC', { loss: 'hinge', calibrationFolds: 3 }, toTwo],
  ['LinearRegression', {}, toNumber],
  ['Ridge', { interval: 80 }, toNumber],
  ['Lasso', {}, toNumber],
  ['ElasticNet', { loss: 'huber' }, toNumber],
  ['LinearSVR', {}, toNumber],
  ['PoissonRegressor', {}, toAmount],
  ['GammaRegressor', {}, toAmount],
  ['TweedieRegressor', { power: 1.5 }, toAmount],
] as const;

const fit = (name: string, options: object, rows: readonly object[], label?: string) =>
  new library[name]({ threads: 1, ...options }).fit(rows, label);

for (const [name, options, toLabel] of some(supervised, 6)) {
  test(`${name} ${JSON.stringify(options)}, ${toLabel.name}: a small batch does no harm, and a changed one is learned`, async () => {
    const update = (warmStart: object, rows: readonly object[]) =>
      fit(name, { warmStart }, rows, 'y');
    const measure = async (model, rows: readonly object[]) => {
      const { accuracy, deviance, rmse } = await model.score(rows);
      return accuracy === undefined ? (deviance ?? rmse ** 2) : 1 - accuracy;
    };
    const first = await fit(name, options, drawRows(1500, toLabel), 'y');
    const rows = drawRows(1500, toLabel);
    const before = await measure(first, rows);
    let model = first;
    for (const count of [3, 15, 40]) {
      model = await update(model, drawRows(count, toLabel));
      // A fit to 40 rows alone has about width / 40 more loss.
      const ratio = (await measure(model, rows)) / before;
      assert.ok(ratio < 1.04, `after ${count} rows: ${ratio}`);
    }
    const [changed, later] = [drawRows(200, toLabel, -1), drawRows(1000, toLabel, -1)];
    const anew = await measure(await fit(name, options, changed, 'y'), later);
    const learned = await measure(await update(model, changed), later);
    assert.ok(learned < 1.2 * anew, `${learned}; a new model of the batch has ${anew}`);
  });
}

test('a warm start on all rows reaches the optimum of its options, also after an update', async () => {
  const [early, late] = [drawRows(300, toNumber), drawRows(30, toNumber)];
  const first = await fit('Ridge', { alpha: 1 }, early, 'y');
  const updated = await fit('Ridge', { warmStart: first }, late, 'y');
  for (const [warmStart, rows] of [
    [first, early],
    [first, [...early, ...late]],
    [updated, [...early, ...late]],
  ]) {
    const [warm, cold] = [
      await fit('Ridge', { alpha: 100, warmStart }, rows, 'y'),
      await fit('Ridge', { alpha: 100 }, rows, 'y'),
    ];
    cold.coef.forEach((weight, j) => assert.ok(Math.abs(warm.coef[j] - weight) < 1e-3));
  }
});

test('batches of one size add up', async () => {
  const rows = drawRows(2000, toNumber);
  let model = await fit('Ridge', {}, drawRows(40, toNumber), 'y');
  for (const _ of upTo(12))
    model = await fit('Ridge', { warmStart: model }, drawRows(40, toNumber), 'y');
  // The noise has variance 1, and a fit to 40 rows has about 1 + 13 / 26.
  assert.ok((await model.score(rows)).rmse ** 2 < 1.25);
});

const toCount = (score: number) => Math.round(toAmount(score));

for (const [name, options, toLabel] of some(
  [
    ['LogisticRegression', {}, toThree],
    ['PoissonRegressor', {}, toCount],
    ['LinearSVC', { loss: 'hinge', multiClass: 'ovr', C: 1 }, toThree],
    ['LinearSVC', { multiClass: 'crammer_singer', C: 1 }, toThree],
    ['LinearSVC', { C: 1 }, toThree],
    ['LinearSVR', { epsilon: 0 }, toNumber],
    ['ElasticNet', { loss: 'huber' }, toNumber],
  ] as const,
  2,
)) {
  test(`${name} ${JSON.stringify(options)}: batches too small to prove a change follow it`, async () => {
    const measure = async (model, rows: readonly object[]) => {
      const { accuracy, deviance, rmse } = await model.score(rows);
      return accuracy === undefined ? (deviance ?? rmse ** 2) : 1 - accuracy;
    };
    const [early, late] = [drawRows(60, toLabel), drawRows(120, toLabel, -1)];
    const first = await fit(name, options, early, 'y');
    let model = first;
    for (const i of upTo(12))
      model = await fit(name, { warmStart: model }, late.slice(10 * i, 10 * i + 10), 'y');
    const rows = drawRows(1000, toLabel, -1);
    const all = await fit(name, options, [...early, ...late], 'y');
    const [before, after, best] = [
      await measure(first, rows),
      await measure(model, rows),
      await measure(all, rows),
    ];
    // A machine is validated by its error rate, which ten rows never lower clearly. So it takes no larger step.
    const part = name === 'LinearSVC' ? 1 / 4 : 1 / 2;
    assert.ok(before - after > part * (before - best), `${before} → ${after}; all rows: ${best}`);
  });
}

test('a batch with fewer rows than weights gives the ridge of all rows, if the earlier columns are uncorrelated', async () => {
  // Columns of a Hadamard matrix. The update counts one row more, which is 1 / 64 of the change.
  const sign = (i: number, j: number) => (-1) ** sumBy([...(i & j).toString(2)]);
  const toRow = (x: number[]) => ({
    ...Object.fromEntries(x.map((value, j) => [`x${j}`, 50 + (j + 1) * value])),
    y: toNumber(sumBy(upTo(width), (j) => weights[j]! * x[j]!)),
  });
  const early = upTo(64).map((i) => toRow(upTo(width).map((j) => sign(i, j + 1))));
  const late = upTo(6).map(() => toRow(upTo(width).map(() => normal())));
  const options = { alpha: 30, standardize: false };
  const first = await fit('Ridge', options, early, 'y');
  const updated = await fit('Ridge', { warmStart: first }, late, 'y');
  const all = await fit('Ridge', options, [...early, ...late], 'y');
  const measureDistance = ({ coef }) =>
    Math.hypot(...upTo(width).map((j) => (j + 1) * (coef[j] - all.coef[j])));
  const ratio = measureDistance(updated) / measureDistance(first);
  assert.ok(ratio < 3 / 64, `${ratio}`);
});

test('a small batch keeps the zeros of a lasso, and teaches it a new category', async () => {
  const draw = (count: number, cities: readonly string[]) =>
    drawRows(count, toNumber).map((row, i) => {
      const city = cities[i % cities.length];
      return { ...row, city, y: Number(row.y) + (city === 'Bern' ? 10 : 0) };
    });
  const first = await fit('Lasso', { alpha: 0.2 }, draw(1500, ['Oslo', 'Rome']), 'y');
  const updated = await fit('Lasso', { warmStart: first }, draw(45, ['Oslo', 'Rome', 'Bern']), 'y');
  const listZeros = ({ coef }) => upTo(width).filter((j) => coef[j] === 0);
  assert.ok(listZeros(first).length > 0);
  assert.equal(listZeros(updated), listZeros(first));
  assert.ok((await updated.score(draw(200, ['Bern']))).rmse < 3);
});

test('a call that changes the model gets a fit to its batch, and a warning', async () => {
  const first = await fit('Ridge', {}, drawRows(300, toNumber), 'y');
  const updated = await fit(
    'Ridge',
    { warmStart: first, positive: true },
    drawRows(60, toNumber),
    'y',
  );
  assert.ok(Math.min(...first.coef) < 0 && Math.min(...updated.coef) >= 0);
  assert.match(String(updated.summary.notes), 'fitted to this batch alone');
});

test('metric learning keeps its model for a batch without two rows of a class', async () => {
  const X = Array.from({ length: 90 }, (_, i) => ({
    a: (i % 3) + Math.sin(i),
    b: Math.cos(3 * i),
    y: 'abc'[i % 3],
  }));
  const first = await fit('MetricLearning', {}, X, 'y');
  const updated = await fit('MetricLearning', { warmStart: first }, X.slice(0, 3), 'y');
  assert.equal(await updated.transform(X), await first.transform(X));
});

/** Rows near five points, which `shift` rotates through the columns. */
const drawPoints = (count: number, shift = 0) =>
  upTo(count).map((i) =>
    upTo(width).map(
      (j) =>
        0.5 + uniform() + (i % 5 === (j + shift) % width ? 4 * (1 + (i % 5)) * uniform() + 4 : 0),
    ),
  );

const sumSquaredErrors = async (model, rows: number[][]) => {
  const restored = await model.inverseTransform(await model.transform(rows));
  return sumBy(upTo(rows.length), (i) =>
    sumBy(upTo(width), (j) => (rows[i]![j]! - restored[i][j]) ** 2),
  );
};

const unsupervised = [
  ['PCA', { nComponents: 4 }, sumSquaredErrors],
  ['TruncatedSVD', { nComponents: 5 }, sumSquaredErrors],
  ['NMF', { nComponents: 5 }, sumSquaredErrors],
  ['DictionaryLearning', { nComponents: 5 }, sumSquaredErrors],
  [
    'KMeans',
    { nClusters: 5 },
    async (model, rows) =>
      sumBy(await model.transform(rows), (distances: number[]) => Math.min(...distances) ** 2),
  ],
  [
    'GaussianMixture',
    { nComponents: 2 },
    async (model, rows) =>
      Math.exp((-2 * sumBy(await model.scoreSamples(rows))) / rows.length / width),
  ],
] as const;

for (const [name, options, measure] of unsupervised) {
  test(`${name}: a small batch does no harm, and a changed one is learned`, async () => {
    const first = await fit(name, options, drawPoints(1000));
    const rows = drawPoints(300);
    const updated = await fit(name, { warmStart: first }, drawPoints(10));
    const ratio = (await measure(updated, rows)) / (await measure(first, rows));
    assert.ok(ratio < 1.02, `${ratio}`);
    const later = drawPoints(300, 6);
    const changed = await fit(name, { warmStart: updated }, drawPoints(150, 6));
    assert.is(changed.summary.settings.options.updateShare.value, 1);
    assert.ok((await measure(changed, later)) < (await measure(first, later)));
  });
}

test('a small batch hardly moves the threshold of an isolation forest', async () => {
  const first = await fit('IsolationForest', { contamination: 0.05 }, drawPoints(1000));
  const central = drawPoints(100).filter((_, i) => i % 5 === 0);
  const updated = await fit('IsolationForest', { warmStart: first }, central);
  const rate =
    (await updated.predict(drawPoints(1000))).filter((label) => label === -1).length / 1000;
  assert.ok(rate > 0.02 && rate < 0.09, `${rate}`);
});

test.run();
