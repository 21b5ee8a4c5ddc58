// A `DataTable` as `console.log` shows it: the first and last rows and columns, with their types.
import { maxBy, upTo } from '../../../base/lists.ts';
import { formatPlainCell, type Cell } from '../../../data/convert/tables/cells.ts';
import type { DataTable } from './data-table.ts';

const [EDGE_ROWS, EDGE_COLUMNS, CELL_WIDTH] = [5, 5, 20];

/** The first and last indices, with −1 for the gap between them. */
const listEdges = (count: number, edge: number) =>
  count <= 2 * edge ? upTo(count) : [...upTo(edge), -1, ...upTo(edge).map((i) => count - edge + i)];

function formatValue(value: Cell): string {
  const isFraction = typeof value === 'number' && !Number.isInteger(value);
  const text = formatPlainCell(
    isFraction ? Number(value.toPrecision(7)) : (value ?? 'null'),
    '.',
  ).replace(/\p{Cc}/gu, ' ');
  return text.length > CELL_WIDTH ? `${text.slice(0, CELL_WIDTH - 1)}…` : text;
}

export function formatTable(table: DataTable): string {
  const names = listEdges(table.columns.length, EDGE_COLUMNS).map((index) => table.columns[index]);
  const shown = table.select(names.filter((name) => name !== undefined));
  const formatRow = (title: string, read: (name: string) => Cell) => [
    title,
    ...names.map((name) => (name === undefined ? '…' : formatValue(read(name)))),
  ];
  const lines = [
    formatRow('', (name) => name),
    formatRow('', (name) => shown.dtypes[name]),
    ...listEdges(table.length, EDGE_ROWS).map((row) =>
      row < 0 ? formatRow('…', () => '…') : formatRow(String(row), (name) => shown.row(row)[name]),
    ),
  ];
  const widths = lines[0]!.map((_, i) => maxBy(lines, (cells) => cells[i]!.length));
  return [
    `DataTable [${table.length} rows × ${table.columns.length} columns]`,
    ...lines.map((cells) => cells.map((cell, i) => cell.padStart(widths[i]!)).join('  ')),
    ...table.warnings.map((text) => `warning: ${text}`),
  ].join('\n');
}
