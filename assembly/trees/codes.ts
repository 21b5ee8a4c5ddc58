// Reads the codes of a node's rows in one column. Splits compare codes: a code is a bin, or a category's rank.
import { uniform } from '../random';
import { MISSING } from './bins';
import { ForestJob } from './job';
import { tryMultiTarget } from './multi-target';
import { findSparseBin } from './sparse';
import { tryColumn } from './split';

// @ts-ignore: decorator
@inline
export function isCategory(job: ForestJob, column: i32): bool {
  return load<i32>(job.kinds + (<usize>column << 2)) < 0;
}

// @ts-ignore: decorator
@inline
export function columnRanks(job: ForestJob, column: i32): usize {
  return job.ranks + (<usize>column << 8);
}

/** Reads the bins from sparse data: through the column's entries, or by a search in each row. */
function readSparseBins(job: ForestJob, column: i32, lo: i32, m: i32): void {
  const codes = job.codes, zeroBin = load<u8>(job.zeroBins + column);
  if (!job.hasPositions) {
    const starts = job.starts, entries = job.entries, rows = job.treeRows + (<usize>lo << 2);
    for (let i: usize = 0; i < <usize>m; i++) {
      store<u8>(codes + i, findSparseBin(starts + (<usize>load<u32>(rows + (i << 2)) << 2), entries, column, zeroBin));
    }
    return;
  }
  memory.fill(codes, zeroBin, m);
  const start = job.columnStarts + (<usize>column << 2), last = load<u32>(start, 4);
  for (let at: usize = load<u32>(start); at < last; at++) {
    const row = <usize>load<u32>(job.columnRows + (at << 2)), i = load<i32>(job.positions + (row << 2)) - lo;
    if (<u32>i < <u32>m) store<u8>(codes + i, load<u8>(job.columnBins + at));
  }
}

/** Writes the node's bins of a column to `codes`. Returns minimum << 8 | maximum. */
export function readBins(job: ForestJob, column: i32, lo: i32, m: i32): i32 {
  const codes = job.codes;
  let minCode: u8 = 255, maxCode: u8 = 0;
  if (job.starts) {
    readSparseBins(job, column, lo, m);
    for (let i = 0; i < m; i++) {
      const bin = load<u8>(codes + i);
      minCode = min(minCode, bin);
      maxCode = max(maxCode, bin);
    }
    return (<i32>minCode << 8) | maxCode;
  }
  const bins = job.bins + <usize>column * <usize>job.rows, rows = job.treeRows + (<usize>lo << 2);
  for (let i = 0; i < m; i++) {
    const bin = load<u8>(bins + load<u32>(rows + (<usize>i << 2)));
    store<u8>(codes + i, bin);
    minCode = min(minCode, bin);
    maxCode = max(maxCode, bin);
  }
  return (<i32>minCode << 8) | maxCode;
}

/** Like readBins, but with the ranks of categories. */
export function readCodes(job: ForestJob, column: i32, lo: i32, m: i32): i32 {
  const range = readBins(job, column, lo, m);
  if (!isCategory(job, column)) return range;
  const ranks = columnRanks(job, column), codes = job.codes;
  let minCode: u8 = 255, maxCode: u8 = 0;
  for (let i = 0; i < m; i++) {
    const rank = load<u8>(ranks + load<u8>(codes + i));
    store<u8>(codes + i, rank);
    minCode = min(minCode, rank);
    maxCode = max(maxCode, rank);
  }
  return (<i32>minCode << 8) | maxCode;
}

/** The last left code of a random split (Geurts, Ernst and Wehenkel 2006). Needs minCode < maxCode. */
export function drawCut(job: ForestJob, minCode: i32, maxCode: i32): i32 {
  return minCode + <i32>(uniform(job.random) * <f64>(maxCode - minCode));
}

/** Merges the codes on each side of a random cut, which leaves only that split to try. Returns minimum << 8 | maximum. */
function mergeAroundCut(job: ForestJob, m: i32, minCode: i32, maxCode: i32): i32 {
  const codes = job.codes, end = codes + <usize>m, hasMissing = maxCode == MISSING;
  let last = hasMissing ? minCode : maxCode;
  for (let at = codes; hasMissing && at < end; at++) if (load<u8>(at) != MISSING) last = max(last, <i32>load<u8>(at));
  if (last == minCode) return minCode << 8 | maxCode;
  const cut = drawCut(job, minCode, last), low = i8x16.splat(<i8>cut), high = i8x16.splat(<i8>(cut + 1));
  for (let at = codes; at < end; at += 16) {
    const values = v128.load(at), isMissing = i8x16.eq(values, i8x16.splat(<i8>MISSING));
    v128.store(at, v128.or(i8x16.min_u(i8x16.max_u(values, low), high), isMissing));
  }
  return cut << 8 | (hasMissing ? MISSING : cut + 1);
}

/** Tries the splits of a node by a column, row by row. Returns false if all rows have the same bin. */
export function tryCodes(job: ForestJob, column: i32, lo: i32, m: i32): bool {
  let range = readCodes(job, column, lo, m);
  if (range >> 8 == (range & 255)) return false;
  if (job.isRandom) range = mergeAroundCut(job, m, range >> 8, range & 255);
  const minCode = range >> 8, maxCode = range & 255;
  if (job.targetCount > 0) tryMultiTarget(job, column, lo, m, minCode, maxCode);
  else tryColumn(job, column, lo, m, minCode, maxCode);
  return true;
}
