// Arguments of commands that read data: their options, grouped by kind of data, and their files.
import { parseByteSize } from '../../../base/byte-sizes.ts';
import { limits } from '../../../base/limits.ts';
import { defaultThreads, estimateOverheadBytes } from '../../../base/threads.ts';
import { formats } from '../../../data/probe/shapes.ts';
import { parseDelimiter, parseEncoding } from '../../../jobs/read/file-options.ts';
import type { InputOptions } from '../../../jobs/job.ts';
import {
  dataDependent,
  choice,
  integer,
  number,
  orShare,
  text,
} from '../../../models/core/options/options.ts';
import { listNoEffectWarnings } from './command.ts';
import {
  toggle,
  switchFlag,
  toOptionList,
  repeatable,
  pickExplicit,
  resolveValues,
} from './option.ts';
import type { Flags, OptionGroup } from './option.ts';
import { optionalGroup, usageError } from './values.ts';

export const fileOptions = {
  format: dataDependent(choice('input format', formats), 'detected'),
  delimiter: text('column delimiter: one character, or tab', {
    placeholder: 'CHAR',
    defaultText: 'detected',
  }),
  header: toggle('the first line is a header', 'detected'),
  encoding: text('text encoding, such as windows-1252, shift_jis or utf-16le', {
    placeholder: 'NAME',
    defaultText: 'detected',
  }),
  sheet: text('worksheet to read, by name or number', {
    placeholder: 'NAME',
    defaultText: 'the first',
  }),
  tidy: toggle('remove titles, comments and totals from text tables and workbooks', 'on'),
};

const label = text('target column, by name or number; separate several with commas', {
  placeholder: 'COLUMN',
  defaultText: 'the last',
});

/** Options that override which columns of a table are used, and their detected types. */
const columnOptions = {
  drop: repeatable(text('columns to exclude', { placeholder: 'A,B' })),
  columns: repeatable(text('use only these columns as features', { placeholder: 'A,B' })),
  categorical: repeatable(
    text('columns to treat as categorical, even if numeric', { placeholder: 'A,B' }),
  ),
  numeric: repeatable(
    text('columns to treat as numeric, even if they look like identifiers', { placeholder: 'A,B' }),
  ),
  text: repeatable(text('free-text columns, encoded as bags of words', { placeholder: 'A,B' })),
  tags: repeatable(
    text('columns with lists of tags, such as E11.9;I10, encoded as one feature per tag', {
      placeholder: 'A,B',
    }),
  ),
  tfIdf: toggle(
    'apply TF-IDF weighting to text columns',
    'no; mlr, logistic: if it validates better',
  ),
  missing: dataDependent(
    choice(
      'missing numeric values: impute the mean; also add an indicator column; drop the row; or fail',
      ['mean', 'category', 'drop', 'error'],
    ),
    'mean',
  ),
  missingValues: repeatable(
    text('values to treat as missing, such as 99,-999', { placeholder: 'A,B' }),
  ),
  decimal: dataDependent(choice('decimal separator', [',', '.']), 'detected'),
  dayFirst: toggle('read 04/03/2001 as 4 March', 'detected'),
  timeZone: text('zone of weekdays and hours: Europe/Berlin, +05:30, UTC or as-written', {
    placeholder: 'ZONE',
    defaultText: "that of the column's offsets, else UTC",
  }),
  ignoreCase: toggle('merge labels that differ only in case, such as yes and Yes', 'no'),
};

const imageSize = text('resize all images to this size', {
  placeholder: 'WxH',
  defaultText: 'the original size, or 64 if sizes differ or are large',
});

const ratingColumn = (name: string, at: number) =>
  text(`${name} column, by name or number`, {
    placeholder: 'COLUMN',
    defaultText: `detected by name, else ${at}`,
  });

/** Names of the columns of ratings, for models that train on them. */
const ratingOptions = {
  user: ratingColumn('user', 0),
  item: ratingColumn('item', 1),
  rating: ratingColumn('rating', 2),
};

const phrases = switchFlag(
  'merge collocations, such as united-states; with --text: add word bigrams',
);

/** Options for reading documents, for models that train on them. */
const corpusOptions = {
  textColumn: text('text column of a table, by name or number', {
    placeholder: 'COLUMN',
    defaultText: 'text',
  }),
  dateColumn: text('date column of the documents: year, YYYY-MM or YYYY-MM-DD', {
    placeholder: 'COLUMN',
    defaultText: 'date or year, if present',
  }),
  nameColumn: text('title column of the documents', {
    placeholder: 'COLUMN',
    defaultText: 'name or title, if present',
  }),
  documents: dataDependent(
    choice('what counts as one document', ['files', 'lines']),
    'files of a folder, lines of a file',
  ),
  stopWords: text('stop words: a language such as german, none, or a file', {
    placeholder: 'WHICH',
    defaultText: 'the list for the detected language; none for word counts',
  }),
  phrases,
  minDf: orShare(integer('minimum document frequency of a word', { defaultText: '2', min: 1 })),
  maxDf: number('maximum document frequency of a word: a fraction up to 1, or a count', {
    defaultText: '1',
    above: 0,
  }),
  minLength: integer('minimum word length', { defaultText: '2', min: 1 }),
  vocabulary: text('vocabulary file, one word per line; for word counts, it names the columns', {
    placeholder: 'FILE',
    defaultText: 'built from the documents',
  }),
};

export const inputGroups: readonly OptionGroup[] = [
  { title: 'Files', options: toOptionList(fileOptions) },
  { title: 'Table columns', options: toOptionList({ label, ...columnOptions }) },
  { title: 'Images', options: toOptionList({ imageSize }) },
  { title: 'Ratings', options: toOptionList(ratingOptions) },
  { title: 'Texts', options: toOptionList(corpusOptions) },
];

/** 64 means 64x64. */
function parseImageSize(value: string): NonNullable<InputOptions['imageSize']> {
  const [, width, height = width] = /^([1-9]\d{0,4})(?:[x×*]([1-9]\d{0,4}))?$/.exec(value) ?? [];
  if (width !== undefined) return { width: Number(width), height: Number(height) };
  const rule = '--image-size must be a width and a height in pixels';
  throw usageError(`${rule}, got "${value}"`, 'for example --image-size 96x64');
}

export function parseInputOptions(flags: Flags): InputOptions {
  const options = resolveValues({ ...fileOptions, label, imageSize }, flags);
  const { format, delimiter, header, encoding, sheet, tidy } = options;
  return {
    format,
    label: options.label ?? 'last',
    delimiter: delimiter && parseDelimiter(delimiter),
    header,
    ...optionalGroup('table', pickExplicit({ ...columnOptions, phrases }, flags)),
    ...optionalGroup('opening', { encoding: encoding && parseEncoding(encoding), sheet, tidy }),
    ...(options.imageSize && { imageSize: parseImageSize(options.imageSize) }),
    ...optionalGroup('corpus', pickExplicit(corpusOptions, flags)),
    ...optionalGroup('columns', pickExplicit(ratingOptions, flags)),
  };
}

const inputNames = inputGroups.flatMap(({ options }) => options.map(({ name }) => name));

/** Names of the input options that the user gave, so that the job can warn if the saved model ignores any. */
export function listExplicitInput(flags: Flags): { readonly typed?: readonly string[] } {
  const typed = inputNames.filter((name) => flags[name] !== undefined);
  return typed.length === 0 ? {} : { typed };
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
