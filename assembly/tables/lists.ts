// Lists of row numbers (i32): validation, selection by range, and removal of duplicates.
import { TO_FRONT } from '../compaction';

// @ts-ignore: decorator
@inline
export function item(list: usize, i: i32): i32 {
  return load<i32>(list + (<usize>i << 2));
}

// @ts-ignore: decorator
@inline
export function setItem(list: usize, i: i32, value: i32): void {
  store<i32>(list + (<usize>i << 2), value);
}

/** Returns the first i with rows[i] outside [first, last), or −1. */
export function rows_outside(count: i32, first: i32, last: i32, rows: usize): i32 {
  const low = i32x4.splat(first), span = i32x4.splat(last - first);
  let i = 0;
  while (i + 4 <= count && i32x4.all_true(i32x4.lt_u(i32x4.sub(v128.load(rows + (<usize>i << 2)), low), span))) i += 4;
  for (; i < count; i++) if (<u32>(item(rows, i) - first) >= <u32>(last - first)) return i;
  return -1;
}

/** out[i] ← first + i */
export function rows_sequence(count: i32, first: i32, out: usize): void {
  for (let i = 0; i < count; i++) setItem(out, i, first + i);
}

/**
 * Copies the `rows` within [first, last) to `outRows`, and their positions to `outPicks`. Returns their count. Both
 * outputs must hold `count` numbers; `outRows` may be `rows`.
 */
export function rows_within(
  count: i32, first: i32, last: i32, rows: usize, outRows: usize, outPicks: usize,
): i32 {
  const low = i32x4.splat(first), high = i32x4.splat(last), four = i32x4.splat(4);
  let i = 0, n = 0;
  for (let positions = i32x4(0, 1, 2, 3); i + 4 <= count; i += 4, positions = i32x4.add(positions, four)) {
    const v = v128.load(rows + (<usize>i << 2));
    const mask = i32x4.bitmask(v128.andnot(i32x4.lt_s(v, high), i32x4.lt_s(v, low)));
    if (!mask) continue;
    const order = v128.load(TO_FRONT + (<usize>mask << 4));
    v128.store(outRows + (<usize>n << 2), v128.swizzle(v, order));
    v128.store(outPicks + (<usize>n << 2), v128.swizzle(positions, order));
    n += popcnt(mask);
  }
  for (; i < count; i++) {
    const row = item(rows, i);
    setItem(outRows, n, row);
    setItem(outPicks, n, i);
    n += i32(row >= first && row < last);
  }
  return n;
}

/** The bucket that has `row`, or the free one where it belongs. A bucket holds 1 + a position in `distinct`, or 0. */
// @ts-ignore: decorator
@inline
export function probe(bits: i32, row: i32, buckets: usize, distinct: usize): i32 {
  let bucket = (row * <i32>0x9e3779b1) >>> (32 - bits);
  while (item(buckets, bucket) && item(distinct, item(buckets, bucket) - 1) != row) bucket = (bucket + 1) & ((1 << bits) - 1);
  return bucket;
}

/**
 * Removes duplicates from `rows` in place, keeping first occurrences in order, and returns the new count. `buckets`
 * is a zeroed hash table of 2^bits > count numbers.
 */
export function rows_distinct(count: i32, bits: i32, rows: usize, buckets: usize): i32 {
  let n = 0;
  for (let i = 0; i < count; i++) {
    const row = item(rows, i), bucket = probe(bits, row, buckets, rows);
    if (item(buckets, bucket)) continue;
    setItem(rows, n++, row);
    setItem(buckets, bucket, n);
  }
  return n;
}

/** After rows_distinct: the position of `row` in `rows`, or −1. */
export function rows_find(row: i32, bits: i32, rows: usize, buckets: usize): i32 {
  return item(buckets, probe(bits, row, buckets, rows)) - 1;
}
