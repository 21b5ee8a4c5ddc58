// libsvm text: `label [qid:group] index:value … [# comment]`, one sample a line.
import { isMissing } from './cells';
import { csr_sort_rows, csr_twice } from './convert';
import {
  BAD_INDEX, BAD_LABEL, BAD_NUMBER, EMPTY_FIELD, HIGH_INDEX, DUPLICATE_INDEX, LARGE_NUMBER, LOW_INDEX,
  NO_COLON, NO_LABEL, OUTPUT_FULL, NUMBER, finish, isBlank, lineEnd, fail, skipBlanks,
  skipLine,
  BLANK_LINES, COMMENT_LINES, countSkip,
} from './codes';
import { storeLabel } from './labels';
import { isFiniteF32, readNumber, subtractOffset } from './number';
import { stateAt } from './state';

/** Bits of the state's `notes`: irregular input that was accepted. */
@binding const QUERIES: i32 = 1;
@binding const UNSORTED: i32 = 2;
@binding const UNLABELLED: i32 = 4;
@binding const EMPTY_LINES: i32 = 8;

/** Values of `labelling`. */
@binding const CLASS_LABELS: i32 = 0, NUMBER_LABELS: i32 = 1, IGNORED_LABELS: i32 = 2;

const COLON: u32 = 58;
const COMMENT: u32 = 35;

@inline
function isEnd(p: usize): bool {
  const c: u32 = load<u8>(p);
  return isBlank(c) || c == COMMENT || lineEnd(p) != 0;
}

/** Returns the end of the non-numeric label at p; p itself if the line has no label; 0 if the label is invalid. */
function readText(p: usize, state: usize, numeric: i32, line: i32): usize {
  let end = p, code = 0;
  for (; !isEnd(end); end++) {
    const c: u32 = load<u8>(end);
    if (c == COLON) return p;
    if (c == 44 || c < 32) code = BAD_LABEL;
  }
  if (isMissing(p, end)) return p;
  if (code == 0 && numeric == 0) return end;
  fail(state, BAD_LABEL, p, line, 0);
  return 0;
}

/** Returns the end of the label at p; p itself if the line has no label; 0 if the label is invalid. */
function readLabel(p: usize, state: usize, numeric: i32, line: i32): usize {
  const end = readNumber(p, state);
  if (end == 0 || !isEnd(end)) return readText(p, state, numeric, line);
  // A number followed by a colon, even after blanks, is a feature index: the line has no label.
  const next: u32 = load<u8>(end, 1);
  if ((next == COLON || isBlank(next)) && load<u8>(skipBlanks(end)) == COLON) return p;
  if (isFiniteF32(<f32>load<f64>(state, NUMBER))) return end;
  fail(state, LARGE_NUMBER, p, line, 0);
  return 0;
}

/** Skips a missing-label marker at p, such as NA. Returns p itself if an entry begins there. */
function skipMissing(p: usize): usize {
  let end = p;
  for (; !isEnd(end); end++) if (load<u8>(end) == COLON) return p;
  return load<u8>(skipBlanks(end)) == COLON ? p : end;
}

/** Returns the beginning of the group in the `qid:group` at p, or 0. */
function findQueryGroup(p: usize): usize {
  if (load<u8>(p) != 113 || load<u8>(p, 1) != 105 || load<u8>(p, 2) != 100) return 0;
  p = skipBlanks(p + 3);
  return load<u8>(p) == COLON ? skipBlanks(p + 1) : 0;
}

/** Reports that the text at `at` does not have the form `index:`. p: the end of its leading digits. */
function failIndex(state: usize, at: usize, p: usize, line: i32): i32 {
  return fail(state, p > at && isEnd(p) ? NO_COLON : BAD_INDEX, at, line, 0);
}

/** Returns where index i occurs for the second time in the line at p. */
function findDuplicate(p: usize, i: i32): usize {
  let first = true;
  for (; load<u8>(p) != 10; p++) {
    if (load<u8>(p) != COLON) continue;
    let end = p;
    while (isBlank(load<u8>(end - 1))) end--;
    let at = end, value = 0, unit = 1;
    for (; <u32>load<u8>(at - 1) - 48 <= 9; unit *= 10) value += unit * (<i32>load<u8>(--at) - 48);
    if (value != i || at == end) continue;
    if (!first) return at;
    first = false;
  }
  return p;
}

/** The value of index i in the valid line [p, end) minus `offset`. An absent entry is 0. */
function shiftedValue(p: usize, end: usize, i: i32, offset: f64, state: usize): f32 {
  for (const first = p; p < end && load<u8>(p) != COMMENT; p++) {
    if (load<u8>(p) != COLON) continue;
    let last = p;
    while (last > first && isBlank(load<u8>(last - 1))) last--;
    let at = last, parsedIndex = 0;
    for (let unit = 1; at > first && <u32>load<u8>(at - 1) - 48 <= 9; unit *= 10) parsedIndex += unit * (<i32>load<u8>(--at) - 48);
    if (parsedIndex != i || at == last) continue;
    const digits = skipBlanks(p + 1), digitsEnd = readNumber(digits, state);
    return <f32>subtractOffset(load<f64>(state, NUMBER), offset, digits, digitsEnd);
  }
  return <f32>-offset;
}

/**
 * Parses the lines of [text, end). Entries of columns from index `columns` on are dropped and counted.
 *
 *   base        0, 1, or −1 if it is unknown: then indices are stored as if 1-based, and 0 becomes −1
 *   labelling   CLASS_LABELS, NUMBER_LABELS or IGNORED_LABELS
 *   target      rows × i32: index of the label; or × f32: its value, for numbers. A line without a label is an
 *               error unless `bare` is set. It then gets −1 as an i32, which is NaN as an f32
 *   rowStart    rows + 1
 *   queries     optional, rows × 2 u32: start and end of the group in `qid:group`, or 0 if the line has no qid
 *   exact       optional, rows × f64: the values of numeric labels before they are rounded
 *   offsets     shifted × 2 f64: an index, and the offset to subtract from its values. Every row gets such an entry
 */
export function parse_libsvm(
  text: usize, end: usize, state: usize, base: i32, columns: i32, indexMax: i32, rowsMax: i32,
  entriesMax: i32, labelsMax: i32, labelBytesMax: i32, labels: usize, labelling: i32, bare: i32,
  target: usize, rowStart: usize, index: usize, value: usize, queries: usize, exact: usize,
  shifted: i32, offsets: usize,
): i32 {
  let p = text, line = 0, rows = 0, n = 0, dropped = 0, notes = 0;
  let lowest = i32.MAX_VALUE, highest = -1;
  const shift = base == 0 ? 0 : 1, minIndex = base == 1 ? 1 : 0;
  store<i32>(rowStart, 0);
  while (p < end) {
    p = skipBlanks(p);
    let c: u32 = load<u8>(p);
    if (c == COMMENT) p = skipLine(p);
    let skip = lineEnd(p);
    if (skip != 0) {
      if (c != COMMENT) notes |= EMPTY_LINES;
      countSkip(state, c == COMMENT ? COMMENT_LINES : BLANK_LINES);
      p += skip;
      line++;
      continue;
    }
    if (rows >= rowsMax) return fail(state, OUTPUT_FULL, p, line, 0);
    // The label.
    const start = p, labelCell = target + (<usize>rows << 2), query = queries + (<usize>rows << 3);
    if (queries != 0) store<u64>(query, 0);
    p = readLabel(p, state, labelling & 1, line);
    if (p == 0) return stateAt(state).code;
    if (exact != 0) store<f64>(exact + (<usize>rows << 3), p == start ? NaN : load<f64>(state, NUMBER));
    if (p == start) {
      if (bare == 0) return fail(state, NO_LABEL, p, line, 0);
      if (labelling != IGNORED_LABELS) notes |= UNLABELLED;
      store<i32>(labelCell, -1);
      p = skipMissing(p);
    } else if (labelling == IGNORED_LABELS) {
      store<i32>(labelCell, -1);
    } else if (labelling != CLASS_LABELS) {
      store<f32>(labelCell, <f32>load<f64>(state, NUMBER));
    } else if (!storeLabel(state, labels, labelsMax, labelBytesMax, start, p, line, 0, labelCell)) {
      return stateAt(state).code;
    }
    // The entries.
    let previous = -1, ascending = true;
    for (;;) {
      p = skipBlanks(p);
      skip = lineEnd(p);
      if (skip != 0) break;
      c = load<u8>(p);
      if (c == COMMENT) {
        p = skipLine(p);
        skip = 1;
        break;
      }
      const at = p;
      let d = c - 48, i: i32 = 0;
      while (d <= 9) {
        i = i * 10 + <i32>d;
        if (i > indexMax) return fail(state, HIGH_INDEX, at, line, 0);
        d = <u32>load<u8>(++p) - 48;
      }
      if (d != 10 || p == at) {
        const colon = skipBlanks(p), group = p == at ? findQueryGroup(at) : 0;
        if (group != 0) {
          for (p = group; !isEnd(p); ) p++;
          if (queries != 0) {
            store<u32>(query, <u32>group);
            store<u32>(query, <u32>p, 4);
          } else notes |= QUERIES;
          continue;
        }
        if (p == at || load<u8>(colon) != COLON) return failIndex(state, at, p, line);
        p = colon;
      }
      if (i <= previous) {
        if (i == previous) return fail(state, DUPLICATE_INDEX, at, line, i);
        ascending = false;
      }
      if (i < minIndex) return fail(state, LOW_INDEX, at, line, 0);
      previous = i;
      const valueStart = ++p;
      let x: f32;
      d = <u32>load<u8>(p) - 48;
      if (d <= 9 && load<u8>(p, 1) == 32) {
        // Most values of binary and count data are a single digit.
        x = <f32>d;
        p++;
      } else {
        p = readNumber(p, state);
        if (p == 0) p = readNumber(skipBlanks(valueStart), state);
        if (p == 0) return fail(state, BAD_NUMBER, skipBlanks(valueStart), line, 0);
        c = load<u8>(p);
        if (c != 32 && c != 10 && c != 9 && c != COMMENT && lineEnd(p) == 0) {
          return fail(state, BAD_NUMBER, skipBlanks(valueStart), line, 0);
        }
        x = <f32>load<f64>(state, NUMBER);
        if (!isFiniteF32(x)) return fail(state, LARGE_NUMBER, skipBlanks(valueStart), line, 0);
      }
      const column = i - shift;
      if (column >= columns) {
        dropped++;
        continue;
      }
      if (n >= entriesMax) return fail(state, OUTPUT_FULL, at, line, 0);
      lowest = min(lowest, i);
      highest = max(highest, i);
      store<i32>(index + (<usize>n << 2), column);
      store<f32>(value + (<usize>n << 2), x);
      n++;
    }
    const first = rowStart + (<usize>rows << 2), parsedEntries = n;
    for (let k = 0; k < shifted; k++) {
      const pair = offsets + (<usize>k << 4), i = <i32>load<f64>(pair);
      let entry = load<i32>(first);
      while (entry < n && load<i32>(index + (<usize>entry << 2)) != i - shift) entry++;
      if (entry == n && n++ >= entriesMax) return fail(state, EMPTY_FIELD, start, line, i);
      store<i32>(index + (<usize>entry << 2), i - shift);
      store<f32>(value + (<usize>entry << 2), shiftedValue(start, p, i, load<f64>(pair, 8), state));
    }
    store<i32>(first, n, 4);
    if (!ascending || n > parsedEntries) {
      if (!ascending) notes |= UNSORTED;
      if (csr_sort_rows(1, first, index, value) >= 0) {
        const from = load<i32>(first);
        const duplicate = csr_twice(n - from, index + (<usize>from << 2)) + shift;
        return fail(state, DUPLICATE_INDEX, findDuplicate(start, duplicate), line, duplicate);
      }
    }
    p += skip;
    line++;
    rows++;
  }
  stateAt(state).lowest = lowest;
  stateAt(state).highest = highest;
  stateAt(state).dropped = dropped;
  stateAt(state).notes = notes;
  return finish(state, line, rows, n);
}
