// The rows of a table as a list. A long list creates a row only when it is read: ten million arrays take a gigabyte.
import type { Tensor } from '../core/model.ts';
import { getTensorReader } from '#node/models/store/on-disk-rows';

export type Row = Float32Array | Int32Array;
type Read = (row: number) => Row;

/** All array methods work on it. */
function createLazyList(length: number, read: Read): readonly Row[] {
  const rowForKey = (key: string | symbol): Row | undefined => {
    const row = typeof key === 'string' ? Number(key) : NaN;
    return Number.isInteger(row) && row >= 0 && row < length ? read(row) : undefined;
  };
  return new Proxy<Row[]>([], {
    get: (list, key) =>
      key === 'length' ? length : (rowForKey(key) ?? (Reflect.get(list, key) as unknown)),
    has: (list, key) => rowForKey(key) !== undefined || Reflect.has(list, key),
  });
}

/** Longest list whose rows are all created at once, which makes reading faster. */
const eagerRowsMax = 100_000;

/** The rows of a table in memory, which `read` returns. */
export const rowList = (length: number, read: Read): readonly Row[] =>
  length > eagerRowsMax
    ? createLazyList(length, read)
    : Array.from({ length }, (_, row) => read(row));

/** The rows of a table that is not loaded: each row is read from the saved model's files on demand. */
export function onDiskRowList(tensor: Tensor): readonly Row[] {
  const { shape, type, files = [] } = tensor;
  const { readRow } = getTensorReader({ ...tensor, files });
  const Cells = type === 'I32' ? Int32Array : Float32Array;
  return createLazyList(shape[0] ?? 0, (row) => new Cells(readRow(row).buffer));
}
