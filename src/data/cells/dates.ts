// Parses dates in common notations, as days since 1970-01-01, by the rules for files (assembly/parse/dates.ts).
import { parseMonthName, stripAccents } from './month-names.ts';
import { PLAIN_NUMBER, MAX_CELL_LENGTH } from './numbers.ts';
import { DAY_MS } from '../../base/format-day.ts';

const CLOCK =
  /^(\d\d?)([:.])(\d\d)(?!\d)(?:\2(\d\d)(?!\d))?(?:[.,](\d*))?[ \t]*(?:([ap])(?:\.[ \t]*)?m\.?[ \t]*)?(.*)/is;
const UTC_OFFSET = /^(?:utc|gmt)?([+-])(\d\d?)(?::?(\d\d))?$/i;
/** Hours that time zones are ahead of UTC: the zones of mail (RFC 5322) and of Europe. */
const ZONES: Readonly<Record<string, number>> = {
  '': 0,
  z: 0,
  utc: 0,
  gmt: 0,
  uhr: 0,
  wet: 0,
  bst: 1,
  cet: 1,
  west: 1,
  cest: 2,
  eet: 2,
  eest: 3,
  edt: -4,
  est: -5,
  cdt: -5,
  cst: -6,
  mdt: -6,
  mst: -7,
  pdt: -7,
  pst: -8,
};

/** Matches the zone name after an offset, as in +0100 (Central European Standard Time). */
// oxlint-disable-next-line regex/linear -- texts have at most 100 characters
const ZONE_NAME = /(?<![ \t])[ \t]*\(.*\)$/s;

/** Minutes that a zone is ahead of UTC; NaN if it is unknown. */
export function zoneMinutes(zone: string): number {
  const known = ZONES[zone.toLowerCase()];
  if (known !== undefined) return 60 * known;
  const [, sign, hours, minutes = 0] = UTC_OFFSET.exec(zone) ?? [];
  if (Number(hours) > 15 || Number(minutes) > 59) return NaN;
  return Number(`${sign}1`) * (60 * Number(hours) + Number(minutes));
}

/** A time of day with its zone, as a fraction of the day; NaN for any other text. */
function parseClock(text: string): number {
  const [, h, , m, s = 0, fraction = '', meridiem, zone = ''] = CLOCK.exec(text) ?? [];
  let hours = Number(h);
  if (meridiem !== undefined) {
    if (hours < 1 || hours > 12) return NaN;
    hours = (hours % 12) + (/p/i.test(meridiem) ? 12 : 0);
  }
  const seconds = Number(s) + Number(`0.${fraction}`);
  if (!(hours <= 24 && Number(m) <= 59 && seconds < 61)) return NaN;
  return (
    (hours * 3600 + Number(m) * 60 + seconds - zoneMinutes(zone.replace(ZONE_NAME, '')) * 60) /
    86400
  );
}

/** Adds colons: 123000 and 1230 become 12:30:00 and 12:30. */
const insertColons = (text: string) =>
  text.replace(/^(\d\d)(\d\d)(\d\d)?(?!\d)/, (_, h, m, s = '00') => `${h}:${m}:${s}`);

/** Matches the separator after a date, then the time: 4.3.2021 um 12:30 · 4 March 2021 at 12:30 */
const TIME_MARK = /^([ \tt,:])[ \t]*(?:(?:um|at)[ \t]+)?(.*)/is;

/** The time after a date, as a fraction of the day. `text` is empty, or a time after a space, T, comma or colon. */
function parseTimeSuffix(text: string): number {
  // 2021. 3. 4. has a full stop after the day.
  const time = text.replace(/^\.(?!\d)/, '');
  if (time === '') return 0;
  const [, mark = '', clock = ''] = TIME_MARK.exec(time) ?? [];
  return parseClock(/t/i.test(mark) ? insertColons(clock) : clock);
}

/** GAP: the separator in dates with a month name, including "de" and "del". DAY may end in st, nd, rd or th. */
const GAP = '[-/.,]?[ \\t]*(?:del?[ \\t]+)?';
const DAY = `(?<day>\\d\\d?)(?!\\d)(?:[a-z][a-ln-z](?![a-z]))?${GAP}`;
const MONTH = `(?<month>[a-z]+)${GAP}`;
const DIGITS = '(?<month>\\d\\d?)';
const YEAR = '(?<year>\\d{4})';
const SIGN = '([-/.])[ \\t]*';
const SAME_SIGN = '\\2[ \\t]*';
/** The year after a day and a month. Two digits stand for 1930 to 2029, as in spreadsheets. */
const SHORT_YEAR = '(?<year>\\d{4}|\\d\\d)';
const TIME = '(?!\\d)(?<time>.*)';

const WEEKDAY = new RegExp(`^([a-z]+)${GAP}`, 'i');

const forms = [
  // 2001-03-04 · 2001-03 · 03/2001 · 03.2001 · 04.03.2001
  `${YEAR}${SIGN}${DIGITS}${SAME_SIGN}(?<day>\\d\\d?)${TIME}`,
  `${YEAR}[-/][ \\t]*${DIGITS}`,
  `${DIGITS}[/.][ \\t]*${YEAR}`,
  `(?<day>\\d\\d?)(?<sign>[-/.])[ \\t]*${DIGITS}${SAME_SIGN}${SHORT_YEAR}${TIME}`,
  // 4 Mar 2001 · Mar-01 · Mar 2001 · Mar 4, 2001 · Mar 4 12:30:00 +0000 2001
  DAY + MONTH + SHORT_YEAR + TIME,
  `(?<month>[a-z]+)-(?<year>\\d\\d)`,
  MONTH + YEAR,
  MONTH + DAY + YEAR + TIME,
  `${MONTH + DAY}(?<clock>.+?)[ \\t]+${YEAR}`,
  // 20010304T1230
  `(?<year>1[6-9]\\d\\d|2[0-3]\\d\\d)(?<month>\\d\\d)(?<day>\\d\\d)${TIME}`,
].map((form) => new RegExp(`^${form}$`, 'is'));

type DateParts = Readonly<Record<string, string | undefined>>;

function matchDateParts(text: string): DateParts {
  for (const form of forms) {
    const match = form.exec(text);
    if (match !== null) return match.groups!;
  }
  return {};
}

/** A year in four digits. Two digits stand for 1930 to 2029. */
export const fullYear = (digits: string): string =>
  (digits.length > 2 ? '' : digits < '30' ? '20' : '19') + digits;

/** Days since 1970; NaN if there is no such day. `isMonthFirst`: the month comes before the day. */
function toEpochDays(parts: DateParts, isMonthFirst = false): number {
  const { year: digits = '', month: second = '', day: first = '1', time = '', clock, sign } = parts;
  const year = Number(fullYear(digits));
  // Dates with dots are never month-first: 04.03.2001 is the 4th of March in every country.
  if (isMonthFirst && sign === '.') return NaN;
  const [month, day] = isMonthFirst ? [first, second] : [second, first];
  const date = new Date(0);
  const monthIndex = (Number(month) || parseMonthName(month)) - 1;
  date.setUTCFullYear(year, monthIndex, Number(day));
  // Date rolls 31 April over to 1 May, so a changed month means that the day does not exist.
  const exists = year > 0 && date.getUTCMonth() === monthIndex;
  const fraction = clock === undefined ? parseTimeSuffix(time) : parseClock(clock);
  return exists ? date.getTime() / DAY_MS + fraction : NaN;
}

/** Days since 1970, for a Unix time in the unit that puts it between 1973 and 2201; NaN if none does. */
export function convertUnixTime(time: number): number {
  const unit = [1, 1e3, 1e6, 1e9].findLast((scale) => time >= 1e8 * scale) ?? NaN;
  return time / unit > 7.3e9 ? NaN : time / unit / 86400;
}

/** Parses a numeric date: a spreadsheet's serial day (36954), or Unix time (983664000) in s, ms, µs or ns. */
function parseNumericDate(text: string): number {
  const x = PLAIN_NUMBER.test(text) ? Number(text) : NaN;
  return x >= 1e4 && x < 1e5 ? x - 25569 : convertUnixTime(x);
}

/** 01/03/04 with the year first. */
const YEAR_FIRST = new RegExp(`^(?<year>\\d\\d)([-/.])${DIGITS}\\2(?<day>\\d\\d)${TIME}$`, 'is');

export type DateForm = {
  /** If true, 04/03/2001 is the 4th of March. */
  readonly dayFirst: boolean;
  /** If true, 01/03/04 is the 4th of March 2001. */
  readonly yearFirst?: boolean | undefined;
};

/** Days since 1970; NaN if the text is not a date. */
export function parseDate(text: string, { dayFirst, yearFirst }: DateForm): number {
  if (text.length > MAX_CELL_LENGTH) return NaN;
  const date = stripAccents(text).replace(WEEKDAY, (start, word: string) =>
    parseMonthName(word) > 12 ? '' : start,
  );
  const whole = date.replace(/^(\d{8})(\d{6})$/, '$1T$2');
  const short = yearFirst ? toEpochDays(YEAR_FIRST.exec(whole)?.groups ?? {}) : NaN;
  if (short > -Infinity) return short;
  const parts = matchDateParts(whole);
  const isMonthFirst = parts['sign'] !== undefined && !dayFirst;
  const preferred = toEpochDays(parts, isMonthFirst);
  if (!Number.isNaN(preferred)) return preferred;
  const swapped = parts['sign'] === undefined ? NaN : toEpochDays(parts, !isMonthFirst);
  return Number.isNaN(swapped) ? parseNumericDate(date) : swapped;
}

/** Minutes that the zone after the first colon of a date is ahead of UTC; NaN if the text has no zone. */
export function findZoneMinutes(text: string): number {
  if (text.length > MAX_CELL_LENGTH) return NaN;
  // oxlint-disable-next-line regex/linear -- texts have at most 100 characters
  const zone = /:[^+-]*?([+-].*|[a-z]+)$/is.exec(text)?.[1] ?? 'uhr';
  return /^uhr$/i.test(zone) ? NaN : zoneMinutes(zone.replace(ZONE_NAME, ''));
}

/** Shifts a date from UTC back to the time zone of its text. */
export const localDays = (days: number, text: string): number =>
  days + (findZoneMinutes(text) || 0) / 1440;

/** The weekday (Monday is 0), the month (January is 0) or the hour of a date. */
export function extractDatePart(days: number, part: 'weekday' | 'month' | 'hour'): number {
  const day = Math.floor(days);
  if (part === 'weekday') return day + 3 - 7 * Math.floor((day + 3) / 7);
  if (part === 'month') return new Date(day * DAY_MS).getUTCMonth();
  return Math.min(Math.floor((days - day) * 24 + 1e-6), 23);
}
