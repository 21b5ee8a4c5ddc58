// The rows of a table that a payload has set: ranges, single rows, and parts of wide rows.
import { concatArrays } from '../../../base/concat.ts';
import { lowerBound } from '../../../base/lists.ts';

type Range = { readonly first: number; readonly count: number };
export type RowSpan = { readonly row: number; readonly column: number; readonly count: number };

export type WrittenRows = ReturnType<typeof createWrittenRows>;

export function createWrittenRows() {
  const ranges: Range[] = [];
  const parts: RowSpan[] = [];
  const lists: Int32Array[] = [];
  let sorted: Int32Array | undefined;
  const listRows = () => (sorted ??= concatArrays(lists, Int32Array).sort());
  return {
    ranges: ranges as readonly Range[],
    parts: parts as readonly RowSpan[],
    /** Row numbers, ascending. */
    rows: listRows,
    addRange(range: Range): void {
      const before = ranges.at(-1);
      ranges.push(range);
      if (before === undefined || before.first <= range.first) return;
      ranges.sort((a, b) => a.first - b.first);
    },
    addRows(more: Int32Array): void {
      lists.push(more);
      sorted = undefined;
    },
    addPart: (part: RowSpan): number => parts.push(part),
    /** True if the whole row was set. */
    has(row: number): boolean {
      const rows = listRows();
      if (rows[lowerBound(rows, row)] === row) return true;
      let [low, high] = [0, ranges.length];
      while (low < high) {
        const middle = (low + high) >> 1;
        const range = ranges[middle];
        if (range !== undefined && range.first + range.count <= row) low = middle + 1;
        else high = middle;
      }
      const range = ranges[low];
      return range !== undefined && range.first <= row && row < range.first + range.count;
    },
  };
}
