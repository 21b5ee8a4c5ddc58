// Histograms of boosted trees: the cells (gradients.ts) of a node's rows, added up by bin.
//
// For each column, a histogram has `size` cells, a power of two. The last cell is for missing values, so a cell's
// index is bin & (size − 1), also for the missing bin 255.
import { TO_FRONT } from '../compaction';
import { MISSING } from './bins';

/**
 * Adds a row to a histogram with 256 cells per column. Constant offsets in the instructions make this a fifth faster.
 * If eight columns are all in bin 0, as at the edge of an image, the row is added to just one sum, at `zeros`.
 */
// @ts-ignore: decorator
@inline
function addWide(row: usize, width: usize, g: i64, to: usize, zeros: usize): void {
  const last = row + width;
  for (const end = row + (width & -8); row < end; row += 8, to += 16_384, zeros += 8) {
    const eight = load<u64>(row);
    if (eight == 0) {
      store<i64>(zeros, load<i64>(zeros) + g);
      continue;
    }
    const a = to + (<usize>(eight & 255) << 3);
    store<i64>(a, load<i64>(a) + g);
    const b = to + (<usize>(eight >> 8 & 255) << 3);
    store<i64>(b, load<i64>(b, 2048) + g, 2048);
    const c = to + (<usize>(eight >> 16 & 255) << 3);
    store<i64>(c, load<i64>(c, 4096) + g, 4096);
    const d = to + (<usize>(eight >> 24 & 255) << 3);
    store<i64>(d, load<i64>(d, 6144) + g, 6144);
    const e = to + (<usize>(eight >> 32 & 255) << 3);
    store<i64>(e, load<i64>(e, 8192) + g, 8192);
    const f = to + (<usize>(eight >> 40 & 255) << 3);
    store<i64>(f, load<i64>(f, 10240) + g, 10240);
    const p = to + (<usize>(eight >> 48 & 255) << 3);
    store<i64>(p, load<i64>(p, 12288) + g, 12288);
    const q = to + (<usize>(eight >> 56 & 255) << 3);
    store<i64>(q, load<i64>(q, 14336) + g, 14336);
  }
  for (; row < last; row++, to += 2048) {
    const cell = to + (<usize>load<u8>(row) << 3);
    store<i64>(cell, load<i64>(cell) + g);
  }
}

/** Like addWide, for a histogram with `column` bytes per column. */
// @ts-ignore: decorator
@inline
function addNarrow(row: usize, width: usize, g: i64, to: usize, column: usize): void {
  // A bin times 8 is the offset of its cell.
  const mask = <u32>column - 8, last = row + width;
  for (const end = row + (width & -8); row < end; row += 8) {
    const low = load<u32>(row), high = load<u32>(row, 4);
    const a = to + (low << 3 & mask);
    store<i64>(a, load<i64>(a) + g);
    to += column;
    const b = to + (low >> 5 & mask);
    store<i64>(b, load<i64>(b) + g);
    to += column;
    const c = to + (low >> 13 & mask);
    store<i64>(c, load<i64>(c) + g);
    to += column;
    const d = to + (low >> 21 & mask);
    store<i64>(d, load<i64>(d) + g);
    to += column;
    const e = to + (high << 3 & mask);
    store<i64>(e, load<i64>(e) + g);
    to += column;
    const f = to + (high >> 5 & mask);
    store<i64>(f, load<i64>(f) + g);
    to += column;
    const p = to + (high >> 13 & mask);
    store<i64>(p, load<i64>(p) + g);
    to += column;
    const q = to + (high >> 21 & mask);
    store<i64>(q, load<i64>(q) + g);
    to += column;
  }
  for (; row < last; row++, to += column) {
    const cell = to + (<u32>load<u8>(row) << 3 & mask);
    store<i64>(cell, load<i64>(cell) + g);
  }
}

/** Adds the sums at `zeros` to bin 0 of their columns. */
function addZeros(width: usize, to: usize, zeros: usize): void {
  for (const last = to + ((width & -8) << 11); to < last; zeros += 8) {
    const sum = load<i64>(zeros);
    for (const end = to + 16_384; to < end; to += 2048) store<i64>(to, load<i64>(to) + sum);
  }
}

// Rows that are scattered in memory are gathered first, so that their cache misses overlap. Their gradients go to
// `work` + 64, followed by their bins, 64 bytes per row.
const GATHERED: i32 = 128;
/** Gathering is faster if at most 1 in GATHER_SPARSITY rows belongs to the node. */
const GATHER_SPARSITY: i32 = 6;
const GATHERED_BINS: usize = 64 + 1024;

/** Gathers up to `GATHERED` rows. */
// @ts-ignore: decorator
@inline
function gather(rows: usize, end: usize, gradients: usize, bins: usize, stride: usize, width: usize, work: usize): void {
  for (let gathered = work + GATHERED_BINS; rows < end; rows += 4, gathered += 64, work += 8) {
    const row = <usize>load<u32>(rows), from = bins + row * stride;
    store<i64>(work, load<i64>(gradients + (row << 3)), 64);
    for (let at: usize = 0; at < width; at += 8) store<u64>(gathered + at, load<u64>(from + at));
  }
}

/**
 * Adds the cells of some rows, in ascending order, to a histogram. Bins are stored in groups of `width` columns, at
 * most 64. work: 10 KiB.
 */
export function boost_fill(
  count: i32, rows: usize, gradients: usize, d: i32, n: i32, width: i32, bins: usize, size: i32, cells: usize,
  work: usize,
): void {
  const end = rows + (<usize>count << 2), stride = <usize>width, column = <usize>size << 3;
  const isScattered = count > 0 && load<i32>(end - 4) - load<i32>(rows) >= GATHER_SPARSITY * count;
  for (let group = 0; group < d; group += width, bins += <usize>n * stride, cells += stride * column) {
    const groupWidth = <usize>min(width, d - group);
    memory.fill(work, 0, 64);
    for (let from = rows; from < end; from += GATHERED << 2) {
      const to = min(end, from + (GATHERED << 2));
      if (isScattered) gather(from, to, gradients, bins, stride, groupWidth, work);
      let gathered = work + GATHERED_BINS, cell = work + 64;
      for (let at = from; at < to; at += 4, gathered += 64, cell += 8) {
        const row = <usize>load<u32>(at), g = load<i64>(isScattered ? cell : gradients + (row << 3));
        const codes = isScattered ? gathered : bins + row * stride;
        if (size == 256) addWide(codes, groupWidth, g, cells, work);
        else addNarrow(codes, groupWidth, g, cells, column);
      }
    }
    if (size == 256) addZeros(groupWidth, cells, work);
  }
}

/** Size in bytes of the histogram cells for column j's bins, not counting the cell for missing values. */
// @ts-ignore: decorator
@inline
export function cellBytes(kinds: usize, j: i32): usize {
  const kind = load<i32>(kinds + (<usize>j << 2));
  return <usize>(kind < 0 ? -kind : kind) << 3;
}

/** Sets the cells of a histogram to 0. */
export function boost_clear(d: i32, kinds: usize, size: i32, cells: usize): void {
  for (let j = 0; j < d; j++, cells += <usize>size << 3) {
    memory.fill(cells, 0, cellBytes(kinds, j));
    store<i64>(cells + (<usize>(size - 1) << 3), 0);
  }
}

/** Does the work of `boost_merge` for two adjacent cells. */
// @ts-ignore: decorator
@inline
function mergeCells(parts: i32, from: usize, partBytes: usize, to: usize, parent: usize): void {
  let sum = v128.load(from);
  for (let p = 1; p < parts; p++) {
    from += partBytes;
    sum = i64x2.add(sum, v128.load(from));
  }
  v128.store(to, sum);
  if (parent) v128.store(parent, i64x2.sub(v128.load(parent), sum));
}

/**
 * Sums `parts` histograms, `partBytes` bytes apart, into `to`. If `parent` is given, the sum is subtracted from it,
 * which turns it into the sibling's histogram.
 */
export function boost_merge(
  d: i32, kinds: usize, size: i32, parts: i32, from: usize, partBytes: i32, to: usize, parent: usize,
): void {
  // Merges two cells at a time. A column's last pair is always merged, as it includes the cell for missing values.
  const column = <usize>size << 3, missing = column - 16, parentStride: usize = parent ? column : 0;
  for (let j = 0; j < d; j++, from += column, to += column, parent += parentStride) {
    for (let cell: usize = 0, end = min(cellBytes(kinds, j), missing); cell < end; cell += 16) {
      mergeCells(parts, from + cell, partBytes, to + cell, parent ? parent + cell : 0);
    }
    mergeCells(parts, from + missing, partBytes, to + missing, parent ? parent + missing : 0);
  }
}

/** Copies `bytes` bytes of cells. Most columns of wide data have so few that `memory.copy` would be slower. */
// @ts-ignore: decorator
@inline
function copyCells(to: usize, from: usize, bytes: usize): void {
  let at: usize = 0;
  for (; at + 16 <= bytes; at += 16) v128.store(to + at, v128.load(from + at));
  if (at < bytes) store<i64>(to + at, load<i64>(from + at));
}

/** Packs a histogram for other hosts: of each column the cells of its bins, then the cell for missing values. */
export function boost_pack(d: i32, kinds: usize, size: i32, cells: usize, packed: usize): void {
  const column = <usize>size << 3;
  for (let j = 0; j < d; j++, cells += column) {
    const bytes = cellBytes(kinds, j);
    copyCells(packed, cells, bytes);
    store<i64>(packed + bytes, load<i64>(cells + column - 8));
    packed += bytes + 8;
  }
}

/** The inverse of `boost_pack`. */
export function boost_unpack(d: i32, kinds: usize, size: i32, packed: usize, cells: usize): void {
  const column = <usize>size << 3;
  for (let j = 0; j < d; j++, cells += column) {
    const bytes = cellBytes(kinds, j);
    copyCells(cells, packed, bytes);
    store<i64>(cells + column - 8, load<i64>(packed + bytes));
    packed += bytes + 8;
  }
}

/** rows ← first … last − 1. */
export function boost_rows(first: i32, last: i32, rows: usize): void {
  for (; first < last; first++, rows += 4) store<i32>(rows, first);
}

/** Appends the rows that `lanes` selects out of four to `to`, and returns the new end. Always writes 16 bytes. */
@inline
function appendRows(to: usize, four: v128, lanes: u32): usize {
  v128.store(to, i8x16.swizzle(four, v128.load(TO_FRONT + (<usize>lanes << 4))));
  return to + (<usize>popcnt(lanes) << 2);
}

/**
 * Stable partition of rows by a split, left side first. Returns the number of rows on the left. bins: the column's
 * bins, with a stride of `width` bytes. set: a 256-bit mask of the categories that go left, or 0 to split by `bin`.
 * spare: scratch, 4 bytes per row.
 */
export function boost_part(
  count: i32, rows: usize, bins: usize, width: i32, bin: i32, missingLeft: i32, set: usize, spare: usize,
): i32 {
  const end = rows + (<usize>count << 2), stride = <usize>width;
  let left = rows, right = spare, at = rows;
  // Eight rows at a time. If missing values go left, adding 1 wraps MISSING round to the lowest bin.
  const shift = i8x16.splat(<i8>missingLeft), last = i8x16.splat(<i8>(bin + missingLeft));
  for (; set == 0 && end - at >= 32; at += 32) {
    let codes = v128.load8_splat(bins + <usize>load<u32>(at) * stride);
    codes = v128.load8_lane(bins + <usize>load<u32>(at, 4) * stride, codes, 1);
    codes = v128.load8_lane(bins + <usize>load<u32>(at, 8) * stride, codes, 2);
    codes = v128.load8_lane(bins + <usize>load<u32>(at, 12) * stride, codes, 3);
    codes = v128.load8_lane(bins + <usize>load<u32>(at, 16) * stride, codes, 4);
    codes = v128.load8_lane(bins + <usize>load<u32>(at, 20) * stride, codes, 5);
    codes = v128.load8_lane(bins + <usize>load<u32>(at, 24) * stride, codes, 6);
    codes = v128.load8_lane(bins + <usize>load<u32>(at, 28) * stride, codes, 7);
    const lefts: u32 = i8x16.bitmask(i8x16.le_u(i8x16.add(codes, shift), last)), rights = ~lefts;
    const low = v128.load(at), high = v128.load(at, 16);
    left = appendRows(appendRows(left, low, lefts & 15), high, lefts >> 4 & 15);
    right = appendRows(appendRows(right, low, rights & 15), high, rights >> 4 & 15);
  }
  for (; at < end; at += 4) {
    const row = load<u32>(at), code = <i32>load<u8>(bins + <usize>row * stride);
    let goesLeft = code <= bin;
    if (code == MISSING) goesLeft = missingLeft != 0;
    else if (set) goesLeft = ((load<u32>(set + (<usize>(code >> 5) << 2)) >> (code & 31)) & 1) != 0;
    store<u32>(left, row);
    store<u32>(right, row);
    left += select<usize>(4, 0, goesLeft);
    right += select<usize>(0, 4, goesLeft);
  }
  memory.copy(left, spare, right - spare);
  return <i32>((left - rows) >>> 2);
}
