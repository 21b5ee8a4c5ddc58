// What hosts tell each other about a pass over the files. Its size does not depend on the data.
import { maxBy, minBy, sumBy } from '../../base/lists.ts';
import { countSkipped, sumRowCounts, type RowCounts } from '../../base/row-counts.ts';
import type { Probe } from '../probe/shapes.ts';
import type { ParsedBlock, ParseResult } from '../tasks.ts';
import { countTypedRows } from './parse-tasks.ts';

/** The ranges of indices and values. They are infinite if there is no block. */
export type Extent = Pick<
  ParsedBlock,
  'lowest' | 'highest' | 'lowestItem' | 'highestItem' | 'minimum' | 'maximum'
>;

/** `notes`: the flags of the parse kernel, ORed over all tasks. */
export type ParseTotals = Pick<ParseResult, 'rows' | 'dropped' | 'bytesOnly' | 'notes'> & {
  readonly rowCounts: RowCounts;
  readonly nonzeros: number;
  readonly isSparse: boolean;
  readonly extent: Extent;
};

export const mergeExtents = (all: readonly Extent[]): Extent => ({
  lowest: minBy(all, (one) => one.lowest),
  highest: maxBy(all, (one) => one.highest),
  lowestItem: minBy(all, (one) => one.lowestItem),
  highestItem: maxBy(all, (one) => one.highestItem),
  minimum: minBy(all, (one) => one.minimum),
  maximum: maxBy(all, (one) => one.maximum),
});

export const mergeTotals = (all: readonly ParseTotals[]): ParseTotals => ({
  rows: sumBy(all, (one) => one.rows),
  dropped: sumBy(all, (one) => one.dropped),
  bytesOnly: all.every((one) => one.bytesOnly),
  notes: all.reduce((bits, one) => bits | one.notes, 0),
  rowCounts: sumRowCounts(all.map((one) => one.rowCounts)),
  nonzeros: sumBy(all, (one) => one.nonzeros),
  isSparse: all.some((one) => one.isSparse),
  extent: mergeExtents(all.map((one) => one.extent)),
});

/** The records of a text are its lines, with their mirror images in a symmetric matrix. */
export function toTotals({ typed }: Probe, result: ParseResult): ParseTotals {
  const { lines, blankLines, mirrored, rows, skipped, pieces } = result;
  return {
    ...result,
    rowCounts: { read: typed ? 0 : lines - blankLines + mirrored, used: rows, skipped },
    nonzeros: sumBy(pieces, (piece) => piece.nonzeros),
    isSparse: pieces.some((piece) => piece.storage === 'csr'),
    extent: mergeExtents(pieces),
  };
}

/** The records that no task counts: those that a typed table declares, and those that the probe has skipped. */
export const countProbedRows = ({ typed, skipped = {} }: Probe): RowCounts => ({
  read: (typed ? countTypedRows(typed) : 0) + countSkipped(skipped),
  used: 0,
  skipped,
});
