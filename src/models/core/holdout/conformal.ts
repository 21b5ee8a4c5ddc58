// The conformal rule of all prediction intervals (Lei et al. 2018). A new row's error exceeds the k-th largest of n errors
// on held-out rows with probability k / (n + 1). So a level allows (1 − level) (n + 1) misses, and needs at least one.
// With weights and groups, n is the number of independent rows that would be as informative. Pure.
import { throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { cellCost, forEachInSteps, type Steps } from '../../../base/steps.ts';
import { sortWeightedInSteps, type OrderStatistics } from '../../../base/weighted-quantile.ts';
import { summarizeWeights, type RowWeights } from '../../metrics/weights.ts';

export type HeldOutErrors = {
  readonly errors: Float64Array;
  readonly weights: RowWeights;
  readonly groups: Int32Array | undefined;
};

/** Each tail gets a bound of its own from this many misses on. Fewer are better spent on one symmetric bound. */
const minTwoSidedMisses = 10;
/** A level such as 90 % is inexact in binary, and so is a sum of weights. */
const rounding = 1e-9;

const countMisses = (percent: number, rows: number) => (1 - percent / 100 + rounding) * (rows + 1);

export const supportsLevel = (percent: number, rows: number): boolean =>
  rows >= 2 && countMisses(percent, rows) >= 1;

/** @throws ERR_CONFIG unless the level can be calibrated on `rows` that count as so many `independent` ones */
export function checkLevel(
  percent: number,
  { rows, independent }: Readonly<Record<'rows' | 'independent', number>>,
): void {
  if (supportsLevel(percent, independent)) return;
  const needed = Math.max(2, Math.ceil(1 / countMisses(percent, 0) - 1));
  const count = Math.floor(independent + rounding);
  const actual =
    count === rows ? `got ${rows}` : `but by their weights or groups ${rows} count as ${count}`;
  const highest = Math.floor((1000 * count) / (count + 1)) / 10;
  const remedy = count < 2 ? 'add rows' : msg`add rows, or use at most --interval ${highest}`;
  throwConfigError(
    msg`--interval ${percent} needs ${needed} independent rows, ${actual}: ${remedy}`,
  );
}

/**
 * The number of independent rows whose mean `measure` of the error would vary as much as that of these groups (Kish's design
 * effect). It is at least the effective number of groups.
 */
function* countByGroups(
  { errors, weights, groups }: HeldOutErrors,
  measure: (error: number) => number,
): Steps<number> {
  if (groups === undefined) return Infinity;
  const totals = new Map<number, { weight: number; sum: number }>();
  let [weight, sum, squares] = [0, 0, 0];
  yield* forEachInSteps(errors.length, cellCost, (row) => {
    const [w, x] = [weights?.[row] ?? 1, measure(errors[row]!)];
    const total = totals.get(groups[row]!) ?? { weight: 0, sum: 0 };
    totals.set(groups[row]!, { weight: total.weight + w, sum: total.sum + w * x });
    [weight, sum, squares] = [weight + w, sum + w * x, squares + w * x ** 2];
  });
  const mean = sum / weight;
  let [concentration, between] = [0, 0];
  for (const total of totals.values()) {
    concentration += (total.weight / weight) ** 2;
    between += ((total.sum - mean * total.weight) / weight) ** 2;
  }
  const variance = Math.max(0, squares / weight - mean ** 2);
  if (between === 0 && totals.size > 1) return Infinity;
  // Few groups may be alike by chance. This factor is near the 10 % quantile of their variance over the true one.
  const caution = (1 - concentration) * (1 - Math.sqrt(concentration)) ** 2;
  return Math.max(1 / concentration, (caution * variance) / between || 0);
}

/** The smallest value that at most `misses` of `rows` + 1 rows exceed, if the new row is one of them. */
const findUpperBound = ({ count, at }: OrderStatistics, misses: number, rows: number) =>
  at(count * (1 - (misses - 1) / rows - rounding));

/** The bounds of `percent` of new rows' errors. @throws ERR_CONFIG if the rows are too few for that */
export function* boundErrors(heldOut: HeldOutErrors, percent: number) {
  const { errors, weights } = heldOut;
  const sizes = yield* sortWeightedInSteps(errors.map(Math.abs), weights);
  // Without this limit, one outlier would decide whether the groups differ.
  const limit = sizes.at((sizes.count * percent) / 100);
  const clip = (error: number) => Math.max(-limit, Math.min(limit, error));
  const rows = Math.min(
    summarizeWeights(weights, errors.length).effectiveRows,
    yield* countByGroups(heldOut, (error) => Math.abs(clip(error))),
  );
  // A few groups can have errors of one size by chance, and still differ in their signs.
  const independent = Math.min(rows, yield* countByGroups(heldOut, clip));
  checkLevel(percent, { rows: errors.length, independent });
  const misses = countMisses(percent, rows);
  if (misses < minTwoSidedMisses) {
    const high = findUpperBound(sizes, misses, rows);
    return { low: 0 - high, high };
  }
  const sorted = yield* sortWeightedInSteps(errors, weights);
  const below = Math.floor(misses / 2);
  return {
    low: sorted.at(sorted.count * ((below - 1) / rows + rounding)),
    high: findUpperBound(sorted, misses - below, rows),
  };
}
