// Grows the trees of a random forest, each on a bootstrap sample of the rows (Breiman 2001). Every node takes the best
// split among some random columns (split.ts). Rows are kept grouped by leaf:
//
//   │ rows of an open node │ … │        a split      │ left │ right │ … │
import { uniform } from '../random';
import { MISSING, loadWeight } from './bins';
import { fillAbsentRanks, nodeRanks, rankCategories } from './categories';
import { countCategories, isCategory, columnRanks, readBins, readCodes, refineSplit, tryCodes } from './codes';
import { computeGain } from './criterion';
import { ForestJob } from './job';
import { measureNode } from './leaf-rows';
import { hasMissing, partitionSparse, searchSparse } from './sparse-split';
import { writeMultiTargetLeaf, sumMultiTarget } from './multi-target';
import { locateSplit, pruneTree, readChild, recordSplit } from './prune';
import { sumClassNode } from './side-sums';
import { dequeueSplit, enqueueSplit } from './split-queue';
import { locateValues } from './thresholds';
import { CATEGORY, CLASS, MISSING_LEFT, MIXTURE } from './walk';

/** Binary search: the first of n rows whose cumulative weight, in `ends` (f64), exceeds `target`. */
function searchCumulative(n: i32, ends: usize, target: f64): i32 {
  let first = 0;
  for (; n > 1; n -= n >> 1) first += n >> 1 & -i32(load<f64>(ends + (<usize>(first + (n >> 1) - 1) << 3)) <= target);
  return first;
}

@inline
function drawRow(n: i32, random: usize, ends: usize): i32 {
  const fraction = uniform(random);
  return ends ? searchCumulative(n, ends, fraction * load<f64>(ends + (<usize>(n - 1) << 3))) : <i32>(fraction * <f64>n);
}

/** Lists the rows that forest_draw would draw in `rows` (i32), and leaves the generator in the same state. */
export function forest_list_draws(n: i32, draws: i32, random: usize, ends: usize, rows: usize): void {
  for (; draws > 0; draws--, rows += 4) store<i32>(rows, drawRow(n, random, ends));
}

/**
 * Draws a bootstrap sample of n rows: writes how often each was drawn to `counts` (i32), and sets the bits of the drawn
 * rows in `bag`, unless their weight (f32) is 0. It draws `draws` rows by the cumulative weights `ends` (f64), or
 * uniformly if that is 0. With 0 draws it takes every row once. random: the generator's state.
 */
export function forest_draw(n: i32, draws: i32, random: usize, ends: usize, weights: usize, counts: usize, bag: usize): void {
  for (let at = counts, end = counts + (<usize>n << 2); at < end; at += 4) store<i32>(at, i32(draws == 0));
  for (let i = draws; i > 0; i--) {
    const at = counts + (<usize>drawRow(n, random, ends) << 2);
    store<i32>(at, load<i32>(at) + 1);
  }
  for (let i = 0; i < n; i++) {
    const at = <usize>i << 2, byte = bag + (i >> 3), isDrawn = u8(load<i32>(counts + at) != 0) & u8(loadWeight(weights, i) > 0);
    store<u8>(byte, load<u8>(byte) | (isDrawn << <u8>(i & 7)));
  }
}

/** Opens the root of a tree, with the rows that forest_draw has counted. classSeed: see the job. */
export function forest_begin(state: usize, counts: usize, classSeed: u32): void {
  const job = changetype<ForestJob>(state);
  const n = job.rows;
  const rows = job.treeRows, targets = job.treeTargets, weights = job.treeWeights;
  // With several targets, a random one of them decides the order of categories.
  const T = job.targetCount, orderTarget = T > 0 ? <i32>(uniform(job.random) * <f64>T) : 0;
  const labels = T > 0 ? job.targets + (<usize>orderTarget << 2) : job.labels;
  const labelBytes = <usize>max(T, 1) << 2;
  const positions = job.positions;
  if (positions) memory.fill(positions, 255, <usize>n << 2);
  let m: usize = 0;
  for (let i = 0; i < n; i++) {
    const at = <usize>i << 2, times = load<i32>(counts + at), weight = loadWeight(job.weights, i);
    if (times == 0 || !(weight > 0)) continue;
    store<i32>(rows + m, i);
    store<i32>(targets + m, load<i32>(labels + <usize>i * labelBytes));
    store<f32>(weights + m, <f32>times * weight);
    if (positions) store<i32>(positions + at, <i32>(m >>> 2));
    m += 4;
  }
  job.hasPositions = i32(positions != 0);
  const entry = job.stack;
  store<i32>(entry, 0);
  store<i32>(entry, 0, 4);
  store<i32>(entry, <i32>(m >>> 2), 8);
  store<i32>(entry, 0, 12);
  job.open = 1;
  job.nodeCount = 1;
  job.wordCount = 0;
  job.isPruned = 0;
  job.classSeed = classSeed;
  const rowCount = <i32>(m >>> 2), order = job.order;
  let hasTotals = false;
  for (let i = 0; i < job.columns; i++) {
    const column = load<i32>(order + (<usize>i << 2));
    if (!isCategory(job, column)) continue;
    if (!hasTotals) sumRoot(job, rowCount);
    hasTotals = true;
    readBins(job, column, 0, rowCount);
    rankCategories(job, 0, rowCount, 0, countCategories(job, column) - 1, columnRanks(job, column));
  }
}

/** Computes a node's totals. Returns true if its rows do not all have the same target. */
function sumNode(job: ForestJob, lo: i32, m: i32): bool {
  if (job.classes > 0) return sumClassNode(job, lo, m);
  const targets = job.treeTargets + (<usize>lo << 2), weights = job.treeWeights + (<usize>lo << 2);
  const first = m > 0 ? load<i32>(targets) : 0;
  let W: f64 = 0, sum: f64 = 0, changedBits = 0;
  for (let i: usize = 0; i < <usize>m << 2; i += 4) {
    const w = <f64>load<f32>(weights + i);
    changedBits |= load<i32>(targets + i) ^ first;
    W += w;
    sum += w * <f64>load<f32>(targets + i);
  }
  job.weight = W;
  job.squares = sum;
  return changedBits != 0;
}

/** Computes the totals of the root's m rows, and their most frequent class. */
function sumRoot(job: ForestJob, m: i32): void {
  sumNode(job, 0, m);
  const totals = job.totals, targets = job.treeTargets;
  for (let i = 0; i < m && job.classes > 0; i++) {
    const y = load<i32>(targets + (<usize>i << 2));
    if (i == 0 || load<f64>(totals + (<usize>y << 3)) > load<f64>(totals + (<usize>job.top << 3))) job.top = y;
  }
}

/**
 * Draws columns until `maxFeatures` of them vary in the node, and keeps the best split. If the first `maxFeatures` columns
 * are all constant, the node becomes a leaf: splitting a few rows that differ only in rare columns would fit noise. Returns the
 * number of examined columns.
 */
function searchSplit(job: ForestJob, lo: i32, m: i32): i32 {
  const d = job.columns, maxFeatures = job.maxFeatures, order = job.order;
  job.score = -Infinity;
  let examined = 0, tried = 0;
  for (let t = 0; t < d && tried < maxFeatures && (t < maxFeatures || tried > 0); t++) {
    const a = order + (<usize>t << 2), b = a + (<usize>(uniform(job.random) * <f64>(d - t)) << 2), column = load<i32>(b);
    store<i32>(b, load<i32>(a));
    store<i32>(a, column);
    examined++;
    if (tryCodes(job, column, lo, m)) tried++;
  }
  return examined;
}

function writeLeaf(job: ForestJob, node: usize, lo: i32, m: i32, differs: bool): void {
  const K = job.classes, W = job.weight;
  store<i32>(node, -1);
  store<i32>(node, 0, 8);
  store<i32>(node, K == 0 ? 0 : differs ? MIXTURE : CLASS, 12);
  if (K == 0) {
    store<f32>(node, W > 0 ? <f32>(job.squares / W) : 0, 4);
    return;
  }
  store<i32>(node, job.top, 4);
  if (!differs) return;
  const list = job.wordCount, targets = job.treeTargets + (<usize>lo << 2), totals = job.totals;
  const words = job.words + (<usize>list << 2);
  store<i32>(node, list, 4);
  let n = 0;
  for (let i: usize = 0; i < <usize>m << 2; i += 4) {
    const k = load<i32>(targets + i), cell = totals + (<usize>k << 3), weight = load<f64>(cell);
    if (weight == 0) continue;
    store<i32>(words + (<usize>n << 3), k, 4);
    store<f32>(words + (<usize>n << 3), <f32>(weight / W), 8);
    store<f64>(cell, 0);
    n++;
  }
  store<i32>(words, n);
  job.wordCount = list + 1 + 2 * n;
}

/** Direction of missing values if the node's rows have none. They are then sent to the side with more rows. */
const UNKNOWN: i32 = 2;

/** True if the split can use the column's sparse entries: `positions` is up to date, and its threshold is between two bins. */
// @ts-ignore: decorator
@inline
function usesSparseEntries(job: ForestJob, column: i32): bool {
  return job.hasPositions != 0 && !isCategory(job, column) && !locateValues(job, column);
}

/** Finds the threshold of the best split, and returns its gain. Unless usesSparseEntries, it leaves the rows' codes in `codes`. */
function completeSplit(job: ForestJob, lo: i32, m: i32): f64 {
  const column = job.column;
  const anyMissing = usesSparseEntries(job, column) ? hasMissing(job, column, lo, m) : (readCodes(job, column, lo, m) & 255) == MISSING;
  if (locateValues(job, column)) refineSplit(job, lo, m);
  else job.threshold = load<f32>(job.cuts + (<usize>column << 10) + (<usize>job.bin << 2));
  if (!anyMissing) job.missingSide = UNKNOWN;
  return computeGain(job);
}

/** Writes the best split into a node. A category that the node lacks follows the nearest one in the tree's ranking. */
function writeSplit(job: ForestJob, node: usize): void {
  const column = job.column, bin = job.bin, flags = job.missingSide == 1 ? MISSING_LEFT : 0;
  store<i32>(node, column);
  if (!isCategory(job, column)) {
    store<f32>(node, job.threshold, 4);
    store<i32>(node, flags, 12);
    return;
  }
  const ranks = columnRanks(job, column), count = countCategories(job, column), at = job.wordCount, set = job.words + (<usize>at << 2);
  if (job.hasNodeRanks) fillAbsentRanks(count, nodeRanks(job));
  memory.fill(set, 0, 32);
  for (let code = 0; code < count; code++) {
    const word = set + ((code >> 5) << 2), rank = load<u8>(ranks + code);
    store<u32>(word, load<u32>(word) | u32(<i32>(job.hasNodeRanks ? load<u8>(nodeRanks(job) + rank) : rank) <= bin) << (code & 31));
  }
  store<i32>(node, at, 4);
  store<i32>(node, flags | CATEGORY, 12);
  job.wordCount = at + 8;
}

/** Sends the categories that the tree's sample lacks to the left. They follow missing values, like unknown categories. */
function addAbsentCategories(job: ForestJob, node: usize): void {
  const column = job.column, ranks = columnRanks(job, column), set = job.words + (<usize>load<i32>(node, 4) << 2);
  for (let code = 0, count = countCategories(job, column); code < count; code++) {
    const word = set + ((code >> 5) << 2);
    if (load<u8>(ranks + code) == MISSING) store<u32>(word, load<u32>(word) | (1 << (code & 31)));
  }
}

/** Partitions the node's rows between its children. Returns the number of rows on the left. */
function partitionRows(job: ForestJob, lo: i32, m: i32): i32 {
  const column = job.column, bin = job.bin, missingLeft = job.missingSide != 0;
  if (usesSparseEntries(job, column)) return partitionSparse(job, column, bin, missingLeft, lo, m);
  const codes = job.codes, from = <usize>lo << 2;
  const rows = job.treeRows + from, targets = job.treeTargets + from;
  const weights = job.treeWeights + from, spare = job.spare, size = <usize>m << 2;
  let left: usize = 0, right: usize = 0;
  for (let i = 0; i < m; i++) {
    const code = <i32>load<u8>(codes + i), at = <usize>i << 2;
    const row = load<i32>(rows + at), target = load<i32>(targets + at), weight = load<i32>(weights + at);
    // Adding 1 wraps MISSING around to 0.
    const leftBytes = usize((code + i32(missingLeft) & 255) <= bin + i32(missingLeft)) << 2;
    // Branchless: each row is written to both sides, but only one side's cursor advances.
    store<i32>(rows + left, row);
    store<i32>(targets + left, target);
    store<i32>(weights + left, weight);
    store<i32>(spare + right, row);
    store<i32>(spare + size + right, target);
    store<i32>(spare + size + size + right, weight);
    left += leftBytes;
    right += 4 - leftBytes;
  }
  // Most nodes have too few rows to pay for three calls of memory.copy.
  for (let from = spare, to = left; to < size; from += 4, to += 4) {
    store<i32>(rows + to, load<i32>(from));
    store<i32>(targets + to, load<i32>(from + size));
    store<i32>(weights + to, load<i32>(from + size + size));
  }
  const positions = job.positions;
  for (let i = 0; i < m && job.hasPositions != 0; i++) store<i32>(positions + (<usize>load<u32>(rows + (<usize>i << 2)) << 2), lo + i);
  return <i32>(left >>> 2);
}

/** Puts a node on the stack. */
// @ts-ignore: decorator
@inline
function push(job: ForestJob, node: i32, first: i32, last: i32, level: i32): void {
  const openCount = job.open, entry = job.stack + (<usize>openCount << 4);
  store<i32>(entry, node);
  store<i32>(entry, first, 4);
  store<i32>(entry, last, 8);
  store<i32>(entry, level, 12);
  job.open = openCount + 1;
}

/** Gives a node its children, whose rows meet at `middle`. */
function openChildren(job: ForestJob, node: i32, lo: i32, middle: i32, hi: i32, level: i32): void {
  const child = job.nodeCount, isLarger = middle - lo > hi - middle;
  store<i32>(job.nodes + (<usize>node << 4), child, 8);
  job.nodeCount = child + 2;
  // The smaller child is split next, which keeps the stack short.
  if (isLarger) push(job, child, lo, middle, level + 1);
  push(job, child + 1, middle, hi, level + 1);
  if (!isLarger) push(job, child, lo, middle, level + 1);
}

@inline
function hasAllLeaves(job: ForestJob): bool {
  return job.queue != 0 && job.nodeCount + 1 >> 1 >= job.maxLeaves;
}

/** Converts a decrease of the tree's mean impurity to the unit of the gains, which are sums over rows and targets. */
@inline
function toGain(job: ForestJob, decrease: f64): f64 {
  return decrease * <f64>max(job.targetCount, 1) * <f64>load<f32>(job.nodeStats, 4);
}

/** Makes the top of the stack a leaf, or splits it. Returns the number of cells that it has read. */
function visitNode(job: ForestJob): i64 {
  job.open--;
  const entry = job.stack + (<usize>job.open << 4);
  const node = load<i32>(entry), lo = load<i32>(entry, 4), hi = load<i32>(entry, 8), level = load<i32>(entry, 12);
  const m = hi - lo, to = job.nodes + (<usize>node << 4), stats = job.nodeStats + (<usize>node << 3);
  const T = job.targetCount, differs = T > 0 ? sumMultiTarget(job, lo, m) : sumNode(job, lo, m), W = job.weight;
  store<f32>(stats, 0);
  store<f32>(stats, <f32>W, 4);
  if (node == 0) job.treeMinWeight = max(job.minWeight, <f32>(job.minWeightFraction * W));
  const isSmall = m < job.minSplit || W < 2 * <f64>job.treeMinWeight || (job.classWeights != 0 && measureNode(job, lo, m));
  const isLeaf = !differs || level == job.depth || isSmall || hasAllLeaves(job);
  const cells = <i64>m * max(T, 1), examined = isLeaf ? 0 : job.starts ? searchSparse(job, lo, m) : cells * searchSplit(job, lo, m);
  const gain = isLeaf || job.score == -Infinity ? -1 : completeSplit(job, lo, m);
  if (gain < toGain(job, job.minDecrease)) {
    if (T > 0) writeMultiTargetLeaf(job, to, lo, m);
    else writeLeaf(job, to, lo, m, differs);
    return cells + examined;
  }
  store<f32>(stats, <f32>gain);
  writeSplit(job, to);
  const middle = lo + partitionRows(job, lo, m);
  if (middle - lo > hi - middle && job.missingSide == UNKNOWN) store<i32>(to, load<i32>(to, 12) | MISSING_LEFT, 12);
  if (load<i32>(to, 12) == (CATEGORY | MISSING_LEFT)) addAbsentCategories(job, to);
  if (job.splits) recordSplit(job, node, lo, middle, hi);
  if (job.queue) {
    // Until the node has children, their field holds `middle`.
    store<i32>(to, middle, 8);
    enqueueSplit(job, v128.load(entry));
  } else openChildren(job, node, lo, middle, hi, level);
  return cells + examined;
}

/** Takes the split with the largest gain. If the tree has all its leaves, the node is visited again, to become one. */
function takeBestSplit(job: ForestJob): void {
  const entry = dequeueSplit(job), node = i32x4.extract_lane(entry, 0), level = i32x4.extract_lane(entry, 3);
  const lo = i32x4.extract_lane(entry, 1), hi = i32x4.extract_lane(entry, 2);
  if (hasAllLeaves(job)) push(job, node, lo, hi, level);
  else openChildren(job, node, lo, load<i32>(job.nodes + (<usize>node << 4), 8), hi, level);
}

/** Puts a node without children on the stack, at the maximum depth, where it becomes a leaf. */
function reopenLeaf(job: ForestJob, node: i32, first: i32, last: i32): void {
  if (readChild(job, node) == 0) push(job, node, first, last, job.depth);
}

/** The first call prunes the grown tree, and each later one reopens the leaves of a remaining split. */
function advancePruning(job: ForestJob): void {
  if (job.isPruned) {
    const split = locateSplit(job, --job.splitCount), child = readChild(job, split.node);
    reopenLeaf(job, child, split.first, split.middle);
    reopenLeaf(job, child + 1, split.middle, split.last);
  } else {
    const rows = locateSplit(job, 0).last;
    pruneTree(job, toGain(job, job.ccpAlpha));
    reopenLeaf(job, 0, 0, rows);
  }
}

/** Grows a tree until it is complete or `budget` cells were processed. Returns 0 if it is complete. */
export function forest_grow(state: usize, budget: i32): i32 {
  const job = changetype<ForestJob>(state);
  for (let left = <i64>budget; left > 0 && job.open + job.queued + job.splitCount > 0; left -= 16) {
    if (job.open > 0) left -= visitNode(job);
    else if (job.queued > 0) takeBestSplit(job);
    else advancePruning(job);
  }
  return job.open + job.queued + job.splitCount;
}
