// How the library spells the options in a message (base/message.ts):
//
//     use --solver als, --no-bias or --path 20  ──>  use solver: 'als', bias: false or path: 20
import { formatMessage, type Message, type Wording } from '../../../base/message.ts';
import { camelCase } from '../../../models/core/options/options.ts';
import { runOptions } from '../../../models/core/options/run-options.ts';
import { catalogue } from '../../../models/catalogue.ts';

/** Options that have a different name in the library, keyed by their command-line name. */
const libraryNames: Readonly<Record<string, string>> = {
  class: 'label',
  cost: 'costs',
  'search-trials': 'search.nIter',
};

/** Options that `fit` and `train` nest in `table`. */
const tableOptions = [
  ...['columns', 'drop', 'categorical', 'numeric', 'text', 'tags', 'missing', 'decimal'],
  ...['ignore-case', 'tf-idf', 'day-first', 'time-zone'],
];

/** Options that are function arguments in the library. Messages show only their value. */
const ARGUMENTS = ['out', 'page'];

/** True if some model's option of this name has `value` among its choices. */
function isChoice(name: string, value: string): boolean {
  const specs = [...runOptions, ...catalogue.flatMap(({ options }) => options)];
  return specs.some((spec) => spec.name === name && spec.choices?.includes(value));
}

/** `topLevel`: the options of `table` that the function takes at the top level instead. */
export function createLibraryWording(topLevel: readonly string[] = []): Wording {
  return (option, following) => {
    const name = option.replace(/^no-/, '');
    const own = libraryNames[name] ?? camelCase(name);
    const key = tableOptions.includes(name) && !topLevel.includes(own) ? `table.${own}` : own;
    if (name !== option) return `${key}: false${following}`;
    const [, value, rest] = /^ ([^\s,:;()]*[^\s,:;().])([^]*)/.exec(following) ?? [];
    if (value === undefined) return key + following;
    if (ARGUMENTS.includes(name)) return value + rest!;
    if (/^-?\d[\d.]*(e-?\d+)?$/.test(value)) return `${key}: ${value}${rest}`;
    return isChoice(name, value) ? `${key}: '${value}'${rest}` : key + following;
  };
}

export const libraryWording = createLibraryWording();

export const formatForLibrary = (message: Message): string =>
  formatMessage(message, libraryWording);
