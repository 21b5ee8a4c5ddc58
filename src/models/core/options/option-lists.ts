// Lists of columns and classes in the text of an option. A name that contains a separator is written as a JSON string:
//
//     "area, m2":+,age:-
import { attempt } from '../../../base/attempt.ts';

const quotedName = /(?<=(?:^|[,;])\s*)"(?:[^"\\]|\\.)*"/g;

export const quoteName = (name: unknown): string =>
  /[,;]|^"/.test(String(name)) ? JSON.stringify(String(name)) : String(name);

export const unquoteName = (text: string): string =>
  (text.startsWith('"') ? attempt(() => JSON.parse(text) as string) : undefined) ?? text;

const escapeSeparators = (name: string) =>
  name.replaceAll(',', '\\u002c').replaceAll(';', '\\u003b');

/** Splits at separators that are not within a quoted name. */
export const splitList = (text: string, separator: string | RegExp): readonly string[] =>
  text.replace(quotedName, escapeSeparators).split(separator);
