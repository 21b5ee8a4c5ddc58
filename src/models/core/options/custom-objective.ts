// The types of a custom objective for gradient boosting.

/** Some rows, for which a custom objective fills `gradients` and `hessians`. The arrays are reused after the call. */
export type ObjectiveBatch = {
  /** The target of each row. For classification, the index of its class in `classes`. */
  readonly labels: Float32Array;
  /** Raw scores, before the link function: `outputs` for each row, row by row. */
  readonly scores: Float32Array;
  /** The product of each row's sample weight and class weight; 1 without them. Multiply the results by it. */
  readonly weights: Float32Array;
  /** To be filled with the derivative of the weighted loss by each score. */
  readonly gradients: Float32Array;
  /** To be filled with the second derivatives. A negative one counts as 0. */
  readonly hessians: Float32Array;
  /** Scores per row: one for each of more than two classes, and else 1. */
  readonly outputs: number;
  /** The classes as strings; empty for regression. */
  readonly classes: readonly string[];
  /** The number of rounds that this training run has finished. */
  readonly round: number;
  /** The exports of the module's `kernels`. They take arrays by their `byteOffset`. */
  readonly kernels: Readonly<Record<string, (...args: number[]) => number>>;
};

/** The function that gives raw scores for predictions. A saved model applies its inverse. */
type ObjectiveLink = 'identity' | 'log' | 'logit' | 'softmax';

/** A loss for gradient boosting, given by its derivatives: a function, or an object with that function. */
export type CustomObjective =
  | ((batch: ObjectiveBatch) => void)
  | {
      /** Fills `gradients` and `hessians`. Each row's results must depend on that row alone. */
      derivatives(batch: ObjectiveBatch): void;
      /** Default: `'identity'` for regression, `'logit'` for two classes, and `'softmax'` for more. */
      readonly link?: ObjectiveLink;
      /** The raw score before the first tree, or one for each output. Default: the constant with the lowest loss. */
      readonly initialScore?: number | readonly number[];
    };
