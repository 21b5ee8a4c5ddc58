// Finds the lines below a table that are no rows of it:
//
//   north;12;340              rows
//   south;9;255
//   Total;21;595              totals: a word for them, and numbers
//   Source: our shops         notes: text in the first cell alone
//   ;;                        empty rows
//
//   month;sold                another table: names behind an empty line, where the rows above have numbers
//   1;17
import { kindOf, splitCells, isAmount, isFilled } from './cells.ts';
import type { HeadLine } from './head.ts';
import type { Dialect } from './dialect.ts';

const TOTAL =
  /^((grand|sub|overall|column|running)[ -]?)?(totals?|sums?|averages?|avg|means?|(gesamt|zwischen|end)?summe|gesamt(ergebnis)?|insgesamt|durchschnitt|mittelwert|somme|moyenne|totaux|totale?|suma|promedio|(eind)?totaal|gemiddelde|totalsumma|hovedtotal|общий итог|итого?|всего|celkem|celkový součet|razem|genel toplam|总计|總計|合计|合計|총합계|합계)( (g[eé]n[eé]ral|geral|complessivo|końcowa))? *:?$/i;
export const isTotalName = (text: string): boolean => TOTAL.test(text.trim());

/** North total, and Total North: the sum of the rows of North. */
export const SUBTOTAL =
  /^(?:(.+?)[ :-]+(?:sub-?)?(?:total|totals|totale|summe|gesamt|ergebnis|somme|suma|totaal|итог)|(?:sub-?)?(?:total|totale|totaal|summe|gesamt)[ :-]+(.+))$/i;

/** Statistics, left out like other texts only below a total or a note: alone, Max may be a name, and media a business. */
const STATISTIC = /^(count|n|median|media|std|sd|stdev|min(imum)?|max(imum)?|\d\d? ?%) *:?$/i;
const NOTE =
  /^(```|\*|†|©|[-_=]{3,}|(sources?|notes?|quellen?|anmerkungen?|fuente|generated|exported|\(?\d+ rows?)\b)/i;
/** Fewest rows above a total, a note or a second table: with fewer, the line may be a row itself. */
const ROWS = 3;
/** Number of rows above a line that show which columns have numbers. */
const JUDGED = 200;

/** First byte of the first line that is no row, and notes on what is left out. */
export type Below = { readonly endsAt: number; readonly doubts: readonly string[] };

type Row = { readonly line: HeadLine; readonly cells: readonly string[] };

/** Splits the cells of a line when they are first asked for: few rows are examined, and rows of wide tables are long. */
function rowOf(line: HeadLine, delimiter: string): Row {
  let cells: readonly string[] | undefined;
  return {
    line,
    get cells() {
      return (cells ??= splitCells(line.text, delimiter));
    },
  };
}

const isBlank = ({ line }: Row) => !/[^\s",;|]/.test(line.text);
const shown = ({ line }: Row) => `"${line.text.trim().slice(0, 40)}"`;

/**
 * True if all cells of a row are texts, one text stands in a column of numbers, and no row above has the same text in
 * the same column.
 */
function hasNames({ cells }: Row, above: readonly Row[]): boolean {
  const filled = cells.filter(isFilled);
  if (filled.length < 2 || filled.some((cell) => kindOf(cell) !== 'text')) return false;
  const isKnown = (cell: string, column: number) =>
    isFilled(cell) && above.some((row) => row.cells[column] === cell);
  if (cells.some(isKnown)) return false;
  return cells.some((cell, column) => {
    const numbers = above.map((row) => row.cells[column] ?? '').filter(isFilled);
    return isFilled(cell) && numbers.length > 0 && numbers.every(isAmount);
  });
}

/**
 * Index of the line that names the columns of a second table; −1: there is no second table. Repeated names of the
 * first table do not count.
 */
const findOther = (rows: readonly Row[], names: readonly string[]) =>
  rows.findIndex((row, i) => {
    const [before, next] = [rows[i - 1], rows[i + 1]];
    if (i <= ROWS || before === undefined || next === undefined || !isBlank(before)) return false;
    const isRepeated = row.cells.every((cell, column) => cell === (names[column] ?? ''));
    return !isRepeated && !isBlank(next) && hasNames(row, rows.slice(0, i).slice(-JUDGED));
  });

/**
 * True if a row has a word for a sum or mean, which no row above has in this column, and numbers in its other cells.
 * Without a number behind it the word is a category: 17;34;average.
 */
function sumsUp(rows: readonly Pick<Row, 'cells'>[], at: number, word: RegExp): boolean {
  const { cells } = rows[at]!;
  const column = cells.findIndex((cell) => word.test(cell));
  if (column < 0 || rows.slice(0, at).some((row) => row.cells[column] === cells[column]))
    return false;
  const others = cells.filter((cell, other) => other !== column && isFilled(cell));
  return cells.slice(column + 1).some(isFilled) && others.every(isAmount);
}

/** The rows above the totals at the end of a table. */
export function aboveTotals(lines: readonly Row['cells'][]): readonly Row['cells'][] {
  const rows = lines.map((cells) => ({ cells }));
  const last = rows.findLastIndex((_, i) => i < ROWS || !sumsUp(rows, i, TOTAL));
  return lines.slice(0, last + 1);
}

/** True for a line whose first cell alone has a text, such as a note below a table. */
const isAlone = ({ cells: [first = '', ...others] }: Row) =>
  kindOf(first) === 'text' && !first.includes('"') && !others.some(isFilled);

/** Finds where a table ends, by the first and last lines of its file; undefined if the table ends with the file. `everyLine`: the lines below the table are rows, too. */
export function findBelow(
  lines: readonly HeadLine[],
  { delimiter, names, columns }: Dialect,
  everyLine: boolean,
): Below | undefined {
  const all = lines.map((line) => rowOf(line, delimiter));
  const other = findOther(all, names);
  const rows = other < 0 ? all : all.slice(0, other);
  // A last row may have a name alone, if separators follow it.
  const isNote = (row: Row) =>
    columns > 1 && isAlone(row) && (NOTE.test(row.cells[0]!) || row.cells.length < columns - 1);
  const isBelow = (row: Row, i: number) => isNote(row) || sumsUp(rows, i, TOTAL);
  const isOther = (row: Row, i: number) =>
    isBlank(row) || (columns > 1 && isAlone(row)) || sumsUp(rows, i, STATISTIC);
  const last = rows.findLastIndex((row, i) => !isBelow(row, i) && !isOther(row, i));
  const first = rows.findIndex((row, i) => i > last && isBelow(row, i));
  // Spreadsheets write their empty rows as separators alone.
  const rest = rows.slice(last + 1);
  const bare = rest.every(isBlank) ? rest.findIndex(({ line }) => line.text !== '') : -1;
  const begin = first >= 0 ? first : bare >= 0 ? last + 1 + bare : other;
  if (begin < ROWS) return undefined;
  const below = first < 0 ? [] : rows.slice(first).filter((row) => !isBlank(row));
  const isOne = below.length === 1;
  const what = isOne ? '1 line is' : `${below.length} lines are`;
  const becomes = everyLine ? `${isOne ? 'counts as a row' : 'count as rows'}, too` : 'left out';
  const doubts = below
    .slice(0, 1)
    .map((row) => `${what} below the table and ${becomes} (${shown(row)})`);
  if (other >= 0 && !everyLine) {
    const found = `another table begins below (${shown(all[other]!)}) and is left out`;
    doubts.push(`${found}; save it as a file of its own`);
  }
  return { endsAt: all[begin]!.line.at, doubts };
}
