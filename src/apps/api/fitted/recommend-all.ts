// Recommendations for many users, streamed in batches. The threads are held only while a batch is computed, so the
// consumer may be slow, may use the library in between, and may stop at any time.
import { configError } from '../../../base/errors.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { isPromise } from '../../../base/built-ins.ts';
import { forEachInSteps, type Steps } from '../../../base/steps.ts';
import {
  countBatchUsers,
  groupByUser,
  type PairBlock,
} from '../../../models/core/predict/recommend-batches.ts';
import { checkId, isId, type Id, type IdMap, type IdMaps } from '../../../models/factors/mf/ids.ts';
import { mf } from '../../../models/factors/mf/model.ts';
import type { FitOptions } from '../estimators/estimator.ts';
import { withModelOnHost, type Fitted } from './fitted.ts';
import { readRatings, type AnyId, type AnyPairs, type Pairs } from '../inputs/rating-rows.ts';
import { mapIdsToRows, spellId } from '../inputs/ratings.ts';
import { throwIfAborted } from '../../../base/abort.ts';
import { addSignal, type AbortOptions } from '../options/abort-options.ts';
import { limits } from '../../../base/limits.ts';
import { nextTurn } from '../../../base/next-turn.ts';

/** An item, and its predicted rating. */
export type Recommendation<Item = Id> = {
  /** The id of the item. */
  readonly item: Item;
  /** The predicted rating; for similar items, the cosine similarity. */
  readonly score: number;
};

/** The recommendations for one user. */
export type UserRecommendations<User = Id, Item = Id> = {
  /** The id of the user. */
  readonly user: User;
  /** False for a user without training ratings, who gets the most popular items. */
  readonly known: boolean;
  /** The recommended items, best first. */
  readonly items: Recommendation<Item>[];
};

/** Options of `MatrixFactorizationModel.recommendAll`. */
export type RecommendAllOptions<User = AnyId, Item = Id> = AbortOptions & {
  /** The users, in the order of the results; default: all users of the training data. */
  readonly users?: Iterable<User> | AsyncIterable<User>;
  /** Number of items for each user, at most 10,000; default 10. */
  readonly top?: number;
  /** Pairs to leave out, usually the training ratings. */
  readonly exclude?: AnyPairs;
  /** Only items for which this returns true are recommended. It is called once for each item. */
  readonly filter?: (item: Item) => boolean;
  /** Items with fewer ratings in the training data are left out; default 1. */
  readonly minRatings?: number;
};

type Model = { readonly fitted: Fitted; readonly sides: IdMaps; readonly options: FitOptions };

/** Pairs whose ids are looked up in one step. */
const blockPairs = 8192;
/** Lists that are yielded in one turn of the event loop. */
const listsPerTurn = 256;

/** @throws ERR_CONFIG */
async function readExcluded(exclude: AnyPairs, signal: AbortSignal | undefined) {
  const { users, items } = (exclude ?? {}) as Partial<Pairs<unknown>>;
  if (typeof exclude === 'object' && exclude !== null && users?.length === items?.length) {
    return readRatings(exclude, { signal, withRatings: false });
  }
  throw configError(
    'exclude must be an array of { user, item }, or { users, items } of one length',
    exclude,
  );
}

/** Yields the pairs as parallel arrays, a block at a time. */
function* slicePairs({ users, items }: Pairs<unknown>): Generator<Pairs<unknown>> {
  const count = users.length;
  for (let first = 0; first < count; first += blockPairs) {
    const last = Math.min(count, first + blockPairs);
    const slice = (ids: ArrayLike<unknown>) => {
      const block: unknown[] = [];
      for (let k = first; k < last; k++) block.push(ids[k]);
      return block;
    };
    yield { users: slice(users), items: slice(items) };
  }
}

/** The plain id at position `index` of the list `name`. @throws ERR_CONFIG for a value that cannot be an id */
function toId(value: unknown, known: IdMap, name: string, index: number): Id | bigint {
  if (isId(value)) return value;
  const id = spellId(value, known);
  checkId(id, `${name}[${index}]`);
  return id;
}

/** Returns a function that finds the excluded item rows of a user. Users that the model lacks are numbered after its rows. */
function* indexExcluded(
  pairs: Pairs<unknown>,
  sides: IdMaps,
): Steps<(user: Id | bigint, row: number) => Int32Array> {
  const unknown = new Map<string, number>();
  const numberUser = (user: Id | bigint) => {
    const row = sides.users.rowOf(user);
    if (row >= 0) return row;
    if (!unknown.has(String(user))) unknown.set(String(user), sides.users.size + unknown.size);
    return unknown.get(String(user))!;
  };
  const indexBlock = ({ users, items }: Pairs<unknown>, first: number): PairBlock => {
    const block = { users: new Int32Array(users.length), items: new Int32Array(users.length) };
    for (let k = 0; k < users.length; k++) {
      block.users[k] = numberUser(toId(users[k], sides.users, 'the user of exclude', first + k));
      block.items[k] = sides.items.rowOf(
        toId(items[k], sides.items, 'the item of exclude', first + k),
      );
    }
    return block;
  };
  const blocks: PairBlock[] = [];
  for (const block of slicePairs(pairs)) {
    blocks.push(indexBlock(block, blocks.length * blockPairs));
    yield;
  }
  const getItems = yield* groupByUser(sides.users.size + unknown.size, () => blocks);
  return (user, row) => getItems(row >= 0 ? row : (unknown.get(String(user)) ?? -1));
}

/** The options of `recommend` and `similarItems`. */
export const listKeys = {
  top: true,
  exclude: true,
  filter: true,
  minRatings: true,
  signal: true,
} as const;

/** Copies a list of ids. Strings and buffers are iterable too, but are one id. */
export const listIds = (ids: AnyId | Iterable<AnyId> = []): AnyId[] =>
  typeof ids === 'object' && ids !== null && Symbol.iterator in ids && !Buffer.isBuffer(ids)
    ? [...ids]
    : [ids];

/** The rows of the items that are in `exclude`, or that `filter` refuses. @throws ERR_CONFIG */
export async function listExcludedItems<Item>(
  items: IdMap,
  {
    exclude,
    filter,
    signal,
  }: Pick<RecommendAllOptions<never, Item>, 'filter' | 'signal'> & {
    readonly exclude?: AnyId | Iterable<AnyId>;
  },
): Promise<number[]> {
  const rows = Array.from(mapIdsToRows(listIds(exclude), items, 'exclude')).filter(
    (row) => row >= 0,
  );
  if (filter === undefined) return rows;
  if (typeof filter !== 'function')
    throw configError('filter must be a function of an item', filter);
  const check = (row: number) => {
    const answer: unknown = filter(items.idOf(row) as Item);
    if (!answer) rows.push(row);
    else if (answer !== true && isPromise(answer))
      throw configError('filter must return true or false', 'a promise');
  };
  await runCooperatively(forEachInSteps(items.size, 100, check), signal);
  return rows;
}

/** Cuts the users into batches. @throws ERR_CONFIG if they are not iterable */
async function* batchUsers<User>(
  users: Iterable<User> | AsyncIterable<User>,
  size: number,
): AsyncGenerator<User[]> {
  // A string is iterable too, but its characters are not meant.
  if (
    typeof users !== 'object' ||
    users === null ||
    !(Symbol.iterator in users || Symbol.asyncIterator in users)
  ) {
    throw configError('users must be an array or another iterable of ids', users);
  }
  let batch: User[] = [];
  for await (const user of users) {
    if (batch.push(user) < size) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

export async function* streamRecommendations<User, Item>(
  { fitted, sides, options }: Model,
  {
    users,
    top,
    exclude = [],
    filter,
    minRatings,
    signal,
  }: RecommendAllOptions<User, Item> & Readonly<Record<'top' | 'minRatings', number>>,
): AsyncGenerator<UserRecommendations<User, Item>, void, undefined> {
  const call = { fitted, options: addSignal(options, signal), isLazy: true };
  const findExcluded = await runCooperatively(
    indexExcluded(await readExcluded(exclude, signal), sides),
    signal,
  );
  const excluded = await listExcludedItems(sides.items, {
    ...(filter !== undefined && { filter }),
    signal,
  });
  function* listUsers(rows: Int32Array) {
    for (const row of rows) yield sides.users.idOf(row) as User;
  }
  const requested =
    users === undefined
      ? listUsers(
          await withModelOnHost(call, (session, trained) => mf.listUsers!(session, trained)),
        )
      : users;
  let position = 0;
  const describeUser = (value: User) => {
    const id = toId(value, sides.users, 'users', position++);
    const user = sides.users.rowOf(id);
    return { user, known: findExcluded(id, user) };
  };
  for await (const batch of batchUsers(requested, countBatchUsers(top))) {
    const request = { users: batch.map(describeUser), top, leastRatings: minRatings, excluded };
    const lists = await withModelOnHost(call, (session, trained) =>
      mf.recommend!(session, trained, request),
    );
    for (const [i, { known, items }] of lists.entries()) {
      // Promises alone would starve timers and I/O while the consumer works through a batch.
      if (i % listsPerTurn === 0) await nextTurn();
      throwIfAborted(signal, 'the recommendations were stopped');
      const named = items.map(({ item, score }) => ({
        item: sides.items.idOf(item) as Item,
        score,
      }));
      yield { user: batch[i]!, known, items: named };
    }
  }
}

/** Checks options such as `top`. @throws ERR_CONFIG */
export function checkCounts(counts: Readonly<Record<string, number>>): void {
  for (const [name, value] of Object.entries(counts)) {
    if (Number.isInteger(value) && value >= 1 && value <= limits.recommendedMax) continue;
    const rule = `${name} must be an integer from 1 to ${limits.recommendedMax}`;
    throw configError(rule, value);
  }
}
