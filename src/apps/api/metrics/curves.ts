// The points of ROC and precision-recall curves, from the threshold sweep behind `rocAucScore`.
import { configError } from '../../../base/errors.ts';
import { splitScoresByClass } from '../../../models/metrics/classes.ts';
import { sweepThresholds } from '../../../models/metrics/ranking.ts';
import type { LabelList } from '../inputs/labels.ts';
import {
  encodeScores,
  resolveClassOptions,
  sortLabelsOption,
  type ClassMetricOptions,
  type ClassScores,
} from './inputs.ts';
import { checkExtraArguments } from '../options/resolve-options.ts';
import { toNamedTuple } from '../named-tuple.ts';
import { runToCompletion } from '../../../base/steps.ts';

/** Three lists, which can be destructured by name or in order. */
type Curve<Axis extends string> = Record<Axis | 'thresholds', number[]> &
  readonly [number[], number[], number[]];

function listSteps(
  caller: string,
  lists: readonly [LabelList, ClassScores],
  options: ClassMetricOptions,
) {
  const { values, ...rows } = runToCompletion(
    encodeScores(...lists, { ...options, caller, isSymmetric: false }),
  );
  if (rows.positiveIndex < 0)
    throw configError(`${caller} needs two classes, or posLabel`, rows.classes.length);
  const [positives, negatives] = splitScoresByClass(
    { ...rows, scores: values },
    rows.positiveIndex,
  )!;
  // A score whose rows all have weight 0 is no threshold.
  return [...sweepThresholds(positives, negatives)].filter(
    (step, i, steps) =>
      step.positives > (steps[i - 1]?.positives ?? 0) ||
      step.negatives > (steps[i - 1]?.negatives ?? 0),
  );
}

/**
 * The false and true positive rates at descending thresholds, from Infinity. `dropIntermediate: false` keeps the points
 * that lie halfway between their neighbours.
 * @example const { fpr, tpr, thresholds } = rocCurve(yTest, await model.predictProba(XTest));
 */
export function rocCurve(
  actual: LabelList,
  scores: ClassScores,
  options: ClassMetricOptions & { readonly dropIntermediate?: boolean } = {},
): Curve<'fpr' | 'tpr'> {
  const { dropIntermediate = true, ...others } = resolveClassOptions(
    'rocCurve',
    sortLabelsOption(options),
    { dropIntermediate: 'boolean' },
  );
  const all = listSteps('rocCurve', [actual, scores], others);
  const bends = (i: number, side: 'positives' | 'negatives') =>
    (all[i - 1]?.[side] ?? NaN) + (all[i + 1]?.[side] ?? NaN) !== 2 * all[i]![side];
  const steps = all.filter(
    (_, i) => !dropIntermediate || bends(i, 'positives') || bends(i, 'negatives'),
  );
  steps.unshift({ score: Infinity, positives: 0, negatives: 0 });
  const total = all.at(-1)!;
  return toNamedTuple({
    fpr: steps.map(({ negatives }) => negatives / total.negatives),
    tpr: steps.map(({ positives }) => positives / total.positives),
    thresholds: steps.map(({ score }) => score),
  });
}

/**
 * Precision and recall at ascending thresholds. The last point, precision 1 at recall 0, has no threshold.
 * @example const { precision, recall, thresholds } = precisionRecallCurve(yTest, await model.predictProba(XTest));
 */
export function precisionRecallCurve(
  actual: LabelList,
  scores: ClassScores,
  options: ClassMetricOptions = {},
): Curve<'precision' | 'recall'> {
  const caller = 'precisionRecallCurve';
  const resolved = resolveClassOptions(caller, sortLabelsOption(options));
  const steps = listSteps(caller, [actual, scores], resolved).reverse();
  const total = steps[0]!.positives;
  return toNamedTuple({
    precision: [...steps.map(({ positives, negatives }) => positives / (positives + negatives)), 1],
    recall: [...steps.map(({ positives }) => (total > 0 ? positives / total : 1)), 0],
    thresholds: steps.map(({ score }) => score),
  });
}

/** The area under a curve, by the trapezoidal rule. @throws ERR_CONFIG unless `x` ascends or descends */
export function auc(x: ArrayLike<number>, y: ArrayLike<number>): number;
export function auc(x: ArrayLike<number>, y: ArrayLike<number>, ...extra: unknown[]): number {
  checkExtraArguments('auc', extra);
  if (!(x?.length >= 2) || x.length !== y?.length)
    throw configError(
      'auc needs two lists of the same length, at least 2',
      `${x?.length} and ${y?.length}`,
    );
  const direction = Math.sign(x[x.length - 1]! - x[0]!) || 1;
  let area = 0;
  for (let i = 0; i < x.length - 1; i++) {
    const width = direction * (x[i + 1]! - x[i]!);
    if (width < 0)
      throw configError(
        'x of auc must be sorted (for labels and scores, use rocAucScore)',
        `${x[i]} before ${x[i + 1]}`,
      );
    area += (width * (y[i]! + y[i + 1]!)) / 2;
  }
  return area;
}
