// Checks the matrices of callers, dense and sparse, and copies them into the arena.
import { configError } from '../../base/errors.ts';
import type { SampleBlock, Samples, ColumnOffset } from '../../engine/dataset/dataset.ts';
import { align } from '../../engine/memory/address.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { allocateExactLabels } from '../../data/exact-labels.ts';
import { upTo } from '../../base/lists.ts';

/** n rows of d numbers. */
export type Matrix = readonly ArrayLike<number>[];

/** Compressed rows: row i has entries rowStart[i] … rowStart[i + 1] − 1, columns ascending. */
export type SparseMatrix = {
  readonly columns: number;
  /** n + 1 numbers, the first 0. */
  readonly rowStart: ArrayLike<number>;
  /** Column of each entry, from 0. */
  readonly index: ArrayLike<number>;
  readonly value: ArrayLike<number>;
};

/** n × d numbers in one array, row after row. */
export type FlatMatrix = {
  readonly data: ArrayLike<number>;
  readonly shape: readonly [rows: number, columns: number];
};

export type Numbers = Matrix | SparseMatrix | FlatMatrix;

const isSparse = (X: Numbers): X is SparseMatrix => 'rowStart' in X;
const isFlat = (X: Numbers): X is FlatMatrix => 'shape' in X;

export function countMatrixRows(X: Numbers): number {
  if (isFlat(X)) return X.shape[0];
  return isSparse(X) ? X.rowStart.length - 1 : X.length;
}

function countMatrixColumns(X: Numbers): number {
  if (isFlat(X)) return X.shape[1];
  return isSparse(X) ? X.columns : (X[0]?.length ?? 0);
}

export function takeRows(X: Numbers, rows: readonly number[]): Matrix | SparseMatrix {
  if (!isSparse(X)) {
    const all = isFlat(X) ? unflatten(X) : X;
    return rows.map((row) => all[row]!);
  }
  const rowStart = [0];
  const entries: number[] = [];
  for (const row of rows) {
    for (let at = X.rowStart[row]!; at < X.rowStart[row + 1]!; at++) entries.push(at);
    rowStart.push(entries.length);
  }
  const take = (cells: ArrayLike<number>) => entries.map((at) => cells[at]!);
  return { columns: X.columns, rowStart, index: take(X.index), value: take(X.value) };
}

/** Reads single cells of X, before it is checked. `candidates`: the columns that may have a value in most rows. */
export function createCellReader(X: Numbers) {
  if (!isSparse(X)) {
    const columns = countMatrixColumns(X);
    const readCell = (row: number, column: number) => {
      const cell: unknown = isFlat(X) ? X.data[row * columns + column] : X[row]?.[column];
      return typeof cell === 'number' ? cell : NaN;
    };
    return { candidates: upTo(columns), readCell };
  }
  const { rowStart, index, value } = X;
  const listColumns = (row: number) =>
    Array.prototype.slice.call(index, rowStart[row], rowStart[row + 1]) as number[];
  const readCell = (row: number, column: number) => {
    let [low = 0, high = 0] = [rowStart[row], rowStart[row + 1]];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (index[middle] === column) return value[middle] ?? NaN;
      if (index[middle]! < column) low = middle + 1;
      else high = middle;
    }
    return 0;
  };
  const candidates = [...new Set([...listColumns(0), ...listColumns(countMatrixRows(X) - 1)])];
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

/** The rows of a flat matrix, without a copy if it is a typed array. */
function unflatten({ data, shape: [rows, columns] }: FlatMatrix): Matrix {
  if (data.length !== rows * columns) {
    throw configError(`data must have ${rows} × ${columns} numbers, its shape`, data.length);
  }
  const { subarray } = data as Partial<Float64Array>;
  const slice = (from: number, to: number): ArrayLike<number> =>
    subarray === undefined
      ? Array.prototype.slice.call(data, from, to)
      : subarray.call(data, from, to);
  return Array.from({ length: rows }, (_, i) => slice(i * columns, (i + 1) * columns));
}

/** @throws ERR_CONFIG unless row `i` is `columns` numbers that 32-bit floats can hold */
function checkDense(row: ArrayLike<number>, i: number, columns: number): void {
  if (row.length !== columns) {
    throw configError(`row ${i} of X must have ${columns} numbers`, row.length);
  }
  for (let j = 0; j < columns; j++) {
    const value: unknown = row[j];
    // Checked one by one, since conversion of an array would turn null into 0.
    if (typeof value !== 'number') {
      const rule = `X[${i}][${j}] must be a number; for strings and null, pass rows as objects`;
      throw configError(rule, value);
    }
    if (!Number.isFinite(Math.fround(value))) {
      throw configError(`X[${i}][${j}] must be a finite number`, value);
    }
  }
}

function copyDense(arena: Arena, X: Matrix, columns: number, offsets: readonly ColumnOffset[]) {
  const rows = X.length;
  const stride = align(columns, 4);
  const x = arena.allocate(rows * stride * 4);
  arena.f32.fill(0, x / 4, x / 4 + rows * stride);
  X.forEach((row, i) => {
    checkDense(row, i, columns);
    const first = x / 4 + i * stride;
    arena.f32.set(row, first);
    for (const { column, offset } of offsets) arena.f32[first + column] = row[column]! - offset;
  });
  return { storage: 'f32' as const, stride, nonzeros: 0, block: { x } };
}

function checkSparse({ columns, rowStart, index, value }: SparseMatrix): void {
  const rows = rowStart.length - 1;
  const nonzeros = rowStart[rows] ?? 0;
  if (rowStart[0] !== 0) throw configError('rowStart[0] must be 0', rowStart[0]);
  if (index.length !== nonzeros || value.length !== nonzeros) {
    const rule = `index and value must have ${nonzeros} entries, the last of rowStart`;
    throw configError(rule, `${index.length} and ${value.length}`);
  }
  for (let i = 0; i < rows; i++) {
    const [first = 0, last = 0] = [rowStart[i], rowStart[i + 1]];
    if (!(last >= first)) throw configError(`rowStart[${i + 1}] must be at least ${first}`, last);
    for (let at = first; at < last; at++) {
      const column = index[at] ?? NaN;
      const min = at > first ? (index[at - 1] ?? 0) + 1 : 0;
      if (!(Number.isInteger(column) && column >= min && column < columns)) {
        throw configError(`index[${at}] must be a column from ${min} to ${columns - 1}`, column);
      }
      const x = Math.fround(value[at] ?? NaN);
      if (!Number.isFinite(x)) throw configError(`value[${at}] must be a finite number`, value[at]);
    }
  }
}

/** @throws ERR_CONFIG if X is not a matrix of numbers */
export function checkNumbers(X: Numbers): void {
  if (isSparse(X)) return checkSparse(X);
  const columns = countMatrixColumns(X);
  (isFlat(X) ? unflatten(X) : X).forEach((row, i) => checkDense(row, i, columns));
}

/** X minus the offsets. A column with an offset gets an entry in every row, because an absent entry is 0. */
function shiftSparse(X: SparseMatrix, offsets: readonly ColumnOffset[]): SparseMatrix {
  const [rowStart, index, value]: [number[], number[], number[]] = [[0], [], []];
  for (let row = 0; row < countMatrixRows(X); row++) {
    const end = X.rowStart[row + 1]!;
    for (let at = X.rowStart[row]!, next = 0; at < end || next < offsets.length;) {
      const [stored, shifted] = [
        at < end ? X.index[at]! : Infinity,
        offsets[next]?.column ?? Infinity,
      ];
      index.push(Math.min(stored, shifted));
      const cell = stored <= shifted ? X.value[at++]! : 0;
      value.push(shifted <= stored ? cell - offsets[next++]!.offset : cell);
    }
    rowStart.push(index.length);
  }
  return { columns: X.columns, rowStart, index, value };
}

function copySparse(arena: Arena, matrix: SparseMatrix, offsets: readonly ColumnOffset[]) {
  checkSparse(matrix);
  const X = offsets.length === 0 ? matrix : shiftSparse(matrix, offsets);
  const put = (cells: Int32Array | Float32Array, values: ArrayLike<number>): number => {
    const address = arena.allocate(Math.max(16, values.length * 4));
    cells.set(values, address / 4);
    return address;
  };
  const rowStart = put(arena.i32, X.rowStart);
  const block = { rowStart, index: put(arena.i32, X.index), value: put(arena.f32, X.value) };
  return { storage: 'csr' as const, stride: 0, nonzeros: X.index.length, block };
}

/** Copies X into the arena. `targets`: class indices (i32, −1 for no label), or the numbers to predict. */
export function copyMatrixToArena(
  arena: Arena,
  X: Numbers,
  targets: Int32Array | Float64Array,
  {
    classes,
    offsets,
  }: { readonly classes: readonly string[]; readonly offsets: readonly ColumnOffset[] },
): Samples {
  const rows = countMatrixRows(X);
  const columns = countMatrixColumns(X);
  if (!(rows > 0 && columns > 0)) {
    throw configError('X must have rows and columns', `${rows} × ${columns}`);
  }
  const isNumber = targets instanceof Float64Array;
  const target = arena.allocate(rows * 4);
  (isNumber ? arena.f32 : arena.i32).set(targets, target / 4);
  const { block, ...shape } = isSparse(X)
    ? copySparse(arena, X, offsets)
    : copyDense(arena, isFlat(X) ? unflatten(X) : X, columns, offsets);
  const { nonzeros } = shape;
  const empty: SampleBlock = { rows, nonzeros, target, x: 0, rowStart: 0, index: 0, value: 0 };
  return {
    kind: 'samples',
    labels: isNumber ? 'number' : 'class',
    classes,
    rows,
    columns,
    scale: 1,
    base: 0,
    first: 0,
    ...shape,
    columnNames: [],
    blocks: [
      { ...empty, ...block, ...(isNumber && { exact: allocateExactLabels(arena, targets) }) },
    ],
    ...(offsets.length > 0 && { columnOffsets: offsets }),
  };
}
