// Sorted scores with their cumulative weights, from which ranking metrics and weighted quantiles are computed.
import { lowerBound } from '../../base/lists.ts';
import { forEachRange, type Steps } from '../../base/steps.ts';
import { sortInSteps } from '../../base/sort-in-steps.ts';
import { addExactly, roundSum, type ExactSum } from '../../base/exact-sum.ts';

/** Functions that take such a list may sort `scores` in place. */
export type ScoreList = {
  readonly scores: Float64Array;
  readonly weights?: Float64Array | undefined;
};

/** One range of a sorted list. Other hosts may have the other ranges. */
export type SortedScores = {
  /** Ascending, with NaN last. */
  readonly scores: Float64Array;
  /** Weight of all ranges. */
  readonly total: number;
  /** The weight from the first occurrence of a score to the end of the last range. */
  sumFrom(index: number): number;
};

/** `above`: for a weighted list, the weight of the ranges that follow it. */
export function* sortScores(
  { scores, weights }: ScoreList,
  above: ExactSum = [],
): Steps<SortedScores> {
  const { length } = scores;
  if (weights === undefined) {
    return {
      scores: yield* sortInSteps(scores),
      total: length,
      sumFrom: (index) => length - index,
    };
  }
  const sorted = yield* sortInSteps(scores.slice());
  const [sums, ties] = [new Float64Array(length + 1), new Int32Array(length)];
  let end = length;
  yield* forEachRange(length, 16, (first, last) => {
    for (let row = first; row < last; row++) {
      const index = Number.isNaN(scores[row]) ? --end : lowerBound(sorted, scores[row]!);
      sums[index + ties[index]!++] = weights[row]!;
    }
  });
  const sum = [...above];
  yield* forEachRange(length + 1, 4, (first, last) => {
    for (let i = length - first; i > length - last; i--) {
      addExactly(sum, sums[i]!);
      sums[i] = roundSum(sum);
    }
  });
  return { scores: sorted, total: sums[0]!, sumFrom: (index) => sums[index]! };
}
