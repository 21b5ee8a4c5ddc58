// Converts the names of options in messages of jobs, from the command line to the library:
//
//     use --solver als, --no-intercept or --path 20  ──>  use solver: 'als', intercept: false or path: 20
import { SystemError } from '../../base/errors.ts';
import { camelCase } from '../../models/core/options.ts';
import { runOptions } from '../../models/core/run-options.ts';
import { catalogue } from '../../models/catalogue.ts';

/** Options that have a different name in the library, keyed by their command-line name. */
const places: Readonly<Record<string, string>> = {
  class: 'label',
  'min-df': 'minDocuments',
  'max-df': 'maxShare',
  ...Object.fromEntries(
    ['columns', 'drop', 'categorical', 'numeric', 'text', 'missing', 'decimal'].map((name) => {
      return [name, `table.${name}`] as const;
    }),
  ),
  'tf-idf': 'table.tfIdf',
  'day-first': 'table.dayFirst',
};

/** Options that are function arguments in the library. Messages show only their value. */
const ARGUMENTS = ['out', 'page'];

let words: ReadonlyMap<string, ReadonlySet<string>> | undefined;

/** Values that may follow an option, by its name. */
function choicesOf(name: string): ReadonlySet<string> {
  const specs = [...runOptions, ...catalogue.flatMap(({ options }) => options)];
  words ??= new Map(
    specs.map((spec) => {
      const same = specs.filter((other) => other.name === spec.name);
      return [spec.name, new Set(same.flatMap(({ choices = [] }) => choices))] as const;
    }),
  );
  return words.get(name) ?? new Set();
}

function spelled(no: string | undefined, name: string, value: string | undefined): string {
  const behind = value === undefined ? '' : ` ${value}`;
  const own = places[name] ?? camelCase(name);
  if (no !== undefined) return `${own}: false${behind}`;
  if (value === undefined) return own;
  if (ARGUMENTS.includes(name)) return value;
  if (/^-?\d[\d.]*(e-?\d+)?$/.test(value)) return `${own}: ${value}`;
  return choicesOf(name).has(value) ? `${own}: '${value}'` : own + behind;
}

/** Converts the options in a text to their library names. Quoted `perpetuum …` commands stay unchanged. */
export function inPrograms(text: string): string {
  if (!text.includes('--')) return text;
  return text
    .split(/(`?perpetuum [a-z]+[^\n`]*`?)/)
    .map((part, i) =>
      i % 2 === 1
        ? part
        : part.replace(
            /(?<![\w-])--(no-)?([a-z][a-z0-9]*(?:-[a-z0-9]+)*)(?: ([^\s,:;()]*[^\s,:;().]))?/g,
            (_, no: string | undefined, name: string, value: string | undefined) =>
              spelled(no, name, value),
          ),
    )
    .join('');
}

/** Converts the message of a SystemError; other errors are returned unchanged. */
export function reworded(error: unknown, words: (text: string) => string): unknown {
  if (!(error instanceof SystemError)) return error;
  const { message, stack } = error;
  error.message = words(message);
  if (stack !== undefined) error.stack = stack.replace(message, () => error.message);
  return error;
}
