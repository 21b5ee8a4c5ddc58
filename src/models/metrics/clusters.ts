// How compact and how well separated clusters are. The rows lie in the workspace as f64, cluster after cluster:
//
//   rows, then a centroid for each cluster      sums: a number for each row      distances of a strip of rows
import { maxBy, minBy, sumBy, upTo } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import { align } from '../../engine/memory/address.ts';
import { openWorkspace } from '../../engine/memory/workspace.ts';

/** Rows of one kernel call, which stay in the cache while the other rows pass by. */
const stripRows = 64;

/**
 * Lays out clusters of these sizes. The caller copies row i into `cells`, from i · `stride` on. `hasPairs`: true if rows are
 * compared with rows, and not only with centroids. @throws ERR_LIMIT
 */
export function allocateClusters(sizes: readonly number[], width: number, hasPairs: boolean) {
  let rows = 0;
  const ranges = sizes.map((size): Range => ({ first: rows, last: (rows += size) }));
  const stride = align(width, 2);
  // The kernel reads and writes whole tiles.
  const sumsAt = 8 * stride * (rows + sizes.length + 3);
  const distancesAt = sumsAt + 8 * rows;
  const distances = Math.max(2 * (rows + 3), stripRows * ((hasPairs ? rows : sizes.length) + 3));
  const { kernels, buffer } = openWorkspace(distancesAt + 8 * distances);
  const cells = new Float64Array(buffer).fill(0, 0, distancesAt / 8);
  return { ranges, rows, stride, sumsAt, distancesAt, kernels, cells };
}

export type Clusters = ReturnType<typeof allocateClusters>;

const countRows = ({ first, last }: Range) => last - first;

/** Passes each row of `from` to `visit`, with the address of its distances to the rows that `findTargets` gives for its strip. */
function forEachDistanceRow(
  { kernels, stride, distancesAt }: Clusters,
  from: Range,
  findTargets: (strip: Range) => Range,
  visit: (row: number, at: number, strip: Range) => void,
): void {
  for (let first = from.first; first < from.last; first += stripRows) {
    const strip = { first, last: Math.min(from.last, first + stripRows) };
    const targets = findTargets(strip);
    const [m, n] = [countRows(strip), countRows(targets)];
    const [X, Y, bytes] = [8 * stride * first, 8 * stride * targets.first, 8 * align(n, 4)];
    kernels.measurePairs(m, n, stride, X, Y, bytes, distancesAt);
    for (let i = 0; i < m; i++) visit(first + i, distancesAt + i * bytes, strip);
  }
}

/** For each row: the sum of its distances in its cluster, and its least mean distance to another cluster. */
type Separation = Readonly<Record<'within' | 'nearest', Float64Array>>;

const createSeparation = ({ rows }: Clusters): Separation => ({
  within: new Float64Array(rows),
  nearest: new Float64Array(rows).fill(Infinity),
});

/** Measures each pair once: a strip meets the rows from its own first one on, and `sums` collects the distances of the later ones. */
function measureEuclidean(clusters: Clusters): Separation {
  const { ranges, rows, kernels, cells, sumsAt } = clusters;
  const { within, nearest } = createSeparation(clusters);
  const sums = cells.subarray(sumsAt / 8, sumsAt / 8 + rows);
  const findTargets = ({ first }: Range) => ({ first, last: rows });
  ranges.forEach((own, k) => {
    forEachDistanceRow(clusters, own, findTargets, (row, at, strip) => {
      const origin = at - 8 * strip.first;
      within[row] = sums[row]! + kernels.f64_sum(own.last - strip.first, at);
      for (let other = k + 1; other < ranges.length; other++) {
        const { first, last } = ranges[other]!;
        const mean = kernels.f64_sum(last - first, origin + 8 * first) / (last - first);
        nearest[row] = Math.min(nearest[row]!, mean);
      }
      kernels.f64_axpy(rows - strip.last, 1, origin + 8 * strip.last, sumsAt + 8 * strip.last);
    });
    for (let row = own.last; row < rows; row++)
      nearest[row] = Math.min(nearest[row]!, sums[row]! / countRows(own));
    sums.fill(0, own.last);
  });
  return { within, nearest };
}

/** Stores the mean of some rows in the row `to`, which holds zeros. Equal rows have exactly their own mean. */
function storeCentroid({ kernels, stride }: Clusters, range: Range, to: number): void {
  const [origin, centroid] = [8 * stride * range.first, 8 * stride * to];
  for (let row = range.first + 1; row < range.last; row++) {
    kernels.f64_axpy(stride, 1, 8 * stride * row, centroid);
    kernels.f64_axpy(stride, -1, origin, centroid);
  }
  kernels.f64_scale(stride, 1 / countRows(range), centroid);
  kernels.f64_axpy(stride, 1, origin, centroid);
}

/** Stores the centroid of some rows in the row `to`, and returns the sums of their distances to it, and of the squares. */
function measureSpread(clusters: Clusters, range: Range, to: number) {
  const { kernels, stride, distancesAt: at } = clusters;
  const size = countRows(range);
  storeCentroid(clusters, range, to);
  const [centroid, rows] = [8 * stride * to, 8 * stride * range.first];
  kernels.measurePairs(1, size, stride, centroid, rows, 8 * align(size, 4), at);
  return { size, sum: kernels.f64_sum(size, at), squares: kernels.f64_dot(size, at, at) };
}

const measureSpreads = (clusters: Clusters) =>
  clusters.ranges.map((range, k) => measureSpread(clusters, range, clusters.rows + k));

const locateCentroids = ({ rows, ranges }: Clusters): Range => ({
  first: rows,
  last: rows + ranges.length,
});

/**
 * For rows of length 1, 1 − x·y = ‖x − y‖² / 2. Its mean over a cluster follows from the cluster's centroid and variance,
 * so no pairs are needed. A row of zeros has the distance 1 from all others, as in scikit-learn.
 */
function measureCosine(clusters: Clusters): Separation {
  const { ranges, rows, kernels, stride, cells } = clusters;
  const zeros = new Uint8Array(rows).map((_, row) => {
    const at = 8 * stride * row;
    const length = Math.sqrt(kernels.f64_dot(stride, at, at));
    if (length > 0) kernels.f64_scale(stride, 1 / length, at);
    return Number(length === 0);
  });
  const variances = measureSpreads(clusters).map(({ squares, size }, k) => {
    const members = zeros.subarray(ranges[k]!.first, ranges[k]!.last);
    return (squares + members.reduce((sum, isZero) => sum + isZero)) / size;
  });
  const { within, nearest } = createSeparation(clusters);
  const findTargets = () => locateCentroids(clusters);
  ranges.forEach((own, k) =>
    forEachDistanceRow(clusters, own, findTargets, (row, at) => {
      const findMean = (to: number) =>
        (cells[at / 8 + to]! ** 2 + variances[to]! + zeros[row]!) / 2;
      within[row] = findMean(k) * countRows(own) - zeros[row]!;
      nearest[row] = minBy(upTo(ranges.length), (to) => (to === k ? Infinity : findMean(to)));
    }),
  );
  return { within, nearest };
}

export const silhouetteMetrics = { euclidean: measureEuclidean, cosine: measureCosine };

/** The mean silhouette coefficient. That of a row which is alone in its cluster is 0. */
export function computeSilhouette(clusters: Clusters, metric: keyof typeof silhouetteMetrics) {
  const { within, nearest } = silhouetteMetrics[metric](clusters);
  let sum = 0;
  for (const { first, last } of clusters.ranges) {
    for (let row = first; row < last && last - first > 1; row++) {
      const [a, b] = [within[row]! / (last - first - 1), nearest[row]!];
      sum += (b - a) / Math.max(a, b) || 0;
    }
  }
  return sum / clusters.rows;
}

export function computeCalinskiHarabasz(clusters: Clusters): number {
  const [{ rows }, spreads] = [clusters, measureSpreads(clusters)];
  const within = sumBy(spreads, ({ squares }) => squares);
  const total = measureSpread(clusters, { first: 0, last: rows }, rows + spreads.length).squares;
  return within === 0
    ? 1
    : ((total - within) * (rows - spreads.length)) / (within * (spreads.length - 1));
}

export function computeDaviesBouldin(clusters: Clusters): number {
  const radii = measureSpreads(clusters).map(({ sum, size }) => sum / size);
  const [{ rows, cells }, centroids] = [clusters, locateCentroids(clusters)];
  const indices = upTo(radii.length);
  let total = 0;
  forEachDistanceRow(
    clusters,
    centroids,
    () => centroids,
    (row, at) => {
      const radius = radii[row - rows]!;
      total += maxBy(indices, (k) => (radius + radii[k]!) / (cells[at / 8 + k]! || Infinity));
    },
  );
  return total / radii.length;
}
