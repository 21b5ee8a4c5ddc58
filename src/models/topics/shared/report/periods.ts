// Topics over time: the mean θ of the documents in each period, from a day to centuries.
import type { DocTopics } from '../trained-topics.ts';
import { yearDays } from '../when.ts';
import {
  borrowed,
  eachDocuments,
  placeOf,
  zeros,
  type Memory,
  type PlacedTopics,
} from '../placed.ts';
import { call } from '../../../core/parallel/call.ts';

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
const lengths = [1 / yearDays, 1 / 12, 1 / 4, ...[1, 2, 5, 10, 20, 25, 50, 100, 200, 500, 1000]];
/** Default maximum number of periods in a chart. */
const periodsMax = 60;
/** Dates that span more periods than this are assumed to be wrong, and are ignored. */
const countMax = 10_000;

/** Rounds to whole days: dates are f32, and may lie slightly before their day. */
const dayOf = (year: number) => Math.round(year * yearDays);

/** Picks the shortest of `lengths` that covers all dates in at most `most` periods; undefined without dates. */
export function periodsOf(dates: ArrayLike<number>, most = periodsMax): Periods | undefined {
  const known = Array.from(dates).filter((date) => Number.isFinite(date));
  if (known.length === 0) return undefined;
  const low = dayOf(known.reduce((least, date) => Math.min(least, date)));
  const high = dayOf(known.reduce((last, date) => Math.max(last, date)));
  const cut = (years: number) => {
    const length = dayOf(years);
    return Math.floor(high / length) - Math.floor(low / length) + 1;
  };
  // Periods are no finer than the dates: if all dates are whole years (or months), so are the periods.
  const finest = [1, 1 / 12].find((length) =>
    known.every((date) => dayOf(date) % dayOf(length) === 0),
  );
  const usual = lengths.filter((length) => length >= (finest ?? 0));
  const years = usual.find((length) => cut(length) <= most) ?? 10_000;
  if (cut(years) > countMax) return undefined;
  const length = dayOf(years);
  const first = (Math.floor(low / length) * length) / yearDays;
  const documents = new Array<number>(cut(years)).fill(0);
  for (const date of known) documents[periodAt({ first, years }, date)]! += 1;
  return { first, years, count: documents.length, documents };
}

function periodAt({ first, years }: Pick<Periods, 'first' | 'years'>, date: number): number {
  return Math.floor((dayOf(date) - dayOf(first)) / dayOf(years));
}

/** Returns the mean θ of a topic in a period, from the documents' topic counts; 0 for a period without documents. */
export async function timelineOf(
  memory: Memory,
  placed: PlacedTopics,
  of: { documents: DocTopics; dates: ArrayLike<number>; periods: Periods },
): Promise<(topic: number, period: number) => number> {
  const { documents, dates, periods } = of;
  const { topics, alpha } = placed.model;
  const means = await borrowed(memory, async () => {
    const lines = Int32Array.from(dates, (date) =>
      Number.isFinite(date) ? periodAt(periods, date) : -1,
    );
    const period = placeOf(memory, lines);
    const sums = zeros(memory, periods.count * topics * 8);
    const norms = zeros(memory, periods.count * 8);
    await eachDocuments(memory, documents, ({ first, documents: n, starts, topic, count }) => {
      const own = period + first * 4;
      call(memory, 'topics_periods', {
        plan: placed.plan,
        documents: n,
        starts,
        topic,
        count,
        period: own,
        sums,
        norms,
      });
    });
    const { f64 } = memory.arena;
    return Float64Array.from({ length: periods.count * topics }, (_, cell) => {
      const [p, k] = [Math.floor(cell / topics), cell % topics];
      const prior = alpha[k]! * f64[norms / 8 + p]!;
      return (f64[sums / 8 + cell]! + prior) / Math.max(1, periods.documents[p]!);
    });
  });
  return (topic, period) => means[period * topics + topic] ?? 0;
}
