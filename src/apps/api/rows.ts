// Rows as objects: `[{ age: 34, city: 'Paris', income: null }]`. They are written as a table and read like a file,
// so that a column means the same in a program and on the command line.
import { isNumberArray, type Row } from '../../models/anywhere/cells.ts';
import { configError } from '../../base/errors.ts';
import type { Labelling } from '../../engine/dataset/dataset.ts';
import { loadSamples } from '../../data/load-samples.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { countMatrixRows, type Matrix, type Numbers } from './matrix.ts';
import { toRowWording, readTable, type TableText } from './table-text.ts';
import {
  isForTraining,
  type LoadedSamples,
  type SamplesOptions,
} from '../../data/load/sample-options.ts';
import type { Preprocessing } from '../../data/preprocessing.ts';

/** Any object with a field for each column, including interface types. Not an array: that is a row of numbers. */
export type AnyRow = object & { readonly [Symbol.iterator]?: never };

/**
 * Data for `fit` without labels. It has no type parameter, so that `fit` can be called on a union with supervised
 * models. `Row` is included so that an object literal in the call may have any columns.
 */
export type AnyData = Numbers | readonly (AnyRow | Row)[];

type FieldName<R> = R extends unknown ? keyof R : never;

/** A column name of R, or a nested one such as `size.width`. Any string if the name is not known at compile time. */
export type ColumnOf<R, T extends string> = string extends T
  ? T
  : T & (FieldName<R> | `${FieldName<R> & string}.${string}`);

export function isRows(data: Numbers | readonly AnyRow[]): data is readonly AnyRow[] {
  if (!Array.isArray(data) || data.length === 0) return false;
  const [first] = data as readonly (AnyRow | Matrix[number])[];
  return typeof first === 'object' && first !== null && !isNumberArray(first);
}

/** Run-time check for untyped data, from JavaScript or a request. @throws ERR_CONFIG unless it is a list of rows */
export function checkData(data: unknown): void {
  if (Array.isArray(data)) {
    const [first] = data as readonly unknown[];
    if (data.length === 0 || (typeof first === 'object' && first !== null)) return;
    throw configError('rows[0] must be an object, or a list of numbers', first);
  }
  if (typeof data === 'object' && data !== null && ('shape' in data || 'rowStart' in data)) return;
  throw configError('the data must be a list of rows', data);
}

/** True if there are no rows. @throws ERR_CONFIG if X is not a list of rows */
export function isEmpty(X: Numbers | readonly object[]): boolean {
  checkData(X);
  return Array.isArray(X) ? X.length === 0 : countMatrixRows(X as Numbers) === 0;
}

/** Run-time check for callers without types. @throws ERR_CONFIG if `fit` gets nothing to predict */
export function checkTarget(y: unknown): void {
  if (typeof y === 'string' || (typeof y === 'object' && y !== null)) return;
  const rule = 'the second argument must be the target: a column name or the labels';
  throw configError(rule, y);
}

export type RowsOptions = Pick<
  SamplesOptions,
  | 'table'
  | 'coded'
  | 'manyCategories'
  | 'group'
  | 'rowColumns'
  | 'weightRules'
  | 'needsOrigin'
  | 'compared'
  | 'like'
  | 'extend'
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

/** Reads rows into a host's memory. @throws ERR_DATA `rows[2]: …` */
export function loadRowText(
  host: JobHost,
  { text, target }: TableText,
  rowOptions: RowsOptions,
  signal: AbortSignal,
): Promise<LoadedSamples> {
  return readTable(host, text, async (path, source, reader) => {
    const format = { format: 'csv', delimiter: ',', header: true } as const;
    const label = isForTraining(rowOptions) ? target : undefined;
    const options = { ...rowOptions, ...source, ...format, signal, label };
    const loaded = await loadSamples([path], options, reader);
    const translate = (text: string) => toRowWording(text).replace(`${path}: `, '');
    return {
      ...loaded,
      notes: (loaded.notes ?? []).map(translate),
      warnings: loaded.warnings.map(translate),
    };
  });
}
