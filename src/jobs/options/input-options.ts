// The options for reading data, of all jobs: see train-options.ts. The estimator classes share those of tables.
import { SystemError } from '../../base/errors.ts';
import { isString, type OptionType } from '../../base/option-types.ts';
import { formats } from '../../data/probe/shapes.ts';
import {
  choice,
  dataDependent,
  integer,
  number,
  orShare,
  text,
  withAliases,
} from '../../models/core/options/options.ts';
import { repeatable, switchFlag, toggle, withParser, type TextOption } from './option.ts';

export const fileOptions = {
  format: dataDependent(choice('input format', formats), 'detected'),
  /** Column delimiter: one character, such as `';'` or `'\t'`. Default: detected. */
  delimiter: text('column delimiter: one character, or tab', {
    placeholder: 'CHAR',
    defaultText: 'detected',
  }),
  header: toggle('the first line is a header', 'detected'),
  /** Text encoding, such as `'windows-1252'`, `'shift_jis'` or `'utf-16le'`. Default: UTF-8. A byte order mark overrides it. */
  encoding: text('text encoding, such as windows-1252, shift_jis or utf-16le', {
    placeholder: 'NAME',
    defaultText: 'utf-8',
  }),
  sheet: text('worksheet to read, by name or number', {
    placeholder: 'NAME',
    defaultText: 'the first',
  }) as TextOption<number>,
  tidy: toggle('remove titles, comments and totals from text tables and workbooks', 'on'),
};

/** 64 means 64x64. */
function parseImageSize(value: string): { readonly width: number; readonly height: number } {
  const [, width, height = width] = /^([1-9]\d{0,4})(?:[x×*]([1-9]\d{0,4}))?$/.exec(value) ?? [];
  if (width !== undefined) return { width: Number(width), height: Number(height) };
  const rule = '--image-size must be a width and a height in pixels';
  throw new SystemError('ERR_CONFIG', `${rule}, got "${value}"\nfor example --image-size 96x64`);
}

/** The input options at the top level of `train`. */
export const readOptions = {
  ...fileOptions,
  /** The label column, by name or 0-based index; several for a multi-output model. Default: the last. */
  label: withAliases(
    text('target column, by name or number; separate several with commas', {
      placeholder: 'COLUMN',
      defaultText: 'the last',
    }) as TextOption<number | readonly string[]>,
    { target: {} },
  ),
  imageSize: withParser(
    text('resize all images to this size', {
      placeholder: 'WxH',
      defaultText: 'the original size, or 64 if sizes differ or are large',
    }),
    parseImageSize,
  ),
};

/** Options that override which columns of a table are used, and their detected types. A model saves their effect. */
export const featureOptions = {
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
  timeZone: text('zone of weekdays and hours: Europe/Berlin, +05:30, UTC or as-written', {
    placeholder: 'ZONE',
    defaultText: "that of the column's offsets, else UTC",
  }),
  ignoreCase: toggle(
    'merge labels that differ only in case, such as spam and Spam',
    'only yes and no',
  ),
};

/** Also the options that say how cells are written. */
export const columnOptions = {
  ...featureOptions,
  missingValues: repeatable(
    text('values to treat as missing, such as 99,-999', { placeholder: 'A,B' }),
  ),
  decimal: dataDependent(choice('decimal separator', [',', '.']), 'detected'),
  dayFirst: toggle('read 04/03/2001 as 4 March', 'detected'),
};

const ratingColumn = (name: string, at: number) =>
  text(`${name} column, by name or number`, {
    placeholder: 'COLUMN',
    defaultText: `detected by name, else ${at}`,
  });

/** Names of the columns of ratings, for models that train on them. The library nests them in `ratings`. */
export const ratingOptions = {
  user: ratingColumn('user', 0),
  item: ratingColumn('item', 1),
  rating: ratingColumn('rating', 2),
};

const phrases = switchFlag(
  'merge collocations, such as united-states; with --text: add word bigrams',
);

/** The library nests these in `table`. */
export const tableOptions = { ...columnOptions, phrases };

export const stopWordsType: OptionType = [
  "a list of words, a language, 'none' or the path of a file",
  (value) => [value].flat().every(isString),
];

/** Options that select the words of documents. A model saves their effect. */
export const wordOptions = {
  stopWords: text('stop words: a language such as german, none, or a file', {
    placeholder: 'WHICH',
    defaultText: 'the list for the detected language; none for word counts',
  }),
  minDf: orShare(integer('minimum document frequency of a word', { defaultText: '2', min: 1 })),
  maxDf: number('maximum document frequency of a word: a fraction up to 1, or a count', {
    defaultText: '1',
    above: 0,
  }),
  minLength: integer('minimum word length', { defaultText: '2', min: 1 }),
};

/** Options for reading documents, for models that train on them. `train` nests them in `texts`. */
export const corpusOptions = {
  textColumn: text('text column of a table, by name or number', {
    placeholder: 'COLUMN',
    defaultText: 'by its name, else the one with the most words',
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
  ...wordOptions,
  phrases,
  vocabulary: text('vocabulary file, one word per line; for word counts, it names the columns', {
    placeholder: 'FILE',
    defaultText: 'built from the documents',
  }),
};
