// Lists of row numbers in shared memory. They are processed in chunks that fit into the CPU cache, by one kernel call each.
import type { FoldContext, RowRange } from './types.ts';

/** `count` row numbers (i32) at address `list`. If `list` is 0, they are the rows from `first` on. */
export type ListedRows = { readonly list: number; readonly first: number; readonly count: number };

/** Addresses of `count` row numbers, which may be overwritten, and of their positions in the list minus `offset`. */
export type RowChunk = {
  readonly count: number;
  readonly rows: number;
  readonly picks: number;
  readonly offset: number;
};

const selectedMax = 8192;
/** Bytes of the table rows in a chunk, unless a single row is longer. */
const chunkBytes = 32 * 1024;
/** Size of `FoldContext.lists`. */
export const listsBytes = 8 * selectedMax;

/** True for a list that is too short to repay selecting and preloading its rows. */
export const isOneChunk = (count: number, rowBytes: number): boolean =>
  count * rowBytes <= chunkBytes;

/** Yields the listed rows that lie within `range`, in order. Calls with the same `ctx` must not overlap. */
export function* selectRows(
  ctx: FoldContext,
  { list, first, count }: ListedRows,
  { range, rowBytes }: { readonly range: RowRange; readonly rowBytes: number },
): Generator<RowChunk, void> {
  if (range.first >= range.last) return;
  const { kernels, lists: rows } = ctx;
  const picks = rows + 4 * selectedMax;
  const step = Math.ceil(chunkBytes / rowBytes);
  for (let offset = 0; offset < count; offset += selectedMax) {
    const n = Math.min(selectedMax, count - offset);
    if (list === 0) kernels.rows_sequence(n, first + offset, rows);
    const source = list === 0 ? rows : list + 4 * offset;
    const selected = kernels.rows_within(n, range.first, range.last, source, rows, picks);
    for (let i = 0; i < selected; i += step) {
      yield {
        count: Math.min(step, selected - i),
        rows: rows + 4 * i,
        picks: picks + 4 * i,
        offset,
      };
    }
  }
}

export const intersectRanges = (a: RowRange, b: RowRange): RowRange => ({
  first: Math.max(a.first, b.first),
  last: Math.min(a.last, b.last),
});

/** The nonempty parts of `range` before and after `hole`. */
export const subtractRange = (range: RowRange, hole: RowRange): readonly RowRange[] =>
  [
    { first: range.first, last: Math.min(range.last, hole.first) },
    { first: Math.max(range.first, hole.last), last: range.last },
  ].filter(({ first, last }) => first < last);
