// Decides how many rows a sample weight stands for. Defaults such as λ = 1 / rows and minimum leaf sizes count rows, so
// a weight of 2 must count as two rows, but weights of 0.000002 or 2,000,000 must not count as that many.
//
//   mean from ¼ to 10, or counts         as given
//   small multiples of the smallest      divided by the smallest
//   others                               divided by their mean
import { minBy } from '../../../base/lists.ts';

/** Weights with a mean in this range are on the scale of rows. */
const [MEAN_MIN, MEAN_MAX] = [0.25, 10];
/** Whole numbers are counts, unless their mean is above `COUNT_MAX`, or they have a divisor from `DIVISOR_MAX` on. */
const [COUNT_MAX, DIVISOR_MAX] = [10_000, 10];
/** Relative error of a ratio of two 32-bit floats, with room to spare. */
const ROUNDING = 1e-6;

/** Returns the values of all hosts, given those of this one. */
export type Gather = <T>(local: T) => Promise<readonly T[]>;

const gcd = (a: number, b: number): number => (b === 0 ? a : gcd(b, a % b));

const isNearInteger = (x: number) => Math.abs(x - Math.round(x)) <= ROUNDING * x;

/** Statistics of the positive weights. `divisor`: their greatest common one, or −1 unless all are whole. */
function summarizeWeights(weights: Float64Array) {
  const summary = { rows: 0, smallest: Number.MAX_VALUE, divisor: 0 };
  for (let row = 0; row < weights.length; row++) {
    const weight = weights[row]!;
    if (weight === 0) continue;
    summary.rows += 1;
    if (weight < summary.smallest) summary.smallest = weight;
    if (!Number.isInteger(weight)) summary.divisor = -1;
    else if (Math.abs(summary.divisor) !== 1) summary.divisor = gcd(weight, summary.divisor);
  }
  return summary;
}

/** Sums over all hosts. The order of addition depends on their number: rounding to f32 removes the bits that differ. */
export async function sumWeights(weights: Float64Array, gather: Gather): Promise<number> {
  let local = 0;
  for (let row = 0; row < weights.length; row++) local += weights[row]!;
  const sums = await gather(local);
  return Math.fround(sums.reduce((all, sum) => all + sum, 0));
}

/** The weights on the scale of rows, and `unit`, the given weight that counts as one row. Some must be positive. */
export async function rescaleWeights(rawWeights: Float64Array, gather: Gather) {
  const hosts = await gather(summarizeWeights(rawWeights));
  const mean =
    (await sumWeights(rawWeights, gather)) / hosts.reduce((all, { rows }) => all + rows, 0);
  const divisors = hosts.map(({ divisor }) => divisor);
  const areCounts =
    !divisors.includes(-1) && divisors.reduce(gcd) < DIVISOR_MAX && mean <= COUNT_MAX;
  if (areCounts || (mean >= MEAN_MIN && mean <= MEAN_MAX)) return { weights: rawWeights, unit: 1 };
  const smallest = minBy(hosts, (host) => host.smallest);
  const areMultiples = await gather(rawWeights.every((weight) => isNearInteger(weight / smallest)));
  if (mean <= MEAN_MAX * smallest && areMultiples.every(Boolean)) {
    return { weights: rawWeights.map((weight) => Math.round(weight / smallest)), unit: smallest };
  }
  return { weights: rawWeights.map((weight) => weight / mean), unit: mean };
}
