// The inspect job: reports how files would be read.
import { SystemError } from '../../base/errors.ts';
import { formatMessage, type Message } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { inspectFile, type Inspection } from '../../data/inspect.ts';
import type { LoadOptions } from '../../data/load-samples.ts';
import { isRereadable } from './read-again.ts';
import { withHost } from '../host/job-host.ts';
import { readSamples, createReadOptions, withLoaders, type ReadContext } from './input.ts';
import type { InspectJob, JobDone, JobHooks } from '../job.ts';
import { findLeakageWarnings } from '../resolve/leakage.ts';
import { runToCompletion } from '../../base/steps.ts';

/** Error codes for bad rows or options. `inspect` ignores them here, because a training reports them. */
const trainingErrorCodes = ['ERR_CONFIG', 'ERR_DATA', 'ERR_LIMIT'];

/** Reads the whole table as a training would, and returns warnings of label leakage. Empty if it cannot be read. */
async function checkLeakage(
  reading: ReadContext,
  { path, rows, columns = [] }: Inspection,
): Promise<readonly Message[]> {
  const { input, hooks, host } = reading;
  if (!columns.some(({ role }) => role === 'label')) return [];
  if (rows * columns.length > limits.holdoutCellsMax) return [];
  if (!isRereadable(path, { given: input.opening?.given, remote: hooks.remote })) return [];
  const mark = host.arena.mark();
  try {
    return runToCompletion(findLeakageWarnings(host.arena, await readSamples(reading, [path])));
  } catch (error) {
    if (error instanceof SystemError && trainingErrorCodes.includes(error.code)) return [];
    throw error;
  } finally {
    host.arena.release(mark);
  }
}

/** `observer` watches the loads that describe the files. */
export function inspectJob(
  job: InspectJob,
  hooks: JobHooks,
  observer?: LoadOptions['observer'],
): Promise<JobDone> {
  const { makeHost } = hooks;
  const quiet = { ...hooks, onEvent: () => undefined };
  return withHost({ threads: job.threads, makeHost }, (host) =>
    withLoaders(
      host,
      async (pool) => {
        const { input } = job;
        const { label, table, imageSize } = input;
        const readOptions = { ...createReadOptions({ hooks, input }), onProgress: undefined };
        const options = {
          ...readOptions,
          label,
          table,
          imageSize,
          observer,
          several: true,
          manyCategories: true,
          omitsCells: job.omitsCells,
        };
        const reading: ReadContext = {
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
          const inspection = await inspectFile(path, options, { arena: host.arena, pool });
          const leakage = await checkLeakage(reading, inspection);
          files.push({
            ...inspection,
            warnings: [...inspection.warnings, ...leakage.map((text) => formatMessage(text))],
          });
        }
        return { command: 'inspect', files } as const;
      },
      job.data,
    ),
  );
}
