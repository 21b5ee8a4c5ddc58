// Reads the codes of a node's rows in one column. Splits compare codes: a code is a bin, or a category's rank.
import {
  BINS, CODES, COLUMN_BINS, COLUMN_ROWS, COLUMN_STARTS, ENTRIES, KINDS, OWN_ROWS, PLACED, PLACES, RANKS, ROWS, STARTS, TARGET_COUNT,
  USUAL, field, place,
} from './job';
import { trySeveral } from './several';
import { binAt } from './sparse';
import { tryColumn } from './split';

// @ts-ignore: decorator
@inline
export function isCategory(job: usize, column: i32): bool {
  return load<i32>(place(job, KINDS) + (<usize>column << 2)) < 0;
}

// @ts-ignore: decorator
@inline
export function ranksOf(job: usize, column: i32): usize {
  return place(job, RANKS) + (<usize>column << 8);
}

/** Reads the bins from sparse data: through the column's entries, or by a search in each row. */
function readListed(job: usize, column: i32, lo: i32, m: i32): void {
  const codes = place(job, CODES), usual = load<u8>(place(job, USUAL) + column);
  if (!field(job, PLACED)) {
    const starts = place(job, STARTS), entries = place(job, ENTRIES), rows = place(job, OWN_ROWS) + (<usize>lo << 2);
    for (let i: usize = 0; i < <usize>m; i++) {
      store<u8>(codes + i, binAt(starts + (<usize>load<u32>(rows + (i << 2)) << 2), entries, column, usual));
    }
    return;
  }
  memory.fill(codes, usual, m);
  const start = place(job, COLUMN_STARTS) + (<usize>column << 2), last = load<u32>(start, 4);
  for (let at: usize = load<u32>(start); at < last; at++) {
    const row = <usize>load<u32>(place(job, COLUMN_ROWS) + (at << 2)), i = load<i32>(place(job, PLACES) + (row << 2)) - lo;
    if (<u32>i < <u32>m) store<u8>(codes + i, load<u8>(place(job, COLUMN_BINS) + at));
  }
}

/** Writes the node's bins of a column to CODES. Returns minimum << 8 | maximum. */
export function readBins(job: usize, column: i32, lo: i32, m: i32): i32 {
  const codes = place(job, CODES);
  let least: u8 = 255, most: u8 = 0;
  if (place(job, STARTS)) {
    readListed(job, column, lo, m);
    for (let i = 0; i < m; i++) {
      const bin = load<u8>(codes + i);
      least = min(least, bin);
      most = max(most, bin);
    }
    return (<i32>least << 8) | most;
  }
  const bins = place(job, BINS) + <usize>column * <usize>field(job, ROWS), rows = place(job, OWN_ROWS) + (<usize>lo << 2);
  for (let i = 0; i < m; i++) {
    const bin = load<u8>(bins + load<u32>(rows + (<usize>i << 2)));
    store<u8>(codes + i, bin);
    least = min(least, bin);
    most = max(most, bin);
  }
  return (<i32>least << 8) | most;
}

/** Like readBins, but with the ranks of categories. */
export function readCodes(job: usize, column: i32, lo: i32, m: i32): i32 {
  const range = readBins(job, column, lo, m);
  if (!isCategory(job, column)) return range;
  const ranks = ranksOf(job, column), codes = place(job, CODES);
  let least: u8 = 255, most: u8 = 0;
  for (let i = 0; i < m; i++) {
    const rank = load<u8>(ranks + load<u8>(codes + i));
    store<u8>(codes + i, rank);
    least = min(least, rank);
    most = max(most, rank);
  }
  return (<i32>least << 8) | most;
}

/** Tries the splits of a node by a column, row by row. Returns false if all rows have the same bin. */
export function tryCodes(job: usize, column: i32, lo: i32, m: i32): bool {
  const codes = readCodes(job, column, lo, m), least = codes >> 8, most = codes & 255;
  if (least == most) return false;
  if (field(job, TARGET_COUNT) > 0) trySeveral(job, column, lo, m, least, most);
  else tryColumn(job, column, lo, m, least, most);
  return true;
}
