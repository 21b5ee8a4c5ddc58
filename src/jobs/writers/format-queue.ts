// Formats a job's output on a pool of threads, and writes it in order. Only a few tasks are under way at a time, so
// memory stays bounded, and a slow reader slows the job down.
import { hasPackageFile } from '#node/base/package-files';
import { isUint8Array } from '../../base/built-ins.ts';
import { formatRows, type FormatTask } from '../../base/files/format-rows.ts';
import { limits } from '../../base/limits.ts';
import type { FormatPool } from '../../data/loader-pool.ts';

/** Formatting this many tasks takes about as long as starting the pool, so the first ones run on the calling thread. */
export const inlineTasks = 64;
const tasksPerThread = 4;

type FormattedRows = { readonly text: Uint8Array | Promise<Uint8Array>; readonly rows: number };

type FormatQueue = {
  /** Queues a task, or text that is already formatted. */
  readonly submit: (task: FormatTask | Uint8Array) => Promise<void>;
  /** Writes all that is pending. */
  readonly finish: () => Promise<void>;
  /** The rows of the tasks whose text has been written. A task without fields is a header. */
  readonly countRows: () => number;
  readonly close: () => Promise<void>;
};

/** The text goes to `write`. `threads`: those of the job. */
export function openFormatQueue(
  threads: number,
  write: (bytes: Uint8Array) => Promise<void>,
): FormatQueue {
  // Another program's bundle lacks the pool's files.
  const poolThreads = hasPackageFile('./loader-actor.cjs')
    ? Math.min(threads, limits.formattersMax)
    : 1;
  const pending: FormattedRows[] = [];
  let pool: FormatPool | undefined;
  let [submitted, written] = [0, 0];
  const writeRows = async ({ text, rows }: FormattedRows) => {
    await write(await text);
    written += rows;
  };
  const finish = async () => {
    while (pending.length > 0) await writeRows(pending.shift()!);
  };
  return {
    async submit(task) {
      if (isUint8Array(task)) return finish().then(() => write(task));
      const rows = task.fields.length === 0 ? 0 : task.rows;
      if (poolThreads === 1 || submitted++ < inlineTasks)
        return writeRows({ text: formatRows(task), rows });
      pool ??= (await import('../../data/loader-pool.ts')).createFormatPool(poolThreads);
      const text = pool.run(task);
      // A failure is thrown when its turn comes.
      text.catch(() => undefined);
      if (pending.push({ text, rows }) > tasksPerThread * poolThreads)
        await writeRows(pending.shift()!);
    },
    finish,
    countRows: () => written,
    async close() {
      // piscina throws an uncaught error if a result arrives after the pool was destroyed.
      await Promise.allSettled(pending.map(({ text }) => Promise.resolve(text)));
      await pool?.close();
    },
  };
}
