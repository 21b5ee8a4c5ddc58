// Mini-batches for `reads: 'features'`. A batch that was built early, to prefetch its table rows, is kept for its push.
import type { Range } from '../../base/ranges.ts';
import type { SampleBlock, Samples } from '../../engine/dataset/dataset.ts';
import { createBlockCopier } from '#node/engine/dataset/rows/file-blocks';
import { sliceSamples } from '../../engine/dataset/rows/slice.ts';
import { align } from '../../engine/memory/address.ts';
import {
  createReusableBuffer,
  type Arena,
  type BufferAllocator,
} from '../../engine/memory/arena.ts';
import { batch_append_dense } from '../../engine/memory/bindings/tables/batch.ts';
import type { Kernels } from '../../engine/memory/signatures.ts';
import { createIdLocalizer } from '../../engine/program/distinct-ids.ts';
import type { PartitionWork } from '../../engine/program/program.ts';

/**
 * The rows of a push as one sparse matrix (CSR), for kernels. In place of its feature, each entry has the position of that
 * feature's row, both at `table.at` and at `table.incRows(features, featureCount)`.
 */
export type Batch = {
  /** Number of rows. */
  readonly rows: number;
  /** Index of the first row in the data set. */
  readonly first: number;
  /** Address of rows + 1 offsets (i32): row i has the entries from rowStart[i] up to rowStart[i + 1]. */
  readonly rowStart: number;
  /** Address of each entry's position (i32) in `features`. */
  readonly position: number;
  /** Address of each entry's value (f32). */
  readonly value: number;
  /** Address of each row's label: a class index (i32) or a number (f32). */
  readonly target: number;
  /** Address of each row's sample weight (f32); 0 without weights. */
  readonly weight: number;
  /** Address of the distinct features (i32), ascending. */
  readonly features: number;
  /** Number of distinct features. */
  readonly featureCount: number;
};

export type Source = { readonly arena: Arena; readonly kernels: Kernels; readonly data: Samples };

/** Copies the entries of a block. The i32 at `rowStart` is the number of entries before them. */
export function appendBlock(
  { arena, kernels, data }: Source,
  block: SampleBlock,
  { rowStart, position, value }: Pick<Batch, 'rowStart' | 'position' | 'value'>,
): void {
  const { storage, columns, stride, scale } = data;
  const { rows, nonzeros, x } = block;
  if (storage !== 'csr') {
    batch_append_dense(kernels, {
      isBytes: Number(storage === 'u8'),
      rows,
      columns,
      stride,
      scale,
      x,
      starts: rowStart,
      index: position,
      value,
    });
    return;
  }
  const [to, from] = [arena.i32[rowStart / 4]!, arena.i32[block.rowStart / 4]!];
  arena.copy(rowStart, block.rowStart, 4 * (rows + 1));
  kernels.i32_shift(rows + 1, to - from, rowStart);
  arena.copy(position + 4 * to, block.index + 4 * from, 4 * nonzeros);
  arena.copy(value + 4 * to, block.value + 4 * from, 4 * nonzeros);
  if (scale !== 1) kernels.f32_scale(nonzeros, scale, value + 4 * to);
}

/** Returns a function that finds the blocks of some rows. Spilled rows are copied to memory, until the next call. */
export function createBlockReader(source: Source): (rows: Range) => readonly SampleBlock[] {
  const { arena, data } = source;
  if (data.spill === undefined) return (rows) => sliceSamples(arena, data, rows);
  const [copier, allocate] = [
    createBlockCopier(source, data, data.spill),
    createReusableBuffer(arena),
  ];
  return (rows) => {
    const blocks = copier.slice(data, rows);
    return copier.copy(
      blocks,
      allocate(blocks.reduce((sum, block) => sum + copier.copiedBytes(block), 16)),
    );
  };
}

/** The most entries that `appendBlock` writes. */
export const countCapacity = ({ storage, columns }: Samples, block: SampleBlock): number =>
  storage === 'csr' ? block.nonzeros : block.rows * columns;

/** Writes the weights of some rows as f32 to `at`, and returns that address; 0 if the rows have no weights. */
export function copyWeights({ arena, data }: Source, { first, last }: Range, at: number): number {
  if (data.weights === undefined) return 0;
  const from = data.weights.at / 8 + first - data.first;
  arena.f32.set(arena.f64.subarray(from, from + last - first), at / 4);
  return at;
}

function createBatchBuilder(source: Source) {
  const { arena, data } = source;
  const readBlocks = createBlockReader(source);
  const localize = createIdLocalizer(source, data.columns);
  return ({ first, last }: Range, allocate: BufferAllocator): Batch => {
    const rows = last - first;
    const blocks = readBlocks({ first, last });
    const capacity = blocks.reduce((sum, block) => sum + countCapacity(data, block), 0);
    const [rowBytes, entryBytes] = [align(4 * rows + 4, 16), align(4 * capacity, 16)];
    const rowStart = allocate(3 * (rowBytes + entryBytes));
    const [target, position] = [rowStart + rowBytes, rowStart + 3 * rowBytes];
    const [value, features] = [position + entryBytes, position + 2 * entryBytes];
    arena.i32[rowStart / 4] = 0;
    let row = 0;
    for (const block of blocks) {
      appendBlock(source, block, { rowStart: rowStart + 4 * row, position, value });
      arena.copy(target + 4 * row, block.target, 4 * block.rows);
      row += block.rows;
    }
    const weight = copyWeights(source, { first, last }, target + rowBytes);
    const entries = arena.i32[rowStart / 4 + rows]!;
    const featureCount = localize(entries, position, features);
    return { rows, first, rowStart, position, value, target, weight, features, featureCount };
  };
}

type Built = { readonly batch: Batch; readonly buffer: BufferAllocator };

/** The batches of a worker. It holds the current one, and those that were prefetched. */
export function createBatches(source: Source) {
  const buildBatch = createBatchBuilder(source);
  const free: BufferAllocator[] = [];
  const upcoming = new Map<number, (Built & { readonly clock: number })[]>();
  let current: Built | undefined;
  const build = (rows: Range): Built => {
    const buffer = free.pop() ?? createReusableBuffer(source.arena);
    return { batch: buildBatch(rows, buffer), buffer };
  };
  let currentRows: Range = { first: 0, last: 0 };
  return {
    /** The batch of this push. It is built only if it is needed. */
    current: (): Batch => (current ??= build(currentRows)).batch,
    /** Begins a push of `partition`. */
    begin({ partition, clock }: PartitionWork, rows: Range): void {
      if (current) free.push(current.buffer);
      const queue = upcoming.get(partition);
      [current, currentRows] = [queue?.[0]?.clock === clock ? queue.shift() : undefined, rows];
    },
    /** Builds the batch of a later push. A partition's clocks must ascend. */
    prepare({ partition, clock }: PartitionWork, rows: Range): Batch {
      const built = { ...build(rows), clock };
      upcoming.set(partition, [...(upcoming.get(partition) ?? []), built]);
      return built.batch;
    },
  };
}
