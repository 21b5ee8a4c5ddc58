// Reads rows whose values are in a spill file (spill/locations.ts), one block at a time. Reads go through the OS page
// cache, where they cost about as much as summing the values.
//
//   file     │ numbers of a parsed block │ … │            lease       some rows of one or more of them, their row index
//   memory   rowStart, target of all rows
import { assert } from '../../../base/assert.ts';
import { align } from '../../memory/address.ts';
import type { Range } from '../../../base/ranges.ts';
import type { SampleBlock, SampleFile, Samples } from '../dataset.ts';
import { withSpill, type SpillIo } from '#node/engine/dataset/spill/file';
import { toFileOffset, isInFile } from '../spill/locations.ts';
import { sliceSamples } from './slice.ts';
import { indexBlocks, storageCode, type KernelContext } from './row-index.ts';
import { createBufferPool, overAllocation, type PooledBuffer } from './buffer-pool.ts';
import type { Arena } from '../../memory/arena.ts';
import { maxBy } from '../../../base/lists.ts';
import { modelArguments } from '../../memory/model-arguments.ts';
import { createNamedCaller } from '../../memory/named.ts';
import type { BlockSource } from './block-source.ts';
import { nextTurn } from '../../../base/next-turn.ts';

const call = createNamedCaller(modelArguments);

/** Bytes read at once: few enough to stay in a core's cache until they are used. */
const readBytes = 1 << 20;

/** Bytes that a row takes in memory while it is leased, on average. */
export function rowBytes({
  storage,
  stride,
  nonzeros,
  rows,
}: Pick<Samples, 'storage' | 'stride' | 'nonzeros' | 'rows'>): number {
  if (storage === 'csr') return 16 + (8 * nonzeros) / Math.max(1, rows);
  return 16 + stride * (storage === 'u8' ? 1 : 4);
}

/** Rows per leased block: a multiple of `grain`. */
export function leasedRows(data: Samples, grain: number): number {
  return grain * Math.max(1, Math.floor(readBytes / (grain * rowBytes(data))));
}

export const leasedBytes = (data: Samples, count: number): number =>
  overAllocation * Math.min(count * readBytes, data.rows * rowBytes(data));

/** Returns a binary search for the blocks that cover a range: there may be many blocks, and many leases. */
function createBlockFinder({ blocks, first }: Samples) {
  const starts = new Float64Array(blocks.length);
  let row = first;
  blocks.forEach(({ rows }, i) => {
    starts[i] = row;
    row += rows;
  });
  /** The last block that begins at this row or before. */
  const findBlock = (rowNumber: number) => {
    let [low, high] = [0, blocks.length - 1];
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (starts[middle]! <= rowNumber) low = middle;
      else high = middle - 1;
    }
    return low;
  };
  return (range: Range) => {
    const from = findBlock(range.first);
    const to = findBlock(range.last - 1) + 1;
    return { blocks: blocks.slice(from, to), first: starts[from] ?? first };
  };
}

type Layout = Pick<Samples, 'storage' | 'stride' | 'scale'>;

const valueBytes = ({ storage, stride }: Layout, { rows, nonzeros }: SampleBlock): number =>
  storage === 'csr'
    ? 2 * align(nonzeros * 4, 16)
    : align(rows * stride * (storage === 'u8' ? 1 : 4), 16);

/**
 * Plans the copy of a block to address `at`. Returns the relocated block, and the source and destination of each array.
 * `rowStart` counts from the start of the parsed block, which may precede this slice of it.
 */
function planCopy({ i32 }: Arena, layout: Layout, block: SampleBlock, at: number) {
  if (layout.storage !== 'csr') {
    const arrays = [{ source: block.x, address: at, bytes: valueBytes(layout, block) }];
    return { relocated: { ...block, x: at }, arrays };
  }
  const before = i32[block.rowStart / 4]! * 4;
  const bytes = block.nonzeros * 4;
  const values = at + align(bytes, 16);
  const arrays = [
    { source: block.index + before, address: at, bytes },
    { source: block.value + before, address: values, bytes },
  ];
  return { relocated: { ...block, index: at - before, value: values - before }, arrays };
}

/** Copies the values of a block to memory, and returns the relocated block. */
function loadBlock(
  { copy }: Arena,
  file: SpillIo,
  { relocated, arrays }: ReturnType<typeof planCopy>,
): SampleBlock {
  for (const { source, address, bytes } of arrays) {
    if (isInFile(source)) file.read({ fileOffset: toFileOffset(source), address, bytes });
    else copy(address, source, bytes);
  }
  return relocated;
}

/** Standardizes the columns of a loaded block. Sparse rows change in place; dense rows are written to `to`. */
function scaleBlock(
  { kernels, arena }: KernelContext,
  data: Samples,
  { storage, stride, scale, shifts, factors }: Required<SampleFile>['scaled'],
  { block, to }: { readonly block: SampleBlock; readonly to: number },
): SampleBlock {
  const { rows, nonzeros, rowStart, index, value, x } = block;
  if (storage === 'csr') {
    const before = arena.i32[rowStart / 4]! * 4;
    const values = value + before;
    kernels.entries_standardize(nonzeros, index + before, values, shifts, factors, values);
    return block;
  }
  call({ kernels }, 'rows_standardize', {
    storage: storageCode[storage],
    rows,
    d: data.columns,
    stride,
    scale,
    x,
    shifts,
    factors,
    outStride: data.stride,
    out: to,
  });
  return { ...block, x: to };
}

/** Copies blocks into memory, scaling or renumbering their columns if the data set asks for it. */
export function createBlockCopier(
  tools: KernelContext,
  data: Samples,
  { scaled, numbered, ...spillFile }: SampleFile,
) {
  const { arena, kernels } = tools;
  const layout = { ...data, ...scaled };
  const handle = { spill: spillFile, mode: 'read' } as const;
  /** True if a block is in memory and needs no conversion, so that it can be used in place. */
  const isReady = ({ x, index }: SampleBlock) =>
    (scaled ?? numbered) === undefined && !isInFile(layout.storage === 'csr' ? index : x);
  /** Bytes that a block takes in memory once it is copied. */
  const copiedBytes = (part: SampleBlock) => {
    if (isReady(part)) return 0;
    return (
      valueBytes(layout, part) + (layout.storage === data.storage ? 0 : valueBytes(data, part))
    );
  };
  return {
    copiedBytes,
    /** Trims blocks to a range: those of the whole data set, or just those that cover the range. */
    slice: ({ blocks, first }: Pick<Samples, 'blocks' | 'first'>, range: Range) =>
      sliceSamples(arena, { storage: layout.storage, stride: layout.stride, blocks, first }, range),
    /** Copies blocks to memory, starting at address `from`. */
    copy(parts: readonly SampleBlock[], from: number): readonly SampleBlock[] {
      let at = from;
      return withSpill(arena, handle, (file) =>
        parts.map((part) => {
          if (isReady(part)) return part;
          const block = loadBlock(arena, file, planCopy(arena, layout, part, at));
          if (numbered !== undefined) {
            const { marks, before } = numbered;
            kernels.occurring_number(block.nonzeros, at, marks, before);
          }
          // Floats are scaled in place. Bytes are converted to floats, which go after them.
          const to = layout.storage === data.storage ? at : at + valueBytes(layout, part);
          at += copiedBytes(part);
          return scaled === undefined ? block : scaleBlock(tools, data, scaled, { block, to });
        }),
      );
    },
  };
}

/** Blocks of any range of rows, for one thread. */
export function createFileBlockSource(
  tools: KernelContext,
  data: Samples,
  spill: SampleFile,
  grain: number,
): (range: Range) => BlockSource {
  const copier = createBlockCopier(tools, data, spill);
  const pool = createBufferPool(tools);
  const findBlocks = createBlockFinder(data);
  const blockRows = leasedRows(data, grain);

  return ({ first, last }) => {
    const leased = new Map<number, PooledBuffer>();
    return {
      count: Math.ceil((last - first) / blockRows),
      lease(i) {
        const range = {
          first: first + i * blockRows,
          last: Math.min(last, first + (i + 1) * blockRows),
        };
        const parts = copier.slice(findBlocks(range), range);
        const entries = (range.last - range.first) * 16;
        const buffer = pool.acquire(
          parts.reduce((sum, part) => sum + copier.copiedBytes(part), entries),
        );
        leased.set(i, buffer);
        // The buffer holds the row index first, then the rows.
        const blocks = copier.copy(parts, buffer.at + entries);
        const end = indexBlocks(tools.kernels, data, blocks, buffer.at);
        assert(end === buffer.at + entries, 'the rows lie on this host');
        return { first: range.first, last: range.last, directory: buffer.at };
      },
      release(i) {
        pool.release(leased.get(i)!);
        leased.delete(i);
      },
    };
  };
}

/** Maps the blocks as they are stored. A spilled one is in memory during its call, and with `write` is then written back. */
export async function mapStoredBlocks<T>(
  arena: Arena,
  data: Samples,
  mode: 'read' | 'write',
  visit: (block: SampleBlock) => T,
): Promise<T[]> {
  const { spill, blocks, storage } = data;
  if (spill === undefined) return blocks.map(visit);
  const mark = arena.mark();
  const at = arena.allocate(maxBy(blocks, (block) => valueBytes(data, block), 0));
  const results: T[] = [];
  for (const block of blocks) {
    if (!isInFile(storage === 'csr' ? block.index : block.x)) {
      results.push(visit(block));
      continue;
    }
    withSpill(arena, { spill, mode }, (file) => {
      const plan = planCopy(arena, data, block, at);
      results.push(visit(loadBlock(arena, file, plan)));
      for (const { source, ...array } of mode === 'write' ? plan.arrays : [])
        if (isInFile(source)) file.write({ fileOffset: toFileOffset(source), ...array });
    });
    await nextTurn();
  }
  arena.release(mark);
  return results;
}

/** Applies `transform` to each block in place. It may drop rows and entries, but not change sparse values. */
export async function transformBlocks(
  arena: Arena,
  data: Samples,
  transform: (block: SampleBlock) => SampleBlock,
): Promise<readonly SampleBlock[]> {
  const changed = await mapStoredBlocks(arena, data, 'write', transform);
  return changed.map(({ rows, nonzeros }, i) => ({ ...data.blocks[i]!, rows, nonzeros }));
}

/** Bytes that are read ahead of a single row. */
const readAheadBytes = 1 << 15;

/** Like `arena.copy`, but the source may be in the spill file, which must not change there meanwhile. `to`: another memory. */
export function createLocationCopier(
  arena: Arena,
  spill: SampleFile | undefined,
  to?: Pick<Arena, 'u8'>,
): Arena['copy'] {
  const access = { spill: spill!, mode: 'read' } as const;
  // A sparse row has two arrays. The buffer that was used last comes first.
  const buffers = [0, 1].map(() => ({
    u8: new Uint8Array(spill ? readAheadBytes : 0),
    first: 0,
    last: 0,
  }));
  return (address, source, bytes) => {
    if (!isInFile(source))
      return to
        ? to.u8.set(arena.u8.subarray(source, source + bytes), address)
        : arena.copy(address, source, bytes);
    const fileOffset = toFileOffset(source);
    if (bytes > readAheadBytes)
      return void withSpill(to ?? arena, access, (file) =>
        file.read({ fileOffset, address, bytes }),
      );
    const has = ({ first, last }: Range) => first <= source && source + bytes <= last;
    if (!has(buffers[0]!)) buffers.reverse();
    const buffer = buffers[0]!;
    if (!has(buffer)) {
      const extent = { fileOffset, address: 0, bytes: readAheadBytes };
      buffer.first = source;
      buffer.last = source + withSpill(buffer, access, (file) => file.read(extent, bytes));
    }
    const start = source - buffer.first;
    (to ?? arena).u8.set(buffer.u8.subarray(start, start + bytes), address);
  };
}
