// Splits the first lines of a table into cells and classifies them. Only the probes and the tidy stage use these kinds;
// src/data/table determines the column types from the whole file.
import { splitAmount } from '../cells/amounts.ts';
import { parseNumberLenient, PLAIN_NUMBER } from '../cells/numbers.ts';
import { toAscii } from '../cells/to-ascii.ts';
import { isMissing } from '../missing.ts';
import { upTo } from '../../base/lists.ts';

/** A formatted ("formatted") number: 1.234,5 · 1 234,5 · $1,234.50 · 12 % */
const FORMATTED_NUMBER =
  /^[$€£¥]? ?[+-]?(\d+|\d{1,3}([.,'’ \u00a0\u202f]\d{3})+)([.,]\d+)?(e[+-]?\d+)? ?[%$€£¥]?$/i;
const DATE = /^\d{1,4}[-/.]\d{1,2}([-/.]\d{1,4})?([ T]\d{1,2}:\d{2}.*)?$/;

export const isNumber = (text: string): boolean => PLAIN_NUMBER.test(text);

/** 2024-03-04 01:00:00+01:00 · 4. März 2021 · Mar 4, 2021 */
const DATE_TIME = new RegExp(
  '^(\\p{L}{2,9}\\.?,? )?(\\d{1,4}[-/.]\\d{1,2}[-/.]\\d{1,4}\\.?|\\d{1,2}[. ]+\\p{L}{3,10}\\.?,? \\d{4}|\\p{L}{3,10}\\.? \\d{1,2},? \\d{4})' +
    ',?([ T]+\\d{1,2}:\\d{2}(:\\d{2}([.,]\\d+)?)?)? ?([ap]\\.?m\\.?|z|utc|gmt)? ?([+-]\\d{2}:?(\\d{2})?)?$',
  'iu',
);
const TIME = /^\d{1,2}:\d{2}(:\d{2})? ?([ap]\.?m\.?)?$/i;

/** Maximum length of a date or time. */
const MAX_DATE_LENGTH = 80;

/** True for a date or a time. These may contain spaces and commas. */
export function isDateOrTime(text: string): boolean {
  // Reject words and numbers early: compiling the pattern takes longer than reading a small file.
  if (text.length > MAX_DATE_LENGTH || !/\d\D+\d/.test(text) || isNumber(text)) return false;
  return DATE_TIME.test(text) || TIME.test(text);
}

/** True if `name` is a survey question: it ends in "?", and the cells below it do not. */
export const isQuestion = (name: string, below: readonly string[]): boolean =>
  name.endsWith('?') && below.length > 1 && !below.some((text) => text.endsWith('?'));

export type CellRows = readonly (readonly string[])[];

/** The cells of a column; '' where a row is too short. */
export const selectColumn = (rows: CellRows, column: number): string[] =>
  rows.map((row) => row[column] ?? '');
export const transposeRows = (rows: CellRows, columns: number): CellRows =>
  upTo(columns).map((at) => selectColumn(rows, at));

/** The cells of a column that are not missing. */
export const selectFilledCells = (rows: CellRows, column: number): string[] =>
  selectColumn(rows, column).filter(isFilled);
export const isFilled = (cell: string): boolean => !isMissing(cell);

/** True for a number, however it is written. */
export const isAmount = (cell: string): boolean => /^(number|formatted)$/.test(classifyCell(cell));

/** The columns in which most filled cells are numbers. */
export const findNumericColumns = (rows: CellRows, columns: number): number[] =>
  upTo(columns).filter((at) => {
    const cells = selectFilledCells(rows, at);
    return 2 * cells.filter(isAmount).length > cells.length;
  });

export type CellKind = 'number' | 'formatted' | 'date' | 'missing' | 'text';

export const isText = (cell: string): boolean => classifyCell(cell) === 'text';

export function classifyCell(cell: string): CellKind {
  if (isNumber(cell)) return 'number';
  if (isMissing(cell)) return 'missing';
  if (FORMATTED_NUMBER.test(cell)) return 'formatted';
  if (DATE.test(cell)) return 'date';
  if (/^\p{Sc} *[-(]/u.test(cell) && !Number.isNaN(parseNumberLenient(toAscii(cell), '.')))
    return 'formatted';
  if (!/\p{Nd}/u.test(cell)) return 'text';
  // Non-Western digits, and amounts with a unit: ۱۲۳, 13.2 H
  const text = toAscii(cell);
  if (splitAmount(text) !== undefined || FORMATTED_NUMBER.test(text)) return 'formatted';
  return DATE.test(text) ? 'date' : 'text';
}

/** Patterns for a quoted cell, by delimiter. They match the surrounding whitespace, unless that is the delimiter. */
const quotedCellPatterns: Readonly<Record<string, RegExp>> = {
  ' ': /"([^"]*(?:""[^"]*)*)"/y,
  '\t': /[ \ufeff]*"([^"]*(?:""[^"]*)*)" */y,
};

const selectQuotedCellPattern = (delimiter: string): RegExp =>
  quotedCellPatterns[delimiter] ?? /[ \t\ufeff]*"([^"]*(?:""[^"]*)*)"[ \t]*/y;

/** The cells of a line, without quotes and the blanks around them. */
export function splitCells(line: string, delimiter: string): string[] {
  if (delimiter === ' ') line = line.trim().replace(/[ \t]+/g, ' ');
  if (!line.includes('"')) return line.split(delimiter).map((cell) => cell.trim());
  const cells: string[] = [];
  const quotedCell = selectQuotedCellPattern(delimiter);
  for (let at = 0; at <= line.length;) {
    quotedCell.lastIndex = at;
    const quoted = quotedCell.exec(line);
    let end = at + (quoted?.[0].length ?? 0);
    if (quoted === null || (end < line.length && line[end] !== delimiter)) {
      const next = line.indexOf(delimiter, at);
      end = next < 0 ? line.length : next;
      cells.push(line.slice(at, end).trim());
    } else {
      cells.push((quoted[1] ?? '').replaceAll('""', '"').trim());
    }
    at = end + 1;
  }
  return cells;
}
