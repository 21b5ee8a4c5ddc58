// A growing tree. Leaves are split best first, by how much a split lowers the loss.
// A child's gain is known only after its parent is split. So all leaves that qualify by the gains known so far are
// split at once, speculatively. The finished tree keeps only the splits that strict best-first order would make.
import { createPrng } from '../../../base/prng.ts';
import type { BoostOptions } from './worker-group.ts';

/** Samples a tree's columns, seeded by the tree's index, and returns them in ascending order. */
export function sampleColumns(
  { columns, columnSample: share }: BoostOptions,
  seed: number,
  tree: number,
): readonly number[] {
  if (share === 1) return columns;
  const prng = createPrng(seed, tree);
  const drawn = columns.map((column) => [prng.uniform(), column] as const);
  const count = Math.max(1, Math.round(share * columns.length));
  const first = drawn.sort((a, b) => a[0] - b[0]).slice(0, count);
  return first.map(([, column]) => column).sort((a, b) => a - b);
}

/** Sums of gradients and hessians. */
export type Sums = { readonly G: number; readonly H: number };

export type Split = {
  readonly gain: number;
  readonly column: number;
  readonly bin: number;
  readonly missingLeft: boolean;
  /** A bit for each category that goes left. */
  readonly set: readonly number[] | undefined;
  readonly left: Sums;
};

export type Node = {
  readonly id: number;
  readonly depth: number;
  readonly sums: Sums;
  /** Bounds on the node's value; monotone constraints narrow them. */
  readonly bounds: readonly [least: number, most: number];
  /** Indices of the interaction groups that have every column split on above this node; undefined: no restriction. */
  readonly groups: readonly number[] | undefined;
  /** The node's best split; undefined if none lowers the loss enough. */
  split: Split | undefined;
  /** Index of the node's histogram, or −1 if it has none. */
  histogram: number;
  children: readonly [Node, Node] | undefined;
};

type HeapEntry = { readonly node: Node; readonly order: number };

/** Heap order: the larger gain first. Ties go to the earlier node. */
const isBefore = (a: HeapEntry, b: HeapEntry) => {
  const [gain = -1, other = -1] = [a.node.split?.gain, b.node.split?.gain];
  return gain === other ? a.order < b.order : gain > other;
};

/** Nodes that may be split next, as a heap with the best one at its top. */
function createNodeHeap() {
  const heap: HeapEntry[] = [];
  let order = 0;
  const swap = (a: number, b: number) => ([heap[a], heap[b]] = [heap[b]!, heap[a]!]);
  return {
    add(node: Node): void {
      let at = heap.push({ node, order: order++ }) - 1;
      for (let up = (at - 1) >> 1; at > 0 && isBefore(heap[at]!, heap[up]!); up = (at - 1) >> 1) {
        swap(at, up);
        at = up;
      }
    },
    /** Removes and returns the node with the best split; undefined if no node has a split. */
    take(): Node | undefined {
      if (heap[0]?.node.split === undefined) return undefined;
      swap(0, heap.length - 1);
      const { node } = heap.pop()!;
      for (let at = 0, down = 1; down < heap.length; down = 2 * at + 1) {
        if (down + 1 < heap.length && isBefore(heap[down + 1]!, heap[down]!)) down += 1;
        if (!isBefore(heap[down]!, heap[at]!)) break;
        swap(at, down);
        at = down;
      }
      return node;
    },
    rest: () => heap.sort((a, b) => a.order - b.order).map(({ node }) => node),
  };
}

/** `done`: nodes already split. `next`: nodes to split next. `leaves`: the current leaves, including `next`. */
type SplitSelection = { readonly done: Node[]; readonly next: Node[]; readonly leaves: Node[] };

/** Chooses all splits of a tree without a limit of leaves. */
function selectAllSplits(node: Node, to: SplitSelection): SplitSelection {
  if (node.children !== undefined) {
    to.done.push(node);
    selectAllSplits(node.children[0], to);
    selectAllSplits(node.children[1], to);
    return to;
  }
  if (node.split !== undefined) to.next.push(node);
  to.leaves.push(node);
  return to;
}

/** The best tree with at most `leaves` leaves, as far as its splits are known; Infinity: no limit. */
export function selectSplits(root: Node, leaves: number): SplitSelection {
  if (leaves === Infinity) return selectAllSplits(root, { done: [], next: [], leaves: [] });
  const open = createNodeHeap();
  open.add(root);
  const [done, next]: [Node[], Node[]] = [[], []];
  for (let count = 1; count < leaves; count++) {
    const node = open.take();
    if (node === undefined) break;
    if (node.children === undefined) next.push(node);
    else {
      done.push(node);
      node.children.forEach(open.add);
    }
  }
  return { done, next, leaves: [...open.rest(), ...next] };
}

/** The value of a leaf, before the learning rate. */
export function leafValue(
  { sums: { G, H }, bounds }: Pick<Node, 'sums' | 'bounds'>,
  lambda: number,
): number {
  const value = H + lambda > 0 ? -G / (H + lambda) : 0;
  return Math.min(Math.max(value, bounds[0]), bounds[1]);
}

type NodeInit = Pick<Node, 'id' | 'depth' | 'sums' | 'bounds' | 'groups'>;

/** A leaf whose split is not known yet. All nodes are made here: one object shape keeps property access fast. */
export const newNode = ({ id, depth, sums, bounds, groups }: NodeInit): Node => ({
  id,
  depth,
  sums,
  bounds,
  groups,
  split: undefined,
  histogram: -1,
  children: undefined,
});

/** Bounds on the children's values after a split on a monotone column. `sign`: rising (1) or falling (−1). */
function childBounds(
  { bounds }: Node,
  { sums, lambda, sign }: { readonly sums: readonly Sums[]; lambda: number; sign: number },
): readonly [Node['bounds'], Node['bounds']] {
  const values = sums.map((childSums) => leafValue({ sums: childSums, bounds }, lambda));
  const middle = (values[0]! + values[1]!) / 2;
  const [low, high] = [[bounds[0], middle] as const, [middle, bounds[1]] as const];
  return sign > 0 ? [low, high] : [high, low];
}

/** The children of a split node. `sign`: the prediction may only rise (1) or fall (−1) with the column; 0: either. */
export function createChildren(
  node: Node,
  { split, id, sign }: { split: Split; id: number; sign: number },
  { lambda, together }: Pick<BoostOptions, 'lambda' | 'together'>,
): readonly [Node, Node] {
  const { left } = split;
  const right = { G: node.sums.G - left.G, H: node.sums.H - left.H };
  const depth = node.depth + 1;
  const groups =
    together &&
    (node.groups ?? [...together.keys()]).filter((i) => together[i]!.includes(split.column));
  const bounds =
    sign === 0
      ? [node.bounds, node.bounds]
      : childBounds(node, { sums: [left, right], lambda, sign });
  return [
    newNode({ id, depth, sums: left, bounds: bounds[0], groups }),
    newNode({ id: id + 1, depth, sums: right, bounds: bounds[1], groups }),
  ];
}
