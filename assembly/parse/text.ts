// Parses documents, one per line. The text is the whole line, or one field of a delimited line, which may also have
// fields for a label, a date and a name. In a table of counts, each column is a word.
import { toCount } from './bags';
import { loadCellStart, loadCellEnd, isMissing, readCell, packLowercase } from './cells';
import {
  BAD_COUNT, BAD_DATE, EMPTY_FIELD, FEW_FIELDS, MANY_FIELDS, OUTPUT_FULL, NUMBER, OPEN_QUOTE, finish, isBlank,
  lineEnd, fail, skipBlanks, skipLine,
  BLANK_LINES, countSkip,
} from './codes';
import { DAY_FIRST, MONTH_FIRST, YEAR, date_read, daysToYears } from './dates';
import { storeLabel } from './labels';
import { readNumber } from './number';
import { text_bag } from './words';
import { ParseState, stateAt } from './state';

/** Offsets in `state` of text_bag's buffers: the counts of unknown words and invalid UTF-8 bytes, and a word. */
const COUNTERS: usize = offsetof<ParseState>('unknownWords');
const WORD: usize = 128;
/** Bit of the notes for an ambiguous date. The lower bits are the date forms. */
@binding const AMBIGUOUS_DATE: i32 = 1024;
/** The text `none`, which Python writes for missing values. */
const NONE: u64 = 0x656e6f6e;

@inline
function begin(state: usize, rowStart: usize): void {
  store<i64>(state, 0, COUNTERS);
  stateAt(state).notes = 0;
  store<i32>(rowStart, 0);
}

/** Parses the lines of [text, end). Every line is a document, even an empty one. rowStart: rows + 1. */
export function parse_text(
  text: usize, end: usize, state: usize, table: usize, where: usize, rowsMax: i32, entriesMax: i32,
  target: usize, rowStart: usize, index: usize, value: usize,
): i32 {
  let p = text, rows = 0, n = 0;
  begin(state, rowStart);
  while (p < end) {
    const last = skipLine(p), at = <usize>n << 2;
    if (rows >= rowsMax) return fail(state, OUTPUT_FULL, p, rows, 0);
    const wordCount = text_bag(
      p, last, table, where, state + WORD, state + COUNTERS, entriesMax - n, index + at, value + at,
    );
    if (wordCount < 0) return fail(state, OUTPUT_FULL, p, rows, 0);
    n += wordCount;
    store<i32>(target + (<usize>rows << 2), -1);
    rows++;
    store<i32>(rowStart + (<usize>rows << 2), n);
    p = last + 1;
  }
  return finish(state, rows, rows, n);
}

/**
 * Parses the date [p, end) as a fractional year. Returns NaN for a missing value, and −Infinity for an invalid text.
 * Adds the date's form to the notes.
 */
function readYears(p: usize, end: usize, forms: i32, state: usize): f64 {
  while (p < end && isBlank(load<u8>(p))) p++;
  while (end > p && isBlank(load<u8>(end - 1))) end--;
  if (isMissing(p, end) || packLowercase(p, end) == NONE) return NaN;
  const matched = date_read(p, end, forms, state);
  if (matched == 0) return -Infinity;
  const note = matched == (DAY_FIRST | MONTH_FIRST) ? AMBIGUOUS_DATE : matched;
  stateAt(state).notes |= note;
  if (matched != YEAR) return daysToYears(load<f64>(state, NUMBER));
  readNumber(p, state);
  return load<f64>(state, NUMBER);
}

/** Parses the count [p, end). Returns 0 for an empty field, and −1 if the text is not a count. */
function readCount(p: usize, end: usize, countMax: i32, state: usize): i32 {
  while (p < end && isBlank(load<u8>(p))) p++;
  if (p >= end) return 0;
  const numberEnd = readNumber(p, state);
  if (numberEnd == 0 || numberEnd > end || (numberEnd < end && skipBlanks(numberEnd) < end)) return -1;
  return toCount(load<f64>(state, NUMBER), countMax);
}

/**
 * Bits of `lenient`. Ignoring an invalid date or label sets the bit IGNORED · DATES or IGNORED · LABELS in the notes.
 */
@binding const DATES: i32 = 1, LABELS: i32 = 2;
@binding const IGNORED: i32 = 2048;

/**
 * Parses documents from lines with `columns` fields. The fields for label, date and name are optional (−1). The text is
 * in field `textField`. If countMax is not 0, every field except label and name is instead the count of one word; words
 * are numbered in field order. Empty lines are skipped.
 *
 *   forms      allowed date forms (dates.ts)             target   rows × i32: index of the label, or −1
 *   dates      rows × f32: years, NaN without a date     names    rows × 2 u32: start and end, without quotes
 *   lenient    bits: 1 ignores invalid dates, 2 ignores empty or invalid labels
 */
export function parse_documents(
  text: usize, end: usize, state: usize, delimiter: i32, columns: i32, textField: i32, labelField: i32,
  dateField: i32, forms: i32, nameField: i32, countMax: i32, lenient: i32, table: usize, where: usize, rowsMax: i32,
  entriesMax: i32, labelsMax: i32, labelBytesMax: i32, labels: usize, target: usize, dates: usize,
  names: usize, rowStart: usize, index: usize, value: usize,
): i32 {
  let p = text, line = 0, rows = 0, n = 0, notes = 0;
  begin(state, rowStart);
  for (; p < end; line++) {
    const blank = lineEnd(skipBlanks(p));
    if (blank != 0) {
      countSkip(state, BLANK_LINES);
      p = skipLine(p) + 1;
      continue;
    }
    if (rows >= rowsMax) return fail(state, OUTPUT_FULL, p, line, 0);
    const offset = <usize>rows << 2;
    store<i32>(target + offset, -1);
    store<f32>(dates + offset, NaN);
    store<u64>(names + (offset << 1), 0);
    for (let field = 0, word = 0; field < columns; field++) {
      const at = p, isCount = countMax != 0 && field != nameField && field != labelField;
      let times = <i32>load<u8>(p) - 48;
      // Most counts are a single digit.
      const isDigit = isCount && <u32>times <= 9 && load<u8>(p, 1) == delimiter;
      p = isDigit ? p + 1 : readCell(p, state, delimiter);
      if (p == 0) return fail(state, OPEN_QUOTE, at, line, field);
      const from = loadCellStart(state), to = loadCellEnd(state), entry = <usize>n << 2;
      if (isCount) {
        if (!isDigit) times = readCount(from, to, countMax, state);
        if (times < 0) return fail(state, BAD_COUNT, at, line, field);
        if (times > 0) {
          if (n >= entriesMax) return fail(state, OUTPUT_FULL, p, line, 0);
          store<i32>(index + entry, word);
          store<i32>(value + entry, times);
          n++;
        }
        word++;
      } else if (field == textField) {
        const wordCount = text_bag(
          from, to, table, where, state + WORD, state + COUNTERS, entriesMax - n, index + entry,
          value + entry,
        );
        if (wordCount < 0) return fail(state, OUTPUT_FULL, at, line, 0);
        n += wordCount;
      } else if (field == dateField) {
        let date = readYears(from, to, forms, state);
        if (date == -Infinity) {
          if ((lenient & DATES) == 0) return fail(state, BAD_DATE, at, line, field);
          notes |= IGNORED * DATES;
          date = NaN;
        }
        store<f32>(dates + offset, <f32>date);
      } else if (field == nameField) {
        store<u32>(names + (offset << 1), <u32>from);
        store<u32>(names + (offset << 1), <u32>to, 4);
      } else if (field == labelField) {
        const isEmpty = to == from;
        if (isEmpty || !storeLabel(state, labels, labelsMax, labelBytesMax, from, to, line, field, target + offset)) {
          if ((lenient & LABELS) == 0) return isEmpty ? fail(state, EMPTY_FIELD, at, line, field) : stateAt(state).code;
          notes |= IGNORED * LABELS;
        }
      }
      const ended = load<u8>(p) == 10;
      if (ended && field + 1 < columns) return fail(state, FEW_FIELDS, p, line, field + 1);
      if (!ended && field + 1 == columns) return fail(state, MANY_FIELDS, p, line, columns);
      if (!ended) p++;
    }
    p = skipLine(p) + 1;
    rows++;
    store<i32>(rowStart + (<usize>rows << 2), n);
  }
  stateAt(state).notes |= notes;
  return finish(state, line, rows, n);
}
