// Regression losses other than squared error, as evaluations report them: the mean over the rows, next to the loss of a
// constant baseline.
//
//   poisson, gamma, tweedie   deviance of the mean μ, of power ρ = 1, 2 and between:
//                             2 (y^(2−ρ) / ((1−ρ) (2−ρ)) − y μ^(1−ρ) / (1−ρ) + μ^(2−ρ) / (2−ρ))
//   huber                     ½ r² for errors r up to δ, beyond that δ (|r| − δ/2)
//   quantile                  α r if the number is above the prediction, (1−α) |r| if below

import type { Steps } from '../../base/steps.ts';
import type { LabelledRows, RowValue } from './labelled-rows.ts';
import type { LossReport } from './loss-report.ts';

export type RegressionLoss =
  | { readonly kind: 'poisson' | 'gamma' }
  | { readonly kind: 'tweedie'; readonly power: number }
  | { readonly kind: 'huber'; readonly delta: number }
  | { readonly kind: 'quantile'; readonly quantile: number };

/** The metric of each loss. */
const lossNames = {
  poisson: 'deviance',
  gamma: 'deviance',
  tweedie: 'deviance',
  huber: 'huberLoss',
  quantile: 'quantileLoss',
} as const;

type Logarithmic = Extract<RegressionLoss, { readonly kind: 'poisson' | 'gamma' | 'tweedie' }>;

/** True if a model trained with this loss has a log link: its score is the logarithm of the mean. */
export const isLogarithmic = (loss: RegressionLoss | undefined): loss is Logarithmic =>
  loss !== undefined && ['poisson', 'gamma', 'tweedie'].includes(loss.kind);

function tweedie(y: number, mean: number, power: number): number {
  const [p, q] = [1 - power, 2 - power];
  const labelTerm = y > 0 ? y ** q / (p * q) - (y * mean ** p) / p : 0;
  return 2 * (labelTerm + mean ** q / q);
}

export const computePoissonDeviance = (y: number, predicted: number): number =>
  2 * (predicted - y + (y > 0 ? y * Math.log(y / predicted) : 0));

export const computePinballLoss = (quantile: number, y: number, predicted: number): number =>
  Math.max(quantile * (y - predicted), (1 - quantile) * (predicted - y));

export function computeRowLoss(loss: RegressionLoss, y: number, predicted: number): number {
  switch (loss.kind) {
    case 'poisson':
      return computePoissonDeviance(y, predicted);
    case 'gamma':
      return 2 * (y / predicted - 1 - Math.log(y / predicted));
    case 'tweedie':
      return tweedie(y, predicted, loss.power);
    case 'huber': {
      const error = Math.abs(y - predicted);
      return error <= loss.delta ? error ** 2 / 2 : loss.delta * (error - loss.delta / 2);
    }
    case 'quantile':
      return computePinballLoss(loss.quantile, y, predicted);
  }
}

/** The constant that the baseline predicts, per unit of exposure. */
function* fitBaseline(
  loss: RegressionLoss,
  rows: LabelledRows,
  truth: RowValue,
  exposure: RowValue,
): Steps<number> {
  if (!isLogarithmic(loss)) {
    const level = loss.kind === 'quantile' ? loss.quantile : 0.5;
    return (yield* rows.bracket(truth, level))[1]!;
  }
  return (yield* rows.sum(truth)) / (yield* rows.sum(exposure));
}

/** `exposures`: the time or size that each value was counted over; default 1. */
export function* evaluateLoss(
  loss: RegressionLoss,
  { rows, truth }: { readonly rows: LabelledRows; readonly truth: RowValue },
  {
    predicted,
    exposures,
  }: { readonly predicted: ArrayLike<number>; readonly exposures?: ArrayLike<number> | undefined },
): Steps<LossReport> {
  const exposure = exposures === undefined ? () => 1 : (row: number) => exposures[row]!;
  const baseline = yield* fitBaseline(loss, rows, truth, exposure);
  function* mean(predict: RowValue, power = 1) {
    return (
      (yield* rows.sum((row) => computeRowLoss(loss, truth(row), predict(row)) ** power)) /
      rows.total
    );
  }
  const prediction = (row: number) => predicted[row]!;
  const getLoss = (row: number) => computeRowLoss(loss, truth(row), prediction(row));
  const value = yield* mean(prediction);
  return {
    name: lossNames[loss.kind],
    value,
    ...(yield* rows.margin(getLoss, value, yield* mean(prediction, 2))),
    baseline: yield* mean((row) => baseline * exposure(row)),
  };
}
