// The estimator behind `params`, `getParams` and `clone` of a loaded model: the class that fitted it, with the options that
// its caller gave. Defaults and tuned values stay open, so a clone is the same before and after saving.
import type { ClassLoadSpec } from '../estimators/estimator-class.ts';
import { markAsSaved, readGivenParams, type GivenParams } from '../options/saved-params.ts';
import { addHiddenEntries, registerEstimator } from './fitted-params.ts';
import type { Fitted } from './fitted.ts';

/** Gives a loaded model its estimator, of the class `own`. Unless that class has fitted it, all saved options are set. */
export function restoreEstimator<Model extends object>(
  model: Model,
  fitted: Fitted,
  own: ClassLoadSpec,
): Model {
  const saved = own.restoreParams(fitted);
  const { table } = (fitted.training['given'] as GivenParams | undefined)?.params ?? {};
  const params =
    readGivenParams(fitted, own.spec.name, model) ??
    markAsSaved({ ...saved, ...(table !== undefined && { table }) });
  const estimator = own.restore(params, saved, fitted);
  addHiddenEntries(estimator.params, saved);
  return registerEstimator(model, estimator);
}
