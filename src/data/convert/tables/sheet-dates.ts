// Dates, times and durations of a workbook as text. A cell stores them as a serial number of days or, in a strict
// workbook, in ISO 8601. Both give the same text.
import { DAY_MS } from '../../../base/format-day.ts';
import { formatDateCell, formatTimeCell } from './cells.ts';
import type { DisplayFormat } from './formats.ts';

/** Days from a workbook's epoch to 1970. The epoch is usually 30 December 1899, but 1904 in some macOS files. */
const EPOCH = { usual: 25_569, mac: 24_107 };
/** Serial number of 29 February 1900, which exists only in Excel. The dates from 0 up to it need one day added. */
const LEAP = 60;
/** From this many days on, a number has a date, even if its format shows only the time. */
const DATED_DAYS = 1000;

const toEpochMs = (date1904: boolean) => -(date1904 ? EPOCH.mac : EPOCH.usual) * DAY_MS;

/** `ms`: since the workbook's epoch. Undefined if the cell has a date. */
function formatUndated(display: DisplayFormat, ms: number): string | undefined {
  if (display === 'elapsed') return formatTimeCell(ms);
  if (display === 'number' || display === 'date') return undefined;
  if (Math.abs(ms) >= DATED_DAYS * DAY_MS) return undefined;
  return formatTimeCell(display === 'time' && ms >= 0 ? ms % DAY_MS : ms);
}

/** `ms`: since 1970. Undefined outside the years 1 to 9999. */
function formatDate(ms: number): string | undefined {
  const date = new Date(ms);
  const year = date.getUTCFullYear();
  return year >= 1 && year <= 9999 ? formatDateCell(date) : undefined;
}

/** The text of a number of days. Undefined if it is a plain number, or no date can have it. */
export function formatSerial(
  display: DisplayFormat,
  days: number,
  date1904: boolean,
): string | undefined {
  const ms = Math.round(days * DAY_MS);
  if (display === 'number' || !Number.isSafeInteger(ms)) return undefined;
  const leapMs = !date1904 && days >= 0 && days < LEAP ? DAY_MS : 0;
  return formatUndated(display, ms) ?? formatDate(toEpochMs(date1904) + ms + leapMs);
}

const DURATION = /^(-)?P(?=.*\d)(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/;
/** A spreadsheet has no time zones, and shows a time in UTC as it is. */
const TIMESTAMP = /^(\d{4}-\d\d-\d\d)?(?:[T ]?(\d\d):(\d\d)(?::(\d\d(?:\.\d+)?))?)?Z?$/;

const sumMs = ([hours = '0', minutes = '0', seconds = '0']: readonly (string | undefined)[]) =>
  Math.round(1000 * (3600 * Number(hours) + 60 * Number(minutes) + Number(seconds)));

/** The text of a date, a time or a duration in ISO 8601. Undefined for other text, and for an offset from UTC. */
export function formatIsoValue(
  display: DisplayFormat,
  value: string,
  date1904: boolean,
): string | undefined {
  const duration = DURATION.exec(value);
  if (duration !== null) {
    const [, minus, days = '0', ...time] = duration;
    return formatTimeCell((minus ? -1 : 1) * (Number(days) * DAY_MS + sumMs(time)));
  }
  const [whole, day, ...time] = TIMESTAMP.exec(value) ?? [];
  if (whole === undefined || whole === 'Z') return undefined;
  if (day === undefined) return formatTimeCell(sumMs(time));
  // Date.parse takes 30 February for a day in March.
  if (formatDate(Date.parse(day)) !== day) return undefined;
  const ms = Date.parse(day) + sumMs(time);
  return formatUndated(display, ms - toEpochMs(date1904)) ?? formatDate(ms);
}
