// Scores for callers that read one metric. Most of the time of `score` goes into ranks, medians and margins.
import type { Metrics } from '../../../models/core/options/options.ts';
import type { InputData } from '../inputs/input-types.ts';
import type { MetadataOptions } from '../inputs/row-values.ts';

/** The metrics that a brief evaluation has, with the same values as a whole one. */
export const briefMetrics: readonly string[] = [
  'accuracy',
  'balancedAccuracy',
  'macroF1',
  'r2',
  'rmse',
  'meanAbsoluteError',
];

type BriefScorer = (input: InputData, options: MetadataOptions) => Promise<{ metrics: Metrics }>;

/** By the caller's model object. */
export const briefScorers = new WeakMap<object, BriefScorer>();
