// Evaluates how well scores rank the rows of a class before all others, independent of a threshold.
//
//   auc                the area under the ROC curve: the share of pairs of a positive and a negative row that are
//                      in the right order; ties count half
//   averagePrecision   Σ (recall − recall before) · precision, over the distinct scores from the largest down

type Ranking = { readonly auc: number; readonly averagePrecision: number };

/** Numbers of positive and negative rows that have at least this score. */
export type Step = {
  readonly score: number;
  readonly positives: number;
  readonly negatives: number;
};

/** Yields a step for each distinct score, the largest first. Sorts both arrays in place, and stops at NaN. */
export function* descend(positives: Float64Array, negatives: Float64Array): Generator<Step> {
  positives.sort();
  negatives.sort();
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
export function judgeRanking(
  positives: Float64Array,
  negatives: Float64Array,
): Ranking | undefined {
  if (positives.length === 0 || negatives.length === 0) return undefined;
  let [taken, passed, ordered, precisions] = [0, 0, 0, 0];
  for (const step of descend(positives, negatives)) {
    const found = step.positives - taken;
    ordered += found * (negatives.length - (passed + step.negatives) / 2);
    precisions += found * (step.positives / (step.positives + step.negatives));
    taken = step.positives;
    passed = step.negatives;
  }
  if (taken < positives.length) return undefined;
  return {
    auc: ordered / (positives.length * negatives.length),
    averagePrecision: precisions / positives.length,
  };
}
