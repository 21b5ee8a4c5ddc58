// Pipelines, scorers and searches also call models of the user's, whose methods may have other parameters.
import { hasEstimator } from './fitted-params.ts';
import { throwIfAborted } from '../../../base/abort.ts';
import { throwConfigError } from '../../../base/errors.ts';
import type { AbortOptions } from '../options/abort-options.ts';
import type { BaseMargin } from '../../../models/core/model/facts.ts';
import { readPositiveClass } from '../../../models/metrics/positive-class.ts';
import type { ClassLabel } from '../inputs/labels.ts';
import { findFitted } from './fitted.ts';

export const isLibraryModel = (model: object): boolean =>
  hasEstimator(model) || findFitted(model) !== undefined;

/** What a model, or the final model of a pipeline, knows of its base margins; undefined if it has none. */
export function findSavedMargin(model: object): BaseMargin | undefined {
  const final: unknown = 'step' in model && Reflect.get(model, 'model');
  return final ? findSavedMargin(final) : findFitted(model)?.facts.baseMargin;
}

/** The positive class of a model of two classes, or of the final model of a pipeline. Undefined if it stores none. */
export function findPositiveLabel(model: object): ClassLabel | undefined {
  const final: unknown =
    ('step' in model && Reflect.get(model, 'model')) || Reflect.get(model, 'bestEstimator');
  if (final) return findPositiveLabel(final);
  const facts = findFitted(model)?.facts;
  if (facts?.classes?.length !== 2) return undefined;
  return (model as { readonly classes?: readonly ClassLabel[] }).classes?.[
    readPositiveClass(facts)
  ];
}

/** For a model whose `fit` was given base margins: a user's estimator may have dropped them. @throws ERR_CONFIG */
export function requireSavedMargin(model: object): void {
  if (findSavedMargin(model) !== undefined) return;
  const rule = 'with baseMargin, an estimator must return a model that was fitted with it';
  const remedy =
    'its fit must pass its rows and options on to boosting or a generalized linear model';
  throwConfigError(`${rule}, and yours has none: ${remedy}`);
}

/** The last argument for a method of `model`; none for a user's model, which is not called once the signal has fired. @throws ERR_ABORTED */
export function passSignal(model: object, signal: AbortSignal | undefined): [] | [AbortOptions] {
  if (signal && isLibraryModel(model)) return [{ signal }];
  throwIfAborted(signal);
  return [];
}
