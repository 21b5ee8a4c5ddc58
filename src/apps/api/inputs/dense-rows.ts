// Reads a dense matrix or a numeric table as float64 rows, for the functions that run outside a host.
import { configError, getMessage, throwConfigError } from '../../../base/errors.ts';
import { createRowRefuser, mergeInvalidRows } from '../../../base/invalid-rows.ts';
import { checkSkippable, reportInvalid, type HandleInvalid } from '../options/handle-invalid.ts';
import { lookUpColumn, toRecord } from '../../../data/cells/records.ts';
import { toNumber } from '../../../data/cells/values.ts';
import { isMissing } from './labels.ts';
import { resolveMetadata } from '../estimators/fit-roles.ts';
import { computeFromRows } from './row-list.ts';
import { requirePositiveWeight, type MetadataOptions } from './row-values.ts';
import {
  checkColumns,
  checkShape,
  countMatrixColumns,
  isSparse,
  isFlat,
  checkFlatLength,
} from './matrix.ts';
import { findSource } from './row-selection.ts';
import { isMatrix, isRows, type AnyRow } from './rows.ts';
import {
  countRows,
  readRowValues,
  readValues,
  measureRowCost,
  requireInputColumn,
  type Data,
} from './selection.ts';
import { isDataTable } from '../tables/data-table.ts';
import type { AbortOptions } from '../options/abort-options.ts';
import { mapInSteps, cellCost, forEachInSteps, type Steps } from '../../../base/steps.ts';
import { captureRowOptions } from './capture-input.ts';
import { dropLabels } from '../options/resolve-options.ts';
import { listMetadataColumns } from './row-metadata.ts';
import { refuseOffsets } from './base-margins.ts';

/** The columns of a table; undefined for a matrix. */
export function* listColumnNames(X: Data): Steps<readonly string[] | undefined> {
  if (isDataTable(X)) return X.columns;
  if (!isRows(X)) return undefined;
  const names = new Set<string>();
  yield* forEachInSteps(X.length, measureRowCost(X), (row) => {
    for (const name of Object.keys(toRecord(X[row]!))) names.add(name);
  });
  return [...names];
}

/** The rows of a table, as a list of objects. */
export function listRecords(X: Data): Steps<AnyRow[]> {
  const rows = (X as Iterable<AnyRow>)[Symbol.iterator]();
  return mapInSteps(
    countRows(X),
    cellCost * (isDataTable(X) ? X.columns.length : 1),
    () => rows.next().value as AnyRow,
  );
}

type Cells = number[] | Float32Array | Float64Array;

type DenseRows = {
  readonly rows: number;
  readonly width: number;
  /** Copies a row to `into`, from index `at` on. Returns false if it has missing values, which become NaN. @throws ERR_CONFIG */
  readonly copyRow: (row: number, into: Cells, at: number) => boolean;
};

/** `given`: the columns to read of a table. @throws ERR_CONFIG */
export function* openDenseRows(
  caller: string,
  X: Data,
  given?: readonly string[],
): Steps<DenseRows> {
  const names = given ?? (yield* listColumnNames(X));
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
  const copyCells = (
    cells: ArrayLike<unknown>,
    from: number,
    width: number,
    row: number,
    into: Cells,
    at: number,
  ) => {
    let isComplete = true;
    for (let j = 0; j < width; j++) {
      const cell = cells[from + j];
      if (Number.isFinite(cell)) into[at + j] = cell as number;
      else if (Number.isNaN((into[at + j] = readCell(cell, row, j)))) isComplete = false;
    }
    return isComplete;
  };
  const open = (width: number, readRow: (row: number) => ArrayLike<unknown> | undefined) => ({
    rows: countRows(X),
    width,
    copyRow(row: number, into: Cells, at: number) {
      const cells = readRow(row);
      if (cells?.length !== width)
        throw configError(`row ${row} must have ${width} numbers`, cells);
      return copyCells(cells, 0, width, row, into, at);
    },
  });
  const option = `each feature of ${caller}`;
  if (names && isDataTable(X)) {
    const columns: (readonly unknown[])[] = [];
    for (const name of names) columns.push(yield* readValues(X, name, option));
    return open(names.length, (row) => columns.map((cells) => cells[row]));
  }
  if (names && isRows(X)) {
    // Row by row: the cells of a column of wide objects are too far apart for the processor's caches.
    const keys = yield* mapInSteps(names.length, cellCost, (j) =>
      requireInputColumn(X, names[j]!, option),
    );
    return open(keys.length, (row) => keys.map((key) => lookUpColumn(X[row]!, key)));
  }
  if (!isMatrix(X) || isSparse(X))
    throw configError(
      `${caller} needs a dense matrix or a list of rows`,
      'sparse or streamed data',
    );
  const width = countMatrixColumns(X);
  if (!isFlat(X)) return open(width, (row) => X[row]);
  checkFlatLength(X);
  const { source, rows } = findSource(X);
  const copyRow: DenseRows['copyRow'] = (row, into, at) =>
    copyCells(source.data, (rows?.[row] ?? row) * width, width, row, into, at);
  return { rows: countRows(X), width, copyRow };
}

/** With `handleInvalid: 'null'`, a row that cannot be read is null. @throws ERR_CONFIG */
function* copyRows(dense: DenseRows, handleInvalid?: HandleInvalid): Steps<(number[] | null)[]> {
  // A copy of doubles has its final layout at once.
  const blank = Array.from({ length: dense.width }, () => NaN);
  const refuser = createRowRefuser();
  const rows = yield* mapInSteps(dense.rows, cellCost * (1 + dense.width), (row) => {
    const numbers = blank.slice();
    try {
      dense.copyRow(row, numbers, 0);
      return numbers;
    } catch (error) {
      checkSkippable(error, handleInvalid);
      refuser.refuse(row, () => getMessage(error));
      return null;
    }
  });
  const invalid = mergeInvalidRows([refuser]);
  if (invalid) reportInvalid(invalid, rows.length, 'null');
  return rows;
}

/** A copy of the rows, with NaN for missing values. @throws ERR_CONFIG */
export function* readDenseRows(...args: Parameters<typeof openDenseRows>): Steps<number[][]> {
  return (yield* copyRows(yield* openDenseRows(...args))) as number[][];
}

export type FeatureRows = {
  /** Row after row, with NaN for missing values. */
  readonly values: Float64Array;
  readonly width: number;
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
    signal,
  }: {
    readonly X: unknown;
    readonly y: unknown;
    readonly call: MetadataOptions | undefined;
  } & AbortOptions,
  use: (features: FeatureRows) => Steps<T>,
): Promise<T> {
  const metadata = captureRowOptions(resolveMetadata(call ?? dropLabels(y)));
  refuseOffsets(caller, metadata);
  return computeFromRows(X, signal, function* (data) {
    const { weights } = yield* readRowValues(data, { sampleWeight: metadata.sampleWeight });
    const omitted = [y, ...listMetadataColumns(data, metadata)];
    const names = (yield* listColumnNames(data))?.filter((name) => !omitted.includes(name));
    const dense = yield* openDenseRows(caller, data, names);
    const { rows, width } = dense;
    const values = new Float64Array(rows * width);
    yield* forEachInSteps(rows, cellCost * (1 + width), (i) => dense.copyRow(i, values, i * width));
    checkShape({ data: values, shape: [rows, width] });
    return yield* use({ values, width, names, weights: weights && requirePositiveWeight(weights) });
  });
}

/** Reads new rows for a transformer. @throws ERR_CONFIG unless they have the columns that it was fitted to */
export function* readFittedColumns(
  caller: string,
  X: Data,
  { names, width }: Pick<FeatureRows, 'names' | 'width'>,
  handleInvalid?: HandleInvalid,
): Steps<(number[] | null)[]> {
  if (names === undefined && !isMatrix(X))
    throw configError(
      `this ${caller} was fitted to a matrix: X must be rows of numbers`,
      'a table',
    );
  const dense = yield* openDenseRows(caller, X, names);
  // As in the other models, only a table may have invalid rows.
  const rows = yield* copyRows(dense, isMatrix(X) ? undefined : handleInvalid);
  if (isMatrix(X)) checkColumns(rows as number[][], width);
  return rows;
}
