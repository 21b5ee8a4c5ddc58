// Decodes the hybrid of run-length encoding and bit-packing that levels and dictionary codes use: see Encodings.md of
// apache/parquet-format.
import { check } from './bytes';

/** The swizzle that loads a word for each of four values, which begin at the bits `first`. */
@inline
function selectWords(first: v128): v128 {
  return i32x4.add(i32x4.mul(i32x4.shr_u(first, 3), i32x4.splat(0x01010101)), i32x4.splat(0x03020100));
}

/** The factors that move those values to the top of their words. */
@inline
function computeFactors(first: v128, width: i32): v128 {
  const exponents = i32x4.sub(i32x4.splat(127 + 7), v128.and(first, i32x4.splat(7)));
  return i32x4.shl(i32x4.trunc_sat_f32x4_s(i32x4.shl(exponents, 23)), 25 - width);
}

function findLargest(at: usize, end: usize): u32 {
  let lanes = i32x4.splat(0), largest: u32 = 0;
  for (; at + 16 <= end; at += 16) lanes = i32x4.max_u(lanes, v128.load(at));
  for (; at < end; at += 4) largest = max(largest, load<u32>(at));
  lanes = i32x4.max_u(lanes, v128.shuffle<i32>(lanes, lanes, 2, 3, 0, 1));
  return max(largest, max<u32>(i32x4.extract_lane(lanes, 0), i32x4.extract_lane(lanes, 1)));
}

/** Writes `count` values (u32) of 1 to 32 bits. Returns the largest. */
export function decodeHybrid(from: usize, bytes: usize, values: usize, count: usize, width: i32): u32 {
  const end = from + bytes, toEnd = values + (count << 2), half = <usize>(width >> 1), mask = u32.MAX_VALUE >> 32 - width;
  const lowBits = i32x4.mul(i32x4(0, 1, 2, 3), i32x4.splat(width)), highBits = i32x4.add(lowBits, i32x4.splat((width & 1) << 2));
  const low = selectWords(lowBits), high = selectWords(highBits);
  const lowFactors = computeFactors(lowBits, width), highFactors = computeFactors(highBits, width);
  for (let to = values; to < toEnd; ) {
    let header: u32 = 0;
    for (let shift: u32 = 0, byte: u32 = 128; byte >= 128; shift += 7) {
      check(from < end);
      byte = load<u8>(from++);
      header |= (byte & 127) << shift;
    }
    const length = min<u64>(<u64>(header >> 1) << (header & 1) * 3, (toEnd - to) >> 2), last = to + (<usize>length << 2);
    if (header & 1) {
      check(length * width <= <u64>(end - from) << 3);
      // A wider value may span five bytes, which do not fit a lane.
      for (; width > 24 && to < last; from += width) {
        for (let bit = 0; bit < width << 3; bit += width, to += 4) store<u32>(to, <u32>(load<u64>(from + (bit >> 3)) >> (bit & 7)) & mask);
      }
      for (; to < last; to += 32, from += width) {
        v128.store(to, i32x4.shr_u(i32x4.mul(i8x16.swizzle(v128.load(from), low), lowFactors), 32 - width));
        v128.store(to, i32x4.shr_u(i32x4.mul(i8x16.swizzle(v128.load(from + half), high), highFactors), 32 - width), 16);
      }
    } else {
      const value = i32x4.splat(load<u32>(from) & mask);
      from += (width + 7) >> 3;
      check(from <= end);
      for (; to < last; to += 16) v128.store(to, value);
    }
    to = last;
  }
  return findLargest(values, toEnd);
}

/** Writes for each definition level (i32) the index of its value, or −1 below `levelMax`. Returns the number of values. */
export function numberValues(levels: usize, rows: usize, levelMax: i32, places: usize): i32 {
  let count = 0;
  for (let at: usize = 0; at < rows << 2; at += 4) {
    const level = i32(load<i32>(levels + at) == levelMax);
    store<i32>(places + at, count | level - 1);
    count += level;
  }
  return count;
}

/** Overwrites levels (i32) with the indices of those that are 0. Returns their number. */
export function findZeros(levels: usize, count: usize): usize {
  let to = levels;
  for (let i: usize = 0; i < count; i += 4) {
    let zeros = i32x4.bitmask(i32x4.eq(v128.load(levels + (i << 2)), i32x4.splat(0)));
    for (; zeros != 0 && i + ctz(zeros) < count; zeros &= zeros - 1, to += 4) store<usize>(to, i + ctz(zeros));
  }
  return (to - levels) >> 2;
}

/** to[i] ← from[indices[i]] in f64, or NaN for the index −1. */
export function gatherNumbers(indices: usize, count: usize, from: usize, to: usize): void {
  for (const end = indices + (count << 2); indices < end; indices += 4, to += 8) {
    const index = load<i32>(indices);
    store<u64>(to, select<u64>(0x7ff8000000000000, load<u64>(from + (index << 3)), index < 0));
  }
}
