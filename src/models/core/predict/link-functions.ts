// The link functions that turn raw scores into predictions, by their codes in the kernels.

/** Conversion of scores to predictions: assembly/trees/predict.ts has the formulas. */
export const linkCode = {
  ...({ votes: 0, softmax: 1, logistic: 2, sum: 3, quantile: 4, exp: 5 } as const),
  // These occur only in converted models of other programs.
  ...({ chance: 6, softplus: 7, square: 8, apart: 9 } as const),
};
