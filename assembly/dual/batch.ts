// Batches of rows for dual coordinate ascent (src/models/linear/solvers/dual), and what its kernels share.
//
//   batch   16 bytes for each row: the addresses of its directory entry, its duals and its `skip` byte; its cost, f32
//   skip    the number of passes that leave the row out, or SHRUNK: all until the next measurement
import { openRow, rowColumns, rowValues, STORAGE_F32 } from '../data';
import { hsum, madd } from '../simd';

/** The losses. Each of the first two also stands for its ε-insensitive form. */
@binding export const HINGE = 0, SQUARED = 1, LOGISTIC = 2, SOFTMAX = 3, CRAMMER_SINGER = 4;

export const SHRUNK: u8 = 255;

/** Σ x y over n f32. */
export function dotValues(n: i32, x: usize, y: usize): f32 {
  let low = f32x4.splat(0), high = low, at: usize = 0;
  for (; at < <usize>(n & ~7) << 2; at += 32) {
    low = madd(v128.load(x + at), v128.load(y + at), low);
    high = madd(v128.load(x + at, 16), v128.load(y + at, 16), high);
  }
  let sum = hsum(f32x4.add(low, high));
  for (; at < <usize>n << 2; at += 4) sum += load<f32>(x + at) * load<f32>(y + at);
  return sum;
}

/** x·w for n pairs, with weights that are `stride` bytes apart. Four sums hide the latency of the additions. */
// @ts-ignore: decorator
@inline
export function dotPairs<T>(n: i32, columns: usize, values: usize, w: usize, stride: usize): T {
  let a = <T>0, b = a, c = a, e = a;
  const body = columns + (<usize>(n & ~3) << 2), end = columns + (<usize>n << 2);
  for (; columns < body; columns += 16, values += 16) {
    a += <T>load<f32>(values) * <T>load<f32>(w + load<usize>(columns) * stride);
    b += <T>load<f32>(values, 4) * <T>load<f32>(w + load<usize>(columns, 4) * stride);
    c += <T>load<f32>(values, 8) * <T>load<f32>(w + load<usize>(columns, 8) * stride);
    e += <T>load<f32>(values, 12) * <T>load<f32>(w + load<usize>(columns, 12) * stride);
  }
  for (; columns < end; columns += 4, values += 4) a += <T>load<f32>(values) * <T>load<f32>(w + load<usize>(columns) * stride);
  return a + b + (c + e);
}

// @ts-ignore: decorator
@inline
export function addTo<T>(cell: usize, term: T): void {
  store<T>(cell, load<T>(cell) + term);
}

/** w += a x */
// @ts-ignore: decorator
@inline
export function addPairs(n: i32, columns: usize, values: usize, a: f32, w: usize, stride: usize): void {
  const body = columns + (<usize>(n & ~3) << 2), end = columns + (<usize>n << 2);
  for (; columns < body; columns += 16, values += 16) {
    addTo<f32>(w + load<usize>(columns) * stride, a * load<f32>(values));
    addTo<f32>(w + load<usize>(columns, 4) * stride, a * load<f32>(values, 4));
    addTo<f32>(w + load<usize>(columns, 8) * stride, a * load<f32>(values, 8));
    addTo<f32>(w + load<usize>(columns, 12) * stride, a * load<f32>(values, 12));
  }
  for (; columns < end; columns += 4, values += 4) addTo<f32>(w + load<usize>(columns) * stride, a * load<f32>(values));
}

/**
 * Writes the rows of steps [first, last) of a pass over `count` rows to `batch`, and returns their number. Step j takes
 * group (hop · j + offset) mod groups, of `group` adjacent rows. costs: f64, or 0 for all 1; rows of cost 0 are left out.
 */
@binding
export function dual_select(
  first: i32, last: i32, group: i32, hop: i32, offset: i32, count: i32, directory: usize, costs: usize, width: i32,
  duals: usize, skips: usize, batch: usize,
): i32 {
  const groups = (count + group - 1) / group;
  let to = batch, index = <i32>((<u64>hop * <u64>first + <u64>offset) % <u64>groups);
  for (let j = first; j < last; j++, index = (index + hop) % groups) {
    const end = <usize>min((index + 1) * group, count);
    for (let from = <usize>(index * group); from < end; from += 16) {
      let live = i8x16.bitmask(i8x16.ne(v128.load(skips + from), i8x16.splat(<i8>SHRUNK)));
      for (live &= (1 << min(16, <i32>(end - from))) - 1; live; live &= live - 1) {
        const i = from + <usize>ctz(live), skip = load<u8>(skips + i);
        const cost: f32 = costs ? <f32>load<f64>(costs + (i << 3)) : 1;
        if (skip) store<u8>(skips + i, skip - 1);
        if (skip || cost == 0) continue;
        store<usize>(to, directory + (i << 4));
        store<usize>(to, duals + ((i * <usize>width) << 2), 4);
        store<usize>(to, skips + i, 8);
        store<f32>(to, cost, 12);
        to += 16;
      }
    }
  }
  return <i32>((to - batch) >> 4);
}

/**
 * Shuffles a batch. WebAssembly has no prefetch instruction, so it first reads a word from each cache line of sparse
 * rows, in memory order. The result only keeps these loads from being optimized away.
 */
export function dual_shuffle(storage: i32, count: i32, seed: u32, batch: usize): i32 {
  let touched = 0;
  for (let i = 0; i < count; i++) {
    const item = batch + (<usize>i << 4), entry = load<usize>(item);
    if (storage > STORAGE_F32) {
      const columns = load<usize>(entry), values = load<usize>(entry, 4), end = load<usize>(entry, 8) << 2;
      for (let at: usize = 0; at < end; at += 64) touched ^= load<i32>(columns + at) ^ load<i32>(values + at);
    }
    seed = seed * 1664525 + 1013904223;
    const other = batch + (<usize>((<u64>seed * <u64>(i + 1)) >> 32) << 4), row = v128.load(item);
    v128.store(item, v128.load(other));
    v128.store(other, row);
  }
  return touched;
}

/**
 * Adds Σ c ‖x‖², Σ c, Σ c y if `isRegression`, and Σ c² of `count` rows to the f64 at `sums`, and each column's Σ c x²
 * to `stiffness` (f32) unless that is 0. work: `rowWorkBytes`.
 */
export function dual_moments(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, costs: usize, isRegression: i32, stiffness: usize,
  sums: usize, work: usize,
): void {
  for (let i: usize = 0; i < <usize>count; i++, directory += 16) {
    const c: f64 = costs ? load<f64>(costs + (i << 3)) : 1;
    addTo<f64>(sums + 8, c);
    addTo<f64>(sums + 24, c * c);
    if (isRegression) addTo<f64>(sums + 16, c * <f64>load<f32>(directory, 12));
    if (storage == STORAGE_F32 && !stiffness) {
      addTo<f64>(sums, c * <f64>(scale * scale * dotValues(d, load<usize>(directory), load<usize>(directory))));
      continue;
    }
    const n = openRow(storage, directory, d, scale, work);
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    addTo<f64>(sums, c * <f64>dotValues(n, values, values));
    for (let at: usize = 0; stiffness && at < <usize>n << 2; at += 4) {
      const x = load<f32>(values + at);
      addTo<f32>(stiffness + (load<usize>(columns + at) << 2), <f32>c * x * x);
    }
  }
}

/** Copies the first `count` f32 of each row. Strides are in elements. */
export function dual_copy(rows: i32, count: i32, fromStride: i32, from: usize, toStride: i32, to: usize): void {
  for (let j = 0; j < rows; j++, from += <usize>fromStride << 2, to += <usize>toStride << 2) {
    for (let at: usize = 0; at < <usize>count << 2; at += 4) store<f32>(to + at, load<f32>(from + at));
  }
}
