// Finds the items that users are most likely to choose and to like, and predicts their ratings. Also finds similar
// items. Each partition has some of the users, and searches all items for each.
import { SystemError } from '../../../base/errors.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { upTo } from '../../../base/lists.ts';
import { placeIntegers } from '../../../engine/memory/integer-arrays.ts';
import { sizeOf } from '../../store/tensors.ts';
import { align } from '../../../engine/memory/address.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { defineProgram, type PartitionWork } from '../../../engine/program/program.ts';
import { tensorAt } from '../../core/begin.ts';
import { openRows } from '../../store/filed-rows.ts';
import type {
  AlikeRequest,
  OwnRating,
  Recommendations,
  Recommended,
  RecommendRequest,
  Session,
  TrainedModel,
} from '../../core/model.ts';
import { runHere } from '../../core/run.ts';
import { rowsHere } from '../../store/windows.ts';
import { placeCounts, ratedOf } from './counts.ts';
import { solveNewcomers, sumNewcomers } from './newcomers.ts';
import {
  factsOf,
  packRows,
  rankingFactors,
  ratingFactors,
  rowBytesOf,
  type Factors,
} from './packed.ts';
import { predictRatings, type Scorer } from './predict.ts';
import { call } from '../../core/parallel/call.ts';

type MfRecommendOptions = {
  /** Packed factor rows: `ranking` for ranking the items, `ratings` for predicting ratings. */
  readonly ranking: Pick<Scorer, 'rowBytes' | 'users' | 'items'>;
  readonly ratings: Scorer;
  /** Number of items. */
  readonly size: number;
  /** items × u8: 1 for items that are never recommended. */
  readonly rare: number;
  readonly users: readonly { readonly user: number; readonly known: readonly number[] }[];
  readonly top: number;
};

type Asked = Omit<MfRecommendOptions, 'ranking' | 'ratings'>;

/**
 * An item's score is shrunk towards the mean, as if it had extra ratings equal to the mean. Their count is the average
 * number of ratings per item, but at least `priorMin`.
 */
const priorMin = 5;

/** Bytes of a list that mf_top writes: `top` items as i32, then their scores as f32. */
const foundBytes = (top: number) => top * 8;

/** Reads the first `count` items of a list that mf_top wrote. */
const foundAt = ({ i32, f32 }: Arena, at: number, top: number, count: number): Recommended[] =>
  Array.from({ length: count }, (_, i) => ({
    item: i32[at / 4 + i]!,
    score: f32[at / 4 + top + i]!,
  }));

/** Addresses of the users' result lists, of their lengths, and of scratch memory. */
type Search = Readonly<Record<'found' | 'counts' | 'scratch', number>>;

const scratchBytes = ({ size, top }: Asked) => align(size, 16) + top * 4 + 16;

type Tools = Pick<Session['host'], 'arena' | 'kernels'>;
type Searched = Search & { readonly k: number };

/** Finds the top items for `users[k]`, and writes them to that user's list. */
function search(
  { arena, kernels }: Tools,
  { size, ranking, rare, top, users }: Omit<MfRecommendOptions, 'ratings'>,
  { found: lists, counts, scratch: marks, k }: Searched,
): void {
  const { user, known } = users[k]!;
  arena.copy(marks, rare, size);
  for (const item of known) arena.u8[marks + item] = 1;
  const found = lists + k * foundBytes(top);
  const own = ranking.users + user * ranking.rowBytes;
  const count = kernels.mf_top(size, ranking.rowBytes, top, marks, own, ranking.items, found);
  arena.i32[counts / 4 + k] = count;
}

/**
 * Predicts ratings for the items recommended to `users[k]`.
 * `item`: address of the items' row indices; by default the item indices in the user's list.
 */
function rate(
  tools: Tools,
  { size, ratings, top, users }: MfRecommendOptions,
  { found: lists, counts, scratch, k, item }: Searched & { readonly item?: number },
): void {
  const { i32 } = tools.arena;
  const [found, count] = [lists + k * foundBytes(top), i32[counts / 4 + k]!];
  const user = scratch + align(size, 16);
  i32.fill(users[k]!.user, user / 4, user / 4 + count);
  const asked = { count, user, item: item ?? found, value: 0 };
  predictRatings(tools, ratings, asked, { out: found + top * 4, sums: 0 });
}

export const mfRecommend = defineProgram<
  MfRecommendOptions & Omit<Search, 'scratch'>,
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
      search(ctx, options, { found, counts, scratch, k });
      rate(ctx, options, { found, counts, scratch, k });
    }
  },
});

/** Builds a u8 mask of the items with fewer than `least` ratings. Models of earlier versions lack the counts. */
async function rareItems(session: Session, trained: TrainedModel, least: number) {
  const { arena, kernels } = session.host;
  const { items, bias } = factsOf(trained);
  const { itemRatings } = trained.facts as { readonly itemRatings?: string };
  const marks = arena.allocate(items);
  if (itemRatings === undefined && least > 1) {
    const rule = 'the model was saved without the number of ratings of its items';
    throw new SystemError('ERR_CONFIG', `--min-ratings: ${rule}; train and save it again`);
  }
  const counts = itemRatings === undefined ? 0 : await placeCounts(session, trained, items);
  if (counts !== 0) kernels.mf_rare(items, Math.max(least, 1), counts, marks);
  else if (bias) kernels.mf_rare(items, 1, tensorAt(trained, 'itemBias'), marks);
  else arena.wipe(marks, items);
  return { marks, counts };
}

/** Number of users sampled to compute the average user, if the rows are on disk. */
const averagedUsers = 10_000;

/** The user rows to average, contiguous in memory: all of them, or an evenly spaced sample if they are on disk. */
function averagedRows({ host: { arena } }: Session, { tensors }: TrainedModel, name: string) {
  const tensor = tensors.find((one) => one.name === name)!;
  const { files, at } = tensor;
  const { rows, rowBytes } = sizeOf(tensor);
  if (files === undefined) return { at, count: rows };
  const { readRow } = openRows({ ...tensor, files });
  const count = Math.min(rows, averagedUsers);
  const some = arena.allocate(count * rowBytes);
  for (let i = 0; i < count; i++) {
    arena.u8.set(readRow(Math.floor((i * rows) / count)), some + i * rowBytes);
  }
  return { at: some, count };
}

/**
 * Scores of the items for an average user: rows of 16 bytes, which begin with the score as f32. `counts`: address of
 * the items' rating counts, used to shrink the scores of rare items. 0 turns the shrinkage off.
 */
function scoreItems(
  session: Session,
  trained: TrainedModel,
  { factors, counts }: { readonly factors: Factors; readonly counts: number },
): number {
  const { arena, kernels } = session.host;
  const { items, rank, bias, tensors } = factors;
  const prior = Math.max(priorMin, counts === 0 ? 0 : kernels.i32_total(items, counts) / items);
  const [means, scores] = [arena.allocate(rank * 8), arena.allocate(items * 16)];
  const average = averagedRows(session, trained, tensors.user);
  const itemRows = tensorAt(trained, tensors.item);
  call(session.host, 'mf_liked', {
    users: average.count,
    items,
    rank,
    prior,
    counts,
    userRows: average.at,
    itemRows,
    itemBias: bias ? tensorAt(trained, 'itemBias') : 0,
    mean: means,
    scores,
  });
  return scores;
}

/** The items that most users choose and like, with their predicted rating for an average user. */
function bestLiked(
  session: Session,
  trained: TrainedModel,
  { marks, counts, top }: Readonly<Record<'marks' | 'counts' | 'top', number>>,
): readonly Recommended[] {
  const { arena, kernels } = session.host;
  const { items, mean, minimum, maximum, choices } = factsOf(trained);
  const ratings = scoreItems(session, trained, { factors: ratingFactors(trained), counts });
  const ranking = choices
    ? scoreItems(session, trained, { factors: rankingFactors(trained), counts: 0 })
    : ratings;
  const [unit, found] = [arena.allocate(16), arena.allocate(foundBytes(top))];
  arena.f32.set([1, 0, 0, 0], unit / 4);
  const count = kernels.mf_top(items, 16, top, marks, unit, ranking, found);
  return foundAt(arena, found, top, count).map(({ item }) => {
    const score = mean + arena.f32[ratings / 4 + item * 4]!;
    return { item, score: Math.min(Math.max(score, minimum), maximum) };
  });
}

/**
 * Returns a predicate that is true for users with ratings, and false for gaps in the integer ids. Models saved by older
 * versions do not record this, so an all-zero row counts as a gap.
 */
async function ratedUsers(
  { host }: Session,
  trained: TrainedModel,
): Promise<(user: number) => boolean> {
  const { users } = factsOf(trained);
  if (trained.facts['userRated'] !== undefined) {
    const rated = await ratedOf(trained, users);
    return (user) => rated[user] === 1;
  }
  if (trained.tensors.some(({ name }) => name === 'userIds')) return () => true;
  const own = trained.tensors.filter(({ name }) => name === 'users' || name === 'userBias');
  return (user) =>
    own.some((tensor) => {
      const { bytes } = rowsHere(host.arena, tensor, { first: user, last: user + 1 });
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

/** The users to recommend for. `known`: their row indices in the model. `newcomers`: the ratings of new users. */
type Guests = {
  readonly known: readonly number[];
  readonly newcomers: readonly (readonly OwnRating[])[];
};

/** Packs the rows of some users, and of all items or of some. */
function packed(
  session: Session,
  trained: TrainedModel,
  factors: Factors,
  { users, items }: { readonly users: readonly number[]; readonly items?: readonly number[] },
): Scorer {
  const { bias, mean, minimum: low, maximum: high } = factsOf(trained);
  return {
    rowBytes: rowBytesOf(factors),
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
  { known, newcomers }: Guests,
): Pick<MfRecommendOptions, 'ranking' | 'ratings'> {
  const users = [...known, ...newcomers.map(() => -1)];
  const pack = (factors: Factors) => {
    const rows = packed(session, trained, factors, { users });
    return { to: rows.users + known.length * rows.rowBytes, ...rows };
  };
  const ratings = pack(ratingFactors(trained));
  const ranking = factsOf(trained).choices ? pack(rankingFactors(trained)) : ratings;
  if (newcomers.length > 0) {
    solveNewcomers(session, trained, newcomers, ratings);
    if (ranking !== ratings) sumNewcomers(session, trained, newcomers, ranking);
  }
  return { ratings, ranking };
}

/** Writes the lists of all users, and returns their addresses. */
async function searchAll(session: Session, trained: TrainedModel, asked: Asked, guests: Guests) {
  const { host } = session;
  const { arena } = host;
  const { users, top } = asked;
  const found = arena.allocate(users.length * foundBytes(top));
  const lists = { found, counts: arena.allocate(users.length * 4) };
  if (users.length > 1) {
    const data: Ratings = { ...noRatings, users: factsOf(trained).users, items: asked.size };
    const options = { ...asked, ...packBoth(session, trained, guests), ...lists };
    await runHere(session, mfRecommend, { data, partitions: host.threads, options });
  }
  if (users.length !== 1) return lists;
  // A single user, the usual request in a service, is handled in this thread: that is faster than starting a run.
  // New fields stand before the spreads. Behind them, Node 20 would make hidden classes anew for each request, which
  // stay in memory until a full collection.
  const one = { scratch: arena.allocate(scratchBytes(asked)), k: 0, ...lists };
  if (guests.newcomers.length > 0) {
    const { ranking, ratings } = packBoth(session, trained, guests);
    const options = { ranking, ratings, ...asked };
    search(host, options, one);
    rate(host, options, one);
    return lists;
  }
  const ranking = packed(session, trained, rankingFactors(trained), { users: guests.known });
  search(host, { ranking, ...asked }, one);
  // Only the items of the list need the factors that predict ratings.
  const items = [...arena.i32.subarray(found / 4, found / 4 + arena.i32[lists.counts / 4]!)];
  const ratings = packed(session, trained, ratingFactors(trained), { users: guests.known, items });
  const item = placeIntegers(arena, upTo(items.length));
  rate(host, { ranking, ratings, ...asked }, { item, ...one });
  return lists;
}

/** The best items of every user; for unknown users the most popular ones. */
export async function recommend(
  session: Session,
  trained: TrainedModel,
  { users: asked, top, leastRatings }: RecommendRequest,
): Promise<readonly Recommendations[]> {
  const { items } = factsOf(trained);
  const isRated = await ratedUsers(session, trained);
  const newcomers = asked.flatMap(({ ratings = [] }) => (ratings.length > 0 ? [ratings] : []));
  const isKnown = ({ user, ratings = [] }: (typeof asked)[number]) =>
    ratings.length === 0 && user >= 0 && isRated(user);
  const guests = { known: asked.filter(isKnown).map(({ user }) => user), newcomers };
  let [place, next] = [0, guests.known.length];
  const users = asked.map((one) => {
    const { known, ratings = [] } = one;
    if (ratings.length === 0) return { user: isKnown(one) ? place++ : -1, known };
    return { user: next++, known: [...known, ...ratings.map(({ item }) => item)] };
  });
  const { arena } = session.host;
  const { marks, counts } = await rareItems(session, trained, leastRatings);
  const most = Math.min(top, items);
  const own = { size: items, rare: marks, users: users.filter(({ user }) => user >= 0), top: most };
  const lists = await searchAll(session, trained, own, guests);
  const strangers = users.filter(({ user }) => user < 0);
  const left = strangers.reduce((high, { known }) => Math.max(high, known.length), 0);
  const liked =
    strangers.length > 0
      ? bestLiked(session, trained, { marks, counts, top: Math.min(items, top + left) })
      : [];
  let found = 0;
  return users.map(({ user, known }) => {
    if (user < 0) {
      const leftOut = new Set(known);
      return { known: false, items: liked.filter(({ item }) => !leftOut.has(item)).slice(0, top) };
    }
    const k = found++;
    const count = arena.i32[lists.counts / 4 + k]!;
    const at = lists.found + k * foundBytes(most);
    return { known: true, items: foundAt(arena, at, most, count) };
  });
}

/**
 * Finds the most similar items for each requested item, best first. The score is the cosine similarity of their
 * factors. Items with a score of 0 or less are unrelated or opposite, and are left out.
 */
export async function itemsAlike(
  session: Session,
  trained: TrainedModel,
  { items: asked, top, leastRatings }: AlikeRequest,
): Promise<readonly (readonly Recommended[])[]> {
  const { arena, kernels } = session.host;
  const factors = rankingFactors(trained);
  const rowBytes = rowBytesOf(factors);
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
  const { marks } = await rareItems(session, trained, leastRatings);
  const most = Math.min(top, factors.items);
  const found = arena.allocate(foundBytes(most) + 16);
  return asked.map((item) => {
    const before = arena.u8[marks + item]!;
    arena.u8[marks + item] = 1;
    const own = rows + item * rowBytes;
    const count = kernels.mf_top(factors.items, rowBytes, most, marks, own, rows, found);
    arena.u8[marks + item] = before;
    return foundAt(arena, found, most, count).filter(({ score }) => score > 0);
  });
}
