// Reads the format, size and channels of an image from its file header.
import type { ImageShape } from '../../engine/dataset/dataset.ts';

/** Reads `length` bytes at offset `at`, or fewer at the end of the file. */
export type ByteReader = (at: number, length: number) => Buffer;

/** Number of leading bytes that identify the format. */
export const MAGIC_BYTES = 12;

const formats = {
  PNG: /^\x89PNG/,
  JPEG: /^\xff\xd8\xff/,
  WebP: /^RIFF[^]{4}WEBP/,
  BMP: /^BM[^]{4}\0\0\0\0/,
  GIF: /^GIF8[79]a/,
  TIFF: /^(II\*\0|MM\0\*)/,
} as const;
export type ImageFormat = keyof typeof formats;

/** Names of the formats that are read, for messages. */
export const imageFormats = 'PNG, JPEG, WebP, BMP, GIF or TIFF';
/** File extensions of images, and a pattern for file names that have one. */
export const imageExtensions = 'png|jpe?g|webp|bmp|gif|tiff?';
export const imageNamePattern = new RegExp(`\\.(${imageExtensions})$`, 'i');

const readMagic = (head: Uint8Array) =>
  Buffer.from(head.subarray(0, MAGIC_BYTES)).toString('latin1');

/** Detects a supported image format from the first bytes of a file. */
export function detectImageFormat(head: Uint8Array): ImageFormat | undefined {
  const text = readMagic(head);
  return (Object.keys(formats) as ImageFormat[]).find((format) => formats[format].test(text));
}

export const isImage = (bytes: Uint8Array) => detectImageFormat(bytes) !== undefined;

const unsupportedFormats: readonly (readonly [name: string, begins: RegExp])[] = [
  ['BigTIFF', /^(II\+\0|MM\0\+)/],
  ['AVIF', /^[^]{4}ftypavi/],
  ['HEIC', /^[^]{4}ftyp(hei|hev|mif)/],
];

/** Names a known but unsupported image format from the first bytes; undefined for anything else. */
export function detectUnsupportedImage(head: Uint8Array): string | undefined {
  const text = readMagic(head);
  return unsupportedFormats.find(([, magic]) => magic.test(text))?.[0];
}

/** Advice for images in a format that is not read. */
export const formatConvertHint = (files: string) =>
  `convert them to PNG: magick mogrify -format png ${files}`;

/** Returns the values of a TIFF tag, or an empty list if the tag is absent. */
export type TiffTags = (tag: number) => readonly number[];

/** Size in bytes of the TIFF field types BYTE, SHORT and LONG. */
const numberBytes: Readonly<Record<number, 1 | 2 | 4>> = { 1: 1, 3: 2, 4: 4 };
const countMax = 1 << 20;

/** Reads the tag directory of the first image in a TIFF file; undefined if it is damaged. */
export function readTiffTags(read: ByteReader): TiffTags | undefined {
  const head = read(0, 8);
  if (head.length < 8) return undefined;
  const isLittle = head[0] === 0x49;
  const readUint = (bytes: Buffer, at: number, size: 1 | 2 | 4) =>
    isLittle ? bytes.readUIntLE(at, size) : bytes.readUIntBE(at, size);
  const first = readUint(head, 4, 4);
  const start = read(first, 2);
  if (start.length < 2) return undefined;
  const count = readUint(start, 0, 2);
  const entries = read(first + 2, 12 * count);
  if (entries.length < 12 * count) return undefined;
  const offsets = new Map(
    Array.from({ length: count }, (_, i) => [readUint(entries, 12 * i, 2), 12 * i]),
  );
  return (tag) => {
    const at = offsets.get(tag);
    if (at === undefined) return [];
    const size = numberBytes[readUint(entries, at + 2, 2)];
    const length = readUint(entries, at + 4, 4);
    if (size === undefined || length > countMax) return [];
    const isInside = size * length <= 4;
    const values = isInside
      ? entries.subarray(at + 8, at + 12)
      : read(readUint(entries, at + 8, 4), size * length);
    if (values.length < size * length) return [];
    return Array.from({ length }, (_, i) => readUint(values, size * i, size));
  };
}

/** True if all colours of a palette are grey. `bytes`: size of one entry. */
const areGrey = (colours: Uint8Array, bytes: number) =>
  colours.every((value, i) => i % bytes > 2 || value === colours[i - (i % bytes)]);

const PALETTE = 3;

/** True if all colours of a PNG's palette are grey. The palette precedes the pixel data. */
function isGreyPalette(read: ByteReader): boolean {
  for (let at = 33; ;) {
    const head = read(at, 8);
    if (head.length < 8) return false;
    const [length, name] = [head.readUInt32BE(0), head.toString('latin1', 4)];
    if (name === 'IDAT') return false;
    if (name !== 'PLTE') {
      at += length + 12;
      continue;
    }
    return areGrey(read(at + 8, Math.min(length, 768)), 3);
  }
}

/** Bit depth of files with two bytes per channel. */
export const WIDE_BITS = 16;

function readPngShape(read: ByteReader): ImageShape | undefined {
  const head = read(0, 26);
  if (head.length < 26 || head.toString('latin1', 12, 16) !== 'IHDR') return undefined;
  const kind = head[25] ?? 0;
  const grey = kind === PALETTE ? isGreyPalette(read) : (kind & 2) === 0;
  return {
    width: head.readUInt32BE(16),
    height: head.readUInt32BE(20),
    channels: grey ? 1 : 3,
    ...(head[24] === WIDE_BITS && { depth: WIDE_BITS }),
  };
}

/** True if the Exif orientation is 5 to 8, which swaps width and height. Exif is laid out as a TIFF directory. */
function isExifTransposed(segment: Buffer): boolean {
  if (segment.toString('latin1', 0, 6) !== 'Exif\0\0') return false;
  const tags = readTiffTags((at, length) => segment.subarray(6 + at, 6 + at + length));
  return (tags?.(274)[0] ?? 1) >= 5;
}

/** True for a JPEG start-of-frame marker: C0 to CF, except C4, C8 and CC. */
const isFrame = (marker: number) =>
  marker >= 0xc0 && marker <= 0xcf && ![0xc4, 0xc8, 0xcc].includes(marker);

function readJpegShape(read: ByteReader): ImageShape | undefined {
  let isTransposed = false;
  for (let at = 2; ;) {
    const head = read(at, 10);
    if (head.length < 10 || head[0] !== 0xff) return undefined;
    const [marker = 0, length] = [head[1], head.readUInt16BE(2)];
    if (marker === 0xff) {
      at += 1; // padding
      continue;
    }
    if (isFrame(marker)) {
      const [height, width] = [head.readUInt16BE(5), head.readUInt16BE(7)];
      const channels = head[9] === 1 ? 1 : 3;
      return isTransposed
        ? { width: height, height: width, channels }
        : { width, height, channels };
    }
    if (marker === 0xe1) isTransposed ||= isExifTransposed(read(at + 4, length - 2));
    at += length + 2;
  }
}

function readWebpShape(read: ByteReader): ImageShape | undefined {
  const head = read(0, 30);
  if (head.length < 30) return undefined;
  const kind = head.toString('latin1', 12, 16);
  const sized = (width: number, height: number) => ({ width, height, channels: 3 });
  if (kind === 'VP8X') return sized(1 + head.readUIntLE(24, 3), 1 + head.readUIntLE(27, 3));
  if (kind === 'VP8 ') return sized(head.readUInt16LE(26) & 0x3fff, head.readUInt16LE(28) & 0x3fff);
  const bits = head.readUInt32LE(21);
  return sized(1 + (bits & 0x3fff), 1 + ((bits >>> 14) & 0x3fff));
}

function readBmpShape(read: ByteReader): ImageShape | undefined {
  const head = read(0, 50);
  if (head.length < 50) return undefined;
  const [headerSize, bits] = [head.readUInt32LE(14), head.readUInt16LE(28)];
  // Older, shorter headers have a different layout.
  if (headerSize < 40) return undefined;
  const [width, height] = [head.readInt32LE(18), Math.abs(head.readInt32LE(22))];
  const colours = read(14 + headerSize, 4 * (head.readUInt32LE(46) || 2 ** Math.min(bits, 8)));
  return { width, height, channels: bits <= 8 && areGrey(colours, 4) ? 1 : 3 };
}

/** Size of a GIF colour table in bytes, from the flags of a screen or image descriptor; 0 if there is none. */
export const gifColourBytes = (flags: number): number =>
  flags < 0x80 ? 0 : 3 * 2 ** ((flags & 7) + 1);

function readGifShape(read: ByteReader): ImageShape | undefined {
  const head = read(0, 13);
  if (head.length < 13) return undefined;
  const colourBytes = gifColourBytes(head[10]!);
  const isGrey = colourBytes > 0 && areGrey(read(13, colourBytes), 3);
  return {
    width: head.readUInt16LE(6),
    height: head.readUInt16LE(8),
    channels: isGrey ? 1 : 3,
  };
}

function readTiffShape(read: ByteReader): ImageShape | undefined {
  const tags = readTiffTags(read);
  if (tags === undefined) return undefined;
  const [width, height, bits, colours] = [256, 257, 258, 262].map((tag) => tags(tag)[0] ?? 0);
  const channels = colours! < 2 ? 1 : 3;
  const isWide = bits === WIDE_BITS;
  return { width: width!, height: height!, channels, ...(isWide && { depth: WIDE_BITS }) };
}

const shapeReaders: Readonly<Record<ImageFormat, (read: ByteReader) => ImageShape | undefined>> = {
  PNG: readPngShape,
  JPEG: readJpegShape,
  WebP: readWebpShape,
  BMP: readBmpShape,
  GIF: readGifShape,
  TIFF: readTiffShape,
};

/** Size and channels of the upright image; undefined for data that is not an image, or ends too early. */
export function readImageShape(read: ByteReader): ImageShape | undefined {
  const format = detectImageFormat(read(0, MAGIC_BYTES));
  const shape = format && shapeReaders[format](read);
  return shape !== undefined && shape.width > 0 && shape.height > 0 ? shape : undefined;
}
