// `readTable`: reads files into a `DataTable`, on the library's threads.
import { applyWording, configError, SystemError } from '../../../base/errors.ts';
import {
  isString,
  oneOf,
  optionTypes,
  requireType,
  type OptionType,
} from '../../../base/option-types.ts';
import { findCode, formatMessage, omitCells, type Message } from '../../../base/message.ts';
import { didYouMean } from '../../../base/suggest.ts';
import type { LoadNote } from '../../../data/tasks.ts';
import { withLoaders } from '../../../jobs/read/input.ts';
import { withRemote } from '../../../jobs/read/job-files.ts';
import type { JobHooks } from '../../../jobs/job.ts';
import type { Row } from '../../../models/anywhere/cells.ts';
import { camelCase, kebabCase } from '../../../models/core/options/options.ts';
import { runOnSharedHost } from '../estimators/estimator.ts';
import { createLibraryWording } from '../options/option-names.ts';
import type { DataTable } from './data-table.ts';
import type { AbortOptions } from '../options/abort-options.ts';
import { toPath } from '../options/paths.ts';
import { findHarmlessOption } from '../options/harmless-options.ts';
import { requireOptionsObject } from '../options/resolve-options.ts';
import { warn } from '../calls/warnings.ts';
import { runCall } from '../calls/life-cycle.ts';

/** Options of `readTable`. By default, the format and its dialect are detected from the contents. */
export type ReadTableOptions = AbortOptions & {
  /** The only columns to read. */
  readonly columns?: readonly string[];
  /** Columns whose values stay strings, spelled as in the file. */
  readonly stringColumns?: readonly string[];
  /** The format of a text file. */
  readonly format?: 'csv' | 'libsvm';
  /** The character between the cells of a line; `' '` stands for any run of spaces. */
  readonly delimiter?: string;
  /** Whether the first line has the column names. Without them, the columns are named `'0'`, `'1'`, … */
  readonly header?: boolean;
  /** The encoding of a text file, such as `'windows-1252'`. */
  readonly encoding?: string;
  /** The sheet of a workbook: its name, or its number from 1. Default: the first. */
  readonly sheet?: string | number;
  /** False turns off the rules for reports in text and workbooks: titles, comments, totals and pivot tables. Default: true. */
  readonly tidy?: boolean;
  /** The decimal separator of ambiguous numbers. */
  readonly decimal?: ',' | '.';
  /** Whether ambiguous dates have the day first: 04/03/2001 is then the 4th of March. */
  readonly dayFirst?: boolean;
  /** Further codes for missing values, such as -999. */
  readonly missingValues?: readonly (string | number)[];
  /** The maximum size of the table, in bytes. Default: 2 GiB. */
  readonly memory?: number;
  /** Number of threads. Default: all cores. */
  readonly threads?: number;
};

type OptionName = Exclude<keyof ReadTableOptions, 'onWarning'>;

const isCount = (value: unknown) => Number.isInteger(value) && Number(value) > 0;

const rules: Readonly<Record<OptionName, OptionType>> = {
  columns: optionTypes.columns,
  stringColumns: optionTypes.columns,
  format: ['"csv" or "libsvm" (other formats are always detected)', oneOf('csv', 'libsvm')[1]],
  delimiter: ['one character', isString],
  header: optionTypes.boolean,
  encoding: ['the name of an encoding', isString],
  sheet: ['a name, or a number from 1', (value) => isString(value) || isCount(value)],
  tidy: optionTypes.boolean,
  decimal: oneOf(',', '.'),
  dayFirst: optionTypes.boolean,
  missingValues: ['a list of strings or numbers', Array.isArray],
  memory: ['a number of bytes', (value) => typeof value === 'number' && value > 0],
  threads: ['a positive integer', isCount],
  signal: optionTypes.signal,
};

const pandasNames = new Map([
  ['sep', 'delimiter'],
  ['usecols', 'columns'],
  ['dtype', 'stringColumns'],
  ['naValues', 'missingValues'],
  ['sheetName', 'sheet'],
]);

/** @throws ERR_CONFIG for an unknown option, or an invalid value */
function checkReadOptions(options: unknown): void {
  if (typeof options !== 'object' || options === null)
    throw configError(
      'the second argument of readTable must be its options; pass several paths as a list',
      options,
    );
  requireOptionsObject('readTable', options, rules);
  const known = Object.keys(rules);
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined) continue;
    if (!known.includes(name)) {
      if (findHarmlessOption('readTable', name)) continue;
      const meant = pandasNames.get(camelCase(name.replaceAll('_', '-')));
      const hint = meant === undefined ? didYouMean(name, known) : `; use ${meant}`;
      throw new SystemError(
        'ERR_CONFIG',
        `readTable has no option ${name}${hint}\nit has ${known.join(', ')}`,
      );
    }
    requireType(`readTable: ${name}`, value, rules[name as OptionName]);
  }
}

function toPattern(source: unknown): string {
  const rule = 'readTable takes a path, a URL or a list of them';
  const path = toPath(source, rule);
  if (/^[^\n]+$/.test(path)) return path;
  throw configError(rule, source);
}

const wording = createLibraryWording(
  Object.keys(rules).map((key) => ({ name: kebabCase(key), key })),
);

/**
 * Reads a table into memory: CSV, Parquet, Arrow, Excel, JSON, NumPy, ARFF or LibSVM, compressed or not. `source` is a
 * file, a folder of parts, a glob pattern, an `https://` or `s3://` URL, or a list of these. `R` declares the type of the
 * rows, and is not checked. For data that does not fit in memory, use `train`.
 * @example const { train, test } = trainTestSplit(await readTable('customers.parquet'));
 * @throws ERR_DATA for a file that is unreadable or no table, ERR_CONFIG for invalid options, ERR_LIMIT beyond `memory`
 */
export function readTable<R extends object = Row>(
  source: string | URL | readonly (string | URL)[],
  options: ReadTableOptions = {},
): Promise<DataTable<NoInfer<R>>> {
  return runCall(options, async (options) => {
    checkReadOptions(options);
    const patterns = [source].flat().map(toPattern);
    const { expandWildcard, readTableFiles } = await import('../../../data/read/read-files.ts');
    const { createDataTable } = await import('./table-view.ts');
    const paths = (await Promise.all(patterns.map(expandWildcard))).flat();
    const notes: Message[] = [];
    const onNote = ({ text, doubt }: LoadNote) => void (doubt && notes.push(text));
    const contents = await runOnSharedHost('predict', options, ({ host, signal }) =>
      withRemote(paths, { signal }, (rename, hooks: Pick<JobHooks, 'signal' | 'remote'>) => {
        const names = paths.map((path) => rename(path));
        const reading = { ...options, ...hooks, sheet: options.sheet?.toString(), onNote };
        return withLoaders(
          host,
          (pool) => readTableFiles(names, reading, { arena: host.arena, pool }),
          names,
        );
      }),
    ).catch((error: unknown) => {
      throw applyWording(error, wording);
    });
    const warnings = [...notes, ...contents.warnings];
    for (const text of warnings)
      warn(formatMessage(omitCells(text), wording), findCode(text) ?? 'DATA');
    const table = createDataTable({
      ...contents,
      warnings: warnings.map((text) => formatMessage(text, wording)),
    });
    return (options.columns ? table.select(options.columns) : table) as unknown as DataTable<R>;
  });
}

/**
 * `readTable` for a CSV file, whatever its name.
 * @example const customers = await readCsv('customers.csv');
 */
export async function readCsv<R extends object = Row>(
  source: string | URL | readonly (string | URL)[],
  options: Omit<ReadTableOptions, 'format' | 'sheet'> = {},
): Promise<DataTable<NoInfer<R>>> {
  requireOptionsObject('readCsv', options, rules);
  return readTable<R>(source, { ...options, format: 'csv' });
}
