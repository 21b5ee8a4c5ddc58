// Reads a dense matrix or a numeric table as float64 rows, for the functions that run outside a host.
import { configError, throwConfigError } from '../../../base/errors.ts';
import { upTo } from '../../../base/lists.ts';
import { toRecord } from '../../../data/cells/records.ts';
import { toNumber } from '../../../data/cells/values.ts';
import { isMissing } from './labels.ts';
import { resolveWeightOptions } from '../estimators/fit-roles.ts';
import { withRowList } from './row-list.ts';
import { requirePositiveWeight, type WeightOptions } from './row-values.ts';
import {
  checkColumns,
  checkShape,
  countMatrixColumns,
  isSparse,
  takeRows,
  type Matrix,
} from './matrix.ts';
import { isMatrix, isRows } from './rows.ts';
import { countRows, readRowValues, readValues, type Data } from './selection.ts';
import { isDataTable } from '../tables/data-table.ts';

/** The columns of a table; undefined for a matrix. */
export function listColumnNames(X: Data): readonly string[] | undefined {
  if (isDataTable(X)) return X.columns;
  return isRows(X) ? [...new Set(X.flatMap((row) => Object.keys(toRecord(row))))] : undefined;
}

/** A copy of the rows, with NaN for missing values. `names`: the columns to read of a table. @throws ERR_CONFIG */
export function readDenseRows(caller: string, X: Data, names = listColumnNames(X)): number[][] {
  const readCell = (cell: unknown, row: number, column: number) => {
    const value = isMissing(cell) && typeof cell !== 'number' ? NaN : toNumber(cell);
    if (Number.isFinite(value) || (Number.isNaN(value) && isMissing(cell))) return value;
    const { message } = configError(
      `${caller} needs a finite number in row ${row}, column ${names?.[column] ?? column}`,
      cell,
    );
    return throwConfigError(
      `${message}\nselect the numeric columns; estimators encode and standardize tables themselves`,
    );
  };
  if (names && (isDataTable(X) || isRows(X))) {
    const columns = names.map((name) => readValues(X, name, `each feature of ${caller}`));
    return upTo(X.length).map((row) => columns.map((cells, j) => readCell(cells[row], row, j)));
  }
  if (!isMatrix(X) || isSparse(X))
    throw configError(
      `${caller} needs a dense matrix or a list of rows`,
      'sparse or streamed data',
    );
  const width = countMatrixColumns(X);
  return (takeRows(X, upTo(countRows(X))) as Matrix).map((cells, row) => {
    if (cells?.length !== width) throw configError(`row ${row} must have ${width} numbers`, cells);
    return Array.from(cells, (cell, j) => readCell(cell, row, j));
  });
}

type FeatureRows = {
  readonly rows: number[][];
  /** Undefined for a matrix. */
  readonly names: readonly string[] | undefined;
  readonly weights: Float64Array | undefined;
};

/** Reads the arguments of a transformer's `fit`. It ignores `y`, so the options may take its place. */
export function withFeatureRows<T>(
  caller: string,
  {
    X,
    y,
    call,
  }: { readonly X: unknown; readonly y: unknown; readonly call: WeightOptions | undefined },
  use: (features: FeatureRows) => T,
): Promise<T> {
  return withRowList(X, undefined, (data) => {
    const { sampleWeight } = {
      ...resolveWeightOptions('fit', call ?? (y as WeightOptions | undefined)),
    };
    const { weights } = readRowValues(data, { sampleWeight });
    const names = listColumnNames(data)?.filter((name) => name !== sampleWeight && name !== y);
    const rows = readDenseRows(caller, data, names);
    checkShape(rows);
    return use({ rows, names, weights: weights && requirePositiveWeight(weights) });
  });
}

/** Reads new rows for a transformer. @throws ERR_CONFIG unless they have the columns that it was fitted to */
export function readFittedColumns(
  caller: string,
  X: Data,
  { names, width }: Pick<FeatureRows, 'names'> & { readonly width: number },
): number[][] {
  if (names === undefined && !isMatrix(X))
    throw configError(
      `this ${caller} was fitted to a matrix: X must be rows of numbers`,
      'a table',
    );
  const rows = readDenseRows(caller, X, names);
  checkColumns(rows, width);
  return rows;
}
