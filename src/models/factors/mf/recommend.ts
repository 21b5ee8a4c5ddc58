// Finds the items that users are most likely to choose and to like, and predicts their ratings. Also finds similar
// items. top-items.ts has the search, and popular.ts the lists of unknown users.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { upTo } from '../../../base/lists.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { forEachRange, mapInSteps, runToCompletion, type Steps } from '../../../base/steps.ts';
import { allocateFilled, allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import { findTensor } from '../../core/warm-start/axes.ts';
import type {
  SimilarItemsRequest,
  UserRating,
  Recommendations,
  ScoredItem,
  RecommendRequest,
  Session,
  Tensor,
  TrainedModel,
} from '../../core/model.ts';
import { readLocalRows } from '../../store/windows.ts';
import { loadItemCounts, unpackRatedUsers } from './counts.ts';
import { loadTensor } from './initial-rows.ts';
import { removeTrends } from './trends.ts';
import { solveNewUserRows, sumNewUserChoices } from './new-users.ts';
import {
  getMfFacts,
  isImplicitModel,
  packRows,
  packRowsInSteps,
  rankingFactors,
  ratingFactors,
  packedRowBytes,
  type FactorSet,
  type MfFacts,
} from './packed.ts';
import { findPopularItems } from './popular.ts';
import { predictRatings, type Scorer } from './predict.ts';
import { readList, scanItems, searchUsers, type ItemSearch, type Scorers } from './top-items.ts';

/** Builds a u8 mask of the items that are excluded, or have too few ratings. Models of earlier versions lack the counts. */
async function markBarredItems(
  session: Session,
  trained: TrainedModel<MfFacts>,
  { leastRatings: minRatings, excluded = [] }: Pick<RecommendRequest, 'leastRatings' | 'excluded'>,
) {
  const { arena, kernels } = session.host;
  const { items, bias } = getMfFacts(trained);
  const { itemRatings } = trained.facts;
  const marks = arena.allocate(items);
  if (itemRatings === undefined && minRatings > 1) {
    const rule = 'the model was saved without item rating counts';
    throw new SystemError('ERR_CONFIG', msg`--min-ratings: ${rule}; train and save it again`);
  }
  const counts = itemRatings === undefined ? 0 : await loadItemCounts(session, trained, items);
  if (counts !== 0) kernels.mf_rare(items, Math.max(minRatings, 1), counts, marks);
  else if (bias) kernels.mf_rare(items, 1, loadTensor(arena, trained, 'itemBias'), marks);
  else arena.wipe(marks, items);
  for (let i = 0; i < excluded.length; i++) arena.u8[marks + excluded[i]!] = 1;
  return { marks, counts };
}

function hasNonzeroRow({ host }: Session, tensor: Tensor | undefined, user: number): boolean {
  if (tensor === undefined) return false;
  const { bytes } = readLocalRows(host.arena, tensor, { first: user, last: user + 1 });
  // The last byte of a float has its sign.
  return bytes.some((byte, at) => (at % 4 === 3 ? byte & 127 : byte) !== 0);
}

/**
 * Returns a predicate that is true for users with ratings, and false for gaps in the integer ids. Models saved by older
 * versions do not record this, so an all-zero row counts as a gap.
 */
async function createRatedPredicate(
  session: Session,
  trained: TrainedModel<MfFacts>,
): Promise<(user: number) => boolean> {
  const { users } = getMfFacts(trained);
  if (trained.facts.userRated !== undefined) {
    const rated = await unpackRatedUsers(trained, users);
    return (user) => rated[user] === 1;
  }
  if (trained.tensors.some(({ name }) => name === 'userIds')) return () => true;
  const userTensors = ['users', 'userBias'].map((name) => findTensor(trained, name));
  return (user) => userTensors.some((tensor) => hasNonzeroRow(session, tensor, user));
}

/** The rows of all users that have ratings in the training data. */
export async function listRatedUsers(
  session: Session,
  trained: TrainedModel<MfFacts>,
): Promise<Int32Array> {
  const isRated = await createRatedPredicate(session, trained);
  const rows = new Int32Array(getMfFacts(trained).users);
  function* selectRows(): Steps<number> {
    let count = 0;
    for (let user = 0; user < rows.length; user++) {
      if (isRated(user)) rows[count++] = user;
      if (user % 4096 === 0) yield;
    }
    return count;
  }
  return rows.subarray(0, await runCooperatively(selectRows(), session.signal));
}

/** The users to recommend for. `known`: their row indices in the model. `newUsers`: the ratings of new users. */
type RequestedUsers = {
  readonly known: readonly number[];
  readonly newUsers: readonly (readonly UserRating[])[];
};

/** Packs the rows of some users, and of all items or of some. */
function* packScorer(
  session: Session,
  trained: TrainedModel<MfFacts>,
  factors: FactorSet,
  { users, items }: { readonly users: readonly number[]; readonly items?: readonly number[] },
): Steps<Scorer> {
  const { bias, mean, minimum: low, maximum: high } = getMfFacts(trained);
  return {
    rowBytes: packedRowBytes(factors),
    users: yield* packRowsInSteps(session, trained, 'user', { factors, only: users }),
    items: yield* packRowsInSteps(session, trained, 'item', { factors, only: items }),
    bias,
    mean,
    low,
    high,
    userRows: 0,
    itemRows: 0,
  };
}

/** Packs the rows that rank items, and the rows that predict ratings. They may be the same. */
function* packBoth(
  session: Session,
  trained: TrainedModel<MfFacts>,
  { known, newUsers }: RequestedUsers,
): Steps<Scorers> {
  const users = [...known, ...newUsers.map(() => -1)];
  const ratings = yield* packScorer(session, trained, ratingFactors(trained), { users });
  const ranking = getMfFacts(trained).choices
    ? yield* packScorer(session, trained, rankingFactors(trained), { users })
    : ratings;
  if (newUsers.length === 0) return { ratings, ranking };
  const fitted = removeTrends(session.host.arena, trained);
  const factors = rankingFactors(trained);
  const items =
    fitted === trained
      ? ranking.items
      : yield* packRowsInSteps(session, fitted, 'item', { factors });
  const locate = ({ users: first, rowBytes }: Scorer) => first + known.length * rowBytes;
  const ratingItems = ranking === ratings ? items : ratings.items;
  solveNewUserRows(session, trained, newUsers, { items: ratingItems, to: locate(ratings) });
  if (ranking !== ratings)
    sumNewUserChoices(session, trained, newUsers, { items, to: locate(ranking) });
  return { ratings, ranking };
}

/** The list of a single user, the usual request in a service. This thread finds it sooner than a run would start. */
function searchOneUser(
  session: Session,
  trained: TrainedModel<MfFacts>,
  { itemCount, marks: rare, top }: ItemSearch,
  {
    requested,
    excluded,
  }: { readonly requested: RequestedUsers; readonly excluded: ArrayLike<number> },
): ScoredItem[] {
  const { host } = session;
  const { arena } = host;
  const marks = arena.allocate(itemCount);
  arena.copy(marks, rare, itemCount);
  for (let i = 0; i < excluded.length; i++) arena.u8[marks + excluded[i]!] = 1;
  const users = requested.known;
  const both =
    users.length === 0 ? runToCompletion(packBoth(session, trained, requested)) : undefined;
  const ranking =
    both?.ranking ??
    runToCompletion(packScorer(session, trained, rankingFactors(trained), { users }));
  const rows = { rowBytes: ranking.rowBytes, user: ranking.users, items: ranking.items };
  const items = scanItems(host, { itemCount, marks, top }, rows).map(({ item }) => item);
  // Only the items of the list need the factors that predict ratings.
  const ratings =
    both?.ratings ??
    runToCompletion(packScorer(session, trained, ratingFactors(trained), { users, items }));
  const count = items.length;
  const [list, out] = [allocateIntegers(arena, items), arena.allocate(count * 4)];
  const item = both ? list : allocateIntegers(arena, upTo(count));
  const pairs = { count, user: allocateFilled(arena, count, 0), item, value: 0 };
  predictRatings(host, ratings, pairs, { out, sums: 0 });
  return readList(arena, list, out, count);
}

/** Returns a function that reads the list of a requested user: first come the known users, then the new ones. */
async function searchLists(
  session: Session,
  trained: TrainedModel<MfFacts>,
  search: ItemSearch,
  {
    requested,
    excluded,
  }: { readonly requested: RequestedUsers; readonly excluded: readonly ArrayLike<number>[] },
): Promise<(index: number) => readonly ScoredItem[]> {
  if (excluded.length < 2) {
    return (index) =>
      searchOneUser(session, trained, search, { requested, excluded: excluded[index]! });
  }
  const scorers = await runCooperatively(packBoth(session, trained, requested), session.signal);
  return searchUsers(session, { ...search, ...scorers }, excluded);
}

/** The first `top` of the popular items that are not excluded. */
function selectPopular(popular: readonly ScoredItem[], known: ArrayLike<number>, top: number) {
  const excluded = new Set(Array.from(known));
  const head = popular.slice(0, top + excluded.size);
  return head.filter(({ item }) => !excluded.has(item)).slice(0, top);
}

/** One rating of each item: the last one, or the sum of the counts if that is positive. */
function mergeRatings(ratings: readonly UserRating[], isImplicit: boolean): UserRating[] {
  const merged = new Map<number, number>();
  for (const { item, rating } of ratings)
    merged.set(item, rating + (isImplicit ? (merged.get(item) ?? 0) : 0));
  const all = Array.from(merged, ([item, rating]) => ({ item, rating }));
  return isImplicit ? all.filter(({ rating }) => rating > 0) : all;
}

/** Says whose list each user gets. Without a positive count, the factors of implicit feedback are 0 and rank nothing. */
async function classifyUsers(
  session: Session,
  trained: TrainedModel<MfFacts>,
  users: RecommendRequest['users'],
) {
  const [isRated, isImplicit] = [
    await createRatedPredicate(session, trained),
    isImplicitModel(trained),
  ];
  const factors = findTensor(trained, 'users');
  const isKnown = (user: number) =>
    user >= 0 && isRated(user) && (!isImplicit || hasNonzeroRow(session, factors, user));
  const classify = (index: number) => {
    const { user, known, ratings: given = [] } = users[index]!;
    if (given.length === 0)
      return { kind: isKnown(user) ? 'known' : 'unknown', user, known, ratings: given } as const;
    const ratings = mergeRatings(given, isImplicit);
    const rated = [...Array.from(known), ...given.map(({ item }) => item)];
    return { kind: ratings.length > 0 ? 'new' : 'unknown', user, known: rated, ratings } as const;
  };
  return runCooperatively(mapInSteps(users.length, 100, classify), session.signal);
}

/** The best items of every user; for unknown users the most popular ones. */
export async function recommend(
  session: Session,
  trained: TrainedModel<MfFacts>,
  request: RecommendRequest,
): Promise<readonly Recommendations[]> {
  const { top } = request;
  const { items: itemCount, labelOffset } = getMfFacts(trained);
  const users = await classifyUsers(session, trained, request.users);
  const select = (kind: (typeof users)[number]['kind']) =>
    users.filter((user) => user.kind === kind);
  const [knownUsers, newUsers, unknownUsers] = [select('known'), select('new'), select('unknown')];
  const requested = {
    known: knownUsers.map(({ user }) => user),
    newUsers: newUsers.map(({ ratings }) => ratings),
  };
  const excluded = [...knownUsers, ...newUsers].map(({ known }) => known);
  const { marks, counts } = await markBarredItems(session, trained, request);
  const search = { itemCount, marks, top: Math.min(top, itemCount) };
  const getList = await searchLists(session, trained, search, { requested, excluded });
  const maxExcluded = unknownUsers.reduce((max, { known }) => Math.max(max, known.length), 0);
  const popularSearch = { itemCount, marks, counts, top: Math.min(itemCount, top + maxExcluded) };
  const popular = unknownUsers.length > 0 ? findPopularItems(session, trained, popularSearch) : [];
  const results: Recommendations[] = [];
  const next = { known: 0, new: knownUsers.length };
  const collectLists = (first: number, last: number) => {
    for (let i = first; i < last; i++) {
      const { kind } = users[i]!;
      if (kind === 'unknown')
        results.push({ known: false, items: selectPopular(popular, users[i]!.known, top) });
      else results.push({ known: true, items: getList(next[kind]++) });
    }
  };
  await runCooperatively(forEachRange(users.length, 50 * top, collectLists), session.signal);
  if (labelOffset === undefined) return results;
  const shift = ({ item, score }: ScoredItem) => ({ item, score: score + labelOffset });
  return results.map(({ known, items }) => ({ known, items: items.map(shift) }));
}

/**
 * Finds the most similar items for each requested item, best first. The score is the cosine similarity of their
 * factors. Items with a score of 0 or less are unrelated or opposite, and are left out.
 */
export async function findSimilarItems(
  session: Session,
  trained: TrainedModel<MfFacts>,
  { items: requested, top, ...barring }: SimilarItemsRequest,
): Promise<readonly (readonly ScoredItem[])[]> {
  const { arena } = session.host;
  const factors = rankingFactors(trained);
  const rowBytes = packedRowBytes(factors);
  const skip = factors.bias ? 2 : 0;
  const rows = packRows(session, trained, 'item', { factors });
  for (let item = 0; item < factors.items; item++) {
    const at = (rows + item * rowBytes) / 4;
    const row = arena.f32.subarray(at, at + rowBytes / 4);
    row.fill(0, 0, skip);
    let square = 0;
    for (const value of row) square += value ** 2;
    const scale = square > 0 ? 1 / Math.sqrt(square) : 0;
    for (let k = skip; k < row.length; k++) row[k]! *= scale;
  }
  const { marks } = await markBarredItems(session, trained, barring);
  const search = { itemCount: factors.items, marks, top: Math.min(top, factors.items) };
  return requested.map((item) => {
    const previousMark = arena.u8[marks + item]!;
    arena.u8[marks + item] = 1;
    const list = scanItems(session.host, search, {
      rowBytes,
      user: rows + item * rowBytes,
      items: rows,
    });
    arena.u8[marks + item] = previousMark;
    return list.filter(({ score }) => score > 0);
  });
}
