// The cost of a point as the medoid of its cluster: Σ_j weight_j · distance(point, j), over the cluster's members.
import { hsum } from '../simd';
import { addSquare } from './near-distance';
import { MANHATTAN, toDistance } from './near-metric';
import { sparseDistance } from './near-sparse';

/** ‖x − y‖² or ‖x − y‖₁. */
// @ts-ignore: decorator
@inline
function denseDistance(isManhattan: bool, rowBytes: usize, x: usize, y: usize): f32 {
  let sums = f32x4.splat(0), j: usize = 0;
  for (; j + 16 <= rowBytes; j += 16) {
    const difference = f32x4.sub(v128.load(x + j), v128.load(y + j));
    sums = isManhattan ? f32x4.add(sums, f32x4.abs(difference)) : addSquare(sums, difference);
  }
  let sum = hsum(sums);
  for (; j < rowBytes; j += 4) {
    const difference = load<f32>(x + j) - load<f32>(y + j);
    sum += isManhattan ? abs(difference) : difference * difference;
  }
  return sum;
}

/** members: `count` points (i32). weights: one for each point (f32). starts: 0 for dense points, else as in near-sparse.ts. */
export function medoid_cost(
  point: i32, count: i32, members: usize, weights: usize, d: i32, metric: i32, points: usize, starts: usize, columns: usize,
): f64 {
  const isManhattan = metric == MANHATTAN, rowBytes = <usize>d << 2;
  let cost: f64 = 0;
  for (; count > 0; count--, members += 4) {
    const member = load<usize>(members);
    let rank: f32;
    if (starts) {
      const p = starts + (<usize>point << 2), q = starts + (member << 2), x = load<usize>(p) << 2, y = load<usize>(q) << 2;
      const xEnd = load<usize>(p, 4) << 2, yEnd = load<usize>(q, 4) << 2;
      rank = sparseDistance(isManhattan, columns + x, columns + xEnd, points + x, columns + y, columns + yEnd, points + y);
    } else rank = denseDistance(isManhattan, rowBytes, points + <usize>point * rowBytes, points + member * rowBytes);
    cost += <f64>load<f32>(weights + (member << 2)) * <f64>toDistance(metric, rank);
  }
  return cost;
}
