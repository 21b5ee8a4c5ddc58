// Display names of reported metrics, and the progress line of a training run.
import { traits } from '../traits/by-model.ts';
import { formatMetric, formatNumber, metricLabel } from '../../base/format.ts';
import type { Progress } from '../../engine/program/events.ts';
import { readIteration, readMaxIter } from '../../engine/program/progress.ts';

const iterationCounters = ['iteration', 'maxIter', 'pass', 'passes', 'rows'];

const isNonNegativeInteger = (value: number | undefined) =>
  Number.isSafeInteger(value) && value! >= 0;

/**
 * True if `name` is a progress counter, not a metric: iterations and their rows, or steps of a regularization path.
 * A user's program may use the same names for results, so they are counters only if the iteration is a whole number.
 */
export function isCount(name: string, values: Progress): boolean {
  if (['pathStep', 'pathLength'].includes(name)) return true;
  return iterationCounters.includes(name) && isNonNegativeInteger(readIteration(values));
}

/** Display names of metrics whose keys are ambiguous, by model and key. */
const modelMetricNames = new Map([
  ['pca explained', 'explained variance ratio'],
  ['nmf error', 'relative reconstruction error'],
  ['sparse-coding error', 'relative reconstruction error'],
  ['dml trainAccuracy', '1-NN training accuracy, learned metric'],
  ['dml baselineAccuracy', '1-NN accuracy, Euclidean'],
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
    .replace(/^out of bag /, 'out-of-bag ');
  return words.replace(/\b(rmse|mse|mae|auc|ndcg)(?![a-z])/g, (acronym) => acronym.toUpperCase());
}

/** What one of a model's `--max-iter` is called. */
export const getStepUnit = (model = ''): string => traits[model]?.stepUnit ?? 'iteration';

/** `37 rounds` */
export const formatStepCount = (model: string, count: number): string =>
  `${formatNumber(count)} ${getStepUnit(model)}${count === 1 ? '' : 's'}`;

/** `round 37/200, training loss 0.3251`. The clock is shown only if `verbose`. */
export function formatProgress(
  { clock, values }: { readonly clock: number; readonly values: Progress },
  { model, verbose = false }: { readonly model?: string | undefined; readonly verbose?: boolean },
): string {
  const [iteration, maxIter] = [readIteration(values), readMaxIter(values)];
  const { pathStep, pathLength = 0 } = values;
  const total = maxIter === undefined ? '' : `/${maxIter}`;
  // With a validation set, the objective of a built-in model is the validation loss again.
  const isValidated = 'validationLoss' in values && 'iteration' in values;
  const repeated = isValidated ? ['objective', 'loss', 'validationScore'] : [];
  const metrics = Object.entries(values).filter(
    ([name]) => !isCount(name, values) && !repeated.includes(name),
  );
  return [
    ...(verbose ? [`clock ${clock}`] : []),
    ...(isNonNegativeInteger(iteration) ? [`${getStepUnit(model)} ${iteration}${total}`] : []),
    ...(pathLength > 1 ? [`path ${pathStep}/${pathLength}`] : []),
    ...metrics.map(([name, number]) => `${metricName(name)} ${formatMetric(name, number)}`),
  ].join(', ');
}
