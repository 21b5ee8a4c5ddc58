// Shuffles samples across all hosts, so that every range of rows is a random sample of the data, whatever the order of
// the file. Each host keeps its number of rows.
//
//   labels, weights, groups    copied, like all other row values
//   dense rows                 swapped in place, in memory or in the spill file, and swapped back afterwards
//   sparse rows in memory      likewise, although their lengths differ (entries.ts)
//   spilled sparse rows        copied to the end of the spill file
import { isInt32Array } from '../../base/built-ins.ts';
import { collective } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { SampleBlock, Samples, Target } from '../../engine/dataset/dataset.ts';
import { allocateExactLabels, readExactLabels } from '../exact-labels.ts';
import { sumBy } from '../../base/lists.ts';
import { rowBytes } from '../../engine/dataset/rows/file-blocks.ts';
import { withLabelsAt, withTarget } from '../../engine/dataset/targets.ts';
import { planEntries } from './entries.ts';
import { moveRows, viewByBlock, type RowArray, type Transfer } from './exchange.ts';
import { createRowPermutation } from './permutation.ts';
import { hasSharedOnes } from '../../engine/dataset/shared-ones.ts';

type Shuffle = {
  readonly arena: Arena;
  /** The hosts that share the rows. */
  readonly world: World;
  readonly data: Samples;
  readonly randomState: number;
  /** Each block must keep its number of rows, so sparse rows are copied. */
  readonly keepsBlocks?: boolean;
};

const countLocalRows = ({ blocks }: Samples): number => sumBy(blocks, ({ rows }) => rows);

function transferRows(
  { arena, world, data, randomState }: Shuffle,
  transfers: readonly Transfer[],
) {
  return collective(world, 'shuffle', async (comm) => {
    const rowEnds = await comm.allGather(data.first + countLocalRows(data));
    const permutation = createRowPermutation(data.rows, randomState);
    const sizes = { rowEnds, rowBytes: rowBytes(data), spill: data.spill };
    await moveRows({ arena, comm, rank: world.rank, permutation, ...sizes }, transfers);
  });
}

/** An array at `place` with `width` bytes for each row of this host. */
const viewFlat =
  ({ first: hostFirst }: Samples, place: number, width: number): RowArray =>
  ({ first, last }, spans) =>
    void spans.push({ place: place + (first - hostFirst) * width, bytes: (last - first) * width });

/** An array that has a span in each block. `locate` returns the place of a row's values, also after a block's last row. */
const viewBlocks = (data: Samples, locate: (block: SampleBlock, row: number) => number): RowArray =>
  viewByBlock(data, (b, { first, last }, spans) => {
    const place = locate(data.blocks[b]!, first);
    const bytes = locate(data.blocks[b]!, last) - place;
    if (bytes > 0) spans.push({ place, bytes });
  });

/** Copies the labels and the other row values in shuffled order. `others` travel with them. */
async function shuffleRowValues(shuffle: Shuffle, others: readonly Transfer[]): Promise<Samples> {
  const { arena, data } = shuffle;
  const transfers = [...others];
  const addCopy = (source: RowArray, width: number) => {
    const address = arena.allocate(countLocalRows(data) * width + 16);
    transfers.push({ source, destination: viewFlat(data, address, width) });
    return address;
  };
  const copyFlat = (address: number, width: number) =>
    addCopy(viewFlat(data, address, width), width);
  // Some blocks of numeric labels may lack f64 values, but all hosts must send the same arrays.
  const copyExact = (rows: Samples) => {
    if (rows.labels !== 'number') return undefined;
    const address = allocateExactLabels(arena, readExactLabels(arena, rows));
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
  const { weights, offsets, targets } = data;
  const shuffled: Samples = {
    ...rest,
    shuffleSeed: shuffle.randomState,
    blocks: withLabelsAt(data.blocks, addCopy(labels, 4), copyExact(data)),
    ...(weights && { weights: { ...weights, at: copyFlat(weights.at, 8) } }),
    ...(offsets !== undefined && { offsets: copyFlat(offsets, 8 * (data.offsetWidth ?? 1)) }),
    ...(targets && { targets: targets.map(copyTarget) }),
  };
  // Groups and times are outside the shared memory, through which all transfers go.
  const mark = arena.mark();
  const stage = (values: Int32Array | Float32Array | undefined) => {
    if (values === undefined) return undefined;
    const at = arena.allocate(values.byteLength + 16);
    (isInt32Array(values) ? arena.i32 : arena.f32).set(values, at / 4);
    transfers.push({ source: viewFlat(data, at, 4), destination: viewFlat(data, at, 4) });
    return [at / 4, at / 4 + values.length] as const;
  };
  const [groups, times] = [stage(data.groups), stage(data.times)];
  await transferRows(shuffle, transfers);
  const staged = {
    ...(groups && { groups: arena.i32.slice(...groups) }),
    ...(times && { times: arena.f32.slice(...times) }),
  };
  arena.release(mark);
  return { ...shuffled, ...staged };
}

/** Shuffled rows. `restore` puts the original ones back. */
type ShuffledRows = { readonly rows: Samples; restore(): Promise<void> };

async function shuffleDenseRows(shuffle: Shuffle): Promise<ShuffledRows> {
  const { data } = shuffle;
  const rows = await shuffleRowValues(shuffle, []);
  const width = data.stride * (data.storage === 'u8' ? 1 : 4);
  const values = viewBlocks(data, ({ x }, row) => x + row * width);
  const swap = () => transferRows(shuffle, [{ source: values, destination: values }]);
  await swap();
  return { rows, restore: swap };
}

/** Like `shuffleRowValues`, and each block gets the `rowStart` of its shuffled rows. */
async function shuffleRowStarts(shuffle: Shuffle): Promise<Samples> {
  const { arena, data } = shuffle;
  const { i32 } = arena;
  const blocks = data.blocks.map((block) => {
    const [from, to] = [block.rowStart / 4, arena.allocate(4 * block.rows + 4) / 4];
    i32[to] = 0;
    for (let i = 1; i <= block.rows; i++) i32[to + i] = i32[from + i]! - i32[from + i - 1]!;
    return { ...block, rowStart: 4 * to };
  });
  const lengths = viewBlocks({ ...data, blocks }, ({ rowStart }, row) => rowStart + 4 * row + 4);
  const shuffled = await shuffleRowValues({ ...shuffle, data: { ...data, blocks } }, [
    { source: lengths, destination: lengths },
  ]);
  for (const { rows, rowStart } of blocks) {
    for (let at = rowStart / 4; at < rowStart / 4 + rows; at++) i32[at + 1]! += i32[at]!;
  }
  return shuffled;
}

async function shuffleSparseRows(shuffle: Shuffle): Promise<ShuffledRows> {
  const { arena, data, world } = shuffle;
  const local = [data.blocks.every(hasSharedOnes), !copiesEntries(shuffle)] as const;
  const hosts = await collective(world, 'entries', (comm) => comm.allGather(local));
  const [areOnes, inPlace] = [hosts.every(([has]) => has), hosts.every(([, can]) => can)];
  const shuffled = await shuffleRowStarts(shuffle);
  const { rows, arrivals, pack, unpack } = planEntries(arena, { data, shuffled, areOnes, inPlace });
  const transfers = arrivals.map(({ name, view }) => ({
    source: viewBlocks(
      data,
      (block, row) => block[name] + 4 * arena.i32[block.rowStart / 4 + row]!,
    ),
    destination: view,
  }));
  await transferRows(shuffle, transfers);
  if (!inPlace) return { rows, restore: () => Promise.resolve() };
  await pack();
  const back = transfers.map((each) => ({ source: each.destination, destination: each.source }));
  return { rows, restore: () => unpack().then(() => transferRows(shuffle, back)) };
}

/** True if a shuffle copies the rows' values: in memory, or in the spill file if they have one. */
export const copiesEntries = ({
  data,
  keepsBlocks,
}: Pick<Shuffle, 'data' | 'keepsBlocks'>): boolean =>
  data.storage === 'csr' && (keepsBlocks === true || data.spill !== undefined);

/** Bytes of that copy. A shuffle in place takes a small part of them, unless the rows are sorted by length. */
export const countCopiedBytes = ({ storage, nonzeros, blocks }: Samples): number =>
  storage === 'csr' ? (blocks.every(hasSharedOnes) ? 4 : 8) * nonzeros : 0;

/** Calls `use` with the shuffled rows. `shuffle.data` must not be read until it returns. All hosts must call it. */
export async function withShuffledRows<Result>(
  shuffle: Shuffle,
  use: (shuffled: Samples) => Promise<Result>,
): Promise<Result> {
  const isSparse = shuffle.data.storage === 'csr';
  const { rows, restore } = await (isSparse ? shuffleSparseRows : shuffleDenseRows)(shuffle);
  const result = await use(rows).catch(async (error: unknown) => {
    // A failure ends a job of several hosts, which may be gone. A single host may train on these rows again.
    if (shuffle.world.size === 1) await restore();
    throw error;
  });
  await restore();
  return result;
}
