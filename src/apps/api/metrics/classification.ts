// Classification metrics that reports do not have, from the counts that they do have.
import { configError } from '../../../base/errors.ts';
import { sumBy } from '../../../base/lists.ts';
import type { LabelList } from '../inputs/labels.ts';
import {
  averageClasses,
  reportClasses,
  type AverageOptions,
  type PerClassOptions,
} from './averages.ts';
import { encodePredictions, resolveMetricOptions, type MetricOptions } from './inputs.ts';
import { requireOptionsObject } from '../options/resolve-options.ts';
import { toNamedTuple } from '../named-tuple.ts';

/** The F-beta score, in which recall counts `beta` times as much as precision. */
export function fbetaScore(
  actual: LabelList,
  predicted: LabelList,
  options: AverageOptions & { readonly beta: number },
): number {
  requireOptionsObject('fbetaScore', options, { beta: true, sampleWeight: true });
  const { beta, ...others } = { ...options };
  if (!(typeof beta === 'number' && beta >= 0 && beta < Infinity))
    throw configError('fbetaScore needs a beta of at least 0, as in { beta: 2 }', beta);
  return averageClasses(
    {
      caller: 'fbetaScore',
      rate: (counts) =>
        ((1 + beta ** 2) * counts.truePositives) / (beta ** 2 * counts.support + counts.predicted),
    },
    [actual, predicted],
    others,
  ) as number;
}

/** The Jaccard index: TP / (TP + FP + FN). */
export function jaccardScore(
  actual: LabelList,
  predicted: LabelList,
  options: AverageOptions = {},
): number {
  return averageClasses(
    {
      caller: 'jaccardScore',
      rate: (counts) =>
        counts.truePositives / (counts.support + counts.predicted - counts.truePositives),
    },
    [actual, predicted],
    options,
  ) as number;
}

type Rates<Rate, Support> = Record<'precision' | 'recall' | 'fscore', Rate> & {
  support: Support;
} & readonly [Rate, Rate, Rate, Support];

/** Precision, recall, F1 and the number of rows of each class. With `average`, their averages. */
export function precisionRecallFscoreSupport(
  actual: LabelList,
  predicted: LabelList,
  options?: Partial<PerClassOptions>,
): Rates<number[], number[]>;
export function precisionRecallFscoreSupport(
  actual: LabelList,
  predicted: LabelList,
  options: AverageOptions,
): Rates<number, null>;
export function precisionRecallFscoreSupport(
  actual: LabelList,
  predicted: LabelList,
  options: AverageOptions | Partial<PerClassOptions> = {},
): object {
  requireOptionsObject('precisionRecallFscoreSupport', options, {
    average: true,
    sampleWeight: true,
  });
  const compute = (rate: Parameters<typeof averageClasses>[0]['rate']) =>
    averageClasses({ caller: 'precisionRecallFscoreSupport', rate }, [actual, predicted], {
      ...options,
      average: options.average ?? null,
    });
  return toNamedTuple({
    precision: compute('precision'),
    recall: compute('recall'),
    fscore: compute('f1'),
    support: options.average ? null : compute(({ support }) => support),
  });
}

/** `excess`: the accuracy above chance. `differ`: the probability that independent draws of true or predicted labels are different. */
function measureAgreement(
  caller: string,
  lists: readonly [LabelList, LabelList],
  options: MetricOptions,
) {
  const { classes, accuracy } = reportClasses(
    encodePredictions(...lists, resolveMetricOptions(caller, options)),
  );
  type Side = 'support' | 'predicted';
  const total = (side: Side) => sumBy(classes, (counts) => counts[side]);
  const differ = (a: Side, b: Side) =>
    1 - sumBy(classes, (counts) => counts[a] * counts[b]) / (total(a) * total(b));
  return { excess: accuracy - 1 + differ('support', 'predicted'), differ };
}

/** The Matthews correlation coefficient (MCC), from −1 to 1. It is 0 if either list has one class. */
export function matthewsCorrcoef(
  actual: LabelList,
  predicted: LabelList,
  options: MetricOptions = {},
): number {
  const { excess, differ } = measureAgreement('matthewsCorrcoef', [actual, predicted], options);
  const scale = Math.sqrt(differ('support', 'support') * differ('predicted', 'predicted'));
  return scale > 0 ? excess / scale : 0;
}

/** Cohen's unweighted kappa: the agreement of two lists of labels, corrected for chance. */
export function cohenKappaScore(
  actual: LabelList,
  predicted: LabelList,
  options: MetricOptions = {},
): number {
  if (Reflect.get(Object(options) as object, 'weights'))
    throw configError(
      'cohenKappaScore is unweighted, so weights must be left out',
      Reflect.get(options, 'weights'),
    );
  const { excess, differ } = measureAgreement('cohenKappaScore', [actual, predicted], options);
  return excess / differ('support', 'predicted');
}
