// Trims the blocks of a data set to a range of rows. Only offsets change; no data is copied.
import type { Range } from '../../../base/ranges.ts';
import type { Arena } from '../../memory/arena.ts';
import type { CorpusBlock, RatingBlock, SampleBlock, Samples } from '../dataset.ts';

export type SliceOptions<B> = {
  /** Number of the first row of the first block. */
  readonly firstRow: number;
  readonly range: Range;
  readonly countRows: (block: B) => number;
  /** The rows [from, to) of a block. */
  readonly slice: (block: B, from: number, to: number) => B;
};

/** The parts of the blocks that lie in `range`; none of them is empty. */
export function sliceBlocks<B>(
  blocks: readonly B[],
  { firstRow, range, countRows, slice }: SliceOptions<B>,
): readonly B[] {
  let before = firstRow;
  const parts: B[] = [];
  for (const block of blocks) {
    if (before >= range.last) break;
    const size = countRows(block);
    const from = Math.max(range.first - before, 0);
    const to = Math.min(range.last - before, size);
    before += size;
    if (from < to) parts.push(from === 0 && to === size ? block : slice(block, from, to));
  }
  return parts;
}

export function sliceSamples(
  { i32 }: Pick<Arena, 'i32'>,
  data: Pick<Samples, 'blocks' | 'first' | 'stride' | 'storage'>,
  range: Range,
): readonly SampleBlock[] {
  const strideBytes = data.stride * (data.storage === 'u8' ? 1 : 4);
  return sliceBlocks(data.blocks, {
    firstRow: data.first,
    range,
    countRows: ({ rows }) => rows,
    slice(block, from, to) {
      const { target, exact, remainders, x, rowStart } = block;
      const sparse = rowStart !== 0;
      const entry = (row: number) => i32[rowStart / 4 + row] ?? 0;
      return {
        ...block,
        rows: to - from,
        nonzeros: sparse ? entry(to) - entry(from) : 0,
        target: target + from * 4,
        ...(exact !== undefined && { exact: exact + from * 8 }),
        ...(remainders && {
          remainders: { ...remainders, at: remainders.at + from * 4 * remainders.width },
        }),
        x: x === 0 ? 0 : x + from * strideBytes,
        rowStart: sparse ? rowStart + from * 4 : 0,
      };
    },
  });
}

/** A host that uses ratings holds all of them, so their numbering starts at 0. */
export function sliceRatings(blocks: readonly RatingBlock[], range: Range): readonly RatingBlock[] {
  return sliceBlocks(blocks, {
    firstRow: 0,
    range,
    countRows: ({ count }) => count,
    slice: ({ user, item, value, ...rest }, from, to) => ({
      ...rest,
      count: to - from,
      user: user + from * 4,
      item: item + from * 4,
      value: value + from * 4,
    }),
  });
}

/** Addresses of documents. Directly after parsing, their words are unsorted and may repeat. */
export type RawRows = Omit<CorpusBlock, 'tokens'>;

/** Documents [from, to) of a block. */
export function sliceDocuments(
  { i32 }: Pick<Arena, 'i32'>,
  rows: RawRows,
  from: number,
  to: number,
): RawRows {
  const entry = (row: number) => i32[rows.rowStart / 4 + row] ?? 0;
  return {
    ...rows,
    documents: to - from,
    nonzeros: entry(to) - entry(from),
    rowStart: rows.rowStart + from * 4,
    target: rows.target + from * 4,
  };
}
