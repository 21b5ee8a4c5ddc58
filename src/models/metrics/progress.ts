// Display names of reported metrics, and the progress line of a training run.
import { traits } from '../traits/by-model.ts';
import { formatMetric, formatNumber, metricLabel } from '../../base/format.ts';
import type { Progress } from '../../engine/program/events.ts';

const isNonNegativeInteger = (value: number | undefined) =>
  Number.isSafeInteger(value) && value! >= 0;

/**
 * True if `name` is a progress counter, not a metric: passes and their rows, or values of λ. A user's program may
 * use the same names for results, so they are counters only if `pass` or `value` is a whole number.
 */
export function isCount(name: string, values: Progress): boolean {
  if (['pass', 'passes', 'rows'].includes(name)) return isNonNegativeInteger(values['pass']);
  return (
    ['value', 'values'].includes(name) &&
    isNonNegativeInteger(values['value']) &&
    'values' in values
  );
}

/** Display names of metrics whose keys are ambiguous, by model and key. */
const modelMetricNames = new Map([
  ['pca explained', 'explained variance ratio'],
  ['nmf error', 'relative reconstruction error'],
  ['sparse-coding error', 'relative reconstruction error'],
  ['dml plainAccuracy', '1-NN accuracy, Euclidean'],
  ['dml accuracy', '1-NN accuracy, learned metric'],
]);

/** Converts `trainRmse` to `training RMSE`. Pass `model` for the final metrics of a run. */
export function metricName(name: string, model = ''): string {
  const specific = modelMetricNames.get(`${model} ${name}`);
  if (specific !== undefined) return specific;
  const words = metricLabel(name)
    .replace(/([a-z\d])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .replace(/^train /, 'training ')
    .replace(/^plain guess /, 'baseline ')
    .replace(/^held out /, 'validation ')
    .replace(/^out of bag /, 'out-of-bag ')
    .replace(/^gap met$/, 'estimated gap');
  return words.replace(/\b(rmse|mse|mae|auc|ndcg)(?![a-z])/g, (acronym) => acronym.toUpperCase());
}

/** What one of a model's `--max-iter` is called. */
export const getStepUnit = (model = ''): string => traits[model]?.stepUnit ?? 'iteration';

/** `37 rounds` */
export const formatStepCount = (model: string, passes: number): string =>
  `${formatNumber(passes)} ${getStepUnit(model)}${passes === 1 ? '' : 's'}`;

/** `round 37/200, training loss 0.3251`. The clock is shown only if `verbose`. */
export function formatProgress(
  { clock, values }: { readonly clock: number; readonly values: Progress },
  { model, verbose = false }: { readonly model?: string | undefined; readonly verbose?: boolean },
): string {
  const { pass, passes, value, values: lambdas = 0 } = values;
  const total = passes === undefined ? '' : `/${passes}`;
  // With a validation set, the objective is the validation loss again.
  const repeated = 'heldOutLoss' in values ? ['objective', 'loss', 'validationScore'] : [];
  const metrics = Object.entries(values).filter(
    ([name]) => !isCount(name, values) && !repeated.includes(name),
  );
  return [
    ...(verbose ? [`clock ${clock}`] : []),
    ...(isCount('pass', values) ? [`${getStepUnit(model)} ${pass}${total}`] : []),
    ...(isCount('value', values) && lambdas > 1 ? [`path ${value}/${lambdas}`] : []),
    ...metrics.map(([name, number]) => `${metricName(name)} ${formatMetric(name, number)}`),
  ].join(', ');
}
