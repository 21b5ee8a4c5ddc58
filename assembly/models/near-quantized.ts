// Nearest neighbours by quantized products (../linalg/quantized.ts). The squared distance of a row x from a point y is
//
//   ‖x‖² + ‖y‖² − 2 step_x step_y X·Y ± (margin_x + margin_y)
//
// The distance that is computed in f32 differs from that by a share of its own size. These bounds select candidates
// (near-candidates.ts), whose distances are then computed, so the search is exact.
// The margins grow with the norms, so rows and points are first centred on a typical point.
import {
  clearPadding, multiplyPanels, paddedNorm, quantizationError, quantizationStep, quantize, quantizedBytes,
  storeInPanels, sumError, padToPanels,
} from '../linalg/quantized';
import { addCandidate, Candidates, locateCandidates, markMeasured } from './near-candidates';
import { addSquare, insertNeighbour, isBall, isFinished, isRuledOut } from './near-distance';

/** Writes the mean of four medians of three points, column by column. Unlike a plain mean, it is not moved by one outlier. */
function writeCentre(d: i32, count: i32, points: usize, to: usize): void {
  const rowBytes = <usize>d << 2, step = <usize>(count / 12) * rowBytes, third = <usize>(count / 3) * rowBytes;
  memory.fill(to, 0, rowBytes);
  for (let i = 0; i < 4; i++, points += step) {
    for (let j: usize = 0; j < rowBytes; j += 4) {
      const x = v128.load32_zero(points + j), y = v128.load32_zero(points + third + j), z = v128.load32_zero(points + 2 * third + j);
      const median = f32x4.pmax(f32x4.pmin(x, y), f32x4.pmin(f32x4.pmax(x, y), z));
      store<f32>(to + j, load<f32>(to + j) + f32x4.extract_lane(median, 0) / 4);
    }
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

/** Adds the squared differences of four columns to the sums of four points, column by column. */
// @ts-ignore: decorator
@inline
function addColumns(sums: v128, x: v128, p: usize, q: usize, r: usize, s: usize): v128 {
  const a = f32x4.sub(x, v128.load(p)), b = f32x4.sub(x, v128.load(q)), c = f32x4.sub(x, v128.load(r)), d = f32x4.sub(x, v128.load(s));
  const lowAC = v128.shuffle<f32>(a, c, 0, 4, 1, 5), lowBD = v128.shuffle<f32>(b, d, 0, 4, 1, 5);
  const highAC = v128.shuffle<f32>(a, c, 2, 6, 3, 7), highBD = v128.shuffle<f32>(b, d, 2, 6, 3, 7);
  const half = addSquare(addSquare(sums, v128.shuffle<f32>(lowAC, lowBD, 0, 4, 1, 5)), v128.shuffle<f32>(lowAC, lowBD, 2, 6, 3, 7));
  return addSquare(addSquare(half, v128.shuffle<f32>(highAC, highBD, 0, 4, 1, 5)), v128.shuffle<f32>(highAC, highBD, 2, 6, 3, 7));
}

/** Moves the candidates of row x to its list, by their exact distances. Eight are measured at a time. */
export function measureCandidates(d: i32, x: usize, points: usize, row: Candidates): void {
  const rowBytes = <usize>d << 2, body = rowBytes & -16, last = row.free - 8;
  for (let at = row.begin; at <= last; ) {
    const p = points + load<usize>(at, 4) * rowBytes, q = points + load<usize>(min(at + 8, last), 4) * rowBytes;
    const r = points + load<usize>(min(at + 16, last), 4) * rowBytes, s = points + load<usize>(min(at + 24, last), 4) * rowBytes;
    const t = points + load<usize>(min(at + 32, last), 4) * rowBytes, u = points + load<usize>(min(at + 40, last), 4) * rowBytes;
    const v = points + load<usize>(min(at + 48, last), 4) * rowBytes, w = points + load<usize>(min(at + 56, last), 4) * rowBytes;
    let low = f32x4.splat(0), high = low;
    for (let j: usize = 0; j < body; j += 16) {
      const values = v128.load(x + j);
      low = addColumns(low, values, p + j, q + j, r + j, s + j);
      high = addColumns(high, values, t + j, u + j, v + j, w + j);
    }
    for (const end = min(at + 56, last); at <= end; at += 8) {
      let distance = f32x4.extract_lane(low, 0);
      for (let j = body, y = points + load<usize>(at, 4) * rowBytes; j < rowBytes; j += 4) {
        const difference = load<f32>(x + j) - load<f32>(y + j);
        distance += difference * difference;
      }
      insertNeighbour(row.list, row.k, distance, load<i32>(at, 4));
      low = v128.shuffle<f32>(low, high, 1, 2, 3, 4);
      high = v128.shuffle<f32>(high, high, 1, 2, 3, 0);
    }
  }
  markMeasured(row);
}

/** Quantizes x − centre. Writes its step, its margin and its norm minus the margin to `terms`, `stride` bytes apart. */
function quantizeCentred(d: i32, x: usize, centre: usize, to: usize, terms: usize, stride: usize): void {
  const bytes = quantizedBytes(d), centred = centre + 2 * bytes;
  const norm = subtractCentre(d, x, centre, centred), step = quantizationStep(norm);
  // 2 step_x step_y ≤ step_x² + step_y², which splits the error of a product between its factors. The first term covers the
  // rounding of the norm, which has eight sums, of the centring, and of the bounds.
  const margin: f32 = sumError((bytes >> 4) + 32) * norm + quantizationError(bytes) * step * step;
  quantize(bytes, step, centred, to);
  store<f32>(terms, step);
  store<f32>(terms + stride, margin);
  store<f32>(terms + 2 * stride, norm - margin);
}

/** For four rows, whether a point is beyond their limits. */
// @ts-ignore: decorator
@inline
function areFar(products: usize, steps: v128, factor: v128, norm: v128, limits: v128): v128 {
  return f32x4.gt(f32x4.sub(norm, f32x4.mul(f32x4.mul(f32x4.convert_i32x4_s(v128.load(products)), steps), factor)), limits);
}

/**
 * Compares four points with all rows. For each four rows that one may be near to, writes their byte offset and a mask
 * with bit 4 · point + row. Returns the end of these `hits`.
 */
function listHits(width: usize, terms: usize, products: usize, steps: usize, limits: usize, hits: usize): usize {
  const f0 = f32x4.splat(2 * load<f32>(terms)), f1 = f32x4.splat(2 * load<f32>(terms, 4));
  const f2 = f32x4.splat(2 * load<f32>(terms, 8)), f3 = f32x4.splat(2 * load<f32>(terms, 12));
  const n0 = v128.load32_splat(terms, 32), n1 = v128.load32_splat(terms, 36);
  const n2 = v128.load32_splat(terms, 40), n3 = v128.load32_splat(terms, 44);
  for (let at: usize = 0; at < width; at += 16) {
    const step = v128.load(steps + at), limit = v128.load(limits + at), low = products + at, high = low + 2 * width;
    const far = i8x16.bitmask(i8x16.narrow_i16x8_s(
      i16x8.narrow_i32x4_s(areFar(low, step, f0, n0, limit), areFar(low + width, step, f1, n1, limit)),
      i16x8.narrow_i32x4_s(areFar(high, step, f2, n2, limit), areFar(high + width, step, f3, n3, limit)),
    ));
    if (far == 0xffff) continue;
    store<usize>(hits, at);
    store<i32>(hits, far ^ 0xffff, 4);
    hits += 8;
  }
  return hits;
}

/** Writes the indices of the rows that need more points, and returns their number. */
function listOpenRows(count: i32, d: i32, rows: usize, points: usize, k: i32, candidates: usize, to: usize): i32 {
  let open = 0;
  for (let i: usize = 0; i < <usize>count; i++, rows += <usize>d << 2) {
    const row = locateCandidates(candidates, k, i);
    // Later points cannot rule out a ball's candidates, so waiting saves nothing.
    if (isBall(row.list, k)) measureCandidates(d, rows, points, row);
    if (!isFinished(row.list, k)) store<usize>(to + (<usize>(open++) << 2), i);
  }
  return open;
}

@binding
export function quantizedWorkBytes(count: i32, d: i32): usize {
  const bytes = quantizedBytes(d);
  return 8 * bytes + 48 + <usize>padToPanels(count) * (40 + bytes);
}

/**
 * Adds points to the rows' candidates. The rows are quantized once, as panels; the points four at a time. `work` holds
 * the indices of the open rows, the centre, a centred vector, 4 quantized points and their terms; then the rows' terms,
 * limits, hits and products; and the panels.
 */
export function findByQuantizedProducts(
  count: i32, d: i32, rows: usize, first: i32, last: i32, points: usize, own: usize, k: i32, candidates: usize, work: usize,
): void {
  const open = work, centre = open + (<usize>padToPanels(count) << 2);
  count = listOpenRows(count, d, rows, points, k, candidates, open);
  if (first >= last || count == 0) return;
  const bytes = quantizedBytes(d), usedBytes = <usize>(d + 1 & -2) << 1, rowBytes = <usize>d << 2, width = <usize>(count + 7 & -8) << 2;
  const vectors = centre + 4 * bytes, terms = vectors + 4 * bytes;
  const steps = terms + 48, margins = steps + width, norms = margins + width, limits = norms + width, hits = limits + width;
  const products = hits + width, panels = products + 4 * width;
  // An exact distance is a sum of d positive terms, so it is off by at most this share.
  const error: f32 = sumError(bytes) / 2, stretch: f32 = 1 / (1 - error);
  writeCentre(d, last - first, points + <usize>first * rowBytes, centre);
  for (let i: usize = 0, at: usize = 0; at < width; i++, at += 4) {
    store<f32>(steps + at, 0);
    store<f32>(limits + at, -Infinity);
    if (i >= <usize>count) continue;
    const index = load<usize>(open + at);
    quantizeCentred(d, rows + index * rowBytes, centre, vectors, steps + at, width);
    storeInPanels(usedBytes, vectors, <i32>i, panels);
    store<f32>(limits + at, locateCandidates(candidates, k, index).limit * stretch - load<f32>(norms + at));
  }
  for (; first < last; first += 4) {
    for (let p: usize = 0; p < 4; p++) {
      quantizeCentred(d, points + <usize>min(first + <i32>p, last - 1) * rowBytes, centre, vectors + p * bytes, terms + (p << 2), 16);
    }
    const second = vectors + bytes, third = second + bytes;
    multiplyPanels(usedBytes, vectors, second, third, third + bytes, count + 7 >> 3, panels, usedBytes << 3, width, products);
    for (let hit = hits, end = listHits(width, terms, products, steps, limits, hits); hit < end; hit += 8) {
      for (let mask = load<u32>(hit, 4); mask; mask &= mask - 1) {
        const p = <usize>ctz(mask) >> 2, at = load<usize>(hit) + (<usize>(ctz(mask) & 3) << 2);
        const i = load<usize>(open + at), point = first + <i32>p, term = terms + (p << 2);
        if (at >= <usize>count << 2 || point >= last || (own && load<i32>(own + (i << 2)) == point)) continue;
        const row = locateCandidates(candidates, k, i);
        if (isRuledOut(row.list, k, point)) continue;
        const product = <f32>load<i32>(products + p * width + at) * load<f32>(steps + at) * (2 * load<f32>(term));
        const lower = load<f32>(term, 32) - product + load<f32>(norms + at);
        const margin = load<f32>(term, 16) + load<f32>(margins + at), rounding = error * (abs(lower) + 2 * margin);
        if (addCandidate(row, point, lower - rounding, 2 * (margin + rounding))) measureCandidates(d, rows + i * rowBytes, points, row);
        store<f32>(limits + at, row.limit * stretch - load<f32>(norms + at));
      }
    }
  }
}
