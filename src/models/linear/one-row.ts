// Scores of one row by a linear model, in the caller's thread: x·w + b for each column of weights.
import { computeIntervalBounds, type ErrorInterval } from '../core/predict/error-interval.ts';
import { toExposure } from '../core/predict/exposure.ts';
import type { Tensors } from '../store/tensors.ts';
import type { EncodedRow } from '../core/predict/sparse-row.ts';
import { isLogarithmic, type RegressionLoss } from '../metrics/losses.ts';

type LinearMetadata = {
  readonly classes: readonly string[];
  readonly features: number;
  readonly scale: number;
  /** Either the intercept itself, or a flag that says whether there is a tensor named `intercept`. */
  readonly intercept?: unknown;
} & ScoringMetadata;

type ScoringMetadata = {
  /** The training loss of a regression model, if it is not the squared error. */
  readonly loss?: RegressionLoss;
  /** Index of the exposure column, such as the time over which events were counted. */
  readonly exposure?: number;
};

/** The prediction for a score. `exposure`: that of the row, if it has one. */
export function scoreToPrediction({ loss }: ScoringMetadata, score: number, exposure = 1): number {
  return isLogarithmic(loss) ? exposure * Math.exp(score) : score;
}

/** Returns a function for the prediction interval of a single row, or undefined if the model has no interval. */
export const createLinearIntervalPredictor = ({
  interval,
  ...facts
}: ScoringMetadata & { readonly interval?: ErrorInterval }) =>
  interval &&
  ((_: ArrayLike<number>, value: number) => computeIntervalBounds({ ...facts, interval }, value));

/** Returns a function that scores a row: one value for regression, or one score per class. */
export function createLinearScorer(
  { classes, features, scale, intercept, loss, exposure = -1 }: LinearMetadata,
  { floats }: Tensors,
): (row: EncodedRow, margins?: ArrayLike<number>) => number[] {
  const weights = floats('weights', features);
  const width = weights.length / features;
  const intercepts = typeof intercept === 'number' ? [intercept] : floats('intercept');
  return (row, margins = []) => {
    const scores = new Array<number>(width).fill(0);
    // A single margin belongs to the last score.
    for (let k = 0; k < margins.length; k++) scores[width - margins.length + k] = margins[k]!;
    const { nonzeros } = row;
    for (let i = 0, count = nonzeros?.length ?? features; i < count; i++) {
      const j = nonzeros ? nonzeros[i]! : i;
      const x = row[j]! * scale;
      if (x === 0) continue;
      for (let k = 0; k < width; k++) scores[k]! += x * weights[j * width + k]!;
    }
    for (let k = 0; k < width; k++) scores[k]! += intercepts[k] ?? 0;
    if (loss !== undefined)
      return [scoreToPrediction({ loss }, scores[0]!, toExposure(row[exposure]))];
    // A two-class model may store weights for the second class only.
    return classes.length > 0 && width === 1 ? [0, scores[0]!] : scores;
  };
}
