// The rows of a table as a list. A long list creates a row only when it is read: ten million arrays take a gigabyte.
import type { Tensor } from '../core/model.ts';
import { getTensorReader } from '#node/models/store/on-disk-rows';
import type { Arena } from '../../engine/memory/arena.ts';
import type { TableRow } from '../../engine/program/table-rows.ts';

/** Trained tables by name, each a list of its rows. */
export type TrainedTables<Values = TableRow> = Readonly<Record<string, readonly Values[]>>;

type Read = (row: number) => TableRow;

/** All array methods work on it. */
function createLazyList(length: number, read: Read): readonly TableRow[] {
  const rowForKey = (key: string | symbol): TableRow | undefined => {
    const row = typeof key === 'string' ? Number(key) : NaN;
    return Number.isInteger(row) && row >= 0 && row < length ? read(row) : undefined;
  };
  return new Proxy<TableRow[]>([], {
    get: (list, key) =>
      key === 'length' ? length : (rowForKey(key) ?? (Reflect.get(list, key) as unknown)),
    has: (list, key) => rowForKey(key) !== undefined || Reflect.has(list, key),
  });
}

/** Longest list whose rows are all created at once, which makes reading faster. */
const eagerRowsMax = 100_000;

/** The rows of a table in memory, which `read` returns. */
export const rowList = (length: number, read: Read): readonly TableRow[] =>
  length > eagerRowsMax
    ? createLazyList(length, read)
    : Array.from({ length }, (_, row) => read(row));

/** The rows of a table that is not loaded: each row is read from the saved model's files on demand. */
export function onDiskRowList(tensor: Tensor): readonly TableRow[] {
  const { shape, type, files = [] } = tensor;
  const { readRow } = getTensorReader({ ...tensor, files });
  const Cells = type === 'I32' ? Int32Array : Float32Array;
  return createLazyList(shape[0] ?? 0, (row) => new Cells(readRow(row).buffer));
}

/** The program's tables as lists of rows; the ids of users and items are left out. */
export function toTrainedTables({ f32, i32 }: Arena, tensors: readonly Tensor[]): TrainedTables {
  const tables = tensors.flatMap((tensor) => {
    const { name, shape, at, type } = tensor;
    const [rows = 0, columns = 0] = shape;
    if (type === 'U8') return [];
    if (tensor.files !== undefined) return [[name, onDiskRowList(tensor)] as const];
    const cells = type === 'I32' ? i32 : f32;
    const row = (r: number) => cells.subarray(at / 4 + r * columns, at / 4 + (r + 1) * columns);
    return [[name, rowList(rows, row)] as const];
  });
  return Object.fromEntries(tables);
}
