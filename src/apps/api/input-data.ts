// Copies the data of a call (rows as objects, or numbers) into the memory of a host.
//
//   call     rows ──> text of a table, begun at once ──┐
//            numbers, labels ──> checked, numbered ────┤
//   job start                                          └──> Samples in the arena
import { configError, SystemError } from '../../base/errors.ts';
import type { Samples, Target } from '../../engine/dataset/dataset.ts';
import { prepareLocalRows } from '../../data/load/row-columns.ts';
import { toNumber } from '../../data/cells/values.ts';
import { clearWeightColumn } from '../../engine/dataset/rows/columns.ts';
import { sourceColumnName, getDecimalSeparator } from '../../engine/dataset/schema.ts';
import type { Session } from '../../models/core/model.ts';
import { runOnSharedHost, type FitOptions } from './estimator.ts';
import {
  appendLabels,
  checkLabel,
  encodeLabels,
  isMissing,
  selectLabelledRows,
  indexLabels,
  restoreClassTypes,
  type ClassLabel,
  type Labels,
} from './labels.ts';
import { checkColumns, copyMatrixToArena, countMatrixRows, type Numbers } from './matrix.ts';
import {
  checkData,
  checkNamed,
  isRows,
  loadRowText,
  type AnyRow,
  type RowsOptions,
} from './rows.ts';
import { sharedHostPool } from './shared-hosts.ts';
import { writeTable, type Table, type TableText } from './table-text.ts';
import type { LoadedSamples } from '../../data/load/sample-options.ts';
import { allocateExactLabels } from '../../data/exact-labels.ts';
import { chooseOffsets } from './matrix-offsets.ts';

export type InputData = {
  readonly X: Numbers | readonly AnyRow[];
  /** The labels, or the name of the column that has them. */
  readonly y?: string | Labels | undefined;
  /** Several targets: names of columns, or for rows of numbers the values of each target by its name. */
  readonly targets?: readonly string[] | Readonly<Record<string, Labels>>;
};

export type InputOptions = RowsOptions & {
  /** An additional check of each row. */
  readonly check?: Table['check'];
};

export type LoadedInput = {
  readonly data: Samples;
  /** Notes about the data, and the schema of its columns. */
  readonly read: Pick<LoadedSamples, 'notes' | 'warnings' | 'schema'>;
  /** Class labels in their original types: string, number or boolean. */
  readonly classes: readonly ClassLabel[];
};

/** Reads a table again with other options. Absent for rows of numbers, which have one reading. */
export type Reload = (changes: Partial<RowsOptions>) => Promise<LoadedInput>;

/** Numbers that are ready to be copied into a host; plain data. */
type PreparedMatrix = {
  readonly X: Numbers;
  /** Class indices, or numbers to predict; undefined if unknown. */
  readonly targets: Int32Array | Float64Array | undefined;
  readonly classes: readonly ClassLabel[];
  readonly unknownClasses?: readonly string[];
  readonly notes: readonly string[];
  /** For several targets: the classes and the values of each. */
  readonly several?: readonly (Pick<PreparedMatrix, 'classes'> & {
    readonly name: string;
    readonly values: Int32Array | Float64Array;
  })[];
};

/** Prepares several targets. Rows that lack any of them are dropped. @throws ERR_CONFIG */
function prepareTargets(
  matrix: Numbers,
  lists: Readonly<Record<string, Labels>>,
  labels: 'class' | 'number',
): PreparedMatrix {
  const count = countMatrixRows(matrix);
  const entries = Object.entries(lists);
  for (const [name, list] of entries) {
    if (list.length !== count) throw configError(`${name} must have ${count} values`, list.length);
  }
  const numbers = Array.from({ length: count }, (_, row) =>
    entries.some(([, list]) => isMissing(list[row])) ? null : row,
  );
  const { X, y: rows, notes } = selectLabelledRows(matrix, numbers, 'number');
  const several = entries.map(([name, list]) => {
    const rowLabels = Array.from(rows as ArrayLike<number>, (row) => {
      checkLabel(list[row], row, labels);
      return list[row];
    });
    if (labels === 'number')
      return { name, classes: [], values: Float64Array.from(rowLabels, toNumber) };
    const { classes, targets: values } = indexLabels(rowLabels);
    return { name, classes, values };
  });
  return { X, targets: undefined, classes: [], notes, several };
}

/** Gives sparse rows at least `columns` columns. */
const padColumns = (X: Numbers, columns: number): Numbers =>
  'rowStart' in X && X.columns < columns ? { ...X, columns } : X;

function prepareNumbers(
  { X, y, targets: lists }: InputData,
  { labels, like, extend }: InputOptions,
): PreparedMatrix {
  const matrix = like && extend === true ? padColumns(X as Numbers, like.columns) : (X as Numbers);
  if (lists !== undefined && labels !== 'none') {
    return prepareTargets(matrix, lists as Readonly<Record<string, Labels>>, labels);
  }
  // The sparse rows of a warm start may add columns, unless the model's columns have names.
  const canGrow = extend === true && 'rowStart' in matrix && like?.schema === undefined;
  if (like !== undefined && !canGrow) checkColumns(matrix, like.columns);
  const classes = like?.classes ?? [];
  if (y === undefined || labels === 'none') {
    return { X: matrix, targets: undefined, classes, notes: [] };
  }
  if (typeof y === 'string') throw configError('a numeric matrix needs its labels in y', `"${y}"`);
  const labelledRows = selectLabelledRows(matrix, y, labels);
  if (labels === 'number')
    return { ...labelledRows, targets: Float64Array.from(labelledRows.y, toNumber), classes };
  if (like === undefined) return { ...labelledRows, ...indexLabels(labelledRows.y) };
  const names = extend === true ? appendLabels(like.classes, labelledRows.y) : like.classes;
  return {
    ...labelledRows,
    ...encodeLabels(labelledRows.y, names),
    classes: extend === true ? restoreClassTypes(names, Array.from(labelledRows.y)) : classes,
  };
}

function copyLabelledMatrix(
  { host: { arena } }: Session,
  prepared: PreparedMatrix,
  inputOptions: InputOptions,
): LoadedInput {
  const { labels } = inputOptions;
  const { X, targets, classes, unknownClasses, notes, several } = prepared;
  const { offsets, warnings } = chooseOffsets(X, inputOptions);
  const read = { notes, warnings };
  const isNumber = labels === 'number' && several === undefined;
  const missingTargets = isNumber
    ? new Float64Array(countMatrixRows(X))
    : new Int32Array(countMatrixRows(X)).fill(-1);
  const names = isNumber ? [] : classes.map(String);
  const matrix = copyMatrixToArena(arena, X, targets ?? missingTargets, {
    classes: names,
    offsets,
  });
  const data = { ...matrix, ...(unknownClasses && { unknownClasses }) };
  if (several === undefined) {
    return { data: targets === undefined ? { ...data, unlabelled: true } : data, read, classes };
  }
  const copies = several.map(({ name, values, classes: targetClasses }, at): Target => {
    const place = arena.allocate(values.length * 4 + 16);
    const isClass = values instanceof Int32Array;
    (isClass ? arena.i32 : arena.f32).set(values, place / 4);
    const exact = !isClass && { exact: allocateExactLabels(arena, values) };
    return {
      name,
      at,
      labels: isClass ? 'class' : 'number',
      classes: targetClasses.map(String),
      place,
      ...exact,
    };
  });
  return { data: { ...data, labels: 'none', targets: copies }, read, classes };
}

/** Loads rows of numbers, and treats their weight column as the readers of files do. */
async function loadMatrixInput(
  session: Session,
  prepared: PreparedMatrix,
  inputOptions: InputOptions,
): Promise<LoadedInput> {
  const { arena } = session.host;
  const loaded = copyLabelledMatrix(session, prepared, inputOptions);
  if (inputOptions.rowColumns === undefined) {
    return { ...loaded, data: await clearWeightColumn(arena, loaded.data, inputOptions.like) };
  }
  const { data, notes, warnings } = await prepareLocalRows(arena, loaded.data, inputOptions);
  const remainingClasses = new Set(data.classes);
  return {
    data,
    read: { notes: [...prepared.notes, ...notes], warnings },
    classes: loaded.classes.filter((label) => remainingClasses.has(String(label))),
  };
}

function prepareRows({ X, y }: InputData, { like, check }: InputOptions): Promise<TableText> {
  checkNamed(like);
  const schema = like?.schema;
  const name = schema?.label?.name;
  const columnsByName = new Map(
    [...(schema?.features ?? []), schema?.label ?? []]
      .flat()
      .map((column) => ['part' in column ? sourceColumnName(column) : column.name, column]),
  );
  return writeTable({
    rows: X as Table['rows'],
    ...(typeof y === 'object' ? { beside: { name, cells: y } } : { target: y }),
    decimalOf: schema && ((column) => getDecimalSeparator(columnsByName.get(column), schema)),
    check,
  });
}

async function loadTableText(
  { host, signal }: Pick<Session, 'host' | 'signal'>,
  text: TableText,
  inputOptions: InputOptions,
): Promise<LoadedInput> {
  const read = await loadRowText(host, text, inputOptions, signal);
  const classes =
    inputOptions.labels === 'class' ? restoreClassTypes(read.classes, text.labels) : [];
  return { data: read, read, classes };
}

/** Loads data into the session's host. @throws ERR_CONFIG, ERR_DATA */
export async function loadInput(
  session: Session,
  input: InputData,
  inputOptions: InputOptions,
): Promise<LoadedInput> {
  if (isRows(input.X))
    return loadTableText(session, await prepareRows(input, inputOptions), inputOptions);
  return loadMatrixInput(session, prepareNumbers(input, inputOptions), inputOptions);
}

/** @throws ERR_LIMIT if the rows exceed this platform's limit for a fit; browsers have one */
export function checkRowLimit(rows: number): void {
  const { rowsMax = Infinity } = sharedHostPool;
  if (rows <= rowsMax) return;
  const rule = `training in a browser supports up to ${rowsMax} rows, got ${rows}`;
  throw new SystemError('ERR_LIMIT', `${rule}; use a subset, or train in Node`);
}

/**
 * Queues a job on the program's threads, and passes the data to `body` in the job's host. The data is captured at the
 * time of the call. The exception is a long list of rows as objects: only the first few thousand are serialised
 * synchronously, and the rest in later turns of the event loop.
 */
export async function withInputOnHost<T>(
  { job, options }: { readonly job: 'fit' | 'predict'; readonly options: FitOptions },
  input: InputData,
  inputOptions: InputOptions,
  body: (session: Session, loaded: LoadedInput, reload?: Reload) => Promise<T>,
): Promise<T> {
  checkData(input.X);
  if (job === 'fit') checkRowLimit(isRows(input.X) ? input.X.length : countMatrixRows(input.X));
  if (!isRows(input.X)) {
    const prepared = prepareNumbers(input, inputOptions);
    return runOnSharedHost(job, options, prepared, async (_, session, snapshot) =>
      body(session, await loadMatrixInput(session, snapshot, inputOptions)),
    );
  }
  const text = prepareRows(input, inputOptions);
  // Prevents an unhandled rejection. The `await text` below still throws the error, if the job gets that far.
  text.catch(() => undefined);
  return runOnSharedHost(job, options, undefined, async (_, session) => {
    const load: Reload = async (changes) =>
      loadTableText(session, await text, { ...inputOptions, ...changes });
    return body(session, await load({}), load);
  });
}
