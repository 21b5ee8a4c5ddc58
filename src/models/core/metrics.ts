// The metric names that --eval-metric and auto's --scoring accept, and their keys in evaluations.
import { SystemError } from '../../base/errors.ts';
import type { MergeableName } from '../metrics/mergeable.ts';

const metrics = {
  classes: {
    accuracy: 'accuracy',
    auc: 'auc',
    'average-precision': 'averagePrecision',
    'balanced-accuracy': 'balancedAccuracy',
    brier: 'brier',
    'log-loss': 'logLoss',
    'macro-f1': 'macroF1',
  },
  numbers: { rmse: 'rmse', 'mean-absolute-error': 'meanAbsoluteError' },
} as const;

export type MetricName = keyof typeof metrics.classes | keyof typeof metrics.numbers;

export const metricNames = [
  ...Object.keys(metrics.classes),
  ...Object.keys(metrics.numbers),
] as MetricName[];

/** Name of the metric in evaluations. @throws ERR_CONFIG for a metric that does not fit the task */
export function resolveMetricKey(
  option: string,
  name: MetricName,
  { task, more = [] }: { readonly task: string; readonly more?: readonly string[] },
): MergeableName {
  const kind = { classification: 'classes', regression: 'numbers' }[task] as keyof typeof metrics;
  const known: Readonly<Record<string, MergeableName>> = kind === undefined ? {} : metrics[kind];
  const key = known[name];
  if (key !== undefined) return key;
  const rule = `--${option} must be one of ${[...more, ...Object.keys(known)].join(', ')} here`;
  throw new SystemError('ERR_CONFIG', `${rule}, got ${name}`);
}
