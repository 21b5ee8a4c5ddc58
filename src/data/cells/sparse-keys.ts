// Records whose keys are data, such as a cart with its products as keys. Each key is a column, with a cell in every row,
// so such a table grows with rows × keys. Keys that a job does not use get no column, and too sparse a table is refused.
import { foldName } from '../../base/column-names.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { countOccurrences } from '../../base/lists.ts';
import { msg } from '../../base/message.ts';
import { listParentNames } from './lists.ts';

/** The fields that a job names, each with its members. `isExclusive`: it uses no others. */
export type KeySelection = {
  readonly used: readonly string[];
  readonly dropped: readonly string[];
  readonly isExclusive: boolean;
  /** For a trained model: the columns of its features, and those that each record must have. */
  readonly features?: readonly string[];
  readonly required?: readonly string[];
};

/** Returns a test for the keys that need a column. So does the first key of a dropped field, which its option must find. */
export function createKeyTest({ used, dropped, isExclusive }: KeySelection) {
  const [named, unwanted] = [used, dropped].map(
    (names) => new Set(names.flatMap((text) => [text, ...text.split(',')]).map(foldName)),
  ) as [Set<string>, Set<string>];
  // Columns that are named by their numbers must keep them.
  const isNumbered = [...named, ...unwanted].some((name) => /^\d+$/.test(name));
  const found = new Set<string>();
  return (key: string): boolean => {
    const names = [key, ...listParentNames(key)].map(foldName);
    const fields = names.filter((name) => unwanted.has(name));
    const before = found.size;
    for (const field of fields) found.add(field);
    if (isNumbered || found.size > before || named.has(names[0]!)) return true;
    return fields.length === 0 && (!isExclusive || names.some((name) => named.has(name)));
  };
}

/** The rows of a table so far, its columns, and the cells that have values. */
export type TableSize = Readonly<Record<'rows' | 'columns' | 'values', number>>;

/** True if the records have so many distinct keys that most of them must be data. */
export const hasManyKeys = ({ rows, columns, values }: TableSize): boolean =>
  columns > 100 + (10 * values) / rows;

/** `names`: those of the columns. @throws ERR_LIMIT if the table is large, and nearly all its cells are empty */
export function checkSparsity(path: string, size: TableSize, names: Iterable<string>): void {
  const [{ sparseCellsMax, cellsPerValueMax }, cells] = [limits, size.rows * size.columns];
  if (cells <= Math.max(sparseCellsMax, cellsPerValueMax * size.values)) return;
  const fields = Array.from(names, (name) => name.slice(0, Math.max(0, name.indexOf('.'))));
  const [field] = [...countOccurrences(fields)].sort((a, b) => b[1] - a[1])[0]!;
  const keys = `the keys of ${field === '' ? 'the records' : `"${field}"`} make ${size.columns} columns`;
  const actual = `${cells} cells for ${size.values} values`;
  const rule = `the limit is ${sparseCellsMax} cells, or ${cellsPerValueMax} for each value`;
  const remedy = msg`leave them out with --drop, write them as a list of tags, or name the fields to read with --columns`;
  throw new SystemError('ERR_LIMIT', msg`${path}: ${keys}, with ${actual}; ${rule}\n${remedy}`);
}
