// Cross-validation, searches and pipelines go through their rows several times, and in any order. They keep a
// table that is no list as one, in memory.
import { isDate, isMap, isSet } from '../../../base/built-ins.ts';
import { isMatrix, type AnyRow } from './rows.ts';
import type { Numbers } from './matrix.ts';
import { forEachRow } from '../tables/sources.ts';
import { isPlain, toRecord, listGetters } from '../../../data/cells/records.ts';
import { isRecord } from '../../../data/cells/values.ts';
import { resolveOptions } from '../options/resolve-options.ts';
import { findRowValues, parseRowValues, type RowValues, type WeightOptions } from './row-values.ts';
import { readRowValues } from './selection.ts';
import { isDataTable } from '../tables/data-table.ts';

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
  if (Array.isArray(X) || isDataTable(X) || isMatrix(X)) return use(X as Numbers);
  const rows: unknown[] = [];
  await forEachRow(X as object, signal, (row) => {
    const copy = copyValue(row, new Map());
    rows.push(copy);
    return isRecord(copy) ? Object.keys(copy).length : 1;
  });
  return use(rows as AnyRow[]);
}

/** Calls `use` with the rows to score, and with their values: those that they carry, and the weights of `options`. */
export async function withScoringValues<X, T>(
  X: X,
  options: WeightOptions,
  use: (rows: X, values: RowValues) => Promise<T>,
): Promise<T> {
  const { sampleWeight } = { ...resolveOptions('score', options, { sampleWeight: true }) };
  return typeof sampleWeight === 'string'
    ? withRowList(X, undefined, (rows) => use(rows as X, readRowValues(rows, { sampleWeight })))
    : use(X, { ...findRowValues(X), ...parseRowValues({ sampleWeight }) });
}
