// Reads samples in blocks. A block is in memory while it is leased, so models need not know where the data is stored.
//
//   { name: 'directory', bytes: rowIndexBytes(data) }                    a buffer of the program
//   const rows = createRowReader(ctx, data, { directory, grain });          once per thread
//   rows.open(range);                                                     before the first visit
//   visitRows(rows, range, ({ first, last, directory }) => …);            `rowsPerCall` rows at a time
import { assert } from '../../../base/assert.ts';
import { sumBy } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../dataset.ts';
import { writeRowIndex, type KernelContext } from './row-index.ts';
import { createFileBlockSource } from '#node/engine/dataset/rows/file-blocks';
import type { RowBlock, BlockSource } from './block-source.ts';

export type RowReader = {
  readonly rowsPerCall: number;
  /** Prepares rows for repeated visits. */
  open(range: Range): void;
  /** The blocks of a range that has been opened, in order. */
  blocks(range: Range): BlockSource;
  /** Shuffles opened rows in place with a fixed seed, together with their weights (f64; 0 if there are none). */
  shuffle(range: Range, weights: number): void;
};

export type RowVisitor = (range: Range, use: (rows: RowBlock) => void) => void;

/** Calls `use` with the rows of a range in order, `rowsPerCall` at a time. */
export function visitRows(
  { rowsPerCall, blocks }: RowReader,
  range: Range,
  use: (rows: RowBlock) => void,
): void {
  const source = blocks(range);
  for (let i = 0; i < source.count; i++) {
    const { first: begin, last: end, directory } = source.lease(i);
    for (let first = begin; first < end; first += rowsPerCall) {
      const last = Math.min(first + rowsPerCall, end);
      use({ first, last, directory: directory + (first - begin) * 16 });
    }
    source.release(i);
  }
}

/** Bytes of the row index that a program keeps for all rows. */
export const rowIndexBytes = ({ rows, spill }: Samples): number => (spill ? 0 : rows * 16);

/**
 * Reads rows through an in-memory row index, or from their spill file. `rowsPerCall`: rows per kernel call. Block sizes are
 * multiples of `rowsPerCall`, so that sums are added in the same order whether rows come from memory or from a file.
 */
export function createRowReader(
  tools: KernelContext,
  data: Samples,
  { directory, grain: rowsPerCall }: { readonly directory: number; readonly grain: number },
): RowReader {
  const { spill } = data;
  if (spill !== undefined) {
    const shuffle = () => assert(false, 'rows of a file keep their order');
    return {
      rowsPerCall,
      open: () => undefined,
      blocks: createFileBlockSource(tools, data, spill, rowsPerCall),
      shuffle,
    };
  }
  const entryAddress = ({ first }: Range) => directory + first * 16;
  return {
    rowsPerCall,
    open: (range) => void writeRowIndex(tools, data, range, entryAddress(range)),
    blocks: (range) => ({
      count: 1,
      lease: () => ({ first: range.first, last: range.last, directory: entryAddress(range) }),
      release: () => undefined,
    }),
    shuffle: (range, weights) =>
      void tools.kernels.directory_shuffle(
        range.last - range.first,
        1,
        entryAddress(range),
        weights,
      ),
  };
}

/** Rows that a visitor indexes at once. */
const indexedRows = 1 << 14;

function createMemoryVisitor(
  tools: KernelContext & { poll(): void },
  data: Samples,
  grain: number,
): RowVisitor {
  const blockRows = grain * Math.ceil(indexedRows / grain);
  const localRows = sumBy(data.blocks, ({ rows }) => rows);
  const at = tools.arena.allocate(Math.min(blockRows, localRows) * 16);
  return ({ first: begin, last: end }, use) => {
    for (let first = begin; first < end; first += grain) {
      tools.poll();
      const entry = (first - begin) % blockRows;
      if (entry === 0)
        writeRowIndex(tools, data, { first, last: Math.min(end, first + blockRows) }, at);
      use({ first, last: Math.min(end, first + grain), directory: at + entry * 16 });
    }
  };
}

/**
 * Returns a per-thread row visitor for single-pass programs. It calls `use` with the rows of a range in order, `grain`
 * at a time. A block is valid only during its call.
 */
export function createRowVisitor(
  tools: KernelContext & { poll(): void },
  data: Samples,
  grain: number,
): RowVisitor {
  const diskReader = data.spill && createRowReader(tools, data, { directory: 0, grain });
  if (diskReader === undefined) return createMemoryVisitor(tools, data, grain);
  return (range, use) =>
    visitRows(diskReader, range, (block) => {
      tools.poll();
      use(block);
    });
}
