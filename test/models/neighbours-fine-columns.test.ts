// Rows that are close in a wide range, such as clicks in years of Unix times, against brute force in float64.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import * as P from '../../src/index.ts';
import { open } from '../../src/models/anywhere/index.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';
import { makeHost } from '../helpers/threadless.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-fine-'));
test.after(() => rmSync(folder, { recursive: true }));
test.after(P.close);
process.removeAllListeners('warning');

/** Bursts of events, far apart. `unit`: that of the times, in seconds. The further columns are a place, and a second time. */
function drawEvents(seed: number, unit: number): number[][] {
  const prng = createPrng(seed);
  const events = upTo(6).flatMap((day) => {
    let time = 1.5e9 + 31_000_003 * day;
    return upTo(30).map(() => {
      time += 1 + prng.below(prng.below(6) === 0 ? 90 : 14);
      return [time, 20 * prng.uniform(), time + 1e7 + prng.below(9)].slice(0, 1 + (seed % 3));
    });
  });
  const keys = new Map(events.map((event) => [event, prng.uniform()]));
  return events.sort((a, b) => keys.get(a)! - keys.get(b)!).map((row) => row.map((x) => x / unit));
}

const measure = (a: number[], b: number[]) => Math.hypot(...a.map((x, j) => x - b[j]!));

/** The clusters of the core points; −1 for the others. */
function clusterCores(X: number[][], eps: number, minSamples: number): number[] {
  const balls = X.map((a) => upTo(X.length).filter((i) => measure(a, X[i]!) <= eps));
  const labels = X.map(() => -1);
  const spread = (i: number, label: number): void => {
    if (labels[i]! >= 0 || balls[i]!.length < minSamples) return;
    labels[i] = label;
    for (const other of balls[i]!) spread(other, label);
  };
  X.forEach((_, i) => spread(i, Math.max(...labels) + 1));
  return labels;
}

function labelByDbscan(X: number[][], eps: number): number[] {
  const cores = clusterCores(X, eps, 3);
  return X.map((a) => {
    const near = upTo(X.length).filter((i) => cores[i]! >= 0 && measure(a, X[i]!) <= eps);
    return cores[near.sort((i, j) => measure(a, X[i]!) - measure(a, X[j]!))[0]!] ?? -1;
  });
}

const toRecords = (X: number[][]) =>
  X.map((row) => Object.fromEntries(row.map((x, j) => [['time', 'place', 'end'][j], x])));
const unscaled = { standardize: false };
const units = [1, 1e-3, 1e6];

for (const seed of upTo(6)) {
  const unit = units[seed >> 1]!;
  const [X, eps] = [drawEvents(seed, unit), 20.5 / unit];
  const rows = (seed % 2 ? toRecords(X) : X) as number[][];
  const title = `${X[0]!.length} columns in units of ${unit} s, as ${seed % 2 ? 'a table' : 'a matrix'}`;

  test(`DBSCAN finds the clusters of float64 (${title})`, async () => {
    const [model, expected] = [
      await new P.DBSCAN({ eps, minSamples: 3 }).fit(rows),
      labelByDbscan(X, eps),
    ];
    assert.ok(Math.max(...expected) > 12);
    assert.equal(model.labels, expected);
    await model.save(join(folder, `${seed}`));
    const read = (name: string) => readFileSync(join(folder, `${seed}`, name));
    const anywhere = open(JSON.parse(read('model.json').toString()), read('weights.safetensors'));
    const loaded = await P.load(join(folder, `${seed}`), P.DBSCAN);
    assert.equal(await loaded.predict(rows), expected);
    assert.equal(
      rows.map((row) => anywhere.predict(row)),
      expected,
    );
  });

  test(`HDBSCAN has the hierarchy of float64 (${title})`, async () => {
    const model = await new P.HDBSCAN({ ...unscaled, minClusterSize: 3 }).fit(rows);
    for (const cut of [9.5, 20.5, 60.5, 1000].map((seconds) => seconds / unit)) {
      const cores = clusterCores(X, cut, 3);
      const found = model.dbscanClustering(cut, { minClusterSize: 1 });
      const pick = (labels: number[]) => labels.filter((_, i) => cores[i]! >= 0);
      assert.is(P.adjustedRandScore(pick(cores), pick(found)), 1, `at ${cut}`);
    }
    assert.equal(await model.predict(rows), model.labels);
  });

  test(`neighbours are those of float64 (${title})`, async () => {
    const model = await new P.NearestNeighbors({ ...unscaled, nNeighbors: 4 }).fit(rows);
    const [near, within] = [await model.kneighbors(rows), await model.radiusNeighbors(rows, eps)];
    X.forEach((a, row) => {
      const all = X.map((b) => measure(a, b)).sort((p, q) => p - q);
      near.distances[row]!.forEach((x, i) => assert.ok(Math.abs(x - all[i]!) < 1e-4 * eps));
      assert.is(within.indices[row]!.length, all.filter((x) => x <= eps).length);
      assert.equal(model.kneighborsOne(rows[row]!).indices, near.indices[row]);
    });
    const y = upTo(X.length).map((row) => row + 0.5);
    const regressor = await new P.KNeighborsRegressor({ ...unscaled, nNeighbors: 1 }).fit(rows, y);
    assert.equal(await regressor.predict(rows), y);
    const classes = upTo(X.length).map((row) => row % 3);
    const classifier = await new P.KNeighborsClassifier({ ...unscaled, nNeighbors: 1 }).fit(
      rows,
      classes,
    );
    assert.equal(await classifier.predict(rows), classes);
  });
}

test('an index keeps the digits of a later batch that is far from the first', async () => {
  const X = drawEvents(0, 1).sort(([a], [b]) => a! - b!);
  const estimator = new P.NearestNeighbors({ nNeighbors: 1 });
  for (const first of [0, 30]) await estimator.partialFit(X.slice(first, 30 + 2 * first));
  const model = await estimator.partialFit(X.slice(90));
  assert.equal((await model.kneighbors(X)).indices.flat(), upTo(X.length));
});

test('DBSCAN finds them in a file on two hosts, also beside rows of weight 0', async () => {
  const X = drawEvents(1, 1);
  const [path, directory] = [join(folder, 'events.csv'), join(folder, 'hosts')];
  const lines = X.flatMap((row, i) => [[1, ...row], ...(i % 7 ? [] : [[0, row[0]! + 9, 3]])]);
  writeFileSync(path, ['w,timestamp,place', ...lines].join('\n'));
  const job = parseTrainJob(
    `dbscan ${path} --eps 20.5 --min-samples 3 --sample-weight w --out ${directory}`,
  );
  await trainOnSite(job, { threads: [1, 1], makeHost }, () => ({}));
  const model = await P.load(directory, P.DBSCAN);
  const rows = X.map(([timestamp, place]) => ({ timestamp: timestamp!, place: place! }));
  assert.equal(await model.predict(rows), labelByDbscan(X, 20.5));
});

const events = drawEvents(1, 1);
/** The times are in column 70. */
const wide = events.map((row, i) => [...upTo(70).map((j) => (j === i % 70 ? 0.001 : 0)), ...row]);
const toSparse = (X: number[][]) => {
  const entries = X.map((row) => [...row.entries()].filter(([, x]) => x !== 0));
  return {
    columns: X[0]!.length,
    rowStart: upTo(X.length + 1).map((i) => entries.slice(0, i).flat().length),
    index: entries.flat().map(([j]) => j),
    value: entries.flat().map(([, x]) => x),
  };
};
const toWideRecords = (X: number[][]) =>
  X.map((row) => Object.fromEntries(row.map((x, j) => [`x${j}`, x])));
const wideForms = { matrix: (X: number[][]) => X, sparse: toSparse, table: toWideRecords };

for (const [form, convert] of Object.entries(wideForms)) {
  test(`times keep their digits beside many columns (${form})`, async () => {
    const rows = convert(wide) as number[][];
    const dbscan = await new P.DBSCAN({ eps: 20.5, minSamples: 3 }).fit(rows);
    assert.equal(dbscan.labels, labelByDbscan(wide, 20.5));
    assert.equal(await dbscan.predict(rows), dbscan.labels);
    const near = await new P.NearestNeighbors({ ...unscaled, nNeighbors: 2 }).fit(rows);
    const { distances } = await near.kneighbors(rows);
    wide.forEach((a, row) => {
      const [, nearest] = wide.map((b) => measure(a, b)).sort((p, q) => p - q);
      assert.ok(Math.abs(distances[row]![1]! - nearest!) < 1e-3);
    });
  });
}

const toLibsvm = (X: number[][], base: number) =>
  X.map((row, i) => {
    const pairs = row.flatMap((x, j) => (x === 0 ? [] : `${j + base}:${x}`));
    return `${i % 9 ? '' : '# 1:2\r\n\r\n'}0 ${pairs.join(' ')} # ${70 + base}:5\r`;
  });
const files = [
  ['wide.csv', wide, [upTo(72).map((j) => `x${j}`), ...wide], toWideRecords],
  ['wide.svm', wide, toLibsvm(wide, 1), toSparse],
  ['narrow.svm', events, toLibsvm(events, 0), toSparse],
] as const;

for (const [name, X, lines, convert] of files) {
  test(`DBSCAN finds the clusters of ${name}, on two hosts`, async () => {
    const [path, directory] = [join(folder, name), join(folder, `${name}-model`)];
    writeFileSync(path, `${lines.join('\n')}\n`);
    const job = parseTrainJob(`dbscan ${path} --eps 20.5 --min-samples 3 --out ${directory}`);
    await trainOnSite(job, { threads: [1, 1], makeHost }, () => ({}));
    const model = await P.load(directory, P.DBSCAN);
    assert.equal(await model.predict(convert(X) as number[][]), labelByDbscan(X, 20.5));
  });
}

const nearest = () => new P.KNeighborsRegressor({ ...unscaled, nNeighbors: 1 });
const times = drawEvents(0, 1);
const ranks = upTo(times.length).map((row) => row + 0.5);

test('several targets keep the digits of times', async () => {
  const Y = ranks.map((y) => [y, 1e9 - y]);
  assert.equal(await (await nearest().fit(times, Y)).predict(times), Y);
  const rows = times.map(([x], i) => ({ x: x! - 1.5e9, a: Y[i]![0]!, b: Y[i]![1]! }));
  const model = await nearest().fitTargets(rows, ['a', 'b']);
  assert.equal(
    await model.predict(rows),
    rows.map(({ a, b }) => ({ a, b })),
  );
});

test('a member of an ensemble keeps the digits of times', async () => {
  for (const rows of [times, times.map(([x]) => ({ x: x! - 1.5e9 }))] as number[][][]) {
    const estimators = [
      ['near', nearest()],
      ['ridge', new P.Ridge()],
    ] as const;
    const model = await new P.VotingRegressor({ estimators, weights: [1, 1e-9] }).fit(rows, ranks);
    const directory = join(folder, `voting-${Array.isArray(rows[0])}`);
    await model.save(directory);
    for (const each of [model, await P.load(directory, P.VotingRegressor)]) {
      const predicted = [...(await each.predict(rows)), each.predictOne(rows[0]!)];
      predicted.forEach((y, i) => assert.ok(Math.abs(y - ranks[i % ranks.length]!) < 0.01));
    }
  }
});

test.run();
