// Split search on sparse rows. To try a column, only the rows with an entry in it are listed and read. All other rows
// are in the column's zero bin, the bin that holds 0. So one side of every split has only listed rows, and the sums
// of the other side follow by subtraction from the node's sums.
//
//   many rows   the entries of each drawn column are read; `positions` tells which of them belong to the node
//   few rows    the entries of the node's rows are sorted by column; only columns that vary in the node are drawn
//
// A listed row is encoded as {its index in the node} · 256 + bin.
import { uniform } from '../random';
import { MISSING } from './bins';
import { drawCut, isCategory, tryCodes } from './codes';
import { Entropy, splitScore, Squares, termChange, usesEntropy } from './criterion';
import { ForestJob } from './job';
import { sumListedSizes } from './leaf-rows';
import { offerSplit, sortRows } from './split';

/**
 * Tries the splits on one side of the zero bin: from the lowest bin upwards if `up`, else from the highest down.
 * `drawn`: the last left bin of the only split to try, or −1.
 */
function scanEndBy<Criterion>(job: ForestJob, column: i32, lo: i32, list: usize, count: i32, zeroBin: i32, up: bool, drawn: i32): void {
  const isEntropy = usesEntropy<Criterion>();
  const K = job.classes, left = job.left, totals = job.totals, sorted = job.sorted;
  const targets = job.treeTargets + (<usize>lo << 2), weights = job.treeWeights + (<usize>lo << 2);
  const W = job.weight, sum = job.squares, minWeight = <f64>job.treeMinWeight;
  const step = up ? 1 : -1;
  let a: f64 = 0, b = sum, L: f64 = 0;
  for (let s = up ? 0 : count - 1; <u32>s < <u32>count; s += step) {
    const entry = load<u32>(list + (<usize>load<u32>(sorted + (<usize>s << 2)) << 2)), bin = <i32>(entry & 255);
    if (up ? bin >= zeroBin : bin <= zeroBin) return;
    const at = <usize>(entry >> 8) << 2, w = <f64>load<f32>(weights + at);
    if (K > 0) {
      const k = <usize>load<i32>(targets + at) << 3, leftWeight = load<f64>(left + k), rest = load<f64>(totals + k) - leftWeight;
      a += termChange(isEntropy, leftWeight, w);
      b += termChange(isEntropy, rest, -w);
      store<f64>(left + k, leftWeight + w);
    } else a += w * <f64>load<f32>(targets + at);
    L += w;
    const following = s + step;
    let next = zeroBin;
    if (<u32>following < <u32>count) {
      next = <i32>(load<u32>(list + (<usize>load<u32>(sorted + (<usize>following << 2)) << 2)) & 255);
      next = up ? min(next, zeroBin) : max(next, zeroBin);
    }
    if (next == bin || L < minWeight || W - L < minWeight) continue;
    if (drawn >= 0 && (bin <= drawn) == (next <= drawn)) continue;
    offerSplit(job, column, splitScore(job, isEntropy, K, a, b, sum, L, W - L), drawn >= 0 ? drawn : (bin + next - 1) >> 1, 0);
  }
}

function scanEnd(job: ForestJob, column: i32, lo: i32, list: usize, count: i32, zeroBin: i32, up: bool, drawn: i32): void {
  if (job.isEntropy) scanEndBy<Entropy>(job, column, lo, list, count, zeroBin, up, drawn);
  else scanEndBy<Squares>(job, column, lo, list, count, zeroBin, up, drawn);
}

/** Tries a node's splits on a column. `list` has the rows with an entry in it. False if all rows share one bin. */
function tryList(job: ForestJob, column: i32, lo: i32, m: i32, list: usize, count: i32): bool {
  if (job.targetCount > 0 || isCategory(job, column)) return tryCodes(job, column, lo, m);
  const codes = job.codes, zeroBin = <i32>load<u8>(job.zeroBins + <usize>column);
  let minBin = 255, maxBin = 0;
  for (let i: usize = 0; i < <usize>count; i++) {
    const bin = <i32>(load<u32>(list + (i << 2)) & 255);
    store<u8>(codes + i, bin);
    minBin = min(minBin, bin);
    maxBin = max(maxBin, bin);
  }
  if (maxBin == MISSING) return tryCodes(job, column, lo, m);
  if (minBin == maxBin && (count == m || minBin == zeroBin)) return false;
  if (job.classWeights) sumListedSizes(job, lo, list, count, zeroBin, min(minBin, zeroBin), max(maxBin, zeroBin));
  sortRows(job, count, minBin, maxBin);
  const K = job.classes, left = job.left, targets = job.treeTargets + (<usize>lo << 2);
  const hasZeros = count < m;
  const drawn = job.isRandom ? drawCut(job, hasZeros ? min(minBin, zeroBin) : minBin, hasZeros ? max(maxBin, zeroBin) : maxBin) : -1;
  for (let end = 0; end < 2; end++) {
    if (end ? maxBin <= zeroBin : minBin >= zeroBin) continue;
    for (let i: usize = 0; i < <usize>count && K > 0; i++) {
      store<f64>(left + (<usize>load<i32>(targets + (<usize>(load<u32>(list + (i << 2)) >> 8) << 2)) << 3), 0);
    }
    scanEnd(job, column, lo, list, count, zeroBin, end == 0, drawn);
  }
  return true;
}

/** Lists the node's rows that have a value in a column. Returns their number. */
function listRows(job: ForestJob, column: i32, lo: i32, m: i32): i32 {
  const start = job.columnStarts + (<usize>column << 2), last = <usize>load<u32>(start, 4);
  const rows = job.columnRows, bins = job.columnBins, positions = job.positions, list = job.listed;
  let to = list;
  for (let at = <usize>load<u32>(start); at < last; at++) {
    const i = load<i32>(positions + (<usize>load<u32>(rows + (at << 2)) << 2)) - lo;
    store<u32>(to, (<u32>i << 8) | load<u8>(bins + at));
    to += select<usize>(4, 0, <u32>i < <u32>m);
  }
  return <i32>((to - list) >>> 2);
}

/** Cost of trying `columns` columns with several targets, in values read. It is 0 for a single target. */
function multiTargetCost(job: ForestJob, m: i32, columns: i32): i64 {
  return <i64>m * job.targetCount * columns;
}

/** Draws columns until `maxFeatures` of them vary in the node. If none of the first `maxFeatures` varies, the node becomes a leaf. */
function searchByColumn(job: ForestJob, lo: i32, m: i32): i64 {
  const d = job.columns, maxFeatures = job.maxFeatures, order = job.order;
  let examined: i64 = 0, tried = 0;
  for (let t = 0; t < d && tried < maxFeatures && (t < maxFeatures || tried > 0); t++) {
    const a = order + (<usize>t << 2), b = a + (<usize>(uniform(job.random) * <f64>(d - t)) << 2), column = load<i32>(b);
    store<i32>(b, load<i32>(a));
    store<i32>(a, column);
    const count = listRows(job, column, lo, m);
    examined += count + 8;
    if (count > 0 && tryList(job, column, lo, m, job.listed, count)) tried++;
  }
  return examined + multiTargetCost(job, m, tried);
}

/** An element of `tallies`. */
@binding
@unmanaged
class ColumnTally {
  /** Of the node's entries. `listChosen` replaces it with the address to write the next entry to. */
  count: u32;
  minBin: u8;
  maxBin: u8;
  /** 1 if splits may use the column. */
  isUsable: u8;
  padding: u8;
}

@inline
function tallyAt(at: usize): ColumnTally {
  return changetype<ColumnTally>(at);
}

/** Counts the node's entries per column, and lists the columns that vary in the node. Returns how many vary. */
function tallyColumns(job: ForestJob, lo: i32, m: i32): i32 {
  const starts = job.starts, entries = job.entries, tallies = job.tallies, varying = job.varying;
  let seen = varying;
  for (let row = job.treeRows + (<usize>lo << 2), last = row + (<usize>m << 2); row < last; row += 4) {
    const rowStart = starts + (<usize>load<u32>(row) << 2), end = entries + (<usize>load<u32>(rowStart, 4) << 2);
    for (let at = entries + (<usize>load<u32>(rowStart) << 2); at < end; at += 4) {
      const entry = load<u32>(at), cell = tallies + (<usize>(entry >> 8) << 3), count = load<u32>(cell), bin = <u8>entry;
      store<u32>(cell, count + 1);
      store<u32>(seen, entry >> 8);
      seen += select<usize>(4, 0, count == 0);
      tallyAt(cell).minBin = count == 0 ? bin : min(bin, tallyAt(cell).minBin);
      tallyAt(cell).maxBin = count == 0 ? bin : max(bin, tallyAt(cell).maxBin);
    }
  }
  let to = varying;
  for (let at = varying; at < seen; at += 4) {
    const column = <usize>load<u32>(at), cell = tallies + (column << 3), minBin = tallyAt(cell).minBin, maxBin = tallyAt(cell).maxBin;
    const isOneBin = minBin == maxBin && (load<i32>(cell) == m || minBin == load<u8>(job.zeroBins + column));
    if (isOneBin || !tallyAt(cell).isUsable) {
      store<u32>(cell, 0);
      continue;
    }
    store<u32>(to, <u32>column);
    to += 4;
  }
  return <i32>((to - varying) >>> 2);
}

/** Simulates drawing `maxFeatures` of d columns without replacement. True if the draw misses all `count` varying columns. */
function missesAll(job: ForestJob, d: i32, maxFeatures: i32, count: i32): bool {
  const few = min(maxFeatures, count), others = d - max(maxFeatures, count), drawn = uniform(job.random);
  if (few > others) return false;
  let probability: f64 = 1;
  for (let i = 0; i < few && probability > drawn; i++) probability *= <f64>(others - i) / <f64>(d - i);
  return probability > drawn;
}

/** Draws the columns to try from `varying`, and groups the node's entries by them. Returns how many were drawn. */
function listChosen(job: ForestJob, lo: i32, m: i32, count: i32): i32 {
  const tallies = job.tallies, varying = job.varying, chosen = min(job.maxFeatures, count);
  let to = job.listed;
  for (let t = 0; t < count; t++) {
    const a = varying + (<usize>t << 2);
    if (t < chosen) {
      const b = a + (<usize>(uniform(job.random) * <f64>(count - t)) << 2), column = load<u32>(b);
      store<u32>(b, load<u32>(a));
      store<u32>(a, column);
    }
    const cell = tallies + (<usize>load<u32>(a) << 3), entryBytes = <usize>load<u32>(cell) << 2;
    store<usize>(cell, t < chosen ? to : 0);
    to += entryBytes;
  }
  const starts = job.starts, entries = job.entries, rows = job.treeRows + (<usize>lo << 2);
  for (let i = 0; i < m; i++) {
    const rowStart = starts + (<usize>load<u32>(rows + (<usize>i << 2)) << 2), end = entries + (<usize>load<u32>(rowStart, 4) << 2);
    for (let at = entries + (<usize>load<u32>(rowStart) << 2); at < end; at += 4) {
      const entry = load<u32>(at), cell = tallies + (<usize>(entry >> 8) << 3), next = load<usize>(cell);
      if (next == 0) continue;
      store<u32>(next, (<u32>i << 8) | (entry & 255));
      store<usize>(cell, next + 4);
    }
  }
  return chosen;
}

/** Like searchByColumn, but reads the node's entries row by row. This avoids drawing constant columns one by one. */
function searchByRow(job: ForestJob, lo: i32, m: i32): i64 {
  const count = tallyColumns(job, lo, m), tallies = job.tallies, varying = job.varying;
  if (count == 0 || missesAll(job, job.columns, job.maxFeatures, count)) {
    for (let i: usize = 0; i < <usize>count; i++) store<u32>(tallies + (<usize>load<u32>(varying + (i << 2)) << 3), 0);
    return count;
  }
  const chosen = listChosen(job, lo, m, count), isSingleClassTarget = job.targetCount == 0 && job.classes > 0;
  let list = job.listed;
  for (let i: usize = 0; i < <usize>chosen; i++) {
    const column = load<i32>(varying + (i << 2)), cell = tallies + (<usize>column << 3), end = load<usize>(cell);
    store<u32>(cell, 0);
    // If a split leads to pure leaves, no other one is better.
    const isPure = isSingleClassTarget && job.score >= job.weight;
    if (!isPure) tryList(job, column, lo, m, list, <i32>((end - list) >>> 2));
    list = end;
  }
  return <i64>((list - job.listed) >>> 2) + count + multiTargetCost(job, m, chosen);
}

/** Looks for the best split of a node. Returns the number of entries that were read. */
export function searchSparse(job: ForestJob, lo: i32, m: i32): i64 {
  const n = <f64>job.rows, d = <f64>job.columns;
  const entries = <f64>load<u32>(job.starts + (<usize>job.rows << 2)), nodeEntries = max(1, entries * <f64>m / n);
  // Estimated cost of searchByColumn. The factor d / nodeEntries accounts for drawn columns that have no entry in the node.
  const drawn = <f64>job.maxFeatures * max(1, d / nodeEntries) * (4 + entries / d);
  // Once searchByRow is cheaper, it is cheaper in all descendants too. So this subtree need not keep `positions` up to date.
  const hasPositions = drawn < 3 * nodeEntries;
  job.hasPositions = i32(hasPositions);
  job.score = -Infinity;
  return hasPositions ? searchByColumn(job, lo, m) : searchByRow(job, lo, m);
}

/**
 * Partitions a node's rows by a split on a numeric column. Only the rows on the side opposite the zero bin are moved.
 * Returns the number of rows on the left.
 */
export function partitionSparse(job: ForestJob, column: i32, bin: i32, missingLeft: bool, lo: i32, m: i32): i32 {
  const start = job.columnStarts + (<usize>column << 2), last = <usize>load<u32>(start, 4), positions = job.positions;
  const zerosLeft = <i32>load<u8>(job.zeroBins + <usize>column) <= bin;
  let edge = zerosLeft ? lo + m : lo;
  for (let at = <usize>load<u32>(start); at < last; at++) {
    const position = positions + (<usize>load<u32>(job.columnRows + (at << 2)) << 2), i = load<i32>(position);
    if (<u32>(i - lo) >= <u32>m) continue;
    const code = <i32>load<u8>(job.columnBins + at);
    if ((code == MISSING ? missingLeft : code <= bin) == zerosLeft) continue;
    if (zerosLeft) edge--;
    swapRows(job, i, edge);
    if (!zerosLeft) edge++;
  }
  return edge - lo;
}

@inline
function swapItems(list: usize, a: usize, b: usize): void {
  const swapped = load<u32>(list + a);
  store<u32>(list + a, load<u32>(list + b));
  store<u32>(list + b, swapped);
}

function swapRows(job: ForestJob, i: i32, j: i32): void {
  const a = <usize>i << 2, b = <usize>j << 2;
  swapItems(job.treeRows, a, b);
  swapItems(job.treeTargets, a, b);
  swapItems(job.treeWeights, a, b);
  const rows = job.treeRows, positions = job.positions;
  store<i32>(positions + (<usize>load<u32>(rows + a) << 2), i);
  store<i32>(positions + (<usize>load<u32>(rows + b) << 2), j);
}

/** True if any row of the node has a missing value in the column. */
export function hasMissing(job: ForestJob, column: i32, lo: i32, m: i32): bool {
  const count = listRows(job, column, lo, m), list = job.listed;
  for (let i: usize = 0; i < <usize>count; i++) if ((load<u32>(list + (i << 2)) & 255) == <u32>MISSING) return true;
  return false;
}
