// The public tables of R packages, each split at random.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { work } from '../peers/data.ts';
import { exportRTables } from '../peers/r-tables.ts';
import type { Library } from './library.ts';
import type { Random } from './random.ts';
import { labelColumn, type Cell, type Column, type Row, type Table } from './table.ts';
import type { TableRequest } from './table.ts';

export type PublicTable = {
  readonly name: string;
  readonly columns: readonly Column[];
  readonly rows: readonly Row[];
};

/** Smaller tables leave too few rows to test on. */
const minRows = 300;

const toCell = (value: unknown): Cell =>
  typeof value === 'number' || value === null ? value : `${value as string}`;

export async function readPublicTables(library: Library): Promise<readonly PublicTable[]> {
  const folder = join(work, 'defaults');
  mkdirSync(folder, { recursive: true });
  const tables: PublicTable[] = [];
  for (const { name, label, numbers } of exportRTables(folder)) {
    const read = await library.readTable(join(folder, `${name}.csv`), { threads: 1 });
    const names = read.columns.filter((column) => column !== label);
    const rows = Array.from(read, (row) => ({
      ...Object.fromEntries(names.map((column) => [column, toCell(row[column])])),
      [labelColumn]: numbers ? Number(row[label]) : `class ${toCell(row[label])}`,
    }));
    const columns = names.map((column) => {
      const kind = read.dtypes[column] === 'number' ? 'number' : 'category';
      return { name: column, kind } as const;
    });
    if (rows.length >= minRows) tables.push({ name, columns, rows });
  }
  return tables;
}

function suits({ rows, columns }: PublicTable, { target, isBinary }: TableRequest): boolean {
  if (target === 'none') return columns.every(({ kind }) => kind === 'number');
  const labels = rows.map((row) => row[labelColumn]);
  if (isBinary === true && new Set(labels).size > 2) return false;
  if (typeof labels[0] === 'string') return target === 'classes';
  return target === 'numbers' || (target === 'positive' && labels.every((y) => Number(y) > 0));
}

export function drawPublicTable(
  random: Random,
  tables: readonly PublicTable[],
  request: TableRequest,
): Table {
  const { name, columns, rows } = random.pick(tables.filter((table) => suits(table, request)));
  const shuffled = random.shuffle(rows);
  const half = Math.floor(rows.length / 2);
  const largest = Math.min(request.maxRows, Math.floor(0.9 * half));
  const size = random.chance(0.5) ? largest : random.size(50, largest);
  return {
    columns,
    train: shuffled.slice(0, size),
    more: shuffled.slice(size, Math.min(half, size + Math.max(30, Math.floor(size / 10)))),
    test: shuffled.slice(half),
    traits: [name],
  };
}
