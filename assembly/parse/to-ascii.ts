// Converts numbers and dates from other scripts and from typographic signs to ASCII: ۱۲۳ · １２３ · ₹ 5 · −5 ·
// 2021年3月4日. src/data/cells/to-ascii.ts does the same.
import { wideBlankBytes } from './cells';

/** Offset in `state` of the buffer for the converted cell. */
const BUFFER: usize = 1200;
/** Longer texts are not converted, as they are neither numbers nor dates. */
const TEXT_BYTES: usize = 300;

/** Code point of the digit 0 in each script whose ten digits are consecutive. Never written. */
const ZEROS: usize = memory.data<u16>([
  0x660, 0x6f0, 0x7c0, 0x966, 0x9e6, 0xa66, 0xae6, 0xb66, 0xbe6, 0xc66, 0xce6, 0xd66, 0xde6, 0xe50, 0xed0, 0xf20,
  0x1040, 0x17e0, 0x1810,
]);
const SCRIPTS: usize = 19;

/** OMIT: the sign is left out. MORNING, AFTERNOON: am or pm is added after the time. */
const OMIT: u16 = 1, MORNING: u16 = 2, AFTERNOON: u16 = 3;
/** TIME: 時 and 分 become a colon if digits follow. PART: 年 and 月 become a hyphen; a blank after them is dropped. */
const TIME: u16 = 4, PART: u16 = 5;

/** Pairs: a sign, and its replacement. Never written. */
const SIGNS: usize = memory.data<u16>([
  0x60c, 44, 0x66a, 37, 0x2030, 37, 0x66b, 46, 0x66c, 39, 0x2019, 39, 0x2212, 45, 0xe3f, 36, 0xfdfc, 36, 0xffe0, 36, 0xffe1, 36,
  0xffe5, 36, 0xffe6, 36, 0x5e74, PART, 0xb144, PART, 0x6708, PART, 0xc6d4, PART, 0x65e5, 32, 0xc77c, 32,
  0x6642, TIME, 0x65f6, TIME, 0xc2dc, TIME, 0x5206, TIME, 0xbd84, TIME, 0x79d2, OMIT, 0xcd08, OMIT,
  0x5348, OMIT, 0xc624, OMIT, 0x524d, MORNING, 0xc804, MORNING, 0x4e0a, MORNING,
  0x5f8c, AFTERNOON, 0xd6c4, AFTERNOON, 0x4e0b, AFTERNOON,
]);
const SIGN_COUNT: usize = 34;

@inline
export function asciiBuffer(state: usize): usize {
  return state + BUFFER;
}

/** Returns the ASCII replacement for the character of `bytes` bytes at p, or 0 if the character stays. */
function findReplacement(p: usize, bytes: usize): u32 {
  const first: u32 = load<u8>(p), second: u32 = load<u8>(p, 1) & 63;
  if (bytes == 1 || bytes == 4) return 0;
  const point = bytes == 2
    ? ((first & 31) << 6) | second
    : ((first & 15) << 12) | (second << 6) | (load<u8>(p, 2) & 63);
  // Visible spaces become a blank. Zero-width characters (soft hyphens, joiners, direction and byte order marks) are
  // dropped.
  if (wideBlankBytes(p) > 0) {
    return point == 0xa0 || point - 0x2000 <= 10 || point == 0x202f || point == 0x3000 ? 32 : OMIT;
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
 * Writes the cell [at, end) in ASCII to `asciiBuffer`, and returns its end. Returns 0 if the cell is ASCII already, or
 * too long.
 */
export function toAscii(at: usize, end: usize, state: usize): usize {
  let p = at;
  while (p < end && i8x16.bitmask(v128.load(p)) == 0) p += 16;
  if (p >= end || p + ctz(i8x16.bitmask(v128.load(p))) >= end || end - at > TEXT_BYTES) return 0;
  let out = state + BUFFER, meridiem: u32 = 0, joined = false, colon = false;
  while (at < end) {
    const c: u32 = load<u8>(at);
    const bytes: usize = c < 128 ? 1 : c < 0xe0 ? 2 : c < 0xf0 ? 3 : 4, sign = findReplacement(at, bytes);
    if (sign == MORNING || sign == AFTERNOON) meridiem = sign;
    else if (sign == PART) {
      store<u8>(out++, 45);
      joined = true;
      colon = false;
    } else if (sign == TIME) joined = colon = true;
    else if (sign != OMIT) {
      const byte = sign == 0 ? c : sign;
      if (byte != 32 || (!joined && out > state + BUFFER)) {
        if (colon && byte - 48 <= 9) store<u8>(out++, 58);
        joined = colon = false;
        store<u8>(out++, <u8>byte);
        for (let i: usize = 1; sign == 0 && i < bytes; i++) store<u8>(out++, load<u8>(at + i));
      }
    }
    at += bytes;
  }
  while (out > state + BUFFER && load<u8>(out - 1) <= 32) out--;
  if (meridiem != 0) {
    store<u8>(out, 32);
    store<u8>(out, meridiem == MORNING ? 97 : 112, 1);
    store<u8>(out, 109, 2);
    out += 3;
  }
  store<u8>(out, 10);
  return out;
}
