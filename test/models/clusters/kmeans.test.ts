// K-means reaches a fixed point of Lloyd's algorithm, checked in float64, for any storage format,
// threads and hosts.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  close,
  KMeans,
  load,
  LatentDirichletAllocation,
  type KMeansOptions,
} from '../../../src/index.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { kmeans } from '../../../src/models/clusters/kmeans.ts';
import { fitSamples } from '../../helpers/fit-cluster.ts';
import {
  parseTrainJob,
  resumeTraining,
  takeAllCheckpoints,
  trainOnSite,
} from '../../helpers/resumed.ts';
import { longTest, some } from '../../helpers/long.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-kmeans-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});

/** `groups` groups of rows around points that lie `apart`, far from 0. */
function drawRows(count: number, groups: number, apart: number, offset = 0): number[][] {
  const prng = createPrng(count + groups);
  const centres = Array.from({ length: groups }, () => [0, 0, 0].map(() => prng.uniform() * apart));
  return Array.from({ length: count }, (_, i) =>
    centres[i % groups]!.map((x) => Math.fround(offset + x + prng.uniform() + prng.uniform())),
  );
}

const square = (a: ArrayLike<number>, b: ArrayLike<number>) =>
  Array.from(a).reduce((sum, x, j) => sum + (x - b[j]!) ** 2, 0);

async function checkFixedPoint(X: readonly (readonly number[])[], options: KMeansOptions) {
  const model = await new KMeans({ threads: 2, tol: 0, ...options }).fit(X);
  const centres = model.clusterCenters;
  const found = await model.predict(X);
  let inertia = 0;
  X.forEach((row, i) => {
    const own = square(row, centres[found[i]!]!);
    const least = Math.min(...centres.map((centre) => square(row, centre)));
    assert.ok(own <= least * (1 + 1e-4) + 1e-6, `row ${i}: ${own}, nearest ${least}`);
    inertia += least;
  });
  centres.forEach((centre, k) => {
    const rows = X.filter((_, i) => found[i] === k);
    for (let j = 0; j < centre.length && rows.length > 0; j++) {
      const mean = rows.reduce((sum, row) => sum + row[j]!, 0) / rows.length;
      assert.ok(Math.abs(mean - centre[j]!) < 1e-4 * Math.max(1, Math.abs(mean)), `centre ${k}`);
    }
  });
  const { objective } = model.summary;
  const near = Math.abs(objective - inertia) <= 1e-6 * inertia + 1e-9;
  assert.ok(near, `${objective}, in double precision ${inertia}`);
  const { inertia: again = NaN } = await model.score(X);
  assert.ok(Math.abs(again - objective) <= 1e-6 * inertia + 1e-9, `${again}`);
  return model;
}

test('rows belong to the nearest center, centers are means, and the inertia matches', async () => {
  await checkFixedPoint(drawRows(900, 9, 20), { nClusters: 9 });
  await checkFixedPoint(drawRows(900, 5, 3), { nClusters: 17, init: 'k-means++' });
  await checkFixedPoint(drawRows(50, 3, 5), { nClusters: 1 });
  await checkFixedPoint(drawRows(12, 3, 5), { nClusters: 12 });
});

test('a large offset in the data does not change the clusters', async () => {
  const model = await checkFixedPoint(drawRows(600, 6, 30, 2000), { nClusters: 6, nInit: 5 });
  assert.ok(model.summary.objective < 600 * 3 * 0.4, `${model.summary.objective}`);
});

test('tight, distant clusters and outliers cause no loss of precision', async () => {
  const groups = drawRows(800, 4, 20_000);
  for (const clusters of [12, 70]) await checkFixedPoint(groups, { nClusters: clusters });
  const outlier = [2 ** 36, 0, 0];
  await checkFixedPoint([...drawRows(400, 4, 5), outlier], { nClusters: 9, standardize: false });
});

test('byte, float and sparse storage give the same result', async () => {
  const prng = createPrng(4);
  const X = Array.from({ length: 400 }, (_, i) =>
    Array.from({ length: 24 }, (_, j) =>
      prng.below(3) === 0 ? 10 * ((i + j) % 4) + prng.below(5) : 0,
    ),
  );
  const options = { nClusters: 7, randomState: 5, threads: 2 };
  const dense = await new KMeans(options).fit(X);
  const entries = X.map((row) => row.flatMap((x, j) => (x === 0 ? [] : [[j, x] as const])));
  const rowStart = entries.reduce((all, row) => [...all, (all.at(-1) ?? 0) + row.length], [0]);
  const index = entries.flat().map(([column]) => column);
  const value = entries.flat().map(([, x]) => x);
  const sparse = await new KMeans(options).fit({
    columns: 24,
    rowStart,
    index,
    value,
  });
  assert.equal(sparse.clusterCenters, dense.clusterCenters);
  const text = X.map((row) => row.join(',')).join('\n');
  writeFileSync(join(folder, 'bytes.csv'), `${text}\n`);
  const fit = { data: join(folder, 'bytes.csv'), options: { 'n-clusters': 7 } };
  const results = [];
  for (const threads of some([[1], [3], [1, 2, 1], [1, 1]], 2))
    results.push(await fitSamples(kmeans, threads, fit));
  for (const { hash, objective } of results) {
    assert.is(hash, results[0]!.hash, 'the same on threads and hosts');
    assert.is(objective, results[0]!.objective);
  }
});

test('wide sparse data gives bit-identical results on one host and on several', async () => {
  const prng = createPrng(6);
  // Values of very different sizes make the sums depend on their order.
  const drawEntry = (_: unknown, j: number) =>
    `${1 + 100 * j + prng.below(j < 3 ? 2 : 100)}:${(prng.below(2) - 0.5) * 1e-18 ** prng.below(2)}`;
  const lines = Array.from(
    { length: 300 },
    () => `0 ${Array.from({ length: 6 }, drawEntry).join(' ')}\n`,
  );
  writeFileSync(join(folder, 'wide.svm'), lines.join(''));
  const fit = { data: join(folder, 'wide.svm'), options: { 'n-clusters': 5, 'n-init': 6 } };
  const { hash } = await fitSamples(kmeans, [1, 1], fit);
  for (const threads of [1, 3]) assert.is((await fitSamples(kmeans, [threads], fit)).hash, hash);
});

test('pruning by distance bounds gives the same centers as plain Lloyd iterations', async () => {
  const prng = createPrng(5);
  const X = Array.from({ length: 1500 }, () => Array.from({ length: 12 }, () => prng.uniform()));
  const options = { nClusters: 45, threads: 2, tol: 0 };
  const whole = await new KMeans({ ...options, maxIter: 12 }).fit(X);
  // A single iteration has no bounds.
  let stepped = await new KMeans({ ...options, maxIter: 1 }).fit(X);
  for (let pass = 1; pass < 12; pass++) {
    stepped = await new KMeans({ ...options, maxIter: 1, warmStart: stepped }).fit(X);
  }
  assert.equal([whole.summary.nIter, whole.clusterCenters], [12, stepped.clusterCenters]);
  writeFileSync(join(folder, 'groups.csv'), X.map((row) => `${row.join(',')}\n`).join(''));
  const fit = { data: join(folder, 'groups.csv'), options: { 'n-clusters': 45 } };
  const [one, several] = [
    await fitSamples(kmeans, [1], fit),
    await fitSamples(kmeans, [1, 2], fit),
  ];
  assert.is(several.hash, one.hash, 'the same on threads and hosts');
});

test('k-means++ accounts for all earlier centers when it draws several per pass', async () => {
  // Rows that are drawn by the same distances nearly all come from the farthest group without a seed.
  const X = Array.from({ length: 200 }, (_, i) => [2.2 ** (i % 20), 0, 0, 0, 0]);
  const options = { nClusters: 20, init: 'k-means++', maxIter: 1, threads: 2 } as const;
  const model = await new KMeans(options).fit(X);
  assert.is(new Set(await model.predict(X)).size, 20);
  const { clocks } = (await new KMeans(options).fit(drawRows(400, 1, 0))).summary;
  assert.ok(clocks < 40, `${clocks} clocks; one seed at a time takes two for each of 40 rows`);
});

test('wide dense data with a large offset converges to a fixed point', async () => {
  const parts = [drawRows(400, 30, 9, 500), drawRows(400, 6, 9)] as const;
  const X = parts[0].map((row, i) => [...row, ...parts[1][i]!]);
  await checkFixedPoint(X, { nClusters: 30 });
});

test('one initialization finds separated clusters, and nInit never worsens the inertia', async () => {
  const X = drawRows(1200, 12, 200);
  const one = await new KMeans({ nClusters: 12, threads: 2 }).fit(X);
  assert.ok(one.summary.objective < 1200 * 3 * 0.4, `${one.summary.objective}`);
  const near = drawRows(900, 30, 4);
  const many = { nClusters: 30, threads: 2 };
  const [first, best] = [
    await new KMeans(many).fit(near),
    await new KMeans({ ...many, nInit: 5 }).fit(near),
  ];
  assert.ok(best.summary.objective <= first.summary.objective);
});

test('sample weights are not reported as cluster sizes', async () => {
  const rows = drawRows(60, 2, 20).map(([x, y], i) => ({ x, y, w: 0.1 + (i % 7) / 10 }));
  const model = await new KMeans({ threads: 1, nClusters: 2, sampleWeight: 'w' }).fit(rows);
  const countClusterRows = async (X?: typeof rows) =>
    (await model.explain(X)).clusters!.map(({ rows: count }) => count);
  assert.equal(await countClusterRows(), [undefined, undefined]);
  assert.equal(await countClusterRows(rows), [30, 30]);
});

test('mini-batch inertia is close to full-batch inertia', async () => {
  const X = drawRows(2000, 8, 20);
  const options = { nClusters: 8, threads: 2 };
  const whole = await new KMeans(options).fit(X);
  const batches = await new KMeans({ ...options, batchSize: 100 }).fit(X);
  const [wanted, got] = [whole.summary.objective, batches.summary.objective];
  assert.ok(got < 1.05 * wanted, `${got}, whole passes ${wanted}`);
  const { inertia = NaN } = await batches.score(X);
  assert.ok(Math.abs(inertia - got) < 1e-6 * got, `${inertia}: the objective is that of the model`);
});

test('standardization gives columns of different scales equal influence', async () => {
  const prng = createPrng(3);
  const X = Array.from({ length: 600 }, (_, i) => [
    (i % 2) + prng.uniform() / 9,
    1e4 * prng.uniform(),
  ]);
  const options = { nClusters: 2, threads: 2, nInit: 3 };
  const isFound = async (standardize: boolean) => {
    const model = await new KMeans({ ...options, standardize }).fit(X);
    const found = await model.predict(X);
    return found.every((cluster, i) => (cluster === found[0]) === (i % 2 === 0));
  };
  assert.equal([await isFound(true), await isFound(false)], [true, false]);
});

longTest('auto finds the number of clusters, on threads and hosts', async () => {
  for (const groups of [3, 18]) {
    const X = drawRows(300, groups, 60);
    const model = await new KMeans({ nClusters: 'auto' }).fit(X);
    assert.is(model.clusterCenters.length, groups);
  }
  const csv = drawRows(60, 5, 60).map((row) => `${row.join(',')}\n`);
  writeFileSync(join(folder, 'auto.csv'), csv.join(''));
  const fit = { data: join(folder, 'auto.csv'), options: { 'n-clusters': 'auto' } };
  const found = [];
  for (const threads of [[1], [1, 2]]) found.push(await fitSamples(kmeans, threads, fit));
  assert.is(found[0]!.hash, found[1]!.hash, 'the same on threads and hosts');
});

test('initial centers are read from a file with any column order', async () => {
  const rows = drawRows(300, 3, 9).map(([x = 0, y = 0]) => ({ x, y }));
  const pickRows = (ids: readonly number[]) => ids.map((i) => rows[i]!);
  const write = (names: readonly ('x' | 'y')[], centres: typeof rows) => {
    const lines = centres.map((row) => names.map((name) => row[name]).join(','));
    const path = join(folder, `centres-${names.join('')}.csv`);
    writeFileSync(path, `${names.join(',')}\n${lines.join('\n')}\n`);
    return path;
  };
  const some = pickRows([0, 3, 6, 9]);
  const [ordered, turned] = [write(['x', 'y'], some), write(['y', 'x'], some)];
  const once = await new KMeans({ centers: ordered, maxIter: 1, standardize: false }).fit(rows);
  const near = (row: (typeof rows)[0]) => {
    const distances = some.map(({ x, y }) => (x - row.x) ** 2 + (y - row.y) ** 2);
    return distances.indexOf(Math.min(...distances));
  };
  some.forEach((_, centre) => {
    const members = rows.filter((row) => near(row) === centre);
    const mean = members.reduce((sum, row) => sum + row.x, 0) / members.length;
    assert.ok(
      Math.abs(once.clusterCenters[centre]![0]! - mean) < 1e-4,
      'the first iteration starts from these centres',
    );
  });
  const again = await new KMeans({ centers: turned, maxIter: 1, standardize: false }).fit(rows);
  assert.equal(again.clusterCenters, once.clusterCenters);
});

test('k-means fits row objects, saves and loads, and rejects invalid input', async () => {
  const rows = drawRows(90, 3, 50).map(([x, y], i) => ({
    x: i % 10 ? x : null,
    y,
    kind: 'abc'[i % 3],
  }));
  const model = await new KMeans({ nClusters: 3, threads: 2 }).fit(rows);
  assert.equal(model.columns, ['x', 'y', 'kind=a', 'kind=b', 'kind=c']);
  await model.save(join(folder, 'saved'));
  const again = await load(join(folder, 'saved'), KMeans);
  assert.equal(await again.predict(rows), await model.predict(rows));
  const refused = async (body: () => Promise<unknown>) => {
    try {
      await body();
    } catch (error) {
      return (error as Error).message;
    }
    return 'nothing';
  };
  assert.match(
    await refused(() => load(join(folder, 'saved'), LatentDirichletAllocation)),
    /contains kmeans: use load/,
  );
  assert.match(
    await refused(() => new KMeans({ nClusters: 91 }).fit(rows)),
    /nClusters must be at most the number of rows, 90, got 91/,
  );
});

/** Enough values for updates and a warm-up, in clusters that overlap. */
function drawLarge(): number[][] {
  const prng = createPrng(148);
  return Array.from({ length: 17_000 }, (_, i) =>
    Array.from({ length: 8 }, (_, j) => Math.round(16 * (((i * j) % 7) / 4 + prng.uniform())) / 16),
  );
}

test('kmeans: large data reaches a fixed point too, also beside wild rows', async () => {
  const X = drawLarge().map((row, i) =>
    i % 5000 === 77 ? row.map((x) => Math.fround(x * i * 1e3)) : row,
  );
  for (const nClusters of [6, 14]) await checkFixedPoint(X, { nClusters, standardize: false });
});

test('kmeans: large data gives one model on any hosts, on disk, and after a checkpoint', async () => {
  const path = join(folder, 'large.csv');
  writeFileSync(
    path,
    [
      'a,b,c,d,e,f,g,w,h',
      ...drawLarge().map((row, i) => [...row.with(7, 1 + (i % 3)), row[7]]),
    ].join('\n'),
  );
  const line = `kmeans ${path} --n-clusters 12 --n-init 2 --tol 1e-4 --sample-weight w --partitions 4`;
  const { done, states } = await takeAllCheckpoints(line, { threads: [1] });
  assert.ok(states.length > 6);
  for (const [at, threads] of [
    [2, [2]],
    [states.length - 2, [1, 1]],
  ] as const)
    assert.is(
      (await resumeTraining(line, { threads }, states[at]!)).modelHash,
      done.modelHash,
      `${at}`,
    );
  const spilled = parseTrainJob(`${line} --spill ${join(folder, 'spill')}`);
  assert.is((await trainOnSite(spilled, { threads: [2] }, () => ({}))).modelHash, done.modelHash);
});

test('kmeans: a sample that is kept in memory gives the model of a scan', async () => {
  const path = join(folder, 'tall.csv');
  const rows = drawRows(66_000, 7, 2).map((row, i) => [
    ...row.map((x) => x.toFixed(2)),
    1 + (i % 3),
  ]);
  writeFileSync(path, ['a,b,c,w', ...rows].join('\n'));
  const line = `kmeans ${path} --n-clusters 9 --tol 1e-3 --sample-weight w`;
  const train = async (more: string) =>
    (await trainOnSite(parseTrainJob(line + more), { threads: [2] }, () => ({}))).modelHash;
  assert.is(await train(` --spill ${join(folder, 'spill')}`), await train(''));
});

test('kmeans: labels are the predictions of the training rows', async () => {
  const X = drawRows(600, 12, 3);
  const repeated = X.map((_, i) => X[i % 3]!);
  for (const [rows, options] of [
    [X, {}],
    [X, { maxIter: 2 }],
    [X, { nInit: 8 }],
    [X, { batchSize: 50 }],
    [repeated, {}],
  ] as const) {
    const model = await new KMeans({ nClusters: 9, ...options }).fit(rows);
    assert.equal(model.labels, await model.predict(rows), JSON.stringify(options));
  }
});

test.run();
