// Assigns each column of wide sparse rows to one partition, its owner (spread.ts), and renumbers the rows' entries:
//
//   mark    a bitmap of the columns that a partition's rows use ──▶ all hosts
//   share   each column gets an owner among the partitions that use it; column counts by owner ──▶ all hosts
import type { Samples } from '../../../data/dataset.ts';
import type { PushContext, Setup } from '../../../program/program.ts';
import { call } from '../../call.ts';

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

/** Entries per kernel call: about a millisecond of work. */
const chunkEntries = 1 << 19;

/** Calls `use` for each run of entries that are contiguous in memory. */
function eachRun(ctx: Push, { directory, count }: Rows, use: (at: number, count: number) => void) {
  const { u32 } = ctx.arena;
  let [at, size] = [0, 0];
  const end = () => {
    ctx.poll();
    if (size > 0) use(at, size);
  };
  for (let row = 0; row < count; row++) {
    const entry = directory / 4 + row * 4;
    const from = u32[entry]!;
    if (from !== at + size * 4 || size >= chunkEntries) {
      end();
      [at, size] = [from, 0];
    }
    size += u32[entry + 2]!;
  }
  end();
}

const marksOf = (ctx: Push, partition: number): number =>
  ctx.buffer(marksBuffer) + partition * wordsOf(ctx.data) * 4;

/** Marks the columns of a partition's rows, for all hosts. */
export function markColumns(ctx: Push, partition: number, rows: Rows): void {
  const bytes = wordsOf(ctx.data) * 4;
  const marks = marksOf(ctx, partition);
  ctx.arena.wipe(marks, bytes);
  eachRun(ctx, rows, (at, count) => void ctx.kernels.occurring_mark(count, at, marks));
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

/** Points the directory at a copy of the column indices, mapped to positions in `seen`. The data is not modified. */
function renumber(
  ctx: Push,
  rows: Rows,
  { marks, before, places, to }: Readonly<Record<'marks' | 'before' | 'places' | 'to', number>>,
): void {
  const { arena, kernels } = ctx;
  let next = to;
  eachRun(ctx, rows, (at, count) => {
    arena.copy(next, at, count * 4);
    kernels.occurring_number(count, next, marks, before);
    kernels.i32_remap(count, places, next, next);
    next += count * 4;
  });
  next = to;
  for (let entry = rows.directory / 4; entry < rows.directory / 4 + rows.count * 4; entry += 4) {
    arena.u32[entry] = next;
    next += arena.u32[entry + 2]! * 4;
  }
}

const total = (counts: Int32Array): number => counts.reduce((sum, count) => sum + count, 0);

/**
 * Scratch of `shareOne`. `before`: the count of marked columns before each word of marks. `places`: each marked column's
 * new index. `common` and `next` have a number for each partition.
 */
type Scratch = Readonly<Record<'before' | 'places' | 'common' | 'next', Int32Array>>;

function shareOne(ctx: Push, partition: number, rows: Rows, scratch: Scratch): void {
  const { arena, kernels, partitions } = ctx;
  const [before, places] = [scratch.before.byteOffset, scratch.places.byteOffset];
  const { common, next } = scratch;
  const words = wordsOf(ctx.data);
  const all = { words, partitions, partition, marks: ctx.buffer(marksBuffer) };
  const taken = ctx.buffer('counts') + partition * partitions * 4;
  arena.wipe(taken, partitions * 4);
  call(ctx, 'owners_count', { ...all, taken, common: common.fill(0).byteOffset });
  ctx.share('counts', partition * partitions * 4, partitions * 4);

  let entries = 0;
  eachRun(ctx, rows, (_, count) => void (entries += count));
  const [own, shared] = [countOf(ctx, partition, partition), total(common)];
  const ids = ctx.pieces('numbers').make(partition, (own + shared + entries) * 4);
  next.set(next.map((_, owner) => startOf(ctx, partition, owner)));
  common.set(common.map((_, p) => own + total(common.subarray(0, p))));
  const lists = { next: next.byteOffset, listed: common.byteOffset };
  call(ctx, 'owners_place', { ...all, ...lists, places, ids });
  const marks = marksOf(ctx, partition);
  kernels.occurring_count(words, marks, before);
  renumber(ctx, rows, { marks, before, places, to: ids + (own + shared) * 4 });
}

/** Assigns owners to the columns of the partitions `own`, and renumbers the entries. All hosts must have the marks. */
export function shareColumns(
  ctx: Push,
  own: readonly number[],
  rowsOf: (partition: number) => Rows,
): void {
  const words = wordsOf(ctx.data);
  const before = ctx.array('i32', words);
  const counts = own.map((p) =>
    ctx.kernels.occurring_count(words, marksOf(ctx, p), before.byteOffset),
  );
  const places = ctx.array('i32', Math.max(0, ...counts));
  const [common, next] = [ctx.array('i32', ctx.partitions), ctx.array('i32', ctx.partitions)];
  for (const p of own) shareOne(ctx, p, rowsOf(p), { before, places, common, next });
}
