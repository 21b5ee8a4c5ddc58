// The label and the anomaly score of one row, in the caller's thread; score.ts does the same for many rows.
import type { ColumnFacts } from '../core/model/facts.ts';
import type { Tensors } from '../store/tensors.ts';
import { createTreeScorer, readTreeValues } from '../trees/one-row.ts';
import type { TreesMetadata } from '../trees/stored.ts';

export type IsolationFacts = ColumnFacts &
  TreesMetadata & {
    /** Rows with a higher anomaly score are anomalies. */
    readonly scoreThreshold: number;
    /** Rows of each tree; after a warm start, of each added tree. */
    readonly treeRows: number;
  };

export function createAnomalyScorer(
  facts: IsolationFacts,
  tensors: Tensors,
): (row: ArrayLike<number>) => number[] {
  const averageLength = createTreeScorer(facts, readTreeValues(facts, tensors));
  return (row) => {
    const score = Math.fround(2 ** -averageLength(row)[0]!);
    return [score > facts.scoreThreshold ? -1 : 1, score];
  };
}
