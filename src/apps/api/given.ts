// Copies the data of a call (rows as objects, or numbers) into the memory of a host.
//
//   call     rows ──> text of a table, begun at once ──┐
//            numbers, labels ──> checked, numbered ────┤
//   its turn                                           └──> Samples in the arena
import { configError, SystemError } from '../../base/errors.ts';
import type { Samples, Target } from '../../engine/dataset/dataset.ts';
import { prepareLocalRows } from '../../data/load/row-columns.ts';
import { clearWeightColumn } from '../../engine/dataset/rows/columns.ts';
import { cellName, decimalOf } from '../../engine/dataset/schema.ts';
import type { Session } from '../../models/core/model.ts';
import { onThreads, type FitOptions } from './estimator.ts';
import {
  appendLabels,
  checkLabel,
  encodeLabels,
  isMissing,
  labelled,
  numberLabels,
  typedClasses,
  type AnyLabel,
  type Labels,
} from './labels.ts';
import { checkColumns, placeMatrix, rowsOf, type Numbers } from './matrix.ts';
import { checkData, checkNamed, isRows, placeRows, type AnyRow, type RowsOptions } from './rows.ts';
import { threadsOfProgram } from './shared-hosts.ts';
import { writeTable, type Table, type TableText } from './table-text.ts';
import type { LoadedSamples } from '../../data/load/sample-options.ts';
import { placeExactLabels } from '../../data/exact-labels.ts';
import { chooseOffsets } from './matrix-offsets.ts';

export type Given = {
  readonly X: Numbers | readonly AnyRow[];
  /** The labels, or the name of the column that has them. */
  readonly y?: string | Labels | undefined;
  /** Several targets: names of columns, or for rows of numbers the values of each target by its name. */
  readonly targets?: readonly string[] | Readonly<Record<string, Labels>>;
};

export type How = RowsOptions & {
  /** An additional check of each row. */
  readonly check?: Table['check'];
  /** If set, rows that are objects are parsed a second time with these options. `auto` needs both versions. */
  readonly again?: RowsOptions;
};

export type Placed = {
  readonly data: Samples;
  /** Notes about the data, and the schema of its columns. */
  readonly read: Pick<LoadedSamples, 'notes' | 'warnings' | 'schema'>;
  /** Class labels in their original types: string, number or boolean. */
  readonly classes: readonly AnyLabel[];
  /** The rows as read with the options `again`. */
  readonly again?: Placed;
};

/** Numbers that are ready to be copied into a host; plain data. */
type Prepared = {
  readonly X: Numbers;
  /** Class indices, or numbers to predict; undefined if unknown. */
  readonly targets: Int32Array | Float64Array | undefined;
  readonly classes: readonly AnyLabel[];
  readonly unknownClasses?: readonly string[];
  readonly notes: readonly string[];
  /** For several targets: the classes and the values of each. */
  readonly several?: readonly (Pick<Prepared, 'classes'> & {
    readonly name: string;
    readonly values: Int32Array | Float64Array;
  })[];
};

/** Prepares several targets. Rows that lack any of them are dropped. @throws ERR_CONFIG */
function prepareTargets(
  matrix: Numbers,
  lists: Readonly<Record<string, Labels>>,
  labels: 'class' | 'number',
): Prepared {
  const count = rowsOf(matrix);
  const all = Object.entries(lists);
  for (const [name, list] of all) {
    if (list.length !== count) throw configError(`${name} must have ${count} values`, list.length);
  }
  const numbers = Array.from({ length: count }, (_, row) =>
    all.some(([, list]) => isMissing(list[row])) ? null : row,
  );
  const { X, y: rows, notes } = labelled(matrix, numbers, 'number');
  const several = all.map(([name, list]) => {
    const own = Array.from(rows as ArrayLike<number>, (row) => {
      checkLabel(list[row], row, labels);
      return list[row];
    });
    if (labels === 'number') return { name, classes: [], values: Float64Array.from(own, Number) };
    const { classes, targets: values } = numberLabels(own);
    return { name, classes, values };
  });
  return { X, targets: undefined, classes: [], notes, several };
}

/** Gives sparse rows at least `columns` columns. */
const padColumns = (X: Numbers, columns: number): Numbers =>
  'rowStart' in X && X.columns < columns ? { ...X, columns } : X;

function prepareNumbers({ X, y, targets: lists }: Given, { labels, like, extend }: How): Prepared {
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
  if (typeof y === 'string')
    throw configError('y must have the labels of rows of numbers', `"${y}"`);
  const known = labelled(matrix, y, labels);
  if (labels === 'number')
    return { ...known, targets: Float64Array.from(known.y, Number), classes };
  if (like === undefined) return { ...known, ...numberLabels(known.y) };
  const names = extend === true ? appendLabels(like.classes, known.y) : like.classes;
  return {
    ...known,
    ...encodeLabels(known.y, names),
    classes: extend === true ? typedClasses(names, Array.from(known.y)) : classes,
  };
}

function placeLabelled({ host: { arena } }: Session, prepared: Prepared, how: How): Placed {
  const { labels } = how;
  const { X, targets, classes, unknownClasses, notes, several } = prepared;
  const { offsets, warnings } = chooseOffsets(X, how);
  const read = { notes, warnings };
  const isNumber = labels === 'number' && several === undefined;
  const none = isNumber ? new Float64Array(rowsOf(X)) : new Int32Array(rowsOf(X)).fill(-1);
  const names = isNumber ? [] : classes.map(String);
  const matrix = placeMatrix(arena, X, targets ?? none, { classes: names, offsets });
  const data = { ...matrix, ...(unknownClasses && { unknownClasses }) };
  if (several === undefined) {
    return { data: targets === undefined ? { ...data, unlabelled: true } : data, read, classes };
  }
  const placed = several.map(({ name, values, classes: own }, at): Target => {
    const place = arena.allocate(values.length * 4 + 16);
    const isClass = values instanceof Int32Array;
    (isClass ? arena.i32 : arena.f32).set(values, place / 4);
    const exact = !isClass && { exact: placeExactLabels(arena, values) };
    return {
      name,
      at,
      labels: isClass ? 'class' : 'number',
      classes: own.map(String),
      place,
      ...exact,
    };
  });
  return { data: { ...data, labels: 'none', targets: placed }, read, classes };
}

/** Places rows of numbers, and treats their weight column as the readers of files do. */
async function placeNumbers(session: Session, prepared: Prepared, how: How): Promise<Placed> {
  const { arena } = session.host;
  const placed = placeLabelled(session, prepared, how);
  if (how.rowColumns === undefined) {
    return { ...placed, data: await clearWeightColumn(arena, placed.data, how.like) };
  }
  const { data, notes, warnings } = await prepareLocalRows(arena, placed.data, how);
  const kept = new Set(data.classes);
  return {
    data,
    read: { notes: [...prepared.notes, ...notes], warnings },
    classes: placed.classes.filter((label) => kept.has(String(label))),
  };
}

function prepareRows({ X, y }: Given, { like, check }: How): Promise<TableText> {
  checkNamed(like);
  const schema = like?.schema;
  const name = schema?.label?.name;
  const known = new Map(
    [...(schema?.features ?? []), schema?.label ?? []]
      .flat()
      .map((column) => ['part' in column ? cellName(column) : column.name, column]),
  );
  return writeTable({
    rows: X as Table['rows'],
    ...(typeof y === 'object' ? { beside: { name, cells: y } } : { target: y }),
    decimalOf: schema && ((column) => decimalOf(known.get(column), schema)),
    check,
  });
}

async function placeText(
  { host, signal }: Pick<Session, 'host' | 'signal'>,
  text: TableText,
  how: How,
): Promise<Placed> {
  const read = await placeRows(host, text, how, signal);
  const again = how.again && (await placeText({ host, signal }, text, how.again));
  const classes = how.labels === 'class' ? typedClasses(read.classes, text.labels) : [];
  return { data: read, read, classes, ...(again && { again }) };
}

/** Places data in the session's host. @throws ERR_CONFIG, ERR_DATA */
export async function placeGiven(session: Session, given: Given, how: How): Promise<Placed> {
  if (isRows(given.X)) return placeText(session, await prepareRows(given, how), how);
  return placeNumbers(session, prepareNumbers(given, how), how);
}

/** @throws ERR_LIMIT if the rows exceed this platform's limit for a fit; browsers have one */
export function checkCount(rows: number): void {
  const { rowsMax = Infinity } = threadsOfProgram;
  if (rows <= rowsMax) return;
  const rule = `a browser trains on up to ${rowsMax} rows, got ${rows}`;
  throw new SystemError('ERR_LIMIT', `${rule}; take a part of them, or train in Node`);
}

/**
 * Queues a job on the program's threads, and passes the data to `body` in the job's host. The data is captured at the
 * time of the call. The exception is a long list of rows as objects: only the first few thousand are serialised
 * synchronously, and the rest in later turns of the event loop.
 */
export async function onGiven<T>(
  { job, options }: { readonly job: 'fit' | 'predict'; readonly options: FitOptions },
  given: Given,
  how: How,
  body: (session: Session, placed: Placed) => Promise<T>,
): Promise<T> {
  checkData(given.X);
  if (job === 'fit') checkCount(isRows(given.X) ? given.X.length : rowsOf(given.X));
  if (!isRows(given.X)) {
    const prepared = prepareNumbers(given, how);
    return onThreads(job, options, prepared, async (_, session, own) =>
      body(session, await placeNumbers(session, own, how)),
    );
  }
  let text: Promise<TableText> | undefined = prepareRows(given, how);
  // Prevents an unhandled rejection. The `await text` below still throws the error, if the job gets that far.
  text.catch(() => undefined);
  return onThreads(job, options, undefined, async (_, session) => {
    const placed = await placeText(session, await text!, how);
    // Frees the text: training may take hours, and needs the memory.
    text = undefined;
    return body(session, placed);
  });
}
