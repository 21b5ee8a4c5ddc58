// The options and types that the classes of ensembles share.
import type { BuiltInEstimator } from '../estimators/estimator-class.ts';
import type { Classifier, Regressor } from '../estimators/estimator-types.ts';
import type { FitOptions } from '../estimators/estimator.ts';
import type { ThresholdOptions } from '../options/threshold.ts';
import type { FoldSource } from '../selection/split-lists.ts';
import type { SplitRules } from '../selection/split-rules.ts';

/** A member of an ensemble: an estimator, a pipeline or a search. A fitted model is used as it is. */
export type EnsembleMember =
  | { readonly fit: (...data: never) => unknown }
  | { readonly predict: (...data: never) => unknown };

/** The members of an ensemble, each with its name. `'drop'` leaves one out. */
export type NamedEstimators = readonly (readonly [
  name: string,
  estimator: EnsembleMember | 'drop',
])[];

/** Options of all ensembles. `threads`, `signal` and `table` apply to every member. */
export type EnsembleOptions = Pick<FitOptions, 'threads' | 'signal' | 'onWarning' | 'table'> & {
  /** The same as `threads`. -1 is one per core. */
  readonly nJobs?: number;
  /** Accepted and ignored: nothing is printed. */
  readonly verbose?: boolean | number;
  /** An option of one of the estimators, as in `forest__maxDepth`. */
  readonly [nested: `${string}__${string}`]: unknown;
};

export const ensembleKeys = {
  threads: true,
  signal: true,
  onWarning: 'function',
  table: true,
  nJobs: true,
  verbose: true,
} as const;

export type DecisionOptions = Pick<ThresholdOptions, 'positive'> & {
  /** Minimum probability at which the positive class is predicted. Default: the mean of those that members have, or 0.5. */
  readonly threshold?: number;
  /** Misclassification costs. They set the threshold that is best for calibrated probabilities. Default: none. */
  readonly costs?: NonNullable<ThresholdOptions['costs']>;
};

/** The folds of a stack or a calibration. They respect the `groups` and `time` of `fit`. */
export type EnsembleFoldOptions = Pick<SplitRules, 'shuffle' | 'gap' | 'randomState'> & {
  /**
   * Number of folds, a splitter, or `[train, test]` pairs. `'prefit'`: the members are fitted models, which have not seen the
   * rows of `fit`. Default: 5, or the number of groups if that is less.
   */
  readonly cv?: number | FoldSource | 'prefit';
};

export const foldKeys = {
  cv: true,
  shuffle: 'boolean',
  gap: 'number',
  randomState: 'number',
} as const;

/** In `clone` and in a grid, the name of a member replaces it. */
type Changes<Params> = Partial<Params> & Readonly<Record<string, unknown>>;

/** An ensemble of classifiers. */
export interface EnsembleClassifier<Params, Extra = unknown>
  extends BuiltInEstimator<Changes<Params>>, Pick<Classifier<Params, Extra>, 'fit'> {}

/** An ensemble of regressors. */
export interface EnsembleRegressor<Params, Extra = unknown>
  extends BuiltInEstimator<Changes<Params>>, Pick<Regressor<Params, Extra>, 'fit'> {}

/** The constructor takes the members and the options, or options that include the members. */
export type EnsembleConstructor<Options, Instance> = {
  new (estimators: NamedEstimators, options?: Omit<Options, 'estimators'>): Instance;
  new (options: Options): Instance;
};
