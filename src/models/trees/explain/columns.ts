// Partial dependence in a tree model: the mean score for each value of a column, averaged over the other columns of
// the training data (Friedman 2001, section 8.2).
import type { ScoreTrees, WeightedTree } from './trees.ts';

/** At most `maxCount` evenly spaced items, with the first and the last. */
export function thin<T>(items: readonly T[], maxCount: number): readonly T[] {
  if (items.length <= maxCount) return items;
  return Array.from(
    { length: maxCount },
    (_, i) => items[Math.round((i * (items.length - 1)) / (maxCount - 1))]!,
  );
}

/** Thresholds of a column's splits, at most `maxCount` of them, evenly chosen. */
export function listThresholds(
  trees: readonly WeightedTree[],
  column: number,
  maxCount: number,
): readonly number[] {
  const thresholds = new Set<number>();
  for (const tree of trees) {
    for (let node = 0; node < tree.nodes; node++) {
      const threshold = tree.column(node) === column ? tree.threshold(node) : undefined;
      if (threshold !== undefined && Number.isFinite(threshold)) thresholds.add(threshold);
    }
  }
  return thin(
    [...thresholds].sort((a, b) => a - b),
    maxCount,
  );
}

/** The mean score for each of the given values of a column. */
export function partialDependence(
  { trees, offset }: ScoreTrees,
  column: number,
  values: readonly number[],
): Float64Array {
  const scores = new Float64Array(values.length).fill(offset);
  const visit = (
    tree: WeightedTree,
    node: number,
    weight: number,
    indices: readonly number[],
  ): void => {
    if (indices.length === 0 || weight === 0) return;
    const splitColumn = tree.column(node);
    if (splitColumn < 0) {
      const value = weight * tree.value(node);
      for (const i of indices) scores[i]! += value;
      return;
    }
    const child = tree.child(node);
    if (splitColumn === column) {
      const left = indices.filter((i) => tree.goesLeft(node, values[i]!));
      visit(tree, child, weight, left);
      const right = indices.filter((i) => !tree.goesLeft(node, values[i]!));
      return visit(tree, child + 1, weight, right);
    }
    const share = tree.leftShare(node);
    visit(tree, child, weight * share, indices);
    visit(tree, child + 1, weight * (1 - share), indices);
  };
  for (const tree of trees) visit(tree, 0, 1, [...values.keys()]);
  return scores;
}
