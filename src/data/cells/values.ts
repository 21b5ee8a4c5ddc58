// The one conversion from a JavaScript value to a cell, for features, labels, ratings, ids, groups and times. It
// recognises the types of database drivers by their methods, not by `instanceof`, so it needs none of their packages,
// and values of another realm (node:vm, Jest, an iframe) work too. Uses no Node APIs, because web pages run it.
//
//     string, number, BigInt, boolean, null       unchanged
//     Date, dayjs, moment, Firestore Timestamp    a Date; null if it is invalid
//     decimal.js, big.js, Decimal128, Long        a number; an integer of 16 or more digits is its exact text
//     ObjectId, UUID, Temporal, DuckDB's dates    its text
//     Buffer                                      of one byte, as BIT(1): that number; else its base64 text
//     {"$numberInt": "5"}                         as in a file: extended-json.ts
//     array, typed array, Set                     a list
//     any other object, Map                       a record, whose fields are columns: records.ts
import { isDate, isSet, readTypeTag } from '../../base/built-ins.ts';
import { configError, type SystemError } from '../../base/errors.ts';
import { decodeNumber, unwrapValue, type Fields } from './extended-json.ts';
import { isSparkVector, requireSparkVector, TAG_SEPARATOR } from './lists.ts';
import { PLAIN_NUMBER } from './numbers.ts';
import type { Cell } from '../convert/tables/cells.ts';

/** An object that stands for one value, such as a decimal, a Long, an ObjectId or a Buffer. */
export type DriverValue = { toJSON(): unknown } | { toBigInt(): bigint } | Uint8Array;

/** The items of a list are not converted yet. */
export type List = ArrayLike<unknown> & Iterable<unknown>;

/** A value of a source with a schema. `toCell` reads `stored`, and features read `logical`: see typed-values.ts. */
export class TypedValue {
  readonly stored: unknown;
  readonly logical: unknown;

  constructor(stored: unknown, logical: unknown) {
    this.stored = stored;
    this.logical = logical;
  }
}

const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null;

/** For results of `toCell`. False for lists, records, functions and symbols. */
export function isCell(value: unknown): value is Cell {
  if (typeof value === 'object') return value === null || isDate(value);
  return typeof value !== 'function' && typeof value !== 'symbol';
}

export const isList = (value: unknown): value is List =>
  Array.isArray(value) || ArrayBuffer.isView(value);

/** For results of `toCell`: true for a nested object. Its fields are columns such as `size.width`. */
export const isRecord = (value: unknown): value is Fields =>
  isObject(value) && !isCell(value) && !isList(value);

/** Calls a method without arguments; undefined if the object has no such method. */
export const callMethod = (object: Fields, name: string): unknown =>
  typeof object[name] === 'function' ? (object[name] as () => unknown)() : undefined;

const convertDate = (date: Date) => (Number.isNaN(date.getTime()) ? null : date);

/** An interval of `pg` as an ISO duration. Each part has its own sign, and a month has 30 days. */
function formatInterval(interval: Fields): string {
  const read = (unit: string) => Number(interval[unit] ?? 0);
  const days = 360 * read('years') + 30 * read('months') + read('days');
  const seconds = read('seconds') + read('milliseconds') / 1000;
  return `P${days}DT${read('hours')}H${read('minutes')}M${seconds.toFixed(3)}S`;
}

/** An instance of a class that stands for one value; undefined if it is a record. */
function convertInstance(instance: Fields): unknown {
  // An id may consist of digits, so it must not be decoded as a number.
  const id = callMethod(instance, 'toHexString');
  if (id !== undefined) return id;
  const date = callMethod(instance, 'toDate');
  if (isDate(date)) return convertDate(date);
  if (instance.constructor?.name === 'PostgresInterval') return formatInterval(instance);
  const json = callMethod(instance, 'toJSON');
  if (isObject(json)) return isList(json) ? json : unwrapValue(json);
  if (json !== undefined) return typeof json === 'string' ? decodeNumber(json) : json;
  const text = callMethod(instance, 'toPostgres') ?? callMethod(instance, 'toString');
  if (typeof text !== 'string' || text.startsWith('[object ')) return undefined;
  // DuckDB wraps the items of a list, and the entries of a struct.
  const content = instance['items'] ?? instance['entries'];
  return isObject(content) ? content : decodeNumber(text);
}

function convertObject(value: Fields): unknown {
  if (isDate(value)) return convertDate(value);
  if (Array.isArray(value)) return value;
  if (value instanceof TypedValue) return toCell(value.stored);
  const type = readTypeTag(value);
  if (ArrayBuffer.isView(value)) {
    if (type === 'Uint8Array' && value.byteLength === 1) return value[0];
    return 'readUInt8' in value
      ? (value.toString as (encoding: string) => string)('base64')
      : value;
  }
  if (type === 'Set') return [...(value as unknown as Set<unknown>)];
  if (type === 'Map') return Object.fromEntries(value as unknown as Map<string, unknown>);
  if (/^(String|Boolean)$/.test(type)) return value.valueOf();
  let cell = unwrapValue(value);
  if (cell === undefined) cell = convertInstance(value);
  return cell === undefined ? value : cell;
}

/**
 * Converts a value to a cell, a list or a record: `isCell`, `isList` and `isRecord` tell which. It never throws: a
 * function or a symbol is returned as it is, and is an error only where its column is used.
 */
export const toCell = (value: unknown): unknown => (isObject(value) ? convertObject(value) : value);

/** The number that a value stands for: also a BigInt, a truth value, a numeric string or a Date. NaN if there is none. */
export function toNumber(value: unknown): number {
  if (typeof value === 'number') return value;
  const cell = toCell(value) ?? NaN;
  const isNumeric = typeof cell === 'string' ? PLAIN_NUMBER.test(cell.trim()) : isCell(cell);
  return isNumeric ? Number(cell) : NaN;
}

/** True for the items of a vector, which has a column for each. */
const isVectorItem = (item: unknown): boolean =>
  typeof item === 'number' || typeof item === 'bigint' || item === null;

type Nested =
  | { readonly kind: 'record'; readonly members: Fields }
  | { readonly kind: 'vector' | 'list'; readonly items: List };

/**
 * How a nested value is flattened, in files and in a program's rows. A record has a column for each member, a vector one
 * for each number, and any other list is one cell. `locate` names the value in messages.
 * @throws ERR_DATA for a vector of Spark that cannot be expanded
 */
export function classifyNested(
  value: Fields | List,
  {
    keepsWrappers,
    convert,
  }: { readonly keepsWrappers?: boolean | undefined; readonly convert?: typeof toCell },
  locate: () => string,
): Nested {
  if (!isList(value) && (keepsWrappers || !isSparkVector(value)))
    return { kind: 'record', members: value };
  const list = isList(value) ? value : Array.from(requireSparkVector(locate(), value));
  if (!Array.isArray(list)) return { kind: 'vector', items: list };
  const items: unknown[] = convert ? Array.from(list, convert) : list;
  return { kind: items.every(isVectorItem) ? 'vector' : 'list', items };
}

/** A value inside a list as a JSON file has it, where an integer of 16 or more digits is a text. */
function toJsonValue(_: string, value: unknown): unknown {
  if (typeof value === 'bigint') return Math.abs(Number(value)) < 1e15 ? Number(value) : `${value}`;
  return ArrayBuffer.isView(value) || isSet(value) ? Array.from(value as Iterable<unknown>) : value;
}

/** Converted items as one cell. `between` joins a list of strings; any other list is joined by spaces. */
export function formatList(items: readonly unknown[], between: string = TAG_SEPARATOR): string {
  const isText = (item: unknown) => typeof item === 'string';
  const texts = items.map((item) => (isText(item) ? item : JSON.stringify(item, toJsonValue)));
  return texts.join(between === TAG_SEPARATOR && !items.every(isText) ? ' ' : between);
}

/** A list where a model has a single column: tags, or the few numbers of a cell such as [120, 80]. */
export const formatListCell = (items: readonly unknown[]): string =>
  items.length > 0 && items.every(isVectorItem) ? `[${items.join(', ')}]` : formatList(items);

/** The error for a value that is used as a cell, but is none. `path`: its place, such as `rows[3].price`. */
export const invalidCellError = (path: string, value: unknown): SystemError =>
  configError(`${path} must be a string, number, boolean, Date or null`, value);
