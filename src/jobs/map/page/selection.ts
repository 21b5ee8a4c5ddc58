// The rows of a map that a search and a selected category leave. Pure.
import type { Coloring, MapData } from './types.ts';

export type Selection = {
  readonly query: string;
  readonly coloring: Coloring;
  /** The code of a category of `coloring`. */
  readonly code: number | undefined;
};

/** Without case and accents. */
const fold = (text: string) => text.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase();

export const nameRow = ({ ids }: MapData, row: number): string =>
  ids?.[row] || `row ${(row + 1).toLocaleString('en-US')}`;

/** Returns a function for the selected rows, in their order. It gives undefined if nothing is selected. */
export function createRowSelector(data: MapData) {
  // The clusters' numbers are left out: the legend selects those.
  const columns = data.colorings.slice(1).filter((one) => one.kind === 'categories');
  const readRow = (row: number) => {
    const labels = columns.map(({ categories, codes }) => categories[codes[row]!]?.label);
    return fold([data.ids?.[row], data.texts?.[row], ...labels].join('\n'));
  };
  const searched: string[] = [];
  return ({ query, coloring, code }: Selection): readonly number[] | undefined => {
    const words = fold(query).split(/\s+/).filter(Boolean);
    if (words.length === 0 && code === undefined) return undefined;
    const codes = coloring.kind === 'categories' ? coloring.codes : [];
    return [...data.x.keys()].filter(
      (row) =>
        (code === undefined || codes[row] === code) &&
        words.every((word) => (searched[row] ??= readRow(row)).includes(word)),
    );
  };
}
