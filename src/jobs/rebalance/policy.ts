// Decides when partitions change hosts, after FlexRR (Harlap et al. 2016). Pure: every host decides alike from the same input.
//
//   move if   the new shares would have been faster in every quarter of the recent past
//     and     the time that they save until the end outweighs the cost of moving
//
// A host that costs more than it brings gets no partitions. No other waits for it any more, so it never gets them back.
import { limits } from '../../base/limits.ts';
import { fastLink } from '../../base/link.ts';
import { findIndices, maxBy, minBy, sumBy, upTo } from '../../base/lists.ts';

/** A period of `ms` in which all hosts made progress. */
export type Period = {
  readonly ms: number;
  /** The computing time of each host's busiest worker. */
  readonly busyMs: readonly number[];
  /** The time that is lost to exchanges, whatever the shares. Without it, no host is left out. */
  readonly overheadMs?: number | undefined;
  /** The mean time in which each host answers rank 0. */
  readonly roundTripsMs?: readonly number[] | undefined;
};

/** Lists are indexed by rank. */
export type Situation = {
  /** The periods since the last move, oldest first. */
  readonly periods: readonly Period[];
  readonly threads: readonly number[];
  /** The partitions that each host has, and the most that it has memory for. */
  readonly shares: readonly number[];
  readonly capacities: readonly number[];
  /** Time until the end, without a move. */
  readonly remainingMs: number;
  /** Time of the work that a move repeats. */
  readonly costMs: number;
  /** Number of earlier moves. */
  readonly moves: number;
};

/** `speeds`: of a thread of each host, relative to the fastest. */
export type Move = Readonly<Record<'before' | 'shares' | 'speeds', readonly number[]>>;

/** The fraction of the computing time that a move must save. Equal machines differ by less. */
const minGain = 0.15;
/** The savings must be this multiple of the cost, since both are estimates. */
const costMargin = 1.5;
/** A long job can afford to watch a slow host for this fraction of its remaining time. */
const patience = { fraction: 0.02, maxMs: 60_000 };
const quarters = 4;

export function mergePeriods(periods: readonly Period[]): Period {
  const total = sumBy(periods, ({ ms }) => ms);
  const sumByRank = (term: (period: Period, rank: number) => number) =>
    periods[0]!.busyMs.map((_, rank) => sumBy(periods, (period) => term(period, rank)));
  return {
    ms: total,
    overheadMs: sumBy(periods, ({ overheadMs = 0 }) => overheadMs),
    busyMs: sumByRank(({ busyMs }, rank) => busyMs[rank]!),
    roundTripsMs: sumByRank(
      ({ ms, roundTripsMs }, rank) => ((roundTripsMs?.[rank] ?? 0) * ms) / total,
    ),
  };
}

/** The latest periods, merged into quarters of `horizonMs`. However long a stall is, it is a single period. */
function splitHorizon(
  periods: readonly Period[],
  horizonMs: number,
): readonly Period[] | undefined {
  const merged: Period[] = [];
  let [end, ms] = [periods.length, 0];
  for (let start = end - 1; start >= 0; start--) {
    ms += periods[start]!.ms;
    if (ms < horizonMs / quarters) continue;
    if (merged.push(mergePeriods(periods.slice(start, end))) === quarters) return merged;
    [end, ms] = [start, 0];
  }
  return undefined;
}

/** The time of one partition on each host. */
const measurePartitions = ({ shares, threads }: Situation, { busyMs }: Period) =>
  busyMs.map((ms, rank) => ms / Math.ceil(shares[rank]! / threads[rank]!));

/** The shares of `members` with the shortest iteration. Each of their workers keeps a partition, so that a recovery shows. */
function apportion(
  { shares, threads, capacities }: Situation,
  partitionMs: readonly number[],
  members: readonly number[],
) {
  const counts = shares.map(() => 0);
  for (const rank of members) counts[rank] = Math.min(threads[rank]!, shares[rank]!);
  const predictNext = (count: number, rank: number) =>
    count === 0 || count + 1 > Math.max(shares[rank]!, capacities[rank]!)
      ? Infinity
      : Math.ceil((count + 1) / threads[rank]!) * partitionMs[rank]!;
  for (let left = sumBy(shares) - sumBy(counts); left > 0; left--) {
    const times = counts.map(predictNext);
    counts[times.indexOf(minBy(times))]! += 1;
  }
  return counts;
}

/** The overhead that remains with only `members`. Every exchange waits for the one that answers last. */
function predictOverheadMs(
  { overheadMs = 0, roundTripsMs = [] }: Period,
  members: readonly number[],
): number {
  if (members.length === 1) return 0;
  const slowestMs = maxBy(members, (rank) => roundTripsMs[rank] ?? 0, fastLink.roundTripMs);
  return (overheadMs * slowestMs) / Math.max(fastLink.roundTripMs, maxBy(roundTripsMs));
}

/** The hosts that would be fastest without all the others, and have the memory for that. The costliest ones go first. */
function chooseMembers(situation: Situation, period: Period): readonly number[] | undefined {
  const { shares, threads, capacities } = situation;
  const [times, total] = [measurePartitions(situation, period), sumBy(shares)];
  const leastMs = times.map((ms, rank) => ms + predictOverheadMs(period, [0, rank]));
  const others = upTo(shares.length)
    .slice(1)
    .sort((a, b) => leastMs[a]! - leastMs[b]!);
  const predictMs = (members: readonly number[]) =>
    Math.max(
      total / sumBy(members, (rank) => threads[rank]! / times[rank]!),
      maxBy(members, (rank) => times[rank]!, 0),
    ) + predictOverheadMs(period, members);
  const countRoom = (rank: number) => Math.floor(Math.max(shares[rank]!, capacities[rank]!));
  const candidates = others
    .map((_, count) => [0, ...others.slice(0, count)])
    .filter((members) => sumBy(members, countRoom) >= total);
  const predicted = candidates.map(predictMs);
  return candidates[predicted.indexOf(minBy(predicted))];
}

export function chooseMove(situation: Situation): Move | undefined {
  const { periods, threads, shares: before, remainingMs, costMs, moves } = situation;
  if (moves >= limits.rebalancesMax || before.includes(0)) return undefined;
  // Costly moves need longer evidence, and so does each further one.
  const affordableMs = Math.min(patience.fraction * remainingMs, patience.maxMs);
  const recent = splitHorizon(
    periods,
    Math.max(limits.slowHostMs, costMs / 2, affordableMs) * 2 ** moves,
  );
  if (recent === undefined) return undefined;
  // The median ignores a quarter with a stall.
  const relativeTimes = recent.map((period) => {
    const times = measurePartitions(situation, period);
    const fastest = minBy(times);
    return times.map((ms) => ms / fastest);
  });
  const typical = threads.map((_, rank) => {
    const [, low, high] = relativeTimes.map((times) => times[rank]!).sort((a, b) => a - b);
    return (low! + high!) / 2;
  });
  const computeSavedMs = (period: Period, counts: readonly number[]) => {
    const times = measurePartitions(situation, period);
    const predict = (rank: number) => Math.ceil(counts[rank]! / threads[rank]!) * times[rank]!;
    const members = findIndices(counts, (count) => count > 0);
    const iterationMs = maxBy(members, predict, 0) + predictOverheadMs(period, members);
    return maxBy(period.busyMs) + (period.overheadMs ?? 0) - iterationMs;
  };
  const divided = apportion(situation, typical, upTo(threads.length));
  const mayLeaveOut = recent.every(({ overheadMs }) => overheadMs);
  const members = mayLeaveOut && chooseMembers(situation, mergePeriods(recent));
  const fewer = members ? apportion(situation, typical, members) : divided;
  const isBetter = (period: Period) =>
    computeSavedMs(period, fewer) > computeSavedMs(period, divided);
  const shares = recent.every(isBetter) ? fewer : divided;
  if (recent.some((period) => computeSavedMs(period, shares) < minGain * maxBy(period.busyMs)))
    return undefined;
  const savedFraction =
    sumBy(recent, (period) => computeSavedMs(period, shares) / period.ms) / quarters;
  if (savedFraction * remainingMs <= costMargin * costMs) return undefined;
  return { before, shares, speeds: typical.map((time) => minBy(typical) / time) };
}
