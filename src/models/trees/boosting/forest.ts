// The trees that boosting has grown, as the tensors of a model (../stored.ts). The kernel that grows a tree writes it
// to the buffer `grown`, which has a part for each class; the schedule appends the trees of a round to the model in
// their order.
import {
  GROWN_NODES,
  grownNotesOffset,
  grownTreeBytes,
  grownWordsOffset,
} from '../../../engine/memory/bindings/trees/grower/leaves.ts';
import { viewRecord } from '../../core/solver/buffers.ts';
import type { TreeCounts } from '../stored.ts';
import { copyFirstTrees, viewTrees, writeTreeStart } from '../tree-buffers.ts';
import type { BoostScheduler } from './buffers.ts';

/** The tree of output k in `grown`: its numbers of nodes and words, and the addresses of its parts. */
function locateGrownTree({ options: { leaves }, buffers }: BoostScheduler, k: number) {
  const tree = viewRecord(buffers.grown, k, grownTreeBytes(leaves) / 4);
  const at = tree.byteOffset;
  return {
    nodeCount: tree[0]!,
    wordCount: tree[1]!,
    nodes: at + GROWN_NODES,
    notes: at + grownNotesOffset(leaves),
    words: at + grownWordsOffset(leaves),
  };
}

/** Copies the trees of the model from which training continues. */
export function beginForest(ctx: BoostScheduler): TreeCounts {
  const { first } = ctx.options;
  if (first === undefined) return { trees: 0, nodes: 0, words: 0 };
  copyFirstTrees(ctx, first);
  const { trees, nodes, words } = first;
  return { trees, nodes, words };
}

/** Appends the trees of a round. Returns the new sizes, and whether the next round may improve the predictions. */
export function addTrees(
  ctx: BoostScheduler,
  before: TreeCounts,
): { readonly sizes: TreeCounts; readonly grew: boolean } {
  const { arena, buffers } = ctx;
  const { loss, outputs } = ctx.options;
  let { trees, nodes, words } = before;
  let grew = false;
  for (let k = 0; k < outputs; k++) {
    const tree = locateGrownTree(ctx, k);
    // A warm start does not begin at the quantile, so even a tree with a single leaf can improve it.
    const moves = loss.kind === 'quantile' && arena.f32[tree.nodes / 4 + 1] !== 0;
    writeTreeStart(buffers, { trees, nodes, words });
    arena.copy(buffers.nodes.byteOffset + 16 * nodes, tree.nodes, 16 * tree.nodeCount);
    arena.copy(buffers.notes.byteOffset + 8 * nodes, tree.notes, 8 * tree.nodeCount);
    arena.copy(buffers.words.byteOffset + 4 * words, tree.words, 4 * tree.wordCount);
    trees += 1;
    nodes += tree.nodeCount;
    words += tree.wordCount;
    grew ||= tree.nodeCount > 1 || moves;
  }
  writeTreeStart(buffers, { trees, nodes, words });
  return { sizes: { trees, nodes, words }, grew };
}

/** Keeps the first `count` of the new trees, and shares the model with all hosts. */
export function endForest(ctx: BoostScheduler, count: number): void {
  const { buffers, options } = ctx;
  const trees = (options.first?.trees ?? 0) + count;
  const [nodes = 0, words = 0] = viewRecord(buffers.starts, trees, 2);
  buffers.results.set([trees, nodes, words]);
  for (const view of Object.values(viewTrees(buffers, { trees, nodes, words })))
    ctx.shareArray(view);
}
