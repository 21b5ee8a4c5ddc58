// The matrices of callers, dense and sparse: their shapes, rows and cells. matrix-copy.ts copies them into a host.
import { isFloat32Array } from '../../../base/built-ins.ts';
import { configError, SystemError } from '../../../base/errors.ts';
import { isList } from '../../../data/cells/values.ts';
import { copyArray, createSharedArray, shareArray } from './caller-arrays.ts';
import { findSource } from './row-selection.ts';
import { upTo } from '../../../base/lists.ts';
import { mapInSteps, cellCost, forEachInSteps, type Steps } from '../../../base/steps.ts';

/** A dense matrix as a list of rows. */
export type Matrix = readonly ArrayLike<number>[];

/** A matrix in compressed sparse row (CSR) format. Column indices ascend within each row. */
export type SparseMatrix = {
  /** Number of columns. */
  readonly columns: number;
  /** Offset of each row's first entry, followed by the number of entries (SciPy's `indptr`). */
  readonly rowStart: ArrayLike<number>;
  /** Column of each entry, from 0. */
  readonly index: ArrayLike<number>;
  /** The value of each entry. */
  readonly value: ArrayLike<number>;
};

/** A dense matrix in one row-major array. */
export type FlatMatrix = {
  /** The values, row after row. */
  readonly data: ArrayLike<number>;
  /** The numbers of rows and columns. */
  readonly shape: readonly [rows: number, columns: number];
};

/** A numeric feature matrix: dense, flat or sparse. */
export type Numbers = Matrix | SparseMatrix | FlatMatrix;

export const isSparse = (X: Numbers): X is SparseMatrix => 'rowStart' in X;
export const isFlat = (X: Numbers): X is FlatMatrix => 'shape' in X;

/** Like `isFlat`, for a value of any type. */
export function isFlatMatrix(value: unknown): value is FlatMatrix {
  const { data, shape } = findSource<Partial<FlatMatrix>>(value ?? {}).source;
  return isList(data) && Array.isArray(shape) && shape.length === 2;
}

export function countMatrixRows(X: Numbers): number {
  if (isFlat(X)) return X.shape[0];
  return isSparse(X) ? X.rowStart.length - 1 : X.length;
}

export function countMatrixColumns(X: Numbers): number {
  if (isFlat(X)) return X.shape[1];
  return isSparse(X) ? X.columns : (X[0]?.length ?? 0);
}

/** The entries that a sparse matrix stores. */
export const countEntries = (X: SparseMatrix): number =>
  findSource(X).rows ? X.rowStart[X.rowStart.length - 1]! : X.index.length;

export function readDenseRow(X: Matrix | FlatMatrix, row: number): ArrayLike<number> {
  if (!isFlat(X)) return X[row]!;
  const { source, rows } = findSource(X);
  return viewFlatRow(source, rows?.[row] ?? row);
}

export function* takeRows(X: Numbers, rows: Int32Array): Steps<Matrix | SparseMatrix> {
  if (!isSparse(X)) {
    if (isFlat(X)) checkFlatLength(X);
    return yield* mapInSteps(rows.length, cellCost, (i) => readDenseRow(X, rows[i]!));
  }
  const [rowStart, index, value]: [number[], number[], number[]] = [[0], [], []];
  yield* forEachInSteps(rows.length, cellCost * (1 + X.index.length / X.rowStart.length), (i) => {
    for (let at = X.rowStart[rows[i]!]!; at < X.rowStart[rows[i]! + 1]!; at++) {
      index.push(X.index[at]!);
      value.push(X.value[at]!);
    }
    rowStart.push(index.length);
  });
  return { columns: X.columns, rowStart, index, value };
}

/** Reads single cells of X, before it is checked. `candidates`: the columns that may have a value in most rows. */
export function createCellReader(matrix: Numbers) {
  const { source: X, rows } = findSource(matrix);
  const locate = (row: number) => (rows ? rows[row]! : row);
  if (!isSparse(X)) {
    const columns = countMatrixColumns(X);
    const readCell = (row: number, column: number) => {
      const cell: unknown = isFlat(X) ? X.data[locate(row) * columns + column] : X[row]?.[column];
      return typeof cell === 'number' ? cell : NaN;
    };
    return { candidates: upTo(columns), readCell };
  }
  const { rowStart, index, value } = X;
  const listColumns = (row: number) =>
    Array.prototype.slice.call(index, rowStart[row], rowStart[row + 1]) as number[];
  const readCell = (row: number, column: number) => {
    let [low = 0, high = 0] = [rowStart[locate(row)], rowStart[locate(row) + 1]];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (index[middle] === column) return value[middle] ?? NaN;
      if (index[middle]! < column) low = middle + 1;
      else high = middle;
    }
    return 0;
  };
  const candidates = [
    ...new Set([0, countMatrixRows(matrix) - 1].map(locate).flatMap(listColumns)),
  ];
  return { candidates: candidates.sort((a, b) => a - b), readCell };
}

/** @throws ERR_CONFIG unless the rows have as many columns as the model */
export function checkColumns(X: Numbers, columns: number): void {
  if (countMatrixRows(X) === 0 || countMatrixColumns(X) === columns) return;
  throw configError(
    `X must have the ${columns} columns of the training data`,
    countMatrixColumns(X),
  );
}

/** @throws ERR_CONFIG for a matrix of another package, such as `npyjs` or `ndarray`, that is not stored row after row */
function checkRowMajor(X: FlatMatrix): void {
  const [rows, columns] = X.shape;
  const layout = X as {
    fortranOrder?: boolean;
    order?: unknown;
    stride?: number[];
    offset?: number;
  };
  const [down = columns, across = 1] = layout.stride ?? [];
  const isColumnMajor = layout.fortranOrder === true || layout.order === 'column-major';
  const found =
    (isColumnMajor && rows > 1 && columns > 1 && 'fortranOrder, or column after column') ||
    (((rows > 1 && down !== columns) || (columns > 1 && across !== 1)) &&
      `the stride ${down}, ${across}`) ||
    (Number(layout.offset) > 0 && `the offset ${layout.offset}`);
  if (found)
    throw configError(
      'data must hold the matrix row after row: pass a list of rows, or copy it, as numpy.ascontiguousarray does',
      found,
    );
}

export function checkFlatLength(matrix: FlatMatrix): void {
  const X = findSource(matrix).source;
  checkRowMajor(X);
  const {
    data,
    shape: [rows, columns],
  } = X;
  if (data.length === rows * columns) return;
  throw configError(`data must have ${rows} × ${columns} numbers, its shape`, data.length);
}

/** A row of a flat matrix, without a copy if it is a typed array. */
function viewFlatRow({ data, shape: [, columns] }: FlatMatrix, row: number): ArrayLike<number> {
  const [from, to] = [row * columns, (row + 1) * columns];
  return ArrayBuffer.isView(data)
    ? (data as Float64Array).subarray(from, to)
    : (Array.prototype.slice.call(data, from, to) as number[]);
}

/** @throws ERR_CONFIG unless X has the numbers that its shape says */
export function checkShape(X: Numbers): void {
  const [rows, columns] = [countMatrixRows(X), countMatrixColumns(X)];
  if (isFlat(X)) checkFlatLength(X);
  if (!(rows > 0 && columns > 0)) {
    throw configError('X must have rows and columns', `${rows} × ${columns}`);
  }
  if (!isSparse(X) || findSource(X).rows) return;
  const { rowStart, index, value } = X;
  const nonzeros = rowStart[rows] ?? 0;
  if (rowStart[0] !== 0) throw configError('rowStart[0] must be 0', rowStart[0]);
  if (index.length !== nonzeros || value.length !== nonzeros) {
    const rule = `index and value must have ${nonzeros} entries, the last of rowStart`;
    throw configError(rule, `${index.length} and ${value.length}`);
  }
}

/** Dense rows with NaN for the entries that X lacks, as XGBoost reads them. @throws ERR_LIMIT if they are too large */
export function fillWithMissing({ columns, rowStart, index, value }: SparseMatrix): FlatMatrix {
  const rows = rowStart.length - 1;
  if (rows * columns > 2 ** 29) {
    const rule = `an ensemble or an update of a model from XGBoost reads sparse rows as dense ones, and ${rows} × ${columns} numbers exceed 2 GiB`;
    throw new SystemError(
      'ERR_LIMIT',
      `${rule}: pass at most ${Math.floor(2 ** 29 / columns)} rows at a time`,
    );
  }
  const data = new Float32Array(rows * columns).fill(NaN);
  for (let row = 0; row < rows; row++) {
    for (let at = rowStart[row]!; at < rowStart[row + 1]!; at++) {
      const column = index[at]!;
      if (!(Number.isInteger(column) && column >= 0 && column < columns))
        throw configError(`index[${at}] must be a column from 0 to ${columns - 1}`, column);
      data[row * columns + column] = value[at]!;
    }
  }
  return { data, shape: [rows, columns] };
}

/** The array that has the values of X, or its list of rows. */
export function findStoredValues(matrix: Numbers): ArrayLike<unknown> {
  const X = findSource(matrix).source;
  return isFlat(X) ? X.data : isSparse(X) ? X.value : X;
}

/** The count of numbers that X stores. */
export const countStoredNumbers = (X: Numbers): number =>
  isSparse(X) ? 2 * countEntries(X) : countMatrixRows(X) * countMatrixColumns(X);

/** `isShared`: workers can read the copies of typed arrays. */
export function copyMatrix(X: Numbers, isShared = false): Numbers {
  const copy = isShared ? shareArray : copyArray;
  if (isFlat(X)) {
    checkRowMajor(X);
    return { data: copy(X.data), shape: [...X.shape] };
  }
  if (!isSparse(X)) return X.map((row) => copyArray(row));
  const [rowStart, index, value] = [X.rowStart, X.index, X.value].map((values) => copy(values));
  return { columns: X.columns, rowStart: rowStart!, index: index!, value: value! };
}

function copyRow(
  row: ArrayLike<unknown> | undefined,
  data: Float32Array | Float64Array,
  at: number,
  columns: number,
): boolean {
  if (row?.length !== columns) return false;
  for (let j = 0; j < columns; j++) {
    const value = row[j];
    if (typeof value !== 'number') return false;
    data[at + j] = value;
  }
  return true;
}

/** The rows in one array outside the JavaScript heap; undefined if they are not all numbers, or differ in length. */
export function flattenRows(rows: Matrix, isShared = false): FlatMatrix | undefined {
  const columns = rows[0]!.length;
  if (rows.at(-1)?.length !== columns) return undefined;
  const isFloat32 = rows.every((row) => isFloat32Array(row));
  const [Type, length] = [isFloat32 ? Float32Array : Float64Array, rows.length * columns];
  const data = isShared ? createSharedArray(Type as never, length) : new Type(length);
  // V8 optimizes a function that is called often sooner and better than one long loop.
  for (let i = 0; i < rows.length; i++)
    if (!copyRow(rows[i], data, i * columns, columns)) return undefined;
  return { data, shape: [rows.length, columns] };
}

/** Splits a flat array into rows of `columns` numbers, without copying. */
export function splitRows<Row extends Float32Array | Float64Array>(
  values: Row,
  columns: number,
): Row[] {
  return Array.from(
    { length: values.length / columns },
    (_, i) => values.subarray(i * columns, (i + 1) * columns) as Row,
  );
}

export const toFloat32 = (values: Float32Array | Float64Array): Float32Array =>
  isFloat32Array(values) ? values : Float32Array.from(values);
