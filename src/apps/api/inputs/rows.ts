// The kinds of data that `fit` and `predict` take: rows of numbers, or a table with named columns. A table is read like
// a file, so that a column means the same in a program and on the command line.
import { isNumberArray, type Row } from '../../../models/anywhere/cells.ts';
import { isUint8Array } from '../../../base/built-ins.ts';
import { configError } from '../../../base/errors.ts';
import type { Labelling } from '../../../engine/dataset/dataset.ts';
import type { Matrix, Numbers } from './matrix.ts';
import type { SamplesOptions } from '../../../data/load/sample-options.ts';
import type { Preprocessing } from '../../../data/preprocessing.ts';
import { findArrayMethod, unknownFormError } from '../tables/sources.ts';

/** Any object with a field for each column, including interface types. Not an array: that is a row of numbers. */
export type AnyRow = object & { readonly [Symbol.iterator]?: never };

/** A table or a record batch of the package apache-arrow. */
export type ArrowTable<R = Row> = {
  /** The names of the columns. */
  readonly schema: { readonly fields: readonly { readonly name: string }[] };
  /** Number of rows. */
  readonly numRows: number;
  /** The rows. */
  toArray(): readonly { toJSON(): R }[];
};

/** A table by columns: an array, a typed array or an Arrow vector for each, all of one length. */
export type Columns<R = Row> = { readonly [K in keyof R]: object & ArrayLike<R[K]> };

/** An array. Declared as one, it would make TypeScript take the cells of a `Record` for rows. */
type Batch<R> = { readonly length: number; at(index: number): R | undefined };

/** An item of a stream of rows: one row, or a batch of them. */
type Item<R> = R | Batch<R> | ArrowTable<R>;

/**
 * A table with named columns: a list of objects; an iterable or async iterable of objects or of batches, such as a
 * database cursor; an Arrow table; or an object of arrays. An iterable is read once, and closed after an error.
 */
export type Table<R> =
  | readonly R[]
  | (object & Iterable<Item<R>>)
  | AsyncIterable<Item<R>>
  | { read(rows: number): Promise<readonly R[]>; close(): unknown }
  | { yieldRowObjects(): AsyncIterable<readonly R[]> }
  | ArrowTable<R>
  | Columns<R>;

/** Rows of numbers, or a table whose rows have the type R. */
export type Data<R> = Numbers | Table<R>;

/**
 * Data for `fit` without labels. It has no type parameter, so that `fit` can be called on a union with supervised
 * models. `Row` is included so that an object literal in the call may have any columns.
 */
export type AnyData = Data<AnyRow | Row> | Columns<Record<string, unknown>>;

/** Any data; the compiler infers the type of its rows if it can. */
export type InferredData<R extends AnyRow> = Data<R> | AnyData;

type FieldName<R> = R extends unknown ? keyof R : never;

/** A column name of R, or a nested one such as `size.width`. Any string if the name is not known at compile time. */
export type ColumnOf<R, T extends string> = string extends T
  ? T
  : T & (FieldName<R> | `${FieldName<R> & string}.${string}`);

/** True for a list of objects. */
export function isRows(data: Data<AnyRow>): data is readonly AnyRow[] {
  if (!Array.isArray(data) || data.length === 0) return false;
  const [first] = data as readonly (AnyRow | Matrix[number])[];
  return typeof first === 'object' && first !== null && !isNumberArray(first);
}

/** What to do with binary data in place of a vector. Its bytes do not say which numbers they hold. */
export const bytesRemedy =
  'for float32 values, pass new Float32Array(new Uint8Array(bytes).buffer); if each byte is a value, Float32Array.from(bytes)';

const isBuffer = (row: unknown) => isUint8Array(row) && 'readFloatLE' in row;

/** False for a table. @throws ERR_CONFIG for untyped data, from JavaScript or a request, that is neither */
export function isMatrix(data: unknown): data is Numbers {
  if (typeof data !== 'object' || data === null || ArrayBuffer.isView(data))
    throw unknownFormError(data);
  if (Array.isArray(data)) {
    const [first] = data as readonly unknown[];
    if (isBuffer(first))
      throw configError('rows[0] must be a list of numbers', `a Buffer: ${bytesRemedy}`);
    if (data.length === 0 || (typeof first === 'object' && first !== null)) return !isRows(data);
    throw configError('rows[0] must be an object, or a list of numbers', first);
  }
  // An object of arrays may have a column named `shape`.
  const isFlat =
    'shape' in data && 'data' in data && typeof (data.shape as unknown[] | null)?.[0] === 'number';
  const isForeign = isFlat ? typeof data.data !== 'object' : findArrayMethod(data) !== undefined;
  if (isForeign) throw unknownFormError(data);
  return isFlat || ('rowStart' in data && 'index' in data && 'value' in data);
}

/** Run-time check for callers without types. @throws ERR_CONFIG if `fit` gets nothing to predict */
export function checkTarget(y: unknown): void {
  if (typeof y === 'string' || (typeof y === 'object' && y !== null)) return;
  const rule = 'the second argument must be the target: y should be a 1d array or a column name';
  throw configError(rule, y);
}

export type RowsOptions = Pick<
  SamplesOptions,
  | 'table'
  | 'template'
  | 'coded'
  | 'manyCategories'
  | 'group'
  | 'groupRole'
  | 'namesWrappers'
  | 'rowColumns'
  | 'weightRules'
  | 'needsOrigin'
  | 'comparesRows'
  | 'sharesOnes'
  | 'compared'
  | 'isEvaluation'
  | 'like'
  | 'extend'
  | 'keepsColumns'
  | 'keepsLabelTexts'
  | 'appendsClasses'
  | 'isIncremental'
> & {
  readonly labels: Labelling;
  /** Names of the columns to predict, if there are several. */
  readonly several?: readonly string[] | undefined;
};

/** @throws ERR_CONFIG for rows as objects, if the model was trained on numbers */
export function checkNamed(like: Preprocessing<'samples'> | undefined): void {
  if (like === undefined || like.schema !== undefined) return;
  const rule = `the model was trained on a numeric matrix: X must be rows of ${like.columns} numbers`;
  throw configError(rule, 'objects');
}
