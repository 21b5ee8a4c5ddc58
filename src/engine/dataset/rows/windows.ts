// Approximate shuffling of spilled rows, for mini-batch programs. A pass goes through windows, and one window's rows
// are in memory at a time. A window is made of short blocks drawn from the whole file, and is then shuffled.
//
//   file     │ a │ b │ c │ d │ e │ f │ g │ h │ i │         the first rows of each block may be held out, or those of a mask
//   pass     │ f  b  i │ a  h  d │ g  c  e │               three windows
import { createPrng } from '../../../base/prng.ts';
import { findPartIndex, splitRange, type Range } from '../../../base/ranges.ts';
import type { Samples } from '../dataset.ts';
import type { RowReader } from './blocks.ts';
import { rowBytes } from './file-blocks.ts';
import { overAllocation } from './buffer-pool.ts';
import type { KernelContext } from './row-index.ts';

/** Minimum windows per pass, and maximum bytes per window, so that a window is a small part of the data. */
const [windowsMin, windowBytesMax] = [16, 2 ** 28];
/** Target number of blocks per window. A block is one read, so its size must also stay within `blockBytes`. */
const blocksPerWindow = 64;
const blockBytes = { min: 2 ** 12, max: 2 ** 18 } as const;
type Sizes = Pick<Samples, 'storage' | 'stride' | 'nonzeros' | 'rows' | 'spill'>;

/** Number of windows of a pass with `steps` steps; 0: all rows are in memory. */
export function countWindows(data: Sizes, steps: number): number {
  if (data.spill === undefined) return 0;
  const bytes = data.rows * rowBytes(data);
  return Math.min(steps, Math.max(windowsMin, Math.ceil(bytes / windowBytesMax)));
}

/** Bytes that the rows of a window take in memory, besides their row index. */
export function windowBytes(data: Sizes, steps: number): number {
  const windows = countWindows(data, steps);
  return windows === 0 ? 0 : (overAllocation * data.rows * rowBytes(data)) / windows;
}

/** Memory for the batches of a pass and their row index, not counting rows that are in memory anyway. */
export function batchBytes(data: Sizes, steps: number): number {
  const entries = data.spill === undefined ? data.rows : windowRows(data, steps, data.rows);
  return windowBytes(data, steps) + entries * 16;
}

/** Maximum rows per window, if a pass of `steps` steps covers `rows` rows. */
export function windowRows(data: Sizes, steps: number, rows: number): number {
  const windows = countWindows(data, steps);
  return windows === 0 ? 0 : Math.ceil((rows * Math.ceil(steps / windows)) / steps) + 1;
}

/** The window of a step, and the range of steps that share it. Data in memory is a single window. */
export function findWindow(
  data: Sizes,
  steps: number,
  step: number,
): Range & { readonly window: number } {
  const windows = Math.max(1, countWindows(data, steps));
  const window = findPartIndex(steps, windows, step);
  return { window, ...splitRange(steps, windows, window) };
}

/**
 * A pass is a sequence of slots: load a window, run its steps, load the next window, and so on. Returns the step or the
 * window of `slot`. Steps and windows are numbered from 0.
 */
export function resolveSlot(
  data: Sizes,
  steps: number,
  slot: number,
): { readonly step: number } | { readonly window: number } {
  const windows = countWindows(data, steps);
  const firstSlot = (window: number) => splitRange(steps, windows, window).first + window;
  let next = 0;
  while (next < windows && firstSlot(next) <= slot) next += 1;
  if (next > 0 && firstSlot(next - 1) === slot) return { window: next - 1 };
  return { step: slot - next };
}

/** The rows of a range, or only those for which `has` is true. */
export type RowRange = Range & { readonly has?: (row: number) => boolean };

/** The longest run of the range's rows that begins at `first` or after it. It is empty if there is none. */
function findRun({ last, has }: RowRange, first: number): Range {
  if (has === undefined) return { first, last };
  while (first < last && !has(first)) first += 1;
  let end = first;
  while (end < last && has(end)) end += 1;
  return { first, last: end };
}

/** Visits the runs of consecutive rows that a range has. */
export function forEachRun(range: RowRange, visit: (run: Range) => void): void {
  for (let run = findRun(range, range.first); run.first < run.last; run = findRun(range, run.last))
    visit(run);
}

/** Splits the concatenation of `ranges` at the ascending positions `boundaries`. The last one must be the total length. */
export function splitRangesAt(
  ranges: readonly RowRange[],
  boundaries: readonly number[],
): readonly (readonly RowRange[])[] {
  const parts = boundaries.map((): RowRange[] => []);
  let [part, before] = [0, 0];
  for (const range of ranges) {
    let open: { part: number; piece: { first: number; last: number } } | undefined;
    forEachRun(range, ({ first, last }) => {
      for (let row = first; row < last;) {
        while (boundaries[part]! <= before) part += 1;
        const end = Math.min(last, row + boundaries[part]! - before);
        if (open?.part !== part) {
          open = { part, piece: { ...range, first: row } };
          parts[part]!.push(open.piece);
        }
        open.piece.last = end;
        before += end - row;
        row = end;
      }
    });
  }
  return parts;
}

export function countRangeRows(ranges: readonly RowRange[]): number {
  let count = 0;
  for (const range of ranges) forEachRun(range, ({ first, last }) => (count += last - first));
  return count;
}

export type Windows = {
  /** Rows that are held out, in order. */
  readonly holdout: readonly RowRange[];
  /** The row ranges of a window, in the pass that is shuffled with `seed`. */
  getRanges(seed: number, window: number): readonly RowRange[];
};

type WindowOptions = {
  /** The range of the data set's rows that the steps cover. */
  readonly rows: Range;
  readonly steps: number;
  readonly holdoutFraction?: number;
  /** If given, the rows from this one on are held out instead of a fraction. */
  readonly heldFrom?: number | undefined;
  /** If given, it chooses the held-out rows instead of a fraction. */
  readonly isHeld?: ((row: number) => boolean) | undefined;
};

/** Splits the rows of a file into windows. */
export function createWindows(
  data: Samples,
  { rows, steps, holdoutFraction = 0, heldFrom, isHeld }: WindowOptions,
): Windows {
  const windows = countWindows(data, steps);
  const count = (heldFrom ?? rows.last) - rows.first;
  const bytes = count * rowBytes(data);
  const preferred = Math.min(blocksPerWindow * windows, bytes / blockBytes.min);
  const blocks = Math.min(count, Math.ceil(Math.max(preferred, bytes / blockBytes.max)));
  const countHoldoutBefore = (row: number) =>
    heldFrom !== undefined ? 0 : Math.floor(row * holdoutFraction);
  const [holdoutRanges, trainRanges]: [RowRange[], RowRange[]] = [[], []];
  const isTrained = (row: number) => !isHeld!(row);
  for (let i = 0; i < blocks; i++) {
    const { first, last } = splitRange(count, blocks, i);
    if (isHeld !== undefined) {
      const block = { first: rows.first + first, last: rows.first + last };
      holdoutRanges.push({ ...block, has: isHeld });
      trainRanges.push({ ...block, has: isTrained });
      continue;
    }
    const from = first + countHoldoutBefore(last) - countHoldoutBefore(first);
    if (from > first) holdoutRanges.push({ first: rows.first + first, last: rows.first + from });
    if (from < last) trainRanges.push({ first: rows.first + from, last: rows.first + last });
  }
  if (heldFrom !== undefined) holdoutRanges.push({ first: heldFrom, last: rows.last });
  const trainRows = countRangeRows(trainRanges);
  const boundaries = Array.from({ length: windows }, (_, window) =>
    Math.floor((trainRows * splitRange(steps, windows, window).last) / steps),
  );
  let cached:
    | { readonly seed: number; readonly parts: readonly (readonly RowRange[])[] }
    | undefined;
  const shuffleBlocks = (seed: number) => {
    const prng = createPrng(seed);
    const order = [...trainRanges];
    for (let i = order.length - 1; i > 0; i--) {
      const j = prng.below(i + 1);
      [order[i], order[j]] = [order[j]!, order[i]!];
    }
    return { seed, parts: splitRangesAt(order, boundaries) };
  };
  return {
    holdout: holdoutRanges,
    getRanges(seed, window) {
      if (cached?.seed !== seed) cached = shuffleBlocks(seed);
      return cached.parts[window]!;
    },
  };
}

/**
 * Loads rows, valid until the next call, and writes their row index entries contiguously to `at`. With `share`, several
 * threads split the work, and each writes only its own entries.
 */
export type RangeLoader = (
  ranges: readonly RowRange[],
  at: number,
  share?: { readonly member: number; readonly members: number },
) => void;

/** Creates the `RangeLoader` of one thread. `reader` must be private to that thread. */
export function createRangeLoader(
  { arena }: Pick<KernelContext, 'arena'>,
  reader: RowReader,
): RangeLoader {
  let leased: (() => void)[] = [];
  const loadRange = (range: RowRange, at: number) => {
    const source = reader.blocks(range);
    let to = at;
    for (let i = 0; i < source.count; i++) {
      const { first, last, directory } = source.lease(i);
      leased.push(() => source.release(i));
      forEachRun({ ...range, first, last }, (run) => {
        const [from, bytes] = [directory + (run.first - first) * 16, (run.last - run.first) * 16];
        arena.u8.copyWithin(to, from, from + bytes);
        to += bytes;
      });
    }
  };
  return (ranges, at, { member, members } = { member: 0, members: 1 }) => {
    for (const release of leased) release();
    leased = [];
    const localRanges = splitRange(ranges.length, members, member);
    let to = at;
    ranges.forEach((range, i) => {
      if (i >= localRanges.first && i < localRanges.last) loadRange(range, to);
      to += countRangeRows([range]) * 16;
    });
  };
}
