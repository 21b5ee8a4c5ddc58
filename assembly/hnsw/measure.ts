// What points are ranked by (../models/near-metric.ts), from the vector of a search. No sum is fused, so all builds of
// the kernels walk a graph alike.
import { addTerms, computeTerms } from '../models/near-terms';
import { COSINE, EUCLIDEAN, INNER_PRODUCT, MANHATTAN } from '../models/near-metric';
import { sparseDistance } from '../models/near-sparse';
import { hsum, sums4 } from '../simd';
import { cellAt, toKey } from './keys';
import { readFactor, Search } from './search';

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

/** Below, the metric COSINE stands for points with factors. Points of length 1 are measured as EUCLIDEAN. */
@inline
function scale(metric: i32, values: v128, factor: f32): v128 {
  return metric == COSINE ? f32x4.mul(values, f32x4.splat(factor)) : values;
}

@inline
function addTerm(metric: i32, sum: v128, x: v128, y: v128, yFactor: f32): v128 {
  return f32x4.add(sum, computeTerms(metric, x, scale(metric, y, yFactor)));
}

/** The terms of the columns from byte `at` on, which fill no vector. */
@inline
function sumRest(metric: i32, at: usize, bytes: usize, s: Search, y: usize, yFactor: f32): v128 {
  let sum = f32x4.splat(0);
  for (; at < bytes; at += 4) sum = addTerm(metric, sum, scale(metric, v128.load32_zero(s.x + at), s.xFactor), v128.load32_zero(y + at), yFactor);
  return sum;
}

/** A sum is compared with its bound after every so many bytes. The terms of an inner product can be negative, so it has none. */
const BLOCK_BYTES: usize = 256;

@inline
function estimateOne(metric: i32, s: Search, point: i32, bound: f32): f32 {
  const bytes = <usize>s.d << 2, f = s.xFactor, g = readFactor(s, point);
  let x = s.x, y = s.points + <usize>point * bytes;
  let a = sumRest(metric, bytes & -16, bytes, s, y, g), b = f32x4.splat(0), c = b, d = b;
  for (const end = x + (bytes & -64); x < end; ) {
    for (const stop = x + min(end - x, BLOCK_BYTES); x < stop; x += 64, y += 64) {
      a = addTerm(metric, a, scale(metric, v128.load(x), f), v128.load(y), g);
      b = addTerm(metric, b, scale(metric, v128.load(x, 16), f), v128.load(y, 16), g);
      c = addTerm(metric, c, scale(metric, v128.load(x, 32), f), v128.load(y, 32), g);
      d = addTerm(metric, d, scale(metric, v128.load(x, 48), f), v128.load(y, 48), g);
    }
    if (metric != INNER_PRODUCT && x < end && hsum(f32x4.add(f32x4.add(a, b), f32x4.add(c, d))) > bound) return Infinity;
  }
  for (const end = x + (bytes & 48); x < end; x += 16, y += 16) a = addTerm(metric, a, scale(metric, v128.load(x), f), v128.load(y), g);
  return hsum(f32x4.add(f32x4.add(a, b), f32x4.add(c, d)));
}

/** The points of two to four keys at once, so that their cache misses overlap. */
@inline
function estimateFour(metric: i32, s: Search, keys: usize, last: usize, bound: f32): v128 {
  const bytes = <usize>s.d << 2, body = bytes & -16, points = s.points, x = s.x, f = s.xFactor;
  const i = load<i32>(keys), j = load<i32>(keys, 8), k = load<i32>(min(keys + 16, last)), l = load<i32>(min(keys + 24, last));
  const p = points + <usize>i * bytes, q = points + <usize>j * bytes, r = points + <usize>k * bytes, t = points + <usize>l * bytes;
  const fp = readFactor(s, i), fq = readFactor(s, j), fr = readFactor(s, k), ft = readFactor(s, l);
  let a = sumRest(metric, body, bytes, s, p, fp), b = sumRest(metric, body, bytes, s, q, fq);
  let c = sumRest(metric, body, bytes, s, r, fr), d = sumRest(metric, body, bytes, s, t, ft);
  for (let at: usize = 0; at < body; ) {
    for (const stop = min(body, at + BLOCK_BYTES); at < stop; at += 16) {
      const values = scale(metric, v128.load(x + at), f);
      a = addTerm(metric, a, values, v128.load(p + at), fp);
      b = addTerm(metric, b, values, v128.load(q + at), fq);
      c = addTerm(metric, c, values, v128.load(r + at), fr);
      d = addTerm(metric, d, values, v128.load(t + at), ft);
    }
    if (metric != INNER_PRODUCT && at < body && i32x4.all_true(f32x4.gt(sums4(a, b, c, d), f32x4.splat(bound)))) break;
  }
  return sums4(a, b, c, d);
}

/** A distance that is summed in the fastest order. The sum may stop once it exceeds `bound`: the result is then only above that. */
export function estimateDistance(s: Search, point: i32, bound: f32): f32 {
  if (s.starts) return measureSparse(s, point);
  if (s.factors) return estimateOne(COSINE, s, point, bound);
  if (s.metric == INNER_PRODUCT) return estimateOne(INNER_PRODUCT, s, point, bound);
  return s.metric == MANHATTAN ? estimateOne(MANHATTAN, s, point, bound) : estimateOne(EUCLIDEAN, s, point, bound);
}

@inline
function setDistance(key: usize, distance: f32): void {
  store<i64>(key, toKey(distance, load<i32>(key)));
}

/** Gives the keys [at, end) their distances, like `estimateDistance`. */
export function estimateKeys(s: Search, at: usize, end: usize, bound: f32): void {
  // The order of a sum decides ties, and with them a fitted model's graph. So only a graph that changes takes fewer than four.
  for (const metric = s.metric, least: usize = s.states ? 16 : 32; !s.starts && at + least <= end; at += 32) {
    const sums = s.factors ? estimateFour(COSINE, s, at, end - 8, bound) : metric == INNER_PRODUCT ? estimateFour(INNER_PRODUCT, s, at, end - 8, bound)
      : metric == MANHATTAN ? estimateFour(MANHATTAN, s, at, end - 8, bound) : estimateFour(EUCLIDEAN, s, at, end - 8, bound);
    setDistance(at, f32x4.extract_lane(sums, 0));
    setDistance(at + 8, f32x4.extract_lane(sums, 1));
    if (at + 16 < end) setDistance(at + 16, f32x4.extract_lane(sums, 2));
    if (at + 24 < end) setDistance(at + 24, f32x4.extract_lane(sums, 3));
  }
  for (; at < end; at += 8) setDistance(at, estimateDistance(s, load<i32>(at), bound));
}

/** Gives the keys [at, end) the distances of the exact search, bit for bit. None depends on the other keys. */
export function measureKeys(s: Search, at: usize, end: usize): void {
  for (; (s.starts || s.factors) && at < end; at += 8) setDistance(at, estimateDistance(s, load<i32>(at), Infinity));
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
