// Ranking metrics of a saved or trained model, in a run of their own: see ranking.ts. Each partition ranks items for
// some of the users.
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { ownRatingReader } from '../../../engine/dataset/rows/rating-reader.ts';
import { defineProgram, type PartitionWork } from '../../../engine/program/program.ts';
import type { RankingRequest, Session, TrainedModel } from '../../core/model.ts';
import type { Metrics } from '../../core/options.ts';
import { runHere, sumsBytes, totalsOf } from '../../core/run.ts';
import { placeCounts } from './counts.ts';
import { ratingsOf } from './layout.ts';
import { factsOf, leastLiked, packRows, rankingFactors, rowBytesOf } from './packed.ts';
import {
  byPopularity,
  evenly,
  offerBytes,
  rankCells,
  rankedUsers,
  rankingMetrics,
  rankUsers,
} from './ranking.ts';
import { placeIntegers } from '../../../engine/memory/integer-arrays.ts';

/** Byte offsets of the users' rows and lists, in the order of the users, and of the items' rows. */
type MfRankOptions = {
  readonly k: number;
  readonly rowBytes: number;
  readonly userRows: number;
  readonly itemRows: number;
  /** items × i32, the most popular first. */
  readonly popular: number;
  /** End offsets of the lists, and the concatenated lists. Each user has two: liked items, then known items. */
  readonly ends: number;
  readonly lists: number;
  readonly users: number;
};

export const mfRank = defineProgram<MfRankOptions, PartitionWork, number>({
  name: 'mf-rank',
  tables: () => [],
  clocks: () => 1,
  buffers: ({ partitions }) => [{ name: 'sums', bytes: partitions * sumsBytes }],
  start: (ctx) => ctx.arena.allocate(offerBytes(ratingsOf(ctx).items, ctx.options.k) + 64),
  push(ctx, { partition }) {
    const { kernels, arena, options, state: work } = ctx;
    const { items } = ratingsOf(ctx);
    const { i32 } = arena;
    const list = (index: number) => {
      const ends = options.ends / 4 + index;
      const from = index === 0 ? 0 : i32[ends - 1]!;
      return i32.subarray(options.lists / 4 + from, options.lists / 4 + i32[ends]!);
    };
    const own = [];
    for (let i = partition; i < options.users; i += ctx.partitions) {
      const row = options.userRows + i * options.rowBytes;
      own.push({ row, liked: new Set(list(2 * i)), known: list(2 * i + 1) });
    }
    const popular = i32.subarray(options.popular / 4, options.popular / 4 + items);
    const { k, rowBytes, itemRows } = options;
    const room = { kernels, arena, work, poll: () => ctx.poll() };
    const sums = rankUsers({ ...room, k, items, itemRows, rowBytes, popular }, own);
    arena.f64.set(sums, (ctx.buffer('sums') + partition * sumsBytes) / 8);
  },
});

/** Calls `each` for every rating of at least `least` whose user and item the model has. */
function eachPair(
  { host: { arena } }: Session,
  data: Ratings,
  least: number,
  each: (user: number, item: number) => void,
): void {
  const { i32, f32 } = arena;
  const mark = arena.mark();
  const reader = ownRatingReader(arena, data);
  for (const block of data.blocks) {
    const { count, user: users, item: items, value } = reader.read(block);
    for (let j = 0; j < count; j++) {
      const [user, item] = [i32[users / 4 + j]!, i32[items / 4 + j]!];
      if (user >= 0 && item >= 0 && f32[value / 4 + j]! >= least) each(user, item);
    }
  }
  arena.release(mark);
}

/** For each user in `users` the items with a rating of at least `least`. */
function itemsOf(
  session: Session,
  data: Ratings,
  { least, users }: { readonly least: number; readonly users: readonly number[] },
): readonly (readonly number[])[] {
  const found = new Map(users.map((user) => [user, [] as number[]]));
  eachPair(session, data, least, (user, item) => found.get(user)?.push(item));
  return [...found.values()];
}

/** Items by descending count of training ratings. Older models lack the counts, so `seen` is counted instead. */
async function popularOf(session: Session, trained: TrainedModel, seen: Ratings) {
  const { items } = factsOf(trained);
  const { i32 } = session.host.arena;
  const { itemRatings } = trained.facts as { readonly itemRatings?: string };
  if (itemRatings !== undefined) {
    const at = (await placeCounts(session, trained, items)) / 4;
    return byPopularity(i32.subarray(at, at + items));
  }
  const counts = new Int32Array(items);
  eachPair(session, seen, -Infinity, (_, item) => (counts[item]! += 1));
  return byPopularity(counts);
}

/** Compares recommendations with liked items; `seen` has the ratings that the model was trained on. */
export async function rankHere(
  session: Session,
  trained: TrainedModel,
  { data, seen, top: k }: RankingRequest<Ratings>,
): Promise<Metrics> {
  const facts = factsOf(trained);
  const least = leastLiked(trained);
  const fans = new Set<number>();
  eachPair(session, data, least, (user) => fans.add(user));
  const users = evenly(
    [...fans].sort((a, b) => a - b),
    rankedUsers(facts.items, false),
  );
  const liked = itemsOf(session, data, { least, users });
  const known = itemsOf(session, seen, { least: -Infinity, users });
  const lists = users.flatMap((_, i) => [liked[i]!, known[i]!]);
  const { arena } = session.host;
  let end = 0;
  const factors = rankingFactors(trained);
  const options: MfRankOptions = {
    k: Math.min(k, facts.items),
    rowBytes: rowBytesOf(factors),
    userRows: packRows(session, trained, 'user', { factors, only: users }),
    itemRows: packRows(session, trained, 'item', { factors }),
    popular: placeIntegers(arena, await popularOf(session, trained, seen)),
    ends: placeIntegers(
      arena,
      lists.map((list) => (end += list.length)),
    ),
    lists: placeIntegers(arena, lists.flat()),
    users: users.length,
  };
  const done = await runHere(session, mfRank, { data, options });
  return rankingMetrics(totalsOf(session, done, rankCells), k);
}
