// Uses trials on a sample of the rows to estimate the training time on all rows, and to order the candidates.

export type Trial = { readonly rows: number; readonly seconds: number };

/**
 * Estimated training time on all rows, in seconds. Extrapolates linearly from trials of two sizes, because part of the
 * time is fixed overhead, such as the time between boosting rounds.
 */
export function extrapolateSeconds(rows: number, small: Trial, large: Trial): number {
  const perRow = Math.max(0, (large.seconds - small.seconds) / (large.rows - small.rows));
  const linear = large.seconds + perRow * (rows - large.rows);
  return Math.min(linear, (large.seconds * rows) / large.rows);
}

/** Score of a model on the sample, and its training time on all rows. */
export type TrialResult = { readonly trialScore: number; readonly seconds: number };

/**
 * Orders the candidates. Candidates that can train twice in the `left` seconds (one fold and the final training) come
 * first, by score. The others follow, quickest first.
 */
export function orderCandidates<T extends TrialResult>(
  entries: readonly T[],
  left: number,
): readonly T[] {
  const isAffordable = ({ seconds }: T) => 2 * seconds <= left;
  return [
    ...entries.filter(isAffordable).sort((a, b) => b.trialScore - a.trialScore),
    ...entries.filter((entry) => !isAffordable(entry)).sort((a, b) => a.seconds - b.seconds),
  ];
}
