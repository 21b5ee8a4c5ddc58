// The tables of a rotation. Every host has room for all their rows, which blocks change in place.
//
//   per user or document   the rows of a part are current on the host of that part
//   per item or word       the rows of a part are current on the host that has updated them last, and are sent on from there
//   shared                 a block changes a private copy in the buffer #copies; the scheduler adds up the changes of a stratum
//
// The engine's tables have 32-bit values. So an f64 table is a hidden one with two i32 for each value, beside the model's f32 table.
import { formatExcerpt, SystemError, throwConfigError } from '../../../base/errors.ts';
import { sumBy } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import type { Corpus, Ratings } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import { viewArray } from '../../../engine/memory/arrays.ts';
import { requireList } from '../../../engine/program/module.ts';
import type { Context, ScheduleContext, TableSpec } from '../../../engine/program/program.ts';
import { checkChoice, listUnused } from '../unused-fields.ts';
import { measureMatrix, type Axis } from './grid.ts';
import type { BlockTable, RotationTable } from './types.ts';

export const copiesBuffer = '#copies';

export type PlacedTable = {
  readonly declared: RotationTable & { readonly rows: number };
  /** The engine's table that the blocks change, and its name. */
  readonly spec: TableSpec;
  readonly name: string;
  /** The table of the model: `spec`, unless the type is f64. */
  readonly saved: TableSpec;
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
  checkChoice(`table "${table?.name}": type`, table?.type, ['f32', 'f64', 'i32']);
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
    const { per: _per, type = 'f32', ...rest } = table;
    const rows = axis === undefined ? table.rows! : measureMatrix(data)[axis];
    const owned = { rows, access: 'owned', staleness: 0 } as const;
    const saved: TableSpec = { ...rest, ...owned, type: type === 'f64' ? 'f32' : type };
    const wide = { name: `#${table.name} (f64)`, columns: 2 * table.columns, type: 'i32' } as const;
    const spec = type === 'f64' ? { ...wide, ...owned } : saved;
    const rowBytes = align(4 * spec.columns, 16);
    const copy = { offset: end, bytes: axis === undefined ? rows * rowBytes : 0 };
    end += copy.bytes;
    return { declared: { ...table, rows }, spec, saved, name: spec.name, axis, rowBytes, copy };
  });
}

/** Bytes of a block's copy of the shared tables. */
export const countCopyBytes = (tables: readonly PlacedTable[]): number =>
  sumBy(tables, ({ copy }) => copy.bytes);

/** The memory as values of a table's type, and their size. */
function viewCells({ arena }: Context<unknown>, { declared }: PlacedTable) {
  const cells = arena[declared.type ?? 'f32'];
  return { cells, size: cells.BYTES_PER_ELEMENT };
}

/** `at`: the address of row 0. */
export function openBlockTable(
  ctx: Context<unknown>,
  table: PlacedTable,
  { at, first, last }: Range & { readonly at: number },
): BlockTable<Float32Array | Float64Array | Int32Array> {
  const [{ name, columns }, { rowBytes }] = [table.declared, table];
  const { cells, size } = viewCells(ctx, table);
  const [base, stride] = [at / size, rowBytes / size];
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
  { kernels, arena }: Context<unknown>,
  { declared: { name, type = 'f32' }, rowBytes }: PlacedTable,
  { at, first, last }: Range & { readonly at: number },
): void {
  if (type === 'i32') return;
  const [from, to] = [at + first * rowBytes, at + last * rowBytes];
  const isInvalid = (value: number) => !Number.isFinite(Math.fround(value));
  const byte =
    type === 'f32'
      ? 4 * kernels.f32_finite((to - from) / 4, from)
      : 8 * arena.f64.subarray(from / 8, to / 8).findIndex(isInvalid);
  if (byte < 0) return;
  const what = `table "${name}", row ${first + Math.floor(byte / rowBytes)} is not finite`;
  const remedy = 'training diverged, or divided by 0: reduce the step size';
  throw new SystemError('ERR_NOT_FINITE', `${what}; ${remedy}`);
}

/** Adds the changes of all row parts' copies to the shared tables, in the order of the parts, and sends them to all hosts. */
export function mergeCopies(
  ctx: ScheduleContext<unknown, unknown>,
  tables: readonly PlacedTable[],
): void {
  for (const table of tables.filter(({ axis }) => axis === undefined)) {
    const [{ name, copy }, { cells, size }] = [table, viewCells(ctx, table)];
    const [at, stride] = [ctx.table(name).at / size, countCopyBytes(tables) / size];
    const first = (ctx.buffer(copiesBuffer) + copy.offset) / size;
    for (let i = 0; i < copy.bytes / size; i++) {
      const before = cells[at + i]!;
      let sum = before;
      for (let part = 0; part < ctx.partitions; part++)
        sum += cells[first + part * stride + i]! - before;
      cells[at + i] = sum;
    }
    ctx.share(name, 0, copy.bytes);
  }
}

/** Sends all rows of `spec` or of `saved` to the other hosts. For an f64 table, they are first converted from the other. */
export function publishTable(
  ctx: ScheduleContext<unknown, unknown>,
  table: PlacedTable,
  which: 'spec' | 'saved',
): void {
  const [wide, saved] = [ctx.table(table.name), ctx.table(table.saved.name)];
  for (let row = 0; row < saved.rows && table.spec !== table.saved; row++) {
    const locate = ({ at, rowBytes }: typeof saved) => ({
      at: at + row * rowBytes,
      length: saved.columns,
    });
    const [f64, f32] = [
      viewArray(ctx.arena, 'f64', locate(wide)),
      viewArray(ctx.arena, 'f32', locate(saved)),
    ];
    if (which === 'spec') f64.set(f32);
    else f32.set(f64);
  }
  const { name } = table[which];
  ctx.share(name, 0, saved.rows * ctx.table(name).rowBytes);
}
