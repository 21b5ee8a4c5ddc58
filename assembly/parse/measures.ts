// Reads numbers with a unit, a detection limit, an error or a footnote: 8.2 kg · CHF 70 · 120 m² · <0.1 · 5 ± 2 mg ·
// 7 [a]
//
// A text is split into a number and a unit, whose byte ranges are stored in the state. All cells of a column must have
// the same unit.
import { packLowercase } from './cells';
import { parseFormattedNumber, isAffix } from './formatted-number';
import { peekByte, countLetters } from './letters';

/** Offset in `state` of the byte ranges of the number and the unit that splitMeasure found last. */
const PARTS: usize = 1168;
/** Offsets in `state` of the byte that says if a minus precedes the unit, as in -US$5; of the folded unit's end; and of that unit. */
const NEGATED: usize = 1152, FOLDED_END: usize = 1156, FOLDED: usize = 1184;
const TEXT_BYTES: usize = 48;
@binding export const UNIT_BYTES: usize = 16;

/** The unit that splitMeasure found last, as `foldUnit` writes it. */
@inline
export function loadUnitStart(state: usize): usize {
  return state + FOLDED;
}

@inline
export function loadUnitEnd(state: usize): usize {
  return load<u32>(state, FOLDED_END);
}

/** Copies that unit as the text spells it. */
export function copyUnit(state: usize, to: usize): void {
  memory.copy(to, load<u32>(state, PARTS + 8), load<u32>(state, PARTS + 12) - load<u32>(state, PARTS + 8));
}

/** True if that unit precedes its number. */
@inline
export function isUnitFirst(state: usize): bool {
  return load<u32>(state, PARTS + 8) < load<u32>(state, PARTS);
}

@inline
function isLetter(c: u32): bool {
  return (c | 32) - 97 <= 25;
}

/** Byte length of a comparison sign at p (< > <= >= ≤ ≥), or 0. */
export function matchComparison(p: usize, end: usize): usize {
  const c: u32 = load<u8>(p);
  if (c == 60 || c == 62) return p + 1 < end && load<u8>(p, 1) == 61 ? 2 : 1;
  // ≤ and ≥ are e2 89 a4 and e2 89 a5
  if (c != 0xe2 || end - p < 3 || load<u8>(p, 1) != 0x89) return 0;
  return <u32>load<u8>(p, 2) - 0xa4 <= 1 ? 3 : 0;
}

/** True for the words ca, circa, env, etwa, about, approx, aprox and environ. */
function isApproxWord(p: usize, n: i32): bool {
  if (n < 2 || n > 7) return false;
  switch (packLowercase(p, p + n)) {
    case 0x6163:
    case 0x6163726963:
    case 0x766e65:
    case 0x61777465:
    case 0x74756f6261:
    case 0x786f72707061:
    case 0x786f727061:
    case 0x6e6f7269766e65:
      return true;
    default:
      return false;
  }
}

/** Byte length of an approximation marker at p (~ ≈ ca. about), or 0. */
export function matchApproxMarker(p: usize, end: usize): usize {
  const c = peekByte(p, end);
  if (c == 126) return 1;
  // ≈ is e2 89 88
  if (c == 0xe2 && end - p > 2 && load<u16>(p, 1) == 0x8889) return 3;
  const n = countLetters(p, end), next = peekByte(p + n, end);
  if ((next != 32 && next != 46) || !isApproxWord(p, n)) return 0;
  return next == 46 ? n + 1 : n;
}

/** True for a number in spreadsheet quoting, such as ="12.5". False for ="0125": a leading zero marks a code. */
function isFormula(at: usize, end: usize): bool {
  if (end - at < 4 || load<u16>(at) != 0x223d || load<u8>(end - 1) != 34) return false;
  return load<u8>(at, 2) != 48 || <u32>load<u8>(at, 3) - 48 > 9;
}

/** True if a unit begins at p, after digits. An e before digits is an exponent. */
function beginsUnit(p: usize, end: usize): bool {
  const c: u32 = load<u8>(p);
  if ((c | 32) == 101) {
    const next: u32 = p + 1 < end ? load<u8>(p, 1) : 0;
    const sign = next == 43 || next == 45;
    const digit: u32 = sign && p + 2 < end ? load<u8>(p, 2) : next;
    return digit - 48 > 9;
  }
  if (isLetter(c) || c == 47) return true;
  // Multi-byte characters begin at c0 and above. † and ‡, which begin with e2 80, are footnotes.
  return c >= 0xc0 && !(c == 0xe2 && load<u8>(p, 1) == 0x80);
}

/** The end of the unit [p, end) without a plural s, so that years and year are the same unit. */
function trimPlural(p: usize, end: usize): usize {
  const isPlural = end - p > 2 && load<u8>(end - 1) == 115 && isLetter(load<u8>(end - 2));
  return isPlural ? end - 1 : end;
}

/** True if letter case matters: m is not M, mW is not MW, and Mb is not MB. */
function isCased(at: usize, end: usize): bool {
  const first: u32 = load<u8>(at), second = peekByte(at + 1, end);
  if (first == 109) return second == 0 || (second - 66 <= 24 && second != 76) || second >= 0xc3;
  return second == 98 && (first == 75 || first == 77 || first == 71 || first == 84);
}

/** Writes the spelling by which the unit [at, end) is compared to the state, padded with zeros: see src/data/cells/units.ts. */
export function foldUnit(at: usize, end: usize, state: usize): void {
  if (end - at > 1 && load<u8>(end - 1) == 46) end--;
  const first = loadUnitStart(state), keepsCase = isCased(at, end);
  let last = first;
  for (; at < end; at++) {
    const c: u32 = load<u8>(at);
    store<u8>(last++, !keepsCase && c - 97 <= 25 ? c - 32 : c);
  }
  while (last - first > 2 && (load<u8>(last - 1) | 32) == 115 && isLetter(load<u8>(last - 2))) last--;
  const isCode = last - first == 3 && <u32>load<u8>(first) - 65 <= 25 && <u32>load<u8>(first, 1) - 65 <= 25;
  if (isCode && (load<u8>(first, 2) == 68 || load<u8>(first, 2) == 36)) last--;
  memory.fill(last, 0, first + UNIT_BYTES - last);
  store<u32>(state, <u32>last, FOLDED_END);
}

function storeParts(state: usize, number: usize, numberEnd: usize, unit: usize, end: usize): bool {
  while (number < numberEnd && load<u8>(number) <= 32) number++;
  while (numberEnd > number && load<u8>(numberEnd - 1) <= 32) numberEnd--;
  while (end > unit && load<u8>(end - 1) <= 32) end--;
  store<u32>(state, <u32>number, PARTS);
  store<u32>(state, <u32>numberEnd, PARTS + 4);
  store<u32>(state, <u32>unit, PARTS + 8);
  store<u32>(state, <u32>trimPlural(unit, end), PARTS + 12);
  if (number >= numberEnd || end - unit > UNIT_BYTES) return false;
  foldUnit(unit, end, state);
  return true;
}

/** The end of [at, end) without a footnote, as in 5* · 5† · 5 [a]. */
function trimFootnote(at: usize, end: usize): usize {
  const c: u32 = load<u8>(end - 1);
  if (c == 42) return end - 1;
  // † and ‡ are e2 80 a0 and e2 80 a1
  if (end - at > 2 && load<u16>(end - 3) == 0x80e2 && c - 0xa0 <= 1) return end - 3;
  if (c != 93) return end;
  for (let p = end - 1; p > at; p--) {
    const before: u32 = load<u8>(p - 1);
    if (before == 91) return p - 1;
    if (before == 93) break;
  }
  return end;
}

/** Byte length of an error margin at p, with the signs around it (± 5 · +/- 0.3 %), or 0. */
function matchErrorMargin(p: usize, end: usize): usize {
  const first = p;
  while (p < end && isAffix(load<u8>(p))) p++;
  if (end - p < 3) return 0;
  const two: u32 = load<u16>(p);
  if (two == 0xb1c2 || two == 0x2d2b) p += 2;
  else if (two == 0x2f2b && load<u8>(p, 2) == 45) p += 3;
  else return 0;
  while (p < end && isAffix(load<u8>(p))) p++;
  const digits = p;
  while (p < end && (<u32>load<u8>(p) - 48 <= 9 || load<u8>(p) == 46 || load<u8>(p) == 44)) p++;
  if (p == digits) return 0;
  while (p < end && isAffix(load<u8>(p))) p++;
  return p == end || beginsUnit(p, end) ? p - first : 0;
}

/**
 * Splits [at, end) into a number and a unit. The unit is empty for <0.1, ca. 5 and 5*. Returns false if the text is a
 * plain number, or no number at all.
 */
export function splitMeasure(at: usize, end: usize, state: usize): bool {
  if (end - at > TEXT_BYTES || at == end) return false;
  const first = at, last = end;
  if (isFormula(at, end)) {
    at += 2;
    end--;
  }
  at += matchComparison(at, end);
  while (at < end && load<u8>(at) == 32) at++;
  at += matchApproxMarker(at, end);
  while (at < end && load<u8>(at) == 32) at++;
  while (end > at) {
    const next = trimFootnote(at, end);
    if (next == end) break;
    end = next;
    while (end > at && load<u8>(end - 1) == 32) end--;
  }
  const isMarked = at > first || end < last;
  const isNegated = end - at > 1 && load<u8>(at) == 45 && isLetter(load<u8>(at, 1));
  store<u8>(state, i32(isNegated), NEGATED);
  if (isNegated) at++;
  let p = at;
  if (at < end && isLetter(load<u8>(at))) {
    while (p < end && isLetter(load<u8>(p))) p++;
    // Skips a point after the unit: Rs.500 is 500, not 0.5.
    return storeParts(state, p + i32(peekByte(p, end) == 46), end, at, p);
  }
  let hasDigit = false;
  for (; p < end; p++) {
    if (<u32>load<u8>(p) - 48 <= 9) {
      hasDigit = true;
      continue;
    }
    if (!hasDigit) continue;
    const error = matchErrorMargin(p, end);
    if (error > 0) return storeParts(state, at, p, p + error, end);
    if (beginsUnit(p, end)) break;
  }
  return hasDigit && (p < end || isMarked) ? storeParts(state, at, p, p, end) : false;
}

/** Parses the number that splitMeasure found last, with this decimal sign. */
export function parseMeasure(state: usize, decimal: u32): f64 {
  const value = parseFormattedNumber(load<u32>(state, PARTS), load<u32>(state, PARTS + 4), state, decimal);
  if (load<u8>(state, NEGATED) == 0) return value;
  return value < 0 ? NaN : -value;
}

/** Parses [at, end) with this decimal sign, or with the other one if that fails. */
export function parseEitherDecimal(at: usize, end: usize, state: usize, decimal: u32): f64 {
  const value = parseFormattedNumber(at, end, state, decimal);
  return value == value ? value : parseFormattedNumber(at, end, state, 90 - decimal);
}

/** Like parseEitherDecimal, for the number that splitMeasure found last. */
export function parseMeasureEitherDecimal(state: usize, decimal: u32): f64 {
  const value = parseMeasure(state, decimal);
  return value == value ? value : parseMeasure(state, 90 - decimal);
}
