// The types of options that no option table declares. JavaScript callers and parsed configuration can pass anything.
import { configError, formatExcerpt } from './errors.ts';
import { msg, type Message } from './message.ts';

/** `expected` completes the sentence "it must be …". */
export type OptionType = readonly [expected: string, accepts: (value: unknown) => boolean];

export const isString = (value: unknown): value is string => typeof value === 'string';

export const oneOf = (...choices: unknown[]): OptionType => [
  choices.map((choice) => formatExcerpt(choice)).join(' or '),
  (value) => choices.includes(value),
];

export const optionTypes = {
  boolean: oneOf(true, false),
  number: ['a number', (value) => typeof value === 'number'],
  string: ['a string', isString],
  function: ['a function', (value) => typeof value === 'function'],
  list: ['a list', Array.isArray],
  iterable: ['a list', (value) => Symbol.iterator in Object(value)],
  columns: ['a list of column names', (value) => Array.isArray(value) && value.every(isString)],
  signal: ['an AbortSignal', (value) => 'aborted' in Object(value)],
} as const satisfies Record<string, OptionType>;

/** @throws ERR_CONFIG unless the value has the type, or is undefined */
export function requireType(name: Message, value: unknown, [expected, accepts]: OptionType): void {
  if (value !== undefined && !accepts(value))
    throw configError(msg`${name} must be ${expected}`, formatExcerpt(value));
}
