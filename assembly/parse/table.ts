// Parses tables with columns of any kind. table_encode reads rows according to a plan, which TypeScript writes once the
// column kinds are known (src/data/table/plan.ts). table_words collects the words of a column.
import {
  EMPTY_FIELD, LARGE_NUMBER, OUTPUT_FULL, NUMBER, OPEN_QUOTE, finish, isComment, lineEnd,
  fail, skipLine,
} from './codes';
import {
  skipRowEnd, loadCellStart, loadCellEnd, trimCellStart, trimCellEnd, increment, hashText, isMissing, isMissingLabel, nextCell, setDelimiter, readCell, isSameText,
  isUnquoted, findTextEnd, trimmedEnd,
} from './cells';
import { date_read, toLocalDays, extractDatePart } from './dates';
import { parseFormattedNumber } from './formatted-number';
import { parseEitherDecimal, parseMeasureEitherDecimal, splitMeasure, loadUnitStart, loadUnitEnd } from './measures';
import { parseHours } from './times';
import { storeLabel } from './labels';
import { log64 } from '../math';
import { isFiniteF32, parseNumber, subtractOffset } from './number';
import { parseBoolean, normalizeSpelling } from './spellings';
import { toAscii, asciiBuffer } from './to-ascii';
import { text_bag, word_documents } from './words';
import { shiftToZone } from './zones';

/** Offsets in `state` of text_bag's buffers (words.ts): `word` and `found`. */
const WORD: usize = 2048;
const COUNTERS: usize = 2032;

/** Address of a thread's `where` array in a table of words (words.ts). */
@inline
function threadPositions(table: usize, thread: i32): usize {
  return <usize>load<u32>(table, 52) + ((<usize>thread * <usize>load<u32>(table, 24)) << 2);
}

/** Adds the words of a column to a table of words, and counts the cells in which each word occurs. */
export function table_words(
  text: usize, end: usize, state: usize, delimiter: i32, comment: i32, column: i32, table: usize,
  thread: i32, entriesMax: i32, index: usize, counts: usize,
): i32 {
  let p = text, line = 0, rows = 0;
  store<i64>(state, 0, COUNTERS);
  for (; p < end; line++) {
    let first = p;
    while (load<u8>(first) == 32 || (load<u8>(first) == 9 && delimiter != 9)) first++;
    if (lineEnd(first) != 0 || isComment(first, comment)) {
      p = skipLine(first) + 1;
      continue;
    }
    if (delimiter == 32) p = first;
    for (let field = 0; load<u8>(p) != 10; field++) {
      const q = readCell(p, state, delimiter);
      if (q == 0) return fail(state, OPEN_QUOTE, p, line, field);
      if (field == column) {
        const wordCount = text_bag(
          loadCellStart(state), loadCellEnd(state), table, threadPositions(table, thread), state + WORD, state + COUNTERS,
          entriesMax, index, counts,
        );
        word_documents(wordCount, table, index);
      }
      p = load<u8>(q) == 10 ? q : nextCell(q, delimiter);
    }
    p++;
    rows++;
  }
  return finish(state, line, rows, 0);
}

/**
 * The plan has a 32-byte record for each column of the file, with the operation on its cells. Further operations on the
 * same cells have their records after these, in a linked list.
 */
//    0 i32 operation      4 i32 output column, or −1
//    8 i32 decimal sign, or date forms, or 1 if every text is a label
//   12 i32 indicator column for missing cells, or −1      16 i32 flags (below), except for AS_WORDS
//   28 i32 next record of the cell + 1, or 0
/** The decimal sign or date form in field 8 applies only to ambiguous texts. Other texts may have any form. */
const RECORDED: i32 = 1;
/** Times are read as hours: 14:30 is 14.5. */
const TIMES: i32 = 2;
/** 59:30 is 59 minutes and 30 seconds. */
const MINUTES: i32 = 4;
/** Any cell, even a number, may be a code for a missing value. */
const CODES: i32 = 8;
/** Rows in which this cell is missing are skipped, like rows without a label. */
const REQUIRED: i32 = 16;
/** The label is a date. */
const DATED: i32 = 32;
/** A date part is one-hot encoded. */
const ONE_HOT: i32 = 64;
/** The f64 in field 20 is subtracted from a number or date. The statistics are those of the differences. */
const SHIFTED: i32 = 128;
/** A date part is that of the wall-clock time in the column's zone, not in the offset of each text. */
const ZONED: i32 = 256;
/** The flags from this bit on are the distance from a date's record to its zone (zones.ts), in records; 0: none. */
const ZONE_SHIFT: i32 = 9;
const SKIP: i32 = 0;
const AS_NUMBER: i32 = 1;
const AS_TEXT: i32 = 2;
const AS_DATE: i32 = 3;
const AS_LABEL: i32 = 4;
const AS_NUMBER_LABEL: i32 = 5;
/** The cell identifies the row. Field 8 (i32) has bits: 1 for the row's id, 2 for its group. */
const AS_ID: i32 = 6;
/**
 * Bag of words, with one output column per word, starting at the column in field 4. Fields: 8 i32 map, 16 u32 table of
 * words, 20 i32 shift, 24 i32 number of words.
 */
const AS_WORDS: i32 = 7;
/** A part of the date that the column's first record has parsed. Field 8 (i32): which part (dates.ts). */
const AS_PART: i32 = 8;
/** Days between two dates. Fields 8 and 20 (i32): the records of the first and the second date. */
const AS_SINCE: i32 = 9;
/** The line is not a data row if this cell has one of the texts registered with table_know. */
const AS_ROW: i32 = 10;
const PLAN: usize = 32;

/** All forms of dates.ts except bare years: a stray 12 is a typo, not a year. */
const ANY_DATE: i32 = 895;

/**
 * Values of `gaps`, for missing cells: IMPUTE_MISSING imputes them later, 1 skips the row, REJECT_MISSING is an error.
 */
const IMPUTE_MISSING: i32 = 0;
const REJECT_MISSING: i32 = 2;

/** Statistics that `table_encode` keeps, 96 bytes per record of the plan. Previous values let rollBackLine undo a line. */
//    0 f64 sum   8 f64 count of numbers   16 i32 unreadable cells
//   20 i32 line, 24 u32 address, 28 i32 bytes of the first unreadable cell
//   32 f64 previous sum   40 i32 line of the last number + 1
//   48 f64 minimum   56 f64 maximum   64 f64 the last date
//   72 f64 previous minimum   80 f64 previous maximum   88 i32, 92 i32 lines that changed them + 1
const STATS_BYTES: usize = 96;
const DATE: usize = 64;

/** Adds a number from this line to its record's statistics. */
@inline
function addNumber(stats: usize, value: f64, line: i32): void {
  const before = load<f64>(stats);
  store<f64>(stats, before + value);
  store<f64>(stats, load<f64>(stats, 8) + 1, 8);
  store<f64>(stats, before, 32);
  store<i32>(stats, line + 1, 40);
  if (value < load<f64>(stats, 48)) {
    store<f64>(stats, load<f64>(stats, 48), 72);
    store<f64>(stats, value, 48);
    store<i32>(stats, line + 1, 88);
  }
  if (value > load<f64>(stats, 56)) {
    store<f64>(stats, load<f64>(stats, 56), 80);
    store<f64>(stats, value, 56);
    store<i32>(stats, line + 1, 92);
  }
}

/** Removes the numbers of a skipped line from the statistics, so that they do not change the means. */
function rollBackLine(allStats: usize, records: i32, line: i32): void {
  for (let stats = allStats, end = allStats + <usize>records * STATS_BYTES; stats < end; stats += STATS_BYTES) {
    if (load<i32>(stats, 40) != line + 1) continue;
    store<f64>(stats, load<f64>(stats, 32));
    store<f64>(stats, load<f64>(stats, 8) - 1, 8);
    if (load<i32>(stats, 88) == line + 1) store<f64>(stats, load<f64>(stats, 72), 48);
    if (load<i32>(stats, 92) == line + 1) store<f64>(stats, load<f64>(stats, 80), 56);
  }
}

/** Hash table of the plan's known texts: 0 i32 count   4 i32 slots − 1   64 … slots */
const KNOWN_SLOTS: usize = 64;
const KNOWN: usize = 32;

/**
 * Special values of `to` for known texts in a numeric column. MISSING: the text means a missing value. UNIT: it is the
 * column's unit. VALUE: it stands for a number.
 */
const MISSING: i32 = -2;
const UNIT: i32 = -3;
const VALUE: i32 = -4;

/**
 * Registers the text [at, at + bytes) for a column of the file: a cell with this text sets output column `to` to
 * `value`. The table's slots must start at 0.
 */
export function table_know(
  table: usize, column: i32, at: usize, bytes: i32, to: i32, value: f64,
): void {
  const mask: u64 = load<u32>(table, 4), entries = table + KNOWN_SLOTS + (<usize>(mask + 1) << 2);
  const hash = hashText(at, at + bytes, column), entryCount = load<i32>(table);
  let slot = hash & mask;
  while (load<i32>(table + KNOWN_SLOTS + (<usize>slot << 2)) != 0) slot = (slot + 1) & mask;
  const record = entries + <usize>entryCount * KNOWN;
  store<u32>(record, <u32>at);
  store<i32>(record, bytes, 4);
  store<u64>(record, hash, 8);
  store<i32>(record, column, 16);
  store<i32>(record, to, 20);
  store<f64>(record, value, 24);
  store<i32>(table + KNOWN_SLOTS + (<usize>slot << 2), entryCount + 1);
  store<i32>(table, entryCount + 1);
}

/** Returns the entry of a text of a column, or 0 if it is unknown. */
export function findKnownText(table: usize, column: i32, at: usize, end: usize): usize {
  const mask: u64 = load<u32>(table, 4), entries = table + KNOWN_SLOTS + (<usize>(mask + 1) << 2);
  const hash = hashText(at, end, column), bytes = end - at;
  let slot = hash & mask, entry = load<i32>(table + KNOWN_SLOTS + (<usize>slot << 2));
  while (entry != 0) {
    const record = entries + <usize>(entry - 1) * KNOWN;
    if (load<u64>(record, 8) == hash && load<i32>(record, 4) == <i32>bytes) {
      if (load<i32>(record, 16) == column && isSameText(load<u32>(record), at, bytes)) return record;
    }
    slot = (slot + 1) & mask;
    entry = load<i32>(table + KNOWN_SLOTS + (<usize>slot << 2));
  }
  return 0;
}

/** Looks up the text [at, end) under column 0, and writes its value (f64) to `to`. Returns false if it is unknown. */
export function readKnownValue(table: usize, at: usize, end: usize, to: usize): bool {
  const entry = findKnownText(table, 0, at, end);
  if (entry != 0) store<f64>(to, load<f64>(entry, 24));
  return entry != 0;
}

function recordUnreadable(stats: usize, at: usize, end: usize, line: i32): void {
  if (load<i32>(stats, 16) == 0) {
    store<i32>(stats, line, 20);
    store<u32>(stats, <u32>at, 24);
    store<i32>(stats, <i32>(end - at), 28);
  }
  increment(stats + 16);
}

/**
 * Parses the cell [at, end) as a number, or returns NaN. The cell must use the decimal sign or date form given in its
 * plan record, `step`. With the flag RECORDED other forms are accepted too, and the given one is only tried first.
 */
function parseCellValue(
  at: usize, end: usize, step: usize, table: usize, column: i32, state: usize,
): f64 {
  const form = load<i32>(step, 8), flags = load<i32>(step, 16), isRecorded = (flags & RECORDED) != 0;
  const asciiEnd = toAscii(at, end, state);
  if (asciiEnd != 0) {
    at = asciiBuffer(state);
    end = asciiEnd;
  }
  if (load<i32>(step) == AS_DATE || (flags & DATED) != 0) {
    const isDate = date_read(at, end, form, state) != 0 || (isRecorded && date_read(at, end, ANY_DATE, state) != 0);
    if (!isDate) return NaN;
    const days = load<f64>(state, NUMBER), zone = <usize>(flags >>> ZONE_SHIFT) * PLAN;
    return zone == 0 ? days : shiftToZone(days, at, end, step + zone);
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

/**
 * Parses the lines [text, end) according to a plan. Dense rows go to x, as rows × stride f32. With stride 0 rows are
 * sparse, with entries in the order of the file's columns. Missing values are NaN, and are imputed later. If the output
 * is full, it stops early and stores the address of the next byte in the state.
 *
 *   labelled   1: rows without a label are skipped; 0: they get the label −1 or NaN
 *   gaps       what happens to rows with other missing cells
 *   records    number of records in the plan
 *   ids        rowsMax × 2 u32: start and end of each row's id; followed by the same for its group
 *   exact      `exactCount` arrays of rowsMax × f64, for labels before they are rounded: the numeric label, or the
 *              output columns from `exactFrom` on, which are several targets
 */
export function table_encode(
  text: usize, end: usize, state: usize, delimiter: i32, comment: i32, columns: i32, records: i32, plan: usize,
  table: usize, thread: i32, stride: i32, labelled: i32, gaps: i32, rowsMax: i32, entriesMax: i32, labelsMax: i32, labelBytesMax: i32,
  labels: usize, tallies: usize, target: usize, rowStart: usize, index: usize, x: usize, ids: usize,
  exact: usize, exactFrom: i32, exactCount: i32,
): i32 {
  let p = text, line = 0, rows = 0, n = 0, bytesOnly = 1, unlabelled = 0, incomplete = 0;
  store<i64>(state, 0, COUNTERS);
  setDelimiter(state, delimiter);
  memory.fill(tallies, 0, <usize>records * STATS_BYTES);
  for (let stats = tallies, last = tallies + <usize>records * STATS_BYTES; stats < last; stats += STATS_BYTES) {
    store<f64>(stats, Infinity, 48);
    store<f64>(stats, -Infinity, 56);
  }
  const sparse = stride == 0;
  if (sparse) store<i32>(rowStart, 0);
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
    if (rows >= rowsMax || n + 2 * records > entriesMax) break;
    const row = x + (<usize>rows * stride << 2), labelCell = target + (<usize>rows << 2);
    for (let cells = row, rowEnd = row + (<usize>stride << 2); cells < rowEnd; cells += 16) {
      v128.store(cells, i64x2.splat(0));
    }
    store<i32>(labelCell, -1);
    for (let t = 0; t < exactCount; t++) store<f64>(exact + (<usize>(t * rowsMax + rows) << 3), NaN);
    const id = ids + (<usize>rows << 3), group = id + (<usize>rowsMax << 3);
    store<u64>(id, 0);
    store<u64>(group, 0);
    const entries = n;
    let ended = false, hasLabel = labelled == 0, isComplete = true, isRow = true;
    for (let column = 0; column < columns; column++) {
      // If a line has too few cells, the missing ones are empty.
      let at = p, last = p;
      if (!ended) {
        let c: u32 = load<u8>(p), q: usize;
        if (c == 32) c = load<u8>(++at);
        if (isUnquoted(c)) {
          q = findTextEnd(at, state);
          last = trimmedEnd(at, q);
        } else {
          q = readCell(p, state, delimiter);
          if (q == 0) return fail(state, OPEN_QUOTE, p, line, column);
          at = loadCellStart(state);
          last = loadCellEnd(state);
        }
        if (at < last) {
          last = trimCellEnd(at, last);
          at = trimCellStart(at, last);
        }
        ended = load<u8>(q) == 10;
        p = ended ? q : nextCell(q, delimiter);
        if (delimiter == 32) ended = load<u8>(p) == 10;
      }
      for (let record = column, next = 0; record >= 0; record = next - 1) {
        const step = plan + <usize>record * PLAN, stats = tallies + <usize>record * STATS_BYTES;
        const operation = load<i32>(step), to = load<i32>(step, 4), form = load<i32>(step, 8);
        const flags = operation == AS_WORDS ? 0 : load<i32>(step, 16);
        next = load<i32>(step, 28);
        if (operation == SKIP) continue;
        if (operation == AS_ROW) {
          if (findKnownText(table, record, at, last) != 0) isRow = false;
          continue;
        }
        if (operation == AS_ID) {
          const both = <u64>at | <u64>last << 32;
          if (form & 1) store<u64>(id, both);
          if (form & 2) store<u64>(group, both);
          continue;
        }
        if (operation == AS_LABEL) {
          if (at == last || (form == 0 && isMissingLabel(at, last))) continue;
          if (flags != 0 && findKnownText(table, record, at, last) != 0) continue;
          if (!storeLabel(state, labels, labelsMax, labelBytesMax, at, last, line, column, labelCell)) {
            return load<i32>(state);
          }
          hasLabel = true;
          continue;
        }
        if (operation == AS_WORDS) {
          const words: usize = load<u32>(step, 16), map: usize = load<u32>(step, 8), shift = load<i32>(step, 20);
          const wordCount = text_bag(
            at, last, words, threadPositions(words, thread), state + WORD, state + COUNTERS, entriesMax - n,
            index + (<usize>n << 2), x + (<usize>n << 2),
          );
          if (wordCount < 0) return fail(state, OUTPUT_FULL, at, line, column);
          for (let i = n, all = n + wordCount; i < all; i++) {
            const word = load<i32>(index + (<usize>i << 2)), occurrences = load<i32>(x + (<usize>i << 2));
            const wordColumn = (map == 0 ? word : load<i32>(map + (<usize>word << 2))) - shift;
            if (wordColumn < 0 || wordColumn >= load<i32>(step, 24)) continue;
            store<i32>(index + (<usize>n << 2), to + wordColumn);
            store<f32>(x + (<usize>n << 2), <f32>occurrences);
            n++;
          }
          continue;
        }
        const plain = form == 46 && (operation == AS_NUMBER || operation == AS_NUMBER_LABEL);
        let value: f64 = plain ? parseNumber(at, last, state) : NaN, out = to, missing = false;
        if (operation == AS_PART || operation == AS_SINCE) {
          const date = operation == AS_SINCE ? load<i32>(step, 20) : column;
          value = load<f64>(tallies + <usize>date * STATS_BYTES, DATE);
          if (operation == AS_SINCE) value -= load<f64>(tallies + <usize>form * STATS_BYTES, DATE);
          else value = extractDatePart((flags & ZONED) != 0 ? value : toLocalDays(value, at, last), form);
          if ((flags & ONE_HOT) != 0) {
            if (value != value) continue;
            out += <i32>value;
            value = 1;
          }
        } else if (value != value || (flags & CODES) != 0) {
          let entry: usize = operation == AS_TEXT || flags != 0 ? findKnownText(table, record, at, last) : 0;
          if (entry == 0 && operation == AS_TEXT) entry = findKnownText(table, record, at, normalizeSpelling(at, last));
          const isCode = entry != 0 && load<i32>(entry, 20) == MISSING;
          if (isCode) value = NaN;
          if (entry != 0 && load<i32>(entry, 20) == VALUE) value = load<f64>(entry, 24);
          if (isCode || operation != AS_TEXT) entry = 0;
          missing = isCode || (entry == 0 && value != value && isMissing(at, last));
          if (missing && gaps != IMPUTE_MISSING && (flags & REQUIRED) == 0) {
            if (gaps == REJECT_MISSING) return fail(state, EMPTY_FIELD, at, line, column);
            isComplete = false;
          }
          if (entry != 0) {
            out = load<i32>(entry, 20);
            value = load<f64>(entry, 24);
          } else if (value != value) {
            if (operation != AS_TEXT && !missing) {
              value = parseCellValue(at, last, step, table, record, state);
            }
            if (value != value && !missing) recordUnreadable(stats, at, last, line);
            // Missing booleans are imputed with their mean later. Categories have a column for missing cells; an
            // unknown category sets no column.
            if (operation == AS_TEXT && to < 0) {
              out = missing ? load<i32>(step, 12) : -1;
              if (out < 0) continue;
              value = 1;
            }
          }
        }
        const filled = value == value;
        if (operation == AS_DATE) store<f64>(stats, value, DATE);
        if ((flags & SHIFTED) != 0) value = subtractOffset(value, load<f64>(step, 20), at, last);
        // Skips the row if a required cell has no value. An unknown text is kept: it may be a new class.
        if (!filled && (flags & REQUIRED) != 0 && (missing || operation != AS_TEXT)) hasLabel = false;
        if (filled) {
          if (!isFiniteF32(<f32>value)) return fail(state, LARGE_NUMBER, at, line, column);
          if (to >= 0) addNumber(stats, value, line);
        }
        if (operation == AS_NUMBER_LABEL) {
          store<f32>(labelCell, <f32>value);
          if (exactCount != 0) store<f64>(exact + (<usize>rows << 3), value);
          if (filled) hasLabel = true;
          continue;
        }
        if (<u32>(out - exactFrom) < <u32>exactCount) {
          store<f64>(exact + (<usize>((out - exactFrom) * rowsMax + rows) << 3), value);
        }
        const v = <f32>value;
        if (bytesOnly != 0 && !(v >= 0 && v <= 255 && v == <f32><i32>v)) bytesOnly = 0;
        if (!sparse) store<f32>(row + (<usize>out << 2), v);
        else if (v != 0) {
          store<i32>(index + (<usize>n << 2), out);
          store<f32>(x + (<usize>n << 2), v);
          n++;
        }
        const flag = load<i32>(step, 12);
        if (!filled && flag >= 0) {
          if (!sparse) store<f32>(row + (<usize>flag << 2), 1);
          else {
            store<i32>(index + (<usize>n << 2), flag);
            store<f32>(x + (<usize>n << 2), 1);
            n++;
          }
        }
      }
    }
    p = ended ? p + 1 : skipRowEnd(p, state, delimiter, columns, line);
    if (p == 0) return load<i32>(state);
    line++;
    if (!isRow || !hasLabel || !isComplete) {
      rollBackLine(tallies, records, line - 1);
      n = entries;
      if (isRow && hasLabel) incomplete++;
      else if (isRow) unlabelled++;
      continue;
    }
    rows++;
    if (sparse) store<i32>(rowStart + (<usize>rows << 2), n);
  }
  store<u32>(state, <u32>p, 4);
  store<i32>(state, unlabelled, 28);
  store<i32>(state, incomplete, 36);
  store<i32>(state, bytesOnly, 44);
  return finish(state, line, rows, n);
}

/** Replaces NaN in dense rows by the mean of the column. means: an f32 for each column. */
export function table_fill_rows(rows: i32, columns: i32, stride: i32, means: usize, x: usize): void {
  for (let i = 0; i < rows; i++) {
    const row = x + (<usize>i * stride << 2);
    for (let j = 0; j < columns; j += 4) {
      const cells = row + (<usize>j << 2), v = v128.load(cells), gaps = f32x4.ne(v, v);
      if (!v128.any_true(gaps)) continue;
      v128.store(cells, v128.bitselect(v128.load(means + (<usize>j << 2)), v, gaps));
    }
  }
}

/** Like table_fill_rows, for n entries of sparse rows. */
export function table_fill_entries(n: i32, means: usize, index: usize, value: usize): void {
  for (let i = 0; i < n; i++) {
    const cell = value + (<usize>i << 2), v = load<f32>(cell);
    if (v != v) store<f32>(cell, load<f32>(means + (<usize>load<i32>(index + (<usize>i << 2)) << 2)));
  }
}

/**
 * Applies TF-IDF to the word columns [first, first + count) of sparse rows: each count n becomes (1 + ln n) · rarity,
 * and each row's word values are then scaled to unit L2 norm.
 */
export function table_weigh(
  rows: i32, rowStart: usize, index: usize, value: usize, first: i32, count: i32, rarity: usize,
): void {
  for (let i = 0; i < rows; i++) {
    const from = <usize>load<i32>(rowStart + (<usize>i << 2)) << 2, end = <usize>load<i32>(rowStart + (<usize>i << 2), 4) << 2;
    let squares: f64 = 0;
    for (let at = from; at < end; at += 4) {
      const word = load<i32>(index + at) - first;
      if (word < 0 || word >= count) continue;
      const tfIdf = (1 + log64(<f64>load<f32>(value + at))) * <f64>load<f32>(rarity + (<usize>word << 2));
      store<f32>(value + at, <f32>tfIdf);
      squares += tfIdf * tfIdf;
    }
    const inverse = squares > 0 ? 1 / sqrt(squares) : 0;
    for (let at = from; at < end; at += 4) {
      const word = load<i32>(index + at) - first;
      if (word >= 0 && word < count) store<f32>(value + at, <f32>(inverse * <f64>load<f32>(value + at)));
    }
  }
}

/** Loads values [j, j + 4) of a row of f32 or u8, as f32. */
@inline
function loadFour(row: usize, j: i32, bytes: bool): v128 {
  if (!bytes) return v128.load(row + (<usize>j << 2));
  const four = i16x8.extend_low_i8x16_u(v128.load32_zero(row + j));
  return f32x4.convert_i32x4_s(i32x4.extend_low_i16x8_u(four));
}

/** Adds up the columns of dense rows, which have `stride` numbers, in `sums` (f64). bytes = 1: rows of u8. */
export function table_sums(rows: i32, stride: i32, bytes: i32, x: usize, sums: usize): void {
  for (let i = 0; i < rows; i++) {
    const row = x + <usize>i * stride * (bytes != 0 ? 1 : 4);
    for (let j = 0; j < stride; j += 4) {
      const v = loadFour(row, j, bytes != 0), sum = sums + (<usize>j << 3);
      const low = f64x2.promote_low_f32x4(v);
      const high = f64x2.promote_low_f32x4(i32x4.shuffle(v, v, 2, 3, 2, 3));
      v128.store(sum, f64x2.add(v128.load(sum), low));
      v128.store(sum, f64x2.add(v128.load(sum, 16), high), 16);
    }
  }
}

/** Adds a number to its column's sums: Σ weight · number, and the sum of the weights of missing numbers. */
@inline
function addWeighted(sum: usize, weight: f64, v: f64): void {
  if (v == v) store<f64>(sum, load<f64>(sum) + weight * v);
  else store<f64>(sum, load<f64>(sum, 8) + weight, 8);
}

/**
 * Computes the sums for weighted means of dense rows. A row's weight is its value in column `weight`; rows without a
 * positive weight are skipped. sums: two f64 per column, as in `addWeighted`, then Σ weight. bytes = 1: rows of u8.
 */
export function table_weighted_rows(
  rows: i32, columns: i32, stride: i32, bytes: i32, x: usize, weight: i32, sums: usize,
): void {
  const weightSum = sums + (<usize>columns << 4);
  for (let i = 0; i < rows; i++) {
    const row = x + <usize>i * stride * (bytes != 0 ? 1 : 4);
    const rowWeight: f64 = bytes != 0 ? load<u8>(row + weight) : load<f32>(row + (<usize>weight << 2));
    if (!(rowWeight > 0)) continue;
    store<f64>(weightSum, load<f64>(weightSum) + rowWeight);
    for (let j = 0; j < columns; j++) {
      const v: f64 = bytes != 0 ? load<u8>(row + j) : load<f32>(row + (<usize>j << 2));
      addWeighted(sums + (<usize>j << 4), rowWeight, v);
    }
  }
}

/** Like table_weighted_rows, for sparse rows. */
export function table_weighted_entries(
  rows: i32, columns: i32, rowStart: usize, index: usize, value: usize, weight: i32, sums: usize,
): void {
  const weightSum = sums + (<usize>columns << 4);
  for (let i = 0; i < rows; i++) {
    const from = load<i32>(rowStart + (<usize>i << 2)), end = load<i32>(rowStart + (<usize>i << 2), 4);
    let rowWeight: f64 = 0;
    for (let at = from; at < end; at++) {
      if (load<i32>(index + (<usize>at << 2)) == weight) rowWeight = load<f32>(value + (<usize>at << 2));
    }
    if (!(rowWeight > 0)) continue;
    store<f64>(weightSum, load<f64>(weightSum) + rowWeight);
    for (let at = from; at < end; at++) {
      const column = <usize>load<i32>(index + (<usize>at << 2));
      addWeighted(sums + (column << 4), rowWeight, load<f32>(value + (<usize>at << 2)));
    }
  }
}
