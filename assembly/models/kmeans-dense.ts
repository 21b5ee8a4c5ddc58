// K-means on dense rows. A row's centre is the one with the least ‖s (x − c)‖² in f32, the first of equal ones; s scales
// the columns. Quantized products (kmeans-centres.ts) only choose which of these distances are computed:
//
//   kmeans_assign_dense     The products' error bound rules out centres, so every row gets its nearest one.
//   kmeans_reassign_dense   It skips the rows whose `lead` over their second centre is large. For the others, the
//                           products name one rival, which wins if it is really nearer. So the inertia never rises.
//
//   cache   for each row its ByteTerms, with a step of 0 until it is quantized, and its integers
import { ByteTerms, BYTE_TERMS_BYTES, multiplyBytePanels, quantizeToBytes } from '../linalg/bytes';
import {
  boundProducts, multiplyPanels, normDiscount, padToPanels, productError, quantizationStep, quantize, quantizedBytes,
  sumError,
} from '../linalg/quantized';
import { standardize } from './kmeans-centres';
import { addToCluster, kmeans_compare, measureRow, padRow } from './kmeans-rows';

/** Most rows of a block, and most centres that are multiplied by four of them at once. */
const MAX_BLOCK_ROWS: usize = 128;
const SPAN: i32 = 128;
/** Up to this many centres are cheaper to compare without quantizing the rows. */
@binding const MAX_DIRECT_CENTRES: i32 = 8;
/** Rows that are listed at a time. */
const WINDOW_ROWS: usize = 1024;
/** Its multiples, modulo 2³², spread evenly over any regular subset of the rows. */
@binding const GOLDEN_RATIO: u32 = 0x9e3779b9;

/** The rows and centres of a search. A row's position is 4 · its index. */
@unmanaged
class Search {
  /** The rows: see kmeans_assign_dense. */
  storage: i32;
  directory: usize;
  d: i32;
  scale: f32;
  rowNorms: usize;
  cache: usize;
  near: usize;
  lead: usize;
  nearest: usize;
  bytes: usize;
  K: i32;
  /** Index of the first centre in `nearest`. */
  offset: i32;
  isExact: i32;
  /** The parts of the packed centres. */
  largest: ByteTerms;
  norms: usize;
  steps: usize;
  panels: usize;
  centres: usize;
  scales: usize;
  /** Work memory: a padded row, the positions of a window's rows and their former centres, products, and a block. */
  scratch: usize;
  list: usize;
  products: usize;
  block: usize;
}
const SEARCH_BYTES: usize = 96;
/** The products of four rows with SPAN centres, and padding. */
const PRODUCTS_BYTES: usize = (<usize>SPAN << 4) + 80;

/** A row of a block. Without a cache, it is followed by its entry. */
@unmanaged
class Row {
  norm: f32;
  /** Squared distance to the nearest centre so far, and its index; −1 if there is none. */
  near: f32;
  nearest: i32;
  doubleStep: f32;
  /** What is added to the row's integer products. In an exact search, that makes them upper bounds. */
  error: f32;
  /** About the squared distance to the nearest of the other centres, and its index if it seems to be nearer. */
  second: f32;
  rival: i32;
  at: usize;
  vector: usize;
}
const ROW_BYTES: usize = 48;

/** Bytes of a row in the cache. */
// @ts-ignore: decorator
@binding
@inline
function cachedRowBytes(d: i32): usize {
  return BYTE_TERMS_BYTES + quantizedBytes(d);
}

// @ts-ignore: decorator
@binding
@inline
function countBlockBytes(d: i32): usize {
  return (d > 256 ? MAX_BLOCK_ROWS >> 2 : MAX_BLOCK_ROWS) * (ROW_BYTES + cachedRowBytes(d));
}

@binding
function assignWorkBytes(d: i32): usize {
  return SEARCH_BYTES + 2 * quantizedBytes(d) + 8 * WINDOW_ROWS + PRODUCTS_BYTES + countBlockBytes(d);
}

/** ‖s (x − c)‖² for the row at a position and centre k. */
// @ts-ignore: decorator
@inline
function measure(search: Search, at: usize, k: i32): f32 {
  const centre = search.centres + <usize>k * 2 * search.bytes, x = load<usize>(search.directory + (at << 2));
  return measureRow(search.storage, search.d, search.scale, search.scales, x, centre, search.scratch);
}

/** Compares centre k with the row's nearest centre so far. The farther of the two may become the second. */
function tryCentre(search: Search, row: Row, k: i32): void {
  const index = search.offset + k;
  if (index == row.nearest || k >= search.K) return;
  let distance = measure(search, row.at, k);
  if (distance < row.near || (distance == row.near && index < row.nearest)) {
    const previous = row.near;
    row.near = distance;
    row.nearest = index;
    distance = previous;
  }
  if (distance < row.second) row.second = distance;
}

/** The address of the first f32 in [from, end) that equals `value`, or `end`. */
// @ts-ignore: decorator
@inline
function findValue(value: f32, from: usize, end: usize): usize {
  for (; from < end; from += 16) {
    const lanes = i32x4.bitmask(f32x4.eq(v128.load(from), f32x4.splat(value)));
    if (lanes) return from + (<usize>ctz(lanes) << 2);
  }
  return end;
}

/**
 * Tries the centres from `first` on whose lower bounds in [from, end) allow them to be the nearest, beginning with the
 * one whose bound is `least`. Returns the least bound of the others. All bounds lack the row's norm.
 */
function tryCandidates(search: Search, row: Row, first: i32, least: f32, from: usize, end: usize): f32 {
  const likeliest = findValue(least, from, end);
  if (likeliest < end) tryCentre(search, row, first + <i32>(likeliest - from >> 2));
  store<f32>(likeliest, Infinity);
  let rest = f32x4.splat(Infinity);
  for (let at = from; at < end; at += 16) {
    for (let lanes = i32x4.bitmask(f32x4.le(v128.load(at), f32x4.splat(row.near - row.norm))); lanes; lanes &= lanes - 1) {
      const cell = at + (<usize>ctz(lanes) << 2);
      tryCentre(search, row, first + <i32>(cell - from >> 2));
      store<f32>(cell, Infinity);
    }
    rest = f32x4.pmin(rest, v128.load(at));
  }
  rest = f32x4.pmin(rest, v128.shuffle<f32>(rest, rest, 2, 3, 0, 1));
  return f32x4.extract_lane(f32x4.pmin(rest, v128.shuffle<f32>(rest, rest, 1, 0, 3, 2)), 0);
}

/**
 * Replaces a row's products with the centres from `first` on by squared distances, without the row's norm: lower bounds
 * in an exact search, else estimates. Returns their minima, lane by lane. That of the row's own centre is left out.
 */
// @ts-ignore: decorator
@inline
function convertProducts(search: Search, row: Row, first: i32, width: usize, out: usize): v128 {
  const norms = search.norms + (<usize>first << 2), steps = search.steps + (<usize>first << 2);
  const own = min(<usize>(row.nearest - search.offset - first) << 2, width);
  if (!search.isExact && own < width) {
    row.near = row.norm + load<f32>(norms + own) - (<f32>load<i32>(out + own) + row.error) * load<f32>(steps + own) * row.doubleStep;
  }
  // The lowest product makes the own centre the farthest. The cell after the products takes the write if the centre is
  // not among them, which is faster than a branch.
  store<i32>(out + own, i32.MIN_VALUE);
  const factor = f32x4.splat(row.doubleStep), errors = f32x4.splat(row.error);
  let minima = f32x4.splat(f32.MAX_VALUE), at: usize = 0;
  do {
    const lowProducts = f32x4.mul(f32x4.mul(boundProducts(out + at, errors), v128.load(steps + at)), factor);
    const highProducts = f32x4.mul(f32x4.mul(boundProducts(out + at + 16, errors), v128.load(steps + at, 16)), factor);
    const low = f32x4.sub(v128.load(norms + at), lowProducts), high = f32x4.sub(v128.load(norms + at, 16), highProducts);
    v128.store(out + at, low);
    v128.store(out + at, high, 16);
    minima = f32x4.pmin(minima, f32x4.pmin(low, high));
  } while ((at += 32) < width);
  return minima;
}

/** Lane i of the result is the minimum of the lanes of argument i. */
// @ts-ignore: decorator
@inline
function minima4(a: v128, b: v128, c: v128, d: v128): v128 {
  const ab = f32x4.pmin(v128.shuffle<f32>(a, b, 0, 4, 1, 5), v128.shuffle<f32>(a, b, 2, 6, 3, 7));
  const cd = f32x4.pmin(v128.shuffle<f32>(c, d, 0, 4, 1, 5), v128.shuffle<f32>(c, d, 2, 6, 3, 7));
  return f32x4.pmin(v128.shuffle<f32>(ab, cd, 0, 1, 4, 5), v128.shuffle<f32>(ab, cd, 2, 3, 6, 7));
}

/** Searches up to SPAN centres from `first` on for the rows of the block, four rows at a time. */
function searchSpan(search: Search, end: usize, first: i32): void {
  const usesBytes = search.largest.length != 0, bytes = search.bytes >> <usize>usesBytes, panels = min(SPAN, search.K - first) + 7 >> 3;
  const width = <usize>panels << 5, stride = width + 16, out = search.products, minima = out + 4 * stride;
  const span = search.panels + <usize>first * bytes, step = ROW_BYTES + cachedRowBytes(search.d), last = end - step;
  for (let top = search.block; top < end; top += 4 * step) {
    const a = changetype<Row>(top), b = changetype<Row>(min(top + step, last));
    const c = changetype<Row>(min(top + 2 * step, last)), d = changetype<Row>(min(top + 3 * step, last));
    if (usesBytes) multiplyBytePanels(bytes, a.vector, b.vector, c.vector, d.vector, panels, span, bytes << 3, stride, out);
    else multiplyPanels(bytes, a.vector, b.vector, c.vector, d.vector, panels, span, bytes << 3, stride, out);
    v128.store(minima, minima4(
      convertProducts(search, a, first, width, out), convertProducts(search, b, first, width, out + stride),
      convertProducts(search, c, first, width, out + 2 * stride), convertProducts(search, d, first, width, out + 3 * stride),
    ));
    for (let i: usize = 0; i < 4 && top + i * step < end; i++) {
      const row = changetype<Row>(top + i * step), from = out + i * stride;
      let least = load<f32>(minima + (i << 2));
      if (least <= row.near - row.norm) {
        if (search.isExact) least = tryCandidates(search, row, first, least, from, from + width);
        else if (least + row.norm < row.second) row.rival = first + <i32>(findValue(least, from, from + width) - from >> 2);
      }
      row.second = f32x4.extract_lane(f32x4.pmin(f32x4.splat(row.second), f32x4.splat(least + row.norm)), 0);
    }
  }
}

function quantizeRow(search: Search, row: Row, norm: f32, terms: ByteTerms): void {
  const bytes = search.bytes, x = search.scratch;
  padRow(search.storage, search.d, search.scale, load<usize>(search.directory + (row.at << 2)), x);
  standardize(bytes, search.scales, x, x);
  if (search.largest.length != 0) return quantizeToBytes(bytes, 0, x, row.vector, terms);
  v128.store(changetype<usize>(terms), i32x4.splat(0));
  terms.step = quantizationStep(norm);
  quantize(bytes, terms.step, x, row.vector);
}

/** Makes `row` the one at a position, quantized like the centres. */
// @ts-ignore: decorator
@inline
function openRow(search: Search, row: Row, at: usize): void {
  const bytes = search.bytes, largest = search.largest, usesBytes = largest.length != 0;
  const entry = search.cache ? search.cache + (at >> 2) * (BYTE_TERMS_BYTES + bytes) : changetype<usize>(row) + ROW_BYTES;
  const terms = changetype<ByteTerms>(entry), norm = <f32>load<f64>(search.rowNorms + (at << 1));
  row.at = at;
  row.vector = entry + BYTE_TERMS_BYTES;
  if (!search.cache || terms.step == 0 || (terms.length != 0) != usesBytes) quantizeRow(search, row, norm, terms);
  row.error = -<f32>terms.excess;
  if (search.isExact) {
    const byteError = terms.error * largest.length + terms.length * (largest.error + sumError(bytes) * largest.length);
    row.error += usesBytes ? byteError : productError(bytes);
  }
  row.norm = normDiscount(bytes) * norm;
  row.doubleStep = 2 * terms.step;
  row.nearest = search.offset > 0 || !search.isExact ? load<i32>(search.nearest + at) : -1;
  row.near = search.offset > 0 ? load<f32>(search.near + at) : f32.MAX_VALUE;
  row.second = f32.MAX_VALUE;
  row.rival = search.K;
}

// @ts-ignore: decorator
@inline
function closeRow(search: Search, row: Row): void {
  if (!search.isExact && row.second < row.near && row.rival < search.K) {
    row.near = measure(search, row.at, row.nearest);
    row.second = f32.MAX_VALUE;
    tryCentre(search, row, row.rival);
  }
  store<f32>(search.near + row.at, row.near);
  store<f32>(search.lead + row.at, row.second - row.near);
  store<i32>(search.nearest + row.at, max(row.nearest, 0));
}

/** Searches the rows whose positions the list has, up to `end`. */
function searchRows(search: Search, end: usize): void {
  const block = search.block, step = ROW_BYTES + cachedRowBytes(search.d), blockEnd = block + countBlockBytes(search.d);
  if (search.K <= MAX_DIRECT_CENTRES) {
    return kmeans_compare(
      search.storage, search.list, end, search.directory, search.d, search.scale, search.K, search.centres, search.offset,
      search.near, search.lead, search.nearest, block,
    );
  }
  for (let next = search.list; next < end; ) {
    let free = block;
    for (; next < end && free < blockEnd; next += 4, free += step) openRow(search, changetype<Row>(free), load<usize>(next));
    for (let first = 0; first < search.K; first += SPAN) searchSpan(search, free, first);
    for (let row = block; row < free; row += step) closeRow(search, changetype<Row>(row));
  }
}

/** Lays out an exact search at the start of `work`. */
function createSearch(
  storage: i32, directory: usize, d: i32, scale: f32, K: i32, packed: usize, norms: usize, cache: usize, near: usize,
  lead: usize, nearest: usize, work: usize,
): Search {
  const search = changetype<Search>(work), bytes = quantizedBytes(d), width = <usize>padToPanels(K) << 2;
  search.storage = storage;
  search.directory = directory;
  search.d = d;
  search.scale = scale;
  search.rowNorms = norms;
  search.cache = cache;
  search.near = near;
  search.lead = lead;
  search.nearest = nearest;
  search.bytes = bytes;
  search.K = K;
  search.offset = 0;
  search.isExact = 1;
  search.largest = changetype<ByteTerms>(packed);
  search.norms = packed + BYTE_TERMS_BYTES;
  search.steps = search.norms + width;
  search.panels = search.steps + width;
  search.centres = search.panels + (width >> 2) * bytes;
  search.scales = search.centres + <usize>K * 2 * bytes;
  search.scratch = work + SEARCH_BYTES;
  search.list = search.scratch + 2 * bytes;
  search.products = search.list + 8 * WINDOW_ROWS;
  search.block = search.products + PRODUCTS_BYTES;
  return search;
}

/**
 * Like kmeans_assign, for dense rows and the centres of kmeans_pack.
 *
 *   norms   ‖s (x − m)‖², f64
 *   cache   `cachedRowBytes` for each row, which begin as zeros; or 0
 *   sample  the share of the rows that take part, chosen by their numbers; `row` is that of the first
 *   lead    gets about how much farther each row's second centre is, in squared distance (f32)
 *   work    `assignWorkBytes`
 */
export function kmeans_assign_dense(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, packed: usize, norms: usize, cache: usize,
  weights: usize, row: u32, sample: f64, first: i32, near: usize, lead: usize, nearest: usize, sums: usize, work: usize,
): void {
  const search = createSearch(storage, directory, d, scale, K, packed, norms, cache, near, lead, nearest, work), end = <usize>count << 2;
  const limit = <u32>(sample * <f64>u32.MAX_VALUE);
  search.offset = max(first, 0);
  for (let at: usize = 0; at < end; ) {
    let list = search.list;
    for (const last = min(end, at + (WINDOW_ROWS << 2)); at < last; at += 4, row++) {
      store<f32>(lead + at, Infinity);
      store<usize>(list, at);
      list += <usize>(row * GOLDEN_RATIO <= limit) << 2;
    }
    searchRows(search, list);
    for (let entry = search.list; entry < list; entry += 4) {
      const i = load<usize>(entry), weight: f64 = weights ? load<f64>(weights + (i << 1)) : 1;
      store<f64>(sums, load<f64>(sums) + <f64>load<f32>(near + i) * weight);
      if (first < 0) addToCluster(storage, d, scale, load<usize>(directory + (i << 2)), weight, load<usize>(nearest + i), sums + 8);
    }
  }
}

/** Lowers four leads. Returns lanes of ones for those that are not used up. */
// @ts-ignore: decorator
@inline
function lowerLeads(decays: v128, leads: usize): v128 {
  const left = f32x4.sub(v128.load(leads), decays);
  v128.store(leads, left);
  return f32x4.gt(left, f32x4.splat(0));
}

/** Lowers the leads at the positions [at, last), and lists those that are used up. Returns the end of the list. */
function listDueRows(decay: f32, lead: usize, at: usize, last: usize, list: usize): usize {
  for (const decays = f32x4.splat(decay); at + 64 <= last; at += 64) {
    const low = i16x8.narrow_i32x4_s(lowerLeads(decays, lead + at), lowerLeads(decays, lead + at + 16));
    const high = i16x8.narrow_i32x4_s(lowerLeads(decays, lead + at + 32), lowerLeads(decays, lead + at + 48));
    for (let due = i8x16.bitmask(i8x16.narrow_i16x8_s(low, high)) ^ 0xffff; due; due &= due - 1, list += 4) {
      store<usize>(list, at + (<usize>ctz(due) << 2));
    }
  }
  for (; at < last; at += 4) {
    const left = load<f32>(lead + at) - decay;
    store<f32>(lead + at, left);
    store<usize>(list, at);
    list += <usize>!(left > 0) << 2;
  }
  return list;
}

/**
 * Lowers each row's `lead` by `decay`, and searches those that have none left. `sums` gets the changes by the rows that
 * move: of the inertia, and of each centre's sums. One more f64 gets the weight of these rows. `near` becomes invalid.
 */
export function kmeans_reassign_dense(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, packed: usize, norms: usize, cache: usize,
  weights: usize, decay: f32, near: usize, lead: usize, nearest: usize, sums: usize, work: usize,
): void {
  const search = createSearch(storage, directory, d, scale, K, packed, norms, cache, near, lead, nearest, work), end = <usize>count << 2;
  const window = WINDOW_ROWS << 2, moved = sums + (<usize>(1 + K * (d + 1)) << 3);
  search.isExact = 0;
  for (let next: usize = 0; next < end; ) {
    const last = min(end, next + window), list = listDueRows(decay, lead, next, last, search.list);
    next = last;
    for (let due = search.list; due < list; due += 4) store<i32>(due + window, load<i32>(nearest + load<usize>(due)));
    searchRows(search, list);
    for (let due = search.list; due < list; due += 4) {
      const at = load<usize>(due), former = due + window;
      if (load<i32>(nearest + at) == load<i32>(former)) continue;
      const weight: f64 = weights ? load<f64>(weights + (at << 1)) : 1;
      store<f64>(sums, load<f64>(sums) + weight * (<f64>load<f32>(near + at) - <f64>measure(search, at, load<i32>(former))));
      store<f64>(moved, load<f64>(moved) + weight);
      addToCluster(storage, d, scale, load<usize>(directory + (at << 2)), -weight, load<usize>(former), sums + 8);
      addToCluster(storage, d, scale, load<usize>(directory + (at << 2)), weight, load<usize>(nearest + at), sums + 8);
    }
  }
}
