// Feature importance of tree models, from the gains and weights that are saved with their splits (trees/stored.ts).
import type { Tensors } from '../store/tensors.ts';
import { readTreeValues } from '../trees/one-row.ts';
import type { TreesMetadata } from '../trees/stored.ts';

/** What is summed over the splits: their gain, the weight of their rows, or 1. */
export type SplitMeasure = 'gain' | 'cover' | 'count';

/** The total of each data column. In a forest every tree counts equally, as in scikit-learn. */
export function sumSplits(
  facts: TreesMetadata,
  tensors: Tensors,
  measure: SplitMeasure,
): Float64Array {
  const { trees, features, link } = facts;
  const { nodes, starts, encodings = [] } = readTreeValues(facts, tensors);
  const notes = tensors.floats('notes');
  const read = (node: number) =>
    measure === 'count' ? 1 : notes[2 * node + Number(measure === 'cover')]!;
  const sums = new Float64Array(features);
  for (let tree = 0; tree < trees; tree++) {
    const splits = [];
    for (let node = starts[2 * tree]!; node < starts[2 * tree + 2]!; node++)
      if (nodes[4 * node]! >= 0 && notes[2 * node]! > 0) splits.push(node);
    const total = link === 'votes' ? splits.reduce((sum, node) => sum + read(node), 0) : 1;
    for (const node of splits) {
      const column = nodes[4 * node]!;
      sums[column < features ? column : encodings[column - features]!.column]! +=
        read(node) / total;
    }
  }
  return sums;
}
