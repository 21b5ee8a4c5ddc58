// The options of scikit-learn's and XGBoost's boosting that the model here has in another form.
import { configError, throwConfigError } from '../../../base/errors.ts';
import { choice, integer, number } from '../../../models/core/options/options.ts';
import { boosting } from '../../../models/trees/boosting/model.ts';
import type { ClassSpec } from './estimator-params.ts';
import type { ClassFitOptions } from '../estimators/fit-rows.ts';

const { table } = boosting;
const unlimitedDepth = { maxDepth: table.maxDepth.words!['none'] };

type Options = Readonly<Record<string, unknown>>;

/** XGBoost's objectives for each task, and the regression loss that they select. */
const objectives = {
  classification: {
    'binary:logistic': undefined,
    'multi:softprob': undefined,
    'multi:softmax': undefined,
  },
  regression: {
    'reg:squarederror': 'squared_error',
    'reg:absoluteerror': 'absolute_error',
    'reg:quantileerror': 'quantile',
    'reg:gamma': 'gamma',
    'reg:tweedie': 'tweedie',
    'count:poisson': 'poisson',
  },
  ranking: { 'rank:ndcg': undefined },
};
type Task = keyof typeof objectives;

export type BoostingSynonyms = {
  /** The loss. `'log_loss'` is that of every classifier, and `'absolute_error'` is the quantile 0.5. */
  readonly loss?: NonNullable<typeof table.loss.default> | 'log_loss' | 'absolute_error';
  /** XGBoost's name of the loss. It must suit the task of the class. */
  readonly objective?: { [T in Task]: keyof (typeof objectives)[T] }[Task];
  /** With `loss: 'quantile'`: the same as `quantile`. */
  readonly alpha?: number;
  /** The same as `quantile`. */
  readonly quantileAlpha?: number;
  /** The same as `power`. */
  readonly tweedieVariancePower?: number;
  /** The same as `learningRate`. */
  readonly eta?: number;
  /** The same as `maxLeaves`, but the depth is unlimited unless `maxDepth` is set. */
  readonly maxLeafNodes?: number | null;
  /** The same as `regLambda`. */
  readonly l2Regularization?: number;
  /** The same as `gamma`. */
  readonly minSplitLoss?: number;
  /** The same as `earlyStoppingRounds`. */
  readonly nIterNoChange?: number | null;
  /** Minimum number of rows in a leaf. Above 1, it needs unweighted rows and the squared (then the default), absolute or quantile loss. */
  readonly minSamplesLeaf?: number;
};

const synonyms = {
  alpha: 'quantile',
  quantileAlpha: 'quantile',
  tweedieVariancePower: 'power',
  eta: 'learningRate',
  maxLeafNodes: 'maxLeaves',
  l2Regularization: 'regLambda',
  minSplitLoss: 'gamma',
  nIterNoChange: 'earlyStoppingRounds',
} as const;

function resolveLoss(task: Task, { objective, alpha, loss: given }: Options): Options {
  const loss = given ?? (objectives[task] as Options)[String(objective)];
  if (alpha !== undefined && loss !== 'quantile')
    throwConfigError(
      "alpha needs loss: 'quantile'; use regAlpha for L1 regularization, or delta for the Huber loss",
    );
  if (loss === 'absolute_error') return { loss: 'quantile', quantile: 0.5 };
  return { loss: loss === 'log_loss' && task === 'classification' ? undefined : loss };
}

/** Histograms have sums of Hessians, not row counts. The two are equal only if each row's Hessian is 1. */
function resolveLeafSize(
  task: Task,
  { minSamplesLeaf = 1, loss = 'squared_error' }: Options,
): ClassFitOptions & Options {
  if (minSamplesLeaf === 1) return {};
  const refuse = (where: string) =>
    configError(
      `minSamplesLeaf must be 1 ${where} (use minChildWeight, a sum of Hessians)`,
      minSamplesLeaf,
    );
  if (task !== 'regression') throw refuse(`for ${task}`);
  if (loss !== 'squared_error' && loss !== 'quantile') throw refuse('with this loss');
  return {
    loss,
    minChildWeight: minSamplesLeaf,
    deriveOptions({ weights }) {
      if (weights !== undefined) throw refuse('with sample weights');
      return {};
    },
  };
}

function toModelOptions(task: Task, given: Options): Options {
  const renamed = Object.entries(synonyms).flatMap(([other, name]) =>
    given[other] === undefined ? [] : [[name, given[other]] as const],
  );
  const options = {
    ...(given['maxLeafNodes'] !== undefined && unlimitedDepth),
    ...given,
    ...Object.fromEntries(renamed),
    ...resolveLoss(task, given),
    // XGBoost's depth 0 is no limit, and the loss of a ranking is 1 − NDCG.
    ...(given['maxDepth'] === 0 && unlimitedDepth),
    ...(task === 'ranking' && given['evalMetric'] === 'ndcg' && { evalMetric: 'loss' }),
  };
  return { ...options, ...resolveLeafSize(task, options) };
}

export const describeBoosting = (name: string, task: Task): ClassSpec<object> => ({
  name,
  ...(task === 'ranking' && { task }),
  options: {
    ...Object.fromEntries(Object.entries(synonyms).map(([other, own]) => [other, table[own]])),
    alpha: number('quantile', { min: 0 }),
    objective: choice('loss', Object.keys(objectives[task])),
    minSamplesLeaf: integer('minimum number of rows in a leaf', { min: 1 }),
  },
  counterparts: { ...synonyms, objective: 'loss', minSamplesLeaf: 'minChildWeight' },
  toModelOptions: (options) => toModelOptions(task, options as Options),
});

/** In scikit-learn's histogram classes, `maxIter` is the number of rounds. Elsewhere it only caps them. */
export function describeHistBoosting(name: string, task: Task): ClassSpec<object> {
  const spec = describeBoosting(name, task);
  return {
    ...spec,
    counterparts: { ...spec.counterparts, maxIter: 'nEstimators' },
    toModelOptions: (options) =>
      toModelOptions(task, { nEstimators: (options as Options)['maxIter'], ...options }),
  };
}
