// Lists in cells. A vector has a column for each number, `embedding.0`, `embedding.1`, …, in any of these forms:
//
//     [0.5, 0, 1]   {0.5,0,1}   0.5 0 1                             an array, or its text
//     (3,[0,2],[0.5,1])   {type: 0, size: 3, indices, values}       Spark's sparse vectors; type 1 is dense
//     {1:0.5,3:1}/3                                                 pgvector's sparse vectors, counted from 1
//
// A list of strings stays one cell, whose items are joined by `TAG_SEPARATOR`. So does a list of IDs: integer-tags.ts.
import { SystemError } from '../../base/errors.ts';
import type { Fields } from './extended-json.ts';
import { PLAIN_NUMBER } from './numbers.ts';

/** A vertical tab. It separates words like a space, and in categories and labels it stands for one. */
export const TAG_SEPARATOR = '\v';

/** A sparse vector is expanded to all its columns, so it may have at most this many. */
const SPARSE_SIZE_MAX = 10_000;

type Items = ArrayLike<unknown>;

/** Undefined if the vector is too long, or its indices do not fit. */
function expandSparse(
  size: number,
  indices: Items,
  values: Items,
  base = 0,
): unknown[] | undefined {
  if (!(size <= SPARSE_SIZE_MAX) || indices.length !== values.length) return undefined;
  const vector = Array.from({ length: size }, (): unknown => 0);
  for (let k = 0; k < indices.length; k++) {
    const index = Number(indices[k]) - base;
    if (!(index in vector)) return undefined;
    vector[index] = values[k];
  }
  return vector;
}

/** True for a struct of Spark's VectorUDT. JSON files omit its null fields. */
export const isSparkVector = (record: Fields): boolean =>
  typeof record['values'] === 'object' &&
  record['values'] !== null &&
  'length' in record['values'] &&
  (record['type'] === 1 || (record['type'] === 0 && 'size' in record && 'indices' in record)) &&
  Object.keys(record).every((key) => /^(type|size|indices|values)$/.test(key));

/** The numbers of a struct for which `isSparkVector` holds; undefined if it is too long or invalid. */
export function expandSparkVector({ type, size, indices, values }: Fields): Items | undefined {
  return type === 1
    ? (values as Items)
    : expandSparse(Number(size), (indices ?? []) as Items, values as Items);
}

/** Like `expandSparkVector`. `column`: its place, for the message. @throws ERR_DATA */
export function requireSparkVector(column: string, vector: Fields): Items {
  const items = expandSparkVector(vector);
  if (items !== undefined) return items;
  const rule = `${column} has sparse vectors of Spark, whose size must be at most ${SPARSE_SIZE_MAX} and above their indices`;
  const remedy = 'for longer ones write the data with df.write.format("libsvm")';
  throw new SystemError('ERR_DATA', `${rule}, got size ${Number(vector['size'])}; ${remedy}`);
}

const splitNumbers = (text: string): string[] =>
  text.split(/[\s,;:]+/).filter((item) => item !== '');

/** The numbers of a vector that is written as text, each as its text or 0; undefined for any other text. */
export function splitVectorText(text: string): readonly unknown[] | undefined {
  const [, size, indices, values = ''] = /^\((\d+), *\[([^\]]*)\], *\[(.*)\]\)$/.exec(text) ?? [];
  const [, pairs, length] = /^\{(.*)\}\/(\d+)$/.exec(text) ?? [];
  const body = pairs ?? (size ? values : text.replace(/^\s*[[({](.*)[\])}]\s*$/s, '$1'));
  const items = splitNumbers(body);
  if (!items.every((item) => PLAIN_NUMBER.test(item)) || (!length && body.includes(':')))
    return undefined;
  if (size) return expandSparse(Number(size), splitNumbers(indices!), items);
  const pick = (first: number) => items.filter((_, k) => k % 2 === first);
  return length ? expandSparse(Number(length), pick(0), pick(1), 1) : items;
}

/** Without brackets, fewer numbers are separate quantities, as in 120 80. */
export const LONG_VECTOR = 16;

/** True if a text with this many numbers is a vector: long, sparse, or in brackets and longer than a box of four. */
export const isVectorText = (text: string, count: number): boolean =>
  count >= LONG_VECTOR ||
  (/^[[({]/.test(text) && (count > 4 || (count > 0 && /^\(\d+, *\[|\}\/\d+$/.test(text))));

/** `embedding` for its element `embedding.3`. Other names stay as they are. */
export const toVectorName = (name: string): string => name.replace(/\.\d+$/, '');

/** `a` and `a.b` for `a.b.c`. */
export const listParentNames = (name: string): string[] =>
  Array.from(name.matchAll(/\./g), ({ index }) => name.slice(0, index));
