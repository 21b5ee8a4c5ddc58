// Serialises a program's rows as CSV in shared memory. The file readers then parse it, so that only they interpret
// columns and cells.
import { readCell, type Row } from '../../models/anywhere/cells.ts';
import { lookUpColumn, toRecord } from '../../data/cells/records.ts';
import { isRecord, toCell } from '../../data/cells/values.ts';
import { assert } from '../../base/assert.ts';
import { configError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { formatCsvRow, type Cell } from '../../data/convert/tables/cells.ts';
import { createWorkerLoaderPool } from '../../data/worker-loader-pool.ts';
import type { LoadHost, LoadOptions } from '../../data/load-samples.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { forEachCooperatively } from './slices.ts';
import { rewordError } from './option-names.ts';

/** Number of cells written synchronously, before a call returns. They take a few milliseconds. */
const FIRST_CELLS = 1 << 14;
/** Length of text that is encoded at a time. */
const CHUNK_CHARACTERS = 1 << 16;

/** Column name of labels that are given separately. */
const LABELS = 'label';

export type Table = {
  readonly rows: readonly Row[];
  /** Labels that are passed separately from the rows. Without a `name`, their column gets a name that the rows do not use. */
  readonly beside?: { readonly name: string | undefined; readonly cells: ArrayLike<unknown> };
  /** The column to predict. */
  readonly target?: string | undefined;
  /** The decimal sign that the reader expects in a column; by default a point. */
  readonly decimalOf?: ((column: string) => ',' | '.') | undefined;
  /** An additional check of each row. */
  readonly check?: ((row: Row, path: string) => void) | undefined;
};

export type TableText = {
  readonly text: SharedArrayBuffer;
  /** The column to predict, and its distinct cells. */
  readonly target: string | undefined;
  readonly labels: ReadonlySet<Cell>;
};

/** @throws ERR_CONFIG unless `row` is an object other than an array */
function checkRow(row: unknown, path: string): void {
  if (typeof row === 'object' && row !== null && !Array.isArray(row)) return;
  throw configError(`${path} must be an object, like the first row`, row);
}

/** Column names of a row. Nested objects are flattened, as in JSON files: `size.width`. */
export function listRowColumns(row: object, levels: number = limits.nestingMax): readonly string[] {
  return Object.entries(toRecord(row)).flatMap(([name, value]) => {
    const cell = toCell(value);
    return levels > 1 && isRecord(cell)
      ? listRowColumns(cell, levels - 1).map((child) => `${name}.${child}`)
      : [name];
  });
}

function findFreeName(names: ReadonlySet<string>): string {
  let name = LABELS;
  while (names.has(name)) name += '_';
  return name;
}

async function concatChunks(chunks: readonly Uint8Array[]): Promise<SharedArrayBuffer> {
  const shared = new SharedArrayBuffer(chunks.reduce((sum, { length }) => sum + length, 0));
  const text = new Uint8Array(shared);
  let offset = 0;
  await forEachCooperatively(chunks.length, 1, (i) => {
    const chunk = chunks[i]!;
    text.set(chunk, offset);
    offset += chunk.length;
  });
  return shared;
}

/** A CSV writer that begins with the header line. */
function createWriter(columns: readonly string[], decimalOf: Table['decimalOf'] = () => '.') {
  const decimals = columns.map(decimalOf);
  const encoder = new TextEncoder();
  const chunks: Uint8Array[] = [];
  let chunk = `${formatCsvRow(columns)}\n`;
  const encode = () => {
    chunks.push(encoder.encode(chunk));
    chunk = '';
  };
  return {
    add(cells: readonly Cell[]): void {
      chunk += `${formatCsvRow(cells, decimals)}\n`;
      if (chunk.length >= CHUNK_CHARACTERS) encode();
    },
    finish(): Promise<SharedArrayBuffer> {
      encode();
      return concatChunks(chunks);
    },
  };
}

/** The column to predict. @throws ERR_CONFIG for one that the rows do not have */
function resolveTarget({ beside, target }: Table, names: ReadonlySet<string>): string | undefined {
  if (beside !== undefined) return beside.name ?? findFreeName(names);
  if (target === undefined || names.has(target)) return target;
  throw configError(`target must be a column of the rows: ${[...names].join(', ')}`, target);
}

/**
 * Writes rows as CSV: the first ones synchronously, the rest in slices that yield to the event loop.
 * @throws ERR_CONFIG for invalid rows or cells, or an invalid column to predict
 */
export async function writeTable(table: Table): Promise<TableText> {
  const { rows, beside, check } = table;
  if (beside !== undefined && beside.cells.length !== rows.length) {
    throw configError(`y must have ${rows.length} labels`, beside.cells.length);
  }
  const first = Math.ceil(FIRST_CELLS / Math.max(1, listRowColumns(rows[0] ?? {}).length));
  const names = new Set<string>();
  const scanned = forEachCooperatively(rows.length, first, (i) => {
    const row = rows[i]!;
    checkRow(row, `rows[${i}]`);
    for (const name of listRowColumns(row)) names.add(name);
  });
  // Await only if needed: small tables must be copied synchronously, since the caller may change its rows afterwards.
  if (scanned !== undefined) await scanned;
  const target = resolveTarget(table, names);
  if (target !== undefined) names.add(target);
  const columns = [...names];
  const targetIndex = target === undefined ? -1 : columns.indexOf(target);
  const labels = new Set<Cell>();
  const writer = createWriter(columns, table.decimalOf);
  const written = forEachCooperatively(rows.length, first, (i) => {
    const row = rows[i]!;
    const path = `rows[${i}]`;
    check?.(row, path);
    const cells = columns.map((name, column) => {
      if (column === targetIndex && beside !== undefined) return toCell(beside.cells[i]) as Cell;
      // A nested object goes into columns such as `size.width`, so its cell in `size` stays empty. The column `size`
      // exists only because another row has `size: null`.
      return isRecord(lookUpColumn(row, name)) ? null : readCell(row, name, path);
    });
    if (targetIndex >= 0) labels.add(cells[targetIndex]);
    writer.add(cells);
  });
  if (written !== undefined) await written;
  return { text: await writer.finish(), target, labels };
}

/** File name of the CSV text in the readers' messages. */
const NAME = 'rows';

/** Converts messages about lines of the text to messages about the caller's rows. */
export function toRowWording(text: string): string {
  return text.replace(/^.*?rows:(\d+):\d+: /, (_, line) => {
    // The first line has the names of the columns.
    return Number(line) === 1 ? 'rows: ' : `rows[${Number(line) - 2}]: `;
  });
}

/** Passes the text of a table to `read`, with the threads of `host`. @throws ERR_DATA `rows[2]: …` for wrong contents */
export async function readTable<T>(
  host: JobHost,
  text: SharedArrayBuffer,
  read: (path: string, source: Pick<LoadOptions, 'given'>, reader: LoadHost) => Promise<T>,
): Promise<T> {
  const tasks = host.errands();
  assert(tasks !== undefined, 'the workers of a host in this process are threads');
  const pool = createWorkerLoaderPool(tasks, host.arena);
  try {
    const source = { given: new Map([[NAME, text]]) };
    return await read(NAME, source, { arena: host.arena, pool });
  } catch (error) {
    throw rewordError(error, toRowWording);
  } finally {
    await pool.close();
  }
}
