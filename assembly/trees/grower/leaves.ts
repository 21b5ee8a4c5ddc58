// Finishes trees: computes the values of their leaves, adds them to the scores, and writes the trees.
//
// In quantile regression a leaf's value is the quantile of its residuals. They are counted in 256 buckets; the bucket
// with the quantile is then divided into 256, and so on. Counts are integers, so their sums do not depend on the shards.
//
// With the Huber loss, splits are found with a hessian of 1 for every row. That would move a leaf by at most δ, however far
// its rows are. So its value is a step of iteratively reweighted least squares, in which a row weighs min(1, δ / |residual|).
// One counter sums these weights. A group far from its prediction then moves fast, but the sum is at least 1, so that a
// lone outlier does not. If δ falls from round to round, that 1 and λ fall with the weights, or such a group would stall.
import { boost_add, boost_spread, sumHuberWeights } from '../gradients';
import { boost_merge } from '../histograms';
import { CATEGORY, MISSING_LEFT } from '../walk';
import { computeLeafValue } from './plan';
import { partitionNode } from './rows';
import { Grower, Node, Worker, getItem, gradientsOf, nodeAt, segmentAt, setItem, setOf } from './state';

/** Counters of a leaf's residuals for a quantile, 8 bytes each: underflow, the buckets, overflow. */
@binding const COUNTERS: i32 = 258;

// A finished tree in `grown` has its numbers of nodes and words (i32), then room for its nodes, notes and words.
@binding const GROWN_NODES: usize = 8;

@binding
@inline
function grownNotesOffset(leaves: usize): usize {
  return GROWN_NODES + 32 * leaves;
}

@binding
@inline
function grownWordsOffset(leaves: usize): usize {
  return grownNotesOffset(leaves) + 16 * leaves;
}

@binding
@inline
function grownTreeBytes(leaves: usize): usize {
  return grownWordsOffset(leaves) + 32 * leaves;
}

function isLeaf(g: Grower, node: Node): bool {
  return !node.isSplit && (node.level == 0 || nodeAt(g, node.parent).isSplit);
}

@inline
function locateCounters(g: Grower, shard: i32, leaf: i32): usize {
  return g.residuals + (<usize>((shard * g.leafCount + leaf) * g.counters) << 3);
}

/** Numbers the leaves, and gives them their initial values. */
export function initLeaves(g: Grower): void {
  g.leafCount = 0;
  g.refinement = 0;
  for (let id = 0; id < g.nodeCount; id++) {
    const node = nodeAt(g, id);
    if (!isLeaf(g, node)) continue;
    node.rank = g.leafCount++;
    node.value = g.refinements ? g.minResidual : computeLeafValue(g, node, node.H);
  }
}

function visitLeaf(g: Grower, shard: i32, leaf: Node): i32 {
  const rows = segmentAt(g, shard, leaf.id);
  if (g.refinement < g.refinements) {
    const counters = locateCounters(g, shard, leaf.rank);
    if (g.delta > 0) store<i64>(counters, sumHuberWeights(rows.count, rows.start, gradientsOf(g, leaf), g.labels, g.scores, g.offset, g.delta));
    else boost_spread(rows.count, rows.start, gradientsOf(g, leaf), g.labels, g.scores, g.offset, leaf.value, g.bucketWidth, counters);
  } else boost_add(rows.count, rows.start, <f32>(g.learningRate * leaf.value), g.outputs, g.firstOutput + leaf.tree, g.scores);
  return rows.count;
}

/**
 * Counts the residuals of a leaf's rows in a shard, or after the last refinement adds its value to their scores. The
 * children of a deferred split are visited with it. Returns the number of rows.
 */
export function visitLeaves(g: Grower, worker: Worker, shard: i32, node: Node): i32 {
  if (node.isDeferred) {
    if (g.refinement == 0) partitionNode(g, worker, shard, node);
    return visitLeaf(g, shard, nodeAt(g, node.child)) + visitLeaf(g, shard, nodeAt(g, node.child + 1));
  }
  return isLeaf(g, node) && (node.level == 0 || !nodeAt(g, node.parent).isDeferred) ? visitLeaf(g, shard, node) : 0;
}

/** Adds up a leaf's counters in those of shard 0. Returns their number. */
export function sumCounters(g: Grower, leaf: i32): i32 {
  const sum = locateCounters(g, 0, leaf);
  boost_merge(g.counters, g.shards, sum, locateCounters(g, 1, leaf) - sum, sum, 0);
  return g.counters * g.shards;
}

/** The bucket that is nearest to the quantile. The counters add up hessians. */
function findBucket(counters: usize, quantile: f64): i32 {
  let total: f64 = 0, before: f64 = 0;
  for (let i = 0; i < COUNTERS; i++) total += <f64>load<i64>(counters + (<usize>i << 3));
  for (let i = 0; i < COUNTERS; i++) {
    before += <f64>load<i64>(counters + (<usize>i << 3));
    if (before > 0 && before >= quantile * total) return min(max(i - 1, 0), 255);
  }
  return 0;
}

function computeHuberValue(g: Grower, leaf: Node, weight: f64): f64 {
  const unit = leaf.H > 0 ? max(g.deltaShare, min(weight / leaf.H, 1)) : 1;
  return computeLeafValue(g, leaf, max(weight, unit * min(leaf.H, 1)) + (unit - 1) * g.lambda);
}

export function refineLeaves(g: Grower): void {
  for (let id = 0; id < g.nodeCount; id++) {
    const node = nodeAt(g, id);
    if (!isLeaf(g, node)) continue;
    const counters = locateCounters(g, 0, node.rank);
    if (g.delta > 0) node.value = computeHuberValue(g, node, <f64>load<i64>(counters) * g.hessianUnit);
    else node.value += <f64>findBucket(counters, g.quantile) * g.bucketWidth;
    if (g.refinement + 1 == g.refinements) node.value = min(max(node.value, -g.high), g.high);
  }
  g.bucketWidth /= 256;
  g.refinement++;
}

/**
 * Writes a tree level by level, to its output's part of `grown`. Nodes and words are those of ../walk.ts.
 *
 *   │ node count, word count │ 2 · maxLeaves nodes │ as many {gain, Σ hessian}, f32 │ 8 · maxLeaves words │
 */
export function writeTree(g: Grower, tree: i32): void {
  const output = <usize>(g.firstOutput + tree), leaves = <usize>g.maxLeaves, header = g.grown + output * grownTreeBytes(leaves);
  const prior: f64 = g.priors ? load<f32>(g.priors + (output << 2)) : 0, words = header + grownWordsOffset(leaves), queue = g.heaps;
  let count = 1, wordCount = 0;
  setItem(queue, 0, tree);
  for (let i = 0, to = header + GROWN_NODES, stats = header + grownNotesOffset(leaves); i < count; i++, to += 16, stats += 8) {
    const node = nodeAt(g, getItem(queue, i));
    store<f32>(stats, node.isSplit ? <f32>node.gain : 0);
    store<f32>(stats, <f32>node.H, 4);
    if (!node.isSplit) {
      store<i32>(to, -1);
      store<f32>(to, <f32>(<f64><f32>(g.learningRate * node.value) + prior), 4);
      store<i64>(to, 0, 8);
      continue;
    }
    store<i32>(to, node.column);
    store<i32>(to, count, 8);
    store<i32>(to, (node.missingLeft ? MISSING_LEFT : 0) | (node.isSet ? CATEGORY : 0), 12);
    store<i32>(to, node.isSet ? wordCount : getItem(g.cuts, node.column * 256 + node.bin), 4);
    if (node.isSet) for (let word = 0; word < 8; word++) setItem(words, wordCount++, getItem(setOf(node), word));
    setItem(queue, count++, node.child);
    setItem(queue, count++, node.child + 1);
  }
  store<i32>(header, count);
  store<i32>(header, wordCount, 4);
}
