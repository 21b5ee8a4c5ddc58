// The table that `readTable` returns, and how the library reads one. table-view.ts implements it, so that browser
// bundles, which read no files, need only this file.
import type { DataType, TableContents } from '../../../data/read/contents.ts';
import type { ColumnChunk } from './chunk.ts';
import type { Row } from '../../../models/anywhere/cells.ts';
import type { Steps } from '../../../base/steps.ts';

/** The type of column K if the rows are declared; otherwise V, which the place of the call may imply. */
type ColumnValue<R, K extends keyof R, V> = string extends keyof R ? V : R[K];

/**
 * An immutable table of typed columns, from `readTable`. Every function that takes rows accepts it. Missing values are
 * `null`. Selections of rows and columns share the table's memory.
 * @example const labels = table.column('churned');
 */
export interface DataTable<R = Row> extends Iterable<R> {
  /** The names of the columns. */
  readonly columns: readonly string[];
  /** Number of rows. */
  readonly length: number;
  /** The numbers of rows and columns. */
  readonly shape: readonly [rows: number, columns: number];
  /** The type of each column. */
  readonly dtypes: Readonly<Record<string, DataType>>;
  /** Guesses about the file that may be wrong, such as the order of day and month, and lines that were skipped. */
  readonly warnings: readonly string[];
  /** The values of a column, as a new array. `column<number>(name)` declares their type. */
  column<V = Row[string], K extends keyof R & string = keyof R & string>(
    name: K,
  ): ColumnValue<R, K, V>[];
  /** A row as an object, such as `predictOne` takes. A negative index counts from the end. */
  row(index: number): R;
  /** All rows as objects. */
  toArray(): R[];
  /** A table of these columns, in this order. */
  select<K extends keyof R & string>(...names: (K | readonly K[])[]): DataTable<Pick<R, K>>;
  /** A table without these columns. */
  drop<K extends keyof R & string>(...names: (K | readonly K[])[]): DataTable<Omit<R, K>>;
  /** A table of the first rows; default 5. */
  head(count?: number): DataTable<R>;
  /** A table of the rows from `start` to before `end`, as for an array. */
  slice(start?: number, end?: number): DataTable<R>;
  /** A table of the rows that pass a test. */
  filter(test: (row: R, index: number) => unknown): DataTable<R>;
  /** A table of the last rows; default 5. */
  tail(count?: number): DataTable<R>;
  /** An array with a result for each row. To add a column: `table.map((row) => ({ ...row, x: 1 }))`. */
  map<T>(convert: (row: R, index: number) => T): T[];
}

type TableInternals = {
  readonly origin: TableContents['origin'];
  listChunks(): readonly ColumnChunk[];
  take(rows: Int32Array): DataTable;
  /** `column`, in steps. */
  readColumn(name: string): Steps<unknown[]>;
  /** The only column of strings. @throws ERR_CONFIG if there are several, or none */
  listTexts(): string[];
};

export const tableInternals = new WeakMap<object, TableInternals>();

export const isDataTable = (value: unknown): value is DataTable =>
  tableInternals.has(value as object);

/** True for the names that `readTable` gives to the columns of a file without a header. */
export const hasNoHeader = (names: readonly string[]): boolean =>
  names.every((name, at) => name === `${at}`);
