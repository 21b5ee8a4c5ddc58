// Finds the titles above a table: lines with too few cells, or with one cell that a spreadsheet has padded.
import { isInfinite } from '../cells/parser.ts';
import { findNumericColumns, isFilled, isText } from '../probe/cells.ts';
import { inferHeader } from '../probe/header.ts';
import type { SplitLine } from '../probe/table-lines.ts';
import { joinHeaderLines } from './header-lines.ts';

/** Maximum number of title lines above a single-column table. There, the cell count cannot tell a title from a row. */
const TITLES = 3;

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

/** Number of lines above the table. `header`: whether it has one, if that is known. */
export function countTitles(rows: readonly SplitLine[], width: number, header?: boolean): number {
  if (width === 1) return countTitleLines(rows);
  const isWide = ({ cells }: SplitLine) => cells.length >= width;
  const first = rows.findIndex(
    (row) => isWide(row) && (width < 3 || row.cells.filter(isFilled).length > 1),
  );
  if (first <= 0) return 0;
  const table = rows.slice(first).map(({ cells }) => cells);
  if (header ?? (inferHeader(table).header || joinHeaderLines(table) !== undefined)) return first;
  // Without a header, `north,,` is a row, unless it has text in a numeric column or a blank line ends it.
  const numeric = findNumericColumns(table, width);
  const isTitle = (row: SplitLine, i: number) =>
    !isWide(row) ||
    numeric.some((at) => isText(row.cells[at]!) && !isInfinite(row.cells[at]!)) ||
    (i > 0 && row.cells.every((cell) => cell === '')) ||
    rows[i + 1]!.line.at > row.line.next;
  return rows.slice(0, first).findLastIndex(isTitle) + 1;
}
