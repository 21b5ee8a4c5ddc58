// Copies the tables that a simulated run has ended with, and compares those of two runs bit by bit.
import type { Arena } from '../memory/arena.ts';
import { locateSparseRow } from '../parameter-server/sparse-rows.ts';
import type { TablePlan } from '../parameter-server/types.ts';
import type { RunPlan } from '../runtime/plan.ts';

type Host = { readonly arena: Arena; readonly plan: RunPlan };

/** The bits of a row's values. A sparse row also has its columns. */
type RowCopy = { readonly bits: Int32Array; readonly columns?: Int32Array };

export type TableCopy = Pick<TablePlan, 'name' | 'type' | 'columns'> & {
  readonly rows: readonly RowCopy[];
};

/** The first cell that differs. A value is null if its run has no such cell. */
export type TableDifference = {
  readonly table: string;
  readonly row: number;
  readonly column: number;
  readonly expected: number | null;
  readonly actual: number | null;
  readonly differingRows: number;
  readonly rows: number;
};

/** The model is rank 0's copy, except for rows that only their owner holds. */
function copyRow(hosts: readonly Host[], id: number, row: number): RowCopy {
  const { arena, plan } = hosts.find(
    (host) => row < (host.plan.tables[id]!.cache?.own.last ?? Infinity),
  )!;
  const table = plan.tables[id]!;
  const copy = (at: number, count: number) => arena.i32.slice(at / 4, at / 4 + count);
  if (table.layout === 'dense')
    return { bits: copy(table.at + row * table.rowBytes, table.columns) };
  const { count, columns, values } = locateSparseRow(arena, table, row);
  return { bits: copy(values, count), columns: copy(columns, count) };
}

/** The tables that the program has declared or created. `hosts`: by rank. */
export const copyTables = (hosts: readonly Host[]): readonly TableCopy[] =>
  hosts[0]!.plan.tables
    .filter(({ name }) => !name.startsWith('#'))
    .map(({ id, name, type, rows, columns }) => ({
      name,
      type,
      columns,
      rows: Array.from({ length: rows }, (_, row) => copyRow(hosts, id, row)),
    }));

function findColumn(a: RowCopy | undefined, b: RowCopy | undefined): number | undefined {
  if (a === undefined || b === undefined) return 0;
  const getColumn = ({ bits, columns }: RowCopy, i: number) =>
    i < bits.length ? (columns?.[i] ?? i) : Infinity;
  for (let i = 0; i < Math.max(a.bits.length, b.bits.length); i++) {
    const [first, second] = [getColumn(a, i), getColumn(b, i)];
    if (first !== second || a.bits[i] !== b.bits[i]) return Math.min(first, second);
  }
  return undefined;
}

function readCell(table: TableCopy | undefined, row: number, column: number): number | null {
  const copy = table?.rows[row];
  if (table === undefined || copy === undefined || column >= table.columns) return null;
  const values = table.type === 'i32' ? copy.bits : new Float32Array(copy.bits.buffer);
  return values[copy.columns?.indexOf(column) ?? column] ?? 0;
}

export function findDifference(
  expected: readonly TableCopy[],
  actual: readonly TableCopy[],
): TableDifference | undefined {
  for (const table of new Set([...expected, ...actual].map(({ name }) => name))) {
    const [a, b] = [expected, actual].map((tables) => tables.find(({ name }) => name === table));
    const rows = Math.max(a?.rows.length ?? 0, b?.rows.length ?? 0);
    const columns = Array.from({ length: rows }, (_, row) =>
      findColumn(a?.rows[row], b?.rows[row]),
    );
    const row = columns.findIndex((column) => column !== undefined);
    if (row < 0) continue;
    const column = columns[row]!;
    const differingRows = columns.filter((each) => each !== undefined).length;
    const values = { expected: readCell(a, row, column), actual: readCell(b, row, column) };
    return { table, row, column, ...values, differingRows, rows };
  }
  return undefined;
}
