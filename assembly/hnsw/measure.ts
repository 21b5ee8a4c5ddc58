// What points are ranked by (../models/near-metric.ts), from the vector of a search. No sum is fused, so all builds of
// the kernels walk a graph alike.
import { addTerms, computeTerms } from '../models/near-terms';
import { EUCLIDEAN, INNER_PRODUCT, MANHATTAN } from '../models/near-metric';
import { sparseDistance } from '../models/near-sparse';
import { hsum, sums4 } from '../simd';
import { cellAt, toKey } from './keys';
import { Search } from './search';

/** −x·y of two sparse rows, summed in ascending order of columns. */
function negateSparseProduct(x: usize, xEnd: usize, xValues: usize, y: usize, yEnd: usize, yValues: usize): f32 {
  let sum: f32 = 0;
  for (const xShift = xValues - x, yShift = yValues - y; x < xEnd && y < yEnd; ) {
    const a = load<u32>(x), b = load<u32>(y);
    if (a == b) sum -= load<f32>(x + xShift) * load<f32>(y + yShift);
    x += <usize>(a <= b) << 2;
    y += <usize>(b <= a) << 2;
  }
  return sum;
}

function measureSparse(s: Search, point: i32): f32 {
  const first = <usize>cellAt(s.starts, point) << 2, x = s.xColumns, xEnd = x + s.xBytes;
  const y = s.columns + first, yEnd = s.columns + (<usize>cellAt(s.starts, point + 1) << 2);
  if (s.metric == INNER_PRODUCT) return negateSparseProduct(x, xEnd, s.x, y, yEnd, s.points + first);
  return sparseDistance(s.metric == MANHATTAN, x, xEnd, s.x, y, yEnd, s.points + first);
}

@inline
function addTerm(metric: i32, sum: v128, x: v128, y: usize): v128 {
  return f32x4.add(sum, computeTerms(metric, x, v128.load(y)));
}

/** The terms of the columns from byte `at` on, which fill no vector. */
@inline
function sumRest(metric: i32, at: usize, bytes: usize, x: usize, y: usize): v128 {
  let sum = f32x4.splat(0);
  for (; at < bytes; at += 4) sum = f32x4.add(sum, computeTerms(metric, v128.load32_zero(x + at), v128.load32_zero(y + at)));
  return sum;
}

@inline
function estimateOne(metric: i32, bytes: usize, x: usize, y: usize): f32 {
  let a = sumRest(metric, bytes & -16, bytes, x, y), b = f32x4.splat(0), c = b, d = b;
  for (const end = x + (bytes & -64); x < end; x += 64, y += 64) {
    a = f32x4.add(a, computeTerms(metric, v128.load(x), v128.load(y)));
    b = f32x4.add(b, computeTerms(metric, v128.load(x, 16), v128.load(y, 16)));
    c = f32x4.add(c, computeTerms(metric, v128.load(x, 32), v128.load(y, 32)));
    d = f32x4.add(d, computeTerms(metric, v128.load(x, 48), v128.load(y, 48)));
  }
  for (const end = x + (bytes & 48); x < end; x += 16, y += 16) a = addTerm(metric, a, v128.load(x), y);
  return hsum(f32x4.add(f32x4.add(a, b), f32x4.add(c, d)));
}

/** Four points at once, so that their cache misses overlap. */
@inline
function estimateFour(metric: i32, bytes: usize, x: usize, p: usize, q: usize, r: usize, t: usize): v128 {
  const body = bytes & -16;
  let a = sumRest(metric, body, bytes, x, p), b = sumRest(metric, body, bytes, x, q);
  let c = sumRest(metric, body, bytes, x, r), d = sumRest(metric, body, bytes, x, t);
  for (let at: usize = 0; at < body; at += 16) {
    const values = v128.load(x + at);
    a = addTerm(metric, a, values, p + at);
    b = addTerm(metric, b, values, q + at);
    c = addTerm(metric, c, values, r + at);
    d = addTerm(metric, d, values, t + at);
  }
  return sums4(a, b, c, d);
}

/** A distance that is summed in the fastest order. */
export function estimateDistance(s: Search, point: i32): f32 {
  if (s.starts) return measureSparse(s, point);
  const bytes = <usize>s.d << 2, y = s.points + <usize>point * bytes;
  if (s.metric == INNER_PRODUCT) return estimateOne(INNER_PRODUCT, bytes, s.x, y);
  return s.metric == MANHATTAN ? estimateOne(MANHATTAN, bytes, s.x, y) : estimateOne(EUCLIDEAN, bytes, s.x, y);
}

@inline
function setDistance(key: usize, distance: f32): void {
  store<i64>(key, toKey(distance, load<i32>(key)));
}

/** Gives the keys [at, end) their distances, like `estimateDistance`. */
export function estimateKeys(s: Search, at: usize, end: usize): void {
  const bytes = <usize>s.d << 2, points = s.points, x = s.x, metric = s.metric;
  for (; !s.starts && at + 32 <= end; at += 32) {
    const p = points + load<usize>(at) * bytes, q = points + load<usize>(at, 8) * bytes;
    const r = points + load<usize>(at, 16) * bytes, t = points + load<usize>(at, 24) * bytes;
    const sums = metric == INNER_PRODUCT ? estimateFour(INNER_PRODUCT, bytes, x, p, q, r, t)
      : metric == MANHATTAN ? estimateFour(MANHATTAN, bytes, x, p, q, r, t) : estimateFour(EUCLIDEAN, bytes, x, p, q, r, t);
    setDistance(at, f32x4.extract_lane(sums, 0));
    setDistance(at + 8, f32x4.extract_lane(sums, 1));
    setDistance(at + 16, f32x4.extract_lane(sums, 2));
    setDistance(at + 24, f32x4.extract_lane(sums, 3));
  }
  for (; at < end; at += 8) setDistance(at, estimateDistance(s, load<i32>(at)));
}

/** Gives the keys [at, end) the distances of the exact search, bit for bit. */
export function measureKeys(s: Search, at: usize, end: usize): void {
  if (s.starts) return estimateKeys(s, at, end);
  const bytes = <usize>s.d << 2, points = s.points, last = end - 8;
  while (at < end) {
    const p = points + load<usize>(at) * bytes, q = points + load<usize>(min(at + 8, last)) * bytes;
    const r = points + load<usize>(min(at + 16, last)) * bytes, t = points + load<usize>(min(at + 24, last)) * bytes;
    let sums = addTerms(s.metric, bytes, s.x, p, q, r, t);
    for (const stop = min(at + 32, end); at < stop; at += 8) {
      setDistance(at, f32x4.extract_lane(sums, 0));
      sums = v128.shuffle<f32>(sums, sums, 1, 2, 3, 0);
    }
  }
}
