// Renders vectors of pixels as images for a page. Zero is grey if the vector has negative values, otherwise black.
import { crc32, deflateSync } from 'node:zlib';
import type { ImageShape } from '../../../engine/dataset/dataset.ts';

/** A chunk of a PNG file: length, type, content, checksum. */
function chunk(type: string, content: Uint8Array): Buffer {
  const bytes = Buffer.alloc(content.length + 12);
  bytes.writeUInt32BE(content.length, 0);
  bytes.write(type, 4, 'latin1');
  bytes.set(content, 8);
  bytes.writeUInt32BE(crc32(bytes.subarray(4, -4)), bytes.length - 4);
  return bytes;
}

/** A PNG file with 8 bits for each channel. */
function encodePng({ width, height, channels }: ImageShape, pixels: Uint8Array): Buffer {
  const header = Buffer.alloc(13);
  header.writeUInt32BE(width, 0);
  header.writeUInt32BE(height, 4);
  header.set([8, channels === 1 ? 0 : 2], 8);
  const lineBytes = width * channels;
  // In PNG, each line begins with the number of its filter; 0: none.
  const lines = Buffer.alloc(height * (lineBytes + 1));
  for (let y = 0; y < height; y++) {
    lines.set(pixels.subarray(y * lineBytes, (y + 1) * lineBytes), y * (lineBytes + 1) + 1);
  }
  const signature = Buffer.from('\x89PNG\r\n\x1a\n', 'latin1');
  const chunks = [chunk('IHDR', header), chunk('IDAT', deflateSync(lines))];
  return Buffer.concat([signature, ...chunks, chunk('IEND', new Uint8Array(0))]);
}

/** A vector as the data URL of an image; undefined if `image` is absent or does not fit the vector. */
export function toImageUrl(
  vector: Float32Array,
  image: ImageShape | undefined,
): string | undefined {
  const { width = 0, height = 0, channels = 0 } = image ?? {};
  const isImage = (channels === 1 || channels === 3) && vector.length === width * height * channels;
  if (image === undefined || !isImage) return undefined;
  const maxAbs = vector.reduce((high, value) => Math.max(high, Math.abs(value)), 0) || 1;
  const isSigned = vector.some((value) => value < 0);
  const [from, step] = isSigned ? [127.5, 127.5 / maxAbs] : [0, 255 / maxAbs];
  const pixels = Uint8Array.from(vector, (value) => Math.round(from + step * value));
  return `data:image/png;base64,${encodePng(image, pixels).toString('base64')}`;
}
