// Decodes the hybrid of run-length encoding and bit-packing that levels and dictionary codes use: see Encodings.md of
// apache/parquet-format.
import { check, loadBytes } from './bytes';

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

function findLargest(at: usize, end: usize): i32 {
  let lanes = i32x4.splat(0), largest = -1;
  if (at == end) return largest;
  for (; at + 16 <= end; at += 16) lanes = i32x4.max_s(lanes, v128.load(at));
  for (; at < end; at += 4) largest = max(largest, load<i32>(at));
  lanes = i32x4.max_s(lanes, v128.shuffle<i32>(lanes, lanes, 2, 3, 0, 1));
  return max(largest, max(i32x4.extract_lane(lanes, 0), i32x4.extract_lane(lanes, 1)));
}

/** Writes `count` values (i32) of 1 to 24 bits. Returns the largest, or −1 if there is none. */
export function decodeHybrid(from: usize, bytes: usize, values: usize, count: usize, width: i32): i32 {
  const end = from + bytes, toEnd = values + (count << 2), half = <usize>(width >> 1);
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
      for (; to < last; to += 32, from += width) {
        v128.store(to, i32x4.shr_u(i32x4.mul(i8x16.swizzle(v128.load(from), low), lowFactors), 32 - width));
        v128.store(to, i32x4.shr_u(i32x4.mul(i8x16.swizzle(v128.load(from + half), high), highFactors), 32 - width), 16);
      }
    } else {
      const value = i32x4.splat(loadBytes(from, 3) & (1 << width) - 1);
      from += (width + 7) >> 3;
      check(from <= end);
      for (; to < last; to += 16) v128.store(to, value);
    }
    to = last;
  }
  return findLargest(values, toEnd);
}

/** Writes for each definition level (i32) the index of its value, or −1 for a null. Returns the number of values. */
export function numberValues(levels: usize, rows: usize, places: usize): i32 {
  let count = 0;
  for (let at: usize = 0; at < rows << 2; at += 4) {
    const level = load<i32>(levels + at);
    store<i32>(places + at, count | level - 1);
    count += level;
  }
  return count;
}

/** to[i] ← from[indices[i]] in f64, or NaN for the index −1. */
export function gatherNumbers(indices: usize, count: usize, from: usize, to: usize): void {
  for (const end = indices + (count << 2); indices < end; indices += 4, to += 8) {
    const index = load<i32>(indices);
    store<u64>(to, select<u64>(0x7ff8000000000000, load<u64>(from + (index << 3)), index < 0));
  }
}
