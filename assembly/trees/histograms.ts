// Histograms of boosted trees: the gradients of a node's rows, added up by bin, in cells of `cellBytes` (cells.ts).
//
// For each column, a histogram has a cell for each bin, then one for missing values. `offsets` (u32, d + 1) has the byte
// offset of each column, then the size. Only differences of offsets count, so a kernel can be given part of the columns.
//
// Dense rows are first added up in a *padded* histogram, in which every column has `size` cells, a power of two. A cell's
// index there is bin & (size − 1), so the missing bin 255 has the last cell.
import { WIDE_CELL, addCells, addToCell, emptyCell, loadRow } from './cells';

/**
 * Adds eight columns of some rows to a padded histogram of 256 cells. [gradients, end) has the rows' cells, and their
 * bins are `stride` bytes apart. Rows that are all in bin 0, as at the edge of an image, are summed in a register.
 */
function addEight<Cell>(gradients: usize, end: usize, bins: usize, stride: usize, to: usize): void {
  let zeros = emptyCell<Cell>();
  for (; gradients < end; gradients += 8, bins += stride) {
    const g = loadRow<Cell>(gradients);
    if (load<u64>(bins) == 0) {
      zeros = addCells<Cell>(zeros, g);
      continue;
    }
    let cell = to + (<usize>load<u8>(bins) << alignof<Cell>());
    store<Cell>(cell, addCells<Cell>(load<Cell>(cell), g));
    cell = to + (<usize>load<u8>(bins, 1) << alignof<Cell>());
    store<Cell>(cell, addCells<Cell>(load<Cell>(cell, 256 * sizeof<Cell>()), g), 256 * sizeof<Cell>());
    cell = to + (<usize>load<u8>(bins, 2) << alignof<Cell>());
    store<Cell>(cell, addCells<Cell>(load<Cell>(cell, 512 * sizeof<Cell>()), g), 512 * sizeof<Cell>());
    cell = to + (<usize>load<u8>(bins, 3) << alignof<Cell>());
    store<Cell>(cell, addCells<Cell>(load<Cell>(cell, 768 * sizeof<Cell>()), g), 768 * sizeof<Cell>());
    cell = to + (<usize>load<u8>(bins, 4) << alignof<Cell>());
    store<Cell>(cell, addCells<Cell>(load<Cell>(cell, 1024 * sizeof<Cell>()), g), 1024 * sizeof<Cell>());
    cell = to + (<usize>load<u8>(bins, 5) << alignof<Cell>());
    store<Cell>(cell, addCells<Cell>(load<Cell>(cell, 1280 * sizeof<Cell>()), g), 1280 * sizeof<Cell>());
    cell = to + (<usize>load<u8>(bins, 6) << alignof<Cell>());
    store<Cell>(cell, addCells<Cell>(load<Cell>(cell, 1536 * sizeof<Cell>()), g), 1536 * sizeof<Cell>());
    cell = to + (<usize>load<u8>(bins, 7) << alignof<Cell>());
    store<Cell>(cell, addCells<Cell>(load<Cell>(cell, 1792 * sizeof<Cell>()), g), 1792 * sizeof<Cell>());
  }
  for (let column: usize = 0; column < 8; column++) addToCell<Cell>(to + column * 256 * sizeof<Cell>(), zeros);
}

/** Like addEight, for four columns of `column` bytes each. */
function addFour<Cell>(gradients: usize, end: usize, bins: usize, stride: usize, to: usize, column: usize): void {
  // A bin, shifted, is the offset of its cell.
  const shift = <u32>alignof<Cell>(), mask = <u32>(column - sizeof<Cell>()), second = to + column, third = second + column, fourth = third + column;
  for (; gradients < end; gradients += 8, bins += stride) {
    const g = loadRow<Cell>(gradients), four = load<u32>(bins);
    addToCell<Cell>(to + (four << shift & mask), g);
    addToCell<Cell>(second + (four >> 8 - shift & mask), g);
    addToCell<Cell>(third + (four >> 16 - shift & mask), g);
    addToCell<Cell>(fourth + (four >> 24 - shift & mask), g);
  }
}

/** Like addFour, for two columns. */
function addTwo<Cell>(gradients: usize, end: usize, bins: usize, stride: usize, to: usize, column: usize): void {
  const shift = <u32>alignof<Cell>(), mask = <u32>(column - sizeof<Cell>()), second = to + column;
  for (; gradients < end; gradients += 8, bins += stride) {
    const g = loadRow<Cell>(gradients), two = <u32>load<u16>(bins);
    addToCell<Cell>(to + (two << shift & mask), g);
    addToCell<Cell>(second + (two >> 8 - shift & mask), g);
  }
}

/** Adds `width` columns of some rows to a padded histogram, a few columns at a time: their cells stay in the L1 cache. */
function addColumns<Cell>(gradients: usize, end: usize, bins: usize, stride: usize, width: usize, to: usize, column: usize): void {
  const last = bins + width;
  for (; column == 256 * sizeof<Cell>() && last - bins >= 8; bins += 8, to += column << 3) addEight<Cell>(gradients, end, bins, stride, to);
  for (; last - bins >= 4; bins += 4, to += column << 2) addFour<Cell>(gradients, end, bins, stride, to, column);
  if (last - bins >= 2) {
    addTwo<Cell>(gradients, end, bins, stride, to, column);
    bins += 2;
    to += column << 1;
  }
  if (bins == last) return;
  for (; gradients < end; gradients += 8, bins += stride) {
    addToCell<Cell>(to + (<usize>load<u8>(bins) * sizeof<Cell>() & column - sizeof<Cell>()), loadRow<Cell>(gradients));
  }
}

/** Rows that are added up together. */
const BLOCK: usize = 512;

/**
 * Copies the cells of rows to `toGradients`, and their bins to `toBins`, `toStride` bytes per row: 16, 32, 48 or 64.
 * The loop does nothing else, so that many cache misses overlap.
 */
function gatherRows(
  rows: usize, end: usize, gradients: usize, bins: usize, stride: usize, toGradients: usize, toBins: usize, toStride: usize,
): void {
  for (; rows < end; rows += 4, toGradients += 8, toBins += toStride) {
    const row = <usize>load<u32>(rows), from = bins + row * stride;
    store<i64>(toGradients, load<i64>(gradients + (row << 3)));
    v128.store(toBins, v128.load(from));
    if (toStride == 16) continue;
    v128.store(toBins, v128.load(from, 16), 16);
    if (toStride == 32) continue;
    v128.store(toBins, v128.load(from, 32), 32);
    if (toStride == 64) v128.store(toBins, v128.load(from, 48), 48);
  }
}

/** Work memory of boost_fill: a block of rows' cells, and of their bins. It suffices for boost_gradients too. */
@binding const FILL_WORK_BYTES: usize = BLOCK * (8 + 64);

/**
 * Adds the cells of some rows, in ascending order, to a padded histogram. Bins are stored in groups of `width` columns,
 * at most 64, and are followed by 16 readable bytes.
 */
export function boost_fill(
  count: i32, rows: usize, gradients: usize, d: i32, n: i32, width: i32, bins: usize, size: i32, cells: usize,
  work: usize, cellBytes: usize,
): void {
  if (cellBytes == WIDE_CELL) fillPadded<v128>(count, rows, gradients, d, n, width, bins, size, cells, work);
  else fillPadded<i64>(count, rows, gradients, d, n, width, bins, size, cells, work);
}

function fillPadded<Cell>(
  count: i32, rows: usize, gradients: usize, d: i32, n: i32, width: i32, bins: usize, size: i32, cells: usize,
  work: usize,
): void {
  const end = rows + (<usize>count << 2), stride = <usize>width, column = <usize>size * sizeof<Cell>(), gathered = work + (BLOCK << 3);
  for (let group = 0; group < d; group += width, bins += <usize>n * stride, cells += stride * column) {
    const groupWidth = <usize>min(width, d - group), gatheredStride = groupWidth + 15 & ~15;
    for (let from = rows; from < end; from += BLOCK << 2) {
      const length = min((end - from) >> 2, BLOCK), to = from + (length << 2), first = <usize>load<u32>(from);
      if (<usize>load<u32>(to - 4) - first == length - 1) {
        // Consecutive rows are read in place.
        const at = gradients + (first << 3);
        addColumns<Cell>(at, at + (length << 3), bins + first * stride, stride, groupWidth, cells, column);
        continue;
      }
      gatherRows(from, to, gradients, bins, stride, work, gathered, gatheredStride);
      addColumns<Cell>(work, work + (length << 3), gathered, gatheredStride, groupWidth, cells, column);
    }
  }
}

/** Moves the sums of a padded histogram to the histogram at `cells`, and leaves zeros behind. */
export function boost_pack(d: i32, offsets: usize, size: i32, padded: usize, cells: usize, cellBytes: usize): void {
  if (cellBytes == WIDE_CELL) movePadded<v128>(d, offsets, size, padded, cells);
  else movePadded<i64>(d, offsets, size, padded, cells);
}

function movePadded<Cell>(d: i32, offsets: usize, size: i32, padded: usize, cells: usize): void {
  const column = <usize>size * sizeof<Cell>(), zeros = i64x2.splat(0);
  for (; d > 0; d--, offsets += 4, padded += column) {
    const bytes = <usize>(load<u32>(offsets, 4) - load<u32>(offsets)) - sizeof<Cell>(), missing = load<Cell>(padded + column - sizeof<Cell>());
    // With an odd number of packed bins, this also copies a cell to the place of the missing values.
    for (let at: usize = 0; at < bytes; at += 16) {
      v128.store(cells + at, v128.load(padded + at));
      v128.store(padded + at, zeros);
    }
    store<Cell>(cells + bytes, missing);
    store<Cell>(padded + column - sizeof<Cell>(), emptyCell<Cell>());
    cells += bytes + sizeof<Cell>();
  }
}

/**
 * Sums `parts` runs of `count` i64, `partBytes` bytes apart, into `to`. If `parent` is given, the sum is subtracted from
 * it, which turns it into the sibling's histogram.
 */
export function boost_merge(count: i32, parts: i32, from: usize, partBytes: usize, to: usize, parent: usize): void {
  const bytes = <usize>count << 3, partsEnd = <usize>parts * partBytes;
  let at: usize = 0;
  for (; at + 16 <= bytes; at += 16) {
    let sum = v128.load(from + at);
    for (let part = partBytes; part < partsEnd; part += partBytes) sum = i64x2.add(sum, v128.load(from + at + part));
    v128.store(to + at, sum);
    if (parent) v128.store(parent + at, i64x2.sub(v128.load(parent + at), sum));
  }
  if (at == bytes) return;
  let sum = load<i64>(from + at);
  for (let part = partBytes; part < partsEnd; part += partBytes) sum += load<i64>(from + at + part);
  store<i64>(to + at, sum);
  if (parent) addToCell<i64>(parent + at, -sum);
}
