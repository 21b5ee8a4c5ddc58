// Reads rows whose values are in a spill file (spill/places.ts), one block at a time. Reads go through the OS page
// cache, where they cost about as much as summing the values.
//
//   file     │ numbers of a parsed block │ … │            lease       some rows of one or more of them, their directory
//   memory   rowStart, target of all rows
import { align } from '../../memory/address.ts';
import type { Range } from '../../../base/ranges.ts';
import type { SampleBlock, SampleFile, Samples } from '../dataset.ts';
import { withSpill, type OpenSpill } from '../spill/file.ts';
import { byteOf, isInFile } from '../spill/places.ts';
import { cutSamples } from './cut.ts';
import { openRowsAt, storageCode, type Tools } from './directory.ts';
import { openRooms, spare, type Room } from './rooms.ts';
import type { Arena } from '../../memory/arena.ts';
import { mostOf } from '../../../base/lists.ts';
import { modelArguments } from '../../memory/model-arguments.ts';
import { callsBy } from '../../memory/named.ts';
import type { BlockSource } from './block-source.ts';

const call = callsBy(modelArguments);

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
  spare * Math.min(count * readBytes, data.rows * rowBytes(data));

/** Returns a binary search for the blocks that cover a range: there may be many blocks, and many leases. */
export function openIndex({ blocks, first }: Samples) {
  const starts = new Float64Array(blocks.length);
  let row = first;
  blocks.forEach(({ rows }, i) => {
    starts[i] = row;
    row += rows;
  });
  /** The last block that begins at this row or before. */
  const blockOf = (wanted: number) => {
    let [low, high] = [0, blocks.length - 1];
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (starts[middle]! <= wanted) low = middle;
      else high = middle - 1;
    }
    return low;
  };
  return (range: Range) => {
    const from = blockOf(range.first);
    const to = blockOf(range.last - 1) + 1;
    return { blocks: blocks.slice(from, to), first: starts[from] ?? first };
  };
}

type Layout = Pick<Samples, 'storage' | 'stride' | 'scale'>;

const numbersBytes = ({ storage, stride }: Layout, { rows, nonzeros }: SampleBlock): number =>
  storage === 'csr'
    ? 2 * align(nonzeros * 4, 16)
    : align(rows * stride * (storage === 'u8' ? 1 : 4), 16);

/**
 * Plans the copy of a block to address `at`. Returns the relocated block, and the source and destination of each array.
 * `rowStart` counts from the start of the parsed block, which may precede this cut of it.
 */
function movedTo({ i32 }: Arena, layout: Layout, block: SampleBlock, at: number) {
  if (layout.storage !== 'csr') {
    const arrays = [{ place: block.x, address: at, bytes: numbersBytes(layout, block) }];
    return { here: { ...block, x: at }, arrays };
  }
  const before = i32[block.rowStart / 4]! * 4;
  const bytes = block.nonzeros * 4;
  const values = at + align(bytes, 16);
  const arrays = [
    { place: block.index + before, address: at, bytes },
    { place: block.value + before, address: values, bytes },
  ];
  return { here: { ...block, index: at - before, value: values - before }, arrays };
}

/** Copies the values of a block to memory, and returns the relocated block. */
function bring(
  { u8 }: Arena,
  file: OpenSpill,
  { here, arrays }: ReturnType<typeof movedTo>,
): SampleBlock {
  for (const { place, address, bytes } of arrays) {
    if (isInFile(place)) file.read({ at: byteOf(place), address, bytes });
    else u8.copyWithin(address, place, place + bytes);
  }
  return here;
}

/** Standardizes the columns of a loaded block. Sparse rows change in place; dense rows are written to `to`. */
function scaleBlock(
  { kernels, arena }: Tools,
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
export function openCopier(
  tools: Tools,
  data: Samples,
  { scaled, numbered, ...named }: SampleFile,
) {
  const { arena, kernels } = tools;
  const layout = { ...data, ...scaled };
  /** True if a block is in memory and needs no conversion, so that it can be used in place. */
  const isReady = ({ x, index }: SampleBlock) =>
    (scaled ?? numbered) === undefined && !isInFile(layout.storage === 'csr' ? index : x);
  /** Bytes that a block takes in memory once it is copied. */
  const bytesOf = (part: SampleBlock) => {
    if (isReady(part)) return 0;
    return (
      numbersBytes(layout, part) + (layout.storage === data.storage ? 0 : numbersBytes(data, part))
    );
  };
  return {
    bytesOf,
    /** Trims blocks to a range. `near`: the whole data set, or just the blocks that cover the range. */
    cut: (near: Pick<Samples, 'blocks' | 'first'>, range: Range) =>
      cutSamples(arena, { ...layout, ...near }, range),
    /** Copies blocks to memory, starting at address `from`. */
    copy(parts: readonly SampleBlock[], from: number): readonly SampleBlock[] {
      let at = from;
      return withSpill(arena, { ...named, mode: 'read' }, (file) =>
        parts.map((part) => {
          if (isReady(part)) return part;
          const block = bring(arena, file, movedTo(arena, layout, part, at));
          if (numbered !== undefined) {
            const { marks, before } = numbered;
            kernels.occurring_number(block.nonzeros, at, marks, before);
          }
          // Floats are scaled in place. Bytes are converted to floats, which go after them.
          const to = layout.storage === data.storage ? at : at + numbersBytes(layout, part);
          at += bytesOf(part);
          return scaled === undefined ? block : scaleBlock(tools, data, scaled, { block, to });
        }),
      );
    },
  };
}

/** Blocks of any range of rows, for one thread. */
export function openFileBlocks(
  tools: Tools,
  data: Samples,
  spill: SampleFile,
  grain: number,
): (range: Range) => BlockSource {
  const copier = openCopier(tools, data, spill);
  const rooms = openRooms(tools);
  const near = openIndex(data);
  const most = leasedRows(data, grain);

  return ({ first, last }) => {
    const leased = new Map<number, Room>();
    return {
      count: Math.ceil((last - first) / most),
      lease(i) {
        const range = { first: first + i * most, last: Math.min(last, first + (i + 1) * most) };
        const parts = copier.cut(near(range), range);
        const entries = (range.last - range.first) * 16;
        const room = rooms.take(parts.reduce((sum, part) => sum + copier.bytesOf(part), entries));
        leased.set(i, room);
        // The buffer holds the directory first, then the rows.
        const blocks = copier.copy(parts, room.at + entries);
        openRowsAt(tools, { ...data, blocks, first: range.first }, range, room.at);
        return { ...range, directory: room.at };
      },
      release(i) {
        rooms.give(leased.get(i)!);
        leased.delete(i);
      },
    };
  };
}

/** Applies `change`, which may drop entries, to each block. Spilled blocks are read in and written back. */
export async function changeBlocks(
  arena: Arena,
  data: Samples,
  change: (block: SampleBlock) => SampleBlock,
): Promise<readonly SampleBlock[]> {
  const { spill, blocks, storage } = data;
  if (spill === undefined) return blocks.map(change);
  const mark = arena.mark();
  const at = arena.allocate(mostOf(blocks, (block) => numbersBytes(data, block), 0));
  const changed: SampleBlock[] = [];
  for (const block of blocks) {
    if (!isInFile(storage === 'csr' ? block.index : block.x)) {
      changed.push(change(block));
      continue;
    }
    withSpill(arena, { ...spill, mode: 'write' }, (file) => {
      const moved = movedTo(arena, data, block, at);
      changed.push({ ...block, nonzeros: change(bring(arena, file, moved)).nonzeros });
      for (const { place, ...array } of moved.arrays) file.write({ at: byteOf(place), ...array });
    });
    await new Promise((resolve) => setImmediate(resolve));
  }
  arena.release(mark);
  return changed;
}
