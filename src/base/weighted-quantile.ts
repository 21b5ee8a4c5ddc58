// Order statistics of weighted values. A value of weight 2 counts like two values, and one of weight 0 not at all.
import { runToCompletion, cellCost, forEachInSteps, type Steps } from './steps.ts';
import { sortInSteps } from './sort-in-steps.ts';
import { lowerBound } from './lists.ts';

/** The sorted values, as if each were repeated by its weight. */
export type OrderStatistics = {
  /** Sum of the weights. */
  readonly count: number;
  /** The value at a 0-based rank. Ranks outside the list give its ends; NaN if it is empty. */
  readonly at: (rank: number) => number;
};

/** `weights`: one for each value, on the scale of row counts; default 1. */
export const sortWeighted = (
  values: ArrayLike<number>,
  weights?: ArrayLike<number>,
): OrderStatistics => runToCompletion(sortWeightedInSteps(values, weights));

/** The indices of the values of positive weight, by ascending value. Equal values keep their order, and NaN comes last. */
function* orderValues(values: ArrayLike<number>, weights: ArrayLike<number>): Steps<Int32Array> {
  const kept = new Float64Array(values.length);
  let [count, numbers] = [0, 0];
  yield* forEachInSteps(values.length, 4, (i) => {
    if (!(weights[i]! > 0)) return;
    kept[count++] = values[i]!;
    numbers += Number(!Number.isNaN(values[i]));
  });
  const sorted = (yield* sortInSteps(kept.subarray(0, count))).subarray(0, numbers);
  const [order, ties] = [new Int32Array(count), new Int32Array(count)];
  yield* forEachInSteps(values.length, cellCost, (i) => {
    if (!(weights[i]! > 0)) return;
    const first = Number.isNaN(values[i]) ? numbers : lowerBound(sorted, values[i]!);
    order[first + ties[first]!++] = i;
  });
  return order;
}

export function* sortWeightedInSteps(
  values: ArrayLike<number>,
  weights?: ArrayLike<number>,
): Steps<OrderStatistics> {
  if (weights === undefined) {
    const sorted = yield* sortInSteps(new Float64Array(values));
    const at = (rank: number) => sorted[Math.max(0, Math.min(Math.floor(rank), sorted.length - 1))];
    return { count: sorted.length, at: (rank) => at(rank) ?? NaN };
  }
  const order = yield* orderValues(values, weights);
  const ends = new Float64Array(order.length);
  let count = 0;
  yield* forEachInSteps(order.length, 4, (i) => (ends[i] = count += weights[order[i]!]!));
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
