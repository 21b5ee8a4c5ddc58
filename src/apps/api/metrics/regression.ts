// Regression metrics that reports do not have.
import { configError } from '../../../base/errors.ts';
import { maxBy, upTo } from '../../../base/lists.ts';
import { averageTerms } from './averages.ts';
import type { LabelList } from '../inputs/labels.ts';
import { encodeNumbers, type MetricOptions } from './inputs.ts';
import { computeRowLoss } from '../../../models/metrics/losses.ts';
import { averageOutputs, type Outputs, type TrueOutputs } from './outputs.ts';

const averageRows = (
  { truth, values, weights }: ReturnType<typeof encodeNumbers>,
  term: (actual: number, predicted: number) => number,
) =>
  averageTerms(
    Array.from(truth, (actual, i) => ({
      value: term(actual, values[i]!),
      weight: weights?.[i] ?? 1,
    })),
  );

/** The mean absolute percentage error (MAPE), as a fraction. It is huge if a true value is 0. */
export function meanAbsolutePercentageError(
  actual: TrueOutputs,
  predicted: Outputs,
  options: MetricOptions = {},
): number {
  return averageOutputs([actual, predicted], options, (column) => {
    const rows = encodeNumbers('meanAbsolutePercentageError', column, options);
    return averageRows(rows, (y, p) => Math.abs(y - p) / Math.max(Math.abs(y), Number.EPSILON));
  });
}

/** The mean squared error of log(1 + value). @throws ERR_CONFIG for a value of −1 or less */
export function meanSquaredLogError(
  actual: TrueOutputs,
  predicted: Outputs,
  options: MetricOptions = {},
): number {
  return averageOutputs([actual, predicted], options, (column) =>
    averageRows(encodeNumbers('meanSquaredLogError', column, options), (y, p) => {
      if (y > -1 && p > -1) return (Math.log1p(y) - Math.log1p(p)) ** 2;
      throw configError('a logarithmic error needs values above -1', Math.min(y, p));
    }),
  );
}

/** The square root of `meanSquaredLogError` (RMSLE). */
export function rootMeanSquaredLogError(
  actual: TrueOutputs,
  predicted: Outputs,
  options: MetricOptions = {},
): number {
  return averageOutputs([actual, predicted], options, (column) =>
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
  return maxBy(upTo(truth.length), (i) =>
    weights?.[i] === 0 ? 0 : Math.abs(truth[i]! - values[i]!),
  );
}

/** The explained variance: like R², but a constant bias of the predictions costs nothing. */
export function explainedVarianceScore(
  actual: TrueOutputs,
  predicted: Outputs,
  options: MetricOptions = {},
): number {
  return averageOutputs([actual, predicted], options, (column) => {
    const rows = encodeNumbers('explainedVarianceScore', column, options);
    const [mean, bias] = [averageRows(rows, (y) => y), averageRows(rows, (y, p) => y - p)];
    const total = averageRows(rows, (y) => (y - mean) ** 2);
    const residual = averageRows(rows, (y, p) => (y - p - bias) ** 2);
    return total > 0 ? 1 - residual / total : Number(residual === 0);
  });
}

/** The mean pinball loss of predictions of the quantile `alpha`, by default 0.5. */
export function meanPinballLoss(
  actual: TrueOutputs,
  predicted: Outputs,
  options: MetricOptions & { readonly alpha?: number } = {},
): number {
  return averageOutputs([actual, predicted], options, (column) => {
    const { alpha = 0.5, ...others } = options;
    if (!(alpha >= 0 && alpha <= 1)) throw configError('alpha must be from 0 to 1', alpha);
    const rows = encodeNumbers('meanPinballLoss', column, others);
    return averageRows(rows, (y, p) => computeRowLoss({ kind: 'quantile', quantile: alpha }, y, p));
  });
}

/** The mean Poisson deviance. @throws ERR_CONFIG for a negative count, or a prediction that is not positive */
export function meanPoissonDeviance(
  actual: LabelList,
  predicted: ArrayLike<number>,
  options: MetricOptions = {},
): number {
  return averageRows(encodeNumbers('meanPoissonDeviance', [actual, predicted], options), (y, p) => {
    if (y >= 0 && p > 0) return computeRowLoss({ kind: 'poisson' }, y, p);
    throw configError(
      'the Poisson deviance needs a true value of at least 0 and a prediction above 0',
      `${y} and ${p}`,
    );
  });
}
