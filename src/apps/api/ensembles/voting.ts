// VotingClassifier and VotingRegressor: the weighted vote or mean of several models.
import { configError, throwConfigError } from '../../../base/errors.ts';
import { hasOutput } from '../../../models/ensemble/stored.ts';
import { defineEnsemble, type Combination } from './ensemble-class.ts';
import type { EnsembleMembers } from './ensemble-model.ts';
import {
  ensembleKeys,
  type DecisionOptions,
  type EnsembleClassifier,
  type EnsembleConstructor,
  type EnsembleOptions,
  type EnsembleRegressor,
  type NamedEstimators,
} from './options.ts';
import type { Training } from './training.ts';
import { thresholdOptionKeys } from '../options/threshold.ts';

/** Options of `VotingRegressor`. */
export type VotingRegressorOptions = EnsembleOptions & {
  /** The members, each with its name. */
  readonly estimators: NamedEstimators;
  /** A non-negative weight for each of `estimators`. Default: equal weights. */
  readonly weights?: ArrayLike<number> | null;
};

/** Options of `VotingClassifier`. */
export type VotingClassifierOptions = VotingRegressorOptions &
  DecisionOptions & {
    /** `'hard'` counts the predicted classes, and the first class wins a tie. `'soft'` averages the probabilities. Default: `'hard'`. */
    readonly voting?: 'hard' | 'soft';
  };

/** @throws ERR_CONFIG */
function checkOptions({ estimators, weights, voting = 'hard' }: VotingClassifierOptions): void {
  if (voting !== 'hard' && voting !== 'soft')
    throw configError('voting must be hard or soft', voting);
  if (weights === undefined || weights === null) return;
  const list = Array.from(weights);
  if (list.length !== estimators.length || !list.every((x) => Number.isFinite(x) && x >= 0))
    throw configError(`weights must be ${estimators.length} non-negative numbers`, list.join());
}

function combineVotes(
  { members, task }: Training,
  { estimators, weights, voting }: VotingClassifierOptions,
): Combination {
  const weighted = members.map(({ name, model, stored }) => {
    if (voting === 'soft' && !hasOutput(stored, 'probabilities')) {
      const remedy = `wrap it in CalibratedClassifierCV, or use voting: 'hard'`;
      throwConfigError(`soft voting needs probabilities, and ${name} has none\n${remedy}`);
    }
    const weight = weights?.[estimators.findIndex((entry) => entry[0] === name)] ?? 1;
    return { name, weight, model, trained: stored };
  });
  if (weighted.every(({ weight }) => weight === 0))
    throwConfigError('weights must be positive for an estimator that is not dropped');
  const isHard = task === 'classification' && voting !== 'soft';
  return { combiner: isHard ? 'vote' : 'mean', members: weighted };
}

const keys = { estimators: true, weights: true, ...ensembleKeys } as const;

/** The type of a `VotingClassifier` estimator. */
export interface VotingClassifier extends EnsembleClassifier<
  VotingClassifierOptions,
  EnsembleMembers
> {}

/**
 * Fits several classifiers, and predicts by their vote or their mean probabilities. Use it to combine models that are
 * about equally good but make different errors.
 *
 * Main options: `estimators`, `voting`, `weights`.
 *
 * Manual: Voting and stacking, in `perpetuum/docs/guide/voting-and-stacking.md`.
 * @example const model = await new VotingClassifier([['linear', new LogisticRegression()], ['forest', new RandomForestClassifier()]], { voting: 'soft' }).fit(customers, 'churned');
 */
export const VotingClassifier: EnsembleConstructor<VotingClassifierOptions, VotingClassifier> =
  defineEnsemble({
    name: 'VotingClassifier',
    task: 'classification',
    keys: { ...keys, voting: true, ...thresholdOptionKeys },
    check: checkOptions,
    combine: combineVotes,
  });

/** The type of a `VotingRegressor` estimator. */
export interface VotingRegressor extends EnsembleRegressor<
  VotingRegressorOptions,
  EnsembleMembers
> {}

/**
 * Fits several regressors, and predicts their weighted mean. Use it to combine models that are about equally good but
 * make different errors.
 *
 * Main options: `estimators`, `weights`.
 *
 * Manual: Voting and stacking, in `perpetuum/docs/guide/voting-and-stacking.md`.
 * @example const model = await new VotingRegressor([['linear', new Ridge()], ['trees', new GradientBoostingRegressor()]]).fit(houses, 'price');
 */
export const VotingRegressor: EnsembleConstructor<VotingRegressorOptions, VotingRegressor> =
  defineEnsemble({
    name: 'VotingRegressor',
    task: 'regression',
    keys,
    check: checkOptions,
    combine: combineVotes,
  });
