// Selects rows and columns of the lists and matrices that splits, folds and pipelines work on.
import { formatTruncatedList } from '../../../base/lists.ts';
import type { Row } from '../../../models/anywhere/cells.ts';
import { lookUpColumn, toRecord } from '../../../data/cells/records.ts';
import { isRecord, toCell, toNumber, isList } from '../../../data/cells/values.ts';
import { configError, throwConfigError } from '../../../base/errors.ts';
import { isNumberArray } from './caller-arrays.ts';
import { selectMatrixRows, takeValues } from './pack-rows.ts';
import { findSource } from './row-selection.ts';
import { openList } from '../tables/sources.ts';
import type { LabelList } from './labels.ts';
import {
  countMatrixRows,
  takeRows,
  type Numbers,
  isFlat,
  isSparse,
  isFlatMatrix,
} from './matrix.ts';
import { isRows, type AnyRow, isMatrix } from './rows.ts';
import {
  checkRowCount,
  parseRowValues,
  type RowValues,
  type MetadataOptions,
} from './row-values.ts';
import { attempt } from '../../../base/attempt.ts';
import { isWeight } from '../../../engine/dataset/rows/row-values.ts';
import { isDataTable, tableInternals, type DataTable } from '../tables/data-table.ts';
import { mapInSteps, cellCost, toSteps, type Steps } from '../../../base/steps.ts';
import { findColumnName } from '../../../base/column-names.ts';

export type Data = Numbers | readonly AnyRow[] | DataTable;
export type Target = string | LabelList;

export const countRows = (X: Data) => (isDataTable(X) || isRows(X) ? X.length : countMatrixRows(X));

/** The cost of copying one of these rows, for `mapInSteps`. */
export const measureRowCost = (rows: readonly object[]): number =>
  cellCost * (4 + Object.keys(rows[0] ?? {}).length);

/** Values of a column, or the given list. */
export function* readValues<T>(
  X: Data,
  source: string | ArrayLike<T>,
  option: string,
): Steps<readonly unknown[]> {
  const n = countRows(X);
  if (typeof source !== 'string') {
    if (source.length !== n) throw configError(`${option} must have ${n} values`, source.length);
    const cells = isList(source) ? source : Array.from(source);
    return yield* mapInSteps(n, cellCost, (row) => toCell(cells[row]));
  }
  if (isDataTable(X)) return yield* tableInternals.get(X)!.readColumn(source);
  if (!isRows(X)) throw configError(`${option} must have a value for each row`, source);
  const name = requireInputColumn(X, source, option);
  return yield* mapInSteps(n, cellCost, (row) => lookUpColumn(X[row] as Row, name));
}

/** The metadata that options give the rows. @throws ERR_CONFIG */
export function* readRowValues(
  X: Data,
  options: Parameters<typeof parseRowValues>[0],
): Steps<RowValues> {
  const values = yield* parseRowValues(
    { ...options, isColumn: (name) => hasColumn(X, name) },
    (name, option) => readValues(X, name, option),
  );
  checkRowCount(values, countRows(X));
  return values;
}

/** The column of a list of rows or a DataTable that an option names, as they spell it. */
export function findInputColumn(X: unknown, text: unknown): string | undefined {
  if (typeof text !== 'string') return undefined;
  if (isDataTable(X)) return findColumnName(X.columns, text);
  if (!Array.isArray(X) || !isRows(X)) return undefined;
  if (X.some((row) => isRecord(row) && lookUpColumn(row, text) !== undefined)) return text;
  return isRecord(X[0]) ? findColumnName(Object.keys(toRecord(X[0])), text) : undefined;
}

/** `findInputColumn`. @throws ERR_CONFIG if the rows lack the column */
export function requireInputColumn(X: Data, text: string, option: string): string {
  const name = findInputColumn(X, text);
  if (name !== undefined) return name;
  const first: unknown = Array.isArray(X) ? X[0] : undefined;
  const names = isDataTable(X) ? X.columns : isRecord(first) ? Object.keys(toRecord(first)) : [];
  const known = names.length > 0 ? `: ${formatTruncatedList(names, 50)}` : '';
  throw configError(`${option} must name a column of the rows${known}`, text);
}

export const hasColumn = (X: unknown, name: unknown): name is string =>
  findInputColumn(X, name) !== undefined;

/** Unlike `isMatrix`, this takes anything, as users' own pipeline steps may. */
const isNumbers = (X: unknown): X is Numbers => attempt(() => isMatrix(X)) === true;

/** True if an option names a column by its number. */
export const isPosition = (name: unknown): boolean =>
  (typeof name === 'string' || typeof name === 'number') && /^\d+$/.test(String(name));

/** True if a list or a matrix lacks a column. The columns of other tables are not known before they are read. */
export const lacksColumn = (X: unknown, name: unknown): boolean =>
  !isPosition(name) &&
  (isNumbers(X) || ((Array.isArray(X) || isDataTable(X)) && !hasColumn(X, name)));

/** @throws ERR_CONFIG if a transformer has changed the number of rows, and they have lists of metadata */
export function checkRowsKept(output: unknown, metadata: MetadataOptions): void {
  if (!Array.isArray(output) && !isDataTable(output) && !isNumbers(output)) return;
  const count = (list: unknown) =>
    isFlatMatrix(list) ? list.shape[0] : isList(list) && list.length;
  const expected = [false, countRows(output as Data)];
  if (Object.values(metadata).every((list) => expected.includes(count(list)))) return;
  const rule =
    'a step of the pipeline changes the number of rows, so their weights, groups and times no longer match them';
  throwConfigError(`${rule}: filter or resample the rows before the pipeline`);
}

function readMatrixColumn(matrix: Numbers, column: number): Steps<readonly unknown[]> {
  const { source: X, rows } = findSource(matrix);
  return mapInSteps(countRows(matrix), cellCost, (i) => {
    const row = rows?.[i] ?? i;
    if (isFlat(X)) return X.data[row * X.shape[1] + column];
    if (!isSparse(X)) return X[row]![column];
    for (let entry = X.rowStart[row]!; entry < X.rowStart[row + 1]!; entry++) {
      if (X.index[entry] === column) return X.value[entry];
    }
    return 0;
  });
}

/**
 * The weights, groups and times in the columns that an estimator's options name. Its fit reports invalid ones, so here an invalid
 * weight is 0, and a row without a group stands alone.
 */
export function* readRoleColumns(
  X: unknown,
  { sampleWeight: weights, groups: group, time }: MetadataOptions,
): Steps<MetadataOptions> {
  const read = (name: unknown) => {
    if (hasColumn(X, name)) return readValues(X as Data, name, name);
    return isPosition(name) && isNumbers(X)
      ? readMatrixColumn(X, Number(name))
      : toSteps(undefined);
  };
  const sampleWeight = (yield* read(weights))?.map((cell) =>
    isWeight(toNumber(cell)) ? toNumber(cell) : 0,
  );
  const groups = (yield* read(group))?.map((cell, row) => cell ?? `\0${row}`) as
    | string[]
    | undefined;
  return {
    ...(sampleWeight?.some(Boolean) && { sampleWeight }),
    ...(groups && { groups }),
    ...(hasColumn(X, time) && { time }),
  };
}

/** Removes a column from a row. The column may be nested, as in `size.width`. */
function omitColumn(row: Row, column: string): Row {
  const others = Object.entries(toRecord(row)).filter(([name]) => name !== column);
  return Object.fromEntries(
    others.map(([name, cell]: [string, unknown]) => {
      const isParent = isRecord(cell) && column.startsWith(`${name}.`);
      return [name, isParent ? omitColumn(cell as Row, column.slice(name.length + 1)) : cell];
    }),
  ) as Row;
}

/** The rows without those of `columns` that they have. */
export function* omitColumns<T>(X: T, columns: readonly unknown[]): Steps<T> {
  const present = columns.flatMap((name) => findInputColumn(X, name) ?? []);
  if (present.length === 0) return X;
  if (isDataTable(X)) return X.drop(present) as T;
  const rows = X as Row[];
  const narrow = yield* mapInSteps(rows.length, measureRowCost(rows), (row) =>
    present.reduce(omitColumn, rows[row]!),
  );
  return narrow as T;
}

function* selectLabels(y: Target | undefined, rows: Int32Array) {
  if (typeof y !== 'object') return y;
  const { read } = openList(y);
  return (yield* mapInSteps(rows.length, 4, (i) => read(rows[i]!))) as LabelList;
}

/** The rows and labels of one side of a split. */
export type RowSubset = { readonly X: Data; readonly y: Target | undefined };

export function* selectRows(X: Data, y: Target | undefined, rows: Int32Array): Steps<RowSubset> {
  const taken = isDataTable(X)
    ? tableInternals.get(X)!.take(rows)
    : yield* (
        isRows(X) ? mapInSteps(rows.length, 4, (i) => X[rows[i]!]!) : takeRows(X, rows)
      ) as Steps<Data>;
  return { X: taken, y: yield* selectLabels(y, rows) };
}

/** Like `selectRows`, but a matrix of typed arrays is not copied. Undefined for other data. */
export function* selectMatrixPart(
  X: Data,
  y: Target | undefined,
  rows: Int32Array,
): Steps<RowSubset | undefined> {
  const part = isDataTable(X) || isRows(X) ? undefined : yield* selectMatrixRows(X, rows);
  const isTyped = typeof y === 'object' && isNumberArray(y);
  return (
    part && { X: part, y: isTyped ? yield* takeValues(y, rows) : yield* selectLabels(y, rows) }
  );
}
