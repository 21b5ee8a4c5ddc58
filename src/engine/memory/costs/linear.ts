// Costs of kernels of columns, second moments and blocks: see ../costs.ts. An entry of a sparse column is
// 8 bytes, row and value; a partition's descriptor is 8 cells of i32 (assembly/linear/gram.ts).
import type { Costs, MemoryReader } from '../cost.ts';
import { estimateRowStats } from './rows.ts';

const maxSamples = 256;

/** Number of entries in the listed columns, or in `count` adjacent ones. Sampled if there are many. */
function estimateEntries(
  data: MemoryReader,
  { count, list, map, starts }: { count: number; list: number; map: number; starts: number },
): number {
  const samples = Math.min(count, maxSamples);
  // Without a list, the columns are adjacent in memory.
  if (list === 0) return data.i32(starts + 4 * count) - data.i32(starts);
  let entryCount = 0;
  for (let i = 0; i < samples; i++) {
    const column = data.i32(list + 4 * Math.floor((i * count) / samples));
    const cell = starts + 4 * data.i32(map + 4 * column);
    entryCount += data.i32(cell + 4) - data.i32(cell);
  }
  return samples === 0 ? 0 : (entryCount * count) / samples;
}

/**
 * Cost of one random access per entry into a vector with one element per row. The vector's length is estimated from
 * the row index of the entry at address `last`.
 */
const scatterCost = (data: MemoryReader, entries: number, last: number) => ({
  bytes: entries * 8,
  operations: 2 * entries,
  loads: entries,
  among: 8 * data.i32(last),
});

/** Address of the last entry of the first column. That column is one of the longest, so the row index is high. */
const findHighEntry = (
  data: MemoryReader,
  { starts, entries }: { starts: number; entries: number },
) => entries + 8 * Math.max(0, data.i32(starts + 4) - 1);

const descriptorBytes = 32;

/**
 * `own`: number of entries in slots [first, last) of all partitions. `products`: that number × mean entries per row.
 */
function countGramEntries(
  data: MemoryReader,
  at: { partitions: number; places: number; first: number; last: number; list: number },
) {
  let [slotEntries, products] = [0, 0];
  for (let p = 0; p < at.partitions; p++) {
    const descriptor = at.places + p * descriptorBytes;
    const rows = data.i32(descriptor);
    const [map, starts] = [data.address(descriptor + 8), data.address(descriptor + 12)];
    const rowStart = data.address(descriptor + 24);
    const list = at.list + 4 * at.first;
    const entries = estimateEntries(data, { count: at.last - at.first, list, map, starts });
    slotEntries += entries;
    products += (entries * data.i32(rowStart + 4 * rows)) / Math.max(1, rows);
  }
  return { own: slotEntries, products };
}

export const linearCosts: Costs = {
  columns_order: ({ columns }) => ({ bytes: 24 * columns, operations: 0, loads: 2 * columns }),
  columns_scatter({ count, directory }, data) {
    const { entries } = estimateRowStats(data, { storage: 2, count, directory, d: 0 });
    return { bytes: 16 * entries, operations: 0, loads: entries };
  },
  columns_transpose: ({ storage, count, columns }) => {
    return { bytes: count * columns * (storage === 0 ? 5 : 8), operations: count * columns };
  },
  columns_dots_sparse: (args, data) =>
    scatterCost(data, estimateEntries(data, args), findHighEntry(data, args)),
  columns_add_sparse: (args, data) =>
    scatterCost(data, estimateEntries(data, args), findHighEntry(data, args)),
  columns_dots_dense: ({ count, stride }) => {
    return { bytes: 4 * count * stride + 8 * stride, operations: 2 * count * stride };
  },
  columns_add_dense: ({ count, stride }) => {
    return { bytes: 4 * count * stride + 16 * stride, operations: 2 * count * stride };
  },
  columns_moments_sparse({ count, starts, weights }, data) {
    const entryCount = data.i32(starts + 4 * count) - data.i32(starts);
    return { bytes: 8 * entryCount, operations: (weights ? 6 : 4) * entryCount };
  },
  columns_moments_dense: ({ columns, rows, weights }) => {
    return { bytes: 4 * columns * rows, operations: (weights ? 6 : 4) * columns * rows };
  },
  gram_compact({ count, list, places }, data) {
    const [map, starts] = [data.address(places + 8), data.address(places + 12)];
    const entries = estimateEntries(data, { count, list, map, starts });
    return { bytes: 24 * entries + 8 * data.i32(places), operations: 0, loads: 2 * entries };
  },
  gram_sparse({ partitions, places, first, last, list, count }, data) {
    const { own: slotEntries, products } = countGramEntries(data, {
      partitions,
      places,
      first,
      last,
      list,
    });
    // Entries in a row of G ascend, so on average half of a row's products are needed.
    const needed = products / 2;
    const bytes = 8 * (slotEntries + needed) + 4 * (last - first) * count;
    return { bytes, operations: 2 * needed, loads: slotEntries };
  },
  gram_dense({ partitions, places, first, last, count }, data) {
    let rows = 0;
    for (let p = 0; p < partitions; p++) rows += data.i32(places + p * descriptorBytes);
    const cells = (last - first) * count;
    return { bytes: 4 * (rows * count + cells), operations: 2 * rows * cells };
  },
  block_sweep: ({ count }) => ({ bytes: 4 * count * count, operations: 2 * count * count }),
  linear_scores(args, data) {
    const { bytes, entries } = estimateRowStats(data, args);
    return { bytes, operations: 2 * entries, loads: entries, among: 8 * args.d };
  },
  parts_mean: ({ columns, parts }) => {
    return { bytes: 8 * columns * (parts + 1), operations: columns * parts };
  },
};
