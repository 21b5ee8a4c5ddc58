// The sampling error of a mean over rows that come in groups, such as the visits of a patient or the copies of a row. The
// groups are the independent draws, so the variance is that of their sums (a cluster-robust standard error):
//
//   G / (G − 1) · Σ_g (Σ_{i in g} w_i (x_i − mean))² / (Σ w)²      with Student's t for G − 1 degrees of freedom
import type { Peers } from '../splits/peers.ts';
import { reduceSums } from './reduce-sums.ts';
import { addExactly, mergeSums, roundSum, type ExactSum } from '../../base/exact-sum.ts';
import { upTo } from '../../base/lists.ts';
import { cellCost, forEachInSteps, type Steps } from '../../base/steps.ts';
import { Z_95 } from './margins.ts';
import type { RowWeights } from './weights.ts';

/** A whole number for each row, the same on all hosts; undefined for independent rows. */
export type RowGroups = ArrayLike<number> | undefined;

/** Beyond this number, unrelated groups are merged. That bounds the memory, and does not bias the variance. */
const groupsMax = 2 ** 12;

/** The 97.5 % quantile of Student's t, within 2 %. */
const computeQuantile = (freedom: number) =>
  Z_95 + (2.37 + (2.82 + (2.56 + 3 / freedom) / freedom) / freedom) / freedom;

type GroupSums = Record<'weight' | 'deviation' | 'squares', ExactSum>;

type GroupedValues = {
  readonly groups: ArrayLike<number>;
  readonly weights: RowWeights;
  /** A row's value minus the mean; NaN for a row that does not count. */
  getDeviation(row: number): number;
};

/** The sums of the groups that this host owns, over the rows of all hosts. */
function* sumGroups({ hosts, allToAll }: Peers, { groups, weights, getDeviation }: GroupedValues) {
  const shards = upTo(hosts).map(() => new Map<number, GroupSums>());
  yield* forEachInSteps(groups.length, cellCost, (row) => {
    const [deviation, weight] = [getDeviation(row), weights?.[row] ?? 1];
    if (Number.isNaN(deviation) || weight === 0) return;
    const group = Math.abs(groups[row]!) % groupsMax;
    const shard = shards[group % hosts]!;
    if (!shard.has(group)) shard.set(group, { weight: [], deviation: [], squares: [] });
    const sums = shard.get(group)!;
    addExactly(sums.weight, weight);
    addExactly(sums.deviation, weight * deviation);
    addExactly(sums.squares, weight * deviation ** 2);
  });
  const parts = new Map<number, GroupSums[]>();
  for (const [group, sums] of (yield* allToAll(shards.map((shard) => [...shard]))).flat())
    parts.set(group, [...(parts.get(group) ?? []), sums]);
  return parts.values();
}

/**
 * The number of independent rows whose mean would have the same margin, at most `effectiveRows`.
 * Undefined for a single group, which says nothing about others.
 */
export function* countIndependentRows(
  peers: Peers,
  values: GroupedValues,
  effectiveRows: number,
): Steps<number | undefined> {
  const own = { count: [], total: [], weightSquares: [], within: [], between: [] };
  for (const parts of yield* sumGroups(peers, values)) {
    const merge = (name: keyof GroupSums) => roundSum(mergeSums(parts.map((sums) => sums[name])));
    const weight = merge('weight');
    addExactly(own.count, 1);
    addExactly(own.total, weight);
    addExactly(own.weightSquares, weight ** 2);
    addExactly(own.within, merge('squares'));
    addExactly(own.between, merge('deviation') ** 2);
    yield;
  }
  const { count, total, weightSquares, within, between } = (yield* reduceSums(peers, [own]))[0]!;
  if (count < 2) return undefined;
  // Equal values do not show how much the rows of a group depend on each other, so each group counts as one.
  const rows =
    within === 0 ? total ** 2 / weightSquares : ((1 - 1 / count) * total * within) / between;
  return Math.min(rows, effectiveRows) * (Z_95 / computeQuantile(count - 1)) ** 2;
}
