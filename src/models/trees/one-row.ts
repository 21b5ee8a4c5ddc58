// Evaluates trees for one row in the caller's thread; assembly/trees/walk.ts does the same for many rows.
import { maxBy } from '../../base/lists.ts';
import { computeIntervalBounds, type Bounds } from '../core/predict/error-interval.ts';
import { toExposure } from '../core/predict/exposure.ts';
import type { Tensors } from '../store/tensors.ts';
import { findBin, readEncodings, type Encoding } from './encodings.ts';
import {
  includePrediction,
  inferErrorLoss,
  isSampled,
  listIntervalMembers,
  computeSampleBounds,
  sampleMetadata,
  sampleNodes,
} from './interval.ts';
import { nodeFlags, type TreesMetadata } from './stored.ts';
import type { Member } from './members.ts';
import { listQuantileMembers, orderQuantiles } from './quantiles.ts';

export type TreeValues = {
  readonly nodes: Int32Array;
  readonly starts: Int32Array;
  readonly words: Int32Array;
};

/** The encodings add columns to a row, after its features. */
export type EncodedTrees = TreeValues & { readonly encodings?: readonly Encoding[] };

/** The bytes of an i32 array, as f32. */
export const asFloats = ({ buffer, byteOffset, length }: Int32Array) =>
  new Float32Array(buffer, byteOffset, length);

const sigmoid = (s: number) => 1 / (1 + Math.exp(-s));

const identity = (s: number) => s;
/** Converts the sum of the trees to the predicted number, or to a class's score, like assembly/trees/predict.ts. */
const links: Readonly<Partial<Record<TreesMetadata['link'], (s: number) => number>>> = {
  exp: Math.exp,
  chance: sigmoid,
  softplus: (s) => Math.log1p(Math.exp(s)),
  square: (s) => s * Math.abs(s),
  apart: (s) => Math.log(sigmoid(s)),
};
export const getInverseLink = (link: TreesMetadata['link']) => links[link] ?? identity;

/**
 * Returns a function that tells whether value x goes left at a node. `at` is the node's offset in `nodes`; `list` is
 * its tree's offset in `words`.
 */
export function createSplitTest({ nodes, words }: Pick<TreeValues, 'nodes' | 'words'>) {
  const values = asFloats(nodes);
  return (x: number, at: number, list: number): boolean => {
    const flags = nodes[at + 3]!;
    const isSet = (flags & nodeFlags.category) !== 0;
    // Only imported models use the flags `zeroMissing` and `sized`.
    const isZero =
      !isSet && (flags & nodeFlags.zeroMissing) !== 0 && Math.abs(x) <= Math.fround(1e-35);
    if (x !== x || isZero) return (flags & nodeFlags.missingLeft) !== 0;
    if (!isSet) return x <= values[at + 1]!;
    let offset = list + nodes[at + 1]!;
    if ((flags & nodeFlags.sized) !== 0 && !(x > -1 && x < 32 * words[offset++]!)) return false;
    return ((words[offset + (x >> 5)]! >> (x & 31)) & 1) !== 0;
  };
}

type Metadata = TreesMetadata & { readonly scale: number };
type Row = ArrayLike<number>;

/** Sums of the trees for a row, one for each output, rounded to f32 after each tree as in assembly/trees/walk.ts. */
export function createTreeSummer(
  { trees, outputs, scale, features }: Metadata,
  { nodes, starts, words, encodings = [] }: EncodedTrees,
): (row: Row) => number[] {
  const [values, shares] = [asFloats(nodes), asFloats(words)];
  const goesLeft = createSplitTest({ nodes, words });

  function readValue(row: Row, column: number): number {
    if (column < features) return Math.fround(row[column]! * scale);
    const encoding = encodings[column - features]!;
    return findBin(encoding.bins, row[encoding.column]!);
  }

  function findLeaf(row: ArrayLike<number>, first: number, list: number): number {
    let at = first;
    for (let column = nodes[at]!; column >= 0; column = nodes[at]!) {
      const isLeft = goesLeft(readValue(row, column), at, list);
      at = first + 4 * (nodes[at + 2]! + (isLeft ? 0 : 1));
    }
    return at;
  }

  return (row) => {
    const scores = new Float32Array(outputs);
    for (let tree = 0; tree < trees; tree++) {
      const list = starts[2 * tree + 1]!;
      const leaf = findLeaf(row, 4 * starts[2 * tree]!, list);
      const [value, flags] = [nodes[leaf + 1]!, nodes[leaf + 3]!];
      if ((flags & nodeFlags.class) !== 0) scores[value]! += 1;
      else if ((flags & nodeFlags.mixture) !== 0) {
        const [from, count] = [list + value + 1, words[list + value]!];
        for (let at = from; at < from + 2 * count; at += 2) scores[words[at]!]! += shares[at + 1]!;
      } else scores[tree % outputs]! += values[leaf + 1]!;
    }
    return Array.from(scores);
  };
}

/** Tensors of the trees in a saved model. `storedName`: the name under which a tensor is saved. */
export const readTreeValues = (
  { trees }: Pick<Metadata, 'trees'>,
  { integers }: Pick<Tensors, 'integers'>,
  storedName = (name: string) => name,
): EncodedTrees => ({
  nodes: integers(storedName('nodes')),
  starts: integers(storedName('starts'), 2 * (trees + 1)),
  words: integers(storedName('words')),
  encodings: readEncodings(integers(storedName('encodings'))),
});

/**
 * Gives the likeliest classes equal scores if their probabilities are equal in f32. The first of these classes is then
 * predicted, as by assembly/trees/predict.ts.
 */
function equalizeTies(scores: readonly number[], link: TreesMetadata['link']): number[] {
  const maxScore = maxBy(scores);
  const weights = scores.map((score) => Math.exp(score - maxScore));
  const sum = weights.reduce((all, weight) => all + weight, 0);
  const shares = weights.map((weight) => Math.fround(Math.fround(weight) / sum));
  if (link === 'logistic') shares[0] = Math.fround(1 - shares[1]!);
  const largest = maxBy(shares);
  return scores.map((score, k) => (shares[k] === largest ? maxScore : score));
}

/** Returns a function that converts the sums of a row's trees, its exposure and its base margins to what `createTreeScorer` gives. */
export function createSumConverter({ trees, link, offset, classes }: TreesMetadata) {
  const inverseLink = getInverseLink(link);
  return (ofTrees: readonly number[], exposure: number | undefined, margins?: Row): number[] => {
    const sums = margins ? ofTrees.map((sum, k) => sum + margins[k]!) : ofTrees;
    if (classes.length === 0) {
      const factor = toExposure(exposure);
      return [factor * inverseLink(offset + sums[0]! / (link === 'votes' ? trees : 1))];
    }
    if (link === 'votes') return sums.map((votes) => Math.log(votes / trees));
    return equalizeTies(link === 'logistic' ? [0, ...sums] : sums.map(inverseLink), link);
  };
}

/** Returns a function that scores a row: the predicted number, or for each class a score before the softmax. */
export function createTreeScorer(
  facts: Metadata,
  values: EncodedTrees,
): (row: Row, margins?: Row) => number[] {
  const { exposure = -1 } = facts;
  const [sumTrees, convert] = [createTreeSummer(facts, values), createSumConverter(facts)];
  return (row, margins) => convert(sumTrees(row), row[exposure], margins);
}

function createMemberPredictor(facts: Metadata, tensors: Tensors, member: Member) {
  const values = readTreeValues(member, tensors, (name) => member.prefix + name);
  const sumTrees = createTreeSummer({ ...facts, ...member }, values);
  return (row: Row) => member.offset + sumTrees(row)[0]!;
}

/** Returns a function for the bounds around a prediction. `scores`: those of the ensembles of `listIntervalMembers`. */
export function createBoundsCombiner(facts: TreesMetadata) {
  const interval = facts.interval!;
  const [errors, inverseLink] = [{ loss: inferErrorLoss(facts) }, getInverseLink(facts.link)];
  return (value: number, scores: readonly number[]): Bounds => {
    if (!('low' in interval)) return includePrediction(value, [scores[0]!, scores[1]!]);
    const center = interval.center ? inverseLink(scores.at(-1)!) : value;
    const spread = interval.spread ? Math.exp(scores[0]!) : 1;
    return includePrediction(value, computeIntervalBounds({ ...errors, interval }, center, spread));
  };
}

/** Returns a function for the interval around the prediction for a row; undefined if the model has no intervals. */
export function createIntervalPredictor(
  facts: Metadata,
  tensors: Tensors,
): ((row: Row, value: number) => Bounds) | undefined {
  const { interval } = facts;
  if (interval === undefined) return undefined;
  if (isSampled(interval)) {
    const values = readTreeValues(facts, tensors);
    const nodes = sampleNodes(values.nodes, tensors.floats('samples'));
    const listSamples = createTreeSummer(sampleMetadata(facts), { ...values, nodes });
    return (row, value) =>
      includePrediction(value, computeSampleBounds(Float32Array.from(listSamples(row)), interval));
  }
  const combine = createBoundsCombiner(facts);
  const members = listIntervalMembers(interval).map((member) =>
    createMemberPredictor(facts, tensors, member),
  );
  return (row, value) =>
    combine(
      value,
      members.map((predict) => predict(row)),
    );
}

/** Returns a function for the quantiles of a row, in ascending order. */
export function createQuantilePredictor(facts: Metadata, tensors: Tensors): (row: Row) => number[] {
  const members = listQuantileMembers(facts);
  const predictors = members.map((member) => createMemberPredictor(facts, tensors, member));
  return (row) =>
    orderQuantiles(
      members,
      predictors.map((predict) => predict(row)),
    );
}
