// Measures rows of values, so that the batches of an output are limited in bytes however long its cells are.
import type { Range } from '../ranges.ts';

/** The bytes of a string, a byte array, a list or a struct; 0 for a value of a fixed size. A character counts as one. */
export function measureValue(value: unknown): number {
  if (typeof value === 'string') return value.length;
  if (typeof value !== 'object' || value === null) return 0;
  if (ArrayBuffer.isView(value)) return value.byteLength;
  let bytes = 0;
  for (const item of Array.isArray(value) ? value : Object.values(value))
    bytes += 8 + measureValue(item);
  return bytes;
}

/** Takes rows from the start of a range until they have `bytesMax`. Returns their end, and their bytes. */
export function fillBatch(columns: readonly ArrayLike<unknown>[], range: Range, bytesMax: number) {
  const measured = columns.filter((values) => !ArrayBuffer.isView(values));
  let [last, bytes] = [measured.length === 0 ? range.last : range.first, 0];
  for (; last < range.last && bytes < bytesMax; last++)
    for (const values of measured) bytes += measureValue(values[last]);
  return { last, bytes };
}

/** Cuts rows into batches. A typed array may have several cells in a row; the other columns have one. */
export function* splitByBytes<
  Values extends ArrayLike<unknown> & { slice(first: number, last: number): unknown },
>(
  columns: readonly Values[],
  rows: number,
  bytesMax: number,
): Generator<{ readonly rows: number; readonly columns: readonly Values[] }> {
  for (let first = 0; first < rows;) {
    const { last } = fillBatch(columns, { first, last: rows }, bytesMax);
    const slice = (values: Values) =>
      values.slice(first * (values.length / rows), last * (values.length / rows)) as Values;
    yield { rows: last - first, columns: last - first === rows ? columns : columns.map(slice) };
    first = last;
  }
}
