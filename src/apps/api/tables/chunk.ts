// Rows that a program holds by columns: an object of arrays, or a record batch of Arrow.
import { readArrayTag } from '../../../base/built-ins.ts';
import type { Column, LazyColumn } from '../../../data/load-samples.ts';
import type { Convention } from '../../../data/read/contents.ts';

export type ChunkColumn = {
  /** The value in a row, as a row object would hold it. */
  readonly read: (row: number) => unknown;
  /** For a column that is typed already: its rows from `first` to before `last`. `isExact`: see `FieldRules`. */
  readonly slice?: (first: number, last: number, isExact?: boolean) => LazyColumn;
  /** True if `slice` has a file's spelling of the values, which labels keep as the names of their classes. */
  readonly isVerbatim?: boolean;
  /** How `slice` spells numbers or dates. A model with another convention gets the values of `read`. */
  readonly convention?: Convention | undefined;
  /** Mean size of a cell of `slice`, in units of 8 bytes; default 1. */
  readonly width?: number;
};

export type ColumnChunk = {
  readonly rows: number;
  readonly names: readonly string[];
  /** Opens the column of `names[index]`. Only columns that are used are opened. */
  readonly open: (index: number) => ChunkColumn;
};

/** Returns a function that makes an object of a row. */
export function createRowReader({ names, open }: Omit<ColumnChunk, 'rows'>) {
  const columns = names.map((_, index) => open(index));
  // Copying a template is faster than adding keys, and makes `__proto__` an ordinary key.
  const template = Object.fromEntries<unknown>(names.map((name) => [name, null]));
  return (row: number): object => {
    const record = { ...template };
    for (let i = 0; i < names.length; i++) record[names[i]!] = columns[i]!.read(row);
    return record;
  };
}

/** Returns a function that gives the columns of a batch the same part of `rows`, which is then stored once. */
export function createRowSlicer(rows: Int32Array) {
  let [start, part] = [0, rows];
  return (first: number, last: number): Int32Array => {
    if (start !== first || part.length !== last - first)
      [start, part] = [first, rows.subarray(first, last)];
    return part;
  };
}

/** A column of an array or a typed array. */
export function openArray(values: ArrayLike<unknown>): ChunkColumn {
  // An index expression that has seen other arrays makes V8 box all numbers of this one at once.
  const read = (row: number): unknown => (Array.isArray(values) ? values.at(row) : values[row]);
  const tag = readArrayTag(values) ?? '';
  if (!/^(Float(32|64)|(Int|Uint)(8|16|32)|Big(Int|Uint)64)Array$/.test(tag)) return { read };
  const type = tag.startsWith('Big') ? 'int64' : 'numbers';
  const slice = (first: number, last: number) =>
    ({ type, values: (values as Float64Array).subarray(first, last) }) as Column;
  return { read, slice };
}
