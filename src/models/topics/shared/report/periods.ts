// Topics over time: the mean θ of the documents in each period, from a day to centuries.
import { callKernel } from '../../../core/solver/buffers.ts';
import type { DocTopics } from '../trained-topics.ts';
import { daysPerYear } from '../dates.ts';
import {
  withArenaScope,
  forEachDocumentPart,
  ensureInArena,
  allocateZeros,
  type KernelMemory,
  type ArenaTopics,
} from '../arena-topics.ts';

/** Consecutive periods of equal length from `first` on. */
export type Periods = {
  /** First year of the first period. */
  readonly first: number;
  /** Length of a period in years. */
  readonly years: number;
  readonly count: number;
  /** Number of documents in each period. */
  readonly documents: readonly number[];
};

/** Possible lengths of a period, in years: a day, a month, a quarter, a year and more. */
const periodLengths = [
  1 / daysPerYear,
  1 / 12,
  1 / 4,
  ...[1, 2, 5, 10, 20, 25, 50, 100, 200, 500, 1000],
];
/** Default maximum number of periods in a chart. */
const defaultMaxPeriods = 60;
/** Dates that span more periods than this are assumed to be wrong, and are ignored. */
const maxPlausiblePeriods = 10_000;

/** Rounds to whole days: dates are f32, and may lie slightly before their day. */
const toDays = (year: number) => Math.round(year * daysPerYear);

/** Picks the shortest of `periodLengths` that covers all dates in at most `maxPeriods` periods; undefined without dates. */
export function choosePeriods(
  dates: ArrayLike<number>,
  maxPeriods = defaultMaxPeriods,
): Periods | undefined {
  const known = Array.from(dates).filter((date) => Number.isFinite(date));
  if (known.length === 0) return undefined;
  const low = toDays(known.reduce((min, date) => Math.min(min, date)));
  const high = toDays(known.reduce((last, date) => Math.max(last, date)));
  const countPeriods = (years: number) => {
    const length = toDays(years);
    return Math.floor(high / length) - Math.floor(low / length) + 1;
  };
  // Periods are no finer than the dates: if all dates are whole years (or months), so are the periods.
  const finest = [1, 1 / 12].find((length) =>
    known.every((date) => toDays(date) % toDays(length) === 0),
  );
  const candidates = periodLengths.filter((length) => length >= (finest ?? 0));
  const years = candidates.find((length) => countPeriods(length) <= maxPeriods) ?? 10_000;
  if (countPeriods(years) > maxPlausiblePeriods) return undefined;
  const length = toDays(years);
  const first = (Math.floor(low / length) * length) / daysPerYear;
  const documents = new Array<number>(countPeriods(years)).fill(0);
  for (const date of known) documents[findPeriod({ first, years }, date)]! += 1;
  return { first, years, count: documents.length, documents };
}

function findPeriod({ first, years }: Pick<Periods, 'first' | 'years'>, date: number): number {
  return Math.floor((toDays(date) - toDays(first)) / toDays(years));
}

/** Returns the mean θ of a topic in a period, from the documents' topic counts; 0 for a period without documents. */
export async function computeTimeline(
  memory: KernelMemory,
  placed: ArenaTopics,
  input: { documents: DocTopics; dates: ArrayLike<number>; periods: Periods },
): Promise<(topic: number, period: number) => number> {
  const { documents, dates, periods } = input;
  const { nComponents, alpha } = placed.model;
  const means = await withArenaScope(memory, async () => {
    const periodIndices = Int32Array.from(dates, (date) =>
      Number.isFinite(date) ? findPeriod(periods, date) : -1,
    );
    const period = ensureInArena(memory, periodIndices);
    const sums = allocateZeros(memory, periods.count * nComponents * 8);
    const norms = allocateZeros(memory, periods.count * 8);
    await forEachDocumentPart(
      memory,
      documents,
      ({ first, documents: n, starts, topic, count }) => {
        const partPeriods = period + first * 4;
        callKernel(memory, 'topics_periods', {
          plan: placed.plan,
          documents: n,
          starts,
          topic,
          count,
          period: partPeriods,
          sums,
          norms,
        });
      },
    );
    const { f64 } = memory.arena;
    return Float64Array.from({ length: periods.count * nComponents }, (_, cell) => {
      const [p, k] = [Math.floor(cell / nComponents), cell % nComponents];
      const prior = alpha[k]! * f64[norms / 8 + p]!;
      return (f64[sums / 8 + cell]! + prior) / Math.max(1, periods.documents[p]!);
    });
  });
  return (topic, period) => means[period * nComponents + topic] ?? 0;
}
