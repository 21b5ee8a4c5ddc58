// Tables whose cells have types: Parquet and Arrow files, NumPy arrays and a program's batches. A probe cuts such a table into
// chunks of rows, and each parse task reads one chunk as batches.
import type { ByteReader } from '../../base/files/bytes.ts';
import type { Range } from '../../base/ranges.ts';
import type { HostFile } from '../../base/world.ts';
import type { ColumnSource } from '../convert/match-parts.ts';
import type { Column } from './batch.ts';
import type { StoredBatch } from './store.ts';

/** The rows [first, last) of a table. */
export type RowChunk = Range & {
  /** The bytes of the file that hold them. */
  readonly extent?: Range;
  /** True for rows that a probe reads: a column that the reader does not support is then missing, not an error. */
  readonly isSample?: boolean;
  /** For Arrow: the number of the first row in `extent`, and the bytes of the dictionaries that it uses. */
  readonly recordBatches?: { readonly first: number; readonly dictionaries: readonly Range[] };
  /** The program's batch that holds them, and the number of its first row. */
  readonly stored?: StoredBatch & { readonly first: number };
};

/** What a task needs to read a table: plain data. */
export type TypedSource = {
  readonly format: 'parquet' | 'arrow' | 'npy' | 'batches';
  /** The names by which the reader finds its columns, if it needs them. */
  readonly names?: readonly string[] | undefined;
  /** For each name, the index of its field in a Parquet or Arrow file, or −1. Names alone may be ambiguous. */
  readonly owners?: readonly number[] | undefined;
  /** What the table is read as, which decides how lists are flattened. Default: 'samples'. */
  readonly purpose?: string | undefined;
  /** See `FlatteningRules`. */
  readonly keepsWrappers?: boolean | undefined;
  /** Reads values as for a model without `Schema.logicalTypes`. */
  readonly legacyTypes?: boolean | undefined;
  /** See `OpenTask`. Needed only until `names` are known. */
  readonly knownColumns?: readonly string[] | undefined;
  /** The bytes of the file that every task reads: its metadata. */
  readonly metadata?: Range | undefined;
  /** The fields of the table, if they are not the reader's columns in their order. */
  readonly sources?: readonly ColumnSource[] | undefined;
};

/**
 * Which NumPy arrays become idx files. `images`: only arrays with three or more dimensions; the others become tables.
 * `all`: every array, as when the labels are in a separate file. `tables`: none, and a separate file of labels
 * becomes a table of one column.
 */
export type IdxArrays = 'images' | 'all' | 'tables';

export type TypedTable = TypedSource & {
  readonly chunks: readonly RowChunk[];
  /** Another host has probed this Parquet file, and has sent one range of all rows in place of the chunks. */
  readonly isOutline?: true;
  /** Roughly the size of the table as text. */
  readonly textBytes: number;
};

/** See convert/saved-values.ts. `names` is undefined for JSON records that are lists of cells. */
export type SavedValues = {
  readonly file: HostFile;
  readonly names: readonly string[] | undefined;
  /** The bytes of each packed batch. */
  readonly batches: readonly (Range & { readonly rows: number })[];
};

/** See convert/saved-text.ts. `names`: the columns of JSON records that are objects. */
export type SavedText = {
  readonly kind: 'text' | 'cells' | 'records';
  readonly file: HostFile;
  readonly names?: readonly string[] | undefined;
  /** For `cells`: those that were no strings in the input are marked (tables/json-text.ts). */
  readonly isMarked?: boolean | undefined;
  /** The keys that have an empty list or object in some record. Such a value has no column. */
  readonly hollowNames?: readonly string[];
  /** The bytes of each block of whole lines. */
  readonly blocks: readonly (Range & { readonly lines: number })[];
};

/** Some rows of a reader's columns. Those that were not asked for, or that have no cells, may be undefined. */
export type ColumnRows = {
  readonly rows: number;
  readonly columns: readonly (Column | undefined)[];
};

/** An open file, and how its nested columns are flattened. `path`: its name in messages. */
export type ColumnFile = Pick<
  TypedSource,
  'names' | 'owners' | 'keepsWrappers' | 'knownColumns' | 'legacyTypes'
> & {
  readonly path: string;
  readonly file: ByteReader;
  readonly purpose?: string | undefined;
};

/** A table that is stored as a row-major matrix of floats. */
export type FloatMatrix = {
  readonly type: 'f32' | 'f64';
  /** Fills `into` with the rows from `first` on. */
  copyRows(first: number, into: Uint8Array): void;
};

export type ColumnReader = {
  /** Column names for the header; undefined if the table has none. */
  readonly headings: readonly string[] | undefined;
  readonly width: number;
  /** See `FieldNames`. */
  readonly emptyColumns?: readonly string[] | undefined;
  readonly matrix?: FloatMatrix | undefined;
  /** False for an array that is read as images or labels. */
  isTable(arrays: IdxArrays | undefined): boolean;
  describe(): Omit<TypedTable, 'format'>;
  /** The columns are valid until the iteration ends: their memory may be reused. */
  read(
    chunk: RowChunk,
    isUsed: (column: number) => boolean,
  ): Iterable<ColumnRows> | AsyncIterable<ColumnRows>;
};

/** Rows of a batch that a reader decodes at once: its cells should stay in the cache, but wide tables need some rows. */
export const countBatchRows = (width: number): number =>
  Math.max(Math.ceil(2 ** 18 / width), Math.min(512, Math.ceil(2 ** 21 / width)));
