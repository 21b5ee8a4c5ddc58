// Valid values for any option, derived from its declaration.
import { isInRange } from '../../src/models/core/options/check-option.ts';
import type { OptionSpec } from '../../src/models/core/options/options.ts';

/** A value as a program writes it, and as the command line does. */
export type Written = { readonly value: unknown; readonly text: string };

const oddName = 'area, m2';

const byForm = {
  weights: [{ value: { [oddName]: 5, no: 2 }, text: `"${oddName}"=5,no=2` }],
  signs: [{ value: { [oddName]: 1, b: -1, c: 0 }, text: `"${oddName}":+,b:-` }],
  groups: [{ value: [[oddName, 'b'], [2]], text: `"${oddName}",b;2` }],
  points: [{ value: '[[1,2]]', text: '[[1,2]]' }],
  sizes: [{ value: [6, 4], text: '6,4' }],
  layers: [{ value: ['conv 2', 5], text: 'conv 2,5' }],
  names: [{ value: ['a', 'b', 'c'], text: 'a,b,c' }],
  last: [{ value: ['rmse', 'auc'], text: 'auc' }],
  levels: [{ value: [0.1, 0.9], text: '0.1,0.9' }],
  code: [],
};

const numbers = [2, 0.3, 50, 0.9, 5, 1.2, 0.01, 1, 1000];

function listPlainValues(spec: OptionSpec): readonly unknown[] {
  if (spec.type === 'boolean') return [true, false];
  if (spec.type === 'choice') return spec.choices!;
  if (spec.type === 'text') return spec.form ? [] : ['name'];
  return numbers.filter((value) => isInRange(spec, value));
}

/** Values other than the default. */
export const listValues = (spec: OptionSpec): readonly Written[] => [
  ...listPlainValues(spec)
    .filter((value) => value !== spec.default || spec.defaultText !== undefined)
    .map((value) => ({ value, text: String(value) })),
  ...(spec.form ? byForm[spec.form] : []),
];

/** The words and shorthands of an option. */
export const listWords = ({ words = {}, shorthands = {} }: OptionSpec): readonly Written[] =>
  Object.keys({ ...words, ...shorthands }).map((text) => ({
    value: /^(none|false|0)$/.test(text) ? JSON.parse(text.replace('none', 'null')) : text,
    text,
  }));

export const formatFlag = ({ name, type }: OptionSpec, { value, text }: Written): string =>
  type === 'boolean' ? `--${value ? '' : 'no-'}${name}` : `--${name}=${text}`;
