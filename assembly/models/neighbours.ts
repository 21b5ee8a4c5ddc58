// Nearest neighbours: compares rows of d numbers, each (x − centre) · scale, with all known points.
//
// Products of rows and points select candidates: see near-quantized.ts, and near-zeros.ts for points that are mostly 0.
// near-tree.ts is faster for few columns. All searches compute bit-identical distances.
import { log64 } from '../math';
import { acceptCertainVoters, clearCandidates, locateCandidates, pruneCandidates } from './near-candidates';
import { findByQuantizedProducts, measureCandidates, quantizedWorkBytes } from './near-quantized';
import { areMostlyZeros, findBySparseProducts, zerosWorkBytes } from './near-zeros';

/** Minimum number of columns for selecting candidates by sparse products. */
const MIN_SPARSE_COLUMNS: i32 = 32;

/** x ← (x − centre) · scale for `count` rows. */
export function near_scale(count: i32, d: i32, centres: usize, scales: usize, rows: usize): void {
  for (let i = 0; i < count; i++) {
    let j: usize = 0;
    for (; j < <usize>(d & -4) << 2; j += 16, rows += 16) {
      v128.store(rows, f32x4.mul(f32x4.sub(v128.load(rows), v128.load(centres + j)), v128.load(scales + j)));
    }
    for (; j < <usize>d << 2; j += 4, rows += 4) {
      store<f32>(rows, (load<f32>(rows) - load<f32>(centres + j)) * load<f32>(scales + j));
    }
  }
}

@binding
function nearWorkBytes(count: i32, d: i32): usize {
  return max(quantizedWorkBytes(count, d), zerosWorkBytes(d));
}

/**
 * Searches the points [first, last) for the k nearest of each of `count` rows. Consecutive calls cover [0, total), and
 * the last one completes the rows' lists, which start filled with {infinity, −1}. own: for each row, the index (i32) of
 * a point to skip, or 0 to skip none. candidates: `candidateBytes` for each row. work: `nearWorkBytes`.
 * The entries [ranked, voters) of a list are the right points, but may be in any order and have approximate distances.
 * `basis`: 0, or that of the short vectors of the rows and points (near-short.ts).
 */
export function near_search(
  count: i32, d: i32, rows: usize, first: i32, last: i32, total: i32, points: usize, own: usize, k: i32, lists: usize,
  candidates: usize, work: usize, ranked: i32, voters: i32, basis: usize, shortRows: usize, shortPoints: usize,
): void {
  if (first == 0) clearCandidates(count, k, lists, candidates);
  if (!basis && d >= MIN_SPARSE_COLUMNS && areMostlyZeros(d, first, last, points)) {
    findBySparseProducts(count, d, rows, first, last, points, own, k, lists, work);
  } else findByQuantizedProducts(count, d, rows, first, last, points, own, k, candidates, work, basis, shortRows, shortPoints);
  if (last < total) return;
  for (let i: usize = 0; i < <usize>count; i++, rows += <usize>d << 2) {
    const row = locateCandidates(candidates, k, i);
    pruneCandidates(row);
    // Sorting an entry takes about k steps, and measuring it d.
    if (ranked < voters && k < d) acceptCertainVoters(row, ranked, voters);
    measureCandidates(d, rows, points, row, 0);
  }
}

/** Minimum weight of a vote. Without it, a neighbour as far away as `next` (see voteWeight) would not count. */
const MIN_VOTE_WEIGHT: f32 = 1e-3;

/**
 * Weight of a vote, from its squared distance: 1 at distance 0, falling to 0 at `next`, the squared distance of the
 * first non-voting point.
 */
function voteWeight(distance: f32, next: f32): f32 {
  return next > 0 && next < Infinity ? max<f32>(1 - sqrt<f32>(distance / next), MIN_VOTE_WEIGHT) : 1;
}

// @ts-ignore: decorator
@inline
function pointWeight(weights: usize, point: i32): f32 {
  return weights ? load<f32>(weights + (<usize>point << 2)) : 1;
}

/**
 * Adds up the votes of the first `most` points in each list of k > most. The output per row is what
 * assembly/trees/predict.ts reads: K class scores, or the sum of the targets if K = 0, then the number of votes. targets:
 * one per point, i32 or f32. weights: votes per point (f32), or 0 for one vote each.
 */
export function near_votes(
  count: i32, k: i32, most: i32, lists: usize, targets: usize, weights: usize, K: i32, scores: usize,
): void {
  const width = <usize>max(K, 1) << 2;
  for (let i = 0; i < count; i++, lists += <usize>k << 3, scores += width + 4) {
    memory.fill(scores, 0, width + 4);
    for (let at = lists, end = lists + (<usize>most << 3); at < end; at += 8) {
      const point = load<i32>(at, 4);
      if (point < 0) break;
      const target = targets + (<usize>point << 2), cell = K > 0 ? scores + (<usize>load<i32>(target) << 2) : scores;
      const votes = pointWeight(weights, point);
      store<f32>(cell, load<f32>(cell) + (K > 0 ? votes : votes * load<f32>(target)));
      store<f32>(scores + width, load<f32>(scores + width) + votes);
    }
  }
}

/**
 * Mean of the targets of a list's points up to `end`, as y + Σ w (y_i − y) / Σ w, where y is the first target. So the
 * mean of equal targets is exactly their value.
 */
function weightedMean(list: usize, end: usize, next: f32, targets: usize, weights: usize): f32 {
  const first = load<f32>(targets + (<usize>load<i32>(list, 4) << 2));
  let sum: f32 = 0, totalWeight: f32 = 0;
  for (; list < end && load<i32>(list, 4) >= 0; list += 8) {
    const weight = voteWeight(load<f32>(list), next) * pointWeight(weights, load<i32>(list, 4));
    sum += weight * (load<f32>(targets + (<usize>load<i32>(list, 4) << 2)) - first);
    totalWeight += weight;
  }
  return first + sum / totalWeight;
}

/**
 * Like near_votes, with votes weighted by distance. Writes the log-probabilities of K classes, smoothed by `prior`
 * votes spread evenly over the classes; or the weighted mean of the targets if K = 0.
 */
export function near_shares(
  count: i32, k: i32, most: i32, lists: usize, targets: usize, weights: usize, K: i32, prior: f32, scores: usize,
): void {
  const width = <usize>max(K, 1) << 2;
  for (let i = 0; i < count; i++, lists += <usize>k << 3, scores += width + 4) {
    memory.fill(scores, 0, width + 4);
    if (load<i32>(lists, 4) < 0) continue;
    store<f32>(scores + width, 1);
    const end = lists + (<usize>most << 3), next = load<f32>(end);
    if (K == 0) {
      store<f32>(scores, weightedMean(lists, end, next, targets, weights));
      continue;
    }
    let totalWeight: f32 = 0, voters: f32 = 0;
    for (let at = lists; at < end && load<i32>(at, 4) >= 0; at += 8, voters++) {
      const point = load<i32>(at, 4), cell = scores + (<usize>load<i32>(targets + (<usize>point << 2)) << 2);
      const weight = voteWeight(load<f32>(at), next) * pointWeight(weights, point);
      store<f32>(cell, load<f32>(cell) + weight);
      totalWeight += weight;
    }
    for (let cell = scores; cell < scores + width; cell += 4) {
      const votes = load<f32>(cell) / totalWeight * voters + prior / <f32>K;
      store<f32>(cell, <f32>log64(<f64>(votes / (voters + prior))));
    }
  }
}
