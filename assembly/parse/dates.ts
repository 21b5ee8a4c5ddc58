// Parses dates in common human formats into days since 1970-01-01. A time of day becomes the fraction of the day,
// converted to UTC if the text names a time zone.
//
// Most texts match only one form. 04/03/2001 matches two, and the caller gets both bits. The caller decides from the
// column's unambiguous texts, and then parses again with the other form removed from `forms`.
import { NUMBER, isBlank } from './codes';
import { peekByte, countDigits, countLetters } from './letters';
import { WEEKDAY, readDateWord } from './month-names';
import { readNumber } from './number';

/** 2001-03-04, 2001/03/04, 2001.03.04 */
const YEAR_FIRST: i32 = 1;
/** 2001-03, 2001/03, 03/2001, Mar 2001: the first day of the month */
const MONTH_ONLY: i32 = 2;
/** 04.03.2001, 04/03/2001, 04-03-2001, 04.03.01 */
@binding export const DAY_FIRST: i32 = 4;
/** 03/04/2001, 03-04-2001, 03/04/01 */
@binding export const MONTH_FIRST: i32 = 8;
/** 4 Mar 2001, 04-Mar-2001, 4th March 2001, 04-MAR-01, 4. März 2001, 4 de marzo de 2001 */
const DAY_NAME: i32 = 16;
/** Mar 4, 2001, and Sun Mar 4 12:30:00 2001 */
const NAME_DAY: i32 = 32;
/** 20010304, 20010304T123000, 20010304123000 */
@binding export const COMPACT: i32 = 64;
/** 2001, 1998.5: a number below 10000 */
@binding export const YEAR: i32 = 128;
/** 36954: days as spreadsheets count them, from 1927 to 2173 */
@binding const SERIAL: i32 = 256;
/** 983664000: seconds since 1970, or milliseconds, microseconds or nanoseconds, up to 2201 */
@binding const UNIX: i32 = 512;

/** 01/03/04, 01-03-04: the 4th of March 2001, if all texts of a column can be read in this way */
@binding export const SHORT_YEAR_FIRST: i32 = 1024;

const DAY_SECONDS: f64 = 86400;
const YEAR_DAYS: f64 = 365.2425;
/** Day number of 1970-01-01 in a spreadsheet. */
const SERIAL_EPOCH: f64 = 25569;

function skipBlanksUntil(p: usize, end: usize): usize {
  while (isBlank(peekByte(p, end))) p++;
  return p;
}

/** The value of the n ≤ 9 digits at p. */
function parseInteger(p: usize, n: i32): i32 {
  let value = 0;
  for (let i = 0; i < n; i++) value = value * 10 + <i32>load<u8>(p + i) - 48;
  return value;
}

/** Number of digits of the year at p, after a day and a month: 4 or 2. Returns 0 if there is no year. */
function yearDigits(p: usize, end: usize): i32 {
  const n = countDigits(p, end);
  return n == 4 || n == 2 ? n : 0;
}

/** Expands a two-digit year to 1930 … 2029, as spreadsheets do. */
function fullYear(year: i32): i32 {
  return year + (year < 30 ? 2000 : 1900);
}

/** The year of n digits at p. */
function parseYear(p: usize, n: i32): i32 {
  const year = parseInteger(p, n);
  return n == 4 ? year : fullYear(year);
}

/** The first three letters at p, in lower case. */
function threeLetters(p: usize): u32 {
  return ((<u32>load<u8>(p) << 16) | (<u32>load<u8>(p, 1) << 8) | load<u8>(p, 2)) | 0x202020;
}

/** Days since 1970-01-01 for a date of the Gregorian calendar, or NaN if there is no such date. */
function dateToDays(year: i32, month: i32, day: i32): f64 {
  if (year < 1 || month < 1 || month > 12 || day < 1) return NaN;
  if (day > 28) {
    const leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    const last = month == 2 ? 28 + i32(leap) : 30 + ((month + (month >> 3)) & 1);
    if (day > last) return NaN;
  }
  // Counting years from March puts the leap day last.
  const y = month > 2 ? year : year - 1, m = month > 2 ? month - 3 : month + 9;
  const before = y * 365 + y / 4 - y / 100 + y / 400;
  return <f64>(before + (153 * m + 2) / 5 + day - 1 - 719468);
}

/** Converts days since 1970-01-01 to a fractional year, such as 2001.25. */
export function daysToYears(days: f64): f64 {
  const z = <i32>floor(days) + 719468;
  const era = (z >= 0 ? z : z - 146096) / 146097, day = z - era * 146097;
  const y = (day - day / 1460 + day / 36524 - day / 146096) / 365;
  const rest = day - (365 * y + y / 4 - y / 100), m = (5 * rest + 2) / 153;
  const month = m < 10 ? m + 2 : m - 10, year = y + era * 400 + i32(m >= 10);
  return <f64>year + <f64>month / 12 + <f64>(rest - (153 * m + 2) / 5) / 372;
}

/**
 * Offset from UTC in minutes of the time zone [p, end), or NaN if it is unknown. An empty text or the German "Uhr"
 * means local time, and gives 0.
 */
function zoneMinutes(p: usize, end: usize): f64 {
  if (p == end) return 0;
  const letters = countLetters(p, end), name = letters == 3 ? threeLetters(p) : 0;
  if (name == 0x757463 || name == 0x676d74) p += 3;
  if (p == end || (name == 0x756872 && end - p == 3)) return 0;
  const c = peekByte(p, end);
  if (c == 43 || c == 45) {
    // +1 · +01 · +0100 · +01:00
    const n = countDigits(++p, end), hourDigits = n > 2 ? n - 2 : n;
    if (n == 0 || n > 4) return NaN;
    const hours = parseInteger(p, hourDigits);
    p += hourDigits;
    if (n <= 2 && peekByte(p, end) == 58) p++;
    let minutes = 0;
    if (p != end) {
      if (end - p != 2 || countDigits(p, end) != 2) return NaN;
      minutes = parseInteger(p, 2);
    }
    if (hours > 15 || minutes > 59) return NaN;
    return <f64>(c == 45 ? -hours * 60 - minutes : hours * 60 + minutes);
  }
  if (end - p == 1) return (c | 32) == 122 ? 0 : NaN;
  // CEST, EEST and WEST
  if (end - p == 4 && letters == 4 && threeLetters(p + 1) == 0x657374) {
    const from = load<u8>(p) | 32;
    return from == 99 ? 120 : from == 101 ? 180 : from == 119 ? 60 : NaN;
  }
  if (end - p != 3 || letters != 3) return NaN;
  if (name == 0x636574 || name == 0x627374) return 60;
  if (name == 0x656574) return 120;
  if (name == 0x776574) return 0;
  // EST, EDT … PST, PDT: the names of time zones in mail (RFC 5322)
  const summer = (name & 0xffff) == 0x6474, first = name >> 16;
  if (!summer && (name & 0xffff) != 0x7374) return NaN;
  const hoursWest = first == 101 ? 5 : first == 99 ? 6 : first == 109 ? 7 : first == 112 ? 8 : 0;
  return hoursWest == 0 ? NaN : <f64>(i32(summer) - hoursWest) * 60;
}

/** The end of a time zone after dropping a name in parentheses, as in +0100 (Central European Standard Time). */
function trimZoneName(p: usize, end: usize): usize {
  if (end == p || load<u8>(end - 1) != 41) return end;
  let open = p;
  while (open < end && load<u8>(open) != 40) open++;
  if (open == end) return end;
  while (open > p && isBlank(load<u8>(open - 1))) open--;
  return open;
}

/** The address after an am/pm marker at p (am, p.m., a. m.), or 0 if there is no marker. */
function skipMeridiem(p: usize, end: usize): usize {
  const meridiem = peekByte(p, end) | 32;
  if (meridiem != 97 && meridiem != 112) return 0;
  p = peekByte(p + 1, end) == 46 ? skipBlanksUntil(p + 2, end) : p + 1;
  if ((peekByte(p, end) | 32) != 109) return 0;
  return peekByte(p + 1, end) == 46 ? p + 2 : p + 1;
}

/** The time of day [p, end), with its time zone, as a fraction of the day, or NaN. `plain`: colons may be missing. */
function parseClock(p: usize, end: usize, plain: bool): f64 {
  const n = countDigits(p, end);
  let hours = 0, minutes = 0, seconds: f64 = 0;
  if (plain && (n == 4 || n == 6)) {
    hours = parseInteger(p, 2);
    minutes = parseInteger(p + 2, 2);
    if (n == 6) seconds = <f64>parseInteger(p + 4, 2);
    p += n;
  } else {
    // 12:30:05, or 12.30.05 as Oracle and Germans write it
    const sign = peekByte(p + n, end);
    if (n < 1 || n > 2 || (sign != 58 && sign != 46)) return NaN;
    hours = parseInteger(p, n);
    p += n + 1;
    if (countDigits(p, end) != 2) return NaN;
    minutes = parseInteger(p, 2);
    p += 2;
    if (peekByte(p, end) == sign && (sign == 58 || countDigits(p + 1, end) == 2)) {
      if (countDigits(++p, end) != 2) return NaN;
      seconds = <f64>parseInteger(p, 2);
      p += 2;
    }
  }
  const point = peekByte(p, end);
  if (point == 46 || point == 44) {
    let unit: f64 = 1;
    for (let more = countDigits(++p, end); more > 0; more--) {
      unit /= 10;
      seconds += unit * <f64>parseInteger(p++, 1);
    }
  }
  p = skipBlanksUntil(p, end);
  const meridiem = peekByte(p, end) | 32, meridiemEnd = skipMeridiem(p, end);
  if (meridiemEnd > 0) {
    if (hours < 1 || hours > 12) return NaN;
    hours = (hours % 12) + (meridiem == 112 ? 12 : 0);
    p = skipBlanksUntil(meridiemEnd, end);
  }
  // 24:00 is allowed, as the end of the day.
  if (hours * 60 + minutes > 1440 || minutes > 59 || seconds >= 61) return NaN;
  const zone = zoneMinutes(p, trimZoneName(p, end));
  return (<f64>(hours * 3600 + minutes * 60) + seconds - zone * 60) / DAY_SECONDS;
}

/**
 * Parses the time after a date, as a fraction of the day. The text is empty, or a time preceded by a blank, T, comma or
 * colon.
 */
function parseTimeSuffix(p: usize, end: usize): f64 {
  if (p == end) return 0;
  // Skips a point after the day, as in "2021. 3. 4."
  if (peekByte(p, end) == 46 && peekByte(p + 1, end) - 48 > 9) p++;
  if (p == end) return 0;
  const c = peekByte(p, end), letter = (c | 32) == 116;
  if (!isBlank(c) && !letter && c != 44 && c != 58) return NaN;
  p = skipBlanksUntil(p + 1, end);
  // 4.3.2021 um 12:30 · 4 March 2021 at 12:30
  const word: u32 = countLetters(p, end) == 2 ? load<u16>(p) | 0x2020 : 0;
  if ((word == 0x6d75 || word == 0x7461) && isBlank(peekByte(p + 2, end))) p = skipBlanksUntil(p + 2, end);
  return parseClock(p, end, letter);
}

/**
 * Stores a parsed date (`days` since 1970) in the state, and returns `form`. Returns 0 if `days` is NaN or `form` is
 * not among the allowed `forms`.
 */
function storeDays(state: usize, forms: i32, form: i32, days: f64): i32 {
  if ((forms & form) == 0 || days != days) return 0;
  store<f64>(state, days, NUMBER);
  return form;
}

/** Skips to the next part of a date with a month name: one separator, blanks, and the Spanish "de" or "del". */
function nextPart(p: usize, end: usize): usize {
  const c = peekByte(p, end);
  p = skipBlanksUntil(c == 45 || c == 47 || c == 46 || c == 44 ? p + 1 : p, end);
  if ((peekByte(p, end) | 32) != 100 || (peekByte(p + 1, end) | 32) != 101) return p;
  const wordEnd = (peekByte(p + 2, end) | 32) == 108 ? p + 3 : p + 2;
  return isBlank(peekByte(wordEnd, end)) ? skipBlanksUntil(wordEnd, end) : p;
}

/** The end of the day at p, which has n digits and maybe st, nd, rd or th. */
function dayEnd(p: usize, n: i32, end: usize): usize {
  p += n;
  return countLetters(p, end) == 2 && (peekByte(p + 1, end) | 32) != 109 ? p + 2 : p;
}

/** Reads Mar 4, 2001 · Mar 2001 · Mar 4 12:30:00 +0000 2001, with the month at p. */
function parseNameDay(p: usize, word: i32, end: usize, forms: i32, state: usize): i32 {
  const month = word & 15;
  if (month < 1 || month > 12) return 0;
  const wordEnd = p + (word >> 4);
  p = nextPart(wordEnd, end);
  let n = countDigits(p, end);
  // Spreadsheets write March 2001 as Mar-01, so the two digits are a year.
  if (n == 2 && p + 2 == end && p == wordEnd + 1 && load<u8>(wordEnd) == 45) {
    return storeDays(state, forms, MONTH_ONLY, dateToDays(parseYear(p, 2), month, 1));
  }
  if (n == 4) {
    return p + n == end ? storeDays(state, forms, MONTH_ONLY, dateToDays(parseInteger(p, 4), month, 1)) : 0;
  }
  if (n < 1 || n > 2) return 0;
  const day = parseInteger(p, n);
  p = nextPart(dayEnd(p, n, end), end);
  if (countDigits(p, end) == 4) {
    const days = dateToDays(parseInteger(p, 4), month, day) + parseTimeSuffix(p + 4, end);
    return storeDays(state, forms, NAME_DAY, days);
  }
  const year = end - 4;
  if (year <= p || countDigits(year, end) != 4 || !isBlank(load<u8>(year - 1))) return 0;
  let last = year;
  while (isBlank(load<u8>(last - 1))) last--;
  if (last <= p) return 0;
  const days = dateToDays(parseInteger(year, 4), month, day) + parseClock(p, last, false);
  return storeDays(state, forms, NAME_DAY, days);
}

/** Reads 4 Mar 2001, whose day has n digits at p. */
function parseDayName(p: usize, n: i32, end: usize, forms: i32, state: usize): i32 {
  const day = parseInteger(p, n);
  p = nextPart(dayEnd(p, n, end), end);
  const word = readDateWord(p, end), month = word & 15;
  if (month < 1 || month > 12) return 0;
  p = nextPart(p + (word >> 4), end);
  n = yearDigits(p, end);
  if (n == 0) return 0;
  const days = dateToDays(parseYear(p, n), month, day) + parseTimeSuffix(p + n, end);
  return storeDays(state, forms, DAY_NAME, days);
}

/** Reads 2001-03-04 and 2001-03, with the year at p. */
function parseYearFirst(p: usize, end: usize, forms: i32, state: usize): i32 {
  const separator = peekByte(p + 4, end), year = parseInteger(p, 4);
  p = skipBlanksUntil(p + 5, end);
  let n = countDigits(p, end);
  if (n < 1 || n > 2) return 0;
  const month = parseInteger(p, n);
  p += n;
  if (p == end && separator != 46) return storeDays(state, forms, MONTH_ONLY, dateToDays(year, month, 1));
  if (peekByte(p, end) != separator) return 0;
  p = skipBlanksUntil(p + 1, end);
  n = countDigits(p, end);
  if (n < 1 || n > 2) return 0;
  const days = dateToDays(year, month, parseInteger(p, n)) + parseTimeSuffix(p + n, end);
  return storeDays(state, forms, YEAR_FIRST, days);
}

/** Reads 04/03/2001, 04/03/01, 03/2001 and 03.2001, which begin with n digits at p. */
function parseYearLast(p: usize, n: i32, end: usize, forms: i32, state: usize): i32 {
  const separator = peekByte(p + n, end), first = parseInteger(p, n), digits = n;
  p = skipBlanksUntil(p + n + 1, end);
  n = countDigits(p, end);
  if (n == 4 && p + n == end && separator != 45) {
    return storeDays(state, forms, MONTH_ONLY, dateToDays(parseInteger(p, 4), first, 1));
  }
  if (n < 1 || n > 2 || peekByte(p + n, end) != separator) return 0;
  const second = parseInteger(p, n);
  p = skipBlanksUntil(p + n + 1, end);
  n = yearDigits(p, end);
  if (n == 0) return 0;
  const year = parseYear(p, n), time = parseTimeSuffix(p + n, end);
  let matched = 0;
  if (n == 2 && digits == 2) {
    const days = dateToDays(fullYear(first), second, parseInteger(p, 2)) + time;
    matched = storeDays(state, forms, SHORT_YEAR_FIRST, days);
  }
  if (separator != 46) matched |= storeDays(state, forms, MONTH_FIRST, dateToDays(year, first, second) + time);
  return matched | storeDays(state, forms, DAY_FIRST, dateToDays(year, second, first) + time);
}

@inline
function twoDigits(p: usize): i32 {
  return <i32>load<u8>(p) * 10 + load<u8>(p, 1) - 528;
}

/** A bit for each digit among the 16 bytes at p. */
@inline
function digitBits(p: usize): i32 {
  return i8x16.bitmask(i8x16.le_u(i8x16.sub(v128.load(p), i8x16.splat(48)), i8x16.splat(9)));
}

/** Date parts for extractDateParts: weekday (Monday = 0) and month (January = 0). Any other value selects the hour. */
@binding const WEEKDAY_PART: i32 = 1;
@binding const MONTH_PART: i32 = 2;

/** Offset from UTC in minutes of the time zone after the first colon of a date's text [p, end); NaN if it has none. */
export function findZoneMinutes(p: usize, end: usize): f64 {
  // Fast paths for texts without a time zone: too short to have a time, or ending in hh:mm:ss.
  if (end - p <= 10) return NaN;
  if ((digitBits(end - 8) & 0xff) == 0xdb && load<u8>(end - 6) == 58 && load<u8>(end - 3) == 58) return NaN;
  while (p < end && load<u8>(p) != 58) p++;
  if (p == end) return NaN;
  if ((load<u8>(end - 1) | 32) == 122) return 0;
  while (p < end && load<u8>(p) != 43 && load<u8>(p) != 45) p++;
  const letters = p < end ? 0 : countLetters(end - 4, end) == 4 ? 4 : countLetters(end - 3, end) == 3 ? 3 : 0;
  const zone = p - letters, isLocal = zone == end || (letters == 3 && threeLetters(zone) == 0x756872);
  return isLocal ? NaN : zoneMinutes(zone, trimZoneName(zone, end));
}

/** Converts `days` from UTC back to local time, if the date's text [p, end) has a time zone. */
export function toLocalDays(days: f64, p: usize, end: usize): f64 {
  const minutes = findZoneMinutes(p, end);
  return minutes == minutes ? days + minutes / 1440 : days;
}

/** ⌊n / divisor⌋ for integers below 2^40. Adding a half keeps the rounded product away from whole numbers. */
@inline
function divideWhole(n: v128, divisor: f64): v128 {
  return f64x2.floor(f64x2.mul(f64x2.add(n, f64x2.splat(0.5)), f64x2.splat(1 / divisor)));
}

@inline
function modulo(n: v128, divisor: f64): v128 {
  return f64x2.sub(n, f64x2.mul(divideWhole(n, divisor), f64x2.splat(divisor)));
}

@inline
function affine(x: v128, factor: f64, offset: f64): v128 {
  return f64x2.add(f64x2.mul(x, f64x2.splat(factor)), f64x2.splat(offset));
}

/** Replaces n dates (f64 days) by one of their parts, two at a time: x has room for an even number. NaN stays NaN. */
export function extractDateParts(n: i32, part: i32, x: usize): void {
  const end = x + (<usize>n << 3);
  if (part == WEEKDAY_PART) {
    for (; x < end; x += 16) v128.store(x, modulo(f64x2.add(f64x2.floor(v128.load(x)), f64x2.splat(3)), 7));
  } else if (part == MONTH_PART) {
    // Years are counted from March, as in daysToYears. In quarters of a day, a century has 146,097 and a year 1,461.
    // Short loops let the processor overlap their long chains of operations.
    for (let at = x; at < end; at += 16) v128.store(at, divideWhole(modulo(affine(f64x2.floor(v128.load(at)), 4, 4 * 719468 + 3), 146097), 4));
    for (let at = x; at < end; at += 16) v128.store(at, divideWhole(modulo(affine(v128.load(at), 4, 3), 1461), 4));
    for (; x < end; x += 16) v128.store(x, modulo(divideWhole(affine(v128.load(x), 5, 2 + 2 * 153), 153), 12));
  } else {
    for (; x < end; x += 16) {
      const days = v128.load(x);
      v128.store(x, f64x2.pmin(f64x2.floor(affine(f64x2.sub(days, f64x2.floor(days)), 24, 1e-6)), f64x2.splat(23)));
    }
  }
}

/** Reads ` 12:30:05` or `T12:30:05` as a fraction of the day. Other texts give NaN. */
function parseCommonTime(p: usize, end: usize): f64 {
  const c: u32 = load<u8>(p);
  if (end - p != 9 || (c != 32 && c != 84) || (digitBits(p) & 0x1ff) != 0x1b6) return NaN;
  if (load<u8>(p, 3) != 58 || load<u8>(p, 6) != 58) return NaN;
  const hours = twoDigits(p + 1), minutes = twoDigits(p + 4), seconds = twoDigits(p + 7);
  if (hours > 24 || minutes > 59 || seconds > 60) return NaN;
  return <f64>(hours * 3600 + minutes * 60 + seconds) / DAY_SECONDS;
}

/**
 * Fast path for the most common forms, 2001-03-04 and 04.03.2001, with or without a time. Checks all digits at once.
 * Returns 0 for other texts.
 */
function parseCommonDate(p: usize, end: usize, forms: i32, state: usize): i32 {
  const digits = digitBits(p) & 0x3ff, first = digits == 0x36f;
  if (!first && digits != 0x3db) return 0;
  const at = p + (first ? 4 : 2), separator: u32 = load<u8>(at);
  if (separator - 45 > 2 || load<u8>(at, 3) != separator) return 0;
  const time = end == p + 10 ? 0 : parseCommonTime(p + 10, end);
  if (first) {
    const year = twoDigits(p) * 100 + twoDigits(p + 2);
    return storeDays(state, forms, YEAR_FIRST, dateToDays(year, twoDigits(p + 5), twoDigits(p + 8)) + time);
  }
  const a = twoDigits(p), b = twoDigits(p + 3), year = twoDigits(p + 6) * 100 + twoDigits(p + 8);
  let matched = 0;
  if (separator != 46) matched = storeDays(state, forms, MONTH_FIRST, dateToDays(year, a, b) + time);
  return matched | storeDays(state, forms, DAY_FIRST, dateToDays(year, b, a) + time);
}

/**
 * The days of 2001-03-04 or 2001-03-04 12:30:05, or NaN for other texts. It takes only the texts that `formatDateCell`
 * (src/data/convert/tables/cells.ts) gives back from the value: no midnight, no hour 24 and no leap second.
 */
export function parseIsoDate(p: usize, end: usize, state: usize): f64 {
  if ((end - p != 10 && end - p != 19) || load<u8>(p, 4) != 45) return NaN;
  if (end - p == 19) {
    const isMidnight = load<u64>(p, 11) == 0x30303a30303a3030;
    if (load<u8>(p, 10) != 32 || isMidnight || twoDigits(p + 11) > 23 || load<u8>(p, 17) > 53) return NaN;
  }
  return parseCommonDate(p, end, YEAR_FIRST, state) != 0 ? load<f64>(state, NUMBER) : NaN;
}

/** Reads 20010304, 20010304T123000 or 20010304123000. n: number of leading digits. */
function parseCompact(p: usize, n: i32, end: usize): f64 {
  const year = parseInteger(p, 4);
  if (year < 1600 || year > 2399) return NaN;
  const days = dateToDays(year, parseInteger(p + 4, 2), parseInteger(p + 6, 2));
  return days + (n == 8 ? parseTimeSuffix(p + n, end) : parseClock(p + 8, end, true));
}

/** Reads a number that stands for a date. Its size decides which form it has. */
function parseNumericDate(p: usize, end: usize, forms: i32, state: usize): i32 {
  if (readNumber(p, state) != end) return 0;
  const x = load<f64>(state, NUMBER);
  if (abs(x) < 10000) {
    const year = floor(x), first = year >= 1 ? dateToDays(<i32>year, 1, 1) : (year - 1970) * YEAR_DAYS;
    return storeDays(state, forms, YEAR, first + (x - year) * YEAR_DAYS);
  }
  if (x < 0) return 0;
  if (x < 100000) return storeDays(state, forms, SERIAL, x - SERIAL_EPOCH);
  let seconds = x, minValue: f64 = 1e8;
  for (let i = 0; i < 3 && x >= minValue * 1000; i++) {
    minValue *= 1000;
    seconds /= 1000;
  }
  if (x < minValue || seconds > 7.3e9) return 0;
  return storeDays(state, forms, UNIX, seconds / DAY_SECONDS);
}

/**
 * Parses the trimmed text [p, end) as a date in one of `forms`. Returns the bits of the matching forms, or 0, and
 * writes the days to state + NUMBER. If several forms match, the days follow DAY_FIRST. The byte at `end` must not be
 * part of a number.
 */
export function date_read(p: usize, end: usize, forms: i32, state: usize): i32 {
  if (end - p >= 10) {
    const matched = parseCommonDate(p, end, forms, state);
    if (matched != 0) return matched;
  }
  p = skipBlanksUntil(p, end);
  while (end > p && isBlank(load<u8>(end - 1))) end--;
  let word = readDateWord(p, end);
  if ((word & 15) == WEEKDAY) {
    p = nextPart(p + (word >> 4), end);
    word = readDateWord(p, end);
  }
  if (word > 0) return parseNameDay(p, word, end, forms, state);
  const n = countDigits(p, end), after = peekByte(p + n, end);
  const separated = after == 45 || after == 47 || after == 46;
  if (n == 4 && separated) {
    const matched = parseYearFirst(p, end, forms, state);
    if (matched != 0 || after != 46) return matched;
  }
  if ((n == 1 || n == 2) && after != 0) {
    let matched = separated ? parseYearLast(p, n, end, forms, state) : 0;
    if (matched == 0) matched = parseDayName(p, n, end, forms, state);
    if (matched != 0) return matched;
  }
  if (n == 8 || (n == 14 && after == 0)) {
    const matched = storeDays(state, forms, COMPACT, parseCompact(p, n, end));
    if (matched != 0) return matched;
  }
  return parseNumericDate(p, end, forms, state);
}
