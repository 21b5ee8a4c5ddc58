// Bins columns into bytes, for trees. The values of a column fall into at most 255 bins, which are separated by cuts.
//
//   bin(x) = the number of cuts below x            so x ≤ cut_b where bin(x) ≤ b            255: x is missing
//
// Cuts are halfway between neighbouring values. If a column has too many distinct values, the cuts are at quantiles of
// a sample; the bins in long tails are smaller. The bin of a category is its index.
//
//   kinds   an i32 per column: the number of bins, negative for a categorical column
//   cuts    256 f32 per column, infinite after the last cut
//
// Bins are stored in groups of `width` columns. A group has the bins of all rows, one row after the other. With width
// 1, bins are stored column by column.
import { STORAGE_F32, STORAGE_U8 } from '../data';
import { fromSortKey, sortValues } from './sort';

export const MISSING: i32 = 255;

/** Appends x to `values` at the cursor `end`, and advances the cursor. If `values` is 0, it only counts. */
// @ts-ignore: decorator
@inline
function appendValue(x: f32, end: usize, values: usize): void {
  const at = load<i32>(end);
  store<i32>(end, at + 1);
  if (values) store<f32>(values + (<usize>at << 2), x == x ? x : f32.NaN);
}

/** Dense rows are processed in blocks that stay in the cache while one column after the other is read. */
const BLOCK_ROWS: i32 = 128;

/** Does the work of trees_values for one column of dense rows. `cursor` is its cell in `ends`. */
function appendColumn(
  storage: i32, n: i32, sample: i32, from: i32, to: i32, directory: usize, scale: f32, column: usize, cursor: usize, values: usize,
): void {
  // Sample i is row ⌊i · n / sample⌋, computed here without a division for each row.
  const step = <usize>(n / sample) << 4, excess = <u32>(n % sample);
  let end = load<i32>(cursor), remainder = <u32>(<u64>from * n % sample);
  for (directory += <usize>(<u64>from * n / sample) << 4; from < to; from++) {
    const row = load<usize>(directory), x = scale * (storage == STORAGE_U8 ? <f32>load<u8>(row + column) : load<f32>(row + (column << 2)));
    if (values && x != 0) store<f32>(values + (<usize>end << 2), x == x ? x : f32.NaN);
    end += i32(x != 0);
    remainder += excess;
    const carry = -u32(remainder >= <u32>sample);
    remainder -= <u32>sample & carry;
    directory += step + (16 & carry);
  }
  store<i32>(cursor, end);
}

/**
 * Collects the nonzero values of columns [first, last), column by column, from `sample` evenly spaced rows out of n.
 * This call handles the samples [from, to).
 */
export function trees_values(
  storage: i32, n: i32, sample: i32, from: i32, to: i32, directory: usize, scale: f32, first: i32, last: i32,
  ends: usize, values: usize,
): void {
  if (storage == STORAGE_U8 || storage == STORAGE_F32) {
    for (; from < to; from += BLOCK_ROWS) {
      for (let j = first; j < last; j++) {
        appendColumn(storage, n, sample, from, min(to, from + BLOCK_ROWS), directory, scale, j, ends + (<usize>(j - first) << 2), values);
      }
    }
    return;
  }
  for (let i = from; i < to; i++) {
    const entry = directory + (<usize>(<u64>i * n / sample) << 4), row = load<usize>(entry);
    const rowValues = load<usize>(entry, 4), end = <usize>load<i32>(entry, 8) << 2;
    for (let at: usize = 0; at < end; at += 4) {
      const j = load<i32>(row + at), x = scale * load<f32>(rowValues + at);
      if (j >= first && j < last && x != 0) appendValue(x, ends + (<usize>(j - first) << 2), values);
    }
  }
}

/**
 * Like trees_values for all d columns of f32 rows, but it keeps the zeros, so nothing needs to be counted first. Sample
 * `from` of column j goes to values[j · stride].
 */
export function trees_sample(n: i32, sample: i32, from: i32, to: i32, directory: usize, scale: f32, d: i32, stride: i32, values: usize): void {
  for (; from < to; from++, values += 4) {
    let at = load<usize>(directory + (<usize>(<u64>from * n / sample) << 4));
    for (let cell = values, end = at + (<usize>d << 2); at < end; at += 4, cell += <usize>stride << 2) {
      // Adding 0 turns −0 into 0.
      const x = scale * load<f32>(at) + 0;
      store<f32>(cell, x == x ? x : f32.NaN);
    }
  }
}

/** The midpoint of a < b, or a if the midpoint rounds to b. */
// @ts-ignore: decorator
@inline
export function midpoint(a: f32, b: f32): f32 {
  const middle = <f32>(0.5 * (<f64>a + <f64>b));
  return middle < b ? middle : a;
}

/**
 * Writes each distinct value of the sorted keys with its count, 8 bytes each. `zeros` is the count of the value 0,
 * which the keys omit. Returns the number of distinct values.
 */
function countDistinct(count: i32, keys: usize, zeros: i32, to: usize): i32 {
  let n = 0, at = to;
  for (let i = 0; i < count || zeros > 0; ) {
    const x = i < count ? fromSortKey(load<u32>(keys + (<usize>i << 2))) : f32.NaN;
    if (zeros > 0 && !(x < 0)) {
      store<f32>(at, 0);
      store<i32>(at, zeros, 4);
      zeros = 0;
    } else {
      if (x != x) break;
      const first = i++;
      while (i < count && fromSortKey(load<u32>(keys + (<usize>i << 2))) == x) i++;
      store<f32>(at, x);
      store<i32>(at, i - first, 4);
    }
    at += 8;
    n++;
  }
  return n;
}

/** A column with at most FEW_VALUES distinct values is counted in a hash table of {bits, count}, in place of sorting. */
const FEW_VALUES: i32 = 4096, TABLE_BITS: u32 = 14, TABLE_BYTES: usize = 8 << TABLE_BITS;

@inline
function findSlot(table: usize, bits: u32): usize {
  let at = <usize>((bits ^ bits >> 15) * 0x9e3779b1 >> 32 - TABLE_BITS) << 3;
  while (load<u32>(table + at) != bits && load<i32>(table + at, 4) != 0) at = at + 8 & TABLE_BYTES - 1;
  return table + at;
}

/** Counts values in `table`, and lists the distinct ones. Returns their number, or 0 if they are too many. */
function hashValues(count: i32, values: usize, table: usize, list: usize): i32 {
  let distinct = 0;
  memory.fill(table, 0, TABLE_BYTES);
  for (const end = values + (<usize>count << 2); values < end; values += 4) {
    const bits = load<u32>(values), slot = findSlot(table, bits), seen = load<i32>(slot, 4);
    store<i32>(slot, seen + 1, 4);
    if (seen != 0) continue;
    if (distinct == FEW_VALUES) return 0;
    store<u32>(slot, bits);
    store<u32>(list + (<usize>(distinct++) << 2), bits);
  }
  return distinct;
}

/** Like `countDistinct` for unsorted values, which it overwrites. work: 4 · count + 8192 bytes. */
function countValues(count: i32, values: usize, zeros: i32, work: usize, pairs: usize): i32 {
  const other = work + 8192, list = other + TABLE_BYTES;
  const distinct = count < <i32>(TABLE_BYTES >> 2) + FEW_VALUES ? 0 : hashValues(count, values, other, list);
  if (distinct == 0) return countDistinct(count, sortValues(count, values, other, work), zeros, pairs);
  const n = countDistinct(distinct, sortValues(distinct, list, values, work), zeros, pairs);
  for (const end = pairs + (<usize>n << 3); pairs < end; pairs += 8) {
    const seen = load<i32>(findSlot(other, load<u32>(pairs)), 4);
    if (seen != 0) store<i32>(pairs, seen, 4);
  }
  return n;
}

/** From this many rows on, a bin in a tail may hold one row. It holds one more for every TAIL_ROWS_STEP rows less. */
const TAIL_ROWS: i32 = 10_000, TAIL_ROWS_STEP: f64 = 250;
/** Growth of bin sizes in the tails: a bin that is r rows away from the nearer end holds GROWTH × r more rows. */
const GROWTH: f64 = 0.3;
/** Bins in the tails are no narrower than equal-width bins over this many interquartile ranges. */
const TAIL_SPAN: f64 = 16;

/** The value of the row with a rank, among the distinct values with their counts. */
function findRankedValue(rank: i32, pairs: usize): f64 {
  for (; rank >= load<i32>(pairs, 4); pairs += 8) rank -= load<i32>(pairs, 4);
  return load<f32>(pairs);
}

/**
 * Replaces the counts of n distinct values by weights (f32), and returns their sum. Each bin later gets an equal share
 * of this sum. A value's weight is its count, scaled up in the tails as far as the values there lie apart. So outliers
 * get their own bins, but the last few timestamps do not: all later rows would share their noise.
 */
function weightTails(n: i32, total: i32, maxBins: i32, pairs: usize): f64 {
  const meanBinRows = <f64>total / maxBins, minRows = 1 + <f64>max(0, TAIL_ROWS - total) / TAIL_ROWS_STEP;
  const span = TAIL_SPAN * (findRankedValue(total - 1 - (total >> 2), pairs) - findRankedValue(total >> 2, pairs));
  let sum: f64 = 0, before = 0;
  for (let i = 0; i < n; i++, pairs += 8) {
    const count = load<i32>(pairs, 4), after = total - before - count;
    const binRows = minRows + GROWTH * <f64>min(before, after);
    let factor = binRows < meanBinRows ? meanBinRows / binRows : 1;
    if (factor > 1) {
      const gap = abs(<f64>load<f32>(before < after ? pairs + 8 : pairs - 8) - <f64>load<f32>(pairs));
      const limit = gap / span * <f64>total / <f64>count;
      if (limit < factor) factor = limit;
    }
    store<f32>(pairs, factor > 1 ? <f32>(<f64>count * factor) : <f32>count, 4);
    sum += <f64>load<f32>(pairs, 4);
    before += count;
  }
  return sum;
}

/** Work memory of trees_cuts. */
@binding
function cutsWorkBytes(count: i32): usize {
  return 12 * <usize>(count + 1) + 8192;
}

/**
 * Computes the cuts of a column with `count` values, which omit all its `zeros` or none. Returns the number of bins, at most
 * `most` ≤ 255, or 1 if there is nothing to split. A column with one distinct value and missing ones gets 2 bins; the
 * second stays empty. `values` is overwritten. `work` begins with the number of distinct values (i32) afterwards.
 */
export function trees_cuts(count: i32, values: usize, zeros: i32, most: i32, cuts: usize, work: usize): i32 {
  const pairs = work + 8192 + (<usize>count << 2), n = countValues(count, values, zeros, work, pairs);
  store<i32>(work, n);
  for (let i: usize = 0; i < 1024; i += 16) v128.store(cuts + i, f32x4.splat(f32.POSITIVE_INFINITY));
  let total = 0;
  for (let i = 0; i < n; i++) total += load<i32>(pairs + (<usize>i << 3), 4);
  if (n == 0) return 1;
  if (n == 1) return total < count + zeros ? 2 : 1;
  let rest = weightTails(n, total, most, pairs), binWeight: f64 = 0, bins = most, cut = cuts;
  for (let i = 0; i < n - 1; i++) {
    const pair = pairs + (<usize>i << 3);
    binWeight += <f64>load<f32>(pair, 4);
    // A bin is full when it has its share of the remaining weight, or when the next value alone would fill a bin.
    const isFull = binWeight * bins >= rest || <f64>load<f32>(pair, 12) * bins >= rest;
    if (bins == 1 || (n > most && !isFull)) continue;
    store<f32>(cut, midpoint(load<f32>(pair), load<f32>(pair, 8)));
    cut += 4;
    rest -= binWeight;
    binWeight = 0;
    bins--;
  }
  return <i32>((cut - cuts) >>> 2) + 1;
}

/** The bin of a number, by a branchless binary search. */
// @ts-ignore: decorator
@inline
function searchBin(x: f32, bins: i32, cuts: usize): i32 {
  let at = cuts;
  for (let step = <usize>2 << <usize>(32 - clz(bins - 1)); step >= 4; step >>= 1) at += step & -usize(load<f32>(at + step - 4) < x);
  return x == x ? <i32>((at - cuts) >>> 2) : MISSING;
}

// @ts-ignore: decorator
@inline
export function findBin(x: f32, kind: i32, cuts: usize): i32 {
  if (kind > 0) return searchBin(x, kind, cuts);
  return x >= 0 && x < <f32>-kind ? <i32>x : MISSING;
}

/** Counts the lanes of four vectors that are below x. */
@inline
function countBelow(x: v128, a: v128, b: v128, c: v128, d: v128): usize {
  const low = i16x8.narrow_i32x4_s(f32x4.lt(a, x), f32x4.lt(b, x)), high = i16x8.narrow_i32x4_s(f32x4.lt(c, x), f32x4.lt(d, x));
  return popcnt(i8x16.bitmask(i8x16.narrow_i16x8_s(low, high)));
}

/** The last cut of each of four runs of 16 cuts. */
@inline
function loadPivots(cuts: usize): v128 {
  return f32x4(load<f32>(cuts, 60), load<f32>(cuts, 124), load<f32>(cuts, 188), load<f32>(cuts, 252));
}

/** Writes the bins of the f32 numbers at byte `from` of some rows. It finds a run of 16 cuts, then the cut in that run. */
function fillNumbers(count: i32, directory: usize, from: usize, scale: f32, cuts: usize, to: usize, width: usize): void {
  const a = loadPivots(cuts), b = loadPivots(cuts + 256), c = loadPivots(cuts + 512), d = loadPivots(cuts + 768), factor = f32x4.splat(scale);
  for (; count > 0; count--, directory += 16, to += width) {
    const x = f32x4.mul(factor, v128.load32_splat(load<usize>(directory) + from)), run = countBelow(x, a, b, c, d), at = cuts + (run << 6);
    const bin = (run << 4) + countBelow(x, v128.load(at), v128.load(at, 16), v128.load(at, 32), v128.load(at, 48));
    // All bits are set for NaN, which makes MISSING.
    store<u8>(to, bin | i32x4.extract_lane(f32x4.ne(x, x), 0));
  }
}

/** Like fillNumbers, for a column of at most 16 bins. */
function fillFewBins(count: i32, directory: usize, from: usize, scale: f32, cuts: usize, to: usize, width: usize): void {
  const a = v128.load(cuts), b = v128.load(cuts, 16), c = v128.load(cuts, 32), d = v128.load(cuts, 48), factor = f32x4.splat(scale);
  for (; count > 0; count--, directory += 16, to += width) {
    const x = f32x4.mul(factor, v128.load32_splat(load<usize>(directory) + from));
    store<u8>(to, countBelow(x, a, b, c, d) | i32x4.extract_lane(f32x4.ne(x, x), 0));
  }
}

/** Writes the bins of one column of dense rows. table: 256 bytes. */
function fillDense(
  storage: i32, count: i32, directory: usize, scale: f32, column: i32, kind: i32, cuts: usize, to: usize,
  width: usize, table: usize,
): void {
  if (storage == STORAGE_U8) {
    for (let byte = 0; byte < 256; byte++) store<u8>(table + byte, findBin(scale * <f32>byte, kind, cuts));
    for (; count > 0; count--, directory += 16, to += width) {
      store<u8>(to, load<u8>(table + load<u8>(load<usize>(directory) + column)));
    }
    return;
  }
  const from = <usize>column << 2;
  if (kind > 16) return fillNumbers(count, directory, from, scale, cuts, to, width);
  if (kind > 0) return fillFewBins(count, directory, from, scale, cuts, to, width);
  for (; count > 0; count--, directory += 16, to += width) {
    store<u8>(to, findBin(scale * load<f32>(load<usize>(directory) + from), kind, cuts));
  }
}

/** Work memory of trees_bins. */
@binding const BINS_WORK_BYTES: usize = 256;

/** Writes the bins of rows [first, first + count) of n. */
export function trees_bins(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, kinds: usize, cuts: usize,
  n: i32, first: i32, width: i32, bins: usize, work: usize,
): void {
  // Reading a row once for each column is cheap only while the rows stay in the cache.
  for (; storage == STORAGE_F32 && count > BLOCK_ROWS; count -= BLOCK_ROWS, first += BLOCK_ROWS, directory += <usize>BLOCK_ROWS << 4) {
    trees_bins(storage, BLOCK_ROWS, directory, d, scale, kinds, cuts, n, first, width, bins, work);
  }
  const groupBytes = <usize>n * <usize>width, isDense = storage == STORAGE_U8 || storage == STORAGE_F32;
  for (let j = 0; j < d; j++) {
    const to = bins + <usize>(j / width) * groupBytes + <usize>first * <usize>width + <usize>(j % width);
    const kind = load<i32>(kinds + (<usize>j << 2)), columnCuts = cuts + (<usize>j << 10);
    if (isDense) {
      fillDense(storage, count, directory, scale, j, kind, columnCuts, to, width, work);
      continue;
    }
    const zero = findBin(0, kind, columnCuts);
    if (width == 1) memory.fill(to, <u8>zero, count);
    else for (let i: usize = 0; i < <usize>count; i++) store<u8>(to + i * width, zero);
  }
  if (isDense) return;
  for (let i = first; i < first + count; i++, directory += 16) {
    const row = load<usize>(directory), values = load<usize>(directory, 4), end = <usize>load<i32>(directory, 8) << 2;
    for (let at: usize = 0; at < end; at += 4) {
      const j = load<i32>(row + at), kind = load<i32>(kinds + (<usize>j << 2));
      const to = bins + <usize>(j / width) * groupBytes + <usize>i * <usize>width + <usize>(j % width);
      store<u8>(to, findBin(scale * load<f32>(values + at), kind, cuts + (<usize>j << 10)));
    }
  }
}

/** Copies the bins of rows [first, first + count) of n to `to`, where they are stored column by column. */
export function trees_transpose(count: i32, d: i32, n: i32, first: i32, width: i32, bins: usize, to: usize): void {
  const stride = <usize>width;
  for (let j = 0; j < d; j++) {
    let from = bins + (<usize>(j / width) * <usize>n + <usize>first) * stride + <usize>(j % width);
    let at = to + <usize>j * <usize>n + <usize>first;
    for (const end = at + <usize>count; at < end; at++, from += stride) store<u8>(at, load<u8>(from));
  }
}

/** Multiplies each row's weight (f32) by that of its class, unless `classes` is 0. Negative and missing weights become 0. */
export function trees_weights(count: i32, labels: usize, classes: usize, weights: usize): void {
  for (let i: usize = 0; i < <usize>count << 2; i += 4) {
    const classWeight: f32 = classes ? load<f32>(classes + (<usize>load<i32>(labels + i) << 2)) : 1;
    const x = load<f32>(weights + i);
    store<f32>(weights + i, x > 0 ? classWeight * x : 0);
  }
}

/** A row's weight. `weights`: f32, or 0 if all are 1. */
@inline
export function loadWeight(weights: usize, row: i32): f32 {
  return weights ? load<f32>(weights + (<usize>row << 2)) : 1;
}
