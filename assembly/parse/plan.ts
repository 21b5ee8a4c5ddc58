// The plan by which `table_encode` (encode.ts) reads a table, and what a text means under it. TypeScript writes the plan
// once the kinds of the columns are known (src/data/table/plan.ts).
import { BAD_LABEL, BAD_NUMBER, EMPTY_FIELD, NUMBER } from './codes';
import { isMissing } from './cells';
import { date_read } from './dates';
import { parseFormattedNumber } from './formatted-number';
import { parseEitherDecimal, parseMeasureEitherDecimal, splitMeasure, loadUnitStart, loadUnitEnd } from './measures';
import { digitAfterZero, parseNumber } from './number';
import { parseBoolean, normalizeSpelling } from './spellings';
import { findKnownText } from './table';
import { parseHours } from './times';
import { toAscii, asciiBuffer } from './to-ascii';
import { shiftToZone } from './zones';
import { stateAt } from './state';

/**
 * The plan has a 32-byte record for each column of the file, with the operation on its cells. Further operations on the
 * same cells have their records after these, in a linked list.
 */
//    0 i32 operation      4 i32 output column, or −1
//    8 i32 decimal sign, or date forms, or the markers that are labels (EVERY_TEXT, KEEPS_NA), or the code of unknown
//          categories, unless it is 0
//   12 i32 indicator column for missing cells, or −1      16 i32 flags (below), except for AS_WORDS
//   28 i32 next record of the cell + 1, or 0
/** The decimal sign or date form in field 8 applies only to ambiguous texts. Other texts may have any form. */
@binding const RECORDED: i32 = 1;
/** Times are read as hours: 14:30 is 14.5. */
@binding const TIMES: i32 = 2;
/** 59:30 is 59 minutes and 30 seconds. */
@binding const MINUTES: i32 = 4;
/** Any cell, even a number, may be a code for a missing value. */
@binding export const CODES: i32 = 8;
/** Rows in which this cell is missing are skipped, like rows without a label. */
@binding export const REQUIRED: i32 = 16;
/** The label is a date. */
@binding const DATED: i32 = 32;
/** A date part is one-hot encoded. */
@binding export const ONE_HOT: i32 = 64;
/** The f64 in field 20 is subtracted from a number or date. The statistics are those of the differences. */
@binding export const SHIFTED: i32 = 128;
/** A date part is that of the wall-clock time in the column's zone, not in the offset of each text. */
@binding export const ZONED: i32 = 256;
/** AS_TEXT: the known texts stand for numbers, so any other is unreadable, and not a new category. */
@binding const PARSED: i32 = 512;
/** A number may have only the currency or percent sign that is registered as a UNIT. */
@binding const SIGNED: i32 = 1024;
/** The flags from this bit on are the distance from a date's record to its zone (zones.ts), in records; 0: none. */
@binding const ZONE_SHIFT: i32 = 11;
@binding export const SKIP: i32 = 0;
@binding const AS_NUMBER: i32 = 1;
@binding export const AS_TEXT: i32 = 2;
@binding export const AS_DATE: i32 = 3;
@binding export const AS_LABEL: i32 = 4;
@binding export const AS_NUMBER_LABEL: i32 = 5;
/** The cell identifies the row. Field 8 (i32) has bits: 1 for the row's id, 2 for its group. */
@binding export const AS_ID: i32 = 6;
/**
 * Bag of words, with one output column per word, starting at the column in field 4. Fields: 8 i32 map, 16 u32 table of
 * words, 20 i32 shift, 24 i32 number of words.
 */
@binding export const AS_WORDS: i32 = 7;
/** A part of the date that the column's first record has parsed. Field 8 (i32): which part (dates.ts). */
@binding export const AS_PART: i32 = 8;
/** Days between two dates. Fields 8 and 20 (i32): the records of the first and the second date. */
@binding export const AS_SINCE: i32 = 9;
/** The file lacks the output column, so it is missing in every row. No cell is read. */
@binding export const AS_ABSENT: i32 = 11;
@binding export const PLAN: usize = 32;

/** For AS_LABEL: every marker of missing values is a class, or only NA is. */
@binding export const EVERY_TEXT: i32 = 1, KEEPS_NA: i32 = 2;

/** All forms of dates.ts except bare years: a stray 12 is a typo, not a year. */
@binding const ANY_DATE: i32 = 895;

/**
 * Values of `gaps`, for missing cells: IMPUTE_MISSING imputes them later, SKIP_MISSING skips the row, REJECT_MISSING is an error.
 * ONLY_PLAIN also rejects all texts but plain numbers and classes, as `parse_csv` does. SKIP_EMPTY is SKIP_MISSING, but
 * imputes unreadable cells.
 */
@binding export const IMPUTE_MISSING: i32 = 0;
@binding const SKIP_MISSING: i32 = 1;
@binding const REJECT_MISSING: i32 = 2;
@binding export const ONLY_PLAIN: i32 = 3;
@binding const SKIP_EMPTY: i32 = 4;

/**
 * Special values of `to` for known texts in a numeric column. MISSING: the text means a missing value. UNIT: it is the
 * column's unit. VALUE: it stands for a number.
 */
@binding const MISSING: i32 = -2;
@binding const UNIT: i32 = -3;
@binding const VALUE: i32 = -4;

/** Address of the time zone of a record of dates, or 0. */
@inline
export function findZone(step: usize): usize {
  const distance = <usize>(load<i32>(step, 16) >>> ZONE_SHIFT) * PLAN;
  return distance == 0 ? 0 : step + distance;
}

/** True if a record reads numbers, dates or truth values. */
@inline
export function parsesCells(step: usize): bool {
  return load<i32>(step) != AS_TEXT || (load<i32>(step, 16) & PARSED) != 0;
}

/** Byte length of $, %, ‰ or a currency sign from U+00A2 … 00A5 or U+20A0 … 20BF at p, or 0. */
function matchSign(p: usize): usize {
  const c: u32 = load<u8>(p), second: u32 = load<u8>(p, 1), third: u32 = load<u8>(p, 2);
  if (c - 36 <= 1) return 1;
  if (c == 0xc2) return second - 0xa2 <= 3 ? 2 : 0;
  return c == 0xe2 && ((second == 0x82 && third >= 0xa0) || (second == 0x80 && third == 0xb0)) ? 3 : 0;
}

/** True if the first sign in [at, end) is not that of the record. */
function hasOtherSign(at: usize, end: usize, table: usize, record: i32): bool {
  for (; at < end; at++) {
    const bytes = matchSign(at);
    if (bytes == 0) continue;
    const entry = findKnownText(table, record, at, at + bytes);
    return entry == 0 || load<i32>(entry, 20) != UNIT;
  }
  return false;
}

/**
 * Parses the cell [at, end) as a number, or returns NaN. The cell must use the decimal sign or date form given in its
 * plan record, `step`. With the flag RECORDED other forms are accepted too, and the given one is only tried first.
 */
function parseCellValue(
  at: usize, end: usize, step: usize, table: usize, column: i32, state: usize,
): f64 {
  const form = load<i32>(step, 8), flags = load<i32>(step, 16), isRecorded = (flags & RECORDED) != 0;
  if ((flags & SIGNED) != 0 && hasOtherSign(at, end, table, column)) return NaN;
  const asciiEnd = toAscii(at, end, state);
  if (asciiEnd != 0) {
    at = asciiBuffer(state);
    end = asciiEnd;
  }
  if (load<i32>(step) == AS_DATE || (flags & DATED) != 0) {
    const isDate = date_read(at, end, form, state) != 0 || (isRecorded && date_read(at, end, ANY_DATE, state) != 0);
    if (!isDate) return NaN;
    const days = load<f64>(state, NUMBER), zone = findZone(step);
    return zone == 0 ? days : shiftToZone(days, at, end, zone);
  }
  if (!isRecorded) return parseFormattedNumber(at, end, state, form);
  let value = parseEitherDecimal(at, end, state, form);
  if (value != value) value = parseBoolean(at, end);
  if (value == value) return value;
  if ((flags & TIMES) != 0) return parseHours(at, end, (flags & MINUTES) != 0);
  if (!splitMeasure(at, end, state)) return NaN;
  const unit = loadUnitStart(state), unitStop = loadUnitEnd(state);
  if (unit != unitStop) {
    const entry = findKnownText(table, column, unit, unitStop);
    if (entry == 0 || load<i32>(entry, 20) != UNIT) return NaN;
  }
  return parseMeasureEitherDecimal(state, form);
}

/** The meaning of a text: 0 f64 its value, or NaN   8 i32 its output column, or −1   12 i32 its effects on the row */
export const MEANING: usize = 16;
/** Effects: the row lacks its label, or another value; the text is unreadable. An error code is × 256. */
export const UNLABELLED: i32 = 1, INCOMPLETE: i32 = 2, UNREADABLE: i32 = 8;

/** For ONLY_PLAIN. Sets the note 1 if a feature has a leading zero. */
function interpretPlainText(at: usize, end: usize, step: usize, state: usize, meaning: usize): void {
  const value: f64 = at < end ? parseNumber(at, end, state) : NaN, isLabel = load<i32>(step) == AS_NUMBER_LABEL;
  const error = value == value ? 0 : at == end ? EMPTY_FIELD : isLabel ? BAD_LABEL : BAD_NUMBER;
  if (error == 0 && !isLabel && digitAfterZero(at) <= 9) stateAt(state).notes = 1;
  store<f64>(meaning, value);
  store<i32>(meaning, load<i32>(step, 4), 8);
  store<i32>(meaning, error << 8, 12);
}

/** Writes the meaning of the text [at, end) for `step`, which is record number `record` and reads a number, date or category. */
export function interpretText(
  at: usize, end: usize, step: usize, record: i32, table: usize, gaps: i32, state: usize, meaning: usize,
): void {
  if (gaps == ONLY_PLAIN) return interpretPlainText(at, end, step, state, meaning);
  const operation = load<i32>(step), to = load<i32>(step, 4), flags = load<i32>(step, 16);
  const plain = load<i32>(step, 8) == 46 && (operation == AS_NUMBER || operation == AS_NUMBER_LABEL);
  let value: f64 = plain ? parseNumber(at, end, state) : NaN, out = to, missing = false, effects = 0;
  if (value != value || (flags & CODES) != 0) {
    let entry: usize = operation == AS_TEXT || flags != 0 ? findKnownText(table, record, at, end) : 0;
    if (entry == 0 && operation == AS_TEXT) entry = findKnownText(table, record, at, normalizeSpelling(at, end));
    const isCode = entry != 0 && load<i32>(entry, 20) == MISSING;
    if (isCode) value = NaN;
    if (entry != 0 && load<i32>(entry, 20) == VALUE) value = load<f64>(entry, 24);
    if (isCode || operation != AS_TEXT) entry = 0;
    missing = isCode || (entry == 0 && value != value && isMissing(at, end));
    if (missing && gaps != IMPUTE_MISSING && (flags & REQUIRED) == 0) {
      effects = gaps == REJECT_MISSING ? EMPTY_FIELD << 8 : INCOMPLETE;
    }
    if (entry != 0) {
      out = load<i32>(entry, 20);
      value = load<f64>(entry, 24);
    } else if (value != value) {
      if (operation != AS_TEXT && !missing) value = parseCellValue(at, end, step, table, record, state);
      if (value != value && !missing) {
        effects |= UNREADABLE;
        if (gaps == SKIP_MISSING && parsesCells(step) && (flags & REQUIRED) == 0) effects |= INCOMPLETE;
      }
      // Missing booleans are imputed with their mean later. Categories have a column for missing cells; an unknown
      // category sets no column.
      if (operation == AS_TEXT && to < 0) {
        out = missing ? load<i32>(step, 12) : -1;
        value = 1;
      } else if (operation == AS_TEXT && !missing && load<i32>(step, 8) != 0) value = <f64>load<i32>(step, 8);
    }
  }
  // Skips the row if a required cell has no value. An unknown text is kept: it may be a new class.
  if (value != value && (flags & REQUIRED) != 0 && (missing || operation != AS_TEXT)) effects |= UNLABELLED;
  store<f64>(meaning, value);
  store<i32>(meaning, out, 8);
  store<i32>(meaning, effects, 12);
}
