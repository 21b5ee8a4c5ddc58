// The cells of a sheet, row by row.
import { SystemError } from '../../../base/errors.ts';
import { formatSerial, type DisplayFormat } from './formats.ts';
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

/** Cells of a row by their columns, from 0. */
export type SheetRow = {
  readonly number: number;
  readonly cells: readonly (readonly [number, string])[];
};

/** The 0-based column of a cell reference: AB12 gives 27. */
function parseColumnIndex(reference: string): number {
  let column = 0;
  for (let i = 0; i < reference.length; i++) {
    const letter = reference.charCodeAt(i) | 32;
    if (letter < 97) break;
    column = column * 26 + letter - 96;
  }
  return column - 1;
}

type Cell = {
  readonly reference: string;
  readonly type: string;
  readonly style: number;
  value: string;
  formula: boolean;
};

function formatCell({ path, texts, styles, date1904, mark = String }: Book, cell: Cell): string {
  const { type, value, style, formula, reference } = cell;
  if (value === '' && formula && type !== 'str') {
    const rule = 'this cell has a formula but no cached value';
    const next = 'open it in a spreadsheet and save it';
    throw new SystemError('ERR_DATA', `${path}: cell ${reference}: ${rule}; ${next}`);
  }
  switch (type) {
    case 's':
      return texts[Number(value)] ?? '';
    case 'b':
      return mark(value === '1' ? 'TRUE' : 'FALSE');
    // #N/A, #DIV/0! and the like: there is no value.
    case 'e':
      return '';
    case 'd':
      return value && mark(value.replace('T', ' ').replace(/ 00:00:00(\.0+)?$/, ''));
    case 'str':
    case 'inlineStr':
      return unescapeXml(value);
    default:
      return value && mark(formatSerial(styles[style] ?? 'number', Number(value), date1904));
  }
}

/** Parses a cell range such as B2:D2. */
function parseMergedRange(reference: string): MergedRange {
  const [from = '', to = from] = reference.split(':');
  const rows = [from, to].map((corner) => Number(/\d+/.exec(corner)?.[0]));
  return {
    rows: [rows[0] ?? 0, rows[1] ?? 0],
    columns: [parseColumnIndex(from), parseColumnIndex(to)],
  };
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
    const reference = readAttribute(tag, 'r') ?? '';
    column = reference === '' ? column + 1 : parseColumnIndex(reference);
    const style = Number(readAttribute(tag, 's') ?? 0);
    return { reference, type: readAttribute(tag, 't') ?? 'n', style, value: '', formula: false };
  };
  for await (const tags of tokenizeXml(sheet)) {
    for (const tag of tags) {
      switch (tag.name) {
        case 'row':
        case 'row/':
          number = Number(readAttribute(tag, 'r') ?? number + 1);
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
          if (cell !== undefined) cell.formula = true;
          break;
        case 'v':
        case 't':
          if (cell !== undefined) cell.value += tag.text;
          break;
        case '/c': {
          const text = cell === undefined ? '' : formatCell(book, cell);
          if (text.trim() !== '') cells.push([column, text]);
          cell = undefined;
          break;
        }
        case '/row':
          if (cells.length > 0) yield { number, cells };
          break;
        case 'mergeCell':
        case 'mergeCell/':
          merges.push(parseMergedRange(readAttribute(tag, 'ref') ?? ''));
          break;
      }
    }
  }
}
