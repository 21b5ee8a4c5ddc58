// Finds a cell's category in any spelling of its value: 7 and 7.0, or true, True and 1. A category that is spelled
// exactly like the cell comes first, so 1.1 and 1.10 stay two categories where the training data has both.
import { findIndices } from '../../base/lists.ts';
import { TAG_SEPARATOR } from './lists.ts';
import { splitChoices } from './multi-value.ts';

const TRUE = ['1', 'true', 'True', 'TRUE'];
const FALSE = ['0', 'false', 'False', 'FALSE'];

/** 7.0 becomes 7. assembly/parse/spellings.ts does the same for files. */
export const trimZeroFraction = (text: string): string => text.replace(/^(-?\d+)\.0+$/, '$1');

/** A list of strings is the category or class that has its items with spaces between them. */
export const joinTags = (text: string): string => text.replaceAll(TAG_SEPARATOR, ' ');

/** The number that `true` or `false` stands for; NaN for another text. */
export const parseBoolean = (text: string): number =>
  TRUE.indexOf(text) > 0 ? 1 : FALSE.indexOf(text) > 0 ? 0 : NaN;

/** Spellings of a category's value, apart from those with a zero fraction. The first is that of a JavaScript number. */
function listSpellings(category: string): readonly string[] {
  // A CSV file has a list of strings as {a,b} or ["a", "b"].
  // Earlier releases quoted the 64-bit integers in nested lists.
  if (/^[[{].+[\]}]$/.test(category))
    return [
      splitChoices(category, ',').join(' ') || category,
      category.replace(/"(-?\d{1,15})"(?!:)/g, '$1'),
    ];
  const short = /^-?\d+\.\d*0$/.test(category) ? category.replace(/\.?(?<!0)0+$/, '') : category;
  return [TRUE, FALSE].find((texts) => texts.includes(short)) ?? [short];
}

/** False for a text that is no boolean, list or fraction, and so has no other spelling. That is quick to see. */
const hasSpellings = (text: string): boolean =>
  /^(?:[[{]|-?\d+\.|(?:[01]|true|false)$)/i.test(text);

/** The other spellings of the categories, with their indices. */
export const listOtherSpellings = (categories: readonly string[]) =>
  findIndices(categories, hasSpellings).flatMap((i) =>
    listSpellings(categories[i]!).map((text) => [text, i] as const),
  );

/** Maps the categories, and then their other spellings, to their indices. */
export function indexCategories(categories: readonly string[]): ReadonlyMap<string, number> {
  const indices = new Map(categories.map((text, i) => [text, i]));
  for (const [text, i] of listOtherSpellings(categories))
    if (!indices.has(text)) indices.set(text, i);
  return indices;
}

/** Looks a text up in a map of `indexCategories`, or in that of the truth values. */
export const findCategory = (
  indices: ReadonlyMap<string, number>,
  text: string,
): number | undefined => indices.get(text) ?? indices.get(trimZeroFraction(joinTags(text)));

/** Keeps the first of the categories that spell the same integer or truth value. */
export function mergeSpellings(categories: readonly string[]): readonly string[] {
  if (!categories.some((text) => hasSpellings(text) || text.includes(TAG_SEPARATOR)))
    return categories;
  const seen = new Set<string>();
  return categories.map(joinTags).filter((text) => {
    const key = Number.isNaN(parseBoolean(text)) ? trimZeroFraction(text) : `${parseBoolean(text)}`;
    return seen.size < seen.add(key).size;
  });
}
