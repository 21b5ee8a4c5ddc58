// Table views: a push reads and changes tables through them. There is one for each table and thread; the runtime
// re-points it before every push.
import { SystemError } from '../../base/errors.ts';
import type { Arena } from '../memory/arena.ts';
import type { Kernels } from '../memory/signatures.ts';
import { checkRows } from './read-copies.ts';
import { checkChangedRows, type DeltaLog } from './delta-log.ts';
import { rankEntries, locateSparseRow, type Entries } from './sparse-rows.ts';
import type { DeclaredRows, TablePlan } from './types.ts';

/** TypeScript cannot call an overloaded method on a union of arrays, unless the members share its signatures. */
type Reduce = {
  (add: (total: number, value: number, index: number) => number): number;
  <Total>(add: (total: Total, value: number, index: number) => Total, initial: Total): Total;
};

/** A row of a table of either type: `f32` or `i32`. */
export type TableRow = (Float32Array | Int32Array) & { reduce: Reduce; reduceRight: Reduce };

/** A table as a push sees it. Byte offsets are for kernels. */
export type TableView<Values = TableRow> = {
  /** Number of rows. */
  readonly rows: number;
  /** Number of columns. */
  readonly columns: number;
  /** Bytes from one row to the next: 4 · columns, rounded up to a multiple of 16. */
  readonly rowBytes: number;
  /**
   * Address of the rows: row r is at `at + r · rowBytes`; with access `rows`, r is the index among the declared rows.
   * Valid until the push returns. Do not write here unless the table is `owned`. A replicated table has `locate` instead.
   */
  readonly at: number;
  /**
   * A copy of one row, as it was before this push began: the push's own incs are not included. With access `rows`,
   * `row` is the row's id in `defineSamples` and its siblings, but its position among the declared rows in `defineProgram`.
   *
   *     const weights = ctx.table('weights').get(7); // Float32Array of columns, or Int32Array
   */
  get(row: number): Values;
  /** The nonzero entries of a sparse row, ordered by column. Layout `sorted`: by descending value, ties by column. */
  getSparse(row: number): Entries;
  /**
   * All rows that this push may read, each with its number in the table; with access `rows` the declared ones in
   * their order. Each is a copy, as from `get`.
   *
   *     for (const [row, values] of ctx.table('weights').each()) …
   */
  each(): Generator<readonly [row: number, values: Values]>;
  /** Like `each`, but for a sparse table: with entries as from `getSparse`. */
  eachSparse(): Generator<readonly [row: number, entries: Entries]>;
  /**
   * Adds `delta` to a row of a dense table: a value for each column. It becomes visible to readers when this clock
   * ends, together with all other incs of the push. @throws ERR_PROGRAM for a row or column that the table does not
   * have, ERR_LIMIT when the log is full
   */
  inc(row: number, delta: ArrayLike<number>): void;
  /** Like `inc`, for a delta that is given as column indices and values. */
  incSparse(row: number, columns: ArrayLike<number>, values: ArrayLike<number>): void;
  /**
   * Adds values[i] to column columns[i] of a dense row. Only these entries are logged and sent, 8 bytes each. A
   * repeated column gets the sum of its values. @throws ERR_PROGRAM for a row or column that the table does not have,
   * ERR_LIMIT when the log is full
   */
  incColumns(row: number, columns: ArrayLike<number>, values: ArrayLike<number>): void;
  /** Adds values[i] to column first + i of a dense row: 4 bytes each. @throws as `incColumns` */
  incSpan(row: number, first: number, values: ArrayLike<number>): void;
  /** Address of zeroed deltas for `count` rows from `first` on, `rowBytes` apart. A kernel accumulates into them. */
  incRange(first: number, count: number): number;
  /** Address of zeroed deltas, `rowBytes` apart, for the `count` rows whose numbers (i32) are at `rowsAt`. */
  incRows(rowsAt: number, count: number): number;
  /**
   * For updates in place: writes the addresses (u32) of the `count` rows whose numbers (i32) are at `rowsAt` to `out`, which may be
   * `rowsAt`. A kernel may read and change these rows until the push returns. It also loads them into the CPU cache, so locate about
   * a thousand at a time. A table that is not replicated gives private copies, whose changes become the push's deltas.
   */
  locate(rowsAt: number, count: number, out: number): void;
  /** Like `locate` for one row: an array over its values, which the push may change. */
  edit(row: number): Float32Array;
};

/** Writes the addresses of valid rows: see `TableView.locate`. */
export type Locate = (table: TablePlan, rows: DeclaredRows, out: number) => void;

export type MutableView = TableView & {
  /**
   * Makes the view read from `at` and write to `log`. `readable` is the number of rows at `at`. `list` is the address
   * of their row numbers (i32); without it they are the first rows of the table.
   */
  bindTo(at: number, log: DeltaLog, readable: number, list?: number): void;
  /** Refuses all further changes: the push has returned. */
  close(): void;
};

function lengthError(table: TablePlan, what: string, got: number | string): SystemError {
  const rule = `table "${table.name}" has ${table.columns} columns`;
  return new SystemError('ERR_PROGRAM', `${rule}, ${what} ${got}`);
}

function checkRow(table: TablePlan, row: number): void {
  if (Number.isInteger(row) && row >= 0 && row < table.rows) return;
  const rule = `table "${table.name}" has rows 0 to ${table.rows - 1}`;
  throw new SystemError('ERR_PROGRAM', `${rule}, got ${row}`);
}

function checkLayout(
  { name, layout }: TablePlan,
  required: TablePlan['layout'],
  what: string,
  instead: string,
): void {
  if (layout === required) return;
  const rule = `table "${name}" is ${layout}: ${what} is for ${required} rows`;
  throw new SystemError('ERR_PROGRAM', `${rule}; use ${instead}`);
}

/** Folding would reject a non-finite value too, but checking here lets the message name the line that wrote it. */
function checkFinite({ name }: TablePlan, row: number, values: ArrayLike<number>): void {
  for (let i = 0; i < values.length; i++) {
    if (Number.isFinite(values[i])) continue;
    const what = `table "${name}", row ${row}: the update is not finite, ${values[i]} at ${i}`;
    const remedy = 'training diverged, or divided by 0: reduce the step size';
    throw new SystemError('ERR_NOT_FINITE', `${what}; ${remedy}`);
  }
}

/** Rejects fractions for an integer table, which would truncate them. */
function checkValues({ name, type }: TablePlan, values: ArrayLike<number>): void {
  if (type === 'f32') return;
  const fraction = Array.from(values).find((value) => !Number.isInteger(value));
  if (fraction === undefined) return;
  const rule = `table "${name}" is i32 and accepts only integers`;
  throw new SystemError('ERR_PROGRAM', `${rule}, got ${fraction}; use type f32`);
}

type Writes = Pick<
  TableView,
  'inc' | 'incSparse' | 'incColumns' | 'incSpan' | 'incRange' | 'incRows'
>;

/** The writing side of a view; `writer` returns the log of the present push. */
function createWrites(
  arena: Arena,
  kernels: Kernels,
  table: TablePlan,
  writer: () => DeltaLog,
): Writes {
  const { columns } = table;
  const words = table.type === 'i32' ? arena.i32 : arena.f32;
  const checkDense = (what: string) => checkLayout(table, 'dense', what, 'incSparse');
  const incEntries: TableView['incSparse'] = (row, columnIndices, values) => {
    checkRow(table, row);
    const count = columnIndices.length;
    if (values.length !== count) throw lengthError(table, 'values for', values.length);
    for (let i = 0; i < count; i++) {
      const column = columnIndices[i] ?? -1;
      const isValid = Number.isInteger(column) && column >= 0 && column < columns;
      if (!isValid) throw lengthError(table, 'inc names column', column);
    }
    checkValues(table, values);
    const deltas = writer();
    const addresses = deltas.entries(table, row, count);
    arena.i32.set(columnIndices, addresses.columns / 4);
    words.set(values, addresses.values / 4);
    const isFloat = table.type === 'f32' ? 1 : 0;
    deltas.trim(kernels.entries_sort(isFloat, count, addresses.columns, addresses.values));
  };
  return {
    inc(row, delta) {
      checkDense('inc');
      checkRow(table, row);
      if (delta?.length === undefined) {
        throw lengthError(table, 'inc takes a list with a number for each, got', typeof delta);
      }
      if (delta.length !== columns) throw lengthError(table, 'inc gives', delta.length);
      checkValues(table, delta);
      words.set(delta, writer().range(table, row, 1) / 4);
    },
    incSparse: incEntries,
    incColumns(row, columnIndices, values) {
      checkDense('incColumns');
      incEntries(row, columnIndices, values);
    },
    incSpan(row, first, values) {
      checkDense('incSpan');
      checkRow(table, row);
      const last = first + values.length;
      const fits = Number.isInteger(first) && first >= 0 && last <= columns;
      if (!fits) throw lengthError(table, 'incSpan names', `${first} to ${last - 1}`);
      checkValues(table, values);
      words.set(values, writer().span(table, row, first, values.length) / 4);
    },
    incRange(first, count) {
      checkDense('incRange');
      return writer().range(table, first, count);
    },
    incRows(rowsAt, count) {
      checkDense('incRows');
      const invalid = kernels.rows_outside(count, 0, table.rows, rowsAt);
      if (invalid >= 0) checkChangedRows(table, arena.i32[rowsAt / 4 + invalid] ?? -1, 1);
      return writer().rows(table, rowsAt, count);
    },
  };
}

/** Wraps the writes with a check for non-finite values. Used for users' programs. */
function withFiniteChecks(table: TablePlan, writes: Writes): Writes {
  // A reducer may have a use for values that are not finite.
  if (table.type === 'i32' || table.reducer !== undefined) return writes;
  const { inc, incSparse, incColumns, incSpan } = writes;
  return {
    ...writes,
    inc(row, delta) {
      if (delta?.length === table.columns) checkFinite(table, row, delta);
      inc(row, delta);
    },
    incSparse(row, columns, values) {
      checkFinite(table, row, values);
      incSparse(row, columns, values);
    },
    incColumns(row, columns, values) {
      checkFinite(table, row, values);
      incColumns(row, columns, values);
    },
    incSpan(row, first, values) {
      checkFinite(table, row, values);
      incSpan(row, first, values);
    },
  };
}

const replicatedAccessError = ({ name }: TablePlan, rule: string) =>
  new SystemError(
    'ERR_PROGRAM',
    `table "${name}" is replicated, and ${rule}\nchange its rows in place, with locate or edit`,
  );

function misplacedIncError({ name }: TablePlan, isLate: boolean): SystemError {
  if (!isLate)
    return new SystemError('ERR_PROGRAM', `table "${name}": inc is allowed only in push and pull`);
  const rule = `table "${name}": inc was called from a callback after push had returned`;
  const remedy = 'callbacks are not awaited: load files at the top of the module, with await';
  return new SystemError('ERR_PROGRAM', `${rule}\n${remedy}`);
}

function createInPlaceWrites(
  arena: Arena,
  kernels: Kernels,
  table: TablePlan,
  locate: Locate | undefined,
): Pick<TableView, 'locate' | 'edit'> {
  let cell: number | undefined;
  const locateChecked: TableView['locate'] = (at, count, out) => {
    if (locate === undefined || !Number.isInteger(count) || count < 0) {
      const rule = locate ? `takes a count >= 0, got ${count}` : 'is allowed only in push';
      throw new SystemError('ERR_PROGRAM', `table "${table.name}": locate ${rule}`);
    }
    const rows = { at, count };
    checkRows({ arena, kernels }, table, rows, 'locate');
    locate(table, rows, out);
  };
  return {
    locate: locateChecked,
    edit(row) {
      checkRow(table, row);
      cell ??= arena.allocate(4);
      arena.i32[cell / 4] = row;
      locateChecked(cell, 1, cell);
      const first = arena.u32[cell / 4]! / 4;
      return arena.f32.subarray(first, first + table.columns);
    },
  };
}

function checkRead(table: TablePlan, row: number, readable: number): void {
  checkRow(table, row);
  if (row < readable) return;
  const rule = `table "${table.name}" with access "${table.access}" gives a push ${readable} rows`;
  throw new SystemError('ERR_PROGRAM', `${rule}, get names ${row}`);
}

/** A view over one table. `isCustom`: the program is a user's, not built in. `locate`: absent outside pushes. */
export function createTableView(
  arena: Arena,
  kernels: Kernels,
  table: TablePlan,
  { isCustom = false, locate }: { isCustom?: boolean; locate?: Locate | undefined } = {},
): MutableView {
  const { rows, columns, rowBytes } = table;
  const words = table.type === 'i32' ? arena.i32 : arena.f32;
  let at = table.at;
  let log: DeltaLog | undefined;
  let readable = 0;
  let list: number | undefined;
  let isClosed = false;
  const writer = (): DeltaLog => {
    if (log === undefined) throw misplacedIncError(table, isClosed);
    if (table.isInPlace) throw replicatedAccessError(table, 'takes no inc');
    return log;
  };
  const rowId = (index: number): number =>
    list === undefined ? index : (arena.i32[list / 4 + index] ?? 0);
  const inPlace = createInPlaceWrites(arena, kernels, table, locate);
  const get = (row: number): Float32Array | Int32Array => {
    checkLayout(table, 'dense', 'get', 'getSparse');
    if (table.isInPlace) return inPlace.edit(row).slice();
    checkRead(table, row, readable);
    const from = (at + row * rowBytes) / 4;
    return words.slice(from, from + columns);
  };
  const getSparse = (row: number): Entries => {
    checkLayout(table, 'sparse', 'getSparse', 'get');
    checkRead(table, row, readable);
    const located = locateSparseRow(arena, { ...table, at }, row);
    const slice = (view: Float32Array | Int32Array, from: number) =>
      view.slice(from / 4, from / 4 + located.count);
    const columnIds = slice(arena.i32, located.columns) as Int32Array;
    const entries = { columns: columnIds, values: slice(words, located.values) };
    return table.order === 'value' ? rankEntries(entries) : entries;
  };
  const writes = createWrites(arena, kernels, table, writer);
  return {
    rows,
    columns,
    rowBytes,
    get at() {
      if (table.isInPlace) throw replicatedAccessError(table, 'has no `at`');
      return at;
    },
    bindTo(rowsAt, deltaLog, rowsToRead, listAt) {
      readable = rowsToRead;
      list = listAt;
      at = rowsAt;
      log = deltaLog;
    },
    close() {
      log = undefined;
      isClosed = true;
    },
    get,
    getSparse,
    *each() {
      for (let i = 0; i < readable; i++) yield [rowId(i), get(i)];
    },
    *eachSparse() {
      for (let i = 0; i < readable; i++) yield [rowId(i), getSparse(i)];
    },
    ...inPlace,
    ...(isCustom ? withFiniteChecks(table, writes) : writes),
  };
}
