// A directory of the rows of a data set (assembly/data.ts), over which the kernels of many models iterate.
import { assert } from '../../../base/assert.ts';
import { rangeOf, type Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { openRowsAt, type Rows } from '../../../engine/dataset/rows/directory.ts';
import type { Context } from '../../../engine/program/program.ts';
import { align } from '../../../engine/memory/address.ts';

export { storageCode, weightsAt } from '../../../engine/dataset/rows/directory.ts';

/** Rows [first, last) of partition p. Partitions are contiguous, and their sizes differ by at most one row. */
export function partitionRows(rows: number, partitions: number, partition: number): Range {
  return rangeOf(rows, partitions, partition);
}

/** Number of rows of the data set on this host. */
export function rowsHere(data: Samples): number {
  return data.blocks.reduce((sum, block) => sum + block.rows, 0);
}

/** This host's rows as a separate data set, for runs in which no other host takes part. */
export function localSamples(data: Samples): Samples {
  return { ...data, rows: rowsHere(data), first: 0 };
}

/** Builds the directory of rows [first, last) of the data set, in newly allocated memory. */
export function openRows(
  ctx: Pick<Context<unknown>, 'arena' | 'kernels'>,
  data: Samples,
  range: Range,
): Rows {
  assert(data.spill === undefined, 'rows of a file are leased');
  const at = ctx.arena.allocate(Math.max(16, (range.last - range.first) * 16));
  return openRowsAt(ctx, data, range, at);
}

/** Bytes that a kernel needs to unpack one row, and `extra` bytes more. */
export function unpackBytes(data: Samples, extra: number): number {
  return align(2 * (data.columns + 16) * 4 + extra, 16);
}

/** True if a list of the nonzero values is smaller than one byte per cell. It is then also faster to sum. */
export const isMostlyZeros = ({ storage, rows, columns, nonzeros, spill }: Samples): boolean =>
  storage === 'csr' && spill === undefined && columns < 2 ** 24 && 8 * nonzeros < rows * columns;
