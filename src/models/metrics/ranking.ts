// Evaluates how well scores rank the rows of a class before all others, independent of a threshold.
//
//   auc                the area under the ROC curve: the share of pairs of a positive and a negative row that are
//                      in the right order; ties count half
//   averagePrecision   Σ (recall − recall before) · precision, over the distinct scores from the largest down
import { runToCompletion, sortInSteps, type Steps, forEachRange } from '../../base/steps.ts';
import type { RowWeights } from './weights.ts';
import { lowerBound } from '../../base/lists.ts';

type Ranking = { readonly auc: number; readonly averagePrecision: number };

/** Total weights of the positive and negative rows that have at least this score. */
export type ThresholdStep = {
  readonly score: number;
  readonly positives: number;
  readonly negatives: number;
};

/** The scores of the positive or of the negative rows. Functions that take them sort `scores` in place. */
export type ScoreList = { readonly scores: Float64Array; readonly weights?: RowWeights };

/** Ascending scores, and the total weight from the first occurrence of a score to the end. */
type SortedScores = { readonly scores: Float64Array; sumFrom(index: number): number };

function* sortScores({ scores, weights }: ScoreList): Steps<SortedScores> {
  const { length } = scores;
  if (weights === undefined) {
    return { scores: yield* sortInSteps(scores), sumFrom: (index) => length - index };
  }
  const sorted = yield* sortInSteps(scores.slice());
  const sums = new Float64Array(length + 1);
  yield* forEachRange(length, 16, (first, last) => {
    for (let row = first; row < last; row++)
      sums[lowerBound(sorted, scores[row]!)]! += weights[row]!;
  });
  for (let i = length - 1; i >= 0; i--) sums[i]! += sums[i + 1]!;
  return { scores: sorted, sumFrom: (index) => sums[index]! };
}

/** Yields a step for each distinct score, the largest first. Stops at NaN. */
export const sweepThresholds = (positives: ScoreList, negatives: ScoreList) =>
  sweepSorted(runToCompletion(sortScores(positives)), runToCompletion(sortScores(negatives)));

function* sweepSorted(positives: SortedScores, negatives: SortedScores): Generator<ThresholdStep> {
  let [p, n] = [positives.scores.length, negatives.scores.length];
  while (p + n > 0) {
    const score = Math.max(
      positives.scores[p - 1] ?? -Infinity,
      negatives.scores[n - 1] ?? -Infinity,
    );
    if (Number.isNaN(score)) return;
    while (p > 0 && positives.scores[p - 1] === score) p -= 1;
    while (n > 0 && negatives.scores[n - 1] === score) n -= 1;
    yield { score, positives: positives.sumFrom(p), negatives: negatives.sumFrom(n) };
  }
}

/** Undefined if one side has no rows, or if scores are NaN. */
export function* rankInSteps(
  positives: ScoreList,
  negatives: ScoreList,
): Steps<Ranking | undefined> {
  if (positives.scores.length === 0 || negatives.scores.length === 0) return undefined;
  const sides = [yield* sortScores(positives), yield* sortScores(negatives)] as const;
  return yield* integrateThresholds(
    sweepSorted(...sides),
    sides[0].sumFrom(0),
    sides[1].sumFrom(0),
  );
}

/** `positives` and `negatives` count all rows. Undefined if one of them is 0, or if the steps end early. */
export function* integrateThresholds(
  steps: Iterable<ThresholdStep>,
  positives: number,
  negatives: number,
): Steps<Ranking | undefined> {
  if (positives === 0 || negatives === 0) return undefined;
  let [truePositives, falsePositives, ordered, precisions] = [0, 0, 0, 0];
  let count = 0;
  for (const step of steps) {
    if (++count % 8192 === 0) yield;
    const added = step.positives - truePositives;
    ordered += added * (negatives - (falsePositives + step.negatives) / 2);
    if (added > 0) precisions += added * (step.positives / (step.positives + step.negatives));
    truePositives = step.positives;
    falsePositives = step.negatives;
  }
  if (truePositives < positives) return undefined;
  return { auc: ordered / (positives * negatives), averagePrecision: precisions / positives };
}
