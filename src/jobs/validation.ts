// Reads the validation rows for early stopping, if an option of the model names their file.
import type { Dataset, Samples } from '../engine/dataset/dataset.ts';
import type { Session } from '../models/core/model.ts';
import type { ModelOptions } from '../models/core/options.ts';
import type { InputOptions } from './job.ts';
import { readSamples, withLoaders, type Reading } from './input.ts';
import { renamedOptions, validationFiles, withRemote } from './job-files.ts';

/** Reads the validation rows with the classes and columns of `data`; undefined if no file is named. */
export async function readValidation(
  reading: Reading,
  options: ModelOptions,
  data: Dataset,
): Promise<Samples | undefined> {
  const files = validationFiles(options);
  if (files.length === 0) return undefined;
  // `housing` (memory or disk) applies only to the training data.
  const { housing: _, ...rest } = reading;
  return readSamples({ ...rest, compared: true }, files, data as Samples);
}

/** Like `readValidation`, for a training whose data is already in the host's memory. */
export function readBeside(
  { host, signal }: Session,
  how: Omit<Reading, 'host' | 'pool' | 'hooks' | 'input'> & Pick<InputOptions, 'table'>,
  { options, data }: { readonly options: ModelOptions; readonly data: Samples },
): Promise<Samples | undefined> {
  const { table, ...terms } = how;
  const quiet = { signal, onEvent: () => undefined };
  const input = { label: 'last', table };
  return withRemote(validationFiles(options), quiet, (rename, hooks) => {
    const own = renamedOptions(options, rename);
    return withLoaders(host, (pool) =>
      readValidation({ ...terms, host, pool, hooks, input }, own, data),
    );
  });
}
