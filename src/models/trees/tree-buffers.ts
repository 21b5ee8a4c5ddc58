// The buffers in which boosting and forests collect their trees. They become the tensors of the model (stored.ts).
import type { Arena } from '../../engine/memory/arena.ts';
import { f32, i32, type Arrays } from '../core/solver/buffers.ts';
import { treeTensorNames, type TreeCounts } from './stored.ts';
import type { WarmStartTrees } from './table.ts';

/** Buffers with room for trees of these sizes. Checkpoints have them in this order. */
export const treeBuffers = ({ trees, nodes, words }: TreeCounts) => ({
  nodes: i32(4 * nodes),
  notes: f32(2 * nodes),
  words: i32(words),
  starts: i32(2 * (trees + 1)),
});
export type TreeArrays = Arrays<ReturnType<typeof treeBuffers>>;

/** The leading parts of the buffers, which hold trees of these sizes. */
export function viewTrees(buffers: TreeArrays, counts: TreeCounts): TreeArrays {
  const { nodes, notes, words, starts } = treeBuffers(counts);
  return {
    nodes: buffers.nodes.subarray(0, nodes.length),
    notes: buffers.notes.subarray(0, notes.length),
    words: buffers.words.subarray(0, words.length),
    starts: buffers.starts.subarray(0, starts.length),
  };
}

/** Records where the next tree's nodes and words begin. */
export const writeTreeStart = ({ starts }: TreeArrays, { trees, nodes, words }: TreeCounts): void =>
  starts.set([nodes, words], 2 * trees);

/** Copies the trees that a warm start continues from. */
export function copyFirstTrees(
  { arena, buffers }: { readonly arena: Arena; readonly buffers: TreeArrays },
  first: WarmStartTrees,
): void {
  const views = viewTrees(buffers, first);
  for (const name of treeTensorNames)
    arena.copy(views[name].byteOffset, first.at[name], views[name].byteLength);
}
