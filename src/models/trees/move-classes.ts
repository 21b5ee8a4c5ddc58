// Renumbers the classes of saved trees, for store/class-layout.ts. stored.ts has the layout.
import { CLASS, MIXTURE } from '../../engine/memory/bindings/trees/walk.ts';
import type { NamedTensor, TensorValues } from '../store/tensors.ts';

type Trees = Readonly<Record<'nodes' | 'notes' | 'starts' | 'words', TensorValues>>;

/** The leaves of a forest name their classes. */
function recodeLeaves(old: Trees, places: readonly number[]): Partial<Trees> {
  const { starts } = old;
  const nodes = old.nodes.slice();
  const words = old.words.slice();
  for (let node = 0, tree = 0; 4 * node < nodes.length; node++) {
    if (node === starts[2 * tree + 2]) tree++;
    if (nodes[4 * node]! >= 0) continue;
    const value = nodes[4 * node + 1]!;
    const flags = nodes[4 * node + 3]!;
    if ((flags & CLASS) !== 0) nodes[4 * node + 1] = places[value]!;
    if ((flags & MIXTURE) === 0) continue;
    const list = starts[2 * tree + 1]! + value;
    const end = Math.min(words.length, list + 2 * words[list]!);
    for (let at = list + 1; at < end; at += 2) words[at] = places[old.words[at]!]!;
  }
  return { nodes, words };
}

/** A round of boosting has a tree for each class, in their order. */
function reorderTrees(old: Trees, places: readonly number[]): Trees {
  const { nodes, notes, starts, words } = old;
  const moved = {
    nodes: nodes.slice(),
    notes: notes.slice(),
    starts: starts.slice(),
    words: words.slice(),
  };
  for (let tree = 0; 2 * tree + 2 < starts.length; tree++) {
    const k = tree % places.length;
    const from = 2 * (tree - k + places.indexOf(k));
    const [first = 0, list = 0, last = 0, end = 0] = starts.subarray(from, from + 4);
    const [node = 0, word = 0] = moved.starts.subarray(2 * tree);
    moved.nodes.set(nodes.subarray(4 * first, 4 * last), 4 * node);
    moved.notes.set(notes.subarray(2 * first, 2 * last), 2 * node);
    moved.words.set(words.subarray(list, end), word);
    moved.starts.set([node + last - first, word + end - list], 2 * tree + 2);
  }
  return moved;
}

/** `places`: the new index of each class. */
export function moveTreeClasses(
  tensors: readonly NamedTensor[],
  places: readonly number[],
): readonly NamedTensor[] {
  const old = Object.fromEntries(tensors.map(({ name, values }) => [name, values])) as Trees;
  // The last node is a leaf.
  const move = (old.nodes.at(-1)! & (CLASS | MIXTURE)) === 0 ? reorderTrees : recodeLeaves;
  const moved: Partial<Record<string, TensorValues>> = move(old, places);
  return tensors.map((tensor) => {
    const values = moved[tensor.name];
    return values ? { ...tensor, values } : tensor;
  });
}
