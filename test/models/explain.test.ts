// Explanations of models other than trees, for data with known coefficients, a single column that decides, or planted
// clusters.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  close,
  MLPClassifier,
  KMeans,
  Lasso,
  LogisticRegression,
  KNeighborsClassifier,
  KNeighborsRegressor,
  PCA,
  RandomForestClassifier,
  LinearSVC,
} from '../../src/index.ts';
import type { SystemError } from '../../src/index.ts';
import { createPrng } from '../../src/base/prng.ts';
import { explainJob } from '../../src/jobs/apply/explain.ts';
import { trainOn } from '../helpers/models.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-explained-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});

const near = (found: number, wanted: number, most: number, what = '') =>
  assert.ok(Math.abs(found - wanted) <= most, `${what}: ${found}, not ${wanted}`);

/** Flats whose price is 50 + 3 · area, 40 more in town and 20 less in the woods. */
const places = { town: 40, village: 0, woods: -20 };
const prng = createPrng(5);
const flats = Array.from({ length: 300 }, () => {
  const place = (Object.keys(places) as (keyof typeof places)[])[prng.below(3)]!;
  const area = 30 + prng.below(120);
  const noise = prng.below(1000);
  return { area, place, noise, price: 50 + 3 * area + places[place] };
});

const options = { threads: 2 };

/** Explains the model in a folder by the rows of a file. */
async function explainFile(modelDirectory: string, path: string) {
  const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
  const ask = { row: undefined, label: undefined, show: undefined, page: undefined };
  const job = { modelDirectory, data: [path], threads: 1, input, ask };
  const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
  const done = await explainJob({ ...job, command: 'explain' }, hooks);
  if (done.command !== 'explain') throw new Error('not an explanation');
  return done;
}

test('explain: ignores a totals row at the end of a table', async () => {
  const lines = flats.map((flat) => [flat.area, flat.place, flat.noise, flat.price].join());
  const put = (name: string, last: readonly string[]) => {
    const path = join(folder, name);
    writeFileSync(path, `${['area,place,noise,price', ...lines, ...last].join('\n')}\n`);
    return path;
  };
  const [plain, summed] = [
    put('plain.csv', []),
    put('summed.csv', [`Total,,,${flats.reduce((sum, { price }) => sum + price, 0)}`]),
  ];
  const out = join(folder, 'prices');
  await trainOn('lasso', { data: plain, out });
  const rowCounts = { read: flats.length + 1, used: flats.length, skipped: { total: 1 } };
  assert.equal(await explainFile(out, summed), { ...(await explainFile(out, plain)), rowCounts });
});

test('explain: rows without a label are not counted as wrong', async () => {
  const lines = flats.map(({ area, noise }) => [area, noise, area > 90 ? 'large' : 'small'].join());
  const put = (name: string, rows: readonly string[]) => {
    const path = join(folder, name);
    writeFileSync(path, `${['area,noise,size', ...rows].join('\n')}\n`);
    return path;
  };
  const out = join(folder, 'sizes');
  const data = put('known.csv', lines);
  await trainOn('logistic', { data, out });
  const qualityOn = async (path: string) => {
    const { explanation } = await explainFile(out, path);
    return [explanation.baselineScore, explanation.nSamples];
  };
  const unknown = lines.map((line) => line.replace(/\w+$/, ''));
  const known = await qualityOn(data);
  assert.ok(known[0]! > 0.95 && known[1] === 300, String(known));
  assert.equal(await qualityOn(put('half.csv', [...lines, ...unknown])), known);
  assert.equal(await qualityOn(put('unknown.csv', unknown)), [undefined, undefined]);
});

test('explain: coefficients are in original units, even for standardized columns', async () => {
  const fitted = { ...options, alpha: 1e-4, standardize: true };
  const { columns, intercept, score, baseValue } = await (
    await new Lasso(fitted).fit(flats, 'price')
  ).explain();
  assert.is(score, 'price');
  const [area, place, noise] = ['area', 'place', 'noise'].map((name) =>
    columns.find((column) => column.name === name)!,
  );
  near(area!.coefficient!, 3, 0.01, 'area');
  assert.is(area!.effect!.change, '10 more');
  near(area!.effect!.scoreChange, 30, 0.1, 'ten more');
  assert.is(place!.effect!.change, 'town, not woods');
  near(place!.effect!.scoreChange, 60, 0.5, 'town');
  assert.equal([area!.minor, noise!.minor], [undefined, true]);
  const prices = flats.map(({ price }) => price);
  near(baseValue!, prices.reduce((sum, x) => sum + x, 0) / prices.length, 0.01, 'mean');
  // Flat regions remain: the penalty decides how places share them.
  const village = place!.categories!.find(({ value }) => value === 'village')!.coefficient;
  near(intercept! + village, 50, 0.5, 'intercept');
});

test('explain: logistic, mlr and svm agree on the odds of a class', async () => {
  const rows = flats.map(({ area, place, noise }) => {
    return { area, place, noise, dear: 3 * area + places[place] + prng.below(100) > 320 };
  });
  const line = await new LogisticRegression({ ...options, lambda: 1e-3 }).fit(rows, 'dear');
  const own = await line.explain();
  assert.is(own.score, 'log odds of "true"');
  const [area] = own.columns;
  assert.is(area!.name, 'area');
  near(area!.coefficient!, line.weightOf('area'), 1e-6);
  const other = await line.explain(undefined, { label: false });
  near(other.columns[0]!.coefficient!, -area!.coefficient!, 1e-6, 'the other class');

  const both = await (
    await new LogisticRegression({ ...options, lambda: 1e-3 }).fit(rows, 'dear')
  ).explain();
  assert.is(both.columns[0]!.name, 'area');
  assert.ok(both.columns[0]!.coefficient! > 0);
  const margin = await (await new LinearSVC(options).fit(rows, 'dear')).explain(rows);
  assert.equal([margin.score, margin.metric], ['score of "true"', 'accuracy']);
  assert.is(margin.columns[0]!.name, 'area');
});

test('explain: permutation importance finds the informative feature; contributions add up', async () => {
  const rows = Array.from({ length: 240 }, () => {
    const x = prng.below(100);
    return { noise: prng.below(100), x, colour: ['red', 'blue'][prng.below(2)]!, late: x > 50 };
  });
  const model = await new KNeighborsClassifier({ ...options, nNeighbors: 5 }).fit(rows, 'late');
  const found = await model.explain(rows, { row: 1 });
  assert.equal([found.columns[0]!.name, found.metric], ['x', 'accuracy']);
  const [x, ...others] = found.columns;
  assert.ok(x!.importanceMean! > 0.3 && x!.importanceStd! > 0, JSON.stringify(x));
  assert.equal(
    [x!.minor, ...others.map(({ importanceMean = 1 }) => importanceMean < 0.1)],
    [undefined, true, true],
  );
  assert.ok(x!.partialDependence.at(-1)!.score > 0.8 && x!.partialDependence[0]!.score < 0.2);
  near(
    x!.rows!.reduce((sum, share) => sum + share, 0),
    1,
    0.02,
    'rows of the curve',
  );
  const { row } = found;
  assert.is(row!.prediction, String(rows[0]!.late));
  near(row!.score, model.predictProbaOne(rows[0]!)[1]!, 1e-4, 'score');
  assert.is(row!.shapValues[0]!.name, 'x');

  const numbers = await new KNeighborsRegressor(options).fit(flats, 'price');
  assert.is((await numbers.explain(flats)).columns[0]!.name, 'area');
});

test('explain: ranks an informative text column first for a neural network', async () => {
  const words = ['chair', 'lamp', 'table', 'tea', 'urgent'];
  const notes = Array.from({ length: 300 }, () => {
    const note = Array.from({ length: 3 }, () => words[prng.below(5)]!);
    return { age: prng.below(100), note: note.join(' '), soon: note.includes('urgent') };
  });
  const fitted = { ...options, hiddenLayerSizes: '8', maxIter: 20, table: { text: ['note'] } };
  const [first] = (await (await new MLPClassifier(fitted).fit(notes, 'soon')).explain(notes))
    .columns;
  assert.is(first!.name, 'note');
  assert.ok(first!.share! > 0.8, JSON.stringify(first));
});

/** One row in 25 is bad: most of them at night. Saying "good" of all is right for 96 %. */
const rare = Array.from({ length: 1000 }, () => {
  const night = prng.below(10) === 0;
  const [size, noise] = [prng.below(100), prng.below(100)];
  return { night, size, noise, bad: prng.below(1000) < (night ? 300 : 10) };
});

test('explain: finds features that predict a rare class without changing accuracy', async () => {
  for (const model of [
    await new LogisticRegression(options).fit(rare, 'bad'),
    await new RandomForestClassifier({ ...options, nEstimators: 30, minSamplesLeaf: 20 }).fit(
      rare,
      'bad',
    ),
  ]) {
    const [night, ...others] = (await model.explain(rare)).columns;
    assert.is(night!.name, 'night');
    assert.ok(
      Math.abs(night!.importanceMean!) < 0.01,
      `accuracy says nothing: ${night!.importanceMean}`,
    );
    assert.ok(night!.share! - night!.margin! > 0.3, JSON.stringify(night));
    assert.is(night!.minor, undefined);
    for (const { share = 1 } of others) assert.ok(share < night!.share! / 2, String(share));
  }
});

test('explain: a rare feature with a large effect is not marked as minor', async () => {
  const rows = flats.map(({ area }, i) => {
    const pool = i % 50 === 0;
    return { area, pool, price: 20 * area + (pool ? 200 : 0) };
  });
  const model = await new Lasso({ ...options, alpha: 0.1 }).fit(rows, 'price');
  const pool = (await model.explain()).columns.find(({ name }) => name === 'pool')!;
  assert.ok(pool.gain < 0.1 && pool.effect!.scoreChange > 150, JSON.stringify(pool));
  assert.is(pool.minor, undefined);
});

test('explain: reports cluster sizes, and centers in original units', async () => {
  const rows = Array.from({ length: 90 }, (_, i) => ({
    age: (i % 3 === 0 ? 20 : 60) + prng.below(5),
    visits: (i % 3 === 1 ? 30 : 4) + prng.below(3),
    member: i % 3 === 0 ? 'yes please' : 'never',
  }));
  const fitted = { ...options, nClusters: 3, standardize: true, nInit: 5 };
  const model = await new KMeans(fitted).fit(rows);
  const { clusters = [], columns } = await model.explain();
  assert.equal([columns, clusters.map((one) => one.rows)], [[], [30, 30, 30]]);
  const young = clusters.find(({ center }) => Number(center[0]!.value) < 40)!;
  assert.equal(
    young.center.map(({ name }) => name),
    ['age', 'visits', 'member'],
  );
  near(Number(young.center[0]!.value), 22, 2, 'age');
  assert.is(young.center[2]!.value, 'yes please 100%');
  assert.is(young.center[2]!.overall, 'never 67%');
  const few = await model.explain(rows.slice(0, 3));
  assert.equal(
    few.clusters!.map((one) => one.rows),
    [1, 1, 1],
  );
});

test('explain: outputs a table of feature contributions for every row', async () => {
  const line = await new Lasso(options).fit(flats, 'price');
  const trees = await new RandomForestClassifier({ ...options, nEstimators: 10 }).fit(
    flats,
    'place',
  );
  for (const model of [line, trees]) {
    const file = join(folder, model === line ? 'line.csv' : 'trees.csv');
    await model.explain(flats.slice(0, 20), { rows: file });
    const [head, ...lines] = readFileSync(file, 'utf8').trimEnd().split('\n');
    const names = head!.split(',');
    assert.equal(names.slice(0, 4), ['row', 'mean', 'score', 'area']);
    assert.is(lines.length, 20);
    lines.forEach((text, i) => {
      const [row, mean, score, ...adds] = text.split(',').map(Number);
      assert.is(row, i + 1);
      near(
        adds.reduce((sum, x) => sum + x, mean!),
        score!,
        1e-3,
        text,
      );
      if (model === line) near(score!, line.predictOne(flats[i]!), 1e-2, 'score');
    });
  }
});

test('explain: unsupported requests fail with a reason and a remedy', async () => {
  const model = await new KNeighborsClassifier(options).fit(flats, 'place');
  const wrong: readonly (readonly [() => Promise<unknown>, RegExp])[] = [
    [() => model.explain(), /neighbours needs data: pass a data file/],
    [
      () => model.explain(flats, { rows: join(folder, 'a.csv') }),
      /rows supports only tree and linear/,
    ],
    [() => model.explain(undefined, { rows: 'a.csv' }), /the rows option needs data/],
  ];
  for (const [body, reason] of wrong) {
    const said = await body().then(
      String,
      ({ code, message }: SystemError) => `${code} ${message}`,
    );
    assert.match(said, /^ERR_CONFIG/);
    assert.match(said, reason);
  }
  assert.not.ok('explain' in (await new PCA({ ...options, nComponents: 1 }).fit(flats)));
});

test.run();
