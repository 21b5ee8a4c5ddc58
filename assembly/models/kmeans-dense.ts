// K-means on dense rows. A row's centre is the one with the least ‖s (x − c)‖² in f32, the first of equal ones; s scales
// the columns. Two filters skip nearly all of these distances, and neither changes the result:
//
//   bounds     Centres form groups. Each row keeps a lower bound for its distance to each group, which falls by the
//              distance that the group's centres move (Yinyang k-means, Ding et al. 2015)
//   products   For the remaining groups, quantized products (../linalg/quantized.ts) give a lower bound for each centre.
//              Their error grows with the norms, so they subtract the data's mean m. Distances do not: outliers can
//              move m so far that x − m loses the digits of x
//
//   packed centres   norms, steps (f32 for each centre, padded to 8) │ drifts (f32 for each group) │ panels │ c │ s │ m
import { STORAGE_F32 } from '../data';
import {
  boundProducts, multiplyPanels, normDiscount, paddedDistance, paddedNorm, productError,
  quantizationStep, quantize, quantizedBytes, storeInPanels, sumError, padToPanels,
} from '../linalg/quantized';
import { kmeans_compare, kmeans_measure, kmeans_sum_dense, padRow } from './kmeans-rows';

/** Most groups of centres, and most rows of a block. */
@binding const MAX_GROUPS: usize = 64;
const MAX_BLOCK_ROWS: usize = 128;
/** Most centres that are multiplied by four rows at once. */
const SPAN: i32 = 128;
/** Up to this many centres are cheaper to compare without quantizing the rows. */
@binding const MAX_DIRECT_CENTRES: i32 = 8;
/** Covers the rounding when a bound is lowered. */
const BOUND_DISCOUNT: f32 = 0.9999995;

/** Number of centres in a group: whole panels. */
// @ts-ignore: decorator
@inline
function countGroupCentres(K: i32, groups: i32): i32 {
  return ((K + 7 >> 3) + groups - 1) / groups << 3;
}

/** Writes s (x − m). All vectors are padded, and m follows s. */
function standardize(bytes: usize, s: usize, x: usize, to: usize): void {
  for (let m = s + 2 * bytes, end = m; s < end; s += 32, m += 32, x += 32, to += 32) {
    v128.store(to, f32x4.mul(f32x4.sub(v128.load(x), v128.load(m)), v128.load(s)));
    v128.store(to, f32x4.mul(f32x4.sub(v128.load(x, 16), v128.load(m, 16)), v128.load(s, 16)), 16);
  }
}

@binding
function packedCentreBytes(K: i32, d: i32): usize {
  const bytes = quantizedBytes(d);
  return <usize>padToPanels(K) * (8 + bytes) + 4 * MAX_GROUPS + <usize>(K + 2) * 2 * bytes;
}

/**
 * Packs K centres of d f32 for kmeans_assign_dense. If `hasPrevious`, `packed` holds the centres of the previous pass,
 * and gets the largest distance that a centre of each group has moved. work: 6 (d + 8) bytes.
 */
export function kmeans_pack(
  K: i32, d: i32, groups: i32, hasPrevious: i32, s: usize, m: usize, centres: usize, packed: usize, work: usize,
): void {
  const bytes = quantizedBytes(d), width = <usize>(K + 7 & -8) << 2, groupSize = countGroupCentres(K, groups);
  const steps = packed + width, drifts = steps + width, panels = drifts + (MAX_GROUPS << 2), vector = work + 2 * bytes;
  memory.fill(steps, 0, panels + (width >> 2) * bytes - steps);
  for (let at = packed; at < steps; at += 4) store<f32>(at, Infinity);
  const copies = panels + (width >> 2) * bytes, scales = copies + <usize>K * 2 * bytes;
  padRow(STORAGE_F32, d, 1, s, scales);
  padRow(STORAGE_F32, d, 1, m, scales + 2 * bytes);
  for (let k = 0, c = copies; k < K; k++, c += 2 * bytes, centres += <usize>d << 2) {
    padRow(STORAGE_F32, d, 1, centres, work);
    if (hasPrevious) {
      const drift = drifts + (<usize>(k / groupSize) << 2);
      store<f32>(drift, max(load<f32>(drift), sqrt(paddedDistance(bytes, scales, work, c)) * (1 + sumError(bytes))));
    }
    memory.copy(c, work, 2 * bytes);
    standardize(bytes, scales, c, work);
    const norm = paddedNorm(bytes, work), step = quantizationStep(norm);
    store<f32>(packed + (<usize>k << 2), normDiscount(bytes) * norm);
    store<f32>(steps + (<usize>k << 2), step);
    quantize(bytes, step, work, vector);
    storeInPanels(bytes, vector, k, panels);
  }
}

/** The centres of a search, and the block of rows that wait for their products. */
@unmanaged
class Search {
  bytes: usize;
  K: i32;
  groups: i32;
  groupSize: i32;
  /** Index of the first centre in `nearest`. */
  offset: i32;
  error: f32;
  /** Turns the root of a squared distance into a lower bound for the true distance. */
  discount: f32;
  norms: usize;
  steps: usize;
  panels: usize;
  centres: usize;
  scales: usize;
  /** Scratch for a standardized row. */
  standardized: usize;
  /** Addresses of the block's rows that each group must search: MAX_BLOCK_ROWS for each group, and their ends. */
  lists: usize;
  listEnds: usize;
  products: usize;
}
const SEARCH_BYTES: usize = 64;

/** A row of a block. It is followed by the quantized row, and by the padded row. */
@unmanaged
class Row {
  norm: f32;
  /** Squared distance to the nearest centre so far, and its index; −1 if there is none. */
  near: f32;
  nearest: i32;
  doubleStep: f32;
  bounds: usize;
  /** Index among the call's rows, times 4. */
  at: usize;
}
const ROW_BYTES: usize = 32;
/** The products of four rows with SPAN centres, and padding. */
const PRODUCTS_BYTES: usize = (<usize>SPAN << 4) + 80;

// @ts-ignore: decorator
@binding
@inline
function countBlockRows(bytes: usize): usize {
  return bytes > 512 ? MAX_BLOCK_ROWS >> 2 : MAX_BLOCK_ROWS;
}

// @ts-ignore: decorator
@inline
function locateQuantizedRow(row: Row): usize {
  return changetype<usize>(row) + ROW_BYTES;
}

/** Turns squared distances into lower bounds for the distances. */
// @ts-ignore: decorator
@inline
function toBounds(search: Search, squares: v128): v128 {
  return f32x4.mul(f32x4.sqrt(f32x4.pmax(f32x4.splat(0), squares)), f32x4.splat(search.discount));
}

// @ts-ignore: decorator
@inline
function lowerCell(cell: usize, bound: v128): void {
  v128.store32_lane(cell, f32x4.pmin(bound, v128.load32_zero(cell)), 0);
}

// @ts-ignore: decorator
@inline
function lowerBound(search: Search, row: Row, group: i32, square: f32): void {
  lowerCell(row.bounds + (<usize>group << 2), toBounds(search, f32x4.splat(square)));
}

/** Compares centre k with the row's nearest centre so far. The farther of the two lowers the bound of its group. */
function tryCentre(search: Search, row: Row, k: i32): void {
  const bytes = search.bytes, index = search.offset + k;
  if (index == row.nearest || k >= search.K) return;
  let other = index, distance = paddedDistance(bytes, search.scales, locateQuantizedRow(row) + bytes, search.centres + <usize>k * 2 * bytes);
  if (distance < row.near || (distance == row.near && index < row.nearest)) {
    const previous = row.near;
    other = row.nearest;
    row.near = distance;
    row.nearest = index;
    distance = previous;
  }
  if (other >= search.offset) lowerBound(search, row, (other - search.offset) / search.groupSize, distance);
}

// @ts-ignore: decorator
@inline
function minLane(x: v128): f32 {
  const pairs = f32x4.pmin(x, v128.shuffle<f32>(x, x, 2, 3, 0, 1));
  return f32x4.extract_lane(f32x4.pmin(pairs, v128.shuffle<f32>(pairs, pairs, 1, 0, 3, 2)), 0);
}

/**
 * Tries the centres from `first` on whose lower bounds in [from, end) allow them to be the nearest, beginning with the
 * one whose bound is `least`. Returns the least bound of the others. All bounds lack the row's norm.
 */
function tryCandidates(search: Search, row: Row, first: i32, least: f32, from: usize, end: usize): f32 {
  for (let at = from; at < end; at += 16) {
    const lanes = i32x4.bitmask(f32x4.eq(v128.load(at), f32x4.splat(least)));
    if (!lanes) continue;
    const cell = at + (<usize>ctz(lanes) << 2);
    tryCentre(search, row, first + <i32>(cell - from >> 2));
    store<f32>(cell, Infinity);
    break;
  }
  let rest = f32x4.splat(Infinity);
  for (let at = from; at < end; at += 16) {
    for (let lanes = i32x4.bitmask(f32x4.le(v128.load(at), f32x4.splat(row.near - row.norm))); lanes; lanes &= lanes - 1) {
      const cell = at + (<usize>ctz(lanes) << 2);
      tryCentre(search, row, first + <i32>(cell - from >> 2));
      store<f32>(cell, Infinity);
    }
    rest = f32x4.pmin(rest, v128.load(at));
  }
  return minLane(rest);
}

/**
 * Replaces a row's products with the centres from `first` on by lower bounds for the squared distances, without the
 * row's norm. Returns their minima, lane by lane.
 */
// @ts-ignore: decorator
@inline
function boundDistances(row: Row, first: i32, errors: v128, norms: usize, steps: usize, width: usize, out: usize): v128 {
  // The distance to the row's own centre is known. The lowest product keeps it from being a candidate. The cell after
  // the products takes the write if the centre is not among them, which is faster than a branch.
  store<i32>(out + min(<usize>(row.nearest - first) << 2, width), i32.MIN_VALUE);
  const factor = v128.load32_splat(changetype<usize>(row), offsetof<Row>('doubleStep'));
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

/** Searches the centres [first, first + 8 · panels) of a group for the rows in its list, four rows at a time. */
function searchSpan(search: Search, group: i32, first: i32, panels: i32): void {
  const bytes = search.bytes, width = <usize>panels << 5, stride = width + 16, out = search.products;
  const norms = search.norms + (<usize>first << 2), steps = search.steps + (<usize>first << 2), cell = <usize>group << 2;
  const end = load<usize>(search.listEnds + cell), last = end - 4, index = search.offset + first;
  for (let list = search.lists + cell * MAX_BLOCK_ROWS; list < end; list += 16) {
    const a = load<Row>(list), b = load<Row>(min(list + 4, last));
    const c = load<Row>(min(list + 8, last)), d = load<Row>(min(list + 12, last));
    const span = search.panels + <usize>first * bytes;
    multiplyPanels(bytes, locateQuantizedRow(a), locateQuantizedRow(b), locateQuantizedRow(c), locateQuantizedRow(d), panels, span, bytes << 3, stride, out);
    const errors = f32x4.splat(search.error);
    const least = minima4(
      boundDistances(a, index, errors, norms, steps, width, out),
      boundDistances(b, index, errors, norms, steps, width, out + stride),
      boundDistances(c, index, errors, norms, steps, width, out + 2 * stride),
      boundDistances(d, index, errors, norms, steps, width, out + 3 * stride),
    );
    // A row begins with its norm and its distance.
    const ab = v128.load_lane<u64>(changetype<usize>(b), v128.load64_zero(changetype<usize>(a)), 1);
    const cd = v128.load_lane<u64>(changetype<usize>(d), v128.load64_zero(changetype<usize>(c)), 1);
    const rowNorms = v128.shuffle<f32>(ab, cd, 0, 2, 4, 6), nears = v128.shuffle<f32>(ab, cd, 1, 3, 5, 7);
    if (v128.any_true(f32x4.le(least, f32x4.sub(nears, rowNorms)))) {
      const minima = out + 4 * stride;
      v128.store(minima, least);
      for (let at: usize = 0; at < min<usize>(16, end - list); at += 4) {
        const row = load<Row>(list + at), from = out + (at >> 2) * stride;
        let rest = load<f32>(minima + at);
        if (rest <= row.near - row.norm) rest = tryCandidates(search, row, first, rest, from, from + width);
        lowerBound(search, row, group, rest + row.norm);
      }
      continue;
    }
    const bounds = toBounds(search, f32x4.add(least, rowNorms));
    lowerCell(a.bounds + cell, bounds);
    lowerCell(b.bounds + cell, v128.shuffle<f32>(bounds, bounds, 1, 1, 1, 1));
    lowerCell(c.bounds + cell, v128.shuffle<f32>(bounds, bounds, 2, 2, 2, 2));
    lowerCell(d.bounds + cell, v128.shuffle<f32>(bounds, bounds, 3, 3, 3, 3));
  }
}

/** Searches each group for the rows in its list, and empties the lists. */
function searchGroups(search: Search): void {
  for (let group = 0; group < search.groups; group++) {
    const last = min(search.K, (group + 1) * search.groupSize);
    for (let first = group * search.groupSize; first < last; first += SPAN) {
      searchSpan(search, group, first, min(SPAN, last - first) + 7 >> 3);
    }
    store<usize>(search.listEnds + (<usize>group << 2), search.lists + (<usize>group * MAX_BLOCK_ROWS << 2));
  }
}

/** Lowers a row's bounds by the groups' drifts. Returns a bit for each group that may have a nearer centre. */
function selectGroups(search: Search, row: Row, drifts: usize): u64 {
  const reach = sqrt(row.near) / search.discount, bounds = row.bounds, end = <usize>search.groups << 2;
  const reaches = f32x4.splat(reach), discounts = f32x4.splat(BOUND_DISCOUNT);
  let selected: u64 = 0, at: usize = 0;
  for (; at + 16 <= end; at += 16) {
    const lowered = f32x4.mul(f32x4.sub(v128.load(bounds + at), v128.load(drifts + at)), discounts);
    v128.store(bounds + at, lowered);
    selected |= <u64>(15 ^ i32x4.bitmask(f32x4.gt(lowered, reaches))) << <u64>(at >> 2);
  }
  for (; at < end; at += 4) {
    const lowered = (load<f32>(bounds + at) - load<f32>(drifts + at)) * BOUND_DISCOUNT;
    store<f32>(bounds + at, lowered);
    selected |= <u64>!(lowered > reach) << <u64>(at >> 2);
  }
  return selected;
}

/** Quantizes a row, and appends it to the lists of the selected groups, whose bounds are then computed anew. */
function enlistRow(search: Search, row: Row, norm: f32, selected: u64): void {
  const bytes = search.bytes, step = quantizationStep(norm);
  row.norm = normDiscount(bytes) * norm;
  row.doubleStep = 2 * step;
  standardize(bytes, search.scales, locateQuantizedRow(row) + bytes, search.standardized);
  quantize(bytes, step, search.standardized, locateQuantizedRow(row));
  for (; selected; selected &= selected - 1) {
    const at = <usize>ctz(selected) << 2, end = load<usize>(search.listEnds + at);
    store<Row>(end, row);
    store<usize>(search.listEnds + at, end + 4);
    store<f32>(row.bounds + at, f32.MAX_VALUE);
  }
}

/** Lays out a search at the start of `work`. The block's rows follow its products. */
function createSearch(K: i32, d: i32, groups: i32, first: i32, packed: usize, work: usize): Search {
  const search = changetype<Search>(work), bytes = quantizedBytes(d), width = <usize>(K + 7 & -8) << 2;
  search.bytes = bytes;
  search.K = K;
  search.groups = groups;
  search.groupSize = countGroupCentres(K, groups);
  search.offset = max(first, 0);
  search.error = productError(bytes);
  search.discount = 1 - sumError(bytes);
  search.norms = packed;
  search.steps = packed + width;
  search.panels = packed + 2 * width + (MAX_GROUPS << 2);
  search.centres = search.panels + (width >> 2) * bytes;
  search.scales = search.centres + <usize>K * 2 * bytes;
  search.standardized = work + SEARCH_BYTES;
  search.listEnds = search.standardized + 2 * bytes;
  search.lists = search.listEnds + (MAX_GROUPS << 2);
  search.products = search.lists + (MAX_GROUPS * MAX_BLOCK_ROWS << 2);
  for (let group: usize = 0; group < <usize>groups; group++) {
    store<usize>(search.listEnds + (group << 2), search.lists + (group * MAX_BLOCK_ROWS << 2));
  }
  return search;
}

// @ts-ignore: decorator
@inline
function storeResult(row: Row, near: usize, nearest: usize): void {
  store<f32>(near + row.at, row.near);
  store<i32>(nearest + row.at, max(row.nearest, 0));
}

/** Lowers the only bound of the rows [at, end), and lists those that may have a nearer centre. Returns the list's end. */
function listUncertainRows(search: Search, at: usize, end: usize, hasBounds: i32, near: usize, lower: usize): usize {
  const drift = load<f32>(search.panels - (MAX_GROUPS << 2)), discount = search.discount;
  let list = search.lists;
  for (; at < end; at += 4) {
    const lowered: f32 = hasBounds ? (load<f32>(lower + at) - drift) * BOUND_DISCOUNT : 0, reach = lowered * discount;
    store<f32>(lower + at, lowered);
    store<usize>(list, at);
    list += <usize>!(reach * abs(reach) > abs(load<f32>(near + at))) << 2;
  }
  return list;
}

/** The search with its standardized row and its lists, the products, and a block of rows. */
@binding
function assignWorkBytes(d: i32): usize {
  const bytes = quantizedBytes(d), lists = 4 * MAX_GROUPS * (1 + MAX_BLOCK_ROWS);
  return SEARCH_BYTES + 2 * bytes + lists + PRODUCTS_BYTES + countBlockRows(bytes) * (ROW_BYTES + 3 * bytes);
}

/**
 * Like kmeans_assign, for dense rows and the centres of kmeans_pack.
 *
 *   norms       ‖s (x − m)‖², f64
 *   lower       `groups` f32 for each row: lower bounds for the distance to each group's centres, except the nearest
 *   hasBounds   1 if `lower` and `nearest` are those of the previous centres
 *   work        `assignWorkBytes`
 */
export function kmeans_assign_dense(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, groups: i32, packed: usize,
  norms: usize, weights: usize, first: i32, hasBounds: i32, near: usize, lower: usize, nearest: usize, sums: usize,
  work: usize,
): void {
  const search = createSearch(K, d, groups, first, packed, work), bytes = search.bytes, end = <usize>count << 2;
  const block = search.products + PRODUCTS_BYTES, stride = ROW_BYTES + 3 * bytes;
  const blockEnd = block + stride * countBlockRows(bytes);
  const drifts = search.panels - (MAX_GROUPS << 2);
  if (hasBounds) kmeans_measure(storage, count, directory, d, scale, search.scales, search.centres, nearest, near, block);
  for (let at: usize = 0; at < end; ) {
    if (K <= MAX_DIRECT_CENTRES) {
      const last = min(end, at + (MAX_GROUPS * MAX_BLOCK_ROWS << 2)), listEnd = listUncertainRows(search, at, last, hasBounds, near, lower);
      kmeans_compare(storage, search.lists, listEnd, directory, d, scale, K, search.centres, first, search.discount, near, lower, nearest, block);
      at = last;
      continue;
    }
    let free = block;
    for (; at < end && free < blockEnd; at += 4) {
      const row = changetype<Row>(free), isAssigned = hasBounds != 0 || first > 0;
      row.at = at;
      row.bounds = lower + at * <usize>groups;
      row.nearest = isAssigned ? load<i32>(nearest + at) : -1;
      row.near = isAssigned ? load<f32>(near + at) : f32.MAX_VALUE;
      const selected = hasBounds ? selectGroups(search, row, drifts) : u64.MAX_VALUE >> <u64>(64 - groups);
      if (!selected) continue;
      padRow(storage, d, scale, load<usize>(directory + (at << 2)), locateQuantizedRow(row) + bytes);
      enlistRow(search, row, <f32>load<f64>(norms + (at << 1)), selected);
      free += stride;
    }
    searchGroups(search);
    for (let row = block; row < free; row += stride) storeResult(changetype<Row>(row), near, nearest);
  }
  let inertia = load<f64>(sums);
  for (let at: usize = 0; at < end; at += 4) inertia += <f64>load<f32>(near + at) * (weights ? load<f64>(weights + (at << 1)) : 1);
  store<f64>(sums, inertia);
  if (first < 0) kmeans_sum_dense(storage, count, directory, d, scale, weights, nearest, sums + 8);
}
