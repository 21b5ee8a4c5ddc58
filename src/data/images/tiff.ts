// Decodes TIFF files: grey, RGB or palette, up to 16 bits, in strips or tiles. Only the first image is read.
import { inflateSync } from 'node:zlib';
import { limits } from '../../base/limits.ts';
import { unpackLzw } from './lzw.ts';
import { readTiffTags, type TiffTags } from './header.ts';
import type { Pixels } from './pixels.ts';

/** Maximum number of samples in an image, strip or tile. */
const cellsMax = 8 * limits.imagePixelsMax;

const inverted = 0;
const palette = 3;
/** Value of the ExtraSamples tag for premultiplied alpha. */
const premultiplied = 1;

/** Decodes PackBits. A count n ≥ 0 precedes n + 1 literal bytes; a negative count precedes one byte to repeat. */
function unpackBits(bytes: Uint8Array, size: number): Uint8Array {
  const out = new Uint8Array(size);
  for (let at = 0, to = 0; at < bytes.length && to < size;) {
    const count = (bytes[at++]! << 24) >> 24;
    if (count >= 0) {
      out.set(bytes.subarray(at, at + Math.min(count + 1, size - to)), to);
      at += count + 1;
      to += count + 1;
    } else if (count > -128) {
      out.fill(bytes[at++]!, to, to + 1 - count);
      to += 1 - count;
    }
  }
  return out;
}

type Unpack = (bytes: Uint8Array, size: number) => Uint8Array;
/** Strips may be padded, up to about twice their size. */
const inflate: Unpack = (bytes, size) => inflateSync(bytes, { maxOutputLength: 2 * size + 1024 });
const decompressors: Readonly<Record<number, Unpack>> = {
  1: (bytes) => bytes,
  5: (bytes, size) => unpackLzw(bytes, size, { bits: 8, isLsbFirst: false }),
  8: inflate,
  32946: inflate,
  32773: unpackBits,
};

type Layout = {
  readonly width: number;
  readonly height: number;
  /** Bits per sample, and samples per pixel. */
  readonly bits: number;
  readonly samples: number;
  /** Each sample has strips or tiles of its own. */
  readonly isPlanar: boolean;
  /** Size of a strip or tile. */
  readonly across: number;
  readonly down: number;
  readonly isLittleEndian: boolean;
};

/** Undoes horizontal differencing (TIFF predictor 2) of one row, in place. */
function undoDifferencing(line: Uint8Array | Uint16Array, samples: number): void {
  for (let i = samples; i < line.length; i++) line[i]! += line[i - samples]!;
}

/** The samples of a strip or tile, one after the other. */
function unpackSamples(
  bytes: Uint8Array,
  { across: tileWidth, down: tileHeight, bits, samples, isPlanar, isLittleEndian }: Layout,
  isDifferences: boolean,
): Uint8Array | Uint16Array {
  const tileSamples = isPlanar ? 1 : samples;
  const count = tileWidth * tileSamples;
  const values =
    bits === 16 ? new Uint16Array(count * tileHeight) : new Uint8Array(count * tileHeight);
  const lineBytes = Math.ceil((count * bits) / 8);
  for (let y = 0; y < tileHeight && (y + 1) * lineBytes <= bytes.length; y++) {
    const line = values.subarray(y * count, (y + 1) * count);
    for (let i = 0; i < count; i++) {
      const at = y * lineBytes + ((i * bits) >> 3);
      if (bits === 16) {
        const [one, other] = [bytes[at]!, bytes[at + 1]!];
        line[i] = isLittleEndian ? one | (other << 8) : (one << 8) | other;
      } else line[i] = (bytes[at]! >> (8 - bits - ((i * bits) & 7))) & (2 ** bits - 1);
    }
    if (isDifferences) undoDifferencing(line, tileSamples);
  }
  return values;
}

/** All samples of the picture, pixel by pixel; undefined where some are missing. */
function readSamples(bytes: Buffer, tags: TiffTags, layout: Layout, unpack: Unpack) {
  const { width, height, across: tileWidth, down: tileHeight, bits, samples, isPlanar } = layout;
  const isTiled = tags(322).length > 0;
  const [offsets, sizes] = isTiled ? [tags(324), tags(325)] : [tags(273), tags(279)];
  const [columns, rows] = [Math.ceil(width / tileWidth), Math.ceil(height / tileHeight)];
  const tileSamples = isPlanar ? 1 : samples;
  if (offsets.length < (columns * rows * samples) / tileSamples) return undefined;
  const all =
    bits === 16
      ? new Uint16Array(width * height * samples)
      : new Uint8Array(width * height * samples);
  const size = Math.ceil((tileWidth * tileSamples * bits) / 8) * tileHeight;
  for (const [i, offset] of offsets.entries()) {
    const packed = bytes.subarray(offset, offset + (sizes[i] ?? bytes.length));
    const part = unpackSamples(unpack(packed, size), layout, tags(317)[0] === 2);
    const [plane, within] = [Math.floor(i / (columns * rows)), i % (columns * rows)];
    const [left, top] = [(within % columns) * tileWidth, Math.floor(within / columns) * tileHeight];
    for (let y = 0; y < tileHeight && top + y < height; y++) {
      for (let x = 0; x < tileWidth && left + x < width; x++) {
        const to = ((top + y) * width + left + x) * samples + plane;
        for (let s = 0; s < tileSamples; s++)
          all[to + s] = part[(y * tileWidth + x) * tileSamples + s]!;
      }
    }
  }
  return all;
}

/** Returns a message if the file uses an unsupported feature. */
function checkSupported(tags: TiffTags, layout: Layout): string | undefined {
  const { width, height, across: tileWidth, down: tileHeight, bits, samples } = layout;
  const [colours = 0, compression = 1] = [tags(262)[0], tags(259)[0]];
  const advice = 'save it as PNG';
  if (decompressors[compression] === undefined)
    return `its compression ${compression} is not supported: ${advice}`;
  if (colours > palette) return `its color space is not RGB: ${advice}`;
  if ((tags(339)[0] ?? 1) !== 1) return `its pixels are not unsigned integers: ${advice}`;
  if (![1, 2, 4, 8, 16].includes(bits)) return `its pixels have ${bits} bits: ${advice}`;
  const isEmpty = samples < (colours === 2 ? 3 : 1) || tileWidth * tileHeight === 0;
  const cells = Math.max(width * height, tileWidth * tileHeight) * samples;
  if (isEmpty || cells > cellsMax) return `its dimensions are invalid: ${advice}`;
  return (tags(274)[0] ?? 1) === 1 ? undefined : `it is stored rotated: ${advice}`;
}

function readLayout(bytes: Buffer, tags: TiffTags): Layout {
  const number = (tag: number, fallback: number) => tags(tag)[0] ?? fallback;
  const [width, height] = [number(256, 0), number(257, 0)];
  return {
    width,
    height,
    bits: number(258, 1),
    samples: number(277, 1),
    isPlanar: number(284, 1) === 2,
    across: number(322, width),
    down: Math.min(number(323, number(278, height)), tags(322).length > 0 ? Infinity : height),
    isLittleEndian: bytes[0] === 0x49,
  };
}

/** Returns the pixels, or a string with the reason for a failure. `deep`: keep 16-bit channels. */
export function decodeTiff(bytes: Buffer, deep: boolean): Pixels | string | undefined {
  const tags = readTiffTags((at, length) => bytes.subarray(at, at + length));
  if (tags === undefined) return undefined;
  const layout = readLayout(bytes, tags);
  const problem = checkSupported(tags, layout);
  if (problem !== undefined) return problem;
  const { width, height, bits, samples } = layout;
  const all = readSamples(bytes, tags, layout, decompressors[tags(259)[0] ?? 1]!);
  if (all === undefined) return undefined;
  const isWide = deep && bits === 16;
  const white = isWide ? 0xffff : 0xff;
  const data = isWide ? new Uint16Array(width * height * 4) : new Uint8Array(width * height * 4);
  const maxValue = 2 ** bits - 1;
  const [colours, table] = [tags(262)[0] ?? 1, tags(320)];
  const used = colours === 2 ? 3 : 1;
  const [alpha = 0] = samples > used ? tags(338) : [];
  for (let i = 0, from = 0; i < data.length; i += 4, from += samples) {
    const opacity = alpha === 0 ? 1 : all[from + used]! / maxValue;
    for (let c = 0; c < 3; c++) {
      const value = all[from + (used === 3 ? c : 0)]!;
      const intensity =
        colours === palette
          ? ((table[c * 2 ** bits + value] ?? 0) >> 8) / 0xff
          : colours === inverted
            ? 1 - value / maxValue
            : value / maxValue;
      const straight =
        alpha === premultiplied && opacity > 0 ? Math.min(1, intensity / opacity) : intensity;
      data[i + c] = Math.round(straight * white);
    }
    data[i + 3] = Math.round(opacity * white);
  }
  return { width, height, data };
}
