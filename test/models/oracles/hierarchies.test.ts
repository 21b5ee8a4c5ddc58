// HDBSCAN against all pairs of rows, on drawn data for each search: the k-d tree, products, zeros and sparse lists.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { adjustedRandScore, close as closeHosts, HDBSCAN } from '../../../src/index.ts';
import { allClose } from '../../helpers/lab.ts';
import { all } from '../../helpers/long.ts';
import { fitHdbscan, type Options } from '../../oracle/hdbscan.ts';
import { distances } from '../../oracle/neighbourhoods.ts';
import { defineFamily } from './families.ts';

const oracleTest = defineFamily('hierarchies');
test.after(closeHosts);

type Metric = keyof typeof distances;
type Rows = readonly number[][];

/** Groups of several widths, which have more rows than a neighbour list, so that only searches connect them. */
function drawRows(
  seed: number,
  { columns = 2, density = 1, count = 280, shared = -1 },
): number[][] {
  const { below, uniform } = createPrng(seed, columns);
  const centres = upTo(7).map((k) =>
    upTo(columns).map((j) =>
      j === k || uniform() < density || j === shared ? 40 * uniform() - 20 : 0,
    ),
  );
  return upTo(count).map(() => {
    const k = below(7);
    const width = uniform() < 0.08 ? 25 : 1 + k;
    return centres[k]!.map((x) => x && Math.fround(x + width * (uniform() - uniform())));
  });
}

const measureAll = (metric: Metric, from: Rows, to = from) =>
  from.map((a) => to.map((b) => (a === b ? 0 : distances[metric](a, b))));

const layouts = [
  { columns: 3, density: 1 },
  { columns: 20, density: 1 },
  { columns: 90, density: 0.05 },
];

const listVariants = (heights: readonly number[]): Options[] => {
  const clusterSelectionEpsilon = (heights.at(-4)! + heights.at(-5)!) / 2;
  return [
    { minClusterSize: 5, clusterSelectionMethod: 'leaf' },
    { minClusterSize: 4, minSamples: 1, maxClusterSize: 30 },
    { minClusterSize: 12, minSamples: 3, alpha: 1.7 },
    { minClusterSize: 3, minSamples: 9, alpha: 0.6 },
    { minClusterSize: 5, clusterSelectionEpsilon },
    { minClusterSize: 5, clusterSelectionEpsilon, clusterSelectionMethod: 'leaf' },
    { minClusterSize: 150, minSamples: 5, allowSingleCluster: true },
    { minClusterSize: 5, allowSingleCluster: true, clusterSelectionEpsilon: 2 * heights.at(-1)! },
  ];
};

/** A strength is a ratio of two distances, each a sum of up to 90 rounded terms. The cosine's cancel. */
const tolerance = 1e-4;

for (const [m, metric] of (['euclidean', 'manhattan', 'cosine'] as const).entries()) {
  for (const [l, layout] of layouts.entries()) {
    oracleTest(
      `hdbscan ${metric}, ${layout.columns} columns: has the oracle's clusters`,
      async () => {
        for (const seed of upTo(all ? 5 : 1)) {
          // Rows without a common column all tie at cosine distance 1, where rounding would decide the order of merges.
          const drawn = drawRows(seed, { ...layout, shared: metric === 'cosine' ? 7 : -1 });
          const [rows, fresh] = [drawn.slice(30), drawn.slice(0, 30)];
          const [matrix, toFresh] = [measureAll(metric, rows), measureAll(metric, fresh, rows)];
          const variants = listVariants(fitHdbscan(matrix, { minClusterSize: 5 }).heights).filter(
            (_, i) => all || (i + m + l) % 3 === 0,
          );
          for (const [i, options] of [{ minClusterSize: 5 }, ...variants].entries()) {
            const name = `seed ${seed}, ${JSON.stringify(options)}`;
            const expected = fitHdbscan(matrix, options);
            const model = await new HDBSCAN({ ...options, metric, threads: 1 + (i % 2) }).fit(rows);
            assert.equal(model.labels, expected.labels, name);
            allClose(model.probabilities, expected.probabilities, tolerance, name);
            for (const at of [-2, -3, -5, -8, -13, -60]) {
              const cut = (expected.heights.at(at) + expected.heights.at(at + 1)) / 2;
              const found = model.dbscanClustering(cut, { minClusterSize: 2 });
              assert.equal(found, expected.cut(cut, 2), `${name}, cut ${at}`);
            }
            const placed = toFresh.map((row) => expected.place(row));
            const { labels, probabilities } = await model.approximatePredict([...fresh, ...rows]);
            assert.equal(labels, [...placed.map(({ label }) => label), ...model.labels], name);
            const strengths = [
              ...placed.map(({ probability }) => probability),
              ...model.probabilities,
            ];
            allClose(probabilities, strengths, tolerance, name);
            assert.equal(
              drawn.map((row) => model.predictOne(row)),
              labels,
              name,
            );
          }
        }
      },
    );
  }
}

oracleTest('hdbscan: the spanning tree is minimal where most distances tie', async () => {
  for (const columns of [2, 14]) {
    const rows = drawRows(3, { columns, count: 400 }).map((row) =>
      row.map((x) => Math.round(x / 3)),
    );
    const expected = fitHdbscan(measureAll('manhattan', rows), { minClusterSize: 4 });
    const fit = (threads: number) =>
      new HDBSCAN({ minClusterSize: 4, metric: 'manhattan', threads }).fit(rows);
    const [model, other] = [await fit(1), await fit(2)];
    for (const height of expected.heights)
      assert.equal(model.dbscanClustering(height + 0.5), expected.cut(height + 0.5, 5));
    assert.equal([other.labels, other.probabilities], [model.labels, model.probabilities]);
  }
});

oracleTest('hdbscan: equally distant rows form no clusters, in any order', async () => {
  // Two lattices. In the order of the rows, their edges first join the ends of each.
  const line = upTo(40).map((i) => (i % 2 === 0 ? i / 2 : 39 - (i - 1) / 2));
  const rows = [0, 100].flatMap((start) => line.map((x) => [start + x]));
  const model = await new HDBSCAN({ minSamples: 2, clusterSelectionMethod: 'leaf' }).fit(rows);
  assert.equal(
    model.labels,
    rows.map(([x]) => Number(x >= 100)),
  );
});

oracleTest('hdbscan: centers are weighted by the strengths, in the units of the rows', async () => {
  for (const [i, layout] of layouts.entries()) {
    const metric = (['euclidean', 'cosine', 'manhattan'] as const)[i]!;
    const rows = drawRows(1, layout);
    const model = await new HDBSCAN({ metric, storeCenters: 'both', threads: 2 }).fit(rows);
    assert.ok(model.nClusters > 2);
    for (const label of upTo(model.nClusters)) {
      const members = upTo(rows.length).filter((row) => model.labels[row] === label);
      const weigh = (read: (row: number[]) => number) =>
        sumBy(members, (row) => model.probabilities[row]! * read(rows[row]!));
      const mean = rows[0]!.map((_, j) => weigh((row) => row[j]!) / weigh(() => 1));
      allClose([...model.centroids[label]!], mean, 1e-5, 'centroid');
      const costs = members.map((row) => weigh((other) => distances[metric](rows[row]!, other)));
      allClose(
        model.medoids[label]!,
        rows[members[costs.indexOf(Math.min(...costs))]!]!,
        1e-5,
        'medoid',
      );
    }
  }
});

oracleTest(
  'hdbscan: an approximate graph is joined near the least distances of its components',
  async () => {
    const rows = drawRows(2, { columns: 20, count: 400 });
    const expected = fitHdbscan(measureAll('euclidean', rows), { minClusterSize: 5 });
    const fit = (threads: number) => new HDBSCAN({ algorithm: 'approximate', threads }).fit(rows);
    const [model, other] = [await fit(1), await fit(2)];
    assert.ok(adjustedRandScore(model.labels, expected.labels) > 0.99);
    assert.equal(new Set(model.dbscanClustering(1.05 * expected.heights.at(-1))).size, 1);
    assert.equal([other.labels, other.probabilities], [model.labels, model.probabilities]);
  },
);

oracleTest('hdbscan: copies and zero vectors are clusters of full strength', async () => {
  for (const columns of [2, 20]) {
    const unit = (j: number) => upTo(columns).map((i) => (j < 0 ? 0 : i === j ? 3 : -1));
    const rows = upTo(300).map((i) => unit((i % 3) - 1));
    for (const metric of ['euclidean', 'cosine'] as const) {
      const model = await new HDBSCAN({ metric, clusterSelectionMethod: 'leaf' }).fit(rows);
      assert.equal(
        model.labels,
        rows.map((_, i) => i % 3),
      );
      assert.ok(model.probabilities.every((strength) => strength === 1));
    }
    const equal = rows.map(() => unit(0));
    assert.is((await new HDBSCAN().fit(equal)).nClusters, 0);
    const single = await new HDBSCAN({ allowSingleCluster: true }).fitPredict(equal);
    assert.ok(single.every((label) => label === 0));
  }
});

oracleTest(
  'hdbscan: a hierarchy without a split has one leaf, if a single cluster is allowed',
  async () => {
    const rows = drawRows(0, { count: 30 });
    const fit = (clusterSelectionMethod: 'eom' | 'leaf') =>
      new HDBSCAN({ minClusterSize: 16, allowSingleCluster: true, clusterSelectionMethod }).fit(
        rows,
      );
    const leaf = await fit('leaf');
    assert.is(leaf.nClusters, 1);
    assert.equal(leaf.labels, (await fit('eom')).labels);
  },
);

oracleTest('hdbscan: too few rows are an error, or noise', async () => {
  const rows = drawRows(0, { count: 4 });
  const fail = (fit: Promise<unknown>) =>
    fit.then(
      () => 'no error',
      (error: Error) => error.message,
    );
  assert.match(
    await fail(new HDBSCAN().fit(rows)),
    /minSamples must be at most the number of rows, 4, got 5/,
  );
  assert.match(await fail(new HDBSCAN({ minSamples: 1 }).fit(rows.slice(3))), /at least 2 rows/);
  const model = await new HDBSCAN({ minSamples: 4, storeCenters: 'both' }).fit(rows);
  assert.equal(
    [model.labels, model.medoids, await model.predict([[0, 0]])],
    [[-1, -1, -1, -1], [], [-1]],
  );
  assert.match(model.summary.notes.join(), /all rows are noise/);
});

test.run();
