// Provides training with rows whose values are (x − shift) · factor, and leaves the loaded rows as they were, bit for bit.
//
//   rows on disk       converted each time they are read
//   small data, bytes  copied
//   large data         borrowed: converted in place, and restored when the training ends, however it ends. That takes
//                      2 bits a value (assembly/linear/standardize.ts). A block that they cannot restore is copied,
//                      and so is one whose values are shared.
import type { SampleBlock, Samples } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import type { Context, Setup } from '../../../engine/program/program.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import type { Session } from '../../core/model.ts';
import { countEntries, runLocal } from '../../core/train/run.ts';
import { storageCode } from '../../core/parallel/rows.ts';
import { Solver } from '../../core/solver/solver.ts';
import { countSharedOnes, hasSharedOnes } from '../../../engine/dataset/shared-ones.ts';

/** Values per kernel call: about a millisecond of work. */
const chunkValues = 1 << 19;
/** Data with at most this many values is copied: 8 MiB. */
export const maxCopiedValues = 1 << 21;

export const isSmallEnoughToCopy = (data: Samples): boolean =>
  countEntries(data) <= maxCopiedValues;

/** Bytes that --standardize takes beside the f32 rows in memory. */
export function estimateStandardizeBytes(
  data: Samples,
  { standardize }: { readonly standardize: boolean },
): number {
  if (!standardize || data.spill !== undefined) return 0;
  return isSmallEnoughToCopy(data)
    ? 4 * countEntries(data)
    : countEntries(data) / 4 + 4 * countSharedOnes(data);
}

/** Addresses of f64 for each column, padded with 0 to a multiple of 4. `inverses`: 1 / factor, or 0. */
export type ColumnTransform = Readonly<Record<'shifts' | 'factors' | 'inverses', number>>;

type Task = ColumnTransform & {
  readonly kind: 'copy' | 'borrow' | 'restore';
  /** For each block, the address of its copy or of its corrections; 0 skips the block. */
  readonly addresses: readonly number[];
  /** Address of an i32 for each block: the number of its values that are converted in place. */
  readonly converted: number;
};
type KernelContext = Pick<Context<unknown>, 'arena' | 'kernels' | 'poll'>;
type BlockOperation = (ctx: KernelContext, data: Samples, task: Task, b: number) => void;

const floatStride = ({ storage, columns, stride }: Samples): number =>
  storage === 'u8' ? align(columns, 4) : stride;

const countValues = (data: Samples, { rows, nonzeros }: SampleBlock): number =>
  data.storage === 'csr' ? nonzeros : rows * floatStride(data);

/** Bytes before a sparse block's entries: if it is split between hosts, those of lower ranks come first. */
const bytesBefore = ({ arena }: Pick<KernelContext, 'arena'>, { rowStart }: SampleBlock): number =>
  arena.i32[rowStart / 4]! * 4;

/** Values per kernel call; whole rows if they are dense. */
function chunkSize(data: Samples): number {
  if (data.storage === 'csr') return chunkValues;
  const stride = floatStride(data);
  return stride * Math.max(1, Math.floor(chunkValues / stride));
}

/** Addresses of the column indices (0 for dense rows) and the f32 values of a block, from value `first` on. */
function locateValues(ctx: KernelContext, data: Samples, block: SampleBlock, first: number) {
  if (data.storage !== 'csr') return [0, block.x + 4 * first] as const;
  const skipped = bytesBefore(ctx, block) + 4 * first;
  return [block.index + skipped, block.value + skipped] as const;
}

const copyBlock: BlockOperation = (ctx, data, { shifts, factors, addresses }, b) => {
  const { storage, columns: d, stride, scale } = data;
  const block = data.blocks[b]!;
  const [total, size, outStride] = [countValues(data, block), chunkSize(data), floatStride(data)];
  for (let first = 0; first < total; first += size) {
    ctx.poll();
    const [count, out] = [Math.min(size, total - first), addresses[b]! + 4 * first];
    if (storage === 'csr') {
      const [index, value] = locateValues(ctx, data, block, first);
      ctx.kernels.entries_standardize(count, index, value, shifts, factors, out);
      continue;
    }
    const x = block.x + (first / outStride) * stride * (storage === 'u8' ? 1 : 4);
    const source = { storage: storageCode[storage], rows: count / outStride, d, stride, scale, x };
    callKernel(ctx, 'rows_standardize', { ...source, shifts, factors, outStride, out });
  }
};

const restoreBlock: BlockOperation = (ctx, data, { shifts, inverses, addresses, converted }, b) => {
  const { arena, kernels } = ctx;
  const [cell, size] = [converted / 4 + b, chunkSize(data)];
  while (arena.i32[cell]! > 0) {
    ctx.poll();
    const end = arena.i32[cell]!;
    const first = size * Math.floor((end - 1) / size);
    const [index, value] = locateValues(ctx, data, data.blocks[b]!, first);
    const rest = [value, shifts, inverses, addresses[b]! + first / 4] as const;
    if (data.storage === 'csr') kernels.entries_unstandardize(end - first, index, ...rest);
    else kernels.rows_unstandardize(end - first, data.stride, ...rest);
    arena.i32[cell] = first;
  }
};

/** Converts a block in place, or leaves it as it is if it could not be restored. */
const borrowBlock: BlockOperation = (ctx, data, task, b) => {
  const { arena, kernels } = ctx;
  const { shifts, factors, inverses, addresses, converted } = task;
  const block = data.blocks[b]!;
  const [total, size] = [countValues(data, block), chunkSize(data)];
  arena.clear(addresses[b]!, Math.ceil(total / 4));
  for (let first = 0; first < total; first += size) {
    ctx.poll();
    const count = Math.min(size, total - first);
    const [index, value] = locateValues(ctx, data, block, first);
    const rest = [value, shifts, factors, inverses, addresses[b]! + first / 4] as const;
    const convertedCount =
      data.storage === 'csr'
        ? kernels.entries_standardize_reversibly(count, index, ...rest)
        : kernels.rows_standardize_reversibly(count, data.stride, ...rest);
    arena.i32[converted / 4 + b] = first + convertedCount;
    if (convertedCount < count) return restoreBlock(ctx, data, task, b);
  }
};

const operations = { copy: copyBlock, borrow: borrowBlock, restore: restoreBlock };

const solver = new Solver({
  name: 'standardize-columns',
  shape: ({ options }: Setup<Task>) => options,
  buffers: () => ({}),
  workBytes: () => 0,
});

export const standardizeColumns = solver.localProgram((ctx, { index }) => {
  const { data, shape: task } = ctx;
  for (let b = index; b < data.blocks.length; b += ctx.partitions) {
    if (task.addresses[b] !== 0) operations[task.kind](ctx, data, task, b);
  }
});

const asFloatSamples = (data: Samples): Samples =>
  data.storage === 'csr' ? data : { ...data, storage: 'f32', stride: floatStride(data), scale: 1 };

/** The data with converted copies of the blocks for which `isCopied` holds. */
async function copyBlocks(
  session: Session,
  data: Samples,
  transform: ColumnTransform,
  isCopied: (b: number) => boolean,
): Promise<Samples> {
  const { host } = session;
  const addresses = data.blocks.map((block, b) =>
    isCopied(b) ? host.arena.allocate(countValues(data, block) * 4 + 16) : 0,
  );
  const options: Task = { ...transform, kind: 'copy', addresses, converted: 0 };
  if (addresses.some(Boolean)) await runLocal(session, standardizeColumns, { data, options });
  const blocks = data.blocks.map((block, b) => {
    const at = addresses[b]!;
    if (at === 0) return block;
    return data.storage === 'csr'
      ? { ...block, value: at - bytesBefore(host, block) }
      : { ...block, x: at };
  });
  return { ...asFloatSamples(data), blocks };
}

/** Calls `use` with the converted rows, which are valid until it returns. */
export async function withScaledRows<T>(
  session: Session,
  data: Samples,
  transform: ColumnTransform,
  use: (scaled: Samples) => Promise<T>,
): Promise<T> {
  const { arena, kernels } = session.host;
  const { storage, stride, scale, blocks, spill } = data;
  if (spill !== undefined) {
    const scaled = { storage, stride, scale, shifts: transform.shifts, factors: transform.factors };
    return use({ ...asFloatSamples(data), spill: { ...spill, scaled } });
  }
  if (storage === 'u8' || isSmallEnoughToCopy(data)) {
    return use(await copyBlocks(session, data, transform, () => true));
  }
  const addresses = blocks.map((block) =>
    hasSharedOnes(block) ? 0 : arena.allocate(Math.ceil(countValues(data, block) / 4)),
  );
  const converted = arena.allocate(blocks.length * 4);
  arena.clear(converted, blocks.length * 4);
  const restore: Task = { ...transform, kind: 'restore', addresses, converted };
  const runTask = (options: Task) => runLocal(session, standardizeColumns, { data, options });
  try {
    await runTask({ ...restore, kind: 'borrow' });
    const isUnconverted = (b: number) => arena.i32[converted / 4 + b] === 0;
    const result = await use(await copyBlocks(session, data, transform, isUnconverted));
    await runTask(restore);
    return result;
  } finally {
    // After a failure or an abort the workers start no run, so this thread restores what is left.
    blocks.forEach((_, b) =>
      restoreBlock({ arena, kernels, poll: () => undefined }, data, restore, b),
    );
  }
}
