// A model's classes may be in another order than the sorted one: a warm start appends new ones, and a saved model keeps the
// order that it was trained with. Its rows of scores then carry that order to the metric functions.
import { indexLabels, type ClassLabel } from '../inputs/labels.ts';

const classesByRow = new WeakMap<object, readonly ClassLabel[]>();

/** Returns a function that marks a row with a number for each of `classes`. It does nothing if they are sorted. */
export function createRowMarker(classes: readonly ClassLabel[]): (row: number[]) => number[] {
  if (indexLabels(classes).targets.every((rank, k) => rank === k)) return (row) => row;
  return (row) => {
    classesByRow.set(row, classes);
    return row;
  };
}

/** The classes of the columns of a marked row. */
export const findColumnClasses = (row: unknown): readonly ClassLabel[] | undefined =>
  classesByRow.get(row as object);
