// Column effects in a tree model: share of the total gain, and partial dependence. The latter is the mean score for
// each value of a column, averaged over the other columns of the training data (Friedman 2001, section 8.2).
import { childShare, type ScoreTrees, type WeightedTree } from './trees.ts';

/** Share of each column in the gains of all splits. */
export function computeGainShares(trees: readonly WeightedTree[], columns: number): Float64Array {
  const gains = new Float64Array(columns);
  for (const tree of trees) {
    for (let node = 0; node < tree.nodes; node++) {
      if (tree.column(node) >= 0) gains[tree.column(node)]! += tree.gain(node);
    }
  }
  const total = gains.reduce((sum, gain) => sum + gain, 0);
  return gains.map((gain) => (total > 0 ? gain / total : 0));
}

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
    const share = childShare(tree, child, node);
    visit(tree, child, weight * share, indices);
    visit(tree, child + 1, weight * (1 - share), indices);
  };
  for (const tree of trees) visit(tree, 0, 1, [...values.keys()]);
  return scores;
}
