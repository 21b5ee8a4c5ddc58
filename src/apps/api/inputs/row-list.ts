// Cross-validation, searches and pipelines go through their rows several times, and in any order. They keep a
// table that is no list as one, in memory.
import { isDate, isMap, isSet } from '../../../base/built-ins.ts';
import { isMatrix, type AnyRow } from './rows.ts';
import { countStoredNumbers, type Numbers } from './matrix.ts';
import { forEachRow } from '../tables/sources.ts';
import { isPlain, toRecord, listGetters } from '../../../data/cells/records.ts';
import { isRecord, isList } from '../../../data/cells/values.ts';
import { resolveOptions } from '../options/resolve-options.ts';
import { parseRowValues, type RowValues, type MetadataOptions } from './row-values.ts';
import { metadataKeys } from './roles.ts';
import { findInputColumn, readRowValues } from './selection.ts';
import { isDataTable } from '../tables/data-table.ts';
import { checkSignal, type AbortOptions } from '../options/abort-options.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { runToCompletion, type Steps } from '../../../base/steps.ts';
import { captureData, captureLabels, captureRows, captureRowOptions } from './capture-input.ts';
import { limits } from '../../../base/limits.ts';
import { attempt } from '../../../base/attempt.ts';

/**
 * A copy of a row or a cell, because a source may reuse its objects and buffers for all rows. `seen`: the copies so far, for
 * objects that refer to each other.
 */
function copyValue(value: unknown, seen: Map<object, unknown>): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (seen.has(value)) return seen.get(value);
  if (isDate(value)) return new Date(value);
  if (isSet(value)) return new Set(value);
  // The `slice` of a Buffer would not copy.
  if (ArrayBuffer.isView(value) && 'length' in value) return Uint8Array.prototype.slice.call(value);
  if (isMap(value)) return new Map(value);
  if (!Array.isArray(value) && !isPlain(value) && !(seen.size === 0 && isTransparent(value)))
    return value;
  const copy = (
    Array.isArray(value)
      ? value.slice()
      : Object.setPrototypeOf({ ...value }, Object.getPrototypeOf(value) as object | null)
  ) as Record<string, unknown>;
  seen.set(value, copy);
  for (const key of Array.isArray(copy) ? copy.keys() : Object.keys(copy))
    copy[key] = copyValue(copy[key], seen);
  return copy;
}

/**
 * True if an instance has its columns in its own fields. Others, as of an ORM, may have hidden state, and are kept as they
 * are. So are nested instances, whose fields may lead anywhere.
 */
const isTransparent = (row: object): boolean =>
  !('toJSON' in row) && listGetters(row).length === 0 && toRecord(row) === row;

/** Calls `use` with rows of numbers, a DataTable or a list of objects: at once if `X` is one of these. */
export async function withRowList<T>(
  X: unknown,
  signal: AbortSignal | undefined,
  use: (rows: Numbers | readonly AnyRow[]) => T | Promise<T>,
): Promise<T> {
  checkSignal(signal, X);
  if (Array.isArray(X) || isDataTable(X) || isMatrix(X)) return use(X as Numbers);
  const rows: unknown[] = [];
  await forEachRow(X as object, signal, (row) => {
    const copy = copyValue(row, new Map());
    rows.push(copy);
    return isRecord(copy) ? Object.keys(copy).length : 1;
  });
  return use(rows as AnyRow[]);
}

/** False for a list, a matrix or a DataTable that is too long to read before a call returns. */
export function isShort(X: unknown): boolean {
  if (isDataTable(X)) return X.length * X.columns.length <= limits.capturedCells;
  if (isList(X)) {
    const first: unknown = X[0];
    const width = isList(first) ? first.length : isRecord(first) ? Object.keys(first).length : 1;
    return X.length * width <= limits.capturedCells;
  }
  return !attempt(() => isMatrix(X) && countStoredNumbers(X) > limits.capturedCells);
}

/** Runs steps that read `X`: at once if it is short, and else in time slices. `X` must be captured, or documented as not. */
export const readInSlices = <T>(
  X: unknown,
  steps: Steps<T>,
  signal: AbortSignal | undefined,
): T | Promise<T> => (isShort(X) ? runToCompletion(steps) : runCooperatively(steps, signal));

type RowList = Numbers | readonly AnyRow[];

/** For the models that run on the calling thread: computes a result from the rows as they are at the call. */
export const computeFromRows = <T>(
  X: unknown,
  signal: AbortSignal | undefined,
  compute: (rows: RowList) => Steps<T>,
): Promise<T> =>
  withRowList(X, signal, (rows) => {
    if (isShort(rows)) return runToCompletion(compute(rows));
    const flat = captureData(rows);
    if (flat !== rows) return runCooperatively(compute(flat), signal);
    const steps = captureRows(rows);
    return runCooperatively(
      (function* () {
        return yield* compute(yield* steps);
      })(),
      signal,
    );
  });

/**
 * `withRowList` for a call that reads its data many times. It captures them, unless the estimator has `copy: false`.
 * `isPrivate`: no user's code gets them, so a long list of numeric rows becomes a flat matrix.
 */
export async function withCapturedRows<Y, T>(
  estimator: { readonly params?: unknown },
  { X, y, signal, isPrivate }: Readonly<{ X: unknown; y: Y; isPrivate?: boolean }> & AbortOptions,
  use: (rows: RowList, y: Y) => T | Promise<T>,
): Promise<T> {
  checkSignal(signal, X);
  const params = Object.entries(estimator.params ?? {});
  const copy = !params.some(([name, value]) => /^(\w+\.)*copy$/.test(name) && value === false);
  const labels = captureLabels(y, { copy });
  const rows = !copy
    ? X
    : isShort(X)
      ? runToCompletion(captureRows(X))
      : await runCooperatively(captureRows(isPrivate ? captureData(X, { isPrivate }) : X), signal);
  return withRowList(rows, signal, (list) => use(list, (findInputColumn(list, y) ?? labels) as Y));
}

/** Calls `use` with the rows to score, and with the weights or the groups of `options`, whichever is `role`. */
export async function withScoringValues<X, T>(
  X: X,
  [options, role]: readonly [MetadataOptions, 'sampleWeight' | 'groups'],
  use: (rows: X, values: RowValues) => Promise<T>,
): Promise<T> {
  const resolved = resolveOptions('score', options, { ...metadataKeys, signal: true });
  const given = { [role]: resolved?.[role] };
  // Groups take much longer to parse than to copy.
  if (typeof given[role] !== 'string' && (role === 'sampleWeight' || isShort(given[role])))
    return use(X, runToCompletion(parseRowValues(given)));
  const captured = captureRowOptions(given);
  return computeFromRows(X, resolved.signal, function* (rows) {
    return use(rows as X, yield* readRowValues(rows, captured));
  });
}
