// Searches the top items of users, and predicts their ratings (assembly/models/mf-top.ts). One user is searched in the
// calling thread. Several are searched by a program of three clocks, which finds the same lists:
//
//   0   one partition sorts the items by norm
//   1   each partition quantizes some items
//   2   each partition searches some blocks of users
import { splitRange } from '../../../base/ranges.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { padToPanels, quantizedBytes } from '../../../engine/memory/bindings/linalg/quantized.ts';
import type { PartitionWork, Setup } from '../../../engine/program/program.ts';
import { sortWorkBytes, topUsersWorkBytes } from '../../../engine/memory/bindings/models/mf-top.ts';
import type { ScoredItem, Session } from '../../core/model.ts';
import { runLocal } from '../../core/train/run.ts';
import { f32, i32, u8, viewRecord, callKernel } from '../../core/solver/buffers.ts';
import { type TypedPushContext, defineTypedProgram } from '../../core/solver/typed-program.ts';
import { predictRatings, type Scorer } from './predict.ts';

export type ItemSearch = {
  readonly itemCount: number;
  /** items × u8: 1 for items that are not recommended. */
  readonly marks: number;
  /** Length of a list; at most `itemCount`. */
  readonly top: number;
};

/** Packed factor rows: `ranking` for ranking the items, `ratings` for predicting ratings. */
export type Scorers = {
  readonly ranking: Pick<Scorer, 'rowBytes' | 'users' | 'items'>;
  readonly ratings: Scorer;
};

/** Reads a list of up to `top` items (i32) and their scores (f32). The item −1 ends a shorter list. */
export function readList(
  { i32, f32 }: Arena,
  items: number,
  scores: number,
  top: number,
): ScoredItem[] {
  const list: ScoredItem[] = [];
  for (let i = 0; i < top && i32[items / 4 + i]! >= 0; i++) {
    list.push({ item: i32[items / 4 + i]!, score: f32[scores / 4 + i]! });
  }
  return list;
}

/** The items with the largest dot products with the row at `user`, and these products. */
export function scanItems(
  { arena, kernels }: Pick<Session['host'], 'arena' | 'kernels'>,
  { itemCount, marks, top }: ItemSearch,
  { rowBytes, user, items }: Readonly<Record<'rowBytes' | 'user' | 'items', number>>,
): ScoredItem[] {
  const list = arena.allocate(top * 8);
  const count = kernels.mf_top(itemCount, rowBytes, top, marks, user, items, list);
  return readList(arena, list, list + top * 4, count);
}

type TopOptions = ItemSearch &
  Scorers & {
    readonly userCount: number;
    /** Addresses of the users' excluded items: `starts` and `known` of mf_top_users. */
    readonly starts: number;
    readonly known: number;
  };

/** Users that share one pass over the items. */
const blockUsers = 64;

const topBuffers = ({ options: { itemCount, userCount, top, ranking } }: Setup<TopOptions>) => ({
  sorting: u8(sortWorkBytes(itemCount, ranking.rowBytes)),
  sorted: i32(1),
  order: i32(itemCount),
  steps: f32(padToPanels(itemCount)),
  panels: u8(padToPanels(itemCount) * quantizedBytes(ranking.rowBytes / 4)),
  items: i32(userCount * top),
  scores: f32(userCount * top),
});

/** Addresses of a thread's work memory, and of the user index of each entry in a block's lists. */
type ThreadState = { readonly work: number; readonly owners: number };
type Ctx = TypedPushContext<TopOptions, ThreadState, ReturnType<typeof topBuffers>>;

function searchBlock(ctx: Ctx, first: number, count: number): void {
  const { arena, buffers, options, state } = ctx;
  const { ranking, ratings, top } = options;
  const items = viewRecord(buffers.items, first, top).byteOffset;
  const scores = viewRecord(buffers.scores, first, top).byteOffset;
  const block = {
    count,
    n: buffers.sorted[0]!,
    rowBytes: ranking.rowBytes,
    most: top,
    users: ranking.users + first * ranking.rowBytes,
    rows: ranking.items,
    starts: options.starts + first * 4,
    known: options.known,
    items,
    scores,
    work: state.work,
  };
  callKernel(ctx, 'mf_top_users', block, buffers);
  const owners = state.owners / 4;
  for (let u = 0; u < count; u++)
    arena.i32.fill(first + u, owners + u * top, owners + (u + 1) * top);
  const pairs = { count: count * top, user: state.owners, item: items, value: 0 };
  predictRatings(ctx, ratings, pairs, { out: scores, sums: 0 });
}

export const mfRecommend = defineTypedProgram({
  name: 'mf-recommend',
  tables: () => [],
  clocks: () => 3,
  hostLockstep: () => true,
  buffers: topBuffers,
  start: ({ arena, options: { ranking, top, userCount } }) => ({
    work: arena.allocate(topUsersWorkBytes(blockUsers, ranking.rowBytes)),
    owners: arena.allocate(Math.min(blockUsers, userCount) * top * 4),
  }),
  push(ctx, { partition, clock }: PartitionWork) {
    const { buffers, kernels, options, partitions } = ctx;
    const { rowBytes, items: rows } = options.ranking;
    const { sorted } = buffers;
    if (clock === 0) {
      if (partition > 0) return;
      const { itemCount, marks } = options;
      const [order, work] = [buffers.order.byteOffset, buffers.sorting.byteOffset];
      sorted[0] = kernels.mf_sort_items(itemCount, rowBytes, marks, rows, order, work);
    } else if (clock === 1) {
      const { first, last } = splitRange(sorted[0]!, partitions, partition);
      const { work } = ctx.state;
      callKernel(ctx, 'mf_quantize_items', { first, last, rowBytes, rows, work }, buffers);
    } else {
      const { first, last } = splitRange(options.userCount, partitions, partition);
      for (let user = first; user < last; user += blockUsers) {
        ctx.poll();
        searchBlock(ctx, user, Math.min(blockUsers, last - user));
      }
    }
  },
});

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

/** Copies lists of integers to the arena, one after the other. `starts`: their offsets, and the end of the last. */
function allocateLists(arena: Arena, lists: readonly ArrayLike<number>[]) {
  const starts = arena.allocate((lists.length + 1) * 4);
  const known = arena.allocate(lists.reduce((sum, list) => sum + list.length, 0) * 4);
  let end = 0;
  arena.i32[starts / 4] = 0;
  lists.forEach((list, i) => {
    arena.i32.set(list, known / 4 + end);
    end += list.length;
    arena.i32[starts / 4 + i + 1] = end;
  });
  return { starts, known };
}

/**
 * Searches the lists of all packed users on the host's threads. `excluded`: the items that each must not get. Returns a
 * function that reads a user's list, with predicted ratings as scores.
 */
export async function searchUsers(
  session: Session,
  search: ItemSearch & Scorers,
  excluded: readonly ArrayLike<number>[],
): Promise<(user: number) => ScoredItem[]> {
  const { arena, threads } = session.host;
  const { itemCount, top, ranking } = search;
  const userCount = excluded.length;
  const data: Ratings = { ...noRatings, users: userCount, items: itemCount };
  const options: TopOptions = { userCount, ...search, ...allocateLists(arena, excluded) };
  const stepNs = (userCount * itemCount * ranking.rowBytes) / 128;
  const run = await runLocal(session, mfRecommend, { data, partitions: threads, options, stepNs });
  const [items, scores] = [run.buffers.items.byteOffset, run.buffers.scores.byteOffset];
  return (user) => readList(arena, items + user * top * 4, scores + user * top * 4, top);
}
