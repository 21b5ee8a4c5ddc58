// How the library spells the options in a message (base/message.ts):
//
//     use --solver als, --no-bias or --path 20  ──>  use solver: 'als', bias: false or path: 20
import { formatMessage, omitCells, type Message, type Wording } from '../../../base/message.ts';
import { columnOptions } from '../../../jobs/options/input-options.ts';
import { flattenTable } from '../../../jobs/options/option.ts';
import { camelCase } from '../../../models/core/options/options.ts';
import { runOptions } from '../../../models/core/options/run-options.ts';
import { catalogue } from '../../../models/catalogue.ts';

/** Options with their flags, and their paths in a call. */
type Spellings = readonly { readonly name: string; readonly key: string }[];

const estimatorSpellings: Spellings = [
  { name: 'class', key: 'label' },
  { name: 'cost', key: 'costs' },
  ...flattenTable(columnOptions, 'table.'),
];

/** Options that are function arguments in the library. Messages show only their value. */
const ARGUMENTS = ['out', 'page'];

/** True if some model's option of this name has `value` among its choices. */
function isChoice(name: string, value: string): boolean {
  const specs = [...runOptions, ...catalogue.flatMap(({ options }) => options)];
  return specs.some((spec) => spec.name === name && spec.choices?.includes(value));
}

/** `spellings`: those of a function, where they differ from the estimators'. Other flags are in camel case. */
export function createLibraryWording(spellings: Spellings = []): Wording {
  const keys = new Map([...estimatorSpellings, ...spellings].map(({ name, key }) => [name, key]));
  return (option, following) => {
    const name = option.replace(/^no-/, '');
    const key = keys.get(name) ?? camelCase(name);
    if (name !== option) return `${key}: false${following}`;
    const [, value, rest] = /^ ([^\s,:;()]*[^\s,:;().])([^]*)/.exec(following) ?? [];
    if (value === undefined) return key + following;
    if (name === 'test' && value.endsWith('%'))
      return `testSize${value === 'N%' ? '' : `: ${parseFloat(value) / 100}`}${rest}`;
    if (ARGUMENTS.includes(name)) return value + rest!;
    if (/^-?\d[\d.]*(e-?\d+)?$/.test(value)) return `${key}: ${value}${rest}`;
    const isEncoding = name === 'encoding' && /[\d_]/.test(value);
    // Only the functions that take files have this option.
    if (isEncoding && !keys.has(name)) return `readTable(path, { encoding: '${value}' })${rest}`;
    return isEncoding || isChoice(name, value) ? `${key}: '${value}'${rest}` : key + following;
  };
}

export const libraryWording = createLibraryWording();

/** For notes and warnings, which are saved with a model or end up in the logs of a service. */
export const formatForLibrary = (message: Message): string =>
  formatMessage(omitCells(message), libraryWording);
