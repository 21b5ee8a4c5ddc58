// Cuts rows into consecutive periods. Rows with equal times always stay together.
import { concatArrays } from '../../base/concat.ts';
import { SystemError, configError } from '../../base/errors.ts';
import { lowerBound, sumBy } from '../../base/lists.ts';
import { type Steps, cellCost, forEachInSteps } from '../../base/steps.ts';
import { sortInSteps } from '../../base/sort-in-steps.ts';
import { findShard, type RowAttributes, type Split, filterRowsInSteps } from './attributes.ts';
import { cutBuckets, lookUp, mergeOnOwners, numberItems, sortOverHosts } from './peers.ts';
import type { Peers } from './peers.ts';
import { drawKeys } from './row-order.ts';

/** Distinct times, ascending, and the number of rows with each. */
type Histogram = Readonly<Record<'times' | 'rows', Float64Array>>;

function* countTimes(all: ArrayLike<number>): Steps<Histogram> {
  const sorted = yield* sortInSteps(new Float64Array(all));
  const rows = new Float64Array(sorted.length);
  let count = 0;
  for (let i = 0; i < sorted.length && !Number.isNaN(sorted[i]); i++) {
    if (sorted[i] !== sorted[count - 1]) sorted[count++] = sorted[i]!;
    rows[count - 1]! += 1;
  }
  return { times: sorted.subarray(0, count), rows: rows.subarray(0, count) };
}

/** This host's range of the distinct times of all hosts. */
function* sortTimes(peers: Peers, ownTimes: ArrayLike<number>): Steps<Histogram> {
  const own = yield* countTimes(ownTimes);
  if (peers.hosts === 1) return own;
  const buckets = yield* cutBuckets(peers, own.times.length, (i) => [own.times[i]!]);
  const parts = yield* peers.allToAll(
    buckets.map(({ first, last }) => {
      return { times: own.times.subarray(first, last), rows: own.rows.subarray(first, last) };
    }),
  );
  const lists = parts.map((part) => part.times);
  const { times, rows } = yield* countTimes(concatArrays(lists, Float64Array));
  rows.fill(0);
  for (const part of parts)
    part.times.forEach((time, i) => (rows[lowerBound(times, time)]! += part.rows[i]!));
  return { times, rows };
}

/** The times of all hosts, in ascending order. */
function* openTimeline(attributes: RowAttributes) {
  const { peers } = findShard(attributes);
  const { times, rows } = yield* sortTimes(peers, attributes.times!);
  const distinct = yield* numberItems(peers, times.length);
  const timed = yield* numberItems(
    peers,
    rows.reduce((sum, count) => sum + count, 0),
  );
  let end = timed.first;
  const ends = rows.map((count) => (end += count));
  return {
    distinct: distinct.total,
    rows: timed.total,
    *countRowsUntil(last: number): Steps<number> {
      const own = rows.reduce((sum, count, i) => (times[i]! <= last ? sum + count : sum), 0);
      return sumBy(yield* peers.gather(own));
    },
    /** For positions among the sorted rows: the indices of their times among the distinct ones. */
    *findIndices(positions: readonly number[]): Steps<number[]> {
      const earlier = yield* peers.gather(positions.map((row) => lowerBound(ends, row + 1)));
      return positions.map((_, i) => sumBy(earlier, (counts) => counts[i]!));
    },
    /** `indices` ascend. */
    *readTimes(indices: readonly number[]): Steps<number[]> {
      const own = indices.flatMap((index) => times[index - distinct.first] ?? []);
      return (yield* peers.gather(own)).flat();
    },
  };
}

export function* countDistinctTimes(attributes: RowAttributes): Steps<number> {
  return (yield* openTimeline(attributes)).distinct;
}

/**
 * The last time of each period but the final one. They are the quantiles at `levels`, moved as far as needed for every
 * period to have rows. @throws ERR_CONFIG for too few distinct times
 */
export function* cutPeriods(attributes: RowAttributes, levels: readonly number[]): Steps<number[]> {
  const { distinct, rows, findIndices, readTimes } = yield* openTimeline(attributes);
  if (distinct <= levels.length) {
    const rule = `a time split needs at least ${levels.length + 1} distinct times, got ${distinct}`;
    const remedy = distinct > 2 ? `use at most ${distinct - 1} folds` : 'use a finer time column';
    throw new SystemError('ERR_CONFIG', `${rule}\n${remedy}`);
  }
  const quantiles = yield* findIndices(
    levels.map((level) => Math.max(0, Math.ceil(level * rows) - 1)),
  );
  let end = -1;
  return yield* readTimes(
    quantiles.map((quantile, i) => {
      const latest = distinct - 1 - (levels.length - i);
      return (end = Math.min(Math.max(end + 1, quantile), latest));
    }),
  );
}

/** `isEmptied`: true if the gap covers all `past` rows. @throws ERR_CONFIG then, and for a gap that is no number of rows */
export function checkGap(gap: number, past: number, isEmptied = gap >= past): void {
  if (!Number.isInteger(gap) || gap < 0)
    throw configError('the gap must be a number of rows, 0 or more', gap);
  if (!isEmptied) return;
  const rule = `a gap of ${gap} rows leaves none of the ${past} earlier rows to train on`;
  throw new SystemError('ERR_CONFIG', `${rule}\nuse a smaller gap, or fewer folds`);
}

/** The earliest time of the last `gap` rows up to `trainEnd`. @throws as `checkGap` */
function* findGapStart(attributes: RowAttributes, trainEnd: number, gap: number): Steps<number> {
  if (gap === 0) return Infinity;
  const { countRowsUntil, findIndices, readTimes } = yield* openTimeline(attributes);
  const past = yield* countRowsUntil(trainEnd);
  const [index = 0] = yield* findIndices([past - gap]);
  checkGap(gap, past, index === 0);
  return (yield* readTimes([index]))[0]!;
}

/**
 * Groups with rows both before and after a time split are divided into this many sets. One set is held out, and the
 * others are used for training.
 */
const groupParts = 3;

type GroupSpan = [hasPast: boolean, firstNextRow: number];
type Periods = Readonly<Record<'isPast' | 'isNext', (row: number) => boolean>>;

/** For the groups of this host that have rows in both periods: 1 if they are held out, else 0. */
function* divideSpanningGroups(
  attributes: RowAttributes,
  { isPast, isNext }: Periods,
  { part, randomState }: Readonly<Record<'part' | 'randomState', number>>,
) {
  const [{ peers, own }, groups] = [findShard(attributes), attributes.groups!];
  const spans = new Map<number, GroupSpan>();
  // In this order, the groups of a host need no sorting by their rows.
  yield* forEachInSteps(groups.length, cellCost, (row) => {
    if (isNext(row) && !spans.has(groups[row]!)) spans.set(groups[row]!, [false, own.first + row]);
  });
  yield* forEachInSteps(groups.length, cellCost, (row) => {
    if (!isPast(row)) return;
    const span = spans.get(groups[row]!);
    if (span) span[0] = true;
    else spans.set(groups[row]!, [true, Infinity]);
  });
  const owned = yield* mergeOnOwners(peers, spans, (a, b): GroupSpan => [
    a[0] || b[0],
    Math.min(a[1], b[1]),
  ]);
  const both: Record<'id' | 'row' | 'key', number>[] = [];
  owned.forEach(
    ([hasPast, row], id) => hasPast && row < Infinity && both.push({ id, row, key: 0 }),
  );
  const byRow = yield* sortOverHosts(peers, both, [({ row }) => row]);
  const { first } = yield* numberItems(peers, byRow.length);
  const keys = drawKeys(randomState, { first, last: first + byRow.length });
  byRow.forEach((group, i) => (group.key = keys[i]!));
  const order = yield* sortOverHosts(peers, byRow, [({ key }) => key, ({ row }) => row]);
  const { first: before, total } = yield* numberItems(peers, order.length);
  const parts = Math.min(groupParts, total);
  const marks = order.map(
    ({ id }, i) => [id, Number((before + i) % parts === part % parts)] as const,
  );
  return yield* lookUp(peers, new Map(marks), spans.keys());
}

/** Trains on the rows up to time `trainEnd` without the last `gap`, and tests on the later rows up to `testEnd`. */
export function* splitByTime(
  attributes: RowAttributes,
  cut: Readonly<Record<'trainEnd' | 'testEnd' | 'gap' | 'part' | 'randomState', number>>,
): Steps<Split> {
  const [{ times = [], groups }, { trainEnd, testEnd }] = [attributes, cut];
  const { peers, own } = findShard(attributes);
  const gapStart = yield* findGapStart(attributes, trainEnd, cut.gap);
  const isPast = (row: number) => times[row]! <= trainEnd && times[row]! < gapStart;
  const isNext = (row: number) => times[row]! > trainEnd && times[row]! <= testEnd;
  const marks = groups && (yield* divideSpanningGroups(attributes, { isPast, isNext }, cut));
  const readMark = (row: number) => marks?.get(groups![row]!);
  const holdout = yield* filterRowsInSteps(
    own.last - own.first,
    (row) => isNext(row) && readMark(row) !== 0,
  );
  const train = yield* filterRowsInSteps(
    own.last - own.first,
    (row) => isPast(row) && readMark(row) !== 1,
  );
  const sizes = yield* peers.gather([train.length, holdout.length]);
  if ([0, 1].every((side) => sizes.some((host) => host[side]! > 0))) return { train, holdout };
  const rule = 'a split by time and group needs later rows whose group can be left out of training';
  throw new SystemError('ERR_CONFIG', `${rule}\nsplit by only one of them`);
}
