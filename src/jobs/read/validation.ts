// Reads the validation rows for early stopping, if an option of the model names their file.
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import type { Session } from '../../models/core/model.ts';
import type { ModelOptions } from '../../models/core/options/options.ts';
import type { InputOptions } from '../job.ts';
import { readSamples, withLoaders, type ReadContext, toTestContext } from './input.ts';
import { mapOptionPaths, listValidationFiles, withRemote } from './job-files.ts';

/** Reads the validation rows with the classes and columns of `data`; undefined if no file is named. */
export async function readValidation(
  reading: ReadContext,
  options: ModelOptions,
  data: Dataset,
): Promise<Samples | undefined> {
  const files = listValidationFiles(options);
  if (files.length === 0) return undefined;
  return readSamples(toTestContext(reading), files, data as Samples);
}

/** Like `readValidation`, for a training whose data is already in the host's memory. */
export function readValidationOnHost(
  { host, signal }: Session,
  readOptions: Omit<ReadContext, 'host' | 'pool' | 'hooks' | 'input'> & Pick<InputOptions, 'table'>,
  { options, data }: { readonly options: ModelOptions; readonly data: Samples },
): Promise<Samples | undefined> {
  const { table, ...tableOptions } = readOptions;
  const quiet = { signal, onEvent: () => undefined };
  const input = { label: 'last', table };
  return withRemote(listValidationFiles(options), quiet, (rename, hooks) => {
    const localOptions = mapOptionPaths(options, rename);
    return withLoaders(host, (pool) =>
      readValidation({ ...tableOptions, host, pool, hooks, input }, localOptions, data),
    );
  });
}
