// The mean of a term over the rows, for regression metrics. Terms are data instead of functions, which would have to box
// their arguments and take several times as long.
import { findRoundingError } from '../../../base/exact-sum.ts';
import { computePinballLoss, computePoissonDeviance } from '../../../models/metrics/losses.ts';
import type { NumberRows } from './inputs.ts';

/** `center` is subtracted from the true value or the error before that is squared; or it is the quantile. */
type Term =
  | {
      readonly kind:
        | 'one'
        | 'value'
        | 'error'
        | 'absolute'
        | 'percentage'
        | 'logarithmic'
        | 'poisson';
      readonly center?: never;
    }
  | { readonly kind: 'squaredValue' | 'squaredError' | 'quantile'; readonly center: number };

function computeTerm(kind: Term['kind'], center: number, y: number, p: number): number {
  switch (kind) {
    case 'squaredError':
      return (y - p - center) * (y - p - center);
    case 'squaredValue':
      return (y - center) * (y - center);
    case 'value':
      return y;
    case 'error':
      return y - p;
    case 'absolute':
      return Math.abs(y - p);
    case 'percentage':
      return Math.abs(y - p) / Math.max(Math.abs(y), Number.EPSILON);
    case 'logarithmic':
      return Math.log1p(Math.abs(y - p) / (1 + Math.min(y, p))) ** 2;
    case 'poisson':
      return computePoissonDeviance(y, p);
    case 'quantile':
      return computePinballLoss(center, y, p);
    case 'one':
      return 1;
  }
}

/** The weighted sum. It carries its rounding errors along, so it has the digits of a report's exact sum. */
export function sumRows(
  { truth, values, weights }: NumberRows,
  { kind, center = 0 }: Term,
): number {
  let sum = 0;
  let error = 0;
  for (let row = 0; row < truth.length; row++) {
    const weight = weights ? weights[row]! : 1;
    const value = weight === 0 ? 0 : weight * computeTerm(kind, center, truth[row]!, values[row]!);
    error += findRoundingError(sum, value, sum + value);
    sum += value;
  }
  // The error of an infinite sum is NaN.
  return sum + (error || 0);
}

export const averageRows = (rows: NumberRows, term: Term): number =>
  sumRows(rows, term) / (rows.weights ? sumRows(rows, { kind: 'one' }) : rows.truth.length);
