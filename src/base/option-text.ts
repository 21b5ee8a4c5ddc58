// The values of options that are not single numbers or words, and the text that the command line and stored files have
// for them. A name that contains a separator is written as a JSON string:
//
//     yes=5,no=1        "area, m2":+,age:-        age,income;city,rooms        [[0,0],[1,1]]
import { attempt } from './attempt.ts';

export type ClassWeightList = {
  readonly weights: readonly (readonly [label: string, weight: number])[];
};
export type ColumnSigns = { readonly signs: readonly (readonly [column: string, sign: 1 | -1])[] };
export type ColumnGroups = { readonly groups: readonly (readonly string[])[] };
export type Points = { readonly points: readonly (readonly number[])[] };
export type QuantileLevels = { readonly levels: readonly number[] };
/** A user's function or an object with one; or a text: the path of a module, or `inlineCodeText`. */
export type UserCode = { readonly code: object | string };

/** What a stored file has in place of a function. */
export const inlineCodeText = 'custom';

export type StructuredValue =
  | ClassWeightList
  | ColumnSigns
  | ColumnGroups
  | Points
  | QuantileLevels
  | UserCode;

const quotedName = /"(?<=(?:^|[,;])\s*")(?:[^"\\]|\\.)*"/g;

const quoteName = (name: string): string => (/[,;]|^"/.test(name) ? JSON.stringify(name) : name);

const unquoteName = (text: string): string =>
  (text.startsWith('"') ? attempt(() => JSON.parse(text) as string) : undefined) ?? text;

const escapeSeparators = (name: string) =>
  name.replaceAll(',', '\\u002c').replaceAll(';', '\\u003b');

/** Splits at separators that are not within a quoted name. */
const splitList = (text: string, separator: string | RegExp): readonly string[] =>
  text === '' ? [] : text.replace(quotedName, escapeSeparators).split(separator);

/** Throws the error for an item of a list. */
type Reject = (item: string) => never;

export const parseClassWeights = (text: string, reject: Reject): ClassWeightList => ({
  // Labels may contain commas and equals signs, as in <=50K.
  weights: splitList(text, /,(?<==\s*[-+.\de]+\s*,)/).map((pair) => {
    const [, name, weight] = /^\s*(\S(?:.*\S)?)\s*=([^=]*)$/s.exec(pair) ?? [];
    return name === undefined ? reject(pair) : [unquoteName(name), Number(weight)];
  }),
});

export const parseSigns = (text: string, reject: Reject): ColumnSigns => ({
  signs: splitList(text, ',').map((item) => {
    const [, name, sign] = /^(.+):([+-])$/.exec(item.trim()) ?? [];
    return name === undefined ? reject(item) : [unquoteName(name), sign === '+' ? 1 : -1];
  }),
});

export const parseGroups = (text: string): ColumnGroups => ({
  groups: splitList(text, ';').map((group) =>
    group.split(',').map((name) => unquoteName(name.trim())),
  ),
});

/** Undefined for other text, such as the name of a file. */
export function parsePoints(text: string): Points | undefined {
  const points = text.startsWith('[[') ? attempt(() => JSON.parse(text) as number[][]) : undefined;
  return points?.every(Array.isArray) ? { points } : undefined;
}

/** Turns a structured value into its text. Other values stay as they are. */
export function toOptionText<T>(value: T | StructuredValue): T | string {
  if (typeof value !== 'object' || value === null) return value;
  const { weights, signs, groups, points, levels, code } = value as Partial<
    ClassWeightList & ColumnSigns & ColumnGroups & Points & QuantileLevels & UserCode
  >;
  if (code) return typeof code === 'string' ? code : inlineCodeText;
  if (levels) return levels.length === 1 ? `[${levels[0]}]` : levels.join();
  if (weights) return weights.map(([label, weight]) => `${quoteName(label)}=${weight}`).join();
  if (signs)
    return signs.map(([name, sign]) => `${quoteName(name)}:${sign > 0 ? '+' : '-'}`).join();
  if (groups) return groups.map((group) => group.map(quoteName).join()).join(';');
  return points ? JSON.stringify(points) : (value as T);
}
