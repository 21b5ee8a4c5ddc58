// Counts the rows of each class, and averages a rate such as precision over the classes.
import { configError } from '../../../base/errors.ts';
import type { OptionType } from '../../../base/option-types.ts';
import { sumBy } from '../../../base/lists.ts';
import { runToCompletion } from '../../../base/steps.ts';
import {
  computeRates,
  createClassEvaluator,
  type PredictedRows,
} from '../../../models/metrics/classes.ts';
import type * as reports from '../../../models/metrics/report.ts';
import type { LabelList } from '../inputs/labels.ts';
import { encodePredictions, resolveClassOptions, type ClassMetricOptions } from './inputs.ts';

/** scikit-learn's default, 'warn', counts as 0. */
export const zeroDivisionType: OptionType = [
  'a number',
  (value) => typeof value === 'number' || value === 'warn',
];

/** Options of `precisionScore`, `recallScore` and `f1Score`. */
export type AverageOptions = ClassMetricOptions & {
  /**
   * `'binary'`: the score of the positive class. `'macro'`: the mean over the classes. `'weighted'`: the mean, weighted
   * by their numbers of rows. `'micro'`: the score of their summed counts. Default: `'binary'` for up to two classes or
   * with `positive`, otherwise `'macro'`.
   */
  readonly average?: 'binary' | 'macro' | 'weighted' | 'micro';
  /** The score of a class whose denominator is 0. With NaN, averages leave such classes out. Default: 0. */
  readonly zeroDivision?: number;
};

/** With `average: null`, a metric returns the score of each class. */
export type PerClassOptions = Omit<AverageOptions, 'average'> & {
  /** `null` returns a list with the score of each class. */
  readonly average: null;
};

type Counts = Readonly<Record<'support' | 'predicted' | 'truePositives', number>>;

/** A rate of the reports, or a formula that gives NaN where it is undefined. */
type Rate = 'precision' | 'recall' | 'f1' | ((counts: Counts) => number);

export function reportClasses(rows: PredictedRows): reports.ClassificationReport {
  const evaluator = createClassEvaluator(rows, rows.truth, { maxBytes: 0 });
  evaluator.add(rows, 0);
  return runToCompletion(evaluator.end()).report;
}

/** Leaves out terms of weight 0, unless all have it. */
export function averageTerms(terms: readonly { value: number; weight: number }[]): number {
  const total = sumBy(terms, ({ weight }) => weight);
  if (total === 0) return sumBy(terms, ({ value }) => value) / terms.length;
  return sumBy(terms, ({ value, weight }) => weight && weight * value) / total;
}

export function averageClasses(
  { caller, rate }: { readonly caller: string; readonly rate: Rate },
  [actual, predicted]: readonly [LabelList, LabelList],
  given: AverageOptions | PerClassOptions,
): number | number[] {
  const options = resolveClassOptions(caller, given, {
    average: true,
    zeroDivision: zeroDivisionType,
  });
  const rows = encodePredictions(
    actual,
    predicted,
    options,
    options.average === undefined || options.average === 'binary' ? caller : undefined,
  );
  const { average = rows.positiveIndex < 0 ? 'macro' : 'binary' } = options;
  const undefinedScore = typeof options.zeroDivision === 'number' ? options.zeroDivision : 0;
  if (!['binary', 'macro', 'weighted', 'micro', null].includes(average)) {
    throw configError('average must be one of binary, macro, weighted, micro', average);
  }
  const { classes } = reportClasses(rows);
  const score = (counts: Counts) => {
    const value =
      typeof rate === 'string'
        ? computeRates(counts.support, counts.predicted, counts.truePositives)[rate]
        : rate(counts);
    return Number.isFinite(value) ? value! : undefinedScore;
  };
  if (average === 'binary') {
    if (rows.positiveIndex >= 0) return score(classes[rows.positiveIndex]!);
    throw configError("average: 'binary' needs two classes, or positive", classes.length);
  }
  const listed = classes.slice(0, rows.listed);
  if (average === null) return listed.map(score);
  if (average === 'micro') {
    const sum = (count: keyof Counts) => sumBy(listed, (entry) => entry[count]);
    return score({
      support: sum('support'),
      predicted: sum('predicted'),
      truePositives: sum('truePositives'),
    });
  }
  const terms = listed.map((entry) => ({
    value: score(entry),
    weight: average === 'macro' ? 1 : entry.support,
  }));
  return averageTerms(terms.filter(({ value }) => !Number.isNaN(value)));
}
