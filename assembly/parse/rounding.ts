// The distance from the f64 that number.ts parses to the nearest f64, in units in the last place (ulps).
//
//   text = digits / 10^k,  value = m · 2^e        ulps = round( (digits · 2^(−e−k) − m · 5^k) / 5^k )
//
// The distance is at most 3, so up to k = 26 the numerator fits an i64, although its two terms overflow.

export const UNKNOWN_ULPS: i32 = 8;
const HIDDEN_BIT: u64 = 0x10000000000000;

/** `value` was parsed from [at, end), and is below 2^53 in magnitude. The result is to be added to its bits. */
export function countUlps(at: usize, end: usize, value: f64): i32 {
  let digits: u64 = 0;
  let point: usize = 0;
  for (; at < end && load<u8>(at) <= 57; at++) {
    const c: u32 = load<u8>(at);
    if (c == 46) point = at;
    if (c < 48) continue;
    if (digits >= 1000000000000000000) return UNKNOWN_ULPS;
    digits = digits * 10 + (c - 48);
  }
  let k = point == 0 ? 0 : <i32>(at - point) - 1, exponent = 0;
  if (end - at > 5) return UNKNOWN_ULPS;
  for (let p = at + 1; p < end; p++) if (load<u8>(p) >= 48) exponent = exponent * 10 + <i32>load<u8>(p) - 48;
  k += load<u8>(at, 1) == 45 ? exponent : -exponent;
  if (digits <= 2 * HIDDEN_BIT && k <= 22) return 0;
  const bits = reinterpret<u64>(abs(value));
  const m = (bits & (HIDDEN_BIT - 1)) | HIDDEN_BIT, shift = 1075 - <i32>(bits >> 52) - k;
  if (<u32>k > 26 || shift < 0 || digits == 0) return UNKNOWN_ULPS;
  let power: u64 = 1;
  for (let base: u64 = 5; k != 0; k >>= 1, base *= base) if (k & 1) power *= base;
  const error = <i64>((shift < 64 ? digits << shift : 0) - m * power);
  if (error == 0) return 0;
  // The size of an ulp changes at a power of two.
  if (m < HIDDEN_BIT + 4 || m > 2 * HIDDEN_BIT - 4) return UNKNOWN_ULPS;
  const size = <u64>abs(error), half = power >> 1;
  const ulps = i32(size > half) + i32(size > half + power) + i32(size > half + 2 * power);
  return error < 0 ? -ulps : ulps;
}
