// The library's search for the neighbours of one row: that of one-row.ts, with a kernel for the distances of dense points.
// The points pass through the workspace in chunks, so a model needs no second copy of them.
import { align } from '../../engine/memory/address.ts';
import { openWorkspace } from '../../engine/memory/workspace.ts';
import type { DenseScan } from './one-row.ts';

/** Numbers of a chunk, which stays in the cache between its copy and the kernel. */
const chunkNumbers = 2 ** 13;

export const scanDensePoints: DenseScan | undefined = (query, points, isManhattan) => {
  const { length: d } = query;
  const chunkPoints = align(chunkNumbers / d, 4);
  const pointsAt = align(d, 4);
  const distancesAt = pointsAt + chunkPoints * d;
  const { kernels, buffer } = openWorkspace(4 * (distancesAt + chunkPoints));
  const cells = new Float32Array(buffer);
  cells.set(query);
  return (first) => {
    const chunk = points.subarray(first * d, (first + chunkPoints) * d);
    const count = chunk.length / d;
    cells.set(chunk, pointsAt);
    kernels.measurePoints(count, d, Number(isManhattan), 0, 4 * pointsAt, 4 * distancesAt);
    return cells.subarray(distancesAt, distancesAt + count);
  };
};
