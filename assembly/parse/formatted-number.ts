// Reads numbers as people and spreadsheets write them: $ 1,234.50 · 1.234,5 € · 12 % · (5) · $ - · 12,34,567
import { NUMBER } from './codes';
import { readNumber } from './number';

/** Offset in `state` of a 64-byte buffer for the number without its separators. */
const BUFFER: usize = 1040;

/** True for a currency sign, a percent sign or a blank. to-ascii.ts converts all currency signs to $. */
@inline
export function isAffix(c: u32): bool {
  return c == 32 || c == 36 || c == 37;
}

/** True for a thousands separator, if `decimal` is the decimal sign. */
@inline
function isGrouping(c: u32, decimal: u32): bool {
  return c == 39 || c == 32 || (c == 44 && decimal != 44) || (c == 46 && decimal != 46);
}

/** Value of `sign` for a number in parentheses, which is negative. */
const PARENTHESIZED: u32 = 1;

/** For prices such as 1.299,- and 12.--, returns the address of the decimal sign. Otherwise returns `end`. */
function trimDashCents(at: usize, end: usize): usize {
  let p = end;
  while (p > at && load<u8>(p - 1) == 45) p--;
  const sign: u32 = p < end && p - 1 > at ? load<u8>(p - 1) : 0;
  return sign == 44 || sign == 46 ? p - 1 : end;
}

/**
 * Copies the number [at, end) to a buffer in the state, without thousands separators, currency and percent signs, and
 * ends it with a line feed. Returns the buffer, or 0 if the text is not a number with this decimal sign.
 */
function stripFormatting(at: usize, end: usize, state: usize, decimal: u32): usize {
  let out = state + BUFFER;
  const first = out, last = out + 40;
  let sign: u32 = 0;
  let isMoney = false;
  for (; at < end && isAffix(load<u8>(at)); at++) isMoney = isMoney || load<u8>(at) == 36;
  for (; end > at && isAffix(load<u8>(end - 1)); end--) isMoney = isMoney || load<u8>(end - 1) == 36;
  if (isMoney && end - at == 1 && load<u8>(at) == 45) {
    store<u16>(out, 0x0a30); // 0 and a line feed
    return first;
  }
  if (end - at > 2 && load<u8>(at) == 40 && load<u8>(end - 1) == 41) {
    sign = PARENTHESIZED;
    at++;
    end--;
  }
  for (; at < end; at++) {
    const c: u32 = load<u8>(at);
    if ((c == 45 || c == 43) && sign == 0) sign = c;
    else if (!isAffix(c)) break;
  }
  while (end > at && isAffix(load<u8>(end - 1))) end--;
  if (sign != PARENTHESIZED) {
    // In a price like "1.299,-", the sign before the dash must be the decimal sign.
    const cents = trimDashCents(at, end);
    if (cents < end && load<u8>(cents) != decimal) return 0;
    if (cents == end && sign == 0 && end - at > 1 && load<u8>(end - 1) == 45) {
      sign = 45;
      end--;
    } else end = cents;
  }
  if (sign == 45 || sign == PARENTHESIZED) store<u8>(out++, 45);
  // `pairs` counts two-digit groups, as in the Indian format 12,34,567.
  let run = 0, groups = 0, pairs = 0, leading = 0, digits = 0, inFraction = false;
  while (at < end) {
    const c: u32 = load<u8>(at);
    if (out >= last) return 0;
    if (c - 48 <= 9) {
      store<u8>(out++, <u8>c);
      run++;
      digits++;
      at++;
      continue;
    }
    if ((c | 32) == 101) {
      // An exponent follows, which readNumber checks.
      if (digits == 0 || groups > 0) return 0;
      while (at < end) {
        if (out >= last) return 0;
        store<u8>(out++, load<u8>(at++));
      }
      break;
    }
    if (inFraction) return 0;
    if (c == decimal) {
      if (groups > 0 && run != 3) return 0;
      inFraction = true;
      store<u8>(out++, 46);
      at++;
      continue;
    }
    const isPair = c == 44 && groups > 0 && run == 2;
    if (!isGrouping(c, decimal) || run == 0 || run > 3 || (groups > 0 && run != 3 && !isPair)) return 0;
    // Rejects a first group with a leading 0: the comma in 0,125 cannot be a thousands separator.
    if (groups == 0 && load<u8>(at - run) == 48) return 0;
    if (groups == 0) leading = run;
    pairs += i32(isPair);
    groups++;
    run = 0;
    at++;
  }
  if (digits == 0 || (groups > 0 && !inFraction && run != 3)) return 0;
  if (pairs > 0 && (leading > 2 || pairs != groups - 1)) return 0;
  store<u8>(out, 10);
  return first;
}

/**
 * Parses [at, end) as a number with this decimal sign, or returns NaN. Digit groups have three digits, or two before
 * the last three (Indian format). Either all groups are separated or none. (5) and 5- are −5, and $ - is 0, as in accounting.
 */
export function parseFormattedNumber(at: usize, end: usize, state: usize, decimal: u32): f64 {
  const plain = stripFormatting(at, end, state, decimal);
  if (plain == 0) return NaN;
  const numberEnd = readNumber(plain, state);
  return numberEnd != 0 && load<u8>(numberEnd) == 10 ? load<f64>(state, NUMBER) : NaN;
}
