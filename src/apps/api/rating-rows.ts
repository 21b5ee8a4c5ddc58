// Ratings as a program passes them, parallel arrays or objects, converted to parallel arrays of plain ids and numbers.
// The fields of objects are found by name, like the columns of a file: userId, movie_id, stars.
import { configError } from '../../base/errors.ts';
import { formatTruncatedList } from '../../base/lists.ts';
import { lookUpColumn, toRecord } from '../../data/cells/records.ts';
import { toCell, toNumber, type DriverValue } from '../../data/cells/values.ts';
import { findRoleCandidates, isOpinionName } from '../../data/load-ratings.ts';
import type { Id } from '../../models/factors/mf/ids.ts';

/** An id as a program may pass it: also a BigInt, an ObjectId or a Long. */
export type AnyId = Id | bigint | DriverValue;
/** A rating as a program may pass it: also a numeric string or a decimal object. */
export type AnyNumber = number | bigint | string | boolean | DriverValue;

/** Parallel arrays: rating k is users[k], items[k], ratings[k]. Ids are texts, BigInts, or integers from 0. */
export type Triples<I = Id, N = number> = {
  readonly users: ArrayLike<I>;
  readonly items: ArrayLike<I>;
  readonly ratings: ArrayLike<N>;
};
export type Pairs<I = Id> = Omit<Triples<I>, 'ratings'>;

/** A user and an item, without a rating. */
export type Pair<I = Id> = { readonly user: I; readonly item: I };
export type Rating<I = Id, N = number> = Pair<I> & { readonly rating: N };

export type AnyPairs = Pairs<AnyId> | readonly Pair<AnyId>[] | readonly object[];
/** Ratings, or pairs without ratings. */
export type Ratable = Triples<AnyId, AnyNumber> | readonly Rating<AnyId, AnyNumber>[] | AnyPairs;

/** Converted ratings. Their ids are not checked yet. */
export type PlainTriples = Triples<Id | bigint>;

const isRowList = (input: object): input is readonly object[] => Array.isArray(input);

const listKeys = (rows: readonly object[]) => Object.keys(toRecord(rows[0] ?? {}));

/** Arrays without objects, the usual case, are not copied. */
function convertIds(ids: ArrayLike<unknown>): PlainTriples['users'] {
  const hasObjects =
    !ArrayBuffer.isView(ids) && Array.prototype.some.call(ids, (id) => typeof id === 'object');
  return (hasObjects ? Array.from(ids, toCell) : ids) as PlainTriples['users'];
}

/** The values of a field. @throws ERR_CONFIG for a row that is not an object */
function readField(rows: readonly object[], key: string): unknown[] {
  return rows.map((row, i) => {
    if (typeof row === 'object' && row !== null) return lookUpColumn(row, key);
    throw configError(`ratings[${i}] must be an object with a user and an item`, row);
  });
}

/** The only key among `keys` whose name suits a role, or else the role itself. @throws ERR_CONFIG if several do */
function chooseKey(role: 'user' | 'item' | 'rating', keys: readonly string[]): string {
  const [key = role, ...others] = findRoleCandidates(role, keys).best.map((at) => keys[at]!);
  if (others.length === 0) return key;
  const rule = `the ${role} must be in one field: name it "${role}"`;
  throw configError(rule, formatTruncatedList([key, ...others]));
}

export function toPairArrays(pairs: AnyPairs): Omit<PlainTriples, 'ratings'> {
  if (!isRowList(pairs)) return { users: convertIds(pairs.users), items: convertIds(pairs.items) };
  const readIds = (role: 'user' | 'item') => {
    const ids = readField(pairs, role);
    const key = ids[0] === undefined ? chooseKey(role, listKeys(pairs)) : role;
    return (key === role ? ids : readField(pairs, key)) as PlainTriples['users'];
  };
  return { users: readIds('user'), items: readIds('item') };
}

/** The unconverted ratings; undefined for pairs without ratings. */
function findRatings(input: Ratable): ArrayLike<unknown> | undefined {
  if (!isRowList(input)) return 'ratings' in input ? input.ratings : undefined;
  const ratings = readField(input, 'rating');
  if (ratings.some((rating) => rating !== undefined)) return ratings;
  const key = chooseKey('rating', listKeys(input).filter(isOpinionName));
  return key === 'rating' ? undefined : readField(input, key);
}

/** @throws ERR_CONFIG unless rating `k` is a finite number in some form */
export function convertRating(rating: unknown, k: number): number {
  const value = toNumber(rating);
  if (Number.isFinite(value)) return value;
  throw configError(`ratings[${k}] must be a finite number`, rating);
}

/** A warning about a field such as `quantity`, which a file would use, but which pairs are not weighted by. */
export function warnOfUnusedAmount(input: Ratable): string | undefined {
  const keys = isRowList(input) ? listKeys(input) : [];
  const [at] = findRoleCandidates('rating', keys).best;
  if (at === undefined) return undefined;
  return `the field "${keys[at]}" is not used, and each row counts as 1; name it "rating" to use it`;
}

/** `areEvents`: the input has pairs without ratings, such as purchases, and each counts as 1. */
export function toTriples(input: Ratable): PlainTriples & { readonly areEvents: boolean } {
  const pairs = toPairArrays(input);
  const given = findRatings(input);
  if (given === undefined)
    return { ...pairs, ratings: new Float32Array(pairs.users.length).fill(1), areEvents: true };
  const isFloats = given instanceof Float32Array || given instanceof Float64Array;
  const ratings = isFloats ? given : Float64Array.from(given, convertRating);
  return { ...pairs, ratings, areEvents: false };
}
