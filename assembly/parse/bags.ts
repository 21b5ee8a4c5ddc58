// Parses bags of words, one document per line: `word:count …`, optionally preceded by a label or by the number of
// pairs. Also has the kernels that post-process parsed documents.
import {
  BAD_COUNT, BAD_INDEX, BAD_TERMS, HIGH_INDEX, HIGH_WORD, LOW_INDEX, NO_COLON, OUTPUT_FULL,
  NUMBER, finish, isBlank, lineEnd, fail, skipBlanks, skipLine,
  BLANK_LINES, COMMENT_LINES, countSkip,
} from './codes';
import { storeLabel } from './labels';
import { readNumber } from './number';
import { stateAt } from './state';

/** Values of `head`, the field before a line's words: none (0), a label, or the number of pairs. */
@binding const LABEL: i32 = 1;
@binding const TERMS: i32 = 2;

/** Returns the value as a count: an integer in [0, countMax]. Any other value gives −1. */
@inline
export function toCount(value: f64, countMax: i32): i32 {
  return value >= 0 && value <= <f64>countMax && value == floor(value) ? <i32>value : -1;
}

/** Reports that the text at `at` does not have the form `word:`. p: the end of its leading digits. */
function failWord(state: usize, at: usize, p: usize, line: i32): i32 {
  const lacksColon = p > at && (isBlank(load<u8>(p)) || lineEnd(p) != 0);
  return fail(state, lacksColon ? NO_COLON : BAD_INDEX, at, line, 0);
}

/** Skips to the next blank or line end. */
function skipText(p: usize): usize {
  while (!isBlank(load<u8>(p)) && lineEnd(p) == 0) p++;
  return p;
}

/**
 * Parses the lines of [text, end). head: 0 nothing, 1 a label, 2 the number of pairs (lda-c). With head 0 an empty
 * line is an empty document; otherwise empty lines are skipped. Lines with only a comment (#) are always skipped.
 * Words are in [least, wordMax], as in the file, in any order. Words with the count 0 are left out.
 *
 *   target          rows × i32: number of the label, −1 without one       rowStart   rows + 1
 *   index, value    entries × i32
 */
export function parse_bags(
  text: usize, end: usize, state: usize, head: i32, least: i32, wordMax: i32, indexMax: i32,
  countMax: i32, rowsMax: i32, entriesMax: i32, labelsMax: i32, labelBytesMax: i32, labels: usize,
  target: usize, rowStart: usize, index: usize, value: usize,
): i32 {
  let p = text, line = 0, rows = 0, n = 0;
  let lowest = i32.MAX_VALUE, highest = -1;
  store<i32>(rowStart, 0);
  while (p < end) {
    p = skipBlanks(p);
    const comment = load<u8>(p) == 35;
    if (comment) p = skipLine(p);
    let skip = lineEnd(p);
    if (skip != 0 && (comment || head != 0)) {
      countSkip(state, comment ? COMMENT_LINES : BLANK_LINES);
      p += skip;
      line++;
      continue;
    }
    if (rows >= rowsMax) return fail(state, OUTPUT_FULL, p, line, 0);
    const labelCell = target + (<usize>rows << 2), start = p;
    let terms: f64 = 0, pairs = 0;
    store<i32>(labelCell, -1);
    if (head == LABEL) {
      p = skipText(p);
      if (!storeLabel(state, labels, labelsMax, labelBytesMax, start, p, line, 0, labelCell)) {
        return stateAt(state).code;
      }
    } else if (head == TERMS) {
      p = readNumber(p, state);
      if (p == 0 || (!isBlank(load<u8>(p)) && lineEnd(p) == 0)) {
        return fail(state, BAD_TERMS, start, line, 0);
      }
      terms = load<f64>(state, NUMBER);
    }
    for (;;) {
      p = skipBlanks(p);
      skip = lineEnd(p);
      if (skip != 0) break;
      let c: u32 = load<u8>(p);
      if (c == 35) {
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
        const colon = skipBlanks(p);
        if (p == at || load<u8>(colon) != 58) return failWord(state, at, p, line);
        p = colon;
      }
      if (i < least) return fail(state, LOW_INDEX, at, line, 0);
      if (i > wordMax) return fail(state, HIGH_WORD, at, line, wordMax);
      p++;
      let x: i32;
      d = <u32>load<u8>(p) - 48;
      if (d - 1 <= 8 && load<u8>(p, 1) == 32) {
        x = <i32>d;
        p++;
      } else {
        const countAt = skipBlanks(p);
        p = readNumber(countAt, state);
        if (p == 0) return fail(state, BAD_COUNT, countAt, line, 0);
        c = load<u8>(p);
        x = toCount(load<f64>(state, NUMBER), countMax);
        if (x < 0 || (!isBlank(c) && c != 35 && lineEnd(p) == 0)) {
          return fail(state, BAD_COUNT, countAt, line, 0);
        }
      }
      pairs++;
      lowest = min(lowest, i);
      highest = max(highest, i);
      if (x == 0) continue;
      if (n >= entriesMax) return fail(state, OUTPUT_FULL, at, line, 0);
      store<i32>(index + (<usize>n << 2), i);
      store<i32>(value + (<usize>n << 2), x);
      n++;
    }
    if (head == TERMS && terms != <f64>pairs) return fail(state, BAD_TERMS, start, line, pairs);
    p += skip;
    line++;
    rows++;
    store<i32>(rowStart + (<usize>rows << 2), n);
  }
  stateAt(state).lowest = lowest;
  stateAt(state).highest = highest;
  stateAt(state).dropped = 0;
  return finish(state, line, rows, n);
}

/** Returns the number of documents without a word. */
export function bag_empty(rows: i32, rowStart: usize): i32 {
  let empty = 0;
  for (let r = 0; r < rows; r++, rowStart += 4) {
    empty += i32(load<i32>(rowStart) == load<i32>(rowStart, 4));
  }
  return empty;
}

/** Σ x[i], as f64 */
export function i32_total(n: i32, x: usize): f64 {
  let a: f64 = 0;
  for (let i = 0; i < n; i++) a += <f64>load<i32>(x + (<usize>i << 2));
  return a;
}

/** The next smaller Shell sort gap. The gaps are 1, 4, 10, 23, 57, 132, 301, 701, and then grow by a factor of 2.25. */
function nextGap(gap: i32): i32 {
  if (gap > 701) return max(701, <i32>(<i64>gap * 4 / 9));
  if (gap > 57) return gap > 301 ? 301 : gap > 132 ? 132 : 57;
  return gap > 23 ? 23 : gap > 10 ? 10 : gap > 4 ? 4 : gap > 1 ? 1 : 0;
}

function firstGap(n: i32): i32 {
  if (n > 1577) return <i32>(<i64>n * 4 / 9);
  return nextGap(min(max(n / 2 + 1, 2), 701));
}

/** Shell sort with the gaps of Ciura (2001), as rows are short and it needs no memory. */
function sortBag(n: i32, index: usize, count: usize): void {
  for (let gap = firstGap(n); gap > 0; gap = nextGap(gap)) {
    for (let i = gap; i < n; i++) {
      const at = <usize>i << 2;
      const word = load<i32>(index + at), times = load<i32>(count + at);
      let j = i;
      while (j >= gap) {
        const from = <usize>(j - gap) << 2;
        if (load<i32>(index + from) <= word) break;
        const to = <usize>j << 2;
        store<i32>(index + to, load<i32>(index + from));
        store<i32>(count + to, load<i32>(count + from));
        j -= gap;
      }
      store<i32>(index + (<usize>j << 2), word);
      store<i32>(count + (<usize>j << 2), times);
    }
  }
}

/**
 * Converts documents to their final form, in place. A word becomes map[word] − base, or word − base if `map` is 0.
 * Words outside [0, words) and counts of 0 are dropped. The words of each document are sorted, and duplicates are
 * summed. Entries are compacted, starting at 0. Returns the number of entries.
 */
export function bag_rows(
  rows: i32, base: i32, words: i32, map: usize, rowStart: usize, index: usize, count: usize,
): i32 {
  let n = 0, from = load<i32>(rowStart);
  store<i32>(rowStart, 0);
  for (let r = 1; r <= rows; r++) {
    const end = load<i32>(rowStart + (<usize>r << 2)), first = n;
    let previous = -1, ascending = true;
    for (; from < end; from++) {
      let word = load<i32>(index + (<usize>from << 2));
      if (map != 0) word = load<i32>(map + (<usize>word << 2));
      word -= base;
      const times = load<i32>(count + (<usize>from << 2));
      if (<u32>word >= <u32>words || times == 0) continue;
      ascending = ascending && word > previous;
      previous = word;
      const to = <usize>n << 2;
      store<i32>(count + to, times);
      store<i32>(index + to, word);
      n++;
    }
    const at = <usize>first << 2;
    if (!ascending) n = first + mergeBag(n - first, index + at, count + at);
    store<i32>(rowStart + (<usize>r << 2), n);
  }
  return n;
}

/** Sorts a document and adds up equal words. Returns the number of entries left. */
function mergeBag(n: i32, index: usize, count: usize): i32 {
  sortBag(n, index, count);
  let last = 0;
  for (let i = 1; i < n; i++) {
    const from = <usize>i << 2, to = <usize>last << 2;
    const word = load<i32>(index + from), times = load<i32>(count + from);
    if (word == load<i32>(index + to)) {
      store<i32>(count + to, load<i32>(count + to) + times);
      continue;
    }
    last++;
    store<i32>(index + to, word, 4);
    store<i32>(count + to, times, 4);
  }
  return last + 1;
}
