// Nearest neighbours by quantized products (../linalg/quantized.ts, bytes.ts). The squared distance of a row x from a point y is
//
//   ‖x‖² + ‖y‖² − 2 step_x step_y X·Y ± (margin_x + margin_y)
//
// The distance that is computed in f32 differs from that by a share of its own size. These bounds select candidates
// (near-candidates.ts), whose distances are then computed, so the search is exact.
// The margins grow with the norms, so rows and points are first centred on a typical point. Bytes are the faster
// products, but have wider margins: they give way to 16 bits once their further candidates cost more than they save.
// Where rows and points have short vectors (near-short.ts), these are multiplied in their place, with further margins.
import { ByteTerms, BYTE_TERMS_BYTES, hasByteProducts, multiplyBytePanels, PANEL_OFFSET, quantizeToBytes } from '../linalg/bytes';
import {
  multiplyPanels, paddedNorm, quantizationError, quantizationStep, quantize, quantizedBytes,
  storeInPanels, sumError, padToPanels,
} from '../linalg/quantized';
import { addCandidate, Candidates, locateCandidates, markMeasured, pruneCandidates, putLikeliestLast } from './near-candidates';
import { addSquare, insertNeighbour, isBall, isFinished, isRuledOut } from './near-distance';
import { SHORT_BYTES, SHORT_VALUES, ShortBasis, subtractCentre } from './near-short';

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

/** Moves the candidates of row x from the address `from` on to its list, by their exact distances. Eight are measured at a time. */
function measureLast(d: i32, x: usize, points: usize, row: Candidates, from: usize): void {
  const rowBytes = <usize>d << 2, body = rowBytes & -16, last = row.free - 8;
  for (let at = from; at <= last; ) {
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
  markMeasured(row, from);
}

/** Measures candidates until at most `keptBytes` of them are left. The likeliest come first, and may rule out the others. */
export function measureCandidates(d: i32, x: usize, points: usize, row: Candidates, keptBytes: usize): void {
  while (row.free - row.begin > keptBytes) {
    measureLast(d, x, points, row, isBall(row.list, row.k) ? row.begin : putLikeliestLast(row));
    pruneCandidates(row);
  }
}

/** Points that are quantized at a time, and the bytes of the rows' panels that they then meet in the first-level cache. */
const BLOCK_POINTS: i32 = 64;
const SPAN_BYTES: usize = 24576;
/** The usual error of a row's bytes, as a share of its norm; a point has one more bit. Any positive number gives a valid bound. */
const BYTE_ERROR: f32 = 0.0125;
/** The terms of four points: their steps, margins, norms minus the margins, and the excess of their products. */
const TERMS_BYTES: usize = 64;

/** A search among some points. The rows' arrays are `width` bytes long. */
@unmanaged
class Scan {
  /** The vectors that are multiplied: `rows` and `points` themselves, with a slip of 0, or their short vectors. */
  d: i32;
  rowVectors: usize;
  pointVectors: usize;
  slip: f32;
  columns: i32;
  k: i32;
  /** Number of rows that need more points, and their indices. */
  count: i32;
  open: usize;
  rows: usize;
  points: usize;
  own: usize;
  candidates: usize;
  usesBytes: i32;
  /** Bytes of a quantized vector that the products read. */
  usedBytes: usize;
  width: usize;
  /** The centre, a centred vector, and the terms of its bytes. */
  centre: usize;
  /** The rows' steps, margins, norms minus the margins, and limits. */
  steps: usize;
  products: usize;
  hits: usize;
  panels: usize;
  /** A block of quantized points, and their terms. */
  vectors: usize;
  terms: usize;
}
const SCAN_BYTES: usize = 96;

/** Quantizes x − centre. Writes its step, its margin and its norm minus the margin to `terms`, `stride` bytes apart. */
function quantizeCentred(scan: Scan, isRow: bool, x: usize, to: usize, terms: usize, stride: usize): void {
  const bytes = quantizedBytes(scan.d), centred = scan.centre + 2 * bytes, own = changetype<ByteTerms>(centred + 2 * bytes);
  subtractCentre(scan.d, x, scan.centre, centred);
  const norm = paddedNorm(bytes, centred);
  // 2 a b ≤ a² / t + t b² for any t > 0, which splits the error of a product between its factors.
  let error = quantizationError(bytes);
  if (scan.usesBytes) {
    quantizeToBytes(bytes, isRow ? PANEL_OFFSET : 0, centred, to, own);
    const ownShare = isRow ? BYTE_ERROR : BYTE_ERROR / 2, otherShare = isRow ? BYTE_ERROR / 2 : BYTE_ERROR;
    error = own.error * own.error / ownShare + own.length * own.length * otherShare;
  } else quantize(bytes, (own.step = quantizationStep(norm)), centred, to);
  // The first term covers the rounding of the norm, which has eight sums, of the centring, and of the bounds.
  let margin: f32 = sumError((bytes >> 4) + 32) * norm + error * own.step * own.step;
  if (scan.slip > 0) margin += scan.slip * paddedNorm(bytes, x);
  store<f32>(terms, own.step);
  store<f32>(terms + stride, margin);
  store<f32>(terms + 2 * stride, norm - margin);
  if (!isRow) store<i32>(terms + 3 * stride, scan.usesBytes ? own.excess : 0);
}

/** An exact distance is a sum of d positive terms, so it is off by at most this share. */
// @ts-ignore: decorator
@inline
function distanceError(d: i32): f32 {
  return sumError(quantizedBytes(d)) / 2;
}

// @ts-ignore: decorator
@inline
function writeLimit(scan: Scan, row: Candidates, at: usize): void {
  const norm = scan.steps + 2 * scan.width + at;
  store<f32>(norm + scan.width, row.limit / (1 - distanceError(scan.columns)) - load<f32>(norm));
}

/** Quantizes the rows as panels. */
function quantizeRows(scan: Scan, usesBytes: bool): void {
  const d = scan.d, width = scan.width;
  scan.usesBytes = <i32>usesBytes;
  scan.usedBytes = usesBytes ? <usize>(d + 3 & -4) : <usize>(d + 1 & -2) << 1;
  for (let i = 0, at: usize = 0; at < width; i++, at += 4) {
    store<f32>(scan.steps + at, 0);
    store<f32>(scan.steps + 3 * width + at, -Infinity);
    if (i >= scan.count) continue;
    const index = load<usize>(scan.open + at);
    quantizeCentred(scan, true, scan.rowVectors + index * (<usize>d << 2), scan.vectors, scan.steps + at, width);
    storeInPanels(scan.usedBytes, scan.vectors, i, scan.panels);
    writeLimit(scan, locateCandidates(scan.candidates, scan.k, index), at);
  }
}

/** For four rows, whether point p of the terms is beyond their limits. */
// @ts-ignore: decorator
@inline
function areFar(products: usize, steps: v128, factor: v128, norm: v128, excess: usize, limits: v128): v128 {
  const product = f32x4.convert_i32x4_s(i32x4.sub(v128.load(products), v128.load32_splat(excess)));
  return f32x4.gt(f32x4.sub(norm, f32x4.mul(f32x4.mul(product, steps), factor)), limits);
}

/**
 * Compares four points with a span of rows. For each four rows that one may be near to, writes their byte offset and a
 * mask with bit 4 · point + row. Returns the end of these `hits`.
 */
function listHits(width: usize, terms: usize, products: usize, steps: usize, limits: usize, hits: usize): usize {
  const f0 = f32x4.splat(2 * load<f32>(terms)), f1 = f32x4.splat(2 * load<f32>(terms, 4));
  const f2 = f32x4.splat(2 * load<f32>(terms, 8)), f3 = f32x4.splat(2 * load<f32>(terms, 12));
  const n0 = v128.load32_splat(terms, 32), n1 = v128.load32_splat(terms, 36);
  const n2 = v128.load32_splat(terms, 40), n3 = v128.load32_splat(terms, 44);
  for (let at: usize = 0; at < width; at += 16) {
    const step = v128.load(steps + at), limit = v128.load(limits + at), low = products + at, high = low + 2 * width;
    const far = i8x16.bitmask(i8x16.narrow_i16x8_s(
      i16x8.narrow_i32x4_s(areFar(low, step, f0, n0, terms + 48, limit), areFar(low + width, step, f1, n1, terms + 52, limit)),
      i16x8.narrow_i32x4_s(areFar(high, step, f2, n2, terms + 56, limit), areFar(high + width, step, f3, n3, terms + 60, limit)),
    ));
    if (far == 0xffff) continue;
    store<usize>(hits, at);
    store<i32>(hits, far ^ 0xffff, 4);
    hits += 8;
  }
  return hits;
}

/** The last value of short vector i. */
// @ts-ignore: decorator
@inline
function readRest(vectors: usize, i: usize): f32 {
  return load<f32>(vectors + (i + 1) * SHORT_BYTES - 4);
}

/**
 * Adds those of the points [first, last), at most four, that the rows of a span may be near to. `from`, `span`: where
 * it lies in the rows' arrays. Returns the number of candidates that only their margins have let in.
 */
function addHits(scan: Scan, from: usize, span: usize, first: i32, last: i32, terms: usize): i32 {
  const d = scan.columns, k = scan.k, width = scan.width, steps = scan.steps + from, error = distanceError(d);
  let doubtful = 0;
  for (let hit = scan.hits, end = listHits(span, terms, scan.products, steps, steps + 3 * width, hit); hit < end; hit += 8) {
    for (let mask = load<u32>(hit, 4); mask; mask &= mask - 1) {
      const p = <usize>ctz(mask) >> 2, at = load<usize>(hit) + (<usize>(ctz(mask) & 3) << 2);
      const i = load<usize>(scan.open + from + at), point = first + <i32>p, term = terms + (p << 2);
      if (from + at >= <usize>scan.count << 2 || point >= last || (scan.own && load<i32>(scan.own + (i << 2)) == point)) continue;
      const row = locateCandidates(scan.candidates, k, i);
      if (isRuledOut(row.list, k, point)) continue;
      const product = <f32>(load<i32>(scan.products + p * span + at) - load<i32>(term, 48)) * load<f32>(steps + at) * (2 * load<f32>(term));
      const lower = load<f32>(term, 32) - product + load<f32>(steps + 2 * width + at);
      let range: f32 = 2 * (load<f32>(term, 16) + load<f32>(steps + width + at));
      if (scan.slip > 0) range += 4 * readRest(scan.rowVectors, i) * readRest(scan.pointVectors, point);
      const rounding = error * (abs(lower) + range);
      doubtful += <i32>!(lower + range < row.limit);
      if (addCandidate(row, point, lower - rounding, range + 2 * rounding)) {
        measureCandidates(d, scan.rows + i * (<usize>d << 2), scan.points, row, row.end - row.begin >> 1);
      }
      writeLimit(scan, row, from + at);
    }
  }
  return doubtful;
}

/** Compares a block of points with all rows. Returns the number of doubtful candidates. */
function scanBlock(scan: Scan, first: i32, last: i32): i32 {
  const bytes = quantizedBytes(scan.d), used = scan.usedBytes, size = <usize>(last - first + 3 & -4);
  for (let p: usize = 0; p < size; p++) {
    const x = scan.pointVectors + <usize>min(first + <i32>p, last - 1) * (<usize>scan.d << 2);
    quantizeCentred(scan, false, x, scan.vectors + p * bytes, scan.terms + (p >> 2) * TERMS_BYTES + ((p & 3) << 2), 16);
  }
  let doubtful = 0;
  for (let from: usize = 0, most = max<usize>(SPAN_BYTES / used & -16, 16) << 2; from < scan.width; from += most) {
    const span = min(most, scan.width - from), panels = scan.panels + (from >> 2) * used;
    for (let p: usize = 0; p < size; p += 4) {
      const a = scan.vectors + p * bytes, b = a + bytes, c = b + bytes;
      if (scan.usesBytes) multiplyBytePanels(used, a, b, c, c + bytes, <i32>(span >> 5), panels, used << 3, span, scan.products);
      else multiplyPanels(used, a, b, c, c + bytes, <i32>(span >> 5), panels, used << 3, span, scan.products);
      doubtful += addHits(scan, from, span, first + <i32>p, last, scan.terms + (p >> 2) * TERMS_BYTES);
    }
  }
  return doubtful;
}

/** Writes the indices of the rows that need more points, and returns their number. */
function listOpenRows(count: i32, d: i32, rows: usize, points: usize, k: i32, candidates: usize, to: usize): i32 {
  let open = 0;
  for (let i: usize = 0; i < <usize>count; i++, rows += <usize>d << 2) {
    const row = locateCandidates(candidates, k, i);
    // Later points cannot rule out a ball's candidates, so waiting saves nothing.
    if (isBall(row.list, k)) measureCandidates(d, rows, points, row, 0);
    if (!isFinished(row.list, k)) store<usize>(to + (<usize>(open++) << 2), i);
  }
  return open;
}

/** The scan, the centre with a centred vector, a block of points with their terms, and the rows' arrays and panels. */
@binding
export function quantizedWorkBytes(count: i32, d: i32): usize {
  const bytes = quantizedBytes(d), block = <usize>BLOCK_POINTS * (bytes + (TERMS_BYTES >> 2));
  return SCAN_BYTES + 4 * bytes + BYTE_TERMS_BYTES + block + <usize>padToPanels(count) * (40 + bytes);
}

/** The time to measure a candidate, in units of what bytes save on one product. */
// @ts-ignore: decorator
@inline
function countMeasureCost(d: i32): f32 {
  return 64 + <f32>4096 / <f32>d;
}

/** Adds points to the rows' candidates. `basis`: that of the short vectors, or 0. work: `quantizedWorkBytes`. */
export function findByQuantizedProducts(
  count: i32, d: i32, rows: usize, first: i32, last: i32, points: usize, own: usize, k: i32, candidates: usize, work: usize,
  basis: usize, shortRows: usize, shortPoints: usize,
): void {
  const scan = changetype<Scan>(work), values = basis ? SHORT_VALUES : d;
  const bytes = quantizedBytes(values), width = <usize>padToPanels(count) << 2;
  scan.d = values;
  scan.rowVectors = basis ? shortRows : rows;
  scan.pointVectors = basis ? shortPoints : points;
  scan.slip = basis ? changetype<ShortBasis>(basis).slip : 0;
  scan.columns = d;
  scan.k = k;
  scan.rows = rows;
  scan.points = points;
  scan.own = own;
  scan.candidates = candidates;
  scan.centre = work + SCAN_BYTES;
  scan.vectors = scan.centre + 4 * bytes + BYTE_TERMS_BYTES;
  scan.terms = scan.vectors + <usize>BLOCK_POINTS * bytes;
  scan.open = scan.terms + <usize>(BLOCK_POINTS >> 2) * TERMS_BYTES;
  scan.steps = scan.open + width;
  scan.hits = scan.steps + 4 * width;
  scan.products = scan.hits + width;
  scan.panels = scan.products + 4 * width;
  scan.count = listOpenRows(count, d, rows, points, k, candidates, scan.open);
  scan.width = <usize>padToPanels(scan.count) << 2;
  if (first >= last || scan.count == 0) return;
  writeCentre(values, last - first, scan.pointVectors + <usize>first * (<usize>values << 2), scan.centre);
  // The first points meet wide limits, so many of them would be doubtful.
  quantizeRows(scan, !basis && first > 0 && scan.count >= BLOCK_POINTS && hasByteProducts(d));
  for (let saving: f32 = 0; first < last; first += BLOCK_POINTS) {
    const doubtful = scanBlock(scan, first, min(last, first + BLOCK_POINTS));
    saving += <f32>(BLOCK_POINTS * scan.count) - <f32>doubtful * countMeasureCost(d);
    if (scan.usesBytes && saving < 0) quantizeRows(scan, false);
  }
}
