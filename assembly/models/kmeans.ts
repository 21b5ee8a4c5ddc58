// K-means on rows with few nonzero values; kmeans-dense.ts is faster for others. In all distances, column j is scaled
// by a factor s_j. kmeans_assign takes the address 0 for factors of 1, which saves half of its gathers.
//
//   ‖s (x − c)‖² = ‖s x‖² + ‖s c‖² − 2 Σ_j s_j² x_j c_j
//
// In f32 this cancels if x is much nearer to c than to 0. So it only gives lower bounds, which select candidates. Their
// distances are computed again, in f64 where needed.
//
//   w   d rows with a column for each centre (f32) │ a row of ‖s c‖² (f32) │ the same in f64, two rows
import { addRow, openRow, rowColumns, rowValues } from '../data';
import { hsum } from '../simd';
import { computeScores } from './row-products';

/** Rounding error of a squared distance per nonzero value, relative to ‖s x‖² + ‖s c‖². */
const ROUNDING: f32 = 6e-8;
/** Largest relative difference of two squared distances that count as equal. */
const MAX_TIE: f32 = 1e-4;
/** Columns that are transposed together, so that their rows of w stay in the cache. */
const TILE_COLUMNS: usize = 256;

/** Writes K centres of d f32 as w. */
export function kmeans_weights(K: i32, d: i32, rowBytes: usize, s: usize, centres: usize, w: usize): void {
  const norms = w + <usize>d * rowBytes, norms64 = norms + rowBytes, centreBytes = <usize>d << 2;
  memory.fill(norms64, 0, <usize>K << 3);
  for (let begin: usize = 0; begin < centreBytes; begin += TILE_COLUMNS << 2, w += TILE_COLUMNS * rowBytes) {
    const end = min(centreBytes, begin + (TILE_COLUMNS << 2));
    for (let k: usize = 0, centre = centres; k < <usize>K << 2; k += 4, centre += centreBytes) {
      let norm = load<f64>(norms64 + (k << 1));
      for (let j = begin, cell = w + k; j < end; j += 4, cell += rowBytes) {
        const c = load<f32>(centre + j), scaled = <f64>load<f32>(s + j) * <f64>c;
        store<f32>(cell, c);
        norm += scaled * scaled;
      }
      store<f32>(norms + k, <f32>norm);
      store<f64>(norms64 + (k << 1), norm);
    }
  }
}

// @ts-ignore: decorator
@inline
function loadScale(s: usize, j: usize): f32 {
  return s ? load<f32>(s + (j << 2)) : 1;
}

/** ‖s (x − c)‖² for centre k: the sum over the row's columns, plus the rest of the centre's norm. */
function measureDistance64(n: i32, columns: usize, values: usize, d: i32, s: usize, w: usize, rowBytes: usize, k: i32): f32 {
  const centre = w + (<usize>k << 2);
  // The lanes hold c − x and c.
  let sums = f64x2.splat(0);
  for (const end = columns + (<usize>n << 2); columns < end; columns += 4, values += 4) {
    const j = <usize>load<u32>(columns);
    const pair = f32x4.sub(v128.load32_splat(centre + j * rowBytes), v128.load32_zero(values));
    const scaled = f64x2.mul(f64x2.promote_low_f32x4(pair), f64x2.promote_low_f32x4(f32x4.splat(loadScale(s, j))));
    sums = f64x2.add(sums, f64x2.mul(scaled, scaled));
  }
  const rest = load<f64>(w + <usize>(d + 1) * rowBytes + (<usize>k << 3)) - f64x2.extract_lane(sums, 1);
  return <f32>(f64x2.extract_lane(sums, 0) + (rest > 0 ? rest : 0));
}

/** The f32 at base + j · stride, for the next four columns j. */
// @ts-ignore: decorator
@inline
function gather4(columns: usize, base: usize, stride: usize): v128 {
  let x = v128.load32_zero(base + <usize>load<u32>(columns) * stride);
  x = v128.load_lane<u32>(base + <usize>load<u32>(columns, 4) * stride, x, 1);
  x = v128.load_lane<u32>(base + <usize>load<u32>(columns, 8) * stride, x, 2);
  return v128.load_lane<u32>(base + <usize>load<u32>(columns, 12) * stride, x, 3);
}

// @ts-ignore: decorator
@inline
function gatherScales(columns: usize, s: usize): v128 {
  return s ? gather4(columns, s, 4) : f32x4.splat(1);
}

/** Like measureDistance64, but in f32 unless that cancels. */
function measureDistance(n: i32, columns: usize, values: usize, d: i32, s: usize, w: usize, rowBytes: usize, k: i32): f32 {
  const centre = w + (<usize>k << 2), norm = load<f32>(centre + <usize>d * rowBytes);
  let sums = f32x4.splat(0), at: usize = 0;
  for (; at < <usize>(n & -4) << 2; at += 16) {
    const scales = gatherScales(columns + at, s), c = gather4(columns + at, centre, rowBytes), x = v128.load(values + at);
    sums = f32x4.add(sums, f32x4.mul(f32x4.mul(scales, x), f32x4.mul(scales, f32x4.sub(x, f32x4.add(c, c)))));
  }
  let distance = norm + hsum(sums);
  for (; at < <usize>n << 2; at += 4) {
    const j = <usize>load<u32>(columns + at), scale = loadScale(s, j), x = load<f32>(values + at);
    distance += scale * x * (scale * (x - 2 * load<f32>(centre + j * rowBytes)));
  }
  return norm < 2 * distance ? distance : measureDistance64(n, columns, values, d, s, w, rowBytes, k);
}

/** Writes a lower bound for the squared distance to each centre. `out` is followed by n f32 of scratch. */
function boundDistances(
  n: i32, columns: usize, values: usize, d: i32, s: usize, w: usize, rowBytes: usize, error: f32, out: usize,
): void {
  const factors = out + rowBytes, norms = w + <usize>d * rowBytes;
  let sums = f32x4.splat(0);
  for (let at: usize = 0; at < <usize>(n & -4) << 2; at += 16) {
    const scales = gatherScales(columns + at, s), x = f32x4.mul(scales, v128.load(values + at));
    v128.store(factors + at, f32x4.mul(scales, x));
    sums = f32x4.add(sums, f32x4.mul(x, x));
  }
  let norm = hsum(sums);
  for (let at = <usize>(n & -4) << 2; at < <usize>n << 2; at += 4) {
    const scale = loadScale(s, load<u32>(columns + at)), x = scale * load<f32>(values + at);
    store<f32>(factors + at, scale * x);
    norm += x * x;
  }
  computeScores<f32>(n, columns, factors, w, rowBytes, 0, out);
  for (let at: usize = 0; at < rowBytes; at += 16) {
    const squares = f32x4.mul(f32x4.splat(1 - error), f32x4.add(f32x4.splat(norm), v128.load(norms + at)));
    const products = v128.load(out + at);
    v128.store(out + at, f32x4.pmax(f32x4.splat(0), f32x4.sub(squares, f32x4.add(products, products))));
  }
}

/**
 * Finds the nearest of K centres for each row.
 *
 *   near      the squared distance to the nearest centre, f32
 *   lower     a lower bound of the distance to any other centre, f32
 *   moved     the largest distance that a centre has moved since the last call, or infinity if unknown. A row
 *             keeps its centre if that is nearer than lower − moved (Hamerly 2010)
 *   sums      1 + K (d + 1) f64, accumulated: Σ near, then for each centre the sum of its rows and their count
 *   weights   row weights for `sums` (f64), or 0 for weights of 1
 *   first     −1, or the index of the first centre if these centres extend an earlier set. In that case only
 *             Σ near is added to `sums`
 *   work      rowBytes + 4 d + `rowWorkBytes`
 */
export function kmeans_assign(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, rowBytes: usize, w: usize, s: usize,
  weights: usize, first: i32, moved: f32, near: usize, lower: usize, nearest: usize, sums: usize, work: usize,
): void {
  const pairs = work + rowBytes + (<usize>d << 2), offset = max(first, 0);
  for (let i: usize = 0; i < <usize>count << 2; i += 4, directory += 16) {
    const n = openRow(storage, directory, d, scale, pairs);
    const columns = rowColumns(storage, directory, pairs), values = rowValues(storage, directory, d, pairs);
    const hasBound = moved < f32.MAX_VALUE, previous = hasBound ? load<i32>(nearest + i) : -1;
    const previousDistance: f32 = hasBound ? measureDistance(n, columns, values, d, s, w, rowBytes, previous) : 0;
    let best = previous, minDistance = previousDistance, bound: f32 = hasBound ? load<f32>(lower + i) - moved : 0;
    if (bound <= 0 || minDistance * (1 + 2 * MAX_TIE) >= bound * bound) {
      // Texts are often equally far from many centres. Measuring all of these would be slow.
      const error = <f32>(n + 12) * ROUNDING, tie: f32 = 1 - min<f32>(4 * error, MAX_TIE);
      boundDistances(n, columns, values, d, s, w, rowBytes, error, work);
      let likeliest = 0, least = f32.MAX_VALUE, second = least;
      for (let k = 0; k < K; k++) {
        const square = load<f32>(work + (<usize>k << 2));
        if (square >= second) continue;
        second = square < least ? least : square;
        if (square >= least) continue;
        least = square;
        likeliest = k;
      }
      best = first > 0 ? load<i32>(nearest + i) : 0;
      minDistance = first > 0 ? load<f32>(near + i) : f32.MAX_VALUE;
      let runnerUp = f32.MAX_VALUE;
      // The centre with the least bound comes first, and nearly always rules out the others.
      for (let turn = -1; turn < K; turn++) {
        if (turn == likeliest) continue;
        const k = turn < 0 ? likeliest : turn;
        let square = load<f32>(work + (<usize>k << 2));
        if (square < tie * minDistance) {
          const distance = k == previous ? previousDistance : measureDistance(n, columns, values, d, s, w, rowBytes, k);
          square = distance < minDistance ? minDistance : distance;
          if (distance < minDistance) {
            best = offset + k;
            minDistance = distance;
          }
        }
        if (square < runnerUp) runnerUp = square;
        if (turn >= 0 || second < tie * minDistance) continue;
        runnerUp = second;
        break;
      }
      bound = sqrt<f32>(runnerUp * (1 - error));
    }
    store<f32>(near + i, minDistance);
    store<f32>(lower + i, bound);
    store<i32>(nearest + i, best);
    const c: f64 = weights ? load<f64>(weights + (i << 1)) : 1;
    store<f64>(sums, load<f64>(sums) + c * <f64>minDistance);
    if (first < 0) addRow(n, columns, values, c, sums + 8 + (<usize>best * <usize>(d + 1) << 3), d);
  }
}

/** Adds the sparse rows whose `nearest` centre is k to its d + 1 sums. */
export function kmeans_sum_cluster(count: i32, directory: usize, d: i32, k: i32, nearest: usize, weights: usize, sums: usize): void {
  for (let at: usize = 0; at < <usize>count << 2; at += 4, directory += 16) {
    if (load<i32>(nearest + at) != k) continue;
    addRow(load<i32>(directory, 8), load<usize>(directory), load<usize>(directory, 4), weights ? load<f64>(weights + (at << 1)) : 1, sums, d);
  }
}

// @ts-ignore: decorator
@inline
function moveSum(j: usize, from: usize, to: usize): void {
  store<f64>(to + (j << 3), load<f64>(to + (j << 3)) + load<f64>(from + (j << 3)));
  store<f64>(from + (j << 3), 0);
}

/** to += from and from ← 0, for the cells that kmeans_sum_cluster writes for these rows. */
export function kmeans_move_sums(count: i32, directory: usize, d: i32, k: i32, nearest: usize, from: usize, to: usize): void {
  for (; count > 0; count--, nearest += 4, directory += 16) {
    if (load<i32>(nearest) != k) continue;
    for (let at = load<usize>(directory), end = at + (load<usize>(directory, 8) << 2); at < end; at += 4) moveSum(load<usize>(at), from, to);
  }
  moveSum(<usize>d, from, to);
}

/**
 * next ← the mean of each centre's rows, from the sums of kmeans_assign, plus `overshoot` times the way to it; a centre
 * without rows stays. The largest distance that a centre moves is appended to `next`. Returns what the inertia falls by
 * if all rows keep their centres.
 */
export function kmeans_step(K: i32, d: i32, overshoot: f64, s: usize, centres: usize, sums: usize, next: usize): f64 {
  let maxSquare: f64 = 0, gain: f64 = 0;
  for (let k = 0; k < K; k++, sums += 8) {
    const rows = load<f64>(sums + (<usize>(d + 1) << 3));
    let square: f64 = 0;
    for (let j: usize = 0; j < <usize>d << 2; j += 4, centres += 4, next += 4) {
      const scale = <f64>load<f32>(s + j), c = <f64>load<f32>(centres);
      const sum = load<f64>(sums += 8), mean = rows > 0 ? sum / rows : c, to = <f32>(mean + overshoot * (mean - c));
      gain += rows * scale * scale * (<f64>to - c) * (2 * mean - c - <f64>to);
      square += scale * scale * (<f64>to - c) * (<f64>to - c);
      store<f32>(next, to);
    }
    maxSquare = max(maxSquare, square);
  }
  store<f32>(next, <f32>sqrt(maxSquare));
  return gain;
}
