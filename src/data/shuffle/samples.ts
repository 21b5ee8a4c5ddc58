// Shuffles samples across all hosts, so that every range of rows is a random sample of the data, whatever the order of
// the file. Each host keeps its number of rows.
//
//   labels, weights, offsets   copied
//   dense rows                 swapped in place, in memory or in the spill file, and swapped back afterwards
//   sparse rows                copied, because their lengths differ: in memory, or to the end of the spill file
import { limits } from '../../base/limits.ts';
import { collective } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';
import { align } from '../../engine/memory/address.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { SampleBlock, Samples, Target } from '../../engine/dataset/dataset.ts';
import { allocateExactLabels, readExactLabels } from '../exact-labels.ts';
import { maxBy, sumBy } from '../../base/lists.ts';
import { createBlockFinder, rowBytes } from '../../engine/dataset/rows/file-blocks.ts';
import { withLabelsAt, withTarget } from '../../engine/dataset/targets.ts';
import { moveRows, type RowArray, type Transfer } from './exchange.ts';
import type { Span } from './spans.ts';
import { createRowPermutation } from './permutation.ts';
import { takeGroupsAndTimes } from '../../engine/dataset/rows/row-values.ts';
import {
  borrowOnes,
  createOnesPool,
  hasSharedOnes,
  pointToOnes,
} from '../../engine/dataset/shared-ones.ts';

type Shuffle = {
  readonly arena: Arena;
  /** The hosts that share the rows. */
  readonly world: World;
  readonly data: Samples;
  readonly seed: number;
};

const countLocalRows = ({ blocks }: Samples): number => sumBy(blocks, ({ rows }) => rows);

function transferRows({ arena, world, data, seed }: Shuffle, transfers: readonly Transfer[]) {
  return collective(world, 'shuffle', async (comm) => {
    const rowEnds = await comm.allGather(data.first + countLocalRows(data));
    const permutation = createRowPermutation(data.rows, seed);
    const sizes = { rowEnds, rowBytes: rowBytes(data), spill: data.spill };
    await moveRows({ arena, comm, rank: world.rank, permutation, ...sizes }, transfers);
  });
}

/** An array at `place` with `width` bytes for each row of this host. */
const viewFlat =
  ({ first: hostFirst }: Samples, place: number, width: number): RowArray =>
  ({ first, last }) => [
    { place: place + (first - hostFirst) * width, bytes: (last - first) * width },
  ];

/**
 * An array that has a span in each block. `locate` returns the place of a row's values; it also gets the index after a
 * block's last row. The view is called for every run of rows, so it does not slice the blocks.
 */
function viewBlocks(data: Samples, locate: (block: SampleBlock, row: number) => number): RowArray {
  const findBlocks = createBlockFinder(data);
  return (rows) => {
    const found = findBlocks(rows);
    const spans: Span[] = [];
    let start = found.first;
    for (const block of found.blocks) {
      const place = locate(block, Math.max(rows.first - start, 0));
      const bytes = locate(block, Math.min(rows.last - start, block.rows)) - place;
      if (bytes > 0) spans.push({ place, bytes });
      start += block.rows;
    }
    return spans;
  };
}

/** Copies the labels, weights and offsets in shuffled order. */
async function shuffleRowValues(shuffle: Shuffle): Promise<Samples> {
  const { arena, data } = shuffle;
  const transfers: Transfer[] = [];
  const addCopy = (source: RowArray, width: number) => {
    const address = arena.allocate(countLocalRows(data) * width + 16);
    transfers.push({ source, destination: viewFlat(data, address, width) });
    return address;
  };
  const copyFlat = (address: number, width: number) =>
    addCopy(viewFlat(data, address, width), width);
  // Some blocks of numeric labels may lack f64 values, but all hosts must send the same arrays.
  const copyExact = ({ labels, blocks }: Samples) => {
    if (labels !== 'number') return undefined;
    const address = allocateExactLabels(arena, readExactLabels(arena, { blocks }));
    const values = viewFlat(data, address, 8);
    transfers.push({ source: values, destination: values });
    return address;
  };
  const copyTarget = (target: Target): Target => {
    const exact = copyExact(withTarget(data, target));
    return { ...target, place: copyFlat(target.place, 4), ...(exact !== undefined && { exact }) };
  };
  const labels = viewBlocks(data, ({ target }, row) => target + row * 4);
  // These name rows, which happens outside of a training.
  const { ids: _, rowNumbers: __, ...rest } = data;
  const { findSource } = createRowPermutation(data.rows, shuffle.seed);
  const sources = Int32Array.from(data.groups ?? data.times ?? [], (_value, row) =>
    findSource(row),
  );
  const { weights, offsets, targets } = data;
  const shuffled: Samples = {
    ...rest,
    ...takeGroupsAndTimes(data, sources),
    shuffleSeed: shuffle.seed,
    blocks: withLabelsAt(data.blocks, addCopy(labels, 4), copyExact(data)),
    ...(weights && { weights: { ...weights, at: copyFlat(weights.at, 8) } }),
    ...(offsets !== undefined && { offsets: copyFlat(offsets, 8) }),
    ...(targets && { targets: targets.map(copyTarget) }),
  };
  await transferRows(shuffle, transfers);
  return shuffled;
}

function swapDenseRows(shuffle: Shuffle): Promise<void> {
  const { data } = shuffle;
  const width = data.stride * (data.storage === 'u8' ? 1 : 4);
  const values = viewBlocks(data, ({ x }, row) => x + row * width);
  return transferRows(shuffle, [{ source: values, destination: values }]);
}

/** The number of entries of each of this host's rows after the shuffle. */
async function shuffleRowLengths(shuffle: Shuffle): Promise<Int32Array> {
  const { arena, data } = shuffle;
  const { i32 } = arena;
  const address = arena.allocate(countLocalRows(data) * 4);
  let end = address / 4;
  for (const { rows, rowStart } of data.blocks) {
    for (let at = rowStart / 4; at < rowStart / 4 + rows; at++)
      i32[end++] = i32[at + 1]! - i32[at]!;
  }
  const lengths = viewFlat(data, address, 4);
  await transferRows(shuffle, [{ source: lengths, destination: lengths }]);
  return i32.subarray(address / 4, end);
}

/** Gives the blocks of `data` new, empty entries for rows of the given lengths. */
function allocateEntries(
  arena: Arena,
  data: Samples,
  { lengths, areOnes }: { readonly lengths: Int32Array; readonly areOnes: boolean },
): Samples {
  const { i32, allocate } = arena;
  const { spill } = data;
  let fileBytes = align(spill?.bytes ?? 0, 16);
  const reserve = (bytes: number) => {
    if (spill === undefined) return allocate(bytes + 16);
    fileBytes += bytes;
    return limits.memoryBytes + fileBytes - bytes;
  };
  let row = 0;
  const sized = data.blocks.map((block) => {
    const rowStart = allocate((block.rows + 1) * 4);
    let nonzeros = 0;
    i32[rowStart / 4] = 0;
    for (let i = 1; i <= block.rows; i++) i32[rowStart / 4 + i] = nonzeros += lengths[row++]!;
    return { ...block, nonzeros, rowStart };
  });
  const ones =
    areOnes &&
    borrowOnes(
      arena,
      createOnesPool(arena),
      maxBy(sized, ({ nonzeros }) => nonzeros, 0),
    );
  const blocks = sized.map((block) => ({
    ...block,
    index: reserve(block.nonzeros * 4),
    ...(ones ? pointToOnes(ones) : { value: reserve(block.nonzeros * 4) }),
  }));
  return { ...data, blocks, ...(spill && { spill: { ...spill, bytes: fileBytes } }) };
}

async function copySparseRows(shuffle: Shuffle, labelled: Samples): Promise<Samples> {
  const { arena, data, world } = shuffle;
  const hosts = await collective(world, 'ones', (comm) =>
    comm.allGather(data.blocks.every(hasSharedOnes)),
  );
  const [areOnes, lengths] = [hosts.every(Boolean), await shuffleRowLengths(shuffle)];
  const shuffled = allocateEntries(arena, labelled, { lengths, areOnes });
  const transfers = (areOnes ? (['index'] as const) : (['index', 'value'] as const)).map(
    (array) => {
      const locate = (block: SampleBlock, row: number) =>
        block[array] + arena.i32[block.rowStart / 4 + row]! * 4;
      return { source: viewBlocks(data, locate), destination: viewBlocks(shuffled, locate) };
    },
  );
  await transferRows(shuffle, transfers);
  return shuffled;
}

/** Bytes of the copy that a shuffle makes of the rows' values. */
export const countCopiedBytes = ({ storage, nonzeros, blocks }: Samples): number =>
  storage === 'csr' ? (blocks.every(hasSharedOnes) ? 4 : 8) * nonzeros : 0;

/** Calls `use` with the shuffled rows. `shuffle.data` must not be read until it returns. All hosts must call it. */
export async function withShuffledRows<Result>(
  shuffle: Shuffle,
  use: (shuffled: Samples) => Promise<Result>,
): Promise<Result> {
  const labelled = await shuffleRowValues(shuffle);
  if (labelled.storage === 'csr') return use(await copySparseRows(shuffle, labelled));
  await swapDenseRows(shuffle);
  const result = await use(labelled).catch(async (error: unknown) => {
    // A failure ends a job of several hosts, which may be gone. A single host may train on these rows again.
    if (shuffle.world.size === 1) await swapDenseRows(shuffle);
    throw error;
  });
  await swapDenseRows(shuffle);
  return result;
}
