// Decides which nodes are split next. With a limit on the leaves, the leaf with the largest gain comes first, or
// depthwise the shallowest; otherwise the deepest, so that few histograms are in use. A child's gain is known only after
// its parent is split, so the leaves that qualify by the gains known so far are split along with it, speculatively. A
// tree keeps only the splits of the strict order, and so does not depend on the capacities.
import { mix } from '../../math';
import { shrinkGradient } from '../find';
import { Grower, Node, fillAt, getItem, heapAt, hostBytes, nodeAt, setItem, treeAt } from './state';

@inline
function getPriority(g: Grower, node: Node): f64 {
  return !g.isBestFirst ? <f64>node.level : g.isDepthwise ? -<f64>node.level : node.gain;
}

function isBefore(g: Grower, first: i32, second: i32): bool {
  const a = nodeAt(g, first), b = nodeAt(g, second), x = getPriority(g, a), y = getPriority(g, b);
  return x == y ? a.rank < b.rank : x > y;
}

/** Replaces the top of a heap by those of its children that can be split. Returns the new size. */
function replaceTop(g: Grower, heap: usize, size: i32, leaves: i32): i32 {
  const child = nodeAt(g, getItem(heap, 0)).child, last = getItem(heap, --size);
  let at = 0;
  for (let down = 1; down < size; at = down, down = 2 * at + 1) {
    if (down + 1 < size && isBefore(g, getItem(heap, down + 1), getItem(heap, down))) down++;
    if (!isBefore(g, getItem(heap, down), last)) break;
    setItem(heap, at, getItem(heap, down));
  }
  setItem(heap, at, last);
  for (let id = child; child != 0 && id < child + 2; id++) {
    if (nodeAt(g, id).column < 0) continue;
    nodeAt(g, id).rank = 2 * leaves + id - child;
    for (at = size++; at > 0 && isBefore(g, id, getItem(heap, (at - 1) >> 1)); at = (at - 1) >> 1) {
      setItem(heap, at, getItem(heap, (at - 1) >> 1));
    }
    setItem(heap, at, id);
  }
  return size;
}

export function releaseHistogram(g: Grower, node: Node): void {
  if (node.histogram) setItem(g.free, g.freeCount++, <i32>node.histogram);
  node.histogram = 0;
}

/** The value of a leaf whose hessians add up to H, before the learning rate. */
export function computeLeafValue(g: Grower, node: Node, H: f64): f64 {
  return min(max(H + g.lambda > 0 ? -shrinkGradient(node.G, g.alpha) / (H + g.lambda) : 0, node.low), node.high);
}

/** True if neither child of a node's split can be split again. */
export function isLastSplit(g: Grower, node: Node): bool {
  return node.level + 1 >= g.maxDepth || max(node.leftH, node.H - node.leftH) < 2 * g.minHessian;
}

function createNode(g: Grower, tree: i32, level: i32, low: f64, high: f64): Node {
  const node = nodeAt(g, g.nodeCount);
  node.id = g.nodeCount++;
  node.tree = tree;
  node.level = level;
  node.low = low;
  node.high = high;
  node.column = -1;
  node.child = 0;
  node.histogram = 0;
  node.isSplit = false;
  node.isDeferred = false;
  return node;
}

function createChild(g: Grower, parent: Node, G: f64, H: f64): Node {
  const node = createNode(g, parent.tree, parent.level + 1, parent.low, parent.high);
  node.parent = parent.id;
  node.G = G;
  node.H = H;
  return node;
}

function createChildren(g: Grower, node: Node): void {
  const left = createChild(g, node, node.leftG, node.leftH), right = createChild(g, node, node.G - node.leftG, node.H - node.leftH);
  const tree = treeAt(g, node.tree), sign = g.signs ? getItem(g.signs, node.column) : 0;
  node.child = left.id;
  left.seed = mix(node.seed, 1);
  right.seed = mix(node.seed, 2);
  tree.expanded++;
  if (sign == 0) return;
  const middle = (computeLeafValue(g, left, left.H) + computeLeafValue(g, right, right.H)) / 2;
  const lower = sign > 0 ? left : right, upper = sign > 0 ? right : left;
  lower.high = middle;
  upper.low = middle;
}

/** Schedules the histogram of a node's lighter child, or that of the node itself if it has none. */
function addFill(g: Grower, node: Node): void {
  const fill = fillAt(g, g.fillCount++);
  fill.node = node.id;
  fill.sibling = 0;
  if (node.histogram) {
    createChildren(g, node);
    const side = i32(node.leftH > node.H - node.leftH);
    fill.node = node.child + side;
    fill.sibling = node.child + 1 - side;
    nodeAt(g, fill.sibling).histogram = node.histogram;
    node.histogram = 0;
  }
  nodeAt(g, fill.node).histogram = <usize>getItem(g.free, --g.freeCount);
}

/** Adds splits to a tree in strict order. Returns true if the next one needs a histogram, false if the tree is complete. */
function commitSplits(g: Grower, index: i32): bool {
  const tree = treeAt(g, index), heap = heapAt(g, index);
  while (tree.open > 0 && tree.leaves < g.maxLeaves) {
    const node = nodeAt(g, getItem(heap, 0));
    if (node.column < 0) break;
    if (node.child == 0) {
      if (!isLastSplit(g, node) && tree.leaves + 1 < g.maxLeaves) return true;
      createChildren(g, node);
      node.isDeferred = true;
    }
    node.isSplit = true;
    tree.open = replaceTop(g, heap, tree.open, tree.leaves++);
  }
  return false;
}

/** Schedules the splits that follow the top of a tree's heap, as far as they are known. */
function speculate(g: Grower, index: i32): void {
  const tree = treeAt(g, index), heap = heapAt(g, g.treeCount);
  memory.copy(heap, heapAt(g, index), <usize>tree.open << 2);
  for (let size = tree.open, leaves = tree.leaves; g.fillCount < g.maxFills && tree.expanded - tree.leaves < g.maxSpeculative; ) {
    size = replaceTop(g, heap, size, leaves++);
    if (size == 0 || leaves + 1 >= g.maxLeaves) return;
    const node = nodeAt(g, getItem(heap, 0));
    if (node.child == 0 && !isLastSplit(g, node)) addFill(g, node);
  }
}

/** Schedules the next fills. There are none if all trees are complete. */
export function planFills(g: Grower): void {
  // The pool holds two batches of fills, so a histogram that is filled again lasts until its node is split.
  if (g.freeCount < g.maxFills) for (let id = 0; id < g.nodeCount; id++) releaseHistogram(g, nodeAt(g, id));
  g.fillCount = 0;
  for (let tree = 0; tree < g.treeCount && g.fillCount < g.maxFills; tree++) {
    if (!commitSplits(g, tree)) continue;
    addFill(g, nodeAt(g, getItem(heapAt(g, tree), 0)));
    if (g.fillCount < g.maxFills) speculate(g, tree);
  }
}

export function planRoots(g: Grower): void {
  for (let i = 0; i < g.poolSize; i++) setItem(g.free, i, <i32>(g.pool + <usize>(g.poolSize - 1 - i) * hostBytes(g, g.host)));
  g.freeCount = g.poolSize;
  g.nodeCount = 0;
  g.fillCount = 0;
  for (let index = 0; index < g.treeCount; index++) {
    const tree = treeAt(g, index);
    tree.open = 1;
    tree.leaves = 1;
    tree.expanded = 0;
    setItem(heapAt(g, index), 0, index);
    // The gradients of a quantile lack the unit of its leaves, so only refineLeaves can bound them.
    const high = g.counters > 1 ? Infinity : g.high, root = createNode(g, index, 0, -high, high);
    root.seed = mix(g.seed, g.firstOutput + index);
    addFill(g, root);
  }
}
