// Where the columns lie in a histogram (assembly/trees/histograms.ts), and which host searches them.
import type { Range } from '../../../base/ranges.ts';
import type { Arena } from '../../../engine/memory/arena.ts';

export type HistogramLayout = {
  /** The byte offset of each column, followed by the size of a histogram. `offsetsAt`: their address, as u32. */
  readonly offsets: readonly number[];
  readonly offsetsAt: number;
  /** Cells per column of a padded histogram. */
  readonly paddedCells: number;
  /** See assembly/trees/cells.ts. */
  readonly cellBytes: number;
};

/** Gives each column a cell per bin and one for missing values. `kinds`: the address of the columns' bin counts. */
export function createHistogramLayout(
  arena: Arena,
  kinds: number,
  { columns, cellBytes }: Readonly<Record<'columns' | 'cellBytes', number>>,
): HistogramLayout {
  const offsets = [0];
  let maxCells = 2;
  for (let j = 0; j < columns; j++) {
    const cells = Math.abs(arena.i32[kinds / 4 + j]!) + 1;
    offsets.push(offsets[j]! + cellBytes * cells);
    maxCells = Math.max(maxCells, cells);
  }
  const offsetsAt = arena.allocate(4 * offsets.length);
  arena.u32.set(offsets, offsetsAt / 4);
  return { offsets, offsetsAt, cellBytes, paddedCells: 2 ** Math.ceil(Math.log2(maxCells)) };
}

export const histogramBytes = ({ offsets }: HistogramLayout): number => offsets.at(-1)!;

/** The first column that begins at `offset` or later. */
export function findColumnFrom(offsets: readonly number[], offset: number): number {
  let [low, high] = [0, offsets.length - 1];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (offsets[middle]! < offset) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The first column of each host, then the end. A host's share of the cells is its share of the workers. */
export const listHostColumns = (
  { offsets }: HistogramLayout,
  hosts: readonly Range[],
): number[] => [
  0,
  ...hosts.map(({ last }) =>
    findColumnFrom(offsets, (offsets.at(-1)! * last) / hosts.at(-1)!.last),
  ),
];

/** For each host, how many hosts before it have columns; then their total. The others have no splits to propose. */
export function countSearchersBefore(hostColumns: readonly number[]): number[] {
  let searchers = 0;
  return hostColumns.map(
    (first, host) => (searchers += Number(first > (hostColumns[host - 1] ?? 0))),
  );
}
