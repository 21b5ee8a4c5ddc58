// Nearest neighbours in few dimensions, by a k-d tree (Friedman, Bentley and Finkel 1977). Each call builds a tree of
// its points, with at most as many leaves as it has rows: a single row just scans them.
//
//   work   tree │ gaps │ nodes; the children of node i are 2i and 2i + 1 │ point indices in leaf order │ their columns
import { addSquare, insertNeighbour, worstDistance } from './near-distance';
import { MANHATTAN } from './near-metric';

const LEAF_POINTS: usize = 96;
/** Number of points from which a split is chosen. */
const SAMPLE_POINTS: usize = 24;

@unmanaged
export class Tree {
  rowBytes: usize;
  points: usize;
  /** Nodes from this number on are leaves. */
  firstLeaf: usize;
  nodes: usize;
  order: usize;
  columns: usize;
  columnBytes: usize;
  /** The current row; for each column, its distance from the current node's cell. */
  row: usize;
  gaps: usize;
  skip: i32;
  k: i32;
  list: usize;
  isManhattan: bool;
}
const TREE_BYTES: usize = 64;

/** `column` and `middle` are byte offsets. The points before `middle` are less than `split`. */
@unmanaged
export class Node {
  column: usize;
  split: f32;
  middle: usize;
}
const NODE_BYTES: usize = 12;

// @ts-ignore: decorator
@inline
export function locateNode(tree: Tree, index: usize): Node {
  return changetype<Node>(tree.nodes + index * NODE_BYTES);
}

// @ts-ignore: decorator
@inline
export function isLeaf(tree: Tree, index: usize, begin: usize, end: usize): bool {
  return index >= tree.firstLeaf || end - begin <= LEAF_POINTS << 2;
}

/** Chooses the column with the largest variance in a sample, and its mean. */
function chooseSplit(tree: Tree, node: Node, begin: usize, end: usize): void {
  const step = (end - begin) / SAMPLE_POINTS & -4;
  let widest: f64 = 0;
  for (let column: usize = 0; column < tree.rowBytes; column += 4) {
    let sum: f64 = 0, squares: f64 = 0;
    for (let i: usize = 0; i < SAMPLE_POINTS; i++) {
      const x = <f64>load<f32>(tree.points + load<usize>(tree.order + begin + i * step) * tree.rowBytes + column);
      sum += x;
      squares += x * x;
    }
    const mean = sum / <f64>SAMPLE_POINTS, spread = squares - sum * mean;
    if (column > 0 && !(spread > widest)) continue;
    widest = spread;
    node.column = column;
    node.split = <f32>mean;
  }
}

function buildNode(tree: Tree, index: usize, begin: usize, end: usize): void {
  if (isLeaf(tree, index, begin, end)) return;
  const node = locateNode(tree, index), order = tree.order, rowBytes = tree.rowBytes;
  chooseSplit(tree, node, begin, end);
  const values = tree.points + node.column, split = node.split, others = tree.columns;
  let middle = begin;
  // Each point is written to both sides, which avoids an unpredictable branch.
  for (let at = begin; at < end; at += 4) {
    const point = load<usize>(order + at);
    store<usize>(order + middle, point);
    store<usize>(others + at - middle, point);
    middle += <usize>(load<f32>(values + point * rowBytes) < split) << 2;
  }
  memory.copy(order + middle, others, end - middle);
  node.middle = middle;
  buildNode(tree, 2 * index, begin, middle);
  buildNode(tree, 2 * index + 1, middle, end);
}

// @ts-ignore: decorator
@inline
function addTerm(isManhattan: bool, sum: v128, difference: v128): v128 {
  return isManhattan ? f32x4.add(sum, f32x4.abs(difference)) : addSquare(sum, difference);
}

/** Measures 16 points at a time. Their distances go to the 64 bytes after the gaps. */
// @ts-ignore: decorator
@inline
function scanPoints(isManhattan: bool, tree: Tree, begin: usize, end: usize): void {
  const rowEnd = tree.row + tree.rowBytes, columnBytes = tree.columnBytes, distances = tree.gaps + tree.rowBytes;
  for (; begin < end; begin += 64) {
    let a = f32x4.splat(0), b = a, c = a, d = a;
    for (let x = tree.row, y = tree.columns + begin; x < rowEnd; x += 4, y += columnBytes) {
      const value = v128.load32_splat(x);
      a = addTerm(isManhattan, a, f32x4.sub(value, v128.load(y)));
      b = addTerm(isManhattan, b, f32x4.sub(value, v128.load(y, 16)));
      c = addTerm(isManhattan, c, f32x4.sub(value, v128.load(y, 32)));
      d = addTerm(isManhattan, d, f32x4.sub(value, v128.load(y, 48)));
    }
    const worst = f32x4.splat(worstDistance(tree.list, tree.k));
    let lanes = i8x16.bitmask(i8x16.narrow_i16x8_s(
      i16x8.narrow_i32x4_s(f32x4.le(a, worst), f32x4.le(b, worst)),
      i16x8.narrow_i32x4_s(f32x4.le(c, worst), f32x4.le(d, worst)),
    ));
    if (!lanes) continue;
    v128.store(distances, a);
    v128.store(distances, b, 16);
    v128.store(distances, c, 32);
    v128.store(distances, d, 48);
    for (; lanes; lanes &= lanes - 1) {
      const at = <usize>ctz(lanes) << 2;
      if (begin + at >= end) break;
      const point = load<i32>(tree.order + begin + at), distance = load<f32>(distances + at);
      if (point == tree.skip || insertNeighbour(tree.list, tree.k, distance, point)) continue;
      // A leaf's points ascend, so none of the rest can replace a duplicate of the row.
      if (distance == 0) return;
    }
  }
}

// @ts-ignore: decorator
@inline
export function scanLeaf(tree: Tree, begin: usize, end: usize): void {
  if (tree.isManhattan) scanPoints(true, tree, begin, end);
  else scanPoints(false, tree, begin, end);
}

function searchNode(tree: Tree, index: usize, begin: usize, end: usize): void {
  if (isLeaf(tree, index, begin, end)) {
    scanLeaf(tree, begin, end);
    return;
  }
  const node = locateNode(tree, index), middle = node.middle, gaps = tree.gaps;
  const gap = load<f32>(tree.row + node.column) - node.split, outerGap = load<f32>(gaps + node.column);
  if (gap < 0) searchNode(tree, 2 * index, begin, middle);
  else searchNode(tree, 2 * index + 1, middle, end);
  store<f32>(gaps + node.column, gap);
  // Summed in the order of a distance. Rounding is monotonic, so the bound needs no margin.
  let bound: f32 = 0;
  for (let at = gaps, last = gaps + tree.rowBytes; at < last; at += 4) {
    bound += tree.isManhattan ? abs(load<f32>(at)) : load<f32>(at) * load<f32>(at);
  }
  if (!(bound > worstDistance(tree.list, tree.k))) {
    if (gap < 0) searchNode(tree, 2 * index + 1, middle, end);
    else searchNode(tree, 2 * index, begin, middle);
  }
  store<f32>(gaps + node.column, outerGap);
}

@binding
function treeWorkBytes(count: i32, d: i32, points: i32): usize {
  const gaps = <usize>(4 * d + 64), order = 4 * <usize>points;
  return TREE_BYTES + gaps + <usize>count * NODE_BYTES + order + <usize>d * (order + 64);
}

/** Builds a tree of the points [first, last), with at most `leaves` leaves. */
export function buildTree(leaves: i32, d: i32, metric: i32, first: i32, last: i32, points: usize, work: usize): Tree {
  const tree = changetype<Tree>(work), rowBytes = <usize>d << 2, end = <usize>(last - first) << 2, columnBytes = end + 64;
  const gaps = work + TREE_BYTES, nodes = gaps + rowBytes + 64, order = nodes + <usize>leaves * NODE_BYTES, columns = order + end;
  tree.rowBytes = rowBytes;
  tree.points = points;
  tree.firstLeaf = <usize>leaves;
  tree.gaps = gaps;
  tree.nodes = nodes;
  tree.order = order;
  tree.columns = columns;
  tree.columnBytes = columnBytes;
  tree.isManhattan = metric == MANHATTAN;
  memory.fill(gaps, 0, rowBytes);
  for (let at: usize = 0; at < end; at += 4) store<i32>(order + at, first++);
  buildNode(tree, 1, 0, end);
  for (let at: usize = 0; at < end; at += 4) {
    const point = points + load<usize>(order + at) * rowBytes;
    for (let j: usize = 0, to = columns + at; j < rowBytes; j += 4, to += columnBytes) store<u32>(to, load<u32>(point + j));
  }
  return tree;
}

/** A tree with the nodes and points of another, and its own gaps, so that several threads can search them. */
export function copyTree(shared: usize, work: usize): Tree {
  const tree = changetype<Tree>(work);
  memory.copy(work, shared, TREE_BYTES);
  tree.gaps = work + TREE_BYTES;
  return tree;
}

/** Like near_search, for points with few columns, and for the Manhattan metric. It needs no candidates. */
export function near_search_tree(
  count: i32, d: i32, metric: i32, rows: usize, first: i32, last: i32, points: usize, own: usize, k: i32, lists: usize, work: usize,
): void {
  const tree = buildTree(count, d, metric, first, last, points, work), rowBytes = tree.rowBytes, end = <usize>(last - first) << 2;
  tree.k = k;
  for (let i: usize = 0; i < <usize>count; i++) {
    tree.row = rows + i * rowBytes;
    tree.skip = own ? load<i32>(own + (i << 2)) : -1;
    tree.list = lists + i * (<usize>k << 3);
    searchNode(tree, 1, 0, end);
  }
}
