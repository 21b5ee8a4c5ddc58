// Evaluates how well scores rank the rows of a class before all others, independent of a threshold.
//
//   auc                the area under the ROC curve: the share of pairs of a positive and a negative row that are
//                      in the right order; ties count half
//   averagePrecision   Σ (recall − recall before) · precision, over the distinct scores from the largest down
import { runToCompletion, sortInSteps, type Steps } from '../../base/steps.ts';

type Ranking = { readonly auc: number; readonly averagePrecision: number };

/** Numbers of positive and negative rows that have at least this score. */
export type ThresholdStep = {
  readonly score: number;
  readonly positives: number;
  readonly negatives: number;
};

/** Yields a step for each distinct score, the largest first. Sorts both arrays in place, and stops at NaN. */
export const sweepThresholds = (positives: Float64Array, negatives: Float64Array) =>
  sweepSorted(positives.sort(), negatives.sort());

function* sweepSorted(positives: Float64Array, negatives: Float64Array): Generator<ThresholdStep> {
  let [p, n] = [positives.length, negatives.length];
  while (p + n > 0) {
    const score = Math.max(positives[p - 1] ?? -Infinity, negatives[n - 1] ?? -Infinity);
    if (Number.isNaN(score)) return;
    while (p > 0 && positives[p - 1] === score) p -= 1;
    while (n > 0 && negatives[n - 1] === score) n -= 1;
    yield { score, positives: positives.length - p, negatives: negatives.length - n };
  }
}

/** Undefined if one side has no rows, or if scores are NaN. */
export const evaluateRanking = (positives: Float64Array, negatives: Float64Array) =>
  runToCompletion(rankInSteps(positives, negatives));

export function* rankInSteps(
  positives: Float64Array,
  negatives: Float64Array,
): Steps<Ranking | undefined> {
  if (positives.length === 0 || negatives.length === 0) return undefined;
  const steps = sweepSorted(yield* sortInSteps(positives), yield* sortInSteps(negatives));
  return yield* integrateThresholds(steps, positives.length, negatives.length);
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
    precisions += added * (step.positives / (step.positives + step.negatives));
    truePositives = step.positives;
    falsePositives = step.negatives;
  }
  if (truePositives < positives) return undefined;
  return { auc: ordered / (positives * negatives), averagePrecision: precisions / positives };
}
