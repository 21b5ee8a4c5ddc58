// Data stored by column, for coordinate methods. Rows belong to one partition and are numbered from 0.
//
//   sparse   entries of 8 bytes, row i32 and value f32, rows ascending in a column. Columns are sorted by
//            length, longest first. So loops of equal length follow each other, and the branch predictor
//            gets their exits right: for a column of 5 entries, a misprediction costs more than the entries.
//
//            order    columns × i32         position → column
//            place    columns × i32         column → position
//            starts   (columns + 1) × i32   position → first entry
//
//   dense    x: columns × stride f32, stride = rows, padded with zeros to a multiple of 4
//
// Values are f32, as they were read; products and sums are f64. `list` points to column indices (i32). If `list` is 0,
// a kernel takes consecutive positions (sparse), or columns 0, 1, … (dense).
import { resolveColumn, STORAGE_U8 } from '../data';
import { high64, hsum64, low64 } from '../simd';

/** Longer columns are not sorted by length: their loops exit too rarely for branch mispredictions to matter. */
const LENGTH_MAX: i32 = 1023;
@binding const BUCKETS_BYTES: usize = <usize>(LENGTH_MAX + 1) << 2;

/**
 * Sorts columns by length (stable), and writes `order` and `starts`. Replaces each column's entry count in `counts`
 * with the index of its first entry, for columns_scatter. buckets: scratch of BUCKETS_BYTES. Returns the total
 * number of entries.
 */
export function columns_order(columns: i32, counts: usize, starts: usize, order: usize, buckets: usize): i32 {
  const cells = BUCKETS_BYTES;
  memory.fill(buckets, 0, cells);
  const end = <usize>columns << 2;
  for (let j: usize = 0; j < end; j += 4) {
    const bucket = buckets + (<usize>(LENGTH_MAX - min(LENGTH_MAX, load<i32>(counts + j))) << 2);
    store<i32>(bucket, load<i32>(bucket) + 1);
  }
  let before = 0;
  for (let at = buckets; at < buckets + cells; at += 4) {
    const size = load<i32>(at);
    store<i32>(at, before);
    before += size;
  }
  for (let j = 0; j < columns; j++) {
    const length = load<i32>(counts + (<usize>j << 2));
    const bucket = buckets + (<usize>(LENGTH_MAX - min(LENGTH_MAX, length)) << 2);
    const position = <usize>load<u32>(bucket);
    store<i32>(bucket, <i32>position + 1);
    store<i32>(order + (position << 2), j);
  }
  let sum = 0;
  for (let k: usize = 0; k < end; k += 4) {
    store<i32>(starts + k, sum);
    const count = counts + (<usize>load<u32>(order + k) << 2);
    const length = load<i32>(count);
    store<i32>(count, sum);
    sum += length;
  }
  store<i32>(starts + end, sum);
  return sum;
}

/** place[order[k]] ← k */
export function columns_place(columns: i32, order: usize, place: usize): void {
  for (let k = 0; k < columns; k++) {
    store<i32>(place + (<usize>load<u32>(order + (<usize>k << 2)) << 2), k);
  }
}

/** Writes the entries of `count` sparse rows to their columns. `first`: number of the first of these rows. */
export function columns_scatter(
  count: i32, first: i32, directory: usize, next: usize, entries: usize,
): void {
  for (let i = 0; i < count; i++) {
    let column = load<usize>(directory), x = load<usize>(directory, 4);
    const end = column + (<usize>load<i32>(directory, 8) << 2);
    for (; column < end; column += 4, x += 4) {
      const cursor = next + (<usize>load<u32>(column) << 2);
      const at = <usize>load<u32>(cursor);
      store<i32>(cursor, <i32>at + 1);
      const entry = entries + (at << 3);
      store<i32>(entry, first + i);
      store<f32>(entry, load<f32>(x), 4);
    }
    directory += 16;
  }
}

/** Transposes 4 × 4 values: those at byte `at` of four rows go to four columns, which are `bytes` apart. */
// @ts-ignore: decorator
@inline
function transposeTile(entry: usize, at: usize, scale: v128, out: usize, bytes: usize): void {
  const a = v128.load(load<usize>(entry) + at), b = v128.load(load<usize>(entry, 16) + at);
  const c = v128.load(load<usize>(entry, 32) + at), d = v128.load(load<usize>(entry, 48) + at);
  const abLow = v128.shuffle<f32>(a, b, 0, 4, 1, 5), cdLow = v128.shuffle<f32>(c, d, 0, 4, 1, 5);
  const abHigh = v128.shuffle<f32>(a, b, 2, 6, 3, 7), cdHigh = v128.shuffle<f32>(c, d, 2, 6, 3, 7);
  v128.store(out, f32x4.mul(scale, v128.shuffle<u64>(abLow, cdLow, 0, 2)));
  v128.store(out + bytes, f32x4.mul(scale, v128.shuffle<u64>(abLow, cdLow, 1, 3)));
  v128.store(out + 2 * bytes, f32x4.mul(scale, v128.shuffle<u64>(abHigh, cdHigh, 0, 2)));
  v128.store(out + 3 * bytes, f32x4.mul(scale, v128.shuffle<u64>(abHigh, cdHigh, 1, 3)));
}

/** Writes dense rows of a directory as columns of f32. `first`: number of the first of these rows. */
export function columns_transpose(
  storage: i32, count: i32, first: i32, directory: usize, columns: i32, scale: f32,
  stride: i32, x: usize,
): void {
  // 16 rows at a time fill a whole cache line of every column.
  for (let i = 0; i < count; i += 16) {
    const rows = min(16, count - i);
    const tiled = rows == 16 && storage != STORAGE_U8 ? <usize>columns & ~3 : <usize>0;
    const bytes = <usize>stride << 2;
    for (let j: usize = 0; j < tiled; j += 4) {
      for (let r = <usize>i; r < <usize>i + 16; r += 4) {
        transposeTile(directory + (r << 4), j << 2, f32x4.splat(scale), x + j * bytes + ((<usize>first + r) << 2), bytes);
      }
    }
    for (let j = tiled; j < <usize>columns; j++) {
      let out = x + ((j * <usize>stride + <usize>(first + i)) << 2);
      let entry = directory + (<usize>i << 4);
      for (let r = 0; r < rows; r++) {
        const row = load<usize>(entry);
        const value = storage == STORAGE_U8 ? <f32>load<u8>(row + j) : load<f32>(row + (j << 2));
        store<f32>(out, scale * value);
        out += 4;
        entry += 16;
      }
    }
  }
}

// @ts-ignore: decorator
@inline
function term(entry: usize, v: usize, skip: usize): f64 {
  const x = <f64>load<f32>(entry + skip, 4);
  return x * load<f64>(v + (<usize>load<u32>(entry + skip) << 3));
}

/**
 * Dot products of `count` sparse columns with v; v and out are f64.
 *
 *   with a list   out[k] = column list[k] · v. Pass `place` as `map`
 *   `list` 0      out[order[k]] = column order[k] · v. Pass `order` as `map`; both `map` and `starts` must point
 *                 at the first position to process
 */
export function columns_dots_sparse(
  count: i32, list: usize, map: usize, starts: usize, entries: usize, v: usize, out: usize,
): void {
  for (let k: usize = 0; k < <usize>count << 2; k += 4) {
    const number = <usize>load<u32>((list ? list : map) + k) << 2;
    const cell = starts + (list ? <usize>load<u32>(map + number) << 2 : k);
    let at = entries + (<usize>load<u32>(cell) << 3);
    const end = entries + (<usize>load<u32>(cell, 4) << 3);
    let a: f64 = 0, b: f64 = 0, c: f64 = 0, d: f64 = 0;
    for (; at + 32 <= end; at += 32) {
      a += term(at, v, 0);
      b += term(at, v, 8);
      c += term(at, v, 16);
      d += term(at, v, 24);
    }
    for (; at < end; at += 8) a += term(at, v, 0);
    store<f64>(out + (list ? k << 1 : number << 1), a + b + (c + d));
  }
}

/** Like columns_dots_sparse, for dense columns. v has `stride` values, which are 0 after the last row. */
export function columns_dots_dense(
  count: i32, list: usize, stride: i32, x: usize, v: usize, out: usize,
): void {
  const bytes = <usize>stride << 2;
  for (let k: usize = 0; k < <usize>count; k++) {
    let at = x + resolveColumn(list, k) * bytes;
    const end = at + bytes;
    let w = v;
    let a = f64x2.splat(0), b = f64x2.splat(0), c = f64x2.splat(0), d = f64x2.splat(0);
    for (; at + 32 <= end; at += 32, w += 64) {
      const u = v128.load(at), t = v128.load(at, 16);
      a = f64x2.add(a, f64x2.mul(low64(u), v128.load(w)));
      b = f64x2.add(b, f64x2.mul(high64(u), v128.load(w, 16)));
      c = f64x2.add(c, f64x2.mul(low64(t), v128.load(w, 32)));
      d = f64x2.add(d, f64x2.mul(high64(t), v128.load(w, 48)));
    }
    if (at < end) {
      const u = v128.load(at);
      a = f64x2.add(a, f64x2.mul(low64(u), v128.load(w)));
      b = f64x2.add(b, f64x2.mul(high64(u), v128.load(w, 16)));
    }
    store<f64>(out + (k << 3), hsum64(f64x2.add(f64x2.add(a, c), f64x2.add(b, d))));
  }
}

/**
 * v_i += Σ_k a[k] · x_i,list[k] for k < count; a and v are f64. `map` and `starts`: as in columns_dots_sparse. If
 * `list` is 0, the factors are a[order[k]].
 */
export function columns_add_sparse(
  count: i32, list: usize, map: usize, starts: usize, entries: usize, a: usize, v: usize,
): void {
  for (let k: usize = 0; k < <usize>count << 2; k += 4) {
    const number = <usize>load<u32>((list ? list : map) + k) << 2;
    const factor = load<f64>(a + (list ? k << 1 : number << 1));
    if (factor == 0) continue;
    const cell = starts + (list ? <usize>load<u32>(map + number) << 2 : k);
    const end = entries + (<usize>load<u32>(cell, 4) << 3);
    for (let at = entries + (<usize>load<u32>(cell) << 3); at < end; at += 8) {
      const cell = v + (<usize>load<u32>(at) << 3);
      store<f64>(cell, load<f64>(cell) + factor * <f64>load<f32>(at, 4));
    }
  }
}

/** Like columns_add_sparse, for dense columns. v has `stride` values. */
export function columns_add_dense(
  count: i32, list: usize, stride: i32, x: usize, a: usize, v: usize,
): void {
  const bytes = <usize>stride << 2;
  for (let k: usize = 0; k < <usize>count; k++) {
    const factor = load<f64>(a + (k << 3));
    if (factor == 0) continue;
    const f = f64x2.splat(factor);
    let at = x + resolveColumn(list, k) * bytes;
    const end = at + bytes;
    for (let w = v; at < end; at += 16, w += 32) {
      const u = v128.load(at);
      v128.store(w, f64x2.add(v128.load(w), f64x2.mul(f, low64(u))));
      v128.store(w, f64x2.add(v128.load(w, 16), f64x2.mul(f, high64(u))), 16);
    }
  }
}

/**
 * sums[j] = Σ w x and squares[j] = Σ w (x − c_j)² over the partition's rows, all f64. `order` and `starts` begin at
 * the first of `count` positions.
 *
 *   weights   w; 0: all are 1                      centres   c; 0: all are 0
 *   total     Σ w over all rows, since rows without an entry have x = 0
 *   sums or squares 0: not computed
 */
export function columns_moments_sparse(
  count: i32, total: f64, order: usize, starts: usize, entries: usize,
  weights: usize, centres: usize, sums: usize, squares: usize,
): void {
  for (let k: usize = 0; k < <usize>count << 2; k += 4) {
    const j = <usize>load<u32>(order + k) << 3;
    const end = entries + (<usize>load<u32>(starts + k, 4) << 3);
    const c = centres ? load<f64>(centres + j) : 0;
    let sum: f64 = 0, square: f64 = 0, weight: f64 = 0;
    for (let at = entries + (<usize>load<u32>(starts + k) << 3); at < end; at += 8) {
      const w: f64 = weights ? load<f64>(weights + (<usize>load<u32>(at) << 3)) : 1;
      const x = <f64>load<f32>(at, 4);
      weight += w;
      sum += w * x;
      square += w * (x - c) * (x - c);
    }
    if (sums) store<f64>(sums + j, sum);
    if (squares) store<f64>(squares + j, square + (total - weight) * c * c);
  }
}

/** Stores the lanes of `pair` as elements j and k of a vector, unless its address is 0. */
function storePair(vector: usize, j: usize, k: usize, pair: v128): void {
  if (!vector) return;
  store<f64>(vector + (j << 3), f64x2.extract_lane(pair, 0));
  store<f64>(vector + (k << 3), f64x2.extract_lane(pair, 1));
}

/** Like columns_moments_sparse, for all columns of dense data with `rows` rows. */
export function columns_moments_dense(
  columns: i32, rows: i32, stride: i32, x: usize,
  weights: usize, centres: usize, sums: usize, squares: usize,
): void {
  const bytes = <usize>stride << 2, last = <usize>columns - 1, zero = f64x2.splat(0);
  // Each lane sums one column in row order. Lanes beyond the last column repeat it.
  for (let j: usize = 0; j < <usize>columns; j += 4) {
    const k = min(j + 1, last), l = min(j + 2, last), m = min(j + 3, last);
    const a = x + j * bytes, b = x + k * bytes, c = x + l * bytes, d = x + m * bytes;
    const lowCentre = centres ? f64x2(load<f64>(centres + (j << 3)), load<f64>(centres + (k << 3))) : zero;
    const highCentre = centres ? f64x2(load<f64>(centres + (l << 3)), load<f64>(centres + (m << 3))) : zero;
    let lowSum = zero, highSum = zero, lowSquare = zero, highSquare = zero, w = f64x2.splat(1);
    for (let at: usize = 0; at < <usize>rows << 2; at += 4) {
      if (weights) w = v128.load64_splat(weights + (at << 1));
      let low = low64(v128.load32_lane(b + at, v128.load32_zero(a + at), 1));
      let high = low64(v128.load32_lane(d + at, v128.load32_zero(c + at), 1));
      lowSum = f64x2.add(lowSum, f64x2.mul(w, low));
      highSum = f64x2.add(highSum, f64x2.mul(w, high));
      if (!squares) continue;
      low = f64x2.sub(low, lowCentre);
      high = f64x2.sub(high, highCentre);
      lowSquare = f64x2.add(lowSquare, f64x2.mul(f64x2.mul(w, low), low));
      highSquare = f64x2.add(highSquare, f64x2.mul(f64x2.mul(w, high), high));
    }
    storePair(sums, j, k, lowSum);
    storePair(sums, l, m, highSum);
    storePair(squares, j, k, lowSquare);
    storePair(squares, l, m, highSquare);
  }
}
