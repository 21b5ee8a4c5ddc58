// The tables of a rotation. Every host has room for all their rows, which blocks change in place.
//
//   per user or document   the rows of a part are current on the host of that part
//   per item or word       the rows of a part are current on the host that has updated them last, and are sent on from there
//   shared                 a block changes a private copy in the buffer #copies; the scheduler adds up the changes of a stratum
import { formatExcerpt, SystemError, throwConfigError } from '../../../base/errors.ts';
import { sumBy } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import type { Corpus, Ratings } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import { viewArray } from '../../../engine/memory/arrays.ts';
import { requireList } from '../../../engine/program/module.ts';
import type { Context, ScheduleContext, TableSpec } from '../../../engine/program/program.ts';
import { listUnused } from '../unused-fields.ts';
import { measureMatrix, type Axis } from './grid.ts';
import type { BlockTable, RotationTable } from './types.ts';

export const copiesBuffer = '#copies';

export type PlacedTable = {
  readonly spec: TableSpec;
  readonly name: string;
  /** Undefined for a shared table. */
  readonly axis: Axis | undefined;
  readonly rowBytes: number;
  /** For a shared table: its bytes, and their offset in a block's copy of all shared tables. Otherwise the bytes are 0. */
  readonly copy: { readonly offset: number; readonly bytes: number };
};

const fields = ['name', 'per', 'rows', 'columns', 'type', 'initial'];

/** @throws ERR_CONFIG */
function findAxis(table: RotationTable, data: Ratings | Corpus): Axis | undefined {
  const [problem] = listUnused(`table "${table?.name}"`, table ?? {}, fields);
  if (problem !== undefined) throwConfigError(problem);
  const [row, column] = data.kind === 'ratings' ? ['user', 'item'] : ['document', 'word'];
  const { name, per, rows } = table ?? {};
  if (rows === undefined && (per === row || per === column)) return per === row ? 'row' : 'column';
  if (rows !== undefined && per === undefined) return undefined;
  const rule = `table "${name}" needs either per: '${row}' or per: '${column}', or rows if all blocks share it`;
  const actual = per === undefined ? 'neither' : rows === undefined ? formatExcerpt(per) : 'both';
  throwConfigError(`${rule}, got ${actual}`);
}

export function placeTables(
  declared: readonly RotationTable[],
  data: Ratings | Corpus,
): readonly PlacedTable[] {
  let end = 0;
  return requireList(declared, 'tables').map((table) => {
    const axis = findAxis(table, data);
    const { per: _per, ...rest } = table;
    const rows = axis === undefined ? table.rows! : measureMatrix(data)[axis];
    const rowBytes = align(4 * table.columns, 16);
    const copy = { offset: end, bytes: axis === undefined ? rows * rowBytes : 0 };
    end += copy.bytes;
    const spec = { ...rest, rows, access: 'owned', staleness: 0 } as const;
    return { spec, name: table.name, axis, rowBytes, copy };
  });
}

/** Bytes of a block's copy of the shared tables. */
export const countCopyBytes = (tables: readonly PlacedTable[]): number =>
  sumBy(tables, ({ copy }) => copy.bytes);

/** `at`: the address of row 0. */
export function openBlockTable(
  { arena }: Context<unknown>,
  { name, spec, rowBytes }: PlacedTable,
  { at, first, last }: Range & { readonly at: number },
): BlockTable<Float32Array | Int32Array> {
  const { columns, type = 'f32' } = spec;
  const [cells, base, stride] = [arena[type], at / 4, rowBytes / 4];
  const edit = (row: number) => {
    if (Number.isInteger(row) && row >= first && row < last)
      return cells.subarray(base + row * stride, base + row * stride + columns);
    const rule = `table "${name}": this block has the rows ${first} to ${last - 1}, got ${row}`;
    const remedy = 'other rows belong to other blocks: check the per of the table';
    throw new SystemError('ERR_PROGRAM', `${rule}\n${remedy}`);
  };
  return { first, last, columns, at, rowBytes, edit };
}

/** @throws ERR_NOT_FINITE */
export function checkFinite(
  { kernels }: Context<unknown>,
  { name, spec, rowBytes }: PlacedTable,
  { at, first, last }: Range & { readonly at: number },
): void {
  if (spec.type === 'i32') return;
  const cell = kernels.f32_finite(((last - first) * rowBytes) / 4, at + first * rowBytes);
  if (cell < 0) return;
  const what = `table "${name}", row ${first + Math.floor((4 * cell) / rowBytes)} is not finite`;
  const remedy = 'training diverged, or divided by 0: reduce the step size';
  throw new SystemError('ERR_NOT_FINITE', `${what}; ${remedy}`);
}

/** Adds the changes of all row parts' copies to the shared tables, in the order of the parts, and sends them to all hosts. */
export function mergeCopies(
  ctx: ScheduleContext<unknown, unknown>,
  tables: readonly PlacedTable[],
): void {
  const [copies, stride] = [ctx.buffer(copiesBuffer), countCopyBytes(tables) / 4];
  for (const { name, spec, copy } of tables.filter(({ axis }) => axis === undefined)) {
    const { type = 'f32' } = spec;
    const table = viewArray(ctx.arena, type, { at: ctx.table(name).at, length: copy.bytes / 4 });
    const [cells, first] = [ctx.arena[type], (copies + copy.offset) / 4];
    table.forEach((before, i) => {
      let sum = before;
      for (let part = 0; part < ctx.partitions; part++)
        sum += cells[first + part * stride + i]! - before;
      table[i] = sum;
    });
    ctx.share(name, 0, copy.bytes);
  }
}
