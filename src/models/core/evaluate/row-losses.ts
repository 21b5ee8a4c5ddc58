// The loss of each predicted row, by which trials and updates compare two models.
import { computeRowLoss } from '../../metrics/losses.ts';
import type { ClassPredictions, NumberPredictions } from '../predict/predictions.ts';
import type { TrueLabels } from '../prepare/read-labels.ts';

/** The model's own loss for numbers; for classes the log loss, or without probabilities the error rate. */
export function createRowLoss(
  predictions: ClassPredictions | NumberPredictions,
  truth: TrueLabels,
  isMedian: boolean,
) {
  if (predictions.kind === 'numbers') {
    const { loss, values } = predictions;
    if (isMedian)
      return { name: 'absolute error', of: (i: number) => Math.abs(truth[i]! - values[i]!) };
    return loss
      ? {
          name: `${loss.kind} loss`,
          of: (i: number) => computeRowLoss(loss, truth[i]!, values[i]!),
        }
      : { name: 'squared error', of: (i: number) => (truth[i]! - values[i]!) ** 2 };
  }
  const { best, probabilities, classes } = predictions;
  if (probabilities === undefined)
    return { name: 'error rate', of: (i: number) => Number(best[i] !== truth[i]) };
  const getProbability = (i: number) => probabilities[i * classes.length + truth[i]!]!;
  return { name: 'log loss', of: (i: number) => -Math.log(Math.max(1e-7, getProbability(i))) };
}
