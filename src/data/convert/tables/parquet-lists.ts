// Turns the entries of Parquet lists into columns: one for each position of a vector, or one text for a list of tags.
import { sumBy } from '../../../base/lists.ts';
import type { TagDetector } from '../../cells/integer-tags.ts';
import type { NumberColumn, StringColumn, Utf8Strings } from '../../columns/batch.ts';
import type { AllocateArray } from '../../columns/buffers.ts';
import { encodeUtf8 } from '../../columns/pack.ts';
import { formatColumn, takeRows, toUtf8, type SimpleColumn } from '../../columns/transform.ts';
import { joinRows, joinValues, type LeafRows } from './parquet-cursor.ts';
import { createEntryReader } from './parquet-leaves.ts';

/** The definition level from which a list has items. */
export type ListLevels = { readonly filled: number };

/** Rows that are transposed together, so that their cache lines are reused. */
const TILE_ROWS = 32;

/** The number of items in each row. An empty or null list has an entry, but no item. */
export function countItems(
  { starts, last, entries }: LeafRows,
  { filled }: ListLevels,
): Int32Array {
  let definitions: Int32Array | undefined;
  return starts.map((start, row) => {
    const count = (starts[row + 1] ?? last) - start;
    return count === 1 && (definitions ??= entries.definitions())[start]! < filled ? 0 : count;
  });
}

/** Shows lists of numbers to `detector`. Returns false once they cannot be tags. */
export function detectTags(
  detector: TagDetector,
  { starts, entries }: LeafRows,
  lengths: Int32Array,
): boolean {
  const readItem = createEntryReader(entries.values(), 'number');
  return starts.every((start, row) => {
    const items: unknown[] = [];
    for (let i = 0; i < lengths[row]!; i++) items.push(readItem(start + i));
    return detector.add(items);
  });
}

function transposeRows(
  { starts, last, values }: LeafRows & Pick<NumberColumn, 'values'>,
  positions: readonly number[],
  { cells, stride }: { readonly cells: Float64Array; readonly stride: number },
): void {
  const ends = starts.map((_, row) => starts[row + 1] ?? last);
  for (let tile = 0; tile < starts.length; tile += TILE_ROWS) {
    const tileEnd = Math.min(tile + TILE_ROWS, starts.length);
    for (let i = 0, to = 0; i < positions.length; i++, to += stride) {
      const position = positions[i]!;
      for (let row = tile; row < tileEnd; row++) {
        const entry = starts[row]! + position;
        if (entry < ends[row]!) cells[to + row] = values[entry]!;
        else cells[to + row] = NaN;
      }
    }
  }
}

/** A column for each of the `positions`. Its cell is missing where a list is shorter. */
export function splitVectors(
  parts: readonly LeafRows[],
  positions: readonly number[],
  allocate: AllocateArray,
): SimpleColumn[] {
  const columns = parts.map(({ entries }) => entries.values());
  if (!columns.every((column) => column.type === 'numbers')) {
    // Integers that float64 would round are texts.
    const { starts, last, entries } = joinRows(parts);
    const items = entries.values();
    const locate = (position: number) =>
      starts.map((start, row) =>
        start + position < (starts[row + 1] ?? last) ? start + position : -1,
      );
    return positions.map((position) => takeRows(items, locate(position), allocate));
  }
  const stride = sumBy(parts, ({ starts }) => starts.length);
  const cells = allocate(Float64Array, stride * positions.length);
  let row = 0;
  for (const [i, part] of parts.entries()) {
    transposeRows({ ...part, values: columns[i]!.values }, positions, {
      cells: cells.subarray(row),
      stride,
    });
    row += part.starts.length;
  }
  return positions.map((_, i) => ({
    type: 'numbers',
    values: cells.subarray(i * stride, (i + 1) * stride),
  }));
}

/** Joins the texts of each row's items, as bytes. An empty list is missing. Undefined if an item is missing. */
export function joinItems(
  rows: LeafRows,
  levels: ListLevels,
  punctuation: readonly [open: string, between: string, close: string],
): StringColumn | undefined {
  const [items, lengths] = [formatColumn(joinValues([rows])), countItems(rows, levels)];
  const [{ codes }, from, marks] = [items, toUtf8(items), encodeUtf8(punctuation)];
  let size = marks.bytes.length * codes.length;
  for (let i = 0; i < codes.length; i++) {
    if (codes[i]! >= 0) size += from.offsets[codes[i]! + 1]! - from.offsets[codes[i]!]!;
  }
  const [bytes, offsets] = [new Uint8Array(size), new Int32Array(lengths.length + 1)];
  let to = 0;
  const append = (texts: Utf8Strings, code: number) => {
    for (let at = texts.offsets[code]!; at < texts.offsets[code + 1]!; at++)
      bytes[to++] = texts.bytes[at]!;
  };
  for (let row = 0; row < lengths.length; offsets[++row] = to) {
    for (let i = 0; i < lengths[row]!; i++) {
      const code = codes[rows.starts[row]! - rows.first + i]!;
      if (code < 0) return undefined;
      append(marks, Math.min(i, 1));
      append(from, code);
    }
    if (lengths[row]! > 0) append(marks, 2);
  }
  const dictionary = { bytes: bytes.subarray(0, to), offsets };
  return {
    type: 'strings',
    codes: lengths.map((length, row) => (length > 0 ? row : -1)),
    dictionary,
  };
}
