// The rows of a `DataTable`, as lists of rows in the batches of its file.
import { sumBy } from '../../../base/lists.ts';
import type { TableBatch } from '../../../data/read/contents.ts';

export type Segment = { readonly batch: TableBatch; readonly rows: Int32Array };

/** A range of the rows, as `slice` of an array reads its arguments. It shares their lists. */
export function sliceSegments(segments: readonly Segment[], start = 0, end = Infinity): Segment[] {
  const length = sumBy(segments, ({ rows }) => rows.length);
  const [first, last] = [start, end]
    .map((index) => Math.trunc(index) || 0)
    .map((index) => (index < 0 ? length + index : index));
  let before = 0;
  return segments.flatMap(({ batch, rows }) => {
    const part = rows.subarray(Math.max(0, first! - before), Math.max(0, last! - before));
    before += rows.length;
    return part.length > 0 ? [{ batch, rows: part }] : [];
  });
}

/** Selects rows by their indices over all segments. Ascending indices, as splits have, give at most a segment per batch. */
export function takeSegments(segments: readonly Segment[], indices: Int32Array): Segment[] {
  const taken: Segment[] = [];
  let [at, start] = [0, 0];
  for (let first = 0, last = 0; first < indices.length; first = last) {
    if (indices[first]! < start) [at, start] = [0, 0];
    while (indices[first]! >= start + segments[at]!.rows.length)
      start += segments[at++]!.rows.length;
    const { batch, rows } = segments[at]!;
    while (last < indices.length && indices[last]! >= start && indices[last]! < start + rows.length)
      last++;
    const own = new Int32Array(last - first);
    for (let i = first; i < last; i++) own[i - first] = rows[indices[i]! - start]!;
    taken.push({ batch, rows: own });
  }
  return taken;
}
