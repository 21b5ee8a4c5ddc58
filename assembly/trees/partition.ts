// Keeps the rows of a boosted tree sorted by leaf.
import { TO_FRONT } from '../compaction';
import { MISSING } from './bins';

/** rows ← first … last − 1. */
export function boost_rows(first: i32, last: i32, rows: usize): void {
  for (; first < last; first++, rows += 4) store<i32>(rows, first);
}

/** Appends the rows that `lanes` selects out of four to `to`, and returns the new end. Always writes 16 bytes. */
@inline
function appendRows(to: usize, four: v128, lanes: u32): usize {
  v128.store(to, i8x16.swizzle(four, v128.load(TO_FRONT + (<usize>lanes << 4))));
  return to + (<usize>popcnt(lanes) << 2);
}

/** A mask of the codes whose bit is set in the 256 bits of `low` and `high`. */
@inline
function testBits(codes: v128, low: v128, high: v128): v128 {
  const byte = i8x16.shr_u(codes, 3), bit = i8x16.swizzle(i64x2.splat(0x8040201008040201), v128.and(codes, i8x16.splat(7)));
  const bytes = v128.or(i8x16.swizzle(low, byte), i8x16.swizzle(high, i8x16.sub(byte, i8x16.splat(16))));
  return i8x16.eq(v128.and(bytes, bit), bit);
}

/**
 * Stable partition of rows by a split, left side first. Returns the number of rows on the left. bins: the column's
 * bins, with a stride of `width` bytes. set: a 256-bit mask of the categories that go left, or 0 to split by `bin`.
 * spare: scratch, 4 bytes per row.
 */
export function boost_part(
  count: i32, rows: usize, bins: usize, width: i32, bin: i32, missingLeft: i32, set: usize, spare: usize,
): i32 {
  const end = rows + (<usize>count << 2), stride = <usize>width;
  let left = rows, right = spare, at = rows;
  // Eight rows at a time. If missing values go left, adding 1 wraps MISSING round to the lowest bin.
  const shift = i8x16.splat(<i8>missingLeft), last = i8x16.splat(<i8>(bin + missingLeft));
  let lowSet = shift, highSet = shift;
  if (set) {
    lowSet = v128.load(set);
    // The last bit stands for MISSING.
    highSet = i8x16.replace_lane(v128.load(set, 16), 15, load<u8>(set, 31) & 127 | <u8>(missingLeft << 7));
  }
  for (; end - at >= 32; at += 32) {
    let codes = v128.load8_splat(bins + <usize>load<u32>(at) * stride);
    codes = v128.load8_lane(bins + <usize>load<u32>(at, 4) * stride, codes, 1);
    codes = v128.load8_lane(bins + <usize>load<u32>(at, 8) * stride, codes, 2);
    codes = v128.load8_lane(bins + <usize>load<u32>(at, 12) * stride, codes, 3);
    codes = v128.load8_lane(bins + <usize>load<u32>(at, 16) * stride, codes, 4);
    codes = v128.load8_lane(bins + <usize>load<u32>(at, 20) * stride, codes, 5);
    codes = v128.load8_lane(bins + <usize>load<u32>(at, 24) * stride, codes, 6);
    codes = v128.load8_lane(bins + <usize>load<u32>(at, 28) * stride, codes, 7);
    const goLeft = set ? testBits(codes, lowSet, highSet) : i8x16.le_u(i8x16.add(codes, shift), last);
    const lefts: u32 = i8x16.bitmask(goLeft), rights = ~lefts;
    const low = v128.load(at), high = v128.load(at, 16);
    left = appendRows(appendRows(left, low, lefts & 15), high, lefts >> 4 & 15);
    right = appendRows(appendRows(right, low, rights & 15), high, rights >> 4 & 15);
  }
  for (; at < end; at += 4) {
    const row = load<u32>(at), code = <i32>load<u8>(bins + <usize>row * stride);
    let goesLeft = code <= bin;
    if (code == MISSING) goesLeft = missingLeft != 0;
    else if (set) goesLeft = ((load<u32>(set + (<usize>(code >> 5) << 2)) >> (code & 31)) & 1) != 0;
    store<u32>(left, row);
    store<u32>(right, row);
    left += select<usize>(4, 0, goesLeft);
    right += select<usize>(0, 4, goesLeft);
  }
  memory.copy(left, spare, right - spare);
  return <i32>((left - rows) >>> 2);
}
