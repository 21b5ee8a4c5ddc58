// Assigns each column of wide sparse rows to one partition, its owner (sharded-vectors.ts), and renumbers the rows' entries:
//
//   mark    a bitmap of the columns that a partition's rows use ──▶ all hosts
//   share   each column gets an owner among the partitions that use it; column counts by owner ──▶ all hosts
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { PushContext, Setup } from '../../../engine/program/program.ts';
import { call } from '../../core/parallel/call.ts';

/** The context of a push, whatever its program is. */
export type ShardContext = Pick<
  PushContext<unknown, unknown>,
  | 'arena'
  | 'array'
  | 'buffer'
  | 'data'
  | 'hosts'
  | 'kernels'
  | 'partitions'
  | 'pieces'
  | 'poll'
  | 'send'
  | 'share'
  | 'worker'
  | 'workers'
>;

/** A partition's rows: the address of their row index (assembly/data.ts), and their count. */
type Rows = { readonly directory: number; readonly count: number };

const marksBuffer = 'out';
const countBitmapWords = (data: unknown): number => Math.ceil((data as Samples).columns / 32);

/**
 * `marks`: each partition's bitmap of the columns that it uses. `counts`: a partition's number of columns, by owner.
 * Every host holds all bitmaps, 2 bytes per column. To save memory, they share a buffer with the final result.
 */
export function listOwnershipBuffers({
  data,
  partitions,
}: Pick<Setup<unknown>, 'data' | 'partitions'>) {
  return {
    marks: { name: marksBuffer, bytes: partitions * countBitmapWords(data) * 4 },
    counts: { name: 'counts', bytes: partitions ** 2 * 4 },
  };
}

/**
 * Rows, entries and words of marks per kernel call: about a millisecond of work. V8 optimizes a kernel only between
 * calls, so one long call would also stay slow.
 */
const chunkSizes = { rows: 1 << 12, entries: 1 << 18, words: 1 << 13 } as const;

/** Calls `use` for consecutive ranges of `count` items. */
function forEachChunk(
  ctx: ShardContext,
  count: number,
  chunkSize: number,
  use: (range: Range) => void,
): void {
  for (let first = 0; first < count; first += chunkSize) {
    ctx.poll();
    use({ first, last: Math.min(count, first + chunkSize) });
  }
}

/** Points the row index at a copy of the column indices, the piece `entries`. So the data is never modified. */
function copyEntries(ctx: ShardContext, partition: number, { directory, count }: Rows): void {
  const { kernels } = ctx;
  let out = ctx.pieces('entries').make(partition, kernels.directory_entries(count, directory) * 4);
  forEachChunk(ctx, count, chunkSizes.rows, ({ first, last }) => {
    kernels.directory_gather(last - first, directory + first * 16, out);
    out += kernels.directory_entries(last - first, directory + first * 16) * 4;
  });
}

/** Calls `use` for chunks of a partition's copied entries. */
function forEachEntryChunk(
  ctx: ShardContext,
  partition: number,
  use: (count: number, at: number) => void,
): void {
  const entries = ctx.pieces('entries');
  forEachChunk(ctx, entries.bytes(partition) / 4, chunkSizes.entries, ({ first, last }) =>
    use(last - first, entries.at(partition) + first * 4),
  );
}

const bitmapAddress = (ctx: ShardContext, partition: number): number =>
  ctx.buffer(marksBuffer) + partition * countBitmapWords(ctx.data) * 4;

/** Marks the columns of a partition's rows, for all hosts. */
export function markColumns(ctx: ShardContext, partition: number, rows: Rows): void {
  const bytes = countBitmapWords(ctx.data) * 4;
  const marks = bitmapAddress(ctx, partition);
  ctx.arena.wipe(marks, bytes);
  copyEntries(ctx, partition, rows);
  forEachEntryChunk(
    ctx,
    partition,
    (count, at) => void ctx.kernels.occurring_mark(count, at, marks),
  );
  ctx.share(marksBuffer, partition * bytes, bytes);
}

export type CountContext = Pick<ShardContext, 'arena' | 'buffer' | 'partitions'>;

/** Number of columns that partition `user` uses and `owner` owns. */
export const countOwnedColumns = (
  { arena, buffer, partitions }: CountContext,
  user: number,
  owner: number,
): number => arena.i32[buffer('counts') / 4 + user * partitions + owner]!;

/** Index at which `owner`'s columns start in `seen` and `summed` of partition `user`. Its own columns come first. */
export function ownerOffset(ctx: CountContext, user: number, owner: number): number {
  if (user === owner) return 0;
  let start = countOwnedColumns(ctx, user, user);
  for (let p = 0; p < owner; p++) if (p !== user) start += countOwnedColumns(ctx, user, p);
  return start;
}

/** Index at which the values from partition `user` start, among all that are sent to `owner`. */
export function inboxOffset(ctx: CountContext, owner: number, user: number): number {
  let start = 0;
  for (let p = 0; p < user; p++) if (p !== owner) start += countOwnedColumns(ctx, p, owner);
  return start;
}

const sumCounts = (counts: Int32Array): number => counts.reduce((sum, count) => sum + count, 0);

/**
 * Scratch of `assignPartitionOwners`. `before`: the count of marked columns before each word of marks. `places`: each marked column's
 * new index. `common` and `next` have a number for each partition.
 */
type Scratch = Readonly<Record<'before' | 'places' | 'common' | 'next', Int32Array>>;

function assignPartitionOwners(ctx: ShardContext, partition: number, scratch: Scratch): void {
  const { arena, kernels, partitions } = ctx;
  const [before, places] = [scratch.before.byteOffset, scratch.places.byteOffset];
  const { common, next } = scratch;
  const words = countBitmapWords(ctx.data);
  const bitmapArgs = { words, partitions, partition, marks: ctx.buffer(marksBuffer) };
  const ownedCounts = ctx.buffer('counts') + partition * partitions * 4;
  arena.wipe(ownedCounts, partitions * 4);
  common.fill(0);
  forEachChunk(ctx, words, chunkSizes.words, (range) =>
    call(ctx, 'owners_count', {
      ...range,
      ...bitmapArgs,
      taken: ownedCounts,
      common: common.byteOffset,
    }),
  );
  ctx.share('counts', partition * partitions * 4, partitions * 4);

  const [ownedCount, shared] = [countOwnedColumns(ctx, partition, partition), sumCounts(common)];
  const ids = ctx.pieces('numbers').make(partition, (ownedCount + shared) * 4);
  next.set(next.map((_, owner) => ownerOffset(ctx, partition, owner)));
  common.set(common.map((_, p) => ownedCount + sumCounts(common.subarray(0, p))));
  const lists = { next: next.byteOffset, listed: common.byteOffset };
  const marks = bitmapAddress(ctx, partition);
  kernels.occurring_count(words, marks, before);
  forEachChunk(ctx, words, chunkSizes.words, (range) => {
    const from = places + scratch.before[range.first]! * 4;
    call(ctx, 'owners_place', { ...range, ...bitmapArgs, ...lists, places: from, ids });
  });
  forEachEntryChunk(ctx, partition, (count, at) => {
    kernels.occurring_number(count, at, marks, before);
    kernels.i32_remap(count, places, at, at);
  });
}

/** Assigns owners to the columns of the local partitions, and renumbers the entries. All hosts must have the marks. */
export function assignColumnOwners(ctx: ShardContext, localPartitions: readonly number[]): void {
  const words = countBitmapWords(ctx.data);
  const before = ctx.array('i32', words);
  const counts = localPartitions.map((p) =>
    ctx.kernels.occurring_count(words, bitmapAddress(ctx, p), before.byteOffset),
  );
  const places = ctx.array('i32', Math.max(0, ...counts));
  const [common, next] = [ctx.array('i32', ctx.partitions), ctx.array('i32', ctx.partitions)];
  for (const p of localPartitions) assignPartitionOwners(ctx, p, { before, places, common, next });
}
