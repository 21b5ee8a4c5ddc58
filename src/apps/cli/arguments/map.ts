// perpetuum map: clusters a file of vectors, and draws its map.
import { basename } from 'node:path';
import { redactAddress } from '../../../base/files/address.ts';
import { isFolderPath } from '../../../base/files/folder-path.ts';
import { parseOutputName, tableFormats } from '../../../base/files/output-formats.ts';
import { columnOptions, fileOptions } from '../../../jobs/options/input-options.ts';
import { mapOptions } from '../../../models/cluster-map/options.ts';
import { repeatable, switchFlag } from '../../../jobs/options/option.ts';
import { choice, dataDependent, integer, text } from '../../../models/core/options/options.ts';
import { runTable } from '../../../models/core/options/run-options.ts';
import { createJobRequest, defineCommand, listNoEffectWarnings } from './command.ts';
import { checkData, parseInputOptions, resolveResources } from './input.ts';
import { pickExplicit, toOptionList, type OptionValues } from './option.ts';
import {
  checkRaw,
  chooseOutputFormat,
  listExtensionWarnings,
  parseKeep,
  rawOption,
} from './output-format.ts';
import { deadline, threads } from './train-options.ts';
import { usageError } from './values.ts';

const roleOptions = {
  vector: repeatable(
    text('the vectors: a list column, numeric columns, or dim for dim0, dim1, …', {
      placeholder: 'A,B',
      defaultText: 'the longest list, else the numeric columns',
    }),
  ),
  text: text('column to show for a row', {
    placeholder: 'COLUMN',
    defaultText: 'text, else the longest strings',
  }),
  id: text('column that names the rows', { placeholder: 'COLUMN', defaultText: 'detected' }),
  colorBy: repeatable(
    text('columns that the page can color by; it opens with the first', {
      placeholder: 'A,B',
      defaultText: 'all categories, numbers and dates',
    }),
  ),
  drop: repeatable(text('columns to leave out of vectors and page', { placeholder: 'A,B' })),
};

const rowOptions = {
  out: text('write each row with its cluster, strength, x and y', { placeholder: 'FILE' }),
  as: dataDependent(choice('format of --out', tableFormats), 'by its extension, else csv'),
  keep: repeatable(
    text('input columns to copy to --out', { placeholder: 'A,B', defaultText: 'id and text' }),
  ),
  raw: rawOption,
};

/** @throws ERR_CONFIG */
function parseRowOptions(options: OptionValues<typeof rowOptions>) {
  const { out: file, keep, raw } = options;
  if (file === undefined) return undefined;
  if (isFolderPath(file))
    throw usageError(`--out must be a file, got "${file}"`, 'for example --out clusters.csv');
  const as = chooseOutputFormat(options) ?? parseOutputName(file).format ?? 'csv';
  checkRaw(raw, as);
  return { file, as, raw, keep: parseKeep(keep) };
}

const { missingValues, decimal, dayFirst } = columnOptions;

export const map = defineCommand({
  name: 'map',
  summary: 'clusters embeddings, and draws a map of them',
  usage: ['map FILE… [options]'],
  about: [
    'FILE has a vector in each row: a list column in JSON Lines or Parquet, a column per ' +
      'dimension in CSV, or a .npy matrix. UMAP lays the rows out, and HDBSCAN clusters them.',
    'The map is an HTML page that works offline. It contains the text of the rows.',
  ],
  everyday: ['vector', 'text', 'color-by', 'min-cluster-size', 'metric', 'page', 'out', 'json'],
  examples: [
    'map notes.jsonl',
    'map notes.parquet --text title --color-by author --page notes.html',
    'map vectors.npy --min-cluster-size 50 --out clusters.csv',
  ],
  options: {
    ...roleOptions,
    ...mapOptions,
    randomState: runTable.randomState,
    page: { ...text('HTML file to write', { placeholder: 'FILE' }), default: 'map.html' },
    title: text('page title', { placeholder: 'TEXT', defaultText: 'the name of the first FILE' }),
    ...rowOptions,
    show: integer('number of clusters to print, largest first', { default: 40, min: 1 }),
    threads,
    deadline,
    json: switchFlag('one JSON line per cluster'),
  },
  groups: [
    {
      title: 'Files',
      options: toOptionList({ ...fileOptions, missingValues, decimal, dayFirst }),
    },
  ],
  read({ words, options, given, context, line: command }) {
    const data = checkData(words, context);
    const { text: _, drop: __, ...reading } = given;
    const { page: file, title = basename(redactAddress(data[0]!)) } = options;
    const job = {
      command: 'map',
      data,
      threads: resolveResources(given).threads,
      input: parseInputOptions(reading),
      roles: pickExplicit(roleOptions, given),
      settings: pickExplicit(mapOptions, given),
      randomState: options.randomState,
      show: options.show,
      page: { file, title, command, isDefault: given['page'] === undefined },
      rows: parseRowOptions(options),
    } as const;
    return createJobRequest(given, job, [
      ...(job.rows ? [] : listNoEffectWarnings(given, ['as', 'keep', 'raw'], 'without --out')),
      ...(options.clusterSelectionMethod === 'leaf'
        ? listNoEffectWarnings(given, ['max-cluster-size'], 'with --cluster-selection-method leaf')
        : []),
      ...listExtensionWarnings(options.out),
    ]);
  },
});
