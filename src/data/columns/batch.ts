// Typed columns: the form in which every table reaches schema inference and encoding. A table is a sequence of
// batches, and a batch is some rows of named columns. A column's type may differ from batch to batch.
//
// The type says how cells are stored, not what they mean: strings may hold numbers or dates, and numbers may be
// categories. src/data/table decides that, by the same rules for every source.
import { limits } from '../../base/limits.ts';

/** NaN and infinite values are missing. */
export type NumberColumn = {
  readonly type: 'numbers';
  readonly values:
    | Float64Array
    | Float32Array
    | Int32Array
    | Uint32Array
    | Int16Array
    | Uint16Array
    | Int8Array
    | Uint8Array;
};

/** Integers that float64 may round. `valid`: a byte per row, 0 for a missing value. */
type Int64Column = {
  readonly type: 'int64';
  readonly values: BigInt64Array | BigUint64Array;
  readonly valid?: Uint8Array | undefined;
};

/** 1 is true, 0 is false, and −1 is missing. */
type BooleanColumn = { readonly type: 'booleans'; readonly values: Int8Array };

/** Milliseconds since 1970; NaN is missing. */
export type DateColumn = {
  readonly type: 'dates';
  readonly values: Float64Array;
  /** True for instants in UTC; false for calendar dates and wall-clock times, which have no time zone. */
  readonly isInstant: boolean;
};

/** String i is the UTF-8 text bytes[offsets[i], offsets[i + 1]). */
export type Utf8Strings = { readonly bytes: Uint8Array; readonly offsets: Int32Array };

export const cellTypes = ['string', 'boolean', 'number', 'bigint', 'date'] as const;
export type CellType = (typeof cellTypes)[number];
/** By column name, the types that its cells have, other than strings. */
export type ColumnCellTypes = Readonly<Record<string, readonly CellType[]>>;

/** Dictionary-encoded strings. The dictionary may have duplicates and unused entries. */
export type StringColumn = {
  readonly type: 'strings';
  /** Indices into the dictionary; −1 is missing. */
  readonly codes: Int32Array;
  readonly dictionary: readonly string[] | Utf8Strings;
  /** For each entry, the index in `cellTypes` of the value that it spells. If absent, all are strings. */
  readonly entryTypes?: Uint8Array | undefined;
  /** For a column that mixes strings and numbers: the values of the rows whose code is −1. */
  readonly numbers?: Float64Array | undefined;
};

/** Row i is the list items[offsets[i], offsets[i + 1]). `valid`: a byte per row, 0 for a missing list. */
type ListColumn = {
  readonly type: 'lists';
  readonly offsets: Int32Array;
  readonly items: Column;
  readonly valid?: Uint8Array | undefined;
};

export type Column =
  | NumberColumn
  | Int64Column
  | BooleanColumn
  | DateColumn
  | StringColumn
  | ListColumn;

/** Some rows of a table. A column of the table that a batch lacks is missing in all its rows. */
export type ColumnBatch<C = Column> = {
  readonly rows: number;
  readonly names: readonly string[];
  readonly columns: readonly C[];
};

/** The cells at which a batch is full. Each column has a fixed cost in each batch, so a wide table gets larger ones. */
export const countBatchCells = (columns: number): number =>
  Math.max(limits.batchCells, limits.batchRowsMin * columns);
