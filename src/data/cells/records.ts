// The fields of a row that a program passes: a plain object, or an instance of an ORM's model (Sequelize, Mongoose,
// Bookshelf, TypeORM). `lookUpColumn` reads only the field that it is asked for, so other fields may hold anything.
import { foldName } from '../../base/column-names.ts';
import type { Fields } from './extended-json.ts';
import { expandSparkVector, isSparkVector, splitVectorText } from './lists.ts';
import { callMethod, isCell, isRecord, toCell, TypedValue } from './values.ts';

/** True for an object literal of any realm, and for an object without a prototype. */
export function isPlain(row: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(row);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** The record that an instance keeps its columns in; undefined if it has none. */
function unwrapRecord(row: Fields): Fields | undefined {
  const record = callMethod(row, 'toJSON') ?? row['dataValues'] ?? toCell(row);
  return isRecord(record) && record !== row ? record : undefined;
}

/** Inherited members, such as `constructor` and the methods of a class, do not count. */
const hasField = (row: Fields, name: string): boolean =>
  Object.hasOwn(row, name) ||
  (name in row && name !== '__proto__' && typeof row[name] !== 'function');

/** The unconverted value of a field: null if it is there but undefined, and undefined if the row lacks it. */
function readField(row: Fields, name: string): unknown {
  const record = hasField(row, name) ? row : !isPlain(row) && unwrapRecord(row);
  return record && (record === row || hasField(record, name)) ? (record[name] ?? null) : undefined;
}

/** The numbers of a vector that is a text or a struct of Spark; undefined for any other converted value. */
export function expandVector(value: unknown): unknown[] | undefined {
  if (typeof value === 'string') return splitVectorText(value)?.map(Number);
  const items = isRecord(value) && isSparkVector(value) && expandSparkVector(value);
  return items ? Array.from(items) : undefined;
}

/** The vectors of a row that have been expanded, so that each of their columns need not do it again. */
export type VectorCache = Map<unknown, unknown[] | undefined>;

export type LookupContext = {
  readonly vectors?: VectorCache | undefined;
  readonly convert?: typeof toCell;
};

/**
 * The value of a column, converted by `convert`. A dotted name leads into nested objects and vectors. Returns undefined if the row
 * lacks the column, and null if the enclosing object is null.
 */
export function lookUpColumn(row: object, name: string, context: LookupContext = {}): unknown {
  const { vectors, convert = toCell } = context;
  const field = readField(row as Fields, name);
  if (field !== undefined) return convert(field);
  for (let dot = name.indexOf('.'); dot > 0; dot = name.indexOf('.', dot + 1)) {
    const parent = readField(row as Fields, name.slice(0, dot));
    if (parent === null) return null;
    if (parent === undefined) continue;
    const [content, member] = [convert(parent), name.slice(dot + 1)];
    if (content === null && parent instanceof TypedValue) return null;
    let vector: unknown[] | undefined;
    if (/^\d+$/.test(member)) {
      vector = vectors?.get(parent) ?? expandVector(content);
      vectors?.set(parent, vector);
      if (content === '' || (vector ?? (content as unknown[] | null))?.length === 0) return null;
    }
    // Older models have columns that are named after wrappers, such as `size.$numberInt`.
    const container = vector ?? (isCell(content) ? parent : content);
    const value = isCell(container) ? undefined : lookUpColumn(container, member, context);
    if (value !== undefined) return value;
  }
  return undefined;
}

/** The only key of a row that differs from `name` just in case and spaces. Files match their columns so, too. */
export function findRespelledKey(row: object, name: string): string | undefined {
  const folded = foldName(name);
  const matches = Object.keys(row).filter((key) => foldName(key) === folded);
  return matches.length === 1 ? matches[0] : undefined;
}

/** Names of the getters that an instance inherits from its classes. */
export function listGetters(row: object): string[] {
  const prototype = Object.getPrototypeOf(row) as object | null;
  if (prototype === null || isPlain(row)) return [];
  const members = Object.entries(Object.getOwnPropertyDescriptors(prototype));
  const names = members.filter(([, member]) => member.get !== undefined).map(([name]) => name);
  return [...names, ...listGetters(prototype)];
}

/** Names under which classes keep their internal state. */
const INTERNAL = /^[_$]|^dataValues$/;

/**
 * An object whose own keys are the columns of a row; its values are not converted yet. That is the row itself, unless
 * the row is an instance that hides its columns behind `toJSON`, `dataValues` or getters.
 */
export function toRecord(row: object): Fields {
  const fields = row as Fields;
  if (isPlain(row)) return fields;
  const own = Object.keys(row);
  const isOpaque = own.every((name) => INTERNAL.test(name));
  const record = unwrapRecord(fields);
  if (record !== undefined) {
    const isGetter = (name: string) => !own.includes(name) && hasField(fields, name);
    // A field such as `_id` alone does not hide the columns beside it.
    const showsColumns = own.some((name) => !INTERNAL.test(name) && name in record);
    const isState = (name: string) =>
      INTERNAL.test(name) && (!showsColumns || isRecord(toCell(fields[name])));
    const isWrapper = isOpaque || own.some(isState) || Object.keys(record).some(isGetter);
    return isWrapper ? record : fields;
  }
  const getters = isOpaque ? listGetters(row) : [];
  if (getters.length === 0) return fields;
  const forward = (name: string) => [name, { enumerable: true, get: () => fields[name] }] as const;
  return Object.defineProperties({}, Object.fromEntries(getters.map(forward)));
}
