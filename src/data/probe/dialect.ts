// Detects the dialect of a table from its first lines: the delimiter, the lines above the table, and the header.
//
//   sep=;                       says the delimiter
//   Sales of March;;            titles: fewer cells than the table has, or only one filled cell
//   # x1 x2 y                   comments; the last one may have the names
//   name;price;sold             names
//   ;€;pieces                   units
//   tea;3,20;17                 rows
import { SystemError } from '../../base/errors.ts';
import { isText, splitCells, type CellRows } from './cells.ts';
import { findDelimiter, findCommonWidth, type TableHints } from './delimiter.ts';
import type { HeadLine } from './head.ts';
import { findHeader, isHeaderWithoutIndex } from './header.ts';
import type { Dialect, SplitLine } from './table-lines.ts';
import { describeTitles } from '../tidy/findings.ts';
import { selectHeadRules } from '#readers/data/tidy/head-rules';

const split = (lines: readonly HeadLine[], delimiter: string): SplitLine[] =>
  lines.map((line) => ({ line, cells: splitCells(line.text, delimiter) }));

const listTexts = (lines: readonly HeadLine[]) => lines.map(({ text }) => text);

/** The `lines` of a table without comments, and the `delimiter` that an option or a `sep=` line gives. */
export function selectTableLines(all: readonly HeadLine[], hints: TableHints) {
  const declared = /^\s*"?sep=(.)"?\s*$/i.exec(all[0]?.text ?? '')?.[1];
  const lines = declared === undefined ? all : all.slice(1);
  const delimiter = hints.delimiter ?? declared;
  const comments = selectHeadRules(hints)?.separateComments(
    lines,
    (plain) => delimiter ?? findDelimiter(listTexts(plain), hints),
  );
  return { lines: comments?.lines ?? lines, delimiter, comments };
}

/** Finds the first row of the table, and a header above it that has one cell fewer, as R writes it. */
function findBegin(rows: readonly SplitLine[], width: number, hints: TableHints) {
  if (hints.headings !== undefined && 2 * (rows[0]?.cells.length ?? 0) > width)
    return { titles: 0, table: rows };
  const titles = selectHeadRules(hints)?.countTitles(rows, width, hints.header);
  const begin = titles ?? Number(rows[0]?.cells.length === width - 1);
  const plain = { titles: titles ?? 0, table: rows.slice(titles), beside: undefined };
  const above = rows[begin - 1];
  const table = rows.slice(begin);
  if (above === undefined || width < 2) return plain;
  // Rows may end with a delimiter that the header lacks.
  if (above.cells.length === width - 1 && table.every(({ cells }) => cells.at(-1) === '')) {
    const padded = { line: above.line, cells: [...above.cells, ''] };
    return { titles: begin - 1, table: [padded, ...table] };
  }
  if (!isHeaderWithoutIndex(above, table, width)) return plain;
  return { titles: begin - 1, table, beside: ['', ...above.cells] };
}

/** The cells of the lines, without those that may repeat a header in the first line. If most do, they are rows. */
function omitRepeatsOfFirst(table: readonly SplitLine[]): CellRows {
  const rows = table.map(({ cells }) => cells);
  const later = selectHeadRules({})?.omitHeaders(rows.slice(2), rows[0] ?? []);
  if (later === undefined || 2 * later.length < rows.length - 3) return rows;
  return [...rows.slice(0, 2), ...later];
}

function checkDelimiter(delimiter: string | undefined): void {
  if (delimiter === undefined || /^[^"\r\n\u0080-\uffff]$/.test(delimiter)) return;
  const rule = 'the delimiter must be one ASCII character that is not a quote';
  throw new SystemError('ERR_CONFIG', `${rule}, got ${JSON.stringify(delimiter)}`);
}

/** Determines the dialect from the lines of a file's head. @throws ERR_CONFIG for an option that is no delimiter */
export function readDialect(all: readonly HeadLine[], hints: TableHints): Dialect {
  checkDelimiter(hints.delimiter);
  const tidy = selectHeadRules(hints);
  const {
    lines,
    comments,
    delimiter = findDelimiter(listTexts(lines), hints),
  } = selectTableLines(all, hints);
  const rows = split(lines, delimiter);
  const cellRows = rows.map(({ cells }) => cells);
  const { cells: width } = findCommonWidth(cellRows.length > 2 ? cellRows.slice(1) : cellRows);
  const { titles, table, beside } = findBegin(rows, width, hints);
  const commented = hints.header === undefined ? comments?.names : undefined;
  const sample = omitRepeatsOfFirst(table);
  const mayJoin = hints.header !== false && (beside ?? commented) === undefined;
  const joined = mayJoin ? tidy?.joinHeaderLines(sample) : undefined;
  const known = beside ? { names: beside, skip: 0 } : joined;
  const { names, skip, doubts } = known
    ? { ...known, doubts: [] }
    : findHeader(sample, hints, commented);
  const metadata = names.length > 0 ? tidy?.findMetadataLines(table.slice(skip)) : undefined;
  const body = table.slice(skip + (metadata?.count ?? 0));
  const titleNote = titles > 0 ? describeTitles(titles, rows[0]!.line.text) : undefined;
  const notes = [comments?.note, titleNote, joined?.note, metadata?.note].filter(
    (note) => note !== undefined,
  );
  // Empty cells after the last name come from a trailing delimiter.
  const columns = Math.max(width, names.length);
  const headings = hints.headings ?? names;
  const cells = body.map((row) => row.cells);
  const data = tidy && headings.some(isText) ? tidy.omitHeaders(cells, headings) : cells;
  const header = tidy?.createHeaderRule(headings, delimiter, data);
  return {
    delimiter,
    columns,
    names: headings,
    doubts,
    tidying: tidy && { notes, comments: comments?.rule, header },
    first: body[0]?.line,
    lines: table,
    rows: data,
  };
}
