// Takes some rows of typed arrays as typed arrays of the same kinds, without an object or a boxed number for each row.
import { isNumberArray } from './caller-arrays.ts';
import {
  checkShape,
  isFlat,
  isSparse,
  type FlatMatrix,
  type Numbers,
  type SparseMatrix,
} from './matrix.ts';
import { findSource, markSelection } from './row-selection.ts';
import { forEachRange, runToCompletion, type Steps } from '../../../base/steps.ts';

const createLike = (values: Float64Array, length: number) =>
  new (values.constructor as Float64ArrayConstructor)(length);

/** Creating a view takes about as long as copying this many single values. */
const viewCost = 64;

type Selection = {
  readonly from: Float64Array;
  readonly to: Float64Array;
  readonly rows: Int32Array;
  readonly width: number;
};

/** Consecutive rows, as folds have, are copied at once. */
function copyRows({ from, to, rows, width }: Selection, first: number, last: number) {
  for (let i = first, end = first; i < last; i = end) {
    const row = rows[i]!;
    while (end < last && rows[end] === row + end - i) end++;
    const start = row * width;
    const count = (end - i) * width;
    if (count >= viewCost) to.set(from.subarray(start, start + count), i * width);
    else for (let j = 0, at = i * width; j < count; j++) to[at + j] = from[start + j]!;
  }
}

/** `width`: values per row. */
export function* takeValues(
  values: Float64Array,
  rows: Int32Array,
  width = 1,
): Steps<Float64Array> {
  const selection = { from: values, to: createLike(values, rows.length * width), rows, width };
  yield* forEachRange(rows.length, width, (first, last) => copyRows(selection, first, last));
  return selection.to;
}

/** The row offsets of some rows; undefined if those of X are invalid. */
function* takeRowStarts({ rowStart, index, value }: SparseMatrix, rows: Int32Array) {
  const entries = Math.min(index.length, value.length);
  const starts = new Int32Array(rows.length + 1);
  let isValid = true;
  yield* forEachRange(rows.length, 4, (first, last) => {
    for (let i = first; i < last; i++) {
      const from = rowStart[rows[i]!]!;
      const to = rowStart[rows[i]! + 1]!;
      isValid &&= from >= 0 && from <= to && to <= entries;
      starts[i + 1] = starts[i]! + to - from;
    }
  });
  return isValid ? starts : undefined;
}

/** `from` and `to`: the starts of the rows in `values` and in the result. */
function* takeEntries(
  values: Float64Array,
  { rows, from, to }: Record<'rows' | 'from' | 'to', ArrayLike<number>>,
) {
  const taken = createLike(values, to[rows.length]!);
  yield* forEachRange(rows.length, taken.length / Math.max(1, rows.length), (first, last) => {
    for (let i = first, next = to[first]!; i < last; i++) {
      for (let at = from[rows[i]!]!, end = to[i + 1]!; next < end;) taken[next++] = values[at++]!;
    }
  });
  return taken;
}

/** A selection as a matrix with arrays of its own. Any other matrix is returned as it is. */
export function* packSelection<X extends Numbers>(X: X): Steps<X> {
  const { source, rows } = findSource<Numbers>(X);
  if (rows === undefined) return X;
  if (isFlat(source)) {
    const [, columns] = source.shape;
    const data = yield* takeValues(source.data as Float64Array, rows, columns);
    return { data, shape: [rows.length, columns] } as Numbers as X;
  }
  const [{ columns, rowStart }, whole] = [X as SparseMatrix, source as SparseMatrix];
  const layout = { rows, from: whole.rowStart, to: rowStart };
  const index = yield* takeEntries(whole.index as Float64Array, layout);
  const value = yield* takeEntries(whole.value as Float64Array, layout);
  return { columns, rowStart, index, value } as Numbers as X;
}

/** Gives `X` the arrays with these names, which are copied when the first is read. */
function addLazyArrays<X extends Numbers>(X: Partial<X>, names: readonly (keyof X)[]): X {
  let packed: X | undefined;
  for (const name of names) {
    const get = () => (packed ??= runToCompletion(packSelection(X as X)))[name];
    Object.defineProperty(X, name, { get, enumerable: true });
  }
  return X as X;
}

/**
 * A selection of the rows of a matrix that nobody changes. Undefined unless X is a flat or sparse matrix of typed arrays.
 * @throws ERR_CONFIG for an invalid shape
 */
export function* selectMatrixRows(X: Numbers, selected: Int32Array): Steps<Numbers | undefined> {
  const { source, rows: outer } = findSource(X);
  const rows = outer ? ((yield* takeValues(outer as never, selected)) as never) : selected;
  if (isSparse(source)) {
    const { columns, index, value } = source;
    const rowStart =
      isNumberArray(index) && isNumberArray(value) && (yield* takeRowStarts(source, rows));
    if (!rowStart) return undefined;
    const part = addLazyArrays<SparseMatrix>({ columns, rowStart }, ['index', 'value']);
    return markSelection(part, { source, rows });
  }
  if (!isFlat(source) || !isNumberArray(source.data)) return undefined;
  checkShape(source);
  const part = addLazyArrays<FlatMatrix>({ shape: [rows.length, source.shape[1]] }, ['data']);
  return markSelection(part, { source, rows });
}
