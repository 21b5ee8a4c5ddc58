// Uses trials on a sample of the rows to estimate the training time on all rows, and to order the candidates.

export type Trial = { readonly rows: number; readonly seconds: number };

/**
 * Estimated training time on all rows, in seconds. Extrapolates linearly from trials of two sizes, because part of the
 * time is fixed overhead, such as the time between boosting rounds.
 */
export function secondsFor(rows: number, few: Trial, many: Trial): number {
  const perRow = Math.max(0, (many.seconds - few.seconds) / (many.rows - few.rows));
  const straight = many.seconds + perRow * (rows - many.rows);
  return Math.min(straight, (many.seconds * rows) / many.rows);
}

/** Score of a model on the sample, and its training time on all rows. */
export type Promising = { readonly promise: number; readonly seconds: number };

/**
 * Orders the candidates. Candidates that can train twice in the `left` seconds (one fold and the final training) come
 * first, by score. The others follow, quickest first.
 */
export function inOrder<T extends Promising>(entries: readonly T[], left: number): readonly T[] {
  const isShort = ({ seconds }: T) => 2 * seconds <= left;
  return [
    ...entries.filter(isShort).sort((a, b) => b.promise - a.promise),
    ...entries.filter((entry) => !isShort(entry)).sort((a, b) => a.seconds - b.seconds),
  ];
}
