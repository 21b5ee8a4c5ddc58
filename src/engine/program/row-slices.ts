// Which rows of the data a push visits.
import { splitRange, type Range } from '../../base/ranges.ts';

/** A range of partitions, and slice number `part` out of `parts` slices of their rows. */
export type RowSlice = {
  readonly partitions: Range;
  readonly part: number;
  readonly parts: number;
  /** True if the slices grow from nothing to 1.5 times their mean size. */
  readonly isWarmUp?: boolean;
};

/**
 * The slice of a clock, if a pass has `parts` clocks. Copies of replicated tables drift apart fastest at the start of a
 * training, so the first pass then begins with short clocks.
 */
export const selectSlice = (
  { partition, clock }: Readonly<Record<'partition' | 'clock', number>>,
  parts: number,
  hasReplicatedTables: boolean,
): RowSlice => ({
  partitions: { first: partition, last: partition + 1 },
  part: clock % parts,
  parts,
  isWarmUp: hasReplicatedTables && clock < parts,
});

/** Row range of a slice. A pass takes `parts` clocks, and each clock visits one slice of the rows. */
export function findRowRange(
  rows: number,
  partitions: number,
  { partitions: range, part, parts, isWarmUp }: RowSlice,
): Range {
  if (range.first === range.last) return { first: 0, last: 0 };
  const { first } = splitRange(rows, partitions, range.first);
  const count = splitRange(rows, partitions, range.last - 1).last - first;
  const findStart = (slice: number) =>
    Math.round(count * (slice / parts) * Math.sqrt(slice / parts));
  const within = isWarmUp
    ? { first: findStart(part), last: findStart(part + 1) }
    : splitRange(count, parts, part);
  return { first: first + within.first, last: first + within.last };
}

/** An upper bound on the rows of any slice of one partition. The last slices of a warm-up are the longest. */
export function countMaxSliceRows(
  rows: number,
  partitions: number,
  { parts, isWarmUp }: Pick<RowSlice, 'parts' | 'isWarmUp'>,
): number {
  const count = Math.ceil(rows / partitions);
  return Math.min(count, Math.ceil(((isWarmUp ? 1.5 : 1) * count) / parts));
}
