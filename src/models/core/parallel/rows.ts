// The row index of a data set (assembly/data.ts), over which the kernels of many models iterate.
import { assert } from '../../../base/assert.ts';
import { lowerBound } from '../../../base/lists.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { writeRowIndex, type RowIndex } from '../../../engine/dataset/rows/row-index.ts';
import type { Context } from '../../../engine/program/program.ts';
import { align } from '../../../engine/memory/address.ts';
import { rowWorkBytes } from '../../../engine/memory/bindings/data.ts';

export { storageCode, weightsAddress } from '../../../engine/dataset/rows/row-index.ts';

/** Rows [first, last) of partition p. Partitions are contiguous, and their sizes differ by at most one row. */
export function partitionRows(rows: number, partitions: number, partition: number): Range {
  return splitRange(rows, partitions, partition);
}

export function countLocalRows(data: Samples): number {
  return data.blocks.reduce((sum, block) => sum + block.rows, 0);
}

/** This host's rows as a separate data set, for runs in which no other host takes part. */
export function localSamples(data: Samples): Samples {
  return { ...data, rows: countLocalRows(data), first: 0 };
}

/** Of ascending row numbers, those of this host, counted from its first. */
export function selectLocalRows(data: Samples, rows: Int32Array): Int32Array {
  const [first, last] = [data.first, data.first + countLocalRows(data)];
  return rows.subarray(lowerBound(rows, first), lowerBound(rows, last)).map((row) => row - first);
}

/** Builds the row index of rows [first, last) of the data set, in newly allocated memory. */
export function buildRowIndex(
  ctx: Pick<Context<unknown>, 'arena' | 'kernels'>,
  data: Samples,
  range: Range,
): RowIndex {
  assert(data.spill === undefined, 'rows of a file are leased');
  const at = ctx.arena.allocate(Math.max(16, (range.last - range.first) * 16));
  return writeRowIndex(ctx, data, range, at);
}

/** Bytes that a kernel needs to unpack one row, and `extra` bytes more. */
export function unpackBytes(data: Samples, extra: number): number {
  return align(rowWorkBytes(data.columns) + extra, 16);
}

/** True if a list of the nonzero values, at `entryBytes` each, is smaller than one byte per cell. */
export const areEntriesSmaller = (
  { storage, rows, columns, nonzeros }: Samples,
  entryBytes = 4,
): boolean => storage === 'csr' && columns < 2 ** 24 && entryBytes * nonzeros < rows * columns;

/** True if a list of the nonzero values is also faster to sum. */
export const isMostlyZeros = (data: Samples): boolean => areEntriesSmaller(data, 8);
