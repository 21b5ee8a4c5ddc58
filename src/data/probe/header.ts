// Decides whether the first line of a table is its header.
import {
  isDateOrTime,
  isQuestion,
  isText,
  classifyCell,
  selectColumn,
  selectFilledCells,
  isAmount,
  isFilled,
  type CellRows,
} from './cells.ts';
import type { TableHints } from './delimiter.ts';
import type { SplitLine } from './table-lines.ts';
import { formatTruncatedList } from '../../base/lists.ts';
import { msg, type Message } from '../../base/message.ts';

/** True for 0 1 2 … or 1 2 3 …, optionally after an empty cell: the default column names of a data frame. */
function isCountingSequence(cells: readonly string[]): boolean {
  const numbers = cells[0] === '' ? cells.slice(1) : cells;
  const first = Number(numbers[0]);
  if (numbers.length < 3 || (first !== 0 && first !== 1)) return false;
  return numbers.every((cell, i) => cell === String(first + i));
}

/** Above integers, a shorter or later count may be a row of data. */
const COUNTED_COLUMNS = 8;

/** True for id 0 1 2 …: a data frame's default names beside the names of an index or a label. */
function isNumberedHeader([first = [], ...body]: CellRows): boolean {
  const isName = (column: number) => first[column] === '' || isText(first[column]!);
  const numbered = [...first.keys()].filter((column) => !isName(column));
  const select = (row: readonly string[]) => numbered.map((column) => row[column] ?? '');
  if (!isCountingSequence(select(first)) || body.some((row) => isCountingSequence(select(row))))
    return false;
  if (first.some((cell, at) => isName(at) && selectFilledCells(body, at).includes(cell)))
    return false;
  const below = body.flatMap(select);
  const areFractions = 2 * below.filter((cell) => /\d[.,]\d/.test(cell)).length > below.length;
  return areFractions || (numbered.length >= COUNTED_COLUMNS && select(first)[0] === '0');
}

type HeaderGuess = { readonly header: boolean; readonly warning?: Message };

const isDate = (cell: string) => classifyCell(cell) === 'date';
/** True for a text cell that is a date or time, such as 4. März 2021 or 14:30. */
const isWrittenDate = (cell: string) => isText(cell) && isDateOrTime(cell);
export const isYear = (cell: string) => /^(19|20)\d\d$/.test(cell);
const startsLowerCase = (text: string) => /^\p{Ll}/u.test(text);
export const countDistinct = (texts: readonly string[]) =>
  new Set(texts.filter((text) => text !== '')).size;

/** Minimum number of columns named by a year or a date. */
const PERIODS = 3;

/** Indices of the cells that are evenly spaced, ascending years: 1990 1995 2000. */
function findYearColumns(cells: readonly string[]): readonly number[] {
  const columns = [...cells.keys()].filter((column) => isYear(cells[column]!));
  const years = columns.map((column) => Number(cells[column]));
  const step = (years[1] ?? 0) - (years[0] ?? 0);
  const isEven = years.every((year, i) => i === 0 || year - years[i - 1]! === step);
  return step > 0 && isEven && years.length >= PERIODS ? columns : [];
}

/** Columns that are named by a year or a date and hold other numbers, as in country,1990,1991. */
function findPeriodColumns([first = [], ...body]: CellRows): ReadonlySet<number> {
  const years = findYearColumns(first);
  if (years.length > 0 && !body.every((row) => findYearColumns(row).length > 0))
    return new Set(years);
  const dates = [...first.keys()].filter((column) => {
    const below = selectColumn(body, column);
    return classifyCell(first[column]!) === 'date' && below.some(isAmount) && !below.some(isDate);
  });
  return new Set(dates.length >= PERIODS ? dates : []);
}

function guessHeader(sample: string, what = 'names'): HeaderGuess {
  const warning = msg`the first line (${sample}) is read as ${what}; use --no-header to read it as data`;
  return { header: true, warning };
}

/** Decides whether the first text of a single column is its name: one word, styled unlike most texts below it. */
function inferSingleHeader(name: string, below: readonly string[]): HeaderGuess {
  const isSimilar = (text: string) =>
    !/\s/.test(text) && startsLowerCase(text) === startsLowerCase(name);
  const similar = below.filter(isSimilar).length;
  const looksLikeRow = /\s/.test(name) || below.includes(name) || 2 * similar >= below.length;
  if (looksLikeRow && !isQuestion(name, below)) {
    const warning = `the first line (${name.slice(0, 40)}) is read as data`;
    return { header: false, warning: msg`${warning}; use --header to read it as the column name` };
  }
  return guessHeader(name, 'a name');
}

/**
 * Decides whether the first of `rows` is a header, by comparing each cell with the column below it. `isUnnamed`: the
 * training data had no header, so a line of texts above texts counts as a row.
 */
export function inferHeader(
  rows: CellRows,
  names: readonly string[] = [],
  isUnnamed = false,
): HeaderGuess {
  const [first = [], ...body] = rows;
  const known = new Set(names.filter((name) => name !== '').map((name) => name.toLowerCase()));
  if (known.size > 0) {
    const matches = first.filter((cell) => known.has(cell.toLowerCase())).length;
    if (matches > 0 && 2 * matches >= Math.min(known.size, first.length)) return { header: true };
  }
  if (body.length === 0) return { header: !isUnnamed && first.every(isText) };
  if (isCountingSequence(first) ? !body.every(isCountingSequence) : isNumberedHeader(rows)) {
    return guessHeader(`${first.slice(0, 4).join(', ')}, …`);
  }
  const periods = findPeriodColumns(rows);
  let texts = 0;
  let values = 0;
  let named = periods.size;
  let maybe = 0;
  for (const [column, cell] of first.entries()) {
    const below = selectFilledCells(body, column);
    if (below.length === 0 || periods.has(column)) continue;
    const plain = below.filter((text) => !isText(text)).length;
    const hasDates = below.filter(isWrittenDate).length > 0.6 * below.length;
    if (!isText(cell) || (hasDates && isWrittenDate(cell))) {
      if (isFilled(cell)) values++;
      continue;
    }
    texts++;
    if (hasDates || plain > 0.6 * below.length) named++;
    else if (below.includes(cell)) values++;
    else if (new Set(below).size <= below.length / 2 || cell.length < 30) maybe++;
  }
  // Text above numbers suggests a header, unless more cells of the line look like values.
  if (named > 0) {
    if (values <= named) return { header: true };
    const warning = 'the first line has strings where the others have numbers';
    return {
      header: false,
      warning: msg`${warning}: it is read as data; use --header to read it as column names`,
    };
  }
  // Lines may end with a delimiter.
  const used = first.filter((_, column) => rows.some((row) => (row[column] ?? '') !== ''));
  if (isUnnamed) return { header: false };
  const [name = ''] = used;
  if (used.length === 1 && isText(name))
    return inferSingleHeader(name, body.flat().filter(Boolean));
  if (values > 0 || maybe === 0 || body.length < 2) return { header: false };
  // The column that names the rows may have no name itself.
  const filled = name === '' ? used.slice(1) : used;
  if (countDistinct(filled) < filled.length || texts !== filled.length) return { header: false };
  return guessHeader(formatTruncatedList(first, 4));
}

/** True if the line `above`, which is one cell short, is the header of all columns except the row names. */
export function isHeaderWithoutIndex(
  above: SplitLine,
  table: readonly SplitLine[],
  columns: number,
): boolean {
  const [next] = table;
  if (next === undefined || above.line.number + 1 !== next.line.number) return false;
  if (above.cells.length !== columns - 1) return false;
  // Test for a letter instead of calling `classifyCell`, which would take the name Na (sodium) for a missing cell.
  if (!above.cells.every((cell) => /\p{L}/u.test(cell))) return false;
  const counts = table.every(({ cells }, i) => cells[0] === String(i + 1));
  if (columns === 2)
    return counts || table.every(({ line }) => line.text.trimStart().startsWith('"'));
  return counts || next.cells.slice(1).some((cell) => isAmount(cell) || isDate(cell));
}

/** Returns the column names, and how many leading `rows` they take (`skip`). `others`: names found in a comment. */
export function findHeader(rows: CellRows, hints: TableHints, others: readonly string[] = []) {
  const { header, names: likely = [] } = hints;
  const guess: HeaderGuess =
    header === undefined ? inferHeader(rows, likely, hints.isUnnamed) : { header };
  const doubts = others.length === 0 && guess.warning !== undefined ? [guess.warning] : [];
  return guess.header
    ? { names: rows[0] ?? [], skip: 1, doubts }
    : { names: others, skip: 0, doubts };
}
