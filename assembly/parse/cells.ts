// Cells of delimited text: finding their ends, unquoting, missing values and hashing.
//
// A scan may read up to 16 bytes after the text, so readers reserve this much padding.
import { MANY_FIELDS, OPEN_QUOTE, fail } from './codes';

const QUOTE: u32 = 34;
/** Offset in `state` of the last cell's start and end, without surrounding quotes and blanks; then with the blanks. */
const CELL: usize = 1024;
/** Offset in `state` of the three characters that end a cell, each splatted to 16 bytes. */
const ENDS: usize = 1104;

@inline
export function loadCellStart(state: usize): usize {
  return load<u32>(state, CELL);
}

@inline
export function loadCellEnd(state: usize): usize {
  return load<u32>(state, CELL + 4);
}

/**
 * Byte length of the character at p if it is a non-ASCII blank or has zero width (soft hyphen, joiner, direction mark,
 * byte order mark). Otherwise 0.
 */
export function wideBlankBytes(p: usize): usize {
  const c: u32 = load<u8>(p), pair: u32 = load<u16>(p, 1);
  if (c == 0xc2) return (pair & 255) == 0xa0 || (pair & 255) == 0xad ? 2 : 0;
  // Spaces and invisible marks: U+2000 … 200F, U+2028 … 202F and U+2060 … 206F.
  if (c == 0xe2) {
    const last = pair >> 8;
    if ((pair & 255) == 0x80) return last <= 0x8f || last - 0xa8 <= 7 ? 3 : 0;
    return (pair & 255) == 0x81 && last - 0xa0 <= 15 ? 3 : 0;
  }
  return (c == 0xe3 && pair == 0x8080) || (c == 0xef && pair == 0xbfbb) ? 3 : 0;
}

/** Returns the first byte of [at, end) after leading blanks. */
function skipWideBlanks(at: usize, end: usize): usize {
  while (at < end) {
    const bytes: usize = load<u8>(at) <= 32 ? 1 : wideBlankBytes(at);
    if (bytes == 0) break;
    at += bytes;
  }
  return at;
}

/** Returns the end of [at, end) without trailing blanks. */
function trimWideBlanks(at: usize, end: usize): usize {
  while (end > at) {
    if (load<u8>(end - 1) <= 32) end--;
    else if (end - at >= 2 && wideBlankBytes(end - 2) == 2) end -= 2;
    else if (end - at >= 3 && wideBlankBytes(end - 3) == 3) end -= 3;
    else break;
  }
  return end;
}

/** The start of a cell after trimming non-ASCII blanks. */
@inline
export function trimCellStart(at: usize, end: usize): usize {
  return load<u8>(at) < 0xc2 ? at : skipWideBlanks(at, end);
}

/** The end of a cell after trimming non-ASCII blanks. */
@inline
export function trimCellEnd(at: usize, end: usize): usize {
  return load<u8>(end - 1) < 128 ? end : trimWideBlanks(at, end);
}

/**
 * The cell at p with its blanks: start | end << 32. Returns 0 for an empty cell without
 * quotes. `next`: its delimiter or line feed. `mayBeQuoted`: `readCell` has just read it.
 */
export function locateVerbatimCell(p: usize, next: usize, state: usize, mayBeQuoted: bool): u64 {
  const at = <usize>load<u32>(state, CELL + 8);
  if (mayBeQuoted && at > p && load<u8>(at - 1) == QUOTE) return load<u64>(state, CELL + 8);
  if (load<u8>(next) == 10) while (next > p && load<u8>(next - 1) == 13) next--;
  return next == p ? 0 : <u64>p | <u64>next << 32;
}

function storeCellRange(state: usize, at: usize, end: usize): void {
  store<u64>(state, <u64>at | <u64>end << 32, CELL + 8);
  while (at < end && load<u8>(at) <= 32) at++;
  while (end > at && load<u8>(end - 1) <= 32) end--;
  store<u32>(state, <u32>at, CELL);
  store<u32>(state, <u32>end, CELL + 4);
}

/** The first byte from p on that is a line feed, `one` or `other`. */
@inline
function search(p: usize, one: v128, other: v128): usize {
  const feed = i8x16.splat(10);
  let mask = 0;
  for (; mask == 0; p += 16) {
    const v = v128.load(p);
    const hits = v128.or(v128.or(i8x16.eq(v, one), i8x16.eq(v, feed)), i8x16.eq(v, other));
    mask = i8x16.bitmask(hits);
  }
  return p - 16 + ctz(mask);
}

@inline
export function findLineFeed(p: usize): usize {
  return search(p, i8x16.splat(10), i8x16.splat(10));
}

/** Sets the delimiter of cells for `findTextEnd`. 32 stands for blanks and tabs. */
export function setDelimiter(state: usize, delimiter: u32): void {
  v128.store(state, i8x16.splat(<i8>delimiter), ENDS);
  v128.store(state, i8x16.splat(delimiter == 32 ? 9 : <i8>delimiter), ENDS + 16);
  v128.store(state, i8x16.splat(10), ENDS + 32);
}

/** True if a cell with the first byte c is certainly unquoted. 0xef is excluded: it may begin a byte order mark. */
@inline
export function isUnquoted(c: u32): bool {
  return c - 35 < 0xef - 35;
}

/** Returns the delimiter or line feed that ends the unquoted cell at p. */
@inline
export function findTextEnd(p: usize, state: usize): usize {
  const v = v128.load(p), one = i8x16.eq(v, v128.load(state, ENDS));
  const other = i8x16.eq(v, v128.load(state, ENDS + 16));
  const ends = i8x16.bitmask(v128.or(v128.or(one, other), i8x16.eq(v, v128.load(state, ENDS + 32))));
  return ends != 0 ? p + ctz(ends) : findDistantEnd(p + 16, state);
}

function findDistantEnd(p: usize, state: usize): usize {
  return search(p, v128.load(state, ENDS), v128.load(state, ENDS + 16));
}

/** The end of [at, end) without trailing blanks. */
@inline
export function trimmedEnd(at: usize, end: usize): usize {
  return load<u8>(end - 1) > 32 ? end : trimBlanks(at, end);
}

function trimBlanks(at: usize, end: usize): usize {
  while (end > at && load<u8>(end - 1) <= 32) end--;
  return end;
}

@inline
export function increment(at: usize): void {
  store<i32>(at, load<i32>(at) + 1);
}

/** The closing quote of the text at p, or the line feed if the line ends first. */
export function findClosingQuote(p: usize): usize {
  const quote = i8x16.splat(34);
  p = search(p, quote, quote);
  while (load<u8>(p) == QUOTE && load<u8>(p, 1) == QUOTE) p = search(p + 2, quote, quote);
  return p;
}

/** Replaces doubled quotes in [at, end) by single ones, in place. A quote must follow `end`. Returns the new end. */
export function unescapeQuotes(at: usize, end: usize): usize {
  const quote = i8x16.splat(34);
  let p = search(at, quote, quote), to = p;
  for (; p < end; p++, to++) {
    store<u8>(to, load<u8>(p));
    if (load<u8>(p) == QUOTE) p++;
  }
  return to;
}

/**
 * Reads the cell at p into the state. Returns the address of its delimiter or line feed, or 0 if a quote is not closed.
 * If text follows the closing quote, as in `"a" b`, the cell keeps the quotes and that text.
 */
export function readCell(p: usize, state: usize, delimiter: u32): usize {
  // Concatenated files can have a byte order mark before the quote of their first column name.
  if (load<u32>(p) == 0x22bfbbef) p += 3;
  let c: u32 = load<u8>(p);
  while (c == 32 || (c == 9 && delimiter != 9)) c = load<u8>(++p);
  const one = i8x16.splat(<i8>delimiter);
  const other = delimiter == 32 ? i8x16.splat(9) : one;
  let end = p;
  if (c == QUOTE) {
    const quote = findClosingQuote(p + 1);
    if (load<u8>(quote) != QUOTE) return 0;
    end = quote + 1;
    c = load<u8>(end);
    while ((c == 32 && delimiter != 32) || (c == 9 && delimiter > 32) || c == 13) c = load<u8>(++end);
    if (c == delimiter || c == 10 || (delimiter == 32 && c == 9)) {
      storeCellRange(state, p + 1, unescapeQuotes(p + 1, quote));
      return end;
    }
  }
  end = search(end, one, other);
  storeCellRange(state, p, end);
  return end;
}

/** Skips the delimiter at p. A run of blanks is one delimiter. */
@inline
export function nextCell(p: usize, delimiter: u32): usize {
  return delimiter != 32 ? p + 1 : skipTrailingBlanks(p);
}

/** Skips blanks, tabs and carriage returns, so that trailing blanks do not start a cell. */
function skipTrailingBlanks(p: usize): usize {
  while (load<u8>(p) == 32 || load<u8>(p) == 9 || load<u8>(p) == 13) p++;
  return p;
}

/**
 * Skips empty extra cells after a row's `columns` cells, starting at p, and returns the start of the next line. If an
 * extra cell has text or an open quote, it reports an error and returns 0.
 */
export function skipRowEnd(p: usize, state: usize, delimiter: u32, columns: i32, line: i32): usize {
  let end = readCell(p, state, delimiter);
  while (end != 0 && loadCellStart(state) == loadCellEnd(state)) {
    if (load<u8>(end) == 10) return end + 1;
    p = nextCell(end, delimiter);
    end = readCell(p, state, delimiter);
  }
  fail(state, end == 0 ? OPEN_QUOTE : MANY_FIELDS, p, line, columns);
  return 0;
}

/** True if [at, end) marks a missing label. Like isMissing, except that "-", "--" and "." are valid classes. */
export function isMissingLabel(at: usize, end: usize): bool {
  if (!isMissing(at, end)) return false;
  const c: u32 = at == end ? 0 : load<u8>(at);
  return c != 45 && c != 46;
}

/** Packs a text of up to 8 bytes into a u64, in lower case; unused bytes are 0. Longer texts give 0. */
export function packLowercase(at: usize, end: usize): u64 {
  const bytes = end - at;
  if (bytes == 0 || bytes > 8) return 0;
  const w = load<u64>(at) & (<u64>-1 >> (<u64>(8 - bytes) << 3));
  // Lower-cases all 8 bytes at once: `upper` has bit 7 set in each byte from A to Z, so upper >> 2 adds 32 to these.
  const low = w & 0x7f7f7f7f7f7f7f7f;
  const upper = (low + 0x3f3f3f3f3f3f3f3f) & ~(low + 0x2525252525252525) & ~w & 0x8080808080808080;
  return w + (upper >> 2);
}

/** True if the cell [at, end) means a missing value. */
export function isMissing(at: usize, end: usize): bool {
  if (at == end) return true;
  if (end - at > 4) return false;
  const c: u32 = load<u8>(at);
  // Only cells that begin with - ? . # \ N or n are compared further.
  if (c != 45 && c != 63 && c != 46 && c != 35 && c != 92 && c != 78 && c != 110) return false;
  switch (packLowercase(at, end)) {
    case 0x2d: // -
    case 0x2d2d: // --
    case 0x3f: // ?
    case 0x2e: // .
    case 0x616e: // na
    case 0x6e616e: // nan
    case 0x612f6e: // n/a
    case 0x2e612e6e: // n.a.
    case 0x612f6e23: // #n/a
    case 0x766e23: // #nv
    case 0x6c6c756e: // null
    case 0x6e5c: // \N
      return true;
    default:
      return false;
  }
}

/** Mask table: the 16 bytes at PREFIX_MASKS + 16 − n begin with n bytes of 0xff. Never written. */
const PREFIX_MASKS: usize = memory.data<u8>([
  255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255,
  0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
], 16);

@inline
function mix(hash: u64, word: u64): u64 {
  hash = (hash ^ word) * 0xff51afd7ed558ccd;
  return hash ^ (hash >> 32);
}

/** Hash of the bytes [at, end) and `seed`, for hash tables. */
@inline
export function hashText(at: usize, end: usize, seed: u32): u64 {
  let hash: u64 = (<u64>seed + 1) * 0x9e3779b97f4a7c15 + (end - at);
  while (end - at > 16) {
    hash = mix(mix(hash, load<u64>(at)), load<u64>(at, 8));
    at += 16;
  }
  const rest = v128.and(v128.load(at), v128.load(PREFIX_MASKS + 16 - (end - at)));
  return mix(mix(hash, i64x2.extract_lane(rest, 0)), i64x2.extract_lane(rest, 1));
}

@inline
export function isSameText(a: usize, b: usize, bytes: usize): bool {
  for (; bytes > 16; bytes -= 16) {
    if (v128.any_true(v128.xor(v128.load(a), v128.load(b)))) return false;
    a += 16;
    b += 16;
  }
  const differ = v128.xor(v128.load(a), v128.load(b));
  return !v128.any_true(v128.and(differ, v128.load(PREFIX_MASKS + 16 - bytes)));
}
