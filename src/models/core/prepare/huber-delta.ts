// The default δ of the Huber loss: 1.345 standard deviations of the residuals, which keeps 95% of the efficiency of least
// squares on normal errors (Huber 1964). It begins at the scale of the labels, and falls as the fit improves.
//
// Boosting updates it in every round. Other models need a fixed objective, so they choose it by preliminary fits.
import { sortWeighted } from '../../../base/weighted-quantile.ts';
import { estimateDeviation } from './label-deviation.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../model.ts';
import { concatHosts } from '../parallel/host-scan.ts';
import { readLabels } from './read-labels.ts';
import { countWeights } from './sample-weights.ts';

const deviations = 1.345;
/** E min(e², δ²) / δ² of normal errors e, at that δ. */
export const clippedShare = 0.3926;
/** The least δ, as a share of the initial one. A fit that is exact on most rows would take it to 0. */
const minShare = 0.01;
const [maxFits, sampleRows] = [3, 10_000];

const limitDelta = (delta: number, initial: number): number =>
  delta < initial ? Math.max(delta, minShare * initial) : initial;

/** A step of Huber's proposal 2. `meanSquare`: of the residuals, clipped at the last δ. */
export const updateDelta = (meanSquare: number, initial: number): number =>
  limitDelta(Math.sqrt(meanSquare / clippedShare), initial);

/** The standard deviation of the residuals, from their median absolute deviation. All hosts must call this. */
export async function estimateResidualDeviation(
  { host: { arena }, world }: Session,
  data: Samples,
  predictions: ArrayLike<number>,
): Promise<number> {
  const [labels, allWeights] = [readLabels(arena, data), countWeights(arena, data)];
  const step = Math.ceil(data.rows / sampleRows);
  const rows: number[] = [];
  for (let row = (step - (data.first % step)) % step; row < labels.length; row += step)
    if (!Number.isNaN(labels[row])) rows.push(row);
  const gather = (read: (row: number) => number) =>
    concatHosts(world, Float64Array.from(rows, read));
  const residuals = await gather((row) => labels[row]! - predictions[row]!);
  const weights = allWeights && (await gather((row) => allWeights[row]!));
  const findMedian = (values: Float64Array) => {
    const { at, count } = sortWeighted(values, weights);
    return at(count / 2);
  };
  const center = findMedian(residuals);
  return estimateDeviation({ labelScale: findMedian(residuals.map((r) => Math.abs(r - center))) });
}

/** Fits with ever smaller δ, while that halves. `fit` returns the standard deviation of its residuals. */
export async function searchDelta(
  initial: number,
  fit: (delta: number) => Promise<number>,
): Promise<number> {
  let delta = initial;
  for (let fits = 0, last = Infinity; fits < maxFits && delta <= last / 2; fits++) {
    last = delta;
    // On a coarse grid, δ does not depend on how the hosts have rounded.
    const octaves = Math.round(2 * Math.log2((deviations * (await fit(delta))) / initial)) / 2;
    delta = Math.min(last, limitDelta(initial * 2 ** octaves, initial));
  }
  return delta;
}
