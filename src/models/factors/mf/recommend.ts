// Finds the items that users are most likely to choose and to like, and predicts their ratings. Also finds similar
// items. top-items.ts has the search, and popular.ts the lists of unknown users.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { upTo } from '../../../base/lists.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { forEachRange, runToCompletion, type Steps } from '../../../base/steps.ts';
import { allocateFilled, allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import { tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import type {
  SimilarItemsRequest,
  UserRating,
  Recommendations,
  ScoredItem,
  RecommendRequest,
  Session,
  TrainedModel,
} from '../../core/model.ts';
import { readLocalRows } from '../../store/windows.ts';
import { loadItemCounts, unpackRatedUsers } from './counts.ts';
import { solveNewUserRows, sumNewUserChoices } from './new-users.ts';
import {
  getMfFacts,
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

/** Builds a u8 mask of the items with fewer than `minRatings` ratings. Models of earlier versions lack the counts. */
async function markRareItems(session: Session, trained: TrainedModel<MfFacts>, minRatings: number) {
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
  else if (bias) kernels.mf_rare(items, 1, tensorAddress(trained, 'itemBias'), marks);
  else arena.wipe(marks, items);
  return { marks, counts };
}

/**
 * Returns a predicate that is true for users with ratings, and false for gaps in the integer ids. Models saved by older
 * versions do not record this, so an all-zero row counts as a gap.
 */
async function createRatedPredicate(
  { host }: Session,
  trained: TrainedModel<MfFacts>,
): Promise<(user: number) => boolean> {
  const { users } = getMfFacts(trained);
  if (trained.facts.userRated !== undefined) {
    const rated = await unpackRatedUsers(trained, users);
    return (user) => rated[user] === 1;
  }
  if (trained.tensors.some(({ name }) => name === 'userIds')) return () => true;
  const userTensors = trained.tensors.filter(({ name }) => name === 'users' || name === 'userBias');
  return (user) =>
    userTensors.some((tensor) => {
      const { bytes } = readLocalRows(host.arena, tensor, { first: user, last: user + 1 });
      return new Float32Array(bytes.slice().buffer).some((value) => value !== 0);
    });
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
  const locateNewRows = ({ items, users: first, rowBytes }: Scorer) => {
    return { items, to: first + known.length * rowBytes };
  };
  if (newUsers.length > 0) {
    solveNewUserRows(session, trained, newUsers, locateNewRows(ratings));
    if (ranking !== ratings) sumNewUserChoices(session, trained, newUsers, locateNewRows(ranking));
  }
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

/** The best items of every user; for unknown users the most popular ones. */
export async function recommend(
  session: Session,
  trained: TrainedModel<MfFacts>,
  { users, top, leastRatings }: RecommendRequest,
): Promise<readonly Recommendations[]> {
  const { items: itemCount, labelOffset } = getMfFacts(trained);
  const isRated = await createRatedPredicate(session, trained);
  const kinds = users.map(({ user, ratings = [] }) => {
    if (ratings.length > 0) return 'new';
    return user >= 0 && isRated(user) ? 'known' : 'unknown';
  });
  const select = (kind: (typeof kinds)[number]) => users.filter((_, i) => kinds[i] === kind);
  const [knownUsers, newUsers, unknownUsers] = [select('known'), select('new'), select('unknown')];
  const requested = {
    known: knownUsers.map(({ user }) => user),
    newUsers: newUsers.map(({ ratings = [] }) => ratings),
  };
  const excluded = [
    ...knownUsers.map(({ known }) => known),
    ...newUsers.map(({ known, ratings = [] }) => [
      ...Array.from(known),
      ...ratings.map(({ item }) => item),
    ]),
  ];
  const { marks, counts } = await markRareItems(session, trained, leastRatings);
  const search = { itemCount, marks, top: Math.min(top, itemCount) };
  const getList = await searchLists(session, trained, search, { requested, excluded });
  const maxExcluded = unknownUsers.reduce((max, { known }) => Math.max(max, known.length), 0);
  const popularSearch = { itemCount, marks, counts, top: Math.min(itemCount, top + maxExcluded) };
  const popular = unknownUsers.length > 0 ? findPopularItems(session, trained, popularSearch) : [];
  const results: Recommendations[] = [];
  const next = { known: 0, new: knownUsers.length };
  const collectLists = (first: number, last: number) => {
    for (let i = first; i < last; i++) {
      const kind = kinds[i]!;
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
  { items: requested, top, leastRatings }: SimilarItemsRequest,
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
  const { marks } = await markRareItems(session, trained, leastRatings);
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
