// Arguments of commands that read data: their options, grouped by kind of data, and their files.
import { parseByteSize } from '../../../base/byte-sizes.ts';
import { defaultThreads, estimateOverheadBytes } from '../../../base/threads.ts';
import { canonicalEncoding } from '../../../data/convert/encoding/decoders.ts';
import { formats } from '../../../data/probe/shapes.ts';
import type { InputOptions } from '../../../jobs/job.ts';
import { dataDependent, choice, integer, number } from '../../../models/core/options.ts';
import { listNoEffectWarnings } from './command.ts';
import { toggle, flag, toOptionList, text, texts, pickExplicit, resolveValues } from './option.ts';
import type { Flags, OptionGroup } from './option.ts';
import { optionalGroup, usageError } from './values.ts';

export const fileOptions = {
  format: dataDependent(choice('format of the data', formats), 'detected'),
  delimiter: text('CHAR', 'what separates columns: one character, or tab', {
    defaultText: 'detected',
  }),
  header: toggle('the first line has names', 'detected'),
  encoding: text('NAME', 'encoding of the text, as windows-1252, shift_jis, utf-16le', {
    defaultText: 'detected',
  }),
  sheet: text('NAME', 'sheet of a workbook, by name or number', { defaultText: 'the first' }),
};

const label = text('COLUMN', 'column to predict, by name or number; several with commas', {
  defaultText: 'the last',
});

/** Options that override which columns of a table are used, and their detected types. */
const columnOptions = {
  drop: texts('A,B', 'columns to leave out'),
  columns: texts('A,B', 'the only columns to learn from'),
  categorical: texts('A,B', 'columns to treat as categories, even if they hold numbers'),
  numeric: texts('A,B', 'columns to treat as numbers, even if they look like identifiers'),
  text: texts('A,B', 'columns of free text, whose words become features'),
  tfIdf: toggle(
    'weight the words of these texts by how rare they are',
    'no; mlr, logistic: if a trial is better',
  ),
  missing: dataDependent(
    choice(
      'missing numbers: fill in the mean; also mark them in a new column; drop their rows; or stop',
      ['mean', 'category', 'drop', 'error'],
    ),
    'mean',
  ),
  missingValues: texts('A,B', 'values that mean missing, such as 99,-999'),
  decimal: dataDependent(choice('decimal separator', [',', '.']), 'detected'),
  dayFirst: toggle('read 04/03/2001 as 4 March', 'detected'),
  timeZone: text('ZONE', 'zone of weekdays and hours: Europe/Berlin, +05:30, UTC or as-written', {
    defaultText: "that of the column's offsets, else UTC",
  }),
  joinCase: toggle(
    'treat labels that differ only in capitals, such as yes and Yes, as one class',
    'no',
  ),
};

const imageSize = text('WxH', 'scale all images to this size', {
  defaultText: 'theirs, or 64 where they differ or are large',
});

const ratingColumn = (name: string, at: number) =>
  text('COLUMN', `column of the ${name}s, by name or number`, {
    defaultText: `by its name, else ${at}`,
  });

/** Names of the columns of ratings, for models that train on them. */
const ratingOptions = {
  user: ratingColumn('user', 0),
  item: ratingColumn('item', 1),
  rating: ratingColumn('rating', 2),
};

const phrases = flag(
  'join words that belong together, as in united-states; with --text: also count pairs of words',
);

/** Options for reading documents, for models that train on them. */
const corpusOptions = {
  textColumn: text('COLUMN', 'column of the texts in a table, by name or number', {
    defaultText: 'text',
  }),
  dateColumn: text('COLUMN', 'column with the date of each text: year, YYYY-MM or YYYY-MM-DD', {
    defaultText: 'date or year, if there is one',
  }),
  nameColumn: text('COLUMN', 'column with the title of each text', {
    defaultText: 'name or title, if there is one',
  }),
  documents: dataDependent(
    choice('what counts as one text', ['files', 'lines']),
    'files of a folder, lines of a file',
  ),
  stopWords: text('WHICH', 'words to leave out: a language, as german, none, or a file of them', {
    defaultText: "the list for the texts' language; none for word counts",
  }),
  phrases,
  minDf: integer('keep words found in at least this many texts', { defaultText: '2', min: 1 }),
  maxDf: number('keep words found in at most this share of the texts', {
    defaultText: '1',
    above: 0,
    max: 1,
  }),
  minLength: integer('keep words of at least this many letters', { defaultText: '2', min: 1 }),
  vocabulary: text('FILE', 'the words to use, one a line; for word counts, their names', {
    defaultText: "the texts' own",
  }),
};

export const inputGroups: readonly OptionGroup[] = [
  { title: 'Files', options: toOptionList(fileOptions) },
  { title: 'Columns of tables', options: toOptionList({ label, ...columnOptions }) },
  { title: 'Images', options: toOptionList({ imageSize }) },
  { title: 'Ratings', options: toOptionList(ratingOptions) },
  { title: 'Texts', options: toOptionList(corpusOptions) },
];

function parseDelimiter(value: string): string {
  const character = value === 'tab' || value === '\\t' ? '\t' : value;
  if (/^[^\r\n"\w.+-]$/.test(character)) return character;
  const rule =
    '--delimiter must be tab, or one character other than a-z, A-Z, 0-9, _ . + - and the double quote';
  throw usageError(`${rule}, got "${value}"`, "for example --delimiter ';'");
}

function parseEncoding(name: string): NonNullable<ReturnType<typeof canonicalEncoding>> {
  const encoding = canonicalEncoding(name);
  if (encoding !== undefined) return encoding;
  const next = 'for example --encoding windows-1252, iso-8859-2, shift_jis or utf-16le';
  throw usageError(`--encoding must be the name of an encoding, got "${name}"`, next);
}

/** 64 means 64x64. */
function parseImageSize(value: string): NonNullable<InputOptions['imageSize']> {
  const [, width, height = width] = /^([1-9]\d{0,4})(?:[x×*]([1-9]\d{0,4}))?$/.exec(value) ?? [];
  if (width !== undefined) return { width: Number(width), height: Number(height) };
  const rule = '--image-size must be a width and a height in pixels';
  throw usageError(`${rule}, got "${value}"`, 'for example --image-size 96x64');
}

export function parseInputOptions(flags: Flags): InputOptions {
  const options = resolveValues({ ...fileOptions, label, imageSize }, flags);
  const { format, delimiter, header, encoding, sheet } = options;
  const { minDf: minDocuments, maxDf: maxShare, ...corpus } = pickExplicit(corpusOptions, flags);
  return {
    format,
    label: options.label ?? 'last',
    delimiter: delimiter && parseDelimiter(delimiter),
    header,
    ...optionalGroup('table', pickExplicit({ ...columnOptions, phrases }, flags)),
    ...optionalGroup('opening', { encoding: encoding && parseEncoding(encoding), sheet }),
    ...(options.imageSize && { imageSize: parseImageSize(options.imageSize) }),
    ...optionalGroup('corpus', { ...corpus, minDocuments, maxShare }),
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
  const next = `MODELDIR is the folder that perpetuum ${by} --out wrote`;
  throw usageError(`${context} needs ${needs}`, next);
}

export function checkData(data: readonly string[], context: string): readonly string[] {
  if (data.length > 0) return data;
  throw usageError(`${context} needs DATA`, `name one or more files: ${context} DATA …`);
}

/**
 * The thread count of a job that reads `files`, and the part of --memory that is left for data and model. Without
 * --threads, the count depends on the size of the files.
 */
export function resolveResources(
  { threads: requested, memory: text }: Flags,
  files: readonly string[] = [],
): { readonly threads: number; readonly memory: number | undefined } {
  const threads = typeof requested === 'number' ? requested : defaultThreads(files);
  if (typeof text !== 'string') return { threads, memory: undefined };
  const baseBytes = estimateOverheadBytes(threads);
  const memory = parseByteSize('--memory', text) - baseBytes;
  if (memory > 0) return { threads, memory };
  const takes = threads === 1 ? 'one thread takes' : `${threads} threads take`;
  const min = `${Math.ceil(baseBytes / 2 ** 20)}M`;
  throw usageError(`--memory ${text} is less than ${takes} without data`, `give more than ${min}`);
}
