// Converts numbers and dates from other scripts and from typographic signs to ASCII: ۱۲۳ · １２３ · ₹ 5 · −5 ·
// 2021年3月4日. src/data/cells/western.ts does the same.
import { wideBlank } from './cells';

/** Offset in `state` of the buffer for the converted cell. */
const WESTERN: usize = 1200;
/** Longer texts are not converted, as they are neither numbers nor dates. */
const TEXT_BYTES: usize = 300;

/** Code point of the digit 0 in each script whose ten digits are consecutive. Never written. */
const ZEROS: usize = memory.data<u16>([
  0x660, 0x6f0, 0x7c0, 0x966, 0x9e6, 0xa66, 0xae6, 0xb66, 0xbe6, 0xc66, 0xce6, 0xd66, 0xde6, 0xe50, 0xed0, 0xf20,
  0x1040, 0x17e0, 0x1810,
]);
const SCRIPTS: usize = 19;

/** NOTHING: the sign is left out. MORNING, AFTERNOON: am or pm is added after the time. */
const NOTHING: u16 = 1, MORNING: u16 = 2, AFTERNOON: u16 = 3;
/** TIME: 時 and 分 become a colon if digits follow. PART: 年 and 月 become a hyphen; a blank after them is dropped. */
const TIME: u16 = 4, PART: u16 = 5;

/** Pairs: a sign, and its replacement. Never written. */
const SIGNS: usize = memory.data<u16>([
  0x60c, 44, 0x66a, 37, 0x2030, 37, 0x66b, 46, 0x66c, 39, 0x2019, 39, 0x2212, 45, 0xe3f, 36, 0xfdfc, 36, 0xffe0, 36, 0xffe1, 36,
  0xffe5, 36, 0xffe6, 36, 0x5e74, PART, 0xb144, PART, 0x6708, PART, 0xc6d4, PART, 0x65e5, 32, 0xc77c, 32,
  0x6642, TIME, 0x65f6, TIME, 0xc2dc, TIME, 0x5206, TIME, 0xbd84, TIME, 0x79d2, NOTHING, 0xcd08, NOTHING,
  0x5348, NOTHING, 0xc624, NOTHING, 0x524d, MORNING, 0xc804, MORNING, 0x4e0a, MORNING,
  0x5f8c, AFTERNOON, 0xd6c4, AFTERNOON, 0x4e0b, AFTERNOON,
]);
const SIGN_COUNT: usize = 34;

@inline
export function westernAt(state: usize): usize {
  return state + WESTERN;
}

/** Returns the ASCII replacement for the character of `bytes` bytes at p, or 0 if the character stays. */
function signAt(p: usize, bytes: usize): u32 {
  const first: u32 = load<u8>(p), second: u32 = load<u8>(p, 1) & 63;
  if (bytes == 1 || bytes == 4) return 0;
  const point = bytes == 2
    ? ((first & 31) << 6) | second
    : ((first & 15) << 12) | (second << 6) | (load<u8>(p, 2) & 63);
  // Visible spaces become a blank. Zero-width characters (soft hyphens, joiners, direction and byte order marks) are
  // dropped.
  if (wideBlank(p) > 0) {
    return point == 0xa0 || point - 0x2000 <= 10 || point == 0x202f || point == 0x3000 ? 32 : NOTHING;
  }
  if (point - 0xff01 <= 93) return point - 0xfee0;
  if (point - 0xa2 <= 3 || point - 0x20a0 <= 47) return 36;
  if (point - 0x2010 <= 5) return 45;
  for (let i: usize = 0; i < SCRIPTS; i++) {
    const digit = point - load<u16>(ZEROS + (i << 1));
    if (digit <= 9) return 48 + digit;
  }
  for (let i: usize = 0; i < SIGN_COUNT; i++) {
    if (load<u16>(SIGNS + (i << 2)) == point) return load<u16>(SIGNS + (i << 2), 2);
  }
  return 0;
}

/**
 * Writes the cell [at, end) in ASCII to `westernAt`, and returns its end. Returns 0 if the cell is ASCII already, or
 * too long.
 */
export function western(at: usize, end: usize, state: usize): usize {
  let p = at;
  while (p < end && i8x16.bitmask(v128.load(p)) == 0) p += 16;
  if (p >= end || p + ctz(i8x16.bitmask(v128.load(p))) >= end || end - at > TEXT_BYTES) return 0;
  let out = state + WESTERN, half: u32 = 0, joined = false, colon = false;
  while (at < end) {
    const c: u32 = load<u8>(at);
    const bytes: usize = c < 128 ? 1 : c < 0xe0 ? 2 : c < 0xf0 ? 3 : 4, sign = signAt(at, bytes);
    if (sign == MORNING || sign == AFTERNOON) half = sign;
    else if (sign == PART) {
      store<u8>(out++, 45);
      joined = true;
      colon = false;
    } else if (sign == TIME) joined = colon = true;
    else if (sign != NOTHING) {
      const own = sign == 0 ? c : sign;
      if (own != 32 || (!joined && out > state + WESTERN)) {
        if (colon && own - 48 <= 9) store<u8>(out++, 58);
        joined = colon = false;
        store<u8>(out++, <u8>own);
        for (let i: usize = 1; sign == 0 && i < bytes; i++) store<u8>(out++, load<u8>(at + i));
      }
    }
    at += bytes;
  }
  while (out > state + WESTERN && load<u8>(out - 1) <= 32) out--;
  if (half != 0) {
    store<u8>(out, 32);
    store<u8>(out, half == MORNING ? 97 : 112, 1);
    store<u8>(out, 109, 2);
    out += 3;
  }
  store<u8>(out, 10);
  return out;
}
