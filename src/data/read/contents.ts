// A file's table in memory, as `readTable` returns it. Each column has two readings: values for the caller, and the
// cells as the file has them. Training reads the latter, and so infers the same schema as from the file.
import { SystemError } from '../../base/errors.ts';
import type { Message } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { formatBytes } from '../../base/format.ts';
import { formatTruncatedList } from '../../base/lists.ts';
import { didYouMean } from '../../base/suggest.ts';
import type { LazyColumn } from '../columns/taken.ts';
import type { TableOrigin } from '../columns/store.ts';
import type { TableOptions } from '../load/sample-options.ts';
import type { LoadOptions } from '../load/session.ts';
import type { FileFormatOptions } from '../probe/shapes.ts';
import { findColumnIndex } from '../../base/column-names.ts';

/** The type of a column's values. It is `'mixed'` if their types differ, as they can in JSON. */
export type DataType = 'number' | 'bigint' | 'boolean' | 'date' | 'string' | 'mixed';
export type Value = number | bigint | boolean | Date | string | null;

/** How a file spells the numbers or dates of a column, where another file could differ. */
export type Convention = Pick<TableOptions, 'decimal' | 'dayFirst'>;

export type TableBatch = {
  readonly rows: number;
  openValues(field: number): (row: number) => Value;
  /** For a dense table: some rows of a field, as the file has them. */
  readonly takeCells?: (field: number, rows: Int32Array, isExact?: boolean) => LazyColumn;
  /** For a sparse table: the nonzero features, by field. */
  readonly entries?: {
    readonly rowStart: Int32Array;
    readonly index: Int32Array;
    readonly value: Float32Array;
  };
};

export type TableContents = {
  readonly names: readonly string[];
  readonly types: readonly DataType[];
  readonly conventions?: readonly (Convention | undefined)[];
  readonly batches: readonly TableBatch[];
  readonly warnings: readonly Message[];
  readonly origin?: TableOrigin;
  /** The first `columns` fields are sparse features, which the file numbers from `base`. */
  readonly sparse?: { readonly columns: number; readonly base: number };
};

export type ReadOptions = LoadOptions &
  FileFormatOptions &
  Pick<TableOptions, 'columns' | 'decimal' | 'dayFirst' | 'missingValues'> & {
    readonly stringColumns?: readonly string[];
    readonly memory?: number;
  };

/** @throws ERR_LIMIT if a table of about this size must not be read into memory */
export function checkTableSize(
  path: string,
  bytes: number,
  { memory = limits.tableBytesMax }: ReadOptions,
): void {
  if (bytes <= memory) return;
  const rule = `${path}: readTable holds at most ${formatBytes(memory)}, and this table needs about ${formatBytes(bytes)}`;
  const remedy =
    'use train({ model, data: path }), which reads files of any size; or select `columns`, or raise `memory`';
  throw new SystemError('ERR_LIMIT', `${rule}\n${remedy}`);
}

/** The positions of the `wanted` columns. @throws ERR_CONFIG for an unknown one */
export function findFields(
  names: readonly string[],
  wanted: readonly string[],
  caller: string,
): number[] {
  const positions = wanted.length > 1 ? new Map(names.map((name, at) => [name, at])) : undefined;
  return wanted.map(String).map((name) => {
    const at = positions?.get(name) ?? findColumnIndex(names, name);
    if (at >= 0) return at;
    const rule = `${caller}: the table has no column "${name}"${didYouMean(name, names)}`;
    throw new SystemError('ERR_CONFIG', `${rule}\nit has ${formatTruncatedList(names, 20)}`);
  });
}
