// What rounding to float32 takes from the values, for models that compare close rows. An offset cannot help a column whose
// range is wide, such as Unix times of several years. A value and its remainder together have 48 bits.
import type { Samples } from '../dataset.ts';
import { sampleRows, type SampleRow } from './samples.ts';
import type { Schema } from '../schema.ts';
import type { Arena } from '../../memory/arena.ts';

/** Up to this many numeric columns all get remainders. In wider data, where they would double its size, only coarse ones do. */
export const NARROW_COLUMNS = 64;
/** Rows in which a training looks for coarse values. */
export const SAMPLED_ROWS = 64;

/** True for an f32 that keeps fewer than four decimals, unless it is an integer that has evidently not been rounded. */
export const isCoarse = (value: number): boolean =>
  Math.abs(value) >= 2 ** 12 && (!Number.isInteger(value) || Math.abs(value) >= 2 ** 22);

type Reading = {
  readonly comparesRows?: boolean | undefined;
  readonly needsOrigin?: string | undefined;
  /** Set if an earlier load has found them. */
  readonly coarseColumns?: readonly number[] | undefined;
  readonly like?: { readonly hasRemainders?: true } | undefined;
};

/** True if a load keeps remainders: for a training that compares rows, or for a model that has found them necessary. */
export const keepsRemainders = ({ like, comparesRows, needsOrigin }: Reading): boolean =>
  like?.hasRemainders === true || (comparesRows === true && needsOrigin === undefined);

/** The columns of a table that get remainders, if any. */
export function listRemainderColumns({ features }: Schema, reading: Reading) {
  if (!keepsRemainders(reading)) return undefined;
  const numeric = features.filter(({ kind }) => kind === 'number' || kind === 'date');
  const isNarrow = numeric.length > 0 && numeric.length <= NARROW_COLUMNS;
  return isNarrow ? numeric.map(({ to }) => to).sort((a, b) => a - b) : reading.coarseColumns;
}

/** The rows of data in memory, with their remainders added. Each is valid until the next. */
export function* iterateExactRows(arena: Arena, data: Samples): Generator<Float64Array> {
  const { remainderColumns: columns = [], first } = data;
  const exact = new Float64Array(data.columns);
  const cursor = sampleRows(arena, data, { first, last: first + data.rows })[Symbol.iterator]();
  for (const { rows, remainders } of data.blocks) {
    for (let row = 0; row < rows; row++) {
      exact.set((cursor.next().value as SampleRow).x);
      for (let i = 0; remainders && i < columns.length; i++)
        if (columns[i]! >= 0)
          exact[columns[i]!]! += arena.f32[remainders.at / 4 + row * remainders.width + i]!;
      yield exact;
    }
  }
}
