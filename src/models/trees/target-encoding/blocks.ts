// Category blocks keep the identity of the categories that target encoding replaces. A mean label misses an effect that
// other features swamp, and one that depends on them. So the categories of a column are also divided, by frequency, into
// blocks that fit a byte. Each block is a categorical column, in which bin 0 stands for all categories of other blocks.
//
// A row is in one block of each column, so the blocks are stored as sparse rows (assembly/trees/sparse.ts).
import { upTo } from '../../../base/lists.ts';
import { MAX_CODES } from '../../../engine/dataset/schema.ts';
import type { SparseBins } from '../bins.ts';
import type { Encoding } from '../encodings.ts';

/** Rarer categories, and those beyond a column's last block, have only their target statistics. */
const minCategoryRows = 3;
export const maxBlocks = 32;

/** Block j is column `features + j`, and has `binCounts[j]` bins. */
export type CategoryBlocks = {
  readonly encodings: readonly Encoding[];
  readonly binCounts: readonly number[];
  readonly rows: SparseBins;
};

/** The categories of each block of a column. `rows`: the training rows of each category. */
function divideCategories(rows: Float64Array): readonly number[][] {
  const frequent = upTo(rows.length)
    .filter((code) => rows[code]! >= minCategoryRows)
    .sort((a, b) => rows[b]! - rows[a]!)
    .slice(0, maxBlocks * MAX_CODES);
  return upTo(Math.ceil(frequent.length / MAX_CODES)).map((block) =>
    frequent.slice(block * MAX_CODES, (block + 1) * MAX_CODES),
  );
}

/** `tables`: for each column, the entry of each category, or 0 if it is in no block. */
export function planCategoryBlocks(
  columns: readonly { readonly column: number; readonly rows: Float64Array }[],
  features: number,
) {
  const [encodings, binCounts]: [Encoding[], number[]] = [[], []];
  const tables = columns.map(({ column, rows }) => {
    const table = new Int32Array(rows.length);
    for (const block of divideCategories(rows)) {
      const bins = new Uint8Array(rows.length);
      block.forEach((code, i) => {
        bins[code] = i + 1;
        table[code] = 256 * (features + encodings.length) + i + 1;
      });
      encodings.push({ column, bins });
      binCounts.push(block.length + 1);
    }
    return table;
  });
  return { encodings, binCounts, tables };
}
