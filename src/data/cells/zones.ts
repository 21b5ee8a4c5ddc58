// Time zones of date columns. A model reads all dates of a column as wall-clock time in one zone, which it saves:
//
//     an instant           a Date, Unix time, a text with Z or an offset       converted to the column's zone
//     any other date       2021-03-04, 2021-03-04 12:30                        taken as written
//
// A column of calendar dates has no time of day. There, midnight in a value's own zone stands for that day: the offset
// of a text, or the zone of the process for a Date, which is how pg and mysql2 return a DATE.
// assembly/parse/zones.ts applies the same rules to files.
import { DAY_MS } from '../../base/format-day.ts';
import type { CellFormat } from '../../engine/dataset/schema.ts';
import { findZoneMinutes, zoneMinutes } from './dates.ts';

export const DAY_MINUTES = 1440;
/** The rules of a named zone are applied from 1970 to 2100. Other times get the offset at the nearer end. */
export const LAST_MINUTE = 47_482 * DAY_MINUTES;

/** Returns the zone's offset from UTC at a minute since 1970, in minutes. @throws RangeError for an unknown zone */
export function createOffsetLookup(zone: string): (minute: number) => number {
  const fixed = zoneMinutes(zone);
  if (!Number.isNaN(fixed)) return () => fixed;
  const format = new Intl.DateTimeFormat('en', { timeZone: zone, timeZoneName: 'longOffset' });
  return (minute) => {
    const text = format.format(60_000 * Math.max(0, Math.min(minute, LAST_MINUTE)));
    return zoneMinutes(text.slice(text.indexOf('GMT'))) || 0;
  };
}

/** Unix time. Numbers of 8 and of 14 digits are dates, such as 20210304. */
const UNIX_TIME = /^(?!\d{14}$)\d{9}/;

/** Returns a function that converts the days since 1970 that `text` was parsed to into wall-clock days. */
export function createZoneShift({
  zone,
  calendar,
}: CellFormat): (days: number, text: string) => number {
  if (zone === undefined) return (days) => days;
  const findOffset = createOffsetLookup(zone);
  return (days, text) => {
    const own = UNIX_TIME.test(text) ? 0 : findZoneMinutes(text);
    if (Number.isNaN(own + days)) return days;
    const ms = Math.round(days * DAY_MS);
    const isDay = calendar && (ms + own * 60_000) % DAY_MS === 0;
    return (ms + 60_000 * (isDay ? own : findOffset(Math.floor(ms / 60_000)))) / DAY_MS;
  };
}

/** The calendar date of an instant that is midnight in the zone of this process, as UTC midnight; else undefined. */
export function findLocalDay(date: Date): number | undefined {
  const ms = date.getTime() - 60_000 * date.getTimezoneOffset();
  // Where daylight saving time starts at midnight, that day begins at 01:00.
  const isFirstInstant = new Date(date.getTime() - 1).getDate() !== date.getDate();
  // Before standard time, offsets had seconds, which `getTimezoneOffset` may drop.
  return isFirstInstant ? Math.round(ms / DAY_MS) * DAY_MS : undefined;
}

/** A Date as a cell of a date column. Cells without a zone are in UTC, so only other zones need the Z. */
export function resolveDate(
  date: Date,
  { zone = 'UTC', calendar }: CellFormat = {},
): Date | string {
  if (calendar) return new Date(findLocalDay(date) ?? date);
  return zone === 'UTC' ? date : date.toISOString();
}
