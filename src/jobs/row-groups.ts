// Groups rows by category, or by equality of all their cells.
import type { SampleBlock, Samples } from '../engine/dataset/dataset.ts';
import type { CategoryColumn, CodeColumn } from '../engine/dataset/schema.ts';
import type { Arena } from '../engine/memory/arena.ts';
import { readTrueLabels } from '../models/core/evaluate.ts';
import type { Session } from '../models/core/model.ts';
import { countLocalRows } from '../models/core/parallel/rows.ts';

/** A column whose categories group the rows. */
export type Grouping = CategoryColumn | CodeColumn;

/** A range of `width` columns that starts at column `start`. */
type Columns = { readonly start: number; readonly width: number };

const toColumnRange = (column: Grouping): Columns => {
  return { start: column.to, width: column.kind === 'code' ? 1 : column.categories.length };
};

/** The view of the arena that has the cell type of `data`. */
export const selectCellView = (
  { f32, u8 }: Arena,
  { storage }: Samples,
): Float32Array | Uint8Array => (storage === 'u8' ? u8 : f32);

/**
 * Visits the cells of a range of columns, numbered from 0 within the range. `index`: the cell's index in `selectCellView`. In
 * sparse rows, only stored cells are visited.
 */
export function visitCells(
  { i32 }: Arena,
  data: Samples,
  { start, width }: Columns,
  visit: (row: number, column: number, index: number) => void,
): void {
  let row = 0;
  for (const block of data.blocks) {
    for (let i = 0; i < block.rows; i++, row++) {
      if (data.storage === 'csr') {
        const end = i32[block.rowStart / 4 + i + 1]!;
        for (let entry = i32[block.rowStart / 4 + i]!; entry < end; entry++) {
          const column = i32[block.index / 4 + entry]! - start;
          if (column < 0 || column >= width) continue;
          visit(row, column, block.value / 4 + entry);
        }
        continue;
      }
      const first = (data.storage === 'u8' ? block.x : block.x / 4) + i * data.stride + start;
      for (let column = 0; column < width; column++) visit(row, column, first + column);
    }
  }
}

/** The category of each row on this host. A row without a category gets a unique negative number. */
export function readCategories(arena: Arena, data: Samples, column: Grouping): Int32Array {
  const categories = Int32Array.from({ length: data.rows }, (_, row) => -1 - row);
  const cells = selectCellView(arena, data);
  visitCells(arena, data, toColumnRange(column), (row, category, index) => {
    const value = cells[index]!;
    if (column.kind === 'code' && !Number.isNaN(value)) categories[row] = value;
    if (column.kind === 'category' && value > 0) categories[row] = category;
  });
  return categories;
}

/** Converts u8 rows to f32, which can hold NaN for missing cells. */
function asFloats(arena: Arena, data: Samples): Samples {
  const { stride, scale } = data;
  const blocks = data.blocks.map((block) => {
    const count = block.rows * stride;
    const x = arena.allocate(count * 4 + 16);
    for (let i = 0; i < count; i++) arena.f32[x / 4 + i] = arena.u8[block.x + i]! * scale;
    return { ...block, x };
  });
  return { ...data, blocks, storage: 'f32', scale: 1 };
}

/** Marks the column's category as unknown in all rows, as a saved model would read a new one. Changes `data`. */
export function maskCategories(arena: Arena, data: Samples, column: Grouping): Samples {
  const isCode = column.kind === 'code';
  const rows = isCode && data.storage === 'u8' ? asFloats(arena, data) : data;
  const unknown = isCode ? NaN : 0;
  const cells = selectCellView(arena, rows);
  visitCells(arena, rows, toColumnRange(column), (_row, _category, index) => {
    cells[index] = unknown;
  });
  return rows;
}

/** Yields each row of a block as 32-bit words; for a sparse row, its indices and its values. */
function* iterateRowWords({ i32 }: Arena, { storage, stride }: Samples, block: SampleBlock) {
  const words = storage === 'u8' ? stride / 4 : stride;
  for (let row = 0; row < block.rows; row++) {
    if (storage !== 'csr') {
      const first = block.x / 4 + row * words;
      yield [i32.subarray(first, first + words)];
      continue;
    }
    const [from, to] = [i32[block.rowStart / 4 + row]!, i32[block.rowStart / 4 + row + 1]!];
    yield [block.index, block.value].map((at) => i32.subarray(at / 4 + from, at / 4 + to));
  }
}

/** A 53-bit hash of 32-bit words. */
function hashWords(parts: readonly Int32Array[]): number {
  let [a, b] = [0x811c9dc5, 0x2f0b4c47];
  for (const part of parts) {
    // An indexed loop: rows can be long, and an iterator is several times slower.
    for (let i = 0; i < part.length; i++) {
      const word = part[i]!;
      a = Math.imul(a ^ word, 0x01000193);
      a ^= a >>> 15;
      b = Math.imul(b ^ word, 0x5bd1e995) ^ (b >>> 15);
    }
  }
  return (a >>> 0) * 2 ** 21 + (b >>> 11);
}

/** A hash of the cells of each row on this host. */
function hashLocalRows(arena: Arena, data: Samples): Float64Array {
  const keys = new Float64Array(countLocalRows(data));
  let row = 0;
  for (const block of data.blocks) {
    for (const cells of iterateRowWords(arena, data, block)) keys[row++] = hashWords(cells);
  }
  return keys;
}

/** Counts of duplicate rows with the same label, and with a different label. */
export type DuplicateCounts = { same: number; other: number };

/** Maps each row to the first row with the same cells, which may be the row itself. Also counts the duplicates. */
export function groupDuplicates(arena: Arena, data: Samples) {
  const labels = readTrueLabels(arena, data);
  const first = new Map<number, number>();
  const copies: DuplicateCounts = { same: 0, other: 0 };
  const groups = Int32Array.from(hashLocalRows(arena, data), (key, row) => {
    const known = first.get(key);
    if (known === undefined) first.set(key, row);
    else copies[labels[known] === labels[row] ? 'same' : 'other'] += 1;
    return known ?? row;
  });
  return { groups, copies };
}

/** The hash of the cells of each row, and its label. */
export type HashedRows = { readonly keys: Float64Array; readonly labels: ArrayLike<number> };

/** Hashes the rows of all hosts. Only rank 0 gets them; all hosts must call this. */
export async function hashRows(
  { host: { arena }, world }: Pick<Session, 'host' | 'world'>,
  data: Samples,
): Promise<HashedRows> {
  const local = { keys: hashLocalRows(arena, data), labels: readTrueLabels(arena, data) };
  if (world.size === 1) return local;
  const { streamRows } = await import('../models/core/stream-rows.ts');
  const length = world.rank === 0 ? data.rows : 0;
  const [keys, labels] = [new Float64Array(length), new Float64Array(length)];
  await streamRows(world, {
    localRows: local.keys.length,
    totalRows: data.rows,
    batches: [{ ...local, rows: local.keys.length }],
    receive(batch, first) {
      keys.set(batch.keys, first);
      labels.set(batch.labels, first);
    },
  });
  return { keys, labels };
}

/** Number of rows of `data` that have an equal row in `train`, and the number to expect by chance. */
export function countOverlap(data: HashedRows, train: HashedRows) {
  const { labels } = train;
  const known = new Map<number, { readonly label: number; rows: number }>();
  train.keys.forEach((key, row) => {
    const entry = known.get(key) ?? { label: labels[row]!, rows: 0 };
    entry.rows += 1;
    known.set(key, entry);
  });
  let duplicated = 0;
  for (const { rows } of known.values()) duplicated += rows > 1 ? rows : 0;
  const copies: DuplicateCounts = { same: 0, other: 0 };
  data.keys.forEach((key, row) => {
    const entry = known.get(key);
    if (entry !== undefined) copies[entry.label === data.labels[row] ? 'same' : 'other'] += 1;
  });
  return { copies, byChance: (duplicated / Math.max(1, train.keys.length)) * data.keys.length };
}
