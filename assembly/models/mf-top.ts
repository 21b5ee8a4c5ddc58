// Maximum inner product search: the items whose rows have the largest dot products with a user's row. Lists are
// sorted by score, and ties go to the earlier item.
//
// mf_top scans all items for one user. mf_top_users finds the same lists for a block of users, with two bounds:
//
//   p·q ≤ step_p step_q (P·Q + error)   quantized products (../linalg/quantized.ts) rule out nearly all items
//   p·q ≤ ‖p‖ ‖q‖                       items are sorted by norm, so a user's search ends early (Teflioudi et al. 2015)
import {
  boundProducts, clearPadding, LENGTH, multiplyPanels, paddedNorm, productError, quantizationStep, quantize,
  quantizedBytes, storeInPanels, sumError,
} from '../linalg/quantized';
import { hsum, madd } from '../simd';

/** Items that are multiplied by all users of a block before the next ones, so that they stay in the cache. */
const SPAN: i32 = 128;
/** Items are sorted by the bits of their step (f32) above these: the exponent, and 4 bits of the mantissa. */
const UNSORTED_BITS: i32 = 19;
const BUCKETS: usize = 4096;

// @ts-ignore: decorator
@inline
function scoreItem(rowBytes: i32, p: usize, q: usize): f32 {
  let sum = f32x4.splat(0);
  for (let k: usize = 0; k < <usize>rowBytes; k += 16) sum = madd(v128.load(p + k), v128.load(q + k), sum);
  return hsum(sum);
}

/** True if an item belongs before the list entry at byte offset `at`. */
// @ts-ignore: decorator
@inline
function precedes(item: i32, score: f32, items: usize, scores: usize, at: usize): bool {
  const other = load<f32>(scores + at);
  return score > other || (score == other && item < load<i32>(items + at));
}

/** Inserts an item into a list of `count` entries. The entry at position `count` is overwritten. */
function insertItem(count: i32, item: i32, score: f32, items: usize, scores: usize): void {
  let at = <usize>count << 2;
  for (; at > 0 && precedes(item, score, items, scores, at - 4); at -= 4) {
    store<i32>(items + at, load<i32>(items + at - 4));
    store<f32>(scores + at, load<f32>(scores + at - 4));
  }
  store<i32>(items + at, item);
  store<f32>(scores + at, score);
}

/**
 * Finds the top `most` of n rows by dot product with p. `found` gets `most` row indices, followed by their scores. Rows
 * whose byte in `marks` is not 0 are skipped. Returns the number of rows found.
 */
export function mf_top(
  n: i32, rowBytes: i32, most: i32, marks: usize, p: usize, rows: usize, found: usize,
): i32 {
  const scores = found + (<usize>most << 2);
  let count = 0;
  for (let i = 0; i < n; i++) {
    if (load<u8>(marks + <usize>i)) continue;
    const score = scoreItem(rowBytes, p, rows + <usize>i * <usize>rowBytes);
    if (count == most && !(score > load<f32>(scores + (<usize>(most - 1) << 2)))) continue;
    insertItem(count < most ? count++ : most - 1, i, score, found, scores);
  }
  return count;
}

/** Copies a row to `to` as a padded vector, and returns its quantization step. */
function padRow(rowBytes: i32, row: usize, to: usize): f32 {
  for (let k: usize = 0; k < <usize>rowBytes; k += 16) v128.store(to + k, v128.load(row + k));
  clearPadding(rowBytes >> 2, to);
  return quantizationStep(paddedNorm(quantizedBytes(rowBytes >> 2), to));
}

@binding
function sortWorkBytes(n: i32, rowBytes: i32): usize {
  return 4 * BUCKETS + <usize>(4 * n + rowBytes + 16);
}

/**
 * Writes the indices of the items whose byte in `marks` is 0 to `order`, roughly by descending norm (a counting sort).
 * Returns their number.
 */
export function mf_sort_items(n: i32, rowBytes: i32, marks: usize, rows: usize, order: usize, work: usize): i32 {
  const buckets = work + (BUCKETS << 2), padded = buckets + (<usize>n << 2);
  memory.fill(work, 0, BUCKETS << 2);
  for (let i: usize = 0; i < <usize>n; i++) {
    if (load<u8>(marks + i)) continue;
    const step = padRow(rowBytes, rows + i * <usize>rowBytes, padded);
    const bucket = work + ((BUCKETS - 1 - <usize>(reinterpret<u32>(step) >> UNSORTED_BITS)) << 2);
    store<usize>(buckets + (i << 2), bucket);
    store<i32>(bucket, load<i32>(bucket) + 1);
  }
  let count = 0;
  for (let bucket = work; bucket < buckets; bucket += 4) {
    const size = load<i32>(bucket);
    store<i32>(bucket, count);
    count += size;
  }
  for (let i: usize = 0; i < <usize>n; i++) {
    if (load<u8>(marks + i)) continue;
    const bucket = load<usize>(buckets + (i << 2)), position = load<i32>(bucket);
    store<i32>(order + (<usize>position << 2), <i32>i);
    store<i32>(bucket, position + 1);
  }
  return count;
}

/** Quantizes the items at positions [first, last) of `order`: see mf_top_users. work: 2 · rowBytes + 32 bytes. */
export function mf_quantize_items(
  first: i32, last: i32, rowBytes: i32, rows: usize, order: usize, steps: usize, panels: usize, work: usize,
): void {
  const bytes = quantizedBytes(rowBytes >> 2), vector = work + 2 * bytes;
  for (let position = first; position < last; position++) {
    const at = <usize>position << 2, step = padRow(rowBytes, rows + <usize>load<i32>(order + at) * <usize>rowBytes, work);
    store<f32>(steps + at, step);
    quantize(bytes, step, work, vector);
    storeInPanels(bytes, vector, position, panels);
  }
}

/** Sorts the i32 in [from, end) in ascending order (Shell sort). */
function sortIntegers(from: usize, end: usize): void {
  for (let gap = (end - from) >> 2; gap > 1; ) {
    gap = gap < 5 ? 1 : gap / 11 * 5 | 3;
    const stride = gap << 2;
    for (let next = from + stride; next < end; next += 4) {
      const value = load<i32>(next);
      let at = next;
      for (; at >= from + stride && load<i32>(at - stride) > value; at -= stride) store<i32>(at, load<i32>(at - stride));
      store<i32>(at, value);
    }
  }
}

/** True if the sorted i32 in [from, end) include `value`. */
function includes(from: usize, end: usize, value: i32): bool {
  if (from == end) return false;
  for (let size = (end - from) >> 2; size > 1; size -= size >> 1) {
    const middle = from + (size >> 1 << 2);
    from = select<usize>(middle, from, load<i32>(middle) <= value);
  }
  return load<i32>(from) == value;
}

/** The state of one user's search. */
@unmanaged
class UserSearch {
  row: usize;
  vector: usize;
  step: f32;
  /** The lowest score of the full list, divided by `step`; −∞ while the list has room. */
  limit: f32;
  count: i32;
  items: usize;
  scores: usize;
  known: usize;
  knownEnd: usize;
}
const SEARCH_BYTES: usize = 48;

function tryItem(search: UserSearch, rowBytes: i32, most: i32, item: i32, rows: usize): void {
  const score = scoreItem(rowBytes, search.row, rows + <usize>item * <usize>rowBytes), lastAt = <usize>(most - 1) << 2;
  if (search.count == most && !precedes(item, score, search.items, search.scores, lastAt)) return;
  if (includes(search.known, search.knownEnd, item)) return;
  insertItem(search.count < most ? search.count++ : most - 1, item, score, search.items, search.scores);
  if (search.count == most) search.limit = load<f32>(search.scores + lastAt) / search.step;
}

/** Tries those of `count` items whose products with the user may reach the user's limit. */
function screenItems(
  search: UserSearch, count: i32, rowBytes: i32, most: i32, error: f32, products: usize, steps: usize, order: usize,
  rows: usize,
): void {
  const errors = f32x4.splat(error), end = <usize>count << 2;
  for (let at: usize = 0; at < end; at += 32) {
    const limit = f32x4.splat(search.limit);
    const low = f32x4.lt(f32x4.mul(boundProducts(products + at, errors), v128.load(steps + at)), limit);
    const high = f32x4.lt(f32x4.mul(boundProducts(products + at + 16, errors), v128.load(steps + at, 16)), limit);
    if (i32x4.bitmask(v128.and(low, high)) == 15) continue;
    for (let rest = 255 ^ (i32x4.bitmask(low) | i32x4.bitmask(high) << 4); rest; rest &= rest - 1) {
      const position = at + (<usize>ctz(rest) << 2);
      if (position < end) tryItem(search, rowBytes, most, load<i32>(order + position), rows);
    }
  }
}

/** Removes the users whose limits exceed `reach` from a list of searches. Returns the new end of the list. */
function dropFinished(list: usize, end: usize, reach: f32): usize {
  let to = list;
  for (; list < end; list += 4) {
    const search = load<UserSearch>(list);
    if (reach < search.limit) continue;
    store<UserSearch>(to, search);
    to += 4;
  }
  return to;
}

/** Work memory of mf_top_users: the products of 4 users, a padded row, and the state of `count` users. */
@binding
function topUsersWorkBytes(count: i32, rowBytes: i32): usize {
  const bytes = quantizedBytes(rowBytes / 4);
  return <usize>(4 * SPAN * 4) + 2 * bytes + <usize>count * (bytes + SEARCH_BYTES + 4);
}

/**
 * Finds the top `most` items of `count` users.
 *
 *   n, order        the result of mf_sort_items
 *   steps, panels   from mf_quantize_items, with room for a multiple of 8 items
 *   starts, known   user u excludes the items known[starts[u] … starts[u + 1]), i32. These lists are sorted in place
 *   items, scores   the result, `most` entries for each user. A shorter list is filled up with the item −1
 */
export function mf_top_users(
  count: i32, n: i32, rowBytes: i32, most: i32, users: usize, rows: usize, order: usize, steps: usize, panels: usize,
  starts: usize, known: usize, items: usize, scores: usize, work: usize,
): void {
  const bytes = quantizedBytes(rowBytes >> 2), listBytes = <usize>most << 2, outBytes = <usize>SPAN << 2;
  const padded = work + 4 * outBytes, vectors = padded + 2 * bytes, searches = vectors + <usize>count * bytes;
  const active = searches + <usize>count * SEARCH_BYTES, error = productError(bytes);
  memory.fill(items, 255, <usize>count * listBytes);
  for (let u: usize = 0; u < <usize>count; u++) {
    const search = changetype<UserSearch>(searches + u * SEARCH_BYTES);
    search.row = users + u * <usize>rowBytes;
    search.vector = vectors + u * bytes;
    search.step = padRow(rowBytes, search.row, padded);
    search.limit = -Infinity;
    search.count = 0;
    search.items = items + u * listBytes;
    search.scores = scores + u * listBytes;
    search.known = known + (<usize>load<i32>(starts + (u << 2)) << 2);
    search.knownEnd = known + (<usize>load<i32>(starts + (u << 2), 4) << 2);
    quantize(bytes, search.step, padded, search.vector);
    sortIntegers(search.known, search.knownEnd);
    store<UserSearch>(active + (u << 2), search);
  }
  let end = active + (<usize>count << 2);
  for (let first = 0; first < n && end > active; first += SPAN) {
    const size = min(SPAN, n - first), at = <usize>first << 2, span = panels + <usize>first * bytes;
    // No later item has a larger step than the top of this item's bucket.
    const maxStep = reinterpret<f32>(load<u32>(steps + at) | ((1 << UNSORTED_BITS) - 1));
    end = dropFinished(active, end, maxStep * LENGTH * LENGTH * (1 + 4 * sumError(bytes)));
    for (let list = active; list < end; list += 16) {
      const last = end - 4, a = load<UserSearch>(list), b = load<UserSearch>(min(list + 4, last));
      const c = load<UserSearch>(min(list + 8, last)), d = load<UserSearch>(min(list + 12, last));
      multiplyPanels(bytes, a.vector, b.vector, c.vector, d.vector, size + 7 >> 3, span, bytes << 3, outBytes, work);
      for (let next = list, out = work; next < min(list + 16, end); next += 4, out += outBytes) {
        screenItems(load<UserSearch>(next), size, rowBytes, most, error, out, steps + at, order + at, rows);
      }
    }
  }
}
