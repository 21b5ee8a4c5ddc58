// The forms in which a program passes a table, and one way to go through all of them:
//
//   list of objects ─────────────────────────────────▶ rows
//   iterable, async iterable, cursor ─▶ each item: ─▶ a row │ a list of rows │ a chunk
//   DataTable, Arrow table, object of arrays ────────▶ chunks (chunk.ts)
import { isUrl } from '../../../base/built-ins.ts';
import { configError, type SystemError } from '../../../base/errors.ts';
import { optionTypes, requireType } from '../../../base/option-types.ts';
import { limits } from '../../../base/limits.ts';
import { convertJson } from '../../../data/cells/logical-types.ts';
import { callMethod, isList, TypedValue } from '../../../data/cells/values.ts';
import { createPacer, forEachInTurn, type Pending } from '../hosts/slices.ts';
import { isArrowBatch, isArrowVector, listArrowChunks, openVector } from './arrow.ts';
import { createRowReader, openArray, type ChunkColumn, type ColumnChunk } from './chunk.ts';
import { isDataTable, tableInternals } from './data-table.ts';
import { createAbortError, onAbort } from '../../../base/abort.ts';

/** A visitor must copy what it needs before it returns, or its promise resolves: a source may reuse its objects. */
export type TableVisitor = {
  readonly addRow: (row: unknown) => Pending;
  readonly addChunk: (chunk: ColumnChunk) => Pending;
};

type Fields = Readonly<Record<PropertyKey, unknown>>;
type AnyIterator = Iterator<unknown, unknown> | AsyncIterator<unknown, unknown>;

const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null;

/** pg-cursor has no iterator. */
type PgCursor = { read(rows: number): Promise<unknown[]>; close(): Promise<void> };
const isPgCursor = (X: object): X is PgCursor => 'read' in X && 'close' in X && 'submit' in X;

const cursorRows = 4096;

async function* readPgCursor(cursor: PgCursor) {
  for (let rows; (rows = await cursor.read(cursorRows)).length > 0;) yield rows;
}

/** True for a source that is read item by item, and perhaps only once. */
export const isStream = (X: unknown): boolean =>
  isObject(X) &&
  !Array.isArray(X) &&
  !ArrayBuffer.isView(X) &&
  !isArrowBatch(X) &&
  !isDataTable(X) &&
  (Symbol.asyncIterator in X || Symbol.iterator in X || isPgCursor(X));

/** The iterator of a DuckDB result yields chunks without the names of their columns, and JSON as plain strings. */
async function* readDuckDbResult(result: Fields) {
  const types = callMethod(result, 'columnTypes') as readonly Fields[] | undefined;
  const names = (callMethod(result, 'deduplicatedColumnNames') ?? []) as readonly string[];
  const documents = names.filter((_, i) => types?.[i]?.['alias'] === 'JSON');
  for await (const rows of callMethod(result, 'yieldRowObjects') as AsyncIterable<
    Record<string, unknown>[]
  >) {
    for (const name of documents)
      for (const row of rows)
        row[name] &&= new TypedValue(row[name], convertJson(row[name] as string));
    yield rows;
  }
}

function openIterator(X: object): AnyIterator {
  const source = 'yieldRowObjects' in X ? readDuckDbResult(X) : X;
  if (Symbol.asyncIterator in source) {
    return (source as AsyncIterable<unknown>)[Symbol.asyncIterator]();
  }
  return isPgCursor(X) ? readPgCursor(X) : (X as Iterable<unknown>)[Symbol.iterator]();
}

/** Ends a stream early. Its errors are dropped, since the error that ended it matters more. */
function closeStream(X: object, iterator: AnyIterator): Promise<void> {
  // `return` does nothing before the first item, and waits for a pending one. `destroy` ends a stream of Node at once.
  const close = async () => {
    if ('pipe' in X) callMethod(X, 'destroy');
    await iterator.return?.();
    if (Symbol.asyncIterator in X || isPgCursor(X)) await callMethod(X, 'close');
  };
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, limits.streamCloseMs);
    const finish = () => {
      clearTimeout(timer);
      resolve();
    };
    close().then(finish, finish);
  });
}

const visitRows = (rows: readonly unknown[], { addRow }: TableVisitor) =>
  forEachInTurn(rows.length, (i) => addRow(rows[i]));

function visitChunks(chunks: readonly ColumnChunk[], { addChunk }: TableVisitor) {
  return forEachInTurn(chunks.length, (i) => addChunk(chunks[i]!));
}

function visitItem(item: unknown, visitor: TableVisitor): Pending {
  if (Array.isArray(item) && (item.length === 0 || isObject(item[0])))
    return visitRows(item, visitor);
  if (isObject(item) && isArrowBatch(item)) return visitChunks(listArrowChunks(item), visitor);
  return visitor.addRow(item);
}

/** Reads a stream to its end. It is closed if the visitor throws, or the signal fires, even while it waits. */
async function visitStream(X: object, visitor: TableVisitor, signal: AbortSignal | undefined) {
  const iterator = openIterator(X);
  if (signal) requireType('signal', signal, optionTypes.signal);

  // An endless run of empty batches must not block the event loop either.
  const pace = createPacer(signal);
  const drain = async () => {
    while (!signal?.aborted) {
      const next = iterator.next();
      const { done, value } = 'then' in next ? await next : next;
      if (signal?.aborted) break;
      if (done === true) return;
      const pending = visitItem(value, visitor) ?? pace(1);
      if (pending !== undefined) await pending;
    }
  };
  let stopListening = () => {};
  try {
    await new Promise((resolve, reject) => {
      stopListening = onAbort(signal, () =>
        reject(createAbortError(signal!, 'the call was stopped while it read its rows')),
      );
      drain().then(resolve, reject);
    });
  } catch (error) {
    await closeStream(X, iterator);
    throw error;
  } finally {
    stopListening();
  }
}

const isColumn = (value: unknown): value is ArrayLike<unknown> =>
  isList(value) || (isObject(value) && isArrowVector(value));

/** Opens an array, a typed array or an Arrow vector. */
export function openList(values: ArrayLike<unknown>): ChunkColumn {
  if (isDataTable(values))
    throw configError('expected a list of values, such as table.column(name)', 'a table');
  return isArrowVector(values) ? openVector(values) : openArray(values);
}

/** For a matrix or a tensor of another package, such as TensorFlow.js, ml-matrix or math.js: the method that gives its rows. */
export function findArrayMethod(X: object): string | undefined {
  const names = ['arraySync', 'to2DArray', 'tolist', ...('isMatrix' in X ? ['toArray'] : [])];
  return names.find((name) => typeof (X as Fields)[name] === 'function');
}

/** The error for data in none of the known forms. It names what was given, and never dumps it. */
export function unknownFormError(X: unknown): SystemError {
  const rule =
    'the data must be a list of rows, an iterable of rows, an Arrow table or an object of arrays';
  if (typeof X === 'string' || isUrl(X))
    return configError(`${rule} (for a file: await readTable(path))`, String(X));
  if (!isObject(X)) return configError(rule, X);
  const type = (X['constructor'] as { name?: string } | undefined)?.name ?? 'Object';
  const describe = () => {
    if ('then' in X) return `${type === 'Promise' ? 'a Promise' : 'a query'}: await it first`;
    const method = findArrayMethod(X);
    if (method !== undefined) return `an instance of ${type}: pass the result of its ${method}()`;
    if (Array.isArray(X['rows'])) return 'the result of a query: pass its rows';
    if (ArrayBuffer.isView(X)) return `a ${type}: pass { data, shape: [rows, columns] }`;
    if (type !== 'Object') return `an instance of ${type}: convert it to one of these`;
    return 'an object whose fields are not all arrays: put a single row in a list, or use predictOne';
  };
  return configError(rule, describe());
}

/** An object of arrays as a chunk. @throws ERR_CONFIG unless the columns that are opened are lists of one length */
function openColumns(X: Fields, isRead: (name: string) => boolean): ColumnChunk {
  const names = Object.keys(X);
  const firstName = names.find(isRead) ?? names[0] ?? '';
  const first = X[firstName];
  if (!isColumn(first)) throw unknownFormError(X);
  const open = (index: number) => {
    const list = X[names[index]!];
    if (!isColumn(list)) throw unknownFormError(X);
    if (list.length === first.length) return openList(list);
    throw configError(
      `the column ${names[index]} must have ${first.length} values, as ${firstName} has`,
      list.length,
    );
  };
  return { rows: first.length, names, open };
}

type VisitOptions = {
  readonly signal: AbortSignal | undefined;
  /** False for a column that the visitor will not open. */
  readonly isRead: (name: string) => boolean;
};

/** Passes all of a table to `visitor`, synchronously until the visitor or the source returns a promise. */
export function visitTable(
  X: object,
  visitor: TableVisitor,
  { signal, isRead }: VisitOptions,
): Pending {
  if (Array.isArray(X)) return visitRows(X, visitor);
  if (isArrowBatch(X)) return visitChunks(listArrowChunks(X), visitor);
  if (isDataTable(X)) return visitChunks(tableInternals.get(X)!.listChunks(), visitor);
  if (isStream(X)) return visitStream(X, visitor, signal);
  return visitor.addChunk(openColumns(X as Fields, isRead));
}

/** Passes the rows of a chunk to `addRow` as objects. */
export function visitChunkRows(chunk: ColumnChunk, addRow: TableVisitor['addRow']): Pending {
  const readRow = createRowReader(chunk);
  return forEachInTurn(chunk.rows, (row) => addRow(readRow(row)));
}

/**
 * Calls `callback` with each row of a table in any form, in slices that yield to the event loop. It returns the number
 * of cells that it has read.
 */
export function forEachRow(
  X: object,
  signal: AbortSignal | undefined,
  callback: (row: unknown) => number,
): Pending {
  const pace = createPacer(signal);
  const addRow = (row: unknown) => pace(callback(row));
  const addChunk = (chunk: ColumnChunk) => visitChunkRows(chunk, addRow);
  return visitTable(X, { addRow, addChunk }, { signal, isRead: () => true });
}
