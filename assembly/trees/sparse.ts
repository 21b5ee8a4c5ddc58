// Sparse binned rows, for boosted trees. A row has an entry for each of its stored values:
//
//   entry = column · 256 + bin        ascending; row i has entries[starts[i]] … entries[starts[i + 1] − 1]
//
// In all other columns the row is in the column's zero bin, the bin that holds 0. In a histogram (histograms.ts), the
// zero bin is computed as the total minus all other bins. Integer sums are exact, so the result equals a dense sum.
import { MISSING, findBin } from './bins';
import { WIDE_CELL, addCells, addToCell, loadRow } from './cells';

/** Continues `starts` (u32), whose first item is set, by the n rows of a block with the given `rowStart`. */
export function sparse_starts(n: i32, rowStart: usize, starts: usize): void {
  const shift = load<u32>(starts) - load<u32>(rowStart);
  for (; n > 0; n--, rowStart += 4, starts += 4) store<u32>(starts, load<u32>(rowStart, 4) + shift, 4);
}

/** Writes each column's bin for the value 0 to `usual` (u8, d). */
export function sparse_zero_bins(d: i32, kinds: usize, cuts: usize, usual: usize): void {
  for (let j: usize = 0; j < <usize>d; j++) {
    store<u8>(usual + j, findBin(0, load<i32>(kinds + (j << 2)), cuts + (j << 10)));
  }
}

/** Writes the entries of some rows. `starts` points to the start index of the first of these rows. */
export function sparse_bins(
  count: i32, directory: usize, scale: f32, kinds: usize, cuts: usize, starts: usize, entries: usize,
): void {
  let to = entries + (<usize>load<u32>(starts) << 2);
  for (; count > 0; count--, directory += 16) {
    const row = load<usize>(directory), values = load<usize>(directory, 4), end = <usize>load<i32>(directory, 8) << 2;
    for (let at: usize = 0; at < end; at += 4, to += 4) {
      const j = load<u32>(row + at), kind = load<i32>(kinds + (<usize>j << 2));
      store<u32>(to, j << 8 | findBin(scale * load<f32>(values + at), kind, cuts + (<usize>j << 10)));
    }
  }
}

/** The first entry in [at, end) of `column` or a later one, or `end`. A binary search without unpredictable branches. */
// @ts-ignore: decorator
@inline
function seekColumn(at: usize, end: usize, column: u32): usize {
  for (let bytes = end - at; bytes > 0; ) {
    const half = bytes >> 3 << 2, isBefore = -usize(load<u32>(at + half) >> 8 < column);
    at += bytes - half & isBefore;
    bytes = half;
  }
  return at;
}

/**
 * Adds the entries of some rows in the columns [first, last) to a histogram, and their gradients to the cell `total`.
 * `offsets` are those of all columns, and `cells` is the address of column `first`.
 */
export function sparse_fill(
  count: i32, rows: usize, gradients: usize, starts: usize, entries: usize, first: u32, last: u32, offsets: usize, cells: usize,
  total: usize, cellBytes: usize,
): void {
  if (cellBytes == WIDE_CELL) addEntries<v128>(count, rows, gradients, starts, entries, first, last, offsets, cells, total);
  else addEntries<i64>(count, rows, gradients, starts, entries, first, last, offsets, cells, total);
}

function addEntries<Cell>(
  count: i32, rows: usize, gradients: usize, starts: usize, entries: usize, first: u32, last: u32, offsets: usize, cells: usize,
  total: usize,
): void {
  let sum = load<Cell>(total);
  cells -= load<u32>(offsets + (<usize>first << 2));
  for (const end = rows + (<usize>count << 2); rows < end; rows += 4) {
    const row = <usize>load<u32>(rows), g = loadRow<Cell>(gradients + (row << 3)), rowStart = starts + (row << 2);
    const rowEnd = entries + (<usize>load<u32>(rowStart, 4) << 2);
    let at = entries + (<usize>load<u32>(rowStart) << 2);
    sum = addCells<Cell>(sum, g);
    if (first > 0) at = seekColumn(at, rowEnd, first);
    for (; at < rowEnd; at += 4) {
      const entry = load<u32>(at), column = entry >> 8, offset = offsets + (<usize>column << 2), bin = entry & 255;
      if (column >= last) break;
      const cell = cells + (bin == MISSING ? load<u32>(offset, 4) - <u32>sizeof<Cell>() : load<u32>(offset) + bin * <u32>sizeof<Cell>());
      addToCell<Cell>(cell, g);
    }
  }
  store<Cell>(total, sum);
}

/** Adds to the zero bin of each column what its cells lack of `total`. */
export function sparse_rest(d: i32, offsets: usize, usual: usize, cells: usize, total: usize, cellBytes: usize): void {
  for (; d > 0; d--, offsets += 4, usual++) {
    const end = cells + (load<u32>(offsets, 4) - load<u32>(offsets)), zeroCell = cells + <usize>load<u8>(usual) * cellBytes;
    let sums = i64x2.splat(0);
    for (; cells + 32 <= end; cells += 32) sums = i64x2.add(sums, i64x2.add(v128.load(cells), v128.load(cells, 16)));
    if (cellBytes == WIDE_CELL) {
      for (; cells < end; cells += 16) sums = i64x2.add(sums, v128.load(cells));
      addToCell<v128>(zeroCell, i64x2.sub(v128.load(total), sums));
      continue;
    }
    let sum = i64x2.extract_lane(sums, 0) + i64x2.extract_lane(sums, 1);
    for (; cells < end; cells += 8) sum += load<i64>(cells);
    addToCell<i64>(zeroCell, load<i64>(total) - sum);
  }
}

/**
 * Finds a row's bin in a column by binary search, and a vector scan of the last 16 entries.
 * `rowStart` points to the row's start index. Returns `zeroBin` if the row has no entry in the column.
 */
// @ts-ignore: decorator
@inline
export function findSparseBin(rowStart: usize, entries: usize, column: i32, zeroBin: u8): u8 {
  let at = entries + (load<usize>(rowStart) << 2), bytes = load<usize>(rowStart, 4) - load<usize>(rowStart) << 2;
  while (bytes > 64) {
    const half = bytes >> 3 << 2;
    at += half & -usize(load<u32>(at + half) >> 8 <= <u32>column);
    bytes -= half;
  }
  // Only the column's entry is left below 256 by the exclusive or.
  const key = i32x4.splat(column << 8);
  let least = i32x4.splat(-1);
  if (bytes < 16) for (; bytes > 0; bytes -= 4, at += 4) least = i32x4.min_u(least, v128.xor(key, v128.load32_splat(at)));
  else {
    const last = at + bytes - 16, inset = usize(bytes > 32) << 4;
    const outer = i32x4.min_u(v128.xor(key, v128.load(at)), v128.xor(key, v128.load(last)));
    least = i32x4.min_u(outer, i32x4.min_u(v128.xor(key, v128.load(at + inset)), v128.xor(key, v128.load(last - inset))));
    least = i32x4.min_u(least, v128.shuffle<i32>(least, least, 2, 3, 0, 1));
    least = i32x4.min_u(least, v128.shuffle<i32>(least, least, 1, 0, 3, 2));
  }
  const bin = <u32>i32x4.extract_lane(least, 0);
  return <u8>(zeroBin ^ (zeroBin ^ bin) & -u32(bin < 256));
}

/** codes[row] ← the row's bin in a column, for some rows. */
export function sparse_column(
  count: i32, rows: usize, starts: usize, entries: usize, column: i32, usual: usize, codes: usize,
): void {
  const zeroBin = load<u8>(usual + <usize>column);
  for (const end = rows + (<usize>count << 2); rows < end; rows += 4) {
    const row = <usize>load<u32>(rows);
    store<u8>(codes + row, findSparseBin(starts + (row << 2), entries, column, zeroBin));
  }
}

/**
 * Transposes the entries of n rows: writes each entry's row to `rows` and its bin to `bins`, column by column.
 * `columnStarts` (u32, d + 2) gets the start index of each column, then the end of the last one.
 */
export function sparse_turn(
  n: i32, starts: usize, entries: usize, d: i32, columnStarts: usize, rows: usize, bins: usize,
): void {
  memory.fill(columnStarts, 0, <usize>(d + 2) << 2);
  const end = entries + (<usize>load<u32>(starts + (<usize>n << 2)) << 2);
  // Column j is counted at index j + 2. Index j + 1 is then its write cursor, and ends as the start of column j + 1.
  for (let at = entries; at < end; at += 4) {
    const count = columnStarts + (<usize>(load<u32>(at) >> 8) << 2);
    store<u32>(count, load<u32>(count, 8) + 1, 8);
  }
  let total: u32 = 0;
  for (let at = columnStarts, last = at + (<usize>(d + 2) << 2); at < last; at += 4) {
    total += load<u32>(at);
    store<u32>(at, total);
  }
  for (let i = 0, at = entries; i < n; i++, starts += 4) {
    for (const last = entries + (<usize>load<u32>(starts, 4) << 2); at < last; at += 4) {
      const entry = load<u32>(at), next = columnStarts + (<usize>(entry >> 8) << 2), to = <usize>load<u32>(next, 4);
      store<u32>(next, <u32>to + 1, 4);
      store<u32>(rows + (to << 2), i);
      store<u8>(bins + to, <u8>entry);
    }
  }
}
