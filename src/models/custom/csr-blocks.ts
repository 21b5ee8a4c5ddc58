// A push's rows as sparse matrices for kernels that update in place. Sparse rows in memory are not copied.
import type { Range } from '../../base/ranges.ts';
import type { SampleBlock } from '../../engine/dataset/dataset.ts';
import { align } from '../../engine/memory/address.ts';
import { createReusableBuffer } from '../../engine/memory/arena.ts';
import {
  appendBlock,
  copyWeights,
  countCapacity,
  createBlockReader,
  type Source,
} from './batches.ts';

/** Consecutive rows as a sparse matrix (CSR), for kernels. It is valid until the next one is taken. */
export type CsrBlock = {
  /** Number of rows. */
  readonly rows: number;
  /** Index of the first row in the data set. */
  readonly first: number;
  /** Number of entries. */
  readonly entries: number;
  /** Address of rows + 1 offsets (i32), starting at 0: row i has the entries from rowStart[i] up to rowStart[i + 1]. */
  readonly rowStart: number;
  /** Address of each entry's feature (i32). Do not write here. */
  readonly feature: number;
  /** Address of each entry's value (f32). */
  readonly value: number;
  /** Address of room for a u32 for each entry, to pass to `locate`. */
  readonly address: number;
  /** Address of each row's label: a class index (i32) or a number (f32). */
  readonly target: number;
  /** Address of each row's sample weight (f32); 0 without weights. */
  readonly weight: number;
};

/** Rows are read in groups of about this many entries, which bounds the copies of dense or spilled rows. */
const groupEntries = 2 ** 16;

/** Returns a function that lists the blocks of some rows. Each has about `entries` entries, and at least one row. */
export function createCsrReader(source: Source) {
  const { arena, kernels, data } = source;
  const readBlocks = createBlockReader(source);
  const [allocate, allocateStarts] = [createReusableBuffer(arena), createReusableBuffer(arena)];
  const allocateAddresses = createReusableBuffer(arena);
  const rowEntries = Math.max(1, data.storage === 'csr' ? data.nonzeros / data.rows : data.columns);
  /** The offsets in `rowStart` need not start at 0. */
  const toCsr = (block: SampleBlock) => {
    const isReady = data.storage === 'csr' && data.scale === 1;
    const rowBytes = align(4 * block.rows + 4, 16);
    const entryBytes = isReady ? 0 : align(4 * countCapacity(data, block), 16);
    const weight = allocate(2 * (rowBytes + entryBytes));
    if (isReady) return { ...block, position: block.index, weight };
    const [rowStart, position] = [weight + rowBytes, weight + 2 * rowBytes];
    const copy = { rowStart, position, value: position + entryBytes, weight };
    arena.i32[rowStart / 4] = 0;
    appendBlock(source, block, copy);
    return copy;
  };
  function* splitBlock(block: SampleBlock, first: number, step: number): Generator<CsrBlock> {
    const csr = toCsr(block);
    const weight = copyWeights(source, { first, last: first + block.rows }, csr.weight);
    const rowStart = allocateStarts(4 * Math.min(step, block.rows) + 16);
    for (let row = 0; row < block.rows; row += step) {
      const rows = Math.min(step, block.rows - row);
      const from = arena.i32[csr.rowStart / 4 + row]!;
      arena.copy(rowStart, csr.rowStart + 4 * row, 4 * rows + 4);
      kernels.i32_shift(rows + 1, -from, rowStart);
      const entries = arena.i32[rowStart / 4 + rows]!;
      yield {
        rows,
        first: first + row,
        entries,
        address: allocateAddresses(4 * entries),
        rowStart,
        feature: csr.position + 4 * from,
        value: csr.value + 4 * from,
        target: block.target + 4 * row,
        weight: weight && weight + 4 * row,
      };
    }
  }
  return function* (range: Range, entries: number): Generator<CsrBlock> {
    const step = Math.max(1, Math.floor(entries / rowEntries));
    const groupRows = Math.max(step, Math.floor(groupEntries / rowEntries));
    for (let { first } = range; first < range.last;) {
      for (const block of readBlocks({ first, last: Math.min(range.last, first + groupRows) })) {
        yield* splitBlock(block, first, step);
        first += block.rows;
      }
    }
  };
}
