// Turns medlda's scores into predicted labels, for multi-label documents.

/** Indices of the labels with a positive score, or of the best label if no score is positive. */
export function saidOf(scores: ArrayLike<number>): readonly number[] {
  const all = Array.from(scores);
  const said = all.flatMap((score, t) => (score > 0 ? [t] : []));
  return said.length > 0 ? said : [all.indexOf(Math.max(...all))];
}

/** The predicted labels, comma-separated as in data files. */
export const setText = (labels: readonly string[], scores: ArrayLike<number>): string =>
  saidOf(scores)
    .map((t) => labels[t]!)
    .join();
