// Reads the codes of a node's rows in one column. Splits compare codes: a code is a bin, a part of a bin, or a category's rank.
import { uniform } from '../random';
import { MISSING } from './bins';
import { nodeRanks, rankCategories, replaceByRanks } from './categories';
import { ForestJob } from './job';
import { sumCodeSizes } from './leaf-rows';
import { tryMultiTarget } from './multi-target';
import { tryCut } from './side-sums';
import { findSparseBin } from './sparse';
import { LAST_BIN, tryColumn } from './split';
import { LAST_LEFT, locateValues, spreadCodes } from './thresholds';

// @ts-ignore: decorator
@inline
export function isCategory(job: ForestJob, column: i32): bool {
  return load<i32>(job.kinds + (<usize>column << 2)) < 0;
}

// @ts-ignore: decorator
@inline
export function countCategories(job: ForestJob, column: i32): i32 {
  return -load<i32>(job.kinds + (<usize>column << 2));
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

/** The largest of 16 bytes. */
@inline
function findMaxByte(x: v128): i32 {
  const eight = i8x16.max_u(x, i64x2.shuffle(x, x, 1, 0)), four = i8x16.max_u(eight, i64x2.shr_u(eight, 32));
  const two = i8x16.max_u(four, i64x2.shr_u(four, 16));
  return i8x16.extract_lane_u(i8x16.max_u(two, i64x2.shr_u(two, 8)), 0);
}

/** Minimum << 8 | maximum of m codes, after `shift` is added to each, modulo 256. It reads up to 15 more. */
function measureCodes(codes: usize, m: i32, shift: i8): i32 {
  let highest = i8x16.splat(0), inverted = highest;
  for (; m > 0; m -= 16, codes += 16) {
    const isRow = i8x16.gt_s(i8x16.splat(<i8>min(m, 16)), i8x16(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15));
    const values = i8x16.add(v128.load(codes), i8x16.splat(shift));
    highest = i8x16.max_u(highest, v128.and(isRow, values));
    inverted = i8x16.max_u(inverted, v128.andnot(isRow, values));
  }
  return 255 - findMaxByte(inverted) << 8 | findMaxByte(highest);
}

/** Writes the node's bins of a column to `codes`. */
export function readBins(job: ForestJob, column: i32, lo: i32, m: i32): void {
  if (job.starts) return readSparseBins(job, column, lo, m);
  const codes = job.codes, bins = job.bins + <usize>column * <usize>job.rows, rows = job.treeRows + (<usize>lo << 2);
  for (let i: usize = 0; i < <usize>m; i++) store<u8>(codes + i, load<u8>(bins + load<u32>(rows + (i << 2))));
}

/** The largest of m `codes` apart from MISSING, or −1. */
@inline
function findLastCode(job: ForestJob, m: i32, maxCode: i32): i32 {
  return maxCode == MISSING ? (measureCodes(job.codes, m, 1) & 255) - 1 : maxCode;
}

/** Replaces the categories in `codes` by their ranks. Returns minimum << 8 | maximum. */
function readRanks(job: ForestJob, column: i32, lo: i32, m: i32): i32 {
  replaceByRanks(job.codes, m, 0, countCategories(job, column) - 1, columnRanks(job, column));
  const range = measureCodes(job.codes, m, 0);
  if (job.minCategoryWeight == 0 || job.isRandom) return range;
  const first = range >> 8, last = findLastCode(job, m, range & 255);
  job.hasNodeRanks = i32(last - first > 1 && job.weight >= <f64>job.minCategoryWeight * <f64>(last - first + 1));
  if (!job.hasNodeRanks) return range;
  rankCategories(job, lo, m, first, last, nodeRanks(job));
  replaceByRanks(job.codes, m, first, last, nodeRanks(job));
  return measureCodes(job.codes, m, 0);
}

/** Like readBins, but with the ranks of categories, and the parts of a single bin. Returns minimum << 8 | maximum. */
export function readCodes(job: ForestJob, column: i32, lo: i32, m: i32): i32 {
  readBins(job, column, lo, m);
  if (isCategory(job, column)) return readRanks(job, column, lo, m);
  const range = measureCodes(job.codes, m, 0), first = range >> 8;
  if (!locateValues(job, column) || findLastCode(job, m, range & 255) != first) return range;
  return spreadCodes(job, column, lo, m, first) ? measureCodes(job.codes, m, 0) : range;
}

/** The last left code of a random split (Geurts, Ernst and Wehenkel 2006). Needs minCode < maxCode. */
export function drawCut(job: ForestJob, minCode: i32, maxCode: i32): i32 {
  return minCode + <i32>(uniform(job.random) * <f64>(maxCode - minCode));
}

/** Merges the codes on each side of a cut, which leaves only that split to try. */
function mergeAroundCut(codes: usize, m: i32, cut: i32): void {
  const low = i8x16.splat(<i8>cut), high = i8x16.splat(<i8>(cut + 1));
  for (let at = codes, end = codes + <usize>m; at < end; at += 16) {
    const values = v128.load(at), isMissing = i8x16.eq(values, i8x16.splat(<i8>MISSING));
    v128.store(at, v128.or(i8x16.min_u(i8x16.max_u(values, low), high), isMissing));
  }
}

/** Tries a random cut with the missing values on either side, and the split between them and all other values. */
function tryRandomCut(job: ForestJob, column: i32, lo: i32, m: i32, minCode: i32, maxCode: i32): void {
  const hasMissing = maxCode == MISSING, last = findLastCode(job, m, maxCode);
  const varies = last > minCode, cut = varies ? drawCut(job, minCode, last) : minCode;
  if (job.targetCount > 0) {
    mergeAroundCut(job.codes, m, cut);
    return tryMultiTarget(job, column, lo, m, cut, hasMissing ? MISSING : cut + 1);
  }
  if (varies) tryCut(job, column, lo, m, cut, 0);
  if (hasMissing) tryCut(job, column, lo, m, LAST_BIN, 0);
  if (varies && hasMissing) tryCut(job, column, lo, m, cut, 1);
}

/** Tries the splits between `codes`, whose `range` is minimum << 8 | maximum. Returns false if all are equal. */
@inline
function tryRange(job: ForestJob, column: i32, lo: i32, m: i32, range: i32): bool {
  const minCode = range >> 8, maxCode = range & 255;
  if (minCode == maxCode) return false;
  if (job.classWeights) sumCodeSizes(job, lo, m, minCode, maxCode);
  if (job.isRandom) tryRandomCut(job, column, lo, m, minCode, maxCode);
  else if (job.targetCount > 0) tryMultiTarget(job, column, lo, m, minCode, maxCode);
  else tryColumn(job, column, lo, m, minCode, maxCode);
  return true;
}

/** Tries the splits of a node by a column, row by row. Returns false if all rows have the same code. */
export function tryCodes(job: ForestJob, column: i32, lo: i32, m: i32): bool {
  return tryRange(job, column, lo, m, readCodes(job, column, lo, m));
}

/** A round resolves almost 7 of the 32 bits of a value. */
const REFINING_ROUNDS: i32 = 5;

/** Moves the best split, whose column is in `codes`, to the best threshold inside the bins beside it. */
export function refineSplit(job: ForestJob, lo: i32, m: i32): void {
  for (let round = 0; spreadCodes(job, job.column, lo, m, job.bin); round++) {
    job.bin = LAST_LEFT;
    if (round == REFINING_ROUNDS) return;
    tryRange(job, job.column, lo, m, measureCodes(job.codes, m, 0));
  }
}
