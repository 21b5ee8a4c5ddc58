// The members that fitted models share. A class declares them by merging with `FittedModel`, and gets them from `addFittedMembers`.
import { listFeatureNames } from './attributes.ts';
import {
  copyParams,
  getEstimator,
  type EstimatorOf,
  type Hyperparameters,
} from './fitted-params.ts';
import { findFitted, saveFitted, type FitSummary } from './fitted.ts';
import { readAbortOptions, type AbortOptions } from '../options/abort-options.ts';
import { runMethod } from '../calls/life-cycle.ts';

/** The members that all fitted models have. */
export interface BaseModel {
  /** Results of the training: objective, metrics, convergence and notes. */
  readonly summary: FitSummary;
  /** The hyperparameters that the model was fitted with. A loaded model has those that were saved with it. */
  readonly params: Hyperparameters;
  /** Returns the hyperparameters, as the class that fitted this model takes them. */
  getParams(): Hyperparameters;
  /** Returns an unfitted estimator with the same hyperparameters, except for `changes`. */
  clone(changes?: Hyperparameters): EstimatorOf<this>;
  /** Saves the model in a directory, from which `load` reads it. */
  save(directory: string | URL, options?: AbortOptions): Promise<void>;
}

/** The members that fitted models of rows share. */
export interface FittedModel extends BaseModel {
  /** Names of the input columns that the model uses; `x0`, `x1`, … for a matrix. */
  readonly featureNamesIn: readonly string[];
  /** Number of input columns that the model uses. */
  readonly nFeaturesIn: number;
}

const baseMembers: BaseModel = {
  get summary() {
    return findFitted(this)!.summary;
  },
  get params() {
    return getEstimator(this).params;
  },
  getParams() {
    return copyParams(this);
  },
  clone(changes) {
    return getEstimator(this).clone(changes);
  },
  save(...args) {
    return runMethod(args, ([directory, ...extra]) =>
      saveFitted(directory, findFitted(this)!, readAbortOptions('save', extra)),
    );
  },
};

const members: Omit<FittedModel, keyof BaseModel> = {
  get featureNamesIn() {
    return listFeatureNames(findFitted(this) as never);
  },
  get nFeaturesIn() {
    return this.featureNamesIn.length;
  },
};

/** Gives `target` the getters and methods of `source` that it lacks. Like those of a class, they are not enumerable. */
export function addMembers<Target extends object>(target: Target, source: object): Target {
  for (const [name, member] of Object.entries(Object.getOwnPropertyDescriptors(source)))
    if (!Object.hasOwn(target, name))
      Object.defineProperty(target, name, { ...member, enumerable: false });
  return target;
}

/** The constructor of the class must call `registerFitted`. */
export const addBaseMembers = ({ prototype }: { readonly prototype: BaseModel }): void =>
  void addMembers(prototype, baseMembers);

export const addFittedMembers = ({ prototype }: { readonly prototype: FittedModel }): void =>
  addBaseMembers({ prototype: addMembers(prototype, members) });
