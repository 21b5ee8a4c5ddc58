// Copies some rows of typed arrays into typed arrays of the same kinds, without an object or a boxed number for each row.
import { isNumberArray } from './caller-arrays.ts';
import { checkShape, isFlat, isSparse, type Numbers, type SparseMatrix } from './matrix.ts';
import { forEachRange, type Steps } from '../../../base/steps.ts';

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

/** Undefined if `rowStart` is invalid. */
function* packSparseRows(
  X: SparseMatrix & Record<'index' | 'value', Float64Array>,
  rows: Int32Array,
) {
  const entries = Math.min(X.index.length, X.value.length);
  const rowStart = new Int32Array(rows.length + 1);
  for (let i = 0; i < rows.length; i++) {
    const from = X.rowStart[rows[i]!]!;
    const to = X.rowStart[rows[i]! + 1]!;
    if (!(from >= 0 && from <= to && to <= entries)) return undefined;
    rowStart[i + 1] = rowStart[i]! + to - from;
  }
  const layout = { rows, from: X.rowStart, to: rowStart };
  return {
    columns: X.columns,
    rowStart,
    index: yield* takeEntries(X.index, layout),
    value: yield* takeEntries(X.value, layout),
  };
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

/** Undefined unless X is a flat or sparse matrix of typed arrays. @throws ERR_CONFIG for an invalid shape */
export function* packRows(X: Numbers, rows: Int32Array): Steps<Numbers | undefined> {
  if (isSparse(X)) {
    const { columns, rowStart, index, value } = X;
    const isTyped = isNumberArray(index) && isNumberArray(value);
    return isTyped ? yield* packSparseRows({ columns, rowStart, index, value }, rows) : undefined;
  }
  if (!isFlat(X) || !isNumberArray(X.data)) return undefined;
  checkShape(X);
  return { data: yield* takeValues(X.data, rows, X.shape[1]), shape: [rows.length, X.shape[1]] };
}
