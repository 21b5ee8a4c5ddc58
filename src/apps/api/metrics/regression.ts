// Regression metrics that reports do not have.
import { configError } from '../../../base/errors.ts';
import { averageRows } from './error-terms.ts';
import type { LabelList } from '../inputs/labels.ts';
import { encodeNumbers, type MetricOptions } from './inputs.ts';
import { averageOutputs, type Outputs, type TrueOutputs } from './outputs.ts';
import { rejectUnknownOptions } from '../options/resolve-options.ts';

/** The mean absolute percentage error (MAPE), as a fraction. It is huge if a true value is 0. */
export function meanAbsolutePercentageError(
  actual: TrueOutputs,
  predicted: Outputs,
  options: MetricOptions = {},
): number {
  return averageOutputs([actual, predicted], (column) => {
    const rows = encodeNumbers('meanAbsolutePercentageError', column, options);
    return averageRows(rows, { kind: 'percentage' });
  });
}

/** The mean squared error of log(1 + value). @throws ERR_CONFIG for a value of −1 or less */
export function meanSquaredLogError(
  actual: TrueOutputs,
  predicted: Outputs,
  options: MetricOptions = {},
): number {
  return averageOutputs([actual, predicted], (column) => {
    const rows = encodeNumbers('meanSquaredLogError', column, options);
    for (let i = 0; i < rows.truth.length; i++) {
      const least = Math.min(rows.truth[i]!, rows.values[i]!);
      if (least <= -1) throw configError('a logarithmic error needs values above -1', least);
    }
    return averageRows(rows, { kind: 'logarithmic' });
  });
}

/** The square root of `meanSquaredLogError` (RMSLE). */
export function rootMeanSquaredLogError(
  actual: TrueOutputs,
  predicted: Outputs,
  options: MetricOptions = {},
): number {
  return averageOutputs([actual, predicted], (column) =>
    Math.sqrt(meanSquaredLogError(...column, options)),
  );
}

/** The largest absolute error. */
export function maxError(
  actual: LabelList,
  predicted: ArrayLike<number>,
  options: MetricOptions = {},
): number {
  const { truth, values, weights } = encodeNumbers('maxError', [actual, predicted], options);
  let largest = 0;
  for (let i = 0; i < truth.length; i++)
    if (weights?.[i] !== 0) largest = Math.max(largest, Math.abs(truth[i]! - values[i]!));
  return largest;
}

/** The explained variance: like R², but a constant bias of the predictions costs nothing. */
export function explainedVarianceScore(
  actual: TrueOutputs,
  predicted: Outputs,
  options: MetricOptions = {},
): number {
  return averageOutputs([actual, predicted], (column) => {
    const rows = encodeNumbers('explainedVarianceScore', column, options);
    const [mean, bias] = [
      averageRows(rows, { kind: 'value' }),
      averageRows(rows, { kind: 'error' }),
    ];
    const total = averageRows(rows, { kind: 'squaredValue', center: mean });
    const residual = averageRows(rows, { kind: 'squaredError', center: bias });
    return total > 0 ? 1 - residual / total : Number(residual === 0);
  });
}

/** The mean pinball loss of predictions of the quantile `alpha`, by default 0.5. */
export function meanPinballLoss(
  actual: TrueOutputs,
  predicted: Outputs,
  options: MetricOptions & { readonly alpha?: number } = {},
): number {
  rejectUnknownOptions('meanPinballLoss', options, { sampleWeight: true, alpha: 'number' });
  const { alpha = 0.5, ...others } = { ...options };
  if (!(alpha >= 0 && alpha <= 1)) throw configError('alpha must be from 0 to 1', alpha);
  return averageOutputs([actual, predicted], (column) => {
    const rows = encodeNumbers('meanPinballLoss', column, others);
    return averageRows(rows, { kind: 'quantile', center: alpha });
  });
}

/** The mean Poisson deviance. @throws ERR_CONFIG for a negative count, or a prediction that is not positive */
export function meanPoissonDeviance(
  actual: LabelList,
  predicted: ArrayLike<number>,
  options: MetricOptions = {},
): number {
  const rows = encodeNumbers('meanPoissonDeviance', [actual, predicted], options);
  for (let i = 0; i < rows.truth.length; i++) {
    if (rows.truth[i]! >= 0 && rows.values[i]! > 0) continue;
    throw configError(
      'the Poisson deviance needs a true value of at least 0 and a prediction above 0',
      `${rows.truth[i]} and ${rows.values[i]}`,
    );
  }
  return averageRows(rows, { kind: 'poisson' });
}
