// The distances of one row from dense points, by a kernel: for the library's one-row methods of neighbours and DBSCAN.
// The points pass through the workspace in chunks, so a model needs no second copy of them.
import { align } from '../../../engine/memory/address.ts';
import { openWorkspace } from '../../../engine/memory/workspace.ts';
import { metricCodes, type SearchMetric } from '../../neighbours/metric.ts';

/** Numbers of a chunk, which stays in the cache between its copy and the kernel. */
const chunkNumbers = 2 ** 13;

/** Returns a function for the distances of a chunk of points, from `first` on. Browsers have undefined in its place. */
export function scanDensePoints(query: Float32Array, points: Float32Array, metric: SearchMetric) {
  const { length: d } = query;
  const chunkPoints = align(chunkNumbers / d, 4);
  const pointsAt = align(d, 4);
  const distancesAt = pointsAt + chunkPoints * d;
  const { kernels, buffer } = openWorkspace(4 * (distancesAt + chunkPoints));
  const cells = new Float32Array(buffer);
  cells.set(query);
  return (first: number): Float32Array => {
    const chunk = points.subarray(first * d, (first + chunkPoints) * d);
    const count = chunk.length / d;
    cells.set(chunk, pointsAt);
    kernels.measurePoints(count, d, metricCodes[metric], 0, 4 * pointsAt, 4 * distancesAt);
    return cells.subarray(distancesAt, distancesAt + count);
  };
}
