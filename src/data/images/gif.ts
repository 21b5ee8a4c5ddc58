// Decodes GIF files. Only the first frame of an animation is read.
import { gifColourBytes } from './header.ts';
import { unpackLzw } from './lzw.ts';
import type { Pixels } from './pixels.ts';

const [IMAGE, EXTENSION, CONTROL] = [0x2c, 0x21, 0xf9];
/** First row and row step of each interlacing pass, in file order. */
const interlaced = [
  [0, 8],
  [4, 8],
  [2, 4],
  [1, 2],
] as const;

/** Indices of the image's rows, in the order in which the file stores them. */
function listRowOrder(height: number, isInterlaced: boolean): readonly number[] {
  const passes = isInterlaced ? interlaced : ([[0, 1]] as const);
  return passes.flatMap(([first, step]) =>
    Array.from(
      { length: Math.max(0, Math.ceil((height - first) / step)) },
      (_, i) => first + i * step,
    ),
  );
}

/** Joins length-prefixed blocks of up to 255 bytes. Returns the data and the offset after the last block. */
function joinBlocks(bytes: Buffer, from: number): readonly [data: Buffer, end: number] {
  const blocks: Buffer[] = [];
  let at = from;
  for (let size = bytes[at] ?? 0; size > 0; size = bytes[at] ?? 0) {
    blocks.push(bytes.subarray(at + 1, at + 1 + size));
    at += size + 1;
  }
  return [Buffer.concat(blocks), at + 1];
}

/** Undefined for damaged files. */
export function decodeGif(bytes: Buffer): Pixels | undefined {
  const [width, height, flags] = [bytes.readUInt16LE(6), bytes.readUInt16LE(8), bytes[10]!];
  const data = new Uint8Array(width * height * 4);
  let transparent = -1;
  let at = 13 + gifColourBytes(flags);
  while (bytes[at] === EXTENSION) {
    const [content, end] = joinBlocks(bytes, at + 2);
    if (bytes[at + 1] === CONTROL && (content[0]! & 1) === 1) transparent = content[3]!;
    at = end;
  }
  if (bytes[at] !== IMAGE) return undefined;
  const [left, top, frameWidth, frameHeight] = [1, 3, 5, 7].map((offset) =>
    bytes.readUInt16LE(at + offset),
  ) as [number, number, number, number];
  const imageFlags = bytes[at + 9]!;
  const colours = imageFlags < 0x80 ? 13 : at + 10;
  at += 10 + gifColourBytes(imageFlags);
  const [packed] = joinBlocks(bytes, at + 1);
  const indices = unpackLzw(packed, frameWidth * frameHeight, {
    bits: bytes[at]!,
    isLsbFirst: true,
  });
  if (indices.length < frameWidth * frameHeight) return undefined;
  for (const [row, line] of listRowOrder(frameHeight, (imageFlags & 0x40) !== 0).entries()) {
    for (let x = 0; x < frameWidth && left + x < width && top + line < height; x++) {
      const colour = indices[row * frameWidth + x]!;
      if (colour === transparent) continue;
      const [to, from] = [((top + line) * width + left + x) * 4, colours + 3 * colour];
      data.set([bytes[from]!, bytes[from + 1]!, bytes[from + 2]!, 255], to);
    }
  }
  return { width, height, data };
}
