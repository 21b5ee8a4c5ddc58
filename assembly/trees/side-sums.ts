// Sums the rows on one side of a given cut, in one pass and without a histogram. This gives the score of a random split
// (codes.ts), and the class totals of a whole node (forest.ts).
import { high64, hsum64, low64, madd64 } from '../simd';
import { MISSING } from './bins';
import { splitScore, termChange } from './criterion';
import { ForestJob } from './job';
import { offerSplit } from './split';

/**
 * {Σ w, Σ w y} over the rows whose code is at most `cut`, for numbers or two classes. Adding `missingLeft` to a code
 * wraps MISSING around to 0. It reads up to 3 rows beyond the node.
 */
function sumTargets(job: ForestJob, lo: i32, m: i32, cut: i32, missingLeft: i32): v128 {
  const codes = job.codes, targets = job.treeTargets + (<usize>lo << 2), weights = job.treeWeights + (<usize>lo << 2);
  const shift = i8x16.splat(<i8>missingLeft), limit = i32x4.splat(cut + missingLeft + 1), isClass = job.classes > 0;
  let total = f64x2.splat(0), sum = total;
  for (let i: usize = 0; i < <usize>m; i += 4) {
    const code = i32x4.extend_low_i16x8_u(i16x8.extend_low_i8x16_u(i8x16.add(v128.load32_zero(codes + i), shift)));
    let isLeft = i32x4.gt_s(limit, code);
    if (i + 4 > <usize>m) isLeft = v128.and(isLeft, i32x4.gt_s(i32x4.splat(m & 3), i32x4(0, 1, 2, 3)));
    const w = v128.and(isLeft, v128.load(weights + (i << 2))), low = low64(w), high = high64(w);
    let y = v128.and(isLeft, v128.load(targets + (i << 2)));
    if (isClass) y = f32x4.convert_i32x4_s(y);
    total = f64x2.add(total, f64x2.add(low, high));
    sum = f64x2.add(sum, madd64(low, low64(y), f64x2.mul(high, high64(y))));
  }
  return f64x2(hsum64(total), hsum64(sum));
}

/** For i below min(classes, m), lists the byte offsets of all of a node's classes, some perhaps more than once. */
@inline
export function locateClass(job: ForestJob, lo: i32, m: i32, i: i32): usize {
  return <usize>(job.classes <= m ? i : load<i32>(job.treeTargets + (<usize>(lo + i) << 2))) << 3;
}

/** Like sumTargets, but writes the weight of each of the node's classes to `left`. */
function sumClasses(job: ForestJob, lo: i32, m: i32, cut: i32, missingLeft: i32): void {
  const left = job.left;
  if (job.classes == 2) {
    const sums = sumTargets(job, lo, m, cut, missingLeft), second = f64x2.extract_lane(sums, 1);
    v128.store(left, f64x2(f64x2.extract_lane(sums, 0) - second, second));
    return;
  }
  const codes = job.codes, targets = job.treeTargets + (<usize>lo << 2), weights = job.treeWeights + (<usize>lo << 2);
  for (let i = min(job.classes, m) - 1; i >= 0; i--) store<f64>(left + locateClass(job, lo, m, i), 0);
  for (let i: usize = 0; i < <usize>m; i++) {
    const cell = left + (load<usize>(targets + (i << 2)) << 3), mask = -i32((<i32>load<u8>(codes + i) + missingLeft & 255) <= cut + missingLeft);
    store<f64>(cell, load<f64>(cell) + <f64>reinterpret<f32>(load<i32>(weights + (i << 2)) & mask));
  }
}

/** Computes the totals of a node of a classifier. Returns true if it has several classes. */
export function sumClassNode(job: ForestJob, lo: i32, m: i32): bool {
  sumClasses(job, lo, m, MISSING, 0);
  const listed = min(job.classes, m), left = job.left;
  let W: f64 = 0, terms: f64 = 0, present = 0;
  for (let i = 0; i < listed; i++) store<f64>(job.totals + locateClass(job, lo, m, i), 0);
  job.top = 0;
  for (let i = 0; i < listed; i++) {
    const k = locateClass(job, lo, m, i), w = load<f64>(left + k);
    if (w == 0) continue;
    store<f64>(left + k, 0);
    store<f64>(job.totals + k, w);
    W += w;
    terms += termChange(job.isEntropy, 0, w);
    job.top = <i32>(k >> 3);
    present++;
  }
  job.weight = W;
  job.squares = terms;
  return present > 1;
}

/** Tries the one split whose last left code is `cut`. `codes` has the node's codes. */
export function tryCut(job: ForestJob, column: i32, lo: i32, m: i32, cut: i32, missingLeft: i32): void {
  const K = job.classes, isEntropy = job.isEntropy, left = job.left;
  let a: f64 = 0, b = job.squares, L: f64 = 0;
  if (K == 0) {
    const sums = sumTargets(job, lo, m, cut, missingLeft);
    L = f64x2.extract_lane(sums, 0);
    a = f64x2.extract_lane(sums, 1);
  } else sumClasses(job, lo, m, cut, missingLeft);
  for (let i = 0, listed = min(K, m); i < listed; i++) {
    const k = locateClass(job, lo, m, i), w = load<f64>(left + k);
    store<f64>(left + k, 0);
    a += termChange(isEntropy, 0, w);
    b += termChange(isEntropy, load<f64>(job.totals + k), -w);
    L += w;
  }
  const R = job.weight - L, minWeight = <f64>job.treeMinWeight;
  if (L >= minWeight && R >= minWeight) offerSplit(job, column, splitScore(job, isEntropy, K, a, b, job.squares, L, R), cut, missingLeft);
}
