// Reads times of day and durations as hours: 14:30 · 2:30 PM · 36:10:00.5 · 1h 20m · PT1H20M · 2 days 03:00:00
import { packLowercase } from './cells';
import { peekByte, countDigits, countLetters } from './letters';

/** The value of the n digits at p. */
function parseInteger(p: usize, n: i32): f64 {
  let value: f64 = 0;
  for (let i = 0; i < n; i++) value = value * 10 + <f64>(<i32>load<u8>(p + i) - 48);
  return value;
}

/** The digits after the point or comma at p, as a fraction. */
function parseFraction(p: usize, end: usize): f64 {
  const n = min(countDigits(p + 1, end), 15);
  let unit: f64 = 1;
  for (let i = 0; i < n; i++) unit *= 10;
  return parseInteger(p + 1, n) / unit;
}

/** Returns 0 for am and 12 for pm, or −1 for other words. */
function parseMeridiem(p: usize, end: usize): i32 {
  const word = packLowercase(p, end);
  return word == 0x6d61 || word == 0x2e6d2e61 ? 0 : word == 0x6d70 || word == 0x2e6d2e70 ? 12 : -1;
}

/** The hours of 14:30, 2:30 PM or 36:10:00.5, with n digits before the first colon. */
function colonHours(p: usize, n: i32, end: usize, minutesFirst: bool): f64 {
  const first = parseInteger(p, n);
  p += n + 1;
  if (countDigits(p, end) != 2) return NaN;
  const second = parseInteger(p, 2);
  p += 2;
  let third: f64 = 0;
  const hasThird = peekByte(p, end) == 58;
  if (hasThird) {
    if (countDigits(p + 1, end) != 2) return NaN;
    third = parseInteger(p + 1, 2);
    p += 3;
  }
  const point = peekByte(p, end);
  const hasFraction = point == 46 || point == 44;
  let fraction: f64 = 0;
  if (hasFraction) {
    const digits = countDigits(p + 1, end);
    if (digits == 0) return NaN;
    fraction = parseFraction(p, end);
    p += digits + 1;
  }
  if (second > 59 || third > 60) return NaN;
  // Only seconds can have a fraction, so 12:30.5 means minutes and seconds.
  if (!hasThird && (minutesFirst || hasFraction)) return (first * 60 + second + fraction) / 3600;
  const hours = first + (second * 60 + third + fraction) / 3600;
  while (peekByte(p, end) == 32) p++;
  if (p == end) return hours;
  const meridiem = parseMeridiem(p, end);
  if (meridiem < 0 || first < 1 || first > 12) return NaN;
  return hours + <f64>meridiem - (first == 12 ? 12 : 0);
}

/** Classifies a time: 1 for 1:02:15; 2 for 59:30, whose first number cannot be an hour of the day; else 0. */
export function classifyTime(p: usize, end: usize): i32 {
  const n = countDigits(p, end);
  if (n == 0 || peekByte(p + n, end) != 58) return 0;
  if (peekByte(p + n + 3, end) == 58) return 1;
  return parseInteger(p, n) > 23 ? 2 : 0;
}

/**
 * Hours per unit for the unit name [p, end), or NaN for other words. M means minutes; parseHours rejects it before the T
 * of an ISO duration, where it means months.
 */
function unitHours(p: usize, end: usize): f64 {
  switch (packLowercase(p, end)) {
    case 0x77: // w
    case 0x6b656577: // week
    case 0x736b656577: // weeks
      return 168;
    case 0x64: // d
    case 0x796164: // day
    case 0x73796164: // days
      return 24;
    case 0x68: // h
    case 0x7268: // hr
    case 0x737268: // hrs
    case 0x647473: // std
    case 0x72756f68: // hour
    case 0x7372756f68: // hours
      return 1;
    case 0x6d: // m
    case 0x6e696d: // min
    case 0x736e696d: // mins
    case 0x6574756e696d: // minute
    case 0x736574756e696d: // minutes
      return 1.0 / 60;
    case 0x73: // s
    case 0x636573: // sec
    case 0x73636573: // secs
    case 0x646e6f636573: // second
    case 0x73646e6f636573: // seconds
      return 1.0 / 3600;
    default:
      return NaN;
  }
}

/** True if each part has its own sign, as in `-1 days +23:00:00` and in Python's `-1 day, 23:00:00`. */
function hasSignedParts(p: usize, end: usize): bool {
  for (; p < end; p++) {
    const c = peekByte(p, end);
    let next = p + 1;
    if (c == 32 && (peekByte(next, end) == 43 || peekByte(next, end) == 45)) return true;
    if (c != 44) continue;
    while (peekByte(next, end) == 32) next++;
    const n = countDigits(next, end);
    if (n > 0 && peekByte(next + n, end) == 58) return true;
  }
  return false;
}

/**
 * Parses the trimmed text [p, end), a time of day or a duration, as hours; or returns NaN. 59:30 is hours and minutes,
 * or with `minutesFirst` minutes and seconds.
 */
export function parseHours(p: usize, end: usize, minutesFirst: bool): f64 {
  const hasMinus = peekByte(p, end) == 45;
  if (hasMinus) p++;
  const isPeriod = (peekByte(p, end) | 32) == 112;
  const hasOwnSigns = !isPeriod && hasSignedParts(p, end), negative = hasMinus && !hasOwnSigns;
  let hours: f64 = 0, parts = 0, hasTime = !isPeriod;
  if (isPeriod) p++;
  while (p < end) {
    const c = peekByte(p, end);
    if (c == 32 || (c == 44 && parts > 0)) {
      p++;
      continue;
    }
    if (isPeriod && (c | 32) == 116) {
      hasTime = true;
      p++;
      continue;
    }
    const isSigned = (isPeriod || (hasOwnSigns && parts > 0)) && (c == 43 || c == 45);
    const factor: f64 = (parts == 0 && hasOwnSigns ? hasMinus : isSigned && c == 45) ? -1 : 1;
    if (isSigned) p++;
    const n = countDigits(p, end);
    if (n == 0 || n > 6) return NaN;
    if (peekByte(p + n, end) == 58) {
      const clock = factor * colonHours(p, n, end, minutesFirst && parts == 0);
      return negative ? -hours - clock : hours + clock;
    }
    let value = parseInteger(p, n);
    p += n;
    const point = peekByte(p, end), digits = point == 46 || point == 44 ? countDigits(p + 1, end) : 0;
    if (digits > 0) {
      value += parseFraction(p, end);
      p += digits + 1;
    }
    while (peekByte(p, end) == 32) p++;
    // The units of P1DT2H are single letters.
    const letters = isPeriod ? min(countLetters(p, end), 1) : countLetters(p, end);
    if (letters == 0) return NaN;
    const meridiem = parts == 0 && value >= 1 && value <= 12 ? parseMeridiem(p, p + letters) : -1;
    if (meridiem >= 0) return p + letters == end && digits == 0 ? (value % 12) + <f64>meridiem : NaN;
    const unit = unitHours(p, p + letters);
    if (unit != unit || (!hasTime && unit < 1)) return NaN;
    hours += factor * value * unit;
    p += letters;
    if (peekByte(p, end) == 46) p++;
    parts++;
  }
  return parts == 0 ? NaN : negative ? -hours : hours;
}
