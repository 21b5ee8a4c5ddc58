// Arguments of commands that read data: their options, and their files.
import { parseByteSize } from '../../../base/byte-sizes.ts';
import { limits } from '../../../base/limits.ts';
import { defaultThreads, estimateOverheadBytes } from '../../../base/threads.ts';
import { optionalGroup } from '../../../base/optional-fields.ts';
import { createInputOptions, type ReadValues } from '../../../jobs/options/create-job.ts';
import {
  columnOptions,
  corpusOptions,
  fileOptions,
  ratingOptions,
  readOptions,
  tableOptions,
} from '../../../jobs/options/input-options.ts';
import { listNoEffectWarnings } from './command.ts';
import { toOptionList, pickExplicit, type Flags, type OptionGroup } from './option.ts';
import { usageError } from './values.ts';
import { addSources, type OptionSources } from '../../../models/core/settings/sources.ts';

const { label, imageSize } = readOptions;

export const inputGroups: readonly OptionGroup[] = [
  { title: 'Files', options: toOptionList(fileOptions) },
  { title: 'Table columns', options: toOptionList({ label, ...columnOptions }) },
  { title: 'Images', options: toOptionList({ imageSize }) },
  { title: 'Ratings', options: toOptionList(ratingOptions) },
  { title: 'Texts', options: toOptionList(corpusOptions) },
];

/** The given input options, as the library takes them. */
export const pickReadOptions = (flags: Flags): ReadValues => ({
  ...pickExplicit(readOptions, flags),
  ...optionalGroup('table', pickExplicit(tableOptions, flags)),
  ...optionalGroup('ratings', pickExplicit(ratingOptions, flags)),
  ...optionalGroup('texts', pickExplicit(corpusOptions, flags)),
});

export const parseInputOptions = (flags: Flags) => createInputOptions(pickReadOptions(flags));

const inputNames = inputGroups.flatMap(({ options }) => options.map(({ name }) => name));

/** The input options that the user has written, so that the job can warn if the saved model ignores any. */
export function listExplicitInput(flags: Flags): { readonly sources?: OptionSources } {
  const names = inputNames.filter((name) => flags[name] !== undefined);
  return names.length === 0 ? {} : { sources: addSources({}, names, 'user') };
}

/** Warns if input options are given without a file. --label is exempt: it may select one of several targets. */
export const warnOfUnusedInput = (flags: Flags, data: readonly string[]): readonly string[] =>
  data.length > 0
    ? []
    : listNoEffectWarnings(
        flags,
        inputNames.filter((name) => name !== 'label'),
        'without FILE',
      );

/** Splits the arguments into MODELDIR and the rest. `by`: the command that writes such models, for the error. */
export function splitModelArgument(
  [modelDirectory, ...data]: readonly string[],
  context: string,
  { by = 'train', needs = 'MODELDIR' } = {},
) {
  if (modelDirectory !== undefined) return { modelDirectory, data };
  const next = `MODELDIR is a model saved by perpetuum ${by} --out`;
  throw usageError(`${context} needs ${needs}`, next);
}

export function checkData(data: readonly string[], context: string): readonly string[] {
  if (data.length > 0) return data;
  throw usageError(`${context} needs DATA`, `name one or more files: ${context} DATA …`);
}

/**
 * The thread count of a job that reads `files`, and the part of --memory that is left for data and model. Without
 * --threads, the count depends on the size of the files. Threads take at most about half of --memory.
 */
export function resolveResources(
  { threads: requested, memory: text }: Flags,
  files: readonly string[] = [],
): { readonly threads: number; readonly memory: number | undefined } {
  const wanted = typeof requested === 'number' ? requested : defaultThreads(files);
  if (typeof text !== 'string') return { threads: wanted, memory: undefined };
  const bytes = parseByteSize('--memory', text);
  const fitting = Math.ceil((bytes - limits.processBytes) / 2 / limits.threadBytes);
  const threads = Math.min(wanted, Math.max(1, fitting));
  const baseBytes = estimateOverheadBytes(threads);
  const memory = bytes - baseBytes;
  if (memory > 0) return { threads, memory };
  const min = `${Math.ceil(baseBytes / 2 ** 20)}M`;
  throw usageError(
    `--memory ${text} is less than one thread needs before any data is loaded`,
    `use more than ${min}`,
  );
}

/** The value of --program, as a part of a job. */
export const pickProgram = ({ program }: Flags) => typeof program === 'string' && { program };
