// Turns the entries of Parquet lists into columns: one for each position of a vector, or one text for a list of strings.
import { sumBy } from '../../../base/lists.ts';
import type { TagDetector } from '../../cells/integer-tags.ts';
import type { NumberColumn, StringColumn } from '../../columns/batch.ts';
import type { AllocateArray } from '../../columns/buffers.ts';
import { formatColumn, takeRows, toUtf8, type SimpleColumn } from '../../columns/transform.ts';
import { joinRows, type LeafRows } from './parquet-cursor.ts';
import { createEntryReader } from './parquet-leaves.ts';

/** The definition levels of a list that has items, and of an item that is not null. */
export type ListLevels = { readonly filled: number; readonly present: number };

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

/** Joins the strings of each row, as bytes. Undefined if an item is null. */
export function joinStrings(
  { starts, first, last, entries }: LeafRows,
  { filled, present }: ListLevels,
  between: string,
): StringColumn | undefined {
  const [items, definitions] = [formatColumn(entries.values()), entries.definitions()];
  const [{ codes }, from, separator] = [items, toUtf8(items), Buffer.from(between)];
  let size = separator.length * (last - first);
  for (let entry = first; entry < last; entry++) {
    const code = codes[entry]!;
    if (definitions[entry]! >= filled && definitions[entry]! < present) return undefined;
    if (code >= 0) size += from.offsets[code + 1]! - from.offsets[code]!;
  }
  const [bytes, offsets] = [new Uint8Array(size), new Int32Array(starts.length + 1)];
  for (let row = 0, to = 0; row < starts.length; offsets[++row] = to) {
    for (let entry = starts[row]!, end = starts[row + 1] ?? last; entry < end; entry++) {
      if (entry > starts[row]!)
        for (let i = 0; i < separator.length; i++) bytes[to++] = separator[i]!;
      const code = codes[entry]!;
      if (code < 0) continue;
      for (let at = from.offsets[code]!; at < from.offsets[code + 1]!; at++)
        bytes[to++] = from.bytes[at]!;
    }
  }
  return { type: 'strings', codes: starts.map((_, row) => row), dictionary: { bytes, offsets } };
}
