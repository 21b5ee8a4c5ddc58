// The link functions that turn raw scores into predictions, by their codes in the kernels.
import * as links from '../../../engine/memory/bindings/trees/predict.ts';

/** Conversion of scores to predictions: assembly/trees/predict.ts has the formulas. */
export const linkCode = {
  votes: links.VOTES,
  softmax: links.DEFAULT_LINK,
  logistic: links.LOGISTIC,
  sum: links.DEFAULT_LINK,
  quantile: links.DEFAULT_LINK,
  exp: links.EXP,
  // These occur only in converted models of other programs, and with custom objectives.
  chance: links.SIGMOID,
  softplus: links.SOFTPLUS,
  square: links.SQUARE,
  apart: links.ONE_VS_REST,
} as const;
