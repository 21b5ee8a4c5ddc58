// Assigns each column of wide sparse rows to one partition, its owner (spread.ts), and renumbers the rows' entries:
//
//   mark    a bitmap of the columns that a partition's rows use ──▶ all hosts
//   share   each column gets an owner among the partitions that use it; column counts by owner ──▶ all hosts
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { PushContext, Setup } from '../../../engine/program/program.ts';
import { call } from '../../core/parallel/call.ts';

/** The context of a push, whatever its program is. */
export type Push = Pick<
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

/** A partition's rows: the address of their directory (assembly/data.ts), and their count. */
type Rows = { readonly directory: number; readonly count: number };

const marksBuffer = 'out';
const wordsOf = (data: unknown): number => Math.ceil((data as Samples).columns / 32);

/**
 * `marks`: each partition's bitmap of the columns that it uses. `counts`: a partition's number of columns, by owner.
 * Every host holds all bitmaps, 2 bytes per column. To save memory, they share a buffer with the final result.
 */
export function spreadBuffers({ data, partitions }: Pick<Setup<unknown>, 'data' | 'partitions'>) {
  return {
    marks: { name: marksBuffer, bytes: partitions * wordsOf(data) * 4 },
    counts: { name: 'counts', bytes: partitions ** 2 * 4 },
  };
}

/**
 * Rows, entries and words of marks per kernel call: about a millisecond of work. V8 optimizes a kernel only between
 * calls, so one long call would also stay slow.
 */
const chunks = { rows: 1 << 12, entries: 1 << 18, words: 1 << 13 } as const;

/** Calls `use` for consecutive ranges of `count` things. */
function inChunks(ctx: Push, count: number, most: number, use: (range: Range) => void): void {
  for (let first = 0; first < count; first += most) {
    ctx.poll();
    use({ first, last: Math.min(count, first + most) });
  }
}

/** Points the directory at a copy of the column indices, the piece `entries`. So the data is never modified. */
function copyEntries(ctx: Push, partition: number, { directory, count }: Rows): void {
  const { kernels } = ctx;
  let out = ctx.pieces('entries').make(partition, kernels.directory_entries(count, directory) * 4);
  inChunks(ctx, count, chunks.rows, ({ first, last }) => {
    kernels.directory_gather(last - first, directory + first * 16, out);
    out += kernels.directory_entries(last - first, directory + first * 16) * 4;
  });
}

/** Calls `use` for runs of a partition's copied entries. */
function eachRun(ctx: Push, partition: number, use: (count: number, at: number) => void): void {
  const entries = ctx.pieces('entries');
  inChunks(ctx, entries.bytes(partition) / 4, chunks.entries, ({ first, last }) =>
    use(last - first, entries.at(partition) + first * 4),
  );
}

const marksOf = (ctx: Push, partition: number): number =>
  ctx.buffer(marksBuffer) + partition * wordsOf(ctx.data) * 4;

/** Marks the columns of a partition's rows, for all hosts. */
export function markColumns(ctx: Push, partition: number, rows: Rows): void {
  const bytes = wordsOf(ctx.data) * 4;
  const marks = marksOf(ctx, partition);
  ctx.arena.wipe(marks, bytes);
  copyEntries(ctx, partition, rows);
  eachRun(ctx, partition, (count, at) => void ctx.kernels.occurring_mark(count, at, marks));
  ctx.share(marksBuffer, partition * bytes, bytes);
}

export type Counting = Pick<Push, 'arena' | 'buffer' | 'partitions'>;

/** Number of columns that partition `of` uses and `owner` owns. */
export const countOf = (
  { arena, buffer, partitions }: Counting,
  of: number,
  owner: number,
): number => arena.i32[buffer('counts') / 4 + of * partitions + owner]!;

/** Index at which `owner`'s columns start in `seen` and `summed` of partition `of`. Its own columns come first. */
export function startOf(ctx: Counting, of: number, owner: number): number {
  if (of === owner) return 0;
  let start = countOf(ctx, of, of);
  for (let p = 0; p < owner; p++) if (p !== of) start += countOf(ctx, of, p);
  return start;
}

/** Index at which the values from partition `of` start, among all that are sent to `owner`. */
export function givenFrom(ctx: Counting, owner: number, of: number): number {
  let start = 0;
  for (let p = 0; p < of; p++) if (p !== owner) start += countOf(ctx, p, owner);
  return start;
}

const total = (counts: Int32Array): number => counts.reduce((sum, count) => sum + count, 0);

/**
 * Scratch of `shareOne`. `before`: the count of marked columns before each word of marks. `places`: each marked column's
 * new index. `common` and `next` have a number for each partition.
 */
type Scratch = Readonly<Record<'before' | 'places' | 'common' | 'next', Int32Array>>;

function shareOne(ctx: Push, partition: number, scratch: Scratch): void {
  const { arena, kernels, partitions } = ctx;
  const [before, places] = [scratch.before.byteOffset, scratch.places.byteOffset];
  const { common, next } = scratch;
  const words = wordsOf(ctx.data);
  const all = { words, partitions, partition, marks: ctx.buffer(marksBuffer) };
  const taken = ctx.buffer('counts') + partition * partitions * 4;
  arena.wipe(taken, partitions * 4);
  common.fill(0);
  inChunks(ctx, words, chunks.words, (range) =>
    call(ctx, 'owners_count', { ...range, ...all, taken, common: common.byteOffset }),
  );
  ctx.share('counts', partition * partitions * 4, partitions * 4);

  const [own, shared] = [countOf(ctx, partition, partition), total(common)];
  const ids = ctx.pieces('numbers').make(partition, (own + shared) * 4);
  next.set(next.map((_, owner) => startOf(ctx, partition, owner)));
  common.set(common.map((_, p) => own + total(common.subarray(0, p))));
  const lists = { next: next.byteOffset, listed: common.byteOffset };
  const marks = marksOf(ctx, partition);
  kernels.occurring_count(words, marks, before);
  inChunks(ctx, words, chunks.words, (range) => {
    const from = places + scratch.before[range.first]! * 4;
    call(ctx, 'owners_place', { ...range, ...all, ...lists, places: from, ids });
  });
  eachRun(ctx, partition, (count, at) => {
    kernels.occurring_number(count, at, marks, before);
    kernels.i32_remap(count, places, at, at);
  });
}

/** Assigns owners to the columns of the partitions `own`, and renumbers the entries. All hosts must have the marks. */
export function shareColumns(ctx: Push, own: readonly number[]): void {
  const words = wordsOf(ctx.data);
  const before = ctx.array('i32', words);
  const counts = own.map((p) =>
    ctx.kernels.occurring_count(words, marksOf(ctx, p), before.byteOffset),
  );
  const places = ctx.array('i32', Math.max(0, ...counts));
  const [common, next] = [ctx.array('i32', ctx.partitions), ctx.array('i32', ctx.partitions)];
  for (const p of own) shareOne(ctx, p, { before, places, common, next });
}
