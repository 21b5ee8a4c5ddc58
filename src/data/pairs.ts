// Merges repeated ratings of one item by the same user. Implicit feedback is summed. For explicit ratings the latest
// counts, or the mean if there are no times. Ratings from files and from arrays both go through here.
//
//   count ─▶ for some users at a time: first ─▶ merge, if pairs are repeated ─▶ idle ─▶ facts
//
// Users are processed in batches, sized so that their arrays fit into memory and are not much larger than the caches.
import type { Range } from '../base/ranges.ts';
import { allocateCleared, type Arena } from '../engine/memory/arena.ts';
import type { Kernels } from '../engine/memory/signatures.ts';
import type { Ratings } from '../engine/dataset/dataset.ts';
import { triple, ownRatingReader, type Column } from '../engine/dataset/rows/rating-reader.ts';
import { mostOf, sumOf } from '../base/lists.ts';
import { call } from './parse/thread.ts';

/** Ways to merge repeated ratings. The index is the kernel's `how` argument. */
const ways = ['sum', 'mean', 'latest'] as const;
export type Way = (typeof ways)[number];

/** Bytes of the block descriptor that kernels read, and of a rating's index. */
const lineBytes = 20;
const firstBytes = 4;
/** Bytes of accumulators per rating: one f64 for 'sum', two for 'mean' and 'latest'. */
const sumBytes = (way: Way | undefined) => (way === undefined ? 0 : way === 'sum' ? 8 : 16);
/**
 * Maximum ratings per batch: a quarter of all ratings, but at least 2^24. Larger batches would take memory and save no
 * time. Smaller ones would be slower, since every batch reads all blocks.
 */
const atOnce = (count: number) => Math.max(1 << 24, count / 4);
/** Most bytes that the arrays for `count` ratings take. */
export const pairsBytes = (count: number): number =>
  Math.min(count, atOnce(count)) * (firstBytes + sumBytes('mean'));
/** Smallest sum that counts as positive. If purchases have returns, pairs with a smaller sum are dropped. */
const leastCount = 1e-30;
/** Users that one call of a kernel handles. */
const callUsers = 4096;

type Tools = { readonly arena: Arena; readonly kernels: Kernels };

/** The ratings after merging, one for each pair. */
export type Merged = Pick<Ratings, 'blocks' | 'count' | 'mean' | 'minimum' | 'maximum'> & {
  /** Number of ratings that repeat an earlier pair. */
  readonly repeated: number;
  /** Number of pairs dropped because their values sum to 0 or less: the purchases were returned. */
  readonly returned: number;
};

/** Arguments of `mergePairs`. */
export type Pairs = {
  readonly data: Pick<Ratings, 'users' | 'items' | 'blocks' | 'spill' | 'minimum'>;
  /** Undefined: repeated pairs are refused. */
  readonly way: Way | undefined;
  /** Bytes that arrays of ratings may take. */
  readonly room?: number | undefined;
};

/** The outcome of merging. */
export type Paired = {
  /** Counts of users and items that have ratings. The model may have more rows, since gaps in integer ids get rows. */
  readonly seen: Pick<Ratings, 'users' | 'items'>;
  /** Absent where each pair had one rating. */
  readonly merged?: Merged;
};

/** Returns `each`, a loop over the blocks. For every block it calls `poll`, and writes its descriptor to `line`. */
function openPasses({ arena }: Tools, data: Pairs['data'], poll: () => void) {
  const reader = ownRatingReader(arena, data);
  const line = arena.allocate(lineBytes);
  const counts = data.blocks.map(({ count }) => count);
  const each = (columns: readonly Column[], use: () => void, changes = false) => {
    for (const [i, block] of data.blocks.entries()) {
      poll();
      const {
        count,
        user,
        item,
        value,
        time = 0,
      } = reader.read({ ...block, count: counts[i]! }, columns);
      arena.i32.set([count, user, item, value, time], line / 4);
      use();
      if (!changes) continue;
      counts[i] = arena.i32[line / 4]!;
      reader.write(block, { count: counts[i], user, item, value, ...(time !== 0 && { time }) });
    }
  };
  return { line, counts, each };
}

/**
 * Combines the ratings of each pair into one, in place (assembly/parse/repeated.ts). The caller releases the memory
 * that this takes.
 */
export function mergePairs(
  tools: Tools,
  { data, way, room = Infinity }: Pairs,
  poll = () => {},
): Paired | 'refused' {
  const { arena, kernels } = tools;
  const { users, items } = data;
  const { line, counts, each } = openPasses(tools, data, poll);
  const all = sumOf(counts);
  const [cursors, marks] = [
    allocateCleared(arena, (users + 1) * 4),
    allocateCleared(arena, items * 4),
  ];
  each(['user'], () => kernels.pairs_count(line, cursors));
  const idle = kernels.i32_count(users, 0, cursors + 4);
  kernels.pairs_starts(users, cursors);
  const starts = arena.u32.slice(cursors / 4, cursors / 4 + users + 1);
  const ranges = rangesOf(starts, Math.min(atOnce(all), room / (firstBytes + sumBytes(way))));
  const most = mostOf(ranges, ({ last, base }) => starts[last]! - base);
  const first = arena.allocate(most * firstBytes);
  // Purchases with returns have negative values. Pairs whose sum is not positive are dropped.
  const hasReturns = way === 'sum' && data.minimum < 0;
  const timed = way === 'latest' ? (['time'] as const) : [];
  let [repeated, sums, others] = [0, 0, 0];
  for (const { first: from, last: to, base } of ranges) {
    each(['user', 'item'], () => kernels.pairs_place(line, from, to, base, cursors, first));
    const before = repeated;
    for (let user = from; user < to; user += callUsers) {
      repeated += kernels.pairs_mark(
        user,
        Math.min(to, user + callUsers),
        base,
        cursors,
        marks,
        first,
      );
    }
    if (repeated === before && !hasReturns) continue;
    if (way === undefined) return 'refused';
    sums ||= arena.allocate(most * 8);
    others ||= way === 'sum' ? 0 : arena.allocate(most * 8);
    const how = ways.indexOf(way);
    const own = { block: line, from, to, base, how, cursors, first, sums, others };
    kernels.pairs_turn(from, to, base, cursors);
    each(['user', 'value', ...timed], () => call({ kernels }, 'pairs_add', own));
    kernels.pairs_turn(from, to, base, cursors);
    const least = hasReturns ? leastCount : -Infinity;
    // Times are moved with the remaining ratings, since later batches of users need them.
    each([...triple, ...timed], () => call({ kernels }, 'pairs_keep', { ...own, least }), true);
  }
  const seen = { users: users - idle, items: items - kernels.i32_count(items, 0, marks) };
  if (sums === 0) return { seen };
  const facts = allocateCleared(arena, 16);
  arena.f32.set([Infinity, -Infinity], facts / 4 + 2);
  each(['value'], () => kernels.pairs_facts(line, facts));
  const left = data.blocks.map(({ time: _, ...block }, i) => ({ ...block, count: counts[i]! }));
  const count = sumOf(counts);
  const [minimum = 0, maximum = 0] = arena.f32.subarray(facts / 4 + 2);
  const values = { count, mean: arena.f64[facts / 8]! / count, minimum, maximum };
  const blocks = left.filter((block) => block.count > 0);
  return { seen, merged: { blocks, ...values, repeated, returned: all - repeated - count } };
}

/**
 * Splits the users into ranges with at most `most` ratings each. A user with more ratings is alone in a range.
 * `starts`: index of each user's first rating.
 */
function rangesOf(starts: Uint32Array, most: number): (Range & { readonly base: number })[] {
  const users = starts.length - 1;
  const ranges = [];
  let first = 0;
  for (let last = 1; last <= users; last++) {
    const base = starts[first]!;
    if (last < users && starts[last + 1]! - base <= most) continue;
    ranges.push({ first, last, base });
    first = last;
  }
  return ranges;
}

const told: Readonly<Record<Way, string>> = {
  sum: 'their values are summed up',
  mean: 'each has the mean of its ratings',
  latest: 'the latest rating counts',
};

/** Notes about merged pairs and about pairs that are left out. */
export function mergedNotes({ repeated, returned }: Merged, way: Way): readonly string[] {
  const what = repeated === 1 ? 'rating repeats' : 'ratings repeat';
  const pairs = returned === 1 ? 'pair is' : 'pairs are';
  return [
    ...(repeated > 0 ? [`${repeated} ${what} a pair of user and item: ${told[way]}`] : []),
    ...(returned > 0
      ? [`${returned} ${pairs} left out: all that was bought has been returned`]
      : []),
  ];
}
