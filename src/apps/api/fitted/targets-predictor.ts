// Predicts all targets of a model in one job, which reads the rows once.
import { assert } from '../../../base/assert.ts';
import { cellCost, mapInSteps } from '../../../base/steps.ts';
import type { Predictions } from '../../../models/core/predict/predictions.ts';
import type { FitOptions } from '../estimators/estimator.ts';
import type { Fitted } from './fitted.ts';
import { Predictor } from './predictor.ts';

/** Its result for a row is a list with the prediction for each of `models`, the models of the targets. */
export function createTargetsPredictor(
  owner: object,
  fitted: Fitted,
  options: FitOptions,
  models: readonly object[],
): Predictor<unknown[]> {
  const classes = models.map((model) => (model as { readonly classes?: unknown[] }).classes);
  const read = (predictions: Predictions) => {
    // A two-dimensional `y` of one column gives an ordinary model.
    const all =
      predictions.kind === 'targets'
        ? predictions.targets.map(({ found }) => found)
        : [predictions];
    const columns = all.map((found) => {
      assert(found.kind === 'classes' || found.kind === 'numbers', 'targets have one value a row');
      return found.kind === 'classes' ? found.best : found.values;
    });
    return mapInSteps(columns[0]!.length, cellCost * columns.length, (row) =>
      columns.map((column, t) => (classes[t] ? classes[t][column[row]!] : column[row])),
    );
  };
  return new Predictor(owner, fitted, options, { labels: 'none', read });
}
