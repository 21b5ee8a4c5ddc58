// Ranking metrics of a saved or trained model, in a separate run: see ranking.ts. Each partition ranks items for
// some of the users.
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { allocateRatingReader } from '../../../engine/dataset/rows/rating-reader.ts';
import type { PartitionWork, Setup } from '../../../engine/program/program.ts';
import type { RankingRequest, Session, TrainedModel } from '../../core/model.ts';
import type { Metrics } from '../../core/options/options.ts';
import { runLocal } from '../../core/train/run.ts';
import { partitionSums, viewSums, addPartitionSums } from '../../core/solver/buffers.ts';
import { defineTypedProgram } from '../../core/solver/typed-program.ts';
import { loadItemCounts } from './counts.ts';
import { gatherFromShards, packUserRows } from './gather.ts';
import { getRatings } from './layout.ts';
import {
  getMfFacts,
  minLikedRating,
  packRows,
  rankingFactors,
  packedRowBytes,
  type MfFacts,
} from './packed.ts';
import {
  sortByPopularity,
  sampleEvenly,
  rankerBytes,
  rankCells,
  rankedUserLimit,
  rankingMetrics,
  rankUsers,
} from './ranking.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';

/** Byte offsets of the users' rows and lists, in the order of the users, and of the items' rows. */
type MfRankOptions = {
  readonly k: number;
  readonly rowBytes: number;
  readonly userRows: number;
  readonly itemRows: number;
  /** items × i32, the most popular first. */
  readonly itemsByPopularity: number;
  /** End offsets of the lists, and the concatenated lists. Each user has two: liked items, then known items. */
  readonly listEnds: number;
  readonly lists: number;
  readonly users: number;
};

export const mfRank = defineTypedProgram({
  name: 'mf-rank',
  tables: () => [],
  clocks: () => 1,
  buffers: ({ partitions }: Setup<MfRankOptions>) => ({ sums: partitionSums(partitions) }),
  start: (ctx) => ctx.arena.allocate(rankerBytes(getRatings(ctx).items, ctx.options.k) + 64),
  push(ctx, { partition }: PartitionWork) {
    const { kernels, arena, options, state: work } = ctx;
    const { items } = getRatings(ctx);
    const { i32 } = arena;
    const list = (index: number) => {
      const ends = options.listEnds / 4 + index;
      const from = index === 0 ? 0 : i32[ends - 1]!;
      return i32.subarray(options.lists / 4 + from, options.lists / 4 + i32[ends]!);
    };
    const rankedUsers = [];
    for (let i = partition; i < options.users; i += ctx.partitions) {
      const row = options.userRows + i * options.rowBytes;
      rankedUsers.push({ row, liked: new Set(list(2 * i)), known: list(2 * i + 1) });
    }
    const popular = i32.subarray(
      options.itemsByPopularity / 4,
      options.itemsByPopularity / 4 + items,
    );
    const { k, rowBytes, itemRows } = options;
    const tools = { kernels, arena, work, poll: () => ctx.poll() };
    const sums = rankUsers({ ...tools, k, items, itemRows, rowBytes, popular }, rankedUsers);
    viewSums(ctx.buffers.sums, partition).set(sums);
  },
});

/** Calls `visit` for every rating of at least `minRating` whose user and item the model has. */
function forEachPair(
  { host: { arena } }: Session,
  data: Ratings,
  minRating: number,
  visit: (user: number, item: number) => void,
): void {
  const { i32, f32 } = arena;
  const mark = arena.mark();
  const reader = allocateRatingReader(arena, data);
  for (const block of data.blocks) {
    const { count, user: users, item: items, value } = reader.read(block);
    for (let j = 0; j < count; j++) {
      const [user, item] = [i32[users / 4 + j]!, i32[items / 4 + j]!];
      if (user >= 0 && item >= 0 && f32[value / 4 + j]! >= minRating) visit(user, item);
    }
  }
  arena.release(mark);
}

/** For each user in `users` the items with a rating of at least `minRating`. */
async function listUserItems(
  session: Session,
  data: Ratings,
  { minRating, users }: { readonly minRating: number; readonly users: readonly number[] },
): Promise<readonly (readonly number[])[]> {
  const [slots, own] = [new Int32Array(data.users).fill(-1), users.map((): number[] => [])];
  users.forEach((user, slot) => (slots[user] = slot));
  forEachPair(session, data, minRating, (user, item) => {
    if (slots[user]! >= 0) own[slots[user]!]!.push(item);
  });
  const shards = await gatherFromShards(session, data, own);
  return users.map((_, i) => shards.flatMap((lists) => lists[i]!));
}

/** A sample of the users who like an item of `data`, each with those items and with its items in `seen`. */
export async function selectRankedUsers(
  session: Session,
  { data, seen }: Omit<RankingRequest<Ratings>, 'top'>,
  { minRating, limit }: { readonly minRating: number; readonly limit: number },
) {
  const usersWithLikes = new Set<number>();
  forEachPair(session, data, minRating, (user) => usersWithLikes.add(user));
  const candidates = await gatherFromShards(session, data, [...usersWithLikes]);
  const users = sampleEvenly(
    [...new Set(candidates.flat())].sort((a, b) => a - b),
    limit,
  );
  const liked = await listUserItems(session, data, { minRating, users });
  const known = await listUserItems(session, seen, { minRating: -Infinity, users });
  return users.map((user, i) => ({ user, liked: liked[i]!, known: known[i]! }));
}

/** Items by descending count of training ratings. Older models lack the counts, so `seen` is counted instead. */
async function listPopularItems(session: Session, trained: TrainedModel<MfFacts>, seen: Ratings) {
  const { items } = getMfFacts(trained);
  const { i32 } = session.host.arena;
  const { itemRatings } = trained.facts;
  if (itemRatings !== undefined) {
    const at = (await loadItemCounts(session, trained, items)) / 4;
    return sortByPopularity(i32.subarray(at, at + items));
  }
  const counts = new Int32Array(items);
  forEachPair(session, seen, -Infinity, (_, item) => (counts[item]! += 1));
  return sortByPopularity(counts);
}

/** Compares recommendations with liked items; `seen` has the ratings that the model was trained on. */
export async function evaluateRanking(
  session: Session,
  trained: TrainedModel<MfFacts>,
  { data, seen, top: k }: RankingRequest<Ratings>,
): Promise<Metrics> {
  const facts = getMfFacts(trained);
  const sample = { minRating: minLikedRating(trained), limit: rankedUserLimit(facts.items, false) };
  const ranked = await selectRankedUsers(session, { data, seen }, sample);
  const users = ranked.map(({ user }) => user);
  const lists = ranked.flatMap(({ liked, known }) => [liked, known]);
  const { arena } = session.host;
  let end = 0;
  const factors = rankingFactors(trained);
  const options: MfRankOptions = {
    k: Math.min(k, facts.items),
    rowBytes: packedRowBytes(factors),
    userRows: await packUserRows(session, trained, { factors, only: users }),
    itemRows: packRows(session, trained, 'item', { factors }),
    itemsByPopularity: allocateIntegers(arena, await listPopularItems(session, trained, seen)),
    listEnds: allocateIntegers(
      arena,
      lists.map((list) => (end += list.length)),
    ),
    lists: allocateIntegers(arena, lists.flat()),
    users: users.length,
  };
  const { buffers } = await runLocal(session, mfRank, { data, options });
  return rankingMetrics(addPartitionSums(buffers.sums, rankCells), k);
}
