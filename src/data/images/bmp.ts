// Decodes BMP files.
import type { Pixels } from './pixels.ts';

const [PLAIN, MASKS, ALPHA_MASKS] = [0, 3, 6];

/** Returns a function that extracts the channel `mask` from a pixel as 0–255. If `mask` is 0, it returns `fallback`. */
function createChannelReader(mask: number, fallback: number): (pixel: number) => number {
  if (mask === 0) return () => fallback;
  const shift = 31 - Math.clz32(mask & -mask);
  const maxValue = mask >>> shift;
  return (pixel) => Math.round((((pixel & mask) >>> shift) * 255) / maxValue);
}

/** Default RGBA masks for 16 and 32 bits per pixel. */
const defaultMasks = {
  16: [0x7c00, 0x3e0, 0x1f, 0],
  32: [0xff0000, 0xff00, 0xff, 0],
} as const;

/** Returns the pixels, a string with the reason for a failure, or undefined for a truncated file. */
export function decodeBmp(bytes: Buffer): Pixels | string | undefined {
  const [start, headerSize] = [bytes.readUInt32LE(10), bytes.readUInt32LE(14)];
  const [width, signed] = [bytes.readInt32LE(18), bytes.readInt32LE(22)];
  const [bits, compression] = [bytes.readUInt16LE(28), bytes.readUInt32LE(30)];
  if (![PLAIN, MASKS, ALPHA_MASKS].includes(compression)) return 'it is compressed: save it as PNG';
  const height = Math.abs(signed);
  const lineBytes = Math.ceil((width * bits) / 32) * 4;
  if (start + height * lineBytes > bytes.length) return undefined;
  const hasAlpha = compression === ALPHA_MASKS || headerSize > 52;
  const storedMasks = [54, 58, 62, 66].map((at, i) =>
    i < 3 || hasAlpha ? bytes.readUInt32LE(at) : 0,
  );
  const masks = compression === PLAIN ? defaultMasks[bits === 16 ? 16 : 32] : storedMasks;
  const channels = masks.map((mask, i) => createChannelReader(mask, i < 3 ? 0 : 255));
  const data = new Uint8Array(width * height * 4);
  for (let y = 0; y < height; y++) {
    // Rows are stored bottom-up, unless the height is negative.
    const line = start + (signed < 0 ? y : height - 1 - y) * lineBytes;
    for (let x = 0; x < width; x++) {
      const to = (y * width + x) * 4;
      if (bits === 16 || bits === 32) {
        const pixel =
          bits === 16 ? bytes.readUInt16LE(line + 2 * x) : bytes.readInt32LE(line + 4 * x);
        channels.forEach((read, i) => (data[to + i] = read(pixel)));
        continue;
      }
      const offset = line + ((x * bits) >> 3);
      const colour = (bytes[offset]! >> (8 - bits - ((x * bits) & 7))) & (2 ** bits - 1);
      const from = bits === 24 ? offset : 14 + headerSize + 4 * colour;
      data.set([bytes[from + 2]!, bytes[from + 1]!, bytes[from]!, 255], to);
    }
  }
  return { width, height, data };
}
