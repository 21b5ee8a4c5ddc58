// Second moments of some columns: G_jk = Σ_i w_i (x_ij − m_j) t_j (x_ik − m_k) t_k, for j and k in a list of slots. A
// slot has a column, its mean m under the weights w (0 without an intercept) and a scale t.
//
//         old slots   new slots            G is symmetric and f32. New slots are appended: rows of all
//       ┌───────────┬───────────┐          slots are computed against the new ones, from slot k on,
//   old │   known   │  new part │          and mirrored.
//       ├───────────┼───────────┤
//   new │  mirror   │ ◥ mirror  │
//       └───────────┴───────────┘
//
// Sparse columns: Gustavson's product, one row of G at a time, in f64. Each entry x_ik of the row's column is
// multiplied by the entries of data row i in the new slots, which `gram_compact` has collected by row. Dense columns:
// gemm.ts computes some rows of G in f32, over 256 data rows at a time, and these sums are added up in f64. G is only a
// preconditioner: the solver tests convergence on the columns themselves, in f64.
//
// If not all partitions fit in memory, they are added in batches, and the sums persist between calls. `stage` is BEGINS
// for the first call, ENDS for the last, 0 in between, and BEGINS | ENDS for a single call.
//
// `places` has the `Places` of each partition.
// An entry of byRow has 8 bytes: the slot, counted from the first new one, and the value as f32.
import { gemm, gemm_pack, GEMM_WORK_BYTES, panelBytes } from '../linalg/gemm';
import { f64_add_floats } from '../linalg/products';
import { high64, low64 } from '../simd';

/** The columns of a partition (columns.ts): `entries` if they are sparse, else `x`. */
@binding
@unmanaged
class Places {
  rows: i32;
  stride: i32;
  place: usize;
  starts: usize;
  entries: usize;
  x: usize;
  /** The entries of the new slots, by row. */
  rowStart: usize;
  byRow: usize;
}

/** Number of data rows that are multiplied at once. */
const CHUNK_ROWS: i32 = 256;
/** BEGINS: the sums start at 0. ENDS: the result is written. */
@binding const BEGINS: i32 = 1;
@binding const ENDS: i32 = 2;

/** Address of a column's element in `starts`. */
// @ts-ignore: decorator
@inline
function startAddress(places: Places, column: usize): usize {
  return places.starts + (<usize>load<u32>(places.place + (column << 2)) << 2);
}

/**
 * Groups the entries of `count` new columns by row, with ascending slots in each row. list: the columns of the new
 * slots. cursor: scratch of rows + 1 i32. Returns the number of entries.
 */
export function gram_compact(count: i32, list: usize, places: usize, cursor: usize): i32 {
  const own = changetype<Places>(places), rows = own.rows, entries = own.entries, rowStart = own.rowStart, byRow = own.byRow;
  memory.fill(rowStart, 0, (<usize>rows + 1) << 2);
  for (let c: usize = 0; c < <usize>count; c++) {
    const cell = startAddress(own, <usize>load<u32>(list + (c << 2)));
    const end = entries + (<usize>load<u32>(cell, 4) << 3);
    for (let at = entries + (<usize>load<u32>(cell) << 3); at < end; at += 8) {
      const row = rowStart + (<usize>load<u32>(at) << 2);
      store<i32>(row, load<i32>(row, 4) + 1, 4);
    }
  }
  let sum = 0;
  for (let i: usize = 0; i <= <usize>rows << 2; i += 4) {
    sum += load<i32>(rowStart + i);
    store<i32>(rowStart + i, sum);
    store<i32>(cursor + i, sum);
  }
  for (let c: usize = 0; c < <usize>count; c++) {
    const cell = startAddress(own, <usize>load<u32>(list + (c << 2)));
    const end = entries + (<usize>load<u32>(cell, 4) << 3);
    for (let at = entries + (<usize>load<u32>(cell) << 3); at < end; at += 8) {
      const row = cursor + (<usize>load<u32>(at) << 2);
      const entry = <usize>load<u32>(row);
      store<i32>(row, <i32>entry + 1);
      store<i32>(byRow + (entry << 3), <i32>c);
      store<f32>(byRow + (entry << 3), load<f32>(at, 4), 4);
    }
  }
  return sum;
}

/**
 * Number of byRow entries in a tile, which fills a quarter of a core's cache. Each tile is applied to all rows of G
 * before the next tile is read, so that it stays in the cache.
 */
const TILE: i32 = 1 << 15;

/** Returns the first entry from `at` on whose row is at least `row`, or `end` if there is none. */
function findFirstEntry(row: u32, at: usize, end: usize): usize {
  while (at < end) {
    const middle = at + ((end - at) >>> 4 << 3);
    if (load<u32>(middle) < row) at = middle + 8;
    else end = middle;
  }
  return at;
}

/**
 * Multiplies a column's entries [at, end) by the entries of the new slots in the same data rows, from slot `firstSlot`
 * on, and adds the products to `sums`.
 */
// @ts-ignore: decorator
@inline
function addEntries(at: usize, end: usize, firstSlot: i32, rowStart: usize, byRow: usize, w: usize, sums: usize): void {
  for (; at < end; at += 8) {
    const i = <usize>load<u32>(at), row = rowStart + (i << 2), from = byRow + (<usize>load<u32>(row) << 3);
    let x = <f64>load<f32>(at, 4);
    if (w) x *= load<f64>(w + (i << 3));
    for (let e = byRow + (<usize>load<u32>(row, 4) << 3); e > from; ) {
      e -= 8;
      const slot = load<i32>(e);
      if (slot < firstSlot) break;
      const sum = sums + (<usize>slot << 3);
      store<f64>(sum, load<f64>(sum) + x * <f64>load<f32>(e, 4));
    }
  }
}

/**
 * Computes rows [first, last) of the new part: products with the `count` new slots, which begin at slot `base`. Row k
 * goes to row k − first of `out`, as f32. The matrix is symmetric, so only its cells from column k on are written.
 *
 *   weights                  address (i32) of each partition's weights, or 0; total: the sum of the weights
 *   list, centres, scales    for all slots
 *   sums                     count f64 for each row, rounded up to a multiple of 4
 */
export function gram_sparse(
  partitions: i32, places: usize, weights: usize, first: i32, last: i32, base: i32, count: i32, total: f64,
  list: usize, centres: usize, scales: usize, out: usize, sums: usize, stage: i32,
): void {
  const sumBytes = <usize>((count + 3) & ~3) << 3;
  if (stage & BEGINS) memory.fill(sums, 0, <usize>(last - first) * sumBytes);
  for (let p: usize = 0; p < <usize>partitions; p++) {
    const entry = changetype<Places>(places + p * offsetof<Places>()), rows = entry.rows, entries = entry.entries;
    const rowStart = entry.rowStart, byRow = entry.byRow, w: usize = weights ? load<usize>(weights + (p << 2)) : 0;
    const tiles = 1 + load<i32>(rowStart + (<usize>rows << 2)) / TILE, size = (rows + tiles - 1) / tiles;
    for (let row = 0; row < rows; row += size) {
      for (let k = first; k < last; k++) {
        const cell = startAddress(entry, <usize>load<u32>(list + (<usize>k << 2)));
        let at = entries + (<usize>load<u32>(cell) << 3), end = entries + (<usize>load<u32>(cell, 4) << 3);
        if (tiles > 1) {
          at = findFirstEntry(row, at, end);
          end = findFirstEntry(row + size, at, end);
        }
        addEntries(at, end, max(0, k - base), rowStart, byRow, w, sums + <usize>(k - first) * sumBytes);
      }
    }
  }
  if (!(stage & ENDS)) return;
  for (let k = first; k < last; k++) {
    const rowSums = sums + <usize>(k - first) * sumBytes, row = out + <usize>(k - first) * (<usize>count << 2);
    const t = load<f64>(scales + (<usize>k << 3)), m = total * load<f64>(centres + (<usize>k << 3));
    for (let c: usize = max(0, k - base); c < <usize>count; c++) {
      const slot = (<usize>base + c) << 3;
      const sum = load<f64>(rowSums + (c << 3)) - m * load<f64>(centres + slot);
      store<f32>(row + (c << 2), <f32>(t * load<f64>(scales + slot) * sum));
    }
  }
}

/** Writes column x to `to`: centred and scaled in f64, and multiplied by the weights if there are any. */
function centre(rows: i32, x: usize, m: f64, t: f64, weights: usize, to: usize): void {
  const mean = f64x2.splat(m), by = f64x2.splat(t);
  for (const end = x + (<usize>rows << 2); x < end; x += 16, to += 16) {
    const values = v128.load(x);
    let low = f64x2.mul(by, f64x2.sub(low64(values), mean)), high = f64x2.mul(by, f64x2.sub(high64(values), mean));
    if (weights) {
      low = f64x2.mul(low, v128.load(weights));
      high = f64x2.mul(high, v128.load(weights, 16));
      weights += 32;
    }
    v128.store(to, v128.shuffle<u64>(f32x4.demote_f64x2_zero(low), f32x4.demote_f64x2_zero(high), 0, 2));
  }
}

/**
 * Writes column x to `to`, centred and scaled in f32. f32 is enough: the result is multiplied by values from `centre`,
 * which sum to 0, so an error in the mean cancels.
 */
function shift(rows: i32, x: usize, m: f64, t: f64, to: usize): void {
  const mean = f32x4.splat(<f32>m), by = f32x4.splat(<f32>t);
  for (const end = x + (<usize>rows << 2); x < end; x += 16, to += 16) {
    v128.store(to, f32x4.mul(by, f32x4.sub(v128.load(x), mean)));
  }
}

/** Bytes of the sums of `rows` rows of G, for `columns` new slots. */
@binding
function gramSumsBytes(rows: i32, columns: i32): usize {
  return 8 * <usize>rows * <usize>((columns + 3) & ~3);
}

/** The products in f32, a chunk of each row and of 8 columns, and the panels. */
@binding
function gramDenseBytes(rows: i32, columns: i32): usize {
  const chunks = <usize>(4 * (rows + 8) * CHUNK_ROWS);
  return gramSumsBytes(rows, columns) / 2 + chunks + panelBytes(CHUNK_ROWS, columns) + GEMM_WORK_BYTES;
}

/** Like gram_sparse, for dense columns, some rows at a time. sums: `gramSumsBytes`. work: `gramDenseBytes`. */
export function gram_dense(
  partitions: i32, places: usize, weights: usize, first: i32, last: i32, base: i32, count: i32,
  list: usize, centres: usize, scales: usize, out: usize, sums: usize, stage: i32, work: usize,
): void {
  const rows = last - first, firstSlot = max(0, first - base) & ~7, width = count - firstSlot;
  const rowBytes = <usize>((width + 3) & ~3) << 2, chunk = <usize>CHUNK_ROWS << 2;
  const C = work, centred = C + <usize>rows * rowBytes, eight = centred + <usize>rows * chunk;
  const panels = eight + 8 * chunk, gemmWork = panels + <usize>((width + 7) & ~7) * chunk;
  if (stage & BEGINS) memory.fill(sums, 0, 2 * <usize>rows * rowBytes);
  for (let p: usize = 0; p < <usize>partitions; p++) {
    const entry = changetype<Places>(places + p * offsetof<Places>()), partitionRows = entry.rows;
    const bytes = <usize>entry.stride << 2, x = entry.x;
    const w: usize = weights ? load<usize>(weights + (p << 2)) : 0;
    for (let i = 0; i < partitionRows; i += CHUNK_ROWS) {
      const size = min(CHUNK_ROWS, partitionRows - i), from = x + (<usize>i << 2);
      for (let r: usize = 0; r < <usize>rows; r++) {
        const slot = <usize>first + r, column = from + <usize>load<u32>(list + (slot << 2)) * bytes;
        const m = load<f64>(centres + (slot << 3)), t = load<f64>(scales + (slot << 3));
        centre(size, column, m, t, w ? w + (<usize>i << 3) : 0, centred + r * chunk);
      }
      for (let c = 0; c < width; c += 8) {
        const blockWidth = min(8, width - c);
        for (let r: usize = 0; r < <usize>blockWidth; r++) {
          const slot = <usize>(base + firstSlot + c) + r, column = from + <usize>load<u32>(list + (slot << 2)) * bytes;
          shift(size, column, load<f64>(centres + (slot << 3)), load<f64>(scales + (slot << 3)), eight + r * chunk);
        }
        gemm_pack(1, size, blockWidth, <i32>chunk, eight, panels + (<usize>c * <usize>size << 2));
      }
      gemm(0, 0, rows, width, size, <i32>chunk, centred, panels, <i32>rowBytes, C, gemmWork);
      f64_add_floats(<i32>(<usize>rows * rowBytes >>> 2), C, sums);
    }
  }
  if (!(stage & ENDS)) return;
  for (let k = first; k < last; k++) {
    const rowSums = sums + 2 * <usize>(k - first) * rowBytes, row = out + <usize>(k - first) * (<usize>count << 2);
    for (let c = max(0, k - base); c < count; c++) {
      store<f32>(row + (<usize>c << 2), <f32>load<f64>(rowSums + (<usize>(c - firstSlot) << 3)));
    }
  }
}

/**
 * Writes the new columns into G, symmetrically: G[k][base + c] = G[base + c][k] = part[k][c] for k < base + count. A row
 * of G has `stride` f32.
 */
export function gram_place(
  base: i32, count: i32, stride: i32, part: usize, G: usize,
): void {
  const rowBytes = <usize>stride << 2;
  // Goes through G in tiles of 16 × 16. Writing 16 cells of a column of G loads 16 cache lines, which the next 15
  // columns use as well.
  for (let top = 0; top < base + count; top += 16) {
    const bottom = min(top + 16, base + count);
    for (let left = max(0, (top - base) & ~15); left < count; left += 16) {
      const right = min(left + 16, count);
      for (let k = top; k < bottom; k++) {
        const row = G + <usize>k * rowBytes;
        const from = part + <usize>k * (<usize>count << 2);
        for (let c = max(left, k - base); c < right; c++) {
          const value = load<f32>(from + (<usize>c << 2));
          store<f32>(row + (<usize>(base + c) << 2), value);
          store<f32>(G + <usize>(base + c) * rowBytes + (<usize>k << 2), value);
        }
      }
    }
  }
}
