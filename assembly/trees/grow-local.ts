// Grows a boosted tree in one thread that has all rows. The tree is bit-identical to the one that
// src/models/trees/boosting/grow.ts grows with many threads, but needs no kernel call per step. The deepest
// node is split first, so that few histograms are in use at once. If the number of leaves is limited, the node with
// the largest gain is split first. Rows are sorted by leaf.
//
//   fill the root ─▶ search ─▶ take an open node ─▶ split its rows ─▶ fill the smaller child ─▶ search …
//
// The histogram of the larger child is the parent's minus the smaller child's.
import { boost_find } from './find';
import { boost_add } from './gradients';
import { boost_fill, boost_merge, boost_pack } from './histograms';
import { field, fieldAddress } from './job';
import { boost_part, boost_rows } from './partition';
import { sparse_column, sparse_fill, sparse_rest } from './sparse';
import { CATEGORY, MISSING_LEFT } from './walk';

// Byte offsets in the job struct. It begins with the fields of boost_find (find.ts). The other fields are filled in
// this order by src/models/trees/boosting/local-grower.ts. They are i32 unless another type is named.
const MIN_HESSIAN: usize = 24;
const LOW: usize = 32;
const BEST_COLUMN: usize = 88;
/** Learning rate and prediction before the first tree, f64. */
const RATE: usize = 144;
const PRIOR: usize = 152;
// Sizes: rows, columns, columns per group of bins, cells per column of PADDED, maximum depth and maximum leaves (0: no
// limit), trees per boosting round, and the index of this tree in its round.
const ROWS: usize = 160;
const COLUMNS: usize = 164;
const WIDTH: usize = 168;
const SIZE: usize = 172;
const DEPTH: usize = 176;
const LEAVES: usize = 180;
const OUTPUTS: usize = 184;
const OUTPUT: usize = 188;
// The binned rows. If STARTS is not 0, the rows are sparse, and are read through their entries (sparse.ts).
const BINS: usize = 192;
const KINDS: usize = 196;
const CUTS: usize = 200;
const STARTS: usize = 204;
const ENTRIES: usize = 208;
const ZERO_BINS: usize = 212;
const CODES: usize = 216;
// The columns that may split the tree, their number, and their signs, as in boost_find.
const CHOICES: usize = 220;
const CHOICE_COUNT: usize = 224;
const SIGNS: usize = 228;
// This tree's gradients, the scores of all rows, the row indices sorted by leaf, and scratch memory.
const GRADIENTS: usize = 232;
const SCORES: usize = 236;
const ORDER: usize = 240;
const SPARE: usize = 244;
// The nodes under construction, the heap of open nodes (same capacity), the histograms, and their free list.
const GROWING: usize = 248;
const OPEN: usize = 252;
const HISTOGRAMS: usize = 256;
const FREE: usize = 260;
// The tree: its nodes and words (walk.ts), and {gain, Σ hessian} (f32) for each node.
const NODES: usize = 264;
const NODE_STATS: usize = 268;
const WORDS: usize = 272;
// Counts of nodes, words, leaves, open nodes and free histograms. FILLED: the node whose histogram is being filled.
// NEXT_ROW: the next row to add to it.
const NODE_COUNT: usize = 276;
const WORD_COUNT: usize = 280;
const LEAF_COUNT: usize = 284;
const OPEN_COUNT: usize = 288;
const FREE_COUNT: usize = 292;
const FILLED: usize = 296;
const NEXT_ROW: usize = 300;
/** A copy of BINS that is stored column by column, or 0. */
const COLUMN_BINS: usize = 304;
/** The offsets of a histogram's columns, and for dense rows a padded histogram of zeros (histograms.ts). */
const OFFSETS: usize = 308;
const PADDED: usize = 312;
/** Minimum gain of a split, f64. */
const MIN_GAIN: usize = 328;
/** Smoothing of categorical splits, f64. */
const SMOOTHING: usize = 336;

// Layout of a node under construction, 128 bytes.
//   i32   row range, level, first child (0: none), histogram, and the split that boost_find chose
//   f64   gain, G and H (sums of gradients and hessians), the left child's G and H, bounds of the value, heap priority
const NODE_SHIFT: usize = 7;
const FIRST: usize = 0;
const LAST: usize = 4;
const LEVEL: usize = 8;
const CHILD: usize = 12;
const HISTOGRAM: usize = 16;
const COLUMN: usize = 20;
const BIN: usize = 24;
const FLAGS: usize = 28;
const GAIN: usize = 32;
const G: usize = 40;
const H: usize = 48;
const LEFT_G: usize = 56;
const LEFT_H: usize = 64;
const NODE_LOW: usize = 72;
const NODE_HIGH: usize = 80;
const PRIORITY: usize = 88;
const SET: usize = 96;

/** Number of rows that are added up before the budget is checked again. */
const CHUNK: i32 = 32_768;

// @ts-ignore: decorator
@inline
function nodeAddress(job: usize, id: i32): usize {
  return fieldAddress(job, GROWING) + (<usize>id << NODE_SHIFT);
}

// @ts-ignore: decorator
@inline
function histogramBytes(job: usize): usize {
  return load<u32>(fieldAddress(job, OFFSETS) + (<usize>field(job, COLUMNS) << 2));
}

// @ts-ignore: decorator
@inline
function histogramAddress(job: usize, node: usize): usize {
  return fieldAddress(job, HISTOGRAMS) + <usize>load<i32>(node, HISTOGRAM) * histogramBytes(job);
}

// @ts-ignore: decorator
@inline
function rowsAddress(job: usize, first: i32): usize {
  return fieldAddress(job, ORDER) + (<usize>first << 2);
}

/** Takes a free histogram, and begins to add up the rows of a node in it. */
function beginFill(job: usize, id: i32): void {
  const node = nodeAddress(job, id), left = field(job, FREE_COUNT) - 1;
  store<i32>(job + FREE_COUNT, left);
  store<i32>(node, load<i32>(fieldAddress(job, FREE) + (<usize>left << 2)), HISTOGRAM);
  if (fieldAddress(job, STARTS)) memory.fill(histogramAddress(job, node), 0, histogramBytes(job));
  // For sparse rows, SPARE accumulates the total of the node's gradients.
  store<i64>(fieldAddress(job, SPARE), 0);
  store<i32>(job + FILLED, id);
  store<i32>(job + NEXT_ROW, load<i32>(node, FIRST));
}

function releaseHistogram(job: usize, node: usize): void {
  const count = field(job, FREE_COUNT);
  store<i32>(fieldAddress(job, FREE) + (<usize>count << 2), load<i32>(node, HISTOGRAM));
  store<i32>(job + FREE_COUNT, count + 1);
}

/** Adds the next chunk of rows to the histogram that is being filled. Returns the number of rows. */
function fillNextChunk(job: usize): i32 {
  const node = nodeAddress(job, field(job, FILLED)), first = field(job, NEXT_ROW), count = min(CHUNK, load<i32>(node, LAST) - first);
  const rows = rowsAddress(job, first), gradients = fieldAddress(job, GRADIENTS);
  const starts = fieldAddress(job, STARTS), spare = fieldAddress(job, SPARE), d = field(job, COLUMNS);
  if (starts) sparse_fill(count, rows, gradients, starts, fieldAddress(job, ENTRIES), 0, d, fieldAddress(job, OFFSETS), histogramAddress(job, node), spare);
  else boost_fill(count, rows, gradients, d, field(job, ROWS), field(job, WIDTH), fieldAddress(job, BINS), field(job, SIZE), fieldAddress(job, PADDED), spare);
  store<i32>(job + NEXT_ROW, first + count);
  return count;
}

/** Heap order: true if node a is split before b. The priority is the depth, or the gain if leaves are limited. */
// @ts-ignore: decorator
@inline
function isBefore(job: usize, a: i32, b: i32): bool {
  const x = load<f64>(nodeAddress(job, a), PRIORITY), y = load<f64>(nodeAddress(job, b), PRIORITY);
  return x == y ? a < b : x > y;
}

/** Adds a node to the heap of open nodes. */
function push(job: usize, id: i32): void {
  const heap = fieldAddress(job, OPEN);
  let at = field(job, OPEN_COUNT);
  store<i32>(job + OPEN_COUNT, at + 1);
  while (at > 0) {
    const up = (at - 1) >> 1, other = load<i32>(heap + (<usize>up << 2));
    if (!isBefore(job, id, other)) break;
    store<i32>(heap + (<usize>at << 2), other);
    at = up;
  }
  store<i32>(heap + (<usize>at << 2), id);
}

/** Takes the next node to split from the heap. Returns −1 if there is none, or if the tree has all its leaves. */
function pop(job: usize): i32 {
  const heap = fieldAddress(job, OPEN), count = field(job, OPEN_COUNT) - 1;
  if (count < 0 || field(job, LEAF_COUNT) == field(job, LEAVES)) return -1;
  store<i32>(job + OPEN_COUNT, count);
  const top = load<i32>(heap), last = load<i32>(heap + (<usize>count << 2));
  let at = 0;
  for (let down = 1; down < count; down = 2 * at + 1) {
    const left = load<i32>(heap + (<usize>down << 2));
    let next = left;
    if (down + 1 < count) {
      const right = load<i32>(heap + (<usize>(down + 1) << 2));
      if (isBefore(job, right, left)) {
        next = right;
        down++;
      }
    }
    if (!isBefore(job, next, last)) break;
    store<i32>(heap + (<usize>at << 2), next);
    at = down;
  }
  store<i32>(heap + (<usize>at << 2), last);
  return top;
}

/** Searches a node's histogram for its best split. If there is one, the node becomes an open node. */
function searchSplit(job: usize, id: i32): void {
  const node = nodeAddress(job, id), isRoot = id == 0;
  if (!isRoot && load<f64>(node, H) < 2 * load<f64>(job, MIN_HESSIAN)) return releaseHistogram(job, node);
  store<f64>(job, load<f64>(node, NODE_LOW), LOW);
  store<f64>(job, load<f64>(node, NODE_HIGH), LOW + 8);
  boost_find(
    field(job, CHOICE_COUNT), fieldAddress(job, CHOICES), fieldAddress(job, KINDS), fieldAddress(job, SIGNS), fieldAddress(job, OFFSETS), histogramAddress(job, node),
    load<f64>(job, MIN_GAIN), load<f64>(job, SMOOTHING), job, fieldAddress(job, SPARE),
  );
  if (isRoot) {
    store<f64>(node, load<f64>(job, 56), G);
    store<f64>(node, load<f64>(job, 64), H);
  }
  if (load<i32>(job, BEST_COLUMN) < 0) return releaseHistogram(job, node);
  // If no training row has a missing value, missing values at prediction time go to the heavier side.
  const missingSide = load<i32>(job, 96), missingLeft = missingSide == 2 ? 2 * load<f64>(job, 80) > load<f64>(job, 64) : missingSide == 1;
  store<i32>(node, load<i32>(job, BEST_COLUMN), COLUMN);
  store<i32>(node, load<i32>(job, 92), BIN);
  store<i32>(node, (missingLeft ? MISSING_LEFT : 0) | (load<i32>(job, 100) ? CATEGORY : 0), FLAGS);
  store<f64>(node, load<f64>(job, 48), GAIN);
  store<f64>(node, load<f64>(job, 72), LEFT_G);
  store<f64>(node, load<f64>(job, 80), LEFT_H);
  memory.copy(node + SET, job + 104, 32);
  store<f64>(node, field(job, LEAVES) ? load<f64>(node, GAIN) : <f64>load<i32>(node, LEVEL), PRIORITY);
  push(job, id);
}

/** The value of a leaf, before the learning rate. */
function leafValue(job: usize, g: f64, h: f64, node: usize): f64 {
  const lambda = load<f64>(job, 16), value = h + lambda > 0 ? -g / (h + lambda) : 0;
  return min(max(value, load<f64>(node, NODE_LOW)), load<f64>(node, NODE_HIGH));
}

/** Partitions the rows of a node by its split. Returns the number of rows on the left. */
function partitionRows(job: usize, node: usize): i32 {
  const first = load<i32>(node, FIRST), count = load<i32>(node, LAST) - first, rows = rowsAddress(job, first);
  const column = load<i32>(node, COLUMN), flags = load<i32>(node, FLAGS), width = field(job, WIDTH);
  let bins = fieldAddress(job, BINS) + <usize>(column / width) * <usize>field(job, ROWS) * <usize>width + <usize>(column % width);
  let stride = width;
  if (fieldAddress(job, STARTS)) {
    bins = fieldAddress(job, CODES);
    stride = 1;
    sparse_column(count, rows, fieldAddress(job, STARTS), fieldAddress(job, ENTRIES), column, fieldAddress(job, ZERO_BINS), bins);
  } else if (fieldAddress(job, COLUMN_BINS)) {
    bins = fieldAddress(job, COLUMN_BINS) + <usize>column * <usize>field(job, ROWS);
    stride = 1;
  }
  const set = flags & CATEGORY ? node + SET : 0;
  return boost_part(count, rows, bins, stride, load<i32>(node, BIN), flags & MISSING_LEFT, set, fieldAddress(job, SPARE));
}

function newNode(job: usize, parent: usize, id: i32, first: i32, last: i32, g: f64, h: f64): void {
  const node = nodeAddress(job, id);
  store<i32>(node, first, FIRST);
  store<i32>(node, last, LAST);
  store<i32>(node, load<i32>(parent, LEVEL) + 1, LEVEL);
  store<i32>(node, 0, CHILD);
  store<f64>(node, g, G);
  store<f64>(node, h, H);
  store<f64>(node, load<f64>(parent, NODE_LOW), NODE_LOW);
  store<f64>(node, load<f64>(parent, NODE_HIGH), NODE_HIGH);
}

/** Bounds the values of a node's children if its column has a monotone constraint: rising (1) or falling (−1). */
function boundChildren(job: usize, node: usize): void {
  const sign = fieldAddress(job, SIGNS) ? load<i32>(fieldAddress(job, SIGNS) + (<usize>load<i32>(node, COLUMN) << 2)) : 0;
  if (sign == 0) return;
  const left = nodeAddress(job, load<i32>(node, CHILD)), right = left + (1 << NODE_SHIFT);
  const a = leafValue(job, load<f64>(left, G), load<f64>(left, H), node), b = leafValue(job, load<f64>(right, G), load<f64>(right, H), node);
  const middle = (a + b) / 2;
  store<f64>(sign > 0 ? left : right, middle, NODE_HIGH);
  store<f64>(sign > 0 ? right : left, middle, NODE_LOW);
}

/** Splits a node. If its children may be split too, starts the smaller child's histogram and returns true. */
function splitNode(job: usize, id: i32): bool {
  const node = nodeAddress(job, id), child = field(job, NODE_COUNT), first = load<i32>(node, FIRST), last = load<i32>(node, LAST);
  const middle = first + partitionRows(job, node), a = load<f64>(node, LEFT_H), b = load<f64>(node, H) - a;
  const leaves = field(job, LEAF_COUNT) + 1;
  store<i32>(node, child, CHILD);
  newNode(job, node, child, first, middle, load<f64>(node, LEFT_G), a);
  newNode(job, node, child + 1, middle, last, load<f64>(node, G) - load<f64>(node, LEFT_G), b);
  boundChildren(job, node);
  store<i32>(job + NODE_COUNT, child + 2);
  store<i32>(job + LEAF_COUNT, leaves);
  if (load<i32>(node, LEVEL) + 1 == field(job, DEPTH) || leaves == field(job, LEAVES) || max(a, b) < 2 * load<f64>(job, MIN_HESSIAN)) {
    releaseHistogram(job, node);
    return false;
  }
  const isLeft = middle - first <= last - middle;
  store<i32>(nodeAddress(job, isLeft ? child + 1 : child), load<i32>(node, HISTOGRAM), HISTOGRAM);
  beginFill(job, isLeft ? child : child + 1);
  return true;
}

/** Searches the filled node and its sibling for splits. The sibling's histogram is computed by subtraction. */
function searchFilled(job: usize): void {
  const id = field(job, FILLED), histogram = histogramAddress(job, nodeAddress(job, id)), d = field(job, COLUMNS);
  const offsets = fieldAddress(job, OFFSETS);
  if (fieldAddress(job, STARTS)) sparse_rest(d, offsets, fieldAddress(job, ZERO_BINS), histogram, fieldAddress(job, SPARE));
  else boost_pack(d, offsets, field(job, SIZE), fieldAddress(job, PADDED), histogram);
  if (id == 0) return searchSplit(job, 0);
  // Children lie side by side from number 1 on, so the first child has an odd number.
  const first = (id - 1) | 1, sibling = id == first ? id + 1 : first;
  boost_merge(<i32>(histogramBytes(job) >> 3), 1, histogram, 0, histogram, histogramAddress(job, nodeAddress(job, sibling)));
  searchSplit(job, first);
  searchSplit(job, first + 1);
}

/** Writes the finished tree level by level, and adds its leaves to the scores of their rows. */
function writeTree(job: usize): void {
  const list = fieldAddress(job, OPEN), count = field(job, NODE_COUNT), K = field(job, OUTPUTS), k = field(job, OUTPUT);
  let to = fieldAddress(job, NODES), stats = fieldAddress(job, NODE_STATS), words = 0, used = 1;
  store<i32>(list, 0);
  for (let i = 0; i < count; i++, to += 16, stats += 8) {
    const node = nodeAddress(job, load<i32>(list + (<usize>i << 2))), child = load<i32>(node, CHILD), column = load<i32>(node, COLUMN);
    store<f32>(stats, <f32>load<f64>(node, H), 4);
    if (child == 0) {
      const value = <f32>(load<f64>(job, RATE) * leafValue(job, load<f64>(node, G), load<f64>(node, H), node));
      const first = load<i32>(node, FIRST);
      boost_add(load<i32>(node, LAST) - first, rowsAddress(job, first), value, K, k, fieldAddress(job, SCORES));
      store<i32>(to, -1);
      store<f32>(to, <f32>(<f64>value + load<f64>(job, PRIOR)), 4);
      store<i64>(to, 0, 8);
      store<f32>(stats, 0);
      continue;
    }
    const flags = load<i32>(node, FLAGS);
    store<i32>(to, column);
    store<i32>(to, used, 8);
    store<i32>(to, flags, 12);
    store<f32>(stats, <f32>load<f64>(node, GAIN));
    if (flags & CATEGORY) {
      store<i32>(to, words, 4);
      memory.copy(fieldAddress(job, WORDS) + (<usize>words << 2), node + SET, 32);
      words += 8;
    } else store<f32>(to, load<f32>(fieldAddress(job, CUTS) + (<usize>(column * 256 + load<i32>(node, BIN)) << 2)), 4);
    store<i32>(list + (<usize>used << 2), child);
    store<i32>(list + (<usize>used << 2), child + 1, 4);
    used += 2;
  }
  store<i32>(job + WORD_COUNT, words);
}

/** Begins a tree with its root, which has all rows. kept: number of histograms. */
export function boost_begin(job: usize, kept: i32): void {
  const root = fieldAddress(job, GROWING), n = field(job, ROWS);
  boost_rows(0, n, fieldAddress(job, ORDER));
  for (let i = 0; i < kept; i++) store<i32>(fieldAddress(job, FREE) + (<usize>i << 2), kept - 1 - i);
  store<i32>(job + FREE_COUNT, kept);
  store<i32>(job + OPEN_COUNT, 0);
  store<i32>(job + NODE_COUNT, 1);
  store<i32>(job + LEAF_COUNT, 1);
  store<i32>(root, 0, FIRST);
  store<i32>(root, n, LAST);
  store<i32>(root, 0, LEVEL);
  store<i32>(root, 0, CHILD);
  store<f64>(root, load<f64>(job, LOW), NODE_LOW);
  store<f64>(root, load<f64>(job, LOW + 8), NODE_HIGH);
  beginFill(job, 0);
}

/**
 * Continues to grow the tree. Returns 0 when it is complete, else 1. `budget`: number of cells to add up or to search
 * before returning.
 */
export function boost_grow(job: usize, budget: f64): i32 {
  const starts = fieldAddress(job, STARTS), n = field(job, ROWS);
  const rowCells = starts ? <f64>load<u32>(starts + (<usize>n << 2)) / <f64>n : <f64>field(job, COLUMNS);
  while (budget > 0) {
    budget -= rowCells * <f64>fillNextChunk(job) + <f64>(histogramBytes(job) >> 3);
    if (field(job, NEXT_ROW) < load<i32>(nodeAddress(job, field(job, FILLED)), LAST)) continue;
    searchFilled(job);
    let next = pop(job);
    while (next >= 0 && !splitNode(job, next)) next = pop(job);
    if (next >= 0) continue;
    writeTree(job);
    return 0;
  }
  return 1;
}
