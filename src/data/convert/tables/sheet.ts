// The cells of a sheet, row by row (ECMA-376 part 1, 18.3.1.4 and 18.18.11).
import { SystemError } from '../../../base/errors.ts';
import type { DisplayFormat } from './formats.ts';
import { formatIsoValue, formatSerial } from './sheet-dates.ts';
import { readAttribute, tokenizeXml, unescapeXml, type XmlTag } from './xml.ts';

/** Inclusive ranges of rows (1-based) and columns (0-based). */
export type MergedRange = {
  readonly rows: readonly [number, number];
  readonly columns: readonly [number, number];
};

/** Texts and styles that the cells of all sheets refer to. */
export type Book = {
  readonly path: string;
  readonly texts: readonly string[];
  /** For each cell style, how it displays numbers: as a number, date, time or duration. */
  readonly styles: readonly DisplayFormat[];
  /** Days count from 1904. */
  readonly date1904: boolean;
  /** Applied to the texts of numbers, dates and truth values. */
  readonly mark?: ((text: string) => string) | undefined;
};

/** Cells of a row in the order of their columns, which count from 0. */
export type SheetRow = {
  readonly number: number;
  readonly cells: readonly (readonly [number, string])[];
};

/** Either part may be absent. The lengths bound the width of a row and the gap between two rows. */
const REFERENCE = /^\$?([a-z]{0,3})\$?(\d{0,8})$/i;

/** The 0-based column and the 1-based row of a reference: AB12 gives 27 and 12. */
function parseReference(reference = ''): Record<'column' | 'row', number | undefined> {
  const [, letters, digits] = REFERENCE.exec(reference) ?? [];
  if (letters === undefined) throw new RangeError('a cell lies outside its sheet');
  let column = 0;
  for (let i = 0; i < letters.length; i++) column = column * 26 + (letters.charCodeAt(i) & 31);
  return { column: letters ? column - 1 : undefined, row: digits ? Number(digits) : undefined };
}

/** Parses a cell range such as B2:D2. */
function parseMergedRange(reference = ''): MergedRange {
  const [first, last = first] = reference.split(':');
  const [from, to] = [parseReference(first), parseReference(last)];
  return { rows: [from.row ?? 0, to.row ?? 0], columns: [from.column ?? 0, to.column ?? 0] };
}

type Cell = {
  readonly row: number;
  readonly column: number;
  readonly type: string;
  readonly style: number;
  /** The text of its `v`. */
  value: string;
  /** The text of its inline string, if it has one. */
  inline: string | undefined;
  hasFormula: boolean;
};

const nameColumn = (column: number): string =>
  column < 0
    ? ''
    : nameColumn(Math.floor(column / 26) - 1) + String.fromCharCode(65 + (column % 26));

const cellError = ({ path }: Book, { row, column }: Cell, rule: string) =>
  new SystemError(
    'ERR_DATA',
    `${path}: cell ${nameColumn(column)}${row}: ${rule}; open it in a spreadsheet and save it`,
  );

const DECIMAL = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i;

/** The text of a boolean, a date or a number. Undefined if `value` is not one. */
function formatTypedValue({ styles, date1904 }: Book, { type, style }: Cell, value: string) {
  if (type === 'b')
    return /^(1|true)$/i.test(value) ? 'TRUE' : /^(0|false)$/i.test(value) ? 'FALSE' : undefined;
  const display = styles[style] ?? 'number';
  const number = DECIMAL.test(value) ? Number(value) : NaN;
  if (!Number.isFinite(number))
    return type === 'd' ? formatIsoValue(display, value, date1904) : undefined;
  // Programs write IDs with more digits than a double has.
  const isLongInteger = !Number.isSafeInteger(number) && /^-?[1-9]\d*$/.test(value);
  return formatSerial(display, number, date1904) ?? (isLongInteger ? value : String(number));
}

/** The text of a cell; empty if it has no value. A value that is not of the cell's type stays as it is spelled. */
function formatCell(book: Book, cell: Cell): string {
  const { type, inline } = cell;
  const value = cell.value.trim();
  if (inline !== undefined && (type === 'inlineStr' || value === '')) return inline;
  if (type === 'str' || type === 'inlineStr') return unescapeXml(cell.value);
  if (value === '' && cell.hasFormula)
    throw cellError(book, cell, 'this cell has a formula but no cached value');
  // #N/A, #DIV/0! and the like are missing values.
  if (value === '' || type === 'e') return '';
  if (type === 's') {
    const text = book.texts[Number(value)];
    if (text === undefined) throw cellError(book, cell, 'the workbook lacks the text of this cell');
    return text;
  }
  const text = formatTypedValue(book, cell, value);
  return text === undefined ? value : (book.mark?.(text) ?? text);
}

/** Yields the non-empty rows of a sheet. Appends the merged ranges to `merges`; the file lists them after the rows. */
export async function* readSheetRows(
  sheet: AsyncIterable<Uint8Array>,
  book: Book,
  merges: MergedRange[] = [],
): AsyncGenerator<SheetRow> {
  let number = 0;
  let column = -1;
  let cells: [number, string][] = [];
  let cell: Cell | undefined;
  const begin = (tag: XmlTag): Cell => {
    // Without references, a row or a cell follows the one before it.
    const reference = parseReference(readAttribute(tag, 'r'));
    column = reference.column ?? column + 1;
    number = reference.row ?? number;
    const type = readAttribute(tag, 't') ?? 'n';
    const style = Number(readAttribute(tag, 's') ?? 0);
    return { row: number, column, type, style, value: '', inline: undefined, hasFormula: false };
  };
  for await (const tags of tokenizeXml(sheet)) {
    for (const tag of tags) {
      switch (tag.name) {
        case 'row':
        case 'row/':
          number = parseReference(readAttribute(tag, 'r')).row ?? number + 1;
          column = -1;
          cells = [];
          break;
        case 'c':
          cell = begin(tag);
          break;
        case 'c/':
          begin(tag);
          break;
        case 'f':
        case 'f/':
          if (cell !== undefined) cell.hasFormula = true;
          break;
        case 'v':
          if (cell !== undefined) cell.value = tag.text;
          break;
        case 't':
          if (cell !== undefined) cell.inline = (cell.inline ?? '') + unescapeXml(tag.text);
          break;
        case '/c': {
          const text = cell === undefined ? '' : formatCell(book, cell);
          if (text.trim() !== '') cells.push([column, text]);
          cell = undefined;
          break;
        }
        case '/row':
          if (cells.length > 0) yield { number, cells: cells.sort(([a], [b]) => a - b) };
          break;
        case 'mergeCell':
        case 'mergeCell/':
          merges.push(parseMergedRange(readAttribute(tag, 'ref')));
          break;
      }
    }
  }
}
