// Scores one row in the caller's thread, as the kernel bayes_scores does for many.
import type { Tensors } from '../store/tensors.ts';
import {
  countTableCells,
  fillTable,
  measureTable,
  type BayesFacts,
  type Statistics,
} from './table.ts';

export const readStatistics = ({ floats, integers }: Tensors): Statistics => ({
  sums: floats('sums'),
  variances: floats('variances'),
  kinds: integers('kinds'),
});

/** Returns a function for the joint log-likelihood of a row and each class. */
export function createBayesScorer(
  facts: BayesFacts & { readonly scale: number },
  tensors: Tensors,
): (row: ArrayLike<number>) => number[] {
  const { features, classCounts, binarize, scale } = facts;
  const { width, lines } = measureTable(facts);
  const table = fillTable(facts, readStatistics(tensors), new Float64Array(countTableCells(facts)));
  return (row) => {
    const scores = Array.from(table.subarray(0, classCounts.length));
    for (let j = 0, at = width; j < features; j++, at += lines * width) {
      const value = Math.fround(row[j]! * scale);
      const x = binarize === undefined ? value : Number(value > Math.fround(binarize));
      for (let k = 0; x !== 0 && k < scores.length; k++)
        scores[k]! += x * (table[at + k]! + (lines > 1 ? x * table[at + width + k]! : 0));
    }
    return scores;
  };
}
