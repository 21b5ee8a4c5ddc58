// The cells of a caller's rows as hashes, by which splits find the copies of a row (models/splits/copies.ts). A split comes
// before any fit, so the columns that a fit would drop are left out here.
import { isDate } from '../../../base/built-ins.ts';
import { findColumnIndex, foldName } from '../../../base/column-names.ts';
import { lowerBound } from '../../../base/lists.ts';
import { mix } from '../../../base/mix.ts';
import { cellCost, forEachInSteps, mapInSteps, type Steps } from '../../../base/steps.ts';
import { parseDate } from '../../../data/cells/dates.ts';
import { toRecord } from '../../../data/cells/records.ts';
import { isList, isRecord, toCell, toNumber } from '../../../data/cells/values.ts';
import { isRowIdName } from '../../../data/table/names.ts';
import type { RowCells } from '../../../models/splits/attributes.ts';
import { drawProbeRows, mayHaveCopies } from '../../../models/splits/copies.ts';
import { countStoredNumbers, isSparse, readDenseRow, type Numbers } from '../inputs/matrix.ts';
import { isRows } from '../inputs/rows.ts';
import { countRows, measureRowCost, type Data } from '../inputs/selection.ts';
import { createRowReader } from '../tables/chunk.ts';
import { isDataTable, tableInternals, type DataTable } from '../tables/data-table.ts';

type VisitCell = (column: number, cell: unknown) => void;
type Visit = (row: number, visit: VisitCell) => void;

const float = new Float64Array(1);
const floatWords = new Int32Array(float.buffer);

function hashNumber(value: number): number {
  float[0] = value || 0;
  return Number.isNaN(value) ? 1 : mix(mix(0, floatWords[0]!), floatWords[1]!);
}

function hashText(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return hash;
}

/** Deeper values are not compared: objects may refer to each other. */
const depthMax = 4;
/** A string of so many words is a text, whose words are columns. A shorter one may be a category. */
const textWordsMin = 5;

/** A cell, a list or an object as one hash. */
function hashValue(value: unknown, depth = 0): number {
  const cell = toCell(value) ?? '';
  if (typeof cell === 'number' || isDate(cell)) return hashNumber(Number(cell));
  if (typeof cell !== 'object') return hashText((cell as string).toString());
  const items = depth < depthMax ? Object.values(cell) : [];
  return items.reduce((hash: number, item) => mix(hash, hashValue(item, depth + 1)), 1);
}

/** A cell as `RowCells.visit` has it. A number's leading digits are those of the upper half of a float32. */
function hashHalves(cell: unknown): number {
  const number = typeof cell === 'string' ? toNumber(cell) : cell;
  if (typeof number !== 'number' || Number.isNaN(number)) return hashValue(cell) << 16;
  float[0] = number || 0;
  const [low, high] = [floatWords[0]!, floatWords[1]!];
  return (mix(0, high >>> 13) << 16) | (mix(mix(0, low), high << 19) >>> 16);
}

/** Visits a cell as the column `column`; a list or a text as several. */
function visitValue(column: number, cell: unknown, visit: VisitCell): void {
  if (isList(cell)) {
    for (let i = 0; i < cell.length; i++) visit(mix(column, 1) + i, cell[i]);
    return;
  }
  const words = typeof cell === 'string' && cell.includes(' ') ? cell.split(' ') : [];
  if (words.length < textWordsMin) visit(column, cell);
  else for (const word of words) visit(mix(column, hashText(word)), 1);
}

/** Visits the cells that a row has, by their dotted names. An item of a list that is no object is a single cell. */
function visitFields(row: unknown, visit: (name: string, cell: unknown) => void, path = ''): void {
  if (!isRecord(row) && path === '') return visit('', row);
  const record = toRecord(row as object);
  for (const key of Object.keys(record)) {
    const cell = toCell(record[key]) ?? '';
    const isNested = isRecord(cell) && path.split('.').length < depthMax;
    if (isNested) visitFields(cell, visit, `${path}${key}.`);
    else if (cell !== '') visit(path + key, cell);
  }
}

function openTable(table: DataTable): (row: number) => unknown {
  const chunks = tableInternals.get(table)!.listChunks();
  let rows = 0;
  const lastRows = chunks.map((chunk) => (rows += chunk.rows) - 1);
  const readers: ((row: number) => object)[] = [];
  return (row) => {
    const at = lowerBound(lastRows, row);
    const read = (readers[at] ??= createRowReader(chunks[at]!));
    return read(row - (lastRows[at]! + 1 - chunks[at]!.rows));
  };
}

const isCode = (cell: unknown) =>
  typeof cell === 'string' &&
  Number.isNaN(toNumber(cell)) &&
  Number.isNaN(parseDate(cell, { dayFirst: true }));

/** The columns that name or number the rows. Their values do not repeat, so they would hide all copies. */
function* findIdColumns(readRow: (row: number) => unknown, rows: number, cost: number) {
  const probed = yield* drawProbeRows(rows, { first: 0, last: rows });
  const columns = new Map<string, { hashes: number[]; offsets: Set<number>; isId: boolean }>();
  yield* forEachInSteps(probed.length, cost, (i) =>
    visitFields(readRow(probed[i]!), (name, cell) => {
      if (!columns.has(name))
        columns.set(name, { hashes: [], offsets: new Set(), isId: isRowIdName(name) });
      const column = columns.get(name)!;
      if (column.hashes.length === 0) column.isId ||= isCode(cell);
      column.hashes.push(hashValue(cell));
      if (column.offsets.size < 2) column.offsets.add(toNumber(cell) - probed[i]!);
    }),
  );
  const ids = new Set<string>();
  for (const [name, { hashes, offsets, isId }] of columns) {
    const countsUp = offsets.size === 1 && Number.isInteger([...offsets][0]);
    if ((isId || countsUp) && !mayHaveCopies(hashes, rows)) ids.add(name);
    yield;
  }
  return ids;
}

type TableChoice = Partial<Record<'drop' | 'columns', readonly string[]>>;

/** The option `table` of an estimator, of the first step of a pipeline that has one, or of the estimator that it wraps. */
function findTableOption(estimator: unknown): TableChoice | undefined {
  const { params } = Object(estimator) as { readonly params?: Record<string, unknown> };
  if (!params) return undefined;
  const key = Object.keys(params).find((name) => /^(\w+\.)*table$/.test(name) && params[name]);
  return key ? (params[key] as TableChoice) : findTableOption(params['estimator']);
}

/** `omitted`: the options that name the label, or columns of other roles. */
type ColumnChoice = { readonly omitted: readonly unknown[]; readonly estimator?: unknown };

/** Returns whether a fit uses a column. `names`: those of all columns, in the order of their numbers. */
function createColumnTest(names: readonly string[], { omitted, estimator }: ColumnChoice) {
  const table = findTableOption(estimator);
  const createTest = (list: unknown) => {
    const prefixes = [list]
      .flat(2)
      .filter((text) => typeof text === 'string')
      .map((text) => `${foldName(names[findColumnIndex(names, text)] ?? text)}.`);
    return (name: string) => prefixes.some((prefix) => `${foldName(name)}.`.startsWith(prefix));
  };
  const [isOmitted, isListed] = [createTest([omitted, table?.drop]), createTest(table?.columns)];
  return (name: string) => !isOmitted(name) && (table?.columns === undefined || isListed(name));
}

function* openRecords(X: DataTable | readonly unknown[], choice: ColumnChoice) {
  const readRow = isDataTable(X) ? openTable(X) : (row: number) => X[row];
  const first = Object(X.length > 0 && readRow(0)) as object;
  const cost = 4 * measureRowCost([first]);
  const ids = yield* findIdColumns(readRow, X.length, cost);
  const isChosen = createColumnTest(
    isDataTable(X) ? X.columns : Object.keys(toRecord(first)),
    choice,
  );
  const isUsed = (name: string) => !ids.has(name) && isChosen(name);
  /** The number of each column; −1 if it is not used. */
  const numbers = new Map<string, number>();
  const visit: Visit = (row, visitCell) =>
    visitFields(readRow(row), (name, cell) => {
      if (!numbers.has(name)) numbers.set(name, isUsed(name) ? numbers.size : -1);
      if (numbers.get(name)! >= 0) visitValue(numbers.get(name)!, cell, visitCell);
    });
  return { cost, visit };
}

function openMatrix(X: Numbers, choice: ColumnChoice) {
  const [isChosen, known] = [createColumnTest([], choice), new Map<number, boolean>()];
  const isUsed = (column: number) =>
    known.get(column) ?? known.set(column, isChosen(`${column}`)).get(column);
  const visit: Visit = (row, visitCell) => {
    if (isSparse(X)) {
      for (let at = X.rowStart[row]!; at < X.rowStart[row + 1]!; at++)
        if (X.value[at] !== 0 && isUsed(X.index[at]!)) visitCell(X.index[at]!, X.value[at]);
      return;
    }
    // A fit reports rows that are no lists of numbers.
    const values = readDenseRow(X, row) ?? [];
    for (let column = 0; column < values.length; column++) {
      const value = values[column]!;
      if (value !== 0 && isUsed(column)) visitCell(column, value);
    }
  };
  return { cost: cellCost * (1 + countStoredNumbers(X) / (countRows(X) || 1)), visit };
}

/** The cells of rows of any form. `labels`: those of the rows, if they are known. */
export function* openCallerCells(
  X: Data,
  { labels, ...choice }: ColumnChoice & { readonly labels: ArrayLike<unknown> | undefined },
): Steps<RowCells> {
  const isRecords = isDataTable(X) || isRows(X) || (Array.isArray(X) && !isList(X[0]));
  const { cost, visit } = isRecords
    ? yield* openRecords(X as DataTable | readonly unknown[], choice)
    : openMatrix(X, choice);
  // Sums, because the keys of objects come in any order.
  let [high, low] = [0, 0];
  const add: VisitCell = (column, value) => {
    const cell = hashValue(value);
    high = (high + mix(mix(1, column), cell)) >>> 0;
    low = (low + mix(mix(2, cell), column)) >>> 0;
  };
  return {
    cost,
    visit: (row, visitCell) => visit(row, (column, cell) => visitCell(column, hashHalves(cell))),
    hash(row) {
      high = low = 0;
      visit(row, add);
      return high * 2 ** 21 + (low >>> 11);
    },
    readLabels: () => mapInSteps(countRows(X), cellCost, (row) => hashValue(labels?.[row])),
  };
}
