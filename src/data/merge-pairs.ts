// Merges repeated ratings of one item by the same user. Implicit feedback is summed. For explicit ratings the latest
// counts, or the mean if there are no times. Ratings from files and from arrays both go through here.
//
//   count ─▶ for some users at a time: first ─▶ merge, if pairs are repeated ─▶ idle ─▶ facts
//
// Users are processed in batches, sized so that their arrays fit into memory and are not much larger than the caches.
import type { Range } from '../base/ranges.ts';
import { allocateCleared, type Arena } from '../engine/memory/arena.ts';
import type { Kernels } from '../engine/memory/signatures.ts';
import type { RatingBlock, Ratings } from '../engine/dataset/dataset.ts';
import {
  baseColumns,
  allocateRatingReader,
  type Column,
} from '../engine/dataset/rows/rating-reader.ts';
import { maxBy, minBy, sumBy } from '../base/lists.ts';
import { callParseKernel } from './parse/thread.ts';

/** Ways to merge repeated ratings. The index is the kernel's `how` argument. */
const mergeModes = ['sum', 'mean', 'latest'] as const;
export type MergeMode = (typeof mergeModes)[number];

/** Bytes of the block descriptor that kernels read, and of a rating's index. */
export const lineBytes = 20;
const firstBytes = 4;
/** Bytes of accumulators per rating: one f64 for 'sum', two for 'mean' and 'latest'. */
const sumBytes = (mode: MergeMode | undefined) =>
  mode === undefined ? 0 : mode === 'sum' ? 8 : 16;
/**
 * Maximum ratings per batch: a quarter of all ratings, but at least 2^24. Larger batches would take memory and save no
 * time. Smaller ones would be slower, since every batch reads all blocks.
 */
const maxBatchRatings = (count: number) => Math.max(1 << 24, count / 4);
/** Maximum bytes that the arrays for `count` ratings take. */
export const estimateMergeBytes = (count: number): number =>
  Math.min(count, maxBatchRatings(count)) * (firstBytes + sumBytes('mean'));
/** Smallest sum that counts as positive. If purchases have returns, pairs with a smaller sum are dropped. */
const MIN_POSITIVE_SUM = 1e-30;
/** Users that one call of a kernel handles. */
const USERS_PER_CALL = 4096;

type MergeContext = { readonly arena: Arena; readonly kernels: Kernels };

/** The ratings after merging, one for each pair. */
export type MergedRatings = Pick<Ratings, 'blocks' | 'count' | 'mean' | 'minimum' | 'maximum'> & {
  /** Number of ratings that repeat an earlier pair. */
  readonly repeated: number;
  /** Number of pairs dropped because their values sum to 0 or less: the purchases were returned. */
  readonly returned: number;
};

export type MergeOptions = {
  readonly data: Pick<Ratings, 'users' | 'items' | 'blocks' | 'spill' | 'minimum'>;
  /** Undefined: repeated pairs are refused. */
  readonly mode: MergeMode | undefined;
  /** Bytes that arrays of ratings may take. */
  readonly capacity?: number | undefined;
};

export type MergeResult = {
  /** Counts of users and items that have ratings. The model may have more rows, since gaps in integer ids get rows. */
  readonly seen: Pick<Ratings, 'users' | 'items'>;
  /** Absent if each pair had one rating. */
  readonly merged?: MergedRatings;
};

/** Writes the descriptor of a block that is in memory to `line`. */
export function describeBlock(arena: Arena, line: number, block: RatingBlock): void {
  const { count, user, item, value, time = 0 } = block;
  arena.i32.set([count, user, item, value, time], line / 4);
}

/** Returns `each`, a loop over the blocks. For every block it calls `poll`, and writes its descriptor to `line`. */
function createBlockIterator(
  { arena }: MergeContext,
  data: MergeOptions['data'],
  poll: () => void,
) {
  const reader = allocateRatingReader(arena, data);
  const line = arena.allocate(lineBytes);
  const counts = data.blocks.map(({ count }) => count);
  const each = (columns: readonly Column[], use: () => void, writesBack = false) => {
    for (const [i, block] of data.blocks.entries()) {
      poll();
      const read = reader.read({ ...block, count: counts[i]! }, columns);
      describeBlock(arena, line, read);
      use();
      if (!writesBack) continue;
      counts[i] = arena.i32[line / 4]!;
      reader.write(block, { ...read, count: counts[i] });
    }
  };
  return { line, counts, each };
}

export type BlockStats = Readonly<Record<'count' | 'sum' | 'minimum' | 'maximum', number>>;

/** Statistics of the block that `line` describes. `cells`: 16 bytes of scratch memory. */
export function measureBlock(
  { arena, kernels }: MergeContext,
  line: number,
  cells: number,
): BlockStats {
  arena.f64[cells / 8] = 0;
  arena.f32.set([Infinity, -Infinity], cells / 4 + 2);
  kernels.pairs_facts(line, cells);
  const [minimum = 0, maximum = 0] = arena.f32.subarray(cells / 4 + 2);
  return { count: arena.i32[line / 4]!, sum: arena.f64[cells / 8]!, minimum, maximum };
}

/** Statistics of the merged ratings, from those of all blocks in file order. `before`: the count before merging. */
export function summarizeMerge(
  blocks: readonly BlockStats[],
  { before, repeated }: Readonly<Record<'before' | 'repeated', number>>,
): Omit<MergedRatings, 'blocks'> {
  const remaining = blocks.filter((block) => block.count > 0);
  const count = sumBy(remaining, (block) => block.count);
  return {
    count,
    mean: sumBy(remaining, ({ sum }) => sum) / count,
    minimum: minBy(remaining, ({ minimum }) => minimum),
    maximum: maxBy(remaining, ({ maximum }) => maximum),
    repeated,
    returned: before - repeated - count,
  };
}

export const resizeBlocks = (blocks: readonly RatingBlock[], counts: readonly number[]) =>
  blocks.map((block, i): RatingBlock => ({ ...block, count: counts[i]! }));

export type RangeMerge = {
  /** Number of ratings that remain in each block. */
  readonly counts: readonly number[];
  /** False if no rating was written. */
  readonly isChanged: boolean;
  readonly repeated: number;
  /** Number of users of the range that have ratings. */
  readonly ratedUsers: number;
  /** Address of an i32 for each item, which is 0 unless one of these users has rated it. */
  readonly marks: number;
};

/** Merges the pairs of a range of users, in place (assembly/parse/repeated.ts). Other users' ratings stay as they are. */
export function mergeUserRange(
  context: MergeContext,
  { data, mode, capacity = Infinity, range }: MergeOptions & { readonly range: Range },
  poll: () => void,
): RangeMerge | 'refused' {
  const { arena, kernels } = context;
  const { users, items } = data;
  const { line, counts, each } = createBlockIterator(context, data, poll);
  const [cursors, marks] = [
    allocateCleared(arena, (users + 1) * 4),
    allocateCleared(arena, items * 4),
  ];
  each(['user'], () => kernels.pairs_count(line, cursors));
  const size = range.last - range.first;
  const ratedUsers = size - kernels.i32_count(size, 0, cursors + 4 + range.first * 4);
  kernels.pairs_starts(users, cursors);
  const starts = arena.u32.slice(cursors / 4, cursors / 4 + users + 1);
  // The kernels take a user's first entry from the cursor of the previous user, which they expect at its end.
  if (range.first > 0) arena.u32[cursors / 4 + range.first - 1] = starts[range.first]!;
  const all = starts[range.last]! - starts[range.first]!;
  const ranges = splitUsers(
    starts,
    range,
    Math.min(maxBatchRatings(all), capacity / (firstBytes + sumBytes(mode))),
  );
  const maxRatings = maxBy(ranges, ({ last, base }) => starts[last]! - base, 0);
  const first = arena.allocate(maxRatings * firstBytes);
  // Purchases with returns have negative values. Pairs whose sum is not positive are dropped.
  const hasReturns = mode === 'sum' && data.minimum < 0;
  const timed = mode === 'latest' ? (['time'] as const) : [];
  let [repeated, sums, others] = [0, 0, 0];
  for (const { first: from, last: to, base } of ranges) {
    each(['user', 'item'], () => kernels.pairs_place(line, from, to, base, cursors, first));
    const before = repeated;
    for (let user = from; user < to; user += USERS_PER_CALL) {
      repeated += kernels.pairs_mark(
        user,
        Math.min(to, user + USERS_PER_CALL),
        base,
        cursors,
        marks,
        first,
      );
    }
    if (repeated === before && !hasReturns) continue;
    if (mode === undefined) return 'refused';
    sums ||= arena.allocate(maxRatings * 8);
    others ||= mode === 'sum' ? 0 : arena.allocate(maxRatings * 8);
    const how = mergeModes.indexOf(mode);
    const args = { block: line, from, to, base, how, cursors, first, sums, others };
    kernels.pairs_turn(from, to, base, cursors);
    each(['user', 'value', ...timed], () => callParseKernel({ kernels }, 'pairs_add', args));
    kernels.pairs_turn(from, to, base, cursors);
    const least = hasReturns ? MIN_POSITIVE_SUM : -Infinity;
    // Times are moved with the remaining ratings, since later batches of users need them.
    each(
      [...baseColumns, ...timed],
      () => callParseKernel({ kernels }, 'pairs_keep', { ...args, least }),
      true,
    );
  }
  return { counts, isChanged: sums !== 0, repeated, ratedUsers, marks };
}

/** Combines the ratings of each pair into one, in place. The caller releases the memory that this takes. */
export function mergePairs(
  context: MergeContext,
  options: MergeOptions,
  poll = () => {},
): MergeResult | 'refused' {
  const { data } = options;
  const range = { first: 0, last: data.users };
  const result = mergeUserRange(context, { ...options, range }, poll);
  if (result === 'refused') return result;
  const { counts, isChanged, repeated, ratedUsers, marks } = result;
  const items = data.items - context.kernels.i32_count(data.items, 0, marks);
  const seen = { users: ratedUsers, items };
  if (!isChanged) return { seen };
  const blocks = resizeBlocks(data.blocks, counts).filter(({ count }) => count > 0);
  const { line, each } = createBlockIterator(context, { ...data, blocks }, poll);
  const cells = context.arena.allocate(16);
  const stats: BlockStats[] = [];
  each(['value'], () => stats.push(measureBlock(context, line, cells)));
  const before = sumBy(data.blocks, ({ count }) => count);
  return { seen, merged: { blocks, ...summarizeMerge(stats, { before, repeated }) } };
}

/**
 * Splits a range of users into ranges with at most `maxRatings` ratings each. A user with more ratings is alone in a range.
 * `starts`: index of each user's first rating.
 */
function splitUsers(
  starts: Uint32Array,
  users: Range,
  maxRatings: number,
): (Range & { readonly base: number })[] {
  const ranges = [];
  let { first } = users;
  for (let last = first + 1; last <= users.last; last++) {
    const base = starts[first]!;
    if (last < users.last && starts[last + 1]! - base <= maxRatings) continue;
    ranges.push({ first, last, base });
    first = last;
  }
  return ranges;
}

const modeDescriptions: Readonly<Record<MergeMode, string>> = {
  sum: 'their values are summed',
  mean: 'their ratings are averaged',
  latest: 'the latest rating is used',
};

/** Notes about merged pairs and about pairs that are left out. */
export function describeMerge(
  { repeated, returned }: MergedRatings,
  mode: MergeMode,
): readonly string[] {
  const what = repeated === 1 ? 'rating repeats' : 'ratings repeat';
  const pairs = returned === 1 ? 'pair is' : 'pairs are';
  return [
    ...(repeated > 0 ? [`${repeated} ${what} a user-item pair: ${modeDescriptions[mode]}`] : []),
    ...(returned > 0 ? [`${returned} ${pairs} dropped: all purchases were returned`] : []),
  ];
}
