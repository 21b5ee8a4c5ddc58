// Nearest neighbours: compares rows of d numbers, each (x − centre) · scale, with all known points.
//
// With few columns, 16 points at a time are transposed, so that their distances are added up in parallel:
//
//   panel   x₀₀ … x₁₅₀  x₀₁ … x₁₅₁  …        x_ij: number j of row i
//
// With many columns, gemm.ts computes the products of rows and points. ‖x‖² + ‖y‖² − 2 xy has rounding errors, so it
// only selects candidates. Their distances are then computed as for few columns, bit-identically. For sparse points,
// only the nonzero values are multiplied.
import { gemm, gemm_pack } from '../linalg/gemm';
import { log64 } from '../math';
import { hsum, madd } from '../simd';

const PANEL: usize = 16;
/** Minimum number of columns for using gemm, and number of points multiplied at once. */
const MIN_GEMM_COLUMNS: i32 = 32;
const POINT_BLOCK: i32 = 128;
/** Rounding error of a squared distance per column, relative to ‖x‖² + ‖y‖². */
export const ROUNDING: f32 = 2.5e-7;

/** x ← (x − centre) · scale for `count` rows. */
export function near_scale(count: i32, d: i32, centres: usize, scales: usize, rows: usize): void {
  for (let i = 0; i < count; i++) {
    for (let j: usize = 0; j < <usize>d << 2; j += 4, rows += 4) {
      store<f32>(rows, (load<f32>(rows) - load<f32>(centres + j)) * load<f32>(scales + j));
    }
  }
}

/** Writes up to 16 rows as a panel. */
function transposePanel(count: i32, d: i32, rows: usize, panel: usize): void {
  for (let i = 0; i < count; i++, panel += 4) {
    for (let to = panel, end = rows + (<usize>d << 2); rows < end; rows += 4, to += PANEL << 2) store<f32>(to, load<f32>(rows));
  }
}

/** Inserts a point into a list of k entries {squared distance f32, index i32}, sorted nearest first. */
export function insertNeighbour(list: usize, k: i32, distance: f32, point: i32): void {
  let at = list + (<usize>(k - 1) << 3);
  for (; at > list && load<f32>(at - 8) > distance; at -= 8) store<u64>(at, load<u64>(at - 8));
  store<f32>(at, distance);
  store<i32>(at, point, 4);
}

export function squaredNorm(d: i32, x: usize): f32 {
  let sums = f32x4.splat(0), j: usize = 0;
  for (; j < <usize>(d & ~3) << 2; j += 16) {
    const value = v128.load(x + j);
    sums = madd(value, value, sums);
  }
  let sum = hsum(sums);
  for (; j < <usize>d << 2; j += 4) sum += load<f32>(x + j) * load<f32>(x + j);
  return sum;
}

/**
 * sum + x², rounded after each operation. A fused multiply-add could rank points differently from
 * src/models/neighbours/one-row.ts.
 */
// @ts-ignore: decorator
@inline
function addSquare(sum: v128, x: v128): v128 {
  return f32x4.add(sum, f32x4.mul(x, x));
}

/** True if any of the next eight values of x or y is nonzero. */
// @ts-ignore: decorator
@inline
function hasAny(x: usize, y: usize): bool {
  return v128.any_true(v128.or(v128.or(v128.load(x), v128.load(x, 16)), v128.or(v128.load(y), v128.load(y, 16))));
}

/** ‖x − y‖², added up in the same order as by near_find. Columns in which both are 0 are skipped. */
function squaredDistance(d: i32, x: usize, y: usize): f32 {
  let sum = f32x4.splat(0);
  for (const end = x + (<usize>d << 2); x < end; ) {
    const chunkEnd = min(end, x + 32);
    if (chunkEnd == x + 32 && !hasAny(x, y)) {
      x += 32;
      y += 32;
      continue;
    }
    for (; x < chunkEnd; x += 4, y += 4) {
      const difference = f32x4.sub(v128.load32_splat(x), v128.load32_splat(y));
      sum = addSquare(sum, difference);
    }
  }
  return f32x4.extract_lane(sum, 0);
}

/** Points count as sparse if fewer than 1 in SPARSE_RATIO values are nonzero. Their zeros are then skipped. */
const SPARSE_RATIO: i32 = 8;

/** Counts the nonzero values, four at a time. An incomplete last group is ignored. */
function countNonzeros(values: usize, bytes: usize): i32 {
  let count = 0;
  for (const end = values + (bytes & -16); values < end; values += 16) {
    count += popcnt(i32x4.bitmask(f32x4.ne(v128.load(values), f32x4.splat(0))));
  }
  return count;
}

/** Writes rows by column, padded with zeros to a multiple of four rows. */
function transposeRows(count: i32, d: i32, rows: usize, to: usize): void {
  const columnBytes = <usize>(count + 3 & -4) << 2;
  memory.fill(to, 0, <usize>d * columnBytes);
  for (let i = 0; i < count; i++, to += 4) {
    for (let j: usize = 0; j < <usize>d; j++, rows += 4) {
      const x = load<i32>(rows);
      if (x) store<i32>(to + j * columnBytes, x);
    }
  }
}

/** Writes the products of a point with `count` rows to z, zBytes apart. columns: from transposeRows. Returns ‖point‖². */
function multiplySparse(count: i32, d: i32, point: usize, columns: usize, sums: usize, z: usize, zBytes: usize): f32 {
  const columnBytes = <usize>(count + 3 & -4) << 2, end = point + (<usize>d << 2);
  let norm: f32 = 0;
  memory.fill(sums, 0, columnBytes);
  for (; point < end; point += 4, columns += columnBytes) {
    while (point + 16 <= end && !v128.any_true(v128.load(point))) {
      point += 16;
      columns += columnBytes << 2;
    }
    if (point >= end) break;
    const x = v128.load32_splat(point);
    if (!v128.any_true(x)) continue;
    norm += load<f32>(point) * load<f32>(point);
    for (let i: usize = 0; i < columnBytes; i += 16) v128.store(sums + i, madd(x, v128.load(columns + i), v128.load(sums + i)));
  }
  for (let i: usize = 0; i < <usize>count; i++, z += zBytes) store<f32>(z, load<f32>(sums + (i << 2)));
  return norm;
}

/** Checks `pointCount` points, and inserts the near ones into a row's neighbour list. z: the row's dot products with them. */
function filterCandidates(
  d: i32, x: usize, norm: f32, pointCount: i32, first: i32, points: usize, norms: usize, maxNorm: f32, z: usize, skip: i32, k: i32,
  list: usize,
): void {
  const worst = list + (<usize>(k - 1) << 3), slack = <f32>(d + 8) * ROUNDING * (norm + maxNorm) - norm;
  let limit = f32x4.splat(load<f32>(worst) + slack);
  for (let j = 0; j < pointCount; j += 4) {
    const at = <usize>j << 2, products = v128.load(z + at);
    let near = i32x4.bitmask(f32x4.lt(f32x4.sub(v128.load(norms + at), f32x4.add(products, products)), limit));
    if (!near) continue;
    for (; near; near &= near - 1) {
      const i = j + ctz(near);
      if (i >= pointCount || first + i == skip) continue;
      const distance = squaredDistance(d, x, points + (<usize>i * <usize>d << 2));
      if (distance < load<f32>(worst)) insertNeighbour(list, k, distance, first + i);
    }
    limit = f32x4.splat(load<f32>(worst) + slack);
  }
}

/** Like near_find, for many columns. */
function findWide(
  count: i32, d: i32, rows: usize, first: i32, last: i32, points: usize, selfIndices: usize, k: i32, lists: usize, work: usize,
): void {
  const rowBytes = <usize>d << 2, zBytes = <usize>POINT_BLOCK << 2;
  const norms = work + <usize>count * zBytes, panels = norms + zBytes, rest = panels + <usize>POINT_BLOCK * rowBytes;
  let isByColumn = false;
  for (; first < last; first += POINT_BLOCK) {
    const pointCount = min(POINT_BLOCK, last - first), from = points + <usize>first * rowBytes;
    let maxNorm: f32 = 0;
    // The first 8 points decide whether the batch counts as sparse.
    const probed = min(pointCount, 8), isSparse = count <= POINT_BLOCK && SPARSE_RATIO * countNonzeros(from, <usize>probed * rowBytes) < probed * d;
    if (isSparse && !isByColumn) transposeRows(count, d, rows, panels);
    isByColumn = isSparse;
    for (let i: usize = 0; i < <usize>pointCount; i++) {
      const point = from + i * rowBytes;
      const norm = isSparse ? multiplySparse(count, d, point, panels, rest, work + (i << 2), zBytes) : squaredNorm(d, point);
      store<f32>(norms + (i << 2), norm);
      maxNorm = max(maxNorm, norm);
    }
    if (!isSparse) {
      gemm_pack(1, d, pointCount, <i32>rowBytes, from, panels);
      gemm(0, 0, count, pointCount, d, <i32>rowBytes, rows, panels, <i32>zBytes, work, rest);
    }
    for (let i: usize = 0; i < <usize>count; i++) {
      const x = rows + i * rowBytes, skip = selfIndices ? load<i32>(selfIndices + (i << 2)) : -1;
      const list = lists + i * (<usize>k << 3);
      filterCandidates(d, x, squaredNorm(d, x), pointCount, first, from, norms, maxNorm, work + i * zBytes, skip, k, list);
    }
  }
}

/**
 * Finds the k nearest of points [first, last) for each of `count` rows, and merges them into the rows' lists. Lists
 * start filled with {infinity, −1}. Ties go to the earlier point. own: for each row, the index (i32) of a point to
 * skip, or 0 to skip none. work: as in src/models/core/work-sizes.ts.
 */
export function near_find(
  count: i32, d: i32, rows: usize, first: i32, last: i32, points: usize, own: usize, k: i32, lists: usize, work: usize,
): void {
  if (d >= MIN_GEMM_COLUMNS) {
    findWide(count, d, rows, first, last, points, own, k, lists, work);
    return;
  }
  const rowBytes = <usize>d << 2, listBytes = <usize>k << 3;
  for (let point = first; point < last; point += <i32>PANEL) {
    const pointCount = min(<i32>PANEL, last - point);
    transposePanel(pointCount, d, points + (<usize>point * <usize>d << 2), work);
    for (let i: usize = 0; i < <usize>count; i++) {
      let a = f32x4.splat(0), b = a, c = a, e = a, x = rows + i * rowBytes, y = work;
      for (const end = x + rowBytes; x < end; x += 4, y += PANEL << 2) {
        const value = v128.load32_splat(x);
        const p = f32x4.sub(value, v128.load(y)), q = f32x4.sub(value, v128.load(y, 16));
        const r = f32x4.sub(value, v128.load(y, 32)), s = f32x4.sub(value, v128.load(y, 48));
        a = addSquare(a, p);
        b = addSquare(b, q);
        c = addSquare(c, r);
        e = addSquare(e, s);
      }
      const list = lists + i * listBytes, worst = list + listBytes - 8;
      const far = v128.load32_splat(worst);
      const near = v128.or(v128.or(f32x4.lt(a, far), f32x4.lt(b, far)), v128.or(f32x4.lt(c, far), f32x4.lt(e, far)));
      if (!v128.any_true(near)) continue;
      const skip = own ? load<i32>(own + (i << 2)) : -1;
      const bits = i32x4.bitmask(f32x4.lt(a, far)) | i32x4.bitmask(f32x4.lt(b, far)) << 4 |
        i32x4.bitmask(f32x4.lt(c, far)) << 8 | i32x4.bitmask(f32x4.lt(e, far)) << 12;
      for (let rest = bits; rest != 0; rest &= rest - 1) {
        const lane = ctz(rest), four = lane < 8 ? (lane < 4 ? a : b) : lane < 12 ? c : e;
        const low = lane & 2 ? f32x4.extract_lane(four, 2) : f32x4.extract_lane(four, 0);
        const high = lane & 2 ? f32x4.extract_lane(four, 3) : f32x4.extract_lane(four, 1);
        const distance = lane & 1 ? high : low;
        if (lane < pointCount && point + lane != skip && distance < load<f32>(worst)) insertNeighbour(list, k, distance, point + lane);
      }
    }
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
