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

test('DBSCAN refuses times that it cannot resolve, beside too many columns', async () => {
  const X = drawEvents(0, 1).map((row) => [...row, ...upTo(64).fill(0)]);
  const error = await new P.DBSCAN({ eps: 20 }).fit(X).catch((thrown: unknown) => thrown);
  assert.is((error as P.SystemError).code, 'ERR_DATA');
});

test.run();
