// Metrics of how compact and how well separated clusters are.
import { configError } from '../../../base/errors.ts';
import { groupBy, upTo } from '../../../base/lists.ts';
import { drawShuffles } from '../../../models/explain/sample.ts';
import {
  allocateClusters,
  computeCalinskiHarabasz,
  computeDaviesBouldin,
  computeSilhouette,
  silhouetteMetrics,
  type Clusters,
} from '../../../models/metrics/clusters.ts';
import { openDenseRows } from '../inputs/dense-rows.ts';
import { checkCount } from '../fitted/explain-request.ts';
import type { LabelList } from '../inputs/labels.ts';
import { checkExtraArguments, rejectUnknownOptions } from '../options/resolve-options.ts';
import { readValues, type Data } from '../inputs/selection.ts';
import { runToCompletion } from '../../../base/steps.ts';

/** Options of `silhouetteScore`. */
export type SilhouetteOptions = {
  /** Uses a random sample of this many rows. Default: all. */
  readonly sampleSize?: number;
  /** Random seed of the sample. Default: 1. */
  readonly randomState?: number;
  /** The distance between rows. Default: `'euclidean'`. */
  readonly metric?: 'euclidean' | 'cosine';
};

/** Checks all rows, and copies those of the sample for the kernels. @throws ERR_CONFIG */
function readClusters(
  caller: string,
  [X, labels]: readonly [Data, LabelList],
  { sampleSize, randomState = 1, metric }: SilhouetteOptions = {},
): Clusters {
  const dense = runToCompletion(openDenseRows(caller, X));
  const names = runToCompletion(readValues<unknown>(X, labels ?? [], 'labels'));
  const [order] = sampleSize
    ? drawShuffles(dense.rows, { seed: randomState, column: 0, repeats: 1 })
    : [upTo(dense.rows)];
  const rows = Array.from(order!).slice(0, sampleSize ?? Infinity);
  const members = [...groupBy(rows, (row) => String(names[row])).values()];
  const clusters = allocateClusters(
    members.map(({ length }) => length),
    dense.width,
    metric === 'euclidean',
  );
  const places = new Int32Array(dense.rows).fill(-1);
  members.forEach((list, k) =>
    list.forEach((row, i) => (places[row] = clusters.ranges[k]!.first + i)),
  );
  const unsampled = new Float64Array(dense.width);
  places.forEach((place, row) => {
    const into = place < 0 ? unsampled : clusters.cells;
    if (!dense.copyRow(row, into, Math.max(0, place) * clusters.stride))
      throw configError(`${caller} needs rows without missing values`, `one in row ${row}`);
  });
  if (members.length < 2 || members.length === rows.length)
    throw configError(`${caller} needs from 2 to ${rows.length - 1} clusters`, members.length);
  return clusters;
}

/**
 * The mean silhouette coefficient, from −1 to 1; higher is better. It runs on the calling thread. With the Euclidean
 * distance it takes quadratic time, so set `sampleSize` for large data.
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
  const metric = options.metric ?? 'euclidean';
  if (!Object.hasOwn(silhouetteMetrics, metric))
    throw configError("metric must be 'euclidean' or 'cosine'", metric);
  return computeSilhouette(
    readClusters('silhouetteScore', [X, labels], { ...options, metric }),
    metric,
  );
}

/** The Calinski–Harabasz index: the variance between clusters over that within them. Higher is better. */
export function calinskiHarabaszScore(X: Data, labels: LabelList): number;
export function calinskiHarabaszScore(X: Data, labels: LabelList, ...extra: unknown[]): number {
  checkExtraArguments('calinskiHarabaszScore', extra);
  return computeCalinskiHarabasz(readClusters('calinskiHarabaszScore', [X, labels]));
}

/** The Davies–Bouldin index: the mean similarity of each cluster to the most similar one. Lower is better. */
export function daviesBouldinScore(X: Data, labels: LabelList): number;
export function daviesBouldinScore(X: Data, labels: LabelList, ...extra: unknown[]): number {
  checkExtraArguments('daviesBouldinScore', extra);
  return computeDaviesBouldin(readClusters('daviesBouldinScore', [X, labels]));
}
