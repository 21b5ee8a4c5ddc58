// Parses lines of `user item value`: ratings, and the entries of Matrix Market files.
import { toCount } from './bags';
import {
  BAD_COUNT, BAD_ID, BAD_LABEL, BAD_NUMBER, DONE, EMPTY_FIELD, ID_RANGE, LARGE_ID, LARGE_NUMBER,
  MANY_ENTRIES, MANY_FIELDS, NUMBER, ROW_ORDER, finish, isBlank, lineEnd, fail, skipBlanks, skipLine,
  BLANK_LINES, countSkip,
} from './codes';
import { storeLabel } from './labels';
import { isFiniteF32, readNumber } from './number';
import { stateAt } from './state';

/**
 * Separators: 0 is a comma with blanks around it; BLANKS: blanks alone; COLONS: two colons with blanks around them.
 * MATRIX_MARKET: blanks, and no field may follow the value.
 */
@binding const MATRIX_MARKET: i32 = 1;
@binding const BLANKS: i32 = 2;
@binding const COLONS: i32 = 3;

/** True if there is an empty field between two tabs. */
function hasEmptyField(p: usize, end: usize): bool {
  for (; p + 1 < end; p++) if (load<u16>(p) == 0x0909) return true;
  return false;
}

/** Returns the address after the separator at p; p itself if there is no separator, or an empty field follows. */
@inline
function skipSeparator(p: usize, separator: i32): usize {
  const at = p;
  p = skipBlanks(p);
  if (separator == MATRIX_MARKET) return p;
  if (separator == BLANKS) return p - at > 1 && hasEmptyField(at, p) ? at : p;
  const c: u32 = load<u8>(p);
  if (separator != COLONS) return c == 44 ? skipBlanks(p + 1) : p;
  return c == 58 && load<u8>(p, 1) == 58 ? skipBlanks(p + 2) : p;
}

/** Parses the id at p into `out`. Returns the address after its separator, or 0 if the id is invalid. */
function readId(
  p: usize, state: usize, separator: i32, minId: i32, maxId: i32, line: i32, field: i32, out: usize,
): usize {
  const at = p;
  let d = <u32>load<u8>(p) - 48, id: u64 = 0;
  while (d <= 9) {
    // The limit keeps the id from overflowing, whatever the number of digits.
    if (id < 10000000000) id = id * 10 + d;
    d = <u32>load<u8>(++p) - 48;
  }
  const next = skipSeparator(p, separator);
  let code = DONE;
  if (p == at) code = lineEnd(p) != 0 ? EMPTY_FIELD : BAD_ID;
  // 007 is a name: reading it as the number 7 would merge two different ids.
  else if (separator != MATRIX_MARKET && p - at > 1 && load<u8>(at) == 48) code = BAD_ID;
  else if (id > 2147483646) code = LARGE_ID;
  else if (next == p && lineEnd(p) == 0) code = BAD_ID;
  else if (<i32>id < minId || <i32>id > maxId) code = ID_RANGE;
  store<i32>(out, <i32>id);
  if (code == DONE) return next;
  fail(state, code, at, line, field);
  return 0;
}

/**
 * Parses the lines of [text, end). Ids are in [least, userMax] and [least, itemMax]. After the value the rest of a
 * line is skipped, except for Matrix Market.
 *
 *   separator   0 a comma, 1 blanks (Matrix Market), 2 blanks, 3 `::`
 *   fields      3, or 2 if every value is 1
 *   labels      a table of labels, or 0. With a table, values are texts, and `value` gets the labels' numbers, i32
 *   countMax    not 0: values are integers in [0, countMax], and `value` gets them as i32
 *   after       ≥ 0: users are in ascending order, from `after` on
 */
export function parse_ratings(
  text: usize, end: usize, state: usize, separator: i32, fields: i32, least: i32, userMax: i32,
  itemMax: i32, countMax: i32, after: i32, entriesMax: i32, labelsMax: i32, labelBytesMax: i32, labels: usize,
  user: usize, item: usize, value: usize,
): i32 {
  let p = text, line = 0, n = 0;
  let lowUser = i32.MAX_VALUE, highUser = -1, lowItem = i32.MAX_VALUE, highItem = -1;
  let sum: f64 = 0;
  let lowest: f32 = f32.MAX_VALUE, highest: f32 = -f32.MAX_VALUE;
  while (p < end) {
    p = skipBlanks(p);
    let skip = lineEnd(p);
    if (skip != 0) {
      countSkip(state, BLANK_LINES);
      p += skip;
      line++;
      continue;
    }
    if (n >= entriesMax) return fail(state, MANY_ENTRIES, p, line, 0);
    const offset = <usize>n << 2, begin = p;
    p = readId(p, state, separator, least, userMax, line, 0, user + offset);
    if (p == 0) return stateAt(state).code;
    const u = load<i32>(user + offset);
    if (after >= 0) {
      if (u < after) return fail(state, ROW_ORDER, begin, line, after);
      after = u;
    }
    lowUser = min(lowUser, u);
    highUser = max(highUser, u);
    p = readId(p, state, separator, least, itemMax, line, 1, item + offset);
    if (p == 0) return stateAt(state).code;
    const i = load<i32>(item + offset);
    lowItem = min(lowItem, i);
    highItem = max(highItem, i);
    let x: f32 = 1;
    if (fields == 3) {
      if (lineEnd(p) != 0) return fail(state, EMPTY_FIELD, p, line, 2);
      const at = p;
      p = readNumber(p, state);
      const errorCode = labels != 0 ? BAD_LABEL : countMax != 0 ? BAD_COUNT : BAD_NUMBER;
      if (p == 0) return fail(state, errorCode, at, line, 2);
      const next = skipSeparator(p, separator);
      if (next == p && lineEnd(p) == 0 && !isBlank(load<u8>(p))) return fail(state, errorCode, at, line, 2);
      x = <f32>load<f64>(state, NUMBER);
      if (!isFiniteF32(x)) return fail(state, LARGE_NUMBER, at, line, 2);
      if (countMax != 0 && toCount(load<f64>(state, NUMBER), countMax) < 0) {
        return fail(state, BAD_COUNT, at, line, 2);
      }
      if (labels != 0) {
        const slot = value + offset;
        if (!storeLabel(state, labels, labelsMax, labelBytesMax, at, p, line, 2, slot)) {
          return stateAt(state).code;
        }
      }
      p = next;
    }
    if (countMax != 0) store<i32>(value + offset, <i32>x);
    else if (labels == 0) store<f32>(value + offset, x);
    sum += x;
    lowest = min(lowest, x);
    highest = max(highest, x);
    if (separator == MATRIX_MARKET && lineEnd(p) == 0) return fail(state, MANY_FIELDS, p, line, fields);
    p = skipLine(p) + 1;
    line++;
    n++;
  }
  stateAt(state).lowest = lowUser;
  stateAt(state).highest = highUser;
  stateAt(state).dropped = 0;
  stateAt(state).lowestItem = lowItem;
  stateAt(state).highestItem = highItem;
  stateAt(state).sum = sum;
  stateAt(state).minimum = lowest;
  stateAt(state).maximum = highest;
  return finish(state, line, n, n);
}
