// The inspect job: reports how files would be read.
import { SystemError } from '../base/errors.ts';
import { limits } from '../base/limits.ts';
import { inspectFile, type Inspection } from '../data/inspect.ts';
import { isLasting } from './read-again.ts';
import { withHost } from './housing.ts';
import { readSamples, watching, withLoaders, type Reading } from './input.ts';
import type { InspectJob, JobDone, JobHooks } from './job.ts';
import { tellingTexts } from './telling-columns.ts';

/** Error codes for bad rows or options. `inspect` ignores them here, because a training reports them. */
const ofTraining = ['ERR_CONFIG', 'ERR_DATA', 'ERR_LIMIT'];

/** Reads the whole table as a training would, and returns warnings of label leakage. Empty if it cannot be read. */
async function doubtsOfRows(
  reading: Reading,
  { path, rows, columns = [] }: Inspection,
): Promise<readonly string[]> {
  const { input, hooks, host } = reading;
  if (!columns.some(({ role }) => role === 'label')) return [];
  if (rows * columns.length > limits.triedCellsMax) return [];
  if (!isLasting(path, { given: input.opening?.given, remote: hooks.remote })) return [];
  const mark = host.arena.mark();
  try {
    return tellingTexts(host.arena, await readSamples(reading, [path]));
  } catch (error) {
    if (error instanceof SystemError && ofTraining.includes(error.code)) return [];
    throw error;
  } finally {
    host.arena.release(mark);
  }
}

export function inspectJob(job: InspectJob, hooks: JobHooks): Promise<JobDone> {
  const { makeHost } = hooks;
  const quiet = { ...hooks, onEvent: () => undefined };
  return withHost({ threads: job.threads, makeHost }, (host) =>
    withLoaders(
      host,
      async (pool) => {
        const { input } = job;
        const { label, table, imageSize } = input;
        const own = { ...watching({ hooks, input }), onProgress: undefined };
        const options = { ...own, label, table, imageSize, several: true };
        const reading: Reading = {
          host,
          pool,
          hooks: quiet,
          input,
          labels: 'either',
          coded: true,
          several: true,
        };
        const files = [];
        for (const path of job.data) {
          const found = await inspectFile(path, options, { arena: host.arena, pool });
          const more = await doubtsOfRows(reading, found);
          files.push({ ...found, doubts: [...found.doubts, ...more] });
        }
        return { command: 'inspect', files } as const;
      },
      job.data,
    ),
  );
}
