// A decision tree as parallel arrays, in the units of the training data, for programs that draw or analyse it.
import { sumBy, upTo } from '../../base/lists.ts';
import type { SampleFacts } from '../core/model.ts';
import { getLabelOffset } from '../core/prepare/label-offset.ts';
import type { Tensors } from '../store/tensors.ts';
import { listDecodedTrees, type TreeView } from '../trees/nodes.ts';
import { readTreeValues } from '../trees/one-row.ts';
import type { TreesMetadata } from '../trees/stored.ts';
import { getOffset, type Field } from './fields.ts';
import { nameColumns, nameLeftCategories, readShares } from './rules.ts';

type Facts = SampleFacts & TreesMetadata;

/** The nodes of a decision tree. Node 0 is the root, and children come after their parent. It can be serialized as JSON. */
export type Tree = {
  /** The number of nodes, which is the length of every list but `featureNames`. */
  readonly nodeCount: number;
  /** The number of leaves. */
  readonly nLeaves: number;
  /** The largest number of splits between the root and a leaf. */
  readonly maxDepth: number;
  /** The left child; −1 for a leaf. */
  readonly childrenLeft: readonly number[];
  /** The right child; −1 for a leaf. */
  readonly childrenRight: readonly number[];
  /** The feature of a split, as an index into `featureNames`; −2 for a leaf. */
  readonly feature: readonly number[];
  /** The names of the features, as `exportText` prints them. */
  readonly featureNames: readonly string[];
  /** Values up to this go left; a date counts days since 1970, January is 1, and so is true. −2 for a leaf, or a split on categories. */
  readonly threshold: readonly number[];
  /** The categories that go left; null for a leaf, or a split on numbers. */
  readonly categories: readonly (readonly string[] | null)[];
  /** True if missing values go left. */
  readonly missingGoToLeft: readonly boolean[];
  /** The number of the node's training rows, or of their draws in a bootstrap sample. With weights, it is proportional to their sum. */
  readonly weightedNNodeSamples: readonly number[];
  /** The node's prediction: the share of each class, or the mean target as a list of one number. */
  readonly value: readonly (readonly number[])[];
};

/** scikit-learn's markers. */
const [noChild, noSplit] = [-1, -2];

/** Trees count months from 0. */
const getOrigin = (feature: Field['feature']) =>
  feature?.part?.of === 'month' ? 1 : getOffset(feature);

const readFirstTree = (facts: Facts, tensors: Tensors) =>
  listDecodedTrees(readTreeValues(facts, tensors), facts)[0]!;

/** The depth of the first tree, and its number of leaves. */
export function measureTree(facts: Facts, tensors: Tensors) {
  const tree = readFirstTree(facts, tensors);
  let [maxDepth, nLeaves] = [-1, 0];
  for (let level = [0]; level.length > 0; maxDepth++) {
    const splits = level.filter((node) => tree.column(node) >= 0);
    nLeaves += level.length - splits.length;
    level = splits.flatMap((node) => [tree.child(node), tree.child(node) + 1]);
  }
  return { maxDepth, nLeaves };
}

function readLeaf(tree: TreeView, node: number, facts: Facts): number[] {
  const votes = tree.votes(node);
  if (votes === undefined) return [getLabelOffset(facts) + facts.offset + tree.value(node)];
  return readShares(votes, facts.classes.length);
}

/** Only leaves store a value. That of a split is the weighted mean of its children's. */
function computeValues(tree: TreeView, weights: readonly number[], facts: Facts): number[][] {
  const values = new Array<number[]>(tree.nodes);
  for (let node = tree.nodes - 1; node >= 0; node--) {
    const children = [tree.child(node), tree.child(node) + 1];
    const average = (_: number, k: number) =>
      sumBy(children, (child) => weights[child]! * values[child]![k]!) /
      sumBy(children, (child) => weights[child]!);
    values[node] =
      tree.column(node) < 0 ? readLeaf(tree, node, facts) : values[children[0]!]!.map(average);
  }
  return values;
}

/** The first tree of a model. */
export function describeTree(facts: Facts, tensors: Tensors): Tree {
  const [tree, fields] = [readFirstTree(facts, tensors), nameColumns(facts)];
  const [nodes, notes] = [upTo(tree.nodes), tensors.floats('notes')];
  const weights = nodes.map((node) => notes[2 * node + 1]!);
  const mapSplits = <T>(forLeaf: T, read: (node: number) => T) =>
    nodes.map((node) => (tree.column(node) < 0 ? forLeaf : read(node)));
  const getFeature = (node: number) => fields.get(tree.column(node))!.feature;
  // A split between known and missing values has an infinite threshold, which JSON lacks.
  const readThreshold = (node: number) =>
    Math.min(getOrigin(getFeature(node)) + tree.value(node), Number.MAX_VALUE);
  return {
    nodeCount: tree.nodes,
    ...measureTree(facts, tensors),
    childrenLeft: mapSplits(noChild, tree.child),
    childrenRight: mapSplits(noChild, (node) => tree.child(node) + 1),
    feature: mapSplits(noSplit, tree.column),
    featureNames: upTo(facts.features).map((j) => fields.get(j)?.name ?? `x${j}`),
    threshold: mapSplits(noSplit, (node) =>
      tree.has(node, 'category') ? noSplit : readThreshold(node),
    ),
    categories: mapSplits(null, (node) =>
      tree.has(node, 'category') ? nameLeftCategories(tree, node, getFeature(node)) : null,
    ),
    missingGoToLeft: mapSplits(false, (node) => tree.has(node, 'missingLeft')),
    weightedNNodeSamples: weights,
    value: computeValues(tree, weights, facts),
  };
}
