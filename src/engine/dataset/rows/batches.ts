// Shuffled mini-batches of a partition's rows, one per step of a pass, for programs whose threads step independently.
// Rows in memory are shuffled as a whole; rows in a file are shuffled window by window (windows.ts).
import { splitRange, type Range } from '../../../base/ranges.ts';
import type { Samples } from '../dataset.ts';
import { createRowReader } from './blocks.ts';
import { weightsAddress, type RowIndex, type KernelContext } from './row-index.ts';
import {
  countRangeRows,
  createRangeLoader,
  createWindows,
  findWindow,
  windowRows,
} from './windows.ts';

/** Rows with the address of their weights (f64), or 0 if they are unweighted. */
export type Batch = RowIndex & { readonly weights: number };

/** The rows of a step. Steps count from 0. `getSeed`: returns the random seed for the order of a pass, never 0. */
type BatchReader = (pass: number, step: number, getSeed: (pass: number) => number) => Batch;

type BatchOptions = {
  /** Rows of the partition, by their numbers in the data set. */
  readonly rows: Range;
  readonly steps: number;
};

/** The rows [first, last) of a batch. */
const sliceBatch = ({ at, weights }: Batch, { first, last }: Range): Batch => ({
  at: at + 16 * first,
  count: last - first,
  weights: weights === 0 ? 0 : weights + 8 * first,
});

/** Allocates row index entries for `count` rows, and their weights, which are shuffled with them. */
function allocateBatch({ arena }: KernelContext, data: Samples, count: number): Batch {
  const at = arena.allocate(Math.max(16, count * 16));
  return { at, count, weights: data.weights === undefined ? 0 : arena.allocate(count * 8) };
}

/** Copies the weights of the rows in `ranges` contiguously to `weights`. */
function copyWeights(
  { arena: { u8 } }: KernelContext,
  data: Samples,
  ranges: readonly Range[],
  weights: number,
): void {
  let to = weights;
  for (const { first, last } of weights === 0 ? [] : ranges) {
    u8.copyWithin(to, weightsAddress(data, first), weightsAddress(data, last));
    to += (last - first) * 8;
  }
}

function createMemoryBatchReader(
  tools: KernelContext,
  data: Samples,
  { rows, steps }: BatchOptions,
): BatchReader {
  const all = allocateBatch(tools, data, rows.last - rows.first);
  const directory = all.at - rows.first * 16;
  createRowReader(tools, data, { directory, grain: 1 }).open(rows);
  copyWeights(tools, data, [rows], all.weights);
  let shuffled = -1;
  return (pass, step, getSeed) => {
    while (shuffled < pass) {
      // Each pass shuffles the previous order, so a resumed run must first replay the earlier shuffles.
      shuffled += 1;
      tools.kernels.directory_shuffle(all.count, getSeed(shuffled), all.at, all.weights);
    }
    return sliceBatch(all, splitRange(all.count, steps, step));
  };
}

function createFileBatchReader(
  tools: KernelContext,
  data: Samples,
  { rows, steps }: BatchOptions,
): BatchReader {
  const buffer = allocateBatch(tools, data, windowRows(data, steps, rows.last - rows.first));
  const { getRanges } = createWindows(data, { rows, steps });
  const loadRanges = createRangeLoader(
    tools,
    createRowReader(tools, data, { directory: 0, grain: 1 }),
  );
  let current = { pass: -1, window: -1, count: 0 };
  return (pass, step, getSeed) => {
    const { window, first, last } = findWindow(data, steps, step);
    if (pass !== current.pass || window !== current.window) {
      const seed = getSeed(pass);
      const ranges = getRanges(seed, window);
      loadRanges(ranges, buffer.at);
      copyWeights(tools, data, ranges, buffer.weights);
      current = { pass, window, count: countRangeRows(ranges) };
      const windowSeed = (seed + 2 * window) | 1;
      tools.kernels.directory_shuffle(current.count, windowSeed, buffer.at, buffer.weights);
    }
    return sliceBatch(buffer, splitRange(current.count, last - first, step - first));
  };
}

/** Call once per thread. */
export const createBatchReader = (
  tools: KernelContext,
  data: Samples,
  options: BatchOptions,
): BatchReader =>
  (data.spill === undefined ? createMemoryBatchReader : createFileBatchReader)(
    tools,
    data,
    options,
  );
