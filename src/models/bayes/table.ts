// Turns the statistics of a naive Bayes model into the coefficients of its scores. assembly/models/bayes.ts has the layout.
import { sumBy } from '../../base/lists.ts';
import { align } from '../../engine/memory/address.ts';

export const distributions = ['gaussian', 'multinomial', 'bernoulli'] as const;

export type BayesFacts = {
  readonly classes: readonly string[];
  readonly features: number;
  readonly distribution: (typeof distributions)[number];
  /** The weight of each class's training rows, and its prior probability. */
  readonly classCounts: readonly number[];
  readonly priors: readonly number[];
  readonly alpha: number;
  readonly varSmoothing: number;
  /** The columns have different units, so each is smoothed by its own variance. */
  readonly hasUnits: boolean;
  /** For the Bernoulli distribution: larger values count as 1. */
  readonly binarize?: number;
  /** The sums and variances are those of the columns times the tensor `rangeFactors`. */
  readonly hasRangeFactors?: true;
};

/** The distribution of a column. A kind from 0 on is the first column of its multinomial distribution. */
export const columnKinds = { gaussian: -1, bernoulli: -2, unused: -3 } as const;

/** Classes × columns, but for `kinds`. `variances` is empty unless the distribution is Gaussian. */
export type Statistics = Readonly<Record<'sums' | 'variances' | 'kinds', ArrayLike<number>>>;

/** The statistics of the columns as given, from the stored ones. `factors`: empty if all are 1. */
export function undoRangeFactors(stored: Statistics, factors: Float32Array): Statistics {
  if (factors.length === 0) return stored;
  const divide = (values: ArrayLike<number>, power: number) =>
    Float64Array.from(values, (value, at) => value / factors[at % factors.length]! ** power);
  return { ...stored, sums: divide(stored.sums, 1), variances: divide(stored.variances, 2) };
}

/** Stands for the logarithm of 0, but keeps sums finite. */
const impossible = -1e30;
/** Without any smoothing, an unseen value would rule out every class. */
const minAlpha = 1e-10;

/** The variance of each Gaussian column over all classes; 0 for the other columns. */
export function poolVariances(
  { classCounts, features }: Pick<BayesFacts, 'classCounts' | 'features'>,
  stats: Statistics,
): Float64Array {
  const { sums, variances, kinds } = stats;
  const [total, pooled] = [sumBy(classCounts), new Float64Array(features)];
  for (let j = 0; j < features; j++) {
    if (kinds[j] !== columnKinds.gaussian) continue;
    let sum = 0;
    for (let k = 0; k < classCounts.length; k++) sum += sums[k * features + j]!;
    for (let k = 0; k < classCounts.length; k++) {
      const shift = sums[k * features + j]! / (classCounts[k]! || 1) - sum / total;
      pooled[j]! += (classCounts[k]! / total) * (variances[k * features + j]! + shift * shift);
    }
  }
  return pooled;
}

/** What is added to the variances of each Gaussian column; 0 if the column is constant, and says nothing. */
export function computeSmoothing(facts: BayesFacts, stats: Statistics): Float64Array {
  const { distribution, varSmoothing, hasUnits } = facts;
  if (distribution !== 'gaussian') return new Float64Array();
  const pooled = poolVariances(facts, stats);
  if (hasUnits) return pooled.map((variance) => varSmoothing * variance);
  return pooled.fill(varSmoothing * pooled.reduce((max, variance) => Math.max(max, variance), 0));
}

/** For each column of a discrete distribution, the smoothed probability that it has in class `k`. */
export function estimateProbabilities(
  { features, classCounts, alpha: given }: BayesFacts,
  { sums, kinds }: Statistics,
  k: number,
): Float64Array {
  const [alpha, first] = [Math.max(given, minAlpha), k * features];
  const cells = new Float64Array(features);
  for (let j = 0; j < features; j++)
    if (kinds[j]! >= 0) cells[kinds[j]!]! += sums[first + j]! + alpha;
  // Backwards, because the first column of a distribution holds its total.
  for (let j = features - 1; j >= 0; j--) {
    const total = kinds[j]! >= 0 ? cells[kinds[j]!]! : classCounts[k]! + 2 * alpha;
    cells[j] = Math.min((sums[first + j]! + alpha) / total, 1 - Number.EPSILON);
  }
  return cells;
}

/** Cells of a line of the table, and the lines of a column. */
export const measureTable = ({ classCounts, distribution }: BayesFacts) => ({
  width: align(classCounts.length, 2),
  lines: distribution === 'gaussian' ? 2 : 1,
});

export const countTableCells = (facts: BayesFacts): number =>
  measureTable(facts).width * (1 + measureTable(facts).lines * facts.features);

export function fillTable(facts: BayesFacts, stats: Statistics, table: Float64Array): Float64Array {
  const { features, classCounts, priors } = facts;
  const { width, lines } = measureTable(facts);
  const smoothing = computeSmoothing(facts, stats);
  table.fill(0);
  classCounts.forEach((count, k) => {
    const isPossible = priors[k]! > 0 && (count > 0 || facts.distribution !== 'gaussian');
    table[k] = isPossible ? Math.log(priors[k]!) : impossible;
    let probabilities: Float64Array | undefined;
    for (let j = 0, at = width + k; j < features && isPossible; j++, at += lines * width) {
      const kind = stats.kinds[j]!;
      if (kind >= 0 || kind === columnKinds.bernoulli) {
        const p = (probabilities ??= estimateProbabilities(facts, stats, k))[j]!;
        const absent = kind >= 0 ? 0 : Math.log1p(-p);
        table[k] += absent;
        table[at] = Math.log(p) - absent;
      } else if (smoothing[j]! > 0 && kind === columnKinds.gaussian) {
        const mean = stats.sums[k * features + j]! / count;
        const variance = stats.variances[k * features + j]! + smoothing[j]!;
        table[k] -= (Math.log(2 * Math.PI * variance) + (mean * mean) / variance) / 2;
        table[at] = mean / variance;
        table[at + width] = -0.5 / variance;
      }
    }
  });
  return table;
}
