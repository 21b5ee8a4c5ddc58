// A call reads arrays as they were at the call, so it copies them before it returns. Checks and conversions, which take
// much longer, follow in time slices. Row objects and streams are not copied here: tables/collect.ts reads them.
import { attempt } from '../../../base/attempt.ts';
import { limits } from '../../../base/limits.ts';
import { copyFloats } from '../../../base/lists.ts';
import { isFloat32Array, isInt32Array } from '../../../base/built-ins.ts';
import { isPlain } from '../../../data/cells/records.ts';
import { isList } from '../../../data/cells/values.ts';
import { copyArray, isFloats } from './caller-arrays.ts';
import type { InputData } from './input-types.ts';
import {
  copyMatrix,
  countStoredNumbers,
  flattenRows,
  isFlat,
  isFlatMatrix,
  isSparse,
  type FlatMatrix,
  type Matrix,
  type Numbers,
} from './matrix.ts';
import { isMatrix } from './rows.ts';
import { isArrowBatch } from '../tables/arrow.ts';
import { isStream } from '../tables/sources.ts';
import { metadataKeys } from './roles.ts';
import { mapInSteps, cellCost, toSteps, type Steps } from '../../../base/steps.ts';
import { copyOptions } from '../options/resolve-options.ts';
import { startSlice } from '../../../base/run-cooperatively.ts';

/** `isPrivate`: no user's code gets the copy, so a large matrix goes to memory that workers can read. */
type CopyOption = Readonly<Partial<Record<'copy' | 'isPrivate', boolean | undefined>>>;

/** Copies that only the library holds. A nested call need not copy them again. */
const captured = new WeakSet<object>();

/** Copies the lists of an object of arrays. Its getters do not run, since their columns may be unused. */
function copyColumns(columns: object): object {
  const fields: PropertyDescriptorMap = Object.getOwnPropertyDescriptors(columns);
  for (const field of Object.values(fields)) {
    if (isList(field.value)) field.value = copyArray(field.value);
  }
  return Object.defineProperties({}, fields);
}

function copyData(data: object, isShared: boolean): object {
  if (isList(data)) return copyArray(data);
  if (isStream(data) || isArrowBatch(data)) return data;
  if (isMatrix(data)) return copyMatrix(data, isShared);
  return isPlain(data) ? copyColumns(data) : data;
}

/** A list of labels, or an object of such lists, as it is now. Any other value is returned as it is. */
export function captureLabels<Labels>(labels: Labels, { copy }: CopyOption = {}): Labels {
  if (copy === false || typeof labels !== 'object' || labels === null) return labels;
  startSlice();
  return (
    isList(labels) ? copyArray(labels) : isPlain(labels) ? copyColumns(labels) : labels
  ) as Labels;
}

/** The arrays of a call's data as they are now. A list of numeric rows becomes a flat matrix. */
export function captureData<Data>(data: Data, { copy, isPrivate }: CopyOption = {}): Data {
  if (copy === false || typeof data !== 'object' || data === null || captured.has(data))
    return data;
  startSlice();
  const isRowList = Array.isArray(data) && typeof data[0] === 'object' && isMatrix(data);
  const isShared =
    isPrivate === true &&
    attempt(() => isMatrix(data) && countStoredNumbers(data) > limits.capturedNumbers) === true;
  // Invalid rows are left to the loader, which reports their place.
  const result = isRowList ? (flattenRows(data, isShared) ?? data) : copyData(data, isShared);
  if (result === data) return data;
  captured.add(result);
  return result as Data;
}

/** True for a matrix that needs a copy, and loses nothing if that copy is made in a host's memory. */
export const canCaptureInHost = (X: Numbers, { copy }: CopyOption): boolean =>
  copy !== false &&
  !captured.has(X) &&
  (isSparse(X)
    ? isInt32Array(X.index) && isFloat32Array(X.value)
    : isFlat(X) && isFloat32Array(X.data));

/** Marks data that nobody changes, so that it is never copied. */
export const markCaptured = (data: object): void => void captured.add(data);

/** Returns `copy`, a shallow one, which is captured if `original` is. */
export function keepCaptured<Copy>(original: unknown, copy: Copy): Copy {
  if (captured.has(original as object)) captured.add(copy as object);
  return copy;
}

export const captureInput = (input: InputData, options?: CopyOption): InputData => ({
  ...input,
  X: captureData(input.X, options),
  y: captureLabels(input.y, options),
  ...(input.targets && { targets: captureLabels(input.targets, options) }),
});

/** Captures a list of rows in one array, which is fast, and returns the steps that make a list of the same kind from it. */
function captureRowList(rows: Matrix): Steps<Matrix> {
  startSlice();
  const { constructor } = rows[0]!;
  const isUniform =
    (Array.isArray(rows[0]) || isFloats(rows[0])) &&
    rows.every((row) => row?.constructor === constructor);
  const flat = isUniform ? flattenRows(rows) : undefined;
  if (flat === undefined) return toSteps(copyMatrix(rows) as Matrix);
  const [data, [count, columns], isTyped] = [
    flat.data as Float64Array,
    flat.shape,
    isFloats(rows[0]),
  ];
  return mapInSteps(count, cellCost * columns, (row) =>
    isTyped
      ? data.slice(row * columns, (row + 1) * columns)
      : copyFloats(data, row * columns, columns),
  );
}

/** Like `captureData`, but the steps return rows of the same form, since a user's estimator or scorer may get them. */
export function captureRows<X>(X: X): Steps<X> {
  if (!Array.isArray(X) || !isList(X[0]) || captured.has(X)) return toSteps(captureData(X));
  const steps = captureRowList(X as Matrix);
  return (function* () {
    const rows = yield* steps;
    captured.add(rows);
    return rows as X;
  })();
}

/** Base margins may be a matrix. */
function copyList(list: readonly unknown[] | FlatMatrix): object {
  if (isFlatMatrix(list)) return copyMatrix(list);
  if (!isList(list[0])) return copyArray(list);
  return (
    (list[0].length > 0 && flattenRows(list as Matrix)) ||
    Array.from(list, (row) => (isList(row) ? copyArray(row) : row))
  );
}

/** The options of a call, with their lists of metadata as they are now. */
export function captureRowOptions<Options extends object>(options: Options): Options {
  const lists = Object.entries(options ?? {}).filter(
    ([name, value]) =>
      (name in metadataKeys || name === 'group') && (isList(value) || isFlatMatrix(value)),
  );
  if (lists.length === 0) return options;
  startSlice();
  const copies = Object.fromEntries(
    lists.map(([name, list]) => [name, copyList(list as unknown[])]),
  );
  return copyOptions(options, { ...options, ...copies });
}
