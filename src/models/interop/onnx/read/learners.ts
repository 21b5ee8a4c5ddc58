// Operators that are whole models: linear models and trees.
import { takeFarCenter, zero, weightedSum, type Column, type Source } from './columns.ts';
import { readPreciseNumbers, readOnnxTrees, readTreeEnsemble } from './ensemble.ts';
import type { Operation } from './file.ts';
import {
  columns,
  expectColumns,
  throwUnsupported,
  type OperatorReader,
  type Value,
} from './values.ts';

const readClasses = (
  { attributes }: Operation,
  ...names: readonly [texts: string, numbers: string]
) => {
  const texts = attributes.texts(names[0]);
  return texts.length > 0 ? texts : attributes.numbers(names[1]).map(String);
};

/** The outputs of a classifier: the label, and the scores or probabilities. */
function classifierOutputs(
  scores: readonly Column[],
  classes: readonly string[],
  operation: Operation,
): readonly Value[] {
  const label: Value = { kind: 'label', classes, scores };
  const postTransform = operation.attributes.text('post_transform') ?? 'NONE';
  if (postTransform === 'NONE') return [label, ...columns(scores)];
  if (postTransform === 'SOFTMAX') return [label, { kind: 'shares', transform: 'softmax', scores }];
  if (postTransform === 'LOGISTIC') return [label, { kind: 'shares', transform: 'chance', scores }];
  return throwUnsupported(operation, `ends with ${postTransform}, which is not supported`);
}

/** Scores of linear models from the operator's list of weights. */
function readLinearScores(value: Value | undefined, operation: Operation): readonly Column[] {
  const { attributes } = operation;
  const all = expectColumns(value, operation).map(takeFarCenter);
  const [weights, intercepts] = [
    attributes.numbers('coefficients'),
    attributes.numbers('intercepts'),
  ];
  if (weights.length % all.length !== 0)
    return throwUnsupported(operation, 'has weights for other columns');
  return Array.from({ length: weights.length / all.length }, (_, k) =>
    weightedSum(all, weights.slice(k * all.length, (k + 1) * all.length), intercepts[k] ?? 0),
  );
}

const opposite = (score: Column) => weightedSum([score], [-1]);

export const linearClassifier: OperatorReader = ([value], operation) => {
  const classes = readClasses(operation, 'classlabels_strings', 'classlabels_ints');
  const scores = readLinearScores(value, operation);
  const pair = scores.length === 1 ? [opposite(scores[0]!), scores[0]!] : scores;
  return classifierOutputs(pair, classes, operation);
};

export const linearRegressor: OperatorReader = ([value], operation) => {
  const postTransform = operation.attributes.text('post_transform') ?? 'NONE';
  return postTransform === 'NONE'
    ? columns(readLinearScores(value, operation))
    : throwUnsupported(operation, `ends with ${postTransform}`);
};

/** Scores of trees. `kind`: the prefix of the operator's leaf attributes. */
function readTreeScores(
  value: Value | undefined,
  { kind, count }: { readonly kind: 'class' | 'target' | 'leaf'; readonly count: number },
  operation: Operation,
): readonly Column[] {
  const { attributes } = operation;
  const aggregate =
    kind === 'leaf'
      ? ['AVERAGE', 'SUM', 'MIN', 'MAX'][attributes.number('aggregate_function') ?? 1]
      : (attributes.text('aggregate_function') ?? 'SUM');
  if (aggregate !== 'SUM' && aggregate !== 'AVERAGE')
    return throwUnsupported(operation, `takes the ${aggregate}`);
  const ensemble = {
    columns: expectColumns(value, operation),
    trees: kind === 'leaf' ? readTreeEnsemble(attributes) : readOnnxTrees(attributes, kind),
  };
  const bases = readPreciseNumbers(attributes, 'base_values');
  const weight = aggregate === 'SUM' ? 1 : 1 / ensemble.trees.length;
  return Array.from({ length: count }, (_, score) => {
    const source: Source = { kind: 'trees', ensemble, score };
    return { intercept: bases[score] ?? 0, terms: new Map([[source, weight]]) };
  });
}

export const treeClassifier: OperatorReader = ([value], operation) => {
  const classes = readClasses(operation, 'classlabels_strings', 'classlabels_int64s');
  const hasSingleScore =
    classes.length === 2 && new Set(operation.attributes.numbers('class_ids')).size === 1;
  if (!hasSingleScore) {
    return classifierOutputs(
      readTreeScores(value, { kind: 'class', count: classes.length }, operation),
      classes,
      operation,
    );
  }
  // For two classes the trees may output only one number: the score of the second class, or its probability.
  const [second = zero] = readTreeScores(value, { kind: 'class', count: 1 }, operation);
  const isPlain = (operation.attributes.text('post_transform') ?? 'NONE') === 'NONE';
  const first = isPlain ? weightedSum([second], [-1], 1) : opposite(second);
  return classifierOutputs([first, second], classes, operation);
};

export const treeRegressor: OperatorReader = ([value], operation) => {
  const count = operation.attributes.number('n_targets') ?? 1;
  const postTransform = operation.attributes.text('post_transform') ?? 'NONE';
  if (postTransform !== 'NONE') return throwUnsupported(operation, `ends with ${postTransform}`);
  return columns(readTreeScores(value, { kind: 'target', count }, operation));
};

export const treeEnsemble: OperatorReader = ([value], operation) => {
  const count = operation.attributes.number('n_targets') ?? 1;
  // ONNX Runtime takes the number of softmax for that of the sigmoid.
  if ((operation.attributes.number('post_transform') ?? 0) !== 0)
    return throwUnsupported(operation, 'has a post_transform, on which runtimes disagree');
  return columns(readTreeScores(value, { kind: 'leaf', count }, operation));
};
