// The decision threshold of a binary classifier, as options of the library.
import { configError } from '../../../base/errors.ts';
import type { ThresholdSpec } from '../../../models/metrics/operating-point.ts';
import type { ClassLabel } from '../inputs/labels.ts';
import type { NestedKeys, OptionKeys } from './resolve-options.ts';

/** Options that set the decision threshold of a binary classifier. It is saved with the model. */
export type ThresholdOptions = {
  /** The positive class. Default: the label that means yes, such as `true` or `1`; otherwise the rarer class. */
  readonly positive?: ClassLabel;
  /** Minimum probability at which the positive class is predicted, from 0 to 1. Default: 0.5. */
  readonly threshold?: number;
  /** Misclassification costs, in any unit. The threshold with the lowest total cost on held-out rows is chosen. */
  readonly costs?: {
    /** Cost of a positive row that is predicted as negative. */
    readonly falseNegative: number;
    /** Cost of a negative row that is predicted as positive. */
    readonly falsePositive: number;
  };
};

export const thresholdOptionKeys: OptionKeys<ThresholdOptions> = {
  positive: true,
  threshold: true,
  costs: { falseNegative: true, falsePositive: true } satisfies NestedKeys<
    ThresholdOptions,
    'costs'
  >,
};

/** Only the fields that were given. @throws ERR_CONFIG */
export function toThresholdSpec({ positive, threshold, costs }: ThresholdOptions): ThresholdSpec {
  const label = positive !== undefined && { label: String(positive) };
  if (threshold !== undefined) {
    if (costs !== undefined) throw configError('costs choose the threshold: leave one out', 'both');
    if (typeof threshold === 'number' && threshold >= 0 && threshold <= 1)
      return { ...label, threshold };
    throw configError('threshold must be a number from 0 to 1', threshold);
  }
  if (costs === undefined || costs === null) return { ...label };
  const { falseNegative: missed, falsePositive: falseAlarm } = costs;
  const isCost = (cost: number) => Number.isFinite(cost) && cost >= 0;
  if (isCost(missed) && isCost(falseAlarm) && missed + falseAlarm > 0) {
    return { ...label, costs: { missed, falseAlarm } };
  }
  throw configError(
    'costs must have falseNegative and falsePositive: numbers >= 0, not both 0',
    costs,
  );
}
