// Column effects in a tree model: share of the total gain, and partial dependence. The latter is the mean score for
// each value of a column, averaged over the other columns of the training data (Friedman 2001, section 8.2).
import { shareOf, type Explained, type Tree } from './trees.ts';

/** Share of each column in the gains of all splits. */
export function gainsOf(trees: readonly Tree[], columns: number): Float64Array {
  const gains = new Float64Array(columns);
  for (const tree of trees) {
    for (let node = 0; node < tree.nodes; node++) {
      if (tree.column(node) >= 0) gains[tree.column(node)]! += tree.gain(node);
    }
  }
  const all = gains.reduce((sum, gain) => sum + gain, 0);
  return gains.map((gain) => (all > 0 ? gain / all : 0));
}

/** Thresholds of a column's splits, at most `most` of them, evenly chosen. */
export function thresholdsOf(trees: readonly Tree[], column: number, most: number): number[] {
  const found = new Set<number>();
  for (const tree of trees) {
    for (let node = 0; node < tree.nodes; node++) {
      const own = tree.column(node) === column ? tree.threshold(node) : undefined;
      if (own !== undefined && Number.isFinite(own)) found.add(own);
    }
  }
  const all = [...found].sort((a, b) => a - b);
  if (all.length <= most) return all;
  return Array.from(
    { length: most },
    (_, i) => all[Math.round((i * (all.length - 1)) / (most - 1))]!,
  );
}

/** The mean score for each of the given values of a column. */
export function dependenceOf(
  { trees, offset }: Explained,
  column: number,
  values: readonly number[],
): Float64Array {
  const scores = new Float64Array(values.length).fill(offset);
  const visit = (tree: Tree, node: number, weight: number, some: readonly number[]): void => {
    if (some.length === 0 || weight === 0) return;
    const own = tree.column(node);
    if (own < 0) {
      const value = weight * tree.value(node);
      for (const i of some) scores[i]! += value;
      return;
    }
    const child = tree.child(node);
    if (own === column) {
      const left = some.filter((i) => tree.goesLeft(node, values[i]!));
      visit(tree, child, weight, left);
      const right = some.filter((i) => !tree.goesLeft(node, values[i]!));
      return visit(tree, child + 1, weight, right);
    }
    const share = shareOf(tree, child, node);
    visit(tree, child, weight * share, some);
    visit(tree, child + 1, weight * (1 - share), some);
  };
  for (const tree of trees) visit(tree, 0, 1, [...values.keys()]);
  return scores;
}
