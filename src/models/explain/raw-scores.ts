// The scores behind a prediction, for one loaded row: a classifier's margins, the leaves of trees, and the distances to cluster centers.
import { copyFloats, copyIndices, maxBy, upTo } from '../../base/lists.ts';
import type { SampleRow } from '../../engine/dataset/rows/samples.ts';
import type { SampleFacts } from '../core/model/facts.ts';
import { createSparseSummer, isMostlyZero, type EncodedRow } from '../core/predict/sparse-row.ts';
import { createKernelScorer } from '../linear/svm/kernel/one-row.ts';
import { createTensorLookup, type NamedTensor, type Tensors } from '../store/tensors.ts';
import { listDecodedTrees } from '../trees/nodes.ts';
import { createTreeScorer, readTreeValues } from '../trees/one-row.ts';
import type { Session, TrainedModel, ColumnFacts } from '../core/model.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { createBayesScorer } from '../bayes/one-row.ts';
import { createFmScorer } from '../factors/fm/one-row.ts';
import { calibrateScores } from '../linear/svm/calibrated.ts';
import { computeOutputs } from '../nets/predict.ts';
import { isInFamily } from '../traits/families.ts';

type SavedModel = Pick<TrainedModel<ColumnFacts>, 'model' | 'facts'> & {
  readonly tensors: readonly (Pick<NamedTensor, 'name' | 'values'> & {
    readonly readRow?: (row: number) => Float32Array;
  })[];
};

type RowScorer = (row: SampleRow, baseMargins?: ArrayLike<number>) => number[];

/** Returns a function for the numbers of a loaded row. If few are not 0, it takes no time for the others. */
export function createRowExpander({
  storage,
  features,
}: SampleFacts): (row: SampleRow) => EncodedRow {
  const x: Float32Array & EncodedRow = new Float32Array(features);
  return (row) => {
    if (storage !== 'csr' || !isMostlyZero(row.indices.length, features)) return row.x;
    for (const j of x.nonzeros ?? []) x[j] = 0;
    x.nonzeros = copyIndices(row.indices);
    x.nonzeros.forEach((j, i) => (x[j] = row.values[i]!));
    return x;
  };
}

/** Visits only the nonzero values of a row. A single base margin belongs to the last score. */
function createSparseScorer(features: number, { floats }: Tensors): RowScorer {
  const [weights, intercepts] = [floats('weights'), floats('intercept')];
  const width = weights.length / features;
  return (row, baseMargins = []) => {
    const [scores, first] = [new Array<number>(width), width - baseMargins.length];
    for (let k = 0; k < width; k++)
      scores[k] = (intercepts[k] ?? 0) + (k < first ? 0 : baseMargins[k - first]!);
    // `dot` reads the row in place.
    if (width === 1) return [scores[0]! + row.dot(weights)];
    const { indices, values } = row;
    for (let i = 0; i < indices.length; i++) {
      const value = values[i]!;
      for (let k = 0, at = indices[i]! * width; k < width; k++)
        scores[k]! += value * weights[at + k]!;
    }
    return scores;
  };
}

/** Scores before the softmax: one per class, or only the second of two classes. Undefined for networks, and for models that vote. */
export function createMarginScorer(saved: SavedModel): RowScorer | undefined {
  const { facts, tensors } = saved;
  const lookup = createTensorLookup(tensors);
  // Loaded rows are already scaled.
  const unscaled = { ...facts, scale: 1 } as never;
  if (isInFamily(saved, 'factorization')) {
    const { readRow } = tensors.find(({ name }) => name === 'embeddings')!;
    return createFmScorer(unscaled, lookup, readRow);
  }
  if (isInFamily(saved, 'boosting')) {
    const score = createTreeScorer(unscaled, readTreeValues(unscaled, lookup));
    return ({ x }, baseMargins) => score(x, baseMargins);
  }
  const score = isInFamily(saved, 'bayes')
    ? createBayesScorer(unscaled, lookup)
    : facts.kernel === 'rbf' && createKernelScorer(unscaled, lookup);
  if (score) {
    const expand = createRowExpander(facts);
    return (row) => score(expand(row));
  }
  return isInFamily(saved, 'linear') ? createSparseScorer(facts.features, lookup) : undefined;
}

/** The same scores of a network, for all rows. They come from its kernels, since custom layers have no other code. */
export async function computeNetMargins(session: Session, trained: TrainedModel, data: Samples) {
  const { columns, values } = await computeOutputs(session, trained as never, data);
  return upTo(data.rows).map((i) => copyFloats(values, i * columns, columns));
}

/** The logarithms of the probabilities, from a score for each class. `calibration`: the map of an SVM; empty for other models. */
export function toLogProbabilities(scores: readonly number[], calibration: Float32Array): number[] {
  const logits = calibration.length > 0 ? calibrateScores(scores, calibration) : scores;
  const max = maxBy(logits);
  const best = logits.indexOf(max);
  // Without the 1 of the best class, the sum keeps its digits in a confident row.
  const others = logits.reduce((sum, x, k) => (k === best ? sum : sum + Math.exp(x - max)), 0);
  return logits.map((x) => x - max - Math.log1p(others));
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
export function createDistanceScorer({ facts, tensors }: SavedModel): RowScorer {
  const { floats } = createTensorLookup(tensors);
  const [centers, scales] = [floats('centres'), floats('scales')];
  const [d, count] = [scales.length, centers.length / scales.length];
  const square = (k: number, j: number, x: number) => (scales[j]! * (x - centers[k * d + j]!)) ** 2;
  const expand = createRowExpander(facts);
  const sumSquares = createSparseSummer(count, d, square);
  return (row) => {
    const x = expand(row);
    const [sums, distances] = [sumSquares(x), new Array<number>(count)];
    for (let k = 0; k < count; k++) {
      let sum = sums?.[k] ?? 0;
      for (let j = sums ? d : 0, at = k * d; j < d; j++) {
        const difference = scales[j]! * (x[j]! - centers[at + j]!);
        sum += difference * difference;
      }
      distances[k] = Math.sqrt(Math.max(0, sum));
    }
    return distances;
  };
}
