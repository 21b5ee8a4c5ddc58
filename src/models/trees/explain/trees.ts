// The trees of a saved model for explanations: each leaf's contribution to one score, and the weight of the training
// rows in each node.
import type { Arena } from '../../../engine/memory/arena.ts';
import { tensorAddress } from '../../core/warm-start-checks.ts';
import type { TrainedModel } from '../../core/model.ts';
import { viewEncodings } from '../target-encoding/tensor.ts';
import { listDecodedTrees, type TreeView } from '../nodes.ts';
import type { TreesMetadata } from '../stored.ts';

export type WeightedTree = ReturnType<typeof createWeightedTree>;

/** Share of a node's training rows that go to a child; 0.5 if the node's weight is unknown or 0. */
export const childShare = (tree: WeightedTree, child: number, node: number): number =>
  tree.weight(node) > 0 ? tree.weight(child) / tree.weight(node) : 0.5;

/** The trees behind one score. Regression and two-class models have a single score; others have one per class. */
export type ScoreTrees = {
  readonly trees: readonly WeightedTree[];
  /** Offset that is added to all trees. */
  readonly offset: number;
};

/** Weights of the nodes. LightGBM may omit a split's weight; it is then computed as the sum over its children. */
function nodeWeights({ nodes, column, child }: TreeView, notes: Float32Array): Float64Array {
  const weights = Float64Array.from({ length: nodes }, (_, node) => notes[2 * node + 1]!);
  // Children have larger numbers than their parent.
  for (let node = nodes - 1; node >= 0; node--) {
    if (column(node) < 0 || weights[node] !== 0) continue;
    weights[node] = weights[child(node)]! + weights[child(node) + 1]!;
  }
  return weights;
}

/** `leafValues`: what each leaf adds to the score. */
function createWeightedTree(tree: TreeView, notes: Float32Array, leafValues: Float64Array) {
  const weights = nodeWeights(tree, notes);
  const { nodes, column, child, goesLeft } = tree;
  return {
    nodes,
    column,
    child,
    goesLeft,
    /** The largest value that goes left; undefined if the split is by a set of categories. */
    threshold: (node: number) => (tree.has(node, 'category') ? undefined : tree.value(node)),
    gain: (node: number) => notes[2 * node]!,
    /** Weight of the training rows in the node. */
    weight: (node: number) => weights[node]!,
    value: (node: number) => leafValues[node]!,
  };
}

/** Groups a model's trees by the score that they add to. If the trees vote, `classIndex` is the class to explain. */
export function readScoreTrees(
  arena: Arena,
  trained: TrainedModel,
  classIndex: number,
): readonly ScoreTrees[] {
  const { trees, features, outputs, link, offset, classes } = trained.facts as TreesMetadata;
  const from = (name: string) => arena.i32.subarray(tensorAddress(trained, name) / 4);
  const share = link === 'votes' ? 1 / trees : 1;
  let notes = tensorAddress(trained, 'notes') / 4;
  const values = { nodes: from('nodes'), starts: from('starts'), words: from('words') };
  const encodings = viewEncodings(arena, trained);
  const all = listDecodedTrees({ ...values, encodings }, { trees, features }).map((tree) => {
    const leafValue = (node: number) => {
      const votes = tree.votes(node);
      return votes ? (votes.find(([to]) => to === classIndex)?.[1] ?? 0) : tree.value(node);
    };
    const leafValues = Float64Array.from(
      { length: tree.nodes },
      (_, node) => share * leafValue(node),
    );
    const treeStats = arena.f32.subarray(notes, (notes += 2 * tree.nodes));
    return createWeightedTree(tree, treeStats, leafValues);
  });
  if (classes.length === 0) return [{ trees: all, offset }];
  const scores = link === 'votes' ? 1 : outputs;
  return Array.from({ length: scores }, (_, k) => {
    return { trees: all.filter((_tree, t) => t % scores === k), offset: 0 };
  });
}
