// Smoothed target statistics of a column's categories (Micci-Barreca 2001), cross-fitted over folds of the rows:
//
//   s_c = Σ_i w_i (y_i − ȳ) / (Σ_i w_i + λ)        over the rows of category c, without those of one fold
//
// λ = σ² / τ² is the empirical Bayes choice: the variance of a row over the variance between the categories' true means,
// which is estimated by the method of moments.
import { MAX_CODES } from '../../../engine/dataset/schema.ts';
import type { World } from '../../../base/world.ts';
import { sumHostRows } from '../../core/parallel/host-scan.ts';
import { fitQuantizer } from './quantizer.ts';
import type { Responses } from './responses.ts';

/** Number of folds. A row whose fold is `foldCount` is held out: it adds to no statistic, and reads the complete ones. */
export const foldCount = 8;
/** Limits of λ, in rows. */
const smoothingRange = [1, 1000] as const;

/** This host's rows. */
export type Rows = { readonly responses: Responses; readonly folds: Uint8Array };

type Prior = {
  readonly means: Float64Array;
  /** The variance of the responses, summed over their dimensions. */
  readonly variance: number;
  /** Σ w² / Σ w: the weight of a typical row. */
  readonly rowWeight: number;
};

const sumSquares = (values: Float64Array) => values.reduce((sum, x) => sum + x * x, 0);

/** The moments of the training rows of all hosts. */
export async function computePrior(world: World, { responses, folds }: Rows): Promise<Prior> {
  const { dimensions, weights, integerBound } = responses;
  const response = new Float64Array(dimensions);
  const total = await sumHostRows(world, { length: 3 + dimensions, integerBound }, (sums) => {
    for (let row = 0; row < folds.length; row++) {
      if (folds[row] === foldCount) continue;
      const weight = weights?.[row] ?? 1;
      responses.add(row, 1, response, 0);
      sums[0]! += weight;
      sums[1]! += weight * weight;
      for (let k = 0; k < dimensions; k++) {
        sums[2]! += weight * response[k]! * response[k]!;
        sums[3 + k]! += weight * response[k]!;
        response[k] = 0;
      }
    }
  });
  const weight = total[0]! || 1;
  const means = total.slice(3).map((sum) => sum / weight);
  const variance = Math.max(0, total[2]! / weight - sumSquares(means));
  return { means, variance, rowWeight: total[1]! / weight || 1 };
}

/** A column: the category of each of this host's rows, from 0 to `count` − 1. */
export type Categories = { readonly codes: Uint32Array; readonly count: number };

/** For each category, and each fold and then all of them together: Σ w, then Σ w (y − ȳ). */
async function sumResponses(
  world: World,
  { responses, folds, means }: Rows & Pick<Prior, 'means'>,
  { codes, count }: Categories,
): Promise<Float64Array> {
  const { dimensions, weights, integerBound } = responses;
  const size = 1 + dimensions;
  const length = count * (foldCount + 1) * size;
  const sums = await sumHostRows(world, { length, integerBound }, (cells) => {
    for (let row = 0; row < folds.length; row++) {
      if (folds[row] === foldCount) continue;
      const at = (codes[row]! * (foldCount + 1) + folds[row]!) * size;
      const weight = weights?.[row] ?? 1;
      cells[at]! += weight;
      responses.add(row, weight, cells, at + 1);
    }
  });
  for (let all = foldCount * size; all < sums.length; all += (foldCount + 1) * size) {
    for (let at = all - foldCount * size; at < all; at += size) {
      for (let k = 1; k < size; k++) sums[at + k]! -= sums[at]! * means[k - 1]!;
      for (let k = 0; k < size; k++) sums[all + k]! += sums[at + k]!;
    }
  }
  return sums;
}

/** λ, from E[|Σ w (y − ȳ)|² / Σ w] = σ² Σ w² / Σ w + τ² Σ w for each category. */
function estimateSmoothing(sums: Float64Array, { means, variance, rowWeight }: Prior): number {
  const size = 1 + means.length;
  let [excess, total] = [0, 0];
  for (let all = foldCount * size; all < sums.length; all += (foldCount + 1) * size) {
    const weight = sums[all]!;
    if (weight === 0) continue;
    excess += sumSquares(sums.subarray(all + 1, all + size)) / weight - variance * rowWeight;
    total += weight;
  }
  const rows = excess > 0 ? (variance * total) / excess - 1 : Infinity;
  return rowWeight * Math.min(Math.max(rows, smoothingRange[0]), smoothingRange[1]);
}

const minOrderedBins = 16;

/**
 * The number of bins of a single statistic. Bins that are much finer than its standard error tell the trees only a row's
 * category and fold, which they then overfit. B bins lose about 2.7 / B² of the variance between the categories; this
 * B makes that a quarter of the statistic's own error variance.
 */
function countOrderedBins(sums: Float64Array, { variance, rowWeight }: Prior): number {
  let [between, total, categories] = [0, 0, 0];
  for (let all = 2 * foldCount; all < sums.length; all += 2 * (foldCount + 1)) {
    if (sums[all] === 0) continue;
    between += sums[all + 1]! ** 2 / sums[all]!;
    total += sums[all]!;
    categories += 1;
  }
  const within = Math.max(0, variance * total - between);
  // The F statistic of a one-way analysis of variance.
  const ratio = (between / within) * (total / rowWeight / categories - 1);
  return Math.min(MAX_CODES, Math.max(minOrderedBins, Math.round(Math.sqrt(11 * ratio)) || 0));
}

/**
 * With several statistics, the bins are unordered, and splits into sets of many small bins overfit. So the rare
 * categories form few clusters, and the frequent ones, by rows and by share of the weight, get a bin each.
 */
const [minClusters, frequentRows, frequentShare] = [32, 50, 1 / 1000];
/** Every class needs a cluster for its own categories, and some are mixed. */
const clustersPerOutput = 1.5;

/**
 * `blocks`: the trees also have category blocks. `alone`: they have only these bins. `legacy`: the bins of a checkpoint
 * of an earlier version.
 */
export type BinStyle = 'blocks' | 'alone' | 'legacy';

/**
 * The most bins for a single statistic: one for each category that does not fit a byte. So the statistic takes over
 * gradually from the categories themselves.
 */
const countOverflow = ({ count }: Categories): number => Math.min(MAX_CODES, count - MAX_CODES);

/** True if all bins are ranges of a single statistic. Otherwise some are categories, or clusters. */
export const areBinsOrdered = (
  { dimensions }: Responses,
  column: Categories,
  style: BinStyle,
): boolean => dimensions === 1 && (style !== 'alone' || countOverflow(column) === MAX_CODES);

type Fit = Rows & Prior & { readonly style: BinStyle };

/** The number of bins that the statistics are quantized to. */
function countSharedBins(sums: Float64Array, fit: Fit, column: Categories): number {
  const { dimensions, outputs } = fit.responses;
  if (fit.style === 'legacy') return dimensions === 1 ? MAX_CODES : minClusters;
  if (dimensions > 1)
    return Math.min(MAX_CODES, Math.max(minClusters, Math.ceil(clustersPerOutput * outputs)));
  if (fit.style === 'alone') return countOverflow(column);
  return Math.ceil((countOrderedBins(sums, fit) * countOverflow(column)) / MAX_CODES);
}

/** At most `limit` categories that get a bin of their own, the most frequent first. */
function selectFrequent(
  weights: Float64Array,
  { rowWeight, responses }: Fit,
  limit: number,
): readonly number[] {
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  const minWeight =
    responses.dimensions === 1 ? 0 : Math.max(frequentRows * rowWeight, frequentShare * total);
  return Array.from(weights.keys())
    .filter((code) => weights[code]! > minWeight)
    .sort((a, b) => weights[b]! - weights[a]!)
    .slice(0, limit);
}

/**
 * Computes the statistics of a column, and quantizes them. Returns for each category its bin in each fold, then its bin
 * by the statistics of all training rows. All hosts must call this.
 */
export async function fitBinTable(
  world: World,
  rows: Fit,
  column: Categories,
): Promise<Uint8Array> {
  const sums = await sumResponses(world, rows, column);
  const smoothing = estimateSmoothing(sums, rows);
  const { dimensions } = rows.responses;
  const size = 1 + dimensions;
  const point = new Float64Array(dimensions);
  const locate = (code: number, fold: number) => (code * (foldCount + 1) + fold) * size;
  const computePoint = (code: number, fold: number) => {
    const all = locate(code, foldCount);
    const own = locate(code, fold);
    const omits = fold < foldCount ? 1 : 0;
    const weight = sums[all]! - omits * sums[own]! + smoothing;
    for (let k = 1; k < size; k++)
      point[k - 1] = (sums[all + k]! - omits * sums[own + k]!) / weight;
    return point;
  };
  const weights = Float64Array.from(
    { length: column.count },
    (_, code) => sums[locate(code, foldCount)]!,
  );
  const values = new Float64Array(column.count * dimensions);
  for (let code = 0; code < column.count; code++)
    values.set(computePoint(code, foldCount), code * dimensions);
  const shared = countSharedBins(sums, rows, column);
  const frequent = areBinsOrdered(rows.responses, column, rows.style)
    ? []
    : selectFrequent(weights, rows, MAX_CODES - shared);
  for (const code of frequent) weights[code] = 0;
  const refines = dimensions > 1 && rows.style !== 'legacy';
  const quantizer = fitQuantizer({ values, weights, dimensions }, shared, refines);
  const bins = new Uint8Array(column.count * (foldCount + 1));
  for (let code = 0, at = 0; code < column.count; code++) {
    for (let fold = 0; fold <= foldCount; fold++)
      bins[at++] = quantizer.findBin(computePoint(code, fold));
  }
  frequent.forEach((code, i) =>
    bins.fill(quantizer.bins + i, code * (foldCount + 1), (code + 1) * (foldCount + 1)),
  );
  return bins;
}
