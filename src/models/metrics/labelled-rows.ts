// Sums and order statistics over the rows whose true value is not NaN. The values are not copied, because there may be
// too many rows for a copy to fit in memory.
//
// Weighted or sharded values are sorted. Others use radix selection on the 64 bits of a number, with digits of 16 bits:
//
//   count the first digits ─▶ find the bucket of the wanted rank ─▶ sort that bucket or, if it is large, repeat
//                                                                   with the next digit
import { singleHostPeers, type Peers } from '../splits/peers.ts';
import { lowerBound, pushAll } from '../../base/lists.ts';
import { reduceSum } from './reduce-sums.ts';
import { sortScoreLists } from './sort-lists.ts';
import { forEachRange, type Steps, cellCost } from '../../base/steps.ts';
import { sortInSteps } from '../../base/sort-in-steps.ts';
import { addExactly, type ExactSum } from '../../base/exact-sum.ts';
import { countIndependentRows, type RowGroups } from './group-margins.ts';
import { meanMargin } from './margins.ts';
import type { ScoreList } from './sorted-scores.ts';
import { reduceWeights, type RowWeights } from './weights.ts';

/** Returns a value for a row. */
export type RowValue = (row: number) => number;

export type LabelledRows = {
  readonly peers: Peers;
  readonly count: number;
  /** The sum of the weights. */
  readonly total: number;
  readonly getWeight: RowValue;
  /** Visits this host's rows. Counts, sums and order statistics are those of all hosts. */
  each(call: (row: number) => void): Steps;
  /** Σ weight · getValue(row). */
  sum(getValue: RowValue): Steps<number>;
  /** The margin of the mean of the values, given that mean and the mean of their squares. */
  margin(getValue: RowValue, mean: number, squares: number): Steps<{ readonly margin?: number }>;
  /** The values at these indices of the sorted order. `ranks` must be ascending. Ignores the weights. */
  sortedAt(getValue: RowValue, ranks: readonly number[]): Steps<readonly number[]>;
  /** The values just below and just above this fraction of the total weight. */
  bracket(getValue: RowValue, level: number): Steps<readonly number[]>;
};

/** Maximum size of a bucket that is sorted directly. */
const sortedMax = 2 ** 20;
const digits = 4;
/** A fraction of the total weight that exceeds its rounding error, and little else. */
const justBelow = 1e-11;
/** Rescaled weights are inexact: a sum that should be 3 must not reach beyond rank 3. */
const rounding = 1e-12;

const cell = new Float64Array(1);
const words = new Uint32Array(cell.buffer);

/** The nth 16-bit digit of a key that sorts like the number. For negative numbers the digits are inverted. */
function sortKeyDigit(value: number, nth: number): number {
  cell[0] = value;
  const word = words[nth < 2 ? 1 : 0]!;
  const digit = nth % 2 === 0 ? word >>> 16 : word & 0xffff;
  if (words[1]! >>> 31 === 1) return 0xffff - digit;
  return nth === 0 ? digit | 0x8000 : digit;
}

const beginsWith = (value: number, prefix: readonly number[]): boolean => {
  for (let nth = 0; nth < prefix.length; nth++) {
    if (sortKeyDigit(value, nth) !== prefix[nth]) return false;
  }
  return true;
};

type Rows = Pick<LabelledRows, 'each'>;

/** The numbers that begin with the given digits, sorted. */
function* sortBucket(
  { each }: Rows,
  getValue: RowValue,
  prefix: readonly number[],
  count: number,
): Steps<Float64Array> {
  const selected = new Float64Array(count);
  let at = 0;
  yield* each((row) => {
    const value = getValue(row);
    if (at < count && beginsWith(value, prefix)) selected[at++] = value;
  });
  return yield* sortInSteps(selected);
}

/** Among the numbers whose digits begin with `prefix`, selects the ones at sorted indices `ranks`. */
function* select(
  rows: Rows,
  getValue: RowValue,
  ranks: readonly number[],
  prefix: readonly number[] = [],
): Steps<readonly number[]> {
  const counts = new Uint32Array(2 ** 16);
  yield* rows.each((row) => {
    const value = getValue(row);
    if (beginsWith(value, prefix)) counts[sortKeyDigit(value, prefix.length)]! += 1;
  });
  const selected: number[] = [];
  for (let digit = 0, first = 0; selected.length < ranks.length; first += counts[digit++]!) {
    const count = counts[digit]!;
    if (ranks[selected.length]! >= first + count) continue;
    const inBucket = ranks.slice(selected.length).filter((rank) => rank < first + count);
    const within = inBucket.map((rank) => rank - first);
    const longer = [...prefix, digit];
    if (count > sortedMax && longer.length < digits) {
      pushAll(selected, yield* select(rows, getValue, within, longer));
    } else {
      // Once the prefix has all digits, the numbers in the bucket are equal, so only one is read.
      const areEqual = longer.length === digits;
      const values = yield* sortBucket(rows, getValue, longer, areEqual ? 1 : count);
      pushAll(
        selected,
        within.map((rank) => values[areEqual ? 0 : rank]!),
      );
    }
  }
  return selected;
}

/** For each rank, the largest value that has at most that much weight below it. */
function* selectBySorting(peers: Peers, list: ScoreList, ranks: readonly number[]) {
  const { scores, total, sumFrom } = (yield* sortScoreLists(peers, [[list]]))[0]![0]!;
  const weighBelow = (i: number) =>
    total -
    sumFrom(Number.isNaN(scores[i]) ? i : lowerBound(scores, scores[i]!)) -
    rounding * total;
  const found = ranks.map((rank) => {
    let [low, high] = [0, scores.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (weighBelow(middle) <= rank) low = middle + 1;
      else high = middle;
    }
    return scores[low - 1];
  });
  const hosts = yield* peers.gather(found);
  return ranks.map((_, k) => hosts.findLast((host) => host[k] !== undefined)?.[k] ?? NaN);
}

/** `numbers`: the true value of each row, or NaN. */
export function* createLabelledRows(
  numbers: ArrayLike<number>,
  allWeights: RowWeights,
  {
    peers = singleHostPeers,
    groups,
  }: { readonly peers?: Peers | undefined; readonly groups?: RowGroups } = {},
): Steps<LabelledRows> {
  const weights = allWeights?.map((weight, row) => (Number.isNaN(numbers[row]!) ? 0 : weight));
  const getWeight: RowValue = weights ? (row) => weights[row]! : () => 1;
  const each = (call: (row: number) => void) =>
    forEachRange(numbers.length, cellCost, (first, last) => {
      for (let row = first; row < last; row++) if (!Number.isNaN(numbers[row]!)) call(row);
    });
  function* sum(getValue: RowValue) {
    const all: ExactSum = [];
    yield* each((row) => addExactly(all, getWeight(row) * getValue(row)));
    return yield* reduceSum(peers, all);
  }
  let localCount = 0;
  yield* each(() => localCount++);
  const count = yield* reduceSum(peers, [localCount]);
  const { total, effectiveRows } = yield* reduceWeights(peers, weights, count);
  function* margin(getValue: RowValue, mean: number, squares: number) {
    if (groups === undefined) return { margin: meanMargin(mean, squares, effectiveRows) };
    const getDeviation = (row: number) =>
      Number.isNaN(numbers[row]!) ? NaN : getValue(row) - mean;
    const rows = yield* countIndependentRows(
      peers,
      { groups, weights, getDeviation },
      effectiveRows,
    );
    return rows === undefined ? {} : { margin: meanMargin(mean, squares, 2) / Math.sqrt(rows) };
  }
  function* sortedAt(getValue: RowValue, ranks: readonly number[]) {
    if (peers.hosts === 1) return yield* select({ each }, getValue, ranks);
    const scores = new Float64Array(localCount);
    let at = 0;
    yield* each((row) => (scores[at++] = getValue(row)));
    return yield* selectBySorting(peers, { scores }, ranks);
  }
  function bracket(getValue: RowValue, level: number) {
    if (weights === undefined) {
      const ranks = [Math.ceil(level * count) - 1, Math.floor(level * count)];
      return sortedAt(
        getValue,
        ranks.map((rank) => Math.max(0, Math.min(count - 1, rank))),
      );
    }
    const hasWeight = (_: number, row: number) => weights[row]! > 0;
    const scores = weights.map((_, row) => getValue(row)).filter(hasWeight);
    const ranks = [Math.max(0, level - justBelow) * total, level * total];
    return selectBySorting(peers, { scores, weights: weights.filter(hasWeight) }, ranks);
  }
  return { peers, count, total, margin, getWeight, bracket, each, sum, sortedAt };
}
