// Shuffled mini-batches of a partition's rows, one per step of a pass, for programs whose threads step independently.
// Rows in memory are shuffled as a whole; rows in a file are shuffled window by window (windows.ts).
import { rangeOf, type Range } from '../../../base/ranges.ts';
import type { Samples } from '../dataset.ts';
import { openRowReader } from './blocks.ts';
import { weightsAt, type Rows, type Tools } from './directory.ts';
import { countOf, openTaking, openWindows, windowOf, windowRows } from './windows.ts';

/** Rows with the address of their weights (f64), or 0 if they are unweighted. */
export type Batch = Rows & { readonly weights: number };

/** The rows of a step. Steps count from 0. `seedOf`: returns the random seed for the order of a pass, never 0. */
type BatchOf = (pass: number, step: number, seedOf: (pass: number) => number) => Batch;

type Asked = {
  /** Rows of the partition, by their numbers in the data set. */
  readonly rows: Range;
  readonly steps: number;
};

/** The rows [first, last) of a batch. */
const cut = ({ at, weights }: Batch, { first, last }: Range): Batch => ({
  at: at + 16 * first,
  count: last - first,
  weights: weights === 0 ? 0 : weights + 8 * first,
});

/** Allocates directory entries for `count` rows, and their weights, which are shuffled with them. */
function openRoom({ arena }: Tools, data: Samples, count: number): Batch {
  const at = arena.allocate(Math.max(16, count * 16));
  return { at, count, weights: data.weights === undefined ? 0 : arena.allocate(count * 8) };
}

/** Copies the weights of the rows in `ranges` contiguously to `weights`. */
function bringWeights(
  { arena: { u8 } }: Tools,
  data: Samples,
  ranges: readonly Range[],
  weights: number,
): void {
  let to = weights;
  for (const { first, last } of weights === 0 ? [] : ranges) {
    u8.copyWithin(to, weightsAt(data, first), weightsAt(data, last));
    to += (last - first) * 8;
  }
}

function fromMemory(tools: Tools, data: Samples, { rows, steps }: Asked): BatchOf {
  const all = openRoom(tools, data, rows.last - rows.first);
  const directory = all.at - rows.first * 16;
  openRowReader(tools, data, { directory, grain: 1 }).open(rows);
  bringWeights(tools, data, [rows], all.weights);
  let shuffled = -1;
  return (pass, step, seedOf) => {
    while (shuffled < pass) {
      // Each pass shuffles the previous order, so a resumed run must first replay the earlier shuffles.
      shuffled += 1;
      tools.kernels.directory_shuffle(all.count, seedOf(shuffled), all.at, all.weights);
    }
    return cut(all, rangeOf(all.count, steps, step));
  };
}

function fromFile(tools: Tools, data: Samples, { rows, steps }: Asked): BatchOf {
  const room = openRoom(tools, data, windowRows(data, steps, rows.last - rows.first));
  const { rowsOf } = openWindows(data, { rows, steps });
  const take = openTaking(tools, openRowReader(tools, data, { directory: 0, grain: 1 }));
  let here = { pass: -1, window: -1, count: 0 };
  return (pass, step, seedOf) => {
    const { window, first, last } = windowOf(data, steps, step);
    if (pass !== here.pass || window !== here.window) {
      const seed = seedOf(pass);
      const ranges = rowsOf(seed, window);
      take(ranges, room.at);
      bringWeights(tools, data, ranges, room.weights);
      here = { pass, window, count: countOf(ranges) };
      const own = (seed + 2 * window) | 1;
      tools.kernels.directory_shuffle(here.count, own, room.at, room.weights);
    }
    return cut(room, rangeOf(here.count, last - first, step - first));
  };
}

/** Call once per thread. */
export const openBatches = (tools: Tools, data: Samples, asked: Asked): BatchOf =>
  (data.spill === undefined ? fromMemory : fromFile)(tools, data, asked);
