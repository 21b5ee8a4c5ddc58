// Approximate shuffling of spilled rows, for mini-batch programs. A pass goes through windows, and one window's rows
// are in memory at a time. A window is made of short blocks drawn from the whole file, and is then shuffled.
//
//   file     │ a │ b │ c │ d │ e │ f │ g │ h │ i │         the first rows of each block may be held out
//   pass     │ f  b  i │ a  h  d │ g  c  e │               three windows
import { createPrng } from '../../../base/prng.ts';
import { partOf, rangeOf, type Range } from '../../../base/ranges.ts';
import type { Samples } from '../dataset.ts';
import type { RowReader } from './blocks.ts';
import { rowBytes } from './file-blocks.ts';
import { spare } from './rooms.ts';
import type { Tools } from './directory.ts';

/** Minimum windows per pass, and maximum bytes per window, so that a window is a small part of the data. */
const [windowsLeast, windowBytesMax] = [16, 2 ** 28];
/** Target number of blocks per window. A block is one read, so its size must also stay within `blockBytes`. */
const blocksOfWindow = 64;
const blockBytes = { least: 2 ** 12, most: 2 ** 18 } as const;
type Sizes = Pick<Samples, 'storage' | 'stride' | 'nonzeros' | 'rows' | 'spill'>;

/** Number of windows of a pass with `steps` steps; 0: all rows are in memory. */
export function windowsOf(data: Sizes, steps: number): number {
  if (data.spill === undefined) return 0;
  const bytes = data.rows * rowBytes(data);
  return Math.min(steps, Math.max(windowsLeast, Math.ceil(bytes / windowBytesMax)));
}

/** Bytes that the rows of a window take in memory, besides their directory. */
export function windowBytes(data: Sizes, steps: number): number {
  const windows = windowsOf(data, steps);
  return windows === 0 ? 0 : (spare * data.rows * rowBytes(data)) / windows;
}

/** Memory for the batches of a pass and their directory, not counting rows that are in memory anyway. */
export function batchBytes(data: Sizes, steps: number): number {
  const entries = data.spill === undefined ? data.rows : windowRows(data, steps, data.rows);
  return windowBytes(data, steps) + entries * 16;
}

/** Maximum rows per window, if a pass of `steps` steps covers `rows` rows. */
export function windowRows(data: Sizes, steps: number, rows: number): number {
  const windows = windowsOf(data, steps);
  return windows === 0 ? 0 : Math.ceil((rows * Math.ceil(steps / windows)) / steps) + 1;
}

/** The window of a step, and the range of steps that share it. Data in memory is a single window. */
export function windowOf(
  data: Sizes,
  steps: number,
  step: number,
): Range & { readonly window: number } {
  const windows = Math.max(1, windowsOf(data, steps));
  const window = partOf(steps, windows, step);
  return { window, ...rangeOf(steps, windows, window) };
}

/**
 * A pass is a sequence of turns: load a window, run its steps, load the next window, and so on. Returns the step or
 * the window of turn `turn`. Steps and windows are numbered from 0.
 */
export function turnOf(
  data: Sizes,
  steps: number,
  turn: number,
): { readonly step: number } | { readonly window: number } {
  const windows = windowsOf(data, steps);
  const begins = (window: number) => rangeOf(steps, windows, window).first + window;
  let next = 0;
  while (next < windows && begins(next) <= turn) next += 1;
  if (next > 0 && begins(next - 1) === turn) return { window: next - 1 };
  return { step: turn - next };
}

/** Splits the concatenation of `ranges` at the ascending positions `cuts`. The last cut must be the total length. */
export function cutRanges(
  ranges: readonly Range[],
  cuts: readonly number[],
): readonly (readonly Range[])[] {
  const parts = cuts.map((): Range[] => []);
  let [part, before] = [0, 0];
  for (const { first, last } of ranges) {
    for (let row = first; row < last;) {
      while (cuts[part]! <= before) part += 1;
      const end = Math.min(last, row + cuts[part]! - before);
      parts[part]!.push({ first: row, last: end });
      before += end - row;
      row = end;
    }
  }
  return parts;
}

/** Number of rows in all ranges. */
export const countOf = (ranges: readonly Range[]): number =>
  ranges.reduce((sum, { first, last }) => sum + last - first, 0);

export type Windows = {
  /** Rows that are held out, in order. */
  readonly held: readonly Range[];
  /** The row ranges of a window, in the pass that is shuffled with `seed`. */
  rowsOf(seed: number, window: number): readonly Range[];
};

type Asked = {
  /** The range of the data set's rows that the steps cover. */
  readonly rows: Range;
  readonly steps: number;
  /** Share that is held out. */
  readonly held?: number;
};

/** Cuts the rows of a file into windows. */
export function openWindows(data: Samples, { rows, steps, held = 0 }: Asked): Windows {
  const windows = windowsOf(data, steps);
  const count = rows.last - rows.first;
  const bytes = count * rowBytes(data);
  const most = Math.min(blocksOfWindow * windows, bytes / blockBytes.least);
  const blocks = Math.min(count, Math.ceil(Math.max(most, bytes / blockBytes.most)));
  const heldBefore = (row: number) => Math.floor(row * held);
  const [aside, taken]: [Range[], Range[]] = [[], []];
  for (let i = 0; i < blocks; i++) {
    const { first, last } = rangeOf(count, blocks, i);
    const from = first + heldBefore(last) - heldBefore(first);
    if (from > first) aside.push({ first: rows.first + first, last: rows.first + from });
    if (from < last) taken.push({ first: rows.first + from, last: rows.first + last });
  }
  const all = countOf(taken);
  const cuts = Array.from({ length: windows }, (_, window) =>
    Math.floor((all * rangeOf(steps, windows, window).last) / steps),
  );
  let drawn: { readonly seed: number; readonly parts: readonly (readonly Range[])[] } | undefined;
  const draw = (seed: number) => {
    const prng = createPrng(seed);
    const order = [...taken];
    for (let i = order.length - 1; i > 0; i--) {
      const j = prng.below(i + 1);
      [order[i], order[j]] = [order[j]!, order[i]!];
    }
    return { seed, parts: cutRanges(order, cuts) };
  };
  return {
    held: aside,
    rowsOf(seed, window) {
      if (drawn?.seed !== seed) drawn = draw(seed);
      return drawn.parts[window]!;
    },
  };
}

/**
 * Loads rows, valid until the next call, and writes their directory entries contiguously to `at`. With `share`, several
 * threads split the work, and each writes only its own entries.
 */
export type TakeRows = (
  ranges: readonly Range[],
  at: number,
  share?: { readonly member: number; readonly members: number },
) => void;

/** Creates the `TakeRows` function of one thread. `reader` must be private to that thread. */
export function openTaking({ arena }: Pick<Tools, 'arena'>, reader: RowReader): TakeRows {
  let leased: (() => void)[] = [];
  const bring = (range: Range, at: number) => {
    const source = reader.blocks(range);
    for (let i = 0; i < source.count; i++) {
      const { first, last, directory } = source.lease(i);
      leased.push(() => source.release(i));
      const to = at + (first - range.first) * 16;
      arena.u8.copyWithin(to, directory, directory + (last - first) * 16);
    }
  };
  return (ranges, at, { member, members } = { member: 0, members: 1 }) => {
    for (const release of leased) release();
    leased = [];
    const own = rangeOf(ranges.length, members, member);
    let to = at;
    ranges.forEach((range, i) => {
      if (i >= own.first && i < own.last) bring(range, to);
      to += (range.last - range.first) * 16;
    });
  };
}
