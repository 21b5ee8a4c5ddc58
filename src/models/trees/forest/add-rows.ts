// Adds rows to the leaves of one saved tree, as if they had been there when it was grown. Its splits stay.
import { asFloats } from '../one-row.ts';
import { nodeFlags } from '../stored.ts';

/** Each row's class or target, and its weight as a share of the tree's. */
export type BatchRows = {
  readonly labels: Int32Array | Float32Array;
  readonly weights: Float64Array;
};

/** The tree's parts of the tensors of ../stored.ts. */
type Tree = {
  readonly nodes: Int32Array;
  readonly notes: Float32Array;
  readonly words: Int32Array;
};

const share = new Float32Array(1);
const shareBits = new Int32Array(share.buffer);

/** The weight of each class in a leaf of this `weight`. */
function readVotes({ nodes, words }: Tree, node: number, weight: number): Map<number, number> {
  const value = nodes[4 * node + 1]!;
  if ((nodes[4 * node + 3]! & nodeFlags.class) !== 0) return new Map([[value, weight]]);
  const votes = new Map<number, number>();
  for (let at = value + 1; at < value + 1 + 2 * words[value]!; at += 2) {
    shareBits[0] = words[at + 1]!;
    votes.set(words[at]!, weight * share[0]!);
  }
  return votes;
}

/** The number of words that a node refers to. */
function countWords({ nodes, words }: Tree, node: number): number {
  const [value, flags] = [nodes[4 * node + 1]!, nodes[4 * node + 3]!];
  if ((flags & nodeFlags.mixture) !== 0) return 1 + 2 * words[value]!;
  if ((flags & nodeFlags.category) === 0) return 0;
  return (flags & nodeFlags.sized) === 0 ? 8 : 1 + words[value]!;
}

/** Changes the nodes and notes in place, and returns the tree's new words. */
export function addRowsToTree(
  tree: Tree,
  { labels, weights }: BatchRows,
  findLeaf: (row: number) => number,
): number[] {
  const { nodes, notes } = tree;
  const [count, unit, values] = [nodes.length / 4, notes[1]!, asFloats(nodes)];
  // The rows of each leaf, as a linked list.
  const [heads, next] = [new Int32Array(count).fill(-1), new Int32Array(labels.length)];
  const added = new Float64Array(count);
  for (let row = 0; row < labels.length; row++) {
    if (!(weights[row]! > 0)) continue;
    const leaf = findLeaf(row);
    next[row] = heads[leaf]!;
    heads[leaf] = row;
    added[leaf]! += unit * weights[row]!;
  }
  const words: number[] = [];
  // Children have larger numbers than their parent.
  for (let node = count - 1; node >= 0; node--) {
    const at = 4 * node;
    if (nodes[at]! >= 0) added[node] = added[nodes[at + 2]!]! + added[nodes[at + 2]! + 1]!;
    const weight = notes[2 * node + 1]!;
    const total = weight + added[node]!;
    notes[2 * node + 1] = total;
    if (heads[node] === -1) {
      const [from, length] = [nodes[at + 1]!, countWords(tree, node)];
      if (length > 0) nodes[at + 1] = words.length;
      for (let i = 0; i < length; i++) words.push(tree.words[from + i]!);
    } else if ((nodes[at + 3]! & (nodeFlags.class | nodeFlags.mixture)) === 0) {
      let sum = weight * values[at + 1]!;
      for (let row = heads[node]!; row >= 0; row = next[row]!)
        sum += unit * weights[row]! * labels[row]!;
      values[at + 1] = sum / total;
    } else {
      const votes = readVotes(tree, node, weight);
      for (let row = heads[node]!; row >= 0; row = next[row]!)
        votes.set(labels[row]!, (votes.get(labels[row]!) ?? 0) + unit * weights[row]!);
      if (votes.size === 1 && nodes[at + 3] === nodeFlags.class) continue;
      [nodes[at + 1], nodes[at + 3]] = [words.length, nodeFlags.mixture];
      words.push(votes.size);
      for (const [k, sum] of votes) {
        share[0] = sum / total;
        words.push(k, shareBits[0]!);
      }
    }
  }
  return words;
}
