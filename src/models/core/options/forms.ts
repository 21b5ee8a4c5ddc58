// The forms of options that take lists or objects. A program's value and the text of the command line or of a stored
// file both become the same structured value, which is what a model reads.
import { isMap } from '../../../base/built-ins.ts';
import { configError, throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { kebabCase } from '../../../base/name-case.ts';
import {
  inlineCodeText,
  parseClassWeights,
  parseGroups,
  parsePoints,
  parseSigns,
  type StructuredValue,
} from '../../../base/option-text.ts';
import { isProgramPath } from '../../../base/program-path.ts';

/** What a program may write for an option of each form. */
export type FormValues = {
  weights: Readonly<Record<string, number>> | null;
  signs: Readonly<Record<string, number>> | readonly number[] | null;
  groups: readonly (readonly (string | number)[])[] | null;
  points: readonly ArrayLike<number>[];
  sizes: number | readonly number[];
  layers: readonly (string | number)[];
  /** Columns, which the command line separates by commas. */
  names: readonly string[];
  /** A list, of which only the last item counts, as XGBoost's metrics for early stopping. */
  last: readonly string[];
  levels: readonly number[];
  /** See `withCode`. */
  code: never;
};

export type Form = keyof FormValues;

const listEntries = (value: object): [string, unknown][] =>
  isMap(value)
    ? [...value].map(([key, item]: [unknown, unknown]) => [String(key), item])
    : Object.entries(value);

function readSigns(name: string, value: object): StructuredValue {
  const signs = listEntries(value).flatMap(([column, sign]) => {
    if (sign === 1 || sign === -1) return [[column, sign] as const];
    if (sign === 0) return [];
    throw configError(`${name} of ${column} must be 1, -1 or 0`, sign);
  });
  return { signs };
}

const isListOfLists = (value: object): value is ArrayLike<unknown>[] =>
  Array.isArray(value) && value.every((item) => typeof item === 'object' && item !== null);

function readLevels(name: string, items: readonly unknown[]): StructuredValue {
  const levels = items.filter((item) => typeof item === 'number');
  const isValid = (level: number, i: number) => level > (levels[i - 1] ?? 0) && level < 1;
  if (levels.length > 0 && levels.length === items.length && levels.every(isValid))
    return { levels };
  const rule = msg`--${kebabCase(name)} must list numbers between 0 and 1 in ascending order`;
  throw configError(rule, items);
}

/** Turns a list of column names into the text of an option. Any other value stays. @throws ERR_CONFIG for a name with a comma */
export function joinColumnNames<T>(option: string, value: T): T | string {
  const isText = (item: unknown) => typeof item === 'string';
  if (!Array.isArray(value) || value.length === 0 || !value.every(isText)) return value;
  const split = value.length > 1 && value.find((name: string) => name.includes(','));
  if (split) throw configError(`the columns of ${option} must have no comma in their names`, split);
  return value.join();
}

/** True for a value that an option of the form `code` takes beside its words. */
export const isUserCode = (value: unknown): boolean =>
  typeof value === 'string'
    ? isProgramPath(value) || value === inlineCodeText
    : typeof value === 'function' || (typeof value === 'object' && value !== null);

/** Converts a program's list or object. An invalid one is returned as it is, for `checkOptions` to report. */
export function readForm(form: Form, name: string, value: object): unknown {
  switch (form) {
    case 'weights':
      return { weights: listEntries(value).map(([label, weight]) => [label, Number(weight)]) };
    case 'signs':
      return readSigns(name, value);
    case 'groups':
      return isListOfLists(value) ? { groups: value.map((row) => Array.from(row, String)) } : value;
    case 'points':
      return isListOfLists(value) ? { points: value.map((row) => Array.from(row)) } : value;
    case 'sizes':
    case 'layers':
      // Layers have a language of their own, which may also stand in a file.
      return Array.isArray(value) ? value.join() : value;
    case 'names':
      return joinColumnNames(name, value);
    case 'last':
      return Array.isArray(value) ? value.at(-1) : value;
    case 'levels':
      return Array.isArray(value) ? readLevels(name, value) : value;
    case 'code': {
      const last: unknown = Array.isArray(value) ? value.at(-1) : value;
      return typeof last !== 'string' && isUserCode(last) ? { code: last } : last;
    }
  }
}

/** Converts the text of an option. A word, such as `balanced` or the name of a file, stays. @throws ERR_CONFIG */
export function parseForm(form: Form, name: string, text: string): StructuredValue | string {
  const reject = (rule: string) => (item: string) =>
    throwConfigError(msg`--${kebabCase(name)} ${rule}; got "${item}"`);
  switch (form) {
    case 'weights':
      return text.includes('=')
        ? parseClassWeights(text, reject('needs a class and a weight, as in yes=5,no=1'))
        : text;
    case 'signs':
      return parseSigns(text, reject('must list columns with + or −, as in age:+,price:-'));
    case 'groups':
      return parseGroups(text);
    case 'points':
      return parsePoints(text) ?? text;
    case 'levels':
      return /[,[]/.test(text)
        ? readLevels(
            name,
            text
              .replace(/^\[(.*)\]$/, '$1')
              .split(',')
              .map(Number),
          )
        : text;
    case 'code':
      return isUserCode(text) ? { code: text } : text;
    case 'sizes':
    case 'layers':
    case 'names':
    case 'last':
      return text;
  }
}
