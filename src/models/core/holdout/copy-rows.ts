// Copies chosen rows of a data set's blocks into one block. Any thread can copy any range of them.
import { splitRange, type Range } from '../../../base/ranges.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { PartitionWork, Setup } from '../../../engine/program/program.ts';
import { defineTypedProgram } from '../solver/typed-program.ts';

/** An array's address in the new block, and in each of the old ones. */
export type CopiedArray = { readonly to: number; readonly from: readonly number[] };

export type RowCopy = {
  /** The first row of each block, and the number of all rows. */
  readonly starts: readonly number[];
  /** Arrays in memory with four bytes for each row. */
  readonly cells: readonly CopiedArray[];
  /** Arrays with `bytes` for each row. */
  readonly records: readonly (CopiedArray & { readonly bytes: number })[];
  /** Arrays with four bytes for each entry of sparse rows. The new `rowStart` is already filled. */
  readonly sparse?: { readonly rowStart: CopiedArray; readonly entries: readonly CopiedArray[] };
};

/** Calls `visit` for each stretch of `rows` that is consecutive in a block: its rows from `at` on are the new ones from `to` on. */
export function forEachStretch(
  starts: readonly number[],
  rows: ArrayLike<number>,
  { first, last }: Range,
  visit: (block: number, at: number, to: number, count: number) => void,
): void {
  for (let to = first, block = 0, count = 1; to < last; to += count) {
    const row = rows[to]!;
    while (starts[block]! > row) block -= 1;
    while (starts[block + 1]! <= row) block += 1;
    const limit = Math.min(last - to, starts[block + 1]! - row);
    for (count = 1; count < limit && rows[to + count] === row + count;) count += 1;
    visit(block, row - starts[block]!, to, count);
  }
}

/** `copy` may also read from a spill file. */
export function copyRows(
  { i32, copy }: Pick<Arena, 'i32' | 'copy'>,
  { starts, cells, records, sparse }: RowCopy,
  rows: ArrayLike<number>,
  range: Range,
): void {
  forEachStretch(starts, rows, range, (block, at, row, count) => {
    for (const { to, from } of cells) {
      const [source, target] = [(from[block]! >>> 2) + at, (to >>> 2) + row];
      for (let i = 0; i < count; i++) i32[target + i] = i32[source + i]!;
    }
    for (const { to, from, bytes } of records)
      copy(to + row * bytes, from[block]! + at * bytes, count * bytes);
    if (sparse === undefined) return;
    const old = (sparse.rowStart.from[block]! >>> 2) + at;
    const [source, target] = [i32[old]!, i32[(sparse.rowStart.to >>> 2) + row]!];
    for (const { to, from } of sparse.entries)
      copy(to + 4 * target, from[block]! + 4 * source, 4 * (i32[old + count]! - source));
  });
}

/** `rows`: the address of `count` indices. */
type Options = RowCopy & Readonly<Record<'rows' | 'count', number>>;

export const copyRowsProgram = defineTypedProgram({
  name: 'copy-rows',
  tables: () => [],
  clocks: () => 1,
  buffers: (_: Setup<Options>) => ({}),
  start: () => undefined,
  push({ arena, options, partitions }, { partition }: PartitionWork) {
    const { rows, count } = options;
    const indices = arena.i32.subarray(rows / 4, rows / 4 + count);
    copyRows(arena, options, indices, splitRange(count, partitions, partition));
  },
});
