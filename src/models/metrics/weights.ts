// Sample weights in metrics. A row of weight 2 counts as two rows, except in confidence intervals.
import { singleHostPeers, type Peers } from '../splits/peers.ts';
import { reduceSums } from './reduce-sums.ts';
import { forEachRange, runToCompletion, cellCost } from '../../base/steps.ts';
import { addExactly } from '../../base/exact-sum.ts';

/** A weight for each row; undefined if all rows count the same. */
export type RowWeights = Float64Array | undefined;

/** The total weight, and Kish's effective sample size (Σ w)² / Σ w², on which confidence intervals are based. */
export const summarizeWeights = (weights: RowWeights, rows: number) =>
  runToCompletion(reduceWeights(singleHostPeers, weights, rows));

/** `summarizeWeights` over all hosts, which have `rows` rows together. */
export function* reduceWeights(peers: Peers, weights: RowWeights, rows: number) {
  if (weights === undefined) return { total: rows, effectiveRows: rows };
  const sums = { total: [], squares: [] };
  yield* forEachRange(weights.length, cellCost, (first, last) => {
    for (const weight of weights.subarray(first, last)) {
      addExactly(sums.total, weight);
      addExactly(sums.squares, weight * weight);
    }
  });
  const { total, squares } = (yield* reduceSums(peers, [sums]))[0]!;
  return { total, effectiveRows: (total * total) / squares };
}
