// The trees of a saved model for explanations: each leaf's contribution to one score, and the weight of the training
// rows in each node.
import type { KernelContext } from '../../../engine/dataset/rows/row-index.ts';
import { allocateArray, f64 } from '../../core/solver/buffers.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { shap_prepare } from '../../../engine/memory/bindings/trees/shap.ts';
import { tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import type { TrainedModel } from '../../core/model.ts';
import { viewEncodings } from '../target-encoding/tensor.ts';
import { listDecodedTrees, type TreeView } from '../nodes.ts';
import type { TreesMetadata } from '../stored.ts';

export type WeightedTree = ReturnType<typeof createWeightedTree>;

export type TreeSummary = ReturnType<typeof summarizeTrees>;

/** The trees behind one score. Regression and two-class models have a single score; others have one per class. */
export type ScoreTrees = {
  readonly trees: readonly WeightedTree[];
  /** Offset that is added to all trees. */
  readonly offset: number;
};

/**
 * Runs `shap_prepare` on all trees. If they vote, `classIndex` is the class to explain. `means` has the mean of each
 * score. `inputs` are the columns that splits read; the `feature` of an encoding is the column that it encodes.
 */
export function summarizeTrees(
  host: KernelContext,
  trained: TrainedModel<TreesMetadata>,
  classIndex: number,
) {
  const { arena, kernels } = host;
  const { trees: length, features, outputs, link, classes, ...facts } = trained.facts;
  const at = (name: string) => tensorAddress(trained, name);
  const starts = arena.i32.subarray(at('starts') / 4);
  const counts = Array.from({ length }, (_, t) => starts[2 * t + 2]! - starts[2 * t]!);
  const encodings = viewEncodings(arena, trained);
  const columns = features + encodings.length;
  const allNumbers = arena.allocate(8 * starts[2 * length]!);
  const splits = allocateArray(host, f64(2 * columns)).fill(0);
  const subtrees = allocateArray(host, f64(3 * counts.reduce((a, b) => Math.max(a, b), 0)));
  const offset = classes.length === 0 ? facts.offset : 0;
  const means = new Array<number>(classes.length === 0 || link === 'votes' ? 1 : outputs).fill(
    offset,
  );
  const scale = link === 'votes' ? 1 / length : 1;
  const trees = counts.map((count, t) => {
    const first = starts[2 * t]!;
    const [tree, words] = [at('nodes') + 16 * first, at('words') + 4 * starts[2 * t + 1]!];
    const [notes, numbers] = [at('notes') + 8 * first, allNumbers + 8 * first];
    shap_prepare(kernels, {
      count,
      classIndex,
      scale,
      tree,
      words,
      notes,
      numbers,
      splits: splits.byteOffset,
      subtrees: subtrees.byteOffset,
    });
    means[t % means.length]! += subtrees[0]!;
    return { count, tree, words, numbers, height: subtrees[1]! };
  });
  const inputs = [];
  for (let column = 0; column < columns; column++) {
    if (splits[2 * column + 1] === 0) continue;
    const feature = column < features ? column : encodings[column - features]!.column;
    inputs.push({ column, feature, gain: splits[2 * column]! });
  }
  return { trees, means, offset, columns, inputs };
}

function createWeightedTree(tree: TreeView, numbers: Float64Array) {
  const { nodes, column, child, goesLeft } = tree;
  return {
    nodes,
    column,
    child,
    goesLeft,
    /** The largest value that goes left; undefined if the split is by a set of categories. */
    threshold: (node: number) => (tree.has(node, 'category') ? undefined : tree.value(node)),
    /** Share of a split's training rows that go left. */
    leftShare: (node: number) => numbers[node]!,
    /** What a leaf adds to the score. */
    value: (node: number) => numbers[node]!,
  };
}

/** Groups a model's trees by the score that they add to. */
export function readScoreTrees(
  arena: Arena,
  trained: TrainedModel<TreesMetadata>,
  { trees, means, offset }: TreeSummary,
): readonly ScoreTrees[] {
  const from = (name: string) => arena.i32.subarray(tensorAddress(trained, name) / 4);
  const values = { nodes: from('nodes'), starts: from('starts'), words: from('words') };
  const encodings = viewEncodings(arena, trained);
  const all = listDecodedTrees({ ...values, encodings }, trained.facts).map((tree, t) =>
    createWeightedTree(tree, arena.f64.subarray(trees[t]!.numbers / 8)),
  );
  return means.map((_, k) => ({ trees: all.filter((_tree, t) => t % means.length === k), offset }));
}
