// The estimator behind `params`, `getParams` and `clone` of a loaded model: the class that fitted it, with the options that
// its caller gave. Defaults and tuned values stay open, so a clone is the same before and after saving.
import { attempt } from '../../../base/attempt.ts';
import { renamedRunOptions } from '../../../base/compat/options.ts';
import type { ClassLoadSpec } from '../estimators/estimator-class.ts';
import { renameOptions } from '../options/resolve-options.ts';
import { readGivenParams } from '../options/saved-params.ts';
import { addHiddenEntries, registerEstimator } from './fitted-params.ts';
import type { Fitted } from './fitted.ts';

/**
 * Gives a loaded model its estimator, of the class `own`. Releases opened the model with the class `released`, so the options
 * of that class can still be read and changed.
 */
export function restoreEstimator<Model extends object>(
  model: Model,
  fitted: Fitted,
  own: ClassLoadSpec,
  released = own,
): Model {
  const saved = own.restoreParams(fitted);
  const estimator = own.restore(readGivenParams(fitted, own.spec.name, model) ?? saved, saved);
  addHiddenEntries(estimator.params, saved);
  if (released === own) return registerEstimator(model, estimator);
  const fallback = released.restore(released.restoreParams(fitted));
  addHiddenEntries(estimator.params, fallback.params);
  const cloneOwn = estimator.clone.bind(estimator);
  estimator.clone = (changes = {}) =>
    attempt(() => cloneOwn(renameOptions('clone', changes, renamedRunOptions))) ??
    fallback.clone(changes);
  return registerEstimator(model, estimator);
}
