// The column offsets of a training set or a saved model. A model's parameters refer to the columns minus their offsets.
// A table has the offsets in its schema, as `offset` of a feature. Data without a schema has `columnOffsets`.
import type { ColumnOffset } from '../../engine/dataset/dataset.ts';
import type { Schema } from '../../engine/dataset/schema.ts';

/** A training set, its preprocessing, or the facts of a model. */
export type WithOffsets = {
  readonly schema?: Schema | undefined;
  readonly columnOffsets?: readonly ColumnOffset[] | undefined;
};

/** The offsets, by ascending column; empty for most data. */
export const listOffsets = ({ schema, columnOffsets }: WithOffsets): readonly ColumnOffset[] =>
  columnOffsets ??
  (schema?.features ?? []).flatMap((feature) =>
    'offset' in feature ? [{ column: feature.to, offset: feature.offset }] : [],
  );

/** Converts rows of `columns` values back to the units of the data. With offsets, the result needs float64. */
export function addOffsets(
  rows: Float32Array | Float64Array,
  columns: number,
  offsets: readonly ColumnOffset[],
): Float32Array | Float64Array {
  if (offsets.length === 0) return rows;
  const restored = Float64Array.from(rows, (value) => Number(value.toPrecision(7)));
  for (const { column, offset } of offsets) {
    for (let at = column; at < restored.length; at += columns) restored[at]! += offset;
  }
  return restored;
}

/** The intercept of a linear model for the columns as given: b − Σ weight · offset. */
export const restoreIntercept = (
  intercept: number,
  offsets: readonly ColumnOffset[],
  readWeight: (column: number) => number,
): number =>
  offsets.reduce((sum, entry) => sum - readWeight(entry.column) * entry.offset, intercept);
