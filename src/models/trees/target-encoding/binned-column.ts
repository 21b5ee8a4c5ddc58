// Replaces one column of this host's binned rows. assembly/trees/bins.ts and sparse.ts have the layouts.
import { MAX_CODES } from '../../../engine/dataset/schema.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { BinnedRows } from '../bins.ts';

/** `width`: the number of columns that are interleaved in memory. */
export type BinnedTable = { readonly binned: BinnedRows; readonly width: number };

type BinnedColumn = {
  readonly column: number;
  readonly rowBins: Uint8Array;
  /** The bin of the sparse rows that have no entry. They cannot differ by fold. */
  readonly zeroBin: number;
};

const cutsPerColumn = 256;

/** Gives a column MAX_CODES bins, whose values are their numbers. Ordered bins are split at thresholds, others into sets. */
export function declareColumn(
  { i32, f32 }: Arena,
  { kinds, cuts }: BinnedRows,
  column: number,
  isOrdered: boolean,
): void {
  i32[kinds / 4 + column] = isOrdered ? MAX_CODES : -MAX_CODES;
  for (let bin = 0; bin < cutsPerColumn; bin++)
    f32[cuts / 4 + column * cutsPerColumn + bin] = bin < MAX_CODES - 1 ? bin + 0.5 : Infinity;
}

function overwriteEntries(
  { u8, u32 }: Arena,
  { starts, entries, usual }: NonNullable<BinnedRows['sparse']>,
  { column, rowBins, zeroBin }: BinnedColumn,
): void {
  u8[usual + column] = zeroBin;
  for (let row = 0; row < rowBins.length; row++) {
    const end = entries / 4 + u32[starts / 4 + row + 1]!;
    for (let at = entries / 4 + u32[starts / 4 + row]!; at < end; at++) {
      if (u32[at]! >>> 8 === column) u32[at] = (column << 8) | rowBins[row]!;
    }
  }
}

export function writeStrided(
  to: Uint8Array,
  bytes: Uint8Array,
  { first, stride }: Readonly<Record<'first' | 'stride', number>>,
): void {
  for (let i = 0; i < bytes.length; i++) to[first + i * stride] = bytes[i]!;
}

export function overwriteColumn(
  arena: Arena,
  { binned, width }: BinnedTable,
  replacement: BinnedColumn,
): void {
  const { column, rowBins } = replacement;
  const { u8 } = arena;
  if (binned.sparse) return overwriteEntries(arena, binned.sparse, replacement);
  const rows = rowBins.length;
  const first = binned.bins + Math.floor(column / width) * rows * width + (column % width);
  writeStrided(u8, rowBins, { first, stride: width });
  if (binned.columnBins !== 0) u8.set(rowBins, binned.columnBins + column * rows);
}
