// Random trees, and their expected predictions and Shapley values by definition.
import { createPrng } from '../../src/base/prng.ts';
import type { WeightedTree } from '../../src/models/trees/explain/trees.ts';

export const columns = 4;

type PlainNode = {
  column: number;
  threshold: number;
  child: number;
  weight: number;
  value: number;
};

/** A tree of random splits; columns come again below each other. */
export function drawTree(seed: number, depth: number): WeightedTree {
  const prng = createPrng(seed);
  const nodes: PlainNode[] = [{ column: -1, threshold: 0, child: 0, weight: 64, value: 0 }];
  const grow = (at: number, level: number) => {
    const node = nodes[at]!;
    node.value = Math.fround(prng.uniform() * 10);
    if (level === depth || (level > 1 && prng.below(4) === 0)) return;
    const share = (1 + prng.below(7)) / 8;
    Object.assign(node, {
      column: prng.below(columns),
      threshold: prng.uniform(),
      child: nodes.length,
    });
    for (const part of [share, 1 - share]) {
      nodes.push({ column: -1, threshold: 0, child: 0, weight: node.weight * part, value: 0 });
    }
    grow(node.child, level + 1);
    grow(node.child + 1, level + 1);
  };
  grow(0, 0);
  return {
    nodes: nodes.length,
    column: (node) => nodes[node]!.column,
    child: (node) => nodes[node]!.child,
    goesLeft: (node, x) => x <= nodes[node]!.threshold,
    threshold: (node) => nodes[node]!.threshold,
    leftShare: (node) => nodes[nodes[node]!.child]!.weight / nodes[node]!.weight,
    value: (node) => nodes[node]!.value,
  };
}

/** The mean of a tree where some columns of a row are known. */
export function expectTree(
  tree: WeightedTree,
  row: readonly number[],
  set: number,
  node = 0,
): number {
  const column = tree.column(node);
  if (column < 0) return tree.value(node);
  const child = tree.child(node);
  if ((set >> column) & 1) {
    return expectTree(tree, row, set, tree.goesLeft(node, row[column]!) ? child : child + 1);
  }
  const share = tree.leftShare(node);
  return (
    share * expectTree(tree, row, set, child) + (1 - share) * expectTree(tree, row, set, child + 1)
  );
}

const factorial = (n: number): number => (n < 2 ? 1 : n * factorial(n - 1));
const size = (set: number): number => (set === 0 ? 0 : (set & 1) + size(set >> 1));

/** Sums over all subsets of the other columns. */
export function computeShapleyValue(
  tree: WeightedTree,
  row: readonly number[],
  column: number,
): number {
  let sum = 0;
  for (let set = 0; set < 2 ** columns; set++) {
    if ((set >> column) & 1) continue;
    const weight = (factorial(size(set)) * factorial(columns - size(set) - 1)) / factorial(columns);
    sum += weight * (expectTree(tree, row, set | (1 << column)) - expectTree(tree, row, set));
  }
  return sum;
}
