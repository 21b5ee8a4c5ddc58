// Which rows of the data a push visits.
import { splitRange, type Range } from '../../base/ranges.ts';

/** A range of partitions, and slice number `part` out of `parts` slices of their rows. */
export type RowSlice = {
  readonly partitions: Range;
  readonly part: number;
  readonly parts: number;
};

/** Row range of a slice. A pass takes `parts` clocks, and each clock visits one slice of the rows. */
export function findRowRange(
  rows: number,
  partitions: number,
  { partitions: range, part, parts }: RowSlice,
): Range {
  if (range.first === range.last) return { first: 0, last: 0 };
  const { first } = splitRange(rows, partitions, range.first);
  const count = splitRange(rows, partitions, range.last - 1).last - first;
  const within = splitRange(count, parts, part);
  return { first: first + within.first, last: first + within.last };
}
