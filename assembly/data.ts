// The row directory has 16 bytes for each row, so that rows of any storage can be visited in any order.
//
//   dense  { address of the row, 0, 0, target }          csr  { indices, values, nonzeros, target }
//
// `openRow` turns a row of any storage into (column, value) pairs without zeros. So the models' kernels handle only one
// format, and a row of pixels takes a fifth of the time if four fifths of its pixels are 0.

import { TO_FRONT } from './compaction';
import { high64, hsum64, low64 } from './simd';

@binding export const STORAGE_U8: i32 = 0, STORAGE_F32: i32 = 1, STORAGE_CSR: i32 = 2;

/** Writes directory entries for `rows` dense rows, which begin at x. */
export function directory_dense(rows: i32, strideBytes: i32, x: usize, target: usize, out: usize): void {
  for (let i = 0; i < rows; i++) {
    store<usize>(out, x);
    store<i64>(out, 0, 4);
    store<i32>(out, load<i32>(target + (<usize>i << 2)), 12);
    x += strideBytes;
    out += 16;
  }
}

/** Writes directory entries for `rows` sparse rows of a block. */
export function directory_csr(
  rows: i32, rowStart: usize, index: usize, value: usize, target: usize, out: usize,
): void {
  for (let i = 0; i < rows; i++) {
    const cell = rowStart + (<usize>i << 2);
    const first = load<i32>(cell);
    store<usize>(out, index + (<usize>first << 2));
    store<usize>(out, value + (<usize>first << 2), 4);
    store<i32>(out, load<i32>(cell, 4) - first, 8);
    store<i32>(out, load<i32>(target + (<usize>i << 2)), 12);
    out += 16;
  }
}

/**
 * Shuffles `count` entries (Fisher-Yates), together with the weights of their rows (f64; 0: none). The random numbers
 * are xorshift32 from `seed`, which must not be 0. Returns the last state.
 */
export function directory_shuffle(count: i32, seed: u32, directory: usize, weights: usize): u32 {
  let state = seed;
  for (let i = count - 1; i > 0; i--) {
    state ^= state << 13;
    state ^= state >> 17;
    state ^= state << 5;
    // Multiply and shift maps `state` to [0, i]. The bias is negligible, as count is far below 2^32.
    const j = <i32>((<u64>state * <u64>(i + 1)) >> 32);
    const a = directory + (<usize>i << 4);
    const b = directory + (<usize>j << 4);
    const entryA = v128.load(a);
    v128.store(a, v128.load(b));
    v128.store(b, entryA);
    if (!weights) continue;
    const weightA = weights + (<usize>i << 3), weightB = weights + (<usize>j << 3), weight = load<f64>(weightA);
    store<f64>(weightA, load<f64>(weightB));
    store<f64>(weightB, weight);
  }
  return state;
}

/** Returns the number of entries in `count` sparse rows. */
export function directory_entries(count: i32, directory: usize): i32 {
  let entries = 0;
  for (let i = 0; i < count; i++, directory += 16) entries += load<i32>(directory, 8);
  return entries;
}

/** Copies the column indices of `count` sparse rows to `out`, one row after the other, and points the directory there. */
export function directory_gather(count: i32, directory: usize, out: usize): void {
  for (let i = 0; i < count; i++, directory += 16) {
    const from = load<usize>(directory), bytes = <usize>load<i32>(directory, 8) << 2;
    let at: usize = 0;
    for (; at + 16 <= bytes; at += 16) v128.store(out + at, v128.load(from + at));
    for (; at < bytes; at += 4) store<i32>(out + at, load<i32>(from + at));
    store<usize>(directory, out);
    out += bytes;
  }
}

/**
 * Writes the nonzero pixels of a row of d bytes as pairs (column, scale·value); returns their number. Four pixels at
 * a time are written without a branch, because the edges of drawings cannot be predicted. Values after the last pair
 * are garbage, which the next pairs overwrite.
 */
// @ts-ignore: decorator
@inline
function unpackU8(d: i32, x: usize, scale: f32, columns: usize, values: usize): i32 {
  let n: usize = 0;
  const scales = f32x4.splat(scale);
  for (let at = 0; at < d; at += 16) {
    const pixels = v128.load(x + at);
    let mask = 0xffff ^ i8x16.bitmask(i8x16.eq(pixels, i8x16.splat(0)));
    if (!mask) continue;
    let four = i32x4.add(i32x4.splat(at), i32x4(0, 1, 2, 3));
    for (let j: usize = 0; j < 16; j += 4) {
      const order = v128.load(TO_FRONT + (<usize>(mask & 15) << 4));
      const fourPixels = i32x4.extend_low_i16x8_u(i16x8.extend_low_i8x16_u(v128.load32_zero(x + at + j)));
      v128.store(columns + n, i8x16.swizzle(four, order));
      v128.store(values + n, i8x16.swizzle(f32x4.mul(scales, f32x4.convert_i32x4_s(fourPixels)), order));
      n += <usize>popcnt(mask & 15) << 2;
      mask >>= 4;
      four = i32x4.add(four, i32x4.splat(4));
    }
  }
  return <i32>(n >>> 2);
}

/** Writes the nonzero values of a row of d floats as pairs; returns their number. */
// @ts-ignore: decorator
@inline
function unpackF32(d: i32, x: usize, scale: f32, columns: usize, values: usize): i32 {
  let n: usize = 0, j = 0;
  for (let four = i32x4(0, 1, 2, 3); j + 4 <= d; j += 4, four = i32x4.add(four, i32x4.splat(4))) {
    const floats = v128.load(x + (<usize>j << 2)), mask = i32x4.bitmask(f32x4.ne(floats, f32x4.splat(0)));
    const order = v128.load(TO_FRONT + (<usize>mask << 4));
    v128.store(columns + n, i8x16.swizzle(four, order));
    v128.store(values + n, i8x16.swizzle(f32x4.mul(f32x4.splat(scale), floats), order));
    n += <usize>popcnt(mask) << 2;
  }
  for (; j < d; j++) {
    const value = load<f32>(x + (<usize>j << 2));
    store<i32>(columns + n, j);
    store<f32>(values + n, scale * value);
    n += <usize>select<i32>(4, 0, value != 0);
  }
  return <i32>(n >>> 2);
}

/** Bytes of the columns, and of the values, of an unpacked row. */
// @ts-ignore: decorator
@binding
@inline
export function pairArrayBytes(d: i32): usize {
  return <usize>(d + 16) << 2;
}

@binding
export function rowWorkBytes(d: i32): usize {
  return 2 * pairArrayBytes(d);
}

/** Turns a dense row into pairs at `columns` and `values`, which need `pairArrayBytes` each. */
// @ts-ignore: decorator
@inline
export function unpackDense(
  storage: i32, d: i32, x: usize, scale: f32, columns: usize, values: usize,
): i32 {
  if (storage == STORAGE_U8) return unpackU8(d, x, scale, columns, values);
  return unpackF32(d, x, scale, columns, values);
}

/**
 * Opens the row of a directory entry and returns its number of pairs. `rowColumns` and `rowValues` return their
 * addresses. A dense row is unpacked into `pairs`, which needs `rowWorkBytes`.
 */
// @ts-ignore: decorator
@inline
export function openRow(storage: i32, entry: usize, d: i32, scale: f32, pairs: usize): i32 {
  if (storage > STORAGE_F32) return load<i32>(entry, 8);
  return unpackDense(storage, d, load<usize>(entry), scale, pairs, pairs + pairArrayBytes(d));
}

// @ts-ignore: decorator
@inline
export function rowColumns(storage: i32, entry: usize, pairs: usize): usize {
  return storage > STORAGE_F32 ? load<usize>(entry) : pairs;
}

// @ts-ignore: decorator
@inline
export function rowValues(storage: i32, entry: usize, d: i32, pairs: usize): usize {
  return storage > STORAGE_F32 ? load<usize>(entry, 4) : pairs + pairArrayBytes(d);
}

/** The value at column j of a dense row, as it is stored. */
// @ts-ignore: decorator
@inline
export function loadValue(storage: i32, x: usize, j: usize): f32 {
  return storage == STORAGE_F32 ? load<f32>(x + (j << 2)) : <f32>load<u8>(x + j);
}

/** The values at columns [j, j + 4) of a dense row. */
// @ts-ignore: decorator
@inline
export function loadValues4(storage: i32, x: usize, j: usize): v128 {
  if (storage == STORAGE_F32) return v128.load(x + (j << 2));
  const words = i16x8.extend_low_i8x16_u(v128.load32_zero(x + j));
  // The signed conversion is one instruction on x64; the unsigned one is nine.
  return f32x4.convert_i32x4_s(i32x4.extend_low_i16x8_u(words));
}

/** Number of evenly spaced rows that `isDense` samples. */
const SAMPLE_ROWS: i32 = 8;

/**
 * True if a dense matrix product with n columns is faster than looping over the rows' (column, value) pairs. That holds
 * for floats and for mostly nonzero pixels, as in photographs, but not for drawings.
 */
export function isDense(storage: i32, count: i32, directory: usize, d: i32, n: i32): bool {
  if (storage != STORAGE_U8) return storage == STORAGE_F32;
  const sampled = min(count, SAMPLE_ROWS);
  let zeros = 0;
  for (let i = 0; i < sampled; i++) {
    const x = load<usize>(directory + (<usize>(i * (count / sampled)) << 4));
    for (let j = 0; j < d; j += 16) zeros += popcnt(i8x16.bitmask(i8x16.eq(v128.load(x + j), i8x16.splat(0))));
  }
  // Dense if under 1/2 of the pixels are 0 (1/4 for n ≤ 16). The padding of rows to 16 bytes is not counted.
  return (n > 16 ? 2 : 4) * (zeros - sampled * (-d & 15)) < sampled * d;
}

/** Adds c times an open row to `sums` (d × f64), and c to the f64 after them. */
// @ts-ignore: decorator
@inline
export function addRow(n: i32, columns: usize, values: usize, c: f64, sums: usize, d: i32): void {
  for (let j: usize = 0; j < <usize>n << 2; j += 4) {
    const cell = sums + (<usize>load<u32>(columns + j) << 3);
    store<f64>(cell, load<f64>(cell) + c * <f64>load<f32>(values + j));
  }
  const number = sums + (<usize>d << 3);
  store<f64>(number, load<f64>(number) + c);
}

/** openRow as a kernel. */
export function row_pairs(storage: i32, entry: usize, d: i32, scale: f32, pairs: usize): i32 {
  return openRow(storage, entry, d, scale, pairs);
}

/** Writes a row to `to`, as d f32. Here and below, `work` is the `pairs` of `openRow`. */
export function row_dense(storage: i32, entry: usize, d: i32, scale: f32, to: usize, work: usize): void {
  if (storage == STORAGE_F32 && scale == 1) {
    memory.copy(to, load<usize>(entry), <usize>d << 2);
    return;
  }
  const n = openRow(storage, entry, d, scale, work);
  const columns = rowColumns(storage, entry, work), values = rowValues(storage, entry, d, work);
  memory.fill(to, 0, <usize>d << 2);
  for (let j: usize = 0; j < <usize>n << 2; j += 4) {
    store<f32>(to + (<usize>load<u32>(columns + j) << 2), load<f32>(values + j));
  }
}

/** ‖s (scale x − point)‖² for a row x of d f32. */
// @ts-ignore: decorator
@inline
function distanceDense(d: i32, x: usize, scale: f32, s: usize, point: usize): f64 {
  let low = f64x2.splat(0), high = low, tail: f64 = 0, j: usize = 0;
  for (const body = <usize>(d & ~3) << 2; j < body; j += 16) {
    const scaled = f32x4.mul(f32x4.splat(scale), v128.load(x + j)), p = v128.load(point + j), f = v128.load(s + j);
    const a = f64x2.mul(low64(f), f64x2.sub(low64(scaled), low64(p)));
    const b = f64x2.mul(high64(f), f64x2.sub(high64(scaled), high64(p)));
    low = f64x2.add(low, f64x2.mul(a, a));
    high = f64x2.add(high, f64x2.mul(b, b));
  }
  for (const end = <usize>d << 2; j < end; j += 4) {
    const diff = <f64>load<f32>(s + j) * (<f64>(scale * load<f32>(x + j)) - <f64>load<f32>(point + j));
    tail += diff * diff;
  }
  return hsum64(f64x2.add(low, high)) + tail;
}

/** Writes ‖s (x − point)‖² of `count` rows x to `out` (f64). s and point have d f32 each. */
export function rows_distances(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, s: usize, point: usize, out: usize, work: usize,
): void {
  let pointNorm: f64 = 0;
  for (let j: usize = 0; j < <usize>d << 2; j += 4) {
    const p = <f64>load<f32>(s + j) * <f64>load<f32>(point + j);
    pointNorm += p * p;
  }
  for (const end = out + (<usize>count << 3); out < end; out += 8, directory += 16) {
    if (storage == STORAGE_F32) {
      store<f64>(out, distanceDense(d, load<usize>(directory), scale, s, point));
      continue;
    }
    const n = openRow(storage, directory, d, scale, work);
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    let sum = pointNorm;
    for (let j: usize = 0; j < <usize>n << 2; j += 4) {
      const at = <usize>load<u32>(columns + j) << 2, x = <f64>load<f32>(values + j), factor = <f64>load<f32>(s + at);
      sum += factor * factor * x * (x - 2 * <f64>load<f32>(point + at));
    }
    store<f64>(out, max<f64>(sum, 0));
  }
}

/** Adds 1 to counts[column] for every entry of `count` sparse rows. */
export function csr_count_columns(count: i32, directory: usize, counts: usize): void {
  for (let i = 0; i < count; i++) {
    let at = load<usize>(directory);
    const end = at + (<usize>load<i32>(directory, 8) << 2);
    for (; at < end; at += 4) {
      const cell = counts + (<usize>load<i32>(at) << 2);
      store<i32>(cell, load<i32>(cell) + 1);
    }
    directory += 16;
  }
}

/** The weighted sums of a column. `count`: of the values that are not 0. */
@binding
@unmanaged
class ColumnMoments {
  count: f64;
  sum: f64;
  squares: f64;
  padding: f64;
}
const MOMENTS_BYTES: usize = offsetof<ColumnMoments>();

/** Rows that `addDenseMoments` adds between a load and a store of the sums. */
const MOMENT_ROWS: i32 = 8;

/** Adds the counts (i32) and replaces the sums of two columns. Where they coincide, the first is kept. */
@inline
function storeMoments(first: usize, second: usize, counts: v128, sums: v128, squares: v128): void {
  const totals = f64x2.add(loadMoments(first, second), f64x2.convert_low_i32x4_s(counts));
  v128.store(second, f64x2.shuffle(totals, sums, 1, 3));
  v128.store64_lane(second, squares, 1, 16);
  v128.store(first, f64x2.shuffle(totals, sums, 0, 2));
  v128.store64_lane(first, squares, 0, 16);
}

@inline
function loadMoments(first: usize, second: usize): v128 {
  return v128.load64_lane(second, v128.load64_zero(first), 1);
}

/** Adds MOMENT_ROWS unweighted f32 rows to the moments, four columns at a time, in the order of the rows. */
function addDenseMoments(directory: usize, d: i32, moments: usize): void {
  const zero = f32x4.splat(0), end = directory + (<usize>MOMENT_ROWS << 4), last = moments + <usize>(d - 1) * MOMENTS_BYTES;
  for (let at: usize = 0; moments <= last; at += 16, moments += 4 * MOMENTS_BYTES) {
    // Padding goes to the cells of the last column, whose own sums are stored after it.
    const a = moments, b = min(a + MOMENTS_BYTES, last), c = min(b + MOMENTS_BYTES, last), e = min(c + MOMENTS_BYTES, last);
    let counts = zero, lowSums = loadMoments(a + 8, b + 8), highSums = loadMoments(c + 8, e + 8);
    let lowSquares = loadMoments(a + 16, b + 16), highSquares = loadMoments(c + 16, e + 16);
    for (let entry = directory; entry < end; entry += 16) {
      const x = v128.load(load<usize>(entry) + at), low = low64(x), high = high64(x);
      counts = i32x4.sub(counts, f32x4.ne(x, zero));
      lowSums = f64x2.add(lowSums, low), highSums = f64x2.add(highSums, high);
      lowSquares = f64x2.add(lowSquares, f64x2.mul(low, low)), highSquares = f64x2.add(highSquares, f64x2.mul(high, high));
    }
    if (c > b) storeMoments(c, e, v128.shuffle<i64>(counts, counts, 1, 1), highSums, highSquares);
    storeMoments(a, b, counts, lowSums, lowSquares);
  }
}

/**
 * Adds `count` rows to the `ColumnMoments` of every column. Each row's terms are multiplied by its weight (`weights`: f64
 * for each row; 0: all are 1).
 */
export function columns_moments(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, weights: usize, moments: usize, work: usize,
): void {
  if (storage == STORAGE_F32 && scale == 1 && !weights) {
    for (; count >= MOMENT_ROWS; count -= MOMENT_ROWS, directory += <usize>MOMENT_ROWS << 4) {
      addDenseMoments(directory, d, moments);
    }
  }
  for (let i = 0; i < count; i++) {
    const weight: f64 = weights ? load<f64>(weights + (<usize>i << 3)) : 1;
    const n = openRow(storage, directory, d, scale, work);
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    directory += 16;
    for (let j: usize = 0; j < <usize>n << 2; j += 4) {
      const cell = moments + <usize>load<u32>(columns + j) * MOMENTS_BYTES;
      const x = <f64>load<f32>(values + j);
      const first = f64x2.replace_lane(f64x2.splat(weight), 1, weight * x);
      v128.store(cell, f64x2.add(v128.load(cell), first));
      store<f64>(cell, load<f64>(cell, 16) + weight * x * x, 16);
    }
  }
}

/** Returns list[k], a column index (i32), or k itself if `list` is 0. */
// @ts-ignore: decorator
@inline
export function resolveColumn(list: usize, k: usize): usize {
  return list ? <usize>load<u32>(list + (k << 2)) : k;
}
