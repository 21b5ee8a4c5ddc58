// Turns medlda's scores into predicted labels, for multi-label documents.
import { maxBy } from '../../../base/lists.ts';

/** Indices of the labels with a positive score, or of the best label if no score is positive. */
export function predictLabels(scores: ArrayLike<number>): readonly number[] {
  const values = Array.from(scores);
  const positive = values.flatMap((score, t) => (score > 0 ? [t] : []));
  return positive.length > 0 ? positive : [values.indexOf(maxBy(values))];
}

/** The predicted labels, comma-separated as in data files. */
export const formatLabelSet = (labels: readonly string[], scores: ArrayLike<number>): string =>
  predictLabels(scores)
    .map((t) => labels[t]!)
    .join();
