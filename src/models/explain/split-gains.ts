// Feature importance of tree models, from the gains that are saved with their splits (trees/stored.ts).
import type { Tensors } from '../store/tensors.ts';
import { readTreeValues } from '../trees/one-row.ts';
import type { TreesMetadata } from '../trees/stored.ts';

/** The total gain of each data column. In a forest every tree counts equally, as in scikit-learn. */
export function sumSplitGains(facts: TreesMetadata, tensors: Tensors): Float64Array {
  const { trees, features, link } = facts;
  const { nodes, starts, encodings = [] } = readTreeValues(facts, tensors);
  const notes = tensors.floats('notes');
  const gains = new Float64Array(features);
  for (let tree = 0; tree < trees; tree++) {
    const splits = [];
    for (let node = starts[2 * tree]!; node < starts[2 * tree + 2]!; node++)
      if (nodes[4 * node]! >= 0 && notes[2 * node]! > 0) splits.push(node);
    const total = link === 'votes' ? splits.reduce((sum, node) => sum + notes[2 * node]!, 0) : 1;
    for (const node of splits) {
      const column = nodes[4 * node]!;
      gains[column < features ? column : encodings[column - features]!.column]! +=
        notes[2 * node]! / total;
    }
  }
  return gains;
}
