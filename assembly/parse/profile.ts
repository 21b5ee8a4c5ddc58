// Profiles of tables: what kinds of cells each column has.
//
// `table_profile` reads the lines of a chunk, and counts for each column how its cells can be read. After all chunks,
// TypeScript decides the kind of each column (src/data/table/infer-column.ts) and writes a plan. `table_encode` (table.ts)
// then reads the same lines by this plan.
//
//   facts     432 bytes per column; the fields are named below and in src/data/table/column-stats.ts
//   texts     0 i32 count   64 … max(65536, 2 textsMax) × i32 slots: entry + 1    then entries of 32 bytes:
//             0 u32 address   4 i32 bytes   8 u64 hash   16 i32 column   20 i32 occurrences
//            24 i32 1: a plain number
//
// Each distinct text of a column is parsed once, and the result is weighted by its occurrences.
import { NUMBER, OPEN_QUOTE, finish, isComment, lineEnd, fail, skipLine } from './codes';
import {
  skipRowEnd, loadCellStart, loadCellEnd, trimCellStart, trimCellEnd, increment, hashText, isMissing, nextCell, setDelimiter, readCell, isSameText,
  isUnquoted, findTextEnd, trimmedEnd,
} from './cells';
import { COMPACT, MONTH_FIRST, SHORT_YEAR_FIRST, date_read } from './dates';
import { parseFormattedNumber } from './formatted-number';
import { UNIT_BYTES, matchApproxMarker, matchComparison, splitMeasure, parseMeasure, loadUnitStart, loadUnitEnd } from './measures';
import { digitAfterZero, parseNumber } from './number';
import { findKnownText } from './table';
import { classifyTime, parseHours } from './times';
import { toAscii, asciiBuffer } from './to-ascii';
import { encodeZoneBits } from './zones';

const STATS_BYTES: usize = 432;
const SLOTS: usize = 64;
const ENTRY: usize = 32;
/** The value of `asTexts` for a column whose cells are not examined: they count as missing. */
const SKIPPED: u8 = 2;

/**
 * Counts (i32) of missing cells and of plain numbers. Among the numbers: FRACTIONS have a decimal point, CODES a
 * leading zero, STEPS equal the previous number + 1, and RISES exceed it.
 */
const MISSING: usize = 0, NUMBERS: usize = 4, FRACTIONS: usize = 8, CODES: usize = 12, STEPS: usize = 16, RISES: usize = 20;
/** Counts of all other texts, and of texts that parse as numbers with a decimal point, a decimal comma, or either. */
const OTHERS: usize = 24, POINTS: usize = 28, COMMAS: usize = 32, EITHERS: usize = 36;
/** Counts of dates, dates with a leading two-digit year, numbers with < or >, times, and unrecognized texts. */
const DATES: usize = 40, SHORT_YEARS: usize = 44, LIMITS: usize = 48, TIMES: usize = 52, UNRECOGNIZED: usize = 56;
/** Counts of numbers with another unit, dates per form (dates.ts, 6 × i32), and numbers with the column's unit. */
const OTHER_UNITS: usize = 60, FORMS: usize = 64, UNIT_POINTS: usize = 88, UNIT_COMMAS: usize = 92, UNIT_EITHERS: usize = 96;
/** The line (i32) and address (u32) of the column's first text, and its number of distinct texts in `texts`. */
const LINE: usize = 100, ADDRESS: usize = 104, TEXTS: usize = 108;
/** Flags (i32). MANY: too many texts for the table. DATED: all texts are dates of one form, and `asTexts` is 0. */
const MANY: usize = 112, DATED: usize = 116;
/** Bits, i32: 1 a time like 1:02:15, 2 one like 59:30, 4 a unit before its number. */
const TIME_BITS: usize = 120;
/** Bits, i32: the offsets from UTC that dates are written with (zones.ts). */
const ZONE_BITS: usize = 124;
/** Hash bitmaps of the unrecognized texts (u64) and of the plain numbers (32 bytes). UNIT: the unit, 16 bytes. */
const UNRECOGNIZED_BITS: usize = 128, UNIT: usize = 136, NUMBER_BITS: usize = 152;
/** Total bytes of the texts, and the first and the last plain number, f64 each. */
const TEXT_BYTES: usize = 184, FIRST: usize = 192, LAST: usize = 200;
/**
 * {sum, minimum, maximum} in f64 for each way to read a cell:
 *
 *   PLAIN, GROUPED   plain numbers; GROUPED takes the ones like 1.234, where the point may separate thousands
 *   POINTED, COMMA   texts read with a decimal point, and with a decimal comma
 *   HOURS            times, in hours
 *   …_FIRST          dates in days since 1970, read with the day, the month or a two-digit year first
 */
const PLAIN: usize = 208, GROUPED: usize = 232, POINTED: usize = 256, COMMA: usize = 280, HOURS: usize = 304;
const DAYS_FIRST: usize = 328, MONTHS_FIRST: usize = 352, YEARS_FIRST: usize = 376;
/** Sketch of the distinct values, numbers and texts alike: 8 bitmaps (u32) of Flajolet and Martin (1985). */
const SKETCH: usize = 400;
/** Date forms that cannot be plain numbers. COUNTED_FORMS have a counter each; COMPACT (20210304T1230) does not. */
const COUNTED_FORMS: i32 = 63;
const DATE_FORMS: i32 = COUNTED_FORMS | COMPACT;
/** Maximum length of a date: enough for "Sat Jan 28 2023 09:00:00 GMT+0100 (Central European Standard Time)". */
const DATE_BYTES: usize = 80;

/** Number of slots in the table of texts. `textsMax` above 32768 must be a power of two. */
@inline
function countSlots(textsMax: i32): usize {
  return <usize>max(65536, 2 * textsMax);
}

/** Adds a value to the sketch. The top 3 bits of its hash choose the bitmap, and the zeros that follow the bit. */
@inline
function sketchValue(stats: usize, hash: u64): void {
  const bitmap = stats + SKETCH + (<usize>(hash >> 61) << 2);
  store<u32>(bitmap, load<u32>(bitmap) | (<u32>1 << <u32>clz<u64>(hash << 3)));
}

/** Counts the text [at, end) in the table of texts. Returns false if the column has too many texts for the table. */
function countText(
  stats: usize, texts: usize, textsMax: i32, distinctMax: i32, column: i32, at: usize, end: usize,
  isNumber: i32,
): bool {
  const hash = hashText(at, end, column), bytes = end - at;
  if (isNumber == 0) sketchValue(stats, hash * 0x9e3779b97f4a7c15);
  if (load<i32>(stats + MANY) != 0) return false;
  const slotMask = <u64>(countSlots(textsMax) - 1), entries = texts + SLOTS + (countSlots(textsMax) << 2);
  let slot = hash & slotMask, entry = load<i32>(texts + SLOTS + (<usize>slot << 2));
  while (entry != 0) {
    const record = entries + <usize>(entry - 1) * ENTRY;
    if (load<u64>(record, 8) == hash && load<i32>(record, 4) == <i32>bytes) {
      if (load<i32>(record, 16) == column && isSameText(load<u32>(record), at, bytes)) {
        increment(record + 20);
        return true;
      }
    }
    slot = (slot + 1) & slotMask;
    entry = load<i32>(texts + SLOTS + (<usize>slot << 2));
  }
  const textCount = load<i32>(texts);
  if (textCount >= textsMax || load<i32>(stats + TEXTS) >= distinctMax) {
    store<i32>(stats + MANY, 1);
    return false;
  }
  const record = entries + <usize>textCount * ENTRY;
  store<u32>(record, <u32>at);
  store<i32>(record, <i32>bytes, 4);
  store<u64>(record, hash, 8);
  store<i32>(record, column, 16);
  store<i32>(record, 1, 20);
  store<i32>(record, isNumber, 24);
  store<i32>(texts + SLOTS + (<usize>slot << 2), textCount + 1);
  store<i32>(texts, textCount + 1);
  increment(stats + TEXTS);
  return true;
}

/** Updates {sum, minimum, maximum} with all occurrences of a value. */
@inline
function updateRange(range: usize, value: f64, occurrences: f64): void {
  store<f64>(range, load<f64>(range) + value * occurrences);
  if (value < load<f64>(range, 8)) store<f64>(range, value, 8);
  if (value > load<f64>(range, 16)) store<f64>(range, value, 16);
}

/** True if the number [at, end) has a decimal point. 5e-4 does not, although it is not an integer. */
function hasPoint(at: usize, end: usize): bool {
  while (at < end && load<u8>(at) != 46) at++;
  return at < end;
}

/** Records the plain number [at, end) in the column's statistics. */
function recordNumber(stats: usize, value: f64, at: usize, end: usize): void {
  const last = load<f64>(stats + LAST);
  if (load<i32>(stats + NUMBERS) == 0) store<f64>(stats + FIRST, value);
  if (value == last + 1) increment(stats + STEPS);
  if (value > last) increment(stats + RISES);
  const hash = reinterpret<u64>(value) * 0x9e3779b97f4a7c15, bit = <u32>(hash >> 56);
  sketchValue(stats, hash);
  const bits = stats + NUMBER_BITS + (bit >> 3);
  store<u8>(bits, load<u8>(bits) | (<u8>1 << <u8>(bit & 7)));
  increment(stats + NUMBERS);
  // A leading zero, as in 01234, suggests a code instead of a number.
  if (digitAfterZero(at) <= 9 && at + 1 < end) increment(stats + CODES);
  // `grouped`: the point may be a thousands separator, as in 1.234, but not in 1.23, 0.125 or 1234.567.
  const first = load<u8>(at) < 48 ? at + 1 : at;
  const grouped = end - first - 5 <= 2 && load<u8>(end - 4) == 46 && load<u8>(first) != 48;
  if (!grouped && value != nearest(value) && hasPoint(at, end)) increment(stats + FRACTIONS);
  updateRange(stats + (grouped ? GROUPED : PLAIN), value, 1);
  store<f64>(stats + LAST, value);
}

@inline
function add(at: usize, occurrences: i32): void {
  store<i32>(at, load<i32>(at) + occurrences);
}

/** Records the text [at, end) if it is a number with a decimal point or comma. Returns false otherwise. */
function recordNumberText(stats: usize, at: usize, end: usize, occurrences: i32, state: usize): bool {
  const point = parseFormattedNumber(at, end, state, 46), comma = parseFormattedNumber(at, end, state, 44);
  if (point == point) {
    add(stats + POINTS, occurrences);
    updateRange(stats + POINTED, point, occurrences);
  }
  if (comma == comma) {
    add(stats + COMMAS, occurrences);
    updateRange(stats + COMMA, comma, occurrences);
  }
  if (point != point && comma != comma) return false;
  add(stats + EITHERS, occurrences);
  return true;
}

/** True if the unit that splitMeasure found last is the column's unit. The first unit seen becomes the column's. */
function isUnit(stats: usize, state: usize): bool {
  const unit = stats + UNIT, from = loadUnitStart(state), bytes = loadUnitEnd(state) - from;
  if (load<u8>(unit) == 0) memory.copy(unit, from, bytes);
  for (let i: usize = 0; i < UNIT_BYTES; i++) {
    if (load<u8>(unit + i) != (i < bytes ? load<u8>(from + i) : 0)) return false;
  }
  return true;
}

/** Records the text [at, end) as a time, as a number with a unit or a limit, or as unrecognized. */
function recordMeasure(stats: usize, at: usize, end: usize, occurrences: i32, state: usize): void {
  const isWord = (<u32>load<u8>(at) | 32) - 97 <= 25 && matchApproxMarker(at, end) == 0;
  // Cheap prefilter: a text that begins with a letter can be a measure only if it ends in a digit or a hyphen
  // (CHF 70, CHF 70.-), or begins with P (PT1H20M).
  const last: u32 = load<u8>(end - 1), isMeasure = !isWord || last - 48 <= 9 || last == 45 || (load<u8>(at) | 32) == 112;
  const hours = isMeasure && end - at <= 40 ? parseHours(at, end, false) : NaN;
  if (hours == hours) {
    add(stats + TIMES, occurrences);
    updateRange(stats + HOURS, hours, occurrences);
    store<i32>(stats + TIME_BITS, load<i32>(stats + TIME_BITS) | classifyTime(at, end));
  }
  if (isMeasure && splitMeasure(at, end, state)) {
    const point = parseMeasure(state, 46), comma = parseMeasure(state, 44);
    if (point == point || comma == comma) {
      const isBare = loadUnitStart(state) == loadUnitEnd(state);
      if (matchComparison(at, end) > 0) add(stats + LIMITS, occurrences);
      if (!isBare && !isUnit(stats, state)) {
        add(stats + OTHER_UNITS, occurrences);
        return;
      }
      if (isWord) store<i32>(stats + TIME_BITS, load<i32>(stats + TIME_BITS) | 4);
      if (point == point) {
        add(stats + (isBare ? POINTS : UNIT_POINTS), occurrences);
        updateRange(stats + POINTED, point, occurrences);
      }
      if (comma == comma) {
        add(stats + (isBare ? COMMAS : UNIT_COMMAS), occurrences);
        updateRange(stats + COMMA, comma, occurrences);
      }
      add(stats + (isBare ? EITHERS : UNIT_EITHERS), occurrences);
      return;
    }
  }
  if (hours == hours) return;
  add(stats + UNRECOGNIZED, occurrences);
  store<u64>(stats + UNRECOGNIZED_BITS, load<u64>(stats + UNRECOGNIZED_BITS) | (<u64>1 << (hashText(at, end, 0) & 63)));
}

/** Records the date that `date_read` has just parsed. If it is ambiguous, each reading is recorded. */
function recordDate(stats: usize, at: usize, end: usize, forms: i32, occurrences: i32, state: usize): void {
  add(stats + DATES, occurrences);
  store<i32>(stats + ZONE_BITS, load<i32>(stats + ZONE_BITS) | encodeZoneBits(at, end));
  updateRange(stats + DAYS_FIRST, load<f64>(state, NUMBER), occurrences);
  if ((forms & MONTH_FIRST) != 0) date_read(at, end, MONTH_FIRST, state);
  updateRange(stats + MONTHS_FIRST, load<f64>(state, NUMBER), occurrences);
  if ((forms & SHORT_YEAR_FIRST) == 0) return;
  add(stats + SHORT_YEARS, occurrences);
  date_read(at, end, SHORT_YEAR_FIRST, state);
  updateRange(stats + YEARS_FIRST, load<f64>(state, NUMBER), occurrences);
}

/** Records the occurrences of the text [at, end), which is not a plain number. */
function recordText(stats: usize, at: usize, end: usize, occurrences: i32, state: usize): void {
  add(stats + OTHERS, occurrences);
  store<f64>(stats + TEXT_BYTES, load<f64>(stats + TEXT_BYTES) + <f64>(end - at) * <f64>occurrences);
  const asciiEnd = toAscii(at, end, state);
  if (asciiEnd != 0) {
    at = asciiBuffer(state);
    end = asciiEnd;
  }
  const first: u32 = load<u8>(at), isLong = end - at > DATE_BYTES;
  const forms = end - at >= 6 && !isLong ? date_read(at, end, DATE_FORMS | SHORT_YEAR_FIRST, state) : 0;
  for (let form = 0, rest = forms & COUNTED_FORMS; rest != 0; form++, rest >>= 1) {
    if ((rest & 1) != 0) add(stats + FORMS + (form << 2), occurrences);
  }
  if (forms != 0) recordDate(stats, at, end, forms, occurrences, state);
  // The text is tried as a number only if it is not a date and does not begin with a letter.
  else if ((first | 32) - 97 <= 25 || !recordNumberText(stats, at, end, occurrences, state)) {
    recordMeasure(stats, at, end, occurrences, state);
  }
}

/**
 * Collects statistics of the columns of the lines [text, end). Cells that a short line lacks count as missing. Extra
 * cells must be empty.
 *
 *   asTexts   a byte for each column: 1 if its numbers are counted as texts, too; SKIPPED
 *   missing   a table of further texts that mean a missing value (table.ts), or 0
 */
export function table_profile(
  text: usize, end: usize, state: usize, delimiter: i32, comment: i32, columns: i32, asTexts: usize,
  distinctMax: i32, textsMax: i32, missing: usize, facts: usize, texts: usize,
): i32 {
  let p = text, line = 0, rows = 0;
  setDelimiter(state, delimiter);
  memory.fill(facts, 0, <usize>columns * STATS_BYTES);
  for (let record = facts, recordsEnd = facts + <usize>columns * STATS_BYTES; record < recordsEnd; record += STATS_BYTES) {
    store<f64>(record + FIRST, NaN);
    store<f64>(record + LAST, NaN);
    for (let range = record + PLAIN; range < record + SKETCH; range += 24) {
      store<f64>(range, Infinity, 8);
      store<f64>(range, -Infinity, 16);
    }
  }
  const entries = texts + SLOTS + (countSlots(textsMax) << 2);
  memory.fill(texts, 0, entries - texts);
  while (p < end) {
    let first = p;
    while (load<u8>(first) == 32 || (load<u8>(first) == 9 && delimiter != 9)) first++;
    const blank = lineEnd(first);
    if (blank != 0 || isComment(first, comment)) {
      p = skipLine(first) + 1;
      line++;
      continue;
    }
    if (delimiter == 32) p = first;
    let column = 0, ended = false;
    for (; column < columns && !ended; column++) {
      const record = facts + <usize>column * STATS_BYTES;
      let c: u32 = load<u8>(p), at = p, q: usize, last: usize;
      if (c == 32) c = load<u8>(++at);
      if (isUnquoted(c)) {
        q = findTextEnd(at, state);
        last = trimmedEnd(at, q);
      } else {
        q = readCell(p, state, delimiter);
        if (q == 0) return fail(state, OPEN_QUOTE, p, line, column);
        at = loadCellStart(state);
        last = loadCellEnd(state);
        c = load<u8>(at);
      }
      if (load<u8>(asTexts + column) == SKIPPED) last = at;
      if (at < last) {
        last = trimCellEnd(at, last);
        at = trimCellStart(at, last);
      }
      const isMark = missing != 0 && findKnownText(missing, column, at, last) != 0;
      // Numbers begin with a digit, a sign or a point.
      const value: f64 = c - 43 <= 14 && at < last && !isMark ? parseNumber(at, last, state) : NaN;
      if (value == value) {
        recordNumber(record, value, at, last);
        if (load<u8>(asTexts + column) != 0) {
          countText(record, texts, textsMax, distinctMax, column, at, last, 1);
        }
      } else if (isMark || isMissing(at, last)) increment(record + MISSING);
      else {
        if (load<u32>(record + ADDRESS) == 0) {
          store<i32>(record + LINE, line);
          store<u32>(record + ADDRESS, <u32>at);
        }
        if (!countText(record, texts, textsMax, distinctMax, column, at, last, 0)) {
          recordText(record, at, last, 1, state);
        }
      }
      ended = load<u8>(q) == 10;
      p = ended ? q : nextCell(q, delimiter);
      if (delimiter == 32) ended = load<u8>(p) == 10;
    }
    for (; column < columns; column++) increment(facts + <usize>column * STATS_BYTES + MISSING);
    p = ended ? p + 1 : skipRowEnd(p, state, delimiter, columns, line);
    if (p == 0) return load<i32>(state);
    line++;
    rows++;
  }
  for (let i = 0, textCount = load<i32>(texts); i < textCount; i++) {
    const entry = entries + <usize>i * ENTRY, at: usize = load<u32>(entry);
    const record = facts + <usize>load<i32>(entry, 16) * STATS_BYTES;
    const textStop = at + load<i32>(entry, 4);
    if (load<i32>(entry, 24) == 0) recordText(record, at, textStop, load<i32>(entry, 20), state);
  }
  for (let column = 0; column < columns; column++) {
    const record = facts + <usize>column * STATS_BYTES, others = load<i32>(record + OTHERS);
    const isForcedText = load<u8>(asTexts + column) != 0;
    for (let form: usize = 0; form < 6 && others > 0 && !isForcedText; form++) {
      if (load<i32>(record + FORMS + (form << 2)) == others) store<i32>(record + DATED, 1);
    }
  }
  return finish(state, line, rows, 0);
}
