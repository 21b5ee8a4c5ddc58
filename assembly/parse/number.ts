// Reads decimal numbers, [+-] digits [. digits] [e [+-] digits], into an f64.
//
//   value = mantissa · 10^exponent, the mantissa being the first 19 significant digits as a u64
//
// Up to 15 digits and |exponent| ≤ 22, both factors are exact in f64, so the result is the nearest f64 (Clinger
// 1990). Otherwise it is off by at most 2 units in the last place of an f64. That is 2^-28 units of the f32 that is
// stored. So the f32 is almost always the nearest one, and never off by more than 1 unit.
import { NUMBER } from './codes';

/** 10^0 … 10^64. They suffice, as f32 reaches from 1e-45 to 3e38, and the mantissa is below 1.9e19. Never written. */
const POWERS: usize = memory.data<f64>([
  1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12,
  1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22, 1e23, 1e24, 1e25,
  1e26, 1e27, 1e28, 1e29, 1e30, 1e31, 1e32, 1e33, 1e34, 1e35, 1e36, 1e37, 1e38,
  1e39, 1e40, 1e41, 1e42, 1e43, 1e44, 1e45, 1e46, 1e47, 1e48, 1e49, 1e50, 1e51,
  1e52, 1e53, 1e54, 1e55, 1e56, 1e57, 1e58, 1e59, 1e60, 1e61, 1e62, 1e63, 1e64,
]);

function scale(mantissa: u64, exponent: i32): f64 {
  const value = <f64>mantissa;
  if (exponent == 0 || mantissa == 0) return value;
  if (exponent < 0) return exponent < -64 ? 0 : value / load<f64>(POWERS + (<usize>-exponent << 3));
  return exponent > 38 ? Infinity : value * load<f64>(POWERS + (<usize>exponent << 3));
}

/** Slow path for more than 19 digits: rereads the first 19 significant ones. The rest only affect the exponent. */
function parseLongNumber(p: usize, exponent: i32): f64 {
  let mantissa: u64 = 0;
  let significant = 0, dropped = 0, fraction = 0, inFraction = false;
  for (;; p++) {
    const c: u32 = load<u8>(p);
    if (c == 46 && !inFraction) {
      inFraction = true;
      continue;
    }
    const d = c - 48;
    if (d > 9) break;
    if (inFraction) fraction++;
    if (significant == 19) {
      dropped++;
      continue;
    }
    mantissa = mantissa * 10 + d;
    if (mantissa != 0) significant++;
  }
  return scale(mantissa, exponent + dropped - fraction);
}

/**
 * Parses the number at p. A terminating byte must follow it, such as the line feed. Returns the address after the
 * number, with its value at state + NUMBER; or 0 if there is no number. Values beyond f32 or f64 become Infinity.
 */
export function readNumber(p: usize, state: usize): usize {
  let c: u32 = load<u8>(p);
  const negative = c == 45;
  if (negative || c == 43) c = load<u8>(++p);
  const first = p;
  let mantissa: u64 = 0;
  let d = c - 48;
  while (d <= 9) {
    mantissa = mantissa * 10 + d;
    d = <u32>load<u8>(++p) - 48;
  }
  let digits = <i32>(p - first), exponent = 0;
  // d is the byte minus '0', unsigned, so −2 is '.'. The tests for 'e' and 'E' below work the same way.
  if (d == <u32>-2) {
    const point = ++p;
    d = <u32>load<u8>(p) - 48;
    while (d <= 9) {
      mantissa = mantissa * 10 + d;
      d = <u32>load<u8>(++p) - 48;
    }
    exponent = -<i32>(p - point);
    digits -= exponent;
  }
  if (digits == 0) return 0;
  let explicit = 0;
  if (d == 53 || d == 21) {
    c = load<u8>(++p);
    const minus = c == 45;
    if (minus || c == 43) c = load<u8>(++p);
    d = c - 48;
    if (d > 9) return 0;
    while (d <= 9) {
      // Capping the exponent is safe: no line has enough mantissa digits to offset an exponent this large.
      if (explicit < 100000000) explicit = explicit * 10 + <i32>d;
      d = <u32>load<u8>(++p) - 48;
    }
    if (minus) explicit = -explicit;
  }
  const value = digits > 19 ? parseLongNumber(first, explicit) : scale(mantissa, exponent + explicit);
  store<f64>(state, negative ? -value : value, NUMBER);
  return p;
}

/** Mask table: the 16 bytes at WINDOW + n end in n bytes of 0xff. Never written, like the tables below. */
const WINDOW: usize = memory.data<u8>([
  0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
  255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255,
], 16);
/** Divisors for 0 … 15 digits after the point, then 1 for numbers without a point; then all of these negated. */
const DIVISORS: usize = memory.data<f64>([
  1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1,
  -1, -1e1, -1e2, -1e3, -1e4, -1e5, -1e6, -1e7, -1e8, -1e9, -1e10, -1e11, -1e12, -1e13, -1e14,
  -1e15, -1,
]);

/**
 * Splatted constants, at the offsets below. V8 rebuilds a constant vector at each use, with three instructions; a load
 * takes one.
 */
const LANES: usize = memory.data<u32>([
  0x30303030, 0x30303030, 0x30303030, 0x30303030, 0x76767676, 0x76767676, 0x76767676, 0x76767676,
  0xa010a01, 0xa010a01, 0xa010a01, 0xa010a01, 0x10064, 0x10064, 0x10064, 0x10064, 0x12710, 0x12710, 0x12710, 0x12710,
], 16);
const ZERO_DIGITS: usize = 0, OVER_NINE: usize = 16, TENS: usize = 32, HUNDREDS: usize = 48, TEN_THOUSANDS: usize = 64;

/** Mask of the last n of 16 bytes. */
@inline
function lastBytes(n: i32): v128 {
  return v128.load(WINDOW + n);
}

/** Converts 16 digits to an integer. The last digit is in lane 15. */
@inline
function sixteenDigits(d: v128): i64 {
  // Combines adjacent digits a and b into 10 a + b, which is the upper byte of (a + 256 b) · (1 + 256 · 10).
  const pairs = i16x8.shr_u(i16x8.mul(d, v128.load(LANES + TENS)), 8);
  const fours = i32x4.dot_i16x8_s(pairs, v128.load(LANES + HUNDREDS));
  const eights = i32x4.dot_i16x8_s(i16x8.narrow_i32x4_s(fours, fours), v128.load(LANES + TEN_THOUSANDS));
  const both = i64x2.extract_lane(eights, 0);
  return (both & 0xffffffff) * 100000000 + (both >> 32);
}

/**
 * Parses [at, end) like readNumber, if it has no exponent and at most 16 characters after its sign; otherwise returns
 * NaN. It runs the same few instructions for any length, which is cheaper than one mispredicted branch. Reads up to 17
 * bytes before `end`.
 */
@inline
export function parseShortNumber(at: usize, end: usize): f64 {
  const c: u32 = load<u8>(at), negative = u32(c == 45);
  const length = <i32>(end - at) - <i32>(negative | u32(c == 43));
  if (<u32>length > 16) return NaN;
  const zeros = v128.load(LANES + ZERO_DIGITS);
  const d = v128.and(i8x16.sub(v128.load(end - 16), zeros), lastBytes(length));
  // Finds the non-digits: adding 118 sets the highest bit of every byte above 9.
  const nonDigits = i8x16.bitmask(i8x16.add_sat_u(d, v128.load(LANES + OVER_NINE)));
  // Number of digits after the point; 16 without a point.
  const decimals = clz((nonDigits << 1) | 1) - 15;
  if (nonDigits != 0) {
    if ((nonDigits & (nonDigits - 1)) != 0 || load<u8>(end - 1 - decimals) != 46) return NaN;
  }
  if (length == i32(nonDigits != 0)) return NaN;
  const before = v128.and(i8x16.sub(v128.load(end - 17), zeros), lastBytes(length - 1));
  const digits = v128.bitselect(d, before, lastBytes(decimals));
  const divisor = load<f64>(DIVISORS + (<usize>(decimals + 17 * negative) << 3));
  return <f64>sixteenDigits(digits) / divisor;
}

/** The number [at, end), or NaN. */
@inline
export function parseNumber(at: usize, end: usize, state: usize): f64 {
  const value = parseShortNumber(at, end);
  return value == value ? value : parseSlowNumber(at, end, state);
}

/** Slow path for long numbers and exponents. Most texts that get here are not numbers, and are rejected early. */
export function parseSlowNumber(at: usize, end: usize, state: usize): f64 {
  const v = v128.load(at, 1), inside = (1 << min(<i32>(end - at) - 1, 16)) - 1;
  const nonDigits = i8x16.bitmask(i8x16.gt_u(i8x16.sub(v, i8x16.splat(48)), i8x16.splat(9))) & inside;
  const exponents = i8x16.bitmask(i8x16.eq(v128.or(v, i8x16.splat(32)), i8x16.splat(101))) & inside;
  if (exponents == 0 && (end - at <= 16 || (nonDigits & (nonDigits - 1)) != 0)) return NaN;
  return readNumber(at, state) == end ? load<f64>(state, NUMBER) : NaN;
}

/** If the text at p begins with a zero and another digit, as in 01234, returns that digit. Otherwise above 9. */
@inline
export function digitAfterZero(p: usize): u32 {
  return rotr<u32>(<u32>load<u16>(p) - 0x3030, 8);
}

/**
 * value − offset, where `value` was read from [at, end). Beyond 2^53 an f64 has lost the last digits of an integer, so
 * the difference is taken from the digits, if they are at most 19. See also subtractOffset in src/data/cells/numbers.ts.
 */
export function subtractOffset(value: f64, offset: f64, at: usize, end: usize): f64 {
  const size = abs(offset);
  if (size < 9007199254740992.0 || size >= 1e19 || value != value) return value - offset;
  const negative = load<u8>(at) == 45;
  if (negative) at++;
  if (negative != (offset < 0) || end - at > 19) return value - offset;
  let digits: u64 = 0;
  for (; at < end; at++) {
    const d = <u32>load<u8>(at) - 48;
    if (d > 9) return value - offset;
    digits = digits * 10 + d;
  }
  const whole = <u64>size, difference = digits >= whole ? <f64>(digits - whole) : -<f64>(whole - digits);
  return negative ? -difference : difference;
}

@inline
export function isFiniteF32(value: f32): bool {
  return abs(value) <= f32.MAX_VALUE;
}
