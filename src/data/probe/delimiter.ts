// Detects the separator of a table's cells in its first lines. A table of one column has none: the blanks and
// commas in its cells belong to them.
//
//   when                         town             price
//   2024-03-04 01:00             New York         1 234,50
//   2024-03-05 01:00             Paris, France    987,00
import type { ProbeTask } from '../tasks.ts';
import {
  transposeRows,
  isDateOrTime,
  isNumber,
  isQuestion,
  isText,
  classifyCell,
  splitCells,
  type CellRows,
} from './cells.ts';
import { countOccurrences } from '../../base/lists.ts';

/** Candidate delimiters, in order of preference. */
export const DELIMITERS = [',', '\t', ';', '|', ' '];
/** Dummy delimiters for a single-column table: the first that occurs in no line is used. */
const DUMMY_DELIMITERS = ['\t', '|', ';', ','];
const UNIT_SEPARATOR = '\u001f';
/** Maximum number of cells examined per line; wide tables have many more. */
const MAX_SCORED_CELLS = 1000;
/** Number of leading lines searched for the header. */
const HEADER_SEARCH_LINES = 10;
/** To prefer several columns over one, at least this share of lines must have the same number of cells. */
export const EVEN_SHARE = 0.8;

/** Prior knowledge about a table, from the options or from a trained model. */
export type TableHints = Pick<
  ProbeTask,
  'delimiter' | 'header' | 'headings' | 'names' | 'columns' | 'isUnnamed' | 'tidy'
> & {
  /** The table has more than one column. */
  readonly several?: boolean;
};

/** The most common number of cells per row (the first seen, on a tie), and the share of rows that have it. */
export function findCommonWidth(rows: CellRows) {
  const counts = countOccurrences(rows.map((cells) => cells.length));
  const [cells = 0, lines = 0] = [...counts].sort((a, b) => b[1] - a[1])[0] ?? [];
  return { cells, share: lines / Math.max(rows.length, 1) };
}

/** Quotes inside a quoted cell, which are doubled. */
const INNER_QUOTES = /(?<=\w)""|""(?=\w)/g;

/** True for a fragment of a quoted cell that a wrong delimiter has split: `"Allen`, ` Miss. Elisabeth" yes`. */
const isSplitQuote = (cell: string) => cell.includes('"') && cell.split('"').length % 2 === 0;

/**
 * True if the spaces separate a list inside a cell, as in `6,51 38 … 36,Training`: another delimiter occurs equally
 * often in every line, and far less often than spaces.
 */
const hasSpacedLists = (lines: readonly string[], [row = []]: CellRows): boolean =>
  DUMMY_DELIMITERS.some((delimiter) => {
    const [count = 0, ...others] = lines.map((line) => line.split(delimiter).length - 1);
    return count > 0 && others.every((n) => n === count) && 10 * count < row.length;
  });

/**
 * Scores a delimiter from 0 to 1. The score is high if all lines have the same number of cells, and the cells look like
 * values. A cell that contains another delimiter scores low: "4;2;0" comes from splitting at decimal commas.
 */
function scoreDelimiter(lines: readonly string[], delimiter: string): number {
  const single = (line: string) => (line.includes('""') ? line.replace(INNER_QUOTES, '') : line);
  const rows = lines.map((line) => splitCells(single(line), delimiter));
  const { cells, share } = findCommonWidth(rows);
  if (cells < 2) return 0;
  const others = DELIMITERS.filter((other) => other !== delimiter && other !== ' ');
  // Separators inside quotes are text.
  const torn = rows.filter((row, i) => !isSplitQuote(lines[i]!) && row.some(isSplitQuote)).length;
  let good = 0;
  let all = 0;
  for (const row of rows) {
    for (const cell of row.slice(0, MAX_SCORED_CELLS)) {
      all++;
      if (isSplitQuote(cell)) continue;
      const kind = classifyCell(cell);
      if (kind !== 'text') good += kind === 'formatted' && delimiter === ' ' ? 0.5 : 1;
      else if (delimiter === ' ' && /[,;|]/.test(cell)) good += 0;
      else if (!others.some((other) => cell.includes(other))) good += delimiter === ' ' ? 0.5 : 0.9;
      else good += 0.3;
    }
  }
  const fit = share * share * (good / all) * (1 - torn / rows.length);
  return delimiter === ' ' && hasSpacedLists(lines, rows) ? 0.9 * fit : fit;
}

/** The line as a single cell; undefined if a delimiter other than space splits it. */
function parseSingleCell(line: string): string | undefined {
  if (!/[,;|\t]/.test(line)) return splitCells(line, ',')[0];
  const cells = DELIMITERS.map((delimiter) =>
    delimiter === ' ' ? [] : splitCells(line, delimiter),
  );
  return cells.every(({ length }) => length < 2) ? cells[0]?.[0] : undefined;
}

/** True if each row is a row name or number plus one cell, as R writes a single-column data frame. */
function hasRowNames(rows: readonly string[], delimiter: string): boolean {
  const cells = rows.map((row) => splitCells(row, delimiter));
  if (!cells.every(({ length }) => length === 2)) return false;
  if (rows.every((row) => row.trimStart().startsWith('"'))) return true;
  const counts = cells.every(([name, cell = ''], i) => name === String(i + 1) && isNumber(cell));
  return counts && rows.length > 1 && delimiter !== ',';
}

export const QUOTED = /^\s*"([^"]|"")*"\s*$/;
/** Matches a number with spaces as thousands separators: 1 234,50. */
const GROUPED = /^\s*[+-]?\d{1,3}( \d{3})*([.,]\d+)?\s*$/;

/** True if this delimiter splits the lines into several columns. A single word above them is then not their header. */
function makesTable(lines: readonly string[], delimiter: string): boolean {
  const rows = lines.map((line) => splitCells(line, delimiter));
  const { cells, share } = findCommonWidth(rows);
  if (cells < 2 || share < EVEN_SHARE) return false;
  if (hasRowNames(lines, delimiter)) return true;
  const [names = [], ...body] = rows.filter((row) => row.length === cells);
  const values = transposeRows(body, cells).filter((column) => !column.some(isText));
  if (body.length > 0 && values.length > 0 && names.every(isText)) return true;
  const numeric = transposeRows([names, ...body], cells).filter((column) => !column.some(isText));
  if (delimiter === ' ')
    return numeric.length === cells && !lines.every((line) => GROUPED.test(line));
  if (delimiter !== ',') return true;
  // 3,50 may be a number, and "good, cheap" a text.
  if (cells === 2 && lines.every((line) => /^[+-]?\d+(,\d+)?$/.test(line.trim()))) return false;
  return cells > 2 || numeric.length > 0 || !lines.every((line) => !/,\S/.test(line));
}

/** True if all cells have the same unit (8.2 kg), or nearly all are dates or times. */
function areValues(cells: readonly string[]): boolean {
  if (cells.length === 0) return false;
  if (cells.filter(isDateOrTime).length >= EVEN_SHARE * cells.length) return true;
  const units = cells.map((cell) => /^[+-]?[\d.,]+ (\p{L}{1,4}|[%€$£¥°]\p{L}?)$/u.exec(cell)?.[1]);
  return units[0] !== undefined && units.every((unit) => unit === units[0]);
}

/** True if each line is one cell, which may contain blanks and commas. */
export function isOneColumn(lines: readonly string[], hints: TableHints): boolean {
  const { names = [], columns = [], header, several = false } = hints;
  const [first = '', ...body] = lines;
  if (several || lines.length === 0) return false;
  const cells = lines.map(parseSingleCell);
  const [name] = cells;
  const isNamed = name !== undefined && header !== false;
  const isKnown = isNamed && names.some((known) => known.toLowerCase() === name.toLowerCase());
  if (isKnown)
    return !DELIMITERS.some((delimiter) => body.length > 0 && hasRowNames(body, delimiter));
  // The first line is a column name if it is one word, a quoted text or a question.
  const isTitle = !/\s/.test(name ?? '') || QUOTED.test(first) || isQuestion(first, body);
  const isName = isNamed && isText(name) && isTitle;
  if (isName && body.length > 0) {
    return !DELIMITERS.some((delimiter) => makesTable(body, delimiter));
  }
  // The comma in a date is not a delimiter: Mon, 4 March 2024.
  const values = lines.map((line, i) => cells[i] ?? line.trim());
  if (isDateOrTime(values[0] ?? '') || name !== undefined) {
    if (areValues(values) || areValues(values.slice(1))) return true;
  }
  const whole = cells.filter((cell) => cell !== undefined);
  if (whole.length < lines.length) {
    const isExpected = columns.includes(1) || header === true;
    return isExpected && !DELIMITERS.some((delimiter) => makesTable(lines, delimiter));
  }
  // Skip the first line: a header may have one cell fewer than the rows.
  const words = (body.length > 1 ? body : lines).map((line) => splitCells(line, ' '));
  const { cells: width, share } = findCommonWidth(words);
  const numeric = words.flat().filter(isNumber).length;
  if (width < 2 || share < EVEN_SHARE) return numeric * 2 < words.flat().length || width < 2;
  return columns.includes(1) && transposeRows(words, width).every((column) => column.some(isText));
}

/** The delimiter that yields the most column names known to the model; it must yield at least two. */
function pickDelimiterByNames(
  lines: readonly string[],
  names: readonly string[],
): string | undefined {
  const known = new Set(names);
  let best: string | undefined;
  let maxMatches = 1;
  for (const delimiter of known.size < 2 ? [] : DELIMITERS) {
    for (const line of lines.slice(0, HEADER_SEARCH_LINES)) {
      const matches = new Set(splitCells(line, delimiter).filter((cell) => known.has(cell))).size;
      if (matches > maxMatches) [best, maxMatches] = [delimiter, matches];
    }
  }
  return best;
}

/** The delimiters that yield the column count a model expects; all delimiters if none does. */
function filterDelimitersByWidth(
  lines: readonly string[],
  columns: readonly number[],
): readonly string[] {
  const fitting = DELIMITERS.filter((delimiter) => {
    const { cells, share } = findCommonWidth(lines.map((line) => splitCells(line, delimiter)));
    return delimiter !== ' ' && cells > 1 && columns.includes(cells) && share >= EVEN_SHARE;
  });
  return fitting.length > 0 ? fitting : DELIMITERS;
}

/** True if tabs split all lines alike, and spaces do not, as with a header above +44 20 7946 0493. */
function hasSpacesInTabbedCells(lines: readonly string[]): boolean {
  const measure = (delimiter: string) =>
    findCommonWidth(lines.map((line) => splitCells(line, delimiter)));
  return (
    lines.every((line) => /\S\t/.test(line)) && measure('\t').share === 1 && measure(' ').share < 1
  );
}

/** A delimiter must score higher by this factor to beat one that precedes it in `DELIMITERS`. */
const WIN_FACTOR = 1.02;

export function findDelimiter(lines: readonly string[], hints: TableHints): string {
  if (isOneColumn(lines, hints)) {
    if (lines.slice(1).every((line) => isNumber(line.trim()))) return ' ';
    const free = DUMMY_DELIMITERS.find((delimiter) =>
      lines.every((line) => !line.includes(delimiter)),
    );
    return free ?? UNIT_SEPARATOR;
  }
  const named = pickDelimiterByNames(lines, hints.names ?? []);
  if (named !== undefined) return named;
  const rows = lines.length > 1 ? lines.slice(1) : lines;
  let best = ' ';
  let bestScore = 0;
  for (const delimiter of filterDelimitersByWidth(rows, hints.columns ?? [])) {
    if (bestScore * WIN_FACTOR >= 1) break;
    const fit = scoreDelimiter(rows, delimiter);
    if (fit > bestScore * WIN_FACTOR) [best, bestScore] = [delimiter, fit];
  }
  return best === ' ' && hasSpacesInTabbedCells(lines) ? '\t' : best;
}
