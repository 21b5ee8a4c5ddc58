// Loads a collected table into a host with the readers of files, so that a column means the same in a program and on
// the command line.
import { assert } from '../../../base/assert.ts';
import type { LoadedSamples, SamplesOptions } from '../../../data/load/sample-options.ts';
import { loadColumns, type ColumnTable, type LoadHost } from '../../../data/load-samples.ts';
import { createWorkerLoaderPool } from '../../../data/worker-loader-pool.ts';
import type { JobHost } from '../../../engine/supervisor/host.ts';
import { editMessage } from '../../../base/errors.ts';
import { editText, type Message } from '../../../base/message.ts';

/** File name of a program's table in the readers' messages. */
export const tableName = 'rows';

/** Converts messages about lines of a file to messages about the caller's rows. */
function toRowWording(text: string): string {
  return text.replace(/^.*?rows:(\d+)(?::\d+)?: /, (_, line) => {
    // The first line has the names of the columns.
    return Number(line) === 1 ? 'rows: ' : `rows[${Number(line) - 2}]: `;
  });
}

/** Runs a reader on the threads of `host`. @throws ERR_DATA `rows[2]: …` for wrong contents */
export async function readOnHost<T>(
  host: JobHost,
  read: (reader: LoadHost) => Promise<T>,
): Promise<T> {
  const tasks = host.getTaskPool();
  assert(tasks !== undefined, 'the workers of a host in this process are threads');
  const pool = createWorkerLoaderPool(tasks, host.arena);
  try {
    return await read({ arena: host.arena, pool });
  } catch (error) {
    throw editMessage(error, (message) => editText(message, toRowWording));
  } finally {
    await pool.close();
  }
}

/** @throws ERR_DATA `rows[2]: …` */
export async function loadTable(
  host: JobHost,
  table: ColumnTable,
  options: SamplesOptions,
): Promise<LoadedSamples> {
  const loaded = await readOnHost(host, (reader) => loadColumns(tableName, table, options, reader));
  const translate = (message: Message) =>
    editText(message, (text) => toRowWording(text).replace(`${tableName}: `, ''));
  const invalid = loaded.invalidRows;
  const errors = invalid?.errors.map(({ row, message }) => ({
    row,
    message: editText(message, toRowWording),
  }));
  return {
    ...loaded,
    ...(invalid && { invalidRows: { ...invalid, errors: errors! } }),
    notes: (loaded.notes ?? []).map(translate),
    warnings: loaded.warnings.map(translate),
  };
}
