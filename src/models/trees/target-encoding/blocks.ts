// Category blocks keep the identity of the categories that target encoding replaces. A mean label misses an effect that
// other features swamp, and one that depends on them. So the categories of a column are also divided, by frequency, into
// blocks that fit a byte. Each block is a categorical column, in which bin 0 stands for all categories of other blocks.
//
// A row is in one block of each column, so the blocks are stored as sparse rows (assembly/trees/sparse.ts).
import { upTo } from '../../../base/lists.ts';
import type { World } from '../../../base/world.ts';
import { MAX_CODES } from '../../../engine/dataset/schema.ts';
import { allocateCleared, type Arena } from '../../../engine/memory/arena.ts';
import { sumGroups } from '../../core/parallel/group-sums.ts';
import type { SparseBins } from '../bins.ts';
import type { Encoding } from '../encodings.ts';
import { foldCount, type Categories } from './statistics.ts';

/** Rarer categories, and those beyond a column's last block, have only their target statistics. */
const minCategoryRows = 3;
export const maxBlocks = 32;

/** Block j is column `features + j`, and has `binCounts[j]` bins. */
export type CategoryBlocks = {
  readonly encodings: readonly Encoding[];
  readonly binCounts: readonly number[];
  readonly rows: SparseBins;
};

type BlockRequest = {
  readonly columns: readonly (Categories & { readonly column: number })[];
  readonly features: number;
  readonly folds: Uint8Array;
  readonly weights: Float64Array | undefined;
};

/** The categories of each block of a column. */
async function divideCategories(
  world: World,
  { codes, count }: Categories,
  { folds, weights }: BlockRequest,
): Promise<readonly number[][]> {
  const rows = await sumGroups(world, { groups: count, columns: 1 }, (add) => {
    for (let row = 0; row < folds.length; row++)
      if (folds[row] !== foldCount) add(codes[row]!, 0, weights?.[row] ?? 1);
  });
  const frequent = upTo(count)
    .filter((code) => rows[code]! >= minCategoryRows)
    .sort((a, b) => rows[b]! - rows[a]!)
    .slice(0, maxBlocks * MAX_CODES);
  return upTo(Math.ceil(frequent.length / MAX_CODES)).map((block) =>
    frequent.slice(block * MAX_CODES, (block + 1) * MAX_CODES),
  );
}

/** `tables`: for each column, the entry of each category, or 0 if it is in no block. */
function writeEntries(
  arena: Arena,
  { columns, folds }: BlockRequest,
  tables: readonly Uint32Array[],
) {
  const starts = arena.allocate(4 * (folds.length + 1));
  const entries = arena.allocate(4 * folds.length * columns.length + 16);
  const [ends, list] = [arena.u32.subarray(starts / 4), arena.u32.subarray(entries / 4)];
  ends[0] = 0;
  for (let row = 0, count = 0; row < folds.length; row++) {
    for (let j = 0; j < columns.length; j++) {
      const entry = tables[j]![columns[j]!.codes[row]!]!;
      if (entry !== 0) list[count++] = entry;
    }
    ends[row + 1] = count;
  }
  return { starts, entries };
}

/** Returns undefined if no category is frequent enough. All hosts must call this. */
export async function buildCategoryBlocks(
  arena: Arena,
  world: World,
  request: BlockRequest,
): Promise<CategoryBlocks | undefined> {
  const { columns, features } = request;
  const [encodings, binCounts]: [Encoding[], number[]] = [[], []];
  const tables = columns.map(({ count }) => new Uint32Array(count));
  for (const [j, column] of columns.entries()) {
    for (const block of await divideCategories(world, column, request)) {
      const bins = new Uint8Array(column.count);
      block.forEach((code, i) => {
        bins[code] = i + 1;
        tables[j]![code] = 256 * (features + encodings.length) + i + 1;
      });
      encodings.push({ column: column.column, bins });
      binCounts.push(block.length + 1);
    }
  }
  if (encodings.length === 0) return undefined;
  const usual = allocateCleared(arena, features + encodings.length);
  return { encodings, binCounts, rows: { ...writeEntries(arena, request, tables), usual } };
}
