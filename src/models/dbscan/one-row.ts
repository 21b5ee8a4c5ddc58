// Finds the cluster of one row, in the caller's thread: that of the nearest core point, if it is within `eps`.
import { createPointFinder, type DenseScan } from '../neighbours/one-row.ts';
import type { PointFacts } from '../neighbours/stored.ts';
import type { Tensors } from '../store/tensors.ts';

/** The points of the model are its core points, and their targets are their clusters. */
export type DbscanFacts = PointFacts & {
  readonly eps: number;
  readonly nClusters: number;
};

export const noise = -1;

/** Without remainders, distances are roots of squares in f32. */
export const isWithin = (
  distance: number,
  { eps, rangeFactor = 1, hasRemainders }: DbscanFacts,
): boolean =>
  hasRemainders
    ? distance <= eps
    : rangeFactor * distance <= Math.sqrt(Math.fround((rangeFactor * eps) ** 2));

export function createDbscanPredictor(
  facts: DbscanFacts & { readonly scale: number },
  tensors: Tensors,
  scan?: DenseScan,
): (row: ArrayLike<number>) => number[] {
  const [find, clusters] = [createPointFinder(facts, tensors, scan), tensors.integers('targets')];
  return (row) => {
    const { distances, indices } = find(row, 1);
    return [isWithin(distances[0] ?? NaN, facts) ? clusters[indices[0]!]! : noise];
  };
}
