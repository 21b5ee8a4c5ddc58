// The points of a reliability diagram: how often the positive class occurs at each predicted probability.
import { configError } from '../../../base/errors.ts';
import { lowerBound, sumBy, upTo } from '../../../base/lists.ts';
import { runToCompletion } from '../../../base/steps.ts';
import { interpolateQuantile, sortWeighted } from '../../../base/weighted-quantile.ts';
import type { LabelList } from '../inputs/labels.ts';
import { toNamedTuple } from '../named-tuple.ts';
import {
  encodeScores,
  requireProbabilities,
  resolveClassOptions,
  sortLabelsOption,
  type ClassMetricOptions,
  type ClassScores,
} from './inputs.ts';

/** Options of `calibrationCurve`. */
export type CalibrationCurveOptions = ClassMetricOptions & {
  /** Number of bins, at most a million. Default: 5. */
  readonly nBins?: number;
  /** `'uniform'`: bins of equal width. `'quantile'`: bins of equal weight. Default: `'uniform'`. */
  readonly strategy?: 'uniform' | 'quantile';
};

/** The probability at each quantile. Weights are scaled to the rows that have one, so their unit does not matter. */
function findQuantiles(probabilities: Float64Array, weights: Float64Array | undefined) {
  const [rows, total] = [weights?.filter(Boolean).length ?? 1, sumBy([...(weights ?? [])])];
  const sorted = sortWeighted(
    probabilities,
    weights?.map((weight) => (weight / total) * rows),
  );
  return (level: number) => interpolateQuantile(sorted, level);
}

/**
 * For each bin of predicted probabilities, the share of positive rows (`probTrue`) and the mean prediction (`probPred`).
 * They are equal for a calibrated classifier. A bin includes its upper edge, and empty bins are left out.
 * @example const { probTrue, probPred } = calibrationCurve(yTest, await model.predictProba(XTest), { nBins: 10 });
 */
export function calibrationCurve(
  actual: LabelList,
  probabilities: ClassScores,
  options: CalibrationCurveOptions = {},
): Record<'probTrue' | 'probPred', number[]> & readonly [number[], number[]] {
  const caller = 'calibrationCurve';
  const {
    nBins = 5,
    strategy = 'uniform',
    ...others
  } = resolveClassOptions(caller, sortLabelsOption(options), { nBins: true, strategy: true });
  if (!Number.isInteger(nBins) || nBins < 1 || nBins > 1e6)
    throw configError('nBins must be an integer from 1 to 1000000', nBins);
  if (strategy !== 'uniform' && strategy !== 'quantile')
    throw configError("strategy must be 'uniform' or 'quantile'", strategy);
  const { values, classes, positiveIndex, truth, weights } = runToCompletion(
    encodeScores(actual, probabilities, { ...others, caller, isSymmetric: false }),
  );
  if (positiveIndex < 0)
    throw configError(`${caller} needs two classes, or posLabel`, classes.length);
  requireProbabilities(values);
  const predicted = Float64Array.from(
    truth,
    (_, row) => values[row * classes.length + positiveIndex]!,
  );
  const findEdge = strategy === 'quantile' ? findQuantiles(predicted, weights) : Number;
  const edges = Float64Array.from(upTo(nBins - 1), (bin) => findEdge((bin + 1) * (1 / nBins)));
  const bins = upTo(nBins).map(() => ({ weight: 0, positives: 0, predicted: 0 }));
  predicted.forEach((probability, row) => {
    const [bin, weight] = [bins[lowerBound(edges, probability)]!, weights?.[row] ?? 1];
    bin.weight += weight;
    bin.predicted += weight * probability;
    if (truth[row] === positiveIndex) bin.positives += weight;
  });
  const filled = bins.filter(({ weight }) => weight > 0);
  return toNamedTuple({
    probTrue: filled.map((bin) => bin.positives / bin.weight),
    probPred: filled.map((bin) => bin.predicted / bin.weight),
  });
}
