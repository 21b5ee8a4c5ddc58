// A regression loss in an evaluation, and the words that describe each loss.

/** The metrics of the losses, and their names in sentences. */
export const lossLabels = {
  deviance: 'Mean deviance',
  huberLoss: 'Mean Huber loss',
  quantileLoss: 'Mean quantile loss',
} as const;

export type LossReport = {
  readonly name: keyof typeof lossLabels;
  readonly value: number;
  /** Half the width of the 95 % confidence interval of `value`. */
  readonly margin?: number;
  /** Loss of always predicting the best constant; with exposures, the best constant per unit of exposure. */
  readonly baseline: number;
};
