// Parses dense rows of numbers with at most one column of labels: CSV (RFC 4180), or one value a line.
import { findClosingQuote } from './cells';
import {
  AFTER_QUOTE, BAD_LABEL, BAD_NUMBER, EMPTY_FIELD, FEW_FIELDS, LARGE_NUMBER,
  MANY_FIELDS, OUTPUT_FULL, NUMBER, OPEN_QUOTE, finish, isBlank, lineEnd, fail,
  BLANK_LINES, countSkip,
} from './codes';
import { storeLabel } from './labels';
import { digitAfterZero, isFiniteF32, readNumber, parseShortNumber } from './number';
import { stateAt } from './state';

/** Values of `numeric`. NUMBER_TEXTS are indexed like texts, but each must be a decimal number. */
@binding const TEXT_TARGETS: i32 = 0, NUMBER_TARGETS: i32 = 1, NUMBER_TEXTS: i32 = 2;

const QUOTE: u32 = 34;

/** Skips blanks around a field. A tab is skipped unless it is the delimiter. */
@inline
export function skipPadding(p: usize, delimiter: u32): usize {
  let c: u32 = load<u8>(p);
  while (c == 32 || (c == 9 && delimiter != 9)) c = load<u8>(++p);
  return p;
}

/** Returns the address after the closing quote of the field that opens at p, or 0 if the line ends first. */
function skipQuoted(p: usize): usize {
  const quote = findClosingQuote(p + 1);
  return load<u8>(quote) == QUOTE ? quote + 1 : 0;
}

/** Returns the end of the unquoted text at p, without trailing blanks. */
function skipText(p: usize, delimiter: u32): usize {
  let last = p, c: u32 = load<u8>(p);
  while (c != 10 && c != delimiter && !(delimiter == 32 && c == 9)) {
    if (!isBlank(c) && c != 13) last = p + 1;
    c = load<u8>(++p);
  }
  return last;
}

/**
 * Parses the lines of [text, end), which have `columns` fields. Field `labelColumn` (−1: none) is a label, and the
 * other fields are numbers. A label's text keeps its quotes.
 *
 *   x         rows × stride f32: the first `keep` features, then zeros
 *   target    rows × i32: index of the label; with NUMBER_TARGETS, rows × f32: the label's value
 *   exact     optional, rows × f64: the values of numeric labels before they are rounded
 *   notes     (in the state) 1 if a feature has a leading zero, as in 01234
 */
export function parse_csv(
  text: usize, end: usize, state: usize, delimiter: i32, columns: i32, labelColumn: i32, keep: i32,
  stride: i32, rowsMax: i32, labelsMax: i32, labelBytesMax: i32, labels: usize, numeric: i32,
  target: usize, x: usize, exact: usize,
): i32 {
  const separator = i8x16.splat(<i8>delimiter);
  let p = text, line = 0, rows = 0, bytesOnly = 1, codes: u32 = -1;
  while (p < end) {
    p = skipPadding(p, delimiter);
    const blank = lineEnd(p);
    if (blank != 0) {
      countSkip(state, BLANK_LINES);
      p += blank;
      line++;
      continue;
    }
    if (rows >= rowsMax) return fail(state, OUTPUT_FULL, p, line, 0);
    const row = x + (<usize>rows * stride << 2);
    let k = 0;
    for (let field = 0; field < columns; field++) {
      // Fast path: nearly all fields are short numbers directly followed by the delimiter. It is skipped if the
      // delimiter is a blank, because blanks may repeat.
      const next = delimiter == 32 ? 0 : field <= labelColumn ? labelColumn : columns - 1;
      const first = field, last = min(next, field + keep - k);
      for (let cell = row + (<usize>k << 2); field < last; field++, cell += 4) {
        const stop = p + ctz(i8x16.bitmask(i8x16.eq(v128.load(p), separator)));
        const value = parseShortNumber(p, stop);
        if (value != value) break;
        codes = min(codes, digitAfterZero(p));
        const v = <f32>value;
        store<f32>(cell, v);
        if (bytesOnly != 0 && !(v >= 0 && v <= 255 && v == <f32><i32>v)) bytesOnly = 0;
        p = stop + 1;
      }
      k += field - first;
      p = skipPadding(p, delimiter);
      let c: u32 = load<u8>(p);
      const at = p, quoted = c == QUOTE;
      if (c == delimiter || lineEnd(p) != 0) return fail(state, EMPTY_FIELD, p, line, field);
      if (field == labelColumn) {
        p = quoted ? skipQuoted(p) : skipText(p, delimiter);
        if (p == 0) return fail(state, OPEN_QUOTE, at, line, field);
        if (p == at) return fail(state, EMPTY_FIELD, at, line, field);
        const labelCell = target + (<usize>rows << 2);
        if (numeric != TEXT_TARGETS) {
          const inside: usize = quoted ? 1 : 0;
          if (readNumber(at + inside, state) + inside != p) {
            return fail(state, BAD_LABEL, at, line, field);
          }
          const label = <f32>load<f64>(state, NUMBER);
          if (!isFiniteF32(label)) return fail(state, LARGE_NUMBER, at, line, field);
          store<f32>(labelCell, label);
          if (exact != 0) store<f64>(exact + (<usize>rows << 3), load<f64>(state, NUMBER));
        }
        if (
          numeric != NUMBER_TARGETS &&
          !storeLabel(state, labels, labelsMax, labelBytesMax, at, p, line, field, labelCell)
        ) {
          return stateAt(state).code;
        }
      } else {
        if (quoted) p++;
        codes = min(codes, digitAfterZero(p));
        p = readNumber(p, state);
        if (p == 0) return fail(state, BAD_NUMBER, at, line, field);
        if (quoted && load<u8>(p++) != QUOTE) return fail(state, BAD_NUMBER, at, line, field);
        const v = <f32>load<f64>(state, NUMBER);
        if (!isFiniteF32(v)) return fail(state, LARGE_NUMBER, at, line, field);
        if (k < keep) {
          store<f32>(row + (<usize>k << 2), v);
          if (bytesOnly != 0 && !(v >= 0 && v <= 255 && v == <f32><i32>v)) bytesOnly = 0;
        }
        k++;
      }
      // Nearly always the delimiter follows.
      if (load<u8>(p) == delimiter && delimiter != 32 && field + 1 < columns) {
        p++;
        continue;
      }
      const valueEnd = p;
      p = skipPadding(p, delimiter);
      c = load<u8>(p);
      const ended = lineEnd(p) != 0;
      const separated = !ended && (c == delimiter || (delimiter == 32 && p != valueEnd));
      if (!ended && !separated) {
        const code = quoted ? AFTER_QUOTE : BAD_NUMBER;
        return fail(state, code, quoted ? p : at, line, field);
      }
      if (ended && field + 1 < columns) return fail(state, FEW_FIELDS, p, line, field + 1);
      if (separated && field + 1 == columns) return fail(state, MANY_FIELDS, p, line, columns);
      if (separated && delimiter != 32) p++;
    }
    for (k = min(k, keep); k < stride; k++) store<f32>(row + (<usize>k << 2), 0);
    p += lineEnd(p);
    line++;
    rows++;
  }
  stateAt(state).dropped = 0;
  stateAt(state).bytesOnly = bytesOnly;
  stateAt(state).notes = i32(codes <= 9);
  return finish(state, line, rows, 0);
}
