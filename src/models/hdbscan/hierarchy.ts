// From a spanning tree to the hierarchy of clusters. Pure. A height is a mutual reachability distance, and λ = 1 / height.
//
// Going down, the edges are removed from the highest to the lowest. A cluster ends when it splits into two parts of at
// least `minClusterSize` rows, which are its children. A smaller part only leaves the cluster, and so does
// one that falls apart at the same height.
import { noise } from '../dbscan/one-row.ts';

/** Edge i joins the rows ends[2i] and ends[2i + 1]. */
export type SpanningTree = { readonly ends: Int32Array; readonly heights: Float32Array };

/** Sorts the numbers of edges by non-negative values, which are ordered like their bits. Ties keep their order. */
function sortByValue(edges: Uint32Array, values: Float32Array): void {
  const bits = new Uint32Array(values.buffer, values.byteOffset, values.length);
  const keys = new BigUint64Array(edges.length);
  const halves = new Uint32Array(keys.buffer);
  for (let i = 0; i < edges.length; i++) {
    halves[2 * i] = i;
    halves[2 * i + 1] = bits[edges[i]!]!;
  }
  keys.sort();
  for (let i = 0; i < edges.length; i++) halves[2 * i] = edges[halves[2 * i]!]!;
  for (let i = 0; i < edges.length; i++) edges[i] = halves[2 * i]!;
}

/**
 * Sorts the edges by height, and then by length. All edges at a row's core distance tie, so this decides which of two
 * clusters a row between them joins: the nearer one, in any order of the rows.
 */
export function sortEdges({ ends, heights }: SpanningTree, lengths: Float32Array): void {
  const order = new Uint32Array(heights.length);
  for (let i = 0; i < order.length; i++) order[i] = i;
  sortByValue(order, lengths);
  sortByValue(order, heights);
  const [oldEnds, oldHeights] = [ends.slice(), heights.slice()];
  for (let i = 0; i < order.length; i++) {
    const edge = order[i]!;
    ends[2 * i] = oldEnds[2 * edge]!;
    ends[2 * i + 1] = oldEnds[2 * edge + 1]!;
    heights[i] = oldHeights[edge]!;
  }
}

/** Disjoint sets of rows. A root's cell is minus the size of its set. */
export function createSets(rows: number) {
  const cells = new Int32Array(rows).fill(-1);
  return {
    find(row: number): number {
      for (let parent = cells[row]!; parent >= 0; parent = cells[row]!) {
        row = cells[parent]! < 0 ? parent : (cells[row] = cells[parent]!);
      }
      return row;
    },
    size: (root: number) => -cells[root]!,
    /** Returns the new root. */
    join(a: number, b: number): number {
      const root = cells[a]! <= cells[b]! ? a : b;
      cells[root] = cells[a]! + cells[b]!;
      return (cells[a + b - root] = root);
    },
  };
}

export type Cluster = {
  /** −1 for the root. */
  parent: number;
  /** The heights at which it splits off its parent, and at which its last rows leave it. */
  birth: number;
  readonly death: number;
  /** Its rows at its birth. */
  size: number;
  /** Σ λ over its rows, each when it leaves the cluster. */
  mass: number;
  /** The rows of its two children; 0 for a leaf. */
  readonly splitSize: number;
};

/** The condensed tree. Children precede their parents, so the root is last. */
export type Hierarchy = {
  readonly clusters: readonly Cluster[];
  /** For each row: the last cluster that it is in, and the height at which it leaves that. */
  readonly homes: Int32Array;
  readonly exits: Float32Array;
};

/** Builds the hierarchy from the bottom up. The edges must be sorted. */
export function condenseTree({ ends, heights }: SpanningTree, minClusterSize: number): Hierarchy {
  const rows = heights.length + 1;
  const [sets, clusters] = [createSets(rows), [] as Cluster[]];
  const [homes, exits] = [new Int32Array(rows), new Float32Array(rows)];
  // By its root, the cluster of a set, or −1. The rows of a set without one form a ring.
  const [owners, next] = [new Int32Array(rows).fill(-1), new Int32Array(rows)];
  for (let row = 0; row < rows; row++) next[row] = row;
  const open = (death: number, splitSize: number) =>
    clusters.push({ parent: -1, birth: Infinity, death, size: 0, mass: 0, splitSize }) - 1;
  function absorb(cluster: number, root: number, height: number): void {
    const owner = owners[root]!;
    if (owner === cluster) return;
    const size = sets.size(root);
    clusters[cluster]!.size += size;
    clusters[cluster]!.mass += size / height;
    if (owner >= 0) {
      clusters[owner]!.parent = cluster;
      clusters[owner]!.birth = height;
    }
    for (let i = 0, row = root; owner < 0 && i < size; i++, row = next[row]!) {
      homes[row] = cluster;
      exits[row] = height;
    }
  }
  // By its root, the height of a set's last edge.
  const tops = new Float32Array(rows);
  function openLeaf(root: number, height: number): void {
    if (owners[root]! >= 0 || tops[root] === height) return;
    if (sets.size(root) < Math.min(minClusterSize, rows)) return;
    const leaf = open(tops[root]!, 0);
    absorb(leaf, root, tops[root]!);
    owners[root] = leaf;
  }
  for (let edge = 0; edge < heights.length; edge++) {
    const a = sets.find(ends[2 * edge]!);
    const b = sets.find(ends[2 * edge + 1]!);
    const height = heights[edge]!;
    openLeaf(a, height);
    openLeaf(b, height);
    let cluster = Math.max(owners[a]!, owners[b]!);
    if (owners[a]! >= 0 && owners[b]! >= 0) cluster = open(height, sets.size(a) + sets.size(b));
    if (cluster >= 0) {
      absorb(cluster, a, height);
      absorb(cluster, b, height);
    } else {
      const afterA = next[a]!;
      next[a] = next[b]!;
      next[b] = afterA;
    }
    const root = sets.join(a, b);
    owners[root] = cluster;
    tops[root] = height;
  }
  openLeaf(sets.find(0), Infinity);
  return { clusters, homes, exits };
}

/** The components of the edges below `cut` that have at least `minClusterSize` rows, in the order of their first rows. */
export function cutTree({ ends, heights }: SpanningTree, cut: number, minClusterSize: number) {
  const rows = heights.length + 1;
  const sets = createSets(rows);
  for (let edge = 0; heights[edge]! < cut; edge++)
    sets.join(sets.find(ends[2 * edge]!), sets.find(ends[2 * edge + 1]!));
  const [numbers, labels] = [new Int32Array(rows).fill(noise), [] as number[]];
  for (let row = 0, nClusters = 0; row < rows; row++) {
    const root = sets.find(row);
    if (numbers[root] === noise && sets.size(root) >= minClusterSize) numbers[root] = nClusters++;
    labels.push(numbers[root]!);
  }
  return labels;
}
