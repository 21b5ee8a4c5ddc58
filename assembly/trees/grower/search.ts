// Finds the best splits of the nodes whose histograms were filled. A task searches some of this host's columns, for a
// node and its sibling. Candidates are compared in the order of their columns, and of equal ones the first wins.
import { HASH_RANGE, mix } from '../../math';
import { FindJob, UNKNOWN, boost_find } from '../find';
import { boost_merge } from '../histograms';
import { isLastSplit, releaseHistogram } from './plan';
import { sumCopies } from './rows';
import {
  Grower, Node, SPLIT_BYTES, Split, Worker, columnOffset, fillAt, getItem, hostBytes, hostOffset, nodeAt, partStart, setItem, setOf,
} from './state';

// Offsets in a worker's scratch memory, which begins with the job of boost_find.
const RESULTS: usize = offsetof<FindJob>('gain');
const WORK: usize = 256;
@binding const ALLOWED: usize = 4096;

/** Search tasks per fill: about two for each worker in all. */
export function countSearchParts(g: Grower): i32 {
  return 1 + 2 * (g.workers - 1) / g.fillCount;
}

/** The number of items of an ascending list that are less than `value`. */
function countBelow(list: usize, count: i32, value: i32): i32 {
  let low = 0;
  while (low < count) {
    const middle = (low + count) >> 1;
    if (getItem(list, middle) < value) low = middle + 1;
    else count = middle;
  }
  return low;
}

function copySplit(to: usize, from: usize): void {
  for (let at: usize = 0; at < SPLIT_BYTES; at += 16) v128.store(to + at, v128.load(from + at));
}

/** True if a group has every column that is split on above a node. */
function coversPath(g: Grower, group: usize, node: Node): bool {
  while (node.level > 0) {
    node = nodeAt(g, node.parent);
    let i = getItem(group, 0);
    while (i > 0 && getItem(group, i) != node.column) i--;
    if (i == 0) return false;
  }
  return true;
}

/** Copies the columns that the interaction constraints allow at a node to `to`. Returns their number. */
function filterColumns(g: Grower, node: Node, columns: usize, count: i32, to: usize): i32 {
  const isAllowed = to + (<usize>count << 2);
  memory.fill(isAllowed, 0, g.columns);
  for (let group = g.interactions; getItem(group, 0) > 0; group += <usize>(getItem(group, 0) + 1) << 2) {
    if (coversPath(g, group, node)) for (let i = getItem(group, 0); i > 0; i--) store<u8>(isAllowed + <usize>getItem(group, i), 1);
  }
  let kept = 0;
  for (let i = 0; i < count; i++) if (load<u8>(isAllowed + <usize>getItem(columns, i))) setItem(to, kept++, getItem(columns, i));
  return kept;
}

/**
 * Draws a node's columns among its tree's `choices`, by selection sampling. Copies those at the positions [first, last)
 * to `to`, and returns their number.
 */
function sampleColumns(g: Grower, node: Node, choices: usize, first: i32, last: i32, to: usize): i32 {
  let kept = 0;
  for (let i = 0, missing = max(1, <i32>(g.nodeSample * <f64>g.choiceCount + 1e-6)); i < last; i++) {
    if (<f64>mix(node.seed, 3 + i) * <f64>(g.choiceCount - i) >= <f64>missing * HASH_RANGE) continue;
    missing--;
    if (i >= first) setItem(to, kept++, getItem(choices, i));
  }
  return kept;
}

/** Sends what no training row has at a split to the heavier child: missing values, and the bins of a category block. */
function routeUnseen(g: Grower, split: Split, cells: usize): void {
  const isLeftHeavier = 2 * split.leftH > split.H;
  if (split.missingLeft == UNKNOWN) split.missingLeft = i32(isLeftHeavier);
  if (split.column < g.features || !isLeftHeavier) return;
  const end = cells + columnOffset(g, split.column + 1) - g.cellBytes, set = setOf(split);
  for (let at = cells + columnOffset(g, split.column), bin = 0; at < end; at += g.cellBytes, bin++) {
    if ((load<i64>(at) | load<i64>(at + g.cellBytes - 8)) == 0) setItem(set, bin >> 5, getItem(set, bin >> 5) | 1 << (bin & 31));
  }
}

/** Writes a node's best split by the columns [first, last) to the candidate `to`. */
function searchNode(g: Grower, job: usize, node: Node, first: i32, last: i32, to: usize): void {
  const split = changetype<Split>(to), choices = g.choices + (<usize>(node.tree * g.choiceCount) << 2);
  const skipped = countBelow(choices, g.choiceCount, first), cells = node.histogram - hostOffset(g, g.host);
  let columns = choices + (<usize>skipped << 2), count = countBelow(choices, g.choiceCount, last) - skipped;
  if (g.nodeSample < 1) {
    count = sampleColumns(g, node, choices, skipped, skipped + count, job + ALLOWED);
    columns = job + ALLOWED;
  }
  if (g.interactions) {
    count = filterColumns(g, node, columns, count, job + ALLOWED);
    columns = job + ALLOWED;
  }
  split.column = -1;
  split.score = -Infinity;
  if (count == 0 || (node.level > 0 && node.H < 2 * g.minHessian)) return;
  const find = changetype<FindJob>(job);
  find.gradientUnit = g.gradientUnit;
  find.hessianUnit = g.hessianUnit;
  find.lambda = g.lambda;
  find.minHessian = g.minHessian;
  find.low = node.low;
  find.high = node.high;
  find.noise = g.noise;
  find.alpha = g.alpha;
  find.sureHessian = g.sureHessian;
  find.minRows = g.minRows;
  find.rowMask = g.rowMask;
  const score = boost_find(count, columns, g.kinds, g.signs, g.offsets, cells, g.minGain, g.smoothing, job, job + WORK, g.cellBytes);
  copySplit(to, job + RESULTS);
  // Without a split, the candidate still has the node's sums.
  split.score = split.column < 0 ? -f64.MAX_VALUE : score;
  routeUnseen(g, split, cells);
}

/** Completes part of a fill's histogram and of its sibling's, and searches both. Returns the number of cells visited. */
export function searchPart(g: Grower, worker: Worker, task: i32): f64 {
  const parts = countSearchParts(g), index = task / parts, fill = fillAt(g, index), node = nodeAt(g, fill.node), sibling = nodeAt(g, fill.sibling);
  const start = hostOffset(g, g.host), size = hostBytes(g, g.host);
  const first = countBelow(g.offsets, g.columns, <i32>start + partStart(<i32>size, parts, task % parts));
  const last = countBelow(g.offsets, g.columns, <i32>start + partStart(<i32>size, parts, task % parts + 1));
  const offset = columnOffset(g, first) - start, bytes = columnOffset(g, last) - columnOffset(g, first);
  const sum = g.isDistributed ? g.reduced + <usize>index * size + offset : sumCopies(g, index, offset, bytes);
  boost_merge(<i32>(bytes >> 3), 1, sum, 0, node.histogram + offset, fill.sibling ? sibling.histogram + offset : 0);
  const to = g.candidates + <usize>(2 * task) * SPLIT_BYTES;
  searchNode(g, worker.scratch, node, first, last, to);
  if (fill.sibling) searchNode(g, worker.scratch, sibling, first, last, to + SPLIT_BYTES);
  return <f64>(bytes >> 3) * (2 + g.copies);
}

/**
 * Writes one host's columns of a fill to the input of the reduce-scatter. Returns the number of cells visited.
 *
 *   │ columns of host 0: fill 0 │ fill 1 │ … │ columns of host 1: fill 0 │ fill 1 │ …
 */
export function writeTerms(g: Grower, task: i32): f64 {
  const fill = task / g.hosts, offset = hostOffset(g, task % g.hosts), bytes = hostBytes(g, task % g.hosts);
  boost_merge(<i32>(bytes >> 3), 1, sumCopies(g, fill, offset, bytes), 0, g.terms + <usize>g.fillCount * offset + <usize>fill * bytes, 0);
  return <f64>(bytes >> 3) * g.copies;
}

/** The best of `count` candidates that are `stride` candidates apart. */
function pickBest(at: usize, count: i32, stride: i32): usize {
  let best = at;
  for (; count > 0; count--, at += <usize>stride * SPLIT_BYTES) if (changetype<Split>(at).score > changetype<Split>(best).score) best = at;
  return best;
}

/** Keeps this host's best candidate for each node, if it has columns. */
export function pickHostCandidates(g: Grower): void {
  if (hostBytes(g, g.host) == 0) return;
  const parts = countSearchParts(g), count = 2 * g.fillCount, first = getItem(g.searchersBefore, g.host) * count;
  for (let i = 0; i < count; i++) {
    const best = pickBest(g.candidates + <usize>((i & ~1) * parts + (i & 1)) * SPLIT_BYTES, parts, 2);
    copySplit(g.hostCandidates + <usize>(first + i) * SPLIT_BYTES, best);
  }
}

/** Gives each searched node the best candidate of all hosts. */
export function acceptCandidates(g: Grower): void {
  for (let i = 0, count = 2 * g.fillCount; i < count; i++) {
    const fill = fillAt(g, i >> 1), node = nodeAt(g, i & 1 ? fill.sibling : fill.node), G = node.G, H = node.H;
    if (i & 1 && !fill.sibling) continue;
    copySplit(changetype<usize>(node), pickBest(g.hostCandidates + <usize>i * SPLIT_BYTES, getItem(g.searchersBefore, g.hosts), count));
    // A child keeps the sums from its parent's split: it may not have been searched.
    if (node.level > 0) {
      node.G = G;
      node.H = H;
    }
    if (node.column < 0 || isLastSplit(g, node)) releaseHistogram(g, node);
  }
}
