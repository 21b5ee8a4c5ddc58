// Random forests through the library: they learn effects of combined columns, also with categories and missing
// cells; rows out of the bag evaluate the forest; one row and many get the same prediction.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { close, load, RandomForestClassifier, RandomForestRegressor } from '../../../src/index.ts';
import { exampleData, trainOn } from '../../helpers/models.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-forest-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});

const cities = ['Oslo', 'Paris', 'Rome', 'Lima', 'Bonn', 'Kyiv'];

/** The class of a row depends on its place, and there on its size; a missing age reverses it. */
function people(count: number, seed: number) {
  const prng = createPrng(seed);
  return Array.from({ length: count }, () => {
    const city = cities[prng.below(cities.length)]!;
    const age = prng.below(6) === 0 ? null : 20 + prng.below(50);
    const size = Math.round(prng.uniform() * 1000) / 10;
    const isSouth = ['Paris', 'Rome', 'Lima'].includes(city);
    const good = (isSouth === size > 50) !== (age === null);
    return {
      city,
      age,
      size,
      noise: prng.uniform(),
      good: good ? 'yes' : 'no',
      price: good ? size : -size,
    };
  });
}

const [known, fresh] = [people(2500, 3), people(1000, 4)];
const without = <T extends object>(rows: readonly T[], name: keyof T) =>
  rows.map((row) => Object.fromEntries(Object.entries(row).filter(([key]) => key !== name)));

test('a forest learns an interaction of categorical, numeric and missing values', async () => {
  const model = await new RandomForestClassifier({ threads: 2, maxFeatures: 2 }).fit(
    without(known, 'price'),
    'good',
  );
  const { accuracy = 0, logLoss = 9 } = await model.score(without(fresh, 'price'));
  assert.ok(accuracy > 0.95, `${accuracy} of new rows are right`);
  assert.ok(logLoss < 0.3, `log loss ${logLoss}`);
  const { outOfBagAccuracy = 0 } = model.summary.metrics;
  assert.ok(Math.abs(outOfBagAccuracy - accuracy) < 0.03, `${outOfBagAccuracy} out of the bag`);
  const all = await model.predictProba(fresh);
  fresh.slice(0, 200).forEach((row, i) => {
    const one = model.predictProbaOne(row);
    one.forEach((p, k) =>
      assert.ok(Math.abs(p - all[i]![k]!) < 1e-5, `row ${i}: ${p}, ${all[i]![k]}`),
    );
    assert.is(model.predictOne(row), model.classes[all[i]!.indexOf(Math.max(...all[i]!))]);
  });
  await model.save(join(folder, 'good'));
  const again = await load(join(folder, 'good'), RandomForestClassifier);
  assert.equal(await again.predictProba(fresh), all, 'a loaded model says the same');
});

test('regression averages the leaves, and predictOne matches predict', async () => {
  const rows = without(known, 'good');
  const model = await new RandomForestRegressor({
    threads: 2,
    nEstimators: 60,
    maxFeatures: 3,
  }).fit(rows, 'price');
  const { r2 = 0 } = await model.score(without(fresh, 'good'));
  assert.ok(r2 > 0.9, `r² ${r2} on new rows`);
  const all = await model.predict(fresh);
  fresh.slice(0, 100).forEach((row, i) => {
    assert.ok(Math.abs(model.predictOne(row) - all[i]!) < 1e-3, `row ${i}`);
  });
  await model.save(join(folder, 'price'));
  const again = await load(join(folder, 'price'));
  assert.equal(await again.predict(fresh), all);
});

test('bytes, floats and sparse rows grow the same trees', async () => {
  const prng = createPrng(8);
  const X = Array.from({ length: 300 }, () =>
    Array.from({ length: 12 }, () => (prng.below(3) > 0 ? 0 : prng.below(40))),
  );
  const y = X.map((row) => (row[0]! > row[1]! ? 'a' : row[2]! > 5 ? 'b' : 'c'));
  const dense = await new RandomForestClassifier({ threads: 2, nEstimators: 20 }).fit(X, y);
  const entries = X.map((row) => row.flatMap((x, j) => (x === 0 ? [] : [[j, x] as const])));
  const rowStart = entries.reduce((all, row) => [...all, all.at(-1) + row.length], [0]);
  const sparse = {
    columns: 12,
    rowStart,
    index: entries.flat().map(([j]) => j),
    value: entries.flat().map(([, x]) => x),
  };
  const other = await new RandomForestClassifier({ threads: 1, nEstimators: 20 }).fit(sparse, y);
  assert.is(other.summary.objective, dense.summary.objective);
  assert.equal(await other.predictProba(sparse), await dense.predictProba(X));
});

test('sample weights and class weights affect the forest', async () => {
  const rows = known.map(({ size, noise, good }, i) => {
    // Rows that lie do not count.
    const lies = i % 2 === 0;
    return {
      size,
      noise,
      weight: lies ? 0 : 1,
      label: size > 50 !== lies ? 'large' : 'small',
      good,
    };
  });
  const model = await new RandomForestClassifier({
    threads: 2,
    nEstimators: 30,
    sampleWeight: 'weight',
    maxFeatures: 3,
  }).fit(rows, 'label');
  const honest = rows.filter(({ weight }) => weight === 1);
  const { accuracy = 0 } = await model.score(honest);
  assert.ok(accuracy > 0.98, `${accuracy}`);
  const rare = Array.from({ length: 600 }, (_, i) => ({
    x: i % 10,
    y: i % 10 === 0 && i % 3 === 0 ? 'b' : 'a',
  }));
  const options = { threads: 1, nEstimators: 20, maxDepth: 3 };
  const plain = await new RandomForestClassifier(options).fit(rare, 'y');
  const fair = await new RandomForestClassifier({ ...options, classWeight: 'balanced' }).fit(
    rare,
    'y',
  );
  assert.equal([plain.predictOne({ x: 0 }), fair.predictOne({ x: 0 })], ['a', 'b']);
});

test('the trees depend only on the ratios of the sample weights', async () => {
  const rows = Array.from({ length: 120 }, (_, i) => {
    const [x, z] = [(i * 7) % 40, (i * 11) % 23];
    return { x, z, weight: 1 + (i % 3), label: x > 20 === z > 9 ? 'a' : 'b' };
  });
  const fit = (factor: number) =>
    new RandomForestClassifier({
      threads: 2,
      nEstimators: 12,
      maxFeatures: 2,
      sampleWeight: 'weight',
    }).fit(
      rows.map((row) => ({ ...row, weight: factor * row.weight })),
      'label',
    );
  const [large, small] = [await fit(1), await fit(1 / 1024)];
  assert.equal(await small.predictProba(rows), await large.predictProba(rows));
  assert.ok((await small.score(rows)).accuracy > 0.9);
});

test('a regression forest tunes maxFeatures and minSamplesLeaf', async () => {
  // One of nine columns says everything: splits that draw three often miss it.
  const X = Array.from({ length: 300 }, (_, i) =>
    Array.from({ length: 9 }, (_, j) => (i * (17 + 12 * j) + j * j) % 101),
  );
  const y = X.map(([x = 0]) => x);
  const options = { threads: 2, nEstimators: 40 };
  const found = await new RandomForestRegressor(options).fit(X, y);
  const all = [5, 2].map((minLeaf) =>
    new RandomForestRegressor({ ...options, maxFeatures: 9, minSamplesLeaf: minLeaf }).fit(X, y),
  );
  const objectives = (await Promise.all(all)).map(({ summary }) => summary.objective);
  assert.ok(objectives.includes(found.summary.objective));
  const third = await new RandomForestRegressor({
    ...options,
    maxFeatures: 3,
    minSamplesLeaf: 5,
  }).fit(X, y);
  assert.ok(found.summary.objective < third.summary.objective / 2);
});

test('a regression forest tunes on subsamples of a large table', async () => {
  const prng = createPrng(8);
  const X = Array.from({ length: 10_500 }, () => Array.from({ length: 9 }, prng.uniform));
  const y = X.map(([x = 0]) => x);
  const options = { threads: 2, nEstimators: 31 };
  const found = await new RandomForestRegressor(options).fit(X, y);
  const third = await new RandomForestRegressor({
    ...options,
    maxFeatures: 3,
    minSamplesLeaf: 5,
  }).fit(X, y);
  assert.ok(found.summary.objective < third.summary.objective / 2);
});

test('a warm start keeps the trees and adds to them', async () => {
  const data = exampleData('digits.csv.gz');
  const [first, second] = [join(folder, 'first'), join(folder, 'second')];
  const few = await trainOn('random-forest', { data, out: first, options: { 'n-estimators': 8 } });
  const more = await trainOn('random-forest', {
    data,
    out: second,
    warmStart: first,
    options: { 'n-estimators': 40 },
  });
  assert.equal([few.nIter, more.nIter], [8, 32]);
  assert.ok(more.objective < few.objective, `${more.objective}, ${few.objective} with fewer trees`);
  assert.ok(more.objective < 0.06, `${more.objective} of the digits are wrong`);
});

test('many distinct numeric labels imply regression, unless classification is requested', async () => {
  const rows = Array.from({ length: 5000 }, (_, i) => `${i % 71},${(i * 3.17).toFixed(2)}\n`);
  const [few, many] = [40, 5000].map((count) => {
    const path = join(folder, `${count}.csv`);
    writeFileSync(path, rows.slice(0, count).join(''));
    return path;
  });
  for (const data of [few!, many!]) {
    const { metrics } = await trainOn('random-forest', {
      data,
      test: data,
      options: { 'n-estimators': 5 },
    });
    assert.ok('rmse' in metrics, JSON.stringify(metrics));
  }
  const measured = join(folder, 'measured.csv');
  writeFileSync(measured, rows.map((_, i) => `${i % 71},${(i % 71) / 4}\n`).join(''));
  const own = await trainOn('random-forest', { data: measured, options: { 'n-estimators': 5 } });
  assert.ok('outOfBagRmse' in own.metrics, 'few fractions of many rows');
  const names = join(folder, 'names.csv');
  writeFileSync(names, rows.slice(0, 60).join('').replaceAll(/,(.)/g, ',$1x'));
  const { metrics } = await trainOn('random-forest', {
    data: names,
    options: { 'n-estimators': 5 },
  });
  assert.not('outOfBagRmse' in metrics, 'texts stay classes');
  const options = { task: 'classification' };
  const refused = await trainOn('random-forest', { data: many!, options }).catch(
    (error: Error) => error,
  );
  assert.match((refused as Error).message, 'at most 4096 classes are supported');
});

test('a target with a single class is rejected', async () => {
  const data = join(folder, 'one.csv');
  writeFileSync(data, '1,a\n2,a\n3,a\n');
  for (const model of ['random-forest', 'boosting']) {
    const refused = await trainOn(model, { data }).then(
      () => 'trained',
      ({ message }: Error) => message,
    );
    assert.match(refused, `${model} needs at least 2 classes, the labels have only "a"`);
  }
});

test('the classifier rejects a continuous target, and suggests the regressor', async () => {
  const rows = known.map(({ size, noise }) => ({ size, noise, price: size * noise }));
  const refused = await new RandomForestClassifier().fit(rows, 'price').then(
    () => 'trained',
    ({ code, message }: { code: string; message: string }) => `${code} ${message}`,
  );
  assert.match(
    refused,
    /ERR_CONFIG .*each treated as a class: for regression, use RandomForestRegressor/,
  );
});

test.run();
