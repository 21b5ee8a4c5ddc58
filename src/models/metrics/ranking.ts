// Evaluates how well scores rank the rows of a class before all others, independent of a threshold.
//
//   auc                the area under the ROC curve: the share of pairs of a positive and a negative row that are
//                      in the right order; ties count half
//   averagePrecision   Σ (recall − recall before) · precision, over the distinct scores from the largest down
import { singleHostPeers, type Peers } from '../splits/peers.ts';
import { reduceSums } from './reduce-sums.ts';
import { sortScoreLists } from './sort-lists.ts';
import { runToCompletion, type Steps } from '../../base/steps.ts';
import { addExactly, roundSum, type ExactSum } from '../../base/exact-sum.ts';
import { sortScores, type ScoreList, type SortedScores } from './sorted-scores.ts';

export type Ranking = { readonly auc: number; readonly averagePrecision: number };

/** Total weights of the positive and negative rows that have at least this score. */
export type ThresholdStep = {
  readonly score: number;
  readonly positives: number;
  readonly negatives: number;
};

/** Yields a step for each distinct score, the largest first. Stops at NaN. */
export const sweepThresholds = (positives: ScoreList, negatives: ScoreList) =>
  sweepSorted(runToCompletion(sortScores(positives)), runToCompletion(sortScores(negatives)));

/** Like `sweepThresholds`, over one range of the sorted scores. */
export function* sweepSorted(
  positives: SortedScores,
  negatives: SortedScores,
): Generator<ThresholdStep> {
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

type Counts = Omit<ThresholdStep, 'score'>;

/** The areas under both curves, unscaled. `above`: the rows before the first step. `negatives`: all negative rows. */
function* sumAreas(steps: Iterable<ThresholdStep>, above: Counts, negatives: number) {
  const areas: Record<'ordered' | 'precisions', ExactSum> = { ordered: [], precisions: [] };
  let [before, count] = [above, 0];
  for (const step of steps) {
    if (++count % 8192 === 0) yield;
    const added = step.positives - before.positives;
    if (added > 0) {
      addExactly(areas.ordered, added * (negatives - (before.negatives + step.negatives) / 2));
      addExactly(areas.precisions, added * (step.positives / (step.positives + step.negatives)));
    }
    before = step;
  }
  return areas;
}

function scaleAreas(
  ordered: number,
  precisions: number,
  { positives, negatives }: Counts,
): Ranking | undefined {
  if (positives === 0 || negatives === 0 || Number.isNaN(ordered)) return undefined;
  return { auc: ordered / (positives * negatives), averagePrecision: precisions / positives };
}

/** Ranks several classes at once. A result is undefined if one side has no rows, or if scores are NaN. */
export function* rankClasses(
  peers: Peers,
  classes: readonly (readonly [positives: ScoreList, negatives: ScoreList])[],
): Steps<readonly (Ranking | undefined)[]> {
  const sorted = (yield* sortScoreLists(peers, classes)) as readonly (readonly [
    SortedScores,
    SortedScores,
  ])[];
  const areas = [];
  for (const sides of sorted) {
    const [positives = 0, negatives = 0] = sides.map(({ scores, sumFrom }) =>
      sumFrom(scores.length),
    );
    const local = yield* sumAreas(sweepSorted(...sides), { positives, negatives }, sides[1].total);
    if (sides.some(({ scores }) => Number.isNaN(scores.at(-1)))) addExactly(local.ordered, NaN);
    areas.push(local);
  }
  return (yield* reduceSums(peers, areas)).map(({ ordered, precisions }, i) => {
    const [{ total: positives }, { total: negatives }] = sorted[i]!;
    return scaleAreas(ordered, precisions, { positives, negatives });
  });
}

/** Ranks one class on one host. */
export function* rankInSteps(
  positives: ScoreList,
  negatives: ScoreList,
): Steps<Ranking | undefined> {
  return (yield* rankClasses(singleHostPeers, [[positives, negatives]]))[0];
}

/** `positives` and `negatives` count all rows. Undefined if one of them is 0. */
export function* integrateThresholds(
  steps: Iterable<ThresholdStep>,
  positives: number,
  negatives: number,
): Steps<Ranking | undefined> {
  const { ordered, precisions } = yield* sumAreas(steps, { positives: 0, negatives: 0 }, negatives);
  return scaleAreas(roundSum(ordered), roundSum(precisions), { positives, negatives });
}
