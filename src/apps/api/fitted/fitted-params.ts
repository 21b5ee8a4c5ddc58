// Remembers which estimator a fitted model came from, for its `params` and `clone`.
import { SystemError } from '../../../base/errors.ts';
import type { FitOptions } from '../estimators/estimator.ts';
import type { LabelList } from '../inputs/labels.ts';

/** Hyperparameters by name: the options that all estimators share, and those of one class. */
export type Hyperparameters = FitOptions & Readonly<Record<string, unknown>>;

/** An unfitted estimator, as `clone` of a fitted model returns it. */
export interface EstimatorOf<Model> {
  /** The options of this estimator. */
  readonly params: Hyperparameters;
  /** Returns a new estimator with the same options, except for `changes`. */
  clone(changes?: Hyperparameters): EstimatorOf<Model>;
  /** Fits a new model. Takes the same arguments as `fit` of the estimator's class. */
  fit(X: object, y?: string | LabelList, options?: object): Promise<Model>;
}

const estimatorsByModel = new WeakMap<object, object>();

/** Records the estimator that fitted `model`, and returns the model. */
export function registerEstimator<Model extends object>(model: Model, estimator: object): Model {
  estimatorsByModel.set(model, estimator);
  return model;
}

export const hasEstimator = (model: object): boolean => estimatorsByModel.has(model);

/** The estimator that fitted `model`. @throws ERR_CONFIG unless an estimator or `load` made the model */
export function getEstimator<Model extends object>(model: Model): EstimatorOf<Model> {
  const estimator = estimatorsByModel.get(model);
  if (estimator !== undefined) return estimator as EstimatorOf<Model>;
  throw new SystemError('ERR_CONFIG', 'params and clone are for a model that fit or load returned');
}

/** Gives `target` the entries of `source` that it lacks. They can be read, but are not enumerable, so a copy leaves them out. */
export function addHiddenEntries<Target extends object>(
  target: Target,
  source: object,
  prefix = '',
): Target {
  for (const name of Object.getOwnPropertyNames(source)) {
    const value: unknown = Reflect.get(source, name);
    if (!Object.hasOwn(target, prefix + name))
      Object.defineProperty(target, prefix + name, { value, writable: true });
  }
  return target;
}

/** A copy of a model's options, which the class that fitted it accepts. */
export const copyParams = ({ params }: { readonly params: Hyperparameters }): Hyperparameters =>
  addHiddenEntries({ ...params }, params);

/** Names for the outputs of a transformer, after its class: `pca0`, `pca1`, … */
export function nameOutputs(model: { clone(): object }, length: number): string[] {
  const prefix = model.clone().constructor.name.toLowerCase();
  return Array.from({ length }, (_, k) => `${prefix}${k}`);
}
