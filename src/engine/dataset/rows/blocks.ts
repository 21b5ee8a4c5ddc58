// Reads samples in blocks. A block is in memory while it is leased, so models need not know where the data is stored.
//
//   { name: 'directory', bytes: directoryBytes(data) }                    a buffer of the program
//   const rows = openRowReader(ctx, data, { directory, grain });          once a thread
//   rows.open(range);                                                     before the first visit
//   visitRows(rows, range, ({ first, last, directory }) => …);            `grain` rows at a time
import { assert } from '../../../base/assert.ts';
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../dataset.ts';
import { openRowsAt, type Tools } from './directory.ts';
import { openFileBlocks } from './file-blocks.ts';
import type { RowBlock, BlockSource } from './block-source.ts';

export type RowReader = {
  /** Rows per kernel call. */
  readonly grain: number;
  /** Prepares rows for repeated visits. */
  open(range: Range): void;
  /** The blocks of a range that has been opened, in order. */
  blocks(range: Range): BlockSource;
  /** Shuffles opened rows in place with a fixed seed, together with their weights (f64; 0 if there are none). */
  shuffle(range: Range, weights: number): void;
};

export type Visits = (range: Range, use: (rows: RowBlock) => void) => void;

/** Calls `use` with the rows of a range in order, `grain` at a time. */
export function visitRows(
  { grain, blocks }: RowReader,
  range: Range,
  use: (rows: RowBlock) => void,
): void {
  const source = blocks(range);
  for (let i = 0; i < source.count; i++) {
    const { first: begin, last: end, directory } = source.lease(i);
    for (let first = begin; first < end; first += grain) {
      const last = Math.min(first + grain, end);
      use({ first, last, directory: directory + (first - begin) * 16 });
    }
    source.release(i);
  }
}

/** Bytes of the directory that a program keeps for all rows. */
export const directoryBytes = ({ rows, spill }: Samples): number => (spill ? 0 : rows * 16);

/**
 * Reads rows through an in-memory directory, or from their spill file. `grain`: rows per kernel call. Block sizes are
 * multiples of `grain`, so that sums are added in the same order whether rows come from memory or from a file.
 */
export function openRowReader(
  tools: Tools,
  data: Samples,
  { directory, grain }: { readonly directory: number; readonly grain: number },
): RowReader {
  const { spill } = data;
  if (spill !== undefined) {
    const shuffle = () => assert(false, 'rows of a file keep their order');
    return {
      grain,
      open: () => undefined,
      blocks: openFileBlocks(tools, data, spill, grain),
      shuffle,
    };
  }
  const at = ({ first }: Range) => directory + first * 16;
  return {
    grain,
    open: (range) => void openRowsAt(tools, data, range, at(range)),
    blocks: (range) => ({
      count: 1,
      lease: () => ({ ...range, directory: at(range) }),
      release: () => undefined,
    }),
    shuffle: (range, weights) =>
      void tools.kernels.directory_shuffle(range.last - range.first, 1, at(range), weights),
  };
}

/**
 * Returns a per-thread row visitor for single-pass programs. It calls `use` with the rows of a range in order, `grain`
 * at a time. Rows from a file overwrite the rows of the previous visit.
 */
export function openVisits(tools: Tools & { poll(): void }, data: Samples, grain: number): Visits {
  const filed = data.spill && openRowReader(tools, data, { directory: 0, grain });
  const listed = (range: Range): RowReader => {
    const entries = range.last - range.first;
    const directory = tools.arena.allocate(entries * 16) - range.first * 16;
    const rows = openRowReader(tools, data, { directory, grain });
    rows.open(range);
    return rows;
  };
  return (range, use) =>
    visitRows(filed ?? listed(range), range, (some) => {
      tools.poll();
      use(some);
    });
}
