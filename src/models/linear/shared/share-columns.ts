// Assigns each column of wide sparse rows to one partition, its owner (spread.ts), and renumbers the rows' entries:
//
//   mark    a bitmap of the columns that a partition's rows use ──▶ all hosts
//   share   each column gets an owner among the partitions that use it; column counts by owner ──▶ all hosts
import type { Samples } from '../../../data/dataset.ts';
import type { PushContext, Setup } from '../../../program/program.ts';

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

/** Picks a column's owner among the partitions that use it. A hash of the column spreads the ownership evenly. */
function ownerOf(words: Uint32Array, bit: number, column: number): number {
  let users = 0;
  for (let p = 0; p < words.length; p++) if ((words[p]! & bit) !== 0) users += 1;
  let left = ((column * 40_503) >>> 4) % users;
  let owner = 0;
  while ((words[owner]! & bit) === 0 || left-- > 0) owner += 1;
  return owner;
}

/** The column of the lowest set bit in a word of marks. */
const lowest = (word: number, bits: number): number => word * 32 + 31 - Math.clz32(bits & -bits);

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

/**
 * Finds the owners of the columns that other partitions use too: `both` ← their bitmap, `owners` ← their owners in
 * order. Returns two counts per other partition p: `taken`, the columns that p owns, and `common`, the columns that
 * this partition owns and p uses.
 */
function shareOut(ctx: Push, partition: number, both: Int32Array, owners: Int32Array) {
  const { arena, partitions } = ctx;
  const taken = new Int32Array(partitions);
  const common = new Int32Array(partitions);
  const words = new Uint32Array(partitions);
  const marks = arena.u32.subarray(ctx.buffer(marksBuffer) / 4);
  let next = 0;
  for (let word = 0; word < both.length; word++) {
    const own = marks[partition * both.length + word]!;
    if (own === 0) continue;
    let others = 0;
    for (let p = 0; p < partitions; p++) {
      words[p] = marks[p * both.length + word]!;
      if (p !== partition) others |= words[p]!;
    }
    both[word] = own & others;
    for (let left = own & others; left !== 0; left &= left - 1) {
      const bit = left & -left;
      const owner = ownerOf(words, bit, lowest(word, left));
      owners[next++] = owner;
      if (owner !== partition) taken[owner]! += 1;
      else for (let p = 0; p < partitions; p++) if ((words[p]! & bit) !== 0) common[p]! += 1;
    }
  }
  common[partition] = 0;
  return { taken, common };
}

const total = (counts: Int32Array): number => counts.reduce((sum, count) => sum + count, 0);

/** Scratch of `shareOne`: the count of marked columns before each word of marks, and each marked column's new index. */
type Scratch = { readonly before: number; readonly places: Int32Array };

function shareOne(ctx: Push, partition: number, rows: Rows, { before, places }: Scratch): void {
  const { arena, kernels, partitions } = ctx;
  const { i32 } = arena;
  const words = wordsOf(ctx.data);
  const marks = marksOf(ctx, partition);
  const all = kernels.occurring_count(words, marks, before);
  const [both, owners] = [new Int32Array(words), new Int32Array(all)];
  const { taken, common } = shareOut(ctx, partition, both, owners);
  const own = all - total(taken);
  taken[partition] = own;
  i32.set(taken, ctx.buffer('counts') / 4 + partition * partitions);
  ctx.share('counts', partition * partitions * 4, partitions * 4);

  let entries = 0;
  eachRun(ctx, rows, (_, count) => void (entries += count));
  const shared = total(common);
  const ids = ctx.pieces('numbers').make(partition, (own + shared + entries) * 4) / 4;
  const lists = common.map((_, p) => ids + own + total(common.subarray(0, p)));
  const next = common.map((_, owner) => startOf(ctx, partition, owner));
  const words32 = arena.u32.subarray(ctx.buffer(marksBuffer) / 4);
  let [column, met] = [0, 0];
  for (let word = 0; word < words; word++) {
    for (let left = words32[partition * words + word]!; left !== 0; left &= left - 1) {
      const bit = left & -left;
      const isCommon = (both[word]! & bit) !== 0;
      const owner = isCommon ? owners[met++]! : partition;
      const place = next[owner]!++;
      places[column++] = place;
      if (owner !== partition) continue;
      i32[ids + place] = lowest(word, left);
      for (let p = 0; isCommon && p < partitions; p++) {
        const isUser = p !== partition && (words32[p * words + word]! & bit) !== 0;
        if (isUser) i32[lists[p]!++] = place;
      }
    }
  }
  const to = (ids + own + shared) * 4;
  renumber(ctx, rows, { marks, before, places: places.byteOffset, to });
}

/** Assigns owners to the columns of the partitions `own`, and renumbers the entries. All hosts must have the marks. */
export function shareColumns(
  ctx: Push,
  own: readonly number[],
  rowsOf: (partition: number) => Rows,
): void {
  const words = wordsOf(ctx.data);
  const before = ctx.array('i32', words).byteOffset;
  const counts = own.map((p) => ctx.kernels.occurring_count(words, marksOf(ctx, p), before));
  const places = ctx.array('i32', Math.max(0, ...counts));
  for (const p of own) shareOne(ctx, p, rowsOf(p), { before, places });
}
