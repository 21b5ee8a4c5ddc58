// Splits lines of delimited text into typed columns (columns.ts). Plain numbers and ISO dates become values, and all
// other cells entries of the column's dictionary, which point into the text.
import { OPEN_QUOTE, finish, isComment, lineEnd, fail, skipLine, BLANK_LINES, COMMENT_LINES, countSkip } from './codes';
import {
  skipRowEnd, loadCellStart, loadCellEnd, trimCellStart, trimCellEnd, hashText, nextCell, setDelimiter, readCell, isSameText,
  isUnquoted, findTextEnd, trimmedEnd, locateVerbatimCell,
} from './cells';
import {
  COLUMN_BYTES, DATE_VALUES, NUMBER_VALUES, TEXT_CELL, classifySpelling, countEntries, loadCells, loadValueType, locateEntry, columnAt,
} from './columns';
import { parseIsoDate } from './dates';
import { parseShortNumber, parseSlowNumber } from './number';
import { UNKNOWN_ULPS, countUlps } from './rounding';
import { stateAt } from './state';

/** Bits of what a pass needs of a field. A cell of a type that is not allowed becomes a text. */
@binding const USED: i32 = 1, NUMBERS: i32 = 2, DATES: i32 = 4;
/** The spelling matters, as for codes of missing values: cells of a text file stay text. */
@binding const SPELLED: i32 = 8;
/** A later kernel splits the cells into words. */
@binding const WORDS: i32 = 16;
/** The cells of a text file are only located, with their blanks. Set for all used fields, or for none. */
@binding const VERBATIM: i32 = 32;
/** The upper half of each spelling gets the result of `countUlps`. A number whose error is unknown stays text. */
@binding const EXACT: i32 = 64;
/** Bytes of a cell, its entry and its spelling. */
@binding const CELL_BYTES: usize = 17;
@binding const SLOT_COUNT: usize = 16384;

/** The `room` that `table_split` needs for a field. */
@binding
@inline
function countRoomBytes(rows: i32): usize {
  return <usize>rows * CELL_BYTES + 7;
}

/** Returns the entry for the text [at, end). `slots` caches recent entries; after a collision a text gets a second one. */
@inline
function internText(column: usize, field: i32, slots: usize, at: usize, end: usize): u32 {
  const slot = slots + (<usize>(hashText(at, end, field) & (SLOT_COUNT - 1)) << 2);
  const count = <u32>countEntries(column);
  let code = load<u32>(slot);
  const known = locateEntry(column, code);
  if (code >= count || load<u32>(known, 4) - load<u32>(known) != <u32>(end - at) || !isSameText(load<u32>(known), at, end - at)) {
    code = count;
    store<u64>(locateEntry(column, code), <u64>at | <u64>end << 32);
    columnAt(column).entryCount = count + 1;
    store<u32>(slot, code);
  }
  return code;
}

/** Stores the trimmed text [at, end) in a row of a column. */
@inline
function storeCell(column: usize, field: i32, row: i32, slots: usize, state: usize, at: usize, end: usize): void {
  const allowed = columnAt(column).allowed, cell = loadCells(column) + (<usize>row << 3);
  let value: f64 = NaN;
  // Numbers begin with a digit, a sign or a point.
  if (<u32>load<u8>(at) - 43 <= 14 && at < end) {
    if ((allowed & NUMBERS) != 0) {
      value = parseShortNumber(at, end);
      const isShort = value == value;
      let ulps = 0;
      if (!isShort) {
        value = parseSlowNumber(at, end, state);
        // Only the text tells long IDs apart.
        if (abs(value) > f64.MAX_SAFE_INTEGER) value = NaN;
        if ((allowed & EXACT) != 0 && value == value) ulps = countUlps(at, end, value);
        if (ulps == UNKNOWN_ULPS) value = NaN;
      }
      if (value == value) {
        store<u8>(<usize>columnAt(column).spellings + row, classifySpelling(at, end, isShort) | ulps << 4);
        if (loadValueType(column) == 0) fixValueType(column, NUMBER_VALUES);
      }
    }
    if (value != value && (allowed & DATES) != 0) {
      value = parseIsoDate(at, end, state);
      if (value == value && loadValueType(column) == 0) fixValueType(column, DATE_VALUES);
    }
  }
  if (value == value) store<f64>(cell, value);
  else store<u64>(cell, TEXT_CELL | internText(column, field, slots, at, end));
}

/** The first value of a column decides its type. */
function fixValueType(column: usize, type: i32): void {
  columnAt(column).valueType = type;
  columnAt(column).allowed = USED | (columnAt(column).allowed & EXACT) | (type == NUMBER_VALUES ? NUMBERS : DATES);
}

/** Counts the line feeds in [text, end). */
export function text_lines(text: usize, end: usize): i32 {
  const feed = i8x16.splat(10);
  let count = 0;
  for (; text + 16 <= end; text += 16) count += popcnt(i8x16.bitmask(i8x16.eq(v128.load(text), feed)));
  for (; text < end; text++) count += i32(load<u8>(text) == 10);
  return count;
}

/**
 * Splits up to `rowsMax` rows of the lines [text, end), and stores the address of the next byte in the state. Cells that
 * a short line lacks are empty. Extra cells must be empty.
 *
 * If the used fields are VERBATIM, their cells are the ranges of `locateVerbatimCell`. A parser has accepted such lines
 * before, perhaps as ratings, so an unclosed quote is text, and cells after the last used one are ignored.
 *
 *   needs     a byte per field
 *   columns   a column per field, written here
 *   lines     rowsMax × i32: the line of each row
 *   slots     16384 × u32
 *   room      countRoomBytes(rowsMax) per used field, for its cells, entries and spellings
 */
export function table_split(
  text: usize, end: usize, state: usize, delimiter: i32, comment: i32, fields: i32, needs: usize, rowsMax: i32,
  columns: usize, lines: usize, slots: usize, room: usize,
): i32 {
  setDelimiter(state, delimiter);
  memory.fill(slots, 0, SLOT_COUNT << 2);
  memory.fill(columns, 0, <usize>fields * COLUMN_BYTES);
  let isVerbatim = false, count = fields;
  for (let field = 0; field < fields; field++) {
    const need: i32 = load<u8>(needs + field), column = columns + <usize>field * COLUMN_BYTES;
    if (need == 0) continue;
    isVerbatim = (need & VERBATIM) != 0;
    if (isVerbatim) count = field + 1;
    columnAt(column).cells = <u32>room;
    columnAt(column).entries = <u32>room + (rowsMax << 3);
    columnAt(column).spellings = <u32>room + (rowsMax << 4);
    columnAt(column).allowed = (need & SPELLED) != 0 ? USED : need;
    room += countRoomBytes(rowsMax) & ~7;
  }
  let p = text, line = 0, rows = 0;
  for (; p < end; line++) {
    let first = p;
    while (load<u8>(first) == 32 || (load<u8>(first) == 9 && delimiter != 9)) first++;
    if (lineEnd(first) != 0 || isComment(first, comment)) {
      countSkip(state, lineEnd(first) != 0 ? BLANK_LINES : COMMENT_LINES);
      p = skipLine(first) + 1;
      continue;
    }
    if (rows == rowsMax) break;
    if (delimiter == 32) p = first;
    let ended = false;
    for (let field = 0, column = columns; field < count; field++, column += COLUMN_BYTES) {
      let at = p, last = p, range: u64 = 0;
      if (!ended) {
        let c: u32 = load<u8>(p), q: usize, mayBeQuoted = false;
        if (c == 32) c = load<u8>(++at);
        if (isUnquoted(c)) {
          q = findTextEnd(at, state);
          last = trimmedEnd(at, q);
        } else {
          q = readCell(p, state, delimiter);
          mayBeQuoted = q != 0;
          if (q == 0) {
            if (!isVerbatim) return fail(state, OPEN_QUOTE, p, line, field);
            q = findTextEnd(at, state);
          }
          at = loadCellStart(state);
          last = loadCellEnd(state);
        }
        if (isVerbatim) range = locateVerbatimCell(p, q, state, mayBeQuoted);
        else if (at < last) {
          last = trimCellEnd(at, last);
          at = trimCellStart(at, last);
        }
        ended = load<u8>(q) == 10;
        p = ended ? q : nextCell(q, delimiter);
        if (delimiter == 32) ended = load<u8>(p) == 10;
      }
      if (columnAt(column).allowed == 0) continue;
      if (isVerbatim) store<u64>(loadCells(column) + (<usize>rows << 3), range);
      else storeCell(column, field, rows, slots, state, at, last);
    }
    p = ended ? p + 1 : isVerbatim ? skipLine(p) + 1 : skipRowEnd(p, state, delimiter, fields, line);
    if (p == 0) return stateAt(state).code;
    store<i32>(lines + (<usize>rows << 2), line);
    rows++;
  }
  stateAt(state).at = <u32>p;
  return finish(state, line, rows, 0);
}
