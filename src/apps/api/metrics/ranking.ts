// The ranking metrics of class scores, in steps, so that cross-validations can compute them in time slices.
import { singleHostPeers } from '../../../models/splits/peers.ts';
import { configError } from '../../../base/errors.ts';
import { upTo } from '../../../base/lists.ts';
import { oneOf } from '../../../base/option-types.ts';
import type { Steps } from '../../../base/steps.ts';
import { splitScores } from '../../../models/metrics/classes.ts';
import { rankInSteps } from '../../../models/metrics/ranking.ts';
import { reduceWeights } from '../../../models/metrics/weights.ts';
import type { LabelList } from '../inputs/labels.ts';
import { averageTerms } from './averages.ts';
import {
  encodeScores,
  resolveClassOptions,
  sortLabelsOption,
  type ClassMetricOptions,
  type ClassScores,
} from './inputs.ts';

/** Options of `rocAucScore` and `averagePrecisionScore`. */
export type RankingMetricOptions = ClassMetricOptions & {
  /** With more than two classes: their mean, or the mean weighted by their numbers of rows. Default: `'macro'`. */
  readonly average?: 'macro' | 'weighted';
  /** Classes are always compared one-vs-rest. */
  readonly multiClass?: 'ovr';
};

/** The ranking metric of the positive class; with more classes, the mean of each class against the rest. */
export function* rankClasses(
  metric: 'auc' | 'averagePrecision',
  [actual, scores]: readonly [LabelList, ClassScores],
  given: RankingMetricOptions,
): Steps<number> {
  const caller = metric === 'auc' ? 'rocAucScore' : 'averagePrecisionScore';
  const { average = 'macro', ...options } = resolveClassOptions(caller, sortLabelsOption(given), {
    average: oneOf('macro', 'weighted', 'micro'),
    multiClass: oneOf('ovr'),
  });
  const rules = { ...options, caller, isSymmetric: metric === 'auc' };
  const { values, ...rows } = yield* encodeScores(actual, scores, rules);
  // With two classes, there is nothing to average.
  if (rows.positiveIndex < 0 && !['macro', 'weighted'].includes(average))
    throw configError(`average of ${caller} must be 'macro' or 'weighted'`, average);
  const terms = [];
  for (const k of rows.positiveIndex >= 0 ? [rows.positiveIndex] : upTo(rows.classes.length)) {
    const [positives, negatives] = (yield* splitScores({ ...rows, scores: values }, k))!;
    const { total } = yield* reduceWeights(
      singleHostPeers,
      positives.weights,
      positives.scores.length,
    );
    const ranking = yield* rankInSteps(positives, negatives);
    const oneSided = { auc: NaN, averagePrecision: Number(total > 0) };
    terms.push({
      value: (ranking ?? oneSided)[metric],
      weight: average === 'weighted' ? total : 1,
    });
  }
  return averageTerms(terms);
}
