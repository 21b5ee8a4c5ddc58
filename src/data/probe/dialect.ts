// Detects the dialect of a table from its first lines: the delimiter, the lines above the table, and the header.
//
//   sep=;                       says the delimiter
//   Sales of March;;            titles: fewer cells than the table has, or only one filled cell
//   # x1 x2 y                   comments; the last one may have the names
//   name;price;sold             names
//   ;€;pieces                   units
//   tea;3,20;17                 rows
import { SystemError } from '../../base/errors.ts';
import { classifyCell, splitCells, isFilled } from './cells.ts';
import { findDelimiter, findCommonWidth, type TableHints } from './delimiter.ts';
import type { HeadLine } from './head.ts';
import {
  findHeader,
  isRule,
  inferHeader,
  countMetadataLines,
  isHeaderWithoutIndex,
  type SplitLine,
} from './header.ts';
import { formatTruncatedList } from '../../base/lists.ts';

export type Dialect = {
  readonly delimiter: string;
  readonly columns: number;
  /** Column names; empty if there is no header. An unnamed column has ''. */
  readonly names: readonly string[];
  /** The first row; undefined if the lines end before it. */
  readonly first: HeadLine | undefined;
  /** Lines of the table, from the header on. */
  readonly lines: readonly SplitLine[];
  readonly rows: readonly (readonly string[])[];
  /** The sign that begins comment lines; '' if there are none. */
  readonly comment: string;
  /** Warnings about guesses that could be wrong. Each names the option that overrides it. */
  readonly doubts: readonly string[];
};

/** Matches the start of a comment, but not spreadsheet errors such as #N/A and #DIV/0!. */
export const COMMENT = /^\s*(#(?!N\/A|NV\b|\p{Lu}+[\d/]*[!?])|%|\/\/|\+(?=--[-+]*\+\s*$))/u;

const split = (lines: readonly HeadLine[], delimiter: string): SplitLine[] =>
  lines.map((line) => ({ line, cells: splitCells(line.text, delimiter) }));

/** Maximum number of title lines above a single-column table. There, the cell count cannot tell a title from a row. */
const TITLES = 3;

/** True if a line with a comment sign looks like the row `other`: as many cells, and no space after the sign. */
function looksLikeRow(text: string, other: string): boolean {
  if (/^\s*(#|%|\/\/)\s/.test(text)) return false;
  const [cells, expected] = [text, other].map((line) => line.split(/[,;\t|]/).length);
  return cells === expected && (cells! > 1 || !/\S\s+\S/.test(text));
}

/** Separates the table's `lines` from leading `comments`. Also returns the comment `sign` and a `sep=` delimiter. */
export function separateComments(all: readonly HeadLine[]) {
  const declared = /^\s*"?sep=(.)"?\s*$/i.exec(all[0]?.text ?? '')?.[1];
  const lines = declared === undefined ? all : all.slice(1);
  // If most lines begin with a comment sign, the sign is part of the data: #ff0000,12,…
  const marked = lines.filter(({ text }) => COMMENT.test(text)).length;
  const isRow = ({ text }: HeadLine) => 2 * marked > lines.length || !COMMENT.test(text);
  const start = Math.max(lines.findIndex(isRow), 0);
  const comments = lines.slice(0, lines.some(isRow) ? start : lines.length);
  // If no comments precede the table, a line that starts with #ai may be a row rather than a comment.
  const [first] = lines;
  const isCell = (line: HeadLine) => comments.length === 0 && looksLikeRow(line.text, first!.text);
  const below = lines.slice(comments.length);
  const others = below.filter((line) => !isRow(line));
  const rows = below.filter((line) => isRow(line) || isCell(line));
  const [comment] = others.some(isCell) ? comments : [...comments, ...others];
  const sign = COMMENT.exec(comment?.text ?? '')?.[1]?.[0] ?? '';
  return { lines: rows, said: declared, comments, sign };
}

/** Counts the title lines of a single-column table. A title has several words, and an empty line follows it. */
function countTitleLines(rows: readonly SplitLine[]): number {
  const gaps = rows.flatMap(({ line, cells }, i) => {
    const before = rows[i - 1]?.line.number ?? line.number - 1;
    if (cells[0] === '') return [i + 1];
    return line.number > before + 1 && rows[i - 1]?.cells[0] !== '' ? [i] : [];
  });
  const [titles = 0, ...others] = gaps;
  // Quoted texts with line breaks were joined, so a gap in the line numbers is not an empty line.
  if (rows[0]?.line.text.startsWith('"') === true) return 0;
  if (others.length > 0 || titles > TITLES || !/\s/.test(rows[0]?.cells[0] ?? '')) return 0;
  return inferHeader(rows.slice(titles).map(({ cells }) => cells)).header ? titles : 0;
}

/** Finds the first row of the table, and a header above it that has one cell fewer. */
function findBegin(rows: readonly SplitLine[], width: number) {
  // R writes no header cell for the row names, and spreadsheets pad titles with empty cells.
  const isRow = ({ cells }: SplitLine) =>
    cells.length >= width && (width < 3 || cells.filter(isFilled).length > 1);
  const firstRow = rows.findIndex(isRow);
  const begin = width === 1 ? countTitleLines(rows) : Math.max(firstRow, 0);
  const above = rows[begin - 1];
  const table = rows.slice(begin);
  if (above === undefined || width < 2) return { titles: begin, table };
  // Rows may end with a delimiter that the header lacks.
  if (above.cells.length === width - 1 && table.every(({ cells }) => cells.at(-1) === '')) {
    const padded = { line: above.line, cells: [...above.cells, ''] };
    return { titles: begin - 1, table: [padded, ...table] };
  }
  if (!isHeaderWithoutIndex(above, table, width)) return { titles: begin, table };
  return { titles: begin - 1, table, beside: ['', ...above.cells] };
}

/** The names in the last comment above a table. */
function findNamesInComment(comments: readonly HeadLine[], delimiter: string, width: number) {
  const cells = splitCells((comments.at(-1)?.text ?? '').replace(COMMENT, ''), delimiter);
  const isNames =
    cells.length === width && width > 1 && cells.every((c) => classifyCell(c) === 'text');
  return isNames ? cells : undefined;
}

/** The cells of the lines, without repeats of the first line. Concatenated files repeat the header and the BOM. */
function dropRepeatedHeaders(table: readonly SplitLine[]): readonly (readonly string[])[] {
  const first = table[0]?.line.text;
  const isRepeat = ({ line }: SplitLine, i: number) =>
    i > 1 && line.text.replace(/^\ufeff/, '') === first;
  return table.filter((row, i) => !isRepeat(row, i)).map(({ cells }) => cells);
}

function checkDelimiter(delimiter: string | undefined): void {
  if (delimiter === undefined || /^[^"\r\n\u0080-\uffff]$/.test(delimiter)) return;
  const rule = 'the delimiter must be one ASCII character that is not a quote';
  throw new SystemError('ERR_CONFIG', `${rule}, got ${JSON.stringify(delimiter)}`);
}

/** Determines the dialect from the lines of a file's head. @throws ERR_CONFIG for an option that is no delimiter */
export function readDialect(all: readonly HeadLine[], hints: TableHints): Dialect {
  checkDelimiter(hints.delimiter);
  const warnings: string[] = [];
  const { lines, said: declared, comments, sign } = separateComments(all);
  const texts = lines.map(({ text }) => text);
  const delimiter = hints.delimiter ?? declared ?? findDelimiter(texts, hints);
  const rows = split(lines, delimiter);
  const cellRows = rows.map(({ cells }) => cells);
  const { cells: width } = findCommonWidth(cellRows.length > 2 ? cellRows.slice(1) : cellRows);
  const { titles, table, beside } = findBegin(rows, width);
  if (titles > 0) {
    const what = titles === 1 ? 'line 1 is' : `${titles} lines are`;
    const text = rows[0]?.line.text.trim().slice(0, 40) ?? '';
    warnings.push(`${what} above the table and skipped ("${text}")`);
  }
  const cells = table.map((row) => row.cells);
  const commented =
    hints.header === undefined ? findNamesInComment(comments, delimiter, width) : undefined;
  const header =
    beside === undefined
      ? findHeader(dropRepeatedHeaders(table), hints, commented)
      : { names: beside, skip: 0, doubts: [] };
  warnings.push(...header.doubts);
  const { names } = header;
  const unitLines = names.length > 0 ? countMetadataLines(cells.slice(header.skip)) : 0;
  const skip = header.skip + unitLines;
  if (unitLines > 0 && !isRule(cells[header.skip] ?? [])) {
    const unit = cells[header.skip] ?? [];
    const list = formatTruncatedList(unit, 8);
    const [line, last] = [header.skip, skip - 1].map((at) => table[at]?.line.number);
    warnings.push(
      unitLines === 1
        ? `skipped line ${line}, which has units (${list})`
        : `skipped lines ${line} and ${last}, which describe the columns (${list})`,
    );
  }
  // Empty cells after the last name come from a trailing delimiter.
  const columns = Math.max(width, names.length);
  const body = { first: table[skip]?.line, lines: table, rows: cells.slice(skip) };
  return { delimiter, columns, names, doubts: warnings, comment: sign, ...body };
}
