// Return codes of parse kernels, which src/data/parse/codes.ts converts to messages, and what all parsers share.
//
// Every parse kernel reads whole lines: the byte before `end` is a line feed. No token contains a line feed. So a
// scan that stops at line feeds never leaves the text, whatever its bytes are.
import { ParseState, stateAt } from './state';

export const DONE: i32 = 0;
@binding export const BAD_LABEL: i32 = 1;
@binding export const LONG_LABEL: i32 = 2;
@binding export const MANY_LABELS: i32 = 3;
@binding export const BAD_INDEX: i32 = 4;
@binding export const NO_COLON: i32 = 5;
@binding export const BAD_NUMBER: i32 = 6;
@binding export const LARGE_NUMBER: i32 = 7;
@binding export const DUPLICATE_INDEX: i32 = 8;
@binding export const LOW_INDEX: i32 = 9;
@binding export const HIGH_INDEX: i32 = 10;
@binding export const NO_LABEL: i32 = 11;
@binding export const BAD_ID: i32 = 12;
@binding export const LARGE_ID: i32 = 13;
@binding export const ID_RANGE: i32 = 14;
@binding export const EMPTY_FIELD: i32 = 15;
@binding export const FEW_FIELDS: i32 = 16;
@binding export const MANY_FIELDS: i32 = 17;
@binding export const OPEN_QUOTE: i32 = 18;
@binding export const AFTER_QUOTE: i32 = 19;
@binding export const MANY_ENTRIES: i32 = 20;
@binding export const OUTPUT_FULL: i32 = 21;
@binding export const BAD_COUNT: i32 = 22;
@binding export const BAD_TERMS: i32 = 23;
@binding export const HIGH_WORD: i32 = 24;
@binding export const BAD_DATE: i32 = 25;
@binding export const ROW_ORDER: i32 = 26;
@binding export const AMBIGUOUS_NUMBER: i32 = 40;

export const NUMBER: usize = offsetof<ParseState>('number');
export const BLANK_LINES: usize = offsetof<ParseState>('blankLines');
export const COMMENT_LINES: usize = offsetof<ParseState>('commentLines');
export const UNRATED_LINES: usize = offsetof<ParseState>('unratedLines');

/** Counts a line that gives no row. A load fails if any line is neither a row nor counted. */
@inline
export function countSkip(state: usize, reason: usize): void {
  store<i32>(state + reason, load<i32>(state + reason) + 1);
}

/** Records the error `code` for the byte at `at`, in line `line` and field `field`. Returns the code. */
export function fail(state: usize, code: i32, at: usize, line: i32, field: i32): i32 {
  stateAt(state).code = code;
  stateAt(state).at = <u32>at;
  stateAt(state).lines = line;
  stateAt(state).field = field;
  return code;
}

/** Records success, with the counts of lines, rows and entries. The parser stores its other results itself. */
export function finish(state: usize, line: i32, rows: i32, entries: i32): i32 {
  stateAt(state).lines = line;
  stateAt(state).rows = rows;
  stateAt(state).entries = entries;
  stateAt(state).code = DONE;
  return DONE;
}

@inline
export function isBlank(c: u32): bool {
  return c == 32 || c == 9;
}

/** Bytes of the line end at p: 1, or more if carriage returns precede the line feed; 0 if there is none. */
@inline
export function lineEnd(p: usize): usize {
  const c: u32 = load<u8>(p);
  if (c == 10) return 1;
  return c == 13 ? longLineEnd(p) : 0;
}

/** Length of CR LF, or of CR CR LF, which a repeated line-ending conversion leaves behind. */
function longLineEnd(p: usize): usize {
  let q = p + 1;
  while (load<u8>(q) == 13) q++;
  return load<u8>(q) == 10 ? q + 1 - p : 0;
}

@inline
export function skipBlanks(p: usize): usize {
  while (isBlank(load<u8>(p))) p++;
  return p;
}

/** True if the line at p is a comment that begins with `sign`. 0 disables comments, and `/` stands for `//`. */
@inline
export function isComment(p: usize, sign: u32): bool {
  return sign != 0 && load<u8>(p) == sign && !isDataLine(p, sign);
}

/**
 * True if a line is data although it starts with the comment sign: a path such as /home, or a spreadsheet error (#N/A,
 * #NV, #DIV/0!, #NAME?).
 */
function isDataLine(p: usize, sign: u32): bool {
  let q = p + 1, c: u32 = load<u8>(q);
  if (sign == 47) return c != 47;
  if (sign != 35) return false;
  const first = c, second: u32 = load<u8>(q, 1), third: u32 = load<u8>(q, 2);
  if (first == 78 && second == 47) return third == 65;
  if (first == 78 && second == 86 && (third | 32) - 97 >= 26) return true;
  while (c - 65 < 26) c = load<u8>(++q);
  if (q == p + 1) return false;
  while (c - 47 < 11) c = load<u8>(++q);
  return c == 33 || c == 63;
}

export function skipLine(p: usize): usize {
  while (load<u8>(p) != 10) p++;
  return p;
}
