// A row of categories or words is almost all zeros. It lists its other columns, so that a prediction for it takes no time
// for the rest of the vocabulary.

/** `nonzeros`: ascending, and may include columns that are 0. */
export type EncodedRow = ArrayLike<number> & { nonzeros?: readonly number[] | undefined };

/** True if listing the nonzeros of a row saves time. */
export const isMostlyZero = (nonzeros: number, columns: number): boolean =>
  columns > 4 * (nonzeros + 16);

export const sortColumns = (columns: readonly number[]): number[] =>
  [...new Set(columns)].sort((a, b) => a - b);

/**
 * Returns a function for Σ_j term(k, j, row[j]), for each k below `count`. It corrects the sums of a row of zeros, and is
 * undefined for a row without `nonzeros`.
 */
export function createSparseSummer(
  count: number,
  columns: number,
  term: (k: number, column: number, x: number) => number,
): (row: EncodedRow) => Float64Array | undefined {
  let zeroSums: Float64Array | undefined;
  const sumZeros = (sum: number, k: number) => {
    for (let j = 0; j < columns; j++) sum += term(k, j, 0);
    return sum;
  };
  return (row) =>
    row.nonzeros &&
    (zeroSums ??= new Float64Array(count).map(sumZeros)).map((sum, k) => {
      for (const j of row.nonzeros!) sum += term(k, j, row[j]!) - term(k, j, 0);
      return sum;
    });
}
