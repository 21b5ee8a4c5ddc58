// Sample weights in metrics. A row of weight 2 counts as two rows, except in confidence intervals.

/** A weight for each row; undefined if all rows count the same. */
export type RowWeights = Float64Array | undefined;

/** Scales the weights to a mean of 1, so that the weighted counts of a report add up to its number of rows. */
export function normalizeWeights(weights: RowWeights): RowWeights {
  if (weights === undefined) return undefined;
  const mean = weights.reduce((sum, weight) => sum + weight, 0) / weights.length;
  return weights.map((weight) => weight / mean);
}

/** The total weight, and Kish's effective sample size (Σ w)² / Σ w², on which confidence intervals are based. */
export function summarizeWeights(weights: RowWeights, rows: number) {
  if (weights === undefined) return { total: rows, effectiveRows: rows };
  let [total, squares] = [0, 0];
  for (const weight of weights) {
    total += weight;
    squares += weight * weight;
  }
  return { total, effectiveRows: (total * total) / squares };
}
