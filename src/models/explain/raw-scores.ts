// The scores behind a prediction, for one loaded row: a classifier's margins, the leaves of trees, and the distances to cluster centers.
import { upTo } from '../../base/lists.ts';
import type { SampleRow } from '../../engine/dataset/rows/samples.ts';
import { createKernelScorer } from '../linear/svm/kernel/one-row.ts';
import { createTensorLookup, type Tensors } from '../store/tensors.ts';
import { listDecodedTrees } from '../trees/nodes.ts';
import { createTreeScorer, readTreeValues } from '../trees/one-row.ts';
import type { TrainedModel, ColumnFacts } from '../core/model.ts';

type SavedModel = Pick<TrainedModel<ColumnFacts>, 'model' | 'facts'> & {
  readonly tensors: Parameters<typeof createTensorLookup>[0];
};

type RowScorer = (row: SampleRow) => number[];

/** Visits only the nonzero values of a row. */
function createSparseScorer(features: number, { floats }: Tensors): RowScorer {
  const [weights, intercepts] = [floats('weights'), floats('intercept')];
  const outputs = upTo(weights.length / features);
  return ({ indices, values }) =>
    outputs.map((k) =>
      indices.reduce(
        (sum, j, i) => sum + values[i]! * weights[j * outputs.length + k]!,
        intercepts[k] ?? 0,
      ),
    );
}

/** Scores before the softmax: one per class, or only the second of two classes. Undefined for a model without margins. */
export function createMarginScorer({ model, facts, tensors }: SavedModel): RowScorer | undefined {
  const lookup = createTensorLookup(tensors);
  // Loaded rows are already scaled.
  const unscaled = { ...facts, scale: 1 } as never;
  const scoreDense =
    model === 'boosting'
      ? createTreeScorer(unscaled, readTreeValues(unscaled, lookup))
      : facts.kernel === 'rbf' && createKernelScorer(unscaled, lookup);
  if (scoreDense) return ({ x }) => scoreDense(x);
  if (!['logistic', 'mlr', 'svm'].includes(model)) return undefined;
  return createSparseScorer(facts.features, lookup);
}

/** The number of the leaf that a row reaches, among the nodes of each tree. */
export function createLeafIndexer({ facts, tensors }: SavedModel): RowScorer {
  const values = readTreeValues(facts as never, createTensorLookup(tensors));
  const trees = listDecodedTrees(values, facts as never);
  return ({ x }) =>
    trees.map((tree) => {
      let node = 0;
      while (tree.column(node) >= 0)
        node = tree.child(node) + Number(!tree.goesLeft(node, x[tree.column(node)]!));
      return node;
    });
}

/** The Euclidean distance to each k-means center, in the scaled columns that the model clusters. */
export function createDistanceScorer({ tensors }: SavedModel): RowScorer {
  const { floats } = createTensorLookup(tensors);
  const [centers, scales] = [floats('centres'), floats('scales')];
  const clusters = upTo(centers.length / scales.length);
  return ({ x }) =>
    clusters.map((k) =>
      Math.sqrt(
        scales.reduce((sum, s, j) => sum + (s * (x[j]! - centers[k * x.length + j]!)) ** 2, 0),
      ),
    );
}
