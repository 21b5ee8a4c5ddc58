// The best split of a node's rows by one column, by the score of criterion.ts. Rows move from the right side to the
// left bin by bin. Small nodes sort their rows; large ones fill a histogram. Missing values are tried on both sides.
import { MISSING } from './bins';
import { Entropy, splitScore, Squares, termChange, usesEntropy } from './criterion';
import { ForestJob } from './job';
import { hasLeafSizes } from './leaf-rows';

/** The last bin. After a split at this bin, all values that are not missing go left. */
export const LAST_BIN: i32 = 254;
/** Up to this many rows are sorted by their ranks. */
const RANK_SORT_MAX: i32 = 32;

/** Records a candidate split, whose last left bin is `bin`, if its score is the best so far. */
// @ts-ignore: decorator
@inline
export function offerSplit(job: ForestJob, column: i32, score: f64, bin: i32, missingLeft: i32): void {
  if (!(score > job.score) || (job.classWeights && !hasLeafSizes(job, bin, missingLeft))) return;
  job.score = score;
  job.column = column;
  job.bin = bin;
  job.missingSide = missingLeft;
}

/** The keys code · 32 + row of eight rows from `first` on. Rows from m on get the highest key. */
@inline
function loadKeys(codes: usize, first: i32, m: i32): v128 {
  const rows = i16x8.add(i16x8(0, 1, 2, 3, 4, 5, 6, 7), i16x8.splat(<i16>first));
  const padding = i16x8.shr_u(i16x8.ge_s(rows, i16x8.splat(<i16>m)), 1);
  return v128.or(v128.or(i16x8.shl(v128.load8x8_u(codes + <usize>first), 5), rows), padding);
}

/** Places each row at the number of smaller keys, without branches. It reads RANK_SORT_MAX codes. */
function sortByRank(m: i32, codes: usize, sorted: usize): void {
  const a = loadKeys(codes, 0, m), b = loadKeys(codes, 8, m), c = loadKeys(codes, 16, m), d = loadKeys(codes, 24, m);
  for (let i = 0; i < m; i++) {
    const key = i16x8.splat(<i16>(<i32>load<u8>(codes + i) << 5 | i));
    const low = i8x16.narrow_i16x8_s(i16x8.gt_s(key, a), i16x8.gt_s(key, b)), high = i8x16.narrow_i16x8_s(i16x8.gt_s(key, c), i16x8.gt_s(key, d));
    store<i32>(sorted + (<usize>popcnt(i8x16.bitmask(low) | i8x16.bitmask(high) << 16) << 2), i);
  }
}

/** Sorts the node's rows, numbered 0 to m − 1, by their codes. */
export function sortRows(job: ForestJob, m: i32, minCode: i32, maxCode: i32): void {
  const codes = job.codes, sorted = job.sorted;
  if (minCode == maxCode) {
    for (let i = 0; i < m; i++) store<i32>(sorted + (<usize>i << 2), i);
    return;
  }
  if (m <= RANK_SORT_MAX) return sortByRank(m, codes, sorted);
  const counts = job.cells;
  memory.fill(counts, 0, <usize>(maxCode - minCode + 1) << 2);
  for (let i = 0; i < m; i++) {
    const cell = counts + (<usize>(load<u8>(codes + i) - minCode) << 2);
    store<u32>(cell, load<u32>(cell) + 4);
  }
  let next: u32 = 0;
  for (let code = minCode; code <= maxCode; code++) {
    const cell = counts + (<usize>(code - minCode) << 2), bucketBytes = load<u32>(cell);
    store<u32>(cell, next);
    next += bucketBytes;
  }
  for (let i = 0; i < m; i++) {
    const cell = counts + (<usize>(load<u8>(codes + i) - minCode) << 2), to = load<u32>(cell);
    store<u32>(sorted + to, i);
    store<u32>(cell, to + 4);
  }
}

/** Tries the splits between rows in the order of their codes. Rows from `present` on have missing values. */
function scanRowsBy<Criterion>(job: ForestJob, column: i32, lo: i32, m: i32, present: i32, missingLeft: i32): void {
  const isEntropy = usesEntropy<Criterion>();
  const codes = job.codes, sorted = job.sorted, left = job.left, totals = job.totals;
  const targets = job.treeTargets + (<usize>lo << 2), weights = job.treeWeights + (<usize>lo << 2);
  const W = job.weight, minWeight = <f64>job.treeMinWeight, K = job.classes;
  const sum = job.squares, last = present - 1;
  if (K > 0) for (let i: usize = 0; i < <usize>m << 2; i += 4) store<f64>(left + (<usize>load<i32>(targets + i) << 3), 0);
  let a: f64 = 0, b = sum, L: f64 = 0;
  // If missing values go left, their rows come first.
  for (let i = missingLeft ? present - m : 0; i < present; i++) {
    const at = <usize>load<u32>(sorted + (<usize>(i < 0 ? i + m : i) << 2)), w = <f64>load<f32>(weights + (at << 2));
    if (K > 0) {
      const k = <usize>load<i32>(targets + (at << 2)) << 3, leftWeight = load<f64>(left + k), rest = load<f64>(totals + k) - leftWeight;
      a += termChange(isEntropy, leftWeight, w);
      b += termChange(isEntropy, rest, -w);
      store<f64>(left + k, leftWeight + w);
    } else a += w * <f64>load<f32>(targets + (at << 2));
    L += w;
    const R = W - L;
    if (i < 0 || L < minWeight || R < minWeight) continue;
    if (i == last) {
      if (present < m && !missingLeft) offerSplit(job, column, splitScore(job, isEntropy, K, a, b, sum, L, R), LAST_BIN, 0);
      return;
    }
    const code = <i32>load<u8>(codes + at), next = <i32>load<u8>(codes + load<u32>(sorted + (<usize>(i + 1) << 2)));
    if (next != code) offerSplit(job, column, splitScore(job, isEntropy, K, a, b, sum, L, R), (code + next - 1) >> 1, missingLeft);
  }
}

function scanRows(job: ForestJob, column: i32, lo: i32, m: i32, present: i32, missingLeft: i32): void {
  if (job.isEntropy) scanRowsBy<Entropy>(job, column, lo, m, present, missingLeft);
  else scanRowsBy<Squares>(job, column, lo, m, present, missingLeft);
}

/**
 * Fills the cells of a histogram from bin `minCode` on. For classes, a cell has K f32; for numbers, {Σ weight · number,
 * Σ weight} (f64).
 */
function fillCells(job: ForestJob, lo: i32, m: i32, minCode: i32, maxCode: i32): void {
  const codes = job.codes, cells = job.cells, K = <usize>job.classes;
  const targets = job.treeTargets + (<usize>lo << 2), weights = job.treeWeights + (<usize>lo << 2);
  const range = <usize>(maxCode - minCode + 1);
  memory.fill(cells, 0, K > 0 ? range * K << 2 : range << 4);
  if (K > 0) {
    const from = cells - (<usize>minCode * K << 2);
    for (let i: usize = 0; i < <usize>m; i++) {
      const cell = from + (<usize>load<u8>(codes + i) * K + <usize>load<i32>(targets + (i << 2)) << 2);
      store<f32>(cell, load<f32>(cell) + load<f32>(weights + (i << 2)));
    }
    return;
  }
  const from = cells - (<usize>minCode << 4);
  for (let i: usize = 0; i < <usize>m; i++) {
    const cell = from + (<usize>load<u8>(codes + i) << 4), w = <f64>load<f32>(weights + (i << 2));
    const sums = f64x2.replace_lane(f64x2.splat(w), 0, w * <f64>load<f32>(targets + (i << 2)));
    v128.store(cell, f64x2.add(v128.load(cell), sums));
  }
}

/** Tries the splits between the cells of a histogram. `missing`: address of the cell for missing values, or 0. */
function scanCellsBy<Criterion>(job: ForestJob, column: i32, minCode: i32, last: i32, missing: usize, missingLeft: i32): void {
  const isEntropy = usesEntropy<Criterion>();
  const left = job.left, totals = job.totals, K = job.classes, sum = job.squares;
  const W = job.weight, minWeight = <f64>job.treeMinWeight, cellBytes: usize = K > 0 ? <usize>K << 2 : 16;
  if (K > 0) memory.fill(left, 0, <usize>K << 3);
  let a: f64 = 0, b = sum, L: f64 = 0, before = -1;
  for (let code = missingLeft ? minCode - 1 : minCode; code <= last; code++) {
    const cell = code < minCode ? missing : job.cells + <usize>(code - minCode) * cellBytes;
    const wasA = a, wasB = b, wasL = L;
    if (K > 0) {
      for (let k: usize = 0; k < <usize>K; k++) {
        const w = <f64>load<f32>(cell + (k << 2)), at = k << 3, leftWeight = load<f64>(left + at);
        const rest = load<f64>(totals + at) - leftWeight;
        a += termChange(isEntropy, leftWeight, w);
        b += termChange(isEntropy, rest, -w);
        store<f64>(left + at, leftWeight + w);
        L += w;
      }
    } else {
      a += load<f64>(cell);
      L += load<f64>(cell, 8);
    }
    // Splits are only between bins that have rows.
    if (code < minCode || L == wasL) continue;
    if (before >= 0 && wasL >= minWeight && W - wasL >= minWeight) {
      offerSplit(job, column, splitScore(job, isEntropy, K, wasA, wasB, sum, wasL, W - wasL), (before + code - 1) >> 1, missingLeft);
    }
    before = code;
  }
  if (missing && !missingLeft && L >= minWeight && W - L >= minWeight) {
    offerSplit(job, column, splitScore(job, isEntropy, K, a, b, sum, L, W - L), LAST_BIN, 0);
  }
}

function scanCells(job: ForestJob, column: i32, minCode: i32, last: i32, missing: usize, missingLeft: i32): void {
  if (job.isEntropy) scanCellsBy<Entropy>(job, column, minCode, last, missing, missingLeft);
  else scanCellsBy<Squares>(job, column, minCode, last, missing, missingLeft);
}

/** Scans the histogram of bins `minCode` to `maxCode`. If there are missing values, tries them on both sides. */
function scanHistogram(job: ForestJob, column: i32, minCode: i32, maxCode: i32): void {
  const K = job.classes, hasMissing = maxCode == MISSING, last = hasMissing ? LAST_BIN : maxCode;
  const missing = job.cells + <usize>(MISSING - minCode) * (K > 0 ? <usize>K << 2 : 16);
  scanCells(job, column, minCode, last, hasMissing ? missing : 0, 0);
  if (hasMissing) scanCells(job, column, minCode, last, missing, 1);
}

/** The f32 of a class's cell stops counting at 2^24. Sorted rows are summed in f64. */
const CELL_ROWS_MAX = 1 << 23;

/** Tries the splits by a column. `codes` has the node's bins, which are between `minCode` and `maxCode`. */
export function tryColumn(job: ForestJob, column: i32, lo: i32, m: i32, minCode: i32, maxCode: i32): void {
  const K = job.classes, range = maxCode - minCode + 1;
  const sorts = K > 0 ? <i64>range * K > 4 * <i64>m || m > CELL_ROWS_MAX : m <= RANK_SORT_MAX;
  if (!sorts) {
    fillCells(job, lo, m, minCode, maxCode);
    scanHistogram(job, column, minCode, maxCode);
    return;
  }
  sortRows(job, m, minCode, maxCode);
  let present = m;
  const codes = job.codes, sorted = job.sorted;
  while (present > 0 && load<u8>(codes + load<u32>(sorted + (<usize>(present - 1) << 2))) == MISSING) present--;
  scanRows(job, column, lo, m, present, 0);
  if (present < m) scanRows(job, column, lo, m, present, 1);
}
