// Pairwise ranking (Burges 2010, "From RankNet to LambdaRank to LambdaMART"). Rows come in groups, and group g begins
// at row starts[g]. The metric depends on the order of a group's rows by score, down to position `top`:
//
//   NDCG = Σ gain(y_i) d(rank of i) / the same of the best order        gain(y) = 2^y − 1, d(p) = 1 / log2(p + 2)
//
// and d = 0 from `top` on. Rows with equal scores count with their mean gain (McSherry and Najork 2008).
// Each pair with y_i > y_j pulls its two rows apart. Δ is the change of NDCG if they swapped places:
//
//   loss Δ ln(1 + exp(s_j − s_i))       gradient of s_i: −Δ ρ, of s_j: Δ ρ, of both hessian Δ ρ (1 − ρ), ρ = 1 / (1 + exp(s_i − s_j))
import { exp64, exp64x2, isHeldOut, log64, mix } from '../math';
import { hsum64 } from '../simd';
import { loadWeight } from './bins';

// @ts-ignore: decorator
@inline
function relevanceGain(labels: usize, row: i32): f64 {
  // 2^y is computed as 1 / exp(−y ln 2), because exp64 takes no positive argument.
  return 1 / exp64(-0.6931471805599453 * <f64>load<f32>(labels + (<usize>row << 2))) - 1;
}

// @ts-ignore: decorator
@inline
function rankDiscount(position: i32): f64 {
  return 0.6931471805599453 / log64(<f64>(position + 2));
}

/** True if row a comes before row b: by score, and in random order, from the seed `ties`, if the scores are equal. */
// @ts-ignore: decorator
@inline
function isAhead(x: f32, a: i32, y: f32, b: i32, ties: u32): bool {
  return x > y || (x == y && mix(ties, a) < mix(ties, b));
}

/** Lists the `top` rows of [first, last) with the largest `numbers` (f32, `stride` bytes apart). Returns the count. */
function listBest(first: i32, last: i32, top: i32, ties: u32, numbers: usize, stride: usize, list: usize): i32 {
  let count = 0;
  for (let row = first; row < last; row++) {
    const x = load<f32>(numbers + <usize>row * stride);
    let at = count < top ? count++ : count;
    for (; at > 0; at--) {
      const other = load<i32>(list + (<usize>(at - 1) << 2));
      if (!isAhead(x, row, load<f32>(numbers + <usize>other * stride), other, ties)) break;
      if (at < top) store<i32>(list + (<usize>at << 2), other);
    }
    if (at < top) store<i32>(list + (<usize>at << 2), row);
  }
  return count;
}

/** The DCG of the listed rows, in their order: Σ gain · discount. */
function computeDcg(count: i32, list: usize, labels: usize): f64 {
  let sum: f64 = 0;
  for (let position = 0; position < count; position++) {
    sum += relevanceGain(labels, load<i32>(list + (<usize>position << 2))) * rankDiscount(position);
  }
  return sum;
}

/** The DCG of the best rows of [first, last), which `listBest` has listed, as the mean over all orders of equal scores. */
function computeMeanDcg(first: i32, last: i32, count: i32, list: usize, labels: usize, scores: usize, stride: usize): f64 {
  let sum: f64 = 0, gain: f64 = 0, discount: f64 = 0, tied = 0;
  for (let position = 0; position < count - 1; position++) {
    const row = load<i32>(list + (<usize>position << 2)), next = load<i32>(list + (<usize>position << 2), 4);
    gain += relevanceGain(labels, row);
    discount += rankDiscount(position);
    tied++;
    if (load<f32>(scores + <usize>row * stride) == load<f32>(scores + <usize>next * stride)) continue;
    sum += gain / <f64>tied * discount;
    gain = discount = 0;
    tied = 0;
  }
  // The last tie can continue below the cutoff.
  const lastRow = load<i32>(list + (<usize>(count - 1) << 2)), lowest = load<f32>(scores + <usize>lastRow * stride);
  gain = 0;
  tied = 0;
  for (let row = first; row < last; row++) {
    if (row != lastRow && load<f32>(scores + <usize>row * stride) != lowest) continue;
    gain += relevanceGain(labels, row);
    tied++;
  }
  return sum + gain / <f64>tied * (discount + rankDiscount(count - 1));
}

/**
 * Computes gradients and hessians from the pairs of a group. `list` has the group's top rows. `work` has five arrays:
 * score, gain, discount, gradient and hessian of each row.
 */
function addPairs(first: i32, m: i32, count: i32, list: usize, ideal: f64, labels: usize, scores: usize, work: usize): void {
  const bytes = (<usize>m + 1 & ~1) << 3, gains = work + bytes, discounts = gains + bytes, gradients = discounts + bytes, hessians = gradients + bytes;
  memory.fill(work, 0, bytes * 5);
  for (let i = 0; i < m; i++) {
    const at = <usize>i << 3;
    store<f64>(work + at, <f64>load<f32>(scores + (<usize>(first + i) << 2)));
    store<f64>(gains + at, relevanceGain(labels, first + i));
  }
  for (let position = 0; position < count; position++) {
    store<f64>(discounts + (<usize>(load<i32>(list + (<usize>position << 2)) - first) << 3), rankDiscount(position));
  }
  // An odd row count is padded with one row. Its discount is infinite, so its pairs add nothing.
  if (m & 1) store<f64>(discounts + (<usize>m << 3), f64.POSITIVE_INFINITY);
  const inverse = f64x2.splat(1 / ideal), one = f64x2.splat(1);
  for (let position = 0; position < count; position++) {
    const rowOffset = <usize>(load<i32>(list + (<usize>position << 2)) - first) << 3;
    const s = f64x2.splat(load<f64>(work + rowOffset)), gain = f64x2.splat(load<f64>(gains + rowOffset)), d = f64x2.splat(load<f64>(discounts + rowOffset));
    let gradient = f64x2.splat(0), hessian = f64x2.splat(0);
    for (let j: usize = 0; j < bytes; j += 16) {
      const gap = f64x2.sub(gain, v128.load(gains + j)), drop = f64x2.sub(d, v128.load(discounts + j));
      // Pairs with higher-ranked rows are already counted. Their `drop` is negative, so the max skips them.
      const delta = f64x2.mul(f64x2.mul(f64x2.abs(gap), f64x2.max(drop, f64x2.splat(0))), inverse);
      // `ahead`: the score of the more relevant row minus the score of the other.
      const sign = v128.and(gap, f64x2.splat(-0.0)), ahead = v128.xor(f64x2.sub(s, v128.load(work + j)), sign);
      const e = exp64x2(f64x2.neg(f64x2.abs(ahead))), behind = f64x2.lt(ahead, f64x2.splat(0));
      const rho = f64x2.div(v128.bitselect(one, e, behind), f64x2.add(one, e)), pull = f64x2.mul(delta, rho);
      const pairGradient = v128.xor(pull, sign), pairHessian = f64x2.mul(pull, f64x2.sub(one, rho));
      gradient = f64x2.sub(gradient, pairGradient);
      hessian = f64x2.add(hessian, pairHessian);
      v128.store(gradients + j, f64x2.add(v128.load(gradients + j), pairGradient));
      v128.store(hessians + j, f64x2.add(v128.load(hessians + j), pairHessian));
    }
    store<f64>(gradients + rowOffset, load<f64>(gradients + rowOffset) + hsum64(gradient));
    store<f64>(hessians + rowOffset, load<f64>(hessians + rowOffset) + hsum64(hessian));
  }
}

/** Work memory of rank_pairs and rank_score. */
@binding
function rankWorkBytes(top: i32, maxGroupRows: i32): usize {
  return 4 * <usize>top + 40 * <usize>(maxGroupRows + 1) + 32;
}

/**
 * Writes gradient and hessian (f32 each) of the rows of groups [first, last) to `pairs`, multiplied by the rows'
 * weights. Held-out groups get 0; `isHeldOut` decides by a group's first row. Groups without any gain are left out of
 * all sums.
 *
 *   sums   f64 accumulators: Σ (1 − NDCG) and count of the training groups; the same for the
 *          held-out groups; Σ |gradient| and Σ hessian of the rows. The eighth is raised to the largest term of these two
 *   work   rankWorkBytes
 */
@binding
export function rank_pairs(
  first: i32, last: i32, starts: usize, top: i32, ties: u32, labels: usize, weights: usize, scores: usize, seed: u32, held: f64,
  pairs: usize, sums: usize, work: usize,
): void {
  const rest = work + ((<usize>top << 2) + 15 & ~15);
  let loss: f64 = 0, count: f64 = 0, holdoutLoss: f64 = 0, holdoutCount: f64 = 0, gradientSum: f64 = 0, hessianSum: f64 = 0;
  for (let g = first; g < last; g++) {
    const from = load<i32>(starts + (<usize>g << 2)), end = load<i32>(starts + (<usize>g << 2), 4), m = end - from;
    const ideal = computeDcg(listBest(from, end, top, ties, labels, 4, work), work, labels);
    const isHoldout = isHeldOut(seed, from, held), listed = listBest(from, end, top, ties, scores, 4, work);
    memory.fill(pairs + (<usize>from << 3), 0, <usize>m << 3);
    if (!(ideal > 0)) continue;
    const dcg = computeMeanDcg(from, end, listed, work, labels, scores, 4);
    if (isHoldout) {
      holdoutLoss += 1 - dcg / ideal;
      holdoutCount++;
      continue;
    }
    loss += 1 - dcg / ideal;
    count++;
    addPairs(from, m, listed, work, ideal, labels, scores, rest);
    const gradient = rest + 3 * ((<usize>m + 1 & ~1) << 3), hessian = gradient + ((<usize>m + 1 & ~1) << 3);
    for (let i = 0; i < m; i++) {
      const w = <f64>loadWeight(weights, from + i), to = pairs + (<usize>(from + i) << 3);
      const a = w * load<f64>(gradient + (<usize>i << 3)), b = w * load<f64>(hessian + (<usize>i << 3));
      store<f32>(to, <f32>a);
      store<f32>(to, <f32>b, 4);
      gradientSum += abs<f64>(a);
      hessianSum += b;
      store<f64>(sums, max(load<f64>(sums, 56), max(abs<f64>(a), b)), 56);
    }
  }
  store<f64>(sums, load<f64>(sums) + loss);
  store<f64>(sums, load<f64>(sums, 8) + count, 8);
  store<f64>(sums, load<f64>(sums, 16) + holdoutLoss, 16);
  store<f64>(sums, load<f64>(sums, 24) + holdoutCount, 24);
  store<f64>(sums, load<f64>(sums, 32) + gradientSum, 32);
  store<f64>(sums, load<f64>(sums, 40) + hessianSum, 40);
}

/**
 * Adds Σ NDCG of groups [first, last) to `sums` (f64), then the number of groups with any gain. There is a score
 * every `stride` bytes. work: 4 bytes for each rank up to `top`.
 */
@binding
export function rank_score(
  first: i32, last: i32, starts: usize, top: i32, ties: u32, labels: usize, scores: usize, stride: usize, sums: usize, work: usize,
): void {
  let ndcgSum: f64 = 0, count: f64 = 0;
  for (let g = first; g < last; g++) {
    const from = load<i32>(starts + (<usize>g << 2)), end = load<i32>(starts + (<usize>g << 2), 4);
    const ideal = computeDcg(listBest(from, end, top, ties, labels, 4, work), work, labels);
    if (!(ideal > 0)) continue;
    const listed = listBest(from, end, top, ties, scores, stride, work);
    ndcgSum += computeMeanDcg(from, end, listed, work, labels, scores, stride) / ideal;
    count++;
  }
  store<f64>(sums, load<f64>(sums) + ndcgSum);
  store<f64>(sums, load<f64>(sums, 8) + count, 8);
}
