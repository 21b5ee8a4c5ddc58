// Searches the links of rows (span-link.ts) in the k-d tree of near-tree.ts. A search skips the nodes that lie within
// its own component (March, Ram and Gray 2010), and those whose box or least core distance rules out a shorter edge.
//
//   cells     for each node: its component, or −1 for several │ its least core distance │ the box's low and high corner
import { toDistance } from './near-metric';
import { buildTree, copyTree, isLeaf, locateNode, scanLeaf, Tree } from './near-tree';
import { closeLink, computeKey, Link, LINK_ENTRIES, NO_KEY, openLink, readComponent, readCore, SpanningForest } from './span-link';

const SEVERAL: i32 = -1;

@unmanaged
class Cell {
  component: i32;
  core: f32;
}

@binding
function spanCellBytes(d: i32): usize {
  return 8 + 8 * <usize>d;
}

// @ts-ignore: decorator
@inline
function locateCell(tree: Tree, cells: usize, index: usize): Cell {
  return changetype<Cell>(cells + index * (offsetof<Cell>() + 2 * tree.rowBytes));
}

/** Widens a cell by a box and its core distance. */
function widenCell(cell: Cell, rowBytes: usize, core: f32, lows: usize, highs: usize): void {
  if (core < cell.core) cell.core = core;
  for (let j: usize = 0, box = changetype<usize>(cell) + offsetof<Cell>(); j < rowBytes; j += 4) {
    if (load<f32>(lows + j) < load<f32>(box + j)) store<f32>(box + j, load<f32>(lows + j));
    if (load<f32>(highs + j) > load<f32>(box + rowBytes + j)) store<f32>(box + rowBytes + j, load<f32>(highs + j));
  }
}

function measureCell(forest: SpanningForest, tree: Tree, cells: usize, index: usize, begin: usize, end: usize): void {
  const cell = locateCell(tree, cells, index), box = changetype<usize>(cell) + offsetof<Cell>(), rowBytes = tree.rowBytes;
  cell.component = SEVERAL;
  cell.core = Infinity;
  for (let j: usize = 0; j < rowBytes; j += 4) {
    store<f32>(box + j, Infinity);
    store<f32>(box + rowBytes + j, -Infinity);
  }
  if (isLeaf(tree, index, begin, end)) {
    for (; begin < end; begin += 4) {
      const point = load<i32>(tree.order + begin), x = tree.points + <usize>point * rowBytes;
      widenCell(cell, rowBytes, readCore(forest, point), x, x);
    }
    return;
  }
  const middle = locateNode(tree, index).middle;
  measureCell(forest, tree, cells, 2 * index, begin, middle);
  measureCell(forest, tree, cells, 2 * index + 1, middle, end);
  for (let i = index << 1; i < (index + 1) << 1; i++) {
    const child = locateCell(tree, cells, i), lows = changetype<usize>(child) + offsetof<Cell>();
    widenCell(cell, rowBytes, child.core, lows, lows + rowBytes);
  }
}

/** Builds the tree of all rows, with at most `leaves` leaves. work: `treeWorkBytes`. cells: 2 · leaves. */
export function span_build_tree(at: usize, leaves: i32, d: i32, points: usize, work: usize, cells: usize): void {
  const forest = changetype<SpanningForest>(at);
  measureCell(forest, buildTree(leaves, d, forest.metric, 0, forest.rows, points, work), cells, 1, 0, <usize>forest.rows << 2);
}

function labelCell(forest: SpanningForest, tree: Tree, cells: usize, index: usize, begin: usize, end: usize): i32 {
  const cell = locateCell(tree, cells, index);
  let component = readComponent(forest, load<i32>(tree.order + begin));
  // Components only grow, so a node with one keeps having one.
  if (isLeaf(tree, index, begin, end)) {
    for (let at = cell.component == SEVERAL ? begin : end; at < end && component != SEVERAL; at += 4) {
      if (readComponent(forest, load<i32>(tree.order + at)) != component) component = SEVERAL;
    }
  } else {
    const middle = locateNode(tree, index).middle;
    if (begin < middle && labelCell(forest, tree, cells, 2 * index, begin, middle) != component) component = SEVERAL;
    if (middle < end && labelCell(forest, tree, cells, 2 * index + 1, middle, end) != component) component = SEVERAL;
  }
  cell.component = component;
  return component;
}

/** Updates the components of the nodes. */
export function span_label_tree(at: usize, work: usize, cells: usize): void {
  const forest = changetype<SpanningForest>(at);
  labelCell(forest, changetype<Tree>(work), cells, 1, 0, <usize>forest.rows << 2);
}

/** No edge from the row to a node's points has a lower key. It is summed like a distance, so it needs no margin. */
function boundCell(tree: Tree, link: Link, cell: Cell): u64 {
  if (cell.component == link.component) return NO_KEY;
  const rowBytes = tree.rowBytes, isManhattan = tree.isManhattan;
  let rank: f32 = 0;
  for (let x = tree.row, end = x + rowBytes, low = changetype<usize>(cell) + offsetof<Cell>(); x < end; x += 4, low += 4) {
    const value = v128.load32_zero(x), nearest = f32x4.pmin(f32x4.pmax(value, v128.load32_zero(low)), v128.load32_zero(low + rowBytes));
    const gap = f32x4.extract_lane(f32x4.sub(value, nearest), 0);
    rank += isManhattan ? abs(gap) : gap * gap;
  }
  return rank > link.radius ? NO_KEY : computeKey(link.forest, link.core, cell.core, toDistance(link.forest.metric, rank));
}

function searchCell(tree: Tree, link: Link, cells: usize, index: usize, begin: usize, end: usize): void {
  if (isLeaf(tree, index, begin, end)) {
    scanLeaf(tree, begin, end);
    return;
  }
  const middle = locateNode(tree, index).middle, left = index << 1, right = left + 1;
  const leftKey = boundCell(tree, link, locateCell(tree, cells, left)), rightKey = boundCell(tree, link, locateCell(tree, cells, right));
  if (rightKey < leftKey && rightKey < link.key) searchCell(tree, link, cells, right, middle, end);
  if (leftKey < link.key) searchCell(tree, link, cells, left, begin, middle);
  if (rightKey >= leftKey && rightKey < link.key) searchCell(tree, link, cells, right, middle, end);
}

/**
 * Searches the edges of `count` rows that are shorter than their components' known ones. shared: the `work` of
 * span_build_tree. work: a thread's `treeWorkBytes` for no points. list: room for a link.
 */
export function span_search_tree(at: usize, count: i32, rows: usize, shared: usize, cells: usize, work: usize, list: usize): void {
  const forest = changetype<SpanningForest>(at), tree = copyTree(shared, work), link = changetype<Link>(list);
  tree.skip = -1;
  tree.k = LINK_ENTRIES;
  tree.list = list;
  for (; count > 0; count--, rows += 4) {
    const row = load<i32>(rows);
    tree.row = tree.points + <usize>row * tree.rowBytes;
    openLink(link, forest, row, load<u64>(forest.keys + (<usize>readComponent(forest, row) << 3)));
    searchCell(tree, link, cells, 1, 0, <usize>forest.rows << 2);
    closeLink(link, row);
  }
}
