// The loops of kmeans-dense.ts over f32 values: exact distances, and the sums of the clusters.
// The distances are bit-identical with paddedDistance. The loops are exported so that they stay separate functions: V8
// allocates registers better in small ones.
import { loadValue, loadValues4, STORAGE_F32, STORAGE_U8 } from '../data';
import { paddedDistance, quantizedBytes } from '../linalg/quantized';
import { high64, hsum, low64, madd64, sums4 } from '../simd';

/** Writes scale · x as a padded vector. */
export function padRow(storage: i32, d: i32, scale: f32, x: usize, to: usize): void {
  const scales = f32x4.splat(scale), end = <usize>(d & -8);
  if (storage == STORAGE_U8) {
    for (let from = x; from < x + end; from += 8, to += 32) {
      v128.store(to, f32x4.mul(scales, loadValues4(STORAGE_U8, from, 0)));
      v128.store(to, f32x4.mul(scales, loadValues4(STORAGE_U8, from, 4)), 16);
    }
  } else {
    for (let from = x; from < x + (end << 2); from += 32, to += 32) {
      v128.store(to, f32x4.mul(scales, v128.load(from)));
      v128.store(to, f32x4.mul(scales, v128.load(from, 16)), 16);
    }
  }
  if (!(d & 7)) return;
  v128.store(to, f32x4.splat(0));
  v128.store(to, f32x4.splat(0), 16);
  for (let j = end; j < <usize>d; j++, to += 4) store<f32>(to, scale * loadValue(storage, x, j));
}

/** The address of a row's values as f32: the row itself, or a copy at `scratch`. */
// @ts-ignore: decorator
@inline
function locateValues(storage: i32, d: i32, scale: f32, entry: usize, scratch: usize): usize {
  if (storage == STORAGE_F32 && scale == 1) return load<usize>(entry);
  padRow(storage, d, scale, load<usize>(entry), scratch);
  return scratch;
}

// @ts-ignore: decorator
@inline
function addTerm(sums: v128, x: v128, c: v128, s: v128, isScaled: bool = true): v128 {
  const term = isScaled ? f32x4.mul(f32x4.sub(x, c), s) : f32x4.sub(x, c);
  return f32x4.add(sums, f32x4.mul(term, term));
}

/** Like addTerm, for lanes that may lie beyond the end of x. Their scales are 0. */
// @ts-ignore: decorator
@inline
function addLastTerm(sums: v128, x: usize, c: v128, s: v128): v128 {
  return addTerm(sums, v128.andnot(v128.load(x), i32x4.eq(s, i32x4.splat(0))), c, s);
}

/** ‖s (x − c)‖² as four partial sums. Only s and c are padded. */
// @ts-ignore: decorator
@inline
function sumLanes(rowBytes: usize, s: usize, x: usize, c: usize): v128 {
  let low = f32x4.splat(0), high = low, at: usize = 0;
  for (const end = rowBytes & -32; at < end; at += 32) {
    low = addTerm(low, v128.load(x + at), v128.load(c + at), v128.load(s + at));
    high = addTerm(high, v128.load(x + at, 16), v128.load(c + at, 16), v128.load(s + at, 16));
  }
  if (at < rowBytes) low = addLastTerm(low, x + at, v128.load(c + at), v128.load(s + at));
  if (at + 16 < rowBytes) high = addLastTerm(high, x + at + 16, v128.load(c + at, 16), v128.load(s + at, 16));
  return f32x4.add(low, high);
}

/** ‖s (x − c)‖² of the four rows p, q, r and t. Unless `isScaled`, a constant, all scales are 1. */
// @ts-ignore: decorator
@inline
function measureRows4(isScaled: bool, rowBytes: usize, s: usize, c: usize, p: usize, q: usize, r: usize, t: usize): v128 {
  let p0 = f32x4.splat(0), p1 = p0, q0 = p0, q1 = p0, r0 = p0, r1 = p0, t0 = p0, t1 = p0, at: usize = 0;
  for (const end = rowBytes & -32; at < end; at += 32) {
    let centre = v128.load(c + at), scales = v128.load(s + at);
    p0 = addTerm(p0, v128.load(p + at), centre, scales, isScaled);
    q0 = addTerm(q0, v128.load(q + at), centre, scales, isScaled);
    r0 = addTerm(r0, v128.load(r + at), centre, scales, isScaled);
    t0 = addTerm(t0, v128.load(t + at), centre, scales, isScaled);
    centre = v128.load(c + at, 16);
    scales = v128.load(s + at, 16);
    p1 = addTerm(p1, v128.load(p + at, 16), centre, scales, isScaled);
    q1 = addTerm(q1, v128.load(q + at, 16), centre, scales, isScaled);
    r1 = addTerm(r1, v128.load(r + at, 16), centre, scales, isScaled);
    t1 = addTerm(t1, v128.load(t + at, 16), centre, scales, isScaled);
  }
  if (at < rowBytes) {
    const centre = v128.load(c + at), scales = v128.load(s + at);
    p0 = addLastTerm(p0, p + at, centre, scales);
    q0 = addLastTerm(q0, q + at, centre, scales);
    r0 = addLastTerm(r0, r + at, centre, scales);
    t0 = addLastTerm(t0, t + at, centre, scales);
  }
  if ((at += 16) < rowBytes) {
    const centre = v128.load(c + at), scales = v128.load(s + at);
    p1 = addLastTerm(p1, p + at, centre, scales);
    q1 = addLastTerm(q1, q + at, centre, scales);
    r1 = addLastTerm(r1, r + at, centre, scales);
    t1 = addLastTerm(t1, t + at, centre, scales);
  }
  return sums4(f32x4.add(p0, p1), f32x4.add(q0, q1), f32x4.add(r0, r1), f32x4.add(t0, t1));
}

/** ‖s (x − c)‖² of a row as it is stored. scratch: a padded row. */
export function measureRow(storage: i32, d: i32, scale: f32, s: usize, x: usize, c: usize, scratch: usize): f32 {
  if (storage == STORAGE_F32 && scale == 1) return hsum(sumLanes(<usize>d << 2, s, x, c));
  padRow(storage, d, scale, x, scratch);
  return paddedDistance(quantizedBytes(d), s, scratch, c);
}

// @ts-ignore: decorator
@inline
function gather4(base: usize, a: usize, b: usize, c: usize, d: usize): v128 {
  return i32x4(load<i32>(base + a), load<i32>(base + b), load<i32>(base + c), load<i32>(base + d));
}

// @ts-ignore: decorator
@inline
function scatter4(values: v128, base: usize, a: usize, b: usize, c: usize, d: usize): void {
  v128.store32_lane(base + a, values, 0);
  v128.store32_lane(base + b, values, 1);
  v128.store32_lane(base + c, values, 2);
  v128.store32_lane(base + d, values, 3);
}

function hasScales(bytes: usize, s: usize): bool {
  let others = i32x4.splat(0);
  for (const end = s + bytes; s < end; s += 16) others = v128.or(others, f32x4.ne(v128.load(s), f32x4.splat(1)));
  return v128.any_true(others);
}

/**
 * Compares the rows in [list, end), given as 4 · index, with all K centres, which s follows. `lead` gets the squared
 * distance to the second nearest, minus `near`. scratch: four padded rows.
 */
export function kmeans_compare(
  storage: i32, list: usize, end: usize, directory: usize, d: i32, scale: f32, K: i32, centres: usize, first: i32,
  near: usize, lead: usize, nearest: usize, scratch: usize,
): void {
  const stride = quantizedBytes(d) << 1, s = centres + <usize>K * stride, last = end - 4, rowBytes = <usize>d << 2;
  const isScaled = list < end && hasScales(rowBytes & -32, s);
  for (; list < end; list += 16) {
    const a = load<usize>(list), b = load<usize>(min(list + 4, last));
    const c = load<usize>(min(list + 8, last)), e = load<usize>(min(list + 12, last));
    const p = locateValues(storage, d, scale, directory + (a << 2), scratch);
    const q = locateValues(storage, d, scale, directory + (b << 2), scratch + stride);
    const r = locateValues(storage, d, scale, directory + (c << 2), scratch + 2 * stride);
    const t = locateValues(storage, d, scale, directory + (e << 2), scratch + 3 * stride);
    let least = f32x4.splat(f32.MAX_VALUE), second = least, best = i32x4.splat(0);
    if (first > 0) {
      least = gather4(near, a, b, c, e);
      best = gather4(nearest, a, b, c, e);
    }
    for (let centre = centres, index = max(first, 0); centre < s; centre += stride, index++) {
      const distances = isScaled ? measureRows4(true, rowBytes, s, centre, p, q, r, t) : measureRows4(false, rowBytes, s, centre, p, q, r, t);
      best = i32x4.max_s(best, v128.and(i32x4.splat(index), f32x4.lt(distances, least)));
      second = f32x4.pmin(second, f32x4.pmax(distances, least));
      least = f32x4.pmin(least, distances);
    }
    scatter4(least, near, a, b, c, e);
    scatter4(best, nearest, a, b, c, e);
    scatter4(f32x4.sub(second, least), lead, a, b, c, e);
  }
}

// @ts-ignore: decorator
@inline
function addValues4(weights: v128, values: v128, sums: usize): void {
  v128.store(sums, madd64(weights, low64(values), v128.load(sums)));
  v128.store(sums, madd64(weights, high64(values), v128.load(sums, 16)), 16);
}

/** Adds row x times its weight, and then the weight, to the d + 1 sums (f64) of a cluster. */
export function addToCluster(storage: i32, d: i32, scale: f32, x: usize, weight: f64, cluster: usize, sums: usize): void {
  const scales = f32x4.splat(scale), pair = f64x2.splat(weight), body = <usize>(d & -4);
  // Number of columns that need no multiplication.
  const plain: usize = storage == STORAGE_F32 && scale == 1 && weight == 1 ? body & -8 : 0;
  let to = sums + (cluster * <usize>(d + 1) << 3), j: usize = 0;
  for (; j < plain; j += 8, to += 64) {
    const from = x + (j << 2);
    v128.store(to, f64x2.add(low64(v128.load64_zero(from)), v128.load(to)));
    v128.store(to, f64x2.add(low64(v128.load64_zero(from, 8)), v128.load(to, 16)), 16);
    v128.store(to, f64x2.add(low64(v128.load64_zero(from, 16)), v128.load(to, 32)), 32);
    v128.store(to, f64x2.add(low64(v128.load64_zero(from, 24)), v128.load(to, 48)), 48);
  }
  if (storage == STORAGE_U8) for (; j < body; j += 4, to += 32) addValues4(pair, f32x4.mul(scales, loadValues4(STORAGE_U8, x, j)), to);
  else for (; j < body; j += 4, to += 32) addValues4(pair, f32x4.mul(scales, loadValues4(STORAGE_F32, x, j)), to);
  for (; j < <usize>d; j++, to += 8) store<f64>(to, load<f64>(to) + weight * <f64>(scale * loadValue(storage, x, j)));
  store<f64>(to, load<f64>(to) + weight);
}

/** Writes ‖s (x − point)‖² of `count` consecutive f32 rows x to `out` (f64, with room for 3 more). work: two padded vectors. */
export function kmeans_measure(count: i32, d: i32, s: usize, rows: usize, point: usize, out: usize, work: usize): void {
  const rowBytes = <usize>d << 2, scales = work + 2 * quantizedBytes(d), last = rows + <usize>(count - 1) * rowBytes;
  padRow(STORAGE_F32, d, 1, point, work);
  padRow(STORAGE_F32, d, 1, s, scales);
  for (; count > 0; count -= 4, rows += rowBytes << 2, out += 32) {
    const q = min(rows + rowBytes, last), r = min(q + rowBytes, last);
    const distances = measureRows4(true, rowBytes, scales, work, rows, q, r, min(r + rowBytes, last));
    v128.store(out, low64(distances));
    v128.store(out, high64(distances), 16);
  }
}
