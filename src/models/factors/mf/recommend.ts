// Finds the items that users are most likely to choose and to like, and predicts their ratings. Also finds similar
// items. Each partition has some of the users, and searches all items for each.
import { SystemError } from '../../../base/errors.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { upTo } from '../../../base/lists.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import { tensorSize } from '../../store/tensors.ts';
import { align } from '../../../engine/memory/address.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { defineProgram, type PartitionWork } from '../../../engine/program/program.ts';
import { tensorAddress } from '../../core/warm-start-checks.ts';
import { getTensorReader } from '../../store/on-disk-rows.ts';
import type {
  SimilarItemsRequest,
  UserRating,
  Recommendations,
  ScoredItem,
  RecommendRequest,
  Session,
  TrainedModel,
} from '../../core/model.ts';
import { runLocal } from '../../core/run.ts';
import { readLocalRows } from '../../store/windows.ts';
import { loadItemCounts, unpackRatedUsers } from './counts.ts';
import { solveNewUserRows, sumNewUserChoices } from './new-users.ts';
import {
  getMfFacts,
  packRows,
  rankingFactors,
  ratingFactors,
  packedRowBytes,
  type FactorSet,
} from './packed.ts';
import { predictRatings, type Scorer } from './predict.ts';
import { call } from '../../core/parallel/call.ts';

type MfRecommendOptions = {
  /** Packed factor rows: `ranking` for ranking the items, `ratings` for predicting ratings. */
  readonly ranking: Pick<Scorer, 'rowBytes' | 'users' | 'items'>;
  readonly ratings: Scorer;
  /** Number of items. */
  readonly itemCount: number;
  /** items × u8: 1 for items that are never recommended. */
  readonly rareItemMask: number;
  readonly users: readonly { readonly user: number; readonly known: readonly number[] }[];
  readonly top: number;
};

type SearchRequest = Omit<MfRecommendOptions, 'ranking' | 'ratings'>;

/**
 * An item's score is shrunk towards the mean, as if it had extra ratings equal to the mean. Their count is the average
 * number of ratings per item, but at least `minPriorCount`.
 */
const minPriorCount = 5;

/** Bytes of a list that mf_top writes: `top` items as i32, then their scores as f32. */
const topListBytes = (top: number) => top * 8;

/** Reads the first `count` items of a list that mf_top wrote. */
const readTopList = ({ i32, f32 }: Arena, at: number, top: number, count: number): ScoredItem[] =>
  Array.from({ length: count }, (_, i) => ({
    item: i32[at / 4 + i]!,
    score: f32[at / 4 + top + i]!,
  }));

/** Addresses of the users' result lists, of their lengths, and of scratch memory. */
type SearchBuffers = Readonly<Record<'found' | 'counts' | 'scratch', number>>;

const scratchBytes = ({ itemCount, top }: SearchRequest) => align(itemCount, 16) + top * 4 + 16;

type Tools = Pick<Session['host'], 'arena' | 'kernels'>;
type UserSearch = SearchBuffers & { readonly k: number };

/** Finds the top items for `users[k]`, and writes them to that user's list. */
function findTopItems(
  { arena, kernels }: Tools,
  { itemCount, ranking, rareItemMask, top, users }: Omit<MfRecommendOptions, 'ratings'>,
  { found: lists, counts, scratch: marks, k }: UserSearch,
): void {
  const { user, known } = users[k]!;
  arena.copy(marks, rareItemMask, itemCount);
  for (const item of known) arena.u8[marks + item] = 1;
  const list = lists + k * topListBytes(top);
  const userRow = ranking.users + user * ranking.rowBytes;
  const count = kernels.mf_top(
    itemCount,
    ranking.rowBytes,
    top,
    marks,
    userRow,
    ranking.items,
    list,
  );
  arena.i32[counts / 4 + k] = count;
}

/**
 * Predicts ratings for the items recommended to `users[k]`.
 * `item`: address of the items' row indices; by default the item indices in the user's list.
 */
function predictTopRatings(
  tools: Tools,
  { itemCount, ratings, top, users }: MfRecommendOptions,
  { found: lists, counts, scratch, k, item }: UserSearch & { readonly item?: number },
): void {
  const { i32 } = tools.arena;
  const [list, count] = [lists + k * topListBytes(top), i32[counts / 4 + k]!];
  const user = scratch + align(itemCount, 16);
  i32.fill(users[k]!.user, user / 4, user / 4 + count);
  const pairs = { count, user, item: item ?? list, value: 0 };
  predictRatings(tools, ratings, pairs, { out: list + top * 4, sums: 0 });
}

export const mfRecommend = defineProgram<
  MfRecommendOptions & Omit<SearchBuffers, 'scratch'>,
  PartitionWork,
  number
>({
  name: 'mf-recommend',
  tables: () => [],
  clocks: () => 1,
  start: (ctx) => ctx.arena.allocate(scratchBytes(ctx.options)),
  push(ctx, { partition }) {
    const { options, state: scratch } = ctx;
    const { found, counts, users } = options;
    for (let k = partition; k < users.length; k += ctx.partitions) {
      ctx.poll();
      findTopItems(ctx, options, { found, counts, scratch, k });
      predictTopRatings(ctx, options, { found, counts, scratch, k });
    }
  },
});

/** Builds a u8 mask of the items with fewer than `minRatings` ratings. Models of earlier versions lack the counts. */
async function markRareItems(session: Session, trained: TrainedModel, minRatings: number) {
  const { arena, kernels } = session.host;
  const { items, bias } = getMfFacts(trained);
  const { itemRatings } = trained.facts as { readonly itemRatings?: string };
  const marks = arena.allocate(items);
  if (itemRatings === undefined && minRatings > 1) {
    const rule = 'the model was saved without item rating counts';
    throw new SystemError('ERR_CONFIG', `--min-ratings: ${rule}; train and save it again`);
  }
  const counts = itemRatings === undefined ? 0 : await loadItemCounts(session, trained, items);
  if (counts !== 0) kernels.mf_rare(items, Math.max(minRatings, 1), counts, marks);
  else if (bias) kernels.mf_rare(items, 1, tensorAddress(trained, 'itemBias'), marks);
  else arena.wipe(marks, items);
  return { marks, counts };
}

/** Number of users sampled to compute the average user, if the rows are on disk. */
const maxAveragedUsers = 10_000;

/** The user rows to average, contiguous in memory: all of them, or an evenly spaced sample if they are on disk. */
function loadRowsToAverage({ host: { arena } }: Session, { tensors }: TrainedModel, name: string) {
  const tensor = tensors.find((candidate) => candidate.name === name)!;
  const { files, at } = tensor;
  const { rows, rowBytes } = tensorSize(tensor);
  if (files === undefined) return { at, count: rows };
  const { readRow } = getTensorReader({ ...tensor, files });
  const count = Math.min(rows, maxAveragedUsers);
  const sample = arena.allocate(count * rowBytes);
  for (let i = 0; i < count; i++) {
    arena.u8.set(readRow(Math.floor((i * rows) / count)), sample + i * rowBytes);
  }
  return { at: sample, count };
}

/**
 * Scores of the items for an average user: rows of 16 bytes, which begin with the score as f32. `counts`: address of
 * the items' rating counts, used to shrink the scores of rare items. 0 turns the shrinkage off.
 */
function scoreItems(
  session: Session,
  trained: TrainedModel,
  { factors, counts }: { readonly factors: FactorSet; readonly counts: number },
): number {
  const { arena, kernels } = session.host;
  const { items, rank, bias, tensors } = factors;
  const prior = Math.max(
    minPriorCount,
    counts === 0 ? 0 : kernels.i32_total(items, counts) / items,
  );
  const [means, scores] = [arena.allocate(rank * 8), arena.allocate(items * 16)];
  const average = loadRowsToAverage(session, trained, tensors.user);
  const itemRows = tensorAddress(trained, tensors.item);
  call(session.host, 'mf_liked', {
    users: average.count,
    items,
    rank,
    prior,
    counts,
    userRows: average.at,
    itemRows,
    itemBias: bias ? tensorAddress(trained, 'itemBias') : 0,
    mean: means,
    scores,
  });
  return scores;
}

/** The items that most users choose and like, with their predicted rating for an average user. */
function findPopularItems(
  session: Session,
  trained: TrainedModel,
  { marks, counts, top }: Readonly<Record<'marks' | 'counts' | 'top', number>>,
): readonly ScoredItem[] {
  const { arena, kernels } = session.host;
  const { items, mean, minimum, maximum, choices } = getMfFacts(trained);
  const ratings = scoreItems(session, trained, { factors: ratingFactors(trained), counts });
  const ranking = choices
    ? scoreItems(session, trained, { factors: rankingFactors(trained), counts: 0 })
    : ratings;
  const [unit, list] = [arena.allocate(16), arena.allocate(topListBytes(top))];
  arena.f32.set([1, 0, 0, 0], unit / 4);
  const count = kernels.mf_top(items, 16, top, marks, unit, ranking, list);
  return readTopList(arena, list, top, count).map(({ item }) => {
    const score = mean + arena.f32[ratings / 4 + item * 4]!;
    return { item, score: Math.min(Math.max(score, minimum), maximum) };
  });
}

/**
 * Returns a predicate that is true for users with ratings, and false for gaps in the integer ids. Models saved by older
 * versions do not record this, so an all-zero row counts as a gap.
 */
async function createRatedPredicate(
  { host }: Session,
  trained: TrainedModel,
): Promise<(user: number) => boolean> {
  const { users } = getMfFacts(trained);
  if (trained.facts['userRated'] !== undefined) {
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

/** A description of empty ratings: the program reads only factors, but every program gets data. */
const noRatings = {
  kind: 'ratings',
  count: 0,
  blocks: [],
  mean: 0,
  minimum: 0,
  maximum: 0,
  userBase: 0,
  itemBase: 0,
} as const;

/** The users to recommend for. `known`: their row indices in the model. `newUsers`: the ratings of new users. */
type RequestedUsers = {
  readonly known: readonly number[];
  readonly newUsers: readonly (readonly UserRating[])[];
};

/** Packs the rows of some users, and of all items or of some. */
function packScorer(
  session: Session,
  trained: TrainedModel,
  factors: FactorSet,
  { users, items }: { readonly users: readonly number[]; readonly items?: readonly number[] },
): Scorer {
  const { bias, mean, minimum: low, maximum: high } = getMfFacts(trained);
  return {
    rowBytes: packedRowBytes(factors),
    users: packRows(session, trained, 'user', { factors, only: users }),
    items: packRows(session, trained, 'item', { factors, ...(items && { only: items }) }),
    bias,
    mean,
    low,
    high,
    userRows: 0,
    itemRows: 0,
  };
}

/** Packs the rows that rank items, and the rows that predict ratings. They may be the same. */
function packBoth(
  session: Session,
  trained: TrainedModel,
  { known, newUsers }: RequestedUsers,
): Pick<MfRecommendOptions, 'ranking' | 'ratings'> {
  const users = [...known, ...newUsers.map(() => -1)];
  const pack = (factors: FactorSet) => {
    const rows = packScorer(session, trained, factors, { users });
    return { to: rows.users + known.length * rows.rowBytes, ...rows };
  };
  const ratings = pack(ratingFactors(trained));
  const ranking = getMfFacts(trained).choices ? pack(rankingFactors(trained)) : ratings;
  if (newUsers.length > 0) {
    solveNewUserRows(session, trained, newUsers, ratings);
    if (ranking !== ratings) sumNewUserChoices(session, trained, newUsers, ranking);
  }
  return { ratings, ranking };
}

/** Writes the lists of all users, and returns their addresses. */
async function searchAll(
  session: Session,
  trained: TrainedModel,
  request: SearchRequest,
  requestedUsers: RequestedUsers,
) {
  const { host } = session;
  const { arena } = host;
  const { users, top } = request;
  const listMemory = arena.allocate(users.length * topListBytes(top));
  const lists = { found: listMemory, counts: arena.allocate(users.length * 4) };
  if (users.length > 1) {
    const data: Ratings = {
      ...noRatings,
      users: getMfFacts(trained).users,
      items: request.itemCount,
    };
    const options = { ...request, ...packBoth(session, trained, requestedUsers), ...lists };
    await runLocal(session, mfRecommend, { data, partitions: host.threads, options });
  }
  if (users.length !== 1) return lists;
  // A single user, the usual request in a service, is handled in this thread: that is faster than starting a run.
  // New fields come before the spreads. After them, Node 20 would create new hidden classes for each request, which
  // stay in memory until a full collection.
  const userSearch = { scratch: arena.allocate(scratchBytes(request)), k: 0, ...lists };
  if (requestedUsers.newUsers.length > 0) {
    const { ranking, ratings } = packBoth(session, trained, requestedUsers);
    const options = { ranking, ratings, ...request };
    findTopItems(host, options, userSearch);
    predictTopRatings(host, options, userSearch);
    return lists;
  }
  const ranking = packScorer(session, trained, rankingFactors(trained), {
    users: requestedUsers.known,
  });
  findTopItems(host, { ranking, ...request }, userSearch);
  // Only the items of the list need the factors that predict ratings.
  const items = [
    ...arena.i32.subarray(listMemory / 4, listMemory / 4 + arena.i32[lists.counts / 4]!),
  ];
  const ratings = packScorer(session, trained, ratingFactors(trained), {
    users: requestedUsers.known,
    items,
  });
  const item = allocateIntegers(arena, upTo(items.length));
  predictTopRatings(host, { ranking, ratings, ...request }, { item, ...userSearch });
  return lists;
}

/** The best items of every user; for unknown users the most popular ones. */
export async function recommend(
  session: Session,
  trained: TrainedModel,
  { users: requested, top, leastRatings }: RecommendRequest,
): Promise<readonly Recommendations[]> {
  const { items } = getMfFacts(trained);
  const isRated = await createRatedPredicate(session, trained);
  const newUsers = requested.flatMap(({ ratings = [] }) => (ratings.length > 0 ? [ratings] : []));
  const isKnown = ({ user, ratings = [] }: (typeof requested)[number]) =>
    ratings.length === 0 && user >= 0 && isRated(user);
  const requestedUsers = { known: requested.filter(isKnown).map(({ user }) => user), newUsers };
  let [nextKnown, nextNew] = [0, requestedUsers.known.length];
  const users = requested.map((entry) => {
    const { known, ratings = [] } = entry;
    if (ratings.length === 0) return { user: isKnown(entry) ? nextKnown++ : -1, known };
    return { user: nextNew++, known: [...known, ...ratings.map(({ item }) => item)] };
  });
  const { arena } = session.host;
  const { marks, counts } = await markRareItems(session, trained, leastRatings);
  const listSize = Math.min(top, items);
  const request = {
    itemCount: items,
    rareItemMask: marks,
    users: users.filter(({ user }) => user >= 0),
    top: listSize,
  };
  const lists = await searchAll(session, trained, request, requestedUsers);
  const unknownUsers = users.filter(({ user }) => user < 0);
  const maxExcluded = unknownUsers.reduce((max, { known }) => Math.max(max, known.length), 0);
  const liked =
    unknownUsers.length > 0
      ? findPopularItems(session, trained, {
          marks,
          counts,
          top: Math.min(items, top + maxExcluded),
        })
      : [];
  let nextList = 0;
  return users.map(({ user, known }) => {
    if (user < 0) {
      const excluded = new Set(known);
      return { known: false, items: liked.filter(({ item }) => !excluded.has(item)).slice(0, top) };
    }
    const k = nextList++;
    const count = arena.i32[lists.counts / 4 + k]!;
    const at = lists.found + k * topListBytes(listSize);
    return { known: true, items: readTopList(arena, at, listSize, count) };
  });
}

/**
 * Finds the most similar items for each requested item, best first. The score is the cosine similarity of their
 * factors. Items with a score of 0 or less are unrelated or opposite, and are left out.
 */
export async function findSimilarItems(
  session: Session,
  trained: TrainedModel,
  { items: requested, top, leastRatings }: SimilarItemsRequest,
): Promise<readonly (readonly ScoredItem[])[]> {
  const { arena, kernels } = session.host;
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
  const listSize = Math.min(top, factors.items);
  const list = arena.allocate(topListBytes(listSize) + 16);
  return requested.map((item) => {
    const previousMark = arena.u8[marks + item]!;
    arena.u8[marks + item] = 1;
    const itemRow = rows + item * rowBytes;
    const count = kernels.mf_top(factors.items, rowBytes, listSize, marks, itemRow, rows, list);
    arena.u8[marks + item] = previousMark;
    return readTopList(arena, list, listSize, count).filter(({ score }) => score > 0);
  });
}
