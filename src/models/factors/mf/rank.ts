// Ranking metrics at the end of a training with a test set, computed for one part of the users at a time: ranking.ts.
import { readInteger } from '../../../engine/memory/address.ts';
import type { Scheduler } from '../../core/parallel/parts.ts';
import { choiceBytes } from './choice-sizes.ts';
import { ratingsOf, type MfOptions } from './layout.ts';
import { countsOf, segments, testSegments } from './prepare.ts';
import type { MfContext } from './context.ts';
import {
  byPopularity,
  evenly,
  likedFrom,
  offered,
  rankCells,
  rankedUsers,
  rankUsers,
} from './ranking.ts';
import { readLine } from './rows/layout.ts';
import { needsOf } from './rows/near.ts';
import { openPart } from './rows/prepare.ts';
import type { RowsContext } from './rows/context.ts';
import { partRange, placeOfAll, shownAt } from './spread.ts';

/** Returns the items that a user has rated in the training data. */
type Known = (users: readonly number[]) => (user: number) => ArrayLike<number>;

/** Writes the row indices of the items to the buffer `popular`, the most popular first. */
export function orderPopular(ctx: Scheduler<MfOptions>): void {
  const { items } = ratingsOf(ctx);
  const cells = (at: number) => ctx.arena.i32.subarray(at / 4, at / 4 + items);
  const places = cells(ctx.buffer('itemRank'));
  const order = byPopularity(cells(countsOf(ctx).item));
  cells(ctx.buffer('popular')).set(order.map((item) => places[item]!));
  ctx.share('popular', 0, items * 4);
}

/** Adds up the parts' sums in order, and shares the totals with all hosts. */
export function sumRanks(ctx: Scheduler<MfOptions>, grid: number): void {
  const { f64 } = ctx.arena;
  const [parts, all] = [ctx.buffer('ranks') / 8, ctx.buffer('ranking') / 8];
  f64.fill(0, all, all + rankCells);
  for (let cell = 0; cell < grid * rankCells; cell++) {
    f64[all + (cell % rankCells)]! += f64[parts + cell]!;
  }
  ctx.share('ranking', 0, rankCells * 8);
}

/** Calls `each` with the user's and the item's row index for every test rating of the part that counts as liked. */
function eachLiked(ctx: MfContext, part: number, each: (user: number, item: number) => void): void {
  const { i32, f32 } = ctx.arena;
  const [userRank, itemRank] = [ctx.buffer('userRank') / 4, ctx.buffer('itemRank') / 4];
  const least = likedFrom(ratingsOf(ctx), ctx.options.implicit);
  testSegments(ctx, part, ({ count, user: users, item: items, value }) => {
    for (let j = 0; j < count; j++) {
      const [user, item] = [i32[users / 4 + j]!, i32[items / 4 + j]!];
      if (user < 0 || item < 0 || !(f32[value / 4 + j]! >= least)) continue;
      each(i32[userRank + user]!, i32[itemRank + item]!);
    }
  });
}

/** Samples about `most` users of the part, and maps each to their liked items, in user order. */
function likedOf(ctx: MfContext, part: number, most: number): ReadonlyMap<number, Set<number>> {
  const users = new Set<number>();
  eachLiked(ctx, part, (user) => users.add(user));
  const asked = evenly(
    [...users].sort((a, b) => a - b),
    most,
  );
  const liked = new Map(asked.map((user) => [user, new Set<number>()]));
  eachLiked(ctx, part, (user, item) => liked.get(user)?.add(item));
  return liked;
}

/** Ranks items for the users of a part. Uses the choice factors, or the main factors for implicit feedback. */
function rankPart(ctx: MfContext, part: number, knownOf: Known): void {
  const { kernels, arena, state, options } = ctx;
  const { items } = ratingsOf(ctx);
  const { grid, rowBytes: own } = state.shape;
  const isCount = options.implicit;
  const rowBytes = isCount ? own : choiceBytes(ctx);
  const rows = placeOfAll(ctx, part, { name: isCount ? 'users' : 'userChoices', rowBytes });
  const asked = likedOf(ctx, part, rankedUsers(items, isCount) / grid);
  const known = knownOf([...asked.keys()]);
  const popular = ctx.buffer('popular') / 4;
  const offer = {
    kernels,
    arena,
    k: offered,
    items,
    rowBytes,
    itemRows: shownAt(ctx, isCount ? 'items' : 'itemChoices'),
    popular: arena.i32.subarray(popular, popular + items),
    work: ctx.scratch.at,
    poll: () => ctx.poll(),
  };
  const users = Array.from(asked, ([user, liked]) => {
    return { row: rows + user * rowBytes, liked, known: known(user) };
  });
  const bytes = rankCells * 8;
  arena.f64.set(rankUsers(offer, users), (ctx.buffer('ranks') + part * bytes) / 8);
  ctx.share('ranks', part * bytes, bytes);
}

/** `rankPart` for sgd, which stores a part's ratings in chunks. */
export function rankGridPart(ctx: MfContext, part: number): void {
  rankPart(ctx, part, (users) => {
    const items = new Map(users.map((user) => [user, [] as number[]]));
    segments(ctx, part, ({ count, user, item }) => {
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
  const { starts, ids } = readLine(ctx, openPart(ctx, 'user', part));
  const needs = needsOf(ctx, 'user', part);
  const { items } = ratingsOf(ctx);
  // On several hosts, `ids` index only the items that this host needs. This builds the map to global row indices.
  const room = state.rooms.take(16 + (needs === 0 ? 0 : 4 * kernels.mf_needed(items, needs)));
  if (needs !== 0) {
    kernels.mf_near_rows(0, items, 4, 4, needs, ctx.buffer('itemRank'), room.at);
  }
  rankPart(ctx, part, () => (user) => {
    const own = starts + 4 * (user - first);
    const [from, to] = [readInteger(arena, own), readInteger(arena, own + 4)];
    const found = arena.i32.subarray(ids / 4 + from, ids / 4 + to);
    return needs === 0 ? found : found.map((place) => arena.i32[room.at / 4 + place]!);
  });
  state.rooms.give(room);
}
