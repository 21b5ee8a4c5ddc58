// Serialises a program's rows as CSV in shared memory. The file readers then parse it, so that only they interpret
// columns and cells.
import { cellOf, isRecord, valueOf, type Row } from '../../models/anywhere/cells.ts';
import { assert } from '../../base/assert.ts';
import { configError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { lineText, type Cell } from '../../data/open/tables/cells.ts';
import { helperPool } from '../../data/helper-pool.ts';
import type { Host, Watch } from '../../data/load-samples.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { inSlices } from './slices.ts';
import { reworded } from './spelling.ts';

/** Number of cells written synchronously, before a call returns. They take a few milliseconds. */
const FIRST_CELLS = 1 << 14;
/** Length of text that is encoded at a time. */
const PIECE_CHARACTERS = 1 << 16;

/** Column name of labels that are given separately. */
const LABELS = 'label';

export type Table = {
  readonly rows: readonly Row[];
  /** Labels given beside the rows. Without a `name`, their column gets a name that the rows do not use. */
  readonly beside?: { readonly name: string | undefined; readonly cells: ArrayLike<Cell> };
  /** The column to predict. */
  readonly target?: string | undefined;
  /** The decimal sign that the reader expects in a column; by default a point. */
  readonly decimalOf?: ((column: string) => ',' | '.') | undefined;
  /** An additional check of each row. */
  readonly check?: ((row: Row, place: string) => void) | undefined;
};

export type TableText = {
  readonly text: SharedArrayBuffer;
  /** The column to predict, and its distinct cells. */
  readonly target: string | undefined;
  readonly labels: ReadonlySet<Cell>;
};

/** @throws ERR_CONFIG unless `row` is an object other than an array */
function checkRow(row: unknown, place: string): void {
  if (typeof row === 'object' && row !== null && !Array.isArray(row)) return;
  throw configError(`${place} must be an object, as the first one is`, row);
}

/** Column names of a row. Nested objects are flattened, as in JSON files: `size.width`. */
export function columnsIn(row: Row, levels: number = limits.nestingMax): readonly string[] {
  return Object.entries(row).flatMap(([name, cell]: [string, unknown]) =>
    levels > 1 && isRecord(cell)
      ? columnsIn(cell, levels - 1).map((own) => `${name}.${own}`)
      : [name],
  );
}

function freeName(names: ReadonlySet<string>): string {
  let name = LABELS;
  while (names.has(name)) name += '_';
  return name;
}

async function joined(pieces: readonly Uint8Array[]): Promise<SharedArrayBuffer> {
  const shared = new SharedArrayBuffer(pieces.reduce((sum, { length }) => sum + length, 0));
  const text = new Uint8Array(shared);
  let at = 0;
  await inSlices(pieces.length, 1, (i) => {
    const piece = pieces[i]!;
    text.set(piece, at);
    at += piece.length;
  });
  return shared;
}

/** A CSV writer that begins with the header line. */
function createWriter(columns: readonly string[], decimalOf: Table['decimalOf'] = () => '.') {
  const decimals = columns.map(decimalOf);
  const encoder = new TextEncoder();
  const pieces: Uint8Array[] = [];
  let piece = `${lineText(columns)}\n`;
  const encode = () => {
    pieces.push(encoder.encode(piece));
    piece = '';
  };
  return {
    add(cells: readonly Cell[]): void {
      piece += `${lineText(cells, decimals)}\n`;
      if (piece.length >= PIECE_CHARACTERS) encode();
    },
    finish(): Promise<SharedArrayBuffer> {
      encode();
      return joined(pieces);
    },
  };
}

/** The column to predict. @throws ERR_CONFIG for one that the rows do not have */
function targetOf({ beside, target }: Table, names: ReadonlySet<string>): string | undefined {
  if (beside !== undefined) return beside.name ?? freeName(names);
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
  const first = Math.ceil(FIRST_CELLS / Math.max(1, columnsIn(rows[0] ?? {}).length));
  const names = new Set<string>();
  const seen = inSlices(rows.length, first, (i) => {
    const row = rows[i]!;
    checkRow(row, `rows[${i}]`);
    for (const name of columnsIn(row)) names.add(name);
  });
  // Await only if needed: small tables must be copied synchronously, since the caller may change its rows afterwards.
  if (seen !== undefined) await seen;
  const target = targetOf(table, names);
  if (target !== undefined) names.add(target);
  const columns = [...names];
  const at = target === undefined ? -1 : columns.indexOf(target);
  const labels = new Set<Cell>();
  const writer = createWriter(columns, table.decimalOf);
  const written = inSlices(rows.length, first, (i) => {
    const row = rows[i]!;
    const place = `rows[${i}]`;
    check?.(row, place);
    const cells = columns.map((name, column) => {
      if (column === at && beside !== undefined) return beside.cells[i];
      // A nested object goes into columns such as `size.width`, so its cell in `size` stays empty. The column `size`
      // exists only because another row has `size: null`.
      return isRecord(valueOf(row, name)) ? null : cellOf(row, name, place);
    });
    if (at >= 0) labels.add(cells[at]);
    writer.add(cells);
  });
  if (written !== undefined) await written;
  return { text: await writer.finish(), target, labels };
}

/** File name of the CSV text in the readers' messages. */
const NAME = 'rows';

/** Converts messages about lines of the text to messages about the caller's rows. */
export function inTermsOfRows(text: string): string {
  return text.replace(/^.*?rows:(\d+):\d+: /, (_, line) => {
    // The first line has the names of the columns.
    return Number(line) === 1 ? 'rows: ' : `rows[${Number(line) - 2}]: `;
  });
}

/** Passes the text of a table to `read`, with the threads of `host`. @throws ERR_DATA `rows[2]: …` for wrong contents */
export async function readTable<T>(
  host: JobHost,
  text: SharedArrayBuffer,
  read: (path: string, given: Pick<Watch, 'given'>, reader: Host) => Promise<T>,
): Promise<T> {
  const errands = host.errands();
  assert(errands !== undefined, 'the workers of a host in this process are threads');
  const pool = helperPool(errands, host.arena);
  try {
    const given = { given: new Map([[NAME, text]]) };
    return await read(NAME, given, { arena: host.arena, pool });
  } catch (error) {
    throw reworded(error, inTermsOfRows);
  } finally {
    await pool.close();
  }
}
