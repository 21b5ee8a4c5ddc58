// Finds trailing lines that are not rows of the table:
//
//   north;12;340              rows
//   south;9;255
//   Source: our shops         notes: text in the first cell alone
//   ;;                        empty rows
//
//   month;sold                another table: names behind an empty line, where the rows above have numbers
//   1;17
import { classifyCell, isAmount, isFilled } from '../probe/cells.ts';
import { CONTEXT_LINES, type HeadLine } from '../probe/head.ts';
import type { Dialect } from '../probe/table-lines.ts';
import { findIndices } from '../../base/lists.ts';
import { omitHeaders } from './header-copies.ts';

/** Matches "Source: our shops" and "* estimated", but not "Source cable" or "*12x". */
const NOTE =
  /^(```|\*+ |†|©|[-_=]{3,}|(sources?|notes?|quellen?|anmerkungen?|fuente) ?:|(generated|exported)(:| (on|at|by|from|with)\b| \d)|\(?\d+ rows?\b)/i;
/** Minimum number of rows above a note or a second table. With fewer, the line may be a row itself. */
const MIN_ROWS = 3;

export type Row = { readonly line: HeadLine; readonly cells: readonly string[] };

export const isBlank = ({ line }: Pick<Row, 'line'>) => !/[^\s",;|]/.test(line.text);

/**
 * True if a row looks like a header: all its cells are distinct texts, at least one is in a numeric column, and none repeats a
 * value from its column above.
 */
function looksLikeHeader({ cells }: Row, above: readonly Row[], next: Row): boolean {
  const filled = cells.filter(isFilled);
  if (
    new Set(filled).size < Math.max(2, filled.length) ||
    filled.some((cell) => classifyCell(cell) !== 'text')
  )
    return false;
  const isKnown = (cell: string, column: number) =>
    isFilled(cell) && above.some((row) => row.cells[column] === cell);
  if (cells.some(isKnown)) return false;
  const misfits = findIndices(cells, (cell, column) => {
    const numbers = above.map((row) => row.cells[column] ?? '').filter(isFilled);
    return isFilled(cell) && numbers.length > 0 && numbers.every(isAmount);
  });
  // One odd cell does not make a full row a header: Bob,unknown.
  const isFull = filled.length === above[0]!.cells.length;
  if (misfits.length === 1 && isFull) return classifyCell(next.cells[misfits[0]!] ?? '') === 'text';
  return misfits.length > 0;
}

/** True if the blank line above row `at` is no boundary: the row has all cells, and other rows have such lines, too. */
function isSpacing(rows: readonly Row[], at: number): boolean {
  const above = rows.slice(Math.max(0, at - CONTEXT_LINES), at);
  const gaps = above.filter((row, i) => i > 0 && isBlank(row) && !isBlank(above[i - 1]!));
  return gaps.length > MIN_ROWS && rows[at]!.cells.length === rows[0]!.cells.length;
}

/** Index of the header of a second table, or −1. A repeat of the first table's header does not count. */
const findSecondTable = (rows: readonly Row[], names: readonly string[]) =>
  rows.findIndex((row, i) => {
    const [before, next] = [rows[i - 1], rows[i + 1]];
    if (i <= MIN_ROWS || before === undefined || next === undefined || !isBlank(before))
      return false;
    if (isBlank(row) || isSpacing(rows, i)) return false;
    const isRepeated = omitHeaders([row.cells], names).length === 0;
    return (
      !isRepeated &&
      !isBlank(next) &&
      looksLikeHeader(row, rows.slice(Math.max(0, i - CONTEXT_LINES), i), next)
    );
  });

/** True if only the first cell is filled, and with text, as in a note below a table. */
const hasOnlyFirstCell = ({ cells: [first = '', ...others] }: Row) =>
  classifyCell(first) === 'text' && !first.includes('"') && !others.some(isFilled);

/**
 * Finds where a table ends among the first and last lines of its file. The results are indices, or the number of lines.
 * `rowsEnd`: after the last line with several cells. `footerStart`: the first line to drop. `second`: another table.
 */
export function findFooter(all: readonly Row[], { names, columns }: Dialect) {
  const other = findSecondTable(all, names);
  const second = other < 0 ? all.length : other;
  const lines = all.slice(0, second);
  const isLone = (row: Row) => columns > 1 && hasOnlyFirstCell(row);
  const rowsEnd = lines.findLastIndex((row) => !isBlank(row) && !isLone(row)) + 1;
  const [rows, rest] = [lines.slice(0, rowsEnd), lines.slice(rowsEnd)];
  // `north;;` is a row with missing cells. A note is worded like one, or is too short for a row, and no row is like it.
  const signs = [
    (row: Row) => NOTE.test(row.cells[0]!),
    (row: Row) => !isBlank(row) && row.cells.length < columns - 1,
  ];
  const unique = signs.filter((has) => rest.some(has) && !rows.some(has));
  const isNote = (row: Row) => isLone(row) && unique.some((has) => has(row));
  // Spreadsheets write an empty row as separators only.
  const first = rest.findIndex(rest.every(isBlank) ? ({ line }) => line.text !== '' : isNote);
  const footerStart = first < 0 || rowsEnd < MIN_ROWS ? second : rowsEnd + first;
  return { rowsEnd, footerStart, second };
}
