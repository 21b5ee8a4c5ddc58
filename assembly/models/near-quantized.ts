// Nearest neighbours by quantized products (../linalg/quantized.ts). A lower bound for the squared distance,
//
//   ‖x‖² + ‖y‖² − 2 step_x step_y (X·Y + error),
//
// rules out nearly all points y for a row x. The distances of the others are computed in f32, so the search is exact.
// The error grows with the norms, so rows and points are first centred on a typical point.
import {
  boundProducts, clearPadding, multiplyPanels, normDiscount, paddedNorm, productError, quantizationStep, quantize,
  quantizedBytes, storeInPanels,
} from '../linalg/quantized';
import { hsum } from '../simd';
import { insertNeighbour, squaredDistance } from './near-distance';

/** Writes the median of three points, column by column. Unlike a mean, it is not moved by one outlier. */
function writeMedian(d: i32, a: usize, b: usize, c: usize, to: usize): void {
  for (let j: usize = 0; j < <usize>d << 2; j += 4) {
    const x = load<f32>(a + j), y = load<f32>(b + j);
    store<f32>(to + j, max(min(x, y), min(max(x, y), load<f32>(c + j))));
  }
}

/** Writes x − centre as a padded vector, and returns its squared norm. */
function subtractCentre(d: i32, x: usize, centre: usize, to: usize): f32 {
  let j: usize = 0;
  for (const end = <usize>(d & -4) << 2; j < end; j += 16) {
    v128.store(to + j, f32x4.sub(v128.load(x + j), v128.load(centre + j)));
  }
  for (; j < <usize>d << 2; j += 4) store<f32>(to + j, load<f32>(x + j) - load<f32>(centre + j));
  clearPadding(d, to);
  return paddedNorm(quantizedBytes(d), to);
}

/** A lower bound for squaredDistance that is several times faster: it adds whole vectors, and ignores a remainder. */
function boundDistance(d: i32, x: usize, y: usize): f32 {
  let sums = f32x4.splat(0);
  for (const end = x + (<usize>(d & -4) << 2); x < end; x += 16, y += 16) {
    const difference = f32x4.sub(v128.load(x), v128.load(y));
    sums = f32x4.add(sums, f32x4.mul(difference, difference));
  }
  return hsum(sums) * normDiscount(quantizedBytes(d));
}

/** Inserts point `index` at y into the list of row x, if it is near enough. Returns the list's largest distance. */
function tryPoint(d: i32, x: usize, y: usize, index: i32, k: i32, list: usize): f32 {
  const worst = list + (<usize>(k - 1) << 3);
  if (boundDistance(d, x, y) < load<f32>(worst)) {
    const distance = squaredDistance(d, x, y);
    if (distance < load<f32>(worst)) insertNeighbour(list, k, distance, index);
  }
  return load<f32>(worst);
}

/**
 * Searches the rows from byte offset `at` on, 8 at a time, for one that a point may be near to. Returns the offset of
 * the 8 rows, or `end`. `limits`: for each row, the largest distance in its list minus its norm.
 */
function findCandidateRows(
  at: usize, end: usize, norm: f32, step: f32, error: f32, products: usize, steps: usize, limits: usize,
): usize {
  const norms = f32x4.splat(norm), factor = f32x4.splat(2 * step), errors = f32x4.splat(error);
  for (; at < end; at += 32) {
    const low = f32x4.mul(f32x4.mul(boundProducts(products + at, errors), v128.load(steps + at)), factor);
    const high = f32x4.mul(f32x4.mul(boundProducts(products + at + 16, errors), v128.load(steps + at, 16)), factor);
    const isLowFar = f32x4.gt(f32x4.sub(norms, low), v128.load(limits + at));
    const isHighFar = f32x4.gt(f32x4.sub(norms, high), v128.load(limits + at, 16));
    if (i32x4.bitmask(v128.and(isLowFar, isHighFar)) != 15) break;
  }
  return at;
}

/**
 * Like near_find. The rows are quantized once, as panels; the points four at a time. `work` holds the centre, a centred
 * vector, 4 quantized points, their norms, then for each row a step, a norm, a limit and 4 products, and the panels.
 */
export function findByQuantizedProducts(
  count: i32, d: i32, rows: usize, first: i32, last: i32, points: usize, own: usize, k: i32, lists: usize, work: usize,
): void {
  if (first >= last) return;
  const bytes = quantizedBytes(d), rowBytes = <usize>d << 2, listBytes = <usize>k << 3, width = <usize>(count + 7 & -8) << 2;
  const centre = work, centred = centre + 2 * bytes, vectors = centred + 2 * bytes, pointNorms = vectors + 4 * bytes;
  const steps = pointNorms + 16, norms = steps + width, limits = norms + width, products = limits + width;
  const panels = products + 4 * width, discount = normDiscount(bytes), error = productError(bytes);
  const middle = points + <usize>(first + (last - first >> 1)) * rowBytes;
  writeMedian(d, points + <usize>first * rowBytes, middle, points + <usize>(last - 1) * rowBytes, centre);
  for (let i = 0, at: usize = 0; at < width; i++, at += 4) {
    store<f32>(steps + at, 0);
    store<f32>(limits + at, -Infinity);
    if (i >= count) continue;
    const norm = subtractCentre(d, rows + <usize>i * rowBytes, centre, centred), step = quantizationStep(norm);
    quantize(bytes, step, centred, vectors);
    storeInPanels(bytes, vectors, i, panels);
    store<f32>(steps + at, step);
    store<f32>(norms + at, discount * norm);
    store<f32>(limits + at, load<f32>(lists + <usize>(i + 1) * listBytes - 8) - discount * norm);
  }
  for (; first < last; first += 4) {
    const pointCount = <usize>min(4, last - first), from = points + <usize>first * rowBytes;
    for (let p: usize = 0; p < pointCount; p++) {
      const norm = subtractCentre(d, from + p * rowBytes, centre, centred);
      store<f32>(pointNorms + (p << 2), norm);
      quantize(bytes, quantizationStep(norm), centred, vectors + p * bytes);
    }
    const second = vectors + bytes, third = second + bytes;
    multiplyPanels(bytes, vectors, second, third, third + bytes, count + 7 >> 3, panels, width, products);
    for (let p: usize = 0; p < pointCount; p++) {
      const fullNorm = load<f32>(pointNorms + (p << 2)), step = quantizationStep(fullNorm), norm = discount * fullNorm;
      const index = first + <i32>p, out = products + p * width;
      let at: usize = 0;
      while ((at = findCandidateRows(at, width, norm, step, error, out, steps, limits)) < width) {
        for (const end = at + 32; at < end; at += 4) {
          const i = at >> 2, product = (<f32>load<i32>(out + at) + error) * load<f32>(steps + at) * (2 * step);
          if (norm - product > load<f32>(limits + at) || i >= <usize>count) continue;
          if (own && load<i32>(own + at) == index) continue;
          const worst = tryPoint(d, rows + i * rowBytes, from + p * rowBytes, index, k, lists + i * listBytes);
          store<f32>(limits + at, worst - load<f32>(norms + at));
        }
      }
    }
  }
}
