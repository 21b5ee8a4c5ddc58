// UMAP's fuzzy graph. A row gives its neighbour at the distance d the weight
//
//   w = exp(−max(0, d − ρ) / σ)      ρ: the distance of its nearest neighbour; σ: such that its weights have a given sum
//
// The two weights of a pair become mix · (w + w' − w w') + (1 − mix) · w w'. Lists have `k` neighbours of each row, nearest
// first, and are `stride` entries apart. Weights are `padWeights(k)` entries apart. The graph is in CSR form.
import { exp4 } from '../math';
import { hsum } from '../simd';
import { item, setItem } from '../tables/lists';

@binding
@inline
export function padWeights(k: i32): i32 {
  return k + 3 & -4;
}

/** σ is between the mean distance divided by this, and multiplied by it. */
@binding const SIGMA_RANGE = 1000;
/** Halvings of the range of log σ, which leave a relative error of 1e-6. */
@binding const SIGMA_STEPS = 24;

// @ts-ignore: decorator
@inline
export function float(list: usize, i: i32): f32 {
  return load<f32>(list + (<usize>i << 2));
}

// @ts-ignore: decorator
@inline
export function setFloat(list: usize, i: i32, value: f32): void {
  store<f32>(list + (<usize>i << 2), value);
}

/** ρ: the positive distance of rank `connectivity`, interpolated between ranks; the largest one if there are too few. */
function findRho(k: i32, connectivity: f32, distances: usize): f32 {
  let zeros = 0;
  while (zeros < k && float(distances, zeros) == 0) zeros++;
  if (<f32>(k - zeros) <= connectivity) return float(distances, k - 1);
  const rank = <i32>connectivity, below = rank > 0 ? float(distances, zeros + rank - 1) : <f32>0;
  return below + (connectivity - <f32>rank) * (float(distances, zeros + rank) - below);
}

/** Writes the weights of `count` rows, which add up to `target` for each row if any σ achieves that. */
@binding
export function umap_weigh(count: i32, k: i32, stride: i32, connectivity: f32, target: f32, distances: usize, weights: usize): void {
  const bytes = <usize>padWeights(k) << 2;
  for (; count > 0; count--, distances += <usize>stride << 2, weights += bytes) {
    const rho = <f64>findRho(k, connectivity, distances);
    let total: f64 = 0;
    for (let j = 0; j < k; j++) total += <f64>float(distances, j);
    // The row itself counts for the mean.
    const unit = total > 0 ? <f64>(k + 1) / total : 0;
    for (let j = 0; j < padWeights(k); j++) setFloat(weights, j, j < k ? <f32>(min(rho - <f64>float(distances, j), 0) * unit) : -1e30);
    let low = <f32>1 / <f32>SIGMA_RANGE, high = <f32>SIGMA_RANGE;
    for (let step = 0; step < SIGMA_STEPS; step++) {
      const middle = sqrt(low * high), factor = f32x4.splat(middle);
      let sum = f32x4.splat(0);
      for (let at = weights; at < weights + bytes; at += 16) sum = f32x4.add(sum, exp4(f32x4.mul(v128.load(at), factor)));
      if (hsum(sum) >= target) low = middle;
      else high = middle;
    }
    for (let at = weights; at < weights + bytes; at += 16) v128.store(at, exp4(f32x4.mul(v128.load(at), f32x4.splat(low))));
  }
}

/**
 * Writes the weights of the pairs in the lists of the rows [first, last) to `pairs`, which is laid out like `weights`. They are
 * negative where the neighbour does not list the row. Returns the largest magnitude.
 */
@binding
export function umap_unite(first: i32, last: i32, k: i32, stride: i32, mix: f32, indices: usize, weights: usize, pairs: usize): f32 {
  const width = padWeights(k);
  let largest: f32 = 0;
  for (let row = first; row < last; row++) {
    for (let j = 0; j < k; j++) {
      const other = item(indices, row * stride + j);
      let back = 0;
      while (back < k && item(indices, other * stride + back) != row) back++;
      const w = float(weights, row * width + j), reverse = back < k ? float(weights, other * width + back) : <f32>0;
      const both = w * reverse, pair = mix * (w + reverse - both) + (1 - mix) * both;
      setFloat(pairs, row * width + j, back < k ? pair : -pair);
      largest = max(largest, pair);
    }
  }
  return largest;
}

// @ts-ignore: decorator
@inline
function addEdge(head: i32, tail: i32, frequency: f32, next: usize, tails: usize, frequencies: usize): void {
  const edge = item(next, head);
  setItem(next, head, edge + 1);
  if (tails == 0) return;
  setItem(tails, edge, tail);
  setFloat(frequencies, edge, frequency);
}

/**
 * Adds the pairs of the rows [first, last) to the graph, in both directions, with the frequency weight / `largest` if that is at
 * least `least`. `next`: each row's next free position. If `tails` is 0, it only advances these, and so counts the edges.
 */
@binding
export function umap_link(
  first: i32, last: i32, k: i32, stride: i32, largest: f32, least: f32, indices: usize, pairs: usize, next: usize, tails: usize, frequencies: usize,
): void {
  for (let row = first; row < last; row++) {
    for (let j = 0; j < k; j++) {
      const pair = float(pairs, row * padWeights(k) + j), frequency = abs(pair) / largest, other = item(indices, row * stride + j);
      if (!(frequency >= least)) continue;
      addEdge(row, other, frequency, next, tails, frequencies);
      if (pair < 0) addEdge(other, row, frequency, next, tails, frequencies);
    }
  }
}

/**
 * A part of a breadth-first search: appends the neighbours of queue[first … last) that are not `seen` (a byte for each row) to
 * the queue, which has `length` rows. Returns its new length.
 */
@binding
export function umap_visit(first: i32, last: i32, length: i32, starts: usize, tails: usize, seen: usize, queue: usize): i32 {
  for (let i = first; i < last; i++) {
    const row = item(queue, i);
    for (let edge = item(starts, row), end = item(starts, row + 1); edge < end; edge++) {
      const tail = item(tails, edge);
      if (load<u8>(seen + <usize>tail)) continue;
      store<u8>(seen + <usize>tail, 1);
      setItem(queue, length++, tail);
    }
  }
  return length;
}
