// The metric names that options and searches accept, and their keys in evaluations.
import { camelCase } from '../../../base/name-case.ts';
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { MergeableName } from '../../metrics/mergeable.ts';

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

/** scikit-learn's and XGBoost's names, in camel case and without `neg`, where `score` has another. */
const otherNames = {
  rocAuc: 'auc',
  rocAucOvr: 'auc',
  aucpr: 'averagePrecision',
  logloss: 'logLoss',
  mlogloss: 'logLoss',
  mae: 'meanAbsoluteError',
  f1Macro: 'macroF1',
  brierScore: 'brier',
  rootMeanSquaredError: 'rmse',
  meanPoissonDeviance: 'deviance',
  meanGammaDeviance: 'deviance',
};
const metricKeys = new Map(Object.entries(otherNames));

export type OtherMetricName = keyof typeof otherNames;

/** The key of a metric in results, from that key or from scikit-learn's name, such as `neg_log_loss`. */
export function toMetricKey(name: string): string {
  const plain = camelCase(
    name
      .replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
      .replaceAll('_', '-')
      .replace(/^neg-/, ''),
  );
  return metricKeys.get(plain) ?? plain;
}

/** For `withWords`: the keys of the metrics, and metrics that rank models in the same order. */
export const metricWords: Readonly<Record<string, MetricName>> = {
  ...Object.fromEntries(metricNames.map((name) => [camelCase(name), name])),
  error: 'accuracy',
  merror: 'accuracy',
  meanSquaredError: 'rmse',
  mse: 'rmse',
  r2: 'rmse',
};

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
  const rule = msg`--${option} must be one of ${[...more, ...Object.keys(known)].join(', ')} here`;
  throw new SystemError('ERR_CONFIG', msg`${rule}, got ${name}`);
}
