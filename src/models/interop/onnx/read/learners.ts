// Operators that are whole models: linear models and trees.
import { zero, weighted, type Column, type Source } from './columns.ts';
import { precise, treesIn } from './ensemble.ts';
import type { Operation } from './file.ts';
import { columns, columnsOf, refuseOperator, type Read, type Value } from './values.ts';

const classesOf = ({ how }: Operation, ...names: readonly [texts: string, numbers: string]) => {
  const texts = how.texts(names[0]);
  return texts.length > 0 ? texts : how.numbers(names[1]).map(String);
};

/** The outputs of a classifier: the label, and the scores or probabilities. */
function classified(
  scores: readonly Column[],
  classes: readonly string[],
  operation: Operation,
): readonly Value[] {
  const label: Value = { kind: 'label', classes, scores };
  const after = operation.how.text('post_transform') ?? 'NONE';
  if (after === 'NONE') return [label, ...columns(scores)];
  if (after === 'SOFTMAX') return [label, { kind: 'shares', how: 'softmax', scores }];
  if (after === 'LOGISTIC') return [label, { kind: 'shares', how: 'chance', scores }];
  return refuseOperator(operation, `ends with ${after}, which no model here has`);
}

/** Scores of linear models from the operator's list of weights. */
function lines(value: Value | undefined, operation: Operation): readonly Column[] {
  const { how } = operation;
  const all = columnsOf(value, operation);
  const [weights, starts] = [how.numbers('coefficients'), how.numbers('intercepts')];
  if (weights.length % all.length !== 0)
    return refuseOperator(operation, 'has weights for other columns');
  return Array.from({ length: weights.length / all.length }, (_, k) =>
    weighted(all, weights.slice(k * all.length, (k + 1) * all.length), starts[k] ?? 0),
  );
}

const opposite = (score: Column) => weighted([score], [-1]);

export const linearClassifier: Read = ([value], operation) => {
  const classes = classesOf(operation, 'classlabels_strings', 'classlabels_ints');
  const scores = lines(value, operation);
  const pair = scores.length === 1 ? [opposite(scores[0]!), scores[0]!] : scores;
  return classified(pair, classes, operation);
};

export const linearRegressor: Read = ([value], operation) => {
  const after = operation.how.text('post_transform') ?? 'NONE';
  return after === 'NONE'
    ? columns(lines(value, operation))
    : refuseOperator(operation, `ends with ${after}`);
};

/** Scores of trees. */
function sums(
  value: Value | undefined,
  { kind, count }: { readonly kind: 'class' | 'target'; readonly count: number },
  operation: Operation,
): readonly Column[] {
  const { how } = operation;
  const aggregate = how.text('aggregate_function') ?? 'SUM';
  if (aggregate !== 'SUM' && aggregate !== 'AVERAGE')
    return refuseOperator(operation, `takes the ${aggregate}`);
  const ensemble = { columns: columnsOf(value, operation), trees: treesIn(how, kind) };
  const bases = precise(how, 'base_values');
  const weight = aggregate === 'SUM' ? 1 : 1 / ensemble.trees.length;
  return Array.from({ length: count }, (_, score) => {
    const source: Source = { kind: 'trees', ensemble, score };
    return { start: bases[score] ?? 0, terms: new Map([[source, weight]]) };
  });
}

export const treeClassifier: Read = ([value], operation) => {
  const classes = classesOf(operation, 'classlabels_strings', 'classlabels_int64s');
  const isOne = classes.length === 2 && new Set(operation.how.numbers('class_ids')).size === 1;
  if (!isOne) {
    return classified(
      sums(value, { kind: 'class', count: classes.length }, operation),
      classes,
      operation,
    );
  }
  // For two classes the trees may output only one number: the score of the second class, or its probability.
  const [second = zero] = sums(value, { kind: 'class', count: 1 }, operation);
  const isPlain = (operation.how.text('post_transform') ?? 'NONE') === 'NONE';
  const first = isPlain ? weighted([second], [-1], 1) : opposite(second);
  return classified([first, second], classes, operation);
};

export const treeRegressor: Read = ([value], operation) => {
  const count = operation.how.number('n_targets') ?? 1;
  const after = operation.how.text('post_transform') ?? 'NONE';
  if (after !== 'NONE') return refuseOperator(operation, `ends with ${after}`);
  return columns(sums(value, { kind: 'target', count }, operation));
};
