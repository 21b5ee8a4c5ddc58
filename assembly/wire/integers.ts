// Encodes integers in as few bytes as they need, without loss. It suits i32, i64, and pairs of i32 that were summed as i64.
//
// A block has 16 pairs of 32-bit words. Its low and its high words each get a width of 0 to 4 bytes:
//
//   │ low width + 16 · high width │ 16 low words │ 16 high words │
//
// Words are zigzag-encoded: 0, −1, 1, −2 … become 0, 1, 2, 3 …. A high word is first increased by the sign bit of its low
// word, so it is 0 for an i64 that fits into 32 bits. The words after the last block are copied.

const BLOCK_WORDS: i32 = 32;

/** For each width, the swizzle that moves the low bytes of four words to the front. −1 is an empty lane. Never written. */
const NARROW: usize = memory.data<i32>([
  -1, -1, -1, -1,
  0x0c080400, -1, -1, -1,
  0x05040100, 0x0d0c0908, -1, -1,
  0x04020100, 0x09080605, 0x0e0d0c0a, -1,
  0x03020100, 0x07060504, 0x0b0a0908, 0x0f0e0d0c,
], 16);

/** Their inverses. Never written. */
const WIDEN: usize = memory.data<u32>([
  0xffffffff, 0xffffffff, 0xffffffff, 0xffffffff,
  0xffffff00, 0xffffff01, 0xffffff02, 0xffffff03,
  0xffff0100, 0xffff0302, 0xffff0504, 0xffff0706,
  0xff020100, 0xff050403, 0xff080706, 0xff0b0a09,
  0x03020100, 0x07060504, 0x0b0a0908, 0x0f0e0d0c,
], 16);

@inline
function zigzag(x: v128): v128 {
  return v128.xor(i32x4.shl(x, 1), i32x4.shr_s(x, 31));
}

@inline
function unzigzag(x: v128): v128 {
  return v128.xor(i32x4.shr_u(x, 1), i32x4.shr_s(i32x4.shl(x, 31), 31));
}

/** The low words of four pairs. */
@inline
function loadLows(at: usize): v128 {
  return v128.shuffle<i32>(v128.load(at), v128.load(at, 16), 0, 2, 4, 6);
}

/** Their high words, plus the sign bits of the low ones. */
@inline
function loadHighs(at: usize): v128 {
  return i32x4.add(v128.shuffle<i32>(v128.load(at), v128.load(at, 16), 1, 3, 5, 7), i32x4.shr_u(loadLows(at), 31));
}

/** Writes 16 words in the width of the largest, and returns that. Up to 64 bytes are overwritten. */
@inline
function storeNarrow(to: usize, a: v128, b: v128, c: v128, d: v128): usize {
  const bits = v128.or(v128.or(a, b), v128.or(c, d)), both = i64x2.extract_lane(bits, 0) | i64x2.extract_lane(bits, 1);
  const width = <usize>(39 - clz(<u32>(both | both >> 32))) >> 3, narrow = v128.load(NARROW + (width << 4));
  v128.store(to, i8x16.swizzle(a, narrow));
  v128.store(to + 4 * width, i8x16.swizzle(b, narrow));
  v128.store(to + 8 * width, i8x16.swizzle(c, narrow));
  v128.store(to + 12 * width, i8x16.swizzle(d, narrow));
  return width;
}

/** Encodes n words. `out` holds 4 n + ⌊n / 32⌋ bytes. Returns the number of bytes written. */
export function integers_pack(n: i32, words: usize, out: usize): i32 {
  let to = out;
  for (; n >= BLOCK_WORDS; n -= BLOCK_WORDS, words += 128) {
    const low = storeNarrow(
      to + 1, zigzag(loadLows(words)), zigzag(loadLows(words + 32)), zigzag(loadLows(words + 64)), zigzag(loadLows(words + 96)),
    );
    const high = storeNarrow(
      to + 1 + 16 * low, zigzag(loadHighs(words)), zigzag(loadHighs(words + 32)), zigzag(loadHighs(words + 64)), zigzag(loadHighs(words + 96)),
    );
    store<u8>(to, low | high << 4);
    to += 1 + 16 * (low + high);
  }
  memory.copy(to, words, <usize>n << 2);
  return <i32>(to - out) + (n << 2);
}

/** Decodes what `integers_pack` wrote into n words. It may read all the bytes that `out` had to hold. */
export function integers_unpack(n: i32, packed: usize, words: usize): void {
  for (; n >= BLOCK_WORDS; n -= BLOCK_WORDS) {
    const widths = <usize>load<u8>(packed++), low = widths & 15, high = widths >> 4;
    const widenLow = v128.load(WIDEN + (low << 4)), widenHigh = v128.load(WIDEN + (high << 4));
    let highsAt = packed + 16 * low;
    for (const end = words + 128; words < end; words += 32, packed += 4 * low, highsAt += 4 * high) {
      const lows = unzigzag(i8x16.swizzle(v128.load(packed), widenLow));
      const highs = i32x4.sub(unzigzag(i8x16.swizzle(v128.load(highsAt), widenHigh)), i32x4.shr_u(lows, 31));
      v128.store(words, v128.shuffle<i32>(lows, highs, 0, 4, 1, 5));
      v128.store(words, v128.shuffle<i32>(lows, highs, 2, 6, 3, 7), 16);
    }
    packed = highsAt;
  }
  memory.copy(words, packed, <usize>n << 2);
}
