// Finds trailing lines that are not rows of the table:
//
//   north;12;340              rows
//   south;9;255
//   Total;21;595              totals: a word for them, and numbers
//   Source: our shops         notes: text in the first cell alone
//   ;;                        empty rows
//
//   month;sold                another table: names behind an empty line, where the rows above have numbers
//   1;17
import { classifyCell, splitCells, isAmount, isFilled } from './cells.ts';
import type { HeadLine } from './head.ts';
import type { Dialect } from './dialect.ts';

const TOTAL =
  /^((grand|sub|overall|column|running)[ -]?)?(totals?|sums?|averages?|avg|means?|(gesamt|zwischen|end)?summe|gesamt(ergebnis)?|insgesamt|durchschnitt|mittelwert|somme|moyenne|totaux|totale?|suma|promedio|(eind)?totaal|gemiddelde|totalsumma|hovedtotal|общий итог|итого?|всего|celkem|celkový součet|razem|genel toplam|总计|總計|合计|合計|총합계|합계)( (g[eé]n[eé]ral|geral|complessivo|końcowa))? *:?$/i;
export const isTotalName = (text: string): boolean => TOTAL.test(text.trim());

/** Matches the label of a subtotal row, "North total" or "Total North", and captures the group's name. */
export const SUBTOTAL =
  /^(?:(.+?)[ :-]+(?:sub-?)?(?:total|totals|totale|summe|gesamt|ergebnis|somme|suma|totaal|итог)|(?:sub-?)?(?:total|totale|totaal|summe|gesamt)[ :-]+(.+))$/i;

/** Names of statistics. They are dropped only after a total or a note: "Max" may be a name, and "media" a sector. */
const STATISTIC = /^(count|n|median|media|std|sd|stdev|min(imum)?|max(imum)?|\d\d? ?%) *:?$/i;
const NOTE =
  /^(```|\*|†|©|[-_=]{3,}|(sources?|notes?|quellen?|anmerkungen?|fuente|generated|exported|\(?\d+ rows?)\b)/i;
/** Minimum number of rows above a total, a note or a second table. With fewer, the line may be a row itself. */
const MIN_ROWS = 3;
/** Number of preceding rows examined to find the numeric columns. */
const SAMPLE_ROWS = 200;

/** `endsAt`: byte offset of the first line after the table. `warnings`: warnings about the dropped lines. */
export type Footer = { readonly endsAt: number; readonly warnings: readonly string[] };

type Row = { readonly line: HeadLine; readonly cells: readonly string[] };

/** Splits a line lazily: few rows are examined, and rows of wide tables are long. */
function createLazyRow(line: HeadLine, delimiter: string): Row {
  let cells: readonly string[] | undefined;
  return {
    line,
    get cells() {
      return (cells ??= splitCells(line.text, delimiter));
    },
  };
}

const isBlank = ({ line }: Row) => !/[^\s",;|]/.test(line.text);
const formatRow = ({ line }: Row) => `"${line.text.trim().slice(0, 40)}"`;

/**
 * True if a row looks like a header: all its cells are texts, at least one is in a numeric column, and none repeats a
 * value from its column above.
 */
function looksLikeHeader({ cells }: Row, above: readonly Row[]): boolean {
  const filled = cells.filter(isFilled);
  if (filled.length < 2 || filled.some((cell) => classifyCell(cell) !== 'text')) return false;
  const isKnown = (cell: string, column: number) =>
    isFilled(cell) && above.some((row) => row.cells[column] === cell);
  if (cells.some(isKnown)) return false;
  return cells.some((cell, column) => {
    const numbers = above.map((row) => row.cells[column] ?? '').filter(isFilled);
    return isFilled(cell) && numbers.length > 0 && numbers.every(isAmount);
  });
}

/** Index of the header of a second table, or −1. A repeat of the first table's header does not count. */
const findSecondTable = (rows: readonly Row[], names: readonly string[]) =>
  rows.findIndex((row, i) => {
    const [before, next] = [rows[i - 1], rows[i + 1]];
    if (i <= MIN_ROWS || before === undefined || next === undefined || !isBlank(before))
      return false;
    const isRepeated = row.cells.every((cell, column) => cell === (names[column] ?? ''));
    return (
      !isRepeated && !isBlank(next) && looksLikeHeader(row, rows.slice(0, i).slice(-SAMPLE_ROWS))
    );
  });

/**
 * True if a row is a summary: one cell matches `word` and is new in its column, and the other cells are numbers. A
 * number must follow the word; otherwise it is a category, as in 17;34;average.
 */
function isSummaryRow(rows: readonly Pick<Row, 'cells'>[], at: number, word: RegExp): boolean {
  const { cells } = rows[at]!;
  const column = cells.findIndex((cell) => word.test(cell));
  if (column < 0 || rows.slice(0, at).some((row) => row.cells[column] === cells[column]))
    return false;
  const others = cells.filter((cell, other) => other !== column && isFilled(cell));
  return cells.slice(column + 1).some(isFilled) && others.every(isAmount);
}

/** Drops the trailing rows of totals. */
export function dropTotalRows(lines: readonly Row['cells'][]): readonly Row['cells'][] {
  const rows = lines.map((cells) => ({ cells }));
  const last = rows.findLastIndex((_, i) => i < MIN_ROWS || !isSummaryRow(rows, i, TOTAL));
  return lines.slice(0, last + 1);
}

/** True if only the first cell is filled, and with text, as in a note below a table. */
const hasOnlyFirstCell = ({ cells: [first = '', ...others] }: Row) =>
  classifyCell(first) === 'text' && !first.includes('"') && !others.some(isFilled);

/**
 * Finds where a table ends, from the first and last lines of its file; undefined if it ends with the file. `everyLine`:
 * the lines below the table are kept as rows.
 */
export function findFooter(
  lines: readonly HeadLine[],
  { delimiter, names, columns }: Dialect,
  everyLine: boolean,
): Footer | undefined {
  const all = lines.map((line) => createLazyRow(line, delimiter));
  const other = findSecondTable(all, names);
  const rows = other < 0 ? all : all.slice(0, other);
  // `north;;` may be a real row with missing cells. A note must match `NOTE`, or have too few cells for a row.
  const isNote = (row: Row) =>
    columns > 1 &&
    hasOnlyFirstCell(row) &&
    (NOTE.test(row.cells[0]!) || row.cells.length < columns - 1);
  const isFooter = (row: Row, i: number) => isNote(row) || isSummaryRow(rows, i, TOTAL);
  const isOther = (row: Row, i: number) =>
    isBlank(row) || (columns > 1 && hasOnlyFirstCell(row)) || isSummaryRow(rows, i, STATISTIC);
  const last = rows.findLastIndex((row, i) => !isFooter(row, i) && !isOther(row, i));
  const first = rows.findIndex((row, i) => i > last && isFooter(row, i));
  // Spreadsheets write an empty row as separators only.
  const rest = rows.slice(last + 1);
  const bare = rest.every(isBlank) ? rest.findIndex(({ line }) => line.text !== '') : -1;
  const begin = first >= 0 ? first : bare >= 0 ? last + 1 + bare : other;
  if (begin < MIN_ROWS) return undefined;
  const footerRows = first < 0 ? [] : rows.slice(first).filter((row) => !isBlank(row));
  const isOne = footerRows.length === 1;
  const what = isOne ? '1 line is' : `${footerRows.length} lines are`;
  const becomes = everyLine ? `${isOne ? 'counts as a row' : 'count as rows'}, too` : 'dropped';
  const warnings = footerRows
    .slice(0, 1)
    .map((row) => `${what} below the table and ${becomes} (${formatRow(row)})`);
  if (other >= 0 && !everyLine) {
    const message = `ignoring a second table below the first (${formatRow(all[other]!)})`;
    warnings.push(`${message}; save it as a separate file`);
  }
  return { endsAt: all[begin]!.line.at, warnings };
}
