// Reads the codes of a node's rows in one column. Splits compare codes: a code is a bin, or a category's rank.
import {
  BINS, CODES, COLUMN_BINS, COLUMN_ROWS, COLUMN_STARTS, ENTRIES, KINDS, TREE_ROWS, HAS_POSITIONS, POSITIONS, RANKS, ROWS, STARTS, TARGET_COUNT,
  ZERO_BINS, field, fieldAddress,
} from './job';
import { tryMultiTarget } from './multi-target';
import { findSparseBin } from './sparse';
import { tryColumn } from './split';

// @ts-ignore: decorator
@inline
export function isCategory(job: usize, column: i32): bool {
  return load<i32>(fieldAddress(job, KINDS) + (<usize>column << 2)) < 0;
}

// @ts-ignore: decorator
@inline
export function columnRanks(job: usize, column: i32): usize {
  return fieldAddress(job, RANKS) + (<usize>column << 8);
}

/** Reads the bins from sparse data: through the column's entries, or by a search in each row. */
function readSparseBins(job: usize, column: i32, lo: i32, m: i32): void {
  const codes = fieldAddress(job, CODES), zeroBin = load<u8>(fieldAddress(job, ZERO_BINS) + column);
  if (!field(job, HAS_POSITIONS)) {
    const starts = fieldAddress(job, STARTS), entries = fieldAddress(job, ENTRIES), rows = fieldAddress(job, TREE_ROWS) + (<usize>lo << 2);
    for (let i: usize = 0; i < <usize>m; i++) {
      store<u8>(codes + i, findSparseBin(starts + (<usize>load<u32>(rows + (i << 2)) << 2), entries, column, zeroBin));
    }
    return;
  }
  memory.fill(codes, zeroBin, m);
  const start = fieldAddress(job, COLUMN_STARTS) + (<usize>column << 2), last = load<u32>(start, 4);
  for (let at: usize = load<u32>(start); at < last; at++) {
    const row = <usize>load<u32>(fieldAddress(job, COLUMN_ROWS) + (at << 2)), i = load<i32>(fieldAddress(job, POSITIONS) + (row << 2)) - lo;
    if (<u32>i < <u32>m) store<u8>(codes + i, load<u8>(fieldAddress(job, COLUMN_BINS) + at));
  }
}

/** Writes the node's bins of a column to CODES. Returns minimum << 8 | maximum. */
export function readBins(job: usize, column: i32, lo: i32, m: i32): i32 {
  const codes = fieldAddress(job, CODES);
  let minCode: u8 = 255, maxCode: u8 = 0;
  if (fieldAddress(job, STARTS)) {
    readSparseBins(job, column, lo, m);
    for (let i = 0; i < m; i++) {
      const bin = load<u8>(codes + i);
      minCode = min(minCode, bin);
      maxCode = max(maxCode, bin);
    }
    return (<i32>minCode << 8) | maxCode;
  }
  const bins = fieldAddress(job, BINS) + <usize>column * <usize>field(job, ROWS), rows = fieldAddress(job, TREE_ROWS) + (<usize>lo << 2);
  for (let i = 0; i < m; i++) {
    const bin = load<u8>(bins + load<u32>(rows + (<usize>i << 2)));
    store<u8>(codes + i, bin);
    minCode = min(minCode, bin);
    maxCode = max(maxCode, bin);
  }
  return (<i32>minCode << 8) | maxCode;
}

/** Like readBins, but with the ranks of categories. */
export function readCodes(job: usize, column: i32, lo: i32, m: i32): i32 {
  const range = readBins(job, column, lo, m);
  if (!isCategory(job, column)) return range;
  const ranks = columnRanks(job, column), codes = fieldAddress(job, CODES);
  let minCode: u8 = 255, maxCode: u8 = 0;
  for (let i = 0; i < m; i++) {
    const rank = load<u8>(ranks + load<u8>(codes + i));
    store<u8>(codes + i, rank);
    minCode = min(minCode, rank);
    maxCode = max(maxCode, rank);
  }
  return (<i32>minCode << 8) | maxCode;
}

/** Tries the splits of a node by a column, row by row. Returns false if all rows have the same bin. */
export function tryCodes(job: usize, column: i32, lo: i32, m: i32): bool {
  const codes = readCodes(job, column, lo, m), minCode = codes >> 8, maxCode = codes & 255;
  if (minCode == maxCode) return false;
  if (field(job, TARGET_COUNT) > 0) tryMultiTarget(job, column, lo, m, minCode, maxCode);
  else tryColumn(job, column, lo, m, minCode, maxCode);
  return true;
}
