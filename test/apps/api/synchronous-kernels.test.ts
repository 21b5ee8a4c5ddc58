// The synchronous calls that use kernels: cluster metrics against their definitions, and one row's neighbours against a batch.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { groupBy, maxBy, minBy, sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng, drawNormal } from '../../../src/base/prng.ts';
import * as P from '../../../src/index.ts';

type Point = readonly number[];
type Distance = (a: Point, b: Point) => number;

const prng = createPrng(1);
const euclidean: Distance = (a, b) => Math.hypot(...a.map((x, j) => x - b[j]!));
const cosine: Distance = (a, b) =>
  1 - (sumBy(a.map((x, j) => x * b[j]!)) / (Math.hypot(...a) * Math.hypot(...b)) || 0);

const listClusters = (X: readonly Point[], labels: readonly number[]) =>
  [...groupBy(upTo(X.length), (row) => labels[row]).values()].map((rows) => rows.map((i) => X[i]!));

function defineSilhouette(clusters: readonly Point[][], distance: Distance): number {
  const coefficients = clusters.flatMap((own) =>
    own.map((point) => {
      const sum = (to: Point[]) => sumBy(to, (x) => (x === point ? 0 : distance(point, x)));
      const a = sum(own) / (own.length - 1);
      const b = minBy(clusters, (other) => (other === own ? Infinity : sum(other) / other.length));
      return (b - a) / Math.max(a, b) || 0;
    }),
  );
  return sumBy(coefficients) / coefficients.length;
}

/** Clusters of 1, 2, 15, 63, 64 and 67 rows, which lie around the kernel's tiles and strips, in a mixed order. */
function drawClusters(columns: number) {
  const sorted = [1, 2, 15, 63, 64, 67].flatMap((size, k) => upTo(size).fill(k));
  const labels = sorted.map((_, i) => sorted[(37 * i) % sorted.length]!);
  const X = labels.map((k) => upTo(columns).map((j) => drawNormal(prng) + 2 * Number(j === k)));
  return { X, labels };
}

const assertNear = (actual: number, expected: number, tolerance = 1e-12) =>
  assert.ok(Math.abs(actual - expected) <= tolerance, `${actual} must be ${expected}`);

test('silhouetteScore: equals its definition, for both distances and any number of columns', () => {
  for (const columns of [33, 2, 7, 3]) {
    const { X, labels } = drawClusters(columns);
    X[5]!.fill(0);
    X[6]!.fill(0);
    const clusters = listClusters(X, labels);
    assertNear(P.silhouetteScore(X, labels), defineSilhouette(clusters, euclidean));
    const score = P.silhouetteScore(X, labels, { metric: 'cosine' });
    assertNear(score, defineSilhouette(clusters, cosine));
  }
});

test('cluster metrics: tight clusters of Unix times, years apart, keep their digits', () => {
  const { X, labels } = drawClusters(2);
  // Two clusters overlap at each time, so the score depends on distances of about a millisecond.
  const times = X.map(([a, b], i) => [1.7e12 + 1e11 * (labels[i]! >> 1) + Math.round(3 * a!), b!]);
  const clusters = listClusters(times, labels);
  assertNear(P.silhouetteScore(times, labels), defineSilhouette(clusters, euclidean));
  const one = X.map(([a, b]) => [Math.round(3 * a!), b!]);
  const far = one.map(([a, b]) => [a! + 1.7e12, b!]);
  // A centroid near 1.7e12 is rounded to 2⁻¹², and enters the sums of squares in the second order.
  const ratio = P.calinskiHarabaszScore(far, labels) / P.calinskiHarabaszScore(one, labels);
  assertNear(ratio, 1, 1e-6);
});

test('daviesBouldinScore: equals its definition with more clusters than a strip has rows', () => {
  const labels = upTo(220).map((i) => i % 71);
  const X = labels.map(() => upTo(5).map(() => drawNormal(prng)));
  const clusters = listClusters(X, labels).map((points) => {
    const centroid = upTo(5).map((j) => sumBy(points, (point) => point[j]!) / points.length);
    return { centroid, radius: sumBy(points, (x) => euclidean(x, centroid)) / points.length };
  });
  const worst = clusters.map((a) =>
    maxBy(clusters, (b) =>
      a === b ? 0 : (a.radius + b.radius) / euclidean(a.centroid, b.centroid),
    ),
  );
  assertNear(P.daviesBouldinScore(X, labels), sumBy(worst) / worst.length);
});

test('silhouetteScore: equal rows score 0, and rows outside the sample are checked', () => {
  const [X, labels] = [upTo(30).map(() => [0.1, 0.7, 0.3]), upTo(30).map((i) => Number(i < 7))];
  assert.is(P.silhouetteScore(X, labels), 0);
  assert.is(P.silhouetteScore(X, labels, { metric: 'cosine' }), 0);
  for (const row of upTo(30)) {
    const call = () => P.silhouetteScore(X.with(row, [1, NaN, 1]), labels, { sampleSize: 10 });
    assert.throws(call, new RegExp(`without missing values, got one in row ${row}$`));
  }
  const unknown = { metric: 'toString' as never };
  assert.throws(() => P.silhouetteScore(X, labels, unknown), /'euclidean' or 'cosine'/);
});

test('kneighborsOne: is bit-identical to kneighbors, within and across chunks of points', async () => {
  const shapes = [
    [3001, 3],
    [1003, 13],
    [70, 386],
    [9, 9000],
  ] as const;
  for (const [rows, columns] of shapes) {
    const X = upTo(rows).map(() => new Float32Array(columns).map(() => drawNormal(prng)));
    const queries = [X[0]!.map((x) => x + 0.1), X[rows - 1]!];
    for (const metric of ['euclidean', 'manhattan', 'cosine'] as const) {
      const index = await new P.NearestNeighbors({ metric, threads: 1 }).fit(X);
      const { distances, indices } = await index.kneighbors(queries);
      for (const [i, query] of queries.entries())
        assert.equal([...index.kneighborsOne(query)], [distances[i], indices[i]]);
    }
  }
});

test.after(P.close);
test.run();
