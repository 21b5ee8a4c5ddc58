// The decision threshold of a binary classifier, as options of the library.
import type { ClassLabel } from '../inputs/labels.ts';
import type { NestedKeys, OptionKeys } from './resolve-options.ts';

/** Options that set the decision threshold of a binary classifier. It is saved with the model. */
export type ThresholdOptions = {
  /** The positive class. Default: the label that means yes, such as `true` or `1`; otherwise the rarer class. */
  readonly positive?: ClassLabel;
  /** Minimum probability at which the positive class is predicted, from 0 to 1. Default: 0.5. */
  readonly threshold?: number;
  /** Misclassification costs, in any unit. The threshold with the lowest total cost on held-out rows is chosen. Default: none, so `threshold` applies. */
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
