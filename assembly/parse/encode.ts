// Encodes a batch of typed columns (columns.ts) as rows, by a plan (plan.ts). Each text of a dictionary is interpreted
// once, and the columns are read one after the other:
//
//   1. read      each record of the plan: cells ──▶ its values and output columns; effects on the rows
//   2. number    the rows that are kept
//   3. write     tallies, labels and ids; dense rows by column, or sparse rows by row
import { EMPTY_FIELD, LARGE_NUMBER, OUTPUT_FULL, fail, finish } from './codes';
import { increment, isMissingLabel, packLowercase } from './cells';
import { COLUMN_BYTES, INSTANT_VALUES, countEntries, findLine, loadCells, loadValueType, locateEntry, locateRowEntry } from './columns';
import { toLocalDays, extractDateParts } from './dates';
import { storeLabel } from './labels';
import { isFiniteF32, subtractOffset } from './number';
import { loadPair, maxLane, minLane, sumLanes } from './pairs';
import {
  AS_ABSENT, AS_DATE, AS_ID, AS_LABEL, AS_NUMBER_LABEL, AS_PART, AS_SINCE, AS_TEXT, AS_WORDS, EVERY_TEXT, INCOMPLETE, KEEPS_NA, MEANING,
  ONE_HOT, ONLY_PLAIN, PLAN, SHIFTED, SKIP, UNLABELLED, UNREADABLE, ZONED, findZone, interpretText, parsesCells,
} from './plan';
import { findKnownText, prefetchKnownTexts } from './table';
import { text_bag, word_documents } from './words';
import { shiftInstant } from './zones';
import { stateAt } from './state';

/** Offsets in `state` of text_bag's buffers (words.ts): `word` and `found`. */
const WORD: usize = 2048;
const COUNTERS: usize = 2032;


/** What a record of the plan has met. */
@binding
@unmanaged
class Tally {
  sum: f64;
  numbers: f64;
  /** The number of unreadable cells, and the first one. */
  unread: i32;
  unreadLine: i32;
  unreadAt: u32;
  unreadBytes: i32;
  minimum: f64;
  maximum: f64;
  /** Addresses of an element per row: f64 values; i32 output columns, 0 if all are the plan's; f64 dates. */
  values: u32;
  outputs: u32;
  days: u32;
  /** For a record that parses its cells: its column, and the address of an i32 row for each unreadable cell. Else 0. */
  column: u32;
  unreadRows: u32;
}

@inline
function tallyAt(at: usize): Tally {
  return changetype<Tally>(at);
}

@binding const TALLY: usize = offsetof<Tally>() + 7 & ~7;
/** Bytes of `work` per row and record, for the three arrays of a tally. */
const WORK: usize = 20;

/** Bytes of `work` for each of rows + 1 rows. */
@binding
function countWorkBytes(records: i32): usize {
  return WORK * <usize>(records + 1) + 1;
}

/** Offset in `work` of an i32 for each row: its position among the kept rows, or −1. */
@binding
function locateKeptIndex(rows: i32, records: i32): usize {
  return <usize>(rows + 1) * MEANING + <usize>records * <usize>((rows + 1) & ~1) * WORK;
}

/** Counts the words of the text in a row of a column. Returns the number of entries, or −1 if they do not fit. */
@inline
function bagRowWords(column: usize, row: i32, table: usize, thread: i32, state: usize, entriesMax: i32, index: usize, counts: usize): i32 {
  const entry = locateRowEntry(column, row);
  // The thread's `where` array in the table of words.
  const where = <usize>load<u32>(table, 52) + ((<usize>thread * <usize>load<u32>(table, 24)) << 2);
  return text_bag(load<u32>(entry), load<u32>(entry, 4), table, where, state + WORD, state + COUNTERS, entriesMax, index, counts);
}

/** Adds the words of a column of texts to a table of words, and counts the cells in which each word occurs. */
export function table_words(
  rows: i32, column: usize, state: usize, table: usize, thread: i32, entriesMax: i32, index: usize, counts: usize,
): void {
  store<i64>(state, 0, COUNTERS);
  for (let row = 0; row < rows; row++) {
    word_documents(bagRowWords(column, row, table, thread, state, entriesMax, index, counts), table, index);
  }
}

/** Records an error in a row of a column, unless an earlier row has one. The state has its row until the call ends. */
function failInRow(state: usize, code: i32, column: usize, row: i32, field: i32): void {
  if (row >= stateAt(state).lines) return;
  const isText = isNaN(load<f64>(loadCells(column) + (<usize>row << 3)));
  fail(state, code, isText ? <usize>load<u32>(locateRowEntry(column, row)) : 0, row, field);
}

@inline
function addEffects(effects: usize, row: i32, more: i32): void {
  store<u8>(effects + row, load<u8>(effects + row) | more);
}

function recordUnreadable(tally: usize, entry: usize, row: i32, line: i32): void {
  const rows: usize = tallyAt(tally).unreadRows;
  if (rows != 0) store<i32>(rows + (<usize>tallyAt(tally).unread << 2), row);
  if (tallyAt(tally).unread == 0) {
    tallyAt(tally).unreadLine = line;
    tallyAt(tally).unreadAt = load<u32>(entry);
    tallyAt(tally).unreadBytes = load<u32>(entry, 4) - load<u32>(entry);
  }
  increment(tally + offsetof<Tally>('unread'));
}

/** Writes the value of each row to `values`, and its output column to `outputs` unless that is 0. */
function gatherMeanings(
  rows: i32, column: usize, field: i32, meanings: usize, lines: usize, state: usize, tally: usize, values: usize, outputs: usize,
  effects: usize,
): void {
  const cells = loadCells(column);
  for (let row = 0; row < rows; row++) {
    const cell = cells + (<usize>row << 3);
    let value = load<f64>(cell);
    if (value != value) {
      const meaning = meanings + <usize>load<u32>(cell) * MEANING, more = load<i32>(meaning, 12);
      value = load<f64>(meaning);
      if (outputs != 0) store<i32>(outputs + (<usize>row << 2), load<i32>(meaning, 8));
      if (more != 0) {
        if (more >= 256) failInRow(state, more >> 8, column, row, field);
        if ((more & UNREADABLE) != 0) recordUnreadable(tally, locateRowEntry(column, row), row, findLine(lines, row));
        addEffects(effects, row, more & (UNLABELLED | INCOMPLETE));
      }
    }
    store<f64>(values + (<usize>row << 3), value);
  }
}

function subtractOffsets(rows: i32, column: usize, offset: f64, from: usize, to: usize): void {
  for (let row = 0; row < rows; row++) {
    const at = <usize>row << 3, value = load<f64>(from + at);
    if (isNaN(load<f64>(loadCells(column) + at))) {
      const entry = locateRowEntry(column, row);
      store<f64>(to + at, subtractOffset(value, offset, load<u32>(entry), load<u32>(entry, 4)));
    } else store<f64>(to + at, value - offset);
  }
}

/** Converts the instants among `cells` to wall-clock time, in place: only the first record of a field reads its dates. */
function shiftInstants(rows: i32, zone: usize, cells: usize): void {
  for (let cell = cells, end = cells + (<usize>rows << 3); cell < end; cell += 8) {
    if (!isNaN(load<f64>(cell))) store<f64>(cell, shiftInstant(load<f64>(cell), 0, zone));
  }
}

/** The lookups of so many texts fit into the first-level cache. */
const PREFETCHED_TEXTS = 64;

/** Reads a record of numbers, dates or categories. `work`: its arrays. */
function readValues(
  rows: i32, column: usize, field: i32, step: usize, record: i32, table: usize, gaps: i32, meanings: usize, lines: usize,
  state: usize, tally: usize, work: usize, effects: usize,
): void {
  const isText = load<i32>(step) == AS_TEXT, count = countEntries(column), outputs = isText ? work + (<usize>rows << 4) : 0;
  let values = loadCells(column);
  if (loadValueType(column) == INSTANT_VALUES && findZone(step) != 0) shiftInstants(rows, findZone(step), values);
  if (count > 0) {
    for (let code = 0; code < count; code++) {
      const entry = locateEntry(column, code), meaning = meanings + <usize>code * MEANING;
      if (isText && code % PREFETCHED_TEXTS == 0) prefetchKnownTexts(table, record, min(PREFETCHED_TEXTS, count - code), entry, meaning);
      interpretText(load<u32>(entry), load<u32>(entry, 4), step, record, table, gaps, state, meaning);
    }
    values = work;
    if (parsesCells(step)) {
      // Texts have no offsets, and numbers no output columns, so that array is free.
      tallyAt(tally).unreadRows = <u32>(work + (<usize>rows << (isText ? 3 : 4)));
      tallyAt(tally).column = <u32>column;
    }
    gatherMeanings(rows, column, field, meanings, lines, state, tally, values, outputs, effects);
  }
  if (load<i32>(step) == AS_DATE) tallyAt(tally).days = <u32>values;
  if ((load<i32>(step, 16) & SHIFTED) != 0) {
    subtractOffsets(rows, column, load<f64>(step, 20), values, work + (<usize>rows << 3));
    values = work + (<usize>rows << 3);
  }
  tallyAt(tally).values = <u32>values;
  tallyAt(tally).outputs = <u32>outputs;
}

/** Converts the dates of a column's texts back to the time zones that they are written in. */
function restoreLocalDays(rows: i32, column: usize, days: usize): void {
  for (let row = 0; row < rows; row++, days += 8) {
    if (isNaN(load<f64>(days)) || !isNaN(load<f64>(loadCells(column) + (<usize>row << 3)))) continue;
    const entry = locateRowEntry(column, row);
    store<f64>(days, toLocalDays(load<f64>(days), load<u32>(entry), load<u32>(entry, 4)));
  }
}

/** Reads a record that is derived from dates: a part of one, or the days between two. */
function readDateFeature(rows: i32, column: usize, field: i32, step: usize, tallies: usize, tally: usize, work: usize): void {
  const to = load<i32>(step, 4), form = load<i32>(step, 8), isDifference = load<i32>(step) == AS_SINCE;
  const days: usize = tallyAt(tallies + <usize>(isDifference ? load<i32>(step, 20) : field) * TALLY).days;
  const since: usize = isDifference ? <usize>tallyAt(tallies + <usize>form * TALLY).days : 0;
  const isAsWritten = (load<i32>(step, 16) & ZONED) == 0;
  const outputs = (load<i32>(step, 16) & ONE_HOT) != 0 ? work + (<usize>rows << 4) : 0;
  const bytes = <usize>rows << 3;
  // A record that reads no dates has no `days`.
  if (days == 0 || (isDifference && since == 0)) {
    for (let at: usize = 0; at < bytes; at += 8) store<f64>(work + at, NaN);
  } else if (isDifference) {
    for (let at: usize = 0; at < bytes; at += 8) store<f64>(work + at, load<f64>(days + at) - load<f64>(since + at));
  } else {
    memory.copy(work, days, bytes);
    if (isAsWritten && countEntries(column) > 0) restoreLocalDays(rows, column, work);
    extractDateParts(rows, form, work);
  }
  for (let row = 0; outputs != 0 && row < rows; row++) {
    const value = load<f64>(work + (<usize>row << 3));
    store<i32>(outputs + (<usize>row << 2), value == value ? to + <i32>value : -1);
    store<f64>(work + (<usize>row << 3), 1);
  }
  tallyAt(tally).values = <u32>work;
  tallyAt(tally).outputs = <u32>outputs;
}

/** Writes the index of each row's class in `labels` to `target`, or −1. `meanings` caches them by entry. */
function readClasses(
  rows: i32, column: usize, field: i32, step: usize, record: i32, table: usize, gaps: i32, meanings: usize, lines: usize,
  state: usize, labels: usize, labelsMax: i32, labelBytesMax: i32, target: usize,
): void {
  const keepsNa = load<i32>(step, 8) == KEEPS_NA, isEveryText = load<i32>(step, 8) == EVERY_TEXT || gaps == ONLY_PLAIN, cells = loadCells(column);
  memory.fill(meanings, 0x80, <usize>countEntries(column) << 2);
  for (let row = 0; row < rows; row++) {
    const known = meanings + (<usize>load<u32>(cells + (<usize>row << 3)) << 2);
    if (load<i32>(known) < -1) {
      const entry = locateRowEntry(column, row), at: usize = load<u32>(entry), end: usize = load<u32>(entry, 4);
      const isCode = load<i32>(step, 16) != 0 && findKnownText(table, record, at, end) != 0;
      store<i32>(known, -1);
      if (at == end && gaps == ONLY_PLAIN) return failInRow(state, EMPTY_FIELD, column, row, field);
      if (at < end && !isCode && (isEveryText || !isMissingLabel(at, end) || (keepsNa && packLowercase(at, end) == 0x616e))) {
        // A failure is written to a spare state first: another column may have failed in an earlier row.
        const spare = state + WORD;
        if (!storeLabel(spare, labels, labelsMax, labelBytesMax, at, end, findLine(lines, row), field, known)) {
          return failInRow(state, load<i32>(spare), column, row, field);
        }
      }
    }
    store<i32>(target + (<usize>row << 2), load<i32>(known));
  }
}

/** Writes each row's position among the kept rows to `keptIndex`, or −1. Counts the others in the state. Returns the kept. */
function numberRows(rows: i32, labelled: bool, label: usize, target: usize, effects: usize, state: usize, keptIndex: usize): i32 {
  let kept = 0, unlabelled = 0, incomplete = 0;
  for (let row = 0; row < rows; row++) {
    let all: i32 = load<u8>(effects + row);
    const lacksLabel = label != 0 ? isNaN(load<f64>(label + (<usize>row << 3))) : load<i32>(target + (<usize>row << 2)) < 0;
    if (labelled && lacksLabel) all |= UNLABELLED;
    store<i32>(keptIndex + (<usize>row << 2), all == 0 ? kept++ : -1);
    unlabelled += i32((all & UNLABELLED) != 0);
    incomplete += i32(all == INCOMPLETE);
  }
  stateAt(state).dropped = unlabelled;
  stateAt(state).lowestItem = incomplete;
  return kept;
}

/** Checks that a record's values fit an f32, and adds those of kept rows to its tally. */
function tallyValues(rows: i32, column: usize, field: i32, allowsLarge: i32, keptIndex: usize, state: usize, tally: usize): void {
  const values: usize = tallyAt(tally).values;
  let sum: f64 = 0, count = 0, least: f64 = Infinity, largest: f64 = -Infinity;
  for (let row = 0; row < rows; row++) {
    const value = load<f64>(values + (<usize>row << 3));
    if (!(abs(value) < 3e38)) {
      if (value != value) continue;
      if (!allowsLarge && !isFiniteF32(<f32>value)) return failInRow(state, LARGE_NUMBER, column, row, field);
    }
    if (load<i32>(keptIndex + (<usize>row << 2)) < 0) continue;
    sum += value;
    count++;
    if (value < least) least = value;
    if (value > largest) largest = value;
  }
  tallyAt(tally).sum = sum;
  tallyAt(tally).numbers = count;
  tallyAt(tally).minimum = least;
  tallyAt(tally).maximum = largest;
}

/** `tallyValues` if all rows are kept, two at a time and without branches. Returns false if a value may be too large. */
function tallyAllValues(rows: i32, tally: usize): bool {
  let sum: f64 = 0, counts = i64x2.splat(0), least = f64x2.splat(Infinity), largest = f64x2.splat(-Infinity);
  for (let at: usize = tallyAt(tally).values, end = at + (<usize>rows << 3); at < end; at += 16) {
    const x = loadPair(at, end), isPresent = f64x2.eq(x, x), terms = v128.and(x, isPresent);
    sum = sum + f64x2.extract_lane(terms, 0) + f64x2.extract_lane(terms, 1);
    counts = i64x2.sub(counts, isPresent);
    least = f64x2.pmin(least, x);
    largest = f64x2.pmax(largest, x);
  }
  tallyAt(tally).sum = sum;
  tallyAt(tally).numbers = sumLanes(counts);
  tallyAt(tally).minimum = minLane(least);
  tallyAt(tally).maximum = maxLane(largest);
  return minLane(least) > -3e38 && maxLane(largest) < 3e38;
}

function readAbsent(rows: i32, tally: usize, values: usize): void {
  for (let row = 0; row < rows; row++) store<f64>(values + (<usize>row << 3), NaN);
  tallyAt(tally).values = <u32>values;
}

function areBytes(rows: i32, values: usize): bool {
  for (let row = 0; row < rows; row++) {
    const v = <f32>load<f64>(values + (<usize>row << 3));
    if (!(v >= 0 && v <= 255 && v == nearest(v))) return false;
  }
  return true;
}

/** Copies an 8-byte element of each kept row to its place. */
function copyKept(rows: i32, keptIndex: usize, from: usize, to: usize): void {
  for (let row = 0; row < rows; row++) {
    const place = load<i32>(keptIndex + (<usize>row << 2));
    if (place >= 0) store<u64>(to + (<usize>place << 3), load<u64>(from + (<usize>row << 3)));
  }
}

function writeIds(rows: i32, keptIndex: usize, column: usize, to: usize): void {
  for (let row = 0; row < rows; row++) {
    const place = load<i32>(keptIndex + (<usize>row << 2));
    if (place >= 0) store<u64>(to + (<usize>place << 3), load<u64>(locateRowEntry(column, row)));
  }
}

/** Moves the classes of kept rows to their new positions, or writes the numbers at `label` there. */
function writeTargets(rows: i32, keptIndex: usize, label: usize, target: usize): void {
  for (let row = 0; row < rows; row++) {
    const place = load<i32>(keptIndex + (<usize>row << 2)), to = target + (<usize>place << 2);
    if (place < 0) continue;
    if (label != 0) store<f32>(to, <f32>load<f64>(label + (<usize>row << 3)));
    else store<i32>(to, load<i32>(target + (<usize>row << 2)));
  }
}

/** Writes a record's values in rows [row, last). */
function writeDenseColumn(row: i32, last: i32, keptIndex: usize, step: usize, tally: usize, stride: i32, x: usize): void {
  const values: usize = tallyAt(tally).values, outputs: usize = tallyAt(tally).outputs;
  const to = load<i32>(step, 4), indicator = load<i32>(step, 12), start = load<i32>(keptIndex + (<usize>row << 2));
  const areAllKept = start >= 0 && load<i32>(keptIndex + (<usize>(last - 1) << 2)) - start == last - 1 - row;
  if (areAllKept && indicator < 0) {
    const rowBytes = <usize>stride << 2, end = values + (<usize>last << 3);
    let from = values + (<usize>row << 3), at = x + <usize>start * rowBytes;
    if (outputs != 0) {
      for (let out = outputs + (<usize>row << 2); from < end; from += 8, out += 4, at += rowBytes) {
        if (load<i32>(out) >= 0) store<f32>(at + (load<usize>(out) << 2), <f32>load<f64>(from));
      }
    } else if (to >= 0) {
      for (at += <usize>to << 2; from < end; from += 8, at += rowBytes) store<f32>(at, <f32>load<f64>(from));
    }
    return;
  }
  for (; row < last; row++) {
    const place = load<i32>(keptIndex + (<usize>row << 2)), out = outputs == 0 ? to : load<i32>(outputs + (<usize>row << 2));
    if ((place | out) < 0) continue;
    const v = <f32>load<f64>(values + (<usize>row << 3)), first = x + (<usize>place * stride << 2);
    store<f32>(first + (<usize>out << 2), v);
    if (indicator >= 0 && v != v) store<f32>(first + (<usize>indicator << 2), 1);
  }
}

/** Dense rows are written in blocks that stay in the cache while one column after the other is filled. */
const BLOCK_ROWS: i32 = 256;

function writeDenseRows(rows: i32, fields: i32, plan: usize, tallies: usize, keptIndex: usize, stride: i32, x: usize): void {
  for (let first = 0; first < rows; first += BLOCK_ROWS) {
    const last = min(first + BLOCK_ROWS, rows);
    // No earlier row has its place here.
    memory.fill(x + (<usize>first * stride << 2), 0, <usize>(last - first) * stride << 2);
    for (let field = 0; field < fields; field++) {
      for (let record = field; record >= 0; record = findNextRecord(plan, record)) {
        const step = plan + <usize>record * PLAN, tally = tallies + <usize>record * TALLY;
        if (tallyAt(tally).values != 0 && load<i32>(step) != AS_NUMBER_LABEL) writeDenseColumn(first, last, keptIndex, step, tally, stride, x);
      }
    }
  }
}

@inline
function storeEntry(index: usize, x: usize, n: i32, out: i32, v: f32): void {
  store<i32>(index + (<usize>n << 2), out);
  store<f32>(x + (<usize>n << 2), v);
}

/** Maps the `count` words from entry n on to the output columns of `step`, and drops the others. Returns the new n. */
function mapWords(step: usize, n: i32, count: i32, index: usize, x: usize): i32 {
  const map: usize = load<u32>(step, 8), shift = load<i32>(step, 20);
  for (let i = n, end = n + count; i < end; i++) {
    const word = load<i32>(index + (<usize>i << 2)), occurrences = load<i32>(x + (<usize>i << 2));
    const wordColumn = (map == 0 ? word : load<i32>(map + (<usize>word << 2))) - shift;
    if (wordColumn >= 0 && wordColumn < load<i32>(step, 24)) storeEntry(index, x, n++, load<i32>(step, 4) + wordColumn, <f32>occurrences);
  }
  return n;
}

/** Writes the kept rows, with entries in the order of the fields. Returns the number of entries, or −1 if they do not fit. */
function writeSparseRows(
  rows: i32, fields: i32, records: i32, columns: usize, plan: usize, tallies: usize, keptIndex: usize, thread: i32, state: usize,
  entriesMax: i32, rowStart: usize, index: usize, x: usize,
): i32 {
  let n = 0;
  store<i32>(rowStart, 0);
  for (let row = 0; row < rows; row++) {
    const place = load<i32>(keptIndex + (<usize>row << 2));
    if (place < 0) continue;
    if (n + 2 * records > entriesMax) return -1;
    for (let field = 0; field < fields; field++) {
      for (let record = field; record >= 0; record = findNextRecord(plan, record)) {
        const step = plan + <usize>record * PLAN, tally = tallies + <usize>record * TALLY, operation = load<i32>(step);
        if (operation == AS_WORDS) {
          const column = columns + <usize>field * COLUMN_BYTES, room = entriesMax - n - 2 * records, at = <usize>n << 2;
          const count = room < 0 ? -1 : bagRowWords(column, row, load<u32>(step, 16), thread, state, room, index + at, x + at);
          if (count < 0) return -1;
          n = mapWords(step, n, count, index, x);
        }
        const values: usize = tallyAt(tally).values, outputs: usize = tallyAt(tally).outputs;
        const out = outputs == 0 ? load<i32>(step, 4) : load<i32>(outputs + (<usize>row << 2));
        if (values == 0 || out < 0) continue;
        const v = <f32>load<f64>(values + (<usize>row << 3));
        if (v != 0) storeEntry(index, x, n++, out, v);
        if (v != v && load<i32>(step, 12) >= 0) storeEntry(index, x, n++, load<i32>(step, 12), 1);
      }
    }
    store<i32>(rowStart + (<usize>place << 2), n, 4);
  }
  return n;
}

/** The next record of the same field, or −1. */
@inline
function findNextRecord(plan: usize, record: i32): i32 {
  return load<i32>(plan + <usize>record * PLAN, 28) - 1;
}

/**
 * Encodes the rows of `fields` columns. Dense rows go to x, as rows × stride f32. With stride 0 rows are sparse. Missing
 * values are NaN, and are imputed later. Returns OUTPUT_FULL if sparse rows need more than `entriesMax` entries.
 *
 *   lines      the line of each row, or 0: see `findLine`
 *   labelled   1: rows without a label are skipped; 0: they get the label −1 or NaN
 *   gaps       what happens to rows with other missing cells
 *   allowsLarge  1: a value beyond f32 is no error, and shows in its tally's range
 *   records    number of records in the plan
 *   work       (20 · records + 21) · (rows + 1) bytes
 *   ids        rows × 2 u32: start and end of each row's id; followed by the same for its group
 *   exact      `exactCount` arrays of an f64 per kept row, for labels before they are rounded: the numeric label, or the
 *              output columns from `exactFrom` on, which are several targets
 */
export function table_encode(
  rows: i32, fields: i32, columns: usize, lines: usize, state: usize, records: i32, plan: usize, table: usize, thread: i32,
  stride: i32, labelled: i32, gaps: i32, entriesMax: i32, labelsMax: i32, labelBytesMax: i32, labels: usize, work: usize,
  tallies: usize, target: usize, rowStart: usize, index: usize, x: usize, ids: usize, exact: usize, exactFrom: i32, exactCount: i32,
  allowsLarge: i32,
): i32 {
  const meanings = work, arrays = meanings + <usize>(rows + 1) * MEANING, recordBytes = <usize>((rows + 1) & ~1) * WORK;
  const keptIndex = work + locateKeptIndex(rows, records), effects = keptIndex + (<usize>rows << 2);
  let label: usize = 0, bytesOnly = true;
  fail(state, 0, 0, rows, 0);
  stateAt(state).notes = 0;
  store<i64>(state, 0, COUNTERS);
  memory.fill(tallies, 0, <usize>records * TALLY);
  memory.fill(effects, 0, rows);
  memory.fill(target, 255, <usize>rows << 2);
  for (let field = 0, column = columns; field < fields; field++, column += COLUMN_BYTES) {
    for (let record = field; record >= 0; record = findNextRecord(plan, record)) {
      const step = plan + <usize>record * PLAN, tally = tallies + <usize>record * TALLY, operation = load<i32>(step);
      const own = arrays + <usize>record * recordBytes;
      tallyAt(tally).minimum = Infinity;
      tallyAt(tally).maximum = -Infinity;
      if (operation == SKIP || operation == AS_ID || operation == AS_WORDS) continue;
      if (operation == AS_ABSENT) readAbsent(rows, tally, own);
      else if (operation == AS_PART || operation == AS_SINCE) readDateFeature(rows, column, field, step, tallies, tally, own);
      else if (operation == AS_LABEL) {
        readClasses(rows, column, field, step, record, table, gaps, meanings, lines, state, labels, labelsMax, labelBytesMax, target);
      } else readValues(rows, column, field, step, record, table, gaps, meanings, lines, state, tally, own, effects);
      if (operation == AS_NUMBER_LABEL) label = tallyAt(tally).values;
    }
  }
  const kept = numberRows(rows, labelled != 0, label, target, effects, state, keptIndex);
  writeTargets(rows, keptIndex, label, target);
  for (let i = 0; i < exactCount * kept; i++) store<f64>(exact + (<usize>i << 3), NaN);
  if (label != 0 && exactCount != 0) copyKept(rows, keptIndex, label, exact);
  for (let field = 0, column = columns; field < fields; field++, column += COLUMN_BYTES) {
    for (let record = field; record >= 0; record = findNextRecord(plan, record)) {
      const step = plan + <usize>record * PLAN, tally = tallies + <usize>record * TALLY, to = load<i32>(step, 4);
      const values: usize = tallyAt(tally).values;
      if (load<i32>(step) == AS_ID) {
        if (load<i32>(step, 8) & 1) writeIds(rows, keptIndex, column, ids);
        if (load<i32>(step, 8) & 2) writeIds(rows, keptIndex, column, ids + (<usize>rows << 3));
      }
      if (values == 0) continue;
      const isTallied = to >= 0 || values == label;
      if (isTallied && (kept < rows || !tallyAllValues(rows, tally))) tallyValues(rows, column, field, allowsLarge, keptIndex, state, tally);
      if (load<i32>(step) == AS_NUMBER_LABEL) continue;
      if (<u32>(to - exactFrom) < <u32>exactCount) copyKept(rows, keptIndex, values, exact + (<usize>((to - exactFrom) * kept) << 3));
      bytesOnly = bytesOnly && areBytes(rows, values);
    }
  }
  if (stateAt(state).code != 0) {
    stateAt(state).lines = findLine(lines, stateAt(state).lines);
    return stateAt(state).code;
  }
  if (stride != 0) writeDenseRows(rows, fields, plan, tallies, keptIndex, stride, x);
  const n = stride != 0 ? 0 : writeSparseRows(rows, fields, records, columns, plan, tallies, keptIndex, thread, state, entriesMax, rowStart, index, x);
  if (n < 0) return OUTPUT_FULL;
  stateAt(state).bytesOnly = i32(bytesOnly);
  return finish(state, 0, kept, n);
}
