// Converts the names of options in messages of jobs, from the command line to the library:
//
//     use --solver als, --no-bias or --path 20  ──>  use solver: 'als', bias: false or path: 20
import { SystemError } from '../../../base/errors.ts';
import { camelCase } from '../../../models/core/options/options.ts';
import { runOptions } from '../../../models/core/options/run-options.ts';
import { catalogue } from '../../../models/catalogue.ts';

/** Options that have a different name in the library, keyed by their command-line name. */
const libraryNames: Readonly<Record<string, string>> = {
  class: 'label',
  cost: 'costs',
  'search-trials': 'search.nIter',
  'ignore-case': 'table.ignoreCase',
  ...Object.fromEntries(
    ['columns', 'drop', 'categorical', 'numeric', 'text', 'missing', 'decimal'].map((name) => {
      return [name, `table.${name}`] as const;
    }),
  ),
  'tf-idf': 'table.tfIdf',
  'day-first': 'table.dayFirst',
  'time-zone': 'table.timeZone',
};

/** Options that are function arguments in the library. Messages show only their value. */
const ARGUMENTS = ['out', 'page'];

let choicesByOption: ReadonlyMap<string, ReadonlySet<string>> | undefined;

/** Values that may follow an option, by its name. */
function listChoices(name: string): ReadonlySet<string> {
  const specs = [...runOptions, ...catalogue.flatMap(({ options }) => options)];
  choicesByOption ??= new Map(
    specs.map((spec) => {
      const same = specs.filter((other) => other.name === spec.name);
      return [spec.name, new Set(same.flatMap(({ choices = [] }) => choices))] as const;
    }),
  );
  return choicesByOption.get(name) ?? new Set();
}

function formatOption(no: string | undefined, name: string, value: string | undefined): string {
  const suffix = value === undefined ? '' : ` ${value}`;
  const key = libraryNames[name] ?? camelCase(name);
  if (no !== undefined) return `${key}: false${suffix}`;
  if (value === undefined) return key;
  if (ARGUMENTS.includes(name)) return value;
  if (/^-?\d[\d.]*(e-?\d+)?$/.test(value)) return `${key}: ${value}`;
  return listChoices(name).has(value) ? `${key}: '${value}'` : key + suffix;
}

/** Converts the options in a text to their library names. Commands and text in double quotes, which is the user's, stay unchanged. */
export function toLibraryWording(text: string): string {
  if (!text.includes('--')) return text;
  return text
    .split(/(`?perpetuum [a-z]+[^\n`]*`?|"[^"\n]*")/)
    .map((part, i) =>
      i % 2 === 1
        ? part
        : part.replace(
            /(?<![\w-])--(no-)?(C\b|[a-z][a-z0-9]*(?:-[a-z0-9]+)*)(?: ([^\s,:;()]*[^\s,:;().]))?/g,
            (_, no: string | undefined, name: string, value: string | undefined) =>
              formatOption(no, name, value),
          ),
    )
    .join('');
}

/** Converts the message of a SystemError; other errors are returned unchanged. */
export function rewordError(error: unknown, translate: (text: string) => string): unknown {
  if (!(error instanceof SystemError)) return error;
  const { message, stack } = error;
  error.message = translate(message);
  if (stack !== undefined) error.stack = stack.replace(message, () => error.message);
  return error;
}
