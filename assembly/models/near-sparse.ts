// Nearest neighbours among sparse points. Points and query rows are in CSR form, with ascending columns:
//
//   starts (i32)  each row's first entry, then the end      columns (i32), values (f32)
//
// A search builds an inverted index of its points, so that a row meets only the entries of its own columns. The result
//
//   ‖x − y‖² = ‖x‖² + ‖y‖² − 2 xy        ‖x − y‖₁ = ‖x‖₁ + ‖y‖₁ + Σ_j (|x_j − y_j| − |x_j| − |y_j|)
//
// has rounding errors, so it only selects candidates. Their distances are then computed as in neighbours.ts, with
// bit-identical results.
import { padToPanels } from '../linalg/quantized';
import { openRow, rowColumns, rowValues } from '../data';
import { madd } from '../simd';
import { Candidates, clearCandidates, tightenLimit } from './near-candidates';
import { insertNeighbour, isFinished, isRuledOut, ROUNDING, squaredNorm, worstDistance } from './near-distance';
import { COSINE, MANHATTAN, NO_DIRECTION, normalize } from './near-metric';

/** Added to upper bounds, to cover squares that underflow. */
const MIN_MARGIN: f32 = 1e-36;

/**
 * Appends `count` rows to a CSR matrix; starts[0] holds its current end. scales: a factor for each column.
 * For the cosine, a row of zeros takes an entry. work: scratch for openRow.
 */
export function near_entries(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, scales: usize, metric: i32, starts: usize, columns: usize, values: usize,
  work: usize,
): void {
  let to = <usize>load<u32>(starts) << 2;
  for (; count > 0; count--, directory += 16) {
    const n = <usize>openRow(storage, directory, d, scale, work) << 2;
    const sourceColumns = rowColumns(storage, directory, work), x = rowValues(storage, directory, d, work);
    for (let at: usize = 0; at < n; at += 4, to += 4) {
      const column = load<u32>(sourceColumns + at);
      store<u32>(columns + to, column);
      store<f32>(values + to, load<f32>(x + at) * load<f32>(scales + (<usize>column << 2)));
    }
    if (metric == COSINE && !normalize(<i32>(n >> 2), values + to - n)) {
      to += 4 - n;
      store<u32>(columns + to - 4, 0);
      store<f32>(values + to - 4, NO_DIRECTION);
    }
    starts += 4;
    store<u32>(starts, <u32>(to >>> 2));
  }
}

// @ts-ignore: decorator
@inline
function computeTerm(isManhattan: bool, difference: f32): f32 {
  return isManhattan ? abs(difference) : difference * difference;
}

/** The distance of n values from 0. */
function computeNorm(isManhattan: bool, n: usize, x: usize): f32 {
  return isManhattan ? sparseDistance(true, 0, n << 2, x, 0, 0, 0) : squaredNorm(<i32>n, x);
}

/** ‖x − y‖² or ‖x − y‖₁ for two sparse rows, summed in ascending order of columns. */
export function sparseDistance(isManhattan: bool, x: usize, xEnd: usize, xValues: usize, y: usize, yEnd: usize, yValues: usize): f32 {
  let sum: f32 = 0;
  while (x < xEnd && y < yEnd) {
    // Masks instead of branches: which row has the next column is unpredictable.
    const a = load<u32>(x), b = load<u32>(y), inX = -<i32>(a <= b), inY = -<i32>(b <= a);
    const difference = reinterpret<f32>(load<i32>(xValues) & inX) - reinterpret<f32>(load<i32>(yValues) & inY);
    sum += computeTerm(isManhattan, difference);
    x += inX & 4;
    xValues += inX & 4;
    y += inY & 4;
    yValues += inY & 4;
  }
  for (; x < xEnd; x += 4, xValues += 4) sum += computeTerm(isManhattan, load<f32>(xValues));
  for (; y < yEnd; y += 4, yValues += 4) sum += computeTerm(isManhattan, load<f32>(yValues));
  return sum;
}

/** A column that a quarter of the points have is indexed as a dense vector of `width` bytes. */
// @ts-ignore: decorator
@inline
function isDenseColumn(entries: usize, width: usize): bool {
  return entries << 4 >= width;
}

/**
 * Indexes `count` points. heads: for each column, {number of entries, address}. The address is that of a dense vector,
 * or of the end of postings {4 · point, value}. They follow the heads, and take at most 16 bytes for each entry.
 */
function buildIndex(count: usize, d: i32, width: usize, starts: usize, columns: usize, values: usize, heads: usize): void {
  const headsEnd = heads + (<usize>d << 3);
  memory.fill(heads, 0, headsEnd - heads);
  for (let at = load<usize>(starts) << 2, end = load<usize>(starts + (count << 2)) << 2; at < end; at += 4) {
    const head = heads + (load<usize>(columns + at) << 3);
    store<u32>(head, load<u32>(head) + 1);
  }
  for (let head = heads, free = headsEnd; head < headsEnd; head += 8) {
    const entries = load<usize>(head), isDense = isDenseColumn(entries, width);
    store<usize>(head, free, 4);
    if (isDense) memory.fill(free, 0, width);
    free += isDense ? width : entries << 3;
  }
  for (let point: usize = 0; point < count << 2; point += 4) {
    for (let at = load<usize>(starts + point) << 2, end = load<usize>(starts + point, 4) << 2; at < end; at += 4) {
      const head = heads + (load<usize>(columns + at) << 3), to = load<usize>(head, 4);
      if (isDenseColumn(load<usize>(head), width)) {
        store<f32>(to + point, load<f32>(values + at));
        continue;
      }
      store<usize>(to, point);
      store<f32>(to, load<f32>(values + at), 4);
      store<usize>(head, to + 8, 4);
    }
  }
}

/** Adds `factor` times an indexed column to `sums`. */
function addColumn(head: usize, factor: f32, width: usize, sums: usize): void {
  const entries = load<usize>(head), address = load<usize>(head, 4), factors = f32x4.splat(factor);
  if (isDenseColumn(entries, width)) {
    for (let from = address, end = sums + width; sums < end; sums += 32, from += 32) {
      v128.store(sums, madd(factors, v128.load(from), v128.load(sums)));
      v128.store(sums, madd(factors, v128.load(from, 16), v128.load(sums, 16)), 16);
    }
    return;
  }
  for (let at = address - (entries << 3); at < address; at += 8) {
    const cell = sums + load<usize>(at);
    store<f32>(cell, load<f32>(cell) + factor * load<f32>(at, 4));
  }
}

/** Adds |x − y| − |x| − |y| for each y of an indexed column to `sums`. */
function addManhattanColumn(head: usize, x: f32, width: usize, sums: usize): void {
  const entries = load<usize>(head), address = load<usize>(head, 4), xs = f32x4.splat(x);
  if (isDenseColumn(entries, width)) {
    for (let from = address, end = sums + width; sums < end; sums += 16, from += 16) {
      const y = v128.load(from), both = f32x4.add(f32x4.abs(xs), f32x4.abs(y));
      v128.store(sums, f32x4.add(v128.load(sums), f32x4.sub(f32x4.abs(f32x4.sub(xs, y)), both)));
    }
    return;
  }
  for (let at = address - (entries << 3); at < address; at += 8) {
    const cell = sums + load<usize>(at), y = load<f32>(at, 4);
    store<f32>(cell, load<f32>(cell) + (abs(x - y) - (abs(x) + abs(y))));
  }
}

/** Byte offset of the first of `sums` from `at` on that is below `limit`; at least `end` if there is none. */
function findBelow(sums: usize, at: usize, end: usize, limit: f32): usize {
  for (const limits = f32x4.splat(limit); at < end; at += 32) {
    const lanes = i16x8.bitmask(i16x8.narrow_i32x4_s(f32x4.lt(v128.load(sums + at), limits), f32x4.lt(v128.load(sums + at, 16), limits)));
    if (lanes) return at + (<usize>ctz(lanes) << 2);
  }
  return end;
}

/** The largest rounding error that a vector can cause in a squared distance. */
// @ts-ignore: decorator
@inline
function computeMargin(entries: usize, norm: f32): f32 {
  return <f32>(entries + 8) * ROUNDING * norm;
}

/** Three numbers for each point, a row as entries and as pairs, and the inverted index of the points. */
@binding
function sparseSearchWorkBytes(d: i32, points: i32, entries: i32): usize {
  const row = 8 + 8 * <usize>d + 8 * <usize>(d + 16), index = 8 * <usize>d + 16 * <usize>entries;
  return 12 * <usize>padToPanels(points) + row + index;
}

/**
 * Merges the nearest of the sparse points [first, last) into the lists of `count` rows, which are scaled like those of
 * near_entries. candidates: scratch for one row. The other arguments are as for near_search.
 */
export function near_search_sparse(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, scales: usize, metric: i32, first: i32, last: i32,
  starts: usize, columns: usize, values: usize, own: usize, k: i32, lists: usize, candidates: usize, work: usize,
): void {
  const end = <usize>(last - first) << 2, width = end + 31 & -32, row = changetype<Candidates>(candidates);
  const sums = work, norms = sums + width, margins = norms + width, xStarts = margins + width, xColumns = xStarts + 8;
  const xValues = xColumns + (<usize>d << 2), pairs = xValues + (<usize>d << 2), heads = pairs + (<usize>(d + 16) << 3);
  const isManhattan = metric == MANHATTAN;
  starts += <usize>first << 2;
  buildIndex(end >> 2, d, width, starts, columns, values, heads);
  memory.fill(norms, 0, width);
  for (let at: usize = 0; at < end; at += 4) {
    const begin = load<usize>(starts + at), entries = load<usize>(starts + at, 4) - begin;
    const norm = computeNorm(isManhattan, entries, values + (begin << 2));
    store<f32>(margins + at, computeMargin(entries, norm));
    store<f32>(norms + at, norm - computeMargin(entries, norm));
  }
  store<u32>(xStarts, 0);
  for (let i: usize = 0; i < <usize>count; i++, directory += 16, lists += <usize>k << 3) {
    if (isFinished(lists, k)) continue;
    near_entries(storage, 1, directory, d, scale, scales, metric, xStarts, xColumns, xValues, pairs);
    const entries = load<usize>(xStarts, 4), norm = computeNorm(isManhattan, entries, xValues), margin = computeMargin(entries, norm);
    memory.copy(sums, norms, width);
    for (let at: usize = 0; at < entries << 2; at += 4) {
      const head = heads + (load<usize>(xColumns + at) << 3), x = load<f32>(xValues + at);
      if (isManhattan) addManhattanColumn(head, x, width, sums);
      else addColumn(head, -2 * x, width, sums);
    }
    const skip = own ? load<i32>(own + (i << 2)) : -1;
    if (skip >= first && skip < last) store<f32>(sums + (<usize>(skip - first) << 2), Infinity);
    // All upper bounds come first, since many points that are far in the end tie at the start.
    clearCandidates(1, k, lists, candidates);
    for (let at: usize = 0; (at = findBelow(sums, at, end, row.limit - norm - margin)) < end; at += 4) {
      tightenLimit(row, load<f32>(sums + at) + norm + margin + 2 * load<f32>(margins + at) + MIN_MARGIN);
    }
    for (let at: usize = 0; (at = findBelow(sums, at, end, min(row.limit, worstDistance(lists, k)) - norm + margin)) < end; at += 4) {
      if (isRuledOut(lists, k, first + <i32>(at >> 2))) continue;
      const from = load<usize>(starts + at) << 2, to = load<usize>(starts + at, 4) << 2;
      const distance = sparseDistance(isManhattan, xColumns, xColumns + (entries << 2), xValues, columns + from, columns + to, values + from);
      insertNeighbour(lists, k, distance, first + <i32>(at >> 2));
    }
  }
}
