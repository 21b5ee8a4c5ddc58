// Cuts rows into consecutive periods. Rows with equal times always stay together.
import { SystemError, configError } from '../../base/errors.ts';
import { lowerBound } from '../../base/lists.ts';
import { createPrng } from '../../base/prng.ts';
import { filterRows, type RowAttributes, type Split } from './attributes.ts';

const sortTimes = (times: ArrayLike<number>): Float64Array =>
  Float64Array.from(times)
    .filter((time) => !Number.isNaN(time))
    .sort();

const dropRepeats = (sorted: Float64Array) => sorted.filter((time, i) => time !== sorted[i - 1]);

export const countDistinctTimes = (times: ArrayLike<number>): number =>
  dropRepeats(sortTimes(times)).length;

/**
 * The last time of each period but the final one. They are the quantiles at `levels`, moved as far as needed for every
 * period to have rows. @throws ERR_CONFIG for too few distinct times
 */
export function cutPeriods(times: ArrayLike<number>, levels: readonly number[]): number[] {
  const sorted = sortTimes(times);
  const distinct = dropRepeats(sorted);
  if (distinct.length <= levels.length) {
    const rule = `a time split needs at least ${levels.length + 1} distinct times, got ${distinct.length}`;
    const remedy =
      distinct.length > 2 ? `use at most ${distinct.length - 1} folds` : 'use a finer time column';
    throw new SystemError('ERR_CONFIG', `${rule}\n${remedy}`);
  }
  let end = -1;
  return levels.map((level, i) => {
    const quantile = sorted[Math.max(0, Math.ceil(level * sorted.length) - 1)]!;
    const latest = distinct.length - 1 - (levels.length - i);
    end = Math.min(Math.max(end + 1, lowerBound(distinct, quantile)), latest);
    return distinct[end]!;
  });
}

/** The earliest time of the last `gap` rows up to `trainEnd`. @throws ERR_CONFIG if no row is earlier */
function findGapStart(times: ArrayLike<number>, trainEnd: number, gap: number): number {
  if (!Number.isInteger(gap) || gap < 0)
    throw configError('the gap must be a number of rows, 0 or more', gap);
  if (gap === 0) return Infinity;
  const past = sortTimes(times).filter((time) => time <= trainEnd);
  const start = past.at(-gap) ?? -Infinity;
  if (start > past[0]!) return start;
  const rule = `a gap of ${gap} rows leaves none of the ${past.length} earlier rows to train on`;
  throw new SystemError('ERR_CONFIG', `${rule}\nuse a smaller gap, or fewer folds`);
}

/**
 * Groups with rows both before and after a time split are divided into this many sets. One set is held out, and the
 * others are used for training.
 */
const groupParts = 3;

/** Trains on the rows up to time `trainEnd` without the last `gap`, and tests on the later rows up to `testEnd`. */
export function splitByTime(
  { rows, times = [], groups = new Int32Array(0) }: RowAttributes,
  {
    trainEnd,
    testEnd,
    gap,
    part,
    seed,
  }: Readonly<Record<'trainEnd' | 'testEnd' | 'gap' | 'part' | 'seed', number>>,
): Split {
  const gapStart = findGapStart(times, trainEnd, gap);
  const isPast = (row: number) => times[row]! <= trainEnd && times[row]! < gapStart;
  const isNext = (row: number) => times[row]! > trainEnd && times[row]! <= testEnd;
  const [past, next] = [isPast, isNext].map((matches) => {
    return new Set(groups.filter((_, row) => matches(row)));
  });
  const prng = createPrng(seed);
  const both = [...next!].filter((group) => past!.has(group));
  const order = both.map((group) => ({ group, key: prng.uint32() })).sort((a, b) => a.key - b.key);
  const parts = Math.min(groupParts, order.length);
  const holdoutGroups = new Set(
    order.filter((_, i) => i % parts === part % parts).map(({ group }) => group),
  );
  const isNew = (row: number) => !past!.has(groups[row]!) || holdoutGroups.has(groups[row]!);
  const holdout = filterRows(rows, (row) => isNext(row) && isNew(row));
  const train = filterRows(rows, (row) => isPast(row) && !holdoutGroups.has(groups[row]!));
  if (train.length > 0 && holdout.length > 0) return { train, holdout };
  const rule = 'a split by time and group needs later rows whose group can be left out of training';
  throw new SystemError('ERR_CONFIG', `${rule}\nsplit by only one of them`);
}
