// The rows of a `DataTable`, as lists of rows in the batches of its file.
import type { TableBatch } from '../../../data/read/contents.ts';

export type Segment = { readonly batch: TableBatch; readonly rows: Int32Array };

export function listIndices(count: number): Int32Array {
  const indices = new Int32Array(count);
  for (let i = 0; i < count; i++) indices[i] = i;
  return indices;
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
    while (indices[last]! >= start && indices[last]! < start + rows.length) last++;
    taken.push({ batch, rows: indices.subarray(first, last).map((index) => rows[index - start]!) });
  }
  return taken;
}
