// Detects tables that do not have one sample per line. Each layout has a function that recognises it from the first
// lines and returns a rewriter for all lines (tables/layouts.ts):
//
//     lists     6,51 38 38 …,Training           a column for each number of a cell
//     pivot     North,Bread,Q1,10 · ,,Q2,11     empty cells repeat the value above
//     turned    gene,S0,S1 · GENE0,4.3,1.2      columns become rows
//     quoted    "age,city" · "34,Rome"          each quoted line is split into cells
import { SystemError } from '../../base/errors.ts';
import { isVectorText, LONG_VECTOR, splitVectorText } from '../cells/lists.ts';
import { detectSplitRole } from '../convert/splits.ts';
import { isTotalName, SUBTOTAL } from './footer.ts';
import { isNumber, isText, splitCells, selectFilledCells, type CellRows } from './cells.ts';
import type { Dialect } from './dialect.ts';
import type { ProbeTask } from '../tasks.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import { isMissing } from '../missing.ts';

type WriteRow = (cells: readonly (string | undefined)[]) => void;

/** A streaming rewrite of a table: takes the cells of each line, and writes rows. */
export type TableRewriter = {
  readonly was: string;
  /** Names of the columns; empty if the table has none. 'first': they are the first row that the rewriter writes. */
  readonly names: readonly string[] | 'first';
  readonly notes: readonly string[];
  /** The layout is a guess that could be wrong. */
  readonly doubt?: boolean;
  /** Number of the first line to take, from 1. */
  readonly firstLine: number;
  take(cells: readonly string[], write: WriteRow, line: number): void;
  /** Returns notes on cells that are left out. */
  end?(write: WriteRow): readonly string[] | undefined;
};

/** Image bytes in hexadecimal. The minimum length excludes checksums. */
const BYTES = /^(?:0x|\\x)?((?:[\da-f]{2}){65,})$/i;

/** Splits a cell into numbers: a vector (cells/lists.ts) or hex bytes (`332626…`). Empty for any other cell. */
function splitNumberCell(cell: string): readonly string[] {
  const bytes = BYTES.exec(cell)?.[1];
  return Array.from(
    bytes === undefined ? (splitVectorText(cell.trim()) ?? []) : Buffer.from(bytes, 'hex'),
    String,
  );
}

/**
 * Finds the first column whose cells are lists of equal length. Up to half of the cells may be missing. For a trained
 * model, whose columns are `known`, it is a column whose items the model has.
 */
function findLists({ names, rows }: Dialect, { names: known, scalars = [] }: ProbeTask) {
  const modelColumns = new Set(known);
  for (const column of rows[0]?.keys() ?? []) {
    const name = names[column];
    const isVector = modelColumns.has(`${name}.0`) && !names.includes(`${name}.0`);
    if (
      name !== undefined &&
      (modelColumns.has(name) || scalars.some((text) => text.toLowerCase() === name.toLowerCase()))
    )
      continue;
    const cells = selectFilledCells(rows, column);
    const [first = ''] = cells;
    const count = splitNumberCell(first).length;
    const isLong = name === undefined ? count >= LONG_VECTOR : isVectorText(first, count);
    if (isVector && count > 0) return { column, count };
    // The elements come first, so a position such as --label 2 would name one of them, not the file's column.
    const isShifted = (text: string) =>
      /^\d+$/.test(text) && Number(text) < Math.min(count, names.length);
    if (/^\s*[[{(]/.test(first) && scalars.some(isShifted)) continue;
    if (!isLong || 2 * cells.length < rows.length) continue;
    if (cells.every((cell) => splitNumberCell(cell).length === count)) return { column, count };
  }
  return undefined;
}

/** The column that gives each row's split (Training, PublicTest), or −1. */
const findSplitColumn = (rows: CellRows): number =>
  (rows[0] ?? []).findIndex((_, column) => {
    const cells = selectFilledCells(rows, column);
    return cells.length > 0 && cells.every((cell) => detectSplitRole(cell) !== undefined);
  });

function detectListLayout(dialect: Dialect, task: ProbeTask): TableRewriter | undefined {
  const { names, rows, columns, first } = dialect;
  const list = findLists(dialect, task);
  if (first === undefined || list === undefined) return undefined;
  const { column, count } = list;
  const splitColumn = findSplitColumn(rows);
  const others = upTo(columns).filter((i) => i !== column && i !== splitColumn);
  const columnName = (at: number) => names[at] ?? String(at);
  const numbered = upTo(count).map((i) => `${columnName(column)}.${i}`);
  const splitNote = `"${columnName(splitColumn)}" marks the dataset split and is dropped`;
  const listNote = `the ${count} numbers in each cell of "${columnName(column)}" become one column each`;
  return {
    was: 'a table of lists',
    names: [...numbered, ...others.map(columnName)],
    notes: splitColumn < 0 ? [listNote] : [listNote, splitNote],
    firstLine: first.number,
    take(cells, write) {
      const numbers = splitNumberCell(cells[column] ?? '');
      const values = numbered.map((_, i) => (numbers.length === count ? numbers[i] : ''));
      write([...values, ...others.map((i) => cells[i])]);
    },
  };
}

/** Minimum number of rows or columns to detect a layout; fewer may match by chance. */
const MIN_EXTENT = 8;

/** Number of leading group columns: each has a value only in the first row of a group, as in a pivot table. */
function countGroupColumns(rows: CellRows): number {
  let groupColumns = 0;
  for (let before: readonly boolean[] = []; ; groupColumns++) {
    const filled = rows.map((row) => (row[groupColumns] ?? '') !== '');
    const count = filled.filter(Boolean).length;
    // A new outer group must also start a new inner group.
    const isInner = before.every((begins, i) => !begins || filled[i]);
    if (filled[0] !== true || !isInner || 2 * count > rows.length) {
      return count === rows.length ? groupColumns : 0;
    }
    before = filled;
  }
}

/**
 * True if a column's empty cells continue a group of rows, rather than being missing values. The next column decides:
 * its values must be distinct within each group, and either ascend or recur in other groups.
 */
function areGroups(rows: CellRows, groupColumns: number): boolean {
  const groups: string[][] = [];
  for (const row of rows) {
    if ((row[groupColumns - 1] ?? '') !== '') groups.push([]);
    groups.at(-1)?.push(row[groupColumns] ?? '');
  }
  const all = groups.flat();
  const ascend = groups.every((group) => group.every((cell, i) => i === 0 || cell > group[i - 1]!));
  return (
    groups.every((group) => new Set(group).size === group.length) &&
    (ascend || 2 * new Set(all).size <= all.length)
  );
}

/** Detects empty cells that repeat the value above them, as in a pivot table. */
export function detectPivotLayout({ rows: all, names, first }: Dialect): TableRewriter | undefined {
  const isSum = (cell: string) => isTotalName(cell) || SUBTOTAL.test(cell);
  const rows = all.filter((row) => !row.some(isSum));
  const groupColumns = rows.length < MIN_EXTENT ? 0 : countGroupColumns(rows);
  if (groupColumns === 0 || first === undefined || !areGroups(rows, groupColumns)) return undefined;
  const columns = upTo(groupColumns).map((at) => names[at] || `column ${at}`);
  let above: readonly string[] = [];
  return {
    was: 'a pivot table',
    names,
    notes: [
      `${columns.join(', ')}: empty cells are filled with the value above, as in a pivot table`,
    ],
    doubt: true,
    firstLine: first.number,
    take(cells, write) {
      // Fill down only to the left of the first value: a new outer group resets the inner ones.
      const begin = cells.findIndex((cell) => cell !== '');
      const row = cells.map((cell, at) =>
        at < Math.min(begin, groupColumns) ? (above[at] ?? '') : cell,
      );
      if (begin >= 0) above = row;
      write(row);
    },
  };
}

/** In a transposed table of numbers, the index of the row that gives each column's class; otherwise −1. */
function findClassRow(all: CellRows): number {
  const classRow = all.findIndex((row) => row.length > 1 && row.every(isText));
  const texts = all[classRow]?.slice(1) ?? [];
  const rows = all.filter((_, at) => at !== classRow);
  const names = rows.map(([name = '']) => name);
  const areSamples =
    texts.length >= MIN_EXTENT &&
    3 * new Set(texts).size <= texts.length &&
    new Set(names).size === rows.length &&
    names.every(isText) &&
    rows.every((row) => row.slice(1).every((cell) => isNumber(cell) || isMissing(cell)));
  return areSamples ? classRow : -1;
}

/** Maximum number of characters in a transposed table, which must be held in memory. */
const MAX_TRANSPOSED_CHARS = 2 ** 28;

/** Detects a transposed table, one sample per column: from a row of classes, or rows named like the model's columns. */
function detectTransposedLayout(
  { lines, names }: Dialect,
  { path, names: known = [] }: ProbeTask,
): TableRewriter | undefined {
  const [top, ...below] = lines;
  if (top === undefined || names.length === 0) return undefined;
  const rows = below.map(({ cells }) => cells);
  const classes = findClassRow(rows);
  const columns = new Set(known);
  const matches = rows.filter(([name = '']) => columns.has(name)).length;
  const areColumns = 2 * matches > rows.length && !names.slice(1).some((name) => columns.has(name));
  if (classes < 0 && !areColumns) return undefined;
  const buffered: (readonly string[])[] = [];
  let characters = 0;
  return {
    was: 'a table on its side',
    names: 'first',
    notes: ['its columns are the samples, so it is transposed'],
    doubt: true,
    firstLine: top.line.number,
    take(cells) {
      buffered.push(cells);
      characters += sumBy(cells, (cell) => cell.length + 1);
      if (characters <= MAX_TRANSPOSED_CHARS) return;
      const rule = `${path}: its columns are the samples, and it is too large to transpose`;
      throw new SystemError('ERR_LIMIT', `${rule}; write one row per sample`);
    },
    end(write) {
      // Move the classes to the end, so that they become the last column: the default label.
      if (classes >= 0) buffered.push(...buffered.splice(classes + 1, 1));
      for (const column of (buffered[0] ?? []).keys()) write(buffered.map((line) => line[column]));
    },
  };
}

/**
 * Recognises a table with each line in quotes. Spreadsheets write such lines after reading a CSV file as a single
 * column.
 */
function detectQuotedLayout({ lines, columns }: Dialect): TableRewriter | undefined {
  const cells = lines.map((line) => line.cells[0] ?? '');
  const [name = '', ...others] = cells;
  if (columns !== 1 || others.length < 2) return undefined;
  for (const separator of [',', ';', '\t']) {
    const [names = [], ...rows] = cells.map((cell) => splitCells(cell, separator));
    const isEven = names.length > 1 && rows.every((row) => row.length === names.length);
    const areNames = names.every(isText) && !/[,;\t]\s/.test(name);
    if (!isEven || !areNames || !names.some((_, at) => rows.every((row) => isNumber(row[at]!))))
      continue;
    return {
      was: 'a table in quotes',
      names: 'first',
      notes: ['each of its lines is in quotes, and is read as several cells'],
      firstLine: lines[0]!.line.number,
      take: ([line = ''], write) => write(splitCells(line, separator)),
    };
  }
  return undefined;
}

/** The rewriter for a table; undefined if it already has one sample per line. */
export const detectLayout = (dialect: Dialect, task: ProbeTask): TableRewriter | undefined =>
  detectListLayout(dialect, task) ??
  detectQuotedLayout(dialect) ??
  detectTransposedLayout(dialect, task) ??
  detectPivotLayout(dialect);

/** A rewriter, and the delimiter of the lines that it takes. */
export type TableLayout = { readonly layer: TableRewriter; readonly delimiter: string };
