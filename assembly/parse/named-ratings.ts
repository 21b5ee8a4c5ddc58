// Parses ratings from delimited text, where user and item ids can be any text and the columns can be in any order.
import {
  BAD_NUMBER, DONE, EMPTY_FIELD, LARGE_NUMBER, MANY_FIELDS, OUTPUT_FULL, NUMBER, AMBIGUOUS_NUMBER, finish, isBlank,
  isComment, fail, skipBlanks, skipLine,
  BLANK_LINES, COMMENT_LINES, UNRATED_LINES, countSkip,
} from './codes';
import { isMissing, findClosingQuote, unescapeQuotes } from './cells';
import { skipPadding } from './csv';
import { date_read } from './dates';
import { internBlockId } from './ids';
import { isFiniteF32, readNumber } from './number';
import { readKnownValue } from './table';
import { ParseState, stateAt } from './state';

const QUOTE: u32 = 34;
const COMMA: u32 = 44;
const COLON: u32 = 58;
const BLANK: u32 = 32;
/** Offsets in `state` of the start and end of a quoted field's text. */
const FROM: usize = offsetof<ParseState>('notes');
const TO: usize = offsetof<ParseState>('spare');
const ANY_FORM: i32 = 1023;

/** True for a line feed or the delimiter at p. A delimiter of 32 stands for any blank, 58 for two colons. */
@inline
function isSeparator(p: usize, delimiter: u32): bool {
  const c: u32 = load<u8>(p);
  if (c == 10) return true;
  if (delimiter == BLANK) return isBlank(c);
  return c == delimiter && (delimiter != COLON || load<u8>(p, 1) == COLON);
}

/** The first line feed or delimiter from p on, found 16 bytes at a time. */
@inline
function fieldEnd(p: usize, delimiter: u32): usize {
  const a = i8x16.splat(<i8>delimiter), b = delimiter == BLANK ? i8x16.splat(9) : a;
  const feed = i8x16.splat(10);
  while (true) {
    const bytes = v128.load(p);
    const hit = v128.or(v128.or(i8x16.eq(bytes, a), i8x16.eq(bytes, b)), i8x16.eq(bytes, feed));
    const mask = i8x16.bitmask(hit);
    if (mask == 0) {
      p += 16;
      continue;
    }
    p += ctz(mask);
    if (isSeparator(p, delimiter)) break;
    p++;
  }
  return p;
}

/**
 * Returns the address after the quoted field at p, and stores its text's range in the state. Returns 0 if the quotes
 * are literal: they do not close, or other text follows.
 */
function quotedEnd(p: usize, delimiter: u32, state: usize): usize {
  const quote = findClosingQuote(p + 1);
  if (load<u8>(quote) != QUOTE) return 0;
  let next = skipPadding(quote + 1, delimiter);
  if (load<u8>(next) == 13) next++;
  if (delimiter == BLANK && next > quote + 1 && load<u8>(next) != 10) next--;
  if (!isSeparator(next, delimiter)) return 0;
  store<u32>(state, <u32>p + 1, FROM);
  store<u32>(state, <u32>unescapeQuotes(p + 1, quote), TO);
  return next;
}

function isAllDigits(p: usize, end: usize): bool {
  for (; p < end; p++) if (<u32>load<u8>(p) - 48 > 9) return false;
  return true;
}

/**
 * Parses the value [from, to), which may have a decimal comma. Returns a code. marks: optional table of texts with a
 * known value (table.ts); NaN means "not rated".
 */
function readValue(from: usize, to: usize, delimiter: u32, state: usize, marks: usize): i32 {
  if (marks != 0 && readKnownValue(marks, from, to, state + NUMBER)) return DONE;
  let p = readNumber(from, state);
  if (p != 0 && p < to && load<u8>(p) == COMMA && isAllDigits(p + 1, to) && to > p + 1) {
    // "3,5" is read as 3.5. "1,250" is rejected, as it may mean 1.25 or 1250. With semicolons as delimiters, a comma
    // is always a decimal sign.
    if (delimiter != 59 && to - p == 4 && load<u8>(from) != 48) return AMBIGUOUS_NUMBER;
    store<u8>(p, 46);
    const next = readNumber(from, state);
    store<u8>(p, COMMA);
    p = next;
  }
  if (p == 0 || p != to) return BAD_NUMBER;
  return isFiniteF32(<f32>load<f64>(state, NUMBER)) ? DONE : LARGE_NUMBER;
}

/** Byte length of an id. A trailing `.0` after an integer is ignored: tables with missing cells sometimes add it. */
@inline
function idBytes(from: usize, to: usize): i32 {
  const plain = to - from > 2 && load<u16>(to - 2) == 0x302e && isAllDigits(from, to - 2);
  return <i32>(to - from) - (plain ? 2 : 0);
}

/** Reads the time [from, to): a number as it is, or the days of a date; NaN if the text is neither. */
function parseTime(from: usize, to: usize, forms: i32, state: usize): f64 {
  if (readNumber(from, state) == to) return load<f64>(state, NUMBER);
  return date_read(from, to, forms, state) == 0 ? NaN : load<f64>(state, NUMBER);
}

/**
 * Parses the lines of [text, end). With valueField = −1 all values are 1. Skips lines that begin with `comment` (0: no
 * comments), lines of empty fields, and lines whose value means "not rated" (`marks`). Unused fields are ignored, but
 * more than `fields` fields are an error.
 *
 *   user, item   × i32: entries in the block's id tables, `users` and `items`
 *   times        × f64: the field `timeField`, unless that is −1
 *   barredForms  the forms of dates (dates.ts) that a time cannot have
 *   valueOffset  subtracted from each value before it is rounded to f32
 *   lenient      if set, invalid lines are skipped and counted. Lines without a user, an item or a value are
 *                also counted separately
 */
export function parse_named_ratings(
  text: usize, end: usize, state: usize, delimiter: u32, comment: u32, fields: i32, userField: i32,
  itemField: i32, valueField: i32, timeField: i32, lenient: i32, marks: usize, rowsMax: i32, users: usize, items: usize,
  user: usize, item: usize, value: usize, times: usize, valueOffset: f64, barredForms: i32,
): i32 {
  let p = text, line = 0, rows = 0, sum: f64 = 0;
  let lowest: f32 = f32.MAX_VALUE, highest: f32 = -f32.MAX_VALUE;
  let skipped = 0, incomplete = 0, skippedAt: usize = 0, skippedField = 0;
  const width: usize = delimiter == COLON ? 2 : 1;
  for (; p < end; line++) {
    if (isComment(p, comment)) {
      countSkip(state, COMMENT_LINES);
      p = skipLine(p) + 1;
      continue;
    }
    if (rows >= rowsMax) return fail(state, OUTPUT_FULL, p, line, 0);
    const offset = <usize>rows << 2;
    let missing = 7, filled = false, emptyAt: usize = 0, x: f32 = 1, time = NaN;
    let userAt: usize = 0, userBytes = 0, itemAt: usize = 0, itemBytes = 0;
    let code = DONE, errorAt: usize = 0, errorField = 0;
    if (valueField < 0) missing = 3;
    if (delimiter == BLANK) p = skipBlanks(p);
    for (let field = 0;; field++) {
      let from = skipPadding(p, delimiter), to: usize = 0;
      const begin = from;
      p = load<u8>(from) == QUOTE ? quotedEnd(from, delimiter, state) : 0;
      if (p != 0) {
        from = skipBlanks(load<u32>(state, FROM));
        to = load<u32>(state, TO);
      } else {
        p = fieldEnd(from, delimiter);
        to = p;
      }
      while (to > from && (isBlank(load<u8>(to - 1)) || load<u8>(to - 1) == 13)) to--;
      const isRequired = field == userField || field == itemField || field == valueField;
      if (to > from) filled = true;
      if (to > from && !(isRequired && isMissing(from, to))) {
        if (field == userField) {
          userAt = from;
          userBytes = idBytes(from, to);
          missing &= 6;
        } else if (field == itemField) {
          itemAt = from;
          itemBytes = idBytes(from, to);
          missing &= 5;
        } else if (field == valueField) {
          const status = readValue(from, to, delimiter, state, marks);
          if (status == DONE) x = <f32>(load<f64>(state, NUMBER) - valueOffset);
          else if (code == DONE) {
            code = status;
            errorAt = begin;
            errorField = 2;
          }
          missing &= 3;
        } else if (field == timeField) {
          time = parseTime(from, to, ANY_FORM & ~barredForms, state);
        } else if (field >= fields && code == DONE) {
          code = MANY_FIELDS;
          errorAt = begin;
          errorField = fields;
        }
        if (code != DONE && lenient == 0) return fail(state, code, errorAt, line, errorField);
      } else if (emptyAt == 0 && isRequired) {
        emptyAt = begin;
      }
      if (load<u8>(p) == 10) break;
      p += width;
      if (delimiter == BLANK) {
        p = skipBlanks(p);
        if (load<u8>(p) == 13) p++;
        if (load<u8>(p) == 10) break;
      }
    }
    if (filled && missing != 0 && code == DONE) {
      if (emptyAt == 0) emptyAt = load<u8>(p - 1) == 13 ? p - 1 : p;
      if (lenient == 0) return fail(state, EMPTY_FIELD, emptyAt, line, ctz(missing));
      code = EMPTY_FIELD;
      errorAt = emptyAt;
      errorField = ctz(missing);
    }
    p++;
    if (!filled || (code == DONE && isNaN(x))) {
      countSkip(state, filled ? UNRATED_LINES : BLANK_LINES);
      continue;
    }
    if (code != DONE) {
      incomplete += i32(code == EMPTY_FIELD);
      // Reports the first unreadable line if there is one, else the first line with a missing field.
      const isWorse = code != EMPTY_FIELD && skipped == incomplete;
      if (skipped++ > 0 && !isWorse) continue;
      skippedAt = errorAt;
      skippedField = errorField;
      stateAt(state).skippedLine = line;
      stateAt(state).skippedCode = code;
      continue;
    }
    store<i32>(user + offset, internBlockId(users, userAt, userBytes));
    store<i32>(item + offset, internBlockId(items, itemAt, itemBytes));
    store<f32>(value + offset, x);
    if (timeField >= 0) store<f64>(times + (offset << 1), time);
    sum += x;
    lowest = min(lowest, x);
    highest = max(highest, x);
    rows++;
  }
  memory.fill(state + offsetof<ParseState>('lowest'), 0, offsetof<ParseState>('sum') - offsetof<ParseState>('lowest'));
  stateAt(state).at = <u32>skippedAt;
  stateAt(state).dropped = skipped;
  stateAt(state).field = skippedField;
  stateAt(state).lowestItem = incomplete;
  stateAt(state).sum = sum;
  stateAt(state).minimum = lowest;
  stateAt(state).maximum = highest;
  return finish(state, line, rows, rows);
}
