// What dense points are ranked by, for any metric. A lane holds a point, and adds its columns in order, so the sums are
// bit-identical to those of near-distance.ts.
import { EUCLIDEAN, INNER_PRODUCT, MANHATTAN } from './near-metric';

@inline
export function computeTerms(metric: i32, x: v128, y: v128): v128 {
  if (metric == INNER_PRODUCT) return f32x4.mul(f32x4.neg(x), y);
  const differences = f32x4.sub(y, x);
  return metric == MANHATTAN ? f32x4.abs(differences) : f32x4.mul(differences, differences);
}

@inline
function addTermsOf(metric: i32, bytes: usize, x: usize, p: usize, q: usize, r: usize, s: usize): v128 {
  let sums = f32x4.splat(0);
  for (let at: usize = 0; at < bytes; at += 16) {
    const query = v128.load(x + at);
    const a = computeTerms(metric, query, v128.load(p + at)), b = computeTerms(metric, query, v128.load(q + at));
    const c = computeTerms(metric, query, v128.load(r + at)), e = computeTerms(metric, query, v128.load(s + at));
    const abLow = v128.shuffle<f32>(a, b, 0, 4, 1, 5), ceLow = v128.shuffle<f32>(c, e, 0, 4, 1, 5);
    const abHigh = v128.shuffle<f32>(a, b, 2, 6, 3, 7), ceHigh = v128.shuffle<f32>(c, e, 2, 6, 3, 7);
    sums = f32x4.add(sums, v128.shuffle<f64>(abLow, ceLow, 0, 2));
    if (at + 4 < bytes) sums = f32x4.add(sums, v128.shuffle<f64>(abLow, ceLow, 1, 3));
    if (at + 8 < bytes) sums = f32x4.add(sums, v128.shuffle<f64>(abHigh, ceHigh, 0, 2));
    if (at + 12 < bytes) sums = f32x4.add(sums, v128.shuffle<f64>(abHigh, ceHigh, 1, 3));
  }
  return sums;
}

/** The sums for x and four points of `bytes` bytes. Up to 3 numbers are read beyond each. */
export function addTerms(metric: i32, bytes: usize, x: usize, p: usize, q: usize, r: usize, s: usize): v128 {
  if (metric == INNER_PRODUCT) return addTermsOf(INNER_PRODUCT, bytes, x, p, q, r, s);
  return metric == MANHATTAN ? addTermsOf(MANHATTAN, bytes, x, p, q, r, s) : addTermsOf(EUCLIDEAN, bytes, x, p, q, r, s);
}
