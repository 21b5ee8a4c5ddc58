// Ranking metrics at the end of a training with a test set, computed for one part of the users at a time: ranking.ts.
import { readInteger } from '../../../engine/memory/address.ts';
import { viewRecord } from '../../core/solver/buffers.ts';
import { choiceRowBytes } from './choice-sizes.ts';
import { getRatings } from './layout.ts';
import { forEachSegment } from './chunks.ts';
import { viewCounts } from './prepare.ts';
import type { MfContext, MfScheduler } from './context.ts';
import {
  sortByPopularity,
  sampleEvenly,
  likedThreshold,
  rankingTopK,
  rankCells,
  rankedUserLimit,
  rankUsers,
} from './ranking.ts';
import { readDescriptor } from './rows/layout.ts';
import { partBitmapAddress } from './rows/needed-rows.ts';
import { openPart } from './rows/prepare.ts';
import type { RowsContext } from './rows/context.ts';
import { partRange, virtualUserBase, contiguousRowsAddress } from './shards.ts';

/** Returns the items that a user has rated in the training data. */
type KnownItemsLookup = (users: readonly number[]) => (user: number) => ArrayLike<number>;

/** Writes the row indices of the items to the buffer `popular`, the most popular first. */
export function writePopularItems(ctx: MfScheduler): void {
  const { itemRank, popular } = ctx.buffers;
  popular.set(sortByPopularity(viewCounts(ctx, 'item')).map((item) => itemRank[item]!));
  ctx.shareArray(popular);
}

/** Adds up the parts' sums in order, and shares the totals with all hosts. */
export function sumRankingMetrics(ctx: MfScheduler): void {
  const { ranks, ranking } = ctx.buffers;
  ranking.fill(0);
  ranks.forEach((value, cell) => (ranking[cell % rankCells]! += value));
  ctx.shareArray(ranking);
}

/** Calls `visit` with the user's and the item's row index for every test rating of the part that counts as liked. */
function forEachLiked(
  ctx: MfContext,
  part: number,
  visit: (user: number, item: number) => void,
): void {
  const { i32, f32 } = ctx.arena;
  const { userRank, itemRank } = ctx.buffers;
  const minRating = likedThreshold(getRatings(ctx), ctx.options.implicit);
  forEachSegment(ctx, 'test', part, ({ count, user: users, item: items, value }) => {
    for (let j = 0; j < count; j++) {
      const [user, item] = [i32[users / 4 + j]!, i32[items / 4 + j]!];
      if (user < 0 || item < 0 || !(f32[value / 4 + j]! >= minRating)) continue;
      visit(userRank[user]!, itemRank[item]!);
    }
  });
}

/** Samples about `maxUsers` users of the part, and maps each to their liked items, in user order. */
function sampleLikedItems(
  ctx: MfContext,
  part: number,
  maxUsers: number,
): ReadonlyMap<number, Set<number>> {
  const users = new Set<number>();
  forEachLiked(ctx, part, (user) => users.add(user));
  const sampled = sampleEvenly(
    [...users].sort((a, b) => a - b),
    maxUsers,
  );
  const liked = new Map(sampled.map((user) => [user, new Set<number>()]));
  forEachLiked(ctx, part, (user, item) => liked.get(user)?.add(item));
  return liked;
}

/** Ranks items for the users of a part. Uses the choice factors, or the main factors for implicit feedback. */
function rankPart(ctx: MfContext, part: number, lookUpKnown: KnownItemsLookup): void {
  const { kernels, arena, state, options } = ctx;
  const { items } = getRatings(ctx);
  const { grid, rowBytes: factorRowBytes } = state.shape;
  const isImplicit = options.implicit;
  const rowBytes = isImplicit ? factorRowBytes : choiceRowBytes(ctx);
  const rows = virtualUserBase(ctx, part, { name: isImplicit ? 'users' : 'userChoices', rowBytes });
  const likedByUser = sampleLikedItems(ctx, part, rankedUserLimit(items, isImplicit) / grid);
  const known = lookUpKnown([...likedByUser.keys()]);
  const ranker = {
    kernels,
    arena,
    k: rankingTopK,
    items,
    rowBytes,
    itemRows: contiguousRowsAddress(ctx, isImplicit ? 'items' : 'itemChoices'),
    popular: ctx.buffers.popular,
    work: ctx.scratch.at,
    poll: () => ctx.poll(),
  };
  const users = Array.from(likedByUser, ([user, liked]) => {
    return { row: rows + user * rowBytes, liked, known: known(user) };
  });
  const sums = viewRecord(ctx.buffers.ranks, part, rankCells);
  sums.set(rankUsers(ranker, users));
  ctx.shareArray(sums);
}

/** `rankPart` for sgd, which stores a part's ratings in chunks. */
export function rankGridPart(ctx: MfContext, part: number): void {
  rankPart(ctx, part, (users) => {
    const items = new Map(users.map((user) => [user, [] as number[]]));
    forEachSegment(ctx, 'train', part, ({ count, user, item }) => {
      const { i32 } = ctx.arena;
      for (let j = 0; j < count; j++) items.get(i32[user / 4 + j]!)?.push(i32[item / 4 + j]!);
    });
    return (user) => items.get(user)!;
  });
}

/** `rankPart` for als and ccd, which store a part's ratings sorted by user. */
export function rankRowsPart(ctx: RowsContext, part: number): void {
  const { arena, kernels, state } = ctx;
  const { first } = partRange(ctx, 'user', part);
  const { starts, ids } = readDescriptor(ctx, openPart(ctx, 'user', part));
  const neededMask = partBitmapAddress(ctx, 'user', part);
  const { items } = getRatings(ctx);
  // On several hosts, `ids` index only the items that this host needs. This builds the map to global row indices.
  const scratch = state.scratchPool.acquire(
    16 + (neededMask === 0 ? 0 : 4 * kernels.mf_needed(items, neededMask)),
  );
  if (neededMask !== 0) {
    kernels.mf_near_rows(0, items, 4, 4, neededMask, ctx.buffers.itemRank.byteOffset, scratch.at);
  }
  rankPart(ctx, part, () => (user) => {
    const startAddress = starts + 4 * (user - first);
    const [from, to] = [readInteger(arena, startAddress), readInteger(arena, startAddress + 4)];
    const itemIds = arena.i32.subarray(ids / 4 + from, ids / 4 + to);
    return neededMask === 0 ? itemIds : itemIds.map((index) => arena.i32[scratch.at / 4 + index]!);
  });
  state.scratchPool.release(scratch);
}
