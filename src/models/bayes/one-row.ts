// Scores one row in the caller's thread, as the kernel bayes_scores does for many.
import type { Tensors } from '../store/tensors.ts';
import type { EncodedRow } from '../core/predict/sparse-row.ts';
import {
  countTableCells,
  fillTable,
  measureTable,
  undoRangeFactors,
  type BayesFacts,
  type Statistics,
} from './table.ts';

export const readStatistics = ({ floats, integers }: Tensors): Statistics =>
  undoRangeFactors(
    { sums: floats('sums'), variances: floats('variances'), kinds: integers('kinds') },
    floats('rangeFactors'),
  );

/** Returns a function for the joint log-likelihood of a row and each class. */
export function createBayesScorer(
  facts: BayesFacts & { readonly scale: number },
  tensors: Tensors,
): (row: EncodedRow) => number[] {
  const { features, classCounts, binarize, scale } = facts;
  const { width, lines } = measureTable(facts);
  const table = fillTable(facts, readStatistics(tensors), new Float64Array(countTableCells(facts)));
  return (row) => {
    const { nonzeros } = row;
    const scores = Array.from(table.subarray(0, classCounts.length));
    for (let i = 0; i < (nonzeros?.length ?? features); i++) {
      const j = nonzeros?.[i] ?? i;
      const at = width * (1 + j * lines);
      const value = Math.fround(row[j]! * scale);
      const x = binarize === undefined ? value : Number(value > Math.fround(binarize));
      for (let k = 0; x !== 0 && k < scores.length; k++)
        scores[k]! += x * (table[at + k]! + (lines > 1 ? x * table[at + width + k]! : 0));
    }
    return scores;
  };
}
