// LZW decompression (Lempel, Ziv and Welch 1984) for GIF and TIFF. Each code stands for an earlier sequence plus one
// byte.
const codesMax = 4096;

type LzwOptions = {
  /** Bits of a single value. */
  readonly bits: number;
  /** True for GIF, whose codes are packed LSB first. TIFF packs MSB first, and widens codes one code earlier. */
  readonly isLsbFirst: boolean;
};

/** Returns `size` values, or fewer if the data is damaged. */
export function unpackLzw(
  bytes: Uint8Array,
  size: number,
  { bits, isLsbFirst }: LzwOptions,
): Uint8Array {
  const out = new Uint8Array(size);
  const [clear, end] = [1 << bits, (1 << bits) + 1];
  // The sequence of a code is the sequence of `before[code]` followed by the value `last[code]`.
  const before = new Int32Array(codesMax);
  const last = Uint8Array.from({ length: codesMax }, (_, code) => code);
  const lengths = new Int32Array(codesMax).fill(1);
  let [width, next, previous] = [bits + 1, end + 1, -1];
  let [at, bitBuffer, bitCount, to] = [0, 0, 0, 0];
  while (to < size) {
    for (; bitCount < width; bitCount += 8) {
      if (at >= bytes.length) return out.subarray(0, to);
      const byte = bytes[at++]!;
      bitBuffer = isLsbFirst ? bitBuffer | (byte << bitCount) : (bitBuffer << 8) | byte;
    }
    bitCount -= width;
    const mask = (1 << width) - 1;
    const code = isLsbFirst ? bitBuffer & mask : (bitBuffer >>> bitCount) & mask;
    bitBuffer = isLsbFirst ? bitBuffer >>> width : bitBuffer & ((1 << bitCount) - 1);
    if (code === end) break;
    if (code === clear) {
      [width, next, previous] = [bits + 1, end + 1, -1];
      continue;
    }
    // A code that is not defined yet stands for the previous sequence, with its first value added at the end.
    const isNew = code >= next;
    if (code > next || (isNew && previous < 0)) break;
    const known = isNew ? previous : code;
    const length = lengths[known]!;
    for (let i = to + length - 1, link = known; i >= to; i--, link = before[link]!)
      out[i] = last[link]!;
    if (isNew) out[to + length] = out[to]!;
    if (previous >= 0 && next < codesMax) {
      before[next] = previous;
      last[next] = out[to]!;
      lengths[next] = lengths[previous]! + 1;
      next += 1;
    }
    if (next + (isLsbFirst ? 0 : 1) >= 1 << width && width < 12) width += 1;
    to += length + (isNew ? 1 : 0);
    previous = code;
  }
  return out.subarray(0, Math.min(to, size));
}
