// Order statistics of weighted values. A value of weight 2 counts like two values, and one of weight 0 not at all.

/** The sorted values, as if each were repeated by its weight. */
export type OrderStatistics = {
  /** Sum of the weights. */
  readonly count: number;
  /** The value at a 0-based rank. Ranks outside the list give its ends; NaN if it is empty. */
  readonly at: (rank: number) => number;
};

/** `weights`: one for each value, on the scale of row counts; default 1. */
export function sortWeighted(
  values: ArrayLike<number>,
  weights?: ArrayLike<number>,
): OrderStatistics {
  if (weights === undefined) {
    const sorted = Float64Array.from(values).sort();
    const at = (rank: number) => sorted[Math.max(0, Math.min(Math.floor(rank), sorted.length - 1))];
    return { count: sorted.length, at: (rank) => at(rank) ?? NaN };
  }
  const order = Int32Array.from({ length: values.length }, (_, i) => i)
    .filter((i) => weights[i]! > 0)
    .sort((a, b) => values[a]! - values[b]!);
  let count = 0;
  const ends = Float64Array.from(order, (i) => (count += weights[i]!));
  // Rescaled weights are inexact: a sum that should be 3 must not reach beyond rank 3.
  const rounding = 1e-12 * count;
  return {
    count,
    at(rank) {
      let [low, high] = [0, order.length - 1];
      while (low < high) {
        const middle = (low + high) >> 1;
        if (ends[middle]! - rounding > rank) high = middle;
        else low = middle + 1;
      }
      return values[order[low] ?? -1] ?? NaN;
    },
  };
}

/** The quantile at `level`, interpolated linearly between the two nearest ranks. */
export function interpolateQuantile({ count, at }: OrderStatistics, level: number): number {
  const place = level * (count - 1);
  const [below, above] = [at(Math.floor(place)), at(Math.ceil(place))];
  return below + (place - Math.floor(place)) * (above - below);
}
