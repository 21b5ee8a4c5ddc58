// The splitter: every holdout and every cross-validation, of the library and of the command line. Classes keep their
// proportions, and the rows of a group stay on one side. With times, models learn from the past and are tested on the
// future. Models that hold out rows during training reach it through core/holdout/inner-splits.ts. Pure.
import { SystemError } from '../../base/errors.ts';
import { lowerBound, upTo } from '../../base/lists.ts';
import { listStrata, type RowAttributes, type Split } from './attributes.ts';
import { balanceGroups, drawGroups, listGroups } from './groups.ts';
import { drawKeys, findPositions } from './row-order.ts';
import { countDistinctTimes, cutPeriods, splitByTime } from './times.ts';
import { attempt } from '../../base/attempt.ts';

type SplitOptions = {
  readonly seed: number;
  /** With times: the number of rows before each test period that are not trained on. */
  readonly gap?: number | undefined;
  /** `false` cuts rows without groups or times into consecutive ranges. */
  readonly shuffle?: boolean | undefined;
};
type FoldOptions = SplitOptions & { readonly folds: number };
type HoldoutOptions = SplitOptions & { readonly share: number };

function checkFolds(folds: number, max: number, unit: string): void {
  if (Number.isInteger(folds) && folds >= 2 && folds <= max) return;
  const rule = `the number of folds must be an integer from 2 to ${max}, the number of ${unit}`;
  throw new SystemError('ERR_CONFIG', `${rule}, got ${folds}`);
}

/** Deals out the rows class by class, shuffled within each. `deal` maps a position in that order to a part. */
function dealRows(
  { rows, labels, positions }: RowAttributes,
  seed: number,
  deal: (position: number) => number,
): Int32Array {
  const keys = () => drawKeys(seed, { first: 0, last: rows });
  return (positions ?? findPositions({ keys: keys(), labels }, rows)).map(deal);
}

/** Cuts the rows of each class into consecutive folds, whose sizes are those of dealing them out. */
function cutStrata({ rows, labels }: RowAttributes, folds: number): Int32Array {
  const parts = new Int32Array(rows);
  let position = 0;
  for (const stratum of listStrata(
    labels,
    parts.map((_, row) => row),
  )) {
    const dealt = Int32Array.from(stratum, () => position++ % folds).sort();
    dealt.forEach((fold, i) => (parts[stratum[i]!] = fold));
  }
  return parts;
}

/** The levels of the quantiles between `count` equal parts. */
const listLevels = (count: number) => upTo(count - 1).map((part) => (part + 1) / count);

/** The period of each row. A row without a time is in the first. */
function assignPeriods(times: ArrayLike<number>, levels: readonly number[]): Int32Array {
  const ends = cutPeriods(times, levels);
  return Int32Array.from(times, (time) => lowerBound(ends, time));
}

/** The number of units that `assignFolds` and `markHoldout` do not divide: groups, else distinct times, else rows. */
export function countUnits({ rows, groups, times }: RowAttributes): number {
  if (groups !== undefined) return new Set(groups).size;
  return times === undefined ? rows : countDistinctTimes(times);
}

/** The fold of each row. A fold is a set of groups, else a period. @throws ERR_CONFIG for more folds than units */
export function assignFolds(
  attributes: RowAttributes,
  { folds, seed, shuffle }: FoldOptions,
): Int32Array {
  const { rows, groups, times } = attributes;
  if (groups !== undefined) {
    const list = listGroups(attributes, seed);
    checkFolds(folds, list.length, 'groups');
    const foldById = balanceGroups(list, folds);
    return groups.map((id) => foldById.get(id)!);
  }
  checkFolds(folds, rows, 'rows');
  if (times !== undefined) return assignPeriods(times, listLevels(folds));
  if (shuffle === false) return cutStrata(attributes, folds);
  return dealRows(attributes, seed, (position) => position % folds);
}

/** 1 for about `share` of the rows, and 0 for the others. @throws ERR_CONFIG for fewer than two units */
export function markHoldout(
  attributes: RowAttributes,
  { share, seed, shuffle }: HoldoutOptions,
): Int32Array {
  const { rows, groups, times } = attributes;
  if (groups !== undefined) {
    const list = listGroups(attributes, seed);
    if (list.length < 2) {
      const rule = 'a group split needs at least two groups';
      throw new SystemError('ERR_CONFIG', `${rule}, got ${list.length}`);
    }
    const held = drawGroups(list, share);
    return groups.map((id) => Number(held.has(id)));
  }
  checkFolds(2, rows, 'rows');
  if (times !== undefined) return assignPeriods(times, [1 - share]);
  if (shuffle === false) {
    // The tolerance keeps a share of k / rows at exactly k rows.
    return new Int32Array(rows).fill(1, Math.max(1, rows - Math.ceil(share * rows * (1 - 1e-12))));
  }
  return dealRows(attributes, seed, (position) => Number(position % (1 / share) < 1));
}

/** Holds out the rows of one part, and trains on the others. */
export function splitAt(parts: Int32Array, held: number): Split {
  let count = 0;
  for (let row = 0; row < parts.length; row++) count += Number(parts[row] === held);
  const [train, holdout] = [new Int32Array(parts.length - count), new Int32Array(count)];
  for (let row = 0, next = 0; row < parts.length; row++) {
    if (parts[row] === held) holdout[next++] = row;
    else train[row - next] = row;
  }
  return { train, holdout };
}

/** Tests each period after the first, by a model that is trained on the earlier ones. */
function splitForward(
  attributes: RowAttributes,
  levels: readonly number[],
  { seed, gap = 0 }: SplitOptions,
): Split[] {
  return cutPeriods(attributes.times!, levels).map((trainEnd, part, ends) => {
    return splitByTime(attributes, {
      trainEnd,
      testEnd: ends[part + 1] ?? Infinity,
      gap,
      part,
      seed,
    });
  });
}

/** Cross-validation: every row is tested once, except for the first period of rows with times. @throws ERR_CONFIG */
export function createCrossValidationSplits(
  attributes: RowAttributes,
  options: FoldOptions,
): readonly Split[] {
  const { folds } = options;
  if (attributes.times !== undefined) {
    checkFolds(folds, attributes.rows - 1, 'rows minus one');
    return splitForward(attributes, listLevels(folds + 1), options);
  }
  const parts = assignFolds(attributes, options);
  return upTo(folds).map((fold) => splitAt(parts, fold));
}

/** Holds out a share of the rows for testing; the latest ones if rows have times. @throws ERR_CONFIG */
export function createHoldoutSplit(attributes: RowAttributes, options: HoldoutOptions): Split {
  return attributes.times === undefined
    ? splitAt(markHoldout(attributes, options), 1)
    : splitForward(attributes, [1 - options.share], options)[0]!;
}

/**
 * Splits for a comparison of models that the user has not asked for, and that must not fail. With few groups or times
 * there are fewer folds, and the rows are split without what cannot divide them.
 */
export function createFeasibleSplits(
  attributes: RowAttributes,
  options: FoldOptions | HoldoutOptions,
): readonly Split[] {
  const split = (rules: RowAttributes) => {
    if ('share' in options) return [createHoldoutSplit(rules, options)];
    const max = rules.times ? countDistinctTimes(rules.times) - 1 : countUnits(rules);
    return createCrossValidationSplits(rules, { ...options, folds: Math.min(options.folds, max) });
  };
  const { rows, labels, groups, times } = attributes;
  return (
    attempt(() => split(attributes)) ??
    attempt(() => groups && split({ rows, labels, groups })) ??
    attempt(() => split({ rows, labels, times })) ??
    split({ rows, labels })
  );
}
