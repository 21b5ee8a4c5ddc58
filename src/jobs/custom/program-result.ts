// Reads the tables of a user's program after its run: converts them to tensors, and warns if nothing was learnt.
import { pushAll } from '../../base/lists.ts';
import type { Dataset, Labelling } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { hasNumericClasses } from '../../models/core/prepare/labels.ts';
import type { Session, Tensor } from '../../models/core/model.ts';
import { denseTensor, stepBytes, typeField } from '../../models/custom/trained-tables.ts';
import type { RunResult } from '../../engine/supervisor/host.ts';
import { locateSparseRow } from '../../engine/parameter-server/sparse-rows.ts';

type Table = RunResult['plan']['tables'][number];

/** The tables that the program declared. Names of the runtime's own tables begin with #. */
const listUserTables = ({ plan }: RunResult) =>
  plan.tables.filter(({ name }) => !name.startsWith('#'));

/** Rows to process in one step. The thread yields to the event loop between steps. */
const stepRows = 2 ** 12;

/** A sparse table as compressed rows: row r has the entries from rowStart[r] up to rowStart[r + 1]. */
function* sparseTensors({ host: { arena } }: Session, table: Table): Generator<void, Tensor[]> {
  const { name, rows } = table;
  const rowStart = arena.allocate(4 * (rows + 1));
  let total = 0;
  for (let row = 0; row < rows; row++) {
    arena.i32[rowStart / 4 + row] = total;
    total += locateSparseRow(arena, table, row).count;
    if (row % stepRows === 0) yield;
  }
  arena.i32[rowStart / 4 + rows] = total;
  const [columns, values] = [arena.allocate(4 * total), arena.allocate(4 * total)];
  let done = 0;
  for (let row = 0; row < rows; row++) {
    const { count, ...from } = locateSparseRow(arena, table, row);
    arena.u8.copyWithin(columns + 4 * done, from.columns, from.columns + 4 * count);
    arena.u8.copyWithin(values + 4 * done, from.values, from.values + 4 * count);
    done += count;
    if (row % stepRows === 0) yield;
  }
  return [
    { name: `${name}.rowStart`, shape: [rows + 1], at: rowStart, type: 'I32' },
    { name: `${name}.columns`, shape: [total], at: columns, type: 'I32' },
    { name: `${name}.values`, shape: [total], at: values, ...typeField(table) },
  ];
}

/** All tables of the program. */
export function* tablesToTensors(session: Session, run: RunResult): Generator<void, Tensor[]> {
  const tensors: Tensor[] = [];
  for (const table of listUserTables(run)) {
    if (table.layout === 'sparse') pushAll(tensors, yield* sparseTensors(session, table));
    else tensors.push(yield* denseTensor(session, table));
  }
  return tensors;
}

function* isEmpty({ i32 }: Arena, table: Table): Generator<void, boolean> {
  const { rows, rowBytes, at, layout } = table;
  const end = (at + rows * rowBytes) / 4;
  for (let from = at / 4; from < end; from += stepBytes / 4) {
    const words = i32.subarray(from, Math.min(end, from + stepBytes / 4));
    // The second word of a sparse row's index entry is its number of entries.
    if (words.some((word, i) => word !== 0 && (layout === 'dense' || i % 4 === 1))) return false;
    yield;
  }
  return true;
}

/** Warns of a run without pushes, and of tables that no push has changed. */
export function* warnAboutRun(
  { host: { arena }, warn }: Session,
  run: RunResult,
): Generator<void, void> {
  if (run.clocks === 0) {
    warn('no push has run: the program declares 0 clocks');
    return;
  }
  for (const table of listUserTables(run)) {
    // An owned table is written in place, and may well be zeros, like the weights of a lasso.
    if (table.cache !== undefined || table.access === 'owned') continue;
    if (!(yield* isEmpty(arena, table))) continue;
    const hint = 'update it with inc in a push; get returns a copy';
    warn(`table "${table.name}" is all zeros: ${hint}`);
  }
}

/** True if the labels are numbers that differ from their class indices. */
const areRenumbered = (classes: readonly string[]) =>
  classes.length > 2 &&
  classes.every((name) => name !== '' && Number.isFinite(Number(name))) &&
  classes.some((name, i) => Number(name) !== i);

/** Warns if numeric labels were read as classes although the program did not ask for that. */
export function warnAboutLabels(
  { warn }: Session,
  data: Dataset,
  declared: Labelling | undefined,
): void {
  if (data.kind !== 'samples' || data.labels === 'number') return;
  const { classes } = data;
  if (hasNumericClasses(data)) {
    const what = `the labels are ${classes.length} distinct numbers, each treated as a class`;
    warn(`${what}\nfor regression, the program needs labels: 'number'`);
  } else if (declared === undefined && areRenumbered(classes)) {
    const what = `y is the class index, from 0: the label ${classes[0]} becomes 0`;
    warn(`${what}\nfor the label itself write labels: 'number', for classes labels: 'class'`);
  }
}
