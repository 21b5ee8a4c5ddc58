// The prediction interval of every regressor: the prediction, plus two multiples of the error that is expected there.
// ../holdout/conformal.ts finds the multiples.
import { isLogarithmic, type RegressionLoss } from '../../metrics/losses.ts';

/** The errors of `percent` of new rows lie between `low` and `high`, in units of their expected size. */
export type ErrorInterval = {
  readonly percent: number;
  readonly low: number;
  readonly high: number;
  /** No training row had a negative label, so no bound is negative. */
  readonly isNonNegative?: true;
};

export type Bounds = readonly [low: number, high: number];

/** The standard deviation that the loss assumes at this mean, up to a constant factor. */
export function computeErrorScale(loss: RegressionLoss | undefined, mean: number): number {
  if (!isLogarithmic(loss)) return 1;
  const power = loss.kind === 'tweedie' ? loss.power : loss.kind === 'gamma' ? 2 : 1;
  return mean ** (power / 2);
}

/** The bounds around the prediction `value`, which they include. `spread`: a further factor of the expected error. */
export function computeIntervalBounds(
  {
    loss,
    interval,
  }: { readonly loss?: RegressionLoss | undefined; readonly interval: ErrorInterval },
  value: number,
  spread = 1,
): Bounds {
  const scale = spread * computeErrorScale(loss, value);
  const min = (interval.isNonNegative ?? isLogarithmic(loss)) ? 0 : -Infinity;
  const [low, high] = [value + interval.low * scale, value + interval.high * scale];
  return [Math.min(value, Math.max(min, low)), Math.max(value, min, high)];
}
