// Smoothed target statistics of a column's categories (Micci-Barreca 2001), cross-fitted over folds of the rows:
//
//   s_c = Σ_i w_i (y_i − ȳ) / (Σ_i w_i + λ)        over the rows of category c, without those of one fold
//
// λ = σ² / τ² is the empirical Bayes choice: the variance of a row over the variance between the categories' true means,
// which is estimated by the method of moments.
//
// Each host owns a range of the categories. Only it has their sums by fold; the others receive the totals and the bins.
import { MAX_CODES } from '../../../engine/dataset/schema.ts';
import { fitQuantizer } from './quantizer.ts';
import type { ResponseShape } from './responses.ts';

/** Number of folds. A row whose fold is `foldCount` is held out: it adds to no statistic, and reads the complete ones. */
export const foldCount = 8;
/** Limits of λ, in rows. */
const smoothingRange = [1, 1000] as const;

type Prior = {
  readonly means: Float64Array;
  /** The variance of the responses, summed over their dimensions. */
  readonly variance: number;
  /** Σ w² / Σ w: the weight of a typical row. */
  readonly rowWeight: number;
};

const sumSquares = (values: Float64Array) => values.reduce((sum, x) => sum + x * x, 0);

/** The moments of the training rows, from Σ w, Σ w², Σ w |y|² and Σ w y. */
export function computePrior(total: Float64Array): Prior {
  const weight = total[0]! || 1;
  const means = total.slice(3).map((sum) => sum / weight);
  const variance = Math.max(0, total[2]! / weight - sumSquares(means));
  return { means, variance, rowWeight: total[1]! / weight || 1 };
}

/** A column's number of categories. */
type Categories = { readonly count: number };

/** Turns Σ w and Σ w y of each category and fold into Σ w and Σ w (y − ȳ). Returns the totals of the categories. */
export function centerSums(byFold: Float64Array, { means }: Prior): Float64Array {
  const size = 1 + means.length;
  const totals = new Float64Array(byFold.length / foldCount);
  for (let all = 0, at = 0; all < totals.length; all += size) {
    for (let fold = 0; fold < foldCount; fold++, at += size) {
      for (let k = 1; k < size; k++) byFold[at + k]! -= byFold[at]! * means[k - 1]!;
      for (let k = 0; k < size; k++) totals[all + k]! += byFold[at + k]!;
    }
  }
  return totals;
}

/** λ, from E[|Σ w (y − ȳ)|² / Σ w] = σ² Σ w² / Σ w + τ² Σ w for each category. */
function estimateSmoothing(sums: Float64Array, { means, variance, rowWeight }: Prior): number {
  const size = 1 + means.length;
  let [excess, total] = [0, 0];
  for (let all = 0; all < sums.length; all += size) {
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
  for (let all = 0; all < sums.length; all += 2) {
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
 * `blocks`: the trees also have category blocks. `alone`: they have only these bins. `compact`: likewise, from
 * at most 16 statistics, and with a fixed number of bins.
 */
export type BinStyle = 'blocks' | 'alone' | 'compact';

/** Replaces the model's own style. */
export type EncodingSettings = { readonly targetBins?: BinStyle };

/**
 * The most bins for a single statistic: one for each category that does not fit a byte. So the statistic takes over
 * gradually from the categories themselves.
 */
const countOverflow = ({ count }: Categories): number => Math.min(MAX_CODES, count - MAX_CODES);

/** True if all bins are ranges of a single statistic. Otherwise some are categories, or clusters. */
export const areBinsOrdered = (
  { dimensions }: ResponseShape,
  column: Categories,
  style: BinStyle,
): boolean => dimensions === 1 && (style !== 'alone' || countOverflow(column) === MAX_CODES);

export type Fit = Prior & { readonly responses: ResponseShape; readonly style: BinStyle };

/** The number of bins that the statistics are quantized to. */
function countSharedBins(sums: Float64Array, fit: Fit, column: Categories): number {
  const { dimensions, outputs } = fit.responses;
  if (fit.style === 'compact') return dimensions === 1 ? MAX_CODES : minClusters;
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

/** `sums`: the totals of all categories. `byFold`: the sums of those that this host owns, from `first` on. */
type ColumnSums = Categories & {
  readonly sums: Float64Array;
  readonly byFold: Float64Array;
  readonly first: number;
};

/**
 * Computes the statistics of a column, and quantizes them. Returns for each owned category its bin in each fold, then its
 * bin by the statistics of all training rows.
 */
export function fitOwnedBins(rows: Fit, column: ColumnSums): Uint8Array {
  const { sums, byFold, first } = column;
  const smoothing = estimateSmoothing(sums, rows);
  const { dimensions } = rows.responses;
  const size = 1 + dimensions;
  const point = new Float64Array(dimensions);
  /** The statistics of the category at index `all` of `from`, without the fold at index `own` of `byFold`. */
  const computePoint = (from: Float64Array, all: number, own = -1) => {
    const weight = from[all]! - (own < 0 ? 0 : byFold[own]!) + smoothing;
    for (let k = 1; k < size; k++)
      point[k - 1] = (from[all + k]! - (own < 0 ? 0 : byFold[own + k]!)) / weight;
    return point;
  };
  const weights = Float64Array.from({ length: column.count }, (_, code) => sums[code * size]!);
  const values = new Float64Array(column.count * dimensions);
  for (let code = 0; code < column.count; code++)
    values.set(computePoint(sums, code * size), code * dimensions);
  const shared = countSharedBins(sums, rows, column);
  const frequent = areBinsOrdered(rows.responses, column, rows.style)
    ? []
    : selectFrequent(weights, rows, MAX_CODES - shared);
  for (const code of frequent) weights[code] = 0;
  const refines = dimensions > 1 && rows.style !== 'compact';
  const quantizer = fitQuantizer({ values, weights, dimensions }, shared, refines);
  const totals = sums.subarray(first * size, first * size + byFold.length / foldCount);
  const ownedBins = new Uint8Array((totals.length / size) * (foldCount + 1));
  for (let all = 0, at = 0; all < totals.length; all += size) {
    for (let fold = 0; fold < foldCount; fold++)
      ownedBins[at++] = quantizer.findBin(computePoint(totals, all, all * foldCount + fold * size));
    ownedBins[at++] = quantizer.findBin(computePoint(totals, all));
  }
  frequent.forEach((code, i) => {
    const at = (code - first) * (foldCount + 1);
    if (at >= 0) ownedBins.fill(quantizer.bins + i, at, at + foldCount + 1);
  });
  return ownedBins;
}
