// Costs of kernels of columns, second moments and blocks: see ../costs.ts. An entry of a sparse column is
// 8 bytes, row and value; a partition's places are 8 cells of i32 (assembly/linear/gram.ts).
import type { Costs, Data } from '../cost.ts';
import { rowsOf } from './rows.ts';

const looks = 256;

/** Number of entries in the listed columns, or in `count` adjacent ones. Sampled if there are many. */
function entriesOf(
  data: Data,
  { count, list, map, starts }: { count: number; list: number; map: number; starts: number },
): number {
  const most = Math.min(count, looks);
  // Without a list, the columns are adjacent in memory.
  if (list === 0) return data.i32(starts + 4 * count) - data.i32(starts);
  let found = 0;
  for (let i = 0; i < most; i++) {
    const column = data.i32(list + 4 * Math.floor((i * count) / most));
    const cell = starts + 4 * data.i32(map + 4 * column);
    found += data.i32(cell + 4) - data.i32(cell);
  }
  return most === 0 ? 0 : (found * count) / most;
}

/**
 * Cost of one random access per entry into a vector with one element per row. The vector's length is estimated from
 * the row index of the entry at address `last`.
 */
const scattered = (data: Data, entries: number, last: number) => ({
  bytes: entries * 8,
  operations: 2 * entries,
  loads: entries,
  among: 8 * data.i32(last),
});

/** Address of the last entry of the first column. That column is one of the longest, so the row index is high. */
const lateEntry = (data: Data, { starts, entries }: { starts: number; entries: number }) =>
  entries + 8 * Math.max(0, data.i32(starts + 4) - 1);

const placesBytes = 32;

/** `own`: number of entries in slots [first, last) of all partitions. `products`: `own` × mean entries per row. */
function gramEntries(
  data: Data,
  at: { partitions: number; places: number; first: number; last: number; list: number },
) {
  let [own, products] = [0, 0];
  for (let p = 0; p < at.partitions; p++) {
    const place = at.places + p * placesBytes;
    const rows = data.i32(place);
    const [map, starts] = [data.address(place + 8), data.address(place + 12)];
    const rowStart = data.address(place + 24);
    const list = at.list + 4 * at.first;
    const entries = entriesOf(data, { count: at.last - at.first, list, map, starts });
    own += entries;
    products += (entries * data.i32(rowStart + 4 * rows)) / Math.max(1, rows);
  }
  return { own, products };
}

export const linear: Costs = {
  columns_order: ({ columns }) => ({ bytes: 24 * columns, operations: 0, loads: 2 * columns }),
  columns_scatter({ count, directory }, data) {
    const { entries } = rowsOf(data, { storage: 2, count, directory, d: 0 });
    return { bytes: 16 * entries, operations: 0, loads: entries };
  },
  columns_transpose: ({ storage, count, columns }) => {
    return { bytes: count * columns * (storage === 0 ? 5 : 8), operations: count * columns };
  },
  columns_dots_sparse: (args, data) =>
    scattered(data, entriesOf(data, args), lateEntry(data, args)),
  columns_add_sparse: (args, data) => scattered(data, entriesOf(data, args), lateEntry(data, args)),
  columns_dots_dense: ({ count, stride }) => {
    return { bytes: 4 * count * stride + 8 * stride, operations: 2 * count * stride };
  },
  columns_add_dense: ({ count, stride }) => {
    return { bytes: 4 * count * stride + 16 * stride, operations: 2 * count * stride };
  },
  columns_moments_sparse({ count, starts, weights }, data) {
    const found = data.i32(starts + 4 * count) - data.i32(starts);
    return { bytes: 8 * found, operations: (weights ? 6 : 4) * found };
  },
  columns_moments_dense: ({ columns, rows, weights }) => {
    return { bytes: 4 * columns * rows, operations: (weights ? 6 : 4) * columns * rows };
  },
  gram_compact({ count, list, places }, data) {
    const [map, starts] = [data.address(places + 8), data.address(places + 12)];
    const entries = entriesOf(data, { count, list, map, starts });
    return { bytes: 24 * entries + 8 * data.i32(places), operations: 0, loads: 2 * entries };
  },
  gram_sparse({ partitions, places, first, last, list, count }, data) {
    const { own, products } = gramEntries(data, { partitions, places, first, last, list });
    // Entries in a row of G ascend, so on average half of a row's products are needed.
    const wanted = products / 2;
    const bytes = 8 * (own + wanted) + 4 * (last - first) * count;
    return { bytes, operations: 2 * wanted, loads: own };
  },
  gram_dense({ partitions, places, first, last, count }, data) {
    let rows = 0;
    for (let p = 0; p < partitions; p++) rows += data.i32(places + p * placesBytes);
    const cells = (last - first) * count;
    return { bytes: 4 * (rows * count + cells), operations: 2 * rows * cells };
  },
  block_sweep: ({ count }) => ({ bytes: 4 * count * count, operations: 2 * count * count }),
  /** Counts one read per column. A column whose weight changes is read twice, but most weights do not change. */
  lasso_sweep({ count, starts, entries }, data) {
    const found = data.i32(starts + 4 * count);
    return scattered(data, found, lateEntry(data, { starts, entries }));
  },
  linear_scores(args, data) {
    const { bytes, entries } = rowsOf(data, args);
    return { bytes, operations: 2 * entries, loads: entries, among: 8 * args.d };
  },
  parts_mean: ({ columns, parts }) => {
    return { bytes: 8 * columns * (parts + 1), operations: columns * parts };
  },
};
