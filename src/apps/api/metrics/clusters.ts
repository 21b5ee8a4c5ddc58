// Metrics of how compact and how well separated clusters are, by Euclidean distance.
import { configError } from '../../../base/errors.ts';
import { groupBy, maxBy, minBy, sumBy, upTo } from '../../../base/lists.ts';
import { drawShuffles } from '../../../models/explain/sample.ts';
import { readDenseRows } from '../inputs/dense-rows.ts';
import { checkCount } from '../fitted/explain-request.ts';
import type { LabelList } from '../inputs/labels.ts';
import { rejectUnknownOptions } from '../options/resolve-options.ts';
import { readValues, type Data } from '../inputs/selection.ts';
import { runToCompletion } from '../../../base/steps.ts';

/** Options of `silhouetteScore`. */
export type SilhouetteOptions = {
  /** Uses a random sample of this many rows. Default: all. */
  readonly sampleSize?: number;
  /** Random seed of the sample. Default: 1. */
  readonly randomState?: number;
  /** The only distance that is supported. */
  readonly metric?: 'euclidean';
};

type Point = readonly number[];

function computeDistance(a: Point, b: Point): number {
  let sum = 0;
  for (let j = 0; j < a.length; j++) sum += (a[j]! - b[j]!) * (a[j]! - b[j]!);
  return Math.sqrt(sum);
}

const computeCentroid = (points: readonly Point[]): Point =>
  points[0]!.map((_, j) => sumBy(points, (point) => point[j]!) / points.length);

/** The points of each cluster. @throws ERR_CONFIG */
function readClusters(
  caller: string,
  [X, labels]: readonly [Data, LabelList],
  { sampleSize, randomState: seed = 1 }: SilhouetteOptions = {},
): Point[][] {
  const points = runToCompletion(readDenseRows(caller, X));
  const incomplete = points.findIndex((point) => point.some(Number.isNaN));
  if (incomplete >= 0)
    throw configError(`${caller} needs rows without missing values`, `one in row ${incomplete}`);
  const names = runToCompletion(readValues<unknown>(X, labels ?? [], 'labels'));
  const [order] = sampleSize
    ? drawShuffles(points.length, { seed, column: 0, repeats: 1 })
    : [upTo(points.length)];
  const rows = Array.from(order!).slice(0, sampleSize ?? Infinity);
  const clusters = [...groupBy(rows, (row) => String(names[row])).values()];
  if (clusters.length < 2 || clusters.length === rows.length)
    throw configError(`${caller} needs from 2 to ${rows.length - 1} clusters`, clusters.length);
  return clusters.map((members) => members.map((row) => points[row]!));
}

/**
 * The mean silhouette coefficient, from −1 to 1; higher is better. It takes quadratic time on the calling thread, so set
 * `sampleSize` for large data.
 * @example silhouetteScore(X, await new KMeans({ nClusters: 3 }).fitPredict(X));
 */
export function silhouetteScore(
  X: Data,
  labels: LabelList,
  options: SilhouetteOptions = {},
): number {
  rejectUnknownOptions('silhouetteScore', options, {
    sampleSize: true,
    randomState: 'number',
    metric: true,
  });
  checkCount('sampleSize', options.sampleSize ?? 1);
  if ((options.metric ?? 'euclidean') !== 'euclidean')
    throw configError("metric must be 'euclidean'", options.metric);
  const clusters = readClusters('silhouetteScore', [X, labels], options);
  const coefficients = clusters.flatMap((own) =>
    own.map((point) => {
      const sumDistances = (cluster: Point[]) =>
        sumBy(cluster, (other) => computeDistance(point, other));
      const within = sumDistances(own) / (own.length - 1);
      const nearest = minBy(clusters, (other) =>
        other === own ? Infinity : sumDistances(other) / other.length,
      );
      return (nearest - within) / Math.max(nearest, within) || 0;
    }),
  );
  return sumBy(coefficients) / coefficients.length;
}

function sumCentroidDistances(points: readonly Point[], power: number): number {
  const centroid = computeCentroid(points);
  return sumBy(points, (point) => computeDistance(point, centroid) ** power);
}

/** The Calinski–Harabasz index: the variance between clusters over that within them. Higher is better. */
export function calinskiHarabaszScore(X: Data, labels: LabelList): number {
  const clusters = readClusters('calinskiHarabaszScore', [X, labels]);
  const points = clusters.flat();
  const within = sumBy(clusters, (cluster) => sumCentroidDistances(cluster, 2));
  const between = sumCentroidDistances(points, 2) - within;
  return within === 0
    ? 1
    : (between * (points.length - clusters.length)) / (within * (clusters.length - 1));
}

/** The Davies–Bouldin index: the mean similarity of each cluster to the most similar one. Lower is better. */
export function daviesBouldinScore(X: Data, labels: LabelList): number {
  const clusters = readClusters('daviesBouldinScore', [X, labels]).map((points) => ({
    centroid: computeCentroid(points),
    radius: sumCentroidDistances(points, 1) / points.length,
  }));
  const total = sumBy(clusters, (a) =>
    maxBy(
      clusters,
      (b) => (a.radius + b.radius) / (computeDistance(a.centroid, b.centroid) || Infinity),
    ),
  );
  return total / clusters.length;
}
