// SHAP values of one row without kernels, for pages. assembly/trees/shap.ts has the formulas, and does the same for many rows.
import type { Steps } from '../../../base/steps.ts';
import type { Tensors } from '../../store/tensors.ts';
import { listDecodedTrees, type TreeView } from '../nodes.ts';
import { readTreeValues } from '../one-row.ts';
import type { TreesMetadata } from '../stored.ts';
import { getQuadratureRule } from './quadrature.ts';
import { createScoreTransform } from './score-transform.ts';

/** Adds each split's share of the weight that goes left, and the tree's height. `notes`: those of its nodes. */
function weighTree(tree: TreeView, notes: Float32Array) {
  const [shares, weights] = [new Float64Array(tree.nodes), new Float64Array(tree.nodes)];
  const heights = new Int32Array(tree.nodes);
  for (let node = tree.nodes - 1; node >= 0; node--) {
    weights[node] = notes[2 * node + 1]!;
    if (tree.column(node) < 0) continue;
    const left = tree.child(node);
    weights[node] ||= weights[left]! + weights[left + 1]!;
    shares[node] = weights[node]! > 0 ? Math.min(1, weights[left]! / weights[node]!) : 0.5;
    heights[node] = 1 + Math.max(heights[left]!, heights[left + 1]!);
  }
  return { ...tree, shares, height: heights[0]! };
}

type Tree = ReturnType<typeof weighTree>;
type LeafReader = (tree: Tree, node: number) => number;

function computeMean(tree: Tree, readLeaf: LeafReader, node = 0): number {
  if (tree.column(node) < 0) return readLeaf(tree, node);
  const [left, share] = [tree.child(node), tree.shares[node]!];
  return (
    share * computeMean(tree, readLeaf, left) + (1 - share) * computeMean(tree, readLeaf, left + 1)
  );
}

function findLeaf(tree: Tree, row: Float32Array): number {
  let node = 0;
  while (tree.column(node) >= 0)
    node = tree.child(node) + Number(!tree.goesLeft(node, row[tree.column(node)]!));
  return node;
}

/** In place of a feature's z, once the row has left the path at a split on that feature. */
const offPath = -1;

/** Returns a function that adds a tree's term of the quadrature at the point `q` to `values`. */
function createTermAdder(row: Float32Array, readLeaf: LeafReader, values: Float64Array) {
  const products = new Float64Array(row.length).fill(1);
  function visit(tree: Tree, q: number, node: number, reach: number): number {
    const column = tree.column(node);
    if (column < 0) return readLeaf(tree, node);
    const [s, z] = [tree.shares[node]!, products[column]!];
    const isLeft = z !== offPath && tree.goesLeft(node, row[column]!);
    const isRight = z !== offPath && !isLeft;
    const f = q + (1 - q) * z;
    const away = z * (isLeft ? 1 - s : -s);
    const r = z === offPath ? s : Number(isLeft) - ((1 - q) * away) / f;
    products[column] = isLeft ? z * s : offPath;
    const left = visit(tree, q, tree.child(node), reach * r);
    products[column] = isRight ? z * (1 - s) : offPath;
    const right = visit(tree, q, tree.child(node) + 1, reach * (1 - r));
    products[column] = z;
    if (z !== offPath) values[column]! += (reach * away * (left - right)) / f ** 2;
    return right + r * (left - right);
  }
  return (tree: Tree, q: number, weight: number) => void visit(tree, q, 0, weight);
}

/** Returns a function for the mean score, and for the SHAP value of each column of a row. */
export function createTreeShap(facts: TreesMetadata, tensors: Tensors) {
  const { link, classes, features } = facts;
  const stored = readTreeValues(facts, tensors);
  const trees = listDecodedTrees(stored, facts).map((tree, t) =>
    weighTree(tree, tensors.floats('notes').subarray(2 * stored.starts[2 * t]!)),
  );
  const width = classes.length === 0 || link === 'votes' ? 1 : facts.outputs;
  const scale = link === 'votes' ? 1 / trees.length : 1;
  function sumTrees(getValue: (tree: Tree) => number): number[] {
    const sums = new Array<number>(width).fill(classes.length === 0 ? facts.offset : 0);
    trees.forEach((tree, t) => (sums[t % width]! += getValue(tree)));
    return sums;
  }
  const meansByClass: number[][] = [];
  return function* (
    row: Float32Array,
    classIndex: number,
  ): Steps<{ readonly mean: number; readonly values: Float64Array }> {
    const readLeaf: LeafReader = (tree, node) => {
      const votes = tree.votes(node);
      return (
        scale * (votes ? (votes.find(([to]) => to === classIndex)?.[1] ?? 0) : tree.value(node))
      );
    };
    const means = (meansByClass[classIndex] ??= sumTrees((tree) => computeMean(tree, readLeaf)));
    const scores = sumTrees((tree) => readLeaf(tree, findLeaf(tree, row)));
    const transform = createScoreTransform({ link, classes, classIndex });
    const factors = transform.factors(means, scores);
    const values = new Float64Array(features);
    const addTerm = createTermAdder(row, readLeaf, values);
    for (const [t, tree] of trees.entries()) {
      for (const terms of getQuadratureRule(Math.min(tree.height, features)))
        for (let i = 0; i < 4; i++) addTerm(tree, terms[i]!, terms[4 + i]! * factors[t % width]!);
      yield;
    }
    return { mean: transform.apply(means), values };
  };
}
