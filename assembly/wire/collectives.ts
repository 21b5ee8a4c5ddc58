// Arithmetic of the collectives: sums of 64-bit vectors, and the encoding of vectors that are mostly zero.

/** y ← y + x */
export function f64_add(n: i32, x: usize, y: usize): void {
  const body = x + (<usize>(n & ~1) << 3);
  for (; x < body; x += 16, y += 16) v128.store(y, f64x2.add(v128.load(y), v128.load(x)));
  if (n & 1) store<f64>(y, load<f64>(y) + load<f64>(x));
}

/** y ← y + x, 64-bit integers, wrapping */
export function i64_add(n: i32, x: usize, y: usize): void {
  const body = x + (<usize>(n & ~1) << 3);
  for (; x < body; x += 16, y += 16) v128.store(y, i64x2.add(v128.load(y), v128.load(x)));
  if (n & 1) store<i64>(y, load<i64>(y) + load<i64>(x));
}

/** y ← max(y, x), i32 */
export function i32_max(n: i32, x: usize, y: usize): void {
  for (const end = x + (<usize>n << 2); x < end; x += 4, y += 4) store<i32>(y, max(load<i32>(y), load<i32>(x)));
}

/** y ← y | x, 32-bit words */
export function words_or(n: i32, x: usize, y: usize): void {
  for (const end = x + (<usize>n << 2); x < end; x += 4, y += 4) store<u32>(y, load<u32>(y) | load<u32>(x));
}

/** Bytes of a bitmap of n bits, in whole 32-bit words. */
@inline function bitmapBytes(n: i32): usize {
  return <usize>((n + 31) >>> 5) << 2;
}

/**
 * Encodes n 32-bit words as a bitmap of the nonzero ones, followed by their values. `out` holds the bitmap and n words.
 * Returns the number of words written.
 */
export function words_pack(n: i32, words: usize, out: usize): i32 {
  let values = out + bitmapBytes(n);
  for (let first = 0; first < n; first += 32) {
    const count = min(32, n - first);
    const block = words + (<usize>first << 2);
    let mask: u32 = 0;
    let i = 0;
    for (; i + 4 <= count; i += 4) {
      const isSet = i32x4.ne(v128.load(block + (<usize>i << 2)), i32x4.splat(0));
      mask |= <u32>i32x4.bitmask(isSet) << i;
    }
    for (; i < count; i++) mask |= <u32>(load<u32>(block + (<usize>i << 2)) != 0) << i;
    store<u32>(out + (<usize>first >> 3), mask);
    for (; mask; mask &= mask - 1, values += 4) {
      store<u32>(values, load<u32>(block + (<usize>ctz(mask) << 2)));
    }
  }
  return <i32>((values - out) >>> 2);
}

/** Decodes what `words_pack` wrote into n words, which must be zero. */
export function words_unpack(n: i32, packed: usize, words: usize): void {
  let values = packed + bitmapBytes(n);
  for (let first = 0; first < n; first += 32) {
    const block = words + (<usize>first << 2);
    for (let mask = load<u32>(packed + (<usize>first >> 3)); mask; mask &= mask - 1, values += 4) {
      store<u32>(block + (<usize>ctz(mask) << 2), load<u32>(values));
    }
  }
}
