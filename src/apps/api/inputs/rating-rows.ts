// Ratings as a program passes them, parallel arrays or a table in any form, converted to parallel arrays.
// The columns of a table are found by name, like the columns of a file: userId, movie_id, stars.
import { isDate, isUint8Array } from '../../../base/built-ins.ts';
import { findColumnName } from '../../../base/column-names.ts';
import { configError } from '../../../base/errors.ts';
import { formatTruncatedList } from '../../../base/lists.ts';
import { lookUpColumn, toRecord } from '../../../data/cells/records.ts';
import { toCell, toNumber, TypedValue, type DriverValue } from '../../../data/cells/values.ts';
import { findRoleCandidates, isOpinionName } from '../../../data/load-ratings.ts';
import type { Id } from '../../../models/factors/mf/ids.ts';
import { concatArrays } from '../../../base/concat.ts';
import { captureData } from './capture-input.ts';
import { copyArray, watchArrays } from './caller-arrays.ts';
import type { AnyRow, Columns, Table } from './rows.ts';
import { createPacer, forEachInTurn } from '../hosts/slices.ts';
import type { ColumnChunk } from '../tables/chunk.ts';
import { hasNoHeader } from '../tables/data-table.ts';
import { unknownFormError, visitTable } from '../tables/sources.ts';

/** An id as a program may pass it: also a BigInt, an ObjectId or a Long. */
export type AnyId = Id | bigint | DriverValue;
/** A rating as a program may pass it: also a numeric string or a decimal object. */
export type AnyNumber = number | bigint | string | boolean | DriverValue;

/** Parallel arrays: rating k is users[k], items[k], ratings[k]. IDs are strings, BigInts, or integers from 0. */
export type Triples<I = Id, N = number> = {
  /** The user of each rating. */
  readonly users: ArrayLike<I>;
  /** The item of each rating. */
  readonly items: ArrayLike<I>;
  /** The value of each rating. */
  readonly ratings: ArrayLike<N>;
};
/** User-item pairs as parallel arrays. */
export type Pairs<I = Id> = Omit<Triples<I>, 'ratings'>;

/** A user and an item, without a rating. */
export type Pair<I = Id> = {
  /** The id of the user. */
  readonly user: I;
  /** The id of the item. */
  readonly item: I;
};
/** A user's rating of an item. */
export type Rating<I = Id, N = number> = Pair<I> & {
  /** The rating, or for implicit feedback the number of interactions. */
  readonly rating: N;
};

export type AnyPairs =
  | Pairs<AnyId>
  | readonly Pair<AnyId>[]
  | readonly object[]
  | Table<AnyRow>
  | Columns<Record<string, unknown>>;
/** Ratings, or pairs without ratings. */
export type Ratable = Triples<AnyId, AnyNumber> | readonly Rating<AnyId, AnyNumber>[] | AnyPairs;

/** Ratings as parallel arrays that later changes of the caller do not affect. Their values are not checked yet. */
export type RatingArrays = {
  readonly users: ArrayLike<unknown>;
  readonly items: ArrayLike<unknown>;
  /** Undefined for pairs without ratings, such as purchases: each counts as 1. */
  readonly ratings: ArrayLike<unknown> | undefined;
  /** Set if the column of times was asked for, and is there. */
  readonly times?: { readonly column: string; readonly values: ArrayLike<unknown> } | undefined;
  readonly warning?: string | undefined;
  /** For arrays that were not copied: throws if the caller has changed them. */
  readonly checkUnchanged?: () => void;
};

/** The only key among `keys` whose name suits a role, or else the role itself. @throws ERR_CONFIG if several do */
function chooseKey(role: 'user' | 'item' | 'rating', keys: readonly string[]): string {
  const [key = role, ...others] = findRoleCandidates(role, keys).best.map((at) => keys[at]!);
  if (others.length === 0) return key;
  const rule = `the ${role} must be in one field: name it "${role}"`;
  throw configError(rule, formatTruncatedList([key, ...others]));
}

/** @throws ERR_CONFIG unless rating `k` is a finite number in some form */
export function convertRating(rating: unknown, k: number): number {
  const value = toNumber(rating);
  if (Number.isFinite(value)) return value;
  throw configError(`ratings[${k}] must be a finite number`, rating);
}

/** A warning about a field such as `quantity`, which a file would use, but which pairs are not weighted by. */
function warnOfUnusedAmount(keys: readonly string[]): string | undefined {
  const [at] = findRoleCandidates('rating', keys).best;
  if (at === undefined) return undefined;
  return `the field "${keys[at]}" is not used, and each row counts as 1; name it "rating" to use it`;
}

/** The columns of the user, the item and the rating. `has`: true if the table has a column. */
function chooseKeys(
  listKeys: () => readonly string[],
  has: (key: string) => boolean,
  withRatings: boolean,
) {
  const choose = (role: 'user' | 'item') => (has(role) ? role : chooseKey(role, listKeys()));
  if (!withRatings) return [choose('user'), choose('item')];
  const rating = has('rating') ? 'rating' : chooseKey('rating', listKeys().filter(isOpinionName));
  return [choose('user'), choose('item'), rating];
}

/** A growing list. Numbers stay outside the JavaScript heap, and equal strings are stored once. */
function createValueList() {
  let numbers = new Float64Array(1024);
  let others: unknown[] | undefined;
  let length = 0;
  const strings = new Map<string, string>();
  const intern = (text: string) => strings.get(text) ?? strings.set(text, text).get(text);
  return {
    push(value: unknown): void {
      if (others !== undefined || typeof value !== 'number') {
        (others ??= Array.from(numbers.subarray(0, length))).push(
          typeof value === 'string' ? intern(value) : value,
        );
        return;
      }
      if (length === numbers.length) numbers = concatArrays([numbers, numbers], Float64Array);
      numbers[length++] = value;
    },
    toArray: (): ArrayLike<unknown> => others ?? numbers.subarray(0, length),
  };
}

/** Returns a `toCell` that leaves binary values to `spellId`. Equal ones are stored once. */
function createConverter() {
  const kept = new Map<unknown, unknown>();
  return (value: unknown): unknown => {
    if (typeof value !== 'object') return value;
    const cell = toCell(value);
    if (!isUint8Array(value instanceof TypedValue ? value.stored : value)) return cell;
    return kept.get(cell) ?? kept.set(cell, value).get(cell);
  };
}

/** A Date would be spelled, only to be parsed again. */
const keepingDates = {
  convert: (value: unknown) => (typeof value !== 'object' || isDate(value) ? value : toCell(value)),
};

type ReadOptions = {
  readonly signal?: AbortSignal | undefined;
  readonly withRatings: boolean;
  readonly copy?: boolean;
  /** The column with the times. */
  readonly time?: string | undefined;
};

type KeySource = {
  readonly listKeys: () => readonly string[];
  readonly has: (key: string) => boolean;
  readonly isUnnamed?: boolean;
};

function findKeys({ withRatings, time }: ReadOptions, { listKeys, has, isUnnamed }: KeySource) {
  const timeKey = time === undefined || has(time) ? time : findColumnName(listKeys(), time);
  const listOthers = () => listKeys().filter((key) => key !== timeKey);
  // A file without a header has the user, the item and the rating first.
  const keys = isUnnamed
    ? [...listOthers(), ''].slice(0, withRatings ? 3 : 2)
    : chooseKeys(listOthers, has, withRatings);
  const lacksRatings = withRatings && !isUnnamed && !has(keys[2]!);
  return { keys, timeKey, warning: lacksRatings ? warnOfUnusedAmount(listOthers()) : undefined };
}

/** Reads the columns of a table that ratings need, and no other. */
function createRatingReader(options: ReadOptions) {
  const lists = [createValueList(), createValueList(), createValueList()] as const;
  const times = createValueList();
  const pace = createPacer(options.signal);
  let [count, hasRatings] = [0, false];
  let keys: readonly string[] | undefined;
  let warning: string | undefined;
  let timeKey: string | undefined;
  const context = { convert: createConverter() };
  const add = (read: (role: number) => unknown) => {
    for (let role = 0; role < keys!.length; role++) {
      const value = read(role);
      hasRatings ||= role === 2 && value !== undefined;
      // Pairs without ratings need no third list.
      if (role < 2 || hasRatings) lists[role]!.push(value);
    }
    count += 1;
    return pace(keys!.length);
  };
  return {
    addRow(row: unknown) {
      if (typeof row !== 'object' || row === null) {
        throw configError(`ratings[${count}] must be an object with a user and an item`, row);
      }
      if (keys === undefined)
        ({ keys, timeKey, warning } = findKeys(options, {
          listKeys: () => Object.keys(toRecord(row)),
          has: (key) => lookUpColumn(row, key) !== undefined,
        }));
      if (timeKey !== undefined) times.push(lookUpColumn(row, timeKey, keepingDates));
      return add((role) => lookUpColumn(row, keys![role]!, context));
    },
    addChunk({ rows, names, open }: ColumnChunk) {
      if (keys === undefined)
        ({ keys, timeKey, warning } = findKeys(options, {
          listKeys: () => names,
          has: (key) => names.includes(key),
          isUnnamed: hasNoHeader(names),
        }));
      const openKey = (key = '') =>
        key && names.includes(key) ? open(names.indexOf(key)) : undefined;
      const [columns, timeColumn] = [keys.map((key) => openKey(key)), openKey(timeKey)];
      return forEachInTurn(rows, (row) => {
        if (timeKey !== undefined) times.push(keepingDates.convert(timeColumn?.read(row)));
        return add((role) => context.convert(columns[role]?.read(row)));
      });
    },
    finish(): RatingArrays {
      const [users, items, ratings] = lists.map((list) => list.toArray());
      if (hasRatings && ratings!.length < count) convertRating(undefined, 0);
      const timed = timeKey !== undefined && {
        times: { column: timeKey, values: times.toArray() },
      };
      return {
        users: users!,
        items: items!,
        ratings: hasRatings ? ratings : undefined,
        warning,
        ...timed,
      };
    },
  };
}

function captureArrays(
  { users, items, ratings }: Omit<RatingArrays, 'ratings'> & Partial<RatingArrays>,
  { copy = true }: ReadOptions,
): RatingArrays {
  if (copy) {
    return {
      users: copyArray(users),
      items: copyArray(items),
      ratings: ratings && copyArray(ratings),
    };
  }
  return { users, items, ratings, checkUnchanged: watchArrays([users, items, ratings ?? []]) };
}

/** Converts ratings in any form. Arrays are captured before it returns. @throws ERR_CONFIG, ERR_ABORTED */
export async function readRatings(input: Ratable, options: ReadOptions): Promise<RatingArrays> {
  if (typeof input !== 'object' || input === null) throw unknownFormError(input);
  if ('users' in input && 'items' in input) {
    const { users, items, ratings } = input as Triples<unknown, unknown>;
    const column = options.time && findColumnName(Object.keys(input), options.time);
    const times = column
      ? { column, values: copyArray(Reflect.get(input, column) as unknown[]) }
      : undefined;
    return {
      ...captureArrays({ users, items, ...(options.withRatings && { ratings }) }, options),
      times,
    };
  }
  const reader = createRatingReader(options);
  await visitTable(captureData(input, options), reader, {
    signal: options.signal,
    isRead: () => false,
  });
  return reader.finish();
}
