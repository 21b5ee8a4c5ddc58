// Profiles of tables: what kinds of cells each column has.
//
// `table_profile` reads a batch of typed columns (columns.ts), and counts for each column how its cells can be read.
// After all batches, TypeScript decides the kind of each column (src/data/table/infer-column.ts) and writes a plan.
// `table_encode` (encode.ts) then reads the same rows by this plan.
//
//   facts     STATS_BYTES per column, with the fields that are named below
//   texts     their count (i32) in the place of a first DistinctText, then the distinct texts
//
// Each distinct text of a column is parsed once, and the result is weighted by its occurrences.
import { NUMBER } from './codes';
import { increment, hashText, isMissing, isSameText } from './cells';
import {
  COLUMN_BYTES, DATE_VALUES, GROUPED_DIGITS, INSTANT_VALUES, LEADING_ZERO, NO_POINT, NUMBER_VALUES, classifySpelling, countEntries, loadCells,
  loadValueType, locateEntry, columnAt,
} from './columns';
import { COMPACT, MONTH_FIRST, SHORT_YEAR_FIRST, date_read } from './dates';
import { parseFormattedNumber } from './formatted-number';
import { UNIT_BYTES, copyUnit, foldUnit, isUnitFirst, matchApproxMarker, matchComparison, splitMeasure, parseMeasure, loadUnitStart, loadUnitEnd } from './measures';
import { parseNumber } from './number';
import { loadPair, maxLane, minLane, sumLanes } from './pairs';
import { findKnownText } from './table';
import { classifyTime, parseHours } from './times';
import { toAscii, asciiBuffer } from './to-ascii';
import { UTC_BITS, encodeZoneBits } from './zones';

/** A distinct text of a column. */
@binding
@unmanaged
class DistinctText {
  at: u32;
  bytes: i32;
  hash: u64;
  column: i32;
  occurrences: i32;
  isNumber: i32;
  /** 0, or the type of the value whose f64 stands in place of a text. */
  valueType: i32;
}

@inline
function textAt(at: usize): DistinctText {
  return changetype<DistinctText>(at);
}

@binding const STATS_BYTES: usize = 432;
const TEXT_RECORD: usize = offsetof<DistinctText>();
/** For each entry of a column: 0 f64 its number, or NaN   8 i32 occurrences   12 i32 its spelling, or IS_MISSING or IS_MARKER */
@binding const ENTRY_FACTS: usize = 16;
const IS_MISSING: i32 = -1, IS_MARKER: i32 = -2;
/** Bits of `asTexts`: the cells of a column that are counted as texts, too. */
@binding const NUMBER_TEXTS: i32 = 1, MARKER_TEXTS: i32 = 2;

/**
 * Counts (i32) of missing cells and of plain numbers. Among the numbers: FRACTIONS have a decimal point, CODES a
 * leading zero, STEPS equal the previous number + 1, and RISES exceed it.
 */
@binding const MISSING: usize = 0, NUMBERS: usize = 4, FRACTIONS: usize = 8, CODES: usize = 12, STEPS: usize = 16, RISES: usize = 20;
/** Counts of all other texts, and of texts that parse as numbers with a decimal point, a decimal comma, or either. */
@binding const OTHERS: usize = 24, POINTS: usize = 28, COMMAS: usize = 32, EITHERS: usize = 36;
/** Counts of dates, dates with a leading two-digit year, numbers with < or >, times, and unrecognized texts. */
@binding const DATES: usize = 40, SHORT_YEARS: usize = 44, LIMITS: usize = 48, TIMES: usize = 52, UNRECOGNIZED: usize = 56;
/** Counts of numbers with another unit, dates per form (dates.ts, 6 × i32), and numbers with the column's unit. */
@binding const OTHER_UNITS: usize = 60, FORMS: usize = 64, UNIT_POINTS: usize = 88, UNIT_COMMAS: usize = 92, UNIT_EITHERS: usize = 96;
/** The row (i32) of the column's first date or text; its missing cells that are not empty, such as NA; its distinct texts in `texts`. */
@binding const FIRST_TEXT: usize = 100, MARKERS: usize = 104, TEXTS: usize = 108;
/** Flags (i32). MANY: too many texts for the table. DATED: all texts are dates of one form, and `asTexts` is 0. */
@binding const MANY: usize = 112, DATED: usize = 116;
/** Bits, i32: 1 a time like 1:02:15, 2 one like 59:30, 4 a unit before its number. */
@binding const TIME_BITS: usize = 120;
/** Bits, i32: the offsets from UTC that dates are written with (zones.ts). */
@binding const ZONE_BITS: usize = 124;
/** Hash bitmaps of the unrecognized texts (u64) and of the plain numbers (32 bytes). UNIT: the unit, 16 bytes. */
@binding const UNRECOGNIZED_BITS: usize = 128, UNIT: usize = 136, NUMBER_BITS: usize = 152;
/** Total bytes of the texts, and the first and the last plain number, f64 each. */
@binding const TEXT_BYTES: usize = 184, FIRST: usize = 192, LAST: usize = 200;
/**
 * {sum, minimum, maximum} in f64 for each way to read a cell:
 *
 *   PLAIN, GROUPED   plain numbers; GROUPED takes the ones like 1.234, where the point may separate thousands
 *   POINTED, COMMA   texts read with a decimal point, and with a decimal comma
 *   HOURS            times, in hours
 *   …_FIRST          dates in days since 1970, read with the day, the month or a two-digit year first
 */
@binding const PLAIN: usize = 208, GROUPED: usize = 232, POINTED: usize = 256, COMMA: usize = 280, HOURS: usize = 304;
@binding const DAYS_FIRST: usize = 328, MONTHS_FIRST: usize = 352, YEARS_FIRST: usize = 376;
/** Sketch of the distinct values, numbers and texts alike: 8 bitmaps (u32) of Flajolet and Martin (1985). */
@binding const SKETCH: usize = 400;
/** Date forms that cannot be plain numbers. COUNTED_FORMS have a counter each; COMPACT (20210304T1230) does not. */
const COUNTED_FORMS: i32 = 63;
const DATE_FORMS: i32 = COUNTED_FORMS | COMPACT;
/** Maximum length of a date: enough for "Sat Jan 28 2023 09:00:00 GMT+0100 (Central European Standard Time)". */
const DATE_BYTES: usize = 80;

/** Adds a value to the sketch. The top 3 bits of its hash choose the bitmap, and the zeros that follow the bit. */
@inline
function sketchValue(stats: usize, hash: u64): void {
  const bitmap = stats + SKETCH + (<usize>(hash >> 61) << 2), bit = <u32>1 << <u32>clz<u64>(hash << 3);
  if ((load<u32>(bitmap) & bit) == 0) store<u32>(bitmap, load<u32>(bitmap) | bit);
}

/**
 * Adds occurrences of the bytes [at, end) to `texts`. Returns their record, or 0 if the column has too many texts.
 * `slots`: 0 u32 number of slots − 1   4 … the column's hash table, with addresses of records.
 */
function countText(stats: usize, texts: usize, slots: usize, distinctMax: i32, at: usize, end: usize, occurrences: i32): usize {
  const hash = hashText(at, end, 0), bytes = end - at, mask: u64 = load<u32>(slots);
  let slot = hash & mask, record: usize = load<u32>(slots + (<usize>slot << 2), 4);
  while (record != 0) {
    if (textAt(record).hash == hash && textAt(record).bytes == <i32>bytes && isSameText(textAt(record).at, at, bytes)) {
      add(record + offsetof<DistinctText>('occurrences'), occurrences);
      return record;
    }
    slot = (slot + 1) & mask;
    record = load<u32>(slots + (<usize>slot << 2), 4);
  }
  if (load<i32>(stats + TEXTS) >= distinctMax) {
    store<i32>(stats + MANY, 1);
    return 0;
  }
  increment(texts);
  increment(stats + TEXTS);
  record = texts + <usize>load<i32>(texts) * TEXT_RECORD;
  textAt(record).at = <u32>at;
  textAt(record).bytes = <i32>bytes;
  textAt(record).hash = hash;
  textAt(record).occurrences = occurrences;
  textAt(record).isNumber = textAt(record).valueType = 0;
  store<u32>(slots + (<usize>slot << 2), <u32>record, 4);
  return record;
}

/** Updates {sum, minimum, maximum} with all occurrences of a value. */
@inline
function updateRange(range: usize, value: f64, occurrences: f64): void {
  store<f64>(range, load<f64>(range) + value * occurrences);
  if (value < load<f64>(range, 8)) store<f64>(range, value, 8);
  if (value > load<f64>(range, 16)) store<f64>(range, value, 16);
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

/** True if the unit that splitMeasure found last is the column's unit. If it has none, this one becomes it. */
function isUnit(stats: usize, state: usize): bool {
  const unit = stats + UNIT, found = v128.load(loadUnitStart(state));
  if (load<u8>(unit) == 0) {
    copyUnit(state, unit);
    return true;
  }
  let end = unit;
  while (end < unit + UNIT_BYTES && load<u8>(end) != 0) end++;
  foldUnit(unit, end, state);
  return !v128.any_true(v128.xor(found, v128.load(loadUnitStart(state))));
}

/** Records the text [at, end) as a time, as a number with a unit or a limit, or as unrecognized. */
function recordMeasure(stats: usize, at: usize, end: usize, occurrences: i32, state: usize): void {
  const isWord = (<u32>load<u8>(at) | 32) - 97 <= 25 && matchApproxMarker(at, end) == 0;
  // Cheap prefilter: a text that begins with a letter can be a measure only if it ends in a digit, a hyphen or a parenthesis
  // (CHF 70, CHF 70.-, CHF (70)), or begins with P (PT1H20M).
  const last: u32 = load<u8>(end - 1), isMeasure = !isWord || last - 48 <= 9 || last == 45 || last == 41 || (load<u8>(at) | 32) == 112;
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
      if (!isBare && isUnitFirst(state)) store<i32>(stats + TIME_BITS, load<i32>(stats + TIME_BITS) | 4);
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

/** Finds which entries of a column are missing, and which are plain numbers. Returns true if any is a number. */
function classifyEntries(column: usize, field: i32, missing: usize, listsMarkers: bool, state: usize, entryFacts: usize): bool {
  let hasNumbers = false;
  for (let code = 0, count = countEntries(column); code < count; code++) {
    const entry = locateEntry(column, code), at: usize = load<u32>(entry), end: usize = load<u32>(entry, 4);
    const facts = entryFacts + <usize>code * ENTRY_FACTS;
    const isMark = missing != 0 && findKnownText(missing, field, at, end) != 0;
    // Numbers begin with a digit, a sign or a point.
    const value: f64 = <u32>load<u8>(at) - 43 <= 14 && at < end && !isMark ? parseNumber(at, end, state) : NaN;
    store<f64>(facts, value);
    store<i32>(facts, 0, 8);
    let spelling = 0;
    if (value == value) spelling = classifySpelling(at, end, false);
    else if (isMark || at == end) spelling = IS_MISSING;
    else if (!listsMarkers && isMissing(at, end)) spelling = IS_MARKER;
    store<i32>(facts, spelling, 12);
    if (value == value) hasNumbers = true;
  }
  return hasNumbers;
}

/** Counts the occurrences of the entries of a column without numbers. */
function countOccurrences(rows: i32, cell: usize, entryFacts: usize): void {
  for (const end = cell + (<usize>rows << 3); cell < end; cell += 8) {
    if (isNaN(load<f64>(cell))) increment(entryFacts + <usize>load<u32>(cell) * ENTRY_FACTS + 8);
  }
}

/** Adds a plain number to the sketch and to the hash bitmap. `textHash` tells apart numbers that round alike. */
@inline
function hashNumber(stats: usize, value: f64, textHash: u64 = 0): void {
  const hash = reinterpret<u64>(value) * 0x9e3779b97f4a7c15, bit = <u32>(hash >> 56), bits = stats + NUMBER_BITS + ((bit >> 5) << 2);
  sketchValue(stats, hash ^ textHash * 0x9e3779b97f4a7c15);
  if ((load<u32>(bits) >> bit & 1) == 0) store<u32>(bits, load<u32>(bits) | (<u32>1 << bit));
}

/** `recordNumbers` for a column without texts and spellings, two rows at a time. */
function recordTypedNumbers(stats: usize, rows: i32, cells: usize): void {
  const end = cells + (<usize>rows << 3), one = f64x2.splat(1);
  let steps = i64x2.splat(0), rises = steps, fractions = steps, before = f64x2.splat(NaN);
  let least = f64x2.splat(Infinity), largest = f64x2.splat(-Infinity), sum: f64 = 0;
  for (let cell = cells; cell < end; cell += 16) {
    // NaN fails every comparison below.
    const x = loadPair(cell, end), last = v128.shuffle<f64>(before, x, 1, 2);
    steps = i64x2.sub(steps, f64x2.eq(x, f64x2.add(last, one)));
    rises = i64x2.sub(rises, f64x2.gt(x, last));
    fractions = i64x2.sub(fractions, f64x2.gt(x, f64x2.floor(x)));
    least = f64x2.pmin(least, x);
    largest = f64x2.pmax(largest, x);
    before = x;
  }
  for (let cell = cells; cell < end; cell += 8) {
    sum += load<f64>(cell);
    hashNumber(stats, load<f64>(cell));
  }
  store<i32>(stats + NUMBERS, rows);
  store<i32>(stats + FRACTIONS, sumLanes(fractions));
  store<i32>(stats + STEPS, sumLanes(steps));
  store<i32>(stats + RISES, sumLanes(rises));
  store<f64>(stats + FIRST, load<f64>(cells));
  store<f64>(stats + LAST, load<f64>(end - 8));
  storeRange(stats + PLAIN, sum, minLane(least), maxLane(largest));
}

/** Counts the occurrences of a column's entries, and records its plain numbers in the order of the rows. */
function recordNumbers(stats: usize, rows: i32, column: usize, entryFacts: usize): void {
  const cells = loadCells(column), spellings: usize = columnAt(column).spellings, hasNumbers = loadValueType(column) == NUMBER_VALUES;
  let numbers = 0, fractions = 0, codes = 0, steps = 0, rises = 0;
  let last: f64 = NaN, sum: f64 = 0, least: f64 = Infinity, largest: f64 = -Infinity;
  for (let row = 0; row < rows; row++) {
    const cell = cells + (<usize>row << 3);
    let value = load<f64>(cell), spelling = 0, textHash: u64 = 0;
    if (value != value) {
      const facts = entryFacts + <usize>load<u32>(cell) * ENTRY_FACTS;
      increment(facts + 8);
      value = load<f64>(facts);
      if (value != value) continue;
      spelling = load<i32>(facts, 12);
      if (abs(value) > f64.MAX_SAFE_INTEGER) {
        const entry = locateEntry(column, load<i32>(cell));
        textHash = hashText(load<u32>(entry), load<u32>(entry, 4), 0);
      }
    } else if (!hasNumbers) continue;
    else if (spellings != 0) spelling = load<u8>(spellings + row);
    if (numbers++ == 0) store<f64>(stats + FIRST, value);
    steps += i32(value == last + 1);
    rises += i32(value > last);
    last = value;
    hashNumber(stats, value, textHash);
    codes += spelling & LEADING_ZERO;
    if ((spelling & GROUPED_DIGITS) != 0) {
      updateRange(stats + GROUPED, value, 1);
      continue;
    }
    fractions += i32(value != nearest(value)) & i32((spelling & NO_POINT) == 0);
    sum += value;
    if (value < least) least = value;
    if (value > largest) largest = value;
  }
  store<i32>(stats + NUMBERS, numbers);
  store<i32>(stats + FRACTIONS, fractions);
  store<i32>(stats + CODES, codes);
  store<i32>(stats + STEPS, steps);
  store<i32>(stats + RISES, rises);
  store<f64>(stats + LAST, last);
  storeRange(stats + PLAIN, sum, least, largest);
}

@inline
function storeRange(range: usize, sum: f64, least: f64, largest: f64): void {
  store<f64>(range, sum);
  store<f64>(range, least, 8);
  store<f64>(range, largest, 16);
}

/** Records the values of a column of dates, as `recordText` records 2001-03-04 and 2001-03-04 12:30:05. */
function recordDateValues(stats: usize, rows: i32, cells: usize): void {
  let dates = 0, timed = 0, sum: f64 = 0, least: f64 = Infinity, largest: f64 = -Infinity;
  for (let row = 0; row < rows; row++) {
    const days = load<f64>(cells + (<usize>row << 3));
    if (days != days) continue;
    dates++;
    timed += i32(days != floor(days));
    sum += days;
    if (days < least) least = days;
    if (days > largest) largest = days;
  }
  store<i32>(stats + OTHERS, dates);
  store<i32>(stats + DATES, dates);
  store<i32>(stats + FORMS, dates);
  store<f64>(stats + TEXT_BYTES, <f64>(10 * dates + 9 * timed));
  storeRange(stats + DAYS_FIRST, sum, least, largest);
  storeRange(stats + MONTHS_FIRST, sum, least, largest);
}

/** Adds the distinct values of a column to `texts`, until they are too many. */
function listValues(stats: usize, rows: i32, column: usize, texts: usize, slots: usize, distinctMax: i32): void {
  for (let cell = loadCells(column), end = cell + (<usize>rows << 3); cell < end; cell += 8) {
    if (isNaN(load<f64>(cell))) continue;
    const record = countText(stats, texts, slots, distinctMax, cell, cell + 8, 1);
    if (record == 0) return;
    textAt(record).valueType = loadValueType(column);
  }
}

/** Adds the entries of a column to `texts`. Those for which it has no room are recorded at once. */
function listEntries(
  stats: usize, column: usize, field: i32, entryFacts: usize, listsNumbers: bool, texts: usize, slots: usize, distinctMax: i32,
  state: usize,
): void {
  for (let code = 0, count = countEntries(column); code < count; code++) {
    const entry = locateEntry(column, code), at: usize = load<u32>(entry), end: usize = load<u32>(entry, 4);
    const facts = entryFacts + <usize>code * ENTRY_FACTS, occurrences = load<i32>(facts, 8), isNumber = !isNaN(load<f64>(facts));
    if (load<i32>(facts, 12) == IS_MARKER) add(stats + MARKERS, occurrences);
    if (load<i32>(facts, 12) < 0) add(stats + MISSING, occurrences);
    else if (occurrences > 0 && (listsNumbers || !isNumber)) {
      if (!isNumber) sketchValue(stats, hashText(at, end, field) * 0x9e3779b97f4a7c15);
      const record = countText(stats, texts, slots, distinctMax, at, end, occurrences);
      if (record != 0) textAt(record).isNumber = i32(isNumber);
      else if (!isNumber) recordText(stats, at, end, occurrences, state);
    }
  }
}

/** The first row with a date, or with a text that is neither missing nor a number. There must be one. */
function findFirstText(column: usize, entryFacts: usize): i32 {
  let row = 0;
  for (; ; row++) {
    const cell = loadCells(column) + (<usize>row << 3), facts = entryFacts + <usize>load<u32>(cell) * ENTRY_FACTS;
    if (!isNaN(load<f64>(cell))) {
      if (loadValueType(column) >= DATE_VALUES) break;
    } else if (isNaN(load<f64>(facts)) && load<i32>(facts, 12) >= 0) break;
  }
  return row;
}

function clearStats(stats: usize): void {
  memory.fill(stats, 0, STATS_BYTES);
  store<f64>(stats + FIRST, NaN);
  store<f64>(stats + LAST, NaN);
  for (let range = stats + PLAIN; range < stats + SKETCH; range += 24) storeRange(range, 0, Infinity, -Infinity);
}

/**
 * Collects the statistics of `count` columns, from field `first` on. The cells of an unused column count as missing.
 *
 *   asTexts      a byte for each field: NUMBER_TEXTS and MARKER_TEXTS
 *   units        the unit of each field in 16 bytes, where that is known; or 0
 *   missing      a table of further texts that mean a missing value (table.ts), or 0
 *   onlyLists    the texts are counted, but not parsed, so `facts` are incomplete
 *   facts        count × 432 bytes
 *   texts        (1 + count · rows) × 32 bytes
 *   entryFacts   (rows + 1) × 16 bytes
 *   slots        (4 · rows + 1) × u32
 */
export function table_profile(
  rows: i32, first: i32, count: i32, columns: usize, state: usize, asTexts: usize, units: usize, distinctMax: i32, missing: usize, onlyLists: bool,
  facts: usize, texts: usize, entryFacts: usize, slots: usize,
): void {
  const slotCount: u32 = 1 << (32 - clz(2 * max(min(rows, distinctMax), 1) - 1));
  store<i32>(texts, 0);
  for (let field = first, stats = facts; field < first + count; field++, stats += STATS_BYTES) {
    const column = columns + <usize>field * COLUMN_BYTES, type = loadValueType(column);
    const listsMarkers = (load<u8>(asTexts + field) & MARKER_TEXTS) != 0;
    const listsNumbers = (load<u8>(asTexts + field) & NUMBER_TEXTS) != 0, listed = load<i32>(texts);
    const listsValues = type >= DATE_VALUES || (type == NUMBER_VALUES && listsNumbers);
    clearStats(stats);
    if (units != 0) memory.copy(stats + UNIT, units + <usize>field * UNIT_BYTES, UNIT_BYTES);
    if (loadCells(column) == 0) {
      store<i32>(stats + MISSING, rows);
      continue;
    }
    const hasNumbers = classifyEntries(column, field, missing, listsMarkers, state, entryFacts) || type == NUMBER_VALUES;
    if (!hasNumbers) countOccurrences(rows, loadCells(column), entryFacts);
    else if (countEntries(column) == 0 && columnAt(column).spellings == 0) recordTypedNumbers(stats, rows, loadCells(column));
    else recordNumbers(stats, rows, column, entryFacts);
    if (type >= DATE_VALUES) recordDateValues(stats, rows, loadCells(column));
    if (type == INSTANT_VALUES) store<i32>(stats + ZONE_BITS, UTC_BITS);
    if (!listsValues && countEntries(column) == 0) continue;
    store<u32>(slots, slotCount - 1);
    memory.fill(slots + 4, 0, <usize>slotCount << 2);
    listEntries(stats, column, field, entryFacts, listsNumbers, texts, slots, distinctMax, state);
    if (listsValues) listValues(stats, rows, column, texts, slots, distinctMax);
    for (let i = listed + 1; i <= load<i32>(texts); i++) {
      const record = texts + <usize>i * TEXT_RECORD, at: usize = textAt(record).at;
      textAt(record).column = field;
      if (onlyLists) continue;
      if ((textAt(record).isNumber | textAt(record).valueType) == 0) recordText(stats, at, at + textAt(record).bytes, textAt(record).occurrences, state);
    }
    const others = load<i32>(stats + OTHERS);
    if (others == 0) continue;
    store<i32>(stats + FIRST_TEXT, findFirstText(column, entryFacts));
    for (let form: usize = 0; form < 6 && !listsNumbers; form++) {
      if (load<i32>(stats + FORMS + (form << 2)) == others) store<i32>(stats + DATED, 1);
    }
  }
}
