// Brings the times of ratings into one unit. Dates are in days since 1970 already. Numbers that stand for dates become
// such days too, so that a half-life means the same for every form of a time. Other numbers stay as they are.
import { SystemError } from '../../base/errors.ts';
import { maxBy, minBy, sumBy } from '../../base/lists.ts';
import { msg, type Message } from '../../base/message.ts';
import type { Ratings } from '../../engine/dataset/dataset.ts';
import { allocateRatingReader, listColumns } from '../../engine/dataset/rows/rating-reader.ts';
import { convertUnixTime } from '../cells/dates.ts';
import { MIN_TIMESTAMP } from '../probe/roles.ts';
import { gatherShards, type Session } from './session.ts';

export const DAY_MS = 86_400_000;

const isCompactDate = (time: number) => /^(19|20)\d\d(0[1-9]|1[0-2])[0-3]\d$/.test(String(time));

/** The conversion of times in this range, if they are dates such as 20010304, or Unix times from seconds to nanoseconds. */
export function chooseTimeConversion(minimum: number, maximum: number) {
  if (isCompactDate(minimum) && isCompactDate(maximum))
    return (time: number) =>
      Date.UTC(time / 10_000, Math.floor((time % 10_000) / 100) - 1, time % 100) / DAY_MS;
  // The earliest may be a 0 that stands for a missing time.
  if (!(maximum >= 10 * MIN_TIMESTAMP || minimum >= MIN_TIMESTAMP)) return undefined;
  // The year 9999 is below 3e11 seconds.
  const perSecond = [1, 1e3, 1e6].find((unit) => maximum < 3e11 * unit) ?? 1e9;
  const convert = (time: number) => time / (86_400 * perSecond);
  const hasMixedUnits = minimum < MIN_TIMESTAMP * perSecond && convertUnixTime(minimum) > 0;
  return hasMixedUnits ? (time: number) => convertUnixTime(time) || convert(time) : convert;
}

function forEachBlock(
  { arena }: Session,
  data: Ratings,
  visit: (times: Float64Array) => void,
  rewrites = false,
) {
  const mark = arena.mark();
  const reader = allocateRatingReader(arena, data);
  for (const block of data.blocks) {
    const read = reader.read(block, listColumns(block));
    visit(arena.f64.subarray(read.time! / 8, read.time! / 8 + read.count));
    if (rewrites) reader.write(block, read);
  }
  arena.release(mark);
}

/** `hasLateDay`: a day of the month above 12 occurs, which only `isAmbiguous` looks for. All hosts must call this. */
export async function surveyTimes(session: Session, data: Ratings, isAmbiguous: boolean) {
  const own = { minimum: Infinity, maximum: -Infinity, missing: 0, hasLateDay: false };
  forEachBlock(session, data, (times) => {
    for (const time of times) {
      if (!Number.isFinite(time)) own.missing += 1;
      else if (time < own.minimum || time > own.maximum)
        [own.minimum, own.maximum] = [Math.min(own.minimum, time), Math.max(own.maximum, time)];
    }
    own.hasLateDay ||=
      isAmbiguous && times.some((days) => new Date(days * DAY_MS).getUTCDate() > 12);
  });
  const hosts = await gatherShards(session, own);
  return {
    minimum: minBy(hosts, ({ minimum }) => minimum),
    maximum: maxBy(hosts, ({ maximum }) => maximum),
    missing: sumBy(hosts, ({ missing }) => missing),
    hasLateDay: hosts.some(({ hasLateDay }) => hasLateDay),
  };
}

/** Converts the times in place, and gives a rating without one the earliest. Returns warnings. @throws ERR_CONFIG if most have none */
export function convertTimes(
  session: Session,
  data: Ratings,
  {
    minimum,
    maximum,
    missing,
    path,
  }: Awaited<ReturnType<typeof surveyTimes>> & { readonly path: string },
): Message[] {
  const problem = `${path}: ${missing} of ${data.count} lines have no readable time`;
  if (2 * missing > data.count)
    throw new SystemError(
      'ERR_CONFIG',
      msg`--time must name a column of dates or numbers, got "${data.columns?.time ?? ''}"\n${problem}`,
    );
  const convert = chooseTimeConversion(minimum, maximum);
  const rewrite = (times: Float64Array) =>
    times.forEach((time, k) => {
      const known = Number.isFinite(time) ? time : minimum;
      times[k] = convert ? convert(known) : known;
    });
  if (convert ?? missing > 0) forEachBlock(session, data, rewrite, true);
  return missing > 0 ? [`${problem}, and count as the oldest`] : [];
}
