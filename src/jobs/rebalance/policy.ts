// Decides when partitions change hosts, after FlexRR (Harlap et al. 2016). Pure: every host decides alike from the same input.
//
//   move if   the new shares would have been faster in every quarter of the recent past
//     and     the time that they save until the end outweighs the cost of moving
//
// Rank 0 gets all partitions if the others cost more than they bring. It then waits for no host, so that move is the last.
import { limits } from '../../base/limits.ts';
import { maxBy, sumBy, upTo } from '../../base/lists.ts';

/** A period of `ms` in which all hosts made progress. */
export type Period = {
  readonly ms: number;
  /** The computing time of each host's busiest worker. */
  readonly busyMs: readonly number[];
  /** The time that is lost to exchanges, whatever the shares. Without it, rank 0 never goes on alone. */
  readonly overheadMs?: number | undefined;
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

export const mergePeriods = (periods: readonly Period[]): Period => ({
  ms: sumBy(periods, ({ ms }) => ms),
  overheadMs: sumBy(periods, ({ overheadMs = 0 }) => overheadMs),
  busyMs: periods[0]!.busyMs.map((_, rank) => sumBy(periods, ({ busyMs }) => busyMs[rank]!)),
});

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

/** The shares with the shortest iteration. Every worker keeps a partition, so that a recovery shows. */
function apportion({ shares, threads, capacities }: Situation, partitionMs: readonly number[]) {
  const counts = threads.map((count, rank) => Math.min(count, shares[rank]!));
  const predictNext = (count: number, rank: number) =>
    count + 1 > Math.max(shares[rank]!, capacities[rank]!)
      ? Infinity
      : Math.ceil((count + 1) / threads[rank]!) * partitionMs[rank]!;
  for (let left = sumBy(shares) - sumBy(counts); left > 0; left--) {
    const times = counts.map(predictNext);
    counts[times.indexOf(Math.min(...times))]! += 1;
  }
  return counts;
}

export const leavesRankZeroAlone = ({ shares }: Move): boolean => shares[0] === sumBy(shares);

export function chooseMove(situation: Situation): Move | undefined {
  const { periods, threads, shares: before, capacities, remainingMs, costMs, moves } = situation;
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
    const fastest = Math.min(...times);
    return times.map((ms) => ms / fastest);
  });
  const typical = threads.map((_, rank) => {
    const [, low, high] = relativeTimes.map((times) => times[rank]!).sort((a, b) => a - b);
    return (low! + high!) / 2;
  });
  const computeSavedMs = (period: Period, counts: readonly number[]) => {
    const times = measurePartitions(situation, period);
    const predict = (rank: number) => Math.ceil(counts[rank]! / threads[rank]!) * times[rank]!;
    const overheadMs = counts === alone ? (period.overheadMs ?? 0) : 0;
    return Math.max(...period.busyMs) + overheadMs - maxBy(upTo(counts.length), predict, 0);
  };
  const divided = apportion(situation, typical);
  const alone = before.map((_, rank) => (rank === 0 ? sumBy(before) : 0));
  const isBetterAlone = (period: Period) =>
    Boolean(period.overheadMs) && computeSavedMs(period, alone) > computeSavedMs(period, divided);
  const shares = capacities[0]! >= alone[0]! && recent.every(isBetterAlone) ? alone : divided;
  if (
    recent.some((period) => computeSavedMs(period, shares) < minGain * Math.max(...period.busyMs))
  )
    return undefined;
  const savedFraction =
    sumBy(recent, (period) => computeSavedMs(period, shares) / period.ms) / quarters;
  if (savedFraction * remainingMs <= costMargin * costMs) return undefined;
  return { before, shares, speeds: typical.map((time) => Math.min(...typical) / time) };
}
